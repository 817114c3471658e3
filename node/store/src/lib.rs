//! The on-disk store for records. This is the only crate that uses sled.
//!
//! Invariant: a batch is one transaction across all tables, so the tables are consistent after a
//! crash at any point. Data counts as durable only once [`Store::flush`] has returned.
//!
//! Disk corruption is expected. The engine's checksums detect it, and it is reported as damage. The
//! repair is to move the folder aside and start an empty store, which peers fill again. Dela
//! deletes that folder only when a file is removed, because it may hold its cells. Decision 0002
//! explains why sled was chosen and when to reconsider.

use std::panic::{self, AssertUnwindSafe};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};
use std::thread;
use std::time::{Duration, Instant};

use dela_os::subprocess::Program;
use dela_protocol::catalogue::Catalogue;
use dela_protocol::id::{AgencyId, EntityId, FederationId};
use dela_protocol::record::{Position, Record, RecordKind};
use dela_protocol::store::{Batch, HighWater, Standing, Store};
use dela_protocol::time::Timestamp;

mod bundle;
mod check;
mod commit;
mod compaction;
mod compression;
mod council_acts;
mod error;
mod folder;
mod fsync;
mod high_water;
mod latest;
mod reader;
mod recent_cache;
mod removals;
mod tables;
mod versions;

use bundle::{PackedRecord, RecordHeader};
pub use check::examine;
use commit::Plan;
pub use compaction::{Compacted, compact, compact_grown, serve as serve_compaction};
use compression::Packer;
pub use compression::packed_bytes;
use council_acts::Acts;
pub use error::StoreError;
pub use folder::delete_set_aside;
use folder::{Condition, FlushMarker, Folder};
use fsync::EngineFiles;
pub use reader::{Change, Reader};
pub use removals::{CoveredRecords, Erasure, Removals};
pub use tables::Verified;
use tables::{Directory, TableError, Tables};
pub use versions::Version;

/// What keeps other processes from a store, until it is dropped.
#[derive(Debug)]
pub struct Hold {
    _folder: Folder,
}

/// Sees to it that no node runs on the store in `dir`, and that none starts.
pub fn hold(dir: &Path) -> Result<Hold, StoreError> {
    Ok(Hold { _folder: Folder::take(dir)? })
}

/// What can be chosen about a store.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Options {
    /// How many bytes of pages the engine may keep in memory, as they are on
    /// disk; in memory they take up to three times as much.
    pub cache_bytes: u64,
    /// How many changes the log keeps, 16 bytes each.
    pub changes_max: u64,
    /// Who looks first whether a store can be opened, where that may end the process.
    pub examiner: Option<Program>,
}

impl Default for Options {
    /// Enough for all that 25,000 datasets take on disk, and in a node that
    /// holds more, for the pages that are read again and again. And as many
    /// changes as the records one expects a node to hold: whoever is further
    /// behind reads the whole store no slower than the log.
    fn default() -> Self {
        Self { cache_bytes: 32 * 1024 * 1024, changes_max: 1_000_000, examiner: None }
    }
}

/// How often the engine writes by itself. It costs nothing measurable, and
/// bounds what a crash takes of what nobody promised to keep.
const FLUSH_EVERY_MS: u64 = 500;

/// The store on disk.
pub struct SledStore {
    shared: Arc<Shared>,
    packer: Packer,
    changes_max: u64,
    high_water_path: PathBuf,
    high_water: HighWater,
    acts: Acts,
    files: Mutex<EngineFiles>,
    cache_bytes: u64,
}

/// A store that was opened.
#[derive(Debug)]
pub struct Opened {
    /// The store.
    pub store: SledStore,
    /// Where the former one was moved, if it was damaged.
    pub set_aside: Option<PathBuf>,
}

/// What the store and its readers share.
#[derive(Debug)]
struct Shared {
    tables: Tables,
    directory: RwLock<Directory>,
    federation: FederationId,
    origin: u64,
    folder: Folder,
    removals: Removals,
}

impl SledStore {
    /// Opens the store in `dir`, or makes one there. `high_water` is the file
    /// with the high-water mark, which should lie outside `dir`.
    pub fn open(
        dir: &Path,
        high_water: &Path,
        federation: FederationId,
    ) -> Result<Opened, StoreError> {
        Self::open_with(dir, high_water, federation, Options::default())
    }

