//! Applications for membership. An applicant sends its card to each peer, which gossips it, and
//! members reconcile the cards together with the council's acts.
//!
//! Invariants: a node keeps a limited number of applications, and only the newest card of each
//! agency. Reconciliation never replaces a card with an older one, so it ends.

use std::collections::{BTreeMap, BTreeSet};

use super::reconcile::Purpose;
use super::{Event, Output, Replica, Verdict};
use crate::federation::ActKey;
use crate::federation::act::{key_of, kind};
use crate::federation::card::Card;
use crate::id::{AgencyId, Digest, NodeId, hash};
use crate::limits::{APPLICATIONS_MAX, CLOCK_SKEW_MAX};
use crate::store::Store;
use crate::time::Timestamp;
use crate::wire::Request;
use crate::wire::membership::Question;

/// This node's identity and application, and the applications of other agencies.
#[derive(Debug, Default)]
pub(super) struct Applicants {
    /// This node's id, which its agency certifies.
    pub(super) node: Option<NodeId>,
    /// The card with which our agency applies, until it is a member.
    card: Option<Card>,
    applications: BTreeMap<AgencyId, Application>,
}

#[derive(Debug)]
struct Application {
    card: Card,
    key: ActKey,
    /// When the agency's first card was received.
    since: Timestamp,
}

/// How an application reached this node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Arrival {
    /// It was just submitted, to this node or to one that gossips it. It always gets a place,
    /// whatever the dates of the others.
    Submitted,
    /// A member passed it on during reconciliation.
    Reconciled,
}

impl Applicants {
    /// Returns the agency whose application gives way to `new` in a full list, if any does.
    fn eviction_candidate(&self, new: &Application, arrival: Arrival) -> Option<AgencyId> {
        let applications = self.applications.values();
        let evicted = match arrival {
            Arrival::Submitted => applications.min_by_key(|application| application.since),
            Arrival::Reconciled => {
                let lowest = applications.min_by_key(|application| application.rank());
                lowest.filter(|lowest| lowest.rank() < new.rank())
            }
        };
        evicted.map(|application| application.card.id())
    }
}

impl Application {
    fn new(card: Card, since: Timestamp) -> Self {
        Self { key: key_of(kind::APPLICATION, card.bytes()), card, since }
    }

    fn rank(&self) -> (Timestamp, ActKey) {
        (self.card.statement().issued_at, self.key)
    }
}

impl<S: Store> Replica<S> {
    /// Sets this node's id, which the replica certifies in its hellos.
    pub fn introduce_as(&mut self, node: NodeId) {
        self.applicants.node = Some(node);
    }

    /// Submits this card as an application to every peer, until our agency is a member.
    pub fn apply_with(&mut self, card: Card) {
        self.applicants.card = Some(card);
        for peer in self.peer_ids() {
            self.send_application(peer);
        }
    }

    /// Returns the pending applications, each with the time it was first received.
    pub fn applications(&self) -> impl Iterator<Item = (&Card, Timestamp)> {
        self.applicants
            .applications
            .values()
            .map(|application| (&application.card, application.since))
    }

    /// Adds the applications that the driver has stored, unless they have been admitted since.
    #[doc(hidden)]
    pub fn restore_applications(&mut self, stored: impl Iterator<Item = (Card, Timestamp)>) {
        let ours = stored.filter(|(card, _)| card.statement().federation == self.federation);
        for (card, since) in ours.take(APPLICATIONS_MAX) {
            self.applicants.applications.insert(card.id(), Application::new(card, since));
        }
        self.drop_admitted_applications();
    }

    pub(super) fn drop_admitted_applications(&mut self) {
        self.applicants.applications.retain(|agency, _| self.council.member(agency).is_none());
        if self.belongs() {
            self.applicants.card = None;
        }
    }

    /// Records that a peer knows all kinds of act, and can reconcile applications.
    #[doc(hidden)]
    pub fn offer_later_acts(&mut self, peer: NodeId) {
        if !self.council.is_open()
            && let Some(state) = self.peers.get_mut(&peer)
            && !state.knows_later_acts
        {
            state.knows_later_acts = true;
            self.plan_round(peer, self.now);
        }
    }

    pub(super) fn knows_later_acts(&self, peer: &NodeId) -> bool {
        self.peers.get(peer).is_some_and(|state| state.knows_later_acts)
    }

    /// Returns the applications to reconcile with a peer: all, if both nodes belong to members.
    fn applications_shared_with(&self, peer: &NodeId) -> impl Iterator<Item = &Application> {
        let is_shared = self.is_member(peer) && self.belongs() && self.knows_later_acts(peer);
        self.applicants.applications.values().take_while(move |_| is_shared)
    }

