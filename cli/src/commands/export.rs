//! `dela export`: exports a dataset or a catalogue as RDF, or a signed record with its proof.

use std::io::Read;
use std::path::{Path, PathBuf};

use clap::Args;

use crate::args::Global;
use crate::client::{Client, ClientError, Rdf};
use crate::error::Error;
use crate::format::{OutputFormat, Profile};
use crate::lookup::{self, DatasetName};
use crate::output::{Output, count, write_file};

/// Export a dataset or a whole catalogue as RDF
///
/// Without DATASET or --agency, exports your agency's catalogue. The output of --signed and --proof
/// can be verified without Dela.
#[derive(Debug, Args)]
pub(crate) struct ExportArgs {
    /// The dataset: its id, an id prefix (at least 8 digits), or its IRI
    #[arg(value_name = "DATASET", conflicts_with = "agency")]
    dataset: Option<DatasetName>,
    /// Export the catalogue of this agency: its name, id or id prefix
    #[arg(long)]
    agency: Option<String>,
    /// Use this RDF format
    #[arg(long, default_value_t, value_enum)]
    format: OutputFormat,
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
        if self.signed && self.output.is_none() && output.is_terminal() {
            return Err(Error::usage(
                "a signed record is binary and cannot be printed to a terminal",
            )
            .hint("write it to a file with `-o record.cose`"));
        }
        let body = self.body(&client)?;
        let Some(path) = &self.output else {
            return match body {
                ExportBody::Rdf(rdf) => Ok(output.stream(rdf.body)?),
                ExportBody::Record(bytes) => Ok(output.stream(bytes.as_slice())?),
                ExportBody::Proof(json) => Ok(output.json(&json)?),
            };
        };
        let written = match body {
            ExportBody::Rdf(rdf) => {
                let bar = match rdf.bytes {
                    Some(bytes) => output.progress(bytes, "Exporting", true),
                    None => output.spinner("Exporting"),
                };
                write(path, bar.wrap_read(rdf.body))?
            }
            ExportBody::Record(bytes) => write(path, bytes.as_slice())?,
            ExportBody::Proof(json) => write(path, json.as_bytes())?,
        };
        output.say(&format!("{} written to {}", count(written, "byte", "bytes"), path.display()));
        Ok(())
    }

    fn body(&self, client: &Client) -> Result<ExportBody, Error> {
        let Some(dataset) = &self.dataset else {
            let agency = match &self.agency {
                Some(name) => lookup::agency(client, name)?,
                None => client.status()?.value.agency,
            };
            return Ok(ExportBody::Rdf(client.catalogue_rdf(
                &agency.to_string(),
                self.format,
                self.profile,
            )?));
        };
        if self.signed {
            return Ok(ExportBody::Record(client.record(&dataset.resolve(client)?)?));
        }
        if self.proof {
            return Ok(ExportBody::Proof(client.proof(&dataset.resolve(client)?)?.json));
        }
        let id = dataset.resolve_whole(client)?;
        Ok(ExportBody::Rdf(client.dataset_rdf(&id, self.format, self.profile)?))
    }
}

enum ExportBody {
    Rdf(Rdf),
    Record(Vec<u8>),
    Proof(String),
}

fn write(path: &Path, body: impl Read) -> Result<u64, Error> {
    write_file(path, body).map_err(|error| match error.downcast::<ClientError>() {
        Ok(of_node) => of_node.into(),
        Err(error) => Error::refused(format!("{} cannot be written: {error}", path.display()))
            .hint("choose a path in an existing folder that you can write to"),
    })
}
