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
    pub(crate) failures: Option<Failures>,
}

/// Failures in a row.
#[derive(Debug, Clone)]
pub(crate) struct Failures {
    pub(crate) count: u32,
    pub(crate) since: Instant,
    pub(crate) last_error: String,
}

impl Failures {
    /// Returns whether they need a person.
    pub(crate) fn are_lasting(&self) -> bool {
        self.count >= LASTING_FAILURES && self.since.elapsed() >= LASTING_AFTER
    }
}

impl TaskMonitor {
    /// Returns the reporter for a kind of work.
    pub fn reporter(&self, work: &'static Work) -> Reporter {
        let status = WorkStatus { work, succeeded_at: None, failures: None };
        self.0.lock().entry(work.id).or_insert(status);
        Reporter { work, monitor: self.clone() }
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
    monitor: TaskMonitor,
}

impl Reporter {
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

    /// Records a success, which ends any problem.
    pub fn succeeded(&self) {
        if let Some(status) = self.monitor.0.lock().get_mut(self.work.id) {
            status.succeeded_at = Some(Instant::now());
            status.failures = None;
        }
    }

    /// Records and logs a failure, and returns the pause before the retry.
    pub fn failed(&self, error: &dyn Display) -> Duration {
        let last_error: String = error.to_string().chars().take(ERROR_CHARS_MAX).collect();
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
        let earlier = status.failures.take();
        let count = earlier.as_ref().map_or(1, |earlier| earlier.count.saturating_add(1));
        let since = earlier.map_or_else(Instant::now, |earlier| earlier.since);
        status.failures = Some(Failures { count, since, last_error });
        self.work.backoff.pause(count)
    }
}
