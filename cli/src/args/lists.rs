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
    let prints_list = list_fields(path).is_some();
    if !prints_list {
        return command;
    }

    let format_flag = |name: &'static str, help: &'static str| {
        Arg::new(name)
            .long(name)
            .help(help)
            .help_heading(None)
            .action(ArgAction::SetTrue)
            .conflicts_with("json")
            .conflicts_with_all(arguments_without_list(path))
    };
    command
        .arg(format_flag("csv", "Print the list as CSV").conflicts_with("jsonl"))
        .arg(format_flag("jsonl", "Print the list as JSON Lines, one object per line"))
}

/// Returns the arguments with which a command prints something other than its list.
fn arguments_without_list(command_path: &str) -> &'static [&'static str] {
    match command_path {
        "search" => &["facets"],
        "agencies" => &["agency"],
        "hide" => &["dataset"],
        "links" => &["broken"],
        "federation motions" => &["motion"],
        "suggestions" => &["dismiss", "restore"],
        _ => &[],
    }
}

/// Returns the format that the flags select.
pub(super) fn selected_format(mut matches: &ArgMatches) -> Result<Option<ListFormat>, clap::Error> {
    // The flag may be given at any level, but the innermost subcommand must print a list.
    let mut command_path = Vec::new();
    let mut innermost_fields = None;
    let mut format_flag = None;
    while let Some((name, subcommand)) = matches.subcommand() {
        command_path.push(name);
        innermost_fields = list_fields(&command_path.join(" "));
        if innermost_fields.is_some() && format_flag.is_none() {
            format_flag = ["csv", "jsonl"].into_iter().find(|flag| subcommand.get_flag(flag));
        }
        matches = subcommand;
    }

    let Some(flag) = format_flag else { return Ok(None) };
    let Some(fields) = innermost_fields else {
        let message = format!("--{flag} is only for lists");
        return Err(clap::Error::raw(ErrorKind::ArgumentConflict, message));
    };
    Ok(Some(ListFormat { is_csv: flag == "csv", fields }))
}
