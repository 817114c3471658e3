//! The calendar of a table: which of its periods are whole, partial, missing or doubled.
//!
//! Invariant: this is a pure function of the parts' periods. The review, the problems for staff and
//! the warnings for readers all derive from it, so they agree.

use dela_protocol::table_details::{PeriodLength, StatedPart};
use dela_tables::basis::{DayRange, DaySet};

/// The most periods that are listed, which bounds the work for a stranger's record. It is enough for
/// ten years of days. Earlier periods are joined into one.
const PERIODS_MAX: usize = 4_000;

/// The periods of a table's parts.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Calendar {
    /// The length of a period.
    pub length: PeriodLength,
    /// Whether each part is a snapshot, which must not be added to the others.
    pub has_snapshots: bool,
    /// The parts that have a period, in the order of their periods.
    pub parts: Vec<DatedPart>,
    /// The names of the parts whose period is unknown.
    pub undated: Vec<String>,
}

/// A file with its period.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct DatedPart {
    /// Its name.
    pub file: String,
    /// Its period, which may be longer or shorter than the table's usual one.
    pub period: DayRange,
    /// The days of the period that its rows cover.
    pub covered: DayRange,
    /// Whether a person has seen that it is short, or has stated that it adds to another part.
    pub is_confirmed: bool,
}

/// One period of a table.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct CalendarPeriod<'a> {
    /// Its days.
    pub days: DayRange,
    /// How much of it the table has.
    pub state: PeriodState,
    /// The parts that have any of its days.
    pub parts: Vec<&'a DatedPart>,
}

/// How much of a period a table has.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum PeriodState {
    /// All its days, once.
    Whole,
    /// Only some of its days.
    Partial,
    /// None of its days.
    Missing,
    /// Some of its days twice.
    Doubled,
}

impl PeriodState {
    /// Returns its name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Whole => "whole",
            Self::Partial => "partial",
            Self::Missing => "missing",
            Self::Doubled => "doubled",
        }
    }
}

impl DatedPart {
    /// Returns `None` if the part has no period.
    pub fn new(file: &str, stated: &StatedPart) -> Option<Self> {
        let period = DayRange::from(stated.period?);
        let covered = stated.covered.map_or(period, DayRange::from);
        Some(Self { file: file.to_owned(), period, covered, is_confirmed: stated.is_confirmed })
    }

    /// Returns whether its rows cover only a part of its period.
    pub fn is_short(&self) -> bool {
        self.covered != self.period
    }

    /// Returns whether the rows of both cover some day.
    pub fn shares_days(&self, other: &Self) -> bool {
        self.covered.overlap(other.covered).is_some()
    }

    /// Returns whether a person has stated that its rows are in no other part of its period.
    fn is_addition(&self) -> bool {
        self.is_confirmed && !self.is_short()
    }
}

