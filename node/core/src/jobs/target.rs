//! A file that a job publishes, and the job's memory of it.

use dela_catalogue::fetch::Validators;
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use super::interruption::Interruption;

/// A copy of the state of one of a job's files. `JobEntry::store` writes it back.
#[derive(Debug, Clone)]
pub(super) struct Target {
    pub(super) dataset: EntityId,
    pub(super) name: String,
    pub(super) state: TargetState,
}

/// The stored part of a [`Target`].
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct TargetState {
    /// Why the next new edition waits for a person, until one from the job is public again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) interruption: Option<Interruption>,
    /// The editions that the job's first delivery may replace.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) first_editions: Option<Vec<FileId>>,
    /// The file's last removal that does not stop the job.
    pub(super) known_removal: Option<Timestamp>,
    pub(super) delivered: Option<Delivery>,
    /// The last file that was held.
    pub(super) held: Option<FileId>,
    /// The start of the run that held it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) held_at: Option<Timestamp>,
    /// When the source was last known to have nothing new.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) unchanged_at: Option<Timestamp>,
}

impl TargetState {
    /// Records that the source has nothing new. An export shows that only for the time when it was written.
    pub(super) fn confirm(&mut self, now: Timestamp) {
        self.unchanged_at = self.delivered.as_ref().map(|last| last.modified_at.unwrap_or(now));
    }
}

/// The last file that a job published.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Delivery {
    pub(super) file: FileId,
    pub(super) digest: Option<u64>,
    pub(super) validators: Validators,
    pub(super) fetched_at: Timestamp,
    /// When the file in a folder was last modified.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) modified_at: Option<Timestamp>,
    /// Its name in that folder.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) name: Option<String>,
    /// The file that was fetched, if `file` is its redacted form.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) original: Option<FileId>,
    /// When the redaction rules that it was published under were last changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) rules_changed_at: Option<Timestamp>,
}

impl Delivery {
    /// Returns the delivery of a file that a person has reviewed and published.
    pub(super) fn reviewed(file: FileId, fetched_at: Timestamp) -> Self {
        Self {
            file,
            digest: None,
            validators: Validators::default(),
            fetched_at,
            modified_at: None,
            name: None,
            original: None,
            rules_changed_at: None,
        }
    }

    /// Records the edition that it has become, which is another if it was redacted.
    pub(super) fn published_as(self, file: FileId) -> Self {
        let original = self.original.or(Some(self.file)).filter(|original| *original != file);
        Self { file, original, ..self }
    }

    /// Returns whether it has the same bytes, or the same rows in another order.
    pub(super) fn has_same_rows(&self, other: &Self) -> bool {
        self.original.unwrap_or(self.file) == other.file
            || (self.digest.is_some() && self.digest == other.digest)
    }
}
