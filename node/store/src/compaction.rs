//! Store compaction: rewrites the store to reclaim the disk space that the engine never releases,
//! and recompresses the records as tightly as possible.
//!
//! Invariant: after a crash, the next open finds a complete store, either the old or the new one.
//! See [`crate::swap`].

use std::ffi::OsString;
use std::io::{self, Read as _, Write as _};
use std::path::Path;
use std::process::{self, ExitCode, ExitStatus, Stdio};
use std::sync::Arc;
use std::time::Instant;
use std::{fs, thread};

use dela_os::atomic_file::unless_missing;
use dela_os::disk::{folder_bytes, space};
use dela_os::subprocess::{Program, Role};
use dela_protocol::time::Timestamp;

use crate::bundle::{Bundle, Bundler, FinishedBundles};
use crate::compression::Packer;
use crate::error::{StoreError, io_error_at};
use crate::folder::{Condition, Folder};
use crate::fsync::EngineFiles;
use crate::tables::{TableError, Trees};
use crate::{SledStore, UNLOCK_POLL, UNLOCK_TIMEOUT, open_engine, swap, tables};

/// How many bundles are written at a time: thirty engine pages, or one to two megabytes.
const BUNDLES_AT_ONCE: usize = 256;

/// The engine's cache size during a copy, which reads and writes each entry only once.
const CACHE_BYTES: u64 = 32 * 1024 * 1024;

/// Below this size, compaction frees too little space to matter.
const GROWN_BYTES_MIN: u64 = 64 * 1024 * 1024;

/// The disk space that must remain free for other programs while both copies exist.
const SPARE_BYTES: u64 = 512 * 1024 * 1024;

/// Room that a running node needs beyond a second copy of its store: the engine writes in segments.
const REWRITE_SPARE_BYTES: u64 = 8 * 1024 * 1024;

/// The marker file that holds the store's size after its last compaction.
const COMPACTED_MARKER: &str = "compacted";

/// The marker file that requests a compaction at the next start.
const GROWN_MARKER: &str = "grown";

/// The key in the table `meta` of the time of the last routine rewrite.
const ROUTINE_REWRITE: &str = "routine rewrite";

/// The size of a store before and after compaction.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Compacted {
    /// The size before, in bytes.
    pub before: u64,
    /// The size after, in bytes.
    pub now: u64,
}

/// Copies the store in `dir` into a compact one, which replaces it if it is smaller.
///
/// # Errors
///
/// Fails if a node is using the store, if it is damaged, or if the disk has no space for both
/// copies. The old store is then unchanged.
pub fn compact(dir: &Path) -> Result<Compacted, StoreError> {
    let folder = Folder::lock(dir)?;
    if !folder.holds_store() {
        return Ok(Compacted { before: 0, now: 0 });
    }
    if folder.begin_open()? == Condition::Damaged {
        return Err(StoreError::damaged(dir, "an earlier read failed"));
    }

    let old_bytes = folder_bytes(dir).map_err(io_error_at(dir))?;
    let copied = write_copy(dir, |copy_dir| copy_closed_store(dir, copy_dir));
    // A failed copy is no sign of damage, so it must not count as an unfinished open.
    folder.finish_open()?;
    let copy_bytes = copied?;

    let swapped = if copy_bytes < old_bytes { swap::commit(dir) } else { swap::abandon(dir) };
    swapped.map_err(io_error_at(dir))?;

    let new_bytes = copy_bytes.min(old_bytes);
    note_compacted(dir, new_bytes).map_err(io_error_at(dir))?;
    Ok(Compacted { before: old_bytes, now: new_bytes })
}

/// Writes a durable copy of the store in `dir` with `fill`, and returns its size.
fn write_copy(
    dir: &Path,
    fill: impl FnOnce(&Path) -> Result<(), TableError>,
) -> Result<u64, StoreError> {
    let copy_dir = swap::begin(dir).map_err(io_error_at(dir))?;
    let fill_and_sync = || {
        fill(&copy_dir).map_err(|error| error.into_store_error(dir))?;
        swap::sync(dir).map_err(io_error_at(&copy_dir))?;
        folder_bytes(&copy_dir).map_err(io_error_at(&copy_dir))
    };
    // If the deletion fails too, the next attempt or the next start deletes the copy.
    fill_and_sync().inspect_err(|_| drop(swap::abandon(dir)))
}

/// Records the store's size, so that the next compaction waits until it has grown.
fn note_compacted(dir: &Path, bytes: u64) -> io::Result<()> {
    unless_missing(fs::remove_file(dir.join(GROWN_MARKER)))?;
    fs::write(dir.join(COMPACTED_MARKER), format!("{bytes}\n"))
}

