//! The wire format of the replication protocol: gossip announcements, requests and responses.
//!
//! A message is one type byte followed by the CBOR of its fields. Nodes negotiate the version
//! through the libp2p protocol name ([`PROTOCOL`]).
//!
//! Invariant: decoding is subject to limits. A message cannot exceed [`MESSAGE_BYTES_MAX`], and a
//! list cannot exceed its own limit. Signed objects are carried as opaque bytes, so decoding
//! verifies no signatures.

use core::fmt;
use core::marker::PhantomData;

use serde::de::{Error as _, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};
use serde_bytes::{ByteArray, ByteBuf};

use crate::codec::{self, CodecError};
use crate::id::{AgencyId, Digest};
use crate::limits::{
    ACTS_PER_MESSAGE_MAX, AGENCIES_PER_MESSAGE_MAX, ANNOUNCEMENT_BYTES_MAX, HEADS_PER_MESSAGE_MAX,
    MESSAGE_BYTES_MAX, POSITIONS_PER_MAP_MAX, POSITIONS_PER_REQUEST_MAX, RECORDS_PER_PAGE_MAX,
    STATEMENTS_MAX,
};
use crate::record::Position;

pub mod membership;
mod runs;

/// The name and version of the request protocol, followed on the network by the
/// federation id.
pub const PROTOCOL: &str = "/dela/sync/3";

/// The name and version of the gossip topic, followed by the federation id.
pub const TOPIC: &str = "dela/announcements/3";

/// The number of buckets that agencies are divided into when roots differ.
pub const BUCKETS: usize = 256;

/// A gossip message with an agency's new head and, if they fit, its new records.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Announcement {
    /// The agency's key statements, starting with the inception, which make the announcement
    /// self-contained.
    pub statements: Vec<Vec<u8>>,
    /// The head.
    pub head: Vec<u8>,
    /// The records signed since the previous head, or none if they are too large for gossip.
    pub records: Vec<Vec<u8>>,
}

/// A gossip message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Gossip {
    /// An agency's new head.
    Announcement(Announcement),
    /// Proof that an agency has forked.
    Fork(ForkProof),
    /// New council acts ([`Act`](crate::federation::Act)), each after the acts that it refers to.
    Acts(Vec<Vec<u8>>),
    /// The card of an agency that applies for membership.
    Application(Vec<u8>),
}

/// The proof of a fork, with the key statements needed to verify it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ForkProof {
    /// The agency's key statements, the inception first.
    pub statements: Vec<Vec<u8>>,
    /// The two heads ([`Fork`](crate::fork::Fork)).
    pub heads: [Vec<u8>; 2],
}

/// A sync request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Request {
    /// Compares the digest of all known heads.
    Status {
        /// The requester's digest.
        root: Digest,
    },
    /// Requests the summaries of the heads in these buckets.
    Summaries {
        /// The buckets, each given as the first byte of its agency ids.
        buckets: Vec<u8>,
    },
    /// Requests the key statements and heads of these agencies.
    Heads {
        /// At most [`AGENCIES_PER_MESSAGE_MAX`] agencies.
        agencies: Vec<AgencyId>,
    },
    /// Requests an agency's records after a position.
    Since {
        /// The agency.
        agency: AgencyId,
        /// The requester's cursor.
        after: Position,
    },
    /// Requests the positions in an agency's complete set, after a given one.
    Map {
        /// The agency.
        agency: AgencyId,
        /// The last position received so far.
        after: Position,
    },
    /// Requests an agency's records at these positions.
    Records {
        /// The agency.
        agency: AgencyId,
        /// At most [`POSITIONS_PER_REQUEST_MAX`] positions.
        positions: Vec<Position>,
    },
    /// A membership request.
    Membership(membership::Question),
}

