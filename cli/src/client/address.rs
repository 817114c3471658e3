//! Parses and validates a node's base URL, and builds request URLs from it.
//!
//! Invariant: a request can be sent to every [`NodeAddress`], so a typing mistake is reported as an
//! invalid URL and not as a network failure.

use core::fmt;
use core::fmt::Write as _;
use core::str::FromStr;
use std::net::{IpAddr, Ipv6Addr};

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

/// The base URL of a node: its scheme, host and port, and an optional path prefix.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeAddress {
    /// The URL, without a trailing slash.
    base: String,
    host: String,
    encrypted: bool,
    /// The Unix socket to which requests are sent, for an address such as `unix:/run/dela.sock`.
    socket: Option<String>,
}

/// The reason why a string is not a valid node URL.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{reason}; expected a URL such as http://127.0.0.1:4800")]
pub struct AddressError {
    reason: String,
}

fn invalid_address(reason: impl Into<String>) -> AddressError {
    AddressError { reason: reason.into() }
}

impl NodeAddress {
    /// Returns whether the node runs on this machine.
    pub fn is_loopback(&self) -> bool {
        let host = self.host.trim_start_matches('[').trim_end_matches(']');
        let host = host.strip_suffix('.').unwrap_or(host);
        match host.parse::<IpAddr>() {
            Ok(ip) => ip.is_loopback(),
            Err(_) => host.eq_ignore_ascii_case("localhost"),
        }
    }

    /// Returns whether requests to the node use HTTPS.
    pub const fn is_encrypted(&self) -> bool {
        self.encrypted
    }

    #[cfg(unix)]
    pub(super) fn socket(&self) -> Option<&std::path::Path> {
        self.socket.as_deref().map(AsRef::as_ref)
    }

    fn of_socket(path: &str) -> Result<Self, AddressError> {
        if !cfg!(unix) {
            return Err(invalid_address("this system has no Unix sockets"));
        }
        Ok(Self {
            base: "http://localhost".to_owned(),
            host: "localhost".to_owned(),
            encrypted: false,
            socket: Some(format!("/{}", path.trim_start_matches('/'))),
        })
    }

    /// Returns the link to a page. Behind a socket, the site's address is unknown, so it is a path.
    pub(crate) fn link_to(&self, path: &str) -> String {
        if self.socket.is_some() { path.to_owned() } else { format!("{}{path}", self.base) }
    }

    /// Returns the URL of a path on the node, with a query string.
    pub(crate) fn url(&self, path: &[&str], query: &[(&str, &str)]) -> String {
        let mut url = self.base.clone();
        for segment in path {
            url.push('/');
            url.extend(utf8_percent_encode(segment, ESCAPED));
        }
        for (index, (name, value)) in query.iter().enumerate() {
            url.push(if index == 0 { '?' } else { '&' });
            url.extend(utf8_percent_encode(name, ESCAPED));
            url.push('=');
            url.extend(utf8_percent_encode(value, ESCAPED));
        }
        url
    }
}

/// The characters to percent-encode: all but the unreserved characters of RFC 3986.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

impl fmt::Display for NodeAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.socket {
            Some(path) => write!(f, "unix:{path}"),
            None => f.write_str(&self.base),
        }
    }
}

impl FromStr for NodeAddress {
    type Err = AddressError;

    fn from_str(text: &str) -> Result<Self, AddressError> {
        let text = text.trim();
        if text.is_empty() {
            return Err(invalid_address("the URL is empty"));
        }
        if let Some(path) = text.strip_prefix("unix:/") {
            return Self::of_socket(path);
        }

        let (scheme, after_scheme) = text.split_once("://").unwrap_or(("http", text));
        let scheme = scheme.to_ascii_lowercase();
        if scheme != "http" && scheme != "https" {
            return Err(invalid_address(format!("the scheme must be http or https, not {scheme}")));
        }
        if after_scheme.contains(['?', '#']) {
            return Err(invalid_address("a node's URL cannot contain `?` or `#`"));
        }

        let (authority, path) = after_scheme.split_once('/').unwrap_or((after_scheme, ""));
        if authority.contains('@') {
            return Err(invalid_address(
                "a node's URL cannot contain a user name (authenticate with --token-file)",
            ));
        }
        let (host, port) = split_port(authority)?;
        check_host(host)?;
        let path_prefix = parse_path_prefix(path)?;

        let mut base = format!("{scheme}://{host}");
        if let Some(port) = port {
            write!(base, ":{port}").expect("writing to a String cannot fail");
        }
        if !path_prefix.is_empty() {
            base.push('/');
            base.push_str(&path_prefix);
        }
        Ok(Self { base, host: host.to_owned(), encrypted: scheme == "https", socket: None })
    }
}

/// Returns the path under which the node is served, without slashes around it.
fn parse_path_prefix(path: &str) -> Result<String, AddressError> {
    // The URL of the API is often given for that of the node.
    let absolute = format!("/{}", path.trim_matches('/'));
    let prefix = absolute.strip_suffix("/api/v1").unwrap_or(&absolute).trim_matches('/');

    let is_allowed = |byte: u8| byte.is_ascii_graphic() && !b"\"<>\\^`{|}".contains(&byte);
    if !prefix.bytes().all(is_allowed) {
        return Err(invalid_address("the path contains characters that are not allowed in a URL"));
    }
    Ok(prefix.to_owned())
}