    /// Opens the store with other options than the usual.
    pub fn open_with(
        dir: &Path,
        high_water: &Path,
        federation: FederationId,
        options: Options,
    ) -> Result<Opened, StoreError> {
        let mark = high_water::read(high_water)?;
        let folder = Folder::take(dir)?;
        compaction::clear(dir)?;
        if !folder.holds_store() && mark != HighWater::default() {
            tracing::warn!(
                dir = %dir.display(),
                "the store is missing; its records will be fetched from peers"
            );
        }
        let (found, set_aside) = open_or_set_aside(&folder, &federation, options)?;
        folder.end()?;
        let (tables, directory, origin) = found;
        let directory = RwLock::new(directory);
        let packer = Packer::at_once().map_err(|error| StoreError::Engine(error.to_string()))?;
        let removals = Removals::beside(high_water)?;
        let shared = Arc::new(Shared { tables, directory, federation, origin, folder, removals });
        let high_water_path = high_water.to_owned();
        let Options { changes_max, cache_bytes, .. } = options;
        let acts = Acts::beside(high_water);
        let files = EngineFiles::open(dir).map_err(|error| StoreError::io(dir, error))?;
        let (files, high_water) = (Mutex::new(files), mark);
        let store = Self {
            shared,
            packer,
            changes_max,
            high_water_path,
            high_water,
            acts,
            files,
            cache_bytes,
        };
        Ok(Opened { store, set_aside })
    }

    /// Makes sure that there is a high-water mark, before there is a store, and
    /// returns it.
    ///
    /// `is_known` says whether the agency was there before. One that was and has
    /// no mark had its keys restored without its data: it has published, nobody
    /// here knows how far, and its catalogue must come back first.
    pub fn begin(high_water: &Path, is_known: bool) -> Result<HighWater, StoreError> {
        high_water::begin(high_water, is_known)
    }

    /// Keeps the acts by which a federation is founded beside the high-water mark,
    /// before there is a store; what a founding that was cut short left there goes.
    pub fn begin_acts(high_water: &Path, acts: &[Vec<u8>]) -> Result<(), StoreError> {
        Acts::beside(high_water).begin(acts)
    }

    /// Has whoever follows the log of changes look at an entry again whose record is what
    /// it was: it is shown now, or no longer is. For who owns the store, as every change.
    pub fn note(
        &self,
        agency: &AgencyId,
        entity: EntityId,
        at: Timestamp,
    ) -> Result<(), StoreError> {
        let shared = &self.shared;
        let Some(number) = shared.number(agency) else { return Ok(()) };
        let last = shared.check_damage(commit::note(&shared.tables, number, entity, at))?;
        shared.directory_mut().last_change = last;
        Ok(())
    }

    /// Notes whether the next start is to write the store anew, since it takes much more room than
    /// what it holds needs.
    pub fn note_growth(&self) {
        let held = self.shared.directory().catalogues.iter().map(|catalogue| catalogue.bytes).sum();
        let dir = self.shared.folder.dir();
        if let Err(error) = compaction::note_growth(dir, held) {
            tracing::debug!(%error, "cannot determine the size of the store");
        }
    }

    /// Returns a reader, for other threads.
    pub fn reader(&self) -> Reader {
        Reader::new(Arc::clone(&self.shared))
    }
}

impl core::fmt::Debug for SledStore {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.debug_struct("SledStore")
            .field("dir", &self.shared.folder.dir())
            .field("high_water", &self.high_water)
            .finish_non_exhaustive()
    }
}

/// How long the engine may take to let go of a store that was dropped: it writes what it
/// had in memory, 32 MB at most.
const LET_GO_WITHIN: Duration = Duration::from_secs(5);

/// How often to look.
const LET_GO_POLL: Duration = Duration::from_millis(5);

type LoadedTables = (Tables, Directory, u64);

