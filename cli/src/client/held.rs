//! Client methods for the editions that wait for review. All of them need a token.

use std::io::Read;

use dela_protocol::api::{EditionReport, Finding};
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};
use ureq::http::Method;

use super::schemas::FilePreview;
use super::{Answer, Client, ClientError};

const NO_BODY: Option<&()> = None;

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct WaitingEditions {
    pub(crate) editions: Vec<WaitingEdition>,
}

/// An edition that is held, or that was published with a sharp change.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct WaitingEdition {
    pub(crate) id: String,
    pub(crate) dataset: EntityId,
    pub(crate) title: String,
    pub(crate) name: String,
    pub(crate) is_published: bool,
    pub(crate) since: Timestamp,
    pub(crate) findings: Vec<Finding>,
}

/// The settings of a dataset's guard. In a request, `None` keeps a setting.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct GuardChange {
    pub(crate) hold_uploads: Option<bool>,
    pub(crate) allow_shrink: Option<bool>,
}

impl Client {
    /// `GET /api/v1/held`: lists the editions that wait for review.
    pub(crate) fn held(&self, language: &str) -> Result<Answer<WaitingEditions>, ClientError> {
        self.with_the_token(Method::GET, &["held"], &[("language", language)], NO_BODY)
    }

    /// `GET /api/v1/held/{id}`: compares a held edition with the public one.
    pub(crate) fn compare_held(
        &self,
        id: &str,
        language: &str,
    ) -> Result<Answer<FilePreview>, ClientError> {
        self.with_the_token(Method::GET, &["held", id], &[("language", language)], NO_BODY)
    }

    /// `GET /api/v1/held/{id}/file`: downloads a held edition.
    pub(crate) fn held_file(&self, id: &str) -> Result<Box<dyn Read>, ClientError> {
        self.private_file(&["api", "v1", "held", id, "file"])
    }

    /// `POST /api/v1/held/{id}/accept`: publishes or keeps an edition.
    pub(crate) fn accept_held(
        &self,
        id: &str,
        anyway: bool,
    ) -> Result<Answer<WaitingEdition>, ClientError> {
        let query = Vec::from_iter(anyway.then_some(("anyway", "true")));
        self.with_the_token(Method::POST, &["held", id, "accept"], &query, NO_BODY)
    }

    /// `DELETE /api/v1/held/{id}`: deletes or undoes an edition.
    pub(crate) fn discard_held(&self, id: &str) -> Result<Answer<WaitingEdition>, ClientError> {
        self.with_the_token(Method::DELETE, &["held", id], &[], NO_BODY)
    }

    /// `POST /api/v1/datasets/{id}/files/current`: makes an earlier edition current.
    pub(crate) fn make_current(
        &self,
        dataset: &str,
        name: &str,
        edition: &FileId,
    ) -> Result<Answer<EditionReport>, ClientError> {
        let edition = edition.to_string();
        let query = [("name", name), ("edition", edition.as_str())];
        self.with_the_token(
            Method::POST,
            &["datasets", dataset, "files", "current"],
            &query,
            NO_BODY,
        )
    }

    /// `GET` or `PATCH /api/v1/datasets/{id}/guard`: returns a dataset's guard after any change.
    pub(crate) fn guard(
        &self,
        dataset: &str,
        change: &GuardChange,
    ) -> Result<Answer<GuardChange>, ClientError> {
        let change = Some(change).filter(|change| **change != GuardChange::default());
        let method = if change.is_some() { Method::PATCH } else { Method::GET };
        self.with_the_token(method, &["datasets", dataset, "guard"], &[], change)
    }
}
