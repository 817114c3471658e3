//! Starts the jobs that are due or requested, and publishes their files.
//!
//! Invariant: a job has one run at a time, and a request is served by a run that starts after it.

use std::time::Duration;

use dela_catalogue::language::Language;
use dela_os::clock::now;
use dela_os::state_file;
use dela_protocol::api::{Job, JobOutcome, JobRun, JobState};
use dela_protocol::edition::Edition;
use tokio::time::timeout;

use super::entry::{Delivery, JobEntry};
use super::fetch::{Previous, cancelled};
use super::{FORM, JobError, Jobs, Reason, RunHandle};
use crate::publish::{self, CommitError, EditionOptions, EditionSource, PublishError, Submitter};
use crate::query::DatasetName;
use crate::tasks::blocking;

/// The most scheduled runs at once, which leaves CPU time for visitors.
const SCHEDULED_MAX: usize = 2;

/// The most runs at once, so that a person need not wait for the scheduled ones.
const RUNS_MAX: usize = 4;

/// How often the clock is compared with the schedule.
const TICK: Duration = Duration::from_secs(5);

/// How long conditional requests are used, in case a server's validators are wrong.
const CACHED_FOR: Duration = Duration::from_secs(7 * 24 * 60 * 60);

impl Jobs {
    /// Requests a run, and waits for its end for at most `wait`.
    pub async fn run_now(&self, id: &str, wait: Duration) -> Result<Job, JobError> {
        let (jobs, key, mut changes) = (self.clone(), id.to_owned(), self.0.changed.subscribe());
        let request = |entry: &mut JobEntry| {
            entry.requests = entry.requests.saturating_add(1);
            Ok(false)
        };
        blocking(move || jobs.update(&key, request)).await?;
        let is_running = || self.get(id).is_ok_and(|job| job.is(JobState::Running));
        let ended = async { while is_running() && changes.changed().await.is_ok() {} };
        self.0.tasks.token().run_until_cancelled(timeout(wait, ended)).await;
        self.get(id)
    }

    pub(super) async fn schedule(self) {
        let mut changes = self.0.changed.subscribe();
        loop {
            while let Some((entry, run)) = self.begin_next() {
                self.0.tasks.spawn("job", self.clone().run(entry, run));
            }
            timeout(TICK, changes.changed()).await.ok();
        }
    }

    fn begin_next(&self) -> Option<(JobEntry, RunHandle)> {
        let (now, may_publish) = (now(), self.0.publisher.refuse_while_recovering().is_ok());
        let (entries, mut running) = (self.0.entries.lock(), self.0.running.lock());
        let has_room = may_publish && running.len() < SCHEDULED_MAX;
        let idle =
            entries.values().filter(|it| running.len() < RUNS_MAX && !running.contains_key(&it.id));
        let due =
            idle.filter(|it| it.requests > 0 || has_room && it.is_due(now) && !self.is_removed(it));
        let entry = due.min_by_key(|it| (it.requests == 0, it.next_at))?.clone();
        let run = running.entry(entry.id.clone()).or_insert_with(|| self.handle()).clone();
        Some((entry, run))
    }

    async fn run(self, mut job: JobEntry, handle: RunHandle) {
        let mut run = JobRun::default();
        run.started_at = now();
        let result = Box::pin(self.deliver(&mut job, &mut run, &handle)).await;
        (run.ended_at, run.outcome) =
            (now(), result.clone().unwrap_or(JobOutcome::Failed).as_str().to_owned());
        if let Err(JobError { reason, message, .. }) = &result {
            (run.reason, run.message) = (reason.code(), Some(message.clone()));
            run.hint = Some(reason.remedy().text(Language::English).to_owned());
        }
        tracing::info!(job = job.id, outcome = run.outcome, reason = run.reason, "a run ended");
        let finish = move || {
            let _saving = self.0.saving.lock();
            if !handle.stop.is_cancelled()
                && let Ok(mut entry) = self.read(&job.id, Clone::clone)
            {
                entry.requests = entry.requests.saturating_sub(job.requests);
                (entry.delivered, entry.held) = (job.delivered, job.held);
                if result.is_ok() {
                    entry.title = self.0.publisher.dataset_title(entry.dataset);
                }
                entry.record(run, result.as_ref().err());
                // On a full disk, the failure must still become a problem.
                if let Err(error) = state_file::write(&self.0.folder.join(&job.id), FORM, &entry) {
                    tracing::warn!(job = job.id, %error, "could not save the result of a run");
                }
                self.insert(entry);
            }
            self.0.running.lock().remove(&job.id);
            self.0.changed.send_replace(());
        };
        drop(tokio::task::spawn_blocking(finish).await);
    }

