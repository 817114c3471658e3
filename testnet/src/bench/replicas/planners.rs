//! A federation of real planners in memory and in virtual time. The agencies are honest and have
//! ample room, messages and fetches take time, and a change of the offers reaches each agency at a
//! different moment.
//!
//! Invariant: only the planners decide what is fetched and deleted. The same arguments give the
//! same run.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use dela_protocol::file_replicas::wire::{Answer, Challenge, Reply};
use dela_protocol::file_replicas::{
    Action, FetchOutcome, FileKey, ListedFile, Offers, Planner, Proof, Rules, Timing,
};
use dela_protocol::id::{AgencyId, EntityId, FileId, NodeId};
use dela_protocol::limits::REPLICAS_TARGET;
use dela_protocol::pieces::Leaves;
use dela_protocol::time::Timestamp;

use crate::chance::Chance;

/// The start time of a run.
pub(super) const START: Timestamp = Timestamp::from_millis(1_800_000_000_000);

/// The interval between probes of holders. Probes move no files, and hourly ones would dominate the
/// run time.
pub(super) const PROBE_EVERY: Duration = Duration::from_secs(6 * 60 * 60);

/// The real size of every file. Its nominal size only sets the duration of a fetch.
const CONTENT_BYTES: u64 = 8;

/// The time that a message takes.
const LATENCY: Duration = Duration::from_millis(20);

/// The time until a question to an agency that has left fails.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The longest time until a record reaches an agency: a round of reconciliation.
const NEWS_DELAY_MAX: Duration = Duration::from_secs(60);

/// The speed of a fetch: 10 MB/s.
const BYTES_PER_MICROSECOND: u64 = 10;

/// A federation is not steady until this long after its last fetch. Every file is audited in that
/// time.
const STEADY_AFTER: Duration = Duration::from_secs(26 * 60 * 60);

/// The timeout for surplus copies to be released. A holder keeps one for two days at most.
const STEADY_WITHIN: Duration = Duration::from_secs(4 * 24 * 60 * 60);

/// How often a federation is checked for being steady.
const CHECK_EVERY: Duration = Duration::from_secs(2 * 60 * 60);

/// Returns the ids of the agency with this number, and of its node.
pub(super) fn ids(number: usize) -> (AgencyId, NodeId) {
    let hash = |kind: &str| *blake3::hash(format!("{kind} {number}").as_bytes()).as_bytes();
    (AgencyId::of_inception(&hash("agency")), NodeId::from_bytes(hash("node")))
}

/// Returns the rules of an agency that offers the default room to everyone.
pub(super) fn rules() -> Rules {
    let mut rules = Rules::default();
    rules.room_bytes = 10 * 1024 * 1024 * 1024;
    rules.is_for_everyone = true;
    rules
}

/// Returns the offers of the agencies with these numbers.
pub(super) fn offers(numbers: impl Iterator<Item = usize>) -> Arc<Offers> {
    Arc::new(numbers.map(ids).map(|(agency, node)| (agency, rules().offer(node))).collect())
}

/// The work of all agencies in some period.
#[derive(Debug, Default)]
pub(super) struct Activity {
    /// The file of each fetch.
    pub(super) fetched: Vec<FileKey>,
    /// The questions that were sent, including probes.
    pub(super) questions: u64,
    /// The audits that were passed.
    pub(super) audits: u64,
}

#[derive(Debug)]
struct SharedFile {
    nominal_bytes: u64,
    proof: Proof,
}

#[derive(Debug)]
struct Member {
    node: NodeId,
    planner: Planner,
    held: BTreeSet<FileKey>,
    /// The time of the earliest `Wake` event in the queue.
    wake_at: Option<Timestamp>,
}

/// An event at one agency.
#[derive(Debug)]
enum Event {
    Wake,
    Question {
        from: AgencyId,
        node: NodeId,
        challenges: Vec<Challenge>,
    },
    Answer {
        from: AgencyId,
        answer: Option<Answer>,
    },
    Fetched(FileKey),
    /// The current offers arrive, with the news of an agency that has left.
    News {
        left: Option<AgencyId>,
    },
}

#[derive(Debug)]
pub(super) struct Federation {
    members: BTreeMap<AgencyId, Member>,
    files: BTreeMap<FileKey, SharedFile>,
    offers: Arc<Offers>,
    /// Events by their time and a serial number.
    queue: BTreeMap<(Timestamp, u64), (AgencyId, Event)>,
    serial: u64,
    now: Timestamp,
    fetched_at: Timestamp,
    chance: Chance,
    activity: Activity,
}

