//! RowStore's `/export`: all rows of a table, as JSON or CSV.
//!
//! Invariant: an export is complete or fails visibly, whatever its size.

use axum::http::header::{ACCEPT, CONTENT_DISPOSITION, CONTENT_TYPE, VARY};
use axum::http::{HeaderMap, Version};
use axum::response::{IntoResponse as _, Response};
use dela_core::tables::{Answer, Conditions, OpenTable};
use dela_tables::{Query, Request, csv_field};

use super::{column_names, json_objects};
use crate::app::App;
use crate::compat::delimited::write_line;
use crate::compat::export::{Export, Layout};
use crate::error::{ApiError, ApiResult};
use crate::request::blocking_query;
use crate::response::attachment::attachment_disposition;
use crate::response::csv;
use crate::tables::response::answer_headers;

const HINT_DOWNLOAD: &str = "download the file from the dataset's page instead";

/// Serves an export.
pub(super) async fn export(
    app: &App,
    id: &str,
    table: OpenTable,
    conditions: Conditions,
    headers: &HeaderMap,
    version: Version,
) -> ApiResult<Response> {
    if !table.outline().is_whole() {
        let detail = "the file is too large or too irregular to be read in full";
        return Err(ApiError::bad_request(detail, HINT_DOWNLOAD));
    }
    let accept = headers.get(ACCEPT).and_then(|accept| accept.to_str().ok()).unwrap_or_default();
    let is_csv = preference(accept, "text", "csv") > preference(accept, "application", "json");
    let layout = export_layout(&table, is_csv)?;
    let all_rows = Request::from(Query { limit: usize::MAX, ..Query::default() });
    let source = table.clone();
    let answer = blocking_query(move || source.answer(&all_rows, &conditions)).await?;
    let warnings = answer_headers(&table, &answer);
    let Answer { cursor, reader, .. } = answer;
    let body = Export::new(cursor, layout).respond(app, reader, version).await?;

    let (media_type, extension) =
        if is_csv { (csv::MEDIA_TYPE, "csv") } else { ("application/json", "json") };
    let headers = [
        (CONTENT_TYPE, media_type.to_owned()),
        (CONTENT_DISPOSITION, attachment_disposition(&format!("{id}.{extension}"))),
        (VARY, "accept".to_owned()),
    ];
    Ok((headers, warnings, body).into_response())
}

/// Returns the quality that an `Accept` header gives a media type, and how specific the range is
/// that gives it.
fn preference(accept: &str, kind: &str, subtype: &str) -> (f32, usize) {
    // The ranges are in order of specificity, and the most specific one in the header decides.
    let ranges = ["*/*".to_owned(), format!("{kind}/*"), format!("{kind}/{subtype}")];
    let matching = accept.split(',').filter_map(|entry| {
        let mut parts = entry.split(';').map(str::trim);
        let range = parts.next()?;
        let specificity = ranges.iter().position(|known| known.eq_ignore_ascii_case(range))?;
        let quality = parts.find_map(|part| part.strip_prefix("q=")?.parse::<f32>().ok());
        Some((quality.unwrap_or(1.0), specificity))
    });

    // A quality of 0 means that the type is not acceptable.
    let best = matching.max_by_key(|(_, specificity)| *specificity);
    best.filter(|(quality, _)| *quality > 0.0).unwrap_or_default()
}

fn export_layout(table: &OpenTable, is_csv: bool) -> ApiResult<Layout> {
    let column_names = column_names(table.outline());
    if !is_csv {
        return Ok(json_objects(&column_names));
    }

    let mut opening = Vec::new();
    let header = write_line(column_names.iter(), ',', csv_field, &mut opening);
    header.map_err(|error| ApiError::internal(&error))?;
    let lines =
        Layout::lines(|batch, row, out| write_line(batch.table().row(row), ',', csv_field, out));
    Ok(Layout { opening, ..lines })
}
