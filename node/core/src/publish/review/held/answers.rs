//! A reviewer's answers about a held edition, each of which settles a question for its whole table.
//!
//! Another heading joins the list of its table. It also goes into the edition's schema if that is confirmed,
//! or if the file is in no table. A row of totals always does, and later files inherit it.

use std::collections::BTreeSet;

use dela_catalogue::language::Language;
use dela_files::{Instructions, Received};
use dela_protocol::edition::DataFile;
use dela_tables::contract::{Contract, ends_with_total};
use dela_tables::redaction::is_redacted;
use dela_tables::schema::{Dialect, Status, TableSchema};
use dela_tables::specification::multi_file::column_key;
use dela_tables::{Kind, WarningCode};

use crate::publish::editions::inheritance::with_main;
use crate::publish::periods::PeriodAnswer;
use crate::publish::review::concerns;
use crate::publish::series::Candidate;
use crate::publish::{
    CommitError, Concern, EditionOptions, EditionPlan, EditionSource, HeldEdition, PublishError,
    Publisher, ReadFile, RedactionChange, SchemaCorrection, Verdict, blocking, refused,
};
use crate::query::listings::columns::header;
use crate::query::specifications::DatasetKey;
use crate::query::upload_names::name_of_replacement;

/// What a reviewer states when accepting a held edition.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Answers {
    /// Whether to publish it despite a privacy finding or a failed export.
    pub anyway: bool,
    /// A change to its redaction rules. Columns that it renames are `same_columns` too.
    pub redaction: Option<RedactionChange>,
    /// The public file that it is a new edition of.
    pub replaces: Option<String>,
    /// Its period, and whether it is whole.
    pub period: PeriodAnswer,
    /// Each known column that has a new heading in it, with that heading.
    pub same_columns: Vec<(String, String)>,
    /// Whether its last row is a total, and so no part of the table.
    pub ends_with_total: bool,
}

impl Answers {
    /// Returns whether they say more than that the edition is accepted.
    pub(super) fn are_given(&self) -> bool {
        self.redaction.is_some()
            || self.replaces.is_some()
            || self.period != PeriodAnswer::default()
            || !self.same_columns.is_empty()
            || self.ends_with_total
    }

    /// Takes out the change of redaction rules. Returns the rules that are added together with the
    /// other answers. Any other change goes to `options` as it is.
    fn split_redaction(
        &mut self,
        options: &mut EditionOptions,
    ) -> Vec<dela_tables::redaction::Rule> {
        match self.redaction.take() {
            Some(RedactionChange::Rename { columns, added }) => {
                self.same_columns.extend(columns);
                added
            }
            Some(RedactionChange::Add(rules)) if self.are_given() => rules,
            other => {
                options.redaction = other;
                Vec::new()
            }
        }
    }
}

impl Publisher {
    /// Reads a held edition as the answers describe it, and compares it with the public one.
    #[doc(hidden)]
    pub async fn prepare_answered(
        &self,
        id: &str,
        mut answers: Answers,
        language: Language,
    ) -> Result<EditionPlan, CommitError> {
        let (mut received, mut options) = self.reopen_held(id, language).await?;
        options.anyway = answers.anyway;
        options.period = answers.period;
        if let Some(target) = answers.replaces.take() {
            self.refuse_closed_period(id).await?;
            self.redirect_hold(&mut options, target).await?;
        }

        let added_rules = answers.split_redaction(&mut options);

        require_distinct(&answers.same_columns)?;
        options.same_columns.clone_from(&answers.same_columns);
        let renames_columns = !answers.same_columns.is_empty();

        // Some answers become a schema, which needs a first reading of the file.
        let mut correction = None;
        let mut footer = None;
        if answers.ends_with_total || (renames_columns && self.needs_schema(&options).await?) {
            let mut file = Box::pin(self.read_with_headings(received, &options, &answers)).await?;
            if answers.ends_with_total {
                let with_total = confirmed_main_table(&file)?;
                let was_asked = options.accepted.iter().flatten().any(Concern::is_total_row);
                file = Box::pin(self.read_without_total(file, was_asked)).await?;
                let without_total = confirmed_main_table(&file)?;
                footer = Some(without_total.dialect.clone());
                correction = Some(SchemaCorrection::between(with_total, without_total));
                options.accepted.get_or_insert_default().push(concerns::text_below_table());
            }
            options.file.schemas =
                Some(with_main_and_footer(confirmed_main_table(&file)?, file.schemas()));
            received = file.received;
        }

        let affects_rules = renames_columns || footer.is_some() || !added_rules.is_empty();
        if affects_rules && options.redaction.is_none() {
            let columns = answers.same_columns.clone();
            options.redaction =
                Some(RedactionChange::Answered { columns, footer, added: added_rules });
        }

        let plan = Box::pin(self.prepare(EditionSource::New(received), options)).await?;
        let plan = self
            .blocking(move |this| {
                this.require_known_columns(&plan, &answers.same_columns).map(|()| plan)
            })
            .await?;

        // The other parts of its table end with a row of totals too.
        let sibling = plan.history.series.first().map(|other| other.name.clone());
        let (Some(sibling), Some(correction)) = (sibling, correction) else { return Ok(plan) };
        Ok(Box::pin(self.with_corrected_parts(plan, &sibling, &correction)).await?)
    }

