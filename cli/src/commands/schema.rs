//! `dela schema`: prints the schema of a shared table, or corrects it.

use std::fs::OpenOptions;
use std::io::{self, Write as _};

use clap::Args;
use dela_protocol::api::{EditionReport, UploadNotices};
use dela_tables::exchange;
use serde_json::Value;

use super::tables;
use crate::args::{Global, TokenArgs};
use crate::client::{Answer, TableNotices, build_query};
use crate::error::Error;
use crate::lookup::DatasetName;
use crate::output::{Output, clean, count};
use crate::source::read_schema_file;

/// Print the schema of a dataset's table, or confirm or correct it
///
/// The schema is a Frictionless Table Schema. It says how the file is read, the types and units of
/// its columns, what may be summed, and which chart is shown. Save it, edit it and pass it to
/// --set; the file is not uploaded again. Every node then reads the file by it, and it carries over
/// to later editions. The columns and the chart of a multi-file table are corrected in all its files.
#[derive(Debug, Args)]
pub(crate) struct SchemaArgs {
    /// The dataset: its id, id prefix, IRI, exact title or page URL
    #[arg(value_name = "DATASET")]
    dataset: DatasetName,
    /// The name or address of a table, if the dataset has several
    #[arg(value_name = "TABLE", conflicts_with = "file")]
    name: Option<String>,
    /// Use only this file
    #[arg(long, value_name = "NAME")]
    file: Option<String>,
    /// Use this table of the file, such as a sheet of a workbook, counting from 0
    #[arg(long, value_name = "N")]
    table: Option<u64>,
    /// Sign the schema in this Table Schema or CSVW file as confirmed
    #[arg(long, value_name = "FILE", group = "change")]
    set: Option<String>,
    /// Leave out the row of totals at the end of each of the table's files
    #[arg(long, group = "change")]
    last_row_is_total: bool,
    /// Show the result of a change without signing it
    #[arg(long, requires = "change")]
    dry_run: bool,
    #[command(flatten)]
    token: TokenArgs,
}

impl SchemaArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let table = self.table.map(|table| table.to_string());
        let name = self.name.as_deref().or(self.file.as_deref());
        let mut query = build_query(&[("_file", name), ("_table", table.as_deref())]);

        let new_schema = if let Some(path) = &self.set {
            read(path)?
        } else {
            let client = global.client();
            let current_schema = client.schema(&self.dataset.resolve(&client)?, &query)?.value;
            if !self.last_row_is_total {
                return Ok(output.json(&format!("{current_schema:#}"))?);
            }
            without_total_row(current_schema)
        };

        if self.dry_run {
            query.push(("dry_run", "true"));
        }
        if let Some(language) = output.request_language() {
            query.push(("language", language));
        }
        let client = global.writing_client(&self.token, output);
        let answer = client.set_schema(&self.dataset.resolve_own(&client)?, &query, &new_schema)?;
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }
        self.show_correction(&answer, output)
    }

    fn show_correction(
        &self,
        answer: &Answer<EditionReport>,
        output: &mut Output,
    ) -> Result<(), Error> {
        let name = clean(&answer.value.name);
        if self.dry_run {
            output.line(&format!("Public preview of {name}:"))?;
        } else {
            output.done(&format!("Confirmed the schema of {name}"))?;
        }
        let notices: TableNotices = answer.extension();
        if !notices.corrected_parts.is_empty() {
            let other_files =
                count(notices.corrected_parts.len() as u64, "other file", "other files");
            output.line(&format!("The correction also applies to {other_files} of its table."))?;
        }

        tables::print_outlines(&answer.value.edition, output)?;
        tables::print_schemas(&notices.schemas, output)?;
        tables::print_warnings(&answer.extension::<UploadNotices>().warnings, output);
        Ok(())
    }
}

/// Returns a schema whose table ends one row earlier.
fn without_total_row(mut schema: Value) -> Vec<u8> {
    let footer = &mut schema["dela:dialect"]["footerRows"];
    *footer = (footer.as_u64().unwrap_or_default() + 1).into();
    schema.to_string().into_bytes()
}

/// Reads a schema file, and checks it before anything is sent.
pub(super) fn read(path: &str) -> Result<Vec<u8>, Error> {
    let bytes = read_schema_file(path)?;
    exchange::import(&bytes).map_err(|refusal| Error::from_refusal(path, &refusal, "en"))?;
    Ok(bytes)
}

/// Writes the schemas of a file's tables to a new file: one schema, or an array of several.
pub(super) fn save(path: &str, schemas: &[Value], output: &mut Output) -> Result<(), Error> {
    let json = match schemas {
        [] => {
            output.warning(&format!("{path} was not written, because the node gave no schema"));
            return Ok(());
        }
        [only] => only.clone(),
        several => several.into(),
    };
    let write = || -> io::Result<()> {
        writeln!(OpenOptions::new().write(true).create_new(true).open(path)?, "{json:#}")
    };
    write().map_err(|error| Error::refused(format!("{path} cannot be written: {error}")))
}
