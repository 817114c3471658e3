//! Writes a stored table front to back, without holding its cells in memory.
//!
//! For each column the caller adds the values in order, then the code of each row, then any
//! amounts. The head follows the last column.
//!
//! Invariant: memory use does not depend on the size of the table.

use std::io::{self, Write};

use super::{BEGINNING, ColumnHead, Extent, FieldsOf, Head, STREAMED, append, append_codes};
use crate::limits::STORED_HEAD_BYTES_MAX;
use crate::model::column::{Column, Values};
use crate::model::table::Table;
use crate::store::field::Facts;
use crate::store::spool::{Scratch, Spool};

pub(super) const EMPTY: Extent = Extent {
    start: 0,
    is_text_first: true,
    values: 0,
    text_bytes: 0,
    coded_rows: 0,
    rest: u32::MAX,
    amount_width: 0,
    row_text_bytes: 0,
};

/// A stored table that is being written.
pub(crate) struct TableWriter<'w> {
    out: &'w mut dyn Write,
    /// The finished columns, without their cells.
    columns: Vec<Column>,
    heads: Vec<ColumnHead>,
    /// The arrays of the current column.
    extent: Extent,
    ends: Spool<'w>,
    buffer: Vec<u8>,
}

fn too_large() -> io::Error {
    io::Error::new(io::ErrorKind::InvalidInput, "the table exceeds the limits of its stored form")
}

fn checked_count(count: u32, more: usize) -> io::Result<u32> {
    u32::try_from(more).ok().and_then(|more| count.checked_add(more)).ok_or_else(too_large)
}

impl<'w> TableWriter<'w> {
    pub(crate) fn new(out: &'w mut dyn Write, scratch: &'w Scratch) -> io::Result<Self> {
        out.write_all(BEGINNING)?;
        out.write_all(&STREAMED.to_le_bytes())?;
        let (columns, heads, buffer) = Default::default();
        Ok(Self { out, columns, heads, extent: EMPTY, ends: Spool::new(scratch), buffer })
    }

    /// Adds the next values of the current column.
    pub(crate) fn add_values(&mut self, values: &Values) -> io::Result<()> {
        let before = self.extent.text_bytes;
        self.extent.text_bytes = checked_count(before, values.text.len())?;
        self.extent.values = checked_count(self.extent.values, values.ends.len())?;
        self.ends.extend(values.ends.iter().map(|end| before + end))?;
        self.out.write_all(values.text.as_bytes())
    }

    /// Ends the values of the current column.
    pub(crate) fn end_values(&mut self) -> io::Result<()> {
        self.ends.drain(|bytes| self.out.write_all(bytes))
    }

    /// Adds the codes of the next rows.
    pub(crate) fn add_codes(&mut self, codes: &[u32]) -> io::Result<()> {
        self.extent.coded_rows = checked_count(self.extent.coded_rows, codes.len())?;
        self.buffer.clear();
        append_codes(&mut self.buffer, codes, self.extent.code_width());
        self.out.write_all(&self.buffer)
    }

    /// Adds the amounts of the next rows. `amounts` has `width` bytes for each of the first codes.
    pub(crate) fn add_amounts(
        &mut self,
        codes: &[u32],
        amounts: &[u8],
        width: u8,
    ) -> io::Result<()> {
        self.extent.amount_width = width;
        self.buffer.clear();
        append_amounts(&mut self.buffer, codes, amounts, width);
        self.out.write_all(&self.buffer)
    }

    /// Ends the current column. `column` has its heading, type and counts.
    pub(crate) fn end_column(&mut self, column: Column, facts: Facts) {
        let extent = core::mem::replace(&mut self.extent, EMPTY);
        self.heads.push(ColumnHead::new(&column, facts, extent));
        self.columns.push(column);
    }

    /// Writes the head. `outline` has everything but the columns, and `part_ends` has the row after
    /// the last of each file that the table was made from.
    pub(crate) fn finish(self, outline: &Table, part_ends: Vec<u32>) -> io::Result<()> {
        let table = outline.with_columns(self.columns, outline.rows);
        let mut schema = table.schema();
        for (stated, column) in schema.columns.iter_mut().zip(&table.columns) {
            // Without its cells, a column of text would seem to have no type.
            stated.kind = Some(column.kind);
        }

        let head = Head {
            table: FieldsOf(&table),
            schema,
            columns: super::with_few_indexes(self.heads),
            part_ends,
            copies_bytes: None,
        };
        let json = serde_json::to_vec(&head)?;
        if json.len() > STORED_HEAD_BYTES_MAX {
            return Err(too_large());
        }

        self.out.write_all(&json)?;
        self.out.write_all(&(json.len() as u64).to_le_bytes())?;
        self.out.flush()
    }
}

pub(super) fn append_amounts(bytes: &mut Vec<u8>, codes: &[u32], amounts: &[u8], width: u8) {
    match width {
        4 => append_amounts_of_width(bytes, codes, amounts, i32::MIN.to_le_bytes()),
        8 => append_amounts_of_width(bytes, codes, amounts, i64::MIN.to_le_bytes()),
        _ => append_amounts_of_width(bytes, codes, amounts, i128::MIN.to_le_bytes()),
    }
}

fn append_amounts_of_width<const WIDTH: usize>(
    bytes: &mut Vec<u8>,
    codes: &[u32],
    table: &[u8],
    none: [u8; WIDTH],
) {
    let (amounts, _) = table.as_chunks::<WIDTH>();
    append::<WIDTH, WIDTH>(bytes, codes, |code| *amounts.get(code as usize).unwrap_or(&none));
}
