//! Node records for peer discovery: a node's description of itself, signed with its transport key
//! so that any peer can forward it and none can alter it.
//!
//! Invariant: all nodes keep the same record for a given node: the newest or, if two have the same
//! timestamp, the one with the greater id. A record only describes the node that signed it. It
//! expires, so an address that is no longer confirmed is not forwarded forever.

use core::time::Duration;

use serde::{Deserialize, Serialize};

use crate::codec::{self, CodecError};
use crate::cose::{self, Domain};
use crate::id::{AgencyId, FederationId, NodeId, NodeRecordId};
use crate::key::{KeyError, PublicKey, SecretKey};
use crate::limits::{
    CLOCK_SKEW_MAX, NODE_ADDRESS_BYTES_MAX, NODE_ADDRESSES_MAX, NODE_RECORD_BYTES_MAX,
    NODE_RECORD_LIFETIME_MAX,
};
use crate::time::Timestamp;

/// Why a node record was rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NodeRecordError {
    /// The bytes cannot be decoded as a node record.
    #[error("cannot read the node record: {0}")]
    Codec(#[from] CodecError),
    /// The record is not signed by its node for this federation.
    #[error("invalid node record: {0}")]
    Signature(#[from] KeyError),
    /// The record has expired.
    #[error("the node record expired at {0}")]
    Expired(Timestamp),
    /// The record is dated further in the future than clock skew explains.
    #[error("the node record is dated in the future, at {0}")]
    Future(Timestamp),
}

/// The content of a node record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeStatement {
    /// The agency that it publishes for. This is the node's claim, which the agency has not signed.
    pub agency: Option<AgencyId>,
    /// Its dialable multiaddresses, without `/p2p/`. Empty if it can only dial out.
    pub addresses: Vec<String>,
    /// The signing time, according to the node.
    pub issued_at: Timestamp,
    /// When the record expires.
    pub expires_at: Timestamp,
}

/// A well-formed signed node record. [`NodeRecord::verify`] checks its signature.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeRecord {
    bytes: Vec<u8>,
    id: NodeRecordId,
    signature: [u8; 64],
    payload: Payload,
}

/// The wire format: version, node, agency, addresses, times.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Payload(u8, NodeId, Option<AgencyId>, Vec<String>, Timestamp, Timestamp);

const VERSION: u8 = 1;

impl Payload {
    /// Returns the reason why a record with this content is invalid, if there is one.
    fn check(&self) -> Result<(), &'static str> {
        let Self(version, _node, _agency, addresses, issued_at, expires_at) = self;
        if *version != VERSION {
            return Err("unsupported node record version");
        }
        if addresses.len() > NODE_ADDRESSES_MAX {
            return Err("too many addresses");
        }
        if addresses.iter().any(|address| address.len() > NODE_ADDRESS_BYTES_MAX) {
            return Err("an address is too long");
        }
        if expires_at <= issued_at || expires_at.since(*issued_at) > NODE_RECORD_LIFETIME_MAX {
            return Err("the expiry time is before the issue time or too far after it");
        }
        Ok(())
    }
}

impl NodeRecord {
    /// Signs a record for the node that has this key.
    ///
    /// # Errors
    ///
    /// Fails if the record would be invalid, because its addresses are too many or too long, or its
    /// lifetime is out of range.
    pub fn sign(
        key: &SecretKey,
        federation: &FederationId,
        statement: &NodeStatement,
    ) -> Result<Self, NodeRecordError> {
        let payload = Payload(
            VERSION,
            NodeId::from_bytes(*key.public().as_bytes()),
            statement.agency,
            statement.addresses.clone(),
            statement.issued_at,
            statement.expires_at,
        );
        Self::decode(cose::sign(key, Domain::NodeRecord, federation, &codec::encode(&payload)))
    }

    /// Decodes a node record without verifying its signature.
    pub fn decode(bytes: Vec<u8>) -> Result<Self, NodeRecordError> {
        let opened = cose::open(&bytes, NODE_RECORD_BYTES_MAX)?;
        let payload: Payload = codec::decode(&opened.payload, NODE_RECORD_BYTES_MAX)?;
        payload.check().map_err(CodecError::Invalid)?;

        let id = NodeRecordId::of(&bytes);
        Ok(Self { bytes, id, signature: opened.signature, payload })
    }

    /// Checks that its node signed this record in `federation`.
    pub fn verify(&self, federation: &FederationId) -> Result<(), NodeRecordError> {
        let key = PublicKey::from_bytes(self.node().as_bytes())?;
        let payload = codec::encode(&self.payload);
        cose::verify(&key, Domain::NodeRecord, federation, &payload, &self.signature)?;
        Ok(())
    }

    /// Checks that the record is valid at `now`. A failure is not held against the sender, whose
    /// clock may differ from ours.
    pub fn check_time(&self, now: Timestamp) -> Result<(), NodeRecordError> {
        if self.expires_at() <= now {
            return Err(NodeRecordError::Expired(self.expires_at()));
        }
        if self.issued_at() > now.after(CLOCK_SKEW_MAX) {
            return Err(NodeRecordError::Future(self.issued_at()));
        }
        Ok(())
    }

    /// Returns the exact signed bytes: a `COSE_Sign1`.
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Returns the record's id, the hash of its bytes.
    pub fn id(&self) -> NodeRecordId {
        self.id
    }

    /// Returns the node that the record describes.
    pub fn node(&self) -> NodeId {
        self.payload.1
    }

