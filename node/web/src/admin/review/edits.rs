//! Turns the review's form into schemas and redaction rules, and reads the file by them.
//!
//! Invariant: a field changes something only if it was sent and differs from what the page showed.

use dela_core::publish::{PublishError, Publisher};
use dela_tables::redaction::{Action, Rule};
use dela_tables::schema::{ChartChoice, ColumnSchema, Status, TableSchema};

use super::view::View;
use super::{chart, columns, coordinates, layout, redaction, sheets};
use crate::admin::auth::Fields;
use crate::admin::waiting::{WaitingFile, is_misfit};

/// The effect of a form on the file, apart from the new reading.
#[derive(Debug, Default)]
pub(super) struct Effect {
    /// The reason that one of the answers was not applied.
    pub(super) fault: Option<&'static str>,
    /// Whether the result cannot be foreseen from the form, and so must be seen before publishing.
    pub(super) needs_look: bool,
    /// The names of the fields that were not applied, and are shown again as they were typed.
    pub(super) unapplied: Vec<String>,
}

impl Effect {
    pub(super) fn refuse(&mut self, fault: &'static str, fields: &[&str]) {
        self.fault = Some(fault);
        self.keep(fields);
    }

    pub(super) fn keep(&mut self, fields: &[&str]) {
        self.unapplied.extend(fields.iter().map(|name| (*name).to_owned()));
    }
}

/// The changes that a form asks for.
#[derive(Default)]
pub(super) struct Edits {
    schemas: Option<Vec<TableSchema>>,
    rules: Option<Vec<Rule>>,
    /// The settings that the same form stated for a table whose layout it changed.
    carried: Option<TableSchema>,
    /// How many public columns the form's ticks leave out.
    left_out: usize,
    effect: Effect,
}

impl Edits {
    /// Reads the form. It reads the disk.
    pub(super) fn read(file: &WaitingFile, view: View, fields: &Fields) -> Self {
        let mut edits = Self::default();
        let sheets = sheets::all(file);

        let mut rules = file.rules().to_vec();
        redaction::remove(&mut rules, fields);
        edits.left_out = sheets::apply(&mut rules, &sheets, view, fields);
        super::outside::apply(&mut rules, fields);
        redaction::apply(&mut rules, file, fields, &mut edits.effect);
        if rules != file.rules() {
            // Text that was left out has not been shown.
            let drops_outside =
                |rules: &[Rule]| rules.iter().any(|rule| rule.action == Action::DropOutside);
            edits.effect.needs_look |= drops_outside(file.rules()) && !drops_outside(&rules);
            edits.rules = Some(rules);
        }

        let table = sheets.get(view.sheet).and_then(|sheet| sheet.table);
        edits.read_schemas(file, table, fields);
        edits
    }

    fn read_schemas(&mut self, file: &WaitingFile, table: Option<usize>, fields: &Fields) {
        let action = fields.value("do");
        if action == "start-over" {
            self.schemas = Some(Vec::new());
            return;
        }

        let Some(mut main) = file.editable_schema(0) else { return };
        if file.schemas.first().is_some_and(is_misfit) && file.chart.is_none() {
            // The chart was turned off because of the misfit, not by the publisher.
            main.chart = ChartChoice::Automatic;
        }

        let before = main.clone();
        chart::apply(&mut main, file, fields, &mut self.effect);
        let mut edited_other = None;
        match table {
            Some(0) => self.read_table(&mut main, file, 0, fields),
            Some(table) => edited_other = self.read_other_table(file, table, fields),
            None => {}
        }

        let new_main = layout::chosen_main(file, fields);
        let is_main_edited = main != before;
        let has_changes = is_main_edited || edited_other.is_some() || new_main.is_some();
        if !has_changes && action != "reread" {
            return;
        }

        self.effect.needs_look |= new_main.is_some() || file.is_misfit();
        let edited = [is_main_edited.then(|| main.clone()), edited_other];
        let mut schemas = file.with_main(new_main.unwrap_or(main));
        for edited in edited.into_iter().flatten() {
            if let Some(schema) =
                schemas.iter_mut().find(|existing| existing.source == edited.source)
            {
                *schema = edited;
            }
        }
        self.schemas = Some(schemas);
    }

