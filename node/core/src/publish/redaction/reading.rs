//! Reads an edition under its file's redaction rules.

use std::io;

use dela_dataset::Hold;
use dela_files::{Files, Instructions, Received, contents_beside};
use dela_protocol::edition::DataFile;
use dela_protocol::id::{EntityId, FileId};
use dela_tables::redaction::{self, Report, Rule, SourceTable, Task, VisibleValues, is_notice};
use dela_tables::schema::{Dialect, TableSchema};
use dela_tables::{Refusal, Sentence};

use super::rules::StoredRules;
use super::{PlannedRules, Redacted, RedactionChange, lost_rules};
use crate::publish::review::concerns;
use crate::publish::review::held::HoldDetails;
use crate::publish::series::Candidate;
use crate::publish::{EditionOptions, PublishError, Publisher, ReadFile, blocking, refused};
use crate::query::similar_files::Appearance;

impl Publisher {
    /// Returns a file's rules before and after the submitter's change.
    pub(crate) async fn planned_rules(
        &self,
        options: &EditionOptions,
    ) -> Result<PlannedRules, PublishError> {
        let EditionOptions { dataset, name, file, .. } = options.clone();
        let read_stored_rules = move |this: &Self| {
            let Some(dataset) = dataset else { return Ok(None) };
            this.redactor.rules_for(dataset, &name, file.replaces.as_deref()).map(Some)
        };
        let before = self.blocking(read_stored_rules).await?.unwrap_or_default();

        let after = before.with_change(options.redaction.as_ref(), options.language)?;
        Ok(PlannedRules {
            is_changed: after.changed_at != before.changed_at,
            seen: before.changed_at,
            ended: before.ended_by(options.redaction.as_ref()),
            before,
            after,
            rewrites: None,
        })
    }

    /// Reads a submitted file under its rules.
    pub(crate) async fn read_submitted(
        &self,
        received: Received,
        options: &EditionOptions,
    ) -> Result<ReadFile, PublishError> {
        let mut rules = self.planned_rules(options).await?;
        let Some(dataset) = options.dataset else {
            return self.read_under_rules(received, rules, options).await;
        };
        let Some(public_hash) = self.public_hash(options).await? else {
            return self.read_unpublished(dataset, received, rules, options).await;
        };

        if options.series.is_some() {
            let own_rules = rules.before.clone();
            let with_folder_rules = self
                .blocking(move |this| this.redactor.with_folder_rules(dataset, own_rules))
                .await?;
            rules.start_from(&with_folder_rules, options)?;
        }
        // Uploading the public bytes again repairs the file.
        let is_repair = public_hash == received.file && !rules.hides_more();
        if is_repair && redaction::is_redacted(&self.signed_schemas_of(options, public_hash).await?)
        {
            let file = self.read_declared(received, options).await?;
            return Ok(ReadFile { rules: Box::new(rules), ..file });
        }
        let mut file = self.read_under_rules(received, rules, options).await?;
        self.forget_shared_idle_rules(dataset, &mut file).await?;
        Ok(file)
    }

    /// Reads a file that has no public edition: a closed period, or else a new file.
    async fn read_unpublished(
        &self,
        dataset: EntityId,
        received: Received,
        rules: PlannedRules,
        options: &EditionOptions,
    ) -> Result<ReadFile, PublishError> {
        let hash = received.file;
        let closed_period = self
            .blocking(move |this| Ok(this.own_files.state(dataset)?.closed_period(hash).cloned()))
            .await?;
        match closed_period {
            Some(hold) => Box::pin(self.read_closed_period(received, &hold, rules, options)).await,
            None => Box::pin(self.read_new_file(dataset, received, rules, options)).await,
        }
    }

    /// A rule of a series may wait for the originals, and most months may lack its rows. It is in doubt
    /// only when it has been tried on the last file, and has hidden nothing in any.
    async fn forget_shared_idle_rules(
        &self,
        dataset: EntityId,
        file: &mut ReadFile,
    ) -> Result<(), PublishError> {
        let Some(redacted) = &mut file.redacted else { return Ok(()) };
        if file.rules.is_changed || redacted.report.idle.is_empty() {
            return Ok(());
        }
        let name = file.name.clone();
        let needed =
            self.blocking(move |this| this.redactor.rules_needed_beside(dataset, &name)).await?;
        redacted.report.idle.retain(|idle| !needed.contains(&idle.rule));
        Ok(())
    }

