//! Inbound WebSocket peer connections, passed from the HTTP server to the network layer. They let
//! nodes that can only reach port 443 take part in a federation.
//!
//! Invariant: the HTTP server forwards the bytes without interpreting them. The network layer
//! identifies the peer by its key, and takes its IP address from the HTTP server.

use std::net::IpAddr;

use tokio::io::DuplexStream;
use tokio::sync::mpsc;

/// An inbound WebSocket connection from a peer.
#[derive(Debug)]
pub struct Call {
    /// The peer's IP address, or `None` if the reverse proxy does not provide it.
    pub from: Option<IpAddr>,
    /// The byte stream to and from the peer.
    pub stream: DuplexStream,
}

/// The size limit of a WebSocket message. A node sends one Noise packet of 64 KiB at a time, but
/// other libraries batch several.
pub const MESSAGE_BYTES_MAX: usize = 1024 * 1024;

/// The capacity of the channel, which the network drains whenever it is polled.
const CALLS_MAX: usize = 16;

/// Creates the channel from the HTTP server to the network layer.
pub fn channel() -> (mpsc::Sender<Call>, mpsc::Receiver<Call>) {
    mpsc::channel(CALLS_MAX)
}
