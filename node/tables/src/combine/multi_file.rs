//! Merges the parts of a multi-file table, which need not have the same columns.

use std::io::{BufWriter, Read, Seek, Write};

use super::headings::heading;
use super::merger::Merger;
use super::{Combined, Part, WRITE_BYTES, fitting, repeats, too_large};
use crate::model::column::Column;
use crate::model::crs::Crs;
use crate::schema::ColumnRole;
use crate::specification::columns;
use crate::specification::multi_file::Layout;
use crate::store::QueryError;
use crate::store::format::Damaged;
use crate::store::format::stream::TableWriter;
use crate::store::spool::Scratch;
use crate::text::kind::Kind;

/// Like [`combine_with_copies`](super::combine_with_copies), for the parts of a layout. The only
/// column that it adds has the name of each row's file.
pub fn combine_files(
    layout: &Layout,
    parts: &[Part],
    scratch: impl Read + Write + Seek + 'static,
    out: &mut dyn Write,
) -> Result<Combined, QueryError> {
    if fitting(&layout.definition, parts).contains(&false) {
        return Err(too_large());
    }
    let scratch = Scratch::new(scratch);
    let mut out = BufWriter::with_capacity(WRITE_BYTES, out);
    let rows = write(layout, parts, &scratch, &mut out)? as u64;
    let (equal_rows, copies_bytes) = repeats::find(parts, &scratch, &mut out)?;
    out.flush()?;
    Ok(Combined { rows, duplicates: vec![0; parts.len()], equal_rows, copies_bytes })
}

/// Writes the table, and returns its number of rows.
fn write(
    layout: &Layout,
    parts: &[Part],
    scratch: &Scratch,
    out: &mut dyn Write,
) -> Result<usize, QueryError> {
    let filled: Vec<&Part> = parts.iter().filter(|part| part.table.rows() > 0).collect();
    let mut merger = Merger::new(&filled, TableWriter::new(out, scratch)?, scratch);
    let mut outline = layout.blank();

    for mut column in core::mem::take(&mut outline.columns) {
        let indices: Option<Vec<_>> = filled.iter().map(|part| index_in(part, &column)).collect();
        let indices = indices.ok_or_else(|| QueryError::Storage(Damaged::Content.into()))?;
        column.heading.crs = common_system(&filled, column.key());
        merger.merge(&column, &indices, true, None)?;
    }
    let file = heading(columns::FILE, "The name of the file.", Kind::Text, ColumnRole::Code);
    merger.repeat(&file, |source| &source.file)?;

    outline.rows = merger.rows();
    outline.is_cut = parts.iter().any(|part| !part.table.outline().is_whole());
    merger.finish(&outline)?;
    Ok(outline.rows)
}

/// Returns the index of a column in a part, or else that of the part's empty last column. Returns
/// `None` if the part is damaged.
fn index_in(part: &Part, wanted: &Column) -> Option<usize> {
    let (empty, own) = part.table.outline().columns.split_last()?;
    match own.iter().zip(0..).find(|(column, _)| column.key == wanted.key) {
        Some((column, index)) => {
            (column.kind == wanted.kind && column.writing == wanted.writing).then_some(index)
        }
        None => (empty.key == columns::ROW).then_some(own.len()),
    }
}

/// Returns the coordinate system that the files state for a column. If they disagree, it is unknown.
fn common_system(parts: &[&Part], key: &str) -> Option<Crs> {
    let mut stated =
        parts.iter().filter_map(|part| Some(part.table.outline().column(key)?.heading.crs));
    let first = stated.next()?;
    if stated.all(|other| other == first) { first } else { Some(Crs::UNKNOWN) }
}
