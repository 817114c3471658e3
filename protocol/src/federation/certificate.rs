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
    if !is_within_lifetime || from > now.after(CLOCK_SKEW_MAX) || until <= now {
        return Err(CertificateError::NotNow { from, until });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::agency::Keys;
    use crate::key::SecretKey;

    #[test]
    fn a_certificate_is_valid_for_one_node_federation_and_period() {
        let secret = |byte| SecretKey::from_bytes(&[byte; 32]);
        let keys = |byte: u8| Keys {
            key: secret(byte).public(),
            next_key_commitment: secret(byte + 1).public().commitment(),
            recovery_threshold: 0,
            recovery_keys: Vec::new(),
            issued_at: Timestamp::from_millis(1),
        };
        let mut agency = Agency::open(vec![keys(1).sign_inception(&secret(1))]).unwrap();
        let signer = Signer::new(&agency, secret(1)).unwrap();
        let here = FederationId::open("here");
        let now = Timestamp::from_millis(1_000_000_000);
        let node = NodeId::from_bytes([7; 32]);
        let other = NodeId::from_bytes([8; 32]);
        let bytes = sign(&signer, &here, node, now);
        let shown = |agency: &Agency, federation: &FederationId, node, now| {
            verify(&bytes, agency, federation, node, now)
        };
        assert_eq!(shown(&agency, &here, node, now), Ok(()));
        assert_eq!(shown(&agency, &here, other, now), Err(CertificateError::Another));
        let elsewhere = shown(&agency, &FederationId::open("there"), node, now);
        assert_eq!(elsewhere, Err(KeyError::BadSignature.into()));
        let late = shown(&agency, &here, node, now.after(CERTIFICATE_LIFETIME));
        assert!(matches!(late, Err(CertificateError::NotNow { .. })), "{late:?}");
        let early = now.since(Timestamp::default().after(CLOCK_SKEW_MAX * 2));
        let early = shown(&agency, &here, node, Timestamp::default().after(early));
        assert!(matches!(early, Err(CertificateError::NotNow { .. })), "{early:?}");
        agency.follow(agency.sign_rotation(&keys(2), &secret(1), &secret(2))).unwrap();
        let old = shown(&agency, &here, node, now);
        assert_eq!(old, Err(KeyError::BadSignature.into()), "the key was replaced");
    }
}
