//! `COSE_Sign1` (RFC 9052, section 4.2) with EdDSA: the signature envelope for all signed objects.
//!
//! Invariant: signatures are domain-separated. The external additional data is the name of the
//! object's type and version followed by the federation id, so a record cannot be passed off as a
//! head or replayed in another federation. This adds no bytes on the wire.
//!
//! Only one form is accepted: tag 18, the protected header `{1: -8}` (EdDSA), an empty unprotected
//! header, and an embedded payload and signature. Any COSE library can verify it, which
//! scripts/interop checks with one such library.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_bytes::{ByteArray, Bytes};

use crate::codec::{self, CodecError};
use crate::id::FederationId;
use crate::key::{KeyError, PublicKey, SecretKey};

/// CBOR tag 18, which marks a `COSE_Sign1`.
const TAG: u8 = 0xd2;

/// The protected header `{1: -8}`: the algorithm is EdDSA (RFC 9053).
const PROTECTED: [u8; 3] = [0xa1, 0x01, 0x27];

/// The type and version of a signed object, for the external additional data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Domain {
    Inception,
    Rotation,
    Recovery,
    Record,
    Head,
    NodeRecord,
    Card,
    Motion,
    Vote,
    Certificate,
    Removal,
    Closing,
    Retraction,
    Confirmation,
}

impl Domain {
    fn name(self) -> &'static [u8] {
        match self {
            Self::Inception => b"dela/inception/2",
            Self::Rotation => b"dela/rotation/2",
            Self::Recovery => b"dela/recovery/2",
            Self::Record => b"dela/record/1",
            Self::Head => b"dela/head/1",
            Self::NodeRecord => b"dela/node-record/1",
            Self::Card => b"dela/card/1",
            Self::Motion => b"dela/motion/1",
            Self::Vote => b"dela/vote/1",
            Self::Certificate => b"dela/certificate/1",
            Self::Removal => b"dela/removal/1",
            Self::Closing => b"dela/closing/1",
            Self::Retraction => b"dela/retraction/1",
            Self::Confirmation => b"dela/confirmation/1",
        }
    }

    /// Returns the external additional data of this type in a federation.
    pub(crate) fn external_aad(self, federation: &FederationId) -> Vec<u8> {
        [self.name(), federation.as_bytes()].concat()
    }
}

#[derive(Serialize, Deserialize)]
struct Sign1<'a>(#[serde(borrow)] &'a Bytes, BTreeMap<u8, u8>, &'a Bytes, ByteArray<64>);

/// An upper bound on the overhead around a payload, both in the `Sig_structure` and in the
/// `COSE_Sign1`.
const OVERHEAD_BYTES: usize = 128;

/// The number of bytes after the payload: the signature and its length prefix.
pub(crate) const AFTER_PAYLOAD_BYTES: usize = 2 + 64;

/// The parts of a well-formed `COSE_Sign1` whose signature has not been verified.
#[derive(Debug)]
pub(crate) struct Opened {
    pub(crate) payload: Vec<u8>,
    pub(crate) signature: [u8; 64],
}

/// Parses a `COSE_Sign1` without verifying its signature.
pub(crate) fn open(bytes: &[u8], bytes_max: usize) -> Result<Opened, CodecError> {
    let (payload, signature) = open_in_place(bytes, bytes_max)?;
    Ok(Opened { payload: payload.to_vec(), signature })
}

/// Returns the payload and signature like [`open`], but without copying.
pub(crate) fn open_in_place(
    bytes: &[u8],
    bytes_max: usize,
) -> Result<(&[u8], [u8; 64]), CodecError> {
    // Count the tag too. A record that is one byte over the store's decompression limit would be
    // lost.
    if bytes.len() > bytes_max {
        return Err(CodecError::TooLarge { bytes: bytes.len(), bytes_max });
    }

    let (&tag, rest) = bytes.split_first().ok_or(CodecError::Malformed { offset: 0 })?;
    if tag != TAG {
        return Err(CodecError::Invalid("not a COSE_Sign1: tag 18 is missing"));
    }

    let Sign1(protected, unprotected, payload, signature) = codec::decode(rest, bytes_max)?;
    if **protected != PROTECTED {
        return Err(CodecError::Invalid("a protected header other than EdDSA"));
    }
    if !unprotected.is_empty() {
        return Err(CodecError::Invalid("an unprotected header that is not empty"));
    }
    Ok((payload, signature.into_array()))
}

