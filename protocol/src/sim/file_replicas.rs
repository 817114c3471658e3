//! The file replica simulator: 100 agencies hold each other's files for some days of virtual time,
//! all driven by one seed.
//!
//! Honest nodes run the real [`Planner`](crate::file_replicas::Planner), proofs, wire encoding and
//! [`Transfer`](crate::file_replicas::transfer::Transfer) on real bytes. A third of the agencies
//! are dishonest. Catalogue replication is only modelled: each change reaches each node after a
//! delay. During chaos, nodes stop, lose files and change their rules. During healing, faults stop
//! but the dishonest keep lying.
//!
//! The oracle in `checks` uses the simulated disks and messages, never the planner's bookkeeping:
//!
//! 1. A file that an honest, reachable node holds can be downloaded with the right bytes, and no
//!    honest node releases the last honest copy unless its room was lowered.
//! 2. A count includes only holders that passed their last audit.
//! 3. An honest node that has a removal neither serves nor keeps the file.
//! 4. An honest node fetches nothing beyond its room or an agency's share.
//! 5. After the faults, every surviving file reaches its target as far as room allows, and the
//!    nodes become quiet.

#![expect(clippy::indexing_slicing, reason = "the simulator creates every index and key itself")]

mod audits;
mod catalogue;
mod chance;
mod checks;
mod content;
mod downloads;
mod faults;
mod healing;
mod liar;
mod node;
mod population;
mod tally;
mod violation;

use core::time::Duration;
use std::collections::BTreeMap;
use std::rc::Rc;

use audits::Audit;
use catalogue::{Catalogue, News};
use chance::Chance;
use content::Content;
use downloads::{Download, Request};
use healing::Activity;
use node::Node;
pub use tally::{Event, Fault, Lie, Tally};
pub use violation::{Failure, Violation};

use super::trace::Trace;
use crate::file_replicas::{Flaw, Timing, transfer};
use crate::id::{AgencyId, Digest, FileId, NodeId};
use crate::time::Timestamp;

/// The number of agencies, each with one node.
const AGENCIES: usize = 100;

const SECOND: u64 = 1_000;
const MINUTE: u64 = 60 * SECOND;
const HOUR: u64 = 60 * MINUTE;
const DAY: u64 = 24 * HOUR;

/// The start of every run.
const START: Timestamp = Timestamp::from_millis(1_800_000_000_000);

/// The duration of chaos. It is long enough for a holder to be replaced and then to return.
const CHAOS: u64 = 3 * DAY;

/// The time after which a request counts as unanswered.
const TIMEOUT: u64 = 30 * SECOND;

/// The maximum number of events in a run. An ordinary run needs less than a tenth; more means a
/// busy loop.
const HAPPENINGS_MAX: u64 = 5_000_000;

/// A bug to plant in every honest node.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub enum Bug {
    /// A bug in the planner.
    Planner(Flaw),
    /// A bug in downloads.
    Transfer(transfer::Flaw),
}

/// The result of a run that violated no invariant.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Outcome {
    /// The digest of everything that happened.
    pub digest: Digest,
    /// The time from the last fault to the start of the first quiet day.
    pub healed_after: Duration,
    /// The number of files that were listed at the end.
    pub files: usize,
    /// The faults, lies and events that occurred.
    pub tally: Tally,
}

type Run<T = ()> = Result<T, Failure>;

#[derive(Debug)]
enum Happening {
    /// The planner's timer fires.
    Wake {
        node: usize,
    },
    /// A question reaches its node.
    Question(Audit),
    /// An answer, or a timeout, reaches the node that asked.
    Answer(Audit),
    /// A request for a piece reaches its node.
    Request(Request),
    /// A piece, or a timeout, reaches the download.
    Response(Request),
    /// A download's timer fires.
    Resume {
        download: u64,
    },
    /// A change of the catalogue reaches a node.
    News {
        node: usize,
        news: News,
    },
    /// A node notices that a connection has closed.
    Closed {
        node: usize,
        peer: usize,
    },
    Start {
        node: usize,
    },
    Stop {
        node: usize,
    },
    /// A node scrubs its disk and fetches its own files that it lacks.
    Upkeep {
        node: usize,
    },
    /// A dishonest node asks others to hold files.
    Push {
        node: usize,
    },
    /// A visitor downloads a file somewhere.
    Visit,
    Fault(Fault),
}

/// The agencies, their files and the network between them.
#[derive(Debug)]
pub struct Simulation {
    seed: u64,
    chance: Chance,
    bug: Option<Bug>,
    now: Timestamp,
    queue: BTreeMap<(Timestamp, u64), Box<Happening>>,
    /// The last number given to a happening or a download.
    serial: u64,
    nodes: Vec<Node>,
    by_agency: BTreeMap<AgencyId, usize>,
    by_node: BTreeMap<NodeId, usize>,
    contents: BTreeMap<FileId, Rc<Content>>,
    catalogue: Catalogue,
    downloads: BTreeMap<u64, Download>,
    loss_per_mille: u64,
    timing: Timing,
    activity: Activity,
    tally: Tally,
    trace: Trace,
}

