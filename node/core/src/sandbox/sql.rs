//! Runs an SQL query in a sandboxed worker.
//!
//! The worker receives read-only descriptors of the tables on stdin, which is a socket, and then its
//! task. It writes one line of JSON and the stored table of the result to stdout. The
//! warnings about joins follow, so a result survives if their checks exceed a limit.
//!
//! Invariant: the query is not parsed before the worker is confined.

use std::io::{self, Write as _};
use std::ops::Range;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::{ExitCode, Stdio};
use std::sync::Arc;
use std::time::Duration;

use dela_files::CheckedFile;
use dela_os::subprocess::{Limits, Role, WorkerExit, confine, descriptors};
use dela_tables::sql::{Engine, JoinChecks, Report, SqlError, StagedEngine, joins_not_checked};
use dela_tables::{Damaged, Encoder, Table, TableFile};
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use super::{Sandbox, on_thread, said, worker};

/// The most bytes that are read from the worker, which is more than the largest result takes.
const OUTPUT_BYTES_MAX: u64 = 64 * 1024 * 1024;

/// How many times its CPU time a worker may take on a busy machine.
const SLOWDOWN_MAX: u32 = 5;

/// The exit code of a worker that has found a damaged table.
const EXIT_DAMAGED: u8 = 65;

/// Why an SQL query has no result.
#[derive(Debug, thiserror::Error)]
pub enum SqlFailure {
    /// The query is invalid, or exceeds a limit.
    #[error(transparent)]
    Refused(#[from] SqlError),
    /// This node runs no SQL.
    #[error("SQL is turned off on this node")]
    Off,
    /// The program lacks the Cargo feature `sql`.
    #[error("this node was built without SQL")]
    NotBuilt,
    /// The machine has too little time or memory to spare.
    #[error("the node is too busy to finish the query")]
    Busy,
    /// A table is damaged, or the worker cannot be run.
    #[error(transparent)]
    Io(#[from] io::Error),
}

#[derive(Debug, Serialize, Deserialize)]
struct Task {
    sql: String,
    /// The name of each table, and the places of its rows and its list of equal rows in its file.
    tables: Vec<(String, Range<u64>, Range<u64>)>,
    memory_bytes: u64,
    processor_seconds: u64,
}

/// The first line of the output: the report and the length of the table, or the refusal.
type Head = Result<(Report, u64), SqlError>;

type Staged = Result<(Table, Report, JoinChecks), SqlError>;

/// Runs the worker for SQL.
pub fn serve_sql(engine: Engine) -> ExitCode {
    run_worker(|sql, tables| {
        let (table, report) = engine(sql, tables)?;
        Ok((table, report, Box::new(Vec::new)))
    })
}

/// Like [`serve_sql`], but sends the result before its joins are checked.
#[doc(hidden)]
pub fn serve_staged_sql(engine: StagedEngine) -> ExitCode {
    run_worker(engine)
}

fn run_worker(engine: impl FnOnce(&str, &[(String, TableFile)]) -> Staged) -> ExitCode {
    std::panic::set_hook(Box::new(worker::exit_on_panic));
    match serve(engine) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) if error.kind() == io::ErrorKind::InvalidData => EXIT_DAMAGED.into(),
        Err(_) => ExitCode::FAILURE,
    }
}

fn serve(engine: impl FnOnce(&str, &[(String, TableFile)]) -> Staged) -> io::Result<()> {
    let files = descriptors::receive(io::stdin())?.into_iter();
    let files: Vec<_> = files
        .map(|file| CheckedFile::new(file, Path::new("")).map(Arc::new))
        .collect::<Result<_, _>>()?;
    let Task { sql, tables, memory_bytes, processor_seconds } =
        serde_json::from_reader(io::stdin().lock())?;

    confine(Limits { memory_bytes, processor_seconds })?;
    let mut opened_tables = Vec::new();
    for ((name, rows, copies), file) in tables.into_iter().zip(&files) {
        let table = TableFile::open(Arc::<CheckedFile>::clone(file), rows)?.with_copies(copies);
        opened_tables.push((name, table));
    }
    let result = engine(&sql, &opened_tables);
    drop(opened_tables);
    if files.iter().any(|file| file.is_damaged()) {
        return Err(Damaged::Content.into());
    }

    write_output(result)
}

