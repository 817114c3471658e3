//! The scenario for runs with a charter. While faults are injected, the council admits, suspends
//! and revokes agencies, one agency resigns, one rotates its key while a thief keeps using the old
//! one, and some non-members publish anyway.
//!
//! The council itself is honest; [`council`](super::council) simulates dishonest seats. Dishonest
//! nodes ignore membership: they accept, serve and forward data that is not admitted, was purged,
//! or comes after a pinned head.

use core::ops::Range;
use core::time::Duration;
use std::collections::{BTreeMap, BTreeSet};

use super::disk::Disk;
use super::liar::below;
use super::node::{Node, State};
use super::tally::Turn;
use super::{Happening, Run, Simulation, millis};
use crate::agency::{Agency, Keys, Signer};
use crate::federation::card::{Card, CardStatement};
use crate::federation::charter::{Charter, CharterStatement, Guests, Seat, Thresholds};
use crate::federation::decision::{Decision, Disposition, Motion, MotionStatement, Vote};
use crate::federation::{Act, Admittance, Federation, Flaw, Standing};
use crate::head::Head;
use crate::id::{AgencyId, FederationId, HeadId, MotionId, RecordId, hash};
use crate::key::SecretKey;
use crate::limits::RECORDS_PER_AGENCY_MAX;
use crate::replica::{ChangeKeyError, Replica};
use crate::time::Timestamp;

/// The maximum number of seats on the council.
const SEATS: usize = 3;

/// The delay before retrying a step that is not yet possible.
const LATER: Duration = Duration::from_secs(3);

/// The state of the scenario in a run with a charter.
#[derive(Debug)]
pub(super) struct Chartered {
    /// The acts that founded the federation.
    founding: Vec<Vec<u8>>,
    /// The number of nodes that belong to founders. They come first.
    founders: usize,
    /// The planned decisions and resignations, in order for each agency.
    steps: Vec<Step>,
    /// The acts signed since the founding.
    signed: Vec<Vec<u8>>,
    /// The honest node that rotates its agency's key.
    rotating: usize,
    pub(super) theft: Option<Theft>,
}

/// A planned decision of the council, or a resignation.
#[derive(Debug)]
struct Step {
    /// The node of the agency concerned.
    node: usize,
    change: Change,
    generation: u32,
    motion: Option<MotionId>,
    is_carried: bool,
}

/// A change to an agency's membership.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Change {
    Admit,
    Suspend,
    /// It resigns.
    Resign,
    Revoke(Disposition),
}

impl Change {
    /// Returns the event to count when the change takes effect.
    fn turn(self, generation: u32) -> Turn {
        match self {
            Self::Admit if generation > 1 => Turn::AdmittedAgain,
            Self::Admit => Turn::Admitted,
            Self::Suspend => Turn::Suspended,
            Self::Resign => Turn::Resigned,
            Self::Revoke(Disposition::Keep) => Turn::Kept,
            Self::Revoke(Disposition::Hide) => Turn::Hidden,
            Self::Revoke(Disposition::Purge) => Turn::Purged,
        }
    }
}

/// An agency's expected membership at the end of the run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Fate {
    /// It is a member, and all nodes hold its records.
    Member,
    /// It was never admitted.
    Stranger,
    Suspended,
    /// It has resigned, and no other node keeps its data.
    Resigned,
    Revoked(Disposition),
}

impl Fate {
    /// Returns whether a node's tally agrees with this.
    pub(super) fn agrees_with(self, admittance: &Admittance<'_>) -> bool {
        match self {
            Self::Member => *admittance == Admittance::Full,
            Self::Suspended => *admittance == Admittance::Frozen,
            Self::Revoked(Disposition::Keep) => matches!(admittance, Admittance::Pinned(_)),
            Self::Revoked(Disposition::Hide) => *admittance == Admittance::Hidden,
            Self::Stranger | Self::Resigned | Self::Revoked(Disposition::Purge) => {
                *admittance == Admittance::None
            }
        }
    }
}

