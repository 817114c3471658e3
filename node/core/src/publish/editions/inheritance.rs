//! Gives a new part the schema of its table, and a new edition the types of the previous one.
//!
//! Invariant: a part's columns are matched by their original headings, whoever submits it.

use dela_files::Received;
use dela_protocol::id::EntityId;
use dela_tables::redaction::is_notice;
use dela_tables::schema::{ColumnSchema, Status, TableSchema};
use dela_tables::specification::multi_file::{column_key, is_same_column};
use dela_tables::{Kind, WarningCode};

use super::column_settings::{inherit_settings, renamed_chart};
use super::mappings::confirmed_or_unstated;
use crate::publish::redaction::PlannedRules;
use crate::publish::series::Candidate;
use crate::publish::{EditionOptions, PublishError, Publisher, ReadFile};
use crate::query::listings::columns::header;
use crate::query::specifications::DatasetKey;

impl Publisher {
    /// Reads a file that is new in its dataset, by the schema of the table that it joins.
    pub(in crate::publish) async fn read_new_file(
        &self,
        dataset: EntityId,
        received: Received,
        rules: PlannedRules,
        options: &EditionOptions,
    ) -> Result<ReadFile, PublishError> {
        let read = |received, options: EditionOptions| {
            let rules = rules.clone();
            Box::pin(async move { self.read_addition(dataset, received, rules, &options).await })
        };
        let mut options = options.clone();
        let candidate = Candidate::new(&options, None);
        // The model is the confirmed schema of the table's last part. Supplied schemas need none.
        let model = if options.file.schemas.is_some() {
            None
        } else {
            self.blocking(move |this| this.last_confirmed(dataset, &candidate)).await?
        };
        let Some((model_name, model)) = model else { return read(received, options).await };

        options.schema_from = Some(model_name);
        let file = read(received, options.clone()).await?;
        if options.declared.is_some() || !file.schemas().iter().any(is_misfit) {
            return Ok(file);
        }

        // The file has other columns, or is written in another way. It inherits what still applies.
        let options_with = |schemas| {
            let mut options = options.clone();
            options.file.schemas = Some(schemas);
            options
        };
        let inferred = read(file.into_submitted(), options_with(Vec::new())).await?;
        let candidate = Candidate::new(&options, None);
        let headings =
            self.blocking(move |this| this.alternative_headings(dataset, &candidate)).await?;
        let is_from_job = options.series.is_some();
        let inherited_schemas =
            with_model_settings(inferred.schemas(), &model, &headings, is_from_job);

        let lacks_total = model.dialect.footer_label.is_some()
            && inferred.schemas().first().is_some_and(|main| !has_total(main));

        let file = match inherited_schemas {
            Some(inherited_schemas) => {
                read(inferred.into_submitted(), options_with(inherited_schemas)).await?
            }
            None if is_from_job => return read(inferred.into_submitted(), options).await,
            None => inferred,
        };
        // A job's source is expected to keep its types and units, so such a misfit is held for review.
        if is_from_job && file.schemas().iter().any(is_misfit) {
            return read(file.into_submitted(), options).await;
        }
        Ok(ReadFile { lacks_total, ..file })
    }

    /// Returns each alternative heading in a candidate's table, with its name there. Reads the disk.
    fn alternative_headings(
        &self,
        dataset: EntityId,
        candidate: &Candidate,
    ) -> Result<Vec<(String, String)>, PublishError> {
        let files = self.own_files.signed(&dataset)?;
        let dataset_key = DatasetKey { agency: self.index.own(), dataset };
        let groups = self.index.groups_among(dataset_key, &files)?;
        let parts = candidate.stated_table(&groups);
        let table = parts.first().and_then(|part| groups.table_of(part));
        Ok(table.map_or_default(|table| table.renamed))
    }

    /// Returns the last part of a candidate's table that has a confirmed schema, and that schema. Reads
    /// the disk.
    pub(in crate::publish) fn last_confirmed(
        &self,
        dataset: EntityId,
        candidate: &Candidate,
    ) -> Result<Option<(String, TableSchema)>, PublishError> {
        let files = self.own_files.signed(&dataset)?;
        let dataset_key = DatasetKey { agency: self.index.own(), dataset };
        let parts = candidate.stated_table(&self.index.groups_among(dataset_key, &files)?);

        for file in files.iter().rev().filter(|file| parts.contains(&file.name)) {
            let Some(edition) = file.newest() else { continue };
            let schemas = self.own_files.signed_schemas(dataset, &file.name, &edition.file)?;
            let main = schemas.into_iter().next();
            if let Some(main) = main.filter(|main| main.status == Status::Confirmed) {
                return Ok(Some((file.name.clone(), main)));
            }
        }
        Ok(None)
    }
}

fn has_total(table: &TableSchema) -> bool {
    table.warnings.iter().any(|warning| warning.is(WarningCode::TotalRow))
}

fn is_misfit(table: &TableSchema) -> bool {
    table.warnings.iter().any(|warning| warning.is(WarningCode::SchemaMisfit))
}

