//! Conditional requests: `ETag`, `Last-Modified` and 304 responses.
//!
//! Harvesters poll nightly for data that seldom changes. A client that sends `If-None-Match` or
//! `If-Modified-Since` gets a short 304 response if its copy is current, and a `HEAD` request gets
//! only the headers. In both cases the body is never built.
//!
//! Invariant: 304 is returned only if the client has exactly the current content. The version is
//! derived from every input to the response, and `Last-Modified` is sent only once its second is
//! over, so that no further change can have the same timestamp.

use core::time::Duration;
use std::time::{SystemTime, UNIX_EPOCH};

use axum::body::{Body, Bytes};
use axum::extract::FromRequestParts;
use axum::http::header::{
    CONTENT_TYPE, ETAG, IF_MATCH, IF_MODIFIED_SINCE, IF_NONE_MATCH, IF_RANGE, LAST_MODIFIED, RANGE,
    VARY,
};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, Method, StatusCode};
use axum::response::Response;
use dela_core::query::Index;
use dela_protocol::time::Timestamp;

use super::cache::ResponseCache;
use crate::error::{ApiError, ApiResult};
use crate::limits::RequestContext;
use crate::response::{Accounted, set_header};

/// The minimum age of a change before it is sent as `Last-Modified`, because HTTP dates have whole
/// seconds.
const SETTLED: Duration = Duration::from_secs(2);

/// The parts of a request that are needed to respond to it conditionally.
#[derive(Debug, Clone)]
pub struct ConditionalRequest {
    /// The path.
    pub path: String,
    /// The query string, without the question mark.
    pub query: String,
    /// All headers.
    pub headers: HeaderMap,
    is_head: bool,
}

impl<S: Sync> FromRequestParts<S> for ConditionalRequest {
    type Rejection = core::convert::Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Self::Rejection> {
        Ok(Self {
            path: parts.uri.path().to_owned(),
            query: parts.uri.query().unwrap_or_default().to_owned(),
            headers: parts.headers.clone(),
            is_head: parts.method == Method::HEAD,
        })
    }
}

/// The validators of a response: an entity tag that is hashed from its inputs, and a modification
/// time.
#[derive(Debug, Clone)]
pub struct Version {
    tag: blake3::Hasher,
    modified: Option<SystemTime>,
    /// Whether the time may go backwards, so that `If-Modified-Since` must match it exactly.
    is_exact: bool,
}

impl Version {
    /// Starts the version of a response. `kind` names the kind of response.
    pub fn of(kind: &str) -> Self {
        let mut tag = blake3::Hasher::new();
        // Another release may render the same data differently.
        tag.update(dela_os::VERSION.as_bytes());
        Self { tag, modified: None, is_exact: false }.with(kind)
    }

    /// Adds an input of the response to the entity tag.
    #[must_use]
    pub fn with(mut self, part: impl AsRef<[u8]>) -> Self {
        let part = part.as_ref();
        self.tag.update(&u64::try_from(part.len()).unwrap_or(u64::MAX).to_be_bytes());
        self.tag.update(part);
        self
    }

    /// Adds the state of the whole index, for a response that any change may affect.
    pub fn with_index_state(self, index: &Index) -> ApiResult<Self> {
        let state = index.now()?;
        let version = self.with(state.origin.to_be_bytes()).with(state.stored.to_be_bytes());
        Ok(version.with(state.searchable.to_be_bytes()).modified_at(state.searchable_since()))
    }

    /// Sets the time at which the response's inputs last changed.
    #[must_use]
    pub(crate) fn modified_at(mut self, at: Option<Timestamp>) -> Self {
        let at = at.map(|at| UNIX_EPOCH + Duration::from_secs(at.as_millis() / 1_000));
        let now = SystemTime::now();
        self.modified = at.filter(|at| now.duration_since(*at).is_ok_and(|ago| ago >= SETTLED));
        self
    }

    /// Sets the modification time to the time of a signature. An agency's clock may go backwards,
    /// so only an exact match gives status 304.
    #[must_use]
    pub fn signed_at(self, at: Timestamp) -> Self {
        Self { is_exact: true, ..self.modified_at(Some(at)) }
    }

