//! Refuses a write that the node would misread, before its handler runs.
//!
//! Invariants:
//! - An empty value, as from an unset variable, never widens a deletion or a publication.
//! - An envelope or an encoding of a body is never stored as part of its content.

use axum::http::header::{CONTENT_ENCODING, CONTENT_RANGE, CONTENT_TYPE};
use axum::http::request::Parts;
use axum::http::{HeaderMap, Method};

use super::{preconditions, shown};
use crate::error::{ApiError, ApiResult, Kind};

/// The parameters of a deletion that do not affect what it deletes.
const REMARKS: [&str; 2] = ["reason", "language"];

/// The parameters of other writes that would delete or publish more if they were empty.
const WIDENING: [&str; 5] = ["allow_shrink", "withdraw_files", "redact", "rules_of", "dataset"];

/// A parameter that a route declares.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct DeclaredParameter {
    pub(crate) name: String,
    pub(crate) is_flag: bool,
}

/// Returns whether a write refuses an empty value for a parameter.
pub(crate) fn refuses_empty(is_deletion: bool, path: &str, name: &str) -> bool {
    let is_selective = is_deletion || path.ends_with("/resume");
    WIDENING.contains(&name) || (is_selective && !REMARKS.contains(&name))
}

/// Checks the headers and the empty parameters of a write to a route with these parameters.
pub(crate) fn check(request: &Parts, declared: &[DeclaredParameter]) -> ApiResult<()> {
    let find = |name: &str| declared.iter().find(|parameter| parameter.name == name);
    if find("If-Match").is_none() {
        preconditions::refuse_any(&request.headers)?;
    }
    let is_deletion = request.method == Method::DELETE;
    for pair in request.uri.query().unwrap_or_default().split('&') {
        let Some((name, value)) = form_urlencoded::parse(pair.as_bytes()).next() else { continue };
        if !value.is_empty() {
            continue;
        }

        // `?name` sets a flag, while `?name=` may come from an unset variable.
        let is_bare = !pair.contains('=');
        match find(&name) {
            Some(parameter) if parameter.is_flag && is_bare => {}
            // Ignoring a misspelt or unsupported `dry_run` would carry out the write.
            None if is_bare || name == "dry_run" => {
                let detail = format!("{} is not a parameter of this path", shown(&name));
                let hint = "nothing was changed; the page /api lists the parameters";
                return Err(ApiError::bad_request(detail, hint));
            }
            _ if refuses_empty(is_deletion, request.uri.path(), &name) => {
                let hint = "nothing was changed; give it a value, or omit it";
                return Err(ApiError::bad_request(format!("{} is empty", shown(&name)), hint));
            }
            _ => {}
        }
    }
    refuse_wrapped_body(&request.headers)
}

/// Fails if the headers say that the body is not the content itself.
fn refuse_wrapped_body(headers: &HeaderMap) -> ApiResult<()> {
    let header_text = |name| {
        let values = headers.get_all(name).iter().map(|value| value.to_str().unwrap_or("?"));
        values.collect::<Vec<_>>().join(",").to_ascii_lowercase()
    };
    let media_type = header_text(CONTENT_TYPE);
    let encoding = header_text(CONTENT_ENCODING);
    // Some clients mistake the header for the character set.
    let is_plain = matches!(encoding.as_str(), "" | "identity" | "utf-8" | "utf8");

    let is_multipart = media_type.starts_with("multipart/") || media_type.contains("boundary=");
    let is_resumable_upload = headers.contains_key("upload-offset");
    let refuse = |detail: &str, hint| Err(ApiError::new(Kind::UnsupportedMediaType, detail, hint));

    if is_multipart {
        let hint = "send the file itself as the body, as `curl --data-binary @FILE` does";
        return refuse("the body is a multipart form", hint);
    }
    if !is_plain {
        let detail = format!("the body has the Content-Encoding {}", shown(&encoding));
        return refuse(&detail, "send it uncompressed, and without that header");
    }
    if !is_whole_range(&header_text(CONTENT_RANGE)) && !is_resumable_upload {
        let hint = "send the whole file, or send it in parts to /api/v1/uploads";
        return refuse("the body is only a part of a file, according to Content-Range", hint);
    }
    Ok(())
}

/// Returns whether a `Content-Range` is absent, or covers all bytes.
fn is_whole_range(range: &str) -> bool {
    let covers_all = || {
        let (last, length) = range.strip_prefix("bytes 0-")?.split_once('/')?;
        Some(last.parse::<u64>().ok()?.checked_add(1)? == length.parse::<u64>().ok()?)
    };
    range.is_empty() || covers_all() == Some(true)
}
