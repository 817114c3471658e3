//! A CSV writer (RFC 4180, UTF-8).
//!
//! Invariants: every row has as many cells as the header row, and no cell can run as a formula in a
//! spreadsheet ([`spreadsheet_field`]).

use axum::http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use axum::response::{IntoResponse as _, Response};
use dela_catalogue::language::Language;
use dela_tables::spreadsheet_field;

/// The media type of CSV with a header row.
pub(crate) const MEDIA_TYPE: &str = "text/csv; charset=utf-8; header=present";

/// A table that is being written.
#[derive(Debug)]
pub struct Table {
    text: String,
    delimiter: char,
    /// Whether the current row already has a cell.
    begun: bool,
}

impl Table {
    /// Starts a table with its header row.
    pub fn new(columns: &[&str]) -> Self {
        Self::separated_by(',', columns)
    }

    /// Starts a table with the delimiter that spreadsheet programs expect in a language.
    pub(crate) fn for_spreadsheet(language: Language, columns: &[&str]) -> Self {
        Self::separated_by(if language == Language::Swedish { ';' } else { ',' }, columns)
    }

    pub(crate) fn separated_by(delimiter: char, columns: &[&str]) -> Self {
        let mut table = Self { text: String::new(), delimiter, begun: false };
        for column in columns {
            table.text(column);
        }
        table
    }

    /// Starts a row.
    pub fn row(&mut self) -> &mut Self {
        self.text.push_str("\r\n");
        self.begun = false;
        self
    }

    /// Adds a text cell, which is escaped so that it cannot run as a formula.
    pub fn text(&mut self, text: &str) -> &mut Self {
        self.cell(&spreadsheet_field(text, self.delimiter))
    }

    /// Adds a cell with a number.
    pub fn number(&mut self, number: u64) -> &mut Self {
        self.cell(&number.to_string())
    }

    /// Adds a cell with a number, or an empty cell for `None`.
    pub(crate) fn optional(&mut self, number: Option<u64>) -> &mut Self {
        self.cell(&number.map_or_default(|number| number.to_string()))
    }

    /// Adds a cell with a number that may be negative, or an empty cell for `None`.
    pub(crate) fn signed(&mut self, number: Option<i64>) -> &mut Self {
        self.cell(&number.map_or_default(|number| number.to_string()))
    }

    /// Adds a cell with a number, rounded to one decimal place.
    pub fn decimal(&mut self, number: f64) -> &mut Self {
        self.cell(&format!("{number:.1}"))
    }

    /// Returns the number of bytes written so far.
    pub(crate) const fn len(&self) -> usize {
        self.text.len()
    }

    /// Ends the table.
    pub fn into_string(mut self) -> String {
        self.text.push_str("\r\n");
        self.text
    }

    /// Ends the table as a file to save. Its name must be plain ASCII.
    pub(crate) fn into_download(self, name: &str) -> Response {
        let disposition = format!("attachment; filename=\"{name}\"");
        let headers = [(CONTENT_TYPE, MEDIA_TYPE.to_owned()), (CONTENT_DISPOSITION, disposition)];
        // Excel reads UTF-8 only after a byte order mark.
        (headers, format!("\u{feff}{}", self.into_string())).into_response()
    }

    fn cell(&mut self, field: &str) -> &mut Self {
        if self.begun {
            self.text.push(self.delimiter);
        }
        self.text.push_str(field);
        self.begun = true;
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Parses CSV according to RFC 4180.
    fn read(text: &str) -> Vec<Vec<String>> {
        let mut rows = Vec::new();
        let mut row = Vec::new();
        let mut cell = String::new();
        let mut quoted = false;
        let mut chars = text.chars().peekable();
        while let Some(c) = chars.next() {
            match (quoted, c) {
                (true, '"') if chars.peek() == Some(&'"') => {
                    chars.next();
                    cell.push('"');
                }
                (_, '"') => quoted = !quoted,
                (false, ',') => row.push(core::mem::take(&mut cell)),
                (false, '\r') if chars.peek() == Some(&'\n') => {
                    chars.next();
                    row.push(core::mem::take(&mut cell));
                    rows.push(core::mem::take(&mut row));
                }
                (_, c) => cell.push(c),
            }
        }
        assert!(!quoted && row.is_empty() && cell.is_empty(), "{text}");
        rows
    }

    fn write_and_read_cell(text: &str) -> String {
        let mut table = Table::new(&["a", "b"]);
        table.row();
        table.text(text);
        table.number(7);
        let rows = read(&table.into_string());
        assert_eq!(rows.len(), 2);
        assert_eq!(rows[0], ["a", "b"]);
        assert_eq!(rows[1].len(), 2, "{text}");
        assert_eq!(rows[1][1], "7");
        rows[1][0].clone()
    }

    #[test]
    fn cells_round_trip() {
        for text in ["", "CC0 1.0", "a, b", "\"citat\"", "rad\r\nrad", "rad\nrad", "å \u{1f5fa}"] {
            assert_eq!(write_and_read_cell(text), text);
        }
    }

    #[test]
    fn no_cell_is_a_formula() {
        for text in [
            "=1+1",
            "=HYPERLINK(\"https://evil.example/\",\"x\")",
            "+46",
            "-1+1",
            "@SUM(A1)",
            "\t=1",
            "\r=1",
            "  =1",
            "\n=1",
        ] {
            assert_eq!(write_and_read_cell(text), format!("'{text}"));
        }
    }

    #[test]
    fn a_sign_inside_a_text_or_before_a_plain_number_is_not_escaped() {
        assert_eq!(write_and_read_cell("SE-2021"), "SE-2021");
        assert_eq!(write_and_read_cell("-1"), "-1");
    }

    #[test]
    fn a_missing_number_is_an_empty_cell() {
        let mut table = Table::new(&["a", "b", "c"]);
        table.row();
        table.optional(None);
        table.optional(Some(0));
        table.decimal(187.25);
        assert_eq!(table.into_string(), "a,b,c\r\n,0,187.2\r\n");
    }
}
