//! The driver: the node's main event loop, which applies all inputs to the replica one at a time.
//!
//! It converts network events and commands from the HTTP server into replica inputs, and carries
//! out the replica's outputs. The loop has its own thread because the store is synchronous. While
//! the store writes, peer connections wait, which gives peers the intended backpressure; HTTP
//! requests are not blocked.
//!
//! Invariant: only this loop modifies the store, and its `select!` is the only one that feeds the
//! replica.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use dela_os::clock::now;
use dela_os::disk::{Disk, DiskSpace};
use dela_p2p::{Network, NetworkEvent};
use dela_protocol::api;
use dela_protocol::federation::Federation;
use dela_protocol::federation::card::Card;
use dela_protocol::id::NodeId;
use dela_protocol::limits::{BYTES_PER_AGENCY_MAX, CHECKS_MAX, CLOCK_SET_BACK};
use dela_protocol::record::Statement;
use dela_protocol::replica::{
    Budget, ChangeKeyError, Check, Event, Input, Output, Policy, PolicyError, PublishError, Replica,
};
use dela_protocol::time::Timestamp;
use dela_search::indexer::Notifier;
use dela_store::{Reader, SledStore, StoreError};
use tokio::sync::{mpsc, oneshot, watch};
use tokio_util::sync::CancellationToken;

use crate::control::answer_wait::AnswerWait;
use crate::control::command::{Command, CommandRefused, PublishRefused, Published, StoreDamage};
use crate::control::status::{DriverStatus, HELD_FOR_TWIN};
use crate::driver::startup_publish::StartupPublication;
use crate::federation::own_details::Introduction;
use crate::ops::alerts;
use crate::ops::alerts::Alerts;
use crate::tasks::spawn_blocking;

mod agency_changes;
mod applications;
mod erased_records;
mod erasure;
mod failures;
mod full_disk;
mod listing_changes;
mod lone_start;
mod rollback;
mod snapshot;
pub mod startup_publish;
mod twin;
mod withheld_files;

/// The longest time between two status snapshots. Changes in traffic counters alone do not trigger
/// an earlier one.
const STATUS_INTERVAL: Duration = Duration::from_secs(1);

/// How many changes the search index may lag before signature checks wait for it. Together with the
/// records being checked, that many fit in the store's cache of recently read records.
const SEARCH_LAG_MAX: u64 = 500;

/// The longest such wait, because the search index may be rebuilding.
const SEARCH_WAIT_MAX: Duration = Duration::from_secs(1);

/// The components of the driver.
#[derive(Debug)]
pub struct DriverParts {
    /// The state machine.
    pub replica: Replica<SledStore>,
    /// Read access to the store.
    pub reader: Reader,
    /// The network.
    pub network: Network,
    /// The commands from the node's services.
    pub commands: mpsc::Receiver<Command>,
    /// The channel for status snapshots.
    pub live: watch::Sender<DriverStatus>,
    /// Notifies the search indexer of changes in the store.
    pub search: Notifier,
    /// The startup publication, which may still be pending.
    pub opening: StartupPublication,
    /// The disk that holds the data folder.
    pub disk: Disk,
    /// Stops the loop when cancelled.
    pub stop: CancellationToken,
}

/// Why the loop ended without an error.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ExitReason {
    /// The stop token was cancelled.
    Stopped,
    /// The system clock was set back. A replica's time never decreases, so the node must restart to
    /// follow the clock. It also restarts if its data folder was set back to an old copy.
    SetBack,
}

/// Why a command was not carried out.
enum CommandFailure {
    /// It was refused, and nothing changed.
    Refused(CommandRefused),
    /// The store failed, which stops the node.
    Store(StoreError),
}

impl CommandFailure {
    fn refused(error: impl std::error::Error) -> Self {
        Self::Refused(CommandRefused::Refused(error.to_string()))
    }
}

/// The last time given to the replica, and the instant at which it was read.
#[derive(Debug)]
struct ReplicaClock {
    time: Timestamp,
    read_at: Instant,
}

