//! Redirects the URLs of a dataset or a specification that was handed over to those of its successor.
//!
//! Invariant: the API's description of the old entry stays gone, so a mirror never stores the new
//! entry under the old id.

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::http::header::LOCATION;
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};

use crate::app::App;
use crate::request::blocking;

/// The paths that continue with a dataset's id, each with the start of what must follow it.
const PATHS: [(&str, &str); 6] = [
    ("/dataset/", ""),
    ("/api/v1/datasets/", "/rows"),
    ("/api/v1/datasets/", "/schema"),
    ("/rowstore/dataset/", ""),
    ("/datastore/dump/", ""),
    ("/feeds/editions/", ""),
];

/// Splits a path and query around the dataset's id.
fn split_around_id(url: &str) -> Option<[&str; 3]> {
    PATHS.into_iter().find_map(|(before, required)| {
        let rest = url.strip_prefix(before)?;
        let (id, after) = rest.split_at(rest.find(['/', '.', '?']).unwrap_or(rest.len()));
        after.starts_with(required).then_some([before, id, after])
    })
}

/// Returns the new URL of a specification's page, if another has taken its place. The API answers for
/// the successor instead, because released clients follow no redirects.
async fn moved_specification(app: &App, url: &str) -> Option<String> {
    let rest = url.strip_prefix("/specification/")?;
    let (name, suffix) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
    if !name.bytes().all(|byte| byte.is_ascii_hexdigit()) {
        return None;
    }
    // The page itself reports a failure.
    let id = app.specification(name).await.ok()?.id.to_string();
    // The id of a moved specification resolves to its successor, which has another id.
    let has_moved = !id.starts_with(&name.to_ascii_lowercase());
    has_moved.then(|| format!("/specification/{id}{suffix}"))
}

/// Middleware that replaces "not found" and "gone" by a redirect, if the dataset has moved.
pub(crate) async fn redirect(State(app): State<App>, request: Request, next: Next) -> Response {
    let url =
        if request.method().is_safe() { request.uri().path_and_query().cloned() } else { None };
    let url_text = url.as_ref().map_or("", |url| url.as_str());
    // A moved specification still resolves by its old id, so it is redirected before the handler
    // runs.
    if let Some(moved) = moved_specification(&app, url_text).await {
        return (StatusCode::MOVED_PERMANENTLY, [(LOCATION, moved)]).into_response();
    }

    let response = next.run(request).await;
    if !matches!(response.status(), StatusCode::NOT_FOUND | StatusCode::GONE) {
        return response;
    }
    let Some([before, id, after]) = url.as_ref().and_then(|url| split_around_id(url.as_str()))
    else {
        return response;
    };
    let Ok(name) = id.parse() else { return response };
    match blocking(move || app.index.moved_to(&name)).await {
        Ok(Some(new)) => {
            let headers = [(LOCATION, format!("{before}{new}{after}"))];
            (StatusCode::MOVED_PERMANENTLY, headers).into_response()
        }
        Ok(None) => response,
        Err(error) => error.into_response(),
    }
}
