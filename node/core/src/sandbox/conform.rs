//! Conforms the stored tables of a file to a specification in a sandboxed worker. The worker
//! receives the tables on stdin, and writes the conformed ones and a [`trailer`] to stdout.
//!
//! Invariant: a result is written only if it follows from the file and the specification, so it can
//! be kept for as long as they are unchanged.

use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::io::{self, Write};
use std::ops::Range;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;

use dela_files::{CheckedFile, ChecksumWriter, Contents, verify_checksums};
use dela_os::subprocess::{Role, WorkerExit};
use dela_tables::combine::Profile;
use dela_tables::limits::TABLES_MAX;
use dela_tables::specification::multi_file::{Alignment, Sheet};
use dela_tables::specification::{Conformed, Definition, Report};
use dela_tables::{QueryError, Storage, TableFile, WarningCode};
use serde::{Deserialize, Serialize};

use super::allowance::Allowance;
use super::contents::{run_on_thread, run_worker, serve_owned, write_task_file};
use super::{ReadError, Sandbox, trailer};

/// The most bytes of the outcomes of one file, which stay in memory. A report has a few KiB.
const OUTCOMES_BYTES_MAX: u64 = 4 * 1024 * 1024;

/// The outcome for one table of a file. Those for tables that were not read come last.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum TableOutcome {
    /// The table is conformed. `range` is its place in the output.
    Conformed { range: Range<u64>, profile: Box<Profile>, report: Box<Report> },
    /// It is another kind of table.
    OtherColumns,
    /// It exceeds a limit.
    TooLarge,
    /// It is a member of an archive that cannot be read.
    Unreadable,
}

/// Which tables are conformed, and to what.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) enum Task {
    /// Those that have enough of a specification's columns.
    Usable(Definition),
    /// Those, and the main table whatever its columns.
    UsableAndMain(Definition),
    /// The parts of a multi-file table, by their indices in the file.
    Aligned(Vec<Sheet<Alignment>>),
}

impl Task {
    /// Conforms the table with this index, unless it is of another kind.
    fn apply(
        &self,
        index: usize,
        table: &TableFile,
    ) -> Option<(&Definition, Result<Conformed, QueryError>)> {
        match self {
            Self::UsableAndMain(definition) if index == 0 => {
                Some((definition, definition.conform(table)))
            }
            Self::Usable(definition) | Self::UsableAndMain(definition) => {
                let is_usable = definition.mapping(table.schema()).is_usable(definition);
                is_usable.then(|| (definition, definition.conform(table)))
            }
            Self::Aligned(sheets) => {
                let alignment = sheets.get(index)?.part()?;
                Some((alignment.definition(), alignment.apply(table)))
            }
        }
    }
}

/// Reads the outcomes at the end of a worker's output, and returns them with their size.
pub(crate) fn read_outcomes(output: &Path) -> io::Result<(Vec<TableOutcome>, u64)> {
    let output = CheckedFile::open(output)?;
    match trailer::read(&output, OUTCOMES_BYTES_MAX) {
        Ok((outcomes, start)) => Ok((outcomes, output.content_bytes().saturating_sub(start))),
        Err(error) if error.kind() == io::ErrorKind::FileTooLarge => {
            Ok((vec![TableOutcome::TooLarge], 0))
        }
        Err(error) => Err(error),
    }
}

fn conform(task: &Task, stored: Vec<u8>, to: &mut impl Write) -> io::Result<()> {
    verify_checksums(&stored)?;
    let mut tables = stored.as_slice();
    let mut to = ChecksumWriter::new(to);
    let lengths = Contents::read(&mut tables)?.lengths;
    let header_bytes = (stored.len() - tables.len()) as u64;
    let storage: Arc<dyn Storage> = Arc::new(stored);

    let mut input_offset = header_bytes;
    let mut output_offset = 0;
    let mut outcomes = Vec::new();
    let mut unread = Vec::new();
    for (index, &length) in lengths.iter().enumerate() {
        let range = input_offset..input_offset.saturating_add(length);
        input_offset = range.end;
        let table = TableFile::open(Arc::clone(&storage), range)?;
        unread.extend(unread_tables(&table, lengths.len()));

        let outcome = conform_table(task, index, &table, output_offset, &mut to)?;
        if let TableOutcome::Conformed { range, .. } = &outcome {
            output_offset = range.end;
        }
        outcomes.push(outcome);
    }

    // A file may have more tables than its signed records have room to describe.
    if matches!(task, Task::Aligned(sheets) if sheets.len() < lengths.len()) {
        unread.push(TableOutcome::TooLarge);
    }
    outcomes.append(&mut unread);
    trailer::write(&outcomes, to)
}