impl SledStore {
    /// Rewrites the open store, so that its files hold no record that was replaced or dropped.
    /// Readers are blocked only while the copy takes its place.
    ///
    /// # Errors
    ///
    /// The outer error means that the store is unusable until it is opened again. After the inner
    /// one it has the same content as before.
    #[doc(hidden)]
    pub fn rewrite(&self) -> Result<Result<(), StoreError>, StoreError> {
        self.rewrite_with(swap::commit)
    }

    fn rewrite_with(
        &self,
        swap_in_copy: fn(&Path) -> io::Result<()>,
    ) -> Result<Result<(), StoreError>, StoreError> {
        // An outer error leaves the store unusable. After an inner one, it is unchanged.
        let dir = self.shared.folder.dir();
        let copy_bytes = match self.copy_if_there_is_room() {
            Ok(bytes) => bytes,
            Err(error) => return Ok(Err(error)),
        };

        // Dropping the trees closes the engine. Readers wait for the lock until it is open again.
        let mut engine = self.shared.tables.engine.write();
        *engine = Err(io::ErrorKind::Other);
        let closed = wait_until_closed(dir).map_err(|error| error.into_store_error(dir));
        let swapped = if closed.is_ok() { swap_in_copy(dir) } else { Ok(()) };

        let reopened = match swapped {
            Ok(()) => self.reopen_trees(),
            Err(error) => Err(sled::Error::Io(error).into()),
        };
        if let Err(TableError::Engine(sled::Error::Io(cause))) = &reopened {
            // Later calls must give the same cause, because a node restarts after a full disk.
            *engine = Err(cause.kind());
        }
        *engine = Ok(Arc::new(self.shared.note_damage(reopened)?));
        drop(engine);
        *self.files.lock() = EngineFiles::open(dir).map_err(io_error_at(dir))?;

        // The copy is still there if the engine did not close.
        let cleaned_up = swap::abandon(dir).map_err(io_error_at(dir));
        if let Err(error) = closed.and(cleaned_up) {
            return Ok(Err(error));
        }
        Ok(note_compacted(dir, copy_bytes).map_err(io_error_at(dir)))
    }

    fn reopen_trees(&self) -> Result<Trees, TableError> {
        Trees::open(open_engine(self.shared.folder.dir(), self.cache_bytes)?)
    }

    /// Returns when the store was last rewritten for removals that could wait.
    #[doc(hidden)]
    pub fn last_routine_rewrite(&self) -> Result<Option<Timestamp>, StoreError> {
        let shared = &self.shared;
        let stored = shared.read(|| Ok(shared.tables.trees()?.meta.get(ROUTINE_REWRITE)?))?;
        let millis = stored.and_then(|bytes| bytes.as_ref().try_into().ok());
        Ok(millis.map(u64::from_be_bytes).map(Timestamp::from_millis))
    }

    /// Records the time for [`Self::last_routine_rewrite`].
    #[doc(hidden)]
    pub fn note_routine_rewrite(&self, at: Timestamp) -> Result<(), StoreError> {
        let millis = at.as_millis().to_be_bytes();
        let trees = self.shared.tables.trees();
        let written = trees.and_then(|trees| Ok(trees.meta.insert(ROUTINE_REWRITE, &millis)?));
        self.shared.note_damage(written).map(drop)
    }

    fn copy_if_there_is_room(&self) -> Result<u64, StoreError> {
        let dir = self.shared.folder.dir();
        require_room_for_copy(dir)?;
        write_copy(dir, |new| copy_trees(&self.shared.tables.trees()?.db, new))
    }
}

/// Deletes an earlier copy of the store in `dir`, and fails unless there is room for a new one.
pub(crate) fn require_room_for_copy(dir: &Path) -> Result<(), StoreError> {
    swap::abandon(dir).map_err(io_error_at(dir))?;
    let needed = folder_bytes(dir).map_err(io_error_at(dir))?.saturating_add(REWRITE_SPARE_BYTES);
    if space(dir).is_ok_and(|(free, _)| free < needed) {
        return Err(StoreError::DiskFull { dir: dir.to_owned() });
    }
    Ok(())
}

/// Requests a compaction at the next start if the store is much larger than necessary.
/// `record_bytes` is the total uncompressed size of its records.
pub(crate) fn note_growth(dir: &Path, record_bytes: u64) -> io::Result<()> {
    let compacted_bytes = fs::read_to_string(dir.join(COMPACTED_MARKER)).ok();
    let compacted_bytes = compacted_bytes.and_then(|text| text.trim().parse().ok());
    if is_grown(folder_bytes(dir)?, record_bytes, compacted_bytes) {
        fs::write(dir.join(GROWN_MARKER), "")
    } else {
        Ok(())
    }
}

