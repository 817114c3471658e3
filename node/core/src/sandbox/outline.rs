//! Makes the outlines of tables that are signed with an edition: column names and first rows.

use dela_protocol::edition::{ColumnOutline, TableOutline};
use dela_tables::{Column, Table};

/// The number of rows of a table that are signed with its edition.
pub(super) const FIRST_ROWS: usize = 10;

/// The maximum size of a file's outlines, so that one record has room for those of 64 files.
pub(super) const OUTLINE_BYTES_MAX: usize = 6 * 1024;

/// The maximum number of characters that are signed of a value, name or description.
const CELL_CHARS_MAX: usize = 120;

/// The maximum number of tables per file that get an outline.
const OUTLINES_MAX: usize = 8;

/// Returns the outlines of a file's tables, as many as fit.
pub(super) fn outlines(tables: &[Table]) -> Vec<TableOutline> {
    let mut room = OUTLINE_BYTES_MAX;
    let mut outlines = Vec::new();
    for table in tables.iter().take(OUTLINES_MAX) {
        let outline = outline(table, room);
        let bytes = bytes_of(&outline);
        if bytes > room {
            break;
        }
        room -= bytes;
        outlines.push(outline);
    }
    outlines
}

pub(super) fn bytes_of(outline: &TableOutline) -> usize {
    let columns = outline.columns.iter().map(|column| {
        column.name.len() + column.kind.len() + column.unit.len() + column.description.len()
    });
    let cells = outline.first_rows.iter().flatten().map(String::len);
    outline.title.len() + columns.sum::<usize>() + cells.sum::<usize>()
}

fn outline(table: &Table, room_bytes: usize) -> TableOutline {
    let mut outline = TableOutline {
        title: shorten(table.title().unwrap_or_default()),
        rows: u64::try_from(table.rows()).unwrap_or(u64::MAX),
        columns: Vec::new(),
        first_rows: Vec::new(),
    };

    // Half of the space is reserved for rows, so a wide table lists only its first columns.
    let mut used_bytes = outline.title.len();
    for column in table.columns().iter().map(column_outline) {
        used_bytes += column.name.len() + column.kind.len() + column.unit.len();
        used_bytes += column.description.len();
        if used_bytes > room_bytes / 2 {
            break;
        }
        outline.columns.push(column);
    }

    for row in 0..table.rows().min(FIRST_ROWS) {
        let cells: Vec<String> = table.row(row).take(outline.columns.len()).map(shorten).collect();
        used_bytes += cells.iter().map(String::len).sum::<usize>();
        if used_bytes > room_bytes {
            break;
        }
        outline.first_rows.push(cells);
    }
    outline
}

fn column_outline(column: &Column) -> ColumnOutline {
    ColumnOutline {
        name: shorten(column.key()),
        kind: kind_name(column).to_owned(),
        unit: shorten(column.unit().unwrap_or_default()),
        description: shorten(column.description().unwrap_or_default()),
    }
}

fn kind_name(column: &Column) -> &'static str {
    use dela_tables::Kind;
    match column.kind() {
        Kind::Text => "text",
        Kind::Number => "number",
        Kind::Date => "date",
        Kind::Boolean => "boolean",
        Kind::Code => "code",
        Kind::Geometry => "geometry",
    }
}

/// Trims a text, and truncates it with an ellipsis if it is too long.
pub(super) fn shorten(text: &str) -> String {
    let text = text.trim();
    match text.char_indices().nth(CELL_CHARS_MAX) {
        Some((end, _)) => format!("{}…", text.get(..end).unwrap_or_default()),
        None => text.to_owned(),
    }
}
