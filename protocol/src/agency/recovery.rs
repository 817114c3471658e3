//! Key recovery drafts, which the holders of recovery keys pass around to collect signatures.
//!
//! Invariant: a draft contains everything that its signers need to assess it. It includes the
//! preceding key statements, which identify the agency and the keys that may sign. All signers sign
//! the same bytes, and a draft only accepts signatures from the agency's recovery keys.

use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

use super::{Agency, AgencyError, Change, Keys, SCOPE, combine_signatures};
use crate::codec::{self, CodecError};
use crate::cose::{self, Domain};
use crate::key::{KeyError, PublicKey, SecretKey};
use crate::limits::{RECOVERY_KEYS_MAX, STATEMENT_BYTES_MAX, STATEMENTS_MAX};

/// Why a recovery cannot be prepared.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RecoveryError {
    /// The agency has named no recovery keys.
    #[error("the agency cannot be recovered because it has no recovery keys")]
    NoRecoveryKeys,
    /// The key is not one of the agency's recovery keys.
    #[error("key {0} is not one of the agency's recovery keys")]
    NotAHolder(Box<PublicKey>),
    /// The drafts belong to different recoveries.
    #[error("the drafts belong to different recoveries")]
    OtherDraft,
    /// The key statements are invalid, or there are too few signatures.
    #[error(transparent)]
    Agency(#[from] AgencyError),
    /// The draft cannot be decoded.
    #[error("cannot read the recovery draft: {0}")]
    Codec(#[from] CodecError),
}

/// Why keys cannot be the recovery keys of an agency.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RecoveryKeysError {
    /// There are more keys than the limit.
    #[error("too many recovery keys: got {keys}, but the limit is {RECOVERY_KEYS_MAX}")]
    TooMany {
        /// The number of keys.
        keys: usize,
    },
    /// A key is listed twice.
    #[error("recovery key {0} is given twice, but each key counts only once")]
    Twice(Box<PublicKey>),
    /// A key is the agency's current or next signing key.
    #[error("{0} is the agency's own key, so a thief could use it for recovery too")]
    Own(Box<PublicKey>),
    /// The threshold is zero, or exceeds the number of keys.
    #[error("recovery threshold {threshold} must be between 1 and the number of keys ({keys})")]
    Threshold {
        /// The threshold.
        threshold: u8,
        /// The number of keys.
        keys: usize,
    },
}

/// An agency's recovery keys, and the number of them that must sign a recovery.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct RecoveryKeys {
    threshold: u8,
    keys: Vec<PublicKey>,
}

impl RecoveryKeys {
    /// Validates a list of recovery keys and their threshold.
    pub fn new(threshold: u8, keys: Vec<PublicKey>) -> Result<Self, RecoveryKeysError> {
        if keys.len() > RECOVERY_KEYS_MAX {
            return Err(RecoveryKeysError::TooMany { keys: keys.len() });
        }
        for (index, key) in keys.iter().enumerate() {
            if keys.iter().take(index).any(|other| other == key) {
                return Err(RecoveryKeysError::Twice(Box::new(*key)));
            }
        }
        if threshold == 0 || usize::from(threshold) > keys.len() {
            return Err(RecoveryKeysError::Threshold { threshold, keys: keys.len() });
        }
        Ok(Self { threshold, keys })
    }

    /// Returns the empty list, with which the agency cannot be recovered.
    pub fn none() -> Self {
        Self::default()
    }

    /// Sets them as the recovery keys in `keys`.
    ///
    /// # Errors
    ///
    /// Fails if one of them is the agency's current or next key.
    pub fn name_in(self, keys: &mut Keys) -> Result<(), RecoveryKeysError> {
        let is_own =
            |key: &&PublicKey| **key == keys.key || key.commitment() == keys.next_key_commitment;
        if let Some(own) = self.keys.iter().find(is_own) {
            return Err(RecoveryKeysError::Own(Box::new(*own)));
        }
        keys.recovery_threshold = self.threshold;
        keys.recovery_keys = self.keys;
        Ok(())
    }
}

/// A recovery that is being signed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecoveryDraft {
    agency: Agency,
    name: String,
    keys: Keys,
    payload: Vec<u8>,
    /// Each signer so far, with its `COSE_Sign1`.
    signed: Vec<(PublicKey, Vec<u8>)>,
}

/// The encoded draft: version, preceding statements, agency name, payload, signatures.
#[derive(Serialize, Deserialize)]
struct DraftBytes(u8, Vec<ByteBuf>, String, ByteBuf, Vec<ByteBuf>);

const DRAFT_VERSION: u8 = 2;

