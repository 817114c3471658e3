//! The sandbox for untrusted input: each document, or all documents from one URL, is parsed in a
//! separate worker process with no network, no file access and limited memory.
//!
//! This module is the node's side. The worker is in `worker` and uses only
//! [`dela_catalogue::reading`]. It requests further documents from the node and returns its results
//! in frames.
//!
//! Invariants:
//! - A result is accepted only after the final frame and a successful exit. Partial output is
//!   discarded.
//! - If the caller stops waiting, the worker is killed.
//! - If a document crashes the worker, the node keeps running and reports the cause.

use std::io;
use std::process::Stdio;
use std::sync::Arc;

use dela_catalogue::fetch::{Answer, Fetch, NoWeb, Request};
use dela_catalogue::reading::{self, Account, Place, Reading, Task, Unreadable};
use dela_os::panics::OnPanic;
use dela_os::subprocess::{Limits, Program, Role, WorkerExit};
use dela_protocol::description::Description;
use dela_protocol::record::{RecordKind, Statement};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::process::{Child, ChildStdin, ChildStdout};
use tokio::sync::oneshot;

mod allowance;
mod authors;
pub(crate) mod collect;
pub(crate) mod conform;
mod contents;
mod frame;
mod outline;
mod outlined;
mod redaction;
mod robots;
mod schemas;
mod sql;
mod statistics;
pub(crate) mod trailer;
mod worker;

pub use authors::serve_author_removal;
pub use collect::serve_collector;
pub use conform::serve_conforming;
pub use contents::serve_contents;
pub use dela_files::Contents;
use frame::{FetchRequest, FetchResponse, FrameKind};
pub use redaction::serve_redaction;
pub use robots::serve_robots;
pub use sql::{SqlFailure, serve_sql, serve_staged_sql};
pub use statistics::serve_statistics;
pub(crate) use statistics::{StatisticsTask, TableHints, TableSelection};
pub use worker::serve;

/// A worker's memory limit. A catalogue of 60 MB takes 300 to 750 MB depending on its format, and
/// the worst file within the limits of [`dela_catalogue::rdf`] takes 900 MB.
const MEMORY_BYTES: u64 = 1024 * 1024 * 1024;

/// The memory limit for a URL, whose largest document is four times the largest file.
const ADDRESS_MEMORY_BYTES: u64 = 4 * MEMORY_BYTES;

/// A worker's CPU time limit for one file: ten times the worst case.
const FILE_SECONDS: u64 = 60;

/// The CPU time limit for a URL, whose documents may total eight times the largest file.
const ADDRESS_SECONDS: u64 = 8 * FILE_SECONDS;

/// The most bytes of statements from one task, which equals the download limit for a URL.
const STATEMENT_BYTES_MAX: usize = 512 * 1024 * 1024;

/// The size of reads and writes: the capacity of a pipe, or about twenty statements.
const PIPE_BYTES: usize = 64 * 1024;

/// The most bytes kept of a worker's stderr.
const STDERR_BYTES_MAX: u64 = 4 * 1024;

/// Returns a worker's resource limits for a task.
fn limits(task: &Task) -> Limits {
    match task.place {
        Place::File { .. } => {
            Limits { memory_bytes: MEMORY_BYTES, processor_seconds: FILE_SECONDS }
        }
        Place::Address { .. } => {
            Limits { memory_bytes: ADDRESS_MEMORY_BYTES, processor_seconds: ADDRESS_SECONDS }
        }
    }
}

/// The hint for [`ReadError::NotStarted`].
pub const NOT_STARTED_HINT: &str =
    "try again; if the error persists, the node's machine is out of memory or processes";

