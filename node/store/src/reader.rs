//! Read access to the store from other threads.
//!
//! Invariants: each lookup sees a commit either completely or not at all, including a lookup of an
//! entity followed by its record. A reader never sees a record whose own signature has not been
//! verified.

use std::sync::Arc;

use dela_os::panics::OnPanic;
use dela_protocol::catalogue::Catalogue;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::{Position, Record, RecordKind};
use dela_protocol::store::Standing;
use dela_protocol::time::Timestamp;

use crate::bundle::PackedRecord;
use crate::error::StoreError;
use crate::removals::Removals;
use crate::tables::{CheckDepth, Directory, TableError, Verified};
use crate::versions::Version;
use crate::{Shared, tables, versions};

/// A read-only handle to the store, usable from any thread.
#[derive(Debug, Clone)]
pub struct Reader {
    pub(crate) shared: Arc<Shared>,
}

/// An entry of the change log: an entity got a new record, or lost its last one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Change {
    /// Its sequence number in this store's log, starting at 1.
    pub number: u64,
    /// The time of the change, by this node's clock.
    pub at: Timestamp,
    /// The agency whose catalogue changed.
    pub agency: AgencyId,
    /// The entity that changed.
    pub entity: EntityId,
}

impl Reader {
    pub(crate) fn new(shared: Arc<Shared>) -> Self {
        Self { shared }
    }

    /// Returns the random id of this store's change log. A recreated store has a new id, so that
    /// consumers of the old log notice.
    pub fn origin(&self) -> u64 {
        self.shared.origin
    }

    /// Returns the removals that the node keeps.
    #[doc(hidden)]
    pub fn removals(&self) -> &Removals {
        &self.shared.removals
    }

    /// Returns the state of every agency's catalogue.
    pub fn catalogues(&self) -> Vec<Arc<Catalogue>> {
        self.shared.directory.read().catalogues.clone()
    }

    /// Returns the state of every agency's catalogue, and the number of the last change that this
    /// state includes.
    pub fn catalogues_through(&self) -> (Vec<Arc<Catalogue>>, u64) {
        let directory = self.shared.directory.read();
        (directory.catalogues.clone(), directory.last_change)
    }

    /// Returns the state of one agency's catalogue.
    pub fn catalogue(&self, agency: &AgencyId) -> Option<Arc<Catalogue>> {
        self.shared.directory.read().catalogue_of(agency).cloned()
    }

    /// Returns the position of the head of an agency's stored catalogue.
    #[doc(hidden)]
    pub fn position_of(&self, agency: &AgencyId) -> Option<Position> {
        Some(self.catalogue(agency)?.head.as_ref()?.position())
    }

    /// Returns the newest record about an entity, which may be a withdrawal.
    pub fn newest(&self, entity: &EntityId) -> Result<Option<Record>, StoreError> {
        self.shared.read(|| self.find_newest(entity, |_| true))
    }

    fn find_newest(
        &self,
        entity: &EntityId,
        is_wanted_agency: impl Fn(u32) -> bool,
    ) -> Result<Option<Record>, TableError> {
        let mut fallback = None;
        for found in self.shared.tables.records_about(entity, is_wanted_agency) {
            let (agency_number, record, standing) = found?;
            if !self.shared.is_visible(agency_number, record.position(), standing) {
                continue;
            }
            // Verification has proved that a visible record is about the entity that it names. A
            // record of an unknown, newer kind has no IRI to prove that, so it is only a fallback.
            match record.kind() {
                RecordKind::Later(_) => fallback = fallback.or(Some(record)),
                _ => return Ok(Some(record)),
            }
        }
        Ok(fallback)
    }

    /// Returns an agency's newest record about one of its entities.
    pub fn newest_of(
        &self,
        agency: &AgencyId,
        entity: &EntityId,
    ) -> Result<Option<Record>, StoreError> {
        let Some(agency_number) = self.shared.agency_number(agency) else { return Ok(None) };
        self.shared.read(|| self.find_newest(entity, |candidate| candidate == agency_number))
    }

    /// Returns the position of an agency's newest record about an entity, without reading it. The
    /// record may not be visible yet.
    pub fn newest_position(&self, agency: &AgencyId, entity: &EntityId) -> Option<Position> {
        let agency_number = self.shared.agency_number(agency)?;
        self.shared.tables.latest_positions.read().position(agency_number, entity)
    }

    /// Returns the agency that owns an entity, without reading the record.
    pub fn agency_of(&self, entity: &EntityId) -> Option<AgencyId> {
        let first = self.shared.tables.latest_positions.read().iter_from(*entity).next();
        let (_, agency_number, _) = first.filter(|(found, ..)| found == entity)?;
        self.shared.agency_id(agency_number)
    }

