//! Collects a table from a paged API, for jobs and links. A sandboxed worker reads the pages, and
//! the node makes its requests and stores its rows.

use std::fs::File;
use std::io::{self, BufWriter, Read as _, Seek as _, SeekFrom, Write};
use std::path::Path;
use std::process::{Child, ExitCode, Stdio};
use std::time::Duration;

use dela_catalogue::fetch::{Answer, FetchError, Request};
use dela_catalogue::vocabulary::{TableAddresses, pxweb_config_address};
use dela_os::atomic_file::read_prefix;
use dela_os::subprocess::{Limits, Role, confine};
use dela_tables::collect::{
    Api, Collected, Failure, FileFormat, PAGE_BYTES_MAX, PageRequest, PageResponse, Server, Task,
    collect,
};

use super::frame::{FrameKind, receive, send};
use super::{ADDRESS_SECONDS, MEMORY_BYTES, PIPE_BYTES, Sandbox, unexpected, worker};
use crate::fetch::spool::Spool;
use crate::fetch::{PageLinks, Web};

/// Why a table was not collected.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CollectError {
    #[error(transparent)]
    Fetch(FetchError),
    #[error("{0}")]
    Incomplete(String),
    #[error(transparent)]
    Local(#[from] io::Error),
}

pub(crate) fn pxweb_task(url: &str, requests_max: usize, format: Option<FileFormat>) -> Task {
    let TableAddresses { metadata, numbers } = TableAddresses::of(url);
    Task::PxWeb {
        urls: [url.to_owned(), metadata, numbers, pxweb_config_address(url)],
        requests_max,
        format,
    }
}

/// Returns the paged API that a download comes from, if its content or its headers show that.
/// An unknown API can be followed only from its first page.
pub(crate) fn api_of_download(
    url: &str,
    path: &Path,
    links: &PageLinks,
) -> io::Result<Option<Api>> {
    const END_BYTES: u64 = 4_096;
    let (mut ends, mut file) = (read_prefix(path, END_BYTES)?, File::open(path)?);
    file.seek(SeekFrom::Start(file.metadata()?.len().saturating_sub(END_BYTES)))?;
    file.read_to_end(&mut ends)?;
    // Web pages have such links too.
    let is_markup = ends.trim_ascii_start().starts_with(b"<");
    let is_first_page = links.next.is_some() && !links.has_previous && !is_markup;
    Ok(Api::of_response(url, &String::from_utf8_lossy(&ends))
        .or(is_first_page.then_some(Api::Linked)))
}

/// Fails if a download that is not collected is one page of several.
pub(crate) fn require_only_page(links: &PageLinks) -> Result<(), CollectError> {
    if links.next.is_none() && !links.has_previous {
        return Ok(());
    }
    let reason = "the response is one page of several; to get all of them, give the plain URL of the \
        first page, for a file that ends in .csv or .json";
    Err(CollectError::Incomplete(reason.to_owned()))
}

impl Sandbox {
    /// Collects a table into `spool`, with at least `pause` before each request. Blocks.
    pub(crate) fn collect(
        &self,
        task: &Task,
        web: &Web,
        pause: Duration,
        spool: &mut Spool,
    ) -> Result<Collected, CollectError> {
        let (progress, mut last_error) = (spool.progress.clone(), None);
        let mut server = |page: &PageRequest| {
            let mut shown = progress.lock();
            (shown.rows, shown.rows_total) = page.progress;
            drop(shown);
            web.wait(pause.max(page.pause));
            let request = Request {
                address: &page.url,
                accept: &page.accept,
                bytes_max: PAGE_BYTES_MAX,
                known: None,
            };
            let mut body = Vec::new();
            match web.save_page(&request, page.body.as_deref(), &mut body) {
                Ok((Answer::Found(document), links)) => {
                    let mut response = PageResponse::new(document.address, links.next, body);
                    response.total = links.total;
                    Ok(response)
                }
                Ok((Answer::NotModified, _)) => Err(Failure::Request(None)),
                Err(error) => Err(Failure::Request(match last_error.insert(error) {
                    FetchError::Status { status, .. } => Some(*status),
                    _ => None,
                })),
            }
        };
        let result = if let Some(program) = self.program {
            let mut command = program.command(Role::Collector)?;
            let mut child = command
                .stdin(Stdio::piped())
                .stdout(Stdio::piped())
                .stderr(Stdio::null())
                .spawn()?;
            let result = serve_worker(&mut child, task, &mut server, spool);
            child.kill().and_then(|()| child.wait())?;
            result?
        } else {
            collect(task, &mut server, spool)
        };
        result.map_err(|failure| match failure {
            Failure::Content(reason) => CollectError::Incomplete(reason),
            _ => last_error.map_or_else(|| unexpected().into(), CollectError::Fetch),
        })
    }
}

fn serve_worker(
    child: &mut Child,
    task: &Task,
    server: Server<'_>,
    spool: &mut Spool,
) -> io::Result<Result<Collected, Failure>> {
    let (mut to, mut from) = child.stdin.take().zip(child.stdout.take()).ok_or_else(unexpected)?;
    send(&mut to, FrameKind::Task, &serde_json::to_vec(task)?)?;
    loop {
        match receive(&mut from) {
            Ok((FrameKind::Body, rows)) => spool.write_all(&rows)?,
            Ok((FrameKind::Want, request)) => {
                let response = server(&serde_json::from_slice(&request)?);
                send(&mut to, FrameKind::Answer, &serde_json::to_vec(&response)?)?;
                send(&mut to, FrameKind::Body, &response.unwrap_or_default().body)?;
            }
            Ok((FrameKind::Done, result)) => return Ok(serde_json::from_slice(&result)?),
            _ => {
                let reason = "the parser process crashed, or exceeded its memory or CPU time";
                return Ok(Err(Failure::Content(reason.to_owned())));
            }
        }
    }
}

fn send_to_node(kind: FrameKind, body: &[u8]) -> io::Result<()> {
    send(&mut io::stdout(), kind, body)?;
    io::stdout().flush()
}

/// Sends its bytes to the node.
struct RowFrames;

impl Write for RowFrames {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let bytes = bytes.get(..PIPE_BYTES).unwrap_or(bytes);
        send_to_node(FrameKind::Body, bytes).map(|()| bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Runs the worker.
pub fn serve_collector() -> ExitCode {
    std::panic::set_hook(Box::new(worker::end));
    let next = || receive(&mut io::stdin()).map(|(_, body)| body);
    let ask = |request: &PageRequest| -> io::Result<_> {
        send_to_node(FrameKind::Want, &serde_json::to_vec(request)?)?;
        let response: Result<PageResponse, Failure> = serde_json::from_slice(&next()?)?;
        let body = next()?;
        Ok(response.map(|mut response| {
            response.body = body;
            response
        }))
    };
    let work = || {
        let task = serde_json::from_slice(&next()?)?;
        confine(Limits { memory_bytes: MEMORY_BYTES, processor_seconds: ADDRESS_SECONDS })?;
        let mut rows = BufWriter::with_capacity(PIPE_BYTES, RowFrames);
        let result = collect(&task, &mut |request| ask(request)?, &mut rows);
        rows.flush()?;
        send_to_node(FrameKind::Done, &serde_json::to_vec(&result)?)
    };
    work().map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS)
}
