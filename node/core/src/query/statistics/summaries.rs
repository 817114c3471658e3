//! The members' figures for past months: signed summaries and usage counts, or else local history.

use std::collections::BTreeMap;
use std::sync::Arc;

use dela_protocol::counts::{Counts, Uses};
use dela_protocol::id::AgencyId;
use dela_protocol::record::{Record, RecordKind};
use dela_protocol::summary::MonthlySummary;

use super::figures::{Figure, Totals};
use super::months::Month;
use crate::query::record_cache::{Extract, RecordCache};
use crate::query::{Index, IndexError};

/// The figures of release 0.3.0. A shorter summary would make the sums of all members unknown.
const FIGURES_MIN: usize = 20;

#[derive(Debug, Default)]
pub(crate) struct Cache {
    summaries: RecordCache<(Month, Arc<Totals>)>,
    uses: RecordCache<(Month, Uses)>,
}

impl Extract for (Month, Arc<Totals>) {
    const KIND: RecordKind = MonthlySummary::KIND;

    fn of(record: &Record) -> Option<Self> {
        let summary =
            MonthlySummary::of(record).filter(|summary| summary.figures.len() >= FIGURES_MIN)?;
        let totals = Totals {
            figures: core::array::from_fn(|place| summary.figures.get(place).copied()),
            specifications: Some(summary.specifications.into_iter().collect()),
        };
        Month::parse(&summary.month).zip(totals.is_possible().then(|| Arc::new(totals)))
    }
}

impl Extract for (Month, Uses) {
    const KIND: RecordKind = RecordKind::Counts;

    fn of(record: &Record) -> Option<Self> {
        let Counts { month, datasets, others: mut all, .. } = Counts::decode(record.body()).ok()?;
        for dataset in datasets {
            all.add(dataset.uses);
        }
        Some((Month::parse(&month)?, all))
    }
}

impl Index {
    /// Returns the summaries that an agency has signed.
    pub(crate) fn signed_totals(
        &self,
        agency: &AgencyId,
    ) -> Result<BTreeMap<Month, Arc<Totals>>, IndexError> {
        let summaries = &mut self.caches.summaries.lock().summaries;
        summaries.update(self.reader())?;
        Ok(summaries.of(agency).cloned().collect())
    }

    /// Returns the uses that an agency's node has counted, of anyone's data.
    pub(crate) fn signed_uses(
        &self,
        agency: &AgencyId,
    ) -> Result<BTreeMap<Month, Uses>, IndexError> {
        let uses = &mut self.caches.summaries.lock().uses;
        uses.update(self.reader())?;
        Ok(uses.of(agency).copied().collect())
    }

    /// Returns the few figures that this node's own history has for the end of a day.
    pub(crate) fn local_totals(&self, agency: AgencyId, date: &str) -> Option<Totals> {
        let (day, mut totals) = (self.parts.history.at(agency, date)?, Totals::default());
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
