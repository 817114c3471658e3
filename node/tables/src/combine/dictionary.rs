//! Merges the sorted dictionaries of one column in many parts.
//!
//! The merge works in rounds. A round takes from each part the values up to a pivot, which is the
//! least of the last values that are in memory. It removes repeats by hashing, and sorts the rest as
//! any column is sorted. That needs few comparisons of cells, which are slow.
//!
//! Invariant: the merged values are distinct and in order, whatever the parts contain. If a part's
//! order makes that impossible, the merge fails.

use crate::store::spool::{Scratch, Spool};
use core::cmp::Ordering;
use core::hash::BuildHasher as _;
use std::collections::BinaryHeap;
use std::collections::binary_heap::PeekMut;
use std::io;

use foldhash::fast::RandomState;
use hashbrown::HashTable;
use hashbrown::hash_table::Entry;

use crate::model::column::{Column, Values, first_where};
use crate::model::infer::Typing;
use crate::store::format::Damaged;
use crate::store::scan::Cells;

/// How many values are in memory from all parts together. A round then fits the processor's cache.
/// Tests use few, so that small tables take many rounds.
const BUFFERED_VALUES: u32 = if cfg!(test) { 1024 } else { 96 * 1024 };

/// The fewest values that are read from a part at a time, so that system calls do not dominate.
const PART_VALUES_MIN: u32 = if cfg!(test) { 4 } else { 128 };

/// How much text is in memory from all parts together, beyond one value of each.
const BUFFERED_BYTES: u32 = 8 * 1024 * 1024;

/// The most that is read from one part at a time.
#[derive(Clone, Copy)]
struct BufferSize {
    values: u32,
    bytes: u32,
}

impl BufferSize {
    fn for_each_of(parts: usize) -> Self {
        let parts = u32::try_from(parts).unwrap_or(u32::MAX).max(1);
        Self {
            values: (BUFFERED_VALUES / parts).max(PART_VALUES_MIN),
            bytes: BUFFERED_BYTES / parts,
        }
    }
}

/// The position in one part's dictionary. The reader with the least next value is the greatest.
struct Reader<'a> {
    column: &'a Column,
    cells: Cells<'a>,
    /// The index of its part.
    part: usize,
    /// Some values, beginning with the code `first`. Those before `next` have been taken.
    buffer: Values,
    first: u32,
    next: u32,
}

impl Reader<'_> {
    fn peek(&self) -> &str {
        self.buffer.text(self.next)
    }

    /// Returns the last value in memory, if others follow it.
    fn last_buffered(&self) -> Option<&str> {
        let count = self.buffer.len();
        (self.first + count < self.cells.len()).then(|| self.buffer.text(count.saturating_sub(1)))
    }

    /// Reads more values if half of those in memory have been taken. Returns whether any is left.
    fn refill(&mut self, size: BufferSize) -> io::Result<bool> {
        let buffered = self.buffer.len();
        let is_half_taken = self.next >= buffered.div_ceil(2);
        let has_unread_values = self.first + buffered < self.cells.len();

        if is_half_taken && has_unread_values {
            self.first += self.next;
            self.next = 0;
            let codes = self.first..self.first.saturating_add(size.values);
            self.buffer = self.cells.run(codes, size.bytes);
            if self.buffer.ends.is_empty() {
                return Err(Damaged::Content.into());
            }
        }
        Ok(self.next < self.buffer.len())
    }

    /// Returns how many of the next values are not beyond the pivot.
    fn count_up_to(&self, pivot: Option<&str>) -> u32 {
        let remaining = self.buffer.len() - self.next;
        let Some(pivot) = pivot else { return remaining };
        first_where(remaining, |index| {
            self.column.compare_cells(self.buffer.text(self.next + index), pivot).is_gt()
        })
    }
}

impl Ord for Reader<'_> {
    fn cmp(&self, other: &Self) -> Ordering {
        self.column.compare_cells(other.peek(), self.peek())
    }
}

impl PartialOrd for Reader<'_> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Reader<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.peek() == other.peek()
    }
}

impl Eq for Reader<'_> {}

/// Builds a column from cells in any order.
#[derive(Default)]
pub(super) struct Collector {
    index: HashTable<u32>,
    hasher: RandomState,
    values: Values,
    codes: Vec<u32>,
}

impl Collector {
    pub(super) fn add(&mut self, text: &str) -> io::Result<()> {
        let Self { index, hasher, values, codes } = self;
        let entry = index.entry(
            hasher.hash_one(text.as_bytes()),
            |code| values.bytes(*code) == text.as_bytes(),
            |code| hasher.hash_one(values.bytes(*code)),
        );
        let code = match entry {
            Entry::Occupied(known) => *known.get(),
            Entry::Vacant(slot) => {
                let new_code = values.add(text).ok_or(Damaged::Content)?;
                slot.insert(new_code);
                new_code
            }
        };
        codes.push(code);
        Ok(())
    }

