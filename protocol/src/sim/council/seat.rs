//! The behaviour of honest seats. They propose motions, vote for those of other honest seats, and
//! vote for only one successor of each charter.

use super::people::{Person, dishonest_max};
use super::{Deed, NODES, Run, Simulation};
use crate::federation::charter::{Charter, CharterStatement, Seat, Thresholds};
use crate::federation::decision::{Decision, Disposition, Motion, MotionStatement, Vote};
use crate::federation::keeping::RENEWAL;
use crate::federation::{Act, Federation, Progress, Standing};
use crate::id::{AgencyId, MotionId};
use crate::key::{PublicKey, SecretKey};

impl Simulation {
    pub(super) fn honest_turn(&mut self) -> Run {
        // Favour the first nodes, which hold most seats on the first council.
        let of = if self.per_mille(500) { NODES / 2 } else { NODES };
        let node = self.index(of);
        self.found(node)?;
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

        let vote = self.voted(&key, subject, true);
        if let Some(person) = self.people.get_mut(index) {
            person.apply(&id, now);
        }
        self.submit_acts(index, &[vote])
    }

    /// Signs a motion and records it in the ledger.
    pub(super) fn moved(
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
            let vote = self.voted(key, id, true);
            self.has_voted(index, id);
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
    pub(super) fn voted(&mut self, key: &SecretKey, motion: MotionId, is_for: bool) -> Vec<u8> {
        let vote = Vote::sign(key, &self.id, motion, is_for, self.now());
        self.record(&Act::Vote(vote))
    }

    pub(super) fn is_honest(&self, key: &PublicKey) -> bool {
        self.people.iter().take(NODES).any(|person| person.owns(key))
    }

    pub(super) fn is_dishonest(&self, key: &PublicKey) -> bool {
        self.people.iter().skip(NODES).any(|person| person.owns(key))
    }

    /// Returns whether a council has few enough dishonest seats to be trusted.
    fn is_sound(&self, seats: &[Seat], thresholds: Thresholds) -> bool {
        let dishonest = seats.iter().filter(|seat| !self.is_honest(&seat.key)).count();
        dishonest <= dishonest_max(seats.len(), thresholds)
    }

    /// Makes a founder vote for the first charter, once its node has it.
    fn found(&mut self, index: usize) -> Run {
        let Some(first) = self.node(index).first_charter() else { return Ok(()) };
        let founding = MotionId::founding(&first.id());
        let Some(person) = self.people.get(index) else { return Ok(()) };
        let Some(key) = person.key_on(first).cloned() else { return Ok(()) };
        if person.voted.contains(&founding) {
            return Ok(());
        }
        let vote = self.voted(&key, founding, true);
        self.has_voted(index, founding);
        self.submit_acts(index, &[vote])
    }

    fn has_voted(&mut self, index: usize, motion: MotionId) {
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
            let has_voted = |person: &Person| person.voted.contains(&motion.id());
            // People sometimes change their minds after a vote against.
            let reconsiders = self.lasting.is_some() && self.per_mille(50);
            if keys.is_empty() || (self.people.get(index).is_some_and(has_voted) && !reconsiders) {
                continue;
            }

            let is_for = self.is_convinced(index, &motion);
            if self.lasting.is_some() && !self.may_vote(index, &keys, &motion, is_for) {
                continue;
            }
            if self.per_mille(150) {
                continue;
            }

            self.has_voted(index, motion.id());
            if is_for && matches!(motion.statement().decision, Decision::Amend(_)) {
                self.choose(index, &motion);
            }
            let votes: Vec<Vec<u8>> =
                keys.iter().map(|key| self.voted(key, motion.id(), is_for)).collect();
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
                && self.is_sound(seats, thresholds)
                && self.per_mille(if is_honest { 950 } else { 150 });
        }
        self.per_mille(if is_honest { 900 } else { 100 })
    }

