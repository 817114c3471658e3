//! Membership enforcement. Nodes present their agency's certificate on connecting and forward the
//! council's acts. They do not accept, serve or forward data from agencies that the council has not
//! admitted.
//!
//! Invariants: a node that no member has certified cannot supply data. Unless the charter lets
//! guests read, it only receives the information needed to join. A council decision about an agency
//! is applied to the stored data before anything else is accepted. None of this applies in an open
//! federation.

use std::collections::BTreeSet;

use super::gate::{Gate, GateState};
use super::reconcile::Purpose;
use super::{Event, Output, Peer, Replica, Verdict};
use crate::agency::{Agency, AgencyError, Signer};
use crate::catalogue::Catalogue;
use crate::federation::act::is_plain;
use crate::federation::certificate::{self, CertificateError};
use crate::federation::{ActKey, Admittance, Federation, FederationError};
use crate::head::Head;
use crate::id::{AgencyId, NodeId};
use crate::key::SecretKey;
use crate::limits::{
    ACTS_PER_MESSAGE_MAX, ANNOUNCEMENT_BYTES_MAX, GREETED_AGAIN_AFTER, PAGE_BYTES,
    PURGED_AT_ONCE_MAX, REQUESTS_PER_PEER_MAX,
};
use crate::record::Position;
use crate::store::{Batch, Standing, Store};
use crate::time::Timestamp;
use crate::wire::membership::{Answer, Introduction, Question};
use crate::wire::{Request, Response, encode_acts, encode_application};

/// The number of new acts, or the reason why one was invalid.
pub type TakenHere = Result<usize, FederationError>;

/// The new acts, and the error if an invalid act stopped the processing.
type StoredActs = (Vec<Vec<u8>>, Option<FederationError>);

/// Why our own agency's key was not replaced. Nothing has been changed.
#[derive(Debug, thiserror::Error)]
pub enum ChangeKeyError<E> {
    /// This replica publishes for no agency.
    #[error("this node does not publish for an agency")]
    NoAgency,
    /// Our own catalogue is incomplete, so the first head under the new key would omit records.
    #[error("the node lacks some of its agency's records; wait until they are restored from peers")]
    Recovering,
    /// No peer has yet confirmed that our agency has signed nothing newer, which that head would
    /// omit.
    #[error("the node has restarted and no peer has confirmed yet that its catalogue is complete")]
    Unconfirmed,
    /// The statement does not follow from the agency's statements.
    #[error("the new key was rejected: {0}")]
    Statement(#[from] AgencyError),
    /// The key does not match the statement.
    #[error("the key does not match the key statement")]
    OtherKey,
    /// The store failed.
    #[error(transparent)]
    Store(E),
}

impl<S: Store> Replica<S> {
    /// Returns the federation, according to the acts known here.
    pub fn federation(&self) -> &Federation {
        &self.council
    }

    /// Returns whether our own agency takes part in full, because it is a member or the federation
    /// is open.
    pub fn belongs(&self) -> bool {
        let own = self.own_agency();
        own.is_some_and(|own| self.council.admittance(&own) == Admittance::Full)
    }

    /// Returns how an agency's data is treated here. Our own agency is always fully admitted
    /// locally.
    pub(super) fn admittance(&self, agency: &AgencyId) -> Admittance<'_> {
        if self.own_agency() == Some(*agency) {
            return Admittance::Full;
        }
        self.council.admittance(agency)
    }

    /// Returns whether an agency is included in the digests that nodes compare.
    pub(super) fn is_compared(&self, agency: &AgencyId) -> bool {
        matches!(self.council.admittance(agency), Admittance::Full | Admittance::Pinned(_))
    }

    /// Returns whether a peer belongs to a member. In an open federation, every peer does.
    #[doc(hidden)]
    pub fn is_member(&self, peer: &NodeId) -> bool {
        let peer_agency = self.peers.get(peer).and_then(|peer| peer.agency);
        let is_full = |agency| {
            self.council.admittance(&agency) == Admittance::Full && !self.is_blocked(&agency)
        };
        self.council.is_open() || peer_agency.is_some_and(is_full)
    }

    /// Returns whether a peer may read the federation's records and files.
    pub fn may_read(&self, peer: &NodeId) -> bool {
        let peer_agency = self.peers.get(peer).and_then(|peer| peer.agency);
        self.council.may_read(peer_agency.as_ref())
            && !peer_agency.is_some_and(|agency| self.is_blocked(&agency))
    }

