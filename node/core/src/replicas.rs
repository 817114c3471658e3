//! File replicas: holds other agencies' files, and has others hold this agency's.
//!
//! The decisions are made by [`Planner`], which does no I/O. This module feeds it the catalogues
//! (`listings`), carries out its actions (`runner`, `storage`), answers peers (`serve`), publishes
//! the offer (`offer`), verifies the stored bytes (`scrub`) and collects the confirmations of the
//! agency's removals (`ledger`, `confirmation`). Signed removals travel apart from that, to peers
//! (`exchange`) and to former federations (`courier`).
//!
//! Invariants:
//! - A file is served only if the store lists it at that moment.
//! - A replica is not deleted merely because the store lacks its record.
//! - The planner's lock is never held during I/O, and no other lock of this module is taken
//!   under it.
//! - A holder is counted only while it has passed its last audit, can be dialled, and is the first
//!   on its host.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use dela_files::Files;
use dela_os::clock::now;
use dela_os::data_folder;
use dela_p2p::{FileService, ReplicaRequest};
use dela_protocol::file_replicas::wire::{Answer, Question};
use dela_protocol::file_replicas::{
    FileKey, FileStatus, HeldCopy, Offers, Planner, Rules, Scope, Usage,
};
use dela_protocol::id::{AgencyId, EntityId, FileId, NodeId};
use dela_protocol::limits::REPLICA_RULES_MAX;
use dela_protocol::removal::RemovalSet;
use parking_lot::{Condvar, Mutex, MutexGuard};
use tokio::sync::{Notify, mpsc, oneshot, watch};
use tokio_util::sync::CancellationToken;

use crate::control::command::{Command, request};
use crate::files::cache::FileCache;
use crate::identity::random_bytes;
use crate::publish::Publisher;
use crate::publish::storage::removal::former::FormerHolder;
use crate::query::Index;
use crate::tasks::{Tasks, spawn_blocking};

mod compaction;
mod confirmation;
pub mod courier;
pub mod exchange;
mod ledger;
mod listings;
mod offer;
mod relay;
mod rules;
mod runner;
mod scrub;
mod serve;
mod settings;
mod storage;

use ledger::Ledger;
pub use ledger::{Removal, RemovalSummary};
use listings::Followers;
pub use rules::Rule;
use serve::{AuditBudgets, PeerService};
pub use settings::ReplicaSettings;
use storage::ReplicaStorage;

/// Why a rule was not changed.
#[derive(Debug, thiserror::Error)]
pub enum ReplicasError {
    /// The limit of pins or of exclusions is reached.
    #[error("a node can have at most {REPLICA_RULES_MAX} pins, and as many exclusions")]
    TooManyRules,
    /// The rules could not be stored.
    #[error("cannot store the replica rules: {0}")]
    Disk(#[from] io::Error),
    /// The node is stopping.
    #[error("the node is stopping")]
    Stopped,
}

/// One edition of the agency's own files, with its holders.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct OwnFile {
    /// The edition.
    pub key: FileKey,
    /// A dataset that shares it.
    pub dataset: EntityId,
    /// Its size.
    pub bytes: u64,
    /// The result of the latest audits.
    pub status: FileStatus,
}

/// Totals since the node started.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Counters {
    /// The valid proofs from other nodes.
    pub audits_passed: u64,
    /// The invalid proofs from other nodes.
    pub audits_failed: u64,
    /// The replicas that were stored.
    pub stored_files: u64,
    /// The replicas that were deleted, apart from damaged ones.
    pub deleted_files: u64,
    /// The replicas that were found damaged or missing.
    pub damaged_files: u64,
}

/// The services that [`Replicas`] works with.
#[derive(Debug)]
pub struct ReplicasParts {
    /// The `replicas` settings.
    pub settings: ReplicaSettings,
    /// The folder of replicas, from [`Files::replicas`].
    pub files: Files,
    /// The catalogues.
    pub index: Index,
    /// The agency's own files.
    pub publisher: Publisher,
    /// The cache and its downloader.
    pub cache: FileCache,
    /// The driver.
    pub commands: mpsc::Sender<Command>,
    /// The channel for questions to other nodes, from [`dela_p2p::Network::replica_requests`].
    pub requests: mpsc::Sender<ReplicaRequest>,
}

