//! The replica protocol: audits and removal receipts. See [`dela_protocol::file_replicas::wire`].
//!
//! Invariant: a request that fails never counts against a peer. Nodes of earlier releases reject
//! the protocol when the stream is opened.

use std::io;
use std::sync::Arc;
use std::time::Instant;

use dela_protocol::file_replicas::wire::{ANSWER_BYTES_MAX, Answer, QUESTION_BYTES_MAX, Question};
use dela_protocol::id::NodeId;
use futures::{AsyncRead, AsyncWrite};
use libp2p::StreamProtocol;
use libp2p::request_response::{self, Event, Message};
use tokio::sync::{mpsc, oneshot};

use crate::Network;
use crate::answer_slots::PeerSlots;
use crate::codec::{Malformed, read_frame, write_frame};
use crate::events::EventOf;
use crate::outbox::{Lane, Outgoing};
use crate::serving::{FileService, Incoming};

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

/// The response to a question about replicas.
#[derive(Debug)]
pub(crate) enum ReplicasAnswer {
    /// The answer is computed when the response is written.
    Deferred { from: NodeId, question: Question, service: Arc<dyn FileService>, slots: PeerSlots },
    /// The answer.
    Ready(Answer),
}

/// The codec of the replica protocol.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ReplicasCodec;

impl request_response::Codec for ReplicasCodec {
    type Protocol = StreamProtocol;
    type Request = Question;
    type Response = ReplicasAnswer;

    async fn read_request<T>(&mut self, _: &StreamProtocol, io: &mut T) -> io::Result<Question>
    where
        T: AsyncRead + Unpin + Send,
    {
        let bytes = read_frame(io, QUESTION_BYTES_MAX).await?;
        Question::decode(&bytes).map_err(|error| Malformed::Message(error.to_string()).into())
    }

    async fn read_response<T>(
        &mut self,
        _: &StreamProtocol,
        io: &mut T,
    ) -> io::Result<ReplicasAnswer>
    where
        T: AsyncRead + Unpin + Send,
    {
        let bytes = read_frame(io, ANSWER_BYTES_MAX).await?;
        let answer = Answer::decode(&bytes).map(ReplicasAnswer::Ready);
        answer.map_err(|error| Malformed::Message(error.to_string()).into())
    }

    async fn write_request<T>(
        &mut self,
        _: &StreamProtocol,
        io: &mut T,
        question: Question,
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
        answer: ReplicasAnswer,
    ) -> io::Result<()>
    where
        T: AsyncWrite + Unpin + Send,
    {
        let answer = match answer {
            ReplicasAnswer::Deferred { from, question, service, slots } => {
                // The thread holds the slot, because it keeps running if the stream times out.
                let slot = slots.for_question().await?;
                let answering = tokio::task::spawn_blocking(move || {
                    let answer = service.answer(from, question);
                    drop(slot);
                    answer
                });
                answering.await.map_err(io::Error::other)?
            }
            ReplicasAnswer::Ready(answer) => answer,
        };
        write_frame(io, &answer.encode(), ANSWER_BYTES_MAX).await
    }
}

impl Network {
    /// Returns the channel for questions to other nodes about their replicas. They are sent while
    /// [`Network::next`] is awaited.
    pub fn replica_requests(&self) -> mpsc::Sender<ReplicaRequest> {
        self.replica_requests.0.clone()
    }

    pub(crate) fn ask_replicas(&mut self, request: ReplicaRequest) {
        let ReplicaRequest { node, question, reply } = request;
        self.outbox.push(&node, Outgoing::Replicas(question, reply), Instant::now());
    }

    pub(crate) fn on_replicas(&mut self, event: EventOf<ReplicasCodec>) {
        match event {
            Event::Message { peer, message: Message::Request { request, channel, .. }, .. } => {
                self.serving.push(peer, Incoming::Replicas(request, channel), Instant::now());
            }
            Event::Message {
                peer, message: Message::Response { request_id, response }, ..
            } => {
                self.mark_used(&peer);
                if let (Some(Outgoing::Replicas(_, reply)), ReplicasAnswer::Ready(answer)) =
                    (self.outbox.answered(Lane::Replicas, request_id), response)
                {
                    // The caller may have given up.
                    reply.send(answer).ok();
                }
            }
            Event::OutboundFailure { request_id, error, .. } => {
                self.outbox.failed(Lane::Replicas, request_id, &error, Instant::now());
            }
            Event::InboundFailure { .. } | Event::ResponseSent { .. } => {}
        }
    }
}
