//! The removal protocol. See [`dela_protocol::removal::wire`].
//!
//! Invariants: a request that fails never counts against a peer, and a peer that may not read can
//! still hand over removals.

use core::fmt::Debug;
use std::io;
use std::sync::Arc;
use std::time::Instant;

use dela_protocol::id::NodeId;
use dela_protocol::limits::REMOVAL_MESSAGE_BYTES_MAX;
use dela_protocol::removal::wire::Message;
use futures::{AsyncRead, AsyncWrite};
use libp2p::StreamProtocol;
use libp2p::request_response::{self, Event};
use tokio::sync::{mpsc, oneshot};

use crate::Network;
use crate::answer_slots::PeerSlots;
use crate::codec::{Malformed, read_frame, write_frame};
use crate::events::EventOf;
use crate::outbox::{Lane, Outgoing};
use crate::serving::Incoming;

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

/// The response to a message about removals.
#[derive(Debug)]
pub(crate) enum RemovalsAnswer {
    /// The response is computed when it is written.
    Deferred {
        from: NodeId,
        request: Message,
        may_read: bool,
        service: Arc<dyn RemovalService>,
        slots: PeerSlots,
    },
    /// The response.
    Ready(Message),
}

/// The codec of the removal protocol.
#[derive(Debug, Clone, Copy)]
pub(crate) struct RemovalsCodec;

async fn read<T: AsyncRead + Unpin + Send>(io: &mut T) -> io::Result<Message> {
    let bytes = read_frame(io, REMOVAL_MESSAGE_BYTES_MAX).await?;
    Message::decode(&bytes).map_err(|error| Malformed::Message(error.to_string()).into())
}

impl request_response::Codec for RemovalsCodec {
    type Protocol = StreamProtocol;
    type Request = Message;
    type Response = RemovalsAnswer;

    async fn read_request<T>(&mut self, _: &StreamProtocol, io: &mut T) -> io::Result<Message>
    where
        T: AsyncRead + Unpin + Send,
    {
        read(io).await
    }

    async fn read_response<T>(
        &mut self,
        _: &StreamProtocol,
        io: &mut T,
    ) -> io::Result<RemovalsAnswer>
    where
        T: AsyncRead + Unpin + Send,
    {
        read(io).await.map(RemovalsAnswer::Ready)
    }

    async fn write_request<T>(
        &mut self,
        _: &StreamProtocol,
        io: &mut T,
        request: Message,
    ) -> io::Result<()>
    where
        T: AsyncWrite + Unpin + Send,
    {
        write_frame(io, &request.encode(), REMOVAL_MESSAGE_BYTES_MAX).await
    }

    async fn write_response<T>(
        &mut self,
        _: &StreamProtocol,
        io: &mut T,
        answer: RemovalsAnswer,
    ) -> io::Result<()>
    where
        T: AsyncWrite + Unpin + Send,
    {
        let response = match answer {
            RemovalsAnswer::Deferred { from, request, may_read, service, slots } => {
                // The thread holds the slot, because it keeps running if the stream times out.
                let slot = slots.for_question().await?;
                let responding = tokio::task::spawn_blocking(move || {
                    let response = service.respond(from, &request, may_read);
                    drop(slot);
                    response
                });
                responding.await.map_err(io::Error::other)?
            }
            RemovalsAnswer::Ready(response) => response,
        };
        write_frame(io, &response.encode(), REMOVAL_MESSAGE_BYTES_MAX).await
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
        let RemovalRequest { node, message, reply } = request;
        self.outbox.push(&node, Outgoing::Removals(message, reply), Instant::now());
    }

    pub(crate) fn on_removals(&mut self, event: EventOf<RemovalsCodec>) {
        match event {
            Event::Message { peer, message, .. } => match message {
                request_response::Message::Request { request, channel, .. } => {
                    self.serving.push(peer, Incoming::Removals(request, channel), Instant::now());
                }
                request_response::Message::Response { request_id, response } => {
                    if let (Some(Outgoing::Removals(_, reply)), RemovalsAnswer::Ready(response)) =
                        (self.outbox.answered(Lane::Removals, request_id), response)
                    {
                        // The caller may have given up.
                        reply.send(response).ok();
                    }
                }
            },
            Event::OutboundFailure { request_id, error, .. } => {
                self.outbox.failed(Lane::Removals, request_id, &error, Instant::now());
            }
            Event::InboundFailure { .. } | Event::ResponseSent { .. } => {}
        }
    }
}
