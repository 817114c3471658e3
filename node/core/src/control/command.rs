//! Commands for the driver loop, and their replies. All local changes to the replica are made
//! through these commands.
//!
//! Invariant: a command is carried out even if the caller stops waiting for the reply.

use dela_protocol::id::{AgencyId, EntityId, NodeId};
use dela_protocol::key::SecretKey;
use dela_protocol::pieces::PieceQuestion;
use dela_protocol::record::{Position, Statement};
use dela_protocol::replica::Policy;
use tokio::sync::oneshot;

/// What the driver is asked to do.
#[derive(Debug)]
pub enum Command {
    /// Confirm that the loop runs, after signing and storing any new removals.
    Turn {
        /// Where to answer.
        reply: oneshot::Sender<()>,
    },
    /// Sign these statements, in this order, and one head after them.
    Publish {
        /// What is to be said; never empty.
        statements: Vec<Statement>,
        /// Where to answer. The answer comes when it is durable.
        reply: oneshot::Sender<Result<Published, PublishRefused>>,
    },
    /// Replace the agency's key, by a statement that is on the disk.
    ChangeKey {
        /// The statement.
        statement: Vec<u8>,
        /// The key it names.
        key: SecretKey,
        /// Where to answer: that the new key has spoken, or why it was refused.
        reply: oneshot::Sender<Result<(), CommandRefused>>,
    },
    /// Take what the operator wants to be taken, and drop the rest.
    Policy {
        /// The policy.
        policy: Policy,
        /// Where to answer: that it is in force, or why it was refused.
        reply: oneshot::Sender<Result<(), CommandRefused>>,
    },
    /// Tell of an entry again, which is shown now or no longer is.
    Shown {
        /// Whose it is.
        agency: AgencyId,
        /// The entry.
        entity: EntityId,
        /// Where to answer: that whoever follows the changes will look.
        reply: oneshot::Sender<Result<(), CommandRefused>>,
    },
    /// Request a piece or the piece hashes from a node, which is dialled if it is not connected.
    /// Questions about replicas go through [`dela_p2p::Network::replica_requests`].
    Piece {
        /// The node.
        node: NodeId,
        /// What is asked.
        question: PieceQuestion,
        /// Receives `None` if the node does not have the file. It is dropped if the node cannot be
        /// reached or does not respond.
        reply: oneshot::Sender<Option<Vec<u8>>>,
    },
    /// Take in acts of the council that were signed here, and tell others.
    Act {
        /// The acts ([`dela_protocol::federation::Act`]).
        acts: Vec<Vec<u8>>,
        /// Where to answer: that they are durable, or why they are none.
        reply: oneshot::Sender<Result<(), CommandRefused>>,
    },
}

/// Why the driver did not do what the council's side asked for.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CommandRefused {
    /// Not before the agency's own catalogue is known to be whole.
    #[error("not possible yet: {0}")]
    NotYet(String),
    /// It may not be, or makes no sense.
    #[error("the request was refused: {0}")]
    Refused(String),
}

/// What the driver has done.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Published {
    /// Where the agency's catalogue stands now.
    pub position: Position,
}

/// Why the driver did not publish.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PublishRefused {
    /// The node waits for its own catalogue to come back.
    #[error("the node cannot publish until it has recovered its own catalogue: {reason}")]
    Recovering {
        /// For what it waits.
        reason: String,
    },
    /// More records than an agency may have.
    #[error("{records} records would exceed the agency's limit of {records_max}")]
    TooMany {
        /// How many there would be.
        records: u64,
        /// How many there may be.
        records_max: u64,
    },
    /// More bytes than an agency may have.
    #[error("{bytes} bytes of descriptions would exceed the agency's limit of {bytes_max}")]
    TooMuch {
        /// How many there would be.
        bytes: u64,
        /// How many there may be.
        bytes_max: u64,
    },
    /// Others would not take it.
    #[error("nothing was published: {0}")]
    Clock(String),
    /// The disk has no room for it.
    #[error("nothing was published: the node does not have enough disk space")]
    NoRoom,
    /// The store failed; nothing was published.
    #[error("the store failed: {0}")]
    Store(String),
}
