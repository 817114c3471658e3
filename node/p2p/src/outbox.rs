//! The queue of this node's requests about pieces, replicas and removals.
//!
//! A request waits until its node is connected, has answered our greeting and has a free stream.
//! The greeting carries our proof of membership, without which the node would report every file as
//! missing.
//!
//! Invariants: the queue has limits on size and time. A request that is given up has its reply
//! channel dropped. A request survives the loss of one connection, because either side may close a
//! connection just as it is used.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::time::{Duration, Instant};

use dela_protocol::file_replicas::wire::{Answer, Question};
use dela_protocol::id::NodeId;
use dela_protocol::limits::REQUEST_TIMEOUT;
use dela_protocol::pieces::PieceQuestion;
use dela_protocol::removal::confirmation::{Confirmation, Inquiry};
use dela_protocol::removal::wire::{Kind, Message};
use libp2p::PeerId;
use libp2p::request_response::{OutboundFailure, OutboundRequestId};
use tokio::sync::{mpsc, oneshot};

use crate::confirmations::OpenQuestions;
use crate::files::PieceReply;
use crate::{Network, address};

/// The maximum number of waiting requests for one node and protocol: ten downloads of six each.
const WAITING_PER_PEER_MAX: usize = 64;

/// The maximum number of waiting requests: six each for 170 nodes. The queue is scanned after every
/// network event.
const WAITING_MAX: usize = 1_024;

/// How long a request waits for a connection and the greeting: the timeout of a handshake.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// A protocol. Each has its own streams, so that audits do not wait behind pieces.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Lane {
    Pieces,
    Replicas,
    Removals(Kind),
    Confirmations,
}

impl Lane {
    /// Returns the maximum number of requests in flight to one peer.
    const fn in_flight_max(self) -> usize {
        match self {
            // Nodes of 7a183b7 accept eight streams, including their own.
            Self::Pieces => 6,
            // An audit and a question about removals.
            Self::Replicas => 2,
            Self::Removals(_) => 1,
            Self::Confirmations => 4,
        }
    }
}

/// A request, with the channel for its response.
#[derive(Debug)]
pub(crate) enum Outgoing {
    Piece(PieceQuestion, PieceReply),
    Replicas(Question, oneshot::Sender<Answer>),
    Removals(Kind, Message, oneshot::Sender<Message>),
    Inquiry(Inquiry, mpsc::Sender<Confirmation>),
}

impl Outgoing {
    const fn lane(&self) -> Lane {
        match self {
            Self::Piece(..) => Lane::Pieces,
            Self::Replicas(..) => Lane::Replicas,
            Self::Removals(kind, ..) => Lane::Removals(*kind),
            Self::Inquiry(..) => Lane::Confirmations,
        }
    }

    fn is_abandoned(&self) -> bool {
        match self {
            Self::Piece(_, reply) => reply.is_closed(),
            Self::Replicas(_, reply) => reply.is_closed(),
            Self::Removals(.., reply) => reply.is_closed(),
            Self::Inquiry(_, reply) => reply.is_closed(),
        }
    }
}

#[derive(Debug)]
struct QueuedRequest {
    peer: PeerId,
    request: Outgoing,
    since: Instant,
    has_lost_connection: bool,
}

impl QueuedRequest {
    /// Restarts the wait after a lost connection. Returns false if that has happened before.
    fn retry(&mut self, now: Instant) -> bool {
        self.since = now;
        !std::mem::replace(&mut self.has_lost_connection, true)
    }
}

/// The requests that wait or are in flight.
#[derive(Debug, Default)]
pub(crate) struct Outbox {
    waiting: VecDeque<QueuedRequest>,
    sent: HashMap<(Lane, OutboundRequestId), QueuedRequest>,
    in_flight: BTreeMap<(PeerId, Lane), usize>,
    pub(crate) open_questions: OpenQuestions,
}

impl Outbox {
    /// Queues a request for [`Network::send_waiting`], or drops it if the queue is full.
    pub(crate) fn push(&mut self, node: &NodeId, request: Outgoing, now: Instant) {
        let Some(peer) = address::peer_of(node) else { return };
        let has_same_peer_and_lane =
            |entry: &&QueuedRequest| entry.peer == peer && entry.request.lane() == request.lane();
        let waiting_in_lane = self.waiting.iter().filter(has_same_peer_and_lane).count();
        if waiting_in_lane < WAITING_PER_PEER_MAX && self.waiting.len() < WAITING_MAX {
            self.waiting.push_back(QueuedRequest {
                peer,
                request,
                since: now,
                has_lost_connection: false,
            });
        }
    }

