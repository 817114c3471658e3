//! Repair of a set whose digest does not match even though all changes were fetched. The replica
//! compares positions with a peer, fetches missing records and drops extra ones.
//!
//! Invariant: a record is dropped only if the digest in the agency's own head proves that it must
//! be. If a peer's data leads to a different digest, the peer is blamed and none of its suggested
//! changes are applied.

use std::collections::{BTreeMap, BTreeSet};

use super::Replica;
use super::announce::read_record;
use super::fetch::check_distinct;
use super::reconcile::Step;
use crate::head::Head;
use crate::id::{AgencyId, EntityId, NodeId};
use crate::limits::{POSITIONS_PER_REQUEST_MAX, REPAIR_BYTES_MAX};
use crate::record::{Position, Record};
use crate::store::{Batch, Standing, Store};
use crate::wire::Request;

/// The state of repairing one agency's set from one peer.
#[derive(Debug)]
pub(super) struct Repair {
    pub(super) peer: NodeId,
    /// The head that the set must match.
    head: Head,
    /// The positions in that head's set, as received so far.
    map: BTreeSet<Position>,
    /// Whether all positions have been received.
    is_map_complete: bool,
    /// Positions that have yet to be fetched.
    wanted: BTreeSet<Position>,
    /// Received records that are not stored, each with the result of verifying it.
    fetched: Vec<(Record, Standing)>,
    /// Whether all records are being compared, because the positions matched but the digest did
    /// not.
    compares_all: bool,
}

impl Repair {
    /// Returns the number of positions in the target set.
    pub(super) fn positions(&self) -> u64 {
        set_size(&self.head)
    }

    /// Returns whether these positions follow those received so far, within the set of `head`.
    fn continues_map(&self, positions: &[Position], head: &Head) -> bool {
        let is_in_order = positions.is_empty() || self.map.last() < positions.first();
        let is_before_head = positions.last().is_none_or(|last| *last < head.position());
        let total = u64::try_from(self.map.len() + positions.len()).unwrap_or(u64::MAX);
        is_in_order && is_before_head && total <= set_size(head)
    }

    fn is_buffer_full(&self) -> bool {
        let fetched_bytes: usize =
            self.fetched.iter().map(|(record, _)| record.bytes().len()).sum();
        fetched_bytes > REPAIR_BYTES_MAX
    }

    /// Takes the fetched records whose signatures are valid.
    fn take_verified(&mut self) -> Vec<Record> {
        let verified = self.fetched.extract_if(.., |(_, standing)| *standing == Standing::Verified);
        verified.map(|(record, _)| record).collect()
    }

    /// Wants every record of the set that has not been fetched yet.
    fn start_comparing_all(&mut self) {
        self.compares_all = true;
        self.wanted = self.map.clone();
        for (record, _) in &self.fetched {
            self.wanted.remove(&record.position());
        }
    }

    pub(super) fn request(&self, agency: AgencyId) -> (Step, Request) {
        if !self.is_map_complete {
            let after = self.map.last().copied().unwrap_or(Position::START);
            return (Step::Map, Request::Map { agency, after });
        }
        let positions = self.wanted.iter().take(POSITIONS_PER_REQUEST_MAX).copied().collect();
        (Step::Records, Request::Records { agency, positions })
    }
}

/// Returns the number of positions in a head's set, according to the head.
pub(super) fn set_size(head: &Head) -> u64 {
    let commitment = head.commitment();
    commitment.live_count.saturating_add(commitment.withdrawal_count)
}

impl<S: Store> Replica<S> {
    /// Starts a repair, or postpones the fetch if too many are in progress.
    pub(super) fn begin_repair(&mut self, peer: NodeId, agency: AgencyId, head: Head) {
        if !self.fetches.may_start_repair(peer, &head) {
            self.fetches.postpone(&agency, self.now);
            return;
        }
        if let Some(repair) = self.fetches.repair_mut(&agency) {
            *repair = Some(Repair {
                peer,
                head,
                map: BTreeSet::new(),
                is_map_complete: false,
                wanted: BTreeSet::new(),
                fetched: Vec::new(),
                compares_all: false,
            });
        }
    }

    /// Handles a page of the peer's map of positions.
    pub(super) fn on_map(
        &mut self,
        peer: NodeId,
        agency: AgencyId,
        head: Vec<u8>,
        positions: Vec<Position>,
        more: bool,
    ) -> Result<(), S::Error> {
        let decoded = self.read_head(peer, agency, head);
        let Some(head) = self.accept_response(peer, agency, decoded)? else { return Ok(()) };
        let Some(repair) = self.repair(&agency) else { return Ok(()) };

        let is_first_page = repair.map.is_empty();
        if head.rank() < repair.head.rank() || (!is_first_page && head != repair.head) {
            // The set has changed since the first page of the map.
            self.back_off(agency);
            return Ok(());
        }

        let makes_no_progress = more && positions.is_empty();
        if makes_no_progress || !repair.continues_map(&positions, &head) {
            self.blame(peer, "positions that are not those of the set its agency signed");
            return Ok(());
        }

        repair.map.extend(positions);
        repair.head = head;
        if more {
            return Ok(());
        }

        repair.is_map_complete = true;
        let stored_positions: BTreeSet<Position> =
            self.store.positions(&agency)?.into_iter().collect();
        let Some(repair) = self.repair(&agency) else { return Ok(()) };
        repair.wanted = repair.map.difference(&stored_positions).copied().collect();
        self.advance_repair(agency)
    }

