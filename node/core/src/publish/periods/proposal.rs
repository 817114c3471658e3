//! The rules by which a file's dates and name give its period, and the days of it that it covers.
//!
//! Invariant: these are pure functions. A few stray dates change none of their results.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dela_protocol::table_details::{DAYS, PeriodLength};
use dela_protocol::time::Timestamp;
use dela_tables::basis::{DayRange, period_in_name};

use super::dates::{DatedRows, RowDates};
use crate::query::calendar::{Calendar, DatedPart, period_around};

/// A period with this percentage of a file's rows is the file's period, unless its name gives another.
const CLEAR_PERCENT: u64 = 80;

/// With this percentage, it is so whatever the name says.
const CERTAIN_PERCENT: u64 = 95;

/// A ledger that is dated by its invoices or purchases has most of its rows before the month of payment.
/// Its name is believed if this percentage is in that month, or within [`LATE_DAYS_MAX`] before it.
const NAMED_PERCENT: u64 = 60;
const LATE_DAYS_MAX: i64 = 92;

/// A new year's ledger can begin with entries that are this many days old.
const CARRIED_DAYS_MAX: i64 = 45;

/// A file with this many full periods covers them all, even those that other parts have.
const LONG_RUN_PERIODS: usize = 4;

/// The rows at either end of a period that may be stray, as one in this many.
const ROWS_PER_STRAY: u64 = 50;

/// Holidays leave up to this many days without rows, even in a quarter or a year.
const PAUSE_DAYS_MAX: i64 = 20;

/// An export that is made this close to the end of its period counts as made after it.
const EARLY_EXPORT_DAYS: i64 = 3;

const MONTH_DAYS_MIN: i64 = 28;
const QUARTER_DAYS_MAX: i64 = 92;

/// With fewer rows than this, some days may be empty by chance.
const ROWS_MIN: u64 = 12;

/// Returns the day of a time, counted from 1970.
pub(crate) const fn day_of(time: Timestamp) -> i64 {
    (time.as_millis() / (24 * 60 * 60 * 1000)).cast_signed()
}

/// Returns the longest length of which a period is at least one, or nearly.
pub(crate) fn length_of(period: DayRange) -> PeriodLength {
    let days = |length| period_around(length, Some(period.first), period.first).length();
    let mut lengths = PeriodLength::ALL.into_iter().rev();
    lengths.find(|length| days(*length) <= period.length()).unwrap_or(PeriodLength::Day)
}

/// The facts from which an edition's period is proposed.
#[derive(Debug, Clone)]
pub(crate) struct Evidence {
    pub(crate) name: String,
    dates: Arc<RowDates>,
    /// The day on which it was published.
    day: i64,
    /// Whether it has had earlier editions, as a file with the year to date has.
    pub(crate) is_updated: bool,
}

impl Evidence {
    pub(crate) fn new(name: &str, dates: Arc<RowDates>, issued_at: Timestamp) -> Self {
        Self { name: name.to_owned(), dates, day: day_of(issued_at), is_updated: false }
    }

    /// Returns whether a period had not ended when the edition was published.
    pub(crate) const fn is_running(&self, period: DayRange) -> bool {
        period.first <= self.day && self.day + EARLY_EXPORT_DAYS < period.last
    }

    /// Returns whether its rows happen on different days, as payments do and a register's rows do not.
    pub(crate) fn has_events(&self, period: DayRange) -> bool {
        self.columns().any(|rows| rows.len() > 1 && percent_in(rows, period) > 0)
    }

    /// Proposes its period among the other parts of a table.
    pub(crate) fn period(&self, others: &Calendar) -> Option<DayRange> {
        let named = self.named_period(others);
        let proposed = if others.has_snapshots {
            // The dates in a register, such as when a school was founded, are not its period.
            named.or_else(|| self.columns().find_map(|rows| clear_period(rows, others, 100)))
        } else {
            self.period_of_rows(others, named).or(named)
        };
        proposed.filter(|days| DAYS.contains(&days.first) && DAYS.contains(&days.last))
    }

