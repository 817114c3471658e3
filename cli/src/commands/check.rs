//! `dela check`: validates a catalogue, or checks a data file for personal data and
//! against a specification.

use std::io;

use clap::Args;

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
            let file = &self.file;
            let aliases = &self.aliases;
            return Conformance { file, schema, aliases, language }.run(output);
        }

        let base = self.base.as_deref();
        let options = CheckOptions { profile: self.profile, language };
        let (name, report, json) = if let Some(address) = source::address(&self.file) {
            source::reject_file_flags(self.format, base)?;
            let client = global.writing_client(&self.token, output);
            let answer = output.with_spinner(&format!("The node is fetching {address}"), || {
                client.check_at(address, options)
            })?;
            (address.to_owned(), answer.value, answer.json)
        } else {
            let data = if self.format.is_none() { DataFile::read(&self.file)? } else { None };
            // An inventory is a spreadsheet, but it is checked as a catalogue.
            let data = data.filter(|data| !data.is_inventory());
            if let Some(data) = data.as_ref().filter(|data| data.is_named_table()) {
                return data.check(output);
            }

            // Any other file is tried as a catalogue first, and as data if it has no datasets.
            let checked = Source::read(&self.file)
                .and_then(|source| Ok((source.check(self.format, base, options)?, source)));
            let has_datasets = checked.as_ref().is_ok_and(|(report, _)| report.datasets > 0);
            if let Some(data) = data.filter(|data| !has_datasets && !data.looks_like_catalogue()) {
                if data.is_data() {
                    output.say("checked as a data file; use --format if it is a catalogue");
                    return data.check(output);
                }
                output
                    .say("checked as a catalogue; as a data file, the privacy check found nothing");
            }
            let (mut report, source) = checked?;
            table::add_privacy_warnings(&source, &mut report, language);
            let json = serde_json::to_string(&report).map_err(io::Error::from)?;
            (source.name, report, json)
        };

        if output.is_json() {
            output.json(&json)?;
        } else {
            source::findings(output, &name, &report.findings, usize::MAX, Verdict::Refused)?;
            output.line(&format!(
                "{}: {}, {} in {} and {}, read as {}",
                name,
                count(report.errors, "error", "errors"),
                count(report.warnings, "warning", "warnings"),
                count(report.datasets, "dataset", "datasets"),
                count(report.triples, "triple", "triples"),
                report.format
            ))?;
        }

        if report.errors > 0 {
            let errors = count(report.errors, "error", "errors");
            return Err(Error::refused(format!("{name} has {errors}"))
                .hint("fix the listed errors and check again"));
        }
        let next = if name == "stdin" { "FILE" } else { &name };
        output.suggest(&format!(
            "`dela import {next} --dry-run` shows what publishing it would change"
        ));
        Ok(())
    }
}
