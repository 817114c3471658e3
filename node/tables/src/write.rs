//! Writes rows as standard CSV, CSV for Swedish spreadsheets, or JSON. [`Export`] writes a whole
//! result in chunks, also as Parquet and GeoJSON.
//!
//! Invariant: every value is written exactly as stored, except that numbers use the output format's
//! decimal mark and have no thousands separators or unit. Percentages, odd cells and markers for
//! missing values are written unchanged. The typed formats are the exception.
//!
//! CSV for spreadsheets also prefixes an apostrophe to text that would run as a formula. Standard
//! CSV does not, because a program would read the apostrophe as part of the value.
//!
//! The `csv` crate is not used. It cannot be told to quote one field that its own rule leaves bare,
//! which a formula behind another delimiter needs (`a,=1` between semicolons), and it scans every
//! cell, whereas an export formats each distinct value of a batch once.

mod csv_field;
mod export;
mod geojson;
mod parquet;
#[cfg(test)]
mod tests;
mod text;
pub(crate) mod typed;
mod typed_text;

use std::borrow::Cow;
use std::io::{self, Write};

use crate::model::column::Column;
use crate::model::value::Value;
use crate::query::Page;
use crate::store::field::Field;

pub use csv_field::{csv_field, spreadsheet_field};
pub use export::{Export, ExportFormat, check_export_size, check_text_size};
pub use typed::{decimal_to_float, export_type};
pub use typed_text::write_typed_json;

/// A variant of CSV.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Csv {
    /// `,` between cells and a decimal point: RFC 4180, for programs.
    Comma,
    /// `;` between cells, a decimal comma and a UTF-8 byte order mark, which Swedish Excel opens
    /// correctly. Formulas are always escaped.
    Semicolon,
    /// Tabs between cells and a decimal point.
    Tab,
}

/// Returns a cell as a plain number. A percentage is not converted, because 12 % would become 12.
fn plain(column: &Column, value: &str) -> Option<String> {
    if column.notation.is_percent { None } else { column.plain_number(value) }
}

/// Returns a cell as standard CSV has it, before quoting: a plain number, or its own text.
pub fn plain_cell<'a>(column: &Column, value: &'a str) -> Cow<'a, str> {
    plain(column, value).map_or(Cow::Borrowed(value), Cow::Owned)
}

impl Csv {
    const fn delimiter(self) -> char {
        match self {
            Self::Comma => ',',
            Self::Semicolon => ';',
            Self::Tab => '\t',
        }
    }
}

/// Writes rows as CSV, below the names of their columns.
pub fn write_csv(page: &Page<'_>, form: Csv, out: &mut impl Write) -> io::Result<()> {
    Dialect::of(form).write_table(page, out)
}

/// Writes rows as [`write_csv`] does, and escapes cells and column names that a spreadsheet
/// would run as a formula.
pub fn write_spreadsheet_csv(page: &Page<'_>, form: Csv, out: &mut impl Write) -> io::Result<()> {
    Dialect { form, escapes_formulas: true }.write_table(page, out)
}

/// Writes rows as CSV without a header. With `are_numbered`, each begins with its number in the
/// table, from 1.
pub fn write_csv_rows(
    page: &Page<'_>,
    form: Csv,
    are_numbered: bool,
    out: &mut impl Write,
) -> io::Result<()> {
    Dialect::of(form).write_rows(page, are_numbered, out)
}

/// The options of one CSV output.
#[derive(Debug, Clone, Copy)]
struct Dialect {
    form: Csv,
    escapes_formulas: bool,
}

impl Dialect {
    fn of(form: Csv) -> Self {
        Self { form, escapes_formulas: form == Csv::Semicolon }
    }

    fn write_table(self, page: &Page<'_>, out: &mut impl Write) -> io::Result<()> {
        self.write_header(page.columns(), out)?;
        self.write_rows(page, false, out)
    }

