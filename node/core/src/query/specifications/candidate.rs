//! The part of a dataset's record that decides whether and how it takes part in a specification.

use std::collections::BTreeSet;
use std::sync::Arc;

use dela_protocol::record::RecordKind;
use dela_protocol::time::Timestamp;
use dela_tables::specification::iri_key;

use super::{DatasetKey, Participant, conforms_to, participant};
use crate::query::agencies::{CatalogueVersion, description, version_of};
use crate::query::dataset_cache::{DatasetCache, Weighed};
use crate::query::{Index, IndexError};

pub(in crate::query) type Candidates = DatasetCache<CatalogueVersion, Option<Arc<Candidate>>>;

/// A dataset that may have joined a specification.
#[derive(Debug)]
pub(in crate::query) struct Candidate {
    pub(super) iri: String,
    /// The [`iri_key`] of each specification that it names.
    pub(super) keys: BTreeSet<String>,
    pub(super) participant: Participant,
    pub(in crate::query) signed_at: Timestamp,
}

impl Weighed for Option<Arc<Candidate>> {
    fn heap_bytes(&self) -> usize {
        let Some(Candidate { iri, keys, participant, .. }) = self.as_deref() else { return 0 };
        let Participant { agency_name, publisher, organisation, .. } = participant;
        let texts = [iri, agency_name, publisher, &organisation.key]
            .into_iter()
            .chain(keys)
            .chain(&participant.publisher_iri)
            .chain(participant.title.iter().map(|title| &title.text))
            .chain(participant.title.iter().flat_map(|title| &title.language))
            .chain(&participant.licences)
            .chain(participant.links.iter())
            .chain(participant.derived.iter().flat_map(|(api, download)| [api, download]));
        let text_bytes: usize = texts.map(|text| size_of::<String>() + text.capacity()).sum();
        size_of::<Candidate>() + text_bytes
    }
}

impl Index {
    /// Returns a dataset as a candidate, if this node shows it.
    pub(in crate::query) fn candidate(
        &self,
        named: DatasetKey,
    ) -> Result<Option<Arc<Candidate>>, IndexError> {
        let Some(catalogue) = self.shown_catalogue(&named.agency) else { return Ok(None) };
        if self.hidden().hides(&named.dataset) {
            return Ok(None);
        }
        self.caches.candidates.get(version_of(&catalogue), named.dataset, || {
            let record = self.reader().newest_of(&named.agency, &named.dataset)?;
            let Some(record) = record.filter(|record| record.kind() == RecordKind::Dataset) else {
                return Ok(None);
            };
            let Some(description) = description(&record)? else { return Ok(None) };
            let agency_name = self.profile_of(&catalogue)?.name;
            Ok(Some(Arc::new(Candidate {
                iri: description.iri().to_owned(),
                keys: conforms_to(&description).iter().map(|iri| iri_key(iri)).collect(),
                participant: participant(named, agency_name, &description),
                signed_at: record.issued_at(),
            })))
        })
    }
}
