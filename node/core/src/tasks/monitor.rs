//! The results of background work, from which lasting failures become problems.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::panic::resume_unwind;
use std::sync::Arc;
use std::time::Duration;

use dela_catalogue::language::Words;
use parking_lot::Mutex;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use super::{Backoff, spawn_blocking};

/// Work keeps failing once it has failed this many times in a row, and for [`LASTING_AFTER`].
const LASTING_FAILURES: u32 = 3;

/// Shorter failures end by themselves, as when a server restarts.
const LASTING_AFTER: Duration = Duration::from_secs(5 * 60);

/// A subject whose retry is this much overdue is no longer worked on, such as a removed source.
const RETRIED_WITHIN: Duration = Duration::from_secs(30 * 60);

/// The most failing subjects that are kept for one kind of work. One is enough for a problem.
const SUBJECTS_MAX: usize = 100;

/// The most characters of an error that are kept.
const ERROR_CHARS_MAX: usize = 600;

tokio::task_local! {
    /// The monitor of the [`Tasks`](super::Tasks) that own the current task.
    static MONITOR: TaskMonitor;
}

/// A kind of background work.
#[derive(Debug)]
pub struct Work {
    /// Its name in the log and in the id of its problem: a few words with hyphens.
    pub id: &'static str,
    /// The end of the sentence "The node cannot …".
    pub what: Words,
    /// The pauses after its failures.
    pub backoff: Backoff,
}

impl Work {
    /// Returns the reporter for this work in the current task. Outside the tasks of a node, as in a
    /// program that uses one service alone, failures are only logged.
    pub fn reporter(&'static self) -> Reporter {
        MONITOR.try_with(TaskMonitor::clone).unwrap_or_default().reporter(self)
    }

    /// Runs `step` on a blocking thread, and repeats it until `stop` is cancelled. It sleeps for as
    /// long as the step returns, or for the backoff after a failure. A step that has begun is always
    /// awaited. A panic in it is passed on to the caller.
    pub async fn repeat<E: Display + Send + 'static>(
        &'static self,
        stop: &CancellationToken,
        mut step: impl FnMut() -> Result<Duration, E> + Send + 'static,
    ) {
        let reporter = self.reporter();
        while !stop.is_cancelled() {
            // The step moves to the blocking thread, and comes back with its result.
            let result;
            (result, step) = match spawn_blocking(move || (step(), step)).await {
                Ok(finished) => finished,
                Err(error) if error.is_panic() => resume_unwind(error.into_panic()),
                // The runtime is shutting down.
                Err(_) => return,
            };
            let pause = match result {
                Ok(pause) => {
                    reporter.succeeded();
                    pause
                }
                Err(error) => reporter.failed(&error),
            };
            stop.run_until_cancelled(sleep(pause)).await;
        }
    }
}

/// The latest results of all kinds of work. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct TaskMonitor(Arc<Mutex<BTreeMap<&'static str, WorkStatus>>>);

/// The latest results of one kind of work, since the node started.
#[derive(Debug, Clone)]
pub(crate) struct WorkStatus {
    pub(crate) work: &'static Work,
    pub(crate) succeeded_at: Option<Instant>,
    /// The failures of each subject, and under `None` those of the work as a whole.
    failures: BTreeMap<Option<String>, Failures>,
}

impl WorkStatus {
    /// Returns the oldest failures that need a person.
    pub(crate) fn lasting_failures(&self) -> Option<&Failures> {
        let lasting = self.failures.values().filter(|failures| failures.are_lasting());
        lasting.min_by_key(|failures| failures.since)
    }

    /// Returns whether the work has succeeded since the start, and no subject fails now.
    pub(crate) fn is_working(&self) -> bool {
        self.succeeded_at.is_some() && self.failures.values().all(Failures::have_lapsed)
    }
}

