//! Turns a value that was found in one file into the same value in that file's whole table.
//!
//! Invariant: a count that leaves out a file of the table is marked as a minimum.

use std::collections::BTreeSet;

use dela_protocol::edition::DataFile;
use dela_search::ValueMatch;
use dela_tables::specification::multi_file::{Layout, column_key};

use crate::files::cache::DatasetRef;
use crate::files::table_columns::{included_sheets, layout_of};
use crate::query::file_groups::{FileGroups, MultiFileTable};
use crate::query::{Index, IndexError};

/// A value in a whole table. The fields are those of [`super::ValueHit`].
pub(super) struct TableValue {
    pub(super) found: ValueMatch,
    pub(super) link_name: String,
    pub(super) may_have_more_rows: bool,
}

/// Returns a match in the table that its file is, or is a part of. Reads the disk.
pub(super) fn in_table(
    index: &Index,
    named: DatasetRef,
    groups: &FileGroups<'_>,
    found: &ValueMatch,
) -> Result<TableValue, IndexError> {
    let link_name = match groups.larger_table(&found.file) {
        Some(table) => match in_parts(index, named, groups, &table, found)? {
            Some(whole) => return Ok(whole),
            None => found.file.clone(),
        },
        None if found.table > 0 => found.file.clone(),
        None => groups.address_of(&found.file),
    };
    Ok(TableValue { found: found.clone(), link_name, may_have_more_rows: false })
}

/// Returns the parts whose schemas are read: the first, which spells a column, the last, which has any
/// new name, and the one with the match. Reading every schema would make a search slow.
fn sample_of_parts<'a>(parts: &[&'a DataFile], matched_name: &str) -> Vec<&'a DataFile> {
    let mut sample = Vec::new();
    for (position, file) in parts.iter().enumerate() {
        let is_first_or_last = position == 0 || position + 1 == parts.len();
        if is_first_or_last || file.name == matched_name {
            sample.push(*file);
        }
    }
    sample
}

/// Returns the keys of the headings that a table's column has in the files of a layout, or has been
/// joined with.
fn spellings_of(
    column: &str,
    layout: &Layout,
    file_count: usize,
    table: &MultiFileTable,
) -> BTreeSet<String> {
    let sheets = (0..file_count).flat_map(|file| included_sheets(layout, file));
    let renamed = table.renamed.iter().map(|(old, new)| (new.as_str(), old.as_str()));
    let names = sheets.flat_map(|(_, sheet)| sheet.names()).chain(renamed);
    names
        .filter(|(in_table, _)| *in_table == column)
        .map(|(_, in_file)| column_key(in_file))
        .collect()
}

/// Returns `None` if the table leaves out the sheet or the column of the match.
fn in_parts(
    index: &Index,
    named: DatasetRef,
    groups: &FileGroups<'_>,
    table: &MultiFileTable,
    found: &ValueMatch,
) -> Result<Option<TableValue>, IndexError> {
    let parts: Vec<&DataFile> = table.files.iter().filter_map(|name| groups.file(name)).collect();

    let sample = sample_of_parts(&parts, &found.file);
    let layout = layout_of(index, named, &sample, &table.renamed)?;

    let matched_file = sample.iter().position(|file| file.name == found.file);
    let sheets: Vec<_> = matched_file
        .into_iter()
        .flat_map(|matched_file| included_sheets(&layout, matched_file))
        .collect();
    let sheet = sheets.iter().filter(|(index, _)| *index == found.table);
    let mut names = sheet.flat_map(|(_, sheet)| sheet.names());
    let Some((column, _)) = names.find(|(_, in_file)| *in_file == found.column) else {
        return Ok(None);
    };

    let heading_keys = spellings_of(column, &layout, sample.len(), table);
    let is_column = |sheet: usize, name: &str| {
        (sheet == found.table || sheets.len() > 1) && heading_keys.contains(&column_key(name))
    };

    let values = index.search_index().values();
    let rows_per_part = parts.iter().map(|file| {
        let edition = file.newest()?;
        let rows = |sheet: usize| edition.tables.get(sheet).map_or(u64::MAX, |sheet| sheet.rows);
        values.count_rows(named.dataset, (&file.name, edition.file), is_column, rows, &found.value)
    });
    let rows_per_part: Vec<Option<u32>> = rows_per_part.collect();

    let mut in_whole_table = found.clone();
    in_whole_table.file.clone_from(&table.name);
    in_whole_table.edition = table.edition;
    in_whole_table.table = 0;
    column.clone_into(&mut in_whole_table.column);
    in_whole_table.rows =
        rows_per_part.iter().flatten().copied().fold(0, u32::saturating_add).max(found.rows);
    let may_have_more_rows = rows_per_part.contains(&None);
    Ok(Some(TableValue {
        found: in_whole_table,
        link_name: table.address.clone(),
        may_have_more_rows,
    }))
}
