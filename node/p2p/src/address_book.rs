//! The address book: known nodes, their addresses and the results of connection attempts.
//!
//! An entry holds the node's own signed record, which any peer may relay, and the addresses at
//! which this node has reached it. Records are replicated so that every node knows every other
//! ([`sharing`]). The book is saved to disk ([`mod@file`]), so a node that has been offline can
//! reconnect without its seed peers.
//!
//! A record lists only its node's most widely reachable addresses (see [`address::widest`]), and is
//! shared and accepted only where all of them are reachable. A node on the internet therefore never
//! reveals its private addresses, and a node with only private addresses is known only on its own
//! network.
//!
//! Invariants:
//! - The book has a size limit, and no untrusted peer can fill it. Entries from one source take at
//!   most half, and when the book is full, the largest source loses entries.
//! - Second-hand information never evicts a node that has been reached, or replaces the address at
//!   which it responded.
//! - Entries from untrusted peers can waste connection attempts, but never cost an existing
//!   connection.

pub(crate) mod file;
mod sharing;

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use dela_protocol::api::KnownNode;
use dela_protocol::hubs::RoleMessage;
use dela_protocol::id::{AgencyId, NodeId};
use dela_protocol::limits::{NODE_ADDRESSES_MAX, NODES_MAX};
use dela_protocol::node_record::NodeRecord;
use dela_protocol::time::Timestamp;
use libp2p::{Multiaddr, PeerId};

use crate::address::{Group, Reach};
use crate::dialler::{LASTING, exponential_backoff};
use crate::rng::Rng;
use crate::{TransportKind, address};

/// How many observed addresses are kept per node, in addition to those in its record: IPv4 and
/// IPv6, private and public.
const OBSERVED_MAX: usize = 4;

/// The maximum number of unreached nodes from one source: half the book. That is the design size of
/// 2,000 nodes, because a new node learns all of them from a single seed.
const NODES_PER_SOURCE_MAX: usize = NODES_MAX / 2;

/// How many failed dials remove an unreached node without a valid record. With backoff, that takes
/// about twenty minutes.
const FAILURES_MAX: u32 = 8;

const RETRY_AFTER_MIN: Duration = Duration::from_secs(5);

/// The maximum backoff for a node that has been reached before.
const RETRY_AFTER_MAX: Duration = Duration::from_secs(10 * 60);

/// The maximum backoff for a node that was never reached. It is longer because fake addresses are
/// cheap.
const RETRY_UNREACHED_AFTER_MAX: Duration = Duration::from_secs(60 * 60);

/// How long a node outside the federation is not dialled.
const FOREIGN_FOR: Duration = Duration::from_secs(60 * 60);

/// How long a silent node that was once reached is protected from eviction: longer than any staff
/// absence. After that it is kept only while there is room.
const KEPT_FOR: Duration = Duration::from_secs(90 * 24 * 60 * 60);

/// The current time by both the wall clock and the monotonic clock.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Now {
    pub(crate) wall: Timestamp,
    pub(crate) instant: Instant,
}

/// Where an entry was learnt from. Peers in one network group count as one source, because keys and
/// addresses within a network cost nothing.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Default)]
enum Source {
    /// This node reached it, or loaded it from the file.
    #[default]
    Ours,
    /// A peer on the internet, identified by its network group.
    Group(Group),
    /// A peer on this machine or a private network.
    Peer(PeerId),
    /// Multicast DNS on the local network.
    Multicast,
}

/// A node record with the scope of its addresses.
#[derive(Debug, Clone)]
struct SignedRecord {
    record: NodeRecord,
    reach: Reach,
}

impl SignedRecord {
    fn new(record: NodeRecord, addresses: &[Multiaddr]) -> Self {
        Self { record, reach: address::reach_of_all(addresses) }
    }
}

/// The address book's entry for one node.
#[derive(Debug, Default)]
pub(crate) struct BookEntry {
    record: Option<SignedRecord>,
    /// The record's addresses that the transport supports.
    claimed: Vec<Multiaddr>,
    /// The addresses at which it was seen, most recent first.
    observed: Vec<Multiaddr>,
    /// The network group of its current addresses.
    group: Option<Group>,
    source: Source,
    reached_at: Option<Timestamp>,
    failed_at: Option<Timestamp>,
    failures: u32,
    not_before: Option<Instant>,
    foreign_until: Option<Instant>,
    /// The machine that it last reported.
    pub(crate) machine: Option<u64>,
    /// Whether it lacked the role protocol when it last connected.
    pub(crate) is_old: bool,
    /// Whether a dial has failed since it last connected or signed a record.
    pub(crate) is_down: bool,
}

