//! `dela check --schema`: reports how the tables of a file conform to a specification.

use std::fs::File;
use std::io::{self};
use std::sync::Arc;

use dela_tables::limits::{FILE_BYTES_MAX, SCHEMA_BYTES_MAX};
use dela_tables::specification::{Definition, MatchedBy, Report};
use dela_tables::{
    Hint, PrivacyReport, QueryError, Sentence, Table, TableFile, Unreadable, Warning,
    check_privacy, read,
};
use serde_json::{Value, json};

use super::table::{file_name, masked_path, require_no_findings, show_privacy, table_json};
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
        if source::as_web_url(self.file).is_some() {
            return Err(Error::usage("--schema checks a local file, not a URL")
                .hint("download the file and pass its path"));
        }
        let (definition, schema_warnings) = self.read_specification()?;

        let display_name =
            if self.file == "-" { "stdin".to_owned() } else { masked_path(self.file) };
        let (tables, privacy) = self.read_data_file(&display_name)?;
        let checked_tables = tables
            .iter()
            .map(|table| self.check_table(&definition, table, &display_name))
            .collect::<Result<Vec<_>, _>>()?;
        let nonconformance = nonconformance_error(&checked_tables, &display_name);

        if output.is_json() {
            let report = json!({
                "conforms": nonconformance.is_none(),
                "tables": checked_tables.iter().map(CheckedTable::json).collect::<Vec<_>>(),
                "schema_warnings": schema_warnings,
                "findings": privacy.findings,
                "warnings": privacy.warnings,
                "no_table": null,
            });
            output.json(&report.to_string())?;
        } else {
            for warning in &schema_warnings {
                output.warning(&format!("{}: {}", self.schema, self.localise(&warning.message)));
            }
            for table in &checked_tables {
                self.show(table, &display_name, output)?;
            }
            show_privacy(&display_name, &privacy, self.language, output)?;
        }

        require_no_findings(&display_name, &privacy)?;
        match nonconformance {
            Some(error) => Err(error),
            None => Ok(()),
        }
    }

    /// Reads the schema with its alias files, and also returns the warnings about them.
    fn read_specification(&self) -> Result<(Definition, Vec<Warning>), Error> {
        let schema = read_at_most(self.schema, SCHEMA_BYTES_MAX)?;
        let alias_files = self
            .aliases
            .iter()
            .map(|path| read_at_most(path, SCHEMA_BYTES_MAX))
            .collect::<Result<Vec<_>, _>>()?;
        let aliases: Vec<&[u8]> = alias_files.iter().map(Vec::as_slice).collect();
        Definition::import(&schema, &aliases)
            .map_err(|refusal| Error::from_refusal(self.schema, &refusal, self.language))
    }

    fn read_data_file(&self, display_name: &str) -> Result<(Vec<Table>, PrivacyReport), Error> {
        if std::path::Path::new(self.file).is_file() {
            refuse_oversized(self.file, display_name)?;
        }
        let bytes = read_at_most(self.file, FILE_BYTES_MAX)?;
        let name = file_name(self.file);
        let tables = read(&bytes, Hint { name: Some(name), ..Hint::default() });
        let privacy = check_privacy(&bytes, name, &tables);
        match tables {
            Ok(tables) => Ok((tables, privacy)),
            Err(Unreadable(refusal)) => {
                Err(Error::from_refusal(display_name, &refusal, self.language))
            }
        }
    }

    fn check_table<'t>(
        &self,
        definition: &Definition,
        table: &'t Table,
        display_name: &str,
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
                Err(Error::from_refusal(display_name, &refusal, self.language))
            }
            Err(error) => Err(Error::refused(format!("{display_name}: {error}"))),
        }
    }

    fn show(
        &self,
        checked: &CheckedTable<'_>,
        file_name: &str,
        output: &mut Output,
    ) -> io::Result<()> {
        let CheckedTable { table, report, is_usable } = checked;
        let mapping = &report.mapping;
        let is_one_of_several = !table.source().is_empty();
        output.heading(&clean(if is_one_of_several { table.source() } else { file_name }))?;

        let rows = count(report.rows, "row", "rows");
        let matched_count = mapping.matched.len();
        let column_count = matched_count + mapping.absent.len();
        output.line(&format!(
            "{rows} with {matched_count} of the specification's {column_count} columns"
        ))?;

        for alias in mapping.matched.iter().filter(|matched| matched.by != MatchedBy::Name) {
            output.field("alias", &format!("{} is read as {}", alias.column, alias.term))?;
        }
        output.field("not used", &mapping.unmatched.join(", "))?;
        if *is_usable {
            self.show_findings(report, output)?;
        } else {
            let reason =
                if mapping.is_example { "it has examples" } else { "too few columns match" };
            output.field("skipped", reason)?;
        }
        output.line("")
    }

    fn show_findings(&self, report: &Report, output: &mut Output) -> io::Result<()> {
        output.field("absent", &report.mapping.absent.join(", "))?;
        if let Some((first, last)) = &report.period {
            output.field("period", &format!("{first} to {last}"))?;
        }
        if let Some(coordinates) = &report.coordinates {
            let rows = count(report.rows, "row", "rows");
            let placed =
                format!("{} of {rows} {}", coordinates.placed, in_system(&coordinates.system));
            output.field("on the map", placed.trim_end())?;
        }
        for warning in &report.warnings {
            output.field("warning", &self.localise(&warning.message))?;
        }

        for deviation in &report.deviations {
            let column = clean(&deviation.column);
            let rows = count(deviation.cells, "row", "rows");
            output.line(&format!("{column}: {} in {rows}", deviation.code))?;
            output.prose(&self.localise(&deviation.message))?;
            for example in &deviation.examples {
                let text = if example.text.is_empty() { "(empty)" } else { &example.text };
                output.field(&format!("row {}", example.row), text)?;
            }
        }

        if report.deviating_rows == 0 && report.missing_required.is_empty() {
            output.done("No row deviates")?;
        }
        Ok(())
    }

    fn localise(&self, sentence: &Sentence) -> String {
        localised(sentence, self.language)
    }
}

impl CheckedTable<'_> {
    fn json(&self) -> Value {
        let mut json = table_json(self.table);
        json["is_usable"] = json!(self.is_usable);
        json["conformance"] = json!(self.report);
        json
    }
}

fn in_system(system: &str) -> String {
    if system.is_empty() { String::new() } else { format!("({system})") }
}

/// Returns why the file does not conform, if it does not.
fn nonconformance_error(tables: &[CheckedTable<'_>], name: &str) -> Option<Error> {
    let reports: Vec<&Report> =
        tables.iter().filter(|table| table.is_usable).map(|table| &table.report).collect();
    if reports.is_empty() {
        let error = Error::refused(format!("{name} has no table with the specification's columns"));
        return Some(error.hint("rename the columns, or pass their names with --aliases"));
    }

    let missing_column = reports.iter().find_map(|report| report.missing_required.first());
    let deviating_rows: u64 = reports.iter().map(|report| report.deviating_rows).sum();
    let message = if let Some(column) = missing_column {
        format!("{name} lacks the required column {}", clean(column))
    } else if deviating_rows > 0 {
        format!("{name} has {}", count(deviating_rows, "deviating row", "deviating rows"))
    } else {
        return None;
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
    read.map_err(|error| Error::cannot_read(&masked_path(path), &error))
}
