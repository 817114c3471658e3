//! `dela check --schema`: reports how the tables of a file conform to a specification.

use std::fs::File;
use std::io::{self};
use std::sync::Arc;

use dela_tables::limits::{FILE_BYTES_MAX, SCHEMA_BYTES_MAX};
use dela_tables::specification::{Definition, MatchedBy, Report};
use dela_tables::{Hint, QueryError, Sentence, Table, TableFile, check_privacy, read};
use serde_json::{Value, json};

use super::table::{body, file_name, masked, require_no_findings, show_privacy};
use crate::commands::put::refuse_oversized;
use crate::error::Error;
use crate::output::{Output, clean, count, localised};
use crate::source;

/// The arguments of the check.
pub(super) struct Conformance<'a> {
    pub(super) file: &'a str,
    pub(super) schema: &'a str,
    pub(super) aliases: &'a [String],
    pub(super) language: &'a str,
}

/// The report on one table.
struct CheckedTable<'t> {
    table: &'t Table,
    report: Report,
    /// Whether enough of its columns match the specification. A sheet of notes, for example, does
    /// not.
    is_usable: bool,
}

impl Conformance<'_> {
    pub(super) fn run(&self, output: &mut Output) -> Result<(), Error> {
        if source::address(self.file).is_some() {
            return Err(Error::usage("--schema checks a local file, not a URL")
                .hint("download the file and pass its path"));
        }
        let schema = read_at_most(self.schema, SCHEMA_BYTES_MAX)?;
        let alias_files = self
            .aliases
            .iter()
            .map(|path| read_at_most(path, SCHEMA_BYTES_MAX))
            .collect::<Result<Vec<_>, _>>()?;
        let aliases: Vec<&[u8]> = alias_files.iter().map(Vec::as_slice).collect();
        let (definition, schema_warnings) = Definition::import(&schema, &aliases)
            .map_err(|refusal| Error::from_refusal(self.schema, &refusal, self.language))?;

        let shown = if self.file == "-" { "stdin".to_owned() } else { masked(self.file) };
        if std::path::Path::new(self.file).is_file() {
            refuse_oversized(self.file, &shown)?;
        }
        let bytes = read_at_most(self.file, FILE_BYTES_MAX)?;
        let name = file_name(self.file);
        let tables = read(&bytes, Hint { name: Some(name), ..Hint::default() });
        let privacy = check_privacy(&bytes, name, &tables);
        drop(bytes);
        let tables =
            tables.map_err(|error| Error::from_refusal(&shown, &error.0, self.language))?;
        let checked = tables
            .iter()
            .map(|table| self.check(&definition, table, &shown))
            .collect::<Result<Vec<_>, _>>()?;

        let nonconformance = nonconformance(&checked, &shown);
        if output.is_json() {
            let report = json!({
                "conforms": nonconformance.is_none(),
                "tables": checked.iter().map(CheckedTable::json).collect::<Vec<_>>(),
                "schema_warnings": schema_warnings,
                "findings": privacy.findings,
                "warnings": privacy.warnings,
                "no_table": null,
            });
            output.json(&report.to_string())?;
        } else {
            for warning in &schema_warnings {
                output.warning(&format!("{}: {}", self.schema, self.text(&warning.message)));
            }
            for table in &checked {
                self.show(table, &shown, output)?;
            }
            show_privacy(&shown, &privacy, self.language, output)?;
        }

        require_no_findings(&shown, &privacy)?;
        match nonconformance {
            Some(error) => Err(error),
            None => Ok(()),
        }
    }

    fn check<'t>(
        &self,
        definition: &Definition,
        table: &'t Table,
        shown: &str,
    ) -> Result<CheckedTable<'t>, Error> {
        // Conformance is checked on the stored format, so the table is encoded and opened in
        // memory.
        let bytes = table.encode();
        let range = 0..bytes.len() as u64;
        let file = TableFile::open(Arc::new(bytes), range).map_err(QueryError::from);
        match file.and_then(|file| definition.conform(&file)) {
            Ok(conformed) => {
                let is_usable = conformed.report.mapping.is_usable(definition);
                Ok(CheckedTable { table, report: conformed.report, is_usable })
            }
            Err(QueryError::Refused(refusal)) => {
                Err(Error::from_refusal(shown, &refusal, self.language))
            }
            Err(error) => Err(Error::refused(format!("{shown}: {error}"))),
        }
    }

    fn show(&self, checked: &CheckedTable<'_>, name: &str, output: &mut Output) -> io::Result<()> {
        let CheckedTable { table, report, is_usable } = checked;
        let mapping = &report.mapping;
        let rows = count(report.rows, "row", "rows");
        let matched = mapping.matched.len();
        let all = mapping.matched.len() + mapping.absent.len();
        let is_one_of_several = !table.source().is_empty();
        output.heading(&clean(if is_one_of_several { table.source() } else { name }))?;
        output.line(&format!("{rows} with {matched} of the specification's {all} columns"))?;

        let renamed = mapping.matched.iter().filter(|matched| matched.by != MatchedBy::Name);
        for one in renamed {
            output.field("alias", &format!("{} is read as {}", one.column, one.term))?;
        }
        output.field("not used", &mapping.unmatched.join(", "))?;
        if !is_usable {
            let why = if mapping.is_example { "it has examples" } else { "too few columns match" };
            output.field("skipped", why)?;
            return output.line("");
        }

        output.field("absent", &mapping.absent.join(", "))?;
        if let Some((first, last)) = &report.period {
            output.field("period", &format!("{first} to {last}"))?;
        }
        if let Some(summary) = &report.coordinates {
            let placed = format!("{} of {rows} {}", summary.placed, in_system(&summary.system));
            output.field("on the map", placed.trim_end())?;
        }
        for warning in &report.warnings {
            output.field("warning", &self.text(&warning.message))?;
        }

        for deviation in &report.deviations {
            let column = clean(&deviation.column);
            let cells = count(deviation.cells, "row", "rows");
            output.line(&format!("{column}: {} in {cells}", deviation.code))?;
            output.prose(&self.text(&deviation.message))?;
            for example in &deviation.examples {
                let text = if example.text.is_empty() { "(empty)" } else { &example.text };
                output.field(&format!("row {}", example.row), text)?;
            }
        }

        if report.deviating_rows == 0 && report.missing_required.is_empty() {
            output.done("No row deviates")?;
        }
        output.line("")
    }

    fn text(&self, sentence: &Sentence) -> String {
        localised(sentence, self.language)
    }
}

