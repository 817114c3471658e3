//! The libp2p transports: TCP and WebSocket for nodes, and in-memory for tests. All use the same
//! encryption and multiplexing.

use std::time::Duration;

use dela_outbound::Policy;
use libp2p::core::muxing::StreamMuxerBox;
use libp2p::core::transport::{Boxed, MemoryTransport};
use libp2p::core::upgrade::Version;
use libp2p::{PeerId, Swarm, Transport, dns, identity, noise, swarm, tcp, websocket, yamux};
use tokio::sync::mpsc;

use crate::behaviour::Behaviour;
use crate::buffered::BufferedSocket;
use crate::handshakes::Handshakes;
use crate::http_proxy::Tunnel;
use crate::traffic::Traffic;
use crate::ws_inbound::{Call, MESSAGE_BYTES_MAX};
use crate::ws_transport::InboundWsTransport;
use crate::{NetworkConfig, NetworkError, TransportKind, tls, ws_inbound};

/// How long a connection may take to be encrypted and multiplexed.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);

/// The maximum number of streams on one connection: 16 for sync, 16 for files, 8 for replicas, and
/// room for the smaller protocols. Each may fill a window of 256 KiB.
const STREAMS_MAX: usize = 64;

/// How long a connection that no part uses is kept. Which connections to keep is
/// decided in `connection_manager`, and dead ones are found by pings; in an hour each peer
/// is asked something with a probability of 95 %, so an hour would be too short.
const IDLE_TIMEOUT: Duration = Duration::from_secs(24 * 60 * 60);

/// Builds the swarm of a node, and returns where peers are passed on that come by HTTP.
pub(crate) fn swarm(
    config: &NetworkConfig,
    policy: &Policy,
    key: &identity::Keypair,
    behaviour: Behaviour,
    traffic: &Traffic,
) -> Result<(Swarm<Behaviour>, mpsc::Sender<Call>), NetworkError> {
    let (caller, calls) = ws_inbound::channel();
    let transport = match config.transport {
        TransportKind::Tcp => {
            let called = secured(InboundWsTransport::by(calls), key, traffic)?;
            // Plain TCP would take the address of a WebSocket for one of its own.
            either(either(over_websocket(policy, key, traffic)?, over_tcp(key, traffic)?), called)
        }
        TransportKind::Memory => secured(MemoryTransport::new(), key, traffic)?,
    };
    let making_max = usize::try_from(config.limits.pending).unwrap_or(usize::MAX);
    let transport = Handshakes::bounded(transport, making_max).boxed();
    let config = swarm::Config::with_tokio_executor().with_idle_connection_timeout(IDLE_TIMEOUT);
    Ok((Swarm::new(transport, behaviour, key.public().to_peer_id(), config), caller))
}

type Connections = Boxed<(PeerId, StreamMuxerBox)>;

/// Joins two ways, of which the first is tried first.
fn either(one: Connections, other: Connections) -> Connections {
    one.or_transport(other).map(|made, _| made.into_inner()).boxed()
}

/// The way to a node that is behind a web server. The certificate there says nothing of
/// who the node is, which Noise finds out inside; it lets the bytes pass for HTTPS, also
/// through the proxy of a firewall.
fn over_websocket(
    policy: &Policy,
    key: &identity::Keypair,
    traffic: &Traffic,
) -> Result<Connections, NetworkError> {
    if let Some(proxy) = &policy.proxy {
        return in_websocket(Tunnel::through(proxy), policy, key, traffic);
    }
    let tcp = || tcp::tokio::Transport::new(tcp::Config::default().nodelay(true));
    // Without a resolver `over_tcp` warns, and no name would lead anywhere.
    let Ok(named) = dns::tokio::Transport::system(tcp()) else { return over_tcp(key, traffic) };
    in_websocket(named, policy, key, traffic)
}

fn in_websocket<T>(
    way: T,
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
    let mut websocket = websocket::Config::new(way);
    websocket.set_max_data_size(MESSAGE_BYTES_MAX).set_tls_config(tls::config(&policy.roots));
    secured(websocket, key, traffic)
}

fn over_tcp(key: &identity::Keypair, traffic: &Traffic) -> Result<Connections, NetworkError> {
    let tcp = || tcp::tokio::Transport::new(tcp::Config::default().nodelay(true));
    match dns::tokio::Transport::system(tcp()) {
        Ok(named) => secured(named.map(|socket, _| BufferedSocket::new(socket)), key, traffic),
        Err(error) => {
            tracing::warn!(
                %error,
                "cannot read the DNS resolver configuration; addresses with host names will not \
                 work"
            );
            secured(tcp().map(|socket, _| BufferedSocket::new(socket)), key, traffic)
        }
    }
}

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
