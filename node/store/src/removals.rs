//! The removals and the retractions that a node keeps, in one file of each for each agency.
//!
//! The folder is outside the store and belongs to no federation, so it survives a lost store and
//! a move, and is part of every backup.
//!
//! Invariants:
//! - A change takes effect in memory at once, and reaches the disk with [`Removals::save`].
//! - An agency has a marker file from the moment that the store may hold dead records with cells
//!   of its removed editions, until they are erased.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use dela_os::atomic_file;
use dela_os::data_folder::damage;
use dela_protocol::agency::Agency;
use dela_protocol::edition::Editions;
use dela_protocol::head::Head;
use dela_protocol::id::{AgencyId, Digest, EntityId, FileId};
use dela_protocol::limits::{REMOVAL_AGENCIES_MAX, REMOVALS_MAX};
use dela_protocol::record::{Position, Record, RecordKind};
use dela_protocol::removal::wire::Kind;
use dela_protocol::removal::{Exposure, Removal, RemovalSet};
use dela_protocol::time::Timestamp;
use parking_lot::Mutex;

use crate::{Reader, StoreError};

mod covered;
mod marks;
mod remainders;

pub use covered::CoveredRecords;
pub use marks::Urgency;
use marks::{Mark, Marks};
pub use remainders::FileList;

/// The folder, beside the high-water mark.
const FOLDER: &str = "removal-statements";

/// The file name suffix of a marker.
const MARKER: &str = ".erase";

/// The file name suffix of the retractions. Release 0.3.0 ignores these files.
const RETRACTIONS: &str = ".retractions";

/// The removals of all agencies.
#[derive(Debug)]
pub struct Removals {
    folder: PathBuf,
    state: Mutex<State>,
}

type Digests = BTreeMap<Kind, Digest>;

/// An agency's removals, with the digest of each kind of statement in them.
#[derive(Debug)]
struct StoredSet {
    set: Arc<RemovalSet>,
    digests: Digests,
}

#[derive(Debug, Default)]
struct State {
    sets: BTreeMap<AgencyId, StoredSet>,
    /// The datasets whose files are no longer retracted, until they are announced.
    narrowed: BTreeSet<(AgencyId, EntityId)>,
    unsaved: BTreeSet<AgencyId>,
    /// Counts the changes of the sets, and of the records that they concern.
    revision: u64,
    revisions: BTreeMap<AgencyId, u64>,
    /// The editions that the next erasure will cover.
    marked: Marks,
    /// The editions of an erasure that is running or has failed.
    erasing: Marks,
    /// The removed bytes that were listed again since the start, with the time of their last edition.
    shared_again: BTreeMap<(AgencyId, FileId), Timestamp>,
    /// Whether a peer is waiting for the erasure of records that no signed removal covers.
    is_requested: bool,
    /// The position of each catalogue at the last erasure since the start.
    erased: BTreeMap<AgencyId, Position>,
    /// Why removals keep failing to be stored or erased.
    failure: Option<String>,
}

/// A snapshot of the state at the start of an erasure.
#[derive(Debug, Clone)]
pub struct Erasure {
    agencies: Vec<AgencyId>,
    positions: BTreeMap<AgencyId, Position>,
}

impl Erasure {
    /// Returns the agencies whose signed removals have caused it.
    pub fn agencies(&self) -> impl Iterator<Item = &AgencyId> {
        self.agencies.iter()
    }
}

impl Removals {
    /// Reads the folder next to the high-water mark. A damaged file is set aside, since peers will
    /// send its removals again.
    pub(crate) fn beside(high_water: &Path) -> Result<Self, StoreError> {
        let folder = atomic_file::folder_of(high_water).join(FOLDER);
        let state = load_state(&folder).map_err(|error| StoreError::io(&folder, error))?;
        Ok(Self { folder, state: Mutex::new(state) })
    }

