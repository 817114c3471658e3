//! Agency identity: the chain of key statements, which starts with the inception and records each
//! key rotation and recovery.
//!
//! Invariants: an agency's id is the hash of its inception statement, not of a key. Key statements
//! are valid in every federation, so an agency keeps its identity when it moves; only the data that
//! it signs is tied to one federation. Each statement commits to the next key and lists the
//! recovery keys. The next key is either the committed one, in which case both the old and the new
//! key sign the statement, or one that enough recovery keys agree on. A thief with any single key
//! therefore cannot make a statement: neither the next one, nor a replacement for the one that
//! introduced that key. Records and heads identify their signing key by its index, starting at 0.
//!
//! A thief with two consecutive keys can make a rival statement at the same place in the chain. All
//! nodes that know both chains prefer the same one ([`Agency::preferred`]). Recovery beats
//! rotation, so the recovery keys always prevail. The choice depends on the content of a statement
//! and not on its signatures, so signing the same statement again changes nothing.
//!
//! The commitment to the next key is the pre-rotation of KERI (Smith, "Key Event Receipt
//! Infrastructure", arXiv:1907.02143).

use core::cmp::Ordering;

use serde::{Deserialize, Serialize};
use serde_bytes::{ByteArray, ByteBuf};

use crate::codec::{self, CodecError};
use crate::cose::{self, Domain};
use crate::id::{AgencyId, FederationId};
use crate::key::{KeyError, PublicKey, SecretKey};
use crate::limits::{RECOVERY_KEYS_MAX, STATEMENT_BYTES_MAX, STATEMENTS_BYTES_MAX, STATEMENTS_MAX};
use crate::time::Timestamp;

mod recovery;

pub use recovery::{RecoveryDraft, RecoveryError, RecoveryKeys, RecoveryKeysError};

/// Returns the IRI of an agency, under which it publishes its profile
/// ([`RecordKind::Profile`](crate::record::RecordKind::Profile)).
pub fn profile_iri(agency: &AgencyId) -> String {
    format!("{PROFILE}{agency}")
}

/// Returns the agency that a profile IRI refers to.
pub fn agency_of_profile(iri: &str) -> Option<AgencyId> {
    iri.strip_prefix(PROFILE)?.parse().ok()
}

const PROFILE: &str = "urn:dela:agency:";

/// Why a chain of key statements is invalid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum AgencyError {
    /// There are no statements.
    #[error("an agency without an inception statement")]
    NoInception,
    /// There are more statements than an agency may make.
    #[error("{statements} key statements, where at most {STATEMENTS_MAX} are allowed")]
    TooMany {
        /// The number of statements.
        statements: usize,
    },
    /// The statements exceed the limit on their total size.
    #[error("key statements of {bytes} bytes, where at most {STATEMENTS_BYTES_MAX} are kept")]
    TooLong {
        /// Their total size in bytes.
        bytes: usize,
    },
    /// A statement is of a kind that this version does not know.
    #[error("a key statement of another version of Dela: it cannot be followed from here")]
    UnknownStatement,
    /// A statement belongs to another agency, or to another place in the chain.
    #[error("a key statement that does not follow from the one before it")]
    OutOfPlace,
    /// The previous statement did not commit to the new key.
    #[error("a new key that the statement before it did not commit to")]
    NotCommitted,
    /// A statement has too few or too many signatures.
    #[error("a key statement signed by {signed} of the {needed} keys that it takes")]
    Signatures {
        /// The number of signatures.
        signed: usize,
        /// The required number.
        needed: usize,
    },
    /// A statement cannot be decoded.
    #[error("a key statement that cannot be read: {0}")]
    Codec(#[from] CodecError),
    /// A statement has an invalid signature.
    #[error("a key statement that cannot be verified: {0}")]
    Signature(#[from] KeyError),
}

/// The keys that one statement gives an agency.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Keys {
    /// The key that signs from now on.
    pub key: PublicKey,
    /// The commitment to the next key ([`PublicKey::commitment`]).
    pub next_key_commitment: [u8; 32],
    /// The number of recovery keys that must sign a recovery, or 0 if there are none.
    pub recovery_threshold: u8,
    /// The keys that can recover the agency. May be empty.
    pub recovery_keys: Vec<PublicKey>,
    /// The signing time, according to the agency.
    pub issued_at: Timestamp,
}