    /// Returns the entity's versions before `newest`, newest first. Only versions that this node
    /// has held are included.
    pub fn versions(&self, newest: &Record) -> Result<Vec<Version>, StoreError> {
        self.shared.read(|| self.find_versions(newest))
    }

    /// Returns the versions of an entity that precede `newest`, the latest first.
    fn find_versions(&self, newest: &Record) -> Result<Vec<Version>, TableError> {
        let Some(agency_number) = self.shared.agency_number(&newest.agency()) else {
            return Ok(Vec::new());
        };
        let key = tables::entity_key(&newest.entity(), agency_number);
        let Some(value) = self.shared.tables.trees()?.versions.get(key)? else {
            return Ok(Vec::new());
        };

        let mut earlier = versions::decode(&value)?;
        earlier.retain(|version| version.position < newest.position());
        earlier.reverse();
        Ok(earlier)
    }

    /// Returns an agency's visible records in order of position. Iteration ends after an error.
    pub fn records(&self, agency: &AgencyId) -> impl Iterator<Item = Result<Record, StoreError>> {
        self.records_where(agency, None)
    }

    /// Like [`Self::records`], for one kind. Bundles without such a record are not decompressed.
    pub fn records_of_kind(
        &self,
        agency: &AgencyId,
        kind: RecordKind,
    ) -> impl Iterator<Item = Result<Record, StoreError>> {
        self.records_where(agency, Some(kind))
    }

    fn records_where(
        &self,
        agency: &AgencyId,
        kind: Option<RecordKind>,
    ) -> impl Iterator<Item = Result<Record, StoreError>> {
        let shared = &*self.shared;
        let agency_number = shared.agency_number(agency);
        let mut records =
            agency_number.into_iter().flat_map(move |number| shared.visible_records(number, kind));

        // The iterator ends after its first error.
        let mut has_failed = false;
        core::iter::from_fn(move || {
            let record = OnPanic::Abort.run(|| records.next())?;
            let follows_error = core::mem::replace(&mut has_failed, record.is_err());
            if follows_error {
                return None;
            }
            Some(shared.note_damage(record))
        })
    }

    /// Returns each entity that has a record, even if it is a withdrawal, once.
    pub fn entities(&self) -> impl Iterator<Item = EntityId> {
        self.entities_after(None)
    }

    /// Like [`Self::entities`], in order of id and starting after `after`.
    pub fn entities_after(&self, after: Option<EntityId>) -> impl Iterator<Item = EntityId> {
        let first = after.unwrap_or(EntityId::from_bytes([0; EntityId::BYTES]));
        self.entities_from(first).filter(move |entity| Some(*entity) != after)
    }

    /// Takes the lock again for each entity, so that a slow consumer never blocks a commit.
    fn entities_from(&self, first: EntityId) -> impl Iterator<Item = EntityId> {
        let mut previous = None;
        core::iter::from_fn(move || {
            let index = self.shared.tables.latest_positions.read();
            let mut entities =
                index.iter_from(previous.unwrap_or(first)).map(|(entity, ..)| entity);
            let next = entities.find(|entity| Some(*entity) != previous)?;
            previous = Some(next);
            Some(next)
        })
    }

    /// Returns the entities whose id begins with these hexadecimal digits, at
    /// most `limit` of them, each once.
    pub fn beginning_with(&self, digits: &str, limit: usize) -> Vec<EntityId> {
        let Ok(first) = format!("{digits:0<0$}", 2 * EntityId::BYTES).parse() else {
            return Vec::new();
        };
        let onwards = self.entities_from(first);
        onwards.take_while(|entity| entity.to_string().starts_with(digits)).take(limit).collect()
    }

    /// Returns up to `limit` changes after change `number`, in order.
    pub fn changes_after(&self, number: u64, limit: usize) -> Result<Vec<Change>, StoreError> {
        self.shared.read(|| self.find_changes(number, limit))
    }

    fn find_changes(&self, after: u64, limit: usize) -> Result<Vec<Change>, TableError> {
        let last_visible = self.shared.directory.read().last_change;
        let trees = self.shared.tables.trees()?;
        let log = &trees.changes;

        // A commit's key is its first change, so the commit with the next change may have a lower
        // key.
        let next_change = after.saturating_add(1).to_be_bytes();
        let start_key = match log.range(..=next_change).next_back() {
            Some(entry) => entry.map(|(key, _)| key)?,
            None => sled::IVec::from(&next_change),
        };

        let mut changes = Vec::new();
        for entry in log.range(start_key..) {
            let (key, value) = entry?;
            let commit = tables::decode_commit(&key, &value)?;
            let Some(agency) = self.shared.agency_id(commit.agency) else {
                return Err(tables::damaged("a change refers to an unknown agency"));
            };

            for (number, entity) in (commit.first..).zip(commit.entities) {
                if changes.len() >= limit || number > last_visible {
                    return Ok(changes);
                }
                if number > after {
                    changes.push(Change { number, at: commit.at, agency, entity });
                }
            }
        }
        Ok(changes)
    }

