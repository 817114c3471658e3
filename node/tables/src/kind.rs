//! Infers the type of a column: number, date, code or text.
//!
//! Invariants: the type is inferred from all rows, and affects only sorting and filtering, never
//! the values. A value that could be an identifier is treated as one: `0164` never becomes 164.

use serde::{Deserialize, Serialize};

use crate::sentence::{beginning, trim};
use crate::{date, number};

/// What the values of a column are.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    /// Words, or anything that was in doubt.
    Text,
    /// Amounts, which can be compared and summed.
    Number,
    /// Days, moments or periods.
    Date,
    /// Yes or no.
    Boolean,
    /// Digits that name something, such as `0164`: not to be summed.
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

/// Words where a value is missing, in columns of numbers and dates.
const MISSING: [&str; 10] =
    ["NA", "N/A", "n/a", "#N/A", "NULL", "null", "NaN", "nan", "saknas", "uppgift saknas"];

/// Returns whether a text stands for a missing value: a word for that, only the dots, dashes
/// and stars of official statistics, or an error of a workbook in any language (`#N/A`,
/// `#DIV/0!`, `#SAKNAS!`, `####`).
pub(crate) fn is_missing(text: &str) -> bool {
    let text = trim(text);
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

fn boolean(text: &str) -> Option<bool> {
    let text = trim(text);
    let found = BOOLEANS.iter().find(|(word, _)| text.eq_ignore_ascii_case(word));
    found.map(|(_, value)| *value)
}

/// Returns whether a value is a place: well-known text, or a geometry of GeoJSON.
fn is_geometry(text: &str) -> bool {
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
        let beginning = beginning(text, 200);
        return text.contains("\"coordinates\"") && beginning.contains("\"type\"")
            || text.contains("\"geometries\"");
    }
    let text = match text.split_once(';') {
        Some((system, shape)) if system.starts_with("SRID=") => shape,
        _ => text,
    };
    let end = text.find(|character: char| !character.is_ascii_alphabetic()).unwrap_or(0);
    let name = text.get(..end).unwrap_or_default();
    text.contains(['(']) && SHAPES.iter().any(|shape| name.eq_ignore_ascii_case(shape))
}

/// Returns by what a value is sorted and compared, if its column has an order of
/// amounts and it is one.
pub(crate) fn rank(text: &str, kind: Kind, writing: Writing) -> Option<f64> {
    match kind {
        Kind::Number => number::value(text, writing.decimal_comma),
        #[expect(clippy::cast_precision_loss, reason = "53 bits hold the seconds of all history")]
        Kind::Date => date::value(text, writing.month_first).map(|seconds| seconds as f64),
        Kind::Boolean => boolean(text).map(|value| f64::from(u8::from(value))),
        Kind::Text | Kind::Code | Kind::Geometry => None,
    }
}

/// How many rows have values of each kind.
#[derive(Debug, Default)]
pub(crate) struct Tally {
    /// Rows with a value.
    rows: usize,
    with_comma: usize,
    with_point: usize,
    numbers: usize,
    /// Rows whose comma may be a decimal mark or between thousands.
    doubtful: usize,
    days_first: usize,
    months_first: usize,
    booleans: usize,
    geometries: usize,
    seasons: usize,
    codes: usize,
    pub(crate) percents: usize,
    /// The first value that is no number.
    other: Option<String>,
}

impl Tally {
    /// Counts a value that stands in so many rows.
    pub(crate) fn add(&mut self, text: &str, rows: usize) {
        if is_missing(text) {
            return;
        }
        self.rows += rows;
        let begins = text.trim_start().chars().next().unwrap_or(' ');
        if begins.is_alphabetic() || begins == '{' {
            let count = |holds: bool| if holds { rows } else { 0 };
            self.booleans += count(boolean(text).is_some());
            self.geometries += count(is_geometry(text));
            self.note_other(text);
            return;
        }
        let with_comma = number::value(text, true).is_some();
        let has_mark = text.contains([',', '.']);
        let with_point = if has_mark { number::value(text, false).is_some() } else { with_comma };
        self.with_comma += if with_comma { rows } else { 0 };
        self.with_point += if with_point { rows } else { 0 };
        if with_comma && with_point && text.contains(',') {
            self.doubtful += rows;
        }
        if with_comma || with_point {
            self.numbers += rows;
            self.percents += if text.trim_end().ends_with('%') { rows } else { 0 };
            self.codes += if number::is_code(text) { rows } else { 0 };
        } else {
            self.note_other(text);
        }
        if begins.is_ascii_digit() {
            self.seasons += if is_season(trim(text)) { rows } else { 0 };
            let days_first = date::value(text, false).is_some();
            let has_choice = text.contains(['/', '.', '-']);
            let months_first =
                if has_choice { date::value(text, true).is_some() } else { days_first };
            self.days_first += if days_first { rows } else { 0 };
            self.months_first += if months_first { rows } else { 0 };
        }
    }

    fn note_other(&mut self, text: &str) {
        if self.other.is_none() {
            self.other = Some(text.to_owned());
        }
    }

