//! Tests of agents against a mock proxy on loopback, with a mock DNS.

use core::net::SocketAddr;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpListener;
use std::sync::mpsc;
use std::thread;

use ureq::config::Config;
use ureq::http::Uri;
use ureq::unversioned::resolver::ResolvedSocketAddrs;
use ureq::unversioned::transport::NextTimeout;

use super::*;

const OK: &str = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";

/// The address that the tests' guard refuses. All others count as public.
const PRIVATE: &str = "127.0.0.3";

#[derive(Debug)]
struct MockDns;

impl Resolver for MockDns {
    fn resolve(
        &self,
        uri: &Uri,
        _: &Config,
        _: NextTimeout,
    ) -> Result<ResolvedSocketAddrs, ureq::Error> {
        let addresses: &[&str] = match uri.host().unwrap() {
            "127.0.0.1" | "direct.example" => &["127.0.0.1"],
            "public.example" => &["127.0.0.2"],
            "private.example" => &[PRIVATE],
            "mixed.example" => &["127.0.0.2", PRIVATE],
            _ => return Err(ureq::Error::HostNotFound),
        };
        let mut found = self.empty();
        for address in addresses {
            found.push(SocketAddr::new(address.parse().unwrap(), uri.port_u16().unwrap_or(80)));
        }
        Ok(found)
    }
}

/// Starts a server that sends `response` to every request and keeps the connection open. Returns
/// its port and the requests.
fn serve(response: &'static str) -> (u16, mpsc::Receiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    let (sender, requests) = mpsc::channel();
    thread::spawn(move || {
        let mut open = Vec::new();
        for stream in listener.incoming() {
            let mut reader = BufReader::new(stream.unwrap());
            let mut request = String::new();
            while !request.ends_with("\r\n\r\n") && reader.read_line(&mut request).unwrap() > 0 {}
            let length = request.lines().find_map(|line| line.strip_prefix("content-length: "));
            let length = length.map_or(0, |length| length.parse().unwrap());
            reader.by_ref().take(length).read_to_string(&mut request).unwrap();
            let is_connect = request.starts_with("CONNECT");
            drop(sender.send(request));
            reader.get_mut().write_all(response.as_bytes()).unwrap();
            // The server inside a tunnel does not speak TLS.
            if is_connect && reader.read(&mut [0]).is_ok() {
                drop(reader.get_mut().write_all(OK.as_bytes()));
            }
            open.push(reader);
        }
    });
    (port, requests)
}

/// Returns a policy with a proxy on this port. Its credentials are `a:b`, or `YTpi` in Base64.
fn policy(port: u16) -> Policy {
    let proxy = Proxy::parse(&format!("http://a:b@127.0.0.1:{port}")).unwrap();
    Policy { proxy: Some(proxy), ..Policy::default() }
}

fn agent(policy: &Policy) -> Agent {
    let guard: Guard = Box::new(|host, address| {
        if address.to_string() == PRIVATE { Err(format!("{host} is private")) } else { Ok(()) }
    });
    policy.build(Agent::config_builder(), Some(guard), MockDns)
}

fn failure(policy: &Policy, url: &str) -> ConnectError {
    let error = agent(policy).get(url).call().unwrap_err();
    ConnectError::of(&error).unwrap_or_else(|| panic!("{error}")).clone()
}

#[test]
fn every_plain_request_goes_to_the_proxy_in_absolute_form() {
    let (port, requests) = serve(OK);
    let agent = agent(&policy(port));
    for _ in 0..2 {
        let mut response = agent.post("http://public.example:8080/a?b").send("body").unwrap();
        assert_eq!(response.body_mut().read_to_string().unwrap(), "ok");
        let request = requests.recv().unwrap();
        let start = "POST http://public.example:8080/a?b HTTP/1.1\r\n\
                     Proxy-Authorization: Basic YTpi\r\n";
        assert!(request.starts_with(start) && request.ends_with("\r\n\r\nbody"), "{request}");
    }
}

#[test]
fn https_is_tunnelled_and_a_tls_failure_is_named() {
    let (port, requests) = serve("HTTP/1.1 200 Connection established\r\n\r\n");
    let error = failure(&policy(port), "https://public.example/secret");
    assert!(matches!(error, ConnectError::Tls(_)), "{error}");
    let expected = "CONNECT public.example:443 HTTP/1.1\r\nHost: public.example:443\r\n\
                    Proxy-Authorization: Basic YTpi\r\n\r\n";
    assert_eq!(requests.recv().unwrap(), expected);
}

#[test]
fn the_refusals_of_a_proxy_are_told_apart() {
    let not_http = ConnectError::ProxyUnreachable("it sent no HTTP response".to_owned());
    for (response, expected) in [
        ("HTTP/1.1 407 Login\r\n\r\n", ConnectError::ProxyAuthentication),
        ("HTTP/1.1 403 Forbidden\r\n\r\n", ConnectError::ProxyDenied(403)),
        ("HTTP/1.0 503\r\n\r\n", ConnectError::ProxyGateway(503)),
        ("SSH-2.0 200\r\n\r\n", not_http),
    ] {
        assert_eq!(failure(&policy(serve(response).0), "https://public.example/"), expected);
    }
}

#[test]
fn the_guard_holds_behind_a_proxy() {
    let (port, requests) = serve(OK);
    let mut policy = policy(port);
    assert_eq!(failure(&policy, "http://unknown.example/"), ConnectError::Unresolved);

    for is_delegated in [false, true] {
        policy.delegates_address_check = is_delegated;
        for host in ["private.example", "mixed.example"] {
            let expected = ConnectError::Forbidden(format!("{host} is private"));
            assert_eq!(failure(&policy, &format!("http://{host}/")), expected);
        }
    }

    // With the check delegated, an unresolved host goes to the proxy. No earlier request did.
    agent(&policy).get("http://unknown.example/").call().unwrap();
    let first = requests.recv().unwrap();
    assert!(first.starts_with("GET http://unknown.example/ "), "{first}");
}

#[test]
fn exceptions_are_reached_directly_without_the_credentials() {
    let (proxy, proxied) = serve(OK);
    let (port, requests) = serve(OK);
    let mut policy = policy(proxy);
    // The second matches only by the host's address, which is loopback.
    for entry in ["direct.example", ""] {
        let exceptions = NoProxy::parse(&[entry.to_owned()]).unwrap();
        policy.proxy = policy.proxy.map(|proxy| proxy.with_exceptions(exceptions));
        agent(&policy).get(format!("http://direct.example:{port}/a")).call().unwrap();
        let request = requests.recv().unwrap();
        assert!(request.starts_with("GET /a ") && !request.contains("Proxy"), "{request}");
    }
    assert!(proxied.try_recv().is_err());
}
