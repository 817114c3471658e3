//! Retracts the descriptions of withdrawn entries.
//!
//! A withdrawal is a record, which reaches no other node while the agency is suspended, and is lost
//! when an earlier backup is restored. A retraction survives both.
//!
//! Invariant: a description that this node has just signed is never retracted.

use dela_os::clock::now;
use dela_protocol::id::EntityId;
use dela_protocol::limits::REMOVALS_PER_AGENCY_MAX;
use dela_protocol::record::{RecordKind, Statement};
use dela_protocol::removal::retraction::{Retraction, complement};
use dela_protocol::time::Timestamp;

use crate::publish::{PublishError, Publisher};
use crate::query::dataset_kind;

/// The most entries that one publication retracts, so that it does not evict the retractions of files.
const ENTRIES_AT_ONCE_MAX: usize = REMOVALS_PER_AGENCY_MAX / 4;

impl Publisher {
    /// Returns the retractions of the entries that these statements are about to withdraw.
    pub(in crate::publish) fn entry_retractions(
        &self,
        statements: &[Statement],
    ) -> Result<Vec<Retraction>, PublishError> {
        let own = self.index.own();
        let is_member = self.index.driver_status().is_member;
        // A source withdraws entries every night, and does so again after a restore.
        let is_needed = |id: &EntityId| !is_member || self.shares.keeper(id).is_none();

        let withdrawals =
            statements.iter().filter(|statement| statement.kind == RecordKind::Withdrawal);
        let mut retractions = Vec::new();
        for id in withdrawals.map(|statement| statement.entity(&own)).filter(is_needed) {
            if let Some(record) = self.index.reader().newest_of(&own, &id)?
                && dataset_kind(record.kind()).is_some()
                && retractions.len() < ENTRIES_AT_ONCE_MAX
            {
                retractions.push(Retraction::of_entry(id, record.issued_at()));
            }
        }
        Ok(retractions)
    }

    /// Returns the entries that these statements publish again after a retraction.
    pub(in crate::publish) fn returning_entries(&self, statements: &[Statement]) -> Vec<EntityId> {
        let Some(set) = self.own_files.own_removals() else { return Vec::new() };
        let own = self.index.own();
        let described =
            statements.iter().filter(|statement| dataset_kind(statement.kind).is_some());
        let ids = described.map(|statement| statement.entity(&own));
        ids.filter(|id| set.retracts_list(complement(*id), Timestamp::default())).collect()
    }

    /// Adds the retractions of a publication that has been signed, and exempts its returning entries.
    pub(in crate::publish) fn follow_entries(
        &self,
        retractions: &[Retraction],
        returning: &[EntityId],
    ) -> Result<(), PublishError> {
        let own = self.index.own();
        let mut records = Vec::new();
        for id in returning {
            records.extend(self.index.reader().newest_of(&own, id)?);
        }
        Ok(self.own_files.change_removals(|set| {
            set.retract(retractions, now());
            for record in &records {
                set.exempt_list(complement(record.entity()), record.issued_at(), now());
            }
        })?)
    }
}
