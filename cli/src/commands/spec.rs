//! `dela spec`: publishes, lists and withdraws specifications.

mod add;
mod attach;
pub(super) mod joining;
mod show;

use std::io::Read as _;
use std::path::PathBuf;

use clap::{Args, Subcommand};
use dela_protocol::api::SpecificationList;

use crate::args::{Global, TokenArgs};
use crate::client::{Client, ClientError};
use crate::error::Error;
use crate::output::{Cut, Left, Output, Right, Table, clean, number, write_file};

/// Publish, list and show specifications
///
/// A specification defines the columns of a table that many agencies publish. Any member can
/// publish one. A dataset joins it with `dela put --conforms-to`, and every node then serves the
/// rows of all such datasets as one table. Without a subcommand, lists the specifications.
#[derive(Debug, Args)]
pub(crate) struct SpecArgs {
    #[command(subcommand)]
    subcommand: Option<SpecSubcommand>,
}

#[derive(Debug, Subcommand)]
enum SpecSubcommand {
    Add(add::AddArgs),
    List(ListArgs),
    Show(show::ShowArgs),
    Template(TemplateArgs),
    Withdraw(WithdrawArgs),
    Candidates(attach::CandidatesArgs),
    Attach(attach::AttachArgs),
    Detach(attach::DetachArgs),
}

impl SpecArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        match &self.subcommand {
            Some(SpecSubcommand::Add(args)) => args.run(global, output),
            Some(SpecSubcommand::List(args)) => args.run(global, output),
            Some(SpecSubcommand::Show(args)) => args.run(global, output),
            Some(SpecSubcommand::Template(args)) => args.run(global, output),
            Some(SpecSubcommand::Withdraw(args)) => args.run(global, output),
            Some(SpecSubcommand::Candidates(args)) => args.run(global, output),
            Some(SpecSubcommand::Attach(args)) => args.run(global, output),
            Some(SpecSubcommand::Detach(args)) => args.run(global, output),
            None => ListArgs::default().run(global, output),
        }
    }
}

/// Converts a client error, and recognises a node that predates specifications.
fn explain_if_too_old(error: ClientError) -> Error {
    Error::or_too_old(error, "have specifications")
}

/// Parses the id, id prefix or IRI of a specification.
fn parse_name(text: &str) -> Result<String, String> {
    match text.trim() {
        "" | "." | ".." => Err("expected an id from `dela spec list`, or an IRI".to_owned()),
        name => Ok(name.to_owned()),
    }
}

/// List the specifications of all agencies
#[derive(Debug, Default, Args)]
struct ListArgs {
    /// List only those that match these words, or that claim this IRI
    #[arg(value_name = "WORD")]
    words: Vec<String>,
}

impl ListArgs {
    fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let words = self.words.join(" ");
        let list = fetch_all_pages(&global.client(), &words)?;

        if output.is_json() {
            let json = serde_json::to_string(&list).expect("a list has only strings and numbers");
            return Ok(output.json(&json)?);
        }
        if list.specifications.is_empty() {
            if !words.is_empty() {
                return Err(Error::refused(format!("no specification matches \"{words}\""))
                    .hint("`dela spec list` lists them all"));
            }
            output.say("there are no specifications yet");
            output.suggest("`dela spec add SCHEMA.json --title TITLE` publishes one");
            return Ok(());
        }

        let mut table = Table::new([
            Left("ID"),
            Cut("TITLE"),
            Left("VERSION"),
            Right("DATASETS"),
            Cut("AUTHOR"),
            Cut("IRI"),
        ]);
        for specification in list.specifications {
            table.row([
                specification.id.short(),
                specification.title,
                specification.version.unwrap_or_default(),
                specification.datasets.map_or_default(number),
                specification.agency_name,
                specification.iri,
            ]);
        }
        Ok(output.table(&table)?)
    }
}

/// Download an empty workbook with a specification's columns
///
/// The first sheet has the columns, with their cell formats and drop-down lists, and the second
/// explains them. Fill it in, and upload it with `dela put --conforms-to`.
#[derive(Debug, Args)]
struct TemplateArgs {
    /// The specification: its id, an id prefix (at least 8 digits), or its IRI
    #[arg(value_name = "SPECIFICATION", value_parser = parse_name)]
    name: String,
    /// Write to this new file, or to stdout with -
    #[arg(short, long, value_name = "FILE", default_value = "template.xlsx")]
    output: PathBuf,
}

impl TemplateArgs {
    fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let is_stdout = self.output.as_os_str() == "-";
        let display_path = self.output.display();
        if is_stdout && output.is_terminal() {
            return Err(Error::usage("a workbook cannot be shown in a terminal")
                .hint("name a file with --output, or redirect stdout"));
        }
        if !is_stdout && self.output.is_file() {
            return Err(Error::refused(format!("{display_path} already exists"))
                .hint("give --output another name, or delete that file"));
        }
        let body = global.client().specification_template(&self.name, output.language());
        let mut body = body.map_err(explain_if_too_old)?;
        if is_stdout {
            return Ok(output.stream(body)?);
        }
        let mut bytes = Vec::new();
        body.read_to_end(&mut bytes)?;
        write_file(&self.output, bytes.as_slice()).map_err(|error| {
            Error::refused(format!("{display_path} cannot be written: {error}"))
        })?;
        if output.is_json() {
            let json =
                serde_json::json!({ "file": display_path.to_string(), "bytes": bytes.len() });
            return Ok(output.json(&json.to_string())?);
        }
        Ok(output.done(&format!("Saved {}", clean(&display_path.to_string())))?)
    }
}

/// Withdraw one of your agency's specifications
///
/// Its combined table ends on every node. The datasets that have joined it are not changed, and
/// join any specification that later claims the same IRI.
#[derive(Debug, Args)]
struct WithdrawArgs {
    /// The specification: its id, an id prefix (at least 8 digits), or its IRI
    #[arg(value_name = "SPECIFICATION", value_parser = parse_name)]
    name: String,
    /// Give the reason for the withdrawal, which all nodes show
    #[arg(long, value_name = "TEXT", value_parser = super::withdraw::parse_reason)]
    reason: Option<String>,
    #[command(flatten)]
    token: TokenArgs,
}

impl WithdrawArgs {
    fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        let reason = self.reason.as_deref().unwrap_or_default();
        let answer =
            client.withdraw_specification(&self.name, reason).map_err(explain_if_too_old)?;
        output.json_or(&answer, super::publish::show)
    }
}

/// Returns all specifications that match the words, as one list.
fn fetch_all_pages(client: &Client, words: &str) -> Result<SpecificationList, Error> {
    let mut list = client.specifications(&[("q", words)]).map_err(explain_if_too_old)?.value;
    while let Some(cursor) = list.next.take() {
        let page = client.specifications(&[("q", words), ("after", &cursor.to_string())])?.value;
        list.specifications.extend(page.specifications);
        let is_complete = list.specifications.len() as u64 >= list.total;
        if !is_complete {
            list.next = page.next;
        }
    }
    Ok(list)
}
