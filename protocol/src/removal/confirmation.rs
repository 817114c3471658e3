//! Confirmations of removals that hubs carry between nodes that cannot reach each other.
//!
//! Invariant: a confirmation is signed by the holder's node key, together with the question, so a
//! hub can withhold one but can neither make one up nor reuse it for another question.

use serde_bytes::ByteBuf;

use crate::codec::{self, CodecError};
use crate::cose::{self, Domain};
use crate::file_replicas::wire::{Answer, QUESTION_BYTES_MAX, Question};
use crate::id::{Digest, FederationId, NodeId};
use crate::key::{PublicKey, SecretKey};

/// The name of the protocol, without its federation.
pub const PROTOCOL: &str = "/dela/confirmations/1";

/// The maximum size of an [`Inquiry`].
pub const INQUIRY_BYTES_MAX: usize = QUESTION_BYTES_MAX + 64;

/// The maximum size of a [`Confirmation`]. Its replies have no proofs, and take three bytes each.
pub const CONFIRMATION_BYTES_MAX: usize = 1024;

/// A question about removals, for a node that may be another one than the receiver.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Inquiry {
    /// The node that is to answer.
    pub holder: NodeId,
    /// Whether a hub that is not connected to the holder passes it on to the other hubs.
    pub is_for_all_hubs: bool,
    /// A [`Question::Removal`].
    pub question: Question,
}

/// The response to an [`Inquiry`]: the holder's signed answer, unless it was not reached.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Confirmation(Option<ByteBuf>);

impl Inquiry {
    /// Returns an inquiry that goes no further than to the holder's own hub.
    pub const fn new(holder: NodeId, question: Question) -> Self {
        Self { holder, is_for_all_hubs: false, question }
    }

    /// Returns the canonical encoding.
    pub fn encode(&self) -> Vec<u8> {
        let question = ByteBuf::from(self.question.encode());
        codec::encode(&(self.holder, u8::from(self.is_for_all_hubs), question))
    }

    /// Decodes an inquiry.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let (holder, flag, question): (NodeId, u8, ByteBuf) =
            codec::decode(bytes, INQUIRY_BYTES_MAX)?;
        let question = Question::decode(&question)?;
        if flag > 1 || !matches!(question, Question::Removal { .. }) {
            return Err(CodecError::Invalid("an inquiry that is not about removals"));
        }
        Ok(Self { holder, is_for_all_hubs: flag == 1, question })
    }

    fn digest(&self) -> Digest {
        Digest::from_bytes(*blake3::hash(&self.question.encode()).as_bytes())
    }

    /// Signs the holder's answer with its node key.
    pub fn confirm(
        &self,
        answer: &Answer,
        key: &SecretKey,
        federation: &FederationId,
    ) -> Confirmation {
        let payload = codec::encode(&(self.digest(), ByteBuf::from(answer.encode())));
        Confirmation(Some(cose::sign(key, Domain::Confirmation, federation, &payload).into()))
    }

    /// Returns the answer in a confirmation, if the holder has signed it for this question.
    pub fn answer_in(
        &self,
        confirmation: &Confirmation,
        federation: &FederationId,
    ) -> Option<Answer> {
        let signed = confirmation.0.as_ref()?;
        let (payload, signature) = cose::open_in_place(signed, CONFIRMATION_BYTES_MAX).ok()?;
        let key = PublicKey::from_bytes(self.holder.as_bytes()).ok()?;
        cose::verify(&key, Domain::Confirmation, federation, payload, &signature).ok()?;
        let (digest, answer): (Digest, ByteBuf) =
            codec::decode(payload, CONFIRMATION_BYTES_MAX).ok()?;
        if digest != self.digest() {
            return None;
        }
        Answer::decode(&answer).ok()
    }
}

impl Confirmation {
    /// Returns the canonical encoding.
    pub fn encode(&self) -> Vec<u8> {
        codec::encode(&self.0)
    }

    /// Decodes a confirmation, without checking its signature.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        codec::decode(bytes, CONFIRMATION_BYTES_MAX).map(Self)
    }
}
