//! An in-memory store that can simulate the loss of unflushed writes.

use core::convert::Infallible;
use core::ops::Bound;
use std::collections::BTreeMap;
use std::sync::Arc;

use super::{Batch, HighWater, Standing, Store};
use crate::catalogue::Catalogue;
use crate::id::{AgencyId, EntityId};
use crate::record::{Position, Record, RecordKind};

/// A [`Store`] in memory, for tests and the simulator.
#[derive(Debug, Clone, Default)]
pub struct MemoryStore {
    now: State,
    flushed: State,
}

#[derive(Debug, Clone, Default)]
struct State {
    catalogues: BTreeMap<AgencyId, Arc<Catalogue>>,
    records: BTreeMap<(AgencyId, Position), (Arc<Record>, Standing)>,
    entities: BTreeMap<(AgencyId, EntityId), Position>,
    high_water: HighWater,
    acts: Vec<Vec<u8>>,
}

impl MemoryStore {
    /// Discards all unflushed writes, as a power cut does.
    pub fn crash(&mut self) {
        self.now = self.flushed.clone();
    }

    /// Returns an entity's newest record, if it is verified and so may be shown.
    pub fn shown(&self, agency: &AgencyId, entity: &EntityId) -> Option<Record> {
        let position = self.now.entities.get(&(*agency, *entity))?;
        let (record, standing) = self.now.records.get(&(*agency, *position))?;
        (*standing == Standing::Verified).then(|| Record::clone(record))
    }

    /// Discards everything but the high-water mark and the acts, as a damaged disk does.
    pub fn lose(&mut self) {
        let high_water = self.now.high_water;
        let acts = core::mem::take(&mut self.now.acts);
        self.now = State { high_water, acts, ..State::default() };
        self.flushed = self.now.clone();
    }
}

impl State {
    fn records_after_position(
        &self,
        agency: &AgencyId,
        after: Position,
    ) -> impl Iterator<Item = (Position, &Record)> {
        let end = Position { epoch: u32::MAX, seq: u64::MAX };
        self.records
            .range((Bound::Excluded((*agency, after)), Bound::Included((*agency, end))))
            .map(|((_, position), (record, _))| (*position, &**record))
    }

    fn standing(&self, record: &Record) -> Option<Standing> {
        let key = (record.agency(), record.position());
        self.records.get(&key).filter(|(held, _)| **held == *record).map(|(_, standing)| *standing)
    }
}

/// Returns the first `records` up to a total of `bytes_max`, but at least one.
fn take_up_to<'a>(records: impl Iterator<Item = &'a Record>, bytes_max: usize) -> Vec<Record> {
    let mut total_bytes = 0;
    let mut page: Vec<Record> = Vec::new();
    for record in records {
        total_bytes += record.bytes().len();
        if total_bytes > bytes_max && !page.is_empty() {
            break;
        }
        page.push(record.clone());
    }
    page
}

impl Store for MemoryStore {
    type Error = Infallible;

    fn catalogues(&self) -> Result<Vec<Catalogue>, Infallible> {
        Ok(self.now.catalogues.values().map(|it| Catalogue::clone(it)).collect())
    }

    fn position(
        &self,
        agency: &AgencyId,
        entity: &EntityId,
    ) -> Result<Option<Position>, Infallible> {
        Ok(self.now.entities.get(&(*agency, *entity)).copied())
    }

    fn record(&self, agency: &AgencyId, position: Position) -> Result<Option<Record>, Infallible> {
        Ok(self.now.records.get(&(*agency, position)).map(|(record, _)| Record::clone(record)))
    }

    fn unverified_after(
        &self,
        agency: &AgencyId,
        after: Position,
        bytes_max: usize,
    ) -> Result<Vec<Record>, Infallible> {
        let records = self.now.records_after_position(agency, after).map(|(_, record)| record);
        let unverified =
            records.filter(|record| self.now.standing(record) == Some(Standing::Unverified));
        Ok(take_up_to(unverified, bytes_max))
    }

    fn records_after(
        &self,
        agency: &AgencyId,
        after: Position,
        bytes_max: usize,
    ) -> Result<Vec<Record>, Infallible> {
        Ok(take_up_to(
            self.now.records_after_position(agency, after).map(|(_, record)| record),
            bytes_max,
        ))
    }

    fn positions_after(
        &self,
        agency: &AgencyId,
        after: Position,
        count_max: usize,
    ) -> Result<Vec<Position>, Infallible> {
        Ok(self
            .now
            .records_after_position(agency, after)
            .map(|(position, _)| position)
            .take(count_max)
            .collect())
    }

    fn withdrawals_through(
        &self,
        agency: &AgencyId,
        seq: u64,
    ) -> Result<Vec<Position>, Infallible> {
        let records = self.now.records_after_position(agency, Position::START);
        let withdrawals = records.filter(|(position, record)| {
            position.seq <= seq && record.kind() == RecordKind::Withdrawal
        });
        Ok(withdrawals.map(|(position, _)| position).collect())
    }

    fn commit(&mut self, batch: Batch) -> Result<(), Infallible> {
        let state = &mut self.now;
        let agency = batch.catalogue.id();
        for position in batch.remove {
            if let Some((record, _)) = state.records.remove(&(agency, position)) {
                let key = (agency, record.entity());
                // The entity's entry stays if it points to another record.
                if state.entities.get(&key) == Some(&position) {
                    state.entities.remove(&key);
                }
            }
        }

        for (record, standing) in batch.put {
            state.entities.insert((agency, record.entity()), record.position());
            state.records.insert((agency, record.position()), (Arc::new(record), standing));
        }
        for (record, standing) in batch.judged {
            // A judgement is ignored if its record has been replaced since.
            if let Some((stored, stored_standing)) =
                state.records.get_mut(&(agency, record.position()))
                && **stored == record
            {
                *stored_standing = standing;
            }
        }

        state.catalogues.insert(agency, Arc::new(batch.catalogue));
        Ok(())
    }

    fn high_water(&self) -> Result<HighWater, Infallible> {
        Ok(self.now.high_water)
    }

    fn set_high_water(&mut self, mark: HighWater) -> Result<(), Infallible> {
        self.now.high_water = mark;
        self.flushed.high_water = mark;
        Ok(())
    }

    fn acts(&self) -> Result<Vec<Vec<u8>>, Infallible> {
        Ok(self.now.acts.clone())
    }

    fn add_acts(&mut self, acts: &[Vec<u8>]) -> Result<(), Infallible> {
        self.now.acts.extend_from_slice(acts);
        self.flushed.acts.clone_from(&self.now.acts);
        Ok(())
    }

    fn flush(&mut self) -> Result<(), Infallible> {
        self.flushed = self.now.clone();
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::conformance;

    #[test]
    fn the_memory_store_passes_the_conformance_suite() {
        conformance::check(MemoryStore::default, |mut store| {
            store.crash();
            store
        });
    }
}
