//! The behaviour of honest seats. They propose motions, vote for those of other honest seats, and
//! vote for only one successor of each charter.

use super::people::{Person, dishonest_max};
use super::{Deed, NODES, Run, Simulation};
use crate::federation::Member;
use crate::federation::card::Card;
use crate::federation::charter::{Charter, CharterStatement, Seat, Thresholds};
use crate::federation::decision::{Decision, Disposition, Motion, MotionStatement, Vote};
use crate::federation::keeping::RENEWAL;
use crate::federation::{Act, Federation, Progress, Standing};
use crate::id::MotionId;
use crate::key::{PublicKey, SecretKey};

impl Simulation {
    pub(super) fn honest_turn(&mut self) -> Run {
        // Favour the first nodes, which hold most seats on the first council.
        let candidates = if self.per_mille(500) { NODES / 2 } else { NODES };
        let node = self.index(candidates);
        self.vote_for_founding(node)?;
        self.vote_at(node)?;
        if self.per_mille(300) {
            self.move_at(node)?;
        }
        if self.per_mille(15) {
            self.resign_at(node)?;
        }
        Ok(())
    }

    /// Makes a node's agency resign, and apply again.
    fn resign_at(&mut self, index: usize) -> Run {
        let id = self.id;
        let now = self.now();
        let Some(person) = self.people.get(index) else { return Ok(()) };
        let Some(member) = self.node(index).member(&person.id()) else { return Ok(()) };
        let subject = member.card.resignation();
        let key = person.key(&member.card.statement().council_key).cloned();
        let Some(key) = key else { return Ok(()) };
        if member.standing != Standing::Member {
            return Ok(());
        }

        let vote = self.vote_for(&key, subject);
        if let Some(person) = self.people.get_mut(index) {
            person.apply(&id, now);
        }
        self.submit_acts(index, &[vote])
    }

    /// Signs a motion and records it in the ledger.
    pub(super) fn sign_motion(
        &mut self,
        key: &SecretKey,
        charter: &Charter,
        decision: Decision,
    ) -> Motion {
        let statement = MotionStatement {
            charter: charter.id(),
            decision,
            reason: String::new(),
            issued_at: self.now(),
        };
        let motion = Motion::sign(key, &self.id, &statement).expect("the motion is well-formed");
        self.record(&Act::Motion(motion.clone()));
        motion
    }

    /// Records an act in the ledger and the trace, and returns it encoded.
    pub(super) fn record(&mut self, act: &Act) -> Vec<u8> {
        match act {
            Act::Motion(motion) => {
                self.ledger.moved(motion);
                self.note(|run| {
                    format!(
                        "{} moves {} under {}: {}",
                        run.signer(motion.mover()),
                        motion.id().short(),
                        motion.statement().charter.short(),
                        run.describe(&motion.statement().decision)
                    )
                });
            }
            Act::Vote(vote) => {
                self.ledger.voted(vote);
                let side = if vote.is_for() { "for" } else { "against" };
                self.note(|run| {
                    format!("{} votes {side} {}", run.signer(vote.voter()), vote.motion().short())
                });
            }
            Act::Charter(_) => {}
        }
        act.encode()
    }

    /// Proposes a decision as a seat's node does, and returns the motion if it is new.
    pub(super) fn propose_at(
        &mut self,
        index: usize,
        key: &SecretKey,
        decision: Decision,
    ) -> Run<Option<MotionId>> {
        let node = self.node(index);
        let decision = node.ranked(&key.public(), decision);
        if let Some(id) = node.equal_motion(&key.public(), &decision).map(Motion::id) {
            let vote = self.vote_for(key, id);
            self.note_voted(index, id);
            return self.submit_acts(index, &[vote]).map(|()| None);
        }

        let Ok(motion) = node.propose(key, decision, String::new(), self.now()) else {
            return Ok(None);
        };
        let id = motion.id();
        let act = self.record(&Act::Motion(motion));
        self.submit_acts(index, &[act]).map(|()| Some(id))
    }

    /// Signs a vote and records it in the ledger.
    pub(super) fn sign_vote(&mut self, key: &SecretKey, motion: MotionId, is_for: bool) -> Vec<u8> {
        let vote = Vote::sign(key, &self.id, motion, is_for, self.now());
        self.record(&Act::Vote(vote))
    }

    pub(super) fn vote_for(&mut self, key: &SecretKey, motion: MotionId) -> Vec<u8> {
        self.sign_vote(key, motion, true)
    }

    pub(super) fn vote_against(&mut self, key: &SecretKey, motion: MotionId) -> Vec<u8> {
        self.sign_vote(key, motion, false)
    }

    /// Returns a motion as an act, followed by a vote for it by each key.
    pub(super) fn with_votes(&mut self, motion: Motion, keys: &[SecretKey]) -> Vec<Vec<u8>> {
        let id = motion.id();
        let mut acts = vec![Act::Motion(motion).encode()];
        acts.extend(keys.iter().map(|key| self.vote_for(key, id)));
        acts
    }