impl BookEntry {
    fn new(source: Source) -> Self {
        Self { source, ..Self::default() }
    }

    /// Returns the addresses to dial: the observed ones first, then those in its record.
    pub(crate) fn addresses(&self) -> Vec<Multiaddr> {
        let claimed = self.claimed.iter().filter(|address| !self.observed.contains(address));
        self.observed.iter().chain(claimed).cloned().collect()
    }

    /// Returns the addresses to tell others: those in its record, and the one where it was last reached.
    pub(crate) fn current_addresses(&self) -> Vec<Multiaddr> {
        self.observed.iter().take(1).chain(&self.claimed).cloned().collect()
    }

    pub(crate) fn agency(&self) -> Option<AgencyId> {
        self.record()?.agency()
    }

    pub(crate) const fn was_reached(&self) -> bool {
        self.reached_at.is_some()
    }

    pub(crate) fn is_due(&self, now: Instant) -> bool {
        self.has_address() && self.next_dial_at().is_none_or(|dial_at| dial_at <= now)
    }

    /// Returns the end of the backoff, or of the time for which a foreign node is not dialled.
    fn next_dial_at(&self) -> Option<Instant> {
        self.not_before.max(self.foreign_until)
    }

    fn has_address(&self) -> bool {
        !self.observed.is_empty() || !self.claimed.is_empty()
    }

    /// Returns whether its record has expired, and it was never reached or has long been silent.
    fn is_long_gone(&self, now: Timestamp) -> bool {
        let last_seen = self.record().map(NodeRecord::issued_at).max(self.reached_at);
        let is_silent = last_seen.is_none_or(|seen_at| now.since(seen_at) >= KEPT_FOR);
        !self.is_current(now) && (!self.was_reached() || is_silent)
    }

    /// Returns whether it was never reached, and is halfway to being removed for that.
    fn is_failing(&self) -> bool {
        !self.was_reached() && self.failures >= FAILURES_MAX / 2
    }

    fn is_unreached_from(&self, source: &Source) -> bool {
        !self.was_reached() && self.source == *source
    }

    fn is_current(&self, now: Timestamp) -> bool {
        self.record.as_ref().is_some_and(|held| held.record.check_time(now).is_ok())
    }

    fn record(&self) -> Option<&NodeRecord> {
        self.record.as_ref().map(|held| &held.record)
    }

    /// Recomputes `group` after the addresses have changed.
    fn update_group(&mut self) {
        self.group = self.observed.iter().chain(&self.claimed).find_map(address::group);
    }

    fn add_observed(&mut self, address: Multiaddr) {
        self.observed.retain(|known| *known != address);
        self.observed.insert(0, address);
        self.observed.truncate(OBSERVED_MAX);
        self.update_group();
    }
}

/// The result of adding a received node record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LearnOutcome {
    /// The node is new, is back after a failure, or has other addresses.
    News,
    /// The record is newer, with the same addresses.
    Renewed,
    /// The record was ignored: it is known, expired or outside the sender's scope, or the book is
    /// full.
    Nothing,
    /// It is a record of this node that is newer than the current one, issued at this time.
    Ours(Timestamp),
}

/// The known nodes.
#[derive(Debug)]
pub(crate) struct AddressBook {
    own: PeerId,
    kind: TransportKind,
    own_record: Option<SignedRecord>,
    entries: BTreeMap<PeerId, BookEntry>,
    /// A change counter, by which the file and the API's view detect updates.
    revision: u64,
}

impl AddressBook {
    pub(crate) fn new(own: PeerId, kind: TransportKind) -> Self {
        Self { own, kind, own_record: None, entries: BTreeMap::new(), revision: 0 }
    }

    /// Returns a number that grows with each change.
    pub(crate) const fn revision(&self) -> u64 {
        self.revision
    }

    /// Returns whether no other node is known.
    pub(crate) fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Sets this node's own record.
    pub(crate) fn set_own_record(&mut self, record: NodeRecord) {
        let addresses = address::parse_all(record.addresses());
        self.own_record = Some(SignedRecord::new(record, &addresses));
        self.revision += 1;
    }

    /// Returns this node's own record.
    pub(crate) fn own_record(&self) -> Option<&NodeRecord> {
        self.own_record.as_ref().map(|held| &held.record)
    }

