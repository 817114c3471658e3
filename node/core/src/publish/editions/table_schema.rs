//! Corrects the schema of all parts of a multi-file table in one action.
//!
//! Each file has a signed schema of its own, because release 0.5.0 reads only those. A correction
//! therefore plans a new reading of every part that it changes, and attaches those to one plan.
//!
//! Invariant: committing that plan signs all the schemas in one publication, or none of them.

use std::collections::{BTreeMap, BTreeSet};

use dela_catalogue::language::Language;
use dela_protocol::edition::DataFile;
use dela_protocol::id::EntityId;
use dela_tables::WarningCode;
use dela_tables::schema::{ColumnSchema, Status, TableSchema};
use dela_tables::specification::multi_file::{Alignment, Layout, column_key};
use dela_tables::specification::{Term, columns};

use super::column_settings::{apply_changed_settings, inherit_settings, renamed_chart};
use crate::files::cache::DatasetRef;
use crate::files::table_columns::{included_sheets, layout_of};
use crate::publish::review::contracts::FileContract;
use crate::publish::state::Change;
use crate::publish::{
    EditionOptions, EditionPlan, EditionSource, PublishError, PublishGuard, Publisher, Submitter,
    blocking, refused,
};
use crate::query::listings::columns::header;
use crate::query::specifications::DatasetKey;

/// A change to the columns, the chart or the row of totals of a whole table.
#[derive(Debug, Clone)]
pub struct SchemaCorrection {
    /// The schema of the part that was corrected. Without it, `after` describes the table itself.
    before: Option<TableSchema>,
    after: TableSchema,
}

impl SchemaCorrection {
    /// Gives the table this schema, whose columns have the table's names or the files' headings.
    pub const fn of_table(schema: TableSchema) -> Self {
        Self { before: None, after: schema }
    }

    /// Repeats the difference between two schemas of one part. More `footer_rows` also end the other
    /// parts before their rows of totals.
    pub const fn between(before: TableSchema, after: TableSchema) -> Self {
        Self { before: Some(before), after }
    }

    /// Returns whether a schema was made from that of a multi-file table, and not from that of a file.
    pub fn describes_table(schema: &TableSchema) -> bool {
        schema.columns.iter().any(|column| column.name == columns::FILE)
    }

    /// Makes a sheet end before its row of totals, if the correction leaves out more rows at the end. A
    /// sheet may lack that row, so it must have been found there, or else have the same label.
    fn leave_out_total(&self, schema: &mut TableSchema) {
        let footer_rows = |schema: &TableSchema| schema.dialect.footer_rows.unwrap_or_default();
        let rows_before = self.before.as_ref().map_or(0, footer_rows);
        let rows_after = footer_rows(&self.after);
        if rows_after <= rows_before {
            return;
        }

        let has_total_row = schema.warnings.iter().any(|warning| warning.is(WarningCode::TotalRow));
        if has_total_row {
            schema.dialect.footer_rows = Some(footer_rows(schema) + 1);
            schema.dialect.footer_label = None;
        } else if self.after.dialect.footer_label.is_some() && footer_rows(schema) < rows_after {
            // Only the label can show whether this sheet ends with such a row.
            schema.dialect.footer_rows = Some(rows_after);
            schema.dialect.footer_label.clone_from(&self.after.dialect.footer_label);
        }
    }
}

/// The files of a table, with their signed schemas.
struct Parts {
    files: Vec<(DataFile, Vec<TableSchema>)>,
    layout: Layout,
}

impl Parts {
    /// Returns the table's column that has this name, or whose heading it is in some file.
    fn column(&self, name: &str) -> Option<&Term> {
        let columns = &self.layout.definition.columns;
        let exact_match = columns.iter().find(|column| column.name == name);
        let spelt_otherwise =
            || columns.iter().find(|column| column_key(&column.name) == column_key(name));
        exact_match.or_else(|| self.column_with_heading(name)).or_else(spelt_otherwise)
    }

    /// Returns the table's column that has this heading in some file.
    fn column_with_heading(&self, heading: &str) -> Option<&Term> {
        let columns = &self.layout.definition.columns;
        self.files.iter().enumerate().find_map(|(file_index, (_, schemas))| {
            included_sheets(&self.layout, file_index).find_map(|(sheet_index, sheet)| {
                let file_columns = &schemas.get(sheet_index)?.columns;
                let file_column = file_columns.iter().find(|column| header(column) == heading)?;
                let (name, _) = sheet.names().find(|(_, in_file)| *in_file == file_column.name)?;
                columns.iter().find(|column| column.name == name)
            })
        })
    }
}

