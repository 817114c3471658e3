//! The store's schema: its tables and the encoding of their keys and values.
//!
//! | table        | key                                  | value                                   |
//! | ------------ | ------------------------------------ | --------------------------------------- |
//! | `meta`       | name                                 | `origin`: 8 random bytes                |
//! |              |                                      | `routine rewrite`: its time, 8          |
//! |              |                                      | `remainder/`: see `removals/remainders` |
//! | `agencies`   | agency id, 32                        | agency number, 4                        |
//! | `catalogues` | agency number, 4                     | [`Catalogue::encode`]                   |
//! | `records`    | agency number, 4; epoch, 4; seq, 8   | [records up to there](super::bundle)    |
//! | `newest`     | agency number, 4; epoch, 4; seq, 8   | [entities from there](super::latest)    |
//! | `versions`   | entity id, 16; agency number, 4      | [earlier records](super::versions)      |
//! | `changes`    | number of the first change, 8        | time, 8; agency number, 4; entity ids   |
//!
//! All numbers are big-endian, so keys sort numerically. Agencies are numbered in order of arrival.
//! This shortens a record's key from 44 to 16 bytes, and one agency's records arrive in key order,
//! which the engine writes three times faster than random order.
//!
//! An entity's key includes the agency because the entity id in a record of an unknown, newer kind
//! cannot be validated: an agency that reuses another's id must not hide the other's record.
//! Changes are stored per commit, because even the smallest entry costs the engine 150 bytes.
//!
//! Invariant: all tables are updated together, in one transaction.

use core::ops::Bound;
use std::collections::BTreeMap;
use std::sync::Arc;

use dela_protocol::catalogue::Catalogue;
use dela_protocol::id::{AgencyId, EntityId, FederationId};
use dela_protocol::record::{Position, Record};
use dela_protocol::set_digest::SetDigest;
use dela_protocol::store::Standing;
use dela_protocol::time::Timestamp;
use parking_lot::{Mutex, RwLock};

use crate::bundle::Bundle;
use crate::latest;
use crate::latest::LatestPositions;
use crate::recent_cache::RecentCache;

/// The name of the table of records.
pub(crate) const RECORDS: &str = "records";

/// Pending writes by record key. `None` deletes the entry.
pub(crate) type Writes = BTreeMap<[u8; 16], Option<Vec<u8>>>;

/// The open engine.
#[derive(Debug)]
pub(crate) struct Trees {
    pub(crate) db: sled::Db,
    pub(crate) meta: sled::Tree,
    pub(crate) agencies: sled::Tree,
    pub(crate) catalogues: sled::Tree,
    pub(crate) records: sled::Tree,
    pub(crate) rows: sled::Tree,
    pub(crate) versions: sled::Tree,
    pub(crate) changes: sled::Tree,
}

impl Trees {
    pub(crate) fn open(db: sled::Db) -> Result<Self, TableError> {
        Ok(Self {
            meta: db.open_tree("meta")?,
            agencies: db.open_tree("agencies")?,
            catalogues: db.open_tree("catalogues")?,
            records: db.open_tree(RECORDS)?,
            rows: db.open_tree("newest")?,
            versions: db.open_tree("versions")?,
            changes: db.open_tree("changes")?,
            db,
        })
    }
}

/// The engine's trees, with the in-memory index and cache.
#[derive(Debug)]
pub(crate) struct Tables {
    /// The error is why the engine could not be opened again after a rewrite.
    pub(crate) engine: RwLock<Result<Arc<Trees>, std::io::ErrorKind>>,
    /// A commit holds the write lock, so a reader with the lock finds every record that the index
    /// refers to. Lock order: the [`Directory`] first, then this.
    pub(crate) newest: RwLock<LatestPositions>,
    pub(crate) recent: Mutex<RecentCache>,
}

/// A failure to read or write a table.
#[derive(Debug)]
pub(crate) enum TableError {
    /// The engine failed.
    Engine(sled::Error),
    /// The tables are inconsistent, or hold invalid data.
    Damaged(String),
}

impl From<sled::Error> for TableError {
    fn from(error: sled::Error) -> Self {
        Self::Engine(error)
    }
}