    /// Returns the number of the last visible change, or 0 if there is none.
    pub fn last_change(&self) -> Result<u64, StoreError> {
        Ok(self.shared.directory.read().last_change)
    }

    /// Returns the number of the oldest change in the log, or 1 if the log is empty. A consumer
    /// whose next change is older than this has missed changes, and must read the whole store.
    pub fn first_change(&self) -> Result<u64, StoreError> {
        let first = self.shared.read(|| {
            let entry = self.shared.tables.trees()?.changes.first()?;
            entry.map(|(key, value)| tables::decode_commit(&key, &value)).transpose()
        })?;
        Ok(first.map_or(1, |commit| commit.first))
    }

    /// Returns the time of the newest change, if any.
    pub fn changed_at(&self) -> Result<Option<Timestamp>, StoreError> {
        let last = self.shared.read(|| self.shared.tables.last_commit())?;
        Ok(last.map(|commit| commit.at))
    }

    /// Returns the number of the first logged change at or after `moment`. If there is none,
    /// returns the number that the next change will get.
    pub fn first_change_since(&self, moment: Timestamp) -> Result<u64, StoreError> {
        self.shared.read(|| self.find_first_change_since(moment))
    }

    /// Uses binary search, since the log's times never decrease.
    fn find_first_change_since(&self, moment: Timestamp) -> Result<u64, TableError> {
        let newest = self.shared.tables.last_commit()?;
        let trees = self.shared.tables.trees()?;
        let log = &trees.changes;
        let Some((key, value)) = log.first()? else { return Ok(1) };

        // The log's times never decrease, so this is a binary search over change numbers.
        let mut low = tables::decode_commit(&key, &value)?.first;
        let mut high = newest.map_or(low, |commit| commit.last() + 1);
        while low < high {
            let middle = low.midpoint(high);
            let Some(entry) = log.range(..=middle.to_be_bytes()).next_back() else {
                // Entries that were pruned during the search precede the rest of the log.
                low = middle + 1;
                continue;
            };
            let (key, value) = entry?;
            let commit = tables::decode_commit(&key, &value)?;
            if commit.at < moment {
                low = commit.last() + 1;
            } else {
                high = commit.first.max(low);
            }
        }
        Ok(low)
    }

    /// Reads and checks the whole store. Returns its counts, or the first damage found.
    pub fn verify(&self) -> Result<Verified, StoreError> {
        let shared = &*self.shared;
        let directory = shared.directory.read();
        let mut scratch_directory =
            Directory { ids: directory.ids.clone(), ..Directory::default() };
        shared.read(|| {
            shared.tables.check(&mut scratch_directory, &shared.federation, CheckDepth::Deep)
        })
    }

    /// Returns the record at a position.
    pub fn record(
        &self,
        agency: &AgencyId,
        position: Position,
    ) -> Result<Option<Record>, StoreError> {
        let Some(agency_number) = self.shared.agency_number(agency) else { return Ok(None) };
        let stored = self.shared.read(|| self.shared.tables.record(agency_number, position))?;
        let Some((record, standing)) = stored else { return Ok(None) };
        Ok(self.shared.is_visible(agency_number, position, standing).then_some(record))
    }
}

impl Shared {
    /// Iterates over an agency's visible records of one kind, or of all kinds.
    fn visible_records(
        &self,
        agency_number: u32,
        kind: Option<RecordKind>,
    ) -> impl Iterator<Item = Result<Record, TableError>> {
        let is_wanted = move |packed: &PackedRecord| {
            let header = packed.header;
            let has_wanted_kind = kind.is_none_or(|kind| kind.number() == header.kind);
            has_wanted_kind && self.is_visible(agency_number, header.position, header.standing)
        };

        let bundles = self.tables.bundles_after(agency_number, Position::START);
        bundles.flat_map(move |bundle| match bundle {
            Ok(bundle) => {
                bundle.records().filter(is_wanted).map(|packed| packed.unpack()).collect()
            }
            Err(error) => vec![Err(error)],
        })
    }

    /// Returns whether a record stored with this standing is visible to readers.
    fn is_visible(&self, agency_number: u32, position: Position, standing: Standing) -> bool {
        match standing {
            Standing::Verified => true,
            Standing::Quarantined => false,
            Standing::Unverified => {
                let directory = self.directory.read();
                let catalogue = directory.catalogue(agency_number);
                catalogue.is_some_and(|catalogue| position <= catalogue.checked)
            }
        }
    }
}