/// Opens the tables; where they are damaged, in the gentlest way that helps:
/// without the engine's snapshots, then with an empty folder.
fn open_or_set_aside(
    folder: &Folder,
    federation: &FederationId,
    options: Options,
) -> Result<(LoadedTables, Option<PathBuf>), StoreError> {
    let condition = folder.begin()?;
    if condition != Condition::Damaged {
        // Also after an open that did not end: the engine replaces its snapshots
        // whole, and without one it may take its whole log for torn and erase it.
        let deep = condition == Condition::Doubtful;
        match attempt(folder, federation, options, deep) {
            Err(StoreError::Damaged { what, .. }) => {
                tracing::warn!(what, "the store is damaged; trying to repair it");
            }
            other => return other.map(|found| (found, None)),
        }
    }
    // What helps against half a snapshot cannot help where there was none.
    let gentler = match condition {
        Condition::Sound | Condition::Doubtful => folder.remove_snapshots()?,
        Condition::Damaged => false,
    };
    if gentler {
        // The log may be damaged as well, so everything is read once.
        match attempt(folder, federation, options, true) {
            Err(StoreError::Damaged { what, .. }) => {
                tracing::warn!(what, "the store cannot be repaired");
            }
            other => return other.map(|found| (found, None)),
        }
    }
    let aside = folder.set_aside()?;
    folder.begin()?;
    let found = attempt(folder, federation, options, false)?;
    Ok((found, Some(aside)))
}

/// Opens the tables. The engine panics on some kinds of damage, also on threads of
/// its own: that ends the examiner, and not the node.
fn attempt(
    folder: &Folder,
    federation: &FederationId,
    options: Options,
    deep: bool,
) -> Result<LoadedTables, StoreError> {
    let dir = folder.dir();
    if let Some(program) = options.examiner
        && folder.holds_store()
    {
        check::ask(program, dir, federation, deep)?;
    }
    let open = || -> Result<LoadedTables, TableError> {
        let tables = Tables::open(open_engine(dir, options.cache_bytes)?)?;
        let mut directory = tables.directory()?;
        tables.check(&mut directory, federation, deep)?;
        let origin = origin(&tables, folder)?;
        Ok((tables, directory, origin))
    };
    panic::catch_unwind(AssertUnwindSafe(open))
        .unwrap_or_else(|_| Err(tables::damaged("the storage engine panicked while opening it")))
        .map_err(|error| error.of(dir))
}

/// Opens the engine. The folder is ours alone, by a lock of our own: who still holds the
/// engine's files is the last thread of a store that was just dropped, and lets go.
fn open_engine(dir: &Path, cache_bytes: u64) -> Result<sled::Db, sled::Error> {
    let engine = sled::Config::new().path(dir).cache_capacity(cache_bytes);
    let engine = engine.flush_every_ms(Some(FLUSH_EVERY_MS));
    let begun = Instant::now();
    loop {
        match engine.open() {
            Err(error) if error::is_locked(&error) && begun.elapsed() < LET_GO_WITHIN => {
                thread::sleep(LET_GO_POLL);
            }
            opened => return opened,
        }
    }
}

/// Returns the number that names this store, which it gets when it is made, and
/// checks that nothing that was flushed is missing.
fn origin(tables: &Tables, folder: &Folder) -> Result<u64, TableError> {
    const ORIGIN: &str = "origin";
    let (flushed, trees) = (folder.flushed(), tables.trees()?);
    if let Some(bytes) = trees.meta.get(ORIGIN)? {
        let origin = bytes.as_ref().try_into().map(u64::from_be_bytes);
        let origin = origin.map_err(|_| tables::damaged("the store's id is invalid"))?;
        let last_change = tables.last_commit()?.map_or(0, |commit| commit.last());
        return match flushed {
            Some(flushed) if flushed.origin != origin || flushed.last_change > last_change => {
                Err(tables::damaged("changes that were flushed are missing"))
            }
            Some(_) | None => Ok(origin),
        };
    }
    if flushed.is_some() || !trees.agencies.is_empty() {
        return Err(tables::damaged("the store's id is missing"));
    }
    let number = getrandom::u64()
        .map_err(|error| TableError::Engine(sled::Error::Io(std::io::Error::other(error))))?;
    trees.meta.insert(ORIGIN, &number.to_be_bytes())?;
    trees.db.flush()?;
    Ok(number)
}

impl TableError {
    /// Says in which folder it happened.
    fn of(self, dir: &Path) -> StoreError {
        match self {
            Self::Engine(error) => StoreError::engine(dir, error),
            Self::Damaged(what) => StoreError::damaged(dir, what),
        }
    }
}

