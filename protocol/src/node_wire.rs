//! The peer discovery protocol. Nodes compare one digest of all node records, then the digests of
//! buckets, and then fetch the newer records.
//!
//! Nodes only pull and never push. All incoming records were requested, so the receiver controls
//! how much untrusted data it reads. A message is one type byte followed by the CBOR of its fields.
//!
//! Invariant: as in [`wire`](crate::wire), decoding is subject to limits and verifies no
//! signatures. Two nodes with the same records exchange only two digests.

use core::cmp::Ordering;

use serde::{Deserialize, Serialize};
use serde_bytes::{ByteArray, ByteBuf};

use crate::codec::{self, CodecError};
use crate::id::{Digest, NodeId, NodeRecordId, first_eight, hash};
use crate::limits::{
    NODE_MESSAGE_BYTES_MAX, NODE_RECORDS_PER_MESSAGE_MAX, NODES_MAX, NODES_REQUEST_BYTES_MAX,
};
use crate::node_record::NodeRecord;
use crate::time::Timestamp;
use crate::wire::{message, split};

/// The first byte of a request.
mod request_kind {
    pub(super) const COMPARE: u8 = 1;
    pub(super) const NEWER: u8 = 2;
}

/// The first byte of a response.
mod response_kind {
    pub(super) const SAME: u8 = 1;
    pub(super) const BUCKETS: u8 = 2;
    pub(super) const RECORDS: u8 = 3;
}

/// The name and version of the protocol, followed on the network by the
/// federation id.
pub const PROTOCOL: &str = "/dela/peers/2";

/// The number of buckets that nodes are divided into when roots differ.
pub const BUCKETS: usize = 256;

/// A request for node records.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NodesRequest {
    /// Compares the digest of all node records that the requester would send to this peer.
    Compare {
        /// The requester's root.
        root: Digest,
    },
    /// Requests the records in these buckets that are newer than the requester's.
    Newer {
        /// The buckets, each given as the first byte of its node ids.
        buckets: Vec<u8>,
        /// The requester's records in those buckets, at most [`NODES_MAX`].
        known: Vec<Known>,
    },
}

/// A response to a [`NodesRequest`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NodesResponse {
    /// Responds to `Compare` if the roots are equal.
    Same,
    /// Responds to `Compare` with the digest of each bucket, if the roots differ.
    Buckets(Vec<[u8; 8]>),
    /// Responds to `Newer`.
    Records {
        /// Signed node records.
        records: Vec<Vec<u8>>,
        /// Whether there are more records than fit in this response.
        more: bool,
    },
}

/// A summary of a node record: a prefix of the node's id, the signing time, and a prefix of the
/// record's id.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Known(pub ByteArray<8>, pub Timestamp, pub ByteArray<8>);

impl Known {
    /// Summarises a record.
    pub fn of(record: &NodeRecord) -> Self {
        let id = first_eight(record.id().as_bytes());
        Self(name(&record.node()), record.issued_at(), ByteArray::new(id))
    }

    /// Returns whether `record`, which must be of the same node, is newer than this one.
    pub fn is_older_than(&self, record: &NodeRecord) -> bool {
        let other = Self::of(record);
        (self.1, self.2.as_slice()).cmp(&(other.1, other.2.as_slice())) == Ordering::Less
    }
}

/// Returns the prefix that identifies a node in a [`Known`].
pub fn name(node: &NodeId) -> ByteArray<8> {
    ByteArray::new(first_eight(node.as_bytes()))
}

/// Returns the bucket that a node is in.
pub fn bucket(node: &NodeId) -> u8 {
    let [first, ..] = node.as_bytes();
    *first
}

/// Returns the digest of each bucket, or zeros for an empty one. `records` must be ordered by node
/// id.
pub fn bucket_digests<'a>(
    records: impl Iterator<Item = (&'a NodeId, &'a NodeRecordId)>,
) -> Vec<[u8; 8]> {
    let mut hash_inputs: Vec<Vec<&[u8]>> = vec![Vec::new(); BUCKETS];
    for (node, id) in records {
        if let Some(hash_inputs) = hash_inputs.get_mut(usize::from(bucket(node))) {
            hash_inputs.extend([node.as_bytes().as_slice(), id.as_bytes()]);
        }
    }
    let bucket_digest = |hash_inputs: Vec<&[u8]>| {
        if hash_inputs.is_empty() {
            return [0; 8];
        }
        first_eight(&hash("dela 1 node bucket", &hash_inputs))
    };
    hash_inputs.into_iter().map(bucket_digest).collect()
}

/// Returns the digest of all node records, from the digests of their buckets.
pub fn root(buckets: &[[u8; 8]]) -> Digest {
    Digest::from_bytes(hash("dela 1 node root", &[buckets.as_flattened()]))
}

