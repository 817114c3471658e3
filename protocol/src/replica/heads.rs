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

/// What a head that was shown to us turned out to be.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Judgement {
    /// Newer than any we knew: it is now the claimed head.
    Newer,
    /// Known, or older than one we know.
    Known,
    /// Not for us to judge: signed in the future, or by a key or in a version
    /// we have not heard of.
    Undecided,
}

/// By which way a head was shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Way {
    /// By gossip.
    Gossip,
    /// In an answer.
    Answer,
}

impl Way {
    /// Returns the bug that lets everybody in by this way.
    fn sabotage(self) -> Sabotage {
        match self {
            Self::Gossip => Sabotage::AdmitByGossip,
            Self::Answer => Sabotage::AdmitByRound,
        }
    }
}

impl<S: Store> Replica<S> {
    /// Takes in statements about an agency's keys, and returns whether they are of
    /// a line that we know to have been overruled.
    fn is_overruled(&mut self, id: AgencyId, statements: &[Vec<u8>]) -> Result<bool, String> {
        let is_known = |replica: &Self| {
            let held = replica.catalogues.get(&id).map(|held| &held.agency);
            held.is_none_or(|held| held.has_stated(statements))
        };
        if is_known(self) {
            return Ok(false); // As most heads have it: nothing is copied.
        }
        self.follow_keys(id, statements.to_vec())?;
        Ok(!is_known(self))
    }

    /// Takes in the keys by which an agency is pinned to a head, if we did not know
    /// them: its key was replaced since we heard of it last, and the statements that
    /// say so come with the head. The head itself is taken up when the input has been
    /// dealt with ([`Replica::take_up_pins`]). Returns whether it will be.
    fn learns_pin(&mut self, from: NodeId, statements: &[Vec<u8>], head: &Head) -> bool {
        let id = head.agency();
        let is_pin = matches!(self.admittance(&id), Admittance::Pinned(pin) if pin == head);
        let Some(held) = self.catalogues.get(&id).filter(|_| is_pin) else { return false };
        if head.verify(&held.agency, &self.federation).is_ok() {
            return false;
        }
        let Ok(theirs) = Agency::open(statements.to_vec()) else { return false };
        // On whichever line: the council has chosen it.
        if theirs.id() != id || head.verify(&theirs, &self.federation).is_err() {
            return false;
        }
        if let Some(held) = self.catalogues.change(&id) {
            held.rekey(theirs, &self.federation);
        }
        self.pins.insert(id, from);
        true
    }

    /// Takes up the heads that agencies are pinned to and whose keys have just been
    /// learned.
    pub(super) fn take_up_pins(&mut self) -> Result<(), S::Error> {
        for (id, from) in core::mem::take(&mut self.pins) {
            if let Admittance::Pinned(head) = self.admittance(&id) {
                let head = head.clone();
                if self.is_blocked(&id) {
                    self.keep_head_only(id)?;
                } else {
                    self.pin(id, &head)?;
                }
                self.source(id, from);
                self.accounts.note_news();
            }
        }
        Ok(())
    }

    /// Returns what a head is of which the council lets nothing more be taken in.
    fn kept_out(&self, head: &Head, way: Way) -> Option<Judgement> {
        match self.admittance(&head.agency()) {
            Admittance::Full => None,
            Admittance::Pinned(pin) if pin == head => Some(Judgement::Known),
            Admittance::Pinned(_) if self.has(Sabotage::IgnorePin) => None,
            Admittance::None if self.has(way.sabotage()) => None,
            // Who shows it may not know yet.
            Admittance::Pinned(_) | Admittance::Frozen | Admittance::Hidden | Admittance::None => {
                Some(Judgement::Undecided)
            }
        }
    }

    /// Refuses by gossip what those would refuse to whom it is passed on, and who know
    /// nothing of the agency yet: without all its statements, or with some that are not
    /// signed, though we know by others what they say.
    fn demand_sound(&self, statements: &[Vec<u8>], head: &Head, way: Way) -> Result<(), String> {
        let known = self.catalogues.get(&head.agency()).map(|held| held.agency.statements());
        // Of an agency that is new they are opened anyway.
        let is_other = known.is_some_and(|known| !known.starts_with(statements));
        if way == Way::Gossip && is_other {
            match Agency::open(statements.to_vec()) {
                Ok(_) | Err(AgencyError::UnknownStatement) => {}
                Err(error) => return Err(error.to_string()),
            }
        }
        let is_whole =
            usize::try_from(head.key_index()).is_ok_and(|index| index < statements.len());
        if way == Way::Gossip && !is_whole {
            return Err("a head without the statement that names its key".to_owned());
        }
        Ok(())
    }

