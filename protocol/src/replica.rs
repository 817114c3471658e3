//! The replica: the replication state machine that keeps a node's index in sync with all others.
//!
//! [`Replica::handle`] takes an input event and returns the actions to perform. It has no clock,
//! randomness or network of its own, so the node, the tests and the simulator all drive the same
//! code. Each concern has its own module:
//!
//! - `announce` validates gossip.
//! - `reconcile` compares state with a peer.
//! - `prefetch` requests small changes without requesting their head first.
//! - `heads` tracks the heads that peers present.
//! - `agency_slots` stops untrusted peers from using up the capacity for agencies.
//! - `peer_budget` applies rate limits and strikes to peers, and `quota` limits agencies.
//! - `fetch` downloads missing records.
//! - `repair` fixes a set whose digest does not match.
//! - `serve` responds to peers.
//! - `publish` signs for this node's agency.
//! - `gate` blocks signing until that agency's catalogue is known to be complete.
//! - `answers` decides how many peers a node that has lost data must hear from.
//! - `rescue` takes back that agency's records from catalogues that this node does not follow.
//! - `retired_keys` keeps a thief of that agency's earlier keys out of its catalogue.
//! - `verify` schedules the verification of record signatures.
//! - `membership` enforces the council's decisions, and `policy` enforces the operator's.
//!
//! # Invariants
//!
//! - A head is an agency's current head only while the store has exactly the records that it
//!   commits to, and it is never replaced by a lower one.
//! - The digest in a signed head determines which records belong to a set, and a record's own
//!   signature determines whether it is shown. Both give the same result on every replica, however
//!   the record arrived.
//! - A position is reserved on disk before anything is signed for it, and nothing is sent before it
//!   is flushed.

mod agency_slots;
mod announce;
mod answers;
mod applications;
mod catalogues;
mod chance;
mod fetch;
mod gate;
mod heads;
mod membership;
mod pause;
mod peer_budget;
mod policy;
mod prefetch;
mod publish;
mod quota;
mod reconcile;
mod removals;
mod repair;
mod republish;
mod rescue;
mod retired_keys;
mod sabotage;
mod serve;
mod verify;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use agency_slots::AgencySlots;
pub use agency_slots::TurnedAway;
pub use answers::MissingAnswers;
use applications::Applicants;
use catalogues::Catalogues;
use chance::Chance;
use fetch::{Fetch, Fetches};
use gate::Gate;
pub use gate::{GateState, Recovery};
pub use membership::{ChangeKeyError, TakenHere};
use peer_budget::PeerBudgets;
pub use peer_budget::{Account, Budget, CutOff, Strike, Totals};
pub use policy::{Policy, PolicyError};
use prefetch::Prefetch;
pub use publish::{PublishError, Published};
use quota::Quotas;
pub use quota::{Quota, ThrottledAgency};
use reconcile::Purpose;
#[doc(hidden)]
pub use republish::RecordOrder;
use rescue::{Rescue, ShownHead};
pub use retired_keys::Retirement;
#[cfg(feature = "sim")]
pub use sabotage::Sabotage;
#[cfg(not(feature = "sim"))]
use sabotage::Sabotage;
pub use verify::Check;
use verify::PendingChecks;

use crate::agency::{Agency, Signer};
use crate::catalogue::Catalogue;
use crate::federation::Federation;
use crate::head::Head;
use crate::id::{AgencyId, Digest, FederationId, HeadId, NodeId, hash};
use crate::limits::{
    CLOCK_SET_BACK, HEARTBEAT_INTERVAL, RECONCILE_INTERVAL, REQUESTS_PER_PEER_MAX,
};
use crate::record::Position;
use crate::store::{Batch, HighWater, Store};
use crate::time::Timestamp;
use crate::wire::{Request, Response};