    /// Adds council acts that were signed on this node. Returns the number of new acts, and the
    /// actions that distribute them.
    ///
    /// # Errors
    ///
    /// The inner result is an error if an act is invalid. The acts before it are kept.
    pub fn take_acts(
        &mut self,
        acts: &[Vec<u8>],
        now: Timestamp,
    ) -> Result<(TakenHere, Vec<Output>), S::Error> {
        self.now = now;
        let (new, refused) = self.store_acts(acts)?;
        self.distribute_acts(&new);
        let taken = refused.map_or(Ok(new.len()), Err);
        Ok((taken, core::mem::take(&mut self.outputs)))
    }

    /// Stores council acts, and applies their decisions to the stored data.
    fn store_acts(&mut self, acts: &[Vec<u8>]) -> Result<StoredActs, S::Error> {
        let is_excluded = |council: &Federation, agency: &AgencyId| {
            council.admittance(agency) != Admittance::Full
        };
        let members = self.council.members().map(|(agency, _)| *agency);
        let expelled: Vec<AgencyId> =
            members.filter(|agency| is_excluded(&self.council, agency)).collect();

        let (new, refused) = self.council.take_encoded(acts);
        if !new.is_empty() {
            self.store.add_acts(&new)?;
            self.enforce()?;
            self.outputs.push(Output::Event(Event::Decided { acts: new.len() }));
        }

        let is_any_readmitted = expelled.iter().any(|agency| !is_excluded(&self.council, agency));
        if is_any_readmitted {
            // A key that was replaced in the meantime can be accepted now.
            let without_agency = self.peers.iter().filter(|(_, peer)| peer.agency.is_none());
            let unproven: Vec<NodeId> = without_agency.map(|(id, _)| *id).collect();
            for peer in unproven {
                self.greet_again(peer);
                self.begin_round(peer);
            }
        }
        Ok((new, refused))
    }

    /// Distributes new acts by gossip if they fit, and all releases know them. Otherwise compares
    /// acts with each peer, so that it requests them.
    fn distribute_acts(&mut self, new: &[Vec<u8>]) {
        if new.is_empty() {
            return;
        }
        let message = encode_acts(new);
        if message.len() <= ANNOUNCEMENT_BYTES_MAX && new.iter().all(|act| is_plain(act)) {
            self.outputs.push(Output::Announce(message));
        } else {
            self.compare_with_all();
        }
    }

    /// Applies the council's decisions and the operator's policy to all stored data.
    pub(super) fn enforce(&mut self) -> Result<(), S::Error> {
        self.register_pinned_members();
        let held: Vec<AgencyId> = self.catalogues.agencies().copied().collect();
        for agency in held {
            if self.is_blocked(&agency) {
                self.keep_head_only(agency)?;
                continue;
            }
            match self.admittance(&agency) {
                Admittance::Full => self.drop_orphans(agency)?,
                Admittance::Frozen => {}
                Admittance::Pinned(head) => {
                    let head = head.clone();
                    self.pin(agency, &head)?;
                }
                Admittance::Hidden => self.hide(agency)?,
                Admittance::None => self.purge(agency)?,
            }
        }

        self.drop_admitted_applications();
        self.fetches.unpark();
        self.catalogues.clear_digests();
        Ok(())
    }

    /// Registers pinned agencies from their cards. They must be known before a peer presents a
    /// head, because the pinned head is the only one that will ever be accepted.
    fn register_pinned_members(&mut self) {
        let mut unknown: Vec<Agency> = Vec::new();
        for (agency, member) in self.council.members() {
            let is_pinned = matches!(self.council.admittance(agency), Admittance::Pinned(_));
            if is_pinned && !self.catalogues.contains(agency) {
                unknown.push(member.card.agency().clone());
            }
        }
        for agency in unknown {
            self.catalogues.begin(Catalogue::new(agency));
        }
    }

    /// Deletes records that have no head. They were hidden, and must be fetched again now that the
    /// agency is readmitted.
    fn drop_orphans(&mut self, agency: AgencyId) -> Result<(), S::Error> {
        let is_orphaned = self.catalogues.get(&agency).is_some_and(|held| {
            held.head.is_none() && held.claimed.is_none() && held.cursor > Position::START
        });
        if is_orphaned && self.own_agency() != Some(agency) {
            self.remove_all(agency)?;
        }
        Ok(())
    }

