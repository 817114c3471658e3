//! Periods as ranges of days. Filters, groups, comparisons and SQL all read periods with these.
//!
//! Invariants: a timestamp belongs to the day that it is written with, whatever its time zone. A
//! week belongs to the month, quarter and year of its Thursday, as in ISO 8601.

use core::fmt::{self, Display};
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::date::{self, DAY, year_month_day};
use super::period;

/// The most ranges of a set that are written out.
const RANGES_SHOWN: usize = 3;

/// An unbroken period. Days are counted from 1970, and both ends are included.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(from = "(i64, i64)", into = "(i64, i64)")]
#[non_exhaustive]
pub struct DayRange {
    /// The first day.
    pub first: i64,
    /// The last day.
    pub last: i64,
}

impl From<(i64, i64)> for DayRange {
    fn from((first, last): (i64, i64)) -> Self {
        Self::new(first, last).clamped()
    }
}

impl From<DayRange> for (i64, i64) {
    fn from(range: DayRange) -> Self {
        (range.first, range.last)
    }
}

/// Returns the month of a day, counted from January of year 0.
pub(crate) fn month_of(day: i64) -> i64 {
    let (year, month, _) = year_month_day(day);
    year * 12 + month - 1
}

fn first_day_of(month: i64) -> i64 {
    let outside = if month < 12 * 1970 { DayRange::ALL.first } else { DayRange::ALL.last + 1 };
    date::days(month.div_euclid(12), month.rem_euclid(12) + 1, 1).unwrap_or(outside)
}

/// Writes a day as `2025-01-31`.
pub(crate) fn day_text(day: i64) -> String {
    let (year, month, day) = year_month_day(day);
    format!("{year:04}-{month:02}-{day:02}")
}

impl DayRange {
    /// The years 1 to 9999.
    pub const ALL: Self = Self::new(-719_162, 2_932_896);

    /// Returns the days from `first` to `last`.
    pub const fn new(first: i64, last: i64) -> Self {
        Self { first, last }
    }

    /// Reads a timestamp, a day, a week, a month, a quarter, a year or a school year.
    pub fn parse(text: &str, month_first: bool) -> Option<Self> {
        let text = text.trim();
        if text.len() == 4 && text.bytes().all(|byte| byte.is_ascii_digit()) {
            return Some(Self::of_months(text.parse::<i64>().ok()? * 12, 12));
        }
        if let Some(span) = date::span(text, month_first) {
            let last_second = span.start + span.length - 1;
            return Some(Self::new(span.start.div_euclid(DAY), last_second.div_euclid(DAY)));
        }
        let is_school_year = text.contains('/') && period::is_year_span(text);
        if !is_school_year {
            return None;
        }
        let year = period::leading_year(text)?;
        let july = year * 12 + 6;
        Some(Self::of_months(july, 12))
    }

    /// Like [`Self::parse`], for a text that has the day before the month if it is ambiguous.
    pub(crate) fn parse_day_first(text: &str) -> Option<Self> {
        Self::parse(text, false)
    }

    /// Moves each end that is outside [`Self::ALL`] to the nearest day in it.
    fn clamped(self) -> Self {
        let limited = |day: i64| day.clamp(Self::ALL.first, Self::ALL.last);
        Self::new(limited(self.first), limited(self.last))
    }

    /// Returns the month of a day, counted from January of year 0.
    pub fn month_of(day: i64) -> i64 {
        month_of(day)
    }

    /// Returns some whole months. The first is counted as [`Self::month_of`] does.
    pub fn of_months(first: i64, count: i64) -> Self {
        Self::new(first_day_of(first), first_day_of(first + count) - 1)
    }

    /// Returns the number of its days.
    pub const fn length(self) -> i64 {
        self.last - self.first + 1
    }

    /// Returns whether it has a day.
    pub const fn contains(self, day: i64) -> bool {
        self.first <= day && day <= self.last
    }

    /// Returns the day that decides which longer period it belongs to.
    pub const fn anchor(self) -> i64 {
        if self.length() == 7 { self.first + 3 } else { self.first }
    }

    /// Returns the year of its last day.
    pub fn last_year(self) -> i64 {
        year_month_day(self.last).0
    }

    /// Extends it to whole calendar periods of 1, 3 or 12 months.
    #[must_use]
    pub fn widened(self, months: i64) -> Self {
        let around = |day| Self::of_months(month_of(day).div_euclid(months) * months, months);
        Self::new(around(self.first).first, around(self.last).last)
    }

    /// Returns the shortest range that includes both.
    #[must_use]
    pub fn hull(self, other: Self) -> Self {
        Self::new(self.first.min(other.first), self.last.max(other.last))
    }

    /// Returns the days that both have, if there are any.
    pub fn overlap(self, other: Self) -> Option<Self> {
        let common = Self::new(self.first.max(other.first), self.last.min(other.last));
        (common.length() > 0).then_some(common)
    }

    /// Returns the same dates in another year. A whole February stays whole.
    #[must_use]
    pub fn shifted(self, years: i64) -> Self {
        let shift = |day| first_day_of(month_of(day) + 12 * years) + year_month_day(day).2 - 1;
        Self::new(shift(self.first), shift(self.last + 1) - 1)
    }

    /// Writes its first and its last day.
    pub fn iso_days(self) -> [String; 2] {
        [self.first, self.last].map(day_text)
    }

    /// Writes its ends as months if it has whole months, and otherwise as days.
    pub fn ends(self) -> [String; 2] {
        let length = if self == self.widened(1) { 7 } else { 10 };
        self.iso_days().map(|day| format!("{day:.length$}"))
    }
}

