//! Admits peers' requests about pieces, replicas and removals.
//!
//! Invariants:
//! - A peer that may not read records gets the response for a missing file, and no response to a
//!   question about replicas.
//! - A request is not refused while the peer's proof of membership is on its way.
//! - Each peer has a rate limit per minute, which reconnecting does not reset.

use core::fmt::{self, Debug};
use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};

use dela_files::Files;
use dela_protocol::file_replicas::wire::{Answer, Question};
use dela_protocol::id::{FederationId, NodeId};
use dela_protocol::pieces::PieceQuestion;
use dela_protocol::removal::confirmation::{Confirmation, Inquiry};
use dela_protocol::removal::wire::{Kind, Message};
use futures::future::BoxFuture;
use futures::{AsyncRead, AsyncWrite};
use libp2p::PeerId;
use libp2p::request_response::ResponseChannel;

use crate::Network;
use crate::answer_slots::{PeerSlots, SharedSlots};
use crate::codec::{Body, Framed};
use crate::files::PieceAnswer;
use crate::removals::RemovalService;

/// The maximum number of requests for pieces from one peer within [`RATE_WINDOW`]: 2 GiB, as for
/// records. A file of the maximum size takes 1,025 requests.
const PIECES_PER_WINDOW_MAX: u32 = 2_048;

/// The maximum number of questions about replicas from one peer within [`RATE_WINDOW`]. A node
/// sends one at a time, so this allows for a round trip of 15 ms.
const QUESTIONS_PER_WINDOW_MAX: u32 = 4_096;

/// The most work that one peer's messages about removals may cause within [`RATE_WINDOW`], counted
/// in signatures: about a second of CPU time.
const SIGNATURES_PER_WINDOW_MAX: u32 = 20_000;

/// The cost of a message about removals without its signatures. It may cause a write to the disk.
const MESSAGE_COST: usize = 32;

/// The period of the rate limits.
pub(crate) const RATE_WINDOW: Duration = Duration::from_secs(60);

/// The maximum number of requests that wait for their peer's proof of membership: eight from each
/// of 32 peers that have just connected.
const HELD_MAX: usize = 256;

/// Serves files and answers questions about replicas. The methods are called on blocking threads,
/// and only for peers that may read.
pub trait FileService: Debug + Send + Sync + 'static {
    /// Returns a piece or the piece hashes of a file, if this node serves it.
    fn piece(&self, question: &PieceQuestion) -> Option<Vec<u8>>;

    /// Answers a node's question about replicas.
    fn answer(&self, from: NodeId, question: Question) -> Answer;

    /// Returns the work of fetching from another node a piece that this one lacks, if it may.
    #[doc(hidden)]
    fn relay(&self, _from: NodeId, _question: PieceQuestion) -> Option<RelayedPiece> {
        None
    }
}

/// A piece that is being fetched for a peer.
#[doc(hidden)]
pub type RelayedPiece = BoxFuture<'static, Option<Vec<u8>>>;

/// The origin of the pieces that this node serves.
#[derive(Debug, Clone)]
pub(crate) enum PieceSource {
    Shelves(Arc<[Files]>),
    Service(Arc<dyn FileService>),
}

impl PieceSource {
    pub(crate) fn relay(&self, from: NodeId, question: PieceQuestion) -> Option<RelayedPiece> {
        let Self::Service(service) = self else { return None };
        service.relay(from, question)
    }

    /// Reads a piece or the piece hashes. It blocks.
    pub(crate) fn piece(&self, question: &PieceQuestion) -> Option<Vec<u8>> {
        match self {
            Self::Shelves(shelves) => shelves.iter().find_map(|shelf| shelf.answer(question)),
            Self::Service(service) => service.piece(question),
        }
    }
}

/// Decides whether a peer may download files.
pub(crate) type MayRead<'a> = dyn Fn(&NodeId) -> bool + 'a;

/// A peer's request. Dropping it closes the stream without a response.
#[derive(Debug)]
pub(crate) enum Incoming {
    Piece(PieceQuestion, ResponseChannel<PieceAnswer>),
    Replicas(Question, ResponseChannel<ServiceResponse<Answer>>),
    Removals(Kind, Message, ResponseChannel<ServiceResponse<Message>>),
    Inquiry(Inquiry, ResponseChannel<ServiceResponse<Confirmation>>),
}