    /// Fails if a held edition is the last of a closed period, which can replace no file.
    async fn refuse_closed_period(&self, id: &str) -> Result<(), CommitError> {
        let (held, _) = self.find_held(id).await?;
        if held.closed_file.is_some() {
            let hint = "accept it without --replaces, and then remove any file that it repeats";
            return Err(refused("a closed period replaces no file", hint).into());
        }
        Ok(())
    }

    /// Publishes a held edition as one of another file. Further findings refuse it, because holding it
    /// again would leave it with a file that may be the wrong one.
    pub(super) async fn accept_as_replacement(
        &self,
        held: &HeldEdition,
        mut plan: EditionPlan,
    ) -> Result<(), CommitError> {
        if plan.verdict()? == Verdict::Hold && !plan.options.anyway {
            return Err(plan.refusal());
        }
        plan.options.accepted = None;
        self.commit(plan).await?;

        // Only the hold of a new file has moved with its bytes.
        let dataset = held.dataset;
        let name = held.name.clone();
        let hash = held.edition;
        let is_still_held = self.blocking(move |this| {
            let state = this.own_files.state(dataset)?;
            Ok(state.hold_named(&name).is_some_and(|(_, hold)| hold.hash == hash))
        });
        if is_still_held.await? {
            self.discard_held(dataset, &held.name, hash).await?;
        }
        Ok(())
    }

    /// Returns whether the list of a table's headings would not be enough to rename a column.
    async fn needs_schema(&self, options: &EditionOptions) -> Result<bool, PublishError> {
        let Some(dataset) = options.dataset else { return Ok(true) };
        let candidate = Candidate::new(options, None);
        let is_only_part = self.blocking(move |this| {
            let files = this.own_files.signed(&dataset)?;
            let dataset_key = DatasetKey { agency: this.index.own(), dataset };
            let parts = candidate.stated_table(&this.index.groups_among(dataset_key, &files)?);
            Ok(parts.iter().all(|part| part == candidate.name()))
        });
        if is_only_part.await? || options.file.schemas.is_some() {
            return Ok(true);
        }
        let inherited = Box::pin(self.inherited_schemas(options)).await?;
        Ok(inherited.first().is_some_and(|main| main.status == Status::Confirmed))
    }

    /// Refuses a mistyped name, which would otherwise become a column of its own. Reads the disk.
    fn require_known_columns(
        &self,
        plan: &EditionPlan,
        same_columns: &[(String, String)],
    ) -> Result<(), PublishError> {
        let Some(dataset) = plan.options.dataset else { return Ok(()) };
        let files = self.own_files.signed(&dataset)?;
        let known_keys = known_column_keys(&files, plan);

        // A column that is left out is known only to its rule.
        let rules = &plan.file.rules.after.redaction.rules;
        let file_columns: Vec<String> =
            plan.file.source_tables().into_iter().flat_map(|table| table.columns).collect();
        let file_has =
            |name: &str| file_columns.iter().any(|column| column_key(column) == column_key(name));

        for (name, heading) in same_columns {
            if !file_columns.is_empty() && !file_has(heading) {
                return Err(missing_heading_error(heading));
            }
            if file_has(name) && column_key(name) != column_key(heading) {
                return Err(both_columns_error(name, heading));
            }

            let is_known = known_keys.contains(&column_key(name))
                || rules.iter().any(|rule| rule.names_column(name));
            if !is_known {
                return Err(refused(
                    format!(
                        "No rule names the column “{name}”, and no file of the dataset has it."
                    ),
                    "nothing was changed; give the known name first, and then the new heading",
                ));
            }
        }
        Ok(())
    }

