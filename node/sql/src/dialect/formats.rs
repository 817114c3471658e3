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
    /// A field as it is written, its entry in [`FIELDS`], and whether it is padded.
    Field(&'a str, (&'static str, &'static str), bool),
}

/// Splits a pattern into fields and literal text. The prefix `FM` turns off a field's padding.
fn pieces(pattern: &str) -> Result<Vec<Piece<'_>>> {
    let begins = |text: &str, name: &str| {
        text.get(..name.len()).is_some_and(|start| start.eq_ignore_ascii_case(name))
    };

    let mut pieces = Vec::new();
    let mut rest = pattern;
    while let Some(first) = rest.chars().next() {
        let is_padded = !begins(rest, "FM");
        let (_, field) = rest.split_at(if is_padded { 0 } else { "FM".len() });
        let known = FIELDS.into_iter().find(|(name, _)| begins(field, name));
        let written;
        if let Some(known @ (field_name, _)) = known
            && !COMPOUND.iter().any(|name| begins(field, name))
        {
            (written, rest) = field.split_at(field_name.len());
            pieces.push(Piece::Field(written, known, is_padded));
        } else if let Some(quoted) = rest.strip_prefix('"') {
            (written, rest) = quoted.split_once('"').unwrap_or((quoted, ""));
            pieces.push(Piece::Text(written));
        } else if first.is_ascii_alphabetic() || first == '\\' {
            return Err(unsupported(
                &format!("'{rest:.20}'"),
                "YYYY, Q, MM, Mon, IW, DD, Dy, HH24, MI, SS, \"text\"",
            ));
        } else {
            (written, rest) = rest.split_at(first.len_utf8());
            pieces.push(Piece::Text(written));
        }
    }
    Ok(pieces)
}

pub(super) fn write_time(time: NaiveDateTime, pattern: &str) -> Result<String> {
    let written = pieces(pattern)?.into_iter().map(|piece| match piece {
        Piece::Text(text) => text.to_owned(),
        Piece::Field(written, (name, format), is_padded) => {
            let text = match name {
                "Q" => time.quarter().to_string(),
                "D" => time.weekday().number_from_sunday().to_string(),
                "W" => (time.day0() / 7 + 1).to_string(),
                "WW" => format!("{:02}", time.ordinal0() / 7 + 1),
                // PostgreSQL pads names to nine characters, the length of the longest.
                "MONTH" | "DAY" if is_padded => format!("{:9}", time.format(format).to_string()),
                _ => time.format(format).to_string(),
            };
            // A fraction of a second keeps its leading zeros. A name gets the letter case in which
            // its field is written.
            match text.parse::<u32>() {
                Ok(number) if !is_padded && !format.ends_with('f') => number.to_string(),
                _ if written == name => text.to_uppercase(),
                _ if written.starts_with(char::is_lowercase) => text.to_lowercase(),
                _ => text,
            }
        }
    });
    Ok(written.collect())
}

/// Reads a time. Any separator matches any other, and absent fields have their least values.
pub(super) fn read_time(text: &str, pattern: &str) -> Result<NaiveDateTime> {
    let mut format = String::new();
    let spaced = |text: &str| text.replace(|found: char| !found.is_alphanumeric(), " ");
    for piece in pieces(pattern)? {
        match piece {
            Piece::Text(text) => format.push_str(&spaced(text)),
            // A field without a `strftime` equivalent can be written, but not read.
            Piece::Field(written, (_, ""), _) => {
                return Err(unsupported(&format!("to_date(x, '{written}')"), "period_start(x)"));
            }
            Piece::Field(_, (_, field), _) => format.push_str(field),
        }
    }

    let read = || {
        let mut fields = Parsed::new();
        chrono::format::parse_and_remainder(
            &mut fields,
            &spaced(text),
            StrftimeItems::new(&format),
        )?;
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
    };

    read().or_else(|_| plan_err!("“{text:.40}” is not a date of the form {pattern:.40}"))
}

/// Writes a decimal number by a pattern such as `FM999G990D00`.
pub(super) fn write_number(number: &str, pattern: &str) -> Result<String> {
    let refused = || {
        unsupported(
            &format!("to_char(x, '{pattern:.20}')"),
            "round(x, 2) / to_char(x, 'FM999G990D00')",
        )
    };

    let plain = pattern.to_uppercase().replace('G', ",").replace('D', ".");
    let is_padded = !plain.starts_with("FM");
    let plain = plain.trim_start_matches("FM");
    let (digits, suffix) = plain.split_at(plain.trim_end_matches(['%', ' ']).len());
    let (whole, fraction) = digits.split_once('.').unwrap_or((digits, ""));
    let (before, after) = number.trim_start_matches('-').split_once('.').ok_or_else(refused)?;
    if !whole.starts_with(['9', '0'])
        || whole.contains(|mark| !"90,".contains(mark))
        || fraction.contains(|mark| !"90".contains(mark))
        || fraction.len() >= after.len()
    {
        return Err(refused());
    }

    // One more decimal than the pattern has is read, to round half up.
    let unrounded = format!("{before}{after:.*}", fraction.len() + 1);
    let scaled = unrounded.parse::<u128>().map_err(|_| refused())?.saturating_add(5) / 10;
    let rounded = format!("{scaled:00$}", fraction.len());
    let (before, after) = rounded.split_at(rounded.len() - fraction.len());

    let mut left = before.chars().rev().peekable();
    let mut text = String::new();
    for (index, mark) in whole.char_indices().rev() {
        if left.peek().is_some() || whole.find('0').is_some_and(|zero| zero <= index) {
            text.insert(0, if mark == ',' { mark } else { left.next().unwrap_or('0') });
        }
    }
    if left.next().is_some() {
        return plan_err!("{before} has more digits than the pattern {pattern:.40}");
    }

    if digits.contains('.') {
        let kept = if is_padded {
            after.len()
        } else {
            after.trim_end_matches('0').len().max(fraction.trim_end_matches('9').len())
        };
        text = if text.is_empty() && kept == 0 {
            "0.".to_owned()
        } else {
            format!("{text}.{after:.kept$}")
        };
    }

    if number.starts_with('-') && scaled > 0 {
        text.insert(0, '-');
    }
    Ok(format!("{text:>0$}{suffix}", if is_padded { digits.len() + 1 } else { 0 }))
}
