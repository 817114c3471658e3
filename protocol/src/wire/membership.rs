//! Wire messages for federation membership: node certificates, council acts and applications.

use serde::{Deserialize, Serialize};
use serde_bytes::{ByteArray, ByteBuf};

use super::{List, Statements, buffers, message, read, split, vectors};
use crate::codec::CodecError;
use crate::federation::ActKey;
use crate::id::Digest;
use crate::limits::{ACTS_PER_MESSAGE_MAX, STATEMENTS_MAX};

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

fn keys_out(keys: &[ActKey]) -> Keys {
    Keys(List(keys.iter().take(ACTS_PER_MESSAGE_MAX).copied().map(ByteArray::new).collect()))
}

fn keys_in(keys: Keys) -> Vec<ActKey> {
    keys.0.0.into_iter().map(ByteArray::into_array).collect()
}

fn introduction_out(it: &Introduction) -> (Statements, ByteBuf) {
    (buffers::<STATEMENTS_MAX>(&it.statements), ByteBuf::from(&*it.certificate))
}

fn introduction_in((statements, certificate): (Statements, ByteBuf)) -> Introduction {
    Introduction { statements: vectors(statements), certificate: certificate.into_vec() }
}

impl Question {
    /// Returns the bytes to send.
    pub(super) fn encode(&self) -> Vec<u8> {
        match self {
            Self::Hello(introduction) => message(1, &introduction_out(introduction)),
            Self::Acts { digest } => message(2, &(digest,)),
            Self::Give { keys } => message(3, &(keys_out(keys),)),
            Self::Apply { card } => message(4, &(ByteBuf::from(&**card),)),
        }
    }

    pub(super) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let (kind, fields) = split(bytes)?;
        match kind {
            1 => Ok(Self::Hello(introduction_in(read(fields)?))),
            2 => read(fields).map(|(digest,)| Self::Acts { digest }),
            3 => read(fields).map(|(keys,)| Self::Give { keys: keys_in(keys) }),
            4 => read(fields).map(|(card,): (ByteBuf,)| Self::Apply { card: card.into_vec() }),
            _ => Err(CodecError::Invalid("a question of a kind this version does not know")),
        }
    }
}

impl Answer {
    /// Returns the bytes to send.
    pub(super) fn encode(&self) -> Vec<u8> {
        match self {
            Self::Hello(introduction) => message(1, &introduction_out(introduction)),
            Self::Noted => message(2, &()),
            Self::Keys(keys) => message(3, &(keys_out(keys),)),
            Self::Acts(acts) => message(4, &(buffers::<ACTS_PER_MESSAGE_MAX>(acts),)),
            Self::Denied => message(5, &()),
        }
    }

    pub(super) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let (kind, fields) = split(bytes)?;
        match kind {
            1 => Ok(Self::Hello(introduction_in(read(fields)?))),
            2 => read(fields).map(|()| Self::Noted),
            3 => read(fields).map(|(keys,)| Self::Keys(keys_in(keys))),
            4 => {
                let (acts,): (List<ByteBuf, ACTS_PER_MESSAGE_MAX>,) = read(fields)?;
                Ok(Self::Acts(vectors(acts)))
            }
            5 => read(fields).map(|()| Self::Denied),
            _ => Err(CodecError::Invalid("an answer of a kind this version does not know")),
        }
    }
}
