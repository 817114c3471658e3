//! The overviews that `dela -h` and `dela --help` print, and the examples in each command's help.
//!
//! Invariant: every command is in one group, and has an example that parses. Tests check both.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use anstyle::Style;
use clap::Command;

/// One command line on each line. A line that begins with spaces continues the one before.
const EXAMPLES: &str = include_str!("examples.txt");

const HEADING: Style = Style::new().bold().underline();

/// The commands by subject, each with a summary that fits a line of 80 columns.
const GROUPS: [(&str, &[(&str, &str)]); 5] = [
    (
        "Reading",
        &[
            ("search", "List or search datasets; --mine shows your own"),
            ("show", "Show a dataset"),
            ("rows", "Filter, sort, sum or download a table's rows"),
            ("sql", "Run SQL on the tables of any publishers"),
            ("files", "List a dataset's files and their editions"),
            ("get", "Download a file"),
            ("diff", "Compare two editions of a file"),
            ("export", "Export descriptions as RDF or as a spreadsheet"),
            ("watch", "Print changes as they happen"),
        ],
    ),
    (
        "Publishing",
        &[
            ("put", "Upload a file"),
            ("revert", "Make an earlier edition of a file current again"),
            ("edit", "Change a dataset's title, licence, access rights or other fields"),
            ("publish", "Describe a dataset, from flags or a file"),
            ("import", "Replace your catalogue with a file or URL"),
            ("check", "Validate a catalogue or data file"),
            ("schema", "Show or correct a table's columns and types"),
            ("redact", "Mask or leave out parts of a file"),
            ("remove", "Move a file to the trash, or erase personal data"),
            ("withdraw", "Withdraw a dataset"),
            ("trash", "List or restore the files that are no longer published"),
        ],
    ),
    (
        "Automation",
        &[
            ("job", "Publish a file on a schedule"),
            ("held", "Review editions that were held back"),
            ("table", "Show or change which files are one table"),
            ("contract", "Show or relax the rules for a file's next edition"),
            ("sources", "Harvest other catalogues on a schedule"),
            ("links", "Check the links in your datasets"),
        ],
    ),
    (
        "Network",
        &[
            ("agencies", "List the agencies"),
            ("organisations", "Manage the organisations whose data you list"),
            ("spec", "Publish and follow shared table specifications"),
            ("note", "Read and write requests, questions and lessons"),
            ("campaign", "Ask members to follow a specification"),
            ("notice", "Tell all members of a meeting or another date"),
            ("suggestions", "List what to publish or improve next"),
            ("quality", "Show metadata quality scores"),
            ("report", "Show the network's report"),
            ("federation", "Manage membership, motions and blocked agencies"),
            ("handover", "Move datasets to a successor"),
            ("leave", "Withdraw everything and leave the federation"),
        ],
    ),
    (
        "Node",
        &[
            ("status", "Show the node's status"),
            ("doctor", "Check the node's health and suggest fixes"),
            ("resume", "Continue after a restore"),
            ("agency", "Show or change your agency's details"),
            ("peers", "List the connected nodes"),
            ("replicas", "Show who holds copies of which files"),
            ("hide", "Hide a dataset on this node"),
            ("login", "Save a node and its token"),
            ("logout", "Forget them"),
            ("token", "Manage API tokens"),
            ("session", "List or end web sessions"),
            ("audit-log", "Show who changed what"),
            ("completions", "Print a shell completion script"),
        ],
    ),
];

/// The commands that `dela -h` shows, so that it fits one screen.
const EVERYDAY: [&str; 11] =
    ["search", "show", "rows", "get", "put", "edit", "remove", "job", "held", "doctor", "login"];

const OPTIONS: &str = "  \
      --node <URL>      The node [env: DELA_NODE] [default: http://127.0.0.1:4800]
  --ca-file <FILE>  Also trust these certificate authorities
  --json            Print JSON; lists and tables also take --csv and --jsonl
  --json-errors     Print an error as JSON, on stderr
  -q, --quiet       Print only data, warnings and errors
  --color <WHEN>    auto, always or never
  -V, --version     Print the version";

const FIRST_STEPS: &str = "  \
  dela search badvatten
  dela rows Badvatten --where 'grader>20' --csv
  dela put prover.csv --new --title Badvatten --description 'Sommarens prover'
  dela put prover.csv --dataset Badvatten

Name a dataset by its id, its exact title or the URL of its page.
`dela help COMMAND` shows the options of a command, with examples.";

/// Replaces the list of commands with the everyday ones for `-h`, and with all groups for `--help`.
pub(super) fn with_overview(root: Command) -> Command {
    let exit_codes = root.get_after_help().map_or_default(ToString::to_string);

    // clap has one template for both forms, but chooses between the two texts before the help.
    root.help_template("{about}\n\n{usage-heading} {usage}\n\n{before-help}")
        .before_help(short_overview())
        .before_long_help(format!("{}\n\n{exit_codes}", long_overview()))
}

fn short_overview() -> String {
    let commands = GROUPS.iter().flat_map(|(_, commands)| *commands);
    let everyday = commands.filter(|(name, _)| EVERYDAY.contains(name));

    let mut lines = vec![format!("{HEADING}Everyday commands:{HEADING:#}")];
    lines.extend(everyday.map(command_line));
    lines.push(format!("\n{HEADING}Examples:{HEADING:#}"));
    lines.extend(FIRST_STEPS.lines().take(3).map(str::to_owned));
    lines.push(
        "\n`dela --help` lists all commands, and `dela help COMMAND` explains one.".to_owned(),
    );
    lines.join("\n")
}

