//! The released variants of [`Index`]'s methods, each a thin wrapper over a more general one.

use dela_search::{Refinement, Selection};

use super::{Entries, Entry, Index, IndexError, SignedEntry, Visited};

impl Index {
    /// Returns the selected entries.
    pub fn entries(&self, selection: &Selection) -> Result<Entries, IndexError> {
        let mut entries = Vec::new();
        let visited = self.visit_entries(selection, |entry| {
            entries.push(entry);
            Ok::<_, IndexError>(())
        })?;
        Ok(Entries { total: visited.total, entries })
    }

    /// Calls `visit` for each selected entry, so that a page of large entries need not be in memory
    /// at once. Stops at the first error.
    pub fn visit_entries<E: From<IndexError>>(
        &self,
        selection: &Selection,
        visit: impl FnMut(Entry) -> Result<(), E>,
    ) -> Result<Visited, E> {
        self.visit_refined(selection, &Refinement::default(), visit)
    }

    /// Returns the total number of entries, and the signing times of a range of them, in id order.
    pub fn signed_at(
        &self,
        skip: usize,
        limit: usize,
    ) -> Result<(u64, Vec<SignedEntry>), IndexError> {
        self.dated(skip, limit, |record| Ok(record.issued_at()))
    }
}
