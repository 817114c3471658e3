//! A cache of recently verified or published records. The search indexer reads them moments later,
//! and the cache saves decompressing them.
//!
//! Invariant: the cache agrees with the records table. Only the store's writer adds entries, and a
//! commit evicts the records that it changes.

use std::collections::{BTreeMap, VecDeque};

use dela_protocol::limits::{CHECKS_BYTES, CHECKS_MAX};
use dela_protocol::record::{Position, Record};
use dela_protocol::store::Standing;

/// What is being checked, as much that was, and as much that the search may be behind.
const BYTES_MAX: usize = 3 * CHECKS_MAX * CHECKS_BYTES;

/// The number of an agency, and a position.
type RecordKey = (u32, Position);

#[derive(Debug, Default)]
pub(crate) struct RecentCache {
    records: BTreeMap<RecordKey, (Record, Standing)>,
    /// In the order in which they came, with their lengths; also those that were taken out.
    order: VecDeque<(RecordKey, usize)>,
    bytes: usize,
}

impl RecentCache {
    /// Takes one out: it is read once, so a node at rest keeps nothing here.
    pub(crate) fn take(&mut self, number: u32, position: Position) -> Option<(Record, Standing)> {
        self.records.remove(&(number, position))
    }

    pub(crate) fn add(&mut self, number: u32, record: &Record, standing: Standing) {
        let (place, bytes) = ((number, record.position()), record.bytes().len());
        self.records.insert(place, (record.clone(), standing));
        self.order.push_back((place, bytes));
        self.bytes += bytes;
        while self.bytes > BYTES_MAX
            && let Some((oldest, bytes)) = self.order.pop_front()
        {
            self.records.remove(&oldest);
            self.bytes -= bytes;
        }
    }
}
