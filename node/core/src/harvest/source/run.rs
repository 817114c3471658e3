//! One harvest run: fetches a source, validates the result and publishes it.
//!
//! Invariant: the entries that the source will manage are saved before they are published, and the
//! result of the run is saved afterwards. If the process dies in between, the source's next run is
//! delayed, and the source still manages everything that it published.

use core::time::Duration;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dela_catalogue::check::CheckOptions;
use dela_catalogue::fetch::Validators;
use dela_catalogue::import::Form;
use dela_catalogue::reading::{Place, Reading, Unreadable};
use dela_os::clock::now;
use dela_protocol::api::{
    Extended, ImportFiles, ImportReport, ListingSettings, Outcome, SourceError, SourcePublishers,
    SourceReport, SourceRun, Waiting,
};
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::listing::{Attachment, ListingBody as _};
use dela_protocol::record::RecordKind;
use tokio_util::sync::CancellationToken;

use super::choice::Meanings;
use super::entry::LostAttachment;
use super::listing::{Selection, Selector};
use super::scheduler::SourceAccess;
use super::shrink_guard::{GuardState, MissingEntry, Verdict};
use super::{RunGuard, SourceFault, Sources, private, shrink_guard};
use crate::control::command::PublishRefused;
use crate::fetch::Outbound;
use crate::fetch::backoff;
use crate::fetch::backoff::RunResult;
use crate::publish::listing::MarkChanges;
use crate::publish::{
    HINT_CLOCK, HINT_DISK, ImportScope, PublishError, PublishGuard, PublishedEntries, Publisher,
    UploadPolicy, Withdraw, is_marked, refuse_errors,
};
use crate::sandbox::{NOT_STARTED_HINT, on_thread};
use crate::tasks::blocking;

/// The most lost attachments that a source remembers, which is as many problems as are listed.
const LOST_ATTACHMENTS_MAX: usize = 100;

/// The report of a run, with its effects on uploaded files.
pub(super) type RunOutcome = Extended<SourceReport, ImportFiles>;

/// Why a run failed.
#[derive(Debug)]
struct RunFailure {
    error: SourceError,
    is_transient: bool,
    retry_after: Option<Duration>,
    /// Whether the node is stopping, in which case the failure is not recorded against the source.
    is_stopping: bool,
}

impl From<Unreadable> for RunFailure {
    fn from(error: Unreadable) -> Self {
        let Unreadable { message: reason, hint, line, may_pass: is_transient, retry_after, .. } =
            error;
        let hint = Some(hint).filter(|hint| !hint.is_empty());
        let error = SourceError { reason, hint, line, findings: Vec::new() };
        let retry_after = retry_after.map(Duration::from_secs);
        Self { error, is_transient, retry_after, is_stopping: false }
    }
}

impl From<PublishError> for RunFailure {
    fn from(error: PublishError) -> Self {
        let hint = match &error {
            PublishError::Refused(PublishRefused::Recovering { .. }) => {
                "wait until a peer that holds the catalogue is connected; `dela status` shows the \
                 progress"
            }
            PublishError::Refused(
                PublishRefused::TooMany { .. } | PublishRefused::TooMuch { .. },
            ) => "split the catalogue between several agencies, each with its own node",
            PublishError::Refused(PublishRefused::Clock(_)) => HINT_CLOCK,
            PublishError::Refused(PublishRefused::NoRoom) => HINT_DISK,
            PublishError::Faulty { .. } => {
                "fix the errors in the source, or accept them with `dela sources set SOURCE \
                 --lenient`"
            }
            PublishError::Import { .. } => "correct the inventory at the source's URL",
            PublishError::Dataset { hint, .. } => hint,
            _ => "see the node's log",
        }
        .to_owned();

        let reason = error.to_string();
        let is_stopping = matches!(error, PublishError::Stopped);
        let findings = match error {
            PublishError::Faulty { findings, .. } => findings,
            _ => Vec::new(),
        };
        Self {
            // Validation errors persist until someone fixes them.
            is_transient: findings.is_empty(),
            retry_after: None,
            is_stopping,
            error: SourceError { reason, hint: Some(hint), line: None, findings },
        }
    }
}

