//! The limits and headers of responses with rows.

use std::collections::BTreeSet;
use std::io;
use std::io::Write;

use axum::http::{HeaderMap, HeaderName, HeaderValue};
use dela_core::tables::{Answer, OpenTable};
use dela_protocol::api::PublisherBasis;
use dela_tables::Warning;

use crate::error::ApiError;
use crate::request::table::VERSION;
use crate::url;

/// The maximum number of rows in a JSON response. The other formats have whole results.
const ROWS_MAX: usize = 1_000;

/// The maximum number of cells in a JSON response, where every row repeats the column names.
const CELLS_MAX: usize = 200_000;

/// The header with the total number of matching rows, for which CSV and JSON Lines have no field.
pub(crate) const TOTAL: HeaderName = HeaderName::from_static("x-total-count");

/// The codes of the warnings about a table, for formats that have no place for them.
pub const WARNINGS: HeaderName = HeaderName::from_static("x-table-warnings");

/// The numbers of rows in the basis of a result, for all publishers together.
pub(crate) const BASIS: HeaderName = HeaderName::from_static("x-table-basis");

/// The percent-encoded name of the file that the rows are from.
const FILE: HeaderName = HeaderName::from_static("x-table-file");

/// The hash of its edition. `X-Table-Version` is only for combined tables, because released clients
/// recognise those by it.
const EDITION: HeaderName = HeaderName::from_static("x-table-edition");

/// The percent-encoded address of the multi-file table that the file is a part of.
const PART_OF: HeaderName = HeaderName::from_static("x-table-part-of");

/// Whether the table lacks rows of its sources.
const PARTIAL: HeaderName = HeaderName::from_static("x-table-partial");

/// The longest list in such a header. Reverse proxies allow 4 KiB for all headers.
const LIST_BYTES_MAX: usize = 1_024;

/// The maximum size of a response that is built in memory, the same as for a whole catalogue. A
/// small file can store a value once and use it in many rows.
pub(crate) const ANSWER_BYTES_MAX: usize = 64 * 1024 * 1024;

/// A response buffer that returns an error when it would exceed the size limit.
#[derive(Debug, Default)]
pub struct ResponseBuffer(pub Vec<u8>);

impl Write for ResponseBuffer {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.0.len() + bytes.len() > ANSWER_BYTES_MAX {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        self.0.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Returns the maximum number of rows in a response with this many columns.
pub(crate) fn rows_max(columns: usize) -> usize {
    ROWS_MAX.min(CELLS_MAX / columns.max(1)).max(1)
}

/// Returns the error for a response that is too large. `limit` names the paging parameter.
pub(crate) fn too_long(limit: &str) -> ApiError {
    ApiError::bad_request(
        format!("the response is larger than {} MiB", ANSWER_BYTES_MAX >> 20),
        format!("request fewer rows ({limit}) or columns, or download the file instead"),
    )
}

/// Returns the headers that name the files and the editions of a result, except in combined tables.
pub(crate) fn edition_headers(table: &OpenTable) -> HeaderMap {
    let files_read = match table.sql() {
        Some(sql) => sql.files_and_editions().collect(),
        None => Vec::from_iter(table.file_and_edition()),
    };
    let (files, editions): (Vec<_>, Vec<_>) = files_read
        .into_iter()
        .map(|(file, edition)| (url::segment(file), edition.to_string()))
        .unzip();

    let mut headers = vec![
        (FILE, files.join(", ")),
        (EDITION, editions.join(", ")),
        (PARTIAL, table.is_partial().to_string()),
    ];
    headers.extend(
        table.notices().part_of.iter().map(|table| (PART_OF, url::segment(&table.address))),
    );

    // An empty list is left out, and so is one that is too long for a reverse proxy.
    headers.retain(|(_, list)| (1..=LIST_BYTES_MAX).contains(&list.len()));
    headers.into_iter().filter_map(|(name, value)| Some((name, value.parse().ok()?))).collect()
}

/// Returns the headers with an answer's edition and warnings, for APIs that have no place for them.
pub(crate) fn answer_headers(table: &OpenTable, answer: &Answer) -> HeaderMap {
    let mut headers = edition_headers(table);
    headers.extend(warning_codes(&answer.warnings()).map(|codes| (WARNINGS, codes)));
    headers
}

/// Returns a query string that stays on the rows of `table`, without the parameters in `paging`.
pub(crate) fn pinned_query(table: &OpenTable, query: &str, paging: &[&str]) -> String {
    with_pins(query, &table.pins(), paging)
}

/// Returns a query string that cites the result of `query`, if its table has a citation.
pub(crate) fn cited_query(table: &OpenTable, query: &str) -> Option<String> {
    let pairs: Vec<_> = form_urlencoded::parse(query.as_bytes()).collect();
    let pins = table.citation_parameters(pairs.iter().map(|(name, value)| (&**name, &**value)))?;

    // A version changes with the names of the files, which a citation outlasts.
    let conditions: &[&str] = if table.field(VERSION).is_none() { &[VERSION] } else { &[] };
    Some(with_pins(query, &pins, conditions))
}

fn with_pins(query: &str, pins: &[(String, String)], left_out: &[&str]) -> String {
    let is_replaced =
        |name: &str| left_out.contains(&name) || pins.iter().any(|(pin, _)| pin == name);
    let kept =
        form_urlencoded::parse(query.as_bytes()).filter(|(name, _)| !is_replaced(name.trim()));
    form_urlencoded::Serializer::new(String::new()).extend_pairs(kept).extend_pairs(pins).finish()
}

/// Returns the value of [`BASIS`], as a dictionary of RFC 9651.
pub(crate) fn basis_counts(publishers: &[PublisherBasis]) -> Option<HeaderValue> {
    if publishers.is_empty() {
        return None;
    }
    let counts = PublisherBasis::total(publishers)
        .counts()
        .map(|(name, rows)| format!("{name}={rows}"))
        .collect::<Vec<_>>();
    HeaderValue::from_str(&counts.join(", ")).ok()
}

pub(crate) fn warning_codes(warnings: &[Warning]) -> Option<HeaderValue> {
    // Any agency can sign a warning, so its code is checked.
    let is_code = |code: &&str| {
        (1..=40).contains(&code.len())
            && code.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'-')
    };
    let codes = warnings.iter().map(|warning| warning.code.as_str()).filter(is_code);
    let codes = Vec::from_iter(codes.collect::<BTreeSet<_>>()).join(", ");
    HeaderValue::from_str(&codes).ok().filter(|codes| !codes.is_empty())
}
