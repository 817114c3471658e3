//! Recovers files that would show more than today's redaction rules allow.

use dela_catalogue::language::Language;
use dela_dataset::WayBack;
use dela_protocol::api::{Finding, Severity};
use dela_protocol::id::EntityId;
use dela_tables::redaction::is_redacted;

use super::restore::Returning;
use super::{RecoverRequest, TrashError};
use crate::publish::editions::UploadReport;
use crate::publish::redaction::RedactionChange;
use crate::publish::redaction::rules::rules_applied_to;
use crate::publish::review::concerns;
use crate::publish::series::Candidate;
use crate::publish::storage::own_files::Trashed;
use crate::publish::{EditionOptions, EditionSource, PublishError, Publisher, Submitter, refused};
use crate::query::DatasetName;
use crate::query::similar_files::Appearance;

fn restore_options(dataset: EntityId, name: &str, request: &RecoverRequest) -> EditionOptions {
    let mut options =
        EditionOptions::new(Some(dataset), name, Submitter::Reviewer, request.language);
    options.anyway = request.anyway;
    options
}

fn stays_in_trash_warning(name: &str, language: Language) -> Finding {
    let finding = concerns::restored_under_new_rules().finding(name, language);
    Finding { severity: Severity::Warning, remedy: String::new(), ..finding }
}

impl Publisher {
    /// Finds the rules that a file's newest edition follows, and those that it or its series has now.
    /// That edition also gets back the time of its rules, which the trash does not keep.
    pub(super) async fn compare_rules(
        &self,
        dataset: EntityId,
        returning: &mut Returning,
        request: &RecoverRequest,
    ) -> Result<(), PublishError> {
        let origin = returning.trashed.origin.clone();
        let newest = &mut returning.files[0];
        let tables = newest.source_tables();
        let columns = tables.first().map(|main| main.columns.iter().map(String::as_str));
        let appearance = columns.map(|columns| Appearance::new(&newest.name, columns));
        let candidate =
            Candidate::new(&restore_options(dataset, &newest.name, request), appearance);

        let origin_in_dataset = origin.as_ref().filter(|origin| origin.dataset == dataset);
        let former_file = origin_in_dataset.and_then(|origin| origin.entry.file);
        let current_rules = self
            .blocking(move |this| {
                this.redactor.rules_on_return(dataset, former_file, &candidate, &tables)
            })
            .await?;

        if let Some(schema) = &mut newest.contents.schema
            && is_redacted(&schema.tables)
            && let Some(origin) = &origin
        {
            let applied = rules_applied_to(&origin.state, &origin.entry);
            schema.rules_changed_at = applied.iter().map(|(_, since)| *since).max();
            returning.applied = applied.into_iter().map(|(rule, _)| rule).collect();
        }

        let is_applied = |rule| returning.applied.iter().any(|known| known.covers(rule));
        if !current_rules.rules.iter().all(is_applied) {
            returning.missing_rules = Some(current_rules);
        }
        Ok(())
    }

    /// Shares only the newest edition, as an upload under today's rules. The entry stays in the trash,
    /// because it may be the only copy of what they hide.
    pub(super) async fn recover_under_rules(
        &self,
        dataset: EntityId,
        returning: Returning,
        request: &RecoverRequest,
    ) -> Result<UploadReport, TrashError> {
        let Returning { way, mut files, missing_rules, .. } = returning;
        let mut options = restore_options(dataset, way.name(), request);
        options.redaction = missing_rules.map(|rules| RedactionChange::Copy(Box::new(rules)));
        if let WayBack::AsNewest { from, .. } = way {
            options.file.replaces = Some(from);
        }

        let newest = files.swap_remove(0);
        let source = EditionSource::New(newest.received);
        let plan = Box::pin(self.prepare(source, options)).await?;
        let mut report = Box::pin(self.commit(plan)).await.map_err(PublishError::from)?;
        report.more.warnings.push(stays_in_trash_warning(&report.base.name, request.language));
        Ok(report)
    }

    /// Makes a superseded edition current again, under the rules that its file has now.
    pub(super) async fn recover_superseded(
        &self,
        trashed: &Trashed,
        request: RecoverRequest,
    ) -> Result<UploadReport, TrashError> {
        let (Some(origin), Some(edition)) = (&trashed.origin, trashed.editions.first()) else {
            return Err(TrashError::UnknownOrigin);
        };
        if request.dataset.is_some() || request.name.is_some() {
            let reason = "an earlier edition of a redacted file can only return to that file";
            let hint = "restore it without a dataset or a name, or save it and upload it";
            return Err(refused(reason, hint).into());
        }

        let dataset = self.own_dataset(DatasetName::Id(origin.dataset)).await?;
        let name = origin.state.present_name(origin.entry.file, &origin.entry.name);
        let options = restore_options(dataset, name, &request);
        Ok(self.revert(options, *edition).await.map_err(PublishError::from)?)
    }
}