/// A response to a [`Request`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Response {
    /// Responds to `Status` if the digests are equal.
    Same,
    /// Responds to `Status` with the digest of each bucket, if the digests differ.
    Buckets(Vec<[u8; 8]>),
    /// Responds to `Summaries`, and to `Status` if there are few agencies.
    Summaries(Vec<Summary>),
    /// Responds to `Heads` with each agency's held head, then a newer claimed head, then the heads
    /// of a fork.
    Heads(Vec<AgencyHead>),
    /// Responds to `Since`.
    Page(Page),
    /// Responds to `Since`, `Map` or `Records` if the catalogue is incomplete, and to any request
    /// that exceeds a budget.
    NotReady,
    /// Responds to `Map`.
    Map {
        /// The head that commits to this set.
        head: Vec<u8>,
        /// Positions of the set, in order.
        positions: Vec<Position>,
        /// Whether more follow, after the last of these.
        more: bool,
    },
    /// Responds to `Records`.
    Records {
        /// The head that commits to these records.
        head: Vec<u8>,
        /// As many of the requested records as the responder has and can fit.
        records: Vec<Vec<u8>>,
    },
    /// A membership response.
    Membership(membership::Answer),
}

/// A summary of an agency's newest known head.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Summary(
    /// The agency.
    pub AgencyId,
    /// The index of the signing key.
    pub u32,
    /// Its epoch.
    pub u32,
    /// Its sequence number.
    pub u64,
    /// The first bytes of its id.
    pub ByteArray<8>,
);

/// An agency's head.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AgencyHead {
    /// The key statements, starting with the inception. Empty if an earlier head in the list has
    /// the same agency.
    pub statements: Vec<Vec<u8>>,
    /// The head.
    pub head: Vec<u8>,
}

/// A page of an agency's changes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Page {
    /// The head at which the sender's catalogue is complete.
    pub head: Vec<u8>,
    /// Records in order of position.
    pub records: Vec<Vec<u8>>,
    /// Whether more follow, after the last of these.
    pub more: bool,
}

impl Gossip {
    /// Decodes a gossip message.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        if bytes.len() > ANNOUNCEMENT_BYTES_MAX {
            let bytes = bytes.len();
            let bytes_max = ANNOUNCEMENT_BYTES_MAX;
            return Err(CodecError::TooLarge { bytes, bytes_max });
        }

        let (kind, fields) = split(bytes)?;
        match kind {
            1 => {
                let (statements, head, records): (Statements, ByteBuf, Records) = read(fields)?;
                Ok(Self::Announcement(Announcement {
                    statements: vectors(statements),
                    head: head.into_vec(),
                    records: vectors(records),
                }))
            }
            2 => {
                let (statements, one, other): (Statements, ByteBuf, ByteBuf) = read(fields)?;
                Ok(Self::Fork(ForkProof {
                    statements: vectors(statements),
                    heads: [one.into_vec(), other.into_vec()],
                }))
            }
            3 => {
                let (acts,): (List<ByteBuf, ACTS_PER_MESSAGE_MAX>,) = read(fields)?;
                Ok(Self::Acts(vectors(acts)))
            }
            4 => read(fields).map(|(card,): (ByteBuf,)| Self::Application(card.into_vec())),
            _ => Err(CodecError::Invalid("gossip of a kind this version does not know")),
        }
    }
}

/// Encodes council acts as a gossip message.
pub fn encode_acts(acts: &[Vec<u8>]) -> Vec<u8> {
    message(3, &(buffers::<ACTS_PER_MESSAGE_MAX>(acts),))
}

/// Encodes an application as a gossip message.
pub fn encode_application(card: &[u8]) -> Vec<u8> {
    message(4, &(ByteBuf::from(card),))
}

impl ForkProof {
    /// Returns the bytes to send.
    pub fn encode(&self) -> Vec<u8> {
        let [one, other] = &self.heads;
        let statements = buffers::<STATEMENTS_MAX>(&self.statements);
        message(2, &(statements, ByteBuf::from(&**one), ByteBuf::from(&**other)))
    }
}

impl Announcement {
    /// Returns the bytes to send.
    pub fn encode(&self) -> Vec<u8> {
        let statements = buffers::<STATEMENTS_MAX>(&self.statements);
        let records = buffers::<RECORDS_PER_PAGE_MAX>(&self.records);
        message(1, &(statements, ByteBuf::from(&*self.head), records))
    }

