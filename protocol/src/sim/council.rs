//! The council simulator: honest nodes count votes while a dishonest minority of seats tries to
//! make them disagree, all driven by one seed.
//!
//! Like the replica simulation, a run has two phases. During chaos, seats propose and vote while
//! messages are lost, duplicated, reordered and partitioned. During healing, nodes exchange missing
//! acts until nothing changes.
//!
//! These invariants are checked after every step on each honest node that changed. Every decision
//! in force was signed by enough seats, and a replaced council's decisions are in force only if its
//! successor carries them over. No two charters with the same number are in force. No honest node
//! rejects an act that another forwards. A restart changes nothing. At the end all nodes reach the
//! same result as the ledger, and so does a new node that receives all acts in reverse order. The
//! ledger records every signature and counts votes independently of [`Federation`]. Every
//! resignation was signed by the agency itself.

mod finality;
mod lasting;
mod ledger;
mod people;
mod plot;
mod records;
mod seat;
mod tally;
mod trace;

use core::fmt;
use std::collections::{BTreeMap, BTreeSet};

use lasting::Lasting;
use ledger::{Broken, Ledger};
use oorandom::Rand64;
use people::{Person, people};
pub use tally::{Deed, Tally};

use crate::federation::act::AnyAct;
use crate::federation::charter::{Charter, CharterStatement, Guests, Seat, Thresholds};
use crate::federation::{Act, Federation, FederationError, Flaw, Member, RuleFlaw};
use crate::id::{AgencyId, CharterId, FederationId};
use crate::time::Timestamp;

/// The number of honest nodes, each of a different agency.
const NODES: usize = 10;

/// The number of steps of chaos.
const STEPS: u64 = 140;

/// The same under the lasting rules, whose faults need several decisions about one agency.
const LASTING_STEPS: u64 = 170;

/// The maximum number of rounds of exchanges during healing.
const ROUNDS_MAX: usize = 40;

/// The maximum number of times that a new node is sent all acts. It accepts 64 motions of a
/// flooding seat each time, and each charter takes a few times.
const DELIVERIES_MAX: usize = 100;

/// The invariant that was violated.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Violation {
    /// A decision or charter is in force that too few seats signed.
    TooFewVotes,
    /// A decision or charter is in force that nobody moved, or that differs from its motion.
    Forged,
    /// A replaced council's decision is in force although it was not carried over.
    NotCarried,
    /// Two charters with the same number are in force.
    TwoCharters,
    /// An honest node rejected an act that another forwarded.
    HonestRefused,
    /// A node's result changed after a restart.
    ChangedByRestart,
    /// A motion with enough votes is not in force, or has the wrong precedence.
    Miscounted,
    /// The nodes did not reach the same result.
    Diverged,
    /// The exchanges did not end.
    Livelock,
}

/// A violated invariant, with the seed that reproduces it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    /// The seed.
    pub seed: u64,
    /// The invariant.
    pub violation: Violation,
    /// A description of the violation.
    pub what: String,
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { seed, violation, what } = self;
        write!(
            f,
            "seed {seed}: {violation:?}: {what}. Run it again: cargo run --bin dela-testnet -- \
             sim --council --seed {seed}"
        )
    }
}

impl core::error::Error for Failure {}

type Run<T = ()> = Result<T, Failure>;

/// Acts on their way to a node.
#[derive(Debug, Clone)]
struct Mail {
    from: Sender,
    to: usize,
    at: u64,
    acts: Vec<Vec<u8>>,
}

/// The sender of a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Sender {
    Node(usize),
    Plotter,
}

