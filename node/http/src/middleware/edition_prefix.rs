//! Replaces the prefix of an edition's hash in a dataset's URL by the whole hash.
//!
//! Invariant: handlers see only whole hashes, so the links that they return never become ambiguous.

use axum::RequestExt as _;
use axum::extract::{RawPathParams, Request, State};
use axum::http::Uri;
use axum::middleware::Next;
use axum::response::Response;
use dela_core::query::DatasetName;
use dela_core::tables::TableError;
use dela_protocol::id::FileId;

use crate::app::App;
use crate::error::{ApiError, ApiResult, Kind};
use crate::request::blocking;
use crate::request::table::EDITION;

/// The paths that continue with a dataset's name.
const PATHS: [&str; 2] = ["/api/v1/datasets/", "/dataset/"];

/// The parameters that name an edition.
const PARAMETERS: [&str; 2] = [EDITION, "_since"];

/// The shortest accepted prefix, which is the length that `dela files` shows.
const DIGITS_MIN: usize = 8;

/// Middleware that expands the prefixes in a request that reads a dataset.
pub(crate) async fn expand(
    State(app): State<App>,
    mut request: Request,
    next: Next,
) -> ApiResult<Response> {
    if has_prefix(&request)
        && let Some(dataset) = dataset_of(&mut request).await
    {
        let uri = request.uri().clone();
        *request.uri_mut() = blocking(move || with_whole_hashes(&app, &dataset, &uri)).await?;
    }
    Ok(next.run(request).await)
}

fn has_prefix(request: &Request) -> bool {
    let uri = request.uri();
    request.method().is_safe()
        && PATHS.iter().any(|start| uri.path().starts_with(start))
        && pairs(uri).any(|(name, value)| is_prefix(&name, &value))
}

fn pairs(uri: &Uri) -> form_urlencoded::Parse<'_> {
    form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes())
}

fn is_prefix(name: &str, value: &str) -> bool {
    PARAMETERS.contains(&name)
        && (DIGITS_MIN..FileId::BYTES * 2).contains(&value.len())
        && value.bytes().all(|byte| byte.is_ascii_hexdigit())
}

async fn dataset_of(request: &mut Request) -> Option<DatasetName> {
    let parameters = request.extract_parts::<RawPathParams>().await.ok()?;
    let (_, name) = parameters.iter().next()?;
    name.parse().ok()
}

fn with_whole_hashes(app: &App, dataset: &DatasetName, uri: &Uri) -> ApiResult<Uri> {
    let file = pairs(uri).find(|(name, value)| name == "_file" && !value.is_empty());
    let file = file.map(|(_, value)| value);

    // A parameter is looked up once, however often it is repeated. The handler refuses repetitions.
    let mut unexpanded = PARAMETERS.to_vec();
    let mut query = Vec::new();
    for pair in uri.query().unwrap_or_default().split('&') {
        match form_urlencoded::parse(pair.as_bytes()).next() {
            Some((name, digits)) if is_prefix(&name, &digits) && unexpanded.contains(&&*name) => {
                unexpanded.retain(|parameter| *parameter != name);
                let hash = only_edition(app, dataset, file.as_deref(), &digits)?;
                query.push(format!("{name}={hash}"));
            }
            _ => query.push(pair.to_owned()),
        }
    }

    let too_long = |_| ApiError::bad_request("the URL is too long", "use fewer parameters");
    format!("{}?{}", uri.path(), query.join("&")).parse().map_err(too_long)
}

fn only_edition(
    app: &App,
    dataset: &DatasetName,
    file: Option<&str>,
    digits: &str,
) -> ApiResult<FileId> {
    let mut editions =
        app.index.editions_with_prefix(dataset, file, &digits.to_ascii_lowercase())?;
    let first = editions.pop_first().ok_or(TableError::NoEdition)?;
    if !editions.is_empty() {
        let detail = format!("several editions begin with {digits}");
        return Err(ApiError::new(Kind::Ambiguous, detail, "give more digits of the hash"));
    }
    Ok(first)
}
