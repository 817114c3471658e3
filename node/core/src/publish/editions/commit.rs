//! The second step to a signed edition: refuses, holds or signs a plan.
//!
//! [`PublishGuard::commit`] has the whole path. `prepare` has read, redacted and checked the file.
//!
//! Invariants:
//! - Nothing is signed before its bytes are durable.
//! - A dataset's description, its schemas and its editions are signed in one publication.
//! - The findings are determined again under the publishing lock, so no other upload evades them.
//! - The limit on editions never deletes the last edition that had no concern.

use std::collections::BTreeSet;

use dela_files::Condition;
use dela_os::clock::now;
use dela_protocol::api::{EditionReport, Extended, Finding, UploadNotices};
use dela_protocol::edition::{DataFile, Editions};
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::limits::EDITIONS_PER_FILE_MAX;
use dela_protocol::record::{Position, Statement};

use super::file_warnings;
use crate::files::uploads::UploadId;
use crate::publish::grouping::{self, Arrival, Placed};
use crate::publish::review::contracts::PublishedFile;
use crate::publish::storage::own_files::{FileIntent, hashes};
use crate::publish::{
    EditionPlan, HeldEdition, PublishError, PublishGuard, Publisher, ReadFile, Submitter,
    UploadReport, Verdict, blocking, earlier_with_findings, in_language,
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

impl Publisher {
    /// Signs a planned edition of a published dataset, unless its findings refuse or hold it.
    #[doc(hidden)]
    pub async fn commit(&self, plan: EditionPlan) -> Result<UploadReport, CommitError> {
        let dataset = plan.options.dataset;
        let dataset = dataset.ok_or_else(|| PublishError::NoFile(plan.file.name.clone()))?;
        let locked = self.lock_for_publishing().await?;
        let name = plan.file.replaces.as_ref().unwrap_or(&plan.file.name);
        locked.require(&plan.options.precondition, &DatasetName::Id(dataset), Some(name)).await?;
        let entry = locked.joined(dataset, plan.joining.iris.clone()).await?;
        let has_joined = !plan.joining.iris.is_empty() && !plan.options.dry_run;
        let (report, _) = Box::pin(locked.commit(entry, dataset, plan)).await?;
        drop(locked);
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
        if entry.is_none()
            && let Some(edition) = self.missing_earlier(dataset, &plan).await?
        {
            let report = Box::pin(self.repair_earlier(dataset, edition, plan)).await?;
            return Ok((report, self.position().await?));
        }
        let plan = self.blocking(move |this| {
            // The dataset may have been marked since the plan was made.
            let is_link = plan.options.submitter.is_link();
            if !is_link && (plan.is_submitted || plan.options.redaction.is_some()) {
                this.refuse_listed(&dataset)?;
            }
            plan.check(&this.review, Some(dataset))?;
            this.redactor.check_rules(dataset, &plan)?;
            Ok((this.attachment_after(dataset, &plan)?, plan))
        });
        let (attachment, plan) = plan.await?;
        let verdict = plan.verdict()?;
        let placed = self.place(dataset, &plan).await?;

        if verdict == Verdict::Hold && !plan.options.dry_run {
            let findings = plan.errors();
            let held = Box::new(self.hold(dataset, plan).await?);
            return Err(CommitError::Held { held, findings });
        }

        let (report, superseded) = self.report(dataset, &plan, &placed).await?;
        if plan.options.dry_run {
            return Ok((report, self.position().await?));
        }
        let others = entry.into_iter().chain(attachment).chain(placed.statement).collect();
        let position = Box::pin(self.publish(others, dataset, plan, superseded)).await?;
        Ok((report, position))
    }

    /// Signs a plan after `others`, and updates the unsigned state of its file. The `superseded`
    /// editions move to the trash.
    async fn publish(
        &self,
        others: Vec<Statement>,
        dataset: EntityId,
        plan: EditionPlan,
        superseded: BTreeSet<FileId>,
    ) -> Result<Option<Position>, PublishError> {
        let is_script = matches!(plan.options.submitter, Submitter::Program { .. });
        let is_seen = !is_script && !plan.history.is_same_as(&plan.file.edition);
        let mut doubtful = plan.next_doubtful();
        if let Some(doubtful) = &mut doubtful {
            doubtful.is_private |= superseded.contains(&doubtful.last_good);
            // A script's change keeps its baseline until somebody reviews it.
            if is_seen {
                doubtful.baseline = None;
            }
        }
        let published = PublishedFile {
            dataset,
            name: plan.file.name.clone(),
            former_name: plan.file.replaces.clone(),
            is_seen,
            is_submitted: plan.is_submitted,
            contract: plan.next_contract(),
            doubtful,
        };

        // The link checker records its own files.
        let hash = plan.file.edition.file;
        let is_accepted_link = plan.is_linked && !plan.options.submitter.is_link();
        let links = self.publisher.index.links().clone();
        let name = published.name.clone();
        if is_accepted_link {
            let links = links.clone();
            let name = name.clone();
            blocking(move || Ok(links.update_file(&dataset, &name, |link| link.will_share(hash))?))
                .await?;
        }

        let kept = published.doubtful.as_ref().map(|doubtful| doubtful.last_good);
        let position = self.sign(others, dataset, plan.file, kept, superseded).await?;
        self.blocking(move |this| this.review.record(&published)).await?;

        if is_accepted_link {
            let bytes = self.publisher.bytes_of(dataset, &name).await?;
            blocking(move || {
                links.update_file(&dataset, &name, |entry| entry.accept(hash, bytes, now()))?;
                links.refresh();
                Ok(())
            })
            .await?;
        }
        Ok(position)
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

    /// Describes the result of signing a plan. Also returns the earlier editions that would show what
    /// it hides.
    async fn report(
        &self,
        dataset: EntityId,
        plan: &EditionPlan,
        placed: &Placed,
    ) -> Result<(UploadReport, BTreeSet<FileId>), PublishError> {
        let file = &plan.file;
        let language = plan.options.language;
        let mut editions = self.editions(dataset).await?;
        let is_new = file.enter(&mut editions)?;

        let hash = file.edition.file;
        let former = file.replaces.clone().unwrap_or_else(|| file.name.clone());
        // Without a schema, nothing shows that the new edition is redacted.
        let schema = is_new.then(|| file.contents.schema.clone().unwrap_or_default());
        let listed = editions.files.into_iter().find(|listed| listed.name == file.name);
        let listed = listed.ok_or_else(|| PublishError::NoFile(file.name.clone()))?;
        let checked = self.blocking(move |this| {
            let superseded = this.redactor.revealing_after(dataset, &former, &listed, schema)?;
            let mut flagged = earlier_with_findings(&this.files, &listed);
            flagged.retain(|edition| !superseded.contains(edition));
            Ok((this.files.condition(&hash) == Condition::Intact, flagged, superseded))
        });
        let (was_intact, editions_with_findings, superseded) = checked.await?;

        let mut more = UploadNotices::default();
        more.repaired = !(is_new || was_intact || plan.options.dry_run);
        more.warnings = plan.warnings();
        more.warnings.extend(file_warnings::like_files(&file.name, &placed.apart_from, language));
        more.part_of.clone_from(&placed.table);
        let remains = |one| file_warnings::earlier_findings(dataset, &file.name, one, language);
        more.warnings.extend(editions_with_findings.iter().map(remains));
        more.editions_with_findings = editions_with_findings;
        more.warnings.extend(file_warnings::superseded(&file.name, superseded.len(), language));

        let no_table = file.contents.refusal.as_ref();
        let no_table = no_table.map(|refusal| in_language(&refusal.message, language));
        let name = file.name.clone();
        let edition = file.edition.clone();
        let base = EditionReport { dataset, name, is_new, edition, no_table };
        Ok((Extended { base, more }, superseded))
    }

    async fn hold(
        &self,
        dataset: EntityId,
        plan: EditionPlan,
    ) -> Result<HeldEdition, PublishError> {
        let concerns = plan.all_concerns();
        let EditionPlan { file, options, joining, is_linked, interruption, .. } = plan;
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
            review: interruption,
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
                this.redactor.save_rules(dataset, &[(&held.name, &rules.after)])?;
            }
            held.known_editions = this.review.shared_editions(&held)?;
            let held = this.held.hold(held, upload.path())?;
            upload.forget();
            Ok(held)
        })
        .await
    }

    /// Takes earlier editions off a file's list, once the trash has them.
    async fn supersede(
        &self,
        editions: &mut Editions,
        file: &mut ReadFile,
        signed: &Editions,
        superseded: BTreeSet<FileId>,
        kept: Option<FileId>,
    ) -> Result<(), PublishError> {
        for listed in editions.files.iter_mut().filter(|listed| listed.name == file.name) {
            listed.editions.retain(|edition| !superseded.contains(&edition.file));
        }
        // Even the number of rows that have left may be confidential.
        if let Some(schema) = &mut file.contents.schema {
            schema.changes.take_if(|changes| superseded.contains(&changes.since));
        }

        let former = file.replaces.as_ref().unwrap_or(&file.name);
        let before = signed.files.iter().filter(|listed| listed.name == *former);
        let mut private: Vec<_> = before.flat_map(|listed| listed.editions.clone()).collect();
        private.retain(|edition| superseded.contains(&edition.file));
        let private = DataFile { name: file.name.clone(), editions: private };
        let dataset = signed.dataset;
        self.blocking(move |this| this.own_files.trash_superseded(dataset, &private, kept)).await
    }

    /// Stores a file and signs it, after `others`. The edition `kept` outlasts the limit on editions.
    async fn sign(
        &self,
        others: Vec<Statement>,
        dataset: EntityId,
        mut file: ReadFile,
        kept: Option<FileId>,
        superseded: BTreeSet<FileId>,
    ) -> Result<Option<Position>, PublishError> {
        let signed = self.editions(dataset).await?;
        let mut editions = signed.clone();
        file.enter(&mut editions)?;
        limit_editions(&mut editions, &signed, &file, kept);
        if !superseded.is_empty() {
            self.supersede(&mut editions, &mut file, &signed, superseded, kept).await?;
        }

        let expired: BTreeSet<FileId> = &hashes(&signed.files) - &hashes(&editions.files);
        if let Some(dropped) = dropped_editions(&signed, &editions, &file) {
            self.blocking(move |this| Ok(this.storage.note_expired(dataset, &dropped)?)).await?;
        }
        let uploaded = file.is_uploaded.then_some(file.edition.file);
        let intent = FileIntent { released: expired, uploaded };
        let schemas = self.schemas_statement(&editions, core::slice::from_ref(&file)).await?;

        // The rules come before the edition, which would otherwise show them as lost.
        let name = file.name.clone();
        let rules = file.rules.after.clone();
        self.blocking(move |this| this.redactor.save_rules(dataset, &[(&name, &rules)])).await?;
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
