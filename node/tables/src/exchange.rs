//! Exports and imports table schemas in standard formats.
//!
//! [`export`](fn@export) writes a [Table Schema]. [`import`] reads that, a data resource or
//! package with a [Table Dialect], and [CSVW].
//!
//! Invariants:
//! - The standard properties of an exported schema describe the table's plain CSV export. Those
//!   that begin with `dela:` describe the source file and the meaning of the columns.
//! - Where the two disagree, the standard property applies, and the other is reported.
//! - A property that affects the data is applied, reported in [`Imported::ignored`], or refused.
//!
//! [Table Schema]: https://datapackage.org/standard/table-schema/
//! [Table Dialect]: https://datapackage.org/standard/table-dialect/
//! [CSVW]: https://www.w3.org/TR/tabular-metadata/

mod csvw;
mod dates;
mod dialect;
mod export;
mod extension;
mod field;
mod frictionless;
mod object;
mod report;
mod syntax;

use std::collections::BTreeSet;

use serde_json::Value;

use crate::limits::TABLES_MAX;
use crate::schema::ColumnRole;
use crate::schema::{ChartChoice, Dialect, Status, TableSchema};
use crate::text::kind::Kind;
use crate::text::sentence::{Refusal, Sentence, excerpt, say, sentence};
use object::Object;
use report::Report;

pub use crate::limits::SCHEMA_BYTES_MAX;
pub(crate) use csvw::natural_texts;
pub use export::{export, export_stored};
pub(crate) use extension::{ALIASES, COORDINATES, VALUE_ALIASES, properties, write_column};
pub(crate) use syntax::parse;

/// The contents of a schema file.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Imported {
    /// One confirmed schema for each table, for [`read_with`](crate::read_with).
    pub tables: Vec<TableSchema>,
    /// The parts of the file that are not applied, such as constraints and foreign keys.
    pub ignored: Vec<Sentence>,
}

/// Reads a Table Schema, a list of them, a data resource or package, or CSVW metadata.
///
/// If the file describes several data files, their paths are taken as members of a zip archive.
pub fn import(bytes: &[u8]) -> Result<Imported, Refusal> {
    import_json(&parse(bytes)?)
}

/// Reads a schema file that is already parsed.
pub(crate) fn import_json(json: &Value) -> Result<Imported, Refusal> {
    let mut report = Report::default();
    let described = describe(json, &mut report)?;
    let has_one_file = described
        .iter()
        .all(|table| Some(&table.path) == described.first().map(|first| &first.path));
    let is_list = described.len() > 1;

    let mut sources = BTreeSet::new();
    let mut tables = Vec::new();
    for table in described {
        let schema = table.into_schema(has_one_file, &mut report);
        // Schemas without a source are applied in order, but a dialect needs one.
        let lacks_source =
            is_list && schema.source.is_empty() && schema.dialect != Dialect::default();
        let repeats_source = !schema.source.is_empty() && !sources.insert(schema.source.clone());
        if lacks_source || repeats_source {
            return Err(unclear_source(&schema.source));
        }
        tables.push(schema);
    }

    if tables.is_empty() {
        return Err(no_schema());
    }
    Ok(Imported { tables, ignored: report.into_sentences() })
}

/// A table in a schema file.
#[derive(Debug)]
struct Described {
    schema: TableSchema,
    /// The data file that it is in, if that is stated.
    path: String,
    /// Its sheet, list or member in that file, if a standard property states it.
    part: String,
    place: Sentence,
}

impl Described {
    fn new(object: &Object<'_>, schema: TableSchema) -> Self {
        Self { schema, path: String::new(), part: String::new(), place: object.place.clone() }
    }

    fn into_schema(self, has_one_file: bool, report: &mut Report) -> TableSchema {
        let mut schema = TableSchema { status: Status::Confirmed, ..self.schema };
        for column in &mut schema.columns {
            let may_be_measure = column.kind.is_none_or(|kind| kind == Kind::Number)
                && column.meaning.role.is_none_or(|role| role == ColumnRole::Measure);
            if !may_be_measure {
                column.meaning.forbids_sums = None;
            }
        }

        let path = if has_one_file { "" } else { self.path.trim_start_matches("./") };
        let names: Vec<&str> =
            [path, &self.part].into_iter().filter(|name| !name.is_empty()).collect();
        if !names.is_empty() {
            let source = names.join("/");
            if !schema.source.is_empty() && schema.source != source {
                report.note_overridden(&self.place, extension::SOURCE, &excerpt(&source));
            }
            schema.source = source;
        }
        schema
    }
}