/// The counts from a successful check of a store.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Verified {
    /// The number of agencies.
    pub agencies: u64,
    /// The number of records, including withdrawals.
    pub records: u64,
}

/// The in-memory mapping between agency ids and numbers, at 100 bytes per agency. It never goes
/// stale, because numbers are not reused and agencies are not deleted.
#[derive(Debug, Default)]
pub(crate) struct Directory {
    pub(crate) numbers: BTreeMap<AgencyId, u32>,
    pub(crate) ids: Vec<AgencyId>,
    /// The catalogues by agency number, cached because decoding one verifies a signature.
    pub(crate) catalogues: Vec<Arc<Catalogue>>,
    /// The number of the last visible change. Later changes may already be in the table, but
    /// `catalogues` does not reflect them yet.
    pub(crate) last_change: u64,
}

impl Directory {
    pub(crate) fn number(&self, agency: &AgencyId) -> Option<u32> {
        self.numbers.get(agency).copied()
    }

    pub(crate) fn id(&self, number: u32) -> Option<AgencyId> {
        self.ids.get(usize::try_from(number).ok()?).copied()
    }

    /// Returns the number the next new agency gets.
    pub(crate) fn next(&self) -> u32 {
        u32::try_from(self.ids.len()).unwrap_or(u32::MAX)
    }

    /// Adds an agency with the next number.
    pub(crate) fn add(&mut self, agency: AgencyId) {
        self.numbers.insert(agency, self.next());
        self.ids.push(agency);
    }

    pub(crate) fn catalogue(&self, number: u32) -> Option<&Arc<Catalogue>> {
        self.catalogues.get(usize::try_from(number).ok()?)
    }

    pub(crate) fn of(&self, agency: &AgencyId) -> Option<&Arc<Catalogue>> {
        self.number(agency).and_then(|number| self.catalogue(number))
    }

    /// Stores the new state of a catalogue, and makes the changes up to `last_change` visible.
    pub(crate) fn set_catalogue(&mut self, number: u32, catalogue: Catalogue, last_change: u64) {
        self.last_change = last_change;
        let Ok(index) = usize::try_from(number) else { return };
        match self.catalogues.get_mut(index) {
            Some(held) => *held = Arc::new(catalogue),
            None => self.catalogues.push(Arc::new(catalogue)),
        }
    }
}

impl Tables {
    /// Opens all trees, migrates format 1 and loads the in-memory index.
    pub(crate) fn open(db: sled::Db) -> Result<Self, TableError> {
        let trees = Trees::open(db)?;
        latest::migrate_format_1(&trees.db, &trees.rows)?;
        Ok(Self {
            newest: RwLock::new(LatestPositions::read(&trees.rows)?),
            recent: Mutex::default(),
            engine: RwLock::new(Ok(Arc::new(trees))),
        })
    }

    /// Returns the trees, for one lookup. A rewrite waits until they are dropped, and blocks this
    /// call meanwhile, so a reader must drop them before it calls this again or takes a lock.
    pub(crate) fn trees(&self) -> Result<Arc<Trees>, TableError> {
        self.engine.read().clone().map_err(|cause| {
            let message = format!("the store could not be opened again: {cause}");
            sled::Error::Io(std::io::Error::new(cause, message)).into()
        })
    }

    /// Reads the agency numbers. [`Self::check`] fills in the catalogues.
    pub(crate) fn directory(&self) -> Result<Directory, TableError> {
        let mut numbered_ids = Vec::new();
        for entry in &self.trees()?.agencies {
            let (key, value) = entry?;
            let id = array(&key).map(AgencyId::from_bytes);
            let number = array(&value).map(u32::from_be_bytes);
            let pair = number.zip(id).ok_or_else(|| damaged("an agency's number is invalid"))?;
            numbered_ids.push(pair);
        }
        numbered_ids.sort_unstable();

        let mut directory = Directory::default();
        for (number, id) in numbered_ids {
            if number != directory.next() {
                return Err(damaged("the agency numbers have gaps"));
            }
            directory.add(id);
        }
        directory.last_change = self.last_commit()?.map_or(0, |commit| commit.last());
        Ok(directory)
    }