/// The wire format of keys: key, next key, threshold, recovery keys, time.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct KeysPayload(PublicKey, ByteArray<32>, u8, Vec<PublicKey>, Timestamp);

/// The payload of an inception: version, keys.
#[derive(Serialize, Deserialize)]
struct InceptionPayload(u8, KeysPayload);

/// The payload of a key change: version, 1 for a rotation or 2 for a recovery, agency, index of the
/// new key, keys.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct ChangePayload(u8, u8, AgencyId, u32, KeysPayload);

/// Statements of version 1 were valid in one federation only.
const VERSION: u8 = 2;

/// Key statements are valid in every federation.
const SCOPE: &FederationId = &FederationId::ANY;

impl KeysPayload {
    fn of(keys: &Keys) -> Self {
        Self(
            keys.key,
            ByteArray::new(keys.next_key_commitment),
            keys.recovery_threshold,
            keys.recovery_keys.clone(),
            keys.issued_at,
        )
    }

    /// Validates the recovery threshold, and converts from the wire format.
    fn read(self) -> Result<Keys, AgencyError> {
        let Self(key, next, recovery_threshold, recovery_keys, issued_at) = self;
        let threshold = usize::from(recovery_threshold);
        if recovery_keys.len() > RECOVERY_KEYS_MAX || threshold > recovery_keys.len() {
            return Err(CodecError::Invalid("a recovery threshold beyond its keys").into());
        }
        if threshold == 0 && !recovery_keys.is_empty() {
            return Err(CodecError::Invalid("recovery keys of which none must agree").into());
        }

        let next_key_commitment = next.into_array();
        Ok(Keys { key, next_key_commitment, recovery_threshold, recovery_keys, issued_at })
    }
}

impl Keys {
    /// Signs an inception with its own key and returns its exact bytes, whose
    /// hash is the agency's id.
    pub fn sign_inception(&self, key: &SecretKey) -> Vec<u8> {
        let payload = InceptionPayload(VERSION, KeysPayload::of(self));
        cose::sign(key, Domain::Inception, SCOPE, &codec::encode(&payload))
    }

    fn open(bytes: &[u8]) -> Result<Self, AgencyError> {
        let opened = cose::open(bytes, STATEMENT_BYTES_MAX)?;
        // The version follows the one-byte array header. It is read before decoding, because
        // another version may have other fields.
        let version = opened.payload.get(1).copied();
        if version != Some(VERSION) {
            return Err(AgencyError::UnknownStatement);
        }

        let InceptionPayload(_, keys) = codec::decode(&opened.payload, STATEMENT_BYTES_MAX)?;
        let keys = keys.read()?;
        cose::verify(&keys.key, Domain::Inception, SCOPE, &opened.payload, &opened.signature)?;
        Ok(keys)
    }
}

/// An agency with a verified chain of key statements.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Agency {
    id: AgencyId,
    statements: Vec<Vec<u8>>,
    inception: Keys,
    /// The decoded statements after the inception, in order.
    later: Vec<KeyChange>,
}

/// A decoded rotation or recovery.
#[derive(Debug, Clone, PartialEq, Eq)]
struct KeyChange {
    keys: Keys,
    change: Change,
    /// The signed payload.
    payload: Vec<u8>,
}

impl Agency {
    /// Verifies an agency's statements, which start with the inception.
    pub fn open(statements: Vec<Vec<u8>>) -> Result<Self, AgencyError> {
        if statements.len() > STATEMENTS_MAX {
            return Err(AgencyError::TooMany { statements: statements.len() });
        }

        let mut statements = statements.into_iter();
        let first = statements.next().ok_or(AgencyError::NoInception)?;
        let inception = Keys::open(&first)?;
        let id = AgencyId::of_inception(&first);
        let mut agency = Self { id, statements: vec![first], inception, later: Vec::new() };
        statements.try_for_each(|statement| agency.follow(statement))?;
        Ok(agency)
    }

