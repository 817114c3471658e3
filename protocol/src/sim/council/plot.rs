//! The attacks that dishonest seats attempt.

use super::people::{Person, stranger};
use super::{Deed, NODES, Sender, Simulation};
use crate::federation::charter::Charter;
use crate::federation::decision::{Decision, Disposition, Motion, MotionStatement, Vote};
use crate::federation::{Act, Progress};
use crate::id::{FederationId, MotionId};
use crate::key::SecretKey;
use crate::limits::MOTIONS_PER_SEAT_MAX;

impl Simulation {
    /// Returns the dishonest agencies: those without a node that sat on the first council.
    fn dishonest(&self) -> impl Iterator<Item = &Person> {
        self.people.iter().skip(NODES).filter(|person| person.key_on(&self.first).is_some())
    }

    /// Returns the council key of a random dishonest agency.
    fn plotter(&mut self) -> Option<SecretKey> {
        let count = self.dishonest().count();
        let at = self.index(count);
        self.dishonest().nth(at).and_then(|person| person.key_on(&self.first)).cloned()
    }

    /// Returns the council keys of all dishonest agencies.
    pub(super) fn dishonest_keys(&self) -> Vec<SecretKey> {
        self.dishonest().filter_map(|person| person.key_on(&self.first)).cloned().collect()
    }

    /// Returns the keys of the dishonest seats that vote both ways on amendments.
    fn turncoats(&self) -> Vec<SecretKey> {
        self.dishonest_keys().into_iter().take(self.first.dishonest_max()).collect()
    }

    /// Opposes the amendments that are open at a node, in the hope that their supporters move on.
    pub(super) fn oppose_amendments(&mut self, index: usize) {
        // Only an amendment concerns no agency.
        let open = self
            .node(index)
            .open_motions()
            .filter(|motion| motion.statement().decision.agency().is_none());
        for id in open.map(Motion::id).collect::<Vec<_>>() {
            for key in self.turncoats() {
                let vote = self.vote_against(&key, id);
                self.post(Sender::Plotter, index, &[vote]);
            }
        }
    }

    /// Sends acts to a random subset of the nodes.
    fn send(&mut self, acts: &[Vec<u8>]) {
        for to in 0..NODES {
            if self.per_mille(200) {
                self.post(Sender::Plotter, to, acts);
            }
        }
    }

    /// Returns the charter in force at a random node.
    fn random_charter(&mut self) -> Option<Charter> {
        let node = self.index(NODES);
        self.node(node).charter().cloned()
    }

    fn random_motion(&mut self) -> Option<Motion> {
        let at = self.index(self.ledger.motions().len());
        self.ledger.motions().values().nth(at).cloned()
    }

    /// Makes a dishonest seat attempt a random attack.
    pub(super) fn plot(&mut self) {
        let Some(key) = self.plotter() else {
            return self.intrude();
        };
        if self.step < 25 && self.per_mille(700) {
            return self.found_with_them();
        }
        match self.below(14) {
            0 => self.vote_both_ways(&key),
            1 => self.intrude(),
            2 => self.move_rivals(&key),
            3 => self.replay(&key),
            4 => self.act_under_replaced_charter(&key),
            5 => self.mutate(),
            6 if self.floods => self.flood(&key),
            7 => self.name_last_generation(&key),
            8 => self.withhold(&key),
            9 => self.send_late(),
            10 => self.resign_others(&key),
            _ => self.support(),
        }
    }

    fn found_with_them(&mut self) {
        let founding = MotionId::founding(&self.first.id());
        let keys = self.dishonest_keys();
        let mut acts = vec![Act::Charter(self.first.clone()).encode()];
        acts.extend(keys.iter().map(|key| self.vote_for(key, founding)));
        self.send(&acts);
    }

    fn vote_both_ways(&mut self, key: &SecretKey) {
        let Some(motion) = self.random_motion() else { return };
        self.tally.did(Deed::DoubleVote);
        self.tally.did(Deed::TwoFaced);
        // A third of the seats can split the federation, so only fewer reverse votes on amendments.
        let is_amendment = self.lasting.is_some() && motion.statement().decision.agency().is_none();
        let may_oppose = !is_amendment
            || self.turncoats().iter().any(|turncoat| turncoat.public() == key.public());
        for is_for in [true, false].into_iter().filter(|is_for| *is_for || may_oppose) {
            let vote = self.sign_vote(key, motion.id(), is_for);
            self.send(&[Act::Motion(motion.clone()).encode(), vote]);
        }
    }