    /// Makes a held edition one of the public file `target`.
    async fn redirect_hold(
        &self,
        options: &mut EditionOptions,
        target: String,
    ) -> Result<(), PublishError> {
        let dataset = options.dataset.ok_or_else(|| PublishError::NoFile(target.clone()))?;
        let files = self.blocking(move |this| Ok(this.own_files.signed(&dataset)?)).await?;
        let is_public = |name: &str| files.iter().any(|file| file.name == name);
        if !is_public(&target) {
            return Err(PublishError::NoFile(target));
        }

        let present_name = options.file.replaces.as_ref().unwrap_or(&options.name);
        if *present_name == target {
            return Ok(());
        }

        // Links to the replaced file go on working if it keeps its name.
        let prefers_old_name = true;
        let name = name_of_replacement(&options.name, &target, prefers_old_name, &files);
        if is_public(present_name) && name != target {
            return Err(refused(
                format!("the held edition has another format than \"{target}\""),
                "save it with `dela held save`, and upload it with `dela put --replaces`",
            ));
        }
        options.name = name;
        options.file.replaces = (options.name != target).then_some(target);
        Ok(())
    }

    /// Reads an original by the schema that it would inherit, with the new headings.
    async fn read_with_headings(
        &self,
        received: Received,
        options: &EditionOptions,
        answers: &Answers,
    ) -> Result<ReadFile, PublishError> {
        let mut schemas = match options.file.schemas.clone() {
            Some(supplied) => supplied,
            None => Box::pin(self.inherited_schemas(options)).await?,
        };
        if let Some(main) = schemas.first_mut() {
            for (known, heading) in &answers.same_columns {
                let mut columns = main.columns.iter_mut();
                let is_known = |name: &str| column_key(name) == column_key(known);
                let column =
                    columns.find(|column| is_known(header(column)) || is_known(&column.name));
                if let Some(column) = column {
                    column.header = Some(heading.clone());
                }
            }
        }

        let name_and_type = (options.name.as_str(), options.media_type.as_deref());
        let file = self.read_by(received, name_and_type, &Instructions::Carried(schemas)).await?;
        let mut main = confirmed_main_table(&file)?;
        for (known, heading) in &answers.same_columns {
            give_known_name(&mut main, known, heading)?;
        }
        self.read_again_by(file, main).await
    }

    /// Returns the confirmed schemas of a submission's file, or else of its table.
    async fn inherited_schemas(
        &self,
        options: &EditionOptions,
    ) -> Result<Vec<TableSchema>, PublishError> {
        let mut options = options.clone();
        if let Some(dataset) = options.dataset {
            let candidate = Candidate::new(&options, None);
            let model = self.blocking(move |this| this.last_confirmed(dataset, &candidate)).await?;
            options.schema_from = model.map(|(name, _)| name);
        }
        let previous = self.previous(&options).await?;
        let mut schemas = self.carried_schemas(previous.as_ref(), &options).await?;

        // Those dialects describe a file that the node wrote.
        if is_redacted(&schemas) && options.declared.is_none() {
            for schema in &mut schemas {
                schema.dialect = Dialect::default();
            }
        }
        for schema in &mut schemas {
            schema.warnings.clear();
        }
        Ok(schemas)
    }

