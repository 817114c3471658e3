//! The trusted certificate authorities: Mozilla's, the system's, and those in an extra file.
//!
//! `SSL_CERT_FILE` and `SSL_CERT_DIR` replace the system's store, as they do for OpenSSL.

use core::fmt;
use std::fs::File;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use ureq::tls::{Certificate, PemItem, parse_pem};

/// The maximum size of a CA file. A bundle of all public authorities is 220 KiB.
const FILE_BYTES_MAX: usize = 4 * 1024 * 1024;

/// The trusted certificate authorities. The system's store is read on first use, and clones share
/// the result.
#[derive(Clone, Default)]
pub struct Roots {
    extra: Arc<Vec<Certificate<'static>>>,
    all: Arc<OnceLock<Arc<Vec<Certificate<'static>>>>>,
}

/// The reason why a CA file cannot be used.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum CaFileError {
    /// The file cannot be read.
    #[error("cannot read {0}: {1}")]
    Unreadable(PathBuf, io::Error),
    /// The file has no certificate, or a damaged one.
    #[error(
        "{0} is not a file of valid certificates: expected X.509 in PEM (BEGIN CERTIFICATE) or DER \
         format, at most 4 MiB"
    )]
    Invalid(PathBuf),
}

impl Roots {
    /// Returns the default authorities and those in a PEM or DER file.
    pub fn with_file(path: &Path) -> Result<Self, CaFileError> {
        let mut bytes = Vec::new();
        File::open(path)
            .and_then(|file| file.take(FILE_BYTES_MAX as u64 + 1).read_to_end(&mut bytes))
            .map_err(|error| CaFileError::Unreadable(path.to_owned(), error))?;
        if bytes.len() > FILE_BYTES_MAX {
            return Err(CaFileError::Invalid(path.to_owned()));
        }

        let extra =
            parse_certificates(&bytes).ok_or_else(|| CaFileError::Invalid(path.to_owned()))?;
        Ok(Self { extra: Arc::new(extra), all: Arc::default() })
    }

    /// Returns every certificate, in DER.
    pub fn der(&self) -> impl Iterator<Item = &[u8]> {
        self.certificates().iter().map(Certificate::der)
    }

    pub(crate) fn certificates(&self) -> &Arc<Vec<Certificate<'static>>> {
        self.all.get_or_init(|| {
            // A machine without a readable store, such as a container, still has Mozilla's roots.
            let system = rustls_native_certs::load_native_certs().certs;
            let mozilla = webpki_root_certs::TLS_SERVER_ROOT_CERTS;
            let defaults =
                system.iter().chain(mozilla).map(|der| Certificate::from_der(der).to_owned());
            let mut all: Vec<_> = defaults.chain(self.extra.iter().cloned()).collect();
            all.sort_by(|a, b| a.der().cmp(b.der()));
            all.dedup_by(|a, b| a.der() == b.der());
            Arc::new(all)
        })
    }
}

impl fmt::Debug for Roots {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Roots").field("extra", &self.extra.len()).finish_non_exhaustive()
    }
}

fn parse_certificates(bytes: &[u8]) -> Option<Vec<Certificate<'static>>> {
    if is_certificate(bytes) {
        return Some(vec![Certificate::from_der(bytes).to_owned()]);
    }
    // PEM is ASCII, so this removes a byte order mark and converts UTF-16 from Windows.
    let ascii: Vec<u8> = bytes.iter().copied().filter(|byte| (1..128).contains(byte)).collect();
    let mut certificates = Vec::new();
    for item in parse_pem(&ascii) {
        if let PemItem::Certificate(certificate) = item.ok()? {
            if !is_certificate(certificate.der()) {
                return None;
            }
            certificates.push(certificate);
        }
    }
    (!certificates.is_empty()).then_some(certificates)
}

/// Returns whether bytes are a complete DER sequence that begins with another. This distinguishes a
/// certificate from a truncated one, a key, and a PKCS #7 or #12 bundle.
fn is_certificate(der: &[u8]) -> bool {
    match der {
        [0x30, 0x81, length, 0x30, ..] => der.len() == 3 + usize::from(*length),
        [0x30, 0x82, high, low, 0x30, ..] => {
            der.len() == 4 + usize::from(u16::from_be_bytes([*high, *low]))
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use data_encoding::BASE64_MIME;

    use super::*;

    fn pem(der: &[u8]) -> String {
        let text = BASE64_MIME.encode(der);
        format!("-----BEGIN CERTIFICATE-----\r\n{text}-----END CERTIFICATE-----\r\n")
    }

    fn certificates_in(file: &[u8]) -> Vec<Vec<u8>> {
        parse_certificates(file)
            .unwrap()
            .iter()
            .map(|certificate| certificate.der().to_vec())
            .collect()
    }

    #[test]
    fn a_ca_file_is_read_however_it_was_saved() {
        let der: &[u8] = &webpki_root_certs::TLS_SERVER_ROOT_CERTS[0];
        let two_as_pem = format!("\u{feff}{}# Växjö\n{}", pem(der), pem(der));
        let two_as_utf_16: Vec<u8> = two_as_pem.encode_utf16().flat_map(u16::to_le_bytes).collect();

        assert_eq!(certificates_in(der), [der]);
        assert_eq!(certificates_in(two_as_pem.as_bytes()), [der, der]);
        assert_eq!(certificates_in(&two_as_utf_16), [der, der]);
    }

    #[test]
    fn a_file_without_a_whole_certificate_is_refused() {
        let truncated = &webpki_root_certs::TLS_SERVER_ROOT_CERTS[0][..300];

        for file in [&b""[..], b"<html>", truncated, pem(truncated).as_bytes()] {
            assert!(parse_certificates(file).is_none());
        }
    }

    #[test]
    fn a_missing_file_is_named_in_the_error() {
        let folder = tempfile::tempdir().unwrap();

        let error = Roots::with_file(&folder.path().join("ca.pem")).unwrap_err();

        assert!(error.to_string().contains("ca.pem"), "{error}");
    }

    #[test]
    fn the_file_adds_to_the_public_authorities() {
        let public_authorities = webpki_root_certs::TLS_SERVER_ROOT_CERTS;
        // One changed bit makes a certificate that is not among the public ones.
        let mut private_authority = public_authorities[0].to_vec();
        *private_authority.last_mut().unwrap() ^= 1;
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("ca.pem");
        std::fs::write(&path, pem(&private_authority)).unwrap();

        let roots = Roots::with_file(&path).unwrap();

        assert!(roots.der().any(|der| der == private_authority));
        assert!(roots.der().count() > public_authorities.len());
    }
}
