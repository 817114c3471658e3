//! The days that dated rows cover, and the days that a filter selects.
//!
//! Rows cover the days between them too. They cover the whole of their first and last month, unless
//! that month lacks over a third of its days.

use std::collections::BTreeMap;

use super::tally::without_value;
use super::{Comparison, Filter, RowSet};
use crate::limits::EXPRESSION_BYTES_MAX;
use crate::store::bits::Bits;
use crate::store::scan::Cells;
use crate::store::{QueryError, TableFile, Unanswerable};
use crate::text::days::{DayRange, DaySet};

/// With fewer rows in a month, a month may be empty by chance.
pub const ROWS_A_MONTH_MIN: u64 = 8;

/// The first and the last day with rows in one month or longer period, and the number of its rows or dates.
pub type DatedMonth = (DayRange, u64);

/// Returns the days from the first to the last that some months cover. The months are in order.
pub fn days_covered(months: &[DatedMonth]) -> Option<DayRange> {
    let (first, later) = months.split_first()?;
    let (last, earlier) = months.split_last()?;
    let rows = first.0.hull(last.0);
    if recurs_every(12, months) {
        return Some(rows.widened(12));
    } else if recurs_every(3, months) {
        return Some(rows.widened(3));
    } else if are_rare_events(months, rows) {
        return Some(rows.widened(12));
    }

    // A single date stands for its month.
    let whole = rows.widened(1);
    if rows.length() == 1 {
        return Some(whole);
    }
    let begins_late = |days: DayRange| is_over_a_third(days.first, days.widened(1).first);
    let ends_early = |days: DayRange| is_over_a_third(days.last, days.widened(1).last);
    let lacks_start = begins_late(first.0) && !is_usual(later, begins_late);
    let lacks_end = ends_early(last.0) && !is_usual(earlier, ends_early);
    Some(DayRange::new(
        if lacks_start { rows.first } else { whole.first },
        if lacks_end { rows.last } else { whole.last },
    ))
}

/// Returns whether there is one date, or one week, in every third or twelfth month. Such dates name
/// quarters or years.
pub fn recurs_every(count: i64, months: &[DatedMonth]) -> bool {
    let phase = |days: DayRange| DayRange::month_of(days.first) % count;
    let [(first, _), _, ..] = months else { return false };
    months.iter().all(|(days, _)| days.length() <= 7 && phase(*days) == phase(*first))
}

/// Returns whether most months are empty and none has many rows. Such dates show only which years
/// are covered.
fn are_rare_events(months: &[DatedMonth], rows: DayRange) -> bool {
    let is_filled = |(days, count): &DatedMonth| {
        *days == days.widened(1) || (*count >= ROWS_A_MONTH_MIN && days.length() > 7)
    };
    let days_of_months: i64 = months.iter().map(|(days, _)| days.widened(1).length()).sum();
    2 * days_of_months < rows.widened(1).length() && !months.iter().any(is_filled)
}

/// Returns whether over a third of a month lies between one of its days and one of its ends.
fn is_over_a_third(day: i64, end: i64) -> bool {
    3 * (day - end).abs() > DayRange::new(day, day).widened(1).length()
}

/// Returns whether most rows are in months that pass a test. If payments are always made on the 10th,
/// a month that ends then is whole.
fn is_usual(months: &[DatedMonth], test: impl Fn(DayRange) -> bool) -> bool {
    let count = |passes: bool| {
        let matching = months.iter().filter(|(days, _)| test(*days) == passes);
        matching.map(|(_, count)| *count).fold(0, u64::saturating_add)
    };
    count(true) > count(false)
}

/// Returns the period of each ranked value of a column.
pub(crate) fn periods(cells: Cells<'_>) -> Vec<Option<DayRange>> {
    let mut periods = Vec::new();
    cells.each_period(|codes, period| periods.resize(codes.end as usize, period));
    periods
}

/// Returns the latest months that a column has, in order, each with its number of distinct dates. The
/// dates are sorted, so only a few in each month are read.
fn dates_by_month(cells: Cells<'_>) -> Vec<DatedMonth> {
    const MONTHS_MAX: usize = 1_200;

    if let Some(runs) = cells.day_runs() {
        let mut months = BTreeMap::<_, DatedMonth>::new();
        for (codes, day) in runs {
            let single_day = DayRange::new(day, day);
            let (days, count) = months.entry(DayRange::month_of(day)).or_insert((single_day, 0));
            *days = days.hull(single_day);
            *count += u64::from(codes.end - codes.start);
        }
        let skipped = months.len().saturating_sub(MONTHS_MAX);
        return months.into_values().skip(skipped).collect();
    }

    let month_of = |code| Some(period_at(cells, code)?.widened(1));
    let mut months = Vec::new();
    let mut end = cells.column.ranked;
    while months.len() < MONTHS_MAX
        && let Some(last) = end.checked_sub(1).and_then(|code| period_at(cells, code))
    {
        // Binary search for the first date in the month of `last`.
        let mut candidates = 0..end - 1;
        while !candidates.is_empty() {
            let middle = candidates.start.midpoint(candidates.end);
            candidates = if month_of(middle) == Some(last.widened(1)) {
                candidates.start..middle
            } else {
                middle + 1..candidates.end
            };
        }

        let start = candidates.end;
        let days = period_at(cells, start).map_or(last, |first| first.hull(last));
        months.push((days, u64::from(end - start)));
        end = start;
    }
    months.reverse();
    months
}

