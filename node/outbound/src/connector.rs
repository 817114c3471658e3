//! Opens connections, directly or through the proxy, and adds TLS.
//!
//! HTTPS goes through a `CONNECT` tunnel (RFC 9110, section 9.3.6). Plain HTTP is sent to the proxy
//! in absolute form (RFC 9112, section 3.2.2), because proxies usually deny `CONNECT` to port 80.
//!
//! Invariant: the proxy's credentials are sent only to the proxy, never inside a tunnel.

use core::fmt;
use std::io;
use std::sync::Arc;

use ureq::unversioned::resolver::Resolver;
use ureq::unversioned::transport::{
    Buffers, ConnectionDetails, Connector, DefaultConnector, NextTimeout, RustlsConnector,
    Transport,
};

use crate::{ConnectError, Proxy};

/// The maximum size of a proxy's response to `CONNECT`: a status and a few headers.
const RESPONSE_BYTES_MAX: usize = 16 * 1024;

#[derive(Debug)]
pub(crate) struct ProxyConnector {
    proxy: Option<Proxy>,
    /// Resolves the proxy's own name. The operator chose the proxy, so no guard applies.
    dns: Arc<dyn Resolver>,
    direct: DefaultConnector,
    tls: RustlsConnector,
}

impl ProxyConnector {
    pub(crate) fn new(proxy: Option<Proxy>, dns: Arc<dyn Resolver>) -> Self {
        Self { proxy, dns, direct: DefaultConnector::new(), tls: RustlsConnector::default() }
    }

    fn connect_to_proxy(
        &self,
        proxy: &Proxy,
        details: &ConnectionDetails<'_>,
    ) -> Result<Box<dyn Transport>, ureq::Error> {
        let details = ConnectionDetails {
            uri: proxy.uri(),
            addrs: self.dns.resolve(proxy.uri(), details.config, details.timeout)?,
            current_time: Arc::clone(&details.current_time),
            run_connector: Arc::clone(&details.run_connector),
            register_shutdown: Arc::clone(&details.register_shutdown),
            ..*details
        };
        self.direct.connect(&details, None)?.ok_or(ureq::Error::ConnectionFailed)
    }
}

impl Connector for ProxyConnector {
    type Out = Box<dyn Transport>;

    fn connect(
        &self,
        details: &ConnectionDetails<'_>,
        _: Option<()>,
    ) -> Result<Option<Self::Out>, ureq::Error> {
        let uri = details.uri;
        let proxy = self.proxy.as_ref().filter(|proxy| proxy.is_used_for(uri, &details.addrs));
        let Some(proxy) = proxy else {
            return self.direct.connect(details, None).map_err(classify_tls_failure);
        };

        let mut inner = self.connect_to_proxy(proxy, details).map_err(|error| {
            let cause = error.into_io();
            ConnectError::ProxyUnreachable(format!("{}: {cause}", proxy.authority()))
        })?;

        let host = uri.host().unwrap_or_default();
        // Proxies usually deny `CONNECT` to port 80, so plain HTTP is sent with an absolute URL.
        if !details.needs_tls() {
            let port = uri.port_u16().map_or_default(|port| format!(":{port}"));
            let origin = format!("http://{host}{port}");
            let rewrite = Some((origin, proxy.authorization_line()));
            return Ok(Some(Box::new(ProxyTransport { inner, rewrite, is_tunnel: false })));
        }

        let request = proxy.connect_request(&format!("{host}:{}", uri.port_u16().unwrap_or(443)));
        send(&mut *inner, request.as_bytes(), details.timeout)?;
        await_tunnel(&mut *inner, details.timeout)?;
        let tunnel = ProxyTransport { inner, rewrite: None, is_tunnel: true };
        let secured = self.tls.connect(details, Some(tunnel)).map_err(classify_tls_failure)?;
        Ok(secured.map(|secured| -> Self::Out { Box::new(secured) }))
    }
}