/// A key that was replaced, in the hands of a thief.
#[derive(Debug)]
pub(super) struct Theft {
    pub(super) agency: AgencyId,
    pub(super) signer: Signer,
    /// The agency's key statements before and after the rotation.
    pub(super) statements: [Vec<Vec<u8>>; 2],
    /// The heads that the thief has signed.
    pub(super) heads: BTreeSet<HeadId>,
    pub(super) records: BTreeSet<RecordId>,
}

fn seat_key(seed: u64, index: usize) -> SecretKey {
    let index = u64::try_from(index).unwrap_or(u64::MAX).to_be_bytes();
    SecretKey::from_bytes(&hash("simulated seat", &[&seed.to_be_bytes(), &index]))
}

fn sign_rotation(node: &Node, key: &SecretKey, next_key: &SecretKey, now: Timestamp) -> Vec<u8> {
    let keys = Keys {
        key: key.public(),
        next_key_commitment: next_key.public().commitment(),
        recovery_threshold: 0,
        recovery_keys: Vec::new(),
        issued_at: now,
    };
    node.agency.sign_rotation(&keys, &node.signer.key, key)
}

/// Gives a node its rotated agency and new key, and returns the theft of the old key.
fn switch_key(node: &mut Node, rotated: Agency, key: SecretKey) -> Theft {
    let statements = [node.agency.statements().to_vec(), rotated.statements().to_vec()];
    let new_signer = Signer::new(&rotated, key).expect("the key of the statement");
    let signer = core::mem::replace(&mut node.signer, new_signer);
    node.agency = rotated;
    node.is_key_stolen = true;
    Theft {
        agency: node.agency.id(),
        signer,
        statements,
        heads: BTreeSet::new(),
        records: BTreeSet::new(),
    }
}

/// Signs a node's card with its first key, even if that has been rotated since.
fn card(seed: u64, index: usize, node: &Node, federation: FederationId, now: Timestamp) -> Card {
    let statement = CardStatement {
        federation,
        name: format!("Simulated {index}"),
        organisation_number: String::new(),
        domain: String::new(),
        council_key: seat_key(seed, index).public(),
        issued_at: now,
    };
    let inception = node.agency.statements().iter().take(1).cloned().collect();
    let agency = Agency::open(inception).expect("an inception that was read before");
    Card::sign(&agency, &node.first_key, statement).expect("a card with a name")
}

/// The parts of the chaos phase, in milliseconds from its start.
struct Phases {
    early: Range<u64>,
    middle: Range<u64>,
    late: Range<u64>,
}

/// The generation of an agency's first admission, and that of its readmission.
const FIRST_GENERATION: u32 = 1;
const SECOND_GENERATION: u32 = 2;

/// The nodes whose seats move and second every motion.
const MOVER: usize = 0;
const SECONDER: usize = 1;

/// The result of submitting an act to a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Submission {
    /// The act was new, or the node failed while storing it.
    Done,
    /// The node is down, lacks the act's subject, or already has the act.
    NotTaken,
}

impl Simulation {
    /// Prepares a run in a federation with a charter.
    ///
    /// Healing may take twice as long, because a readmitted agency's records are requested before
    /// any peer has them, and the retries then back off.
    pub fn chartered(seed: u64, faults: super::Faults) -> Self {
        let mut simulation = Self::new(seed, faults);
        simulation.faults.healing *= 2;
        simulation.found_federation();
        simulation.plan_council();
        simulation
    }

    /// Founds the federation with two thirds of the honest agencies, and picks the founder that
    /// will rotate its key.
    fn found_federation(&mut self) {
        let founders = (self.honest * 2 / 3).max(2).min(self.honest);
        let seed = self.seed;
        let now = self.now;
        let cards: Vec<Card> = self
            .nodes
            .iter()
            .enumerate()
            .take(founders)
            .map(|(index, node)| card(seed, index, node, FederationId::ANY, now))
            .collect();

        let guests = if self.below(2) == 0 { Guests::Read } else { Guests::Apply };
        let seats: Vec<Seat> = cards.iter().take(SEATS).map(Seat::of).collect();
        let charter = Charter::write(&CharterStatement {
            name: "Simulation".to_owned(),
            purpose: String::new(),
            number: 1,
            previous: None,
            thresholds: Thresholds::usual(seats.len()),
            seats: seats.clone(),
            records_max: RECORDS_PER_AGENCY_MAX,
            guests,
            founders: cards,
            carried: Vec::new(),
            review_by: now,
            issued_at: now,
        })
        .expect("the charter is valid");

        let id = charter.federation();
        let motion = MotionId::founding(&charter.id());
        let votes = (0..seats.len())
            .map(|index| Act::Vote(Vote::sign(&seat_key(seed, index), &id, motion, true, now)));
        let acts = core::iter::once(Act::Charter(charter)).chain(votes);
        let founding = acts.map(|act| act.encode()).collect();

        self.federation = id;
        self.liars.federation = id;
        let rotating = self.index(founders);
        self.charter = Some(Chartered {
            founding,
            founders,
            steps: Vec::new(),
            signed: Vec::new(),
            rotating,
            theft: None,
        });
    }

