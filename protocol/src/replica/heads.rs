//! Head tracking: which head is newest, which heads conflict, and which are known overall,
//! regardless of the peer that presented them.
//!
//! Invariants: a head is recorded only after its signature has been verified, and is never replaced
//! by a lower one. It stays known even if no peer delivers its records, and is sent to any peer
//! that requests it. One honest peer is therefore enough to learn of newer data.

use super::policy::AdvertisedHeads;
use super::{Event, Output, Replica, Sabotage};
use crate::agency::{Agency, AgencyError};
use crate::catalogue::Catalogue;
use crate::federation::Admittance;
use crate::fork::Fork;
use crate::head::{Head, HeadError};
use crate::id::{AgencyId, Digest, HeadId, NodeId, hash};
use crate::limits::{CLOCK_SKEW_MAX, FORMER_HEADS_MAX, OWN_FORMER_HEADS_MAX};

use crate::store::{Batch, Store};
use crate::wire::ForkProof;

/// How a received head compares with the known ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Judgement {
    /// It is newer than any known head, and is now the claimed head.
    Newer,
    /// It is already known, or older than a known head.
    Known,
    /// It cannot be verified yet: it is dated in the future, or has an unknown key or version.
    Undecided,
}

/// How a head reached this node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Channel {
    /// By gossip.
    Gossip,
    /// In a response.
    Answer,
}

impl Channel {
    /// Returns the planted bug that admits every agency through this channel.
    fn sabotage(self) -> Sabotage {
        match self {
            Self::Gossip => Sabotage::AdmitByGossip,
            Self::Answer => Sabotage::AdmitByRound,
        }
    }
}

impl<S: Store> Replica<S> {
    /// Adopts an agency's key statements if they are preferred. Returns `false` if they belong to an
    /// overruled chain.
    fn follow_keys_unless_overruled(
        &mut self,
        agency: AgencyId,
        statements: &[Vec<u8>],
    ) -> Result<bool, String> {
        if !self.has_unknown_statements(&agency, statements) {
            return Ok(true); // The common case, which needs no copy.
        }
        self.follow_keys(agency, statements.to_vec())?;
        Ok(!self.has_unknown_statements(&agency, statements))
    }

    fn has_unknown_statements(&self, agency: &AgencyId, statements: &[Vec<u8>]) -> bool {
        self.catalogues
            .get(agency)
            .is_some_and(|catalogue| !catalogue.agency.has_stated(statements))
    }

    /// Adopts the key statements that come with a pinned head, if the known ones cannot verify it
    /// because the agency's key has changed since. Returns whether it did. In that case
    /// [`Replica::apply_pins`] applies the pin once the input has been handled.
    fn learn_pin_keys(&mut self, from: NodeId, statements: &[Vec<u8>], head: &Head) -> bool {
        let agency = head.agency();
        let is_pinned_head =
            matches!(self.admittance(&agency), Admittance::Pinned(pin) if pin == head);
        if !is_pinned_head {
            return false;
        }
        let Some(catalogue) = self.catalogues.get(&agency) else { return false };
        if head.verify(&catalogue.agency, &self.federation).is_ok() {
            return false;
        }

        let Ok(presented) = Agency::open(statements.to_vec()) else { return false };
        // Any chain of keys is accepted, because the council chose this head.
        if presented.id() != agency || head.verify(&presented, &self.federation).is_err() {
            return false;
        }

        if let Some(catalogue) = self.catalogues.change(&agency) {
            catalogue.rekey(presented, &self.federation);
        }
        self.pins.insert(agency, from);
        true
    }

    /// Applies the pins whose keys have just been learnt.
    pub(super) fn apply_pins(&mut self) -> Result<(), S::Error> {
        for (agency, from) in core::mem::take(&mut self.pins) {
            if let Admittance::Pinned(head) = self.admittance(&agency) {
                let head = head.clone();
                if self.is_blocked(&agency) {
                    self.keep_head_only(agency)?;
                } else {
                    self.pin(agency, &head)?;
                }
                self.add_source(agency, from);
                self.accounts.note_new_data();
            }
        }
        Ok(())
    }

