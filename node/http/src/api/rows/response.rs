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
    table_request: TableRequest,
    options: RowOptions,
    base_url: &PublicAddress,
    parts: Parts,
) -> ApiResult<Response> {
    let answered =
        run_and_respond(app, table.clone(), table_request.clone(), options, base_url, parts).await;
    answered.map_err(|error| table_request.misspelt_option(&table, &error).unwrap_or(error))
}

async fn run_and_respond(
    app: App,
    table: OpenTable,
    mut table_request: TableRequest,
    options: RowOptions,
    base_url: &PublicAddress,
    mut parts: Parts,
) -> ApiResult<Response> {
    let conditions = table_request.take_conditions(Some(&table))?;
    if conditions.is_strict && parts.headers.get(IF_NONE_MATCH).is_some_and(|tags| tags == "*") {
        // Only the tag of an earlier result shows that the request has no doubt.
        parts.headers.remove(IF_NONE_MATCH);
    }
    // The conditions are checked here, because status 304 is sent without running the query.
    table.require(&conditions)?;
    let request = limited_request(&table, &table_request, options)?;

    let edition_headers = edition_headers(&table);
    let wants_bytes = parts.headers.get(ACCEPT).is_some_and(|accepted| accepted == BYTES);
    let is_text = options.format.is_none_or(Format::is_text);
    let is_compressible = is_text && !is_for_ranges(&parts);
    let paging = Paging::new(&table, base_url, &parts);
    let query = TableQuery { table, request, conditions };

    let mut response = match options.format {
        None => respond_with_page(&app, query, options, paging, parts).await?,
        Some(format) => {
            let is_whole_table = table_request.non_empty_pairs().all(|(name, _)| name == EDITION);
            let language = accepted_language(&parts.headers).unwrap_or(Language::English);
            let prepare = move || prepare_download(app, query, &table_request, format, language);
            let download = Arc::new(blocking_query(prepare).await?);
            respond_with_download(download, is_whole_table, paging, parts).await?
        }
    };

    response.headers_mut().extend(edition_headers);
    if wants_bytes && !is_text {
        set_header(&mut response, CONTENT_TYPE, BYTES);
    }
    if is_compressible {
        response.extensions_mut().insert(Compressible);
    }
    Ok(response)
}

/// A parsed query with its table.
struct TableQuery {
    table: OpenTable,
    request: Request,
    conditions: Conditions,
}

/// Parses a query, and gives it the row limit of its format.
fn limited_request(
    table: &OpenTable,
    table_request: &TableRequest,
    options: RowOptions,
) -> ApiResult<Request> {
    let mut request = table_request.request(table)?;
    table_request.refuse_unusable()?;

    // Downloads and the results of SQL have all rows by default.
    let is_paged = options.format.is_none() && table.sql().is_none();
    let has_limit =
        table_request.non_empty_pairs().any(|(name, _)| matches!(name, "_limit" | "_size"));
    if is_paged {
        let page_rows_max = rows_max(result_column_count(table, &request));
        request.query.limit = request.query.limit.min(page_rows_max);
    } else if !has_limit {
        request.query.limit = usize::MAX;
    }
    Ok(request)
}

/// Runs the query of a download, and looks up the sources of its rows. It blocks.
fn prepare_download(
    app: App,
    TableQuery { table, request, conditions }: TableQuery,
    table_request: &TableRequest,
    format: Format,
    language: Language,
) -> ApiResult<Download> {
    let answer = table.answer(&request, &conditions)?;
    let summary = Summary::of(&answer);
    let Answer { basis, reader, .. } = answer;

    let parameters = table_request.non_empty_pairs().filter(|(name, _)| *name != EDITION);
    let source = app.tables.provenance(&table, basis, parameters)?;
    Ok(Download { app, table, reader, summary, format, source, language })
}

async fn respond_with_page(
    app: &App,
    query: TableQuery,
    options: RowOptions,
    paging: Paging,
    parts: Parts,
) -> ApiResult<Response> {
    let tag = entity_tag(&query.table, &parts, "");
    // Only grouped results are cached.
    let cache_key = match &tag {
        Some(tag) if query.request.is_grouped() => {
            Some(Version::of("groups").with(tag).with(paging.url(0)).entity_tag())
        }
        _ => None,
    };
    let citation_query = cited_query(&query.table, parts.uri.query().unwrap_or_default());
    let citation_path = citation_query.map(|query| format!("{}?{query}", parts.uri.path()));

    let page = blocking_query(move || render_page(&query, options, &paging, citation_path));
    let cached_page = async {
        let Some(key) = cache_key else { return page.await };
        let compute = Box::pin(async { page.await.into_response() });
        Ok(app.results.respond(key, &HeaderMap::new(), compute).await)
    };
    unless_not_modified(tag, &parts, Box::pin(cached_page)).await
}

