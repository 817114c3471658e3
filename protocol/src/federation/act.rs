//! Acts: the signed objects of a council, in the form that nodes forward and store.
//!
//! Invariant: an act's key is derived from its content and its signer, so the same act cannot
//! appear under two keys.

use super::FederationError;
use super::card::Card;
use super::charter::Charter;
use super::decision::{DecisionError, Motion, Vote};
use super::succession::Closing;
use crate::codec::CodecError;
use crate::id::{FederationId, MotionId, hash};

/// One act of a council, as nodes forward it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[expect(clippy::large_enum_variant, reason = "few of them are in memory at a time")]
pub enum Act {
    /// The first charter. Later ones are part of the motion that proposes them.
    Charter(Charter),
    /// A motion.
    Motion(Motion),
    /// A vote.
    Vote(Vote),
}

/// A truncated hash that identifies an act. It is long enough that a dishonest seat cannot find two
/// motions with the same key.
pub type ActKey = [u8; 16];

impl Act {
    /// Returns the encoding for sending and storing: one byte for the kind, then the act's bytes.
    pub fn encode(&self) -> Vec<u8> {
        let (kind, bytes) = match self {
            Self::Charter(charter) => (kind::CHARTER, charter.bytes()),
            Self::Motion(motion) => (kind::MOTION, motion.bytes()),
            Self::Vote(vote) => (kind::VOTE, vote.bytes()),
        };
        [&[kind], bytes].concat()
    }

    /// Decodes an act, and verifies its signature if it has one.
    ///
    /// # Errors
    ///
    /// Fails if the act is invalid. A kind that only a later version knows gives
    /// [`FederationError::Later`], which is not the sender's fault.
    pub fn decode(bytes: &[u8], federation: &FederationId) -> Result<Self, FederationError> {
        let (&kind, signed) = bytes.split_first().ok_or(CodecError::Malformed { offset: 0 })?;
        let signed = signed.to_vec();
        Ok(match kind {
            kind::CHARTER => Self::Charter(Charter::decode(signed)?),
            kind::MOTION => Self::Motion(Motion::decode(signed, federation)?),
            kind::VOTE => Self::Vote(Vote::decode(signed, federation)?),
            _ => return Err(FederationError::Later),
        })
    }

    /// Returns the act's key. A vote's key depends only on its motion, voter and direction, so a
    /// seat cannot create many distinct copies of one vote.
    pub fn key(&self) -> ActKey {
        match self {
            Self::Charter(charter) => truncate_to_key(charter.id().as_bytes()),
            Self::Motion(motion) => truncate_to_key(motion.id().as_bytes()),
            Self::Vote(vote) => vote_key(&vote.motion(), vote.voter().as_bytes(), vote.is_for()),
        }
    }
}

/// The first byte of an encoded act. Release 0.2.0 knows only the first three, and [`Act`] cannot
/// grow, because programs match on it.
pub(crate) mod kind {
    pub(super) const CHARTER: u8 = 1;
    pub(crate) const MOTION: u8 = 2;
    pub(crate) const VOTE: u8 = 3;
    /// A seat's closing of a replaced council.
    pub(crate) const CLOSING: u8 = 4;
    /// The card of a recovered agency, with its new council key.
    pub(crate) const RECOVERED_SEAT: u8 = 5;
    /// A prefix for a motion or vote by such a key, for which 0.2.0 would blame the sender.
    pub(crate) const BY_RECOVERED_KEY: u8 = 6;
    /// An applicant's card. It is reconciled with the acts, but is not one.
    pub(crate) const APPLICATION: u8 = 7;
}

/// Returns whether every release knows an encoded act's kind. The first blames a sender of others.
pub(crate) fn is_plain(act: &[u8]) -> bool {
    act.first().is_some_and(|it| *it < kind::CLOSING)
}

/// An act of any kind that this version knows.
#[derive(Debug, Clone)]
pub(crate) enum AnyAct {
    Plain(Act),
    ByRecoveredKey(Act),
    Closing(Closing),
    RecoveredSeat(Card),
}

impl AnyAct {
    pub(crate) fn decode(bytes: &[u8], federation: &FederationId) -> Result<Self, FederationError> {
        Ok(match bytes.split_first() {
            Some((&kind::CLOSING, rest)) => Self::Closing(Closing::decode(rest, federation)?),
            Some((&kind::RECOVERED_SEAT, rest)) => {
                Self::RecoveredSeat(Card::decode(rest.to_vec()).map_err(DecisionError::from)?)
            }
            Some((&kind::BY_RECOVERED_KEY, rest)) => {
                Self::ByRecoveredKey(Act::decode(rest, federation)?)
            }
            _ => Self::Plain(Act::decode(bytes, federation)?),
        })
    }

    /// Returns the act, if it is a charter, a motion or a vote.
    pub(super) fn into_plain(self) -> Option<Act> {
        match self {
            Self::Plain(act) | Self::ByRecoveredKey(act) => Some(act),
            Self::Closing(_) | Self::RecoveredSeat(_) => None,
        }
    }

    pub(super) const fn as_motion(&self) -> Option<&Motion> {
        match self {
            Self::Plain(Act::Motion(motion)) | Self::ByRecoveredKey(Act::Motion(motion)) => {
                Some(motion)
            }
            Self::Plain(_)
            | Self::ByRecoveredKey(_)
            | Self::Closing(_)
            | Self::RecoveredSeat(_) => None,
        }
    }
}

/// Returns the key of an act or an application that is identified by these bytes.
pub(crate) fn key_of(kind: u8, bytes: &[u8]) -> ActKey {
    truncate_to_key(&hash("dela 1 act", &[&[kind], bytes]))
}

pub(super) fn vote_key(motion: &MotionId, voter: &[u8; 32], is_for: bool) -> ActKey {
    truncate_to_key(&hash("dela 1 vote", &[motion.as_bytes(), voter, &[u8::from(is_for)]]))
}

pub(super) fn truncate_to_key(bytes: &[u8; 32]) -> ActKey {
    let (chunks, _) = bytes.as_chunks::<16>();
    chunks.first().copied().unwrap_or_default()
}
