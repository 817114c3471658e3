//! Background tasks: their owner, periodic loops, and work on blocking threads.
//!
//! Invariants:
//! - Every task that runs for the life of the node is spawned through [`Tasks`], so that a node that
//!   has stopped, as for a move to another federation, leaves none of them running.
//! - A task passes each result to a [`Reporter`], which chooses the backoff. No task decides for
//!   itself whether anybody hears of its failures.

use std::collections::HashMap;
use std::future::poll_fn;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use dela_os::panics::OnPanic;
use futures::FutureExt as _;
use parking_lot::Mutex;
use tokio::task::{Id, JoinError, JoinHandle, JoinSet};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

mod backoff;
mod monitor;

pub use backoff::Backoff;
pub use monitor::{Reporter, TaskMonitor, Work};

/// How long [`Tasks::shut_down`] waits. That is enough to finish a write on a slow disk. With the
/// HTTP server's own limit, it stays well within the 30 s that the systemd unit allows for a stop.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);

/// The owner of a node's background tasks. Clones share the same tasks.
///
/// Dropping the last clone detaches the tasks, which then run until the token is cancelled.
#[derive(Debug, Clone, Default)]
pub struct Tasks {
    stop: CancellationToken,
    running: Arc<Mutex<NamedTasks>>,
    monitor: TaskMonitor,
}

impl From<CancellationToken> for Tasks {
    fn from(stop: CancellationToken) -> Self {
        Self { stop, ..Self::default() }
    }
}

impl Tasks {
    /// Returns the token that is cancelled at shutdown.
    pub fn token(&self) -> CancellationToken {
        self.stop.clone()
    }

    /// Returns the results of the tasks' work.
    pub const fn monitor(&self) -> &TaskMonitor {
        &self.monitor
    }

    /// Spawns a task that watches [`Self::token`] itself, and so can finish a write before it ends.
    /// A panic ends `delad`. In a program without its panic hook, it is logged with `name`.
    pub fn spawn(&self, name: &'static str, task: impl Future<Output = ()> + Send + 'static) {
        let task = self.monitor.scope(task.boxed());
        let task = AssertUnwindSafe(task).catch_unwind().map(move |outcome| {
            if outcome.is_err() {
                tracing::error!(task = name, "a background task panicked");
            }
        });
        let mut running = self.running.lock();
        // Short tasks would otherwise pile up until shutdown.
        while let Some(joined) = running.set.try_join_next_with_id() {
            running.forget(joined);
        }
        let id = running.set.spawn(task).id();
        running.names.insert(id, name);
    }

    /// Spawns a task that is dropped at its next `.await` once shutdown begins. Work that it has
    /// handed to a blocking thread runs to its end, and nothing waits for that.
    pub fn spawn_cancellable(&self, name: &'static str, task: impl Future + Send + 'static) {
        self.spawn(name, self.token().run_until_cancelled_owned(Box::pin(task)).map(drop));
    }

    /// Cancels the token and waits for all tasks, including any that are spawned meanwhile. Tasks
    /// that still run after 5 s are logged by name and aborted.
    pub async fn shut_down(&self) {
        self.stop.cancel();
        let all_ended = poll_fn(|context| self.running.lock().poll_all_ended(context));
        if timeout(SHUTDOWN_TIMEOUT, all_ended).await.is_err() {
            let mut running = self.running.lock();
            let mut tasks: Vec<_> = running.names.values().copied().collect();
            tasks.sort_unstable();
            tracing::warn!(?tasks, "aborting background tasks that did not stop in time");
            running.set.abort_all();
        }
    }
}

/// The tasks that have not been joined yet, with their names.
#[derive(Debug, Default)]
struct NamedTasks {
    set: JoinSet<()>,
    names: HashMap<Id, &'static str>,
}

impl NamedTasks {
    fn forget(&mut self, joined: Result<(Id, ()), JoinError>) {
        self.names.remove(&joined.map_or_else(|error| error.id(), |(id, ())| id));
    }

    fn poll_all_ended(&mut self, context: &mut Context<'_>) -> Poll<()> {
        while let Some(joined) = ready!(self.set.poll_join_next_with_id(context)) {
            self.forget(joined);
        }
        Poll::Ready(())
    }
}

impl Drop for NamedTasks {
    fn drop(&mut self) {
        self.set.detach_all();
    }
}

/// Spawns a part of the caller's work that must finish even if the caller stops waiting. It has the
/// caller's policy for panics.
pub fn spawn<T: Send + 'static>(work: impl Future<Output = T> + Send + 'static) -> JoinHandle<T> {
    tokio::spawn(OnPanic::current().scope(work))
}

/// Spawns a change to state that is kept both in memory and on disk. It finishes even if the caller
/// stops waiting. A panic ends the process, because only a restart makes the two agree again.
pub fn spawn_state_change<T: Send + 'static>(
    change: impl Future<Output = T> + Send + 'static,
) -> JoinHandle<T> {
    tokio::spawn(OnPanic::Abort.scope(change))
}

