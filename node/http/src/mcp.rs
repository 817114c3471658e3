//! The read-only Model Context Protocol (MCP) endpoint for AI assistants, built on rmcp.
//!
//! Invariants:
//! - Tools call the same services as the API, and return only what an anonymous client of the API
//!   can read.
//! - Nothing is kept between requests, and every response is a single JSON document.
//! - Text that a publisher wrote is returned only inside `untrusted_data` (`reply`).

mod arguments;
mod comparison;
mod dataset;
#[cfg(feature = "fuzz")]
pub(crate) mod fuzz;
mod link;
mod overview;
mod reply;
mod rows;
mod search;
mod server;
mod source;
mod specification;
mod sql;
mod table;

use std::sync::Arc;

use axum::body::{Body, Bytes};
use axum::extract::Request;
use axum::http::header::{ACCEPT, HOST};
use axum::http::request::Parts;
use axum::http::{HeaderValue, StatusCode};
use axum::response::Response;
use rmcp::transport::streamable_http_server::session::never::NeverSessionManager;
use rmcp::transport::streamable_http_server::{StreamableHttpServerConfig, StreamableHttpService};

use self::server::Server;
use crate::app::App;
use crate::error::{ApiError, ApiResult, Kind, SelfExplained};
use crate::middleware::auth::is_same_origin;
use crate::public_url::PublicAddress;
use crate::request::{self, media_type};

/// The maximum size of a message. It is parsed on the event loop, and a query with the maximum
/// number of filters takes a few KiB.
const MESSAGE_BYTES_MAX: usize = 64 * 1024;

/// The maximum size of a plain-text error from rmcp, which is one sentence and may quote a header.
const ERROR_BYTES_MAX: usize = 1024;

const JSON: &str = "application/json";

const HINT_PROTOCOL: &str =
    "use an MCP client with the Streamable HTTP transport, or POST one JSON-RPC message as JSON";

/// Handles one MCP message.
pub(crate) async fn post(app: App, request: Request) -> ApiResult<Response> {
    let (mut parts, body) = request.into_parts();
    if !is_same_origin(&mut parts, &app).await {
        return Err(ApiError::new(
            Kind::Forbidden,
            "pages on other sites cannot use the MCP endpoint",
            "connect without an Origin header, or read the same data from /api/v1",
        ));
    }

    let message = read_message(&parts, body).await?;
    let server = Server::for_this_request(PublicAddress::from_parts(&parts, &app), app);
    // The middleware has checked the host against the node's own names, which rmcp does not know.
    parts.headers.insert(HOST, HeaderValue::from_static("localhost"));
    // rmcp requires that clients accept event streams, but this server never sends one.
    parts.headers.insert(ACCEPT, HeaderValue::from_static("application/json, text/event-stream"));

    let config = StreamableHttpServerConfig::default()
        .with_legacy_session_mode(false)
        .with_json_response(true);
    let sessions = Arc::new(NeverSessionManager::default());
    let service = StreamableHttpService::new(move || Ok(server.clone()), sessions, config);
    let response = Box::pin(service.handle(Request::from_parts(parts, Body::from(message)))).await;
    convert_error(response.map(Body::new)).await
}

async fn read_message(parts: &Parts, body: Body) -> ApiResult<Bytes> {
    // The body is read first, so that a refused client can reuse its connection.
    let message = request::body(&parts.headers, body, MESSAGE_BYTES_MAX).await;
    let message = message.map_err(|error| {
        if error.status() != StatusCode::PAYLOAD_TOO_LARGE {
            return error;
        }
        let detail = format!("an MCP message can be at most {} KiB", MESSAGE_BYTES_MAX >> 10);
        ApiError::new(Kind::TooLarge, detail, "use fewer or shorter arguments")
    })?;

    let is_json = media_type(&parts.headers).is_some_and(|name| name.eq_ignore_ascii_case(JSON));
    if !is_json {
        let detail = "an MCP message must have the content type application/json";
        return Err(ApiError::new(Kind::UnsupportedMediaType, detail, HINT_PROTOCOL));
    }
    Ok(message)
}

/// Keeps rmcp's JSON-RPC errors, which clients need in order to negotiate a revision, and converts
/// its plain-text errors to problems.
async fn convert_error(mut response: Response) -> ApiResult<Response> {
    if media_type(response.headers()) == Some(JSON) {
        response.extensions_mut().insert(SelfExplained);
    } else if response.status() == StatusCode::BAD_REQUEST {
        let text = axum::body::to_bytes(response.into_body(), ERROR_BYTES_MAX).await;
        let text = text.unwrap_or_else(|_| Bytes::from_static(b"a header is invalid"));
        let text = String::from_utf8_lossy(&text);
        let detail = text.trim_start_matches("Bad Request: ");
        return Err(ApiError::bad_request(detail, HINT_PROTOCOL));
    }
    Ok(response)
}