    /// Returns whether a catalogue stays beyond its pinned head, until the council has decided on
    /// keeping the later records too.
    pub(crate) fn retains(&self, held: &Catalogue) -> bool {
        let head = held.head.as_ref().filter(|head| held.fulfils(head));
        head.is_some_and(|head| self.council.retains(self.own_agency(), head))
    }

    /// Fixes an agency's catalogue at a head.
    pub(super) fn pin(&mut self, agency: AgencyId, head: &Head) -> Result<(), S::Error> {
        let Some(held) = self.catalogues.get(&agency) else { return Ok(()) };
        if held.head.as_ref() == Some(head) && held.claimed.is_none() {
            return Ok(());
        }
        if held.claimed.as_ref() == Some(head) {
            return Ok(());
        }
        if head.verify(&held.agency, &self.federation).is_err() {
            // Either the head is invalid, or its key is not known yet.
            return Ok(());
        }

        if self.retains(held) {
            self.fetches.remove(&agency);
            if held.claimed.is_none() {
                return Ok(());
            }
            let catalogue = Catalogue { claimed: None, ..held.clone() };
            return self.commit(Batch::of(catalogue, self.now), None);
        }

        // Records without a head were hidden, and are quarantined.
        self.drop_orphans(agency)?;
        // Clear the heads first, because the set matches none of them during the removal.
        self.clear_heads(agency)?;
        self.fetches.remove(&agency);
        self.remove_after(agency, head.position())?;

        let Some(held) = self.catalogues.get(&agency) else { return Ok(()) };
        let mut catalogue = held.clone();
        if catalogue.completes(head) {
            Self::adopt_head(&mut catalogue, head);
        } else {
            catalogue.claimed = Some(head.clone());
            catalogue.cursor = Position::START;
            catalogue.checked = Position::START;
            self.fetches.begin(agency);
        }
        self.commit(Batch::of(catalogue, self.now), None)
    }

    /// Quarantines an agency's records, so that they are neither shown nor served.
    fn hide(&mut self, agency: AgencyId) -> Result<(), S::Error> {
        let Some(held) = self.catalogues.get(&agency) else { return Ok(()) };
        if held.head.is_none() && held.claimed.is_none() {
            return Ok(());
        }
        self.fetches.remove(&agency);
        self.cancel_verification(agency);

        let positions = self.store.positions(&agency)?;
        for chunk in positions.chunks(PURGED_AT_ONCE_MAX) {
            let Some(held) = self.catalogues.get(&agency) else { return Ok(()) };
            let mut batch = Batch::of(held.clone(), self.now);
            for position in chunk {
                if let Some(record) = self.store.record(&agency, *position)? {
                    batch.remove.push(*position);
                    batch.put.push((record, Standing::Quarantined));
                }
            }
            self.commit(batch, None)?;
        }
        self.clear_heads(agency)
    }

    /// Deletes an agency's heads and records.
    fn purge(&mut self, agency: AgencyId) -> Result<(), S::Error> {
        let is_empty = self
            .catalogues
            .get(&agency)
            .is_none_or(|held| held.head.is_none() && held.claimed.is_none() && held.bytes == 0);
        if is_empty {
            return Ok(());
        }
        self.fetches.remove(&agency);
        self.clear_heads(agency)?;
        self.remove_all(agency)
    }

    fn clear_heads(&mut self, agency: AgencyId) -> Result<(), S::Error> {
        let Some(held) = self.catalogues.get(&agency) else { return Ok(()) };
        let catalogue = Catalogue { head: None, claimed: None, fork: None, ..held.clone() };
        self.commit(Batch::of(catalogue, self.now), None)?;
        // If the agency is readmitted, these heads must count as new.
        self.former.remove(&agency);
        Ok(())
    }

    /// Removes an agency's records.
    pub(super) fn remove_all(&mut self, agency: AgencyId) -> Result<(), S::Error> {
        self.remove_after(agency, Position::START)
    }

    /// Removes an agency's records at or after a position.
    pub(super) fn remove_after(
        &mut self,
        agency: AgencyId,
        from: Position,
    ) -> Result<(), S::Error> {
        self.cancel_verification(agency);
        let mut positions = self.store.positions(&agency)?;
        positions.retain(|position| *position >= from);
        for chunk in positions.chunks(PURGED_AT_ONCE_MAX) {
            let Some(held) = self.catalogues.get(&agency) else { return Ok(()) };
            let mut catalogue = held.clone();
            for position in chunk {
                if let Some(record) = self.store.record(&agency, *position)? {
                    catalogue.remove(&record);
                }
            }
            let remove = chunk.to_vec();
            self.commit(Batch { remove, ..Batch::of(catalogue, self.now) }, None)?;
        }

        if let Some(catalogue) = self.catalogues.change(&agency) {
            catalogue.cursor = catalogue.cursor.min(from);
            catalogue.checked = catalogue.checked.min(from);
        }
        Ok(())
    }

