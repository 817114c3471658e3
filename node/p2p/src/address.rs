//! Parses and validates multiaddrs, and converts between peer ids and node ids.
//!
//! Invariants: an address accepted here can be dialled or listened on with the current transport.
//! An address from an untrusted peer is used only if that peer could have reached it too
//! ([`reach_of_all`]). This prevents SSRF: a node on the internet cannot make this node connect to
//! its private network.

use std::net::{IpAddr, SocketAddr};

use dela_protocol::id::NodeId;
use dela_protocol::limits::{NODE_ADDRESS_BYTES_MAX, NODE_ADDRESSES_MAX, NODE_RECORD_BYTES_MAX};
use libp2p::multiaddr::Protocol;
use libp2p::{Multiaddr, PeerId, identity};

use crate::{NetworkError, TransportKind};

/// The intended use of an address.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    Listen,
    Dial,
    External,
}

impl Purpose {
    fn text(self) -> &'static str {
        match self {
            Self::Listen => "a valid listen address",
            Self::Dial => "a valid peer address",
            Self::External => "a valid external address",
        }
    }

    fn example(self, kind: TransportKind) -> &'static str {
        match (kind, self) {
            (TransportKind::Tcp, Self::Listen) => "/ip4/0.0.0.0/tcp/4001",
            (TransportKind::Tcp, Self::Dial | Self::External) => "/dns/node.example.org/tcp/4001",
            (TransportKind::Memory, _) => "/memory/1",
        }
    }
}

/// Parses and validates an address. The error states the problem and gives a valid example.
pub(crate) fn parse(
    text: &str,
    purpose: Purpose,
    kind: TransportKind,
) -> Result<Multiaddr, NetworkError> {
    let invalid_address = |reason: String| NetworkError::Address {
        address: text.chars().take(200).collect(),
        purpose: purpose.text(),
        reason,
        example: suggestion(text, kind).unwrap_or_else(|| purpose.example(kind).to_owned()),
    };

    let address: Multiaddr = text.parse().map_err(|error| invalid_address(format!("{error}")))?;
    if !is_supported(&address, kind) {
        return Err(invalid_address("its transport is not supported".to_owned()));
    }
    if purpose == Purpose::Listen && is_websocket(&address) {
        return Err(invalid_address("WebSocket peers connect to the `http` address".to_owned()));
    }
    if purpose != Purpose::Listen && !is_specific(&address) {
        return Err(invalid_address("it is not a specific host and port".to_owned()));
    }
    if let Some(Protocol::P2p(peer)) = address.iter().last()
        && node_of(&peer).is_none()
    {
        return Err(invalid_address("its peer id is not an Ed25519 key".to_owned()));
    }
    Ok(address)
}

/// Returns the socket address of a listen address.
pub(crate) fn socket(address: &Multiaddr) -> Option<SocketAddr> {
    let mut parts = address.iter();
    let ip = match parts.next()? {
        Protocol::Ip4(ip) => ip.into(),
        Protocol::Ip6(ip) => ip.into(),
        _ => return None,
    };
    match parts.next()? {
        Protocol::Tcp(port) => Some(SocketAddr::new(ip, port)),
        _ => None,
    }
}

/// Suggests the multiaddr for a text in the form `host:port`.
fn suggestion(text: &str, kind: TransportKind) -> Option<String> {
    if kind != TransportKind::Tcp {
        return None;
    }
    if let Ok(socket) = text.parse::<SocketAddr>() {
        let family = if socket.is_ipv4() { "ip4" } else { "ip6" };
        return Some(format!("/{family}/{}/tcp/{}", socket.ip(), socket.port()));
    }
    let (host, port) = text.rsplit_once(':')?;
    let port: u16 = port.parse().ok()?;
    let is_name_character = |c: char| c.is_ascii_alphanumeric() || c == '.' || c == '-';
    let is_host_name = !host.is_empty() && host.chars().all(is_name_character);
    is_host_name.then(|| format!("/dns/{host}/tcp/{port}"))
}

/// Returns whether the transport supports an address of this form.
pub(crate) fn is_supported(address: &Multiaddr, kind: TransportKind) -> bool {
    let mut parts: Vec<_> = address.iter().collect();
    parts.pop_if(|last| matches!(last, Protocol::P2p(_)));

    match (kind, parts.as_slice()) {
        (TransportKind::Memory, [Protocol::Memory(_)]) => true,
        (TransportKind::Tcp, [host, Protocol::Tcp(_), upper_layers @ ..]) => {
            is_host(host) && (upper_layers.is_empty() || is_websocket_at_root(upper_layers))
        }
        _ => false,
    }
}