/// Runs a query, and returns its page of JSON. It blocks.
fn render_page(
    TableQuery { table, request, conditions }: &TableQuery,
    options: RowOptions,
    paging: &Paging,
    citation_path: Option<String>,
) -> ApiResult<Response> {
    let answer = table.answer(request, conditions)?;
    let summary = Summary::of(&answer);

    // A body with the rows of several datasets is the same on every node, so it has no absolute URL.
    let has_absolute_urls = table.dataset().is_some();
    let to_link = |path: String| if has_absolute_urls { paging.base_url.of(&path) } else { path };
    let next = summary.next_after.map(|after| to_link(paging.path(after)));
    let citation = citation_path.map(to_link);
    let links = page::Links { next: next.as_deref(), citation: citation.as_deref() };

    let body = page::body(table, request, answer, links, options)?;
    let response = ([(CONTENT_TYPE, "application/json")], body).into_response();
    Ok(summary.add_to(response, paging))
}

async fn respond_with_download(
    download: Arc<Download>,
    is_whole_table: bool,
    paging: Paging,
    parts: Parts,
) -> ApiResult<Response> {
    let summary = download.summary.clone();
    if is_whole_table && download.format == PARQUET {
        return Ok(
            summary.add_to(export_file::respond_with_parquet(download, parts).await?, &paging)
        );
    }

    let metadata = serde_json::json!([download.source.metadata(), download.language.tag()]);
    let tag = entity_tag(&download.table, &parts, &metadata.to_string());

    // GDAL reads a URL such as `rows.geojson` in ranges, which need a stored file.
    let is_text_file = parts.uri.path().contains("/rows.") && download.format.is_text();
    let wants_text_range = is_text_file && is_for_ranges(&parts);
    if wants_text_range
        && let Some(tag) = &tag
        && let Some(response) =
            export_file::respond_with_text_range(Arc::clone(&download), tag, &parts).await?
    {
        return Ok(summary.add_to(response, &paging));
    }

    let response = async { Ok(summary.add_to(download.respond(&parts).await?, &paging)) };
    unless_not_modified(tag, &parts, Box::pin(response)).await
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
async fn unless_not_modified(
    tag: Option<String>,
    parts: &Parts,
    result: impl Future<Output = ApiResult<Response>>,
) -> ApiResult<Response> {
    let Some(tag) = tag else { return result.await };
    let changed_error =
        || ApiError::new(Kind::Precondition, "the result has changed", "omit If-Match");
    let client_is_current = check_file_conditions(&mut parts.headers.clone(), &tag, changed_error)?;
    let mut response =
        if client_is_current { StatusCode::NOT_MODIFIED.into_response() } else { result.await? };

    let is_success_or_redirect = matches!(response.status().as_u16(), 200..400);
    if !is_success_or_redirect {
        return Ok(response);
    }
    // The tag is weak, because the same rows may be sent with or without compression.
    set_header(&mut response, ETAG, &format!("W/{tag}"));
    Ok(response)
}

/// Returns the number of columns in the result of a request.
fn result_column_count(table: &OpenTable, request: &Request) -> usize {
    match request.query.columns.len() {
        0 if request.is_grouped() => request.groups.len() + request.aggregates.len(),
        0 => table.fields().len(),
        selected => selected,
    }
}

/// Builds the URLs of the further pages of a result.
#[derive(Debug)]
struct Paging {
    base_url: PublicAddress,
    /// The path and the query, without an offset.
    start: String,
}

impl Paging {
    fn new(table: &OpenTable, base_url: &PublicAddress, parts: &Parts) -> Self {
        let requested = parts.uri.path();
        let path = match table.combined() {
            Some(combined) => {
                let endpoint = requested.rsplit('/').next().unwrap_or("rows");
                combined_path(combined, endpoint)
            }
            None => requested.to_owned(),
        };
        let query = pinned_query(table, parts.uri.query().unwrap_or_default(), &["_after"]);
        let start = format!("{path}?{query}");
        Self { base_url: base_url.clone(), start }
    }

    fn path(&self, after: usize) -> String {
        format!("{}&_after={after}", self.start)
    }

    fn url(&self, after: usize) -> String {
        self.base_url.of(&self.path(after))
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
