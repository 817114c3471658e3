//! Inbound WebSocket peer connections, passed from the HTTP server to the network layer. They let
//! nodes that can only reach port 443 take part in a federation.
//!
//! Invariant: the HTTP server forwards the bytes without interpreting them. The network layer
//! identifies the peer by its key, and takes its IP address from the HTTP server.

use std::net::IpAddr;

use tokio::io::DuplexStream;
use tokio::sync::mpsc;

/// A peer that has opened a WebSocket.
#[derive(Debug)]
pub struct Call {
    /// Where it is; `None` if the proxy in front of the node does not say.
    pub from: Option<IpAddr>,
    /// What it sends, and what it is sent.
    pub stream: DuplexStream,
}

/// The longest message of a WebSocket: a node sends one packet of Noise at a time, of 64
/// KiB, and other libraries put some together.
pub const MESSAGE_BYTES_MAX: usize = 1024 * 1024;

/// Calls that wait for the network, which takes them as fast as it turns.
const CALLS_MAX: usize = 16;

/// Returns where calls are passed on, and where they are taken.
pub fn channel() -> (mpsc::Sender<Call>, mpsc::Receiver<Call>) {
    mpsc::channel(CALLS_MAX)
}