/// The node's main event loop.
#[derive(Debug)]
pub struct Driver {
    replica: Replica<SledStore>,
    reader: Reader,
    network: Network,
    commands: mpsc::Receiver<Command>,
    status_sender: watch::Sender<DriverStatus>,
    search: Notifier,
    stop: CancellationToken,
    peers: BTreeMap<NodeId, api::Peer>,
    /// The channel for results of signature checks from blocking threads.
    verified_sender: mpsc::Sender<Input>,
    verified_receiver: mpsc::Receiver<Input>,
    /// The records to publish as soon as the agency may publish.
    startup: StartupPublication,
    /// Changes of the agency's details.
    introductions: watch::Receiver<Option<Introduction>>,
    lacks_acts: watch::Sender<bool>,
    answer_wait: AnswerWait,
    disk: Disk,
    eraser: erasure::Eraser,
    agencies_checked: Option<agency_changes::LastCheck>,
    withholds_files: bool,
    listed: listing_changes::ListedState,
    failures: failures::DriverFailures,
    /// Since when a recovery has had all that the peers serve, without being complete.
    recovery_stalled_since: Option<Instant>,
    rollback: rollback::RollbackWatch,
    lone: lone_start::LoneStart,
    alerts: Alerts,
    /// The council and the operator's policy, shared with the status snapshots.
    council: Arc<Federation>,
    policy: Arc<Policy>,
    applications: Arc<Vec<(Card, Timestamp)>>,
    /// Whether [`DriverStatus`] has changed since the last snapshot.
    is_status_stale: bool,
    clock: ReplicaClock,
    /// When the last snapshot was made, and how long that took.
    status_sent_at: Instant,
    status_took: Duration,
}

impl Driver {
    /// Creates a driver, which does nothing until [`Self::run`].
    pub fn new(parts: DriverParts) -> Self {
        let DriverParts {
            replica,
            reader,
            network,
            commands,
            live: status_sender,
            search,
            opening: startup,
            disk,
            stop,
        } = parts;
        let (verified_sender, verified_receiver) = mpsc::channel(CHECKS_MAX);
        // This channel is closed. `with_introductions` replaces it.
        let (_, no_introductions) = watch::channel(None);

        Self {
            council: Arc::new(replica.federation().clone()),
            policy: Arc::new(replica.policy().clone()),
            lone: lone_start::LoneStart::new(reader.removals().data_folder()),
            replica,
            reader,
            network,
            commands,
            status_sender,
            search,
            stop,
            peers: BTreeMap::new(),
            applications: Arc::default(),
            verified_sender,
            verified_receiver,
            startup,
            introductions: no_introductions,
            lacks_acts: watch::Sender::default(),
            answer_wait: AnswerWait::default(),
            disk,
            eraser: erasure::Eraser::new(),
            agencies_checked: None,
            withholds_files: true,
            listed: listing_changes::ListedState::default(),
            failures: failures::DriverFailures::default(),
            recovery_stalled_since: None,
            rollback: rollback::RollbackWatch::default(),
            alerts: Alerts::default(),
            is_status_stale: true,
            clock: ReplicaClock { time: now(), read_at: Instant::now() },
            status_sent_at: Instant::now(),
            status_took: Duration::ZERO,
        }
    }

    /// Follows changes of the agency's details.
    #[must_use]
    pub fn with_introductions(self, introductions: watch::Receiver<Option<Introduction>>) -> Self {
        Self { introductions, ..self }
    }

    /// Reports on this channel whether the council's acts have yet to be fetched from a peer.
    #[doc(hidden)]
    #[must_use]
    pub fn reporting_acts(self, lacks_acts: watch::Sender<bool>) -> Self {
        lacks_acts.send_replace(self.network.knows_others());
        Self { lacks_acts, ..self }
    }

    /// Reports the answers that the node waits for after a loss, and follows a person's decision.
    #[doc(hidden)]
    #[must_use]
    pub fn reporting_answers(self, answer_wait: AnswerWait) -> Self {
        Self { answer_wait, ..self }
    }

    /// Runs the loop until it is stopped, then shuts down the network and flushes the store.
    ///
    /// # Errors
    ///
    /// Fails if the store does. Acknowledged writes are already on disk, and the next start
    /// examines the store.
    pub async fn run(mut self) -> Result<ExitReason, StoreError> {
        self.disk.keep_reserve();
        self.load_applications();
        let exit = self.run_loop().await;

        self.update_applications();
        self.network.shutdown().await;
        let mut store = self.replica.into_store();
        let flushed = dela_protocol::store::Store::flush(&mut store);
        store.note_growth();
        flushed.and(exit)
    }

