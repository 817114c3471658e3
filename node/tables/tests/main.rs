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

use dela_tables::{Column, Hint, Table, read};

/// Reads a file that has tables.
fn tables(bytes: &[u8]) -> Vec<Table> {
    read(bytes, Hint::default()).unwrap_or_else(|error| panic!("{error}"))
}

/// Reads the first table of a text file.
fn first_table(text: &str) -> Table {
    tables(text.as_bytes()).remove(0)
}

/// Returns the codes of a table's warnings.
fn warning_codes(table: &Table) -> Vec<&str> {
    table.warnings().iter().map(|warning| warning.code.as_str()).collect()
}

/// Shows a table as lines: its title, the names of its columns, its rows.
fn shown(table: &Table) -> Vec<String> {
    let title = table.title().unwrap_or("-").to_owned();
    let names = table.columns().iter().map(Column::key).collect::<Vec<_>>().join("|");
    let rows = (0..table.rows()).map(|row| table.row(row).collect::<Vec<_>>().join("|"));
    [title, names].into_iter().chain(rows).collect()
}
