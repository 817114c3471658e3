//! Terminal output for the tables in a file: outlines, schemas, changes and warnings.

use std::io;

use dela_protocol::api::Finding;
use dela_protocol::edition::Edition;
use dela_tables::diff::{Counts, Difference};
use dela_tables::schema::{ColumnSchema, Dialect, Summing, TableSchema};
use dela_tables::{Kind, exchange, has_identity_number, mask_identity_numbers};
use serde_json::Value;

use crate::client::ListedFile;
use crate::output::{Cut, Left, Output, Table, clean, count};

/// How many tables of a file are listed.
const TABLES_SHOWN: usize = 20;

/// How many columns of a table are named in its outline.
const COLUMNS_SHOWN: usize = 8;

/// How many changed values are shown as examples.
const CHANGES_SHOWN: usize = 5;

/// Prints one line for each table of an edition, or why it has none.
pub(super) fn print_outlines_or_reason(
    edition: &Edition,
    why_no_table: Option<&str>,
    output: &mut Output,
) -> io::Result<()> {
    print_outlines(edition, output)?;
    output.field("no table", &clean(why_no_table.unwrap_or_default()))
}

/// Prints one line for each table of an edition.
pub(super) fn print_outlines(edition: &Edition, output: &mut Output) -> io::Result<()> {
    for table in edition.tables.iter().take(TABLES_SHOWN) {
        let names: Vec<_> =
            table.columns.iter().take(COLUMNS_SHOWN).map(|column| clean(&column.name)).collect();
        let ellipsis = if table.columns.len() > COLUMNS_SHOWN { ", …" } else { "" };
        let title = if table.title.is_empty() { "table" } else { &table.title };
        let rows = count(table.rows, "row", "rows");
        output.field(&clean(title), &format!("{rows}: {}{ellipsis}", names.join(", ")))?;
    }
    Ok(())
}

/// Prints the first rows of an edition's main table, without identity numbers.
pub(super) fn print_first_rows(edition: &Edition, output: &mut Output) -> io::Result<()> {
    let Some(outline) = edition.tables.first() else { return Ok(()) };
    let names: Vec<_> = outline.columns.iter().map(|column| clean(&column.name)).collect();
    let mut table = Table::new(names.iter().map(|name| Cut(name)).collect::<Vec<_>>());
    for row in &outline.first_rows {
        table.row(row.iter().map(|cell| {
            if has_identity_number(cell) { mask_identity_numbers(cell) } else { cell.clone() }
        }));
    }

    output.line("")?;
    let hidden = output.wide_table(table)? as u64;
    if hidden > 0 {
        output.say(&format!("{} not shown; --json has them", count(hidden, "column", "columns")));
    }
    if outline.first_rows.iter().flatten().any(|cell| has_identity_number(cell)) {
        output.warning("identity numbers are hidden only in this preview, and not in the file");
    }
    output.line("")
}

/// Prints warnings to stderr.
pub(super) fn print_warnings<'a>(
    warnings: impl IntoIterator<Item = &'a Finding>,
    output: &mut Output,
) {
    for warning in warnings {
        output.warning(&clean(&warning.message));
    }
}

/// Prints the schema status, changes, citation and warnings of a shared file.
pub(super) fn print_file_details(file: &ListedFile, output: &mut Output) -> io::Result<()> {
    output.field("schema", &clean(file.schema_status.as_deref().unwrap_or_default()))?;
    if let Some(newest) = file.editions.first() {
        output.field("changes", &newest.changes.map_or_default(describe_counts))?;
        output.field("cite as", &clean(&newest.citation))?;
    }
    file.warnings.iter().try_for_each(|warning| output.field("warning", &clean(&warning.message)))
}

fn describe_counts(counts: Counts) -> String {
    let Counts { added, removed, changed, .. } = counts;
    format!("{} added, {removed} removed, {changed} changed", count(added as u64, "row", "rows"))
}

/// Prints how a table differs from its previous edition.
pub(super) fn print_difference_summary(
    difference: &Difference,
    output: &mut Output,
) -> io::Result<()> {
    let part = if difference.is_partial { ", in the part that is shown" } else { "" };
    output.field("changes", &format!("{}{part}", describe_counts(difference.counts)))?;
    output.field("new columns", &clean(&difference.columns_added.join(", ")))?;
    output.field("lost columns", &clean(&difference.columns_removed.join(", ")))
}