    async fn run_loop(&mut self) -> Result<ExitReason, StoreError> {
        // The HTTP server starts with this first status, so that no invitation lacks an address.
        self.network.wait_for_addresses().await;
        self.follow_answer_wait()?;
        self.read_withholding()?;
        self.send_status()?;
        self.check_agencies()?;

        let mut has_just_woken = false;
        loop {
            self.publish_pending()?;
            if self.replica.has_heard_all_members() {
                // A node that says it is ready must also serve its files.
                self.release_files_if_known()?;
            }
            let status_due_in = self.status_due_in();
            if status_due_in.is_zero() {
                self.send_status()?;
            }
            if self.must_restart()? {
                return Ok(ExitReason::SetBack);
            }

            // Alternate with the other inputs, so that busy peers cannot starve the replica's
            // timers, and timers cannot starve the peers.
            let wake_in = self.replica_wake_in();
            if wake_in.is_zero() && !has_just_woken {
                has_just_woken = true;
                self.handle_input(Input::Wake)?;
                continue;
            }
            has_just_woken = false;

            let input = tokio::select! {
                biased; // Stopping comes first, then local work, then network events.
                () = self.stop.cancelled() => return Ok(ExitReason::Stopped),
                Ok(()) = self.introductions.changed() => {
                    self.apply_new_introduction();
                    // The replica sends a new application with its next outputs.
                    Some(Input::Wake)
                }
                Some(command) = self.commands.recv() => {
                    self.handle_command(command)?;
                    continue;
                }
                () = tokio::time::sleep_until(self.eraser.check_at) => {
                    self.run_periodic_checks()?;
                    continue;
                }
                Some(verified) = self.verified_receiver.recv() => Some(verified),
                event = self.network.next_gated(|peer| self.replica.may_read(peer)) => {
                    if matches!(event, NetworkEvent::Reflected) {
                        self.hold_if_twin()?;
                    }
                    self.handle_network_event(event)
                }
                () = tokio::time::sleep(status_due_in), if self.is_status_stale => continue,
                () = tokio::time::sleep(wake_in.max(Duration::from_millis(1))) => Some(Input::Wake),
            };
            if let Some(input) = input {
                self.handle_input(input)?;
            }
        }
    }

    /// Returns whether the system clock or the data folder has been set back.
    fn must_restart(&mut self) -> Result<bool, StoreError> {
        let is_clock_set_back = self.clock.time.since(now()) > CLOCK_SET_BACK;
        Ok(is_clock_set_back || self.detect_rollback()?)
    }

    /// Returns the time until the replica needs its next [`Input::Wake`].
    fn replica_wake_in(&mut self) -> Duration {
        let until_next_timer = self.replica.wake_at().since(self.now());
        if self.disk.room() == DiskSpace::Ample {
            until_next_timer
        } else {
            // The replica learns only with an input that there is room again.
            until_next_timer.min(STATUS_INTERVAL / 2)
        }
    }

    /// Does the work that neither a command nor a network event triggers, and schedules its next run.
    fn run_periodic_checks(&mut self) -> Result<(), StoreError> {
        self.check_removals()?;
        self.release_files_if_known()?;
        self.check_agencies()?;
        if !self.replica.is_paused() {
            self.recover_without_erased_records()?;
            self.end_lone_wait();
        }
        self.follow_answer_wait()?;
        self.replica.store().flush_new_writes()?;
        Ok(())
    }

    fn handle_input(&mut self, input: Input) -> Result<(), StoreError> {
        if matches!(input, Input::Answered { .. }) {
            self.expect_peers_again()?;
        }
        let now = self.now();
        self.replica.set_short_of_room(self.disk.room() != DiskSpace::Ample);
        let outputs = self.replica.handle(input, now)?;
        self.perform_outputs(outputs);
        Ok(())
    }