    /// Reads one agency's set from a data folder without changing anything, as a process other than
    /// the node must. A damaged file counts as missing; the node reports it.
    pub fn peek(data: &Path, agency: &AgencyId) -> io::Result<Option<RemovalSet>> {
        let read_file = |suffix: &str| {
            let path = data.join(FOLDER).join(format!("{agency}{suffix}"));
            atomic_file::unless_missing(read_checked(&path)).map(Option::flatten)
        };
        let removals = read_file("")?.and_then(|body| RemovalSet::decode(&body).ok());
        let with_retractions = read_file(RETRACTIONS)?
            .and_then(|body| RemovalSet::decode_retractions(&body, removals.as_ref()).ok());
        Ok(with_retractions.or(removals))
    }

    /// Adds the removals in the data folder `from`, and `further` ones by the agency `own`, to those in `to`.
    /// No node may run on either. Returns whether all those of `own` were intact.
    pub fn carry_over(
        from: &Path,
        to: &Path,
        own: &Agency,
        further: &[Removal],
    ) -> io::Result<bool> {
        let target =
            Self { folder: to.join(FOLDER), state: Mutex::new(load_state(&to.join(FOLDER))?) };
        let source = load_state(&from.join(FOLDER))?;
        for (id, StoredSet { set, .. }) in source.sets {
            target.change(set.agency(), |stored| {
                stored.absorb(RemovalSet::clone(&set), id == own.id());
            });
        }
        target.change(own, |set| further.iter().for_each(|removal| set.add_own(*removal)));
        target.save()?;

        let own = own.id();
        let is_damaged =
            |suffix| damage::is_set_aside(&from.join(FOLDER).join(format!("{own}{suffix}")));
        Ok(!is_damaged("") && !is_damaged(RETRACTIONS))
    }

    /// Returns the data folder.
    pub fn data_folder(&self) -> &Path {
        atomic_file::folder_of(&self.folder)
    }

    /// Returns an agency's removals, if it has any.
    pub fn of(&self, agency: &AgencyId) -> Option<Arc<RemovalSet>> {
        self.state.lock().sets.get(agency).map(|stored| Arc::clone(&stored.set))
    }

    /// Returns the agencies that have a set.
    pub fn agencies(&self) -> Vec<AgencyId> {
        self.state.lock().sets.keys().copied().collect()
    }

    /// Returns the digest of each agency's signed statements of one kind.
    pub fn digests(&self, kind: Kind) -> BTreeMap<AgencyId, Digest> {
        let state = self.state.lock();
        state
            .sets
            .iter()
            .filter_map(|(id, stored)| Some((*id, *stored.digests.get(&kind)?)))
            .collect()
    }

    /// Returns a number that grows whenever removals, or records that they concern, change.
    pub fn revision(&self) -> u64 {
        self.state.lock().revision
    }

    /// Returns the revision of the last change that concerns an agency, or 0.
    pub fn revision_of(&self, agency: &AgencyId) -> u64 {
        self.state.lock().revisions.get(agency).copied().unwrap_or_default()
    }

    /// Returns whether a set for another agency would stay within the limits.
    pub fn has_room(&self) -> bool {
        let state = self.state.lock();
        let sets = state.sets.values();
        let total: usize =
            sets.map(|StoredSet { set, .. }| set.removals().len() + set.retractions().len()).sum();
        // One slot is reserved for the node's own agency.
        state.sets.len() + 1 < REMOVAL_AGENCIES_MAX && total < REMOVALS_MAX
    }