impl From<SourceFault> for RunFailure {
    fn from(fault: SourceFault) -> Self {
        let hint = match fault {
            SourceFault::Reader(_) => Some(NOT_STARTED_HINT.to_owned()),
            SourceFault::File(_) => Some("check that the disk is writable and not full".to_owned()),
            SourceFault::Cancelled => {
                Some("the node will harvest the source again on schedule".to_owned())
            }
            _ => None,
        };
        let error =
            SourceError { reason: fault.to_string(), hint, line: None, findings: Vec::new() };
        // A cancelled run must not be retried within minutes.
        let is_transient = !matches!(fault, SourceFault::Cancelled);
        let is_stopping = matches!(fault, SourceFault::Stopped);
        Self { error, is_transient, retry_after: None, is_stopping }
    }
}

/// The effects of a successful run on its source's state.
#[derive(Debug, Default)]
struct AppliedRun {
    outcome: Option<Outcome>,
    report: Option<ImportReport>,
    files: ImportFiles,
    left: u64,
    is_incomplete: bool,
    share: BTreeSet<EntityId>,
    memory: GuardState,
    waiting: Option<Waiting>,
    validators: Option<Validators>,
    /// The settings that it was made under, and what they led to.
    listing: Extended<ListingSettings, SourcePublishers>,
    /// Set if its new entries were left out, because they do not fit the quota.
    over_quota: Option<SourceError>,
    meanings: Meanings,
    lost_attachments: Vec<LostAttachment>,
}

/// A run in progress.
#[derive(Debug)]
pub(super) struct Attempt<'a> {
    pub(super) begun: RunGuard,
    pub(super) publisher: &'a Publisher,
    pub(super) own: AgencyId,
    pub(super) access: &'a SourceAccess,
    pub(super) outbound: &'a Outbound,
    /// Whether to report the changes without publishing them.
    pub(super) dry_run: bool,
    /// Whether to fetch the source unconditionally.
    pub(super) is_unconditional: bool,
    /// Whether this run withdraws vanished datasets that have uploaded files.
    pub(super) withdraw_files: bool,
    /// A random number, for the jitter of the next run's time.
    pub(super) jitter: u64,
}

