//! Verified file transfer between nodes, in pieces.
//!
//! BLAKE3 is a Merkle tree, so the hashes of the 1 MiB pieces (the leaves) combine into the hash
//! that identifies the file. With that hash a node can verify the leaves from an untrusted peer,
//! and then verify each piece against its leaf, from any peer and in any order.
//!
//! Invariant: no byte is stored before it has been verified against the file's hash.

use blake3::hazmat::{ChainingValue, HasherExt as _, Mode};
use blake3::hazmat::{merge_subtrees_non_root, merge_subtrees_root};
use serde::{Deserialize, Serialize};

use crate::codec::{self, CodecError};
use crate::id::FileId;
use crate::limits::SHARED_FILE_BYTES_MAX;

/// The name of the protocol, without its federation.
pub const PROTOCOL: &str = "/dela/files/1";

/// The size of every piece but the last. BLAKE3's tree requires a power of two.
pub const PIECE_BYTES: u64 = 1024 * 1024;

/// The maximum number of pieces in a file.
pub const PIECES_MAX: u64 = SHARED_FILE_BYTES_MAX.div_ceil(PIECE_BYTES);

/// The maximum size of a request.
pub const QUESTION_BYTES_MAX: usize = 64;

/// Returns the number of pieces in a file of this size. An empty file has one.
pub const fn count(bytes: u64) -> u64 {
    if bytes == 0 { 1 } else { bytes.div_ceil(PIECE_BYTES) }
}

/// A request for part of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PieceQuestion {
    /// The hashes of its pieces.
    Leaves(FileId),
    /// A piece, by its number from 0.
    Piece(FileId, u32),
}

#[derive(Serialize, Deserialize)]
struct Wire(FileId, Option<u32>);

impl PieceQuestion {
    /// Returns the canonical encoding.
    pub fn encode(&self) -> Vec<u8> {
        codec::encode(&match self {
            Self::Leaves(file) => Wire(*file, None),
            Self::Piece(file, number) => Wire(*file, Some(*number)),
        })
    }

    /// Decodes a request.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let Wire(file, number) = codec::decode(bytes, QUESTION_BYTES_MAX)?;
        Ok(number.map_or(Self::Leaves(file), |number| Self::Piece(file, number)))
    }
}

/// The hashes of a file's pieces, which combine into the file's id.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Leaves(Vec<ChainingValue>);

impl Leaves {
    /// Adds the next piece.
    pub fn push(&mut self, piece: &[u8]) {
        let number = u64::try_from(self.0.len()).unwrap_or(u64::MAX);
        self.0.push(leaf(number, piece));
    }

    /// Adds the last piece, and returns the file's id.
    #[doc(hidden)]
    pub fn push_last(&mut self, piece: &[u8]) -> FileId {
        self.push(piece);
        self.root().unwrap_or_else(|| FileId::from_bytes(blake3::hash(piece).into()))
    }

    /// Decodes leaves from an untrusted peer, and verifies them against the file's id and length.
    pub fn read(bytes: &[u8], file: &FileId, length: u64) -> Option<Self> {
        let (hashes, leftover) = bytes.as_chunks::<32>();
        let piece_count = u64::try_from(hashes.len()).ok()?;
        let has_one_leaf_per_piece = leftover.is_empty() && piece_count == count(length);
        if !has_one_leaf_per_piece || piece_count > PIECES_MAX {
            return None;
        }

        let leaves = Self(hashes.to_vec());
        // A single piece is verified against the file's id directly, so its leaf is unused.
        let matches_file = piece_count == 1 || leaves.root() == Some(*file);
        matches_file.then_some(leaves)
    }

    /// Returns the bytes that [`Leaves::read`] reads.
    pub fn bytes(&self) -> Vec<u8> {
        self.0.concat()
    }

    /// Returns whether `piece` is the file's piece with this number.
    pub fn has(&self, number: usize, piece: &[u8], file: &FileId) -> bool {
        if self.0.len() == 1 {
            return number == 0 && blake3::hash(piece).as_bytes() == file.as_bytes();
        }
        let at = u64::try_from(number).unwrap_or(u64::MAX);
        self.0.get(number).is_some_and(|known| *known == leaf(at, piece))
    }

