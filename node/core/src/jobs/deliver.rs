//! One run of a job: fetches its file, and submits it as an edition if it has changed.

use dela_catalogue::language::Language;
use dela_os::clock::now;
use dela_protocol::api::{JobOutcome, JobRun, NewJob};
use dela_protocol::edition::{DataFile, Edition};
use dela_protocol::id::FileId;

use super::decision::{Baseline, Decision};
use super::entry::JobEntry;
use super::fetch::{Previous, cancelled};
use super::file_names::NamedPeriod;
use super::interruption::{Interruption, editions_of};
use super::source::{is_folder, not_a_folder};
use super::target::{Delivery, Target};
use super::{Fetched, JobError, Jobs, Reason, RunHandle};
use crate::publish::review::concerns;
use crate::publish::{
    CommitError, Concern, EditionOptions, EditionPlan, EditionSource, PublishError, Submitter,
};
use crate::query::DatasetName;
use crate::tasks::blocking;

/// How many of the reasons for a hold a job's log has. `dela held` lists all.
const REASONS_LOGGED: usize = 3;

/// The circumstances in which one file is delivered.
#[derive(Clone, Copy)]
pub(super) struct Attempt<'a> {
    pub(super) definition: &'a NewJob,
    pub(super) handle: &'a RunHandle,
    /// The dataset's shared files.
    pub(super) files: &'a [DataFile],
    /// Whether a person requested the run.
    pub(super) is_requested: bool,
    /// For a new file in a series, the published file that it must resemble.
    pub(super) predecessor: Option<&'a str>,
    /// A reason to review any new edition in the series.
    pub(super) interruption: Option<Interruption>,
}

impl Jobs {
    /// Fetches and submits a job's files, and updates their state.
    pub(super) async fn deliver(
        &self,
        job: &mut JobEntry,
        run: &mut JobRun,
        handle: &RunHandle,
    ) -> Result<JobOutcome, JobError> {
        let files = self.begin(job).await?;
        if is_folder(&job.definition) {
            let listing = self.list_folder(&job.definition, handle.clone()).await?;
            job.arrivals.get_or_insert_default().observe(&listing.times(), now());
            if job.series.is_some() {
                return Box::pin(self.deliver_series(job, &listing, run, handle)).await;
            }
        }
        let mut target = job.only_target().ok_or_else(not_a_folder)?;
        let attempt = Attempt {
            definition: &job.definition,
            handle,
            files: &files,
            is_requested: job.requests > 0,
            predecessor: None,
            interruption: None,
        };
        let result = self.deliver_file(&mut target, attempt, run).await;
        job.store(target);
        result
    }

    /// Fetches and reviews a job's file as a run would, without storing or signing anything. Of a folder
    /// it takes the newest file.
    pub async fn dry_run(
        &self,
        job: NewJob,
        mut options: EditionOptions,
    ) -> Result<EditionPlan, JobError> {
        let handle = self.handle();
        let _cancel_on_drop = handle.stop.clone().drop_guard();
        let fetched = self.preview(job.clone(), handle.clone()).await?;

        if job.is_every_file() {
            options.name = fetched.name.ok_or_else(not_a_folder)?;
            options.series = Some(NewJob::EVERY_FILE.to_owned());
        } else {
            options.name.clone_from(&job.file);
        }
        options.declared = fetched.declared;
        options.is_paged = fetched.is_paged;
        options.dry_run = true;
        let source = EditionSource::New(fetched.received);
        let plan = Box::pin(self.0.publisher.prepare(source, options)).await?;
        Box::pin(self.try_rules_on_folder(&job, plan, &handle)).await
    }

    /// Keeps the finding about a rule that hides nothing only if that is so in all files of a folder.
    async fn try_rules_on_folder(
        &self,
        job: &NewJob,
        plan: EditionPlan,
        handle: &RunHandle,
    ) -> Result<EditionPlan, JobError> {
        let mut idle = plan.idle_rules();
        if idle.is_empty() || !job.is_every_file() || plan.replaced_edition().is_some() {
            return Ok(plan);
        }

        let publisher = &self.0.publisher;
        let listing = self.list_folder(job, handle.clone()).await?;
        for other in listing.files.iter().rev().filter(|other| other.name != plan.file.name()) {
            // A file that cannot be read proves nothing, and its own delivery reports the error.
            let fetched = self.fetch_named(job, other.name.clone(), None, handle.clone()).await;
            let Ok(Some(fetched)) = fetched else { continue };
            let options =
                EditionOptions { name: other.name.clone(), dry_run: true, ..plan.options.clone() };
            let tried = Box::pin(publisher.prepare(EditionSource::New(fetched.received), options));
            let Ok(tried) = tried.await else { continue };

            idle.retain(|rule| !tried.needs(rule));
            if idle.is_empty() {
                break;
            }
        }
        Ok(publisher.with_idle_rules(plan, idle).await?)
    }

