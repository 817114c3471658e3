//! The search indexer: a background thread that follows the change log and updates the index.
//!
//! Invariant: each commit reflects exactly the changes up to the cursor stored in that commit.
//! Replaying a change is idempotent, because the indexer reads the store's current content.
//!
//! A commit costs about ten milliseconds regardless of its size. The first change after an idle
//! period is therefore committed at once. Under load, changes are batched until half a second after
//! the previous commit, and under very heavy load until they pause. A search that waits for one of
//! the node's own writes ends the batch early.

use core::fmt;
use core::time::Duration;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Instant;

use dela_protocol::id::EntityId;
use parking_lot::{Condvar, Mutex};

use crate::facts::Derived;
use crate::{Document, Search, SearchError, Writer};

/// The minimum time between two commits.
pub const COMMIT_INTERVAL: Duration = Duration::from_millis(500);

/// More changes than this since the last commit suggest that the node is catching up. Commits are
/// then deferred, because writing and merging many small segments would slow it down.
const MANY: u64 = 1_000;

/// While the node catches up, changes are committed after a pause of this length.
pub const PAUSE: Duration = Duration::from_millis(250);

/// The maximum time between two commits while changes are pending.
pub const COMMIT_INTERVAL_MAX: Duration = Duration::from_secs(5);

/// Commits to a large index take longer, so the minimum time between them grows by
/// [`COMMIT_INTERVAL`] for every this many entries.
const COMMIT_INTERVAL_PER: u64 = 100_000;

/// The delay before a retry after an error. A new change ends it early.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);

/// How many times an idle indexer polls for finished merges, which the engine does not report. The
/// interval starts at one second and doubles, so the polls cover an hour, longer than any merge.
const MERGE_POLLS: u32 = 12;

/// How many changes are read from the log at a time.
const CHANGES_PER_STEP: usize = 500;

/// An error from a [`Source`].
pub type SourceError = Box<dyn core::error::Error + Send + Sync>;

/// The input of the indexer: a change log, and the current state of each entity.
pub trait Source: Send + 'static {
    /// Returns the id of the log, which changes if the log is replaced.
    fn origin(&self) -> u64;

    /// Returns the number of the oldest change in the log, or of the next change if the log is
    /// empty.
    fn first_change(&self) -> Result<u64, SourceError>;

    /// Returns the number of the last change; 0 before the first.
    fn last_change(&self) -> Result<u64, SourceError>;

    /// Returns up to `limit` changes after change `number`, in order.
    fn changes_after(&self, number: u64, limit: usize)
    -> Result<Vec<(u64, EntityId)>, SourceError>;

    /// Returns every entity to index, once.
    fn entities(&self) -> Box<dyn Iterator<Item = EntityId> + '_>;

    /// Returns an entity's current document, or `None` if it is deleted or not searchable.
    fn document(&self, entity: &EntityId) -> Result<Option<Document>, SourceError>;

    /// Like [`Self::document`], with the keys of the specifications that the entity follows.
    fn conforming_document(
        &self,
        entity: &EntityId,
    ) -> Result<Option<(Document, Vec<String>)>, SourceError> {
        Ok(self.document(entity)?.map(|document| (document, Vec::new())))
    }

    /// Returns the other entities whose documents may have changed with these.
    #[doc(hidden)]
    fn dependants(&self, _changed: &BTreeSet<EntityId>) -> Result<Vec<EntityId>, SourceError> {
        Ok(Vec::new())
    }

    /// Like [`Self::document`], with all that is derived from the entity.
    #[doc(hidden)]
    fn derived_document(
        &self,
        entity: &EntityId,
    ) -> Result<Option<(Document, Derived)>, SourceError> {
        Ok(self
            .conforming_document(entity)?
            .map(|(document, keys)| (document, Derived::new(keys, None))))
    }
}

