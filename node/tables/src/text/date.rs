//! Parses the dates, months, quarters, weeks and timestamps found in tables.
//!
//! Invariant: a text is a date only if it exists in the calendar, so 30 February is rejected.

mod names;

use time::{Date, Duration, Month, OffsetDateTime, Weekday};

use crate::text::sentence::trim;
pub(crate) use names::month;

const EPOCH: Date = OffsetDateTime::UNIX_EPOCH.date();

/// The Gregorian calendar repeats after 400 years. [`Date`] ends with the year 9999, which a
/// week number, a time zone or a workbook can exceed, so whole cycles are counted separately.
const CYCLE_YEARS: i64 = 400;
const CYCLE_DAYS: i64 = 146_097;

/// No date is longer, even with the names of its weekday and its month.
const DATE_BYTES_MAX: usize = 48;

/// The seconds of a day.
pub(crate) const DAY: i64 = 86_400;

/// The interval of time that a date denotes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Span {
    /// Its start in seconds since 1970, in the time zone that it is written in.
    pub(crate) start: i64,
    /// Its length in seconds. A timestamp lasts one second.
    pub(crate) length: i64,
    /// How many seconds its time zone is ahead of UTC.
    pub(crate) offset: i64,
}

impl Span {
    const fn of_days(first: i64, count: i64) -> Self {
        Self { start: first * DAY, length: count * DAY, offset: 0 }
    }

    /// Returns `count` months, starting with the given one.
    pub(crate) fn of_months(year: i64, month: i64, count: i64) -> Option<Self> {
        let first = days(year, month, 1)?;
        let next = month - 1 + count;
        Some(Self::of_days(first, days(year + next / 12, next % 12 + 1, 1)? - first))
    }

    /// Narrows a span to a time on its first day.
    #[inline]
    fn at(self, time: &str) -> Option<Self> {
        let (seconds, offset) = usual_time_of_day(time).or_else(|| time_of_day(time))?;
        Some(Self { start: self.start + seconds, length: 1, offset })
    }
}

/// Returns the start of a date as seconds since 1970. Times without a zone count as UTC.
///
/// `month_first` selects the reading of `03/04/2024`.
pub(crate) fn value(text: &str, month_first: bool) -> Option<i64> {
    span(text, month_first).map(|span| span.start - span.offset)
}

/// Parses a timestamp, day, week, month or quarter.
pub(crate) fn span(text: &str, month_first: bool) -> Option<Span> {
    let text = trim(text);
    if text.len() < 6 || text.len() > DATE_BYTES_MAX {
        return None;
    }
    iso(text).or_else(|| other_than_iso(text, month_first))
}

fn other_than_iso(text: &str, month_first: bool) -> Option<Span> {
    if let Some(yyyymmdd) = number(text, 8..=8) {
        let (year, month, day) = split_compact_date(yyyymmdd)?;
        return Some(Span::of_days(days(year, month, day)?, 1));
    }
    parse_numeric_date(text, month_first).or_else(|| zoned_day(text)).or_else(|| names::span(text))
}

/// Returns whether a text is a date in the usual form of ISO 8601, which has no other reading.
#[inline]
pub(crate) fn is_iso(text: &str) -> bool {
    text.len() <= DATE_BYTES_MAX && iso(text).is_some()
}

/// Parses a day of XML Schema that has a time zone, such as `2024-03-31Z` or `2024-03-31+02:00`.
fn zoned_day(text: &str) -> Option<Span> {
    let (day, zone) = text.split_at_checked(10)?;
    match zone.as_bytes() {
        [b'Z'] | [b'+' | b'-', b'0' | b'1', b'0'..=b'9', b':', b'0' | b'3', b'0'] => iso(day),
        _ => None,
    }
}

/// Parses `2024-03-31` and `2024-03-31T11:22:33Z` quickly. The result is that of
/// [`parse_numeric_date`], which also reads all other forms.
#[inline]
fn iso(text: &str) -> Option<Span> {
    let (&[y0, y1, y2, y3, b'-', m0, m1, b'-', d0, d1], time) =
        text.as_bytes().split_first_chunk()?
    else {
        return None;
    };

    let year = 100 * two_digits([y0, y1])? + two_digits([y2, y3])?;
    let day = Span::of_days(days(year, two_digits([m0, m1])?, two_digits([d0, d1])?)?, 1);
    match time {
        [] => Some(day),
        [b'T' | b' ', ..] => day.at(text.get(11..)?),
        _ => None,
    }
}

