//! The removal protocol. See [`dela_protocol::removal::wire`].
//!
//! Invariants: a request that fails never counts against a peer, and a peer that may not read can
//! still hand over removals.

use core::fmt::Debug;
use std::time::Instant;

use dela_protocol::id::NodeId;
use dela_protocol::removal::wire::Message;
use tokio::sync::{mpsc, oneshot};

use crate::Network;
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
    fn respond(&self, from: NodeId, request: &Message, may_read: bool) -> Message;
}

/// A message to another node. See [`Network::removal_requests`].
#[derive(Debug)]
pub struct RemovalRequest {
    /// The node.
    pub node: NodeId,
    /// The request.
    pub message: Message,
    /// Receives the response. It is dropped if there is none.
    pub reply: oneshot::Sender<Message>,
}

/// The codec of the removal protocol.
pub(crate) type RemovalsCodec = StreamCodec<Message, ServiceResponse<Message>>;

impl Network {
    /// Returns the channel for messages about removals. They are sent while [`Network::next`] is
    /// awaited.
    #[doc(hidden)]
    pub fn removal_requests(&self) -> mpsc::Sender<RemovalRequest> {
        self.removal_requests.0.clone()
    }

    pub(crate) fn ask_removals(&mut self, request: RemovalRequest) {
        let RemovalRequest { node, message, reply } = request;
        self.outbox.push(&node, Outgoing::Removals(message, reply), Instant::now());
    }

    pub(crate) fn on_removals(&mut self, event: EventOf<RemovalsCodec>) {
        if let Some((Outgoing::Removals(_, reply), ServiceResponse::Ready(response))) =
            self.on_lane_event(Lane::Removals, event, Incoming::Removals)
        {
            // The caller may have given up.
            reply.send(response).ok();
        }
    }
}
