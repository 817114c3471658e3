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
use crate::head::Head;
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

/// A bucket for which a peer has another digest than we do.
struct DifferingBucket<'a> {
    index: u8,
    /// Our catalogues in it.
    catalogues: Vec<&'a Catalogue>,
    their_digest: [u8; 8],
}

/// The replacement of an agency's head by a newer one.
struct HeadChange<'a> {
    /// The place of the agency's catalogue in its bucket.
    catalogue_index: usize,
    former_head: &'a Head,
    replaced_at: Timestamp,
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
        let lost_requests: Vec<u64> = sent_to_peer.map(|(id, _)| *id).collect();
        for id in lost_requests {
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

    fn settle_request(&mut self, id: u64) -> Option<(NodeId, Purpose)> {
        let (peer, purpose) = self.pending.remove(&id)?;
        if let Some(state) = self.peers.get_mut(&peer) {
            state.in_flight = state.in_flight.saturating_sub(1);
        }
        if let Purpose::Catalogue(agency, _) = &purpose {
            self.fetches.settle_request(agency, id);
        }
        Some((peer, purpose))
    }

    pub(super) fn on_failure(&mut self, id: u64, malformed: bool) {
        let Some((peer, purpose)) = self.settle_request(id) else { return };
        if malformed {
            self.blame(peer, "an answer that cannot be read");
        }

        match purpose {
            Purpose::Catalogue(agency, _) => self.back_off(agency),
            Purpose::OwnHead => self.on_own_head_failed(peer),
            Purpose::Membership => self.greet_again(peer),
            // A head may get through where a page does not.
            Purpose::Prefetch(_) => self.request_heads_next_round(peer),
            Purpose::Status | Purpose::Summaries | Purpose::Heads | Purpose::Rescue { .. } => {}
        }

        let retry_at = self.now.after(self.chance.jittered(RECONCILE_RETRY));
        self.plan_round(peer, retry_at);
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
        let Some((peer, purpose)) = self.settle_request(id) else { return Ok(()) };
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
                let follows_buckets = purpose == Purpose::Summaries;
                self.on_summaries(peer, &theirs, follows_buckets);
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
                self.on_page(peer, agency, after, page)?;
            }
            (Purpose::Catalogue(agency, Step::Map), Response::Map { head, positions, more }) => {
                self.on_map(peer, agency, head, positions, more)?;
            }
            (Purpose::Catalogue(agency, Step::Records), Response::Records { head, records }) => {
                self.on_repair_records(peer, agency, &head, records)?;
            }
            (Purpose::Membership, Response::Membership(answer)) => {
                self.on_membership(peer, answer)?;
            }
            (Purpose::Rescue { after, shown }, Response::Page(page)) => {
                self.on_rescued_page(peer, after, shown, page);
            }
            (purpose, Response::NotReady | Response::Membership(Answer::Denied)) => {
                self.on_declined(peer, purpose);
            }
            _ => self.blame(peer, "an answer to another question"),
        }
        Ok(())
    }

    /// Reports the end of a round whose roots differed, and requests what the summaries show to be
    /// missing.
    fn on_summaries(&mut self, peer: NodeId, summaries: &[Summary], follows_buckets: bool) {
        // The summaries omit our own agency if its bucket matched.
        let has_own_bucket_matched =
            follows_buckets && self.peers.get(&peer).is_some_and(|state| state.has_own_bucket);
        let knows_own = has_own_bucket_matched || self.has_newest_own(summaries);
        self.outputs.push(Output::Event(Event::Reconciled { peer, same: false, knows_own }));
        self.compare_summaries(peer, summaries);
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

    fn compare_buckets(&mut self, peer: NodeId, their_digests: &[[u8; 8]]) {
        let own_bucket = self.own_agency().map(|agency| bucket_of(&agency));
        let differing = self.differing_buckets(their_digests);
        let knows_own =
            own_bucket.is_some_and(|own| differing.iter().all(|bucket| bucket.index != own));

        let mut wanted = Vec::new();
        for bucket in &differing {
            // A peer's heads for our own agency matter even if they are old.
            if Some(bucket.index) == own_bucket || !self.is_peer_merely_behind(bucket) {
                wanted.push(bucket.index);
            }
        }
        let same = differing.is_empty();

        if let Some(state) = self.peers.get_mut(&peer) {
            state.has_own_bucket = knows_own;
        }
        if !wanted.is_empty() {
            self.send_request(peer, Purpose::Summaries, Request::Summaries { buckets: wanted });
        } else if !same {
            self.outputs.push(Output::Event(Event::Reconciled { peer, same, knows_own }));
        }
    }

    fn differing_buckets(&self, their_digests: &[[u8; 8]]) -> Vec<DifferingBucket<'_>> {
        let our_buckets = (0..=u8::MAX).zip(self.catalogues_by_bucket());
        let digest_pairs = self.bucket_digests().into_iter().zip(their_digests.iter().copied());

        let mut differing = Vec::new();
        for ((index, catalogues), (our_digest, their_digest)) in our_buckets.zip(digest_pairs) {
            if our_digest != their_digest {
                differing.push(DifferingBucket { index, catalogues, their_digest });
            }
        }
        differing
    }

    /// Returns whether a peer's bucket equals ours without the most recent heads. If so, the peer
    /// has no head that we have not seen, and its summaries would add nothing.
    fn is_peer_merely_behind(&self, bucket: &DifferingBucket<'_>) -> bool {
        // While a fetch is pending, summaries show which peers are sources.
        if bucket.catalogues.iter().any(|catalogue| catalogue.claimed.is_some()) {
            return false;
        }

        // Undo the latest changes of head one by one, and compare the digest after each.
        let mut digest_inputs = self.digest_inputs(&bucket.catalogues);
        for change in self.latest_head_changes(&bucket.catalogues) {
            if let Some(input) = digest_inputs.get_mut(change.catalogue_index) {
                let former_head = change.former_head;
                *input = encode_heads(&former_head.agency(), [Some(former_head), None, None]);
            }
            if bucket_digest(&digest_inputs) == bucket.their_digest {
                return true;
            }
        }
        false
    }

    /// Returns the most recent changes of head among these catalogues, the newest first.
    fn latest_head_changes<'a>(&'a self, catalogues: &[&'a Catalogue]) -> Vec<HeadChange<'a>> {
        let mut changes = Vec::new();
        for (catalogue_index, catalogue) in catalogues.iter().enumerate() {
            if self.admittance(&catalogue.id()) != Admittance::Full {
                continue;
            }
            // Each former head is paired with the head that replaced it, newest first.
            let former_heads = self.former_heads_of(&catalogue.id()).rev();
            let successors = catalogue.head.iter().chain(former_heads.clone());
            for (former_head, successor) in former_heads.zip(successors).take(BUCKET_STEPS_BACK_MAX)
            {
                let replaced_at = successor.commitment().issued_at;
                changes.push(HeadChange { catalogue_index, former_head, replaced_at });
            }
        }

        changes.sort_by_key(|change| core::cmp::Reverse(change.replaced_at));
        changes.truncate(BUCKET_STEPS_BACK_MAX);
        changes
    }

    /// Returns whether these summaries include our own agency's newest head.
    fn has_newest_own(&self, theirs: &[Summary]) -> bool {
        let own = self.own_agency().and_then(|own| self.catalogues.get(&own));
        let newest = own.and_then(|own| Some(summary(&own.id(), own.head.as_ref()?)));
        newest.is_some_and(|newest| theirs.contains(&newest))
    }

    /// Returns the digest of each bucket of known heads.
    pub(super) fn bucket_digests(&self) -> Vec<[u8; 8]> {
        let digests = self.catalogues.digests().buckets.get_or_init(|| {
            let buckets = self.catalogues_by_bucket();
            buckets.iter().map(|bucket| bucket_digest(&self.digest_inputs(bucket))).collect()
        });
        digests.clone()
    }

    fn digest_inputs(&self, catalogues: &[&Catalogue]) -> Vec<Vec<u8>> {
        catalogues.iter().map(|catalogue| self.digest_input(catalogue)).collect()
    }

    fn catalogues_by_bucket(&self) -> Vec<Vec<&Catalogue>> {
        let mut buckets = vec![Vec::new(); BUCKETS];
        for catalogue in self.compared_catalogues() {
            if let Some(bucket) = buckets.get_mut(usize::from(bucket_of(&catalogue.id()))) {
                bucket.push(catalogue);
            }
        }
        buckets
    }

    /// Requests the heads that are newer than ours, and unknown heads of the same epoch, which may
    /// prove a fork.
    fn compare_summaries(&mut self, peer: NodeId, summaries: &[Summary]) {
        let mut wanted_heads = Vec::new();
        let mut prefetches = Vec::new();
        for summary in summaries {
            let Summary(agency, ..) = summary;
            match self.compare_summary(peer, summary) {
                Some(FollowUp::RequestHeads) => wanted_heads.push(*agency),
                Some(FollowUp::Prefetch(prefetch)) => prefetches.push(prefetch),
                None => {}
            }
        }

        let Some(state) = self.peers.get_mut(&peer) else { return };
        // Two summaries for one agency indicate a fork, and a page would not include its proof.
        let has_fork =
            !summaries.is_sorted_by(|Summary(agency, ..), Summary(next, ..)| agency < next);
        let skips_prefetches = core::mem::take(&mut state.requests_heads_next);
        if skips_prefetches || has_fork || prefetches.len() > PROMISES_PER_ROUND_MAX {
            wanted_heads.extend(prefetches.drain(..).map(|prefetch| prefetch.agency));
        }

        state.wanted = wanted_heads;
        state.prefetches = prefetches;
        self.request_heads(peer);
        self.send_prefetches(peer);
    }

    /// Processes one of a peer's summaries, and returns the request that it calls for, if any.
    fn compare_summary(&mut self, peer: NodeId, summary: &Summary) -> Option<FollowUp> {
        let Summary(agency, key_index, epoch, seq, _) = summary;
        let position = Position { epoch: *epoch, seq: *seq };
        self.rescue_if_own(peer, summary);
        self.await_if_newer_own(peer, agency, position);

        let is_admitted =
            matches!(self.admittance(agency), Admittance::Full | Admittance::Pinned(_));
        if !is_admitted && !self.has(Sabotage::AdmitByRound) {
            return None;
        }
        let Some(catalogue) = self.catalogues.get(agency) else {
            if self.may_introduce_agency(&peer) {
                return Some(FollowUp::RequestHeads);
            }
            self.count_turned_away();
            return None;
        };

        if catalogue.claimed.as_ref().is_some_and(|claimed| summarises(summary, claimed)) {
            self.add_source(*agency, peer);
            return None;
        }

        if let Admittance::Pinned(pin) = self.admittance(agency)
            && !self.has(Sabotage::IgnorePin)
        {
            // Only the pinned head is wanted, however the heads rank.
            let has_pin = catalogue.known_heads().any(|head| head == pin);
            return (summarises(summary, pin) && !has_pin).then_some(FollowUp::RequestHeads);
        }

        if self.is_outdated_or_seen(catalogue, summary) {
            return None;
        }
        let prefetch = self.plan_prefetch(catalogue, *key_index, position);
        Some(prefetch.map_or(FollowUp::RequestHeads, FollowUp::Prefetch))
    }

    /// Returns whether a summary is of a head from an earlier epoch, or of one that we have seen.
    fn is_outdated_or_seen(&self, catalogue: &Catalogue, summary: &Summary) -> bool {
        let Summary(agency, key_index, epoch, ..) = summary;
        // A head with a lower key index may belong to a chain that overrules ours.
        if let Some(newest) = catalogue.newest_rank()
            && newest.key_index == *key_index
            && newest.position.epoch > *epoch
        {
            return true;
        }

        let fork_heads = catalogue.open_fork().into_iter().flat_map(Fork::heads);
        let mut seen_heads = self.former_heads_of(agency).chain(&catalogue.head).chain(fork_heads);
        seen_heads.any(|head| summarises(summary, head))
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
        let mut answered_agencies = BTreeSet::new();
        let mut previous_head: Option<Head> = None;
        let mut has_missed_heartbeat = false;
        for entry in heads {
            let (head, judgement) = match self.receive_answered_head(peer, entry) {
                Ok(received) => received,
                Err(reason) => {
                    self.blame(peer, reason);
                    return None;
                }
            };

            // A peer's first head of an agency is the one whose records it holds.
            let agency = head.agency();
            let is_first_head = answered_agencies.insert(agency);
            if is_first_head {
                self.note_offer(peer, &head);
            }

            if judgement != Judgement::Undecided {
                // Neither head of a fork need be the newest.
                if let Some(previous_head) = &previous_head
                    && let Some(fork) = Fork::between(previous_head, &head)
                {
                    self.record_fork(fork);
                }
                previous_head = Some(head);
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
        Some(answered_agencies)
    }

    /// Decodes and processes one head of a response, or returns the reason for a strike.
    fn receive_answered_head(
        &mut self,
        peer: NodeId,
        entry: AgencyHead,
    ) -> Result<(Head, Judgement), String> {
        let head = Head::decode(entry.head).map_err(|error| error.to_string())?;
        let judgement = self.receive_head(peer, Channel::Answer, entry.statements, head.clone())?;
        Ok((head, judgement))
    }

    fn is_complete(&self, agency: &AgencyId) -> bool {
        self.catalogues.get(agency).is_some_and(Catalogue::is_complete)
    }

    /// Requests the heads that did not fit in the response.
    fn request_remaining_heads(&mut self, peer: NodeId, answered: &BTreeSet<AgencyId>) {
        let Some(state) = self.peers.get_mut(&peer) else { return };
        let wanted_before = state.wanted.len();
        state.wanted.retain(|agency| !answered.contains(agency));
        if state.wanted.len() == wanted_before {
            // The peer no longer has any of the requested heads.
            state.wanted.drain(..wanted_before.min(AGENCIES_PER_MESSAGE_MAX));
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

/// Returns whether a summary has the start of this head's id.
fn summarises(Summary(.., id_prefix): &Summary, head: &Head) -> bool {
    first_eight(head.id().as_bytes()) == **id_prefix
}

/// Returns an agency's bucket, which is the first byte of its id.
pub(super) fn bucket_of(agency: &AgencyId) -> u8 {
    let [first, ..] = *agency.as_bytes();
    first
}

/// Returns the digest of a bucket, from the digest input of each agency in it.
fn bucket_digest(heads: &[Vec<u8>]) -> [u8; 8] {
    if heads.is_empty() { [0; 8] } else { first_eight(&hash("dela 2 bucket", &[&heads.concat()])) }
}
