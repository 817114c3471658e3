//! The deterministic simulator: many replicas, some of them dishonest, with a virtual clock and
//! fault injection for the network and disks, all driven by one seed.
//!
//! A run has two phases. During chaos, agencies publish while faults are injected. During healing,
//! faults stop but dishonest nodes keep lying, and all honest replicas must converge. The same seed
//! reproduces the same run byte for byte.
//!
//! These invariants are checked at every step of every honest replica. It accepts nothing that the
//! agency did not sign in this federation, never returns to an older head, never shows a removed
//! record again, never reports a set as complete that the agency did not sign, and never blames an
//! honest peer. An honest agency never signs two records for one position. At the end, every honest
//! replica serves exactly the data that was acknowledged to each honest publisher. If a publisher has
//! lost data, the guarantee of recovery applies instead, and [`Simulation::losses`] counts the rest.
//!
//! In a run with a charter ([`Simulation::chartered`]), a council also admits, suspends and revokes
//! members. Data from agencies that are not admitted is never stored, served or forwarded.

mod belonging;
mod charter;
mod checks;
pub mod council;
mod disk;
mod driver;
mod faults;
pub mod file_replicas;
mod guarantee;
mod hubs;
mod liar;
mod loot;
mod network;
mod node;
mod publisher;
mod tally;
mod trace;
mod violation;

use core::time::Duration;
use std::collections::BTreeMap;

use charter::Chartered;
use checks::Register;
use disk::Disk;
use driver::Serving;
pub use faults::Faults;
use liar::Liars;
use network::{Message, Network};
use node::{Loss, Node};
use oorandom::Rand64;
pub use tally::{Fault, Lie, Tally, Turn};
use trace::Trace;
pub use violation::{Failure, Violation};

use crate::id::{Digest, FederationId, NodeId};
use crate::limits::WITHDRAWAL_KEPT;
use crate::replica::{Input, Replica, Sabotage};
use crate::time::Timestamp;

/// The result of a run that violated no invariant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Outcome {
    /// The root over the honest agencies that all honest replicas ended with.
    pub root: Digest,
    /// The digest of all events.
    pub digest: Digest,
    /// How long healing took.
    pub healed_after: Duration,
    /// How many live records each replica holds.
    pub records: usize,
    /// How many messages were sent.
    pub messages: u64,
    /// How many of them were lost.
    pub lost: u64,
    /// How many bytes were sent.
    pub bytes: u64,
    /// The faults and lies that occurred.
    pub tally: Tally,
}

/// The result of a step.
type Run<T = ()> = Result<T, Failure>;

#[derive(Debug)]
enum Happening {
    Delivery { from: usize, to: usize, number: u64, message: Message },
    Timeout { node: usize, start: u64, id: u64 },
    Wake { node: usize, start: u64 },
    Gone { node: usize, peer: NodeId },
    Verified { node: usize, start: u64, id: u64, holds: Vec<bool> },
    Publish { node: usize, then_crash: bool },
    Crash { node: usize, loss: Loss },
    Copy { node: usize },
    Restart { node: usize },
    Split { side: Vec<bool> },
    Join,
    Deaf { node: usize, to: Option<usize> },
    Hear { node: usize },
    Full { node: usize, writes_left: u32 },
    Freed { node: usize },
    Jump { node: usize, by: u64 },
    Ages,
    Lie { node: usize },
    Move { number: usize },
    Second { number: usize },
    Rotate,
}

/// Many replicas and the network between them.
#[derive(Debug)]
pub struct Simulation {
    faults: Faults,
    sabotage: Option<Sabotage>,
    seed: u64,
    chance: Rand64,
    federation: FederationId,
    now: Timestamp,
    /// The time skipped on all clocks, in milliseconds.
    ages: u64,
    chaotic: bool,
    crashes_after_publication: bool,
    nodes: Vec<Node>,
    /// The number of honest nodes, which come first.
    honest: usize,
    liars: Liars,
    /// The council's scenario, in a federation with a charter.
    charter: Option<Chartered>,
    network: Network,
    /// The leaves' choices, in a run with hubs.
    hubs: Option<hubs::Hubs>,
    queue: BTreeMap<(Timestamp, u64), Happening>,
    scheduled: u64,
    serving: BTreeMap<u64, Serving>,
    next_serving: u64,
    register: Register,
    /// The honest publishers that have lost data.
    watches: BTreeMap<usize, guarantee::Watch>,
    witnesses: usize,
    /// When healing began.
    healing_since: Timestamp,
    messages: u64,
    lost: u64,
    bytes: u64,
    tally: Tally,
    trace: Trace,
}

