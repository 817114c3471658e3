//! The rule of `staff_networks`: from where the node accepts credentials.
//!
//! Invariants:
//! - A client on the node's own machine that connects directly is always inside, so that `dela` and
//!   backups work. On a Unix socket, that holds only for root and the node's own user.
//! - A client whose address is not known is outside. A proxy's own address never stands in for it.

use core::net::IpAddr;

use axum::http::header::HOST;
use axum::http::request::Parts;
use axum::http::{HeaderMap, Version};
use dela_core::fetch::Networks;

use super::{is_address_or_localhost, is_forwarded, is_trusted_proxy, reported_client_ip};
use crate::connection::{Remote, SOCKET_PEER};
use crate::error::{ApiError, Kind, Situation};

/// The networks from which credentials are accepted.
#[derive(Debug, Clone)]
pub struct StaffNetworks {
    listed: Networks,
    /// The address that the node listens on. Its own machine may connect from there.
    own_address: IpAddr,
}

/// Why a request is not from a staff network.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Outside {
    /// The client has this address, which is not listed.
    Address(IpAddr),
    /// A trusted proxy did not report the client's address.
    Unreported,
    /// The request came through a proxy that is not trusted.
    UntrustedProxy,
}

impl StaffNetworks {
    /// Creates the rule for a node that listens on `own_address`.
    pub const fn new(listed: Networks, own_address: IpAddr) -> Self {
        Self { listed, own_address }
    }

    /// Checks a request that arrived on a connection from `peer`.
    pub(super) fn check(
        &self,
        peer: Option<Remote>,
        request: &Parts,
        proxies: &Networks,
    ) -> Result<(), Outside> {
        let remote = peer.ok_or(Outside::Unreported)?;
        let peer = remote.address.ip().to_canonical();
        let is_socket = peer == SOCKET_PEER;
        let is_own_machine = if is_socket {
            remote.is_operator
        } else {
            peer.is_loopback() || peer == self.own_address.to_canonical()
        };
        let is_proxy = is_trusted_proxy(peer, proxies);

        let client = if is_forwarded(&request.headers) {
            if !is_proxy {
                return Err(Outside::UntrustedProxy);
            }
            reported_client_ip(&request.headers, proxies).ok_or(Outside::Unreported)?
        } else if (is_proxy || is_own_machine) && seems_proxied(request) {
            // A proxy that sets no forwarding headers hides the client's address.
            return Err(Outside::Unreported);
        } else if is_own_machine {
            return Ok(());
        } else if is_socket {
            return Err(Outside::Unreported);
        } else {
            peer
        };

        if self.listed.contains(client) { Ok(()) } else { Err(Outside::Address(client)) }
    }
}

/// Returns whether a request without forwarding headers has the marks of a proxy that sets none: the
/// site's host name, or HTTP/1.0, which nginx sends by default.
fn seems_proxied(request: &Parts) -> bool {
    request.version == Version::HTTP_10 || names_site(&request.headers)
}

fn names_site(headers: &HeaderMap) -> bool {
    headers.get(HOST).is_some_and(|host| !host.to_str().is_ok_and(is_address_or_localhost))
}

impl Outside {
    /// Returns the error for a request that only staff may make.
    pub(crate) fn refusal(self) -> ApiError {
        let (reason, hint) = match self {
            Self::Address(address) => (
                format!("{address} is outside them"),
                "connect from your agency's network or its VPN, or ask the node's operator to add \
                 the address to `staff_networks`",
            ),
            Self::Unreported => (
                "the reverse proxy did not report your address".to_owned(),
                "the node's operator must make the proxy send X-Forwarded-For; on the node's own \
                 machine, connect to its IP address or to localhost",
            ),
            Self::UntrustedProxy => (
                "the request came through a proxy that the node does not trust".to_owned(),
                "the node's operator must add the reverse proxy's address to `proxies`",
            ),
        };
        let detail = format!("this is allowed only from the staff networks, and {reason}");
        ApiError::new(Kind::Forbidden, detail, hint).because(Situation::OutsideStaffNetworks)
    }
}

#[cfg(test)]
mod tests {
    use core::net::SocketAddr;

    use axum::http::{HeaderValue, Request};

    use super::*;

    const FOR: &str = "x-forwarded-for";

    fn networks(texts: &[&str]) -> Networks {
        Networks::read(&texts.iter().map(|text| (*text).to_owned()).collect::<Vec<_>>()).unwrap()
    }

