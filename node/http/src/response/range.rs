//! Range requests (RFC 9110, section 14).
//!
//! Invariant: a response has a `Content-Length`, so a client can see that a body was cut short.

use std::ops::Range;

use axum::body::Body;
use axum::http::header::{ACCEPT_RANGES, CONTENT_LENGTH, CONTENT_RANGE, CONTENT_TYPE, RANGE};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse as _, Response};
use mime_guess::Mime;

/// The part of the content that a request selects.
#[derive(Debug, Clone)]
pub(crate) struct Selection {
    /// `None` if the request has a range that is invalid or beyond the end.
    range: Option<Range<u64>>,
    is_partial: bool,
    bytes: u64,
}

impl Selection {
    /// Parses the `Range` header of a request for content of length `bytes`.
    pub(crate) fn of(headers: &HeaderMap, bytes: u64) -> Self {
        let header = headers.get(RANGE).and_then(|value| value.to_str().ok());
        // An unknown unit must be ignored, and several ranges may be.
        let header = header.filter(|header| is_in_bytes(header) && !header.contains(','));
        let range = header.map_or(Some(0..bytes), |header| parse_range(header, bytes));
        Self { range, is_partial: header.is_some(), bytes }
    }

    /// Returns the offset of the first selected byte.
    pub(crate) fn start(&self) -> u64 {
        self.range.as_ref().map_or(0, |range| range.start)
    }

    /// Responds with the body that `body` makes of the selected range.
    pub(crate) fn respond(
        self,
        media_type: &Mime,
        body: impl FnOnce(Range<u64>) -> Body,
    ) -> Response {
        let Some(range) = self.range else {
            let length = [(CONTENT_RANGE, format!("bytes */{}", self.bytes))];
            return (StatusCode::RANGE_NOT_SATISFIABLE, length).into_response();
        };

        let headers = [
            (CONTENT_TYPE, media_type.to_string()),
            (ACCEPT_RANGES, "bytes".to_owned()),
            (CONTENT_LENGTH, (range.end - range.start).to_string()),
        ];
        if !self.is_partial {
            return (headers, body(range)).into_response();
        }
        let position = format!("bytes {}-{}/{}", range.start, range.end - 1, self.bytes);
        (StatusCode::PARTIAL_CONTENT, headers, [(CONTENT_RANGE, position)], body(range))
            .into_response()
    }
}

fn is_in_bytes(header: &str) -> bool {
    header.split_once('=').is_some_and(|(unit, _)| unit.eq_ignore_ascii_case("bytes"))
}

/// Parses a single range that is not empty (RFC 9110, section 14.1.2).
fn parse_range(header: &str, content_length: u64) -> Option<Range<u64>> {
    let number = |text: &str| if text.starts_with('+') { None } else { text.parse::<u64>().ok() };
    let (_unit, positions) = header.split_once('=')?;
    let range = match positions.trim().split_once('-')? {
        ("", suffix_length) => {
            content_length.saturating_sub(number(suffix_length)?)..content_length
        }
        (first, "") => number(first)?..content_length,
        // The last position is inclusive.
        (first, last) => number(first)?..number(last)?.saturating_add(1).min(content_length),
    };
    (!range.is_empty()).then_some(range)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_range_is_read_and_clamped_to_the_content() {
        let content_bytes = 10;
        for (text, range) in [
            ("0-0", 0..1),
            ("2-5", 2..6),
            ("7-", 7..10),
            ("-3", 7..10),
            ("-30", 0..10),
            ("9-18446744073709551615", 9..10),
        ] {
            assert_eq!(parse_range(&format!("bytes={text}"), content_bytes), Some(range), "{text}");
        }
    }

    #[test]
    fn a_malformed_or_unsatisfiable_range_is_rejected() {
        let content_bytes = 10;
        for text in ["10-", "5-2", "-0", "-", "", "a-b", "0-1,3-4", "+1-2", "1--2"] {
            assert_eq!(parse_range(&format!("bytes={text}"), content_bytes), None, "{text}");
        }
    }

    #[test]
    fn the_unit_must_be_bytes_in_any_case() {
        assert!(is_in_bytes("Bytes=0-1"));
        assert!(!is_in_bytes("rows=0-1"));
    }
}
