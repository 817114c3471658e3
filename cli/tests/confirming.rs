//! Destructive commands prompt at the terminal, wherever the standard streams are redirected to.
//!
//! `script` provides the pseudo-terminal and `setsid` takes it away; both are in util-linux.

use std::io::Write as _;
use std::process::{Command, Stdio};

use crate::leaving::{changes, member};
use crate::node::{FakeNode, TOKEN};
use crate::trash::with_trash;

/// Ways to run a command in which there is a terminal, but not on every stream.
const REDIRECTED: [&str; 4] = [
    "dela > /dev/null 2>&1",
    "dela 2>&1 | cat > /dev/null",
    "echo yes | dela > /dev/null 2>&1",
    "setsid -w dela > /dev/null 2>&1",
];

/// Runs a shell line under a pseudo-terminal, types a reply, and returns what the terminal shows.
/// In `line`, the word `dela` stands for the whole command with the subcommand `verb`.
fn at_terminal(node: &FakeNode, line: &str, verb: &str, reply: &str) -> String {
    let program = env!("CARGO_BIN_EXE_dela");
    let dela = format!("'{program}' --node {} {verb} --token {TOKEN}", node.url);
    let mut script = Command::new("script")
        .args(["-qc", &line.replace("dela", &dela), "/dev/null"])
        .env("SHELL", "/bin/sh")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut keyboard = script.stdin.take().unwrap();
    writeln!(keyboard, "{reply}").unwrap();
    String::from_utf8(script.wait_with_output().unwrap().stdout).unwrap()
}

#[test]
fn nothing_is_changed_unless_it_is_confirmed_at_the_terminal() {
    for verb in ["leave", "federation resign", "federation rotate"] {
        for line in REDIRECTED {
            let node = FakeNode::answering(member);
            let shown = at_terminal(&node, line, verb, "no");
            assert!(shown.contains("this cannot be undone; type"), "{verb}, {line}: {shown}");
            assert_eq!(changes(&node), Vec::<String>::new(), "{verb}, {line}");
        }
    }
}

#[test]
fn the_consequences_are_shown_and_the_typed_name_confirms() {
    for line in REDIRECTED {
        let node = FakeNode::answering(member);
        // The mock node reports this as the name of its own agency.
        let shown = at_terminal(&node, line, "leave", "Sjöviks kommun");
        assert!(shown.contains("withdrawn from all nodes") && shown.contains("trash"), "{shown}");
        assert!(changes(&node).contains(&"POST /api/v1/withdrawals".to_owned()), "{line}");
    }
}

#[test]
fn a_script_without_a_terminal_is_not_asked() {
    let node = FakeNode::answering(member);
    let ended = Command::new("setsid")
        .args(["-w", env!("CARGO_BIN_EXE_dela"), "--node", &node.url, "leave", "--token", TOKEN])
        .stdin(Stdio::null())
        .output()
        .unwrap();
    assert_eq!(ended.status.code(), Some(0), "{ended:?}");
    assert!(changes(&node).contains(&"POST /api/v1/withdrawals".to_owned()));
}

#[test]
fn emptying_the_trash_deletes_the_files_named_in_the_prompt() {
    // The mock trash has `prover.csv` as aaaa1111 and `budget.csv` as bbbb2222.
    let deletions = ["DELETE /api/v1/trash/aaaa1111", "DELETE /api/v1/trash/bbbb2222"];
    for (reply, expected) in [("no", &[][..]), ("yes", &deletions[..])] {
        let node = FakeNode::answering(with_trash);
        let shown = at_terminal(&node, "dela", "trash empty", reply);
        assert!(shown.contains("with all editions: prover.csv, budget.csv"), "{shown}");
        assert_eq!(changes(&node), expected, "{reply}");
    }
}

const REPUBLISHES: &str =
    "restoring prover.csv publishes the withdrawn dataset \"Badvatten\" again";

const RESTORES: [&str; 2] =
    ["POST /api/v1/trash/aaaa1111/restore", "POST /api/v1/trash/bbbb2222/restore"];

#[test]
fn restoring_all_files_asks_before_it_republishes_a_withdrawn_dataset() {
    for (reply, expected) in [("no", &[][..]), ("yes", &RESTORES[..])] {
        let node = FakeNode::answering(with_trash);
        let shown = at_terminal(&node, "LC_ALL=C dela > /dev/null", "trash restore --all", reply);
        // Only `prover.csv` is in the trash because its dataset was withdrawn.
        assert!(shown.contains(REPUBLISHES) && !shown.contains("budget.csv"), "{shown}");
        assert_eq!(changes(&node), expected, "{reply}");
    }
}

#[test]
fn a_script_that_restores_all_files_leaves_withdrawn_datasets_alone() {
    let node = FakeNode::answering(with_trash);
    let ended = Command::new("setsid")
        .args(["-w", env!("CARGO_BIN_EXE_dela"), "--node", &node.url])
        .args(["trash", "restore", "--all", "--token", TOKEN])
        .env("LC_ALL", "C")
        .stdin(Stdio::null())
        .output()
        .unwrap();
    assert_eq!(ended.status.code(), Some(0), "{ended:?}");
    let stderr = String::from_utf8_lossy(&ended.stderr);
    assert!(stderr.contains("warning:") && stderr.contains("pass --yes"), "{stderr}");
    // Only `budget.csv` is restored, because `prover.csv` belongs to a withdrawn dataset.
    assert_eq!(changes(&node), RESTORES[1..]);
}
