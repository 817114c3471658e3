//! CORS: scripts on other sites may read all public data.
//!
//! A browser sends a preflight request before a script's request that goes beyond a plain link,
//! such as a conditional request, a range request or one with a content type. Preflights are
//! handled here, in the same way for all paths and before any other processing.
//!
//! Invariants:
//! - A script on any site can read anything that is public, in every way that the path supports.
//! - No response allows a method that changes data. A cross-site write that needs no preflight is
//!   rejected by [`limit_per_client`](super::request_context::limit_per_client).

use axum::extract::Request;
use axum::http::header::{
    ACCESS_CONTROL_ALLOW_HEADERS, ACCESS_CONTROL_ALLOW_METHODS, ACCESS_CONTROL_ALLOW_ORIGIN,
    ACCESS_CONTROL_EXPOSE_HEADERS, ACCESS_CONTROL_MAX_AGE, ACCESS_CONTROL_REQUEST_METHOD,
};
use axum::http::{HeaderValue, Method, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};

use crate::error::is_html;
use crate::paths;

/// The cross-origin policy of a path.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum CorsPolicy {
    /// Allows GET and HEAD.
    Plain,
    /// Also allows POST and an API key header, which CKAN clients use.
    Post,
    /// Allows no cross-origin access. The path is for signed-in users or local clients.
    SameOriginOnly,
}

impl CorsPolicy {
    fn of(path: &str) -> Self {
        if paths::only_reads(path) {
            Self::Post
        } else if paths::is_admin_path(path) || matches!(path, "/api/v1/token-file" | "/metrics") {
            Self::SameOriginOnly
        } else {
            Self::Plain
        }
    }

    fn allows(self, method: &Method) -> bool {
        match self {
            Self::Plain => [Method::GET, Method::HEAD].contains(method),
            Self::Post => [Method::GET, Method::HEAD, Method::POST].contains(method),
            Self::SameOriginOnly => false,
        }
    }
}

/// Middleware that responds to preflight requests, and adds CORS headers to public data.
pub(crate) async fn allow_public_reads(request: Request, next: Next) -> Response {
    let policy = CorsPolicy::of(request.uri().path());
    let is_preflight = request.method() == Method::OPTIONS
        && request.headers().contains_key(ACCESS_CONTROL_REQUEST_METHOD);
    if is_preflight && policy != CorsPolicy::SameOriginOnly {
        return preflight_response(policy);
    }
    let is_allowed = policy.allows(request.method());
    let mut response = next.run(request).await;

    // Scripts on other sites have no need for HTML pages.
    if is_allowed && !is_html(&response) {
        let headers = response.headers_mut();
        headers.insert(ACCESS_CONTROL_ALLOW_ORIGIN, HeaderValue::from_static("*"));
        let exposed = "x-request-id, x-total-count, x-table-warnings, retry-after, etag, link, \
                       accept-ranges, content-range, content-disposition, x-file-pending, \
                       x-table-basis, x-table-partial, x-table-version, x-table-missing, x-table-licences, \
                       x-records-missing, x-table-file, x-table-edition, x-last-event-id, \
                       x-table-part-of";
        headers.insert(ACCESS_CONTROL_EXPOSE_HEADERS, HeaderValue::from_static(exposed));
    }
    response
}

/// Returns the response to a preflight request.
fn preflight_response(policy: CorsPolicy) -> Response {
    let (methods, headers) = match policy {
        CorsPolicy::Post => ("GET, HEAD, POST", "content-type, x-ckan-api-key, authorization"),
        CorsPolicy::Plain | CorsPolicy::SameOriginOnly => (
            "GET, HEAD",
            "content-type, if-none-match, if-modified-since, range, last-event-id, if-range, \
             if-match",
        ),
    };
    let headers = [
        (ACCESS_CONTROL_ALLOW_ORIGIN, "*"),
        (ACCESS_CONTROL_ALLOW_METHODS, methods),
        (ACCESS_CONTROL_ALLOW_HEADERS, headers),
        (ACCESS_CONTROL_MAX_AGE, "86400"),
    ];
    (StatusCode::NO_CONTENT, headers).into_response()
}