/// Why a document or file was not parsed.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// The input is unreadable.
    #[error(transparent)]
    Unreadable(#[from] Unreadable),
    /// The node cannot start a worker.
    #[error("the node cannot start a parser process: {0}")]
    NotStarted(#[source] io::Error),
    /// The node is stopping.
    #[error("the node is stopping")]
    Stopped,
}

/// Runs parsers in worker processes. Clones share the limits on concurrency.
#[derive(Debug, Clone)]
pub struct Sandbox {
    program: Option<Program>,
    turns: Arc<allowance::Turns>,
}

/// The HTTP client that fetches documents on behalf of a worker, which has no network access.
pub type Web = Arc<dyn Fetch + Send + Sync>;

impl Sandbox {
    /// Creates a sandbox whose workers are new processes of `program`.
    pub fn new(program: Program) -> Self {
        Self { program: Some(program), turns: Arc::default() }
    }

    /// Parses on a thread of this process, without isolation. This is for tests, whose executable
    /// cannot act as a worker, and for trusted catalogues.
    pub fn in_this_process() -> Self {
        Self { program: None, turns: Arc::default() }
    }

    /// Parses a catalogue file.
    pub async fn file(
        &self,
        task: Task,
        file: impl AsRef<[u8]> + Send + 'static,
    ) -> Result<Reading, ReadError> {
        let read = self.read(task, file, Arc::new(NoWeb)).await?;
        // Only a URL can be reported as unchanged.
        read.ok_or(ReadError::Stopped)
    }

    /// Fetches and parses the catalogue at a URL. Returns `None` if it is unchanged.
    pub async fn address(&self, task: Task, web: Web) -> Result<Option<Reading>, ReadError> {
        let reading = self.address_skipping(task, web).await?;
        reading.iter().try_for_each(|reading| reading.account.require_all_entries())?;
        Ok(reading)
    }

    /// Like [`Self::address`], but leaves out the entries that cannot be records.
    pub(crate) async fn address_skipping(
        &self,
        task: Task,
        web: Web,
    ) -> Result<Option<Reading>, ReadError> {
        self.read(task, [], web).await
    }

    async fn read(
        &self,
        task: Task,
        file: impl AsRef<[u8]> + Send + 'static,
        web: Web,
    ) -> Result<Option<Reading>, ReadError> {
        let Some(program) = self.program else {
            let read = on_thread(move || reading::read_skipping(&task, file.as_ref(), &*web));
            return Ok(read.await.ok_or(ReadError::Stopped)??);
        };

        let mut child = spawn_reader(program).map_err(ReadError::NotStarted)?;
        let mut pipe = WorkerPipe::attach(&mut child, web)?;
        let exchange = async {
            let result = pipe.run_task(&task, file.as_ref()).await;
            // Close the pipes, so that the worker stops waiting for input.
            drop(pipe);
            result
        };
        let (result, stderr) = tokio::join!(exchange, said(&mut child));

        let status = child.wait().await.map_err(ReadError::NotStarted)?;
        match result {
            Ok(reading) if status.success() => {
                if !stderr.is_empty() {
                    tracing::debug!(said = stderr, "a parser process wrote to stderr");
                }
                Ok(reading?)
            }
            _ => Err(log_and_explain_crash(WorkerExit::of(status, &stderr), &stderr, &task).into()),
        }
    }
}

fn spawn_reader(program: Program) -> io::Result<Child> {
    let mut command = tokio::process::Command::from(program.command(Role::Reader)?);
    command.kill_on_drop(true);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    command.spawn()
}

/// Returns the beginning of a worker's stderr, and discards the rest.
pub(crate) async fn said(child: &mut Child) -> String {
    let Some(mut stderr) = child.stderr.take() else { return String::new() };
    let mut said = Vec::new();
    drop((&mut stderr).take(STDERR_BYTES_MAX).read_to_end(&mut said).await);
    drop(tokio::io::copy(&mut stderr, &mut tokio::io::sink()).await);
    String::from_utf8_lossy(&said).trim().to_owned()
}

/// Logs a worker's crash, and explains it to the user.
fn log_and_explain_crash(death: WorkerExit, stderr: &str, task: &Task) -> Unreadable {
    tracing::warn!(
        ?death,
        said = stderr,
        "a parser process died on a document; the node is unaffected"
    );
    let Limits { memory_bytes, processor_seconds } = limits(task);
    let split_hint = "split the catalogue into several files, or remove unnecessary data";
    let (message, hint) = match death {
        WorkerExit::Memory => {
            (format!("parsing needs more than {} MiB of memory", memory_bytes >> 20), split_hint)
        }
        WorkerExit::Work => {
            (format!("parsing needs more than {processor_seconds} s of CPU time"), split_hint)
        }
        WorkerExit::Depth => (
            "the document is nested too deeply to be parsed".to_owned(),
            "describe the resources side by side instead of nesting them",
        ),
        WorkerExit::Killed => (
            "the operating system killed the parser process, probably because memory is low"
                .to_owned(),
            "try again; if it happens often, the node's machine needs more memory",
        ),
        WorkerExit::Bug => (
            "the parser process crashed because of a bug in Dela".to_owned(),
            "please report the bug, with the file if it is public; the node's log has details",
        ),
    };

    let message = match &task.place {
        Place::File { .. } => message,
        Place::Address { address, .. } => format!("{address}: {message}"),
    };
    Unreadable {
        message,
        line: None,
        hint: hint.to_owned(),
        may_pass: death == WorkerExit::Killed,
        retry_after: None,
        is_refused: false,
    }
}

/// The node's end of the pipes.
struct WorkerPipe {
    to: ChildStdin,
    from: BufReader<ChildStdout>,
    web: Web,
    statements: Vec<Statement>,
    statement_bytes: usize,
}

impl WorkerPipe {
    fn attach(child: &mut Child, web: Web) -> Result<Self, ReadError> {
        let missing_pipe =
            || ReadError::NotStarted(io::Error::other("the process has no stdin or stdout pipe"));
        let to = child.stdin.take().ok_or_else(missing_pipe)?;
        let from =
            BufReader::with_capacity(PIPE_BYTES, child.stdout.take().ok_or_else(missing_pipe)?);
        Ok(Self { to, from, web, statements: Vec::new(), statement_bytes: 0 })
    }

    /// Sends the task, and serves the worker until its final frame. The outer error is a broken
    /// pipe or a protocol violation, which the worker's exit status explains.
    async fn run_task(
        &mut self,
        task: &Task,
        file: &[u8],
    ) -> io::Result<Result<Option<Reading>, Unreadable>> {
        self.send(FrameKind::Task, &serde_json::to_vec(task)?).await?;
        if matches!(task.place, Place::File { .. }) {
            self.send(FrameKind::Body, file).await?;
        }
        loop {
            let (kind, body) = self.receive().await?;
            match kind {
                FrameKind::Statement => self.collect_statement(&body)?,
                FrameKind::Want => self.fetch_for_worker(serde_json::from_slice(&body)?).await?,
                FrameKind::Unchanged => return Ok(Ok(None)),
                FrameKind::Unreadable => return Ok(Err(serde_json::from_slice(&body)?)),
                FrameKind::Done => {
                    let account: Account = serde_json::from_slice(&body)?;
                    let statements = core::mem::take(&mut self.statements);
                    return Ok(Ok(Some(Reading { statements, account })));
                }
                FrameKind::Task | FrameKind::Body | FrameKind::Answer => {
                    return Err(unexpected_message());
                }
            }
        }
    }

    async fn send(&mut self, kind: FrameKind, body: &[u8]) -> io::Result<()> {
        self.to.write_all(&frame::header(kind, body)).await?;
        self.to.write_all(body).await?;
        self.to.flush().await
    }

    async fn receive(&mut self) -> io::Result<(FrameKind, Vec<u8>)> {
        let mut header = [0; frame::HEADER_BYTES];
        self.from.read_exact(&mut header).await?;
        let (kind, length) = frame::read_header(header).ok_or_else(unexpected_message)?;
        let mut body = vec![0; length];
        self.from.read_exact(&mut body).await?;
        Ok((kind, body))
    }

    /// Validates and collects a statement. The worker is not trusted, and the statement will be
    /// signed.
    fn collect_statement(&mut self, frame: &[u8]) -> io::Result<()> {
        let (kind, body) = frame.split_first().ok_or_else(unexpected_message)?;
        self.statement_bytes += body.len();
        let iri = Description::validate(body).map_err(|_| unexpected_message())?.to_owned();
        let kind = RecordKind::from_number(*kind);

        let is_entry = matches!(
            kind,
            RecordKind::Dataset
                | RecordKind::DataService
                | RecordKind::DatasetSeries
                | RecordKind::Catalogue
        );
        if !is_entry || self.statement_bytes > STATEMENT_BYTES_MAX {
            return Err(unexpected_message());
        }
        self.statements.push(Statement { iri, kind, body: body.to_vec() });
        Ok(())
    }

    /// Fetches a document for the worker.
    async fn fetch_for_worker(&mut self, request: FetchRequest) -> io::Result<()> {
        let web = Arc::clone(&self.web);
        let answer = on_thread(move || {
            let FetchRequest { address, accept, bytes_max, known } = &request;
            web.get_with_links(&Request {
                address,
                accept,
                bytes_max: *bytes_max,
                known: known.as_ref(),
            })
        });
        let answer = answer.await.ok_or_else(unexpected_message)?;

        let (response, body) = match answer {
            Ok((Answer::NotModified, _)) => (FetchResponse::NotModified, None),
            Ok((Answer::Found(mut document), links)) => {
                let body = core::mem::take(&mut document.body);
                (FetchResponse::Found(document, links), Some(body))
            }
            Err(error) => (FetchResponse::Failed(error), None),
        };

        self.send(FrameKind::Answer, &serde_json::to_vec(&response)?).await?;
        match body {
            Some(body) => self.send(FrameKind::Body, &body).await,
            None => Ok(()),
        }
    }
}

fn unexpected_message() -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, "unexpected message from the parser process")
}

/// Runs blocking work on a detached thread, which does not delay the exit of the process. Returns
/// `None` if the thread cannot start or panics.
pub(crate) async fn on_thread<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Option<T> {
    let (sender, receiver) = oneshot::channel();
    let on_panic = OnPanic::current();
    let spawned = std::thread::Builder::new().name("reader".to_owned()).spawn(move || {
        // The caller may have stopped waiting.
        drop(sender.send(on_panic.run(work)));
    });
    spawned.ok()?;
    receiver.await.ok()
}