    /// Reads the state of the catalogue with this agency number.
    pub(crate) fn catalogue(
        &self,
        number: u32,
        federation: &FederationId,
    ) -> Result<Option<Catalogue>, TableError> {
        let Some(bytes) = self.trees()?.catalogues.get(number.to_be_bytes())? else {
            return Ok(None);
        };
        Catalogue::decode(&bytes, federation)
            .map(Some)
            .map_err(|error| TableError::Damaged(format!("a catalogue cannot be read: {error}")))
    }

    /// Reads all small tables, so that damage is detected at startup, and loads the catalogues into
    /// `directory`. With `deep`, also reads all records and checks them against their catalogues.
    pub(crate) fn check(
        &self,
        directory: &mut Directory,
        federation: &FederationId,
        deep: bool,
    ) -> Result<Verified, TableError> {
        let mut verified = Verified::default();
        for (number, id) in (0..).zip(directory.ids.clone()) {
            let catalogue = self.catalogue(number, federation)?;
            let catalogue = catalogue.ok_or_else(|| damaged("an agency has no catalogue"))?;
            if catalogue.id() != id {
                return Err(damaged("a catalogue is stored under another agency's number"));
            }

            verified.agencies += 1;
            let last_change = directory.last_change;
            directory.set_catalogue(number, catalogue.clone(), last_change);
            if deep {
                verified.records += self.check_catalogue(number, catalogue, federation)?;
            }
        }

        if self.trees()?.catalogues.len() != directory.ids.len() {
            return Err(damaged("a catalogue has no agency"));
        }
        if deep {
            self.check_entities()?;
        }
        // This only checks that the last entry of the change log can be read.
        self.last_commit()?;
        Ok(verified)
    }

    /// Checks that the newest record of every entity exists.
    fn check_entities(&self) -> Result<(), TableError> {
        let newest = self.newest.read();
        let all = newest.onwards(EntityId::from_bytes([0; EntityId::BYTES]));
        let mut places: Vec<_> = all.map(|(_, number, position)| (number, position)).collect();
        // In this order each page of the engine is read once.
        places.sort_unstable();
        for (number, position) in places {
            let bundle = self.bundle(number, Bound::Included(position))?;
            let mut records = bundle.iter().flat_map(Bundle::records);
            if !records.any(|packed| packed.header.position == position) {
                return Err(missing());
            }
        }
        Ok(())
    }

    /// Checks the records of a catalogue, and retries if it changed during the check.
    fn check_catalogue(
        &self,
        number: u32,
        mut catalogue: Catalogue,
        federation: &FederationId,
    ) -> Result<u64, TableError> {
        loop {
            let checked = self.check_records(number, &catalogue);
            let Err(TableError::Damaged(_)) = &checked else { return checked };

            let current = self.catalogue(number, federation)?;
            match current {
                Some(current) if current != catalogue => catalogue = current,
                Some(_) | None => return checked,
            }
        }
    }

    fn check_records(&self, number: u32, catalogue: &Catalogue) -> Result<u64, TableError> {
        let mut set = SetDigest::empty();
        let mut count = 0;
        for bundle in self.bundles_after(number, Position::START) {
            for packed in bundle?.records() {
                let record = packed.unpack()?;
                if record.position() != packed.header.position || record.agency() != catalogue.id()
                {
                    return Err(damaged("a record is stored at the wrong position"));
                }
                set.add(&record.id());
                count += 1;
            }
        }

        if set != catalogue.set || count != catalogue.live_count + catalogue.withdrawal_count {
            return Err(damaged("the records do not match their catalogue"));
        }
        Ok(count)
    }

    /// Reads the agency's first bundle whose last position is within the bound `from`.
    pub(crate) fn bundle(
        &self,
        number: u32,
        from: Bound<Position>,
    ) -> Result<Option<Bundle>, TableError> {
        let end = record_key(number, Position { epoch: u32::MAX, seq: u64::MAX });
        let begin = from.map(|position| record_key(number, position));
        if begin == Bound::Excluded(end) {
            return Ok(None);
        }

        let Some(entry) = self.trees()?.records.range((begin, Bound::Included(end))).next() else {
            return Ok(None);
        };
        let (key, value) = entry?;
        Bundle::read(&key, &value).map(Some)
    }

