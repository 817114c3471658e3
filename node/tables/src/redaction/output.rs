//! Writes the remaining cells as delimited text or JSON, and chooses the format.
//!
//! Invariant: a cell keeps its text, so the publisher's schema reads it as it read the original.

use std::io::{self, Write};

use serde_json::value::RawValue;

use super::selection::{RedactedTable, header};
use super::workbook;
use crate::contract::profile::ends_with_newline;
use crate::model::column::Column;
use crate::model::table::Table;
use crate::read::collect::{Cell, FileFormat, RowWriter};
use crate::read::layout::{ABOVE, BELOW, lines_around};
use crate::schema::{Dialect, Status, TableSchema};
use crate::text::kind::Kind;
use crate::text::sentence::{Sentence, say};
use crate::write::csv_field;

/// How many bytes of rows are written at a time.
const CHUNK_BYTES: usize = 64 * 1024;

/// The format of a redacted file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Format {
    /// Delimited text, with the delimiter to use if the original has none.
    Text(char),
    Workbook,
    Json(FileFormat),
}

impl Format {
    pub(super) fn from_name(name: &str) -> Result<Self, Sentence> {
        match &*name.rsplit('.').next().unwrap_or_default().to_ascii_lowercase() {
            "csv" | "txt" => Ok(Self::Text(',')),
            "skv" => Ok(Self::Text(';')),
            "tsv" | "tab" => Ok(Self::Text('\t')),
            "xlsx" => Ok(Self::Workbook),
            "json" => Ok(Self::Json(FileFormat::Json)),
            "geojson" => Ok(Self::Json(FileFormat::GeoJson)),
            _ => Err(say(
                "En maskerad fil skrivs som .csv, .xlsx, .json eller .geojson. Publicera filen under ett \
                 sådant namn, så omvandlas den.",
                "A redacted file is written as .csv, .xlsx, .json or .geojson. Share the file under such \
                 a name, and it is converted.",
            )),
        }
    }

    pub(super) const fn media_type(self) -> &'static str {
        match self {
            Self::Text('\t') => "text/tab-separated-values",
            Self::Text(_) => "text/csv",
            Self::Workbook => "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
            Self::Json(FileFormat::GeoJson) => "application/geo+json",
            Self::Json(_) => "application/json",
        }
    }

    pub(super) fn check_fit(self, tables: &[RedactedTable<'_>]) -> Result<(), Sentence> {
        match self {
            Self::Workbook
                if tables.iter().any(|table| table.original.rows > workbook::ROWS_MAX) =>
            {
                Err(say(
                    "Tabellen har för många rader för en arbetsbok. Publicera den som .csv.",
                    "The table has too many rows for a workbook. Share it as .csv.",
                ))
            }
            Self::Text(_) | Self::Json(_) if tables.len() > 1 => Err(say(
                "Filen har flera tabeller. Utelämna alla utom en, eller publicera den som .xlsx.",
                "The file has several tables. Leave out all but one, or share it as .xlsx.",
            )),
            _ => Ok(()),
        }
    }

    /// Writes the file, and returns the source and dialect of each table. `ends` ends as the original.
    pub(super) fn write(
        self,
        tables: &[RedactedTable<'_>],
        ends: &[u8],
        out: &mut dyn Write,
    ) -> io::Result<Vec<TableSchema>> {
        match (self, tables) {
            (Self::Text(delimiter), [table]) => Ok(vec![write_text(table, delimiter, ends, out)?]),
            (Self::Json(format), [table]) => Ok(vec![write_json(table, format, out)?]),
            _ => workbook::write(tables, out),
        }
    }
}

/// Returns whether the lines above a table are all above its header, and so cannot be data.
fn has_plain_heading(table: &Table) -> bool {
    let Dialect { header_rows, unit_row, first_row, .. } = &table.dialect;
    let Some(header) = header_rows.iter().flatten().max() else { return false };
    let is_skipped =
        |number: usize| number > *header && Some(number) < *first_row && Some(number) != *unit_row;
    !table.head.iter().any(|row| is_skipped(row.number))
}

/// Returns the lines that are not copied. No rule applies to them, and they may be damaged rows.
pub(super) fn omitted_lines(table: &Table) -> Vec<&str> {
    let mut lines = lines_around(table, BELOW);
    if !has_plain_heading(table) {
        lines.extend(lines_around(table, ABOVE));
    }
    lines
}

/// Returns the lines above a table that are copied, because they often state the unit or the period.
pub(super) fn kept_lines<'t>(table: &RedactedTable<'t>) -> Vec<&'t str> {
    let original = table.original;
    if table.drops_outside || !has_plain_heading(original) {
        return Vec::new();
    }
    let title = if original.source.is_empty() { original.title() } else { None };
    title.into_iter().chain(lines_around(original, ABOVE)).collect()
}

