//! Reads the tables of a file by [`Instructions`], and describes them for signing.
//!
//! Invariant: a file that no longer fits its carried-over schema has a warning and no chart, and
//! its schema does not count as confirmed.

use dela_files::{EditionSchema, Instructions};
use dela_tables::redaction::{is_notice, is_redacted};
use dela_tables::schema::{ChartChoice, Status, TableSchema};
use dela_tables::{Hint, Input, Sentence, Table, Unreadable, Warning, WarningCode, read_input};

use super::outlined;

/// The most bytes of table schemas that are signed for one edition: about 3,000 columns. The rest
/// of a record is for the chart and for earlier editions.
const SCHEMA_BYTES_MAX: usize = 300 * 1024;

/// The most bytes of a signed chart. Six lines of 400 points take about half of that.
const CHART_BYTES_MAX: usize = 100 * 1024;

pub(super) fn read(
    file: &Input<'_>,
    hint: Hint<'_>,
    how: &Instructions,
) -> Result<Vec<Table>, Unreadable> {
    match how {
        Instructions::Supplied(schemas) => {
            Ok(with_notices(read_input(file, hint, schemas)?, schemas))
        }
        Instructions::Carried(schemas) => {
            Ok(with_notices(read_by_carried_schemas(file, hint, schemas)?, schemas))
        }
        Instructions::Outlined(outlines) => outlined::read(file, hint, outlines),
        Instructions::Signed(schemas) => {
            let mut tables = read_input(file, hint, schemas)?;
            for table in &mut tables {
                if let Some(schema) = schemas.iter().find(|schema| schema.source == table.source())
                {
                    // This node's own warnings are kept in addition to the signed ones.
                    let own = table.warnings().iter().cloned();
                    table.set_warnings(schema.warnings.iter().cloned().chain(own).collect());
                }
            }
            Ok(tables)
        }
    }
}

/// Gives tables the notices of a redaction from their schemas, which no reading can find.
fn with_notices(mut tables: Vec<Table>, schemas: &[TableSchema]) -> Vec<Table> {
    if !is_redacted(schemas) {
        return tables;
    }

    for (table, schema) in tables.iter_mut().zip(schemas) {
        let notices = schema.warnings.iter().filter(|warning| is_notice(warning));
        table.set_warnings(notices.chain(table.warnings()).cloned().collect());
    }
    tables
}

/// Reads a new edition by the confirmed schemas of an earlier one.
fn read_by_carried_schemas(
    file: &Input<'_>,
    hint: Hint<'_>,
    old: &[TableSchema],
) -> Result<Vec<Table>, Unreadable> {
    let old = &old.iter().map(without_dated_title).collect::<Vec<_>>();
    let mut tables = read_input(file, hint, old)?;
    let moved: Vec<bool> = tables
        .iter()
        .zip(old)
        .map(|(new, old)| skips_data(new, old) || takes_notes(new, old))
        .collect();
    if moved.contains(&true) {
        // This frees the memory before the file is read again.
        drop(tables);
        tables = with_inferred_rows(file, hint, old, &moved)?;
    }

    let misfits_by_table: Vec<Vec<Warning>> = tables.iter().map(misfit_warnings).collect();
    if misfits_by_table.iter().all(Vec::is_empty) {
        return Ok(tables);
    }

    let mut revised = Vec::new();
    for (index, (table, misfits)) in tables.iter().zip(&misfits_by_table).enumerate() {
        revised.push(if misfits.is_empty() {
            table.schema()
        } else {
            unconfirmed_schema(table, old.get(index))
        });
    }
    drop(tables);

    let mut tables = read_input(file, hint, &revised)?;
    for (table, mut misfits) in tables.iter_mut().zip(misfits_by_table) {
        if !misfits.is_empty() {
            misfits.insert(0, no_longer_fits_warning());
            outlined::replace_misfit_warnings(table, misfits);
        }
    }
    Ok(tables)
}

fn misfit_warnings(table: &Table) -> Vec<Warning> {
    table
        .warnings()
        .iter()
        .filter(|warning| warning.is(WarningCode::SchemaMisfit))
        .cloned()
        .collect()
}

/// Returns the schema for a table that no longer fits its `old` one.
fn unconfirmed_schema(table: &Table, old: Option<&TableSchema>) -> TableSchema {
    let mut schema = table.schema();
    // With most columns gone, the old layout does not apply to this file either.
    if old.is_none_or(|old| !has_most_columns(table, old)) {
        schema = TableSchema::default();
        table.source().clone_into(&mut schema.source);
    }
    schema.status = Status::Inferred;
    schema.chart = ChartChoice::None;
    schema
}

