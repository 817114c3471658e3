//! The trusted TLS root certificates for connections to a peer behind a reverse proxy.
//!
//! These are the authorities that browsers trust, plus those in the system's trust store. Many
//! agencies have their own certificate authority, and a firewall that uses it to inspect HTTPS.

use std::path::PathBuf;

use data_encoding::BASE64;
use libp2p::websocket::tls;

/// Where Debian and its kin keep what they trust; others name their file as OpenSSL has it.
const OF_SYSTEM: &str = "/etc/ssl/certs/ca-certificates.crt";

/// Returns what is trusted.
pub(crate) fn of_system() -> tls::Config {
    let file = std::env::var_os("SSL_CERT_FILE").map_or_else(|| OF_SYSTEM.into(), PathBuf::from);
    let text = std::fs::read_to_string(file).unwrap_or_default();
    let mut trusted = tls::Config::builder();
    for certificate in certificates(&text) {
        if let Err(error) = trusted.add_trust(&tls::Certificate::new(certificate)) {
            tracing::debug!(%error, "ignoring an unusable system CA certificate");
        }
    }
    trusted.finish()
}

/// Reads the certificates in a text as OpenSSL writes it (PEM).
fn certificates(text: &str) -> impl Iterator<Item = Vec<u8>> {
    let after = text.split("-----BEGIN CERTIFICATE-----").skip(1);
    after.filter_map(|rest| {
        let letters: String = rest.split("-----END").next()?.split_whitespace().collect();
        BASE64.decode(letters.as_bytes()).ok()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn certificates_are_read_from_among_other_text() {
        let text = "# one\n-----BEGIN CERTIFICATE-----\nAQID\nBAUG\n-----END CERTIFICATE-----\n\
                    -----BEGIN CERTIFICATE-----\n!\n-----END CERTIFICATE-----\n\
                    -----BEGIN CERTIFICATE-----\nBw==\n-----END CERTIFICATE-----\n";
        assert_eq!(certificates(text).collect::<Vec<_>>(), [vec![1, 2, 3, 4, 5, 6], vec![7]]);
    }
}