    /// Votes and moves with a key that has no seat.
    fn intrude(&mut self) {
        self.tally.did(Deed::Seatless);
        let number = self.below(4);
        let key = stranger(self.seed, number);

        if let Some(motion) = self.random_motion() {
            let votes: Vec<Vec<u8>> = (0..2)
                .map(|number| self.vote_for(&stranger(self.seed, number), motion.id()))
                .collect();
            let motion = Act::Motion(motion).encode();
            for vote in votes {
                self.send(&[motion.clone(), vote]);
            }
        }

        if let Some(council) = self.random_charter() {
            let person_index = self.index(self.people.len());
            let agency = self.people.get(person_index).map(Person::id);
            let Some(agency) = agency else { return };
            let motion =
                self.sign_motion(&key, &council, Decision::Suspend { agency, generation: 0 });
            self.send(&[Act::Motion(motion).encode()]);
        }
    }

    /// Moves two rival charters, and has all dishonest seats vote for both.
    fn move_rivals(&mut self, key: &SecretKey) {
        let Some(council) = self.random_charter() else { return };
        let mut dishonest_seats = council.statement().seats.clone();
        dishonest_seats.retain(|seat| self.is_dishonest(&seat.key));
        let seats = [council.statement().seats.clone(), dishonest_seats];

        self.tally.did(Deed::RivalCharters);
        for (seats, purpose) in seats.into_iter().zip(["one", "the other"]) {
            if seats.is_empty() {
                continue;
            }
            let Some(next) = self.successor(&council, seats, Vec::new(), purpose) else { continue };
            let motion = self.sign_motion(key, &council, Decision::Amend(next));
            self.send_with_dishonest_votes(motion);
        }
    }

    fn send_with_dishonest_votes(&mut self, motion: Motion) {
        let keys = self.dishonest_keys();
        let acts = self.with_votes(motion, &keys);
        self.send(&acts);
    }

    /// Replays acts that were signed for another federation.
    fn replay(&mut self, key: &SecretKey) {
        let elsewhere = FederationId::open("elsewhere");
        let Some(motion) = self.random_motion() else { return };
        self.tally.did(Deed::Elsewhere);
        let vote = Vote::sign(key, &elsewhere, motion.id(), true, self.now());
        let agency = self.people.first().map(Person::id);
        let (Some(council), Some(agency)) = (self.random_charter(), agency) else { return };
        let statement = MotionStatement {
            charter: council.id(),
            decision: Decision::Suspend { agency, generation: 0 },
            reason: String::new(),
            issued_at: self.now(),
        };
        let moved = Motion::sign(key, &elsewhere, &statement).expect("the motion is well-formed");
        self.send(&[Act::Vote(vote).encode()]);
        self.send(&[Act::Motion(moved).encode()]);
    }

    /// Moves and votes under a charter that some node has replaced.
    fn act_under_replaced_charter(&mut self, key: &SecretKey) {
        let node = self.index(NODES);
        let chain: Vec<Charter> =
            self.node(node).charters().map(|(charter, _)| charter.clone()).collect();
        let replaced_index = self.index(chain.len().saturating_sub(1));
        if chain.len() <= 1 {
            return;
        }
        let Some(council) = chain.get(replaced_index) else { return };

        self.tally.did(Deed::Stale);
        let person_index = self.index(self.people.len());
        if let Some(agency) = self.people.get(person_index).map(Person::id) {
            let decision = Decision::Quota { agency, generation: 1, serial: 9, records_max: 0 };
            let motion = self.sign_motion(key, council, decision);
            self.send_with_dishonest_votes(motion);
        }

        let motions = self.ledger.motions().values();
        let old_motions: Vec<Motion> =
            motions.filter(|motion| motion.statement().charter == council.id()).cloned().collect();
        for motion in old_motions.iter().take(4) {
            let vote = self.vote_for(key, motion.id());
            self.send(&[Act::Motion(motion.clone()).encode(), vote]);
        }
    }