/// A failure to update the index.
#[derive(Debug, thiserror::Error)]
pub enum IndexerError {
    /// The source could not be read.
    #[error("cannot read the store to update the search index: {0}")]
    Source(SourceError),
    /// The search index could not be written.
    #[error(transparent)]
    Search(#[from] SearchError),
    /// The indexer's thread could not be started.
    #[error("cannot start the search indexer thread: {0}")]
    Thread(std::io::Error),
}

/// The outcome of [`Follower::step`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    /// More changes are waiting.
    More,
    /// All changes are read, and their commit is due at this time.
    CommitAt(Instant),
    /// All changes are committed and searchable.
    Idle,
}

/// The indexer's state machine, which applies a source's changes one step at a time.
#[derive(Debug)]
pub struct Follower<S> {
    source: S,
    writer: Writer,
    /// The number of the last change read.
    read: u64,
    /// The time at which a change was last read.
    read_at: Instant,
    /// The time of this process's last commit.
    committed_at: Option<Instant>,
    /// The change that is committed as soon as it has been read.
    urgent_change: u64,
    rebuilds: u64,
}

impl<S: Source> Follower<S> {
    /// Resumes at the index's cursor, or starts over if the index was built from another log.
    pub fn new(source: S, search: &Search) -> Result<Self, IndexerError> {
        let mut writer = search.writer()?;
        let read = writer.follow(source.origin())?;
        Ok(Self {
            source,
            writer,
            read,
            read_at: Instant::now(),
            committed_at: None,
            urgent_change: 0,
            rebuilds: 0,
        })
    }

    /// Returns the number of the last searchable change.
    pub fn indexed(&self) -> u64 {
        self.writer.cursor()
    }

    /// Returns the number of the last change read.
    pub fn read(&self) -> u64 {
        self.read
    }

    /// Makes the commit of a change due as soon as it has been read.
    #[doc(hidden)]
    pub const fn expedite(&mut self, change: u64) {
        self.urgent_change = change;
    }

    /// Returns whether more than [`MANY`] changes are uncommitted.
    fn is_catching_up(&self) -> bool {
        self.read.saturating_sub(self.writer.cursor()) > MANY
    }

    /// Returns the time at which the next commit is due.
    fn commit_due_at(&self, now: Instant) -> Instant {
        let Some(last_commit_at) = self.committed_at else { return now };
        let is_urgent_change_pending =
            self.writer.cursor() < self.urgent_change && self.urgent_change <= self.read;
        if is_urgent_change_pending {
            return now;
        }

        // Commits to a larger index take longer, so they are further apart.
        let size_factor =
            u32::try_from(1 + self.writer.entries() / COMMIT_INTERVAL_PER).unwrap_or(u32::MAX);
        let interval = COMMIT_INTERVAL.saturating_mul(size_factor).min(COMMIT_INTERVAL_MAX);
        let earliest = last_commit_at + interval;
        if !self.is_catching_up() {
            return earliest;
        }

        // While catching up, the commit waits for a pause in the changes.
        let latest = last_commit_at + COMMIT_INTERVAL_MAX;
        (self.read_at + PAUSE).clamp(earliest, latest)
    }

    /// Returns how many times the index was rebuilt because the log lacked the changes that it
    /// needed.
    pub fn rebuilds(&self) -> u64 {
        self.rebuilds
    }