    /// Brings a job's state up to date, and returns its dataset's shared files. Fails if the job may
    /// not publish.
    async fn begin(&self, job: &mut JobEntry) -> Result<Vec<DataFile>, JobError> {
        if job.is_restored {
            return Err(
                Reason::Restored.because("the job waits, because the node has gone back in time")
            );
        }
        let publisher = &self.0.publisher;
        let dataset = job.dataset;
        publisher.refuse_while_recovering().map_err(PublishError::from)?;
        if publisher.own_dataset(DatasetName::Id(dataset)).await.is_err()
            || publisher.is_restricted(dataset).await?
        {
            return Err(Reason::Dataset.because("the dataset is withdrawn or not public"));
        }
        let jobs = self.clone();
        let mut entry = job.clone();
        let follow = move || Ok::<_, JobError>((jobs.follow_editions(&mut entry)?, entry));
        let (files, followed) = blocking(follow).await?;
        *job = followed;
        Ok(files)
    }

    /// Fetches and submits one file. Updates its last delivery and its held file.
    pub(super) async fn deliver_file(
        &self,
        target: &mut Target,
        attempt: Attempt<'_>,
        run: &mut JobRun,
    ) -> Result<JobOutcome, JobError> {
        let public = editions_of(attempt.files, &target.name).first();
        let has_vanished = public.is_none() && target.state.delivered.is_some();
        if has_vanished || self.is_removed(target) {
            return Err(Reason::Removed.because("the job's file was removed or renamed"));
        }
        let baseline = self.baseline(target, attempt, public).await?;
        let validators = baseline.validators(now()).cloned();
        let definition = attempt.definition.clone();
        let handle = attempt.handle.clone();
        let fetched = if definition.is_every_file() {
            let known = validators.filter(|_| !attempt.is_requested);
            self.fetch_named(&definition, target.name.clone(), known, handle).await?
        } else {
            let columns = public.map(column_names).unwrap_or_default();
            self.fetch(definition, Previous { validators, columns }, handle).await?
        };
        let Some(fetched) = fetched else {
            target.state.confirm(now());
            return Ok(JobOutcome::Unchanged);
        };
        let delivery = Delivery {
            file: fetched.received.file,
            digest: fetched.digest,
            validators: fetched.validators.clone(),
            fetched_at: now(),
            modified_at: fetched.modified_at,
            name: fetched.name.clone(),
            original: None,
            rules_changed_at: baseline.rules_changed_at,
        };
        if let Decision::SameAs(file) = baseline.decide(&delivery) {
            self.discard_held(target).await?;
            target.state.delivered = Some(delivery.published_as(file));
            target.state.confirm(now());
            return Ok(JobOutcome::Unchanged);
        }
        target.state.interruption = target.state.interruption.max(attempt.interruption);
        let (outcome, edition) = Box::pin(self.submit(target, fetched, attempt, run)).await?;
        let state = &mut target.state;
        if outcome == JobOutcome::Held {
            state.held = Some(delivery.file);
            state.held_at = Some(run.started_at);
        } else {
            state.held = None;
            state.interruption = None;
            state.delivered = Some(delivery.published_as(edition));
            if outcome == JobOutcome::Unchanged {
                state.confirm(now());
            }
        }
        Ok(outcome)
    }