/// A council and the nodes that count its votes.
#[derive(Debug)]
pub struct Simulation {
    seed: u64,
    chance: Rand64,
    flaw: Option<Flaw>,
    rule_flaw: Option<RuleFlaw>,
    /// The further state of a run under the lasting rules.
    lasting: Option<Lasting>,
    id: FederationId,
    first: Charter,
    people: Vec<Person>,
    nodes: Vec<Federation>,
    changed: BTreeSet<usize>,
    mail: Vec<Mail>,
    /// Which side of a partition each node is on.
    side: Option<Vec<bool>>,
    step: u64,
    floods: bool,
    ledger: Ledger,
    /// The charter with each number that has been in force at any honest node.
    in_force: BTreeMap<u32, CharterId>,
    /// The acts that dishonest seats have signed and are keeping for later.
    withheld: Vec<Vec<u8>>,
    tally: Tally,
    trace: Option<Vec<String>>,
    decoded: DecodedActs,
}

/// The result of decoding each act, so that its signature is verified once and not at every node.
#[derive(Debug, Default)]
struct DecodedActs(BTreeMap<Vec<u8>, Result<AnyAct, FederationError>>);

impl DecodedActs {
    fn deliver_acts(
        &mut self,
        node: &mut Federation,
        acts: &[Vec<u8>],
    ) -> (Vec<Vec<u8>>, Option<FederationError>) {
        node.take_decoding(acts, |bytes, id| {
            self.0.entry(bytes.to_vec()).or_insert_with(|| AnyAct::decode(bytes, id)).clone()
        })
    }
}

/// A node's result: the members and the chain of charters.
type Evaluation = (BTreeMap<AgencyId, Member>, Vec<CharterId>);

fn evaluation(federation: &Federation) -> Evaluation {
    let members = federation.members().map(|(agency, member)| (*agency, member.clone())).collect();
    (members, federation.charters().map(|(charter, _)| charter.id()).collect())
}

impl Simulation {
    /// Prepares a run.
    pub fn new(seed: u64) -> Self {
        let mut chance = Rand64::new(u128::from(seed));
        let mut below = |bound: u64| chance.rand_range(0..bound);
        let seats = match below(5) {
            0 => 3,
            1 => 4,
            2 => 7,
            _ => 5,
        };
        let dishonest_max = people::dishonest_max(seats, Thresholds::usual(seats));
        let dishonest = if below(3) == 0 { dishonest_max.saturating_sub(1) } else { dishonest_max };
        let floods = dishonest > 0 && below(4) == 0;

        let everybody = people(seed, NODES, dishonest);
        let first = first_charter(&everybody, seats - dishonest, dishonest);
        let id = first.federation();
        Self {
            seed,
            chance,
            flaw: None,
            rule_flaw: None,
            lasting: None,
            id,
            first,
            people: everybody,
            nodes: (0..NODES).map(|_| Federation::chartered(id)).collect(),
            changed: BTreeSet::new(),
            mail: Vec::new(),
            side: None,
            step: 0,
            floods,
            ledger: Ledger::default(),
            in_force: BTreeMap::new(),
            withheld: Vec::new(),
            tally: Tally::default(),
            trace: None,
            decoded: DecodedActs::default(),
        }
    }

    /// Plants a bug in every honest node.
    #[must_use]
    pub fn planted(mut self, flaw: Flaw) -> Self {
        self.flaw = Some(flaw);
        self.nodes.iter_mut().for_each(|node| node.plant(flaw));
        self
    }

    /// Runs chaos and healing, and returns the counts of events.
    ///
    /// # Errors
    ///
    /// The first violated invariant, with the seed that reproduces it.
    pub fn run(&mut self) -> Result<Tally, Failure> {
        let now = self.now();
        self.people.iter_mut().for_each(|person| person.apply(&self.id, now));
        let first = Act::Charter(self.first.clone()).encode();
        self.submit_acts(0, &[first])?;

        let steps = if self.lasting.is_some() { LASTING_STEPS } else { STEPS };
        while self.step < steps {
            self.step += 1;
            self.run_step()?;
        }

        self.heal()?;
        self.settle_records()?;
        self.check_finality()?;
        self.check_newcomer()?;
        self.count_outcomes();
        Ok(self.tally.clone())
    }

