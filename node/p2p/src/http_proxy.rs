//! Outbound connections through an HTTP proxy (`CONNECT`, RFC 9110, section 9.3.6), for nodes that
//! may not connect to peers directly.
//!
//! Invariant: the proxy resolves host names and learns which node is contacted, but cannot read the
//! traffic.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use dela_outbound::Proxy;
use futures::FutureExt as _;
use futures::future::{BoxFuture, Pending};
use libp2p::core::transport::{DialOpts, ListenerId, TransportError, TransportEvent};
use libp2p::multiaddr::Protocol;
use libp2p::{Multiaddr, Transport};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio_util::compat::{Compat, TokioAsyncReadCompatExt as _};

/// The size limit for the proxy's response, which is a status line and a few headers.
const ANSWER_BYTES_MAX: usize = 16 * 1024;

/// How long a direct connection may take before the proxy is tried too. Firewalls drop packets
/// silently.
const DIRECT_WITHIN: Duration = Duration::from_secs(1);

/// A dial-only transport that tunnels through an HTTP proxy.
#[derive(Debug, Clone)]
pub(crate) struct Tunnel {
    proxy: Proxy,
    is_fallback: bool,
}

impl Tunnel {
    pub(crate) fn through(proxy: &Proxy) -> Self {
        Self { proxy: proxy.clone(), is_fallback: false }
    }

    /// Uses the proxy only if a direct connection fails. Many proxies allow only port 443, while
    /// the firewall has an opening for the peer port.
    pub(crate) fn as_fallback(proxy: &Proxy) -> Self {
        Self { is_fallback: true, ..Self::through(proxy) }
    }
}

/// Returns an address as `host:port`, for the `CONNECT` request.
fn host_and_port(address: &Multiaddr) -> Option<String> {
    let mut parts = address.iter();
    let host = match parts.next()? {
        Protocol::Ip4(ip) => ip.to_string(),
        Protocol::Ip6(ip) => format!("[{ip}]"),
        Protocol::Dns(name) | Protocol::Dns4(name) | Protocol::Dns6(name) => name.into_owned(),
        _ => return None,
    };
    let Protocol::Tcp(port) = parts.next()? else { return None };
    Some(format!("{host}:{port}"))
}

async fn connect_directly(host_and_port: String) -> io::Result<Compat<TcpStream>> {
    let stream = TcpStream::connect(host_and_port).await?;
    stream.set_nodelay(true)?;
    Ok(stream.compat())
}

async fn connect_either_way(proxy: Proxy, host_and_port: String) -> io::Result<Compat<TcpStream>> {
    let mut direct = connect_directly(host_and_port.clone()).fuse().boxed();
    if let Ok(Ok(stream)) = tokio::time::timeout(DIRECT_WITHIN, &mut direct).await {
        return Ok(stream);
    }
    // The direct attempt goes on, and races the proxy.
    tokio::select! {
        Ok(stream) = &mut direct => Ok(stream),
        tunnelled = connect_through_proxy(proxy, host_and_port) => match tunnelled {
            Ok(stream) => Ok(stream),
            // If the direct attempt hangs, the proxy's refusal is the error that an operator can act on.
            Err(refusal) => tokio::time::timeout(3 * DIRECT_WITHIN, direct).await.unwrap_or(Err(refusal)),
        },
    }
}

async fn connect_through_proxy(
    proxy: Proxy,
    host_and_port: String,
) -> io::Result<Compat<TcpStream>> {
    let (host, port) = host_and_port.rsplit_once(':').unwrap_or_default();
    if proxy.is_bypassed(host, port.parse().unwrap_or_default()) {
        return connect_directly(host_and_port).await;
    }

    let authority = proxy.authority();
    let proxy_error = |error: &dyn core::fmt::Display| {
        io::Error::other(format!(
            "the proxy {authority} cannot connect to {host_and_port}: {error}"
        ))
    };

    let mut stream = TcpStream::connect(authority).await.map_err(|error| proxy_error(&error))?;
    stream.set_nodelay(true)?;
    stream.write_all(proxy.connect_request(&host_and_port).as_bytes()).await?;

    // Read one byte at a time, because the bytes after the header belong to the peer.
    let mut response = Vec::new();
    while !response.ends_with(b"\r\n\r\n") {
        if response.len() >= ANSWER_BYTES_MAX {
            return Err(proxy_error(&"its response header is too long"));
        }
        response.push(stream.read_u8().await.map_err(|error| proxy_error(&error))?);
    }

    let response = String::from_utf8_lossy(&response);
    // The status line has the form `HTTP/1.1 200 Connection established`.
    let status = response.split(' ').nth(1).unwrap_or_default();
    let is_success = status.len() == 3 && status.starts_with('2');
    match status {
        _ if is_success => Ok(stream.compat()),
        "407" => Err(proxy_error(&"HTTP 407; check `outbound.proxy_credentials_file`")),
        _ => Err(proxy_error(&response.lines().next().unwrap_or_default().escape_debug())),
    }
}

