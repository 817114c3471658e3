//! One run of a job: fetches its file, and submits it as an edition if it has changed.

use dela_catalogue::fetch::Validators;
use dela_catalogue::language::Language;
use dela_dataset::{Event, Interruption, JobEvent, JobFile, Origin};
use dela_os::clock::now;
use dela_protocol::api::{JobOutcome, JobRun, NewJob};
use dela_tables::collect::Ending;

use super::decision::{Baseline, Decision};
use super::entry::JobEntry;
use super::fetch::{Previous, cancelled};
use super::file_names::NamedPeriod;
use super::source::{is_folder, not_a_folder};
use super::target::{Fetch, Target};
use super::{Fetched, JobError, Jobs, Reason, RunHandle};
use crate::publish::review::concerns;
use crate::publish::{
    CommitError, Concern, DatasetState, EditionOptions, EditionPlan, EditionSource, PublishError,
    Submitter,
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
    /// The file as it is before the fetch.
    pub(super) file: &'a JobFile,
    /// The state of its dataset then.
    pub(super) state: &'a DatasetState,
    /// Whether a person requested the run.
    pub(super) is_requested: bool,
    /// For a new file in a series, the published file that it must resemble.
    pub(super) predecessor: Option<&'a str>,
    /// A reason to review any new edition in the series.
    pub(super) interruption: Option<Interruption>,
}

/// Returns whether a folder's file is older than the `last` that its job has delivered. It
/// `is_earlier_edition` if the published file has had the same bytes.
fn is_older_file(fetched: &Fetched, last: &Fetch, is_earlier_edition: bool) -> bool {
    // Periods in the names decide first.
    let period_in = |name: &Option<String>| NamedPeriod::of(name.as_ref()?);
    if let (Some(new), Some(old)) = (period_in(&fetched.name), period_in(&last.name)) {
        if new.is_before(&old) {
            return true;
        }
        if old.is_before(&new) {
            return false;
        }
    }

    let is_other_file = last.name.is_some() && fetched.name != last.name;
    let repeats_edition = is_earlier_edition && fetched.received.file != last.same_as;
    let was_modified_earlier = match (fetched.modified_at, last.modified_at) {
        (Some(new), Some(old)) => new < old,
        _ => false,
    };
    (is_other_file && repeats_edition) || was_modified_earlier
}

impl Jobs {
    /// Fetches and submits a job's files, and updates their state.
    pub(super) async fn deliver(
        &self,
        job: &mut JobEntry,
        run: &mut JobRun,
        handle: &RunHandle,
    ) -> Result<JobOutcome, JobError> {
        self.require_publishable(job).await?;
        let files = self.read_files(job.dataset).await?;
        job.rhythm.begin_with(&files.edition_times(&job.id), now());

        if is_folder(&job.definition) {
            let listing = self.list_folder(&job.definition, handle.clone()).await?;
            job.rhythm.note_exports(&listing.times(), now());
            if job.series.is_some() {
                return Box::pin(self.deliver_series(job, &listing, run, handle)).await;
            }
        }

        let mut target = job.only_target().ok_or_else(not_a_folder)?;
        let file = files.file_of(&target);
        let attempt = Attempt {
            definition: &job.definition,
            handle,
            file: &file,
            state: &files.state,
            is_requested: job.requests > 0,
            predecessor: None,
            interruption: None,
        };
        let result = self.deliver_file(&mut target, attempt, run).await;
        job.store(target);
        result
    }

    /// Fetches and reviews a job's file as a run would, without storing or signing anything. Of a folder
    /// it takes the newest file. Also returns how the end of a URL's rows was recognised.
    pub async fn dry_run(
        &self,
        job: NewJob,
        mut options: EditionOptions,
    ) -> Result<(EditionPlan, Option<Ending>), JobError> {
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
        Ok((Box::pin(self.try_rules_on_folder(&job, plan, &handle)).await?, fetched.ending))
    }

    /// Keeps the finding about a rule that hides nothing only if that is so in all files of a folder.
    async fn try_rules_on_folder(
        &self,
        job: &NewJob,
        plan: EditionPlan,
        handle: &RunHandle,
    ) -> Result<EditionPlan, JobError> {
        let mut idle_rules = plan.idle_rules();
        if idle_rules.is_empty() || !job.is_every_file() || plan.replaced_edition().is_some() {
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
            let other_plan =
                Box::pin(publisher.prepare(EditionSource::New(fetched.received), options));
            let Ok(other_plan) = other_plan.await else { continue };

            idle_rules.retain(|rule| !other_plan.needs(rule));
            if idle_rules.is_empty() {
                break;
            }
        }
        Ok(publisher.with_idle_rules(plan, idle_rules).await?)
    }

