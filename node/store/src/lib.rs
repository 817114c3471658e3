//! The on-disk store for records. This is the only crate that uses sled.
//!
//! Invariant: a batch is one transaction across all tables, so the tables are consistent after a
//! crash at any point. Data counts as durable only once [`Store::flush`] has returned.
//!
//! Disk corruption is expected. The engine's checksums detect it, and it is reported as damage. The
//! repair is to move the folder aside and start an empty store, which peers fill again. Dela
//! deletes that folder only when a file is removed, because it may hold its cells. Decision 0002
//! explains why sled was chosen and when to reconsider.

use core::ops::ControlFlow;
use std::panic::{self, AssertUnwindSafe};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use dela_os::panics::OnPanic;
use dela_os::subprocess::Program;
use dela_protocol::catalogue::Catalogue;
use dela_protocol::federation::Federation;
use dela_protocol::id::{AgencyId, EntityId, FederationId};
use dela_protocol::record::{Position, Record, RecordKind};
use dela_protocol::store::{Batch, HighWater, Standing, Store};
use dela_protocol::time::Timestamp;
use parking_lot::{Mutex, RwLock};

mod agency_states;
mod bundle;
mod check;
mod commit;
mod compaction;
mod compression;
mod council_acts;
mod error;
mod event_numbers;
mod folder;
mod fsync;
mod high_water;
mod latest;
mod reader;
mod recent_cache;
mod removals;
mod swap;
mod tables;
mod trial_open;
mod versions;

use bundle::{PackedRecord, RecordHeader};
pub use check::examine;
use commit::CommitPlan;
pub use compaction::{Compacted, compact, compact_grown, serve as serve_compaction};
use compression::Packer;
pub use compression::packed_bytes;
use council_acts::Acts;
pub use error::StoreError;
use event_numbers::EventNumbers;
pub use folder::delete_set_aside;
use folder::{Condition, FlushMarker, Folder};
use fsync::EngineFiles;
pub use reader::{Change, Reader};
pub use removals::{CoveredRecords, Erasure, FileList, Removals, Urgency};
pub use tables::Verified;
use tables::{CheckDepth, Directory, TableError, Tables};
pub use versions::Version;

/// An exclusive lock on a store's folder, released on drop.
#[derive(Debug)]
pub struct Hold {
    _folder: Folder,
}

/// Locks the store in `dir`, so that no node can start on it. Fails if one is running.
pub fn hold(dir: &Path) -> Result<Hold, StoreError> {
    Ok(Hold { _folder: Folder::lock(dir)? })
}

/// Settings for opening a store.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Options {
    /// The size of the engine's page cache, in bytes on disk. In memory, the pages take up to three
    /// times as much.
    pub cache_bytes: u64,
    /// How many changes the log retains, at 16 bytes each.
    pub changes_max: u64,
    /// The program that first opens the store in a subprocess, in case corruption crashes it.
    pub examiner: Option<Program>,
}

impl Default for Options {
    /// The cache holds a whole store of 25,000 datasets, or the hot pages of a larger one. The log
    /// retains as many changes as a node is expected to hold records: for a consumer that is
    /// further behind, reading the whole store is no slower than reading the log.
    fn default() -> Self {
        Self { cache_bytes: 32 * 1024 * 1024, changes_max: 1_000_000, examiner: None }
    }
}

/// The store on disk.
pub struct SledStore {
    shared: Arc<Shared>,
    packer: Packer,
    changes_max: u64,
    high_water_path: PathBuf,
    high_water: HighWater,
    acts: Acts,
    files: Mutex<EngineFiles>,
    has_unflushed_commits: AtomicBool,
    cache_bytes: u64,
    examiner: Option<Program>,
}

/// The result of opening a store.
#[derive(Debug)]
pub struct Opened {
    /// The store.
    pub store: SledStore,
    /// The path to which the previous store was moved, if it was damaged.
    pub set_aside: Option<PathBuf>,
}

/// The state that the store shares with its readers.
#[derive(Debug)]
struct Shared {
    tables: Tables,
    directory: RwLock<Directory>,
    federation: FederationId,
    origin: u64,
    event_numbers: EventNumbers,
    folder: Folder,
    removals: Removals,
}

impl SledStore {
    /// Opens or creates the store in `dir`. `high_water` is the path of the high-water mark, which
    /// should be outside `dir`.
    pub fn open(
        dir: &Path,
        high_water: &Path,
        federation: FederationId,
    ) -> Result<Opened, StoreError> {
        Self::open_with(dir, high_water, federation, Options::default())
    }