    /// Returns the public edition of a job's file. Fails if the job may not publish.
    async fn public_edition(&self, job: &JobEntry) -> Result<Option<Edition>, JobError> {
        let (publisher, index, dataset) = (&self.0.publisher, self.0.index.clone(), job.dataset);
        publisher.refuse_while_recovering().map_err(PublishError::from)?;
        if publisher.own_dataset(DatasetName::Id(dataset)).await.is_err()
            || publisher.is_restricted(dataset).await?
        {
            return Err(Reason::Dataset.because("the dataset is withdrawn or not public"));
        }
        let files =
            publish::blocking(move || Ok(index.public_files(&index.own(), &dataset)?)).await?;
        let file = files.into_iter().find(|file| file.name == job.definition.file);
        if self.is_removed(job) || file.is_none() && job.delivered.is_some() {
            return Err(Reason::Removed.because("the job's file was removed or renamed"));
        }
        Ok(file.and_then(|file| file.editions.into_iter().next()))
    }

    /// Fetches and submits the file, and returns the outcome.
    async fn deliver(
        &self,
        job: &mut JobEntry,
        run: &mut JobRun,
        handle: &RunHandle,
    ) -> Result<JobOutcome, JobError> {
        let (publisher, dataset, public) =
            (&self.0.publisher, job.dataset, self.public_edition(job).await?);
        let is_public = |file| {
            public.as_ref().is_some_and(|it| it.file == file)
                && publisher.files().find(&file).is_some()
        };
        // An edition that a person has chosen stays until the source changes, or a person asks.
        let known = job.delivered.clone().filter(|it| job.requests == 0 || is_public(it.file));
        let cached = known
            .as_ref()
            .filter(|it| job.held.is_none() && now().since(it.fetched_at) < CACHED_FOR);
        // A date has whole seconds and may be copied with a file, so a person's request ignores it.
        let validators = cached
            .map(|it| it.validators.clone())
            .filter(|it| job.requests == 0 || it.etag.is_some());
        let columns = public.iter().filter_map(|it| it.tables.first()).flat_map(|it| &it.columns);
        let previous =
            Previous { validators, columns: columns.map(|it| it.name.clone()).collect() };
        let fetched = self.fetch(job.definition.clone(), previous, handle.clone()).await?;
        let Some(fetched) = fetched else { return Ok(JobOutcome::Unchanged) };
        let (file, digest) = (fetched.received.file, fetched.digest);
        let delivery = Delivery { file, digest, validators: fetched.validators, fetched_at: now() };
        let same = known.filter(|it| it.file == file || digest.is_some() && it.digest == digest);
        // If a person has accepted the held file, a return to the one before is a change.
        if let Some(same) = same.filter(|_| !job.held.is_some_and(is_public)) {
            if let Some(held) = job.held.take() {
                publisher.drop_held(move |it| it.dataset == dataset && it.edition == held).await?;
            }
            job.delivered = Some(Delivery { file: same.file, ..delivery });
            return Ok(JobOutcome::Unchanged);
        }
        let name = &job.definition.file;
        let mut options =
            EditionOptions::new(Some(dataset), name, Submitter::Job, Language::English);
        (options.declared, options.is_paged) = (fetched.declared, fetched.is_paged);
        let reading = Box::pin(publisher.prepare(EditionSource::New(fetched.received), options));
        let plan = handle.stop.run_until_cancelled(reading).await.ok_or_else(cancelled)??;
        run.rows = plan.file.edition.tables.first().map(|table| table.rows);
        let is_wanted = || !handle.stop.is_cancelled() && !self.is_removed(job);
        match publisher.commit_if(dataset, plan, is_wanted).await {
            Ok(None) => Err(Reason::Removed.because("the file was removed during the run")),
            Ok(Some(is_new)) => {
                (job.delivered, job.held) = (Some(delivery), None);
                Ok(if is_new { JobOutcome::Published } else { JobOutcome::Unchanged })
            }
            Err(CommitError::Held { findings, .. }) => {
                job.held = Some(file);
                run.message = findings.into_iter().next().map(|first| first.message);
                run.hint = Some("`dela held` lists the editions that wait for review".to_owned());
                Ok(JobOutcome::Held)
            }
            Err(error) => Err(PublishError::from(error).into()),
        }
    }
}
