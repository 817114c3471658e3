//! Merges the parts of a multi-file table, which need not have the same columns.

use std::io::{self, BufWriter, Read, Seek, Write};

use super::headings::heading;
use super::merger::Merger;
use super::part_list::ListedPart;
use super::{Combined, PartList, WRITE_BYTES, repeats, snapshots, too_large};
use crate::model::column::Column;
use crate::model::crs::Crs;
use crate::schema::ColumnRole;
use crate::specification::columns;
use crate::specification::multi_file::Layout;
use crate::store::format::Damaged;
use crate::store::format::stream::TableWriter;
use crate::store::spool::Scratch;
use crate::store::{QueryError, TableFile};
use crate::text::kind::Kind;

impl PartList {
    /// Like [`Self::combine`], for the parts of a layout. It adds a column with the name of each
    /// row's file, and for snapshots one with their period, unless the files have that.
    pub fn combine_files(
        &self,
        layout: &Layout,
        scratch: impl Read + Write + Seek + 'static,
        out: &mut dyn Write,
    ) -> Result<Combined, QueryError> {
        if self.fitting(&layout.definition).contains(&false) {
            return Err(too_large());
        }
        let scratch = Scratch::new(scratch, self.0.len());
        let mut out = BufWriter::with_capacity(WRITE_BYTES, out);
        let rows = write_table(layout, self, &scratch, &mut out)? as u64;
        let (equal_rows, copies_bytes) = repeats::find(&self.0, &scratch, &mut out)?;
        out.flush()?;
        Ok(Combined { rows, duplicates: vec![0; self.0.len()], equal_rows, copies_bytes })
    }
}

/// Writes the table, and returns its number of rows.
fn write_table(
    layout: &Layout,
    parts: &PartList,
    scratch: &Scratch,
    out: &mut dyn Write,
) -> Result<usize, QueryError> {
    let filled = parts.with_rows();
    let tables = filled.iter().map(|part| part.open()).collect::<io::Result<Vec<_>>>()?;
    let mut merger = Merger::new(&filled, TableWriter::new(out, scratch)?, scratch);
    let mut outline = layout.blank();

    if filled.iter().any(|part| part.snapshot.is_some()) {
        mark_snapshot_column(&mut merger, &mut outline.columns, &filled, &tables)?;
    }

    for mut column in core::mem::take(&mut outline.columns) {
        let indices: Option<Vec<_>> = tables.iter().map(|part| index_in(part, &column)).collect();
        let indices = indices.ok_or_else(|| QueryError::Storage(Damaged::Content.into()))?;
        column.heading.crs = common_crs(&tables, column.key());
        merger.merge_term(&column, &indices, None)?;
    }
    let file = heading(columns::FILE, "The name of the file.", Kind::Text, ColumnRole::Code);
    merger.write_text_per_part(&file, |part| &part.source.file)?;

    outline.rows = merger.rows();
    outline.is_cut = parts.is_cut();
    merger.finish(&outline)?;
    Ok(outline.rows)
}

/// Marks the column that has each snapshot's period, or writes one if the files have none.
fn mark_snapshot_column(
    merger: &mut Merger<'_, '_>,
    columns: &mut [Column],
    parts: &[&ListedPart],
    tables: &[TableFile],
) -> io::Result<()> {
    let period_column =
        columns.iter_mut().find(|column| snapshots::has_periods(column.key(), parts, tables));
    if let Some(period_column) = period_column {
        snapshots::keep_apart(period_column);
        merger.snapshot_key = Some(period_column.key.clone());
        return Ok(());
    }

    let added = snapshots::added_column(columns, parts);
    merger.snapshot_key = Some(added.key.clone());
    merger.write_text_per_part(&added, snapshots::label)
}

/// Returns the index of a column in a part, or else that of the part's empty last column. Returns
/// `None` if the part is damaged.
fn index_in(part: &TableFile, wanted: &Column) -> Option<usize> {
    let (stand_in, columns) = part.outline().columns.split_last()?;
    let namesake = columns.iter().enumerate().find(|(_, column)| column.key == wanted.key);
    let Some((index, column)) = namesake else {
        // A part ends with an empty column, which stands in for those that it lacks.
        return (stand_in.key == columns::ROW).then_some(columns.len());
    };

    let has_wanted_type = column.kind == wanted.kind && column.writing == wanted.writing;
    has_wanted_type.then_some(index)
}

/// Returns the coordinate system that the files state for a column. If they disagree, it is unknown.
fn common_crs(parts: &[TableFile], key: &str) -> Option<Crs> {
    let mut stated = parts.iter().filter_map(|part| Some(part.outline().column(key)?.heading.crs));
    let first = stated.next()?;
    if stated.all(|other| other == first) { first } else { Some(Crs::UNKNOWN) }
}