    fn write_header<'c>(
        self,
        columns: impl Iterator<Item = &'c Column>,
        out: &mut impl Write,
    ) -> io::Result<()> {
        if self.form == Csv::Semicolon {
            // Excel needs the byte order mark to recognise UTF-8.
            out.write_all("\u{feff}".as_bytes())?;
        }
        for (index, column) in columns.enumerate() {
            if index > 0 {
                self.write_delimiter(out)?;
            }
            out.write_all(self.text_field(column.key()).as_bytes())?;
        }
        out.write_all(b"\r\n")
    }

    fn write_rows(
        self,
        page: &Page<'_>,
        are_numbered: bool,
        out: &mut impl Write,
    ) -> io::Result<()> {
        let columns: Vec<&Column> = page.columns().collect();
        let is_alone_on_line = columns.len() == 1 && !are_numbered;
        for (row, place) in page.rows().zip(page.places()) {
            if are_numbered {
                write!(out, "{}", u64::from(*place) + 1)?;
            }
            for (index, (value, column)) in row.zip(&columns).enumerate() {
                if index > 0 || are_numbered {
                    self.write_delimiter(out)?;
                }
                let field = self.field(column, value, is_alone_on_line);
                out.write_all(field.as_bytes())?;
            }
            out.write_all(b"\r\n")?;
        }
        Ok(())
    }

    /// Returns a cell as a field. `is_alone` is true if it is the only one on its line.
    fn field<'a>(self, column: &Column, value: &'a str, is_alone: bool) -> Cow<'a, str> {
        match plain(column, value) {
            Some(number) if self.form == Csv::Semicolon => number.replace('.', ",").into(),
            Some(number) => Cow::Owned(number),
            // Readers would skip an empty line.
            None if is_alone && value.is_empty() => "\"\"".into(),
            None if is_percentage(column, value) => csv_field(value, self.form.delimiter()),
            None => self.text_field(value),
        }
    }

    /// Like [`Self::field`], for the cell's value in the type of its column.
    fn typed_field(self, field: &Field, cell: &str, is_alone: bool) -> String {
        let text = typed_text::typed_text(field, cell);
        let is_number =
            matches!(field.value(cell), Value::Integer(_) | Value::Decimal(_) | Value::Float(_));
        match self.form {
            Csv::Semicolon if is_number => text.replace('.', ","),
            _ if is_number => text.into_owned(),
            _ if is_alone && text.is_empty() => "\"\"".to_owned(),
            _ => self.text_field(&text).into_owned(),
        }
    }

    fn write_delimiter(self, out: &mut impl Write) -> io::Result<()> {
        out.write_all(self.form.delimiter().encode_utf8(&mut [0; 4]).as_bytes())
    }

    fn text_field(self, text: &str) -> Cow<'_, str> {
        if self.escapes_formulas {
            spreadsheet_field(text, self.form.delimiter())
        } else {
            csv_field(text, self.form.delimiter())
        }
    }
}

/// Returns whether a value is a percentage in a column of numbers, such as `+2,5 %`.
fn is_percentage(column: &Column, value: &str) -> bool {
    column.notation.is_percent && column.plain_number(value).is_some()
}

/// Writes rows as a JSON list of objects.
pub fn write_json(page: &Page<'_>, out: &mut impl Write) -> io::Result<()> {
    out.write_all(b"[")?;
    write_objects(page, ",\n", out)?;
    out.write_all(b"]\n")
}

/// Writes rows as JSON, one object a line.
pub fn write_json_lines(page: &Page<'_>, out: &mut impl Write) -> io::Result<()> {
    write_objects(page, "\n", out)?;
    out.write_all(if page.places().is_empty() { b"" } else { b"\n" })
}

fn write_objects(page: &Page<'_>, separator: &str, out: &mut impl Write) -> io::Result<()> {
    let columns: Vec<&Column> = page.columns().collect();
    let keys = columns.iter().map(|column| serde_json::to_string(column.key()));
    let keys = keys.collect::<Result<Vec<String>, _>>()?;
    for (index, row) in page.rows().enumerate() {
        out.write_all(if index > 0 { separator } else { "" }.as_bytes())?;
        out.write_all(b"{")?;
        for (index, ((value, column), key)) in row.zip(&columns).zip(&keys).enumerate() {
            write!(out, "{}{key}:", if index > 0 { "," } else { "" })?;
            write_json_value(column, value, out)?;
        }
        out.write_all(b"}")?;
    }
    Ok(())
}

/// Writes a value of a column as JSON: a number, a text, or `null` where there is none.
pub fn write_json_value(column: &Column, value: &str, out: &mut impl Write) -> io::Result<()> {
    match plain(column, value) {
        Some(number) => out.write_all(number.as_bytes()),
        None if value.is_empty() => out.write_all(b"null"),
        None => Ok(serde_json::to_writer(out, value)?),
    }
}
