//! Strict parsing of query parameters, path segments and request bodies.
//!
//! This module also has the helpers that run blocking work within the concurrency limits.
//!
//! Invariant: an unknown or invalid parameter is rejected with a hint, never ignored. Ignoring it
//! would return a plausible result for a different query.

pub(crate) mod json_body;
pub mod lists;
pub(crate) mod openapi;
pub(crate) mod preconditions;
pub mod table;
pub mod upload;
pub(crate) mod writes;

use core::convert::Infallible;
use core::fmt::Display;
use core::str::FromStr;
use core::time::Duration;

use axum::body::{Body, Bytes};
use axum::extract::{FromRequest, FromRequestParts, RawPathParams, Request};
use axum::http::header::{ACCEPT_LANGUAGE, CONTENT_LENGTH};
use axum::http::request::Parts;
use axum::http::{HeaderMap, StatusCode};
use dela_catalogue::language::Language;
use dela_core::tasks::{spawn, spawn_blocking};
use dela_protocol::time::Timestamp;
use futures::StreamExt as _;
use serde::de::DeserializeOwned;

pub use self::json_body::json;
pub use crate::error::shown;
use crate::error::{
    ApiError, ApiResult, Cause, HINT_API, HINT_SPLIT, Kind, ParameterFault, Situation,
};
use crate::limits::{ConcurrencyLimit, JSON_BYTES_MAX, Limits, acquire_permit, busy};

/// The maximum number of query parameters. Selecting every value of a facet takes about a hundred.
const PARAMETERS_MAX: usize = 256;

/// The decoded query parameters of a request. A handler takes those that it knows, and then calls
/// [`Self::finish`] to reject the rest.
#[derive(Debug, Clone, Default)]
pub struct Parameters {
    given: Vec<(String, String)>,
    known: Vec<&'static str>,
    /// The language that `Accept-Language` prefers.
    accepted_language: Option<Language>,
}

impl<S: Sync> FromRequestParts<S> for Parameters {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> ApiResult<Self> {
        Self::of(parts)
    }
}

/// An extractor for a path without query parameters, which rejects a request that has any.
#[derive(Debug)]
pub(crate) struct NoParameters;

impl<S: Sync> FromRequestParts<S> for NoParameters {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> ApiResult<Self> {
        Parameters::of(parts)?.finish().map(|()| Self)
    }
}

/// An extractor for the JSON body of a path without query parameters.
#[derive(Debug)]
pub(crate) struct JsonBody<T>(pub(crate) T);

impl<S: Sync, T: DeserializeOwned> FromRequest<S> for JsonBody<T> {
    type Rejection = ApiError;

    async fn from_request(request: Request, _: &S) -> ApiResult<Self> {
        let (parts, body) = request.into_parts();
        sent(Parameters::of(&parts)?, &parts.headers, body).await.map(Self)
    }
}

impl Parameters {
    fn of(parts: &Parts) -> ApiResult<Self> {
        let parameters = Self::read(parts.uri.query().unwrap_or_default())?;
        Ok(Self { accepted_language: accepted_language(&parts.headers), ..parameters })
    }

    /// Decodes a query string.
    pub fn read(query: &str) -> ApiResult<Self> {
        Self::read_at_most(query, PARAMETERS_MAX)
    }

    fn read_at_most(query: &str, max: usize) -> ApiResult<Self> {
        let pairs = form_urlencoded::parse(query.as_bytes());
        // One pair beyond the limit is enough to detect that it is exceeded.
        let given: Vec<_> = pairs
            .take(max + 1)
            .map(|(name, value)| (name.into_owned(), value.into_owned()))
            .collect();
        if given.len() > max {
            return Err(ApiError::bad_request(
                format!("the query has more than {max} parameters"),
                HINT_API,
            ));
        }
        Ok(Self { given, ..Self::default() })
    }

    /// Returns all values of a parameter that can be repeated.
    pub fn many(&mut self, name: &'static str) -> Vec<String> {
        self.known.push(name);
        let (found, rest) =
            core::mem::take(&mut self.given).into_iter().partition(|(key, _)| key == name);
        self.given = rest;
        found.into_iter().map(|(_, value): (_, String)| value).filter(|v| !v.is_empty()).collect()
    }