impl Display for DayRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [first, last] = self.ends();
        if first == last { f.write_str(&first) } else { write!(f, "{first} – {last}") }
    }
}

/// Any days, as ranges that are in order and apart from each other.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct DaySet(Vec<DayRange>);

impl FromIterator<DayRange> for DaySet {
    fn from_iter<I: IntoIterator<Item = DayRange>>(ranges: I) -> Self {
        let ranges = ranges.into_iter().filter(|range| range.length() > 0);
        // A file can name year 0, and the last week of 9999 ends in the next year.
        let mut ranges: Vec<_> = ranges.map(DayRange::clamped).collect();
        ranges.sort_unstable();
        ranges.dedup_by(|later, earlier| {
            let is_adjacent = later.first <= earlier.last + 1;
            if is_adjacent {
                *earlier = earlier.hull(*later);
            }
            is_adjacent
        });
        Self(ranges)
    }
}

impl From<DayRange> for DaySet {
    fn from(range: DayRange) -> Self {
        Self::from_iter([range])
    }
}

impl DaySet {
    /// Returns its ranges.
    pub fn ranges(&self) -> impl Iterator<Item = DayRange> {
        self.0.iter().copied()
    }

    /// Returns whether it has no day.
    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns its first and its last day.
    pub fn extent(&self) -> Option<DayRange> {
        Some(self.0.first()?.hull(*self.0.last()?))
    }

    /// Returns whether it has both a beginning and an end.
    pub fn is_bounded(&self) -> bool {
        !self.contains(DayRange::ALL.first) && !self.contains(DayRange::ALL.last)
    }

    /// Returns whether it has a day.
    pub fn contains(&self, day: i64) -> bool {
        self.within(DayRange::new(day, day)).next().is_some()
    }

    fn within(&self, bounds: DayRange) -> impl Iterator<Item = DayRange> {
        let before = self.0.partition_point(|range| range.last < bounds.first);
        self.0.iter().skip(before).map_while(move |range| range.overlap(bounds))
    }

    /// Returns the days that both sets have.
    #[must_use]
    pub fn intersection(&self, other: &Self) -> Self {
        self.ranges().flat_map(|range| other.within(range)).collect()
    }

    /// Returns all other days.
    #[must_use]
    pub fn complement(&self) -> Self {
        let firsts = [DayRange::ALL.first].into_iter().chain(self.ranges().map(|own| own.last + 1));
        let lasts = self.ranges().map(|own| own.first - 1).chain([DayRange::ALL.last]);
        firsts.zip(lasts).map(|(first, last)| DayRange::new(first, last)).collect()
    }

    /// Returns the days that another set lacks.
    #[must_use]
    pub fn without(&self, other: &Self) -> Self {
        self.intersection(&other.complement())
    }

    /// Returns whether it has some months of the year in more years than others.
    pub fn has_uneven_seasons(&self) -> bool {
        let mut years = BTreeMap::<i64, u32>::new();
        for range in self.widened(1).ranges() {
            for month in month_of(range.first)..=month_of(range.last) {
                *years.entry(month % 12).or_default() += 1;
            }
        }
        years.values().min() != years.values().max()
    }

    /// Returns the days between its ranges.
    #[must_use]
    pub fn holes(&self) -> Self {
        Self::from_iter(self.extent()).without(self)
    }

    /// Extends each range as [`DayRange::widened`] does.
    #[must_use]
    pub fn widened(&self, months: i64) -> Self {
        self.ranges().map(|range| range.widened(months)).collect()
    }

    /// Returns the same dates in another year.
    #[must_use]
    pub fn shifted(&self, years: i64) -> Self {
        self.ranges().map(|range| range.shifted(years)).collect()
    }
}

impl Display for DaySet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut parts: Vec<String> = self.0.iter().map(DayRange::to_string).collect();
        if parts.len() > RANGES_SHOWN {
            parts.splice(1..parts.len() - 1, ["…".to_owned()]);
        }
        f.write_str(&parts.join(", "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn days(periods: &str) -> DaySet {
        periods.split(' ').map(|text| DayRange::parse(text, false).unwrap()).collect()
    }

    #[test]
    fn every_kind_of_period_is_a_range_of_days() {
        for (text, expected) in [
            ("2025", "2025-01 – 2025-12"),
            ("2024-Q1", "2024-01 – 2024-03"),
            ("2025M10", "2025-10"),
            ("2025-W01", "2024-12-30 – 2025-01-05"),
            ("2023/24", "2023-07 – 2024-06"),
            ("2025-01-01T00:00:00+01:00", "2025-01-01"),
        ] {
            assert_eq!(days(text).to_string(), expected);
        }
    }

    #[test]
    fn the_holes_of_a_set_lie_between_its_ranges() {
        assert_eq!(days("2025-01 2025-02 2025-06").holes().to_string(), "2025-03 – 2025-05");
    }

    #[test]
    fn a_set_can_be_cut_shifted_by_years_and_widened_to_quarters() {
        let own = days("2025-01 2025-02 2025-06");

        assert_eq!(own.without(&days("2025-Q1")), days("2025-06"));
        assert_eq!(own.shifted(-1), days("2024-01 2024-02 2024-06"));
        assert_eq!(own.widened(3), days("2025-Q1 2025-Q2"));
    }

    #[test]
    fn the_complement_of_a_bounded_set_is_unbounded() {
        let own = days("2025-01 2025-02 2025-06");

        assert!(own.is_bounded());
        assert!(!own.complement().is_bounded());
    }
}