    /// Reads a file that is new in its dataset. It takes over the rules of its series, so that next
    /// month's file is redacted like this month's.
    pub(in crate::publish) async fn read_addition(
        &self,
        dataset: EntityId,
        received: Received,
        mut rules: PlannedRules,
        options: &EditionOptions,
    ) -> Result<ReadFile, PublishError> {
        let own_rules = rules.before.clone();
        let inherited_rules = |tables: Vec<SourceTable>| {
            let columns = tables.first().map(|main| main.columns.iter().map(String::as_str));
            let appearance = columns.map(|columns| Appearance::new(&options.name, columns));
            let candidate = Candidate::new(options, appearance);
            let own_rules = own_rules.clone();
            self.blocking(move |this| {
                this.redactor.inherited_rules(dataset, own_rules, &candidate, &tables)
            })
        };

        let (_, rules_by_name) = inherited_rules(Vec::new()).await?;
        rules.start_from(&rules_by_name, options)?;
        let mut file = self.read_under_rules(received, rules.clone(), options).await?;

        // Its columns are known only now, and may show that it belongs with other files.
        let (source_file, rules_by_columns) = inherited_rules(file.source_tables()).await?;
        if rules_by_columns != rules_by_name {
            rules.start_from(&rules_by_columns, options)?;
            file = self.read_under_rules(file.into_submitted(), rules, options).await?;
        }
        if let Some(redacted) = &mut file.redacted {
            redacted.inherited_from = source_file;
        }
        Ok(file)
    }

    /// Reads an earlier edition that shows more than the newest, under today's rules. Returns `None`
    /// for any other edition.
    pub(crate) async fn read_superseded(
        &self,
        dataset: EntityId,
        options: &EditionOptions,
        hash: FileId,
    ) -> Result<Option<ReadFile>, PublishError> {
        let name = options.file.replaces.as_ref().unwrap_or(&options.name).clone();
        let stored =
            self.blocking(move |this| this.superseded_edition(dataset, &name, hash)).await?;
        let Some((received, schemas)) = stored else { return Ok(None) };

        let rules = self.planned_rules(options).await?;
        let mut file =
            Box::pin(self.read_formerly_public(received, schemas, rules, options)).await?;
        file.contents.findings.insert(0, concerns::hidden_since());
        Ok(Some(file))
    }

    /// Reads a closed period as it was read in its file, under the rules that this has today.
    async fn read_closed_period(
        &self,
        received: Received,
        hold: &Hold,
        mut rules: PlannedRules,
        options: &EditionOptions,
    ) -> Result<ReadFile, PublishError> {
        if let Some(dataset) = options.dataset {
            let own_rules = rules.before.clone();
            let source_file = hold.closed_from.map(|from| from.file);
            let inherited = self.blocking(move |this| {
                this.redactor.rules_of_closed(dataset, own_rules, source_file)
            });
            rules.start_from(&inherited.await?, options)?;
        }

        let signed = HoldDetails::of(hold)?.schemas.unwrap_or_default();
        let mut schemas = options.file.schemas.clone().unwrap_or_else(|| signed.clone());
        for (schema, signed) in schemas.iter_mut().zip(&signed) {
            schema.warnings.clone_from(&signed.warnings);
        }
        Box::pin(self.read_formerly_public(received, schemas, rules, options)).await
    }

    /// Reads an edition that has been public with these schemas, under today's rules.
    async fn read_formerly_public(
        &self,
        received: Received,
        schemas: Vec<TableSchema>,
        rules: PlannedRules,
        options: &EditionOptions,
    ) -> Result<ReadFile, PublishError> {
        let mut file = if rules.after.are_in_force() {
            let mut task = Task::default();
            if redaction::is_redacted(&schemas) {
                // An earlier redaction has left out the columns of these rules.
                let tables: Vec<_> = schemas.iter().map(SourceTable::from_schema).collect();
                task.applied.clone_from(&rules.after.redaction.rules);
                task.applied.retain(|rule| !rule.fits(&tables));
            }
            task.has_exact_dialects = true;
            task.schemas = schemas;
            Box::pin(self.read_redacted(received, rules.clone(), task, options)).await?
        } else {
            let previous = self.previous(options).await?;
            self.read_after(received, &Instructions::Supplied(schemas), previous, options).await?
        };

        // It is no original, so the rules learn nothing from it.
        *file.rules = rules;
        Ok(file)
    }

