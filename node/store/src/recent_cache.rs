//! A cache of recently verified or published records. The search indexer reads them moments later,
//! and the cache saves decompressing them.
//!
//! Invariant: the cache agrees with the records table. Only the store's writer adds entries, and a
//! commit evicts the records that it changes.

use std::collections::{BTreeMap, VecDeque};

use dela_protocol::limits::{CHECKS_BYTES, CHECKS_MAX};
use dela_protocol::record::{Position, Record};
use dela_protocol::store::Standing;

/// Space for three rounds of signature checks: the one in progress, the one before it, and one more
/// by which the indexer may lag.
const BYTES_MAX: usize = 3 * CHECKS_MAX * CHECKS_BYTES;

/// An agency number and a position.
type RecordKey = (u32, Position);

#[derive(Debug, Default)]
pub(crate) struct RecentCache {
    records: BTreeMap<RecordKey, (Record, Standing)>,
    /// The keys in insertion order, with record lengths. Includes entries that have been taken.
    order: VecDeque<(RecordKey, usize)>,
    bytes: usize,
}

impl RecentCache {
    /// Removes and returns a record. Each is read only once, so the cache of an idle node is empty.
    pub(crate) fn take(
        &mut self,
        agency_number: u32,
        position: Position,
    ) -> Option<(Record, Standing)> {
        self.records.remove(&(agency_number, position))
    }

    pub(crate) fn evict(&mut self, agency_number: u32, position: Position) {
        self.records.remove(&(agency_number, position));
    }

    pub(crate) fn add(&mut self, agency_number: u32, record: &Record, standing: Standing) {
        let key = (agency_number, record.position());
        let bytes = record.bytes().len();
        self.records.insert(key, (record.clone(), standing));
        self.order.push_back((key, bytes));
        self.bytes += bytes;

        while self.bytes > BYTES_MAX
            && let Some((oldest, bytes)) = self.order.pop_front()
        {
            self.records.remove(&oldest);
            self.bytes -= bytes;
        }
    }
}
