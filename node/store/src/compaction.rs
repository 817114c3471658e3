//! Store compaction: rewrites the store to reclaim the disk space that the engine never releases,
//! and recompresses the records as tightly as possible.
//!
//! Invariant: after a crash, the next open finds a complete store, either the old or the new one.
//! See [`crate::swap`].

use std::ffi::OsString;
use std::io::{self, Read as _, Write as _};
use std::path::Path;
use std::process::{self, ExitCode, Stdio};
use std::sync::Arc;
use std::time::Instant;
use std::{fs, thread};

use dela_os::atomic_file::unless_missing;
use dela_os::disk::{folder_bytes, space};
use dela_os::subprocess::{Program, Role};
use dela_protocol::time::Timestamp;

use crate::bundle::{Bundle, Bundler};
use crate::compression::Packer;
use crate::error::{StoreError, at};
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
const COMPACTED: &str = "compacted";

/// The marker file that requests a compaction at the next start.
const GROWN: &str = "grown";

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
    let folder = Folder::take(dir)?;
    if !folder.holds_store() {
        return Ok(Compacted { before: 0, now: 0 });
    }
    if folder.begin()? == Condition::Damaged {
        return Err(StoreError::damaged(dir, "an earlier read failed"));
    }

    let before = folder_bytes(dir).map_err(at(dir))?;
    let copied = write_copy(dir, |new| copy(dir, new));
    folder.end()?;

    let now = copied?.min(before);
    let swapped = if now < before { swap::commit(dir) } else { swap::abandon(dir) };
    swapped.map_err(at(dir))?;
    note_compacted(dir, now).map_err(at(dir))?;
    Ok(Compacted { before, now })
}

/// Writes a durable copy of the store in `dir` with `fill`, and returns its size.
fn write_copy(
    dir: &Path,
    fill: impl FnOnce(&Path) -> Result<(), TableError>,
) -> Result<u64, StoreError> {
    let new = swap::begin(dir).map_err(at(dir))?;
    let filled = fill(&new).map_err(|error| error.of(dir));
    let synced =
        filled.and_then(|()| swap::sync(dir).and_then(|()| folder_bytes(&new)).map_err(at(&new)));
    // If this fails too, the next attempt or the next start deletes the copy.
    synced.inspect_err(|_| drop(swap::abandon(dir)))
}

/// Records the store's size, so that the next compaction waits until it has grown.
fn note_compacted(dir: &Path, bytes: u64) -> io::Result<()> {
    unless_missing(fs::remove_file(dir.join(GROWN)))?;
    fs::write(dir.join(COMPACTED), format!("{bytes}\n"))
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
        commit: fn(&Path) -> io::Result<()>,
    ) -> Result<Result<(), StoreError>, StoreError> {
        let shared = &self.shared;
        let dir = shared.folder.dir();
        let bytes = match self.copy_if_there_is_room() {
            Ok(bytes) => bytes,
            Err(error) => return Ok(Err(error)),
        };

        let mut engine = shared.tables.engine.write();
        *engine = Err(io::ErrorKind::Other);
        let closed = wait_until_closed(dir).map_err(|error| error.of(dir));
        let swapped = if closed.is_ok() { commit(dir) } else { Ok(()) };

        let opened =
            swapped.map_err(sled::Error::Io).and_then(|()| open_engine(dir, self.cache_bytes));
        let trees = opened.map_err(TableError::from).and_then(Trees::open);
        if let Err(TableError::Engine(sled::Error::Io(cause))) = &trees {
            // Later calls must give the same cause, because a node restarts after a full disk.
            *engine = Err(cause.kind());
        }
        *engine = Ok(Arc::new(shared.check_damage(trees)?));
        drop(engine);

        *self.files.lock() = EngineFiles::open(dir).map_err(at(dir))?;
        let abandoned = swap::abandon(dir).map_err(at(dir));
        Ok(closed.and(abandoned).and_then(|()| note_compacted(dir, bytes).map_err(at(dir))))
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
        self.shared.check_damage(written).map(drop)
    }

    fn copy_if_there_is_room(&self) -> Result<u64, StoreError> {
        let dir = self.shared.folder.dir();
        swap::abandon(dir).map_err(at(dir))?;
        let needed = folder_bytes(dir).map_err(at(dir))?.saturating_add(REWRITE_SPARE_BYTES);
        if space(dir).is_ok_and(|(free, _)| free < needed) {
            return Err(StoreError::DiskFull { dir: dir.to_owned() });
        }
        write_copy(dir, |new| copy_trees(&self.shared.tables.trees()?.db, new))
    }
}

/// Requests a compaction at the next start if the store is much larger than necessary. `held` is
/// the total uncompressed size of its records.
pub(crate) fn note_growth(dir: &Path, held: u64) -> io::Result<()> {
    let last = fs::read_to_string(dir.join(COMPACTED)).ok();
    let last = last.and_then(|text| text.trim().parse().ok());
    if is_grown(folder_bytes(dir)?, held, last) { fs::write(dir.join(GROWN), "") } else { Ok(()) }
}