/// Signs `payload` and returns the `COSE_Sign1`.
pub(crate) fn sign(
    key: &SecretKey,
    domain: Domain,
    federation: &FederationId,
    payload: &[u8],
) -> Vec<u8> {
    let signature = key.sign(&to_be_signed(domain, federation, payload));
    let sign1 = Sign1(
        Bytes::new(&PROTECTED),
        BTreeMap::new(),
        Bytes::new(payload),
        ByteArray::new(signature),
    );
    [&[TAG], codec::encode_within(&sign1, payload.len() + OVERHEAD_BYTES).as_slice()].concat()
}

/// Checks that `key` signed `payload` as an object of `domain` in `federation`.
pub(crate) fn verify(
    key: &PublicKey,
    domain: Domain,
    federation: &FederationId,
    payload: &[u8],
    signature: &[u8; 64],
) -> Result<(), KeyError> {
    key.verify(&to_be_signed(domain, federation, payload), signature)
}

/// Returns the `Sig_structure` of RFC 9052, section 4.4.
fn to_be_signed(domain: Domain, federation: &FederationId, payload: &[u8]) -> Vec<u8> {
    let external_aad = domain.external_aad(federation);
    let structure =
        ("Signature1", Bytes::new(&PROTECTED), Bytes::new(&external_aad), Bytes::new(payload));
    codec::encode_within(&structure, payload.len() + OVERHEAD_BYTES)
}

#[cfg(test)]
mod tests {
    use super::*;

    const BYTES_MAX: usize = 1000;

    fn key() -> SecretKey {
        SecretKey::from_bytes(&[9; 32])
    }

    fn federation() -> FederationId {
        FederationId::open("test")
    }

    fn signed_record() -> Vec<u8> {
        sign(&key(), Domain::Record, &federation(), b"payload")
    }

    #[test]
    fn a_signed_payload_opens_and_verifies() {
        let signed = sign(&key(), Domain::Record, &federation(), b"payload");

        let opened = open(&signed, BYTES_MAX).unwrap();

        assert_eq!(opened.payload, b"payload");
        verify(&key().public(), Domain::Record, &federation(), b"payload", &opened.signature)
            .unwrap();
    }

    #[test]
    fn a_signature_is_invalid_in_another_federation_or_as_another_type() {
        let signed = sign(&key(), Domain::Record, &federation(), b"payload");
        let signature = open(&signed, BYTES_MAX).unwrap().signature;
        let verify_as = |domain, federation| {
            verify(&key().public(), domain, &federation, b"payload", &signature)
        };

        assert_eq!(
            verify_as(Domain::Record, FederationId::open("other")),
            Err(KeyError::BadSignature)
        );
        assert_eq!(verify_as(Domain::Head, federation()), Err(KeyError::BadSignature));
    }

    #[test]
    fn the_size_limit_includes_the_tag() {
        let signed = signed_record();
        let bytes = signed.len();

        open(&signed, bytes).unwrap();
        let refused = open(&signed, bytes - 1).unwrap_err();
        assert_eq!(refused, CodecError::TooLarge { bytes, bytes_max: bytes - 1 });
    }

    #[test]
    fn other_forms_of_the_same_signature_are_refused() {
        let [tag_offset, algorithm_offset, unprotected_header_offset] = [0, 5, 6];
        let es256 = 0x26;
        let map_with_one_entry = [0xa1, 0x04, 0x01];

        let mut untagged = signed_record();
        untagged.remove(tag_offset);
        assert!(open(&untagged, BYTES_MAX).is_err());

        let mut other_algorithm = signed_record();
        other_algorithm[algorithm_offset] = es256;
        assert!(open(&other_algorithm, BYTES_MAX).is_err());

        let mut with_header = signed_record();
        with_header
            .splice(unprotected_header_offset..=unprotected_header_offset, map_with_one_entry);
        assert!(open(&with_header, BYTES_MAX).is_err());
    }
}
