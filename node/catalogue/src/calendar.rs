//! Calendar dates in UTC, with Swedish and English formatting. This module never reads the clock.

use core::fmt;

use dela_protocol::time::Timestamp;
use time::{Date, Month, OffsetDateTime};

use crate::language::{Language, Words, words};

/// Returns false if a text in the form of ISO 8601 names a month, a day or a time that does not
/// exist. Parts that it lacks, or that have another form, are not checked.
pub(crate) fn is_possible_date(text: &str) -> bool {
    // In `2026-05-31T08:30:00`, each field after the year is a separator and two digits.
    let field_at = |offset: usize, separator: char| {
        let digits = text.get(offset..offset + 3)?.strip_prefix(separator)?;
        digits.parse::<u8>().ok()
    };

    let Some(month) = field_at(4, '-') else { return true };
    let is_possible_month = (1..=12).contains(&month);

    // `2026-05-05:00` is a month with a time zone.
    let has_day = field_at(7, '-').is_some() && field_at(10, ':').is_none();
    let is_possible_day = !has_day || Day::parse(text).is_some();

    let is_possible_time = match (field_at(10, 'T'), field_at(13, ':'), field_at(16, ':')) {
        (Some(hour), Some(minute), Some(second)) => {
            let is_end_of_day = (hour, minute, second) == (24, 0, 0);
            (hour < 24 && minute < 60 && second < 60) || is_end_of_day
        }
        _ => true,
    };
    is_possible_month && is_possible_day && is_possible_time
}

/// A day in UTC.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Day(Date);

impl Day {
    /// Returns the day of a timestamp, or 1970-01-01 if it is after the year 9999.
    pub fn of(moment: Timestamp) -> Self {
        let seconds = i64::try_from(moment.as_millis() / 1_000).unwrap_or(i64::MAX);
        let moment = OffsetDateTime::from_unix_timestamp(seconds);
        Self(moment.unwrap_or(OffsetDateTime::UNIX_EPOCH).date())
    }

    /// Parses a date such as `2026-05-31`. Anything after it, such as a time, is ignored.
    pub fn parse(text: &str) -> Option<Self> {
        let mut parts = text.get(..10)?.splitn(3, '-');
        let year = parts.next()?;
        let month = parts.next()?;
        let day = parts.next()?;
        let month: u8 = month.parse().ok()?;
        let month = Month::try_from(month).ok()?;
        Date::from_calendar_date(year.parse().ok()?, month, day.parse().ok()?).ok().map(Self)
    }

    /// Parses a date as users type it, with the year first: `2027-1-5`, `2027/01/05`, `20270105`.
    pub fn from_typed(text: &str) -> Option<Self> {
        let text = text.trim();
        let parts: Vec<&str> = text.split(['-', '/', '.']).collect();
        let [year, month, day] = match parts[..] {
            [year, month, day] => [year, month, day],
            [_] if text.len() == 8 => [text.get(..4)?, text.get(4..6)?, text.get(6..)?],
            _ => return None,
        };
        let padded = format!("{year}-{month:0>2}-{day:0>2}");
        Self::parse(&padded).filter(|date| date.to_string() == padded)
    }

    /// Returns the Julian day number.
    pub const fn number(self) -> i32 {
        self.0.to_julian_day()
    }

    /// Returns the day with this Julian day number, or `None` if it is out of range.
    pub fn of_number(number: i32) -> Option<Self> {
        Date::from_julian_day(number).ok().map(Self)
    }

    /// Subtracts `days`. Returns the earliest supported date if the result is out of range.
    #[must_use]
    pub fn before(self, days: i32) -> Self {
        Self(Date::from_julian_day(self.number().saturating_sub(days)).unwrap_or(Date::MIN))
    }

    /// Returns the first day of its month.
    #[must_use]
    pub fn month_begin(self) -> Self {
        Self(self.0.replace_day(1).unwrap_or(self.0))
    }

    /// Returns the Monday of its week.
    #[must_use]
    pub fn week_begin(self) -> Self {
        self.before(self.0.weekday().number_days_from_monday().into())
    }

    /// Returns the year, or 0 if it is negative.
    pub fn year(self) -> u32 {
        u32::try_from(self.0.year()).unwrap_or(0)
    }

    /// Formats the date in full: 26 november 2026, 26 November 2026.
    pub fn long(self, language: Language) -> String {
        format!("{} {} {}", self.0.day(), month_name(self.0.month(), language), self.0.year())
    }

    /// Formats the day and the abbreviated month: 26 nov, 26 Nov.
    pub fn short(self, language: Language) -> String {
        format!("{} {}", self.0.day(), short(month_name(self.0.month(), language)))
    }

    /// Formats the abbreviated month and the year: nov 2026, Nov 2026.
    pub fn month(self, language: Language) -> String {
        format!("{} {}", short(month_name(self.0.month(), language)), self.0.year())
    }
}

impl fmt::Display for Day {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (year, month, day) = self.0.to_calendar_date();
        write!(f, "{year:04}-{:02}-{day:02}", u8::from(month))
    }
}

fn short(month: &str) -> &str {
    month.get(..3).unwrap_or(month)
}

/// The names of the months, from January.
pub(crate) const MONTHS: [Words; 12] = [
    words("januari", "January"),
    words("februari", "February"),
    words("mars", "March"),
    words("april", "April"),
    words("maj", "May"),
    words("juni", "June"),
    words("juli", "July"),
    words("augusti", "August"),
    words("september", "September"),
    words("oktober", "October"),
    words("november", "November"),
    words("december", "December"),
];

const fn month_name(month: Month, language: Language) -> &'static str {
    MONTHS[month as usize - 1].text(language)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_day_is_formatted_in_each_style() {
        let day = Day::parse("2026-11-26T08:00:00Z").unwrap();

        assert_eq!(day.to_string(), "2026-11-26");
        assert_eq!(day.long(Language::Swedish), "26 november 2026");
        assert_eq!(day.short(Language::English), "26 Nov");
        assert_eq!(day.month(Language::Swedish), "nov 2026");
    }

    #[test]
    fn earlier_days_are_computed_from_a_day() {
        let thursday = Day::parse("2026-11-26").unwrap();

        assert_eq!(thursday.month_begin().to_string(), "2026-11-01");
        assert_eq!(thursday.week_begin().to_string(), "2026-11-23");
        assert_eq!(thursday.before(30).to_string(), "2026-10-27");
    }

    #[test]
    fn a_day_round_trips_through_its_number() {
        let day = Day::parse("2026-11-26").unwrap();

        assert_eq!(Day::of_number(day.number()), Some(day));
    }

    #[test]
    fn a_typed_day_needs_no_leading_zeros() {
        for text in ["2027-1-5", " 2027-01-05", "2027/1/05", "20270105"] {
            assert_eq!(Day::from_typed(text), Day::parse("2027-01-05"), "{text}");
        }
        for text in ["2027", "5/1/2027", "27-1-5", "2027-2-30", "2027-01-051", "2027-+1-5"] {
            assert_eq!(Day::from_typed(text), None, "{text}");
        }
    }

    #[test]
    fn invalid_days_are_rejected() {
        for text in ["", "2026-02-30", "2026-13-01", "förra året", "2026-1-1 xx", "00000001"] {
            assert_eq!(Day::parse(text), None, "{text}");
        }
    }

    #[test]
    fn a_timestamp_beyond_the_calendar_falls_back_to_1970() {
        let last = Timestamp::from_millis(u64::MAX);

        assert_eq!(Day::of(last).to_string(), "1970-01-01");
    }
}