    /// Returns the keys of the acts and applications to reconcile with a peer.
    pub(super) fn shared_keys(&self, peer: &NodeId) -> Vec<ActKey> {
        let mut keys =
            if self.knows_later_acts(peer) { self.council.all_keys() } else { self.council.keys() };
        keys.extend(self.applications_shared_with(peer).map(|application| application.key));
        keys
    }

    /// Returns the digest of those keys, which without applications is the council's.
    pub(super) fn shared_digest(&self, peer: &NodeId) -> Digest {
        let application_keys: Vec<ActKey> =
            self.applications_shared_with(peer).map(|application| application.key).collect();
        let acts_digest = if self.knows_later_acts(peer) {
            self.council.digest()
        } else {
            self.council.plain_digest
        };
        if application_keys.is_empty() {
            return acts_digest;
        }
        Digest::from_bytes(hash(
            "dela 1 applications",
            &[acts_digest.as_bytes(), application_keys.as_flattened()],
        ))
    }

    pub(super) fn encoded_applications(
        &self,
        peer: &NodeId,
        wanted: &BTreeSet<&ActKey>,
    ) -> Vec<Vec<u8>> {
        let requested = self
            .applications_shared_with(peer)
            .filter(|application| wanted.contains(&application.key));
        requested
            .map(|application| [&[kind::APPLICATION], application.card.bytes()].concat())
            .collect()
    }

    /// Records the applications among a member's acts, and returns whether any is new.
    pub(super) fn take_applications(&mut self, peer: NodeId, acts: &[Vec<u8>]) -> bool {
        if !self.is_member(&peer) {
            return false;
        }

        let cards = acts.iter().filter_map(|act| act.strip_prefix(&[kind::APPLICATION]));
        let mut is_new = false;
        for card in cards.take(APPLICATIONS_MAX) {
            match self.record_application(card.to_vec(), Arrival::Reconciled) {
                Ok(recorded) => is_new |= recorded,
                Err(reason) => {
                    self.blame(peer, reason);
                    break;
                }
            }
        }
        is_new
    }

    /// Validates an application that arrived by gossip.
    pub(super) fn validate_application(&mut self, from: NodeId, card: Vec<u8>) -> Verdict {
        match self.record_application(card, Arrival::Submitted) {
            Ok(true) => Verdict::Accept,
            Ok(false) => Verdict::Ignore,
            Err(reason) => {
                self.blame(from, reason);
                Verdict::Reject
            }
        }
    }

    /// Records a peer's application, and returns whether it is new. Each connection may submit one,
    /// and only for the peer's own agency, so that a stranger cannot fill every node's list.
    pub(super) fn on_peer_application(
        &mut self,
        from: NodeId,
        card: Vec<u8>,
    ) -> Result<bool, String> {
        let applicant = Card::decode(card.clone()).map_err(|error| error.to_string())?.id();
        let Some(state) = self.peers.get_mut(&from) else { return Ok(false) };
        if state.agency != Some(applicant) || state.has_applied {
            return Ok(false);
        }
        state.has_applied = true;
        self.record_application(card, Arrival::Submitted)
    }

    /// Records an application, and returns whether it is new.
    fn record_application(&mut self, card: Vec<u8>, arrival: Arrival) -> Result<bool, String> {
        let card = Card::decode(card).map_err(|error| error.to_string())?;
        if card.statement().federation != self.federation {
            return Err("an application to another federation".to_owned());
        }

        let agency = card.id();
        let is_listed = self.council.member(&agency).is_some();
        if self.council.is_open() || is_listed {
            return Ok(false);
        }
        let is_postdated = card.statement().issued_at > self.now.after(CLOCK_SKEW_MAX);
        if is_postdated && arrival == Arrival::Reconciled {
            return Ok(false);
        }

        let earlier = self.applicants.applications.get(&agency);
        let first_received_at = earlier.map_or(self.now, |earlier| earlier.since);
        let application = Application::new(card, first_received_at);
        if earlier.is_some_and(|earlier| earlier.rank() >= application.rank()) {
            return Ok(false);
        }

        if earlier.is_none() && self.applicants.applications.len() >= APPLICATIONS_MAX {
            let Some(evicted) = self.applicants.eviction_candidate(&application, arrival) else {
                return Ok(false);
            };
            self.applicants.applications.remove(&evicted);
        }

        self.applicants.applications.insert(agency, application);
        self.accounts.note_new_data();
        self.outputs.push(Output::Event(Event::Applied { agency }));
        Ok(true)
    }

    /// Sends our application to a peer, if our agency is not yet a member.
    pub(super) fn send_application(&mut self, peer: NodeId) {
        let Some(card) = &self.applicants.card else { return };
        let is_greeted = self.peers.get(&peer).is_some_and(|state| state.greeted.is_some());
        if self.council.is_open() || !is_greeted {
            return;
        }
        let question = Question::Apply { card: card.bytes().to_vec() };
        self.send_request(peer, Purpose::Membership, Request::Membership(question));
    }
}