    /// Returns the judgement on a head whose agency the council has restricted, or `None` if it
    /// should be processed normally.
    fn council_restriction(&self, head: &Head, channel: Channel) -> Option<Judgement> {
        match self.admittance(&head.agency()) {
            Admittance::Full => None,
            Admittance::Pinned(pin) if pin == head => Some(Judgement::Known),
            Admittance::Pinned(_) if self.has(Sabotage::IgnorePin) => None,
            Admittance::None if self.has(channel.sabotage()) => None,
            // The sender may not know of the decision yet.
            Admittance::Pinned(_) | Admittance::Frozen | Admittance::Hidden | Admittance::None => {
                Some(Judgement::Undecided)
            }
        }
    }

    /// Rejects a gossiped head whose statements are incomplete or wrongly signed, even if the valid
    /// ones are known here. A node that does not know the agency would reject it if we forwarded
    /// it.
    fn check_statements(
        &self,
        statements: &[Vec<u8>],
        head: &Head,
        channel: Channel,
    ) -> Result<(), String> {
        if channel != Channel::Gossip {
            return Ok(());
        }

        // A new agency's statements are verified later anyway.
        if let Some(catalogue) = self.catalogues.get(&head.agency())
            && !catalogue.agency.statements().starts_with(statements)
        {
            match Agency::open(statements.to_vec()) {
                Ok(_) | Err(AgencyError::UnknownStatement) => {}
                Err(error) => return Err(error.to_string()),
            }
        }

        let names_signing_key =
            usize::try_from(head.key_index()).is_ok_and(|index| index < statements.len());
        if !names_signing_key {
            return Err("a head without the statement that names its key".to_owned());
        }
        Ok(())
    }

    /// Returns whether to accept a head signed with a replaced key. An agency's own node is the
    /// first to have the statements of a key recovery, and the catalogue that it must fetch back is
    /// signed with the old key. Such a head is accepted only in a response, because an unsolicited
    /// one is a thief's. So is one from after the key's retirement.
    fn accepts_former_key(&self, head: &Head, channel: Channel) -> bool {
        let is_own_head = self.own_agency() == Some(head.agency());
        let is_requested = is_own_head && channel == Channel::Answer && self.is_gate_closed();
        (is_requested && !self.is_void_head(head)) || self.has(Sabotage::AcceptOldKeys)
    }

    /// Processes a head from a peer, and registers its agency if that is new.
    ///
    /// Returns the judgement, or the reason for a strike.
    pub(super) fn receive_head(
        &mut self,
        from: NodeId,
        channel: Channel,
        statements: Vec<Vec<u8>>,
        head: Head,
    ) -> Result<Judgement, String> {
        if self.learn_pin_keys(from, &statements, &head) {
            return Ok(Judgement::Newer);
        }
        if let Some(judgement) = self.council_restriction(&head, channel) {
            return Ok(judgement);
        }

        self.check_statements(&statements, &head, channel)?;
        if !self.learn_signer(from, statements, &head)? {
            return Ok(Judgement::Undecided);
        }
        if self.recognise_known_head(from, &head) {
            return Ok(Judgement::Known);
        }

        if !self.verify_head(&head, channel)? {
            return Ok(Judgement::Undecided);
        }
        Ok(self.compare_head(from, head))
    }

    /// Registers the head's agency if it is new. Returns whether the agency is then known, and its
    /// statements are not overruled.
    fn learn_signer(
        &mut self,
        from: NodeId,
        statements: Vec<Vec<u8>>,
        head: &Head,
    ) -> Result<bool, String> {
        if self.catalogues.contains(&head.agency()) {
            // The sender of an overruled chain may not know that it is, and gets no strike.
            self.follow_keys_unless_overruled(head.agency(), &statements)
        } else {
            self.register_agency(from, statements, head)
        }
    }

    /// Returns whether a head is already known. If it is current, the sender becomes a source of
    /// its records.
    fn recognise_known_head(&mut self, from: NodeId, head: &Head) -> bool {
        let agency = head.agency();
        let is_current = self
            .catalogues
            .get(&agency)
            .is_some_and(|catalogue| catalogue.known_heads().any(|known| known == head));
        if is_current {
            self.add_source(agency, from);
            return true;
        }
        self.former_heads.get(&agency).is_some_and(|former_heads| former_heads.contains(head))
    }

