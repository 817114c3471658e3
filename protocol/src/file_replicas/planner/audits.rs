//! Sends audits and probes, records their answers, and replies to other nodes' challenges.
//!
//! Invariants:
//! - A wrong proof voids all results of its agency, since an honest node checks a proof before it
//!   sends it. A proof for another size is not wrong: the publisher may have signed two sizes.
//! - Only the publisher can make this node fetch a file without a check that it is needed.

use core::fmt;

use super::copies::{LocalCopy, State};
use super::listings::Listing;
use super::peer::Peer;
use super::watch::{Check, Outcome};
use super::{Action, Audited, Flaw, Planner};
use crate::file_replicas::wire::{Answer, Challenge, Reply};
use crate::file_replicas::{FileKey, Proof, Role};
use crate::id::{AgencyId, NodeId};
use crate::limits::CHALLENGES_MAX;
use crate::time::Timestamp;

/// The maximum number of audits in flight. Each may need a connection of its own.
const AUDITS_AT_ONCE: usize = 8;

/// Chooses chunks that a holder cannot predict.
pub(super) struct ChunkPicker(blake3::OutputReader);

impl ChunkPicker {
    pub(super) fn new(seed: [u8; 32]) -> Self {
        Self(blake3::Hasher::new_keyed(&seed).finalize_xof())
    }

    fn pick(&mut self, bytes: u64) -> u32 {
        let mut random = [0; 4];
        self.0.fill(&mut random);
        u32::from_be_bytes(random) % Proof::chunks(bytes)
    }
}

impl fmt::Debug for ChunkPicker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ChunkPicker").finish_non_exhaustive()
    }
}

impl Planner {
    /// Returns the state of an agency's node, which is probed for as long as this is called daily.
    pub(super) fn peer(&mut self, agency: AgencyId) -> &mut Peer {
        let peer = self.peers.entry(agency).or_insert_with(|| Peer::new(self.now, &self.timing));
        peer.needed_until = self.now.after(2 * self.timing.audit_every);
        peer
    }

    fn free_audit_slots(&self) -> usize {
        let in_flight = self.peers.values().filter(|peer| peer.in_flight.is_some()).count();
        AUDITS_AT_ONCE.saturating_sub(in_flight)
    }

    /// Returns the agencies that can be audited or probed, each with the earliest time.
    fn askable(&self) -> impl Iterator<Item = (Timestamp, AgencyId)> {
        self.peers.iter().filter_map(|(agency, peer)| {
            let distrusted_until = peer.distrusted_until(self.now, &self.timing);
            let at = peer.next_question()?.max(distrusted_until.unwrap_or_default());
            Some((at, *agency))
        })
    }

    pub(super) fn next_audit(&self) -> Option<Timestamp> {
        if self.free_audit_slots() == 0 {
            return None;
        }
        self.askable().map(|(at, _)| at).min()
    }

    /// Sends the queued challenges to the nodes that are due, as far as there are free slots. It
    /// also forgets the nodes that are no longer needed or have no offer.
    pub(super) fn start_audits(&mut self) {
        let now = self.now;
        let mut due: Vec<_> = self.askable().filter(|(due_at, _)| *due_at <= now).collect();
        due.sort_unstable();

        let mut free_slots = self.free_audit_slots();
        for (_, agency) in due {
            let Some(peer) = self.peers.get(&agency) else { continue };
            let is_needed = now <= peer.needed_until;
            match self.offers.get(&agency) {
                Some(offer) if is_needed => {
                    if free_slots > 0 {
                        free_slots -= 1;
                        self.send_challenges(agency, offer.node);
                    }
                }
                Some(_) | None => {
                    self.peers.remove(&agency);
                }
            }
        }
    }

    /// Sends an agency's queued challenges, except those for files that no longer involve it.
    fn send_challenges(&mut self, agency: AgencyId, node: NodeId) {
        let Some(peer) = self.peers.get_mut(&agency) else { return };
        let mut challenges = Vec::new();
        while challenges.len() < CHALLENGES_MAX
            && let Some((key, is_wanted)) = peer.queue.pop_first()
        {
            let is_involved = self.watches.get(&key).is_some_and(|watch| watch.involves(&agency));
            if is_involved && let Some(listing) = self.listings.get(&key) {
                let chunk = self.challenges.pick(listing.bytes);
                challenges.push(Challenge { key, chunk, is_wanted });
            }
        }

        peer.in_flight = Some(challenges.clone());
        peer.asked_at = self.now;
        self.actions.push(Action::Ask { agency, node, challenges });
    }

