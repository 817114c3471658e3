//! Building responses: conditional requests, the response cache, CSV, workbooks and downloads.

pub mod attachment;
pub mod cache;
pub mod conditional;
pub mod csv;
pub mod download;
pub(crate) mod openapi;
pub mod range;
pub(crate) mod results;
pub(crate) mod stored_file;
pub(crate) mod workbook;

use axum::http::{HeaderName, HeaderValue};
use axum::response::Response;

/// Marks a response that needs no memory permit, because it is streamed from the disk or already
/// counted in the response cache.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Accounted;

/// Sets a header, unless `value` has characters that a header cannot hold.
pub(crate) fn set_header(response: &mut Response, name: HeaderName, value: &str) {
    if let Ok(value) = HeaderValue::from_str(value) {
        response.headers_mut().insert(name, value);
    }
}