impl Transport for Tunnel {
    type Output = Compat<TcpStream>;
    type Error = io::Error;
    type ListenerUpgrade = Pending<io::Result<Self::Output>>;
    type Dial = BoxFuture<'static, io::Result<Self::Output>>;

    fn listen_on(
        &mut self,
        _: ListenerId,
        address: Multiaddr,
    ) -> Result<(), TransportError<io::Error>> {
        Err(TransportError::MultiaddrNotSupported(address))
    }

    fn remove_listener(&mut self, _: ListenerId) -> bool {
        false
    }

    fn dial(
        &mut self,
        address: Multiaddr,
        _: DialOpts,
    ) -> Result<Self::Dial, TransportError<io::Error>> {
        let Some(host_and_port) = host_and_port(&address) else {
            return Err(TransportError::MultiaddrNotSupported(address));
        };
        let proxy = self.proxy.clone();
        Ok(if self.is_fallback {
            connect_either_way(proxy, host_and_port).boxed()
        } else {
            connect_through_proxy(proxy, host_and_port).boxed()
        })
    }

    fn poll(
        self: Pin<&mut Self>,
        _: &mut Context<'_>,
    ) -> Poll<TransportEvent<Self::ListenerUpgrade, io::Error>> {
        Poll::Pending
    }
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;

    use super::*;

    /// Connects through a mock proxy that sends this response. Returns the request that the proxy
    /// received, and the bytes read from the tunnel.
    async fn connect_through_mock(answer: &'static str) -> (String, io::Result<String>) {
        let proxy = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let setting = Proxy::parse(&format!("a:b@{}", proxy.local_addr().unwrap())).unwrap();
        let answering = async {
            let (mut stream, _) = proxy.accept().await.unwrap();
            let mut request = vec![0; 1_000];
            let length = stream.read(&mut request).await.unwrap();
            stream.write_all(answer.as_bytes()).await.unwrap();
            String::from_utf8(request[..length].to_vec()).unwrap()
        };
        let connecting = async {
            let stream =
                connect_through_proxy(setting, "data.havsvik.example:443".to_owned()).await?;
            let mut rest = String::new();
            stream.into_inner().read_to_string(&mut rest).await?;
            Ok(rest)
        };
        futures::join!(answering, connecting)
    }

    #[tokio::test]
    async fn the_tunnel_sends_connect_and_keeps_the_bytes_after_the_header() {
        let response = "HTTP/1.1 200 Connection established\r\nVia: x\r\n\r\nfrom the node";

        let (request, tunnelled) = connect_through_mock(response).await;

        // The mock is asked for this host, with the credentials "a:b".
        let expected_request = "CONNECT data.havsvik.example:443 HTTP/1.1\r\n\
                      Host: data.havsvik.example:443\r\nProxy-Authorization: Basic YTpi\r\n\r\n";
        assert_eq!(request, expected_request);
        assert_eq!(tunnelled.unwrap(), "from the node");
    }

    #[tokio::test]
    async fn a_proxy_that_refuses_is_quoted() {
        for (response, reason) in [
            ("HTTP/1.1 403 Forbidden\r\n\r\n", "403 Forbidden"),
            ("SSH-2.0-OpenSSH\r\n\r\n", "SSH-2.0"),
            ("HTTP/1.1 200", "end of file"),
        ] {
            let (_request, result) = connect_through_mock(response).await;

            let error = result.unwrap_err().to_string();
            assert!(error.contains(reason), "{error}");
            assert!(error.contains("data.havsvik.example"), "the target is not named: {error}");
        }
    }

    #[test]
    fn only_tcp_addresses_are_tunnelled() {
        for (address, wanted) in [
            ("/dns4/data.havsvik.example/tcp/443", Some("data.havsvik.example:443")),
            ("/ip4/192.0.2.1/tcp/80", Some("192.0.2.1:80")),
            ("/ip6/2001:db8::1/tcp/443", Some("[2001:db8::1]:443")),
            ("/ip4/192.0.2.1/udp/443", None),
            ("/memory/1", None),
        ] {
            assert_eq!(host_and_port(&address.parse().unwrap()).as_deref(), wanted, "{address}");
        }
    }
}
