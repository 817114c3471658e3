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
        let Fields { kind, agency, generation, numbers, object, successor } =
            Fields::of(&statement.decision);
        let payload = MotionPayload(
            VERSION,
            statement.charter,
            key.public(),
            kind,
            agency,
            generation,
            numbers,
            ByteBuf::from(object),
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

        let fields =
            Fields { kind, agency, generation, numbers, object: object.into_vec(), successor };
        let decision = fields.into_decision(federation)?;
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

/// The kinds of decision.
const ADMIT: u8 = 1;
const SUSPEND: u8 = 2;
const REVOKE: u8 = 3;
const QUOTA: u8 = 4;
const AMEND: u8 = 5;

const NO_NUMBERS: (u32, u64) = (0, 0);

const UNUSED_FIELD: CodecError = CodecError::Invalid("a motion with what its kind has no use for");
const NO_AGENCY: CodecError = CodecError::Invalid("a motion that does not say about whom");

/// Returns the numbers of a revocation, of which the first is its disposition.
const fn disposition_numbers(disposition: Disposition) -> (u32, u64) {
    match disposition {
        Disposition::Keep => (0, 0),
        Disposition::Hide => (1, 0),
        Disposition::Purge => (2, 0),
    }
}

impl Fields {
    /// Returns the fields of a kind, with everything else empty or zero.
    const fn blank(kind: u8) -> Self {
        Self {
            kind,
            agency: None,
            generation: 0,
            numbers: NO_NUMBERS,
            object: Vec::new(),
            successor: None,
        }
    }

    fn of(decision: &Decision) -> Self {
        // An admission names no agency, because its card already does.
        let agency = decision.agency();
        match decision {
            Decision::Admit { card, generation } => Self {
                generation: *generation,
                object: card.bytes().to_vec(),
                ..Self::blank(ADMIT)
            },
            Decision::Suspend { generation, .. } => {
                Self { agency, generation: *generation, ..Self::blank(SUSPEND) }
            }
            Decision::Revoke { generation, disposition, last_head, successor, .. } => Self {
                kind: REVOKE,
                agency,
                generation: *generation,
                numbers: disposition_numbers(*disposition),
                object: last_head.as_ref().map_or_default(|head| head.bytes().to_vec()),
                successor: *successor,
            },
            Decision::Quota { generation, serial, records_max, .. } => {
                let numbers = (*serial, *records_max);
                Self { agency, generation: *generation, numbers, ..Self::blank(QUOTA) }
            }
            Decision::Amend(charter) => {
                Self { agency, object: charter.bytes().to_vec(), ..Self::blank(AMEND) }
            }
        }
    }

    /// Builds the decision of this kind. Fields that the kind does not use must be empty or zero.
    fn into_decision(self, federation: &FederationId) -> Result<Decision, DecisionError> {
        match self.kind {
            ADMIT => self.into_admission(federation),
            SUSPEND => self.into_suspension(),
            REVOKE => self.into_revocation(),
            QUOTA => self.into_quota(),
            AMEND => self.into_amendment(),
            _ => Err(DecisionError::Later),
        }
    }

    fn into_admission(self, federation: &FederationId) -> Result<Decision, DecisionError> {
        if self.agency.is_some() || self.successor.is_some() || self.numbers != NO_NUMBERS {
            return Err(UNUSED_FIELD.into());
        }
        let card = Card::decode(self.object)?;
        if card.statement().federation != *federation {
            return Err(CodecError::Invalid("a card made for another federation").into());
        }
        Ok(Decision::Admit { card, generation: self.generation })
    }

    fn into_suspension(self) -> Result<Decision, DecisionError> {
        if !self.object.is_empty() || self.successor.is_some() || self.numbers != NO_NUMBERS {
            return Err(UNUSED_FIELD.into());
        }
        Ok(Decision::Suspend { agency: self.agency.ok_or(NO_AGENCY)?, generation: self.generation })
    }

    fn into_revocation(self) -> Result<Decision, DecisionError> {
        let Self { agency, generation, numbers, object, successor, .. } = self;
        let mut dispositions =
            [Disposition::Keep, Disposition::Hide, Disposition::Purge].into_iter();
        let disposition = dispositions
            .find(|disposition| disposition_numbers(*disposition) == numbers)
            .ok_or(UNUSED_FIELD)?;

        // Only `Keep` comes with a head, which marks the last version of the catalogue that is kept.
        let has_head = !object.is_empty();
        if has_head != (disposition == Disposition::Keep) {
            return Err(UNUSED_FIELD.into());
        }
        let last_head = if has_head { Some(Head::decode(object)?) } else { None };
        if last_head.as_ref().is_some_and(|head| Some(head.agency()) != agency) {
            return Err(HeadError::OtherAgency.into());
        }

        let agency = agency.ok_or(NO_AGENCY)?;
        Ok(Decision::Revoke { agency, generation, disposition, last_head, successor })
    }

    fn into_quota(self) -> Result<Decision, DecisionError> {
        if !self.object.is_empty() || self.successor.is_some() {
            return Err(UNUSED_FIELD.into());
        }
        let (serial, records_max) = self.numbers;
        if records_max > RECORDS_PER_AGENCY_MAX {
            return Err(CodecError::Invalid("a quota beyond what nodes keep").into());
        }
        let agency = self.agency.ok_or(NO_AGENCY)?;
        Ok(Decision::Quota { agency, generation: self.generation, serial, records_max })
    }

    fn into_amendment(self) -> Result<Decision, DecisionError> {
        let names_agency = self.agency.is_some() || self.successor.is_some();
        if names_agency || self.generation != 0 || self.numbers != NO_NUMBERS {
            return Err(UNUSED_FIELD.into());
        }
        Ok(Decision::Amend(Charter::decode(self.object)?))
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
