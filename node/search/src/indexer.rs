//! The search indexer: a background thread that follows the change log and updates the index.
//!
//! Invariant: each commit reflects exactly the changes up to the cursor stored in that commit.
//! Replaying a change is idempotent, because the indexer reads the store's current content.
//!
//! A commit costs about ten milliseconds regardless of its size. The first change after an idle
//! period is therefore committed at once. Under load, changes are batched until half a second after
//! the previous commit, and under very heavy load until they pause.

use core::fmt;
use core::time::Duration;
use std::collections::BTreeSet;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;
use std::time::Instant;

use dela_protocol::id::EntityId;

use crate::{Document, Search, SearchError, Writer};

/// The least time between two commits.
pub const COMMIT_INTERVAL: Duration = Duration::from_millis(500);

/// With so many changes since the last commit, more are likely to follow: a node catches up. What
/// it takes to write and to merge many small pieces is better spent on getting there.
const MANY: u64 = 1_000;

/// So many are committed once nothing has come for so long,
pub const PAUSE: Duration = Duration::from_millis(250);

/// or so long after the last commit.
pub const COMMIT_INTERVAL_MAX: Duration = Duration::from_secs(5);

/// A commit to a large index takes longer: the least time between two grows by itself with so many
/// entries.
const COMMIT_INTERVAL_PER: u64 = 100_000;

/// How long to wait after an error before the next try, unless something new
/// comes.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);

/// The engine does not tell when merges end. So that is looked for a second after the last change,
/// and then after twice as long each time, so many times: for an hour, which no merge takes.
const LOOKS_FOR_MERGES: u32 = 12;

/// How many changes are read from the log at a time.
const CHANGES_PER_STEP: usize = 500;

/// Whatever went wrong with the source.
pub type SourceError = Box<dyn core::error::Error + Send + Sync>;

/// What is followed: a log of changes, and what the changed things are now.
pub trait Source: Send + 'static {
    /// Returns the number that names the log: another log, another number.
    fn origin(&self) -> u64;

    /// Returns the number of the oldest change that can be had; that of the next
    /// one, while there is none.
    fn first_change(&self) -> Result<u64, SourceError>;

    /// Returns the number of the last change; 0 before the first.
    fn last_change(&self) -> Result<u64, SourceError>;

    /// Returns changes after the one of that number, in order, at most `limit`.
    fn changes_after(&self, number: u64, limit: usize)
    -> Result<Vec<(u64, EntityId)>, SourceError>;

    /// Returns everything there is to index, each once.
    fn entities(&self) -> Box<dyn Iterator<Item = EntityId> + '_>;

    /// Returns what there is to index about an entity now; `None` if it is gone
    /// or is not to be found by searching.
    fn document(&self, entity: &EntityId) -> Result<Option<Document>, SourceError>;

    /// Like [`Self::document`], with the keys of the specifications that the entity follows.
    fn conforming_document(
        &self,
        entity: &EntityId,
    ) -> Result<Option<(Document, Vec<String>)>, SourceError> {
        Ok(self.document(entity)?.map(|document| (document, Vec::new())))
    }
}

/// Why the index could not follow.
#[derive(Debug, thiserror::Error)]
pub enum IndexerError {
    /// What is followed could not be read.
    #[error("cannot read the store to update the search index: {0}")]
    Source(SourceError),
    /// The search index could not be written.
    #[error(transparent)]
    Search(#[from] SearchError),
    /// The system gave no thread.
    #[error("cannot start the search indexer thread: {0}")]
    Thread(std::io::Error),
}

/// What a step came to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    /// There is more to do at once.
    More,
    /// Everything is read; it is to be committed at this moment.
    CommitAt(Instant),
    /// Everything is indexed and can be found.
    Idle,
}

/// Follows a source step by step.
#[derive(Debug)]
pub struct Follower<S> {
    source: S,
    writer: Writer,
    /// How far the log was read.
    read: u64,
    /// When something was last read.
    read_at: Instant,
    /// When the last commit was, of this process.
    committed_at: Option<Instant>,
    rebuilds: u64,
}

impl<S: Source> Follower<S> {
    /// Begins where the index left off; anew, if that was with another log.
    pub fn new(source: S, search: &Search) -> Result<Self, IndexerError> {
        let mut writer = search.writer()?;
        let read = writer.follow(source.origin())?;
        Ok(Self { source, writer, read, read_at: Instant::now(), committed_at: None, rebuilds: 0 })
    }

    /// Returns how far the log can be searched.
    pub fn indexed(&self) -> u64 {
        self.writer.cursor()
    }

    /// Returns how far the log was read.
    pub fn read(&self) -> u64 {
        self.read
    }

    /// Returns whether so much was read since the last commit that more is likely to follow.
    fn has_many(&self) -> bool {
        self.read.saturating_sub(self.writer.cursor()) > MANY
    }

