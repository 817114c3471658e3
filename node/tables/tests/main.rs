//! Integration tests of `dela-tables`, with the quirks of the files that agencies share.

#![cfg(test)]

mod archives;
mod calamine_cells;
mod chart_subjects;
mod charts;
mod column_types;
mod contracts;
mod dialects;
mod differences;
mod exchange;
mod figures;
mod files;
mod formats;
#[cfg(feature = "fuzz")]
mod fuzz;
mod groups;
mod layouts;
mod lists;
mod old_workbooks;
mod paging;
mod privacy;
mod questions;
mod rectangles;
mod redaction;
mod residues;
mod schemas;
mod shapes;
mod specifications;
mod stored;
mod summaries;
mod timestamps;
mod totals;
mod traps;
mod workbooks;

use std::fmt::Debug;

use dela_tables::schema::{Status, TableSchema};
use dela_tables::{Column, Hint, Kind, Table, Warning, read, read_with};

const NO_WARNINGS: [&str; 0] = [];

/// Reads the tables of a file by inference.
fn read_tables(file: &(impl AsRef<[u8]> + ?Sized)) -> Vec<Table> {
    read(file.as_ref(), Hint::default()).unwrap_or_else(|error| panic!("{error}"))
}

/// Reads the first table of a file by inference.
fn read_table(file: &(impl AsRef<[u8]> + ?Sized)) -> Table {
    read_tables(file).remove(0)
}

/// Reads the first table of a file by a schema.
fn read_with_schema(file: &(impl AsRef<[u8]> + ?Sized), schema: TableSchema) -> Table {
    read_with(file.as_ref(), Hint::default(), &[schema]).unwrap().remove(0)
}

fn read_with_json_schema(file: &(impl AsRef<[u8]> + ?Sized), schema: serde_json::Value) -> Table {
    read_with_schema(file, serde_json::from_value(schema).unwrap())
}

/// Returns the schema of a table, as its publisher would confirm it unchanged.
fn confirmed_schema(table: &Table) -> TableSchema {
    let mut schema = table.schema();
    schema.status = Status::Confirmed;
    schema
}

/// Returns the message with which a file is refused.
#[track_caller]
fn read_error(file: &[u8]) -> String {
    read(file, Hint::default()).unwrap_err().to_string()
}

/// Returns the codes of a table's warnings.
fn warning_codes(table: &Table) -> Vec<&str> {
    codes_of(table.warnings())
}

fn codes_of(warnings: &[Warning]) -> Vec<&str> {
    warnings.iter().map(|warning| warning.code.as_str()).collect()
}

/// Returns each remedy of a warning as `parameter=value`.
fn advised_filters(warning: &Warning) -> Vec<String> {
    warning.remedies.iter().map(|remedy| format!("{}={}", remedy.parameter, remedy.value)).collect()
}

fn warning_messages(table: &Table) -> Vec<&str> {
    table.warnings().iter().map(|warning| warning.message.english.as_str()).collect()
}

/// Returns the sheet, archive member or list that each table comes from.
fn table_sources(tables: &[Table]) -> Vec<String> {
    tables.iter().map(|table| table.schema().source).collect()
}

fn column_keys(table: &Table) -> Vec<&str> {
    table.columns().iter().map(Column::key).collect()
}

fn column_kinds(table: &Table) -> Vec<Kind> {
    table.columns().iter().map(Column::kind).collect()
}

fn column_kind(table: &Table, key: &str) -> Kind {
    table.column(key).unwrap().kind()
}

fn column_values<'t>(table: &'t Table, key: &str) -> Vec<&'t str> {
    let column = table.column(key).unwrap();
    (0..table.rows()).map(|row| column.value(row)).collect()
}

/// Returns each row as its cells, separated by `|`.
fn data_rows(table: &Table) -> Vec<String> {
    (0..table.rows()).map(|row| table.row(row).collect::<Vec<_>>().join("|")).collect()
}

fn header_and_rows(table: &Table) -> Vec<String> {
    [vec![column_keys(table).join("|")], data_rows(table)].concat()
}

/// Returns a table as lines. The title is `-` if the table has none.
fn title_header_and_rows(table: &Table) -> Vec<String> {
    let title = table.title().unwrap_or("-").to_owned();
    [vec![title], header_and_rows(table)].concat()
}

#[track_caller]
fn assert_contains(text: &str, part: &str) {
    assert!(text.contains(part), "{text:?} does not contain {part:?}");
}

/// Checks that there is exactly one message, and that it contains `part`.
#[track_caller]
fn assert_single_message(messages: &[impl AsRef<str> + Debug], part: &str) {
    assert_eq!(messages.len(), 1, "{messages:?}");
    assert_contains(messages[0].as_ref(), part);
}

#[track_caller]
fn assert_has_note(table: &Table, part: &str) {
    let notes = table.notes();
    assert!(notes.iter().any(|note| note.english.contains(part)), "{part:?} is not in {notes:?}");
}

#[track_caller]
fn assert_has_warning(table: &Table, code: &str) {
    let codes = warning_codes(table);
    assert!(codes.contains(&code), "{code} is not among {codes:?} for {:?}", column_keys(table));
}

#[track_caller]
fn assert_lacks_warning(table: &Table, code: &str) {
    assert!(!warning_codes(table).contains(&code), "{code} for {:?}", header_and_rows(table));
}
