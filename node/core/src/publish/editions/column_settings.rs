//! Copies the settings that belong to a table from one file's schema to another's.
//!
//! Invariant: how a file is written stays with that file: its layout, and its notation of numbers and
//! dates. A unit never replaces another unit that the file has.

use dela_tables::Kind;
use dela_tables::schema::{ChartChoice, ColumnSchema};

use crate::query::listings::columns::header;

/// Gives a column all the settings of the same column in its table.
pub(super) fn inherit_settings(column: &mut ColumnSchema, table_column: &ColumnSchema) {
    rename(column, &table_column.name);
    column.title.clone_from(&table_column.title);
    if table_column.description.is_some() {
        column.description.clone_from(&table_column.description);
    }
    let has_own_unit = !unit(column).is_empty() && !has_unit_of_model(column, table_column);
    if table_column.unit.is_some() && !has_own_unit {
        column.unit.clone_from(&table_column.unit);
    }
    // Any cell fits these types.
    if matches!(table_column.kind, Some(Kind::Text | Kind::Code)) {
        set_kind(column, table_column.kind);
    }

    // How the file writes its values stays with the file.
    let file_meaning = core::mem::replace(&mut column.meaning, table_column.meaning.clone());
    column.meaning.convention = file_meaning.convention;
    column.meaning.crs = file_meaning.crs;
}

/// Gives a column the settings that differ between two states of the same column in its table.
pub(super) fn apply_changed_settings(
    column: &mut ColumnSchema,
    before: &ColumnSchema,
    after: &ColumnSchema,
) {
    /// Copies each of these fields to `column`, if it differs between `before` and `after`.
    macro_rules! copy_if_changed {
        ($($($field:ident).+),+) => {
            $(if before.$($field).+ != after.$($field).+ {
                column.$($field).+.clone_from(&after.$($field).+);
            })+
        };
    }

    if before.name != after.name {
        rename(column, &after.name);
    }
    if before.kind != after.kind && after.kind.is_some() {
        set_kind(column, after.kind);
    }
    // A column that states a different unit keeps it.
    if unit(column).is_empty() || unit(column) == unit(before) {
        copy_if_changed!(unit);
    }
    copy_if_changed!(title, description, missing_values);
    copy_if_changed!(meaning.role, meaning.summing, meaning.forbids_sums, meaning.never_added);
    copy_if_changed!(meaning.units, meaning.period, meaning.convention, meaning.crs);
    apply_list_changes(&mut column.meaning.totals, &before.meaning.totals, &after.meaning.totals);
    let old = &before.meaning.not_totals;
    let new = &after.meaning.not_totals;
    apply_list_changes(&mut column.meaning.not_totals, old, new);
}

/// Each file may have labels of its own, so a list only gains and loses those that changed.
fn apply_list_changes(list: &mut Vec<String>, before: &[String], after: &[String]) {
    list.retain(|value| after.contains(value) || !before.contains(value));
    for value in after {
        if !before.contains(value) && !list.contains(value) {
            list.push(value.clone());
        }
    }
}

fn unit(column: &ColumnSchema) -> &str {
    column.unit.as_deref().unwrap_or_default()
}

/// Returns whether a column has the unit that the model's file had before any correction.
fn has_unit_of_model(column: &ColumnSchema, model: &ColumnSchema) -> bool {
    model.file_unit.as_deref() == Some(unit(column))
}

fn set_kind(column: &mut ColumnSchema, kind: Option<Kind>) {
    if column.kind != kind {
        column.kind = kind;
        column.decimal_comma = None;
        column.month_first = None;
    }
}

fn rename(column: &mut ColumnSchema, name: &str) {
    let heading = header(column).to_owned();
    column.header = (heading != name).then_some(heading);
    name.clone_into(&mut column.name);
}

/// Returns a chart with other names for its columns, or the automatic one if a column has none.
pub(super) fn renamed_chart(
    chart: &ChartChoice,
    new_name: impl Fn(&str) -> Option<String>,
) -> ChartChoice {
    let ChartChoice::Chosen(chosen) = chart else { return chart.clone() };
    let mut renamed = chosen.clone();

    let axes = renamed.measure.iter_mut().chain(&mut renamed.by).chain([&mut renamed.along]);
    for column in axes {
        let Some(name) = new_name(column) else { return ChartChoice::default() };
        *column = name;
    }

    let filters =
        renamed.only.iter().map(|(column, value)| Some((new_name(column)?, value.clone())));
    let Some(filters) = filters.collect() else { return ChartChoice::default() };
    renamed.only = filters;
    ChartChoice::Chosen(renamed)
}