    /// Draws the council's decisions and their times.
    fn plan_council(&mut self) {
        let chaos = millis(self.faults.chaos);
        let Some(founders) = self.charter.as_ref().map(|charter| charter.founders) else { return };
        let phases =
            Phases { early: 0..chaos / 3, middle: chaos / 3..chaos / 2, late: chaos / 2..chaos };

        self.plan_honest_memberships(founders, &phases);
        self.plan_dishonest_memberships(&phases);

        let rotate_at = chaos / 4 + self.below(chaos / 2);
        self.schedule_in_millis(rotate_at, Happening::Rotate);
    }

    fn plan_honest_memberships(&mut self, founders: usize, phases: &Phases) {
        for node in founders..self.honest {
            self.plan_step(node, Change::Admit, FIRST_GENERATION, &phases.early);
        }

        // One honest agency is suspended or revoked for a while.
        let ending = match self.below(4) {
            0 => Change::Suspend,
            1 => Change::Revoke(Disposition::Keep),
            2 => Change::Revoke(Disposition::Hide),
            _ => Change::Revoke(Disposition::Purge),
        };
        if founders < self.honest {
            let expelled = self.honest - 1;
            self.plan_step(expelled, ending, FIRST_GENERATION, &phases.middle);
            self.plan_step(expelled, Change::Admit, SECOND_GENERATION, &phases.late);
        }
        // Another resigns, and applies again.
        if founders + 1 < self.honest {
            let resigning = founders;
            self.plan_step(resigning, Change::Resign, FIRST_GENERATION, &phases.middle);
            self.plan_step(resigning, Change::Admit, SECOND_GENERATION, &phases.late);
        }
    }

    fn plan_dishonest_memberships(&mut self, phases: &Phases) {
        let mut fate = self.below(6);
        let mut planned_agencies = BTreeSet::new();
        for node in self.honest..self.nodes.len() {
            // Twins share an agency, which has one fate.
            let agency = self.nodes.get(node).map(|node| node.agency.id());
            if !agency.is_some_and(|agency| planned_agencies.insert(agency)) {
                continue;
            }

            // Cycle through the fates, so that they differ. Fate 0 is never admitted, and 1 stays a member.
            fate = (fate + 1) % 6;
            if fate > 0 {
                self.plan_step(node, Change::Admit, FIRST_GENERATION, &phases.early);
            }
            let ending = match fate {
                2 => Change::Suspend,
                3 => Change::Revoke(Disposition::Keep),
                4 => Change::Revoke(Disposition::Hide),
                5 => Change::Revoke(Disposition::Purge),
                _ => continue,
            };
            let phase = if self.below(2) == 0 { &phases.middle } else { &phases.late };
            self.plan_step(node, ending, FIRST_GENERATION, phase);
        }
    }

    /// Schedules a change of a node's membership for a random time within `phase`.
    fn plan_step(&mut self, node: usize, change: Change, generation: u32, phase: &Range<u64>) {
        let move_at = phase.start + self.below(phase.end - phase.start);
        let Some(charter) = &mut self.charter else { return };
        let number = charter.steps.len();
        charter.steps.push(Step { node, change, generation, motion: None, is_carried: false });
        self.schedule_in_millis(move_at, Happening::Move { number });
    }

    fn council_step(&self, number: usize) -> Option<&Step> {
        self.charter.as_ref()?.steps.get(number)
    }