/// An event that the driver passes to a replica.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Input {
    /// A peer is now connected.
    Connected(NodeId),
    /// A peer is no longer connected.
    Disconnected(NodeId),
    /// A gossip message arrived. It is not forwarded until it has been validated
    /// ([`Output::Judge`]).
    Announced {
        /// The peer that forwarded it.
        from: NodeId,
        /// Identifies the message in [`Output::Judge`].
        token: u64,
        /// The bytes of a [`wire::Announcement`](crate::wire::Announcement).
        bytes: Vec<u8>,
    },
    /// A peer sent a request.
    Requested {
        /// The peer.
        from: NodeId,
        /// Identifies the request in [`Output::Respond`].
        token: u64,
        /// The request.
        request: Request,
    },
    /// A peer responded to a request.
    Answered {
        /// The id from [`Output::Request`].
        id: u64,
        /// The response.
        response: Response,
    },
    /// A request got no response, or one that could not be decoded.
    Failed {
        /// The id from [`Output::Request`].
        id: u64,
        /// Whether the response violated the protocol.
        malformed: bool,
    },
    /// The network layer detected a protocol violation by a peer.
    Misbehaved {
        /// The peer.
        peer: NodeId,
        /// A description of the violation.
        reason: String,
    },
    /// A batch of signatures has been verified.
    Verified {
        /// The id from [`Output::Verify`].
        id: u64,
        /// The result of [`Check::holds`] for each check, in order.
        holds: Vec<bool>,
    },
    /// The time returned by [`Replica::wake_at`] has been reached.
    Wake,
}

/// An action that the driver must perform for a replica.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Output {
    /// Broadcast these bytes by gossip.
    Announce(Vec<u8>),
    /// Report the validation result of a gossip message, which decides whether it is forwarded.
    Judge {
        /// The token from [`Input::Announced`].
        token: u64,
        /// The validation result.
        verdict: Verdict,
    },
    /// Send a request to a peer, and report back with [`Input::Answered`] or [`Input::Failed`].
    Request {
        /// The peer.
        to: NodeId,
        /// Identifies the request in the resulting input.
        id: u64,
        /// The request.
        request: Request,
    },
    /// Respond to a peer's request.
    Respond {
        /// The token from [`Input::Requested`].
        token: u64,
        /// The response.
        response: Response,
    },
    /// Verify signatures in the background, and report back with [`Input::Verified`].
    Verify {
        /// Identifies the batch in the resulting input.
        id: u64,
        /// The signatures to verify.
        checks: Vec<Check>,
    },
    /// Report an event to operators and clients.
    Event(Event),
}

/// The result of validating a gossip message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    /// The message is authentic and new, and is forwarded.
    Accept,
    /// The message is already known, outdated or not yet verifiable. It is dropped without a
    /// strike.
    Ignore,
    /// The message is provably invalid. The peer that forwarded it gets a strike.
    Reject,
}