    /// Decodes an announcement.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        match Gossip::decode(bytes)? {
            Gossip::Announcement(announcement) => Ok(announcement),
            Gossip::Fork(_) | Gossip::Acts(_) | Gossip::Application(_) => {
                Err(CodecError::Invalid("gossip of another kind"))
            }
        }
    }
}

impl Request {
    /// Returns the bytes to send.
    pub fn encode(&self) -> Vec<u8> {
        match self {
            Self::Status { root } => message(1, &(root,)),
            Self::Summaries { buckets } => message(2, &(ByteBuf::from(&**buckets),)),
            Self::Heads { agencies } => message(3, &(agencies,)),
            Self::Since { agency, after } => message(4, &(agency, after.epoch, after.seq)),
            Self::Map { agency, after } => message(5, &(agency, after.epoch, after.seq)),
            Self::Records { agency, positions } => {
                message(6, &(agency, ByteBuf::from(runs::encode(positions))))
            }
            Self::Membership(question) => [vec![7], question.encode()].concat(),
        }
    }

    /// Decodes a request.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let (kind, fields) = split(bytes)?;
        match kind {
            1 => read(fields).map(|(root,)| Self::Status { root }),
            2 => {
                let (buckets,): (ByteBuf,) = read(fields)?;
                at_most(buckets.len(), BUCKETS)?;
                Ok(Self::Summaries { buckets: buckets.into_vec() })
            }
            3 => {
                let (agencies,): (Vec<AgencyId>,) = read(fields)?;
                at_most(agencies.len(), AGENCIES_PER_MESSAGE_MAX)?;
                Ok(Self::Heads { agencies })
            }
            4 => read(fields)
                .map(|(agency, epoch, seq)| Self::Since { agency, after: Position { epoch, seq } }),
            5 => read(fields)
                .map(|(agency, epoch, seq)| Self::Map { agency, after: Position { epoch, seq } }),
            6 => {
                let (agency, positions): (AgencyId, ByteBuf) = read(fields)?;
                let positions = runs::decode(&positions, POSITIONS_PER_REQUEST_MAX)?;
                Ok(Self::Records { agency, positions })
            }
            7 => membership::Question::decode(fields).map(Self::Membership),
            _ => Err(CodecError::Invalid("a request of a kind this version does not know")),
        }
    }
}

impl Response {
    /// Returns the records that the response carries.
    pub(crate) fn records(&self) -> &[Vec<u8>] {
        let (Self::Page(Page { records, .. }) | Self::Records { records, .. }) = self else {
            return &[];
        };
        records
    }

    /// Returns the bytes to send.
    pub fn encode(&self) -> Vec<u8> {
        match self {
            Self::Same => message(1, &()),
            Self::Buckets(buckets) => message(2, &(ByteBuf::from(buckets.as_flattened()),)),
            Self::Summaries(summaries) => message(3, &(summaries,)),
            Self::Heads(heads) => {
                let heads: Vec<_> = heads
                    .iter()
                    .map(|entry| {
                        (buffers::<STATEMENTS_MAX>(&entry.statements), ByteBuf::from(&*entry.head))
                    })
                    .collect();
                message(4, &(heads,))
            }
            Self::Page(page) => {
                let records = buffers::<RECORDS_PER_PAGE_MAX>(&page.records);
                message(5, &(ByteBuf::from(&*page.head), records, page.more))
            }
            Self::NotReady => message(6, &()),
            Self::Map { head, positions, more } => {
                let positions = ByteBuf::from(runs::encode(positions));
                message(7, &(ByteBuf::from(&**head), positions, more))
            }
            Self::Records { head, records } => {
                let records = buffers::<RECORDS_PER_PAGE_MAX>(records);
                message(8, &(ByteBuf::from(&**head), records))
            }
            Self::Membership(answer) => [vec![9], answer.encode()].concat(),
        }
    }