    /// Adds a record with a verified signature, received from a peer at `sender_address`. `is_protected` selects the
    /// nodes that must not be evicted: seeds and connected peers.
    pub(crate) fn learn(
        &mut self,
        record: NodeRecord,
        (sender, sender_address): (PeerId, &Multiaddr),
        is_protected: impl Fn(&PeerId) -> bool,
        now: Now,
    ) -> LearnOutcome {
        let Some(peer) = address::peer_of(&record.node()) else { return LearnOutcome::Nothing };
        let addresses = address::parse_all(record.addresses());
        // A record with private addresses is accepted only from a peer within that scope.
        let is_in_reach = address::reach(sender_address) <= address::reach_of_all(&addresses);
        if record.check_time(now.wall).is_err() || !is_in_reach {
            return LearnOutcome::Nothing;
        }

        // A newer record of this node is reported, so that the next one can supersede it.
        if peer == self.own {
            let is_newer = self.own_record().is_none_or(|own| own.rank() < record.rank());
            return if is_newer {
                LearnOutcome::Ours(record.issued_at())
            } else {
                LearnOutcome::Nothing
            };
        }

        if !self.entries.contains_key(&peer) {
            let source = address::group(sender_address).map_or(Source::Peer(sender), Source::Group);
            if !self.make_room(&source, is_protected, now.wall) {
                return LearnOutcome::Nothing;
            }
            self.entries.insert(peer, BookEntry::new(source));
        }

        self.update_record(peer, record, &addresses)
    }

    /// Replaces the record in a node's entry, if this one is newer.
    fn update_record(
        &mut self,
        peer: PeerId,
        record: NodeRecord,
        addresses: &[Multiaddr],
    ) -> LearnOutcome {
        let entry = self.entries.get(&peer);
        let previous = entry.and_then(BookEntry::record);
        if previous.is_some_and(|previous| previous.rank() >= record.rank()) {
            return LearnOutcome::Nothing;
        }

        let was_down = entry.is_some_and(|entry| entry.is_down);
        let has_same_addresses =
            previous.is_some_and(|previous| previous.addresses() == record.addresses());
        self.revision += 1;
        self.set_record(peer, record, addresses);
        if has_same_addresses && !was_down { LearnOutcome::Renewed } else { LearnOutcome::News }
    }

    fn set_record(&mut self, peer: PeerId, record: NodeRecord, addresses: &[Multiaddr]) {
        let kind = self.kind;
        let Some(entry) = self.entries.get_mut(&peer) else { return };

        let is_usable = |address: &Multiaddr| {
            address::is_supported(address, kind) && address::is_specific(address)
        };
        let claimed: Vec<_> = addresses
            .iter()
            .map(|address| address::without_peer(address.clone()))
            .filter(is_usable)
            .collect();

        entry.is_down = false;
        if entry.was_reached() {
            // A node signs a new record at every start.
            entry.not_before = None;
        }

        if claimed != entry.claimed {
            if addresses.is_empty() {
                // It has become a leaf.
                entry.observed.clear();
            }
            let is_given_up =
                |address: &Multiaddr| entry.claimed.contains(address) && !claimed.contains(address);
            entry.observed.retain(|address| !is_given_up(address));
            // Earlier failures were at the old addresses, so end the backoff.
            entry.not_before = None;
            entry.claimed = claimed;
            entry.update_group();
        }

        entry.record = Some(SignedRecord::new(record, addresses));
    }

    /// Records an unverified address of a node, found by multicast or by dialling another node
    /// there.
    pub(crate) fn note_unverified_address(
        &mut self,
        peer: PeerId,
        address: Multiaddr,
        now: Timestamp,
    ) {
        if !self.is_usable(&peer, &address) {
            return;
        }
        let Some(entry) = self.entry_if_room(peer, Source::Multicast, now) else { return };
        if !entry.was_reached() && !entry.observed.contains(&address) {
            entry.add_observed(address);
            self.revision += 1;
        }
    }

    /// Returns a node's entry, and adds one from `source` if there is room for it.
    fn entry_if_room(
        &mut self,
        peer: PeerId,
        source: Source,
        now: Timestamp,
    ) -> Option<&mut BookEntry> {
        let is_protected = |_: &PeerId| false;
        if !self.entries.contains_key(&peer) && !self.make_room(&source, is_protected, now) {
            return None;
        }
        Some(self.entries.entry(peer).or_insert_with(|| BookEntry::new(source)))
    }

    fn is_usable(&self, peer: &PeerId, address: &Multiaddr) -> bool {
        *peer != self.own
            && address::is_supported(address, self.kind)
            && address::is_specific(address)
            && address::node_of(peer).is_some()
    }

