//! Runs an operator's command without access to the node's data and secrets.
//!
//! Invariant: if the kernel cannot hide them with Landlock, the command does not run.

use std::ffi::OsString;
use std::io::{self, Write as _};
use std::os::unix::process::ExitStatusExt as _;
use std::path::PathBuf;
use std::process::{Command, ExitCode};
use std::thread;
use std::time::Duration;

use rustix::process::{Pid, Signal, getppid, kill_process_group};

/// The exit code if the command could not be confined or started, as in a shell.
pub const NOT_STARTED: u8 = 126;

/// Runs a command. The arguments are the canonical paths to hide, `--`, and the command.
pub fn serve(mut arguments: impl Iterator<Item = OsString>) -> ExitCode {
    let hidden: Vec<PathBuf> =
        arguments.by_ref().take_while(|it| it != "--").map(PathBuf::from).collect();
    rustix::process::nice(10).ok();

    let node = getppid();
    let started = hide(&hidden)
        .map_err(|error| io::Error::other(format!("commands need Linux with Landlock: {error}")))
        .and_then(|()| thread::Builder::new().spawn(move || end_with(node)))
        .and_then(|_| Command::new(arguments.next().unwrap_or_default()).args(arguments).status());

    match started {
        Ok(status) => {
            let code = status.code().or(status.signal().map(|signal| 128 + signal));
            code.and_then(|code| u8::try_from(code).ok()).map_or(ExitCode::FAILURE, ExitCode::from)
        }
        Err(error) => {
            drop(writeln!(io::stderr(), "cannot start the command: {error}"));
            ExitCode::from(NOT_STARTED)
        }
    }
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
    let parents: std::collections::BTreeSet<_> =
        hidden.iter().flat_map(|it| it.ancestors().skip(1)).collect();
    let entries = parents.into_iter().flat_map(std::fs::read_dir).flatten().flatten();
    let allowed = entries.map(|entry| entry.path()).filter(|path| {
        !path.is_symlink() && hidden.iter().all(|it| !it.starts_with(path) && !path.starts_with(it))
    });
    let access = AccessFs::from_all(ABI::V3);
    let rules = Ruleset::default().handle_access(access)?.create()?;
    match rules.add_rules(landlock::path_beneath_rules(allowed, access))?.restrict_self()?.ruleset {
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
