//! Client methods for the trash. All of them need a token.

use std::io::Read;

use dela_protocol::api::{EditionReport, TrashList};
use ureq::http::{Method, Request, StatusCode};

use super::{Answer, Client, ClientError, ResponseReader};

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
    pub fn trash(&self) -> Result<Answer<TrashList>, ClientError> {
        self.with_the_token(Method::GET, &["trash"], &[], None::<&()>)
    }

    /// `DELETE /api/v1/trash/{id}`: permanently deletes a file in the trash.
    pub fn delete_trashed(&self, id: &str) -> Result<Answer<TrashList>, ClientError> {
        self.with_the_token(Method::DELETE, &["trash", id], &[], None::<&()>)
    }

    /// `DELETE /api/v1/trash`: permanently deletes all files in the trash.
    pub fn empty_trash(&self) -> Result<Answer<TrashList>, ClientError> {
        self.with_the_token(Method::DELETE, &["trash"], &[], None::<&()>)
    }

    /// `POST /api/v1/trash/{id}/restore`: shares a file from the trash again.
    pub fn restore_trashed(
        &self,
        id: &str,
        options: &RestoreOptions,
    ) -> Result<Answer<EditionReport>, ClientError> {
        let query = [
            ("dataset", options.dataset.as_deref()),
            ("name", options.name.as_deref()),
            ("anyway", options.anyway.then_some("true")),
            ("language", options.language),
        ];
        let query: Vec<_> =
            query.into_iter().filter_map(|(key, value)| Some((key, value?))).collect();
        self.with_the_token(Method::POST, &["trash", id, "restore"], &query, None::<&()>)
    }

    /// `GET /api/v1/trash/{id}`: downloads the newest edition of a file in the trash.
    pub fn trashed_file(&self, id: &str) -> Result<Box<dyn Read>, ClientError> {
        self.private_file(&["api", "v1", "trash", id])
    }

    /// Downloads a file that needs a token.
    pub(super) fn private_file(&self, path: &[&str]) -> Result<Box<dyn Read>, ClientError> {
        let token = self.token.find(self)?;
        let request = Request::get(self.node.url(path, &[]));
        let mut response = self.send(request, (), Some(&token))?;
        if response.status() != StatusCode::OK {
            return Err(self.refusal(&mut response, Some(&token)));
        }
        let body = response.into_body().into_reader();
        Ok(Box::new(ResponseReader { body, node: self.node.to_string() }))
    }
}