fn period_at(cells: Cells<'_>, code: u32) -> Option<DayRange> {
    DayRange::parse(&cells.text(code), cells.column.writing.month_first)
}

/// Returns the whole months of the values with these codes.
pub(crate) fn months_of(cells: Cells<'_>, codes: &Bits) -> DaySet {
    let mut chosen = Vec::new();
    cells.each_period(|run, period| {
        if let Some(period) = period
            && codes.count_in(&run) > 0
        {
            chosen.push(period);
        }
    });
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
        _ => {
            let expression_bytes = EXPRESSION_BYTES_MAX / cells.text_bytes().max(1);
            months_of(cells, &filter.wanted(cells, expression_bytes)?)
        }
    })
}

#[doc(hidden)]
impl TableFile {
    /// Returns the days that a column of periods covers.
    pub fn covered_days(&self, column: &str) -> Result<Option<DayRange>, QueryError> {
        let scan = self.scan();
        let cells = scan.named(column)?;
        // Only the latest months are listed, so the first date may be an earlier one.
        let days = days_covered(&dates_by_month(cells));
        let days = days.and_then(|days| Some(days.hull(period_at(cells, 0)?)));
        scan.finish(Ok(days))
    }

    /// Counts the rows that have a readable value in a column.
    pub fn rows_with_value(&self, column: &str) -> Result<usize, QueryError> {
        let scan = self.scan();
        let lacking = without_value(scan.named(column)?, Bits::all(self.rows())).count();
        scan.finish(Ok(self.rows() - lacking))
    }

    /// Returns the months without rows between two ordinary months, if most months have rows.
    pub fn missing_months(&self, column: &str) -> Result<DaySet, QueryError> {
        let scan = self.scan();
        let mut months = dates_by_month(scan.named(column)?);
        for (days, _) in &mut months {
            *days = days.widened(1);
        }

        let mut counts: Vec<u64> = months.iter().map(|(_, dates)| *dates).collect();
        counts.sort_unstable();
        let median_dates = counts.get(counts.len() / 2).copied().unwrap_or(0);
        let ordinary: DaySet = months
            .iter()
            .filter(|(_, dates)| dates * 2 >= median_dates)
            .map(|(month, _)| *month)
            .collect();

        // In a list of a few events, a month may be empty by chance.
        let is_dense = self.rows() as u64 >= months.len() as u64 * ROWS_A_MONTH_MIN
            || counts.last() == Some(&1);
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

#[cfg(test)]
mod tests {
    use super::*;

    /// Each month is its first and its last day in 2025, and has twenty dates.
    fn covered(months: &[(&str, &str)]) -> String {
        let day = |text: &str| DayRange::parse(&format!("2025-{text}"), false).unwrap();
        let months = months.iter().map(|(first, last)| (day(first).hull(day(last)), 20));
        days_covered(&months.collect::<Vec<_>>()).unwrap().to_string()
    }

    #[test]
    fn a_first_or_last_month_is_whole_unless_it_lacks_over_a_third() {
        assert_eq!(covered(&[("11-11", "11-28"), ("12-01", "12-21")]), "2025-11 – 2025-12");
        assert_eq!(covered(&[("11-12", "11-28"), ("12-01", "12-20")]), "2025-11-12 – 2025-12-20");
        let with_hole = [("05-02", "05-30"), ("08-01", "08-29"), ("09-01", "09-05")];
        assert_eq!(covered(&with_hole), "2025-05-01 – 2025-09-05");
    }

    #[test]
    fn a_month_that_ends_as_early_as_the_others_is_whole() {
        assert_eq!(covered(&[("01-01", "01-10"), ("02-01", "02-10")]), "2025-01 – 2025-02");
    }

    #[test]
    fn single_dates_stand_for_their_months_quarters_or_years() {
        assert_eq!(covered(&[("03-31", "03-31")]), "2025-03");
        assert_eq!(covered(&[("03-31", "03-31"), ("06-30", "06-30")]), "2025-01 – 2025-06");
        assert_eq!(covered(&[("03-14", "03-14"), ("10-02", "10-02")]), "2025-01 – 2025-12");
    }
}