    /// Returns the bytes and schemas of such an edition. An earlier release has left it public, or else
    /// it is in the trash. Reads the disk.
    fn superseded_edition(
        &self,
        dataset: EntityId,
        name: &str,
        hash: FileId,
    ) -> Result<Option<(Received, Vec<TableSchema>)>, PublishError> {
        let files = self.own_files.signed(&dataset)?;
        let is_listed = |file: &&DataFile| {
            file.name == name && file.editions.iter().any(|edition| edition.file == hash)
        };
        let (path, schemas) = if let Some(file) = files.iter().find(is_listed) {
            if !self.redactor.revealing_after(dataset, name, file, None)?.contains(&hash) {
                return Ok(None);
            }
            (self.files.find(&hash), self.own_files.signed_schemas(dataset, name, &hash)?)
        } else {
            let state = self.own_files.state(dataset)?;
            let Some(entry) = state.superseded(name).into_iter().find(|entry| entry.has(hash))
            else {
                return Ok(None);
            };
            let path = self.own_files.trash.folder(&entry.id).join(hash.to_string());
            // Without its stored tables, the edition is read by inference.
            let schema = contents_beside(&path).ok().and_then(|read| read.schema);
            (Some(path), schema.unwrap_or_default().tables)
        };

        let received = path.map(|path| self.files.receive_from(&path)).transpose()?;
        let received = received.filter(|received| received.file == hash).ok_or_else(|| {
            refused(format!("that edition of \"{name}\" is missing or damaged"), "upload it again")
        })?;
        Ok(Some((received, schemas)))
    }

    /// Reads the newest edition of a shared file, and applies any rules that the submitter adds.
    pub(crate) async fn read_current(
        &self,
        dataset: EntityId,
        options: &EditionOptions,
    ) -> Result<ReadFile, PublishError> {
        let mut rules = self.planned_rules(options).await?;
        let name = &options.name;
        let public_hash = self.public_hash(options).await?;
        let public_hash = public_hash.ok_or_else(|| PublishError::NoFile(name.clone()))?;
        let signed_schemas = self.signed_schemas_of(options, public_hash).await?;
        let is_redacted = redaction::is_redacted(&signed_schemas);
        let has_unapplied_rules =
            rules.hides_more() || (!is_redacted && rules.after.are_in_force());

        if options.redaction.is_none() || !has_unapplied_rules {
            let file = self.read_shared(dataset, name, options.file.schemas.clone()).await?;
            let has_new_schema = file.has_new_schema || rules.is_changed;
            return Ok(ReadFile { rules: Box::new(rules), has_new_schema, ..file });
        }

        let mut task = Task::default();
        task.has_exact_dialects = is_redacted || options.file.schemas.is_none();
        task.schemas = options.file.schemas.clone().unwrap_or_else(|| signed_schemas.clone());
        if is_redacted {
            // The node wrote this edition, so only its signed schemas say how it is written.
            task.applied.clone_from(&rules.before.applied);
            take_signed_dialects(&mut task.schemas, &signed_schemas);
        }

        rules.rewrites = Some(public_hash);
        self.read_redacted(self.stored_bytes(name, public_hash).await?, rules, task, options).await
    }

