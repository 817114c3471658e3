//! Reconciliation (anti-entropy) with a peer: compare one digest of all heads, then exchange only
//! the differences.
//!
//! A round pulls in one direction. A peer whose root differs starts its own round, which ends at
//! the bucket comparison if this node is merely behind.

use std::collections::BTreeSet;

use super::heads::{Channel, Judgement, encode_heads};
use super::prefetch::Prefetch;
use super::rescue::ShownHead;
use super::{Event, Output, Replica, Sabotage};
use crate::catalogue::Catalogue;
use crate::federation::Admittance;
use crate::fork::Fork;
use crate::head::{Head, Rank};
use crate::id::{AgencyId, NodeId, first_eight, hash};
use crate::limits::{
    AGENCIES_PER_MESSAGE_MAX, BUCKET_STEPS_BACK_MAX, PROMISES_PER_ROUND_MAX,
    RECONCILE_INTERVAL_MIN, RECONCILE_RETRY,
};
use crate::record::Position;
use crate::store::Store;
use crate::time::Timestamp;
use crate::wire::membership::Answer;
use crate::wire::{AgencyHead, BUCKETS, Request, Response, Summary};

/// The purpose of a request in flight.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    /// Comparing the digests of known heads.
    Status,
    /// The summaries of the buckets that differ.
    Summaries,
    /// Signed heads.
    Heads,
    /// A page of changes whose head we have not seen.
    Prefetch(Prefetch),
    /// The peer's heads for our own agency.
    OwnHead,
    /// The peer's records of our own agency, from a catalogue that we do not follow.
    Rescue {
        /// The position after which they start.
        after: Position,
        /// The head that the peer has shown.
        shown: ShownHead,
    },
    /// A membership request.
    Membership,
    /// A step in fetching one agency's catalogue.
    Catalogue(AgencyId, Step),
}

/// A step in fetching or repairing a catalogue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Step {
    /// A page of changes.
    Page {
        /// The position after which it starts.
        after: Position,
    },
    /// The positions of its records.
    Map,
    /// Individual records.
    Records,
}

/// The request that a peer's summary of one agency calls for.
#[derive(Debug, Clone, Copy)]
enum FollowUp {
    RequestHeads,
    Prefetch(Prefetch),
}

impl<S: Store> Replica<S> {
    pub(super) fn connected(&mut self, peer: NodeId) {
        self.peers.entry(peer).or_default();
        if self.must_greet(&peer) {
            self.greet(peer);
            return;
        }
        self.request_own_head(peer);
        self.begin_round(peer);
    }

    pub(super) fn disconnected(&mut self, peer: NodeId) {
        let sent_to_peer = self.pending.iter().filter(|(_, (to, _))| *to == peer);
        let lost: Vec<u64> = sent_to_peer.map(|(id, _)| *id).collect();
        for id in lost {
            self.on_failure(id, false);
        }
        self.peers.remove(&peer);
        self.fetches.remove_peer(peer);
        self.forget_offer(peer);
    }

    /// Starts a round with a peer, or schedules one if the last was too recent.
    pub(super) fn begin_round(&mut self, peer: NodeId) {
        let root = self.known();
        let now = self.now;
        let Some(state) = self.peers.get_mut(&peer) else { return };
        let earliest = state.last_round.map_or(now, |last| last.after(RECONCILE_INTERVAL_MIN));
        if earliest > now {
            self.plan_round(peer, earliest);
            return;
        }
        state.last_round = Some(now);
        state.round_at = None;

        if self.must_greet(&peer) {
            self.greet(peer);
            return;
        }
        self.compare_acts(peer);
        self.send_request(peer, Purpose::Status, Request::Status { root });
    }

    pub(super) fn send_request(&mut self, to: NodeId, purpose: Purpose, request: Request) -> u64 {
        self.next_request += 1;
        let id = self.next_request;
        self.pending.insert(id, (to, purpose));
        if let Some(peer) = self.peers.get_mut(&to) {
            peer.in_flight += 1;
        }
        self.outputs.push(Output::Request { to, id, request });
        id
    }