    /// Returns whether a head may be signed with a key that was replaced. An agency's
    /// own node has the statements of a recovery before anybody else, and what it is
    /// to get back is signed with the key before. That is asked for; what comes by
    /// itself is a thief's.
    fn takes_former_keys(&self, id: &AgencyId, way: Way) -> bool {
        let own = self.own.as_ref().filter(|own| own.signer.agency() == *id);
        let is_asked_for = way == Way::Answer && own.is_some_and(|own| !own.gate.is_open());
        is_asked_for || self.has(Sabotage::AcceptOldKeys)
    }

    /// Takes in a head that a peer showed us, and its agency.
    ///
    /// Returns what it is, or why the peer is to blame.
    pub(super) fn receive_head(
        &mut self,
        from: NodeId,
        way: Way,
        statements: Vec<Vec<u8>>,
        head: Head,
    ) -> Result<Judgement, String> {
        if self.learns_pin(from, &statements, &head) {
            return Ok(Judgement::Newer);
        }
        if let Some(judgement) = self.kept_out(&head, way) {
            return Ok(judgement);
        }
        self.demand_sound(&statements, &head, way)?;
        if !self.knows_signer(from, statements, &head)? {
            return Ok(Judgement::Undecided);
        }
        if self.knows_head(from, &head) {
            return Ok(Judgement::Known);
        }
        if !self.is_valid(&head, way)? {
            return Ok(Judgement::Undecided);
        }
        Ok(self.weigh(from, head))
    }

    /// Returns whether the agency of a head is known, by the keys we go by, or has
    /// just become so.
    fn knows_signer(
        &mut self,
        from: NodeId,
        statements: Vec<Vec<u8>>,
        head: &Head,
    ) -> Result<bool, String> {
        if self.catalogues.contains(&head.agency()) {
            // Who shows what was overruled may not know: it is not to blame.
            Ok(!self.is_overruled(head.agency(), &statements)?)
        } else {
            self.meet(from, statements, head)
        }
    }

    /// Returns whether a head was known before; its records can be had of who shows it.
    fn knows_head(&mut self, from: NodeId, head: &Head) -> bool {
        let agency = head.agency();
        let held = self.catalogues.get(&agency);
        let mut newest = held.into_iter().flat_map(|held| held.head.iter().chain(&held.claimed));
        if newest.any(|known| known == head) {
            self.source(agency, from);
            return true;
        }
        self.former.get(&agency).is_some_and(|former| former.contains(head))
    }

    /// Returns whether a head is signed as it must be, or why who shows it is to blame;
    /// `false` where that is not for us to judge.
    fn is_valid(&self, head: &Head, way: Way) -> Result<bool, String> {
        let agency = head.agency();
        let Some(catalogue) = self.catalogues.get(&agency) else { return Ok(false) };
        match head.verify(&catalogue.agency, &self.federation) {
            Ok(()) => {}
            Err(HeadError::UnknownKey(_)) => return Ok(false),
            // On another line of keys it is another key, and who answers with what it holds
            // need not know that its line was overruled. Statements come with the first head
            // of an answer alone. The first key is that of every line.
            Err(_) if way == Way::Answer && head.key_index() > 0 => return Ok(false),
            Err(error) => return Err(error.to_string()),
        }
        let is_of_now = head.commitment().issued_at <= self.now.after(CLOCK_SKEW_MAX);
        // Where a key was replaced, the one after it speaks.
        let is_by_key = head.key_index() == catalogue.agency.key_index();
        Ok(is_of_now && (is_by_key || self.takes_former_keys(&agency, way)))
    }

    /// Compares a valid head with those that are known: a newer one is followed, and
    /// one that contradicts another proves a fork.
    fn weigh(&mut self, from: NodeId, head: Head) -> Judgement {
        let agency = head.agency();
        let Some(catalogue) = self.catalogues.get(&agency) else { return Judgement::Undecided };
        let former = self.former.get(&agency).into_iter().flatten();
        let known = former.chain(&catalogue.head).chain(&catalogue.claimed);
        let fork = known.filter_map(|known| Fork::between(known, &head)).next_back();
        let best = catalogue.head.iter().chain(&catalogue.claimed).map(Head::rank).max();
        let is_newer = best.is_none_or(|best| head.rank() > best);
        let is_newer = is_newer || self.has(Sabotage::AcceptOlderHeads);
        if is_newer {
            self.follow_head(from, head);
        }
        if let Some(fork) = fork {
            self.forked(fork);
        }
        if is_newer { Judgement::Newer } else { Judgement::Known }
    }

