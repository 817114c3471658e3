//! Evaluates `robots.txt` in a sandboxed worker. The worker receives the file on stdin and a path as
//! its argument, and writes its verdict.
//!
//! Invariant: a file that crashes the worker allows nothing.

use std::ffi::OsString;
use std::io::{self, Write as _};
use std::process::{ExitCode, Stdio};

use dela_catalogue::robots;
use dela_os::subprocess::Role;

use super::Sandbox;
use super::contents::serve_file;

/// The worker's output for a path that may be fetched.
const ALLOWED: &[u8] = b"allowed";

/// Runs the worker.
pub fn serve_robots(mut arguments: impl Iterator<Item = OsString>) -> ExitCode {
    let path = arguments.next().unwrap_or_default().to_string_lossy().into_owned();
    serve_file(|file, to| if robots::allows(file, &path) { to.write_all(ALLOWED) } else { Ok(()) })
}

impl Sandbox {
    /// Returns whether a `robots.txt` file allows a path. Blocks until the worker has exited.
    pub(crate) fn robots_allow(&self, file: &[u8], path: &str) -> io::Result<bool> {
        let Some(program) = self.program else { return Ok(robots::allows(file, path)) };
        let mut command = program.command(Role::RobotsReader)?;
        command.arg(path).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
        let mut child = command.spawn()?;
        // The worker reads all of its input before it writes, so this cannot deadlock.
        let written = child.stdin.take().map(|mut stdin| stdin.write_all(file));
        let output = child.wait_with_output()?;
        written.transpose()?;
        if !output.status.success() {
            return Err(io::Error::other(format!("the parser process failed: {}", output.status)));
        }
        Ok(output.stdout == ALLOWED)
    }
}