    /// Returns a monotonic time for the replica. If the system clock is set back, this keeps
    /// advancing until the clock has caught up.
    fn now(&mut self) -> Timestamp {
        let ReplicaClock { time, read_at } = self.clock;
        let now = now().max(time.after(read_at.elapsed()));
        self.clock = ReplicaClock { time: now, read_at: Instant::now() };
        now
    }

    /// Queues the agency's new profile, and applies again with its new card.
    fn apply_new_introduction(&mut self) {
        let introduction = self.introductions.borrow_and_update().clone();
        let Some(Introduction { profile, application }) = introduction else { return };
        self.startup.replace_profile(profile);

        if !self.replica.belongs()
            && let Some(card) = application
        {
            self.replica.apply_with(card);
            // A peer accepts one application per connection. The network reconnects by itself.
            for peer in self.peers.keys() {
                self.network.disconnect(*peer);
            }
        }
    }

    /// Makes the startup publication, if it is pending and the agency may publish.
    fn publish_pending(&mut self) -> Result<(), StoreError> {
        if self.startup.is_said() || self.replica.recovery().is_some() {
            return Ok(());
        }

        let now = self.now();
        let arrival_before = self.startup.arrival();
        let outputs = self.startup.publish(&mut self.replica, &self.reader, now)?;
        self.is_status_stale |= arrival_before != self.startup.arrival();
        self.perform_outputs(outputs);
        Ok(())
    }

    /// Checks signatures on a blocking thread. It first waits briefly for a lagging search indexer,
    /// so that the indexer finds the checked records still in the store's cache.
    fn spawn_signature_checks(&self, id: u64, checks: Vec<Check>) {
        let results = self.verified_sender.clone();
        let reader = self.reader.clone();
        let search = self.search.clone();
        spawn_blocking(move || {
            // The indexer reads checked records from the store's cache, so it must not fall far behind.
            if let Ok(last_change) = reader.last_change() {
                search
                    .wait_for_reading(last_change.saturating_sub(SEARCH_LAG_MAX), SEARCH_WAIT_MAX);
            }
            let holds = checks.iter().map(Check::holds).collect();
            // This fails only if the loop has ended.
            drop(results.blocking_send(Input::Verified { id, holds }));
        });
    }

    /// Carries out a command. The reply is dropped if the caller has stopped waiting.
    fn handle_command(&mut self, command: Command) -> Result<(), StoreError> {
        let now = self.now();
        match command {
            Command::Turn { reply } => {
                self.release_if_confirmed()?;
                self.release_files_if_known()?;
                self.save_removals()?;
                reply.send(()).ok();
                Ok(())
            }
            Command::Publish { statements, reply } => self.publish(statements, reply),
            Command::ChangeKey { statement, key, reply } => {
                let changed = self.replica.change_key(statement, key, now);
                self.finish_key_change(changed, reply)
            }
            Command::Policy { policy, reply } => {
                let result = self.set_policy(policy, now);
                self.respond(result, reply)
            }
            Command::Shown { agency, entity, reply } => {
                self.log_entry_changes(&[(agency, entity)])?;
                self.respond(Ok(Vec::new()), reply)
            }
            Command::Piece { node, question, reply } => {
                self.network.ask_piece(node, question, reply);
                Ok(())
            }
            Command::CheckStore { reply } => {
                let store = self.replica.store();
                let found = match store.damage_on_disk() {
                    Ok(Some(what)) => {
                        Ok(Some(StoreDamage { what, is_repaired: store.rewrite()?.is_ok() }))
                    }
                    other => other.map(|_| None),
                };
                reply.send(found).ok();
                Ok(())
            }
            Command::Act { reply, .. } if self.replica.is_paused() => {
                let refusal = CommandRefused::NotYet(HELD_FOR_TWIN.to_owned());
                self.respond(Err(CommandFailure::Refused(refusal)), reply)
            }
            Command::Act { acts, reply } => {
                let (accepted, outputs) = self.replica.take_acts(&acts, now)?;
                // The acts before an invalid one were accepted, so their outputs count in any case.
                self.perform_outputs(outputs);
                match accepted {
                    Ok(_) => self.respond(Ok(Vec::new()), reply),
                    Err(error) => self.respond(Err(CommandFailure::refused(error)), reply),
                }
            }
        }
    }