fn is_host(part: &Protocol<'_>) -> bool {
    matches!(
        part,
        Protocol::Ip4(_)
            | Protocol::Ip6(_)
            | Protocol::Dns(_)
            | Protocol::Dns4(_)
            | Protocol::Dns6(_)
    )
}

/// Returns whether these layers are a WebSocket without a path. With a path, a peer could make this
/// node request arbitrary URLs.
fn is_websocket_at_root(layers: &[Protocol<'_>]) -> bool {
    match layers {
        [Protocol::Ws(path) | Protocol::Wss(path)] | [Protocol::Tls, Protocol::Ws(path)] => {
            path == "/"
        }
        _ => false,
    }
}

/// Returns whether this is a WebSocket address.
pub(crate) fn is_websocket(address: &Multiaddr) -> bool {
    address.iter().any(|part| matches!(part, Protocol::Ws(_) | Protocol::Wss(_)))
}

/// Returns whether the address names one specific host and port, and is not a wildcard, multicast,
/// broadcast or link-local address.
pub(crate) fn is_specific(address: &Multiaddr) -> bool {
    address.iter().all(|part| match part {
        Protocol::Ip4(ip) => {
            !(ip.is_unspecified() || ip.is_multicast() || ip.is_broadcast() || ip.is_link_local())
        }
        Protocol::Ip6(ip) => {
            !(ip.is_unspecified() || ip.is_multicast() || ip.is_unicast_link_local())
        }
        Protocol::Tcp(port) => port != 0,
        Protocol::Memory(port) => port != 0,
        _ => true,
    })
}

/// Validates a peer address.
///
/// # Errors
///
/// The error states the problem and gives a valid example.
pub fn check_peer_address(text: &str) -> Result<(), NetworkError> {
    parse(text, Purpose::Dial, TransportKind::Tcp).map(drop)
}

/// Returns the addresses that other nodes can dial, the most widely reachable first.
pub fn widest_first(addresses: Vec<String>) -> Vec<String> {
    let parsed = addresses.into_iter().filter_map(|text| text.parse::<Multiaddr>().ok());
    let mut dialable: Vec<Multiaddr> = parsed.filter(is_specific).collect();
    dialable.sort_by_key(|address| core::cmp::Reverse(reach(address)));
    dialable.dedup();
    dialable.iter().map(ToString::to_string).collect()
}

/// Returns whether an address is reachable only from this machine.
pub fn stays_on_this_machine(text: &str) -> bool {
    text.parse().is_ok_and(|address| reach(&address) == Reach::Machine)
}

/// The scope of an address: loopback, private network or internet.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Reach {
    Machine,
    Site,
    World,
}

/// Returns the scope of an address.
pub(crate) fn reach(address: &Multiaddr) -> Reach {
    match address.iter().next() {
        Some(Protocol::Ip4(ip)) => reach_of_ip(IpAddr::V4(ip)),
        Some(Protocol::Ip6(ip)) => reach_of_ip(IpAddr::V6(ip)),
        Some(Protocol::Dns(name) | Protocol::Dns4(name) | Protocol::Dns6(name)) => {
            reach_of_name(name.trim_end_matches('.'))
        }
        _ => Reach::Machine,
    }
}

fn reach_of_ip(ip: IpAddr) -> Reach {
    match ip.to_canonical() {
        ip if ip.is_loopback() => Reach::Machine,
        IpAddr::V4(ip) => {
            // 100.64.0.0/10 is the shared address space for carrier-grade NAT.
            let [first, second, ..] = ip.octets();
            let is_behind_carrier_nat = first == 100 && (64..128).contains(&second);
            let is_local = ip.is_private() || ip.is_link_local() || is_behind_carrier_nat;
            if is_local { Reach::Site } else { Reach::World }
        }
        IpAddr::V6(ip) if ip.is_unique_local() || ip.is_unicast_link_local() => Reach::Site,
        IpAddr::V6(_) => Reach::World,
    }
}

fn reach_of_name(name: &str) -> Reach {
    let name = name.to_ascii_lowercase();
    let last_label = name.rsplit_once('.').map_or(name.as_str(), |(_, label)| label);
    match last_label {
        "localhost" => Reach::Machine,
        // These suffixes, and single-label names, only resolve within one network.
        "local" | "internal" | "lan" => Reach::Site,
        _ if !name.contains('.') => Reach::Site,
        _ => Reach::World,
    }
}

