//! Responds to a query of any table: a dataset's, a combined one or the result of SQL.
//!
//! Invariant: the URL of a next page stays on the same rows, or gets status 410.

use std::sync::Arc;

use axum::http::header::{ACCEPT, CONTENT_TYPE, ETAG, IF_NONE_MATCH, LINK, RANGE};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode};
use axum::response::{IntoResponse as _, Response};
use dela_catalogue::language::Language;
use dela_core::tables::{Answer, Conditions, OpenTable};
use dela_tables::Request;

use super::download::{Download, Format};
use super::options::{PARQUET, RowOptions};
use super::{export_file, page};
use crate::app::App;
use crate::error::{ApiError, ApiResult, Kind};
use crate::middleware::compression::Compressible;
use crate::public_url::PublicAddress;
use crate::request::table::{EDITION, TableRequest};
use crate::request::{accepted_language, blocking_query};
use crate::response::conditional::{Version, check_file_conditions};
use crate::response::openapi::BYTES;
use crate::response::set_header;
use crate::tables::combined_path;
use crate::tables::response::{
    BASIS, TOTAL, WARNINGS, basis_counts, cited_query, edition_headers, pinned_query, rows_max,
    warning_codes,
};

/// Responds with a download, or else with a page of JSON.
pub(crate) async fn respond(
    app: App,
    table: OpenTable,
    question: TableRequest,
    options: RowOptions,
    here: &PublicAddress,
    parts: Parts,
) -> ApiResult<Response> {
    let answered = answer(app, table.clone(), question.clone(), options, here, parts).await;
    answered.map_err(|error| question.misspelt_option(&table, &error).unwrap_or(error))
}

async fn answer(
    app: App,
    table: OpenTable,
    mut question: TableRequest,
    options: RowOptions,
    here: &PublicAddress,
    mut parts: Parts,
) -> ApiResult<Response> {
    let conditions = question.take_conditions(Some(&table))?;
    if conditions.is_strict && parts.headers.get(IF_NONE_MATCH).is_some_and(|tags| tags == "*") {
        // Only the tag of an earlier result shows that the request has no doubt.
        parts.headers.remove(IF_NONE_MATCH);
    }

    // A client that has the result gets status 304 without an answer.
    table.require(&conditions)?;
    let mut request = question.request(&table)?;
    request.warnings = question.ignored();
    let has_limit = question.non_empty_pairs().any(|(name, _)| matches!(name, "_limit" | "_size"));
    if options.format.is_none() && table.sql().is_none() {
        request.query.limit = request.query.limit.min(rows_max(width(&table, &request)));
    } else if !has_limit {
        request.query.limit = usize::MAX;
    }

    let headers = edition_headers(&table);
    let wants_bytes = parts.headers.get(ACCEPT).is_some_and(|accepted| accepted == BYTES);
    let is_compressible = options.format.is_none_or(Format::is_text) && !is_for_ranges(&parts);
    let paging = Paging::new(&table, here, &parts);

    let mut response = match options.format {
        None => {
            respond_with_page(&app, table, (request, conditions), options, paging, parts).await?
        }
        Some(format) => {
            let is_whole = request.warnings.is_empty()
                && question.non_empty_pairs().all(|(name, _)| name == EDITION);
            let language = accepted_language(&parts.headers).unwrap_or(Language::English);
            let download = blocking_query(move || {
                let parameters = question.non_empty_pairs().filter(|(name, _)| *name != EDITION);
                let answer = table.answer(&request, &conditions)?;
                let summary = Summary::of(&answer);
                let Answer { basis, reader, .. } = answer;
                let source = app.tables.provenance(&table, basis, parameters)?;
                Ok::<_, ApiError>(Download {
                    app,
                    table,
                    reader,
                    summary,
                    format,
                    source,
                    language,
                })
            });
            respond_with_download(Arc::new(download.await?), is_whole, paging, parts).await?
        }
    };

    response.headers_mut().extend(headers);
    if wants_bytes && options.format.is_some_and(|format| !format.is_text()) {
        set_header(&mut response, CONTENT_TYPE, BYTES);
    }
    if is_compressible {
        response.extensions_mut().insert(Compressible);
    }
    Ok(response)
}

async fn respond_with_page(
    app: &App,
    table: OpenTable,
    (request, conditions): (Request, Conditions),
    options: RowOptions,
    paging: Paging,
    parts: Parts,
) -> ApiResult<Response> {
    let tag = entity_tag(&table, &parts, "");
    let grouped_tag = if request.is_grouped() { tag.as_ref() } else { None };
    let cache_key =
        grouped_tag.map(|tag| Version::of("groups").with(tag).with(paging.url(0)).entity_tag());
    let citation_query = cited_query(&table, parts.uri.query().unwrap_or_default());
    let citation_path = citation_query.map(|query| format!("{}?{query}", parts.uri.path()));

    let page = blocking_query(move || {
        let answer = table.answer(&request, &conditions)?;
        let summary = Summary::of(&answer);
        // A body with the rows of several datasets is the same on every node, so it has no absolute URL.
        let is_absolute = table.dataset().is_some();
        let link = if is_absolute { Paging::url } else { Paging::path };
        let next = summary.next_after.map(|after| link(&paging, after));
        let citation =
            citation_path.map(|path| if is_absolute { paging.here.of(&path) } else { path });
        let links = page::Links { next: next.as_deref(), citation: citation.as_deref() };
        let body = page::body(&table, &request, answer, links, options)?;
        let response = ([(CONTENT_TYPE, "application/json")], body).into_response();
        Ok::<_, ApiError>(summary.add_to(response, &paging))
    });

    let page = async {
        let Some(key) = cache_key else { return page.await };
        let compute = Box::pin(async { page.await.into_response() });
        Ok(app.results.respond(key, &HeaderMap::new(), compute).await)
    };
    unless_current(tag, &parts, Box::pin(page)).await
}