    /// Updates an agency's set optimistically: `change` runs without the lock, and is retried after
    /// a concurrent update.
    pub fn change<T>(&self, agency: &Agency, change: impl Fn(&mut RemovalSet) -> T) -> T {
        let id = agency.id();
        loop {
            let snapshot = self.of(&id);
            let empty = RemovalSet::new(agency.clone());
            let old_set = snapshot.as_deref().unwrap_or(&empty);
            let mut new_set = old_set.clone();
            let result = change(&mut new_set);
            if new_set == *old_set {
                return result;
            }

            let has_new_entries = !new_set.removals().eq(old_set.removals())
                || !new_set.retractions().eq(old_set.retractions());
            let narrowed = new_set.narrowed_since(old_set);
            let added = new_set.added_since(old_set);
            let digests = digests_of(&new_set);

            let mut state = self.state.lock();
            // `change` ran without the lock, so it is retried if the set has changed meanwhile.
            let is_unchanged = state.sets.get(&id).map(|stored| &stored.set) == snapshot.as_ref();
            if is_unchanged {
                state.sets.insert(id, StoredSet { set: Arc::new(new_set), digests });
                state.narrowed.extend(narrowed.into_iter().map(|dataset| (id, dataset)));
                state.unsaved.insert(id);
                state.revision += 1;
                if has_new_entries {
                    state.note_change(id);
                }
                state.mark(id, added);
                return result;
            }
        }
    }

