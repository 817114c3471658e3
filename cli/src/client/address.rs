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

fn refuse(reason: impl Into<String>) -> AddressError {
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
            return Err(refuse("this system has no Unix sockets"));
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
            return Err(refuse("the URL is empty"));
        }
        if let Some(path) = text.strip_prefix("unix:/") {
            return Self::of_socket(path);
        }

        let (scheme, rest) = text.split_once("://").unwrap_or(("http", text));
        let scheme = scheme.to_ascii_lowercase();
        if scheme != "http" && scheme != "https" {
            return Err(refuse(format!("the scheme must be http or https, not {scheme}")));
        }
        if rest.contains(['?', '#']) {
            return Err(refuse("a node's URL cannot contain `?` or `#`"));
        }

        let (authority, path) = rest.split_once('/').unwrap_or((rest, ""));
        if authority.contains('@') {
            return Err(refuse(
                "a node's URL cannot contain a user name (authenticate with --token-file)",
            ));
        }
        let (host, port) = split_port(authority)?;
        check_host(host)?;

        // The URL of the API is often given for that of the node.
        let path = format!("/{}", path.trim_matches('/'));
        let path = path.strip_suffix("/api/v1").unwrap_or(&path).trim_matches('/');
        if !path.bytes().all(|byte| byte.is_ascii_graphic() && !b"\"<>\\^`{|}".contains(&byte)) {
            return Err(refuse("the path contains characters that are not allowed in a URL"));
        }

        let mut base = format!("{scheme}://{host}");
        if let Some(port) = port {
            write!(base, ":{port}").expect("writing to a String cannot fail");
        }
        if !path.is_empty() {
            base.push('/');
            base.push_str(path);
        }
        Ok(Self { base, host: host.to_owned(), encrypted: scheme == "https", socket: None })
    }
}

fn split_port(authority: &str) -> Result<(&str, Option<u16>), AddressError> {
    // An IPv6 address is in brackets, and has colons of its own.
    let after_host = if authority.starts_with('[') {
        authority.find(']').map_or(authority.len(), |end| end + 1)
    } else {
        authority.find(':').unwrap_or(authority.len())
    };
    let (host, port) = authority.split_at(after_host);
    let Some(port) = port.strip_prefix(':') else {
        return if port.is_empty() {
            Ok((host, None))
        } else {
            Err(refuse(format!("{authority} is not a host and a port")))
        };
    };
    match port.parse::<u16>() {
        Ok(number) if number > 0 && port.bytes().all(|byte| byte.is_ascii_digit()) => {
            Ok((host, Some(number)))
        }
        _ => Err(refuse(format!("`{port}` is not a port: a port is a number from 1 to 65535"))),
    }
}

fn check_host(host: &str) -> Result<(), AddressError> {
    if host.is_empty() {
        return Err(refuse("the URL has no host"));
    }
    if let Some(inner) = host.strip_prefix('[') {
        return match inner.strip_suffix(']').map(str::parse::<Ipv6Addr>) {
            Some(Ok(_)) => Ok(()),
            _ => Err(refuse(format!("{host} is not an IPv6 address"))),
        };
    }
    if !host.is_ascii() {
        return Err(refuse(format!("{host} is not ASCII: write the host in its xn-- form")));
    }

    let is_valid_label = |label: &str| {
        (1..=63).contains(&label.len())
            && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
            && !label.starts_with('-')
            && !label.ends_with('-')
    };
    let labels = host.strip_suffix('.').unwrap_or(host);
    let all_digits = |label: &str| label.bytes().all(|byte| byte.is_ascii_digit());
    if host.len() > 253 || !labels.split('.').all(is_valid_label) {
        return Err(refuse(format!("`{host}` is not a host name")));
    }
    // A name whose last label is a number is read as an IPv4 address.
    if labels.rsplit('.').next().is_some_and(all_digits) && labels.parse::<IpAddr>().is_err() {
        return Err(refuse(format!("`{host}` is not an IPv4 address")));
    }
    Ok(())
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
