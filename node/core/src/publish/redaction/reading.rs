//! Reads an edition under its file's redaction rules.

use dela_files::{Files, Instructions, Received};
use dela_protocol::api::NewJob;
use dela_protocol::id::{EntityId, FileId};
use dela_tables::redaction::{self, Report, Rule, SourceTable, Task, is_notice};
use dela_tables::schema::{Dialect, TableSchema};
use dela_tables::{Refusal, Sentence};

use super::rules::StoredRules;
use super::{PlannedRules, Redacted, RedactionChange, lost_rules};
use crate::publish::{EditionOptions, PublishError, Publisher, ReadFile, blocking};

impl Publisher {
    /// Returns a file's rules before and after the submitter's change.
    pub(crate) async fn planned_rules(
        &self,
        options: &EditionOptions,
    ) -> Result<PlannedRules, PublishError> {
        let EditionOptions { dataset, name, file, .. } = options.clone();
        let read = move |this: &Self| {
            dataset
                .map(|dataset| this.redactor.rules_for(dataset, &name, file.replaces.as_deref()))
                .transpose()
        };
        let before = self.blocking(read).await?.unwrap_or_default();
        let after = before.changed(options.redaction.as_ref(), options.language)?;
        Ok(PlannedRules {
            is_changed: after.changed_at != before.changed_at,
            seen: before.changed_at,
            before,
            after,
            rewrites: None,
        })
    }

    /// Reads a submitted file. One that is new in its dataset takes over the rules of its series, or
    /// of a file with the same columns, so that next month's file is redacted like this month's.
    pub(crate) async fn read_submitted(
        &self,
        received: Received,
        options: &EditionOptions,
    ) -> Result<ReadFile, PublishError> {
        let mut rules = self.planned_rules(options).await?;
        let shared = self.shared_hashes(options).await?;
        let is_open = shared.is_empty()
            && rules.before.are_unset()
            && !matches!(options.redaction, Some(RedactionChange::Replace(_)));
        let Some(dataset) = options.dataset.filter(|_| is_open) else {
            if let Some(dataset) = options.dataset.filter(|_| options.series.is_some()) {
                let read =
                    move |this: &Self| this.redactor.redaction_rules(dataset, NewJob::EVERY_FILE);
                let is_replaced =
                    !matches!(options.redaction, None | Some(RedactionChange::Add(_)));
                let for_every_file = self.blocking(read).await?;
                if is_replaced {
                    rules.after.merged_at = rules.after.merged_at.max(rules.after.changed_at);
                } else {
                    rules.after.merge([&for_every_file])?;
                }
            }
            // Uploading the public bytes again repairs the file.
            let is_public = shared.first() == Some(&received.file) && !rules.hides_more();
            if is_public && self.was_redacted(options, received.file).await? {
                let file = self.read_declared(received, options).await?;
                return Ok(ReadFile { rules: Box::new(rules), ..file });
            }
            return self.read_under(received, rules, options).await;
        };
        let inherit = |tables: Vec<SourceTable>| {
            let series = options.series.clone();
            self.blocking(move |this| {
                this.redactor.inherited_rules(dataset, series.as_deref(), &tables)
            })
        };
        let (_, of_series) = inherit(Vec::new()).await?;
        rules.after = of_series.changed(options.redaction.as_ref(), options.language)?;
        let mut file = self.read_under(received, rules.clone(), options).await?;
        // Its columns are known only now.
        let (source, base) = inherit(file.source_tables()).await?;
        if base != of_series {
            rules.after = base.changed(options.redaction.as_ref(), options.language)?;
            file = self.read_under(file.into_submitted(), rules.clone(), options).await?;
        }
        file.rules.seen = base.changed_at;
        file.rules.is_changed = rules.after.changed_at != base.changed_at;
        if let Some(redacted) = &mut file.redacted {
            redacted.inherited_from = source;
        }
        Ok(file)
    }