/// The maximum size of a draft, in which it and every earlier statement is a recovery signed by all
/// keys.
const DRAFT_BYTES_MAX: usize = (STATEMENTS_MAX + 1) * RECOVERY_KEYS_MAX * STATEMENT_BYTES_MAX;

impl RecoveryDraft {
    /// Starts a recovery that gives `agency` new keys after its existing statements. `name`
    /// identifies the agency to the key holders.
    pub fn begin(agency: Agency, name: String, keys: Keys) -> Result<Self, RecoveryError> {
        if agency.current().recovery_threshold == 0 {
            return Err(RecoveryError::NoRecoveryKeys);
        }
        let payload = agency.change(&keys, Change::Recovery);
        Ok(Self { agency, name, keys, payload, signed: Vec::new() })
    }

    /// Encodes the draft, to be sent to the next signer.
    pub fn encode(&self) -> Vec<u8> {
        let statements = self.agency.statements().iter().cloned().map(ByteBuf::from).collect();
        let signed = self.signed.iter().map(|(_, part)| ByteBuf::from(part.clone())).collect();
        let payload = ByteBuf::from(self.payload.clone());
        codec::encode(&DraftBytes(DRAFT_VERSION, statements, self.name.clone(), payload, signed))
    }

    /// Decodes a draft, and verifies its statements and signatures.
    pub fn decode(bytes: &[u8]) -> Result<Self, RecoveryError> {
        if bytes.get(1).copied() != Some(DRAFT_VERSION) {
            return Err(CodecError::Invalid("it was created by another version of Dela").into());
        }

        let DraftBytes(_, statements, name, payload, signed) =
            codec::decode(bytes, DRAFT_BYTES_MAX)?;
        let agency = Agency::open(statements.into_iter().map(ByteBuf::into_vec).collect())?;
        let payload = payload.into_vec();
        let (keys, _) = agency.read_change(&payload)?;

        let mut draft = Self::begin(agency, name, keys)?;
        if draft.payload != payload {
            return Err(AgencyError::OutOfPlace.into());
        }

        for part in signed {
            let part = part.into_vec();
            let by = draft.signer_of(&part)?;
            draft.take(by, part);
        }
        Ok(draft)
    }

    /// Returns the agency before the recovery.
    pub fn agency(&self) -> &Agency {
        &self.agency
    }

    /// Returns the agency's name, as written by the draft's author.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the agency's new keys.
    pub fn keys(&self) -> &Keys {
        &self.keys
    }

    /// Returns the index of the agency's new key.
    pub fn key_index(&self) -> u32 {
        self.agency.next_index()
    }

    /// Returns the number of signatures required.
    pub fn needed(&self) -> usize {
        usize::from(self.agency.current().recovery_threshold)
    }

    /// Returns the keys that have signed.
    pub fn signers(&self) -> impl Iterator<Item = &PublicKey> {
        self.signed.iter().map(|(key, _)| key)
    }

    /// Signs the draft. Fails unless `key` is one of the agency's recovery keys.
    pub fn sign(&mut self, key: &SecretKey) -> Result<(), RecoveryError> {
        let by = key.public();
        if !self.agency.current().recovery_keys.contains(&by) {
            return Err(RecoveryError::NotAHolder(Box::new(by)));
        }
        let part = cose::sign(key, Domain::Recovery, SCOPE, &self.payload);
        self.take(by, part);
        Ok(())
    }

    /// Merges the signatures from another copy of the draft.
    pub fn join(&mut self, other: Self) -> Result<(), RecoveryError> {
        if self.payload != other.payload || self.agency != other.agency {
            return Err(RecoveryError::OtherDraft);
        }
        for (by, part) in other.signed {
            self.take(by, part);
        }
        Ok(())
    }

    /// Returns the agency with its new keys, if there are enough signatures.
    pub fn finish(&self) -> Result<Agency, RecoveryError> {
        let needed = self.needed();
        let parts = self.signed.iter().take(needed).map(|(_, part)| part.clone()).collect();
        let mut agency = self.agency.clone();
        agency.follow(combine_signatures(parts))?;
        Ok(agency)
    }

    fn take(&mut self, by: PublicKey, part: Vec<u8>) {
        if !self.signers().any(|signer| *signer == by) {
            self.signed.push((by, part));
            self.signed.sort_by(|(one, _), (other, _)| one.as_bytes().cmp(other.as_bytes()));
        }
    }

