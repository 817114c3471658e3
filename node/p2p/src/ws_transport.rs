//! The libp2p transport for inbound WebSocket connections, which the HTTP server accepts on the
//! same address as the web UI.
//!
//! Invariant: peers with an unknown IP address are treated as remote, and as all being on one
//! network.

use std::io;
use std::net::{IpAddr, Ipv4Addr};
use std::pin::Pin;
use std::task::{Context, Poll};

use futures::future::{Pending, Ready, ready};
use libp2p::core::transport::{DialOpts, ListenerId, TransportError, TransportEvent};
use libp2p::multiaddr::Protocol;
use libp2p::{Multiaddr, Transport};
use tokio::io::DuplexStream;
use tokio::sync::mpsc;
use tokio_util::compat::{Compat, TokioAsyncReadCompatExt as _};

use crate::ws_inbound::Call;

/// A transport that only accepts the connections that the HTTP server hands over.
pub(crate) struct InboundWsTransport {
    calls: mpsc::Receiver<Call>,
    listener: ListenerId,
}

impl InboundWsTransport {
    pub(crate) fn by(calls: mpsc::Receiver<Call>) -> Self {
        Self { calls, listener: ListenerId::next() }
    }
}

/// Returns the multiaddr for an inbound peer, whose port is unknown.
fn websocket_address(ip: IpAddr) -> Multiaddr {
    Multiaddr::from(ip).with(Protocol::Ws("/".into()))
}

impl Transport for InboundWsTransport {
    type Output = Compat<DuplexStream>;
    type Error = io::Error;
    type ListenerUpgrade = Ready<io::Result<Self::Output>>;
    type Dial = Pending<io::Result<Self::Output>>;

    fn listen_on(
        &mut self,
        _: ListenerId,
        address: Multiaddr,
    ) -> Result<(), TransportError<io::Error>> {
        Err(TransportError::MultiaddrNotSupported(address))
    }

    fn remove_listener(&mut self, _: ListenerId) -> bool {
        false
    }

    fn dial(
        &mut self,
        address: Multiaddr,
        _: DialOpts,
    ) -> Result<Self::Dial, TransportError<io::Error>> {
        Err(TransportError::MultiaddrNotSupported(address))
    }

    fn poll(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<TransportEvent<Self::ListenerUpgrade, io::Error>> {
        match self.calls.poll_recv(context) {
            Poll::Ready(Some(Call { from, stream })) => Poll::Ready(TransportEvent::Incoming {
                listener_id: self.listener,
                upgrade: ready(Ok(stream.compat())),
                local_addr: websocket_address(Ipv4Addr::UNSPECIFIED.into()),
                send_back_addr: websocket_address(from.unwrap_or(Ipv4Addr::UNSPECIFIED.into())),
            }),
            // A closed channel means that the HTTP server has stopped.
            Poll::Ready(None) | Poll::Pending => Poll::Pending,
        }
    }
}
