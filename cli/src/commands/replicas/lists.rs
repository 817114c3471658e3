//! The subcommands of `dela replicas` that list copies, shortfalls, holders and removals.

use std::collections::BTreeSet;

use clap::Args;
use dela_protocol::api::{FileRemoval, FileReplicas, RemovalParty};
use dela_protocol::id::EntityId;

use super::{explain_if_too_old, without_hyphens};
use crate::args::{Global, TokenArgs};
use crate::client::{Answer, ClientError, build_query};
use crate::error::Error;
use crate::lookup::{self, DatasetName};
use crate::output::{Cut, Left, Output, Right, Table, bytes, clean, count, moment, number, pages};

/// The most items that the API returns on one page.
const PAGE_MAX: u32 = 100;

#[derive(Debug, Args)]
struct ListArgs {
    /// List at most this many files
    #[arg(
        long,
        value_name = "NUMBER",
        default_value_t = 1_000,
        value_parser = clap::value_parser!(u32).range(1..)
    )]
    limit: u32,
    #[command(flatten)]
    token: TokenArgs,
}

/// One page of a list.
struct Page<Item> {
    /// The number of items on all pages.
    total: u64,
    items: Vec<Item>,
    /// The cursor of the next page.
    next: Option<String>,
}

impl ListArgs {
    /// Requests pages up to the limit and returns their items. With `--json`, prints them as one
    /// response, in which the array is called `list_field`, and returns `None`.
    fn fetch_or_print_json<List, Item>(
        &self,
        list_field: &str,
        filters: &[(&str, &str)],
        request: impl Fn(&[(&str, &str)]) -> Result<Answer<List>, ClientError>,
        into_page: impl Fn(List) -> Page<Item>,
        output: &mut Output,
    ) -> Result<Option<Vec<Item>>, Error> {
        let mut items = Vec::new();
        let mut json_pages = Vec::new();
        let mut cursor = None::<String>;
        let mut remaining = self.limit;
        let total = loop {
            let page_size = remaining.min(PAGE_MAX);
            let page_size_text = page_size.to_string();
            let paging = build_query(&[
                ("limit", Some(&page_size_text)),
                ("after", cursor.as_deref()),
                ("language", output.request_language()),
            ]);
            let answer = request(&[filters, &paging].concat()).map_err(explain_if_too_old)?;
            let page = into_page(answer.value);

            items.extend(page.items);
            json_pages.push(answer.json);
            cursor = page.next;
            remaining -= page_size;
            if cursor.is_none() || remaining == 0 {
                break page.total;
            }
        };

        if cursor.is_some() {
            let listed = number(self.limit.into());
            output.warning(&format!(
                "only {listed} of {} files are listed; raise `--limit`",
                number(total)
            ));
        }
        if output.is_json() {
            let json = pages::join(&json_pages, list_field, cursor.as_deref());
            output.json(&json.map_err(std::io::Error::from)?)?;
            return Ok(None);
        }
        Ok(Some(items))
    }
}

fn dataset_cell(id: EntityId, title: &str) -> String {
    format!("{} {title}", id.short())
}

/// List the copies that this node holds for other agencies
///
/// ROLE is `replica` if placement chose this node, `pinned` if you did, and `small copy` for the
/// newest edition of a small file. A copy that is `leaving` is deleted once others have taken over.
#[derive(Debug, Args)]
pub(super) struct CopiesArgs {
    /// List only this publisher's files: its name, id or id prefix
    #[arg(long, value_name = "AGENCY")]
    agency: Option<String>,
    #[command(flatten)]
    list: ListArgs,
}

impl CopiesArgs {
    pub(super) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.list.token, output);
        let agency = match &self.agency {
            Some(name) => Some(lookup::resolve_agency(&client, name)?.to_string()),
            None => None,
        };
        let filters = build_query(&[("agency", agency.as_deref())]);
        let copies = self.list.fetch_or_print_json(
            "copies",
            &filters,
            |query| client.replica_copies(query),
            |list| Page { total: list.total, items: list.copies, next: list.next },
            output,
        )?;
        let Some(copies) = copies else { return Ok(()) };
        if copies.is_empty() {
            let whose = if agency.is_some() { "that agency" } else { "other agencies" };
            output.say(&format!("this node holds no copies for {whose}"));
            output.suggest("`dela replicas` shows the space that it offers, and its rules");
            return Ok(());
        }

        let mut table = Table::new([
            Cut("FILE"),
            Left("EDITION"),
            Right("SIZE"),
            Left("ROLE"),
            Cut("AGENCY"),
            Cut("DATASET"),
        ]);
        for copy in copies {
            let role = without_hyphens(&copy.role) + if copy.is_leaving { ", leaving" } else { "" };
            let dataset = copy
                .dataset
                .map_or_else(|| "unknown".to_owned(), |id| dataset_cell(id, &copy.title));
            let edition = copy.edition.short();
            let size = bytes(copy.bytes);
            table.row([copy.name, edition, size, role, copy.agency_name, dataset]);
        }
        Ok(output.table(&table)?)
    }
}

