//! The second step to a signed edition: refuses, holds or signs a plan.
//!
//! Invariants:
//! - Nothing is signed before its bytes are durable.
//! - A dataset's description, its schemas and its editions are signed in one publication.
//! - The findings are determined again under the publishing lock, so no other upload evades them.
//! - The limit on editions never deletes the last edition that had no concern.

use std::collections::BTreeSet;

use dela_files::Condition;
use dela_os::clock::now;
use dela_protocol::api::{EditionReport, Extended, Finding, Severity, UploadNotices};
use dela_protocol::edition::{DataFile, Editions};
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::limits::EDITIONS_PER_FILE_MAX;
use dela_protocol::record::{Position, Statement};
use dela_tables::contract::Rule;

use super::{earlier_editions, file_warnings};
use crate::files::uploads::UploadId;
use crate::publish::grouping::{self, Arrival, Placed};
use crate::publish::review::concerns;
use crate::publish::storage::own_files::{FileIntent, hashes};
use crate::publish::{
    Concern, ConcernKind, EditionPlan, HeldEdition, PublishError, PublishGuard, Publisher,
    ReadFile, Submitter, UploadReport, blocking, earlier_with_findings, in_language,
};
use crate::query::DatasetName;

/// Why an edition or a description was not published.
#[derive(Debug, thiserror::Error)]
pub enum CommitError {
    /// It has findings that its submitter must override.
    #[error("{name} was not shared, because it may be wrong")]
    Refused {
        /// The name of the file.
        name: String,
        /// The findings.
        findings: Vec<Finding>,
    },
    /// Its redaction rules are lost or do not fit it. Nobody can override that.
    #[error("{name} cannot be redacted by its rules")]
    NotRedacted {
        /// The name of the file.
        name: String,
        /// The reasons.
        findings: Vec<Finding>,
    },
    /// It was stored for a person to decide on.
    #[error("{} is held for review, and the previous edition stays public", held.name)]
    Held {
        /// The held edition.
        held: Box<HeldEdition>,
        /// Its concerns.
        findings: Vec<Finding>,
    },
    /// No edition with this id waits for a decision.
    #[error("no edition with the id {0} is waiting for review")]
    NotPending(String),
    /// The target does not have the version that the write requires.
    #[error("the {0} has changed since it was read")]
    Changed(&'static str),
    /// The target exists, and the write requires that it does not.
    #[error("the {0} already exists")]
    Exists(&'static str),
    /// A new dataset has the title of another one.
    #[error("your dataset \"{title}\" was created with this title, and is described differently")]
    Taken {
        /// The id of the other dataset.
        id: EntityId,
        /// Its title.
        title: String,
    },
    /// Publishing failed.
    #[error(transparent)]
    Publish(#[from] PublishError),
}

impl From<CommitError> for PublishError {
    fn from(error: CommitError) -> Self {
        let findings = match error {
            CommitError::Publish(error) => return error,
            CommitError::Refused { ref findings, .. }
            | CommitError::NotRedacted { ref findings, .. }
            | CommitError::Held { ref findings, .. } => findings.as_slice(),
            CommitError::NotPending(_)
            | CommitError::Changed(_)
            | CommitError::Exists(_)
            | CommitError::Taken { .. } => &[],
        };
        let reasons: Vec<&str> = findings.iter().map(|one| one.message.as_str()).collect();
        Self::Dataset { message: error.to_string(), hint: reasons.join(" ") }
    }
}

/// The outcome for a plan that is not refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    /// It is signed.
    Publish,
    /// It waits for a person.
    Hold,
}

impl EditionPlan {
    /// Applies the rules for findings to the plan.
    pub fn verdict(&self) -> Result<Verdict, CommitError> {
        let options = &self.options;
        let language = self.options.language;
        let privacy = if self.is_submitted { self.file.contents.findings.as_slice() } else { &[] };
        if let Some(verdict) = self.redaction_verdict()? {
            return Ok(verdict);
        }
        let is_refused = match options.submitter {
            Submitter::Link | Submitter::Job => {
                let is_private = self.is_submitted && self.has_new_privacy_findings();
                let is_held = is_private || !self.comparison.concerns.is_empty();
                return Ok(if is_held { Verdict::Hold } else { Verdict::Publish });
            }
            _ if options.anyway => false,
            // A person answers all findings at once.
            Submitter::Person if !self.comparison.concerns.is_empty() => true,
            _ if !privacy.is_empty() => {
                return Err(PublishError::Sensitive { findings: privacy.to_vec(), language }.into());
            }
            _ => self.has(ConcernKind::FailedExport),
        };
        if let Some(count) = options.must_fit {
            self.file.demand_fit(count)?;
        }
        if is_refused {
            return Err(self.refusal());
        }
        let is_guarded = match options.submitter {
            Submitter::Program { is_guarded } => is_guarded || self.comparison.holds_uploads,
            _ => false,
        };
        let is_held = is_guarded && self.has(ConcernKind::SharpChange);
        // A hold would store the added rules, which would then count as applied to the public edition.
        let adds_rules = self.file.rules.is_changed && self.file.rules.hides_more();
        if is_held && adds_rules && self.comparison.public.is_some() {
            let reason = "the edition needs a review, so it cannot also add redaction rules";
            let hint = "nothing was changed; add the rules with `dela redact` and repeat the upload, \
                        or upload the file in the web UI";
            return Err(crate::publish::refused(reason, hint).into());
        }
        Ok(if is_held { Verdict::Hold } else { Verdict::Publish })
    }

    /// Stops a file that its redaction rules may not cover. A script cannot override that with a
    /// habitual `anyway`, unless it changes the rules in the same request.
    fn redaction_verdict(&self) -> Result<Option<Verdict>, CommitError> {
        let options = &self.options;
        let is_attended = self.file.rules.is_changed
            || matches!(options.submitter, Submitter::Person | Submitter::Reviewer);
        let keeps_numbers =
            self.file.rules.rewrites.is_some() && !self.file.contents.findings.is_empty();
        let is_doubtful = keeps_numbers || !self.redaction_doubts().is_empty();
        let is_stopped = if is_attended {
            is_doubtful && !options.anyway
        } else {
            let moves_cells = |concern: &Concern| {
                matches!(
                    concern.rule,
                    Some(Rule::NewColumns | Rule::Swaps | Rule::Damage | Rule::Encoding)
                )
            };
            is_doubtful
                || (self.file.redacted.is_some()
                    && self.comparison.concerns.iter().any(moves_cells))
        };
        let is_misfit = self.redaction_misfit().is_some();
        let is_failed_upload = self.content.is_failure() && !options.submitter.is_unattended();
        let may_be_held = self.is_submitted && !options.dry_run && !is_failed_upload;
        if !is_misfit && !is_stopped {
            Ok(None)
        } else if is_attended || (is_misfit && !may_be_held) {
            Err(self.refusal())
        } else {
            Ok(Some(Verdict::Hold))
        }
    }

    pub(crate) fn refusal(&self) -> CommitError {
        let name = self.file.name.clone();
        match self.redaction_misfit() {
            Some(_) => CommitError::NotRedacted { name, findings: self.errors() },
            None => CommitError::Refused { name, findings: self.errors() },
        }
    }

    fn all_concerns(&self) -> Vec<Concern> {
        let mut all = [concerns::privacy(&self.file.contents.findings), self.concerns()];
        // The reason for a hold comes first.
        if self.options.submitter.is_unattended() && !self.has_new_privacy_findings() {
            all.reverse();
        }
        all.concat()
    }

    fn errors(&self) -> Vec<Finding> {
        let error = |concern: &Concern| Finding {
            severity: Severity::Error,
            ..concern.finding(&self.file.name, self.options.language)
        };
        self.all_concerns().iter().map(error).collect()
    }

    /// Returns the warnings for the report of the edition.
    pub fn warnings(&self) -> Vec<Finding> {
        let language = self.options.language;
        // The warning about a partial table is among those of the file.
        let concerns =
            self.concerns().into_iter().filter(|concern| concern.kind != ConcernKind::PartialTable);
        let concerns = concerns.map(|concern| concern.finding(&self.file.name, language));
        let of_file = self.file.warnings(language).into_iter();
        of_file.chain(self.joining.warnings.clone()).chain(concerns).collect()
    }
}

impl Publisher {
    /// Signs a planned edition of a published dataset, unless its findings refuse or hold it.
    #[doc(hidden)]
    pub async fn commit(&self, plan: EditionPlan) -> Result<UploadReport, CommitError> {
        let dataset = plan.options.dataset;
        let dataset = dataset.ok_or_else(|| PublishError::NoFile(plan.file.name.clone()))?;
        let turn = self.turn().await?;
        let name = plan.file.replaces.as_ref().unwrap_or(&plan.file.name);
        turn.require(&plan.options.precondition, &DatasetName::Id(dataset), Some(name)).await?;
        let entry = turn.joined(dataset, plan.joining.iris.clone()).await?;
        let has_joined = entry.is_some() && !plan.options.dry_run;
        let (report, _) = Box::pin(turn.commit(entry, dataset, plan)).await?;
        drop(turn);
        if has_joined {
            self.wait_for_participants().await?;
        }
        Ok(report)
    }

    /// Returns the report for an upload that has already become a file's newest edition, so that a
    /// client can repeat a request whose response was lost.
    #[doc(hidden)]
    pub async fn shared_upload(
        &self,
        dataset: EntityId,
        name: String,
        upload: UploadId,
    ) -> Result<Option<EditionReport>, PublishError> {
        self.blocking(move |this| {
            let Some(hash) = this.uploads.shared_as(&upload)? else { return Ok(None) };
            let file = this.own_files.signed(&dataset)?.into_iter().find(|file| file.name == name);
            let newest = file.and_then(|file| file.editions.into_iter().next());
            let report =
                |edition| EditionReport { dataset, name, is_new: false, edition, no_table: None };
            Ok(newest.filter(|edition| edition.file == hash).map(report))
        })
        .await
    }
}

impl PublishGuard {
    /// Commits a plan together with `entry`, a new description of its dataset. Returns the report,
    /// and the position of the agency's catalogue.
    pub(crate) async fn commit(
        &self,
        entry: Option<Statement>,
        dataset: EntityId,
        mut plan: EditionPlan,
    ) -> Result<(UploadReport, Option<Position>), CommitError> {
        self.refuse_restricted(entry.as_ref(), dataset).await?;
        let plan = self.blocking(move |this| {
            *plan.comparison = this.review.compare_plan(&plan, Some(dataset))?;
            this.redactor.check_rules(dataset, &plan)?;
            Ok(plan)
        });
        let plan = plan.await?;
        let verdict = plan.verdict()?;
        let placed = self.place(dataset, &plan).await?;
        if verdict == Verdict::Hold && !plan.options.dry_run {
            let findings = plan.errors();
            let held = Box::new(self.hold(dataset, plan).await?);
            return Err(CommitError::Held { held, findings });
        }
        let report = self.report(dataset, &plan, &placed).await?;
        if plan.options.dry_run {
            return Ok((report, self.position().await?));
        }
        let contract = plan.next_contract();
        let EditionPlan { file, options, comparison, is_submitted, is_linked, .. } = plan;
        let name = file.name.clone();
        let former = file.replaces.clone();
        let hash = file.edition.file;
        let mut doubtful = comparison.doubtful;
        let is_seen = !matches!(options.submitter, Submitter::Program { .. }) && report.is_new;
        if let Some(doubtful) = doubtful.as_mut().filter(|_| is_seen) {
            doubtful.baseline = None;
        }
        let kept = doubtful.as_ref().map(|doubtful| doubtful.last_good);
        // The link checker records its own files.
        let is_accepted_link = is_linked && options.submitter != Submitter::Link;
        if is_accepted_link {
            let links = self.publisher.index.links().clone();
            let name = name.clone();
            let note = move || links.update_file(&dataset, &name, |link| link.will_share(hash));
            blocking(move || note().map_err(PublishError::Disk)).await?;
        }
        let others = entry.into_iter().chain(placed.statement).collect();
        let position = self.sign(others, dataset, file, kept).await?;
        let publisher = self.publisher.clone();
        let bytes = if is_accepted_link { publisher.bytes_of(dataset, &name).await? } else { 0 };
        let finish = move || {
            let files = publisher.own_files.signed(&dataset).map_err(std::io::Error::other)?;
            publisher.guards.update(&dataset, |guard| {
                guard.note_names(&files, &name, former.as_ref().filter(|_| is_seen));
                guard.doubtful.remove(former.as_ref().unwrap_or(&name));
                guard.doubtful.extend(doubtful.map(|doubtful| (name.clone(), doubtful)));
            })?;
            publisher.review.save_contract(dataset, &name, contract)?;
            former
                .iter()
                .try_for_each(|former| publisher.review.delete_contract(dataset, former))?;
            if is_accepted_link {
                let links = publisher.index.links();
                links.update_file(&dataset, &name, |entry| entry.accept(hash, bytes, now()))?;
                links.refresh();
            }
            if is_submitted { publisher.held.delete(&dataset, &name) } else { Ok(()) }
        };
        blocking(move || finish().map_err(PublishError::Disk)).await?;
        Ok((report, position))
    }

    /// Decides which multi-file table a planned file is a part of.
    async fn place(&self, dataset: EntityId, plan: &EditionPlan) -> Result<Placed, PublishError> {
        let mut editions = self.editions(dataset).await?;
        let files_before = editions.files.len();
        plan.file.enter(&mut editions)?;
        let arrival = Arrival {
            name: plan.file.name.clone(),
            replaces: plan.file.replaces.clone(),
            is_new_file: editions.files.len() > files_before,
            membership: plan.options.membership.clone(),
        };
        self.blocking(move |this| grouping::place(this, &editions, &arrival)).await
    }

    /// Describes the result of signing a plan.
    async fn report(
        &self,
        dataset: EntityId,
        plan: &EditionPlan,
        placed: &Placed,
    ) -> Result<UploadReport, PublishError> {
        let file = &plan.file;
        let language = plan.options.language;
        let mut editions = self.editions(dataset).await?;
        let is_new = file.enter(&mut editions)?;
        let hash = file.edition.file;
        let hides_more = file.rules.hides_more();
        let signed = editions.files.into_iter().find(|signed| signed.name == file.name);
        let checked = self.blocking(move |this| {
            let mut flagged = BTreeSet::new();
            if let Some(file) = signed {
                flagged.extend(earlier_with_findings(&this.files, &file));
                if hides_more {
                    flagged.extend(earlier_editions(&file));
                } else {
                    flagged.extend(this.redactor.less_redacted_editions(dataset, &file)?);
                }
            }
            Ok((this.files.condition(&hash) == Condition::Intact, Vec::from_iter(flagged)))
        });
        let (was_intact, editions_with_findings) = checked.await?;
        let mut more = UploadNotices::default();
        more.repaired = !(is_new || was_intact || plan.options.dry_run);
        more.warnings = plan.warnings();
        more.warnings.extend(file_warnings::like_files(&file.name, &placed.apart_from, language));
        more.part_of.clone_from(&placed.table);
        let remains = |one| file_warnings::earlier_findings(dataset, &file.name, one, language);
        more.warnings.extend(editions_with_findings.iter().map(remains));
        more.editions_with_findings = editions_with_findings;
        let no_table = file.contents.refusal.as_ref();
        let no_table = no_table.map(|refusal| in_language(&refusal.message, language));
        let name = file.name.clone();
        let edition = file.edition.clone();
        Ok(Extended { base: EditionReport { dataset, name, is_new, edition, no_table }, more })
    }

    async fn hold(
        &self,
        dataset: EntityId,
        plan: EditionPlan,
    ) -> Result<HeldEdition, PublishError> {
        let concerns = plan.all_concerns();
        let EditionPlan { file, options, joining, is_linked, comparison, .. } = plan;
        let mut held = HeldEdition {
            dataset,
            name: file.name.clone(),
            edition: file.submitted().file,
            bytes: file.submitted().bytes,
            media_type: file.edition.media_type.clone(),
            replaces: file.replaces.clone(),
            is_original: file.redacted.is_some(),
            series: options.series,
            membership: options.membership,
            is_linked,
            is_stored: true,
            concerns,
            review: comparison.review,
            since: file.edition.issued_at,
            known_editions: Vec::new(),
            known_removal: Some(self.publisher.own_files.latest_removal()),
            is_paged: options.is_paged,
            schemas: options.file.schemas,
            declared: options.declared,
            conforms_to: joining.iris,
        };
        let rules = file.rules.clone();
        let upload = file.into_submitted().draft;
        self.blocking(move |this| {
            if rules.is_changed {
                this.redactor.save_rules(dataset, &held.name, &rules.after)?;
            }
            held.known_editions = this.review.shared_editions(&held)?;
            let held = this.held.hold(held, upload.path())?;
            upload.forget();
            Ok(held)
        })
        .await
    }

    /// Stores a file and signs it, after `others`. The edition `kept` outlasts the limit on editions.
    async fn sign(
        &self,
        others: Vec<Statement>,
        dataset: EntityId,
        file: ReadFile,
        kept: Option<FileId>,
    ) -> Result<Option<Position>, PublishError> {
        let signed = self.editions(dataset).await?;
        let mut editions = signed.clone();
        file.enter(&mut editions)?;
        limit_editions(&mut editions, &signed, &file, kept);
        let expired: BTreeSet<FileId> = &hashes(&signed.files) - &hashes(&editions.files);
        if let Some(dropped) = dropped_editions(&signed, &editions, &file) {
            self.blocking(move |this| Ok(this.storage.note_expired(dataset, &dropped)?)).await?;
        }
        let uploaded = Some(file.edition.file).filter(|_| file.is_uploaded);
        let intent = FileIntent { released: expired, uploaded };
        let schemas = self.schemas_statement(&editions, core::slice::from_ref(&file)).await?;
        // The rules come before the edition, which would otherwise show them as lost.
        let name = file.name.clone();
        let rules = file.rules.after.clone();
        self.blocking(move |this| this.redactor.save_rules(dataset, &name, &rules)).await?;
        // Stored even if nothing is signed: the bytes on the disk may be lost or damaged.
        let upload = self.store(file).await?;
        let editions = (editions != signed).then(|| editions.statement());
        // The schemas come first, so that no node reads the new edition without them.
        let statements: Vec<_> = others.into_iter().chain(schemas).chain(editions).collect();
        let position = if statements.is_empty() {
            let tidy = move |Publisher { own_files, .. }: &Publisher| {
                own_files.delete_unused(&own_files.update(&dataset, &intent)?)
            };
            self.blocking(tidy).await?;
            self.position().await?
        } else {
            Some(self.send_with(statements, intent).await?.position)
        };
        upload.forget();
        self.blocking(move |this| this.own_files.drop_recovered(&dataset)).await?;
        Ok(position)
    }
}

/// Returns a file with only the editions that it has lost to a new one, if there are any.
fn dropped_editions(before: &Editions, after: &Editions, file: &ReadFile) -> Option<DataFile> {
    let former_name = file.replaces.as_ref().unwrap_or(&file.name);
    let mut dropped = before.files.iter().find(|listed| listed.name == *former_name)?.clone();
    let kept = &after.files.iter().find(|listed| listed.name == file.name)?.editions;
    dropped.editions.retain(|old| kept.iter().all(|edition| edition.file != old.file));
    (!dropped.editions.is_empty()).then_some(dropped)
}

/// Drops the oldest editions of a file that exceed its limit, except the edition `kept`.
fn limit_editions(
    editions: &mut Editions,
    before: &Editions,
    file: &ReadFile,
    kept: Option<FileId>,
) {
    let Some(entered) = editions.files.iter_mut().find(|one| one.name == file.name) else { return };
    entered.editions.truncate(file.editions_max);
    let mut earlier = before.files.iter().flat_map(|one| &one.editions);
    if let Some(kept) = earlier.find(|edition| Some(edition.file) == kept)
        && entered.editions.iter().all(|edition| edition.file != kept.file)
    {
        entered.editions.truncate(EDITIONS_PER_FILE_MAX - 1);
        entered
            .editions
            .push(dela_protocol::edition::Edition { tables: Vec::new(), ..kept.clone() });
    }
}
