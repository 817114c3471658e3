//! The state of one specification's combined table, and the steps that bring it up to date.
//!
//! Invariant: whenever the plan changes, the parts and merged tables that have rows outside it are
//! deleted before anything else happens.

use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Instant;

use blake3::Hash;
use dela_protocol::id::EntityId;
use parking_lot::Mutex;
use tokio::sync::{Notify, Semaphore};

use super::choice::{self, Choice};
use super::folder::{Folder, PART};
use super::merged::{self, Merged};
use super::parts::{self, Parts};
use super::plan::{Plan, Revision};
use super::table::CombinedTable;
use super::upkeep::Shortage;
use super::{CombineError, READS_AT_ONCE, REQUEST_MAX, Services};
use crate::query::Index;

/// One specification's combined table.
#[derive(Debug)]
pub(super) struct TableEntry {
    pub(super) id: EntityId,
    pub(super) folder: Folder,
    pub(super) parts: Parts,
    /// Limits its files in the queue of all tables, so that a large table does not block others.
    pub(super) reads: Semaphore,
    pub(super) state: Arc<tokio::sync::Mutex<UpdateState>>,
    /// Whether a background task is updating it.
    pub(super) is_updating: AtomicBool,
    /// The time of the last request, if there was one since the start or the last eviction.
    used_at: Mutex<Option<Instant>>,
    /// Wakes the files that wait for a request.
    pub(super) requested: Notify,
    latest: Mutex<Option<LatestUpdate>>,
}

/// The result of the last update.
#[derive(Debug, Clone)]
struct LatestUpdate {
    revision: Revision,
    generation: u64,
    is_in_use: bool,
    table: Option<Arc<CombinedTable>>,
}

/// The state that only one update at a time may use.
#[derive(Debug, Default)]
pub(super) struct UpdateState {
    plan: Option<(Arc<Plan>, Revision)>,
    /// The parts and merged tables on the disk, as of the last cleanup.
    stored: HashMap<Hash, PathBuf>,
    merged: Option<Merged>,
    has_removed_leftovers: bool,
}

/// How far an update goes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum UpdateGoal {
    /// It only deletes outdated files, and releases the table's memory.
    Dormant,
    /// It makes the table unless files are still arriving.
    Settled,
    /// It makes the table from the parts that there are.
    Now,
}

/// The result of a step.
#[derive(Debug)]
pub(super) enum UpdateStep {
    Ready(Arc<CombinedTable>),
    /// There is no table yet.
    Waiting,
    /// The chosen parts must be merged. The number is their generation.
    Merge(Box<Choice>, u64),
}

impl TableEntry {
    pub(super) fn new(id: EntityId, folder: PathBuf) -> Self {
        Self {
            id,
            folder: Folder::new(folder),
            parts: Parts::default(),
            reads: Semaphore::new(READS_AT_ONCE),
            state: Arc::default(),
            is_updating: AtomicBool::new(false),
            used_at: Mutex::default(),
            requested: Notify::new(),
            latest: Mutex::default(),
        }
    }

    pub(super) fn used_at(&self) -> Option<Instant> {
        *self.used_at.lock()
    }

    pub(super) fn mark_used(&self) {
        *self.used_at.lock() = Some(Instant::now());
        self.requested.notify_waiters();
    }

    /// Returns whether a request may be waiting for the table.
    pub(super) fn is_requested(&self) -> bool {
        self.used_at().is_some_and(|at| at.elapsed() < REQUEST_MAX)
    }

    /// Returns the last result if neither the store nor any part has changed since.
    fn latest(&self, index: &Index) -> Option<LatestUpdate> {
        let latest = self.latest.lock().clone()?;
        (latest.generation == self.parts.generation() && latest.revision.is_current(index))
            .then_some(latest)
    }

    /// Returns the table if it needs no update.
    pub(super) fn current(&self, index: &Index) -> Option<Arc<CombinedTable>> {
        let table = self.latest(index)?.table?;
        (!self.parts.is_progressing() && table.file.is_unchanged()).then_some(table)
    }

    /// Returns whether the background task has anything to do for it.
    pub(super) fn needs_update(&self, index: &Index, is_in_use: bool) -> bool {
        self.latest(index).is_none_or(|latest| {
            let lacks_table = latest.table.is_none() && !self.parts.is_progressing();
            latest.is_in_use != is_in_use || (is_in_use && lacks_table)
        })
    }

    /// Deletes and forgets everything.
    pub(super) fn clear(&self, state: &mut UpdateState) -> std::io::Result<()> {
        self.parts.retain(|_| false);
        (*self.used_at.lock(), *self.latest.lock(), *state) = (None, None, UpdateState::default());
        self.folder.remove()
    }

