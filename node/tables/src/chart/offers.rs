//! The charts that a person is offered for a table.
//!
//! Invariant: no offer adds a total to its parts, and its [`Chart::spec`] or a reader's parameters draw it again.

use super::marks::Marks;
use super::plan::{Planner, is_doubt, may_be_misread, measures};
use super::{Chart, How, Wish, with_chart_shape};
use crate::limits::CHART_COLUMNS_EXAMINED;
use crate::model::role::Contents as _;
use crate::query::RowSet;
use crate::schema::{Status, Summing};
use crate::store::bits::Bits;
use crate::store::field::Field;
use crate::store::scan::{Cells, Scan};
use crate::store::{QueryError, TableFile};
use crate::text::kind::Kind;
use crate::text::sentence::is_blank;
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
        let mut offers = Vec::new();
        if !may_be_misread(scan.table) && !has_short_header(&scan) {
            offers = with_chart_shape(&scan, &rows.0, &[], |scan, rows, left_out| {
                candidates(scan, rows, left_out, |chart| {
                    !is_arbitrary_count(scan, chart) && !is_along_share(scan, chart)
                })
            });
        }
        scan.finish(Ok(offers))
    }

    /// Returns a true chart of some rows, even if it is not worth offering. An embed that names no
    /// chart must keep drawing one.
    #[doc(hidden)]
    pub fn any_chart(&self, rows: &RowSet) -> Result<Option<Chart>, QueryError> {
        let scan = self.scan();
        let mut charts = Vec::new();
        if !may_be_misread(scan.table) {
            charts = with_chart_shape(&scan, &rows.0, &[], |scan, rows, left_out| {
                candidates(scan, rows, left_out, |_| true)
            });
        }
        scan.finish(Ok(charts.into_iter().next()))
    }

    /// Returns the offers for all rows.
    #[doc(hidden)]
    pub fn chart_candidates(&self) -> Result<Vec<Chart>, QueryError> {
        self.chart_offers(&RowSet(Bits::all(self.rows())))
    }
}

/// Returns whether most rows have more values than the header has names, so that any name may be misplaced.
fn has_short_header(scan: &Scan<'_>) -> bool {
    let is_uneven = scan.table.warnings.iter().any(|warning| warning.is(WarningCode::RowsUneven));
    let Some(last) = scan.columns().last() else { return false };
    if !is_uneven || !is_blank(last.column.name()) {
        return false;
    }
    let mut filled = Bits::all(scan.rows);
    last.remove_rows(&mut filled, &last.blanks());
    filled.count() * 2 > scan.rows
}

fn candidates<'s>(
    scan: &'s Scan<'s>,
    rows: &Bits,
    left_out: &[String],
    is_wanted: impl Fn(&Chart) -> bool,
) -> Vec<Chart> {
    let draw_up_to = |count: usize, measure: Option<Cells<'s>>, how: How| -> Vec<Chart> {
        let measure = measure.map(|cells| cells.column.key());
        let wish = Wish { measure, how: Some(how), ..Wish::default() };
        let Some(planner) = Planner::new(scan, rows, &wish) else { return Vec::new() };
        planner
            .plans()
            .filter(|plan| !planner.may_draw_codes(plan, CODES_MIN))
            .filter_map(|plan| Marks::from_plan(&planner, plan))
            .map(|marks| Chart::from_marks(&marks, scan.table, left_out))
            .filter(|chart| is_informative(scan, chart) && is_wanted(chart))
            .take(count)
            .collect()
    };

    let mut measures = measures(scan, CHART_COLUMNS_EXAMINED);
    measures.truncate(OFFERS_MAX);
    let mut offers: Vec<Chart> = Vec::new();
    for (index, measure) in measures.iter().enumerate() {
        // Each later measure keeps one place, and this one gets the others.
        let later_measures = measures.len() - index - 1;
        let quota = (OFFERS_MAX - offers.len()).saturating_sub(later_measures).max(1);
        let offers_max = offers.len() + quota;

        for how in operations(scan, *measure) {
            if offers.len() >= offers_max {
                break;
            }
            for chart in draw_up_to(quota, Some(*measure), how) {
                let is_new = offers.iter().all(|offer| offer.series != chart.series);
                if offers.len() < offers_max && is_new {
                    offers.push(chart);
                }
            }
        }
    }

    if offers.is_empty() { draw_up_to(1, None, How::Count) } else { offers }
}

/// Returns the operations to try for a measure, in order.
fn operations(scan: &Scan<'_>, measure: Cells<'_>) -> Vec<How> {
    let status = scan.table.status;
    let is_ledger = measure.column.is_named_payments()
        && scan.columns().any(|cells| cells.column.kind() == Kind::Date);
    let is_count = measure.column.is_named_count() && measure.are_whole();
    match measure.column.meaning().stated_summing(status) {
        Some(Summing::Never) => vec![How::Each],
        Some(_) if status == Status::Declared => vec![How::Each, How::Sum],
        Some(_) => vec![How::Sum, How::Each],
        None if is_ledger || is_count => vec![How::Sum, How::Each],
        None => vec![How::Each],
    }
}

fn is_dated(scan: &Scan<'_>, key: &str) -> bool {
    scan.named(key).is_ok_and(|cells| cells.column.kind() == Kind::Date)
}

/// Dated rows are events, whose number over time is a figure. Any other column is an arbitrary choice.
fn is_arbitrary_count(scan: &Scan<'_>, chart: &Chart) -> bool {
    chart.measure.is_none() && (chart.step.is_none() || !is_dated(scan, &chart.along))
}

/// A share is something that was measured, and no axis to draw another measure along.
fn is_along_share(scan: &Scan<'_>, chart: &Chart) -> bool {
    let Ok(along) = scan.named(&chart.along) else { return false };
    let heading = chart.along.to_lowercase();
    let is_named_share =
        ["andel", "procent", "percent", "share", "%"].iter().any(|word| heading.contains(word));
    along.column.kind() == Kind::Number
        && (is_named_share || along.field().is_some_and(Field::is_percent))
}

fn is_informative(scan: &Scan<'_>, chart: &Chart) -> bool {
    let values = || chart.series.iter().flat_map(|series| series.values.iter().flatten());
    let first = values().next();
    let varies = values().any(|value| Some(value) != first);
    // Sums over years may add the same stock several times, but sums over days are of events.
    let adds_years = chart.measure.is_some()
        && chart.mixed_periods.as_ref().is_some_and(|(key, ..)| !is_dated(scan, key));
    // A count of rows says nothing about a column whose values mostly occur once.
    let is_list = chart.measure.is_none()
        && chart.step.is_none()
        && values().filter(|count| **count <= 1.0).count() * 2 > chart.labels.len();

    chart.is_sound() && varies && !is_list && !adds_years && !chart.warnings.iter().any(is_doubt)
}
