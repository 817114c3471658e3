//! Client methods for the trash. All of them need a token.

use std::io::Read;

use dela_protocol::api::{EditionReport, TrashList};
use ureq::http::Method;

use super::{ApiResult, Client, ClientError, build_query};

/// The options for restoring a file from the trash.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct RestoreOptions {
    /// The dataset to restore it to, instead of its own.
    pub dataset: Option<String>,
    /// The name to share it under, instead of its own.
    pub name: Option<String>,
    /// Whether to share it despite privacy findings.
    pub anyway: bool,
    /// The language of findings and warnings: `sv` or `en`.
    pub language: Option<&'static str>,
}

impl Client {
    /// `GET /api/v1/trash`: lists the trash.
    pub fn trash(&self) -> ApiResult<TrashList> {
        self.call(Method::GET, &["trash"], &[])
    }

    /// `DELETE /api/v1/trash/{id}`: permanently deletes a file in the trash.
    pub fn delete_trashed(&self, id: &str) -> ApiResult<TrashList> {
        self.call(Method::DELETE, &["trash", id], &[])
    }

    /// `DELETE /api/v1/trash/{id}?personal_data`: erases a file in the trash as personal data.
    pub(crate) fn erase_trashed_personal_data(&self, id: &str) -> ApiResult<TrashList> {
        self.call(Method::DELETE, &["trash", id], &[("personal_data", "true")])
    }

    /// `DELETE /api/v1/trash`: permanently deletes all files in the trash.
    pub fn empty_trash(&self) -> ApiResult<TrashList> {
        self.call(Method::DELETE, &["trash"], &[])
    }

    /// `POST /api/v1/trash/{id}/restore`: shares a file from the trash again.
    pub fn restore_trashed(&self, id: &str, options: &RestoreOptions) -> ApiResult<EditionReport> {
        let query = build_query(&[
            ("dataset", options.dataset.as_deref()),
            ("name", options.name.as_deref()),
            ("anyway", options.anyway.then_some("true")),
            ("language", options.language),
        ]);
        self.call(Method::POST, &["trash", id, "restore"], &query)
    }

    /// `GET /api/v1/trash/{id}`: downloads the newest edition of a file in the trash.
    pub fn trashed_file(&self, id: &str) -> Result<Box<dyn Read>, ClientError> {
        self.download_file(&self.api_url(&["trash", id], &[]), Some(&self.token.find(self)?))
    }
}
