//! Decides whether the cells of a table have shown all of a delimited file, so that the second
//! pass can be left out.
//!
//! That pass splits lines by simpler rules than the reader, and judges no number again. It can find
//! something only in the table's [`Leftovers`], or in the few ways that this module tests for.
//!
//! Invariant: the second pass is left out only if it would add no finding and no warning.

use memchr::memmem;

use super::lines::{Lines, ends_inside_number};
use super::tally::{CellNumbers, Field, Tally};
use super::walk::{is_encoded, is_readable};
use crate::limits::HEAD_ROWS;
use crate::model::column::{Column, Values};
use crate::model::leftovers::Leftovers;
use crate::model::table::Table;
use crate::read::is_delimited;
use crate::text::kind::Kind;

/// Returns whether nothing in a file's text is left to search. `numbers` are those in its tables.
pub(super) fn is_enough(tables: &[Table], numbers: &CellNumbers) -> bool {
    let [table] = tables else { return false };
    let leftovers = &table.leftovers;
    if !leftovers.is_complete || !is_plain_text(&leftovers.beginning) || numbers.has_number_in_url {
        return false;
    }

    let mut dictionaries =
        table.columns.iter().map(|column| &column.values).chain([&leftovers.cells]);
    !table.columns.iter().any(has_rewritten_cells)
        && !dictionaries.any(has_content_across_cells)
        && !has_unjudged_number(table, numbers)
}

/// Returns whether reading the file again without its schema would give the same cells under the
/// same names.
pub(super) fn is_as_inferred(table: &Table) -> bool {
    let is_unchanged = |column: &Column| {
        column.header.is_none() && column.kind() != Kind::Geometry && !has_rewritten_cells(column)
    };
    // A schema may state that backslashes are escapes.
    let has_backslash = table.leftovers.lines.contains('\\');
    table.leftovers.is_layout_inferred && !has_backslash && table.columns.iter().all(is_unchanged)
}

/// Returns whether the second pass would search a file that begins like this line by line.
fn is_plain_text(beginning: &str) -> bool {
    is_delimited(beginning.as_bytes(), beginning)
        && is_readable(beginning)
        && !is_encoded(beginning.trim_start())
}

fn has_rewritten_cells(column: &Column) -> bool {
    column.meaning().convention.is_some()
}

/// Returns whether some cells may have a part of a data URL, or of a number that is wrapped at its dash.
fn has_content_across_cells(cells: &Values) -> bool {
    mentions_base64(&cells.text) || cells.iter().any(ends_inside_number)
}

fn mentions_base64(text: &str) -> bool {
    memmem::find(text.as_bytes(), b"base64").is_some()
}

/// Returns whether the second pass might judge a valid number that the cells have not settled.
fn has_unjudged_number(table: &Table, numbers: &CellNumbers) -> bool {
    let Leftovers { beginning, delimiter, lines: leftover_lines, cells, .. } = &table.leftovers;
    let judged = numbers.judged_valid();
    let mut tally = Tally::after(&judged, true);

    // With another delimiter or a heading such as `Pnr`, it sees the table's own cells differently.
    let mut lines = Lines::new(beginning);
    lines.search(first_lines(beginning), true, &mut tally);
    if !lines.splits_at(*delimiter) || lines.has_person_heading() {
        return true;
    }

    // The line that continues a wrapped number may not be among the leftovers.
    if mentions_base64(leftover_lines) || leftover_lines.split(['\r', '\n']).any(ends_inside_number)
    {
        return true;
    }
    lines.search(leftover_lines, true, &mut tally);

    // The first pass skips geometries.
    let geometries = table.columns.iter().filter(|column| column.kind() == Kind::Geometry);
    for cell in cells.iter().chain(geometries.flat_map(Column::different)) {
        tally.add(cell, Field::default(), 0);
    }
    tally.has_valid_number
}

/// Returns the lines in which the second pass looks for headings.
fn first_lines(text: &str) -> &str {
    let end = text.match_indices(['\r', '\n']).nth(HEAD_ROWS).map_or(text.len(), |(at, _)| at);
    text.get(..end).unwrap_or(text)
}

#[cfg(test)]
mod tests;
