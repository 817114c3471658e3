//! Searches plain and delimited text.
//!
//! Invariant: every byte is searched, however the rows and quotation marks are formed.

use std::collections::BTreeMap;

use super::label::Label;
use super::tally::{Field, Tally};
use crate::limits::{COLUMNS_MAX, HEAD_ROWS};
use crate::read::delimited;

/// Adds each cell as a value of its column. Positions are byte offsets.
pub(super) fn search(text: &str, tally: &mut Tally<'_>) {
    let delimiter = delimited::delimiter(text).unwrap_or(b'\n');
    let bytes = text.as_bytes();
    let mut headings: BTreeMap<usize, &str> = BTreeMap::new();
    let (mut start, mut row, mut index) = (0, 0, 0);
    let (mut is_quoted, mut has_digit) = (false, false);
    for (at, byte) in bytes.iter().copied().chain([b'\n']).enumerate() {
        has_digit |= byte.is_ascii_digit();
        is_quoted ^= byte == b'"';
        let is_line_end = byte == b'\n' || byte == b'\r';
        if !is_line_end && (byte != delimiter || is_quoted) {
            continue;
        }
        let cell = text.get(start..at).unwrap_or_default();
        // A line of prose can be wrapped at the dash of a number.
        if is_line_end && at < bytes.len() && ends_inside_number(cell) {
            continue;
        }
        if has_digit {
            let name = headings.get(&index).copied().unwrap_or_default();
            tally.add(cell, Field { name, index, is_technical: false }, start);
        } else if row < HEAD_ROWS && index < COLUMNS_MAX && is_heading(cell) {
            headings.entry(index).or_insert(cell);
        }
        (start, has_digit) = (at + 1, false);
        if is_line_end {
            (row, index, is_quoted) = (row + 1, 0, false);
        } else {
            index += 1;
        }
    }
}

/// Returns whether a cell is a short label, and not a sentence that mentions one.
fn is_heading(cell: &str) -> bool {
    cell.len() <= 24 && Label::of_name(cell).is_some()
}

fn ends_inside_number(cell: &str) -> bool {
    let cell = cell.strip_suffix('\r').unwrap_or(cell);
    let date = cell.strip_suffix(['-', '–']).and_then(|date| date.as_bytes().last_chunk::<6>());
    date.is_some_and(|date| date.iter().all(u8::is_ascii_digit))
}