    /// Reads one batch of changes, and commits if that is due. `now` must come from a monotonic
    /// clock. After a failed write, it reads the changes since the last commit again.
    pub fn step(&mut self, now: Instant) -> Result<Step, IndexerError> {
        if self.writer.has_failed() {
            self.writer.reopen()?;
            self.read = self.writer.follow(self.source.origin())?;
        }

        let last = self.source.last_change().map_err(IndexerError::Source)?;
        let first = self.source.first_change().map_err(IndexerError::Source)?;
        let is_another_log = self.read > last;
        let has_missed_changes = self.read.saturating_add(1) < first;
        if is_another_log || has_missed_changes {
            self.rebuild()?;
            self.committed_at = Some(now);
            return Ok(Step::More);
        }

        let changes = self.source.changes_after(self.read, CHANGES_PER_STEP);
        let changes = changes.map_err(IndexerError::Source)?;
        let is_log_drained = changes.len() < CHANGES_PER_STEP;
        self.apply(&changes)?;
        if self.read == self.writer.cursor() {
            return Ok(Step::Idle);
        }

        if !changes.is_empty() {
            self.read_at = now;
        }
        let due = self.commit_due_at(now);
        if now >= due {
            let has_paused = now >= self.read_at + PAUSE;
            self.writer.set_behind(self.is_catching_up() && !has_paused);
            self.writer.commit(self.read)?;
            self.committed_at = Some(now);
            return Ok(if is_log_drained { Step::Idle } else { Step::More });
        }
        Ok(if is_log_drained { Step::CommitAt(due) } else { Step::More })
    }

    /// Reindexes each changed entity once.
    fn apply(&mut self, changes: &[(u64, EntityId)]) -> Result<(), IndexerError> {
        let mut entities: BTreeSet<EntityId> = changes.iter().map(|(_, entity)| *entity).collect();
        entities.extend(self.source.dependants(&entities).map_err(IndexerError::Source)?);
        for entity in &entities {
            match self.source.derived_document(entity).map_err(IndexerError::Source)? {
                Some((document, derived)) => self.writer.put_derived(&document, &derived)?,
                None => self.writer.remove(entity),
            }
        }
        if let Some((number, _)) = changes.last() {
            self.read = *number;
        }
        Ok(())
    }

    /// Rebuilds the whole index. The cursor stays at 0 until the end, so after a crash the rebuild
    /// starts over.
    fn rebuild(&mut self) -> Result<(), IndexerError> {
        // Changes made during the rebuild are replayed from the log afterwards.
        let last = self.source.last_change().map_err(IndexerError::Source)?;
        self.rebuilds += 1;
        self.writer.clear()?;
        self.writer.set_behind(true);
        for entity in self.source.entities() {
            let found = self.source.derived_document(&entity).map_err(IndexerError::Source)?;
            if let Some((document, derived)) = found {
                self.writer.put_derived(&document, &derived)?;
            }
        }
        self.writer.set_behind(false);
        self.writer.commit(last)?;
        self.read = last;
        Ok(())
    }
}

/// Keeps the index current until it is stopped or dropped.
#[derive(Debug)]
pub struct Indexer {
    shared: Arc<Shared>,
    thread: Option<JoinHandle<()>>,
}

/// A handle for waking the indexer and waiting for it, usable from any thread.
#[derive(Debug, Clone)]
pub struct Notifier {
    shared: Arc<Shared>,
}

/// The indexer's progress.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Indexed {
    /// The number of the last change that can be searched.
    pub change: u64,
    /// The number of the last change that was read.
    pub read: u64,
    /// Whether all changes up to the last notification are searchable.
    pub current: bool,
    /// The error of the last step, if it failed.
    pub failure: Option<String>,
}

#[derive(Default)]
struct Shared {
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
struct State {
    notified: bool,
    stopping: bool,
    indexed: Indexed,
    /// The value of `indexed.read` at which a wait last timed out without progress.
    stalled_at: Option<u64>,
    erasures: Erasures,
    own_writes: OwnWrites,
}

/// How many erasures of deleted documents were requested, and how many of those are done.
#[derive(Clone, Copy, Default)]
struct Erasures {
    requested: u64,
    done: u64,
}

/// The numbers of the changes that matter to searches after the node's own writes.
#[derive(Default)]
struct OwnWrites {
    /// The last change of the latest write.
    latest: u64,
    /// The last change that a search has waited for.
    awaited: u64,
    /// The last change for which such a wait timed out.
    timed_out: u64,
}

impl State {
    const fn is_idle(&self) -> bool {
        !self.notified && !self.stopping
    }
}

impl fmt::Debug for Shared {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Shared").field(&self.state.lock().indexed).finish()
    }
}

