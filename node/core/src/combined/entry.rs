//! The state of one combined table, and the steps that bring it up to date.
//!
//! Invariant: whenever the plan changes, the parts and merged tables with rows that may no longer be
//! served are deleted before anything else happens.

use std::collections::{HashMap, HashSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use blake3::Hash;
use dela_os::clock::now;
use dela_protocol::time::Timestamp;
use parking_lot::Mutex;
use tokio::sync::{Notify, Semaphore};

use super::choice::{self, Choice};
use super::folder::{Folder, PART, SealedFile};
use super::merged::{self, Merged};
use super::parts::{self, Parts};
use super::plan::{Plan, Revision};
use super::stand_ins::StandIns;
use super::standby::Standby;
use super::table::CombinedTable;
use super::upkeep::Shortage;
use super::{CombineError, REQUEST_MAX, Services, TableId};
use crate::query::file_groups::MultiFileTable;
use crate::query::{Index, IndexError};

/// A specification's combined table, or a multi-file table.
#[derive(Debug)]
pub(super) struct TableEntry {
    pub(super) id: TableId,
    /// The earlier state that it builds. Without one, such an entry is deleted, as it is after a restart.
    pub(super) earlier: Mutex<Option<MultiFileTable>>,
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
    /// The newest plan. Requests update it too, without waiting for a merge.
    plan: Mutex<Option<(Arc<Plan>, Revision)>>,
    pub(super) standby: Standby,
}

/// The result of the last update.
#[derive(Debug, Clone)]
struct LatestUpdate {
    revision: Revision,
    generation: u64,
    is_in_use: bool,
    table: Option<Arc<CombinedTable>>,
}

impl LatestUpdate {
    fn into_intact_table(self) -> Option<Arc<CombinedTable>> {
        self.table.filter(|table| table.file.is_unchanged())
    }
}

/// The state that only one update at a time may use.
#[derive(Debug, Default)]
pub(super) struct UpdateState {
    /// The plan that the folder follows.
    plan: Option<Arc<Plan>>,
    stand_ins: StandIns,
    /// The parts and merged tables on the disk, as of the last cleanup.
    stored: HashMap<Hash, PathBuf>,
    merged: Option<Merged>,
    has_removed_leftovers: bool,
}

impl UpdateState {
    /// Sets `merged` to the stored table with this key, or to `None` if there is none.
    fn open_merged(&mut self, key: &Hash) {
        let is_open = self
            .merged
            .as_ref()
            .is_some_and(|merged| merged.file.key == *key && merged.file.is_unchanged());
        if !is_open {
            self.merged = self.stored.remove(key).and_then(|path| Merged::open(&path));
        }
    }
}

/// How far an update goes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum UpdateGoal {
    /// It only deletes outdated files, and releases the table's memory.
    Dormant,
    /// Like `Settled`, but while an earlier version answers, it lets changes gather between merges.
    Batched,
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
    /// The chosen parts must be merged.
    Merge(Box<Chosen>),
}

/// The parts of the next version, and the state that they were chosen in.
#[derive(Debug)]
pub(super) struct Chosen {
    choice: Choice,
    plan: Arc<Plan>,
    generation: u64,
    current_at: Timestamp,
    as_of: Option<Timestamp>,
}