    /// Returns when what was read is to be committed.
    fn due(&self, now: Instant) -> Instant {
        let Some(at) = self.committed_at else { return now };
        let times =
            u32::try_from(1 + self.writer.entries() / COMMIT_INTERVAL_PER).unwrap_or(u32::MAX);
        let soonest = at + COMMIT_INTERVAL.saturating_mul(times).min(COMMIT_INTERVAL_MAX);
        if !self.has_many() {
            return soonest;
        }
        (self.read_at + PAUSE).clamp(soonest, at + COMMIT_INTERVAL_MAX)
    }

    /// Returns how often everything was read anew, because the log did not reach
    /// back far enough.
    pub fn rebuilds(&self) -> u64 {
        self.rebuilds
    }

    /// Takes one step; `now` is by any clock that does not go back.
    pub fn step(&mut self, now: Instant) -> Result<Step, IndexerError> {
        let last = self.source.last_change().map_err(IndexerError::Source)?;
        let first = self.source.first_change().map_err(IndexerError::Source)?;
        // A log that ends before what was read is not the one that was read.
        if self.read > last || self.read.saturating_add(1) < first {
            self.rebuild()?;
            self.committed_at = Some(now);
            return Ok(Step::More);
        }
        let changes = self.source.changes_after(self.read, CHANGES_PER_STEP);
        let changes = changes.map_err(IndexerError::Source)?;
        let drained = changes.len() < CHANGES_PER_STEP;
        self.apply(&changes)?;
        if self.read == self.writer.cursor() {
            return Ok(Step::Idle);
        }
        if !changes.is_empty() {
            self.read_at = now;
        }
        let due = self.due(now);
        if now >= due {
            self.writer.set_behind(self.has_many() && now < self.read_at + PAUSE);
            self.writer.commit(self.read)?;
            self.committed_at = Some(now);
            return Ok(if drained { Step::Idle } else { Step::More });
        }
        Ok(if drained { Step::CommitAt(due) } else { Step::More })
    }

    /// Puts what changed, each thing once.
    fn apply(&mut self, changes: &[(u64, EntityId)]) -> Result<(), IndexerError> {
        let entities: BTreeSet<&EntityId> = changes.iter().map(|(_, entity)| entity).collect();
        for entity in entities {
            match self.source.conforming_document(entity).map_err(IndexerError::Source)? {
                Some((document, keys)) => self.writer.put_conforming(&document, &keys)?,
                None => self.writer.remove(entity),
            }
        }
        if let Some((number, _)) = changes.last() {
            self.read = *number;
        }
        Ok(())
    }