    /// Saves the retired keys if the key may have changed, and replies.
    fn finish_key_change(
        &mut self,
        changed: Result<Vec<Output>, ChangeKeyError<StoreError>>,
        reply: oneshot::Sender<Result<(), CommandRefused>>,
    ) -> Result<(), StoreError> {
        let result = match changed {
            Ok(outputs) => {
                self.save_retired_keys()?;
                Ok(outputs)
            }
            // The new key may or may not have signed, so send no refusal. The next start
            // completes the change from the files on disk.
            Err(ChangeKeyError::Store(error)) => {
                self.save_retired_keys()?;
                return Err(error);
            }
            Err(error @ (ChangeKeyError::Recovering | ChangeKeyError::Unconfirmed)) => {
                Err(CommandFailure::Refused(CommandRefused::NotYet(error.to_string())))
            }
            Err(error) => Err(CommandFailure::refused(error)),
        };
        self.respond(result, reply)
    }

    fn set_policy(
        &mut self,
        policy: Policy,
        now: Timestamp,
    ) -> Result<Vec<Output>, CommandFailure> {
        let result = self.replica.set_policy(policy, now);
        self.policy = Arc::new(self.replica.policy().clone());
        result.map_err(|error| match error {
            PolicyError::Store(error) => CommandFailure::Store(error),
            refusal => CommandFailure::refused(refusal),
        })
    }

    /// Carries out a command's outputs, and replies after a new status snapshot, so that a client
    /// that has just voted sees its vote.
    fn respond(
        &mut self,
        result: Result<Vec<Output>, CommandFailure>,
        reply: oneshot::Sender<Result<(), CommandRefused>>,
    ) -> Result<(), StoreError> {
        let response = match result {
            Ok(outputs) => {
                self.perform_outputs(outputs);
                Ok(())
            }
            Err(CommandFailure::Refused(reason)) => Err(reason),
            Err(CommandFailure::Store(error)) => {
                drop(reply.send(Err(CommandRefused::Refused(error.to_string()))));
                return Err(error);
            }
        };

        self.send_status()?;
        drop(reply.send(response));
        Ok(())
    }

    /// Signs and stores statements, and sends the result to `reply`. Only a failure of the store is
    /// also returned as an error.
    fn publish(
        &mut self,
        statements: Vec<Statement>,
        reply: oneshot::Sender<Result<Published, PublishRefused>>,
    ) -> Result<(), StoreError> {
        if let Some(reason) = alerts::refusal(&self.network.reflection()) {
            drop(reply.send(Err(PublishRefused::Clock(reason))));
            return Ok(());
        }

        let bytes: usize = statements.iter().map(|statement| statement.body.len()).sum();
        let bytes = u64::try_from(bytes).unwrap_or(u64::MAX);
        // A withdrawal must succeed on a full disk, so it may borrow the room of the reserve.
        let is_disk_full = !self.disk.takes(bytes);
        let has_room = !is_disk_full || self.frees_reserve_for(&statements, bytes);
        let now = self.now();
        let outcome = if has_room { Some(self.replica.publish(statements, now)) } else { None };
        if is_disk_full {
            self.disk.keep_reserve();
        }

        let response = match outcome {
            None => Err(PublishRefused::NoRoom),
            Some(Ok((published, outputs))) => {
                self.perform_outputs(outputs);
                Ok(Published { position: published.position })
            }
            Some(Err(PublishError::Store(error))) => {
                drop(reply.send(Err(PublishRefused::Store(error.to_string()))));
                return Err(error);
            }
            Some(Err(error)) => Err(publish_refusal(&error)),
        };
        drop(reply.send(response));
        Ok(())
    }