impl TableEntry {
    pub(super) fn new(id: TableId, folder: PathBuf) -> Self {
        Self {
            id,
            earlier: Mutex::default(),
            folder: Folder::new(folder),
            parts: Parts::default(),
            reads: Semaphore::new(id.pool().reads_at_once()),
            state: Arc::default(),
            is_updating: AtomicBool::new(false),
            used_at: Mutex::default(),
            requested: Notify::new(),
            latest: Mutex::default(),
            plan: Mutex::default(),
            standby: Standby::default(),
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
        let is_current =
            latest.generation == self.parts.generation() && latest.revision.is_current(index);
        if is_current && let Some(table) = &latest.table {
            self.standby.confirm(table);
        }
        is_current.then_some(latest)
    }

    /// Returns the current plan, unless the specification is gone. Reads the disk.
    fn plan(&self, index: &Index) -> Result<Option<(Arc<Plan>, Revision)>, IndexError> {
        let earlier = self.earlier.lock().clone();
        let mut plan = self.plan.lock();
        *plan = Plan::update(index, self.id, earlier.as_ref(), plan.as_ref())?;
        Ok(plan.clone())
    }

    /// Returns the last version of a large table, if all its rows may still be served. Reads the disk.
    pub(super) fn last_version(
        &self,
        index: &Index,
    ) -> Result<Option<Arc<CombinedTable>>, IndexError> {
        if self.standby.key().is_none() {
            return Ok(None);
        }
        Ok(self.plan(index)?.and_then(|(plan, _)| self.standby.table_under_plan(&plan)))
    }

    fn waits_for_files(&self, goal: UpdateGoal) -> bool {
        match goal {
            UpdateGoal::Dormant => true,
            UpdateGoal::Batched => self.parts.is_progressing() && !self.standby.is_overdue(),
            UpdateGoal::Settled => self.parts.is_progressing(),
            UpdateGoal::Now => false,
        }
    }

    /// Returns the table if it needs no update.
    pub(super) fn current(&self, index: &Index) -> Option<Arc<CombinedTable>> {
        let table = self.latest(index)?.table?;
        (!self.parts.is_progressing() && table.file.is_unchanged()).then_some(table)
    }

    /// Returns whether the background task has anything to do for it.
    pub(super) fn needs_update(&self, index: &Index, is_in_use: bool) -> bool {
        self.latest(index).is_none_or(|latest| {
            let is_merge_due = latest.table.is_none()
                && !self.waits_for_files(UpdateGoal::Batched)
                && !self.standby.is_resting();
            let has_changed_use = latest.is_in_use != is_in_use;
            has_changed_use || (is_in_use && is_merge_due)
        })
    }

    /// Deletes and forgets everything.
    pub(super) fn clear(&self, state: &mut UpdateState) -> std::io::Result<()> {
        self.parts.retain(|_| false);
        *self.used_at.lock() = None;
        *self.latest.lock() = None;
        *state = UpdateState::default();
        *self.plan.lock() = None;
        *self.earlier.lock() = None;
        self.standby.clear();
        self.folder.remove()
    }

    /// Updates the plan, deletes outdated files and starts on new ones. Reads the disk.
    pub(super) fn prepare(
        self: &Arc<Self>,
        services: &Arc<Services>,
        state: &mut UpdateState,
        goal: UpdateGoal,
    ) -> Result<UpdateStep, CombineError> {
        let current_at = now();
        let Some((plan, revision)) = self.plan(&services.index)? else {
            self.clear(state)?;
            return Err(CombineError::Gone);
        };

        let is_in_use = goal != UpdateGoal::Dormant;
        let previous = self.adopt_plan(services, state, &plan, is_in_use)?;
        if is_in_use {
            services.link_parts(self, &plan, &mut state.stored);
            parts::start(services, self, &plan, &state.stored);
        } else {
            self.parts.retain(|_| false);
            state.merged = None;
        }

        let waits_for_files = self.waits_for_files(goal);
        let (outcomes, generation) = self.settle_stand_ins(state, &plan)?;
        let reusable = previous.filter(|previous| is_in_use && previous.generation == generation);
        let table = reusable.and_then(LatestUpdate::into_intact_table);
        *self.latest.lock() =
            Some(LatestUpdate { revision, generation, is_in_use, table: table.clone() });
        if waits_for_files {
            return Ok(UpdateStep::Waiting);
        }
        if let Some(table) = table {
            return Ok(UpdateStep::Ready(table));
        }

        let choice = choice::choose(&state.stand_ins.apply(&plan), &outcomes);
        state.open_merged(&merged::key(&choice));
        let chosen =
            Chosen { choice, plan, generation, current_at, as_of: state.stand_ins.as_of() };
        Ok(match &state.merged {
            Some(merged) => {
                UpdateStep::Ready(self.publish(services, merged, chosen, Duration::ZERO))
            }
            None if goal == UpdateGoal::Batched && self.standby.is_resting() => UpdateStep::Waiting,
            None => UpdateStep::Merge(Box::new(chosen)),
        })
    }

    /// Makes the folder follow a plan. Returns the last update, if that followed the same plan.
    fn adopt_plan(
        &self,
        services: &Services,
        state: &mut UpdateState,
        plan: &Arc<Plan>,
        is_in_use: bool,
    ) -> std::io::Result<Option<LatestUpdate>> {
        let is_same_plan = state.plan.as_ref().is_some_and(|old| Arc::ptr_eq(old, plan));
        let previous = if is_same_plan { self.latest.lock().clone() } else { None };

        let is_unchanged =
            previous.as_ref().is_some_and(|previous| previous.is_in_use == is_in_use);
        if !is_unchanged {
            *self.latest.lock() = None;
            self.retain_earlier_versions(services, state, plan);
            self.remove_outdated(state, plan)?;
        }
        state.plan = Some(Arc::clone(plan));
        Ok(previous)
    }

    /// Drops the stand-ins that are no longer needed. Returns the parts' outcomes and their generation.
    fn settle_stand_ins(
        &self,
        state: &mut UpdateState,
        plan: &Plan,
    ) -> std::io::Result<(HashMap<Hash, parts::Outcome>, u64)> {
        // The outcomes are read again until no stand-in ends, so that both are of one generation.
        loop {
            let (outcomes, generation) = self.parts.outcomes();
            let has_pruned = state.stand_ins.prune(&outcomes);
            if !has_pruned {
                return Ok((outcomes, generation));
            }
            self.remove_outdated(state, plan)?;
        }
    }

    /// Decides which earlier editions, and which earlier table, are kept under a new plan.
    fn retain_earlier_versions(
        &self,
        services: &Services,
        state: &mut UpdateState,
        plan: &Arc<Plan>,
    ) {
        if !services.has_room(self.parts.bytes()) {
            state.stand_ins = StandIns::default();
            self.standby.clear();
        } else if let Some(old) = &state.plan {
            state.stand_ins.replan(old, plan, &self.parts.outcomes().0);
        }
        self.standby.table_under_plan(plan);
    }

    /// Deletes the earlier version to make room.
    pub(super) fn delete_standby(&self) -> std::io::Result<()> {
        let Some(standby) = self.standby.key() else { return Ok(()) };
        self.standby.clear();
        self.folder.retain(|key, _, _| *key != standby).map(drop)
    }

    /// Deletes the parts that are neither in the plan nor stand-ins, and the merged tables that
    /// contain them, except for the standby table.
    fn remove_outdated(&self, state: &mut UpdateState, plan: &Plan) -> std::io::Result<()> {
        if !state.has_removed_leftovers {
            self.folder.remove_leftovers()?;
            state.has_removed_leftovers = true;
        }

        let stand_ins: HashSet<Hash> = state.stand_ins.keys().collect();
        let is_kept = |key: &Hash| plan.wanted.contains(key) || stand_ins.contains(key);
        let standby = self.standby.key();
        self.parts.retain(is_kept);
        state.stored = self.folder.retain(|key, kind, path| {
            if kind == PART {
                is_kept(key)
            } else {
                Some(*key) == standby || merged::has_only_parts(path, is_kept)
            }
        })?;
        state.merged.take_if(|merged| !state.stored.contains_key(&merged.file.key));
        Ok(())
    }

    /// Merges the chosen parts. Returns `None` if some are damaged, and must be made again first.
    pub(super) fn merge(
        &self,
        services: &Services,
        state: &mut UpdateState,
        chosen: Chosen,
    ) -> Result<Option<Arc<CombinedTable>>, CombineError> {
        let choice = &chosen.choice;
        let began = Instant::now();
        if self.forget_damaged_parts(choice, SealedFile::is_unchanged) {
            return Ok(None);
        }

        self.make_room_for_merge(services, state, choice.part_bytes())?;

        let merged = match Merged::write(services, &self.folder, choice) {
            // Reading every part in full is costly, so it is done only to explain a failure.
            Err(_)
                if self.forget_damaged_parts(choice, |file| {
                    file.is_unchanged() && file.is_intact()
                }) =>
            {
                return Ok(None);
            }
            merged => merged?,
        };
        let took = began.elapsed();
        let milliseconds = u64::try_from(took.as_millis()).unwrap_or_default();
        services.merge_milliseconds.fetch_add(milliseconds, Ordering::Relaxed);

        let table = self.publish(services, &merged, chosen, took);
        state.stored =
            self.folder.retain(|key, kind, _| kind == PART || *key == merged.file.key)?;
        state.merged = Some(merged);
        Ok(Some(table))
    }

    /// Deletes the merged tables, except a standby that there is room for, and evicts others if needed.
    fn make_room_for_merge(
        &self,
        services: &Services,
        state: &mut UpdateState,
        bytes: u64,
    ) -> Result<(), CombineError> {
        if !services.has_room(bytes) {
            self.standby.clear();
        }
        // Queries that are running keep their open file.
        let standby = self.standby.key();
        state.stored = self.folder.retain(|key, kind, _| kind == PART || Some(*key) == standby)?;
        services.make_room(self, bytes).map_err(|shortage| match shortage {
            Shortage::Temporary => CombineError::Building,
            Shortage::Lasting => CombineError::NoRoom,
        })
    }

    /// Forgets the parts that fail a check. Returns whether there are any.
    fn forget_damaged_parts(
        &self,
        choice: &Choice,
        is_sound: impl Fn(&SealedFile) -> bool,
    ) -> bool {
        let files = choice.included.iter().map(|included| &included.file);
        let damaged: Vec<Hash> =
            files.filter(|file| !is_sound(file)).map(|file| file.key).collect();
        self.parts.retain(|key| !damaged.contains(key));
        !damaged.is_empty()
    }

    /// Makes a merged table the latest one, and also the standby if it is large.
    fn publish(
        &self,
        services: &Services,
        merged: &Merged,
        chosen: Chosen,
        merge_duration: Duration,
    ) -> Arc<CombinedTable> {
        let Chosen { choice, plan, generation, current_at, as_of } = chosen;
        let table = merged.describe(choice, as_of);
        if table.table.rows() as u64 >= services.batch_rows {
            self.standby.set(&table, plan, current_at, merge_duration);
        } else {
            self.standby.clear();
        }
        if let Some(latest) = self.latest.lock().as_mut() {
            latest.generation = generation;
            latest.table = Some(Arc::clone(&table));
        }
        table
    }
}