    /// Runs one step of the chaos phase, and checks the invariants.
    fn run_step(&mut self) -> Run {
        self.deliver()?;
        self.change_partition();
        self.honest_turn()?;
        self.honest_turn()?;
        self.lasting_turn()?;
        if self.per_mille(300) {
            self.plot();
        }

        if self.per_mille(500) {
            let one = self.index(NODES);
            let other = self.index(NODES);
            if one != other && !self.is_cut(one, other) {
                self.exchange(one, other)?;
            }
        }
        if self.per_mille(20) {
            let node = self.index(NODES);
            self.restart(node)?;
        }
        self.check()
    }

    fn failure(&self, violation: Violation, what: impl Into<String>) -> Failure {
        Failure { seed: self.seed, violation, what: what.into() }
    }

    fn below(&mut self, bound: u64) -> u64 {
        self.chance.rand_range(0..bound.max(1))
    }

    fn index(&mut self, bound: usize) -> usize {
        let bound = u64::try_from(bound).unwrap_or(u64::MAX);
        usize::try_from(self.below(bound)).unwrap_or(0)
    }

    fn per_mille(&mut self, of_1000: u64) -> bool {
        self.below(1000) < of_1000
    }

    fn now(&self) -> Timestamp {
        Timestamp::from_millis(1_800_000_000_000 + self.step * 1000)
    }

    fn node(&self, index: usize) -> &Federation {
        self.nodes.get(index).unwrap_or_else(|| unreachable!("there are as many nodes as indices"))
    }

    fn is_cut(&self, one: usize, other: usize) -> bool {
        self.side.as_ref().is_some_and(|side| side.get(one) != side.get(other))
    }

    fn change_partition(&mut self) {
        if self.side.is_some() && self.per_mille(60) {
            self.side = None;
            self.note(|_| "the partition ends".to_owned());
        } else if self.side.is_none() && self.per_mille(25) {
            // Under the lasting rules, a single seat is often the one that is away.
            let isolates_one_seat = self.lasting.is_some() && self.per_mille(500);
            let side = if isolates_one_seat {
                let isolated = self.index(NODES / 2);
                (0..NODES).map(|index| index == isolated).collect()
            } else {
                (0..NODES).map(|_| self.per_mille(500)).collect()
            };
            self.side = Some(side);
            self.tally.did(Deed::Partition);
            self.note(|run| {
                let cut: Vec<usize> = (0..NODES).filter(|index| run.is_cut(0, *index)).collect();
                format!("nodes {cut:?} are cut off from the others")
            });
        }
    }

    /// Gives a node the acts that its own seat has signed, and lets it forward them.
    fn submit_acts(&mut self, node: usize, acts: &[Vec<u8>]) -> Run {
        self.deliver_acts(Sender::Node(node), node, acts)
    }

    /// Delivers acts to a node, which forwards the new ones.
    fn deliver_acts(&mut self, from: Sender, to: usize, acts: &[Vec<u8>]) -> Run {
        let Some(node) = self.nodes.get_mut(to) else { return Ok(()) };
        let digest_before = node.digest();
        let state_before = self.trace.is_some().then(|| node.clone());
        let (new_acts, error) = self.decoded.deliver_acts(node, acts);
        if node.digest() != digest_before {
            self.changed.insert(to);
        }

        self.apply_pins(to);
        if let Some(state_before) = state_before {
            self.note_changes(to, &state_before);
        }

        if let (Some(error), Sender::Node(from)) = (&error, from) {
            let what = format!("node {to} refused what node {from} passed on: {error}");
            return Err(self.failure(Violation::HonestRefused, what));
        }
        if error.is_some() {
            self.tally.did(Deed::Refused);
        }
        if !new_acts.is_empty() {
            self.spread(to, &new_acts);
        }
        Ok(())
    }

    fn spread(&mut self, from: usize, acts: &[Vec<u8>]) {
        for _ in 0..2 {
            let to = self.index(NODES);
            if to != from {
                self.post(Sender::Node(from), to, acts);
            }
        }
    }