/// A network that one operator may control: an IPv4 /16, an IPv6 /32, or the last two labels of a
/// host name.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Group {
    V4([u8; 2]),
    V6([u8; 4]),
    Name(String),
}

/// Returns the network group of a public address. Loopback and private addresses have none, because
/// many nodes there are no sign of an attack.
pub(crate) fn group(address: &Multiaddr) -> Option<Group> {
    if reach(address) != Reach::World {
        return None;
    }
    match address.iter().next()? {
        Protocol::Ip4(ip) => Some(group_of_ip(ip.into())),
        Protocol::Ip6(ip) => Some(group_of_ip(ip.into())),
        Protocol::Dns(name) | Protocol::Dns4(name) | Protocol::Dns6(name) => {
            Some(group_of_name(&name))
        }
        _ => None,
    }
}

/// Returns the /16 network of an IPv4 address, or the /32 network of an IPv6 address.
fn group_of_ip(ip: IpAddr) -> Group {
    match ip.to_canonical() {
        IpAddr::V4(ip) => {
            let [first, second, ..] = ip.octets();
            Group::V4([first, second])
        }
        IpAddr::V6(ip) => {
            let [first, second, third, fourth, ..] = ip.octets();
            Group::V6([first, second, third, fourth])
        }
    }
}

/// Returns the last two labels of a name, such as `example.se`.
fn group_of_name(name: &str) -> Group {
    let name = name.trim_end_matches('.').to_ascii_lowercase();
    let second_last_dot = name.rmatch_indices('.').nth(1);
    let start = second_last_dot.map_or(0, |(index, _)| index + 1);
    Group::Name(name.get(start..).unwrap_or_default().to_owned())
}

/// Returns an id for the subnet of an address, which is an IPv4 /24 or an IPv6 /48: the size that
/// one subscriber has. Loopback counts as a subnet too.
pub(crate) fn subnet_id(address: &Multiaddr) -> Option<u64> {
    const IPV4_HOST_BITS: u32 = 32 - 24;
    const IPV6_HOST_BITS: u32 = 128 - 48;
    /// Keeps the ids of IPv6 subnets apart from those of IPv4 subnets.
    const IPV6_FLAG: u64 = 1 << 63;

    let ip = address.iter().find_map(|part| match part {
        Protocol::Ip4(ip) => Some(IpAddr::from(ip)),
        Protocol::Ip6(ip) => Some(ip.into()),
        _ => None,
    })?;
    Some(match ip.to_canonical() {
        IpAddr::V4(ip) => u64::from(ip.to_bits() >> IPV4_HOST_BITS),
        IpAddr::V6(ip) => {
            IPV6_FLAG | u64::try_from(ip.to_bits() >> IPV6_HOST_BITS).unwrap_or_default()
        }
    })
}

/// Parses the addresses of a node record, skipping those that this version cannot parse.
pub(crate) fn parse_all(texts: &[String]) -> Vec<Multiaddr> {
    texts.iter().filter_map(|text| text.parse().ok()).collect()
}

/// Chooses the addresses for this node's record: only those with the widest scope.
///
/// A record is shared only where all its addresses are reachable. With both private and public
/// addresses, it would either leak the private ones or stay on the private network. Nearby peers
/// can use the public addresses too.
pub(crate) fn widest(own_addresses: impl Iterator<Item = Multiaddr>) -> Vec<String> {
    let mut candidates: Vec<Multiaddr> = Vec::new();
    for address in own_addresses.map(without_peer).filter(is_specific) {
        if !candidates.contains(&address) && address.to_string().len() <= NODE_ADDRESS_BYTES_MAX {
            candidates.push(address);
        }
    }

    let widest_reach = candidates.iter().map(reach).max();
    candidates.retain(|address| Some(reach(address)) == widest_reach);

    let mut chosen = Vec::new();
    let mut record_bytes = ENVELOPE_BYTES;
    for address in candidates.iter().take(NODE_ADDRESSES_MAX) {
        let text = address.to_string();
        record_bytes += text.len() + TEXT_HEADER_BYTES;
        if record_bytes > NODE_RECORD_BYTES_MAX {
            break;
        }
        chosen.push(text);
    }
    chosen
}

/// The size of the CBOR header of an address.
const TEXT_HEADER_BYTES: usize = 3;

/// The size of a node record without its addresses: signature, ids, times and CBOR framing.
const ENVELOPE_BYTES: usize = 200;

/// Returns the narrowest scope among a node record's addresses. The record is sent to, and accepted
/// from, only peers within that scope. A record without addresses is shared everywhere.
pub(crate) fn reach_of_all(addresses: &[Multiaddr]) -> Reach {
    addresses.iter().map(reach).min().unwrap_or(Reach::World)
}