/// A correction, by the columns of one table.
struct TableChange<'a> {
    correction: &'a SchemaCorrection,
    /// The settings of columns before and after, by their names in the table.
    columns: BTreeMap<&'a str, (ColumnSchema, &'a ColumnSchema)>,
}

impl<'a> TableChange<'a> {
    fn new(correction: &'a SchemaCorrection, parts: &'a Parts) -> Result<Self, PublishError> {
        let SchemaCorrection { before, after } = correction;
        let mut changed = BTreeMap::new();
        for column in after.columns.iter().filter(|column| column.name != columns::FILE) {
            let table_column = parts.column(header(column)).or_else(|| parts.column(&column.name));
            let old_settings = match (before, table_column) {
                (Some(before), _) => {
                    before.columns.iter().find(|old| header(old) == header(column)).cloned()
                }
                (None, Some(table_column)) => Some(settings_of(table_column)),
                (None, None) => return Err(unknown_column(column)),
            };
            if let (Some(table_column), Some(old_settings)) = (table_column, old_settings) {
                changed.insert(table_column.name.as_str(), (old_settings, column));
            }
        }
        Ok(Self { correction, columns: changed })
    }

    /// Applies the change to a sheet that the table includes.
    fn apply(&self, schema: &mut TableSchema, sheet: &Alignment) {
        let SchemaCorrection { before, after } = self.correction;
        // A part that nobody has confirmed has no settings of its own to keep.
        let is_first_confirmation =
            schema.status != Status::Confirmed && after.status == Status::Confirmed;

        // The names of its columns from now on, by their names until now and in the correction.
        let mut by_old_name = BTreeMap::new();
        let mut by_corrected_name = BTreeMap::new();
        for column in &mut schema.columns {
            let old_name = column.name.clone();
            let in_table = sheet.names().find(|(_, in_file)| *in_file == old_name);
            let in_table = in_table.map(|(in_table, _)| in_table);
            let change = in_table.and_then(|name| self.columns.get(name));
            if let Some((old, new)) = change {
                apply_changed_settings(column, old, new);
                if is_first_confirmation {
                    inherit_settings(column, new);
                }
            }
            let corrected_name = change.map(|(_, new)| new.name.as_str()).or(in_table);
            if let Some(name) = corrected_name {
                by_corrected_name.insert(name, column.name.clone());
            }
            by_old_name.insert(old_name, column.name.clone());
        }

        for key in &mut schema.primary_key {
            if let Some(name) = by_old_name.get(key) {
                key.clone_from(name);
            }
        }

        let changes_chart = before.as_ref().is_none_or(|old| old.chart != after.chart);
        schema.chart = if is_first_confirmation || changes_chart {
            renamed_chart(&after.chart, |name| by_corrected_name.get(name).cloned())
        } else {
            renamed_chart(&schema.chart, |name| by_old_name.get(name).cloned())
        };

        // One part's title with a date in it would be wrong for the others.
        let has_title_for_all = match before {
            Some(old) => {
                (is_first_confirmation || old.chart_title != after.chart_title)
                    && !after.has_dated_title()
            }
            None => true,
        };
        if has_title_for_all {
            schema.chart_title.clone_from(&after.chart_title);
        }
        if is_first_confirmation {
            schema.status = Status::Confirmed;
        }
    }
}

/// Returns the settings that a table's column has now.
fn settings_of(term: &Term) -> ColumnSchema {
    let mut column = ColumnSchema::default();
    column.name.clone_from(&term.name);
    column.title.clone_from(&term.title);
    column.description.clone_from(&term.description);
    column.kind = Some(term.kind);
    column.unit.clone_from(&term.unit);
    column.meaning = term.meaning.clone();
    column
}

fn unknown_column(column: &ColumnSchema) -> PublishError {
    refused(
        format!("the table has no column \"{}\"", header(column).escape_debug()),
        "nothing was changed; to rename a column, give its present name as dela:header",
    )
}