fn write_output(result: Staged) -> io::Result<()> {
    let mut out = io::BufWriter::new(io::stdout().lock());
    match result {
        Err(error) => serde_json::to_writer(&mut out, &Head::Err(error))?,
        // The output is a line of JSON, the encoded table, and then the result of the checks.
        Ok((table, report, checks)) => {
            let encoder = Encoder::new(&table);
            writeln!(out, "{}", serde_json::to_string(&Head::Ok((report, encoder.bytes())))?)?;
            encoder.write(&mut out)?;
            out.flush()?;
            serde_json::to_writer(&mut out, &checks())?;
        }
    }
    out.flush()
}

/// Reads the output of a worker, which may have ended at any point. Returns `None` unless it has a
/// whole result or a refusal.
fn read_output(output: Vec<u8>) -> Result<Option<(TableFile, Report)>, SqlFailure> {
    // The output is a line of JSON, the encoded table, and then the warnings about joins.
    let head_line = output.split(|byte| *byte == b'\n').next().unwrap_or_default();
    let Ok(head) = serde_json::from_slice::<Head>(head_line) else { return Ok(None) };
    let (mut report, table_bytes) = head?;

    let table_start = head_line.len() as u64 + 1;
    let table_end = table_start.saturating_add(table_bytes);
    let Some(join_warnings_json) =
        usize::try_from(table_end).ok().and_then(|table_end| output.get(table_end..))
    else {
        return Ok(None);
    };

    let join_warnings =
        serde_json::from_slice(join_warnings_json).unwrap_or_else(|_| vec![joins_not_checked()]);
    report.warnings.extend(join_warnings.into_iter().map(|warning| (None, warning)));
    Ok(Some((TableFile::open(Arc::new(output), table_start..table_end)?, report)))
}

fn file_of(table: &TableFile) -> io::Result<&CheckedFile> {
    let (storage, _) = table.place();
    let file = storage.as_any().and_then(|storage| storage.downcast_ref());
    file.ok_or_else(|| io::Error::other("the table is not in a file"))
}

/// Returns the node's and the worker's end of a socket that holds the descriptors of the tables' files.
fn socket_with_descriptors(tables: &[(String, TableFile)]) -> io::Result<(UnixStream, UnixStream)> {
    let (socket, worker_socket) = UnixStream::pair()?;
    let files = tables.iter().map(|(_, table)| file_of(table).map(CheckedFile::file));
    descriptors::send(&socket, &files.collect::<io::Result<Vec<_>>>()?)?;
    socket.set_nonblocking(true)?;
    Ok((socket, worker_socket))
}

impl Sandbox {
    /// Runs a query on named tables. The worker is killed if the caller stops waiting.
    pub(crate) async fn sql(
        &self,
        sql: &str,
        tables: Vec<(String, TableFile)>,
        limits: Limits,
    ) -> Result<(TableFile, Report), SqlFailure> {
        let Limits { memory_bytes, processor_seconds } = limits;
        let (socket, worker_socket) = socket_with_descriptors(&tables)?;
        let program = self.program.ok_or(SqlFailure::Off)?;
        let mut child = tokio::process::Command::from(program.command(Role::Sql)?)
            .kill_on_drop(true)
            .stdin(OwnedFd::from(worker_socket))
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()?;

        let places = tables
            .iter()
            .map(|(name, table)| (name.clone(), table.place().1, table.copies_place()))
            .collect();
        let task = Task { sql: sql.to_owned(), tables: places, memory_bytes, processor_seconds };
        let stdout = child.stdout.take();
        let mut output = Vec::new();
        let exchange = async {
            let task_json = serde_json::to_vec(&task)?;
            // The socket is closed after the task, which ends the worker's input.
            tokio::net::UnixStream::from_std(socket)?.write_all(&task_json).await?;
            let stdout = stdout.ok_or(io::ErrorKind::BrokenPipe)?;
            stdout.take(OUTPUT_BYTES_MAX).read_to_end(&mut output).await
        };

        let run = async { (tokio::join!(exchange, said(&mut child)), child.wait().await) };
        let time_limit = Duration::from_secs(processor_seconds).saturating_mul(SLOWDOWN_MAX);
        let Ok(((exchanged, stderr), status)) = tokio::time::timeout(time_limit, run).await else {
            // The result may be complete even though the checks of its joins are not.
            return read_output(output)?.ok_or(SqlFailure::Busy);
        };

        let status = status?;
        if status.code() == Some(EXIT_DAMAGED.into()) {
            // This deletes the damaged file, which the worker could not.
            on_thread(move || tables.iter().try_for_each(|(_, table)| file_of(table)?.verify()))
                .await;
            return Err(io::Error::from(Damaged::Content).into());
        }
        if status.success() {
            exchanged?;
        }
        read_output(output)?
            .ok_or_else(|| explain_crash(WorkerExit::of(status, &stderr), &stderr, limits))
    }
}