    /// Returns the value of a parameter that may occur once. An empty value counts as absent.
    pub fn one(&mut self, name: &'static str) -> ApiResult<Option<String>> {
        let mut values = self.many(name);
        values.dedup();
        if values.len() > 1 {
            let error = ApiError::bad_request(
                format!("{name} is given {} times", values.len()),
                "give it once",
            );
            return Err(error.because(parameter_cause(name, ParameterFault::Repeated)));
        }
        Ok(values.pop())
    }

    /// Parses the value of a parameter. `expected` describes a valid value, for the error's hint.
    pub fn parsed<T>(&mut self, name: &'static str, expected: &str) -> ApiResult<Option<T>>
    where
        T: FromStr<Err: Display>,
    {
        let Some(text) = self.one(name)? else { return Ok(None) };
        text.parse().map(Some).map_err(|_| {
            ApiError::bad_request(
                format!("invalid value in {name}={}", shown(&text)),
                format!("expected {expected}"),
            )
            .because(parameter_cause(name, ParameterFault::Invalid))
        })
    }

    /// Returns the value of a parameter that is one of a few words.
    pub fn word<T: Copy>(
        &mut self,
        name: &'static str,
        words: &[(&str, T)],
    ) -> ApiResult<Option<T>> {
        let Some(text) = self.one(name)? else { return Ok(None) };
        word(name, &text, words).map(Some)
    }

    /// Returns the `limit` parameter, which must be between 1 and `max`.
    pub fn limit(&mut self, default: usize, max: usize) -> ApiResult<usize> {
        let expected = format!("a number from 1 to {max}");
        let cause = || parameter_cause("limit", ParameterFault::OutOfRange(max));
        let limit = self.parsed("limit", &expected).map_err(|error| error.because(cause()))?;
        let limit: usize = limit.unwrap_or(default);
        if limit == 0 || limit > max {
            return Err(ApiError::bad_request(
                format!("limit={limit} is out of range"),
                format!("expected {expected}"),
            )
            .because(cause()));
        }
        Ok(limit)
    }

    /// Returns a Boolean parameter. It is false if it is absent, and true if it has no value.
    pub(crate) fn flag(&mut self, name: &'static str) -> ApiResult<bool> {
        self.flag_or(name, false)
    }

    /// Like [`Self::flag`], with the value that the parameter has if it is absent.
    pub(crate) fn flag_or(&mut self, name: &'static str, default: bool) -> ApiResult<bool> {
        if self.given.iter().any(|(key, value)| key == name && value.is_empty()) {
            self.many(name);
            return Ok(true);
        }
        Ok(self.parsed(name, "true or false")?.unwrap_or(default))
    }

    /// Returns the language for messages: the `language` parameter, or else `Accept-Language`, or
    /// else English.
    pub(crate) fn language(&mut self) -> ApiResult<Language> {
        let languages = [Language::Swedish, Language::English].map(|known| (known.tag(), known));
        let named = self.word("language", &languages)?;
        Ok(named.or(self.accepted_language).unwrap_or(Language::English))
    }

    /// Rejects any parameter that the handler has not taken.
    pub fn finish(self) -> ApiResult<()> {
        // HTML forms submit empty fields, which count as absent.
        let Some((name, _)) = self.given.iter().find(|(_, value)| !value.is_empty()) else {
            return Ok(());
        };
        let hint = if self.known.is_empty() {
            "this path takes no parameters".to_owned()
        } else {
            format!("this path accepts {}", self.known.join(", "))
        };
        Err(ApiError::bad_request(format!("{} is not a parameter of this path", shown(name)), hint)
            .because(parameter_cause(name, ParameterFault::Unknown)))
    }
}

/// Looks up a parameter's value among the allowed words.
pub fn word<T: Copy>(name: &str, text: &str, words: &[(&str, T)]) -> ApiResult<T> {
    if let Some((_, value)) = words.iter().find(|(word, _)| *word == text) {
        return Ok(*value);
    }

    let allowed: Vec<_> = words.iter().map(|(word, _)| (*word).to_owned()).collect();
    let detail = format!("unknown value in {name}={}", shown(text));
    let hint = format!("expected one of {}", allowed.join(", "));
    Err(ApiError::bad_request(detail, hint)
        .because(parameter_cause(name, ParameterFault::NotOneOf(allowed))))
}

/// Parses a date, or a date and time, in the forms that harvesters send. The default time zone is
/// UTC.
pub fn moment(name: &str, text: &str) -> ApiResult<Timestamp> {
    let text = text.trim();
    // The text is completed to RFC 3339 in each way that may fit. A space is either a plus sign that
    // was not percent-encoded, or the separator of the date and the time.
    let candidates = [
        text.to_owned(),
        format!("{text}Z"),
        format!("{text}T00:00:00Z"),
        text.replace(' ', "+"),
        format!("{}Z", text.replace(' ', "T")),
    ];
    candidates.iter().find_map(|candidate| Timestamp::parse_rfc3339(candidate)).ok_or_else(|| {
        ApiError::bad_request(
            format!("invalid value in {name}={}", shown(text)),
            "expected a date or time, such as 2026-01-31 or 2026-01-31T08:00:00Z",
        )
        .because(parameter_cause(name, ParameterFault::Invalid))
    })
}

/// Returns the language that `Accept-Language` prefers, if it is a supported one.
pub(crate) fn accepted_language(headers: &HeaderMap) -> Option<Language> {
    Language::accepted(headers.get(ACCEPT_LANGUAGE)?.to_str().ok()?)
}

fn parameter_cause(name: &str, fault: ParameterFault) -> Cause {
    Cause::Parameter { name: name.to_owned(), fault }
}

/// The one variable segment of the path, decoded.
#[derive(Debug, Clone)]
pub struct Segment(pub String);

impl<S: Send + Sync> FromRequestParts<S> for Segment {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> ApiResult<Self> {
        let Segments(segments) = Segments::from_request_parts(parts, state).await?;
        Ok(Self(segments.into_iter().next().unwrap_or_default()))
    }
}

/// All variable segments of the path, decoded.
#[derive(Debug, Clone)]
pub struct Segments(pub Vec<String>);

impl<S: Send + Sync> FromRequestParts<S> for Segments {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> ApiResult<Self> {
        let segments = RawPathParams::from_request_parts(parts, state).await.map_err(|_| {
            ApiError::bad_request(
                "the path is not UTF-8 when percent-decoded",
                "encode it as UTF-8",
            )
        })?;
        Ok(Self(segments.iter().map(|(_, value)| value.to_owned()).collect()))
    }
}

/// Returns the media type in `Content-Type`, without its parameters.
pub fn media_type(headers: &HeaderMap) -> Option<&str> {
    let value = headers.get(axum::http::header::CONTENT_TYPE)?.to_str().ok()?;
    Some(value.split(';').next().unwrap_or(value).trim()).filter(|found| !found.is_empty())
}

/// Reads a non-empty body of at most `bytes_max` bytes.
pub async fn body(headers: &HeaderMap, body: Body, bytes_max: usize) -> ApiResult<Bytes> {
    let read = body_if_any(headers, body, bytes_max).await?;
    if read.is_empty() {
        return Err(ApiError::bad_request("the request body is empty", HINT_API));
    }
    Ok(read)
}

async fn body_if_any(headers: &HeaderMap, body: Body, bytes_max: usize) -> ApiResult<Bytes> {
    let too_large = || {
        let limit = match bytes_max / (1024 * 1024) {
            0 => format!("{} KiB", bytes_max / 1024),
            mebibytes => format!("{mebibytes} MiB"),
        };
        ApiError::new(
            Kind::TooLarge,
            format!("the request body exceeds this path's limit of {limit}"),
            HINT_SPLIT,
        )
        .because(Cause::BodyLimit(u64::try_from(bytes_max).unwrap_or(u64::MAX)))
    };

    let declared_bytes =
        headers.get(CONTENT_LENGTH).and_then(|value| value.to_str().ok()?.parse().ok());
    if declared_bytes.is_some_and(|length: usize| length > bytes_max) {
        return Err(too_large());
    }

    let declared_bytes = declared_bytes.unwrap_or_default();
    let mut chunks = body.into_data_stream();
    let mut bytes: Vec<u8> = Vec::new();
    while let Some(chunk) = chunks.next().await {
        let chunk = chunk.map_err(|error| body_error(&error))?;
        if bytes.len() + chunk.len() > bytes_max {
            return Err(too_large());
        }
        // `Content-Length` is trusted only after some data has arrived, so a header alone cannot
        // reserve memory.
        if bytes.len() > PREALLOCATE_AFTER_BYTES && bytes.capacity() < declared_bytes {
            bytes.reserve_exact(declared_bytes - bytes.len());
        }
        bytes.extend_from_slice(&chunk);
    }
    Ok(bytes.into())
}

/// After this many bytes have arrived, `Content-Length` is trusted and the whole buffer is
/// allocated at once.
const PREALLOCATE_AFTER_BYTES: usize = 4 * 1024 * 1024;

/// Returns the error for a request body that could not be read to its end.
pub(crate) fn body_error(error: &(dyn std::error::Error + 'static)) -> ApiError {
    let mut cause = Some(error);
    while let Some(error) = cause {
        match error.downcast_ref::<BodyError>() {
            Some(error @ BodyError::NoRoom) => return busy(&error.to_string()),
            Some(error @ BodyError::Slow) => {
                return ApiError::bad_request(error.to_string(), "send it again")
                    .because(Situation::Interrupted);
            }
            Some(BodyError::Broken(_)) | None => cause = error.source(),
        }
    }
    ApiError::bad_request("the request body is incomplete", "send it again")
        .because(Situation::Interrupted)
}

/// Rejects any remaining parameter, and parses the body as JSON.
pub async fn sent<T: DeserializeOwned>(
    parameters: Parameters,
    headers: &HeaderMap,
    stream: Body,
) -> ApiResult<T> {
    parameters.finish()?;
    json(&body(headers, stream, JSON_BYTES_MAX).await?)
}

/// Like [`sent`], but returns the default value for an empty body.
pub(crate) async fn json_body_or_default<T: DeserializeOwned + Default>(
    parameters: Parameters,
    headers: &HeaderMap,
    stream: Body,
) -> ApiResult<T> {
    parameters.finish()?;
    let bytes = body_if_any(headers, stream, JSON_BYTES_MAX).await?;
    if bytes.is_empty() { Ok(T::default()) } else { json(&bytes) }
}

/// Runs disk access or slow work on a blocking thread, within the client's `work` limit.
pub async fn blocking<T: Send + 'static, E: Into<ApiError> + Send + 'static>(
    work: impl FnOnce() -> Result<T, E> + Send + 'static,
) -> ApiResult<T> {
    run_blocking(|all| &all.work, work).await
}

/// Like [`blocking`], for work that may hold a whole catalogue in memory.
pub async fn blocking_large<T: Send + 'static, E: Into<ApiError> + Send + 'static>(
    work: impl FnOnce() -> Result<T, E> + Send + 'static,
) -> ApiResult<T> {
    run_blocking(|all| &all.large, work).await
}

/// Like [`blocking`], for a chart of a large table.
pub async fn blocking_chart<T: Send + 'static, E: Into<ApiError> + Send + 'static>(
    work: impl FnOnce() -> Result<T, E> + Send + 'static,
) -> ApiResult<T> {
    run_blocking(|all| &all.charts, work).await
}

/// Like [`blocking`], for a query of a stored table.
pub async fn blocking_query<T: Send + 'static, E: Into<ApiError> + Send + 'static>(
    work: impl FnOnce() -> Result<T, E> + Send + 'static,
) -> ApiResult<T> {
    run_blocking(|all| &all.queries, work).await
}

/// Like [`blocking`], for rendering a picture. A client gets at most two a second.
pub async fn blocking_picture<T: Send + 'static>(
    work: impl FnOnce() -> ApiResult<T> + Send + 'static,
) -> ApiResult<T> {
    let permit = std::sync::Arc::new(acquire_permit(|all| &all.pictures).await?);
    // The permit is held for at least half a second, which limits the rate.
    let held = std::sync::Arc::clone(&permit);
    spawn(async move {
        tokio::time::sleep(core::time::Duration::from_millis(500)).await;
        drop(held);
    });
    let render = move || {
        let picture = work();
        drop(permit);
        picture
    };
    spawn_blocking(render).await?
}

async fn run_blocking<T: Send + 'static, E: Into<ApiError> + Send + 'static>(
    limit: fn(&Limits) -> &ConcurrencyLimit,
    work: impl FnOnce() -> Result<T, E> + Send + 'static,
) -> ApiResult<T> {
    let permit = acquire_permit(limit).await?;
    let task = spawn_blocking(move || {
        let outcome = work();
        // The permit is released on this thread, because the request's future is dropped if the
        // client disconnects.
        drop(permit);
        outcome
    });
    task.await?.map_err(Into::into)
}

/// Runs work on its own task, so that it completes even if the client disconnects.
pub async fn run_to_completion<T: Send + 'static, E: Into<ApiError> + Send + 'static>(
    work: impl Future<Output = Result<T, E>> + Send + 'static,
) -> ApiResult<T> {
    spawn(work).await?.map_err(Into::into)
}

/// Runs work with a timeout, and returns status 408 if it expires.
pub(crate) async fn with_timeout<T>(
    limit: Duration,
    work: impl Future<Output = ApiResult<T>>,
) -> ApiResult<T> {
    let ended = tokio::time::timeout(limit, work).await;
    ended.unwrap_or_else(|_| Err(Kind::of_status(StatusCode::REQUEST_TIMEOUT)))
}

/// Lets work that cannot fail be passed to [`blocking`].
impl From<Infallible> for ApiError {
    fn from(never: Infallible) -> Self {
        match never {}
    }
}

/// The timeout for each chunk of a request body.
pub(crate) const CHUNK_TIMEOUT: Duration = Duration::from_secs(30);

/// The reason that a request body could not be read to its end.
#[derive(Debug, thiserror::Error)]
pub(crate) enum BodyError {
    /// The client was too slow.
    #[error("the request body stalled for {} seconds", CHUNK_TIMEOUT.as_secs())]
    Slow,
    /// The memory limit for request bodies is reached.
    #[error("the node has reached its memory limit for request bodies")]
    NoRoom,
    /// The connection broke.
    #[error(transparent)]
    Broken(#[from] axum::Error),
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repeated_parameter_keeps_all_values_and_an_unknown_one_is_named() {
        let mut query = Parameters::read("agency=a&agency=b%20c&q=&lag=1").unwrap();
        assert_eq!(query.many("agency"), ["a", "b c"]);
        assert_eq!(query.one("q").unwrap(), None);
        let refusal = query.finish().unwrap_err();
        assert_eq!(refusal.problem.detail, "lag is not a parameter of this path");
        assert_eq!(refusal.problem.hint.as_deref(), Some("this path accepts agency, q"));
    }

    #[test]
    fn a_moment_is_read_as_harvesters_write_it() {
        let read_moment = |text| moment("x", text);
        let eight_o_clock = Timestamp::parse_rfc3339("2026-01-31T08:00:00Z").unwrap();

        for text in [
            "2026-01-31T08:00:00Z",
            "2026-01-31T08:00:00",
            "2026-01-31 08:00:00",
            "2026-01-31T08:00:00.000",
            "2026-01-31T09:00:00+01:00",
            // An unescaped plus in a query arrives as a space.
            "2026-01-31T09:00:00 01:00",
        ] {
            assert_eq!(read_moment(text).unwrap(), eight_o_clock, "{text}");
        }
        assert!(read_moment("2026-01-31").unwrap() < eight_o_clock);
        assert!(read_moment("i går").is_err());
    }

    #[test]
    fn a_flag_needs_no_value_but_rejects_a_wrong_one() {
        let mut query = Parameters::read("dry_run&allow_shrink=maybe").unwrap();
        assert!(query.flag("dry_run").unwrap());

        let error = query.flag("allow_shrink").unwrap_err();
        assert_eq!(error.problem.hint.as_deref(), Some("expected true or false"));
    }

    #[test]
    fn a_limit_out_of_range_gets_a_hint_with_the_range() {
        let (default, max) = (20, 100);
        let error = Parameters::read("limit=0").unwrap().limit(default, max).unwrap_err();
        assert_eq!(error.problem.hint.as_deref(), Some("expected a number from 1 to 100"));
    }
}
