//! The part of a dataset's record that decides whether and how it takes part in a specification.

use std::collections::BTreeSet;
use std::sync::Arc;

use dela_catalogue::links::{derived_files, links};
use dela_catalogue::vocabulary;
use dela_protocol::dcat::Resource;
use dela_protocol::description::Description;
use dela_protocol::record::RecordKind;
use dela_protocol::time::Timestamp;
use dela_tables::specification::iri_key;

use super::{DatasetKey, Participant, conforms_to};
use crate::query::agencies::{CatalogueVersion, description, version_of};
use crate::query::dataset_cache::{DatasetCache, Weighed};
use crate::query::listings::ListedPublisher;
use crate::query::listings::identity::DatasetKeys;
use crate::query::{Index, IndexError};

/// How many of a dataset's links are compared with its files: twenty years of months.
const LINKS_MAX: usize = 240;

pub(in crate::query) type Candidates = DatasetCache<CatalogueVersion, Option<Arc<Candidate>>>;

/// A dataset that may have joined a specification.
#[derive(Debug)]
pub(in crate::query) struct Candidate {
    pub(super) iri: String,
    /// The [`iri_key`] of each specification that it names.
    pub(super) keys: BTreeSet<String>,
    /// The same for those that only its lister has attached it to.
    pub(super) attached: BTreeSet<String>,
    pub(in crate::query) listed: Option<Arc<ListedPublisher>>,
    pub(super) participant: Participant,
    pub(super) identity: DatasetKeys,
    pub(in crate::query) signed_at: Timestamp,
}

impl Weighed for Option<Arc<Candidate>> {
    fn heap_bytes(&self) -> usize {
        let Some(Candidate { iri, keys, participant, identity, .. }) = self.as_deref() else {
            return 0;
        };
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
        size_of::<Candidate>() + text_bytes + identity.count() * size_of::<u64>()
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
            Ok(Some(Arc::new(self.read_candidate(named, &description, record.issued_at())?)))
        })
    }

    fn read_candidate(
        &self,
        named: DatasetKey,
        description: &Description,
        signed_at: Timestamp,
    ) -> Result<Candidate, IndexError> {
        let resource = Resource::of(description);
        let attribution = self.attribution(&named.agency, &resource)?;
        let licences =
            vocabulary::licences_of(&resource).into_iter().map(|licence| licence.key).collect();
        let texts = resource.title.iter().chain(&resource.description);
        let units = texts
            .flat_map(|literal| dela_tables::specification::mentioned_units(&literal.text))
            .collect();

        let mut links = links(&resource);
        links.truncate(LINKS_MAX);
        let derived = derived_files(description, &links).into();
        let links = links.into_iter().map(|link| link.file_name).collect();

        let participant = Participant {
            named,
            agency_name: self.profile(&named.agency)?.name,
            publisher: attribution.name,
            publisher_iri: attribution.iri,
            organisation: attribution.organisation,
            is_agency: attribution.is_agency,
            is_listed: attribution.listed.is_some(),
            is_attached: false,
            rival: None,
            has_other_copy: false,
            former: self.copy_statement(&named.agency, &named.dataset)?.map(|copy| copy.other),
            title: resource.title,
            licences,
            units,
            links,
            derived,
        };
        let keys_of = |iris: Vec<String>| iris.iter().map(|iri| iri_key(iri)).collect();
        Ok(Candidate {
            iri: description.iri().to_owned(),
            keys: keys_of(conforms_to(description)),
            attached: keys_of(self.attachment(&named.agency, named.dataset)?.specifications),
            listed: attribution.listed,
            participant,
            identity: DatasetKeys::of(description),
            signed_at,
        })
    }
}
