//! Node certificates, with which an agency vouches for one of its nodes. Nodes exchange them on
//! connecting, before any other message.
//!
//! Invariant: a certificate is invalid for any other node, in any other federation and after it
//! expires, so an intercepted certificate cannot be replayed.

use serde::{Deserialize, Serialize};

use crate::agency::{Agency, Signer};
use crate::codec::{self, CodecError};
use crate::cose::{self, Domain};
use crate::id::{AgencyId, FederationId, NodeId};
use crate::key::KeyError;
use crate::limits::{CERTIFICATE_BYTES_MAX, CERTIFICATE_LIFETIME, CLOCK_SKEW_MAX};
use crate::time::Timestamp;

/// Why a certificate was rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CertificateError {
    /// The bytes cannot be decoded as a certificate.
    #[error("a certificate that cannot be read: {0}")]
    Codec(#[from] CodecError),
    /// It was issued for another node than the one that presents it, or by another agency.
    #[error("a certificate for another node or of another agency")]
    Another,
    /// It has expired or is not yet valid.
    #[error("a certificate that holds from {from} to {until}, and not now")]
    NotNow {
        /// When it was signed.
        from: Timestamp,
        /// When it expires.
        until: Timestamp,
    },
    /// It is not signed by the agency's current key.
    #[error("a certificate that cannot be verified: {0}")]
    Signature(#[from] KeyError),
}

/// The wire format: version, agency, node, start and end of validity.
#[derive(Serialize, Deserialize)]
struct Payload(u8, AgencyId, NodeId, Timestamp, Timestamp);

const VERSION: u8 = 1;

/// Signs a certificate that `node` belongs to the agency, valid for [`CERTIFICATE_LIFETIME`] from
/// `now`.
pub fn sign(signer: &Signer, federation: &FederationId, node: NodeId, now: Timestamp) -> Vec<u8> {
    let until = now.after(CERTIFICATE_LIFETIME);
    let payload = codec::encode(&Payload(VERSION, signer.agency, node, now, until));
    cose::sign(&signer.key, Domain::Certificate, federation, &payload)
}

/// Checks that the certificate is for `node`, is signed with `agency`'s current key, and is valid
/// at `now`.
pub fn verify(
    bytes: &[u8],
    agency: &Agency,
    federation: &FederationId,
    node: NodeId,
    now: Timestamp,
) -> Result<(), CertificateError> {
    let opened = cose::open(bytes, CERTIFICATE_BYTES_MAX)?;
    let Payload(version, certified_by, certified_node, from, until) =
        codec::decode(&opened.payload, CERTIFICATE_BYTES_MAX)?;
    if version != VERSION {
        return Err(CodecError::Invalid("a certificate of another version").into());
    }
    if certified_by != agency.id() || certified_node != node {
        return Err(CertificateError::Another);
    }

    let key = &agency.current().key;
    cose::verify(key, Domain::Certificate, federation, &opened.payload, &opened.signature)?;

    let is_within_lifetime = until.since(from) <= CERTIFICATE_LIFETIME;
    let is_current = from <= now.after(CLOCK_SKEW_MAX) && now < until;
    if !is_within_lifetime || !is_current {
        return Err(CertificateError::NotNow { from, until });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::agency::Keys;
    use crate::key::SecretKey;

    /// Returns key `number` with a commitment to the next.
    fn keys_of(number: u8) -> Keys {
        Keys {
            key: secret_key(number).public(),
            next_key_commitment: secret_key(number + 1).public().commitment(),
            recovery_threshold: 0,
            recovery_keys: Vec::new(),
            issued_at: Timestamp::from_millis(1),
        }
    }

    fn secret_key(number: u8) -> SecretKey {
        SecretKey::from_bytes(&[number; 32])
    }

    const NODE: NodeId = NodeId::from_bytes([7; 32]);
    const NOW: Timestamp = Timestamp::from_millis(1_000_000_000);

    fn agency_with_key_1() -> (Agency, Signer) {
        let agency = Agency::open(vec![keys_of(1).sign_inception(&secret_key(1))]).unwrap();
        let signer = Signer::new(&agency, secret_key(1)).unwrap();
        (agency, signer)
    }

    #[test]
    fn a_certificate_is_valid_only_for_its_node_in_its_federation() {
        let (agency, signer) = agency_with_key_1();
        let here = FederationId::open("here");
        let elsewhere = FederationId::open("there");
        let other_node = NodeId::from_bytes([8; 32]);

        let certificate = sign(&signer, &here, NODE, NOW);

        let verify_for = |federation, node| verify(&certificate, &agency, federation, node, NOW);
        assert_eq!(verify_for(&here, NODE), Ok(()));
        assert_eq!(verify_for(&here, other_node), Err(CertificateError::Another));
        assert_eq!(verify_for(&elsewhere, NODE), Err(KeyError::BadSignature.into()));
    }

    #[test]
    fn a_certificate_is_invalid_outside_its_period() {
        let (agency, signer) = agency_with_key_1();
        let federation = FederationId::open("here");
        let skew_max_millis = u64::try_from(CLOCK_SKEW_MAX.as_millis()).unwrap();
        let too_early = Timestamp::from_millis(NOW.as_millis() - 2 * skew_max_millis);
        let too_late = NOW.after(CERTIFICATE_LIFETIME);

        let certificate = sign(&signer, &federation, NODE, NOW);

        for time in [too_early, too_late] {
            let refused = verify(&certificate, &agency, &federation, NODE, time);
            assert!(matches!(refused, Err(CertificateError::NotNow { .. })), "{refused:?}");
        }
    }

    #[test]
    fn a_certificate_is_invalid_once_its_key_is_replaced() {
        let (mut agency, signer) = agency_with_key_1();
        let federation = FederationId::open("here");
        let certificate = sign(&signer, &federation, NODE, NOW);

        agency.follow(agency.sign_rotation(&keys_of(2), &secret_key(1), &secret_key(2))).unwrap();

        let refused = verify(&certificate, &agency, &federation, NODE, NOW);
        assert_eq!(refused, Err(KeyError::BadSignature.into()));
    }
}
