//! Recovers files that would show more than today's redaction rules allow.

use dela_catalogue::language::Language;
use dela_protocol::api::{Finding, Severity};
use dela_protocol::id::EntityId;
use dela_tables::redaction::{Redaction, is_redacted};

use super::{RecoverRequest, TrashError};
use crate::publish::editions::UploadReport;
use crate::publish::redaction::RedactionChange;
use crate::publish::review::concerns;
use crate::publish::series::Candidate;
use crate::publish::storage::own_files::TrashEntry;
use crate::publish::{
    EditionOptions, EditionSource, PublishError, Publisher, ReadFile, Submitter, refused,
};
use crate::query::DatasetName;
use crate::query::similar_files::Appearance;

fn options(dataset: EntityId, name: &str, request: &RecoverRequest) -> EditionOptions {
    let mut options =
        EditionOptions::new(Some(dataset), name, Submitter::Reviewer, request.language);
    options.anyway = request.anyway;
    options
}

fn stays_in_trash(name: &str, language: Language) -> Finding {
    let finding = concerns::restored_under_new_rules().finding(name, language);
    Finding { severity: Severity::Warning, remedy: String::new(), ..finding }
}

impl Publisher {
    /// Returns the rules that a file or its series has now, unless its newest edition follows them all.
    /// That edition also gets back the time of its rules, which the trash does not keep.
    pub(super) async fn rules_since_removal(
        &self,
        dataset: EntityId,
        entry: &TrashEntry,
        newest: &mut ReadFile,
        request: &RecoverRequest,
    ) -> Result<Option<Redaction>, PublishError> {
        let tables = newest.source_tables();
        let columns = tables.first().map(|main| main.columns.iter().map(String::as_str));
        let appearance = columns.map(|columns| Appearance::new(&newest.name, columns));
        let candidate = Candidate::new(&options(dataset, &newest.name, request), appearance);
        let today =
            self.blocking(move |this| this.redactor.rules_on_return(dataset, &candidate, &tables));
        let today = today.await?;

        let mut applied = Vec::new();
        if let Some(schema) = &mut newest.contents.schema
            && is_redacted(&schema.tables)
            && let Some(origin) = entry.origin()
        {
            let former = origin.dataset;
            let name = origin.file.name.clone();
            let time = entry.view().trashed_at;
            let read = move |this: &Self| this.redactor.rules_applied_by(former, &name, time);
            applied = self.blocking(read).await?;
            schema.rules_changed_at = applied.iter().map(|(_, since)| *since).max();
        }

        let is_applied = |rule| applied.iter().any(|(known, _)| known.covers(rule));
        Ok(if today.rules.iter().all(is_applied) { None } else { Some(today) })
    }

    /// Shares only the newest edition, as an upload under these rules. The entry stays in the trash,
    /// because it may be the only copy of what they hide.
    pub(super) async fn recover_under(
        &self,
        dataset: EntityId,
        newest: ReadFile,
        rules: Redaction,
        is_withdrawn: bool,
        request: &RecoverRequest,
    ) -> Result<UploadReport, TrashError> {
        if is_withdrawn {
            let reason = "the file lacks some of its redaction rules, and its dataset is withdrawn";
            return Err(refused(reason, "publish the dataset again first").into());
        }

        let mut options = options(dataset, &newest.name, request);
        options.redaction = Some(RedactionChange::Copy(Box::new(rules)));
        let plan = Box::pin(self.prepare(EditionSource::New(newest.received), options)).await?;
        let mut report = Box::pin(self.commit(plan)).await.map_err(PublishError::from)?;
        report.more.warnings.push(stays_in_trash(&report.base.name, request.language));
        Ok(report)
    }

    /// Makes a superseded edition current again, under the rules that its file has now.
    pub(super) async fn recover_superseded(
        &self,
        entry: &TrashEntry,
        request: RecoverRequest,
    ) -> Result<UploadReport, TrashError> {
        let (origin, edition) =
            entry.origin().zip(entry.editions.first()).ok_or(TrashError::UnknownOrigin)?;
        if request.dataset.is_some() || request.name.is_some() {
            let reason = "an earlier edition of a redacted file can only return to that file";
            let hint = "restore it without a dataset or a name, or save it and upload it";
            return Err(refused(reason, hint).into());
        }

        let dataset = self.own_dataset(DatasetName::Id(origin.dataset)).await?;
        let options = options(dataset, &origin.file.name, &request);
        Ok(self.revert(options, *edition).await.map_err(PublishError::from)?)
    }
}