    /// Returns whether a response to this request would still be read.
    #[cfg(feature = "sim")]
    pub(crate) fn awaits_response(&self, id: u64) -> bool {
        self.pending.contains_key(&id)
    }

    fn settled(&mut self, id: u64) -> Option<(NodeId, Purpose)> {
        let (peer, purpose) = self.pending.remove(&id)?;
        if let Some(state) = self.peers.get_mut(&peer) {
            state.in_flight = state.in_flight.saturating_sub(1);
        }
        if let Purpose::Catalogue(agency, _) = &purpose {
            self.fetches.settled(agency, id);
        }
        Some((peer, purpose))
    }

    pub(super) fn on_failure(&mut self, id: u64, malformed: bool) {
        let Some((peer, purpose)) = self.settled(id) else { return };
        if malformed {
            self.blame(peer, "an answer that cannot be read");
        }

        match purpose {
            Purpose::Catalogue(agency, _) => self.back_off(agency),
            Purpose::OwnHead => self.on_own_head_failed(peer),
            Purpose::Membership => self.greet_again(peer),
            // A head may get through where a page does not.
            Purpose::Prefetch(_) => {
                self.peers.entry(peer).and_modify(|state| state.requests_heads_next = true);
            }
            Purpose::Status | Purpose::Summaries | Purpose::Heads | Purpose::Rescue { .. } => {}
        }

        let at = self.now.after(self.chance.jittered(RECONCILE_RETRY));
        self.plan_round(peer, at);
    }

    /// Schedules a round with a peer for `at`, unless an earlier one is scheduled.
    pub(super) fn plan_round(&mut self, peer: NodeId, at: Timestamp) {
        if let Some(state) = self.peers.get_mut(&peer) {
            state.round_at = Some(state.round_at.map_or(at, |planned| planned.min(at)));
        }
    }

    /// Starts a round with every peer. If gossip failed to bring us a change, they may lack it too.
    pub(super) fn begin_rounds(&mut self) {
        for peer in self.peer_ids() {
            self.begin_round(peer);
        }
    }

    /// Returns whether a request was sent for a repair that has been dropped, as by a key change. Its
    /// response would not fit a later repair, and would get an honest peer blamed.
    fn is_for_ended_repair(&self, id: u64) -> bool {
        match self.pending.get(&id) {
            Some((_, Purpose::Catalogue(agency, Step::Map | Step::Records))) => {
                !self.fetches.awaits(agency, id)
            }
            _ => false,
        }
    }

    pub(super) fn on_response(&mut self, id: u64, response: Response) -> Result<(), S::Error> {
        let is_outdated = self.is_for_ended_repair(id);
        let Some((peer, purpose)) = self.settled(id) else { return Ok(()) };
        if is_outdated {
            return Ok(());
        }

        match (purpose, response) {
            (Purpose::Status, Response::Same) => {
                let event = Event::Reconciled { peer, same: true, knows_own: true };
                self.outputs.push(Output::Event(event));
            }
            (Purpose::Status, Response::Buckets(theirs)) => self.compare_buckets(peer, &theirs),
            (Purpose::Status | Purpose::Summaries, Response::Summaries(theirs)) => {
                let has_bucket = purpose == Purpose::Summaries
                    && self.peers.get(&peer).is_some_and(|state| state.has_own_bucket);
                let knows_own = has_bucket || self.has_newest_own(&theirs);
                let event = Event::Reconciled { peer, same: false, knows_own };
                self.outputs.push(Output::Event(event));
                self.compare_summaries(peer, &theirs);
            }
            (Purpose::Heads, Response::Heads(heads)) => {
                if let Some(answered) = self.on_heads(peer, heads) {
                    self.request_remaining_heads(peer, &answered);
                }
            }
            (Purpose::Prefetch(prefetch), Response::Page(page)) => {
                self.on_prefetched_page(peer, prefetch, page)?;
            }
            (Purpose::OwnHead, Response::Heads(heads)) => self.on_own_head(peer, heads),
            (Purpose::Catalogue(agency, Step::Page { after }), Response::Page(page)) => {
                self.on_page(peer, (agency, after), page)?;
            }
            (Purpose::Catalogue(agency, Step::Map), Response::Map { head, positions, more }) => {
                self.on_map(peer, agency, head, (positions, more))?;
            }
            (Purpose::Catalogue(agency, Step::Records), Response::Records { head, records }) => {
                self.on_repair_records(peer, agency, &head, records)?;
            }
            (Purpose::Membership, Response::Membership(answer)) => {
                self.on_membership(peer, answer)?;
            }
            (Purpose::Rescue { after, shown }, Response::Page(page)) => {
                self.on_rescued_page(peer, (after, shown), page);
            }
            (purpose, Response::NotReady | Response::Membership(Answer::Denied)) => {
                self.on_declined(peer, purpose);
            }
            _ => self.blame(peer, "an answer to another question"),
        }
        Ok(())
    }

