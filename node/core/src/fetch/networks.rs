//! SSRF protection: decides which IP addresses the node may connect to.
//!
//! A server that fetches arbitrary URLs can be made to fetch from internal addresses: its own
//! machine, its local network, or a cloud metadata service. The node therefore connects to a
//! non-public address only if the operator has listed it in an allowlist of CIDR ranges.
//!
//! Invariant: the check applies to the IP address of the connection, not to a host name. An IPv4
//! address is treated the same when it is embedded in an IPv6 address.

use core::fmt;
use core::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use core::str::FromStr;

/// A range of addresses: `10.20.0.0/16`, or one address.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Network(ipnet::IpNet);

/// A text is not an IP address or a CIDR range.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "{found} is not a network: expected an IP address like 10.20.0.7, or a CIDR range like \
     10.20.0.0/16"
)]
pub struct ParseNetworkError {
    found: String,
}

impl FromStr for Network {
    type Err = ParseNetworkError;

    fn from_str(text: &str) -> Result<Self, ParseNetworkError> {
        let error = || ParseNetworkError { found: text.chars().take(80).collect() };
        // The parser of `IpNet` is not used: it accepts octets with leading zeros (`010.0.0.0/8`),
        // which other software reads as octal.
        let network = match text.split_once('/') {
            Some((address, prefix_len)) => {
                let address: IpAddr = address.parse().map_err(|_| error())?;
                let prefix_len: u8 = prefix_len.parse().map_err(|_| error())?;
                ipnet::IpNet::new(address, prefix_len).map_err(|_| error())?
            }
            None => ipnet::IpNet::from(text.parse::<IpAddr>().map_err(|_| error())?),
        };
        Ok(Self(network))
    }
}

impl fmt::Display for Network {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.0, f)
    }
}

impl Network {
    const fn v4(a: u8, b: u8, c: u8, prefix_len: u8) -> Self {
        let address = IpAddr::V4(Ipv4Addr::new(a, b, c, 0));
        Self(ipnet::IpNet::new_assert(address, prefix_len))
    }

    const fn v6(a: u16, b: u16, prefix_len: u8) -> Self {
        let address = IpAddr::V6(Ipv6Addr::new(a, b, 0, 0, 0, 0, 0, 0));
        Self(ipnet::IpNet::new_assert(address, prefix_len))
    }

    fn contains(&self, address: IpAddr) -> bool {
        self.0.contains(&address)
    }
}

/// The IPv4 ranges outside the public Internet: special-purpose addresses (RFC 6890), multicast and
/// reserved ranges.
const NOT_PUBLIC_V4: [Network; 15] = [
    Network::v4(0, 0, 0, 8),       // this host
    Network::v4(10, 0, 0, 8),      // private
    Network::v4(100, 64, 0, 10),   // carrier-grade NAT
    Network::v4(127, 0, 0, 8),     // loopback
    Network::v4(169, 254, 0, 16),  // link-local, cloud metadata
    Network::v4(172, 16, 0, 12),   // private
    Network::v4(192, 0, 0, 24),    // protocol assignments
    Network::v4(192, 0, 2, 24),    // documentation
    Network::v4(192, 88, 99, 24),  // the former 6to4 relays
    Network::v4(192, 168, 0, 16),  // private
    Network::v4(198, 18, 0, 15),   // benchmarks
    Network::v4(198, 51, 100, 24), // documentation
    Network::v4(203, 0, 113, 24),  // documentation
    Network::v4(224, 0, 0, 4),     // multicast
    Network::v4(240, 0, 0, 4),     // reserved, broadcast
];

/// The IPv6 range of global unicast addresses.
const GLOBAL_V6: Network = Network::v6(0x2000, 0, 3);

/// The non-public ranges within it: tunnels that embed another address, non-routable identifiers,
/// and documentation.
const NOT_PUBLIC_V6: [Network; 4] = [
    Network::v6(0x2001, 0, 23),
    Network::v6(0x2001, 0x0db8, 32),
    Network::v6(0x2002, 0, 16),
    Network::v6(0x3fff, 0, 20),
];

/// The NAT64 prefix, through which IPv6-only networks reach IPv4. The last 32 bits are the IPv4
/// address.
const NAT64: Network = Network::v6(0x0064, 0xff9b, 96);

/// Returns the IPv4 address that an IPv4-mapped or NAT64 address embeds, or else the address
/// itself.
fn unwrap_ipv4(address: IpAddr) -> IpAddr {
    let IpAddr::V6(v6) = address else { return address };
    if let Some(v4) = v6.to_ipv4_mapped() {
        return IpAddr::V4(v4);
    }
    if NAT64.contains(address) {
        let [.., a, b, c, d] = v6.octets();
        return IpAddr::V4(Ipv4Addr::new(a, b, c, d));
    }
    address
}

/// Returns whether an address is on the public Internet.
pub fn is_public(address: IpAddr) -> bool {
    let address = unwrap_ipv4(address);
    let within = |networks: &[Network]| networks.iter().any(|network| network.contains(address));
    match address {
        IpAddr::V4(_) => !within(&NOT_PUBLIC_V4),
        IpAddr::V6(_) => GLOBAL_V6.contains(address) && !within(&NOT_PUBLIC_V6),
    }
}