impl Attempt<'_> {
    /// Runs the harvest and saves its result. A run that shutdown interrupts is not recorded
    /// against the source.
    pub(super) async fn complete(
        self,
        node_stop: &CancellationToken,
    ) -> Result<RunOutcome, SourceFault> {
        let started = std::time::Instant::now();
        self.begin().await?;
        let applied = self.attempt().await;
        if applied.is_err() && node_stop.is_cancelled() {
            self.restore_schedule();
            return Err(SourceFault::Stopped);
        }
        let took_ms = u64::try_from(started.elapsed().as_millis()).unwrap_or(u64::MAX);
        self.finish(applied, took_ms).await
    }

    /// Saves that the run is starting, since its input may crash the process.
    async fn begin(&self) -> Result<(), SourceFault> {
        if self.dry_run {
            return Ok(()); // A dry run is never retried automatically.
        }
        let sources = self.begun.sources.clone();
        let id = self.begun.entry.id.clone();
        let started_at = self.begun.started_at;
        let jitter = self.jitter;
        blocking(move || sources.record_start(&id, started_at, jitter)).await
    }

    /// Restores the source's schedule after shutdown has interrupted the run.
    fn restore_schedule(&self) {
        if self.dry_run {
            return;
        }
        let before = &self.begun.entry;
        let undone = self.begun.sources.update(&before.id, |entry| {
            entry.unended = before.unended;
            entry.next_run_at = before.next_run_at;
        });
        if let Err(error) = undone {
            tracing::debug!(
                source = before.id, %error,
                "could not restore a source's schedule; its next harvest is delayed"
            );
        }
    }

    async fn attempt(&self) -> Result<AppliedRun, RunFailure> {
        let entry = &self.begun.entry;
        // Nothing is fetched unless it can be published.
        self.publisher.refuse_while_recovering().map_err(PublishError::from)?;

        let known =
            if self.is_unconditional { None } else { entry.known(self.begun.started_at).cloned() };
        let place = Place::Address { address: entry.address.clone(), kind: entry.kind, known };
        let CheckOptions { profile, language } = CheckOptions::default();
        let check = entry.strict.then_some(profile);
        let task = self.publisher.task(place, language, check);
        let read = self.access.read(
            self.outbound,
            self.publisher.readers(),
            task,
            self.begun.stop.clone(),
        );

        match read.await?? {
            None => Ok(AppliedRun {
                outcome: Some(Outcome::NotModified),
                share: entry.share.clone(),
                listing: Extended { base: entry.listing.clone(), more: entry.publishers.clone() },
                validators: entry.validators.as_ref().map(|(validators, _)| validators.clone()),
                ..AppliedRun::default()
            }),
            Some(reading) => {
                // Staff cannot correct another organisation's entry.
                if !entry.is_listed() {
                    reading.account.require_all_entries()?;
                }
                Box::pin(self.publish_reading(self.with_private(reading).await?)).await
            }
        }
    }

    /// Adds the missing datasets that a CKAN site has made private to a reading of it.
    async fn with_private(&self, mut reading: Reading) -> Result<Reading, SourceFault> {
        if reading.account.report.format != Form::Ckan.name() {
            return Ok(reading);
        }

        let entry = &self.begun.entry;
        let mut accounted_for: BTreeSet<EntityId> = self.entries(&reading).into_keys().collect();
        accounted_for.extend(reading.account.private().chain(reading.account.unread()));
        let mut missing: Vec<EntityId> = entry.share.difference(&accounted_for).copied().collect();
        if missing.is_empty() {
            return Ok(reading);
        }

        // Entries that have just gone missing come first, since they have not been checked yet.
        missing.sort_by_key(|id| entry.memory.missing.contains_key(id));
        missing.truncate(private::CHECKED_MAX);

        let source = entry.address.clone();
        let publisher = self.publisher.clone();
        let stop = self.begun.stop.clone();
        let web = self.access.web(&source, self.outbound, private::TIMEOUT, stop);
        let checked = on_thread(move || {
            let with_iris: Vec<_> = missing
                .into_iter()
                .filter_map(|id| Some((id, publisher.dataset_iri(&id)?)))
                .collect();
            let present = reading.statements.iter().map(|statement| statement.iri.as_str());
            let refused = private::refused(&web, &source, &with_iris, present);
            reading.account.add_private(refused);
            reading
        });
        tokio::select! {
            reading = checked => reading.ok_or(SourceFault::Stopped),
            () = self.begun.stop.cancelled() => Err(SourceFault::Cancelled),
        }
    }

    /// Returns the entries of this source alone that it now marks as not public.
    fn private_entries(&self, reading: &Reading) -> BTreeSet<EntityId> {
        let entry = &self.begun.entry;
        let entries = self.entries(reading);
        let in_other_sources = self.publisher.shares().beside(&entry.id);
        let in_share = reading.account.private().filter(|id| entry.share.contains(id));
        in_share.filter(|id| !in_other_sources.contains(id) && !entries.contains_key(id)).collect()
    }

    /// Returns the published entries that the source still names, but that could not be read whole.
    fn unread(&self, reading: &Reading, held: &PublishedEntries) -> BTreeSet<EntityId> {
        let share = &self.begun.entry.share;
        reading
            .account
            .unread()
            .filter(|id| share.contains(id) && held.kind(id).is_some())
            .collect()
    }

    /// Applies only the marks of a harvest that is rejected, so that a validation error elsewhere
    /// cannot keep private data public.
    async fn apply_marks(
        &self,
        locked: &PublishGuard,
        held: Arc<PublishedEntries>,
        reading: &Reading,
    ) -> Result<(), PublishError> {
        let marked = reading.statements.iter().filter(|statement| is_marked(statement));
        let marked =
            Reading { statements: marked.cloned().collect(), account: reading.account.clone() };
        let scope = ImportScope {
            left: self.publisher.shares().before(&self.begun.entry.id),
            withdraw: Withdraw::These(self.private_entries(reading)),
            hold_new: true,
            uploads: UploadPolicy::Keep,
            language: CheckOptions::default().language,
        };
        let planned = locked.plan(held, Arc::new(marked), scope, self.dry_run).await?;
        locked.carry_out(planned).await.map(drop)
    }

    /// Applies the source's choice of publishers to a reading. The settings are read under the
    /// publishing lock, so that a publisher which was taken out during the run does not return.
    async fn select(
        &self,
        reading: Arc<Reading>,
        held: Arc<PublishedEntries>,
    ) -> Result<(Arc<Reading>, Selection, ListingSettings), PublishError> {
        let entry = self.begun.entry.clone();
        let settings = self.begun.sources.listing(&entry.id).base;
        let meanings = self.begun.sources.meanings(&entry.id);
        let excluded_elsewhere = self.begun.sources.excluded_elsewhere(&entry.id);
        let unread = self.unread(&reading, &held);
        self.publisher
            .blocking(move |publisher| {
                let mut reading = Arc::unwrap_or_clone(reading);
                // The earlier version of an entry is better than a part of it, unless that closes it.
                let own = publisher.index().own();
                reading.statements.retain(|statement| {
                    !unread.contains(&statement.entity(&own)) || is_marked(statement)
                });

                let selector = Selector {
                    publisher,
                    address: &entry.address,
                    settings: &settings,
                    share: &entry.share,
                    unread: &unread,
                    meanings: &meanings,
                    held: &held,
                };
                let mut selection = selector.select(&mut reading.statements)?;
                selection.publishers.undescribed = unread.len() as u64;
                if let Some(counts) = &mut selection.publishers.listing {
                    // A name that another source excludes is no mistake in a source that lacks it.
                    let is_selected = |name: &String| {
                        settings.publishers.iter().flatten().any(|selected| selected == name)
                    };
                    counts
                        .unmatched
                        .retain(|name| is_selected(name) || !excluded_elsewhere.contains(name));
                }
                Ok((Arc::new(reading), selection, settings))
            })
            .await
    }

    /// Returns an error if the new listed entries do not fit the agency's quota of records.
    fn check_quota(&self, marks: &MarkChanges, held: &PublishedEntries) -> Option<SourceError> {
        let new_entries = marks.listed.iter().filter(|(entry, _)| held.kind(entry).is_none());
        let publishers: BTreeSet<_> =
            new_entries.clone().map(|(_, (publisher, _))| &publisher.origin).collect();
        // The marks take records too: one for each publisher, up to a limit.
        let mark_records = publishers.len().min(usize::from(u8::MAX));
        let needed = (new_entries.count() + mark_records) as u64;
        let (room, quota) = self.publisher.listing_quota();
        (needed > room).then(|| SourceError {
            reason: format!(
                "the new entries were not listed: they need {needed} records, but the agency's \
                 quota of {quota} has room for {room} more listed ones"
            ),
            hint: Some(
                "list fewer publishers, with `dela sources set SOURCE --publisher NAME` or `--exclude \
                 NAME`, or ask the council to raise the quota"
                    .to_owned(),
            ),
            line: None,
            findings: Vec::new(),
        })
    }

    async fn publish_reading(&self, reading: Reading) -> Result<AppliedRun, RunFailure> {
        let validators = reading.account.validators.clone();
        let locked = self.publisher.lock_for_publishing().await?;
        let held = Arc::new(locked.published_entries().await?);
        let options = CheckOptions::default();
        let reading = self.publisher.merge_inventory(Arc::new(reading), options).await?;
        let (reading, mut selection, settings) = self.select(reading, Arc::clone(&held)).await?;
        if let Err(errors) = refuse_errors(reading.account.findings(), options.profile) {
            self.apply_marks(&locked, held, &reading).await?;
            return Err(errors.into());
        }

        // Decide what is withdrawn, and whether new entries are held back.
        let mut marks = core::mem::take(&mut selection.marks);
        let entries = self.named_entries(&reading, &held);
        let is_incomplete = reading.account.is_incomplete();
        let over_quota = self.check_quota(&marks, &held);
        let mut verdict =
            self.judge_harvest(&held, &reading, &entries, &mut selection, over_quota.is_some());
        let hold_new = verdict.hold_new || over_quota.is_some();

        // Plan the publication. An entry that an older source has is left to that source.
        let of_older_sources = self.publisher.shares().before(&self.begun.entry.id);
        let is_published_after = |entity: &EntityId| !hold_new || held.kind(entity).is_some();
        let mut share: BTreeSet<_> = entries.into_keys().filter(is_published_after).collect();
        marks
            .listed
            .retain(|entity, _| share.contains(entity) && !of_older_sources.contains(entity));
        let withdraw = Withdraw::These(verdict.withdraw.clone());
        let scope = ImportScope {
            language: CheckOptions::default().language,
            left: of_older_sources,
            withdraw,
            hold_new,
            uploads: self.upload_policy(),
        };
        let mut planned = locked.plan(held.clone(), reading.clone(), scope, self.dry_run).await?;
        // A listing that stays published, as for its uploaded files, keeps its mark.
        let withdrawn: BTreeSet<_> =
            planned.statements.iter().map(|statement| statement.entity(&self.own)).collect();
        marks.yielded.retain(|entity, _| held.kind(entity).is_none() || withdrawn.contains(entity));
        planned.marks = marks;
        let moved_attachments = selection.moved_attachments();
        planned.statements.extend(moved_attachments.iter().map(Attachment::statement));
        let lost_attachments = self.describe_lost(&selection, &verdict, &withdrawn).await?;

        // The share is saved before the publication, so that every entry has a source after a crash.
        self.remember_missing(&mut verdict, &planned.files);
        share.extend(verdict.memory.missing.keys());
        if is_incomplete {
            share.extend(&self.begun.entry.share);
        }
        self.write_ahead(&share).await?;

        let left = planned.left;
        let held_back = planned.held_back;
        let Extended { base: report, more: files } = locked.carry_out(planned).await?;
        drop(locked);
        self.map_files(&moved_attachments).await?;

        let waiting = verdict.waiting.map(|waiting| Waiting { held_back, ..waiting });
        Ok(AppliedRun {
            outcome: Some(if over_quota.is_some() { Outcome::Failed } else { Outcome::TakenIn }),
            report: Some(report),
            files,
            left,
            is_incomplete,
            share,
            // While entries are missing, the next request must be unconditional.
            validators: (waiting.is_none() && over_quota.is_none()).then_some(validators),
            memory: verdict.memory,
            waiting,
            listing: Extended { base: settings, more: selection.publishers },
            over_quota,
            meanings: selection.meanings,
            lost_attachments,
        })
    }

    fn upload_policy(&self) -> UploadPolicy {
        UploadPolicy::from_flag(self.withdraw_files || self.begun.entry.withdraw_files)
    }

    /// Judges a harvest. A dataset with a new IRI gets no grace period under its old one, since it would
    /// be there twice. It moves only if the harvest is complete, and new entries can be published.
    fn judge_harvest(
        &self,
        held: &PublishedEntries,
        reading: &Reading,
        entries: &BTreeMap<EntityId, RecordKind>,
        selection: &mut Selection,
        is_over_quota: bool,
    ) -> Verdict {
        if reading.account.is_incomplete() {
            selection.moved.clear();
            return self.postpone(entries);
        }

        let verdict = self.judge(held, reading, &selection.dropped);
        if verdict.hold_new || is_over_quota || selection.moved.is_empty() {
            selection.moved.clear();
            return verdict;
        }
        // A moved dataset is withdrawn under its old IRI at once, so that it is not there twice.
        selection.dropped.extend(selection.moved.keys());
        self.judge(held, reading, &selection.dropped)
    }

    /// Makes the entries that stay for their files due at every run, without raising suspicion.
    fn remember_missing(&self, verdict: &mut Verdict, files: &ImportFiles) {
        for kept in &files.kept_for_files {
            let due = MissingEntry { since: self.begun.started_at, answers: 1, agreed: true };
            verdict.memory.missing.insert(kept.id, due);
        }
    }

    async fn map_files(&self, attachments: &[Attachment]) -> Result<(), PublishError> {
        if !self.dry_run {
            for attachment in attachments {
                Box::pin(self.publisher.map_files(attachment)).await?;
            }
        }
        Ok(())
    }

    /// Describes the attached datasets that are about to be withdrawn because the source has lost them.
    async fn describe_lost(
        &self,
        selection: &Selection,
        verdict: &Verdict,
        withdrawn: &BTreeSet<EntityId>,
    ) -> Result<Vec<LostAttachment>, PublishError> {
        let is_lost = |id: &EntityId| {
            verdict.withdraw.contains(id)
                && withdrawn.contains(id)
                && !selection.dropped.contains(id)
        };
        let ids: Vec<EntityId> = selection.attachments.keys().copied().filter(is_lost).collect();
        let describe = move |publisher: &Publisher| {
            let marks = publisher.index().own_marks()?;
            let lost = ids.into_iter().map(|dataset| LostAttachment {
                dataset,
                title: publisher.dataset_title(dataset),
                publisher: marks.publisher(&dataset).map(|listed| listed.top().0.to_owned()),
                lost_at: now(),
            });
            Ok(lost.collect())
        };
        self.publisher.blocking(describe).await
    }

    fn entries(&self, reading: &Reading) -> BTreeMap<EntityId, RecordKind> {
        let entries = reading.statements.iter();
        entries.map(|entry| (entry.entity(&self.own), entry.kind)).collect()
    }

    /// Like [`Self::entries`], with those that the source only names. They are never missing.
    fn named_entries(
        &self,
        reading: &Reading,
        held: &PublishedEntries,
    ) -> BTreeMap<EntityId, RecordKind> {
        let unread = self.unread(reading, held).into_iter();
        let mut entries = self.entries(reading);
        entries.extend(unread.filter_map(|id| Some((id, held.kind(&id)?))));
        entries
    }

    /// Returns the verdict on an incomplete harvest, which is no evidence that an entry is gone.
    fn postpone(&self, entries: &BTreeMap<EntityId, RecordKind>) -> Verdict {
        let entry = &self.begun.entry;
        tracing::warn!(source = entry.id, "a harvest lacks some records, so nothing is withdrawn");
        let mut memory = entry.memory.clone();
        memory.missing.retain(|entity, _| !entries.contains_key(entity));
        let waiting = if memory.missing.is_empty() { None } else { entry.waiting.clone() };
        Verdict { memory, waiting, ..Verdict::default() }
    }

    /// Withdraws the entries that are marked as not public or are left out on purpose, and leaves the
    /// missing ones to the guard.
    fn judge(
        &self,
        held: &PublishedEntries,
        reading: &Reading,
        dropped: &BTreeSet<EntityId>,
    ) -> Verdict {
        let entry = &self.begun.entry;
        let entries = &self.named_entries(reading, held);
        let mut withdrawn_at_once = self.private_entries(reading);
        // An entry that another source also manages is left to that source.
        let in_other_sources = self.publisher.shares().beside(&entry.id);
        withdrawn_at_once.extend(
            entry.share.intersection(dropped).filter(|entity| !in_other_sources.contains(entity)),
        );

        let own_published: BTreeMap<EntityId, RecordKind> = entry
            .share
            .iter()
            .filter(|entity| {
                !in_other_sources.contains(entity) && !withdrawn_at_once.contains(entity)
            })
            .filter_map(|entity| Some((*entity, held.kind(entity)?)))
            .collect();
        let new_entries = entries
            .iter()
            .filter(|(entity, kind)| **kind == RecordKind::Dataset && held.kind(entity).is_none());
        let new_datasets = new_entries.count() as u64;

        let harvested =
            shrink_guard::HarvestedEntries { kept: &own_published, entries, new_datasets };
        let time = self.publisher.time_bounds(self.begun.started_at);
        let grace = entry.grace();
        let mut verdict = shrink_guard::judge_between(
            &harvested,
            &entry.memory,
            grace,
            time.earliest,
            time.latest,
        );
        verdict.withdraw.extend(withdrawn_at_once);
        verdict
    }

    /// Saves the entries that the source is about to own, in addition to its current ones.
    async fn write_ahead(&self, share: &BTreeSet<EntityId>) -> Result<(), RunFailure> {
        if self.dry_run || share.is_subset(&self.begun.entry.share) {
            return Ok(());
        }
        let more = share.clone();
        let id = self.begun.entry.id.clone();
        let sources = self.begun.sources.clone();
        blocking(move || sources.update(&id, |entry| entry.share.extend(more))).await?;
        Ok(())
    }

    async fn finish(
        self,
        applied: Result<AppliedRun, RunFailure>,
        took_ms: u64,
    ) -> Result<RunOutcome, SourceFault> {
        let (applied, failure) = match applied {
            Ok(applied) => (applied, None),
            Err(failure) if failure.is_stopping => {
                self.restore_schedule();
                return Err(SourceFault::Stopped);
            }
            Err(failure) => (AppliedRun::default(), Some(failure)),
        };

        let import_report = applied.report.as_ref();
        let count = |field: fn(&ImportReport) -> u64| import_report.map_or(0, field);
        let run = SourceRun {
            started_at: self.begun.started_at,
            took_ms,
            outcome: applied.outcome.unwrap_or(Outcome::Failed),
            created: count(|report| report.created),
            changed: count(|report| report.changed),
            withdrawn: count(|report| report.withdrawn),
            unchanged: count(|report| report.unchanged),
            left: applied.left,
            error: failure
                .as_ref()
                .map(|failure| failure.error.clone())
                .or(applied.over_quota.clone()),
        };

        let report = applied.report.clone();
        let files = applied.files.clone();
        let id = self.begun.entry.id.clone();
        let sources = self.begun.sources.clone();
        if self.dry_run {
            let mut source = sources.source(&id)?;
            source.waiting = applied.waiting;
            return Ok(Extended { base: SourceReport { run, report, source }, more: files });
        }

        log_run(&id, &run, applied.waiting.as_ref());
        let jitter = self.jitter;
        let run_for_history = run.clone();
        blocking(move || save_result(&sources, &id, run_for_history, applied, failure, jitter))
            .await?;

        let sources = self.begun.sources.clone();
        let id = self.begun.entry.id.clone();
        // The run must have ended before the source's state is read for the report.
        drop(self);
        Ok(Extended {
            base: SourceReport { run, report, source: sources.source(&id)? },
            more: files,
        })
    }
}

