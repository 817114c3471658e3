//! The file transfer protocol: requests and responses for pieces. See [`dela_protocol::pieces`].
//!
//! Invariant: a piece is read and compressed on a blocking thread, so neither a slow disk nor
//! compression delays the other streams of its connection.

use std::io;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use dela_protocol::id::{FederationId, NodeId};
use dela_protocol::pieces::{PIECE_BYTES, PieceQuestion};
use futures::{AsyncRead, AsyncWrite};
use tokio::sync::oneshot;
use tokio::task::spawn_blocking;

use crate::Network;
use crate::answer_slots::PeerSlots;
use crate::codec::{Body, OptionalFrame, StreamCodec};
use crate::events::EventOf;
use crate::outbox::{Lane, Outgoing};
use crate::serving::{Incoming, PieceSource};

/// The size of every piece but a file's last.
const FULL_PIECE_BYTES: usize = 1024 * 1024;
const _: () = assert!(PIECE_BYTES == 1024 * 1024, "a response has room for a piece");

/// The largest response: one byte that shows whether there is any data, and a piece.
const ANSWER_BYTES_MAX: usize = FULL_PIECE_BYTES + 1;

/// The maximum number of concurrent streams on a connection, in both directions together: six of
/// ours, up to eight of the peer's, and two that are closing.
pub(crate) const STREAMS_MAX: usize = 16;

/// The time within which an uncompressed piece is written on a fast link. With six pieces in
/// flight that is 500 Mbit/s, above which compression gains little.
const FAST_WRITE: Duration = Duration::from_millis(100);

/// The number of pieces that are compressed for each [`FAST_WRITE`] that a write took. On a slow
/// link, fewer than a tenth of the pieces are then uncompressed.
const COMPRESSED_PER_DELAY: u32 = 16;

/// The number of pieces that are compressed before a link's speed is first measured. Most files
/// have fewer.
const COMPRESSED_AT_FIRST: u32 = 8;

/// Decides which of a peer's pieces to compress. Compression makes a table several times faster to
/// send over a slow link, and several times slower over a fast one.
///
/// Only full, uncompressed pieces are timed. Smaller ones may fit in the stream's window, and are
/// then written at once on any link.
#[derive(Debug)]
pub(crate) struct Compression {
    pieces_left: AtomicU32,
}

impl Default for Compression {
    fn default() -> Self {
        Self { pieces_left: AtomicU32::new(COMPRESSED_AT_FIRST) }
    }
}

impl Compression {
    /// Returns whether to compress the next response, whose size is `bytes`.
    fn applies_to(&self, bytes: usize) -> bool {
        let count_down = |left: u32| left.checked_sub(1);
        bytes < FULL_PIECE_BYTES
            || self.pieces_left.try_update(Ordering::Relaxed, Ordering::Relaxed, count_down).is_ok()
    }

    /// Records how long an uncompressed piece took to write.
    fn observe(&self, took: Duration) {
        let delays = u32::try_from(took.as_millis() / FAST_WRITE.as_millis()).unwrap_or(u32::MAX);
        self.pieces_left.fetch_max(delays.saturating_mul(COMPRESSED_PER_DELAY), Ordering::Relaxed);
    }
}

/// The response to a request for a piece.
#[derive(Debug)]
pub(crate) enum PieceAnswer {
    /// The piece is looked up when the response is written.
    Deferred { from: NodeId, question: PieceQuestion, source: PieceSource, slots: PeerSlots },
    /// The data, or `None` for a missing file.
    Ready(Option<Vec<u8>>),
}

/// The codec of the file transfer protocol.
pub(crate) type FilesCodec = StreamCodec<PieceQuestion, PieceAnswer>;

impl Body for PieceAnswer {
    async fn read<T: AsyncRead + Unpin + Send>(io: &mut T, _: &FederationId) -> io::Result<Self> {
        OptionalFrame::read(io, ANSWER_BYTES_MAX).await.map(Self::Ready)
    }

