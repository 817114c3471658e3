//! Whether a data folder is the original, which decides whether its node may sign.
//!
//! Everything that a second node with the same identity, a twin, signs also applies to the original.
//! A folder that was copied may well have one, even if that is switched off. A restored one probably
//! replaces the original.
//!
//! Invariants:
//! - A copied node signs nothing until a person confirms it. Nor does a restored one that has heard
//!   of a twin. A twin is only a peer's claim, so it stops no other node.
//! - Only a person ends a hold. It outlasts restarts and the twin itself.

use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::{fs, io};

use serde::{Deserialize, Serialize};

use super::restore_point::RestorePoint;
use crate::disk;
use crate::state_file::StateFile;

const NAME: &str = "provenance";
const FILE: StateFile<Record> = StateFile::declared(NAME);

/// A file that is written once, so that its inode changes only if the folder is copied.
const ANCHOR: &str = "inception.cose";

/// The origin of a data folder.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Provenance {
    /// It was created here, or a person has confirmed that it is the agency's only node.
    Original,
    /// It was restored, or has returned to a snapshot.
    Copy,
    /// It was copied, or it was restored and has heard of a twin since. Its node signs nothing.
    Held,
}

#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Record {
    provenance: Provenance,
    /// The result of [`location`] when the record was written.
    location: String,
}

impl Provenance {
    /// Reads the provenance of a data folder.
    pub fn read(data: &Path) -> io::Result<Self> {
        let Some(record) = FILE.read(&data.join(NAME))?.present() else {
            // Backups leave the record out.
            let is_restored = RestorePoint::read(data)?.is_some();
            return Ok(if is_restored { Self::Copy } else { Self::Original });
        };

        let is_copied = record.location != location(data)?;
        Ok(if is_copied { Self::Held } else { record.provenance })
    }

    /// Stores this as the provenance of a data folder at its current location.
    pub fn write(self, data: &Path) -> io::Result<()> {
        let path = data.join(NAME);
        let record = Record { provenance: self, location: location(data)? };
        if FILE.read(&path)?.present().as_ref() == Some(&record) {
            return Ok(());
        }
        disk::with_reserve(data, || FILE.write(&path, &record))
    }
}

/// Returns a hash that changes when the folder is copied, or its disk is put in another machine.
fn location(data: &Path) -> io::Result<String> {
    let anchor = fs::metadata(data.join(ANCHOR))?;
    // Containers have no machine id, and some file systems have no creation times.
    let machine = fs::read_to_string("/etc/machine-id").unwrap_or_default();
    let created =
        anchor.created().ok().and_then(|at| at.duration_since(std::time::UNIX_EPOCH).ok());
    let created = created.unwrap_or_default().as_nanos();

    let facts = format!("{} {created} {}", anchor.ino(), machine.trim());
    Ok(blake3::hash(facts.as_bytes()).to_hex().to_string())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::clock::now;

    fn started_folder() -> tempfile::TempDir {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join(ANCHOR), "statement").unwrap();
        Provenance::read(folder.path()).unwrap().write(folder.path()).unwrap();
        folder
    }

    #[test]
    fn a_copy_is_told_from_its_original_until_a_person_confirms_it() {
        let original = started_folder();
        let copy = tempfile::tempdir().unwrap();
        for name in [ANCHOR, NAME] {
            fs::copy(original.path().join(name), copy.path().join(name)).unwrap();
        }

        assert_eq!(Provenance::read(original.path()).unwrap(), Provenance::Original);
        assert_eq!(Provenance::read(copy.path()).unwrap(), Provenance::Held);

        Provenance::Original.write(copy.path()).unwrap();
        assert_eq!(Provenance::read(copy.path()).unwrap(), Provenance::Original);
    }

    #[test]
    fn a_restored_folder_is_a_copy() {
        let folder = tempfile::tempdir().unwrap();
        RestorePoint::record(folder.path(), now()).unwrap();
        assert_eq!(Provenance::read(folder.path()).unwrap(), Provenance::Copy);
    }
}
