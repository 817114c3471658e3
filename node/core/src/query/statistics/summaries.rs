//! The members' figures for past months: signed summaries and usage counts, or else local history.

use std::collections::BTreeMap;
use std::sync::Arc;

use dela_os::clock::now;
use dela_protocol::counts::Counts;
use dela_protocol::id::AgencyId;
use dela_protocol::limits::CLOCK_SKEW_MAX;
use dela_protocol::record::{Record, RecordKind};
use dela_protocol::summary::MonthlySummary;
use dela_protocol::time::Timestamp;

use super::figures::{Figure, Totals};
use super::months::Month;
use crate::query::record_cache::{Extract, RecordCache};
use crate::query::{Index, IndexError};

/// The figures of release 0.3.0. A shorter summary would make the sums of all members unknown.
const FIGURES_MIN: usize = 20;

#[derive(Debug, Default)]
pub(crate) struct Cache {
    summaries: RecordCache<SignedTotals>,
    uses: RecordCache<SignedUses>,
}

#[derive(Debug)]
struct SignedUses {
    month: Month,
    issued_at: Timestamp,
}

#[derive(Debug)]
struct SignedTotals {
    month: Month,
    issued_at: Timestamp,
    totals: Arc<Totals>,
}

impl Extract for SignedTotals {
    const KIND: RecordKind = MonthlySummary::KIND;

    fn of(record: &Record) -> Option<Self> {
        let summary =
            MonthlySummary::of(record).filter(|summary| summary.figures.len() >= FIGURES_MIN)?;
        let totals = Totals::signed(&summary.figures, summary.specifications.into_iter().collect());
        let month = Month::parse(&summary.month)?;
        if !totals.is_possible() {
            return None;
        }
        Some(Self { month, issued_at: record.issued_at(), totals: Arc::new(totals) })
    }
}

impl Extract for SignedUses {
    const KIND: RecordKind = RecordKind::Counts;

    fn of(record: &Record) -> Option<Self> {
        let month = Month::parse(&Counts::decode(record.body()).ok()?.month)?;
        Some(Self { month, issued_at: record.issued_at() })
    }
}

impl Index {
    /// Returns the summaries that an agency has signed, except those that only a wrong clock can
    /// have made: for a month that has not ended, or dated in the future.
    pub(crate) fn signed_totals(
        &self,
        agency: &AgencyId,
    ) -> Result<BTreeMap<Month, Arc<Totals>>, IndexError> {
        let summaries = &mut self.caches.summaries.lock().summaries;
        summaries.update(self.reader())?;
        let now = now();
        let this_month = Month::of(now);
        let timely = summaries.of(agency).filter(|summary| {
            summary.month < this_month && summary.issued_at <= now.after(CLOCK_SKEW_MAX)
        });
        Ok(timely.map(|summary| (summary.month, Arc::clone(&summary.totals))).collect())
    }

    /// Returns all months for which this node's agency has signed a summary.
    pub(crate) fn own_summary_months(&self) -> Result<Vec<Month>, IndexError> {
        let summaries = &mut self.caches.summaries.lock().summaries;
        summaries.update(self.reader())?;
        Ok(summaries.of(&self.own()).map(|summary| summary.month).collect())
    }

    /// Returns when an agency signed its usage counts for a month, if it has.
    pub(super) fn uses_signed_at(
        &self,
        agency: &AgencyId,
        month: Month,
    ) -> Result<Option<Timestamp>, IndexError> {
        let uses = &mut self.caches.summaries.lock().uses;
        uses.update(self.reader())?;
        Ok(uses
            .of(agency)
            .filter(|signed| signed.month == month)
            .map(|signed| signed.issued_at)
            .max())
    }

    /// Returns the few figures that this node's own history has for the end of a day.
    pub(crate) fn local_totals(&self, agency: AgencyId, date: &str) -> Option<Totals> {
        let day = self.parts.history.at(agency, date)?;
        let mut totals = Totals::default();
        for (figure, count) in [
            (Figure::Datasets, Some(day.datasets)),
            (Figure::Open, Some(day.open_licence)),
            (Figure::MachineReadable, day.machine_readable),
            (Figure::HighValue, Some(day.high_value)),
        ] {
            totals.figures[figure as usize] = count.and_then(|count| count.try_into().ok());
        }
        Some(totals)
    }
}