    /// Makes room for one more entry from `source`, and returns whether that succeeded.
    fn make_room(
        &mut self,
        source: &Source,
        is_protected: impl Fn(&PeerId) -> bool,
        now: Timestamp,
    ) -> bool {
        if self.entries.len() < NODES_PER_SOURCE_MAX {
            return true;
        }

        let unreached_from_source =
            self.entries.values().filter(|entry| entry.is_unreached_from(source)).count();
        if *source != Source::Ours && unreached_from_source >= NODES_PER_SOURCE_MAX {
            return false;
        }

        if self.entries.len() < NODES_MAX {
            return true;
        }
        let victim = self.choose_victim(source, unreached_from_source, is_protected, now);
        victim.is_some_and(|peer| self.entries.remove(&peer).is_some())
    }

    /// Chooses the entry to evict from a full book, never a protected one. The order of preference is a
    /// long silent node, a failing one, and then one from the largest source, if that is clearly larger
    /// than `source`.
    fn choose_victim(
        &self,
        source: &Source,
        unreached_from_source: usize,
        is_protected: impl Fn(&PeerId) -> bool,
        now: Timestamp,
    ) -> Option<PeerId> {
        let evictable = || self.entries.iter().filter(|(peer, _)| !is_protected(peer));

        let long_gone = evictable().filter(|(_, entry)| entry.is_long_gone(now));
        if let Some((peer, _)) = long_gone.max_by_key(|(_, entry)| entry.failures) {
            return Some(*peer);
        }
        let failing = evictable().filter(|(_, entry)| entry.is_failing());
        if let Some((peer, _)) = failing.max_by_key(|(_, entry)| entry.failures) {
            return Some(*peer);
        }

        // A source evicts only from one that stays larger, but this node's own dials always get room.
        let (largest_source, largest_count) = self.source_with_most_unreached()?;
        let is_clearly_larger =
            largest_source != source && largest_count > unreached_from_source + 1;
        if !is_clearly_larger && *source != Source::Ours {
            return None;
        }
        let (peer, _) = evictable().rfind(|(_, entry)| entry.is_unreached_from(largest_source))?;
        Some(*peer)
    }

    /// Returns the source of the most nodes that were never reached, and their number.
    fn source_with_most_unreached(&self) -> Option<(&Source, usize)> {
        let mut counts: BTreeMap<&Source, usize> = BTreeMap::new();
        for entry in self.entries.values().filter(|entry| !entry.was_reached()) {
            *counts.entry(&entry.source).or_default() += 1;
        }
        counts.into_iter().max_by_key(|(_, count)| *count)
    }

    /// Records a successful dial. Failures are reset only once a connection lasts, because nodes
    /// that are full or reject this node also accept the dial.
    pub(crate) fn reached(&mut self, peer: PeerId, address: &Multiaddr, now: Timestamp) {
        if !self.is_usable(&peer, address) {
            return;
        }
        let Some(entry) = self.entry_if_room(peer, Source::Ours, now) else { return };
        entry.add_observed(address.clone());
        entry.reached_at = Some(now);
        self.revision += 1;
    }

    /// Records that a node's last connection has closed. A short connection counts as a failure.
    pub(crate) fn ended(&mut self, peer: &PeerId, lasted: Duration, rng: &mut Rng, now: Now) {
        if lasted < LASTING {
            self.failed(peer, rng, now);
        } else if let Some(entry) = self.entries.get_mut(peer) {
            entry.failures = 0;
            entry.not_before = None;
            entry.reached_at = entry.reached_at.map(|reached_at| reached_at.max(now.wall));
        }
        self.revision += 1;
    }

    /// Records a failed dial, and extends the node's backoff.
    pub(crate) fn failed(&mut self, peer: &PeerId, rng: &mut Rng, now: Now) {
        let Some(entry) = self.entries.get_mut(peer) else { return };
        self.revision += 1;
        entry.failures = entry.failures.saturating_add(1);
        entry.failed_at = Some(now.wall);
        let is_hopeless = !entry.was_reached() && entry.failures >= FAILURES_MAX;
        if is_hopeless && !entry.is_current(now.wall) {
            self.entries.remove(peer);
            return;
        }

        let backoff_max =
            if entry.was_reached() { RETRY_AFTER_MAX } else { RETRY_UNREACHED_AFTER_MAX };
        let backoff = exponential_backoff(RETRY_AFTER_MIN, entry.failures).min(backoff_max);
        let retry_at = now.instant + rng.jittered(backoff);
        entry.not_before = entry.not_before.max(Some(retry_at));
    }