/// Conforms one table and writes it, unless it is of another kind. The output has `offset` bytes so far.
fn conform_table(
    task: &Task,
    index: usize,
    table: &TableFile,
    offset: u64,
    to: &mut impl Write,
) -> io::Result<TableOutcome> {
    let Some((definition, conformed)) = task.apply(index, table) else {
        return Ok(TableOutcome::OtherColumns);
    };
    match conformed.and_then(|conformed| write_part(definition, conformed, to)) {
        Ok((bytes, profile, report)) => {
            Ok(TableOutcome::Conformed { range: offset..offset + bytes, profile, report })
        }
        Err(QueryError::Refused(_)) => Ok(TableOutcome::TooLarge),
        Err(error) => Err(io::Error::other(error)),
    }
}

/// Returns the outcome for the tables that the reader left out of a file, if `table` has a warning
/// about any. `count` is the number of tables that were read.
fn unread_tables(table: &TableFile, count: usize) -> Option<TableOutcome> {
    let warns =
        |code: WarningCode| table.outline().warnings().iter().any(|warning| warning.is(code));
    // Below the limit, the warning may concern tables without rows of their own, such as views.
    if count >= TABLES_MAX && warns(WarningCode::TablesLeftOut) {
        Some(TableOutcome::TooLarge)
    } else {
        warns(WarningCode::MemberUnreadable).then_some(TableOutcome::Unreadable)
    }
}

/// Writes a conformed table, and returns its length, its profile and the report.
fn write_part(
    definition: &Definition,
    conformed: Conformed,
    to: &mut impl Write,
) -> Result<(u64, Box<Profile>, Box<Report>), QueryError> {
    let encoded = Arc::new(conformed.part.encode());
    let bytes = encoded.len() as u64;
    let stored = TableFile::open(Arc::<Vec<u8>>::clone(&encoded), 0..bytes)?;
    let profile = Box::new(Profile::of(definition, &conformed, &stored)?);
    to.write_all(&encoded).map_err(QueryError::Storage)?;
    Ok((bytes, profile, Box::new(conformed.report)))
}

/// Runs the worker.
pub fn serve_conforming(mut arguments: impl Iterator<Item = OsString>) -> ExitCode {
    // Before the process is confined, after which it can open no file.
    let task = arguments.next().and_then(|path| std::fs::read(path).ok());
    let allowance = arguments.next().and_then(|json| serde_json::from_str(json.to_str()?).ok());
    let (Some(task), Some(allowance)) = (task, allowance) else { return ExitCode::FAILURE };
    serve_owned(allowance, |stored, mut to| {
        conform(&serde_json::from_slice(&task)?, stored, &mut to)
    })
}

impl Sandbox {
    /// Conforms the tables in `stored`, the output of a table reader, and writes them to `to`.
    pub(crate) async fn conform(
        &self,
        task: &Task,
        stored: File,
        to: &Path,
    ) -> Result<(), ReadError> {
        let not_started = ReadError::NotStarted;
        let allowance = Allowance::of(&stored).map_err(not_started)?;
        let _turn = self.turns.wait(allowance).await.ok_or(ReadError::Stopped)?;
        let mut output = File::create(to).map_err(not_started)?;
        let Some(program) = self.program else {
            let task = task.clone();
            let work = move |bytes| conform(&task, bytes, &mut output);
            return run_on_thread(stored, work).await;
        };

        let task_file = write_task_file(task, to).map_err(not_started)?;
        let allowance =
            serde_json::to_string(&allowance).map_err(|error| not_started(error.into()))?;
        let arguments = [task_file.path().as_os_str(), OsStr::new(&allowance)];

        match run_worker(program, Role::Conformer, &arguments, (stored, output)).await? {
            None => Ok(()),
            Some(WorkerExit::Memory | WorkerExit::Work | WorkerExit::Depth) => {
                let output = ChecksumWriter::new(File::create(to).map_err(not_started)?);
                trailer::write(&[TableOutcome::TooLarge], output).map_err(not_started)
            }
            Some(WorkerExit::Killed) => Err(not_started(io::ErrorKind::Interrupted.into())),
            Some(WorkerExit::Bug) => Err(not_started(io::ErrorKind::InvalidData.into())),
        }
    }
}