    /// Handles a network event, and returns the corresponding replica input, if there is one.
    fn handle_network_event(&mut self, event: NetworkEvent) -> Option<Input> {
        match event {
            NetworkEvent::Connected { node, peer_id, address, outbound, network } => {
                tracing::info!(peer.id = %peer_id, address, outbound, "peer connected");
                self.add_peer(node, peer_id, address, outbound);
                self.replica.locate(node, network);
                return Some(Input::Connected(node));
            }
            NetworkEvent::Disconnected { node } => {
                tracing::info!(peer.id = %node.short(), "peer disconnected");
                self.is_status_stale = true;
                self.peers.remove(&node);
                return Some(Input::Disconnected(node));
            }
            NetworkEvent::Announced { from, token, bytes } => {
                return Some(Input::Announced { from, token, bytes });
            }
            NetworkEvent::Requested { from, token, request } => {
                return Some(Input::Requested { from, token, request });
            }
            NetworkEvent::Answered { id, response } => {
                return Some(Input::Answered { id, response });
            }
            NetworkEvent::Failed { id, malformed, reason } => {
                tracing::debug!(request.id = id, reason, "request failed");
                return Some(Input::Failed { id, malformed });
            }
            NetworkEvent::Reflected => self.is_status_stale = true,
            NetworkEvent::Identified { node, software } => {
                if let Some(peer) = self.peers.get_mut(&node) {
                    peer.software = Some(software);
                    self.is_status_stale = true;
                }
            }
            NetworkEvent::Listening { address } => {
                tracing::info!(address, "listening for peers");
                self.is_status_stale = true;
            }
            NetworkEvent::ListenFailed { reason } => {
                tracing::error!(reason, "a listener failed; peers cannot connect to it");
                self.failures.closed_listener = Some(reason);
                self.is_status_stale = true;
            }
            NetworkEvent::Foreign { node, reason, is_configured: true } => {
                // The operator configured this peer, so this deserves a warning.
                tracing::warn!(
                    peer.id = %node.short(), reason,
                    "disconnecting from a configured peer"
                );
            }
            NetworkEvent::Foreign { node, reason, is_configured: false } => {
                tracing::debug!(peer.id = %node.short(), reason, "not a node of this federation");
            }
            NetworkEvent::Misbehaved { node, reason } => {
                return Some(Input::Misbehaved { peer: node, reason });
            }
            NetworkEvent::SlowPeer { node, dropped } => {
                tracing::debug!(peer.id = %node.short(), dropped, "peer too slow for announcements");
            }
            NetworkEvent::DialFailed { address, reason } => {
                tracing::info!(address, reason, "cannot connect to peer");
            }
        }
        None
    }

    fn add_peer(&mut self, node: NodeId, peer_id: String, address: String, outbound: bool) {
        self.is_status_stale = true;
        self.peers.insert(
            node,
            api::Peer {
                node,
                peer_id,
                address,
                outbound,
                software: None,
                connected_at: now(),
                reconciled_at: None,
                same_root: None,
                knew_own_at: None,
                bytes_received: 0,
                bytes_sent: 0,
                records_received: 0,
                records_sent: 0,
                announcements: 0,
                requests: 0,
                throttled: None,
                strikes: 0,
                last_strikes: Vec::new(),
            },
        );
    }

    /// Performs the I/O that the replica has requested.
    fn perform_outputs(&mut self, outputs: Vec<Output>) {
        for output in outputs {
            match output {
                Output::Announce(bytes) => {
                    if !self.network.announce(bytes) {
                        tracing::debug!("no peers to announce to; they will sync later");
                    }
                }
                Output::Judge { token, verdict } => self.network.judge(token, verdict),
                Output::Request { to, id, request } => self.network.request(to, id, request),
                Output::Respond { token, response } => self.network.respond(token, response),
                Output::Verify { id, checks } => self.spawn_signature_checks(id, checks),
                Output::Event(event) => self.handle_replica_event(event),
            }
        }
    }

