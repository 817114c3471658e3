//! Manifests: for each dataset with files, a local record of their names and editions.
//!
//! Files are stored under their hashes, and only signed records give them names. A manifest
//! repeats that outside the store, so that a file can still be named and recovered after its
//! record is gone. It also records which editions were read from links.

use std::collections::BTreeSet;
use std::io;
use std::path::PathBuf;

use dela_os::state_file::{self, StateFile};
use dela_protocol::edition::DataFile;
use dela_protocol::id::{EntityId, FileId};
use serde::{Deserialize, Serialize};

const MANIFEST: StateFile<Manifest> = StateFile::declared("manifests/*");

/// The files of one dataset, as they were last signed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Manifest {
    /// The dataset's encoded description in Base64, if it has uploaded files.
    pub(super) description: Option<String>,
    /// The files, without the outlines of their tables.
    pub(super) files: Vec<DataFile>,
    /// The editions that were read from links. All others were uploaded.
    pub(super) linked: BTreeSet<FileId>,
}

impl Manifest {
    /// Returns the names of the files that have an uploaded edition.
    pub(super) fn uploaded(&self) -> Vec<String> {
        let is_uploaded =
            |file: &&DataFile| file.editions.iter().any(|one| !self.linked.contains(&one.file));
        self.files.iter().filter(is_uploaded).map(|file| file.name.clone()).collect()
    }
}

/// The folder of manifests.
#[derive(Debug, Clone)]
pub(super) struct Manifests(pub(super) PathBuf);

impl Manifests {
    /// Returns the manifest of a dataset; an empty one if there is none or it is damaged.
    pub(super) fn read(&self, dataset: &EntityId) -> io::Result<Manifest> {
        let path = self.0.join(dataset.to_string());
        // A damaged one is rebuilt from the records. Files that it alone named go to the trash.
        Ok(MANIFEST.read(&path)?.present().unwrap_or_default())
    }

    /// Stores the manifest of a dataset, or removes it if it has no files.
    pub(super) fn write(&self, dataset: &EntityId, manifest: &Manifest) -> io::Result<()> {
        let path = self.0.join(dataset.to_string());
        if manifest.files.is_empty() {
            return state_file::remove(&path);
        }
        MANIFEST.write(&path, manifest)
    }
}
