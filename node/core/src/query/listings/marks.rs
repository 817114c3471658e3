//! One agency's signed marks and decisions, as they are kept in memory.
//!
//! Invariant: marks beyond the protocol's limits are ignored, in the same order at every node.

use std::collections::BTreeMap;
use std::sync::Arc;

use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::limits::{LISTED_ENTRIES_MAX, LISTED_PUBLISHERS_MAX};
use dela_protocol::listing::{ListingBody as _, Mark, MarkBatch, OrganisationDecisions, Origin};
use dela_protocol::record::Position;
use dela_store::{Reader, StoreError};

use super::publishers::{Aliases, ListedPublisher};

/// An agency's signed statements about other organisations.
#[derive(Debug, Default)]
pub struct Marks {
    /// One for each origin.
    pub(crate) publishers: Vec<Arc<ListedPublisher>>,
    pub(crate) decisions: OrganisationDecisions,
    pub(super) aliases: Aliases,
    entries: BTreeMap<EntityId, MarkedEntry>,
    /// The listings that have given way, each with the index of its publisher and the member's entry.
    yielded: BTreeMap<EntityId, (usize, EntityId)>,
    /// The entities and positions of the records that it was read from.
    records: Vec<(EntityId, Position)>,
    digest: blake3::Hasher,
}

#[derive(Debug, Clone, Copy)]
struct MarkedEntry {
    mark: Mark,
    publisher: usize,
    /// The index of its batch in `records`.
    record: usize,
}

/// Returns the entities and positions of an agency's marks and decisions. Does not read the disk.
fn locate(reader: &Reader, agency: &AgencyId) -> Vec<(EntityId, Position)> {
    let iris = (0..=u8::MAX).map(MarkBatch::iri_of).chain([OrganisationDecisions::IRI.to_owned()]);
    let entities = iris.map(|iri| EntityId::of(agency, &iri));
    entities.filter_map(|entity| Some((entity, reader.newest_position(agency, &entity)?))).collect()
}

impl Marks {
    pub(super) fn read(reader: &Reader, agency: &AgencyId) -> Result<Self, StoreError> {
        let mut marks = Self::default();
        let mut origins = BTreeMap::new();
        for (entity, _) in locate(reader, agency) {
            // A record that is not verified yet is left out, so the marks are read again later.
            let Some(record) = reader.newest_of(agency, &entity)? else { continue };
            if let Some(batch) = MarkBatch::of(&record) {
                marks.add_batch(batch, &mut origins);
            } else if let Some(decisions) = OrganisationDecisions::of(&record) {
                marks.decisions = decisions;
            }
            marks.digest.update(record.body());
            marks.records.push((entity, record.position()));
        }

        let mut origins: Vec<(Origin, usize)> = origins.into_iter().collect();
        origins.sort_by_key(|(_, index)| *index);
        let origins = origins.into_iter().map(|(origin, _)| origin).collect();
        marks.publishers = ListedPublisher::resolve(origins, &marks.decisions);
        marks.aliases = Aliases::new(&marks.decisions);
        Ok(marks)
    }

    fn add_batch(&mut self, batch: MarkBatch, origins: &mut BTreeMap<Origin, usize>) {
        for group in batch.groups {
            let origin_count = origins.len();
            let mark_count =
                self.entries.len() + self.yielded.len() + group.entries.len() + group.yielded.len();
            let has_room =
                origin_count < LISTED_PUBLISHERS_MAX || origins.contains_key(&group.origin);
            if !has_room || mark_count > LISTED_ENTRIES_MAX {
                continue;
            }

            let publisher_index = *origins.entry(group.origin).or_insert(origin_count);
            let record_index = self.records.len();
            for mark in group.entries {
                self.entries.insert(
                    mark.entry,
                    MarkedEntry { mark, publisher: publisher_index, record: record_index },
                );
            }
            for (listing, entry) in group.yielded {
                self.yielded.insert(listing, (publisher_index, entry));
            }
        }
    }

    /// Returns whether its records are still the agency's newest.
    pub(super) fn is_current(&self, reader: &Reader, agency: &AgencyId) -> bool {
        self.records == locate(reader, agency)
    }

    /// Returns a hash of everything that it states.
    pub(crate) fn digest(&self) -> blake3::Hash {
        self.digest.finalize()
    }

    /// Returns whether it states nothing.
    pub fn is_empty(&self) -> bool {
        self.publishers.is_empty() && self.decisions == OrganisationDecisions::default()
    }

    /// Returns whether the agency lists any entry.
    pub fn has_entries(&self) -> bool {
        !self.entries.is_empty()
    }

    /// Returns whether an entry is listed.
    pub fn is_listed(&self, entry: &EntityId) -> bool {
        self.entries.contains_key(entry)
    }

    /// Returns the organisation that a listed entry belongs to.
    pub fn publisher(&self, entry: &EntityId) -> Option<&Arc<ListedPublisher>> {
        self.publishers.get(self.entries.get(entry)?.publisher)
    }

    pub(crate) fn mark(&self, entry: &EntityId) -> Option<Mark> {
        self.entries.get(entry).map(|marked| marked.mark)
    }

    /// Returns the position of the batch that marks an entry.
    pub(crate) fn marked_at(&self, entry: &EntityId) -> Option<Position> {
        self.records.get(self.entries.get(entry)?.record).map(|(_, position)| *position)
    }

    /// Returns the marks, each with its organisation.
    pub(crate) fn entries(&self) -> impl Iterator<Item = (Mark, &Arc<ListedPublisher>)> {
        let all = self.entries.values();
        all.filter_map(|marked| Some((marked.mark, self.publishers.get(marked.publisher)?)))
    }

    /// Returns the member's entry that a listing has given way to.
    pub(crate) fn successor(&self, listing: &EntityId) -> Option<EntityId> {
        self.yielded.get(listing).map(|(_, entry)| *entry)
    }

    /// Returns the listings that have given way, each with its organisation and the member's entry.
    pub(crate) fn yielded(
        &self,
    ) -> impl Iterator<Item = (EntityId, &Arc<ListedPublisher>, EntityId)> {
        self.yielded.iter().filter_map(|(listing, (publisher, entry))| {
            Some((*listing, self.publishers.get(*publisher)?, *entry))
        })
    }

    /// Returns whether the agency has signed the batch with this number.
    pub(crate) fn has_batch(&self, agency: &AgencyId, slot: u8) -> bool {
        let batch = EntityId::of(agency, &MarkBatch::iri_of(slot));
        self.records.iter().any(|(entity, _)| *entity == batch)
    }
}
