//! Destructive commands prompt at the terminal, wherever the standard streams are redirected to.
//!
//! `script` provides the pseudo-terminal and `setsid` takes it away; both are in util-linux.

use std::io::Write as _;
use std::process::{Command, Stdio};

use crate::leaving::member;
use crate::node::{FakeNode, TOKEN};
use crate::trash::with_trash;

/// Ways to run a command in which there is a terminal, but not on every stream.
const SHELL_LINES_WITH_REDIRECTED_STREAMS: [&str; 4] = [
    "dela > /dev/null 2>&1",
    "dela 2>&1 | cat > /dev/null",
    "echo yes | dela > /dev/null 2>&1",
    "setsid -w dela > /dev/null 2>&1",
];

/// Runs a shell line under a pseudo-terminal, types a reply, and returns what the terminal shows.
/// In `line`, the word `dela` stands for the whole command with the subcommand `verb`.
fn run_at_terminal(node: &FakeNode, line: &str, verb: &str, reply: &str) -> String {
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

/// Runs `dela` in a session without a terminal. Asserts success and returns stderr.
fn run_without_terminal(node: &FakeNode, arguments: &[&str]) -> String {
    let output = Command::new("setsid")
        .args(["-w", env!("CARGO_BIN_EXE_dela"), "--node", &node.url])
        .args(arguments)
        .args(["--token", TOKEN])
        .env("LC_ALL", "C")
        .stdin(Stdio::null())
        .output()
        .unwrap();
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    String::from_utf8_lossy(&output.stderr).into_owned()
}

#[test]
fn nothing_is_changed_unless_it_is_confirmed_at_the_terminal() {
    let reply = "no";
    for command in ["leave", "federation resign", "federation rotate"] {
        for shell_line in SHELL_LINES_WITH_REDIRECTED_STREAMS {
            let node = FakeNode::answering(member);

            let screen = run_at_terminal(&node, shell_line, command, reply);

            assert!(screen.contains("this cannot be undone; type"), "{shell_line}: {screen}");
            assert!(node.mutating_requests().is_empty(), "{command}, {shell_line}");
        }
    }
}

#[test]
fn typing_the_agencys_name_confirms_the_consequences_of_leaving() {
    let agency_name = "Sjöviks kommun";
    for shell_line in SHELL_LINES_WITH_REDIRECTED_STREAMS {
        let node = FakeNode::answering(member);

        let screen = run_at_terminal(&node, shell_line, "leave", agency_name);

        assert!(screen.contains("withdrawn from all nodes"), "{screen}");
        assert!(screen.contains("trash"), "{screen}");
        let requests = node.mutating_requests();
        assert!(requests.contains(&"POST /api/v1/withdrawals".to_owned()), "{shell_line}");
    }
}

#[test]
fn a_script_without_a_terminal_is_not_asked() {
    let node = FakeNode::answering(member);

    run_without_terminal(&node, &["leave"]);

    assert!(node.mutating_requests().contains(&"POST /api/v1/withdrawals".to_owned()));
}

#[test]
fn emptying_the_trash_deletes_the_files_named_in_the_prompt() {
    // The mock trash has `prover.csv` as aaaa1111 and `budget.csv` as bbbb2222.
    let deletions = vec!["DELETE /api/v1/trash/aaaa1111", "DELETE /api/v1/trash/bbbb2222"];

    for (reply, expected_requests) in [("no", Vec::new()), ("yes", deletions)] {
        let node = FakeNode::answering(with_trash);

        let screen = run_at_terminal(&node, "dela", "trash empty", reply);

        assert!(screen.contains("with all editions: prover.csv, budget.csv"), "{screen}");
        assert_eq!(node.mutating_requests(), expected_requests, "{reply}");
    }
}

#[test]
fn restoring_all_files_asks_before_it_republishes_a_withdrawn_dataset() {
    // Of the two files in the mock trash, only `prover.csv` belongs to a withdrawn dataset.
    let prompt = "restoring prover.csv publishes the withdrawn dataset \"Badvatten\" again";
    let restores =
        vec!["POST /api/v1/trash/aaaa1111/restore", "POST /api/v1/trash/bbbb2222/restore"];

    for (reply, expected_requests) in [("no", Vec::new()), ("yes", restores)] {
        let node = FakeNode::answering(with_trash);

        let screen =
            run_at_terminal(&node, "LC_ALL=C dela > /dev/null", "trash restore --all", reply);

        assert!(screen.contains(prompt), "{screen}");
        assert!(!screen.contains("budget.csv"), "{screen}");
        assert_eq!(node.mutating_requests(), expected_requests, "{reply}");
    }
}

#[test]
fn a_script_that_restores_all_files_leaves_withdrawn_datasets_alone() {
    // Of the two files in the mock trash, aaaa1111 belongs to a withdrawn dataset.
    let node = FakeNode::answering(with_trash);

    let stderr = run_without_terminal(&node, &["trash", "restore", "--all"]);

    assert!(stderr.contains("warning:"), "{stderr}");
    assert!(stderr.contains("pass --yes"), "{stderr}");
    assert_eq!(node.mutating_requests(), ["POST /api/v1/trash/bbbb2222/restore"]);
}
