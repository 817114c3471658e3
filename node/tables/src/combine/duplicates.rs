//! Finds the rows that repeat the key of an earlier row from the same agency and publisher.
//!
//! Each row has a number that stands for its key so far. Every key column refines those numbers, so
//! the comparison is exact and needs no text.
//!
//! Invariant: a row with an empty cell or a placeholder in its key is never a duplicate.

use core::ops::Range;
use std::collections::BTreeMap;

use super::Part;
use crate::model::column::Column;
use crate::store::bits::Bits;
use crate::text::kind::is_missing;
use crate::text::sentence::trim;

/// The number of a row that has no key.
const NO_KEY: u32 = u32::MAX;

/// Words that publishers write in place of an identifier, beside the markers for missing values.
const PLACEHOLDERS: [&str; 18] = [
    "na",
    "n/a",
    "n.a.",
    "null",
    "none",
    "unknown",
    "not known",
    "not applicable",
    "tbc",
    "tbd",
    "x",
    "saknas",
    "uppgift saknas",
    "okänd",
    "okänt",
    "ingen",
    "ej aktuellt",
    "ej tillämpligt",
];

/// The keys of all rows, as far as their columns have been merged.
#[derive(Default)]
pub(super) struct Keys {
    /// The rows of each agency and publisher.
    publishers: Vec<Vec<Range<usize>>>,
    /// The number of each row's key. Empty before the first key column.
    numbers: Vec<u32>,
    /// Whether the key has one column. Zero is then a placeholder, and otherwise a line number.
    is_simple: bool,
    /// For the current column, whether each merged value is a placeholder.
    placeholders: Vec<bool>,
    /// For the current column, the merged code of each row so far, or [`NO_KEY`].
    codes: Vec<u32>,
}

impl Keys {
    pub(super) fn new(parts: &[&Part], key_columns: usize) -> Self {
        let (mut publishers, mut start) = (BTreeMap::<_, Vec<_>>::new(), 0);
        for Part { table, source } in parts.iter().copied() {
            let rows = publishers.entry((&source.agency_id, &source.publisher)).or_default();
            rows.push(start..start + table.rows());
            start += table.rows();
        }
        Self {
            publishers: publishers.into_values().collect(),
            numbers: Vec::new(),
            is_simple: key_columns == 1,
            placeholders: Vec::new(),
            codes: Vec::new(),
        }
    }

    /// Notes the next piece of a key column's dictionary.
    pub(super) fn add_values(&mut self, piece: &Column) {
        let missing = piece.odd_codes().end;
        for (code, text) in (0..).zip(piece.different()) {
            self.placeholders.push(code >= missing || is_placeholder(text, self.is_simple));
        }
    }

    /// Notes the merged codes of the next rows of a key column.
    pub(super) fn add_codes(&mut self, codes: &[u32]) {
        let is_key = |code: u32| self.placeholders.get(code as usize) == Some(&false);
        self.codes.extend(codes.iter().map(|code| if is_key(*code) { *code } else { NO_KEY }));
    }

    /// Makes the current column a part of the keys.
    pub(super) fn end_column(&mut self) {
        self.placeholders = Vec::new();
        let codes = core::mem::take(&mut self.codes);
        if self.numbers.is_empty() {
            self.numbers = codes;
            return;
        }
        for ranges in &self.publishers {
            let keyed = numbered(ranges, &self.numbers)
                .filter_map(|(number, row)| Some((number, *codes.get(row as usize)?, row)));
            let mut rows = Vec::with_capacity(ranges.iter().map(Range::len).sum());
            rows.extend(keyed);
            rows.sort_unstable();
            let keys = rows.chunk_by(|one, next| (one.0, one.1) == (next.0, next.1));
            for (equal, number) in keys.zip(0..) {
                for (_, code, row) in equal {
                    if let Some(slot) = self.numbers.get_mut(*row as usize) {
                        *slot = if *code == NO_KEY { NO_KEY } else { number };
                    }
                }
            }
        }
    }

    /// Returns the duplicates among this many rows.
    pub(super) fn into_duplicates(self, rows: usize) -> Bits {
        let mut duplicates = Bits::none(rows);
        // For each number, the last publisher that had it, counted from 1.
        let bound = self.numbers.iter().filter(|it| **it != NO_KEY).max();
        let mut seen_by = vec![0_u16; bound.map_or(0, |bound| *bound as usize + 1)];
        for (ranges, publisher) in self.publishers.iter().zip(1..=u16::MAX) {
            for (number, row) in numbered(ranges, &self.numbers) {
                let seen = seen_by.get_mut(number as usize);
                if seen.is_some_and(|seen| core::mem::replace(seen, publisher) == publisher) {
                    duplicates.insert(row);
                }
            }
        }
        duplicates
    }
}

/// Returns the number and the position of those of the rows that have a key.
fn numbered(ranges: &[Range<usize>], numbers: &[u32]) -> impl Iterator<Item = (u32, u32)> {
    let rows = ranges.iter().cloned().flatten();
    let numbered = rows.filter_map(|row| Some((*numbers.get(row)?, u32::try_from(row).ok()?)));
    numbered.filter(|(number, _)| *number != NO_KEY)
}

fn is_placeholder(text: &str, is_zero_one: bool) -> bool {
    let text = trim(text);
    if text.bytes().any(|byte| byte.is_ascii_digit()) {
        return is_zero_one && text.bytes().all(|byte| byte == b'0');
    }
    is_missing(text)
        || !text.contains(char::is_alphanumeric)
        || PLACEHOLDERS.contains(&text.to_lowercase().as_str())
}
