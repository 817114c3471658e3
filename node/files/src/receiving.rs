//! Hashes a file while it is written, so that it need not be read again.

use std::fs::File;
use std::io::{self, Write};

use dela_protocol::id::Sha256;
use dela_protocol::pieces::{Leaves, PIECE_BYTES};
use sha2::Digest as _;

use crate::{Draft, Received};

/// The hashes of the bytes that have been written to it.
#[derive(Debug, Default)]
pub(crate) struct Hashes {
    length: u64,
    sha256: sha2::Sha256,
    leaves: Leaves,
    /// The last piece, which is not among the leaves yet.
    piece: Vec<u8>,
}

impl Hashes {
    fn end_piece(&mut self) {
        self.sha256.update(&self.piece);
        self.leaves.push(&self.piece);
        self.piece.clear();
    }

    pub(crate) fn finish(mut self, draft: Draft) -> Received {
        self.sha256.update(&self.piece);
        let file = self.leaves.push_last(&self.piece);
        Received {
            draft,
            leaves: self.leaves,
            file,
            sha256: Sha256::from_bytes(self.sha256.finalize().into()),
            bytes: self.length,
        }
    }
}

impl Write for Hashes {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let piece_bytes = usize::try_from(PIECE_BYTES).map_err(io::Error::other)?;
        if self.piece.len() == piece_bytes && !bytes.is_empty() {
            self.end_piece();
        }
        let written =
            self.piece.write(&bytes[..bytes.len().min(piece_bytes - self.piece.len())])?;
        self.length += written as u64;
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// A file that is arriving.
#[doc(hidden)]
#[derive(Debug)]
pub struct Receiving {
    draft: Draft,
    file: File,
    hashes: Box<Hashes>,
}

impl Receiving {
    /// Starts to write a draft.
    pub fn new(draft: Draft) -> io::Result<Self> {
        Ok(Self { file: File::create(draft.path())?, draft, hashes: Box::default() })
    }

    /// Writes and hashes the next bytes.
    pub fn add(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.file.write_all(bytes)?;
        self.hashes.write_all(bytes)
    }

    /// Syncs the file.
    pub fn finish(self) -> io::Result<Received> {
        self.file.sync_all()?;
        Ok(self.hashes.finish(self.draft))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Files;

    #[test]
    fn the_hashes_do_not_depend_on_how_the_bytes_arrive() {
        let folder = tempfile::tempdir().unwrap();
        let files = Files::own(folder.path()).unwrap();
        let piece = 1 << 20;
        let unaligned_chunk = 700_001;

        for length in [0, 1, piece, piece + 1, 2 * piece, 2 * piece + 1, 5 * piece + 7] {
            let content: Vec<u8> = (0..251).cycle().take(length).collect();

            let mut receiving = Receiving::new(files.draft()).unwrap();
            for chunk in content.chunks(unaligned_chunk) {
                receiving.add(chunk).unwrap();
            }
            let received = receiving.finish().unwrap();

            assert_eq!(received.bytes, length as u64);
            assert_eq!(received.file.as_bytes(), blake3::hash(&content).as_bytes());
            assert_eq!(received.sha256, Sha256::from_bytes(sha2::Sha256::digest(&content).into()));
            let verified_leaves =
                Leaves::read(&received.leaves.bytes(), &received.file, length as u64);
            assert!(verified_leaves.is_some());
        }
    }
}
