//! The libp2p transports: TCP and WebSocket for nodes, and in-memory for tests. All use the same
//! encryption and multiplexing.

use std::time::Duration;

use dela_outbound::Policy;
use libp2p::core::muxing::StreamMuxerBox;
use libp2p::core::transport::{Boxed, MemoryTransport};
use libp2p::core::upgrade::Version;
use libp2p::{PeerId, Swarm, Transport, identity, noise, swarm, websocket, yamux};
use tokio::sync::mpsc;

use crate::behaviour::Behaviour;
use crate::buffered::BufferedSocket;
use crate::handshakes::Handshakes;
use crate::http_proxy::Tunnel;
use crate::resolving::ResolvingTcp;
use crate::traffic::Traffic;
use crate::ws_inbound::{Call, MESSAGE_BYTES_MAX};
use crate::ws_transport::InboundWsTransport;
use crate::{NetworkConfig, NetworkError, TransportKind, tls, ws_inbound};

/// The timeout for negotiating encryption and multiplexing.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);

/// The maximum number of streams on one connection: 16 for sync, 16 for files, 8 for replicas, and
/// room for the smaller protocols. Each may fill a window of 256 KiB.
const STREAMS_MAX: usize = 64;

/// The timeout for an unused connection. It is long because `connection_manager` decides which
/// connections to keep, and pings detect dead ones. An hour would be too short: a peer gets a
/// request within that time with a probability of only 95 %.
const IDLE_TIMEOUT: Duration = Duration::from_secs(24 * 60 * 60);

/// Builds a node's swarm. Also returns the channel for inbound WebSocket connections.
pub(crate) fn swarm(
    config: &NetworkConfig,
    policy: &Policy,
    key: &identity::Keypair,
    behaviour: Behaviour,
    traffic: &Traffic,
) -> Result<(Swarm<Behaviour>, mpsc::Sender<Call>), NetworkError> {
    let (inbound_sender, inbound_receiver) = ws_inbound::channel();
    let inbound_websocket = secured(InboundWsTransport::by(inbound_receiver), key, traffic)?;
    let transport =
        try_in_order(dialling(config.transport, policy, key, traffic)?, inbound_websocket);
    let pending_max = usize::try_from(config.limits.pending).unwrap_or(usize::MAX);
    let transport = Handshakes::bounded(transport, pending_max).boxed();
    let config = swarm::Config::with_tokio_executor().with_idle_connection_timeout(IDLE_TIMEOUT);
    Ok((Swarm::new(transport, behaviour, key.public().to_peer_id(), config), inbound_sender))
}

pub(crate) type Connections = Boxed<(PeerId, StreamMuxerBox)>;

/// Builds the transports that can dial.
pub(crate) fn dialling(
    kind: TransportKind,
    policy: &Policy,
    key: &identity::Keypair,
    traffic: &Traffic,
) -> Result<Connections, NetworkError> {
    if kind == TransportKind::Memory {
        return secured(MemoryTransport::new(), key, traffic);
    }
    let mut tcp = over_tcp(key, traffic)?;
    if let Some(proxy) = &policy.proxy {
        // The tunnel takes every dial, and leaves listening to the other transport.
        let tunnel = Tunnel::as_fallback(proxy).map(|socket, _| BufferedSocket::new(socket));
        tcp = try_in_order(secured(tunnel, key, traffic)?, tcp);
    }
    // WebSocket comes first, because plain TCP would also accept its addresses.
    Ok(try_in_order(over_websocket(policy, key, traffic)?, tcp))
}

/// Combines two transports, of which `one` is tried first.
fn try_in_order(one: Connections, other: Connections) -> Connections {
    one.or_transport(other).map(|output, _| output.into_inner()).boxed()
}

/// Builds the transport for dialling a node behind a web server. Noise authenticates the node
/// inside the connection. TLS only makes the traffic look like HTTPS, so that it passes firewalls
/// and their proxies.
fn over_websocket(
    policy: &Policy,
    key: &identity::Keypair,
    traffic: &Traffic,
) -> Result<Connections, NetworkError> {
    if let Some(proxy) = &policy.proxy {
        return in_websocket(Tunnel::through(proxy), policy, key, traffic);
    }
    in_websocket(ResolvingTcp::new(), policy, key, traffic)
}

fn in_websocket<T>(
    transport: T,
    policy: &Policy,
    key: &identity::Keypair,
    traffic: &Traffic,
) -> Result<Connections, NetworkError>
where
    T: Transport + Send + Unpin + 'static,
    T::Output: futures::AsyncRead + futures::AsyncWrite + Send + Unpin + 'static,
    T::Error: Send + Sync + 'static,
    T::Dial: Send + 'static,
    T::ListenerUpgrade: Send + 'static,
{
    let mut websocket = websocket::Config::new(transport);
    websocket.set_max_data_size(MESSAGE_BYTES_MAX).set_tls_config(tls::config(&policy.roots));
    secured(websocket, key, traffic)
}

fn over_tcp(key: &identity::Keypair, traffic: &Traffic) -> Result<Connections, NetworkError> {
    secured(ResolvingTcp::new().map(|socket, _| BufferedSocket::new(socket)), key, traffic)
}

/// Adds Noise encryption, Yamux multiplexing, a handshake timeout and traffic counting.
fn secured<T>(
    transport: T,
    key: &identity::Keypair,
    traffic: &Traffic,
) -> Result<Connections, NetworkError>
where
    T: Transport + Send + Unpin + 'static,
    T::Output: futures::AsyncRead + futures::AsyncWrite + Send + Unpin + 'static,
    T::Error: Send + Sync + 'static,
    T::Dial: Send + 'static,
    T::ListenerUpgrade: Send + 'static,
{
    let noise = noise::Config::new(key).map_err(|error| NetworkError::Setup(error.to_string()))?;
    let mut yamux = yamux::Config::default();
    yamux.set_max_num_streams(STREAMS_MAX);
    let traffic = traffic.clone();
    Ok(transport
        .upgrade(Version::V1Lazy)
        .authenticate(noise)
        .multiplex(yamux)
        .timeout(HANDSHAKE_TIMEOUT)
        .map(move |(peer, muxer), _| (peer, StreamMuxerBox::new(traffic.count(peer, muxer))))
        .boxed())
}
