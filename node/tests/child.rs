//! Runs the current test again as a child process, for tests in which a process must die.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, thread};

const FOLDER_VARIABLE: &str = "TEST_CHILD_FOLDER";

/// Returns the folder that the parent chose, if this process is the child.
pub(crate) fn folder() -> Option<PathBuf> {
    env::var_os(FOLDER_VARIABLE).map(PathBuf::from)
}

/// Returns the command that starts the child. A core dump, if any, lands in `folder`.
pub(crate) fn command(folder: &Path) -> Command {
    let mut command = Command::new(env::current_exe().unwrap());
    command.args(["--exact", thread::current().name().unwrap(), "--nocapture"]);
    command.env(FOLDER_VARIABLE, folder).current_dir(folder);
    command
}