/// Returns whether compaction would free much space. A store in which nothing was replaced takes
/// less than half of `held`. `last` is the size after the last compaction.
fn is_grown(bytes: u64, held: u64, last: Option<u64>) -> bool {
    bytes >= GROWN_BYTES_MIN && bytes >= held && bytes / 2 >= last.unwrap_or(0) / 4 * 3
}

/// Compacts the store in `dir` if it is marked as grown and the disk has space for two copies.
///
/// This takes a few seconds for a hundred thousand records, so call it at startup. It runs in a
/// subprocess, because the engine may abort on corrupt data. After a failure the store is
/// unchanged, and compaction is retried once it has grown further.
pub fn compact_grown(program: Program, dir: &Path) {
    let mark = dir.join(GROWN);
    if !mark.exists() {
        return;
    }

    let Ok((before, free)) = folder_bytes(dir).and_then(|bytes| Ok((bytes, space(dir)?.0))) else {
        return;
    };
    if free < before.saturating_add(SPARE_BYTES) || fs::remove_file(&mark).is_err() {
        return;
    }

    tracing::info!(bytes = before, "the store has grown; compacting it before the node starts");
    let started_at = Instant::now();
    let written = program.command(Role::Compactor).and_then(|mut command| {
        let mut child = command.arg(dir).stdin(Stdio::piped()).stdout(Stdio::null()).spawn()?;
        // The child exits when its stdin closes, which also happens if this process dies.
        let _stdin = child.stdin.take();
        child.wait()
    });

    match (written, folder_bytes(dir)) {
        (Ok(status), Ok(bytes)) if status.success() => {
            tracing::info!(bytes, before, took = ?started_at.elapsed(), "compacted the store");
        }
        (written, _) => {
            tracing::warn!(?written, "cannot compact the store; it is unchanged");
            if let Err(error) = fs::write(dir.join(COMPACTED), format!("{before}\n")) {
                tracing::debug!(%error, "compaction will be retried at the next start");
            }
        }
    }
}

/// The entry point of the subprocess that [`compact_grown`] starts.
pub fn serve(mut arguments: impl Iterator<Item = OsString>) -> ExitCode {
    thread::spawn(|| {
        // Exit with the parent, so that the next node does not find the store locked.
        drop(io::stdin().read(&mut [0]));
        #[expect(clippy::exit, reason = "the next run cleans up")]
        process::exit(1);
    });

    let compacted = arguments.next().map(|dir| compact(Path::new(&dir)));
    match compacted {
        Some(Ok(_)) => ExitCode::SUCCESS,
        Some(Err(error)) => {
            drop(writeln!(io::stderr(), "{error}"));
            ExitCode::FAILURE
        }
        None => ExitCode::FAILURE,
    }
}

/// Copies all trees, and closes both stores.
fn copy(from: &Path, to: &Path) -> Result<(), TableError> {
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
            rebundle(&source, &target)?;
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
fn wait_until_closed(dir: &Path) -> Result<(), TableError> {
    let begun = Instant::now();
    while !is_unlocked(dir) {
        if begun.elapsed() > UNLOCK_TIMEOUT {
            let held = io::Error::new(io::ErrorKind::TimedOut, "the store is still locked");
            return Err(sled::Error::Io(held).into());
        }
        thread::sleep(UNLOCK_POLL);
    }
    Ok(())
}

/// Copies all records, regrouping them into full bundles.
fn rebundle(source: &sled::Tree, target: &sled::Tree) -> Result<(), TableError> {
    let mut packer = Packer::for_compaction().map_err(sled::Error::Io)?;
    let mut bundler = Bundler::new(&mut packer);
    let mut pending = Vec::new();
    let mut agency = 0;
    let keyed = |number| move |(last, value)| (tables::record_key(number, last), value);

    for entry in source {
        let (key, value) = entry?;
        let previous_agency = core::mem::replace(&mut agency, tables::key_number(&key)?);
        if agency != previous_agency {
            pending.extend(bundler.close().map(keyed(previous_agency)));
        }
        for record in Bundle::read(&key, &value)?.records() {
            pending.extend(bundler.add(record.header, record.bytes()?).map(keyed(agency)));
        }
        if pending.len() >= BUNDLES_AT_ONCE {
            write_once(target, core::mem::take(&mut pending))?;
        }
    }

    pending.extend(bundler.close().map(keyed(agency)));
    write_once(target, pending)
}

/// Inserts all keys with empty values first, then the real values. The engine rewrites a page with
/// all its values when it splits, so this way each real value is written only once.
fn write_once(table: &sled::Tree, entries: Vec<([u8; 16], Vec<u8>)>) -> Result<(), TableError> {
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
        let marker = dir.path().join(GROWN);

        let many_record_bytes = store_bytes * 2;
        note_growth(dir.path(), many_record_bytes).unwrap();
        assert!(!marker.exists());

        let few_record_bytes = store_bytes / 2;
        note_growth(dir.path(), few_record_bytes).unwrap();
        assert!(marker.exists());
    }
}
