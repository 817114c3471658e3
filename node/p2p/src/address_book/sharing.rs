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

use super::{AddressBook, BookEntry, address};

impl AddressBook {
    /// Returns the records that may be shared with a peer at `listener`, sorted by node id.
    fn shareable(&self, listener: &Multiaddr, now: Timestamp) -> Vec<&NodeRecord> {
        let near = address::reach(listener);
        let held = self.entries.values().filter_map(|entry| entry.record.as_ref());
        let mut shareable: Vec<_> = held
            .chain(&self.own_record)
            .filter(|held| near <= held.reach && held.record.check_time(now).is_ok())
            .map(|held| &held.record)
            .collect();
        shareable.sort_by_key(|record| record.node());
        shareable
    }

    fn digests(&self, listener: &Multiaddr, now: Timestamp) -> Vec<[u8; 8]> {
        let shareable = self.shareable(listener, now);
        let ids: Vec<_> = shareable.iter().map(|record| (record.node(), record.id())).collect();
        node_wire::bucket_digests(ids.iter().map(|(node, id)| (node, id)))
    }

    /// Builds the request that compares root hashes with a peer at `listener`.
    pub(crate) fn compare(&self, listener: &Multiaddr, now: Timestamp) -> NodesRequest {
        NodesRequest::Compare { root: node_wire::root(&self.digests(listener, now)) }
    }

    /// Builds the response to a request from a peer at `listener`.
    pub(crate) fn answer(
        &self,
        request: &NodesRequest,
        listener: &Multiaddr,
        now: Timestamp,
    ) -> NodesResponse {
        match request {
            NodesRequest::Compare { root } => {
                let digests = self.digests(listener, now);
                if node_wire::root(&digests) == *root {
                    NodesResponse::Same
                } else {
                    NodesResponse::Buckets(digests)
                }
            }
            NodesRequest::Newer { buckets, known } => {
                let known: BTreeMap<&[u8], &Known> =
                    known.iter().map(|known| (known.0.as_slice(), known)).collect();
                let buckets: BTreeSet<u8> = buckets.iter().copied().collect();
                let is_missing = |record: &&NodeRecord| {
                    let name = node_wire::name(&record.node());
                    buckets.contains(&node_wire::bucket(&record.node()))
                        && known
                            .get(name.as_slice())
                            .is_none_or(|known| known.is_older_than(record))
                };

                let mut missing = self.shareable(listener, now).into_iter().filter(is_missing);
                let records: Vec<_> = missing
                    .by_ref()
                    .take(NODE_RECORDS_PER_MESSAGE_MAX)
                    .map(|record| record.bytes().to_vec())
                    .collect();
                NodesResponse::Records { records, more: missing.next().is_some() }
            }
        }
    }

    /// Returns the buckets whose digests differ from those of a peer at `listener`.
    pub(crate) fn differing(
        &self,
        theirs: &[[u8; 8]],
        listener: &Multiaddr,
        now: Timestamp,
    ) -> Vec<u8> {
        let ours = self.digests(listener, now);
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
