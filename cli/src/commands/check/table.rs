//! `dela check` for a data file: lists its tables and runs the privacy check.

use std::path::Path;
use std::{fs, io};

use dela_protocol::api::{self, CheckReport, Severity};
use dela_protocol::limits::FILE_BYTES_MAX;
use dela_tables::{
    Column, Finding, Hint, PrivacyReport, Sentence, Table, Unreadable, check_privacy,
    mask_identity_numbers, read,
};
use serde_json::json;

use crate::commands::put::refuse_oversized;
use crate::commands::tables::kind_name;
use crate::error::Error;
use crate::output::{self, Cut, Left, Output, clean, count, localised};
use crate::source::Source;

/// The extensions of tables. Such a file is an error if it has no table.
const TABLE_EXTENSIONS: [&str; 11] =
    ["csv", "tsv", "tab", "xlsx", "xlsm", "xls", "ods", "px", "geojson", "parquet", "gpkg"];

/// The extensions that only RDF has.
const RDF_EXTENSIONS: [&str; 9] =
    ["ttl", "turtle", "rdf", "owl", "rdfs", "jsonld", "nt", "nq", "trig"];

/// Strings by which a catalogue is recognised even if it has a syntax error.
const CATALOGUE_MARKS: [&str; 9] = [
    "\"dataset\"",
    "w3.org/ns/dcat",
    "rdf-syntax-ns",
    "@prefix",
    "@context",
    "rdf:RDF",
    "dcat:",
    "project-open-data",
    "/api/3/action",
];

/// How much of a file is searched for those strings. Namespaces are declared at the top.
const HEAD_BYTES: usize = 64 * 1024;

/// The number of sample rows shown, enough to recognise each column's content.
const ROWS_SHOWN: usize = 3;

/// A local file that could be shared.
pub(super) struct DataFile<'a> {
    path: &'a str,
    bytes: Vec<u8>,
}

impl<'a> DataFile<'a> {
    /// Reads a regular file. Returns `None` for anything else, and for a file that is
    /// unreadable or empty, which [`Source::read`] reports.
    pub(super) fn read(path: &'a str) -> Result<Option<Self>, Error> {
        if path == "-" || has_extension(path, &RDF_EXTENSIONS) || !Path::new(path).is_file() {
            return Ok(None);
        }
        refuse_oversized(path, &masked_path(path))?;
        let bytes = fs::read(path).unwrap_or_default();
        Ok((!bytes.trim_ascii().is_empty()).then_some(Self { path, bytes }))
    }

    pub(super) fn is_inventory(&self) -> bool {
        // A larger file cannot be imported, and parsing it here would double the time.
        self.bytes.len() <= FILE_BYTES_MAX && dela_catalogue::inventory::is_inventory(&self.bytes)
    }

    pub(super) fn has_table_extension(&self) -> bool {
        has_extension(self.path, &TABLE_EXTENSIONS)
    }

    /// Returns whether a file that was not readable as a catalogue is data, and not a broken
    /// catalogue.
    pub(super) fn is_data(&self) -> bool {
        let lacks_extension = Path::new(self.path).extension().is_none();
        let may_be_catalogue = lacks_extension || has_extension(self.path, &["json", "xml"]);
        if !may_be_catalogue {
            return true;
        }

        // Such a file is data only with a table or a privacy finding, so that a damaged catalogue,
        // or an error page saved as one, still fails the check.
        let name = file_name(self.path);
        let tables = read(&self.bytes, Hint { name: Some(name), ..Hint::default() });
        let is_json = matches!(self.bytes.trim_ascii_start().first(), Some(b'[' | b'{'));
        if is_json && tables.is_ok() {
            return true;
        }
        !check_privacy(&self.bytes, name, &tables).findings.is_empty()
    }

    pub(super) fn looks_like_catalogue(&self) -> bool {
        let head = String::from_utf8_lossy(self.bytes.get(..HEAD_BYTES).unwrap_or(&self.bytes));
        // Images and PDF files can have RDF as metadata.
        let is_text = !head.contains('\0') && !head.starts_with("%PDF") && !head.contains("<svg");
        is_text && CATALOGUE_MARKS.iter().any(|mark| head.contains(mark))
    }