    /// Adopts an agency's key statements if they extend or overrule the known ones. Returns the
    /// reason for a strike if they are invalid.
    pub(super) fn follow_keys(
        &mut self,
        agency: AgencyId,
        statements: Vec<Vec<u8>>,
    ) -> Result<(), String> {
        // The keys of a frozen or pinned agency must not change.
        if self.admittance(&agency) != Admittance::Full {
            return Ok(());
        }
        let Some(held) = self.catalogues.get(&agency) else { return Ok(()) };
        if held.agency.has_stated(&statements) {
            return Ok(());
        }

        let theirs = match Agency::open(statements) {
            Ok(theirs) if theirs.id() == agency => theirs,
            Ok(_) => return Err("a head with the statements of another agency".to_owned()),
            Err(AgencyError::UnknownStatement) => return Ok(()),
            Err(error) => return Err(error.to_string()),
        };
        if theirs.preferred(&held.agency).is_le() {
            return Ok(());
        }

        let Some(held) = self.catalogues.change(&agency) else { return Ok(()) };
        let is_changed = held.rekey(theirs, &self.federation);
        let key_index = held.agency.key_index();
        if is_changed {
            self.fetches.remove(&agency);
        }
        self.accounts.note_news();
        self.outputs.push(Output::Event(Event::KeyChanged { agency, key_index }));
        Ok(())
    }

    /// Returns whether our own agency has a newer key than the one this node signs with.
    pub(super) fn is_superseded(&self) -> bool {
        let Some(own) = &self.own else { return false };
        let held = self.catalogues.get(&own.signer.agency());
        held.is_some_and(|held| {
            held.agency.key(own.signer.key_index) != Some(&own.signer.key.public())
                || held.agency.key_index() != own.signer.key_index
        })
    }

    /// Replaces our own agency's key. Applies the key statement, and signs with the new key from
    /// now on, in a new epoch. Anything that the old key signs afterwards is invalid.
    pub fn change_key(
        &mut self,
        statement: Vec<u8>,
        key: SecretKey,
        now: Timestamp,
    ) -> Result<Vec<Output>, ChangeKeyError<S::Error>> {
        self.now = now;
        let own = self.own_agency().ok_or(ChangeKeyError::NoAgency)?;
        let held = self.catalogues.get(&own).ok_or(ChangeKeyError::NoAgency)?;
        let mut agency = held.agency.clone();
        agency.follow(statement)?;
        let signer = Signer::new(&agency, key).ok_or(ChangeKeyError::OtherKey)?;

        let published = self.store.high_water().map_err(ChangeKeyError::Store)?.published;
        let gate = self.own.as_ref().map(|own| &own.gate);
        if gate.is_some_and(|gate| gate.state() == GateState::Confirming) {
            return Err(ChangeKeyError::Unconfirmed);
        }

        // An open gate means that any earlier loss has been accepted.
        let is_open = gate.is_some_and(Gate::is_open);
        let is_complete = match &held.head {
            Some(head) => held.fulfils(head) && (is_open || head.position() >= published),
            None => is_open || published == Position::START,
        };
        // A thief's newer head must not block the change, but a possible loss of data does.
        if !is_complete || !gate.is_some_and(Gate::was_open) {
            return Err(ChangeKeyError::Recovering);
        }

        let is_empty = held.head.is_none();
        if let Some(held) = self.catalogues.change(&own) {
            held.agency = agency;
            held.claimed = None;
        }
        self.fetches.remove(&own);

        self.renew_signer(own, signer).map_err(ChangeKeyError::Store)?;
        if !is_empty {
            self.heartbeat().map_err(ChangeKeyError::Store)?;
        }
        self.save().map_err(ChangeKeyError::Store)?;
        Ok(core::mem::take(&mut self.outputs))
    }

    // Messages between two nodes.

