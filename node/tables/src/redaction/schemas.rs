//! Lets one set of the publisher's schemas serve both an original and its redacted file.
//!
//! The two have the same column names and cells, and differ in their dialects.

use super::selection::{self, RedactedTable};
use super::{Task, notices};
use crate::model::column::Column;
use crate::model::table::fold_name;
use crate::schema::{ChartChoice, ColumnSchema, Dialect, Meaning, Status, TableSchema};

/// Returns the name that a column has in its file.
pub(super) fn header(column: &ColumnSchema) -> &str {
    column.header.as_deref().unwrap_or(&column.name)
}

/// Returns the schemas to read an original by.
pub(super) fn for_original(task: &Task) -> Vec<TableSchema> {
    let mut schemas = task.schemas.clone();
    if task.has_exact_dialects {
        return schemas;
    }

    let layouts = &task.redaction.layouts;
    if schemas.is_empty() {
        return layouts
            .iter()
            .map(|layout| TableSchema { columns: Vec::new(), ..layout.clone() })
            .collect();
    }

    for (index, schema) in schemas.iter_mut().enumerate() {
        let named = layouts.iter().find(|layout| layout.source == schema.source);
        let Some(layout) = named.or(layouts.get(index)) else {
            let is_for_original = !schema.warnings.iter().any(notices::is_notice);
            schema.dialect =
                if is_for_original { lasting_part(&schema.dialect) } else { Dialect::default() };
            continue;
        };

        schema.source.clone_from(&layout.source);
        schema.dialect = layout.dialect.clone();
        // A filter may need the convention of a column that has left the schema.
        for column in &layout.columns {
            let is_listed = schema.columns.iter().any(|listed| header(listed) == column.name);
            if !schema.columns.is_empty() && !is_listed {
                schema.columns.push(column.clone());
            }
        }
    }
    schemas
}

/// Leaves the rows and the delimiter to inference.
pub(super) fn without_rows(schemas: &[TableSchema]) -> Vec<TableSchema> {
    let inferred = |schema: &TableSchema| TableSchema {
        dialect: Dialect {
            encoding: schema.dialect.encoding.clone(),
            range: schema.dialect.range.clone(),
            label_below_range: schema.dialect.label_below_range.clone(),
            ..Dialect::default()
        },
        ..schema.clone()
    };
    schemas.iter().map(inferred).collect()
}

/// Drops the statements that are true of every redacted file, because a schema may come from one.
fn lasting_part(dialect: &Dialect) -> Dialect {
    Dialect {
        encoding: dialect.encoding.clone().filter(|name| !name.eq_ignore_ascii_case("utf-8")),
        backslash_escapes: dialect.backslash_escapes.filter(|escapes| *escapes),
        footer_rows: dialect.footer_rows.filter(|rows| *rows > 0),
        ..dialect.clone()
    }
}

/// Returns how later originals are to be read: the dialects that a person has stated, and the
/// conventions of columns, which a filter may need after its column has left the schema.
pub(super) fn layouts(
    tables: &[RedactedTable<'_>],
    stated: &[TableSchema],
    task: &Task,
) -> Vec<TableSchema> {
    let with_convention = |column: &Column| {
        let meaning =
            Meaning { convention: Some(column.meaning().convention?), ..Meaning::default() };
        Some(ColumnSchema {
            name: selection::header(column).to_owned(),
            meaning,
            ..ColumnSchema::default()
        })
    };

    let layout = |(index, table): (usize, &RedactedTable<'_>)| {
        let schema = schema_of_table(stated, tables, index)
            .filter(|schema| schema.status == Status::Confirmed || !task.has_exact_dialects);
        TableSchema {
            source: table.original.source.clone(),
            dialect: Dialect {
                range: table.original.dialect.range.clone(),
                label_below_range: table.original.dialect.label_below_range.clone(),
                ..schema.map_or_default(|schema| lasting_part(&schema.dialect))
            },
            columns: table.original.columns.iter().filter_map(with_convention).collect(),
            ..TableSchema::default()
        }
    };
    tables.iter().enumerate().map(layout).collect()
}

/// Finds the schema of a table by its name, or by its position if all tables have other names.
fn schema_of_table<'s>(
    schemas: &'s [TableSchema],
    tables: &[RedactedTable<'_>],
    index: usize,
) -> Option<&'s TableSchema> {
    let named = |table: &RedactedTable<'_>| {
        schemas.iter().find(|schema| schema.source == table.original.source)
    };
    if tables.iter().any(|table| named(table).is_some()) {
        named(tables.get(index)?)
    } else {
        schemas.get(index)
    }
}

/// Returns the schemas to read the redacted file by. `written` has their sources and dialects.
pub(super) fn for_redacted(
    tables: &[RedactedTable<'_>],
    written: Vec<TableSchema>,
    task: &Task,
) -> Vec<TableSchema> {
    let mut schemas = Vec::new();
    for (index, (table, layout)) in tables.iter().zip(written).enumerate() {
        let stated = schema_of_table(&task.schemas, tables, index);
        // A confirmed schema is passed on as it is, so that the reader finds any misfit.
        let confirmed = stated.filter(|schema| schema.status == Status::Confirmed);
        let mut schema = confirmed.cloned().unwrap_or_else(|| table.original.schema());

        let earlier =
            if task.applied.is_empty() { None } else { stated.map(|schema| &*schema.warnings) };
        schema.warnings =
            notices::for_table(table, &task.redaction.rules, earlier.unwrap_or_default());
        schema.source = layout.source;
        schema.dialect = layout.dialect;
        remove_private_parts(&mut schema, table);
        schemas.push(schema);
    }
    schemas
}

/// Removes the left-out columns from a schema, and everything that can quote a removed cell.
fn remove_private_parts(schema: &mut TableSchema, table: &RedactedTable<'_>) {
    let describes = |stated: &ColumnSchema, column: &Column| {
        stated.name == column.key
            || fold_name(header(stated)) == fold_name(selection::header(column))
    };

    let dropped = schema
        .columns
        .extract_if(.., |stated| table.dropped_columns().any(|column| describes(stated, column)));
    let dropped: Vec<String> = dropped.map(|stated| stated.name).collect();

    let mut masked = Vec::new();
    for column in table.columns() {
        if column.mask.is_none() && column.original.heading.crs.is_none() {
            continue;
        }
        for stated in schema.columns.iter_mut().filter(|stated| describes(stated, column.original))
        {
            stated.meaning.crs = column.original.crs().map(|crs| crs.to_string());
            if column.mask.is_some() {
                stated.meaning.not_totals.clear();
                if schema.status == Status::Inferred {
                    stated.kind.take_if(|kind| kind.has_ranks());
                }
                masked.push(stated.name.clone());
            }
        }
    }

    drop_dependent_key_and_chart(schema, &dropped, &masked);
}

/// Removes a key or a chart that depends on a column which is left out or masked.
fn drop_dependent_key_and_chart(schema: &mut TableSchema, dropped: &[String], masked: &[String]) {
    let is_changed = |name: &String| dropped.contains(name) || masked.contains(name);
    if schema.primary_key.iter().any(is_changed) {
        schema.primary_key.clear();
    }
    if let ChartChoice::Chosen(chart) = &schema.chart {
        let drawn = [Some(&chart.along), chart.measure.as_ref(), chart.by.as_ref()];
        if drawn.iter().flatten().any(|name| dropped.contains(name))
            || chart.only.keys().any(is_changed)
        {
            schema.chart = ChartChoice::Automatic;
        }
    }
}
