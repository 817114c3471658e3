//! The days that dated rows cover, and the days that a filter selects.
//!
//! Rows cover the days between them too. They cover the whole of their first and last month, unless
//! that month lacks over a third of its days.

use core::ops::Range;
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

/// The most months of a column that are listed: a century.
const MONTHS_MAX: usize = 1_200;

/// Lengths of periods, in months.
const MONTH: i64 = 1;
const QUARTER: i64 = 3;
const YEAR: i64 = 12;

/// The first and the last day with rows in one month or longer period, and the number of its rows or dates.
pub type DatedMonth = (DayRange, u64);

/// Returns the days from the first to the last that some months cover. The months are in order.
pub fn days_covered(months: &[DatedMonth]) -> Option<DayRange> {
    let (&(first_days, _), later_months) = months.split_first()?;
    let (&(last_days, _), earlier_months) = months.split_last()?;
    let dated = first_days.hull(last_days);

    if recurs_every(YEAR, months) {
        return Some(dated.widened(YEAR));
    } else if recurs_every(QUARTER, months) {
        return Some(dated.widened(QUARTER));
    } else if are_rare_events(months, dated) {
        return Some(dated.widened(YEAR));
    }

    // A single date stands for its month.
    let whole_months = dated.widened(MONTH);
    if dated.length() == 1 {
        return Some(whole_months);
    }

    let begins_late = |days: DayRange| is_over_a_third(days.first, days.widened(MONTH).first);
    let ends_early = |days: DayRange| is_over_a_third(days.last, days.widened(MONTH).last);
    let lacks_start = begins_late(first_days) && !is_usual(later_months, begins_late);
    let lacks_end = ends_early(last_days) && !is_usual(earlier_months, ends_early);
    Some(DayRange::new(
        if lacks_start { dated.first } else { whole_months.first },
        if lacks_end { dated.last } else { whole_months.last },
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
        *days == days.widened(MONTH) || (*count >= ROWS_A_MONTH_MIN && days.length() > 7)
    };
    let days_of_months: i64 = months.iter().map(|(days, _)| days.widened(MONTH).length()).sum();
    2 * days_of_months < rows.widened(MONTH).length() && !months.iter().any(is_filled)
}

/// Returns whether over a third of a month lies between one of its days and one of its ends.
fn is_over_a_third(day: i64, end: i64) -> bool {
    3 * (day - end).abs() > DayRange::new(day, day).widened(MONTH).length()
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
    match cells.day_runs() {
        Some(runs) => months_from_day_runs(runs),
        None => months_by_searching(cells),
    }
}

/// Like [`dates_by_month`], from the codes that each day has.
fn months_from_day_runs(runs: impl IntoIterator<Item = (Range<u32>, i64)>) -> Vec<DatedMonth> {
    let mut months = BTreeMap::<_, DatedMonth>::new();
    for (codes, day) in runs {
        let single_day = DayRange::new(day, day);
        let (days, dates) = months.entry(DayRange::month_of(day)).or_insert((single_day, 0));
        *days = days.hull(single_day);
        *dates += u64::from(codes.end - codes.start);
    }

    let too_old = months.len().saturating_sub(MONTHS_MAX);
    months.into_values().skip(too_old).collect()
}

/// Like [`dates_by_month`], by searching the dictionary from its last date backwards.
fn months_by_searching(cells: Cells<'_>) -> Vec<DatedMonth> {
    let mut months = Vec::new();
    let mut end_code = cells.column.ranked;
    while months.len() < MONTHS_MAX
        && let Some(last_code) = end_code.checked_sub(1)
        && let Some(last) = period_at(cells, last_code)
    {
        let first_code = first_code_in_month(cells, last.widened(MONTH), last_code);
        let days = period_at(cells, first_code).map_or(last, |first| first.hull(last));
        months.push((days, u64::from(end_code - first_code)));
        end_code = first_code;
    }
    months.reverse();
    months
}

/// Finds the first date in a month by binary search, given the last one.
fn first_code_in_month(cells: Cells<'_>, month: DayRange, last_code: u32) -> u32 {
    let is_in_month =
        |code| period_at(cells, code).is_some_and(|days| days.widened(MONTH) == month);
    let mut candidates = 0..last_code;
    while !candidates.is_empty() {
        let middle = candidates.start.midpoint(candidates.end);
        if is_in_month(middle) {
            candidates.end = middle;
        } else {
            candidates.start = middle + 1;
        }
    }
    candidates.end
}

fn period_at(cells: Cells<'_>, code: u32) -> Option<DayRange> {
    DayRange::parse(&cells.text(code), cells.column.writing.month_first)
}

/// Returns the whole months of the values with these codes.
pub(crate) fn months_of(cells: Cells<'_>, codes: &Bits) -> DaySet {
    let mut periods = Vec::new();
    cells.each_period(|period_codes, period| {
        if let Some(period) = period
            && codes.count_in(&period_codes) > 0
        {
            periods.push(period);
        }
    });
    periods.into_iter().collect::<DaySet>().widened(MONTH)
}

/// Returns the days that a filter on a column of periods selects.
pub(super) fn selected_days(filter: &Filter, cells: Cells<'_>) -> Result<DaySet, Unanswerable> {
    let month_first = cells.column.writing.month_first;
    let operands = filter.operands(Some(cells));
    let named_days: DaySet =
        operands.iter().filter_map(|text| DayRange::parse(text, month_first)).collect();
    let days_from = |day| DaySet::from(DayRange::new(day, DayRange::ALL.last));
    let days_before = |day| days_from(day).complement();

    Ok(match (filter.comparison, named_days.extent()) {
        (Comparison::Exact | Comparison::In, _) => named_days,
        (Comparison::Differs | Comparison::NotIn, _) => named_days.complement(),
        (Comparison::IsNotNull, _) => DayRange::ALL.into(),
        // `Greater` and `Less` include the period itself.
        (Comparison::Greater, Some(period)) => days_from(period.first),
        (Comparison::StrictlyGreater, Some(period)) => days_from(period.last + 1),
        (Comparison::Less, Some(period)) => days_before(period.last + 1),
        (Comparison::StrictlyLess, Some(period)) => days_before(period.first),
        _ => {
            let expression_bytes = EXPRESSION_BYTES_MAX / cells.text_bytes().max(1);
            months_of(cells, &filter.matching_codes_with_limit(cells, expression_bytes)?)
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
            *days = days.widened(MONTH);
        }

        // An ordinary month has at least half the median number of dates.
        let mut date_counts: Vec<u64> = months.iter().map(|(_, dates)| *dates).collect();
        date_counts.sort_unstable();
        let median_dates = date_counts.get(date_counts.len() / 2).copied().unwrap_or(0);
        let ordinary_months: DaySet = months
            .iter()
            .filter(|(_, dates)| dates * 2 >= median_dates)
            .map(|(month, _)| *month)
            .collect();

        // In a list of a few events, a month may be empty by chance.
        let has_many_rows = self.rows() as u64 >= months.len() as u64 * ROWS_A_MONTH_MIN;
        let has_one_date_a_month = date_counts.last() == Some(&1);
        let has_few_gaps = ordinary_months.ranges().count() * 3 <= months.len();
        let is_monthly = (has_many_rows || has_one_date_a_month) && has_few_gaps;

        let months_with_rows = months.iter().map(|(month, _)| *month).collect();
        let missing = ordinary_months.holes().without(&months_with_rows);
        scan.finish(Ok(if is_monthly { missing } else { DaySet::default() }))
    }

    /// Returns the rows whose period in a column is among the days for their file. `days` has a set
    /// for each file that has rows.
    pub fn rows_in_days(&self, column: &str, days: &[DaySet]) -> Result<RowSet, QueryError> {
        let scan = self.scan();
        let cells = scan.named(column)?;
        let period_of_code = periods(cells);

        let mut selected = Bits::none(self.rows());
        let mut codes = Vec::new();
        for (rows, days) in self.part_ranges().into_iter().zip(days) {
            if days.is_empty() {
                continue;
            }
            cells.codes(rows.start as usize..rows.end as usize, &mut codes);
            for (row, code) in rows.zip(&codes) {
                let period = period_of_code.get(*code as usize).copied().flatten();
                if period.is_some_and(|period| days.contains(period.anchor())) {
                    selected.insert(row);
                }
            }
        }
        scan.finish(Ok(RowSet(selected)))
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
