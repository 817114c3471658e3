//! Network configuration and startup errors.

use core::fmt;
use core::time::Duration;
use std::path::PathBuf;

use dela_files::Files;
use dela_protocol::id::{AgencyId, FederationId};

use crate::address_book::file;

/// The maximum number of configured peers, more than an operator would write by hand.
pub(crate) const TARGETS_MAX: usize = 100;

/// The transport to use.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum TransportKind {
    /// TCP, with names resolved by DNS.
    #[default]
    Tcp,
    /// Channels within this process (`/memory/1`), for tests.
    Memory,
}

/// Connection limits. libp2p rejects connections beyond them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// Connections to one peer: two, because both sides may dial at once.
    pub per_peer: u32,
    /// Inbound connections. Each takes up to 250 KB of memory, and one hub may have all the leaves.
    pub inbound: u32,
    /// Outbound connections.
    pub outbound: u32,
    /// Pending connections, in each direction.
    pub pending: u32,
}

impl Default for Limits {
    fn default() -> Self {
        Self { per_peer: 2, inbound: 600, outbound: 100, pending: 50 }
    }
}

/// The intervals of the network's periodic tasks. Timeouts and backoff that depend on a peer's
/// behaviour are fixed elsewhere.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Pace {
    /// How often to check for dials and requests that are due.
    pub tick: Duration,
    /// How often node records are compared with a random peer. The request and its usual response
    /// take 150 bytes, and a renewed record 2.5 KB.
    pub exchange: Duration,
    /// The shorter interval after a new node or address has been learnt. The number of nodes that
    /// know it doubles each interval, so 2,000 nodes know it within a minute.
    pub exchange_news: Duration,
    /// How often presence messages are exchanged with each peer.
    pub presence: Duration,
    /// How often one outbound connection is replaced, so that the graph mixes and no early peer
    /// keeps this node for ever.
    pub rotate: Duration,
    /// How often the address book is written while it changes.
    pub save: Duration,
}

impl Default for Pace {
    fn default() -> Self {
        Self {
            tick: Duration::from_secs(1),
            exchange: Duration::from_secs(60),
            exchange_news: Duration::from_secs(5),
            presence: Duration::from_secs(20),
            rotate: Duration::from_secs(60 * 60),
            save: Duration::from_secs(60),
        }
    }
}

/// The settings for starting a network.
#[derive(Clone)]
pub struct NetworkConfig {
    /// The node's key: an Ed25519 secret, not that of any agency.
    pub secret: [u8; 32],
    /// The federation. Nodes of other federations are disconnected.
    pub federation: FederationId,
    /// The agency that this node's record names.
    pub agency: Option<AgencyId>,
    /// The path of the address book file. Without one, the book is not saved.
    pub book: Option<PathBuf>,
    /// The multiaddrs to listen on.
    pub listen: Vec<String>,
    /// The multiaddrs of the peers to stay connected to, preferably with `/p2p/<id>`.
    pub peers: Vec<String>,
    /// The host and port of the HTTP proxy for reaching peers.
    pub proxy: Option<String>,
    /// The multiaddrs at which others can reach this node, if they differ from `listen`.
    pub external: Vec<String>,
    /// Whether to find nodes on the local network by multicast DNS.
    pub mdns: bool,
    /// Whether to discover nodes through peers, and dial them.
    pub discover: bool,
    /// The files that peers may download, until [`crate::Network::serve_files`] is called.
    pub shelves: Vec<Files>,
    /// The connection limits.
    pub limits: Limits,
    /// The intervals of periodic tasks.
    pub pace: Pace,
    /// The transport.
    pub transport: TransportKind,
}

impl NetworkConfig {
    /// Returns whether this node has any way to find another: a configured peer, multicast, or an
    /// entry in its address book. An unreadable book counts as empty, as it does at startup.
    pub fn knows_others(&self) -> bool {
        let in_book = |path: &PathBuf| file::count(path).unwrap_or_default() > 0;
        !self.peers.is_empty() || self.mdns || self.book.as_ref().is_some_and(in_book)
    }

    /// Returns a configuration without listeners or peers.
    pub fn new(secret: [u8; 32], federation: FederationId) -> Self {
        Self {
            secret,
            federation,
            agency: None,
            book: None,
            listen: Vec::new(),
            peers: Vec::new(),
            proxy: None,
            external: Vec::new(),
            mdns: false,
            discover: true,
            shelves: Vec::new(),
            limits: Limits::default(),
            pace: Pace::default(),
            transport: TransportKind::Tcp,
        }
    }
}

impl fmt::Debug for NetworkConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("NetworkConfig")
            .field("federation", &self.federation)
            .field("agency", &self.agency)
            .field("book", &self.book)
            .field("listen", &self.listen)
            .field("peers", &self.peers)
            .field("proxy", &self.proxy)
            .field("external", &self.external)
            .field("mdns", &self.mdns)
            .field("discover", &self.discover)
            .field("limits", &self.limits)
            .field("pace", &self.pace)
            .field("transport", &self.transport)
            .finish_non_exhaustive()
    }
}

/// A failure to start the network or to use an address.
#[derive(Debug, thiserror::Error)]
pub enum NetworkError {
    /// An address is invalid.
    #[error("{address} is not {purpose}: {reason}; use an address like {example}")]
    Address {
        /// The text.
        address: String,
        /// The kind of address that was expected.
        purpose: &'static str,
        /// The problem.
        reason: String,
        /// A valid example.
        example: String,
    },
    /// An address that cannot be listened on.
    #[error("cannot listen on {address}: {reason}")]
    Listen {
        /// The address.
        address: String,
        /// The operating system's error.
        reason: String,
    },
    /// Too many peers are configured.
    #[error("more than {TARGETS_MAX} peers are configured")]
    TooManyPeers,
    /// A part of the network cannot be set up.
    #[error("cannot set up the network: {0}")]
    Setup(String),
}