    /// Fails if a job may not publish.
    async fn require_publishable(&self, job: &JobEntry) -> Result<(), JobError> {
        if job.is_restored {
            return Err(
                Reason::Restored.because("the job waits, because the node has gone back in time")
            );
        }
        let publisher = &self.0.publisher;
        let dataset = job.dataset;
        publisher.refuse_while_recovering().map_err(PublishError::from)?;

        let is_missing = publisher.own_dataset(DatasetName::Id(dataset)).await.is_err();
        if is_missing || publisher.is_restricted(dataset).await? {
            return Err(Reason::Dataset.because("the dataset is withdrawn or not public"));
        }
        Ok(())
    }

    /// Fetches and submits one file, and remembers its source's response.
    pub(super) async fn deliver_file(
        &self,
        target: &mut Target,
        attempt: Attempt<'_>,
        run: &mut JobRun,
    ) -> Result<JobOutcome, JobError> {
        let file = attempt.file;
        if file.feed.is_stopped || target.has_vanished(file) {
            return Err(Reason::Removed.because("the job's file was removed"));
        }

        let delivered = target.delivered_fetch(file);
        let baseline = self.baseline(target, attempt, delivered.as_ref()).await?;
        let validators = baseline.validators(now()).cloned();
        let Some(mut fetched) = self.fetch_target(target, attempt, validators).await? else {
            target.source.confirm(now());
            return Ok(JobOutcome::Unchanged);
        };
        fetched.received = self.0.publisher.without_authors(fetched.received).await?;

        let mut fetch = Fetch {
            file: fetched.received.file,
            same_as: fetched.received.file,
            digest: fetched.digest,
            validators: fetched.validators.clone(),
            fetched_at: now(),
            modified_at: fetched.modified_at,
            name: fetched.name.clone(),
            rules_changed_at: baseline.rules_changed_at,
            has_sought_end: true,
        };
        let outcome = if let Decision::SameAs(delivery) = baseline.decide(&fetch) {
            self.discard_held(target, file).await?;
            fetch.same_as = delivery;
            JobOutcome::Unchanged
        } else {
            let was_seen_before = file.feed.withheld == Some(fetch.file)
                || delivered.as_ref().is_some_and(|last| last.has_same_rows(&fetch));
            let outcome = Box::pin(self.submit(target, fetched, attempt, run)).await?;
            if !was_seen_before && outcome != JobOutcome::Unchanged {
                target.changed_at = Some(fetch.fetched_at);
            }
            outcome
        };

        if outcome != JobOutcome::Held {
            target.source.last_fetch = Some(fetch);
        }
        if outcome == JobOutcome::Unchanged {
            target.source.confirm(now());
        }
        Ok(outcome)
    }

    /// Fetches one of a job's files. Returns `None` if the `validators` show that it is unchanged.
    async fn fetch_target(
        &self,
        target: &Target,
        attempt: Attempt<'_>,
        validators: Option<Validators>,
    ) -> Result<Option<Fetched>, JobError> {
        let definition = attempt.definition.clone();
        let handle = attempt.handle.clone();
        if definition.is_every_file() {
            let known = if attempt.is_requested { None } else { validators };
            return self.fetch_named(&definition, target.name.clone(), known, handle).await;
        }

        let columns = self.column_names(target, attempt.file).await?;
        let keeps_nesting = self.keeps_nesting(&definition);
        self.fetch(definition, Previous { validators, columns, keeps_nesting }, handle).await
    }

