//! Runs the `dela` program, and asserts on its exit code and output.

use std::fs;
use std::net::TcpListener;
use std::path::Path;
use std::process::{Command, Output, Stdio};

/// The exit code and output of a run of `dela`.
#[derive(Debug)]
pub(crate) struct RunResult {
    pub(crate) code: i32,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
    pub(crate) bytes: Vec<u8>,
}

impl From<Output> for RunResult {
    fn from(output: Output) -> Self {
        Self {
            code: output.status.code().unwrap_or(-1),
            stdout: String::from_utf8_lossy(&output.stdout).into_owned(),
            stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
            bytes: output.stdout,
        }
    }
}

impl RunResult {
    /// Asserts success and returns stdout.
    #[track_caller]
    pub(crate) fn expect_success(self) -> String {
        self.assert_exit_code(0);
        self.stdout
    }

    /// Asserts success and parses stdout.
    #[track_caller]
    pub(crate) fn expect_json(self) -> serde_json::Value {
        let stdout = self.expect_success();
        serde_json::from_str(&stdout).expect(&stdout)
    }

    #[track_caller]
    pub(crate) fn assert_exit_code(&self, expected: i32) {
        assert_eq!(self.code, expected, "{self:?}");
    }

    #[track_caller]
    pub(crate) fn assert_stdout_contains(&self, expected: &str) {
        assert!(self.stdout.contains(expected), "no {expected:?} in stdout: {self:?}");
    }

    #[track_caller]
    pub(crate) fn assert_stderr_contains(&self, expected: &str) {
        assert!(self.stderr.contains(expected), "no {expected:?} in stderr: {self:?}");
    }
}

/// Runs `dela` with only these environment variables.
pub(crate) fn dela(arguments: &[&str], environment: &[(&str, &Path)]) -> RunResult {
    let output = Command::new(env!("CARGO_BIN_EXE_dela"))
        .args(arguments)
        .env_clear()
        .envs(environment.iter().copied())
        .stdin(Stdio::null())
        .output()
        .unwrap();
    RunResult::from(output)
}

/// Writes a file in a new temporary folder. Returns the folder, and the file's path as an argument.
pub(crate) fn temporary_file(name: &str, content: impl AsRef<[u8]>) -> (tempfile::TempDir, String) {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join(name);
    fs::write(&path, content).unwrap();
    (folder, path.to_str().unwrap().to_owned())
}

/// Returns the URL of a loopback port on which nothing listens.
pub(crate) fn closed_port_url() -> String {
    let address = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    format!("http://{address}")
}
