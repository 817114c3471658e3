//! The members' figures at the end of a month.
//!
//! Invariant: signed and local figures are never added up.

use std::collections::BTreeMap;
use std::sync::Arc;

use dela_protocol::api::ReportMonth;
use dela_protocol::counts::Uses;
use dela_protocol::id::AgencyId;

use super::Period;
use crate::query::statistics::census::Census;
use crate::query::statistics::figures::{Figure, Totals};
use crate::query::statistics::finished_months::{FinishedMonth, KeptSpecification, KeptSummary};
use crate::query::statistics::members::Member;
use crate::query::statistics::months::Month;
use crate::query::{Index, IndexError};

/// Everything that a report is made from.
pub(super) struct Sources<'a> {
    index: &'a Index,
    /// The member whose part is wanted.
    agency: Option<AgencyId>,
    this_month: Month,
    pub(super) census: Arc<Census>,
    /// All present and former members, or the one whose part is wanted.
    pub(super) members: Vec<Member>,
    /// The finished months that the report shows or compares with.
    pub(super) finished: BTreeMap<Month, Arc<FinishedMonth>>,
}

pub(super) struct Snapshot {
    pub(super) overview: ReportMonth,
    /// In the order of [`Sources::members`]. `None` is unknown, or not a member.
    pub(super) totals: Vec<Option<Totals>>,
    /// The members whose figures are from an earlier month, each with that month.
    pub(super) carried: Vec<String>,
}

impl<'a> Sources<'a> {
    pub(super) fn read(
        index: &'a Index,
        agency: Option<&AgencyId>,
        period: Period,
    ) -> Result<Self, IndexError> {
        let this_month = Month::of(period.today);
        let census = index.census(period.today)?;
        let mut members = index.members(period.today)?;

        // A report that lacks records says so, and promises nothing.
        let is_final = period.last < this_month && index.gaps().is_empty();
        // The months that are shown, and the one before the period, as far as they have ended.
        let first_shown = period.months().next().unwrap_or(period.first);
        let first = first_shown.min(period.first.before(1));
        let last = period.last.min(this_month.before(1));
        let finished = index.finished_months(first, last, &members, is_final)?;

        members.retain(|member| agency.is_none_or(|id| *id == member.id));
        if period.last < this_month {
            restore_names(&mut members, &finished);
        }
        Ok(Self { index, agency: agency.copied(), this_month, census, members, finished })
    }

    /// Sums the uses in those of the months that have ended, if any node has counted them. A
    /// member's part has the uses of its data, at whichever node.
    pub(super) fn uses(&self, first: Month, last: Month) -> Option<Uses> {
        let policy = self.index.policy();
        let uses_by_counter = self.finished.range(first..=last).flat_map(|(_, month)| &month.uses);

        let mut sum = None;
        for (_, uses) in
            uses_by_counter.filter(|(counting_agency, _)| !policy.blocks(counting_agency))
        {
            let wanted = match &self.agency {
                Some(publisher) => uses.by_publisher.get(publisher).copied().unwrap_or_default(),
                None => uses.all,
            };
            sum.get_or_insert_with(Uses::default).add(wanted);
        }
        sum
    }

    /// Counts the reported reuses of a member's data at the end of a month.
    pub(super) fn reuses(&self, publisher: &AgencyId, month: Month) -> Result<u64, IndexError> {
        if month == self.this_month {
            return Ok(self.index.reuses_of(publisher)?.len() as u64);
        }
        let finished = self.finished.get(&month);
        Ok(finished.and_then(|month| month.reuses.get(publisher)).copied().unwrap_or_default())
    }

    /// Returns the specifications at the end of a month, by title.
    pub(super) fn specifications(
        &self,
        month: Month,
    ) -> Result<Vec<KeptSpecification>, IndexError> {
        let mut reported: Vec<_> = if month == self.this_month {
            self.index
                .specifications_to_report()?
                .into_iter()
                .map(|(specification, _)| specification)
                .collect()
        } else {
            self.finished.get(&month).map_or_default(|month| month.specifications.clone())
        };
        reported.retain(|specification| !self.index.hidden().hides(&specification.id));
        reported.sort_by_cached_key(|specification| {
            (specification.title.to_lowercase(), specification.id)
        });
        Ok(reported)
    }

    /// Returns a member's summary of a finished month, or else its last one before that.
    pub(super) fn summary(&self, member: &AgencyId, month: Month) -> Option<&KeptSummary> {
        if self.index.policy().blocks(member) {
            return None;
        }
        self.finished.get(&month)?.members.get(member)?.summary.as_ref()
    }

    pub(super) fn snapshot_at(&self, month: Month) -> Snapshot {
        let (basis, totals) = self.totals_at(month);
        let mut carried = Vec::new();
        for member in &self.members {
            if basis == "signed"
                && let Some(summary) = self.summary(&member.id, month)
                && summary.month < month
            {
                carried.push(format!("{} ({})", member.name, summary.month));
            }
        }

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

    /// Returns each member's figures from the best source that has any, and the name of that source.
    fn totals_at(&self, month: Month) -> (&'static str, Vec<Option<Totals>>) {
        let policy = self.index.policy();
        let for_each_member =
            |totals_of: &dyn Fn(&AgencyId) -> Option<Totals>| -> Vec<Option<Totals>> {
                let totals_if_counted = |member: &Member| {
                    let is_counted = member.belonged_in(month) && !policy.blocks(&member.id);
                    if is_counted { totals_of(&member.id) } else { None }
                };
                self.members.iter().map(totals_if_counted).collect()
            };
        let has_signed_month = |member: &Member| {
            self.summary(&member.id, month).is_some_and(|summary| summary.month == month)
        };

        let (basis, totals) = if month == self.this_month {
            let census = &self.census.totals;
            (
                "current",
                for_each_member(&|id| Some(census.get(id).cloned().unwrap_or(Totals::ZERO))),
            )
        } else if self.members.iter().any(has_signed_month) {
            ("signed", for_each_member(&|id| self.summary(id, month).map(KeptSummary::totals)))
        } else {
            let date = month.last_day().to_string();
            ("local", for_each_member(&|id| self.index.local_totals(*id, &date)))
        };
        let has_figures = totals.iter().any(Option::is_some);
        (if has_figures { basis } else { "unknown" }, totals)
    }
}

/// Gives the members the names that they had in the last of these months in which they belonged.
fn restore_names(members: &mut [Member], finished: &BTreeMap<Month, Arc<FinishedMonth>>) {
    for member in &mut *members {
        if let Some(kept) = finished.values().rev().find_map(|month| month.members.get(&member.id))
        {
            member.name.clone_from(&kept.name);
        }
    }
    members.sort_by_cached_key(|member| (member.name.to_lowercase(), member.id));
}

/// Sums a figure over the counted members. It is unknown if one of them lacks it.
pub(super) fn sum(
    totals: &[Option<Totals>],
    value: impl Fn(&Totals) -> Option<u32>,
) -> Option<u64> {
    // The sum is unknown without members, and if one of them lacks the value.
    let mut sum = None;
    for member in totals.iter().flatten() {
        *sum.get_or_insert(0) += u64::from(value(member)?);
    }
    sum
}
