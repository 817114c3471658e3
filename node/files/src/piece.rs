//! Reads single pieces of stored files, for peers and for audits.
//!
//! Invariant: a piece is verified against the file's hash before it is returned. That costs one
//! piece of disk work, however large the file is.

use std::io;
use std::time::Duration;

use dela_os::atomic_file::read_prefix;
use dela_protocol::id::FileId;
use dela_protocol::pieces::{self, Leaves, PIECES_MAX, PieceQuestion};

use crate::{Condition, Files, PIECES, with_suffix};

/// The size of one piece hash.
const LEAF_BYTES: u64 = 32;

/// `EIO`, which a bad sector causes. It has no stable [`io::ErrorKind`].
const INPUT_OUTPUT_ERROR: i32 = 5;

/// A verified piece of a file.
#[derive(Debug)]
#[non_exhaustive]
pub struct Piece {
    /// The hashes of all pieces of the file.
    pub leaves: Leaves,
    /// The content of the piece.
    pub bytes: Vec<u8>,
}

/// Returns whether an error in reading a stored file means that it is damaged or missing, rather
/// than that the system is short of a resource.
pub fn is_damage(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::InvalidData | io::ErrorKind::NotFound)
        || error.raw_os_error() == Some(INPUT_OUTPUT_ERROR)
}

impl Files {
    /// Returns the verified piece hashes of a file.
    pub(crate) fn leaves(&self, file: &FileId) -> io::Result<Leaves> {
        let path = self.path_of(file);
        let length = self.open_stored(file)?.length();
        let stored = read_prefix(&with_suffix(&path, PIECES), PIECES_MAX * LEAF_BYTES + 1)?;
        Leaves::read(&stored, file, length).ok_or_else(|| self.hash_mismatch_error(file))
    }

    /// Returns a verified piece of a file, or `None` if the file has no piece of that number.
    pub fn piece(&self, file: &FileId, number: u32) -> io::Result<Option<Piece>> {
        self.read_piece(file, number).inspect_err(|error| self.report_if_damaged(file, error))
    }

    fn read_piece(&self, file: &FileId, number: u32) -> io::Result<Option<Piece>> {
        let leaves = self.leaves(file)?;
        let stored = self.open_stored(file)?;
        if u64::from(number) >= pieces::count(stored.length()) {
            return Ok(None);
        }
        let bytes = stored.piece(number.into()).map_err(|error| {
            if is_damage(&error) { self.hash_mismatch_error(file) } else { error }
        })?;
        if leaves.has(usize::try_from(number).unwrap_or(usize::MAX), &bytes, file) {
            Ok(Some(Piece { leaves, bytes }))
        } else {
            Err(self.hash_mismatch_error(file))
        }
    }

    /// Returns the verified bytes that a peer requests, without hashing the rest of the file.
    pub fn read_verified(&self, question: &PieceQuestion) -> io::Result<Option<Vec<u8>>> {
        Ok(match question {
            PieceQuestion::Leaves(file) => Some(
                self.leaves(file).inspect_err(|error| self.report_if_damaged(file, error))?.bytes(),
            ),
            PieceQuestion::Piece(file, number) => self.piece(file, *number)?.map(|it| it.bytes),
        })
    }

    fn report_if_damaged(&self, file: &FileId, error: &io::Error) {
        if is_damage(error) {
            self.verdicts.observer.notify(file);
        }
    }

    /// Returns the error for a file that does not match its hash, and stops treating it as intact.
    fn hash_mismatch_error(&self, file: &FileId) -> io::Error {
        if self.known_condition(file, Duration::MAX) == Some(Condition::Intact) {
            self.verdicts.forget(file);
        }
        io::Error::new(io::ErrorKind::InvalidData, "the stored file does not match its hash")
    }
}
