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
        if let Some(found) = names.iter().map(|name| self.column_index(name)).collect() {
            return Ok(found);
        }

        let keys = self.columns.iter().enumerate().filter(|(_, column)| column.key.contains(','));
        let mut split_keys: Vec<(usize, Vec<String>)> = keys
            .map(|(index, column)| (index, column.key.split(',').map(fold_name).collect()))
            .collect();
        split_keys.sort_by_key(|(_, parts)| Reverse(parts.len()));

        let folded: Vec<String> = names.iter().map(|name| fold_name(name)).collect();
        let mut indices = Vec::new();
        let mut position = 0;
        while let Some(rest @ [name, ..]) = names.get(position..) {
            let folded = folded.get(position..).unwrap_or_default();
            let longest = split_keys.iter().find(|(_, parts)| folded.starts_with(parts));
            let (index, count) = if let Some((index, parts)) = longest {
                (*index, parts.len())
            } else if let Some((name, count)) = unquote(rest) {
                (self.demand_column(&name)?, count)
            } else {
                (self.demand_column(name)?, 1)
            };
            indices.push(index);
            position += count;
        }
        Ok(indices)
    }
}

/// Returns the quoted name that the entries begin with, and the number of entries that it covers.
fn unquote(entries: &[String]) -> Option<(String, usize)> {
    if !entries.first()?.trim_start().starts_with('"') {
        return None;
    }

    let mut quotes = 0;
    let last = entries.iter().position(|entry| {
        quotes += entry.matches('"').count();
        quotes % 2 == 0
    })?;

    let joined = entries.get(..=last)?.join(",");
    let name = joined.trim().strip_prefix('"')?.strip_suffix('"')?;
    Some((name.replace("\"\"", "\""), last + 1))
}
