//! The data for the change feed: the latest change to each entity, in the order in which this node
//! received them.
//!
//! The change log has every change, but the feed lists only the latest for each entity. From the
//! first request for the feed, the latest position of each entity is kept in memory (24 bytes per
//! entity): the log is read once and then followed. Pages cover fixed ranges of the log, so a full
//! page never gains items; it only loses those that newer changes have superseded.
//!
//! Invariant: the feed includes every published entity, even if its last change is too old to be in
//! the log.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use dela_protocol::description::Description;
use dela_protocol::id::EntityId;
use dela_protocol::record::{Record, RecordKind, Withdrawal};
use dela_protocol::time::Timestamp;
use dela_store::{Change, Reader, StoreError};

use super::agencies::description;
use super::datasets::dataset_kind;
use super::datasets::is_outside_catalogue;
use super::{Index, IndexError, decoded};

/// The batch size for reading the change log.
const CHANGES_PER_STEP: usize = 10_000;

/// How many entities are scanned for one page of entries that predate the log. If most of them are
/// in the log, the page is short rather than slow.
const ENTITIES_PER_PAGE_MAX: usize = 10_000;

/// The latest change to each entity.
#[derive(Debug, Default)]
pub(super) struct LatestChanges {
    through: u64,
    changes: HashMap<EntityId, ChangeMark>,
}

/// The number of a change, and whether it is the first of its entity in the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct ChangeMark {
    number: u64,
    is_first: bool,
}

impl LatestChanges {
    /// Reads the changes that were added to the log since the last call.
    fn follow(&mut self, reader: &Reader) -> Result<(), StoreError> {
        loop {
            let changes = reader.changes_after(self.through, CHANGES_PER_STEP)?;
            let Some(last) = changes.last() else { return Ok(()) };
            self.through = last.number;
            for change in changes {
                let is_first = !self.changes.contains_key(&change.entity);
                self.changes.insert(change.entity, ChangeMark { number: change.number, is_first });
            }
        }
    }
}

/// The effect of an [`Activity`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Done {
    /// The entity was created: the log has no earlier change to it.
    Created(Description),
    /// Its description was updated.
    Updated(Description),
    /// It is no longer published.
    Deleted,
}

/// The latest change to an entity.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Activity {
    /// The number of the change, or `None` if it has been pruned from the log.
    pub number: Option<u64>,
    /// The time by this node's clock. These times never decrease.
    pub at: Timestamp,
    /// The entity.
    pub entity: EntityId,
    /// Its IRI.
    pub iri: String,
    /// The kind of change.
    pub done: Done,
}

/// The range of the change log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Reach {
    /// The log's identifier.
    pub origin: u64,
    /// The number of the oldest change, or that of the next change if the log is empty.
    pub first: u64,
    /// The number of the newest change, or 0 if there has been none.
    pub last: u64,
}

impl Index {
    /// Returns the range of the change log.
    pub fn reach(&self) -> Result<Reach, IndexError> {
        self.ensure_recovered()?;
        let reader = &self.parts.reader;
        // `last` is read first, so that the range excludes concurrent changes.
        let last = reader.last_change()?;
        Ok(Reach { origin: reader.origin(), first: reader.first_change()?, last })
    }

    /// Returns the time of the first change in the log whose number is at least `number`.
    pub fn change_at(&self, number: u64) -> Result<Option<Timestamp>, IndexError> {
        let found = self.parts.reader.changes_after(number.saturating_sub(1), 1)?;
        Ok(found.first().map(|change| change.at))
    }

    /// Returns the activities for the changes from `first` to `last`, except those that a newer
    /// change has superseded.
    pub fn activities(&self, first: u64, last: u64) -> Result<Vec<Activity>, IndexError> {
        self.ensure_recovered()?;
        let count = last.saturating_add(1).saturating_sub(first);
        let count = usize::try_from(count).unwrap_or(usize::MAX);
        let mut changes = self.parts.reader.changes_after(first.saturating_sub(1), count)?;
        changes.retain(|change| change.number <= last);
        let marks = self.change_marks(changes.iter().map(|change| change.entity))?;
        let mut activities = Vec::with_capacity(changes.len());
        for change in changes {
            if let Some(mark) = marks.get(&change.entity)
                && mark.number == change.number
            {
                activities.extend(self.activity(&change, mark.is_first)?);
            }
        }
        Ok(activities)
    }

