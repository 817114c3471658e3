//! Queries for what a replica holds of an agency, which is named by its index in the cluster.

use dela_protocol::catalogue::Catalogue;
use dela_protocol::dcat::Resource;
use dela_protocol::head::Head;
use dela_protocol::id::AgencyId;
use dela_protocol::record::{Position, Record, RecordKind};
use dela_protocol::replica::Replica;
use dela_protocol::store::{MemoryStore, Store as _};

use super::harness::agency_id;

pub(crate) trait Inspect {
    fn catalogue_with_id(&self, agency: AgencyId) -> Option<&Catalogue>;

    /// Returns all stored records, including withdrawals.
    fn records_of(&self, agency: usize) -> Vec<Record>;

    /// Returns the number of datasets that are verified and not hidden.
    fn shown_count_of(&self, agency: usize) -> usize;

    fn catalogue_of(&self, agency: usize) -> &Catalogue {
        self.catalogue_with_id(agency_id(agency)).unwrap()
    }

    /// Returns the stored records without the withdrawals.
    fn datasets_of(&self, agency: usize) -> Vec<Record> {
        let records = self.records_of(agency).into_iter();
        records.filter(|record| record.kind() != RecordKind::Withdrawal).collect()
    }

    /// Returns the sorted titles of the datasets.
    fn titles_of(&self, agency: usize) -> Vec<String> {
        let title = |record: &Record| {
            let description = record.description().unwrap().unwrap();
            Resource::of(&description).title[0].text.clone()
        };
        let mut titles: Vec<String> = self.datasets_of(agency).iter().map(title).collect();
        titles.sort();
        titles
    }

    /// Returns the head, if the replica has exactly the records that it commits to.
    fn complete_head_of(&self, agency: usize) -> Option<Head> {
        let catalogue = self.catalogue_with_id(agency_id(agency))?;
        catalogue.head.clone().filter(|head| catalogue.fulfils(head))
    }

    /// Returns the complete head, which must exist.
    fn head_of(&self, agency: usize) -> Head {
        self.complete_head_of(agency).expect("the catalogue is not complete")
    }
}

impl Inspect for Replica<MemoryStore> {
    fn catalogue_with_id(&self, agency: AgencyId) -> Option<&Catalogue> {
        self.catalogues().find(|catalogue| catalogue.id() == agency)
    }

    fn records_of(&self, agency: usize) -> Vec<Record> {
        self.store().records_after(&agency_id(agency), Position::START, usize::MAX).unwrap()
    }

    fn shown_count_of(&self, agency: usize) -> usize {
        let id = agency_id(agency);
        let is_shown = |record: &Record| self.store().shown(&id, &record.entity()).is_some();
        self.datasets_of(agency).into_iter().filter(is_shown).count()
    }
}
