//! A view of the store without the entries that the operator has hidden, or their agency has retracted.
//!
//! Invariant: the query layer and the search indexer read records only through this view, so hidden
//! entries appear in no response, feed or export.

use core::ops::Deref;

use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::Record;
use dela_store::{Reader, StoreError};

use super::hidden::Hidden;
use super::listings::Listings;

/// A reader that omits hidden entries. It overrides the methods that return records to queries, and
/// dereferences to the store's reader for the rest.
#[derive(Debug, Clone)]
pub struct VisibleReader {
    reader: Reader,
    hidden: Hidden,
    listings: Listings,
}

impl VisibleReader {
    /// Wraps `reader`, omitting the entries in `hidden`.
    pub fn new(reader: Reader, hidden: Hidden) -> Self {
        Self { reader, hidden, listings: Listings::default() }
    }

    pub(super) const fn listings(&self) -> &Listings {
        &self.listings
    }

    /// Returns the hidden entries.
    pub(super) fn hidden(&self) -> &Hidden {
        &self.hidden
    }

    /// Returns the newest record about an entity, which may be a withdrawal, or `None` if the
    /// entity is hidden.
    pub(super) fn newest(&self, entity: &EntityId) -> Result<Option<Record>, StoreError> {
        if self.hidden.hides(entity) {
            return Ok(None);
        }
        Ok(self.reader.newest(entity)?.filter(|record| !self.reader.is_retracted(record)))
    }

    /// Returns the newest records about these entities, skipping unknown and hidden ones.
    pub(super) fn newest_of_each(
        &self,
        entities: impl IntoIterator<Item = EntityId>,
    ) -> Result<Vec<Record>, StoreError> {
        entities.into_iter().filter_map(|entity| self.newest(&entity).transpose()).collect()
    }

    /// Returns an agency's visible records in order of position. The iterator ends after an error.
    pub(super) fn records(
        &self,
        agency: &AgencyId,
    ) -> impl Iterator<Item = Result<Record, StoreError>> {
        let hidden = self.hidden.clone();
        let removals = self.reader.removals().of(agency);
        let is_shown = move |record: &Result<Record, StoreError>| {
            let Ok(record) = record else { return true };
            let is_retracted = removals.as_ref().is_some_and(|set| set.retracts_entry(record));
            !is_retracted && !hidden.hides(&record.entity())
        };
        self.reader.records(agency).filter(is_shown)
    }
}

impl Deref for VisibleReader {
    type Target = Reader;

    fn deref(&self) -> &Reader {
        &self.reader
    }
}
