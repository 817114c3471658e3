//! Listed entries: those that a member has signed, but that belong to another organisation.
//!
//! `marks` reads what each agency has stated, and `publishers` names the organisation behind an entry.
//! `twins` finds the other entries with one IRI, `identity` those with other IRIs, `claims` the members that publish listed datasets
//! themselves, `directory` counts the organisations, and `owners` shows them as agencies.
//!
//! Invariants:
//! - An agency's statements affect only the entries that it has signed.
//! - Of several listings of one dataset, the first counts. A later one never displaces its rows.
//! - A listing gives way to a member's entry only if its own lister has confirmed that member.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dela_protocol::api::{EntryListing, ListedFiles};
use dela_protocol::catalogue::Catalogue;
use dela_protocol::description::Description;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::listing::{Attachment, ListingBody as _};
use dela_protocol::record::{Record, RecordKind};
use dela_protocol::time::Timestamp;
use dela_store::{Reader, StoreError};
use parking_lot::Mutex;

use super::specifications::conforms_to;
use super::{Index, IndexError, VisibleReader};

pub(crate) mod claims;
pub(crate) mod columns;
mod directory;
pub(crate) mod identity;
mod marks;
mod owners;
mod publishers;
pub(crate) mod twins;

pub(super) use directory::Counted;
pub use marks::Marks;
pub use publishers::{Attribution, ListedPublisher};

/// The agencies that have stated something about other organisations, with their statements.
pub type Listers = Vec<(AgencyId, Arc<Marks>)>;

/// A cache of every agency's marks. Clones share their state.
#[derive(Debug, Clone, Default)]
pub struct Listings(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    /// The marks, with the catalogue that they were read from. The store replaces it with every commit.
    marks: BTreeMap<AgencyId, (Arc<Catalogue>, Arc<Marks>)>,
    /// The agencies whose files are no longer served, as the driver last saw them.
    departed: BTreeSet<AgencyId>,
}

impl State {
    fn marks(
        &mut self,
        reader: &Reader,
        catalogue: Arc<Catalogue>,
    ) -> Result<Arc<Marks>, StoreError> {
        let agency = catalogue.id();
        let marks = match self.marks.get(&agency) {
            Some((known, marks)) if Arc::ptr_eq(known, &catalogue) => return Ok(Arc::clone(marks)),
            Some((_, marks)) if marks.is_current(reader, &agency) => Arc::clone(marks),
            _ => Arc::new(Marks::read(reader, &agency)?),
        };
        self.marks.insert(agency, (catalogue, Arc::clone(&marks)));
        Ok(marks)
    }
}

impl Listings {
    /// Returns an agency's marks. Reads the disk if they have changed.
    pub(crate) fn of(&self, reader: &Reader, agency: &AgencyId) -> Result<Arc<Marks>, StoreError> {
        match reader.catalogue(agency) {
            Some(catalogue) => self.0.lock().marks(reader, catalogue),
            None => Ok(Arc::default()),
        }
    }

    /// Returns the marks of all agencies that have any.
    pub(crate) fn listers(&self, reader: &Reader) -> Result<Listers, StoreError> {
        let mut state = self.0.lock();
        let mut listers = Vec::new();
        for catalogue in reader.catalogues() {
            let agency = catalogue.id();
            let marks = state.marks(reader, catalogue)?;
            if !marks.is_empty() {
                listers.push((agency, marks));
            }
        }
        Ok(listers)
    }

    /// Records whether an agency has left, for the search indexer, which does not know the council.
    pub(crate) fn set_departed(&self, agency: AgencyId, has_left: bool) {
        let departed = &mut self.0.lock().departed;
        if has_left {
            departed.insert(agency);
        } else {
            departed.remove(&agency);
        }
    }

    pub(crate) fn has_departed(&self, agency: &AgencyId) -> bool {
        self.0.lock().departed.contains(agency)
    }
}

impl VisibleReader {
    pub(super) fn marks(&self, agency: &AgencyId) -> Result<Arc<Marks>, StoreError> {
        self.listings().of(self, agency)
    }

    /// Returns the attachment of a listed dataset, which is empty for any other.
    pub(super) fn attachment(
        &self,
        agency: &AgencyId,
        dataset: EntityId,
    ) -> Result<Attachment, StoreError> {
        if !self.marks(agency)?.is_listed(&dataset) {
            return Ok(Attachment::new(dataset));
        }
        self.signed_attachment(agency, dataset)
    }

