//! Verifies the certificate of a PostgreSQL server, and accepts the self-signed kind that its manual
//! describes.
//!
//! Invariant: a certificate is always verified. It is issued by a trusted one, or is itself trusted.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};
use tokio_postgres_rustls::MakeRustlsConnect;
use x509_cert::der::Decode as _;
use x509_cert::der::oid::db::{rfc4519, rfc5280};
use x509_cert::{Certificate, TbsCertificate};

use crate::jobs::{JobAccess, JobError, Reason};

/// A URL's settings for verifying the server's certificate.
pub(super) struct Trust {
    /// The file with the only trusted certificates. Otherwise the node's own are trusted.
    pub(super) roots: Option<PathBuf>,
    pub(super) checks_name: bool,
}

pub(super) fn connector(trust: &Trust, access: &JobAccess) -> Result<MakeRustlsConnect, JobError> {
    let trusted: Vec<CertificateDer<'static>> = match &trust.roots {
        Some(path) => CertificateDer::pem_file_iter(access.data.join(path))
            .and_then(Iterator::collect)
            .map_err(|error| {
                let path = access.data.join(path);
                Reason::Database
                    .because(format!("cannot read `sslrootcert` {}: {error}", path.display()))
            })?,
        None => access.outbound.authorities().map(|der| der.to_vec().into()).collect(),
    };

    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(trusted.iter().cloned());
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let verifier = Verifier {
        trusted,
        roots,
        has_own_roots: trust.roots.is_some(),
        checks_name: trust.checks_name,
        algorithms: provider.signature_verification_algorithms,
    };

    let tls = rustls::ClientConfig::builder_with_provider(provider);
    let tls = tls.with_safe_default_protocol_versions().map_err(io::Error::other)?;
    let tls = tls.dangerous().with_custom_certificate_verifier(Arc::new(verifier));
    Ok(MakeRustlsConnect::new(tls.with_no_client_auth()))
}

#[derive(Debug)]
struct Verifier {
    trusted: Vec<CertificateDer<'static>>,
    roots: RootCertStore,
    has_own_roots: bool,
    checks_name: bool,
    algorithms: WebPkiSupportedAlgorithms,
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let parsed = ParsedCertificate::try_from(certificate)
            .map_err(|error| with_hint(&error, "issue it again with a subjectAltName"))?;
        let decoded = Certificate::from_der(certificate).ok();
        let content = decoded.as_ref().map(Certificate::tbs_certificate);

        let is_pinned = self.trusted.contains(certificate)
            && content.is_some_and(|content| is_current(content, now));
        if !is_pinned {
            verify_server_cert_signed_by_trust_anchor(
                &parsed,
                &self.roots,
                intermediates,
                now,
                self.algorithms.all,
            )
            .map_err(|error| match error {
                Error::InvalidCertificate(
                    CertificateError::UnknownIssuer | CertificateError::Other(_),
                ) => with_hint(
                    &error,
                    "name a private authority or a self-signed certificate in `sslrootcert`",
                ),
                error => error,
            })?;
        }

        // Public authorities must use alternative names, so a common name counts only for the operator's.
        let has_matching_common_name = (is_pinned || self.has_own_roots)
            && content.is_some_and(|content| has_only_common_name(content, &server_name.to_str()));
        if self.checks_name && !has_matching_common_name {
            verify_server_name(&parsed, server_name).map_err(|error| {
                with_hint(&error, "`sslmode=verify-ca` with `sslrootcert` accepts another name")
            })?;
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, certificate, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, certificate, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

fn with_hint(error: &Error, hint: &str) -> Error {
    Error::General(format!("{error}; {hint}"))
}

fn is_current(certificate: &TbsCertificate, now: UnixTime) -> bool {
    let validity = certificate.validity();
    let [from, until] =
        [validity.not_before, validity.not_after].map(|time| time.to_unix_duration().as_secs());
    (from..=until).contains(&now.as_secs())
}

/// Returns whether a certificate has no alternative names, and has the host as its common name.
fn has_only_common_name(certificate: &TbsCertificate, host: &str) -> bool {
    let mut extensions = certificate.extensions().into_iter().flatten();
    let mut attributes = certificate.subject().iter();
    let common_name = attributes.find(|attribute| attribute.oid == rfc4519::COMMON_NAME);
    extensions.all(|extension| extension.extn_id != rfc5280::ID_CE_SUBJECT_ALT_NAME)
        && common_name.is_some_and(|name| name.value.value().eq_ignore_ascii_case(host.as_bytes()))
}