/// Returns whether compaction would free much space. A store in which nothing was replaced takes
/// less than half of `record_bytes`. `compacted_bytes` is the size after the last compaction.
fn is_grown(bytes: u64, record_bytes: u64, compacted_bytes: Option<u64>) -> bool {
    bytes >= GROWN_BYTES_MIN
        && bytes >= record_bytes
        && bytes / 2 >= compacted_bytes.unwrap_or(0) / 4 * 3
}

/// Compacts the store in `dir` if it is marked as grown and the disk has space for two copies.
///
/// This takes a few seconds for a hundred thousand records, so call it at startup. It runs in a
/// subprocess, because the engine may abort on corrupt data. After a failure the store is
/// unchanged, and compaction is retried once it has grown further.
pub fn compact_grown(program: Program, dir: &Path) {
    let marker = dir.join(GROWN_MARKER);
    if !marker.exists() {
        return;
    }

    let Ok(before) = folder_bytes(dir) else { return };
    let Ok((free_bytes, _)) = space(dir) else { return };
    let has_room_for_copy = free_bytes >= before.saturating_add(SPARE_BYTES);
    if !has_room_for_copy || fs::remove_file(&marker).is_err() {
        return;
    }

    tracing::info!(bytes = before, "the store has grown; compacting it before the node starts");
    let started_at = Instant::now();
    let written = run_compactor(program, dir);

    match (written, folder_bytes(dir)) {
        (Ok(status), Ok(bytes)) if status.success() => {
            tracing::info!(bytes, before, took = ?started_at.elapsed(), "compacted the store");
        }
        (written, _) => {
            tracing::warn!(?written, "cannot compact the store; it is unchanged");
            // With this size on record, the next attempt waits until the store has grown further.
            if let Err(error) = fs::write(dir.join(COMPACTED_MARKER), format!("{before}\n")) {
                tracing::debug!(%error, "compaction will be retried at the next start");
            }
        }
    }
}

fn run_compactor(program: Program, dir: &Path) -> io::Result<ExitStatus> {
    let mut command = program.command(Role::Compactor)?;
    let mut child = command.arg(dir).stdin(Stdio::piped()).stdout(Stdio::null()).spawn()?;
    // The child exits when its stdin closes, which also happens if this process dies.
    let _stdin = child.stdin.take();
    child.wait()
}

/// The entry point of the subprocess that [`compact_grown`] starts.
pub fn serve(mut arguments: impl Iterator<Item = OsString>) -> ExitCode {
    thread::spawn(|| {
        // Exit with the parent, so that the next node does not find the store locked.
        drop(io::stdin().read(&mut [0]));
        #[expect(clippy::exit, reason = "the next run cleans up")]
        process::exit(1);
    });

    let Some(dir) = arguments.next() else { return ExitCode::FAILURE };
    match compact(Path::new(&dir)) {
        Ok(_) => ExitCode::SUCCESS,
        Err(error) => {
            drop(writeln!(io::stderr(), "{error}"));
            ExitCode::FAILURE
        }
    }
}

/// Copies all trees, and closes both stores.
fn copy_closed_store(from: &Path, to: &Path) -> Result<(), TableError> {
    copy_trees(&open_engine(from, CACHE_BYTES)?, to)?;
    wait_until_closed(from)
}

/// Copies all trees into a new store, and closes that.
fn copy_trees(old: &sled::Db, to: &Path) -> Result<(), TableError> {
    let new = open_engine(to, CACHE_BYTES)?;
    for name in old.tree_names() {
        let source = old.open_tree(&name)?;
        let target = new.open_tree(&name)?;
        let is_complete = if name == tables::RECORDS.as_bytes() {
            copy_into_full_bundles(&source, &target)?;
            count_records(&target)? == count_records(&source)?
        } else {
            for entry in &source {
                let (key, value) = entry?;
                target.insert(key, value)?;
            }
            target.len() == source.len()
        };
        if !is_complete {
            return Err(tables::damaged("a table was not copied completely"));
        }
    }

    new.flush()?;
    drop(new);
    wait_until_closed(to)
}

/// Waits for the engine's background threads to exit. Until then they write to files by path, so
/// its files must not be replaced.
pub(crate) fn wait_until_closed(dir: &Path) -> Result<(), TableError> {
    let started_at = Instant::now();
    while !is_unlocked(dir) {
        if started_at.elapsed() > UNLOCK_TIMEOUT {
            let timeout = io::Error::new(io::ErrorKind::TimedOut, "the store is still locked");
            return Err(sled::Error::Io(timeout).into());
        }
        thread::sleep(UNLOCK_POLL);
    }
    Ok(())
}

