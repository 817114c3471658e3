//! `dela replicas`: shows the copies that agencies hold of each other's files, and sets the
//! operator's pins and exclusions.

mod lists;
mod rules;

use clap::{Args, Subcommand};
use dela_protocol::api::{OwnReplicas, ReplicaOverview};

use crate::args::{Global, TokenArgs};
use crate::client::ClientError;
use crate::error::Error;
use crate::output::{Cut, Left, Output, Right, Table, bytes, count, number, quota};

/// Show which files this node holds for other agencies, and who holds yours
///
/// Each shared file should be held by three agencies besides its publisher, so that it stays
/// available if the publisher's node is lost. Without a subcommand, prints a summary: the state of
/// your agency's files, the copies on this node by publisher, and the pins and exclusions. Each
/// edition counts as a file.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct ReplicasArgs {
    #[command(subcommand)]
    subcommand: Option<ReplicasSubcommand>,
    #[command(flatten)]
    token: TokenArgs,
}

#[derive(Debug, Subcommand)]
enum ReplicasSubcommand {
    Copies(lists::CopiesArgs),
    Shortfalls(lists::ShortfallsArgs),
    Holders(lists::HoldersArgs),
    Removals(lists::RemovalsArgs),
    Pin(rules::PinArgs),
    Exclude(rules::ExcludeArgs),
}

impl ReplicasArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        match &self.subcommand {
            Some(ReplicasSubcommand::Copies(args)) => args.run(global, output),
            Some(ReplicasSubcommand::Shortfalls(args)) => args.run(global, output),
            Some(ReplicasSubcommand::Holders(args)) => args.run(global, output),
            Some(ReplicasSubcommand::Removals(args)) => args.run(global, output),
            Some(ReplicasSubcommand::Pin(args)) => args.run(global, output),
            Some(ReplicasSubcommand::Exclude(args)) => args.run(global, output),
            None => {
                let client = global.writing_client(&self.token, output);
                let answer = client.replicas().map_err(explain_if_too_old)?;
                if output.is_json() {
                    return Ok(output.json(&answer.json)?);
                }
                show_own(&answer.value.own, answer.value.target, output)?;
                show_held(&answer.value, output)?;
                show_rules(&answer.value, output)?;
                suggest(&answer.value, output);
                Ok(())
            }
        }
    }
}

/// Converts a client error, and recognises a node that predates replicas by its missing routes.
fn explain_if_too_old(error: ClientError) -> Error {
    Error::or_too_old(error, "hold replicas or to report on them")
}

/// Returns a state or a reason from the API as plain words.
fn without_hyphens(word: &str) -> String {
    word.replace('-', " ")
}

fn show_own(own: &OwnReplicas, target: u64, output: &mut Output) -> Result<(), Error> {
    output.heading("Your files at other agencies")?;
    output.field("shared", &count(own.files, "file", "files"))?;
    if own.files > 0 {
        output.field("target", &format!("{target} other agencies for each file"))?;
        let reasons = own.shortfalls.iter();
        let reasons: Vec<String> = reasons
            .map(|(reason, files)| format!("{}: {}", without_hyphens(reason), number(*files)))
            .collect();
        let below = match own.below_target {
            0 => "none".to_owned(),
            files => format!("{} ({})", count(files, "file", "files"), reasons.join(", ")),
        };
        output.field("below target", &below)?;
    }
    if own.without_replica > 0 {
        output.field("without copy", &count(own.without_replica, "file", "files"))?;
    }
    if own.unconfirmed_removals > 0 {
        let removals = number(own.unconfirmed_removals);
        output.field("removals", &format!("{removals} not confirmed by every agency"))?;
    }
    Ok(())
}

fn show_held(overview: &ReplicaOverview, output: &mut Output) -> Result<(), Error> {
    output.line("")?;
    output.heading("Other agencies' files on this node")?;
    let room = quota(overview.room_bytes);
    let share = quota(overview.share_bytes);
    let offered = match (overview.room_bytes, overview.is_for_everyone) {
        (0, _) => "nothing (replicas.room_bytes is 0)".to_owned(),
        (_, true) => format!("{room}, at most {share} for one agency"),
        (_, false) => format!("{room}, only for pinned agencies and datasets"),
    };
    output.field("offered", &offered)?;
    let files = count(overview.files, "file", "files");
    output.field("held", &format!("{files}, using {}", bytes(overview.used_bytes)))?;

    if overview.waiting > 0 {
        output.field("to fetch", &count(overview.waiting, "file", "files"))?;
    }
    if overview.leaving > 0 {
        let files = count(overview.leaving, "file", "files");
        output.field("leaving", &format!("{files}, kept until other agencies take over"))?;
    }

    if overview.agencies.is_empty() {
        return Ok(());
    }
    let mut table = Table::new([Left("ID"), Cut("AGENCY"), Right("FILES"), Right("SIZE")]);
    for held in &overview.agencies {
        table.row([held.agency.short(), held.name.clone(), number(held.files), bytes(held.bytes)]);
    }
    output.line("")?;
    Ok(output.table(&table)?)
}

fn show_rules(overview: &ReplicaOverview, output: &mut Output) -> Result<(), Error> {
    if overview.pins.is_empty() && overview.exclusions.is_empty() {
        return Ok(());
    }
    let mut table = Table::new([Left("RULE"), Left("SCOPE"), Left("ID"), Cut("NAME")]);
    for (rule, subjects) in [("pin", &overview.pins), ("exclude", &overview.exclusions)] {
        for subject in subjects {
            let id = subject.id.chars().take(8).collect();
            table.row([rule.to_owned(), subject.scope.clone(), id, subject.name.clone()]);
        }
    }
    output.line("")?;
    Ok(output.table(&table)?)
}

fn suggest(overview: &ReplicaOverview, output: &mut Output) {
    if overview.is_disk_full {
        output.warning("the disk is too full for more copies");
    }
    if overview.own.below_target > 0 {
        output.suggest("`dela replicas shortfalls` lists the files below the target");
    }
    if overview.own.unconfirmed_removals > 0 {
        output.suggest("`dela replicas removals` shows who has not confirmed");
    }
    if overview.files == 0 && overview.room_bytes > 0 && !overview.is_for_everyone {
        output.suggest("`dela replicas pin --agency NAME` holds an agency's files on this node");
    }
}