    /// Sends a hello to a peer that is new, or that last got one a day ago.
    pub(super) fn greet(&mut self, peer: NodeId) {
        if let Some(state) = self.peers.get_mut(&peer) {
            state.greeted = Some(self.now);
        }
        let question = Question::Hello(self.introduction());
        self.send_request(peer, Purpose::Membership, Request::Membership(question));
    }

    /// Repeats the hello in the next round, because the peer may have missed it.
    pub(super) fn greet_again(&mut self, peer: NodeId) {
        if let Some(state) = self.peers.get_mut(&peer) {
            state.greeted = None;
        }
    }

    /// Returns whether a peer must get a hello before any other request.
    pub(super) fn must_greet(&self, peer: &NodeId) -> bool {
        let greeted = self.peers.get(peer).and_then(|peer| peer.greeted);
        let is_due = greeted.is_none_or(|at| at.after(GREETED_AGAIN_AFTER) <= self.now);
        !self.council.is_open() && is_due
    }

    fn introduction(&self) -> Introduction {
        let Some((own, node)) = self.own.as_ref().zip(self.applicants.node) else {
            return Introduction::default();
        };
        let held = self.catalogues.get(&own.signer.agency());
        let statements = held.map_or_else(Vec::new, |held| held.agency.statements().to_vec());
        let certificate = certificate::sign(&own.signer, &self.federation, node, self.now);
        Introduction { statements, certificate }
    }

    /// Records the agency that a peer's hello proves it belongs to.
    fn on_introduction(&mut self, peer: NodeId, theirs: Introduction) -> Result<(), String> {
        let peer_agency = self.certifying_agency(peer, theirs)?;
        if let Some(state) = self.peers.get_mut(&peer) {
            state.agency = peer_agency;
        }
        Ok(())
    }

    /// Returns the agency that has certified a peer, or `None` if its certificate is absent or
    /// cannot be verified. The peer is then a guest until it presents a valid one.
    fn certifying_agency(
        &mut self,
        peer: NodeId,
        theirs: Introduction,
    ) -> Result<Option<AgencyId>, String> {
        let Introduction { statements, certificate } = theirs;
        if statements.is_empty() && certificate.is_empty() {
            return Ok(None);
        }

        let agency = match Agency::open(statements.clone()) {
            Ok(agency) => agency,
            Err(AgencyError::UnknownStatement) => return Ok(None),
            Err(error) => return Err(error.to_string()),
        };

        let id = agency.id();
        self.follow_keys(id, statements)?;
        let known = self.catalogues.get(&id).map_or(&agency, |held| &held.agency);
        match certificate::verify(&certificate, known, &self.federation, peer, self.now) {
            Ok(()) => Ok(Some(id)),
            // Our clock may be wrong, or the agency's key may have been replaced.
            Err(CertificateError::NotNow { .. }) => Ok(None),
            Err(_) if *known != agency => Ok(None),
            Err(error) => Err(error.to_string()),
        }
    }

    /// Responds to a membership request.
    pub(super) fn serve_membership(&mut self, from: NodeId, question: &Question) -> Answer {
        match question {
            Question::Hello(theirs) => {
                if let Err(reason) = self.on_introduction(from, theirs.clone()) {
                    self.blame(from, reason);
                }
                Answer::Hello(self.introduction())
            }
            Question::Acts { digest } if *digest == self.shared_digest(&from) => Answer::Noted,
            Question::Acts { digest } => {
                // The peer may have acts that this node lacks. This node compares in turn, unless
                // it has just done so for the same digest.
                let state = self.peers.get_mut(&from);
                let is_changed =
                    state.is_some_and(|peer| peer.acts_compared.replace(*digest) != Some(*digest));
                if is_changed {
                    self.compare_acts(from);
                }
                let mut keys = self.shared_keys(&from);
                keys.truncate(ACTS_PER_MESSAGE_MAX);
                Answer::Keys(keys)
            }
            Question::Give { keys } => Answer::Acts(self.acts_of(&from, keys)),
            Question::Apply { card } => {
                match self.on_peer_application(from, card.clone()) {
                    Ok(true) => self.outputs.push(Output::Announce(encode_application(card))),
                    Ok(false) => {}
                    Err(reason) => self.blame(from, reason),
                }
                Answer::Noted
            }
        }
    }

