//! Feeds the search indexer: converts the store's change log into search documents.
//!
//! It is here because only this module depends on both the store and the search index, which do not
//! depend on each other.

use std::collections::BTreeSet;
use std::sync::Arc;

use dela_catalogue::quality::Marks;
use dela_catalogue::shared_files::with_files;
use dela_protocol::api::DatasetKind;
use dela_protocol::dcat::Resource;
use dela_protocol::edition::Editions;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::listing::{Attachment, ListingBody as _};
use dela_protocol::note::Note;
use dela_protocol::record::{Record, RecordKind};
use dela_protocol::table_schema::FileSchemas;
use dela_search::Document;
use dela_search::facts::Derived;
use dela_search::indexer::{Source, SourceError};
use dela_store::Reader;
use dela_tables::specification::iri_key;

use super::agencies::{description, profile_in};
use super::change_times::dataset_changed_at;
use super::datasets::{dataset_kind, modified, public_editions};
use super::deadline::UpdateDeadline;

use super::visible::VisibleReader;
use super::{IndexError, VersionedCache};

/// The search indexer's source of changes and documents.
#[derive(Debug, Clone)]
pub struct SearchSource {
    reader: VisibleReader,
    /// The names of agencies as of the last change. They are cached because thousands of
    /// consecutive datasets belong to one agency.
    names: Arc<VersionedCache<u64, AgencyId, String>>,
}

impl SearchSource {
    /// Creates a source that reads from `reader`.
    pub fn new(reader: VisibleReader) -> Self {
        Self { reader, names: Arc::default() }
    }

    fn agency_name(&self, agency: &AgencyId) -> Result<String, IndexError> {
        let last = self.reader.last_change()?;
        self.names.get(last, *agency, || Ok(profile_in(&self.reader, agency)?.name))
    }

    /// Returns the record to index when an entity has changed. A change to a dataset's editions,
    /// schemas or attachment returns the dataset's record.
    fn record_to_index(&self, entity: &EntityId) -> Result<Option<Record>, IndexError> {
        let Some(record) = self.reader.newest(entity)? else { return Ok(None) };
        if let Some(attachment) = Attachment::of(&record) {
            return Ok(self.reader.newest(&attachment.dataset)?);
        }
        let iri_about_files = match record.kind() {
            RecordKind::Editions | RecordKind::Withdrawal => record.iri(),
            kind if kind == FileSchemas::KIND => record.iri(),
            _ => Ok(None),
        };
        let dataset_of = |iri: &str| Editions::dataset_of(iri).or(FileSchemas::dataset_of(iri));
        match iri_about_files.ok().flatten().as_deref().and_then(dataset_of) {
            Some(dataset) => Ok(self.reader.newest(&dataset)?),
            None => Ok(Some(record)),
        }
    }

    /// Returns an entity's document, with its specifications and its deadline.
    fn build_document(&self, entity: &EntityId) -> Result<Option<(Document, Derived)>, IndexError> {
        let Some(record) = self.record_to_index(entity)? else { return Ok(None) };
        let Some(kind) = dataset_kind(record.kind()) else { return Ok(None) };
        let Some(description) = description(&record)? else { return Ok(None) };

        let mut resource = Resource::of(&description);
        let marks = self.reader.marks(&record.agency())?;
        marks.complete(&record.entity(), &mut resource);
        let note = if kind == DatasetKind::Note { Note::of(&description) } else { None };
        if let Some(note) = &note {
            resource.theme.clone_from(&note.about);
        }

        let editions = public_editions(&self.reader, &record.agency(), &record.entity())?;
        let files = editions.as_ref().map_or(&[][..], |editions| &editions.files);
        // Only datasets are scored.
        let quality_marks = (kind == DatasetKind::Dataset)
            .then(|| Marks::with_files(&description, &resource, files));
        let overdue_at = UpdateDeadline::of(&resource, files).map(|deadline| deadline.overdue_at);
        let agency_and_id = (&record.agency(), &record.entity());
        let signed_at =
            dataset_changed_at(&self.reader, agency_and_id, record.issued_at(), &resource, files)?;
        if !files.is_empty() {
            resource = with_files(&resource, files).into_owned();
        }

        // A note's only date is its signing time.
        let modified = match note {
            Some(_) => record.issued_at().to_string(),
            None => modified(&resource),
        };
        if signed_at != record.issued_at() {
            // A new edition must not move the time of creation.
            let created = dela_search::created_at(&resource, record.issued_at());
            resource.issued = Some(created.to_string());
        }

        let iris = if kind == DatasetKind::Dataset {
            self.reader.followed_iris(&record.agency(), &description)?
        } else {
            Vec::new()
        };
        let mut derived = Derived::new(iris.iter().map(|iri| iri_key(iri)).collect(), overdue_at);
        derived.is_listed = marks.is_listed(&record.entity());
        derived.is_duplicate = self.reader.is_duplicate(&record.agency(), description.iri())?;

        let document = Document {
            id: record.entity(),
            agency: record.agency(),
            kind,
            agency_name: self.agency_name(&record.agency())?,
            modified,
            signed_at,
            resource,
            marks: quality_marks.unwrap_or_default(),
            tables: editions.iter().flat_map(Editions::tables).cloned().collect(),
            note,
        };
        Ok(Some((document, derived)))
    }
}

impl Source for SearchSource {
    fn origin(&self) -> u64 {
        self.reader.origin()
    }

    fn first_change(&self) -> Result<u64, SourceError> {
        Ok(self.reader.first_change()?)
    }

    fn last_change(&self) -> Result<u64, SourceError> {
        Ok(self.reader.last_change()?)
    }

    fn changes_after(
        &self,
        number: u64,
        limit: usize,
    ) -> Result<Vec<(u64, EntityId)>, SourceError> {
        let changes = self.reader.changes_after(number, limit)?;
        Ok(changes.into_iter().map(|change| (change.number, change.entity)).collect())
    }

    fn entities(&self) -> Box<dyn Iterator<Item = EntityId> + '_> {
        Box::new(self.reader.entities())
    }

    fn document(&self, entity: &EntityId) -> Result<Option<Document>, SourceError> {
        Ok(self.build_document(entity)?.map(|(document, _)| document))
    }

    fn conforming_document(
        &self,
        entity: &EntityId,
    ) -> Result<Option<(Document, Vec<String>)>, SourceError> {
        Ok(self
            .build_document(entity)?
            .map(|(document, derived)| (document, derived.specifications)))
    }

    fn dependants(&self, changed: &BTreeSet<EntityId>) -> Result<Vec<EntityId>, SourceError> {
        let listers = self.reader.listings().listers(&self.reader)?;
        let has_confirmed = listers.iter().any(|(_, marks)| !marks.decisions.members.is_empty());
        let mut twins = Vec::new();
        // An entry can have a twin only at a second lister, or at a member that one has decided on.
        if listers.len() < 2 && !has_confirmed {
            return Ok(twins);
        }
        for entity in changed {
            // Hiding a listing brings the next one into view.
            let record = match self.record_to_index(entity)? {
                Some(record) => Some(record),
                None => Reader::newest(&self.reader, entity)?,
            };
            twins
                .extend(record.iter().flat_map(|record| VisibleReader::twins_of(&listers, record)));
        }
        Ok(twins)
    }

    fn derived_document(
        &self,
        entity: &EntityId,
    ) -> Result<Option<(Document, Derived)>, SourceError> {
        Ok(self.build_document(entity)?)
    }
}
