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

/// The first byte of a gossip message.
mod gossip_kind {
    pub(super) const ANNOUNCEMENT: u8 = 1;
    pub(super) const FORK: u8 = 2;
    pub(super) const ACTS: u8 = 3;
    pub(super) const APPLICATION: u8 = 4;
}

/// The first byte of a request.
mod request_kind {
    pub(super) const STATUS: u8 = 1;
    pub(super) const SUMMARIES: u8 = 2;
    pub(super) const HEADS: u8 = 3;
    pub(super) const SINCE: u8 = 4;
    pub(super) const MAP: u8 = 5;
    pub(super) const RECORDS: u8 = 6;
    pub(super) const MEMBERSHIP: u8 = 7;
}

/// The first byte of a response.
mod response_kind {
    pub(super) const SAME: u8 = 1;
    pub(super) const BUCKETS: u8 = 2;
    pub(super) const SUMMARIES: u8 = 3;
    pub(super) const HEADS: u8 = 4;
    pub(super) const PAGE: u8 = 5;
    pub(super) const NOT_READY: u8 = 6;
    pub(super) const MAP: u8 = 7;
    pub(super) const RECORDS: u8 = 8;
    pub(super) const MEMBERSHIP: u8 = 9;
}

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
            return Err(CodecError::TooLarge {
                bytes: bytes.len(),
                bytes_max: ANNOUNCEMENT_BYTES_MAX,
            });
        }

        let (kind, fields) = split(bytes)?;
        match kind {
            gossip_kind::ANNOUNCEMENT => {
                let (statements, head, records): (Statements, ByteBuf, Records) =
                    decode_fields(fields)?;
                Ok(Self::Announcement(Announcement {
                    statements: from_wire_list(statements),
                    head: head.into_vec(),
                    records: from_wire_list(records),
                }))
            }
            gossip_kind::FORK => {
                let (statements, one, other): (Statements, ByteBuf, ByteBuf) =
                    decode_fields(fields)?;
                Ok(Self::Fork(ForkProof {
                    statements: from_wire_list(statements),
                    heads: [one.into_vec(), other.into_vec()],
                }))
            }
            gossip_kind::ACTS => {
                let (acts,): (List<ByteBuf, ACTS_PER_MESSAGE_MAX>,) = decode_fields(fields)?;
                Ok(Self::Acts(from_wire_list(acts)))
            }
            gossip_kind::APPLICATION => {
                decode_fields(fields).map(|(card,): (ByteBuf,)| Self::Application(card.into_vec()))
            }
            _ => Err(CodecError::Invalid("gossip of a kind this version does not know")),
        }
    }
}

/// Encodes council acts as a gossip message.
pub fn encode_acts(acts: &[Vec<u8>]) -> Vec<u8> {
    message(gossip_kind::ACTS, &(to_wire_list::<ACTS_PER_MESSAGE_MAX>(acts),))
}

/// Encodes an application as a gossip message.
pub fn encode_application(card: &[u8]) -> Vec<u8> {
    message(gossip_kind::APPLICATION, &(ByteBuf::from(card),))
}

impl ForkProof {
    /// Returns the bytes to send.
    pub fn encode(&self) -> Vec<u8> {
        let [one, other] = &self.heads;
        let statements = to_wire_list::<STATEMENTS_MAX>(&self.statements);
        message(gossip_kind::FORK, &(statements, ByteBuf::from(&**one), ByteBuf::from(&**other)))
    }
}

