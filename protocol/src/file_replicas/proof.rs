//! Proofs of possession: one 1 KiB chunk of a file, with its path in the BLAKE3 tree.
//!
//! Invariant: a proof is checked against the file's hash alone, so a node can audit a file that it
//! does not have. It takes at most 1.7 KB, whatever the size of the file.

use core::ops::Range;

use blake3::hazmat::{ChainingValue, HasherExt as _, Mode};
use blake3::hazmat::{merge_subtrees_non_root, merge_subtrees_root};

use crate::id::FileId;
use crate::pieces::{self, Leaves, PIECE_BYTES};

/// The size of a leaf of the BLAKE3 tree.
pub(super) const CHUNK_BYTES: u64 = 1024;

const CHUNKS_PER_PIECE: u64 = PIECE_BYTES / CHUNK_BYTES;

/// Evidence that a node has one chunk of a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Proof {
    /// The size of the prover's file.
    pub(super) bytes: u64,
    pub(super) chunk: Vec<u8>,
    /// The hashes of the sibling subtrees, from the root down.
    pub(super) path: Vec<ChainingValue>,
}

impl Proof {
    /// Returns the number of chunks in a file. An empty file has one.
    pub fn chunks(bytes: u64) -> u32 {
        u32::try_from(bytes.div_ceil(CHUNK_BYTES).max(1)).unwrap_or(u32::MAX)
    }

    /// Returns the number of the piece that contains a chunk.
    pub fn piece_of(chunk: u32) -> u32 {
        u32::try_from(u64::from(chunk) / CHUNKS_PER_PIECE).unwrap_or(u32::MAX)
    }

    /// Builds the proof of a chunk from the piece that contains it. Returns `None` if a file of
    /// this size has no such chunk, or if the piece or the leaves are too short.
    pub fn build(leaves: &Leaves, bytes: u64, chunk: u32, piece: &[u8]) -> Option<Self> {
        let leaf_bytes = leaves.bytes();
        let (piece_hashes, _) = leaf_bytes.as_chunks::<32>();
        let piece_start = u64::from(Self::piece_of(chunk)) * CHUNKS_PER_PIECE;
        let chunks_of_piece = piece_start..piece_start + CHUNKS_PER_PIECE;
        let content_of = |chunks: &Range<u64>| {
            let offset_in_piece =
                |chunk: u64| (chunk * CHUNK_BYTES).min(bytes) - piece_start * CHUNK_BYTES;
            slice(piece, offset_in_piece(chunks.start)..offset_in_piece(chunks.end))
        };

        // A sibling within the piece is hashed from its bytes, and a larger one from the piece hashes.
        let mut path = Vec::new();
        for sibling in siblings(bytes, chunk)? {
            if chunks_of_piece.contains(&sibling.start) {
                path.push(hash_subtree(sibling.start, content_of(&sibling)?));
            } else {
                let covered =
                    sibling.start / CHUNKS_PER_PIECE..sibling.end.div_ceil(CHUNKS_PER_PIECE);
                path.push(pieces::fold(slice(piece_hashes, covered)?));
            }
        }

        let chunk_index = u64::from(chunk);
        let chunk = content_of(&(chunk_index..chunk_index + 1))?.to_vec();
        Some(Self { bytes, chunk, path })
    }

    /// Returns whether this proves that chunk of a file of that hash and size.
    pub fn verify(&self, file: &FileId, bytes: u64, chunk: u32) -> bool {
        let Some(siblings) = siblings(bytes, chunk) else { return false };
        let chunk = u64::from(chunk);
        let chunk_bytes = (bytes - chunk * CHUNK_BYTES).min(CHUNK_BYTES);
        let has_right_sizes = self.bytes == bytes && index(chunk_bytes) == Some(self.chunk.len());
        if !has_right_sizes || siblings.len() != self.path.len() {
            return false;
        }

        // The path runs from the root down. It is empty for a file of one chunk.
        let mut steps = siblings.iter().zip(&self.path);
        let Some(root_step) = steps.next() else {
            return blake3::hash(&self.chunk).as_bytes() == file.as_bytes();
        };

        // The hashes are merged from the chunk up. BLAKE3 merges the root with a flag of its own.
        let left_and_right =
            |computed: ChainingValue, (sibling, hash): (&Range<u64>, &ChainingValue)| {
                if sibling.start < chunk { (*hash, computed) } else { (computed, *hash) }
            };
        let below_root = steps.rev().fold(hash_subtree(chunk, &self.chunk), |computed, step| {
            let (left, right) = left_and_right(computed, step);
            merge_subtrees_non_root(&left, &right, Mode::Hash)
        });
        let (left, right) = left_and_right(below_root, root_step);
        merge_subtrees_root(&left, &right, Mode::Hash).as_bytes() == file.as_bytes()
    }
}

