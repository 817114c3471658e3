//! Request logging: a request id, a log line and metrics for each request.

use core::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use axum::extract::{MatchedPath, Request, State};
use axum::http::{HeaderName, HeaderValue};
use axum::middleware::Next;
use axum::response::Response;
use tracing::Instrument as _;

use crate::app::App;

/// The header with the request id, which also appears in the log.
const X_REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");

/// Middleware that logs a request, records its metrics and adds its id to the response.
pub(crate) async fn trace(State(app): State<App>, mut request: Request, next: Next) -> Response {
    static NUMBER: AtomicU64 = AtomicU64::new(1);
    let number = NUMBER.fetch_add(1, Ordering::Relaxed);
    // The route's pattern is used because there are few of them, and because it reveals no search
    // terms.
    let path = request
        .extensions()
        .get::<MatchedPath>()
        .map_or_else(|| "unknown".to_owned(), |path| path.as_str().to_owned());
    let method = match request.method().as_str() {
        known @ ("GET" | "HEAD" | "POST" | "DELETE" | "OPTIONS") => known.to_owned(),
        _ => "other".to_owned(),
    };

    let request_id = HeaderValue::from(number);
    request.headers_mut().insert(X_REQUEST_ID, request_id.clone());
    let span = tracing::debug_span!("request", request.id = number, %method, %path);

    let begun = Instant::now();
    let mut response = next.run(request).instrument(span.clone()).await;
    let took = begun.elapsed();

    let status = response.status().as_u16();
    span.in_scope(|| {
        tracing::debug!(status, duration_ms = took.as_secs_f64() * 1e3, "handled a request");
    });
    app.metrics.answered(&method, &path, status, took);
    response.headers_mut().insert(X_REQUEST_ID, request_id);
    response
}
