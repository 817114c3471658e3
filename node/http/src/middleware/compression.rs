//! Compresses the responses that their handlers have marked, if the client accepts gzip.
//!
//! Only public data are marked. The size of a compressed page could reveal a secret in it.

use axum::extract::Request;
use axum::http::header::ACCEPT_ENCODING;
use axum::http::{Extensions, HeaderMap, StatusCode, Version};
use tower_http::compression::predicate::SizeAbove;
use tower_http::compression::{CompressionLayer, CompressionLevel, Predicate};

/// Marks a response that is worth compressing.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Compressible;

/// Returns the layer. It uses the fastest level, because it runs on the server's own threads.
pub(crate) fn layer() -> CompressionLayer<impl Predicate> {
    let is_marked = |status: StatusCode, _: Version, _: &HeaderMap, marks: &Extensions| {
        status == StatusCode::OK && marks.get::<Compressible>().is_some()
    };
    let predicate = SizeAbove::default().and(is_marked);
    CompressionLayer::new().quality(CompressionLevel::Fastest).compress_when(predicate)
}

/// Turns compression off for HTTP/1.0, where only `Content-Length` shows that a body is complete.
pub(crate) fn skip_for_http_10(mut request: Request) -> Request {
    if request.version() < Version::HTTP_11 {
        request.headers_mut().remove(ACCEPT_ENCODING);
    }
    request
}
