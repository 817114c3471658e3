//! Wire messages for federation membership: node certificates, council acts and applications.

use serde::{Deserialize, Serialize};
use serde_bytes::{ByteArray, ByteBuf};

use super::{List, Statements, decode_fields, from_wire_list, message, split, to_wire_list};
use crate::codec::CodecError;
use crate::federation::ActKey;
use crate::id::Digest;
use crate::limits::{ACTS_PER_MESSAGE_MAX, STATEMENTS_MAX};

/// The first byte of a question.
mod question_kind {
    pub(super) const HELLO: u8 = 1;
    pub(super) const ACTS: u8 = 2;
    pub(super) const GIVE: u8 = 3;
    pub(super) const APPLY: u8 = 4;
}

/// The first byte of an answer.
mod answer_kind {
    pub(super) const HELLO: u8 = 1;
    pub(super) const NOTED: u8 = 2;
    pub(super) const KEYS: u8 = 3;
    pub(super) const ACTS: u8 = 4;
    pub(super) const DENIED: u8 = 5;
}

/// A membership request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Question {
    /// Introduces the requester, and requests the responder's introduction.
    Hello(Introduction),
    /// Compares the digest of all known council acts.
    Acts {
        /// The requester's digest.
        digest: Digest,
    },
    /// Requests acts.
    Give {
        /// Their keys, at most [`ACTS_PER_MESSAGE_MAX`].
        keys: Vec<ActKey>,
    },
    /// Submits an application for membership.
    Apply {
        /// The applicant's card.
        card: Vec<u8>,
    },
}

/// A membership response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Answer {
    /// Responds to `Hello`.
    Hello(Introduction),
    /// Responds to `Apply`, and to `Acts` if the digests are equal.
    Noted,
    /// Responds to `Acts` with the keys of all known acts, if the digests differ.
    Keys(Vec<ActKey>),
    /// Responds to `Give` with as many of the known acts as fit, each after the acts that it refers
    /// to.
    Acts(Vec<Vec<u8>>),
    /// Responds to any other request if the requester belongs to no member and the charter does not
    /// let guests read.
    Denied,
}

/// A node's proof of the agency that it belongs to.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Introduction {
    /// The key statements of its agency, or none if it has no agency.
    pub statements: Vec<Vec<u8>>,
    /// The agency's certificate for the node, or empty if it has no agency.
    pub certificate: Vec<u8>,
}

#[derive(Serialize, Deserialize)]
struct Keys(List<ByteArray<16>, ACTS_PER_MESSAGE_MAX>);

fn keys_to_wire(keys: &[ActKey]) -> Keys {
    Keys(List(keys.iter().take(ACTS_PER_MESSAGE_MAX).copied().map(ByteArray::new).collect()))
}

fn keys_from_wire(keys: Keys) -> Vec<ActKey> {
    keys.0.0.into_iter().map(ByteArray::into_array).collect()
}

fn introduction_to_wire(it: &Introduction) -> (Statements, ByteBuf) {
    (to_wire_list::<STATEMENTS_MAX>(&it.statements), ByteBuf::from(&*it.certificate))
}

fn introduction_from_wire((statements, certificate): (Statements, ByteBuf)) -> Introduction {
    Introduction { statements: from_wire_list(statements), certificate: certificate.into_vec() }
}

impl Question {
    /// Returns the bytes to send.
    pub(super) fn encode(&self) -> Vec<u8> {
        match self {
            Self::Hello(introduction) => {
                message(question_kind::HELLO, &introduction_to_wire(introduction))
            }
            Self::Acts { digest } => message(question_kind::ACTS, &(digest,)),
            Self::Give { keys } => message(question_kind::GIVE, &(keys_to_wire(keys),)),
            Self::Apply { card } => message(question_kind::APPLY, &(ByteBuf::from(&**card),)),
        }
    }

    pub(super) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let (kind, fields) = split(bytes)?;
        match kind {
            question_kind::HELLO => Ok(Self::Hello(introduction_from_wire(decode_fields(fields)?))),
            question_kind::ACTS => decode_fields(fields).map(|(digest,)| Self::Acts { digest }),
            question_kind::GIVE => {
                decode_fields(fields).map(|(keys,)| Self::Give { keys: keys_from_wire(keys) })
            }
            question_kind::APPLY => decode_fields(fields)
                .map(|(card,): (ByteBuf,)| Self::Apply { card: card.into_vec() }),
            _ => Err(CodecError::Invalid("a question of a kind this version does not know")),
        }
    }
}

impl Answer {
    /// Returns the bytes to send.
    pub(super) fn encode(&self) -> Vec<u8> {
        match self {
            Self::Hello(introduction) => {
                message(answer_kind::HELLO, &introduction_to_wire(introduction))
            }
            Self::Noted => message(answer_kind::NOTED, &()),
            Self::Keys(keys) => message(answer_kind::KEYS, &(keys_to_wire(keys),)),
            Self::Acts(acts) => {
                message(answer_kind::ACTS, &(to_wire_list::<ACTS_PER_MESSAGE_MAX>(acts),))
            }
            Self::Denied => message(answer_kind::DENIED, &()),
        }
    }

    pub(super) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let (kind, fields) = split(bytes)?;
        match kind {
            answer_kind::HELLO => Ok(Self::Hello(introduction_from_wire(decode_fields(fields)?))),
            answer_kind::NOTED => decode_fields(fields).map(|()| Self::Noted),
            answer_kind::KEYS => {
                decode_fields(fields).map(|(keys,)| Self::Keys(keys_from_wire(keys)))
            }
            answer_kind::ACTS => {
                let (acts,): (List<ByteBuf, ACTS_PER_MESSAGE_MAX>,) = decode_fields(fields)?;
                Ok(Self::Acts(from_wire_list(acts)))
            }
            answer_kind::DENIED => decode_fields(fields).map(|()| Self::Denied),
            _ => Err(CodecError::Invalid("an answer of a kind this version does not know")),
        }
    }
}
