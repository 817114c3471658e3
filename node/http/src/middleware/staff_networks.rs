//! Confines staff access to the staff networks, and keeps the operator's paths from the public.
//!
//! Invariant: a request from outside loses its credentials before anything reads them, and reaches
//! no page that signs in. No handler needs a check of its own, and no response shows whether a
//! credential is valid.

use axum::extract::{ConnectInfo, Request, State};
use axum::http::StatusCode;
use axum::http::header::{AUTHORIZATION, COOKIE};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};

use crate::access::ClientAddress;
use crate::access::staff_networks::Outside;
use crate::app::App;
use crate::connection::Peer;
use crate::error::{ApiError, Kind};
use crate::paths;

/// The header with which a reverse proxy marks the requests of the public site. It can only take
/// access away, so it counts from any sender.
const PUBLIC_SITE: &str = "x-dela-public";

/// Middleware that makes a request from outside anonymous. It runs before the error pages, which
/// read the session.
pub(crate) async fn drop_outside_credentials(
    State(app): State<App>,
    request: Request,
    next: Next,
) -> Response {
    let (mut parts, body) = request.into_parts();
    let peer = match parts.extensions.get::<ConnectInfo<Peer>>() {
        Some(ConnectInfo(peer)) => Some(peer.remote),
        None => parts.extensions.get::<ClientAddress>().map(|client| client.0.into()),
    };

    if let Err(outside) = app.access.check_staff_network(peer, &parts) {
        parts.headers.remove(AUTHORIZATION);
        parts.headers.remove(COOKIE);
        parts.extensions.insert(outside);
    }
    next.run(Request::from_parts(parts, body)).await
}

/// Middleware that refuses a request from outside unless it is public, and says why.
pub(crate) async fn refuse_outsiders(request: Request, next: Next) -> Response {
    let path = request.uri().path();
    if paths::is_for_operator(path) && request.headers().contains_key(PUBLIC_SITE) {
        let detail = "this path is not served on the public site";
        let hint = "connect to the node directly, and not through its reverse proxy";
        return ApiError::new(Kind::NotFound, detail, hint).into_response();
    }

    let Some(outside) = request.extensions().get::<Outside>().copied() else {
        return next.run(request).await;
    };
    if paths::is_admin_path(path) || paths::is_for_operator(path) {
        return outside.refusal().into_response();
    }

    let response = next.run(request).await;
    if response.status() == StatusCode::UNAUTHORIZED {
        // Sending a token would not help.
        return outside.refusal().into_response();
    }
    response
}