/// The response to a request about replicas or removals.
pub(crate) enum ServiceResponse<A> {
    /// It is computed on a blocking thread when it is written, once the peer has a free slot.
    Deferred(PeerSlots, Box<dyn FnOnce() -> A + Send + Sync>),
    /// It is being fetched from another node.
    Carried(BoxFuture<'static, A>),
    /// It was received from a peer.
    Ready(A),
}

impl<A> Debug for ServiceResponse<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ServiceResponse").finish_non_exhaustive()
    }
}

impl<A: Framed + 'static> Body for ServiceResponse<A> {
    async fn read<T: AsyncRead + Unpin + Send>(io: &mut T, id: &FederationId) -> io::Result<Self> {
        A::read(io, id).await.map(Self::Ready)
    }

    async fn write<T: AsyncWrite + Unpin + Send>(self, io: &mut T) -> io::Result<()> {
        let (slots, respond) = match self {
            Self::Deferred(slots, respond) => (slots, respond),
            Self::Carried(response) => return response.await.write(io).await,
            Self::Ready(response) => return response.write(io).await,
        };
        // The thread holds the slot, because it keeps running if the stream times out.
        let slot = slots.for_question().await?;
        let responding = tokio::task::spawn_blocking(move || {
            let _slot = slot;
            respond()
        });
        responding.await.map_err(io::Error::other)?.write(io).await
    }
}

/// Counts each peer's requests within [`RATE_WINDOW`].
#[derive(Debug, Default)]
pub(crate) struct RequestCounts(pub(crate) BTreeMap<PeerId, (Instant, u32)>);

impl RequestCounts {
    /// Counts a request, and returns the peer's count in its current window.
    pub(crate) fn add(&mut self, peer: PeerId, now: Instant) -> u32 {
        self.charge(peer, 1, now)
    }

    /// Forgets the windows that have ended.
    pub(crate) fn expire(&mut self, now: Instant) {
        self.0.retain(|_, (since, _)| now.duration_since(*since) < RATE_WINDOW);
    }

    /// Like [`Self::add`], for a request that counts as `cost`.
    fn charge(&mut self, peer: PeerId, cost: usize, now: Instant) -> u32 {
        self.expire(now);
        let (_, count) = self.0.entry(peer).or_insert((now, 0));
        *count = count.saturating_add(u32::try_from(cost).unwrap_or(u32::MAX));
        *count
    }
}

/// The state of the serving side.
#[derive(Debug)]
pub(crate) struct Serving {
    source: PieceSource,
    slots: SharedSlots,
    pieces: RequestCounts,
    questions: RequestCounts,
    removals: Option<Arc<dyn RemovalService>>,
    /// Each kind has its own limit, so that many withdrawals never delay a removal.
    signatures: BTreeMap<Kind, RequestCounts>,
    waiting: Vec<(PeerId, Incoming)>,
}

impl Serving {
    pub(crate) fn new(shelves: &[Files]) -> Self {
        Self {
            source: PieceSource::Shelves(shelves.into()),
            slots: SharedSlots::new(),
            pieces: RequestCounts::default(),
            questions: RequestCounts::default(),
            removals: None,
            signatures: BTreeMap::new(),
            waiting: Vec::new(),
        }
    }

    /// Returns the slots for a peer that has connected.
    pub(crate) fn slots_for_peer(&self) -> PeerSlots {
        self.slots.for_peer()
    }

    /// Queues a request for [`Network::answer_waiting`], unless it exceeds the peer's rate limit.
    pub(crate) fn push(&mut self, peer: PeerId, request: Incoming, now: Instant) {
        let is_allowed = match &request {
            Incoming::Piece(..) => self.pieces.add(peer, now) <= PIECES_PER_WINDOW_MAX,
            Incoming::Replicas(..) | Incoming::Inquiry(..) => {
                self.questions.add(peer, now) <= QUESTIONS_PER_WINDOW_MAX
            }
            Incoming::Removals(kind, message, _) => {
                let cost = MESSAGE_COST + message.signatures();
                let total = self.signatures.entry(*kind).or_default().charge(peer, cost, now);
                total <= SIGNATURES_PER_WINDOW_MAX
            }
        };

        if is_allowed {
            self.waiting.push((peer, request));
        }
    }
}