/// Returns the schemas that read a file again with another schema for its main table.
pub(in crate::publish) fn with_main(
    mut main_table: TableSchema,
    tables: &[TableSchema],
) -> Vec<TableSchema> {
    // Stating the dialect would hide the warnings about guessing it. A row of totals is never guessed.
    let was_guessed = main_table.warnings.iter().any(|warning| !is_notice(warning));
    if was_guessed && !main_table.warnings.iter().any(is_notice) {
        let guessed = core::mem::take(&mut main_table.dialect);
        if guessed.footer_label.is_some() {
            main_table.dialect.footer_rows = guessed.footer_rows;
            main_table.dialect.footer_label = guessed.footer_label;
        }
    }
    [main_table].into_iter().chain(tables.iter().skip(1).map(confirmed_or_unstated)).collect()
}

/// Returns the inferred schemas of a file with the settings of its table's `model`, unless they have no
/// column in common. The result is confirmed only if it has the model's columns, types and units.
///
/// A file `is_from_job` if the same program has written the model. Its cells are then read like the
/// model's, and it must have most of those columns.
fn with_model_settings(
    inferred: &[TableSchema],
    model: &TableSchema,
    headings: &[(String, String)],
    is_from_job: bool,
) -> Option<Vec<TableSchema>> {
    let mut main = inferred.first()?.clone();
    let mut unmatched: Vec<&ColumnSchema> = model.columns.iter().collect();
    let mut is_same_table = main.columns.len() == model.columns.len();

    for column in &mut main.columns {
        let heading = header(column).to_owned();
        let Some(position) = position_by_heading(&unmatched, &heading, headings) else { continue };
        let model_column = unmatched.remove(position);

        let old_name = column.name.clone();
        if is_from_job {
            let header = (heading != model_column.name).then_some(heading);
            column.clone_from(model_column);
            column.header = header;
        } else {
            inherit_settings(column, model_column);
        }
        for key in main.primary_key.iter_mut().filter(|key| **key == old_name) {
            key.clone_from(&column.name);
        }
        let has_same_type = column.kind.is_none()
            || model_column.kind.is_none()
            || column.kind == model_column.kind;
        is_same_table &= has_same_type && column.unit == model_column.unit;
    }

    let lacks_all_columns = unmatched.len() == model.columns.len();
    let lacks_most_columns = unmatched.len() * 2 > model.columns.len();
    if lacks_all_columns || (is_from_job && lacks_most_columns) {
        return None;
    }
    if model.dialect.footer_label.is_some() {
        if has_total(&main) {
            main.dialect.footer_rows = Some(main.dialect.footer_rows.unwrap_or_default() + 1);
            main.dialect.footer_label.clone_from(&model.dialect.footer_label);
        } else {
            // A file that lacks the row of totals must not become the model for those that have it.
            is_same_table = false;
        }
    }

    let is_present = |name: &str| unmatched.iter().all(|column| column.name != name);
    main.chart = renamed_chart(&model.chart, |name| is_present(name).then(|| name.to_owned()));
    if main.chart == model.chart && !model.has_dated_title() {
        main.chart_title.clone_from(&model.chart_title);
    }
    if is_same_table && unmatched.is_empty() {
        main.status = Status::Confirmed;
    }
    Some(with_main(main, inferred))
}

/// Finds the column that a heading stands for: by its own heading, or else by its name or one of the
/// table's alternative `headings`.
fn position_by_heading(
    columns: &[&ColumnSchema],
    heading: &str,
    headings: &[(String, String)],
) -> Option<usize> {
    let is_named = |name: &str| is_same_column(name, heading, headings);
    columns
        .iter()
        .position(|column| column_key(header(column)) == column_key(heading))
        .or_else(|| columns.iter().position(|column| is_named(&column.name)))
        .or_else(|| columns.iter().position(|column| is_named(header(column))))
}

/// Returns the schemas by which a new edition keeps the inferred types of the `previous` one, or `None`
/// if it has them already.
///
/// Codes look like whole numbers when none begins with a zero, and an empty column shows no type. Text
/// that becomes numbers is not kept as text, because that is how a faulty export is corrected.
pub(super) fn with_kept_types(
    tables: &[TableSchema],
    previous: &[TableSchema],
) -> Option<Vec<TableSchema>> {
    let inferred = tables.first().filter(|main| main.status == Status::Inferred)?;
    let previous = previous.first()?;
    if tables.iter().any(is_misfit) {
        return None;
    }

    let mut main = inferred.clone();
    for column in &mut main.columns {
        let old = previous.columns.iter().find(|old| header(old) == header(column));
        let old_kind = old.and_then(|old| old.kind);
        let has_warning =
            inferred.warnings.iter().any(|warning| warning.column.as_ref() == Some(&column.name));
        let still_fits = match (old_kind, column.kind) {
            // Codes look like whole numbers when none begins with a zero.
            (Some(Kind::Code), Some(Kind::Number)) => column.decimal_comma.is_none(),
            // An empty column shows no type.
            (Some(Kind::Code | Kind::Number | Kind::Date | Kind::Boolean), None) => !has_warning,
            _ => false,
        };
        if still_fits {
            column.kind = old_kind;
            column.meaning.forbids_sums = None;
        }
    }
    (main != *inferred).then(|| with_main(main, tables))
}