    /// Reads everything anew. A crash meanwhile makes it begin again, because
    /// the cursor stays at 0 until all is there.
    fn rebuild(&mut self) -> Result<(), IndexerError> {
        // What changes while everything is read is read again from the log.
        let last = self.source.last_change().map_err(IndexerError::Source)?;
        self.rebuilds += 1;
        self.writer.clear()?;
        self.writer.set_behind(true);
        for entity in self.source.entities() {
            let found = self.source.conforming_document(&entity).map_err(IndexerError::Source)?;
            if let Some((document, keys)) = found {
                self.writer.put_conforming(&document, &keys)?;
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

/// Tells the indexer that something changed, from any thread.
#[derive(Debug, Clone)]
pub struct Notifier {
    shared: Arc<Shared>,
}

/// How far the indexer is.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Indexed {
    /// The number of the last change that can be searched.
    pub change: u64,
    /// The number of the last change that was read.
    pub read: u64,
    /// Whether everything known when it was last told so can be searched.
    pub current: bool,
    /// Why it does not get on, while it does not.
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
    /// How far the log was read when somebody waited for more in vain.
    stands_at: Option<u64>,
    /// How many erasures of deleted documents were requested, and how many of those are done.
    erasures: (u64, u64),
}

impl fmt::Debug for Shared {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Shared").field(&self.lock().indexed).finish()
    }
}

impl Shared {
    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits so long at most, and returns whether there was nothing to do in all that time.
    fn rests_for(&self, time: Duration) -> bool {
        let is_idle = |state: &mut State| !state.notified && !state.stopping;
        let waited = self.changed.wait_timeout_while(self.lock(), time, is_idle);
        waited.unwrap_or_else(PoisonError::into_inner).1.timed_out()
    }

    /// Waits until there is something to do; false when it is time to stop.
    fn wait(&self, until: Option<Instant>) -> bool {
        let mut state = self.lock();
        loop {
            if state.stopping {
                return false;
            }
            if state.notified {
                state.notified = false;
                return true;
            }
            state = match until.map(|until| until.saturating_duration_since(Instant::now())) {
                Some(Duration::ZERO) => return true,
                Some(left) => {
                    let waited = self.changed.wait_timeout(state, left);
                    waited.unwrap_or_else(PoisonError::into_inner).0
                }
                None => self.changed.wait(state).unwrap_or_else(PoisonError::into_inner),
            };
        }
    }

    fn report(&self, (change, read): (u64, u64), step: &Result<Step, IndexerError>) {
        let mut state = self.lock();
        let failure = step.as_ref().err().map(ToString::to_string);
        if let Some(failure) = failure.as_deref().filter(|_| state.indexed.failure.is_none()) {
            tracing::error!(failure, "cannot update the search index");
        }
        let current = matches!(step, Ok(Step::Idle)) && !state.notified;
        state.indexed = Indexed { change, read, current, failure };
        self.changed.notify_all();
    }
}

/// Lets searches see what is merged while nothing changes.
fn settle(writer: &mut Writer, shared: &Shared) {
    for look in 0..LOOKS_FOR_MERGES {
        if !shared.rests_for(Duration::from_secs(1 << look)) {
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
    shared.lock().erasures.1 = requested;
    None
}

impl Indexer {
    /// Starts to follow.
    pub fn start<S: Source>(source: S, search: &Search) -> Result<Self, IndexerError> {
        let mut follower = Follower::new(source, search)?;
        let shared = Arc::new(Shared::default());
        let of_thread = Arc::clone(&shared);
        let thread = std::thread::Builder::new().name("indexer".to_owned()).spawn(move || {
            loop {
                let (requested, done) = of_thread.lock().erasures;
                let step = follower.step(Instant::now());
                of_thread.report((follower.indexed(), follower.read()), &step);
                let until = match step {
                    Ok(Step::More) => Some(Instant::now()),
                    Ok(Step::CommitAt(due)) => Some(due),
                    Ok(Step::Idle) if requested > done => {
                        erase(&mut follower.writer, &of_thread, requested)
                    }
                    Ok(Step::Idle) => {
                        settle(&mut follower.writer, &of_thread);
                        None
                    }
                    Err(_) => Some(Instant::now() + RETRY_INTERVAL),
                };
                if !of_thread.wait(until) {
                    return;
                }
            }
        });
        Ok(Self { shared, thread: Some(thread.map_err(IndexerError::Thread)?) })
    }

    /// Returns what tells it that something changed.
    pub fn notifier(&self) -> Notifier {
        Notifier { shared: Arc::clone(&self.shared) }
    }

    /// Returns how far it is.
    pub fn indexed(&self) -> Indexed {
        self.shared.lock().indexed.clone()
    }

    /// Stops; what is not yet committed is read again at the next start.
    pub fn stop(mut self) {
        self.end();
    }

    fn end(&mut self) {
        self.shared.lock().stopping = true;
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
    /// Says that something changed.
    pub fn notify(&self) {
        let mut state = self.shared.lock();
        state.notified = true;
        state.indexed.current = false;
        self.shared.changed.notify_all();
    }

    /// Returns how far the indexer is.
    pub fn indexed(&self) -> Indexed {
        self.shared.lock().indexed.clone()
    }

    /// Has the indexer catch up, and then erase the words of deleted documents from its files.
    #[doc(hidden)]
    pub fn request_erasure(&self) {
        self.shared.lock().erasures.0 += 1;
        self.notify();
    }

    /// Returns whether all requested erasures are done.
    #[doc(hidden)]
    pub fn is_erased(&self) -> bool {
        let (requested, done) = self.shared.lock().erasures;
        requested == done
    }

    /// Waits until the change of that number can be searched, at most `timeout`;
    /// returns whether it can.
    pub fn wait_for(&self, change: u64, timeout: Duration) -> bool {
        self.wait_until(timeout, |indexed| indexed.change >= change)
    }

    /// Waits until the change of that number was read, at most `timeout`. Where nothing was read
    /// in that time, since the index fails or is built anew, nobody waits until it goes on.
    pub fn wait_for_reading(&self, change: u64, timeout: Duration) {
        let before = {
            let state = self.shared.lock();
            if state.stands_at == Some(state.indexed.read) {
                return;
            }
            state.indexed.read
        };
        if !self.wait_until(timeout, |indexed| indexed.read >= change) {
            let mut state = self.shared.lock();
            state.stands_at = Some(before).filter(|before| *before == state.indexed.read);
        }
    }

    fn wait_until(&self, timeout: Duration, is_so: impl Fn(&Indexed) -> bool) -> bool {
        let state = self.shared.lock();
        let changed = &self.shared.changed;
        let waited = changed.wait_timeout_while(state, timeout, |state| !is_so(&state.indexed));
        is_so(&waited.unwrap_or_else(PoisonError::into_inner).0.indexed)
    }
}