    /// Returns the attachment of a dataset, also while it is not listed.
    fn signed_attachment(
        &self,
        agency: &AgencyId,
        dataset: EntityId,
    ) -> Result<Attachment, StoreError> {
        let record = self.newest_of(agency, &Attachment::entity(agency, dataset))?;
        Ok(record.as_ref().and_then(Attachment::of).unwrap_or(Attachment::new(dataset)))
    }

    /// Returns the IRIs of the specifications that a dataset names, or that it is attached to.
    pub(super) fn followed_iris(
        &self,
        agency: &AgencyId,
        description: &Description,
    ) -> Result<Vec<String>, StoreError> {
        let attachment = self.attachment(agency, EntityId::of(agency, description.iri()))?;
        Ok([conforms_to(description), attachment.specifications].concat())
    }
}

impl Index {
    /// Returns the cache of marks, which the driver shares.
    #[doc(hidden)]
    pub fn listings(&self) -> Listings {
        self.parts.reader.listings().clone()
    }

    /// Returns what an agency has stated about other organisations.
    #[doc(hidden)]
    pub fn marks(&self, agency: &AgencyId) -> Result<Arc<Marks>, IndexError> {
        Ok(self.parts.reader.marks(agency)?)
    }

    /// Returns what this node's agency has stated about other organisations.
    #[doc(hidden)]
    pub fn own_marks(&self) -> Result<Arc<Marks>, IndexError> {
        self.marks(&self.own())
    }

    /// Returns the marks of the visible agencies that have any.
    #[doc(hidden)]
    pub fn listers(&self) -> Result<Listers, IndexError> {
        let mut listers = self.parts.reader.listings().listers(self.reader())?;
        listers.retain(|(agency, _)| self.shown_catalogue(agency).is_some());
        Ok(listers)
    }

    /// Returns the attachment of a listed dataset, which is empty for any other.
    pub(crate) fn attachment(
        &self,
        agency: &AgencyId,
        dataset: EntityId,
    ) -> Result<Attachment, IndexError> {
        Ok(self.parts.reader.attachment(agency, dataset)?)
    }

    /// Returns the attachment that this agency has signed for a dataset, whether or not it is listed.
    pub(crate) fn own_attachment(&self, dataset: EntityId) -> Result<Attachment, IndexError> {
        Ok(self.parts.reader.signed_attachment(&self.own(), dataset)?)
    }

    /// Returns this agency's attachments to any specification, each with the time when it was signed.
    pub(crate) fn own_attachments(&self) -> Result<Vec<(Timestamp, Attachment)>, IndexError> {
        let mut attachments = Vec::new();
        for record in self.reader().records_of_kind(&self.parts.own, Attachment::KIND) {
            let record = record?;
            let attachment =
                Attachment::of(&record).filter(|attachment| !attachment.specifications.is_empty());
            attachments.extend(attachment.map(|attachment| (record.issued_at(), attachment)));
        }
        Ok(attachments)
    }

    /// Returns the IRIs of the specifications that a dataset names, or that it is attached to.
    pub(crate) fn followed_iris(
        &self,
        agency: &AgencyId,
        description: &Description,
    ) -> Result<Vec<String>, IndexError> {
        Ok(self.parts.reader.followed_iris(agency, description)?)
    }

    /// Returns who lists an entry. The fields are empty unless it is listed.
    #[doc(hidden)]
    pub fn entry_listing(
        &self,
        agency: &AgencyId,
        entry: EntityId,
    ) -> Result<EntryListing, IndexError> {
        let mut listing = EntryListing::default();
        if self.marks(agency)?.is_listed(&entry) {
            listing.listed_by = Some(self.profile(agency)?.name);
            listing.attached_to = self.attachment(agency, entry)?.specifications;
        }
        Ok(listing)
    }

    /// Returns the progress of copying the files of the datasets that this agency lists.
    #[doc(hidden)]
    pub fn listed_files(&self) -> Result<ListedFiles, IndexError> {
        let marks = self.own_marks()?;
        let mut files = self.links().listed_files(dela_os::clock::now());
        files.searchable =
            self.search_index().values().count(|dataset| marks.is_listed(dataset)) as u64;
        Ok(files)
    }

    /// Returns the records of this agency's own datasets, without those that it only lists.
    #[doc(hidden)]
    pub fn own_datasets(
        &self,
    ) -> Result<impl Iterator<Item = Result<Record, StoreError>>, IndexError> {
        let marks = self.own_marks()?;
        let records = self.reader().records_of_kind(&self.parts.own, RecordKind::Dataset);
        Ok(records.filter(move |record| {
            !record.as_ref().is_ok_and(|record| marks.is_listed(&record.entity()))
        }))
    }
}
