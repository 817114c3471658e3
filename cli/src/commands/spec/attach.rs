//! `dela spec attach`, `detach` and `candidates`: listed datasets in combined tables.

use clap::Args;
use dela_protocol::api::{AttachmentReport, CandidateList, NewAttachment};

use super::parse_name;
use crate::args::{Global, TokenArgs};
use crate::client::ClientError;
use crate::error::Error;
use crate::lookup::DatasetName;
use crate::output::{Cut, Left, Output, Right, Table, clean, count};

fn explain_if_too_old(error: ClientError) -> Error {
    Error::or_too_old(error, "attach listed datasets")
}

/// Show the datasets that you list, and whose columns resemble a specification
#[derive(Debug, Args)]
pub(super) struct CandidatesArgs {
    #[command(flatten)]
    token: TokenArgs,
}

impl CandidatesArgs {
    pub(super) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let answer = global.writing_client(&self.token, output).attachment_candidates();
        output.json_or(&answer.map_err(explain_if_too_old)?, show_candidates)
    }
}

fn show_candidates(list: &CandidateList, output: &mut Output) -> Result<(), Error> {
    let Some(first) = list.candidates.first() else {
        output.say("no listed dataset resembles a specification without following one");
        output.suggest("only copied files are compared; `dela links` shows the progress");
        return Ok(());
    };

    let mut table = Table::new([
        Left("DATASET"),
        Cut("TITLE"),
        Cut("PUBLISHER"),
        Left("SPEC"),
        Cut("SPECIFICATION"),
        Right("COLUMNS"),
    ]);
    for candidate in &list.candidates {
        table.row([
            format!("{:.8}", candidate.dataset),
            candidate.title.clone(),
            candidate.publisher.clone(),
            format!("{:.8}", candidate.specification),
            candidate.specification_title.clone(),
            format!("{} of {}", candidate.matched, candidate.columns),
        ]);
    }

    output.table(&table)?;
    output.suggest(&clean(&format!(
        "`dela spec attach {:.8} {:.8}` attaches the first",
        first.dataset, first.specification
    )));
    Ok(())
}

/// Attach a dataset that you list or harvest to a specification
///
/// Its rows become part of the combined table, also after later harvests. If it is listed,
/// readers see that you, and not its publisher, made that choice.
#[derive(Debug, Args)]
pub(super) struct AttachArgs {
    /// The dataset: its id, id prefix, IRI, exact title or page URL
    #[arg(value_name = "DATASET")]
    dataset: DatasetName,

    /// The specification: its id, an id prefix (at least 8 digits), or its IRI
    #[arg(value_name = "SPECIFICATION", value_parser = parse_name)]
    specification: String,

    /// Use a column of the dataset's files as a column of the specification (can be repeated)
    #[arg(long, value_name = "HEADING=COLUMN", value_parser = parse_pair)]
    map: Vec<(String, String)>,

    #[command(flatten)]
    token: TokenArgs,
}

fn parse_pair(text: &str) -> Result<(String, String), String> {
    let pair = text.rsplit_once('=').map(|(heading, column)| (heading.trim(), column.trim()));
    match pair {
        Some((heading, column)) if !heading.is_empty() && !column.is_empty() => {
            Ok((heading.to_owned(), column.to_owned()))
        }
        _ => Err("expected a heading and a column, such as Summa=belopp".to_owned()),
    }
}

impl AttachArgs {
    pub(super) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        let mut new = NewAttachment::default();
        new.dataset = self.dataset.resolve(&client)?;
        new.specification.clone_from(&self.specification);
        new.columns = self.map.iter().cloned().collect();
        let answer = output.with_spinner("Reading its files", || client.attach(&new));
        output.json_or(&answer.map_err(explain_if_too_old)?, show_attachment)
    }
}

fn show_attachment(report: &AttachmentReport, output: &mut Output) -> Result<(), Error> {
    output.done(&format!("Attached {:.8}", report.dataset))?;
    output.field("fitting", &count(report.fitting_files, "file", "files"))?;
    output.field("lacks", &report.missing_columns.join(", "))?;
    if report.fitting_files == 0 {
        output.warning("none of its files fits the specification yet, so it adds no rows");
    }
    if !report.missing_columns.is_empty() {
        output.suggest("if a column has another heading, run this again with --map HEADING=COLUMN");
    }
    Ok(())
}

/// Detach a dataset that you list or harvest from a specification
#[derive(Debug, Args)]
pub(super) struct DetachArgs {
    /// The dataset: its id, id prefix, IRI, exact title or page URL
    #[arg(value_name = "DATASET")]
    dataset: DatasetName,

    /// The specification: its id, an id prefix (at least 8 digits), or its IRI
    #[arg(value_name = "SPECIFICATION", value_parser = parse_name)]
    specification: String,

    #[command(flatten)]
    token: TokenArgs,
}

impl DetachArgs {
    pub(super) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        let dataset = self.dataset.resolve(&client)?;
        let answer = client.detach(&dataset, &self.specification).map_err(explain_if_too_old)?;
        Ok(output.json_or_done(&answer.json, &format!("Detached {:.8}", answer.value.dataset))?)
    }
}