/// Returns the chunks of each sibling subtree on the way from the root to a chunk.
fn siblings(bytes: u64, chunk: u32) -> Option<Vec<Range<u64>>> {
    let mut tree = 0..bytes.div_ceil(CHUNK_BYTES).max(1);
    let chunk = u64::from(chunk);
    if !tree.contains(&chunk) {
        return None;
    }
    let mut siblings = Vec::new();
    while tree.end - tree.start > 1 {
        // In BLAKE3, the left subtree has the largest power of two of chunks that leaves any for the right.
        let middle = tree.start + (tree.end - tree.start).next_power_of_two() / 2;
        let left = tree.start..middle;
        let right = middle..tree.end;
        let (own, sibling) = if chunk < middle { (left, right) } else { (right, left) };
        siblings.push(sibling);
        tree = own;
    }
    Some(siblings)
}

/// Hashes a non-empty subtree that starts at a chunk.
fn hash_subtree(chunk: u64, content: &[u8]) -> ChainingValue {
    let mut hasher = blake3::Hasher::new();
    hasher.set_input_offset(chunk * CHUNK_BYTES).update(content).finalize_non_root()
}

fn slice<T>(items: &[T], range: Range<u64>) -> Option<&[T]> {
    items.get(index(range.start)?..index(range.end)?)
}

fn index(number: u64) -> Option<usize> {
    usize::try_from(number).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const PIECE: usize = 1 << 20;
    const CHUNKS_PER_PIECE: u32 = 1_024;

    struct TestFile {
        content: Vec<u8>,
        id: FileId,
        bytes: u64,
        leaves: Leaves,
    }

    impl TestFile {
        fn of_size(bytes: usize) -> Self {
            let mut content = vec![0; bytes];
            blake3::Hasher::new().finalize_xof().fill(&mut content);
            let mut leaves = Leaves::default();
            content.chunks(PIECE).for_each(|piece| leaves.push(piece));
            let id = FileId::from_bytes(*blake3::hash(&content).as_bytes());
            Self { content, id, bytes: bytes as u64, leaves }
        }

        fn prove(&self, chunk: u32) -> Option<Proof> {
            let piece = self.content.chunks(PIECE).nth(Proof::piece_of(chunk) as usize);
            Proof::build(&self.leaves, self.bytes, chunk, piece.unwrap_or_default())
        }

        fn passes_audit_of(&self, chunk: u32) -> bool {
            self.prove(chunk).unwrap().verify(&self.id, self.bytes, chunk)
        }
    }

    #[test]
    fn a_proof_holds_for_exactly_its_chunk_and_size_in_files_of_every_shape() {
        for size in [0, 1, 1024, 1025, 5_000, PIECE, PIECE + 1, 5 * PIECE + 70_000] {
            let file = TestFile::of_size(size);
            let count = Proof::chunks(file.bytes);

            for chunk in [0, count / 3, count / 2, count.saturating_sub(2), count - 1] {
                let proof = file.prove(chunk).unwrap();
                assert!(proof.verify(&file.id, file.bytes, chunk), "chunk {chunk} of {size} bytes");
                assert!(!proof.verify(&file.id, file.bytes, chunk + 1));
                assert!(!proof.verify(&file.id, file.bytes + 1, chunk));
            }
            assert_eq!(file.prove(count), None, "the chunk is beyond the end");
        }
    }

    #[test]
    fn damage_anywhere_in_the_piece_fails_the_proof() {
        let mut file = TestFile::of_size(3 * PIECE);
        let second_piece = CHUNKS_PER_PIECE..2 * CHUNKS_PER_PIECE;

        file.content[PIECE + 900_000] ^= 1;

        assert!(file.passes_audit_of(second_piece.start - 1));
        assert!(!file.passes_audit_of(second_piece.start));
        assert!(!file.passes_audit_of(second_piece.end - 1));
        assert!(file.passes_audit_of(second_piece.end));
    }

    #[test]
    fn a_truncated_piece_gives_no_proof() {
        let file = TestFile::of_size(5_000);
        assert_eq!(Proof::build(&file.leaves, file.bytes, 0, &file.content[..4_999]), None);
    }
}
