//! Placement by rendezvous hashing: the order in which agencies are asked to hold a file.
//!
//! Invariant: the relative order of two agencies depends only on them and the file. Nodes that know
//! different offers therefore agree on the rest, and a join or a departure moves only the files
//! that the agency itself gains or loses. The ranking is not weighted by the offered room, since
//! that is only a claim.
//!
//! Agencies whose copies would not count come last: those on a host that is already used, and then
//! leaves. They hold a file only if too few others can, so that it still survives a lost disk.

use core::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::{FileKey, Offer, Scope};
use crate::id::{AgencyId, EntityId, FileId, NodeId};

/// The offers of the agencies in good standing, including this node's own.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Offers {
    by_agency: BTreeMap<AgencyId, Offer>,
    /// The agencies whose nodes cannot be dialled.
    leaves: BTreeSet<AgencyId>,
    /// The agencies that share a host, each with the first agency on it.
    shared_hosts: BTreeMap<AgencyId, AgencyId>,
}

impl FromIterator<(AgencyId, Offer)> for Offers {
    fn from_iter<I: IntoIterator<Item = (AgencyId, Offer)>>(offers: I) -> Self {
        Self { by_agency: offers.into_iter().collect(), ..Self::default() }
    }
}

impl Offers {
    /// Sets where the nodes are. `host_of` returns `None` for a node that cannot be dialled.
    #[doc(hidden)]
    #[must_use]
    pub fn located<H: Ord>(mut self, host_of: impl Fn(&NodeId) -> Option<H>) -> Self {
        self.leaves.clear();
        self.shared_hosts.clear();

        // A host that several agencies share is identified by the first of them.
        let mut first_agency_by_host = BTreeMap::new();
        for (agency, offer) in &self.by_agency {
            let Some(host) = host_of(&offer.node) else {
                self.leaves.insert(*agency);
                continue;
            };
            let first_agency = *first_agency_by_host.entry(host).or_insert(*agency);
            if first_agency != *agency {
                self.shared_hosts.insert(first_agency, first_agency);
                self.shared_hosts.insert(*agency, first_agency);
            }
        }
        self
    }

    /// Returns whether an agency's node cannot be dialled.
    #[doc(hidden)]
    pub fn is_leaf(&self, agency: &AgencyId) -> bool {
        self.leaves.contains(agency)
    }

