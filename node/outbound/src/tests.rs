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
fn start_server(response: &'static str) -> (u16, mpsc::Receiver<String>) {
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
fn policy_with_proxy(port: u16) -> Policy {
    let proxy = Proxy::parse(&format!("http://a:b@127.0.0.1:{port}")).unwrap();
    Policy { proxy: Some(proxy), ..Policy::default() }
}

fn agent(policy: &Policy) -> Agent {
    let guard: Guard = Box::new(|host, address| {
        if address.to_string() == PRIVATE { Err(format!("{host} is private")) } else { Ok(()) }
    });
    policy.build(Agent::config_builder(), Some(guard), MockDns)
}

fn connect_error(policy: &Policy, url: &str) -> ConnectError {
    let error = agent(policy).get(url).call().unwrap_err();
    ConnectError::of(&error).unwrap_or_else(|| panic!("{error}")).clone()
}

#[test]
fn every_plain_request_goes_to_the_proxy_in_absolute_form() {
    let (proxy_port, proxy_requests) = start_server(OK);
    let agent = agent(&policy_with_proxy(proxy_port));

    // The second request could otherwise reuse the connection and lose its absolute form.
    for _ in 0..2 {
        let mut response = agent.post("http://public.example:8080/a?b").send("body").unwrap();
        assert_eq!(response.body_mut().read_to_string().unwrap(), "ok");

        let request = proxy_requests.recv().unwrap();
        let expected_start = "POST http://public.example:8080/a?b HTTP/1.1\r\n\
                              Proxy-Authorization: Basic YTpi\r\n";
        assert!(request.starts_with(expected_start), "{request}");
        assert!(request.ends_with("\r\n\r\nbody"), "{request}");
    }
}

#[test]
fn https_is_tunnelled_through_the_proxy() {
    let (proxy_port, proxy_requests) = start_server("HTTP/1.1 200 Connection established\r\n\r\n");

    let error = connect_error(&policy_with_proxy(proxy_port), "https://public.example/secret");

    let expected = "CONNECT public.example:443 HTTP/1.1\r\nHost: public.example:443\r\n\
                    Proxy-Authorization: Basic YTpi\r\n\r\n";
    assert_eq!(proxy_requests.recv().unwrap(), expected);
    assert!(matches!(error, ConnectError::Tls(_)), "the mock does not speak TLS: {error}");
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
        let (proxy_port, _) = start_server(response);

        let error = connect_error(&policy_with_proxy(proxy_port), "https://public.example/");

        assert_eq!(error, expected);
    }
}

#[test]
fn a_host_with_a_private_address_is_refused_even_behind_a_proxy() {
    let (proxy_port, proxy_requests) = start_server(OK);

    for delegates_address_check in [false, true] {
        let policy = Policy { delegates_address_check, ..policy_with_proxy(proxy_port) };
        for host in ["private.example", "mixed.example"] {
            let error = connect_error(&policy, &format!("http://{host}/"));
            assert_eq!(error, ConnectError::Forbidden(format!("{host} is private")));
        }
    }

    assert!(proxy_requests.try_recv().is_err(), "a request reached the proxy");
}

#[test]
fn an_unresolved_host_goes_to_the_proxy_only_if_the_check_is_delegated() {
    let (proxy_port, proxy_requests) = start_server(OK);
    let checking = policy_with_proxy(proxy_port);
    let delegating = Policy { delegates_address_check: true, ..policy_with_proxy(proxy_port) };

    assert_eq!(connect_error(&checking, "http://unknown.example/"), ConnectError::Unresolved);
    assert!(proxy_requests.try_recv().is_err(), "a request reached the proxy");

    agent(&delegating).get("http://unknown.example/").call().unwrap();
    let request = proxy_requests.recv().unwrap();
    assert!(request.starts_with("GET http://unknown.example/ "), "{request}");
}

fn policy_with_exception(proxy_port: u16, entry: &str) -> Policy {
    let exceptions = NoProxy::parse(&[entry.to_owned()]).unwrap();
    let mut policy = policy_with_proxy(proxy_port);
    policy.proxy = policy.proxy.map(|proxy| proxy.with_exceptions(exceptions));
    policy
}

#[test]
fn exceptions_are_reached_directly_without_the_credentials() {
    let (proxy_port, proxy_requests) = start_server(OK);
    let (server_port, server_requests) = start_server(OK);

    // The empty entry also matches, because the host resolves to a loopback address.
    for entry in ["direct.example", ""] {
        let agent = agent(&policy_with_exception(proxy_port, entry));
        agent.get(format!("http://direct.example:{server_port}/a")).call().unwrap();

        let request = server_requests.recv().unwrap();
        assert!(request.starts_with("GET /a "), "{request}");
        assert!(!request.contains("Proxy"), "{request}");
    }

    assert!(proxy_requests.try_recv().is_err(), "a request reached the proxy");
}
