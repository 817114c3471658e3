//! A council under the lasting rules, with further faults: old and concurrent motions, withdrawals,
//! renamed members, restored seats, lost keys, and the stolen keys of a replaced council.
//!
//! Each invariant has a name, with which its failures begin, and a planted bug in [`RuleFlaw`].

use core::time::Duration;
use std::collections::{BTreeMap, BTreeSet};

use super::ledger::NodeActs;
use super::records::DISPUTED;
use super::{NODES, Run, Sender, Simulation, Violation, acts_missing_at};
use crate::federation::act::kind;
use crate::federation::card::Card;
use crate::federation::charter::{Charter, CharterStatement, LASTING_RULES_MARK};
use crate::federation::decision::{Decision, Motion};
use crate::federation::succession::Closing;
use crate::federation::{Act, Federation, MotionState, Outcome, Progress, RuleFlaw, Standing};
use crate::id::MotionId;
use crate::key::SecretKey;
use crate::limits::MOTIONS_PER_SEAT_MAX;

/// The further state of such a run.
#[derive(Debug, Default)]
pub(super) struct Lasting {
    /// The decisions in force at each node when it was last checked.
    in_force: BTreeMap<usize, BTreeSet<MotionId>>,
    backups: BTreeMap<usize, Federation>,
    has_old_motions: bool,
    pub(super) records: super::records::Records,
    /// The motions that were meant to change only a member's name.
    pub(super) renamings: BTreeSet<MotionId>,
}

pub(super) fn in_force(node: &Federation) -> BTreeSet<MotionId> {
    node.charters().flat_map(|(charter, _)| node.in_force(charter)).collect()
}

impl Simulation {
    /// Prepares a run under the lasting rules, with or without a planted bug.
    #[doc(hidden)]
    pub fn lasting(seed: u64, flaw: Option<RuleFlaw>) -> Self {
        let mut run = Self::new(seed);
        let terms = run.first.statement().clone();
        run.ledger.lasting = Some(terms.founders.iter().map(Card::id).collect());
        let mut terms =
            CharterStatement { review_by: terms.issued_at.after(LASTING_RULES_MARK), ..terms };
        if seed.is_multiple_of(8) {
            terms.thresholds.amend = u16::try_from(terms.seats.len()).unwrap_or(u16::MAX);
        }
        run.first = Charter::write(&terms).expect("the charter is valid");
        run.id = run.first.federation();
        run.rule_flaw = flaw;
        run.lasting = Some(Lasting::default());
        run.nodes.fill(Federation::chartered(run.id));
        run.nodes.iter_mut().for_each(|node| node.plant_in_rules(flaw));
        run
    }

    pub(super) fn require(&self, holds: bool, invariant: &str, index: usize) -> Run {
        if holds {
            Ok(())
        } else {
            Err(self.failure(Violation::Miscounted, format!("{invariant}, at node {index}")))
        }
    }

    /// Returns the charter in force at a node, with its agency's key on that council.
    pub(super) fn seat_at(&self, index: usize) -> Option<(Charter, SecretKey)> {
        let council = self.node(index).charter()?;
        Some((council.clone(), self.people.get(index)?.key_on(council)?.clone()))
    }

    /// Returns whether a node lets its seat support an amendment, by its acts alone.
    pub(super) fn has_no_competitor(&self, index: usize, meant: Option<&Motion>) -> bool {
        self.seat_at(index).is_none_or(|(_, key)| {
            self.node(index).competing_amendment(&key.public(), meant.map(Motion::id)).is_none()
        })
    }

