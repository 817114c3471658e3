//! Resolves the list of columns in a query, in which names may contain commas.
//!
//! Invariant: a list whose entries all name columns is taken as it is.

use core::cmp::Reverse;

use crate::model::table::{Table, fold_name};
use crate::store::Unanswerable;

impl Table {
    /// Returns the indices of the named columns, or of all columns if none is named.
    ///
    /// The list was split at commas. Consecutive entries are joined again if they are quoted as in
    /// CSV, or else to the longest key that they form.
    pub(crate) fn select_columns(&self, names: &[String]) -> Result<Vec<usize>, Unanswerable> {
        if names.is_empty() {
            return Ok((0..self.columns.len()).collect());
        }

        let if_all_are_columns: Option<Vec<usize>> =
            names.iter().map(|name| self.column_index(name)).collect();
        match if_all_are_columns {
            Some(indices) => Ok(indices),
            None => self.select_columns_with_commas(names),
        }
    }

    /// Resolves a list that was split at commas, although some of its names contain commas.
    fn select_columns_with_commas(&self, entries: &[String]) -> Result<Vec<usize>, Unanswerable> {
        let split_keys = self.keys_split_at_commas();
        let folded_entries: Vec<String> = entries.iter().map(|entry| fold_name(entry)).collect();

        let mut indices = Vec::new();
        let mut position = 0;
        while let Some(remaining @ [entry, ..]) = entries.get(position..) {
            let remaining_folded = folded_entries.get(position..).unwrap_or_default();
            let longest_key =
                split_keys.iter().find(|(_, parts)| remaining_folded.starts_with(parts));
            let (index, entries_used) = if let Some((index, parts)) = longest_key {
                (*index, parts.len())
            } else if let Some((name, entries_used)) = unquote(remaining) {
                (self.demand_column(&name)?, entries_used)
            } else {
                (self.demand_column(entry)?, 1)
            };
            indices.push(index);
            position += entries_used;
        }
        Ok(indices)
    }

    /// Returns the index and the folded parts of each key with a comma, the longest first.
    fn keys_split_at_commas(&self) -> Vec<(usize, Vec<String>)> {
        let columns = self.columns.iter().enumerate();
        let mut split_keys: Vec<(usize, Vec<String>)> = columns
            .filter(|(_, column)| column.key.contains(','))
            .map(|(index, column)| (index, column.key.split(',').map(fold_name).collect()))
            .collect();
        split_keys.sort_by_key(|(_, parts)| Reverse(parts.len()));
        split_keys
    }
}

/// Returns the quoted name that the entries begin with, and the number of entries that it covers.
fn unquote(entries: &[String]) -> Option<(String, usize)> {
    if !entries.first()?.trim_start().starts_with('"') {
        return None;
    }

    // The name ends with the first entry after which its quotes are balanced.
    let mut quotes = 0;
    let last = entries.iter().position(|entry| {
        quotes += entry.matches('"').count();
        quotes % 2 == 0
    })?;

    let joined = entries.get(..=last)?.join(",");
    let name = joined.trim().strip_prefix('"')?.strip_suffix('"')?;
    Some((name.replace("\"\"", "\""), last + 1))
}
