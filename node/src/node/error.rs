//! The errors of starting and stopping a node, with their exit codes and hints.

use std::io;
use std::net::SocketAddr;

use dela_core::config::ConfigError;
use dela_core::identity::IdentityError;
use dela_core::membership::MembershipError;
use dela_core::policy::PolicyFileError;
use dela_p2p::NetworkError;
use dela_search::SearchError;
use dela_search::indexer::IndexerError;
use dela_store::StoreError;

/// Why a node failed to start or to stop cleanly.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The configuration is invalid.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// The keys or the token cannot be loaded.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// The federation membership cannot be loaded.
    #[error(transparent)]
    Belonging(#[from] MembershipError),
    /// The operator's policy cannot be loaded.
    #[error(transparent)]
    Policy(#[from] PolicyFileError),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The search index failed.
    #[error(transparent)]
    Search(#[from] SearchError),
    /// The search indexer failed.
    #[error(transparent)]
    Indexer(#[from] IndexerError),
    /// The peer-to-peer network failed.
    #[error(transparent)]
    Network(#[from] NetworkError),
    /// The HTTP server cannot listen on its address.
    #[error("cannot serve HTTP on {address}: {source}")]
    Http {
        /// The address.
        address: SocketAddr,
        /// The operating system's error.
        source: io::Error,
    },
    /// The agency's profile could not be published.
    #[error("cannot publish the agency's profile: {0}")]
    Profile(String),
    /// Another system call failed.
    #[error("{what}: {source}")]
    System {
        /// The operation that failed.
        what: String,
        /// The operating system's error.
        source: io::Error,
    },
}

impl StartError {
    /// Returns the exit code of the daemon.
    pub fn exit_code(&self) -> u8 {
        match self {
            Self::Config(_)
            | Self::Identity(_)
            | Self::Belonging(_)
            | Self::Policy(_)
            | Self::Network(_)
            | Self::Http { .. } => 2,
            Self::Store(_)
            | Self::Search(_)
            | Self::Indexer(_)
            | Self::Profile(_)
            | Self::System { .. } => 1,
        }
    }

    /// Returns whether another process still holds the store.
    pub fn is_held(&self) -> bool {
        matches!(
            self,
            Self::Store(StoreError::InUse { .. })
                | Self::Belonging(MembershipError::Store(StoreError::InUse { .. }))
        )
    }

    /// Returns whether the disk is full.
    pub fn is_full_disk(&self) -> bool {
        matches!(
            self,
            Self::Store(StoreError::DiskFull { .. })
                | Self::Belonging(MembershipError::Store(StoreError::DiskFull { .. }))
        )
    }

    /// Returns a remedy, if the message has none.
    pub fn hint(&self) -> Option<String> {
        match self {
            Self::Http { source, .. } if source.kind() == io::ErrorKind::AddrInUse => Some(
                "another program, perhaps another delad, is using the address: choose another \
                 with --http 127.0.0.1:PORT"
                    .to_owned(),
            ),
            Self::Http { .. } => Some("choose another address with --http".to_owned()),
            Self::Network(NetworkError::Listen { .. }) => Some(
                "if another program, perhaps another delad, is listening there, choose another \
                 address with --listen /ip4/0.0.0.0/tcp/PORT"
                    .to_owned(),
            ),
            Self::Network(_) => Some(
                "addresses look like /ip4/192.0.2.1/tcp/4801; see --listen and --peer".to_owned(),
            ),
            _ => None,
        }
    }
}

pub(super) fn system_error(what: &'static str) -> impl FnOnce(io::Error) -> StartError {
    move |source| StartError::System { what: what.to_owned(), source }
}
