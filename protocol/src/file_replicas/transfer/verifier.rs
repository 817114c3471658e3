//! Checks responses against a file's signed hash and size, on any thread.
//!
//! Invariant: a source is never blamed for the true bytes of a file. Otherwise a publisher could
//! discredit honest holders by signing a wrong size.

use std::sync::Arc;

use crate::id::FileId;
use crate::pieces::{self, Leaves, PIECE_BYTES, PieceQuestion};

/// Verifies the responses of one transfer. Cloning is cheap.
#[derive(Debug, Clone)]
pub struct Verifier {
    pub(super) file: FileId,
    pub(super) bytes: u64,
    pub(super) leaves: Option<Arc<Leaves>>,
    #[cfg(feature = "sim")]
    pub(super) accepts_anything: bool,
}

/// The result of checking a response.
#[derive(Debug)]
pub struct Checked {
    /// The requested piece; `None` for the piece hashes.
    pub(super) piece: Option<u32>,
    pub(super) verdict: Verdict,
}

/// A verdict carries the piece hashes if the response proves them.
#[derive(Debug)]
pub(super) enum Verdict {
    Leaves(Option<Leaves>),
    Piece(u32, Option<Leaves>),
    Absent,
    Wrong,
}

impl Checked {
    /// Returns the piece's offset in the file, if the response is a verified piece.
    pub fn offset(&self) -> Option<u64> {
        match self.verdict {
            Verdict::Piece(number, _) => Some(u64::from(number) * PIECE_BYTES),
            Verdict::Leaves(_) | Verdict::Absent | Verdict::Wrong => None,
        }
    }
}

impl Verifier {
    pub(super) const fn new(file: FileId, bytes: u64) -> Self {
        Self {
            file,
            bytes,
            leaves: None,
            #[cfg(feature = "sim")]
            accepts_anything: false,
        }
    }

    /// Checks a response, which takes about a millisecond for a piece.
    pub fn check(&self, question: &PieceQuestion, answer: Option<&[u8]>) -> Checked {
        let (file, piece) = match *question {
            PieceQuestion::Leaves(file) => (file, None),
            PieceQuestion::Piece(file, number) => (file, Some(number)),
        };
        if file != self.file {
            return Checked { piece, verdict: Verdict::Absent };
        }

        let verdict = match (answer, piece) {
            (None, _) => Verdict::Absent,
            (Some(answer), None) => self.check_leaves(answer),
            (Some(answer), Some(number)) => self.check_piece(number, answer),
        };
        Checked { piece, verdict }
    }

    pub(super) fn learn(&mut self, leaves: Option<Leaves>) {
        if self.leaves.is_none() {
            self.leaves = leaves.map(Arc::new);
        }
    }

    fn is_one_piece(&self) -> bool {
        pieces::count(self.bytes) == 1
    }

    fn check_leaves(&self, answer: &[u8]) -> Verdict {
        if let Some(leaves) = Leaves::read(answer, &self.file, self.bytes) {
            // A single leaf cannot be verified, so it is computed from the piece.
            return Verdict::Leaves((!self.is_one_piece()).then_some(leaves));
        }
        let count = u64::try_from(answer.len() / blake3::OUT_LEN).unwrap_or(u64::MAX);
        let under_other_size = Leaves::read(answer, &self.file, count.saturating_mul(PIECE_BYTES));
        if under_other_size.is_some() { Verdict::Absent } else { Verdict::Wrong }
    }

    fn check_piece(&self, number: u32, piece: &[u8]) -> Verdict {
        if u64::from(number) >= pieces::count(self.bytes) {
            return Verdict::Absent;
        }
        #[cfg(feature = "sim")]
        if self.accepts_anything {
            return Verdict::Piece(number, None);
        }

        // A file of one piece is checked against its hash directly, without fetched piece hashes.
        let computed_leaves = self.is_one_piece().then(|| {
            let mut leaves = Leaves::default();
            leaves.push(piece);
            leaves
        });
        let Some(leaves) = computed_leaves.as_ref().or(self.leaves.as_deref()) else {
            return Verdict::Absent;
        };
        if !leaves.has(usize::try_from(number).unwrap_or(usize::MAX), piece, &self.file) {
            return Verdict::Wrong;
        }

        // These are the file's true bytes. If their length is wrong, the publisher has signed a
        // wrong size, and the source is not to blame.
        let expected_length =
            self.bytes.saturating_sub(u64::from(number) * PIECE_BYTES).min(PIECE_BYTES);
        if u64::try_from(piece.len()) == Ok(expected_length) {
            Verdict::Piece(number, computed_leaves)
        } else {
            Verdict::Absent
        }
    }
}
