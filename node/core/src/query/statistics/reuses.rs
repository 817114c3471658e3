//! The reuses that members have reported, and whose data each one concerns.

use dela_protocol::agency::agency_of_profile;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::note::{Note, NoteKind};
use dela_protocol::record::{Record, RecordKind};
use dela_protocol::time::Timestamp;
use parking_lot::Mutex;

use crate::query::record_cache::{Extract, RecordCache};
use crate::query::{Index, IndexError};

/// The most publishers that one note counts for: as many subjects as its page shows.
const PUBLISHERS_MAX: usize = 10;

#[derive(Debug, Default)]
pub(crate) struct Cache(Mutex<RecordCache<Reuse>>);

/// A note about a use of some members' data.
#[derive(Debug, Clone)]
pub(crate) struct Reuse {
    pub(crate) note: EntityId,
    pub(crate) signed_at: Timestamp,
    pub(crate) publishers: Vec<AgencyId>,
}

impl Extract for Reuse {
    const KIND: RecordKind = RecordKind::Note;

    fn of(record: &Record) -> Option<Self> {
        let note = Note::of(&record.description().ok()??)?;
        // A note about a dataset also names its publisher.
        let named = note.about.iter().filter_map(|iri| agency_of_profile(iri));
        let publishers: Vec<_> = named.take(PUBLISHERS_MAX).collect();
        let is_reuse = note.kind == NoteKind::Use && !publishers.is_empty();
        is_reuse.then(|| Self { note: record.entity(), signed_at: record.issued_at(), publishers })
    }
}

impl Index {
    /// Returns the reuses that this node shows.
    pub(crate) fn reported_reuses(&self) -> Result<Vec<Reuse>, IndexError> {
        let mut cache = self.caches.reuses.0.lock();
        cache.update(self.reader())?;
        let shown = cache.records.iter().filter(|(by, _)| self.shown_catalogue(by).is_some());
        let reuses = shown.flat_map(|(_, reuses)| reuses.values());
        Ok(reuses.filter(|reuse| !self.hidden().hides(&reuse.note)).cloned().collect())
    }

    /// Returns the notes that report a reuse of an agency's data, newest first.
    pub(crate) fn reuses_of(&self, publisher: &AgencyId) -> Result<Vec<EntityId>, IndexError> {
        let mut reuses = self.reported_reuses()?;
        reuses.retain(|reuse| reuse.publishers.contains(publisher));
        reuses.sort_by_key(|reuse| core::cmp::Reverse((reuse.signed_at, reuse.note)));
        Ok(reuses.into_iter().map(|reuse| reuse.note).collect())
    }
}