    /// Says what the column has. `comma` says what a comma is where the column itself
    /// leaves it open.
    pub(crate) fn kind(&self, name: &str, comma: bool) -> (Kind, Writing) {
        let all = |count: usize| self.rows > 0 && count == self.rows;
        let month_first = !all(self.days_first) && all(self.months_first);
        let decimal_comma = if all(self.with_comma) && all(self.with_point) {
            self.doubtful > 0 && comma
        } else {
            all(self.with_comma)
        };
        let kind = if all(self.seasons) {
            Kind::Text
        } else if all(self.days_first) || month_first {
            Kind::Date
        } else if (all(self.with_comma) || all(self.with_point))
            // 0,5 and 50 % in one column cannot be compared.
            && (self.percents == 0 || all(self.percents))
        {
            let names = self.codes > 0 || (self.percents == 0 && names_codes(name));
            if names { Kind::Code } else { Kind::Number }
        } else if all(self.booleans) {
            Kind::Boolean
        } else if all(self.geometries) {
            Kind::Geometry
        } else {
            Kind::Text
        };
        (kind, Writing { decimal_comma, month_first })
    }

    /// Returns whether all values are numbers that cannot be compared: some have a decimal
    /// comma and others a point, or some are parts of a hundred.
    pub(crate) fn is_mixed(&self) -> bool {
        self.rows > 0 && self.numbers == self.rows
    }

    /// Returns how many rows keep a column from being one of numbers, and the first of
    /// them, if they are few enough to be slips.
    pub(crate) fn slips(&self, name: &str) -> Option<(usize, &str)> {
        let numbers = self.with_comma.max(self.with_point);
        let others = self.rows - numbers;
        let has_amounts = self.codes == 0 && !names_codes(name);
        let are_few = others > 0 && others * 20 <= self.rows && has_amounts;
        let other = self.other.as_deref()?;
        are_few.then_some((others, other))
    }
}

/// Returns whether a text such as `2010-11` may be two years instead of a month.
fn is_season(text: &str) -> bool {
    let Some((year, next)) = text.split_once('-') else { return false };
    let [first, second] = [year, next].map(|year| year.parse::<u32>().ok());
    let follows = first.zip(second).is_some_and(|(year, next)| (year + 1) % 100 == next);
    follows && year.len() == 4 && next.len() == 2
}

/// Returns whether a column's name says that its digits are names: `Kommunkod`, `Postnr`,
/// `station_id`, `Organisationsnummer för köpare`.
fn names_codes(name: &str) -> bool {
    const ENDS: [&str; 5] = ["kod", "code", "nr", "nummer", "zip"];
    const BEGINNINGS: [&str; 3] = ["codic", "codig", "códig"];
    let name = name.to_lowercase();
    let mut words = name.split(|character: char| !character.is_alphanumeric());
    words.any(|word| {
        word == "id"
            || ENDS.iter().any(|end| word.ends_with(end))
            || BEGINNINGS.iter().any(|begin| word.starts_with(begin))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn kind(name: &str, values: &[&str]) -> Kind {
        let mut tally = Tally::default();
        for value in values {
            tally.add(value, 1);
        }
        tally.kind(name, true).0
    }

    #[test]
    fn a_kind_holds_for_all_values() {
        assert_eq!(kind("Antal", &["1 234", "5,5", "..", ""]), Kind::Number);
        assert_eq!(kind("Kommun", &["1480", "0114"]), Kind::Code);
        assert_eq!(kind("Kommunkod", &["1480", "1481"]), Kind::Code);
        assert_eq!(kind("SNI-kod", &["62.010", "47.111"]), Kind::Code);
        assert_eq!(kind("Näring", &["62.010", "01.110"]), Kind::Code);
        assert_eq!(kind("Kvot", &["1,5", "#DIVISION/0!", "#N/A", "####"]), Kind::Number);
        assert_eq!(kind("Andel", &["12 %", "0,5"]), Kind::Text);
        assert_eq!(kind("Organisationsnummer för köpare", &["1", "2"]), Kind::Code);
        assert_eq!(kind("station_id", &["1", "2"]), Kind::Code);
        assert_eq!(kind("CodiceIstat", &["6003", "6004"]), Kind::Code);
        assert_eq!(kind("Wind direction (code)", &["1", "2"]), Kind::Code);
        assert_eq!(kind("Period", &["2010-11", "2011-12"]), Kind::Text);
        assert_eq!(kind("Period", &["2010-10", "2010-11"]), Kind::Date);
        assert_eq!(kind("Framtid", &["1", "2"]), Kind::Number);
        assert_eq!(kind("Dag", &["2024-01-31", "20240201"]), Kind::Date);
        assert_eq!(kind("Klar", &["Ja", "NEJ", ""]), Kind::Boolean);
        assert_eq!(kind("Plats", &["POINT (13.1 55.6)", "Polygon((0 0,1 1))"]), Kind::Geometry);
        assert_eq!(kind("Plats", &["Pointe (norr)"]), Kind::Text);
        assert_eq!(kind("Antal", &["1", "2", "två"]), Kind::Text);
        assert_eq!(kind("Tom", &["", ".."]), Kind::Text);
    }

    #[test]
    fn the_column_says_what_a_comma_is_and_else_its_file() {
        let writing = |values: &[&str], comma| {
            let mut tally = Tally::default();
            for value in values {
                tally.add(value, 1);
            }
            tally.kind("", comma).1.decimal_comma
        };
        assert!(writing(&["2,666", "4,5"], false));
        assert!(!writing(&["2,666", "1,234,567"], true));
        assert!(writing(&["2,666", "498"], true));
        assert!(!writing(&["2,666", "498"], false));
        assert!(!writing(&["2.666", "498"], true));
    }
}
