//! Parses the dates, months, quarters, weeks and timestamps found in tables.
//!
//! Invariant: a text is a date only if it exists in the calendar, so 30 February is rejected.

use time::{Date, Duration, Month, OffsetDateTime, Weekday};

use crate::sentence::trim;

const EPOCH: Date = OffsetDateTime::UNIX_EPOCH.date();

/// The Gregorian calendar repeats after 400 years. [`Date`] ends with the year 9999, which a
/// week number, a time zone or a workbook can exceed, so whole cycles are counted separately.
const CYCLE_YEARS: i64 = 400;
const CYCLE_DAYS: i64 = 146_097;

/// Returns a moment as seconds since 1970, if the text is a date. Periods count from
/// their first day; times without a zone are compared as they stand.
///
/// `month_first` says which way `03/04/2024` is read.
pub(crate) fn value(text: &str, month_first: bool) -> Option<i64> {
    let text = trim(text);
    if text.len() < 6 || text.len() > 40 || !text.starts_with(|c: char| c.is_ascii_digit()) {
        return None;
    }
    let (date, time) = match text.find(['T', ' ']) {
        Some(at) => (text.get(..at)?, Some(text.get(at + 1..)?)),
        None => (text, None),
    };
    let days = day(date, month_first).or_else(|| period(date))?;
    let seconds = time.map_or(Some(0), seconds)?;
    Some(days * 86_400 + seconds)
}

/// Reads a number of a certain length.
fn number(text: &str, lengths: core::ops::RangeInclusive<usize>) -> Option<i64> {
    let is_number = lengths.contains(&text.len()) && text.bytes().all(|b| b.is_ascii_digit());
    is_number.then(|| text.parse().ok())?
}

/// Reads a day: `2024-03-31`, `20240331`, `31/3/2024`, `31.03.2024`.
fn day(text: &str, month_first: bool) -> Option<i64> {
    let (year, month, day) = parts(text, month_first)?;
    days(year, month, day)
}

/// Returns the year, the month and the day that a text names, in the calendar or not.
fn parts(text: &str, month_first: bool) -> Option<(i64, i64, i64)> {
    let Some(mark) = text.chars().find(|mark| ['-', '/', '.'].contains(mark)) else {
        let whole = number(text, 8..=8)?;
        let year = whole / 10_000;
        return (1800..=2200).contains(&year).then_some((year, whole / 100 % 100, whole % 100));
    };
    let mut parts = text.split(mark);
    let (Some(first), Some(second), Some(third), None) =
        (parts.next(), parts.next(), parts.next(), parts.next())
    else {
        return None;
    };
    if first.len() == 4 {
        return Some((number(first, 4..=4)?, number(second, 1..=2)?, number(third, 1..=2)?));
    }
    let (first, second) = (number(first, 1..=2)?, number(second, 1..=2)?);
    let (day, month) = if month_first { (second, first) } else { (first, second) };
    Some((number(third, 4..=4)?, month, day))
}

/// Returns the day or the month that a date names, as everybody writes it: `2024-03-31`,
/// `2024-03`.
pub(crate) fn plain(text: &str, month_first: bool) -> Option<String> {
    let date = trim(text).split(['T', ' ']).next()?;
    if let Some((year, month, day)) = parts(date, month_first) {
        return Some(format!("{year}-{month:02}-{day:02}"));
    }
    let (year, month) = date.split_at_checked(4)?;
    let month = number(month.trim_start_matches(['-', 'M', 'm']), 2..=2)?;
    (1..=12).contains(&month).then(|| format!("{year}-{month:02}"))
}

/// Reads a month, a quarter or a week: `2024-03`, `2024M03`, `2024K1`, `2024-Q1`,
/// `2024-W11`, `2024V11`.
fn period(text: &str) -> Option<i64> {
    let year = number(text.get(..4)?, 4..=4)?;
    let rest = text.get(4..)?;
    let (has_mark, rest) = match rest.strip_prefix('-') {
        Some(rest) => (true, rest),
        None => (false, rest),
    };
    match rest.chars().next()? {
        'M' | 'm' => days(year, number(rest.get(1..)?, 2..=2)?, 1),
        'K' | 'k' | 'Q' | 'q' => {
            let quarter = number(rest.get(1..)?, 1..=1)?;
            days(year, quarter * 3 - 2, 1)
        }
        'W' | 'w' | 'V' | 'v' => {
            let week = number(rest.get(1..)?, 1..=2).filter(|week| (1..=53).contains(week))?;
            // Week 53 is accepted in every year, so the weeks are counted from the first.
            let first = Date::from_iso_week_date(year.try_into().ok()?, 1, Weekday::Monday).ok()?;
            Some((first - EPOCH).whole_days() + (week - 1) * 7)
        }
        _ if has_mark => days(year, number(rest, 2..=2)?, 1),
        _ => None,
    }
}

