//! The requests and responses that nodes exchange about replicas.
//!
//! Invariant: a decoded message has at most [`CHALLENGES_MAX`] entries, and one encoding.

use serde_bytes::{ByteArray, ByteBuf};

use super::proof::CHUNK_BYTES;
use super::{FileKey, Proof};
use crate::codec::{self, CodecError};
use crate::id::{AgencyId, FileId};
use crate::limits::CHALLENGES_MAX;
use crate::record::Position;

/// The name of the protocol, without its federation.
pub const PROTOCOL: &str = "/dela/replicas/1";

/// The maximum size of a question. A challenge takes at most 75 bytes.
pub const QUESTION_BYTES_MAX: usize = 8 * 1024;

/// The maximum size of an answer. A proof takes at most 2.1 KB.
pub const ANSWER_BYTES_MAX: usize = 160 * 1024;

/// The depth of the tree of a file with as many chunks as a challenge can name.
const PATH_MAX: usize = 32;

/// A request to prove one chunk of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Challenge {
    /// The file and its publisher.
    pub key: FileKey,
    /// The chunk, from 0.
    pub chunk: u32,
    /// Whether the sender also asks the node to hold the file.
    pub is_wanted: bool,
}

/// A question to a node that has made an offer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Question {
    /// Asks for proofs. Without challenges, it only checks that the node is up.
    Audit(Vec<Challenge>),
    /// Asks whether the node has deleted files that their publisher has removed.
    Removal {
        /// The publisher.
        agency: AgencyId,
        /// A position in the publisher's catalogue at which the files are removed.
        position: Position,
        /// The files.
        files: Vec<FileId>,
    },
}

/// The answer to a [`Question`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Answer {
    /// The agency of the answering node, so that no other agency can claim the node's files.
    pub agency: AgencyId,
    /// One reply for each challenge or file, in order.
    pub replies: Vec<Reply>,
}

/// A node's reply about one file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Reply {
    /// The node holds the file.
    Proof(Proof),
    /// The node is fetching the file, or is checking whether it should.
    Fetching,
    /// The node does not hold the file.
    Absent,
    /// The publisher's record has not reached the node.
    Unlisted,
    /// The node's room or disk is full.
    Full,
    /// The publisher has used its share of the node's room.
    OverShare,
    /// The node's operator does not want to hold the file.
    Declined,
    /// The node has found no source for the file.
    Unobtainable,
    /// The node has the removal, and no copy.
    Removed,
    /// The node has the removal, but still has the bytes.
    Kept,
}

type WireChallenge = (FileId, AgencyId, u32, u8);
type WireRemoval = (AgencyId, u32, u64, Vec<FileId>);
type WireQuestion = (Vec<WireChallenge>, Option<WireRemoval>);
type WireProof = (u64, ByteBuf, Vec<ByteArray<32>>);
type WireReply = (u8, Option<WireProof>);

const INVALID_QUESTION: CodecError = CodecError::Invalid("an invalid question about replicas");
const INVALID_ANSWER: CodecError = CodecError::Invalid("an invalid answer about replicas");

impl Question {
    /// Returns the canonical encoding.
    pub fn encode(&self) -> Vec<u8> {
        let to_wire = |Challenge { key, chunk, is_wanted }: &Challenge| {
            (key.file, key.agency, *chunk, u8::from(*is_wanted))
        };
        // A question has either challenges or a removal.
        codec::encode::<WireQuestion>(&match self {
            Self::Audit(challenges) => (challenges.iter().map(to_wire).collect(), None),
            Self::Removal { agency, position, files } => {
                (Vec::new(), Some((*agency, position.epoch, position.seq, files.clone())))
            }
        })
    }

    /// Decodes a question.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let (challenges, removal): WireQuestion = codec::decode(bytes, QUESTION_BYTES_MAX)?;

        // A question has either challenges or a removal.
        if let Some((agency, epoch, seq, files)) = removal {
            if !challenges.is_empty() || files.len() > CHALLENGES_MAX {
                return Err(INVALID_QUESTION);
            }
            return Ok(Self::Removal { agency, position: Position { epoch, seq }, files });
        }

        if challenges.len() > CHALLENGES_MAX {
            return Err(INVALID_QUESTION);
        }
        let from_wire = |(file, agency, chunk, wanted_flag): WireChallenge| match wanted_flag {
            0 | 1 => {
                Ok(Challenge { key: FileKey { file, agency }, chunk, is_wanted: wanted_flag == 1 })
            }
            _ => Err(INVALID_QUESTION),
        };
        challenges.into_iter().map(from_wire).collect::<Result<_, _>>().map(Self::Audit)
    }
}

impl Answer {
    /// Returns the canonical encoding.
    pub fn encode(&self) -> Vec<u8> {
        let replies: Vec<WireReply> = self.replies.iter().map(Reply::to_wire).collect();
        codec::encode(&(&self.agency, replies))
    }

