//! Reads an edition that was signed without a schema, as release 0.1.0 does.
//!
//! Programs query such a table by the names and the order in its signed outline. Those are kept,
//! even where the reader now finds a better header. The better reading becomes a warning, and the
//! table gets no chart until its publisher confirms a schema.

use dela_protocol::edition::TableOutline;
use dela_tables::schema::{ChartChoice, TableSchema};
use dela_tables::{
    Column, Hint, Input, Sentence, Table, Unreadable, Warning, WarningCode, read_input, read_with,
};

use super::outline::shorten;

/// How many column names a warning lists.
const NAMES_LISTED: usize = 6;

/// Reads the tables of a file so that they have the signed names and order.
pub(super) fn read(
    file: &Input<'_>,
    hint: Hint<'_>,
    outlines: &[TableOutline],
) -> Result<Vec<Table>, Unreadable> {
    let mut tables = read_without_conventions(file, hint)?;
    let (matched_outlines, unmatched_outlines) = move_into_signed_order(&mut tables, outlines);

    let mut schemas: Vec<TableSchema> = tables.iter().map(Table::schema).collect();
    let mut warnings = Vec::new();
    for (index, (table, outline)) in tables.iter().zip(matched_outlines).enumerate() {
        if has_signed_names(table, outline) {
            continue;
        }
        let signed = signed_schema(file, hint, table, outline);
        warnings.push((index, other_names_warning(table, signed.is_some())));
        if let Some(schema) = schemas.get_mut(index) {
            if let Some(signed) = signed {
                *schema = signed;
            }
            schema.chart = ChartChoice::None;
        }
    }

    if !warnings.is_empty() {
        // This frees the memory before the file is read again.
        drop(tables);
        tables = read_input(file, hint, &schemas)?;
    }
    for (index, warning) in warnings {
        if let Some(table) = tables.get_mut(index) {
            replace_misfit_warnings(table, vec![warning]);
        }
    }

    for (index, outline) in unmatched_outlines {
        tables.insert(index.min(tables.len()), placeholder(outline)?);
    }
    Ok(tables)
}

/// Puts `warnings` first in a table, in place of its warnings that a schema does not fit.
pub(super) fn replace_misfit_warnings(table: &mut Table, mut warnings: Vec<Warning>) {
    let others = table.warnings().iter().filter(|warning| !warning.is(WarningCode::SchemaMisfit));
    warnings.extend(others.cloned());
    table.set_warnings(warnings);
}

/// Reads a file by inference, but leaves its cells as they were signed.
fn read_without_conventions(file: &Input<'_>, hint: Hint<'_>) -> Result<Vec<Table>, Unreadable> {
    let tables = read_input(file, hint, &[])?;
    if tables.iter().flat_map(Table::columns).all(|column| column.meaning().convention.is_none()) {
        return Ok(tables);
    }

    let mut schemas: Vec<TableSchema> = tables.into_iter().map(|table| table.schema()).collect();
    for schema in &mut schemas {
        schema.dialect = dela_tables::schema::Dialect::default();
        for column in &mut schema.columns {
            column.meaning.convention = None;
            column.kind = None;
        }
    }
    read_input(file, hint, &schemas)
}

/// Returns a table without rows, in place of a signed one that is not really a table, such as a
/// readme file in an archive. The tables after it keep their indexes.
fn placeholder(outline: &TableOutline) -> Result<Table, Unreadable> {
    let mut schema = TableSchema::default();
    schema.dialect.delimiter = Some(';');
    schema.dialect.header_rows = Some(vec![1]);

    // The table is read from a CSV file that has only a header.
    let names = outline.columns.iter().map(|column| column.name.replace('"', "\"\""));
    let header = format!("\"{}\"\n", names.collect::<Vec<_>>().join("\";\""));
    let read = |header: &str| read_with(header.as_bytes(), Hint::default(), &[schema.clone()]);
    let mut table = read(&header).or_else(|_| read("column_1\n"))?.swap_remove(0);
    table.set_warnings(vec![not_a_table_warning(outline)]);
    Ok(table)
}

/// Moves the tables that have an outline to the front, in the order of the outlines. Returns the
/// outlines of those tables, and the outlines that have no table with their indexes.
fn move_into_signed_order<'a>(
    tables: &mut [Table],
    outlines: &'a [TableOutline],
) -> (Vec<&'a TableOutline>, Vec<(usize, &'a TableOutline)>) {
    let mut matched = Vec::new();
    let mut unmatched = Vec::new();
    for (index, outline) in outlines.iter().enumerate() {
        let remaining = tables.get_mut(matched.len()..).unwrap_or_default();
        // A sole outline takes the first table, if none matches it.
        let fallback = (outlines.len() == 1).then_some(0);
        let position = best_match(remaining, outline).or(fallback);
        match position.and_then(|position| remaining.get_mut(..=position)) {
            Some(through_match) => {
                through_match.rotate_right(1);
                matched.push(outline);
            }
            None => unmatched.push((index, outline)),
        }
    }
    (matched, unmatched)
}

