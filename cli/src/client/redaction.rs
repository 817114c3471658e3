//! Client methods for a file's redaction rules. They need a token.

use dela_protocol::api::{EditionReport, Extended, UploadNotices};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use ureq::http::Method;

use super::{ApiResult, Client};

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct FileRedaction {
    pub(crate) rules: Vec<DescribedRule>,
    pub(crate) is_lost: bool,
    pub(crate) inherited_from: Option<String>,
    pub(crate) original_columns: Vec<String>,
    /// The public edition after a change.
    pub(crate) file: Option<Extended<EditionReport, UploadNotices>>,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct DescribedRule {
    pub(crate) text: String,
    pub(crate) rows: Option<u64>,
}

impl Client {
    /// `GET` or `PATCH /api/v1/datasets/{id}/redaction`: returns a file's rules after any change.
    pub(crate) fn redaction(
        &self,
        dataset: &str,
        query: &[(&str, &str)],
        change: Option<&Value>,
    ) -> ApiResult<FileRedaction> {
        let path = ["datasets", dataset, "redaction"];
        match change {
            None => self.call(Method::GET, &path, query),
            Some(change) => self.call_with(Method::PATCH, &path, query, change),
        }
    }
}