    fn council_step_mut(&mut self, number: usize) -> Option<&mut Step> {
        self.charter.as_mut()?.steps.get_mut(number)
    }

    /// Returns the federation state of a node that starts without any acts.
    pub(super) fn federation_of(&self, index: usize) -> Federation {
        if self.charter.is_none() {
            return Federation::open(self.federation);
        }
        let mut federation = Federation::chartered(self.federation);
        if !self.is_honest(index) {
            federation.plant(Flaw::AdmitAnyone);
        }
        federation
    }

    /// Gives a newly opened replica its node id and its application. A founder gets the founding
    /// acts at its first start instead.
    pub(super) fn introduce(&mut self, index: usize) -> Run {
        let seed = self.seed;
        let federation = self.federation;
        let now = self.local_time(index);
        let Some(charter) = &self.charter else { return Ok(()) };
        let is_founder = index < charter.founders;
        let founding = charter.founding.clone();

        let Some(node) = self.nodes.get_mut(index) else { return Ok(()) };
        let card = card(seed, index, node, federation, self.now);
        let id = node.id;
        let is_first = node.starts == 1;
        let State::Up(replica) = &mut node.state else { return Ok(()) };

        replica.introduce_as(id);
        if !is_founder {
            replica.apply_with(card);
        } else if is_first && replica.take_acts(&founding, now).is_err() {
            return self.fail(index);
        }
        Ok(())
    }

    /// Starts a step: a seat moves the decision, or the agency resigns.
    pub(super) fn propose(&mut self, number: usize) -> Run {
        if self.council_step(number).is_some_and(|step| step.change == Change::Resign) {
            return self.resign(number);
        }
        let Some(motion) = self.motion(number) else {
            self.schedule(LATER, Happening::Move { number });
            return Ok(());
        };

        let id = motion.id();
        let act = Act::Motion(motion).encode();
        if self.submit_act(MOVER, &act)? == Submission::NotTaken {
            self.schedule(LATER, Happening::Move { number });
            return Ok(());
        }
        self.remember_signed(act);

        let wait = self.below(5000);
        self.schedule_in_millis(wait, Happening::Second { number });

        let Some(step) = self.council_step_mut(number) else { return Ok(()) };
        step.motion = Some(id);
        let subject = step.node;
        if self.is_honest(subject) && self.is_expelled(subject) {
            self.note_lost_copy(subject, vec![subject]);
        }
        Ok(())
    }

    /// Makes the agency of a step resign, once its node knows that it is a member.
    fn resign(&mut self, number: usize) -> Run {
        let Some(node) = self.council_step(number).map(|step| step.node) else { return Ok(()) };

        let subject = self.nodes.get(node).and_then(|resigning| {
            let member = resigning.replica()?.federation().member(&resigning.agency.id())?;
            (member.standing == Standing::Member).then(|| member.card.resignation())
        });
        let Some(subject) = subject else {
            self.schedule(LATER, Happening::Move { number });
            return Ok(());
        };

        let key = seat_key(self.seed, node);
        let vote = Act::Vote(Vote::sign(&key, &self.federation, subject, true, self.now)).encode();
        if self.submit_act(node, &vote)? == Submission::NotTaken {
            self.schedule(LATER, Happening::Move { number });
            return Ok(());
        }

        self.remember_signed(vote);
        self.mark_carried(number, subject);
        self.note_lost_copy(node, vec![node]);
        Ok(())
    }

    /// Records that a step has taken effect, and through which motion.
    fn mark_carried(&mut self, number: usize, by: MotionId) {
        let step = self.charter.as_mut().and_then(|charter| charter.steps.get_mut(number));
        if let Some(step) = step {
            step.is_carried = true;
            step.motion = Some(by);
            self.tally.turn(step.change.turn(step.generation));
        }
        self.register.has_changed = true;
    }

    /// Returns whether a suspension, revocation or resignation of a node's agency has ever been
    /// started.
    pub(super) fn is_expelled(&self, node: usize) -> bool {
        let mut steps = self.charter.iter().flat_map(|charter| &charter.steps);
        steps.any(|step| step.node == node && step.change != Change::Admit && step.motion.is_some())
    }

