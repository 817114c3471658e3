//! `dela spec add`: publishes a specification from a schema file or a shared table.

use clap::Args;
use dela_protocol::api::ChangeKind;
use dela_tables::limits::SCHEMA_BYTES_MAX;
use dela_tables::read_text;
use dela_tables::specification::Definition;

use super::explain_if_too_old;
use crate::args::{Global, TokenArgs};
use crate::client::{NewSpecification, SourceTable};
use crate::commands::tables;
use crate::error::Error;
use crate::lookup::DatasetName;
use crate::output::{Output, clean, number};
use crate::source::read_schema_file;

/// Publish a specification, or a new version of one
///
/// The columns come from a Table Schema or CSVW file, or from a table that is already shared. A
/// specification with the same first --iri replaces your earlier one and keeps its id. Without
/// --iri, the title identifies it, and it gets a generated IRI.
#[derive(Debug, Args)]
pub(super) struct AddArgs {
    /// A Table Schema or CSVW file
    #[arg(value_name = "SCHEMA", required_unless_present = "from")]
    schema: Option<String>,
    /// Set the title
    #[arg(long, value_name = "TEXT")]
    title: String,
    /// Describe the specification in a few sentences
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,
    /// Label this version, for example 1.0
    #[arg(id = "label", long = "version", value_name = "TEXT")]
    label: Option<String>,
    /// Claim an IRI by which datasets join; the first is the main one (can be repeated)
    #[arg(long, value_name = "IRI")]
    iri: Vec<String>,
    /// Add a CSV file of aliases for column names or for values (can be repeated)
    #[arg(long, value_name = "FILE", conflicts_with = "from")]
    aliases: Vec<String>,
    /// Take the columns from this dataset's table instead of a schema file
    #[arg(long, value_name = "DATASET", conflicts_with = "schema")]
    from: Option<DatasetName>,
    /// With --from, use this file, if the dataset has several
    #[arg(long, value_name = "NAME", requires = "from", conflicts_with = "schema")]
    file: Option<String>,
    /// With --from, use this table of the file, counting from 0
    #[arg(long, value_name = "N", requires = "from", conflicts_with = "schema")]
    table: Option<u64>,
    #[command(flatten)]
    token: TokenArgs,
}

impl AddArgs {
    pub(super) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let mut new = NewSpecification {
            title: self.title.clone(),
            description: self.description.clone(),
            version: self.label.clone(),
            iris: self.iri.clone(),
            ..NewSpecification::default()
        };
        if let Some(path) = &self.schema {
            let schema = read_text_file(path)?;
            // Each file is checked as it is added, so that an error names the file at fault.
            validate_with_aliases(path, &schema, &[])?;
            for path in &self.aliases {
                new.aliases.push(read_text_file(path)?);
                validate_with_aliases(path, &schema, &new.aliases)?;
            }
            new.schema = Some(schema);
        }

        let client = global.writing_client(&self.token, output);
        if let Some(dataset) = &self.from {
            let dataset = dataset.resolve(&client)?;
            let file = self.file.clone();
            new.from = Some(SourceTable { dataset, file, table: self.table });
        }
        let answer =
            client.add_specification(&new, output.language()).map_err(explain_if_too_old)?;
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }

        let view = &answer.value;
        let title = clean(&answer.value.title);
        output.done(&match view.change {
            Some(ChangeKind::Created) => format!("Published the specification \"{title}\""),
            Some(_) => format!("Updated the specification \"{title}\""),
            None => format!("\"{title}\" is already up to date; nothing has changed"),
        })?;
        output.field("id", &view.id.to_string())?;
        output.field("iri", &view.iri)?;
        output.field("columns", &number(view.columns.len() as u64))?;
        output.field("datasets", &view.datasets.map_or_default(number))?;

        tables::print_warnings(&view.warnings, output);
        let id = view.id.short();
        output.suggest(&format!("a dataset joins it with `dela put FILE --conforms-to {id}`"));
        Ok(())
    }
}

/// Reads a text file in any encoding.
fn read_text_file(path: &str) -> Result<String, Error> {
    let bytes = read_schema_file(path)?;
    if bytes.len() > SCHEMA_BYTES_MAX {
        let message = format!("{path} is larger than {} MiB", SCHEMA_BYTES_MAX >> 20);
        return Err(Error::refused(message).hint("check that it is not the data file"));
    }
    read_text(&bytes).ok_or_else(|| {
        Error::refused(format!("{path} is not a text file"))
            .hint("a schema must be JSON, and aliases must be saved as CSV")
    })
}

/// Imports the files before they are sent, so that an error can name the last one, `path`.
fn validate_with_aliases(path: &str, schema: &str, aliases: &[String]) -> Result<(), Error> {
    let aliases: Vec<&[u8]> = aliases.iter().map(String::as_bytes).collect();
    let imported = Definition::import(schema.as_bytes(), &aliases);
    imported.map(drop).map_err(|refusal| Error::from_refusal(path, &refusal, "en"))
}