    /// Marks an agency if one of these records, which a commit adds or removes, is covered.
    pub(crate) fn observe<'a>(&self, agency: &AgencyId, records: impl Iterator<Item = &'a Record>) {
        let Some(set) = self.of(agency) else { return };
        let mut exposure = Exposure::default();
        for record in records {
            exposure.merge(set.exposure(record));
            self.note_shared_again(&set, record);
        }
        if !exposure.files.is_empty() {
            self.mark(*agency, exposure);
            self.state.lock().note_change(*agency);
            // The marker must be on the disk before the commit. A failure is retried later.
            self.save().ok();
        }
    }

    fn note_shared_again(&self, set: &RemovalSet, record: &Record) {
        if record.kind() != RecordKind::Editions {
            return;
        }
        let Ok(list) = Editions::decode(record.body()) else { return };
        let removed_files: BTreeSet<FileId> = set.removals().map(|removal| removal.file).collect();
        let agency = record.agency();

        // Only files that are still removed are tracked, so the limits on removals apply here too.
        let shared_again = &mut self.state.lock().shared_again;
        shared_again.retain(|(owner, file), _| *owner != agency || removed_files.contains(file));

        let editions = list.files.iter().flat_map(|file| &file.editions);
        for edition in editions.filter(|edition| removed_files.contains(&edition.file)) {
            let last_shared_at = shared_again.entry((agency, edition.file)).or_default();
            *last_shared_at = edition.issued_at.max(*last_shared_at);
        }
    }

    /// Returns whether a signed removal names these bytes. One from before they were shared again
    /// does not count, because it has not erased the later edition.
    pub fn is_removed(&self, agency: &AgencyId, file: &FileId) -> bool {
        let shared_at = self.state.lock().shared_again.get(&(*agency, *file)).copied();
        self.of(agency).is_some_and(|set| {
            set.removals()
                .any(|removal| removal.file == *file && Some(removal.through) >= shared_at)
        })
    }

    /// Returns whether some change is not on the disk.
    pub fn is_unsaved(&self) -> bool {
        !self.state.lock().unsaved.is_empty()
    }

    /// Returns whether an agency's removals are on the disk.
    pub fn is_stored(&self, agency: &AgencyId) -> bool {
        !self.state.lock().unsaved.contains(agency)
    }

    /// Writes the changed sets and their markers. Only the store's owner calls this.
    pub fn save(&self) -> io::Result<()> {
        loop {
            let mut state = self.state.lock();
            let Some(agency) = state.unsaved.pop_first() else { return Ok(()) };
            let set = state.sets.get(&agency).map(|stored| Arc::clone(&stored.set));
            let urgency = state.urgency(&agency);
            drop(state);

            if let Err(error) = self.write_files(&agency, set.as_deref(), urgency) {
                // A set that could not be written is tried again at the next save.
                self.state.lock().unsaved.insert(agency);
                return Err(error);
            }
        }
    }

    /// Writes an agency's marker, retractions and removals, in that order.
    fn write_files(
        &self,
        id: &AgencyId,
        set: Option<&RemovalSet>,
        urgency: Option<Urgency>,
    ) -> io::Result<()> {
        if let Some(urgency) = urgency {
            atomic_file::replace(&self.marker_path(id), urgency.marker())?;
        }
        let Some(set) = set else { return Ok(()) };

        let retractions_path = self.folder.join(format!("{id}{RETRACTIONS}"));
        if set.retractions().len() > 0 || retractions_path.exists() {
            write_checked(&retractions_path, set.encode_retractions())?;
        }
        write_checked(&self.folder.join(id.to_string()), set.encode())
    }

    fn marker_path(&self, agency: &AgencyId) -> PathBuf {
        self.folder.join(format!("{agency}{MARKER}"))
    }

    /// Returns the agencies that have changed since a [`Self::revision`].
    pub fn changed_since(&self, revision: u64) -> Vec<AgencyId> {
        let state = self.state.lock();
        state.revisions.iter().filter(|(_, at)| **at > revision).map(|(id, _)| *id).collect()
    }

    /// Returns the datasets whose retractions were narrowed since the last call.
    pub fn take_narrowed(&self) -> Vec<(AgencyId, EntityId)> {
        core::mem::take(&mut self.state.lock().narrowed).into_iter().collect()
    }

    /// Schedules the erasure of an agency's removed editions.
    pub fn mark(&self, agency: AgencyId, exposure: Exposure) {
        self.state.lock().mark(agency, exposure);
    }

    /// Schedules a prompt erasure if an edition was removed as personal data, and none is under way.
    pub fn hasten(&self, agency: &AgencyId, file: &FileId) {
        let Some(set) = self.of(agency) else { return };
        let is_under_way = self.state.lock().urgency(agency) == Some(Urgency::Prompt);
        if !is_under_way
            && set.removals().any(|removal| removal.file == *file && removal.is_personal_data)
        {
            let mut exposure = Exposure::default();
            exposure.files.insert(*file);
            exposure.is_personal_data = true;
            self.mark(*agency, exposure);
        }
    }

    /// Returns the agencies whose records await erasure.
    pub fn marked(&self) -> BTreeMap<AgencyId, Urgency> {
        let state = self.state.lock();
        let agencies = state.marked.agencies().chain(state.erasing.agencies());
        agencies.filter_map(|agency| Some((agency, state.urgency(&agency)?))).collect()
    }

    /// Returns the urgency of the erasure that a removed edition awaits, if it awaits one.
    pub fn urgency_of(&self, agency: &AgencyId, file: &FileId) -> Option<Urgency> {
        let state = self.state.lock();
        let marks = [&state.marked, &state.erasing].into_iter();
        marks
            .filter(|marks| marks.contains(agency, file))
            .filter_map(|marks| marks.urgency(agency))
            .max()
    }

    /// Returns why removals keep failing to be stored or erased, if they do.
    pub fn failure(&self) -> Option<String> {
        self.state.lock().failure.clone()
    }

    /// Sets the result of [`Self::failure`].
    pub fn set_failure(&self, failure: Option<String>) {
        self.state.lock().failure = failure;
    }

    /// Returns whether a peer is waiting for an erasure.
    pub fn is_erasure_requested(&self) -> bool {
        self.state.lock().is_requested
    }

    /// Returns whether the records that an agency had replaced by `position` are erased, and
    /// requests an erasure if they are not.
    pub fn require_erased(&self, agency: &AgencyId, position: Position) -> bool {
        let mut state = self.state.lock();
        let is_erased = state.erased.get(agency).is_some_and(|erased| *erased >= position);
        state.is_requested |= !is_erased;
        is_erased
    }

    /// Takes a snapshot of the agencies and positions that an erasure starting now will cover.
    pub fn begin_erasure(&self, reader: &Reader) -> Erasure {
        let catalogues = reader.catalogues();
        let mut positions = BTreeMap::new();
        for catalogue in &catalogues {
            let head_position = catalogue.head.as_ref().map_or(Position::START, Head::position);
            positions.insert(catalogue.id(), head_position);
        }

        let state = &mut *self.state.lock();
        state.erasing.take_from(&mut state.marked);
        Erasure { agencies: state.erasing.agencies().collect(), positions }
    }

    /// Records that an erasure is complete.
    pub fn end_erasure(&self, erasure: Erasure) {
        let mut state = self.state.lock();
        state.erased = erasure.positions;
        state.is_requested = false;
        state.erasing = Marks::default();
        for agency in erasure.agencies {
            if state.urgency(&agency).is_some() {
                // The marker may be less urgent now.
                state.unsaved.insert(agency);
            } else {
                // If the deletion fails, the marker only causes another erasure at the next start.
                fs::remove_file(self.marker_path(&agency)).ok();
            }
        }
    }
}

