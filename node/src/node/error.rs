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

/// Why a node did not start, or did not stop in order.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The settings.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// The data folder's identity.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// The federation it belongs to.
    #[error(transparent)]
    Belonging(#[from] MembershipError),
    /// What the operator lets in.
    #[error(transparent)]
    Policy(#[from] PolicyFileError),
    /// The store.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The search index.
    #[error(transparent)]
    Search(#[from] SearchError),
    /// What follows the store for the search.
    #[error(transparent)]
    Indexer(#[from] IndexerError),
    /// The network.
    #[error(transparent)]
    Network(#[from] NetworkError),
    /// The address of the HTTP side.
    #[error("cannot serve HTTP on {address}: {source}")]
    Http {
        /// The address.
        address: SocketAddr,
        /// What the system said.
        source: io::Error,
    },
    /// The agency's profile could not be published.
    #[error("cannot publish the agency's profile: {0}")]
    Profile(String),
    /// Something else of the system.
    #[error("{what}: {source}")]
    System {
        /// What was tried.
        what: String,
        /// What the system said.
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

    /// Returns whether the store is held by who had it before.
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

    /// Returns what to do about it, where the error does not say.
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
            Self::Config(_)
            | Self::Identity(_)
            | Self::Belonging(_)
            | Self::Policy(_)
            | Self::Store(_)
            | Self::Search(_)
            | Self::Indexer(_)
            | Self::Profile(_)
            | Self::System { .. } => None,
        }
    }
}

pub(super) fn system(what: &'static str) -> impl FnOnce(io::Error) -> StartError {
    move |source| StartError::System { what: what.to_owned(), source }
}
