//! Deduplicates visitors within a day without identifying them.
//!
//! Invariants:
//! - No IP address is stored, only keyed hashes of addresses. The key is regenerated daily, exists
//!   only in memory, and is discarded with the hashes.
//! - There is a limit on the uses counted per network, and on total memory. Beyond a limit, further
//!   uses are not counted; no use is ever counted twice.

use core::net::IpAddr;
use std::collections::{HashMap, HashSet};
use std::io;

use crate::identity::random_bytes;

/// The most distinct visits recorded in a day, which take a few megabytes.
const VISITS_MAX: usize = 200_000;

/// The visitors of a day.
#[derive(Debug)]
pub(super) struct Visitors {
    key: [u8; 32],
    visitor_max: u16,
    /// The number of counted visits of each visitor.
    counted: HashMap<u64, u16>,
    /// The hashes of the counted pairs of visitor and subject.
    visits: HashSet<u64>,
}

impl Visitors {
    /// Starts a day with a new key. Each visitor counts at most `visitor_max` times.
    pub(super) fn new(visitor_max: u16) -> io::Result<Self> {
        let key = random_bytes()?;
        Ok(Self { key, visitor_max, counted: HashMap::new(), visits: HashSet::new() })
    }

    /// Records a visit, and returns whether it counts: it is the visitor's first for this subject
    /// today, and no limit is reached.
    pub(super) fn is_new(&mut self, visitor: IpAddr, subject: &[u8]) -> bool {
        let network = network(visitor).to_be_bytes();
        let visitor_id = self.keyed_hash(&network, &[]);
        let visit = self.keyed_hash(&network, subject);
        if self.visits.len() >= VISITS_MAX || self.visits.contains(&visit) {
            return false;
        }
        let counted = self.counted.entry(visitor_id).or_default();
        if *counted >= self.visitor_max {
            return false;
        }
        *counted += 1;
        self.visits.insert(visit)
    }

    fn keyed_hash(&self, network: &[u8], subject: &[u8]) -> u64 {
        let mut hasher = blake3::Hasher::new_keyed(&self.key);
        let hash = hasher.update(network).update(subject).finalize();
        u64::from_le_bytes(*hash.as_bytes().first_chunk().expect("a hash has 32 bytes"))
    }
}

/// Returns the network that counts as one visitor: an IPv4 address, or an IPv6 /48, which is the
/// largest prefix that a single customer gets.
fn network(address: IpAddr) -> u128 {
    match address.to_canonical() {
        IpAddr::V4(address) => u32::from(address).into(),
        IpAddr::V6(address) => u128::from(address) & (u128::MAX << 80),
    }
}

#[cfg(test)]
mod tests {
    use core::net::Ipv4Addr;

    use super::*;

    #[test]
    fn one_network_counts_as_one_visitor() {
        let visits_per_visitor = 2;
        let mut visitors = Visitors::new(visits_per_visitor).unwrap();

        for (case, address, page, is_counted) in [
            ("a first visit", "2001:db8:7::1", b"a", true),
            ("the same network and page", "2001:db8:7:ffff::2", b"a", false),
            ("its second page", "2001:db8:7::3", b"b", true),
            ("its third page", "2001:db8:7::3", b"c", false),
            ("another network", "2001:db8:8::1", b"a", true),
            ("an IPv4 address", "192.0.2.1", b"a", true),
            ("the same, mapped to IPv6", "::ffff:192.0.2.1", b"a", false),
        ] {
            let is_new = visitors.is_new(address.parse().unwrap(), page);
            assert_eq!(is_new, is_counted, "{case}");
        }
    }

    #[test]
    fn the_number_of_visits_is_bounded() {
        let mut visitors = Visitors::new(u16::MAX).unwrap();
        let addresses = (0..300_000).map(|number| IpAddr::from(Ipv4Addr::from_bits(number)));
        let counted = addresses.filter(|address| visitors.is_new(*address, b"a"));
        assert_eq!(counted.count(), VISITS_MAX);
    }
}
