//! The condition under which a write may happen, so that two writers cannot overwrite each other.
//!
//! Invariant: it is checked under the publishing lock.

use dela_protocol::edition::DataFile;
use dela_protocol::id::{EntityId, RecordId};

use super::{CommitError, PublishError, PublishGuard, Publisher};
use crate::query::{DatasetName, dataset_kind};

/// Stands for every version of something that exists.
const ANY: &str = "*";

/// The versions that the target of a write must have, or must not have. A version is a
/// [`dataset_version`], the id of the description's record, or the hash of a file's newest edition.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Precondition {
    /// The target must have one of these versions.
    pub one_of: Option<Vec<String>>,
    /// The target must have none of these versions.
    pub none_of: Vec<String>,
}

/// Returns the version of a dataset's description and files. It is the same on every node.
pub fn dataset_version(record: &RecordId, files: &[DataFile]) -> String {
    let mut hasher = blake3::Hasher::new();
    hasher.update(record.as_bytes());
    hasher.update(serde_json::json!(files).to_string().as_bytes());
    format!("{:.24}", hasher.finalize().to_hex().as_str())
}

impl Precondition {
    /// Returns whether it names a version, which shows that the request means the published entry.
    pub(super) const fn names_a_version(&self) -> bool {
        self.one_of.is_some()
    }

    /// Requires that the entry still has this record, or without one that it does not exist.
    pub fn unchanged(record: Option<RecordId>) -> Self {
        match record {
            Some(record) => Self { one_of: Some(vec![record.to_string()]), none_of: Vec::new() },
            None => Self { one_of: None, none_of: vec![ANY.to_owned()] },
        }
    }
}

impl Publisher {
    /// Returns the current versions of an entry or of one of its files, with that of the dataset
    /// first. Reads the disk.
    pub(super) fn versions(
        &self,
        id: &EntityId,
        file: Option<&str>,
    ) -> Result<Vec<String>, PublishError> {
        let record = self.index.reader().newest(id)?;
        let Some(record) = record.filter(|record| dataset_kind(record.kind()).is_some()) else {
            return Ok(Vec::new());
        };

        let files = self.index.public_files(&record.agency(), id)?;
        let mut versions = vec![dataset_version(&record.id(), &files)];
        let target_version = match file {
            Some(name) => {
                let file = files.iter().find(|file| file.name == name);
                file.and_then(DataFile::newest).map(|edition| edition.file.to_string())
            }
            None => Some(record.id().to_string()),
        };
        if let Some(version) = target_version {
            versions.extend([version, ANY.to_owned()]);
        }
        Ok(versions)
    }
}

impl PublishGuard {
    /// Fails unless an entry, or its file with this name, meets a precondition.
    pub(super) async fn require(
        &self,
        precondition: &Precondition,
        entry: &DatasetName,
        file: Option<&str>,
    ) -> Result<(), CommitError> {
        if *precondition == Precondition::default() {
            return Ok(());
        }

        let target = if file.is_some() { "file" } else { "dataset" };
        let entry = entry.clone();
        let file = file.map(str::to_owned);
        let current_versions = self.blocking(move |this| {
            let id = match this.index.own_first(entry)? {
                DatasetName::Id(id) => id,
                other => this.index.record(&other)?.entity(),
            };
            this.versions(&id, file.as_deref())
        });
        let current_versions = current_versions.await?;

        let has_any_of =
            |versions: &[String]| versions.iter().any(|version| current_versions.contains(version));
        if let Some(required) = &precondition.one_of
            && !has_any_of(required)
        {
            return Err(CommitError::Changed(target));
        }
        if has_any_of(&precondition.none_of) {
            return Err(CommitError::Exists(target));
        }
        Ok(())
    }
}