    /// Handles a peer that declined a request, because we exceeded its budget, it lacks the data,
    /// or it does not consider us a member.
    fn on_declined(&mut self, peer: NodeId, purpose: Purpose) {
        match purpose {
            Purpose::Catalogue(agency, _) => self.back_off(agency),
            Purpose::OwnHead => self.on_own_head_failed(peer),
            Purpose::Membership => self.greet_again(peer),
            Purpose::Prefetch(prefetch) => self.fall_back_to_heads(peer, Some(prefetch.agency)),
            // The next round retries.
            Purpose::Status | Purpose::Summaries | Purpose::Heads | Purpose::Rescue { .. } => {}
        }
    }

    fn compare_buckets(&mut self, peer: NodeId, theirs: &[[u8; 8]]) {
        let own = self.own_agency().map(|own| *own.as_bytes());
        let mut buckets = Vec::new();
        let mut knows_own = own.is_some();
        let mut same = true;
        let digests = self.buckets().into_iter().zip(theirs);
        for ((bucket, held), (ours, theirs)) in (0..=u8::MAX).zip(self.by_bucket()).zip(digests) {
            if ours == *theirs {
                continue;
            }

            let heads: Vec<_> = held.iter().map(|catalogue| self.digest_input(catalogue)).collect();
            // A peer's heads for our own agency matter even if they are old.
            let is_own = own.is_some_and(|[first, ..]| first == bucket);
            knows_own = knows_own && !is_own;
            same = false;
            if is_own || !self.is_earlier_bucket(&held, heads, *theirs) {
                buckets.push(bucket);
            }
        }

        if let Some(state) = self.peers.get_mut(&peer) {
            state.has_own_bucket = knows_own;
        }
        if !buckets.is_empty() {
            self.send_request(peer, Purpose::Summaries, Request::Summaries { buckets });
        } else if !same {
            self.outputs.push(Output::Event(Event::Reconciled { peer, same, knows_own }));
        }
    }

    /// Returns whether a peer's bucket equals ours without the most recent heads. If so, the peer
    /// has no head that we have not seen, and its summaries would add nothing.
    fn is_earlier_bucket(
        &self,
        held: &[&Catalogue],
        mut heads: Vec<Vec<u8>>,
        theirs: [u8; 8],
    ) -> bool {
        // While a fetch is pending, summaries show which peers are sources.
        if held.iter().any(|held| held.claimed.is_some()) {
            return false;
        }

        let mut replacements = Vec::new();
        for (index, catalogue) in held.iter().enumerate() {
            if !matches!(self.admittance(&catalogue.id()), Admittance::Full) {
                continue;
            }
            // Each former head is paired with the head that replaced it, newest first.
            let former = self.former.get(&catalogue.id()).into_iter().flatten().rev();
            let successors = catalogue.head.iter().chain(former.clone());
            for (head, successor) in former.zip(successors).take(BUCKET_STEPS_BACK_MAX) {
                replacements.push((successor.commitment().issued_at, index, head));
            }
        }

        // Undo the latest replacements one by one, and compare the digest after each.
        replacements.sort_by_key(|(replaced_at, ..)| core::cmp::Reverse(*replaced_at));
        for (_, index, head) in replacements.into_iter().take(BUCKET_STEPS_BACK_MAX) {
            if let Some(known) = heads.get_mut(index) {
                *known = encode_heads(&head.agency(), [Some(head), None, None]);
            }
            if digest(&heads) == theirs {
                return true;
            }
        }
        false
    }

