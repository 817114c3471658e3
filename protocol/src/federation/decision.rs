//! Council decisions: motions, and the votes for and against them.
//!
//! Invariants: a motion is signed by a seat of the council that it names. So is each vote, except
//! an agency's own vote to resign. Signatures cover the federation id, so they are invalid in other
//! federations. A vote has one subject and cannot be retracted: a vote in favour stands regardless
//! of any later vote.

use core::fmt;

use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

use super::card::{Card, CardError};
use super::charter::{Charter, CharterError};
use crate::codec::{self, CodecError};
use crate::cose::{self, Domain};
use crate::head::{Head, HeadError};
use crate::id::{AgencyId, CharterId, FederationId, MotionId};
use crate::key::{KeyError, PublicKey, SecretKey};
use crate::limits::{MOTION_BYTES_MAX, REASON_BYTES_MAX, RECORDS_PER_AGENCY_MAX, VOTE_BYTES_MAX};
use crate::time::Timestamp;

/// Why a motion or a vote was rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DecisionError {
    /// The bytes cannot be decoded.
    #[error("a motion or vote that cannot be read: {0}")]
    Codec(#[from] CodecError),
    /// The card in the motion is invalid.
    #[error("a motion to admit by {0}")]
    Card(#[from] CardError),
    /// The charter in the motion is invalid.
    #[error("a motion for {0}")]
    Charter(#[from] CharterError),
    /// The head in the motion is invalid.
    #[error("a motion that pins {0}")]
    Head(#[from] HeadError),
    /// The motion is validly signed, but of a kind that only a later version knows.
    #[error("a motion of a kind that only a later version knows")]
    Later,
    /// It is not signed for this federation by the key that it names.
    #[error("a motion or vote that cannot be verified: {0}")]
    Signature(#[from] KeyError),
}

/// How the records of a revoked member are treated.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum Disposition {
    /// The records stay as they were at the pinned head. This suits an agency that was
    /// dissolved or merged with another.
    Keep,
    /// Nodes keep the records but do not show them.
    Hide,
    /// All nodes delete the records.
    Purge,
}

/// The decision that a motion proposes.
#[derive(Debug, Clone, PartialEq, Eq)]
#[expect(clippy::large_enum_variant, reason = "few of them are in memory at a time")]
pub enum Decision {
    /// Admits or readmits an agency.
    Admit {
        /// The agency's card.
        card: Card,
        /// The generation, counted from 1. Of the decisions about a member, those of the highest
        /// generation prevail.
        generation: u32,
    },
    /// Suspends a member, so that nothing new is accepted from it.
    Suspend {
        /// The member.
        agency: AgencyId,
        /// The generation that this ends or interrupts.
        generation: u32,
    },
    /// Revokes a membership.
    Revoke {
        /// The member.
        agency: AgencyId,
        /// The generation that this ends or interrupts.
        generation: u32,
        /// How its records are treated.
        disposition: Disposition,
        /// The last valid head, if its records are kept.
        last_head: Option<Head>,
        /// The member that takes over its work.
        successor: Option<AgencyId>,
    },
    /// Sets a member's quota of records.
    Quota {
        /// The member.
        agency: AgencyId,
        /// The generation to which the quota applies.
        generation: u32,
        /// Orders the quotas within a generation. The highest prevails.
        serial: u32,
        /// The maximum number of records.
        records_max: u64,
    },
    /// Replaces the charter.
    Amend(Charter),
}

impl Decision {
    /// Returns the agency that the decision concerns, or `None` for an amendment.
    pub fn agency(&self) -> Option<AgencyId> {
        match self {
            Self::Admit { card, .. } => Some(card.id()),
            Self::Suspend { agency, .. }
            | Self::Revoke { agency, .. }
            | Self::Quota { agency, .. } => Some(*agency),
            Self::Amend(_) => None,
        }
    }

    /// Returns the generation of an admission, a suspension or a revocation.
    pub(super) const fn standing_generation(&self) -> Option<u32> {
        match self {
            Self::Admit { generation, .. }
            | Self::Suspend { generation, .. }
            | Self::Revoke { generation, .. } => Some(*generation),
            Self::Quota { .. } | Self::Amend(_) => None,
        }
    }

    /// Returns the number of seats of `council` that must be in favour.
    pub fn threshold(&self, council: &Charter) -> usize {
        let thresholds = council.statement().thresholds;
        usize::from(match self {
            Self::Admit { .. } | Self::Quota { .. } => thresholds.admit,
            Self::Suspend { .. } | Self::Revoke { .. } => thresholds.revoke,
            Self::Amend(_) => thresholds.amend,
        })
    }
}

/// The content of a motion.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MotionStatement {
    /// The charter whose council decides.
    pub charter: CharterId,
    /// The proposed decision.
    pub decision: Decision,
    /// A human-readable reason, which may be empty.
    pub reason: String,
    /// When it was moved.
    pub issued_at: Timestamp,
}

/// A signed motion. It counts as its mover's vote in favour.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Motion {
    bytes: Vec<u8>,
    id: MotionId,
    mover: PublicKey,
    statement: MotionStatement,
}

/// The wire format of a motion: version, charter, mover, kind, agency, generation, the fields that
/// depend on the kind, reason, time.
#[derive(Serialize, Deserialize)]
struct MotionPayload(
    u8,
    CharterId,
    PublicKey,
    u8,
    Option<AgencyId>,
    u32,
    (u32, u64),
    ByteBuf,
    Option<AgencyId>,
    String,
    Timestamp,
);

/// The wire format of a vote: version, motion, voter, for or against, time.
#[derive(Serialize, Deserialize)]
struct VotePayload(u8, MotionId, PublicKey, bool, Timestamp);

const VERSION: u8 = 1;

impl Motion {
    /// Returns the applicant's card, if this is a motion to admit.
    pub fn admitted(&self) -> Option<&Card> {
        let Decision::Admit { card, .. } = &self.statement().decision else { return None };
        Some(card)
    }

    /// Signs a motion with the key of a seat.
    ///
    /// # Errors
    ///
    /// Fails if the motion would be invalid, for example because the reason is too long.
    pub fn sign(
        key: &SecretKey,
        federation: &FederationId,
        statement: &MotionStatement,
    ) -> Result<Self, DecisionError> {
        Self::decode(Self::signed_bytes(key, federation, statement), federation)
    }

    pub(super) fn signed_bytes(
        key: &SecretKey,
        federation: &FederationId,
        statement: &MotionStatement,
    ) -> Vec<u8> {
        let none = ByteBuf::new();
        let decision = &statement.decision;
        let (kind, generation, numbers, bytes, successor) = match decision {
            Decision::Admit { card, generation } => {
                (1, *generation, (0, 0), ByteBuf::from(card.bytes()), None)
            }
            Decision::Suspend { generation, .. } => (2, *generation, (0, 0), none, None),
            Decision::Revoke { generation, disposition, last_head, successor, .. } => {
                let code = match disposition {
                    Disposition::Keep => 0,
                    Disposition::Hide => 1,
                    Disposition::Purge => 2,
                };
                let head = last_head.as_ref().map_or(none, |head| ByteBuf::from(head.bytes()));
                (3, *generation, (code, 0), head, *successor)
            }
            Decision::Quota { generation, serial, records_max, .. } => {
                (4, *generation, (*serial, *records_max), none, None)
            }
            Decision::Amend(charter) => (5, 0, (0, 0), ByteBuf::from(charter.bytes()), None),
        };

        // A card already identifies its agency.
        let agency =
            if matches!(decision, Decision::Admit { .. }) { None } else { decision.agency() };
        let payload = MotionPayload(
            VERSION,
            statement.charter,
            key.public(),
            kind,
            agency,
            generation,
            numbers,
            bytes,
            successor,
            statement.reason.clone(),
            statement.issued_at,
        );
        cose::sign(key, Domain::Motion, federation, &codec::encode(&payload))
    }

    /// Decodes a motion and verifies its signature.
    pub fn decode(bytes: Vec<u8>, federation: &FederationId) -> Result<Self, DecisionError> {
        let opened = cose::open(&bytes, MOTION_BYTES_MAX)?;
        let payload: MotionPayload = codec::decode(&opened.payload, MOTION_BYTES_MAX)?;
        let MotionPayload(
            version,
            charter,
            mover,
            kind,
            agency,
            generation,
            numbers,
            object,
            successor,
            reason,
            issued_at,
        ) = payload;

        if version != VERSION {
            return Err(CodecError::Invalid("a motion of another version").into());
        }
        if reason.len() > REASON_BYTES_MAX || reason.chars().any(|c| c.is_control() && c != '\n') {
            return Err(CodecError::Invalid("a reason too long or with control characters").into());
        }
        cose::verify(&mover, Domain::Motion, federation, &opened.payload, &opened.signature)?;

        let parts =
            Fields { kind, agency, generation, numbers, object: object.into_vec(), successor };
        let decision = parts.read(federation)?;
        let id = MotionId::of(&bytes);
        let statement = MotionStatement { charter, decision, reason, issued_at };
        Ok(Self { bytes, id, mover, statement })
    }

    /// Returns the exact signed bytes.
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Returns the hash of its bytes.
    pub fn id(&self) -> MotionId {
        self.id
    }

    /// Returns the key of the seat that moved it.
    pub fn mover(&self) -> &PublicKey {
        &self.mover
    }

    /// Returns the motion's content.
    pub fn statement(&self) -> &MotionStatement {
        &self.statement
    }
}

/// The fields of a motion that depend on its kind.
struct Fields {
    kind: u8,
    agency: Option<AgencyId>,
    generation: u32,
    numbers: (u32, u64),
    object: Vec<u8>,
    successor: Option<AgencyId>,
}

impl Fields {
    /// Builds the decision of this kind. Fields that the kind does not use must be empty or zero.
    fn read(self, federation: &FederationId) -> Result<Decision, DecisionError> {
        let Self { kind, agency, generation, numbers, object, successor } = self;
        let unused = CodecError::Invalid("a motion with what its kind has no use for");
        let only = |is_only: bool| if is_only { Ok(()) } else { Err(unused) };
        let whom = || agency.ok_or(CodecError::Invalid("a motion that does not say about whom"));

        Ok(match kind {
            1 => {
                only(agency.is_none() && successor.is_none() && numbers == (0, 0))?;
                let card = Card::decode(object)?;
                if card.statement().federation != *federation {
                    return Err(CodecError::Invalid("a card made for another federation").into());
                }
                Decision::Admit { card, generation }
            }
            2 => {
                only(object.is_empty() && successor.is_none() && numbers == (0, 0))?;
                Decision::Suspend { agency: whom()?, generation }
            }
            3 => {
                // The first number is the disposition. Only `Keep` comes with a head, which marks
                // the last version of the catalogue that is kept.
                let (disposition, is_pinned) = match numbers {
                    (0, 0) => (Disposition::Keep, true),
                    (1, 0) => (Disposition::Hide, false),
                    (2, 0) => (Disposition::Purge, false),
                    _ => return Err(unused.into()),
                };
                only(object.is_empty() != is_pinned)?;
                let last_head = if is_pinned { Some(Head::decode(object)?) } else { None };
                if last_head.as_ref().is_some_and(|head| Some(head.agency()) != agency) {
                    return Err(HeadError::OtherAgency.into());
                }
                Decision::Revoke { agency: whom()?, generation, disposition, last_head, successor }
            }
            4 => {
                only(object.is_empty() && successor.is_none())?;
                let (serial, records_max) = numbers;
                if records_max > RECORDS_PER_AGENCY_MAX {
                    return Err(CodecError::Invalid("a quota beyond what nodes keep").into());
                }
                Decision::Quota { agency: whom()?, generation, serial, records_max }
            }
            5 => {
                only(agency.is_none() && successor.is_none() && generation == 0)?;
                only(numbers == (0, 0))?;
                Decision::Amend(Charter::decode(object)?)
            }
            _ => return Err(DecisionError::Later),
        })
    }
}

/// A signed vote.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Vote {
    bytes: Vec<u8>,
    motion: MotionId,
    voter: PublicKey,
    is_for: bool,
    issued_at: Timestamp,
}

