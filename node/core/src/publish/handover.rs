//! Handovers: a successor copies entries (`taking`), and their publisher then consents (`giving`).
//!
//! Invariants:
//! - Each agency signs only its own records.
//! - An entry moves whole or not at all, and one that fails does not stop the others.
//! - Both steps can be repeated.

use std::collections::BTreeSet;

use dela_protocol::api::{HandoverEntry, NewHandover};
use dela_protocol::description::Description;
use dela_protocol::edition::{DataFile, Editions};
use dela_protocol::id::{AgencyId, Digest, EntityId, FileId};
use dela_protocol::record::RecordKind;
use dela_protocol::table_schema::FileSchemas;

use super::{PublishError, Publisher, refused, title_of};
use crate::files::cache::DatasetRef;
use crate::files::tables::file_schemas;
use crate::query::{DatasetName, Index, IndexError, description};

mod conflicts;
mod giving;
mod specifications;
mod taking;

/// The kinds of entries that are handed over.
const KINDS: [RecordKind; 3] =
    [RecordKind::Dataset, RecordKind::DatasetSeries, RecordKind::DataService];

/// An agency's entry, with its files and their schemas.
#[derive(Debug, Clone)]
struct Entry {
    named: DatasetRef,
    kind: RecordKind,
    description: Description,
    files: Vec<DataFile>,
    schemas: Vec<FileSchemas>,
}

impl Entry {
    fn read(index: &Index, agency: AgencyId, iri: &str) -> Result<Option<Self>, IndexError> {
        let dataset_ref = DatasetRef { agency, dataset: EntityId::of(&agency, iri) };
        let record = index.reader().newest_of(&agency, &dataset_ref.dataset)?;
        let Some(record) = record.filter(|record| KINDS.contains(&record.kind())) else {
            return Ok(None);
        };
        let Some(description) = description(&record)? else { return Ok(None) };
        let editions = index.signed_editions(&agency, &dataset_ref.dataset)?;
        let files = match editions {
            Some(editions) if !dela_catalogue::vocabulary::is_restricted(&description) => {
                editions.files
            }
            _ => Vec::new(),
        };

        let mut schemas = Vec::new();
        for file in &files {
            if let Some(signed) = file_schemas(index, dataset_ref, &file.name)? {
                schemas.push(signed);
            }
        }
        Ok(Some(Self { named: dataset_ref, kind: record.kind(), description, files, schemas }))
    }

    /// Returns a digest of its content. Signing the same content again does not change it.
    fn digest(&self) -> Digest {
        let mut hasher = blake3::Hasher::new_derive_key("dela 1 handover");
        hasher.update(&self.description.encode());
        hasher
            .update(&Editions { dataset: self.named.dataset, files: self.files.clone() }.encode());
        for schemas in &self.schemas {
            hasher.update(&schemas.encode());
        }
        Digest::from_bytes(hasher.finalize().into())
    }

    fn hashes(&self) -> BTreeSet<FileId> {
        self.files.iter().flat_map(|file| &file.editions).map(|edition| edition.file).collect()
    }

    fn describe_in(&self, report: &mut HandoverEntry) {
        report.title = title_of(&self.description);
        report.files = self.files.len() as u64;
    }
}

fn new_report(iri: &str, former: &AgencyId, successor: &AgencyId) -> HandoverEntry {
    let mut report = HandoverEntry::default();
    report.former_id = EntityId::of(former, iri).to_string();
    report.id = EntityId::of(successor, iri).to_string();
    iri.clone_into(&mut report.iri);
    report
}

/// Returns the text of a failure for the report about one entry.
fn failure_text(error: &PublishError) -> String {
    match error {
        PublishError::Dataset { message, hint } => format!("{message}; {hint}"),
        other => other.to_string(),
    }
}