/// An event that a replica reports to operators and clients.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// Records were added to or removed from an agency's catalogue.
    Changed {
        /// The agency.
        agency: AgencyId,
        /// The number of records added or removed.
        records: usize,
        /// The peer that sent them, or `None` for a local change.
        from: Option<NodeId>,
    },
    /// An agency's catalogue now matches the digest of a head.
    Completed {
        /// The agency.
        agency: AgencyId,
        /// The position of that head.
        position: Position,
    },
    /// A round of reconciliation ended.
    Reconciled {
        /// The peer.
        peer: NodeId,
        /// Whether the peer's heads were the same as ours at the time of the request.
        same: bool,
        /// Whether the peer knew our own agency's newest head.
        knows_own: bool,
    },
    /// Records were sent in response to a peer's request.
    Served {
        /// The peer.
        peer: NodeId,
        /// The number of records.
        records: usize,
    },
    /// A peer violated the protocol and got a strike.
    Blamed {
        /// The peer.
        peer: NodeId,
        /// A description of the violation.
        reason: String,
    },
    /// A peer has too many strikes and is banned. Its messages are ignored, and the driver must
    /// close the connection.
    CutOff {
        /// The peer.
        peer: NodeId,
    },
    /// A peer has exceeded a budget. This is not a violation, but its messages are dropped unread
    /// until the budget has refilled.
    Throttled {
        /// The peer.
        peer: NodeId,
        /// The exceeded budget.
        budget: Budget,
        /// The event is not repeated before this time. If the budget is the one for announcements,
        /// the driver may mute the peer's gossip until then.
        until: Timestamp,
    },
    /// Record signatures were verified, and the valid records can now be shown.
    Verified {
        /// The agency.
        agency: AgencyId,
        /// The number of valid records.
        records: usize,
        /// The number of invalid records, which are quarantined or discarded.
        refused: usize,
    },
    /// An agency contradicted itself ([`Fork`](crate::fork::Fork)).
    Forked {
        /// The agency.
        agency: AgencyId,
        /// The position of the head that all replicas choose.
        position: Position,
        /// The two heads, with the winning one last.
        heads: [HeadId; 2],
    },
    /// Peers have a head of our own agency that was not signed here, or the store is behind the
    /// high-water mark. Nothing is signed until our catalogue has been recovered.
    Recovering {
        /// The newest position that is known to have been signed.
        position: Position,
    },
    /// Our own catalogue is complete again, and publishing resumes in a new epoch.
    Recovered {
        /// The position of its head.
        position: Position,
        /// The number of records that only this node had, and that were republished.
        restated: usize,
    },
    /// New motions or votes of the council have arrived.
    Decided {
        /// The number of new acts.
        acts: usize,
    },
    /// An agency has applied for membership.
    Applied {
        /// The applicant.
        agency: AgencyId,
    },
    /// An agency's key has changed.
    KeyChanged {
        /// The agency.
        agency: AgencyId,
        /// The index of the new key, counted from 0.
        key_index: u32,
    },
    /// A peer had more of our own records, which were republished. It was offline during recovery,
    /// or held the other branch of a fork.
    Rescued {
        /// The peer.
        peer: NodeId,
        /// The number of republished records.
        records: usize,
    },
}

/// One node's replica of all catalogues.
#[derive(Debug)]
pub struct Replica<S> {
    store: S,
    federation: FederationId,
    council: Federation,
    applicants: Applicants,
    /// Agencies to pin once the current input has been handled, each with the peer that sent the
    /// head.
    pins: BTreeMap<AgencyId, NodeId>,
    /// Agencies that have stored records beyond their newest head, until those records are removed.
    overrun: BTreeSet<AgencyId>,
    policy: Policy,
    own: Option<Own>,
    catalogues: Catalogues,
    /// Superseded heads, newest last. A head that contradicts one of them also proves a fork.
    former_heads: BTreeMap<AgencyId, VecDeque<Head>>,
    peers: BTreeMap<NodeId, Peer>,
    accounts: PeerBudgets,
    quotas: Quotas,
    pending: BTreeMap<u64, (NodeId, Purpose)>,
    fetches: Fetches,
    /// The agency slots that each network has used, which matters in an open federation.
    slots: AgencySlots,
    /// Whether other agencies' data is refused because disk space is low.
    is_short_of_room: bool,
    /// Agencies that have records with unverified signatures.
    unverified_agencies: BTreeSet<AgencyId>,
    pending_checks: BTreeMap<u64, PendingChecks>,
    next_request: u64,
    next_round: Timestamp,
    chance: Chance,
    now: Timestamp,
    outputs: Vec<Output>,
    #[cfg(feature = "sim")]
    sabotage: Option<Sabotage>,
}

/// The state of the agency for which this node publishes.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
struct Own {
    signer: Signer,
    gate: Gate,
    rescue: Rescue,
    /// The retirement of each earlier key, by key index, where that is known.
    retired: BTreeMap<u32, Retirement>,
    /// The position up to which the stored records predate any recovery since the start.
    stored_through: Position,
    /// Whether records that a thief of a retired key could have signed have yet to be reported.
    has_doubtful_records: bool,
    /// Whether the last position in the key's range has been used.
    is_key_used_up: bool,
    /// Whether the gate must stay closed, because another node may be using the agency's keys.
    is_paused: bool,
    /// Whether every other member had answered when the gate last opened.
    has_heard_all_members: bool,
}

