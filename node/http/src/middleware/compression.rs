//! Compresses public text, and the responses that their handlers have marked, if the client accepts
//! gzip.
//!
//! Nothing private is compressed, because the size of a compressed page could reveal a secret in it.

use axum::extract::Request;
use axum::http::header::{
    ACCEPT_ENCODING, ACCEPT_RANGES, CACHE_CONTROL, CONTENT_ENCODING, CONTENT_TYPE, ETAG,
    IF_NONE_MATCH, RANGE, VARY,
};
use axum::http::{Extensions, HeaderMap, HeaderValue, Method, StatusCode, Version};
use axum::middleware::Next;
use axum::response::Response;
use tower_http::compression::predicate::SizeAbove;
use tower_http::compression::{CompressionLayer, CompressionLevel, Predicate};

use crate::response::set_header;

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

/// Middleware that marks public text. Anything that has ranges keeps its bytes and its length.
pub(crate) async fn mark_public_text(mut request: Request, next: Next) -> Response {
    // Only GET has ranges (RFC 9110, section 14.2).
    if request.method() == Method::HEAD {
        request.headers_mut().remove(RANGE);
    }
    let is_plain_read = request.method() == Method::GET && !request.headers().contains_key(RANGE);

    let mut response = next.run(request).await;
    let header = |name| response.headers().get(name).and_then(|value| value.to_str().ok());
    // The size of a compressed private page could reveal a secret in it.
    let is_private = header(CACHE_CONTROL) == Some("no-store");
    let has_ranges = header(ACCEPT_RANGES) == Some("bytes");
    let is_public_text = !is_private && header(CONTENT_TYPE).is_some_and(is_text);
    if is_plain_read && is_public_text && !has_ranges {
        response.extensions_mut().insert(Compressible);
    }
    response
}

/// Middleware that tells caches apart the compressed and the plain form of a response. A strong entity
/// tag promises the same bytes, so the compressed form gets a weak one (RFC 9110, section 8.8.3).
pub(crate) async fn adjust_validators(request: Request, next: Next) -> Response {
    let client_tags: Vec<_> = request.headers().get_all(IF_NONE_MATCH).iter().cloned().collect();
    let mut response = next.run(request).await;
    let is_not_modified = response.status() == StatusCode::NOT_MODIFIED;
    let headers = response.headers_mut();

    // Anything that has ranges is never compressed.
    if is_not_modified && headers.get(ACCEPT_RANGES).is_none_or(|unit| unit != "bytes") {
        headers.append(VARY, HeaderValue::from(ACCEPT_ENCODING));
    }
    if let Some(weak_tag) = headers.get(ETAG).and_then(weakened) {
        // Status 304 must name the copy that the client has, in the form that it was sent with.
        let client_has_weak_tag = client_tags
            .iter()
            .filter_map(|tags| tags.to_str().ok())
            .any(|tags| tags.contains(&weak_tag));
        if headers.contains_key(CONTENT_ENCODING) || (is_not_modified && client_has_weak_tag) {
            set_header(&mut response, ETAG, &weak_tag);
        }
    }
    response
}

/// Returns the weak form of a strong entity tag.
fn weakened(tag: &HeaderValue) -> Option<String> {
    let tag = tag.to_str().ok()?;
    tag.starts_with('"').then(|| format!("W/{tag}"))
}

fn is_text(content_type: &str) -> bool {
    let media_type = content_type.split(';').next().unwrap_or_default();
    let has_text_syntax =
        ["json", "xml", "n-triples", "n-quads", "trig"].iter().any(|end| media_type.ends_with(end));
    has_text_syntax || (media_type.starts_with("text/") && media_type != "text/event-stream")
}

/// Turns compression off for HTTP/1.0, where only `Content-Length` shows that a body is complete.
pub(crate) fn skip_for_http_10(mut request: Request) -> Request {
    if request.version() < Version::HTTP_11 {
        request.headers_mut().remove(ACCEPT_ENCODING);
    }
    request
}
