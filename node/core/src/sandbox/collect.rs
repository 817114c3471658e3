//! Collects a table from a paged API, for jobs and links. A sandboxed worker reads the pages, and
//! the node makes its requests and stores its rows.

use std::fs::File;
use std::io::{self, BufReader, BufWriter, Read as _, Seek as _, SeekFrom, Write};
use std::path::Path;
use std::process::{Child, ExitCode, Stdio};
use std::time::Duration;

use dela_catalogue::fetch::{Answer, FetchError, Request};
use dela_catalogue::vocabulary::{TableAddresses, pxweb_config_address};
use dela_os::atomic_file::read_prefix;
use dela_os::subprocess::{Limits, Program, Role, confine};
use dela_tables::collect::{
    Api, Collected, Failure, FileFormat, PAGE_BYTES_MAX, PageParameter, PageRequest, PageResponse,
    Server, Task, collect,
};

use super::frame::{FrameKind, receive, send};
use super::{ADDRESS_SECONDS, MEMORY_BYTES, PIPE_BYTES, Sandbox, unexpected_message, worker};
use crate::fetch::spool::Spool;
use crate::fetch::{PageLinks, PageQuery, Web};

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

pub(crate) fn flattened_if(flattens: bool, task: Task) -> Task {
    if flattens { Task::Flattened(Box::new(task)) } else { task }
}

/// A response from a URL of no known API.
pub(crate) struct Download<'a> {
    pub(crate) url: &'a str,
    /// The URL after redirects.
    pub(crate) served_url: &'a str,
    pub(crate) path: &'a Path,
    pub(crate) links: &'a PageLinks,
    /// The format that the file's name promises, if the node can write it.
    pub(crate) format: Option<FileFormat>,
    /// Whether a whole table in another format is converted. A link's copy keeps its bytes.
    pub(crate) converts: bool,
    /// Whether nested objects become columns.
    pub(crate) flattens: bool,
}

impl Download<'_> {
    /// Returns the task that completes or converts it, unless it is plainly a file. Nothing is parsed.
    fn collector_task(&self) -> Result<Option<Task>, CollectError> {
        let (both_ends, file_bytes) = self.read_both_ends()?;
        let both_ends = String::from_utf8_lossy(&both_ends);

        let url = self.url.to_owned();
        if let Some(api) = Api::of_response(&url, &both_ends)
            && let Some(format) = self.format
        {
            return Ok(Some(Task::Pages(api, url, format)));
        }

        let first_character = both_ends.trim_start_matches('\u{feff}').trim_start().chars().next();
        let is_json = matches!(first_character, Some('{' | '['));
        let is_markup = first_character == Some('<');
        let is_binary = both_ends.contains('\0');
        // Web pages have links to next pages too.
        if is_markup || is_binary || self.links.has_previous {
            return Ok(None);
        }
        if file_bytes > PAGE_BYTES_MAX as u64 {
            self.require_room_for_total(is_json)?;
            return Ok(None);
        }

        let may_be_page = first_character == Some('{') || self.has_signs_of_paging();
        let may_be_nested = self.flattens && is_json;
        let needs_conversion = self.converts && self.is_misnamed(is_json);
        let task = Task::Download { url, format: self.format, converts: self.converts };
        Ok((may_be_page || may_be_nested || needs_conversion).then_some(task))
    }

    /// Returns the first and the last bytes of the file, and its length.
    fn read_both_ends(&self) -> io::Result<(Vec<u8>, u64)> {
        const END_BYTES: u64 = 4_096;
        let mut both_ends = read_prefix(self.path, END_BYTES)?;
        let mut file = File::open(self.path)?;
        let file_bytes = file.metadata()?.len();
        file.seek(SeekFrom::Start(file_bytes.saturating_sub(END_BYTES)))?;
        file.read_to_end(&mut both_ends)?;
        Ok((both_ends, file_bytes))
    }

    fn has_signs_of_paging(&self) -> bool {
        self.links.next.is_some() || self.links.headers.is_paged() || PageParameter::is_in(self.url)
    }

    /// Returns whether the file's name promises CSV for JSON, or the other way round.
    fn is_misnamed(&self, is_json: bool) -> bool {
        self.format.is_some_and(|format| (format == FileFormat::Csv) == is_json)
    }

    /// Checks a file that is too large for the pager: each stated row needs a line or a bracket.
    fn require_room_for_total(&self, is_json: bool) -> Result<(), CollectError> {
        let Some(total) = self.links.headers.total else { return Ok(()) };
        let row_markers: &[u8] = if is_json { b"{[" } else { b"\n" };
        let mut rows_max = 0;
        for byte in BufReader::new(File::open(self.path)?).bytes() {
            rows_max += u64::from(row_markers.contains(&byte?));
        }
        if rows_max < total {
            return Err(CollectError::Incomplete(format!(
                "the server states {total} rows, but returned at most {rows_max}"
            )));
        }
        Ok(())
    }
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
        Ok(self.run_collector(task, None, web, pause, spool)?.ok_or_else(unexpected_message)?)
    }

    /// Like [`Self::collect`], for the table that a download begins. Returns `None` if the download is
    /// a file without pages.
    pub(crate) fn complete(
        &self,
        download: &Download<'_>,
        web: &Web,
        pause: Duration,
        spool: &mut Spool,
    ) -> Result<Option<Collected>, CollectError> {
        let Some(task) = download.collector_task()? else { return Ok(None) };
        let mut first_response = None;
        if matches!(task, Task::Download { .. }) {
            let body = std::fs::read(download.path)?;
            first_response =
                Some(page_response(download.served_url.to_owned(), download.links.clone(), body));
        }
        self.run_collector(
            &flattened_if(download.flattens, task),
            first_response,
            web,
            pause,
            spool,
        )
    }

    /// `first_response` is the response to the first request, if that has been made already.
    fn run_collector(
        &self,
        task: &Task,
        mut first_response: Option<PageResponse>,
        web: &Web,
        pause: Duration,
        spool: &mut Spool,
    ) -> Result<Option<Collected>, CollectError> {
        let progress = spool.progress.clone();
        // The collector sees only the status of a failed request, so the full error is kept here.
        let mut last_error = None;
        let mut server = |page: &PageRequest| {
            if let Some(response) = first_response.take() {
                return Ok(response);
            }

            let mut progress = progress.lock();
            (progress.rows, progress.rows_total) = page.progress;
            drop(progress);
            web.wait(pause.max(page.pause));
            fetch_page(web, page, &mut last_error)
        };

        let result = match self.program {
            Some(program) => collect_in_worker(program, task, &mut server, spool)?,
            None => collect(task, &mut server, spool),
        };
        match result {
            Ok(table) => Ok(Some(table)),
            Err(Failure::NotNeeded) => Ok(None),
            Err(Failure::Content(reason)) => Err(CollectError::Incomplete(reason)),
            Err(_) => match last_error {
                Some(error) => Err(CollectError::Fetch(error)),
                None => Err(unexpected_message().into()),
            },
        }
    }
}