    /// Responds with the body that `build_body` returns. It is not called for `HEAD`, or if the
    /// client's copy is current.
    pub fn answer(
        self,
        request: &ConditionalRequest,
        media_type: &'static str,
        build_body: impl FnOnce() -> ApiResult<Vec<u8>>,
    ) -> ApiResult<Response> {
        self.answer_with(request, media_type, |_| Ok(build_body()?.into()))
    }

    /// Like [`Self::answer`], but the body is built once and shared through the response cache.
    pub(crate) fn answer_shared(
        self,
        request: &ConditionalRequest,
        media_type: &'static str,
        (cache, context): (&ResponseCache, Option<&RequestContext>),
        build_body: impl FnOnce() -> ApiResult<Vec<u8>>,
    ) -> ApiResult<Response> {
        let shared = |tag: &str| cache.get_or_build(tag, context, build_body);
        let mut response = self.answer_with(request, media_type, shared)?;
        response.extensions_mut().insert(Accounted);
        Ok(response)
    }

    /// Returns the entity tag, in quotes.
    pub(crate) fn entity_tag(&self) -> String {
        format!("\"{:.32}\"", self.tag.finalize().to_hex().as_str())
    }

    fn answer_with(
        self,
        request: &ConditionalRequest,
        media_type: &'static str,
        build_body: impl FnOnce(&str) -> ApiResult<Bytes>,
    ) -> ApiResult<Response> {
        let tag = self.entity_tag();
        let is_current = self.is_current(&tag, &request.headers);
        let body = if is_current || request.is_head {
            omitted_body()
        } else {
            Body::from(build_body(&tag)?)
        };
        let mut response = Response::new(body);
        if is_current {
            *response.status_mut() = StatusCode::NOT_MODIFIED;
        }

        let mut set = |name, value: &str| set_header(&mut response, name, value);
        set(CONTENT_TYPE, media_type);
        set(ETAG, &tag);
        set(VARY, "accept");
        if let Some(modified) = self.modified {
            set(LAST_MODIFIED, &httpdate::fmt_http_date(modified));
        }
        Ok(response)
    }

    /// Returns whether the client has this version. `If-None-Match` takes precedence over
    /// `If-Modified-Since` (RFC 9110, section 13.2.2).
    fn is_current(&self, tag: &str, headers: &HeaderMap) -> bool {
        if headers.contains_key(IF_NONE_MATCH) {
            return lists_tag(headers, &IF_NONE_MATCH, tag);
        }
        let since = headers.get(IF_MODIFIED_SINCE).and_then(|value| value.to_str().ok());
        let since = since.and_then(|value| httpdate::parse_http_date(value).ok());
        let (Some(since), Some(modified)) = (since, self.modified) else { return false };
        if self.is_exact { modified == since } else { modified <= since }
    }
}

/// Evaluates the conditional headers of a request for a file with the entity tag `tag`. Returns
/// whether the client's copy is current, and fails with status 412 and the error from `changed` if
/// `If-Match` names another version. Removes `Range` if `If-Range` does.
pub(crate) fn check_file_conditions(
    headers: &mut HeaderMap,
    tag: &str,
    changed: impl FnOnce() -> ApiError,
) -> ApiResult<bool> {
    if headers.contains_key(IF_MATCH) && !lists_tag(headers, &IF_MATCH, tag) {
        return Err(changed().with_status(StatusCode::PRECONDITION_FAILED));
    }
    if headers.get(IF_RANGE).is_some_and(|held| held != tag) {
        // A range of another version would corrupt the client's copy.
        headers.remove(RANGE);
    }
    Ok(lists_tag(headers, &IF_NONE_MATCH, tag))
}

/// Returns whether a header such as `If-None-Match` lists an entity tag, or `*`.
pub(super) fn lists_tag(headers: &HeaderMap, name: &HeaderName, tag: &str) -> bool {
    let values = headers.get_all(name).iter().filter_map(|value| value.to_str().ok());
    let mut listed = values.flat_map(|value| value.split(',')).map(str::trim);
    listed.any(|held| held == "*" || held.strip_prefix("W/").unwrap_or(held) == tag)
}