/// Returns the position of the table that has an outline's title and column names, or else either.
fn best_match(tables: &[Table], outline: &TableOutline) -> Option<usize> {
    let has_title = |table: &Table| shorten(table.title().unwrap_or_default()) == outline.title;
    let has_names = |table: &Table| has_signed_names(table, outline);
    tables
        .iter()
        .position(|table| has_title(table) && has_names(table))
        .or_else(|| tables.iter().position(|table| has_title(table) && !outline.title.is_empty()))
        .or_else(|| tables.iter().position(has_names))
}

/// Returns whether a table begins with the signed columns. An outline may lack the last ones.
fn has_signed_names(table: &Table, outline: &TableOutline) -> bool {
    let mut pairs = table.columns().iter().zip(&outline.columns);
    table.columns().len() >= outline.columns.len()
        && pairs.all(|(column, signed)| shorten(column.key()) == signed.name)
}

/// Finds the schema by which a table has the signed names above the signed first row.
fn signed_schema(
    file: &Input<'_>,
    hint: Hint<'_>,
    table: &Table,
    outline: &TableOutline,
) -> Option<TableSchema> {
    let Some(signed_row) = outline.first_rows.first() else {
        return schema_with_signed_names(table, outline);
    };
    if is_same_row(table.row(0), signed_row) {
        return schema_with_signed_names(table, outline);
    }

    let head = table.head();
    let position = head.iter().position(|row| has_same_non_empty_cells(&row.cells, signed_row))?;
    let first_row = head.get(position).map(|row| row.number);
    let row_above = position.checked_sub(1).and_then(|above| head.get(above));

    // The signed table had the row above as its header, or else no header.
    let header_choices = row_above.map(|row| vec![row.number]).into_iter().chain([Vec::new()]);
    for header_rows in header_choices {
        let mut schema = table.schema();
        schema.columns.clear();
        schema.dialect.header_rows = Some(header_rows);
        schema.dialect.unit_row = None;
        schema.dialect.first_row = first_row;

        let Ok(tables) = read_input(file, hint, &[schema]) else { continue };
        if let Some(reread) = tables.first()
            && is_same_row(reread.row(0), signed_row)
            && let Some(schema) = schema_with_signed_names(reread, outline)
        {
            return Some(schema);
        }
    }
    None
}

/// The first rows of a file may have empty columns that its table lacks.
fn has_same_non_empty_cells(cells: &[String], signed: &[String]) -> bool {
    let non_empty = |cells: &[String]| -> Vec<String> {
        cells.iter().filter(|cell| !cell.trim().is_empty()).cloned().collect()
    };
    let cells = non_empty(cells);
    !cells.is_empty() && is_same_row(cells.iter().map(String::as_str), &non_empty(signed))
}

/// Returns whether most cells are the signed ones. Only ASCII letters and digits are compared,
/// because the reader may now choose another encoding or show a number in its format.
fn is_same_row<'a>(cells: impl Iterator<Item = &'a str>, signed: &[String]) -> bool {
    /// Both texts may be cut off, but not before this many characters.
    const COMPARED: usize = 50;
    let plain = |text: &str| -> String {
        text.trim().chars().take(COMPARED).filter(char::is_ascii_alphanumeric).collect()
    };
    let same: Vec<bool> =
        cells.zip(signed).map(|(cell, other)| plain(cell) == plain(other)).collect();
    same.iter().filter(|is_same| **is_same).count() * 2 > same.len()
}

/// Returns the schema of a table with its columns renamed to the signed names.
fn schema_with_signed_names(table: &Table, outline: &TableOutline) -> Option<TableSchema> {
    let mut schema = table.schema();
    if schema.columns.len() < outline.columns.len() {
        return None;
    }
    for (column, signed) in schema.columns.iter_mut().zip(&outline.columns) {
        if shorten(&column.name) != signed.name {
            let name_in_file = core::mem::replace(&mut column.name, signed.name.clone());
            column.header.get_or_insert(name_in_file);
        }
    }
    Some(schema)
}

fn other_names_warning(table: &Table, keeps_signed_names: bool) -> Warning {
    let names: Vec<&str> = table.columns().iter().take(NAMES_LISTED).map(Column::key).collect();
    let more = if table.columns().len() > NAMES_LISTED { ", …" } else { "" };
    let names = format!("{}{more}", shorten(&names.join(", ")));
    let message = if keeps_signed_names {
        Sentence {
            swedish: format!(
                "Tabellen visas med de kolumner som den hade när den delades, men filens kolumner \
                 verkar vara: {names}. Utgivaren kan rätta det."
            ),
            english: format!(
                "The table is shown with the columns that it had when it was shared, but the \
                 file's columns seem to be: {names}. The publisher can correct this."
            ),
        }
    } else {
        Sentence {
            swedish: format!(
                "Filen lästes fel när den delades, och dess kolumner är nu andra: {names}."
            ),
            english: format!(
                "The file was misread when it was shared, and now has other columns: {names}."
            ),
        }
    };
    Warning::from_code(WarningCode::ReadDifferently, message)
}

fn not_a_table_warning(outline: &TableOutline) -> Warning {
    let title = shorten(&outline.title);
    let message = Sentence {
        swedish: format!(
            "”{title}” visades som en tabell när filen delades, men är ingen tabell. Filens \
             övriga tabeller finns kvar."
        ),
        english: format!(
            "“{title}” was shown as a table when the file was shared, but is not one. The file's \
             other tables are still available."
        ),
    };
    Warning::from_code(WarningCode::ReadDifferently, message)
}
