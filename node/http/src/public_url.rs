//! The node's public URL, used to build absolute links.
//!
//! Feeds, catalogue pages and sitemaps are stored and followed elsewhere, so their links must be
//! absolute. Behind a reverse proxy the node cannot see its own URL, so the `public_url` setting
//! supplies it. Otherwise the URL comes from the request's host, which
//! `check_host` has validated. Forwarding headers are not
//! trusted, because a proxy may or may not have set them.

use axum::extract::FromRequestParts;
use axum::http::header::HOST;
use axum::http::request::Parts;
use axum::http::uri::Authority;

use crate::app::App;
use crate::error::{ApiError, ApiResult};

/// This node's base URL, without a trailing slash: `https://data.example.org`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PublicAddress(String);

impl PublicAddress {
    /// Returns the absolute URL of a path, which must begin with a slash.
    pub fn of(&self, path: &str) -> String {
        format!("{}{path}", self.0)
    }

    /// Returns the configured public URL, or else the one that a request was sent to.
    pub fn from_parts(parts: &Parts, app: &App) -> Self {
        if let Some(configured) = app.access.public_url() {
            return Self(configured.trim_end_matches('/').to_owned());
        }
        let header = || parts.headers.get(HOST)?.to_str().ok();
        let called = parts.uri.authority().map(Authority::as_str).or_else(header);
        // Only HTTP/1.0 clients omit the host. Such a client is local, or knows which host it
        // called.
        Self(format!("http://{}", called.unwrap_or("localhost")))
    }
}

impl FromRequestParts<App> for PublicAddress {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> ApiResult<Self> {
        Ok(Self::from_parts(parts, app))
    }
}
