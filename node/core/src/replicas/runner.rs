//! Steps the planner and carries out its actions: audits, downloads and deletions.
//!
//! Invariants:
//! - Every audit and download is reported back to the planner.
//! - The deletions of a step are done before its downloads start.
//! - A download that is deleted is cancelled, and deleted again when its task has ended.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;
use std::time::Duration;

use dela_catalogue::language::words;
use dela_os::clock::now;
use dela_os::disk::Disk;
use dela_protocol::file_replicas::wire::{Answer, Question};
use dela_protocol::file_replicas::{Action, FetchOutcome, FileKey};
use dela_protocol::id::{AgencyId, NodeId};
use dela_protocol::time::Timestamp;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, StreamExt as _};
use tokio::sync::{oneshot, watch};
use tokio_util::sync::CancellationToken;

use super::storage::Holding;
use super::{Shared, State, listings};
use crate::control::status::DriverStatus;
use crate::files::download::DownloadError;
use crate::tasks::{Backoff, Work};

/// The shortest sleep, so that a wake time in the past cannot cause a busy loop.
const SLEEP_MIN: Duration = Duration::from_millis(10);

/// The longest sleep. The planner follows the system clock, which may jump.
const SLEEP_MAX: Duration = Duration::from_secs(10 * 60);

/// The planner schedules the retries.
static STORING: Work = Work {
    id: "replica-storage",
    what: words("spara kopior av andras filer", "store replicas of other agencies' files"),
    backoff: Backoff::new(SLEEP_MAX, SLEEP_MAX),
};

static DELETING: Work = Work {
    id: "replica-deletion",
    what: words("ta bort kopior av andras filer", "delete replicas of other agencies' files"),
    backoff: Backoff::new(SLEEP_MAX, SLEEP_MAX),
};

/// The end of an action.
#[derive(Debug)]
enum Finished {
    Audit(AgencyId, Option<Answer>),
    Fetch(FileKey, FetchOutcome),
}

#[derive(Debug)]
struct Runner {
    shared: Arc<Shared>,
    tasks: FuturesUnordered<BoxFuture<'static, Finished>>,
    /// The running downloads, with their sizes.
    downloads: BTreeMap<FileKey, (u64, CancellationToken)>,
    /// The connected nodes, and when each connected.
    peers: BTreeMap<NodeId, Timestamp>,
    /// The callers that wait for cancelled downloads to end.
    waiting: Vec<oneshot::Sender<()>>,
    /// Whether there may be interrupted downloads, which each step then checks.
    has_partials: bool,
}

/// Runs the planner until the driver stops.
pub(super) async fn run_planner(shared: Arc<Shared>) {
    let mut live = shared.index.live();
    let mut liars = shared.cache.downloader().liars();
    // Until the listings are loaded, every replica would look unlisted.
    shared.blocking(listings::refresh).await;
    let mut runner = Runner {
        shared: Arc::clone(&shared),
        tasks: FuturesUnordered::new(),
        downloads: BTreeMap::new(),
        peers: BTreeMap::new(),
        waiting: Vec::new(),
        has_partials: true,
    };

    loop {
        let peers = connected(&live.borrow_and_update());
        runner.set_peers(peers);
        let sleep = runner.step().await;
        tokio::select! {
            () = shared.wake.notified() => {}
            () = tokio::time::sleep(sleep) => {}
            Some(finished) = runner.tasks.next() => runner.report(finished),
            Ok(node) = liars.recv() => shared.state().planner.caught(&node, now()),
            is_running = wait_for_other_peers(&mut live, &runner.peers) => {
                if !is_running {
                    return;
                }
            }
        }
    }
}

/// Returns the connected nodes. The connection time reveals a reconnection between two calls.
pub(super) fn connected(live: &DriverStatus) -> BTreeMap<NodeId, Timestamp> {
    live.peers.iter().map(|peer| (peer.node, peer.connected_at)).collect()
}

/// Waits until the connected nodes differ from `peers`. Returns whether the driver still runs.
pub(super) async fn wait_for_other_peers(
    live: &mut watch::Receiver<DriverStatus>,
    peers: &BTreeMap<NodeId, Timestamp>,
) -> bool {
    live.wait_for(|live| connected(live) != *peers).await.is_ok()
}

impl Runner {
    fn set_peers(&mut self, peers: BTreeMap<NodeId, Timestamp>) {
        let mut state = self.shared.state();
        for (node, _) in
            self.peers.iter().filter(|(node, connected_at)| peers.get(*node) != Some(*connected_at))
        {
            state.planner.peer_left(node, now());
        }
        for (node, _) in
            peers.iter().filter(|(node, connected_at)| self.peers.get(*node) != Some(*connected_at))
        {
            state.planner.peer_joined(node, now());
        }
        self.peers = peers;
    }