/// Prints the summary of a difference, and its first changed cells.
pub(super) fn print_difference(difference: &Difference, output: &mut Output) -> io::Result<()> {
    print_difference_summary(difference, output)?;

    let mut printed_count = 0;
    for row in &difference.rows {
        let cell_pairs = row.old.iter().zip(&row.new);
        for (column, (old, new)) in difference.columns.iter().zip(cell_pairs) {
            if old == new {
                continue;
            }
            let label = format!("row {}", row.new_row.unwrap_or_default());
            output.field(&label, &clean(&format!("{column}: {old} → {new}")))?;
            printed_count += 1;
            if printed_count == CHANGES_SHOWN {
                return Ok(());
            }
        }
    }
    Ok(())
}

/// Prints Table Schemas in a readable form.
pub(super) fn print_schemas(schemas: &[Value], output: &mut Output) -> io::Result<()> {
    for exported in schemas {
        let Ok(imported) = exchange::import(exported.to_string().as_bytes()) else { continue };
        let status = exported.get("dela:status").and_then(Value::as_str).unwrap_or_default();
        imported.tables.iter().try_for_each(|table| print_schema(table, status, output))?;
    }
    Ok(())
}

fn print_schema(schema: &TableSchema, status: &str, output: &mut Output) -> io::Result<()> {
    output.line("")?;
    let of_source =
        if schema.source.is_empty() { String::new() } else { format!(" of {}", schema.source) };
    output.heading(&clean(&format!("Schema{of_source} ({status})")))?;
    print_dialect(&schema.dialect, output)?;
    let mut table = Table::new([Cut("COLUMN"), Left("TYPE"), Left("UNIT"), Left("SUMMED")]);
    for column in &schema.columns {
        let summed = match column.meaning.stated_summing(schema.status) {
            Some(Summing::Always) => "always",
            Some(Summing::WithinPeriods) => "within a period",
            _ if column.kind != Some(Kind::Number) => "",
            Some(_) => "never",
            None => "not stated",
        };
        let unit = column.unit.clone().unwrap_or_default();
        table.row([column.name.clone(), column_type(column), unit, summed.to_owned()]);
    }
    output.table(&table)
}

fn print_dialect(dialect: &Dialect, output: &mut Output) -> io::Result<()> {
    output.field("encoding", &clean(dialect.encoding.as_deref().unwrap_or_default()))?;
    if let Some(delimiter) = dialect.delimiter {
        let name = match delimiter {
            '\t' => "tab".to_owned(),
            '\0' => "none".to_owned(),
            other => other.to_string(),
        };
        output.field("delimiter", &clean(&name))?;
    }
    if let Some(header_rows) = &dialect.header_rows {
        let rows: Vec<String> = header_rows.iter().map(|row| format!("row {row}")).collect();
        let header = if rows.is_empty() { "none".to_owned() } else { rows.join(" and ") };
        output.field("header", &header)?;
    }
    if let Some(row) = dialect.unit_row {
        output.field("units", &format!("row {row}"))?;
    }
    if let Some(rows) = dialect.footer_rows
        && rows > 0
    {
        output.field("notes below", &count(rows as u64, "row", "rows"))?;
    }
    Ok(())
}

fn column_type(column: &ColumnSchema) -> String {
    let detail = match (column.kind, column.decimal_comma, column.month_first) {
        (Some(Kind::Number), Some(true), _) => ", decimal comma",
        (Some(Kind::Date), _, Some(true)) => ", month first",
        _ => "",
    };
    format!("{}{detail}", column.kind.map_or("undecided", kind_name))
}

/// Returns the name of a column type.
pub(super) const fn kind_name(kind: Kind) -> &'static str {
    match kind {
        Kind::Text => "text",
        Kind::Number => "number",
        Kind::Date => "date",
        Kind::Boolean => "yes or no",
        Kind::Code => "code",
        Kind::Geometry => "place",
    }
}