impl Own {
    fn new(signer: Signer, gate: Gate, catalogue: Option<&Catalogue>) -> Self {
        Self {
            signer,
            gate,
            rescue: Rescue::after(catalogue.map_or(Position::START, Catalogue::held_position)),
            retired: BTreeMap::new(),
            stored_through: catalogue.map_or(Position::START, |catalogue| catalogue.cursor),
            has_doubtful_records: false,
            is_key_used_up: false,
            is_paused: false,
            has_heard_all_members: false,
        }
    }
}

/// The state of a connected peer.
#[derive(Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
struct Peer {
    /// When the last reconciliation round with it began.
    last_round: Option<Timestamp>,
    /// When its next round is due, apart from the periodic round with a random peer.
    round_at: Option<Timestamp>,
    /// The number of requests that it has not yet answered.
    in_flight: usize,
    /// Whether its digest of our own agency's bucket matched ours in this round.
    has_own_bucket: bool,
    /// Agencies whose heads have yet to be requested in this round.
    wanted: Vec<AgencyId>,
    /// Prefetches that have yet to be requested in this round.
    prefetches: Vec<Prefetch>,
    /// Whether a prefetch failed in the last round, so that the next round requests heads instead.
    requests_heads_next: bool,
    /// When we last sent it a hello.
    greeted: Option<Timestamp>,
    /// The agency that has certified it.
    agency: Option<AgencyId>,
    /// Whether it has applied for membership on this connection.
    has_applied: bool,
    /// Whether it knows the kinds of act that came after release 0.2.0.
    knows_later_acts: bool,
    /// Its digest of acts, as of the last comparison that its request triggered.
    acts_compared: Option<Digest>,
    /// Whether the last comparison showed that it has no act to give us.
    are_acts_known: bool,
    /// The network that it connects from, or `None` for a configured peer.
    network: Option<u64>,
    /// Whether it has introduced a new agency.
    has_introduced_agency: bool,
    /// The highest head of our own agency for which its records have been rescued.
    rescued: ShownHead,
}

impl Peer {
    /// Returns whether another request may be sent to the peer now.
    fn has_request_slot(&self) -> bool {
        self.in_flight < REQUESTS_PER_PEER_MAX
    }
}

impl<S: Store> Replica<S> {
    /// Opens the replica in `store`.
    ///
    /// With `own`, it publishes for that agency. `seed` is its only source of randomness, and
    /// determines when it reconciles and with which peer.
    pub fn open(
        mut store: S,
        mut federation: Federation,
        own: Option<(Agency, Signer)>,
        seed: u64,
        now: Timestamp,
    ) -> Result<Self, S::Error> {
        let mut catalogues = Catalogues::from_stored(store.catalogues()?);
        federation.take_kept(&store.acts()?);

        let mut is_rekeyed = false;
        let own = match own {
            None => None,
            Some((agency, signer)) => {
                let id = agency.id();
                is_rekeyed = catalogues.register_own(agency, &federation.id());
                let catalogue = catalogues.get(&id);
                let gate = Self::initial_gate(&mut store, catalogue)?;
                Some(Own::new(signer, gate, catalogue))
            }
        };

        let mut chance = Chance::new(seed);
        let next_round = now.after(chance.jittered(RECONCILE_INTERVAL));
        let mut fetches = Fetches::default();
        for catalogue in catalogues.iter().filter(|catalogue| catalogue.claimed.is_some()) {
            fetches.begin(catalogue.id());
        }
        let unchecked = catalogues.iter().filter(|catalogue| !catalogue.is_checked());
        let unverified_agencies = unchecked.map(Catalogue::id).collect();

        let mut replica = Self {
            store,
            federation: federation.id(),
            council: federation,
            applicants: Applicants::default(),
            pins: BTreeMap::new(),
            overrun: BTreeSet::new(),
            policy: Policy::default(),
            own,
            catalogues,
            former_heads: BTreeMap::new(),
            peers: BTreeMap::new(),
            accounts: PeerBudgets::default(),
            quotas: Quotas::default(),
            pending: BTreeMap::new(),
            fetches,
            slots: AgencySlots::default(),
            is_short_of_room: false,
            unverified_agencies,
            pending_checks: BTreeMap::new(),
            next_request: 0,
            next_round,
            chance,
            now,
            outputs: Vec::new(),
            #[cfg(feature = "sim")]
            sabotage: None,
        };

        replica.resume_own_agency(is_rekeyed)?;
        replica.enforce_decisions()?;
        replica.save()?;
        Ok(replica)
    }