    /// Returns the motion for a step, if the earlier steps are done and the mover's node is ready.
    fn motion(&mut self, number: usize) -> Option<Motion> {
        let step = self.council_step(number)?;
        let earlier_steps = self.charter.as_ref()?.steps.iter().take(number);
        let mut earlier_for_node = earlier_steps.filter(|earlier| earlier.node == step.node);
        if !earlier_for_node.all(|earlier| earlier.is_carried) {
            return None;
        }

        let mover = self.replica_at(MOVER)?;
        let charter = mover.federation().charter()?.id();
        let decision = self.decision_for(step, mover)?;
        // The disposition may differ from the planned one, and the expected fate must follow it.
        if let Decision::Revoke { disposition, .. } = &decision {
            self.council_step_mut(number)?.change = Change::Revoke(*disposition);
        }

        let statement =
            MotionStatement { charter, decision, reason: String::new(), issued_at: self.now };
        Motion::sign(&seat_key(self.seed, MOVER), &self.federation, &statement).ok()
    }

    /// Returns the decision that carries out a step, or `None` for a resignation, which needs none.
    fn decision_for(&self, step: &Step, mover: &Replica<Disk>) -> Option<Decision> {
        let node = self.nodes.get(step.node)?;
        let agency = node.agency.id();
        let generation = step.generation;
        Some(match step.change {
            Change::Admit => {
                let card = card(self.seed, step.node, node, self.federation, self.now);
                Decision::Admit { card, generation }
            }
            Change::Suspend => Decision::Suspend { agency, generation },
            Change::Resign => return None,
            Change::Revoke(disposition) => {
                let held_head =
                    mover.catalogue(&agency).and_then(|catalogue| catalogue.head.clone());
                let (disposition, last_head) = match (disposition, held_head) {
                    (Disposition::Keep, Some(head)) => (Disposition::Keep, Some(head)),
                    // The mover cannot pin a head that it does not hold.
                    (Disposition::Keep, None) => (Disposition::Hide, None),
                    (other, _) => (other, None),
                };
                Decision::Revoke { agency, generation, disposition, last_head, successor: None }
            }
        })
    }

    /// Makes another seat vote for a motion, once its node knows it.
    pub(super) fn second(&mut self, number: usize) -> Run {
        let Some(motion) = self.council_step(number).and_then(|step| step.motion) else {
            return Ok(());
        };

        let key = seat_key(self.seed, SECONDER);
        let vote = Act::Vote(Vote::sign(&key, &self.federation, motion, true, self.now)).encode();
        if self.submit_act(SECONDER, &vote)? == Submission::NotTaken {
            self.schedule(LATER, Happening::Second { number });
            return Ok(());
        }
        self.remember_signed(vote);
        self.mark_carried(number, motion);
        Ok(())
    }

    fn remember_signed(&mut self, act: Vec<u8>) {
        if let Some(charter) = &mut self.charter {
            charter.signed.push(act);
        }
    }

    /// Submits an act to a node.
    fn submit_act(&mut self, index: usize, act: &[u8]) -> Run<Submission> {
        let now = self.local_time(index);
        let Some(node) = self.nodes.get_mut(index) else { return Ok(Submission::NotTaken) };
        let State::Up(replica) = &mut node.state else { return Ok(Submission::NotTaken) };
        let Ok((taken, outputs)) = replica.take_acts(&[act.to_vec()], now) else {
            self.fail(index)?;
            return Ok(Submission::Done);
        };

        let count = taken.unwrap_or(0);
        self.note(|| format!("{index}: hands in {count} act of the council"));
        self.perform_outputs(index, outputs)?;
        self.check_step(index)?;
        Ok(if count == 0 { Submission::NotTaken } else { Submission::Done })
    }

    /// Resubmits all signed acts, in case a disk loss has destroyed them.
    pub(super) fn resubmit_acts(&mut self) -> Run {
        let Some(charter) = &self.charter else { return Ok(()) };
        let acts: Vec<Vec<u8>> = charter.founding.iter().chain(&charter.signed).cloned().collect();
        for act in acts {
            self.submit_act(MOVER, &act)?;
        }
        Ok(())
    }