impl State {
    /// Adds the set that was decoded from `path`, or sets the file aside if it held none.
    fn insert_or_set_aside(&mut self, decoded: Option<RemovalSet>, path: &Path) {
        if let Some(set) = decoded {
            let digests = digests_of(&set);
            self.sets.insert(set.agency().id(), StoredSet { set: Arc::new(set), digests });
        } else {
            damage::set_aside(path, &"it is not an intact file of removals");
        }
    }

    fn note_change(&mut self, agency: AgencyId) {
        self.revision += 1;
        self.revisions.insert(agency, self.revision);
    }

    fn mark(&mut self, agency: AgencyId, exposure: Exposure) {
        if !exposure.files.is_empty() {
            self.marked.add(agency, Mark::from_exposure(exposure));
            self.unsaved.insert(agency);
        }
    }

    fn urgency(&self, agency: &AgencyId) -> Option<Urgency> {
        self.marked.urgency(agency).max(self.erasing.urgency(agency))
    }
}

fn digests_of(set: &RemovalSet) -> Digests {
    Kind::ALL.into_iter().filter_map(|kind| Some((kind, set.digest_of(kind)?))).collect()
}

/// Loads the sets and markers in `folder`, and sets damaged files aside.
fn load_state(folder: &Path) -> io::Result<State> {
    let mut state = State::default();
    let mut paths = atomic_file::list_folder(folder)?;
    // An agency's removals come before its retractions.
    paths.sort();

    for path in paths {
        if let Some(agency) = agency_in_file_name(&path, MARKER) {
            let urgency = Urgency::from_marker(&fs::read(&path)?);
            state.marked.add(agency, Mark::for_all_files(urgency));
            state.note_change(agency);
        } else if let Some(agency) = agency_in_file_name(&path, RETRACTIONS) {
            let removals = state.sets.get(&agency).map(|stored| &*stored.set);
            let body = read_checked(&path)?;
            let set = body.and_then(|body| RemovalSet::decode_retractions(&body, removals).ok());
            state.insert_or_set_aside(set, &path);
        } else if agency_in_file_name(&path, "").is_some() {
            let set = read_checked(&path)?.and_then(|body| RemovalSet::decode(&body).ok());
            state.insert_or_set_aside(set, &path);
        }
    }
    Ok(state)
}

/// Returns the agency of a file whose name is an agency id followed by `suffix`.
fn agency_in_file_name(path: &Path, suffix: &str) -> Option<AgencyId> {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    name.strip_suffix(suffix)?.parse().ok()
}

/// Writes a file with a checksum at its end.
fn write_checked(path: &Path, mut bytes: Vec<u8>) -> io::Result<()> {
    let checksum = blake3::hash(&bytes);
    bytes.extend(checksum.as_bytes());
    atomic_file::replace_private(path, &bytes)
}

/// Reads a file of [`write_checked`]. Returns `None` if it does not match its checksum.
fn read_checked(path: &Path) -> io::Result<Option<Vec<u8>>> {
    let bytes = fs::read(path)?;
    let parts = bytes.split_last_chunk::<32>();
    let intact = parts.filter(|(body, checksum)| blake3::hash(body).as_bytes() == *checksum);
    Ok(intact.map(|(body, _)| body.to_vec()))
}