    /// Queues acts for delivery in 1 to 12 steps. A fifth are lost, and a tenth of the rest arrive
    /// twice.
    fn post(&mut self, from: Sender, to: usize, acts: &[Vec<u8>]) {
        if self.per_mille(200) {
            self.tally.did(Deed::Loss);
            return;
        }
        let copies = 1 + u64::from(self.per_mille(100));
        if copies > 1 {
            self.tally.did(Deed::Duplication);
        }
        for _ in 0..copies {
            let at = self.step + 1 + self.below(12);
            self.mail.push(Mail { from, to, at, acts: acts.to_vec() });
        }
    }

    fn deliver(&mut self) -> Run {
        let step = self.step;
        let (due, later): (Vec<Mail>, Vec<Mail>) =
            core::mem::take(&mut self.mail).into_iter().partition(|mail| mail.at <= step);
        self.mail = later;
        for mail in due {
            let is_cut = matches!(mail.from, Sender::Node(from) if self.is_cut(from, mail.to));
            if !is_cut {
                self.deliver_acts(mail.from, mail.to, &mail.acts)?;
            }
        }
        Ok(())
    }

    /// Lets two nodes fetch the acts that they lack from each other, and forward the new ones.
    fn exchange(&mut self, one: usize, other: usize) -> Run<bool> {
        self.exchange_records(one, other);
        let one_before = self.node(one).digest();
        let other_before = self.node(other).digest();
        if one_before == other_before {
            return Ok(false);
        }

        for (from, to) in [(one, other), (other, one)] {
            let acts_missing_at = acts_missing_at(self.node(from), self.node(to));
            self.deliver_acts(Sender::Node(from), to, &acts_missing_at)?;
        }
        Ok(self.node(one).digest() != one_before || self.node(other).digest() != other_before)
    }

    fn restart(&mut self, index: usize) -> Run {
        let restarted = self.rebuild_from_acts(&self.node(index).encoded_acts(|_| true))?;
        let node = self.node(index);
        let is_same =
            evaluation(&restarted) == evaluation(node) && restarted.digest() == node.digest();
        if !is_same {
            let what = format!("node {index} evaluates otherwise after a restart");
            return Err(self.failure(Violation::ChangedByRestart, what));
        }
        if let Some(node) = self.nodes.get_mut(index) {
            *node = restarted;
        }
        self.tally.did(Deed::Restart);
        self.note(|_| format!("node {index} restarts"));
        Ok(())
    }

    /// Builds a node from acts alone, with the same planted bugs.
    fn rebuild_from_acts(&mut self, acts: &[Vec<u8>]) -> Run<Federation> {
        let mut node = Federation::chartered(self.id);
        if let Some(flaw) = self.flaw {
            node.plant(flaw);
        }
        node.plant_in_rules(self.rule_flaw);

        let (_, refused) = self.decoded.deliver_acts(&mut node, acts);
        if let Some(error) = refused {
            let what = format!("a node refused its own acts: {error}");
            return Err(self.failure(Violation::HonestRefused, what));
        }
        Ok(node)
    }

    fn check(&mut self) -> Run {
        for index in core::mem::take(&mut self.changed) {
            self.check_lasting(index)?;
            let node = self.node(index);
            if let Err(Broken(violation, what)) = self.ledger.check(node) {
                return Err(self.failure(violation, format!("node {index}: {what}")));
            }

            let numbered: Vec<(u32, CharterId)> = node
                .charters()
                .map(|(charter, _)| (charter.statement().number, charter.id()))
                .collect();
            for (number, id) in numbered {
                // All nodes must put the same charter in force under each number.
                let first_seen = *self.in_force.entry(number).or_insert(id);
                if first_seen != id {
                    let what = format!("node {index} has another charter {number}");
                    return Err(self.failure(Violation::TwoCharters, what));
                }
            }
        }
        Ok(())
    }

