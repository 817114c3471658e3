//! Benchmark of a reconciliation round in which nothing changed: the bytes sent in both directions,
//! as messages and on the connection.
//!
//! A proxy between two network layers counts the bytes on the connection. They include encryption,
//! multiplexing and protocol negotiation, but not TCP and IP headers.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::{Context as _, bail};
use dela_node::network::{Network, NetworkConfig, NetworkEvent};
use dela_protocol::id::{Digest, NodeId};
use dela_protocol::wire::{Request, Response};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;

use super::exchange::FRAME_BYTES;
use super::population::federation;
use super::table::{Row, Unit, figure};
use super::{Settings, runtime};

/// The name of this benchmark.
pub(super) const NAME: &str = "round";

/// The number of rounds in one repeat, enough to make pings and heartbeats negligible.
const ROUNDS: u64 = 200;

/// The timeout of one repeat.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Runs the benchmark.
pub(super) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let message_bytes =
        status_request().encode().len() + Response::Same.encode().len() + 2 * FRAME_BYTES;
    let rounds = if settings.quick { 5 } else { ROUNDS };
    let connection_bytes = runtime()?.block_on(async {
        let mut connection_bytes = Vec::new();
        for _ in 0..settings.repeats {
            connection_bytes.push(timeout(TIMEOUT, Box::pin(mean_bytes_per_round(rounds))).await??);
        }
        anyhow::Ok(connection_bytes)
    })?;
    Ok(vec![
        Row::new(
            NAME,
            "no changes, request and response",
            Unit::Bytes,
            vec![figure(message_bytes)],
        )
        .at_most(600.0),
        Row::new(NAME, "no changes, all bytes on the connection", Unit::Bytes, connection_bytes)
            .at_most(600.0)
            .note("includes encryption, multiplexing and protocol names, but not TCP headers"),
    ])
}

fn status_request() -> Request {
    Request::Status { root: Digest::from_bytes([9; 32]) }
}

/// Returns the settings of a network layer on loopback that discovers no peers.
pub(super) fn config(number: u8) -> NetworkConfig {
    NetworkConfig {
        listen: vec!["/ip4/127.0.0.1/tcp/0".to_owned()],
        discover: false,
        ..NetworkConfig::new([number; 32], federation())
    }
}

/// Returns the mean number of bytes of one round between two network layers.
async fn mean_bytes_per_round(rounds: u64) -> anyhow::Result<f64> {
    let mut far = Network::start(config(2))?;
    let address = loop {
        if let NetworkEvent::Listening { address } = far.next().await {
            break address;
        }
    };
    let port = port_of(&address).context("the address has no port")?;
    let byte_count = Arc::new(AtomicUsize::new(0));
    let proxy = TcpListener::bind("127.0.0.1:0").await?;
    let proxy_address = format!("/ip4/127.0.0.1/tcp/{}", proxy.local_addr()?.port());
    let forwarding = tokio::spawn(forward(proxy, port, Arc::clone(&byte_count)));
    let answering = tokio::spawn(async move {
        loop {
            if let NetworkEvent::Requested { token, .. } = far.next().await {
                far.respond(token, Response::Same);
            }
        }
    });

    let mut near = Network::start(config(1))?;
    near.dial(&proxy_address)?;
    let peer = loop {
        match near.next().await {
            NetworkEvent::Connected { node, .. } => break node,
            NetworkEvent::DialFailed { reason, .. } => {
                bail!("could not connect to the proxy: {reason}")
            }
            _ => {}
        }
    };
    // The first rounds also carry the one-off traffic of a new connection, so they are not counted.
    for id in 0..5 {
        run_round(&mut near, peer, id).await?;
    }
    let bytes_before = byte_count.load(Ordering::Relaxed);
    for id in 0..rounds {
        run_round(&mut near, peer, 100 + id).await?;
    }
    let bytes = byte_count.load(Ordering::Relaxed) - bytes_before;
    forwarding.abort();
    answering.abort();
    Ok(figure(bytes) / figure(rounds))
}

async fn run_round(network: &mut Network, peer: NodeId, id: u64) -> anyhow::Result<()> {
    network.request(peer, id, status_request());
    loop {
        match network.next().await {
            NetworkEvent::Answered { id: answered, .. } if answered == id => return Ok(()),
            NetworkEvent::Failed { reason, .. } => bail!("a round failed: {reason}"),
            _ => {}
        }
    }
}

pub(super) fn port_of(address: &str) -> Option<u16> {
    address.split('/').skip_while(|part| *part != "tcp").nth(1)?.parse().ok()
}

/// Forwards one connection, and counts its bytes in both directions.
async fn forward(proxy: TcpListener, port: u16, count: Arc<AtomicUsize>) -> std::io::Result<()> {
    let (near, _) = proxy.accept().await?;
    let far = TcpStream::connect(("127.0.0.1", port)).await?;
    near.set_nodelay(true)?;
    far.set_nodelay(true)?;
    let (near_in, near_out) = near.into_split();
    let (far_in, far_out) = far.into_split();
    let (outbound, inbound) = tokio::join!(
        copy_and_count(near_in, far_out, Arc::clone(&count)),
        copy_and_count(far_in, near_out, count)
    );
    outbound.and(inbound)
}

async fn copy_and_count(
    mut from: impl AsyncRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    count: Arc<AtomicUsize>,
) -> std::io::Result<()> {
    let mut buffer = vec![0; 64 * 1024];
    loop {
        let read = from.read(&mut buffer).await?;
        if read == 0 {
            return Ok(());
        }
        count.fetch_add(read, Ordering::Relaxed);
        to.write_all(buffer.get(..read).unwrap_or_default()).await?;
    }
}