impl Simulation {
    /// Prepares a run.
    pub fn new(seed: u64, faults: Faults) -> Self {
        let federation = FederationId::open("simulation");
        let mut chance = Rand64::new(u128::from(seed));
        let now = Timestamp::from_millis(1_800_000_000_000);
        let honest = faults.replicas - faults.dishonest();

        let mut liars = Liars::new(seed, federation);
        let nodes = (0..faults.replicas)
            .map(|index| {
                // Two dishonest nodes share one agency, and publish conflicting data in its name.
                let has_twin = index >= honest && index + 2 >= faults.replicas;
                let key_number = if has_twin { faults.replicas - 1 } else { index };
                let mut node = Node::new(seed, (index, key_number), now);
                if index >= honest {
                    node.has_twin = has_twin;
                    node.lies = liars.draw_lies(has_twin);
                }
                node
            })
            .collect();
        let network = Network::new(&mut chance, faults.replicas, honest);

        let mut simulation = Self {
            faults,
            sabotage: None,
            seed,
            chance,
            federation,
            now,
            ages: 0,
            chaotic: true,
            crashes_after_publication: false,
            nodes,
            honest,
            liars,
            charter: None,
            hubs: None,
            network,
            queue: BTreeMap::new(),
            scheduled: 0,
            serving: BTreeMap::new(),
            next_serving: 0,
            register: Register::default(),
            watches: BTreeMap::new(),
            witnesses: 0,
            healing_since: now,
            messages: 0,
            lost: 0,
            bytes: 0,
            tally: Tally::default(),
            trace: Trace::new(),
        };

        simulation.set_clocks();
        simulation.plan();
        simulation
    }

    /// Keeps a line for every event, for [`Simulation::trace`].
    #[must_use]
    pub fn traced(mut self) -> Self {
        self.trace.keep_lines();
        self
    }

    /// Plants a bug in every honest replica.
    #[must_use]
    pub fn sabotaged(mut self, sabotage: Sabotage) -> Self {
        self.sabotage = Some(sabotage);
        self
    }

    /// Returns the events of a [traced](Self::traced) run.
    pub fn trace(&self) -> &[String] {
        self.trace.lines()
    }

    /// Runs chaos and healing.
    ///
    /// # Errors
    ///
    /// The first violated invariant, with the seed that reproduces it.
    pub fn run(&mut self) -> Result<Outcome, Failure> {
        for node in 0..self.nodes.len() {
            self.start(node)?;
        }
        let end = self.now.after(self.faults.chaos);
        self.run_until(end, None)?;

        self.heal()?;
        let healing_start = self.now;
        let end = healing_start.after(self.faults.healing);
        self.run_until(end, Some(Agencies::Honest))?;
        let healed_after = self.now.since(healing_start);
        self.check_agreement(Agencies::Honest)?;
        self.check_offers()?;

        self.publish_once_more()?;
        // Give the effects of lies during healing time to appear.
        let after = self.now.after(Duration::from_secs(20));
        self.run_until(after, None)?;
        self.run_until(end.max(self.now).after(self.faults.healing), Some(Agencies::All))?;

        self.check_agreement(Agencies::All)?;
        self.check_offers()?;
        self.check_equality()?;
        self.check_forks()?;
        self.check_fates()?;

        Ok(Outcome {
            root: self.check_agreement(Agencies::Honest)?,
            digest: self.trace.digest(),
            healed_after,
            records: self.live_records(),
            messages: self.messages,
            lost: self.lost,
            bytes: self.bytes,
            tally: self.tally.clone(),
        })
    }

    /// Fails unless all honest replicas agree on these agencies, and report no false gap.
    fn check_agreement(&self, scope: Agencies) -> Run<Digest> {
        self.check_no_gaps()?;
        self.agreed(scope).ok_or_else(|| {
            let what = format!("not the same after healing: {}", self.differences());
            let torn = scope == Agencies::All && self.common_root().is_some();
            self.failure(if torn { Violation::Torn } else { Violation::Diverged }, &what)
        })
    }

    /// Returns the root over the honest agencies, if all honest replicas agree.
    fn agreed(&self, scope: Agencies) -> Option<Digest> {
        let root = self.common_root()?;
        let is_agreed = self.agree_on_members()
            && (scope == Agencies::Honest || (self.agree_on_dishonest() && self.is_all_checked()));
        is_agreed.then_some(root)
    }