    /// Prints the tables of the file, and the findings and warnings of the privacy check.
    pub(super) fn check(&self, output: &mut Output) -> Result<(), Error> {
        let display_name = masked_path(self.path);
        let name = file_name(self.path);
        let language = output.language();

        let spinner = output.spinner(&format!("Checking {}", clean(&display_name)));
        let parsed = read(&self.bytes, Hint { name: Some(name), ..Hint::default() });
        let privacy = check_privacy(&self.bytes, name, &parsed);
        spinner.finish_and_clear();

        let (tables, why_no_table) = match parsed {
            Ok(tables) => (tables, None),
            Err(Unreadable(refusal)) => (Vec::new(), Some(refusal)),
        };
        let must_have_table = self.has_table_extension();

        if output.is_json() {
            let report = json!({
                "tables": tables.iter().map(table_json).collect::<Vec<_>>(),
                "findings": privacy.findings,
                "warnings": privacy.warnings,
                "no_table": why_no_table.as_ref().map(|refusal| &refusal.message),
            });
            output.json(&report.to_string())?;
        } else {
            for table in &tables {
                show_table(&display_name, table, output)?;
            }
            if !must_have_table && let Some(refusal) = &why_no_table {
                let reason = localised(&refusal.message, language);
                output.line(&format!("{display_name}: no table: {reason}"))?;
            }
            show_privacy(&display_name, &privacy, language, output)?;
        }

        if must_have_table && let Some(refusal) = &why_no_table {
            return Err(Error::from_refusal(&display_name, refusal, language));
        }
        require_no_findings(&display_name, &privacy)
    }
}

/// Adds the findings of the privacy check to the report on a catalogue, as warnings.
pub(super) fn add_privacy_warnings(source: &Source, report: &mut CheckReport, language: &str) {
    let localise =
        |sentence: Sentence| if language == "sv" { sentence.swedish } else { sentence.english };
    let name = file_name(&source.name);
    let no_tables = Ok(Vec::new());
    for finding in check_privacy(source.bytes(), name, &no_tables).findings {
        report.warnings += 1;
        report.findings.push(api::Finding {
            severity: Severity::Warning,
            rule: "personal-identity-number".to_owned(),
            subject: mask_identity_numbers(name),
            path: None,
            line: None,
            message: localise(finding.message),
            why: String::new(),
            remedy: localise(finding.remedy),
        });
    }
}

pub(super) fn masked_path(path: &str) -> String {
    path.split_inclusive('/').map(mask_identity_numbers).collect()
}

pub(super) fn file_name(path: &str) -> &str {
    Path::new(path).file_name().and_then(|name| name.to_str()).unwrap_or(path)
}

fn has_extension(path: &str, known: &[&str]) -> bool {
    let extension = Path::new(path).extension().unwrap_or_default();
    known.iter().any(|known| extension.eq_ignore_ascii_case(known))
}

/// Prints the findings and warnings of the privacy check of the file `name`.
pub(super) fn show_privacy(
    name: &str,
    privacy: &PrivacyReport,
    language: &str,
    output: &mut Output,
) -> io::Result<()> {
    for Finding { message, remedy, .. } in &privacy.findings {
        output.line(&format!("{name}: warning: {}", localised(message, language)))?;
        output.field("remedy", &localised(remedy, language))?;
    }
    for warning in &privacy.warnings {
        output.line(&format!("{name}: warning: {}", localised(warning, language)))?;
    }
    Ok(())
}

/// Returns an error if the privacy check of the file `name` has findings.
pub(super) fn require_no_findings(name: &str, privacy: &PrivacyReport) -> Result<(), Error> {
    if privacy.findings.is_empty() {
        return Ok(());
    }
    let findings = count(privacy.findings.len() as u64, "finding", "findings");
    Err(Error::refused(format!("{name} has {findings} to review"))
        .hint("share the file only if this content is meant to be public"))
}

pub(super) fn table_json(table: &Table) -> serde_json::Value {
    let columns = table.columns().iter().map(
        |column| json!({ "name": column.name(), "kind": column.kind(), "unit": column.unit() }),
    );
    json!({
        "title": table.title(),
        "rows": table.rows(),
        "columns": columns.collect::<Vec<_>>(),
        "notes": table.notes(),
        "warnings": table.warnings(),
    })
}

fn show_table(name: &str, table: &Table, output: &mut Output) -> io::Result<()> {
    let rows = count(table.rows() as u64, "row", "rows");
    let columns = table.columns();
    let columns_in_all = count(columns.len() as u64, "column", "columns");
    output.heading(&clean(table.title().unwrap_or(name)))?;
    output.line(&format!("{rows} in {columns_in_all}"))?;
    let mut overview = output::Table::new([Cut("COLUMN"), Left("KIND"), Cut("FIRST VALUES")]);
    for column in columns {
        overview.row([
            mask_identity_numbers(column.name()),
            kind_name(column.kind()).to_owned(),
            first_values(column, table),
        ]);
    }
    output.table(&overview)?;
    for warning in table.warnings() {
        output.field("warning", &localised(&warning.message, output.language()))?;
    }
    for note in table.remarks() {
        output.field("note", &localised(note, output.language()))?;
    }
    output.line("")
}

fn first_values(column: &Column, table: &Table) -> String {
    let rows = 0..table.rows().min(ROWS_SHOWN);
    rows.map(|row| mask_identity_numbers(column.value(row))).collect::<Vec<_>>().join(" | ")
}