    /// Removes and returns a request whose response has arrived.
    pub(crate) fn answered(&mut self, lane: Lane, id: OutboundRequestId) -> Option<Outgoing> {
        self.take_sent(lane, id).map(|entry| entry.request)
    }

    /// Drops a request that has failed, or queues it again if its connection closed.
    pub(crate) fn failed(
        &mut self,
        lane: Lane,
        id: OutboundRequestId,
        error: &OutboundFailure,
        now: Instant,
    ) {
        let Some(mut entry) = self.take_sent(lane, id) else { return };
        if matches!(error, OutboundFailure::ConnectionClosed) && entry.retry(now) {
            self.waiting.push_front(entry);
        } else {
            tracing::debug!(peer = %entry.peer, ?lane, %error, "a request about files failed");
        }
    }

    /// Handles the end of a peer's last connection.
    pub(crate) fn disconnected(&mut self, peer: &PeerId, now: Instant) {
        self.waiting.retain_mut(|entry| entry.peer != *peer || entry.retry(now));
    }

    /// Returns whether a response from the peer is outstanding.
    pub(crate) fn awaits(&self, peer: &PeerId) -> bool {
        // Pieces are the first lane.
        let next = self.in_flight.range((*peer, Lane::Pieces)..).next();
        next.is_some_and(|((next_peer, _), _)| next_peer == peer)
    }

    fn has_stream(&self, peer: PeerId, lane: Lane) -> bool {
        self.in_flight.get(&(peer, lane)).is_none_or(|count| *count < lane.in_flight_max())
    }

    fn take_sent(&mut self, lane: Lane, id: OutboundRequestId) -> Option<QueuedRequest> {
        let entry = self.sent.remove(&(lane, id))?;
        let key = (entry.peer, lane);
        if let Some(count) = self.in_flight.remove(&key).filter(|count| *count > 1) {
            self.in_flight.insert(key, count - 1);
        }
        Some(entry)
    }
}

impl Network {
    /// Sends the requests that can be sent, dials for the others, and drops those that have
    /// expired. The driver must have handled all events, so that it has greeted every new peer.
    pub(crate) fn send_waiting(&mut self, now: Instant) {
        // Each request is visited once, and those that must wait return to the back of the queue.
        for _ in 0..self.outbox.waiting.len() {
            let Some(entry) = self.outbox.waiting.pop_front() else { return };
            if entry.request.is_abandoned() {
                continue;
            }

            let link = self.links.get(&entry.peer);
            let is_connected = link.is_some();
            let has_answered_greeting = link.is_some_and(|link| link.greeting.is_none());
            if has_answered_greeting && self.outbox.has_stream(entry.peer, entry.request.lane()) {
                self.send(entry);
                continue;
            }

            let waited = now.duration_since(entry.since);
            let timeout = if has_answered_greeting { REQUEST_TIMEOUT } else { CONNECT_TIMEOUT };
            if waited < timeout && (is_connected || self.dial_on_demand(entry.peer, waited, now)) {
                self.outbox.waiting.push_back(entry);
            }
        }
    }

    fn send(&mut self, entry: QueuedRequest) {
        let peer = entry.peer;
        let lane = entry.request.lane();
        let behaviour = self.swarm.behaviour_mut();
        let id = match &entry.request {
            Outgoing::Piece(question, _) => behaviour.files.send_request(&peer, *question),
            Outgoing::Replicas(question, _) => {
                behaviour.replicas.send_request(&peer, question.clone())
            }
            Outgoing::Removals(kind, message, _) => {
                behaviour.removals_of(*kind).send_request(&peer, message.clone())
            }
            Outgoing::Inquiry(inquiry, _) => {
                behaviour.confirmations.send_request(&peer, inquiry.clone())
            }
        };

        self.outbox.sent.insert((lane, id), entry);
        *self.outbox.in_flight.entry((peer, lane)).or_default() += 1;
    }
}

#[cfg(test)]
mod tests;
