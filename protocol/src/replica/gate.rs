//! The publishing gate, which blocks signing until this node's own catalogue is known to be
//! complete.
//!
//! A node can have its agency's key without its data, after a disk loss or a restore from an old
//! backup. Anything that it signed then would contradict its earlier signatures, which other
//! peer-to-peer systems cannot recover from. So the node first requests its own newest head from
//! its peers, fetches its catalogue like that of any other agency, and continues in a new epoch,
//! which supersedes everything signed before.
//!
//! `answers.rs` has the rule for how many peers must answer.
//!
//! Invariant: nothing is signed while the gate is closed. Records that only this node had are
//! republished, unless the peers' newer catalogue supersedes them.

use core::time::Duration;
use std::collections::{BTreeMap, BTreeSet};

use super::reconcile::Purpose;
use super::rescue::Rescue;
use super::{Event, Output, Own, Replica, Retirement, Sabotage};
use crate::agency::Signer;
use crate::catalogue::Catalogue;
use crate::head::Head;
use crate::id::{AgencyId, EntityId, HeadId, NodeId};
use crate::limits::{
    ASLEEP, EPOCH_GAP, RECONCILE_RETRY, RECOVERY_ANSWERS, RECOVERY_PATIENCE, RECOVERY_SETTLE,
    SALVAGE_BYTES_MAX,
};
use crate::record::{Position, Record};
use crate::store::{Batch, HighWater, Store};
use crate::time::Timestamp;
use crate::wire::{AgencyHead, Request};

/// How often a peer's offer restarts the patience. An offer may be false, so this limits how long
/// dishonest peers can delay a recovery: to 24 minutes.
const OFFERS_MAX: usize = 16;

/// Whether our own agency may sign.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum GateState {
    /// Signing is allowed.
    Open,
    /// The catalogue looks complete, but a peer has yet to confirm that nothing newer was signed.
    Confirming,
    /// The catalogue is behind a head that was signed earlier, and is being fetched from peers.
    Recovering,
}

/// The progress of recovering our own catalogue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Recovery {
    /// The state of the gate.
    pub state: GateState,
    /// The number of peers that have reported their heads for our agency.
    pub answers: usize,
    /// The position of the held head.
    pub held: Position,
    /// The newest position that is known to have been signed.
    pub newest: Position,
    /// The number of live records held.
    pub records: u64,
    /// The number of live records according to the newest known head.
    pub records_wanted: Option<u64>,
}

/// The gate of our own agency.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub(super) struct Gate {
    state: GateState,
    /// Whether the catalogue was known to be complete before a peer presented a newer head.
    was_open: bool,
    /// Peers that have reported their heads since the gate closed.
    pub(super) answered: BTreeSet<NodeId>,
    /// The agencies that have certified those peers.
    pub(super) answered_members: BTreeSet<AgencyId>,
    /// The agencies of the known nodes, which matter in an open federation.
    pub(super) expected: BTreeSet<AgencyId>,
    /// Whether the data is known to be an old copy, although no newer head is known.
    has_gone_back: bool,
    /// Whether a person has decided to continue without more answers.
    pub(super) is_risk_accepted: bool,
    /// Whether the driver has a backup's records, which it publishes once the gate is open.
    has_backup: bool,
    /// Peers with an outstanding request for their heads.
    requested_from: BTreeSet<NodeId>,
    /// Peers whose summaries have shown a newer head, and that have not reported their heads since.
    awaited: BTreeSet<NodeId>,
    /// When the first answer came that was enough, or the last one while they are too few.
    first_answer_at: Option<Timestamp>,
    /// The newest head beyond ours that each peer has reported as the one that it holds.
    offered: BTreeMap<NodeId, Position>,
    /// How many such offers have restarted the patience.
    offers: usize,
    /// When some of our own records were last recovered, or newly offered.
    progressed_at: Option<Timestamp>,
    /// When the timeouts were last extended for sleep.
    woke_at: Option<Timestamp>,
    /// When to retry the peers that did not respond.
    retry_at: Option<Timestamp>,
    /// The newest position of our own agency that a peer has presented.
    newest: Position,
    /// Our own records that recovery has removed, and that may need to be republished.
    salvaged: BTreeMap<EntityId, Record>,
    salvaged_bytes: usize,
    /// Whether our own agency has forked, which requires a new epoch.
    has_forked: bool,
}