    /// Verifies a head. Returns `false` if it cannot be accepted now, or the reason for a strike if
    /// it is provably invalid.
    fn verify_head(&self, head: &Head, channel: Channel) -> Result<bool, String> {
        let agency = head.agency();
        let Some(catalogue) = self.catalogues.get(&agency) else { return Ok(false) };
        match head.verify(&catalogue.agency, &self.federation) {
            Ok(()) => {}
            Err(HeadError::UnknownKey(_)) => return Ok(false),
            // The same index is another key on another chain, and the responder may not know that
            // its chain is overruled. We cannot tell, because only the first head in a response has
            // statements. Key 0 is the same on every chain.
            Err(_) if channel == Channel::Answer && head.key_index() > 0 => return Ok(false),
            Err(error) => return Err(error.to_string()),
        }

        let is_timely = head.commitment().issued_at <= self.now.after(CLOCK_SKEW_MAX);
        // Only the agency's current key may sign heads.
        let is_by_current_key = head.key_index() == catalogue.agency.key_index();
        Ok(is_timely && (is_by_current_key || self.accepts_former_key(head, channel)))
    }

    /// Compares a valid head with the known ones. Follows it if it is newer, and records a fork if
    /// it contradicts one.
    fn compare_head(&mut self, from: NodeId, head: Head) -> Judgement {
        let agency = head.agency();
        let Some(catalogue) = self.catalogues.get(&agency) else { return Judgement::Undecided };
        let known_heads = self.former_heads_of(&agency).chain(catalogue.known_heads());
        let fork = known_heads.rev().find_map(|known| Fork::between(known, &head));

        let is_newer = catalogue.newest_rank().is_none_or(|newest_rank| head.rank() > newest_rank)
            || self.has(Sabotage::AcceptOlderHeads);
        if is_newer {
            self.follow_head(from, head);
        }
        if let Some(fork) = fork {
            self.record_fork(fork);
        }
        if is_newer { Judgement::Newer } else { Judgement::Known }
    }

    /// Adopts a head as the agency's newest: as the held head if all its records are here, and
    /// otherwise as the claimed head.
    fn follow_head(&mut self, from: NodeId, head: Head) {
        let agency = head.agency();
        let position = head.position();
        let is_blocked = self.is_blocked(&agency);
        self.accounts.note_new_data();

        let Some(catalogue) = self.catalogues.change_unsaved(&agency) else { return };
        if position < catalogue.cursor {
            // The previous key signed records beyond this head. The set is not complete until they
            // have been removed.
            self.overrun.insert(agency);
        }

        let superseded = if catalogue.completes(&head) && !is_blocked {
            // The set already matches, whichever heads were missed in between.
            let Some(catalogue) = self.catalogues.change(&agency) else { return };
            let superseded = catalogue.head.clone();
            Self::adopt_head(catalogue, &head);
            self.outputs.push(Output::Event(Event::Completed { agency, position }));
            self.finish_fetch(agency);
            superseded
        } else {
            let superseded = catalogue.claimed.replace(head);
            let is_new_epoch = superseded
                .as_ref()
                .is_some_and(|earlier| earlier.position().epoch < position.epoch);
            if is_new_epoch {
                self.fetches.retry_withheld(&agency);
            }
            self.add_origin(agency, from);
            superseded
        };

        self.remember_former_head(agency, superseded);
        self.recover_if_own(agency, position);
    }

    /// Removes stored records beyond the heads that were just adopted. No honest head commits to
    /// them, and a node without them could not complete a head that did. Returns whether any agency
    /// had such records.
    pub(super) fn remove_overrun_records(&mut self) -> Result<bool, S::Error> {
        let overrun = core::mem::take(&mut self.overrun);
        for agency in &overrun {
            if self.is_blocked(agency) {
                continue;
            }
            let Some(head) = self.catalogues.claimed_head(agency).cloned() else { continue };
            self.remove_after(*agency, head.position())?;

            let Some(mut catalogue) = self.catalogues.get(agency).cloned() else { continue };
            let is_complete = catalogue.completes(&head);
            if is_complete {
                Self::adopt_head(&mut catalogue, &head);
            } else {
                catalogue.rewind();
            }
            self.commit(Batch::of(catalogue, self.now), None)?;
            if is_complete {
                self.finish_fetch(*agency);
            }
        }
        Ok(!overrun.is_empty())
    }