#[inline]
fn two_digits(pair: [u8; 2]) -> Option<i64> {
    let [tens, ones] = pair.map(|digit| digit.wrapping_sub(b'0'));
    (tens < 10 && ones < 10).then(|| i64::from(tens) * 10 + i64::from(ones))
}

fn parse_numeric_date(text: &str, month_first: bool) -> Option<Span> {
    if !text.starts_with(|first: char| first.is_ascii_digit()) {
        return None;
    }
    let (date, time) = match text.bytes().position(|byte| matches!(byte, b'T' | b' ')) {
        Some(separator) => (text.get(..separator)?, text.get(separator + 1..)),
        None => (text, None),
    };
    let span = parse_day(date, month_first)
        .map(|day| Span::of_days(day, 1))
        .or_else(|| parse_period(date))?;
    time.map_or(Some(span), |time| span.at(time))
}

/// Returns the separator of a date that starts with its day and month in digits, in either order.
pub(crate) fn day_month_separator(text: &str) -> Option<u8> {
    match trim(text).as_bytes() {
        [b'0'..=b'9', mark @ (b'.' | b'/' | b'-'), b'0'..=b'9', ..]
        | [b'0'..=b'9', b'0'..=b'9', mark @ (b'.' | b'/' | b'-'), b'0'..=b'9', ..] => Some(*mark),
        _ => None,
    }
}

/// Returns whether a label begins with a four-digit year, as `2024K1` does.
pub(crate) fn begins_with_year(label: &str) -> bool {
    let (year, rest) = label.split_at_checked(4).unwrap_or_default();
    year.parse().is_ok_and(|year: u16| (1700..2200).contains(&year))
        && !rest.starts_with(|next: char| next.is_ascii_digit())
}

/// Reads a number of a certain length.
fn number(text: &str, lengths: core::ops::RangeInclusive<usize>) -> Option<i64> {
    lengths.contains(&text.len()).then(|| digits(text.as_bytes()))?
}

/// Reads a few digits as a number.
#[inline]
fn digits(bytes: &[u8]) -> Option<i64> {
    bytes.iter().try_fold(0_i64, |number, byte| {
        byte.is_ascii_digit().then(|| number.wrapping_mul(10).wrapping_add(i64::from(byte - b'0')))
    })
}

/// Reads a day: `2024-03-31`, `20240331`, `31/3/2024`, `31.03.2024`.
fn parse_day(text: &str, month_first: bool) -> Option<i64> {
    let (year, month, day) = parse_year_month_day(text, month_first)?;
    days(year, month, day)
}

/// Splits `20240331` into its year, month and day.
fn split_compact_date(yyyymmdd: i64) -> Option<(i64, i64, i64)> {
    let year = yyyymmdd / 10_000;
    (1800..=2200).contains(&year).then_some((year, yyyymmdd / 100 % 100, yyyymmdd % 100))
}

/// Returns the year, the month and the day in a text, without checking that the date exists.
fn parse_year_month_day(text: &str, month_first: bool) -> Option<(i64, i64, i64)> {
    let Some(mark) = text.bytes().find(|mark| matches!(mark, b'-' | b'/' | b'.')) else {
        return split_compact_date(number(text, 8..=8)?);
    };
    let mut parts = text.split([char::from(mark)]);
    let (Some(first), Some(second), Some(third), None) =
        (parts.next(), parts.next(), parts.next(), parts.next())
    else {
        return None;
    };
    if first.len() == 4 {
        return Some((number(first, 4..=4)?, number(second, 1..=2)?, number(third, 1..=2)?));
    }
    let first = number(first, 1..=2)?;
    let second = number(second, 1..=2)?;
    let (day, month) = if month_first { (second, first) } else { (first, second) };
    Some((number(third, 4..=4)?, month, day))
}

/// Returns the day or the month of a date in ISO 8601: `2024-03-31`, `2024-03`.
pub(crate) fn plain(text: &str, month_first: bool) -> Option<String> {
    let span = span(text, month_first)?;
    let (year, month, day) = year_month_day(span.start.div_euclid(DAY));
    match span.length / DAY {
        0 | 1 => Some(format!("{year}-{month:02}-{day:02}")),
        28..=31 => Some(format!("{year}-{month:02}")),
        _ => None,
    }
}

