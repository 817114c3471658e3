//! The baseline mesh: plain gossipsub swarms with Dela's gossipsub settings.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::time::{Duration, Instant};

use anyhow::anyhow;
use dela_protocol::key::{PublicKey, SecretKey};
use dela_protocol::limits::ANNOUNCEMENT_BYTES_MAX;
use futures::StreamExt as _;
use libp2p::gossipsub::{self, IdentTopic, MessageAcceptance, MessageId};
use libp2p::swarm::SwarmEvent;
use libp2p::{Multiaddr, Swarm, SwarmBuilder, identity, noise, tcp, yamux};
use tokio::sync::mpsc;

use super::mesh::{Checks, Mesh};

const TOPIC: &str = "bare";

/// The size of a signed head.
const HEAD_BYTES: usize = 200;

/// Starts the swarms and links them.
pub(super) async fn start(
    nodes: usize,
    links: &[(usize, usize)],
    checks: Checks,
) -> anyhow::Result<Mesh> {
    let mut swarms = Vec::new();
    let mut addresses = Vec::new();
    for _ in 0..nodes {
        let mut swarm = swarm(checks)?;
        swarm.listen_on("/ip4/127.0.0.1/tcp/0".parse()?)?;
        addresses.push(wait_for_listen_address(&mut swarm).await);
        swarms.push(swarm);
    }
    for (dialler, listener) in links {
        if let (Some(swarm), Some(address)) = (swarms.get_mut(*dialler), addresses.get(*listener)) {
            swarm.dial(address.clone())?;
        }
    }
    let (arrivals_sender, received) = mpsc::unbounded_channel();
    let mut mesh = Mesh { announcers: Vec::new(), received, tasks: Vec::new() };
    for swarm in swarms {
        let (announcer, announcements) = mpsc::channel(1);
        mesh.announcers.push(announcer);
        mesh.tasks.push(tokio::spawn(run(swarm, checks, announcements, arrivals_sender.clone())));
    }
    Ok(mesh)
}

async fn wait_for_listen_address(swarm: &mut Swarm<gossipsub::Behaviour>) -> Multiaddr {
    loop {
        if let SwarmEvent::NewListenAddr { address, .. } = swarm.select_next_some().await {
            return address;
        }
    }
}

async fn run(
    mut swarm: Swarm<gossipsub::Behaviour>,
    checks: Checks,
    mut announcements: mpsc::Receiver<Vec<u8>>,
    arrivals_sender: mpsc::UnboundedSender<(Instant, usize)>,
) {
    let topic = IdentTopic::new(TOPIC);
    let key = SecretKey::from_bytes(&[1; 32]).public();
    loop {
        let event = tokio::select! {
            Some(bytes) = announcements.recv() => {
                // Publishing fails while the mesh is forming, and the caller then retries.
                drop(swarm.behaviour_mut().publish(topic.hash(), bytes));
                continue;
            }
            event = swarm.select_next_some() => event,
        };

        let SwarmEvent::Behaviour(event) = event else { continue };
        let gossipsub::Event::Message { message, message_id: id, propagation_source: from } = event
        else {
            continue;
        };

        if checks == Checks::Signatures {
            verify_twice(&key, &message.data);
            let gossip = swarm.behaviour_mut();
            gossip.report_message_validation_result(&id, &from, MessageAcceptance::Accept);
        }
        if arrivals_sender.send((Instant::now(), message.data.len())).is_err() {
            return;
        }
    }
}

/// Does the work of verifying a head and a record. The signature at the end of the announcement
/// covers other bytes, but verification fails only in its last step, so the cost is the same.
fn verify_twice(key: &PublicKey, announcement: &[u8]) {
    let parts = announcement.split_at_checked(HEAD_BYTES);
    if let Some(((head, record), signature)) = parts.zip(announcement.last_chunk()) {
        std::hint::black_box([head, record].map(|signed| key.verify(signed, signature).is_ok()));
    }
}

fn swarm(checks: Checks) -> anyhow::Result<Swarm<gossipsub::Behaviour>> {
    let swarm = SwarmBuilder::with_existing_identity(identity::Keypair::generate_ed25519())
        .with_tokio()
        .with_tcp(tcp::Config::default().nodelay(true), noise::Config::new, yamux::Config::default)?
        .with_behaviour(|_| behaviour(checks))
        .map_err(|error| anyhow!("{error}"))?
        .with_swarm_config(|config| config.with_idle_connection_timeout(Duration::from_secs(3_600)))
        .build();
    Ok(swarm)
}

/// Returns gossipsub with the node's settings, except for peer scoring.
fn behaviour(
    checks: Checks,
) -> Result<gossipsub::Behaviour, Box<dyn std::error::Error + Send + Sync>> {
    let mut config = gossipsub::ConfigBuilder::default();
    if checks == Checks::Signatures {
        config.validate_messages();
    }

    let config = config
        .validation_mode(gossipsub::ValidationMode::Anonymous)
        .message_id_fn(|message| {
            let mut hasher = DefaultHasher::new();
            message.data.hash(&mut hasher);
            MessageId::new(&hasher.finish().to_be_bytes())
        })
        .max_transmit_size(ANNOUNCEMENT_BYTES_MAX + 4 * 1024)
        .flood_publish(false)
        .mesh_n(6)
        .mesh_n_low(5)
        .mesh_n_high(12)
        .heartbeat_interval(Duration::from_secs(1))
        .history_length(12)
        .history_gossip(3)
        .duplicate_cache_time(Duration::from_secs(5 * 60))
        .max_publish_messages(5_000)
        .idontwant_message_size_threshold(16_000)
        .build()?;

    let mut gossip = gossipsub::Behaviour::new(gossipsub::MessageAuthenticity::Anonymous, config)?;
    gossip.subscribe(&IdentTopic::new(TOPIC))?;
    Ok(gossip)
}