    async fn write<T: AsyncWrite + Unpin + Send>(self, io: &mut T) -> io::Result<()> {
        let (from, question, source, slots) = match self {
            Self::Deferred { from, question, source, slots } => (from, question, source, slots),
            Self::Ready(data) => {
                let compress = false;
                let frame = OptionalFrame::new(data, compress, ANSWER_BYTES_MAX)?;
                return frame.write(io).await;
            }
        };

        // The thread holds the slot, because it keeps running if the stream times out.
        let slot = slots.for_piece().await?;
        let compression = slots.compression();
        let (mut encoded, relayed, _slot) = spawn_blocking(move || {
            let data = source.piece(&question);
            let relayed = if data.is_none() { source.relay(from, question) } else { None };
            (EncodedPiece::new(data, &compression), relayed, slot)
        })
        .await?;

        // This node lacks the piece, but can fetch it from another.
        if let Some(relayed) = relayed {
            let data = relayed.await;
            let compression = slots.compression();
            encoded = spawn_blocking(move || EncodedPiece::new(data, &compression)).await?;
        }
        encoded?.write(io, &slots.compression()).await
    }
}

/// A piece that is ready to be sent.
struct EncodedPiece {
    frame: OptionalFrame,
    /// Whether it is full and uncompressed, so that its write measures the link's speed.
    is_timed: bool,
}

impl EncodedPiece {
    fn new(data: Option<Vec<u8>>, compression: &Compression) -> io::Result<Self> {
        let compress = compression.applies_to(data.as_ref().map_or(0, Vec::len));
        let frame = OptionalFrame::new(data, compress, ANSWER_BYTES_MAX)?;
        Ok(Self { frame, is_timed: !compress })
    }

    async fn write<T: AsyncWrite + Unpin + Send>(
        &self,
        io: &mut T,
        compression: &Compression,
    ) -> io::Result<()> {
        let started_at = Instant::now();
        self.frame.write(io).await?;
        if self.is_timed {
            compression.observe(started_at.elapsed());
        }
        Ok(())
    }
}

/// Receives a piece, or `None` if the node does not have it.
pub(crate) type PieceReply = oneshot::Sender<Option<Vec<u8>>>;

impl Network {
    /// Requests a piece or the piece hashes from a node, and dials the node if necessary. The
    /// reply is `None` if the node does not have the file, and is dropped if there is no response.
    pub fn ask_piece(&mut self, node: NodeId, question: PieceQuestion, reply: PieceReply) {
        self.outbox.push(&node, Outgoing::Piece(question, reply), Instant::now());
    }

    pub(crate) fn on_files(&mut self, event: EventOf<FilesCodec>) {
        if let Some((Outgoing::Piece(_, reply), PieceAnswer::Ready(piece))) =
            self.on_lane_event(Lane::Pieces, event, Incoming::Piece)
        {
            // The caller may have given up.
            reply.send(piece).ok();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns how many full pieces are compressed before the next one is timed.
    fn count_compressed_full_pieces(compression: &Compression) -> u32 {
        let mut count = 0;
        while compression.applies_to(FULL_PIECE_BYTES) {
            count += 1;
        }
        count
    }

    #[test]
    fn pieces_are_compressed_while_the_link_is_slow() {
        let compression = Compression::default();
        assert_eq!(count_compressed_full_pieces(&compression), COMPRESSED_AT_FIRST);

        compression.observe(FAST_WRITE / 2);
        assert_eq!(count_compressed_full_pieces(&compression), 0);
        assert!(
            compression.applies_to(FULL_PIECE_BYTES - 1),
            "a shorter piece is always compressed"
        );

        // A fast write does not cancel the effect of a slow one.
        compression.observe(FAST_WRITE * 5);
        compression.observe(Duration::ZERO);
        assert_eq!(count_compressed_full_pieces(&compression), 5 * COMPRESSED_PER_DELAY);
    }
}