/// A title with a period describes only the edition that it was written for.
fn without_dated_title(schema: &TableSchema) -> TableSchema {
    let mut schema = schema.clone();
    if schema.has_dated_title() {
        schema.chart_title = None;
    }
    schema
}

/// Returns whether an earlier edition's rows of units or notes hold data in this one.
fn skips_data(table: &Table, old: &TableSchema) -> bool {
    let skips =
        |warnings: &[Warning]| warnings.iter().any(|warning| warning.is(WarningCode::RowsSkipped));
    // Release 0.2.0 counted the rows below the table without recording their label.
    let is_unlabelled =
        || old.dialect.footer_label.is_none() && table.schema().dialect.footer_label.is_some();
    skips(table.warnings()) && (!skips(&old.warnings) || is_unlabelled())
}

/// Returns whether notes have appeared where an earlier edition had data.
fn takes_notes(table: &Table, old: &TableSchema) -> bool {
    let takes = |warnings: &[Warning]| {
        warnings.iter().any(|warning| warning.is(WarningCode::FooterGuessed))
    };
    old.status == Status::Confirmed && takes(table.warnings()) && !takes(&old.warnings)
}

/// Reads a file by schemas, but infers where the rows are in the tables that have `moved`.
fn with_inferred_rows(
    file: &Input<'_>,
    hint: Hint<'_>,
    old: &[TableSchema],
    moved: &[bool],
) -> Result<Vec<Table>, Unreadable> {
    let mut schemas = old.to_vec();
    for (schema, _) in schemas.iter_mut().zip(moved).filter(|(_, moved)| **moved) {
        let dialect = &mut schema.dialect;
        dialect.header_rows = None;
        dialect.unit_row = None;
        dialect.first_row = None;
        dialect.footer_rows = None;
        dialect.range = None;
    }

    let mut tables = read_input(file, hint, &schemas)?;
    for (table, _) in tables.iter_mut().zip(moved).filter(|(_, moved)| **moved) {
        let message = Sentence {
            swedish: "Tabellen börjar eller slutar inte där den gjorde tidigare.".to_owned(),
            english: "The table does not begin or end where it did before.".to_owned(),
        };
        let mut warnings = vec![Warning::from_code(WarningCode::SchemaMisfit, message)];
        warnings.extend_from_slice(table.warnings());
        table.set_warnings(warnings);
    }
    Ok(tables)
}

fn has_most_columns(table: &Table, schema: &TableSchema) -> bool {
    let present = schema.columns.iter().filter(|column| table.column(&column.name).is_some());
    present.count() * 2 > schema.columns.len()
}

fn no_longer_fits_warning() -> Warning {
    let message = Sentence {
        swedish: "Filen har en annan uppställning än den som utgivaren bekräftade för en tidigare \
                  utgåva. Inget diagram visas förrän utgivaren har granskat den."
            .to_owned(),
        english: "The file's layout differs from the one that the publisher confirmed for an \
                  earlier edition. No chart is shown until the publisher has reviewed it."
            .to_owned(),
    };
    Warning::from_code(WarningCode::SchemaMisfit, message)
}

/// Returns the schema to sign for these tables, and whether all of them fit in it.
pub(super) fn describe(tables: &[Table]) -> (EditionSchema, bool) {
    let mut schema = EditionSchema::default();
    let mut room_bytes = SCHEMA_BYTES_MAX;
    let chart = tables.first().and_then(Table::default_chart);
    schema.chart = chart.filter(|chart| json_bytes(chart) <= CHART_BYTES_MAX);
    for table in tables {
        let described = table.schema();
        let Some(remaining) = room_bytes.checked_sub(json_bytes(&described)) else {
            return (schema, false);
        };
        room_bytes = remaining;
        schema.tables.push(described);
    }
    (schema, true)
}

fn json_bytes(value: &impl serde::Serialize) -> usize {
    serde_json::to_vec(value).map_or(usize::MAX, |json| json.len())
}

/// Returns the key to store the tables under, and the schema to keep with them.
pub(super) fn key_and_schema(
    how: &Instructions,
    schema: EditionSchema,
    is_complete: bool,
) -> (String, Option<EditionSchema>) {
    match how {
        Instructions::Outlined(_) => (how.key(), None),
        // Reading by the schema that is about to be signed gives these same tables.
        Instructions::Supplied(_) | Instructions::Carried(_) if is_complete => {
            (Instructions::Signed(schema.tables.clone()).key(), Some(schema))
        }
        _ => (how.key(), Some(schema)),
    }
}