    /// Takes a head as the agency's newest: completed, where all that it commits to is
    /// here, and else announced.
    fn follow_head(&mut self, from: NodeId, head: Head) {
        let (agency, position) = (head.agency(), head.position());
        let is_blocked = self.is_blocked(&agency);
        self.accounts.note_news();
        let Some(catalogue) = self.catalogues.note(&agency) else { return };
        if position < catalogue.cursor {
            // The key before this one was used to run ahead. Until what stands after the head
            // is gone, the set is not taken for complete.
            self.overrun.insert(agency);
        }
        let superseded = if catalogue.completes(&head) && !is_blocked {
            // It changes nothing in the set: whichever heads were missed before it, all
            // that it commits to is here.
            let Some(catalogue) = self.catalogues.change(&agency) else { return };
            let superseded = catalogue.head.clone();
            Self::settle(catalogue, &head);
            self.outputs.push(Output::Event(Event::Completed { agency, position }));
            self.ended(agency);
            superseded
        } else {
            let superseded = catalogue.claimed.replace(head);
            self.source(agency, from);
            superseded
        };
        self.former.entry(agency).or_default().extend(superseded);
        self.forget_former(agency);
        self.own_head_elsewhere(agency, position);
    }

    /// Removes what stands after the heads that were just followed, where more was held: no
    /// honest head commits to that, and who has not got it could not complete one that does.
    /// Returns whether there was any.
    pub(super) fn cut_overrun(&mut self) -> Result<bool, S::Error> {
        let overrun = core::mem::take(&mut self.overrun);
        for agency in &overrun {
            let head = self.catalogues.get(agency).and_then(|held| held.claimed.clone());
            let Some(head) = head.filter(|_| !self.is_blocked(agency)) else { continue };
            self.remove_after(*agency, head.position())?;
            let Some(mut catalogue) = self.catalogues.get(agency).cloned() else { continue };
            let is_whole = catalogue.completes(&head);
            if is_whole {
                Self::settle(&mut catalogue, &head);
            } else {
                catalogue.cursor = Position::START;
                catalogue.checked = Position::START;
            }
            self.commit(Batch::of(catalogue, self.now), None)?;
            if is_whole {
                self.ended(*agency);
            }
        }
        Ok(!overrun.is_empty())
    }

    /// Keeps the proof of a fork. The first of an epoch is told of and passed on
    /// at once; of an agency that goes on contradicting itself in that epoch the
    /// greatest proof is kept, and spreads by rounds alone. Returns whether it is
    /// the first.
    pub(super) fn forked(&mut self, fork: Fork) -> bool {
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
        if let Some(catalogue) = self.catalogues.change(&agency) {
            catalogue.fork = Some(fork);
        }
        if is_first {
            self.outputs.push(Output::Event(Event::Forked { agency, position, heads }));
            // Where an agency contradicts itself without end, rounds tell of it.
            if self.spend_head(agency) {
                self.outputs.push(Output::Announce(proof.encode()));
            }
            self.own_forked(agency);
            self.accounts.note_news();
        }
        is_first
    }

    /// Takes note of an agency nobody has told us of before, by a head of its own;
    /// returns whether there is room for it, and this version understands it.
    fn meet(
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
            // There are statements that did not come with it.
            Err(HeadError::UnknownKey(_)) => return Ok(false),
            Err(error) => return Err(error.to_string()),
        }
        self.take_room(&from, agency.statements());
        self.catalogues.begin(Catalogue::new(agency));
        Ok(true)
    }

    /// Forgets all but the last heads of an agency that were superseded; of our
    /// own we remember more, since nobody else may have seen them.
    pub(super) fn forget_former(&mut self, agency: AgencyId) {
        let kept_max =
            if self.own_agency() == Some(agency) { OWN_FORMER_HEADS_MAX } else { FORMER_HEADS_MAX };
        if let Some(former) = self.former.get_mut(&agency) {
            former.drain(..former.len().saturating_sub(kept_max));
        }
    }

    /// Returns the digest of all heads known, held or only announced: replicas
    /// for which it is equal have nothing to tell each other.
    pub fn known(&self) -> Digest {
        *self.catalogues.digests().known.get_or_init(|| {
            let counted = self.catalogues.iter().filter(|held| self.counts(&held.id()));
            let heads: Vec<u8> = counted.flat_map(|held| self.known_of(held)).collect();
            Digest::from_bytes(hash("dela 2 heads known", &[&heads]))
        })
    }

    /// Returns what is known of an agency's heads, as it is digested: the one that
    /// is held, the one that is announced, and the one that gave way in a fork that
    /// has not ended; zeros where there is none; nothing of an agency that has
    /// signed none, since nobody else can know of it.
    pub(super) fn known_of(&self, catalogue: &Catalogue) -> Vec<u8> {
        let (held, claimed) = self.counted_heads(catalogue);
        if held.is_none() && claimed.is_none() {
            return Vec::new();
        }
        digested(&catalogue.id(), [held, claimed, self.open_fork(catalogue).map(Fork::loser)])
    }
}

/// Returns the bytes of [`Replica::known_of`] for these heads.
pub(super) fn digested(agency: &AgencyId, heads: [Option<&Head>; 3]) -> Vec<u8> {
    let heads = heads.map(|head| *head.map_or(HeadId::NONE, Head::id).as_bytes());
    [agency.as_bytes(), heads.as_flattened()].concat()
}
