//! `delad backup FOLDER -- COMMAND`: hands a backup to a program such as restic, as separate files.
//!
//! Such programs store only what has changed. In an archive, every changed file would also cost the
//! megabyte or so around it, and an edition would be stored again when the node compresses it. So each
//! file is given by itself, and editions are given uncompressed.
//!
//! Invariant: the program sees a complete backup or none, and the files are deleted when it ends.

use std::ffi::OsString;
use std::fs;
use std::io;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::Path;
use std::process::Command;

use dela_os::atomic_file::{unless_missing, with_suffix};

use super::contents::{BackupContents, lock_draft};
use super::reader::{ReadError, Source};
use super::unpack::Unpacker;
use super::{BackupError, file_error, generations};

/// Writes the backup below `folder`, and runs a program there. Returns the warnings.
pub(super) fn hand_over(
    contents: &BackupContents<'_>,
    folder: &Path,
    program: &OsString,
    arguments: &[OsString],
) -> Result<String, BackupError> {
    // The path is the same each time, so that the program can compare with its last run.
    let backup_folder = folder.join(format!("dela-{}", contents.label.agency.short()));
    let create_private = |path| fs::DirBuilder::new().recursive(true).mode(0o700).create(path);
    let delete_files =
        || unless_missing(fs::remove_dir_all(&backup_folder)).map_err(file_error(&backup_folder));

    create_private(folder).map_err(file_error(folder))?;
    let _lock = lock_draft(&with_suffix(&backup_folder, ".lock")).map_err(file_error(folder))?;
    delete_files()?;
    generations::require_room(folder, contents.bytes())?;
    create_private(&backup_folder).map_err(file_error(&backup_folder))?;

    let handed_over = write_files(contents, &backup_folder).and_then(|warnings| {
        run_in_folder(program, arguments, &backup_folder)?;
        Ok(warnings)
    });
    delete_files()?;
    handed_over
}

/// Writes an archive into a pipe, and unpacks it from there.
fn write_files(contents: &BackupContents<'_>, backup_folder: &Path) -> Result<String, BackupError> {
    let (input, output) = io::pipe().map_err(file_error(backup_folder))?;
    std::thread::scope(|scope| {
        let unpacking =
            scope.spawn(|| Source::Archive(Box::new(input)).read(&mut Unpacker(backup_folder)));
        // Dropping the pipe ends the other thread.
        let written = contents.write(output).map(|(_, warnings)| warnings);
        let unpacked = unpacking.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));

        match (written, unpacked) {
            (_, Err(ReadError::Sink(error))) => Err(error),
            (Err(error), _) => Err(file_error(contents.data)(error)),
            (_, Err(ReadError::Invalid(why))) => {
                Err(file_error(backup_folder)(io::Error::other(why)))
            }
            (Ok(warnings), Ok(_)) => Ok(warnings),
        }
    })
}

fn run_in_folder(
    program: &OsString,
    arguments: &[OsString],
    backup_folder: &Path,
) -> Result<(), BackupError> {
    let failed =
        |why| BackupError::Command { program: program.to_string_lossy().into_owned(), why };
    // A relative path to the program would be looked up among the backup's files.
    let has_path = Path::new(program).components().count() > 1;
    let path = if has_path { std::path::absolute(program) } else { Ok(program.into()) };

    let status = path.and_then(|path| {
        Command::new(path).args(arguments).current_dir(backup_folder).env_remove("PWD").status()
    });
    match status {
        Ok(status) if status.success() => Ok(()),
        Ok(status) => Err(failed(format!("ended with {status}"))),
        Err(error) => Err(failed(format!("could not be started: {error}"))),
    }
}
