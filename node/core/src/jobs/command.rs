//! Runs an operator's command, and takes its output if it succeeds.
//!
//! Invariant: its error output may repeat a secret, so that goes only to a file for the operator.

use std::io::{self, Write as _};
use std::path::Path;
use std::process::Stdio;

use dela_files::Received;
use dela_os::subprocess::Role;
use dela_os::subprocess::command::{NOT_STARTED, ProcessGroup};
use dela_os::{atomic_file, data_folder};
use tokio::io::AsyncReadExt as _;

use super::settings::Command;
use super::{JobAccess, JobError, Reason};
use crate::fetch::spool::Spool;
use crate::sandbox::said;

/// Returns the start of the names of this node's temporary folders for commands.
fn home_prefix(access: &JobAccess) -> String {
    let data = std::path::absolute(&access.data).unwrap_or_else(|_| access.data.clone());
    format!("dela-job-{:.16}-", blake3::hash(data.as_os_str().as_encoded_bytes()).to_hex().as_str())
}

/// Deletes the temporary folders that commands had when the node was killed. They may hold exports.
pub(super) fn delete_leftovers(access: &JobAccess) -> io::Result<()> {
    if access.settings.commands.is_empty() {
        return Ok(());
    }
    let prefix = home_prefix(access);
    for path in atomic_file::list_folder(&std::env::temp_dir())? {
        if path.file_name().is_some_and(|name| name.to_string_lossy().starts_with(&prefix)) {
            std::fs::remove_dir_all(path)?;
        }
    }
    Ok(())
}

/// Gives the confining program its arguments, an environment of its own and its pipes.
fn configure(
    process: &mut tokio::process::Command,
    command: &Command,
    access: &JobAccess,
    home: &Path,
) -> Result<(), JobError> {
    // The paths that the command must not see come before the command itself.
    process.args(access.hidden()?).arg("--").args(&command.run).current_dir(home);
    process.env("PATH", "/usr/local/bin:/usr/bin:/bin").env("LANG", "C.UTF-8");
    process.env("HOME", home).env("TMPDIR", home).envs(&command.env);
    for (variable, file) in &command.secret_files {
        process.env(variable, &*access.secret(file)?);
    }
    process.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    Ok(())
}

pub(super) async fn run(
    name: &str,
    command: &Command,
    access: &JobAccess,
    mut spool: Spool,
) -> Result<Received, JobError> {
    let program =
        access.program.ok_or_else(|| io::Error::other("this program cannot run commands"))?;

    let home = tempfile::Builder::new().prefix(&home_prefix(access)).tempdir()?;
    let mut process = tokio::process::Command::from(program.command(Role::Command)?);
    configure(&mut process, command, access, home.path())?;

    let mut child = process.process_group(0).spawn()?;
    let _group = child.id().map(ProcessGroup);
    let mut stdout =
        child.stdout.take().ok_or_else(|| io::Error::other("the command has no output"))?;

    let copy_stdout = async {
        let mut chunk = Vec::with_capacity(64 * 1024);
        while stdout.read_buf(&mut chunk).await? > 0 {
            spool.write_all(&chunk)?;
            chunk.clear();
        }
        io::Result::Ok(())
    };
    let ((), stderr_text) = tokio::try_join!(copy_stdout, async { Ok(said(&mut child).await) })?;
    let status = child.wait().await?;

    // A successful run deletes the error output that an earlier failure left.
    let folder = access.data.join(data_folder::COMMAND_ERRORS);
    if status.success() {
        atomic_file::unless_missing(std::fs::remove_file(folder.join(name)))?;
        return Ok(spool.finish()?);
    }

    std::fs::create_dir_all(&folder)?;
    atomic_file::replace_private(&folder.join(name), (stderr_text + "\n").as_bytes())?;
    let failure =
        if status.code() == Some(NOT_STARTED.into()) { "could not be started" } else { "failed" };
    Err(Reason::Command.because(format!("the command {name} {failure} ({status})")))
}
