//! Solr's date syntax: a time in UTC or `NOW`, followed by steps such as `-1MONTH` and `/DAY`.
//!
//! Invariants: steps apply from left to right, in UTC. Adding months to a day that the resulting
//! month lacks gives that month's last day. A result before 1970 becomes 1970, because no entry is
//! older.

use dela_catalogue::calendar::Day;
use dela_protocol::time::Timestamp;

use super::failure::Failure;
use crate::request::shown;

const DAY_MILLIS: i64 = 24 * 60 * 60 * 1_000;

/// The Julian day number of 1 January 1970.
const EPOCH_DAY: i64 = 2_440_588;

/// The size of a unit.
#[derive(Debug, Clone, Copy)]
enum Unit {
    Millis(i64),
    Months(i64),
}

/// Parses and evaluates a date expression.
pub(crate) fn moment(text: &str, now: Timestamp) -> Result<Timestamp, Failure> {
    evaluate(text, now).ok_or_else(|| invalid(text))
}

/// Returns the error for a text that is not a date expression.
pub(crate) fn invalid(text: &str) -> Failure {
    Failure::Query(format!(
        "Invalid Date String: {}; write dates as 2026-01-01T00:00:00Z, NOW-1MONTH or NOW/DAY",
        shown(text)
    ))
}

fn evaluate(text: &str, now: Timestamp) -> Option<Timestamp> {
    let (mut millis, mut steps) = parse_start(text, now)?;

    // Each step is a sign, a number unless it rounds, and a unit: `-1MONTH` or `/DAY`.
    while let Some(sign) = steps.chars().next() {
        let (number, after_number) = split_while(steps.get(1..)?, u8::is_ascii_digit);
        let (unit_name, later_steps) = split_while(after_number, u8::is_ascii_uppercase);
        let unit = parse_unit(unit_name)?;
        millis = match sign {
            '/' if number.is_empty() => round_down(millis, unit)?,
            '+' => add(millis, number.parse().ok()?, unit)?,
            '-' => add(millis, -number.parse::<i64>().ok()?, unit)?,
            _ => return None,
        };
        steps = later_steps;
    }

    // A time before 1970 is clamped to the Unix epoch.
    Some(Timestamp::from_millis(u64::try_from(millis).unwrap_or(0)))
}

/// Returns the time that an expression starts with, in Unix milliseconds, and the steps after it.
fn parse_start(text: &str, now: Timestamp) -> Option<(i64, &str)> {
    if let Some(steps) = text.strip_prefix("NOW") {
        return Some((i64::try_from(now.as_millis()).ok()?, steps));
    }

    // The date takes 10 characters. The rest is parsed on 1970-01-01 to get the time since midnight.
    let (date_time, steps) = text.split_once('Z')?;
    let time_of_day = Timestamp::parse_rfc3339(&format!("1970-01-01{}Z", date_time.get(10..)?))?;
    let millis = midnight(Day::parse(date_time)?) + i64::try_from(time_of_day.as_millis()).ok()?;
    Some((millis, steps))
}

/// Splits a text after its leading bytes of an ASCII class.
fn split_while(text: &str, is_in_class: fn(&u8) -> bool) -> (&str, &str) {
    text.split_at(text.bytes().take_while(is_in_class).count())
}

fn parse_unit(name: &str) -> Option<Unit> {
    Some(match name.strip_suffix('S').unwrap_or(name) {
        "MILLI" | "MILLISECOND" => Unit::Millis(1),
        "SECOND" => Unit::Millis(1_000),
        "MINUTE" => Unit::Millis(60 * 1_000),
        "HOUR" => Unit::Millis(60 * 60 * 1_000),
        "DAY" | "DATE" => Unit::Millis(DAY_MILLIS),
        "MONTH" => Unit::Months(1),
        "YEAR" => Unit::Months(12),
        _ => return None,
    })
}

