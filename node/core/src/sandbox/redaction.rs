//! Redacts a file in a sandboxed worker. The worker receives the original on stdin, and writes the new
//! file to stdout, followed by its report and the length of that.
//!
//! Invariant: if the worker dies, the new file is empty and the report has a misfit.

use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::os::fd::AsFd as _;
use std::os::unix::fs::FileExt as _;
use std::path::Path;
use std::process::ExitCode;

use dela_files::Draft;
use dela_os::disk::Disk;
use dela_os::subprocess::{Role, WorkerExit};
use dela_protocol::limits::SHARED_FILE_BYTES_MAX;
use dela_tables::redaction::{self, Report, Task};
use dela_tables::{Input, Sentence};

use super::allowance::Allowance;
use super::contents::{DataFile, crash_refusal, run_worker, serve_confined};
use super::{ReadError, Sandbox, on_thread};

/// The most bytes of a report, which has the schemas of all tables.
const REPORT_BYTES_MAX: u32 = 16 * 1024 * 1024;

fn redact(original: File, bytes: u64, task: &Task, to: &mut dyn Write) -> io::Result<()> {
    let original = DataFile(original);
    let input = Input::new(&original, usize::try_from(bytes).unwrap_or(usize::MAX));
    let report = serde_json::to_vec(&redaction::redact(&input, task, to)?)?;
    input.finish()?;
    to.write_all(&report)?;
    to.write_all(&u32::try_from(report.len()).map_err(io::Error::other)?.to_be_bytes())?;
    to.flush()
}

/// Cuts the report off a worker's output. Returns `None` if it or the file is too large.
fn take_report(output: &Path) -> io::Result<Option<Report>> {
    let file = File::options().read(true).write(true).open(output)?;
    let mut length = [0; 4];
    let end = file.metadata()?.len().checked_sub(4).ok_or(io::ErrorKind::InvalidData)?;
    file.read_exact_at(&mut length, end)?;
    let length = u32::from_be_bytes(length);
    let start = end.checked_sub(length.into()).ok_or(io::ErrorKind::InvalidData)?;
    if length > REPORT_BYTES_MAX || start > SHARED_FILE_BYTES_MAX {
        return Ok(None);
    }
    let mut json = vec![0; length as usize];
    file.read_exact_at(&mut json, start)?;
    file.set_len(start)?;
    Ok(Some(serde_json::from_slice(&json)?))
}

/// Runs the worker.
pub fn serve_redaction(mut arguments: impl Iterator<Item = OsString>) -> ExitCode {
    // Before the process is confined, after which it can open no file.
    let mut open = || {
        let json = std::fs::read(arguments.next().unwrap_or_default())?;
        let order: (Task, Allowance) = serde_json::from_slice(&json)?;
        io::Result::Ok((order, File::from(io::stdin().as_fd().try_clone_to_owned()?)))
    };
    let Ok(((task, allowance), original)) = open() else { return ExitCode::FAILURE };
    serve_confined(allowance, |to| redact(original, allowance.file_bytes, &task, to))
}

impl Sandbox {
    /// Writes the redacted form of a file to `to`.
    pub(crate) async fn redact(
        &self,
        original: &Path,
        task: &Task,
        to: &Path,
    ) -> Result<Report, ReadError> {
        let not_started = ReadError::NotStarted;
        let input = File::open(original).map_err(not_started)?;
        let allowance = Allowance::of(&input).map_err(not_started)?;
        let _turn = self.turns.wait(allowance).await.ok_or(ReadError::Stopped)?;
        let output = File::create(to).map_err(not_started)?;

        let death = if let Some(program) = self.program {
            let note = Draft::beside(to).map_err(not_started)?;
            let json = serde_json::to_vec(&(task, allowance))
                .map_err(|error| not_started(error.into()))?;
            std::fs::write(note.path(), json).map_err(not_started)?;
            run_worker(program, Role::Redactor, &[OsStr::new(note.path())], (input, output)).await?
        } else {
            let task = task.clone();
            let work =
                move || redact(input, allowance.file_bytes, &task, &mut BufWriter::new(output));
            on_thread(work).await.ok_or(ReadError::Stopped)?.map_err(not_started)?;
            None
        };

        let reason = match death {
            // A worker that cannot write to a full disk exits as if it had a bug.
            Some(WorkerExit::Bug) if !Disk::of(to).takes(0) => {
                return Err(not_started(io::ErrorKind::StorageFull.into()));
            }
            Some(death) => crash_refusal(death, allowance).message,
            None => match take_report(to).map_err(not_started)? {
                Some(report) => return Ok(report),
                None => Sentence {
                    swedish: "Den maskerade filen blir för stor. Dela upp originalet.".to_owned(),
                    english: "The redacted file would be too large. Split the original.".to_owned(),
                },
            },
        };

        // This truncates whatever the failed attempt has written.
        File::create(to).map_err(not_started)?;
        Ok(Report::misfit(&task.redaction, reason))
    }
}