    /// Returns the gate with which our own agency starts, and raises a high-water mark that is behind
    /// the held head.
    fn initial_gate(store: &mut S, catalogue: Option<&Catalogue>) -> Result<Gate, S::Error> {
        let held_position = catalogue.map_or(Position::START, Catalogue::held_position);
        let HighWater { reserved, published } = store.high_water()?;

        if held_position > published {
            // The mark was lost, or a crash prevented its last update.
            let cursor = catalogue.map_or(held_position, |catalogue| catalogue.cursor);
            let reserved = reserved.max(held_position).max(cursor);
            store.set_high_water(HighWater { reserved, published: held_position })?;
        }

        let is_claimed = catalogue.is_some_and(|catalogue| catalogue.claimed.is_some());
        // A recovery leaves the marks in this order until it ends. See `mark_recovered_head`.
        let is_recovery_unfinished = published > reserved;
        let is_behind = held_position < published || is_claimed || is_recovery_unfinished;
        Ok(if is_behind { Gate::recovering() } else { Gate::open() })
    }

    /// Continues what the last run left unfinished: a change of our own key, or a fork.
    fn resume_own_agency(&mut self, is_rekeyed: bool) -> Result<(), S::Error> {
        if let Some(fork) = self.own_catalogue().and_then(Catalogue::open_fork).cloned() {
            self.rescue_fork(&fork);
        }
        match self.own_agency() {
            Some(agency) if is_rekeyed => self.begin_epoch(agency, Position::START),
            Some(_) | None => Ok(()),
        }
    }

    /// Handles an input that occurred at `now`, and returns the actions to perform, in order.
    ///
    /// # Errors
    ///
    /// Fails only if the store does. The replica must then be dropped and reopened.
    pub fn handle(&mut self, input: Input, now: Timestamp) -> Result<Vec<Output>, S::Error> {
        self.now = now;
        self.compensate_for_sleep();
        let cost = self.pending_cost(&input);

        if let Some(input) = self.admit(input) {
            self.dispatch(input)?;
        }

        self.apply_pins()?;
        self.remove_overrun_records()?;
        self.settle_cost(cost);

        // This comes first, because the gate may open once nothing is left to verify.
        self.schedule_verification()?;
        self.check_gate()?;
        self.republish_rescued()?;
        self.save()?;

        self.advance_fetches();
        Ok(core::mem::take(&mut self.outputs))
    }

    fn dispatch(&mut self, input: Input) -> Result<(), S::Error> {
        match input {
            Input::Connected(peer) => self.connected(peer),
            Input::Disconnected(peer) => self.disconnected(peer),
            Input::Announced { from, token, bytes } => {
                let verdict = self.validate_gossip(from, &bytes)?;
                self.outputs.push(Output::Judge { token, verdict });
            }
            Input::Requested { from, token, request } => self.on_request(from, token, &request)?,
            Input::Answered { id, response } => self.on_response(id, response)?,
            Input::Failed { id, malformed } => self.on_failure(id, malformed),
            Input::Misbehaved { peer, reason } => self.blame(peer, reason),
            Input::Verified { id, holds } => self.on_verified(id, &holds)?,
            Input::Wake => self.wake()?,
        }
        Ok(())
    }

