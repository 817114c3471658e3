//! Writes batches of rows as CSV or JSON Lines, formatting each distinct value only once.
//!
//! Invariant: unless they are typed, the bytes are those that [`write_csv`](super::write_csv) and
//! [`write_json_lines`](super::write_json_lines) write for the same rows.

use core::ops::Range;
use std::io;

use super::typed_text::{odd_keys, write_member_value};
use super::{Dialect, write_json_value};
use crate::model::column::{AT_ONCE, Column, prefetch};
use crate::query::Batch;
use crate::store::field::Field;

/// A value up to this length is copied as a block of this size, which needs no call.
const SHORT: usize = 32;

/// How rows are written as lines of text.
#[derive(Debug, Clone, Copy)]
pub(super) enum Lines {
    Csv(Dialect),
    Json,
}

/// A column that is written by its type.
#[derive(Debug)]
pub(super) struct TypedField {
    field: Field,
    odd_key: String,
}

impl TypedField {
    pub(super) fn from_fields(fields: &[Field]) -> Vec<Self> {
        let pairs = fields.iter().cloned().zip(odd_keys(fields));
        pairs.map(|(field, odd_key)| Self { field, odd_key }).collect()
    }
}

/// A batch whose values are formatted, and the next row to write.
#[derive(Debug)]
pub(super) struct FormattedBatch {
    batch: Batch,
    columns: Vec<FormattedColumn>,
    line_end: &'static [u8],
    next_row: usize,
}

/// The formatted values of a column, by their codes.
#[derive(Debug)]
struct FormattedColumn {
    /// The prefix of each value: a delimiter, or a JSON key.
    prefix: Vec<u8>,
    bytes: Vec<u8>,
    /// Where each value starts, and where the last one ends. That one is the empty value.
    offsets: Vec<usize>,
    /// The values of the current block of rows.
    block: Vec<Range<usize>>,
}

impl FormattedColumn {
    fn new(
        lines: Lines,
        column: &Column,
        typed: Option<&TypedField>,
        is_first: bool,
        is_alone: bool,
    ) -> io::Result<Self> {
        let mut prefix = Vec::new();
        match lines {
            Lines::Csv(_) if is_first => {}
            Lines::Csv(dialect) => dialect.write_delimiter(&mut prefix)?,
            Lines::Json => {
                prefix.push(if is_first { b'{' } else { b',' });
                serde_json::to_writer(&mut prefix, column.key())?;
                prefix.push(b':');
            }
        }

        let mut bytes = Vec::with_capacity(column.values.text.len() + SHORT);
        let mut offsets = vec![0];
        for value in column.different().chain([""]) {
            match (lines, typed) {
                (Lines::Csv(dialect), None) => {
                    bytes.extend_from_slice(dialect.field(column, value, is_alone).as_bytes());
                }
                (Lines::Csv(dialect), Some(typed)) => {
                    bytes.extend_from_slice(
                        dialect.typed_field(&typed.field, value, is_alone).as_bytes(),
                    );
                }
                (Lines::Json, None) => write_json_value(column, value, &mut bytes)?,
                (Lines::Json, Some(typed)) => {
                    write_member_value(&typed.field, value, &typed.odd_key, &mut bytes)?;
                }
            }
            offsets.push(bytes.len());
        }
        // The padding lets `write` copy `SHORT` bytes from the start of any value.
        bytes.extend([0; SHORT]);
        Ok(Self { prefix, bytes, offsets, block: Vec::new() })
    }

    /// Finds the values of a block of rows. A code without a value stands for the empty one.
    fn locate(&mut self, column: &Column, rows: Range<usize>) {
        self.block.clear();
        self.block.extend(rows.map(|row| {
            let empty_code = self.offsets.len().saturating_sub(2);
            let code = (column.code(row) as usize).min(empty_code);
            match self.offsets.get(code..).and_then(<[_]>::first_chunk) {
                Some(&[start, end]) => start..end,
                None => 0..0,
            }
        }));
        if self.offsets.len() > AT_ONCE {
            prefetch(&self.bytes, &self.block);
        }
    }

    fn write(&self, row: usize, out: &mut Vec<u8>) {
        match self.prefix.as_slice() {
            [byte] => out.push(*byte),
            prefix => out.extend_from_slice(prefix),
        }
        let range = self.block.get(row % AT_ONCE).cloned().unwrap_or_default();
        match self.bytes.get(range.start..).and_then(<[u8]>::first_chunk::<SHORT>) {
            // A copy of a fixed size needs no call, so too much is copied and then cut off.
            Some(block) if range.len() <= SHORT => {
                let end = out.len() + range.len();
                out.extend_from_slice(block);
                out.truncate(end);
            }
            _ => out.extend_from_slice(self.bytes.get(range).unwrap_or_default()),
        }
    }
}

impl FormattedBatch {
    /// Formats a batch. `typed` has all its columns, or none.
    pub(super) fn new(lines: Lines, typed: &[TypedField], batch: Batch) -> io::Result<Self> {
        let batch_columns = batch.table().columns();
        let is_only_column = batch_columns.len() == 1;
        let mut columns = Vec::new();
        for (index, column) in batch_columns.iter().enumerate() {
            let is_first = index == 0;
            columns.push(FormattedColumn::new(
                lines,
                column,
                typed.get(index),
                is_first,
                is_only_column,
            )?);
        }
        let line_end: &[u8] = match lines {
            Lines::Csv(_) => b"\r\n",
            Lines::Json => b"}\n",
        };
        Ok(Self { batch, columns, line_end, next_row: 0 })
    }

    /// Appends rows until `out` has at least `bytes` bytes. Returns whether any rows remain.
    pub(super) fn write(&mut self, out: &mut Vec<u8>, bytes: usize) -> bool {
        let table = self.batch.table();
        while self.next_row < table.rows() && out.len() < bytes {
            let row = self.next_row;
            for (column, formatted) in table.columns().iter().zip(&mut self.columns) {
                if row.is_multiple_of(AT_ONCE) {
                    formatted.locate(column, row..table.rows().min(row + AT_ONCE));
                }
                formatted.write(row, out);
            }
            out.extend_from_slice(self.line_end);
            self.next_row += 1;
        }
        self.next_row < table.rows()
    }
}
