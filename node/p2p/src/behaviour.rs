//! The libp2p behaviour of a node: gossip, request-response and the supporting protocols.
//!
//! Invariant: nodes of different federations share no topic or protocol name, so they cannot
//! exchange data even if they connect.

#![allow(unreachable_code, reason = "libp2p's derive macro wraps events that cannot occur")]

use std::collections::HashSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::time::Duration;

use dela_protocol::file_replicas::wire::PROTOCOL as REPLICAS;
use dela_protocol::id::FederationId;
use dela_protocol::limits::{ANNOUNCEMENT_BYTES_MAX, REQUEST_TIMEOUT};
use dela_protocol::removal::confirmation::PROTOCOL as CONFIRMATIONS;
use dela_protocol::removal::wire::{PROTOCOL as REMOVALS, RETRACTIONS_PROTOCOL as RETRACTIONS};
use dela_protocol::wire::{PROTOCOL, TOPIC};
use dela_protocol::{hubs, node_wire, pieces, presence};
use libp2p::gossipsub::{self, IdentTopic, MessageId, TopicHash, WhitelistSubscriptionFilter};
use libp2p::request_response::{self, ProtocolSupport};
use libp2p::swarm::NetworkBehaviour;
use libp2p::swarm::behaviour::toggle::Toggle;
use libp2p::{StreamProtocol, allow_block_list, connection_limits, identify, identity, mdns, ping};

use crate::codec::{Body, PeersCodec, PresenceCodec, RolesCodec, StreamCodec, SyncCodec};
use crate::confirmations::{self, ConfirmationsCodec};
use crate::files::{self, FilesCodec};
use crate::removals::{self, RemovalsCodec};
use crate::replicas::{self, ReplicasCodec};
use crate::{Limits, NetworkConfig, NetworkError, TransportKind};

/// Gossipsub, restricted to the federation's single topic.
pub(crate) type Gossip =
    gossipsub::Behaviour<gossipsub::IdentityTransform, WhitelistSubscriptionFilter>;

/// The combined behaviour. The parts that can reject a connection come first, so that rejection is
/// cheap.
#[derive(NetworkBehaviour)]
pub(crate) struct Behaviour {
    pub(crate) limits: connection_limits::Behaviour,
    pub(crate) blocked: allow_block_list::Behaviour<allow_block_list::BlockedPeers>,
    pub(crate) identify: identify::Behaviour,
    pub(crate) ping: ping::Behaviour,
    pub(crate) gossip: Gossip,
    pub(crate) sync: request_response::Behaviour<SyncCodec>,
    pub(crate) peers: request_response::Behaviour<PeersCodec>,
    pub(crate) presence: request_response::Behaviour<PresenceCodec>,
    pub(crate) roles: request_response::Behaviour<RolesCodec>,
    pub(crate) files: request_response::Behaviour<FilesCodec>,
    pub(crate) replicas: request_response::Behaviour<ReplicasCodec>,
    pub(crate) removals: request_response::Behaviour<RemovalsCodec>,
    pub(crate) retractions: request_response::Behaviour<RemovalsCodec>,
    pub(crate) confirmations: request_response::Behaviour<ConfirmationsCodec>,
    pub(crate) mdns: Toggle<mdns::tokio::Behaviour>,
}

/// The maximum number of concurrent sync streams on a connection: four requests in flight each way,
/// and as many in reserve.
const SYNC_STREAMS_MAX: usize = 16;

/// The same for node records, of which each side runs one round at a time, with sequential requests.
const PEERS_STREAMS_MAX: usize = 4;

/// The same for presence messages.
const PRESENCE_STREAMS_MAX: usize = 2;

/// The same for role messages.
const ROLES_STREAMS_MAX: usize = 8;

/// The timeout of a request for node records.
const PEERS_TIMEOUT: Duration = Duration::from_secs(30);

/// The maximum number of messages read from one gossip RPC, which matches the sender's queue.
const MESSAGES_PER_RPC_MAX: usize = 5_000;

/// Extra space for the envelope of the largest announcement, and for one buffered read. Gossipsub
/// also counts the buffered bytes after a message, and would otherwise stop reading from a peer
/// that sends two large ones in a row.
const ENVELOPE_BYTES_MAX: usize = 4 * 1024 + 8 * 1024;

/// Returns the name of the sync protocol in this federation.
pub(crate) fn sync_protocol(federation: &FederationId) -> Result<StreamProtocol, NetworkError> {
    protocol(PROTOCOL, federation)
}

fn protocol(prefix: &str, federation: &FederationId) -> Result<StreamProtocol, NetworkError> {
    let name = format!("{prefix}/{federation}");
    StreamProtocol::try_from_owned(name).map_err(|error| NetworkError::Setup(error.to_string()))
}