    /// Lets all nodes exchange acts until nothing changes, and checks that their results agree.
    fn heal(&mut self) -> Run {
        self.mail.clear();
        self.side = None;

        let mut is_changing = true;
        for _ in 0..ROUNDS_MAX {
            if !is_changing {
                break;
            }
            is_changing = false;
            for one in 0..NODES {
                for other in one + 1..NODES {
                    is_changing |= self.exchange(one, other)?;
                }
            }
            self.mail.clear();
            self.check()?;
        }
        if is_changing {
            return Err(self.failure(Violation::Livelock, "exchanges do not end"));
        }

        self.check_agreement()
    }

    /// Checks that all nodes have the same result, and that an independent recount agrees with it.
    fn check_agreement(&self) -> Run {
        for index in 0..NODES {
            let node = self.node(index);
            if !self.agrees_with_first_node(node) {
                let missing_kinds = |from, to| -> Vec<u8> {
                    acts_missing_at(from, to)
                        .iter()
                        .filter_map(|act| act.first().copied())
                        .collect()
                };
                let what = format!(
                    "nodes 0 and {index} differ after healing, and lack acts of the kinds {:?} and {:?}",
                    missing_kinds(node, self.node(0)),
                    missing_kinds(self.node(0), node)
                );
                return Err(self.failure(Violation::Diverged, what));
            }
            if let Err(Broken(violation, what)) = ledger::recount(node, &self.ledger) {
                return Err(self.failure(violation, format!("node {index}: {what}")));
            }
        }
        Ok(())
    }

    fn agrees_with_first_node(&self, node: &Federation) -> bool {
        // After a flood, nodes may have dropped different motions beyond a seat's limit.
        let first = self.node(0);
        evaluation(node) == evaluation(first) && (self.floods || node.digest() == first.digest())
    }

    /// Sends all acts to a new node in reverse order until nothing changes, and checks its result.
    fn check_newcomer(&mut self) -> Run {
        let mut newcomer = self.rebuild_from_acts(&[])?;
        for _ in 0..DELIVERIES_MAX {
            let mut acts = acts_missing_at(self.node(0), &newcomer);
            acts.reverse();
            let (new_acts, error) = self.decoded.deliver_acts(&mut newcomer, &acts);
            if let Some(error) = error {
                let what = format!("a newcomer refused what node 0 has: {error}");
                return Err(self.failure(Violation::HonestRefused, what));
            }
            if !new_acts.is_empty() {
                continue;
            }

            if !self.agrees_with_first_node(&newcomer) {
                return Err(self.failure(Violation::Diverged, "a newcomer differs"));
            }
            return Ok(());
        }
        Err(self.failure(Violation::Livelock, "a newcomer never has everything"))
    }
}

/// Returns the acts of one node that another does not have.
fn acts_missing_at(from: &Federation, to: &Federation) -> Vec<Vec<u8>> {
    let has: BTreeSet<_> = to.all_keys().into_iter().collect();
    from.encoded_acts(|key| !has.contains(key))
}

/// Returns the first charter, whose founders are the first honest agencies and all dishonest ones.
fn first_charter(people: &[Person], honest: usize, dishonest: usize) -> Charter {
    let founders = people.iter().take(honest).chain(people.iter().skip(NODES).take(dishonest));
    let founders: Vec<&Person> = founders.collect();
    let seats: Vec<Seat> = founders.iter().map(|person| person.seat(0)).collect();
    let thresholds = Thresholds::usual(seats.len());
    let issued_at = Timestamp::from_millis(1_800_000_000_000);

    let statement = CharterStatement {
        name: "Simulated council".to_owned(),
        purpose: String::new(),
        number: 1,
        previous: None,
        seats,
        thresholds,
        records_max: 1000,
        guests: Guests::Apply,
        founders: founders.iter().map(|person| person.card(FederationId::ANY, issued_at)).collect(),
        carried: Vec::new(),
        review_by: Timestamp::from_millis(1_900_000_000_000),
        issued_at,
    };
    Charter::write(&statement).expect("the charter is valid")
}
