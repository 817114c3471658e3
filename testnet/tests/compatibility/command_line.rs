//! The released verbs, flags and values of `dela` and `delad` are still accepted.
//!
//! Each is given to the real parser, so hidden aliases count. A final `--help` stops the program
//! once the arguments before it are parsed.

use std::process::Command;

use super::{PROGRAM, assert_unbroken, released_lines};

/// Returns the parser's error, if it rejects a line of the snapshot.
fn rejection(line: &str) -> Option<String> {
    let mut words = line.split(' ');
    let role = if words.next() == Some("delad") { "node" } else { "client" };
    let mut command = Command::new(PROGRAM);
    let output = command.args([role, "--"]).args(words).arg("--help").output();
    let output = output.expect("the program starts");
    let error = String::from_utf8_lossy(&output.stderr);
    // `?` stands for any value: the flag exists even if `?` is not a valid one.
    let is_accepted = output.status.success() || error.contains("invalid value '?'");
    (!is_accepted).then(|| format!("{line}: {}", error.lines().next().unwrap_or_default()))
}

#[test]
fn every_released_verb_flag_and_value_is_accepted() {
    let lines = released_lines("command-line.txt");
    assert_unbroken(&lines.iter().filter_map(|line| rejection(line)).collect::<Vec<_>>());
}

#[test]
fn a_missing_verb_flag_or_value_is_noticed() {
    for line in [
        "dela gone",
        "dela federation gone",
        "dela sources gone",
        "dela search --gone",
        "dela search --gone=?",
        "dela search --all=?",
        "dela search --sort=gone",
        "dela note write gone",
        "delad gone",
        "delad backup --gone=?",
    ] {
        assert!(rejection(line).is_some(), "{line}");
    }
}