async fn respond_with_download(
    download: Arc<Download>,
    is_whole: bool,
    paging: Paging,
    parts: Parts,
) -> ApiResult<Response> {
    let summary = download.summary.clone();
    if is_whole && download.format == PARQUET {
        return Ok(summary.add_to(export_file::parquet(download, parts).await?, &paging));
    }

    let metadata = serde_json::json!([download.source.metadata(), download.language.tag()]);
    let tag = entity_tag(&download.table, &parts, &metadata.to_string());
    let is_text_file = parts.uri.path().contains("/rows.") && download.format.is_text();
    if is_text_file
        && is_for_ranges(&parts)
        && let Some(tag) = &tag
        && let Some(response) = export_file::text(Arc::clone(&download), tag, &parts).await?
    {
        return Ok(summary.add_to(response, &paging));
    }

    let response = async { Ok(summary.add_to(download.respond(&parts).await?, &paging)) };
    unless_current(tag, &parts, Box::pin(response)).await
}

/// Returns whether a request is for a range, or for the length that a client needs first.
fn is_for_ranges(parts: &Parts) -> bool {
    parts.method == Method::HEAD || parts.headers.contains_key(RANGE)
}

/// Returns the entity tag of a result. SQL has none, because its result may depend on the time.
fn entity_tag(table: &OpenTable, parts: &Parts, metadata: &str) -> Option<String> {
    let version = Version::of("rows").with(parts.uri.to_string()).with(metadata);
    Some(version.with(table.fingerprint()?.as_bytes()).entity_tag())
}

/// Responds with status 304 if the client has the result with this tag, without running the query.
async fn unless_current(
    tag: Option<String>,
    parts: &Parts,
    result: impl Future<Output = ApiResult<Response>>,
) -> ApiResult<Response> {
    let Some(tag) = tag else { return result.await };
    let changed = || ApiError::new(Kind::Precondition, "the result has changed", "omit If-Match");
    let mut response = if check_file_conditions(&mut parts.headers.clone(), &tag, changed)? {
        StatusCode::NOT_MODIFIED.into_response()
    } else {
        result.await?
    };
    if !matches!(response.status().as_u16(), 200..400) {
        return Ok(response);
    }
    // The tag is weak, because the same rows may be sent with or without compression.
    set_header(&mut response, ETAG, &format!("W/{tag}"));
    Ok(response)
}

/// Returns the number of columns in the result of a request.
fn width(table: &OpenTable, request: &Request) -> usize {
    match request.query.columns.len() {
        0 if request.is_grouped() => request.groups.len() + request.aggregates.len(),
        0 => table.fields().len(),
        selected => selected,
    }
}

/// Builds the URLs of the further pages of a result.
#[derive(Debug)]
struct Paging {
    here: PublicAddress,
    /// The path and the query, without an offset.
    start: String,
}

impl Paging {
    fn new(table: &OpenTable, here: &PublicAddress, parts: &Parts) -> Self {
        let requested = parts.uri.path();
        let path = match table.combined() {
            Some(combined) => {
                combined_path(combined, requested.rsplit('/').next().unwrap_or("rows"))
            }
            None => requested.to_owned(),
        };
        let query = pinned_query(table, parts.uri.query().unwrap_or_default(), &["_after"]);
        let start = format!("{path}?{query}");
        Self { here: here.clone(), start }
    }

    fn path(&self, after: usize) -> String {
        format!("{}&_after={after}", self.start)
    }

    fn url(&self, after: usize) -> String {
        self.here.of(&self.path(after))
    }
}

/// The facts about a result that every format has in its headers.
#[derive(Debug, Clone)]
pub(super) struct Summary {
    total: usize,
    /// The number of cells in the response.
    pub(super) cells: usize,
    next_after: Option<usize>,
    warning_codes: Option<HeaderValue>,
    basis: Option<HeaderValue>,
}

impl Summary {
    fn of(answer: &Answer) -> Self {
        let cursor = &answer.cursor;
        Self {
            total: cursor.total(),
            cells: cursor.remaining().saturating_mul(cursor.fields().len()),
            // A page without rows would link to itself.
            next_after: if cursor.remaining() > 0 { cursor.next_after() } else { None },
            warning_codes: warning_codes(&answer.warnings()),
            basis: basis_counts(&answer.basis.publishers),
        }
    }

    fn add_to(self, mut response: Response, paging: &Paging) -> Response {
        let headers = response.headers_mut();
        headers.insert(TOTAL, self.total.into());
        if let Some(codes) = self.warning_codes {
            headers.insert(WARNINGS, codes);
        }
        if let Some(counts) = self.basis {
            headers.insert(BASIS, counts);
        }
        if let Some(after) = self.next_after
            && let Ok(link) =
                HeaderValue::from_str(&format!("<{}>; rel=\"next\"", paging.url(after)))
        {
            headers.insert(LINK, link);
        }
        response
    }
}
