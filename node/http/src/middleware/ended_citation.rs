//! Links the error of an ended citation, or of an edition that is gone, to today's figure.

use axum::extract::Request;
use axum::http::header::LINK;
use axum::middleware::Next;
use axum::response::Response;

use crate::error::{ApiError, Cause};
use crate::request::table::latest_version;
use crate::response::set_header;

/// Middleware that adds the link. It is relative, which RFC 8288 allows.
pub(crate) async fn link_to_latest(request: Request, next: Next) -> Response {
    let uri = request.uri().clone();
    let mut response = next.run(request).await;

    let cause = response.extensions().get::<ApiError>().and_then(|error| error.cause.as_deref());
    if cause.is_some_and(Cause::is_ended_state)
        && let Some(latest) = latest_version(uri.path(), uri.query().unwrap_or_default())
    {
        set_header(&mut response, LINK, &format!("<{latest}>; rel=\"latest-version\""));
    }
    response
}
