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
            let (held, _) = self.find_held(id).await?;
            if held.closed_file.is_some() {
                let hint = "accept it without --replaces, and then remove any file that it repeats";
                return Err(refused("a closed period replaces no file", hint).into());
            }
            self.redirect_hold(&mut options, target).await?;
        }

        let mut added = Vec::new();
        match answers.redaction.take() {
            Some(RedactionChange::Rename { columns, added: rules }) => {
                answers.same_columns.extend(columns);
                added = rules;
            }
            Some(RedactionChange::Add(rules)) if answers.are_given() => added = rules,
            other => options.redaction = other,
        }

        let mut correction = None;
        let mut footer = None;
        require_distinct(&answers.same_columns)?;
        options.same_columns.clone_from(&answers.same_columns);
        let is_renamed = !answers.same_columns.is_empty();
        if answers.ends_with_total || is_renamed && self.needs_schema(&options).await? {
            let mut file = Box::pin(self.read_with_headings(received, &options, &answers)).await?;
            if answers.ends_with_total {
                let before = main_of(&file)?;
                let was_asked = options.accepted.iter().flatten().any(Concern::is_total_row);
                file = Box::pin(self.read_without_total(file, was_asked)).await?;
                let after = main_of(&file)?;
                footer = Some(after.dialect.clone());
                correction = Some(SchemaCorrection::between(before, after));
                options.accepted.get_or_insert_default().push(concerns::text_below_table());
            }
            options.file.schemas = Some(with_main_and_footer(main_of(&file)?, file.schemas()));
            received = file.received;
        }
        if options.redaction.is_none() && (is_renamed || footer.is_some() || !added.is_empty()) {
            let columns = answers.same_columns.clone();
            options.redaction = Some(RedactionChange::Answered { columns, footer, added });
        }

        let plan = Box::pin(self.prepare(EditionSource::New(received), options)).await?;
        let plan = self
            .blocking(move |this| this.require_known(&plan, &answers.same_columns).map(|()| plan))
            .await?;
        let sibling = plan.history.series.first().map(|other| other.name.clone());
        let (Some(sibling), Some(correction)) = (sibling, correction) else { return Ok(plan) };
        Ok(Box::pin(self.with_corrected_parts(plan, &sibling, &correction)).await?)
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
        let is_left = self.blocking(move |this| {
            Ok(this
                .own_files
                .state(dataset)?
                .hold_named(&name)
                .is_some_and(|(_, it)| it.hash == hash))
        });
        if is_left.await? {
            self.discard_held(dataset, &held.name, hash).await?;
        }
        Ok(())
    }

    /// Returns whether the list of a table's headings would not be enough to rename a column.
    async fn needs_schema(&self, options: &EditionOptions) -> Result<bool, PublishError> {
        let Some(dataset) = options.dataset else { return Ok(true) };
        let candidate = Candidate::new(options, None);
        let is_alone = self.blocking(move |this| {
            let files = this.own_files.signed(&dataset)?;
            let named = DatasetKey { agency: this.index.own(), dataset };
            let parts = candidate.stated_table(&this.index.groups_among(named, &files)?);
            Ok(parts.iter().all(|part| part == candidate.name()))
        });
        if is_alone.await? || options.file.schemas.is_some() {
            return Ok(true);
        }
        let inherited = Box::pin(self.inherited_schemas(options)).await?;
        Ok(inherited.first().is_some_and(|main| main.status == Status::Confirmed))
    }

    /// Refuses a mistyped name, which would otherwise become a column of its own. Reads the disk.
    fn require_known(
        &self,
        plan: &EditionPlan,
        same_columns: &[(String, String)],
    ) -> Result<(), PublishError> {
        let Some(dataset) = plan.options.dataset else { return Ok(()) };
        let files = self.own_files.signed(&dataset)?;
        let outlines =
            files.iter().filter_map(DataFile::newest).flat_map(|edition| &edition.tables);
        let names = outlines.flat_map(|table| &table.columns).map(|column| column.name.as_str());
        let sibling_contracts = plan.history.series.iter().map(|other| &other.contract);
        let contracts = sibling_contracts.chain([&plan.history.contract.contract]);
        let known: BTreeSet<String> =
            names.chain(contracts.flat_map(Contract::column_names)).map(column_key).collect();

        // A column that is left out is known only to its rule.
        let rules = &plan.file.rules.after.redaction.rules;
        let own: Vec<String> =
            plan.file.source_tables().into_iter().flat_map(|table| table.columns).collect();
        let has = |name: &str| own.iter().any(|own| column_key(own) == column_key(name));
        for (name, heading) in same_columns {
            if !own.is_empty() && !has(heading) {
                return Err(no_heading(heading));
            } else if has(name) && column_key(name) != column_key(heading) {
                return Err(has_both(name, heading));
            } else if !known.contains(&column_key(name))
                && !rules.iter().any(|rule| rule.names_column(name))
            {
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

        let own = options.file.replaces.as_ref().unwrap_or(&options.name);
        if *own == target {
            return Ok(());
        }

        // Links to the replaced file go on working if it keeps its name.
        let name = name_of_replacement(&options.name, &target, true, &files);
        if is_public(own) && name != target {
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

        let kind = (options.name.as_str(), options.media_type.as_deref());
        let file = self.read_by(received, kind, &Instructions::Carried(schemas)).await?;
        let mut main = main_of(&file)?;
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

        let mut main = main_of(&file)?;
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
fn main_of(file: &ReadFile) -> Result<TableSchema, PublishError> {
    let mut main = file.schemas().first().cloned().ok_or_else(|| {
        refused(format!("\"{}\" has no table", file.name), "accept it without these answers")
    })?;
    main.status = Status::Confirmed;
    main.warnings.retain(|warning| !warning.is(WarningCode::SchemaMisfit));
    Ok(main)
}

fn no_heading(heading: &str) -> PublishError {
    refused(
        format!("the held edition has no column \"{}\"", heading.escape_debug()),
        "give the known name first, and then the new heading",
    )
}

fn has_both(one: &str, other: &str) -> PublishError {
    refused(
        format!("the held edition has both \"{one}\" and \"{other}\""),
        "two columns of one file cannot be the same",
    )
}

fn require_distinct(same_columns: &[(String, String)]) -> Result<(), PublishError> {
    for (place, (known, heading)) in same_columns.iter().enumerate() {
        for (other_known, other) in &same_columns[..place] {
            if column_key(known) == column_key(other_known) {
                return Err(has_both(other, heading));
            } else if column_key(heading) == column_key(other) {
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
    let has_heading = |name: &str| {
        main.columns.iter().position(|column| column_key(header(column)) == column_key(name))
    };
    let place = has_heading(heading).ok_or_else(|| no_heading(heading))?;
    if has_heading(known).is_some_and(|other| other != place) {
        return Err(has_both(known, heading));
    }

    let column = &mut main.columns[place];
    if column.header.is_none() {
        let heading = core::mem::replace(&mut column.name, known.to_owned());
        for key in main.primary_key.iter_mut().filter(|key| **key == heading) {
            known.clone_into(key);
        }
        column.header = Some(heading);
    }
    Ok(())
}