/// Returns the rows before a table's data, and the dialect that describes them.
pub(super) fn heading<'t>(table: &'t RedactedTable<'_>) -> (Vec<Vec<&'t str>>, Dialect) {
    let original = table.original;
    let mut rows: Vec<_> = kept_lines(table).into_iter().map(|line| vec![line]).collect();
    let columns = table.columns();
    rows.push(columns.iter().map(|column| header(column.original)).collect());
    let mut dialect =
        Dialect { header_rows: Some(vec![rows.len()]), footer_rows: Some(0), ..Dialect::default() };
    let unit =
        |column: &'t Column| column.file_unit.as_deref().or(column.unit()).unwrap_or_default();
    let units: Vec<&str> = columns.iter().map(|column| unit(column.original)).collect();
    // Statistics files have their units beside the table. Other units are part of the cells.
    let states_units = original.dialect.unit_row.is_some()
        || (original.dialect.header_rows.is_none() && original.status != Status::Inferred);
    if states_units && units.iter().any(|unit| !unit.is_empty()) {
        rows.push(units);
        dialect.unit_row = Some(rows.len());
    }
    (rows, dialect)
}

/// Returns whether a typed format can store a cell as a number without changing its meaning.
pub(super) fn is_plain_number(column: &Column, text: &str) -> bool {
    column.notation.doubt.is_none() && column.plain_number(text).is_some_and(|plain| plain == text)
}

fn write_text(
    table: &RedactedTable<'_>,
    usual_delimiter: char,
    ends: &[u8],
    out: &mut dyn Write,
) -> io::Result<TableSchema> {
    let own_delimiter = table.original.dialect.delimiter;
    let delimiter = own_delimiter
        .filter(|mark| [',', ';', '\t', '|'].contains(mark))
        .unwrap_or(usual_delimiter);

    let (heading, mut dialect) = heading(table);
    // Swedish Excel, which expects semicolons, needs the mark to read UTF-8.
    let mut text = String::from(if delimiter == ';' { "\u{feff}" } else { "" });
    for row in heading {
        push_line(&mut text, row.into_iter(), delimiter);
    }

    let columns = table.columns();
    for row in table.rows() {
        if text.len() >= CHUNK_BYTES {
            out.write_all(text.as_bytes())?;
            text.clear();
        }
        push_line(&mut text, columns.iter().map(|column| column.cell(row)), delimiter);
    }

    // The contract takes a missing line break as a sign that the export was cut off.
    if own_delimiter.is_some() && ends_with_newline(ends) == Some(false) {
        text.pop();
    }
    out.write_all(text.as_bytes())?;

    dialect.encoding = Some("utf-8".to_owned());
    dialect.delimiter = (columns.len() > 1).then_some(delimiter);
    dialect.backslash_escapes = Some(false);
    Ok(TableSchema { dialect, ..TableSchema::default() })
}

fn push_line<'a>(text: &mut String, cells: impl Iterator<Item = &'a str>, delimiter: char) {
    for (index, cell) in cells.enumerate() {
        if index > 0 {
            text.push(delimiter);
        }
        text.push_str(&csv_field(cell, delimiter));
    }
    text.push('\n');
}

fn write_json(
    table: &RedactedTable<'_>,
    format: FileFormat,
    out: &mut dyn Write,
) -> io::Result<TableSchema> {
    let columns = table.columns();
    let mut spool = Vec::new();
    let mut writer = RowWriter::new(format, &mut spool);
    for row in table.rows() {
        writer.row(columns.iter().map(|column| {
            (header(column.original), json_cell(column.original, column.cell(row)))
        }))?;
    }
    let collected = writer.finish();
    collected.assemble(&mut spool.as_slice(), out)?;
    let is_features = collected.media_type() == Format::Json(FileFormat::GeoJson).media_type();
    Ok(TableSchema {
        source: if is_features { "features" } else { "" }.to_owned(),
        ..TableSchema::default()
    })
}

fn json_cell<'a>(column: &Column, text: &'a str) -> Cell<'a> {
    let parsed = || serde_json::from_str::<&RawValue>(text).ok();
    let is_geojson = column.kind == Kind::Geometry && column.values.text(0).starts_with('{');
    if is_geojson {
        let shape = if text.starts_with('{') { parsed() } else { None };
        return Cell::Geometry(shape.unwrap_or(RawValue::NULL).get(), column.heading.crs);
    }
    if text.is_empty() {
        return Cell::Json(RawValue::NULL);
    }
    let is_typed = is_plain_number(column, text)
        || (column.kind == Kind::Boolean && ["true", "false"].contains(&text));
    if is_typed && let Some(json) = parsed() { Cell::Json(json) } else { Cell::Text(text) }
}