    fn choose(&mut self, index: usize, motion: &Motion) {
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
        let decision = if is_amendment {
            let chosen = self.people.get(index).map(|person| &person.chosen);
            let has_chosen = chosen.is_none_or(|chosen| chosen.contains_key(&council.id()));
            let waits = match self.lasting {
                Some(_) => !self.has_no_competitor(index, None),
                None => has_chosen || self.awaits_amendment(index, &council),
            };
            if waits {
                return Ok(());
            }
            self.amendment(index, &council)
        } else {
            self.decision(index)
        };
        let Some(decision) = decision else { return Ok(()) };

        if self.lasting.is_some() {
            return self.propose_at(index, &key, decision).map(drop);
        }
        let motion = self.moved(&key, &council, decision);
        if is_amendment {
            // It may have another key on the next council, with which it has yet to vote.
            self.choose(index, &motion);
        } else {
            self.has_voted(index, motion.id());
        }
        self.submit_acts(index, &[Act::Motion(motion).encode()])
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
    fn decision(&mut self, index: usize) -> Option<Decision> {
        let members = self.node(index).members();
        let ended: Vec<AgencyId> = members
            .filter(|(_, member)| member.standing != Standing::Member)
            .map(|(agency, _)| *agency)
            .collect();
        let former_member = self.people.iter().position(|person| ended.contains(&person.id()));
        let about = if let Some(former_member) = former_member
            && self.per_mille(700)
        {
            former_member
        } else {
            self.index(self.people.len())
        };

        let kind = self.below(6);
        let serial = u32::try_from(self.below(4)).unwrap_or(0);
        let records_max = 1 + self.below(9);
        let dispositions = [Disposition::Hide, Disposition::Purge];
        let disposition = dispositions.get(self.index(2)).copied().unwrap_or(Disposition::Hide);

        let person = self.people.get(about)?;
        let agency = person.id();
        let member = self.node(index).member(&agency);
        // A readmission uses the listed card, unless that is a founder's or has been retracted.
        let listed =
            member.filter(|member| self.lasting.is_some() && member.standing != Standing::Resigned);
        let listed_card =
            listed.map(|member| &member.card).filter(|card| card.statement().federation == self.id);
        let card = listed_card.or(person.application.as_ref())?.clone();

        Some(match (member, kind) {
            (None, _) => Decision::Admit { card, generation: 1 },
            (Some(member), _) if member.standing != Standing::Member => {
                Decision::Admit { card, generation: member.generation.saturating_add(1) }
            }
            (Some(member), 0 | 1) => Decision::Suspend { agency, generation: member.generation },
            (Some(member), 2) => Decision::Revoke {
                agency,
                generation: member.generation,
                disposition,
                last_head: None,
                successor: None,
            },
            (Some(member), _) => {
                let generation = member.generation;
                Decision::Quota { agency, generation, serial, records_max }
            }
        })
    }

    /// Returns a successor charter that carries over the decisions in force at this node.
    fn amendment(&mut self, index: usize, council: &Charter) -> Option<Decision> {
        let mut seats = council.statement().seats.clone();
        let at = self.index(seats.len());
        let seat = seats.get(at)?.clone();
        let dishonest_seat = seats.iter().position(|seat| self.is_dishonest(&seat.key));
        let kind = self.below(4);
        let candidate = self.index(NODES);

        match (kind, dishonest_seat) {
            (0, _) => {
                let person = self.people.iter().find(|person| person.owns(&seat.key))?;
                *seats.get_mut(at)? = person.rotated(&seat.key)?;
            }
            (1, Some(dishonest_seat)) => {
                let new = self.people.get(candidate).map(|person| person.seat(0))?;
                if seats.iter().any(|seat| seat.agency == new.agency) {
                    seats.remove(dishonest_seat);
                } else {
                    *seats.get_mut(dishonest_seat)? = new;
                }
            }
            (2, _) => {
                let new = self.people.get(candidate).map(|person| person.seat(0))?;
                if seats.len() < 7 && seats.iter().all(|seat| seat.agency != new.agency) {
                    seats.push(new);
                }
            }
            (1 | 3, _) if self.lasting.is_some() && candidate.is_multiple_of(2) => {
                let new = self.people.get(candidate).map(|person| person.seat(0))?;
                if seats.iter().all(|seat| seat.agency != new.agency) {
                    *seats.get_mut(at)? = new;
                }
            }
            _ => {}
        }

        let thresholds = Thresholds::usual(seats.len());
        if seats.is_empty() || !self.is_sound(&seats, thresholds) {
            return None;
        }

        let carried = carried(self.node(index), council);
        // A council rarely changes before it has decided anything.
        if carried.is_empty() && self.per_mille(900) {
            return None;
        }
        self.successor(council, seats, carried, "").map(Decision::Amend)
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
    pub(super) fn sum_up(&mut self) {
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
            deeds.push(Deed::Amendment);
            let gone = old.statement().seats.iter().filter(|seat| new.seat(&seat.key).is_none());
            for seat in gone {
                let stays =
                    new.statement().seats.iter().any(|new_seat| new_seat.agency == seat.agency);
                if stays {
                    deeds.push(Deed::Rotation);
                } else if self.is_dishonest(&seat.key) {
                    deeds.push(Deed::ThrownOut);
                }
            }
            let carried = &new.statement().carried;
            deeds.extend(carried.iter().map(|_| Deed::Carried));
            let ended = self.ledger.ended(old.id(), carried);
            deeds.extend(core::iter::repeat_n(Deed::Ended, ended));
        }

        for deed in deeds {
            self.tally.did(deed);
        }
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