    /// Reads the newest edition of a shared file, and applies any rules that the submitter adds.
    pub(crate) async fn read_current(
        &self,
        dataset: EntityId,
        options: &EditionOptions,
    ) -> Result<ReadFile, PublishError> {
        let mut rules = self.planned_rules(options).await?;
        let name = &options.name;
        let public = self.shared_hashes(options).await?.first().copied();
        let public = public.ok_or_else(|| PublishError::NoFile(name.clone()))?;
        let signed = self.schemas_of(options, public).await?;
        let is_redacted = redaction::is_redacted(&signed);
        let is_due = !is_redacted && options.redaction.is_some() && rules.after.are_in_force();
        if !is_due && !rules.hides_more() {
            let file = self.read_shared(dataset, name, options.file.schemas.clone()).await?;
            let has_new_schema = file.has_new_schema || rules.is_changed;
            return Ok(ReadFile { rules: Box::new(rules), has_new_schema, ..file });
        }
        let mut task = Task::default();
        task.has_exact_dialects = is_redacted || options.file.schemas.is_none();
        task.schemas = options.file.schemas.clone().unwrap_or_else(|| signed.clone());
        if is_redacted {
            task.applied.clone_from(&rules.before.redaction.rules);
            for schema in &mut task.schemas {
                let Some(signed) = signed.iter().find(|signed| signed.source == schema.source)
                else {
                    continue;
                };
                schema.dialect = signed.dialect.clone();
                schema.warnings.clone_from(&signed.warnings);
            }
        }
        rules.rewrites = Some(public);
        self.read_redacted(self.stored_bytes(name, public).await?, rules, task, options).await
    }

    async fn read_under(
        &self,
        received: Received,
        rules: PlannedRules,
        options: &EditionOptions,
    ) -> Result<ReadFile, PublishError> {
        if !rules.after.are_in_force() {
            let file = Box::pin(self.read_declared(received, options)).await?;
            return Ok(ReadFile { rules: Box::new(rules), ..file });
        }
        let mut task = Task::default();
        task.schemas = match &options.file.schemas {
            Some(schemas) => schemas.clone(),
            None => self.carried_schemas(self.previous(options).await?.as_ref(), options).await?,
        };
        if let Some(declared) =
            options.declared.as_ref().filter(|declared| declared.dialect != Dialect::default())
        {
            task.has_exact_dialects = true;
            task.schemas.resize(1, declared.clone());
            task.schemas.iter_mut().for_each(|main| main.dialect = declared.dialect.clone());
        }
        Box::pin(self.read_redacted(received, rules, task, options)).await
    }

    /// Writes the redacted form of a file and reads it. If the rules do not fit, that form is empty.
    async fn read_redacted(
        &self,
        original: Received,
        mut rules: PlannedRules,
        mut task: Task,
        options: &EditionOptions,
    ) -> Result<ReadFile, PublishError> {
        task.name.clone_from(&options.name);
        task.redaction = rules.after.redaction.clone();
        let draft = self.files.draft();
        let mut report = self.readers.redact(original.draft.path(), &task, draft.path()).await?;
        if rules.after.is_lost {
            // The names of the columns are still needed, to state the rules again.
            let tables = report.tables;
            report = Report::misfit(&task.redaction, lost_rules());
            report.tables = tables;
            std::fs::write(draft.path(), [])?;
        }
        let received = blocking(move || Ok(Files::received(draft)?)).await?;
        let schemas = report.schemas.clone();
        let how = if options.file.schemas.is_some() {
            Instructions::Supplied(schemas)
        } else {
            Instructions::Carried(schemas)
        };
        let media_type = redaction::media_type(&options.name).map(str::to_owned);
        let options = EditionOptions { media_type, ..options.clone() };
        let previous = self.previous(&options).await?;
        let mut file = self.read_after(received, &how, previous, &options).await?;
        if report.misfit.is_none() && !redaction::is_redacted(file.schemas()) {
            report.misfit = Some(unmarked());
        }
        if let Some(message) = report.misfit.clone() {
            file.contents.refusal = Some(Refusal { message, hint: None });
        }
        rules.after.redaction = report.next.clone();
        let redacted = Some(Box::new(Redacted { original, report, inherited_from: None }));
        Ok(ReadFile { redacted, rules: Box::new(rules), ..file })
    }