impl Shared {
    /// Waits for a notification or a stop request. Returns whether the wait timed out.
    fn stays_idle_for(&self, time: Duration) -> bool {
        self.changed
            .wait_while_for(&mut self.state.lock(), |state| state.is_idle(), time)
            .timed_out()
    }

    /// Waits for a notification or the deadline. Returns false if the indexer must stop.
    fn wait(&self, until: Option<Instant>) -> bool {
        let mut state = self.state.lock();
        if let Some(until) = until {
            self.changed.wait_while_until(&mut state, |state| state.is_idle(), until);
        } else {
            self.changed.wait_while(&mut state, |state| state.is_idle());
        }
        state.notified = false;
        !state.stopping
    }

    fn report(&self, (change, read): (u64, u64), step: &Result<Step, IndexerError>) {
        let mut state = self.state.lock();
        let failure = step.as_ref().err().map(ToString::to_string);
        let was_healthy = state.indexed.failure.is_none();
        if was_healthy && let Some(failure) = failure.as_deref() {
            tracing::error!(failure, "cannot update the search index");
        }
        let current = matches!(step, Ok(Step::Idle)) && !state.notified;
        state.indexed = Indexed { change, read, current, failure };
        self.changed.notify_all();
    }
}

/// Polls for finished merges while the indexer is idle, so that searches use the merged segments.
fn poll_for_merges(writer: &mut Writer, shared: &Shared) {
    for poll in 0..MERGE_POLLS {
        if !shared.stays_idle_for(Duration::from_secs(1 << poll)) {
            return;
        }
        if let Err(error) = writer.settle() {
            tracing::warn!(%error, "cannot merge the segments of the search index");
            return;
        }
    }
}

/// Erases the deleted documents. Returns when to try again, if that failed.
fn erase(writer: &mut Writer, shared: &Shared, requested: u64) -> Option<Instant> {
    if let Err(error) = writer.erase_deleted() {
        tracing::debug!(%error, "cannot erase deleted entries from the search index yet");
        return Some(Instant::now() + RETRY_INTERVAL);
    }
    shared.state.lock().erasures.done = requested;
    None
}

/// The loop of the indexer's thread.
fn follow_until_stopped<S: Source>(mut follower: Follower<S>, shared: &Shared) {
    loop {
        let erasures = shared.state.lock().erasures;
        follower.expedite(shared.state.lock().own_writes.awaited);
        let step = follower.step(Instant::now());
        shared.report((follower.indexed(), follower.read()), &step);

        let next_step_at = match step {
            Ok(Step::More) => Some(Instant::now()),
            Ok(Step::CommitAt(due)) => Some(due),
            // An erasure of deleted documents waits until the indexer is idle.
            Ok(Step::Idle) if erasures.requested > erasures.done => {
                erase(&mut follower.writer, shared, erasures.requested)
            }
            Ok(Step::Idle) => {
                poll_for_merges(&mut follower.writer, shared);
                None
            }
            Err(_) => Some(Instant::now() + RETRY_INTERVAL),
        };

        let should_continue = shared.wait(next_step_at);
        if !should_continue {
            return;
        }
    }
}

impl Indexer {
    /// Starts the indexer's thread.
    pub fn start<S: Source>(source: S, search: &Search) -> Result<Self, IndexerError> {
        let follower = Follower::new(source, search)?;
        let shared = Arc::new(Shared::default());
        let thread_shared = Arc::clone(&shared);

        let thread = std::thread::Builder::new()
            .name("indexer".to_owned())
            .spawn(move || follow_until_stopped(follower, &thread_shared))
            .map_err(IndexerError::Thread)?;
        Ok(Self { shared, thread: Some(thread) })
    }

    /// Returns a handle for reporting changes to the indexer.
    pub fn notifier(&self) -> Notifier {
        Notifier { shared: Arc::clone(&self.shared) }
    }

