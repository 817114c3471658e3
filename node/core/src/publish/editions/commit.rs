//! The second step to a signed edition: refuses, holds or signs a plan.
//!
//! [`PublishGuard::commit`] has the whole path. `prepare` has read, redacted and checked the file.
//!
//! Invariants:
//! - A dataset's description, its schemas and its editions are signed in one publication.
//! - The findings are determined again under the publishing lock, so no other upload evades them.

use std::collections::BTreeSet;

use dela_dataset::Refusal;
use dela_files::Condition;
use dela_os::clock::now;
use dela_protocol::api::{EditionReport, Extended, Finding, UploadNotices};
use dela_protocol::edition::Editions;
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::record::{Position, Statement};

use super::closed_periods::{Closings, HeldPeriod};
use super::file_warnings;
use crate::files::uploads::UploadId;
use crate::publish::grouping::{self, Placed};
use crate::publish::state::{Change, list_files};
use crate::publish::{
    DatasetState, EditionPlan, HeldEdition, PublishError, PublishGuard, Publisher, UploadReport,
    Verdict, earlier_with_findings, in_language, refused,
};
use crate::query::DatasetName;
use crate::query::calendar::period_label;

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
        let reasons: Vec<&str> = findings.iter().map(|finding| finding.message.as_str()).collect();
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

        let description = locked.joining_statement(dataset, plan.joining.iris.clone()).await?;
        let has_joined = !plan.joining.iris.is_empty() && !plan.options.dry_run;
        let (report, _) = Box::pin(locked.commit(description, dataset, plan)).await?;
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
            let Some(edition) = newest.filter(|edition| edition.file == hash) else {
                return Ok(None);
            };
            Ok(Some(EditionReport { dataset, name, is_new: false, edition, no_table: None }))
        })
        .await
    }
}

/// The result of publishing a plan, worked out beforehand.
struct Preview {
    report: UploadReport,
    /// The statements that change the dataset's tables.
    grouping: Vec<Statement>,
    /// The earlier editions that would show what the plan hides.
    superseded: BTreeSet<FileId>,
}

impl PublishGuard {
    /// Commits a plan together with `entry`, a new description of its dataset. Returns the report,
    /// and the position of the agency's catalogue.
    pub(crate) async fn commit(
        &self,
        entry: Option<Statement>,
        dataset: EntityId,
        plan: EditionPlan,
    ) -> Result<(UploadReport, Option<Position>), CommitError> {
        let language = plan.options.language;
        let (mut report, closed) = Box::pin(self.commit_edition(entry, dataset, plan)).await?;
        report
            .more
            .warnings
            .extend(Box::pin(self.publish_approved_periods(dataset, closed, language)).await);
        Ok((report, self.position().await?))
    }

    /// Returns the report, and the closed periods that the edition has caused to be held.
    pub(super) async fn commit_edition(
        &self,
        description: Option<Statement>,
        dataset: EntityId,
        mut plan: EditionPlan,
    ) -> Result<(UploadReport, Vec<HeldPeriod>), CommitError> {
        self.refuse_restricted(description.as_ref(), dataset).await?;
        if description.is_none()
            && let Some(edition) = self.missing_earlier(dataset, &plan).await?
        {
            let report = Box::pin(self.repair_earlier(dataset, edition, plan)).await?;
            return Ok((report, Vec::new()));
        }

        let checked = self.blocking(move |this| {
            let state = this.recheck_plan(dataset, &mut plan)?;
            Ok((this.attachment_after(dataset, &plan)?, state, plan))
        });
        let (attachment, state, plan) = checked.await?;
        let verdict = plan.verdict()?;

        // A plan that cannot be published for another reason than its findings is not held either.
        let state_before = state.clone();
        let previewed =
            self.blocking(move |this| Ok((this.preview(dataset, &state_before, &plan)?, plan)));
        let (preview, plan) = previewed.await?;
        if verdict == Verdict::Hold && !plan.options.dry_run {
            let findings = plan.errors();
            let held = Box::new(Box::pin(self.hold(dataset, plan)).await?);
            return Err(CommitError::Held { held, findings });
        }

        let Preview { report, grouping, superseded } = preview.ok_or_else(|| plan.refusal())?;
        if plan.options.dry_run {
            return Ok((report, Vec::new()));
        }

        let events_planned = self.blocking(move |this| {
            let mut closings = this.find_closed_periods(dataset, &state, &plan)?;
            closings.events.extend(plan.events(&state, superseded.clone()));
            Ok((closings, superseded, plan))
        });
        let (Closings { events, bytes, held }, superseded, plan) = events_planned.await?;

        let mut change = Change::new(dataset, events);
        change.statements = description.into_iter().chain(attachment).chain(grouping).collect();
        change.is_placed = true;
        change.closed = bytes;
        Box::pin(self.sign_plan(change, plan, &superseded)).await?;
        Ok((report, held))
    }

