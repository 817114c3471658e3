//! File transfer between peers: requests and serves pieces of files. See [`dela_protocol::pieces`].
//!
//! Invariants: files are read in the connection task that writes the response, so a slow disk does
//! not block the network. Each peer has a rate limit per minute. A peer that may not read records
//! gets the same response as for a missing file.

use std::collections::{BTreeMap, HashMap};
use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};

use dela_files::Files;
use dela_protocol::id::NodeId;
use dela_protocol::pieces::{PIECE_BYTES, PieceQuestion, QUESTION_BYTES_MAX};
use futures::{AsyncRead, AsyncWrite};
use libp2p::request_response::{self, Event, Message, OutboundRequestId};
use libp2p::{PeerId, StreamProtocol};
use tokio::sync::{Semaphore, oneshot};

use crate::codec::{Malformed, read_frame, write_frame};
use crate::events::EventOf;
use crate::{Network, address};

/// The longest answer: one byte that says whether there is anything, and a piece.
const ANSWER_BYTES_MAX: usize = 1024 * 1024 + 1;
const _: () = assert!(PIECE_BYTES == 1024 * 1024, "an answer has room for a piece");

/// Requests answered for one peer within [`SERVED_WITHIN`]: 2 GiB, as for records. A file of the
/// maximum size takes 1,025 requests.
const SERVED_MAX: u32 = 2_048;

/// See [`SERVED_MAX`].
const SERVED_WITHIN: Duration = Duration::from_secs(60);

/// What a node answers: nothing, where it does not have it.
#[derive(Debug)]
pub(crate) enum PieceAnswer {
    /// What is to be looked up when it is written.
    Asked(PieceQuestion),
    /// What a peer has answered.
    Got(Option<Vec<u8>>),
}

/// Answers on their way to all peers together: each has a piece in memory up to three times,
/// and peers may read slowly.
const ANSWERS_MAX: usize = 32;

/// The codec of questions about files, which knows those that are here.
#[derive(Debug, Clone)]
pub(crate) struct FilesCodec {
    shelves: Vec<Files>,
    turns: Arc<Semaphore>,
}

impl FilesCodec {
    /// Answers with the files that lie on these shelves.
    pub(crate) fn new(shelves: Vec<Files>) -> Self {
        Self { shelves, turns: Arc::new(Semaphore::new(ANSWERS_MAX)) }
    }
}

impl request_response::Codec for FilesCodec {
    type Protocol = StreamProtocol;
    type Request = PieceQuestion;
    type Response = PieceAnswer;

    async fn read_request<T>(&mut self, _: &StreamProtocol, io: &mut T) -> io::Result<PieceQuestion>
    where
        T: AsyncRead + Unpin + Send,
    {
        let bytes = read_frame(io, QUESTION_BYTES_MAX).await?;
        PieceQuestion::decode(&bytes).map_err(|error| Malformed::Message(error.to_string()).into())
    }

    async fn read_response<T>(&mut self, _: &StreamProtocol, io: &mut T) -> io::Result<PieceAnswer>
    where
        T: AsyncRead + Unpin + Send,
    {
        let mut bytes = read_frame(io, ANSWER_BYTES_MAX).await?;
        let is_there = bytes.first() == Some(&1);
        Ok(PieceAnswer::Got(is_there.then(|| bytes.split_off(1))))
    }

    async fn write_request<T>(
        &mut self,
        _: &StreamProtocol,
        io: &mut T,
        question: PieceQuestion,
    ) -> io::Result<()>
    where
        T: AsyncWrite + Unpin + Send,
    {
        write_frame(io, &question.encode(), QUESTION_BYTES_MAX).await
    }

    async fn write_response<T>(
        &mut self,
        _: &StreamProtocol,
        io: &mut T,
        answer: PieceAnswer,
    ) -> io::Result<()>
    where
        T: AsyncWrite + Unpin + Send,
    {
        let _turn = self.turns.clone().acquire_owned().await.map_err(io::Error::other)?;
        let found = match answer {
            PieceAnswer::Got(found) => found,
            PieceAnswer::Asked(question) => {
                let shelves = self.shelves.clone();
                let look = move || shelves.iter().find_map(|shelf| shelf.answer(&question));
                tokio::task::spawn_blocking(look).await.map_err(io::Error::other)?
            }
        };
        let answer = found.map_or_else(|| vec![0], |found| [&[1], found.as_slice()].concat());
        write_frame(io, &answer, ANSWER_BYTES_MAX).await
    }
}

/// Decides whether a peer may download files.
pub(crate) type MayRead<'a> = dyn Fn(&NodeId) -> bool + 'a;

/// Where a piece is waited for.
type PieceReply = oneshot::Sender<Option<Vec<u8>>>;

/// What is going on with files.
#[derive(Debug, Default)]
pub(crate) struct Pieces {
    asked: HashMap<OutboundRequestId, PieceReply>,
    served: BTreeMap<PeerId, (Instant, u32)>,
}

impl Pieces {
    /// Whether a peer may be answered once more.
    fn serves(&mut self, peer: PeerId, now: Instant) -> bool {
        self.served.retain(|_, (since, _)| now.duration_since(*since) < SERVED_WITHIN);
        let (_, count) = self.served.entry(peer).or_insert((now, 0));
        *count += 1;
        *count <= SERVED_MAX
    }
}

impl Network {
    /// Asks a node about a file. Who waits is told nothing where the node does not have it,
    /// is gone, or is of a version that shares no files.
    pub fn ask_piece(&mut self, node: NodeId, question: PieceQuestion, reply: PieceReply) {
        let peer = address::peer_of(&node).filter(|peer| self.links.contains_key(peer));
        if let Some(peer) = peer {
            let id = self.swarm.behaviour_mut().files.send_request(&peer, question);
            self.pieces.asked.insert(id, reply);
        }
    }

    pub(crate) fn on_files(&mut self, event: EventOf<FilesCodec>, may_read: &MayRead<'_>) {
        match event {
            Event::Message { peer, message: Message::Request { request, channel, .. }, .. } => {
                if self.pieces.serves(peer, Instant::now()) {
                    let answer = if address::node_of(&peer).is_some_and(|node| may_read(&node)) {
                        PieceAnswer::Asked(request)
                    } else {
                        PieceAnswer::Got(None)
                    };
                    // Fails where the peer has gone already.
                    self.swarm.behaviour_mut().files.send_response(channel, answer).ok();
                }
            }
            Event::Message { message: Message::Response { request_id, response }, .. } => {
                if let (Some(reply), PieceAnswer::Got(piece)) =
                    (self.pieces.asked.remove(&request_id), response)
                {
                    // Who asked may have given up.
                    reply.send(piece).ok();
                }
            }
            Event::OutboundFailure { request_id, .. } => {
                self.pieces.asked.remove(&request_id);
            }
            Event::InboundFailure { .. } | Event::ResponseSent { .. } => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_peer_gets_so_much_in_a_minute() {
        let mut pieces = Pieces::default();
        let (peer, now) = (PeerId::random(), Instant::now());
        for _ in 0..SERVED_MAX {
            assert!(pieces.serves(peer, now));
        }
        assert!(!pieces.serves(peer, now));
        assert!(pieces.serves(PeerId::random(), now));
        assert!(pieces.serves(peer, now + SERVED_WITHIN));
        assert_eq!(pieces.served.len(), 1, "nobody is remembered for ever");
    }
}