/// Runs `work` on a blocking thread, with the caller's policy for panics.
pub fn spawn_blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> JoinHandle<T> {
    let on_panic = OnPanic::current();
    // With a box, tokio's task code is compiled for each type of result instead of each closure.
    let work: Box<dyn FnOnce() -> T + Send> = Box::new(move || on_panic.run(work));
    tokio::task::spawn_blocking(work)
}

/// Runs fallible `work` on a blocking thread. A panic in a request, or a runtime that is shutting
/// down, becomes an error of the same type. `io::Error` has the conversion that this needs.
pub async fn blocking<T, E>(work: impl FnOnce() -> Result<T, E> + Send + 'static) -> Result<T, E>
where
    T: Send + 'static,
    E: From<JoinError> + Send + 'static,
{
    spawn_blocking(work).await?
}

#[cfg(test)]
mod tests {
    use std::io;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use tokio::sync::oneshot;
    use tokio::time::{Instant, sleep};

    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    static WORK: Work = Work {
        id: "example",
        what: dela_catalogue::language::words("", "work"),
        backoff: Backoff::NONE,
    };

    /// Runs `test`, and returns the lines that it logs on this thread.
    async fn log_of(test: impl Future) -> String {
        let file = tempfile::NamedTempFile::new().unwrap();
        let log = tracing_subscriber::fmt().with_ansi(false).with_writer(file.reopen().unwrap());
        let _default = tracing::subscriber::set_default(log.finish());
        test.await;
        std::fs::read_to_string(file.path()).unwrap()
    }

    #[tokio::test(start_paused = true)]
    async fn shutdown_waits_for_all_tasks_including_those_spawned_meanwhile() {
        let tasks = Tasks::default();
        let begun = Instant::now();
        let owner = tasks.clone();
        tasks.spawn("parent", async move {
            owner.token().cancelled().await;
            sleep(SECOND).await;
            owner.spawn("child", sleep(2 * SECOND));
        });

        tasks.shut_down().await;

        assert_eq!(begun.elapsed().as_secs(), 3);
        assert!(tasks.running.lock().names.is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn a_cancellable_task_does_not_delay_shutdown() {
        let tasks = Tasks::default();
        let begun = Instant::now();
        tasks.spawn_cancellable("download", sleep(1_000 * SECOND));
        sleep(SECOND).await;
        tasks.shut_down().await;
        assert_eq!(begun.elapsed().as_secs(), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn a_task_that_ignores_cancellation_is_named_and_aborted() {
        let tasks = Tasks::default();
        let begun = Instant::now();
        let (finish, finished) = oneshot::channel();
        tasks.spawn("punctual", sleep(SECOND));
        tasks.spawn("stubborn", async move {
            sleep(1_000 * SECOND).await;
            finish.send(()).ok();
        });

        let log = log_of(tasks.shut_down()).await;

        assert!(log.contains("stubborn"), "{log}");
        assert!(!log.contains("punctual"), "{log}");
        assert!(finished.await.is_err(), "it was aborted before its end");
        assert_eq!(begun.elapsed().as_secs(), SHUTDOWN_TIMEOUT.as_secs());
    }

    #[tokio::test(start_paused = true)]
    async fn a_panic_is_logged_at_once_with_the_name_of_its_task() {
        let tasks = Tasks::default();
        let stop = tasks.token();
        tasks.spawn("fragile", async move {
            WORK.repeat::<io::Error>(&stop, || panic!("on purpose")).await;
        });

        let log = log_of(sleep(SECOND)).await;

        assert!(log.contains("panicked"), "{log}");
        assert!(log.contains("fragile"), "{log}");
        assert!(!tasks.token().is_cancelled());
    }

    #[tokio::test(start_paused = true)]
    async fn finished_tasks_are_forgotten() {
        let tasks = Tasks::default();
        for _ in 0..100 {
            tasks.spawn("short", async {});
            sleep(SECOND).await;
        }
        assert_eq!(tasks.running.lock().names.len(), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn tasks_outlive_a_dropped_owner() {
        let (finish, finished) = oneshot::channel();
        Tasks::default().spawn("detached", async move {
            sleep(SECOND).await;
            finish.send(()).ok();
        });
        assert!(finished.await.is_ok());
    }

    #[tokio::test(start_paused = true)]
    async fn a_step_is_repeated_after_its_pause_until_cancellation() {
        let tasks = Tasks::default();
        let stop = tasks.token();
        let steps = Arc::new(AtomicUsize::new(0));
        let counter = Arc::clone(&steps);
        let count_and_pause_a_minute = move || {
            counter.fetch_add(1, Ordering::Relaxed);
            io::Result::Ok(60 * SECOND)
        };

        let begun = Instant::now();
        tasks.spawn("periodic", async move { WORK.repeat(&stop, count_and_pause_a_minute).await });
        sleep(150 * SECOND).await;
        tasks.shut_down().await;

        assert_eq!(steps.load(Ordering::Relaxed), 3, "at 0, 60 and 120 seconds");
        assert_eq!(begun.elapsed().as_secs(), 150);
    }

    #[tokio::test]
    async fn a_panic_in_blocking_work_becomes_an_error() {
        assert_eq!(blocking(|| io::Result::Ok(7)).await.unwrap(), 7);
        assert!(blocking::<(), io::Error>(|| panic!("on purpose")).await.is_err());
    }
}
