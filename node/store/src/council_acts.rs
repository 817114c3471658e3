//! The append-only log of the council's acts. It is a separate file so that it survives the loss of
//! the store: the first node of a federation has no peer to fetch its charter from.
//!
//! Invariant: an act is durable before [`Acts::add`] returns. A file with an act that is partly
//! written or invalid is set aside, and the whole acts stay in use.

use std::fs::{self, OpenOptions};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use dela_os::atomic_file::{folder_of, replace, sync_folder, unless_missing, with_suffix};
use dela_os::data_folder::damage::DAMAGED;

use crate::error::StoreError;
use crate::error::io_error_at;

/// The file's magic number, which ends with the format version.
const MAGIC: &[u8; 8] = b"delaac\0\x01";

/// The file of acts.
#[derive(Debug)]
pub(crate) struct Acts {
    path: PathBuf,
}

impl Acts {
    /// Returns the log in the same folder as the high-water mark.
    pub(crate) fn beside(high_water: &Path) -> Self {
        Self { path: high_water.with_file_name(dela_os::data_folder::COUNCIL_ACTS) }
    }

    /// Returns the whole acts, in the order in which they were added.
    pub(crate) fn read(
        &self,
        is_whole: impl Fn(&[u8]) -> bool,
    ) -> Result<Vec<Vec<u8>>, StoreError> {
        let bytes = unless_missing(fs::read(&self.path)).map_err(io_error_at(&self.path))?;
        let Some(bytes) = bytes else { return Ok(Vec::new()) };
        let mut acts = decode_acts(&bytes).ok_or_else(|| self.wrong_magic_error())?;
        acts.retain(|act| is_whole(act));

        if file_length(&acts) < bytes.len() as u64 {
            // Nothing shows whether one act is unfinished or many are gone.
            tracing::error!(path = %self.path.display(), "the file is damaged; see `dela doctor`");
            let set_aside = replace(&with_suffix(&self.path, DAMAGED), &bytes);
            let repaired = set_aside.and_then(|()| self.replace(&acts));
            if let Err(error) = repaired {
                tracing::warn!(%error, "cannot set the damaged file aside; the next start tries again");
            }
        }
        Ok(acts)
    }

    /// Writes the first acts, replacing any existing file.
    pub(crate) fn begin(&self, acts: &[Vec<u8>]) -> Result<(), StoreError> {
        self.replace(acts).map_err(io_error_at(&self.path))
    }

    /// Adds acts; they are durable when this returns.
    pub(crate) fn add(&self, acts: &[Vec<u8>]) -> Result<(), StoreError> {
        self.append(acts).map_err(io_error_at(&self.path))
    }

    fn append(&self, acts: &[Vec<u8>]) -> io::Result<()> {
        let Some(bytes) = unless_missing(fs::read(&self.path))? else { return self.replace(acts) };
        // Truncate a partly written act, which would otherwise hide all later ones.
        let intact_bytes = decode_acts(&bytes).map_or(0, |stored| file_length(&stored));
        let mut file = OpenOptions::new().append(true).open(&self.path)?;
        file.set_len(intact_bytes)?;

        file.write_all(&encode_acts(acts)).inspect_err(|_| drop(file.set_len(intact_bytes)))?;
        file.sync_all()?;
        sync_folder(folder_of(&self.path))
    }

    fn replace(&self, acts: &[Vec<u8>]) -> io::Result<()> {
        replace(&self.path, &[MAGIC.as_slice(), &encode_acts(acts)].concat())
    }

    fn wrong_magic_error(&self) -> StoreError {
        let what = "not a file of council acts; move it aside to fetch them from peers again";
        StoreError::io(&self.path, io::Error::new(io::ErrorKind::InvalidData, what))
    }
}

fn encode_acts(acts: &[Vec<u8>]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for act in acts {
        bytes.extend(u32::try_from(act.len()).unwrap_or(u32::MAX).to_be_bytes());
        bytes.extend(act);
    }
    bytes
}

fn file_length(acts: &[Vec<u8>]) -> u64 {
    u64::try_from(MAGIC.len() + encode_acts(acts).len()).unwrap_or(u64::MAX)
}

/// Returns the complete acts in a file, or `None` if the magic number is wrong.
fn decode_acts(bytes: &[u8]) -> Option<Vec<Vec<u8>>> {
    let mut rest = bytes.strip_prefix(MAGIC)?;
    let mut acts = Vec::new();
    while let Some((length, after)) = rest.split_first_chunk() {
        let length = usize::try_from(u32::from_be_bytes(*length)).ok()?;
        let Some((act, after)) = after.split_at_checked(length) else { break };
        acts.push(act.to_vec());
        rest = after;
    }
    Some(acts)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_file_has_no_acts() {
        let folder = tempfile::tempdir().unwrap();

        assert!(Acts::beside(&folder.path().join("high-water")).read(|_| true).unwrap().is_empty());
    }

    #[test]
    fn a_torn_act_is_dropped_and_the_others_keep_their_order() {
        let folder = tempfile::tempdir().unwrap();
        let acts = Acts::beside(&folder.path().join("high-water"));
        acts.add(&[b"one".to_vec(), b"two".to_vec()]).unwrap();

        let first_of_nine_bytes = [0, 0, 0, 9, b't'];
        let mut file = OpenOptions::new().append(true).open(&acts.path).unwrap();
        file.write_all(&first_of_nine_bytes).unwrap();
        assert_eq!(acts.read(|_| true).unwrap(), [b"one", b"two"]);

        acts.add(&[b"three".to_vec()]).unwrap();
        assert_eq!(acts.read(|_| true).unwrap(), [b"one".as_slice(), b"two", b"three"]);
    }

    #[test]
    fn another_file_is_named_and_not_overwritten() {
        let folder = tempfile::tempdir().unwrap();
        let acts = Acts::beside(&folder.path().join("high-water"));
        fs::write(&acts.path, "något annat").unwrap();
        let error = acts.read(|_| true).unwrap_err().to_string();
        assert!(error.contains("council-acts"), "{error}");
        assert_eq!(fs::read_to_string(&acts.path).unwrap(), "något annat");
    }
}