    /// Returns the recovery key that signed `part`, which must be a signature of this draft.
    fn signer_of(&self, part: &[u8]) -> Result<PublicKey, RecoveryError> {
        let opened = cose::open(part, STATEMENT_BYTES_MAX)?;
        if opened.payload != self.payload {
            return Err(AgencyError::OutOfPlace.into());
        }

        let signature = &opened.signature;
        let has_signed = |key: &&PublicKey| {
            cose::verify(key, Domain::Recovery, SCOPE, &self.payload, signature).is_ok()
        };
        let signer = self.agency.current().recovery_keys.iter().find(has_signed);
        Ok(*signer.ok_or(AgencyError::Signature(KeyError::BadSignature))?)
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::{agency, keys, secret};
    use super::*;

    fn draft() -> RecoveryDraft {
        RecoveryDraft::begin(agency(), "Ekby".to_owned(), keys(50)).unwrap()
    }

    fn passed_on(draft: &RecoveryDraft) -> RecoveryDraft {
        RecoveryDraft::decode(&draft.encode()).unwrap()
    }

    #[test]
    fn a_recovery_is_signed_by_one_holder_at_a_time() {
        let mut one = passed_on(&draft());
        let mut other = passed_on(&draft());
        one.sign(&secret(103)).unwrap();
        one.sign(&secret(103)).unwrap();
        let refused = AgencyError::Signatures { signed: 1, needed: 2 };
        assert_eq!(one.finish(), Err(RecoveryError::Agency(refused)), "one holder, twice");
        other.sign(&secret(101)).unwrap();
        let mut all = passed_on(&one);
        all.join(passed_on(&other)).unwrap();
        let recovered = passed_on(&all).finish().unwrap();
        assert_eq!((recovered.id(), recovered.key_index()), (agency().id(), 1));
        assert_eq!(recovered.current(), &keys(50));
        // The result is the same as when all holders sign at once.
        let table = agency().sign_recovery(&keys(50), &[secret(101), secret(103)]);
        let mut same = agency();
        same.follow(table).unwrap();
        assert_eq!(same.current(), recovered.current());
        all.sign(&secret(102)).unwrap();
        assert_eq!(all.finish().unwrap().current(), &keys(50), "no more than it takes is stated");
    }

    #[test]
    fn a_draft_accepts_only_holders_signatures_of_its_own_payload() {
        let mut draft = draft();
        let stranger = secret(1);
        let refused = RecoveryError::NotAHolder(Box::new(stranger.public()));
        assert_eq!(draft.sign(&stranger), Err(refused), "not the agency's own key either");
        let other = RecoveryDraft::begin(agency(), String::new(), keys(60)).unwrap();
        assert_eq!(draft.clone().join(other), Err(RecoveryError::OtherDraft));
        draft.sign(&secret(101)).unwrap();
        let bytes = draft.encode();
        for at in 0..bytes.len() {
            let mut damaged = bytes.clone();
            damaged[at] ^= 1;
            // The name is not signed, and nothing depends on it.
            let read = RecoveryDraft::decode(&damaged);
            assert!(read.is_err() || read.unwrap().payload == draft.payload, "byte {at}");
        }
    }

    #[test]
    fn a_draft_needs_an_agency_with_recovery_keys() {
        let without = Keys { recovery_threshold: 0, recovery_keys: Vec::new(), ..keys(1) };
        let agency = Agency::open(vec![without.sign_inception(&secret(1))]).unwrap();
        let begun = RecoveryDraft::begin(agency, String::new(), keys(50));
        assert_eq!(begun, Err(RecoveryError::NoRecoveryKeys));
    }

    #[test]
    fn recovery_keys_must_be_distinct_and_reach_their_threshold() {
        let [one, two] = [secret(101).public(), secret(102).public()];
        let threshold = |threshold| RecoveryKeys::new(threshold, vec![one, two]);
        assert!(threshold(1).is_ok() && threshold(2).is_ok());
        assert_eq!(threshold(0), Err(RecoveryKeysError::Threshold { threshold: 0, keys: 2 }));
        assert_eq!(threshold(3), Err(RecoveryKeysError::Threshold { threshold: 3, keys: 2 }));
        let twice = RecoveryKeys::new(2, vec![one, two, one]);
        assert_eq!(twice, Err(RecoveryKeysError::Twice(Box::new(one))));
        let many = vec![one; RECOVERY_KEYS_MAX + 1];
        assert_eq!(RecoveryKeys::new(1, many), Err(RecoveryKeysError::TooMany { keys: 17 }));
        let mut own = keys(101);
        let refused = threshold(1).unwrap().name_in(&mut own);
        assert_eq!(refused, Err(RecoveryKeysError::Own(Box::new(one))));
        RecoveryKeys::none().name_in(&mut own).unwrap();
        assert_eq!((own.recovery_threshold, own.recovery_keys.len()), (0, 0));
    }
}