    /// Returns a filter for the holders of a publisher's file that count as replicas: the first on
    /// each host that can be dialled, except the publisher's.
    pub(super) fn counting(&self, publisher: &AgencyId) -> impl FnMut(&AgencyId) -> bool + use<'_> {
        let mut used = BTreeSet::from_iter(self.shared_hosts.get(publisher));
        move |agency| {
            !self.is_leaf(agency)
                && self.shared_hosts.get(agency).is_none_or(|host| used.insert(host))
        }
    }

    /// Returns an agency's offer.
    pub fn get(&self, agency: &AgencyId) -> Option<&Offer> {
        self.by_agency.get(agency)
    }

    /// Returns all offers, by agency.
    pub fn iter(&self) -> impl Iterator<Item = (&AgencyId, &Offer)> {
        self.by_agency.iter()
    }

    /// Returns the number of offers.
    pub fn len(&self) -> usize {
        self.by_agency.len()
    }

    /// Returns whether there is no offer.
    pub fn is_empty(&self) -> bool {
        self.by_agency.is_empty()
    }

    /// Returns the first agency whose offer names a node. Any agency can name any node, so this
    /// proves nothing about the node.
    pub fn agency_of(&self, node: &NodeId) -> Option<AgencyId> {
        self.agencies_of(*node).next()
    }

    pub(super) fn agencies_of(&self, node: NodeId) -> impl Iterator<Item = AgencyId> {
        self.iter().filter(move |(_, offer)| offer.node == node).map(|(agency, _)| *agency)
    }

    /// Returns the agencies that accept a file, in the order in which they are asked to hold it.
    pub fn order(&self, key: &FileKey) -> Vec<AgencyId> {
        let mut ranked: Vec<_> = self.candidates(key).map(|it| rank(&key.file, it)).collect();
        ranked.sort_unstable();
        let ranked = ranked.into_iter().map(|(_, agency)| *agency);
        let (mut order, mut rest): (Vec<_>, Vec<_>) = ranked.partition(self.counting(&key.agency));
        rest.sort_by_key(|agency| self.is_leaf(agency));
        order.append(&mut rest);
        order
    }

    /// Returns every node that may have a file, the likeliest first.
    pub fn sources(&self, key: &FileKey) -> Vec<NodeId> {
        let others = self.iter().filter(|(agency, _)| **agency != key.agency);
        // Hubs come before leaves, and those that accept the publisher's files before the others.
        let mut ranked: Vec<_> = others
            .map(|(agency, offer)| {
                let declines = !offer.accepts(&key.agency);
                (self.is_leaf(agency), declines, rank(&key.file, agency), offer.node)
            })
            .collect();
        ranked.sort_unstable();

        let publisher = self.get(&key.agency).map(|offer| offer.node);
        let mut seen = BTreeSet::new();
        let nodes = publisher.into_iter().chain(ranked.into_iter().map(|(.., node)| node));
        nodes.filter(|node| seen.insert(*node)).collect()
    }

    /// Returns whether an agency is among the first `count` in the order, without sorting it.
    pub(super) fn is_among_first(&self, count: usize, key: &FileKey, agency: &AgencyId) -> bool {
        if !self.shared_hosts.is_empty() {
            return self.order(key).iter().take(count).any(|other| other == agency);
        }
        let is_candidate =
            self.get(agency).is_some_and(|offer| self.is_candidate(agency, offer, &key.agency));
        if !is_candidate {
            return false;
        }

        // Without shared hosts, it is enough to count the candidates that sort before it.
        let sort_key = |agency| (self.is_leaf(agency), rank(&key.file, agency));
        let own_sort_key = sort_key(agency);
        let ahead = self.candidates(key).filter(|other| sort_key(other) < own_sort_key);
        ahead.take(count).count() < count
    }

    /// Returns whether an agency accepts a publisher's files, and the publisher could audit it.
    fn is_candidate(&self, agency: &AgencyId, offer: &Offer, publisher: &AgencyId) -> bool {
        offer.accepts(publisher) && !(self.is_leaf(publisher) && self.is_leaf(agency))
    }

    /// Returns the agencies that have pinned a file.
    pub(super) fn pinning(
        &self,
        key: &FileKey,
        datasets: &[EntityId],
    ) -> impl Iterator<Item = AgencyId> {
        let has_pinned = |offer: &Offer| {
            if offer.room_bytes == 0 || offer.pins.is_empty() {
                return false;
            }
            let pins_dataset = |dataset: &EntityId| offer.pins.contains(&Scope::Dataset(*dataset));
            offer.pins.contains(&Scope::Agency(key.agency)) || datasets.iter().any(pins_dataset)
        };
        let pinning =
            self.iter().filter(move |(agency, offer)| **agency != key.agency && has_pinned(offer));
        pinning.map(|(agency, _)| *agency)
    }

    fn candidates(&self, key: &FileKey) -> impl Iterator<Item = &AgencyId> {
        let publisher = key.agency;
        let accepting =
            self.iter().filter(move |(it, offer)| self.is_candidate(it, offer, &publisher));
        accepting.map(|(agency, _)| agency).filter(move |agency| **agency != publisher)
    }
}

/// Returns the sort key of an agency for a file: the highest score first, then the lowest id.
fn rank<'a>(file: &FileId, agency: &'a AgencyId) -> (Reverse<u64>, &'a AgencyId) {
    (Reverse(mix(prefix(file.as_bytes()) ^ prefix(agency.as_bytes()))), agency)
}

/// Returns the first eight bytes of an id as a big-endian number.
fn prefix(id: &[u8]) -> u64 {
    id.first_chunk().copied().map_or(0, u64::from_be_bytes)
}