impl Simulation {
    /// Prepares a run.
    pub fn new(seed: u64) -> Self {
        let mut chance = Chance::new(seed);
        let nodes = population::nodes(&mut chance);
        Self {
            seed,
            bug: None,
            now: START,
            queue: BTreeMap::new(),
            serial: 0,
            by_agency: nodes.iter().enumerate().map(|(index, node)| (node.agency, index)).collect(),
            by_node: nodes.iter().enumerate().map(|(index, node)| (node.id, index)).collect(),
            nodes,
            contents: BTreeMap::new(),
            catalogue: Catalogue::default(),
            downloads: BTreeMap::new(),
            loss_per_mille: chance.pick(&[5, 20, 50, 100]).unwrap_or(0),
            timing: population::timing(&mut chance),
            chance,
            activity: Activity::default(),
            tally: Tally::default(),
            trace: Trace::new(),
        }
    }

    /// Plants a bug in every honest node.
    #[must_use]
    pub fn planted(mut self, bug: Bug) -> Self {
        self.bug = Some(bug);
        self
    }

    /// Keeps a line for every event, for [`Simulation::trace`].
    #[must_use]
    pub fn traced(mut self) -> Self {
        self.trace.keep_lines();
        self
    }

    /// Returns the events of a traced run.
    pub fn trace(&self) -> &[String] {
        self.trace.lines()
    }

    /// Runs chaos and healing.
    ///
    /// # Errors
    ///
    /// The first violated invariant, with the seed that reproduces it.
    pub fn run(&mut self) -> Result<Outcome, Failure> {
        self.found_federation();
        self.plan_faults();
        self.run_for(CHAOS)?;
        let healed_after = self.heal()?;
        Ok(Outcome {
            digest: self.trace.digest(),
            healed_after,
            files: self.listed_files().len(),
            tally: self.tally.clone(),
        })
    }

    fn run_for(&mut self, millis: u64) -> Run {
        let end = self.after(millis);
        while let Some(next) = self.queue.first_entry().filter(|next| next.key().0 <= end) {
            let ((due_at, _), happening) = next.remove_entry();
            self.now = due_at;
            self.process(*happening)?;
            if self.serial > HAPPENINGS_MAX {
                return Err(self.failure(Violation::Restless, "the events do not end".to_owned()));
            }
        }
        self.now = end;
        Ok(())
    }

    fn process(&mut self, happening: Happening) -> Run {
        match happening {
            Happening::Wake { node } => self.wake(node),
            Happening::Question(audit) => self.receive_question(audit),
            Happening::Answer(audit) => self.receive_answer(&audit),
            Happening::Request(request) => self.receive_request(request),
            Happening::Response(request) => self.receive_response(&request),
            Happening::Resume { download } => self.resume(download),
            Happening::News { node, news } => self.receive_news(node, news),
            Happening::Closed { node, peer } => self.notice_closed(node, peer),
            Happening::Start { node } => self.start(node),
            Happening::Stop { node } => {
                self.stop(node);
                Ok(())
            }
            Happening::Upkeep { node } => self.upkeep(node),
            Happening::Push { node } => {
                self.push(node);
                Ok(())
            }
            Happening::Visit => self.visit_any(),
            Happening::Fault(fault) => self.inject(fault),
        }
    }

    fn after(&self, millis: u64) -> Timestamp {
        self.now.after(Duration::from_millis(millis))
    }

    fn schedule_at(&mut self, at: Timestamp, happening: Happening) {
        self.serial += 1;
        self.queue.insert((at.max(self.now), self.serial), Box::new(happening));
    }

    fn schedule(&mut self, delay: u64, happening: Happening) {
        self.schedule_at(self.after(delay), happening);
    }

    fn schedule_within(&mut self, delay_max: u64, happening: Happening) {
        let delay = self.chance.below(delay_max);
        self.schedule(delay, happening);
    }

    fn is_chaos(&self) -> bool {
        self.now < START.after(Duration::from_millis(CHAOS))
    }

    /// Decides whether the network loses a message.
    fn is_lost(&mut self) -> bool {
        let is_lost = self.is_chaos() && self.chance.per_mille(self.loss_per_mille);
        if is_lost {
            self.tally.fault(Fault::Loss);
        }
        is_lost
    }

    fn latency(&mut self) -> u64 {
        5 + self.chance.below(200)
    }

    /// Adds an event at a node to the run's digest, and to its trace if that is kept.
    fn note(&mut self, node: usize, line: impl FnOnce() -> String) {
        let number = u64::try_from(node).unwrap_or(u64::MAX);
        self.trace.happened(self.now, 0, [number, self.serial, 0], &[]);
        self.trace.line(self.now, || format!("node {node} {}", line()));
    }

    fn failure(&self, violation: Violation, what: String) -> Failure {
        Failure { seed: self.seed, violation, what }
    }
}
