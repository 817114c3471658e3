//! The background task: it deletes withdrawn rows, keeps the tables that are in use up to date, and
//! enforces the limits on memory and disk space.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use dela_catalogue::language::words;
use dela_os::atomic_file::list_folder;
use dela_os::disk::{self, Disk, DiskSpace};
use dela_os::panics::OnPanic;
use tokio::time::sleep;

use super::entry::{TableEntry, UpdateGoal};
use super::{CombineError, Services, TableId};
use crate::query::IndexError;
use crate::tasks::{Backoff, Work, blocking};

/// How long after its last request a table is still updated in the background.
const IN_USE_FOR: Duration = Duration::from_secs(60 * 60);

/// The most tables that are in use. Each has an open file, and its reports in memory.
const IN_USE_MAX: usize = 16;

/// The most tables of a pool that have a folder. Each is checked after every change in the store.
const TABLES_MAX: usize = 128;

/// How long changes gather before the tables are checked again.
const BURST: Duration = Duration::from_millis(250);

/// How often the tables are checked when nothing changes.
const CHECKED_EVERY: Duration = Duration::from_secs(5);

/// Withdrawn rows wait for an update, so its pause does not grow.
static UPDATING: Work = Work {
    id: "combined-tables",
    what: words("uppdatera en gemensam tabell", "update a combined table"),
    backoff: Backoff::new(Duration::from_secs(10), Duration::from_secs(10)),
};

/// The reason why there is no room for a table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Shortage {
    /// A table that could be evicted is being updated.
    Temporary,
    /// No other table is left to evict.
    Lasting,
}

impl Services {
    /// Runs until the node stops.
    pub(super) async fn run_upkeep(self: Arc<Self>) {
        self.add_entries_for_stored_tables().await;

        let mut live = self.index.live();
        let mut peers = BTreeSet::new();
        loop {
            let connected: BTreeSet<_> =
                live.borrow_and_update().peers.iter().map(|peer| peer.node).collect();
            let has_new_peer = !connected.is_subset(&peers);
            if has_new_peer {
                self.new_peers.send_replace(());
            }
            peers = connected;

            if let Some(free) = self.measure_disk() {
                self.free_bytes.send_replace(free);
            }
            self.update_all();
            sleep(BURST).await;
            tokio::select! {
                () = sleep(CHECKED_EVERY) => {}
                () = self.wake.notified() => {}
                changed = live.changed() => if changed.is_err() { return },
            }
        }
    }

    /// Gives entries to the tables that an earlier run left on the disk, so that they are maintained too.
    async fn add_entries_for_stored_tables(&self) {
        let root = self.root.clone();
        for path in blocking(move || list_folder(&root)).await.unwrap_or_default() {
            let id = path.file_name().and_then(|name| TableId::parse(name.to_str()?));
            if let Some(id) = id
                && id.pool() == self.pool
            {
                self.entry(id);
            }
        }
    }

    fn data_folder(&self) -> &Path {
        self.root.parent().unwrap_or(&self.root)
    }

    fn measure_disk(&self) -> Option<u64> {
        disk::space(self.data_folder()).ok().map(|(free, _)| free)
    }

    /// Returns the free bytes, if the disk is low or may have been too full for a file of `bytes`.
    pub(super) fn free_bytes_if_short(&self, bytes: u64) -> Option<u64> {
        let mut disk = Disk::of(self.data_folder());
        let is_short = disk.room() != DiskSpace::Ample || !disk.takes(bytes.saturating_mul(2));
        let free_bytes = self.measure_disk()?;
        is_short.then_some(free_bytes)
    }

    /// Returns the tables, the most recently used first.
    pub(super) fn tables_by_last_use(&self) -> Vec<Arc<TableEntry>> {
        let mut entries: Vec<_> = self.entries.lock().values().cloned().collect();
        entries.sort_by_cached_key(|entry| Reverse(entry.used_at()));
        entries
    }

