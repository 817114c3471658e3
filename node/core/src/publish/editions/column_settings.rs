//! Copies the settings that belong to a table from one file's schema to another's.
//!
//! Invariant: how a file is written stays with that file: its layout, and its notation of numbers and
//! dates. A unit never replaces another unit that the file has.

use dela_tables::Kind;
use dela_tables::schema::{ChartChoice, ColumnSchema};

use crate::query::listings::columns::header;

/// Gives a column all the settings of the same column in its table.
pub(super) fn inherit(column: &mut ColumnSchema, model: &ColumnSchema) {
    rename(column, &model.name);
    column.title.clone_from(&model.title);
    if model.description.is_some() {
        column.description.clone_from(&model.description);
    }
    if model.unit.is_some() && (unit(column).is_empty() || has_unit_of_model(column, model)) {
        column.unit.clone_from(&model.unit);
    }
    // Any cell fits these types.
    if matches!(model.kind, Some(Kind::Text | Kind::Code)) {
        set_kind(column, model.kind);
    }

    let own = core::mem::replace(&mut column.meaning, model.meaning.clone());
    column.meaning.convention = own.convention;
    column.meaning.crs = own.crs;
}

/// Gives a column the settings that differ between two states of the same column in its table.
pub(super) fn follow(column: &mut ColumnSchema, before: &ColumnSchema, after: &ColumnSchema) {
    macro_rules! follow {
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
        follow!(unit);
    }
    follow!(title, description, missing_values);
    follow!(meaning.role, meaning.summing, meaning.forbids_sums, meaning.never_added);
    follow!(meaning.units, meaning.period, meaning.convention, meaning.crs);
    follow_list(&mut column.meaning.totals, &before.meaning.totals, &after.meaning.totals);
    let old = &before.meaning.not_totals;
    let new = &after.meaning.not_totals;
    follow_list(&mut column.meaning.not_totals, old, new);
}

/// Each file may have labels of its own, so a list only gains and loses those that changed.
fn follow_list(list: &mut Vec<String>, before: &[String], after: &[String]) {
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
    let renamed = || {
        let mut chosen = chosen.clone();
        for name in chosen.measure.iter_mut().chain(&mut chosen.by).chain([&mut chosen.along]) {
            *name = new_name(name)?;
        }
        let only = chosen.only.iter().map(|(name, value)| Some((new_name(name)?, value.clone())));
        chosen.only = only.collect::<Option<_>>()?;
        Some(ChartChoice::Chosen(chosen))
    };
    renamed().unwrap_or_default()
}