    /// Iterates over an agency's bundles with the records after a position. Iteration ends after an
    /// error.
    ///
    /// Each bundle is a separate lookup, because a commit can move unchanged records to other keys,
    /// where a range scan in progress would miss them.
    pub(crate) fn bundles_after(
        &self,
        number: u32,
        after: Position,
    ) -> impl Iterator<Item = Result<Bundle, TableError>> {
        let mut next = Some(after);
        core::iter::from_fn(move || {
            let after = next.take()?;
            let bundle = self.bundle(number, Bound::Excluded(after)).transpose()?;
            next = bundle.as_ref().ok().map(|bundle| bundle.last);
            Some(bundle.map(|bundle| bundle.after(after)))
        })
    }

    /// Reads the record at a position, with the verification state of its signature.
    pub(crate) fn record(
        &self,
        number: u32,
        position: Position,
    ) -> Result<Option<(Record, Standing)>, TableError> {
        if let Some(cached) = self.recent.lock().take(number, position) {
            return Ok(Some(cached));
        }

        let Some(bundle) = self.bundle(number, Bound::Included(position))? else { return Ok(None) };
        let Some(packed) = bundle.records().find(|packed| packed.header.position == position)
        else {
            return Ok(None);
        };
        Ok(Some((packed.unpack()?, packed.header.standing)))
    }

    /// Reads each agency's newest record about an entity, for the agency numbers that pass
    /// `is_wanted`.
    pub(crate) fn records_about(
        &self,
        entity: &EntityId,
        is_wanted: impl Fn(u32) -> bool,
    ) -> impl Iterator<Item = Result<(u32, Record, Standing), TableError>> {
        let mut previous_number = None;
        core::iter::from_fn(move || {
            let newest = self.newest.read();
            let mut candidates = newest.onwards(*entity).take_while(|(id, ..)| id == entity);
            let (_, number, position) = candidates
                .find(|(_, number, _)| Some(*number) > previous_number && is_wanted(*number))?;
            previous_number = Some(number);
            let stored =
                self.record(number, position).and_then(|stored| stored.ok_or_else(missing));
            Some(stored.map(|(record, standing)| (number, record, standing)))
        })
    }

    /// Returns the newest entry of the change log.
    pub(crate) fn last_commit(&self) -> Result<Option<Commit>, TableError> {
        self.trees()?.changes.last()?.map(|(key, value)| commit(&key, &value)).transpose()
    }
}

/// The change log's entry for one commit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Commit {
    /// The number of its first change.
    pub(crate) first: u64,
    /// The time of the commit.
    pub(crate) at: Timestamp,
    /// The number of the agency.
    pub(crate) agency: u32,
    /// The changed entities; never empty.
    pub(crate) entities: Vec<EntityId>,
}

impl Commit {
    /// Returns the number of its last change.
    pub(crate) fn last(&self) -> u64 {
        self.first.saturating_add(u64::try_from(self.entities.len()).unwrap_or(0)) - 1
    }

    /// Encodes the value for the `changes` table.
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut value = self.at.as_millis().to_be_bytes().to_vec();
        value.extend(self.agency.to_be_bytes());
        for entity in &self.entities {
            value.extend(entity.as_bytes());
        }
        value
    }

    fn decode(key: &[u8], value: &[u8]) -> Option<Self> {
        let (at, rest) = value.split_first_chunk::<8>()?;
        let (agency, rest) = rest.split_first_chunk::<4>()?;
        let (entities, []) = rest.as_chunks::<{ EntityId::BYTES }>() else { return None };
        let first = array(key).map(u64::from_be_bytes).filter(|first| *first > 0)?;
        if entities.is_empty() {
            return None;
        }

        Some(Self {
            first,
            at: Timestamp::from_millis(u64::from_be_bytes(*at)),
            agency: u32::from_be_bytes(*agency),
            entities: entities.iter().copied().map(EntityId::from_bytes).collect(),
        })
    }
}

/// Decodes an entry of the `changes` table.
pub(crate) fn commit(key: &[u8], value: &[u8]) -> Result<Commit, TableError> {
    Commit::decode(key, value).ok_or_else(|| damaged("the change log is invalid"))
}