    /// Returns as many of the requested acts and applications as fit in a page, in the kinds that
    /// the peer understands.
    fn acts_of(&self, peer: &NodeId, keys: &[ActKey]) -> Vec<Vec<u8>> {
        let wanted: BTreeSet<&ActKey> = keys.iter().collect();
        let mut bytes = 0;
        let acts = self.council.encoded_acts(|key| wanted.contains(key));
        acts.into_iter()
            .filter(|act| is_plain(act) || self.knows_later_acts(peer))
            .chain(self.encoded_applications(peer, &wanted))
            .take_while(|act| {
                bytes += act.len() + 8;
                bytes <= PAGE_BYTES
            })
            .collect()
    }

    /// Sends a peer our digest of the council's acts, for comparison.
    pub(super) fn compare_acts(&mut self, peer: NodeId) {
        // A peer could trigger this endlessly, so limit the requests in flight. The next round
        // retries.
        let has_room = |peer: &Peer| peer.in_flight < REQUESTS_PER_PEER_MAX;
        if self.council.is_open() || !self.peers.get(&peer).is_some_and(has_room) {
            return;
        }
        let digest = self.shared_digest(&peer);
        let question = Question::Acts { digest };
        self.send_request(peer, Purpose::Membership, Request::Membership(question));
    }

    /// Handles a peer's membership response.
    pub(super) fn on_membership(&mut self, peer: NodeId, answer: Answer) -> Result<(), S::Error> {
        match answer {
            Answer::Hello(theirs) => match self.on_introduction(peer, theirs) {
                Ok(()) => self.on_greeted(peer),
                Err(reason) => self.blame(peer, reason),
            },
            Answer::Noted => {
                self.note_acts_of(peer, true);
            }
            Answer::Denied => {}
            Answer::Keys(theirs) => {
                let ours: BTreeSet<ActKey> = self.shared_keys(&peer).into_iter().collect();
                let keys: Vec<ActKey> =
                    theirs.into_iter().filter(|key| !ours.contains(key)).collect();
                self.note_acts_of(peer, keys.is_empty());
                if !keys.is_empty() {
                    let question = Question::Give { keys };
                    self.send_request(peer, Purpose::Membership, Request::Membership(question));
                }
            }
            Answer::Acts(acts) => self.on_acts(peer, &acts)?,
        }
        Ok(())
    }

    fn note_acts_of(&mut self, peer: NodeId, are_known: bool) {
        self.peers.entry(peer).and_modify(|state| state.are_acts_known = are_known);
    }

    /// Returns whether this node has fetched the council's acts from a connected member.
    #[doc(hidden)]
    pub fn has_current_acts(&self) -> bool {
        let is_listed =
            |peer: &Peer| peer.agency.is_some_and(|agency| self.council.member(&agency).is_some());
        self.peers.values().any(|peer| peer.are_acts_known && is_listed(peer))
    }

    fn on_acts(&mut self, peer: NodeId, acts: &[Vec<u8>]) -> Result<(), S::Error> {
        let (new, refused) = self.store_acts(acts)?;
        if let Some(error) = refused {
            self.blame(peer, error.to_string());
            return Ok(());
        }

        if self.take_applications(peer, acts) {
            self.begin_rounds();
        }
        if new.is_empty() {
            self.note_acts_of(peer, true);
            return Ok(());
        }
        // There may be more acts than fit in one response, and other peers may lack them too.
        self.compare_with_all();
        Ok(())
    }

    /// Compares acts with every peer, now and in a round that follows in case the peer is busy.
    fn compare_with_all(&mut self) {
        for peer in self.peer_ids() {
            self.compare_acts(peer);
            self.begin_round(peer);
        }
    }

    /// Validates council acts that arrived by gossip.
    pub(super) fn validate_acts(
        &mut self,
        from: NodeId,
        acts: &[Vec<u8>],
    ) -> Result<Verdict, S::Error> {
        if self.council.is_open() {
            return Ok(Verdict::Ignore);
        }

        let (new, refused) = self.store_acts(acts)?;
        if let Some(error) = refused {
            self.blame(from, error.to_string());
            return Ok(Verdict::Reject);
        }
        if new.is_empty() {
            return Ok(Verdict::Ignore);
        }

        self.accounts.note_news();
        self.begin_rounds();
        Ok(Verdict::Accept)
    }

    /// Starts all other exchanges with a peer, once it has answered our hello.
    fn on_greeted(&mut self, peer: NodeId) {
        self.compare_acts(peer);
        self.send_application(peer);
        self.request_own_head(peer);
        self.begin_round(peer);
    }
}

/// Returns the response for a peer that may not read.
pub(super) fn denied() -> Response {
    Response::Membership(Answer::Denied)
}
