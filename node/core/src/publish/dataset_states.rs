//! The unsigned state of each dataset: its settings for checks, the last good edition of each doubtful
//! file, and a restriction that must outlast its description.
//!
//! Invariant: the state has no content of a file, so a removed file leaves no cell here.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::PathBuf;

use dela_os::data_folder::damage;
use dela_os::state_file::{self, StateFile, Stored};
use dela_protocol::edition::{DataFile, Edition};
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::time::Timestamp;
use dela_tables::contract::Rule;
use serde::{Deserialize, Serialize};

const STATE: StateFile<DatasetState> = StateFile::declared("guards/*");

/// How the node treats a sharp change in the files of a dataset.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct GuardSettings {
    /// Whether a program's upload is held for a sharp change, as a link's file always is.
    pub holds_uploads: bool,
    /// Whether the tables may lose most of their rows without a concern.
    pub may_shrink: bool,
}

impl GuardSettings {
    /// Returns whether they turn off a rule in the contracts of all the dataset's files.
    pub(crate) fn relaxes(self, rule: Rule) -> bool {
        self.may_shrink && rule == Rule::Rows
    }
}

/// An edition that later ones are compared with, until a person has seen their sharp change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Baseline {
    pub(crate) edition: FileId,
    /// When the first edition with a sharp change was published.
    pub(crate) since: Timestamp,
}

/// A file whose newest edition was published despite a concern.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DoubtfulFile {
    /// The last edition without a concern. The limit on editions does not delete it.
    pub(crate) last_good: FileId,
    /// `None` once a person has accepted the change.
    pub(crate) baseline: Option<Baseline>,
    /// Whether those editions have moved to the trash, because the file is redacted.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub(crate) is_private: bool,
}

impl DoubtfulFile {
    /// Returns whether its last good edition has not been removed from the file.
    pub(crate) fn has_last_good(&self, file: &DataFile) -> bool {
        self.is_private || file.editions.iter().any(|edition| edition.file == self.last_good)
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DatasetState {
    pub(crate) settings: GuardSettings,
    /// By file name.
    pub(crate) doubtful: BTreeMap<String, DoubtfulFile>,
    /// The hash of the last fields that came together with a file, as from `dela put --new`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) last_fields: Option<String>,
    /// The IRI of the access rights that restricted the dataset when it was last withdrawn.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) withdrawn_rights: Option<String>,
    /// The hashes of the values that the files gave the dataset's description.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) filled_in: BTreeSet<String>,
    /// The names that editions had until a person replaced them with a file of another name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) former_names: BTreeMap<FileId, String>,
    /// Whether the dataset was or may have been restricted, and nobody has stated that it is public.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub(crate) may_be_restricted: bool,
}

impl DatasetState {
    /// Updates the former names after a file has got an edition, and perhaps lost a name.
    pub(crate) fn note_names(&mut self, files: &[DataFile], name: &str, former: Option<&String>) {
        let listed: BTreeSet<_> =
            files.iter().flat_map(|file| &file.editions).map(|edition| edition.file).collect();
        self.former_names.retain(|edition, _| listed.contains(edition));
        let mut editions =
            files.iter().filter(|file| file.name == name).flat_map(|file| &file.editions);
        let Some(newest) = editions.next() else { return };
        if let Some(former) = former {
            for edition in editions {
                self.former_names.entry(edition.file).or_insert_with(|| former.clone());
            }
        }
        self.former_names.remove(&newest.file);
    }

    /// Returns a file's baseline, unless its edition was removed.
    pub(crate) fn baseline(&self, file: &DataFile) -> Option<&Baseline> {
        let doubtful = self.doubtful.get(&file.name)?;
        let baseline = doubtful.baseline.as_ref()?;
        let is_listed = file.editions.iter().any(|edition| edition.file == baseline.edition);
        (is_listed || doubtful.is_private).then_some(baseline)
    }

    /// Returns a file's editions without those that await a review, newest first.
    pub(crate) fn approved_editions<'a>(&self, file: &'a DataFile) -> &'a [Edition] {
        let Some(baseline) = self.baseline(file) else { return &file.editions };
        let first = file.editions.iter().position(|edition| edition.file == baseline.edition);
        first.map_or(&[], |first| &file.editions[first..])
    }
}

/// The folder of states. A dataset with the default state has no file there.
#[derive(Debug, Clone)]
pub(crate) struct DatasetStates(pub(crate) PathBuf);

impl DatasetStates {
    pub(crate) fn read(&self, dataset: &EntityId) -> io::Result<DatasetState> {
        Ok(match STATE.read(&self.0.join(dataset.to_string()))? {
            Stored::Present(state) => state,
            Stored::Missing => DatasetState::default(),
            Stored::Lost => {
                let settings = GuardSettings { holds_uploads: true, may_shrink: false };
                DatasetState { settings, may_be_restricted: true, ..DatasetState::default() }
            }
        })
    }

    /// Changes the state of a dataset. The caller holds the publishing lock.
    pub(crate) fn update(
        &self,
        dataset: &EntityId,
        change: impl FnOnce(&mut DatasetState),
    ) -> io::Result<()> {
        let before = self.read(dataset)?;
        let mut state = before.clone();
        let path = self.0.join(dataset.to_string());
        change(&mut state);
        if state == before {
            Ok(())
        } else if state == DatasetState::default() && !damage::is_set_aside(&path) {
            state_file::remove(&path)
        } else {
            STATE.write(&path, &state)
        }
    }
}
