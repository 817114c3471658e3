//! The list of problems: everything at this node that needs a person.
//!
//! A source is a function that returns the problems that it finds now, and keeps no state.
//! `HealthReporter::survey` calls all sources, and [`ProblemTracker`] adds the start times.
//! The health checks, `dela doctor`, the web UI, the webhook, e-mail and the metrics are views of the result.
//!
//! Invariants:
//! - A problem keeps its id and its start time for as long as it lasts, also across restarts.
//! - A problem does not end merely because the node cannot check it at the moment.

use core::cmp::Reverse;
use core::time::Duration;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use dela_catalogue::language::words;
use dela_os::state_file::StateFile;
use dela_protocol::api::{HealthCheck, HealthState, NodeProblem};
use dela_protocol::id::EntityId;
use dela_protocol::time::Timestamp;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio_util::sync::CancellationToken;

use super::health::{self, DataFolder, Localiser};
use crate::publish::PublishError;
use crate::query::IndexError;
use crate::tasks::{Backoff, TaskMonitor, Work};

pub(crate) mod backup;
pub(crate) mod council;
pub(crate) mod doubles;
pub(crate) mod editions;
pub(crate) mod export;
pub(crate) mod handover;
pub mod hubs;
pub(crate) mod jobs;
pub(crate) mod keys;
pub(crate) mod like_files;
pub(crate) mod links;
pub(crate) mod listings;
pub(crate) mod membership;
pub mod next_start;
pub mod overdue;
pub(crate) mod periods;
pub(crate) mod redaction;
pub mod settings;
pub(crate) mod shared;
pub(crate) mod sign_in;
pub mod single_copy;
pub(crate) mod sources;
pub mod state;
pub mod store;
pub(crate) mod tables;
pub(crate) mod tasks;
pub(crate) mod tokens;
pub mod went_back;
pub(crate) mod withdrawals;

/// The kinds whose metrics are exported even at zero.
pub const KINDS: [&str; 28] = [
    backup::KIND,
    health::KIND,
    council::KIND,
    editions::KIND,
    export::KIND,
    handover::KIND,
    hubs::KIND,
    jobs::KIND,
    keys::KIND,
    like_files::KIND,
    links::KIND,
    listings::KIND,
    super::mail::KIND,
    membership::KIND,
    overdue::KIND,
    periods::KIND,
    redaction::KIND,
    settings::KIND,
    shared::CAMPAIGN,
    shared::SPECIFICATION,
    sign_in::KIND,
    sources::KIND,
    state::KIND,
    tables::KIND,
    tasks::KIND,
    tokens::KIND,
    went_back::KIND,
    withdrawals::KIND,
];

/// The file in the data folder with the start times.
const FILE_NAME: &str = "problems";
const START_TIMES: StateFile<BTreeMap<String, LedgerEntry>> = StateFile::declared(FILE_NAME);

/// The most problems of one kind that are listed and announced; one more entry counts the rest.
/// When a server with thousands of links goes down, nobody reads more than this.
const LISTED_PER_KIND_MAX: usize = 100;

/// The longest subject that appears unhashed in an id.
const SUBJECT_BYTES_MAX: usize = 40;

/// The most characters of a title or a URL in a cause, which must fit in a chat message.
const QUOTED_CHARS_MAX: usize = 200;

/// How long a health check must pass before its problem ends. After a restart, clock skew and a
/// duplicate node are detected only once peers have connected.
const CHECK_PASSES_FOR: Duration = Duration::from_secs(5 * 60);

/// How often a node without a webhook checks for problems, so that it records when they began.
const POLL_INTERVAL: Duration = Duration::from_secs(5 * 60);

/// How often a held edition is announced again. Its file stays outdated until a person decides.
const REMINDER_INTERVAL: Duration = Duration::from_secs(7 * 24 * 60 * 60);

static CHECKING: Work = Work {
    id: "problem-checks",
    what: words("söka efter problem", "check for problems"),
    backoff: Backoff::new(POLL_INTERVAL, POLL_INTERVAL),
};

/// A problem as its source reports it, in one language.
#[derive(Debug, Clone)]
pub(crate) struct Problem(NodeProblem);

