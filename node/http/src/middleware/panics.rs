//! Turns a panic in a request into status 500, so that a bug in one page does not stop the node.

use std::panic::AssertUnwindSafe;

use axum::extract::Request;
use axum::http::StatusCode;
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use dela_os::panics::OnPanic;
use futures::FutureExt as _;

/// Returns `None` if `work` panics. The panic hook logs the message, which no client gets.
pub(crate) async fn catch<T>(work: impl Future<Output = T>) -> Option<T> {
    AssertUnwindSafe(OnPanic::Unwind.scope(work)).catch_unwind().await.ok()
}

pub(crate) async fn recover(request: Request, next: Next) -> Response {
    let response = catch(next.run(request)).await;
    response.unwrap_or_else(|| StatusCode::INTERNAL_SERVER_ERROR.into_response())
}
