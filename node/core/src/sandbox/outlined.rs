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

use super::outline::cut;

/// How many column names a warning lists.
const NAMES_LISTED: usize = 6;

/// Reads the tables of a file so that they have the signed names and order.
pub(super) fn read(
    file: &Input<'_>,
    hint: Hint<'_>,
    outlines: &[TableOutline],
) -> Result<Vec<Table>, Unreadable> {
    let mut tables = without_conventions(file, hint)?;
    let (places, missing) = in_signed_order(&mut tables, outlines);

    let mut schemas: Vec<TableSchema> = tables.iter().map(Table::schema).collect();
    let mut doubts = Vec::new();
    for (index, (table, outline)) in tables.iter().zip(places).enumerate() {
        if has_signed_names(table, outline) {
            continue;
        }
        let signed = signed_schema(file, hint, table, outline);
        doubts.push((index, other_names(table, signed.is_some())));
        if let Some(schema) = schemas.get_mut(index) {
            *schema = signed.unwrap_or_else(|| schema.clone());
            schema.chart = ChartChoice::None;
        }
    }

    if !doubts.is_empty() {
        drop(tables);
        tables = read_input(file, hint, &schemas)?;
    }
    for (index, doubt) in doubts {
        if let Some(table) = tables.get_mut(index) {
            let others = table
                .warnings()
                .iter()
                .filter(|warning| !warning.is(WarningCode::SchemaMisfit))
                .cloned();
            table.set_warnings(core::iter::once(doubt).chain(others).collect());
        }
    }

    for (index, outline) in missing {
        tables.insert(index.min(tables.len()), placeholder(outline)?);
    }
    Ok(tables)
}

/// Reads a file by inference, but leaves its cells as they were signed.
fn without_conventions(file: &Input<'_>, hint: Hint<'_>) -> Result<Vec<Table>, Unreadable> {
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

    let names = outline.columns.iter().map(|column| column.name.replace('"', "\"\""));
    let header = format!("\"{}\"\n", names.collect::<Vec<_>>().join("\";\""));
    let read = |header: &str| read_with(header.as_bytes(), Hint::default(), &[schema.clone()]);
    let mut table = read(&header).or_else(|_| read("column_1\n"))?.swap_remove(0);
    table.set_warnings(vec![not_found(outline)]);
    Ok(table)
}

/// Moves the tables that have an outline to the front, in the order of the outlines. Returns the
/// outlines of those tables, and the outlines that have no table with their indexes.
fn in_signed_order<'a>(
    tables: &mut [Table],
    outlines: &'a [TableOutline],
) -> (Vec<&'a TableOutline>, Vec<(usize, &'a TableOutline)>) {
    let mut found = Vec::new();
    let mut missing = Vec::new();
    for (index, outline) in outlines.iter().enumerate() {
        let rest = tables.get_mut(found.len()..).unwrap_or_default();
        let has_title = |table: &Table| cut(table.title().unwrap_or_default()) == outline.title;
        let has_names = |table: &Table| has_signed_names(table, outline);
        // The best match has both the title and the column names. Either alone will do, and a sole
        // outline takes the first table.
        let place = rest.iter().position(|table| has_title(table) && has_names(table));
        let place = place
            .or_else(|| rest.iter().position(|table| has_title(table) && !outline.title.is_empty()))
            .or_else(|| rest.iter().position(has_names))
            .or((outlines.len() == 1 && !rest.is_empty()).then_some(0));
        match place.and_then(|place| rest.get_mut(..=place)) {
            Some(through_match) => {
                through_match.rotate_right(1);
                found.push(outline);
            }
            None => missing.push((index, outline)),
        }
    }
    (found, missing)
}

/// Returns whether a table begins with the signed columns. An outline may lack the last ones.
fn has_signed_names(table: &Table, outline: &TableOutline) -> bool {
    let mut pairs = table.columns().iter().zip(&outline.columns);
    table.columns().len() >= outline.columns.len()
        && pairs.all(|(column, signed)| cut(column.key()) == signed.name)
}

/// Finds the schema by which a table has the signed names above the signed first row.
fn signed_schema(
    file: &Input<'_>,
    hint: Hint<'_>,
    table: &Table,
    outline: &TableOutline,
) -> Option<TableSchema> {
    let Some(first) = outline.first_rows.first() else { return renamed(table, outline) };
    if is_same_row(table.row(0), first) {
        return renamed(table, outline);
    }

    // The first rows of the file may have empty columns that the table lacks.
    let filled = |cells: &[String]| -> Vec<String> {
        cells.iter().filter(|cell| !cell.trim().is_empty()).cloned().collect()
    };
    let head = table.head();
    let place = head.iter().position(|row| {
        let cells = filled(&row.cells);
        let signed = filled(first);
        !cells.is_empty() && is_same_row(cells.iter().map(String::as_str), &signed)
    })?;

    let above = place.checked_sub(1).and_then(|above| head.get(above)).map(|row| vec![row.number]);
    above.into_iter().chain([Vec::new()]).find_map(|header_rows| {
        let mut schema = table.schema();
        schema.columns.clear();
        schema.dialect.header_rows = Some(header_rows);
        schema.dialect.unit_row = None;
        schema.dialect.first_row = head.get(place).map(|row| row.number);
        let tables = read_input(file, hint, &[schema]).ok()?;
        let reread = tables.first().filter(|reread| is_same_row(reread.row(0), first))?;
        renamed(reread, outline)
    })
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
fn renamed(table: &Table, outline: &TableOutline) -> Option<TableSchema> {
    let mut schema = table.schema();
    if schema.columns.len() < outline.columns.len() {
        return None;
    }
    for (column, signed) in schema.columns.iter_mut().zip(&outline.columns) {
        if cut(&column.name) != signed.name {
            let found = core::mem::replace(&mut column.name, signed.name.clone());
            column.header.get_or_insert(found);
        }
    }
    Some(schema)
}

fn other_names(table: &Table, are_kept: bool) -> Warning {
    let names: Vec<&str> = table.columns().iter().take(NAMES_LISTED).map(Column::key).collect();
    let more = if table.columns().len() > NAMES_LISTED { ", …" } else { "" };
    let names = format!("{}{more}", cut(&names.join(", ")));
    let message = if are_kept {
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

fn not_found(outline: &TableOutline) -> Warning {
    let title = cut(&outline.title);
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