    async fn read_under_rules(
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
        if let Some(declared) = &options.declared
            && declared.dialect != Dialect::default()
        {
            task.has_exact_dialects = true;
            task.schemas.resize(1, declared.clone());
            task.schemas[0].dialect = declared.dialect.clone();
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
        let instructions = if options.file.schemas.is_some() {
            Instructions::Supplied(schemas)
        } else {
            Instructions::Carried(schemas)
        };
        let media_type = redaction::media_type(&options.name).map(str::to_owned);
        let options = EditionOptions { media_type, ..options.clone() };
        let previous = self.previous(&options).await?;
        let mut file = self.read_after(received, &instructions, previous, &options).await?;

        if report.misfit.is_none() && !redaction::is_redacted(file.schemas()) {
            report.misfit = Some(no_schema_reason());
        }
        if let Some(message) = report.misfit.clone() {
            file.contents.refusal = Some(Refusal { message, hint: None });
        }

        rules.after.redaction = report.next.clone();
        let redacted = Some(Box::new(Redacted { original, report, inherited_from: None }));
        Ok(ReadFile { redacted, rules: Box::new(rules), ..file })
    }

    /// Returns the newest edition of the file that a submission continues.
    async fn public_hash(&self, options: &EditionOptions) -> Result<Option<FileId>, PublishError> {
        let Some(dataset) = options.dataset else { return Ok(None) };
        let files = self.blocking(move |this| Ok(this.own_files.signed(&dataset)?)).await?;

        let is_continued = |file: &&DataFile| {
            file.name == options.name || Some(&file.name) == options.file.replaces.as_ref()
        };
        let newest = files.iter().filter(is_continued).find_map(DataFile::newest);
        Ok(newest.map(|edition| edition.file))
    }

    async fn signed_schemas_of(
        &self,
        options: &EditionOptions,
        edition: FileId,
    ) -> Result<Vec<TableSchema>, PublishError> {
        let Some(dataset) = options.dataset else { return Ok(Vec::new()) };
        let name = options.file.replaces.as_ref().unwrap_or(&options.name).clone();
        self.blocking(move |this| Ok(this.own_files.signed_schemas(dataset, &name, &edition)?))
            .await
    }
}

impl PlannedRules {
    /// Applies the submitter's change to inherited rules, in place of the file's own.
    fn start_from(
        &mut self,
        base: &StoredRules,
        options: &EditionOptions,
    ) -> Result<(), PublishError> {
        self.after = base.with_change(options.redaction.as_ref(), options.language)?;
        self.seen = base.changed_at;
        self.ended = base.ended_by(options.redaction.as_ref());
        self.is_changed = self.after.changed_at != base.changed_at;
        Ok(())
    }
}

impl ReadFile {
    /// Returns the facts about its redaction that a reviewer needs. They may quote cells.
    #[doc(hidden)]
    pub fn redaction_details(&self) -> &[Sentence] {
        self.redacted().map_or(&[], |redacted| &redacted.report.details)
    }

    /// Returns the values that the masked columns of its main table still show. Reads the disk.
    #[doc(hidden)]
    pub fn visible_values(&self) -> io::Result<Vec<VisibleValues>> {
        let Some(table) = self.table_file(0)? else { return Ok(Vec::new()) };
        redaction::visible_values(&table, &self.rules.after.redaction.rules)
            .map_err(io::Error::other)
    }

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

    /// Keeps the notices that were signed for the same bytes, and dates the rules in its schema.
    pub(crate) fn mark_redacted(&mut self, signed_schemas: &[TableSchema]) {
        let Some(schema) = &mut self.contents.schema else { return };
        for table in &mut schema.tables {
            if table.warnings.iter().any(is_notice) {
                continue;
            }
            let earlier = signed_schemas.iter().filter(|earlier| earlier.source == table.source);
            let notices =
                earlier.flat_map(|earlier| &earlier.warnings).filter(|warning| is_notice(warning));
            table.warnings.splice(..0, notices.cloned());
        }

        if redaction::is_redacted(&schema.tables) {
            // A new schema for the same bytes does not apply the rules that wait.
            let has_waiting_rules = self.redacted.is_none() && self.rules.hides_more();
            let PlannedRules { before, after, .. } = &*self.rules;
            schema.rules_changed_at =
                if has_waiting_rules { before.applied_at } else { after.changed_at };
        }
    }
}

/// Gives each schema the dialect and the warnings that were signed for the same sheet.
fn take_signed_dialects(schemas: &mut [TableSchema], signed_schemas: &[TableSchema]) {
    for schema in schemas {
        if let Some(signed) = signed_schemas.iter().find(|signed| signed.source == schema.source) {
            schema.dialect = signed.dialect.clone();
            schema.warnings.clone_from(&signed.warnings);
        }
    }
}

/// Without a table's schema, readers and a restored node could not tell that a file is redacted.
fn no_schema_reason() -> Sentence {
    Sentence {
        swedish: "Efter maskeringen har filen inga rader, eller för många kolumner för ett schema."
            .to_owned(),
        english: "After its redaction, the file has no rows, or too many columns for a schema."
            .to_owned(),
    }
}
