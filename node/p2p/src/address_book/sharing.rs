//! Selects the node records to share with a peer and to request from it. Responses in the node
//! record exchange are built from the address book alone.
//!
//! Invariant: a record is included in a root hash and sent to a peer only while it is valid, and
//! only if all its addresses are within that peer's reach. Two nodes that classify each other the
//! same way therefore compute the same root from the same records.

use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::id::NodeId;
use dela_protocol::limits::NODE_RECORDS_PER_MESSAGE_MAX;
use dela_protocol::node_record::NodeRecord;
use dela_protocol::node_wire::{self, Known, NodesRequest, NodesResponse};
use dela_protocol::time::Timestamp;
use libp2p::Multiaddr;

use super::{AddressBook, BookEntry, SignedRecord, address};

/// Returns the first page of the records in `buckets` that are newer than those the peer knows.
fn newer_records(mut records: Vec<&NodeRecord>, buckets: &[u8], known: &[Known]) -> NodesResponse {
    let buckets: BTreeSet<u8> = buckets.iter().copied().collect();
    let known_by_name: BTreeMap<&[u8], &Known> =
        known.iter().map(|known @ Known(name, ..)| (name.as_slice(), known)).collect();
    let is_newer = |record: &NodeRecord| {
        let known = known_by_name.get(node_wire::name(&record.node()).as_slice());
        known.is_none_or(|known| known.is_older_than(record))
    };
    records
        .retain(|record| buckets.contains(&node_wire::bucket(&record.node())) && is_newer(record));

    let more = records.len() > NODE_RECORDS_PER_MESSAGE_MAX;
    records.truncate(NODE_RECORDS_PER_MESSAGE_MAX);
    NodesResponse::Records {
        records: records.iter().map(|record| record.bytes().to_vec()).collect(),
        more,
    }
}

impl AddressBook {
    /// Returns the records that may be shared with a peer at `peer_address`, sorted by node id.
    fn shareable(&self, peer_address: &Multiaddr, now: Timestamp) -> Vec<&NodeRecord> {
        let peer_reach = address::reach(peer_address);
        let is_shareable = |signed: &&SignedRecord| {
            peer_reach <= signed.reach && signed.record.check_time(now).is_ok()
        };

        let others = self.entries.values().filter_map(|entry| entry.record.as_ref());
        let mut shareable: Vec<_> = others
            .chain(&self.own_record)
            .filter(is_shareable)
            .map(|signed| &signed.record)
            .collect();
        shareable.sort_by_key(|record| record.node());
        shareable
    }

    fn digests(&self, peer_address: &Multiaddr, now: Timestamp) -> Vec<[u8; 8]> {
        let shareable = self.shareable(peer_address, now);
        let ids: Vec<_> = shareable.iter().map(|record| (record.node(), record.id())).collect();
        node_wire::bucket_digests(ids.iter().map(|(node, id)| (node, id)))
    }

    /// Builds the request that compares root hashes with a peer at `peer_address`.
    pub(crate) fn compare(&self, peer_address: &Multiaddr, now: Timestamp) -> NodesRequest {
        NodesRequest::Compare { root: node_wire::root(&self.digests(peer_address, now)) }
    }

    /// Builds the response to a request from a peer at `peer_address`.
    pub(crate) fn answer(
        &self,
        request: &NodesRequest,
        peer_address: &Multiaddr,
        now: Timestamp,
    ) -> NodesResponse {
        match request {
            NodesRequest::Compare { root } => {
                let digests = self.digests(peer_address, now);
                if node_wire::root(&digests) == *root {
                    NodesResponse::Same
                } else {
                    NodesResponse::Buckets(digests)
                }
            }
            NodesRequest::Newer { buckets, known } => {
                newer_records(self.shareable(peer_address, now), buckets, known)
            }
        }
    }

    /// Returns the buckets whose digests differ from those of a peer at `peer_address`.
    pub(crate) fn differing(
        &self,
        theirs: &[[u8; 8]],
        peer_address: &Multiaddr,
        now: Timestamp,
    ) -> Vec<u8> {
        let ours = self.digests(peer_address, now);
        let mut buckets = Vec::new();
        for (bucket, (theirs, ours)) in (0..=u8::MAX).zip(theirs.iter().zip(&ours)) {
            let is_empty_at_peer = *theirs == [0; 8];
            if theirs != ours && !is_empty_at_peer {
                buckets.push(bucket);
            }
        }
        buckets
    }

    /// Builds the request for newer records in these buckets. Expired records are listed as known
    /// too, because the peer may have no newer version.
    pub(crate) fn request_newer(&self, buckets: Vec<u8>) -> NodesRequest {
        let within = |node: &NodeId| buckets.contains(&node_wire::bucket(node));
        let held = self.entries.values().filter_map(BookEntry::record);
        let held = held.chain(self.own_record()).filter(|record| within(&record.node()));
        let known = held.map(Known::of).take(dela_protocol::limits::NODES_MAX).collect();
        NodesRequest::Newer { buckets, known }
    }
}
