//! The file `restored-records`: an agency's catalogue as it is kept in a backup.
//!
//! The file is a sequence of frames: a tag byte, a big-endian 32-bit length, and that many bytes.
//!
//! | tag | content |
//! | --- | --- |
//! | `L` | the label, as JSON; always first |
//! | `H` | the signed head |
//! | `R` | a signed record |
//! | `S` | an unsigned description: its record kind as one byte, then its body |
//! | `E` | nothing; always last |

use std::io::{self, Read, Write};

use dela_protocol::id::FederationId;
use dela_protocol::limits::RECORD_BYTES_MAX;
use serde::{Deserialize, Serialize};

pub(super) const LABEL: u8 = b'L';
pub(super) const HEAD: u8 = b'H';
pub(super) const RECORD: u8 = b'R';
pub(super) const STATEMENT: u8 = b'S';
pub(super) const END: u8 = b'E';

/// Facts about the node at the time of the backup.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct BackupMetadata {
    /// The federation that the records are signed for; `None` if none is signed.
    pub(super) federation: Option<FederationId>,
    /// Whether the node had replicated with another agency's node.
    pub(super) had_peers: bool,
}

pub(super) fn write_frame(out: &mut impl Write, tag: u8, content: &[u8]) -> io::Result<()> {
    let length = u32::try_from(content.len()).map_err(io::Error::other)?;
    out.write_all(&[tag])?;
    out.write_all(&length.to_be_bytes())?;
    out.write_all(content)
}

/// Reads one frame. Returns `None` if the input is cut short or the length is impossible.
pub(super) fn read_frame(input: &mut impl Read) -> io::Result<Option<(u8, Vec<u8>)>> {
    match read_whole_frame(input) {
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Ok(None),
        frame => frame,
    }
}

fn read_whole_frame(input: &mut impl Read) -> io::Result<Option<(u8, Vec<u8>)>> {
    // A frame begins with a tag byte and a big-endian 32-bit length.
    let mut header = [0; 5];
    input.read_exact(&mut header)?;
    let [tag, length @ ..] = header;
    let length = usize::try_from(u32::from_be_bytes(length)).unwrap_or(usize::MAX);
    if length > RECORD_BYTES_MAX {
        return Ok(None);
    }

    let mut content = vec![0; length];
    input.read_exact(&mut content)?;
    Ok(Some((tag, content)))
}
