//! The client method for a file's contract. It needs a token.

use serde::{Deserialize, Serialize};
use ureq::http::Method;

use super::{ApiResult, Client};

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct FileContract {
    pub(crate) rules: Vec<ContractRule>,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct ContractRule {
    pub(crate) rule: String,
    pub(crate) text: String,
    pub(crate) is_relaxed: bool,
    pub(crate) is_relaxed_by_guard: bool,
}

#[derive(Debug, Serialize)]
pub(crate) struct ContractChange<'a> {
    pub(crate) relax: &'a [String],
    pub(crate) enforce: &'a [String],
}

impl Client {
    /// `GET` or `PATCH /api/v1/datasets/{id}/contract`: returns a file's contract after any change.
    pub(crate) fn contract(
        &self,
        dataset: &str,
        name: Option<&str>,
        change: &ContractChange<'_>,
        language: &str,
    ) -> ApiResult<FileContract> {
        let path = ["datasets", dataset, "contract"];
        let mut query = vec![("language", language)];
        query.extend(name.map(|name| ("name", name)));
        if change.relax.is_empty() && change.enforce.is_empty() {
            return self.call(Method::GET, &path, &query);
        }
        self.call_with(Method::PATCH, &path, &query, change)
    }
}
