//! Finds the entries that change owner when an agency's marks change, although their records stay.
//! The search index and the clients that follow the change log must then read them again.

use std::collections::BTreeMap;
use std::sync::Arc;

use dela_protocol::id::{AgencyId, EntityId};
use dela_store::StoreError;

use super::Driver;
use crate::query::dataset_kind;
use crate::query::listings::{Listings, Marks};

/// The driver's view of all agencies' marks.
#[derive(Debug, Default)]
pub(super) struct ListedState {
    pub(super) cache: Listings,
    /// The marks as they were when each agency was last checked.
    pub(super) announced: BTreeMap<AgencyId, Arc<Marks>>,
}

impl Driver {
    /// Shares the cache of marks with the search indexer, which learns from it who has left.
    #[doc(hidden)]
    #[must_use]
    pub fn with_listings(mut self, listings: Listings) -> Self {
        self.listed.cache = listings;
        self
    }

    /// Returns the published entries whose marks differ. One that was signed after its first mark has
    /// never been shown without it.
    pub(super) fn entries_with_changed_marks(
        &self,
        agency: AgencyId,
        before: &Marks,
        after: &Marks,
    ) -> Result<Vec<(AgencyId, EntityId)>, StoreError> {
        let mut changed = Vec::new();
        for (mark, publisher) in after.entries() {
            let is_changed = if let Some(former) = before.publisher(&mark.entry) {
                former.name != publisher.name || former.origin != publisher.origin
            } else {
                // An entry that was signed after its first mark has never been shown without it.
                let signed_at = self.reader.newest_position(&agency, &mark.entry);
                match (signed_at, after.marked_at(&mark.entry)) {
                    (Some(signed_at), Some(marked_at)) => signed_at < marked_at,
                    _ => false,
                }
            };
            if is_changed {
                changed.push((agency, mark.entry));
            }
        }

        let removed_marks = before.entries().filter(|(mark, _)| !after.is_listed(&mark.entry));
        for (mark, _) in removed_marks {
            let record = self.reader.newest_of(&agency, &mark.entry)?;
            if record.is_some_and(|record| dataset_kind(record.kind()).is_some()) {
                changed.push((agency, mark.entry));
            }
        }
        Ok(changed)
    }

    /// Announces the remaining listings if a lister's records have been deleted, because they may have
    /// been its duplicates.
    pub(super) fn check_dropped_listers(&mut self) -> Result<(), StoreError> {
        let listers = self.listed.announced.iter().filter(|(_, marks)| marks.has_entries());
        let (present, dropped): (Vec<_>, Vec<_>) =
            listers.partition(|(agency, _)| self.reader.catalogue(agency).is_some());
        if dropped.is_empty() {
            return Ok(());
        }

        // Any remaining listing may have been a duplicate of a deleted one.
        let mut entries = Vec::new();
        for (agency, marks) in present {
            entries.extend(marks.entries().map(|(mark, _)| (*agency, mark.entry)));
        }

        self.listed.announced.retain(|agency, _| self.reader.catalogue(agency).is_some());
        self.log_entry_changes(&entries)
    }
}
