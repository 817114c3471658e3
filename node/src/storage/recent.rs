//! Records that are about to be read again: what was checked or published is made searchable a
//! moment later, and need not be unpacked for that.
//!
//! Invariant: what is here is what the table of records has. Only the owner of the store adds to
//! it, and a commit takes out what it changes.

use std::collections::{BTreeMap, VecDeque};

use dela_protocol::limits::{CHECKS_BYTES, CHECKS_MAX};
use dela_protocol::record::{Position, Record};
use dela_protocol::store::Standing;

/// What is being checked, as much that was, and as much that the search may be behind.
const BYTES_MAX: usize = 3 * CHECKS_MAX * CHECKS_BYTES;

/// The number of an agency, and a position.
type Place = (u32, Position);

#[derive(Debug, Default)]
pub(super) struct Recent {
    records: BTreeMap<Place, (Record, Standing)>,
    /// In the order in which they came, with their lengths; also those that were taken out.
    order: VecDeque<(Place, usize)>,
    bytes: usize,
}

impl Recent {
    /// Takes one out: it is read once, so a node at rest keeps nothing here.
    pub(super) fn take(&mut self, number: u32, position: Position) -> Option<(Record, Standing)> {
        self.records.remove(&(number, position))
    }

    pub(super) fn add(&mut self, number: u32, record: &Record, standing: Standing) {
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
