//! The mesh of Dela nodes: each has the real network layer, and a replica that validates every
//! announcement before it is forwarded.

use std::time::Instant;

use anyhow::Context as _;
use dela_node::clock::now;
use dela_node::network::{Network, NetworkConfig, NetworkEvent};
use dela_protocol::federation::Federation;
use dela_protocol::replica::{Event, Input, Output, Replica};
use dela_protocol::store::MemoryStore;
use tokio::sync::mpsc;

use super::super::population::federation;
use super::mesh::Mesh;

type ArrivalSender = mpsc::UnboundedSender<(Instant, usize)>;

/// Starts the networks and links them.
pub(super) async fn start(nodes: usize, links: &[(usize, usize)]) -> anyhow::Result<Mesh> {
    let mut networks = Vec::new();
    let mut addresses = Vec::new();
    for number in 0..nodes {
        let mut secret = [u8::try_from(number)?; 32];
        secret[0] = 2;
        let mut network = Network::start(NetworkConfig {
            listen: vec!["/ip4/127.0.0.1/tcp/0".to_owned()],
            discover: false,
            ..NetworkConfig::new(secret, federation())
        })?;
        addresses.push(wait_for_listen_address(&mut network).await);
        networks.push(network);
    }

    for (dialler, listener) in links {
        let address = addresses.get(*listener).context("the mesh has no such node")?;
        networks.get_mut(*dialler).context("the mesh has no such node")?.dial(address)?;
    }

    let (arrivals_sender, received) = mpsc::unbounded_channel();
    let mut mesh = Mesh { announcers: Vec::new(), received, tasks: Vec::new() };
    for (seed, network) in (0..).zip(networks) {
        let (announcer, announcements) = mpsc::channel(1);
        mesh.announcers.push(announcer);
        let store = MemoryStore::default();
        let replica = Replica::open(store, Federation::open(federation()), None, seed, now())?;
        let node = validate_and_forward(
            network,
            Box::new(replica),
            announcements,
            arrivals_sender.clone(),
        );
        mesh.tasks.push(tokio::spawn(node));
    }
    Ok(mesh)
}

async fn wait_for_listen_address(network: &mut Network) -> String {
    loop {
        if let NetworkEvent::Listening { address } = network.next().await {
            return address;
        }
    }
}

async fn validate_and_forward(
    mut network: Network,
    mut replica: Box<Replica<MemoryStore>>,
    mut announcements: mpsc::Receiver<Vec<u8>>,
    arrivals_sender: ArrivalSender,
) {
    loop {
        let event = tokio::select! {
            Some(bytes) = announcements.recv() => {
                network.announce(bytes.clone());
                // The publisher also stores its own announcement, because later ones build on it.
                let own = Input::Announced { from: network.node_id(), token: 0, bytes };
                let Ok(_) = replica.handle(own, now());
                continue;
            }
            event = network.next() => event,
        };

        // Only gossip is handled. Announcements missed while the mesh forms are not fetched, so a
        // catalogue changes only through announcements.
        let NetworkEvent::Announced { from, token, bytes } = event else { continue };
        let length = bytes.len();
        let Ok(outputs) = replica.handle(Input::Announced { from, token, bytes }, now());
        for output in outputs {
            match output {
                Output::Judge { token, verdict } => network.judge(token, verdict),
                Output::Event(Event::Changed { .. })
                    if arrivals_sender.send((Instant::now(), length)).is_err() =>
                {
                    return;
                }
                _ => {}
            }
        }
    }
}
