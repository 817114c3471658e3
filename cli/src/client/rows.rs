//! Client methods that query a dataset's table or a combined table, as one page or as a stream.

use std::collections::BTreeMap;
use std::io::Read;

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use ureq::http::{HeaderMap, Request, header};

use super::{ApiResult, Client, ClientError, PreparedFirst, from_message};

/// The parameter for the short form of a combined table's sources.
const SHORT: &str = "_short";

/// Makes a request with the parameter for the short form. Nodes up to 0.4.0 refuse that, and are
/// asked again without it.
pub(crate) fn in_short_form<T>(
    query: &[(&str, &str)],
    request: impl Fn(&[(&str, &str)]) -> Result<T, ClientError>,
) -> Result<T, ClientError> {
    let query_for_short_form = [query, &[(SHORT, "true")]].concat();
    match request(&query_for_short_form) {
        Err(error) if from_message::older_node_lacks_parameter(&error, SHORT) => request(query),
        result => result,
    }
}

/// The output format of streamed rows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RowFormat {
    /// Comma-separated values.
    Csv,
    /// One JSON object per line.
    JsonLines,
}

impl RowFormat {
    const fn name(self) -> &'static str {
        match self {
            Self::Csv => "csv",
            Self::JsonLines => "jsonl",
        }
    }
}

/// A table to query.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TableName<'a> {
    /// A table of the dataset with this id.
    Dataset(&'a str),
    /// The combined table of the specification with this id or IRI.
    Combined(&'a str),
}

impl<'a> TableName<'a> {
    const fn segments(self) -> [&'a str; 3] {
        match self {
            Self::Dataset(id) => ["datasets", id, "rows"],
            Self::Combined(id) => ["specifications", id, "rows"],
        }
    }
}

/// A page of rows.
#[derive(Debug, Serialize, Deserialize)]
pub struct RowPage {
    /// The total number of rows that match the query.
    pub total: u64,
    /// The columns, in order.
    pub columns: Vec<RowColumn>,
    /// The rows. Each maps column names to values, as they were written.
    pub rows: Vec<BTreeMap<String, Box<RawValue>>>,
}

/// A column of a table.
#[derive(Debug, Serialize, Deserialize)]
pub struct RowColumn {
    /// The column's name.
    pub name: String,
    /// The type of its values, such as `text` or `number`.
    pub kind: String,
}

/// A streaming download of rows.
pub struct RowStream {
    /// The response body.
    pub body: Box<dyn Read>,
    /// The total number of rows that match the query.
    pub total: Option<u64>,
    /// The offset of the next page, if there is one.
    pub next: Option<u64>,
}

/// A stream of rows, with the facts that [`RowStream`] has no fields for.
#[derive(Debug)]
pub(crate) struct RowDownload {
    pub(crate) stream: RowStream,
    /// Whether there are warnings about the table or the result.
    pub(crate) has_warnings: bool,
    /// The version of a combined table.
    pub(crate) version: Option<String>,
    /// Whether a combined table lacks shared rows.
    pub(crate) is_partial: bool,
    /// The length of the body, if the node states it.
    pub(crate) bytes: Option<u64>,
}

impl core::fmt::Debug for RowStream {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.debug_struct("RowStream").field("total", &self.total).finish_non_exhaustive()
    }
}

impl Client {
    /// `GET /api/v1/datasets/{id}/rows`: returns a page of rows.
    pub fn rows(&self, dataset: &str, question: &[(&str, &str)]) -> ApiResult<RowPage> {
        self.row_page(TableName::Dataset(dataset), question)
    }

    /// Like [`Self::rows`], also for `GET /api/v1/specifications/{id}/rows`.
    pub(crate) fn row_page(
        &self,
        table: TableName<'_>,
        question: &[(&str, &str)],
    ) -> ApiResult<RowPage> {
        self.get(&table.segments(), question)
    }

    /// `GET /api/v1/datasets/{id}/rows`: streams rows without decoding them.
    pub fn row_stream(
        &self,
        dataset: &str,
        question: &[(&str, &str)],
        format: RowFormat,
    ) -> Result<RowStream, ClientError> {
        Ok(self.row_download(TableName::Dataset(dataset), question, format.name())?.stream)
    }

    /// Like [`Self::row_stream`], for any value of `_format`.
    pub(crate) fn row_download(
        &self,
        table: TableName<'_>,
        question: &[(&str, &str)],
        format: &str,
    ) -> Result<RowDownload, ClientError> {
        let query = [question, &[("_format", format)]].concat();
        let mut request = Request::get(self.api_url(&table.segments(), &query));
        if matches!(format, "parquet" | "xlsx") {
            // The node writes the whole file before it responds, which needs a longer timeout.
            request = request.extension(PreparedFirst);
        }
        let response = self.download(request, None)?;

        let headers = response.headers();
        let total = header_text(headers, "x-total-count").and_then(|total| total.parse().ok());
        let next = header_text(headers, header::LINK.as_str()).and_then(next_offset);
        let has_warnings = headers.contains_key("x-table-warnings");
        let version = header_text(headers, "x-table-version").map(str::to_owned);
        let is_partial = header_text(headers, "x-table-partial") == Some("true");
        let bytes = response.body().content_length();
        let stream = RowStream { body: self.body_reader(response), total, next };
        Ok(RowDownload { stream, has_warnings, version, is_partial, bytes })
    }
}

fn header_text<'h>(headers: &'h HeaderMap, name: &str) -> Option<&'h str> {
    headers.get(name)?.to_str().ok()
}

/// Returns the offset in the URL of the next page.
fn next_offset(link: &str) -> Option<u64> {
    let (_, rest) = link.rsplit_once("_after=")?;
    rest.split(|c: char| !c.is_ascii_digit()).next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_next_offset_is_parsed_from_the_link_header() {
        let link =
            "<http://127.0.0.1:4800/api/v1/datasets/3f/rows?_after=1&_after=2>; rel=\"next\"";
        assert_eq!(next_offset(link), Some(2));
        assert_eq!(next_offset("<http://a.example>; rel=\"next\""), None);
    }

    fn refusal(detail: &str) -> ClientError {
        let problem = serde_json::json!({
            "type": "/problems/bad-request", "title": "Bad request", "status": 400, "detail": detail
        });
        ClientError::Refused { problem: serde_json::from_value(problem).unwrap(), token_from: None }
    }

    /// Queries a node that refuses the short form with this message. Returns the number of parameters
    /// in the request that succeeds.
    fn query_node_that_refuses_with(message: &str) -> Result<usize, ClientError> {
        in_short_form(&[("_limit", "1")], |query| match query {
            [_, (SHORT, "true")] => Err(refusal(message)),
            _ => Ok(query.len()),
        })
    }

    #[test]
    fn only_a_node_that_refuses_the_short_form_is_asked_again() {
        let about_short_form = query_node_that_refuses_with("the table has no column “_short”");
        let about_other_column = query_node_that_refuses_with("the table has no column “belop”");

        assert_eq!(about_short_form.unwrap(), 1, "the retry has only `_limit`");
        assert!(about_other_column.is_err());
    }
}