    fn named_period(&self, others: &Calendar) -> Option<DayRange> {
        let named = period_in_name(&self.name)?;
        let has_table_length =
            named == period_around(others.length, Some(named.first), named.first);
        let is_longer_than_quarter = named.length() > QUARTER_DAYS_MAX;
        let starts_in_january = named.first == named.widened(12).first;
        if has_table_length && is_longer_than_quarter && !starts_in_january {
            // A school year keeps its months, and so decides those of the other years.
            return Some(named);
        }

        let table_period = others.period_of(named.first);
        if named.length() <= table_period.length() + 1 {
            return Some(table_period);
        }
        // `fakturor 2025 nr 3` is not the whole year.
        if is_longer_than_quarter { None } else { Some(named) }
    }

    /// Returns the columns of dates. One with a single date may have the day of the export, so it counts
    /// only if there is no other.
    fn columns(&self) -> impl Iterator<Item = &DatedRows> {
        let is_one_day = |rows: &DatedRows| matches!(&**rows, [(only, _)] if only.length() == 1);
        let has_other = !self.dates.columns.iter().all(is_one_day);
        self.dates.columns.iter().filter(move |rows| !(has_other && is_one_day(rows)))
    }

    /// Returns the column with most rows in a period, and of those the one with the finest dates.
    fn column_for(&self, period: DayRange) -> Option<&DatedRows> {
        self.columns().max_by_key(|rows| (percent_in(rows, period) / 10, rows.len()))
    }

    /// Proposes a file's period from the dates in its rows. `named` is the period in the file's
    /// name.
    fn period_of_rows(&self, others: &Calendar, named: Option<DayRange>) -> Option<DayRange> {
        if let Some(named) = named
            && self.column_for(named).is_some_and(|rows| percent_in(rows, named) >= CLEAR_PERCENT)
        {
            return Some(named);
        }

        // A file that grows may so far have most of its rows in the first of its periods.
        let is_growing = self.is_updated && named.is_none();
        let period_with_percent = |percent| {
            if is_growing {
                return None;
            }
            self.columns().find_map(|rows| clear_period(rows, others, percent))
        };

        // The first rule that gives a period decides.
        self.columns()
            .find_map(|rows| financial_year(rows, others))
            .or_else(|| self.columns().find_map(|rows| year_just_begun(rows, others)))
            .or_else(|| period_with_percent(CERTAIN_PERCENT))
            .or_else(|| named.filter(|named| self.rows_support(*named, others)))
            .or_else(|| period_with_percent(CLEAR_PERCENT))
            .or_else(|| self.columns().find_map(|rows| self.run_of_periods(rows, others)))
    }

    /// Returns whether its rows agree with the period in its name, if late entries are allowed for.
    fn rows_support(&self, named: DayRange, others: &Calendar) -> bool {
        let with_late_entries = DayRange::new(named.first - LATE_DAYS_MAX, named.last);
        self.columns().any(|rows| percent_in(rows, with_late_entries) >= NAMED_PERCENT)
            && !self.columns().any(|rows| fills_evenly(rows, others, named))
    }

    /// Returns the consecutive periods that have most rows, such as three months or the year to date.
    fn run_of_periods(&self, rows: &DatedRows, others: &Calendar) -> Option<DayRange> {
        let rows_by_period = count_by_period(rows, others);
        let rows_max = rows_by_period.values().copied().max()?;
        let is_full = |period: &DayRange, count: u64| {
            let has_quarter_of_max = count * 4 >= rows_max;
            let is_being_filled =
                self.is_updated && period.first <= self.day && self.day <= period.last;
            has_quarter_of_max || is_being_filled
        };
        let mut full_periods =
            rows_by_period.iter().rev().filter(|(period, count)| is_full(period, **count));

        let is_long = full_periods.clone().count() >= LONG_RUN_PERIODS;
        let (latest, _) = full_periods.next()?;
        let mut run = *latest;
        let mut with_late_rows = run;
        for (earlier, _) in full_periods {
            let skips_several_periods = earlier.last + 1 + earlier.length() < with_late_rows.first;
            if skips_several_periods {
                break;
            }
            // Rows of a period that another part has are late entries.
            let is_in_other_part =
                others.parts.iter().any(|part| part.period.overlap(*earlier).is_some());
            let is_run_unbroken = run == with_late_rows;
            if is_run_unbroken && (is_long || !is_in_other_part) {
                run = run.hull(*earlier);
            }
            with_late_rows = with_late_rows.hull(*earlier);
        }
        (percent_in(rows, with_late_rows) >= CLEAR_PERCENT).then_some(run)
    }