impl Announcement {
    /// Returns the bytes to send.
    pub fn encode(&self) -> Vec<u8> {
        let statements = to_wire_list::<STATEMENTS_MAX>(&self.statements);
        let records = to_wire_list::<RECORDS_PER_PAGE_MAX>(&self.records);
        message(gossip_kind::ANNOUNCEMENT, &(statements, ByteBuf::from(&*self.head), records))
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
            Self::Status { root } => message(request_kind::STATUS, &(root,)),
            Self::Summaries { buckets } => {
                message(request_kind::SUMMARIES, &(ByteBuf::from(&**buckets),))
            }
            Self::Heads { agencies } => message(request_kind::HEADS, &(agencies,)),
            Self::Since { agency, after } => {
                message(request_kind::SINCE, &(agency, after.epoch, after.seq))
            }
            Self::Map { agency, after } => {
                message(request_kind::MAP, &(agency, after.epoch, after.seq))
            }
            Self::Records { agency, positions } => {
                message(request_kind::RECORDS, &(agency, ByteBuf::from(runs::encode(positions))))
            }
            Self::Membership(question) => {
                [vec![request_kind::MEMBERSHIP], question.encode()].concat()
            }
        }
    }

    /// Decodes a request.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let (kind, fields) = split(bytes)?;
        match kind {
            request_kind::STATUS => decode_fields(fields).map(|(root,)| Self::Status { root }),
            request_kind::SUMMARIES => {
                let (buckets,): (ByteBuf,) = decode_fields(fields)?;
                check_count(buckets.len(), BUCKETS)?;
                Ok(Self::Summaries { buckets: buckets.into_vec() })
            }
            request_kind::HEADS => {
                let (agencies,): (Vec<AgencyId>,) = decode_fields(fields)?;
                check_count(agencies.len(), AGENCIES_PER_MESSAGE_MAX)?;
                Ok(Self::Heads { agencies })
            }
            request_kind::SINCE => decode_fields(fields)
                .map(|(agency, epoch, seq)| Self::Since { agency, after: Position { epoch, seq } }),
            request_kind::MAP => decode_fields(fields)
                .map(|(agency, epoch, seq)| Self::Map { agency, after: Position { epoch, seq } }),
            request_kind::RECORDS => {
                let (agency, positions): (AgencyId, ByteBuf) = decode_fields(fields)?;
                let positions = runs::decode(&positions, POSITIONS_PER_REQUEST_MAX)?;
                Ok(Self::Records { agency, positions })
            }
            request_kind::MEMBERSHIP => membership::Question::decode(fields).map(Self::Membership),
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
            Self::Same => message(response_kind::SAME, &()),
            Self::Buckets(buckets) => {
                message(response_kind::BUCKETS, &(ByteBuf::from(buckets.as_flattened()),))
            }
            Self::Summaries(summaries) => message(response_kind::SUMMARIES, &(summaries,)),
            Self::Heads(heads) => {
                let heads: Vec<_> = heads
                    .iter()
                    .map(|entry| {
                        (
                            to_wire_list::<STATEMENTS_MAX>(&entry.statements),
                            ByteBuf::from(&*entry.head),
                        )
                    })
                    .collect();
                message(response_kind::HEADS, &(heads,))
            }
            Self::Page(page) => {
                let records = to_wire_list::<RECORDS_PER_PAGE_MAX>(&page.records);
                message(response_kind::PAGE, &(ByteBuf::from(&*page.head), records, page.more))
            }
            Self::NotReady => message(response_kind::NOT_READY, &()),
            Self::Map { head, positions, more } => {
                let positions = ByteBuf::from(runs::encode(positions));
                message(response_kind::MAP, &(ByteBuf::from(&**head), positions, more))
            }
            Self::Records { head, records } => {
                let records = to_wire_list::<RECORDS_PER_PAGE_MAX>(records);
                message(response_kind::RECORDS, &(ByteBuf::from(&**head), records))
            }
            Self::Membership(answer) => [vec![response_kind::MEMBERSHIP], answer.encode()].concat(),
        }
    }

    /// Decodes a response.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let (kind, fields) = split(bytes)?;
        match kind {
            response_kind::SAME => decode_fields(fields).map(|()| Self::Same),
            response_kind::BUCKETS => {
                let (buckets,): (ByteBuf,) = decode_fields(fields)?;
                match buckets.as_chunks::<8>() {
                    (chunks, []) if chunks.len() == BUCKETS => Ok(Self::Buckets(chunks.to_vec())),
                    _ => Err(CodecError::Invalid("another number of buckets than there are")),
                }
            }
            response_kind::SUMMARIES => {
                decode_fields(fields).map(|(summaries,)| Self::Summaries(summaries))
            }
            response_kind::HEADS => {
                let (heads,): (List<(Statements, ByteBuf), HEADS_PER_MESSAGE_MAX>,) =
                    decode_fields(fields)?;
                let heads = heads.0.into_iter().map(|(statements, head)| AgencyHead {
                    statements: from_wire_list(statements),
                    head: head.into_vec(),
                });
                Ok(Self::Heads(heads.collect()))
            }
            response_kind::PAGE => {
                decode_fields(fields).map(|(head, records, more): (ByteBuf, Records, bool)| {
                    Self::Page(Page {
                        head: head.into_vec(),
                        records: from_wire_list(records),
                        more,
                    })
                })
            }
            response_kind::NOT_READY => decode_fields(fields).map(|()| Self::NotReady),
            response_kind::MAP => {
                let (head, positions, more): (ByteBuf, ByteBuf, bool) = decode_fields(fields)?;
                let positions = runs::decode(&positions, POSITIONS_PER_MAP_MAX)?;
                Ok(Self::Map { head: head.into_vec(), positions, more })
            }
            response_kind::RECORDS => {
                decode_fields(fields).map(|(head, records): (ByteBuf, Records)| Self::Records {
                    head: head.into_vec(),
                    records: from_wire_list(records),
                })
            }
            response_kind::MEMBERSHIP => membership::Answer::decode(fields).map(Self::Membership),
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

fn decode_fields<T: Serialize + serde::de::DeserializeOwned>(
    fields: &[u8],
) -> Result<T, CodecError> {
    codec::decode(fields, MESSAGE_BYTES_MAX)
}

fn check_count(count: usize, count_max: usize) -> Result<(), CodecError> {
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

fn to_wire_list<const MAX: usize>(list: &[Vec<u8>]) -> List<ByteBuf, MAX> {
    List(list.iter().cloned().map(ByteBuf::from).collect())
}

fn from_wire_list<const MAX: usize>(list: List<ByteBuf, MAX>) -> Vec<Vec<u8>> {
    list.0.into_iter().map(ByteBuf::into_vec).collect()
}