    /// Carries out one step of the planner, and returns how long to sleep.
    async fn step(&mut self) -> Duration {
        let (actions, wake_at) = self.plan_actions();
        let (changes, transfers): (Vec<Action>, Vec<Action>) = actions
            .into_iter()
            .partition(|action| matches!(action, Action::Delete { .. } | Action::Reassign { .. }));
        self.change_disk(changes).await;
        for action in transfers {
            self.start_transfer(action);
        }

        // Waiting callers are released only once the cancelled downloads have ended.
        let is_cancelling = self.downloads.values().any(|(_, cancel)| cancel.is_cancelled());
        if !is_cancelling {
            for done in self.waiting.drain(..) {
                done.send(()).ok();
            }
        }

        self.shared.steps.send_replace(());
        let sleep = wake_at.map_or(SLEEP_MAX, |at| at.since(now()));
        sleep.clamp(SLEEP_MIN, SLEEP_MAX)
    }

    /// Returns the planner's actions, and when it wants its next step.
    fn plan_actions(&mut self) -> (Vec<Action>, Option<Timestamp>) {
        let mut state = self.shared.state();
        let State { planner, has_stepped, complete, waiting, .. } = &mut *state;
        if !*has_stepped {
            *has_stepped = true;
            self.shared.first_step.notify_all();
        }
        self.waiting.append(waiting);
        let is_complete = |agency: &AgencyId| {
            complete.contains(agency) || listings::is_out(&self.shared.index, agency)
        };
        (planner.step(now(), is_complete), planner.next_wake())
    }

    /// Deletes and reassigns replicas, and tidies the interrupted downloads.
    async fn change_disk(&mut self, changes: Vec<Action>) {
        for change in &changes {
            if let Action::Delete { key, .. } = change
                && let Some((_, cancel)) = self.downloads.get(key)
            {
                cancel.cancel();
            }
        }
        let must_tidy = self.has_partials;
        if changes.is_empty() && !must_tidy && self.shared.state().undeleted.is_empty() {
            return;
        }
        let running: BTreeSet<FileKey> = self.downloads.keys().copied().collect();
        let has_partials_left = self.shared.blocking(move |shared| {
            shared.retry_deletions();
            for change in &changes {
                shared.apply(change, &running);
            }
            must_tidy && shared.tidy_partials(&running)
        });
        self.has_partials = has_partials_left.await.unwrap_or(true);
    }

    fn start_transfer(&mut self, action: Action) {
        match action {
            Action::Ask { agency, node, challenges } => {
                self.start_audit(agency, node, Question::Audit(challenges));
            }
            Action::Fetch { key, dataset, bytes, role } => {
                let position = self.shared.index.reader().position_of(&key.agency);
                let holding = Holding { role, dataset, position: position.unwrap_or_default() };
                self.start_download(key, bytes, holding);
            }
            // `step` passes these to `change_disk`.
            Action::Delete { .. } | Action::Reassign { .. } => {}
        }
    }

    fn start_audit(&self, agency: AgencyId, node: NodeId, question: Question) {
        let shared = Arc::clone(&self.shared);
        let task = tokio::spawn(async move {
            shared.stop.run_until_cancelled(shared.ask(node, question)).await.flatten()
        });
        let finished = task.map(move |joined| Finished::Audit(agency, joined.ok().flatten()));
        self.tasks.push(finished.boxed());
    }

    fn start_download(&mut self, key: FileKey, bytes: u64, holding: Holding) {
        let shared = Arc::clone(&self.shared);
        let running_sizes = self.downloads.values().map(|(bytes, _)| *bytes);
        let room_needed = running_sizes.fold(bytes, u64::saturating_add);
        let cancel = shared.stop.child_token();
        self.downloads.insert(key, (bytes, cancel.clone()));

        let (sender, receiver) = oneshot::channel();
        self.shared.tasks.spawn("replica download", async move {
            let stored = store_replica(shared, key, bytes, room_needed, holding, cancel).await;
            sender.send(report_outcome(&key, stored)).ok();
        });
        let outcome = receiver.map(|received| received.unwrap_or(FetchOutcome::NoSource));
        self.tasks.push(outcome.map(move |outcome| Finished::Fetch(key, outcome)).boxed());
    }

    fn report(&mut self, finished: Finished) {
        let mut state = self.shared.state();
        match finished {
            Finished::Audit(agency, answer) => {
                let audited = state.planner.answered(&agency, answer.as_ref(), now());
                state.counters.audits_passed += audited.passed;
                state.counters.audits_failed += audited.failed;
                if audited.failed > 0 {
                    tracing::warn!(agency.id = %agency, "a holder of replicas failed an audit");
                }
            }
            Finished::Fetch(key, outcome) => {
                self.downloads.remove(&key);
                self.has_partials |= outcome != FetchOutcome::Stored;
                state.counters.stored_files += u64::from(outcome == FetchOutcome::Stored);
                state.planner.fetched(&key, outcome, now());
            }
        }
    }
}