    pub(super) fn is_honest(&self, key: &PublicKey) -> bool {
        self.people.iter().take(NODES).any(|person| person.owns(key))
    }

    pub(super) fn is_dishonest(&self, key: &PublicKey) -> bool {
        self.people.iter().skip(NODES).any(|person| person.owns(key))
    }

    /// Returns whether a council has few enough dishonest seats to be trusted.
    fn is_safe_council(&self, seats: &[Seat], thresholds: Thresholds) -> bool {
        let dishonest = seats.iter().filter(|seat| !self.is_honest(&seat.key)).count();
        dishonest <= dishonest_max(seats.len(), thresholds)
    }

    /// Makes a founder vote for the first charter, once its node has it.
    fn vote_for_founding(&mut self, index: usize) -> Run {
        let Some(first) = self.node(index).first_charter() else { return Ok(()) };
        let founding = MotionId::founding(&first.id());
        let Some(person) = self.people.get(index) else { return Ok(()) };
        let Some(key) = person.key_on(first).cloned() else { return Ok(()) };
        if person.voted.contains(&founding) {
            return Ok(());
        }
        let vote = self.vote_for(&key, founding);
        self.note_voted(index, founding);
        self.submit_acts(index, &[vote])
    }

    fn note_voted(&mut self, index: usize, motion: MotionId) {
        if let Some(person) = self.people.get_mut(index) {
            person.voted.insert(motion);
        }
    }

    /// Makes a node's agency vote on the motions that are open there.
    fn vote_at(&mut self, index: usize) -> Run {
        let waiting: Vec<(Motion, Charter)> = self
            .node(index)
            .motions()
            .into_iter()
            .filter(|state| state.progress == Progress::Open)
            .map(|state| (state.motion.clone(), state.council.clone()))
            .collect();

        for (motion, council) in waiting {
            let keys = self.keys_for(index, &motion, &council);
            let has_voted =
                self.people.get(index).is_some_and(|person| person.voted.contains(&motion.id()));
            // People sometimes change their minds after a vote against.
            let reconsiders = self.lasting.is_some() && self.per_mille(50);
            if keys.is_empty() || (has_voted && !reconsiders) {
                continue;
            }

            let is_for = self.is_convinced(index, &motion);
            if self.lasting.is_some() && !self.may_vote(index, &keys, &motion, is_for) {
                continue;
            }
            let procrastinates = self.per_mille(150);
            if procrastinates {
                continue;
            }

            self.note_voted(index, motion.id());
            if is_for && matches!(motion.statement().decision, Decision::Amend(_)) {
                self.note_chosen_successor(index, &motion);
            }
            let votes: Vec<Vec<u8>> =
                keys.iter().map(|key| self.sign_vote(key, motion.id(), is_for)).collect();
            self.submit_acts(index, &votes)?;
        }
        Ok(())
    }

    /// Returns whether a node would sign a vote. Its previous vote may have closed the motion.
    fn may_vote(&self, index: usize, keys: &[SecretKey], motion: &Motion, is_for: bool) -> bool {
        let node = self.node(index);
        keys.iter().map(SecretKey::public).all(|key| {
            if is_for {
                node.objection(&key, motion).is_none()
            } else {
                // Rejecting a renewal is a decision to give the records up.
                node.signed_at(motion, &key, true).is_none() && motion.statement().reason != RENEWAL
            }
        })
    }

    /// Returns a seat's keys for a motion: its key on the council and, for an amendment, its key on
    /// the proposed council.
    fn keys_for(&self, index: usize, motion: &Motion, council: &Charter) -> Vec<SecretKey> {
        let Some(person) = self.people.get(index) else { return Vec::new() };
        let next = match &motion.statement().decision {
            Decision::Amend(next) => person.key_on(next),
            Decision::Admit { .. }
            | Decision::Suspend { .. }
            | Decision::Revoke { .. }
            | Decision::Quota { .. } => None,
        };
        let mut keys: Vec<SecretKey> = person.key_on(council).into_iter().cloned().collect();
        if let Some(next) = next
            && keys.iter().all(|key| key.public() != next.public())
        {
            keys.push(next.clone());
        }
        keys
    }

    fn is_convinced(&mut self, index: usize, motion: &Motion) -> bool {
        let is_honest = self.is_honest(motion.mover());
        if let Decision::Amend(next) = &motion.statement().decision {
            let charter = motion.statement().charter;
            let chosen = self.people.get(index).and_then(|person| person.chosen.get(&charter));
            let may_support = match self.lasting {
                Some(_) => self.has_no_competitor(index, Some(motion)),
                None => chosen.is_none_or(|chosen| *chosen == motion.id()),
            };
            let seats = &next.statement().seats;
            let thresholds = next.statement().thresholds;
            // Honest seats sometimes support a dishonest seat's motion too.
            return may_support
                && self.is_safe_council(seats, thresholds)
                && self.per_mille(if is_honest { 950 } else { 150 });
        }
        self.per_mille(if is_honest { 900 } else { 100 })
    }

