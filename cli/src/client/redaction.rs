//! Client methods for a file's redaction rules. They need a token.

use dela_protocol::api::{EditionReport, Extended, NewJob, UploadNotices};
use dela_protocol::id::FileId;
use dela_tables::redaction::VisibleValues;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use ureq::http::Method;

use super::schemas::FilePreview;
use super::{ApiResult, Client};

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct FileRedaction {
    pub(crate) rules: Vec<DescribedRule>,
    pub(crate) partial_rules: Vec<PartialRule>,
    pub(crate) is_lost: bool,
    pub(crate) inherited_from: Option<String>,
    pub(crate) original_columns: Vec<String>,
    /// The public edition after a change.
    pub(crate) file: Option<Extended<EditionReport, UploadNotices>>,
    /// The effect of a change on each file.
    pub(crate) files: Vec<RedactedFile>,
    /// The files of the series that a change to one file has not reached.
    pub(crate) other_files: Vec<String>,
    pub(crate) visible_values: Vec<VisibleValues>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct RedactedFile {
    pub(crate) name: String,
    pub(crate) outcome: String,
    pub(crate) rows: Option<u64>,
    pub(crate) messages: Vec<String>,
    pub(crate) private_editions: Vec<FileId>,
}

/// The result of a job's dry run.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct JobPreview {
    pub(crate) would_publish: bool,
    #[serde(default)]
    pub(crate) ending: Option<String>,
    #[serde(flatten)]
    pub(crate) file: FilePreview,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct DescribedRule {
    pub(crate) text: String,
    pub(crate) rows: Option<u64>,
}

/// A rule that only some files of a series have.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct PartialRule {
    pub(crate) index: usize,
    pub(crate) not_in: Vec<String>,
}

impl Client {
    /// `POST /api/v1/job-previews`: fetches a job's file without publishing it.
    pub(crate) fn preview_job(
        &self,
        job: &NewJob,
        query: &[(&str, &str)],
    ) -> ApiResult<JobPreview> {
        self.call_with(Method::POST, &["job-previews"], query, job)
    }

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
