//! Redacts a file in a sandboxed worker. The worker receives the original on stdin, and writes the new
//! file to stdout, followed by its report and the length of that.
//!
//! Invariant: if the worker dies, the new file is empty and the report has a misfit.

use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::os::unix::fs::FileExt as _;
use std::path::Path;
use std::process::ExitCode;

use dela_os::disk::Disk;
use dela_os::subprocess::{Role, WorkerExit};
use dela_protocol::limits::SHARED_FILE_BYTES_MAX;
use dela_tables::redaction::{self, Report, Task};
use dela_tables::{Input, Sentence};

use super::allowance::Allowance;
use super::contents::{
    DataFile, crash_refusal, run_worker, serve_confined, stdin_as_file, write_task_file,
};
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
    // The output is the redacted file, the report, and the report's length in four bytes.
    let mut length_field = [0; 4];
    let report_end = file.metadata()?.len().checked_sub(4).ok_or(io::ErrorKind::InvalidData)?;
    file.read_exact_at(&mut length_field, report_end)?;
    let report_bytes = u32::from_be_bytes(length_field);
    let redacted_bytes =
        report_end.checked_sub(report_bytes.into()).ok_or(io::ErrorKind::InvalidData)?;
    if report_bytes > REPORT_BYTES_MAX || redacted_bytes > SHARED_FILE_BYTES_MAX {
        return Ok(None);
    }

    let mut json = vec![0; report_bytes as usize];
    file.read_exact_at(&mut json, redacted_bytes)?;
    file.set_len(redacted_bytes)?;
    Ok(Some(serde_json::from_slice(&json)?))
}

/// Runs the worker.
pub fn serve_redaction(mut arguments: impl Iterator<Item = OsString>) -> ExitCode {
    // Before the process is confined, after which it can open no file.
    let task_path = arguments.next().unwrap_or_default();
    let Ok(json) = std::fs::read(task_path) else { return ExitCode::FAILURE };
    let Ok((task, allowance)) = serde_json::from_slice::<(Task, Allowance)>(&json) else {
        return ExitCode::FAILURE;
    };
    let Ok(original) = stdin_as_file() else { return ExitCode::FAILURE };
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
            let task_file = write_task_file(&(task, allowance), to).map_err(not_started)?;
            let arguments = [OsStr::new(task_file.path())];
            run_worker(program, Role::Redactor, &arguments, (input, output)).await?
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