/// List your agency's files that too few other agencies hold, with the reasons
#[derive(Debug, Args)]
pub(super) struct ShortfallsArgs {
    #[command(flatten)]
    list: ListArgs,
}

impl ShortfallsArgs {
    pub(super) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.list.token, output);
        let files = self.list.fetch_or_print_json(
            "files",
            &[],
            |query| client.replica_shortfalls(query),
            |list| Page { total: list.total, items: list.files, next: list.next },
            output,
        )?;
        let Some(mut files) = files else { return Ok(()) };
        if files.is_empty() {
            output.say("none of your agency's files is below the target");
            return Ok(());
        }

        files.sort_by_key(|file| file.replicas);
        let mut table = Table::new([
            Cut("FILE"),
            Left("EDITION"),
            Right("COPIES"),
            Left("REASON"),
            Cut("DATASET"),
        ]);
        for file in &files {
            table.row([
                file.name.clone(),
                file.edition.short(),
                if file.checked_at.is_some() { number(file.replicas) } else { "?".to_owned() },
                without_hyphens(file.shortfall.as_deref().unwrap_or_default()),
                dataset_cell(file.dataset, &file.title),
            ]);
        }

        output.table(&table)?;

        let mut distinct_reasons = BTreeSet::new();
        for file in &files {
            if let (Some(shortfall), Some(reason)) = (&file.shortfall, &file.reason) {
                distinct_reasons.insert((shortfall, reason));
            }
        }
        for (shortfall, reason) in distinct_reasons {
            output.say(&clean(&format!("{}: {reason}", without_hyphens(shortfall))));
        }
        output.suggest("`dela replicas holders DATASET` shows the response of each agency");
        Ok(())
    }
}

/// Show which agencies hold a dataset's files, and when they were last checked
///
/// Works for any agency's dataset and needs no token. The node audits the holders first if it has
/// not done so recently.
#[derive(Debug, Args)]
pub(super) struct HoldersArgs {
    /// The dataset: its id, id prefix, IRI, exact title or page URL
    #[arg(value_name = "DATASET")]
    dataset: DatasetName,
}

impl HoldersArgs {
    pub(super) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.client();
        let answer =
            client.dataset_replicas(&self.dataset.resolve(&client)?).map_err(explain_if_too_old)?;
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }
        let report = answer.value;
        if report.files.is_empty() {
            output.say("this dataset has no shared files");
        }
        for (index, file) in report.files.iter().enumerate() {
            if index > 0 {
                output.line("")?;
            }
            show_holders(file, report.target, output)?;
        }
        if report.files.iter().any(|file| file.is_checking) {
            output.suggest("some agencies have not responded yet; run the command again shortly");
        }
        Ok(())
    }
}

fn show_holders(file: &FileReplicas, target: u64, output: &mut Output) -> Result<(), Error> {
    let edition = if file.is_newest { "newest edition" } else { "earlier edition" };
    let name = clean(&file.name);
    let hash = file.edition.short();
    let size = bytes(file.bytes);
    output.heading(&format!("{name} ({edition} {hash}, {size})"))?;
    if let Some(checked_at) = file.checked_at {
        let bound = if file.is_exhaustive { "" } else { "at least " };
        let agencies = count(file.replicas, "other agency", "other agencies");
        output.field("kept by", &format!("{bound}{agencies}; the target is {target}"))?;
        output.field("checked", &moment(checked_at))?;
        output.field("shortfall", file.reason.as_deref().unwrap_or_default())?;
    } else {
        output.field("kept by", "not checked yet")?;
    }
    for holder in &file.holders {
        output
            .field("holder", &format!("{}, checked {}", holder.name, moment(holder.checked_at)))?;
    }
    for other in &file.others {
        output
            .field("not counted", &format!("{}: {}", other.name, without_hyphens(&other.state)))?;
    }
    Ok(())
}

