//! Runs a program to its end, and checks its exit code and output.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::process::{Command, Output};

/// The program that stands in for `delad`, `dela` and `dela-demo`.
pub(crate) const PROGRAM: &str = env!("CARGO_BIN_EXE_dela-testnet");

/// The result of a program that has ended.
#[derive(Debug)]
pub(crate) struct Outcome {
    command: String,
    pub(crate) code: Option<i32>,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

pub(crate) fn run(command: &mut Command) -> Outcome {
    let output = command.output().unwrap();
    Outcome::new(command, output)
}

/// Runs `dela-testnet` with these arguments.
pub(crate) fn run_testnet(arguments: &[&str]) -> Outcome {
    run(Command::new(PROGRAM).args(arguments))
}

impl Outcome {
    pub(crate) fn new(command: &Command, output: Output) -> Self {
        Self {
            command: format!("{command:?}"),
            code: output.status.code(),
            stdout: String::from_utf8(output.stdout).unwrap(),
            stderr: String::from_utf8(output.stderr).unwrap(),
        }
    }

    /// Returns stdout, followed by stderr.
    pub(crate) fn all_output(&self) -> String {
        format!("{}{}", self.stdout, self.stderr)
    }

    #[track_caller]
    pub(crate) fn expect_exit_code(self, code: i32) -> Self {
        assert_eq!(self.code, Some(code), "{}\n{}", self.command, self.all_output());
        self
    }

    #[track_caller]
    pub(crate) fn expect_success(self) -> Self {
        self.expect_exit_code(0)
    }

    #[track_caller]
    pub(crate) fn expect_failure(self) -> Self {
        assert_ne!(self.code, Some(0), "{}\n{}", self.command, self.all_output());
        self
    }
}

#[track_caller]
pub(crate) fn assert_contains(text: &str, part: &str) {
    assert!(text.contains(part), "{part:?} is missing from:\n{text}");
}

#[track_caller]
pub(crate) fn assert_contains_all(text: &str, parts: &[&str]) {
    for part in parts {
        assert_contains(text, part);
    }
}

#[track_caller]
pub(crate) fn assert_lacks(text: &str, part: &str) {
    assert!(!text.contains(part), "{part:?} is in:\n{text}");
}
