//! Heads: an agency's signed commitment to its entire live set.
//!
//! Invariant: a head is enough to determine whether a copy of the agency's catalogue is complete
//! and current. The digest commits to every live record, the position orders heads, `previous`
//! chains them, and `heartbeat_by` is the deadline for the next one.

use serde::{Deserialize, Serialize};

use crate::agency::{Agency, Signer};
use crate::codec::{self, CodecError};
use crate::cose::{self, Domain};
use crate::id::{AgencyId, Digest, FederationId, HeadId};
use crate::key::KeyError;
use crate::limits::{HEAD_BYTES_MAX, RECORDS_PER_AGENCY_MAX};
use crate::record::Position;
use crate::time::Timestamp;

/// Why a head was rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum HeadError {
    /// The bytes cannot be decoded as a head.
    #[error("a head that cannot be read: {0}")]
    Codec(#[from] CodecError),
    /// The head belongs to another agency than the expected one.
    #[error("a head of another agency")]
    OtherAgency,
    /// The head is signed by a key that the agency has not announced.
    #[error("signed by key {0}, which the agency has not announced")]
    UnknownKey(u32),
    /// The head is not signed by its agency for this federation.
    #[error("a head that cannot be verified: {0}")]
    Signature(#[from] KeyError),
}

/// The content of a head.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Commitment {
    /// The head's own position, which is after all its records. Every head takes a position, even
    /// one that changes nothing.
    pub position: Position,
    /// Withdrawals up to this sequence number are no longer in the set.
    pub floor: u64,
    /// The number of live records, excluding withdrawals.
    pub live_count: u64,
    /// The number of withdrawals in the set.
    pub withdrawal_count: u64,
    /// The bytes of all records in the set, withdrawals included.
    pub bytes: u64,
    /// The digest of the set: live records and withdrawals.
    pub digest: Digest,
    /// The previous head, or [`HeadId::NONE`] for the first.
    pub previous: HeadId,
    /// The signing time, according to the agency.
    pub issued_at: Timestamp,
    /// The deadline for the agency's next head.
    pub heartbeat_by: Timestamp,
}

/// A well-formed signed head. [`Head::verify`] checks its signature.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Head {
    bytes: Vec<u8>,
    id: HeadId,
    signature: [u8; 64],
    payload: Payload,
}

/// The sort key of one agency's heads. A later key wins, which disarms the thief of an earlier one.
/// The position comes next. The id breaks ties, so that all replicas choose the same head of a
/// fork.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Rank {
    /// The index of the key that signed the head.
    pub key_index: u32,
    /// The head's position.
    pub position: Position,
    /// The head's id.
    pub id: HeadId,
}

/// The wire format: version, agency, key index, epoch, sequence number, floor, live count,
/// withdrawal count, bytes, digest, previous head, times.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Payload(
    u8,
    AgencyId,
    u32,
    u32,
    u64,
    u64,
    u64,
    u64,
    u64,
    Digest,
    HeadId,
    Timestamp,
    Timestamp,
);

const VERSION: u8 = 1;

impl Head {
    /// Signs a head.
    pub fn sign(signer: &Signer, federation: &FederationId, commitment: &Commitment) -> Self {
        let payload = Payload(
            VERSION,
            signer.agency,
            signer.key_index,
            commitment.position.epoch,
            commitment.position.seq,
            commitment.floor,
            commitment.live_count,
            commitment.withdrawal_count,
            commitment.bytes,
            commitment.digest,
            commitment.previous,
            commitment.issued_at,
            commitment.heartbeat_by,
        );
        let bytes = cose::sign(&signer.key, Domain::Head, federation, &codec::encode(&payload));
        Self::read(bytes).expect("an object that we just encoded is well-formed")
    }

    /// Decodes a head without verifying its signature.
    pub fn decode(bytes: Vec<u8>) -> Result<Self, HeadError> {
        let head = Self::read(bytes)?;
        if !head.position().is_within_key(head.key_index()) {
            return Err(CodecError::Invalid("a head beyond the positions of its key").into());
        }
        Ok(head)
    }

    /// Decodes a head without checking that its position is in its key's range.
    fn read(bytes: Vec<u8>) -> Result<Self, HeadError> {
        let opened = cose::open(&bytes, HEAD_BYTES_MAX)?;
        let payload: Payload = codec::decode(&opened.payload, HEAD_BYTES_MAX)?;
        let Payload(
            version,
            _agency,
            _key_index,
            _epoch,
            _seq,
            _floor,
            live_count,
            withdrawal_count,
            ..,
        ) = payload;
        if version != VERSION {
            return Err(CodecError::Invalid("a head of another version").into());
        }
        if live_count.saturating_add(withdrawal_count) > RECORDS_PER_AGENCY_MAX {
            return Err(CodecError::Invalid("more records than an agency may have").into());
        }
        let id = HeadId::of(&bytes);
        Ok(Self { bytes, id, signature: opened.signature, payload })
    }

    /// Checks that `agency` signed this head in `federation`.
    pub fn verify(&self, agency: &Agency, federation: &FederationId) -> Result<(), HeadError> {
        if self.agency() != agency.id() {
            return Err(HeadError::OtherAgency);
        }
        let key =
            agency.key(self.key_index()).ok_or_else(|| HeadError::UnknownKey(self.key_index()))?;
        let payload = codec::encode(&self.payload);
        cose::verify(key, Domain::Head, federation, &payload, &self.signature)?;
        Ok(())
    }

    /// Returns the exact signed bytes: a `COSE_Sign1`.
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Returns the head's id, the hash of its bytes.
    pub fn id(&self) -> HeadId {
        self.id
    }

    /// Returns the head's agency.
    pub fn agency(&self) -> AgencyId {
        self.payload.1
    }

    /// Returns the index of the key that signed it.
    pub fn key_index(&self) -> u32 {
        self.payload.2
    }

    /// Returns its position.
    pub fn position(&self) -> Position {
        Position { epoch: self.payload.3, seq: self.payload.4 }
    }

    /// Returns its sort key among the agency's heads.
    pub fn rank(&self) -> Rank {
        Rank { key_index: self.key_index(), position: self.position(), id: self.id }
    }

    /// Returns its content.
    pub fn commitment(&self) -> Commitment {
        let Payload(
            ..,
            floor,
            live_count,
            withdrawal_count,
            bytes,
            digest,
            previous,
            issued_at,
            heartbeat_by,
        ) = self.payload;
        Commitment {
            position: self.position(),
            floor,
            live_count,
            withdrawal_count,
            bytes,
            digest,
            previous,
            issued_at,
            heartbeat_by,
        }
    }
}
