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
    pub(crate) latest_positions: RwLock<LatestPositions>,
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

/// How much of a store a check reads.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum CheckDepth {
    /// Only the small tables.
    Quick,
    /// All records as well, which are compared with their catalogues.
    Deep,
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
    pub(crate) fn agency_number(&self, agency: &AgencyId) -> Option<u32> {
        self.numbers.get(agency).copied()
    }

    pub(crate) fn id(&self, agency_number: u32) -> Option<AgencyId> {
        self.ids.get(usize::try_from(agency_number).ok()?).copied()
    }

    /// Returns the number the next new agency gets.
    pub(crate) fn next_number(&self) -> u32 {
        u32::try_from(self.ids.len()).unwrap_or(u32::MAX)
    }

    /// Adds an agency with the next number.
    pub(crate) fn add(&mut self, agency: AgencyId) {
        self.numbers.insert(agency, self.next_number());
        self.ids.push(agency);
    }

    pub(crate) fn catalogue(&self, agency_number: u32) -> Option<&Arc<Catalogue>> {
        self.catalogues.get(usize::try_from(agency_number).ok()?)
    }

    pub(crate) fn catalogue_of(&self, agency: &AgencyId) -> Option<&Arc<Catalogue>> {
        self.agency_number(agency).and_then(|agency_number| self.catalogue(agency_number))
    }

    /// Stores the new state of a catalogue, and makes the changes up to `last_change` visible.
    pub(crate) fn set_catalogue(
        &mut self,
        agency_number: u32,
        catalogue: Catalogue,
        last_change: u64,
    ) {
        self.last_change = last_change;
        let Ok(index) = usize::try_from(agency_number) else { return };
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
            latest_positions: RwLock::new(LatestPositions::read(&trees.rows)?),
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

    /// Writes the engine's buffer to its log, and returns the number of bytes written.
    pub(crate) fn flush(&self) -> Result<usize, TableError> {
        Ok(self.trees()?.db.flush()?)
    }

    /// Reads the agency numbers. [`Self::check`] fills in the catalogues.
    pub(crate) fn read_directory(&self) -> Result<Directory, TableError> {
        let mut numbered_ids = Vec::new();
        for entry in &self.trees()?.agencies {
            let (key, value) = entry?;
            let id = to_array(&key).map(AgencyId::from_bytes);
            let agency_number = to_array(&value).map(u32::from_be_bytes);
            let (Some(agency_number), Some(id)) = (agency_number, id) else {
                return Err(damaged("an agency's number is invalid"));
            };
            numbered_ids.push((agency_number, id));
        }
        numbered_ids.sort_unstable();

        let mut directory = Directory::default();
        for (agency_number, id) in numbered_ids {
            if agency_number != directory.next_number() {
                return Err(damaged("the agency numbers have gaps"));
            }
            directory.add(id);
        }
        directory.last_change = self.last_commit()?.map_or(0, |commit| commit.last());
        Ok(directory)
    }

    /// Reads the state of the catalogue with this agency number.
    pub(crate) fn read_catalogue(
        &self,
        agency_number: u32,
        federation: &FederationId,
    ) -> Result<Option<Catalogue>, TableError> {
        let Some(bytes) = self.trees()?.catalogues.get(agency_number.to_be_bytes())? else {
            return Ok(None);
        };
        Catalogue::decode(&bytes, federation)
            .map(Some)
            .map_err(|error| TableError::Damaged(format!("a catalogue cannot be read: {error}")))
    }

    /// Reads all small tables, so that damage is detected at startup, and loads the catalogues into
    /// `directory`.
    pub(crate) fn check(
        &self,
        directory: &mut Directory,
        federation: &FederationId,
        depth: CheckDepth,
    ) -> Result<Verified, TableError> {
        let mut verified = Verified::default();
        for (agency_number, id) in (0..).zip(directory.ids.clone()) {
            let catalogue = self.read_catalogue(agency_number, federation)?;
            let catalogue = catalogue.ok_or_else(|| damaged("an agency has no catalogue"))?;
            if catalogue.id() != id {
                return Err(damaged("a catalogue is stored under another agency's number"));
            }

            verified.agencies += 1;
            let last_change = directory.last_change;
            directory.set_catalogue(agency_number, catalogue.clone(), last_change);
            if depth == CheckDepth::Deep {
                verified.records +=
                    self.check_records_with_retry(agency_number, catalogue, federation)?;
            }
        }

        if self.trees()?.catalogues.len() != directory.ids.len() {
            return Err(damaged("a catalogue has no agency"));
        }
        if depth == CheckDepth::Deep {
            self.check_entities()?;
        }
        // This only checks that the last entry of the change log can be read.
        self.last_commit()?;
        Ok(verified)
    }

    /// Checks that the newest record of every entity exists.
    fn check_entities(&self) -> Result<(), TableError> {
        let index = self.latest_positions.read();
        let entries = index.iter_from(EntityId::from_bytes([0; EntityId::BYTES]));
        let mut record_keys: Vec<_> =
            entries.map(|(_, agency_number, position)| (agency_number, position)).collect();
        // In this order each page of the engine is read once.
        record_keys.sort_unstable();

        for (agency_number, position) in record_keys {
            let bundle = self.first_bundle(agency_number, Bound::Included(position))?;
            let mut records = bundle.iter().flat_map(Bundle::records);
            if !records.any(|packed| packed.header.position == position) {
                return Err(missing_record());
            }
        }
        Ok(())
    }

    /// Checks the records of a catalogue, and retries if it changed during the check.
    fn check_records_with_retry(
        &self,
        agency_number: u32,
        mut catalogue: Catalogue,
        federation: &FederationId,
    ) -> Result<u64, TableError> {
        loop {
            let checked = self.check_records(agency_number, &catalogue);
            let Err(TableError::Damaged(_)) = &checked else { return checked };

            // A commit during the check looks like damage, so a changed catalogue is checked again.
            let current = self.read_catalogue(agency_number, federation)?;
            match current {
                Some(current) if current != catalogue => catalogue = current,
                Some(_) | None => return checked,
            }
        }
    }

    fn check_records(&self, agency_number: u32, catalogue: &Catalogue) -> Result<u64, TableError> {
        let mut digest = SetDigest::empty();
        let mut count = 0;
        for bundle in self.bundles_after(agency_number, Position::START) {
            for packed in bundle?.records() {
                let record = packed.unpack()?;
                let is_misplaced = record.position() != packed.header.position
                    || record.agency() != catalogue.id();
                if is_misplaced {
                    return Err(damaged("a record is stored at the wrong position"));
                }
                digest.add(&record.id());
                count += 1;
            }
        }

        if digest != catalogue.set || count != catalogue.live_count + catalogue.withdrawal_count {
            return Err(damaged("the records do not match their catalogue"));
        }
        Ok(count)
    }

    /// Reads the agency's first bundle whose last position is within the bound `from`.
    pub(crate) fn first_bundle(
        &self,
        agency_number: u32,
        from: Bound<Position>,
    ) -> Result<Option<Bundle>, TableError> {
        let agency_end = record_key(agency_number, Position { epoch: u32::MAX, seq: u64::MAX });
        let start = from.map(|position| record_key(agency_number, position));
        if start == Bound::Excluded(agency_end) {
            return Ok(None);
        }

        let Some(entry) = self.trees()?.records.range((start, Bound::Included(agency_end))).next()
        else {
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
        agency_number: u32,
        after: Position,
    ) -> impl Iterator<Item = Result<Bundle, TableError>> {
        let mut cursor = Some(after);
        core::iter::from_fn(move || {
            // The cursor stays empty after an error or the last bundle, which ends the iteration.
            let position = cursor.take()?;
            match self.first_bundle(agency_number, Bound::Excluded(position)) {
                Ok(Some(bundle)) => {
                    cursor = Some(bundle.last);
                    Some(Ok(bundle.without_records_through(position)))
                }
                Ok(None) => None,
                Err(error) => Some(Err(error)),
            }
        })
    }

    /// Reads the record at a position, with the verification state of its signature.
    pub(crate) fn record(
        &self,
        agency_number: u32,
        position: Position,
    ) -> Result<Option<(Record, Standing)>, TableError> {
        if let Some(cached) = self.recent.lock().take(agency_number, position) {
            return Ok(Some(cached));
        }

        let Some(bundle) = self.first_bundle(agency_number, Bound::Included(position))? else {
            return Ok(None);
        };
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
        let mut previous_agency = None;
        core::iter::from_fn(move || {
            // The lock keeps a commit from removing the record before it is read.
            let index = self.latest_positions.read();
            let mut entries = index.iter_from(*entity).take_while(|(id, ..)| id == entity);
            let (_, agency_number, position) = entries.find(|&(_, number, _)| {
                let is_unvisited = previous_agency.is_none_or(|previous| number > previous);
                is_unvisited && is_wanted(number)
            })?;
            previous_agency = Some(agency_number);

            Some(match self.record(agency_number, position) {
                Ok(Some((record, standing))) => Ok((agency_number, record, standing)),
                Ok(None) => Err(missing_record()),
                Err(error) => Err(error),
            })
        })
    }

    /// Returns the newest entry of the change log.
    pub(crate) fn last_commit(&self) -> Result<Option<Commit>, TableError> {
        self.trees()?.changes.last()?.map(|(key, value)| decode_commit(&key, &value)).transpose()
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
        let (entities, trailing_bytes) = rest.as_chunks::<{ EntityId::BYTES }>();
        let first = u64::from_be_bytes(to_array(key)?);

        // Changes are numbered from 1, and a commit has at least one.
        if first == 0 || entities.is_empty() || !trailing_bytes.is_empty() {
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
pub(crate) fn decode_commit(key: &[u8], value: &[u8]) -> Result<Commit, TableError> {
    Commit::decode(key, value).ok_or_else(|| damaged("the change log is invalid"))
}

/// Returns the key of a record.
pub(crate) fn record_key(agency_number: u32, position: Position) -> [u8; 16] {
    let mut key = [0; 16];
    key[..4].copy_from_slice(&agency_number.to_be_bytes());
    key[4..].copy_from_slice(&encode_position(position));
    key
}

/// Decodes the agency number in a record key.
pub(crate) fn agency_number_in_key(key: &[u8]) -> Result<u32, TableError> {
    let agency_number = key.first_chunk().ok_or_else(|| damaged("a record's key is invalid"))?;
    Ok(u32::from_be_bytes(*agency_number))
}

/// Decodes the position in a record key.
pub(crate) fn position_in_key(key: &[u8]) -> Result<Position, TableError> {
    key.get(4..).map_or_else(|| Err(damaged("a record's key is invalid")), decode_position)
}

/// Returns the key of an entity.
pub(crate) fn entity_key(entity: &EntityId, agency_number: u32) -> [u8; 20] {
    let mut key = [0; 20];
    key[..16].copy_from_slice(entity.as_bytes());
    key[16..].copy_from_slice(&agency_number.to_be_bytes());
    key
}

/// Decodes an entity key into the entity id and the agency number.
pub(crate) fn decode_entity_key(key: &[u8]) -> Result<(EntityId, u32), TableError> {
    let [entity @ .., a, b, c, d] =
        to_array::<20>(key).ok_or_else(|| damaged("an entity's key is invalid"))?;
    Ok((EntityId::from_bytes(entity), u32::from_be_bytes([a, b, c, d])))
}

/// Encodes a position.
pub(crate) fn encode_position(position: Position) -> [u8; 12] {
    let mut value = [0; 12];
    value[..4].copy_from_slice(&position.epoch.to_be_bytes());
    value[4..].copy_from_slice(&position.seq.to_be_bytes());
    value
}

/// Decodes a position.
pub(crate) fn decode_position(value: &[u8]) -> Result<Position, TableError> {
    let [a, b, c, d, seq @ ..] =
        to_array::<12>(value).ok_or_else(|| damaged("a position is invalid"))?;
    Ok(Position { epoch: u32::from_be_bytes([a, b, c, d]), seq: u64::from_be_bytes(seq) })
}

/// Returns a random number from the operating system.
pub(crate) fn random_u64() -> Result<u64, TableError> {
    getrandom::u64().map_err(|error| sled::Error::Io(std::io::Error::other(error)).into())
}

fn missing_record() -> TableError {
    damaged("an entity's record is missing")
}

/// Creates a [`TableError::Damaged`].
pub(crate) fn damaged(what: &str) -> TableError {
    TableError::Damaged(what.to_owned())
}

fn to_array<const N: usize>(bytes: &[u8]) -> Option<[u8; N]> {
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
            assert_eq!(position_in_key(&key).unwrap(), position);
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