impl Problem {
    /// Returns a problem that needs attention soon. `subject` distinguishes it from the others of
    /// its kind, and may be any text that stays the same while the problem lasts.
    ///
    /// The cause and the start of the remedy are in a clerk's words. Commands come last, between
    /// backticks: the web UI folds the remedy from the sentence with the first one.
    pub(crate) fn new(kind: &str, subject: &str, cause: String, remedy: String) -> Self {
        let id = id_of(kind, subject);
        // The tracker replaces a start time in the future with the time of the first observation.
        Self(NodeProblem::new(id, kind, cause, remedy, Timestamp::from_millis(u64::MAX)))
    }

    /// Marks the problem as urgent, so that `dela doctor` exits with 1.
    pub(crate) fn urgent(self) -> Self {
        self.urgent_if(true)
    }

    /// Marks the problem as urgent, or as a warning.
    pub(crate) fn urgent_if(mut self, is_urgent: bool) -> Self {
        self.0.state = if is_urgent { HealthState::Bad } else { HealthState::Warning };
        self
    }

    /// Sets the start time, if the source knows it. The default is the first observation.
    pub(crate) fn since(mut self, since: impl Into<Option<Timestamp>>) -> Self {
        self.0.since = since.into().unwrap_or(self.0.since);
        self
    }

    /// Names the dataset that the problem concerns.
    pub(crate) fn about(mut self, dataset: EntityId) -> Self {
        self.0.dataset = Some(dataset);
        self
    }

    /// Adds an English error message. It may contain an internal URL, so the webhook omits it.
    pub(crate) fn with_detail(mut self, detail: impl Into<Option<String>>) -> Self {
        self.0.detail = detail.into();
        self
    }

    /// Returns the problem in the form of the API, without a valid start time.
    pub(super) const fn view(&self) -> &NodeProblem {
        &self.0
    }
}

/// Returns the id of a problem, which can be sent in an HTTP header.
fn id_of(kind: &str, subject: &str) -> String {
    let is_plain = subject.len() <= SUBJECT_BYTES_MAX
        && subject.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
    if is_plain {
        format!("{kind}-{subject}")
    } else {
        format!("{kind}-{:.16}", blake3::hash(subject.as_bytes()).to_hex().as_str())
    }
}

/// Shortens a title, a file name or a URL for a cause, and removes the marks of a command.
pub(crate) fn quoted(text: &str) -> String {
    let mut plain = text
        .chars()
        .map(|character| if character == '`' || character.is_control() { ' ' } else { character });
    let start: String = plain.by_ref().take(QUOTED_CHARS_MAX).collect();
    if plain.next().is_some() { start + "…" } else { start }
}

/// Returns the path of the page on which staff can remedy a problem, if its kind has one.
pub fn remedy_page(problem: &NodeProblem) -> Option<&'static str> {
    Some(match &*problem.kind {
        editions::KIND => "/share/held",
        went_back::KIND if problem.id.ends_with(went_back::TOKENS) => "/share/access",
        went_back::KIND => "/share/went-back",
        tokens::KIND => "/share/access",
        jobs::KIND => "/share/jobs",
        links::KIND => "/share/links",
        sources::KIND => "/share/sources",
        handover::KIND | withdrawals::KIND => "/share/datasets",
        council::KIND | membership::KIND => "/share/federation",
        backup::KIND if problem.id.ends_with(single_copy::KEYS) => "/share/recovery-key",
        export::KIND if problem.id.ends_with(export::SETUP) => "/share/setup",
        _ => return None,
    })
}

/// Returns whether a problem that was last announced at a time is to be announced again.
pub(crate) fn is_reminder_due(
    problem: &NodeProblem,
    announced_at: Timestamp,
    now: Timestamp,
) -> bool {
    let is_hold = problem.kind == editions::KIND && problem.state == HealthState::Bad;
    // A time far in the future was read from a wrong clock.
    is_hold && now.since(announced_at).max(announced_at.since(now)) >= REMINDER_INTERVAL
}

/// Returns the day of a timestamp, in UTC.
pub(crate) fn day(at: Timestamp) -> String {
    format!("{:.10}", at.to_string())
}