impl Gate {
    fn new(state: GateState) -> Self {
        Self {
            state,
            was_open: state == GateState::Open,
            answered: BTreeSet::new(),
            answered_members: BTreeSet::new(),
            expected: BTreeSet::new(),
            has_gone_back: false,
            is_risk_accepted: false,
            has_backup: false,
            requested_from: BTreeSet::new(),
            awaited: BTreeSet::new(),
            first_answer_at: None,
            offered: BTreeMap::new(),
            offers: 0,
            progressed_at: None,
            woke_at: None,
            retry_at: None,
            newest: Position::START,
            salvaged: BTreeMap::new(),
            salvaged_bytes: 0,
            has_forked: false,
        }
    }

    pub(super) fn open() -> Self {
        Self::new(GateState::Open)
    }

    pub(super) fn recovering() -> Self {
        Self::new(GateState::Recovering)
    }

    pub(super) fn state(&self) -> GateState {
        self.state
    }

    pub(super) fn is_open(&self) -> bool {
        self.state == GateState::Open
    }

    pub(super) fn is_recovering(&self) -> bool {
        self.state == GateState::Recovering
    }

    pub(super) fn has_answer(&self) -> bool {
        self.first_answer_at.is_some()
    }

    /// Returns whether the node knows that it has lost data, and nobody has accepted the risk.
    pub(super) fn needs_two_answers(&self) -> bool {
        (self.is_recovering() || self.has_gone_back) && !self.is_risk_accepted
    }

    /// Returns whether the catalogue has been known to be complete since the node started. If so,
    /// any newer head was signed elsewhere.
    pub(super) fn was_open(&self) -> bool {
        self.was_open
    }

    /// Extends the timeouts by the time for which the machine slept past `due`. Several inputs may
    /// arrive before the overdue wake-up, and only the first one counts.
    fn extend_timeouts(&mut self, due: Timestamp, now: Timestamp) {
        let asleep_since = self.woke_at.map_or(due, |woke_at| woke_at.max(due));
        let time_asleep = now.since(asleep_since);
        if time_asleep < ASLEEP {
            return;
        }

        self.woke_at = Some(now);
        let timeout_starts = [&mut self.first_answer_at, &mut self.progressed_at];
        for started_at in timeout_starts.into_iter().flatten() {
            *started_at = started_at.after(time_asleep).min(now);
        }
    }

    fn forget(&mut self, peer: NodeId) {
        self.requested_from.remove(&peer);
    }
}

impl<S: Store> Replica<S> {
    /// Closes the gate until a peer has confirmed that our agency has signed nothing newer than the
    /// held head. Call it when a node that knows other nodes restarts, because its data may be a
    /// restored backup.
    pub fn confirm(&mut self) {
        if self.has(Sabotage::SkipGate) {
            return;
        }
        if let Some(own) = self.own.as_mut().filter(|own| own.gate.is_open()) {
            own.gate = Gate::new(GateState::Confirming);
        }
    }

    /// Makes a pending confirmation need as many answers as a recovery. Call it after
    /// [`Self::confirm`], if the data is known to be an old copy.
    #[doc(hidden)]
    pub fn note_old_copy(&mut self) {
        if let Some(own) = self.own.as_mut().filter(|own| !own.gate.is_open()) {
            own.gate.has_gone_back = true;
        }
    }

    /// Recovers the catalogue after a restore. Call it at every start, before the first input, until
    /// the backup's records have been published.
    ///
    /// If the peers that answer have nothing, the gate opens with an empty catalogue.
    #[doc(hidden)]
    pub fn recover_from_backup(&mut self) {
        if let Some(own) = &mut self.own {
            own.gate = Gate { has_backup: true, ..Gate::recovering() };
        }
    }