/// Failures in a row.
#[derive(Debug, Clone)]
pub(crate) struct Failures {
    pub(crate) count: u32,
    pub(crate) since: Instant,
    pub(crate) last_error: String,
    /// When their subject counts as gone, unless it fails again.
    lapse_at: Option<Instant>,
}

impl Failures {
    /// Returns whether they need a person.
    fn are_lasting(&self) -> bool {
        self.count >= LASTING_FAILURES
            && self.since.elapsed() >= LASTING_AFTER
            && !self.have_lapsed()
    }

    fn have_lapsed(&self) -> bool {
        self.lapse_at.is_some_and(|at| at <= Instant::now())
    }
}

impl TaskMonitor {
    /// Returns the reporter for a kind of work.
    pub fn reporter(&self, work: &'static Work) -> Reporter {
        let status = WorkStatus { work, succeeded_at: None, failures: BTreeMap::new() };
        self.0.lock().entry(work.id).or_insert(status);
        Reporter { work, subject: None, monitor: self.clone() }
    }

    /// Returns the status of every kind of work that has a reporter.
    pub(crate) fn statuses(&self) -> Vec<WorkStatus> {
        self.0.lock().values().cloned().collect()
    }

    /// Makes this the monitor of a task's work.
    pub(super) fn scope<F: Future>(&self, task: F) -> impl Future<Output = F::Output> + use<F> {
        MONITOR.scope(self.clone(), task)
    }
}

/// Records the results of one kind of work. It can be used on any thread.
#[derive(Debug, Clone)]
pub struct Reporter {
    work: &'static Work,
    subject: Option<String>,
    monitor: TaskMonitor,
}

impl Reporter {
    /// Returns the reporter for one of several subjects, such as a source or a table. The successes
    /// of the others then do not hide its failures.
    #[must_use]
    pub fn about(&self, subject: impl Display) -> Self {
        Self { subject: Some(subject.to_string()), ..self.clone() }
    }

    /// Records a result. Returns the pause before the retry if it is a failure.
    pub fn record<T, E: Display>(&self, result: Result<T, E>) -> Option<Duration> {
        match result {
            Ok(_) => {
                self.succeeded();
                None
            }
            Err(error) => Some(self.failed(&error)),
        }
    }

    /// Records a success, which ends the failures of this subject.
    pub fn succeeded(&self) {
        if let Some(status) = self.monitor.0.lock().get_mut(self.work.id) {
            status.succeeded_at = Some(Instant::now());
            status.failures.remove(&self.subject);
        }
    }

    /// Records and logs a failure, and returns the pause before the retry.
    pub fn failed(&self, error: &dyn Display) -> Duration {
        let error = match &self.subject {
            Some(subject) => format!("{subject}: {error}"),
            None => error.to_string(),
        };
        let last_error: String = error.chars().take(ERROR_CHARS_MAX).collect();
        tracing::warn!(
            task = self.work.id,
            error = last_error,
            "cannot {}",
            self.work.what.english
        );

        let mut statuses = self.monitor.0.lock();
        let Some(status) = statuses.get_mut(self.work.id) else {
            return self.work.backoff.pause(1);
        };
        let earlier = status.failures.remove(&self.subject);
        let count = earlier.as_ref().map_or(1, |earlier| earlier.count.saturating_add(1));
        let since = earlier.map_or_else(Instant::now, |earlier| earlier.since);
        let pause = self.work.backoff.pause(count);
        // A failure for one subject lapses unless it recurs, because that subject may never be
        // retried.
        let lapse_at = self.subject.is_some().then(|| Instant::now() + pause + RETRIED_WITHIN);

        if status.failures.len() >= SUBJECTS_MAX {
            status.failures.retain(|_, failures| !failures.have_lapsed());
        }
        if status.failures.len() < SUBJECTS_MAX {
            let failures = Failures { count, since, last_error, lapse_at };
            status.failures.insert(self.subject.clone(), failures);
        }
        pause
    }
}