impl Federation {
    /// Starts the agencies with the numbers below `agencies`. They publish one file of each nominal
    /// size, in turn.
    pub(super) fn new(agencies: usize, sizes: &[u64]) -> anyhow::Result<Self> {
        let mut files = BTreeMap::new();
        for ((number, size), publisher) in (0_u64..).zip(sizes).zip((0..agencies).cycle()) {
            let content = number.to_be_bytes();
            let mut leaves = Leaves::default();
            leaves.push(&content);
            let proof = Proof::build(&leaves, CONTENT_BYTES, 0, &content);
            let proof = proof.context("could not build a proof")?;
            let file = FileId::from_bytes(*blake3::hash(&content).as_bytes());
            let key = FileKey { file, agency: ids(publisher).0 };
            files.insert(key, SharedFile { nominal_bytes: *size, proof });
        }
        let mut federation = Self {
            members: BTreeMap::new(),
            files,
            offers: offers(0..agencies),
            queue: BTreeMap::new(),
            serial: 0,
            now: START,
            fetched_at: START,
            chance: Chance::new(1),
            activity: Activity::default(),
        };
        for number in 0..agencies {
            federation.start(number);
        }
        Ok(federation)
    }

    /// Adds an agency that offers room and publishes nothing.
    pub(super) fn join(&mut self, number: usize) {
        let members = self.members.iter().map(|(agency, member)| (*agency, member.node));
        let all = members.chain([ids(number)]);
        self.offers = Arc::new(all.map(|(agency, node)| (agency, rules().offer(node))).collect());
        self.spread_news(None);
        self.start(number);
    }

    /// Removes an agency with its offer, its replicas and its own files. Its node stops at once.
    pub(super) fn leave(&mut self, number: usize) {
        let (left, _) = ids(number);
        self.members.remove(&left);
        self.files.retain(|key, _| key.agency != left);
        let offer = |(agency, member): (&AgencyId, &Member)| (*agency, rules().offer(member.node));
        self.offers = Arc::new(self.members.iter().map(offer).collect());
        self.spread_news(Some(left));
    }

    /// Runs until nothing is fetched any more, and the replicas are where the order places them.
    pub(super) fn settle(&mut self) -> anyhow::Result<Activity> {
        let deadline = self.now.after(STEADY_WITHIN);
        let placement = self.placement();
        self.fetched_at = self.now;
        let is_quiet =
            |federation: &Self| federation.now >= federation.fetched_at.after(STEADY_AFTER);
        while self.now < deadline && !(is_quiet(self) && self.replicas() == placement) {
            self.run_until(self.now.after(CHECK_EVERY));
        }
        ensure!(is_quiet(self), "the planners still fetch files after four days");
        Ok(std::mem::take(&mut self.activity))
    }

    pub(super) fn run_for(&mut self, time: Duration) -> Activity {
        self.run_until(self.now.after(time));
        std::mem::take(&mut self.activity)
    }

    pub(super) fn files(&self) -> impl Iterator<Item = &FileKey> {
        self.files.keys()
    }

    /// Returns the nominal size of a file, or zero if its publisher has left.
    pub(super) fn nominal_bytes(&self, key: &FileKey) -> u64 {
        self.files.get(key).map_or(0, |file| file.nominal_bytes)
    }

    /// Returns the replicas that exist.
    pub(super) fn replicas(&self) -> BTreeSet<(AgencyId, FileKey)> {
        let members = self.members.iter();
        members.flat_map(|(agency, member)| member.held.iter().map(|key| (*agency, *key))).collect()
    }

    /// Returns the replicas that the placement order calls for.
    pub(super) fn placement(&self) -> BTreeSet<(AgencyId, FileKey)> {
        let holders = |key: FileKey| {
            let first = self.offers.order(&key).into_iter().take(REPLICAS_TARGET);
            first.map(move |agency| (agency, key))
        };
        self.files.keys().copied().flat_map(holders).collect()
    }