/// Returns an empty body of unknown length, for `HEAD` and status 304. `Content-Length: 0` would be
/// taken for the length of the real body.
pub(crate) fn omitted_body() -> Body {
    Body::from_stream(futures::stream::empty::<Result<&[u8], core::convert::Infallible>>())
}

/// Evaluates arbitrary conditional headers. See the `fuzz` module.
#[cfg(feature = "fuzz")]
pub fn fuzz(headers: &HeaderMap) {
    let version = Version::of("fuzz").modified_at(Some(Timestamp::from_millis(1_000)));
    version.is_current("\"tag\"", headers);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request_with(pairs: &[(axum::http::HeaderName, &str)]) -> ConditionalRequest {
        let mut headers = HeaderMap::new();
        for (name, value) in pairs {
            headers.append(name.clone(), value.parse().unwrap());
        }
        ConditionalRequest { path: String::new(), query: String::new(), headers, is_head: false }
    }

    fn status_for(version: Version, pairs: &[(axum::http::HeaderName, &str)]) -> u16 {
        let response =
            version.answer(&request_with(pairs), "text/plain", || Ok(b"x".to_vec())).unwrap();
        response.status().as_u16()
    }

    const FIRST_SECOND: &str = "Thu, 01 Jan 1970 00:00:01 GMT";
    const NEXT_SECOND: &str = "Thu, 01 Jan 1970 00:00:02 GMT";

    fn modified_in_first_second() -> Version {
        Version::of("x").with("a").modified_at(Some(Timestamp::from_millis(1_000)))
    }

    fn full_response(version: Version) -> Response {
        version.answer(&request_with(&[]), "text/plain", || Ok(vec![])).unwrap()
    }

    fn etag_of(version: &Version) -> String {
        full_response(version.clone()).headers()[ETAG].to_str().unwrap().to_owned()
    }

    fn never_build_body() -> ApiResult<Vec<u8>> {
        unreachable!("the body is not needed")
    }

    #[test]
    fn the_body_is_not_built_for_a_client_that_has_it() {
        let version = modified_in_first_second();
        let tags = format!("\"other\", W/{}", etag_of(&version));
        let request = request_with(&[(IF_NONE_MATCH, &tags)]);

        let response = version.answer(&request, "text/plain", never_build_body).unwrap();

        assert_eq!(response.status(), StatusCode::NOT_MODIFIED);
    }

    #[test]
    fn the_body_is_not_built_for_a_head_request() {
        let version = modified_in_first_second();
        let etag = etag_of(&version);
        let head = ConditionalRequest { is_head: true, ..request_with(&[]) };

        let response = version.answer(&head, "text/plain", never_build_body).unwrap();

        assert_eq!(response.status(), 200);
        assert_eq!(response.headers()[ETAG], etag);
    }

    #[test]
    fn a_copy_from_the_time_of_modification_or_later_is_current() {
        let version = modified_in_first_second();
        assert_eq!(full_response(version.clone()).headers()[LAST_MODIFIED], FIRST_SECOND);

        for since in [FIRST_SECOND, NEXT_SECOND] {
            assert_eq!(status_for(version.clone(), &[(IF_MODIFIED_SINCE, since)]), 304);
        }
    }

    #[test]
    fn a_signed_time_must_match_exactly() {
        let signed = Version::of("x").signed_at(Timestamp::from_millis(1_000));
        assert_eq!(status_for(signed.clone(), &[(IF_MODIFIED_SINCE, FIRST_SECOND)]), 304);
        assert_eq!(status_for(signed, &[(IF_MODIFIED_SINCE, NEXT_SECOND)]), 200);
    }

    #[test]
    fn the_entity_tag_takes_precedence_over_the_time() {
        let old_etag = etag_of(&modified_in_first_second());
        let changed = modified_in_first_second().with("b");
        let headers = [(IF_MODIFIED_SINCE, FIRST_SECOND), (IF_NONE_MATCH, &old_etag)];
        assert_eq!(status_for(changed, &headers), 200);
    }

    #[test]
    fn last_modified_is_sent_only_when_its_second_is_over() {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
        let now = u64::try_from(now.as_millis()).unwrap();
        for ahead in [0, 60_000] {
            let at = Timestamp::from_millis(now + ahead);
            assert!(Version::of("x").modified_at(Some(at)).modified.is_none());
        }
    }
}
