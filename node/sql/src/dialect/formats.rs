//! PostgreSQL's patterns for `to_char`, `to_date` and `to_timestamp`.
//!
//! Invariant: a pattern that is not implemented is refused, and never copied as text.

use chrono::format::{Parsed, StrftimeItems};
use chrono::{Datelike as _, NaiveDateTime};
use datafusion::common::{Result, plan_err};

use crate::error::unsupported;

/// The fields of a time, and their forms for `strftime`. A longer name comes before its beginning.
const FIELDS: [(&str, &str); 25] = [
    ("YYYY", "%Y"),
    ("IYYY", "%G"),
    ("YY", "%y"),
    ("MONTH", "%B"),
    ("MON", "%b"),
    ("MM", "%m"),
    ("DAY", "%A"),
    ("DY", "%a"),
    ("DDD", "%j"),
    ("DD", "%d"),
    ("D", ""),
    ("IW", "%V"),
    ("ID", "%u"),
    ("WW", ""),
    ("W", ""),
    ("Q", ""),
    ("HH24", "%H"),
    ("HH12", "%I"),
    ("HH", "%I"),
    ("MI", "%M"),
    ("SS", "%S"),
    ("MS", "%3f"),
    ("US", "%6f"),
    ("AM", "%p"),
    ("PM", "%p"),
];

/// The patterns that would otherwise be read as several of those above.
const COMPOUND: [&str; 2] = ["SSSS", "IDDD"];

enum Piece<'a> {
    Text(&'a str),
    Field(PatternField<'a>),
}

/// A field of a time in a pattern.
struct PatternField<'a> {
    /// The field in the pattern's own letter case.
    written: &'a str,
    /// Its name in [`FIELDS`].
    name: &'static str,
    /// Its form for `strftime`, which is empty if it has none.
    strftime: &'static str,
    is_padded: bool,
}

/// Splits a pattern into fields and literal text.
fn split_pattern(pattern: &str) -> Result<Vec<Piece<'_>>> {
    let mut pieces = Vec::new();
    let mut unread = pattern;
    while let Some(first) = unread.chars().next() {
        let (piece, after_piece) = if let Some((field, after_field)) = split_field(unread) {
            (Piece::Field(field), after_field)
        } else if let Some(quoted) = unread.strip_prefix('"') {
            let (text, after_quote) = quoted.split_once('"').unwrap_or((quoted, ""));
            (Piece::Text(text), after_quote)
        } else if first.is_ascii_alphabetic() || first == '\\' {
            return Err(unsupported(
                &format!("'{unread:.20}'"),
                "YYYY, Q, MM, Mon, IW, DD, Dy, HH24, MI, SS, \"text\"",
            ));
        } else {
            let (character, after_character) = unread.split_at(first.len_utf8());
            (Piece::Text(character), after_character)
        };
        pieces.push(piece);
        unread = after_piece;
    }
    Ok(pieces)
}

/// Returns the field that a pattern starts with, if it is implemented, and the text after it.
fn split_field(pattern: &str) -> Option<(PatternField<'_>, &str)> {
    // The prefix `FM` turns off a field's padding.
    let is_padded = !starts_with_ignoring_case(pattern, "FM");
    let (_, pattern) = pattern.split_at(if is_padded { 0 } else { "FM".len() });
    if COMPOUND.iter().any(|name| starts_with_ignoring_case(pattern, name)) {
        return None;
    }

    let (name, strftime) =
        FIELDS.into_iter().find(|(name, _)| starts_with_ignoring_case(pattern, name))?;
    let (written, after_field) = pattern.split_at(name.len());
    Some((PatternField { written, name, strftime, is_padded }, after_field))
}

fn starts_with_ignoring_case(text: &str, prefix: &str) -> bool {
    text.get(..prefix.len()).is_some_and(|start| start.eq_ignore_ascii_case(prefix))
}

pub(super) fn write_time(time: NaiveDateTime, pattern: &str) -> Result<String> {
    let texts = split_pattern(pattern)?.into_iter().map(|piece| match piece {
        Piece::Text(text) => text.to_owned(),
        Piece::Field(field) => write_field(time, &field),
    });
    Ok(texts.collect())
}

fn write_field(time: NaiveDateTime, field: &PatternField<'_>) -> String {
    let text = match field.name {
        "Q" => time.quarter().to_string(),
        "D" => time.weekday().number_from_sunday().to_string(),
        "W" => (time.day0() / 7 + 1).to_string(),
        "WW" => format!("{:02}", time.ordinal0() / 7 + 1),
        // PostgreSQL pads names to nine characters, the length of the longest.
        "MONTH" | "DAY" if field.is_padded => {
            format!("{:9}", time.format(field.strftime).to_string())
        }
        _ => time.format(field.strftime).to_string(),
    };

    let is_fraction_of_second = field.strftime.ends_with('f');
    let keeps_leading_zeros = field.is_padded || is_fraction_of_second;
    if !keeps_leading_zeros && let Ok(number) = text.parse::<u32>() {
        return number.to_string();
    }

    // A name gets the letter case in which its field is written.
    if field.written == field.name {
        text.to_uppercase()
    } else if field.written.starts_with(char::is_lowercase) {
        text.to_lowercase()
    } else {
        text
    }
}

