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

    const FORWARDED_FOR: &str = "x-forwarded-for";

    fn networks(texts: &[&str]) -> Networks {
        Networks::read(&texts.iter().map(|text| (*text).to_owned()).collect::<Vec<_>>()).unwrap()
    }

    fn request_with(headers: &[(&'static str, &str)]) -> Parts {
        let mut request = Request::new(()).into_parts().0;
        for (name, value) in headers {
            request.headers.append(*name, HeaderValue::from_bytes(value.as_bytes()).unwrap());
        }
        request
    }

    /// The staff networks include the trusted proxies 10.9.0.0/16, and the node is at 203.0.113.5.
    const STAFF_CLIENT: &str = "192.0.2.7";
    const OUTSIDER: &str = "198.51.100.1";
    const NODE_ADDRESS: &str = "203.0.113.5";
    const LOCAL_PROXY: &str = "127.0.0.1";
    /// A trusted proxy within the staff networks.
    const STAFF_PROXY: &str = "10.9.0.1";

    fn check_from(peer: &str, request: &Parts) -> Result<(), Outside> {
        let listed = networks(&["192.0.2.0/24", "10.0.0.0/8", "2001:db8::/32"]);
        let trusted_proxies = networks(&["127.0.0.0/8", "10.9.0.0/16"]);
        let staff = StaffNetworks::new(listed, NODE_ADDRESS.parse().unwrap());
        let peer = peer.parse().ok().map(|peer| SocketAddr::new(peer, 50_000).into());
        staff.check(peer, request, &trusted_proxies)
    }

    fn outside(address: &str) -> Result<(), Outside> {
        Err(Outside::Address(address.parse().unwrap()))
    }

    #[test]
    fn the_own_machine_is_inside() {
        let request = request_with(&[("host", "127.0.0.1:4800")]);
        for peer in ["127.0.0.1", "::1", NODE_ADDRESS] {
            assert_eq!(check_from(peer, &request), Ok(()), "{peer}");
        }
    }

    #[test]
    fn a_direct_client_is_judged_by_its_address() {
        let by_address = request_with(&[("host", "127.0.0.1:4800")]);
        let by_name = request_with(&[("host", "data.example")]);

        assert_eq!(check_from(STAFF_CLIENT, &by_name), Ok(()));
        assert_eq!(check_from(&format!("::ffff:{STAFF_CLIENT}"), &by_address), Ok(()));
        assert_eq!(check_from(STAFF_PROXY, &by_address), Ok(()));
        assert_eq!(check_from(OUTSIDER, &by_address), outside(OUTSIDER));
        assert_eq!(check_from("unknown", &by_address), Err(Outside::Unreported));
    }

    #[test]
    fn a_staff_address_that_a_trusted_proxy_reports_is_inside() {
        // The staff networks include 192.0.2.0/24, 10.0.0.0/8 and 2001:db8::/32.
        for reported in ["192.0.2.7", "192.0.2.7:50000", "[2001:db8::7]:50000", "10.9.0.2"] {
            let request = request_with(&[(FORWARDED_FOR, reported)]);
            assert_eq!(check_from(LOCAL_PROXY, &request), Ok(()), "{reported}");
        }
    }

    #[test]
    fn behind_trusted_proxies_only_the_last_address_before_them_counts() {
        for (chain, expected) in [
            (vec![STAFF_CLIENT, STAFF_PROXY], Ok(())),
            (vec![OUTSIDER, STAFF_PROXY], outside(OUTSIDER)),
            (vec![STAFF_CLIENT, OUTSIDER], outside(OUTSIDER)),
            (vec![LOCAL_PROXY], outside(LOCAL_PROXY)),
            (vec![STAFF_CLIENT, "unknown", STAFF_PROXY], Err(Outside::Unreported)),
            (vec![], Err(Outside::Unreported)),
        ] {
            let request = request_with(&[(FORWARDED_FOR, &chain.join(", "))]);
            assert_eq!(check_from(LOCAL_PROXY, &request), expected, "{chain:?}");
        }
    }

    #[test]
    fn a_header_line_that_is_not_ascii_still_reports_its_last_address() {
        let last_line = format!("å, {OUTSIDER}");
        let request = request_with(&[(FORWARDED_FOR, STAFF_CLIENT), (FORWARDED_FOR, &last_line)]);
        assert_eq!(check_from(LOCAL_PROXY, &request), outside(OUTSIDER));
    }

    /// Checks a request with one header that arrives on the Unix socket.
    fn check_on_socket(is_operator: bool, header: (&'static str, &str)) -> Result<(), Outside> {
        let staff = StaffNetworks::new(networks(&["0.0.0.0/1"]), SOCKET_PEER);
        let remote = Remote { address: SocketAddr::new(SOCKET_PEER, 0), is_operator };
        staff.check(Some(remote), &request_with(&[header]), &Networks::default())
    }

    #[test]
    fn a_socket_is_a_trusted_proxy() {
        let staff_address = "10.0.0.7";
        for is_operator in [false, true] {
            let check = |header| check_on_socket(is_operator, header);
            assert_eq!(check((FORWARDED_FOR, staff_address)), Ok(()));
            assert_eq!(check((FORWARDED_FOR, OUTSIDER)), outside(OUTSIDER));
            assert_eq!(check(("host", "data.example")), Err(Outside::Unreported));
        }
    }

    #[test]
    fn only_the_operator_uses_the_socket_directly() {
        for (is_operator, expected) in [(true, Ok(())), (false, Err(Outside::Unreported))] {
            assert_eq!(check_on_socket(is_operator, ("host", "localhost")), expected);
        }
    }

    #[test]
    fn an_untrusted_proxy_in_the_staff_networks_lets_nobody_in() {
        let request = request_with(&[(FORWARDED_FOR, STAFF_CLIENT)]);
        assert_eq!(check_from("10.1.0.1", &request), Err(Outside::UntrustedProxy));
    }

    #[test]
    fn a_trusted_proxy_that_reports_no_address_lets_nobody_in() {
        let only_host = request_with(&[("host", "data.example")]);
        let wrong_header = request_with(&[("x-real-ip", STAFF_CLIENT)]);
        let mut default_nginx = request_with(&[("host", "127.0.0.1:4800")]);
        default_nginx.version = Version::HTTP_10;

        for request in [only_host, wrong_header, default_nginx] {
            assert_eq!(check_from(LOCAL_PROXY, &request), Err(Outside::Unreported), "{request:?}");
            assert_eq!(check_from(STAFF_PROXY, &request), Err(Outside::Unreported), "{request:?}");
        }
    }
}