/// Copies all records, regrouping them into full bundles.
fn copy_into_full_bundles(source: &sled::Tree, target: &sled::Tree) -> Result<(), TableError> {
    let mut packer = Packer::for_compaction().map_err(sled::Error::Io)?;
    let mut bundler = Bundler::new(&mut packer);
    let mut pending = Vec::new();
    let mut agency = 0;

    for entry in source {
        let (key, value) = entry?;

        // A bundle holds the records of only one agency.
        let entry_agency = tables::agency_number_in_key(&key)?;
        if entry_agency != agency {
            pending.extend(with_keys(agency, bundler.close()));
            agency = entry_agency;
        }

        for record in Bundle::read(&key, &value)?.records() {
            let finished = bundler.add(record.header, record.bytes()?);
            pending.extend(with_keys(agency, finished));
        }
        if pending.len() >= BUNDLES_AT_ONCE {
            insert_keys_then_values(target, core::mem::take(&mut pending))?;
        }
    }

    pending.extend(with_keys(agency, bundler.close()));
    insert_keys_then_values(target, pending)
}

/// Turns an agency's bundles into entries of the `records` table.
fn with_keys(
    agency_number: u32,
    bundles: FinishedBundles,
) -> impl Iterator<Item = ([u8; 16], Vec<u8>)> {
    bundles.map(move |(last, value)| (tables::record_key(agency_number, last), value))
}

/// Inserts all keys with empty values first, then the real values. The engine rewrites a page with
/// all its values when it splits, so this way each real value is written only once.
fn insert_keys_then_values(
    table: &sled::Tree,
    entries: Vec<([u8; 16], Vec<u8>)>,
) -> Result<(), TableError> {
    for (key, _) in &entries {
        table.insert(key, &[])?;
    }
    for (key, value) in entries {
        table.insert(key, value)?;
    }
    Ok(())
}

fn count_records(table: &sled::Tree) -> Result<usize, TableError> {
    let counts = table.iter().map(|entry| {
        let (key, value) = entry?;
        Ok(Bundle::read(&key, &value)?.records().count())
    });
    counts.sum()
}

fn is_unlocked(dir: &Path) -> bool {
    fs::File::open(dir.join("db")).is_ok_and(|file| file.try_lock().is_ok())
}

#[cfg(test)]
mod tests {
    use dela_protocol::id::FederationId;
    use dela_protocol::store::Store as _;

    use super::*;

    fn open_store(dir: &Path) -> SledStore {
        let federation = FederationId::from_bytes([1; _]);
        SledStore::open(&dir.join("store"), &dir.join("mark"), federation).unwrap().store
    }

    #[test]
    fn a_disk_that_fills_during_a_rewrite_remains_the_cause_until_the_store_is_reopened() {
        let dir = tempfile::tempdir().unwrap();
        let mut store = open_store(dir.path());
        let stored_value = Timestamp::from_millis(7);
        store.note_routine_rewrite(stored_value).unwrap();

        let rewrite = store.rewrite_with(|dir| {
            swap::commit(dir)?;
            Err(io::ErrorKind::StorageFull.into())
        });

        assert!(matches!(rewrite, Err(StoreError::DiskFull { .. })));
        assert!(matches!(store.last_routine_rewrite(), Err(StoreError::DiskFull { .. })));
        assert!(matches!(store.flush(), Err(StoreError::DiskFull { .. })));

        drop(store);
        let reopened = open_store(dir.path());
        assert_eq!(reopened.last_routine_rewrite().unwrap(), Some(stored_value));
    }

    const MB: u64 = 1024 * 1024;

    #[test]
    fn a_large_store_that_is_as_large_as_its_uncompressed_records_counts_as_grown() {
        let never_compacted = None;
        for (store_bytes, record_bytes, expected) in [
            (60 * MB, MB, false), // It is too small to matter.
            (100 * MB, 101 * MB, false),
            (100 * MB, 100 * MB, true),
        ] {
            assert_eq!(
                is_grown(store_bytes, record_bytes, never_compacted),
                expected,
                "{record_bytes}"
            );
        }
    }

    #[test]
    fn a_compacted_store_counts_as_grown_only_when_it_is_half_as_large_again() {
        let record_bytes = 50 * MB;
        let after_last_compaction = Some(90 * MB);

        assert!(!is_grown(100 * MB, record_bytes, after_last_compaction));
        assert!(is_grown(140 * MB, record_bytes, after_last_compaction));
    }

    #[test]
    fn only_a_store_that_is_larger_than_its_records_is_marked_for_the_next_start() {
        let dir = tempfile::tempdir().unwrap();
        let store_bytes = GROWN_BYTES_MIN;
        fs::File::create(dir.path().join("db")).unwrap().set_len(store_bytes).unwrap();
        let marker = dir.path().join(GROWN_MARKER);

        let many_record_bytes = store_bytes * 2;
        note_growth(dir.path(), many_record_bytes).unwrap();
        assert!(!marker.exists());

        let few_record_bytes = store_bytes / 2;
        note_growth(dir.path(), few_record_bytes).unwrap();
        assert!(marker.exists());
    }
}