impl Shared {
    /// Translates an error, and notes damage for the next start.
    fn check_damage<T>(&self, result: Result<T, TableError>) -> Result<T, StoreError> {
        result.map_err(|error| {
            let error = error.of(self.folder.dir());
            if let StoreError::Damaged { what, .. } = &error {
                self.folder.mark_damaged(what);
            }
            error
        })
    }

    fn number(&self, agency: &AgencyId) -> Option<u32> {
        self.directory().number(agency)
    }

    fn agency(&self, number: u32) -> Option<AgencyId> {
        self.directory().id(number)
    }

    fn directory(&self) -> RwLockReadGuard<'_, Directory> {
        self.directory.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn directory_mut(&self) -> RwLockWriteGuard<'_, Directory> {
        self.directory.write().unwrap_or_else(PoisonError::into_inner)
    }

    fn verify(&self) -> Result<Verified, StoreError> {
        let directory = self.directory();
        let mut again = Directory { ids: directory.ids.clone(), ..Directory::default() };
        self.check_damage(self.tables.check(&mut again, &self.federation, true))
    }

    /// Visits the records after `after`, until `visit` returns false.
    fn visit(
        &self,
        agency: &AgencyId,
        after: Position,
        mut visit: impl FnMut(&PackedRecord) -> Result<bool, TableError>,
    ) -> Result<(), StoreError> {
        let Some(number) = self.number(agency) else { return Ok(()) };
        let mut walk = || {
            for bundle in self.tables.bundles_after(number, after) {
                for packed in bundle?.records() {
                    if !visit(&packed)? {
                        return Ok(());
                    }
                }
            }
            Ok(())
        };
        self.check_damage(walk())
    }

    /// Returns the records after `after` whose labels are wanted, until they
    /// exceed `bytes_max`; at least one if there is one.
    fn records_after(
        &self,
        agency: &AgencyId,
        after: Position,
        bytes_max: usize,
        is_wanted: impl Fn(RecordHeader) -> bool,
    ) -> Result<Vec<Record>, StoreError> {
        let mut bytes: usize = 0;
        let mut records = Vec::new();
        self.visit(agency, after, |packed| {
            if !is_wanted(packed.label) {
                return Ok(true);
            }
            let record = packed.unpack()?;
            bytes = bytes.saturating_add(record.bytes().len());
            if bytes > bytes_max && !records.is_empty() {
                return Ok(false);
            }
            records.push(record);
            Ok(true)
        })?;
        Ok(records)
    }
}

impl Store for SledStore {
    type Error = StoreError;

    fn catalogues(&self) -> Result<Vec<Catalogue>, StoreError> {
        let directory = self.shared.directory();
        Ok(directory.catalogues.iter().map(|catalogue| Catalogue::clone(catalogue)).collect())
    }

    fn position(
        &self,
        agency: &AgencyId,
        entity: &EntityId,
    ) -> Result<Option<Position>, StoreError> {
        let number = self.shared.number(agency);
        Ok(number.and_then(|number| self.shared.tables.newest().position(number, entity)))
    }

    fn record(&self, agency: &AgencyId, position: Position) -> Result<Option<Record>, StoreError> {
        let Some(number) = self.shared.number(agency) else { return Ok(None) };
        let found = self.shared.check_damage(self.shared.tables.record(number, position))?;
        Ok(found.map(|(record, _)| record))
    }

    fn records_after(
        &self,
        agency: &AgencyId,
        after: Position,
        bytes_max: usize,
    ) -> Result<Vec<Record>, StoreError> {
        self.shared.records_after(agency, after, bytes_max, |_| true)
    }

    fn unverified_after(
        &self,
        agency: &AgencyId,
        after: Position,
        bytes_max: usize,
    ) -> Result<Vec<Record>, StoreError> {
        let checked = self.shared.directory().of(agency).map(|catalogue| catalogue.checked);
        let after = after.max(checked.unwrap_or(Position::START));
        let is_wanted = |label: RecordHeader| label.standing == Standing::Unverified;
        let records = self.shared.records_after(agency, after, bytes_max, is_wanted)?;
        // They are checked now, and searched then.
        if let Some(number) = self.shared.number(agency) {
            let mut recent = self.shared.tables.recent();
            for record in &records {
                recent.add(number, record, Standing::Unverified);
            }
        }
        Ok(records)
    }