fn explain_crash(death: WorkerExit, stderr: &str, limits: Limits) -> SqlFailure {
    let memory_mib = limits.memory_bytes >> 20;
    let seconds = limits.processor_seconds;
    // Arrow panics if it cannot allocate a buffer.
    let death = if stderr.contains("alloc") { WorkerExit::Memory } else { death };
    let [swedish, english] = match death {
        WorkerExit::Depth => return SqlError::too_deep().into(),
        WorkerExit::Killed => return SqlFailure::Busy,
        WorkerExit::Memory => [
            format!("Frågan kräver mer än {memory_mib} MiB minne."),
            format!("the query needs more than {memory_mib} MiB of memory"),
        ],
        WorkerExit::Work => [
            format!("Frågan kräver mer än {seconds} s processortid."),
            format!("the query needs more than {seconds} s of CPU time"),
        ],
        WorkerExit::Bug => {
            tracing::info!(
                said = stderr,
                "the SQL engine crashed on a query; the node is unaffected"
            );
            ["SQL-motorn klarade inte frågan.", "the SQL engine failed on this query"]
                .map(str::to_owned)
        }
    };
    let hint = [
        "Förenkla frågan eller välj färre rader, eller hämta tabellerna som Parquet.",
        "simplify the query or select fewer rows, or run DuckDB on the tables' Parquet URLs",
    ];
    SqlError::new([&swedish, &english], hint).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the output of a worker up to the end of its result, which is this table.
    fn output_with_result(csv: &str) -> Vec<u8> {
        let tables = dela_tables::read(csv.as_bytes(), dela_tables::Hint::default()).unwrap();
        let table = tables[0].encode();
        let head = serde_json::to_vec(&Head::Ok((Report::default(), table.len() as u64))).unwrap();
        [&head[..], b"\n", &table].concat()
    }

    #[test]
    fn a_complete_output_has_no_extra_warning() {
        let no_join_warnings = b"[]".to_vec();
        let output = [output_with_result("Ort;Antal\nAby;1\n"), no_join_warnings].concat();

        let (_, report) = read_output(output).unwrap().unwrap();

        assert_eq!(report.warnings, []);
    }

    #[test]
    fn a_result_survives_a_worker_that_ends_while_it_checks_joins() {
        // The result is followed by a JSON list of the warnings about joins.
        for unfinished_list in ["", "["] {
            let output =
                [output_with_result("Ort;Antal\nAby;1\n"), unfinished_list.into()].concat();

            let (table, report) = read_output(output).unwrap().unwrap();

            assert_eq!(table.rows(), 1);
            assert_eq!(report.warnings, [(None, joins_not_checked())]);
        }
    }

    #[test]
    fn an_output_that_ends_within_the_result_has_none() {
        let output = output_with_result("Ort;Antal\nAby;1\n");
        for length in 0..output.len() {
            assert!(read_output(output[..length].to_vec()).unwrap().is_none(), "{length}");
        }
    }
}