    /// Returns whether these summaries include our own agency's newest head.
    fn has_newest_own(&self, theirs: &[Summary]) -> bool {
        let own = self.own_agency().and_then(|own| self.catalogues.get(&own));
        let newest = own.and_then(|own| Some(summary(&own.id(), own.head.as_ref()?)));
        newest.is_some_and(|newest| theirs.contains(&newest))
    }

    /// Returns the digest of each bucket of known heads. A bucket is the first byte of an agency's
    /// id.
    pub(super) fn buckets(&self) -> Vec<[u8; 8]> {
        let bucket_digest = |bucket: &Vec<&Catalogue>| {
            let heads: Vec<_> =
                bucket.iter().map(|catalogue| self.digest_input(catalogue)).collect();
            digest(&heads)
        };
        let cached = &self.catalogues.digests().buckets;
        cached.get_or_init(|| self.by_bucket().iter().map(bucket_digest).collect()).clone()
    }

    fn by_bucket(&self) -> Vec<Vec<&Catalogue>> {
        let mut buckets = vec![Vec::new(); BUCKETS];
        for catalogue in self.catalogues.iter().filter(|held| self.is_compared(&held.id())) {
            let [bucket, ..] = *catalogue.id().as_bytes();
            if let Some(bucket) = buckets.get_mut(usize::from(bucket)) {
                bucket.push(catalogue);
            }
        }
        buckets
    }

    /// Requests the heads that are newer than ours, and unknown heads of the same epoch, which may
    /// prove a fork.
    fn compare_summaries(&mut self, peer: NodeId, theirs: &[Summary]) {
        let mut wanted = Vec::new();
        let mut prefetches = Vec::new();
        for shown @ Summary(agency, ..) in theirs {
            match self.compare_summary(peer, shown) {
                Some(FollowUp::RequestHeads) => wanted.push(*agency),
                Some(FollowUp::Prefetch(prefetch)) => prefetches.push(prefetch),
                None => {}
            }
        }

        let Some(state) = self.peers.get_mut(&peer) else { return };
        // Two summaries for one agency indicate a fork, and a page would not include its proof.
        let has_fork = !theirs.is_sorted_by(|Summary(agency, ..), Summary(next, ..)| agency < next);
        let skips_prefetches = core::mem::take(&mut state.requests_heads_next);
        if skips_prefetches || has_fork || prefetches.len() > PROMISES_PER_ROUND_MAX {
            wanted.extend(prefetches.drain(..).map(|prefetch| prefetch.agency));
        }

        state.wanted = wanted;
        state.prefetches = prefetches;
        self.request_heads(peer);
        self.send_prefetches(peer);
    }

    /// Processes one of a peer's summaries, and returns the request that it calls for, if any.
    fn compare_summary(&mut self, peer: NodeId, shown: &Summary) -> Option<FollowUp> {
        let Summary(agency, key_index, epoch, seq, id) = shown;
        let position = Position { epoch: *epoch, seq: *seq };
        self.rescue(peer, shown);
        self.await_if_newer_own(peer, agency, position);

        let is_admitted =
            matches!(self.admittance(agency), Admittance::Full | Admittance::Pinned(_));
        if !is_admitted && !self.has(Sabotage::AdmitByRound) {
            return None;
        }
        let Some(known) = self.catalogues.get(agency) else {
            if self.may_introduce_agency(&peer) {
                return Some(FollowUp::RequestHeads);
            }
            self.count_turned_away();
            return None;
        };

        let is_shown = |head: &Head| first_eight(head.id().as_bytes()) == **id;
        if known.claimed.as_ref().is_some_and(is_shown) {
            self.add_source(*agency, peer);
            return None;
        }

        if let Admittance::Pinned(pin) = self.admittance(agency)
            && !self.has(Sabotage::IgnorePin)
        {
            // Only the pinned head is wanted, however the heads rank.
            let has_pin = known.head.iter().chain(&known.claimed).any(|head| head == pin);
            return (is_shown(pin) && !has_pin).then_some(FollowUp::RequestHeads);
        }

        let newest = known.head.iter().chain(&known.claimed).map(Head::rank).max();
        // A head with a lower key index may belong to a chain that overrules ours.
        let is_in_later_epoch =
            |newest: Rank| newest.key_index == *key_index && newest.position.epoch > position.epoch;
        if newest.is_some_and(is_in_later_epoch) {
            return None;
        }

        let former = self.former.get(agency).into_iter().flatten();
        let forked = known.open_fork().into_iter().flat_map(Fork::heads);
        if former.chain(&known.head).chain(forked).any(is_shown) {
            return None;
        }

        let prefetch = self.plan_prefetch(known, *key_index, position);
        Some(prefetch.map_or(FollowUp::RequestHeads, FollowUp::Prefetch))
    }

