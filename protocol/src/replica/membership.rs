//! Membership enforcement. Nodes present their agency's certificate on connecting and forward the
//! council's acts. They do not accept, serve or forward data from agencies that the council has not
//! admitted.
//!
//! Invariants: a node that no member has certified cannot supply data. Unless the charter lets
//! guests read, it only receives the information needed to join. A council decision about an agency
//! is applied to the stored data before anything else is accepted. None of this applies in an open
//! federation.

use std::collections::BTreeSet;

use super::gate::GateState;
use super::reconcile::Purpose;
use super::serve::{ITEM_OVERHEAD_BYTES, take_page};
use super::{Event, Output, Peer, Replica, Verdict};
use crate::agency::{Agency, AgencyError, Signer};
use crate::catalogue::Catalogue;
use crate::federation::act::is_plain;
use crate::federation::certificate::{self, CertificateError};
use crate::federation::{ActKey, Admittance, Federation, FederationError};
use crate::head::Head;
use crate::id::{AgencyId, Digest, NodeId};
use crate::key::SecretKey;
use crate::limits::{
    ACTS_PER_MESSAGE_MAX, ANNOUNCEMENT_BYTES_MAX, GREETED_AGAIN_AFTER, PURGED_AT_ONCE_MAX,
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
    pub(super) fn is_in_digests(&self, agency: &AgencyId) -> bool {
        matches!(self.council.admittance(agency), Admittance::Full | Admittance::Pinned(_))
    }

    /// Returns the catalogues that are included in those digests.
    pub(super) fn compared_catalogues(&self) -> impl Iterator<Item = &Catalogue> {
        self.catalogues.iter().filter(|catalogue| self.is_in_digests(&catalogue.id()))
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
        let (new_acts, error) = self.store_acts(acts)?;
        self.distribute_acts(&new_acts);
        let result = error.map_or(Ok(new_acts.len()), Err);
        Ok((result, core::mem::take(&mut self.outputs)))
    }

    /// Stores council acts, and applies their decisions to the stored data.
    fn store_acts(&mut self, acts: &[Vec<u8>]) -> Result<StoredActs, S::Error> {
        let members = self.council.members().map(|(agency, _)| *agency);
        let excluded_before: Vec<AgencyId> =
            members.filter(|agency| !self.is_admitted_by_council(agency)).collect();

        let (new_acts, error) = self.council.take_encoded(acts);
        if !new_acts.is_empty() {
            self.store.add_acts(&new_acts)?;
            self.enforce_decisions()?;
            self.outputs.push(Output::Event(Event::Decided { acts: new_acts.len() }));
        }

        let is_any_readmitted =
            excluded_before.iter().any(|agency| self.is_admitted_by_council(agency));
        if is_any_readmitted {
            // A key that was replaced in the meantime can be accepted now.
            self.greet_uncertified_peers();
        }
        Ok((new_acts, error))
    }

    fn is_admitted_by_council(&self, agency: &AgencyId) -> bool {
        self.council.admittance(agency) == Admittance::Full
    }

    /// Repeats the hello with each peer that has not proved its agency.
    fn greet_uncertified_peers(&mut self) {
        let without_agency = self.peers.iter().filter(|(_, peer)| peer.agency.is_none());
        let uncertified: Vec<NodeId> = without_agency.map(|(id, _)| *id).collect();
        for peer in uncertified {
            self.greet_again(peer);
            self.begin_round(peer);
        }
    }

    /// Distributes new acts by gossip if they fit, and all releases know them. Otherwise compares
    /// acts with each peer, so that it requests them.
    fn distribute_acts(&mut self, new_acts: &[Vec<u8>]) {
        if new_acts.is_empty() {
            return;
        }
        let message = encode_acts(new_acts);
        let fits_in_gossip = message.len() <= ANNOUNCEMENT_BYTES_MAX;
        let are_known_to_all_releases = new_acts.iter().all(|act| is_plain(act));
        if fits_in_gossip && are_known_to_all_releases {
            self.outputs.push(Output::Announce(message));
        } else {
            self.compare_with_all();
        }
    }

    /// Applies the council's decisions and the operator's policy to all stored data.
    pub(super) fn enforce_decisions(&mut self) -> Result<(), S::Error> {
        self.register_pinned_members();
        let agencies: Vec<AgencyId> = self.catalogues.agencies().copied().collect();
        for agency in agencies {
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
        let Some(catalogue) = self.catalogues.get(&agency) else { return Ok(()) };
        let is_orphaned = !catalogue.has_known_head() && catalogue.cursor > Position::START;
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
        let Some(catalogue) = self.catalogues.get(&agency) else { return Ok(()) };
        let newest_head = catalogue.claimed.as_ref().or(catalogue.head.as_ref());
        if newest_head == Some(head) {
            return Ok(());
        }
        if head.verify(&catalogue.agency, &self.federation).is_err() {
            // Either the head is invalid, or its key is not known yet.
            return Ok(());
        }
        if !self.retains(catalogue) {
            return self.reset_to_head(agency, head);
        }

        // The later records stay until the council has decided on them, but no more are fetched.
        self.fetches.remove(&agency);
        if catalogue.claimed.is_none() {
            return Ok(());
        }
        let without_claim = Catalogue { claimed: None, ..catalogue.clone() };
        self.commit(Batch::of(without_claim, self.now), None)
    }

    /// Removes an agency's records beyond `head`, and starts to fetch its set if the rest differ.
    fn reset_to_head(&mut self, agency: AgencyId, head: &Head) -> Result<(), S::Error> {
        // Records without a head were hidden, and are quarantined.
        self.drop_orphans(agency)?;
        // Clear the heads first, because the set matches none of them during the removal.
        self.clear_heads(agency)?;
        self.fetches.remove(&agency);
        self.remove_after(agency, head.position())?;

        let Some(mut catalogue) = self.catalogues.get(&agency).cloned() else { return Ok(()) };
        if catalogue.completes(head) {
            Self::adopt_head(&mut catalogue, head);
        } else {
            catalogue.claimed = Some(head.clone());
            catalogue.rewind();
            self.fetches.begin(agency);
        }
        self.commit(Batch::of(catalogue, self.now), None)
    }

    /// Quarantines an agency's records, so that they are neither shown nor served.
    fn hide(&mut self, agency: AgencyId) -> Result<(), S::Error> {
        let Some(catalogue) = self.catalogues.get(&agency) else { return Ok(()) };
        if !catalogue.has_known_head() {
            return Ok(());
        }
        self.fetches.remove(&agency);
        self.cancel_verification(agency);

        let positions = self.store.positions(&agency)?;
        for chunk in positions.chunks(PURGED_AT_ONCE_MAX) {
            let Some(catalogue) = self.catalogues.get(&agency) else { return Ok(()) };
            let mut batch = Batch::of(catalogue.clone(), self.now);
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
        let Some(catalogue) = self.catalogues.get(&agency) else { return Ok(()) };
        let is_empty = !catalogue.has_known_head() && catalogue.bytes == 0;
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
        self.former_heads.remove(&agency);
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
            let Some(mut catalogue) = self.catalogues.get(&agency).cloned() else { return Ok(()) };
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
        let Some(catalogue) = self.catalogues.get(&agency) else { return Ok(()) };
        if catalogue.agency.has_stated(&statements) {
            return Ok(());
        }

        let presented = match Agency::open(statements) {
            Ok(presented) if presented.id() == agency => presented,
            Ok(_) => return Err("a head with the statements of another agency".to_owned()),
            Err(AgencyError::UnknownStatement) => return Ok(()),
            Err(error) => return Err(error.to_string()),
        };
        if presented.preferred(&catalogue.agency).is_le() {
            return Ok(());
        }

        let Some(catalogue) = self.catalogues.change(&agency) else { return Ok(()) };
        let has_lost_head = catalogue.rekey(presented, &self.federation);
        let key_index = catalogue.agency.key_index();
        if has_lost_head {
            self.fetches.remove(&agency);
        }
        self.accounts.note_new_data();
        self.outputs.push(Output::Event(Event::KeyChanged { agency, key_index }));
        Ok(())
    }

    /// Returns whether our own agency has a newer key than the one this node signs with.
    pub(super) fn is_superseded(&self) -> bool {
        let Some(own) = &self.own else { return false };
        let Some(catalogue) = self.own_catalogue() else { return false };

        let key_index = own.signer.key_index;
        let is_in_chain = catalogue.agency.key(key_index) == Some(&own.signer.key.public());
        let is_newest = catalogue.agency.key_index() == key_index;
        !(is_in_chain && is_newest)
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
        let own_agency = self.own_agency().ok_or(ChangeKeyError::NoAgency)?;
        let catalogue = self.catalogues.get(&own_agency).ok_or(ChangeKeyError::NoAgency)?;
        let mut rekeyed = catalogue.agency.clone();
        rekeyed.follow(statement)?;
        let signer = Signer::new(&rekeyed, key).ok_or(ChangeKeyError::OtherKey)?;
        self.check_ready_for_key_change(catalogue)?;

        let has_published = catalogue.head.is_some();
        if let Some(catalogue) = self.catalogues.change(&own_agency) {
            catalogue.agency = rekeyed;
            catalogue.claimed = None;
        }
        self.fetches.remove(&own_agency);

        self.renew_signer(own_agency, signer).map_err(ChangeKeyError::Store)?;
        if has_published {
            self.heartbeat().map_err(ChangeKeyError::Store)?;
        }
        self.save().map_err(ChangeKeyError::Store)?;
        Ok(core::mem::take(&mut self.outputs))
    }

    /// Checks that the first head under a new key would omit none of our own records.
    fn check_ready_for_key_change(
        &self,
        catalogue: &Catalogue,
    ) -> Result<(), ChangeKeyError<S::Error>> {
        let published = self.store.high_water().map_err(ChangeKeyError::Store)?.published;
        let gate = &self.own.as_ref().ok_or(ChangeKeyError::NoAgency)?.gate;
        if gate.state() == GateState::Confirming {
            return Err(ChangeKeyError::Unconfirmed);
        }

        let matches_held_head = catalogue.head.as_ref().is_none_or(|head| catalogue.fulfils(head));
        // An open gate means that any earlier loss has been accepted.
        let is_up_to_date = gate.is_open() || catalogue.held_position() >= published;
        // A thief's newer head must not block the change, but a possible loss of data does.
        if matches_held_head && is_up_to_date && gate.was_open() {
            Ok(())
        } else {
            Err(ChangeKeyError::Recovering)
        }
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
        let (Some(own), Some(node)) = (&self.own, self.applicants.node) else {
            return Introduction::default();
        };
        let statements =
            self.own_catalogue().map_or_default(|catalogue| catalogue.agency.statements().to_vec());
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
        introduction: Introduction,
    ) -> Result<Option<AgencyId>, String> {
        let Introduction { statements, certificate } = introduction;
        if statements.is_empty() && certificate.is_empty() {
            return Ok(None);
        }

        let presented = match Agency::open(statements.clone()) {
            Ok(presented) => presented,
            Err(AgencyError::UnknownStatement) => return Ok(None),
            Err(error) => return Err(error.to_string()),
        };

        let id = presented.id();
        self.follow_keys(id, statements)?;
        let best_known = self.catalogues.get(&id).map_or(&presented, |catalogue| &catalogue.agency);
        match certificate::verify(&certificate, best_known, &self.federation, peer, self.now) {
            Ok(()) => Ok(Some(id)),
            // Our clock may be wrong, or the agency's key may have been replaced.
            Err(CertificateError::NotNow { .. }) => Ok(None),
            Err(_) if *best_known != presented => Ok(None),
            Err(error) => Err(error.to_string()),
        }
    }

    /// Responds to a membership request.
    pub(super) fn serve_membership(&mut self, from: NodeId, question: &Question) -> Answer {
        match question {
            Question::Hello(introduction) => {
                if let Err(reason) = self.on_introduction(from, introduction.clone()) {
                    self.blame(from, reason);
                }
                Answer::Hello(self.introduction())
            }
            Question::Acts { digest } if *digest == self.shared_digest(&from) => Answer::Noted,
            Question::Acts { digest } => {
                self.compare_acts_in_turn(from, *digest);
                let mut keys = self.shared_keys(&from);
                keys.truncate(ACTS_PER_MESSAGE_MAX);
                Answer::Keys(keys)
            }
            Question::Give { keys } => Answer::Acts(self.requested_acts(&from, keys)),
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

    /// Compares acts with a peer whose digest differs, because it may have some that this node lacks.
    /// This happens once for each digest that the peer presents.
    fn compare_acts_in_turn(&mut self, peer: NodeId, digest: Digest) {
        let Some(state) = self.peers.get_mut(&peer) else { return };
        if state.acts_compared.replace(digest) != Some(digest) {
            self.compare_acts(peer);
        }
    }

    /// Returns as many of the requested acts and applications as fit in a page, in the kinds that
    /// the peer understands.
    fn requested_acts(&self, peer: &NodeId, keys: &[ActKey]) -> Vec<Vec<u8>> {
        let wanted: BTreeSet<&ActKey> = keys.iter().collect();
        let acts = self.council.encoded_acts(|key| wanted.contains(key));
        let understood =
            acts.into_iter().filter(|act| is_plain(act) || self.knows_later_acts(peer));
        let applications = self.encoded_applications(peer, &wanted);
        take_page(understood.chain(applications), |act| act.len() + ITEM_OVERHEAD_BYTES)
    }

    /// Sends a peer our digest of the council's acts, for comparison.
    pub(super) fn compare_acts(&mut self, peer: NodeId) {
        // A peer could trigger this endlessly, so limit the requests in flight. The next round
        // retries.
        let has_request_slot = self.peers.get(&peer).is_some_and(Peer::has_request_slot);
        if self.council.is_open() || !has_request_slot {
            return;
        }
        let digest = self.shared_digest(&peer);
        let question = Question::Acts { digest };
        self.send_request(peer, Purpose::Membership, Request::Membership(question));
    }

    /// Handles a peer's membership response.
    pub(super) fn on_membership(&mut self, peer: NodeId, answer: Answer) -> Result<(), S::Error> {
        match answer {
            Answer::Hello(introduction) => match self.on_introduction(peer, introduction) {
                Ok(()) => self.on_greeted(peer),
                Err(reason) => self.blame(peer, reason),
            },
            Answer::Noted => self.set_acts_known(peer, true),
            Answer::Denied => {}
            Answer::Keys(peer_keys) => self.request_missing_acts(peer, peer_keys),
            Answer::Acts(acts) => self.on_acts(peer, &acts)?,
        }
        Ok(())
    }

    fn request_missing_acts(&mut self, peer: NodeId, peer_keys: Vec<ActKey>) {
        let our_keys: BTreeSet<ActKey> = self.shared_keys(&peer).into_iter().collect();
        let missing: Vec<ActKey> =
            peer_keys.into_iter().filter(|key| !our_keys.contains(key)).collect();
        self.set_acts_known(peer, missing.is_empty());
        if !missing.is_empty() {
            let question = Question::Give { keys: missing };
            self.send_request(peer, Purpose::Membership, Request::Membership(question));
        }
    }

    fn set_acts_known(&mut self, peer: NodeId, are_known: bool) {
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
        let (new_acts, error) = self.store_acts(acts)?;
        if let Some(error) = error {
            self.blame(peer, error.to_string());
            return Ok(());
        }

        if self.take_applications(peer, acts) {
            self.begin_rounds();
        }
        if new_acts.is_empty() {
            self.set_acts_known(peer, true);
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

        let (new_acts, error) = self.store_acts(acts)?;
        if let Some(error) = error {
            self.blame(from, error.to_string());
            return Ok(Verdict::Reject);
        }
        if new_acts.is_empty() {
            return Ok(Verdict::Ignore);
        }

        self.accounts.note_new_data();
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