    async fn read_without_total(
        &self,
        file: ReadFile,
        was_asked: bool,
    ) -> Result<ReadFile, PublishError> {
        let (has_total, file) = blocking(move || {
            let table = file.table_file(0)?;
            Ok((table.as_ref().is_some_and(ends_with_total), file))
        })
        .await?;
        if !has_total && !was_asked {
            return Err(refused(
                format!("the last row of \"{}\" does not look like a total", file.name),
                "nothing was changed; to leave it out, review the file on the page",
            ));
        }

        let mut main = confirmed_main_table(&file)?;
        main.dialect.footer_rows = Some(main.dialect.footer_rows.unwrap_or_default() + 1);
        main.dialect.footer_label = None;
        // The label of the total may have made a column of dates or numbers look like text.
        for column in &mut main.columns {
            column.kind.take_if(|kind| *kind == Kind::Text);
            column.file_mark = None;
        }
        self.read_again_by(file, main).await
    }

    async fn read_again_by(
        &self,
        file: ReadFile,
        main: TableSchema,
    ) -> Result<ReadFile, PublishError> {
        let how = Instructions::Supplied(with_main_and_footer(main, file.schemas()));
        self.read_stored(file.received, &file.name, file.edition.media_type, &how).await
    }
}

/// Returns the keys of the columns in a dataset's files, and in the contracts of a plan's series.
fn known_column_keys(files: &[DataFile], plan: &EditionPlan) -> BTreeSet<String> {
    let outlines = files.iter().filter_map(DataFile::newest).flat_map(|edition| &edition.tables);
    let names = outlines.flat_map(|table| &table.columns).map(|column| column.name.as_str());
    let sibling_contracts = plan.history.series.iter().map(|other| &other.contract);
    let contracts = sibling_contracts.chain([&plan.history.contract.contract]);
    names.chain(contracts.flat_map(Contract::column_names)).map(column_key).collect()
}

/// Like [`with_main`], but the table ends where `main` says.
fn with_main_and_footer(main: TableSchema, read: &[TableSchema]) -> Vec<TableSchema> {
    let footer_rows = main.dialect.footer_rows.filter(|rows| *rows > 0);
    let footer_label = main.dialect.footer_label.clone();
    let mut schemas = with_main(main, read);
    schemas[0].dialect.footer_rows = footer_rows;
    schemas[0].dialect.footer_label = footer_label;
    schemas
}

/// Returns the schema that confirms a file's main table as it was read.
fn confirmed_main_table(file: &ReadFile) -> Result<TableSchema, PublishError> {
    let mut main = file.schemas().first().cloned().ok_or_else(|| {
        refused(format!("\"{}\" has no table", file.name), "accept it without these answers")
    })?;
    main.status = Status::Confirmed;
    main.warnings.retain(|warning| !warning.is(WarningCode::SchemaMisfit));
    Ok(main)
}

fn missing_heading_error(heading: &str) -> PublishError {
    refused(
        format!("the held edition has no column \"{}\"", heading.escape_debug()),
        "give the known name first, and then the new heading",
    )
}

fn both_columns_error(one: &str, other: &str) -> PublishError {
    refused(
        format!("the held edition has both \"{one}\" and \"{other}\""),
        "two columns of one file cannot be the same",
    )
}

fn require_distinct(same_columns: &[(String, String)]) -> Result<(), PublishError> {
    for (index, (known, heading)) in same_columns.iter().enumerate() {
        for (other_known, other_heading) in &same_columns[..index] {
            if column_key(known) == column_key(other_known) {
                return Err(both_columns_error(other_heading, heading));
            } else if column_key(heading) == column_key(other_heading) {
                return Err(refused(
                    format!("\"{heading}\" cannot be both \"{other_known}\" and \"{known}\""),
                    "give each heading one name",
                ));
            }
        }
    }
    Ok(())
}

/// Gives the column with a new heading the name that it has in the table.
fn give_known_name(main: &mut TableSchema, known: &str, heading: &str) -> Result<(), PublishError> {
    let position_of = |name: &str| {
        main.columns.iter().position(|column| column_key(header(column)) == column_key(name))
    };
    let position = position_of(heading).ok_or_else(|| missing_heading_error(heading))?;
    if position_of(known).is_some_and(|other| other != position) {
        return Err(both_columns_error(known, heading));
    }

    let column = &mut main.columns[position];
    if column.header.is_none() {
        let heading = core::mem::replace(&mut column.name, known.to_owned());
        for key in main.primary_key.iter_mut().filter(|key| **key == heading) {
            known.clone_into(key);
        }
        column.header = Some(heading);
    }
    Ok(())
}
