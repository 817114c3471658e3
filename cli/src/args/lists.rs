//! The output flags that every list has, beside `--json`.

use clap::error::ErrorKind;
use clap::{Arg, ArgAction, ArgMatches, Command};

use crate::output::ListFormat;

/// Returns the fields of a command's JSON that may hold its list, if it prints one.
fn list_fields(path: &str) -> Option<&'static [&'static str]> {
    Some(match path {
        "search" => &["datasets"],
        "files"
        | "trash"
        | "trash list"
        | "job files"
        | "replicas shortfalls"
        | "replicas holders" => &["files"],
        "spec" | "spec list" => &["specifications"],
        "job list" => &["jobs"],
        "job log" => &["runs"],
        "held" | "held list" => &["editions"],
        "agencies" | "replicas" => &["agencies"],
        "replicas copies" => &["copies"],
        "replicas removals" => &["removals"],
        "hide" => &["hidden"],
        "organisations" | "organisations list" => &["organisations"],
        "spec candidates" => &["candidates"],
        "sources" | "sources list" => &["sources"],
        "links" | "links paused" => &["links"],
        "note" | "note list" => &["notes"],
        "peers" => &["peers", "nodes"],
        "federation" | "federation show" => &["members"],
        "federation motions" => &["motions"],
        "token list" => &["tokens"],
        "session list" => &["users"],
        "audit-log" => &["deeds"],
        "campaign" | "campaign list" => &["campaigns"],
        "notice" | "notice list" => &["notices"],
        "suggestions" => &["suggestions"],
        _ => return None,
    })
}

/// Adds `--csv` and `--jsonl` to a command that prints a list.
pub(super) fn with_flags(command: Command, path: &str) -> Command {
    if list_fields(path).is_none() {
        return command;
    }
    // With these arguments, the command prints something else.
    let conflicts: &[&str] = match path {
        "search" => &["facets"],
        "agencies" => &["agency"],
        "hide" => &["dataset"],
        "links" => &["broken"],
        "federation motions" => &["motion"],
        "suggestions" => &["dismiss", "restore"],
        _ => &[],
    };
    let flag = |name: &'static str, help: &'static str| {
        let flag =
            Arg::new(name).long(name).help(help).help_heading(None).action(ArgAction::SetTrue);
        flag.conflicts_with("json").conflicts_with_all(conflicts)
    };
    command
        .arg(flag("csv", "Print the list as CSV").conflicts_with("jsonl"))
        .arg(flag("jsonl", "Print the list as JSON Lines, one object per line"))
}

/// Returns the format that the flags select.
pub(super) fn format(mut matches: &ArgMatches) -> Result<Option<ListFormat>, clap::Error> {
    let mut names = Vec::new();
    let mut fields = None;
    let mut flag = None;
    while let Some((name, nested)) = matches.subcommand() {
        names.push(name);
        fields = list_fields(&names.join(" "));
        if fields.is_some() {
            flag = flag.or(["csv", "jsonl"].into_iter().find(|flag| nested.get_flag(flag)));
        }
        matches = nested;
    }
    let Some(flag) = flag else { return Ok(None) };
    let misplaced =
        || clap::Error::raw(ErrorKind::ArgumentConflict, format!("--{flag} is only for lists"));
    Ok(Some(ListFormat { is_csv: flag == "csv", fields: fields.ok_or_else(misplaced)? }))
}