impl Vote {
    /// Signs a vote on a motion, on a first charter, or on an agency's own resignation
    /// ([`Card::resignation`]).
    pub fn sign(
        key: &SecretKey,
        federation: &FederationId,
        motion: MotionId,
        is_for: bool,
        issued_at: Timestamp,
    ) -> Self {
        let voter = key.public();
        let payload = VotePayload(VERSION, motion, voter, is_for, issued_at);
        let bytes = cose::sign(key, Domain::Vote, federation, &codec::encode(&payload));
        Self { bytes, motion, voter, is_for, issued_at }
    }

    /// Decodes a vote and verifies its signature.
    pub fn decode(bytes: Vec<u8>, federation: &FederationId) -> Result<Self, DecisionError> {
        let opened = cose::open(&bytes, VOTE_BYTES_MAX)?;
        let VotePayload(version, motion, voter, is_for, issued_at) =
            codec::decode(&opened.payload, VOTE_BYTES_MAX)?;
        if version != VERSION {
            return Err(CodecError::Invalid("a vote of another version").into());
        }
        cose::verify(&voter, Domain::Vote, federation, &opened.payload, &opened.signature)?;
        Ok(Self { bytes, motion, voter, is_for, issued_at })
    }

    /// Returns the exact signed bytes.
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Returns the id of the motion that it is on.
    pub fn motion(&self) -> MotionId {
        self.motion
    }

    /// Returns the key that voted.
    pub fn voter(&self) -> &PublicKey {
        &self.voter
    }

    /// Returns whether the vote is in favour.
    pub fn is_for(&self) -> bool {
        self.is_for
    }

    /// Returns when it was cast, according to the voter.
    pub fn issued_at(&self) -> Timestamp {
        self.issued_at
    }
}

impl fmt::Display for Disposition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Keep => "keep",
            Self::Hide => "hide",
            Self::Purge => "purge",
        })
    }
}
