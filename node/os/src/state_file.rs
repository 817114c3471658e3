//! Checksummed JSON state files, kept outside the store and replaced atomically.
//!
//! The first line holds the format name and the BLAKE3 hash of the rest, which is JSON. These files
//! must survive the loss of the store: otherwise a repair would orphan the records harvested from a
//! source, and they would never be withdrawn. Only the owner can read the files, because URLs in
//! them may be internal or contain an API key.
//!
//! Services use a [`StateFile`], which applies the registry's rule for damage.
//!
//! Invariant: reads have a size limit, and a damaged file is never misinterpreted.

use std::path::Path;
use std::{fs, io};

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::atomic_file;

mod encoding;
mod typed;

pub use encoding::Encoding;
pub(crate) use encoding::is_json_line;
pub use typed::{StateFile, Stored};

/// The size limit of a file. It fits the hexadecimal ids of half a million missing records.
pub const BYTES_MAX: u64 = 128 * 1024 * 1024;

/// A failure to read a state file.
#[derive(Debug, thiserror::Error)]
pub enum StateFileError {
    /// The operating system reported an error.
    #[error(transparent)]
    System(#[from] io::Error),
    /// The file exceeds the size limit.
    #[error("it is larger than {0} bytes")]
    TooLong(u64),
    /// The first line names another format.
    #[error("its format is unknown to this version")]
    OtherForm,
    /// The content does not match the hash.
    #[error("it is damaged: its checksum does not match")]
    Damaged,
    /// The content lacks the structure of its encoding.
    #[error("it is truncated or damaged")]
    Malformed,
    /// The content is not the expected JSON.
    #[error("it cannot be parsed: {0}")]
    Content(#[from] serde_json::Error),
}

/// Reads a file whose format name is `form`, such as `dela source 1`, without knowing its rules.
pub fn read<T: DeserializeOwned>(path: &Path, form: &str) -> Result<T, StateFileError> {
    Ok(serde_json::from_slice(unseal(&read_bytes(path, BYTES_MAX)?, form)?)?)
}

fn read_bytes(path: &Path, bytes_max: u64) -> Result<Vec<u8>, StateFileError> {
    let bytes = atomic_file::read_prefix(path, bytes_max + 1)?;
    if bytes.len() as u64 > bytes_max { Err(StateFileError::TooLong(bytes_max)) } else { Ok(bytes) }
}

/// Verifies the header line, and returns the JSON after it.
fn unseal<'a>(bytes: &'a [u8], form: &str) -> Result<&'a [u8], StateFileError> {
    let mut parts = bytes.splitn(2, |byte| *byte == b'\n');
    let (first, json) = parts.next().zip(parts.next()).ok_or(StateFileError::Malformed)?;
    let hash = first.strip_prefix(form.as_bytes()).and_then(|hash| hash.strip_prefix(b" "));
    if hash.ok_or(StateFileError::OtherForm)? != blake3::hash(json).to_hex().as_bytes() {
        return Err(StateFileError::Damaged);
    }
    Ok(json)
}

/// Writes a file atomically and durably.
pub fn write(path: &Path, form: &str, content: &impl Serialize) -> io::Result<()> {
    atomic_file::replace_private(path, &seal(form, content)?)
}

/// Returns the bytes of a file with this content: the header line and the JSON.
pub fn seal(form: &str, content: &impl Serialize) -> io::Result<Vec<u8>> {
    let json = serde_json::to_string(content)?;
    Ok(format!("{form} {}\n{json}", blake3::hash(json.as_bytes()).to_hex()).into_bytes())
}

/// Removes a file, durably.
pub fn remove(path: &Path) -> io::Result<()> {
    atomic_file::unless_missing(fs::remove_file(path))?;
    atomic_file::sync_folder(atomic_file::folder_of(path))
}
