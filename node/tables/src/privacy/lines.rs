//! Searches plain and delimited text.
//!
//! Invariant: every byte is searched, however the rows and quotation marks are formed.

use super::label::Label;
use super::tally::{Field, Sieve, Tally};
use crate::limits::{COLUMNS_MAX, HEAD_ROWS};
use crate::read::delimited;
use crate::text::bytes::Finder;

/// Adds each cell as a value of its column. Positions are byte offsets.
pub(super) fn search(text: &str, tally: &mut Tally<'_>) {
    Lines::new(text).search(text, true, tally);
}

/// A search that goes on from one piece of a text to the next.
pub(super) struct Lines {
    delimiter: u8,
    headings: Vec<(String, Sieve)>,
    /// The row, the column and the offset of the next cell.
    next: (usize, usize, usize),
}

impl Lines {
    pub(super) fn new(beginning: &str) -> Self {
        Self {
            delimiter: delimited::delimiter(beginning).unwrap_or(b'\n'),
            headings: Vec::new(),
            next: (0, 0, 0),
        }
    }

    /// Returns whether it splits lines at this delimiter. `None` stands for a single column.
    pub(super) fn splits_at(&self, delimiter: Option<char>) -> bool {
        char::from(self.delimiter) == delimiter.unwrap_or('\n')
    }

    /// Returns whether it has met a heading that makes every valid number below it count.
    pub(super) fn has_person_heading(&self) -> bool {
        self.headings.iter().any(|(name, _)| Label::of_name(name) == Some(Label::Person))
    }

    /// Returns how many bytes were searched. The next piece must begin with the others.
    pub(super) fn search(&mut self, text: &str, is_last: bool, tally: &mut Tally<'_>) -> usize {
        let bytes = text.as_bytes();
        let delimiter = self.delimiter;
        let headings = &mut self.headings;
        let mut finder = Finder::new(bytes, [b'\n', b'\r', b'"', delimiter]);
        let mut cell_start = 0;
        let (mut row, mut index, offset) = self.next;
        let mut is_quoted = false;
        let mut search_from = 0;

        while search_from < bytes.len() + usize::from(is_last) {
            let mark_position = finder.next_from(search_from);
            let byte = bytes.get(mark_position).copied().unwrap_or(b'\n');
            search_from = mark_position + 1;
            is_quoted ^= byte == b'"';
            let is_line_end = byte == b'\n' || byte == b'\r';
            if !is_line_end && (byte != delimiter || is_quoted) {
                continue;
            }

            let cell = text.get(cell_start..mark_position).unwrap_or_default();
            // A line of prose can be wrapped at the dash of a number.
            if is_line_end && mark_position < bytes.len() && ends_inside_number(cell) {
                continue;
            }

            let (name, sieve) = headings
                .get(index)
                .map_or(("", Sieve::UNLABELLED), |(name, sieve)| (name.as_str(), *sieve));
            if sieve.passes(cell) {
                tally.add_sifted(
                    cell,
                    Field { name, index, is_technical: false },
                    offset + cell_start,
                );
            }
            if row < HEAD_ROWS && index < COLUMNS_MAX && name.is_empty() && is_heading(cell) {
                headings.resize(headings.len().max(index + 1), (String::new(), Sieve::UNLABELLED));
                if let Some(heading) = headings.get_mut(index) {
                    *heading = (cell.to_owned(), Sieve::of(cell));
                }
            }

            cell_start = search_from;
            if is_line_end {
                row += 1;
                index = 0;
                is_quoted = false;
            } else {
                index += 1;
            }
        }

        self.next = (row, index, offset + cell_start);
        cell_start
    }
}

/// Returns whether a cell is a short label, and not a sentence that mentions one.
fn is_heading(cell: &str) -> bool {
    cell.len() <= 24
        && !cell.bytes().any(|byte| byte.is_ascii_digit())
        && Label::of_name(cell).is_some()
}

/// Returns whether a cell ends with the date and the dash of a number that may go on in the next line.
#[inline]
pub(super) fn ends_inside_number(cell: &str) -> bool {
    let cell = cell.strip_suffix('\r').unwrap_or(cell);
    let date = cell.strip_suffix(['-', '–']).and_then(|date| date.as_bytes().last_chunk::<6>());
    date.is_some_and(|date| date.iter().all(u8::is_ascii_digit))
}
