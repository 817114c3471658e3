//! The members' figures at the end of a month.
//!
//! Invariant: signed and local figures are never added up, so a month that has any summary is the
//! same at every node.

use std::collections::BTreeMap;
use std::sync::Arc;

use dela_protocol::api::ReportMonth;
use dela_protocol::counts::Uses;
use dela_protocol::id::AgencyId;
use dela_protocol::time::Timestamp;

use crate::query::statistics::census::{Census, Member};
use crate::query::statistics::figures::{Figure, Totals};
use crate::query::statistics::months::Month;
use crate::query::{Index, IndexError};

/// Everything that a report is made from.
pub(super) struct Sources<'a> {
    index: &'a Index,
    this_month: Month,
    pub(super) census: Arc<Census>,
    pub(super) members: Vec<Member>,
    /// In the order of `members`.
    summaries: Vec<BTreeMap<Month, Arc<Totals>>>,
    uses: Vec<BTreeMap<Month, Uses>>,
}

pub(super) struct Snapshot {
    pub(super) overview: ReportMonth,
    /// In the order of [`Sources::members`]. `None` is unknown, or not a member.
    pub(super) totals: Vec<Option<Arc<Totals>>>,
    /// The members whose figures are from an earlier month, each with that month.
    pub(super) carried: Vec<String>,
}

impl<'a> Sources<'a> {
    pub(super) fn read(
        index: &'a Index,
        agency: Option<&AgencyId>,
        today: Timestamp,
    ) -> Result<Self, IndexError> {
        let census = index.census(today)?;
        let mut members = index.members(today)?;
        members.retain(|member| agency.is_none_or(|id| *id == member.id));
        let summaries = members
            .iter()
            .map(|member| index.signed_totals(&member.id))
            .collect::<Result<_, _>>()?;
        let uses =
            members.iter().map(|member| index.signed_uses(&member.id)).collect::<Result<_, _>>()?;
        Ok(Self { index, this_month: Month::of(today), census, members, summaries, uses })
    }

    /// Sums the uses in those of the months that have ended, if any were counted.
    pub(super) fn uses(&self, first: Month, last: Month) -> Option<Uses> {
        let all = self.uses.iter().flat_map(|months| months.range(first..=last));
        all.filter(|(month, _)| **month < self.this_month).map(|(_, uses)| *uses).reduce(
            |mut sum, uses| {
                sum.add(uses);
                sum
            },
        )
    }

    pub(super) fn at(&self, month: Month) -> Snapshot {
        let date = month.last_day().to_string();
        let read = |basis: &'static str| {
            let members = self.members.iter().zip(&self.summaries);
            let totals = members.map(|(member, signed)| match basis {
                _ if !member.belonged_in(month) => None,
                "current" => Some(Arc::new(
                    self.census.totals.get(&member.id).cloned().unwrap_or(Totals::ZERO),
                )),
                "signed" => signed.get(&month).cloned(),
                _ => self.index.local_totals(member.id, &date).map(Arc::new),
            });
            let totals: Vec<_> = totals.collect();
            totals.iter().any(Option::is_some).then_some((basis, totals))
        };
        let found = if month == self.this_month {
            read("current")
        } else {
            read("signed").or_else(|| read("local"))
        };
        let (basis, mut totals) =
            found.unwrap_or_else(|| ("unknown", vec![None; self.members.len()]));
        let carried =
            if basis == "signed" { self.carry_forward(month, &mut totals) } else { Vec::new() };
        let count = |figure| sum(&totals, |member| member.get(figure));
        let mut overview = ReportMonth::default();
        overview.month = month.to_string();
        overview.basis = basis.into();
        overview.members =
            self.members.iter().filter(|member| member.belonged_in(month)).count() as u64;
        overview.counted = totals.iter().flatten().count() as u64;
        overview.datasets = count(Figure::Datasets);
        overview.open = count(Figure::Open);
        overview.scheduled = count(Figure::Scheduled);
        overview.fresh = count(Figure::Fresh);
        overview.machine_readable = count(Figure::MachineReadable);
        overview.uses = self.uses(month, month).map(Uses::total);
        overview.carried = carried.len() as u64;
        Snapshot { overview, totals, carried }
    }

    /// Gives each member without a summary of a month its last one, and names those members.
    fn carry_forward(&self, month: Month, totals: &mut [Option<Arc<Totals>>]) -> Vec<String> {
        let mut carried = Vec::new();
        for ((member, signed), totals) in self.members.iter().zip(&self.summaries).zip(totals) {
            if totals.is_none()
                && member.belonged_in(month)
                && let Some((earlier, last)) = signed.range(..month).next_back()
            {
                *totals = Some(Arc::clone(last));
                carried.push(format!("{} ({earlier})", member.name));
            }
        }
        carried
    }
}

/// Sums a figure over the counted members. It is unknown if one of them lacks it.
pub(super) fn sum(
    totals: &[Option<Arc<Totals>>],
    value: impl Fn(&Totals) -> Option<u32>,
) -> Option<u64> {
    totals
        .iter()
        .flatten()
        .map(|member| value(member).map(u64::from))
        .reduce(|sum, count| Some(sum? + count?))?
}