    /// Appends the next statement, which is a rotation or a recovery.
    ///
    /// # Errors
    ///
    /// Fails if it does not follow from the previous statements. The agency is then unchanged.
    pub fn follow(&mut self, statement: Vec<u8>) -> Result<(), AgencyError> {
        if self.statements.len() >= STATEMENTS_MAX {
            return Err(AgencyError::TooMany { statements: self.statements.len() + 1 });
        }
        let before: usize = self.statements.iter().map(Vec::len).sum();
        let bytes = before.saturating_add(statement.len());
        if bytes > STATEMENTS_BYTES_MAX {
            return Err(AgencyError::TooLong { bytes });
        }

        let signed = MultiSigned::open(&statement)?;
        let (keys, change) = self.read_change(&signed.payload)?;
        match change {
            Change::Recovery => self.verify_recovery(&signed)?,
            Change::Rotation | Change::Inception => self.verify_rotation(&signed, &keys)?,
        }

        self.statements.push(statement);
        self.later.push(KeyChange { keys, change, payload: signed.payload });
        Ok(())
    }

    /// Signs a rotation from `present` to `key`, to which the agency has committed. `keys` is the
    /// content of the new statement.
    pub fn sign_rotation(&self, keys: &Keys, present: &SecretKey, key: &SecretKey) -> Vec<u8> {
        let payload = self.change(keys, Change::Rotation);
        let sign = |key| cose::sign(key, Domain::Rotation, SCOPE, &payload);
        combine_signatures([present, key].map(sign).to_vec())
    }

    /// Signs the statement by which the holders of recovery keys give the agency
    /// new keys.
    pub fn sign_recovery(&self, keys: &Keys, recovery_keys: &[SecretKey]) -> Vec<u8> {
        let payload = self.change(keys, Change::Recovery);

        let mut by: Vec<&SecretKey> = recovery_keys.iter().collect();
        by.sort_by_key(|key| *key.public().as_bytes());
        let sign = |key| cose::sign(key, Domain::Recovery, SCOPE, &payload);
        combine_signatures(by.into_iter().map(sign).collect())
    }

    fn change(&self, keys: &Keys, change: Change) -> Vec<u8> {
        let kind = if change == Change::Recovery { RECOVERY } else { ROTATION };
        let keys = KeysPayload::of(keys);
        codec::encode(&ChangePayload(VERSION, kind, self.id, self.next_index(), keys))
    }

    fn next_index(&self) -> u32 {
        u32::try_from(self.statements.len()).unwrap_or(u32::MAX)
    }

    fn read_change(&self, payload: &[u8]) -> Result<(Keys, Change), AgencyError> {
        // The version follows the one-byte array header.
        if payload.get(1).copied() != Some(VERSION) {
            return Err(AgencyError::UnknownStatement);
        }

        let ChangePayload(_, kind, agency, index, keys) =
            codec::decode(payload, STATEMENT_BYTES_MAX)?;
        let change = match kind {
            ROTATION => Change::Rotation,
            RECOVERY => Change::Recovery,
            _ => return Err(AgencyError::UnknownStatement),
        };
        if (agency, index) != (self.id, self.next_index()) {
            return Err(AgencyError::OutOfPlace);
        }
        Ok((keys.read()?, change))
    }

    /// Checks that the current key and the next one have signed, in that order.
    fn verify_rotation(&self, signed: &MultiSigned, keys: &Keys) -> Result<(), AgencyError> {
        if keys.key.commitment() != self.current().next_key_commitment {
            return Err(AgencyError::NotCommitted);
        }
        signed.expect_signatures(2)?;

        let signers = [&self.current().key, &keys.key];
        for (key, signature) in signers.into_iter().zip(&signed.signatures) {
            signed.verify(key, Domain::Rotation, signature)?;
        }
        Ok(())
    }

    /// Checks that exactly the required number of recovery keys have signed, in the order of their
    /// bytes. This gives each set of signers one encoding, and each key is tried once.
    fn verify_recovery(&self, signed: &MultiSigned) -> Result<(), AgencyError> {
        let needed = usize::from(self.current().recovery_threshold);
        signed.expect_signatures(needed.max(1))?;

        let mut signers: Vec<&PublicKey> = self.current().recovery_keys.iter().collect();
        signers.sort_unstable_by_key(|key| *key.as_bytes());
        signers.dedup();

        let mut untried = signers.into_iter();
        for signature in &signed.signatures {
            let has_signed =
                |key: &PublicKey| signed.verify(key, Domain::Recovery, signature).is_ok();
            if !untried.any(has_signed) {
                return Err(KeyError::BadSignature.into());
            }
        }
        Ok(())
    }

