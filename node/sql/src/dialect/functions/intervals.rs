//! Intervals as PostgreSQL has them: months, days and a time, which are kept apart.

use chrono::{Datelike as _, NaiveDateTime};
use datafusion::arrow::datatypes::{DataType, IntervalMonthDayNano, TimeUnit};
use datafusion::common::{Result, ScalarValue, plan_err};

use super::{INTERVAL, Row};
use crate::error::unsupported;

const DAY_SECONDS: f64 = 86_400.0;

#[derive(Clone, Copy)]
struct Interval {
    months: f64,
    days: f64,
    seconds: f64,
}

impl Interval {
    /// Reads an interval, or the difference between two timestamps, which has whole days.
    #[expect(clippy::cast_precision_loss, reason = "53 bits hold the microseconds of 285 years")]
    fn of(value: &ScalarValue) -> Result<Self> {
        let is_duration = matches!(value.data_type(), DataType::Duration(_));
        let target_type =
            if is_duration { DataType::Duration(TimeUnit::Microsecond) } else { INTERVAL };

        match value.cast_to(&target_type)? {
            ScalarValue::DurationMicrosecond(Some(micros)) => {
                const DAY: i64 = 86_400_000_000;
                Ok(Self {
                    months: 0.0,
                    days: (micros / DAY) as f64,
                    seconds: (micros % DAY) as f64 / 1e6,
                })
            }
            ScalarValue::IntervalMonthDayNano(Some(interval)) => Ok(Self {
                months: interval.months.into(),
                days: interval.days.into(),
                seconds: interval.nanoseconds as f64 / 1e9,
            }),
            _ => plan_err!("an interval is expected"),
        }
    }

    /// Multiplies it. A fraction of a month becomes days, and one of a day becomes a time.
    #[expect(clippy::cast_possible_truncation, reason = "the ranges are checked")]
    fn times(self, factor: f64) -> Result<ScalarValue> {
        let snap_to_integer = |number: f64| {
            if (number - number.round()).abs() < 1e-11 { number.round() } else { number }
        };

        // A fraction of a month becomes days, and one of a day becomes a time.
        let months = snap_to_integer(self.months * factor);
        let days = snap_to_integer(self.days * factor + months.fract() * 30.0);
        let seconds = self.seconds * factor + days.fract() * DAY_SECONDS;
        // Months and days must fit in 32 bits, and nanoseconds in 64.
        let is_in_range = months.abs() < 2e9 && days.abs() < 2e9 && seconds.abs() < 9e9;
        if !is_in_range {
            return plan_err!("an interval is out of range");
        }
        let interval = IntervalMonthDayNano::new(
            months as i32,
            days as i32,
            (seconds * 1e6).round() as i64 * 1_000,
        );
        Ok(ScalarValue::IntervalMonthDayNano(Some(interval)))
    }
}

pub(super) fn scale(row: Row<'_>) -> Result<ScalarValue> {
    Interval::of(&row.0[0])?.times(row.number(1))
}

fn month_of(time: NaiveDateTime) -> i32 {
    time.year() * 12 + time.month0().cast_signed()
}

/// Subtracts two timestamps field by field.
pub(super) fn age(row: Row<'_>) -> Result<ScalarValue> {
    let first = row.time(0)?;
    let second = row.time(1)?;
    let earlier = first.min(second);
    let later = first.max(second);

    let mut age = Interval {
        months: (month_of(later) - month_of(earlier)).into(),
        days: f64::from(later.day()) - f64::from(earlier.day()),
        seconds: (later.time() - earlier.time()).as_seconds_f64(),
    };

    // A negative field borrows from the next larger one.
    if age.seconds < 0.0 {
        age.seconds += DAY_SECONDS;
        age.days -= 1.0;
    }
    if age.days < 0.0 {
        age.days += f64::from(earlier.num_days_in_month());
        age.months -= 1.0;
    }
    age.times(if first < second { -1.0 } else { 1.0 })
}

/// Counts the boundaries of a unit from one timestamp to another, as DuckDB does.
pub(super) fn date_diff(row: Row<'_>) -> Result<ScalarValue> {
    let unit = row.text(0).to_lowercase();
    let times = [row.time(1)?, row.time(2)?];
    let months = times.map(month_of).map(i64::from);
    let seconds = times.map(|time| time.and_utc().timestamp());
    let boundaries_crossed =
        |[from, to]: [i64; 2], unit_size| to.div_euclid(unit_size) - from.div_euclid(unit_size);
    Ok(ScalarValue::from(match unit.trim_end_matches('s') {
        "year" => boundaries_crossed(months, 12),
        "quarter" => boundaries_crossed(months, 3),
        "month" => boundaries_crossed(months, 1),
        "week" => boundaries_crossed(seconds, 86_400) / 7,
        "day" => boundaries_crossed(seconds, 86_400),
        "hour" => boundaries_crossed(seconds, 3_600),
        "minute" => boundaries_crossed(seconds, 60),
        "second" => boundaries_crossed(seconds, 1),
        other => {
            return Err(unsupported(
                &format!("date_diff('{other:.20}', …)"),
                "date_diff('day', a, b)",
            ));
        }
    }))
}

/// Extracts a field from an interval. For `epoch`, a year has 365.25 days and a month has 30, as in
/// PostgreSQL.
pub(super) fn part(row: Row<'_>) -> Result<ScalarValue> {
    let Interval { months, days, seconds } = Interval::of(&row.0[1])?;
    let years = (months / 12.0).trunc();
    let unit = row.text(0).to_lowercase();
    Ok(ScalarValue::from(match unit.trim_end_matches('s') {
        "year" => years,
        "month" => months % 12.0,
        "week" => (days / 7.0).trunc(),
        "day" => days,
        "hour" => (seconds / 3_600.0).trunc(),
        "minute" => (seconds % 3_600.0 / 60.0).trunc(),
        "second" => seconds % 60.0,
        "millisecond" => seconds % 60.0 * 1e3,
        "microsecond" => (seconds % 60.0 * 1e6).round(),
        // As in PostgreSQL, a year has 365.25 days and a month has 30.
        "epoch" => (years * 365.25 + months % 12.0 * 30.0 + days) * DAY_SECONDS + seconds,
        other => {
            return Err(unsupported(
                &format!("extract({other:.20} FROM interval)"),
                "extract(epoch FROM interval)",
            ));
        }
    }))
}

/// Writes it as `1 year 2 mons 3 days 04:05:06`.
pub(super) fn text(row: Row<'_>) -> Result<ScalarValue> {
    let Interval { months, days, seconds } = Interval::of(&row.0[0])?;
    let counts = [((months / 12.0).trunc(), "year"), (months % 12.0, "mon"), (days, "day")];
    let plural = |count: f64| if (1.0..2.0).contains(&count) { "" } else { "s" };
    let counts = counts.into_iter().filter(|(count, _)| *count != 0.0);
    let mut parts: Vec<String> =
        counts.map(|(count, unit)| format!("{count} {unit}{}", plural(count))).collect();

    if seconds != 0.0 || parts.is_empty() {
        parts.push(clock_text(seconds));
    }
    Ok(parts.join(" ").into())
}

/// Writes seconds as `04:05:06`, with up to six decimals and without trailing zeros among them.
fn clock_text(seconds: f64) -> String {
    let sign = if seconds < 0.0 { "-" } else { "" };
    let total_minutes = (seconds.abs() / 60.0).trunc();
    let hours = (total_minutes / 60.0).trunc();
    let text =
        format!("{sign}{hours:02}:{:02}:{:09.6}", total_minutes % 60.0, seconds.abs() % 60.0);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}