    /// Decodes an answer.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let (agency, replies): (AgencyId, Vec<WireReply>) = codec::decode(bytes, ANSWER_BYTES_MAX)?;
        if replies.len() > CHALLENGES_MAX {
            return Err(INVALID_ANSWER);
        }
        let replies = replies.into_iter().map(Reply::from_wire).collect::<Option<_>>();
        Ok(Self { agency, replies: replies.ok_or(INVALID_ANSWER)? })
    }
}

impl Reply {
    /// The replies without a proof, which have the codes from 1 in this order.
    const PLAIN: [Self; 9] = [
        Self::Fetching,
        Self::Absent,
        Self::Unlisted,
        Self::Full,
        Self::OverShare,
        Self::Declined,
        Self::Unobtainable,
        Self::Removed,
        Self::Kept,
    ];

    fn to_wire(&self) -> WireReply {
        if let Self::Proof(Proof { bytes, chunk, path }) = self {
            let path = path.iter().copied().map(ByteArray::new).collect();
            return (0, Some((*bytes, ByteBuf::from(chunk.clone()), path)));
        }
        let found = (1..).zip(Self::PLAIN).find(|(_, reply)| reply == self);
        (found.map(|(code, _)| code).expect("every other reply is in the list"), None)
    }

    fn from_wire(wire: WireReply) -> Option<Self> {
        // Code 0 is a proof. The other replies are numbered from 1, in the order of `PLAIN`.
        match wire {
            (0, Some((bytes, chunk, path))) => {
                let fits = chunk.len() as u64 <= CHUNK_BYTES && path.len() <= PATH_MAX;
                let path = path.into_iter().map(ByteArray::into_array).collect();
                fits.then(|| Self::Proof(Proof { bytes, chunk: chunk.into_vec(), path }))
            }
            (code @ 1.., None) => Self::PLAIN.into_iter().nth(usize::from(code - 1)),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use data_encoding::HEXLOWER;

    use super::*;

    const KEY: FileKey = FileKey {
        file: FileId::from_bytes([1; 32]),
        agency: AgencyId::from_bytes([2; AgencyId::BYTES]),
    };

    /// Returns the CBOR encoding of a value, in hexadecimal.
    fn cbor_hex(value: &impl serde::Serialize) -> String {
        HEXLOWER.encode(&codec::encode(value))
    }

    #[test]
    fn an_audit_keeps_its_encoding() {
        let audit = Question::Audit(vec![Challenge { key: KEY, chunk: 7, is_wanted: true }]);

        let expected = format!("828184{}{}0701f6", cbor_hex(&KEY.file), cbor_hex(&KEY.agency));
        assert_eq!(HEXLOWER.encode(&audit.encode()), expected);
    }

    #[test]
    fn a_removal_keeps_its_encoding() {
        let position = Position { epoch: 1, seq: 9 };
        let removal = Question::Removal { agency: KEY.agency, position, files: vec![KEY.file] };

        let expected = format!("828084{}010981{}", cbor_hex(&KEY.agency), cbor_hex(&KEY.file));
        assert_eq!(HEXLOWER.encode(&removal.encode()), expected);
        assert_eq!(Question::decode(&removal.encode()), Ok(removal));
    }

    #[test]
    fn an_answer_keeps_its_encoding() {
        let proof = Reply::Proof(Proof { bytes: 1, chunk: vec![0xaa], path: Vec::new() });
        let answer =
            Answer { agency: KEY.agency, replies: vec![proof, Reply::Fetching, Reply::Kept] };

        let expected = format!("82{}838200830141aa808201f68209f6", cbor_hex(&KEY.agency));
        assert_eq!(HEXLOWER.encode(&answer.encode()), expected);
    }

    #[test]
    fn every_plain_reply_survives_a_round_trip() {
        let answer = Answer { agency: KEY.agency, replies: Reply::PLAIN.to_vec() };
        assert_eq!(Answer::decode(&answer.encode()), Ok(answer));
    }

    #[test]
    fn an_audit_has_at_most_64_challenges() {
        let largest = Challenge { key: KEY, chunk: u32::MAX, is_wanted: true };
        let audit = |count| Question::Audit(vec![largest; count]);

        assert_eq!(Question::decode(&audit(CHALLENGES_MAX).encode()), Ok(audit(64)));
        assert_eq!(Question::decode(&audit(65).encode()), Err(INVALID_QUESTION));
    }

    #[test]
    fn an_answer_has_at_most_64_of_the_largest_proofs() {
        let largest =
            Proof { bytes: u64::MAX, chunk: vec![0; 1024], path: vec![[0; 32]; PATH_MAX] };
        let reply = Reply::Proof(largest);
        let answer = |count| Answer { agency: KEY.agency, replies: vec![reply.clone(); count] };

        assert_eq!(Answer::decode(&answer(CHALLENGES_MAX).encode()), Ok(answer(64)));
        assert_eq!(Answer::decode(&answer(65).encode()), Err(INVALID_ANSWER));
    }
}
