//! One run of a job: fetches its file, and submits it as an edition if it has changed.

use dela_catalogue::language::Language;
use dela_os::clock::now;
use dela_protocol::api::{JobOutcome, JobRun};
use dela_protocol::edition::Edition;

use super::decision::{Baseline, Decision};
use super::entry::{Delivery, JobEntry};
use super::fetch::{Previous, cancelled};
use super::interruption::Interruption;
use super::{Fetched, JobError, Jobs, Reason, RunHandle};
use crate::publish::review::concerns;
use crate::publish::{CommitError, EditionOptions, EditionSource, PublishError, Submitter};
use crate::query::DatasetName;
use crate::tasks::blocking;

/// How many of the reasons for a hold a job's log has. `dela held` lists all.
const REASONS_LOGGED: usize = 3;

impl Jobs {
    /// Fetches and submits the file. Updates the job's last delivery and its held file.
    pub(super) async fn deliver(
        &self,
        job: &mut JobEntry,
        run: &mut JobRun,
        handle: &RunHandle,
    ) -> Result<JobOutcome, JobError> {
        if job.is_restored {
            return Err(Reason::Restored.because("the job was restored from a backup"));
        }
        let public = self.public_edition(job).await?;
        let previous = Previous {
            validators: self.baseline(job, public.as_ref()).validators(now()).cloned(),
            columns: public.as_ref().map(column_names).unwrap_or_default(),
        };
        let fetched = self.fetch(job.definition.clone(), previous, handle.clone()).await?;
        let Some(fetched) = fetched else { return Ok(JobOutcome::Unchanged) };
        let delivery = Delivery {
            file: fetched.received.file,
            digest: fetched.digest,
            validators: fetched.validators.clone(),
            fetched_at: now(),
            modified_at: fetched.modified_at,
        };
        if let Decision::SameAs(file) = self.baseline(job, public.as_ref()).decide(&delivery) {
            self.discard_held(job).await?;
            job.delivered = Some(Delivery { file, ..delivery });
            return Ok(JobOutcome::Unchanged);
        }
        let outcome = self.submit(job, fetched, run, handle).await?;
        if outcome == JobOutcome::Held {
            job.held = Some(delivery.file);
        } else {
            job.held = None;
            job.interruption = None;
            job.delivered = Some(delivery);
        }
        Ok(outcome)
    }

    /// Returns the public edition of a job's file. Fails if the job may not publish.
    async fn public_edition(&self, job: &mut JobEntry) -> Result<Option<Edition>, JobError> {
        let publisher = &self.0.publisher;
        let dataset = job.dataset;
        publisher.refuse_while_recovering().map_err(PublishError::from)?;
        if publisher.own_dataset(DatasetName::Id(dataset)).await.is_err()
            || publisher.is_restricted(dataset).await?
        {
            return Err(Reason::Dataset.because("the dataset is withdrawn or not public"));
        }
        let (jobs, mut entry) = (self.clone(), job.clone());
        let follow = move || jobs.follow_editions(&mut entry).map(|editions| (editions, entry));
        let (editions, followed) = blocking(follow).await?;
        *job = followed;
        let has_vanished = editions.is_empty() && job.delivered.is_some();
        if has_vanished || self.is_removed(job) {
            return Err(Reason::Removed.because("the job's file was removed or renamed"));
        }
        Ok(editions.into_iter().next())
    }

    fn baseline<'a>(&self, job: &'a JobEntry, public: Option<&Edition>) -> Baseline<'a> {
        let files = self.0.publisher.files();
        Baseline {
            delivered: job.delivered.as_ref(),
            held: job.held,
            public: public.map(|edition| edition.file).filter(|file| files.find(file).is_some()),
            is_requested: job.requests > 0,
        }
    }

    /// Discards the job's held file, which its source no longer has.
    async fn discard_held(&self, job: &mut JobEntry) -> Result<(), JobError> {
        let Some(file) = job.held.take() else { return Ok(()) };
        let dataset = job.dataset;
        let publisher = &self.0.publisher;
        publisher.drop_held(move |held| held.dataset == dataset && held.edition == file).await?;
        Ok(())
    }

    async fn submit(
        &self,
        job: &JobEntry,
        fetched: Fetched,
        run: &mut JobRun,
        handle: &RunHandle,
    ) -> Result<JobOutcome, JobError> {
        let publisher = &self.0.publisher;
        let name = &job.definition.file;
        let mut options =
            EditionOptions::new(Some(job.dataset), name, Submitter::Job, Language::English);
        options.declared = fetched.declared;
        options.is_paged = fetched.is_paged;
        let delivered = job.delivered.as_ref();
        options.succeeds = delivered.map(|last| last.file);
        let times = fetched.modified_at.zip(delivered.and_then(|last| last.modified_at));
        let is_older = times.is_some_and(|(new, last)| new < last);
        let interruption = job.interruption.map(Interruption::concern);
        options.review = interruption.or_else(|| is_older.then(concerns::older_file));
        let reading = Box::pin(publisher.prepare(EditionSource::New(fetched.received), options));
        let plan = handle.stop.run_until_cancelled(reading).await.ok_or_else(cancelled)??;
        run.rows = plan.file.edition.tables.first().map(|table| table.rows);

        let is_wanted = || !handle.stop.is_cancelled() && !self.is_removed(job);
        match publisher.commit_if(job.dataset, plan, is_wanted).await {
            Ok(Some(is_new)) => {
                Ok(if is_new { JobOutcome::Published } else { JobOutcome::Unchanged })
            }
            Ok(None) => Err(Reason::Removed.because("the file was removed during the run")),
            Err(CommitError::Held { findings, .. }) => {
                let reasons =
                    findings.into_iter().take(REASONS_LOGGED).map(|finding| finding.message);
                run.message = Some(reasons.collect::<Vec<_>>().join(" "));
                run.hint = Some("`dela held` lists the editions that wait for review".to_owned());
                Ok(JobOutcome::Held)
            }
            Err(error) => Err(PublishError::from(error).into()),
        }
    }
}

fn column_names(edition: &Edition) -> Vec<String> {
    let Some(table) = edition.tables.first() else { return Vec::new() };
    table.columns.iter().map(|column| column.name.clone()).collect()
}
