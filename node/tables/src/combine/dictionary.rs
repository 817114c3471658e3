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
    fn limit(&self) -> Option<&str> {
        let count = self.buffer.len();
        (self.first + count < self.cells.len()).then(|| self.buffer.text(count.saturating_sub(1)))
    }

    /// Reads more values if half of those in memory have been taken. Returns whether any is left.
    fn refill(&mut self, (values, bytes): (u32, u32)) -> io::Result<bool> {
        let count = self.buffer.len();
        if self.next >= count.div_ceil(2) && self.first + count < self.cells.len() {
            self.first += self.next;
            self.next = 0;
            self.buffer = self.cells.run(self.first..self.first.saturating_add(values), bytes);
            if self.buffer.ends.is_empty() {
                return Err(Damaged::Content.into());
            }
        }
        Ok(self.next < self.buffer.len())
    }

    /// Returns how many of the next values are not beyond the pivot.
    fn count_until(&self, pivot: Option<&str>) -> u32 {
        let left = self.buffer.len() - self.next;
        let Some(pivot) = pivot else { return left };
        first_where(left, |index| {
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
        codes.push(match entry {
            Entry::Occupied(known) => *known.get(),
            Entry::Vacant(new) => *new.insert(values.add(text).ok_or(Damaged::Content)?).get(),
        });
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
    let count = u32::try_from(parts.len()).unwrap_or(u32::MAX).max(1);
    let size = ((BUFFERED_VALUES / count).max(PART_VALUES_MIN), BUFFERED_BYTES / count);
    let mut merged: Vec<_> = parts.iter().map(|_| Spool::new(scratch)).collect();

    let mut waiting = BinaryHeap::new();
    for (part, cells) in parts.iter().copied().enumerate() {
        let buffer = Values::default();
        let mut reader = Reader { column: blank, cells, part, buffer, first: 0, next: 0 };
        if reader.refill(size)? {
            waiting.push(reader);
        }
    }

    let mut collector = Collector::default();
    let mut base = 0_u32;
    let mut last = None::<String>;
    while !waiting.is_empty() {
        let (readers, pivot) = next_round(blank, &mut waiting);
        let counts: Vec<u32> =
            readers.iter().map(|reader| reader.count_until(pivot.as_deref())).collect();
        for (reader, count) in readers.iter().zip(&counts) {
            for code in reader.next..reader.next + count {
                collector.add(reader.buffer.text(code))?;
            }
        }

        let piece = collector.take(blank);

        // The pieces can be out of order only if a part's dictionary is not sorted.
        let is_in_order = |last: &String| blank.compare_cells(last, piece.values.text(0)).is_lt();
        if piece.codes.is_empty() || !last.as_ref().is_none_or(is_in_order) {
            return Err(Damaged::Content.into());
        }
        visit(&piece)?;

        // The piece has a code for each value that was collected, in the order of the readers.
        let mut codes = piece.codes.iter().map(|code| base + code);
        for (mut reader, count) in readers.into_iter().zip(counts) {
            let part_codes = merged.get_mut(reader.part).ok_or(Damaged::Content)?;
            part_codes.extend(codes.by_ref().take(count as usize))?;
            reader.next += count;
            if reader.refill(size)? {
                waiting.push(reader);
            }
        }

        base += piece.values.len();
        last = Some(piece.values.text(piece.values.len() - 1).to_owned());
    }
    Ok(merged)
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
        let is_beyond = |text: &str| {
            pivot.as_deref().is_some_and(|pivot| blank.compare_cells(text, pivot).is_gt())
        };
        if is_beyond(reader.peek()) {
            break;
        }
        if let Some(limit) = reader.limit().filter(|limit| !is_beyond(limit)) {
            pivot = Some(limit.to_owned());
        }
        readers.push(PeekMut::pop(reader));
    }
    (readers, pivot)
}
