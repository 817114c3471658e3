//! Decides what a line shows for a period in which its answer has no row.
//!
//! Invariant: such a period is zero only if the table would have had its rows. Otherwise it is a gap.

use dela_tables::basis::DayRange;
use dela_tables::schema::Summing;
use dela_tables::{
    Aggregate, Chart, Function, GroupBy, Period, QueryError, Request, Step, WarningCode,
};

use super::OpenTable;
use crate::basis::Basis;

/// Events have several dates in each period. A table with fewer is a statistic, such as one figure for
/// each 31 December, and a missing row in that is unknown.
const DATES_PER_PERIOD_MIN: usize = 2;

/// Returns the first group of a request that divides its rows into periods, and their length.
fn period_grouping<'r>(
    request: &'r Request,
    chart: &Chart,
    basis: &Basis,
) -> Option<(&'r GroupBy, Period)> {
    // Dates that are months already need no grouping into months.
    let axis_has_months = basis.is_by_stated_date && chart.step == Some(Step::Month);
    request.groups.iter().find_map(|group| match group.period {
        Some(period) => Some((group, period)),
        None if axis_has_months && group.column == chart.along => Some((group, Period::Month)),
        None => None,
    })
}

impl OpenTable {
    /// Gives a position to every period of a line that draws `aggregate` from the answer to a request.
    /// It reads the disk.
    pub fn show_every_period(
        &self,
        chart: &mut Chart,
        (request, aggregate): (&Request, &Aggregate),
        basis: &Basis,
    ) -> Result<(), QueryError> {
        let Some((dates, period)) = period_grouping(request, chart, basis) else { return Ok(()) };

        let is_stated = basis.is_by_stated_date && self.snapshot_column().is_none();
        let are_events = match aggregate.function {
            Function::Count => true,
            Function::Sum => self.has_payments(&aggregate.column, is_stated),
            _ => return Ok(()),
        };

        // An empty period is zero only if the table would have had its rows. Otherwise it is a gap.
        let lists_every_event =
            are_events && (is_stated || self.has_finer_dates(&dates.column, period)?);
        let empty_means_zero = lists_every_event
            && !self.may_hide_rows(basis)
            && !self.selects_periods(request, dates);
        let is_zero_if_empty = |line: Option<&str>, days: DayRange| {
            empty_means_zero && basis.periods.covers(line, days)
        };
        chart.show_every_period(period, is_zero_if_empty);
        Ok(())
    }

    /// Returns whether a column has amounts that add up over time. `is_stated` is set if the publisher
    /// has stated that the table's parts add up.
    fn has_payments(&self, column: &str, is_stated: bool) -> bool {
        self.field(column).is_some_and(|field| {
            match field.column().meaning().stated_summing(self.outline().status()) {
                Some(summing) => summing == Summing::Always,
                None => is_stated || field.has_payments(),
            }
        })
    }

    /// Returns whether the table's dates are finer than the periods that they are grouped into.
    fn has_finer_dates(&self, column: &str, period: Period) -> Result<bool, QueryError> {
        let period_days_max = match period {
            Period::Year => 366,
            Period::Quarter => 92,
            Period::Month => 31,
            _ => return Ok(true),
        };
        let Some(days) = self.file.covered_days(column)? else { return Ok(false) };

        let period_count =
            usize::try_from((days.last - days.first) / period_days_max + 1).unwrap_or(usize::MAX);
        Ok(self
            .field(column)
            .is_some_and(|dates| dates.distinct() / DATES_PER_PERIOD_MIN >= period_count))
    }

    /// Returns whether rows of the period may exist, but be masked, undated, left out or missing.
    fn may_hide_rows(&self, basis: &Basis) -> bool {
        let mut warnings = self.outline().warnings().iter().chain(&basis.warnings);
        self.is_partial()
            || basis.publishers.iter().any(|publisher| publisher.unjudged > 0)
            || warnings.any(|warning| warning.is(WarningCode::RowsRedacted))
    }

    /// Returns whether a filter may remove whole periods that the basis calls covered: one on the groups,
    /// or on a second column of periods.
    fn selects_periods(&self, request: &Request, dates: &GroupBy) -> bool {
        request.query.filters.iter().any(|filter| match self.field(&filter.column) {
            Some(field) => field.is_time() && field.key() != dates.column,
            None => true,
        })
    }
}
