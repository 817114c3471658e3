//! `dela export`: exports a dataset or a catalogue as RDF, the agency's datasets as a spreadsheet,
//! or a signed record with its proof.

use std::io::Read;
use std::path::{Path, PathBuf};

use clap::{Args, ValueEnum};

use crate::args::{Global, TokenArgs};
use crate::client::{Client, Rdf};
use crate::error::Error;
use crate::format::{OutputFormat, Profile};
use crate::lookup::{self, DatasetName};
use crate::output::{Output, count, write_file};

/// The values of `--format`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum ExportFormat {
    /// Turtle
    Turtle,
    /// RDF/XML
    RdfXml,
    /// JSON-LD
    JsonLd,
    /// N-Triples
    NTriples,
    /// An Excel workbook with one dataset per row
    Xlsx,
    /// CSV with one dataset per row
    Csv,
}

/// Export a dataset or a whole catalogue as RDF, or your datasets as a spreadsheet
///
/// Without DATASET or --agency, exports your agency's catalogue. The output of --signed and --proof
/// can be verified without Dela.
///
/// A spreadsheet has one row for each of your agency's datasets, and requires a token. You can edit
/// it and pass it to `dela import`, which keeps the properties that it has no column for.
#[derive(Debug, Args)]
pub(crate) struct ExportArgs {
    /// The dataset: its id, id prefix, IRI, exact title or page URL
    #[arg(value_name = "DATASET", conflicts_with = "agency")]
    dataset: Option<DatasetName>,
    /// Export the catalogue of this agency: its name, id or id prefix
    #[arg(long)]
    agency: Option<String>,
    /// Use this format instead of Turtle; an output file named .xlsx or .csv implies its format
    #[arg(long, value_enum)]
    format: Option<ExportFormat>,
    /// Export an empty spreadsheet to fill in
    #[arg(long, conflicts_with_all = ["dataset", "agency", "profile"])]
    template: bool,
    /// Write a spreadsheet's headers and labels in this language instead of the locale's
    #[arg(long, value_parser = ["sv", "en"])]
    language: Option<String>,
    /// Use the vocabulary of this DCAT profile
    #[arg(long, default_value_t, value_enum)]
    profile: Profile,
    /// Export the exact signed bytes of the dataset's record, as COSE (RFC 9052)
    #[arg(long, requires = "dataset", conflicts_with_all = ["format", "profile", "proof"])]
    signed: bool,
    /// Export the proof of who signed the record, as JSON
    #[arg(long, requires = "dataset", conflicts_with_all = ["format", "profile"])]
    proof: bool,
    /// Write to this file instead of stdout; a failed export leaves no partial file
    #[arg(long, short, value_name = "FILE")]
    output: Option<PathBuf>,
    #[command(flatten)]
    token: TokenArgs,
}

