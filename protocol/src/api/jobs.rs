//! API types for jobs, which fetch tables on a schedule, for fetching links, and for e-mail.

use serde::{Deserialize, Serialize};

use crate::time::Timestamp;

/// `POST /api/v1/jobs`: the definition of a job.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct NewJob {
    /// The dataset: its id, a prefix of that, or its IRI.
    pub dataset: String,
    /// The name of the file that the job publishes. With `*`, it publishes every matching file of a
    /// folder, each under its own name.
    pub file: String,
    /// An HTTP or PostgreSQL URL, `database:NAME`, `folder:NAME/PATTERN` or `command:NAME`.
    pub from: String,
    /// The SQL query, for a database.
    pub query: Option<String>,
    /// The interval between runs. The default is a day.
    pub every_minutes: Option<u32>,
    /// The time of day in UTC, as `HH:MM`, for an interval of whole days. The default is between
    /// 03:00 and 04:00.
    pub at: Option<String>,
}

impl NewJob {
    /// The `file` of a job that publishes every matching file. It is no field of its own, because
    /// released clients reject a definition with unknown fields.
    pub const EVERY_FILE: &str = "*";

    /// Returns whether the job publishes every matching file of a folder.
    pub fn is_every_file(&self) -> bool {
        self.file == Self::EVERY_FILE
    }

    /// Returns the name of the job's file, or the pattern of its files.
    pub fn label(&self) -> &str {
        let pattern = self.from.rsplit_once('/').map(|(_, pattern)| pattern);
        pattern.filter(|pattern| self.is_every_file() && !pattern.is_empty()).unwrap_or(&self.file)
    }
}

/// `PATCH /api/v1/jobs/{id}`: the settings to change.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct JobChange {
    /// The source.
    pub from: Option<String>,
    /// The query. An empty text removes it.
    pub query: Option<String>,
    /// The interval.
    pub every_minutes: Option<u32>,
    /// The time of day. An empty text restores the default.
    pub at: Option<String>,
    /// Whether the job is paused. `false` also resumes it after its file was removed.
    pub is_paused: Option<bool>,
}

/// A job and its state.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Job {
    /// Its id.
    pub id: String,
    /// Its definition, with the dataset's whole id. Keys in the URL are masked.
    pub definition: NewJob,
    /// The title of its dataset at the last run.
    pub title: String,
    /// `new`, `running`, `paused`, `removed`, or the outcome of its last run. `held` becomes
    /// `published` when a person accepts the edition.
    pub state: String,
    /// When it runs next, unless it is paused.
    pub next_at: Option<Timestamp>,
    /// The progress of the current run, once it has started.
    pub progress: Option<JobProgress>,
    /// The last run that has ended.
    pub last_run: Option<JobRun>,
    /// The files in the folder at the last run, if the job publishes every matching file.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<JobFile>,
    /// The name of its file in the dataset, if a person has renamed the file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub published_as: Option<String>,
    /// When its source last had new data, even if those were held.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub changed_at: Option<Timestamp>,
}

impl Job {
    /// Returns the present name of its file, or the pattern of its files.
    #[doc(hidden)]
    pub fn label(&self) -> &str {
        self.published_as.as_deref().unwrap_or_else(|| self.definition.label())
    }
}

/// A file of a job that publishes every matching file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct JobFile {
    /// Its name, in the folder and in the dataset.
    pub name: String,
    /// `new` while it waits for the review of the job's first file, `removed`, or the outcome of
    /// its last run.
    pub state: String,
    /// Its part of the last run.
    pub last_run: Option<JobRun>,
}

/// How much a run has fetched.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct JobProgress {
    /// The rows so far, or 0 if the source is a file.
    pub rows: u64,
    /// The number of rows that the source states.
    pub rows_total: Option<u64>,
    /// The bytes so far.
    pub bytes: u64,
}

/// A run that has ended.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct JobRun {
    /// When it started.
    pub started_at: Timestamp,
    /// When it ended.
    pub ended_at: Timestamp,
    /// `published`, `unchanged`, `held` or `failed`.
    pub outcome: String,
    /// The rows of the table, if it was read.
    pub rows: Option<u64>,
    /// The kind of failure, such as `incomplete` or `database`.
    pub reason: Option<String>,
    /// Why it failed or was held, or which files of a folder it published.
    pub message: Option<String>,
    /// The remedy.
    pub hint: Option<String>,
}

/// `GET /api/v1/jobs`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct JobList {
    /// The jobs, with those that need attention first.
    pub jobs: Vec<Job>,
    /// The databases, folders and commands that the operator has defined.
    pub sources: Vec<String>,
}

/// `GET /api/v1/jobs/{id}/log`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct JobLog {
    /// The latest runs, newest first.
    pub runs: Vec<JobRun>,
}

/// `POST /api/v1/links/fetch`: the links to fetch now.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct LinkSelection {
    /// The URL of a link, or the id or IRI of a dataset. The default is all links.
    pub link: Option<String>,
}

/// `POST /api/v1/mail/test`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct MailReport {
    /// The addresses for which the mail server accepted the message.
    pub recipients: Vec<String>,
}
