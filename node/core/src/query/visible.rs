//! A view of the store without the entries that the operator has hidden.
//!
//! Invariant: the query layer and the search indexer read records only through this view, so hidden
//! entries appear in no response, feed or export.

use core::ops::Deref;

use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::Record;
use dela_store::{Reader, StoreError};

use super::hidden::Hidden;

/// Reads what is shown. All that returns records is here; the rest, of ids and numbers, is
/// the store's own reader.
#[derive(Debug, Clone)]
pub struct VisibleReader {
    reader: Reader,
    hidden: Hidden,
}

impl VisibleReader {
    /// Reads what `reader` does, without what is hidden.
    pub fn new(reader: Reader, hidden: Hidden) -> Self {
        Self { reader, hidden }
    }

    /// Returns what is hidden.
    pub(super) fn hidden(&self) -> &Hidden {
        &self.hidden
    }

    /// Returns the newest record about an entity, also where it is a withdrawal.
    pub(super) fn newest(&self, entity: &EntityId) -> Result<Option<Record>, StoreError> {
        if self.hidden.hides(entity) { Ok(None) } else { self.reader.newest(entity) }
    }

    /// Returns the records held of an agency, by position. After an error there is
    /// nothing more.
    pub(super) fn records(
        &self,
        agency: &AgencyId,
    ) -> impl Iterator<Item = Result<Record, StoreError>> {
        let hidden = self.hidden.clone();
        let is_shown = move |record: &Result<Record, StoreError>| {
            record.as_ref().map_or(true, |record| !hidden.hides(&record.entity()))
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