/// The output function of `SplitMix64`. Both ids are hashes already, and a node computes this for
/// every file and offer, so a cryptographic hash would only be slower.
const fn mix(mut value: u64) -> u64 {
    value = (value ^ (value >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    value = (value ^ (value >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    value ^ (value >> 31)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hash(what: &str, number: u32) -> [u8; 32] {
        blake3::derive_key(what, &number.to_be_bytes())
    }

    fn agency(number: u32) -> AgencyId {
        AgencyId::from_bytes(*hash("agency", number).first_chunk().unwrap())
    }

    fn node(number: u32) -> NodeId {
        NodeId::from_bytes(hash("node", number))
    }

    fn offers_of_agencies(numbers: core::ops::Range<u32>) -> Offers {
        let offer = |number| Offer::new(node(number), 1, true);
        numbers.map(|number| (agency(number), offer(number))).collect()
    }

    fn file_of_agency_0(number: u32) -> FileKey {
        FileKey { file: FileId::from_bytes(hash("file", number)), agency: agency(0) }
    }

    #[test]
    fn the_score_is_that_of_splitmix64() {
        // The first output of the reference generator with the seed 0.
        assert_eq!(mix(0x9e37_79b9_7f4a_7c15), 0xe220_a839_7b1d_cdaf);
    }

    #[test]
    fn files_are_spread_evenly_over_all_but_the_publisher() {
        let offers = offers_of_agencies(0..101);
        let replicas = 3;

        let mut files_held = BTreeMap::<AgencyId, u32>::new();
        for file in (0..10_000).map(file_of_agency_0) {
            for holder in offers.order(&file).into_iter().take(replicas) {
                *files_held.entry(holder).or_default() += 1;
            }
        }

        assert!(!files_held.contains_key(&agency(0)));
        assert_eq!(files_held.len(), 100);
        // The mean is 300 files each.
        assert!(files_held.values().all(|count| (240..=360).contains(count)), "{files_held:?}");
    }

    #[test]
    fn a_newcomer_does_not_reorder_the_others() {
        let before = offers_of_agencies(0..20);
        let after = offers_of_agencies(0..21);
        let newcomer = agency(20);

        for file in (0..100).map(file_of_agency_0) {
            let mut order = after.order(&file);
            order.retain(|agency| *agency != newcomer);
            assert_eq!(order, before.order(&file));
        }
    }

    #[test]
    fn is_among_first_agrees_with_the_sorted_order() {
        let offers = offers_of_agencies(0..21);
        let candidate = agency(20);

        for file in (0..100).map(file_of_agency_0) {
            let place = offers.order(&file).iter().position(|agency| *agency == candidate).unwrap();
            assert_eq!(offers.is_among_first(3, &file, &candidate), place < 3);
        }
    }

    #[test]
    fn a_node_without_room_is_no_candidate_but_the_last_source() {
        let mut offers = offers_of_agencies(0..5);
        offers.by_agency.get_mut(&agency(3)).unwrap().room_bytes = 0;
        let file = file_of_agency_0(1);

        assert!(!offers.order(&file).contains(&agency(3)));

        let sources = offers.sources(&file);
        assert_eq!(sources.len(), 5);
        assert_eq!(sources.first(), Some(&node(0)), "the publisher comes first");
        assert_eq!(sources.last(), Some(&node(3)));
    }

    /// Returns the host of an agency or its node. Those numbered 0 to 5 are in pairs on three hosts.
    fn host_of(id: &[u8; 32]) -> Option<u8> {
        (id[0] < 6).then_some(id[0] / 2)
    }

    fn located_agency(number: u8) -> AgencyId {
        AgencyId::from_bytes([number; 32])
    }

    fn offers_of_two_nodes_on_each_of_three_hosts_and_three_leaves() -> Offers {
        let offer = |number| Offer::new(NodeId::from_bytes([number; 32]), 1, true);
        let offers: Offers = (0..9).map(|number| (located_agency(number), offer(number))).collect();
        offers.located(|node| host_of(node.as_bytes()))
    }

    fn twenty_files_of(agency: AgencyId) -> impl Iterator<Item = FileKey> {
        (0..20).map(move |number| FileKey { file: FileId::from_bytes([number; 32]), agency })
    }

    #[test]
    fn each_other_host_comes_once_before_spare_nodes_and_leaves() {
        let offers = offers_of_two_nodes_on_each_of_three_hosts_and_three_leaves();
        let publisher_on_host_0 = located_agency(0);

        for file in twenty_files_of(publisher_on_host_0) {
            let order = offers.order(&file);

            let counts_as_replica = offers.counting(&publisher_on_host_0);
            let counted: Vec<_> = order.iter().copied().filter(counts_as_replica).collect();
            assert_eq!(counted, order[..2]);
            let hosts: BTreeSet<_> =
                counted.iter().map(|agency| host_of(agency.as_bytes())).collect();
            assert_eq!(hosts, [Some(1), Some(2)].into());
            let first_leaf = order.iter().position(|agency| offers.is_leaf(agency));
            assert_eq!(first_leaf, Some(5), "the five other nodes with a host come first");
        }
    }

    #[test]
    fn the_files_of_a_leaf_are_placed_only_on_nodes_that_can_be_dialled() {
        let offers = offers_of_two_nodes_on_each_of_three_hosts_and_three_leaves();
        let leaf = located_agency(8);

        for file in twenty_files_of(leaf) {
            assert_eq!(offers.order(&file).len(), 6);
        }
    }
}
