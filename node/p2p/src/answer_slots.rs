//! Limits on the concurrent responses of the file transfer and replica protocols.
//!
//! Invariant: a peer's first piece takes a slot from a pool of its own, in which no peer has more
//! than one. A few peers that read slowly therefore cannot block the others.

use std::io;
use std::sync::Arc;

use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::files::Compression;

/// The maximum number of pieces that are being sent to one peer: as many as it keeps in flight.
const PIECES_PER_PEER_MAX: usize = 6;

/// The maximum number of peers whose first piece is being sent. Each piece takes 1 MiB of memory.
const FIRST_PIECES_MAX: usize = 64;

/// The maximum number of further pieces that are being sent: enough for six peers at full speed.
const FURTHER_PIECES_MAX: usize = 32;

/// The maximum number of questions about replicas that are being answered, at most one per peer.
/// Each occupies a thread, which reads one piece at a time or waits for the peer's disk budget.
const QUESTIONS_MAX: usize = 16;

/// The slots that all peers share. Cloning shares them.
#[derive(Debug, Clone)]
pub(crate) struct SharedSlots {
    first_pieces: Arc<Semaphore>,
    further_pieces: Arc<Semaphore>,
    questions: Arc<Semaphore>,
}

/// The slots of one peer. Cloning shares them.
#[derive(Debug, Clone)]
pub(crate) struct PeerSlots {
    shared: SharedSlots,
    pieces: Arc<Semaphore>,
    first_piece: Arc<Semaphore>,
    question: Arc<Semaphore>,
    compression: Arc<Compression>,
}

fn pool(size: usize) -> Arc<Semaphore> {
    Arc::new(Semaphore::new(size))
}

async fn acquire(pool: &Arc<Semaphore>) -> io::Result<OwnedSemaphorePermit> {
    Arc::clone(pool).acquire_owned().await.map_err(io::Error::other)
}

impl SharedSlots {
    pub(crate) fn new() -> Self {
        Self {
            first_pieces: pool(FIRST_PIECES_MAX),
            further_pieces: pool(FURTHER_PIECES_MAX),
            questions: pool(QUESTIONS_MAX),
        }
    }

    /// Returns the slots for a peer that has connected.
    pub(crate) fn for_peer(&self) -> PeerSlots {
        PeerSlots {
            shared: self.clone(),
            pieces: pool(PIECES_PER_PEER_MAX),
            first_piece: pool(1),
            question: pool(1),
            compression: Arc::default(),
        }
    }
}

impl PeerSlots {
    /// Waits for a slot to send a piece. Dropping the permits releases it.
    pub(crate) async fn for_piece(&self) -> io::Result<Vec<OwnedSemaphorePermit>> {
        let mut permits = vec![acquire(&self.pieces).await?];
        // A peer's first piece has a pool of its own, so that slow readers cannot block other peers.
        let first_piece_permits = async {
            let peer_permit = acquire(&self.first_piece).await?;
            acquire(&self.shared.first_pieces)
                .await
                .map(|shared_permit| [peer_permit, shared_permit])
        };
        tokio::select! {
            biased;
            first = first_piece_permits => permits.extend(first?),
            further = acquire(&self.shared.further_pieces) => permits.push(further?),
        }
        Ok(permits)
    }

    /// Waits for a slot to answer a question. Dropping the permits releases it.
    pub(crate) async fn for_question(
        &self,
    ) -> io::Result<(OwnedSemaphorePermit, OwnedSemaphorePermit)> {
        let of_peer = acquire(&self.question).await?;
        let shared = acquire(&self.shared.questions).await?;
        Ok((of_peer, shared))
    }

    /// Returns whether a piece is being sent to the peer.
    pub(crate) fn is_sending(&self) -> bool {
        self.pieces.available_permits() < PIECES_PER_PEER_MAX
    }

    /// Returns the choice of compression for the peer's pieces.
    pub(crate) fn compression(&self) -> Arc<Compression> {
        Arc::clone(&self.compression)
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    /// Takes every slot for a piece that a peer can get.
    fn take_all_piece_slots(peer: &PeerSlots) -> Vec<Vec<OwnedSemaphorePermit>> {
        std::iter::from_fn(|| peer.for_piece().now_or_never().map(Result::unwrap)).collect()
    }

    #[test]
    fn slow_readers_leave_a_slot_for_each_other_peer() {
        let shared = SharedSlots::new();
        let slow_reader_count = FIRST_PIECES_MAX - 1;

        // Each peer has a slot for its first piece, and all compete for the further ones.
        let slow_readers: Vec<_> =
            (0..slow_reader_count).map(|_| take_all_piece_slots(&shared.for_peer())).collect();
        let slots_taken: usize = slow_readers.iter().map(Vec::len).sum();
        assert_eq!(slow_readers[0].len(), PIECES_PER_PEER_MAX);
        assert_eq!(slots_taken, slow_reader_count + FURTHER_PIECES_MAX);

        let last_peer = shared.for_peer();
        let last_peers_slots = take_all_piece_slots(&last_peer);
        assert_eq!(last_peers_slots.len(), 1);
        assert!(last_peer.is_sending());
        let beyond_the_total = take_all_piece_slots(&shared.for_peer());
        assert!(beyond_the_total.is_empty());

        drop((slow_readers, last_peers_slots));
        assert!(!last_peer.is_sending());
        let after_release = take_all_piece_slots(&last_peer);
        assert_eq!(after_release.len(), PIECES_PER_PEER_MAX);
    }

    #[test]
    fn a_peer_has_one_question_answered_at_a_time() {
        let peer = SharedSlots::new().for_peer();

        let first_slot = peer.for_question().now_or_never();
        let second_slot = peer.for_question().now_or_never();

        assert!(first_slot.is_some());
        assert!(second_slot.is_none());
    }

    #[test]
    fn the_questions_of_all_peers_share_a_limit() {
        let shared = SharedSlots::new();
        let peers: Vec<_> = (0..=QUESTIONS_MAX).map(|_| shared.for_peer()).collect();

        let slots: Vec<_> =
            peers.iter().filter_map(|peer| peer.for_question().now_or_never()).collect();

        assert_eq!(slots.len(), QUESTIONS_MAX);
    }
}