    fn note_chosen_successor(&mut self, index: usize, motion: &Motion) {
        if let Some(person) = self.people.get_mut(index) {
            person.chosen.insert(motion.statement().charter, motion.id());
        }
    }

    /// Makes a node's agency move a motion, if it has a seat.
    fn move_at(&mut self, index: usize) -> Run {
        let Some(council) = self.node(index).charter().cloned() else { return Ok(()) };
        let key = self.people.get(index).and_then(|person| person.key_on(&council)).cloned();
        let Some(key) = key else { return Ok(()) };

        let is_amendment = self.per_mille(250);
        let decision = if !is_amendment {
            self.random_decision(index)
        } else if self.may_move_amendment(index, &council) {
            self.random_amendment(index, &council)
        } else {
            None
        };
        let Some(decision) = decision else { return Ok(()) };

        if self.lasting.is_some() {
            return self.propose_at(index, &key, decision).map(drop);
        }
        let motion = self.sign_motion(&key, &council, decision);
        if is_amendment {
            // It may have another key on the next council, with which it has yet to vote.
            self.note_chosen_successor(index, &motion);
        } else {
            self.note_voted(index, motion.id());
        }
        self.submit_acts(index, &[Act::Motion(motion).encode()])
    }

    /// Returns whether a seat is free to propose a successor to `council`. It supports only one.
    fn may_move_amendment(&self, index: usize, council: &Charter) -> bool {
        if self.lasting.is_some() {
            return self.has_no_competitor(index, None);
        }
        let is_uncommitted =
            self.people.get(index).is_some_and(|person| !person.chosen.contains_key(&council.id()));
        is_uncommitted && !self.awaits_amendment(index, council)
    }

    /// Returns whether an honest seat has moved a successor of a charter.
    fn awaits_amendment(&self, index: usize, council: &Charter) -> bool {
        self.node(index).motions().iter().any(|state| {
            state.council.id() == council.id()
                && matches!(state.motion.statement().decision, Decision::Amend(_))
                && self.is_honest(state.motion.mover())
        })
    }

    /// Returns a random decision about an agency.
    fn random_decision(&mut self, index: usize) -> Option<Decision> {
        let subject = self.random_subject(index);
        let roll = self.below(6);
        let serial = u32::try_from(self.below(4)).unwrap_or(0);
        let records_max = 1 + self.below(9);
        let disposition = if self.index(2) == 0 { Disposition::Hide } else { Disposition::Purge };

        let person = self.people.get(subject)?;
        let agency = person.id();
        let member = self.node(index).member(&agency);
        let card = self.card_to_admit(person, member)?.clone();

        let Some(member) = member else { return Some(Decision::Admit { card, generation: 1 }) };
        let generation = member.generation;
        if member.standing != Standing::Member {
            return Some(Decision::Admit { card, generation: generation.saturating_add(1) });
        }
        Some(match roll {
            0 | 1 => Decision::Suspend { agency, generation },
            2 => Decision::Revoke {
                agency,
                generation,
                disposition,
                last_head: None,
                successor: None,
            },
            _ => Decision::Quota { agency, generation, serial, records_max },
        })
    }

    /// Picks the person that a decision is about, which is usually a former member if there is one.
    fn random_subject(&mut self, index: usize) -> usize {
        let node = self.node(index);
        let is_former_member = |person: &Person| {
            node.member(&person.id()).is_some_and(|member| member.standing != Standing::Member)
        };
        match self.people.iter().position(is_former_member) {
            Some(former_member) if self.per_mille(700) => former_member,
            Some(_) | None => self.index(self.people.len()),
        }
    }

