//! The fuzz target for request headers, which adds the web UI's parser to those of the server.

use axum::http::header::ACCEPT_LANGUAGE;
use axum::http::{HeaderMap, HeaderValue};

use crate::i18n::language::{Language, Localised as _};

/// Uses the input as the value of each header that is parsed.
pub fn http_headers(data: &[u8]) {
    dela_http::fuzz::http_headers(data);
    let Ok(value) = HeaderValue::from_bytes(data) else { return };
    Language::choose(None, &HeaderMap::from_iter([(ACCEPT_LANGUAGE, value)]));
}