    /// Lets a random node sign its routine acts, and injects a fault there.
    pub(super) fn lasting_turn(&mut self) -> Run {
        if self.lasting.is_none() {
            return Ok(());
        }

        let index = self.index(NODES);
        self.sign_closings(index)?;
        self.publish();
        self.sign_routine_acts(index)?;

        let Some((council, key)) = self.seat_at(index) else { return Ok(()) };
        match self.below(24) {
            0 | 1 => self.withdraw(index, &key),
            2..=5 => self.rename(index, &key),
            6 | 7 => self.restore(index),
            8 => self.lose_key(index, &key),
            9 if self.seed.is_multiple_of(4) => self.leave_old_motions(index, &council, &key),
            10 | 11 => self.use_replaced_keys(index),
            12..=17 => self.dispute(index, &key),
            18..=21 => {
                self.oppose_amendments(index);
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// Signs the closings that a seat owes, and checks that they keep every decision in force from
    /// an earlier council that no charter lists.
    fn sign_closings(&mut self, index: usize) -> Run {
        let node = self.node(index);
        let keys =
            node.charters().filter_map(|(charter, _)| self.people.get(index)?.key_on(charter));
        let closings: Vec<Vec<u8>> = keys.filter_map(|key| node.sign_due_closing(key)).collect();
        // A closing must keep the decisions of earlier councils that no charter has carried over.
        let listed = node.charters().flat_map(|(charter, _)| charter.statement().carried.clone());
        let mut owed = &in_force(node) - &listed.collect();
        owed.retain(|id| {
            node.motion(id).is_some_and(|state| Some(state.council) != node.charter())
        });

        for act in &closings {
            self.note(|_| format!("seat {index} closes the previous council"));
            let closing = act.get(1..).and_then(|bytes| Closing::decode(bytes, &self.id).ok());
            self.require(
                closing.is_some_and(|closing| closing.kept.is_superset(&owed)),
                "a decision lasts",
                index,
            )?;
        }
        self.submit_acts(index, &closings)
    }

    fn withdraw(&mut self, index: usize, key: &SecretKey) -> Run {
        let motions = self.node(index).motions();
        let own_motion = motions.iter().find(|state| {
            state.progress == Progress::Open
                && *state.motion.mover() == key.public()
                && state.motion.statement().reason.is_empty()
        });
        let Some(id) = own_motion.map(|state| state.motion.id()) else { return Ok(()) };
        let vote = self.vote_against(key, id);
        self.submit_acts(index, &[vote])?;
        self.require(
            self.node(index).outcome(&id) == Some(Outcome::Withdrawn),
            "a motion can be withdrawn",
            index,
        )
    }

    /// Proposes a member's new card, whatever else is open about that member.
    fn rename(&mut self, index: usize, key: &SecretKey) -> Run {
        let candidates = if self.per_mille(500) { DISPUTED } else { self.people.len() };
        let person_index = self.index(candidates);
        let decision = self.people.get(person_index).and_then(|person| {
            let member = self.node(index).member(&person.id());
            let generation =
                member.filter(|member| member.standing != Standing::Resigned)?.generation;
            Some(Decision::Admit {
                card: person.card(self.id, self.now().after(Duration::from_millis(1))),
                generation,
            })
        });
        let Some(decision) = decision else { return Ok(()) };

        let motion = self.propose_at(index, key, decision)?;
        if let Some(lasting) = &mut self.lasting {
            lasting.renamings.extend(motion);
        }
        Ok(())
    }

    /// Lets a node sign the votes and renewals that need no person.
    pub(super) fn sign_routine_acts(&mut self, index: usize) -> Run {
        let Some((_, key)) = self.seat_at(index) else { return Ok(()) };
        let node = self.node(index);
        let renewals = node.sign_due_renewals(&key, |it| self.held(index, it).cloned(), self.now());
        let votes = node.sign_due_votes(&key, self.now()).into_iter().map(Act::Vote);
        let acts = votes.chain(renewals.into_iter().flatten());
        let acts: Vec<Vec<u8>> = acts.map(|act| self.record(&act)).collect();
        self.submit_acts(index, &acts)
    }

    /// Takes a backup, or restores it. The seat signs nothing until it has synchronised with a peer,
    /// which has its later acts.
    fn restore(&mut self, index: usize) -> Run {
        let peer = (index + 1) % NODES;
        let current_state = self.node(index).clone();
        let backup =
            self.lasting.as_mut().and_then(|lasting| lasting.backups.insert(index, current_state));
        let Some(backup) = backup else { return Ok(()) };
        if self.floods {
            return Ok(());
        }

        self.exchange(index, peer)?;
        self.note(|_| format!("node {index} is restored from a backup"));
        let missed = acts_missing_at(self.node(peer), &backup);
        if let Some(node) = self.nodes.get_mut(index) {
            *node = backup;
        }
        self.deliver_acts(Sender::Node(peer), index, &missed)
    }

    /// Gives a seat a new key twice: without a recovery, which must not count, and then with one.
    fn lose_key(&mut self, index: usize, lost_key: &SecretKey) -> Run {
        for recovers in [false, true] {
            let person = self.people.get(index).filter(|person| {
                person.seat(0).key == lost_key.public() && person.key_on(&self.first).is_some()
            });
            let replacement = person.and_then(|person| {
                person.new_council_key((self.seed, index), recovers, self.now())
            });
            let Some((key, card)) = replacement else { return Ok(()) };
            self.submit_acts(index, &[[&[kind::RECOVERED_SEAT], card.bytes()].concat()])?;
            self.note(|_| format!("seat {index} has a new key; by a recovery: {recovers}"));

            let has_seat = self.node(index).seat_of(&self.first, &key.public()).is_some();
            self.require(has_seat == recovers, "only a recovery replaces a key", index)?;
            self.ledger.replaced.insert(*key.public().as_bytes(), *lost_key.public().as_bytes());
            self.ledger.recoveries.insert(*key.public().as_bytes(), (card.id(), self.now()));
            if let Some(person) = self.people.get_mut(index) {
                person.recovered = recovers.then_some(key);
            }
        }
        Ok(())
    }

    /// Proposes and withdraws more motions than a seat may have open.
    fn leave_old_motions(&mut self, index: usize, council: &Charter, key: &SecretKey) -> Run {
        let is_repeated = self
            .lasting
            .as_mut()
            .is_none_or(|lasting| core::mem::replace(&mut lasting.has_old_motions, true));
        if is_repeated {
            return Ok(());
        }

        let Some(agency) = self.people.last().map(|person| person.agency.id()) else {
            return Ok(());
        };
        for generation in (100..).take(MOTIONS_PER_SEAT_MAX + 1) {
            let motion = self.sign_motion(key, council, Decision::Suspend { agency, generation });
            let id = motion.id();
            let acts = [Act::Motion(motion).encode(), self.vote_against(key, id)];
            self.submit_acts(index, &acts)?;
            self.require(self.node(index).motion(&id).is_some(), "no motion is dropped", index)?;
        }
        Ok(())
    }

    /// Hands the council's seats to others on a copy of a node, and then signs with the old keys.
    fn use_replaced_keys(&mut self, index: usize) -> Run {
        let mut node = self.node(index).clone();
        let (Some(old), Some(heir)) = (node.charter().cloned(), self.people.last()) else {
            return Ok(());
        };
        let agency = heir.id();
        let Some(new) = self.successor(&old, vec![heir.seat(0)], node.to_carry(), "") else {
            return Ok(());
        };

        // The seats that the amendment does not need are away.
        let old_keys = self.secret_keys_of(&old);
        let present = old_keys.iter().take(old.statement().thresholds.amend.into()).cloned();
        let amending_keys: Vec<SecretKey> = present.chain(self.secret_keys_of(&new)).collect();

        // These acts never reach the federation, so the ledger must not offer them to plotters.
        let ledger = core::mem::take(&mut self.ledger);
        let trace = self.trace.take();

        // A seat proposes this in time, but the others vote for it only after the closing.
        let pending =
            self.move_on(&mut node, &old_keys, &old, Decision::Suspend { agency, generation: 2 });
        let amendment = self.decide_on(&mut node, &amending_keys, &old, Decision::Amend(new));
        let late_decision = Decision::Suspend { agency, generation: 1 };
        let late =
            amendment.and_then(|_| self.decide_on(&mut node, &old_keys, &old, late_decision));

        let late_votes: Vec<Vec<u8>> = pending
            .map_or_default(|id| old_keys.iter().map(|key| self.vote_for(key, id)).collect());
        let stays_closed = node.take(&late_votes).is_ok()
            && pending.is_none_or(|id| !in_force(&node).contains(&id));
        self.ledger = ledger;
        self.trace = trace;

        let is_late_decision_void = late.is_some_and(|id| !in_force(&node).contains(&id));
        self.require(is_late_decision_void, "a closed council decides nothing", index)?;
        self.require(stays_closed, "an expired motion stays closed", index)
    }

    fn secret_keys_of(&self, charter: &Charter) -> Vec<SecretKey> {
        let secret_key = |public| self.people.iter().find_map(|person| person.key(public));
        charter.statement().seats.iter().filter_map(|seat| secret_key(&seat.key)).cloned().collect()
    }

    /// Moves a decision on `node` alone, with the first of these keys.
    fn move_on(
        &mut self,
        node: &mut Federation,
        keys: &[SecretKey],
        council: &Charter,
        decision: Decision,
    ) -> Option<MotionId> {
        let motion = self.sign_motion(keys.first()?, council, decision);
        let id = motion.id();
        node.take(&[Act::Motion(motion).encode()]).ok()?;
        Some(id)
    }

    /// Passes a decision on `node` alone with these keys, and signs the closings that they then owe.
    fn decide_on(
        &mut self,
        node: &mut Federation,
        keys: &[SecretKey],
        council: &Charter,
        decision: Decision,
    ) -> Option<MotionId> {
        let motion = self.sign_motion(keys.first()?, council, decision);
        let id = motion.id();
        node.take(&self.with_votes(motion, keys)).ok()?;

        let closings: Vec<_> = keys.iter().filter_map(|key| node.sign_due_closing(key)).collect();
        node.take(&closings).ok()?;
        Some(id)
    }

    /// Checks the invariants at a node whose acts have changed.
    pub(super) fn check_lasting(&mut self, index: usize) -> Run {
        let (Some(lasting), Some(node)) = (self.lasting.as_mut(), self.nodes.get(index)) else {
            return Ok(());
        };
        let Some(council) = node.charter() else { return Ok(()) };

        let in_force_now = in_force(node);
        let in_force_before =
            lasting.in_force.insert(index, in_force_now.clone()).unwrap_or_default();
        for ended in
            in_force_before.difference(&in_force_now).filter_map(|id| self.ledger.motions().get(id))
        {
            let should_be_in_force = NodeActs::of(node, &self.ledger).is_in_force(ended);
            self.require(!should_be_in_force, "a decision lasts", index)?;
        }

        let terms = council.statement();
        let can_amend_without_one =
            terms.seats.len().saturating_sub(1) >= terms.thresholds.amend.into();
        let is_reported = node.survives_a_lost_seat() == can_amend_without_one;
        self.require(is_reported, "a fragile council is reported", index)?;

        let motions = node.motions();
        self.check_outcomes(index, council, &motions)?;
        self.check_one_supported_successor(index, council, &motions)
    }

    fn check_outcomes(&self, index: usize, council: &Charter, motions: &[MotionState<'_>]) -> Run {
        let node = self.node(index);
        for state in motions {
            match node.outcome(&state.motion.id()) {
                Some(Outcome::Open) => {
                    self.require(state.council.id() == council.id(), "motions close", index)?;
                }
                Some(Outcome::Passed) => {
                    self.require(has_effect(node, state), "the effect is shown", index)?;
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn check_one_supported_successor(
        &self,
        index: usize,
        council: &Charter,
        motions: &[MotionState<'_>],
    ) -> Run {
        let own_agency = self.people.get(index).map(|person| person.agency.id());
        let supported_amendments = motions.iter().filter(|state| {
            let is_open_amendment =
                state.progress == Progress::Open && state.needed_of_next.is_some();
            is_open_amendment
                && state.seats_for.iter().any(|(seat, _)| Some(seat.agency) == own_agency)
        });

        // A dishonest seat can reopen a rejected amendment by changing its vote.
        let uncontested = supported_amendments.filter(|state| {
            let has_opposed = |key| self.node(index).signed_at(state.motion, key, false).is_some();
            !council.statement().seats.iter().any(|seat| has_opposed(&seat.key))
        });
        self.require(uncontested.count() <= 1, "a seat supports one successor", index)
    }
}

fn has_effect(node: &Federation, state: &MotionState<'_>) -> bool {
    let decision = &state.motion.statement().decision;
    let member = decision.agency().and_then(|agency| node.member(&agency));
    match decision {
        Decision::Amend(next) => node.charters().any(|(charter, _)| charter.id() == next.id()),
        Decision::Admit { card, .. } => {
            member.is_some_and(|member| member.card.has_same_details(card))
        }
        // The admission that these refer to may not have arrived yet.
        Decision::Suspend { .. } => member.is_none_or(|member| member.standing != Standing::Member),
        Decision::Revoke { .. } => {
            member.is_none_or(|member| matches!(member.standing, Standing::Revoked { .. }))
        }
        Decision::Quota { generation, records_max, .. } => member.is_none_or(|member| {
            member.generation < *generation || member.records_max == *records_max
        }),
    }
}
