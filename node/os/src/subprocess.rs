//! Subprocesses that isolate work which may crash.
//!
//! Untrusted input can make a parser overflow its stack or run out of memory, and a damaged store
//! can make the storage engine panic. These failures cannot be caught, so the program runs a new
//! copy of itself for such work and inspects how that process exited.
//!
//! Invariant: if the subprocess cannot be started, the work is never done in this process instead.

use std::env::ArgsOs;
use std::ffi::OsStr;
use std::iter::Skip;
use std::os::unix::process::ExitStatusExt as _;
use std::process::{Command, ExitStatus};

pub mod command;
pub mod descriptors;
mod seccomp;

pub use seccomp::{Limits, confine, limit_output, sandbox_warning};

/// The exit code of a process that ended by a panic, which is a bug.
pub const EXIT_PANICKED: u8 = 70;

/// The task that a subprocess is started for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// To parse an untrusted document.
    Reader,
    /// To read the tables of an untrusted file.
    TableReader,
    /// To parse the response of a statistics server.
    StatisticsReader,
    /// To evaluate a `robots.txt` file.
    RobotsReader,
    /// To conform the tables of a file to a specification.
    Conformer,
    /// To write the redacted form of a file.
    Redactor,
    /// To check whether a store can be opened.
    Examiner,
    /// To compact a store.
    Compactor,
    /// To collect the pages of an API.
    Collector,
    /// To become the command of a job.
    Command,
    /// To run an SQL query.
    Sql,
    /// To remove the authors of a workbook.
    AuthorRemover,
}

impl Role {
    const ALL: [Self; 12] = [
        Self::Reader,
        Self::TableReader,
        Self::StatisticsReader,
        Self::RobotsReader,
        Self::Conformer,
        Self::Redactor,
        Self::Examiner,
        Self::Compactor,
        Self::Collector,
        Self::Command,
        Self::Sql,
        Self::AuthorRemover,
    ];

    /// Returns the command-line argument that selects this role.
    const fn argument(self) -> &'static str {
        match self {
            Self::Reader => "read-document",
            Self::TableReader => "read-tables",
            Self::StatisticsReader => "read-statistics",
            Self::RobotsReader => "read-robots",
            Self::Conformer => "conform-tables",
            Self::Redactor => "redact-file",
            Self::Examiner => "examine-store",
            Self::Compactor => "compact-store",
            Self::Collector => "collect-pages",
            Self::Command => "run-command",
            Self::Sql => "run-sql",
            Self::AuthorRemover => "remove-authors",
        }
    }
}

/// Proof that this program dispatches on its role at startup. Only [`begin`] creates one, so a
/// program that does not call it cannot spawn itself in an endless loop.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Program(());

/// Returns the role that this process was started in, with its arguments. A process without a role
/// gets the [`Program`], which can start subprocesses.
///
/// The caller must carry out the role and exit.
pub fn begin() -> Result<Program, (Role, Skip<ArgsOs>)> {
    seccomp::disable_core_dumps();
    let mut arguments = std::env::args_os().skip(1);
    let first = arguments.next();
    let is_first = |role: &Role| first.as_deref() == Some(OsStr::new(role.argument()));
    Role::ALL.into_iter().find(is_first).map_or(Ok(Program(())), |role| Err((role, arguments)))
}

impl Program {
    /// Returns the command that starts this program in a role. The environment is cleared, because
    /// it may hold secrets.
    pub fn command(self, role: Role) -> std::io::Result<Command> {
        let mut command = if cfg!(target_os = "linux") {
            // This works even after an upgrade has replaced the file, so both sides have one
            // version.
            Command::new("/proc/self/exe")
        } else {
            Command::new(std::env::current_exe()?)
        };
        command.arg(role.argument()).env_clear();
        // The allocator would otherwise commit a gigabyte before the memory limit is set.
        command.env("MIMALLOC_ARENA_EAGER_COMMIT", "0");
        if !matches!(role, Role::Sql) {
            // By default it keeps freed memory for a second, which adds a tenth to a parser's peak.
            command.env("MIMALLOC_PURGE_DELAY", "10");
        }
        Ok(command)
    }
}

/// The cause of a subprocess's failure.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WorkerExit {
    /// It exceeded its limit on memory or on output size.
    Memory,
    /// Its stack overflowed.
    Depth,
    /// It exceeded its CPU time limit.
    Work,
    /// It was killed, by the system's out-of-memory killer or by a user.
    Killed,
    /// A bug.
    Bug,
}

impl WorkerExit {
    /// Classifies a failure by the exit status and the text on stderr.
    pub fn of(status: ExitStatus, stderr: &str) -> Self {
        // These messages come from Rust's runtime. The tests trigger each case.
        if stderr.contains("memory allocation of") {
            return Self::Memory;
        }
        if stderr.contains("has overflowed its stack") {
            return Self::Depth;
        }
        match status.signal() {
            Some(libc::SIGXCPU) => Self::Work,
            Some(libc::SIGXFSZ) => Self::Memory,
            Some(libc::SIGKILL) => Self::Killed,
            _ => Self::Bug,
        }
    }
}

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests;