    /// Returns the time at which the driver must next send [`Input::Wake`].
    pub fn wake_at(&self) -> Timestamp {
        let deadlines = [
            self.next_heartbeat_at(),
            self.next_gate_check_at(),
            self.fetches.next_after(self.now),
        ];
        let peer_rounds = self.peers.values().filter_map(|peer| peer.round_at);
        deadlines.into_iter().flatten().chain(peer_rounds).fold(self.next_round, Timestamp::min)
    }

    /// Returns the digest of all held heads. Replicas with equal roots have equal indexes, except
    /// for the records of blocked agencies, for which the newest known head is used.
    pub fn root(&self) -> Digest {
        *self.catalogues.digests().held.get_or_init(|| {
            let mut hash_input: Vec<u8> = Vec::new();
            for catalogue in self.compared_catalogues() {
                if let Some(head) = self.advertised_heads(catalogue).held {
                    hash_input.extend_from_slice(catalogue.id().as_bytes());
                    hash_input.extend_from_slice(head.id().as_bytes());
                }
            }
            Digest::from_bytes(hash("dela 1 root", &[&hash_input]))
        })
    }

    /// Returns all catalogues, ordered by agency.
    pub fn catalogues(&self) -> impl Iterator<Item = &Catalogue> {
        self.catalogues.iter()
    }

    /// Returns an agency's catalogue.
    #[cfg(feature = "sim")]
    pub(crate) fn catalogue(&self, agency: &AgencyId) -> Option<&Catalogue> {
        self.catalogues.get(agency)
    }

    /// Returns the number of agencies with a claimed head whose records may still arrive.
    /// Withholding, blocked and over-quota agencies are not counted.
    pub fn behind(&self) -> usize {
        let incomplete = self.catalogues.iter().filter(|catalogue| catalogue.claimed.is_some());
        let may_arrive = |catalogue: &&Catalogue| {
            let agency = catalogue.id();
            !self.is_withheld(&agency)
                && !self.is_blocked(&agency)
                && !self.exceeds_size_quota(catalogue)
        };
        incomplete.filter(may_arrive).count()
    }

    /// Returns the agencies with a claimed head whose records no peer has delivered for minutes.
    pub fn withheld(&self) -> Vec<AgencyId> {
        self.fetches.withheld().copied().collect()
    }

    fn is_withheld(&self, agency: &AgencyId) -> bool {
        self.fetches.get(agency).is_some_and(Fetch::is_withheld)
    }

    /// Returns the time since the newest known head of an agency was signed.
    #[doc(hidden)]
    pub fn head_age(&self, agency: &AgencyId, now: Timestamp) -> Option<core::time::Duration> {
        let catalogue = self.catalogues.get(agency)?;
        let newest = catalogue.claimed.as_ref().or(catalogue.head.as_ref())?;
        Some(now.since(newest.commitment().issued_at))
    }

    /// Returns the agency this replica publishes for.
    pub fn own_agency(&self) -> Option<AgencyId> {
        self.own.as_ref().map(|own| own.signer.agency())
    }

    /// Returns the store.
    pub fn store(&self) -> &S {
        &self.store
    }

    /// Makes all received data durable. Our own records are always durable, and the others could be
    /// fetched again.
    pub fn flush(&mut self) -> Result<(), S::Error> {
        self.store.flush()
    }

    /// Consumes the replica and returns its store.
    pub fn into_store(self) -> S {
        self.store
    }

    fn peer_ids(&self) -> Vec<NodeId> {
        self.peers.keys().copied().collect()
    }

    fn random_peer(&mut self) -> Option<NodeId> {
        let peers = self.peer_ids();
        self.chance.pick(&peers).copied()
    }

    fn wake(&mut self) -> Result<(), S::Error> {
        self.heartbeat_if_due()?;

        if self.next_round <= self.now {
            self.next_round = self.now.after(self.chance.jittered(RECONCILE_INTERVAL));
            if let Some(peer) = self.choose_round_partner() {
                self.begin_round(peer);
            }
        }
        for peer in self.peers_due_for_round() {
            self.begin_round(peer);
        }

        self.retry_own_head();
        Ok(())
    }