    /// Like [`Self::open`], with explicit options.
    pub fn open_with(
        dir: &Path,
        high_water: &Path,
        federation: FederationId,
        options: Options,
    ) -> Result<Opened, StoreError> {
        let mark = high_water::read(high_water)?;
        let folder = Folder::lock(dir)?;
        let has_signed_before = mark != HighWater::default();
        if !folder.holds_store() && has_signed_before {
            tracing::warn!(
                dir = %dir.display(),
                "the store is missing; its records will be fetched from peers"
            );
        }

        let (loaded, set_aside) = open_or_set_aside(&folder, &federation, options)?;
        folder.finish_open()?;
        let LoadedTables { tables, directory, origin } = loaded;

        let event_numbers = EventNumbers::open(&tables, directory.last_change)
            .map_err(|error| error.into_store_error(dir))?;
        let packer =
            Packer::for_commits().map_err(|error| StoreError::Engine(error.to_string()))?;
        let removals = Removals::beside(high_water)?;
        let shared = Arc::new(Shared {
            tables,
            directory: RwLock::new(directory),
            federation,
            origin,
            event_numbers,
            folder,
            removals,
        });

        let files = EngineFiles::open(dir).map_err(|error| StoreError::io(dir, error))?;
        let store = Self {
            shared,
            packer,
            changes_max: options.changes_max,
            high_water_path: high_water.to_owned(),
            high_water: mark,
            acts: Acts::beside(high_water),
            files: Mutex::new(files),
            has_unflushed_commits: AtomicBool::new(false),
            cache_bytes: options.cache_bytes,
            examiner: options.examiner,
        };
        Ok(Opened { store, set_aside })
    }

    /// Creates the high-water mark if it is missing, and returns it. Call this before the store is
    /// created.
    ///
    /// `is_known` means that the agency has existed before. If it has no mark, its keys were
    /// restored without its data. It has then published up to an unknown position, and must recover
    /// its catalogue before it signs.
    pub fn begin(high_water: &Path, is_known: bool) -> Result<HighWater, StoreError> {
        high_water::begin(high_water, is_known)
    }

    /// Writes a federation's founding acts next to the high-water mark, before the store exists.
    /// Replaces any acts that an interrupted founding left.
    pub fn begin_acts(high_water: &Path, acts: &[Vec<u8>]) -> Result<(), StoreError> {
        Acts::beside(high_water).begin(acts)
    }

    /// Flushes the store, unless nothing has been written since the last flush. Its owner calls this on
    /// a timer, which limits how much a crash loses.
    #[doc(hidden)]
    pub fn flush_new_writes(&self) -> Result<(), StoreError> {
        if self.has_unflushed_commits.load(Ordering::Relaxed) {
            return self.make_durable();
        }

        // The small writes outside commits are still in the engine's buffer.
        let flushed_bytes = self.shared.note_damage(self.shared.tables.flush())?;
        if flushed_bytes > 0 {
            self.make_durable()?;
        }
        Ok(())
    }

    fn make_durable(&self) -> Result<(), StoreError> {
        let shared = &self.shared;
        let last_commit = shared.note_damage(shared.tables.last_commit())?;
        let last_change = last_commit.map_or(0, |commit| commit.last());
        let io_error = |error| StoreError::io(shared.folder.dir(), error);

        let mut files = self.files.lock();
        self.has_unflushed_commits.store(false, Ordering::Relaxed);
        // The flush waits for the blobs that exist by then, so they are listed first.
        let blobs = files.blobs().map_err(io_error)?;
        shared.note_damage(shared.tables.flush())?;

        // Sync before the flush marker and the high-water mark are written, since they must never
        // be ahead of the disk.
        files.sync(blobs).map_err(io_error)?;
        shared.folder.write_flush_marker(FlushMarker { origin: shared.origin, last_change })
    }

    /// Logs a change for an entry whose visibility has changed although its record has not, so that
    /// consumers of the change log read it again. Like every write, this is only for the store's
    /// owner.
    pub fn note(
        &self,
        agency: &AgencyId,
        entity: EntityId,
        at: Timestamp,
    ) -> Result<(), StoreError> {
        let shared = &self.shared;
        let Some(agency_number) = shared.agency_number(agency) else { return Ok(()) };
        let last_change =
            shared.note_damage(commit::append_to_log(&shared.tables, agency_number, entity, at))?;
        shared.directory.write().last_change = last_change;
        Ok(())
    }

