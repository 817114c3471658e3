//! Applies workbook number formats: dates, times, zero-padded codes, percentages and scaling.
//!
//! Invariants: a number has the magnitude that the sheet shows, or its format is
//! [`Format::VaryingScale`]. It has at most the 15 significant digits that spreadsheets use, and is
//! never rounded further.

mod section;

use core::fmt::Write as _;

use crate::text::date;

use section::{DIGIT, OPTIONAL_DIGIT, POINT, Section};

/// The part of a number format that affects the meaning of a cell.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) enum Format {
    #[default]
    Plain,
    /// A date, with or without a time.
    Moment,
    /// A time of day.
    Time,
    /// A duration in hours, which may exceed 24.
    Hours,
    /// A code with a pattern of digits, such as `0000`, `000 00` or `00.000`.
    Code(String),
    /// A percentage, or a number in thousands or millions.
    Scaled(Scale),
    /// A factor that depends on the number, as in 1.5M beside 20k. The stored value is used.
    VaryingScale,
}

/// The factor between a stored number and the one that is shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Scale {
    /// The power of ten.
    pub(super) exponent: i32,
    pub(super) is_percent: bool,
    /// Whether the format shows a word beside the number, such as `tkr`.
    pub(super) has_unit: bool,
}

impl Format {
    pub(crate) const PERCENT: Self =
        Self::Scaled(Scale { exponent: 2, is_percent: true, has_unit: false });

    /// Returns a built-in format by its number.
    pub(crate) fn built_in(number: usize) -> Self {
        match number {
            9 | 10 | 67 | 68 => Self::PERCENT,
            46 => Self::Hours,
            18..=21 | 45 | 47 => Self::Time,
            14..=17 | 22 | 27..=36 | 50..=58 => Self::Moment,
            _ => Self::Plain,
        }
    }

    /// Parses a format code.
    pub(crate) fn parse(code: &str) -> Self {
        let sections = Section::parse_all(code);
        let Some(first) = sections.first() else { return Self::Plain };
        if let Some(format) = first.time_format() {
            return format;
        }
        // Without conditions, the third section is for zero, which has no magnitude.
        let scaled_sections =
            if sections.iter().any(|section| section.has_condition) { 3 } else { 2 };
        let mut scales = sections.iter().take(scaled_sections).filter_map(Section::scale);
        match scales.next() {
            Some(scale) if scales.any(|other| other.exponent != scale.exponent) => {
                Self::VaryingScale
            }
            Some(scale) if scale.exponent != 0 || scale.is_percent => Self::Scaled(scale),
            _ => first.code_pattern().map_or(Self::Plain, Self::Code),
        }
    }

    /// Returns the text of a numeric cell. `from_1904` selects the workbook's date system.
    pub(crate) fn show(&self, number: &str, from_1904: bool) -> String {
        let value = number.parse::<f64>().ok().filter(|value| value.is_finite());
        match (self, value) {
            // Zero is midnight here, not the workbook's day zero.
            (Self::Time, Some(value)) if (0.0..1.0).contains(&value) => {
                let seconds = whole_seconds(value) % 86_400;
                format!("{:02}{}", seconds / 3_600, minutes_and_seconds(seconds))
            }
            (Self::Moment | Self::Time, Some(value)) => {
                iso_moment(value, from_1904).unwrap_or_else(|| plain(value))
            }
            (Self::Hours, Some(value)) if (0.0..LAST_DAY).contains(&value) => {
                let seconds = whole_seconds(value);
                format!("{:02}{}", seconds / 3_600, minutes_and_seconds(seconds))
            }
            (Self::Code(pattern), Some(value)) => {
                fill_pattern(&plain(value), pattern).unwrap_or_else(|| plain(value))
            }
            (Self::Scaled(scale), Some(value)) => {
                let factor = 10_f64.powi(scale.exponent.abs());
                let scaled = if scale.exponent < 0 { value / factor } else { value * factor };
                plain(scaled) + if scale.is_percent { "%" } else { "" }
            }
            // A number with at most 15 digits is stored as it is shown.
            (_, Some(value)) if number.len() > 15 || number.contains(['E', 'e']) => plain(value),
            _ => number.to_owned(),
        }
    }
}