/// Stores one replica, from this disk or from other nodes. The disk must have `room_needed` bytes,
/// which include the other running downloads. Returns whether the file was found.
async fn store_replica(
    shared: Arc<Shared>,
    key: FileKey,
    bytes: u64,
    room_needed: u64,
    holding: Holding,
    cancel: CancellationToken,
) -> io::Result<bool> {
    let from_this_disk = shared.blocking(move |shared| {
        let is_held_already = shared.storage.share(&key, bytes, holding)?;
        if is_held_already {
            return Ok(true);
        }
        if !Disk::of(shared.storage.files().folder()).takes_replicas(room_needed) {
            return Err(io::Error::from(io::ErrorKind::StorageFull));
        }
        shared.storage.prepare_download()?;
        shared.link_local_copy(&key, bytes, holding)
    });
    if let Some(is_stored) = from_this_disk.await
        && is_stored?
    {
        return Ok(true);
    }

    let path = shared.storage.partial_path(&key);
    let download = Box::pin(shared.cache.downloader().fetch_in_background(key, bytes, &path));
    let leaves = match cancel.run_until_cancelled(download).await {
        Some(Ok(leaves)) => leaves,
        Some(Err(DownloadError::Disk(error))) => return Err(error),
        Some(Err(_)) | None => return Ok(false),
    };

    let is_stored =
        shared.blocking(move |shared| shared.storage.keep(&key, bytes, holding, &path, &leaves));
    is_stored.await.unwrap_or(Ok(false))
}

fn report_outcome(key: &FileKey, was_stored: io::Result<bool>) -> FetchOutcome {
    let reporter = STORING.reporter().about(key.file);
    match was_stored {
        Ok(true) => {
            reporter.succeeded();
            tracing::debug!(agency.id = %key.agency.short(), file = %key.file, "stored a replica");
            FetchOutcome::Stored
        }
        Ok(false) => FetchOutcome::NoSource,
        // Replicas leave much room free, so this is no fault. The check `holding` shows it.
        Err(error) if error.kind() == io::ErrorKind::StorageFull => FetchOutcome::DiskFull,
        // Whatever is wrong with the disk, other nodes should not wait for this one.
        Err(error) => {
            reporter.failed(&error);
            FetchOutcome::DiskFull
        }
    }
}

impl Shared {
    /// Stores a replica from the agency's own files or from the cache. Only a file that any peer
    /// could download is used, so that naming a hash reveals nothing.
    fn link_local_copy(&self, key: &FileKey, bytes: u64, holding: Holding) -> io::Result<bool> {
        let own_key = FileKey { agency: self.own, ..*key };
        if self.is_servable(&own_key)
            && self.storage.link(key, bytes, holding, self.publisher.files())?
        {
            return Ok(true);
        }
        Ok(self.cache.may_serve(&key.file)
            && self.storage.link(key, bytes, holding, self.cache.files())?)
    }

    fn apply(&self, change: &Action, running: &BTreeSet<FileKey>) {
        match change {
            Action::Delete { key, reason, .. } => {
                tracing::debug!(file = %key.file, ?reason, "deleting a replica");
                self.release(key);
                if !running.contains(key) {
                    // Usually there is none. One that cannot be deleted is tidied later.
                    std::fs::remove_file(self.storage.partial_path(key)).ok();
                }
            }
            Action::Reassign { key, role } => {
                let reporter = self.tasks.monitor().reporter(&STORING).about(key.file);
                reporter.record(self.storage.reassign(key, *role));
            }
            Action::Ask { .. } | Action::Fetch { .. } => {}
        }
    }

    /// Stops holding a file for an agency. Returns whether its bytes were deleted.
    pub(super) fn release(&self, key: &FileKey) -> bool {
        let released = self.storage.release(key);
        self.tasks.monitor().reporter(&DELETING).about(key.file).record(released.as_ref());
        let mut state = self.state();
        if released.is_err() {
            state.undeleted.insert(*key);
        }
        let is_deleted = released.unwrap_or(false);
        state.counters.deleted_files += u64::from(is_deleted);
        is_deleted
    }

    /// Repeats the deletions that failed, except of replicas that the planner holds or wants.
    fn retry_deletions(&self) {
        let mut undeleted = core::mem::take(&mut self.state().undeleted);
        if undeleted.is_empty() {
            return;
        }
        for copy in self.state().planner.copies() {
            undeleted.remove(&copy.key);
        }
        for key in &undeleted {
            self.release(key);
        }
    }

    /// Deletes the interrupted downloads that are not wanted. Returns whether any remain.
    fn tidy_partials(&self, running: &BTreeSet<FileKey>) -> bool {
        let room_bytes = self.state().planner.rules().room_bytes;
        let is_wanted = |key: &FileKey| {
            let state = self.state();
            state.planner.listing(key).is_some() && state.planner.may_serve(&key.file)
        };
        self.storage.tidy_partials(running, room_bytes, is_wanted).unwrap_or_else(|error| {
            tracing::debug!(%error, "cannot tidy the interrupted downloads of replicas");
            true
        })
    }
}
