//! The storage trait through which a replica persists its state.
//!
//! Invariant: a [`Batch`] is applied atomically, and flushed data is durable. The same test suite
//! ([`conformance`]) runs against every store.

use crate::catalogue::Catalogue;
use crate::id::{AgencyId, EntityId};
use crate::record::{Position, Record};
use crate::time::Timestamp;

pub mod conformance;
mod memory;

pub use memory::MemoryStore;

/// Persistent storage for a replica.
///
/// All calls are synchronous: the replica has one owner, and a call is a lookup
/// or one transaction.
pub trait Store {
    /// The error of a failed operation.
    type Error: core::error::Error + Send + Sync + 'static;

    /// Returns the state of every agency's catalogue.
    fn catalogues(&self) -> Result<Vec<Catalogue>, Self::Error>;

    /// Returns the position of the newest record about `entity`, even if that is a withdrawal.
    fn position(
        &self,
        agency: &AgencyId,
        entity: &EntityId,
    ) -> Result<Option<Position>, Self::Error>;

    /// Returns the record at `position`.
    fn record(&self, agency: &AgencyId, position: Position) -> Result<Option<Record>, Self::Error>;

    /// Returns the records after `after`, in order of position, up to a total of `bytes_max`. The
    /// first record is returned even if it is larger.
    fn records_after(
        &self,
        agency: &AgencyId,
        after: Position,
        bytes_max: usize,
    ) -> Result<Vec<Record>, Self::Error>;

    /// Returns the [`Standing::Unverified`] records after `after`, in order of position, up to a
    /// total of `bytes_max`. The first record is returned even if it is larger.
    fn unverified_after(
        &self,
        agency: &AgencyId,
        after: Position,
        bytes_max: usize,
    ) -> Result<Vec<Record>, Self::Error>;

    /// Returns at most `count_max` positions of `agency`'s records after `after`, in order.
    fn positions_after(
        &self,
        agency: &AgencyId,
        after: Position,
        count_max: usize,
    ) -> Result<Vec<Position>, Self::Error>;

    /// Returns the positions of all records of `agency`, in order.
    fn positions(&self, agency: &AgencyId) -> Result<Vec<Position>, Self::Error> {
        self.positions_after(agency, Position::START, usize::MAX)
    }

    /// Returns the positions of the withdrawals of `agency` whose sequence
    /// number is at most `seq`, in order.
    fn withdrawals_through(
        &self,
        agency: &AgencyId,
        seq: u64,
    ) -> Result<Vec<Position>, Self::Error>;

    /// Applies a batch atomically.
    fn commit(&mut self, batch: Batch) -> Result<(), Self::Error>;

    /// Returns the high-water mark of this node's agency.
    fn high_water(&self) -> Result<HighWater, Self::Error>;

    /// Stores the high-water mark of this node's agency. It is durable when this returns.
    fn set_high_water(&mut self, mark: HighWater) -> Result<(), Self::Error>;

    /// Returns the stored council acts, in the order in which they were added.
    fn acts(&self) -> Result<Vec<Vec<u8>>, Self::Error>;

    /// Stores council acts. They are durable when this returns.
    ///
    /// Like the high-water mark, they are stored separately from the records, so that they survive
    /// the loss of the store. The first node of a federation has no peer from which to fetch its
    /// charter.
    fn add_acts(&mut self, acts: &[Vec<u8>]) -> Result<(), Self::Error>;

    /// Makes everything committed so far durable.
    fn flush(&mut self) -> Result<(), Self::Error>;
}

/// The verification status of a record's signature.
///
/// A record of any status counts in its set's digest and is served to peers. Only a verified one is
/// shown to users.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Standing {
    /// The signature was verified and is valid.
    Verified,
    /// The signature has not been verified yet. If [`Catalogue::checked`] is beyond the record's
    /// position, it has been verified since.
    Unverified,
    /// The signature is invalid, but the agency's head commits to the record.
    Quarantined,
}

/// A change to one agency's catalogue.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Batch {
    /// When the change is made, by this node's clock.
    pub at: Timestamp,
    /// The state of the catalogue after the change.
    pub catalogue: Catalogue,
    /// The positions of the records to remove. Removing an entity's newest record makes the entity
    /// unknown.
    pub remove: Vec<Position>,
    /// The records to add after the removals, with their status. Each becomes the newest record of
    /// its entity.
    pub put: Vec<(Record, Standing)>,
    /// Stored unverified records that have now been checked, along with all earlier ones
    /// ([`Catalogue::checked`]). The valid ones can now be shown, and the others are quarantined.
    pub judged: Vec<(Record, Standing)>,
}

impl Batch {
    /// Returns a batch that changes only the catalogue's metadata.
    pub fn of(catalogue: Catalogue, at: Timestamp) -> Self {
        Self { at, catalogue, remove: Vec::new(), put: Vec::new(), judged: Vec::new() }
    }
}

/// The high-water mark: how much of its sequence this node's agency has used.
///
/// It is stored separately from the records, so that it survives the loss of the store.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct HighWater {
    /// The last reserved position, which is written before signing. No position up to it may be
    /// used again, even if nothing was signed for it.
    pub reserved: Position,
    /// The position of the last flushed head, which other nodes may know. It is written before the
    /// head is sent. A store that is behind it has lost data. It is beyond `reserved` only for a head
    /// that a recovery has fetched, until the new epoch begins.
    pub published: Position,
}