    /// Returns the editions of the file that a submission continues, newest first.
    async fn shared_hashes(&self, options: &EditionOptions) -> Result<Vec<FileId>, PublishError> {
        let Some(dataset) = options.dataset else { return Ok(Vec::new()) };
        let files = self.blocking(move |this| Ok(this.own_files.signed(&dataset)?)).await?;
        let is_named =
            |name: &String| *name == options.name || Some(name) == options.file.replaces.as_ref();
        let editions =
            files.iter().filter(|file| is_named(&file.name)).flat_map(|file| &file.editions);
        Ok(editions.map(|edition| edition.file).collect())
    }

    async fn schemas_of(
        &self,
        options: &EditionOptions,
        edition: FileId,
    ) -> Result<Vec<TableSchema>, PublishError> {
        let Some(dataset) = options.dataset else { return Ok(Vec::new()) };
        let name = options.file.replaces.as_ref().unwrap_or(&options.name).clone();
        self.blocking(move |this| Ok(this.own_files.signed_schemas(dataset, &name, &edition)?))
            .await
    }

    async fn was_redacted(
        &self,
        options: &EditionOptions,
        edition: FileId,
    ) -> Result<bool, PublishError> {
        Ok(redaction::is_redacted(&self.schemas_of(options, edition).await?))
    }
}

impl ReadFile {
    /// Returns how it was redacted, if this reading has done that.
    #[doc(hidden)]
    pub fn redacted(&self) -> Option<&Redacted> {
        self.redacted.as_deref()
    }

    /// Returns the redaction rules that its file has once it is published.
    #[doc(hidden)]
    pub fn redaction_rules(&self) -> &StoredRules {
        &self.rules.after
    }

    /// Returns the change that reads the same submission under other rules.
    #[doc(hidden)]
    pub fn reviewed_under(&self, rules: Vec<Rule>) -> RedactionChange {
        let mut redaction = Box::new(self.rules.after.redaction.clone());
        redaction.rules = rules;
        RedactionChange::Reviewed { redaction, seen: self.rules.seen }
    }

    /// Returns the bytes as they were submitted, which must stay private if they were redacted.
    #[doc(hidden)]
    pub fn submitted(&self) -> &Received {
        self.redacted().map_or(&self.received, |redacted| &redacted.original)
    }

    pub(crate) fn into_submitted(self) -> Received {
        self.redacted.map_or(self.received, |redacted| redacted.original)
    }

    /// Returns the sheets and columns that a rule can name.
    #[doc(hidden)]
    pub fn source_tables(&self) -> Vec<SourceTable> {
        match self.redacted() {
            Some(redacted) => redacted.report.tables.clone(),
            None => self.schemas().iter().map(SourceTable::from_schema).collect(),
        }
    }

    /// Keeps the notices that were `signed` for the same bytes, and dates the rules in its schema.
    pub(crate) fn mark_redacted(&mut self, signed: &[TableSchema]) {
        let Some(schema) = &mut self.contents.schema else { return };
        for table in schema.tables.iter_mut().filter(|table| !table.warnings.iter().any(is_notice))
        {
            let earlier = signed.iter().filter(|earlier| earlier.source == table.source);
            let notices =
                earlier.flat_map(|earlier| &earlier.warnings).filter(|warning| is_notice(warning));
            table.warnings.splice(..0, notices.cloned());
        }
        if redaction::is_redacted(&schema.tables) {
            schema.rules_changed_at = self.rules.after.changed_at;
        }
    }
}

/// Without a table's schema, readers and a restored node could not tell that a file is redacted.
fn unmarked() -> Sentence {
    Sentence {
        swedish: "Efter maskeringen har filen inga rader, eller för många kolumner för ett schema."
            .to_owned(),
        english: "After its redaction, the file has no rows, or too many columns for a schema."
            .to_owned(),
    }
}