    fn request(headers: &[(&'static str, &str)]) -> Parts {
        let mut request = Request::new(()).into_parts().0;
        for (name, value) in headers {
            request.headers.append(*name, HeaderValue::from_bytes(value.as_bytes()).unwrap());
        }
        request
    }

    /// The staff networks include the trusted proxies 10.9.0.0/16, and the node is at 203.0.113.5.
    fn check(peer: &str, request: &Parts) -> Result<(), Outside> {
        let listed = networks(&["192.0.2.0/24", "10.0.0.0/8", "2001:db8::/32"]);
        let staff = StaffNetworks::new(listed, "203.0.113.5".parse().unwrap());
        let peer = peer.parse().ok().map(|peer| SocketAddr::new(peer, 50_000).into());
        staff.check(peer, request, &networks(&["127.0.0.0/8", "10.9.0.0/16"]))
    }

    fn outside(address: &str) -> Result<(), Outside> {
        Err(Outside::Address(address.parse().unwrap()))
    }

    #[test]
    fn a_direct_client_is_judged_by_its_address_and_the_own_machine_is_inside() {
        let direct = request(&[("host", "127.0.0.1:4800")]);
        for peer in ["127.0.0.1", "::1", "203.0.113.5", "::ffff:192.0.2.7", "10.9.0.1"] {
            assert_eq!(check(peer, &direct), Ok(()), "{peer}");
        }
        assert_eq!(check("192.0.2.7", &request(&[("host", "data.example")])), Ok(()));
        assert_eq!(check("198.51.100.1", &direct), outside("198.51.100.1"));
        assert_eq!(check("unknown", &direct), Err(Outside::Unreported));
    }

    #[test]
    fn behind_trusted_proxies_only_the_address_that_they_report_counts() {
        for (reported, expected) in [
            ("192.0.2.7", Ok(())),
            ("192.0.2.7:50000", Ok(())),
            ("[2001:db8::7]:50000", Ok(())),
            ("192.0.2.7, 10.9.0.1", Ok(())),
            ("10.9.0.2", Ok(())),
            ("127.0.0.1", outside("127.0.0.1")),
            ("198.51.100.1, 10.9.0.1", outside("198.51.100.1")),
            ("192.0.2.7, 198.51.100.1", outside("198.51.100.1")),
            ("192.0.2.7, unknown, 10.9.0.1", Err(Outside::Unreported)),
            ("", Err(Outside::Unreported)),
        ] {
            assert_eq!(check("127.0.0.1", &request(&[(FOR, reported)])), expected, "{reported}");
        }
        let two_lines = request(&[(FOR, "192.0.2.7"), (FOR, "å, 198.51.100.1")]);
        assert_eq!(check("127.0.0.1", &two_lines), outside("198.51.100.1"));
    }

    #[test]
    fn a_socket_is_a_trusted_proxy_and_only_the_operator_connects_directly() {
        let staff = StaffNetworks::new(networks(&["0.0.0.0/1"]), SOCKET_PEER);
        let check = |is_operator, headers: &[(&'static str, &str)]| {
            let remote = Remote { address: SocketAddr::new(SOCKET_PEER, 0), is_operator };
            staff.check(Some(remote), &request(headers), &Networks::default())
        };
        for is_operator in [false, true] {
            assert_eq!(check(is_operator, &[(FOR, "10.0.0.7")]), Ok(()));
            assert_eq!(check(is_operator, &[(FOR, "198.51.100.1")]), outside("198.51.100.1"));
            assert_eq!(check(is_operator, &[("host", "data.example")]), Err(Outside::Unreported));
        }
        assert_eq!(check(false, &[("host", "localhost")]), Err(Outside::Unreported));
        assert_eq!(check(true, &[("host", "localhost")]), Ok(()));
    }

    #[test]
    fn a_proxy_that_is_set_up_wrongly_lets_nobody_in() {
        assert_eq!(
            check("10.1.0.1", &request(&[(FOR, "192.0.2.7")])),
            Err(Outside::UntrustedProxy)
        );

        let mut bare_nginx = request(&[("host", "127.0.0.1:4800")]);
        bare_nginx.version = Version::HTTP_10;
        let others = [request(&[("host", "data.example")]), request(&[("x-real-ip", "192.0.2.7")])];
        for request in others.iter().chain([&bare_nginx]) {
            assert_eq!(check("127.0.0.1", request), Err(Outside::Unreported), "{request:?}");
            assert_eq!(check("10.9.0.1", request), Err(Outside::Unreported), "{request:?}");
        }
    }
}