/// Returns the days from 1970 to a day of the Gregorian calendar, if it has that day.
pub(crate) fn days(year: i64, month: i64, day: i64) -> Option<i64> {
    let month = Month::try_from(u8::try_from(month).ok()?).ok()?;
    let in_cycle = year.rem_euclid(CYCLE_YEARS).try_into().ok()?;
    let date = Date::from_calendar_date(in_cycle, month, day.try_into().ok()?).ok()?;
    Some((date - EPOCH).whole_days() + year.div_euclid(CYCLE_YEARS) * CYCLE_DAYS)
}

/// Converts days since 1970 to a year, a month and a day of the month.
pub(crate) fn year_month_day(days: i64) -> (i64, i64, i64) {
    let date = EPOCH.saturating_add(Duration::days(days.rem_euclid(CYCLE_DAYS)));
    let (year, month, day) = date.to_calendar_date();
    let year = i64::from(year) + days.div_euclid(CYCLE_DAYS) * CYCLE_YEARS;
    (year, u8::from(month).into(), day.into())
}

/// Reads a time of day, with its zone if it has one: `11:22`, `11:22:33.5+02:00`, `11:22Z`.
fn seconds(text: &str) -> Option<i64> {
    let (time, offset) = if let Some(time) = text.strip_suffix(['Z', 'z']) {
        (time, 0)
    } else if let Some(at) = text.rfind(['+', '-']) {
        let zone = text.get(at + 1..)?.replace(':', "");
        let zone = number(&zone, 2..=4)?;
        let minutes = if zone < 100 { zone * 60 } else { zone / 100 * 60 + zone % 100 };
        let is_west = text.get(at..)?.starts_with('-');
        (text.get(..at)?, if is_west { -minutes * 60 } else { minutes * 60 })
    } else {
        (text, 0)
    };
    let mut parts = time.trim_end().split(':');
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
    parts.next().is_none().then_some(hours * 3_600 + minutes * 60 + seconds - offset)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_day_has_many_forms() {
        let midsummer = days(2024, 6, 21).unwrap() * 86_400;
        for text in
            ["2024-06-21", "20240621", "2024/6/21", "21.06.2024", "21/6/2024", " 2024-06-21 "]
        {
            assert_eq!(value(text, false), Some(midsummer), "{text}");
        }
        assert_eq!(value("6/21/2024", true), Some(midsummer));
        assert_eq!(value("2024-06-21T12:30:05Z", false), Some(midsummer + 45_005));
        assert_eq!(value("2024-06-21 14:30:05.250+02:00", false), Some(midsummer + 45_005));
        assert_eq!(value("1970-01-01", false), Some(0));
        assert_eq!(value("1969-12-31", false), Some(-86_400));
    }

    #[test]
    fn periods_begin_on_their_first_day() {
        let day = |year, month, day| Some(days(year, month, day).unwrap() * 86_400);
        assert_eq!(value("2024-03", false), day(2024, 3, 1));
        assert_eq!(value("2024M03", false), day(2024, 3, 1));
        assert_eq!(value("2024K3", false), day(2024, 7, 1));
        assert_eq!(value("2020-W11", false), day(2020, 3, 9));
        assert_eq!(value("2021-W01", false), day(2021, 1, 4));
        assert_eq!(value("2020V53", false), day(2020, 12, 28));
    }

    #[test]
    fn a_date_is_written_as_everybody_does() {
        let written = |text| plain(text, false);
        assert_eq!(written("21/6/2024 12:30").as_deref(), Some("2024-06-21"));
        assert_eq!(written("2024-06-21T12:30:05Z").as_deref(), Some("2024-06-21"));
        assert_eq!(written("2024M03").as_deref(), Some("2024-03"));
        assert_eq!((written("2024K1"), written("2024-W11"), written("åååå")), (None, None, None));
    }

    #[test]
    fn day_numbers_convert_to_dates_and_back() {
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
        for number in (-200_000..200_000).step_by(37) {
            let (year, month, day) = year_month_day(number);
            assert_eq!(days(year, month, day), Some(number));
        }
    }

    #[test]
    fn what_no_calendar_has_is_no_date() {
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
            assert_eq!(value(text, false), None, "{text}");
        }
    }
}