    /// Updates the plan, deletes outdated files and starts on new ones. Reads the disk.
    pub(super) fn prepare(
        self: &Arc<Self>,
        services: &Arc<Services>,
        state: &mut UpdateState,
        goal: UpdateGoal,
    ) -> Result<UpdateStep, CombineError> {
        let Some((plan, revision)) = Plan::update(&services.index, &self.id, state.plan.as_ref())?
        else {
            self.clear(state)?;
            return Err(CombineError::Gone);
        };
        let is_same_plan = state.plan.as_ref().is_some_and(|(old, _)| Arc::ptr_eq(old, &plan));
        let before = self.latest.lock().clone().filter(|_| is_same_plan);
        let is_in_use = goal != UpdateGoal::Dormant;
        if before.as_ref().is_none_or(|before| before.is_in_use != is_in_use) {
            *self.latest.lock() = None;
            self.remove_outdated(state, &plan)?;
        }
        state.plan = Some((Arc::clone(&plan), revision.clone()));
        if is_in_use {
            parts::start(services, self, &plan, &state.stored);
        } else {
            self.parts.retain(|_| false);
            state.merged = None;
        }
        let generation = self.parts.generation();
        let before = before.filter(|before| is_in_use && before.generation == generation);
        let table = before.and_then(|before| before.table).filter(|it| it.file.is_unchanged());
        *self.latest.lock() =
            Some(LatestUpdate { revision, generation, is_in_use, table: table.clone() });
        if !is_in_use || (goal == UpdateGoal::Settled && self.parts.is_progressing()) {
            return Ok(UpdateStep::Waiting);
        }
        if let Some(table) = table {
            return Ok(UpdateStep::Ready(table));
        }
        let (outcomes, generation) = self.parts.outcomes();
        let choice = choice::choose(&plan, &outcomes);
        let key = merged::key(&choice);
        state.merged =
            state.merged.take().filter(|it| it.file.key == key && it.file.is_unchanged());
        if state.merged.is_none() {
            state.merged = state.stored.remove(&key).and_then(|path| Merged::open(&path));
        }
        Ok(match &state.merged {
            Some(merged) => UpdateStep::Ready(self.publish(merged, choice, generation)),
            None => UpdateStep::Merge(Box::new(choice), generation),
        })
    }

    fn remove_outdated(&self, state: &mut UpdateState, plan: &Plan) -> std::io::Result<()> {
        if !state.has_removed_leftovers {
            self.folder.remove_leftovers()?;
            state.has_removed_leftovers = true;
        }
        self.parts.retain(|key| plan.wanted.contains(key));
        state.stored = self.folder.retain(|key, kind, path| {
            if kind == PART { plan.wanted.contains(key) } else { merged::is_within(path, plan) }
        })?;
        state.merged = state.merged.take().filter(|it| state.stored.contains_key(&it.file.key));
        Ok(())
    }

    /// Merges the chosen parts. Returns `None` if some are damaged, and must be made again first.
    pub(super) fn merge(
        &self,
        services: &Services,
        state: &mut UpdateState,
        (choice, generation): (Choice, u64),
    ) -> Result<Option<Arc<CombinedTable>>, CombineError> {
        if self.forget_damaged(&choice, false) {
            return Ok(None);
        }
        // Queries that are running keep their open file.
        state.stored = self.folder.retain(|_, kind, _| kind == PART)?;
        services.make_room(self, choice.part_bytes()).map_err(|shortage| match shortage {
            Shortage::Temporary => CombineError::Building,
            Shortage::Lasting => CombineError::NoRoom,
        })?;
        let merged = match Merged::write(services, &self.folder, &choice) {
            Err(_) if self.forget_damaged(&choice, true) => return Ok(None),
            merged => merged?,
        };
        let table = self.publish(&merged, choice, generation);
        state.merged = Some(merged);
        Ok(Some(table))
    }

    /// Forgets the parts that have changed on the disk. Returns whether there are any.
    fn forget_damaged(&self, choice: &Choice, reads_all: bool) -> bool {
        let files = choice.included.iter().map(|included| &included.file);
        let damaged = files.filter(|file| !file.is_unchanged() || (reads_all && !file.is_intact()));
        let damaged: Vec<Hash> = damaged.map(|file| file.key).collect();
        self.parts.retain(|key| !damaged.contains(key));
        !damaged.is_empty()
    }

    fn publish(&self, merged: &Merged, choice: Choice, generation: u64) -> Arc<CombinedTable> {
        let table = Arc::new(merged.describe(choice));
        if let Some(latest) = self.latest.lock().as_mut() {
            (latest.generation, latest.table) = (generation, Some(Arc::clone(&table)));
        }
        table
    }
}