impl Publisher {
    /// Returns the other agency of a handover. Fails unless this node has its whole catalogue.
    fn other_party(&self, request: &NewHandover) -> Result<AgencyId, PublishError> {
        self.refuse_while_recovering()?;
        let other = self.index.agency_named(request.agency.trim())?;
        if other == self.index.own() {
            return Err(refused("an agency cannot be its own successor", "name the other agency"));
        }
        self.require_whole_catalogue(&other)?;
        Ok(other)
    }

    fn require_whole_catalogue(&self, agency: &AgencyId) -> Result<(), IndexError> {
        let catalogue = self.index.whole_catalogue(agency)?;
        let is_whole = catalogue.is_checked()
            && catalogue.head.as_ref().is_some_and(|head| head.position() >= catalogue.cursor);
        if is_whole { Ok(()) } else { Err(IndexError::Incomplete(*agency)) }
    }

    /// Returns the IRIs of the former publisher's entries that a request selects.
    fn selected_iris(
        &self,
        request: &NewHandover,
        former: &AgencyId,
    ) -> Result<BTreeSet<String>, PublishError> {
        let names_datasets = !request.datasets.is_empty();
        if request.all == names_datasets {
            return Err(refused(
                "a handover needs either some datasets or all",
                "set `datasets` or `all`",
            ));
        }

        let mut iris = if request.all { self.all_iris_of(former)? } else { BTreeSet::new() };
        for text in &request.datasets {
            iris.insert(match self.specification_named(text, former)? {
                Some(iri) => iri,
                None => self.iri_of(text.parse()?)?,
            });
        }

        // Listed entries are not the agency's to give.
        let marks = self.index.marks(former)?;
        let is_listed = |iri: &String| marks.is_listed(&EntityId::of(former, iri));
        if !request.all && iris.iter().any(is_listed) {
            return Err(refused(
                "a listed dataset cannot be handed over",
                "add its catalogue as a source at the other agency instead",
            ));
        }
        iris.retain(|iri| !is_listed(iri));
        Ok(iris)
    }

    /// Returns the IRIs of all of an agency's entries and specifications.
    fn all_iris_of(&self, agency: &AgencyId) -> Result<BTreeSet<String>, PublishError> {
        let mut iris = BTreeSet::new();
        for kind in KINDS {
            for record in self.index.reader().records_of_kind(agency, kind) {
                if let Some(entry) = description(&record?)? {
                    iris.insert(entry.iri().to_owned());
                }
            }
        }

        let specifications = self.index.specifications()?;
        let authored =
            specifications.iter().filter(|specification| specification.agency == *agency);
        iris.extend(authored.map(|specification| specification.entity_iri().to_owned()));
        Ok(iris)
    }

    /// Returns the entity IRI of an author's specification with this id or IRI, even after its handover.
    fn specification_named(
        &self,
        name: &str,
        author: &AgencyId,
    ) -> Result<Option<String>, IndexError> {
        let parsed = name.parse::<DatasetName>()?;
        for specification in self.index.specifications()? {
            let handed_over = specification.inherited_iris().filter(|(former, _)| former == author);
            let current_iri = (specification.agency == *author).then(|| specification.entity_iri());
            for iri in current_iri.into_iter().chain(handed_over.map(|(_, iri)| iri)) {
                let id = EntityId::of(author, iri);
                let is_named = match &parsed {
                    DatasetName::Id(wanted) => id == *wanted,
                    DatasetName::Prefix(digits) => id.to_string().starts_with(digits),
                    DatasetName::Iri(wanted) => specification.claims(wanted),
                };
                if is_named {
                    return Ok(Some(iri.to_owned()));
                }
            }
        }
        Ok(None)
    }

    /// Returns the IRI of an entry, even if it is withdrawn.
    fn iri_of(&self, name: DatasetName) -> Result<String, IndexError> {
        if let DatasetName::Iri(iri) = name {
            return Ok(iri);
        }
        match self.index.described(&name) {
            Err(IndexError::Withdrawn { iri, .. }) => Ok(iri),
            found => Ok(found?.description.iri().to_owned()),
        }
    }
}