/// Formats a number with at most 15 significant digits.
pub(crate) fn plain(value: f64) -> String {
    let rounded = format!("{value:.14e}").parse::<f64>().unwrap_or(value);
    if rounded.abs() >= 1e21 { format!("{rounded:e}") } else { format!("{rounded}") }
}

/// Writes a number in a pattern. Returns `None` if it is negative or would have to be rounded.
fn fill_pattern(number: &str, pattern: &str) -> Option<String> {
    let (whole_part, decimals) = number.split_once('.').unwrap_or((number, ""));
    let (pattern, decimal_places) = pattern.split_once(POINT).unwrap_or((pattern, ""));
    let decimal_count = decimal_places.len();
    if decimals.len() > decimal_count || number.contains(['-', 'e']) {
        return None;
    }

    let (prefix, places) = pattern.split_at(pattern.find([DIGIT, OPTIONAL_DIGIT])?);
    // The places are filled from the right, and any further digits go before them.
    let mut digits = whole_part.chars().rev();
    let mut reversed = Vec::new();
    for place in places.chars().rev() {
        reversed.extend(match place {
            DIGIT => digits.next().or(Some('0')),
            OPTIONAL_DIGIT => digits.next(),
            literal => Some(literal),
        });
    }
    reversed.extend(digits);

    let whole_part: String = reversed.into_iter().rev().collect();
    let point = if decimal_count > 0 { "." } else { "" };
    Some(format!("{prefix}{whole_part}{point}{decimals:0<decimal_count$}"))
}

/// 31 December 9999, the last day of workbooks.
const LAST_DAY: f64 = 2_958_466.0;

/// 1 January 1970 in the two date systems.
const DAYS_1900_TO_1970: i64 = 25_569;
const DAYS_1904_TO_1970: i64 = 24_107;

/// Converts days, fewer than [`LAST_DAY`], to whole seconds.
fn whole_seconds(days: f64) -> i64 {
    #[expect(clippy::cast_possible_truncation, reason = "it was compared with the last day")]
    let seconds = (days * 86_400.0).round() as i64;
    seconds
}

/// Returns the minutes of a time, and its seconds if it has any.
fn minutes_and_seconds(seconds: i64) -> String {
    let minutes = format!(":{:02}", seconds / 60 % 60);
    if seconds % 60 > 0 { format!("{minutes}:{:02}", seconds % 60) } else { minutes }
}