    /// Rotates an honest agency's key. From then on a thief has the old one.
    pub(super) fn rotate(&mut self) -> Run {
        let Some(index) = self.charter.as_ref().map(|charter| charter.rotating) else {
            return Ok(());
        };
        let seed = self.seed;
        let now = self.local_time(index);
        let Some(node) = self.nodes.get_mut(index) else { return Ok(()) };

        let key = Node::secret(seed, "simulated next key", index);
        let next_key = Node::secret(seed, "simulated last key", index);
        let statement = sign_rotation(node, &key, &next_key, now);
        let mut rotated = node.agency.clone();
        rotated.follow(statement.clone()).expect("the key that was committed to");

        let State::Up(replica) = &mut node.state else {
            self.schedule(LATER, Happening::Rotate);
            return Ok(());
        };
        let result = replica.change_key(statement, key.clone(), now);
        if matches!(result, Err(ChangeKeyError::Recovering | ChangeKeyError::Unconfirmed)) {
            self.schedule(LATER, Happening::Rotate);
            return Ok(());
        }

        // The keys are saved before anything is announced.
        node.retired_keys = replica.retired_keys();
        let theft = switch_key(node, rotated, key);
        if let Some(charter) = &mut self.charter {
            charter.theft = Some(theft);
        }

        self.forget_witnesses(index);
        self.tally.turn(Turn::KeyReplaced);
        self.note(|| format!("{index}: replaces its key"));
        match result {
            Ok(outputs) => {
                self.perform_outputs(index, outputs)?;
                self.check_step(index)
            }
            Err(_) => self.fail(index),
        }
    }

    /// Returns each agency's expected membership.
    pub(super) fn fates(&self) -> BTreeMap<AgencyId, Fate> {
        let Some(charter) = &self.charter else { return BTreeMap::new() };
        let mut fates = BTreeMap::new();
        for (index, node) in self.nodes.iter().enumerate() {
            let fate = if index < charter.founders { Fate::Member } else { Fate::Stranger };
            fates.entry(node.agency.id()).or_insert(fate);
        }
        for step in charter.steps.iter().filter(|step| step.is_carried) {
            let Some(node) = self.nodes.get(step.node) else { continue };
            let fate = match step.change {
                Change::Admit => Fate::Member,
                Change::Suspend => Fate::Suspended,
                Change::Resign => Fate::Resigned,
                Change::Revoke(disposition) => Fate::Revoked(disposition),
            };
            fates.insert(node.agency.id(), fate);
        }
        fates
    }

    /// Returns whether all steps have taken effect and the key has been rotated. The rotation is
    /// excused if its agency is waiting for records that no node has any more.
    pub(super) fn is_all_decided(&self) -> bool {
        self.charter.as_ref().is_none_or(|charter| {
            let rotating = self.nodes.get(charter.rotating).and_then(Node::replica);
            let has_to_wait = rotating.is_some_and(Replica::is_recovering);
            let is_rotated = charter.theft.is_some() || has_to_wait;
            is_rotated && charter.steps.iter().all(|step| step.is_carried)
        })
    }

    /// Makes a thief sign with the replaced key, and returns the announcement.
    pub(super) fn steal(&mut self, thief: usize) -> Option<Vec<u8>> {
        let theft = self.charter.as_mut()?.theft.as_mut()?;
        let replica = self.nodes.get(thief)?.replica()?;
        let held = replica.catalogue(&theft.agency)?;
        let chance = &mut self.liars.chance;
        let (announcement, head, record) =
            super::liar::stolen(theft, held, &self.federation, chance)?;
        theft.heads.insert(head.id());
        theft.records.insert(record.id());
        Some(announcement)
    }

    /// Returns whether a head was signed with a stolen key.
    pub(super) fn is_stolen(&self, head: &Head) -> bool {
        let theft = self.charter.as_ref().and_then(|charter| charter.theft.as_ref());
        theft.is_some_and(|theft| theft.heads.contains(&head.id()))
    }

    /// Draws whether a dishonest node uses the stolen key now.
    pub(super) fn uses_stolen_key(&mut self) -> bool {
        let has_key = self.charter.as_ref().is_some_and(|charter| charter.theft.is_some());
        has_key && below(&mut self.liars.chance, 3) == 0
    }
}
