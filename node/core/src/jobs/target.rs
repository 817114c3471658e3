//! A file that a job publishes, and the job's memory of its source.

use dela_catalogue::fetch::Validators;
use dela_dataset::{File, JobFile, Removals, Supplier};
use dela_protocol::edition::DataFile;
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use super::Jobs;
use crate::publish::{DatasetState, PublishError, blocking};

/// A copy of the state of one of a job's files. `JobEntry::store` writes it back.
#[derive(Debug, Clone)]
pub(super) struct Target {
    /// The id of the job.
    pub(super) job: String,
    pub(super) dataset: EntityId,
    /// The job's name for the file. A person may have given it another in the dataset.
    pub(super) name: String,
    pub(super) source: SourceState,
    /// When the current run found new data in its source, if it has.
    pub(super) changed_at: Option<Timestamp>,
}

/// The stored part of a [`Target`].
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct SourceState {
    /// The last response that was not held.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) last_fetch: Option<Fetch>,
    /// When the source was last known to have nothing new.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) unchanged_at: Option<Timestamp>,
}

/// The facts by which a later response is recognised as unchanged.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Fetch {
    pub(super) file: FileId,
    /// The delivery that has its rows. That had other bytes if only their order has changed.
    pub(super) same_as: FileId,
    pub(super) digest: Option<u64>,
    pub(super) validators: Validators,
    pub(super) fetched_at: Timestamp,
    /// When the file in a folder was last modified.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) modified_at: Option<Timestamp>,
    /// Its name in that folder.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) name: Option<String>,
    /// When the redaction rules that it was published under were last changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) rules_changed_at: Option<Timestamp>,
    /// False if a release up to 0.5.0 made it, which took some first pages for the whole table.
    #[serde(default)]
    pub(super) has_sought_end: bool,
}

/// A dataset's files at one moment, as its jobs see them.
#[derive(Debug)]
pub(super) struct DatasetFiles {
    pub(super) state: DatasetState,
    pub(super) removals: Removals,
}

impl Target {
    /// Returns the fetch that the file's last delivery came from.
    pub(super) fn delivered_fetch(&self, file: &JobFile) -> Option<Fetch> {
        let fetched = file.feed.delivered?.fetched;
        let last = self.source.last_fetch.clone().filter(|last| last.same_as == fetched);
        Some(last.unwrap_or_else(|| Fetch::reviewed(fetched)))
    }

    /// Returns whether its file has been published, and is no longer public.
    pub(super) fn has_vanished(&self, file: &JobFile) -> bool {
        // A state that was rebuilt from the records has forgotten the job.
        let is_forgotten = !file.is_known && self.source.last_fetch.is_some();
        file.editions.is_empty() && (file.feed.delivered.is_some() || is_forgotten)
    }
}

impl SourceState {
    /// Records that the source has nothing new. An export shows that only for the time when it was written.
    pub(super) fn confirm(&mut self, now: Timestamp) {
        self.unchanged_at = self.last_fetch.as_ref().map(|last| last.modified_at.unwrap_or(now));
    }
}

impl Fetch {
    /// Describes a file that a person has reviewed and published, of which only the hash is known.
    pub(super) fn reviewed(file: FileId) -> Self {
        Self {
            file,
            same_as: file,
            digest: None,
            validators: Validators::default(),
            fetched_at: Timestamp::default(),
            modified_at: None,
            name: None,
            rules_changed_at: None,
            has_sought_end: true,
        }
    }

    /// Returns whether it has the same bytes, or the same rows in another order.
    pub(super) fn has_same_rows(&self, other: &Self) -> bool {
        self.file == other.file || (self.digest.is_some() && self.digest == other.digest)
    }
}

impl DatasetFiles {
    /// Returns the file that a job knows by a name.
    pub(super) fn file(&self, job: &str, name: &str) -> JobFile {
        self.state.job_file(job, name, &self.removals)
    }

    /// Returns the file of a target.
    pub(super) fn file_of(&self, target: &Target) -> JobFile {
        self.file(&target.job, &target.name)
    }

    /// Returns the times of the public editions that a job has supplied.
    pub(super) fn edition_times(&self, job: &str) -> Vec<Timestamp> {
        let is_own = |file: &&File| file.job.as_ref().is_some_and(|feed| feed.job == job);
        let editions = self.state.files.iter().filter(is_own).flat_map(|file| &file.editions);
        // A state that was rebuilt or imported does not know all its suppliers.
        let supplied = editions
            .filter(|edition| matches!(edition.supplier, Supplier::Job | Supplier::Unknown));
        supplied.map(|edition| edition.issued_at).collect()
    }

    /// Returns each file that a job has published or that was held: its name in the dataset, and the
    /// job's name for it.
    pub(super) fn submitted_by<'a>(
        &'a self,
        job: &'a str,
    ) -> impl Iterator<Item = (&'a str, &'a str)> {
        self.state.files.iter().filter_map(move |file| {
            let feed = file.job.as_ref().filter(|feed| feed.job == job)?;
            let was_submitted = feed.delivered.is_some() || feed.withheld.is_some();
            was_submitted.then_some((file.name.as_str(), feed.name.as_str()))
        })
    }
}

impl Jobs {
    /// Returns a dataset's files as the signed records show them. Reads the disk.
    pub(super) fn files(&self, dataset: EntityId) -> Result<DatasetFiles, PublishError> {
        let own_files = self.0.publisher.own_files();
        Ok(DatasetFiles { state: own_files.state(dataset)?, removals: own_files.removals(dataset) })
    }

    /// Like [`Self::files`], on a blocking thread.
    pub(super) async fn read_files(&self, dataset: EntityId) -> Result<DatasetFiles, PublishError> {
        let jobs = self.clone();
        blocking(move || jobs.files(dataset)).await
    }

    /// Returns a dataset's signed files, with the outlines of their tables.
    pub(super) async fn signed_files(
        &self,
        dataset: EntityId,
    ) -> Result<Vec<DataFile>, PublishError> {
        let index = self.0.index.clone();
        blocking(move || Ok(index.public_files(&index.own(), &dataset)?)).await
    }

    /// Like [`Self::files`], but as they were last stored if the records cannot be read. The list of
    /// problems reports that.
    pub(super) fn known_files(&self, dataset: EntityId) -> DatasetFiles {
        let own_files = self.0.publisher.own_files();
        self.files(dataset).unwrap_or_else(|_| DatasetFiles {
            state: own_files.stored_state(dataset),
            removals: own_files.removals(dataset),
        })
    }
}
