//! Remembers expired editions, so that a removal for personal data can still name them.
//!
//! Their bytes are gone here, but stores keep their first rows, and a node with an outdated list
//! still serves them.

use std::io;
use std::path::PathBuf;

use dela_os::state_file::StateFile;
use dela_protocol::edition::{DataFile, Edition};
use dela_protocol::id::{EntityId, FileId, Sha256};
use dela_protocol::time::Timestamp;

use super::shared_edition::SharedEdition;
use super::{Placed, former};
use crate::publish::storage::Storage;
use crate::publish::storage::dataset_state;

const EXPIRED: StateFile<Vec<SharedEdition>> = StateFile::declared("expired/*");

/// The most for one dataset: three weeks of an hourly job. Each expiry writes them all, about 70 kB.
const EXPIRED_MAX: usize = 500;

/// Returns an edition of which only the hash and the time are still known. A removal needs no more.
pub(super) const fn bare_edition(file: FileId, issued_at: Timestamp) -> Edition {
    let sha256 = Sha256::from_bytes([0; 32]);
    Edition { file, issued_at, sha256, bytes: 0, media_type: String::new(), tables: Vec::new() }
}

impl Storage {
    fn expired_folder(&self) -> PathBuf {
        self.index.reader().removals().data_folder().join("expired")
    }

    /// Records the editions of this file as expired.
    pub(in crate::publish) fn note_expired(
        &self,
        dataset: EntityId,
        expired: &DataFile,
    ) -> io::Result<()> {
        let path = self.expired_folder().join(dataset.to_string());
        let mut all = EXPIRED.read(&path)?.present().unwrap_or_default();
        for &Edition { file, bytes, issued_at, .. } in &expired.editions {
            all.insert(0, SharedEdition { file, name: expired.name.clone(), bytes, issued_at });
        }
        all.truncate(EXPIRED_MAX);
        EXPIRED.write(&path, &all)
    }

    /// Returns the expired editions, and those that were left in former federations, whose hashes
    /// `is_wanted` selects.
    pub(super) fn past_editions(
        &self,
        is_wanted: impl Fn(&FileId) -> bool,
    ) -> io::Result<Vec<Placed>> {
        let mut found = Vec::new();
        let mut add = |dataset: EntityId, editions: Vec<SharedEdition>| {
            for SharedEdition { file, name, issued_at, .. } in editions {
                if is_wanted(&file) {
                    found.push((dataset, name, bare_edition(file, issued_at)));
                }
            }
        };
        let folder = self.expired_folder();
        for dataset in dataset_state::datasets(&folder)? {
            add(
                dataset,
                EXPIRED.read(&folder.join(dataset.to_string()))?.present().unwrap_or_default(),
            );
        }
        for (dataset, editions) in former::left_behind(self.index.reader().removals().data_folder())
        {
            add(dataset, editions);
        }
        Ok(found)
    }
}
