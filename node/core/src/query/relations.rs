//! Relations between entries: series and their members, and services and their datasets.
//!
//! Descriptions refer to each other by IRI. If several agencies have an entry with that IRI, the
//! reference resolves to the entry of the same agency if there is one, and otherwise to all of
//! them.

use std::collections::BTreeSet;

use dela_protocol::api::{Related, Relation};
use dela_protocol::dcat::Resource;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::Record;
use dela_search::{Condition, Key, Order, Selection, Term};

use super::agencies::description;
use super::datasets::{dataset_kind, search_error};
use super::{Index, IndexError};

/// The maximum number of entries for each relation, which is as many as fit on a page. A longer
/// series has its own search.
const EACH_MAX: usize = 50;

impl Index {
    /// Returns the entries that an entry refers to, and those that refer to it.
    pub(super) fn related(
        &self,
        record: &Record,
        resource: &Resource,
    ) -> Result<Vec<Related>, IndexError> {
        let services =
            resource.distribution.iter().flat_map(|distribution| &distribution.access_service);
        let references = [
            (Relation::Series, resource.in_series.iter().collect::<BTreeSet<_>>()),
            (Relation::Served, resource.serves_dataset.iter().collect()),
            (Relation::Service, services.collect()),
        ];

        let mut seen = BTreeSet::from([record.entity()]);
        let mut related = Vec::new();
        for (relation, iris) in references {
            for iri in iris.into_iter().take(EACH_MAX) {
                for other in self.resolve_reference(&record.agency(), iri)? {
                    if seen.insert(other.entity()) {
                        related.extend(link_to(&other, relation)?);
                    }
                }
            }
        }

        for other in self.records_referring_to(&resource.iri)? {
            let Some(described) = description(&other)? else { continue };
            let described = Resource::of(&described);
            let relation = if described.in_series.contains(&resource.iri) {
                Relation::Member
            } else {
                Relation::Service
            };
            if seen.insert(other.entity()) {
                related.extend(link_to(&other, relation)?);
            }
        }

        related.sort_by_key(|link| link.relation);
        Ok(related)
    }

    /// Resolves an IRI that the agency `by` refers to: to its own record if it has one, and
    /// otherwise to those of all agencies.
    pub(super) fn resolve_reference(
        &self,
        by: &AgencyId,
        iri: &str,
    ) -> Result<Vec<Record>, IndexError> {
        match self.parts.reader.newest(&EntityId::of(by, iri))? {
            Some(own) => Ok(vec![own]),
            None => self.records_about(iri),
        }
    }

    /// Returns the records that name this IRI as their series or as a dataset that they serve,
    /// ordered by title. The result is partial while the search index is being built.
    fn records_referring_to(&self, iri: &str) -> Result<Vec<Record>, IndexError> {
        let selection = Selection {
            condition: Condition::Is(Term::Refers, iri.to_owned()),
            order: vec![Order { key: Key::Title, descending: false }],
            offset: 0,
            limit: EACH_MAX,
            counted: Vec::new(),
        };
        let ids = self.parts.search.select(&selection).map_err(search_error)?.ids;
        Ok(self.parts.reader.newest_of_each(ids)?)
    }
}

/// Returns the link to a related entry, or `None` if it has been withdrawn.
fn link_to(record: &Record, relation: Relation) -> Result<Option<Related>, IndexError> {
    let Some(kind) = dataset_kind(record.kind()) else { return Ok(None) };
    let described = description(record)?;
    let title = described.map_or_default(|described| Resource::of(&described).title);
    Ok(Some(Related { relation, id: record.entity(), kind, title }))
}