    /// Returns the first and the last day with rows in a period, and the number of rows there.
    fn extent_in(&self, period: DayRange) -> Option<(DayRange, u64)> {
        // The few rows that a late ledger has in its own month say nothing about its end.
        let rows = self.column_for(period).filter(|rows| percent_in(rows, period) >= 50)?.iter();
        let within: DatedRows =
            rows.filter_map(|(days, count)| Some((days.overlap(period)?, *count))).collect();
        Some((without_strays(&within)?, within.iter().map(|(_, count)| count).sum()))
    }

    /// Returns whether [`Self::covered`] may give less than the period.
    pub(crate) fn may_be_short(&self, period: DayRange) -> bool {
        let pause = pause_max(period);
        let lacks_days = |(rows, _): (DayRange, u64)| {
            rows.first - period.first > pause || period.last - rows.last > pause
        };
        self.is_running(period) || self.extent_in(period).is_some_and(lacks_days)
    }

    /// Returns the days of a period that it covers. `neighbours` are whole parts, with their periods.
    pub(crate) fn covered(&self, period: DayRange, neighbours: &[(DayRange, Self)]) -> DayRange {
        let extent = self.extent_in(period);
        // A plan or a forecast has rows for days that have not come.
        if self.is_running(period) && extent.is_none_or(|(row_days, _)| row_days.last <= self.day) {
            return DayRange::new(period.first, self.day);
        }
        let Some((row_days, _)) = extent else { return period };

        let usual = Usual::of(neighbours).unwrap_or_else(|| self.own_rhythm(period, row_days));
        let pause = pause_max(period);
        let has_fewer_rows = self.has_fewer_rows_than(&usual);
        let is_lacking = |empty_days: i64, usual_empty_days: i64| {
            // Christmas empties a third of December, but the month has its usual number of rows.
            let exceeds_pause_by_third = empty_days * 3 > pause * 4;
            let is_long = empty_days > pause && (has_fewer_rows || exceeds_pause_by_third);
            let is_unusual = empty_days > usual_empty_days + pause * 2 / 3;
            is_long && is_unusual && usual.rows >= ROWS_MIN
        };

        let mut covered = period;
        if is_lacking(row_days.first - period.first, usual.days_before) {
            covered.first = row_days.first;
        }
        if is_lacking(period.last - row_days.last, usual.days_after) {
            covered.last = row_days.last;
        }
        covered
    }

    /// Returns the longest run of days between its rows in a period, if that is longer than a holiday.
    pub(crate) fn longest_gap(&self, period: DayRange) -> Option<DayRange> {
        self.longest_pause(period).filter(|days| days.length() > pause_max(period))
    }

    /// Returns whether a gap in its rows is unlike the whole parts in `neighbours`.
    pub(crate) fn is_unusual(&self, gap: DayRange, neighbours: &[(DayRange, Self)]) -> bool {
        let Some(usual) = Usual::of(neighbours) else { return false };
        let pauses = neighbours.iter().filter_map(|(days, part)| part.longest_pause(*days));
        let longest = pauses.map(DayRange::length).max().unwrap_or(0);

        // A year that lacks a month has nearly its usual number of rows.
        let lacks_rows = self.has_fewer_rows_than(&usual) || gap.length() >= MONTH_DAYS_MIN;
        lacks_rows && gap.length() > longest * 2 && usual.rows >= ROWS_MIN
    }

    /// Returns whether it has less than four fifths of the usual number of rows.
    fn has_fewer_rows_than(&self, usual: &Usual) -> bool {
        self.dates.rows * 5 < usual.rows * 4
    }