    /// Stores a fork proof, and returns whether it is the first of its epoch. The first is reported
    /// and gossiped immediately. Of further forks in that epoch, the greatest proof is kept, and
    /// spreads only by reconciliation.
    pub(super) fn record_fork(&mut self, fork: Fork) -> bool {
        let agency = fork.agency();
        let Some(catalogue) = self.catalogues.get(&agency) else { return false };
        let known_fork = catalogue.fork.as_ref();
        if known_fork.is_some_and(|known_fork| known_fork.rank() >= fork.rank()) {
            return false;
        }

        let position = fork.position();
        let is_first_of_epoch =
            known_fork.is_none_or(|known_fork| known_fork.position().epoch < position.epoch);
        let heads = fork.heads().map(Head::id);
        let proof = ForkProof {
            statements: catalogue.agency.statements().to_vec(),
            heads: fork.heads().map(|head| head.bytes().to_vec()),
        };

        self.rescue_fork(&fork);
        if let Some(catalogue) = self.catalogues.change(&agency) {
            catalogue.fork = Some(fork);
        }
        if is_first_of_epoch {
            self.outputs.push(Output::Event(Event::Forked { agency, position, heads }));
            // An agency that forks endlessly exhausts its budget. Reconciliation then spreads the
            // proof.
            if self.try_spend_head_budget(agency) {
                self.outputs.push(Output::Announce(proof.encode()));
            }
            self.note_fork_if_own(agency);
            self.accounts.note_new_data();
        }
        is_first_of_epoch
    }

    /// Registers a new agency from one of its heads. Returns `false` if there is no free slot, or
    /// if the head cannot be verified with the statements or by this version.
    fn register_agency(
        &mut self,
        from: NodeId,
        statements: Vec<Vec<u8>>,
        head: &Head,
    ) -> Result<bool, String> {
        if !self.has_room(&from, &statements) {
            return Ok(false);
        }

        let agency = match Agency::open(statements) {
            Ok(agency) if agency.id() == head.agency() => agency,
            Ok(_) => return Err("a head with the statements of another agency".to_owned()),
            Err(AgencyError::UnknownStatement) => return Ok(false),
            Err(error) => return Err(error.to_string()),
        };

        match head.verify(&agency, &self.federation) {
            Ok(()) => {}
            // Some of the agency's statements did not come with the head.
            Err(HeadError::UnknownKey(_)) => return Ok(false),
            Err(error) => return Err(error.to_string()),
        }

        self.take_slots(&from, agency.statements());
        self.catalogues.begin(Catalogue::new(agency));
        Ok(true)
    }

    /// Keeps a superseded head, because a head that contradicts it proves a fork. Only the most recent
    /// are kept, and more of our own agency's, because no other node may have seen them.
    pub(super) fn remember_former_head(&mut self, agency: AgencyId, superseded: Option<Head>) {
        let kept_max =
            if self.own_agency() == Some(agency) { OWN_FORMER_HEADS_MAX } else { FORMER_HEADS_MAX };
        let former_heads = self.former_heads.entry(agency).or_default();
        former_heads.extend(superseded);
        former_heads.drain(..former_heads.len().saturating_sub(kept_max));
    }

    /// Returns an agency's remembered superseded heads, the newest last.
    pub(super) fn former_heads_of(
        &self,
        agency: &AgencyId,
    ) -> impl DoubleEndedIterator<Item = &Head> + Clone + use<'_, S> {
        self.former_heads.get(agency).into_iter().flatten()
    }

    /// Returns the digest of all known heads, whether held or claimed. Replicas with equal digests
    /// have nothing to exchange.
    pub fn known(&self) -> Digest {
        *self.catalogues.digests().known.get_or_init(|| {
            let mut hash_input = Vec::new();
            for catalogue in self.compared_catalogues() {
                hash_input.append(&mut self.digest_input(catalogue));
            }
            Digest::from_bytes(hash("dela 2 heads known", &[&hash_input]))
        })
    }

    /// Returns an agency's input to the digest of known heads: its id, then the ids of the held
    /// head, the claimed head and the losing head of an unresolved fork, with zeros for an absent
    /// head. It is empty if the agency has signed no head, because no other node can know of that
    /// agency.
    pub(super) fn digest_input(&self, catalogue: &Catalogue) -> Vec<u8> {
        let AdvertisedHeads { held, claimed } = self.advertised_heads(catalogue);
        if held.is_none() && claimed.is_none() {
            return Vec::new();
        }
        encode_heads(&catalogue.id(), [held, claimed, self.open_fork(catalogue).map(Fork::loser)])
    }
}

/// Returns the bytes of [`Replica::digest_input`] for these heads.
pub(super) fn encode_heads(agency: &AgencyId, heads: [Option<&Head>; 3]) -> Vec<u8> {
    let heads = heads.map(|head| *head.map_or(HeadId::NONE, Head::id).as_bytes());
    [agency.as_bytes(), heads.as_flattened()].concat()
}