    /// A readmission uses the listed card, unless that is a founder's or has been retracted.
    fn card_to_admit<'a>(
        &self,
        person: &'a Person,
        member: Option<&'a Member>,
    ) -> Option<&'a Card> {
        if self.lasting.is_some()
            && let Some(member) = member
            && member.standing != Standing::Resigned
            && member.card.statement().federation == self.id
        {
            return Some(&member.card);
        }
        person.application.as_ref()
    }

    /// Returns a successor charter that carries over the decisions in force at this node.
    fn random_amendment(&mut self, index: usize, council: &Charter) -> Option<Decision> {
        let seats = self.randomly_changed_seats(council)?;
        let thresholds = Thresholds::usual(seats.len());
        if seats.is_empty() || !self.is_safe_council(&seats, thresholds) {
            return None;
        }

        let carried = carried(self.node(index), council);
        // A council rarely changes before it has decided anything.
        if carried.is_empty() && self.per_mille(900) {
            return None;
        }
        self.successor(council, seats, carried, "").map(Decision::Amend)
    }

    fn randomly_changed_seats(&mut self, council: &Charter) -> Option<Vec<Seat>> {
        let mut seats = council.statement().seats.clone();
        let seat_index = self.index(seats.len());
        let seat_key = seats.get(seat_index)?.key;
        let roll = self.below(4);
        let candidate = self.index(NODES);

        let newcomer = self.people.get(candidate)?.seat(0);
        let is_newcomer_seated = seats.iter().any(|seat| seat.agency == newcomer.agency);
        let dishonest_index = seats.iter().position(|seat| self.is_dishonest(&seat.key));
        let may_replace_any_seat = self.lasting.is_some() && candidate.is_multiple_of(2);

        match (roll, dishonest_index) {
            // A seat rotates its key.
            (0, _) => {
                let person = self.people.iter().find(|person| person.owns(&seat_key))?;
                *seats.get_mut(seat_index)? = person.rotated(&seat_key)?;
            }
            // A dishonest seat is thrown out.
            (1, Some(dishonest_index)) if is_newcomer_seated => drop(seats.remove(dishonest_index)),
            (1, Some(dishonest_index)) => *seats.get_mut(dishonest_index)? = newcomer,
            // The newcomer gets a further seat, or somebody else's.
            (2, _) if !is_newcomer_seated && seats.len() < 7 => seats.push(newcomer),
            (1 | 3, _) if !is_newcomer_seated && may_replace_any_seat => {
                *seats.get_mut(seat_index)? = newcomer;
            }
            _ => {}
        }
        Some(seats)
    }

    /// Drafts a successor to a charter.
    pub(super) fn successor(
        &self,
        council: &Charter,
        seats: Vec<Seat>,
        carried: Vec<MotionId>,
        purpose: &str,
    ) -> Option<Charter> {
        let statement = CharterStatement {
            number: council.statement().number.checked_add(1)?,
            previous: Some(council.id()),
            purpose: purpose.to_owned(),
            thresholds: Thresholds::usual(seats.len()),
            seats,
            founders: Vec::new(),
            carried,
            issued_at: self.now(),
            ..council.statement().clone()
        };
        Charter::write(&statement).ok()
    }

    /// Counts the decisions that are in force at the end.
    pub(super) fn count_outcomes(&mut self) {
        let node = self.node(0);
        let mut deeds = Vec::new();
        for (_, member) in node.members() {
            deeds.push(match member.standing {
                Standing::Resigned => Deed::Resignation,
                _ if member.by.is_none() => continue,
                Standing::Member if member.generation > 1 => Deed::Readmission,
                Standing::Member => Deed::Admission,
                Standing::Suspended => Deed::Suspension,
                Standing::Revoked { .. } => Deed::Revocation,
            });
        }

        // The quotas that honest seats propose are all below 10.
        let is_given = |max: u64| max < 1000;
        let quotas = node.members().filter(|(_, member)| is_given(member.records_max)).count();
        deeds.extend(core::iter::repeat_n(Deed::Quota, quotas));

        let chain: Vec<&Charter> = node.charters().map(|(charter, _)| charter).collect();
        for (old, new) in chain.iter().zip(chain.iter().skip(1)) {
            deeds.extend(self.deeds_of_amendment(old, new));
        }

        for deed in deeds {
            self.tally.did(deed);
        }
    }

    /// Returns what happened to the seats and the decisions when one charter replaced another.
    fn deeds_of_amendment(&self, old: &Charter, new: &Charter) -> Vec<Deed> {
        let mut deeds = vec![Deed::Amendment];
        let lost_seats = old.statement().seats.iter().filter(|seat| new.seat(&seat.key).is_none());
        for seat in lost_seats {
            let has_new_key =
                new.statement().seats.iter().any(|new_seat| new_seat.agency == seat.agency);
            if has_new_key {
                deeds.push(Deed::Rotation);
            } else if self.is_dishonest(&seat.key) {
                deeds.push(Deed::ThrownOut);
            }
        }

        let carried = &new.statement().carried;
        deeds.extend(core::iter::repeat_n(Deed::Carried, carried.len()));
        deeds.extend(core::iter::repeat_n(Deed::Ended, self.ledger.ended(old.id(), carried)));
        deeds
    }
}

/// Returns the passed decisions of a charter's council that a node knows.
fn carried(node: &Federation, council: &Charter) -> Vec<MotionId> {
    let states = node.motions().into_iter().filter(|state| {
        state.progress == Progress::Passed
            && state.council.id() == council.id()
            && !matches!(state.motion.statement().decision, Decision::Amend(_))
    });
    states.map(|state| state.motion.id()).collect()
}
