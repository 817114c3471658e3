//! The types of columns, and the recognition of single values of each type.
//!
//! Invariant: a type affects sorting, filtering and the form of exported numbers, never the stored
//! values.

use serde::{Deserialize, Serialize};

use crate::text::sentence::{beginning, trim};
use crate::text::{date, number};

/// The type of a column's values.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    /// Words, or any values whose type is in doubt.
    Text,
    /// Amounts, which can be compared and summed.
    Number,
    /// Days, moments or periods.
    Date,
    /// Yes or no.
    Boolean,
    /// Digits that identify something, such as `0164`, and must not be summed.
    Code,
    /// Places, as GeoJSON or well-known text.
    Geometry,
}

/// How the numbers and dates of a column are written.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub(crate) struct Writing {
    /// Whether `1,5` is one and a half.
    pub(crate) decimal_comma: bool,
    /// Whether `3/4/2024` is a day in March.
    pub(crate) month_first: bool,
}

/// The text of a masked cell. Among numbers and dates, it is read as a missing value.
pub const MASK: &str = "***";

/// Markers for a missing value, in columns of numbers and dates.
const MISSING: [&str; 10] =
    ["NA", "N/A", "n/a", "#N/A", "NULL", "null", "NaN", "nan", "saknas", "uppgift saknas"];

/// Returns whether a text stands for a missing value: a word for that, only the dots, dashes
/// and stars of official statistics, or an error of a workbook in any language (`#N/A`,
/// `#DIV/0!`, `#SAKNAS!`, `####`).
pub(crate) fn is_missing(text: &str) -> bool {
    let text = trim(text);
    if text.as_bytes().last().is_some_and(u8::is_ascii_digit) {
        return false;
    }
    text.chars().all(|mark| ['.', '-', '–', '—', '*', '…', '#'].contains(&mark))
        || (text.starts_with('#') && text.ends_with(['!', '?']))
        || MISSING.contains(&text)
}

/// Words for yes and no, in pairs.
const BOOLEANS: [(&str, bool); 8] = [
    ("ja", true),
    ("nej", false),
    ("yes", true),
    ("no", false),
    ("true", true),
    ("false", false),
    ("sant", true),
    ("falskt", false),
];

pub(crate) fn boolean(text: &str) -> Option<bool> {
    let text = trim(text);
    if text.len() > "falskt".len() {
        return None;
    }
    let found = BOOLEANS.iter().find(|(word, _)| text.eq_ignore_ascii_case(word));
    found.map(|(_, value)| *value)
}

/// Returns whether a value is a geometry in well-known text or GeoJSON.
pub(crate) fn is_geometry(text: &str) -> bool {
    const SHAPES: [&str; 7] = [
        "POINT",
        "LINESTRING",
        "POLYGON",
        "MULTIPOINT",
        "MULTILINESTRING",
        "MULTIPOLYGON",
        "GEOMETRYCOLLECTION",
    ];

    let text = text.trim_start();
    if text.starts_with('{') {
        let is_shape =
            text.contains("\"coordinates\"") && beginning(text, 200).contains("\"type\"");
        return is_shape || text.contains("\"geometries\"");
    }

    // These are the first letters of the shapes and of `SRID=`.
    if !text.starts_with(['P', 'p', 'L', 'l', 'M', 'm', 'G', 'g', 'S']) {
        return false;
    }
    let text = match text.split_once(';') {
        Some((system, shape)) if system.starts_with("SRID=") => shape,
        _ => text,
    };
    let end = text.find(|character: char| !character.is_ascii_alphabetic()).unwrap_or(0);
    let name = text.get(..end).unwrap_or_default();
    SHAPES.iter().any(|shape| name.eq_ignore_ascii_case(shape))
        && (text.contains('(') || text.ends_with(" EMPTY"))
}

impl Kind {
    /// Returns whether values are compared by their [`rank`] instead of as text.
    pub(crate) const fn has_ranks(self) -> bool {
        matches!(self, Self::Number | Self::Date | Self::Boolean)
    }
}

/// Returns the sort key of a number, date or boolean, or `None` if the text is not of that kind.
pub(crate) fn rank(text: &str, kind: Kind, writing: Writing) -> Option<f64> {
    match kind {
        // Adding zero makes -0 equal to 0 in a total order.
        Kind::Number => number::value(text, writing.decimal_comma).map(|value| value + 0.0),
        #[expect(clippy::cast_precision_loss, reason = "53 bits hold the seconds of all history")]
        Kind::Date => date::value(text, writing.month_first).map(|seconds| seconds as f64),
        Kind::Boolean => {
            boolean(text).or_else(|| short_boolean(text)).map(|value| f64::from(u8::from(value)))
        }
        Kind::Text | Kind::Code | Kind::Geometry => None,
    }
}

/// Parses the short forms of yes and no, which count only in a column known to be boolean.
pub(crate) fn short_boolean(text: &str) -> Option<bool> {
    match trim(text) {
        "1" | "J" | "j" | "Y" | "y" | "T" | "t" => Some(true),
        "0" | "N" | "n" | "F" | "f" => Some(false),
        _ => None,
    }
}
