//! The entity tag of a dataset, and the `If-Match` and `If-None-Match` headers of writes.
//!
//! A dataset's tag has two parts. The first is its version, which is all that a write compares. The
//! second covers the rest of the response, which other agencies can change.

use axum::http::header::{IF_MATCH, IF_NONE_MATCH};
use axum::http::{HeaderMap, HeaderName};
use dela_core::publish::Precondition;

use crate::error::{ApiError, ApiResult, Kind};

const SEPARATOR: char = '.';

/// The preconditions of a write, for the OpenAPI document.
#[derive(utoipa::IntoParams)]
#[into_params(parameter_in = Header)]
#[expect(dead_code, reason = "the fields exist only for the OpenAPI document")]
pub(crate) struct PreconditionHeaders {
    /// Fail with status 412 unless the dataset or the file still has this `ETag`
    #[param(rename = "If-Match", required = false)]
    if_match: String,
    /// With `*`, fail with status 412 if the dataset or the file exists
    #[param(rename = "If-None-Match", required = false)]
    if_none_match: String,
}

/// Returns the entity tag of a dataset with this version and this response.
pub(crate) fn dataset_tag(version: &str, response: &[u8]) -> String {
    format!("\"{version}{SEPARATOR}{:.12}\"", blake3::hash(response).to_hex().as_str())
}

/// Returns the precondition of a write. An empty `If-Match` matches nothing.
pub(crate) fn read(headers: &HeaderMap) -> Precondition {
    Precondition {
        one_of: headers.contains_key(IF_MATCH).then(|| versions(headers, &IF_MATCH)),
        none_of: versions(headers, &IF_NONE_MATCH),
    }
}

fn versions(headers: &HeaderMap, name: &HeaderName) -> Vec<String> {
    let values = headers.get_all(name).iter().filter_map(|value| value.to_str().ok());
    let tags = values.flat_map(|value| value.split(','));
    // A reverse proxy marks a tag as weak when it compresses the response.
    let tags = tags.map(|tag| tag.trim().trim_start_matches("W/").trim_matches('"'));
    tags.filter_map(|tag| tag.split(SEPARATOR).next()).map(str::to_owned).collect()
}

/// Refuses a write with a precondition that its route cannot check.
pub(crate) fn refuse_any(headers: &HeaderMap) -> ApiResult<()> {
    let names_a_version = headers.get(IF_MATCH).is_some_and(|tag| tag != "*");
    if !names_a_version && headers.get(IF_NONE_MATCH).is_none_or(|tag| tag != "*") {
        return Ok(());
    }
    let detail = "this path cannot check If-Match or If-None-Match";
    Err(ApiError::new(Kind::Precondition, detail, "nothing was changed; omit the header"))
}
