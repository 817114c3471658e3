//! The protocols for removals and retractions. See [`dela_protocol::removal::wire`].
//!
//! Invariants: a request that fails never counts against a peer, and a peer that may not read can
//! still hand over removals.

use core::fmt::Debug;
use std::time::Instant;

use dela_protocol::id::NodeId;
use dela_protocol::removal::wire::{Kind, Message};
use libp2p::request_response;
use tokio::sync::{mpsc, oneshot};

use crate::Network;
use crate::behaviour::Behaviour;
use crate::codec::StreamCodec;
use crate::events::EventOf;
use crate::outbox::{Lane, Outgoing};
use crate::serving::{Incoming, ServiceResponse};

/// The maximum number of concurrent streams on a connection: one each way, and as many that are
/// closing.
pub(crate) const STREAMS_MAX: usize = 4;

/// Responds to peers' messages about removals. It is called on a blocking thread.
pub trait RemovalService: Debug + Send + Sync + 'static {
    /// Returns the response. `may_read` is whether the peer may read the federation's records.
    fn respond(&self, from: NodeId, kind: Kind, request: &Message, may_read: bool) -> Message;
}

/// A message to another node. See [`Network::removal_requests`].
#[derive(Debug)]
pub struct RemovalRequest {
    /// The node.
    pub node: NodeId,
    /// The statements that it is about.
    pub kind: Kind,
    /// The request.
    pub message: Message,
    /// Receives the response. It is dropped if there is none.
    pub reply: oneshot::Sender<Message>,
}

/// The codec of the removal protocol.
pub(crate) type RemovalsCodec = StreamCodec<Message, ServiceResponse<Message>>;

impl Behaviour {
    /// Returns the protocol for one kind of statements.
    pub(crate) fn removals_of(
        &mut self,
        kind: Kind,
    ) -> &mut request_response::Behaviour<RemovalsCodec> {
        if kind == Kind::Removals { &mut self.removals } else { &mut self.retractions }
    }
}

impl Network {
    /// Returns the channel for messages about removals. They are sent while [`Network::next`] is
    /// awaited.
    #[doc(hidden)]
    pub fn removal_requests(&self) -> mpsc::Sender<RemovalRequest> {
        self.removal_requests.0.clone()
    }

    pub(crate) fn ask_removals(&mut self, request: RemovalRequest) {
        let RemovalRequest { node, kind, message, reply } = request;
        self.outbox.push(&node, Outgoing::Removals(kind, message, reply), Instant::now());
    }

    pub(crate) fn on_removals(&mut self, kind: Kind, event: EventOf<RemovalsCodec>) {
        let incoming = |message, channel| Incoming::Removals(kind, message, channel);
        if let Some((Outgoing::Removals(.., reply), ServiceResponse::Ready(response))) =
            self.on_lane_event(Lane::Removals(kind), event, incoming)
        {
            // The caller may have given up.
            reply.send(response).ok();
        }
    }
}
