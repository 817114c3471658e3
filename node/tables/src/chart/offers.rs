//! The charts that a person is offered for a table.
//!
//! Invariant: no offer adds a total to its parts, and its [`Chart::spec`] or a reader's parameters draw it again.

use super::marks::Marks;
use super::plan::{Planner, may_be_misread, measures};
use super::{Chart, How, Wish, in_shape};
use crate::limits::CHART_COLUMNS_EXAMINED;
use crate::model::role::Contents as _;
use crate::query::RowSet;
use crate::schema::{Status, Summing};
use crate::store::bits::Bits;
use crate::store::scan::{Cells, Scan};
use crate::store::{QueryError, TableFile};
use crate::text::kind::Kind;
use crate::text::warning::WarningCode;

/// The most charts that are offered.
const OFFERS_MAX: usize = 3;

/// So many quantities seldom have the same number of digits, so such numbers are taken for codes.
const CODES_MIN: u32 = 9;

impl TableFile {
    /// Returns up to three charts of some rows, the likeliest first.
    #[doc(hidden)]
    pub fn chart_offers(&self, rows: &RowSet) -> Result<Vec<Chart>, QueryError> {
        let scan = self.scan();
        let offers = if may_be_misread(scan.table) {
            Vec::new()
        } else {
            in_shape(&scan, &rows.0, &[], offers)
        };
        scan.finish(Ok(offers))
    }

    /// Returns the offers for all rows.
    #[doc(hidden)]
    pub fn chart_candidates(&self) -> Result<Vec<Chart>, QueryError> {
        self.chart_offers(&RowSet(Bits::all(self.rows())))
    }
}

fn offers<'s>(scan: &'s Scan<'s>, rows: &Bits, left_out: &[String]) -> Vec<Chart> {
    let draw = |measure: Option<Cells<'s>>, how: How, count: usize| {
        let wish =
            Wish { measure: measure.map(|it| it.column.key()), how: Some(how), ..Wish::default() };
        let Some(planner) = Planner::new(scan, rows, &wish) else { return Vec::new() };
        let plans = planner.plans().filter(|plan| !planner.may_draw_codes(plan, CODES_MIN));
        let marks = plans.filter_map(|plan| Marks::from_plan(&planner, plan));
        let charts = marks.map(|marks| Chart::from_marks(&marks, scan.table, left_out));
        charts.filter(|chart| is_worth_offering(scan, chart)).take(count).collect::<Vec<_>>()
    };

    // The first measure gets the places that no other one takes.
    let mut measures = measures(scan, CHART_COLUMNS_EXAMINED);
    measures.truncate(OFFERS_MAX);
    let mut found: Vec<Chart> = Vec::new();
    for (place, measure) in measures.iter().enumerate() {
        let room = OFFERS_MAX - found.len();
        let count = room.saturating_sub(measures.len() - place - 1).max(1);
        let end = found.len() + count;
        for how in operations(scan, *measure) {
            let charts =
                if found.len() < end { draw(Some(*measure), how, count) } else { Vec::new() };
            for chart in charts {
                if found.len() < end && found.iter().all(|other| other.series != chart.series) {
                    found.push(chart);
                }
            }
        }
    }
    if found.is_empty() { draw(None, How::Count, OFFERS_MAX) } else { found }
}

/// Returns the operations to try for a measure, in order.
fn operations(scan: &Scan<'_>, measure: Cells<'_>) -> Vec<How> {
    let status = scan.table.status;
    let is_ledger = measure.column.is_named_payments()
        && scan.columns().any(|it| it.column.kind() == Kind::Date);
    let is_count = measure.column.is_named_count() && measure.are_whole();
    match measure.column.meaning().stated_summing(status) {
        Some(Summing::Never) => vec![How::Each],
        Some(_) if status == Status::Declared => vec![How::Each, How::Sum],
        Some(_) => vec![How::Sum, How::Each],
        None if is_ledger || is_count => vec![How::Sum, How::Each],
        None => vec![How::Each],
    }
}

fn is_worth_offering(scan: &Scan<'_>, chart: &Chart) -> bool {
    let mut values = chart.series.iter().flat_map(|series| series.values.iter().flatten());
    let first = values.next();
    let varies = values.any(|value| Some(value) != first);
    // Sums over years may add the same stock several times, but sums over days are of events.
    let is_dated = |key: &str| scan.named(key).is_ok_and(|cells| cells.column.kind() == Kind::Date);
    let adds_years = chart.mixed_periods.as_ref().is_some_and(|(key, ..)| !is_dated(key));
    let is_doubtful = chart.warnings.iter().any(|warning| !warning.is(WarningCode::RowsUnjudged));
    // A count of rows says nothing about a column whose values mostly occur once.
    let counts = chart.series.iter().flat_map(|series| series.values.iter().flatten());
    let is_list = chart.measure.is_none()
        && chart.step.is_none()
        && counts.filter(|count| **count <= 1.0).count() * 2 > chart.labels.len();
    chart.is_sound()
        && varies
        && !is_list
        && !(adds_years && chart.measure.is_some())
        && !is_doubtful
}
