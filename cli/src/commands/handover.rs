//! `dela handover`: moves datasets and specifications from one agency to its successor.

use std::collections::BTreeMap;

use clap::{Args, Subcommand};
use dela_protocol::api::{HandoverEntry, HandoverReport, NewHandover};
use dela_protocol::id::AgencyId;

use super::federation::confirm::ConfirmArgs;
use crate::args::{Global, TokenArgs};
use crate::client::Client;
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
        let (direction, other_agency, force, selection) = match self.step {
            Step::Take { from, force, selection } => (Direction::Take, from, force, selection),
            Step::Give { to, force, selection } => (Direction::Give, to, force, selection),
        };
        let client = global.writing_client(&selection.token, output);
        let other_agency = lookup::resolve_agency_to_change(&client, &other_agency)?;
        let own_agency = client.status()?.value.agency;
        let former_publisher = if direction == Direction::Take { other_agency } else { own_agency };

        let mut request = NewHandover::default();
        request.agency = other_agency.to_string();
        request.datasets = selection.resolve(&client, former_publisher)?;
        request.all = selection.all;
        request.anyway = force;

        // A preview finds the entries that would change.
        let mut report = client
            .preview_handover(direction.step(), &request)
            .map_err(|error| Error::or_too_old(error, "hand datasets over"))?
            .value;
        let other_name = clean(&client.agency(&request.agency)?.value.name).into_owned();
        let action = direction.describe(&other_name);
        if selection.dry_run {
            return show(report, &format!("would be {action}"), output);
        }

        let pending: Vec<_> = report.datasets.extract_if(.., |entry| entry.is_changed).collect();
        if !pending.is_empty() {
            let consequence = format!("{} will be {action}", describe_totals(pending.iter()));
            selection.confirm.ask(&[consequence], output)?;
        }
        report.datasets.extend(send_in_batches(&client, direction, request, &pending)?);
        show(report, &action, output)?;

        let has_datasets = pending.iter().any(|entry| !entry.is_specification);
        match direction {
            Direction::Take if !pending.is_empty() => output.suggest(&format!(
                "{other_name} completes the handover with `dela handover give --to {}`",
                own_agency.short()
            )),
            Direction::Give if has_datasets => output.suggest(
                "if your agency closes, ask the council for `revoke --records keep`: \
             resigning ends the redirects of datasets",
            ),
            _ => {}
        }
        Ok(())
    }
}

impl Selection {
    /// Returns the ids or IRIs of the selected entries.
    fn resolve(&self, client: &Client, publisher: AgencyId) -> Result<Vec<String>, Error> {
        self.datasets.iter().map(|name| name.resolve_for_handover(client, publisher)).collect()
    }
}

/// Whether this agency is the successor or the former publisher.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Direction {
    Take,
    Give,
}

impl Direction {
    /// Returns the name of the step in the API.
    const fn step(self) -> &'static str {
        match self {
            Self::Take => "take",
            Self::Give => "give",
        }
    }

    fn describe(self, other_agency: &str) -> String {
        match self {
            Self::Take => format!("copied from {other_agency}"),
            Self::Give => format!("handed over to {other_agency}"),
        }
    }
}

/// Repeats `request` for the pending entries, and returns their results.
fn send_in_batches(
    client: &Client,
    direction: Direction,
    mut request: NewHandover,
    pending: &[HandoverEntry],
) -> Result<Vec<HandoverEntry>, Error> {
    // An entry whose files must be fetched gets a request of its own.
    let fetches_files = |entry: &HandoverEntry| direction == Direction::Take && entry.files > 0;
    let groups = pending.chunk_by(|entry, next| !fetches_files(entry) && !fetches_files(next));

    request.all = false;
    let mut results = Vec::new();
    for batch in groups.flat_map(|group| group.chunks(BATCH)) {
        request.datasets = batch.iter().map(|entry| entry.iri.clone()).collect();
        let answer = client.handover(direction.step(), &request).map_err(|error| {
            Error::from(error).hint("some datasets may be done; repeat the command for the rest")
        })?;
        results.extend(answer.value.datasets);
    }
    Ok(results)
}

fn describe_totals<'a>(entries: impl Iterator<Item = &'a HandoverEntry>) -> String {
    let mut dataset_count = 0;
    let mut specification_count = 0;
    let mut file_count = 0;
    for entry in entries {
        if entry.is_specification {
            specification_count += 1;
        } else {
            dataset_count += 1;
        }
        file_count += entry.files;
    }

    let datasets = count(dataset_count, "dataset", "datasets");
    let files = count(file_count, "file", "files");
    if specification_count == 0 {
        return format!("{datasets} with {files}");
    }
    let specifications = count(specification_count, "specification", "specifications");
    format!("{datasets} with {files}, and {specifications}")
}

/// Prints the result, and fails if any entry did.
fn show(mut report: HandoverReport, action: &str, output: &mut Output) -> Result<(), Error> {
    report.datasets.sort_by(|left, right| left.title.cmp(&right.title));
    let entries = &report.datasets;
    if output.is_json() {
        output.json(&serde_json::json!(report).to_string())?;
    } else {
        output.table(&result_table(entries))?;
        let changed = entries.iter().filter(|entry| entry.is_changed);
        output.say(&format!("{} {action}", describe_totals(changed)));
    }
    print_grouped_warnings(entries, output);

    let mut failures = Vec::new();
    for entry in entries {
        if let Some(error) = &entry.error {
            failures.push(format!("{:.8}: {}", entry.former_id, clean(error)));
        }
    }
    if failures.is_empty() {
        return Ok(());
    }
    Err(Error::refused(format!("{} of {} failed", failures.len(), entries.len())).hints(failures))
}

fn result_table(entries: &[HandoverEntry]) -> Table<'static> {
    let mut table =
        Table::new([Left("OLD ID"), Left("NEW ID"), Cut("TITLE"), Right("FILES"), Left("RESULT")]);
    for entry in entries {
        let result = match &entry.error {
            Some(_) => "failed",
            None if entry.is_changed => "ok",
            None => "already done",
        };
        table.row([
            format!("{:.8}", entry.former_id),
            format!("{:.8}", entry.id),
            entry.title.clone(),
            entry.files.to_string(),
            result.to_owned(),
        ]);
    }
    table
}

/// Prints each distinct warning once.
fn print_grouped_warnings(entries: &[HandoverEntry], output: &mut Output) {
    let mut titles_by_warning: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for entry in entries {
        for warning in &entry.warnings {
            titles_by_warning.entry(warning).or_default().push(&entry.title);
        }
    }
    for (warning, titles) in titles_by_warning {
        match titles.as_slice() {
            [title] => output.warning(&format!("{title}: {warning}")),
            several => output.warning(&format!("{} datasets: {warning}", several.len())),
        }
    }
}
