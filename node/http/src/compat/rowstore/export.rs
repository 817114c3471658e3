//! RowStore's `/export`: all rows of a table, as JSON or CSV.
//!
//! Invariant: an export is complete or an error. It has the size limit of every table query.

use std::sync::Arc;

use axum::http::HeaderMap;
use axum::http::header::{ACCEPT, CONTENT_DISPOSITION, CONTENT_TYPE, VARY};
use axum::response::{IntoResponse as _, Response};
use dela_tables::{Query, Table};

use super::{Asking, names, write_rows};
use crate::api::files::saved_as;
use crate::api::rows::{Answer, refused, too_long};
use crate::compat::delimited::{quoted, write_line};
use crate::error::{ApiError, Kind};
use crate::request::blocking_large;
use crate::response::csv;

const HINT_DOWNLOAD: &str = "download the file from the dataset's page instead";

/// Serves an export.
pub(super) async fn export(
    id: String,
    table: Arc<Table>,
    asking: &Asking,
    headers: &HeaderMap,
) -> Result<Response, ApiError> {
    if *asking != (Asking { file: asking.file.clone(), ..Asking::default() }) {
        let detail = "an export has all rows, and takes no parameter other than _file";
        let hint = "to filter, sort or page, replace /export with /json";
        return Err(ApiError::new(Kind::BadRequest, detail, hint));
    }
    if !table.is_whole() {
        let detail = "the file is too large or too irregular to be read in full";
        return Err(ApiError::new(Kind::BadRequest, detail, HINT_DOWNLOAD));
    }
    let accept = headers.get(ACCEPT).and_then(|accept| accept.to_str().ok()).unwrap_or_default();
    let is_csv = preference(accept, "text", "csv") > preference(accept, "application", "json");
    let body = blocking_large(move || write(&table, is_csv)).await?;
    let (media_type, extension) =
        if is_csv { (csv::MEDIA_TYPE, "csv") } else { ("application/json", "json") };
    let headers = [
        (CONTENT_TYPE, media_type.to_owned()),
        (CONTENT_DISPOSITION, saved_as(&format!("{id}.{extension}"))),
        (VARY, "accept".to_owned()),
    ];
    Ok((headers, body).into_response())
}

/// Returns the quality that an `Accept` header gives a media type, and how specific the range is
/// that gives it.
fn preference(accept: &str, kind: &str, subtype: &str) -> (f32, usize) {
    let ranges = ["*/*".to_owned(), format!("{kind}/*"), format!("{kind}/{subtype}")];
    let matching = accept.split(',').filter_map(|entry| {
        let mut parts = entry.split(';').map(str::trim);
        let range = parts.next()?;
        let specificity = ranges.iter().position(|one| one.eq_ignore_ascii_case(range))?;
        let quality = parts.find_map(|part| part.strip_prefix("q=")?.parse::<f32>().ok());
        Some((quality.unwrap_or(1.0), specificity))
    });
    let best = matching.max_by_key(|(_, specificity)| *specificity);
    best.filter(|(quality, _)| *quality > 0.0).unwrap_or_default()
}

fn write(table: &Table, is_csv: bool) -> Result<Vec<u8>, ApiError> {
    let all = Query { limit: usize::MAX, ..Query::default() };
    let page = table.query(&all).map_err(|error| refused(&error.0))?;
    let (names, mut body) = (names(table), Answer::default());
    let written = if is_csv {
        write_line(names.iter(), ',', quoted, &mut body)
            .and_then(|()| page.rows().try_for_each(|row| write_line(row, ',', quoted, &mut body)))
    } else {
        write_rows(&page, &names, &mut body)
    };
    let too_long =
        |_| ApiError::new(Kind::BadRequest, too_long("_limit").problem.detail, HINT_DOWNLOAD);
    written.map_err(too_long)?;
    Ok(body.0)
}