fn add(millis: i64, count: i64, unit: Unit) -> Option<i64> {
    match unit {
        Unit::Millis(unit_size) => millis.checked_add(unit_size.checked_mul(count)?),
        Unit::Months(unit_size) => {
            let (month, day) = month_and_day(millis)?;
            let month = month.checked_add(unit_size.checked_mul(count)?)?;
            // A day that the new month lacks becomes its last day.
            let day = (1..=day).rev().find_map(|day| day_in(month, day))?;
            Some(midnight(day) + millis.rem_euclid(DAY_MILLIS))
        }
    }
}

fn round_down(millis: i64, unit: Unit) -> Option<i64> {
    match unit {
        Unit::Millis(size) => millis.checked_sub(millis.rem_euclid(size)),
        Unit::Months(size) => {
            let (month, _) = month_and_day(millis)?;
            day_in(month - month % size, 1).map(midnight)
        }
    }
}

fn midnight(day: Day) -> i64 {
    (i64::from(day.number()) - EPOCH_DAY) * DAY_MILLIS
}

/// Returns the month, counted from January of the year 0, and the day within it.
fn month_and_day(millis: i64) -> Option<(i64, i64)> {
    let day = Day::of_number(i32::try_from(millis.div_euclid(DAY_MILLIS) + EPOCH_DAY).ok()?)?;
    let text = day.to_string();
    let mut numbers = text.split('-').map(|part| part.parse::<i64>().ok());
    let year = numbers.next()??;
    let month = numbers.next()??;
    let day_of_month = numbers.next()??;
    Some((year * 12 + month - 1, day_of_month))
}

/// The inverse of [`month_and_day`], for the years 0 to 9999.
fn day_in(month: i64, day: i64) -> Option<Day> {
    if !(0..10_000 * 12).contains(&month) {
        return None;
    }
    let text = format!("{:04}-{:02}-{day:02}", month / 12, month % 12 + 1);
    Day::parse(&text)
}

/// Evaluates arbitrary text. See the `fuzz` module.
#[cfg(feature = "fuzz")]
pub(crate) fn fuzz(text: &str) {
    drop(moment(text, Timestamp::from_millis(1)));
    for now in [1, u64::MAX / 2, u64::MAX] {
        drop(moment(&format!("NOW{text}"), Timestamp::from_millis(now)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn evaluate(text: &str) -> Option<String> {
        let now = Timestamp::parse_rfc3339("2026-03-31T10:20:30Z").unwrap();
        moment(text, now).ok().map(|at| at.to_string())
    }

    #[test]
    fn expressions_are_evaluated_as_in_solr() {
        for (text, expected) in [
            ("2026-01-01T00:00:00.250Z", "2026-01-01T00:00:00.25Z"),
            ("NOW", "2026-03-31T10:20:30Z"),
            ("NOW-7DAYS", "2026-03-24T10:20:30Z"),
            ("NOW/DAY+1HOUR", "2026-03-31T01:00:00Z"),
            ("NOW-1MONTH", "2026-02-28T10:20:30Z"),
            ("NOW-25MONTHS/DAY", "2024-02-29T00:00:00Z"),
            ("NOW/MONTH+10MONTHS", "2027-01-01T00:00:00Z"),
            ("NOW/YEAR-1MILLI", "2025-12-31T23:59:59.999Z"),
            ("2024-02-29T12:00:00Z+1YEAR", "2025-02-28T12:00:00Z"),
            ("1900-06-01T00:00:00Z+100YEARS", "2000-06-01T00:00:00Z"),
            ("NOW-100YEARS", "1970-01-01T00:00:00Z"),
        ] {
            assert_eq!(evaluate(text).as_deref(), Some(expected), "{text}");
        }
    }

    #[test]
    fn an_invalid_or_out_of_range_expression_is_rejected() {
        for bad in [
            "",
            "2026-01-01",
            "2026-01-01T00:00:00",
            "2026-02-30T00:00:00Z",
            "2026-01-01T00:00:00+01:00",
            "NOW-1",
            "NOW-1WEEK",
            "NOW/2DAYS",
            "NOWå",
            "NOW-99999999999999999999DAYS",
            "NOW+9223372036854775807YEARS",
            "NOW-3000YEARS",
            "igår",
        ] {
            assert_eq!(evaluate(bad), None, "{bad}");
        }
    }
}