    /// Chooses the peer for the periodic round.
    fn choose_round_partner(&mut self) -> Option<NodeId> {
        let random_peer = self.random_peer();
        let may_be_leaf = self.peers.len() == crate::hubs::HUBS_PER_LEAF;
        if !may_be_leaf {
            return random_peer;
        }

        // A leaf alternates, because chance could pick a withholding hub many times.
        let least_recent = self.peers.iter().min_by_key(|(_, state)| state.last_round);
        least_recent.map(|(id, _)| *id)
    }

    fn peers_due_for_round(&self) -> Vec<NodeId> {
        let is_due = |peer: &Peer| peer.round_at.is_some_and(|round_at| round_at <= self.now);
        self.peers.iter().filter(|(_, peer)| is_due(peer)).map(|(id, _)| *id).collect()
    }

    /// Signs a heartbeat if one is due.
    fn heartbeat_if_due(&mut self) -> Result<(), S::Error> {
        let is_due = self.next_heartbeat_at().is_some_and(|at| at <= self.now);
        if is_due { self.heartbeat() } else { Ok(()) }
    }

    fn next_heartbeat_at(&self) -> Option<Timestamp> {
        let own = self.own.as_ref()?;
        let may_sign = own.gate.is_open() && !own.is_key_used_up && !self.is_superseded();
        if !may_sign {
            return None;
        }

        let catalogue = self.catalogues.get(&own.signer.agency())?;
        if catalogue.claimed.is_some() {
            return None;
        }
        let head = catalogue.head.as_ref()?;
        if head.key_index() < own.signer.key_index {
            return Some(self.now); // The new key has not signed a head yet.
        }

        let issued_at = head.commitment().issued_at;
        if issued_at > self.now.after(CLOCK_SET_BACK) {
            // Our clock was ahead when the head was signed, so other nodes ignore it.
            return Some(self.now);
        }
        Some(issued_at.after(HEARTBEAT_INTERVAL))
    }

    /// Commits a change to a catalogue and emits its events.
    fn commit(&mut self, batch: Batch, from: Option<NodeId>) -> Result<(), S::Error> {
        let catalogue = batch.catalogue.clone();
        let agency = catalogue.id();
        let records = batch.remove.len() + batch.put.len();
        let previous_head = self.catalogues.held_head(&agency);
        let has_new_head = catalogue.head.as_ref().map(Head::rank) != previous_head.map(Head::rank);
        let position = catalogue.held_position();

        self.accounts.note_received(from, batch.put.len());
        let replaced_records = batch.put.len().min(batch.remove.len());
        self.charge_commit(&catalogue, replaced_records, has_new_head);
        self.salvage(&batch)?;
        self.store.commit(batch)?;

        if !catalogue.is_checked() {
            self.unverified_agencies.insert(agency);
        }

        if records > 0 {
            self.outputs.push(Output::Event(Event::Changed { agency, records, from }));
        }
        if has_new_head {
            let superseded = self.catalogues.held_head(&agency).cloned();
            self.remember_former_head(agency, superseded);
            self.outputs.push(Output::Event(Event::Completed { agency, position }));
        }
        self.catalogues.replace_with_committed(catalogue);

        Ok(())
    }

    /// Saves catalogue metadata that has changed without any change of records.
    fn save(&mut self) -> Result<(), S::Error> {
        for catalogue in self.catalogues.take_unsaved() {
            self.store.commit(Batch::of(catalogue, self.now))?;
        }
        Ok(())
    }

    fn blame(&mut self, peer: NodeId, reason: impl Into<String>) {
        self.fetches.abandon(peer, self.now);
        let reason = reason.into();
        let is_banned = self.accounts.strike(peer, &reason, self.now);
        self.outputs.push(Output::Event(Event::Blamed { peer, reason }));
        if is_banned {
            self.outputs.push(Output::Event(Event::CutOff { peer }));
        }
    }
}