    /// Returns whether the gate is open.
    #[cfg(feature = "sim")]
    pub(crate) fn may_sign(&self) -> bool {
        self.own.as_ref().is_some_and(|own| own.gate.is_open())
    }

    /// Ends a wait for confirmation that no peer is expected to give. It does not end a recovery.
    ///
    /// The epoch stays the same, so a peer that turns up with a newer head still starts a recovery.
    #[doc(hidden)]
    pub fn skip_confirmation(&mut self) {
        if let Some(own) = &mut self.own
            && own.gate.state == GateState::Confirming
        {
            own.gate = Gate { has_forked: own.gate.has_forked, ..Gate::open() };
        }
    }

    /// Opens the gate and starts a new epoch, without waiting for recovery or confirmation. Does
    /// nothing if the gate is open.
    ///
    /// Earlier records that no peer holds are lost, and the next head supersedes those that peers
    /// still hold.
    pub fn begin_anew(&mut self) -> Result<(), S::Error> {
        let Some(own) = self.own.as_mut().filter(|own| !own.gate.is_open()) else { return Ok(()) };
        let newest = own.gate.newest;
        own.gate = Gate::open();
        let agency = own.signer.agency();
        self.begin_epoch(agency, newest)?;

        let reserved = self.store.high_water()?.reserved;
        if let Some(own) = &mut self.own {
            own.rescue = Rescue::after(reserved);
        }
        Ok(())
    }

    /// Returns the progress of recovery, or `None` if the gate is open or the replica has no
    /// agency.
    pub fn recovery(&self) -> Option<Recovery> {
        let own = self.own.as_ref().filter(|own| !own.gate.is_open())?;
        let catalogue = self.catalogues.get(&own.signer.agency())?;
        let published = self.store.high_water().map_or(Position::START, |mark| mark.published);
        let newest_head = catalogue.claimed.as_ref().or(catalogue.head.as_ref());
        // A head from before the last publication does not show how many records there should be.
        let target_head = newest_head.filter(|head| head.position() >= published);
        Some(Recovery {
            state: own.gate.state,
            answers: own.gate.answered.len(),
            held: catalogue.held_position(),
            newest: own.gate.newest.max(published),
            records: catalogue.live_count,
            records_wanted: target_head.map(|head| head.commitment().live_count),
        })
    }

    /// Extends the gate's timeouts if the clock has jumped far past the requested wake-up time. The
    /// machine was probably asleep, so peers had no chance to respond.
    pub(super) fn compensate_for_sleep(&mut self) {
        if !self.is_gate_closed() {
            return;
        }
        let due = self.wake_at();
        if let Some(own) = &mut self.own {
            own.gate.extend_timeouts(due, self.now);
        }
    }

    /// Returns whether this node publishes for an agency, and may not sign at the moment.
    pub(super) fn is_gate_closed(&self) -> bool {
        self.own.as_ref().is_some_and(|own| !own.gate.is_open())
    }

    /// Returns whether our own catalogue is behind a head that was signed earlier.
    pub fn is_recovering(&self) -> bool {
        self.own.as_ref().is_some_and(|own| own.gate.is_recovering())
    }

    /// Requests a peer's heads for our own agency, if the gate is closed.
    pub(super) fn request_own_head(&mut self, peer: NodeId) {
        let Some(own) = self.own.as_mut().filter(|own| !own.gate.is_open()) else { return };
        let agency = own.signer.agency();
        if own.gate.requested_from.insert(peer) {
            self.send_request(peer, Purpose::OwnHead, Request::Heads { agencies: vec![agency] });
        }
    }