/// Converts a handshake error, which rustls reports as invalid data.
fn classify_tls_failure(error: ureq::Error) -> ureq::Error {
    match error {
        ureq::Error::Io(error) if error.kind() == io::ErrorKind::InvalidData => {
            let text = error.to_string();
            if text.contains("UnknownIssuer") {
                ConnectError::UnknownIssuer.into()
            } else {
                // The text can list all the names in a certificate.
                ConnectError::Tls(text.chars().take(300).collect()).into()
            }
        }
        other => other,
    }
}

fn send(to: &mut dyn Transport, bytes: &[u8], timeout: NextTimeout) -> Result<(), ureq::Error> {
    let capacity = to.buffers().output().len();
    for chunk in bytes.chunks(capacity) {
        to.buffers().output()[..chunk.len()].copy_from_slice(chunk);
        to.transmit_output(chunk.len(), timeout)?;
    }
    Ok(())
}

/// Reads the proxy's response to `CONNECT`.
fn await_tunnel(proxy: &mut dyn Transport, timeout: NextTimeout) -> Result<(), ureq::Error> {
    const END_OF_HEAD: &[u8] = b"\r\n\r\n";
    let not_http = || ConnectError::ProxyUnreachable("it sent no HTTP response".to_owned());

    loop {
        let input = proxy.buffers().input();
        let head_length = input.windows(END_OF_HEAD.len()).position(|bytes| bytes == END_OF_HEAD);
        if let Some(head_length) = head_length {
            let status = parse_status(&input[..head_length]).ok_or_else(not_http)?;
            if !(200..300).contains(&status) {
                return Err(ConnectError::of_status(status).into());
            }
            proxy.buffers().input_consume(head_length + END_OF_HEAD.len());
            return Ok(());
        }

        if input.len() > RESPONSE_BYTES_MAX || !proxy.await_input(timeout)? {
            return Err(not_http().into());
        }
    }
}

/// Returns the status code of a response that begins like `HTTP/1.1 200 OK`.
fn parse_status(head: &[u8]) -> Option<u16> {
    let head = String::from_utf8_lossy(head);
    head.strip_prefix("HTTP/")?.split_whitespace().nth(1)?.parse().ok()
}

/// A connection to the proxy: a tunnel, or the carrier of one plain HTTP request.
struct ProxyTransport {
    inner: Box<dyn Transport>,
    /// The origin and the header line to add to the request, until its first line is sent.
    rewrite: Option<(String, String)>,
    is_tunnel: bool,
}

impl fmt::Debug for ProxyTransport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ProxyTransport").field("is_tunnel", &self.is_tunnel).finish_non_exhaustive()
    }
}

impl Transport for ProxyTransport {
    fn buffers(&mut self) -> &mut dyn Buffers {
        self.inner.buffers()
    }

    fn transmit_output(&mut self, amount: usize, timeout: NextTimeout) -> Result<(), ureq::Error> {
        let Some((origin, authorization_line)) = self.rewrite.take() else {
            return self.inner.transmit_output(amount, timeout);
        };

        // The first output begins with the whole request line. `GET /path` becomes
        // `GET http://host/path`, and the proxy's credentials follow that line.
        let head = &self.inner.buffers().output()[..amount];
        let offset_after =
            |wanted: u8| head.iter().position(|byte| *byte == wanted).map(|offset| offset + 1);
        let path_start = offset_after(b' ').ok_or(ureq::Error::ConnectionFailed)?;
        let line_end = offset_after(b'\n').ok_or(ureq::Error::ConnectionFailed)?;
        if path_start >= line_end {
            return Err(ureq::Error::ConnectionFailed);
        }

        let method = &head[..path_start];
        let rest_of_line = &head[path_start..line_end];
        let rewritten = [
            method,
            origin.as_bytes(),
            rest_of_line,
            authorization_line.as_bytes(),
            &head[line_end..],
        ]
        .concat();
        send(&mut *self.inner, &rewritten, timeout)
    }

    fn await_input(&mut self, timeout: NextTimeout) -> Result<bool, ureq::Error> {
        self.inner.await_input(timeout)
    }

    /// Keeps a plain connection out of the pool, because only its first request is rewritten.
    fn is_open(&mut self) -> bool {
        self.is_tunnel && self.inner.is_open()
    }
}
