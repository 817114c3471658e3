//! Commands for the driver loop, and their replies. All local changes to the replica are made
//! through these commands.
//!
//! Invariant: a command is carried out even if the caller stops waiting for the reply.

use dela_protocol::id::{AgencyId, EntityId, NodeId};
use dela_protocol::key::SecretKey;
use dela_protocol::pieces::PieceQuestion;
use dela_protocol::record::{Position, Statement};
use dela_protocol::replica::Policy;
use dela_store::StoreError;
use tokio::sync::{mpsc, oneshot};

/// A command for the driver loop.
#[derive(Debug)]
pub enum Command {
    /// Confirm that the loop runs, after signing and storing any new removals.
    ///
    /// It is a barrier, and unrelated to the publishing lock. Its name is part of the released API.
    Turn {
        /// Receives the confirmation.
        reply: oneshot::Sender<()>,
    },
    /// Sign these statements, in this order, and one head after them.
    Publish {
        /// The statements; never empty.
        statements: Vec<Statement>,
        /// Receives the result once the records are durable.
        reply: oneshot::Sender<Result<Published, PublishRefused>>,
    },
    /// Replace the agency's key, using a key statement that is already on disk.
    ChangeKey {
        /// The key statement.
        statement: Vec<u8>,
        /// The new publishing key.
        key: SecretKey,
        /// Receives the result once the new key has signed a head, or the refusal.
        reply: oneshot::Sender<Result<(), CommandRefused>>,
    },
    /// Apply the operator's policy, and drop the catalogues that it excludes.
    Policy {
        /// The policy.
        policy: Policy,
        /// Receives the result once the policy is in force, or the refusal.
        reply: oneshot::Sender<Result<(), CommandRefused>>,
    },
    /// Add an entry to the change log, because it has been hidden or made visible again.
    Shown {
        /// The entry's agency.
        agency: AgencyId,
        /// The entry.
        entity: EntityId,
        /// Receives the result once the change is logged.
        reply: oneshot::Sender<Result<(), CommandRefused>>,
    },
    /// Request a piece or the piece hashes from a node, which is dialled if it is not connected.
    /// Questions about replicas go through [`dela_p2p::Network::replica_requests`].
    Piece {
        /// The node.
        node: NodeId,
        /// The requested piece or hashes.
        question: PieceQuestion,
        /// Receives `None` if the node does not have the file. It is dropped if the node cannot be
        /// reached or does not respond.
        reply: oneshot::Sender<Option<Vec<u8>>>,
    },
    /// Apply council acts that were signed on this node, and announce them to peers.
    Act {
        /// The acts ([`dela_protocol::federation::Act`]).
        acts: Vec<Vec<u8>>,
        /// Receives the result once the acts are durable, or the reason why one is invalid.
        reply: oneshot::Sender<Result<(), CommandRefused>>,
    },
    /// Check the store's files, and write them again if they are damaged.
    CheckStore {
        /// Receives the damage, or the reason why the check failed.
        reply: oneshot::Sender<Result<Option<StoreDamage>, StoreError>>,
    },
}

/// Damage in the files of the open store.
#[derive(Debug, Clone)]
pub struct StoreDamage {
    /// What was wrong, in English.
    pub what: String,
    /// Whether the files were written again from the store's cache and intact pages.
    pub is_repaired: bool,
}

/// Why the driver refused a command.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CommandRefused {
    /// The agency's own catalogue is not yet known to be complete.
    #[error("not possible yet: {0}")]
    NotYet(String),
    /// The command is invalid or not permitted.
    #[error("the request was refused: {0}")]
    Refused(String),
}

/// The result of a publication.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Published {
    /// The new position of the agency's catalogue.
    pub position: Position,
}

/// Why the driver did not publish.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PublishRefused {
    /// The node is recovering its own catalogue.
    #[error("the node cannot publish until it has recovered its own catalogue: {reason}")]
    Recovering {
        /// The condition that it is waiting for.
        reason: String,
    },
    /// The agency's limit on records would be exceeded.
    #[error("{records} records would exceed the agency's limit of {records_max}")]
    TooMany {
        /// The resulting number of records.
        records: u64,
        /// The limit.
        records_max: u64,
    },
    /// The agency's limit on bytes would be exceeded.
    #[error("{bytes} bytes of descriptions would exceed the agency's limit of {bytes_max}")]
    TooMuch {
        /// The resulting number of bytes.
        bytes: u64,
        /// The limit.
        bytes_max: u64,
    },
    /// The clock is so far ahead that peers would reject the records.
    #[error("nothing was published: {0}")]
    Clock(String),
    /// The disk is too full.
    #[error("nothing was published: the node does not have enough disk space")]
    NoRoom,
    /// The store failed; nothing was published.
    #[error("the store failed: {0}")]
    Store(String),
}

/// Sends a message that carries a reply channel, and waits for the reply. Returns `None` if the
/// receiver has stopped or drops the channel.
#[doc(hidden)]
pub async fn request<M, T>(
    to: &mpsc::Sender<M>,
    message: impl FnOnce(oneshot::Sender<T>) -> M,
) -> Option<T> {
    let (reply, response) = oneshot::channel();
    to.send(message(reply)).await.ok()?;
    response.await.ok()
}