    /// Delays the confirmation until a peer has reported its heads, if its summary shows that our agency
    /// has signed beyond the held head. A summary is not signed, so the delay is limited.
    pub(super) fn await_if_newer_own(
        &mut self,
        peer: NodeId,
        agency: &AgencyId,
        shown_position: Position,
    ) {
        let Some(own) = self.own.as_mut().filter(|own| own.signer.agency() == *agency) else {
            return;
        };
        let held_head = self.catalogues.held_head(agency);
        let is_newer = held_head.is_none_or(|held| shown_position > held.position());
        if is_newer && own.gate.state == GateState::Confirming {
            own.gate.awaited.insert(peer);
            own.gate.answered.remove(&peer);
            self.request_own_head(peer);
        }
    }

    /// Retries the peers that have not reported their heads, if the retry is due.
    pub(super) fn retry_own_head(&mut self) {
        let now = self.now;
        let Some(own) = self.own.as_mut().filter(|own| !own.gate.is_open()) else { return };
        let is_due = own.gate.retry_at.take_if(|retry_at| *retry_at <= now).is_some();
        if !is_due {
            return;
        }

        let answered = &own.gate.answered;
        let silent: Vec<NodeId> =
            self.peers.keys().filter(|peer| !answered.contains(peer)).copied().collect();
        for peer in silent {
            self.request_own_head(peer);
        }
    }

    /// Handles a peer's heads for our own agency.
    pub(super) fn on_own_head(&mut self, peer: NodeId, heads: Vec<AgencyHead>) {
        let own_agency = self.own_agency();
        let is_own_head = |entry: &AgencyHead| {
            Head::decode(entry.head.clone()).is_ok_and(|head| Some(head.agency()) == own_agency)
        };
        if !heads.iter().all(is_own_head) {
            self.blame(peer, "another agency's head than the one asked for");
            return;
        }

        let are_valid = self.on_heads(peer, heads).is_some();
        if are_valid {
            self.note_answer(peer);
        }

        // The peer may show only a thief's head, which starts no recovery.
        if self.is_gate_closed()
            && let Some(agency) = own_agency
            && let Some(position) = self.missed_retirement()
        {
            self.recover_if_own(agency, position);
        }
    }

    /// Records a peer's answer. The timeouts begin with the answer that is enough.
    fn note_answer(&mut self, peer: NodeId) {
        let now = self.now;
        let had_enough = self.has_enough_answers();
        let Some(Own { gate, .. }) = &mut self.own else { return };

        gate.forget(peer);
        gate.awaited.remove(&peer);
        gate.answered.insert(peer);
        if !had_enough || gate.first_answer_at.is_none() {
            gate.first_answer_at = Some(now);
        }
    }

    /// Records the head that a peer holds, from any of its responses. A peer that offers more of our
    /// own catalogue than before gets the whole patience to deliver it.
    pub(super) fn note_offer(&mut self, peer: NodeId, offer: &Head) {
        if self.own_agency() != Some(offer.agency()) {
            return;
        }
        let now = self.now;
        let is_beyond_held = self.own_head().is_none_or(|held| offer.rank() > held.rank());
        let Some(Own { gate, .. }) = &mut self.own else { return };
        if gate.is_open() || gate.offers >= OFFERS_MAX {
            return;
        }

        let is_beyond_last_offer =
            gate.offered.get(&peer).is_none_or(|last| offer.position() > *last);
        if is_beyond_held && is_beyond_last_offer {
            gate.offered.insert(peer, offer.position());
            gate.offers += 1;
            gate.progressed_at = Some(now);
        }
    }

    /// Forgets what a disconnected peer has offered, so that it gets the whole patience if it returns.
    pub(super) fn forget_offer(&mut self, peer: NodeId) {
        if let Some(own) = &mut self.own {
            own.gate.offered.remove(&peer);
        }
    }

    /// Schedules a retry after a request for our own heads has failed or the peer has disconnected.
    pub(super) fn on_own_head_failed(&mut self, peer: NodeId) {
        let retry_at = self.now.after(self.chance.jittered(RECONCILE_RETRY));
        if let Some(own) = self.own.as_mut().filter(|own| !own.gate.is_open()) {
            own.gate.forget(peer);
            own.gate.retry_at =
                Some(own.gate.retry_at.map_or(retry_at, |planned| planned.min(retry_at)));
        }
    }

