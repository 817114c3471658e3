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
        let is_agency_key =
            |key: &&PublicKey| **key == keys.key || key.commitment() == keys.next_key_commitment;
        if let Some(agency_key) = self.keys.iter().find(is_agency_key) {
            return Err(RecoveryKeysError::Own(Box::new(*agency_key)));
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
        // The version follows the one-byte array header.
        if bytes.get(1).copied() != Some(DRAFT_VERSION) {
            return Err(CodecError::Invalid("it was created by another version of Dela").into());
        }

        let DraftBytes(_, statements, name, payload, signatures) =
            codec::decode(bytes, DRAFT_BYTES_MAX)?;
        let agency = Agency::open(statements.into_iter().map(ByteBuf::into_vec).collect())?;
        let payload = payload.into_vec();
        let (keys, _) = agency.read_change(&payload)?;

        let mut draft = Self::begin(agency, name, keys)?;
        if draft.payload != payload {
            return Err(AgencyError::OutOfPlace.into());
        }

        for signature in signatures {
            let signature = signature.into_vec();
            let signer = draft.signer_of(&signature)?;
            draft.add_signature(signer, signature);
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
        self.add_signature(by, part);
        Ok(())
    }

    /// Merges the signatures from another copy of the draft.
    pub fn join(&mut self, other: Self) -> Result<(), RecoveryError> {
        if self.payload != other.payload || self.agency != other.agency {
            return Err(RecoveryError::OtherDraft);
        }
        for (by, part) in other.signed {
            self.add_signature(by, part);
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

    fn add_signature(&mut self, by: PublicKey, part: Vec<u8>) {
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
    use super::super::tests::{
        RECOVERY_A, RECOVERY_B, RECOVERY_C, agency_recovered_to_key_50_by, agency_with_key_1,
        keys_of, secret_key,
    };
    use super::*;

    /// Returns an unsigned draft, which needs two of the three recovery keys.
    fn draft_of_recovery_to_key_50() -> RecoveryDraft {
        RecoveryDraft::begin(agency_with_key_1(), "Ekby".to_owned(), keys_of(50)).unwrap()
    }

    /// Returns a draft as the next holder reads it from a file.
    fn sent_as_file(draft: &RecoveryDraft) -> RecoveryDraft {
        RecoveryDraft::decode(&draft.encode()).unwrap()
    }

    #[test]
    fn drafts_that_two_holders_sign_separately_are_joined_into_a_recovery() {
        let draft = draft_of_recovery_to_key_50();
        let mut signed_by_a = sent_as_file(&draft);
        signed_by_a.sign(&secret_key(RECOVERY_A)).unwrap();
        let mut signed_by_c = sent_as_file(&draft);
        signed_by_c.sign(&secret_key(RECOVERY_C)).unwrap();

        let mut joined = sent_as_file(&signed_by_c);
        joined.join(sent_as_file(&signed_by_a)).unwrap();
        let recovered = sent_as_file(&joined).finish().unwrap();

        assert_eq!(recovered.id(), agency_with_key_1().id());
        assert_eq!(recovered.key_index(), 1);
        assert_eq!(recovered.current(), &keys_of(50));
        let signed_at_once = agency_recovered_to_key_50_by(&[RECOVERY_A, RECOVERY_C]);
        assert_eq!(recovered.current(), signed_at_once.current());
    }

    #[test]
    fn a_holder_who_signs_twice_counts_once() {
        let mut draft = draft_of_recovery_to_key_50();

        draft.sign(&secret_key(RECOVERY_C)).unwrap();
        draft.sign(&secret_key(RECOVERY_C)).unwrap();

        let too_few = AgencyError::Signatures { signed: 1, needed: 2 };
        assert_eq!(draft.finish(), Err(RecoveryError::Agency(too_few)));
    }

    #[test]
    fn a_draft_with_more_signatures_than_the_threshold_can_be_finished() {
        let mut draft = draft_of_recovery_to_key_50();
        for holder in [RECOVERY_C, RECOVERY_A, RECOVERY_B] {
            draft.sign(&secret_key(holder)).unwrap();
        }

        assert_eq!(draft.finish().unwrap().current(), &keys_of(50));
    }

    #[test]
    fn the_agencys_own_key_cannot_sign_a_draft() {
        let own_key = secret_key(1);

        let refused = draft_of_recovery_to_key_50().sign(&own_key);

        assert_eq!(refused, Err(RecoveryError::NotAHolder(Box::new(own_key.public()))));
    }

    #[test]
    fn drafts_for_different_keys_cannot_be_joined() {
        let to_key_60 =
            RecoveryDraft::begin(agency_with_key_1(), String::new(), keys_of(60)).unwrap();

        assert_eq!(draft_of_recovery_to_key_50().join(to_key_60), Err(RecoveryError::OtherDraft));
    }

    #[test]
    fn a_flipped_bit_never_changes_the_payload_of_a_signed_draft() {
        let mut draft = draft_of_recovery_to_key_50();
        draft.sign(&secret_key(RECOVERY_A)).unwrap();
        let bytes = draft.encode();

        for offset in 0..bytes.len() {
            let mut damaged = bytes.clone();
            damaged[offset] ^= 1;

            // Damage to the agency's name goes unnoticed, because the name is not signed.
            if let Ok(decoded) = RecoveryDraft::decode(&damaged) {
                assert_eq!(decoded.payload, draft.payload, "byte {offset}");
            }
        }
    }

    #[test]
    fn a_draft_needs_an_agency_with_recovery_keys() {
        let without = Keys { recovery_threshold: 0, recovery_keys: Vec::new(), ..keys_of(1) };
        let agency = Agency::open(vec![without.sign_inception(&secret_key(1))]).unwrap();
        let begun = RecoveryDraft::begin(agency, String::new(), keys_of(50));
        assert_eq!(begun, Err(RecoveryError::NoRecoveryKeys));
    }

    #[test]
    fn the_threshold_must_be_between_one_and_the_number_of_recovery_keys() {
        let two_keys = vec![secret_key(RECOVERY_A).public(), secret_key(RECOVERY_B).public()];
        let with_threshold = |threshold| RecoveryKeys::new(threshold, two_keys.clone());

        assert_eq!(with_threshold(0), Err(RecoveryKeysError::Threshold { threshold: 0, keys: 2 }));
        assert!(with_threshold(1).is_ok());
        assert!(with_threshold(2).is_ok());
        assert_eq!(with_threshold(3), Err(RecoveryKeysError::Threshold { threshold: 3, keys: 2 }));
    }

    #[test]
    fn recovery_keys_must_be_distinct() {
        let [a, b] = [RECOVERY_A, RECOVERY_B].map(|it| secret_key(it).public());

        let refused = RecoveryKeys::new(2, vec![a, b, a]);

        assert_eq!(refused, Err(RecoveryKeysError::Twice(Box::new(a))));
    }

    #[test]
    fn the_number_of_recovery_keys_is_limited() {
        let too_many = vec![secret_key(RECOVERY_A).public(); RECOVERY_KEYS_MAX + 1];
        assert_eq!(RecoveryKeys::new(1, too_many), Err(RecoveryKeysError::TooMany { keys: 17 }));
    }

    #[test]
    fn the_agencys_own_key_cannot_be_a_recovery_key() {
        let mut keys = keys_of(RECOVERY_A);
        let recovery_keys = RecoveryKeys::new(1, vec![keys.key, secret_key(RECOVERY_B).public()]);

        let refused = recovery_keys.unwrap().name_in(&mut keys);

        assert_eq!(refused, Err(RecoveryKeysError::Own(Box::new(keys.key))));
    }

    #[test]
    fn naming_no_recovery_keys_removes_the_present_ones() {
        let mut keys = keys_of(RECOVERY_A);

        RecoveryKeys::none().name_in(&mut keys).unwrap();

        assert_eq!(keys.recovery_threshold, 0);
        assert_eq!(keys.recovery_keys, []);
    }
}