impl Network {
    /// Serves files through `service` in place of [`crate::NetworkConfig::shelves`], and answers
    /// questions about replicas with it.
    pub fn serve_files(&mut self, service: Arc<dyn FileService>) {
        self.serving.source = PieceSource::Service(service);
    }

    /// Responds to messages about removals through `service`.
    #[doc(hidden)]
    pub fn serve_removals(&mut self, service: Arc<dyn RemovalService>) {
        self.serving.removals = Some(service);
    }

    /// Responds to the queued requests, except those of peers whose membership is still unknown.
    /// The driver must have handled all events, so that `may_read` is current.
    pub(crate) fn answer_waiting(&mut self, may_read: &MayRead<'_>) {
        for (peer, request) in std::mem::take(&mut self.serving.waiting) {
            let Some(link) = self.links.get(&peer) else { continue };
            let node = link.node;
            let is_reader = may_read(&link.node);
            let awaits_membership_proof = link.greeting.is_some();
            // Anybody may hand over removals. A former member's node never answers the greeting, so its
            // bundles do not wait for that.
            let is_open_to_all = match &request {
                Incoming::Removals(_, message, _) => {
                    message.bundle.is_some() || !awaits_membership_proof
                }
                Incoming::Piece(..) | Incoming::Replicas(..) | Incoming::Inquiry(..) => false,
            };

            if is_reader || is_open_to_all {
                let slots = link.slots.clone();
                self.mark_used(&peer);
                self.accept(node, is_reader, slots, request);
            } else if awaits_membership_proof {
                if self.serving.waiting.len() < HELD_MAX {
                    self.serving.waiting.push((peer, request));
                }
            } else if let Incoming::Piece(_, channel) = request {
                let missing = PieceAnswer::Ready(None);
                // This fails if the peer has stopped waiting.
                self.swarm.behaviour_mut().files.send_response(channel, missing).ok();
            }
        }
    }

    /// Passes a request to its connection's task, unless the peer has stopped waiting.
    fn accept(&mut self, from: NodeId, may_read: bool, slots: PeerSlots, request: Incoming) {
        let behaviour = self.swarm.behaviour_mut();
        match (request, self.serving.source.clone()) {
            (Incoming::Piece(question, channel), source) => {
                let answer = PieceAnswer::Deferred { from, question, source, slots };
                behaviour.files.send_response(channel, answer).ok();
            }
            (Incoming::Replicas(question, channel), PieceSource::Service(service)) => {
                let respond = Box::new(move || service.answer(from, question));
                let answer = ServiceResponse::Deferred(slots, respond);
                behaviour.replicas.send_response(channel, answer).ok();
            }
            (Incoming::Replicas(..), PieceSource::Shelves(_)) => {}
            (Incoming::Inquiry(inquiry, channel), source) => {
                let response = self.respond_to_inquiry(from, inquiry, source, slots);
                self.swarm.behaviour_mut().confirmations.send_response(channel, response).ok();
            }
            (Incoming::Removals(kind, request, channel), _) => {
                if let Some(service) = self.serving.removals.clone() {
                    let respond = Box::new(move || service.respond(from, kind, &request, may_read));
                    let answer = ServiceResponse::Deferred(slots, respond);
                    behaviour.removals_of(kind).send_response(channel, answer).ok();
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_are_counted_per_peer_and_minute() {
        let mut counts = RequestCounts::default();
        let peer = PeerId::random();
        let now = Instant::now();
        assert_eq!(counts.add(peer, now), 1);
        assert_eq!(counts.add(peer, now + RATE_WINDOW / 2), 2);
        assert_eq!(counts.add(PeerId::random(), now), 1);
        assert_eq!(counts.add(peer, now + RATE_WINDOW), 1);
        assert_eq!(counts.0.len(), 1, "old windows are forgotten");
    }
}
