//! Head tracking: which head is newest, which heads conflict, and which are known overall,
//! regardless of the peer that presented them.
//!
//! Invariants: a head is recorded only after its signature has been verified, and is never replaced
//! by a lower one. It stays known even if no peer delivers its records, and is sent to any peer
//! that requests it. One honest peer is therefore enough to learn of newer data.

use super::{Event, Output, Replica, Sabotage};
use crate::agency::{Agency, AgencyError};
use crate::catalogue::Catalogue;
use crate::federation::Admittance;
use crate::fork::Fork;
use crate::head::{Head, HeadError};
use crate::id::{AgencyId, Digest, HeadId, NodeId, hash};
use crate::limits::{CLOCK_SKEW_MAX, FORMER_HEADS_MAX, OWN_FORMER_HEADS_MAX};
use crate::record::Position;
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
    /// Processes an agency's key statements, and returns whether they belong to an overruled chain.
    fn is_overruled(&mut self, id: AgencyId, statements: &[Vec<u8>]) -> Result<bool, String> {
        let is_known = |replica: &Self| {
            let held = replica.catalogues.get(&id).map(|held| &held.agency);
            held.is_none_or(|held| held.has_stated(statements))
        };
        if is_known(self) {
            return Ok(false); // The common case, which needs no copy.
        }
        self.follow_keys(id, statements.to_vec())?;
        Ok(!is_known(self))
    }

    /// Adopts the key statements that come with a pinned head, if the known ones cannot verify it
    /// because the agency's key has changed since. Returns whether it did. In that case
    /// [`Replica::apply_pins`] applies the pin once the input has been handled.
    fn learn_pin_keys(&mut self, from: NodeId, statements: &[Vec<u8>], head: &Head) -> bool {
        let id = head.agency();
        let is_pin = matches!(self.admittance(&id), Admittance::Pinned(pin) if pin == head);
        if !is_pin {
            return false;
        }
        let Some(held) = self.catalogues.get(&id) else { return false };
        if head.verify(&held.agency, &self.federation).is_ok() {
            return false;
        }

        let Ok(theirs) = Agency::open(statements.to_vec()) else { return false };
        // Any chain of keys is accepted, because the council chose this head.
        if theirs.id() != id || head.verify(&theirs, &self.federation).is_err() {
            return false;
        }

        if let Some(held) = self.catalogues.change(&id) {
            held.rekey(theirs, &self.federation);
        }
        self.pins.insert(id, from);
        true
    }

    /// Applies the pins whose keys have just been learnt.
    pub(super) fn apply_pins(&mut self) -> Result<(), S::Error> {
        for (id, from) in core::mem::take(&mut self.pins) {
            if let Admittance::Pinned(head) = self.admittance(&id) {
                let head = head.clone();
                if self.is_blocked(&id) {
                    self.keep_head_only(id)?;
                } else {
                    self.pin(id, &head)?;
                }
                self.add_source(id, from);
                self.accounts.note_news();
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
        let known = self.catalogues.get(&head.agency()).map(|held| held.agency.statements());
        // A new agency's statements are verified later anyway.
        let has_unknown_statements = known.is_some_and(|known| !known.starts_with(statements));
        if channel == Channel::Gossip && has_unknown_statements {
            match Agency::open(statements.to_vec()) {
                Ok(_) | Err(AgencyError::UnknownStatement) => {}
                Err(error) => return Err(error.to_string()),
            }
        }

        let names_signing_key =
            usize::try_from(head.key_index()).is_ok_and(|index| index < statements.len());
        if channel == Channel::Gossip && !names_signing_key {
            return Err("a head without the statement that names its key".to_owned());
        }
        Ok(())
    }

    /// Returns whether to accept a head signed with a replaced key. An agency's own node is the
    /// first to have the statements of a key recovery, and the catalogue that it must fetch back is
    /// signed with the old key. Such a head is accepted only in a response, because an unsolicited
    /// one is a thief's. So is one from after the key's retirement.
    fn accepts_former_key(&self, head: &Head, channel: Channel) -> bool {
        let own = self.own.as_ref().filter(|own| own.signer.agency() == head.agency());
        let is_requested = channel == Channel::Answer && own.is_some_and(|own| !own.gate.is_open());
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
        if !self.knows_signer(from, statements, &head)? {
            return Ok(Judgement::Undecided);
        }
        if self.knows_head(from, &head) {
            return Ok(Judgement::Known);
        }

        if !self.is_valid(&head, channel)? {
            return Ok(Judgement::Undecided);
        }
        Ok(self.compare_head(from, head))
    }

    /// Registers the head's agency if it is new. Returns whether the agency is then known, and its
    /// statements are not overruled.
    fn knows_signer(
        &mut self,
        from: NodeId,
        statements: Vec<Vec<u8>>,
        head: &Head,
    ) -> Result<bool, String> {
        if self.catalogues.contains(&head.agency()) {
            // The sender of an overruled chain may not know that it is, and gets no strike.
            Ok(!self.is_overruled(head.agency(), &statements)?)
        } else {
            self.register_agency(from, statements, head)
        }
    }

    /// Returns whether a head is already known. If it is current, the sender becomes a source of
    /// its records.
    fn knows_head(&mut self, from: NodeId, head: &Head) -> bool {
        let agency = head.agency();
        let held = self.catalogues.get(&agency);
        let mut newest = held.into_iter().flat_map(|held| held.head.iter().chain(&held.claimed));
        if newest.any(|known| known == head) {
            self.add_source(agency, from);
            return true;
        }
        self.former.get(&agency).is_some_and(|former| former.contains(head))
    }

    /// Verifies a head. Returns `false` if it cannot be accepted now, or the reason for a strike if
    /// it is provably invalid.
    fn is_valid(&self, head: &Head, channel: Channel) -> Result<bool, String> {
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
        let former = self.former.get(&agency).into_iter().flatten();
        let known = former.chain(&catalogue.head).chain(&catalogue.claimed);
        let fork = known.filter_map(|known| Fork::between(known, &head)).next_back();

        let newest_rank = catalogue.head.iter().chain(&catalogue.claimed).map(Head::rank).max();
        let is_newer = newest_rank.is_none_or(|newest_rank| head.rank() > newest_rank)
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
        self.accounts.note_news();

        let Some(catalogue) = self.catalogues.note(&agency) else { return };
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
            if superseded.as_ref().is_some_and(|before| before.position().epoch < position.epoch) {
                self.fetches.retry_withheld(&agency);
            }
            self.add_origin(agency, from);
            superseded
        };

        self.former.entry(agency).or_default().extend(superseded);
        self.trim_former_heads(agency);
        self.recover_if_own(agency, position);
    }

    /// Removes stored records beyond the heads that were just adopted. No honest head commits to
    /// them, and a node without them could not complete a head that did. Returns whether any agency
    /// had such records.
    pub(super) fn cut_overrun(&mut self) -> Result<bool, S::Error> {
        let overrun = core::mem::take(&mut self.overrun);
        for agency in &overrun {
            if self.is_blocked(agency) {
                continue;
            }
            let claimed = self.catalogues.get(agency).and_then(|held| held.claimed.clone());
            let Some(head) = claimed else { continue };
            self.remove_after(*agency, head.position())?;

            let Some(mut catalogue) = self.catalogues.get(agency).cloned() else { continue };
            let is_complete = catalogue.completes(&head);
            if is_complete {
                Self::adopt_head(&mut catalogue, &head);
            } else {
                // The remaining records do not match the head, so the fetch starts from the
                // beginning.
                catalogue.cursor = Position::START;
                catalogue.checked = Position::START;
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
        let known = catalogue.fork.as_ref();
        if known.is_some_and(|known| known.rank() >= fork.rank()) {
            return false;
        }

        let position = fork.position();
        let is_first = known.is_none_or(|known| known.position().epoch < position.epoch);
        let heads = fork.heads().map(Head::id);
        let proof = ForkProof {
            statements: catalogue.agency.statements().to_vec(),
            heads: fork.heads().map(|head| head.bytes().to_vec()),
        };

        self.rescue_fork(&fork);
        if let Some(catalogue) = self.catalogues.change(&agency) {
            catalogue.fork = Some(fork);
        }
        if is_first {
            self.outputs.push(Output::Event(Event::Forked { agency, position, heads }));
            // An agency that forks endlessly exhausts its budget. Reconciliation then spreads the
            // proof.
            if self.spend_head(agency) {
                self.outputs.push(Output::Announce(proof.encode()));
            }
            self.own_forked(agency);
            self.accounts.note_news();
        }
        is_first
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

    /// Drops all but the most recent superseded heads of an agency. More are kept for our own
    /// agency, because no other node may have seen them.
    pub(super) fn trim_former_heads(&mut self, agency: AgencyId) {
        let kept_max =
            if self.own_agency() == Some(agency) { OWN_FORMER_HEADS_MAX } else { FORMER_HEADS_MAX };
        if let Some(former) = self.former.get_mut(&agency) {
            former.drain(..former.len().saturating_sub(kept_max));
        }
    }

    /// Returns the digest of all known heads, whether held or claimed. Replicas with equal digests
    /// have nothing to exchange.
    pub fn known(&self) -> Digest {
        *self.catalogues.digests().known.get_or_init(|| {
            let counted = self.catalogues.iter().filter(|held| self.is_compared(&held.id()));
            let mut heads = Vec::new();
            for catalogue in counted {
                heads.append(&mut self.digest_input(catalogue));
            }
            Digest::from_bytes(hash("dela 2 heads known", &[&heads]))
        })
    }

    /// Returns an agency's input to the digest of known heads: its id, then the ids of the held
    /// head, the claimed head and the losing head of an unresolved fork, with zeros for an absent
    /// head. It is empty if the agency has signed no head, because no other node can know of that
    /// agency.
    pub(super) fn digest_input(&self, catalogue: &Catalogue) -> Vec<u8> {
        let (held, claimed) = self.counted_heads(catalogue);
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
