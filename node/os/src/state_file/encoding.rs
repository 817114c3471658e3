//! The encodings of state, as far as they reveal damage.

use std::io;
use std::path::Path;

use serde::de::IgnoredAny;

use super::{BYTES_MAX, StateFileError, read_bytes, unseal};
use crate::stored_file::{StoredFile, hash_in_name};

/// How a file in the data folder is verified without knowing its type.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Encoding {
    /// A line with this format name and a checksum, and then JSON.
    Sealed(&'static str),
    /// JSON.
    Json,
    /// A log with one JSON object on each line.
    JsonLines,
    /// Lines of text, each with its line feed.
    Lines,
    /// Bytes that end with their BLAKE3 hash.
    Checksummed,
    /// Bytes whose BLAKE3 hash is the file's name.
    Hashed,
    /// Only its owner can verify it.
    Other,
}

impl Encoding {
    /// Returns whether [`Self::verify`] applies, which needs the whole file in memory.
    pub const fn is_verified_in_memory(self) -> bool {
        !matches!(self, Self::Hashed | Self::Other)
    }

    /// Checks the content of a file.
    pub fn verify(self, bytes: &[u8]) -> Result<(), StateFileError> {
        let is_intact = match self {
            Self::Sealed(format) => return unseal(bytes, format).map(drop),
            Self::Json => return Ok(serde_json::from_slice::<IgnoredAny>(bytes).map(drop)?),
            Self::JsonLines => has_only_json_lines(bytes),
            Self::Lines => str::from_utf8(bytes).is_ok_and(is_complete_text),
            Self::Checksummed => ends_with_own_hash(bytes),
            Self::Hashed | Self::Other => true,
        };
        if is_intact { Ok(()) } else { Err(StateFileError::Malformed) }
    }

    /// Reads and checks a file.
    pub fn verify_file(self, path: &Path) -> Result<(), StateFileError> {
        if self.is_verified_in_memory() {
            return self.verify(&read_bytes(path, BYTES_MAX)?);
        }

        if self != Self::Hashed {
            return Ok(());
        }

        // The files beside an edition have other names, and are rebuilt from it.
        let Some(expected) = hash_in_name(path) else {
            return Ok(());
        };
        match StoredFile::open(path, &expected).and_then(|stored| stored.verify()) {
            Err(error) if error.kind() == io::ErrorKind::InvalidData => {
                Err(StateFileError::Damaged)
            }
            verified => Ok(verified?),
        }
    }
}

fn has_only_json_lines(log: &[u8]) -> bool {
    // The last line may still be being appended.
    let mut complete_lines = log.rsplit(|byte| *byte == b'\n').skip(1);
    complete_lines.all(|line| line.is_empty() || is_json_line(line))
}

fn is_complete_text(text: &str) -> bool {
    let is_printable = |character: char| character.is_whitespace() || !character.is_control();
    text.ends_with('\n') && !text.trim().is_empty() && text.chars().all(is_printable)
}

fn ends_with_own_hash(bytes: &[u8]) -> bool {
    let parts = bytes.split_last_chunk::<{ blake3::OUT_LEN }>();
    parts.is_some_and(|(content, hash)| blake3::hash(content) == *hash)
}

/// Returns whether a line of a log is a JSON object.
pub(crate) fn is_json_line(line: &[u8]) -> bool {
    line.starts_with(b"{") && serde_json::from_slice::<IgnoredAny>(line).is_ok()
}