/// The replica service of a node. Cloning shares it.
#[derive(Debug, Clone)]
pub struct Replicas {
    shared: Arc<Shared>,
}

#[derive(Debug)]
struct Shared {
    own: AgencyId,
    data: PathBuf,
    index: Index,
    publisher: Publisher,
    cache: FileCache,
    commands: mpsc::Sender<Command>,
    requests: mpsc::Sender<ReplicaRequest>,
    storage: ReplicaStorage,
    state: Mutex<State>,
    followers: Followers,
    ledger: Mutex<Ledger>,
    relay: relay::Relay,
    budgets: AuditBudgets,
    /// Held while the rules change.
    rules_lock: Mutex<()>,
    /// Held while a visitor's request refreshes the listings, so that only one thread waits.
    visitor_refresh: Arc<tokio::sync::Mutex<()>>,
    /// Wakes the runner after any input to the planner.
    wake: Notify,
    /// Signals [`State::has_stepped`].
    first_step: Condvar,
    /// Wakes the scrubber for a suspect replica.
    suspicion: Notify,
    /// Wakes the task that stores the list of removals.
    ledger_changed: Notify,
    /// Changes with the listings, the offers and the rules.
    inputs: watch::Sender<()>,
    /// Changes after each step of the planner, each reply about removals and each compaction.
    steps: watch::Sender<()>,
    stop: CancellationToken,
    tasks: Tasks,
}

#[derive(Debug)]
struct State {
    planner: Planner,
    offers: Arc<Offers>,
    /// Whether the planner has made a step. Before that, no restored replica counts as held.
    has_stepped: bool,
    /// The agencies whose files are all listed.
    complete: BTreeSet<AgencyId>,
    /// The replicas that could not be read, until they are scrubbed.
    suspects: BTreeSet<FileId>,
    /// The replicas that could not be deleted. Each step tries again.
    undeleted: BTreeSet<FileKey>,
    /// The callers that wait until the next step's deletions are done.
    waiting: Vec<oneshot::Sender<()>>,
    counters: Counters,
}

impl Shared {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    fn ledger(&self) -> MutexGuard<'_, Ledger> {
        self.ledger.lock()
    }

    fn inputs_changed(&self) {
        self.inputs.send_replace(());
        self.wake.notify_one();
    }

    /// Runs disk work on a blocking thread. Returns `None` if the runtime is stopping.
    async fn blocking<T: Send + 'static>(
        self: &Arc<Self>,
        work: impl FnOnce(&Self) -> T + Send + 'static,
    ) -> Option<T> {
        let shared = Arc::clone(self);
        spawn_blocking(move || work(&shared)).await.ok()
    }

    /// Refreshes the listings for a visitor, after the visitors that came before.
    async fn refresh_listings_in_turn(self: &Arc<Self>) {
        let turn = Arc::clone(&self.visitor_refresh).lock_owned().await;
        let refresh = move |shared: &Self| {
            listings::refresh(shared);
            drop(turn);
        };
        self.blocking(refresh).await;
    }

    /// Sends a question to a node. Returns `None` if it is not reached.
    async fn ask(&self, node: NodeId, question: Question) -> Option<Answer> {
        request(&self.requests, |reply| ReplicaRequest { node, question, reply }).await
    }

    /// Stores a rule and applies it. The result completes when its deletions are done.
    fn change_rule(
        &self,
        scope: Scope,
        rule: Option<Rule>,
    ) -> Result<oneshot::Receiver<()>, ReplicasError> {
        let _alone = self.rules_lock.lock();
        let mut new_rules = self.state().planner.rules().clone();
        rules::set(&mut new_rules, scope, rule)?;
        rules::write(&self.data.join(data_folder::REPLICA_RULES), &new_rules)?;
        if rule == Some(Rule::Exclude) {
            // The planner does not know the dataset of a replica whose catalogue is missing.
            listings::delete_unlisted(self, None, |_, dataset| scope == Scope::Dataset(*dataset));
        }

        let (done, applied) = oneshot::channel();
        let mut state = self.state();
        state.planner.set_rules(new_rules);
        state.waiting.push(done);
        drop(state);
        self.inputs_changed();
        Ok(applied)
    }
}