/// Splits `/p2p/<id>` off the end of an address.
pub(crate) fn split(mut address: Multiaddr) -> (Multiaddr, Option<PeerId>) {
    match address.iter().last() {
        Some(Protocol::P2p(peer)) => {
            address.pop();
            (address, Some(peer))
        }
        _ => (address, None),
    }
}

/// Returns an address without the `/p2p/<id>` at its end.
pub(crate) fn without_peer(address: Multiaddr) -> Multiaddr {
    let (bare_address, _) = split(address);
    bare_address
}

/// Returns the node id in a peer id. Node ids are Ed25519 keys, which a peer id embeds unhashed.
pub(crate) fn node_of(peer: &PeerId) -> Option<NodeId> {
    const IDENTITY: u64 = 0;
    let multihash = peer.as_ref();
    if multihash.code() != IDENTITY {
        return None;
    }
    let key = identity::PublicKey::try_decode_protobuf(multihash.digest()).ok()?;
    Some(NodeId::from_bytes(key.try_into_ed25519().ok()?.to_bytes()))
}

/// Returns the peer id of a node, or `None` if its id is not a valid Ed25519 key.
pub(crate) fn peer_of(node: &NodeId) -> Option<PeerId> {
    let key = identity::ed25519::PublicKey::try_from_bytes(node.as_bytes()).ok()?;
    Some(identity::PublicKey::from(key).to_peer_id())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refusal_to_dial(text: &str) -> String {
        parse(text, Purpose::Dial, TransportKind::Tcp).unwrap_err().to_string()
    }

    #[test]
    fn an_invalid_address_is_reported_with_a_valid_example() {
        assert_eq!(
            refusal_to_dial("kattegatt.example:4001"),
            "kattegatt.example:4001 is not a valid peer address: invalid multiaddr; \
             use an address like /dns/kattegatt.example/tcp/4001"
        );
        assert_eq!(
            refusal_to_dial("192.0.2.7:4001"),
            "192.0.2.7:4001 is not a valid peer address: invalid multiaddr; \
             use an address like /ip4/192.0.2.7/tcp/4001"
        );
        assert_eq!(
            refusal_to_dial("/ip4/192.0.2.7/udp/4001/quic-v1"),
            "/ip4/192.0.2.7/udp/4001/quic-v1 is not a valid peer address: its transport is not \
             supported; use an address like /dns/node.example.org/tcp/4001"
        );
    }

    #[test]
    fn a_wildcard_address_can_be_listened_on_but_not_dialled() {
        assert!(parse("/ip4/0.0.0.0/tcp/0", Purpose::Listen, TransportKind::Tcp).is_ok());
        assert!(refusal_to_dial("/ip4/0.0.0.0/tcp/4001").contains("not a specific host and port"));
    }

    #[test]
    fn a_websocket_is_dialled_only_at_the_root_of_its_host() {
        let address = |suffix| format!("/dns4/data.exempelby.example/tcp/443/{suffix}");
        let can_dial = |suffix| parse(&address(suffix), Purpose::Dial, TransportKind::Tcp).is_ok();

        for valid in ["wss", "ws", "tls/ws"] {
            assert!(can_dial(valid), "{valid}");
            assert_eq!(reach(&address(valid).parse().unwrap()), Reach::World);
        }
        for invalid in ["x-parity-wss/%2Fadmin", "wss/ws", "tls", "wss/tcp/1"] {
            assert!(!can_dial(invalid), "{invalid}");
        }
    }

    #[test]
    fn a_websocket_is_not_listened_on() {
        assert!(parse("/ip4/0.0.0.0/tcp/4802/ws", Purpose::Listen, TransportKind::Tcp).is_err());
    }

    #[test]
    fn a_node_that_is_not_named_by_an_ed25519_key_is_refused() {
        // A peer id that is the SHA-256 of a key.
        let hashed = "/ip4/192.0.2.7/tcp/1/p2p/QmYyQSo1c1Ym7orWxLYvCrM2EmxFTANf8wXmmE7DWjhx5N";
        assert!(
            refusal_to_dial(hashed).contains("not an Ed25519 key"),
            "{}",
            refusal_to_dial(hashed)
        );
    }

    #[test]
    fn node_ids_and_peer_ids_convert_both_ways() {
        let mut secret = [9; 32];
        let key = identity::Keypair::ed25519_from_bytes(&mut secret).unwrap();
        let peer = key.public().to_peer_id();
        let node = node_of(&peer).unwrap();
        assert_eq!(peer_of(&node), Some(peer));
    }

    const LOOPBACK: &str = "/ip4/127.0.0.1/tcp/1";
    const PRIVATE: &str = "/ip4/10.1.2.3/tcp/1";
    const PUBLIC: &str = "/ip4/192.0.2.7/tcp/1";

    /// Returns whether an address is within the scope of a peer at `sender`.
    fn is_accepted_from(sender: &str, address: &str) -> bool {
        reach(&sender.parse().unwrap()) <= reach_of_all(&[address.parse().unwrap()])
    }

    #[test]
    fn addresses_are_accepted_only_from_peers_within_their_scope() {
        for (sender, address, is_accepted) in [
            (LOOPBACK, LOOPBACK, true),
            (LOOPBACK, PRIVATE, true),
            (LOOPBACK, PUBLIC, true),
            (PRIVATE, LOOPBACK, false),
            (PRIVATE, "/dns/localhost/tcp/1", false),
            (PRIVATE, PRIVATE, true),
            (PRIVATE, PUBLIC, true),
            (PUBLIC, LOOPBACK, false),
            (PUBLIC, "/ip6/::ffff:127.0.0.1/tcp/1", false),
            (PUBLIC, PRIVATE, false),
            (PUBLIC, "/ip6/fd00::1/tcp/1", false),
            (PUBLIC, "/ip4/100.64.0.1/tcp/1", false),
            (PUBLIC, "/dns4/database/tcp/1", false),
            (PUBLIC, PUBLIC, true),
            (PUBLIC, "/dns4/node.example.org/tcp/1", true),
        ] {
            assert_eq!(is_accepted_from(sender, address), is_accepted, "{address} from {sender}");
        }
    }

    #[test]
    fn a_node_signs_only_its_addresses_of_the_widest_scope() {
        let widest_of = |texts: &[&str]| widest(texts.iter().map(|text| text.parse().unwrap()));

        assert_eq!(widest_of(&[LOOPBACK, PRIVATE, PUBLIC, PUBLIC]), [PUBLIC]);
        assert_eq!(widest_of(&[LOOPBACK, PRIVATE, "/ip4/0.0.0.0/tcp/1"]), [PRIVATE]);
        assert_eq!(widest_of(&[LOOPBACK]), [LOOPBACK]);
        assert_eq!(widest_of(&[]), Vec::<String>::new());
    }

    #[test]
    fn a_node_signs_no_more_addresses_than_its_record_has_room_for() {
        let long_address =
            |n| format!("/dns/{n}{}.example/tcp/1", "x".repeat(200)).parse().unwrap();

        assert_eq!(widest((0..9).map(long_address)).len(), 3);
    }

    #[test]
    fn a_group_is_a_public_ipv4_16_or_ipv6_32_prefix_or_a_domain() {
        let group_of = |text: &str| group(&text.parse().unwrap());

        assert_eq!(group_of("/ip4/192.0.2.7/tcp/1"), group_of("/ip4/192.0.77.1/tcp/9"));
        assert_ne!(group_of("/ip4/192.0.2.7/tcp/1"), group_of("/ip4/192.1.2.7/tcp/1"));
        assert_eq!(group_of("/ip6/2001:db8::1/tcp/1"), group_of("/ip6/2001:db8:ffff::1/tcp/1"));
        assert_eq!(group_of("/dns/a.example.se/tcp/1"), group_of("/dns4/b.c.EXAMPLE.se./tcp/1"));
        assert_eq!(group_of("/ip4/10.0.0.1/tcp/1"), None);
        assert_eq!(group_of("/memory/5"), None);
    }

    #[test]
    fn a_network_is_an_ipv4_24_or_ipv6_48_prefix() {
        let network_of = |text: &str| subnet_id(&text.parse().unwrap());

        assert_eq!(network_of("/ip4/192.0.2.7/tcp/1"), network_of("/ip6/::ffff:192.0.2.99/tcp/9"));
        assert_ne!(network_of("/ip4/192.0.2.7/tcp/1"), network_of("/ip4/192.0.3.7/tcp/1"));
        assert_eq!(
            network_of("/ip6/2001:db8:1:2::1/tcp/1"),
            network_of("/ip6/2001:db8:1:3::1/tcp/1")
        );
        assert_ne!(network_of("/ip6/2001:db8:1::1/tcp/1"), network_of("/ip6/2001:db8:2::1/tcp/1"));
        assert_eq!(network_of("/ip4/127.0.0.1/tcp/1"), network_of("/ip4/127.0.0.1/tcp/2"));
    }
}
