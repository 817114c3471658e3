//! The columns of a multi-file table, as the signed schemas of its files give them.

use dela_files::Instructions;
use dela_protocol::edition::{DataFile, Edition, TableOutline};
use dela_tables::schema::{ColumnSchema, TableSchema};
use dela_tables::specification::multi_file::{Alignment, Layout, SignedTable};

use super::cache::DatasetRef;
use super::tables::instructions;
use crate::query::{Index, IndexError};

/// Derives the layout of some files of a table. `renamed` are the table's joined columns. Reads the disk.
pub(crate) fn layout_of(
    index: &Index,
    named: DatasetRef,
    files: &[&DataFile],
    renamed: &[(String, String)],
) -> Result<Layout, IndexError> {
    let mut tables = Vec::new();
    for file in files {
        tables.push(match file.newest() {
            Some(edition) => {
                signed_tables(file, edition, &instructions(index, named, &file.name, edition)?)
            }
            None => Vec::new(),
        });
    }
    Ok(Layout::of(&tables, renamed))
}

/// Returns the sheets that a layout takes from the file at a position, each with its index in the file.
pub(crate) fn included_sheets(
    layout: &Layout,
    file: usize,
) -> impl Iterator<Item = (usize, &Alignment)> {
    let sheets = layout.files.get(file).into_iter().flatten().enumerate();
    sheets.filter_map(|(index, sheet)| Some((index, sheet.part()?)))
}

/// Describes the tables of an edition for a [`Layout`].
pub(crate) fn signed_tables(
    file: &DataFile,
    edition: &Edition,
    how: &Instructions,
) -> Vec<SignedTable> {
    let mut schemas =
        if let Instructions::Signed(schemas) = how { schemas.clone() } else { Vec::new() };
    // Release 0.1.0 signed only outlines.
    for (index, outline) in edition.tables.iter().enumerate() {
        match schemas.get_mut(index) {
            Some(schema) if schema.columns.is_empty() => *schema = schema_of(outline),
            Some(_) => {}
            None => schemas.push(schema_of(outline)),
        }
    }

    // Only the newest edition has signed its numbers of rows. They only weigh one type against another.
    let newest = file.newest().unwrap_or(edition);
    let estimate_rows = |rows: u64| rows.saturating_mul(edition.bytes) / newest.bytes.max(1);
    let rows =
        newest.tables.iter().map(|table| estimate_rows(table.rows)).chain(core::iter::repeat(0));
    schemas.into_iter().zip(rows).map(|(schema, rows)| SignedTable::new(schema, rows)).collect()
}

fn schema_of(outline: &TableOutline) -> TableSchema {
    let mut schema = TableSchema::default();
    for outlined in &outline.columns {
        let mut column = ColumnSchema::default();
        column.name.clone_from(&outlined.name);
        column.kind = serde_json::from_value(outlined.kind.as_str().into()).ok();
        column.unit = Some(outlined.unit.clone());
        schema.columns.push(column);
    }
    schema
}