    /// Records the result of an [`Action::Ask`]. `None` means that the node was not reached.
    pub fn answered(
        &mut self,
        agency: &AgencyId,
        answer: Option<&Answer>,
        now: Timestamp,
    ) -> Audited {
        self.now = now;
        let Some(peer) = self.peers.get_mut(agency) else { return Audited::default() };
        let Some(challenges) = peer.in_flight.take() else { return Audited::default() };

        // An answer with the wrong number of replies counts as no answer.
        let Some(answer) = answer.filter(|answer| answer.replies.len() == challenges.len()) else {
            let has_just_left = peer.missed(now, &self.timing);
            if has_just_left {
                self.review_files_of(agency);
            }
            self.mark_unconfirmed(agency, &challenges);
            return Audited::default();
        };

        let has_returned = peer.reached(now, &self.timing);
        if has_returned {
            self.review_files_of(agency);
        }
        self.judge_answer(agency, &challenges, answer)
    }

    /// Stops relying on the earlier proofs of the files whose challenges got no answer.
    fn mark_unconfirmed(&mut self, agency: &AgencyId, challenges: &[Challenge]) {
        for challenge in challenges {
            if let Some(watch) = self.watches.review_if_watched(challenge.key, self.now)
                && let Some(Some(check)) = watch.check_mut(agency)
                && check.outcome == Outcome::Passed
            {
                check.outcome = Outcome::Unconfirmed;
            }
        }
    }

    /// Records the outcome of each reply, and distrusts the agency if a proof is wrong.
    fn judge_answer(
        &mut self,
        agency: &AgencyId,
        challenges: &[Challenge],
        answer: &Answer,
    ) -> Audited {
        let mut audited = Audited::default();
        // The agency's offer names a node that answers for another agency.
        if answer.agency != *agency {
            audited.failed = challenges.len() as u64;
            self.distrust(*agency);
            return audited;
        }

        for (challenge, reply) in challenges.iter().zip(&answer.replies) {
            let Some(outcome) = self.judge(challenge, reply) else {
                audited.failed += 1;
                continue;
            };
            audited.passed += u64::from(outcome == Outcome::Passed);
            self.record_outcome(agency, challenge, outcome);
        }

        if audited.failed > 0 && !self.has(Flaw::CountsFailedHolders) {
            self.distrust(*agency);
        }
        audited
    }

    /// Returns the outcome of a reply, or `None` if it is an invalid proof.
    fn judge(&self, challenge: &Challenge, reply: &Reply) -> Option<Outcome> {
        match (reply, self.listings.get(&challenge.key)) {
            (Reply::Proof(proof), Some(listing)) if proof.bytes == listing.bytes => {
                let is_right = proof.verify(&challenge.key.file, listing.bytes, challenge.chunk);
                (is_right || self.has(Flaw::TrustsClaims)).then_some(Outcome::Passed)
            }
            _ => Some(Outcome::of(reply)),
        }
    }

    fn record_outcome(&mut self, agency: &AgencyId, challenge: &Challenge, outcome: Outcome) {
        let now = self.now;
        let Some(watch) = self.watches.review_if_watched(challenge.key, now) else { return };
        let Some(check) = watch.check_mut(agency) else { return };
        let Some(peer) = self.peers.get_mut(agency) else { return };

        let previous = *check;
        *check = Some(Check::following(previous, outcome, challenge.is_wanted, now));

        let was_fetching = previous.is_some_and(|previous| previous.outcome == Outcome::Fetching);
        if was_fetching && outcome == Outcome::Passed {
            peer.delivered_at = now;
        }
        // A node that has lost one file may have lost them all.
        let has_lost_file =
            previous.is_some_and(|previous| previous.has_passed()) && outcome != Outcome::Passed;
        if has_lost_file && peer.doubt(now, &self.timing) {
            self.review_files_of(agency);
        }
    }

    fn distrust(&mut self, agency: AgencyId) {
        let now = self.now;
        let peer = self.peer(agency);
        peer.failed_at = Some(now);
        peer.queue.clear();
        self.review_files_of(&agency);
    }

    fn review_files_of(&mut self, agency: &AgencyId) {
        self.watches
            .review_all(self.now, |key, watch| key.agency == *agency || watch.involves(agency));
    }

    fn agencies_of(&self, node: &NodeId) -> Vec<AgencyId> {
        self.offers.agencies_of(*node).filter(|agency| *agency != self.own).collect()
    }