impl CheckedTable<'_> {
    fn json(&self) -> Value {
        let mut json = body(self.table);
        json["is_usable"] = json!(self.is_usable);
        json["conformance"] = json!(self.report);
        json
    }
}

fn in_system(system: &str) -> String {
    if system.is_empty() { String::new() } else { format!("({system})") }
}

/// Returns why the file does not conform, if it does not.
fn nonconformance(checked: &[CheckedTable<'_>], name: &str) -> Option<Error> {
    let usable = || checked.iter().filter(|table| table.is_usable).map(|table| &table.report);
    if usable().next().is_none() {
        let error = Error::refused(format!("{name} has no table with the specification's columns"));
        return Some(error.hint("rename the columns, or pass their names with --aliases"));
    }

    let rows: u64 = usable().map(|report| report.deviating_rows).sum();
    let message = match usable().find_map(|report| report.missing_required.first()) {
        Some(column) => format!("{name} lacks the required column {}", clean(column)),
        None if rows > 0 => {
            format!("{name} has {}", count(rows, "deviating row", "deviating rows"))
        }
        None => return None,
    };
    Some(Error::refused(message).hint(
        "correct the file, or share it as it is: the combined table keeps and marks every row",
    ))
}

/// Reads a file, or stdin for `-`, up to one byte beyond a limit that its parser enforces.
fn read_at_most(path: &str, bytes_max: usize) -> Result<Vec<u8>, Error> {
    let read = match path {
        "-" => source::read_past_limit(io::stdin(), bytes_max),
        _ => File::open(path).and_then(|file| source::read_past_limit(file, bytes_max)),
    };
    read.map_err(|error| Error::cannot_read(&masked(path), &error))
}