    /// Returns a page of the published entries whose changes have been pruned from the log, in id
    /// order starting after `after`, and the cursor for the next page.
    pub fn before_the_log(
        &self,
        after: Option<EntityId>,
        limit: usize,
    ) -> Result<(Vec<Activity>, Option<EntityId>), IndexError> {
        self.ensure_recovered()?;
        let reader = &self.parts.reader;
        let first_change = reader.first_change()?;
        // A log that begins with the first change has never been pruned.
        if first_change <= 1 {
            return Ok((Vec::new(), None));
        }

        let log_begins_at = self.change_at(first_change)?.unwrap_or_default();
        let entities = reader.entities_after(after).take(ENTITIES_PER_PAGE_MAX);
        let entities: Vec<EntityId> = entities.collect();
        let is_last_page = entities.len() < ENTITIES_PER_PAGE_MAX;
        let cursor_after_scan = if is_last_page { None } else { entities.last().copied() };
        let marks = self.change_marks(entities.iter().copied())?;
        let is_in_the_log =
            |entity: &EntityId| marks.get(entity).is_some_and(|mark| mark.number >= first_change);

        let mut activities = Vec::new();
        let mut last_examined = None;
        for entity in entities.into_iter().filter(|entity| !is_in_the_log(entity)) {
            if activities.len() >= limit {
                return Ok((activities, last_examined));
            }
            last_examined = Some(entity);
            let Some(record) = reader.newest(&entity)? else { continue };
            let is_first = true;
            if let Some((iri, done)) = self.effect_of(&record, is_first)? {
                let at = record.issued_at().min(log_begins_at);
                activities.push(Activity { number: None, at, entity, iri, done });
            }
        }
        Ok((activities, cursor_after_scan))
    }

    /// Returns the numbers of the changes that created their entities, which are those with no
    /// other change in the log.
    pub(super) fn creations(&self, changes: &[Change]) -> Result<BTreeSet<u64>, IndexError> {
        let marks = self.change_marks(changes.iter().map(|change| change.entity))?;
        let first = self.parts.reader.first_change()?;
        // If the log has been pruned, an entity may be older than its first change in it.
        let creations = marks.values().filter(|mark| mark.is_first && first <= 1);
        Ok(creations.map(|mark| mark.number).collect())
    }

    /// Returns the latest change to each of these entities.
    fn change_marks(
        &self,
        entities: impl Iterator<Item = EntityId>,
    ) -> Result<BTreeMap<EntityId, ChangeMark>, IndexError> {
        let mut newest = self.caches.latest_changes.lock();
        newest.follow(&self.parts.reader)?;
        let known = |entity: EntityId| Some((entity, *newest.changes.get(&entity)?));
        Ok(entities.filter_map(known).collect())
    }

    fn activity(&self, change: &Change, is_first: bool) -> Result<Option<Activity>, IndexError> {
        let effect = if let Some(record) = self.parts.reader.newest(&change.entity)? {
            self.effect_of(&record, is_first)?
        } else {
            // There is no record if the entry is hidden, its withdrawal was pruned, or its agency
            // started a new epoch without it. Only a hidden entry still has a known IRI.
            let hidden = self.hidden().of(&change.entity).map(|hidden| hidden.iri);
            hidden.filter(|iri| !is_outside_catalogue(iri)).map(|iri| (iri, Done::Deleted))
        };
        let Change { number, at, entity, .. } = *change;
        Ok(effect.map(|(iri, done)| Activity { number: Some(number), at, entity, iri, done }))
    }

    /// Returns a record's IRI and effect, or `None` if it is not about a catalogue entry.
    fn effect_of(
        &self,
        record: &Record,
        is_first: bool,
    ) -> Result<Option<(String, Done)>, IndexError> {
        if record.kind() == RecordKind::Withdrawal {
            let Withdrawal { iri, .. } = decoded(record, Withdrawal::decode(record.body()))?;
            if is_outside_catalogue(&iri) {
                return Ok(None);
            }
            // The IRI stays in the feed if another agency also describes it.
            let done = match self.described_by_another(&iri)? {
                Some(description) => Done::Updated(description),
                None => Done::Deleted,
            };
            return Ok(Some((iri, done)));
        }
        if dataset_kind(record.kind()).is_none() {
            return Ok(None);
        }
        let Some(description) = description(record)? else { return Ok(None) };
        let iri = description.iri().to_owned();
        let done = if is_first { Done::Created(description) } else { Done::Updated(description) };
        Ok(Some((iri, done)))
    }

    fn described_by_another(&self, iri: &str) -> Result<Option<Description>, IndexError> {
        for record in self.records_about(iri)? {
            if dataset_kind(record.kind()).is_some()
                && let Some(description) = description(&record)?
            {
                return Ok(Some(description));
            }
        }
        Ok(None)
    }
}
