//! The framing protocol on the pipes between the node and a sandboxed worker.
//!
//! A frame consists of a kind (one byte), a length (four bytes, big-endian) and a body. The node
//! does not trust lengths: each kind has a size limit, and so does the total.

use dela_catalogue::fetch::{Document, FetchError, Validators};
use dela_catalogue::rdf::FILE_BYTES_MAX;
use dela_protocol::limits::RECORD_BYTES_MAX;
use serde::{Deserialize, Serialize};

/// A document that a reader wants.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct FetchRequest {
    pub(crate) address: String,
    pub(super) accept: String,
    pub(super) bytes_max: usize,
    pub(super) known: Option<Validators>,
}

/// How it was answered.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum FetchResponse {
    NotModified,
    /// The document and its `Link` headers. Its body follows.
    Found(Document, Vec<String>),
    Failed(FetchError),
}

/// What a frame is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum FrameKind {
    /// To the reader: what is to be read (JSON).
    Task,
    /// To the reader: a file, or the body of a document.
    Body,
    /// To the reader: how a document was answered (JSON).
    Answer,
    /// To the node: a document that is wanted (JSON).
    Want,
    /// To the node: what an entity's record is to say: its kind, and a description.
    Statement,
    /// To the node, last: all was read, and this is said of it (JSON).
    Done,
    /// To the node, last: nothing has changed since the last time.
    Unchanged,
    /// To the node, last: it cannot be read (JSON).
    Unreadable,
}

impl FrameKind {
    const ALL: [Self; 8] = [
        Self::Task,
        Self::Body,
        Self::Answer,
        Self::Want,
        Self::Statement,
        Self::Done,
        Self::Unchanged,
        Self::Unreadable,
    ];

    const fn letter(self) -> u8 {
        match self {
            Self::Task => b'T',
            Self::Body => b'B',
            Self::Answer => b'A',
            Self::Want => b'W',
            Self::Statement => b'S',
            Self::Done => b'D',
            Self::Unchanged => b'N',
            Self::Unreadable => b'U',
        }
    }

    /// Returns the longest body.
    const fn bytes_max(self) -> usize {
        match self {
            // Nobody in between makes it longer.
            Self::Task | Self::Answer | Self::Want | Self::Unreadable => 1024 * 1024,
            Self::Body => FILE_BYTES_MAX,
            Self::Statement => RECORD_BYTES_MAX,
            // A thousand findings, thrice, with their texts.
            Self::Done => 64 * 1024 * 1024,
            Self::Unchanged => 0,
        }
    }
}

/// The bytes before a body.
pub(super) const HEADER_BYTES: usize = 5;

/// Returns the header of a frame.
pub(super) fn header(kind: FrameKind, body: &[u8]) -> [u8; HEADER_BYTES] {
    let length = u32::try_from(body.len()).unwrap_or(u32::MAX).to_be_bytes();
    let [a, b, c, d] = length;
    [kind.letter(), a, b, c, d]
}

/// Reads a header: what follows and how long it is; `None` for what is none.
pub(super) fn read_header([letter, a, b, c, d]: [u8; HEADER_BYTES]) -> Option<(FrameKind, usize)> {
    let kind = FrameKind::ALL.into_iter().find(|kind| kind.letter() == letter)?;
    let length = usize::try_from(u32::from_be_bytes([a, b, c, d])).ok()?;
    Some((kind, length)).filter(|_| length <= kind.bytes_max())
}
