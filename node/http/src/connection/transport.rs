//! The two kinds of listener, TCP and Unix socket, and what each knows about its clients.

use core::net::{IpAddr, Ipv4Addr, SocketAddr};

use axum::serve::Listener;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream, UnixListener, UnixStream};

/// The address of every connection on a Unix socket. No TCP connection can come from it, and it is
/// not a loopback address, so such a client never counts as a local one.
pub(crate) const SOCKET_PEER: IpAddr = IpAddr::V4(Ipv4Addr::UNSPECIFIED);

/// The other end of a connection.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Remote {
    pub(crate) address: SocketAddr,
    /// Whether a process of root or of the node's own user has connected to its Unix socket. Either
    /// can read the node's keys, and a reverse proxy runs as neither.
    pub(crate) is_operator: bool,
}

impl From<SocketAddr> for Remote {
    fn from(address: SocketAddr) -> Self {
        Self { address, is_operator: false }
    }
}

/// A listener that the HTTP server can use.
pub(super) trait Transport: Send + 'static {
    type Stream: AsyncRead + AsyncWrite + Unpin + Send + 'static;

    /// Waits for the next connection.
    fn next_connection(&mut self) -> impl Future<Output = (Self::Stream, Remote)> + Send;
}

impl Transport for TcpListener {
    type Stream = TcpStream;

    async fn next_connection(&mut self) -> (TcpStream, Remote) {
        let (stream, address) = Listener::accept(self).await;
        if let Err(error) = stream.set_nodelay(true) {
            tracing::debug!(%error, "could not set TCP_NODELAY on a connection");
        }
        (stream, address.into())
    }
}

/// A Unix socket, with the user who owns the node.
pub(super) struct SocketListener {
    pub(super) listener: UnixListener,
    pub(super) own_user: u32,
}

impl Transport for SocketListener {
    type Stream = UnixStream;

    async fn next_connection(&mut self) -> (UnixStream, Remote) {
        let (stream, _) = Listener::accept(&mut self.listener).await;
        let is_operator =
            stream.peer_cred().is_ok_and(|peer| peer.uid() == 0 || peer.uid() == self.own_user);
        (stream, Remote { address: SocketAddr::new(SOCKET_PEER, 0), is_operator })
    }
}