/// Detects the format, and reads its tables.
fn describe(json: &Value, report: &mut Report) -> Result<Vec<Described>, Refusal> {
    if let Value::Array(list) = json {
        let tables = tables(list)?;
        return tables.iter().map(|table| frictionless::table(table, report)).collect();
    }
    let root = Object::new(json, say("schemat", "the schema")).map_err(|_| no_schema())?;
    if root.has("resources") {
        frictionless::package(&root, report)
    } else if root.has("tables") || root.has("tableSchema") {
        csvw::tables(&root, report)
    } else if root.has("fields") || root.has("schema") || root.has("dialect") {
        Ok(vec![frictionless::table(&root, report)?])
    } else {
        Err(no_schema())
    }
}

/// Returns the objects in a list of tables.
fn tables(list: &[Value]) -> Result<Vec<Object<'_>>, Refusal> {
    if list.len() > TABLES_MAX {
        return Err(Refusal::with_hint(
            sentence!(
                "Schemat beskriver fler än {TABLES_MAX} tabeller.",
                "the schema describes more than {TABLES_MAX} tables"
            ),
            say("Ta bara med filens tabeller.", "keep only the tables of this data file"),
        ));
    }
    let table =
        |(value, number)| Object::new(value, sentence!("tabell {number}", "table {number}"));
    list.iter().zip(1_usize..).map(table).collect()
}

/// Checks that the columns have distinct names, and that the key and the chart use them.
fn check_names(schema: &TableSchema, object: &Object<'_>) -> Result<(), Refusal> {
    check_distinct_names(schema, object)?;
    check_referenced_names(schema, object)
}

fn check_distinct_names(schema: &TableSchema, object: &Object<'_>) -> Result<(), Refusal> {
    let mut names = BTreeSet::new();
    let mut headers = BTreeSet::new();
    for column in &schema.columns {
        let header = column.header.as_ref().unwrap_or(&column.name);
        if !names.insert(&column.name) {
            let name = excerpt(&column.name);
            return Err(object.refuse(
                &sentence!("flera kolumner heter ”{name}”", "several columns are named “{name}”"),
                say("Ge varje kolumn ett eget namn.", "give each column its own name"),
            ));
        }
        if !headers.insert(header) {
            let header = excerpt(header);
            return Err(object.refuse(
                &sentence!(
                    "flera kolumner har rubriken ”{header}”",
                    "several columns have the header “{header}”"
                ),
                say(
                    "Beskriv varje kolumn i filen en gång.",
                    "describe each column of the file once",
                ),
            ));
        }
    }

    Ok(())
}

fn check_referenced_names(schema: &TableSchema, object: &Object<'_>) -> Result<(), Refusal> {
    let names: BTreeSet<&String> = schema.columns.iter().map(|column| &column.name).collect();
    let mut references: Vec<_> =
        schema.primary_key.iter().map(|name| ("primaryKey", name)).collect();
    if let ChartChoice::Chosen(chart) = &schema.chart {
        let columns = [&chart.along].into_iter().chain(&chart.measure).chain(&chart.by);
        let plain_columns = columns
            .chain(chart.only.keys())
            .filter(|name| !crate::chart::may_be_derived(name, schema));
        references.extend(plain_columns.map(|name| (extension::CHART, name)));
    }

    let Some((property, name)) = references.into_iter().find(|(_, name)| !names.contains(name))
    else {
        return Ok(());
    };

    let name = excerpt(name);
    let known: Vec<&str> = schema.columns.iter().map(|column| column.name.as_str()).collect();
    let known = excerpt(&known.join(", "));
    Err(object.refuse(
        &sentence!(
            "”{property}” nämner ”{name}”, som inte är en kolumn",
            "“{property}” names “{name}”, which is not a column"
        ),
        sentence!("Kolumnerna är: {known}.", "the columns are: {known}"),
    ))
}

fn no_schema() -> Refusal {
    Refusal::with_hint(
        say("Filen beskriver ingen tabell.", "the file describes no table"),
        say(
            "Ett Table Schema har ”fields”, ett datapaket ”resources” och CSVW ”tableSchema”.",
            "a Table Schema has “fields”, a data package has “resources”, and CSVW has \
             “tableSchema”",
        ),
    )
}

fn unclear_source(source: &str) -> Refusal {
    let source = excerpt(source);
    let message = if source.is_empty() {
        say(
            "Ett av flera scheman anger inte vilken tabell det gäller.",
            "one of several schemas does not state which table it describes",
        )
    } else {
        sentence!(
            "Flera scheman gäller tabellen ”{source}”.",
            "several schemas describe the table “{source}”"
        )
    };
    let hint = say(
        "Ange varje tabells blad eller fil i ”dela:source”.",
        "name the sheet or zip member of each table in “dela:source”",
    );
    Refusal::with_hint(message, hint)
}