/// Show which agencies have confirmed that they deleted your removed files
///
/// An agency is `waiting` until it confirms, and `kept` if it still has the same bytes, for example
/// because another agency publishes them too. Nodes of release 0.1.0, and people who have
/// downloaded a file, cannot confirm.
#[derive(Debug, Args)]
pub(super) struct RemovalsArgs {
    /// List only this dataset's files: its id, an id prefix (at least 8 digits), or its IRI
    #[arg(long, value_name = "DATASET")]
    dataset: Option<DatasetName>,
    /// List only removals that some agency has not confirmed
    #[arg(long)]
    unconfirmed: bool,
    #[command(flatten)]
    list: ListArgs,
}

impl RemovalsArgs {
    pub(super) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.list.token, output);
        let mut filters = Vec::new();
        // The node resolves the name, because the dataset may have been withdrawn.
        let dataset = self.dataset.as_ref().map(|name| name.id_or_iri(&client)).transpose()?;
        if let Some(name) = &dataset {
            filters.push(("dataset", name.as_str()));
        }
        if self.unconfirmed {
            filters.push(("unconfirmed", "true"));
        }

        let removals = self.list.fetch_or_print_json(
            "removals",
            &filters,
            |query| client.replica_removals(query),
            |list| Page { total: list.total, items: list.removals, next: list.next },
            output,
        )?;
        let Some(removals) = removals else { return Ok(()) };
        if removals.is_empty() {
            output.say(if self.unconfirmed {
                "no removal is waiting for confirmation"
            } else {
                "no files have been removed recently"
            });
            return Ok(());
        }

        for (index, removal) in removals.iter().enumerate() {
            if index > 0 {
                output.line("")?;
            }
            show_removal(removal, output)?;
        }

        output.say("people who downloaded a file cannot confirm");
        // A reverse proxy hides the list of peers.
        let peers = client.peers().ok().map(|answer| answer.value.peers);
        for note in notes_on_old_peers(peers.as_deref()) {
            output.say(note);
        }
        Ok(())
    }
}

/// Returns what the connected peers with an old release cannot do.
fn notes_on_old_peers(peers: Option<&[dela_protocol::api::Peer]>) -> Vec<&'static str> {
    let may_have_release = |prefix: &str| {
        // Unknown peers may have any release.
        let Some(peers) = peers else { return true };
        let mut programs = peers.iter().filter_map(|peer| peer.software.as_deref());
        programs.any(|program| program.starts_with(prefix))
    };

    let mut notes = Vec::new();
    if may_have_release("dela/0.1.") {
        notes.push("nodes of release 0.1.0 cannot confirm");
    }
    if may_have_release("dela/0.2.") {
        notes.push("nodes of release 0.2.0 confirm, but keep the first rows until `delad compact`");
    }
    notes
}

fn show_removal(removal: &FileRemoval, output: &mut Output) -> Result<(), Error> {
    let name = clean(&removal.name);
    let hash = removal.edition.short();
    let size = bytes(removal.bytes);
    output.heading(&format!("{name} (edition {hash}, {size})"))?;
    output.field("dataset", &dataset_cell(removal.dataset, &removal.title))?;
    output.field("removed", &moment(removal.removed_at))?;
    let names = |agencies: &[RemovalParty]| {
        agencies.iter().map(|agency| agency.name.as_str()).collect::<Vec<_>>().join(", ")
    };
    let groups =
        [("waiting", &removal.waiting), ("kept", &removal.kept), ("confirmed", &removal.confirmed)];
    for (label, agencies) in groups {
        output.field(label, &names(agencies))?;
    }
    if removal.is_erasure_pending {
        output.field("unfinished", "this node has yet to erase the first rows from its store")?;
    }
    for former in &removal.former_federations {
        output.field("moved", &crate::commands::removal::describe_former_federation(former))?;
    }
    let has_nobody_to_ask = removal.former_federations.is_empty()
        && groups.iter().all(|(_, agencies)| agencies.is_empty());
    if has_nobody_to_ask && !removal.is_erasure_pending {
        output.field("confirmed", "there is no other agency to ask")?;
    }
    Ok(())
}