    /// Returns the agency's id.
    pub fn id(&self) -> AgencyId {
        self.id
    }

    /// Returns the exact bytes of its statements, the inception first.
    pub fn statements(&self) -> &[Vec<u8>] {
        &self.statements
    }

    /// Returns its current keys.
    pub fn current(&self) -> &Keys {
        self.later.last().map_or(&self.inception, |later| &later.keys)
    }

    /// Returns the index of its current signing key, counted from 0.
    pub fn key_index(&self) -> u32 {
        self.next_index().saturating_sub(1)
    }

    /// Returns the key with this index, counted from 0.
    pub fn key(&self, index: u32) -> Option<&PublicKey> {
        self.history().nth(usize::try_from(index).ok()?).map(|(keys, _)| &keys.key)
    }

    /// Returns the keys and kind of each statement, starting with the inception.
    pub fn history(&self) -> impl Iterator<Item = (&Keys, Change)> {
        let later = self.later.iter().map(|later| (&later.keys, later.change));
        core::iter::once((&self.inception, Change::Inception)).chain(later)
    }

    /// Compares two chains of one agency's statements. All nodes prefer the greater. If one chain
    /// extends the other, the longer wins. Otherwise, at the first difference, a recovery beats a
    /// rotation, and then the greater payload wins.
    pub fn preferred(&self, other: &Self) -> Ordering {
        let is_recovery = |later: &KeyChange| later.change == Change::Recovery;
        for (ours, theirs) in self.later.iter().zip(&other.later) {
            let order =
                (is_recovery(ours), &ours.payload).cmp(&(is_recovery(theirs), &theirs.payload));
            if order != Ordering::Equal {
                return order;
            }
        }
        self.later.len().cmp(&other.later.len())
    }

    /// Returns whether this chain equals or extends `other`.
    pub fn continues(&self, other: &Self) -> bool {
        self.has_stated(&other.statements)
    }

    /// Returns whether this chain starts with the payloads of these statements. Their signatures
    /// are ignored.
    pub fn has_stated(&self, statements: &[Vec<u8>]) -> bool {
        let is_known = |(place, statement): (usize, &Vec<u8>)| {
            let known = self.statements.get(place).is_some_and(|known| known == statement);
            let later = place.checked_sub(1).and_then(|place| self.later.get(place));
            known || later.is_some_and(|later| MultiSigned::has_payload(statement, &later.payload))
        };
        statements.iter().enumerate().all(is_known)
    }
}

/// The kind of statement that gave an agency its keys.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Change {
    /// Its first statement.
    Inception,
    /// A change to the key that it had committed to.
    Rotation,
    /// A change signed by its recovery keys.
    Recovery,
}

/// The kind of a statement, in its payload.
const ROTATION: u8 = 1;
const RECOVERY: u8 = 2;

/// A payload signed by several keys: an array of `COSE_Sign1` that all have the same payload.
#[derive(Debug)]
struct MultiSigned {
    payload: Vec<u8>,
    signatures: Vec<[u8; 64]>,
}

impl MultiSigned {
    /// Splits a statement into its payload and its signatures, without verifying them. Every part
    /// must have the same payload.
    fn open(statement: &[u8]) -> Result<Self, AgencyError> {
        let parts: Vec<ByteBuf> = codec::decode(statement, SIGNED_BYTES_MAX)?;
        let mut signed = Self { payload: Vec::new(), signatures: Vec::new() };
        for part in parts {
            let opened = cose::open(&part, STATEMENT_BYTES_MAX)?;
            if !signed.signatures.is_empty() && opened.payload != signed.payload {
                return Err(AgencyError::OutOfPlace);
            }
            signed.payload = opened.payload;
            signed.signatures.push(opened.signature);
        }
        Ok(signed)
    }