    /// Decodes a response.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let (kind, fields) = split(bytes)?;
        match kind {
            1 => read(fields).map(|()| Self::Same),
            2 => {
                let (buckets,): (ByteBuf,) = read(fields)?;
                match buckets.as_chunks::<8>() {
                    (chunks, []) if chunks.len() == BUCKETS => Ok(Self::Buckets(chunks.to_vec())),
                    _ => Err(CodecError::Invalid("another number of buckets than there are")),
                }
            }
            3 => read(fields).map(|(summaries,)| Self::Summaries(summaries)),
            4 => {
                let (heads,): (List<(Statements, ByteBuf), HEADS_PER_MESSAGE_MAX>,) = read(fields)?;
                let heads = heads.0.into_iter().map(|(statements, head)| AgencyHead {
                    statements: vectors(statements),
                    head: head.into_vec(),
                });
                Ok(Self::Heads(heads.collect()))
            }
            5 => read(fields).map(|(head, records, more): (ByteBuf, Records, bool)| {
                Self::Page(Page { head: head.into_vec(), records: vectors(records), more })
            }),
            6 => read(fields).map(|()| Self::NotReady),
            7 => {
                let (head, positions, more): (ByteBuf, ByteBuf, bool) = read(fields)?;
                let positions = runs::decode(&positions, POSITIONS_PER_MAP_MAX)?;
                Ok(Self::Map { head: head.into_vec(), positions, more })
            }
            8 => read(fields).map(|(head, records): (ByteBuf, Records)| Self::Records {
                head: head.into_vec(),
                records: vectors(records),
            }),
            9 => membership::Answer::decode(fields).map(Self::Membership),
            _ => Err(CodecError::Invalid("an answer of a kind this version does not know")),
        }
    }
}

pub(crate) fn message<T: Serialize>(kind: u8, fields: &T) -> Vec<u8> {
    let mut bytes = vec![kind];
    bytes.extend(codec::encode(fields));
    bytes
}

pub(crate) fn split(bytes: &[u8]) -> Result<(u8, &[u8]), CodecError> {
    let (&kind, fields) = bytes.split_first().ok_or(CodecError::Malformed { offset: 0 })?;
    Ok((kind, fields))
}

fn read<T: Serialize + serde::de::DeserializeOwned>(fields: &[u8]) -> Result<T, CodecError> {
    codec::decode(fields, MESSAGE_BYTES_MAX)
}

fn at_most(count: usize, count_max: usize) -> Result<(), CodecError> {
    if count > count_max {
        return Err(CodecError::Invalid("a list longer than its limit"));
    }
    Ok(())
}

/// A list whose decoding stops at `MAX` items. An empty byte string takes one byte on the wire but
/// 24 in memory.
#[derive(Serialize)]
#[serde(transparent)]
struct List<T, const MAX: usize>(Vec<T>);

impl<'de, T: Deserialize<'de>, const MAX: usize> Deserialize<'de> for List<T, MAX> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_seq(Bounded(PhantomData))
    }
}

struct Bounded<T, const MAX: usize>(PhantomData<T>);

impl<'de, T: Deserialize<'de>, const MAX: usize> Visitor<'de> for Bounded<T, MAX> {
    type Value = List<T, MAX>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "a list of at most {MAX}")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Self::Value, A::Error> {
        let mut items = Vec::new();
        while let Some(item) = list.next_element()? {
            if items.len() >= MAX {
                return Err(A::Error::invalid_length(items.len() + 1, &self));
            }
            items.push(item);
        }
        Ok(List(items))
    }
}

type Records = List<ByteBuf, RECORDS_PER_PAGE_MAX>;
type Statements = List<ByteBuf, STATEMENTS_MAX>;

fn buffers<const MAX: usize>(list: &[Vec<u8>]) -> List<ByteBuf, MAX> {
    List(list.iter().cloned().map(ByteBuf::from).collect())
}

fn vectors<const MAX: usize>(list: List<ByteBuf, MAX>) -> Vec<Vec<u8>> {
    list.0.into_iter().map(ByteBuf::into_vec).collect()
}