impl Publisher {
    /// Plans a correction of all parts of the multi-file table with this name or address. The plan is
    /// that of the last part, and [`Self::commit`] signs all of them.
    #[doc(hidden)]
    pub async fn correct_table(
        &self,
        dataset: EntityId,
        table: &str,
        correction: &SchemaCorrection,
        language: Language,
    ) -> Result<EditionPlan, PublishError> {
        let missing = || PublishError::NoFile(table.to_owned());
        let parts = self.table_parts(dataset, table).await?.ok_or_else(missing)?;
        let mut plans =
            Box::pin(self.plan_parts(dataset, &parts, correction, None, language)).await?;

        let mut last_plan = if let Some(last_plan) = plans.pop() {
            last_plan
        } else {
            // Nothing changes, but the caller still gets a report.
            let (file, _) = parts.files.last().ok_or_else(missing)?;
            Box::pin(
                self.prepare(EditionSource::Current, rereading_options(dataset, file, language)),
            )
            .await?
        };
        last_plan.other_parts = plans;
        Ok(last_plan)
    }

    /// Extends the plan of a shared file's corrected schema to the other parts of its table.
    #[doc(hidden)]
    pub async fn correct_other_parts(
        &self,
        plan: EditionPlan,
    ) -> Result<EditionPlan, PublishError> {
        let (Some(dataset), Some(after)) = (plan.options.dataset, plan.file.schemas().first())
        else {
            return Ok(plan);
        };
        let name = plan.present_name().to_owned();
        let mut published = self
            .blocking(move |this| {
                let files = this.own_files.signed(&dataset)?;
                let Some(file) = files.iter().find(|file| file.name == name) else {
                    return Ok(Vec::new());
                };
                this.newest_schemas(dataset, file)
            })
            .await?;

        // The correction may have made another sheet the main table.
        let position = published.iter().position(|schema| schema.source == after.source);
        let before = match position {
            Some(position) => published.swap_remove(position),
            None => after.clone(),
        };
        let correction = SchemaCorrection::between(before, after.clone());
        let name = plan.present_name().to_owned();
        Box::pin(self.with_corrected_parts(plan, &name, &correction)).await
    }

    /// Adds a correction of a table's other parts to the plan of any edition. `table` is the name or the
    /// address of the table, or the name of one of its files. A lone file has no other parts.
    #[doc(hidden)]
    pub async fn with_corrected_parts(
        &self,
        mut plan: EditionPlan,
        table: &str,
        correction: &SchemaCorrection,
    ) -> Result<EditionPlan, PublishError> {
        if let Some(dataset) = plan.options.dataset
            && let Some(parts) = self.table_parts(dataset, table).await?
        {
            let except = Some(plan.present_name());
            let planned = self.plan_parts(dataset, &parts, correction, except, plan.language());
            plan.other_parts = Box::pin(planned).await?;
        }
        Ok(plan)
    }

    /// Returns the parts of the table that has this name, or that the file with this name is part
    /// of.
    async fn table_parts(
        &self,
        dataset: EntityId,
        name: &str,
    ) -> Result<Option<Parts>, PublishError> {
        let name = name.to_owned();
        self.blocking(move |this| {
            let agency = this.index.own();
            let signed = this.own_files.signed(&dataset)?;
            let groups = this.index.groups_among(DatasetKey { agency, dataset }, &signed)?;
            let Some(table) = groups.find_table(&name).or_else(|| groups.table_of(&name)) else {
                return Ok(None);
            };

            let parts: Vec<&DataFile> =
                signed.iter().filter(|file| table.has(&file.name) && file.has_table()).collect();
            let layout =
                layout_of(&this.index, DatasetRef { agency, dataset }, &parts, &table.renamed)?;
            let mut files = Vec::new();
            for file in parts {
                files.push((file.clone(), this.newest_schemas(dataset, file)?));
            }
            Ok(Some(Parts { files, layout }))
        })
        .await
    }

    /// Returns the signed schemas of a file's newest edition. Reads the disk.
    fn newest_schemas(
        &self,
        dataset: EntityId,
        file: &DataFile,
    ) -> Result<Vec<TableSchema>, PublishError> {
        let Some(edition) = file.newest() else { return Ok(Vec::new()) };
        Ok(self.own_files.signed_schemas(dataset, &file.name, &edition.file)?)
    }

