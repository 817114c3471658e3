//! Runs an operator's command without access to the node's data and secrets.
//!
//! Invariant: if the kernel cannot hide them with Landlock, the command does not run.

use std::ffi::OsString;
use std::io::{self, Write as _};
use std::os::unix::process::ExitStatusExt as _;
use std::path::PathBuf;
use std::process::{Command, ExitCode, ExitStatus};
use std::thread;
use std::time::Duration;

use rustix::process::{Pid, Signal, getppid, kill_process_group};

/// The exit code if the command could not be confined or started, as in a shell.
pub const NOT_STARTED: u8 = 126;

/// Runs a command. The arguments are the canonical paths to hide, `--`, and the command.
pub fn serve(mut arguments: impl Iterator<Item = OsString>) -> ExitCode {
    let hidden: Vec<PathBuf> =
        arguments.by_ref().take_while(|argument| argument != "--").map(PathBuf::from).collect();
    // Lower the priority, so that the node's own work comes first.
    rustix::process::nice(10).ok();

    match run_confined(&hidden, arguments) {
        Ok(status) => exit_code_of(status),
        Err(error) => {
            drop(writeln!(io::stderr(), "cannot start the command: {error}"));
            ExitCode::from(NOT_STARTED)
        }
    }
}

/// Runs a command that cannot access the `hidden` paths, and that ends with the node.
fn run_confined(
    hidden: &[PathBuf],
    mut command: impl Iterator<Item = OsString>,
) -> io::Result<ExitStatus> {
    let node = getppid();
    hide(hidden)
        .map_err(|error| io::Error::other(format!("commands need Linux with Landlock: {error}")))?;
    thread::Builder::new().spawn(move || end_with(node))?;

    let program = command.next().unwrap_or_default();
    Command::new(program).args(command).status()
}

/// Returns the exit code that a shell would give, which for a signal is 128 plus its number.
fn exit_code_of(status: ExitStatus) -> ExitCode {
    let code = status.code().or(status.signal().map(|signal| 128 + signal));
    code.and_then(|code| u8::try_from(code).ok()).map_or(ExitCode::FAILURE, ExitCode::from)
}

/// Kills the command and all that it has started once the node is gone. A node that is killed cannot
/// do that itself.
fn end_with(node: Option<Pid>) {
    while getppid() == node {
        thread::sleep(Duration::from_millis(200));
    }
    drop(ProcessGroup(std::process::id()));
}

/// Landlock can only allow, so this allows everything that lies beside the hidden paths.
#[cfg(target_os = "linux")]
fn hide(hidden: &[PathBuf]) -> Result<(), Box<dyn std::error::Error>> {
    use landlock::{
        ABI, Access as _, AccessFs, Ruleset, RulesetAttr as _, RulesetCreatedAttr as _,
        RulesetStatus,
    };

    // Landlock can only allow, so everything beside a hidden path and its ancestors is allowed.
    let ancestors: std::collections::BTreeSet<_> =
        hidden.iter().flat_map(|path| path.ancestors().skip(1)).collect();
    let siblings = ancestors.into_iter().flat_map(std::fs::read_dir).flatten().flatten();
    let overlaps_hidden = |path: &PathBuf| {
        hidden.iter().any(|secret| secret.starts_with(path) || path.starts_with(secret))
    };
    let allowed = siblings
        .map(|entry| entry.path())
        .filter(|path| !path.is_symlink() && !overlaps_hidden(path));

    let access = AccessFs::from_all(ABI::V3);
    let ruleset = Ruleset::default().handle_access(access)?.create()?;
    let status =
        ruleset.add_rules(landlock::path_beneath_rules(allowed, access))?.restrict_self()?;
    match status.ruleset {
        RulesetStatus::NotEnforced => Err("the kernel or the container does not offer it".into()),
        _ => Ok(()),
    }
}

#[cfg(not(target_os = "linux"))]
fn hide(_: &[PathBuf]) -> Result<(), Box<dyn std::error::Error>> {
    Err("this is another system".into())
}

/// Kills the process group with this id when it is dropped.
#[derive(Debug)]
pub struct ProcessGroup(pub u32);

impl Drop for ProcessGroup {
    fn drop(&mut self) {
        if let Some(group) = i32::try_from(self.0).ok().and_then(Pid::from_raw) {
            // It has usually ended already.
            kill_process_group(group, Signal::KILL).ok();
        }
    }
}
