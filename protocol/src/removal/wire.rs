//! The messages with which two nodes synchronise their removals.
//!
//! They have a protocol name of their own. Nodes of earlier releases reject it when the stream is
//! opened, and that counts against neither side.

use serde_bytes::ByteBuf;

use crate::codec::{self, CodecError};
use crate::id::{AgencyId, Digest};
use crate::limits::{REMOVAL_AGENCIES_MAX, REMOVAL_MESSAGE_BYTES_MAX, REMOVALS_PER_AGENCY_MAX};

/// The name of the protocol, without its federation.
pub const PROTOCOL: &str = "/dela/removals/1";

/// The name of the protocol for retractions, which has the same messages.
#[doc(hidden)]
pub const RETRACTIONS_PROTOCOL: &str = "/dela/retractions/1";

/// The statements that a message is about. Each kind has its own protocol.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[doc(hidden)]
#[non_exhaustive]
pub enum Kind {
    /// Retractions of files and datasets.
    Retractions,
    /// Removals of editions.
    Removals,
}

impl Kind {
    /// The kinds, in the order in which they are sent. A node confirms a removal as soon as it has
    /// erased that edition, so it must know the retraction of the file's past by then.
    pub const ALL: [Self; 2] = [Self::Retractions, Self::Removals];
}

/// An agency's signed removals, with the key statements that are needed to verify them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Bundle {
    /// The agency's key statements, the inception first.
    pub statements: Vec<Vec<u8>>,
    /// The removals, each a `COSE_Sign1`.
    pub removals: Vec<Vec<u8>>,
}

/// A request or a response.
///
/// A request without a bundle fetches the peer's digests. A request with a bundle, which may be
/// empty, delivers it and fetches the peer's bundle for the same agency.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Message {
    /// In a response: the digest of each agency's set. After a bundle it names only that agency,
    /// and only if the bundle was accepted.
    pub digests: Vec<(AgencyId, Digest)>,
    /// The removals of one agency.
    pub bundle: Option<(AgencyId, Bundle)>,
}

type Wire = (Vec<(AgencyId, Digest)>, Option<(AgencyId, Vec<ByteBuf>, Vec<ByteBuf>)>);

pub(super) fn to_wire(all: &[Vec<u8>]) -> Vec<ByteBuf> {
    all.iter().cloned().map(ByteBuf::from).collect()
}

pub(super) fn from_wire(all: Vec<ByteBuf>) -> Vec<Vec<u8>> {
    all.into_iter().map(ByteBuf::into_vec).collect()
}

impl Message {
    /// Returns a message with these parts.
    pub const fn new(digests: Vec<(AgencyId, Digest)>, bundle: Option<(AgencyId, Bundle)>) -> Self {
        Self { digests, bundle }
    }

    /// Returns the number of signatures that the receiver may have to verify.
    pub fn signatures(&self) -> usize {
        self.bundle.as_ref().map_or(0, |(_, it)| 2 * it.statements.len() + it.removals.len())
    }

    /// Returns the canonical encoding.
    pub fn encode(&self) -> Vec<u8> {
        let bundle = self.bundle.as_ref();
        let bundle = bundle.map(|(id, it)| (*id, to_wire(&it.statements), to_wire(&it.removals)));
        codec::encode::<Wire>(&(self.digests.clone(), bundle))
    }

    /// Decodes a message.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let (digests, bundle): Wire = codec::decode(bytes, REMOVAL_MESSAGE_BYTES_MAX)?;
        let removals = bundle.as_ref().map_or(0, |(.., removals)| removals.len());
        if digests.len() > REMOVAL_AGENCIES_MAX || removals > REMOVALS_PER_AGENCY_MAX {
            return Err(CodecError::Invalid("more removals than a node keeps"));
        }
        let bundle = bundle.map(|(id, statements, removals)| {
            (id, Bundle { statements: from_wire(statements), removals: from_wire(removals) })
        });
        Ok(Self { digests, bundle })
    }
}