    /// Returns the indexer's progress.
    pub fn indexed(&self) -> Indexed {
        self.shared.state.lock().indexed.clone()
    }

    /// Stops the thread. Uncommitted changes are read again at the next start.
    pub fn stop(mut self) {
        self.end();
    }

    fn end(&mut self) {
        self.shared.state.lock().stopping = true;
        self.shared.changed.notify_all();
        if let Some(thread) = self.thread.take()
            && thread.join().is_err()
        {
            tracing::error!("the search indexer panicked");
        }
    }
}

impl Drop for Indexer {
    fn drop(&mut self) {
        self.end();
    }
}

impl Notifier {
    /// Wakes the indexer after a change.
    pub fn notify(&self) {
        let mut state = self.shared.state.lock();
        state.notified = true;
        state.indexed.current = false;
        self.shared.changed.notify_all();
    }

    /// Returns the indexer's progress.
    pub fn indexed(&self) -> Indexed {
        self.shared.state.lock().indexed.clone()
    }

    /// Requests that the indexer catch up and then erase the words of deleted documents from its
    /// files.
    #[doc(hidden)]
    pub fn request_erasure(&self) {
        self.shared.state.lock().erasures.requested += 1;
        self.notify();
    }

    /// Returns whether all requested erasures are done.
    #[doc(hidden)]
    pub fn is_erased(&self) -> bool {
        let Erasures { requested, done } = self.shared.state.lock().erasures;
        requested == done
    }

    /// Waits up to `timeout` for a change to become searchable, and returns whether it is.
    pub fn wait_for(&self, change: u64, timeout: Duration) -> bool {
        self.wait_until(timeout, |indexed| indexed.change >= change)
    }

    /// Records that the node is about to acknowledge a write of its own, which ends with `change`.
    #[doc(hidden)]
    pub fn record_own_write(&self, change: u64) {
        let own_writes = &mut self.shared.state.lock().own_writes;
        own_writes.latest = own_writes.latest.max(change);
    }

    /// Waits up to `timeout` for the node's own writes to become searchable, and returns whether
    /// they are. It returns at once while the indexer is failing, and for a write that has already
    /// caused a timeout, so that a slow indexer does not delay every search.
    #[doc(hidden)]
    pub fn wait_for_own_writes(&self, timeout: Duration) -> bool {
        let mut state = self.shared.state.lock();
        let change = state.own_writes.latest;
        if state.indexed.change >= change {
            return true;
        }
        // A slow or failing indexer must not delay every search.
        let has_timed_out_before = state.own_writes.timed_out >= change;
        if state.indexed.failure.is_some() || has_timed_out_before {
            return false;
        }

        state.own_writes.awaited = change;
        drop(state);
        self.notify();
        if self.wait_for(change, timeout) {
            return true;
        }

        let own_writes = &mut self.shared.state.lock().own_writes;
        own_writes.timed_out = own_writes.timed_out.max(change);
        false
    }

    /// Waits up to `timeout` for the indexer to read a change. If it makes no progress in that
    /// time, because it is failing or rebuilding, later calls return at once until it does.
    pub fn wait_for_reading(&self, change: u64, timeout: Duration) {
        let read_before = {
            let state = self.shared.state.lock();
            // An earlier wait timed out at this change, and another would only delay the caller.
            if state.stalled_at == Some(state.indexed.read) {
                return;
            }
            state.indexed.read
        };
        if !self.wait_until(timeout, |indexed| indexed.read >= change) {
            let mut state = self.shared.state.lock();
            let has_stalled = state.indexed.read == read_before;
            state.stalled_at = has_stalled.then_some(read_before);
        }
    }

    fn wait_until(&self, timeout: Duration, is_reached: impl Fn(&Indexed) -> bool) -> bool {
        let mut state = self.shared.state.lock();
        self.shared.changed.wait_while_for(&mut state, |it| !is_reached(&it.indexed), timeout);
        is_reached(&state.indexed)
    }
}