    async fn baseline<'a>(
        &self,
        target: &Target,
        attempt: Attempt<'_>,
        delivered: Option<&'a Fetch>,
    ) -> Result<Baseline<'a>, JobError> {
        let file = attempt.file;
        let is_folder = attempt.definition.is_every_file();
        let publisher = self.0.publisher.clone();
        let dataset = target.dataset;
        let names = [Some(file.name.clone()), is_folder.then(|| NewJob::EVERY_FILE.to_owned())];
        let state = attempt.state.clone();
        let rule_times = blocking(move || {
            let redactor = publisher.redactor();
            let time_of = |name: &String| redactor.rules_changed_at(dataset, state.clone(), name);
            names.iter().flatten().map(time_of).collect::<Result<Vec<_>, _>>()
        });
        let rules_changed_at = rule_times.await?.into_iter().flatten().max();

        let public_hash =
            file.newest().filter(|hash| self.0.publisher.files().find(hash).is_some());
        // A person who fetches a new month does not mean to reopen the corrections of old ones.
        let request_applies = !is_folder || public_hash.is_none();
        Ok(Baseline {
            delivered,
            is_public: file.feed.delivered.is_some_and(|last| Some(last.edition) == public_hash),
            was_held: file.feed.withheld.is_some(),
            is_requested: attempt.is_requested && request_applies,
            rules_changed_at,
        })
    }

    /// Returns the columns of a file's public edition.
    async fn column_names(&self, target: &Target, file: &JobFile) -> Result<Vec<String>, JobError> {
        let signed = self.signed_files(target.dataset).await?;
        let newest = signed
            .iter()
            .find(|signed| signed.name == file.name)
            .and_then(|signed| signed.newest());
        let table = newest.and_then(|edition| edition.tables.first());
        Ok(table
            .into_iter()
            .flat_map(|table| &table.columns)
            .map(|column| column.name.clone())
            .collect())
    }

    /// Discards the job's held file, which its source no longer has.
    async fn discard_held(&self, target: &Target, file: &JobFile) -> Result<(), JobError> {
        if file.feed.withheld.is_none() {
            return Ok(());
        }
        let event = JobEvent::Unchanged { name: target.name.clone() };
        let event = Event::Job { job: target.job.clone(), event };
        Ok(self.0.publisher.apply_privately(target.dataset, event).await?)
    }

    /// Returns a reason to hold a file that comes from its history, and not from its content.
    fn review_reason(
        &self,
        target: &Target,
        fetched: &Fetched,
        attempt: Attempt<'_>,
    ) -> Option<Concern> {
        let file = attempt.file;
        match file.feed.interruption.max(attempt.interruption) {
            Some(Interruption::Change) => return Some(concerns::overruled()),
            Some(Interruption::PersonalData) => return Some(concerns::after_personal_data()),
            None => {}
        }

        let hash = fetched.received.file;
        let is_listed = file.editions.iter().any(|edition| edition.hash == hash);
        let removals = self.0.publisher.own_files().removals(target.dataset);
        if !is_listed && removals.of_dataset().any(|removal| removal.file == hash) {
            return Some(concerns::overruled());
        }

        let last = target.delivered_fetch(file)?;
        if fetched.has_unannounced_rows && !last.has_sought_end {
            return Some(concerns::more_pages());
        }

        is_older_file(fetched, &last, is_listed).then(concerns::older_file)
    }

    async fn submit(
        &self,
        target: &Target,
        fetched: Fetched,
        attempt: Attempt<'_>,
        run: &mut JobRun,
    ) -> Result<JobOutcome, JobError> {
        let publisher = &self.0.publisher;
        let Attempt { definition, handle, file, interruption, .. } = attempt;
        let name = if file.editions.is_empty() { file.name.clone() } else { file.next_name() };

        let mut options =
            EditionOptions::new(Some(target.dataset), &name, Submitter::Job, Language::English);
        options.origin =
            Origin::Job { job: target.job.clone(), name: target.name.clone(), interruption };
        options.file.replaces = (name != file.name).then(|| file.name.clone());
        options.review = self.review_reason(target, &fetched, attempt);
        options.series = definition
            .is_every_file()
            .then(|| attempt.predecessor.unwrap_or(NewJob::EVERY_FILE).to_owned());
        options.declared = fetched.declared;
        options.is_paged = fetched.is_paged;

        let reading = Box::pin(publisher.prepare(EditionSource::New(fetched.received), options));
        let plan = handle.stop.run_until_cancelled(reading).await.ok_or_else(cancelled)??;
        let plan = Box::pin(self.try_rules_on_folder(definition, plan, handle)).await?;
        run.rows = plan.file.edition.tables.first().map(|table| table.rows);

        // Removals take the same lock.
        let locked = publisher.lock_for_publishing().await?.in_background();
        publisher.own_dataset(DatasetName::Id(target.dataset)).await?;
        let file_now = self.read_files(target.dataset).await?.file_of(target);
        let is_removed =
            file_now.feed.is_stopped || file_now.feed.interruption > file.feed.interruption;
        if handle.stop.is_cancelled() || is_removed {
            return Err(Reason::Removed.because("the file was removed during the run"));
        } else if file_now.name != file.name {
            return Err(Reason::Node.because("the file was renamed during the run"));
        }

        match Box::pin(locked.commit(None, target.dataset, plan)).await {
            Ok((report, _)) if report.is_new => Ok(JobOutcome::Published),
            Ok(_) => Ok(JobOutcome::Unchanged),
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