    fn failure(&self, violation: Violation, what: &str) -> Failure {
        let is_chartered = self.charter.is_some();
        Failure { seed: self.seed, is_chartered, violation, what: what.to_owned() }
    }

    fn set_clocks(&mut self) {
        let range = millis(self.faults.skew_max);
        for index in 0..self.nodes.len() {
            // Each clock is off by up to the range, in either direction.
            let skew = self.below(range.saturating_mul(2)).cast_signed() - range.cast_signed();
            if let Some(node) = self.nodes.get_mut(index) {
                node.skew = skew;
            }
            if skew != 0 {
                self.tally.fault(Fault::ClockSkew);
            }
        }
    }

    /// Ends the chaos phase: cancels the planned faults, repairs the network and the disks, and
    /// restarts the nodes. Dishonest nodes continue to lie.
    fn heal(&mut self) -> Run {
        self.chaotic = false;
        self.healing_since = self.now;
        self.note(|| "healing begins".to_owned());

        self.queue.retain(|_, happening| {
            matches!(
                happening,
                Happening::Delivery { .. }
                    | Happening::Timeout { .. }
                    | Happening::Wake { .. }
                    | Happening::Gone { .. }
                    | Happening::Verified { .. }
                    | Happening::Lie { .. }
                    | Happening::Move { .. }
                    | Happening::Second { .. }
                    | Happening::Rotate
            )
        });

        self.process(Happening::Join)?;
        for node in 0..self.nodes.len() {
            self.process(Happening::Hear { node })?;
            self.process(Happening::Freed { node })?;
            self.process(Happening::Restart { node })?;
        }
        self.resubmit_acts()?;
        self.register.has_changed = true;
        Ok(())
    }

    /// Runs until `end`, or until all honest replicas agree.
    fn run_until(&mut self, end: Timestamp, agreement: Option<Agencies>) -> Run {
        let mut steps = 0_u64;
        self.register.has_changed = true;
        loop {
            if agreement.is_some_and(|scope| self.has_newly_agreed(scope)) {
                return Ok(());
            }

            let Some(next) = self.queue.first_entry() else { break };
            let (due_at, _) = *next.key();
            if due_at > end {
                break;
            }
            let happening = next.remove();
            self.now = due_at;
            self.process(happening)?;
            self.follow_recoveries();
            steps += 1;
            let steps_max = 5_000_000 * (1 + self.nodes.len() as u64 / 100);
            if steps > steps_max {
                return Err(self.failure(Violation::Livelock, "too many steps"));
            }
        }
        self.now = end;
        Ok(())
    }

    /// Returns whether the replicas agree. That is costly to find out, so it is checked once per change.
    fn has_newly_agreed(&mut self, scope: Agencies) -> bool {
        if !self.register.has_changed || !self.gates_are_open() {
            return false;
        }
        self.register.has_changed = false;
        self.agreed(scope).is_some()
    }

    fn process(&mut self, happening: Happening) -> Run {
        self.trace_happening(&happening);
        // Events that were scheduled before a node's restart are dropped.
        let is_same_run =
            |node: usize, start: u64| self.nodes.get(node).is_some_and(|node| node.starts == start);

        match happening {
            Happening::Delivery { from, to, number, message } => {
                if self.network.arrives(from, to, number) {
                    self.tally.fault(Fault::Reordering);
                }
                self.deliver(from, to, message)
            }
            Happening::Timeout { node, start, id } if is_same_run(node, start) => {
                self.handle_input(node, Input::Failed { id, malformed: false })
            }
            Happening::Wake { node, start } if is_same_run(node, start) => {
                self.accept_missing_answers(node);
                self.handle_input(node, Input::Wake)?;
                self.schedule_wake(node);
                Ok(())
            }
            Happening::Verified { node, start, id, holds } if is_same_run(node, start) => {
                self.handle_input(node, Input::Verified { id, holds })
            }
            Happening::Timeout { .. } | Happening::Wake { .. } | Happening::Verified { .. } => {
                Ok(())
            }
            Happening::Gone { node, peer } => self.handle_input(node, Input::Disconnected(peer)),
            Happening::Publish { node, then_crash } => self.publish(node, then_crash),
            Happening::Lie { node } => self.lie(node),
            Happening::Move { number } => self.propose(number),
            Happening::Second { number } => self.second(number),
            Happening::Rotate => self.rotate(),
            Happening::Crash { node, loss } => self.crash(node, loss),
            Happening::Restart { node } => self.start(node),
            Happening::Split { side } => self.split(Some(side)),
            Happening::Join => self.split(None),
            Happening::Copy { .. }
            | Happening::Deaf { .. }
            | Happening::Hear { .. }
            | Happening::Full { .. }
            | Happening::Freed { .. }
            | Happening::Jump { .. }
            | Happening::Ages => {
                self.apply_fault(&happening);
                Ok(())
            }
        }
    }