impl Calendar {
    /// Creates a calendar from each file's name and statement.
    pub fn new<'a>(
        length: PeriodLength,
        has_snapshots: bool,
        files: impl IntoIterator<Item = (&'a str, Option<&'a StatedPart>)>,
    ) -> Self {
        let mut calendar = Self { length, has_snapshots, parts: Vec::new(), undated: Vec::new() };
        for (name, stated) in files {
            match stated.and_then(|stated| DatedPart::new(name, stated)) {
                Some(part) => calendar.parts.push(part),
                None => calendar.undated.push(name.to_owned()),
            }
        }
        calendar.parts.sort_by_key(|part| part.period);
        calendar
    }

    /// Returns the part with this name, if it has a period.
    pub fn part(&self, file: &str) -> Option<&DatedPart> {
        self.parts.iter().find(|part| part.file == file)
    }

    /// Returns the days that the parts' rows cover.
    pub fn covered_days(&self) -> DaySet {
        self.parts.iter().map(|part| part.covered).collect()
    }

    /// Returns the days that several parts cover.
    pub fn doubled_days(&self) -> DaySet {
        let parts = self.parts.iter().filter(|part| !part.is_addition());
        let mut ranges: Vec<DayRange> = parts.map(|part| part.covered).collect();
        ranges.sort_unstable();

        let mut doubled = Vec::new();
        // In this order, the days of a range are doubled up to the last day of any earlier one.
        let mut last_covered_day = i64::MIN;
        for range in ranges {
            doubled.push(DayRange::new(range.first, range.last.min(last_covered_day)));
            last_covered_day = last_covered_day.max(range.last);
        }
        doubled.into_iter().filter(|range| range.first <= range.last).collect()
    }

    /// Returns every period from the first part's to the last one's.
    pub fn periods(&self) -> Vec<CalendarPeriod<'_>> {
        let covered = self.covered_days();
        let doubled = self.doubled_days();
        let describe_period = |days: DayRange| {
            let period_days = DaySet::from(days);
            let lacking = period_days.without(&covered);
            let state = if !period_days.intersection(&doubled).is_empty() {
                PeriodState::Doubled
            } else if lacking.is_empty() {
                PeriodState::Whole
            } else if lacking == period_days {
                PeriodState::Missing
            } else {
                PeriodState::Partial
            };
            let parts = self.parts.iter().filter(|part| part.period.overlap(days).is_some());
            CalendarPeriod { days, state, parts: parts.collect() }
        };
        self.period_days().into_iter().map(describe_period).collect()
    }

    /// Returns the period of the table's usual length that has a day.
    pub fn period_of(&self, day: i64) -> DayRange {
        let start = self.parts.iter().map(|part| part.period).find_map(|period| {
            let is_usual = period_from(self.length, period.first) == period;
            is_usual.then_some(period.first)
        });
        period_around(self.length, start, day)
    }

    /// Returns consecutive periods that cover all parts, oldest first. If there would be more than
    /// `PERIODS_MAX`, the earliest are merged into one.
    fn period_days(&self) -> Vec<DayRange> {
        let extent = self.parts.iter().map(|part| part.period).reduce(DayRange::hull);
        let Some(extent) = extent else { return Vec::new() };

        let mut periods = vec![self.period_of(extent.last)];
        while let Some(&earliest) = periods.last()
            && earliest.first > extent.first
        {
            let day_before = earliest.first - 1;
            let has_room = periods.len() + 1 < PERIODS_MAX;
            periods.push(if has_room {
                period_around(self.length, Some(earliest.first), day_before)
            } else {
                DayRange::new(extent.first, day_before)
            });
        }
        periods.reverse();
        periods
    }
}

/// Returns the number of months in a period, unless it is shorter than a month.
const fn months_in(length: PeriodLength) -> Option<i64> {
    match length {
        PeriodLength::Month => Some(1),
        PeriodLength::Quarter => Some(3),
        PeriodLength::Year => Some(12),
        _ => None,
    }
}

/// Returns the period that begins on a day, or in its month.
fn period_from(length: PeriodLength, first: i64) -> DayRange {
    period_around(length, Some(first), first)
}

/// Returns the period that has a day. `start` is the first day of any period, such as 1 July for school
/// years. Without one, weeks begin on Mondays and years in January.
pub fn period_around(length: PeriodLength, start: Option<i64>, day: i64) -> DayRange {
    /// 5 January 1970.
    const MONDAY: i64 = 4;

    if let Some(months) = months_in(length) {
        let start_month = start.map_or(0, DayRange::month_of);
        let month = DayRange::month_of(day);
        let months_into_period = (month - start_month).rem_euclid(months);
        return DayRange::of_months(month - months_into_period, months);
    }
    let days = if length == PeriodLength::Week { 7 } else { 1 };
    let days_into_period = (day - start.unwrap_or(MONDAY)).rem_euclid(days);
    let first = day - days_into_period;
    DayRange::new(first, first + days - 1)
}