/// Returns the key of a record.
pub(crate) fn record_key(number: u32, position: Position) -> [u8; 16] {
    let mut key = [0; 16];
    key[..4].copy_from_slice(&number.to_be_bytes());
    key[4..].copy_from_slice(&position_value(position));
    key
}

/// Decodes the agency number in a record key.
pub(crate) fn key_number(key: &[u8]) -> Result<u32, TableError> {
    let number = key.first_chunk().ok_or_else(|| damaged("a record's key is invalid"))?;
    Ok(u32::from_be_bytes(*number))
}

/// Decodes the position in a record key.
pub(crate) fn key_position(key: &[u8]) -> Result<Position, TableError> {
    key.get(4..).map_or_else(|| Err(damaged("a record's key is invalid")), read_position)
}

/// Returns the key of an entity.
pub(crate) fn entity_key(entity: &EntityId, number: u32) -> [u8; 20] {
    let mut key = [0; 20];
    key[..16].copy_from_slice(entity.as_bytes());
    key[16..].copy_from_slice(&number.to_be_bytes());
    key
}

/// Decodes an entity key into the entity id and the agency number.
pub(crate) fn key_entity(key: &[u8]) -> Result<(EntityId, u32), TableError> {
    let [entity @ .., a, b, c, d] =
        array::<20>(key).ok_or_else(|| damaged("an entity's key is invalid"))?;
    Ok((EntityId::from_bytes(entity), u32::from_be_bytes([a, b, c, d])))
}

/// Encodes a position.
pub(crate) fn position_value(position: Position) -> [u8; 12] {
    let mut value = [0; 12];
    value[..4].copy_from_slice(&position.epoch.to_be_bytes());
    value[4..].copy_from_slice(&position.seq.to_be_bytes());
    value
}

/// Decodes a position.
pub(crate) fn read_position(value: &[u8]) -> Result<Position, TableError> {
    let [a, b, c, d, seq @ ..] =
        array::<12>(value).ok_or_else(|| damaged("a position is invalid"))?;
    Ok(Position { epoch: u32::from_be_bytes([a, b, c, d]), seq: u64::from_be_bytes(seq) })
}

fn missing() -> TableError {
    damaged("an entity's record is missing")
}

/// Creates a [`TableError::Damaged`].
pub(crate) fn damaged(what: &str) -> TableError {
    TableError::Damaged(what.to_owned())
}

fn array<const N: usize>(bytes: &[u8]) -> Option<[u8; N]> {
    bytes.try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn record_keys_sort_as_their_numbers_do() {
        let ascending = [(0, 0, 1), (0, 0, 256), (0, 1, 0), (1, 0, 0), (256, 0, 1), (256, 256, 1)];

        let mut keys = Vec::new();
        for (catalogue, epoch, seq) in ascending {
            let position = Position { epoch, seq };
            let key = record_key(catalogue, position);
            assert_eq!(key_position(&key).unwrap(), position);
            keys.push(key);
        }

        assert!(keys.is_sorted());
    }

    fn commit_of_changes_7_and_8() -> Commit {
        Commit {
            first: 7,
            at: Timestamp::from_millis(5),
            agency: 3,
            entities: vec![EntityId::from_bytes([1; 16]), EntityId::from_bytes([2; 16])],
        }
    }

    #[test]
    fn a_commit_has_one_change_for_each_entity() {
        assert_eq!(commit_of_changes_7_and_8().last(), 8);
    }

    #[test]
    fn a_commit_round_trips() {
        let commit = commit_of_changes_7_and_8();

        assert_eq!(Commit::decode(&commit.first.to_be_bytes(), &commit.encode()), Some(commit));
    }

    #[test]
    fn a_truncated_commit_is_rejected() {
        let commit = commit_of_changes_7_and_8();
        let key = commit.first.to_be_bytes();
        let value = commit.encode();

        assert_eq!(Commit::decode(&key, &value[..value.len() - 1]), None);
        assert_eq!(Commit::decode(&key, &value[..12]), None);
        assert_eq!(Commit::decode(&key[1..], &value), None);
    }
}