/// The findings of all sources at one moment.
#[derive(Debug, Default)]
pub(crate) struct Survey {
    pub(crate) found: Vec<Problem>,
    /// Problems that need nobody. They are shown in their health checks, but not listed or announced.
    pub(super) advice: Vec<Problem>,
    /// The result of each health check, if it has no problem.
    pub(super) facts: Vec<HealthCheck>,
    /// Whether the node is a hub or a leaf. The check `reach` says so even if it has problems.
    pub(super) role: Option<String>,
    /// The prefixes of the ids of problems that cannot be checked now.
    pub(crate) unchecked: Vec<String>,
}

impl Survey {
    /// Returns whether a problem has been found.
    pub(crate) fn has(&self, kind: &str, subject: &str) -> bool {
        let id = id_of(kind, subject);
        self.found.iter().any(|Problem(problem)| problem.id == id)
    }

    /// Adds the result of a source that can fail. If it keeps failing, that is a problem itself.
    pub(crate) fn add(
        &mut self,
        kind: &str,
        found: Result<impl IntoIterator<Item = Problem>, impl Into<PublishError>>,
        monitor: &TaskMonitor,
    ) {
        let reporter = monitor.reporter(&CHECKING).about(kind);
        match found.map_err(Into::<PublishError>::into) {
            Ok(found) => {
                reporter.succeeded();
                self.found.extend(found);
            }
            Err(error) => {
                if !error.is_not_ready() {
                    reporter.failed(&error);
                }
                self.unchecked.push(kind.to_owned());
            }
        }
    }
}

/// The node's problems at one moment.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct CurrentProblems {
    /// The problems: urgent ones first, and then the oldest.
    pub list: Vec<NodeProblem>,
    /// The number of problems by kind and state, including those that are not listed.
    pub counts: BTreeMap<(String, HealthState), u64>,
    /// The ids of earlier problems that are neither confirmed nor known to be over.
    pub(crate) unconfirmed: Vec<String>,
    pub(crate) examined_at: Timestamp,
}

/// Remembers when each problem began. Clones share their state.
#[derive(Debug, Clone, Default)]
pub struct ProblemTracker {
    ledger: Arc<Mutex<Ledger>>,
    pub(crate) deadlines: Arc<overdue::DeadlineCache>,
    pub(crate) export: Arc<export::LastCheck>,
    pub(crate) undecided: Arc<like_files::Undecided>,
    pub(crate) periods: Arc<periods::Faults>,
    pub(crate) tables: Arc<tables::Faults>,
    /// The check for damaged files.
    pub damage: state::DamageCheck,
    /// The check of the store's files.
    pub store: store::StoreCheck,
}

#[derive(Debug, Default)]
struct Ledger {
    file: Option<PathBuf>,
    entries: BTreeMap<String, LedgerEntry>,
    /// The entries in the file. They differ from the current ones after a failed write.
    saved: BTreeMap<String, LedgerEntry>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct LedgerEntry {
    since: Timestamp,
    /// Since when the health check of this problem passes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    passing_since: Option<Timestamp>,
}

impl ProblemTracker {
    /// Loads the start times from a data folder. If they are lost, they start again.
    pub fn open(folder: &DataFolder) -> Self {
        let file = folder.path().map(|folder| folder.join(FILE_NAME));
        let entries = file.as_deref().and_then(|file| START_TIMES.load(file)).unwrap_or_default();
        let ledger = Ledger { file, saved: entries.clone(), entries };
        Self { ledger: Arc::new(Mutex::new(ledger)), ..Self::default() }
    }

