//! The bytes of the simulated files, and the true and false answers about them.

use core::fmt;

use crate::file_replicas::Proof;
use crate::id::FileId;
use crate::pieces::{Leaves, PIECE_BYTES, PieceQuestion};

/// One file. All nodes that hold it share these bytes.
pub(super) struct Content {
    pub(super) id: FileId,
    bytes: Vec<u8>,
    leaves: Leaves,
}

impl fmt::Debug for Content {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} of {} bytes", self.id, self.bytes.len())
    }
}

impl Content {
    pub(super) fn new(seed: &[u8; 32], length: u64) -> Self {
        let mut bytes = vec![0; usize::try_from(length).unwrap_or(0)];
        blake3::Hasher::new_keyed(seed).finalize_xof().fill(&mut bytes);
        let id = FileId::from_bytes(*blake3::hash(&bytes).as_bytes());
        let mut content = Self { id, bytes, leaves: Leaves::default() };
        let mut leaves = Leaves::default();
        for number in 0..content.pieces() {
            leaves.push(content.piece(number));
        }
        content.leaves = leaves;
        content
    }

    pub(super) fn length(&self) -> u64 {
        u64::try_from(self.bytes.len()).unwrap_or(u64::MAX)
    }

    pub(super) fn pieces(&self) -> u32 {
        u32::try_from(crate::pieces::count(self.length())).unwrap_or(u32::MAX)
    }

    fn piece(&self, number: u32) -> &[u8] {
        let size = usize::try_from(PIECE_BYTES).unwrap_or(usize::MAX);
        let number = usize::try_from(number).unwrap_or(usize::MAX);
        self.bytes.chunks(size).nth(number).unwrap_or_default()
    }

    pub(super) fn proof(&self, chunk: u32) -> Option<Proof> {
        Proof::build(&self.leaves, self.length(), chunk, self.piece(Proof::piece_of(chunk)))
    }

    /// Builds a proof of the right shape from the true leaves, which are public, and other bytes.
    pub(super) fn forged_proof(&self, chunk: u32) -> Option<Proof> {
        let piece = vec![0; self.piece(Proof::piece_of(chunk)).len()];
        Proof::build(&self.leaves, self.length(), chunk, &piece)
    }

    pub(super) fn answer(&self, question: &PieceQuestion) -> Vec<u8> {
        match question {
            PieceQuestion::Leaves(_) => self.leaves.bytes(),
            PieceQuestion::Piece(_, number) => self.piece(*number).to_vec(),
        }
    }
}
