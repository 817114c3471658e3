//! The replica protocol: audits and removal receipts. See [`dela_protocol::file_replicas::wire`].
//!
//! Invariant: a request that fails never counts against a peer. Nodes of earlier releases reject
//! the protocol when the stream is opened.

use std::time::Instant;

use dela_protocol::file_replicas::wire::{Answer, Question};
use dela_protocol::id::NodeId;
use tokio::sync::{mpsc, oneshot};

use crate::Network;
use crate::codec::StreamCodec;
use crate::events::EventOf;
use crate::outbox::{Lane, Outgoing};
use crate::serving::{Incoming, ServiceResponse};

/// The maximum number of concurrent streams on a connection: two each way, and as many that are
/// closing.
pub(crate) const STREAMS_MAX: usize = 8;

/// A question to another node about its replicas. See [`Network::replica_requests`].
#[derive(Debug)]
pub struct ReplicaRequest {
    /// The node, which is dialled if it is not connected.
    pub node: NodeId,
    /// The question.
    pub question: Question,
    /// Receives the answer. It is dropped if the node cannot be reached or does not answer.
    pub reply: oneshot::Sender<Answer>,
}

/// The codec of the replica protocol.
pub(crate) type ReplicasCodec = StreamCodec<Question, ServiceResponse<Answer>>;

impl Network {
    /// Returns the channel for questions to other nodes about their replicas. They are sent while
    /// [`Network::next`] is awaited.
    pub fn replica_requests(&self) -> mpsc::Sender<ReplicaRequest> {
        self.replica_requests.0.clone()
    }

    pub(crate) fn ask_replicas(&mut self, request: ReplicaRequest) {
        if matches!(request.question, Question::Removal { .. }) {
            return self.ask_to_confirm(request);
        }
        let ReplicaRequest { node, question, reply } = request;
        self.outbox.push(&node, Outgoing::Replicas(question, reply), Instant::now());
    }

    pub(crate) fn on_replicas(&mut self, event: EventOf<ReplicasCodec>) {
        if let Some((Outgoing::Replicas(_, reply), ServiceResponse::Ready(answer))) =
            self.on_lane_event(Lane::Replicas, event, Incoming::Replicas)
        {
            // The caller may have given up.
            reply.send(answer).ok();
        }
    }
}
