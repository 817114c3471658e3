//! Client methods for the editions that wait for review. All of them need a token.

use std::io::Read;

use dela_protocol::api::{EditionReport, Finding};
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};
use ureq::http::Method;

use super::schemas::FilePreview;
use super::{ApiResult, Client, ClientError, flag_parameter};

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
    #[serde(default)]
    pub(crate) broken_rules: Vec<String>,
    #[serde(default)]
    pub(crate) closed_file: Option<String>,
    #[serde(default)]
    pub(crate) questions: Vec<HeldQuestion>,
}

/// A question that a parameter of `accept` answers.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct HeldQuestion {
    pub(crate) parameter: String,
    #[serde(default)]
    pub(crate) about: String,
    #[serde(default)]
    pub(crate) columns: Vec<String>,
}

/// The editions of a dataset that do not expire.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct KeptEditions {
    pub(crate) editions: Vec<KeptEdition>,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct KeptEdition {
    pub(crate) name: String,
    pub(crate) edition: FileId,
}

/// The settings of a dataset's guard. In a request, `None` keeps a setting.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct GuardChange {
    pub(crate) hold_uploads: Option<bool>,
    pub(crate) allow_shrink: Option<bool>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) closed_periods: Option<String>,
}

impl Client {
    /// `GET /api/v1/held`: lists the editions that wait for review.
    pub(crate) fn held(&self, language: &str) -> ApiResult<WaitingEditions> {
        self.call(Method::GET, &["held"], &[("language", language)])
    }

    /// `GET /api/v1/held/{id}`: compares a held edition with the public one.
    pub(crate) fn compare_held(
        &self,
        id: &str,
        redact: Option<&str>,
        language: &str,
    ) -> ApiResult<FilePreview> {
        let mut query = vec![("language", language)];
        query.extend(redact.map(|change| ("redact", change)));
        self.call(Method::GET, &["held", id], &query)
    }

    /// `GET /api/v1/held/{id}/file`: downloads a held edition.
    pub(crate) fn held_file(&self, id: &str) -> Result<Box<dyn Read>, ClientError> {
        self.download_file(&self.api_url(&["held", id, "file"], &[]), Some(&self.token.find(self)?))
    }

    /// `POST /api/v1/held/{id}/accept`: publishes or keeps an edition.
    pub(crate) fn accept_held(
        &self,
        id: &str,
        query: &[(&str, &str)],
    ) -> ApiResult<WaitingEdition> {
        self.call(Method::POST, &["held", id, "accept"], query)
    }

    /// `DELETE /api/v1/held/{id}`: deletes or undoes an edition.
    pub(crate) fn discard_held(&self, id: &str) -> ApiResult<WaitingEdition> {
        self.call(Method::DELETE, &["held", id], &[])
    }

    /// `POST /api/v1/datasets/{id}/files/current`: makes an earlier edition current.
    pub(crate) fn make_current(
        &self,
        dataset: &str,
        name: &str,
        edition: &FileId,
        anyway: bool,
    ) -> ApiResult<EditionReport> {
        let edition = edition.to_string();
        let mut query = vec![("name", name), ("edition", edition.as_str())];
        query.extend(flag_parameter("anyway", anyway));
        self.call(Method::POST, &["datasets", dataset, "files", "current"], &query)
    }

    /// `GET /api/v1/datasets/{id}/files/kept`: lists the editions that do not expire.
    pub(crate) fn kept_editions(&self, dataset: &str) -> ApiResult<KeptEditions> {
        self.call(Method::GET, &["datasets", dataset, "files", "kept"], &[])
    }

    /// `PUT` or `DELETE /api/v1/datasets/{id}/files/kept`: keeps an edition, or stops keeping it.
    pub(crate) fn keep_edition(
        &self,
        dataset: &str,
        name: &str,
        edition: &FileId,
        is_kept: bool,
    ) -> ApiResult<KeptEditions> {
        let method = if is_kept { Method::PUT } else { Method::DELETE };
        let edition = edition.to_string();
        let query = [("name", name), ("edition", edition.as_str())];
        self.call(method, &["datasets", dataset, "files", "kept"], &query)
    }

    /// `GET` or `PATCH /api/v1/datasets/{id}/guard`: returns a dataset's guard after any change.
    pub(crate) fn guard(&self, dataset: &str, change: &GuardChange) -> ApiResult<GuardChange> {
        let path = ["datasets", dataset, "guard"];
        if *change == GuardChange::default() {
            return self.call(Method::GET, &path, &[]);
        }
        self.call_with(Method::PATCH, &path, &[], change)
    }
}
