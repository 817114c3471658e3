//! Collects all pages of a table from an API, and writes them as one file.
//!
//! [`Api`] recognises a URL, `arcgis` and `wfs` find out what a server can do, `fields` reads the
//! types that it states, `pager` follows its pages, and [`RowWriter`] writes the rows. For any other URL,
//! `download` looks for signs of paging, and `ways` has the ways to request a next page.
//! The caller makes the requests, through [`Server`].
//!
//! Invariants: a table is collected whole or not at all. The same rows give the same bytes. Only one
//! page is in memory at a time, beside a hash of each row that has an id.

mod api;
mod arcgis;
mod capabilities;
mod document;
mod download;
mod ending;
mod fields;
mod flatten;
mod gml;
mod headers;
mod instant;
mod labels;
mod linked;
mod notation;
mod page;
mod pager;
mod parameters;
mod ways;
mod wfs;
mod writer;

use core::time::Duration;
use std::io::Write;

use serde::{Deserialize, Serialize};

pub use self::api::Api;
use self::download::Download;
#[doc(hidden)]
pub use self::ending::Ending;
#[doc(hidden)]
pub use self::headers::PageHeaders;
#[doc(hidden)]
pub use self::parameters::PageParameter;
pub use self::writer::{Cell, Collected, FileFormat, RowWriter};

/// The size limit of a page: a thousand detailed polygons.
pub const PAGE_BYTES_MAX: usize = 64 * 1024 * 1024;

/// A table to collect.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Task {
    /// The rows behind a URL, in a format.
    Pages(Api, String, FileFormat),
    /// The rows behind a URL of no known API, unless its first response can be the file as it is.
    #[doc(hidden)]
    Download {
        /// The URL.
        url: String,
        /// The format in which pages are joined, if the file's name allows one.
        format: Option<FileFormat>,
        /// Whether a whole table in another format is converted.
        converts: bool,
    },
    /// Another task, in whose rows the fields of nested objects become columns.
    #[doc(hidden)]
    Flattened(Box<Task>),
    /// A PxWeb table.
    PxWeb {
        /// The URLs of the table, its description, its numbers and its server's limits.
        urls: [String; 4],
        /// The most requests for numbers.
        requests_max: usize,
        /// The format, unless it is PC-Axis, which alone keeps the units and notes.
        format: Option<FileFormat>,
    },
}

/// A request to the source.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PageRequest {
    /// The URL.
    pub url: String,
    /// The `Accept` header.
    pub accept: String,
    /// The `Range` header, for a server that pages by it.
    #[doc(hidden)]
    pub range: Option<String>,
    /// The JSON to post, or `None` for a GET request.
    pub body: Option<String>,
    /// The pause before it that the server demands.
    pub pause: Duration,
    /// The number of rows so far, and of all rows if it is known.
    pub progress: (u64, Option<u64>),
}

/// Why a table was not collected.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Failure {
    /// The last request failed, with this HTTP status if there was a response.
    Request(Option<u16>),
    /// The responses are not a whole table, for this reason.
    Content(String),
    /// The first response of a [`Task::Download`] is the file.
    #[doc(hidden)]
    NotNeeded,
}

impl Failure {
    pub(super) fn new(reason: impl Into<String>) -> Self {
        Self::Content(reason.into())
    }
}

impl From<std::io::Error> for Failure {
    fn from(error: std::io::Error) -> Self {
        Self::new(error.to_string())
    }
}

/// A successful response.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PageResponse {
    /// The URL after redirects.
    pub url: String,
    /// The next page, according to the `Link` header.
    pub next: Option<String>,
    /// The number of rows on all pages, according to a header such as `X-Total-Count`.
    pub total: Option<u64>,
    /// The other headers about paging.
    #[doc(hidden)]
    pub headers: PageHeaders,
    /// The body, which is sent to a worker on its own.
    #[serde(skip)]
    pub body: Vec<u8>,
}

impl PageResponse {
    /// Describes a response.
    pub const fn new(url: String, next: Option<String>, body: Vec<u8>) -> Self {
        Self { url, next, total: None, headers: PageHeaders::NONE, body }
    }
}

/// Makes a request.
pub type Server<'a> = &'a mut dyn FnMut(&PageRequest) -> Result<PageResponse, Failure>;

/// Returns `None` if the server lacks a route or a parameter that is not essential.
pub(super) fn optional<T>(response: Result<T, Failure>) -> Result<Option<T>, Failure> {
    match response {
        Err(Failure::Request(Some(400..=406 | 501))) => Ok(None),
        response => response.map(Some),
    }
}

fn parse_url(url: &str) -> Result<url::Url, Failure> {
    url.parse().map_err(|error| Failure::new(format!("the URL is invalid: {error}")))
}

/// Collects a table into `spool`, from which [`Collected::assemble`] makes the file.
pub fn collect(
    task: &Task,
    server: Server<'_>,
    spool: &mut dyn Write,
) -> Result<Collected, Failure> {
    collect_rows(task, false, server, spool)
}

fn collect_rows(
    task: &Task,
    flattens: bool,
    server: Server<'_>,
    spool: &mut dyn Write,
) -> Result<Collected, Failure> {
    match task {
        Task::Flattened(task) => collect_rows(task, true, server, spool),
        Task::Pages(api, url, format) => {
            let options = pager::Options { flattens, may_keep_first: false };
            pager::collect(*api, &parse_url(url)?, server, RowWriter::new(*format, spool), options)
        }
        Task::Download { url, format, converts } => {
            Download { url, format: *format, converts: *converts, flattens }.collect(server, spool)
        }
        Task::PxWeb { urls, requests_max, format } => {
            let (file, rows) = super::pxweb::whole::fetch(urls, *requests_max, server)?;
            let Some(format) = format else {
                spool.write_all(&file)?;
                return Ok(Collected { rows, ..Collected::default() });
            };

            convert_px(&file, rows, RowWriter::new(*format, spool))
        }
    }
}

/// Writes the rows of a PC-Axis file, which must have this many, in another format.
fn convert_px(file: &[u8], rows: u64, mut writer: RowWriter<'_>) -> Result<Collected, Failure> {
    let table = match super::px::read(&String::from_utf8_lossy(file)) {
        Ok(table) if table.rows() as u64 == rows => table,
        _ => return Err(Failure::new("the table can be saved only as a .px file")),
    };

    for row in 0..table.rows() {
        let cells =
            table.columns().iter().map(|column| (column.key(), Cell::Text(column.value(row))));
        writer.row(cells)?;
    }

    let mut declared = table.schema().columns;
    for column in &mut declared {
        // The written file has no units of its own to compare with.
        column.file_unit = None;
    }
    Ok(Collected { declared, ..writer.finish() })
}
