//! `dela held`: lists, compares, accepts and discards the editions that wait for review.

use std::path::PathBuf;

use clap::builder::BoolishValueParser;
use clap::{Args, Subcommand};

use super::redact::{self, RuleArgs};
use super::tables;
use super::trash::save_new;
use crate::args::{Global, TokenArgs};
use crate::client::{
    Answer, Client, GuardChange, HeldQuestion, TableNotices, WaitingEdition, WaitingEditions,
    build_query,
};
use crate::error::Error;
use crate::lookup::DatasetName;
use crate::output::{Output, clean, moment, shell_word};

/// Review the editions that the node has held back
///
/// A file from a job or a link is held if it has a privacy finding, looks like a failed export, is only one
/// page of an API, or breaks its contract (a sharp change). An upload with `dela put --guard` is held for a sharp
/// change. The previous edition stays public, and a later good edition replaces the held one.
/// Without a subcommand, lists them, and the sharp changes that a script has published.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct HeldArgs {
    #[command(subcommand)]
    subcommand: Option<HeldSubcommand>,
    #[command(flatten)]
    token: TokenArgs,
}

#[derive(Debug, Subcommand)]
enum HeldSubcommand {
    /// List the editions that wait for review
    List {
        #[command(flatten)]
        token: TokenArgs,
    },
    /// Compare a held edition with the public one
    Show {
        #[command(flatten)]
        edition: EditionArgs,
        #[command(flatten)]
        rules: RuleArgs,
    },
    /// Save a held edition on this machine, without sharing it
    Save {
        #[command(flatten)]
        edition: EditionArgs,
        /// The path to save the file to; it must not exist yet
        #[arg(value_name = "PATH")]
        path: PathBuf,
    },
    /// Publish a held edition, or keep a sharp change that is already published
    Accept(Box<AcceptArgs>),
    /// Delete a held edition, or undo a sharp change that is already published
    Discard(EditionArgs),
    /// Show or change how a dataset's sharp changes are treated
    Guard(GuardArgs),
}

#[derive(Debug, Args)]
struct EditionArgs {
    /// The id of the edition, as `dela held` lists it
    #[arg(value_name = "ID")]
    id: String,
    #[command(flatten)]
    token: TokenArgs,
}

#[derive(Debug, Args)]
struct AcceptArgs {
    #[command(flatten)]
    edition: EditionArgs,
    /// Publish it even if it has a privacy finding or looks like a failed export
    #[arg(long)]
    force: bool,
    /// Publish it as a new edition of this file, such as the month that it corrects
    #[arg(long, value_name = "FILE")]
    replaces: Option<String>,
    /// Its period, such as 2025-03, in place of the proposed one
    #[arg(long, value_name = "PERIOD")]
    period: Option<String>,
    /// It has all rows of its period, or adds to the part that has the others
    #[arg(long)]
    whole: bool,
    /// Leave out its row of totals, and those of the table's other and later files
    #[arg(long)]
    last_row_is_total: bool,
    #[command(flatten)]
    rules: RuleArgs,
}

#[derive(Debug, Args)]
struct GuardArgs {
    /// The dataset: its id, id prefix, IRI, exact title or page URL
    #[arg(value_name = "DATASET")]
    dataset: DatasetName,
    /// Hold every script's upload for a sharp change, as `dela put --guard` does: yes or no
    #[arg(long, value_name = "YES|NO", value_parser = BoolishValueParser::new())]
    #[arg(hide_possible_values = true)]
    hold_uploads: Option<bool>,
    /// Let its tables lose any number of rows without a finding: yes or no
    #[arg(long, value_name = "YES|NO", value_parser = BoolishValueParser::new())]
    #[arg(hide_possible_values = true)]
    allow_shrink: Option<bool>,
    /// What happens to the last edition of a period when a file starts again
    #[arg(long, value_name = "ANSWER", value_parser = ["ask", "publish", "discard"])]
    closed_periods: Option<String>,
    #[command(flatten)]
    token: TokenArgs,
}

impl HeldArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(self.token_args(), output);
        match &self.subcommand {
            None | Some(HeldSubcommand::List { .. }) => {
                output.json_or(&client.held(output.language())?, list)
            }
            Some(HeldSubcommand::Show { edition, rules }) => {
                show(&client, &edition.id, rules, output)
            }
            Some(HeldSubcommand::Save { edition, path }) => {
                save_new(path, || client.held_file(&edition.id), output)
            }
            Some(HeldSubcommand::Accept(args)) => args.run(&client, output),
            Some(HeldSubcommand::Discard(edition)) => {
                let answer = client.discard_held(&edition.id)?;
                let outcome = if answer.value.is_published {
                    "Went back to the earlier edition"
                } else {
                    "Deleted the held edition"
                };
                print_decision(&answer, outcome, output)
            }
            Some(HeldSubcommand::Guard(args)) => args.run(&client, output),
        }
    }

    fn token_args(&self) -> &TokenArgs {
        let Some(subcommand) = &self.subcommand else { return &self.token };
        match subcommand {
            HeldSubcommand::List { token } => token,
            HeldSubcommand::Guard(args) => &args.token,
            HeldSubcommand::Accept(args) => &args.edition.token,
            HeldSubcommand::Show { edition, .. }
            | HeldSubcommand::Discard(edition)
            | HeldSubcommand::Save { edition, .. } => &edition.token,
        }
    }
}

