//! Generates `docs/reference/delad.md` from the `--help` output of every visible subcommand.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::process::Command;

use super::{PROGRAM, assert_current};

const INTRODUCTION: &str = "\
# delad command line

`delad` runs a node and maintains its data folder. This page is the `--help` output of every
command. See also [configuration](configuration.md), [exit codes](configuration.md#exit-codes) and the
[command line of `dela`](cli.md), the client.
";

/// Options are indented by at most this many columns, and their descriptions by more.
const OPTION_INDENT: usize = 6;

/// The help text of one command.
struct Help {
    command: String,
    text: String,
}

/// Returns the help of a command, followed by that of its subcommands, depth first.
fn help_of_command_and_subcommands(words: &[&str]) -> Vec<Help> {
    let mut delad = Command::new(PROGRAM);
    // The environment would otherwise decide the width and the colours.
    delad.env_clear().env("COLUMNS", "100").args(["node", "--"]).args(words).arg("--help");
    let output = delad.output().expect("the program starts");
    assert!(output.status.success(), "{words:?}: {}", String::from_utf8_lossy(&output.stderr));
    let text = String::from_utf8(output.stdout).expect("the help is UTF-8");
    let command = [&["delad"], words].concat().join(" ");
    assert!(text.contains(&format!("\nUsage: {command}")), "{command} has no usage line:\n{text}");

    let mut found = vec![Help { command, text: text.clone() }];
    for name in subcommands(&text) {
        found.extend(help_of_command_and_subcommands(&[words, &[name]].concat()));
    }
    found
}

fn subcommands(help: &str) -> impl Iterator<Item = &str> {
    let section = help.lines().skip_while(|line| *line != "Commands:").skip(1);
    let rows = section.take_while(|line| !line.is_empty()).filter(|line| indent(line) == 2);
    rows.filter_map(|row| row.split_whitespace().next()).filter(|name| *name != "help")
}

fn indent(line: &str) -> usize {
    line.len() - line.trim_start().len()
}

/// Returns the long name of the option whose entry starts on this line.
fn option(line: &str) -> Option<&str> {
    let is_entry = (2..=OPTION_INDENT).contains(&indent(line)) && line.trim().starts_with('-');
    line.split_whitespace().find(|word| is_entry && word.starts_with("--"))
}

/// Returns the options that every command accepts.
fn global_options(helps: &[Help]) -> BTreeSet<&str> {
    let each = helps.iter().map(|help| help.text.lines().filter_map(option).collect());
    each.reduce(|common: BTreeSet<_>, options| &common & &options).unwrap_or_default()
}

/// Removes the entries of some options, and the heading if no option remains.
fn without_options(help: &str, omitted: &BTreeSet<&str>) -> String {
    let mut is_omitted = false;
    let mut lines = Vec::new();
    for line in help.lines().map(str::trim_end) {
        if !line.is_empty() && indent(line) <= OPTION_INDENT {
            is_omitted = option(line).is_some_and(|name| omitted.contains(name));
        }
        if !is_omitted {
            lines.push(line);
        }
    }
    lines.join("\n").trim_end().trim_end_matches("\n\nOptions:").to_owned()
}

/// Returns the page, which describes the global options only under `delad` itself.
fn page_about(helps: &[Help], global: &BTreeSet<&str>) -> String {
    let names: Vec<_> = global.iter().map(|name| format!("`{name}`")).collect();
    let mut page = format!(
        "{INTRODUCTION}\nEvery command accepts these options, which are described once, under \
         [delad](#delad):\n{}.\n",
        names.join(", ")
    );
    let none = BTreeSet::new();
    for Help { command, text } in helps {
        let text = without_options(text, if command == "delad" { &none } else { global });
        writeln!(page, "\n## {command}\n\n```text\n{text}\n```")
            .expect("writing to a string works");
    }
    page
}

#[test]
fn the_delad_page_is_current() {
    let helps = help_of_command_and_subcommands(&[]);
    let global = global_options(&helps);
    assert!(helps.iter().any(|help| help.command == "delad recovery sign"), "no nested command");
    assert!(global.contains("--data"), "the global options were not found: {global:?}");

    assert_current("docs/reference/delad.md", &page_about(&helps, &global));
}