impl ExportArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.client();
        if output.is_json() && !self.proof {
            return Err(Error::usage(
                "--json does not apply to an export of RDF or of a signed record",
            )
            .hint(
                "use `--format json-ld` for RDF as JSON, or `dela show --json` for the API's JSON",
            ));
        }
        let prints_to_terminal = self.output.is_none() && output.is_terminal();
        if self.signed && prints_to_terminal {
            return Err(Error::usage(
                "a signed record is binary and cannot be printed to a terminal",
            )
            .hint("write it to a file with `-o record.cose`"));
        }

        let body = match self.format() {
            ExportFormat::Turtle => self.fetch_rdf_or_record(&client, OutputFormat::Turtle),
            ExportFormat::RdfXml => self.fetch_rdf_or_record(&client, OutputFormat::RdfXml),
            ExportFormat::JsonLd => self.fetch_rdf_or_record(&client, OutputFormat::JsonLd),
            ExportFormat::NTriples => self.fetch_rdf_or_record(&client, OutputFormat::NTriples),
            ExportFormat::Xlsx => self.fetch_inventory("xlsx", global, output),
            ExportFormat::Csv => self.fetch_inventory("csv", global, output),
        }?;
        match &self.output {
            Some(path) => body.save_to(path, output),
            None => Ok(body.print(output)?),
        }
    }

    fn format(&self) -> ExportFormat {
        if let Some(format) = self.format {
            return format;
        }

        let extension = self.output.as_deref().and_then(Path::extension).unwrap_or_default();
        // Only the agency's own catalogue can be exported as a spreadsheet.
        let is_own_catalogue = self.dataset.is_none() && self.agency.is_none();
        let names_csv = is_own_catalogue && extension.eq_ignore_ascii_case("csv");
        let names_xlsx = is_own_catalogue && extension.eq_ignore_ascii_case("xlsx");
        if names_csv {
            ExportFormat::Csv
        } else if names_xlsx || self.template {
            ExportFormat::Xlsx
        } else {
            ExportFormat::Turtle
        }
    }

    fn fetch_inventory(
        &self,
        format: &str,
        global: &Global,
        output: &mut Output,
    ) -> Result<ExportBody, Error> {
        if self.dataset.is_some() || self.agency.is_some() {
            return Err(Error::usage("a spreadsheet always has all datasets of your own agency")
                .hint("omit DATASET and --agency, or choose an RDF format"));
        }
        if format == "xlsx" && self.output.is_none() && output.is_terminal() {
            return Err(Error::usage("a workbook is binary and cannot be printed to a terminal")
                .hint("write it to a file with `-o inventory.xlsx`"));
        }
        let client = global.writing_client(&self.token, output);
        let language = self.language.as_deref().unwrap_or(output.language());
        let body = client.inventory(format, language, self.template)?;
        Ok(ExportBody::Download(Rdf { body, bytes: None }))
    }

    fn fetch_rdf_or_record(
        &self,
        client: &Client,
        format: OutputFormat,
    ) -> Result<ExportBody, Error> {
        if self.template {
            return Err(Error::usage("the template is a spreadsheet, and has no RDF form")
                .hint("use `--format xlsx` or `--format csv`"));
        }
        let Some(dataset) = &self.dataset else {
            let agency = match &self.agency {
                Some(name) => lookup::resolve_agency(client, name)?,
                None => client.status()?.value.agency,
            };
            return Ok(ExportBody::Download(client.catalogue_rdf(
                &agency.to_string(),
                format,
                self.profile,
            )?));
        };
        if self.signed {
            return Ok(ExportBody::Record(client.record(&dataset.resolve(client)?)?));
        }
        if self.proof {
            return Ok(ExportBody::Proof(client.proof(&dataset.resolve(client)?)?.json));
        }
        let id = dataset.resolve_full_id(client)?;
        Ok(ExportBody::Download(client.dataset_rdf(&id, format, self.profile)?))
    }
}

enum ExportBody {
    Download(Rdf),
    Record(Vec<u8>),
    Proof(String),
}

impl ExportBody {
    fn print(self, output: &mut Output) -> std::io::Result<()> {
        match self {
            Self::Download(rdf) => output.stream(rdf.body),
            Self::Record(bytes) => output.stream(bytes.as_slice()),
            Self::Proof(json) => output.json(&json),
        }
    }

    fn save_to(self, path: &Path, output: &mut Output) -> Result<(), Error> {
        let bytes_written = match self {
            Self::Download(rdf) => {
                let bar = match rdf.bytes {
                    Some(bytes) => output.byte_progress(bytes, "Exporting"),
                    None => output.spinner("Exporting"),
                };
                save(path, bar.wrap_read(rdf.body))?
            }
            Self::Record(bytes) => save(path, bytes.as_slice())?,
            Self::Proof(json) => save(path, json.as_bytes())?,
        };
        output.say(&format!(
            "{} written to {}",
            count(bytes_written, "byte", "bytes"),
            path.display()
        ));
        Ok(())
    }
}

fn save(path: &Path, body: impl Read) -> Result<u64, Error> {
    let hint = "choose a path in an existing folder that you can write to";
    write_file(path, body).map_err(|error| Error::cannot_save(path, error, hint))
}