    async fn baseline<'a>(
        &self,
        target: &'a Target,
        attempt: Attempt<'_>,
        public: Option<&Edition>,
    ) -> Result<Baseline<'a>, JobError> {
        let publisher = self.0.publisher.clone();
        let Target { dataset, name, .. } = target.clone();
        let names =
            [Some(name), attempt.definition.is_every_file().then(|| NewJob::EVERY_FILE.to_owned())];
        let rules = blocking(move || {
            names
                .iter()
                .flatten()
                .map(|name| publisher.redactor().redaction_rules(dataset, name))
                .collect::<Result<Vec<_>, _>>()
        });
        let rules_changed_at = rules.await?.iter().filter_map(|rules| rules.changed_at).max();
        let files = self.0.publisher.files();
        let public = public.map(|edition| edition.file).filter(|file| files.find(file).is_some());
        // A person who fetches a new month does not mean to reopen the corrections of old ones.
        let is_meant = !attempt.definition.is_every_file() || public.is_none();
        Ok(Baseline {
            delivered: target.state.delivered.as_ref(),
            held: target.state.held,
            public,
            is_requested: attempt.is_requested && is_meant,
            rules_changed_at,
        })
    }

    /// Discards the job's held file, which its source no longer has.
    async fn discard_held(&self, target: &mut Target) -> Result<(), JobError> {
        let Some(file) = target.state.held.take() else { return Ok(()) };
        let dataset = target.dataset;
        let name = target.name.clone();
        let dropping = self.0.publisher.drop_held(move |held| {
            held.dataset == dataset && held.name == name && held.edition == file
        });
        Ok(dropping.await?)
    }

    /// Returns a reason to hold a file that comes from its history, and not from its content.
    fn review_reason(
        &self,
        target: &Target,
        fetched: &Fetched,
        attempt: Attempt<'_>,
    ) -> Option<Concern> {
        if let Some(interruption) = target.state.interruption {
            return Some(interruption.concern());
        }
        let hash = fetched.received.file;
        let is_among = |editions: &[Edition]| editions.iter().any(|edition| edition.file == hash);
        if !is_among(editions_of(attempt.files, &target.name))
            && self.removals(target.dataset).iter().any(|removal| removal.file == hash)
        {
            return Some(concerns::overruled());
        }

        let last = target.state.delivered.as_ref()?;
        let period = |name: &Option<String>| NamedPeriod::of(name.as_ref()?);
        let is_older = match period(&fetched.name).zip(period(&last.name)) {
            Some((new, old)) if new.is_before(&old) => true,
            Some((new, old)) if old.is_before(&new) => false,
            _ => {
                let is_other_file = last.name.is_some() && fetched.name != last.name;
                let repeats_edition = is_other_file
                    && hash != last.file
                    && is_among(editions_of(attempt.files, &target.name));
                repeats_edition || fetched.modified_at? < last.modified_at?
            }
        };
        is_older.then(concerns::older_file)
    }

    /// Also returns the hash that the file has as an edition.
    async fn submit(
        &self,
        target: &Target,
        fetched: Fetched,
        attempt: Attempt<'_>,
        run: &mut JobRun,
    ) -> Result<(JobOutcome, FileId), JobError> {
        let publisher = &self.0.publisher;
        let handle = attempt.handle;
        let mut options = EditionOptions::new(
            Some(target.dataset),
            &target.name,
            Submitter::Job,
            Language::English,
        );
        options.review = self.review_reason(target, &fetched, attempt);
        options.series = attempt
            .definition
            .is_every_file()
            .then(|| attempt.predecessor.unwrap_or(NewJob::EVERY_FILE).to_owned());
        options.declared = fetched.declared;
        options.is_paged = fetched.is_paged;
        options.succeeds = target.state.delivered.as_ref().map(|last| last.file);
        let reading = Box::pin(publisher.prepare(EditionSource::New(fetched.received), options));
        let plan = handle.stop.run_until_cancelled(reading).await.ok_or_else(cancelled)??;
        let mut plan = Box::pin(self.try_rules_on_folder(attempt.definition, plan, handle)).await?;

        // A person may have uploaded the first edition while the job was fetching.
        if editions_of(attempt.files, &target.name).is_empty() && plan.replaced_edition().is_some()
        {
            plan.options.review.get_or_insert_with(concerns::overruled);
        }
        run.rows = plan.file.edition.tables.first().map(|table| table.rows);
        let edition = plan.file.edition.file;

        let is_wanted = || !handle.stop.is_cancelled() && !self.is_removed(target);
        match publisher.commit_if(target.dataset, plan, is_wanted).await {
            Ok(Some(is_new)) => {
                Ok((if is_new { JobOutcome::Published } else { JobOutcome::Unchanged }, edition))
            }
            Ok(None) => Err(Reason::Removed.because("the file was removed during the run")),
            Err(CommitError::Held { findings, .. }) => {
                let reasons =
                    findings.into_iter().take(REASONS_LOGGED).map(|finding| finding.message);
                run.message = Some(reasons.collect::<Vec<_>>().join(" "));
                run.hint = Some("`dela held` lists the editions that wait for review".to_owned());
                Ok((JobOutcome::Held, edition))
            }
            Err(error) => Err(PublishError::from(error).into()),
        }
    }
}

fn column_names(edition: &Edition) -> Vec<String> {
    let Some(table) = edition.tables.first() else { return Vec::new() };
    table.columns.iter().map(|column| column.name.clone()).collect()
}
