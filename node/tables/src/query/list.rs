//! Splits the list of an `__in` or `__notin` filter into its values, which may contain commas.
//!
//! Invariant: a list whose entries are all cells of the column is taken as it is.

use core::ops::Range;
use std::collections::HashSet;

use unicode_normalization::UnicodeNormalization as _;

use super::{BETWEEN, Comparison, Filter, compare};
use crate::limits::LIST_ENTRIES_JOINED_MAX;
use crate::store::scan::Cells;
use crate::text::kind::Kind;

impl Filter {
    /// Returns whether its value is a list.
    pub(crate) const fn is_list(&self) -> bool {
        matches!(self.comparison, Comparison::In | Comparison::NotIn)
    }

    /// Returns its values. Only a list has several.
    ///
    /// A list is split at [`BETWEEN`] if it has one, and otherwise at commas. A comma belongs to a
    /// value if that is quoted as in CSV, or if one of `cells` has the value.
    pub(crate) fn operands(&self, cells: Option<Cells<'_>>) -> Vec<String> {
        // Cells are stored in this form.
        let text: String = self.value.nfc().collect();
        if !self.is_list() {
            return vec![text.trim().to_owned()];
        }
        if text.contains(BETWEEN) {
            return text.split(BETWEEN).map(|value| value.trim().to_owned()).collect();
        }

        let list = List::new(&text);
        let cell_texts = cells.map_or_default(|cells| list.texts_found_in(cells));
        list.values(&cell_texts)
    }
}

/// A text that is split at every comma.
struct List<'a> {
    text: &'a str,
    /// The position of each entry in the text.
    entries: Vec<Range<usize>>,
}

impl<'a> List<'a> {
    fn new(text: &'a str) -> Self {
        let mut entries = Vec::new();
        let mut start = 0;
        for entry in text.split(',') {
            entries.push(start..start + entry.len());
            start += entry.len() + 1;
        }
        Self { text, entries }
    }

    /// Returns the text of `count` consecutive entries, with the commas between them.
    fn joined(&self, first: usize, count: usize) -> Option<&'a str> {
        let start = self.entries.get(first)?.start;
        let end = self.entries.get(first + count - 1)?.end;
        self.text.get(start..end).map(str::trim)
    }

    /// Returns the entries, and the runs of entries, that a cell has.
    fn texts_found_in(&self, cells: Cells<'_>) -> HashSet<&'a str> {
        let entries: Vec<&str> = self.text.split(',').map(str::trim).collect();
        let absent: HashSet<&str> = compare::without_cell(cells, &entries).into_iter().collect();
        let mut cell_texts: HashSet<&str> =
            entries.into_iter().filter(|entry| !absent.contains(entry)).collect();
        if absent.is_empty() {
            return cell_texts;
        }

        let mut joined_entries = HashSet::new();
        for first in 0..self.entries.len() {
            joined_entries
                .extend((2..=LIST_ENTRIES_JOINED_MAX).map_while(|count| self.joined(first, count)));
        }
        // Among numbers, `1,5` means 1 or 5 whichever numbers the column happens to have.
        let first_code = if cells.column.kind == Kind::Number { cells.column.ranked } else { 0 };
        cells.each(first_code..cells.len(), |_, text| {
            cell_texts.extend(joined_entries.get(text.trim()).copied());
        });
        cell_texts
    }

    /// Returns the values, given the texts that a cell has.
    fn values(&self, cell_texts: &HashSet<&str>) -> Vec<String> {
        let mut values = Vec::new();
        let mut first = 0;
        while let Some(entry) = self.joined(first, 1) {
            let (value, count) = self
                .known_value(first, cell_texts)
                .or_else(|| self.quoted_value(first))
                .unwrap_or_else(|| (entry.to_owned(), 1));
            values.push(value);
            first += count;
        }
        values
    }

    /// Returns the longest cell that begins at an entry, and the number of entries that it covers.
    /// Entries that are all cells by themselves are not joined.
    fn known_value(&self, first: usize, cell_texts: &HashSet<&str>) -> Option<(String, usize)> {
        let is_cell = |index| self.joined(index, 1).is_some_and(|entry| cell_texts.contains(entry));
        for count in (1..=LIST_ENTRIES_JOINED_MAX).rev() {
            let Some(text) = self.joined(first, count) else { continue };
            // Entries that are all cells by themselves are not joined.
            let may_join = || count == 1 || !(first..first + count).all(is_cell);
            if cell_texts.contains(text) && may_join() {
                return Some((text.to_owned(), count));
            }
        }
        None
    }

    /// Returns the quoted value that begins at an entry, and the number of entries that it covers.
    fn quoted_value(&self, first: usize) -> Option<(String, usize)> {
        if !self.joined(first, 1)?.starts_with('"') {
            return None;
        }

        // The value ends with the first entry after which its quotes are balanced.
        let mut quotes = 0;
        let last_offset = self.entries.get(first..)?.iter().position(|entry| {
            quotes += self.text.get(entry.clone()).unwrap_or_default().matches('"').count();
            quotes % 2 == 0
        })?;

        let count = last_offset + 1;
        let inner = self.joined(first, count)?.strip_prefix('"')?.strip_suffix('"')?;
        Some((inner.trim().replace("\"\"", "\""), count))
    }
}