impl NodesRequest {
    /// Returns the bytes to send.
    pub fn encode(&self) -> Vec<u8> {
        match self {
            Self::Compare { root } => message(request_kind::COMPARE, &(root,)),
            Self::Newer { buckets, known } => {
                message(request_kind::NEWER, &(ByteBuf::from(&**buckets), known))
            }
        }
    }

    /// Decodes a request.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let (kind, fields) = split(bytes)?;
        match kind {
            request_kind::COMPARE => {
                codec::decode(fields, NODES_REQUEST_BYTES_MAX).map(|(root,)| Self::Compare { root })
            }
            request_kind::NEWER => {
                let (buckets, known): (ByteBuf, Vec<Known>) =
                    codec::decode(fields, NODES_REQUEST_BYTES_MAX)?;
                check_count(buckets.len(), BUCKETS)?;
                check_count(known.len(), NODES_MAX)?;
                Ok(Self::Newer { buckets: buckets.into_vec(), known })
            }
            _ => Err(CodecError::Invalid("unknown request type")),
        }
    }
}

impl NodesResponse {
    /// Returns the bytes to send.
    pub fn encode(&self) -> Vec<u8> {
        match self {
            Self::Same => message(response_kind::SAME, &()),
            Self::Buckets(buckets) => {
                message(response_kind::BUCKETS, &(ByteBuf::from(buckets.as_flattened()),))
            }
            Self::Records { records, more } => {
                let records: Vec<_> = records.iter().cloned().map(ByteBuf::from).collect();
                message(response_kind::RECORDS, &(records, more))
            }
        }
    }

    /// Decodes a response.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let (kind, fields) = split(bytes)?;
        match kind {
            response_kind::SAME => {
                codec::decode(fields, NODE_MESSAGE_BYTES_MAX).map(|()| Self::Same)
            }
            response_kind::BUCKETS => {
                let (buckets,): (ByteBuf,) = codec::decode(fields, NODE_MESSAGE_BYTES_MAX)?;
                match buckets.as_chunks::<8>() {
                    (chunks, []) if chunks.len() == BUCKETS => Ok(Self::Buckets(chunks.to_vec())),
                    _ => Err(CodecError::Invalid("wrong number of buckets")),
                }
            }
            response_kind::RECORDS => {
                let (records, more): (Vec<ByteBuf>, bool) =
                    codec::decode(fields, NODE_MESSAGE_BYTES_MAX)?;
                check_count(records.len(), NODE_RECORDS_PER_MESSAGE_MAX)?;
                let records = records.into_iter().map(ByteBuf::into_vec).collect();
                Ok(Self::Records { records, more })
            }
            _ => Err(CodecError::Invalid("unknown response type")),
        }
    }
}

fn check_count(count: usize, count_max: usize) -> Result<(), CodecError> {
    if count > count_max {
        return Err(CodecError::Invalid("a list exceeds its length limit"));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_other_record_changes_the_root_and_one_bucket() {
        // A node's bucket is the first byte of its id.
        let nodes: Vec<NodeId> = (0..200).map(|byte| NodeId::from_bytes([byte; 32])).collect();
        let mut records: Vec<NodeRecordId> =
            (0..200).map(|byte| NodeRecordId::of(&[byte])).collect();
        let before = bucket_digests(nodes.iter().zip(&records));

        records[9] = NodeRecordId::of(&[250]);
        let after = bucket_digests(nodes.iter().zip(&records));

        assert_ne!(root(&before), root(&after));
        let changed: Vec<usize> =
            (0..BUCKETS).filter(|&bucket| before[bucket] != after[bucket]).collect();
        assert_eq!(changed, [9]);
        assert_eq!(after[200], [0; 8], "an empty bucket is all zeros");
    }

    #[test]
    fn a_request_with_too_many_known_nodes_is_refused() {
        let known = Known(ByteArray::new([1; 8]), Timestamp::default(), ByteArray::new([2; 8]));
        let request = |count| NodesRequest::Newer { buckets: vec![1], known: vec![known; count] };

        assert!(NodesRequest::decode(&request(NODES_MAX).encode()).is_ok());
        assert!(NodesRequest::decode(&request(NODES_MAX + 1).encode()).is_err());
    }

    #[test]
    fn a_response_with_too_many_records_is_refused() {
        let response = |count| NodesResponse::Records { records: vec![vec![0]; count], more: true };

        assert!(NodesResponse::decode(&response(NODE_RECORDS_PER_MESSAGE_MAX).encode()).is_ok());
        assert!(
            NodesResponse::decode(&response(NODE_RECORDS_PER_MESSAGE_MAX + 1).encode()).is_err()
        );
    }
}
