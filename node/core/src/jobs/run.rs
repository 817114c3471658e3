//! Starts the jobs that are due or requested, and records their results.
//!
//! Invariant: a job has one run at a time, and a request is served by a run that starts after it.

use std::time::Duration;

use dela_catalogue::language::{Language, words};
use dela_os::clock::now;
use dela_protocol::api::{Job, JobOutcome, JobRun};
use tokio::time::timeout;

use super::entry::JobEntry;
use super::{JOB, JobError, Jobs, RunHandle};
use crate::tasks::{Backoff, Work, blocking, spawn_blocking};

/// The most scheduled runs at once, which leaves CPU time for visitors.
const SCHEDULED_MAX: usize = 2;

/// The most runs at once, so that a person need not wait for the scheduled ones.
const RUNS_MAX: usize = 4;

/// How often the clock is compared with the schedule.
const TICK: Duration = Duration::from_secs(5);

/// The next run saves the job again, so there is no retry.
static SAVING: Work = Work {
    id: "job-results",
    what: words("spara resultaten av sina hämtningar", "save the results of its jobs"), // typos: svenska
    backoff: Backoff::NONE,
};

impl Jobs {
    /// Requests a run, and waits for its end for at most `wait`.
    pub async fn run_now(&self, id: &str, wait: Duration) -> Result<Job, JobError> {
        let jobs = self.clone();
        let key = id.to_owned();
        let mut changes = self.0.changed.subscribe();
        let request = |entry: &mut JobEntry| {
            entry.requests = entry.requests.saturating_add(1);
            Ok(false)
        };
        blocking(move || jobs.update(&key, request)).await?;

        let is_running = || {
            let Ok(is_requested) = self.read(id, |entry| entry.requests > 0) else { return false };
            is_requested || self.0.running.lock().contains_key(id)
        };
        let ended = async { while is_running() && changes.changed().await.is_ok() {} };
        self.0.tasks.token().run_until_cancelled(timeout(wait, ended)).await;

        let jobs = self.clone();
        let key = id.to_owned();
        blocking(move || jobs.get(&key)).await
    }

    pub(super) async fn schedule(self) {
        let mut changes = self.0.changed.subscribe();
        loop {
            let jobs = self.clone();
            // It fails only when the runtime shuts down.
            let Ok(next) = spawn_blocking(move || jobs.begin_next()).await else { return };
            if let Some((entry, run)) = next {
                self.0.tasks.spawn("job", self.clone().run(entry, run));
            } else {
                timeout(TICK, changes.changed()).await.ok();
            }
        }
    }

    /// Marks the next job as running. Requested runs come first, and then the most overdue. Reads
    /// the disk.
    fn begin_next(&self) -> Option<(JobEntry, RunHandle)> {
        let now = now();
        let may_publish = self.0.publisher.refuse_while_recovering().is_ok();
        let is_rehearsal = dela_os::data_folder::is_rehearsal(&self.0.access.data);
        let entries = self.0.entries.lock();
        let mut running = self.0.running.lock();
        if running.len() >= RUNS_MAX {
            return None;
        }

        let starts_scheduled = may_publish && !is_rehearsal && running.len() < SCHEDULED_MAX;
        let is_due = |job: &JobEntry| starts_scheduled && job.is_due(now) && !self.is_stopped(job);
        let job = entries
            .values()
            .filter(|job| !running.contains_key(&job.id))
            .filter(|job| job.requests > 0 || is_due(job))
            .min_by_key(|job| (job.requests == 0, job.next_at))?;

        let handle = self.handle();
        running.insert(job.id.clone(), handle.clone());
        Some((job.clone(), handle))
    }

    async fn run(self, mut job: JobEntry, handle: RunHandle) {
        let mut run = JobRun::default();
        run.started_at = now();
        let result = Box::pin(self.deliver(&mut job, &mut run, &handle)).await;
        end_run(&mut run, &result);
        tracing::info!(job = job.id, outcome = run.outcome, reason = run.reason, "a run ended");
        let finish = move || self.finish(&job, run, result.as_ref().err(), &handle);
        drop(spawn_blocking(finish).await);
    }

    /// Saves the result of a run, unless the job was changed or removed meanwhile. `job` is the
    /// run's own copy.
    fn finish(&self, job: &JobEntry, run: JobRun, error: Option<&JobError>, handle: &RunHandle) {
        let _saving = self.0.saving.lock();
        if !handle.stop.is_cancelled()
            && let Ok(mut entry) = self.read(&job.id, Clone::clone)
        {
            entry.requests = entry.requests.saturating_sub(job.requests);
            entry.adopt(job);
            if error.is_none() {
                entry.title = self.0.publisher.dataset_title(entry.dataset);
            }
            entry.record(run, error);
            // On a full disk, the failure must still become a problem.
            let saved = JOB.write(&self.0.folder.join(&job.id), &entry);
            self.0.tasks.monitor().reporter(&SAVING).record(saved);
            self.insert(entry);
        }

        self.0.running.lock().remove(&job.id);
        self.0.changed.send_replace(());
    }
}

/// Completes the log entry of a run, or of one file in it.
pub(super) fn end_run(run: &mut JobRun, result: &Result<JobOutcome, JobError>) {
    run.ended_at = now();
    run.outcome = result.as_ref().unwrap_or(&JobOutcome::Failed).as_str().into();
    if let Err(error) = result {
        run.reason = error.reason.code();
        run.message = Some(error.message.clone());
        run.hint = Some(error.reason.remedy().text(Language::English).to_owned());
    }
}