    /// Records that a node has sent wrong bytes in a download.
    pub fn caught(&mut self, node: &NodeId, now: Timestamp) {
        self.now = now;
        for agency in self.agencies_of(node) {
            self.distrust(agency);
        }
    }

    /// Records that a node has connected.
    pub fn peer_joined(&mut self, node: &NodeId, now: Timestamp) {
        self.now = now;
        for agency in self.agencies_of(node) {
            if let Some(peer) = self.peers.get_mut(&agency) {
                peer.connected(now);
            }
            self.retry_fetches_of(&agency);
        }
    }

    /// Records that the last connection to a node has closed.
    pub fn peer_left(&mut self, node: &NodeId, now: Timestamp) {
        self.now = now;
        let timing = self.timing;
        for agency in self.agencies_of(node) {
            // Track the peer even if no file depends on it yet, because this node may soon be asked
            // to replace it. The tracking is brief, or closing each probe's connection would renew
            // it.
            let peer = self.peers.entry(agency).or_insert_with(|| Peer::new(now, &timing));
            peer.disconnected(now, &timing);
        }
    }

    /// Replies to a challenge. `None` means that the caller must prove the file from its disk, and
    /// report it with [`Planner::lost`] if that fails.
    pub fn reply(&mut self, from: &NodeId, challenge: &Challenge, now: Timestamp) -> Option<Reply> {
        self.now = now;
        let key = challenge.key;
        let Some(listing) = self.listings.get(&key) else { return Some(Reply::Unlisted) };
        if key.agency == self.own {
            return None;
        }
        if self.is_excluded(&key, &listing) {
            return Some(Reply::Declined);
        }

        // Only a node with an offer can ask this one to take on a file.
        let is_publisher = self.offers.get(&key.agency).is_some_and(|offer| offer.node == *from);
        let is_wanted =
            challenge.is_wanted && (is_publisher || self.offers.agency_of(from).is_some());
        if is_wanted && is_publisher {
            self.want(&key, &listing, Role::Replica).ok();
        }

        if let Some(copy) = self.copies.get(&key).copied() {
            if is_wanted {
                self.note_request_for_copy(&key, &copy, is_publisher);
            }
            return self.reply_for_copy(challenge, &listing, &copy);
        }

        if let Some(refusal) = self.refusal(&key, &listing) {
            return Some(refusal);
        }
        if is_wanted {
            return Some(self.reply_to_proposal(key));
        }
        // The sender's offer, or this node's own decision, may be only moments away.
        let is_undecided = challenge.is_wanted || self.changed.contains(&key);
        Some(if is_undecided { Reply::Unlisted } else { Reply::Absent })
    }

    fn note_request_for_copy(&mut self, key: &FileKey, copy: &LocalCopy, is_publisher: bool) {
        if copy.is_stored_small_copy() && !is_publisher {
            // It becomes a replica only if this node's own walk agrees, or its role would flap.
            self.propose(*key);
        } else {
            self.note_request(key, is_publisher);
        }
    }

    /// Replies for a file that this node has taken on. `None` means that it must be proved from the disk.
    fn reply_for_copy(
        &mut self,
        challenge: &Challenge,
        listing: &Listing,
        copy: &LocalCopy,
    ) -> Option<Reply> {
        match copy.state {
            State::Held if challenge.chunk >= Proof::chunks(copy.bytes) => Some(Reply::Absent),
            State::Held => {
                self.copies.mark_checked(&challenge.key, self.now);
                None
            }
            State::Leaving => Some(self.refusal(&challenge.key, listing).unwrap_or(Reply::Full)),
            State::Wanted(_) | State::Fetching => Some(self.progress(copy)),
        }
    }

    /// Replies to another holder that asks this node to take on a file. This node's own walk decides.
    fn reply_to_proposal(&mut self, key: FileKey) -> Reply {
        let now = self.now;
        self.propose(key);
        let Some(watch) = self.watches.get(&key) else { return Reply::Fetching };

        let was_just_reconsidered = watch
            .proposed_at
            .is_some_and(|proposed_at| now.since(proposed_at) < self.timing.probe_every);
        if watch.is_covered && was_just_reconsidered {
            return Reply::Absent;
        }
        // The sender may know of a failure that this node's last walk did not see.
        if watch.is_covered || watch.proposed_at.is_none() {
            self.watches.review(key, now).reconsider(now);
        }
        Reply::Fetching
    }

    /// Watches a file for two rounds of audits, to find out whether this node should hold it.
    pub(super) fn propose(&mut self, key: FileKey) {
        self.watches.propose(key, self.now, self.now.after(2 * self.timing.audit_every));
    }
}
