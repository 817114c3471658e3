//! Complete entries, for CKAN clients and feed consumers.
//!
//! Unlike search hits in the web UI, each entry has its full DCAT description, and pagination is by
//! offset.

use std::collections::BTreeMap;
use std::sync::Arc;

use dela_catalogue::vocabulary::ckan;
use dela_protocol::agency::profile_iri;
use dela_protocol::api::DatasetKind;
use dela_protocol::dcat::Resource;
use dela_protocol::id::{AgencyId, EntityId, RecordId};
use dela_protocol::record::Record;
use dela_protocol::time::Timestamp;
use dela_search::{Condition, Refinement, Selected, Selection, Term};

use super::agencies::description;
use super::datasets::{search_error, with_harvested_kinds};
use super::{
    DatasetName, Index, IndexError, Profile, SearchRequest, dataset_kind, get_or_try_insert,
    printable,
};

/// The maximum number of values returned for one term. It covers every keyword of a national
/// catalogue.
const VALUES_MAX: usize = 100_000;

/// A catalogue entry with its full description.
#[derive(Debug, Clone)]
pub struct Entry {
    /// Its id.
    pub id: EntityId,
    /// Its kind.
    pub kind: DatasetKind,
    /// The id of its record.
    pub record: RecordId,
    /// When the record was signed.
    pub signed_at: Timestamp,
    /// Its DCAT properties.
    pub resource: Resource,
    /// The agency that signed it.
    pub agency: Arc<Agency>,
}

/// The agency of an [`Entry`].
#[derive(Debug, Clone)]
pub struct Agency {
    /// Its id.
    pub id: AgencyId,
    /// Its profile.
    pub profile: Profile,
    /// When the profile was signed.
    pub signed_at: Timestamp,
}

impl Agency {
    /// Returns its organisation name in the CKAN API.
    pub fn package_name(&self) -> String {
        ckan::organization_name(&self.id, &self.profile.name)
    }
}

/// A page of entries.
#[derive(Debug, Clone)]
pub struct Entries {
    /// The total number of matches.
    pub total: u64,
    /// The entries on this page.
    pub entries: Vec<Entry>,
}

/// The totals of a selection.
#[derive(Debug, Clone)]
pub struct Visited {
    /// The total number of matches.
    pub total: u64,
    /// The number of matches for each value of the counted terms, in the order of the request.
    pub counts: Vec<Vec<(String, u64)>>,
}

impl Index {
    /// Like [`Self::visit_entries`], for the entries that also satisfy a refinement.
    pub fn visit_refined<E: From<IndexError>>(
        &self,
        selection: &Selection,
        refinement: &Refinement,
        mut visit: impl FnMut(Entry) -> Result<(), E>,
    ) -> Result<Visited, E> {
        self.demand_searchable()?;
        let Selected { total, ids, counts } =
            self.parts.search.select_refined(selection, refinement).map_err(search_error)?;
        let mut agencies = BTreeMap::new();
        for id in &ids {
            // The search index may still have an entry that was just withdrawn.
            let Some(record) = self.parts.reader.newest(id).map_err(IndexError::from)? else {
                continue;
            };
            if let Some(entry) = self.entry(&record, &mut agencies)? {
                visit(entry)?;
            }
        }
        Ok(Visited { total, counts })
    }

    /// Converts a search's words and filters to a condition. Its order and page are ignored.
    pub fn condition(&self, request: &SearchRequest) -> Result<Condition, IndexError> {
        let mut conditions = vec![Condition::Everything];
        // A query without letters or digits matches everything.
        if request.words.contains(char::is_alphanumeric) {
            conditions.push(Condition::Words(request.words.clone()));
        }
        for (term, values) in with_harvested_kinds(self.resolve_filters(&request.filters)?).terms()
        {
            let alternatives = values.iter().map(|value| Condition::Is(term, value.clone()));
            conditions.push(Condition::Any(alternatives.collect()));
        }
        Ok(Condition::All(conditions))
    }