    /// Returns the agency that the node claims to publish for.
    pub fn agency(&self) -> Option<AgencyId> {
        self.payload.2
    }

    /// Returns the node's dialable addresses.
    pub fn addresses(&self) -> &[String] {
        &self.payload.3
    }

    /// Returns the signing time, according to the node.
    pub fn issued_at(&self) -> Timestamp {
        self.payload.4
    }

    /// Returns when the record expires.
    pub fn expires_at(&self) -> Timestamp {
        self.payload.5
    }

    /// Returns the sort key among one node's records. The newest wins.
    pub fn rank(&self) -> (Timestamp, NodeRecordId) {
        (self.issued_at(), self.id)
    }

    /// Returns how long the record is valid, from its signing time.
    pub fn lifetime(&self) -> Duration {
        self.expires_at().since(self.issued_at())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Timestamp = Timestamp::from_millis(1_790_000_000_000);

    fn federation() -> FederationId {
        FederationId::open("test")
    }

    fn valid_statement() -> NodeStatement {
        NodeStatement {
            agency: Some(AgencyId::from_bytes([7; 32])),
            addresses: vec!["/dns/node.example.se/tcp/4801".to_owned()],
            issued_at: NOW,
            expires_at: NOW.after(NODE_RECORD_LIFETIME_MAX),
        }
    }

    fn sign(statement: &NodeStatement) -> Result<NodeRecord, NodeRecordError> {
        NodeRecord::sign(&SecretKey::from_bytes(&[5; 32]), &federation(), statement)
    }

    #[test]
    fn a_record_keeps_its_content() {
        let statement = valid_statement();

        let record = sign(&statement).unwrap();

        assert_eq!(record.agency(), statement.agency);
        assert_eq!(record.addresses(), statement.addresses);
        assert_eq!(record.lifetime(), statement.expires_at.since(statement.issued_at));
    }

    #[test]
    fn a_record_is_valid_only_in_its_federation() {
        let record = sign(&valid_statement()).unwrap();

        assert_eq!(record.verify(&federation()), Ok(()));
        let elsewhere = record.verify(&FederationId::open("other"));
        assert_eq!(elsewhere, Err(NodeRecordError::Signature(KeyError::BadSignature)));
    }

    /// Returns a record with the first occurrence of `old` overwritten, and its signature unchanged.
    fn overwrite_bytes(record: &NodeRecord, old: &[u8], new: &[u8]) -> NodeRecord {
        let mut bytes = record.bytes().to_vec();
        let offset = bytes.windows(old.len()).position(|window| window == old).unwrap();
        bytes[offset..offset + old.len()].copy_from_slice(new);
        NodeRecord::decode(bytes).unwrap()
    }

    #[test]
    fn a_record_with_a_changed_address_fails_verification() {
        let addresses = vec!["/dns/node.example.se/tcp/4801".to_owned()];
        let record = sign(&NodeStatement { addresses, ..valid_statement() }).unwrap();

        let changed = overwrite_bytes(&record, b"node", b"mode");

        assert_eq!(changed.addresses(), ["/dns/mode.example.se/tcp/4801"]);
        assert!(changed.verify(&federation()).is_err());
    }

    #[test]
    fn a_record_cannot_be_attributed_to_another_node() {
        let record = sign(&valid_statement()).unwrap();
        let other_node = SecretKey::from_bytes(&[6; 32]).public();

        let changed = overwrite_bytes(&record, record.node().as_bytes(), other_node.as_bytes());

        assert!(changed.verify(&federation()).is_err());
    }

    #[test]
    fn addresses_beyond_the_limits_are_rejected() {
        let longest = "x".repeat(NODE_ADDRESS_BYTES_MAX);
        for (addresses, reason) in [
            (vec!["/x".to_owned(); NODE_ADDRESSES_MAX + 1], "too many addresses"),
            (vec!["x".repeat(NODE_ADDRESS_BYTES_MAX + 1)], "address is too long"),
            // Each is within its limit, but the record has too many bytes.
            (vec![longest; NODE_ADDRESSES_MAX], "at most 1024 are allowed"),
        ] {
            let error = sign(&NodeStatement { addresses, ..valid_statement() }).unwrap_err();
            assert!(error.to_string().contains(reason), "{error}");
        }
    }

    #[test]
    fn a_lifetime_of_zero_or_beyond_the_limit_is_rejected() {
        let too_long = NODE_RECORD_LIFETIME_MAX + Duration::from_millis(1);
        for (lifetime, reason) in
            [(Duration::ZERO, "before the issue"), (too_long, "too far after")]
        {
            let expires_at = NOW.after(lifetime);
            let statement = NodeStatement { issued_at: NOW, expires_at, ..valid_statement() };

            let error = sign(&statement).unwrap_err();

            assert!(error.to_string().contains(reason), "{error}");
        }
    }

    #[test]
    fn a_record_is_valid_from_a_day_before_signing_until_it_expires() {
        let record = sign(&NodeStatement { issued_at: NOW, ..valid_statement() }).unwrap();
        let day_before = Timestamp::from_millis(NOW.as_millis() - 24 * 60 * 60 * 1_000);
        let just_too_early = Timestamp::from_millis(day_before.as_millis() - 1);
        let expiry = record.expires_at();

        assert_eq!(record.check_time(just_too_early), Err(NodeRecordError::Future(NOW)));
        assert_eq!(record.check_time(day_before), Ok(()));
        assert_eq!(record.check_time(expiry), Err(NodeRecordError::Expired(expiry)));
    }
}