fn long_overview() -> String {
    let mut lines = vec![format!("{HEADING}Global options:{HEADING:#}\n{OPTIONS}")];
    for (subject, commands) in GROUPS {
        lines.push(format!("\n{HEADING}{subject} commands:{HEADING:#}"));
        lines.extend(commands.iter().map(command_line));
    }
    lines.push(format!("\n{HEADING}Examples:{HEADING:#}\n{FIRST_STEPS}"));
    lines.join("\n")
}

fn command_line((name, summary): &(&str, &str)) -> String {
    format!("  {name:<13} {summary}")
}

/// Returns the examples of a command such as `job add`, with those of its subcommands.
pub(super) fn examples(path: &str) -> Option<String> {
    // Every start looks up every command, so the file is read only once.
    static BY_COMMAND: LazyLock<BTreeMap<&str, Vec<&str>>> = LazyLock::new(examples_by_command);

    let lines = BY_COMMAND.get(path)?;
    Some(format!("Examples:\n  {}", lines.join("\n  ")))
}

fn examples_by_command() -> BTreeMap<&'static str, Vec<&'static str>> {
    let mut by_command: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    let mut current_commands = BTreeSet::new();
    for line in EXAMPLES.lines() {
        let continues_previous_line = line.starts_with(' ');
        if !continues_previous_line {
            current_commands = possible_paths(line);
        }
        for command in &current_commands {
            by_command.entry(command).or_default().push(line);
        }
    }
    by_command
}

/// Returns every run of words that follows `dela` in a line, such as `job` and `job add`.
fn possible_paths(line: &str) -> BTreeSet<&str> {
    let mut paths = BTreeSet::new();
    for arguments in line.split("dela ").skip(1) {
        paths.extend(arguments.match_indices(' ').map(|(end, _)| arguments.split_at(end).0));
        paths.insert(arguments);
    }
    paths
}

/// Adds a command's examples to its help.
pub(super) fn with_examples(command: Command, path: &str) -> Command {
    match examples(path) {
        Some(examples) => command.after_help(examples),
        None => command,
    }
}

/// The arguments that `dela put -h` shows, so that it fits one screen.
const PUT_SHORT_FORM: [&str; 7] =
    ["file", "dataset", "new", "title", "description", "guard", "dry_run"];

/// Shortens the help of `-h`, for a command with many options. `--help` still shows everything.
pub(super) fn with_short_form(command: Command, path: &str) -> Command {
    if path != "put" {
        return command;
    }

    let examples = examples(path).unwrap_or_default();
    let first_examples: Vec<&str> = examples.lines().take(3).collect();
    command
        .after_help(first_examples.join("\n"))
        .after_long_help(examples.clone())
        .override_usage("dela put [OPTIONS] <FILE> <--dataset <DATASET>|--new>")
        .mut_args(|argument| {
            let is_hidden = !PUT_SHORT_FORM.contains(&argument.get_id().as_str());
            argument.hide_short_help(is_hidden)
        })
}

#[cfg(test)]
mod tests {
    use std::ffi::OsString;

    use super::*;
    use crate::args::{definition, try_parse};

    #[test]
    fn the_overview_has_every_visible_command() {
        let root = definition();
        let visible = root.get_subcommands().filter(|command| !command.is_hide_set());
        let in_overview = GROUPS.iter().flat_map(|(_, commands)| *commands).map(|(name, _)| *name);

        assert_eq!(visible.map(Command::get_name).collect::<BTreeSet<_>>(), in_overview.collect());
    }

    #[test]
    fn the_overview_has_every_global_option() {
        for option in definition().get_arguments() {
            assert!(OPTIONS.contains(option.get_long().unwrap()), "{option}");
        }
    }

    #[test]
    fn every_command_has_an_example() {
        let root = definition();
        let nested = root.get_subcommands().flat_map(Command::get_subcommands);
        for command in root.get_subcommands().chain(nested).filter(|command| !command.is_hide_set())
        {
            assert!(command.get_after_help().is_some(), "{:?}", command.get_about());
        }
    }

    fn help(flag: &str) -> String {
        try_parse(&["dela", flag].map(Into::into)).unwrap_err().to_string()
    }

    #[test]
    fn the_short_help_has_the_everyday_commands_on_one_screen() {
        let short = help("-h");
        assert!(short.lines().count() <= 24, "{short}");
        for name in EVERYDAY {
            assert!(short.contains(&format!("\n  {name} ")), "{name} is not in {short}");
        }
    }

    #[test]
    fn the_long_help_has_all_commands_and_the_exit_codes() {
        let long = help("--help");
        for command in GROUPS.iter().flat_map(|(_, commands)| *commands) {
            assert!(long.contains(&command_line(command)), "{long}");
        }
        assert!(long.contains("Exit codes"), "{long}");
    }

    #[test]
    fn the_short_help_of_put_fits_one_screen() {
        let help = try_parse(&["dela", "put", "-h"].map(Into::into)).unwrap_err().to_string();

        assert!(help.contains("--guard"), "{help}");
        assert!(help.lines().count() <= 24, "{help}");
    }

    /// Returns the `dela` commands in the help's examples, without pipes and redirections.
    fn example_commands() -> Vec<String> {
        let all =
            format!("{EXAMPLES}{FIRST_STEPS}").replace("\\\n", "").replace("HASH", &"a".repeat(64));
        let lines = all.lines().filter_map(|line| line.rsplit(" | ").next()?.split(" > ").next());
        lines.filter(|line| line.trim().starts_with("dela ")).map(str::to_owned).collect()
    }

    #[test]
    fn every_example_parses() {
        let commands = example_commands();
        assert!(commands.len() > 100);

        for command in commands {
            let words: Vec<OsString> =
                shlex::split(&command).unwrap().into_iter().map(Into::into).collect();
            if let Err(error) = try_parse(&words) {
                panic!("{command}\n{error}");
            }
        }
    }
}