/// Reads a month, a quarter or a week: `2024-03`, `2024M03`, `2024K1`, `2024-Q1`,
/// `2024-W11`, `2024V11`.
fn parse_period(text: &str) -> Option<Span> {
    let year = number(text.get(..4)?, 4..=4)?;
    let rest = text.get(4..)?;
    let (has_hyphen, rest) = match rest.strip_prefix('-') {
        Some(rest) => (true, rest),
        None => (false, rest),
    };

    match rest.chars().next()? {
        'M' | 'm' => Span::of_months(year, number(rest.get(1..)?, 2..=2)?, 1),
        'K' | 'k' | 'Q' | 'q' => {
            let quarter = number(rest.get(1..)?, 1..=1)?;
            Span::of_months(year, quarter * 3 - 2, 3)
        }
        'W' | 'w' | 'V' | 'v' => {
            let week = number(rest.get(1..)?, 1..=2).filter(|week| (1..=53).contains(week))?;
            // Week 53 is accepted in every year, so the weeks are counted from the first.
            let first_monday =
                Date::from_iso_week_date(year.try_into().ok()?, 1, Weekday::Monday).ok()?;
            Some(Span::of_days((first_monday - EPOCH).whole_days() + (week - 1) * 7, 7))
        }
        _ if has_hyphen => Span::of_months(year, number(rest, 2..=2)?, 1),
        _ => None,
    }
}

/// Returns the days from 1970 to a day of the Gregorian calendar, if it has that day.
#[inline]
pub(crate) fn days(year: i64, month: i64, day: i64) -> Option<i64> {
    let month = Month::try_from(u8::try_from(month).ok()?).ok()?;
    // The division is slow, and nearly every year needs none.
    let cycles = if (0..10_000).contains(&year) { 0 } else { year.div_euclid(CYCLE_YEARS) };
    let year = i32::try_from(year.wrapping_sub(cycles.wrapping_mul(CYCLE_YEARS))).ok()?;

    let date = Date::from_calendar_date(year, month, day.try_into().ok()?).ok()?;
    Some(i64::from(date.to_julian_day() - EPOCH.to_julian_day()) + cycles * CYCLE_DAYS)
}

/// Converts days since 1970 to a year, a month and a day of the month.
pub(crate) fn year_month_day(days: i64) -> (i64, i64, i64) {
    let date = EPOCH.saturating_add(Duration::days(days.rem_euclid(CYCLE_DAYS)));
    let (year, month, day) = date.to_calendar_date();
    let year = i64::from(year) + days.div_euclid(CYCLE_DAYS) * CYCLE_YEARS;
    (year, u8::from(month).into(), day.into())
}

/// Parses `11:22`, `11:22:33.5Z` and `11:22:33+02:00` quickly. The result is that of [`time_of_day`],
/// which also reads all other forms.
#[inline]
fn usual_time_of_day(text: &str) -> Option<(i64, i64)> {
    let (&[h0, h1, b':', m0, m1], mut rest) = text.as_bytes().split_first_chunk()? else {
        return None;
    };
    let hours = two_digits([h0, h1])?;
    let minutes = two_digits([m0, m1])?;

    let mut seconds = 0;
    if let [b':', s0, s1, after @ ..] = rest {
        seconds = two_digits([*s0, *s1])?;
        rest = after;
        if let [b'.', fraction @ ..] = rest {
            let length = fraction.iter().take_while(|byte| byte.is_ascii_digit()).count();
            if !(1..=9).contains(&length) {
                return None;
            }
            rest = fraction.get(length..)?;
        }
    }

    let offset = match *rest {
        [] | [b'Z'] => 0,
        [b'+', z0, z1, b':', b'0', b'0'] | [b'+', z0, z1] => 3_600 * two_digits([z0, z1])?,
        [b'-', z0, z1, b':', b'0', b'0'] => -3_600 * two_digits([z0, z1])?,
        _ => return None,
    };

    // Hour 24 is the end of a day, and second 60 is a leap second.
    let is_valid = hours <= 24 && minutes < 60 && seconds <= 60;
    is_valid.then_some((hours * 3_600 + minutes * 60 + seconds, offset))
}