    pub(super) fn request_heads(&mut self, peer: NodeId) {
        let Some(state) = self.peers.get_mut(&peer) else { return };
        let agencies: Vec<AgencyId> =
            state.wanted.iter().take(AGENCIES_PER_MESSAGE_MAX).copied().collect();
        if !agencies.is_empty() {
            self.send_request(peer, Purpose::Heads, Request::Heads { agencies });
        }
    }

    /// Processes the heads in a response. Returns their agencies, or `None` if a head was invalid.
    pub(super) fn on_heads(
        &mut self,
        peer: NodeId,
        heads: Vec<AgencyHead>,
    ) -> Option<BTreeSet<AgencyId>> {
        let mut answered = BTreeSet::new();
        let mut previous: Option<Head> = None;
        let mut has_missed_heartbeat = false;
        for AgencyHead { statements, head } in heads {
            let received = Head::decode(head).map_err(|error| error.to_string()).and_then(|head| {
                let judgement =
                    self.receive_head(peer, Channel::Answer, statements, head.clone())?;
                Ok((head, judgement))
            });
            let (head, judgement) = match received {
                Ok(received) => received,
                Err(reason) => {
                    self.blame(peer, reason);
                    return None;
                }
            };

            // A peer's first head of an agency is the one whose records it holds.
            let agency = head.agency();
            let is_first_head = answered.insert(agency);
            if is_first_head {
                self.note_offer(peer, &head);
            }

            if judgement != Judgement::Undecided {
                // Neither head of a fork need be the newest.
                if let Some(fork) = previous.as_ref().and_then(|other| Fork::between(other, &head))
                {
                    self.record_fork(fork);
                }
                previous = Some(head);
            }
            if judgement == Judgement::Newer {
                has_missed_heartbeat |= self.is_complete(&agency);
                self.mark_found_by_round(agency);
            }
        }

        // A head that needs no records starts no fetch, whose end would pass it on.
        if has_missed_heartbeat {
            self.begin_rounds();
        }
        Some(answered)
    }

    fn is_complete(&self, agency: &AgencyId) -> bool {
        self.catalogues.get(agency).is_some_and(Catalogue::is_complete)
    }

    /// Requests the heads that did not fit in the response.
    fn request_remaining_heads(&mut self, peer: NodeId, answered: &BTreeSet<AgencyId>) {
        let Some(state) = self.peers.get_mut(&peer) else { return };
        let before = state.wanted.len();
        state.wanted.retain(|agency| !answered.contains(agency));
        if state.wanted.len() == before {
            // The peer no longer has any of the requested heads.
            state.wanted.drain(..before.min(AGENCIES_PER_MESSAGE_MAX));
        }
        self.request_heads(peer);
    }
}

/// Returns the summary of a head.
pub(super) fn summary(agency: &AgencyId, head: &Head) -> Summary {
    let position = head.position();
    let id = serde_bytes::ByteArray::new(first_eight(head.id().as_bytes()));
    Summary(*agency, head.key_index(), position.epoch, position.seq, id)
}

/// Returns the digest of a bucket, from the digest input of each agency in it.
fn digest(heads: &[Vec<u8>]) -> [u8; 8] {
    if heads.is_empty() { [0; 8] } else { first_eight(&hash("dela 2 bucket", &[&heads.concat()])) }
}
