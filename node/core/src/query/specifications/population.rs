//! Finds the population table that a specification has chosen, wherever it is published now.

use dela_protocol::handover::Handover;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::{Record, RecordKind};
use parking_lot::Mutex;

use super::Specification;
use crate::query::record_cache::{Extract, RecordCache};
use crate::query::statistics::members::is_gone;
use crate::query::{DatasetName, Index, IndexError};

#[derive(Debug, Default)]
pub(crate) struct Cache(Mutex<RecordCache<CopiedEntry>>);

/// The IRI of an entry that an agency has copied in a handover.
#[derive(Debug)]
struct CopiedEntry(String);

impl Extract for CopiedEntry {
    const KIND: RecordKind = Handover::KIND;

    fn of(record: &Record) -> Option<Self> {
        let statement = Handover::of(record)?;
        statement.copy.map(|_| Self(statement.iri))
    }
}

impl Index {
    /// Returns the dataset that the choice of a population table names, also after its handover.
    #[doc(hidden)]
    pub fn population_dataset(&self, chosen: &str) -> Result<Option<DatasetName>, IndexError> {
        let Ok(name) = chosen.parse::<DatasetName>() else { return Ok(None) };
        let mut current = self.moved_to(&name)?;
        if let (None, DatasetName::Id(id)) = (current, &name) {
            current = self.copy_of_leavers_entry(id)?;
        }
        Ok(Some(current.map_or(name, DatasetName::Id)))
    }

    /// Returns the only member's copy of an entry whose agency has left, and its consent with it.
    fn copy_of_leavers_entry(&self, entry: &EntityId) -> Result<Option<EntityId>, IndexError> {
        if self.reader().agency_of(entry).is_some_and(|agency| !self.has_left(&agency)) {
            return Ok(None);
        }
        let council = self.live_federation();
        let leavers = council.members().filter(|(_, member)| is_gone(&member.standing));
        let leavers: Vec<AgencyId> = leavers.map(|(id, _)| *id).collect();

        let mut cache = self.caches.copied_entries.0.lock();
        cache.update(self.reader())?;
        let mut copies = Vec::new();
        for (agency, copied) in cache.records.iter().filter(|(agency, _)| self.is_present(agency)) {
            for CopiedEntry(iri) in copied.values() {
                if leavers.iter().any(|leaver| EntityId::of(leaver, iri) == *entry) {
                    copies.push(EntityId::of(agency, iri));
                }
            }
        }
        Ok(if let [only] = copies[..] { Some(only) } else { None })
    }

    /// Returns the agency that publishes the population table of a specification.
    pub(crate) fn population_publisher(
        &self,
        specification: &Specification,
    ) -> Result<Option<AgencyId>, IndexError> {
        let chosen = &specification.definition.population.dataset;
        let Some(name) = self.population_dataset(chosen)? else { return Ok(None) };
        let records = self.records_named(&name)?;
        let published = records.iter().filter(|record| record.kind() == RecordKind::Dataset);
        Ok(published.map(Record::agency).find(|agency| self.is_present(agency)))
    }
}
