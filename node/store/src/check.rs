//! Checks a store in a subprocess before the node opens it.
//!
//! Some kinds of corruption make the engine panic, sometimes on a background thread after the store
//! has been opened, and such a panic ends the whole process. A separate process therefore
//! opens, reads and closes the store first.
//!
//! Invariant: only a crash of the subprocess counts as a failure. The node runs into ordinary
//! errors itself when it opens the store, and handles them there.

use std::ffi::OsString;
use std::io::{Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::{ExitCode, Stdio};

use dela_os::subprocess::{Program, Role};
use dela_protocol::id::FederationId;

use crate::folder::Folder;
use crate::tables::CheckDepth;
use crate::{Options, StoreError, try_open_tables};

/// How much of the subprocess's stderr is kept for the log.
const STDERR_BYTES_MAX: u64 = 4 * 1024;

/// The argument that makes the subprocess read the whole store.
const DEEP: &str = "deep";

/// Opens and checks the store in `dir` in a subprocess. Fails if the subprocess crashes.
pub(crate) fn run_in_subprocess(
    program: Program,
    dir: &Path,
    federation: &FederationId,
    depth: CheckDepth,
) -> Result<(), StoreError> {
    let spawned = program.command(Role::Examiner).and_then(|mut command| {
        command.arg(dir).arg(federation.to_string());
        if depth == CheckDepth::Deep {
            command.arg(DEEP);
        }
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped()).spawn()
    });
    let mut examiner = spawned.map_err(|error| StoreError::io(dir, error))?;

    let mut output = String::new();
    if let Some(mut stderr) = examiner.stderr.take() {
        drop((&mut stderr).take(STDERR_BYTES_MAX).read_to_string(&mut output));
        // The rest is drained, so that the subprocess cannot block on a full pipe.
        drop(std::io::copy(&mut stderr, &mut std::io::sink()));
    }

    let status = examiner.wait().map_err(|error| StoreError::io(dir, error))?;
    if status.success() {
        return Ok(());
    }
    tracing::warn!(%status, said = output.trim(), "the process that checks the store crashed");
    Err(StoreError::damaged(dir, "opening it crashes the process"))
}

/// The entry point of the checking subprocess: opens the store and closes it again.
pub fn examine(mut arguments: impl Iterator<Item = OsString>) -> ExitCode {
    let dir = arguments.next();
    let federation = arguments.next().and_then(|id| id.to_str()?.parse().ok());
    let (Some(dir), Some(federation)) = (dir, federation) else {
        drop(writeln!(std::io::stderr(), "expected a store path and a federation id"));
        return ExitCode::FAILURE;
    };
    let is_deep = arguments.next().is_some_and(|argument| argument == DEEP);
    let depth = if is_deep { CheckDepth::Deep } else { CheckDepth::Quick };

    // Errors are ignored here. The node runs into the same error and reports it.
    drop(open_and_flush(dir.into(), &federation, depth));
    ExitCode::SUCCESS
}

fn open_and_flush(
    dir: PathBuf,
    federation: &FederationId,
    depth: CheckDepth,
) -> Result<(), StoreError> {
    let folder = Folder::locked_by_parent(dir)?;
    let tables = try_open_tables(&folder, federation, Options::default(), depth)?.tables;
    tables.flush().map(drop).map_err(|error| error.into_store_error(folder.dir()))
}