/// Formats a date in ISO 8601, with the time if it has one.
fn iso_moment(value: f64, from_1904: bool) -> Option<String> {
    if !(0.0..LAST_DAY).contains(&value) {
        return None;
    }
    let seconds = whole_seconds(value);
    let day = seconds.div_euclid(86_400);
    let time = seconds.rem_euclid(86_400);
    let mut text = String::new();
    if day > 0 || time == 0 {
        // Workbooks wrongly count 1900 as a leap year.
        let is_before_false_leap_day = day < 60;
        let since_1970 = if from_1904 {
            day - DAYS_1904_TO_1970
        } else {
            day - DAYS_1900_TO_1970 + i64::from(is_before_false_leap_day)
        };
        let (year, month, day) = date::year_month_day(since_1970);
        write!(text, "{year:04}-{month:02}-{day:02}").ok()?;
    }
    if time > 0 {
        let separator = if text.is_empty() { "" } else { " " };
        write!(text, "{separator}{:02}{}", time / 3_600, minutes_and_seconds(time)).ok()?;
    }
    Some(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Shows a stored number by a format code, in a workbook that counts days from 1900.
    fn shown(code: &str, number: &str) -> String {
        Format::parse(code).show(number, false)
    }

    #[test]
    fn codes_keep_their_leading_zeros_spaces_and_prefixes() {
        for (code, stored, expected) in [
            ("0000", "164", "0164"),
            ("000\\ 00", "12345", "123 45"),
            ("00.000", "1.11", "01.110"),
            ("00.000", "62", "62.000"),
            ("00.0", "5.25", "5.25"),
            ("00\\.000", "1110", "01.110"),
            ("0000", "-5", "-5"),
            ("000", "12345", "12345"),
            ("\"SE\"000", "11", "SE011"),
            ("\"0\"#########", "701740605", "0701740605"),
        ] {
            assert_eq!(shown(code, stored), expected, "{code} {stored}");
        }
    }

    #[test]
    fn serial_numbers_are_shown_as_iso_dates_and_times() {
        for (code, stored, expected) in [
            ("yyyy\\-mm\\-dd", "45292", "2024-01-01"),
            ("[$-41D]d mmmm yyyy;@", "45292.5", "2024-01-01 12:00"),
            ("hh:mm", "0.75", "18:00"),
            ("hh:mm", "0", "00:00"),
            ("[h]:mm:ss", "1.5", "36:00"),
            ("[mm]:ss", "0.0625", "01:30"),
            ("yyyy", "-1", "-1"),
        ] {
            assert_eq!(shown(code, stored), expected, "{code} {stored}");
        }
    }

    #[test]
    fn amounts_are_shown_without_grouping_rounding_or_units() {
        for (code, stored, expected) in [
            ("Standard", "45292", "45292"),
            ("General", "0.30000000000000004", "0.3"),
            ("#,##0.00\\ \"kr\"", "1234.5", "1234.5"),
            ("0.00", "1E-3", "0.001"),
            ("General", "12", "12"),
            ("0\" m2\"", "5", "5"),
            ("#\\ ##0", "1234", "1234"),
            ("0.000", "1.11", "1.11"),
            ("0,000", "12", "12"),
            ("00.0E+00", "12", "12"),
            ("_-* #,##0_-;\\-* #,##0_-;_-* \"-\"_-;_-@_-", "1500", "1500"),
        ] {
            assert_eq!(shown(code, stored), expected, "{code} {stored}");
        }
    }

    #[test]
    fn percentages_are_shown_unrounded_with_their_sign() {
        for (code, stored, expected) in [
            ("0.0%", "0.875", "87.5%"),
            ("0%", "0.07", "7%"),
            ("0%", "0.12345", "12.345%"),
            ("0.0\\ %;[Red]\\-0.0\\ %;0", "-0.57", "-57%"),
            ("0.0\"%\"", "87.5", "87.5%"),
            ("0.0\" %-enheter\"", "1.5", "1.5"),
        ] {
            assert_eq!(shown(code, stored), expected, "{code} {stored}");
        }
    }

    #[test]
    fn a_trailing_comma_scales_by_a_thousand_unless_a_condition_applies() {
        for (code, stored, expected) in [
            ("#,##0,", "1234567", "1234.567"),
            ("#,##0.0,,\" mkr\";-#,##0.0,,\" mkr\"", "-2500000", "-2.5"),
            ("0,.0", "1500", "1.5"),
            ("[>=1000000]0.0,,\"M\";[>=1000]0,\"k\";0", "1500", "1500"),
        ] {
            assert_eq!(shown(code, stored), expected, "{code} {stored}");
        }
    }

    #[test]
    fn days_count_from_1900_with_its_false_leap_day_or_from_1904() {
        let [from_1900, from_1904] = [false, true];

        assert_eq!(Format::Moment.show("1", from_1900), "1900-01-01");
        assert_eq!(Format::Moment.show("61", from_1900), "1900-03-01");
        assert_eq!(Format::Moment.show("0", from_1904), "1904-01-01");
    }
}