/// Marks the removals that a former federation has yet to receive.
fn mark_undelivered_as_waiting(
    summaries: &mut [RemovalSummary],
    former: &FormerHolder,
    set: &RemovalSet,
) {
    let undelivered = former.left.undelivered(set);
    let files: BTreeSet<FileId> = undelivered.iter().map(|removal| removal.file).collect();
    let datasets: BTreeSet<EntityId> = former.waiting_datasets().collect();
    for summary in summaries {
        summary.is_waiting |= files.contains(&summary.file) || datasets.contains(&summary.dataset);
    }
}

impl Replicas {
    /// Reads the replicas, rules and removals in a data folder, and starts the background tasks.
    /// Must be called within a tokio runtime.
    pub fn start(data: &Path, parts: ReplicasParts, tasks: impl Into<Tasks>) -> io::Result<Self> {
        let tasks: Tasks = tasks.into();
        let ReplicasParts { settings, files, index, publisher, cache, commands, requests } = parts;

        let mut rules = rules::read(&data.join(data_folder::REPLICA_RULES))?;
        let is_open = index.driver_status().council.is_open();
        rules.room_bytes = settings.room_bytes;
        rules.is_for_everyone = settings.everyone.unwrap_or(!is_open);

        let seed = random_bytes()?;
        let mut planner = Planner::new(index.own(), rules, settings.timing(), seed, now());
        let storage = ReplicaStorage::new(files);
        for (key, bytes, role) in storage.load()? {
            planner.restore(key, bytes, role);
        }

        let ledger = Ledger::read(&data.join(data_folder::REMOVALS))?;
        let shared = Arc::new(Shared {
            own: index.own(),
            data: data.to_owned(),
            index,
            publisher,
            cache,
            commands,
            requests,
            storage,
            state: Mutex::new(State {
                planner,
                offers: Arc::default(),
                has_stepped: false,
                complete: BTreeSet::new(),
                suspects: BTreeSet::new(),
                undeleted: BTreeSet::new(),
                waiting: Vec::new(),
                counters: Counters::default(),
            }),
            followers: Followers::new(),
            ledger: Mutex::new(ledger),
            relay: relay::Relay::new(),
            budgets: AuditBudgets::default(),
            rules_lock: Mutex::default(),
            visitor_refresh: Arc::default(),
            wake: Notify::new(),
            first_step: Condvar::new(),
            suspicion: Notify::new(),
            ledger_changed: Notify::new(),
            inputs: watch::Sender::new(()),
            steps: watch::Sender::new(()),
            stop: tasks.token(),
            tasks: tasks.clone(),
        });

        scrub::watch_for_damage(&shared);
        let service = || Arc::clone(&shared);
        tasks.spawn_cancellable("replica listings", listings::keep_refreshed(service()));
        tasks.spawn_cancellable("replica planner", runner::run_planner(service()));
        tasks.spawn_cancellable("replica offer", offer::keep_published(service()));
        tasks.spawn_cancellable("replica scrubber", scrub::keep_scrubbing(service()));
        tasks.spawn_cancellable("edition compaction", compaction::keep_compacting(service()));
        tasks.spawn_cancellable(
            "removal confirmations",
            confirmation::collect_confirmations(service()),
        );
        tasks.spawn("removal list writer", confirmation::keep_ledger_stored(service()));
        Ok(Self { shared })
    }

    /// Returns the service that answers peers' requests for pieces and proofs.
    pub fn service(&self) -> Arc<dyn FileService> {
        Arc::new(PeerService(Arc::clone(&self.shared)))
    }

    /// Returns the status of a file's holders, or `None` if the file is not listed.
    pub fn status(&self, key: &FileKey) -> Option<FileStatus> {
        self.shared.state().planner.status(key)
    }