/// Reads a time. Any separator matches any other, and absent fields have their least values.
pub(super) fn read_time(text: &str, pattern: &str) -> Result<NaiveDateTime> {
    // Any separator matches any other, so all become spaces.
    let with_spaces = |text: &str| text.replace(|c: char| !c.is_alphanumeric(), " ");
    let mut format = String::new();
    for piece in split_pattern(pattern)? {
        match piece {
            Piece::Text(text) => format.push_str(&with_spaces(text)),
            // A field without a `strftime` equivalent can be written, but not read.
            Piece::Field(PatternField { written, strftime: "", .. }) => {
                return Err(unsupported(&format!("to_date(x, '{written}')"), "period_start(x)"));
            }
            Piece::Field(field) => format.push_str(field.strftime),
        }
    }

    parse_with_defaults(&with_spaces(text), &format)
        .or_else(|_| plan_err!("“{text:.40}” is not a date of the form {pattern:.40}"))
}

/// Parses a time by a `strftime` format. The fields that it lacks get their least values.
fn parse_with_defaults(text: &str, format: &str) -> chrono::ParseResult<NaiveDateTime> {
    let mut fields = Parsed::new();
    chrono::format::parse_and_remainder(&mut fields, text, StrftimeItems::new(format))?;

    if fields.isoweek().is_some() {
        fields.set_weekday(fields.weekday().unwrap_or(chrono::Weekday::Mon))?;
    } else if fields.ordinal().is_none() {
        fields.set_month(fields.month().unwrap_or(1).into())?;
        fields.set_day(fields.day().unwrap_or(1).into())?;
    }
    let hour = 12 * fields.hour_div_12().unwrap_or(0) + fields.hour_mod_12().unwrap_or(0);
    fields.set_hour(hour.into())?;
    fields.set_minute(fields.minute().unwrap_or(0).into())?;
    fields.to_naive_datetime_with_offset(0)
}

/// Writes a decimal number by a pattern such as `FM999G990D00`.
pub(super) fn write_number(number: &str, pattern: &str) -> Result<String> {
    let refused = || {
        unsupported(
            &format!("to_char(x, '{pattern:.20}')"),
            "round(x, 2) / to_char(x, 'FM999G990D00')",
        )
    };

    // `G` separates groups of digits, and `D` is the decimal point.
    let normalised = pattern.to_uppercase().replace('G', ",").replace('D', ".");
    let marks = NumberPattern::parse(&normalised).ok_or_else(refused)?;
    let decimals = marks.fraction.len();
    let scaled = round_and_scale(number.trim_start_matches('-'), decimals).ok_or_else(refused)?;
    let digits = format!("{scaled:0decimals$}");
    let (whole_digits, fraction_digits) = digits.split_at(digits.len() - decimals);

    let Some(mut text) = marks.write_whole(whole_digits) else {
        return plan_err!("{whole_digits} has more digits than the pattern {pattern:.40}");
    };
    if marks.has_point {
        let shown_decimals = marks.shown_decimals(fraction_digits);
        text = if text.is_empty() && shown_decimals == 0 {
            "0.".to_owned()
        } else {
            format!("{text}.{fraction_digits:.shown_decimals$}")
        };
    }
    if number.starts_with('-') && scaled > 0 {
        text.insert(0, '-');
    }
    Ok(format!("{text:>width$}{}", marks.suffix, width = marks.width))
}

/// Rounds an unsigned number half up, and returns it in units of its last decimal. Returns `None`
/// unless it is written with more decimals than that.
fn round_and_scale(number: &str, decimals: usize) -> Option<u128> {
    let (whole, fraction) = number.split_once('.')?;
    if fraction.len() <= decimals {
        return None;
    }
    let with_extra_decimal: u128 = format!("{whole}{fraction:.*}", decimals + 1).parse().ok()?;
    Some(with_extra_decimal.saturating_add(5) / 10)
}

/// The parts of a pattern for numbers. The mark `0` is a digit that is always written, and `9` one
/// that may be left out.
struct NumberPattern<'a> {
    whole: &'a str,
    has_point: bool,
    fraction: &'a str,
    /// Trailing spaces and per cent signs.
    suffix: &'a str,
    is_padded: bool,
    /// The least number of characters before the suffix.
    width: usize,
}

impl<'a> NumberPattern<'a> {
    /// Parses a pattern in upper case, with `,` and `.` as separators. Returns `None` if it has marks
    /// that are not implemented.
    fn parse(pattern: &'a str) -> Option<Self> {
        let is_padded = !pattern.starts_with("FM");
        let pattern = pattern.trim_start_matches("FM");
        let (marks, suffix) = pattern.split_at(pattern.trim_end_matches(['%', ' ']).len());
        let (whole, fraction) = marks.split_once('.').unwrap_or((marks, ""));

        let is_implemented = whole.starts_with(['9', '0'])
            && whole.chars().all(|mark| "90,".contains(mark))
            && fraction.chars().all(|mark| "90".contains(mark));
        // Padding leaves one more character, for the sign.
        let width = if is_padded { marks.len() + 1 } else { 0 };
        let has_point = marks.contains('.');
        is_implemented.then_some(Self { whole, has_point, fraction, suffix, is_padded, width })
    }

    /// Fills in the marks before the point, from the right. Returns `None` if the digits do not fit.
    fn write_whole(&self, digits: &str) -> Option<String> {
        let first_zero = self.whole.find('0');
        let mut unwritten = digits.chars().rev().peekable();
        let mut text = String::new();
        for (index, mark) in self.whole.char_indices().rev() {
            let is_always_written = first_zero.is_some_and(|zero| zero <= index);
            if unwritten.peek().is_some() || is_always_written {
                text.insert(0, if mark == ',' { mark } else { unwritten.next().unwrap_or('0') });
            }
        }
        unwritten.next().is_none().then_some(text)
    }

    /// Returns how many decimals are written. Without padding, a trailing zero needs the mark `0`.
    fn shown_decimals(&self, digits: &str) -> usize {
        if self.is_padded {
            return digits.len();
        }
        digits.trim_end_matches('0').len().max(self.fraction.trim_end_matches('9').len())
    }
}