    /// Returns one entry by its id, its UUID, its name in CKAN or its IRI.
    pub fn entry_named(&self, name: &str) -> Result<Entry, IndexError> {
        let record = self.record(&name.parse::<DatasetName>()?)?;
        let entry = self.entry(&record, &mut BTreeMap::new())?;
        entry.ok_or_else(|| IndexError::NotFound(record.entity().to_string()))
    }

    /// Returns the sorted CKAN names of the entries that satisfy a condition.
    pub fn package_names(
        &self,
        condition: &Condition,
        offset: usize,
        limit: usize,
    ) -> Result<Vec<String>, IndexError> {
        self.demand_searchable()?;
        self.parts.search.package_names(condition, offset, limit).map_err(search_error)
    }

    /// Returns the values of a term among the entries that satisfy a condition, each with its
    /// number of entries.
    pub fn values(
        &self,
        condition: Condition,
        term: Term,
    ) -> Result<Vec<(String, u64)>, IndexError> {
        self.demand_searchable()?;
        let selection =
            Selection { condition, order: Vec::new(), offset: 0, limit: 0, counted: vec![term] };
        let counts = self.parts.search.select(&selection).map_err(search_error)?.counts;
        let mut values = counts.into_iter().next().unwrap_or_default();
        values.truncate(VALUES_MAX);
        Ok(values)
    }

    /// Returns an agency or a listed publisher by its id, its UUID or its name in CKAN.
    pub fn agency_entry(&self, name: &str) -> Result<Agency, IndexError> {
        let digits = ckan::digits_of(name);
        let digits = digits.ok_or_else(|| IndexError::NoAgency(printable(name, 80)))?;
        let member = self.agency_named(&digits).and_then(|id| {
            self.catalogue(&id)?;
            self.agency_of(&id)
        });
        if !matches!(member, Err(IndexError::NoAgency(_))) {
            return member;
        }

        for (publisher, _) in self.listed_owners(Condition::Everything)? {
            if publisher.id.to_string().starts_with(&digits) {
                return Ok(publisher);
            }
        }
        member
    }

    /// Returns the ids of all agencies, ascending.
    pub fn agency_ids(&self) -> Vec<AgencyId> {
        let catalogues = self.catalogues();
        let mut ids: Vec<AgencyId> = catalogues.iter().map(|catalogue| catalogue.id()).collect();
        ids.sort_unstable();
        ids
    }

    /// Returns all agencies, by name.
    pub fn agency_entries(&self) -> Result<Vec<Agency>, IndexError> {
        self.demand_searchable()?;
        let catalogues = self.catalogues();
        let mut agencies = catalogues
            .iter()
            .map(|catalogue| self.agency_of(&catalogue.id()))
            .collect::<Result<Vec<_>, _>>()?;
        agencies.sort_by_cached_key(|agency| (agency.profile.name.to_lowercase(), agency.id));
        Ok(agencies)
    }

    /// Returns an agency's profile and the time when it was signed.
    pub fn agency_of(&self, id: &AgencyId) -> Result<Agency, IndexError> {
        let record = self.parts.reader.newest(&EntityId::of(id, &profile_iri(id)))?;
        let signed_at = record.map_or(Timestamp::default(), |record| record.issued_at());
        Ok(Agency { id: *id, profile: self.profile(id)?, signed_at })
    }

    fn entry(
        &self,
        record: &Record,
        agencies: &mut BTreeMap<AgencyId, Arc<Agency>>,
    ) -> Result<Option<Entry>, IndexError> {
        let Some(kind) = dataset_kind(record.kind()) else { return Ok(None) };
        let Some(description) = description(record)? else { return Ok(None) };
        let id = record.agency();
        let agency =
            Arc::clone(get_or_try_insert(agencies, id, || self.agency_of(&id).map(Arc::new))?);
        Ok(Some(Entry {
            id: record.entity(),
            kind,
            record: record.id(),
            signed_at: record.issued_at(),
            resource: self.resource(&record.agency(), &description)?,
            agency,
        }))
    }
}