    fn start(&mut self, number: usize) {
        let (agency, node) = ids(number);
        let seed = *blake3::hash(node.as_bytes()).as_bytes();
        let mut timing = Timing::default();
        timing.probe_every = PROBE_EVERY;
        let mut planner = Planner::new(agency, rules(), timing, seed, self.now);
        planner.set_offers(Arc::clone(&self.offers), self.now);
        for key in self.files.keys() {
            // As an older edition, a file gets no small copies whatever its size.
            let file = ListedFile { file: key.file, bytes: CONTENT_BYTES, is_newest: false };
            let id = key.file.as_bytes().first_chunk().copied().unwrap_or_default();
            let dataset = EntityId::from_bytes(id);
            planner.list(key.agency, dataset, &[file], self.now);
        }
        let wake_at = Some(self.now);
        self.members.insert(agency, Member { node, planner, held: BTreeSet::new(), wake_at });
        self.schedule(self.now, agency, Event::Wake);
    }

    fn spread_news(&mut self, left: Option<AgencyId>) {
        for agency in self.members.keys().copied().collect::<Vec<_>>() {
            let delay = self.chance.time(LATENCY, NEWS_DELAY_MAX);
            self.schedule(self.now.after(delay), agency, Event::News { left });
        }
    }

    fn schedule(&mut self, at: Timestamp, agency: AgencyId, event: Event) {
        self.serial += 1;
        self.queue.insert((at, self.serial), (agency, event));
    }

    fn run_until(&mut self, end: Timestamp) {
        while let Some(next) = self.queue.first_entry().filter(|next| next.key().0 <= end) {
            let ((at, _), (agency, event)) = next.remove_entry();
            self.now = at;
            self.handle(agency, event);
        }
        self.now = end;
    }

    fn handle(&mut self, agency: AgencyId, event: Event) {
        let now = self.now;
        let Some(member) = self.members.get_mut(&agency) else {
            if let Event::Question { from, .. } = event {
                let failure = Event::Answer { from: agency, answer: None };
                self.schedule(now.after(TIMEOUT), from, failure);
            }
            return;
        };

        match event {
            Event::Wake if member.wake_at == Some(now) => member.wake_at = None,
            // An earlier event has replaced this one.
            Event::Wake => return,
            Event::Question { from, node, challenges } => {
                let reply = |challenge: &Challenge| {
                    member.planner.reply(&node, challenge, now).unwrap_or_else(|| {
                        let key = challenge.key;
                        let is_held = key.agency == agency || member.held.contains(&key);
                        match self.files.get(&key) {
                            Some(file) if is_held => Reply::Proof(file.proof.clone()),
                            _ => Reply::Absent,
                        }
                    })
                };
                let answer =
                    Some(Answer { agency, replies: challenges.iter().map(reply).collect() });
                self.schedule(now.after(LATENCY), from, Event::Answer { from: agency, answer });
            }
            Event::Answer { from, answer } => {
                self.activity.audits += member.planner.answered(&from, answer.as_ref(), now).passed;
            }
            Event::Fetched(key) => {
                member.held.insert(key);
                member.planner.fetched(&key, FetchOutcome::Stored, now);
            }
            Event::News { left } => {
                member.planner.set_offers(Arc::clone(&self.offers), now);
                if let Some(left) = left {
                    member.planner.unlist_agency(&left, now);
                }
            }
        }

        self.step(agency);
    }

    /// Carries out the actions of a planner, and schedules its next step.
    fn step(&mut self, agency: AgencyId) {
        let now = self.now;
        let Some(member) = self.members.get_mut(&agency) else { return };

        let mut events = Vec::new();
        for action in member.planner.step(now, |_| true) {
            match action {
                Action::Ask { agency: to, challenges, .. } => {
                    self.activity.questions += 1;
                    let question = Event::Question { from: agency, node: member.node, challenges };
                    events.push((now.after(LATENCY), to, question));
                }
                Action::Fetch { key, .. } => {
                    self.activity.fetched.push(key);
                    self.fetched_at = now;
                    let bytes = self.files.get(&key).map_or(0, |file| file.nominal_bytes);
                    let fetch_time =
                        4 * LATENCY + Duration::from_micros(bytes / BYTES_PER_MICROSECOND);
                    events.push((now.after(fetch_time), agency, Event::Fetched(key)));
                }
                Action::Delete { key, .. } => {
                    member.held.remove(&key);
                }
                Action::Reassign { .. } => {}
            }
        }

        // A planner that is due at once still waits a millisecond, so that virtual time advances.
        let earliest = now.after(Duration::from_millis(1));
        let next_wake = member.planner.next_wake().map(|due| due.max(earliest));
        if let Some(due) = next_wake
            && member.wake_at.is_none_or(|queued| due < queued)
        {
            member.wake_at = Some(due);
            events.push((due, agency, Event::Wake));
        }

        for (due, agency, event) in events {
            self.schedule(due, agency, event);
        }
    }
}