    /// Signs a plan's events, and stores what its file's checks have learnt.
    async fn sign_plan(
        &self,
        mut change: Change,
        mut plan: EditionPlan,
        superseded: &BTreeSet<FileId>,
    ) -> Result<(), PublishError> {
        let dataset = change.dataset;
        let other_parts = core::mem::take(&mut plan.other_parts);
        let other_contracts = self.add_other_parts(&mut change, other_parts).await?;
        let contract = plan.next_contract();
        // The link checker records its own files.
        let is_accepted_link = plan.is_linked && !plan.options.submitter.is_link();
        let mut file = plan.file;
        let name = file.name.clone();

        // Even the number of rows that have left may be confidential.
        if let Some(schema) = &mut file.contents.schema {
            schema.changes.take_if(|changes| superseded.contains(&changes.since));
        }
        change.files.push(file);
        self.transact(vec![change]).await?;

        self.blocking(move |this| {
            let state = this.own_files.states.read(dataset);
            for (name, contract) in &other_contracts {
                if let Some(file) = state.file(name) {
                    this.review.save_contract(dataset, file.key, contract)?;
                }
            }

            let Some(file) = state.file(&name) else { return Ok(()) };
            this.review.save_contract(dataset, file.key, &contract)?;
            this.redactor.end_loss(dataset)?;
            if is_accepted_link && let Some(link) = &file.link {
                this.record_accepted_link(dataset, &name, &link.name)?;
            }
            Ok(())
        })
        .await
    }
}

impl Publisher {
    /// Checks a plan again, since its dataset may have changed after the plan was made. Returns the
    /// dataset's state. Reads the disk.
    fn recheck_plan(
        &self,
        dataset: EntityId,
        plan: &mut EditionPlan,
    ) -> Result<DatasetState, PublishError> {
        // Only the link checker may change the files of a listed dataset.
        let changes_content = plan.is_submitted || plan.options.redaction.is_some();
        if changes_content && !plan.options.submitter.is_link() {
            self.refuse_listed(&dataset)?;
        }

        let state = self.own_files.follow(dataset)?;
        if state.is_damaged && plan.is_submitted {
            return Err(Refusal::Damaged.into());
        }

        plan.check(&self.review, Some(dataset))?;
        plan.require_decided_period(&state)?;
        self.redactor.check_rules(dataset, plan)?;
        Ok(state)
    }

    /// Records for the link checker that a person has published a link's held file.
    fn record_accepted_link(
        &self,
        dataset: EntityId,
        file_name: &str,
        link_name: &str,
    ) -> Result<(), PublishError> {
        let bytes = self.bytes_of(dataset, file_name);
        let links = self.index.links();
        links.update_file(&dataset, link_name, |entry| entry.accept(bytes, now()))?;
        links.refresh();
        Ok(())
    }

    /// Returns `None` if the plan's redaction rules are lost. Reads the disk.
    fn preview(
        &self,
        dataset: EntityId,
        state: &DatasetState,
        plan: &EditionPlan,
    ) -> Result<Option<Preview>, PublishError> {
        let file = &plan.file;
        let events = plan.events(state, BTreeSet::new());
        let state_after = match self.own_files.preview(dataset, state, events) {
            Err(Refusal::NotRedacted(_)) if file.rules.after.is_lost => return Ok(None),
            Err(Refusal::NameTaken(name)) => {
                return Err(refused(
                    format!("the dataset has both \"{name}\" and \"{}\"", plan.present_name()),
                    "share the file under another name, or remove one of the two first",
                ));
            }
            state_after => state_after?,
        };

        let signed = self.own_files.signed(&dataset)?;
        let editions =
            Editions { dataset, files: list_files(state, &state_after, &signed, &[file])? };
        // A dry run must also fail if the list would be too large to sign.
        if plan.options.dry_run {
            self.own_files.fit_list(&mut editions.clone(), &signed, &[file])?;
        }

        let placed = grouping::place(&self.review, &editions, &signed, plan)?;

        let listed = editions.files.iter().find(|listed| listed.name == file.name);
        let listed = listed.ok_or_else(|| PublishError::NoFile(file.name.clone()))?;
        // Without a schema, nothing shows that the new edition is redacted.
        let is_new = !plan.history.is_same_as(&file.edition);
        let schema = is_new.then(|| file.contents.schema.clone().unwrap_or_default());
        let superseded =
            self.redactor.revealing_after(dataset, plan.present_name(), listed, schema)?;
        let mut with_findings = earlier_with_findings(&self.files, listed);
        with_findings.retain(|edition| !superseded.contains(edition));

        let mut report = upload_report(dataset, plan, &placed, with_findings, superseded.len());
        report.more.repaired = !is_new
            && !plan.options.dry_run
            && self.files.condition(&file.edition.file) != Condition::Intact;
        Ok(Some(Preview { report, grouping: placed.statements, superseded }))
    }
}

/// Describes the result of signing a plan.
fn upload_report(
    dataset: EntityId,
    plan: &EditionPlan,
    placed: &Placed,
    editions_with_findings: Vec<FileId>,
    superseded_count: usize,
) -> UploadReport {
    let file = &plan.file;
    let language = plan.options.language;

    let mut notices = UploadNotices::default();
    notices.warnings = plan.warnings();
    notices.warnings.extend(file_warnings::like_files(&file.name, &placed.apart_from, language));
    notices.part_of.clone_from(&placed.table);
    notices.period = placed.period.map(period_label);
    let earlier_warning =
        |edition| file_warnings::earlier_findings(dataset, &file.name, edition, language);
    notices.warnings.extend(editions_with_findings.iter().map(earlier_warning));
    notices.editions_with_findings = editions_with_findings;
    notices.warnings.extend(file_warnings::superseded(&file.name, superseded_count, language));

    let no_table = file.contents.refusal.as_ref();
    let base = EditionReport {
        dataset,
        name: file.name.clone(),
        is_new: !plan.history.is_same_as(&file.edition),
        edition: file.edition.clone(),
        no_table: no_table.map(|refusal| in_language(&refusal.message, language)),
    };
    Extended { base, more: notices }
}
