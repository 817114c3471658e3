//! The exceptions to a proxy: host names, domains and networks that are reached directly.
//!
//! Invariant: a parsed list always includes loopback, which at the proxy would mean the proxy's own
//! machine.

use core::net::IpAddr;

use ipnet::IpNet;
use url::Host;

/// The hosts that are reached without the proxy. The default has none.
#[derive(Debug, Clone, Default)]
pub struct NoProxy {
    /// Each pattern, and the only port that it applies to.
    entries: Vec<(Pattern, Option<u16>)>,
}

#[derive(Debug, Clone)]
enum Pattern {
    All,
    /// A name and all names below it.
    Domain(String),
    Network(IpNet),
}

/// An entry that is not a host name, a domain or a network.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "{0} is not a host name, domain or network, such as ckan.example, .exempelby.example or \
     10.20.0.0/16"
)]
pub struct NoProxyError(String);

/// Returns a host in the form in which hosts are compared.
pub(crate) fn canonical_host(host: &str) -> String {
    host.trim_end_matches('.').to_ascii_lowercase()
}

fn parse_address(host: &str) -> Option<IpAddr> {
    host.trim_start_matches('[').trim_end_matches(']').parse().ok()
}

fn split(list: &str) -> impl Iterator<Item = &str> {
    list.split([',', ';', ' ', '\t', '\n']).filter(|entry| !entry.is_empty())
}

fn parse_pattern(text: &str) -> Option<Pattern> {
    if text == "*" {
        return Some(Pattern::All);
    }
    let single_address = parse_address(text).map(IpNet::from);
    if let Some(network) = single_address.or_else(|| text.parse().ok()) {
        return Some(Pattern::Network(network));
    }
    let name = text.strip_prefix("*.").unwrap_or(text).trim_matches('.');
    match Host::parse(name) {
        Ok(Host::Domain(name)) if !name.contains('*') => Some(Pattern::Domain(name)),
        _ => None,
    }
}

fn parse_entry(text: &str) -> Option<(Pattern, Option<u16>)> {
    parse_pattern(text).map(|pattern| (pattern, None)).or_else(|| {
        let (host, port) = text.rsplit_once(':')?;
        Some((parse_pattern(host)?, Some(port.parse().ok()?)))
    })
}

impl NoProxy {
    /// Parses the entries of a setting. An entry may itself be a comma-separated list.
    pub fn parse(entries: &[String]) -> Result<Self, NoProxyError> {
        let mut all = entries.iter().flat_map(|entry| split(entry));
        match all.find(|entry| parse_entry(entry).is_none()) {
            Some(invalid) => Err(NoProxyError(invalid.to_owned())),
            None => Ok(Self::from_variable(&entries.join(","))),
        }
    }

    /// Parses the `no_proxy` variable. It skips invalid entries, which may be meant for other
    /// programs.
    pub(crate) fn from_variable(list: &str) -> Self {
        let entries = ["localhost", "127.0.0.0/8", "::1"].into_iter().chain(split(list));
        Self { entries: entries.filter_map(parse_entry).collect() }
    }

    fn patterns(&self, port: u16) -> impl Iterator<Item = &Pattern> {
        let applies = move |only: Option<u16>| only.is_none_or(|only| only == port);
        self.entries.iter().filter(move |(_, only)| applies(*only)).map(|(pattern, _)| pattern)
    }

    pub(crate) fn has_host(&self, host: &str, port: u16) -> bool {
        let host = canonical_host(host);
        if let Some(address) = parse_address(&host) {
            return self.has_address(address, port);
        }
        self.patterns(port).any(|pattern| match pattern {
            Pattern::All => true,
            Pattern::Domain(domain) => host
                .strip_suffix(domain.as_str())
                .is_some_and(|rest| rest.is_empty() || rest.ends_with('.')),
            Pattern::Network(_) => false,
        })
    }

    pub(crate) fn has_address(&self, address: IpAddr, port: u16) -> bool {
        self.patterns(port).any(|pattern| match pattern {
            Pattern::All => true,
            Pattern::Domain(_) => false,
            Pattern::Network(network) => network.contains(&address.to_canonical()),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample_list() -> NoProxy {
        let entries = ["A.example, .b.example", "*.å.example", "10.20.0.0/16", "c.example:8443"];
        NoProxy::parse(&entries.map(str::to_owned)).unwrap()
    }

    #[test]
    fn names_domains_and_networks_are_exceptions() {
        let entries = ["A.example, .b.example", "*.å.example", "10.20.0.0/16"];

        let list = NoProxy::parse(&entries.map(str::to_owned)).unwrap();

        for host in ["a.example.", "x.A.example", "b.example", "x.xn--5ca.example", "10.20.3.4"] {
            assert!(list.has_host(host, 443), "{host}");
        }
        for host in ["data.example", "a.example.test", "10.21.0.1"] {
            assert!(!list.has_host(host, 443), "{host}");
        }
    }

    #[test]
    fn loopback_is_an_exception_without_being_listed() {
        for host in ["localhost", "127.0.0.2", "[::1]", "[::ffff:127.0.0.1]"] {
            assert!(sample_list().has_host(host, 80), "{host}");
        }
    }

    #[test]
    fn an_entry_with_a_port_applies_only_to_that_port() {
        assert!(sample_list().has_host("c.example", 8443));
        assert!(!sample_list().has_host("c.example", 443));
    }

    #[test]
    fn a_star_in_the_variable_makes_every_host_an_exception() {
        assert!(NoProxy::from_variable("<local>,*").has_host("data.example", 80));
    }

    #[test]
    fn a_setting_rejects_invalid_entries() {
        for entry in ["https://a.example", "10.20.*", "10.0.0.0/33", "10.20", "a.example:x"] {
            assert!(NoProxy::parse(&[entry.to_owned()]).is_err(), "{entry}");
        }
    }
}