/// Parses `11:22`, `11:22:33.5+02:00`, `11:22Z` or `3:04 PM` into the seconds since midnight and
/// the offset of the time zone.
fn time_of_day(text: &str) -> Option<(i64, i64)> {
    for (suffix, half_day) in [("AM", 0), ("am", 0), ("PM", DAY / 2), ("pm", DAY / 2)] {
        if let Some(time) = text.strip_suffix(suffix) {
            let seconds = seconds_since_midnight(time)
                .filter(|seconds| (3_600..13 * 3_600).contains(seconds))?;
            return Some((seconds % (DAY / 2) + half_day, 0));
        }
    }
    let (time, offset) = if let Some(time) = text.strip_suffix(['Z', 'z']) {
        (time, 0)
    } else if let Some(sign_position) = text.rfind(['+', '-']) {
        let zone = text.get(sign_position + 1..)?.replace(':', "");
        let zone = number(&zone, 2..=4)?;
        let minutes = if zone < 100 { zone * 60 } else { zone / 100 * 60 + zone % 100 };
        let is_west = text.get(sign_position..)?.starts_with('-');
        (text.get(..sign_position)?, if is_west { -minutes * 60 } else { minutes * 60 })
    } else {
        (text, 0)
    };
    Some((seconds_since_midnight(time)?, offset))
}