fn split_port(authority: &str) -> Result<(&str, Option<u16>), AddressError> {
    // An IPv6 address is in brackets, and has colons of its own.
    let host_end = if authority.starts_with('[') {
        authority.find(']').map(|bracket| bracket + 1)
    } else {
        authority.find(':')
    };
    let (host, after_host) = authority.split_at(host_end.unwrap_or(authority.len()));
    if after_host.is_empty() {
        return Ok((host, None));
    }

    let Some(port) = after_host.strip_prefix(':') else {
        return Err(invalid_address(format!("{authority} is not a host and a port")));
    };
    let has_only_digits = port.bytes().all(|byte| byte.is_ascii_digit());
    match port.parse::<u16>() {
        Ok(number) if number > 0 && has_only_digits => Ok((host, Some(number))),
        _ => Err(invalid_address(format!(
            "`{port}` is not a port: a port is a number from 1 to 65535"
        ))),
    }
}

fn check_host(host: &str) -> Result<(), AddressError> {
    const DNS_NAME_BYTES_MAX: usize = 253;

    if host.is_empty() {
        return Err(invalid_address("the URL has no host"));
    }
    if let Some(after_bracket) = host.strip_prefix('[') {
        return match after_bracket.strip_suffix(']') {
            Some(address) if address.parse::<Ipv6Addr>().is_ok() => Ok(()),
            _ => Err(invalid_address(format!("{host} is not an IPv6 address"))),
        };
    }
    if !host.is_ascii() {
        return Err(invalid_address(format!(
            "{host} is not ASCII: write the host in its xn-- form"
        )));
    }

    let name = host.strip_suffix('.').unwrap_or(host);
    if host.len() > DNS_NAME_BYTES_MAX || !name.split('.').all(is_dns_label) {
        return Err(invalid_address(format!("`{host}` is not a host name")));
    }

    // A name whose last label is a number is read as an IPv4 address.
    let is_number = |label: &str| label.bytes().all(|byte| byte.is_ascii_digit());
    let ends_in_number = name.rsplit('.').next().is_some_and(is_number);
    if ends_in_number && name.parse::<IpAddr>().is_err() {
        return Err(invalid_address(format!("`{host}` is not an IPv4 address")));
    }
    Ok(())
}

fn is_dns_label(label: &str) -> bool {
    (1..=63).contains(&label.len())
        && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
        && !label.starts_with('-')
        && !label.ends_with('-')
}

#[cfg(test)]
mod tests {
    use super::*;

    fn normalised(text: &str) -> String {
        text.parse::<NodeAddress>().unwrap().to_string()
    }

    #[test]
    fn common_url_forms_are_normalised() {
        assert_eq!(normalised("http://127.0.0.1:4800///"), "http://127.0.0.1:4800");
        assert_eq!(normalised("localhost:4800"), "http://localhost:4800");
        assert_eq!(normalised("HTTPS://data.example.org/dela/"), "https://data.example.org/dela");
        assert_eq!(normalised("http://[::1]:4800"), "http://[::1]:4800");
    }

    #[test]
    fn unusable_urls_are_rejected() {
        for text in [
            "",
            "   ",
            "http://",
            "http://:4800",
            "ftp://example.org",
            "http://exa mple.org",
            "http://example.org:0",
            "http://example.org:99999",
            "http://example.org:+80",
            "http://example..org",
            "http://-example.org",
            "http://127.0.0.256",
            "http://[::1",
            "http://[::1]x",
            "http://åre.example",
            "http://me:secret@example.org",
            "http://example.org?x",
            "http://example.org/a b",
        ] {
            let error = text.parse::<NodeAddress>().expect_err(text).to_string();
            assert!(error.ends_with("; expected a URL such as http://127.0.0.1:4800"), "{error}");
        }
    }

    #[test]
    fn loopback_hosts_are_recognised() {
        for text in ["http://127.0.0.1:1", "localhost", "http://[::1]:2", "127.9.9.9"] {
            assert!(text.parse::<NodeAddress>().unwrap().is_loopback(), "{text}");
        }
        for text in ["http://10.0.0.1", "https://localhost.example.org"] {
            assert!(!text.parse::<NodeAddress>().unwrap().is_loopback(), "{text}");
        }
    }

    #[test]
    fn only_unreserved_characters_are_left_unencoded() {
        let node: NodeAddress = "localhost".parse().unwrap();
        for byte in 0..=0x7f_u8 {
            let segment = char::from(byte).to_string();

            let url = node.url(&[&segment], &[]);

            let is_unreserved = byte.is_ascii_alphanumeric() || b"-._~".contains(&byte);
            let expected = if is_unreserved { segment } else { format!("%{byte:02X}") };
            assert_eq!(url, format!("http://localhost/{expected}"));
        }
    }

    #[test]
    fn path_segments_and_query_values_are_escaped() {
        let node: NodeAddress = "http://localhost:4800/".parse().unwrap();
        let url = node.url(&["api", "a/b?c"], &[("q", "å & b"), ("iri", "https://x/#y")]);
        assert_eq!(
            url,
            "http://localhost:4800/api/a%2Fb%3Fc?q=%C3%A5%20%26%20b&iri=https%3A%2F%2Fx%2F%23y"
        );
    }
}