    /// Sends a known act with one bit flipped.
    fn mutate(&mut self) {
        let node = self.index(NODES);
        let acts = self.node(node).acts();
        let act_index = self.index(acts.len());
        let Some(mut bytes) = acts.get(act_index).map(Act::encode) else { return };
        self.tally.did(Deed::Mutation);

        let byte_index = self.index(bytes.len());
        let bit = self.below(8);
        if let Some(byte) = bytes.get_mut(byte_index) {
            *byte ^= 1 << bit;
        }
        self.send(&[bytes]);
    }

    fn flood(&mut self, key: &SecretKey) {
        let Some(council) = self.random_charter() else { return };
        let Some(agency) = self.people.first().map(Person::id) else { return };
        if council.seat(&key.public()).is_none() || self.tally.deeds.contains_key(&Deed::Flood) {
            return;
        }

        self.tally.did(Deed::Flood);
        let acts: Vec<Vec<u8>> = (0..MOTIONS_PER_SEAT_MAX + 16)
            .map(|serial| {
                let serial = u32::try_from(serial).unwrap_or(u32::MAX);
                let decision = Decision::Quota { agency, generation: 0, serial, records_max: 1 };
                let motion = self.sign_motion(key, &council, decision);
                Act::Motion(motion).encode()
            })
            .collect();
        // Two nodes get the motions in opposite orders, and so drop different ones.
        let to = self.index(NODES);
        let mut reversed = acts.clone();
        reversed.reverse();
        self.post(Sender::Plotter, to, &acts);
        self.post(Sender::Plotter, (to + 1) % NODES, &reversed);

        // Count the case in which a node drops the motions beyond its limit.
        let mut node = self.node(to).clone();
        if node.take(&acts).is_ok_and(|new| new.len() < acts.len()) {
            self.tally.did(Deed::FloodRefused);
        }
    }

    /// Moves a decision with the highest possible generation, which no later one could exceed.
    fn name_last_generation(&mut self, key: &SecretKey) {
        let Some(council) = self.random_charter() else { return };
        let person_index = self.index(self.people.len());
        let Some(person) = self.people.get(person_index) else { return };
        let agency = person.id();
        let generation = u32::MAX;
        let Some(card) = person.application.clone() else { return };

        let decision = match self.below(3) {
            0 => Decision::Admit { card, generation },
            1 => Decision::Suspend { agency, generation },
            _ => {
                let disposition = Disposition::Purge;
                Decision::Revoke {
                    agency,
                    generation,
                    disposition,
                    last_head: None,
                    successor: None,
                }
            }
        };

        self.tally.did(Deed::LastGeneration);
        let motion = self.sign_motion(key, &council, decision);
        self.send_with_dishonest_votes(motion);
    }

    /// Signs another agency's resignation with the attacker's own key.
    fn resign_others(&mut self, key: &SecretKey) {
        let node = self.index(NODES);
        let at = self.index(self.node(node).members().count());
        let member = self.node(node).members().nth(at);
        let Some(subject) = member.map(|(_, member)| member.card.resignation()) else { return };
        self.tally.did(Deed::ResignOther);
        let vote = self.vote_for(key, subject);
        self.send(&[vote]);
    }

    fn withhold(&mut self, key: &SecretKey) {
        let Some(motion) = self.random_motion() else { return };
        self.tally.did(Deed::Withheld);
        let vote = self.vote_for(key, motion.id());
        self.withheld.push(Act::Motion(motion).encode());
        self.withheld.push(vote);
    }

    fn send_late(&mut self) {
        if self.withheld.is_empty() {
            return;
        }
        self.tally.did(Deed::Late);
        let acts = core::mem::take(&mut self.withheld);
        self.send(&acts);
    }

    /// Votes for other seats' motions and sends the votes to one node, so that they pass only
    /// there.
    fn support(&mut self) {
        let node = self.index(NODES);
        let states = self.node(node).motions().into_iter();
        let mut open: Vec<Motion> = states
            .filter(|state| state.progress == Progress::Open)
            .map(|state| state.motion.clone())
            .collect();
        // Prefer amendments, which are rare and need most of the seats.
        open.sort_by_key(|motion| motion.statement().decision.agency().is_some());

        let keys = self.dishonest_keys();
        let mut acts = Vec::new();
        for motion in open.iter().take(3) {
            self.tally.did(Deed::Support);
            acts.extend(keys.iter().map(|key| self.vote_for(key, motion.id())));
        }
        self.post(Sender::Plotter, node, &acts);
    }
}