/// Writes a period as people and the API do: `2025`, `2025-Q1`, `2025-03`, `2025-03-14`, or its first
/// and last month or day with a slash between them.
pub fn period_label(days: DayRange) -> String {
    let [first, last] = days.ends();
    let first_day = DayRange::new(days.first, days.first);
    let is_year = days == first_day.widened(12);
    let is_quarter = days == first_day.widened(3);
    let year = format!("{first:.4}");
    if is_year {
        year
    } else if is_quarter {
        let quarter = DayRange::month_of(days.first) % 12 / 3 + 1;
        format!("{year}-Q{quarter}")
    } else if first == last {
        first
    } else {
        format!("{first}/{last}")
    }
}

/// Reads a period as [`period_label`] writes it, or a week or a school year.
pub fn parse_period(text: &str) -> Option<DayRange> {
    let days = DayRange::parse(text, false).or_else(|| parse_span(text))?;
    let allowed = dela_protocol::table_details::DAYS;
    (allowed.contains(&days.first) && allowed.contains(&days.last)).then_some(days)
}

/// Reads the days from one period to another, as in `2025-03/2025-05` or `2025-03..2025-05`.
fn parse_span(text: &str) -> Option<DayRange> {
    let (start, end) = text.split_once('/').or_else(|| text.split_once(".."))?;
    let days =
        DayRange::new(DayRange::parse(start, false)?.first, DayRange::parse(end, false)?.last);
    (days.length() > 0).then_some(days)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a part whose rows cover its whole period.
    fn part(period: &str) -> DatedPart {
        let days = parse_period(period).unwrap();
        DatedPart { file: period.to_owned(), period: days, covered: days, is_confirmed: false }
    }

    /// Returns the label and the state of each period.
    fn states(length: PeriodLength, parts: &[DatedPart]) -> Vec<String> {
        let mut calendar = Calendar::new(length, false, []);
        calendar.parts = parts.to_vec();
        let periods = calendar.periods().into_iter();
        periods
            .map(|period| format!("{} {}", period_label(period.days), period.state.name()))
            .collect()
    }

    #[test]
    fn each_month_is_whole_partial_missing_or_doubled() {
        let covered = parse_period("2024-12-01/2024-12-12").unwrap();
        let short_december = DatedPart { covered, ..part("2024-12") };
        let parts = [part("2024-11"), short_december, part("2025-02"), part("2025-02")];

        assert_eq!(
            states(PeriodLength::Month, &parts),
            ["2024-11 whole", "2024-12 partial", "2025-01 missing", "2025-02 doubled"]
        );
    }

    #[test]
    fn parts_may_be_longer_or_shorter_than_a_period() {
        let parts = ["2025-Q1", "2025-04-01/2025-04-15", "2025-04-16/2025-04-30"].map(part);
        assert_eq!(
            states(PeriodLength::Month, &parts),
            ["2025-01 whole", "2025-02 whole", "2025-03 whole", "2025-04 whole"]
        );
    }

    #[test]
    fn a_confirmed_addition_does_not_double_its_period() {
        let addition = DatedPart { is_confirmed: true, ..part("2025-02") };
        assert_eq!(states(PeriodLength::Month, &[part("2025-02"), addition]), ["2025-02 whole"]);
    }

    #[test]
    fn years_begin_in_the_month_of_the_parts() {
        assert_eq!(
            states(PeriodLength::Year, &[part("2021/22"), part("2023/24")]),
            ["2021-07/2022-06 whole", "2022-07/2023-06 missing", "2023-07/2024-06 whole"]
        );
    }

    #[test]
    fn centuries_of_days_give_a_limited_list() {
        let all = states(PeriodLength::Day, &[part("1700-01-01"), part("2200-12-31")]);
        assert_eq!(all.len(), PERIODS_MAX);
        assert!(all[0].starts_with("1700-01-01/"));
        assert!(all[0].ends_with("partial"));
    }

    #[test]
    fn a_label_is_read_as_the_same_period() {
        for label in ["2025", "2025-Q3", "2025-03", "2025-03-14", "2024-04/2025-03"] {
            assert_eq!(period_label(parse_period(label).unwrap()), label);
        }
        for invalid in ["", "mars", "2025-03/2025-01", "0001", "2025-13"] {
            assert_eq!(parse_period(invalid), None, "{invalid}");
        }
    }
}
