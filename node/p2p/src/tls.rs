//! The trusted TLS root certificates for connections to a peer behind a reverse proxy.
//!
//! They are those of the outbound policy. Many agencies have their own certificate authority, and a
//! firewall that uses it to inspect HTTPS.

use dela_outbound::Roots;
use libp2p::websocket::tls;

/// Returns the TLS configuration that trusts these roots.
pub(crate) fn config(roots: &Roots) -> tls::Config {
    let mut trusted = tls::Config::builder();
    for certificate in roots.der() {
        if let Err(error) = trusted.add_trust(&tls::Certificate::new(certificate.to_vec())) {
            tracing::debug!(%error, "ignoring an unusable CA certificate");
        }
    }
    trusted.finish()
}
