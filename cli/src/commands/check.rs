//! `dela check`: validates a catalogue, or checks a data file for personal data and
//! against a specification.

use std::io;

use clap::Args;
use dela_protocol::api::CheckReport;

use crate::args::{Global, TokenArgs};
use crate::client::CheckOptions;
use crate::error::Error;
use crate::format::{InputFormat, Profile};
use crate::output::{Output, Verdict, count};
use crate::source::{self, Source};

mod conformance;
mod table;

use conformance::Conformance;
use table::DataFile;

/// Validate a catalogue or data file before you publish it
///
/// Checks DCAT against the requirements and recommendations of DCAT-AP-SE, the regulation on
/// high-value datasets and the rules of the national portal. Each finding gives its location (with
/// the line, if known), why it matters and how to fix it, in Swedish or English. Exits with 1 if
/// there are errors, and with 0 if there are only warnings. A file is checked locally, without a
/// node. A URL is fetched by the node, which requires a token.
///
/// A spreadsheet with one dataset per row is checked as a catalogue. Any other file gets the
/// privacy check that `dela put` runs, and its tables and columns are listed. Exits with 1 if the
/// file has personal identity numbers or hidden sheets, or could only be partly checked.
///
/// With --schema, a data file is also compared with a specification: which columns match, and which
/// cells deviate. Exits with 1 if a row deviates or a required column is missing.
#[derive(Debug, Args)]
pub(crate) struct CheckArgs {
    /// A file, an http or https URL, or - for stdin
    #[arg(value_name = "FILE|URL|-")]
    file: String,
    /// Parse the input in this format instead of detecting it from the name or content
    #[arg(long)]
    format: Option<InputFormat>,
    /// Resolve relative IRIs against this base IRI
    #[arg(long, value_name = "IRI", value_parser = super::import::parse_base)]
    base: Option<String>,
    /// Validate against this DCAT profile
    #[arg(long, default_value = "dcat-ap-se")]
    profile: Profile,
    /// Compare a data file with the specification in this Table Schema or CSVW file
    #[arg(long, value_name = "SCHEMA.json", conflicts_with_all = ["format", "base"])]
    schema: Option<String>,
    /// Apply the aliases of columns or values in this CSV file; may be repeated
    #[arg(long, value_name = "FILE.csv", requires = "schema")]
    aliases: Vec<String>,
    /// Print the findings in this language instead of the locale's
    #[arg(long, value_parser = ["sv", "en"])]
    language: Option<String>,
    #[command(flatten)]
    token: TokenArgs,
}

impl CheckArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let language = match self.language.as_deref() {
            Some("sv") => "sv",
            Some(_) => "en",
            None => output.language(),
        };
        if let Some(schema) = &self.schema {
            let conformance =
                Conformance { file: &self.file, schema, aliases: &self.aliases, language };
            return conformance.run(output);
        }

        let options = CheckOptions { profile: self.profile, language };
        let Some(url) = source::as_web_url(&self.file) else {
            return self.check_local_file(options, output);
        };
        source::reject_file_flags(self.format, self.base.as_deref())?;
        let client = global.writing_client(&self.token, output);
        let answer = output.with_spinner(&format!("The node is fetching {url}"), || {
            client.check_at(url, options)
        })?;
        print_report(url, &answer.value, &answer.json, output)
    }

    fn check_local_file(&self, options: CheckOptions, output: &mut Output) -> Result<(), Error> {
        let data_file = self.read_possible_data_file()?;
        if let Some(file) = &data_file
            && file.has_table_extension()
        {
            return file.check(output);
        }

        // Any other file is tried as a catalogue first, and as data if it has no datasets.
        let as_catalogue = self.check_as_catalogue(options);
        let has_datasets = as_catalogue.as_ref().is_ok_and(|(_, report)| report.datasets > 0);
        if let Some(file) = data_file
            && !has_datasets
            && !file.looks_like_catalogue()
        {
            if file.is_data() {
                output.say("checked as a data file; use --format if it is a catalogue");
                return file.check(output);
            }
            output.say("checked as a catalogue; as a data file, the privacy check found nothing");
        }

        let (source, mut report) = as_catalogue?;
        table::add_privacy_warnings(&source, &mut report, options.language);
        let json = serde_json::to_string(&report).map_err(io::Error::from)?;
        print_report(&source.name, &report, &json, output)
    }

    /// Reads the input, unless it is certainly a catalogue.
    fn read_possible_data_file(&self) -> Result<Option<DataFile<'_>>, Error> {
        if self.format.is_some() {
            return Ok(None);
        }
        // An inventory is a spreadsheet, but it is checked as a catalogue.
        Ok(DataFile::read(&self.file)?.filter(|file| !file.is_inventory()))
    }

    fn check_as_catalogue(&self, options: CheckOptions) -> Result<(Source, CheckReport), Error> {
        let source = Source::read(&self.file)?;
        let report = source.check(self.format, self.base.as_deref(), options)?;
        Ok((source, report))
    }
}

/// Prints the report on a catalogue, and fails if it has errors.
fn print_report(
    name: &str,
    report: &CheckReport,
    json: &str,
    output: &mut Output,
) -> Result<(), Error> {
    let errors = count(report.errors, "error", "errors");
    if output.is_json() {
        output.json(json)?;
    } else {
        source::print_findings(output, name, &report.findings, usize::MAX, Verdict::Refused)?;
        output.line(&format!(
            "{name}: {errors}, {} in {} and {}, read as {}",
            count(report.warnings, "warning", "warnings"),
            count(report.datasets, "dataset", "datasets"),
            count(report.triples, "triple", "triples"),
            report.format
        ))?;
    }

    if report.errors > 0 {
        return Err(Error::refused(format!("{name} has {errors}"))
            .hint("fix the listed errors and check again"));
    }
    let file = if name == "stdin" { "FILE" } else { name };
    output
        .suggest(&format!("`dela import {file} --dry-run` shows what publishing it would change"));
    Ok(())
}
