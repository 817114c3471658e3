//! The days that dated rows cover, and the days that a filter selects.
//!
//! A ledger covers the days between its rows too. It also covers the rest of its first and last
//! month, if it has pauses of that length elsewhere.

use std::collections::BTreeMap;

use super::{Comparison, Filter, RowSet};
use crate::limits::EXPRESSION_BYTES_MAX;
use crate::store::bits::Bits;
use crate::store::scan::Cells;
use crate::store::{QueryError, TableFile, Unanswerable};
use crate::text::days::{DayRange, DaySet};

/// The most distinct dates that are read to find a table's longest pause.
const DATES_READ_MAX: u32 = 4_096;

/// The longest step between two dates that is assumed in a table with more: the Easter holidays.
const USUAL_STEP_DAYS: i64 = 5;

/// Rows with longer steps than this may stand for quarters or years.
const MONTHLY_STEP_DAYS_MAX: i64 = 62;

/// Returns the most days from one of these ordered periods to the next, or 0 if there is only one.
pub fn longest_step(periods: &[DayRange]) -> i64 {
    let pairs = periods.iter().zip(periods.iter().skip(1));
    pairs.map(|(earlier, later)| later.first - earlier.last).fold(0, i64::max)
}

/// Returns the days that rows cover, given their first and last day and their longest step.
pub fn covered(rows: DayRange, step: i64) -> DayRange {
    let within_month = if step == 0 { 31 } else { step.saturating_add(step / 2) };
    let beyond_month = if step > MONTHLY_STEP_DAYS_MAX { step } else { 0 };
    let mut days = rows;
    for (months, reach) in [(1, within_month), (3, beyond_month), (12, beyond_month)] {
        let whole = rows.widened(months);
        if rows.first - whole.first < reach {
            days.first = whole.first;
        }
        if whole.last - rows.last < reach {
            days.last = whole.last;
        }
    }
    days
}

/// Returns the period of each ranked value of a column.
pub(crate) fn periods(cells: Cells<'_>) -> Vec<Option<DayRange>> {
    let mut periods = Vec::new();
    cells.each_period(|codes, period| periods.resize(codes.end as usize, period));
    periods
}

/// Returns the months that a column has, each with its number of distinct dates. The dates are
/// sorted, so only a few in each month are read.
fn dates_by_month(cells: Cells<'_>) -> Vec<(DayRange, u32)> {
    const MONTHS_MAX: usize = 1_200;

    if let Some(runs) = cells.day_runs() {
        let mut months = BTreeMap::<_, u32>::new();
        for (codes, day) in runs {
            *months.entry(DayRange::new(day, day).widened(1)).or_default() +=
                codes.end - codes.start;
        }
        return months.into_iter().rev().take(MONTHS_MAX).collect();
    }
    let month_of = |code| {
        Some(DayRange::parse(&cells.text(code), cells.column.writing.month_first)?.widened(1))
    };
    let mut months = Vec::new();
    let mut end = cells.column.ranked;
    while months.len() < MONTHS_MAX
        && let Some(month) = end.checked_sub(1).and_then(month_of)
    {
        let mut start = 0..end - 1;
        while !start.is_empty() {
            let middle = start.start.midpoint(start.end);
            start = if month_of(middle) == Some(month) {
                start.start..middle
            } else {
                middle + 1..start.end
            };
        }
        months.push((month, end - start.end));
        end = start.end;
    }
    months
}

/// Returns the whole months of the values with these codes.
pub(crate) fn months_of(cells: Cells<'_>, codes: &Bits) -> DaySet {
    let mut chosen = Vec::new();
    cells.each_period(|run, period| chosen.extend(period.filter(|_| codes.count_in(&run) > 0)));
    chosen.into_iter().collect::<DaySet>().widened(1)
}

/// Returns the days that a filter on a column of periods selects.
pub(super) fn selected_days(filter: &Filter, cells: Cells<'_>) -> Result<DaySet, Unanswerable> {
    let month_first = cells.column.writing.month_first;
    let operands = filter.operands(Some(cells));
    let named: DaySet =
        operands.iter().filter_map(|text| DayRange::parse(text, month_first)).collect();
    let from = |day| DaySet::from(DayRange::new(day, DayRange::ALL.last));
    Ok(match (filter.comparison, named.extent()) {
        (Comparison::Exact | Comparison::In, _) => named,
        (Comparison::Differs | Comparison::NotIn, _) => named.complement(),
        (Comparison::IsNotNull, _) => DayRange::ALL.into(),
        (Comparison::Greater, Some(period)) => from(period.first),
        (Comparison::StrictlyGreater, Some(period)) => from(period.last + 1),
        (Comparison::Less, Some(period)) => from(period.last + 1).complement(),
        (Comparison::StrictlyLess, Some(period)) => from(period.first).complement(),
        _ => months_of(
            cells,
            &filter.wanted(cells, EXPRESSION_BYTES_MAX / cells.text_bytes().max(1))?,
        ),
    })
}

#[doc(hidden)]
impl TableFile {
    /// Returns the days that a column of periods covers.
    pub fn covered_days(&self, column: &str) -> Result<Option<DayRange>, QueryError> {
        let scan = self.scan();
        let cells = scan.named(column)?;
        let count = cells.column.ranked;
        let period = |code| DayRange::parse(&cells.text(code), cells.column.writing.month_first);
        let days = period(0).zip(count.checked_sub(1).and_then(period)).map(|(first, last)| {
            let step = if count > DATES_READ_MAX {
                USUAL_STEP_DAYS
            } else {
                longest_step(&periods(cells).into_iter().flatten().collect::<Vec<_>>())
            };
            covered(first.hull(last), step)
        });
        scan.finish(Ok(days))
    }

    /// Returns the months without rows between two ordinary months, if most months have rows.
    pub fn missing_months(&self, column: &str) -> Result<DaySet, QueryError> {
        let scan = self.scan();
        let months = dates_by_month(scan.named(column)?);
        let mut counts: Vec<u32> = months.iter().map(|(_, dates)| *dates).collect();
        counts.sort_unstable();
        let typical = counts.get(counts.len() / 2).copied().unwrap_or(0);
        let ordinary: DaySet = months
            .iter()
            .filter(|(_, dates)| dates * 2 >= typical)
            .map(|(month, _)| *month)
            .collect();
        // In a list of a few events, a month may be empty by chance.
        let is_dense = self.rows() >= months.len() * 8 || counts.last() == Some(&1);
        let is_monthly = is_dense && ordinary.ranges().count() * 3 <= months.len();
        let holes = ordinary.holes().without(&months.iter().map(|(month, _)| *month).collect());
        scan.finish(Ok(if is_monthly { holes } else { DaySet::default() }))
    }

    /// Returns the rows whose period in a column is among the days for their file. `days` has a set
    /// for each file that has rows.
    pub fn rows_in_days(&self, column: &str, days: &[DaySet]) -> Result<RowSet, QueryError> {
        let scan = self.scan();
        let cells = scan.named(column)?;
        let periods = periods(cells);
        let mut found = Bits::none(self.rows());
        let mut codes = Vec::new();
        for (rows, days) in
            self.part_ranges().into_iter().zip(days).filter(|(_, days)| !days.is_empty())
        {
            cells.codes(rows.start as usize..rows.end as usize, &mut codes);
            for (row, code) in rows.zip(&codes) {
                let period = periods.get(*code as usize).copied().flatten();
                if period.is_some_and(|period| days.contains(period.anchor())) {
                    found.insert(row);
                }
            }
        }
        scan.finish(Ok(RowSet(found)))
    }
}