    /// Applies a fault that gives the replicas no input.
    fn apply_fault(&mut self, happening: &Happening) {
        self.note(|| format!("{happening:?}"));
        match *happening {
            Happening::Copy { node } => {
                if let Some(node) = self.nodes.get_mut(node) {
                    node.copy = Some(node.disk().flushed());
                }
            }
            Happening::Deaf { node, to: Some(to) } => {
                self.network.deafen(node, [to].into_iter());
            }
            Happening::Deaf { node, to: None } => {
                self.network.deafen(node, 0..self.nodes.len());
            }
            Happening::Hear { node } => self.network.hear(node),
            Happening::Full { node, writes_left } => {
                if let Some(node) = self.nodes.get(node) {
                    node.disk().fill(writes_left);
                }
            }
            Happening::Freed { node } => {
                if let Some(node) = self.nodes.get(node) {
                    node.disk().free();
                }
            }
            Happening::Jump { node, by } => {
                self.tally.fault(Fault::ClockJump);
                if let Some(node) = self.nodes.get_mut(node) {
                    node.skew = node.skew.saturating_add_unsigned(by);
                }
            }
            Happening::Ages => {
                self.tally.fault(Fault::Ages);
                // The clocks jump a day past the time for which withdrawals are kept.
                let day = Duration::from_secs(24 * 60 * 60);
                self.ages += millis(WITHDRAWAL_KEPT.saturating_add(day));
                for node in 0..self.nodes.len() {
                    self.schedule_wake(node);
                }
            }
            Happening::Delivery { .. }
            | Happening::Timeout { .. }
            | Happening::Wake { .. }
            | Happening::Gone { .. }
            | Happening::Verified { .. }
            | Happening::Publish { .. }
            | Happening::Crash { .. }
            | Happening::Restart { .. }
            | Happening::Split { .. }
            | Happening::Join
            | Happening::Lie { .. }
            | Happening::Move { .. }
            | Happening::Second { .. }
            | Happening::Rotate => {}
        }
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "rare events, including future ones, are traced by their text"
    )]
    fn trace_happening(&mut self, happening: &Happening) {
        let number = |index: usize| u64::try_from(index).unwrap_or(u64::MAX);
        let now = self.now;
        let (kind, numbers, bytes): (u8, [u64; 3], &[u8]) = match happening {
            Happening::Delivery { from, to, number: sent, message } => {
                (0, [number(*from), number(*to), *sent], message.bytes())
            }
            Happening::Timeout { node, start, id } => (1, [number(*node), *start, *id], &[]),
            Happening::Wake { node, start } => (2, [number(*node), *start, 0], &[]),
            other => {
                let text = format!("{other:?}");
                self.trace.happened(now, 3, [0; 3], text.as_bytes());
                return;
            }
        };
        self.trace.happened(now, kind, numbers, bytes);
    }

    fn is_honest(&self, index: usize) -> bool {
        index < self.honest
    }

    fn schedule(&mut self, after: Duration, happening: Happening) {
        self.scheduled += 1;
        self.queue.insert((self.now.after(after), self.scheduled), happening);
    }

    fn schedule_in_millis(&mut self, millis: u64, happening: Happening) {
        self.schedule(Duration::from_millis(millis), happening);
    }

    /// Returns a node's replica, if the node is up.
    fn replica_at(&self, index: usize) -> Option<&Replica<Disk>> {
        self.nodes.get(index)?.replica()
    }

    fn below(&mut self, bound: u64) -> u64 {
        self.chance.rand_range(0..bound.max(1))
    }

    fn index(&mut self, bound: usize) -> usize {
        let bound = u64::try_from(bound).unwrap_or(u64::MAX);
        usize::try_from(self.below(bound)).unwrap_or(0)
    }

    fn note(&mut self, line: impl FnOnce() -> String) {
        self.trace.line(self.now, line);
    }
}

/// The agencies whose catalogues must agree.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Agencies {
    /// The honest agencies.
    Honest,
    /// All agencies.
    All,
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}