/// Makes one request for a collector. If it fails, its full error is stored in `last_error`.
fn fetch_page(
    web: &Web,
    page: &PageRequest,
    last_error: &mut Option<FetchError>,
) -> Result<PageResponse, Failure> {
    let request = Request {
        address: &page.url,
        accept: &page.accept,
        bytes_max: PAGE_BYTES_MAX,
        known: None,
    };
    let query = PageQuery {
        json_body: page.body.as_deref(),
        range: page.range.as_deref(),
        ..PageQuery::default()
    };

    let mut body = Vec::new();
    match web.save_page(&request, query, &mut body) {
        Ok((Answer::Found(document), links)) => Ok(page_response(document.address, links, body)),
        Ok((Answer::NotModified, _)) => Err(Failure::Request(None)),
        Err(error) => {
            let status = match &error {
                FetchError::Status { status, .. } => Some(*status),
                _ => None,
            };
            *last_error = Some(error);
            Err(Failure::Request(status))
        }
    }
}

/// Runs a task in a new worker process, which is killed afterwards.
fn collect_in_worker(
    program: Program,
    task: &Task,
    server: Server<'_>,
    spool: &mut Spool,
) -> io::Result<Result<Collected, Failure>> {
    let mut command = program.command(Role::Collector)?;
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut child = command.spawn()?;

    let result = serve_worker(&mut child, task, server, spool);
    child.kill()?;
    child.wait()?;
    result
}

fn page_response(url: String, links: PageLinks, body: Vec<u8>) -> PageResponse {
    let mut response = PageResponse::new(url, links.next, body);
    response.total = links.headers.total;
    response.headers = links.headers;
    response
}

/// Sends the task to a worker, makes its requests and stores its rows, until it finishes or dies.
fn serve_worker(
    child: &mut Child,
    task: &Task,
    server: Server<'_>,
    spool: &mut Spool,
) -> io::Result<Result<Collected, Failure>> {
    let (Some(mut to), Some(mut from)) = (child.stdin.take(), child.stdout.take()) else {
        return Err(unexpected_message());
    };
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
    std::panic::set_hook(Box::new(worker::exit_on_panic));
    collect_for_node().map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS)
}

fn collect_for_node() -> io::Result<()> {
    let task = serde_json::from_slice(&receive_from_node()?)?;
    confine(Limits { memory_bytes: MEMORY_BYTES, processor_seconds: ADDRESS_SECONDS })?;

    let mut rows = BufWriter::with_capacity(PIPE_BYTES, RowFrames);
    let result = collect(&task, &mut |request| fetch_through_node(request)?, &mut rows);
    rows.flush()?;
    send_to_node(FrameKind::Done, &serde_json::to_vec(&result)?)
}

fn receive_from_node() -> io::Result<Vec<u8>> {
    receive(&mut io::stdin()).map(|(_, body)| body)
}

fn fetch_through_node(request: &PageRequest) -> io::Result<Result<PageResponse, Failure>> {
    send_to_node(FrameKind::Want, &serde_json::to_vec(request)?)?;
    // The body follows in a frame of its own, even after a failure.
    let mut response: Result<PageResponse, Failure> =
        serde_json::from_slice(&receive_from_node()?)?;
    let body = receive_from_node()?;
    if let Ok(response) = &mut response {
        response.body = body;
    }
    Ok(response)
}