    /// Starts recovery if `agency`, for which a peer has presented a newer head, is our own. That
    /// head was signed before our data was lost, or by another node with our key.
    pub(super) fn recover_if_own(&mut self, agency: AgencyId, newest: Position) {
        if self.has(Sabotage::SkipGate) {
            return;
        }
        let Some(own) = self.own.as_mut().filter(|own| own.signer.agency() == agency) else {
            return;
        };
        own.gate.newest = own.gate.newest.max(newest);
        if own.gate.is_recovering() {
            return;
        }

        own.gate.state = GateState::Recovering;
        let position = own.gate.newest;
        self.outputs.push(Output::Event(Event::Recovering { position }));
        for peer in self.peer_ids() {
            self.request_own_head(peer);
        }
    }

    /// Records a fork if `agency` is our own. Its next head will be in a new epoch, which resolves
    /// the fork.
    pub(super) fn note_fork_if_own(&mut self, agency: AgencyId) {
        if let Some(own) = self.own.as_mut().filter(|own| own.signer.agency() == agency) {
            own.gate.has_forked = true;
        }
    }

    /// Saves our own records that `batch` removes during recovery, unless it supersedes them.
    pub(super) fn salvage(&mut self, batch: &Batch) -> Result<(), S::Error> {
        let order = self.record_order();
        let Some(own) = self.own.as_mut() else { return Ok(()) };
        let agency = own.signer.agency();
        if batch.catalogue.id() != agency || !own.gate.is_recovering() {
            return Ok(());
        }

        own.gate.progressed_at = Some(self.now);
        let added_by_entity: BTreeMap<EntityId, &Record> =
            batch.put.iter().map(|(record, _)| (record.entity(), record)).collect();
        for position in &batch.remove {
            let Some(record) = self.store.record(&agency, *position)? else { continue };
            let replacement = added_by_entity.get(&record.entity());
            let is_superseded =
                replacement.is_some_and(|replacement| !order.is_later(&record, replacement));
            // A peer sent this record, and a higher head lacks it, so it may be a thief's.
            let may_be_forged =
                record.key_index() < own.signer.key_index && *position > own.stored_through;
            if is_superseded || may_be_forged {
                continue;
            }

            own.gate.salvaged_bytes += record.bytes().len();
            if own.gate.salvaged_bytes > SALVAGE_BYTES_MAX {
                continue;
            }
            order.keep_later(&mut own.gate.salvaged, record);
        }
        Ok(())
    }

    /// Returns when the gate must next be checked.
    pub(super) fn next_gate_check_at(&self) -> Option<Timestamp> {
        let gate = &self.own.as_ref()?.gate;
        if gate.is_open() {
            return None;
        }

        let settled_at = gate.first_answer_at.map(|answered_at| answered_at.after(RECOVERY_SETTLE));
        let timeout_at =
            gate.last_progress().map(|progress_at| progress_at.after(RECOVERY_PATIENCE));
        let future_deadlines =
            [settled_at, timeout_at].into_iter().flatten().filter(|deadline| *deadline > self.now);
        future_deadlines.chain(gate.retry_at).min()
    }

    /// Opens the gate once enough peers have responded and all obtainable records have arrived.
    pub(super) fn check_gate(&mut self) -> Result<(), S::Error> {
        self.mark_recovered_head()?;
        self.note_answering_members();
        if self.is_paused() {
            return Ok(());
        }

        let Some(own) = self.own.as_ref() else { return Ok(()) };
        let gate = &own.gate;
        let agency = own.signer.agency();
        match gate.state {
            // Only a new epoch supersedes both branches of a fork.
            GateState::Open if gate.has_forked => {
                let previous_gate = self.replace_gate(Gate::open());
                self.begin_epoch(agency, previous_gate.newest)
            }
            GateState::Confirming if self.is_confirmed(gate) => {
                let has_forked = gate.has_forked;
                self.replace_gate(Gate { has_forked, ..Gate::open() });
                self.heartbeat_if_due()
            }
            GateState::Recovering
                if self.has_heard_enough_peers(gate) && self.is_recovered()? =>
            {
                self.finish_recovery(agency)
            }
            GateState::Open | GateState::Confirming | GateState::Recovering => Ok(()),
        }
    }