    fn longest_pause(&self, period: DayRange) -> Option<DayRange> {
        let rows = self.column_for(period).filter(|rows| percent_in(rows, period) >= 50)?;
        let days: Vec<DayRange> =
            rows.iter().filter_map(|(days, _)| days.overlap(period)).collect();
        let pauses = days
            .array_windows()
            .map(|[before, after]| DayRange::new(before.last + 1, after.first - 1));
        pauses.max_by_key(|pause| pause.length())
    }

    /// Returns what is usual by its own rows: a pause of twice its longest one, if it has several dates.
    fn own_rhythm(&self, period: DayRange, extent: DayRange) -> Usual {
        let rows = self.column_for(period).into_iter().flatten();
        let days: Vec<DayRange> = rows.filter_map(|(days, _)| days.overlap(extent)).collect();
        let longest_step =
            days.array_windows().map(|[before, after]| after.first - before.last).max();
        let has_several_dates = days.len() >= 4;
        let pause = match longest_step {
            Some(longest_step) if has_several_dates => longest_step * 2,
            _ => period.length(),
        };
        Usual { rows: self.dates.rows, days_before: pause, days_after: pause }
    }
}

/// The medians of a table's whole parts.
struct Usual {
    rows: u64,
    /// The days of a period before its first row.
    days_before: i64,
    /// The days of a period after its last row.
    days_after: i64,
}

impl Usual {
    fn of(parts: &[(DayRange, Evidence)]) -> Option<Self> {
        let extents =
            || parts.iter().filter_map(|(days, part)| Some((days, part.extent_in(*days)?.0)));
        Some(Self {
            rows: median(parts.iter().map(|(_, part)| part.dates.rows))?,
            days_before: median(extents().map(|(period, rows)| rows.first - period.first))?,
            days_after: median(extents().map(|(period, rows)| period.last - rows.last))?,
        })
    }
}

/// Returns whether most files fill one period each, with few periods between them.
pub(super) fn fits(length: PeriodLength, files: &[Evidence]) -> bool {
    let mut calendar = Calendar::new(length, false, []);
    let mut periods = BTreeSet::new();
    for file in files {
        let has_that_length =
            |days: &DayRange| *days == period_around(length, Some(days.first), days.first);
        if let Some(period) = file.period(&calendar).filter(has_that_length) {
            let file = file.name.clone();
            calendar.parts.push(DatedPart { file, period, covered: period, is_confirmed: false });
            periods.insert(period);
        }
    }

    let successive_pairs = periods.iter().zip(periods.iter().skip(1));
    let adjacent_count =
        successive_pairs.filter(|(period, next)| period.last + 1 == next.first).count();
    if periods.len() < 2 {
        return false;
    }

    // Four files in five need a period of their own, and half of the periods must follow another.
    let most_files_have_own_period = periods.len() * 5 >= files.len() * 4;
    let has_few_gaps = adjacent_count * 2 >= periods.len() - 1;
    most_files_have_own_period && has_few_gaps
}

/// Returns the longest pause at either end of a period that is no sign of missing rows.
fn pause_max(period: DayRange) -> i64 {
    (period.length() / 3).min(PAUSE_DAYS_MAX)
}

fn median<T: Ord + Copy>(values: impl Iterator<Item = T>) -> Option<T> {
    let mut values: Vec<T> = values.collect();
    values.sort_unstable();
    values.get(values.len().saturating_sub(1) / 2).copied()
}

fn percent_in(rows: &DatedRows, period: DayRange) -> u64 {
    let is_within =
        |days: DayRange| days.length() <= period.length() && period.contains(days.anchor());
    let all: u64 = rows.iter().map(|(_, count)| count).sum();
    let within: u64 = rows.iter().filter(|(days, _)| is_within(*days)).map(|(_, n)| n).sum();
    within * 100 / all.max(1)
}

fn count_by_period(rows: &DatedRows, calendar: &Calendar) -> BTreeMap<DayRange, u64> {
    let mut periods = BTreeMap::new();
    // The rows are in order, so a period is looked up only when they leave the last. It starts empty.
    let mut period = DayRange::new(1, 0);
    for (days, count) in rows {
        if !period.contains(days.anchor()) {
            period = calendar.period_of(days.anchor());
        }
        *periods.entry(period).or_default() += count;
    }
    periods
}