    /// Returns the schema of a table other than the main one, if the form changes it.
    fn read_other_table(
        &mut self,
        file: &WaitingFile,
        index: usize,
        fields: &Fields,
    ) -> Option<TableSchema> {
        let before = file.editable_schema(index)?;
        let mut schema = before.clone();
        self.read_table(&mut schema, file, index, fields);
        if schema == before { None } else { Some(schema) }
    }

    /// Applies the fields for the columns and the layout of the table with this index.
    fn read_table(
        &mut self,
        schema: &mut TableSchema,
        file: &WaitingFile,
        index: usize,
        fields: &Fields,
    ) {
        let Some(read) = file.schemas.get(index) else { return };
        let table = file.read.table_file(index).ok().flatten();
        columns::apply(schema, read, table.as_ref(), fields, &mut self.effect);
        coordinates::apply(schema, fields, &mut self.effect);
        let mut before_layout = schema.clone();
        layout::apply(schema, &read.dialect, table.as_ref(), fields, &mut self.effect);
        self.effect.needs_look |= *schema != before_layout;
        // A new layout discards the columns, so the form's settings for them are carried over.
        if schema.columns.is_empty() {
            before_layout.columns.retain(|column| !read.columns.contains(column));
            if before_layout.chart == read.chart {
                before_layout.chart = ChartChoice::Automatic;
            }
            self.carried = Some(before_layout);
        }
    }

    /// Reads the file by the changes. Returns it as it was if they leave no table.
    pub(super) async fn apply(
        self,
        publisher: &Publisher,
        file: &WaitingFile,
    ) -> Result<(WaitingFile, Effect), PublishError> {
        let Self { schemas, rules, carried, left_out, mut effect } = self;
        if schemas.is_none() && rules.is_none() {
            return Ok((file.clone(), effect));
        }

        let has_no_table = |file: &WaitingFile| file.schemas.is_empty() && !file.is_unredactable();
        let rules_alone = if schemas.is_some() { rules.clone() } else { None };
        let mut changed = Box::pin(file.changed(publisher, schemas, rules)).await?;
        if has_no_table(&changed) {
            effect.fault = Some("no-table");
            // A wrong correction must not put back the columns that the same form unticked.
            if rules_alone.is_some() {
                changed = Box::pin(file.changed(publisher, None, rules_alone)).await?;
            }
            return Ok((if has_no_table(&changed) { file.clone() } else { changed }, effect));
        }

        if let Some(schemas) = carried.and_then(|stated| with_settings(&changed, &stated)) {
            changed = Box::pin(changed.corrected(publisher, schemas)).await?;
        }

        let column_count = |file: &WaitingFile| -> usize {
            file.schemas.iter().map(|schema| schema.columns.len()).sum()
        };
        let has_other_columns = column_count(&changed) + left_out != column_count(file);
        effect.needs_look |= has_other_columns
            || changed.name() != file.name()
            || !changed.has_only_findings_of(file);
        Ok((changed, effect))
    }
}

/// Returns the schemas of a file with the `stated` settings, for the columns that it still has.
/// Returns `None` if that changes nothing.
fn with_settings(file: &WaitingFile, stated: &TableSchema) -> Option<Vec<TableSchema>> {
    let index = file.schemas.iter().position(|schema| schema.source == stated.source)?;
    let before = file.editable_schema(index)?;
    let header = |column: &ColumnSchema| column.header.clone().unwrap_or(column.name.clone());

    let mut schema = before.clone();
    for column in &mut schema.columns {
        if let Some(settings) =
            stated.columns.iter().find(|candidate| header(candidate) == header(column))
        {
            column.clone_from(settings);
        }
    }
    schema.chart = stated.chart.clone();
    schema.chart_title.clone_from(&stated.chart_title);
    if schema == before {
        return None;
    }

    schema.status = Status::Confirmed;
    let mut schemas = file.with_main(file.editable_schema(0)?);
    *schemas.get_mut(index)? = schema;
    Some(schemas)
}