/// The allowlist of non-public networks that the node may connect to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Networks {
    listed: Vec<Network>,
    setting: &'static str,
}

impl Default for Networks {
    fn default() -> Self {
        Self { listed: Vec::new(), setting: SOURCE_NETWORKS }
    }
}

/// The name of the allowlist setting for sources.
const SOURCE_NETWORKS: &str = "source_networks";

impl Networks {
    /// Parses the `source_networks` setting.
    pub fn read(texts: &[String]) -> Result<Self, ParseNetworkError> {
        Self::read_setting(SOURCE_NETWORKS, texts)
    }

    /// Parses an allowlist. `setting` is its name, for the message when an address is refused.
    pub fn read_setting(
        setting: &'static str,
        texts: &[String],
    ) -> Result<Self, ParseNetworkError> {
        let listed = texts.iter().map(|text| text.parse()).collect::<Result<_, _>>()?;
        Ok(Self { listed, setting })
    }

    /// Returns the name of the allowlist's setting.
    pub(super) const fn setting(&self) -> &'static str {
        self.setting
    }

    /// Returns whether only public addresses are allowed.
    pub(crate) const fn is_empty(&self) -> bool {
        self.listed.is_empty()
    }

    /// Returns whether an address is listed.
    pub fn contains(&self, address: IpAddr) -> bool {
        self.listed.iter().any(|network| network.contains(unwrap_ipv4(address)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn network(text: &str) -> Network {
        text.parse().unwrap()
    }

    fn ip(text: &str) -> IpAddr {
        text.parse().unwrap()
    }

    #[test]
    fn private_addresses_are_detected_in_every_form() {
        for inside in [
            "0.0.0.0",
            "0.1.2.3",
            "10.255.0.1",
            "100.64.0.1",
            "100.127.255.255",
            "127.0.0.1",
            "127.9.9.9",
            "169.254.169.254",
            "172.16.0.1",
            "172.31.255.255",
            "192.0.0.192",
            "192.168.1.1",
            "198.19.0.1",
            "224.0.0.1",
            "255.255.255.255",
            "::",
            "::1",
            "::ffff:127.0.0.1",
            "::ffff:169.254.169.254",
            "::127.0.0.1",
            "64:ff9b::10.0.0.1",
            "64:ff9b::a9fe:a9fe",
            "64:ff9b:1::1",
            "fc00::1",
            "fd00:ec2::254",
            "fe80::1",
            "fec0::1",
            "ff02::1",
            "2001::1",
            "2001:db8::1",
            "2002:7f00:1::",
            "3fff::1",
        ] {
            assert!(!is_public(ip(inside)), "{inside}");
        }
    }

    #[test]
    fn public_addresses_are_accepted() {
        for outside in [
            "1.1.1.1",
            "9.255.255.255",
            "100.63.255.255",
            "100.128.0.0",
            "172.15.255.255",
            "172.32.0.0",
            "192.167.255.255",
            "223.255.255.255",
            "2a00:1450::1",
            "2001:67c:1::1",
            "::ffff:8.8.8.8",
            "64:ff9b::8.8.8.8",
        ] {
            assert!(is_public(ip(outside)), "{outside}");
        }
    }

    #[test]
    fn parsed_networks_contain_their_addresses() {
        let listed = ["10.20.0.0/16", "192.0.2.7", "fd00::/8"].map(str::to_owned);
        let networks = Networks::read(&listed).unwrap();

        for inside in ["10.20.255.1", "192.0.2.7", "fd12::1", "::ffff:10.20.0.1"] {
            assert!(networks.contains(ip(inside)), "{inside}");
        }
        for outside in ["10.21.0.1", "192.0.2.8", "fe80::1"] {
            assert!(!networks.contains(ip(outside)), "{outside}");
        }
    }

    #[test]
    fn a_prefix_of_zero_contains_every_address() {
        assert!(network("0.0.0.0/0").contains(ip("8.8.8.8")));
        assert!(network("::/0").contains(ip("::1")));
    }

    #[test]
    fn the_host_bits_of_a_network_are_ignored() {
        assert!(network("10.20.3.4/16").contains(ip("10.20.0.1")));
        assert!(!network("10.20.3.4/16").contains(ip("10.21.0.1")));
    }

    #[test]
    fn a_network_is_shown_as_written_with_its_prefix_length() {
        for (written, shown) in [
            ("10.20.3.4/16", "10.20.3.4/16"),
            ("192.0.2.7", "192.0.2.7/32"),
            ("fd00::1", "fd00::1/128"),
            ("::ffff:10.20.0.0/112", "::ffff:10.20.0.0/112"),
        ] {
            assert_eq!(network(written).to_string(), shown);
        }
    }

    #[test]
    fn leading_zeros_are_rejected() {
        assert!("010.20.0.0/16".parse::<Network>().is_err());
    }

    #[test]
    fn an_invalid_network_is_rejected_with_an_example() {
        for bad in ["", "ckan.example", "10.0.0.0/33", "::/129", "10.0.0.0/", "10.0.0.0/-1"] {
            let error = Networks::read(&[bad.to_owned()]).unwrap_err();
            assert!(error.to_string().contains("10.20.0.0/16"), "{error}");
        }
    }
}