    fn has_payload(statement: &[u8], payload: &[u8]) -> bool {
        Self::open(statement).is_ok_and(|signed| signed.payload == payload)
    }

    fn expect_signatures(&self, needed: usize) -> Result<(), AgencyError> {
        let signed = self.signatures.len();
        if signed == needed { Ok(()) } else { Err(AgencyError::Signatures { signed, needed }) }
    }

    fn verify(
        &self,
        key: &PublicKey,
        domain: Domain,
        signature: &[u8; 64],
    ) -> Result<(), KeyError> {
        cose::verify(key, domain, SCOPE, &self.payload, signature)
    }
}

/// Combines several signatures of one payload into one statement.
fn combine_signatures(signed: Vec<Vec<u8>>) -> Vec<u8> {
    codec::encode(&signed.into_iter().map(ByteBuf::from).collect::<Vec<_>>())
}

/// The maximum size of a statement: a recovery signed by every recovery key.
const SIGNED_BYTES_MAX: usize = RECOVERY_KEYS_MAX * STATEMENT_BYTES_MAX;

/// An agency's id and current secret key, which together allow publishing.
#[derive(Debug, Clone)]
pub struct Signer {
    pub(crate) agency: AgencyId,
    pub(crate) key: SecretKey,
    pub(crate) key_index: u32,
}

impl Signer {
    /// Returns a signer for `agency`, or `None` if `key` is not its current key.
    pub fn new(agency: &Agency, key: SecretKey) -> Option<Self> {
        let key_index = agency.key_index();
        (key.public() == agency.current().key).then_some(Self { agency: agency.id, key, key_index })
    }

