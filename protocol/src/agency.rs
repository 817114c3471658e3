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

impl KeyChange {
    fn is_recovery(&self) -> bool {
        self.change == Change::Recovery
    }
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
        let chain_bytes: usize = self.statements.iter().map(Vec::len).sum();
        let bytes = chain_bytes.saturating_add(statement.len());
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

        let mut signers: Vec<&SecretKey> = recovery_keys.iter().collect();
        signers.sort_by_key(|key| *key.public().as_bytes());
        let sign = |key| cose::sign(key, Domain::Recovery, SCOPE, &payload);
        combine_signatures(signers.into_iter().map(sign).collect())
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

        // The signatures must be in the order of their keys, so each key is tried only once.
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
        for (ours, theirs) in self.later.iter().zip(&other.later) {
            // A recovery beats a rotation, and then the greater payload wins.
            let by_kind = ours.is_recovery().cmp(&theirs.is_recovery());
            let order = by_kind.then_with(|| ours.payload.cmp(&theirs.payload));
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
    use crate::catalogue::Catalogue;

    /// The numbers of the agency's recovery keys, any two of which can recover it.
    pub(super) const RECOVERY_A: u8 = 101;
    pub(super) const RECOVERY_B: u8 = 102;
    pub(super) const RECOVERY_C: u8 = 103;

    pub(super) fn secret_key(number: u8) -> SecretKey {
        SecretKey::from_bytes(&[number; 32])
    }

    /// Returns key `number` with a commitment to the next, and two of three recovery keys.
    pub(super) fn keys_of(number: u8) -> Keys {
        let recovery_keys = [RECOVERY_A, RECOVERY_B, RECOVERY_C].map(|it| secret_key(it).public());
        Keys {
            key: secret_key(number).public(),
            next_key_commitment: secret_key(number + 1).public().commitment(),
            recovery_threshold: 2,
            recovery_keys: recovery_keys.to_vec(),
            issued_at: Timestamp::from_millis(u64::from(number)),
        }
    }

    /// Opens an agency whose inception has these keys, and is signed with key 1.
    pub(super) fn agency_with(keys: &Keys) -> Agency {
        Agency::open(vec![keys.sign_inception(&secret_key(1))]).unwrap()
    }

    /// Returns an agency that has key 1, and has committed to key 2 as its next.
    pub(super) fn agency_with_key_1() -> Agency {
        agency_with(&keys_of(1))
    }

    fn following(mut agency: Agency, statement: Vec<u8>) -> Agency {
        agency.follow(statement).unwrap();
        agency
    }

    /// Returns an agency after a rotation from key `number` to the next one.
    fn rotated_from_key(number: u8, agency: Agency) -> Agency {
        let next = number + 1;
        let rotation = agency.sign_rotation(&keys_of(next), &secret_key(number), &secret_key(next));
        following(agency, rotation)
    }

    /// Returns a recovery of `agency_with_key_1` to key 50.
    fn recovery_signed_by(signers: &[u8]) -> Vec<u8> {
        let signers: Vec<SecretKey> = signers.iter().copied().map(secret_key).collect();
        agency_with_key_1().sign_recovery(&keys_of(50), &signers)
    }

    pub(super) fn agency_recovered_to_key_50_by(signers: &[u8]) -> Agency {
        following(agency_with_key_1(), recovery_signed_by(signers))
    }

    fn with_signatures_reversed(statement: &[u8]) -> Vec<u8> {
        let mut parts: Vec<ByteBuf> = codec::decode(statement, SIGNED_BYTES_MAX).unwrap();
        parts.reverse();
        codec::encode(&parts)
    }

    fn rotation_with_one_signature(agency: &Agency, keys: &Keys, signer: &SecretKey) -> Vec<u8> {
        let payload = agency.change(keys, Change::Rotation);
        combine_signatures(vec![cose::sign(signer, Domain::Rotation, SCOPE, &payload)])
    }

    #[test]
    fn an_agency_gets_its_id_and_key_from_its_inception() {
        let inception = keys_of(1).sign_inception(&secret_key(1));

        let agency = Agency::open(vec![inception.clone()]).unwrap();

        assert_eq!(agency.id(), AgencyId::of_inception(&inception));
        assert_eq!(agency.key(0), Some(&secret_key(1).public()));
        assert_eq!(agency.key(1), None);
        assert!(Signer::new(&agency, secret_key(3)).is_none(), "another key cannot sign");
    }

    #[test]
    fn an_inception_signed_by_another_key_is_refused() {
        let forged = keys_of(1).sign_inception(&secret_key(3));
        let refused = AgencyError::Signature(KeyError::BadSignature);
        assert_eq!(Agency::open(vec![forged]), Err(refused));
    }

    #[test]
    fn a_rotation_uses_the_committed_key_and_keeps_the_id() {
        let mut agency = agency_with_key_1();
        let id_before = agency.id();

        let rotation = agency.sign_rotation(&keys_of(2), &secret_key(1), &secret_key(2));
        agency.follow(rotation).unwrap();

        assert_eq!(agency.id(), id_before);
        assert_eq!(agency.key_index(), 1);
        assert_eq!(agency.key(0), Some(&secret_key(1).public()), "old records stay valid");
        assert!(Signer::new(&agency, secret_key(1)).is_none());
        assert!(Signer::new(&agency, secret_key(2)).is_some());
    }

    #[test]
    fn a_rotated_agency_is_reopened_from_its_statements() {
        let agency = rotated_from_key(1, agency_with_key_1());
        assert_eq!(Agency::open(agency.statements().to_vec()), Ok(agency));
    }

    #[test]
    fn a_thief_of_the_present_key_can_state_no_other() {
        // The agency has committed to key 2, which the thief does not have.
        let mut agency = agency_with_key_1();
        let stolen_key = secret_key(1);

        let to_thiefs_key = agency.sign_rotation(&keys_of(66), &stolen_key, &secret_key(66));
        assert_eq!(agency.follow(to_thiefs_key), Err(AgencyError::NotCommitted));

        let to_committed_key = agency.sign_rotation(&keys_of(2), &stolen_key, &stolen_key);
        assert_eq!(agency.follow(to_committed_key), Err(KeyError::BadSignature.into()));

        assert_eq!(agency.statements().len(), 1, "only the inception is kept");
    }

    #[test]
    fn a_thief_of_one_key_cannot_state_it_once_more_with_others_after_it() {
        // A rotation to key 2 needs the signatures of both key 1 and key 2.
        let mut agency = agency_with_key_1();
        let stolen_key = secret_key(2);
        let with_thiefs_successor = Keys { next_key_commitment: [6; 32], ..keys_of(2) };

        let signed_twice = agency.sign_rotation(&with_thiefs_successor, &stolen_key, &stolen_key);
        assert_eq!(agency.follow(signed_twice), Err(KeyError::BadSignature.into()));

        let signed_once = rotation_with_one_signature(&agency, &with_thiefs_successor, &stolen_key);
        assert_eq!(
            agency.follow(signed_once),
            Err(AgencyError::Signatures { signed: 1, needed: 2 })
        );
    }

    #[test]
    fn a_rotation_with_its_signatures_in_another_order_is_refused() {
        let mut agency = agency_with_key_1();
        let rotation = agency.sign_rotation(&keys_of(2), &secret_key(1), &secret_key(2));

        let refused = agency.follow(with_signatures_reversed(&rotation));

        assert_eq!(refused, Err(KeyError::BadSignature.into()));
    }

    #[test]
    fn a_thief_of_two_consecutive_keys_can_restate_the_second_until_a_recovery() {
        let honest = rotated_from_key(1, agency_with_key_1());
        let thiefs_terms = Keys { recovery_threshold: 1, ..keys_of(2) };
        let restatement =
            agency_with_key_1().sign_rotation(&thiefs_terms, &secret_key(1), &secret_key(2));
        let stolen = following(agency_with_key_1(), restatement);
        assert_ne!(
            honest.preferred(&stolen),
            Ordering::Equal,
            "either may win, the same everywhere"
        );

        let recovered = agency_recovered_to_key_50_by(&[RECOVERY_A, RECOVERY_C]);
        assert_eq!(recovered.preferred(&honest), Ordering::Greater);
        assert_eq!(recovered.preferred(&stolen), Ordering::Greater);
    }

    #[test]
    fn the_longest_accepted_chain_fits_in_a_saved_catalogue() {
        // The largest statement is a recovery that names 16 keys and is signed by all of them.
        let holders: Vec<SecretKey> = (100..116).map(secret_key).collect();
        let recovery_keys = holders.iter().map(SecretKey::public).collect();
        let keys = Keys { recovery_threshold: 16, recovery_keys, ..keys_of(1) };
        let mut agency = agency_with(&keys);

        let refusal = loop {
            if let Err(error) = agency.follow(agency.sign_recovery(&keys, &holders)) {
                break error;
            }
        };
        assert!(matches!(refusal, AgencyError::TooLong { .. }), "{refusal}");
        assert!(agency.statements().len() > 8);

        let catalogue = Catalogue::new(agency);
        let reopened = Catalogue::decode(&catalogue.encode(), &FederationId::open("prov"));
        assert_eq!(reopened, Ok(catalogue));
    }

    #[test]
    fn a_statement_that_is_signed_again_is_no_fork_and_loses_nothing() {
        let original = agency_recovered_to_key_50_by(&[RECOVERY_A, RECOVERY_B]);
        let signed_again = agency_recovered_to_key_50_by(&[RECOVERY_B, RECOVERY_C]);
        assert_ne!(original.statements(), signed_again.statements());

        assert_eq!(original.preferred(&signed_again), Ordering::Equal);
        assert!(original.has_stated(signed_again.statements()));
        assert!(signed_again.continues(&original));

        // A later rotation continues both, whoever signed the recovery before it.
        let rotated = rotated_from_key(50, original);
        assert_eq!(rotated.preferred(&signed_again), Ordering::Greater);
        assert!(rotated.continues(&signed_again));
        assert!(!signed_again.has_stated(rotated.statements()));
    }

    #[test]
    fn a_recovery_with_its_signatures_in_another_order_is_refused() {
        let recovery = recovery_signed_by(&[RECOVERY_B, RECOVERY_C]);

        let refused = agency_with_key_1().follow(with_signatures_reversed(&recovery));

        assert_eq!(refused, Err(KeyError::BadSignature.into()));
    }

    #[test]
    fn a_statement_cannot_be_followed_twice() {
        let mut agency = agency_with_key_1();
        let rotation = agency.sign_rotation(&keys_of(2), &secret_key(1), &secret_key(2));
        agency.follow(rotation.clone()).unwrap();

        assert_eq!(agency.follow(rotation), Err(AgencyError::OutOfPlace));
    }

    #[test]
    fn a_statement_is_not_valid_for_another_agency_with_the_same_keys() {
        let rotation =
            agency_with_key_1().sign_rotation(&keys_of(2), &secret_key(1), &secret_key(2));
        let mut founded_later =
            agency_with(&Keys { issued_at: Timestamp::from_millis(7), ..keys_of(1) });

        assert_eq!(founded_later.follow(rotation), Err(AgencyError::OutOfPlace));
    }

    #[test]
    fn a_recovery_needs_exactly_the_threshold_of_signatures() {
        let recover_by = |signers: &[u8]| agency_with_key_1().follow(recovery_signed_by(signers));
        let wrong_count = |signed| Err(AgencyError::Signatures { signed, needed: 2 });

        assert!(recover_by(&[]).is_err());
        assert_eq!(recover_by(&[RECOVERY_A]), wrong_count(1));
        assert_eq!(recover_by(&[RECOVERY_A, RECOVERY_C]), Ok(()));
        assert_eq!(recover_by(&[RECOVERY_A, RECOVERY_B, RECOVERY_C]), wrong_count(3));
    }

    #[test]
    fn a_recovery_needs_the_signatures_of_distinct_recovery_keys() {
        let recover_by = |signers: &[u8]| agency_with_key_1().follow(recovery_signed_by(signers));
        let current_key = 1;

        assert_eq!(recover_by(&[RECOVERY_A, RECOVERY_A]), Err(KeyError::BadSignature.into()));
        assert_eq!(recover_by(&[RECOVERY_A, current_key]), Err(KeyError::BadSignature.into()));
    }

    #[test]
    fn a_recovery_key_that_is_named_twice_counts_once() {
        let recovery_keys = [RECOVERY_A, RECOVERY_B, RECOVERY_A].map(|it| secret_key(it).public());
        let keys =
            Keys { recovery_threshold: 2, recovery_keys: recovery_keys.to_vec(), ..keys_of(1) };
        let mut agency = agency_with(&keys);

        let recovery =
            agency.sign_recovery(&keys, &[secret_key(RECOVERY_A), secret_key(RECOVERY_A)]);

        assert_eq!(agency.follow(recovery), Err(KeyError::BadSignature.into()));
    }

    #[test]
    fn an_agency_without_recovery_keys_cannot_be_recovered() {
        let keys = Keys { recovery_threshold: 0, recovery_keys: Vec::new(), ..keys_of(1) };
        let mut agency = agency_with(&keys);
        let unsigned = agency.sign_recovery(&keys, &[]);
        let signed = agency.sign_recovery(&keys, &[secret_key(RECOVERY_A)]);

        assert!(agency.follow(unsigned).is_err());
        assert_eq!(agency.follow(signed), Err(KeyError::BadSignature.into()));
    }

    #[test]
    fn a_recovery_is_preferred_to_any_number_of_rival_rotations() {
        let recovered = agency_recovered_to_key_50_by(&[RECOVERY_A, RECOVERY_B]);
        let rotated_once = rotated_from_key(1, agency_with_key_1());
        let rotated_twice = rotated_from_key(2, rotated_once.clone());

        assert_eq!(recovered.preferred(&rotated_once), Ordering::Greater);
        assert_eq!(recovered.preferred(&rotated_twice), Ordering::Greater);
        assert!(!rotated_twice.continues(&recovered));
    }

    #[test]
    fn a_chain_is_preferred_to_its_own_beginning() {
        let original = agency_with_key_1();
        let rotated_twice = rotated_from_key(2, rotated_from_key(1, original.clone()));

        assert!(rotated_twice.continues(&original));
        assert_eq!(rotated_twice.preferred(&original), Ordering::Greater);
    }

    #[test]
    fn statements_of_another_version_are_reported_as_unknown() {
        let other_version = 1;
        let payload = codec::encode(&InceptionPayload(other_version, KeysPayload::of(&keys_of(1))));
        let inception = cose::sign(&secret_key(1), Domain::Inception, SCOPE, &payload);

        assert_eq!(Agency::open(vec![inception]), Err(AgencyError::UnknownStatement));
    }
}