    /// Logs a replica event, and updates the driver's state.
    fn handle_replica_event(&mut self, event: Event) {
        self.is_status_stale = true;
        match event {
            Event::Changed { agency, records, from } => {
                if let Some(peer) = from
                    && let Some(age) = self.replica.head_age(&agency, self.clock.time)
                {
                    self.network.note_delivery(peer, age);
                }
                tracing::debug!(agency.id = %agency.short(), records, "catalogue changed");
                self.search.notify();
            }
            Event::Completed { agency, position } => {
                let seq = position.seq;
                tracing::info!(agency.id = %agency.short(), epoch = position.epoch, seq, "catalogue complete");
            }
            Event::Reconciled { peer, same, knows_own } => {
                if let Some(peer) = self.peers.get_mut(&peer) {
                    peer.reconciled_at = Some(now());
                    if knows_own {
                        peer.knew_own_at = peer.reconciled_at;
                    }
                    peer.same_root = Some(same);
                }
            }
            Event::Served { peer, records } => {
                tracing::debug!(peer.id = %peer.short(), records, "records served");
            }
            Event::Blamed { peer, reason } => {
                tracing::debug!(peer.id = %peer.short(), reason, "peer violated the protocol");
            }
            Event::CutOff { peer } => {
                tracing::info!(peer.id = %peer, "peer cut off after three protocol violations");
                self.network.block(peer);
            }
            Event::Throttled { peer, budget, until } => self.throttle(peer, budget, until),
            Event::Verified { agency, records, refused } => {
                tracing::debug!(agency.id = %agency.short(), records, refused, "signatures checked");
                if refused > 0 {
                    tracing::warn!(
                        agency.id = %agency, refused,
                        "hiding records whose signatures are invalid"
                    );
                }
                self.search.notify();
            }
            Event::Decided { acts } => {
                tracing::info!(acts, "received council motions or votes");
            }
            Event::Applied { agency } => {
                tracing::info!(agency.id = %agency, "an agency applied for membership");
            }
            Event::KeyChanged { agency, key_index } => {
                tracing::info!(agency.id = %agency.short(), key_index, "an agency changed its key");
            }
            Event::Forked { agency, .. } => {
                self.rollback.has_forked |= self.replica.own_agency() == Some(agency);
                self.log_catalogue_event(&event);
            }
            Event::Recovering { .. } | Event::Rescued { .. } | Event::Recovered { .. } => {
                self.log_catalogue_event(&event);
            }
        }
    }

    /// Logs forks of any catalogue, and the recovery of the agency's own.
    fn log_catalogue_event(&self, event: &Event) {
        match event {
            Event::Forked { agency, position, heads: [one, other] } => {
                tracing::warn!(
                    agency.id = %agency, epoch = position.epoch, seq = position.seq,
                    one = %one, other = %other,
                    "an agency signed two heads that contradict each other"
                );
                if self.replica.own_agency() == Some(*agency) {
                    tracing::error!(
                        "this agency has signed contradictory heads: its keys are in use on two \
                         nodes, or old data was restored. Stop the other node; this one starts a \
                         new epoch with its next publication"
                    );
                }
            }
            Event::Recovering { position } => {
                tracing::warn!(
                    epoch = position.epoch,
                    seq = position.seq,
                    "peers hold records of this agency that this node lacks; fetching them before \
                     publishing"
                );
            }
            Event::Rescued { peer, records } => {
                tracing::info!(
                    peer.id = %peer.short(), records,
                    "a peer still had earlier records of this agency; republishing them"
                );
            }
            Event::Recovered { position, restated } => {
                tracing::info!(
                    epoch = position.epoch,
                    seq = position.seq,
                    restated,
                    "recovered this agency's catalogue; publishing resumes in a new epoch"
                );
            }
            _ => {}
        }
    }

    fn throttle(&mut self, peer: NodeId, budget: Budget, until: Timestamp) {
        tracing::info!(peer.id = %peer.short(), ?budget, "peer exceeded a rate limit");
        if matches!(budget, Budget::Announcements | Budget::Checks) {
            self.network.hush(peer, until.since(self.clock.time));
        }
    }
}

/// Converts the replica's reason for not publishing to the one that the caller gets.
fn publish_refusal(error: &PublishError<StoreError>) -> PublishRefused {
    match *error {
        PublishError::Recovering
        | PublishError::Unconfirmed
        | PublishError::KeyReplaced
        | PublishError::KeyUsedUp
        | PublishError::NoAgency => PublishRefused::Recovering { reason: error.to_string() },
        PublishError::TooMuch { bytes } => {
            PublishRefused::TooMuch { bytes, bytes_max: BYTES_PER_AGENCY_MAX }
        }
        PublishError::TooMany { records, records_max } => {
            PublishRefused::TooMany { records, records_max }
        }
        PublishError::TooLarge { .. } | PublishError::Store(_) => {
            PublishRefused::Store(error.to_string())
        }
    }
}
