//! The framing protocol on the pipes between the node and a sandboxed worker.
//!
//! A frame consists of a kind (one byte), a length (four bytes, big-endian) and a body. The node
//! does not trust lengths: each kind has a size limit, and so does the total.

use std::io::{self, Read, Write};

use dela_catalogue::fetch::{Document, FetchError, Validators};
use dela_catalogue::rdf::DOCUMENT_BYTES_MAX;
use dela_protocol::limits::RECORD_BYTES_MAX;
use serde::{Deserialize, Serialize};

/// A worker's request for a document.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct FetchRequest {
    pub(crate) address: String,
    pub(super) accept: String,
    pub(super) bytes_max: usize,
    pub(super) known: Option<Validators>,
}

/// The node's response to a [`FetchRequest`].
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum FetchResponse {
    NotModified,
    /// The document and its `Link` headers. Its body follows.
    Found(Document, Vec<String>),
    Failed(FetchError),
}

/// The type of a frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub(super) enum FrameKind {
    /// To the worker: the task (JSON).
    Task = b'T',
    /// To the worker: a file, or the body of a document. To the node: collected rows.
    Body = b'B',
    /// To the worker: a [`FetchResponse`] (JSON).
    Answer = b'A',
    /// To the node: a [`FetchRequest`] (JSON).
    Want = b'W',
    /// To the node: one entity's record kind and description.
    Statement = b'S',
    /// To the node, final: parsing succeeded, with this report (JSON).
    Done = b'D',
    /// To the node, final: the source is unchanged.
    Unchanged = b'N',
    /// To the node, final: the input is unreadable (JSON).
    Unreadable = b'U',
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

    /// Returns the size limit of the body.
    const fn bytes_max(self) -> usize {
        match self {
            // These carry only short metadata.
            Self::Task | Self::Answer | Self::Want | Self::Unreadable => 1024 * 1024,
            Self::Body => DOCUMENT_BYTES_MAX,
            Self::Statement => RECORD_BYTES_MAX,
            // Room for three lists of a thousand findings, with their texts.
            Self::Done => 64 * 1024 * 1024,
            Self::Unchanged => 0,
        }
    }
}

/// The size of a frame's header.
pub(super) const HEADER_BYTES: usize = 5;

/// Returns the header of a frame.
pub(super) fn header(kind: FrameKind, body: &[u8]) -> [u8; HEADER_BYTES] {
    let length = u32::try_from(body.len()).unwrap_or(u32::MAX).to_be_bytes();
    let [a, b, c, d] = length;
    [kind as u8, a, b, c, d]
}

/// Parses a header into the kind and the body's length. Returns `None` if the kind is unknown or
/// the length exceeds its limit.
pub(super) fn read_header([letter, a, b, c, d]: [u8; HEADER_BYTES]) -> Option<(FrameKind, usize)> {
    let kind = FrameKind::ALL.into_iter().find(|kind| *kind as u8 == letter)?;
    let length = usize::try_from(u32::from_be_bytes([a, b, c, d])).ok()?;
    (length <= kind.bytes_max()).then_some((kind, length))
}

pub(super) fn send(to: &mut impl Write, kind: FrameKind, body: &[u8]) -> io::Result<()> {
    to.write_all(&header(kind, body))?;
    to.write_all(body)
}

pub(super) fn receive(from: &mut impl Read) -> io::Result<(FrameKind, Vec<u8>)> {
    let mut header = [0; HEADER_BYTES];
    from.read_exact(&mut header)?;
    let (kind, length) = read_header(header).ok_or(io::ErrorKind::InvalidData)?;
    let mut body = vec![0; length];
    from.read_exact(&mut body)?;
    Ok((kind, body))
}