/// Parses a time without a zone into the seconds since midnight.
fn seconds_since_midnight(time: &str) -> Option<i64> {
    let mut parts = time.trim_end().split([':']);
    let hours = number(parts.next()?, 1..=2).filter(|hours| *hours <= 24)?;
    let minutes = number(parts.next()?, 2..=2).filter(|minutes| *minutes < 60)?;
    let seconds = match parts.next() {
        Some(text) => {
            let (whole, fraction) = text.split_once(['.', ',']).unwrap_or((text, "0"));
            number(fraction, 1..=9)?;
            number(whole, 2..=2).filter(|seconds| *seconds <= 60)?
        }
        None => 0,
    };
    parts.next().is_none().then_some(hours * 3_600 + minutes * 60 + seconds)
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY_FIRST: bool = false;
    const MONTH_FIRST: bool = true;

    /// Returns the first second of a day, counted from 1970.
    fn start_of(year: i64, month: i64, day: i64) -> i64 {
        days(year, month, day).unwrap() * 86_400
    }

    #[test]
    fn one_day_has_many_forms() {
        let midsummer = start_of(2024, 6, 21);

        for text in
            ["2024-06-21", "20240621", "2024/6/21", "21.06.2024", "21/6/2024", " 2024-06-21 "]
        {
            assert_eq!(value(text, DAY_FIRST), Some(midsummer), "{text}");
        }
        assert_eq!(value("6/21/2024", MONTH_FIRST), Some(midsummer));
    }

    #[test]
    fn a_time_with_a_zone_is_converted_to_utc() {
        let half_past_twelve_and_five_seconds = start_of(2024, 6, 21) + 45_005;

        for text in ["2024-06-21T12:30:05Z", "2024-06-21 14:30:05.250+02:00"] {
            assert_eq!(value(text, DAY_FIRST), Some(half_past_twelve_and_five_seconds), "{text}");
        }
    }

    #[test]
    fn seconds_are_counted_from_1970() {
        assert_eq!(value("1970-01-01", DAY_FIRST), Some(0));
        assert_eq!(value("1969-12-31", DAY_FIRST), Some(-86_400));
    }

    #[test]
    fn the_fast_path_agrees_with_the_general_one() {
        let parts = ["00", "24", "25", "59", "60", "61", ":", ":", "11:22:", "Z", ".5", "+01", " "];

        let mut compared = 0;
        for time in crate::text::bytes::random_texts(&parts, 6, 10_000) {
            for day in ["2024-02-29T", "0001-01-01 ", "2023-02-29T", "2024-1x-01 ", "2024-12-31"] {
                let text = format!("{day}{time}");
                let Some(fast) = iso(&text) else { continue };
                assert_eq!(Some(fast), parse_numeric_date(&text, DAY_FIRST), "{text}");
                compared += 1;
            }
        }
        assert!(compared > 1_000, "{compared} dates");
    }

    #[test]
    fn the_fast_path_for_times_agrees_with_the_general_one() {
        let endings =
            [":05", ":60", ":61", ".5", ".1234567890", ".", "Z", "+02", "-05", ":00", " "];

        let mut compared = 0;
        for ending in crate::text::bytes::random_texts(&endings, 4, 10_000) {
            for start in ["00:00", "11:22", "24:59", "25:00", "00:60", "1x:00"] {
                let time = format!("{start}{ending}");
                let Some(fast) = usual_time_of_day(&time) else { continue };
                assert_eq!(Some(fast), time_of_day(&time), "{time}");
                compared += 1;
            }
        }
        assert!(compared > 1_000, "{compared} times");
    }

    #[test]
    fn names_of_months_and_quarters_are_read() {
        for (named, numeric) in [
            ("3 januari 2024", "2024-01-03"),
            ("den 3:e Mars 2024", "2024-03-03"),
            ("måndag 7 okt. 2024 kl. 14:30", "2024-10-07 14:30"),
            ("03-May-2024", "2024-05-03"),
            ("2024-Dec-24", "2024-12-24"),
            ("Tue, 2 Jan 2024 08:00:00 +0100", "2024-01-02T08:00+01:00"),
            ("September 1st, 2024 12:05 AM", "2024-09-01 00:05"),
            ("Feb 29 2024 3:04 pm", "2024-02-29 15:04"),
            ("juni 2024", "2024-06"),
            ("2024 december", "2024-12"),
            ("Q2 2024", "2024K2"),
            ("2024 kv. 4", "2024K4"),
        ] {
            assert_eq!(span(named, DAY_FIRST), Some(span(numeric, DAY_FIRST).unwrap()), "{named}");
        }
    }

    #[test]
    fn other_text_with_the_name_of_a_month_or_quarter_is_no_date() {
        for text in [
            "30 februari 2024",
            "3 maj 24",
            "Maj Ek 2024",
            "jan-mar 2024",
            "1-3 maj 2024",
            "Q5 2024",
        ] {
            assert_eq!(span(text, DAY_FIRST), None, "{text}");
        }
    }

    #[test]
    fn periods_begin_on_their_first_day() {
        for (period, first_day) in [
            ("2024-03", start_of(2024, 3, 1)),
            ("2024M03", start_of(2024, 3, 1)),
            ("2024K3", start_of(2024, 7, 1)),
            ("2020-W11", start_of(2020, 3, 9)),
            ("2021-W01", start_of(2021, 1, 4)),
            ("2020V53", start_of(2020, 12, 28)),
        ] {
            assert_eq!(value(period, DAY_FIRST), Some(first_day), "{period}");
        }
    }

    #[test]
    fn a_date_is_written_in_iso_8601() {
        let written = |text| plain(text, DAY_FIRST);
        assert_eq!(written("21/6/2024 12:30").as_deref(), Some("2024-06-21"));
        assert_eq!(written("2024-06-21T12:30:05Z").as_deref(), Some("2024-06-21"));
        assert_eq!(written("2024M03").as_deref(), Some("2024-03"));
    }

    #[test]
    fn quarters_weeks_and_words_have_no_iso_date() {
        for text in ["2024K1", "2024-W11", "åååå"] {
            assert_eq!(plain(text, DAY_FIRST), None, "{text}");
        }
    }

    #[test]
    fn known_day_numbers_convert_to_dates_and_back() {
        for (number, (year, month, day)) in [
            (-719_162, (1, 1, 1)),
            (-25_508, (1900, 3, 1)),
            (-1, (1969, 12, 31)),
            (0, (1970, 1, 1)),
            (11_016, (2000, 2, 29)),
            (20_088, (2024, 12, 31)),
            (2_932_897, (10_000, 1, 1)),
        ] {
            assert_eq!(days(year, month, day), Some(number));
            assert_eq!(year_month_day(number), (year, month, day));
        }
    }

    #[test]
    fn any_day_number_converts_to_a_date_and_back() {
        for number in (-200_000..200_000).step_by(37) {
            let (year, month, day) = year_month_day(number);
            assert_eq!(days(year, month, day), Some(number));
        }
    }

    #[test]
    fn impossible_dates_are_rejected() {
        for text in [
            "2023-02-29",
            "2024-13-01",
            "31/31/2024",
            "13/9 VISBY",
            "2024",
            "12345678",
            "2012-13",
            "2024-06-21T25:00",
            "2024-06-21 kl 12",
            "1-2-3",
            "10.5",
            "å2024-01-01",
            "2024Å1",
        ] {
            assert_eq!(value(text, DAY_FIRST), None, "{text}");
        }
    }
}