    fn positions_after(
        &self,
        agency: &AgencyId,
        after: Position,
        count_max: usize,
    ) -> Result<Vec<Position>, StoreError> {
        let mut positions = Vec::new();
        self.shared.visit(agency, after, |packed| {
            positions.push(packed.label.position);
            Ok(positions.len() < count_max)
        })?;
        Ok(positions)
    }

    fn withdrawals_through(
        &self,
        agency: &AgencyId,
        seq: u64,
    ) -> Result<Vec<Position>, StoreError> {
        let withdrawal = RecordKind::Withdrawal.number();
        let mut positions = Vec::new();
        self.shared.visit(agency, Position::START, |packed| {
            let RecordHeader { position, kind, .. } = packed.label;
            if position.seq <= seq && kind == withdrawal {
                positions.push(position);
            }
            Ok(true)
        })?;
        Ok(positions)
    }

    fn commit(&mut self, batch: Batch) -> Result<(), StoreError> {
        let written = self.write(batch)?;
        self.show(written);
        Ok(())
    }

    fn high_water(&self) -> Result<HighWater, StoreError> {
        Ok(self.high_water)
    }

    fn set_high_water(&mut self, mark: HighWater) -> Result<(), StoreError> {
        high_water::write(&self.high_water_path, mark)?;
        self.high_water = mark;
        Ok(())
    }

    fn acts(&self) -> Result<Vec<Vec<u8>>, StoreError> {
        self.acts.read()
    }

    fn add_acts(&mut self, acts: &[Vec<u8>]) -> Result<(), StoreError> {
        self.acts.add(acts)
    }

    fn flush(&mut self) -> Result<(), StoreError> {
        let shared = &self.shared;
        let last =
            shared.check_damage(shared.tables.last_commit())?.map_or(0, |commit| commit.last());
        let failed = |error| StoreError::io(shared.folder.dir(), error);
        let files = self.files.get_mut().unwrap_or_else(PoisonError::into_inner);
        let blobs = files.blobs().map_err(failed)?;
        shared.check_damage(shared.tables.trees().and_then(|trees| Ok(trees.db.flush()?)))?;
        // Before the witness and the high-water mark, which must never be ahead of the disk.
        files.sync(blobs).map_err(failed)?;
        shared.folder.witness(FlushMarker { origin: shared.origin, last_change: last })
    }
}

/// What was written and is not to be seen yet.
#[derive(Debug)]
struct PendingCommit {
    number: u32,
    catalogue: Catalogue,
    last_change: u64,
}

impl SledStore {
    /// Writes a batch into its tables.
    fn write(&mut self, batch: Batch) -> Result<PendingCommit, StoreError> {
        let shared = &self.shared;
        let plan = Plan::of(
            &batch,
            &shared.tables,
            &shared.directory(),
            &mut self.packer,
            self.changes_max,
        );
        let plan = shared.check_damage(plan)?;
        let added = batch.put.iter().chain(&batch.judged).map(|(record, _)| record);
        let (agency, changed) = (batch.catalogue.id(), plan.removed.iter().chain(added));
        shared.removals.observe(&agency, changed);
        // While an agency is new, no reader may see its number without its id.
        let directory = plan.new_agency.map(|agency| (shared.directory_mut(), agency));
        shared.check_damage(plan.write(&shared.tables))?;
        if let Some((mut directory, agency)) = directory {
            directory.add(agency);
            let seen = directory.last_change;
            directory.set_catalogue(plan.number, batch.catalogue.clone(), seen);
        }
        let (number, last_change) = (plan.number, plan.last_change);
        Ok(PendingCommit { number, catalogue: batch.catalogue, last_change })
    }

    /// Lets readers see what was written: how far a catalogue is checked decides
    /// what is shown of it, so its changes must not be followed before.
    fn show(&self, written: PendingCommit) {
        let PendingCommit { number, catalogue, last_change } = written;
        self.shared.directory_mut().set_catalogue(number, catalogue, last_change);
    }
}

#[cfg(test)]
mod tests;