    /// Combines the leaves into the file's id. Returns `None` for fewer than two.
    fn root(&self) -> Option<FileId> {
        let (left, right) = halves(&self.0)?;
        let root = merge_subtrees_root(&fold(left), &fold(right), Mode::Hash);
        Some(FileId::from_bytes(*root.as_bytes()))
    }
}

/// Returns a piece's chaining value, or zeros if it is empty or too long to be a leaf of the tree.
fn leaf(number: u64, piece: &[u8]) -> ChainingValue {
    let length = u64::try_from(piece.len()).unwrap_or(u64::MAX);
    if piece.is_empty() || length > PIECE_BYTES {
        return ChainingValue::default();
    }
    let mut hasher = blake3::Hasher::new();
    hasher.set_input_offset(number.saturating_mul(PIECE_BYTES));
    hasher.update(piece);
    hasher.finalize_non_root()
}

/// Splits the leaves as BLAKE3's tree does. The left half has the largest power of two that is less
/// than their number.
fn halves(leaves: &[ChainingValue]) -> Option<(&[ChainingValue], &[ChainingValue])> {
    let left = leaves.len().next_power_of_two() / 2;
    (leaves.len() > 1).then(|| leaves.split_at(left))
}

pub(crate) fn fold(leaves: &[ChainingValue]) -> ChainingValue {
    match halves(leaves) {
        Some((left, right)) => merge_subtrees_non_root(&fold(left), &fold(right), Mode::Hash),
        None => leaves.first().copied().unwrap_or_default(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A file with its id and the hashes of its pieces.
    struct TestFile {
        content: Vec<u8>,
        id: FileId,
        bytes: u64,
        leaves: Leaves,
    }

    /// Returns files with lengths around the boundaries of pieces.
    fn files_of_every_shape() -> [TestFile; 8] {
        let piece = piece_bytes();
        let longest: Vec<u8> =
            (0..5 * piece + 77).map(|n| u8::try_from(n % 251).unwrap()).collect();
        [0, 1, piece - 1, piece, piece + 1, 2 * piece, 3 * piece + 5, longest.len()].map(|length| {
            let content = longest[..length].to_vec();
            let id = FileId::from_bytes(*blake3::hash(&content).as_bytes());
            let mut leaves = Leaves::default();
            content.chunks(piece).for_each(|piece| leaves.push(piece));
            if content.is_empty() {
                leaves.push(&[]);
            }
            TestFile { content, id, bytes: u64::try_from(length).unwrap(), leaves }
        })
    }

    fn piece_bytes() -> usize {
        usize::try_from(PIECE_BYTES).unwrap()
    }

    #[test]
    fn the_hashes_of_the_pieces_must_fold_into_the_id_of_the_file() {
        for TestFile { id, bytes, leaves, .. } in files_of_every_shape() {
            let hashes = leaves.bytes();
            assert_eq!(Leaves::read(&hashes, &id, bytes), Some(leaves));
            assert_eq!(Leaves::read(&hashes, &id, bytes + 2 * PIECE_BYTES), None, "a wrong size");

            // The hash of a single piece can be checked only against its content.
            if bytes > PIECE_BYTES {
                let mut forged = hashes;
                forged[3] ^= 1;
                assert_eq!(Leaves::read(&forged, &id, bytes), None);
            }
        }
    }

    #[test]
    fn a_piece_is_accepted_only_unchanged_and_in_its_place() {
        for TestFile { content, id, bytes, leaves } in files_of_every_shape() {
            for (number, piece) in content.chunks(piece_bytes()).enumerate() {
                let mut changed = piece.to_vec();
                changed[0] ^= 1;
                let too_long = [changed.clone(), vec![0; piece_bytes()]].concat();

                assert!(leaves.has(number, piece, &id), "piece {number} of {bytes} bytes");
                assert!(!leaves.has(number + 1, piece, &id));
                assert!(!leaves.has(number, &changed, &id));
                assert!(!leaves.has(number, &[], &id));
                assert!(!leaves.has(number, &too_long, &id));
            }
        }
    }

    #[test]
    fn requests_survive_a_round_trip() {
        let file = FileId::from_bytes([7; 32]);
        for question in [PieceQuestion::Leaves(file), PieceQuestion::Piece(file, 300)] {
            assert_eq!(PieceQuestion::decode(&question.encode()), Ok(question));
        }
    }
}
