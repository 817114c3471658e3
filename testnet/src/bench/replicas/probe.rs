//! Measures the cost of a liveness probe over a new connection, between two network layers.
//!
//! A proxy counts the bytes, including the handshake and encryption. Both layers run on the calling
//! thread, so its CPU time is theirs.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, bail};
use dela_p2p::{FileService, Network, NetworkEvent, ReplicaRequest};
use dela_protocol::file_replicas::wire::{Answer, Question};
use dela_protocol::id::NodeId;
use dela_protocol::pieces::PieceQuestion;
use tokio::sync::oneshot;
use tokio::time::timeout;

use super::planners::ids;
use super::projection::Cost;
use crate::bench::Settings;
use crate::bench::processor::Stopwatch;
use crate::bench::round::{config, port_of};
use crate::bench::table::figure;
use crate::chance::Chance;
use crate::cluster::PATIENCE;
use crate::proxy::{Proxy, Weather};

const PROBES: u8 = 20;

/// How long a connection is kept after the answer, so that the other protocols finish their first
/// exchange too.
const LINGER: Duration = Duration::from_millis(150);

/// A node that holds no file.
#[derive(Debug)]
struct EmptyHolder;

impl FileService for EmptyHolder {
    fn piece(&self, _: &PieceQuestion) -> Option<Vec<u8>> {
        None
    }

    fn answer(&self, _: NodeId, _: Question) -> Answer {
        Answer { agency: ids(0).0, replies: Vec::new() }
    }
}

/// Returns the cost of one probe, at both of its nodes together.
pub(super) fn measure(settings: &Settings) -> anyhow::Result<Cost> {
    let probes = if settings.quick { 1 } else { PROBES };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(async { timeout(PATIENCE, Box::pin(mean_cost(probes))).await? })
}

async fn mean_cost(probes: u8) -> anyhow::Result<Cost> {
    let mut holder = Network::start(config(0))?;
    holder.serve_files(Arc::new(EmptyHolder));
    let port = loop {
        if let NetworkEvent::Listening { address } = holder.next().await {
            break port_of(&address).context("the address has no port")?;
        }
    };

    let weather = Weather { delay: (Duration::ZERO, Duration::ZERO), cut_one_in: 0 };
    let target = SocketAddr::from((Ipv4Addr::LOCALHOST, port));
    let proxy = Proxy::start(target, weather, Chance::new(1))?;
    let answering = tokio::spawn(async move {
        loop {
            holder.next().await;
        }
    });

    let mut cpu = Duration::ZERO;
    for number in 1..=probes {
        let mut auditor = Network::start(config(number))?;
        // The kernel updates a thread's CPU time when it sleeps.
        tokio::time::sleep(Duration::from_millis(1)).await;
        let watch = Stopwatch::start();
        Box::pin(probe(&mut auditor, &proxy.address())).await?;
        cpu += watch.cpu_time();
    }
    answering.abort();

    let (_, _, bytes) = proxy.counts();
    // Each byte is sent by one node and received by the other.
    let bytes = 2.0 * figure(bytes);
    Ok(Cost { bytes, cpu_seconds: cpu.as_secs_f64() } * (1.0 / f64::from(probes)))
}

async fn probe(auditor: &mut Network, address: &str) -> anyhow::Result<()> {
    auditor.dial(address)?;
    let node = loop {
        match auditor.next().await {
            NetworkEvent::Connected { node, .. } => break node,
            NetworkEvent::DialFailed { reason, .. } => bail!("could not connect: {reason}"),
            _ => {}
        }
    };
    let (reply, answer) = oneshot::channel();
    let request = ReplicaRequest { node, question: Question::Audit(Vec::new()), reply };
    auditor.replica_requests().try_send(request).ok().context("could not send the probe")?;
    let mut answered = Box::pin(async {
        answer.await.context("the probe was not answered")?;
        tokio::time::sleep(LINGER).await;
        anyhow::Ok(())
    });
    loop {
        tokio::select! {
            result = &mut answered => return result,
            _ = auditor.next() => {}
        }
    }
}