/// Returns the gossip topic for this federation's announcements.
pub(crate) fn topic(federation: &FederationId) -> IdentTopic {
    IdentTopic::new(format!("{TOPIC}/{federation}"))
}

impl Behaviour {
    pub(crate) fn new(
        config: &NetworkConfig,
        key: &identity::Keypair,
    ) -> Result<Self, NetworkError> {
        let federation = &config.federation;

        // Hide addresses here. Dela's own exchange shares them, and respects their scope.
        let identify = identify::Config::new("/dela/1".to_owned(), key.public())
            .with_agent_version(format!("dela/{}", dela_os::VERSION))
            .with_hide_listen_addrs(true)
            .with_interval(Duration::from_secs(60 * 60))
            .with_cache_size(0);
        // Proxies close a connection after a minute of silence. On a slow link, pings queue behind
        // pages.
        let ping = ping::Config::new()
            .with_interval(Duration::from_secs(45))
            .with_timeout(Duration::from_secs(30));
        Ok(Self {
            limits: connection_limits::Behaviour::new(connection_limits(&config.limits)),
            blocked: allow_block_list::Behaviour::default(),
            identify: identify::Behaviour::new(identify),
            ping: ping::Behaviour::new(ping),
            gossip: gossip(federation)?,
            sync: request_protocol(federation, PROTOCOL, SYNC_STREAMS_MAX, REQUEST_TIMEOUT)?,
            peers: request_protocol(
                federation,
                node_wire::PROTOCOL,
                PEERS_STREAMS_MAX,
                PEERS_TIMEOUT,
            )?,
            presence: request_protocol(
                federation,
                presence::PROTOCOL,
                PRESENCE_STREAMS_MAX,
                REQUEST_TIMEOUT,
            )?,
            roles: request_protocol(
                federation,
                hubs::PROTOCOL,
                ROLES_STREAMS_MAX,
                REQUEST_TIMEOUT,
            )?,
            files: request_protocol(
                federation,
                pieces::PROTOCOL,
                files::STREAMS_MAX,
                REQUEST_TIMEOUT,
            )?,
            replicas: request_protocol(
                federation,
                REPLICAS,
                replicas::STREAMS_MAX,
                REQUEST_TIMEOUT,
            )?,
            removals: request_protocol(
                federation,
                REMOVALS,
                removals::STREAMS_MAX,
                REQUEST_TIMEOUT,
            )?,
            retractions: request_protocol(
                federation,
                RETRACTIONS,
                removals::STREAMS_MAX,
                REQUEST_TIMEOUT,
            )?,
            confirmations: request_protocol(
                federation,
                CONFIRMATIONS,
                confirmations::STREAMS_MAX,
                REQUEST_TIMEOUT,
            )?,
            mdns: mdns(config, key)?.into(),
        })
    }
}

/// Builds a request-response protocol, whose name is `prefix` followed by the federation's id.
fn request_protocol<Q: Body + 'static, A: Body + 'static>(
    federation: &FederationId,
    prefix: &str,
    streams_max: usize,
    timeout: Duration,
) -> Result<request_response::Behaviour<StreamCodec<Q, A>>, NetworkError> {
    let protocols = [(protocol(prefix, federation)?, ProtocolSupport::Full)];
    let config = request_response::Config::default()
        .with_request_timeout(timeout)
        .with_max_concurrent_streams(streams_max);
    Ok(request_response::Behaviour::with_codec(StreamCodec::new(*federation), protocols, config))
}

fn mdns(
    config: &NetworkConfig,
    key: &identity::Keypair,
) -> Result<Option<mdns::tokio::Behaviour>, NetworkError> {
    if !config.mdns || config.transport != TransportKind::Tcp {
        return Ok(None);
    }
    let peer = key.public().to_peer_id();
    mdns::tokio::Behaviour::new(mdns::Config::default(), peer)
        .map(Some)
        .map_err(|error| NetworkError::Setup(format!("mDNS cannot be used: {error}")))
}

fn connection_limits(limits: &Limits) -> connection_limits::ConnectionLimits {
    connection_limits::ConnectionLimits::default()
        .with_max_pending_outgoing(Some(limits.pending))
        .with_max_established_incoming(Some(limits.inbound))
        .with_max_established_outgoing(Some(limits.outbound))
        .with_max_established_per_peer(Some(limits.per_peer))
}

/// Derives a message's id from all its bytes. If any were left out, a peer could get a real message
/// dropped as a duplicate of its own forgery.
fn message_id(message: &gossipsub::Message) -> MessageId {
    let mut hasher = blake3::Hasher::new_derive_key("dela 1 gossip message");
    hasher.update(message.topic.as_str().as_bytes());
    hasher.update(&[0]);
    hasher.update(&message.data);
    let mut id = [0; 20];
    hasher.finalize_xof().fill(&mut id);
    MessageId::new(&id)
}