/// Saves the result of a run, and schedules the next one.
fn save_result(
    sources: &Sources,
    id: &str,
    run: SourceRun,
    applied: AppliedRun,
    failure: Option<RunFailure>,
    jitter: u64,
) -> Result<(), SourceFault> {
    let now = now();
    sources.update(id, move |entry| {
        entry.attempted_at = Some(run.started_at);
        entry.unended = 0;
        // If the listing settings changed during the run, the harvest is repeated with the new
        // ones.
        let is_outdated = failure.is_none() && applied.listing.base != entry.listing;
        let result = if let Some(failure) = failure {
            entry.failures = entry.failures.saturating_add(1);
            entry.error = Some(failure.error);
            let is_transient = failure.is_transient;
            let retry_after = failure.retry_after;
            RunResult::Failure { failures: entry.failures, is_transient, retry_after }
        } else {
            entry.failures = 0;
            entry.error.clone_from(&applied.over_quota);
            entry.succeeded_at = Some(now);
            apply_run(entry, applied, &run);
            RunResult::Success
        };

        entry.next_run_at = backoff::next(now, entry.every(), result, jitter);
        if is_outdated {
            entry.repeat_harvest(now);
        }
        entry.remember(run);
    })?;
    Ok(())
}

/// Updates a source's state with the results of a successful run.
fn apply_run(entry: &mut super::entry::SourceEntry, applied: AppliedRun, run: &SourceRun) {
    if run.outcome == Outcome::NotModified {
        return;
    }
    entry.share = applied.share;
    entry.lost_attachments.splice(..0, applied.lost_attachments);
    entry.lost_attachments.retain(|lost| !entry.share.contains(&lost.dataset));
    entry.lost_attachments.truncate(LOST_ATTACHMENTS_MAX);

    // Someone may have excluded another name during the run.
    entry.meanings.extend(applied.meanings);
    let names = [&entry.listing.publishers, &entry.listing.excluded_publishers];
    entry.meanings.retain(|name, _| names.into_iter().flatten().any(|list| list.contains(name)));
    entry.publishers = applied.listing.more;
    entry.incomplete = applied.is_incomplete;

    let kept_for_files = applied.files.kept_for_files;
    for new in kept_for_files
        .iter()
        .filter(|kept_for_files| !entry.kept_for_files.contains(kept_for_files))
    {
        tracing::warn!(
            source = entry.id, dataset = %new.id, title = new.title,
            "a dataset disappeared from its source but is kept, because it has uploaded files"
        );
    }
    entry.kept_for_files = kept_for_files;

    // Someone may have accepted earlier withdrawals during the run.
    let previously_missing = core::mem::take(&mut entry.memory.missing);
    entry.memory = applied.memory;
    for (id, missing) in &mut entry.memory.missing {
        missing.agreed |= previously_missing.get(id).is_some_and(|before| before.agreed);
    }

    entry.waiting = applied.waiting;
    entry.validators = applied
        .validators
        .filter(|validators| *validators != Validators::default())
        .map(|validators| (validators, run.started_at));
}

/// Logs the result of a run as one event.
fn log_run(id: &str, run: &SourceRun, waiting: Option<&Waiting>) {
    if let Some(error) = &run.error {
        let hint = error.hint.as_deref().unwrap_or_default();
        let message = if error.findings.is_empty() {
            "could not harvest a source"
        } else {
            "rejected a harvest because of validation errors"
        };
        tracing::warn!(source = id, reason = error.reason, hint, "{message}");
        return;
    }

    match waiting.filter(|waiting| waiting.suspicion.is_some()) {
        Some(waiting) => tracing::warn!(
            source = id,
            missing = waiting.records,
            held_back = waiting.held_back,
            "many records are missing from a source; run `dela sources accept` if this is \
             intended"
        ),
        None if run.created + run.changed + run.withdrawn > 0 => tracing::info!(
            source = id,
            created = run.created,
            changed = run.changed,
            withdrawn = run.withdrawn,
            "harvested a source"
        ),
        None => tracing::debug!(source = id, "a source has not changed"),
    }
}
