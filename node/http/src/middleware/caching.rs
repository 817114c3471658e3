//! The caching policy of all responses (RFC 9111). No handler sets `Cache-Control`.
//!
//! Invariants:
//! - No cache stores a response to a request with credentials. A shared cache must not do so for
//!   `Authorization` in any case, but nginx does, and no cache knows that a cookie is a session.
//! - Every other response is revalidated before it is reused, because any data can be taken down.

use axum::extract::Request;
use axum::http::header::{AUTHORIZATION, CACHE_CONTROL, COOKIE, SET_COOKIE};
use axum::http::{HeaderMap, HeaderValue};
use axum::middleware::Next;
use axum::response::Response;

use super::security_headers::PrivatePage;
use super::signed_in::COOKIE_PREFIX;
use crate::paths;

/// Marks a style, script or logo. It has no data, and is the same for everybody.
#[derive(Debug, Clone, Copy)]
pub struct StaticAsset;

/// Middleware that sets `Cache-Control`.
pub(crate) async fn set(request: Request, next: Next) -> Response {
    let is_private = has_credentials(request.headers())
        || !request.method().is_safe()
        || paths::is_admin_path(request.uri().path());
    let mut response = next.run(request).await;

    let is_private = is_private
        || response.extensions().get::<PrivatePage>().is_some()
        || response.headers().contains_key(SET_COOKIE);
    let policy = if response.extensions().get::<StaticAsset>().is_some() {
        "max-age=3600"
    } else if is_private {
        "no-store"
    } else {
        "no-cache"
    };
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static(policy));
    response
}

fn has_credentials(headers: &HeaderMap) -> bool {
    let is_session =
        |line: &HeaderValue| String::from_utf8_lossy(line.as_bytes()).contains(COOKIE_PREFIX);
    headers.contains_key(AUTHORIZATION) || headers.get_all(COOKIE).iter().any(is_session)
}