    /// Returns whether the peers have confirmed that our agency has signed nothing newer.
    fn is_confirmed(&self, gate: &Gate) -> bool {
        if !gate.has_answer() || !self.has_enough_answers() {
            return false;
        }

        let have_all_answered = self.peers.keys().all(|peer| gate.answered.contains(peer));
        // An awaited peer has shown a newer head in its summaries, but has not sent it yet.
        let awaits_newer_head =
            !gate.awaited.is_empty() && !gate.has_waited(RECOVERY_PATIENCE, self.now);
        (gate.is_settled(self.now) || have_all_answered) && !awaits_newer_head
    }

    /// Returns whether a recovery need not wait for further peers to answer.
    fn has_heard_enough_peers(&self, gate: &Gate) -> bool {
        gate.has_answer() && self.has_enough_answers() && gate.is_settled(self.now)
    }

    /// Returns whether a recovery has all the records that it can get.
    fn is_recovered(&self) -> Result<bool, S::Error> {
        let Some(own) = &self.own else { return Ok(false) };
        let Some(catalogue) = self.own_catalogue() else { return Ok(false) };
        let Some(head) = &catalogue.head else {
            return Ok(self.is_recovered_without_head(own, catalogue));
        };

        let has_all_records = catalogue.claimed.is_none()
            && catalogue.is_checked()
            && head.position() >= self.store.high_water()?.published
            && self.missed_retirement().is_none();
        Ok(catalogue.fulfils(head) && (has_all_records || own.gate.has_timed_out(self.now)))
    }

    /// Returns whether a recovery may end although it has completed no head.
    fn is_recovered_without_head(&self, own: &Own, catalogue: &Catalogue) -> bool {
        let is_partly_fetched = catalogue.bytes > 0;
        if is_partly_fetched {
            return false;
        }
        // The peers may have our records only in a thief's catalogue.
        if own.rescue.has_records() {
            return own.gate.has_timed_out(self.now);
        }

        // The peers have been restored too. They would also show nothing to a non-member.
        let may_rely_on_backup = own.gate.has_backup && self.belongs();
        let have_peers_nothing = catalogue.claimed.is_none() && !self.is_rescuing();
        may_rely_on_backup && have_peers_nothing && own.gate.has_waited(RECOVERY_SETTLE, self.now)
    }

    /// Raises the published mark to a head that recovery has fetched.
    fn mark_recovered_head(&mut self) -> Result<(), S::Error> {
        if !self.is_recovering() {
            return Ok(());
        }
        let held_position = self.own_position();
        let high_water = self.store.high_water()?;
        // A published mark beyond the reserved one tells the next start that recovery has not ended.
        if held_position > high_water.reserved.max(high_water.published) {
            self.store.set_high_water(HighWater { published: held_position, ..high_water })?;
        }
        Ok(())
    }

    /// Ends recovery: starts a new epoch and republishes the records that only this node had.
    pub(super) fn finish_recovery(&mut self, agency: AgencyId) -> Result<(), S::Error> {
        let had_unfetched_head = self.catalogues.claimed_head(&agency).is_some();
        if had_unfetched_head && let Some(catalogue) = self.catalogues.change(&agency) {
            catalogue.claimed = None;
            self.fetches.remove(&agency);
        }

        let closed_gate = self.replace_gate(Gate::open());
        self.resume_from_held_head();
        self.begin_epoch(agency, closed_gate.newest)?;
        let restated = self.republish_salvaged(agency, closed_gate.salvaged)?;

        if restated == 0 && had_unfetched_head {
            // No peer has the records of the claimed head. Supersede it with a head in the new
            // epoch, or peers would keep presenting it.
            self.heartbeat()?;
        }
        self.heartbeat_if_due()?;

        let position = self.own_position();
        self.outputs.push(Output::Event(Event::Recovered { position, restated }));
        Ok(())
    }

