//! `dela handover`: moves datasets and specifications from one agency to its successor.

use std::collections::BTreeMap;

use clap::{Args, Subcommand};
use dela_protocol::api::{HandoverEntry, HandoverReport, NewHandover};

use super::federation::confirm::ConfirmArgs;
use crate::args::{Global, TokenArgs};
use crate::error::Error;
use crate::lookup::{self, DatasetName};
use crate::output::{Cut, Left, Output, Right, Table, clean, count};

/// The most entries in one request. One whose files must be fetched has a request of its own.
const BATCH: usize = 50;

/// Move datasets and specifications to a successor, when an agency closes or a task moves
///
/// First the successor runs `take` at its node. Then the former publisher runs `give` at its own. Do
/// both before the council revokes the membership, which makes the files unavailable.
#[derive(Debug, Args)]
pub(crate) struct HandoverArgs {
    #[command(subcommand)]
    step: Step,
}

#[derive(Debug, Subcommand)]
enum Step {
    /// Copy another agency's datasets, with their files and schemas, and its specifications
    ///
    /// The copies are public at once, and credit the former publisher. Repeat the command to bring
    /// them up to date. Jobs, sources, contracts and redaction rules are not copied.
    Take {
        /// Copy from this agency: its name, id or id prefix
        #[arg(long, value_name = "AGENCY")]
        from: String,
        /// Leave out unavailable editions, accept privacy findings, and replace edited copies
        #[arg(long)]
        force: bool,
        #[command(flatten)]
        selection: Selection,
    },
    /// Withdraw your datasets and specifications that a successor has copied, and redirect their URLs
    ///
    /// Uploaded files move to this node's trash.
    Give {
        /// Name this agency as the successor: its name, id or id prefix
        #[arg(long, value_name = "AGENCY")]
        to: String,
        /// Withdraw a dataset even if the successor's copy is outdated or incomplete
        #[arg(long)]
        force: bool,
        #[command(flatten)]
        selection: Selection,
    },
}

#[derive(Debug, Args)]
struct Selection {
    /// The datasets and specifications: their ids, titles or IRIs
    #[arg(value_name = "DATASET", required_unless_present = "all")]
    datasets: Vec<DatasetName>,
    /// Select all datasets, series, data services and specifications
    #[arg(long, conflicts_with = "datasets")]
    all: bool,
    /// Show what would be done, without fetching or changing anything
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    token: TokenArgs,
}

impl HandoverArgs {
    pub(crate) fn run(self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let is_taking = matches!(self.step, Step::Take { .. });
        let (Step::Take { from: other, force, selection }
        | Step::Give { to: other, force, selection }) = self.step;
        let step = if is_taking { "take" } else { "give" };
        let client = global.writing_client(&selection.token, output);
        let other = lookup::agency_to_change(&client, &other)?;
        let own = client.status()?.value.agency;
        let former = if is_taking { other } else { own };

        let mut request = NewHandover::default();
        request.agency = other.to_string();
        request.datasets = selection
            .datasets
            .iter()
            .map(|dataset| dataset.to_hand_over(&client, former))
            .collect::<Result<_, _>>()?;
        request.all = selection.all;
        request.anyway = force;

        // A dry run finds the entries that would change.
        let plan = client.handover(step, &request, true);
        let mut report =
            plan.map_err(|error| Error::or_too_old(error, "hand datasets over"))?.value;

        let name = clean(&client.agency(&request.agency)?.value.name).into_owned();
        let verb = if is_taking {
            format!("copied from {name}")
        } else {
            format!("handed over to {name}")
        };
        let due: Vec<HandoverEntry> = report
            .datasets
            .extract_if(.., |entry| entry.is_changed && !selection.dry_run)
            .collect();
        if !due.is_empty() {
            selection.confirm.ask(
                &[format!("{} will be {verb}", totals(due.iter()))],
                None,
                output,
            )?;
        }

        request.all = false;
        // An entry whose files must be fetched gets a request of its own.
        let groups = due.chunk_by(|entry, next| !is_taking || entry.files + next.files == 0);
        for batch in groups.flat_map(|group| group.chunks(BATCH)) {
            request.datasets = batch.iter().map(|entry| entry.iri.clone()).collect();
            let done = client.handover(step, &request, false);
            let done = done.map_err(|error| {
                Error::from(error)
                    .hint("some datasets may be done; repeat the command for the rest")
            })?;
            report.datasets.extend(done.value.datasets);
        }

        report.datasets.sort_by(|left, right| left.title.cmp(&right.title));
        show(&report, &if selection.dry_run { format!("would be {verb}") } else { verb }, output)?;
        let has_datasets = due.iter().any(|entry| !entry.is_specification);
        if has_datasets || is_taking && !due.is_empty() {
            output.suggest(&if is_taking {
                format!(
                    "{name} completes the handover with `dela handover give --to {}`",
                    own.short()
                )
            } else {
                "if your agency closes, ask the council for `revoke --records keep`: \
                 resigning ends the redirects of datasets"
                    .to_owned()
            });
        }
        Ok(())
    }
}

fn totals<'a>(entries: impl Iterator<Item = &'a HandoverEntry> + Clone) -> String {
    let specifications = entries.clone().filter(|entry| entry.is_specification).count() as u64;
    let datasets = count(entries.clone().count() as u64 - specifications, "dataset", "datasets");
    let files = count(entries.map(|entry| entry.files).sum(), "file", "files");
    if specifications == 0 {
        return format!("{datasets} with {files}");
    }
    format!(
        "{datasets} with {files}, and {}",
        count(specifications, "specification", "specifications")
    )
}

/// Prints the result, and fails if any entry did.
fn show(report: &HandoverReport, verb: &str, output: &mut Output) -> Result<(), Error> {
    let mut table =
        Table::new([Left("OLD ID"), Left("NEW ID"), Cut("TITLE"), Right("FILES"), Left("RESULT")]);
    let mut warnings: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    let mut failures = Vec::new();
    for entry in &report.datasets {
        let result = match (&entry.error, entry.is_changed) {
            (Some(_), _) => "failed",
            (None, true) => "ok",
            (None, false) => "already done",
        };
        table.row([
            format!("{:.8}", entry.former_id),
            format!("{:.8}", entry.id),
            entry.title.clone(),
            entry.files.to_string(),
            result.to_owned(),
        ]);
        failures.extend(
            entry.error.iter().map(|error| format!("{:.8}: {}", entry.former_id, clean(error))),
        );
        for warning in &entry.warnings {
            warnings.entry(warning).or_default().push(&entry.title);
        }
    }

    if output.is_json() {
        output.json(&serde_json::json!(report).to_string())?;
    } else {
        output.table(&table)?;
        output.say(&format!(
            "{} {verb}",
            totals(report.datasets.iter().filter(|entry| entry.is_changed))
        ));
    }

    for (warning, titles) in warnings {
        let subject = if let [title] = titles[..] {
            title.to_owned()
        } else {
            format!("{} datasets", titles.len())
        };
        output.warning(&format!("{subject}: {warning}"));
    }

    if failures.is_empty() {
        return Ok(());
    }
    Err(Error::refused(format!("{} of {} failed", failures.len(), report.datasets.len()))
        .hints(failures))
}