    /// Handles the records that the repair requested.
    pub(super) fn on_repair_records(
        &mut self,
        peer: NodeId,
        agency: AgencyId,
        head: &[u8],
        records: Vec<Vec<u8>>,
    ) -> Result<(), S::Error> {
        let Some(repair) = self.repair(&agency) else { return Ok(()) };
        if head != repair.head.bytes() {
            // The set has changed since the peer sent its map.
            self.back_off(agency);
            return Ok(());
        }

        let head = repair.head.clone();
        if records.is_empty() {
            self.blame(peer, "no records for positions it said it holds");
            return Ok(());
        }

        for bytes in records {
            let record = match read_record(&head, bytes) {
                Ok(record) => record,
                Err(reason) => {
                    self.blame(peer, reason);
                    return Ok(());
                }
            };

            let stored = self.store.record(&agency, record.position())?;
            let Some(repair) = self.repair(&agency) else { return Ok(()) };
            if !repair.wanted.remove(&record.position()) {
                self.blame(peer, "a record nobody asked for");
                return Ok(());
            }
            if stored.is_none_or(|stored| stored.id() != record.id()) {
                let is_valid = self.is_authentic(&record);
                let standing = if is_valid { Standing::Verified } else { Standing::Quarantined };
                if let Some(repair) = self.repair(&agency) {
                    repair.fetched.push((record, standing));
                }
            }
        }

        self.advance_repair(agency)
    }

    fn repair(&mut self, agency: &AgencyId) -> Option<&mut Repair> {
        self.fetches.repair_mut(agency)?.as_mut()
    }

    /// Checks the digest once all requested records have arrived.
    fn advance_repair(&mut self, agency: AgencyId) -> Result<(), S::Error> {
        let Some(repair) = self.repair(&agency) else { return Ok(()) };
        if repair.is_buffer_full() {
            // The difference is too large to buffer. Store the validly signed records now, and
            // compare the rest later.
            let records = repair.take_verified();
            let peer = repair.peer;
            if records.is_empty() {
                self.blame(peer, "many records that their agency did not sign");
                return Ok(());
            }
            self.store_fetched(agency, records, peer)?;
        }

        let Some(repair) = self.repair(&agency) else { return Ok(()) };
        if !repair.wanted.is_empty() {
            return Ok(());
        }

        let map = repair.map.clone();
        let peer = repair.peer;
        let head = repair.head.clone();
        let fetched = repair.fetched.clone();
        if self.apply_repair(peer, agency, &head, &map, fetched)? {
            self.on_complete(agency);
            return Ok(());
        }

        let Some(repair) = self.repair(&agency) else { return Ok(()) };
        if repair.compares_all {
            self.blame(peer, "a set that does not have the digest its agency signed");
            return Ok(());
        }

        // The positions match but the digest does not, so some record differs.
        repair.start_comparing_all();
        Ok(())
    }

    /// Makes the set exactly `target_positions`, provided that it then matches `head` and has one record for
    /// each entity. Returns whether it did.
    fn apply_repair(
        &mut self,
        peer: NodeId,
        agency: AgencyId,
        head: &Head,
        target_positions: &BTreeSet<Position>,
        fetched: Vec<(Record, Standing)>,
    ) -> Result<bool, S::Error> {
        let Some(mut catalogue) = self.catalogues.get(&agency).cloned() else { return Ok(false) };
        let records: Vec<Record> = fetched.iter().map(|(record, _)| record.clone()).collect();
        let fetched_positions: BTreeSet<Position> = records.iter().map(Record::position).collect();

        let mut remove = BTreeSet::new();
        for position in self.store.positions(&agency)? {
            let is_obsolete =
                !target_positions.contains(&position) || fetched_positions.contains(&position);
            if is_obsolete && let Some(record) = self.store.record(&agency, position)? {
                catalogue.remove(&record);
                remove.insert(position);
            }
        }

        for record in &records {
            let stored_at = self.store.position(&agency, &record.entity())?;
            // Another record for this entity would remain in the set.
            if stored_at.is_some_and(|stored_at| !remove.contains(&stored_at)) {
                return Ok(false);
            }
            catalogue.add(record);
        }
        if !catalogue.fulfils(head) || check_distinct(&records).is_err() {
            return Ok(false);
        }

        let remove = remove.into_iter().collect();
        Self::adopt_head(&mut catalogue, head);
        let batch = Batch { remove, put: fetched, ..Batch::of(catalogue, self.now) };
        self.commit(batch, Some(peer))?;
        Ok(true)
    }

    /// Stores the records that a repair has fetched, except where a newer one for the entity is
    /// known.
    fn store_fetched(
        &mut self,
        agency: AgencyId,
        records: Vec<Record>,
        peer: NodeId,
    ) -> Result<(), S::Error> {
        let Some(mut catalogue) = self.catalogues.get(&agency).cloned() else { return Ok(()) };
        let mut newest_by_entity: BTreeMap<EntityId, Record> = BTreeMap::new();
        for record in records {
            let stored_at = self.store.position(&agency, &record.entity())?;
            let received_at = newest_by_entity.get(&record.entity()).map(Record::position);
            let is_newest =
                stored_at.max(received_at).is_none_or(|known| known <= record.position());
            if is_newest {
                newest_by_entity.insert(record.entity(), record);
            }
        }

        let newest_records: Vec<Record> = newest_by_entity.into_values().collect();
        let remove = self.remove_superseded(&mut catalogue, &newest_records, None)?;
        for record in &newest_records {
            catalogue.add(record);
        }
        let put = newest_records.into_iter().map(|record| (record, Standing::Verified)).collect();
        let batch = Batch { remove, put, ..Batch::of(catalogue, self.now) };
        self.commit(batch, Some(peer))
    }
}