    /// Starts an update of each table that needs one, unless one is running.
    fn update_all(self: &Arc<Self>) {
        for (rank, entry) in self.tables_by_last_use().into_iter().enumerate() {
            let is_recent = entry.used_at().is_some_and(|at| at.elapsed() < IN_USE_FOR);
            let is_in_use = is_recent && rank < IN_USE_MAX;
            if rank >= IN_USE_MAX {
                entry.standby.clear();
            }

            let is_surplus = rank >= TABLES_MAX;
            if !is_surplus && !entry.needs_update(&self.index, is_in_use) {
                continue;
            }
            let is_already_updating = entry.is_updating.swap(true, Ordering::AcqRel);
            if is_already_updating {
                continue;
            }

            let goal = if is_in_use { UpdateGoal::Batched } else { UpdateGoal::Dormant };
            let goal = if is_surplus { None } else { Some(goal) };
            let update = Arc::clone(self).update_or_delete(entry, goal);
            self.tasks().spawn_cancellable("combined table update", update);
        }
    }

    /// Updates a table, or deletes it if there is no goal.
    async fn update_or_delete(self: Arc<Self>, entry: Arc<TableEntry>, goal: Option<UpdateGoal>) {
        let updated = if let Some(goal) = goal {
            // This repeats the work of a request that failed, so a visitor could stop the node if a
            // panic ended the process here.
            OnPanic::Unwind.scope(self.advance(&entry, goal)).await.map(drop)
        } else {
            let mut state = Arc::clone(&entry.state).lock_owned().await;
            let evicted = Arc::clone(&entry);
            match blocking(move || evicted.clear(&mut state)).await {
                Ok(()) => Err(CombineError::Gone),
                Err(error) => Err(CombineError::Disk(error)),
            }
        };

        let reporter = UPDATING.reporter().about(entry.id);
        match updated {
            Ok(()) => reporter.succeeded(),
            Err(CombineError::Gone) => {
                reporter.succeeded();
                self.forget_if_unused(&entry);
            }
            Err(CombineError::Index(
                IndexError::Rebuilding { .. }
                | IndexError::Recovering { .. }
                | IndexError::Withheld
                | IndexError::Incomplete(_),
            )) => {
                sleep(BURST).await;
            }
            Err(error) => sleep(reporter.failed(&error)).await,
        }

        entry.is_updating.store(false, Ordering::Release);
        self.wake.notify_one();
    }

    fn forget_if_unused(&self, entry: &Arc<TableEntry>) {
        let mut entries = self.entries.lock();
        // If only the list and the caller have it, no request can add files to its folder.
        if Arc::strong_count(entry) == 2 && entry.used_at().is_none() {
            entries.remove(&entry.id);
        }
    }

    /// Returns the disk space of all tables.
    pub(super) fn bytes(&self) -> u64 {
        self.entries.lock().values().map(|entry| entry.folder.bytes()).sum()
    }

    /// Returns whether `bytes` more fit without an eviction.
    pub(super) fn has_room(&self, bytes: u64) -> bool {
        self.bytes().saturating_add(bytes) <= self.room_bytes
            && Disk::of(self.data_folder()).takes(bytes)
    }

    /// Evicts other tables until there is room for `bytes` more: first the earlier states, and among
    /// equals the least recently used.
    pub(super) fn make_room(&self, wanted: &TableEntry, bytes: u64) -> Result<(), Shortage> {
        let _turn = self.evicting.lock();

        // Tables are evicted from the end: first the earlier states, then the least recently used.
        let mut candidates = self.tables_by_last_use();
        candidates.sort_by_key(|entry| entry.id.is_earlier());
        let mut shortage = Shortage::Lasting;
        while !self.has_room(bytes) {
            let Some(entry) = candidates.pop() else { return Err(shortage) };
            if entry.id == wanted.id || entry.folder.bytes() == 0 {
                continue;
            }
            // Waiting could deadlock, because the other table may wait for this one's merge.
            let Ok(mut state) = entry.state.try_lock() else {
                shortage = Shortage::Temporary;
                continue;
            };
            if let Err(error) = entry.clear(&mut state) {
                tracing::warn!(%error, table = %entry.id, "cannot delete a combined table");
            }
        }
        Ok(())
    }
}