    /// Records the head at which recovery has ended, and whether a thief could have signed it.
    fn resume_from_held_head(&mut self) {
        let held_position = self.own_position();
        let may_be_forged = self.own_head().is_some_and(|head| self.may_be_forged_head(head));
        if let Some(own) = &mut self.own {
            let has_fetched = own.rescue.resume_at(held_position);
            own.has_doubtful_records |= has_fetched && may_be_forged;
            own.stored_through = held_position;
        }
    }

    /// Republishes the salvaged and rescued records that nothing supersedes. Returns their number.
    fn republish_salvaged(
        &mut self,
        agency: AgencyId,
        mut records: BTreeMap<EntityId, Record>,
    ) -> Result<usize, S::Error> {
        let order = self.record_order();
        for rescued in self.take_rescued().into_values() {
            order.keep_later(&mut records, rescued);
        }
        let statements = self.statements_to_republish(&agency, records)?;
        if statements.is_empty() { Ok(0) } else { self.republish(statements) }
    }

    /// Retires the signing key at the held head, and switches to another in a new epoch.
    pub(super) fn renew_signer(
        &mut self,
        agency: AgencyId,
        signer: Signer,
    ) -> Result<(), S::Error> {
        let held_position = self.own_position();
        let held_id = self.own_head().map_or(HeadId::NONE, Head::id);
        let retirement = Retirement::new(held_position, held_id);

        if let Some(own) = &mut self.own {
            own.retired.insert(own.signer.key_index, retirement);
            own.rescue = Rescue::after(held_position);
            own.stored_through = held_position;
            own.signer = signer;
            own.gate = Gate::open();
            own.is_key_used_up = false;
        }
        self.begin_epoch(agency, Position::START)
    }

    fn replace_gate(&mut self, gate: Gate) -> Gate {
        let have_all_answered = self.have_all_members_answered();
        let Some(own) = &mut self.own else { return gate };
        if !own.gate.is_open() {
            own.has_heard_all_members = own.gate.has_answer() && have_all_answered;
        }
        core::mem::replace(&mut own.gate, gate)
    }

    /// Starts a new epoch, well beyond every position that may have been used.
    pub(super) fn begin_epoch(
        &mut self,
        agency: AgencyId,
        newest: Position,
    ) -> Result<(), S::Error> {
        let high_water = self.store.high_water()?;
        let cursor =
            self.catalogues.get(&agency).map_or(Position::START, |catalogue| catalogue.cursor);
        let used_positions = [high_water.reserved, high_water.published, cursor, newest];
        let last_epoch = used_positions.iter().map(|position| position.epoch).max().unwrap_or(0);
        let last_seq = used_positions.iter().map(|position| position.seq).max().unwrap_or(0);

        let reserved = Position {
            epoch: last_epoch.saturating_add(1),
            seq: last_seq.saturating_add(EPOCH_GAP),
        };
        self.store.set_high_water(HighWater { reserved, ..high_water })
    }
}

impl Gate {
    /// Returns the time of the last progress, from which [`RECOVERY_PATIENCE`] is measured.
    fn last_progress(&self) -> Option<Timestamp> {
        self.first_answer_at.max(self.progressed_at)
    }

    fn has_timed_out(&self, now: Timestamp) -> bool {
        self.last_progress().is_some_and(|progress_at| progress_at.after(RECOVERY_PATIENCE) <= now)
    }

    /// Returns whether `wait` has passed since the first answer.
    fn has_waited(&self, wait: Duration, now: Timestamp) -> bool {
        self.first_answer_at.is_some_and(|answered_at| answered_at.after(wait) <= now)
    }

    /// Returns whether so many peers have answered, or so long ago, that the rest are not awaited.
    fn is_settled(&self, now: Timestamp) -> bool {
        self.answered.len() >= RECOVERY_ANSWERS || self.has_waited(RECOVERY_SETTLE, now)
    }
}
