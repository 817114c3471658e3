//! Isolates a node whose data folder was restored for a rehearsal.
//!
//! Invariant: nothing that is done in a rehearsal reaches another node, or anybody who is notified by
//! the real one. That holds at every start, whatever the settings say.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use dela_core::config::FullConfig;
use dela_core::identity::key_file;
use dela_core::identity::key_file::KeyFileError;
use dela_p2p::NetworkConfig;
use dela_protocol::id::FederationId;

/// The address of a rehearsal, unless `--http` gives another. With the backup's setting, it could take
/// the real node's place behind the reverse proxy.
pub(crate) const HTTP: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 4810);

/// Returns the settings without those that lead to the real node's peers, readers or sources.
pub(crate) fn isolated_settings(mut config: FullConfig) -> FullConfig {
    let defaults = FullConfig::default();
    config.mail = defaults.mail;
    config.jobs = defaults.jobs;
    config.base.webhook = defaults.base.webhook;

    // Links, and the identity provider's redirect, would lead to the real node.
    config.base.public_url = None;
    config.http_socket = None;
    config.oidc = defaults.oidc;

    config.base.listen.clear();
    config.base.peers.clear();
    config.base.external_addresses.clear();
    config
}

/// Returns a network that knows no other node. Should it still reach one, it has another identity
/// than the real node, and shares no protocol with the federation.
pub(super) fn isolated_network() -> Result<NetworkConfig, KeyFileError> {
    let secret = key_file::draw()?.to_bytes();
    let federation = FederationId::open(&format!("rehearsal {}", blake3::hash(&secret)));
    Ok(NetworkConfig { discover: false, mdns: false, ..NetworkConfig::new(secret, federation) })
}