/// Returns the period that has at least a percentage of the rows.
fn clear_period(rows: &DatedRows, calendar: &Calendar, percent: u64) -> Option<DayRange> {
    let (period, _) =
        count_by_period(rows, calendar).into_iter().max_by_key(|(_, count)| *count)?;
    (percent_in(rows, period) >= percent).then_some(period)
}

/// Returns whether a period and the two before it have about equally many rows, as in a file for a quarter
/// that is named by its last month.
fn fills_evenly(rows: &DatedRows, calendar: &Calendar, last: DayRange) -> bool {
    let second = calendar.period_of(last.first - 1);
    let periods = [calendar.period_of(second.first - 1), second, last];
    periods.iter().all(|period| percent_in(rows, *period) >= 25)
}

/// Returns the year that has just begun, if the other rows are only late entries from the end of the last.
fn year_just_begun(rows: &DatedRows, calendar: &Calendar) -> Option<DayRange> {
    if calendar.length != PeriodLength::Year {
        return None;
    }
    let days = without_strays(rows)?;
    let year = calendar.period_of(days.last);
    (year.first - CARRIED_DAYS_MAX..year.first).contains(&days.first).then_some(year)
}

/// Returns the twelve months of the rows, for a table of years that has no part yet.
fn financial_year(rows: &DatedRows, others: &Calendar) -> Option<DayRange> {
    if others.length != PeriodLength::Year || !others.parts.is_empty() {
        return None;
    }
    let months = without_strays(rows)?.widened(1);
    (months == period_around(PeriodLength::Year, Some(months.first), months.first))
        .then_some(months)
}

/// Returns the days from the first row to the last, except a few rows at either end.
fn without_strays(rows: &DatedRows) -> Option<DayRange> {
    let stray_count = rows.iter().map(|(_, count)| count).sum::<u64>() / ROWS_PER_STRAY;
    let first_days = days_after_skipping(rows.iter(), stray_count)?;
    let last_days = days_after_skipping(rows.iter().rev(), stray_count)?;
    Some(first_days.hull(last_days))
}

