//! Finds the rows that repeat the key of an earlier row from the same agency and publisher.
//!
//! Each row has a number that stands for its key so far. Every key column refines those numbers, so
//! the comparison is exact and needs no text.
//!
//! Invariant: a row with an empty cell or a placeholder in its key is never a duplicate.

use crate::store::spool::{Scratch, Spool};
use core::ops::Range;
use std::collections::BTreeMap;
use std::io;

use super::Source;
use super::part_list::ListedPart;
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
pub(super) struct Keys<'s> {
    scratch: &'s Scratch,
    /// By agency and publisher. Only one is in memory at a time.
    publishers: BTreeMap<(String, String), Publisher<'s>>,
    /// Whether the key has one column. Zero is then a placeholder, and otherwise a line number.
    has_one_column: bool,
    rows: usize,
    /// For the current column, the number of merged values so far, and the placeholders among them.
    values: u32,
    placeholders: Bits,
}

struct Publisher<'s> {
    rows: Vec<Range<usize>>,
    /// The number of each row's key, after the first key column.
    key_numbers: Option<Spool<'s>>,
    /// For the current column, the merged code of each row so far, or [`NO_KEY`].
    codes: Spool<'s>,
}

fn publisher_key(source: &Source) -> (String, String) {
    (source.agency_id.clone(), source.publisher.clone())
}

impl<'s> Keys<'s> {
    pub(super) fn new(parts: &[&ListedPart], key_columns: usize, scratch: &'s Scratch) -> Self {
        let mut publishers = BTreeMap::new();
        let mut rows = 0;
        for part in parts {
            let empty =
                Publisher { rows: Vec::new(), key_numbers: None, codes: Spool::new(scratch) };
            let publisher = publishers.entry(publisher_key(&part.source)).or_insert(empty);
            publisher.rows.push(rows..rows + part.rows);
            rows += part.rows;
        }
        Self {
            scratch,
            publishers,
            has_one_column: key_columns == 1,
            rows,
            values: 0,
            placeholders: Bits::none(rows),
        }
    }

    /// Notes the next piece of a key column's dictionary.
    pub(super) fn add_values(&mut self, piece: &Column) {
        for (code, text) in (0..).zip(piece.different()) {
            if code >= piece.odd_codes().end || is_placeholder(text, self.has_one_column) {
                self.placeholders.insert(self.values + code);
            }
        }
        self.values += piece.values.len();
    }

    /// Notes the merged codes of the next rows of a key column.
    pub(super) fn add_codes(&mut self, source: &Source, codes: &[u32]) -> io::Result<()> {
        let codes =
            codes.iter().map(|code| if self.placeholders.contains(*code) { NO_KEY } else { *code });
        let Some(publisher) = self.publishers.get_mut(&publisher_key(source)) else {
            return Ok(());
        };
        publisher.codes.extend(codes)
    }

    /// Makes the current column a part of the keys.
    pub(super) fn end_column(&mut self) -> io::Result<()> {
        self.values = 0;
        self.placeholders = Bits::none(self.rows);
        for publisher in self.publishers.values_mut() {
            let codes = core::mem::replace(&mut publisher.codes, Spool::new(self.scratch));
            let Some(earlier_numbers) = publisher.key_numbers.take() else {
                // The codes of the first key column serve as the keys' numbers.
                publisher.key_numbers = Some(codes);
                continue;
            };

            let refined = refine_key_numbers(earlier_numbers.into_vec()?, codes.into_vec()?);
            let mut key_numbers = Spool::new(self.scratch);
            key_numbers.extend(refined)?;
            publisher.key_numbers = Some(key_numbers);
        }
        Ok(())
    }

    /// Returns the duplicates, and forgets the keys.
    pub(super) fn take_duplicates(&mut self) -> io::Result<Bits> {
        let mut duplicates = Bits::none(self.rows);
        for Publisher { rows, key_numbers, .. } in
            core::mem::take(&mut self.publishers).into_values()
        {
            let Some(key_numbers) = key_numbers else { continue };
            let rows = rows.into_iter().flatten().filter_map(|row| u32::try_from(row).ok());
            let mut keyed: Vec<_> = key_numbers
                .into_vec()?
                .into_iter()
                .zip(rows)
                .filter(|(key, _)| *key != NO_KEY)
                .collect();
            keyed.sort_unstable();

            for same_key in keyed.chunk_by(|(key, _), (next_key, _)| key == next_key) {
                for (_, row) in same_key.iter().skip(1) {
                    duplicates.insert(*row);
                }
            }
        }
        Ok(duplicates)
    }
}

/// Gives rows equal numbers if both their numbers and their codes are equal.
fn refine_key_numbers(mut key_numbers: Vec<u32>, codes: Vec<u32>) -> Vec<u32> {
    let pairs = key_numbers.iter().copied().zip(codes);
    let mut rows_by_pair: Vec<((u32, u32), u32)> = pairs.zip(0..).collect();
    rows_by_pair.sort_unstable();

    // Each run of rows with the same number and code gets the next new number.
    let runs = rows_by_pair.chunk_by(|(pair, _), (next_pair, _)| pair == next_pair);
    for (run, new_number) in runs.zip(0..) {
        for &((old_number, code), row) in run {
            let lacks_key = old_number == NO_KEY || code == NO_KEY;
            if let Some(number) = key_numbers.get_mut(row as usize) {
                *number = if lacks_key { NO_KEY } else { new_number };
            }
        }
    }
    key_numbers
}

fn is_placeholder(text: &str, is_zero_placeholder: bool) -> bool {
    let text = trim(text);
    if text.bytes().any(|byte| byte.is_ascii_digit()) {
        return is_zero_placeholder && text.bytes().all(|byte| byte == b'0');
    }
    is_missing(text)
        || !text.contains(char::is_alphanumeric)
        || PLACEHOLDERS.contains(&text.to_lowercase().as_str())
}