fn list(held: &WaitingEditions, output: &mut Output) -> Result<(), Error> {
    if held.editions.is_empty() {
        output.say("no edition is waiting for review");
        return Ok(());
    }
    for edition in &held.editions {
        output.heading(&clean(&format!("{}  {}", edition.id, edition.name)))?;
        output
            .field("dataset", &clean(&format!("{} {}", edition.dataset.short(), edition.title)))?;
        let state = if edition.is_published { "published" } else { "held" };
        output.field(state, &format!("since {}", moment(edition.since)))?;
        for finding in &edition.findings {
            output.field("reason", &clean(&finding.message))?;
        }
        if !edition.broken_rules.is_empty() {
            output.field("broken rules", &clean(&edition.broken_rules.join(", ")))?;
        }
        for answer in edition.questions.iter().flat_map(possible_answers) {
            output.field("accept with", &clean(&answer))?;
        }
    }
    output.suggest("`dela held show ID` compares an edition; then `accept ID` or `discard ID`");
    Ok(())
}

/// Returns the flags that can answer a question, each with its meaning.
fn possible_answers(question: &HeldQuestion) -> Vec<String> {
    let subject = &question.about;
    match question.parameter.as_str() {
        "replaces" => vec![
            format!("--replaces {}, if it corrects that file", shell_word(subject)),
            "--whole, if it has other rows for the same period".to_owned(),
        ],
        "whole" => {
            vec![format!("--whole, if it has all of {subject}; otherwise it is marked partial")]
        }
        "period" => vec!["--period PERIOD, such as 2025-03".to_owned()],
        "last_row_is_total" => vec!["--last-row-is-total, to leave that row out".to_owned()],
        // Any other question is whether the subject is a new name for a known column.
        _ => {
            let Some(known_column) = question.columns.first() else { return Vec::new() };
            let renaming = shell_word(&format!("{known_column}={subject}"));
            vec![format!("--rename-column {renaming}, if they are the same column")]
        }
    }
}

impl AcceptArgs {
    fn run(&self, client: &Client, output: &mut Output) -> Result<(), Error> {
        let rules = self.rules.parameter()?;
        let query = build_query(&[
            ("anyway", self.force.then_some("true")),
            ("redact", rules.as_deref()),
            ("replaces", self.replaces.as_deref()),
            ("period", self.period.as_deref()),
            ("whole", self.whole.then_some("true")),
            ("last_row_is_total", self.last_row_is_total.then_some("true")),
        ]);
        let answer = client.accept_held(&self.edition.id, &query)?;
        let accepted = &answer.value;
        let outcome = if accepted.is_published {
            "Kept the new edition"
        } else {
            "Published the held edition"
        };
        print_decision(&answer, outcome, output)?;

        // When a file starts again with a new period, the node holds the period that has closed.
        let may_close_period =
            accepted.broken_rules.iter().any(|rule| rule == "rows" || rule == "period");
        if may_close_period && !output.is_json() {
            suggest_accepting_closed_period(client, accepted, output)?;
        }
        Ok(())
    }
}

fn show(client: &Client, id: &str, rules: &RuleArgs, output: &mut Output) -> Result<(), Error> {
    let answer = client.compare_held(id, rules.parameter()?.as_deref(), output.language())?;
    if output.is_json() {
        return Ok(output.json(&answer.json)?);
    }
    let notices: TableNotices = answer.extension();
    let held = answer.value;
    output.line(&format!("Held edition of {}:", clean(&held.name)))?;
    tables::print_outlines_or_reason(&held.edition, held.no_table.as_deref(), output)?;
    redact::show_rules(&notices.redaction, output)?;
    if let Some(difference) = &notices.difference {
        tables::print_difference(difference, output)?;
    }
    tables::print_warnings(&held.warnings, output);
    Ok(())
}

/// Prints the result of a decision, with the message for a held edition or for a published one.
fn suggest_accepting_closed_period(
    client: &Client,
    accepted: &WaitingEdition,
    output: &mut Output,
) -> Result<(), Error> {
    for held in client.held(output.language())?.value.editions {
        let is_its_closed_period =
            held.dataset == accepted.dataset && held.closed_file.as_ref() == Some(&accepted.name);
        if is_its_closed_period {
            let id = clean(&held.id);
            let name = clean(&held.name);
            output.suggest(&format!(
                "the closed period is kept as {name}; `dela held accept {id}` adds it to the table"
            ));
        }
    }
    Ok(())
}

fn print_decision(
    answer: &Answer<WaitingEdition>,
    outcome: &str,
    output: &mut Output,
) -> Result<(), Error> {
    let edition = &answer.value;
    output.json_or_done(&answer.json, &format!("{outcome} of {}", clean(&edition.name)))?;
    if edition.closed_file.is_some() {
        let dataset = edition.dataset.short();
        output.suggest(&format!(
            "`dela held guard {dataset} --closed-periods publish` or `discard` answers for later periods"
        ));
    }
    Ok(())
}

impl GuardArgs {
    fn run(&self, client: &Client, output: &mut Output) -> Result<(), Error> {
        let change = GuardChange {
            hold_uploads: self.hold_uploads,
            allow_shrink: self.allow_shrink,
            closed_periods: self.closed_periods.clone(),
        };
        let answer = client.guard(&self.dataset.resolve_own(client)?, &change)?;
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }
        let word = |setting| if setting == Some(true) { "yes" } else { "no" };
        output.field("hold uploads", word(answer.value.hold_uploads))?;
        output.field("allow shrink", word(answer.value.allow_shrink))?;
        if let Some(answer) = &answer.value.closed_periods {
            output.field("when closed", &clean(answer))?;
        }
        Ok(())
    }
}