    pub(crate) fn set_down(&mut self, peer: &PeerId, is_down: bool) {
        if let Some(entry) = self.entries.get_mut(peer).filter(|entry| entry.is_down != is_down) {
            entry.is_down = is_down;
            self.revision += 1;
        }
    }

    /// Records a node's report of its role, or that it lacks the protocol.
    pub(crate) fn note_role(&mut self, peer: &PeerId, report: Option<&RoleMessage>) {
        let Some(entry) = self.entries.get_mut(peer) else { return };
        entry.is_old = report.is_none();
        entry.machine = report.and_then(|report| report.machine);
        if report.is_some_and(|report| report.is_hub == Some(false)) {
            entry.observed.clear();
        }
    }

    /// Records that a node does not belong to this federation.
    pub(crate) fn foreign(&mut self, peer: &PeerId, now: Instant) {
        if let Some(entry) = self.entries.get_mut(peer) {
            entry.foreign_until = Some(now + FOREIGN_FOR);
            self.revision += 1;
        }
    }

    /// Ends the backoff of all nodes, for when this node's own connectivity caused the failures.
    pub(crate) fn reset_backoff(&mut self) {
        for entry in self.entries.values_mut() {
            entry.not_before = None;
        }
        self.revision += 1;
    }

    /// Chooses a random node to dial among those that are due and not `is_taken`.
    ///
    /// Nodes outside the network groups in `used_groups` are preferred, because the owner of one network
    /// can fill it with nodes. Reached and unreached nodes are chosen equally often, so that a
    /// flood of fake records cannot crowd out the real ones.
    pub(crate) fn choose(
        &self,
        is_taken: impl Fn(&PeerId) -> bool,
        used_groups: &BTreeSet<Group>,
        rng: &mut Rng,
        now: Instant,
    ) -> Option<(PeerId, Vec<Multiaddr>)> {
        let mut due: Vec<_> = self
            .entries
            .iter()
            .filter(|(peer, entry)| entry.is_due(now) && !is_taken(peer))
            .collect();
        let prefers_unreached = rng.below(2) == 1;
        // The lowest rank wins: first an unused network group, and then the kind that the coin prefers.
        let rank = |entry: &BookEntry| {
            let is_in_used_group =
                entry.group.as_ref().is_some_and(|group| used_groups.contains(group));
            let is_other_kind = entry.was_reached() == prefers_unreached;
            (is_in_used_group, is_other_kind)
        };

        let best_rank = due.iter().map(|(_, entry)| rank(entry)).min()?;
        due.retain(|(_, entry)| rank(entry) == best_rank);
        let (peer, entry) = due.get(rng.below(due.len()))?;
        let addresses = entry.addresses().into_iter().take(OBSERVED_MAX + NODE_ADDRESSES_MAX);
        Some((**peer, addresses.collect()))
    }

    /// Returns the addresses at which a node can be dialled, regardless of its backoff.
    pub(crate) fn addresses_of(&self, peer: &PeerId) -> Vec<Multiaddr> {
        self.entries.get(peer).map_or_default(BookEntry::addresses)
    }

    /// Returns the network groups of these nodes.
    pub(crate) fn groups<'a>(&self, peers: impl Iterator<Item = &'a PeerId>) -> BTreeSet<Group> {
        peers.filter_map(|peer| self.entries.get(peer)?.group.clone()).collect()
    }

    /// Iterates over all entries.
    pub(crate) fn nodes(&self) -> impl Iterator<Item = (&PeerId, &BookEntry)> {
        self.entries.iter()
    }
}

impl BookEntry {
    /// Converts the entry for the API. The caller supplies whether the node is a seed and whether
    /// it is connected.
    pub(crate) fn to_known_node(
        &self,
        peer: &PeerId,
        configured: bool,
        connected: bool,
        now: Now,
    ) -> KnownNode {
        let record = self.record();
        let wait = self
            .next_dial_at()
            .map_or_default(|dial_at| dial_at.saturating_duration_since(now.instant));
        let will_be_dialled = self.has_address() && !connected;
        KnownNode {
            peer_id: peer.to_string(),
            node: address::node_of(peer).unwrap_or(NodeId::from_bytes([0; 32])),
            addresses: self.addresses().iter().map(Multiaddr::to_string).collect(),
            agency: record.and_then(NodeRecord::agency),
            configured,
            connected,
            reached_at: self.reached_at,
            failed_at: self.failed_at,
            failures: self.failures,
            next_try_at: will_be_dialled.then(|| now.wall.after(wait)),
            issued_at: record.map(NodeRecord::issued_at),
            expires_at: record.map(NodeRecord::expires_at),
        }
    }
}

#[cfg(test)]
mod tests;