fn gossip(federation: &FederationId) -> Result<Gossip, NetworkError> {
    let setup_error = |error: String| NetworkError::Setup(format!("gossip settings: {error}"));
    let topic = topic(federation);
    let config = gossipsub::ConfigBuilder::default()
        // Messages are anonymous, because agencies sign the records and the replica verifies them.
        // Keep the default protocol ids: custom ones silently disable the newer gossipsub versions.
        .validation_mode(gossipsub::ValidationMode::Anonymous)
        .validate_messages()
        .message_id_fn(message_id)
        .max_transmit_size(ANNOUNCEMENT_BYTES_MAX + ENVELOPE_BYTES_MAX)
        .flood_publish(false)
        .mesh_n(6)
        .mesh_n_low(5)
        // A hub must not prune its leaves, which have no other source. The connection limits apply.
        .mesh_n_high(1_024)
        .heartbeat_interval(Duration::from_secs(1))
        // An announcement can wait this many heartbeats for validation.
        .history_length(12)
        .history_gossip(3)
        .duplicate_cache_time(Duration::from_secs(5 * 60))
        .max_publish_messages(MESSAGES_PER_RPC_MAX)
        .idontwant_message_size_threshold(16_000)
        .build()
        .map_err(|error| setup_error(error.to_string()))?;

    let mut gossip = gossipsub::Behaviour::new_with_subscription_filter(
        gossipsub::MessageAuthenticity::Anonymous,
        config,
        WhitelistSubscriptionFilter(HashSet::from([topic.hash()])),
    )
    .map_err(|error| setup_error(error.to_owned()))?;
    gossip.with_peer_score(scores(topic.hash()), thresholds()).map_err(setup_error)?;
    gossip.subscribe(&topic).map_err(|error| setup_error(error.to_string()))?;
    Ok(gossip)
}

/// Returns peer scoring that penalises only provable misbehaviour. The default delivery weights
/// assume a busy topic, and would exclude honest peers in a quiet federation.
fn scores(topic: TopicHash) -> gossipsub::PeerScoreParams {
    let topic_scores = gossipsub::TopicScoreParams {
        topic_weight: 1.0,
        // Age and deliveries earn at most 6 and 5 points, too few to offset an invalid message.
        time_in_mesh_weight: 0.01,
        time_in_mesh_quantum: Duration::from_secs(1),
        time_in_mesh_cap: 600.0,
        first_message_deliveries_weight: 0.1,
        first_message_deliveries_decay: 0.9,
        first_message_deliveries_cap: 50.0,
        mesh_message_deliveries_weight: 0.0,
        mesh_failure_penalty_weight: 0.0,
        // The penalty is quadratic. One invalid announcement removes a peer from the mesh for
        // minutes, and two make this node ignore its gossip.
        invalid_message_deliveries_weight: -100.0,
        invalid_message_deliveries_decay: 0.99,
        ..gossipsub::TopicScoreParams::default()
    };

    gossipsub::PeerScoreParams {
        topics: [(topic, topic_scores)].into(),
        // Agencies share hosts and gateways, and a test cluster runs on one machine.
        ip_colocation_factor_threshold: 64.0,
        ip_colocation_factor_whitelist: HashSet::from([
            IpAddr::V4(Ipv4Addr::LOCALHOST),
            IpAddr::V6(Ipv6Addr::LOCALHOST),
        ]),
        // Tolerate a few broken gossip promises, which delayed messages cause.
        behaviour_penalty_threshold: 6.0,
        ..gossipsub::PeerScoreParams::default()
    }
}

fn thresholds() -> gossipsub::PeerScoreThresholds {
    gossipsub::PeerScoreThresholds {
        gossip_threshold: -10.0,
        publish_threshold: -50.0,
        graylist_threshold: -150.0,
        accept_px_threshold: 10.0,
        opportunistic_graft_threshold: 1.0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_settings_of_gossip_are_accepted_and_newer_versions_stay_on() {
        assert!(gossip(&FederationId::open("test")).is_ok());
        assert!(scores(topic(&FederationId::open("test")).hash()).validate().is_ok());
        assert!(thresholds().validate().is_ok());
    }

    #[test]
    fn a_message_is_named_by_its_topic_and_all_its_bytes() {
        let id_of = |topic: &str, data: &[u8]| {
            message_id(&gossipsub::Message {
                source: None,
                data: data.to_vec(),
                sequence_number: None,
                topic: TopicHash::from_raw(topic),
            })
        };

        assert_eq!(id_of("a", b"data"), id_of("a", b"data"));
        assert_ne!(id_of("a", b"data"), id_of("a", b"date"));
        assert_ne!(id_of("a", b"data"), id_of("b", b"data"));
    }
}