    /// Removes the cells, and returns them as a sorted column with the heading and type of `blank`.
    pub(super) fn take(&mut self, blank: &Column) -> Column {
        self.index.clear();
        let values = core::mem::take(&mut self.values);
        let codes = core::mem::take(&mut self.codes);
        let mut column = blank.with_cells(values, codes, (0, 0));
        column.set_type(Typing { kind: blank.kind, notation: blank.notation });
        column
    }
}

/// Calls `visit` with consecutive pieces of the merged dictionary. Returns, for each part, the
/// merged code of each of its values.
pub(super) fn merge<'s>(
    blank: &Column,
    parts: &[Cells<'_>],
    scratch: &'s Scratch,
    mut visit: impl FnMut(&Column) -> io::Result<()>,
) -> io::Result<Vec<Spool<'s>>> {
    let buffer_size = BufferSize::for_each_of(parts.len());
    let mut codes_by_part: Vec<_> = parts.iter().map(|_| Spool::new(scratch)).collect();
    let mut waiting = open_readers(blank, parts, buffer_size)?;

    let mut collector = Collector::default();
    let mut merged_values = 0_u32;
    let mut last_merged = None::<String>;
    while !waiting.is_empty() {
        let (readers, pivot) = next_round(blank, &mut waiting);
        let counts: Vec<u32> =
            readers.iter().map(|reader| reader.count_up_to(pivot.as_deref())).collect();
        for (reader, count) in readers.iter().zip(&counts) {
            for code in reader.next..reader.next + count {
                collector.add(reader.buffer.text(code))?;
            }
        }

        let piece = collector.take(blank);
        check_follows(blank, &piece, last_merged.as_deref())?;
        visit(&piece)?;

        // The piece has a code for each value that was collected, in the order of the readers.
        let mut merged_codes = piece.codes.iter().map(|code| merged_values + code);
        for (mut reader, count) in readers.into_iter().zip(counts) {
            let part_codes = codes_by_part.get_mut(reader.part).ok_or(Damaged::Content)?;
            part_codes.extend(merged_codes.by_ref().take(count as usize))?;
            reader.next += count;
            if reader.refill(buffer_size)? {
                waiting.push(reader);
            }
        }

        merged_values += piece.values.len();
        last_merged = Some(piece.values.text(piece.values.len() - 1).to_owned());
    }
    Ok(codes_by_part)
}

/// Returns a reader for each part that has values.
fn open_readers<'a>(
    blank: &'a Column,
    parts: &[Cells<'a>],
    buffer_size: BufferSize,
) -> io::Result<BinaryHeap<Reader<'a>>> {
    let mut readers = BinaryHeap::new();
    for (part, cells) in parts.iter().copied().enumerate() {
        let buffer = Values::default();
        let mut reader = Reader { column: blank, cells, part, buffer, first: 0, next: 0 };
        if reader.refill(buffer_size)? {
            readers.push(reader);
        }
    }
    Ok(readers)
}

/// Checks that a piece begins after the previous one. It does if every part's dictionary is sorted.
fn check_follows(blank: &Column, piece: &Column, last_merged: Option<&str>) -> io::Result<()> {
    let precedes_piece = |value| blank.compare_cells(value, piece.values.text(0)).is_lt();
    if piece.codes.is_empty() || !last_merged.is_none_or(precedes_piece) {
        return Err(Damaged::Content.into());
    }
    Ok(())
}

/// Removes the readers that have values in the next round, and returns them with the pivot. There
/// is no pivot if all remaining values are in memory.
fn next_round<'a>(
    blank: &Column,
    waiting: &mut BinaryHeap<Reader<'a>>,
) -> (Vec<Reader<'a>>, Option<String>) {
    let mut readers = Vec::new();
    let mut pivot = None::<String>;
    while let Some(reader) = waiting.peek_mut() {
        let is_beyond_pivot = |text: &str| {
            pivot.as_deref().is_some_and(|pivot| blank.compare_cells(text, pivot).is_gt())
        };
        if is_beyond_pivot(reader.peek()) {
            break;
        }
        // A round must end before the first value that some reader has yet to load.
        if let Some(last) = reader.last_buffered()
            && !is_beyond_pivot(last)
        {
            pivot = Some(last.to_owned());
        }
        readers.push(PeekMut::pop(reader));
    }
    (readers, pivot)
}