    /// Returns the agency that this signs for.
    pub fn agency(&self) -> AgencyId {
        self.agency
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    pub(super) fn secret(byte: u8) -> SecretKey {
        SecretKey::from_bytes(&[byte; 32])
    }

    /// Returns key `number` with a commitment to the next, and the recovery keys 101, 102 and 103
    /// with a threshold of two.
    pub(super) fn keys(number: u8) -> Keys {
        Keys {
            key: secret(number).public(),
            next_key_commitment: secret(number + 1).public().commitment(),
            recovery_threshold: 2,
            recovery_keys: [101, 102, 103].map(|byte| secret(byte).public()).to_vec(),
            issued_at: Timestamp::from_millis(u64::from(number)),
        }
    }

    pub(super) fn agency() -> Agency {
        Agency::open(vec![keys(1).sign_inception(&secret(1))]).unwrap()
    }

    #[test]
    fn an_agency_gets_its_id_and_key_from_its_inception() {
        let bytes = keys(1).sign_inception(&secret(1));
        let agency = Agency::open(vec![bytes.clone()]).unwrap();
        assert_eq!(agency.id(), AgencyId::of_inception(&bytes));
        assert_eq!(agency.key(0), Some(&secret(1).public()));
        assert_eq!(agency.key(1), None);
        assert!(Signer::new(&agency, secret(3)).is_none());
    }

    #[test]
    fn an_inception_signed_by_another_key_is_refused() {
        let forged = keys(1).sign_inception(&secret(3));
        let refused = AgencyError::Signature(KeyError::BadSignature);
        assert_eq!(Agency::open(vec![forged]), Err(refused));
    }

    #[test]
    fn a_rotation_uses_the_committed_key_and_keeps_the_id() {
        let mut agency = agency();
        let before = agency.id();
        agency.follow(agency.sign_rotation(&keys(2), &secret(1), &secret(2))).unwrap();
        assert_eq!((agency.id(), agency.key_index()), (before, 1));
        assert_eq!(agency.key(0), Some(&secret(1).public()), "old records stay valid");
        assert!(
            Signer::new(&agency, secret(1)).is_none() && Signer::new(&agency, secret(2)).is_some()
        );
        assert_eq!(Agency::open(agency.statements().to_vec()).as_ref(), Ok(&agency));
    }

    #[test]
    fn a_thief_of_the_present_key_can_state_no_other() {
        let mut agency = agency();
        let own = agency.sign_rotation(&keys(66), &secret(1), &secret(66));
        assert_eq!(agency.follow(own), Err(AgencyError::NotCommitted));
        let posing = agency.sign_rotation(&keys(2), &secret(1), &secret(1));
        assert_eq!(agency.follow(posing), Err(KeyError::BadSignature.into()));
        assert_eq!(agency.statements().len(), 1, "nothing of it was kept");
    }

    #[test]
    fn a_thief_of_one_key_cannot_state_it_once_more_with_others_after_it() {
        let began = agency();
        // The thief has the second key, and signs with it in both places.
        let elsewhere = Keys { next_key_commitment: [6; 32], ..keys(2) };
        let restated = began.sign_rotation(&elsewhere, &secret(2), &secret(2));
        assert_eq!(began.clone().follow(restated), Err(KeyError::BadSignature.into()));
        let part = cose::sign(
            &secret(2),
            Domain::Rotation,
            SCOPE,
            &began.change(&elsewhere, Change::Rotation),
        );
        let alone = Err(AgencyError::Signatures { signed: 1, needed: 2 });
        assert_eq!(began.clone().follow(combine_signatures(vec![part])), alone);
        let both = began.sign_rotation(&keys(2), &secret(1), &secret(2));
        let turned: Vec<ByteBuf> = codec::decode(&both, SIGNED_BYTES_MAX).unwrap();
        let turned = codec::encode(&turned.into_iter().rev().collect::<Vec<_>>());
        assert_eq!(began.clone().follow(turned), Err(KeyError::BadSignature.into()));
    }

    #[test]
    fn a_thief_of_two_consecutive_keys_can_restate_the_second_until_a_recovery() {
        let rotated = |keys: &Keys| {
            let mut agency = agency();
            agency.follow(agency.sign_rotation(keys, &secret(1), &secret(2))).unwrap();
            agency
        };
        let own = rotated(&keys(2));
        let thief = rotated(&Keys { recovery_threshold: 1, ..keys(2) });
        assert_ne!(own.preferred(&thief), Ordering::Equal, "all choose the same, whichever it is");
        let mut recovered = agency();
        let by = [101, 103].map(secret);
        recovered.follow(recovered.sign_recovery(&keys(50), &by)).unwrap();
        for line in [own, thief] {
            assert_eq!(recovered.preferred(&line), Ordering::Greater);
        }
    }

    /// Any chain that is accepted must fit in a saved catalogue.
    #[test]
    fn the_longest_accepted_chain_fits_in_a_saved_catalogue() {
        let holders: Vec<SecretKey> = (100..116).map(secret).collect();
        let recovery_keys = holders.iter().map(SecretKey::public).collect();
        let keys = Keys { recovery_threshold: 16, recovery_keys, ..keys(1) };
        let mut agency = Agency::open(vec![keys.sign_inception(&secret(1))]).unwrap();
        let refused = loop {
            let statement = agency.sign_recovery(&keys, &holders);
            if let Err(error) = agency.follow(statement) {
                break error;
            }
        };
        assert!(matches!(refused, AgencyError::TooLong { .. }), "{refused}");
        assert!(agency.statements().len() > 8);
        let catalogue = crate::catalogue::Catalogue::new(agency);
        let federation = FederationId::open("prov");
        let saved = catalogue.encode();
        assert_eq!(crate::catalogue::Catalogue::decode(&saved, &federation), Ok(catalogue));
    }

    #[test]
    fn a_statement_that_is_signed_again_is_no_fork_and_loses_nothing() {
        let line = |by: [u8; 2]| {
            let mut agency = agency();
            agency.follow(agency.sign_recovery(&keys(50), &by.map(secret))).unwrap();
            agency
        };
        let mut one = line([101, 102]);
        let other = line([102, 103]);
        assert_ne!(one.statements(), other.statements());
        assert_eq!(one.preferred(&other), Ordering::Equal);
        assert!(one.has_stated(other.statements()) && other.continues(&one));
        one.follow(one.sign_rotation(&keys(51), &secret(50), &secret(51))).unwrap();
        assert_eq!(one.preferred(&other), Ordering::Greater, "whoever signed what is before");
        assert!(one.continues(&other) && !other.has_stated(one.statements()));
        // With its signatures in another order, the statement is invalid.
        let both: Vec<ByteBuf> = codec::decode(&other.statements()[1], SIGNED_BYTES_MAX).unwrap();
        let turned = codec::encode(&both.into_iter().rev().collect::<Vec<_>>());
        assert_eq!(agency().follow(turned), Err(KeyError::BadSignature.into()));
    }

    #[test]
    fn a_statement_is_valid_only_for_its_agency_and_index() {
        let mut one = agency();
        let second = one.sign_rotation(&keys(2), &secret(1), &secret(2));
        one.follow(second.clone()).unwrap();
        assert_eq!(one.follow(second.clone()), Err(AgencyError::OutOfPlace));
        let later = Keys { issued_at: Timestamp::from_millis(7), ..keys(1) };
        let mut other = Agency::open(vec![later.sign_inception(&secret(1))]).unwrap();
        assert_eq!(other.follow(second), Err(AgencyError::OutOfPlace));
    }

    #[test]
    fn a_recovery_needs_exactly_the_threshold_of_distinct_keys() {
        let agency = agency();
        let signed_by = |by: &[u8]| {
            let by: Vec<SecretKey> = by.iter().copied().map(secret).collect();
            agency.clone().follow(agency.sign_recovery(&keys(50), &by))
        };
        assert_eq!(signed_by(&[101, 103]), Ok(()));
        for by in [&[101, 102, 103][..], &[101]] {
            let refused = AgencyError::Signatures { signed: by.len(), needed: 2 };
            assert_eq!(signed_by(by), Err(refused), "{by:?}: neither more nor fewer");
        }
        assert!(signed_by(&[]).is_err());
        let refused = Err(AgencyError::Signature(KeyError::BadSignature));
        assert_eq!(signed_by(&[101, 101]), refused, "the same key twice");
        assert_eq!(signed_by(&[101, 1]), refused, "the present key is no recovery key");
    }

    #[test]
    fn a_recovery_key_that_is_named_twice_counts_once() {
        let [one, two] = [101, 102].map(|byte| secret(byte).public());
        let keys = Keys { recovery_keys: vec![one, two, one], ..keys(1) };
        let mut agency = Agency::open(vec![keys.sign_inception(&secret(1))]).unwrap();
        let statement = agency.sign_recovery(&keys, &[secret(101), secret(101)]);
        assert_eq!(agency.follow(statement), Err(KeyError::BadSignature.into()));
    }

    #[test]
    fn an_agency_without_recovery_keys_cannot_be_recovered() {
        let keys = Keys { recovery_threshold: 0, recovery_keys: Vec::new(), ..keys(1) };
        let mut agency = Agency::open(vec![keys.sign_inception(&secret(1))]).unwrap();
        let statement = agency.sign_recovery(&keys, &[]);
        assert!(agency.follow(statement).is_err());
        let statement = agency.sign_recovery(&keys, &[secret(101)]);
        assert_eq!(agency.follow(statement), Err(KeyError::BadSignature.into()));
    }

    #[test]
    fn a_recovery_is_preferred_to_a_rival_rotation() {
        let followed = |statement: Vec<u8>| {
            let mut agency = agency();
            agency.follow(statement).unwrap();
            agency
        };
        let mut stolen = followed(agency().sign_rotation(&keys(2), &secret(1), &secret(2)));
        let by = [secret(101), secret(102)];
        let recovered = followed(agency().sign_recovery(&keys(50), &by));
        assert_eq!(recovered.preferred(&stolen), Ordering::Greater);
        stolen.follow(stolen.sign_rotation(&keys(3), &secret(2), &secret(3))).unwrap();
        assert_eq!(recovered.preferred(&stolen), Ordering::Greater, "however long the other is");
        assert_eq!(stolen.preferred(&agency()), Ordering::Greater);
        assert!(stolen.continues(&agency()) && !stolen.continues(&recovered));
    }

    #[test]
    fn statements_of_another_version_are_reported_as_unknown() {
        let mut payload = codec::encode(&InceptionPayload(VERSION, KeysPayload::of(&keys(1))));
        if let Some(version) = payload.get_mut(1) {
            *version = 1;
        }
        let bytes = cose::sign(&secret(1), Domain::Inception, SCOPE, &payload);
        assert_eq!(Agency::open(vec![bytes]), Err(AgencyError::UnknownStatement));
    }
}