/// Returns the days of the row that follows the first `skipped_count` rows.
fn days_after_skipping<'a>(
    rows: impl Iterator<Item = &'a (DayRange, u64)>,
    skipped_count: u64,
) -> Option<DayRange> {
    let mut seen_count = 0;
    for (days, count) in rows {
        seen_count += count;
        if seen_count > skipped_count {
            return Some(*days);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::query::calendar::{parse_period, period_label};

    /// Returns a file from 1 June 2030, with so many rows on each day of some periods.
    fn file_with_rows_per_day(name: &str, rows: &[(&str, u64)]) -> Evidence {
        let mut column = DatedRows::new();
        for (period, count) in rows {
            let days = parse_period(period).unwrap();
            column.extend((days.first..=days.last).map(|day| (DayRange::new(day, day), *count)));
        }
        let rows = column.iter().map(|(_, count)| count).sum();
        let columns = if column.is_empty() { Vec::new() } else { vec![column] };
        let day = parse_period("2030-06-01").unwrap().first;
        let dates = Arc::new(RowDates { rows, columns });
        Evidence { name: name.to_owned(), dates, day, is_updated: false }
    }

    fn proposed_period(file: &Evidence, length: PeriodLength) -> Option<String> {
        file.period(&Calendar::new(length, false, [])).map(period_label)
    }

    fn covered_days(file: &Evidence, month: &str, neighbours: &[(&str, Evidence)]) -> String {
        let neighbours: Vec<_> =
            neighbours.iter().map(|(days, it)| (parse_period(days).unwrap(), it.clone())).collect();
        period_label(file.covered(parse_period(month).unwrap(), &neighbours))
    }

    fn rows_per_day(rows: &[(&str, u64)]) -> Evidence {
        file_with_rows_per_day("", rows)
    }

    fn file_without_dates(name: &str) -> Evidence {
        file_with_rows_per_day(name, &[])
    }

    #[test]
    fn clear_dates_decide_the_period_whatever_the_name() {
        for (name, rows_per_day, expected) in [
            ("export.csv", vec![("2025-03", 10), ("2025-04-01", 2)], "2025-03"),
            ("2025-04.csv", vec![("2025-03", 10)], "2025-03"),
            ("export.csv", vec![("2025-Q1", 10)], "2025-Q1"),
        ] {
            let file = file_with_rows_per_day(name, &rows_per_day);
            assert_eq!(proposed_period(&file, PeriodLength::Month).unwrap(), expected, "{name}");
        }
    }

    #[test]
    fn the_name_decides_the_period_when_the_dates_do_not() {
        let two_months = file_with_rows_per_day("2025-04.csv", &[("2025-03", 10), ("2025-04", 9)]);
        let undated = file_without_dates("2025-04.csv");
        let undated_and_unclear = file_without_dates("fakturor 2025 nr 3.csv");

        assert_eq!(proposed_period(&two_months, PeriodLength::Month).unwrap(), "2025-04");
        assert_eq!(proposed_period(&undated, PeriodLength::Month).unwrap(), "2025-04");
        assert_eq!(proposed_period(&undated_and_unclear, PeriodLength::Month), None);
    }

    #[test]
    fn a_financial_year_may_span_two_calendar_years() {
        let file = file_with_rows_per_day("2023-24.csv", &[("2023-04/2024-03", 1)]);
        assert_eq!(proposed_period(&file, PeriodLength::Year).unwrap(), "2023-04/2024-03");
    }

    #[test]
    fn half_a_month_is_short_despite_stray_rows() {
        let usual = [("2025-08", rows_per_day(&[("2025-08", 20)]))];
        let half = rows_per_day(&[("2025-09-01/2025-09-12", 20), ("2025-09-30", 2)]);
        assert_eq!(covered_days(&half, "2025-09", &usual), "2025-09-01/2025-09-12");
        assert_eq!(covered_days(&half, "2025-09", &[]), "2025-09-01/2025-09-12");
        let late = rows_per_day(&[("2025-09-16/2025-09-30", 40)]);
        assert_eq!(covered_days(&late, "2025-09", &usual), "2025-09-16/2025-09-30");
    }

    #[test]
    fn a_december_that_ends_before_christmas_is_whole() {
        let neighbours = [("2025-11", rows_per_day(&[("2025-11", 20)]))];
        let december = rows_per_day(&[("2025-12-01/2025-12-19", 30)]);
        assert_eq!(covered_days(&december, "2025-12", &neighbours), "2025-12");
    }

    #[test]
    fn a_month_that_ends_as_early_as_its_neighbour_is_whole() {
        let august = rows_per_day(&[("2025-08-05", 50), ("2025-08-15", 50)]);
        let september = rows_per_day(&[("2025-09-05", 50), ("2025-09-15", 50)]);
        assert_eq!(covered_days(&september, "2025-09", &[("2025-08", august)]), "2025-09");
    }

    #[test]
    fn a_running_period_is_covered_until_the_day_of_its_edition() {
        let mut year_to_date =
            file_with_rows_per_day("reskontra.csv", &[("2030-01-01/2030-06-01", 10)]);
        year_to_date.is_updated = true;
        assert_eq!(proposed_period(&year_to_date, PeriodLength::Month).unwrap(), "2030-01/2030-06");
        assert_eq!(covered_days(&year_to_date, "2030", &[]), "2030-01-01/2030-06-01");
    }

    #[test]
    fn the_length_is_the_shortest_that_the_files_fill() {
        let dated = |period| file_with_rows_per_day("a.csv", &[(period, 5)]);

        for (files, expected) in [
            (vec![dated("2024-12"), dated("2025-01")], Some(PeriodLength::Month)),
            (vec![dated("2025-01-25"), dated("2025-02-25")], Some(PeriodLength::Month)),
            (vec![dated("2025-Q1"), dated("2025-Q2")], Some(PeriodLength::Quarter)),
            (["2023.csv", "2024.csv"].map(file_without_dates).to_vec(), Some(PeriodLength::Year)),
            // Two files for each month fit no length.
            (["2025-01", "2025-01", "2025-02", "2025-02"].map(dated).to_vec(), None),
        ] {
            let shortest = PeriodLength::ALL.into_iter().find(|length| fits(*length, &files));
            assert_eq!(shortest, expected);
        }
    }
}