    /// Reads each part that a correction changes, other than `except`.
    async fn plan_parts(
        &self,
        dataset: EntityId,
        parts: &Parts,
        correction: &SchemaCorrection,
        except: Option<&str>,
        language: Language,
    ) -> Result<Vec<EditionPlan>, PublishError> {
        let change = TableChange::new(correction, parts)?;
        let mut plans = Vec::new();
        for (file_index, (file, signed_schemas)) in parts.files.iter().enumerate() {
            if except == Some(&file.name) {
                continue;
            }
            let mut schemas = signed_schemas.clone();
            if schemas.is_empty() {
                // Release 0.1.0 signed no schemas.
                let read = self.read_shared(dataset, &file.name, None).await?;
                schemas = blocking(move || Ok(read.schemas_in_use())).await?;
            }

            let mut without_totals = schemas.clone();
            for (sheet_index, sheet) in included_sheets(&parts.layout, file_index) {
                if let Some(schema) = schemas.get_mut(sheet_index)
                    && let Some(without_total) = without_totals.get_mut(sheet_index)
                {
                    change.apply(schema, sheet);
                    without_total.clone_from(schema);
                    correction.leave_out_total(without_total);
                }
            }

            // A part without that last row does not fit, and keeps all its rows.
            if without_totals != schemas {
                let plan =
                    Box::pin(self.plan_rereading(dataset, file, without_totals, language)).await?;
                let fits = plan.file.demand_fit(0).is_ok();
                if fits {
                    plans.push(plan);
                    continue;
                }
            }
            if schemas != *signed_schemas {
                let confirmed_count =
                    schemas.iter().filter(|schema| schema.status == Status::Confirmed).count();
                let plan = Box::pin(self.plan_rereading(dataset, file, schemas, language)).await?;
                plan.file.demand_fit(confirmed_count)?;
                plans.push(plan);
            }
        }
        Ok(plans)
    }

    /// Plans a new reading of a part by `schemas`. Fails if the file has been replaced meanwhile.
    async fn plan_rereading(
        &self,
        dataset: EntityId,
        file: &DataFile,
        schemas: Vec<TableSchema>,
        language: Language,
    ) -> Result<EditionPlan, PublishError> {
        let mut options = rereading_options(dataset, file, language);
        options.file.schemas = Some(schemas);
        let plan = self.prepare(EditionSource::Current, options).await?;
        if file.newest().map(|edition| edition.file) != Some(plan.file.edition.file) {
            return Err(replaced_meanwhile(&file.name));
        }
        plan.verdict()?;
        Ok(plan)
    }
}

fn rereading_options(dataset: EntityId, file: &DataFile, language: Language) -> EditionOptions {
    let submitter = Submitter::Program { is_guarded: false };
    EditionOptions::new(Some(dataset), &file.name, submitter, language)
}

fn replaced_meanwhile(name: &str) -> PublishError {
    refused(
        format!("\"{name}\" was replaced while the table was being corrected"),
        "nothing was changed; correct the table again",
    )
}

impl EditionPlan {
    /// Returns the names of the other files whose schemas are signed with it.
    pub fn other_parts(&self) -> Vec<String> {
        self.other_parts.iter().map(|part| part.file.name.clone()).collect()
    }

    /// Makes committing it only report the result.
    pub const fn set_dry_run(&mut self, dry_run: bool) {
        self.options.dry_run = dry_run;
    }
}

impl PublishGuard {
    /// Adds the new readings of a table's parts to a change. Returns the contracts to store for them.
    pub(super) async fn add_other_parts(
        &self,
        change: &mut Change,
        mut parts: Vec<EditionPlan>,
    ) -> Result<Vec<(String, FileContract)>, PublishError> {
        if parts.is_empty() {
            return Ok(Vec::new());
        }

        let dataset = change.dataset;
        let checked = self.blocking(move |this| {
            for part in &mut parts {
                part.check(&this.review, Some(dataset))?;
                this.redactor.check_rules(dataset, part)?;
                if !part.history.is_same_as(&part.file.edition) {
                    return Err(replaced_meanwhile(&part.file.name));
                }
            }
            Ok((this.own_files.follow(dataset)?, parts))
        });
        let (state, parts) = checked.await?;

        let mut contracts = Vec::new();
        for part in parts {
            change.events.extend(part.events(&state, BTreeSet::new()));
            contracts.push((part.file.name.clone(), part.next_contract()));
            change.files.push(part.file);
        }
        Ok(contracts)
    }
}