    /// Records which problems have begun and ended, and returns the current ones.
    pub(crate) fn update(&self, survey: Survey, now: Timestamp, say: Localiser) -> CurrentProblems {
        let Survey { found, unchecked, .. } = survey;
        let mut counts = BTreeMap::new();
        for Problem(problem) in &found {
            *counts.entry((problem.kind.clone(), problem.state)).or_default() += 1;
        }
        let mut ledger = self.ledger.lock();
        let mut list = ledger.limit_each_kind(found, say);
        ledger.assign_start_times(&mut list, now);
        let unconfirmed = ledger.end_absent(&list, &unchecked, now);
        ledger.save();
        list.sort_by_key(|problem| (Reverse(problem.state), problem.since));
        CurrentProblems { list, counts, unconfirmed, examined_at: now }
    }
}

impl Ledger {
    /// Applies the limit for each kind. A listed problem keeps its place until it ends.
    fn limit_each_kind(&self, mut found: Vec<Problem>, say: Localiser) -> Vec<NodeProblem> {
        found.sort_by_cached_key(|Problem(problem)| {
            let is_new = !self.entries.contains_key(&problem.id);
            (is_new, Reverse(problem.state), problem.since, problem.id.clone())
        });

        let mut by_kind: BTreeMap<String, Vec<NodeProblem>> = BTreeMap::new();
        for Problem(problem) in found {
            by_kind.entry(problem.kind.clone()).or_default().push(problem);
        }
        let mut list = Vec::new();
        for (kind, mut problems) in by_kind {
            // The problems beyond the limit are replaced by one summary.
            let surplus = problems.split_off(problems.len().min(LISTED_PER_KIND_MAX));
            list.append(&mut problems);
            list.extend(summarise_surplus(&kind, &surplus, say));
        }
        list
    }

    /// Gives each problem the start time that it had when it was first listed.
    fn assign_start_times(&mut self, list: &mut [NodeProblem], now: Timestamp) {
        for problem in list {
            let entry = self.entries.entry(problem.id.clone()).or_insert_with(|| {
                tracing::info!(problem = problem.id, "a problem began; see `dela doctor`");
                LedgerEntry { since: problem.since.min(now), passing_since: None }
            });
            entry.passing_since = None;
            problem.since = entry.since;
        }
    }

    /// Forgets the problems that are over, and returns the ids of those that may not be.
    fn end_absent(
        &mut self,
        list: &[NodeProblem],
        unchecked: &[String],
        now: Timestamp,
    ) -> Vec<String> {
        let present: BTreeSet<&str> = list.iter().map(|problem| problem.id.as_str()).collect();
        let mut unconfirmed = Vec::new();
        self.entries.retain(|id, entry| {
            if present.contains(id.as_str()) {
                return true;
            }
            let is_kept = if unchecked.iter().any(|prefix| id.starts_with(prefix)) {
                true
            } else if health::part_in(id).is_some() {
                // A health check must pass for a while before its problem ends.
                let passing_since = *entry.passing_since.get_or_insert(now);
                now.since(passing_since) < CHECK_PASSES_FOR
            } else {
                false
            };
            if is_kept {
                unconfirmed.push(id.clone());
            } else {
                tracing::info!(problem = id, "a problem ended");
            }
            is_kept
        });
        unconfirmed
    }

    /// Writes the entries if they have changed. A full disk must not hide the problems, so a
    /// failure is only logged, and the next update tries again.
    fn save(&mut self) {
        let Some(file) = self.file.as_deref() else { return };
        if self.entries == self.saved {
            return;
        }
        match START_TIMES.write(file, &self.entries) {
            Ok(()) => self.saved.clone_from(&self.entries),
            Err(error) => tracing::warn!(%error, "could not save the start times of problems"),
        }
    }
}

/// Returns one problem that stands for those of a kind that are not listed, if there are any.
fn summarise_surplus(kind: &str, surplus: &[NodeProblem], say: Localiser) -> Option<NodeProblem> {
    let first = surplus.first()?;
    let count = surplus.len();
    let example = &first.cause;
    let cause = say.of(
        format!("Fler problem av samma slag: {count}. Ett av dem: {example}"),
        format!("More problems of the same kind: {count}. One of them: {example}"),
    );
    let remedy = say.of(
        "De visas allteftersom de andra åtgärdas.",
        "They are listed as the others are resolved.",
    );

    let summary = Problem::new(kind, "more", cause, remedy).since(first.since);
    let Problem(summary) = summary.urgent_if(first.state == HealthState::Bad);
    Some(summary)
}

/// Calls `examine` at intervals until the node stops. A node with a webhook does not need this.
pub async fn poll(
    examine: impl Fn() -> Result<(), IndexError> + Send + 'static,
    stop: CancellationToken,
) {
    stop.run_until_cancelled(tokio::time::sleep(POLL_INTERVAL)).await;
    CHECKING.repeat(&stop, move || examine().map(|()| POLL_INTERVAL)).await;
}