    /// Starts the checks that these files lack, and waits for them for at most `wait`.
    pub async fn inspect(&self, keys: &[FileKey], wait: Duration) -> Vec<Option<FileStatus>> {
        let shared = &self.shared;
        let statuses = || -> Vec<Option<FileStatus>> {
            let state = shared.state();
            keys.iter().map(|key| state.planner.status(key)).collect()
        };
        let check_all = async {
            if statuses().iter().any(Option::is_none) {
                // A file that was published a moment ago is not listed yet.
                shared.refresh_listings_in_turn().await;
            }

            let mut steps = shared.steps.subscribe();
            for key in keys {
                shared.state().planner.inspect(key, now());
            }
            shared.wake.notify_one();
            for &key in keys {
                // After a restart, no other node may be there to audit this one.
                let needs_check = shared.state().planner.needs_check(&key);
                if needs_check {
                    shared.blocking(move |shared| shared.audit_own_copy(&key)).await;
                }
            }

            while statuses().iter().flatten().any(|status| status.is_checking) {
                steps.changed().await.ok();
            }
        };
        tokio::time::timeout(wait, check_all).await.ok();
        statuses()
    }

    /// Returns every edition that the agency shares.
    pub fn own_files(&self) -> Vec<OwnFile> {
        let state = self.shared.state();
        let planner = &state.planner;
        let describe = |key: FileKey| {
            let (dataset, bytes) = planner.listing(&key)?;
            Some(OwnFile { key, dataset, bytes, status: planner.status(&key)? })
        };
        planner.own_files().filter_map(describe).collect()
    }

    /// Returns the replicas on this node's disk.
    pub fn copies(&self) -> Vec<HeldCopy> {
        self.shared.state().planner.copies().collect()
    }

    /// Returns how much of the offered disk space is used.
    pub fn usage(&self) -> Usage {
        self.shared.state().planner.usage()
    }

    /// Returns the room, the pins and the exclusions.
    pub fn rules(&self) -> Rules {
        self.shared.state().planner.rules().clone()
    }

    /// Returns the offers of the agencies in good standing.
    pub fn offers(&self) -> Arc<Offers> {
        Arc::clone(&self.shared.state().offers)
    }

    /// Sets or removes the rule for an agency or a dataset. Returns when it is stored, and the
    /// replicas that it excludes are deleted.
    pub async fn set_rule(&self, scope: Scope, rule: Option<Rule>) -> Result<(), ReplicasError> {
        let changed = self.shared.blocking(move |shared| {
            listings::refresh(shared);
            shared.change_rule(scope, rule)
        });
        let applied = changed.await.ok_or(ReplicasError::Stopped)??;
        let done = self.shared.stop.run_until_cancelled(applied).await;
        done.and_then(Result::ok).ok_or(ReplicasError::Stopped)
    }

    /// Returns the agency's removed editions, newest first. Reads the disk.
    pub fn removals(&self) -> Vec<RemovalSummary> {
        let Shared { index, own, data, .. } = &*self.shared;
        let mut summaries = self.shared.ledger().summaries();
        for summary in &mut summaries {
            summary.is_erasure_pending =
                index.reader().removals().urgency_of(own, &summary.file).is_some();
        }

        if let Some(set) = index.reader().removals().of(own) {
            for former in FormerHolder::all(data, &set) {
                mark_undelivered_as_waiting(&mut summaries, &former, &set);
            }
        }
        summaries
    }

    /// Returns why this node keeps failing to store or erase removals, its own or those of others.
    pub fn erasure_failure(&self) -> Option<String> {
        self.shared.index.reader().removals().failure()
    }

    /// Returns a removed edition with its confirmations. Its name may be sensitive.
    pub fn removal(&self, file: &FileId) -> Option<Removal> {
        self.shared.ledger().removal(file)
    }

    /// Returns a channel that changes whenever the results of the other methods may have.
    pub fn changes(&self) -> watch::Receiver<()> {
        self.shared.steps.subscribe()
    }

    /// Returns the totals since the node started.
    pub fn counters(&self) -> Counters {
        self.shared.state().counters
    }
}