    /// Requests a compaction at the next start if the store is much larger than its records need.
    pub fn note_growth(&self) {
        let record_bytes =
            self.shared.directory.read().catalogues.iter().map(|catalogue| catalogue.bytes).sum();
        let dir = self.shared.folder.dir();
        if let Err(error) = compaction::note_growth(dir, record_bytes) {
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

/// How long the engine may take to unlock a dropped store. It first writes its buffered data, 32 MB
/// at most.
const UNLOCK_TIMEOUT: Duration = Duration::from_secs(5);

/// The polling interval while waiting for the unlock.
const UNLOCK_POLL: Duration = Duration::from_millis(5);

/// The opened tables, with the values that are read from them at startup.
struct LoadedTables {
    tables: Tables,
    directory: Directory,
    /// The store's random id.
    origin: u64,
}

/// Opens the tables. If they are damaged, retries without the engine's snapshots, and as a last
/// resort moves the folder aside and starts an empty store.
fn open_or_set_aside(
    folder: &Folder,
    federation: &FederationId,
    options: Options,
) -> Result<(LoadedTables, Option<PathBuf>), StoreError> {
    let condition = folder.begin_open()?;
    if condition != Condition::Damaged {
        // Try with the snapshots first, even after an unfinished open. The engine replaces them
        // atomically, and without one it may treat its whole log as torn and erase it.
        let is_doubtful = condition == Condition::Doubtful;
        let depth = if is_doubtful { CheckDepth::Deep } else { CheckDepth::Quick };
        match try_open_tables(folder, federation, options, depth) {
            Err(StoreError::Damaged { what, .. }) => {
                tracing::warn!(what, "the store is damaged; trying to repair it");
            }
            other => return other.map(|loaded| (loaded, None)),
        }
    }

    // A retry can only help if there were snapshots to delete.
    let had_snapshots = match condition {
        Condition::Sound | Condition::Doubtful => folder.remove_snapshots()?,
        Condition::Damaged => false,
    };
    if had_snapshots {
        // The log may be damaged as well, so everything is read once.
        match try_open_tables(folder, federation, options, CheckDepth::Deep) {
            Err(StoreError::Damaged { what, .. }) => {
                tracing::warn!(what, "the store cannot be repaired");
            }
            other => return other.map(|loaded| (loaded, None)),
        }
    }

    let aside = folder.set_aside()?;
    folder.begin_open()?;
    let loaded = try_open_tables(folder, federation, options, CheckDepth::Quick)?;
    Ok((loaded, Some(aside)))
}

/// Makes one attempt to open the tables. Some corruption makes the engine panic, even on its
/// background threads, so the examiner subprocess tries first and crashes in place of the node.
fn try_open_tables(
    folder: &Folder,
    federation: &FederationId,
    options: Options,
    depth: CheckDepth,
) -> Result<LoadedTables, StoreError> {
    let dir = folder.dir();
    // Some corruption crashes the engine, so a subprocess takes that risk first.
    if let Some(program) = options.examiner
        && folder.holds_store()
    {
        check::run_in_subprocess(program, dir, federation, depth)?;
    }

    let open = || -> Result<LoadedTables, TableError> {
        let tables = Tables::open(open_engine(dir, options.cache_bytes)?)?;
        let mut directory = tables.read_directory()?;
        tables.check(&mut directory, federation, depth)?;
        let origin = load_or_create_origin(&tables, folder)?;
        Ok(LoadedTables { tables, directory, origin })
    };
    panic::catch_unwind(AssertUnwindSafe(open))
        .unwrap_or_else(|_| Err(tables::damaged("the storage engine panicked while opening it")))
        .map_err(|error| error.into_store_error(dir))
}

/// Opens the engine, retrying while its files are locked. The caller holds the folder's lock, so
/// the only possible holder is a background thread of a just dropped store, which will exit.
fn open_engine(dir: &Path, cache_bytes: u64) -> Result<sled::Db, sled::Error> {
    let engine = sled::Config::new().path(dir).cache_capacity(cache_bytes);
    // The engine's own timer would sync its log without the blobs that the log refers to.
    let engine = engine.flush_every_ms(None);
    let started_at = Instant::now();
    loop {
        match engine.open() {
            Err(error) if error::is_locked(&error) && started_at.elapsed() < UNLOCK_TIMEOUT => {
                thread::sleep(UNLOCK_POLL);
            }
            opened => return opened,
        }
    }
}

/// Returns the store's random id, which is generated for a new store, and checks that no flushed
/// change is missing.
fn load_or_create_origin(tables: &Tables, folder: &Folder) -> Result<u64, TableError> {
    const ORIGIN: &str = "origin";
    let flush_marker = folder.read_flush_marker();
    let trees = tables.trees()?;

    if let Some(bytes) = trees.meta.get(ORIGIN)? {
        let Ok(origin) = bytes.as_ref().try_into().map(u64::from_be_bytes) else {
            return Err(tables::damaged("the store's id is invalid"));
        };

        // The engine silently accepts a truncated log, so only the flush marker reveals the loss.
        let last_change = tables.last_commit()?.map_or(0, |commit| commit.last());
        if let Some(flushed) = flush_marker
            && (flushed.origin != origin || flushed.last_change > last_change)
        {
            return Err(tables::damaged("changes that were flushed are missing"));
        }
        return Ok(origin);
    }

    let is_new_store = flush_marker.is_none() && trees.agencies.is_empty();
    if !is_new_store {
        return Err(tables::damaged("the store's id is missing"));
    }

    let new_origin = tables::random_u64()?;
    trees.meta.insert(ORIGIN, &new_origin.to_be_bytes())?;
    trees.db.flush()?;
    Ok(new_origin)
}

impl TableError {
    /// Converts this into a [`StoreError`] that names the folder.
    fn into_store_error(self, dir: &Path) -> StoreError {
        match self {
            Self::Engine(error) => StoreError::engine(dir, error),
            Self::Damaged(what) => StoreError::damaged(dir, what),
        }
    }
}

impl Shared {
    /// Converts an error. If it indicates corruption, marks the store as damaged for the next
    /// start.
    fn note_damage<T>(&self, result: Result<T, TableError>) -> Result<T, StoreError> {
        result.map_err(|error| {
            let error = error.into_store_error(self.folder.dir());
            if let StoreError::Damaged { what, .. } = &error {
                self.folder.mark_damaged(what);
            }
            error
        })
    }

    /// Reads the tables. A panic may leave the engine inconsistent, so it ends the process even if
    /// the caller is a request.
    fn read<T>(&self, read: impl FnOnce() -> Result<T, TableError>) -> Result<T, StoreError> {
        self.note_damage(OnPanic::Abort.run(read))
    }

    fn agency_number(&self, agency: &AgencyId) -> Option<u32> {
        self.directory.read().agency_number(agency)
    }

    fn agency_id(&self, agency_number: u32) -> Option<AgencyId> {
        self.directory.read().id(agency_number)
    }

    /// Visits the records after `after`, until `visit` breaks.
    fn visit_records_after(
        &self,
        agency: &AgencyId,
        after: Position,
        mut visit: impl FnMut(&PackedRecord) -> Result<ControlFlow<()>, TableError>,
    ) -> Result<(), StoreError> {
        let Some(agency_number) = self.agency_number(agency) else { return Ok(()) };
        let mut walk = || {
            for bundle in self.tables.bundles_after(agency_number, after) {
                for packed in bundle?.records() {
                    if visit(&packed)?.is_break() {
                        return Ok(());
                    }
                }
            }
            Ok(())
        };
        self.note_damage(walk())
    }

    /// Returns the records after `after` whose headers pass `is_wanted`, up to `bytes_max` in
    /// total. The first match is returned whatever its size.
    fn records_after(
        &self,
        agency: &AgencyId,
        after: Position,
        bytes_max: usize,
        is_wanted: impl Fn(RecordHeader) -> bool,
    ) -> Result<Vec<Record>, StoreError> {
        let mut total_bytes: usize = 0;
        let mut records = Vec::new();
        self.visit_records_after(agency, after, |packed| {
            if !is_wanted(packed.header) {
                return Ok(ControlFlow::Continue(()));
            }
            let record = packed.unpack()?;
            total_bytes = total_bytes.saturating_add(record.bytes().len());
            // The first record is returned whatever its size, so that the caller makes progress.
            if total_bytes > bytes_max && !records.is_empty() {
                return Ok(ControlFlow::Break(()));
            }
            records.push(record);
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(records)
    }
}

impl Store for SledStore {
    type Error = StoreError;

    fn catalogues(&self) -> Result<Vec<Catalogue>, StoreError> {
        let directory = self.shared.directory.read();
        Ok(directory.catalogues.iter().map(|catalogue| Catalogue::clone(catalogue)).collect())
    }

    fn position(
        &self,
        agency: &AgencyId,
        entity: &EntityId,
    ) -> Result<Option<Position>, StoreError> {
        let agency_number = self.shared.agency_number(agency);
        Ok(agency_number.and_then(|agency_number| {
            self.shared.tables.latest_positions.read().position(agency_number, entity)
        }))
    }

    fn record(&self, agency: &AgencyId, position: Position) -> Result<Option<Record>, StoreError> {
        let Some(agency_number) = self.shared.agency_number(agency) else { return Ok(None) };
        let found = self.shared.note_damage(self.shared.tables.record(agency_number, position))?;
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
        // Records up to `checked` have been verified, although their headers do not show it.
        let checked =
            self.shared.directory.read().catalogue_of(agency).map(|catalogue| catalogue.checked);
        let after = after.max(checked.unwrap_or(Position::START));
        let is_wanted = |header: RecordHeader| header.standing == Standing::Unverified;
        let records = self.shared.records_after(agency, after, bytes_max, is_wanted)?;

        // Cache the records, because the search indexer reads them once they are verified.
        if let Some(agency_number) = self.shared.agency_number(agency) {
            let mut recent = self.shared.tables.recent.lock();
            for record in &records {
                recent.add(agency_number, record, Standing::Unverified);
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
        self.shared.visit_records_after(agency, after, |packed| {
            positions.push(packed.header.position);
            let is_full = positions.len() >= count_max;
            Ok(if is_full { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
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
        self.shared.visit_records_after(agency, Position::START, |packed| {
            let RecordHeader { position, kind, .. } = packed.header;
            if position.seq <= seq && kind == withdrawal {
                positions.push(position);
            }
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(positions)
    }

    fn commit(&mut self, batch: Batch) -> Result<(), StoreError> {
        let written = self.write(batch)?;
        *self.has_unflushed_commits.get_mut() = true;
        self.make_visible(written);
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
        self.acts.read(|act| Federation::is_whole_act(act, &self.shared.federation))
    }

    fn add_acts(&mut self, acts: &[Vec<u8>]) -> Result<(), StoreError> {
        self.acts.add(acts)
    }

    fn flush(&mut self) -> Result<(), StoreError> {
        self.make_durable()
    }
}

/// A commit that is written but not yet visible to readers.
#[derive(Debug)]
struct PendingCommit {
    agency_number: u32,
    catalogue: Catalogue,
    last_change: u64,
}

impl SledStore {
    /// Writes a batch to the tables. [`Self::make_visible`] must follow.
    fn write(&mut self, batch: Batch) -> Result<PendingCommit, StoreError> {
        let shared = &self.shared;
        let plan = CommitPlan::of(
            &batch,
            &shared.tables,
            &shared.directory.read(),
            &mut self.packer,
            self.changes_max,
        );
        let plan = shared.note_damage(plan)?;

        // Records with cells of removed editions must be marked for erasure before they are
        // written.
        let added = batch.put.iter().chain(&batch.judged).map(|(record, _)| record);
        shared.removals.observe(&batch.catalogue.id(), plan.removed.iter().chain(added));

        if let Some(new_agency) = plan.new_agency {
            // The lock is held during the write, so that no reader sees the number without its id.
            let mut directory = shared.directory.write();
            shared.note_damage(plan.write(&shared.tables))?;
            directory.add(new_agency);
            let last_visible_change = directory.last_change;
            directory.set_catalogue(
                plan.agency_number,
                batch.catalogue.clone(),
                last_visible_change,
            );
        } else {
            shared.note_damage(plan.write(&shared.tables))?;
        }

        Ok(PendingCommit {
            agency_number: plan.agency_number,
            catalogue: batch.catalogue,
            last_change: plan.last_change,
        })
    }

    /// Makes a commit visible. The catalogue's `checked` position determines which records readers
    /// see, so it must be updated together with the end of the change log.
    fn make_visible(&self, written: PendingCommit) {
        let PendingCommit { agency_number, catalogue, last_change } = written;
        self.shared.directory.write().set_catalogue(agency_number, catalogue, last_change);
    }
}

#[cfg(test)]
mod tests;
