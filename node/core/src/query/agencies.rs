//! Queries for agencies: their details, and how complete and current their catalogues are on this
//! node.

use core::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use data_encoding::HEXLOWER;
use dela_catalogue::export::renaming::Renaming;
use dela_catalogue::organisation::Organisation;
use dela_os::clock::now;
use dela_protocol::CodecError;
use dela_protocol::agency::profile_iri;
use dela_protocol::api::{
    AgencyKeys, AgencyList, AgencyProfile, AgencySort, AgencyState, AgencySummary, DatasetKind,
    ForkSummary, Sort,
};
use dela_protocol::catalogue::Catalogue;
use dela_protocol::dcat::{Agent, Contact, Resource, Text};
use dela_protocol::description::Description;
use dela_protocol::federation::card;
use dela_protocol::head::Head;
use dela_protocol::id::{AgencyId, Digest, EntityId};
use dela_protocol::record::{Position, Record, RecordKind};
use dela_protocol::time::Timestamp;
use dela_search::{Filters, Term, kind_name};
use dela_store::Reader;
use parking_lot::Mutex;

use super::contacts::address_in;
use super::{DatasetName, Described, Index, IndexError, SearchRequest, page_of_agencies};

/// The name and other details from an agency's profile record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Profile {
    /// Its display name, or its short id if it has not published a name.
    pub name: String,
    /// Its names in each language.
    pub names: Vec<Text>,
    /// The type of organisation, if stated.
    pub agent_type: Option<String>,
    /// Its homepage, if stated.
    pub homepage: Option<String>,
}

/// The filter, order and page of a list of agencies.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AgencyRequest {
    /// The states to include. An empty list includes all.
    pub state: Vec<AgencyState>,
    /// The sort order.
    pub sort: AgencySort,
    /// The page size.
    pub limit: usize,
    /// The last agency of the previous page.
    pub after: Option<AgencyId>,
}

/// A value for each agency, with the version of the catalogue that it was read from. There are at
/// most [`AGENCIES_MAX`](dela_protocol::limits::AGENCIES_MAX) entries.
pub(super) type AgencyCache<T> = Mutex<BTreeMap<AgencyId, (CatalogueVersion, T)>>;

/// A cache key that changes whenever the node stores a change to the agency's catalogue.
pub(super) type CatalogueVersion = (Position, Position, Digest);

pub(super) fn version_of(catalogue: &Catalogue) -> CatalogueVersion {
    (catalogue.cursor, catalogue.checked, catalogue.set.digest())
}

/// The node's details for the header and footer of each web page.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Overview {
    /// The names of this node's agency. Empty if it has published none.
    pub agency: Vec<Text>,
    /// The number of agencies that have announced records which this node lacks.
    pub behind: u64,
    /// Whether the node is recovering its own catalogue.
    pub recovering: bool,
}

/// An agency in a list that is being sorted.
struct AgencyRow {
    id: AgencyId,
    profile: Profile,
    catalogue: Arc<Catalogue>,
    state: AgencyState,
}

impl Index {
    /// Returns an agency's present name, those that the council has known it by, and its aliases.
    pub(crate) fn renaming(&self, agency: &AgencyId) -> Result<Renaming, IndexError> {
        let federation = self.live_federation();
        let former = federation.admitted_cards(*agency).map(|card| card.statement().name.as_str());
        let identity = self.organisation(agency)?;
        let marks = self.marks(agency)?;
        let aliases = marks.decisions.aliases.iter().filter(|(_, main)| identity.is_named(main));
        let others = former.chain(aliases.map(|(name, _)| name.as_str()));
        Ok(Renaming::new(profile_iri(agency), &self.profile(agency)?.names, others))
    }

    /// Returns the node's details for the header and footer of each web page.
    pub fn overview(&self) -> Result<Overview, IndexError> {
        let (behind, recovering) = {
            let live = self.parts.live.borrow();
            (live.behind, live.lacks_its_own().is_some())
        };
        Ok(Overview { agency: self.profile(&self.parts.own)?.names, behind, recovering })
    }

    /// Reads an agency's profile from the store.
    pub fn profile(&self, agency: &AgencyId) -> Result<Profile, IndexError> {
        profile_in(&self.parts.reader, agency)
    }

    /// Returns an agency's name. Fails if the agency is unknown or not shown on this node.
    pub(super) fn agency_name(&self, agency: &AgencyId) -> Result<String, IndexError> {
        self.catalogue(agency)?;
        Ok(self.profile(agency)?.name)
    }

    /// Identifies an agency by its profile.
    #[doc(hidden)]
    pub fn organisation(&self, agency: &AgencyId) -> Result<Organisation, IndexError> {
        let read = || {
            let profile = self.profile(agency)?;
            let number = self.profile_number(agency)?;
            let identity = Organisation::identify(
                &profile.name,
                number.as_deref(),
                profile.agent_type.as_deref(),
            );
            Ok(identity.with_names(profile.names.iter().map(|name| name.text.as_str())))
        };
        match self.shown_catalogue(agency) {
            Some(catalogue) => cached(&self.caches.organisations, &catalogue, read),
            None => read(),
        }
    }

    /// Returns the ten digits of the organisation number in an agency's profile.
    pub(crate) fn profile_number(&self, agency: &AgencyId) -> Result<Option<String>, IndexError> {
        let iri = profile_iri(agency);
        let Some(record) = self.parts.reader.newest(&EntityId::of(agency, &iri))? else {
            return Ok(None);
        };
        let identifiers = description(&record)?.map(|profile| Resource::of(&profile).identifier);
        Ok(identifiers.iter().flatten().find_map(|text| card::organisation_number(text)))
    }

    /// Returns an agency's profile from a cache that is valid until its catalogue changes. Lists
    /// need the profiles of all agencies.
    pub(super) fn profile_of(&self, catalogue: &Catalogue) -> Result<Profile, IndexError> {
        cached(&self.caches.profiles, catalogue, || self.profile(&catalogue.id()))
    }

    /// Returns a page of the agencies that match the request.
    pub fn agencies(&self, request: &AgencyRequest) -> Result<AgencyList, IndexError> {
        self.demand_searchable()?;
        let mut rows = Vec::new();
        for catalogue in self.catalogues() {
            let state = self.state_of(&catalogue);
            if request.state.is_empty() || request.state.contains(&state) {
                let profile = self.profile_of(&catalogue)?;
                rows.push(AgencyRow { id: catalogue.id(), profile, catalogue, state });
            }
        }
        rows.sort_by_cached_key(|row| (row.profile.name.to_lowercase(), row.id));

        let tallies = self.parts.search.tallies().map_err(IndexError::Search)?;
        let dataset_count = |id: &AgencyId| tallies.of(Some(id)).map_or(0, |tally| tally.datasets);
        let confirmed_at =
            |catalogue: &Catalogue| catalogue.head.as_ref().map(|head| head.commitment().issued_at);
        // The sort is stable, so equal agencies stay in the order of their names.
        match request.sort {
            AgencySort::Name => {}
            AgencySort::Datasets => rows.sort_by_key(|row| Reverse(dataset_count(&row.id))),
            AgencySort::Confirmed => rows.sort_by_key(|row| Reverse(confirmed_at(&row.catalogue))),
            AgencySort::State => rows.sort_by_key(|row| Reverse(row.state)),
        }

        let (page, next) = page_of_agencies(rows, |row| row.id, request.after, request.limit)?;
        let agencies = page.into_iter().map(|AgencyRow { id, profile, catalogue, state }| {
            self.summary_of(profile, &catalogue, state, dataset_count(&id))
        });
        Ok(AgencyList { agencies: agencies.collect(), next })
    }

    /// Returns the agencies that have or have had a fork, ordered by name.
    pub fn forked(&self, limit: usize) -> Result<Vec<AgencySummary>, IndexError> {
        let request = AgencyRequest { limit: usize::MAX, ..AgencyRequest::default() };
        let all = self.agencies(&request)?.agencies.into_iter();
        Ok(all.filter(|agency| agency.fork.is_some()).take(limit).collect())
    }

    /// Returns one agency, with its profile and keys.
    pub fn agency(&self, agency: &AgencyId) -> Result<AgencySummary, IndexError> {
        self.demand_searchable()?;
        let catalogue = self.catalogue(agency)?;
        let profile = self.profile_of(&catalogue)?;
        let full_profile = self.full_profile(agency, &profile)?;
        let state = self.state_of(&catalogue);
        let summary =
            self.summary_of(profile, &catalogue, state, self.tally(Some(agency))?.datasets);
        let keys = Some(keys_of(&catalogue));
        Ok(AgencySummary { profile: Some(full_profile), keys, ..summary })
    }

    /// Combines an agency's profile with the details in the first of its catalogue entries by
    /// title.
    fn full_profile(
        &self,
        agency: &AgencyId,
        profile: &Profile,
    ) -> Result<AgencyProfile, IndexError> {
        let resource = self.first_catalogue_entry(agency)?;
        let mut contact_point = resource.contact_point;
        if let Some(email) = self.contact_of(agency)? {
            let mut addresses = contact_point.iter().flat_map(|contact| &contact.email);
            let is_listed = addresses.any(|text| address_in(text).as_ref() == Some(&email));
            if !is_listed {
                let email = vec![format!("mailto:{email}")];
                contact_point.insert(0, Contact { email, ..Contact::default() });
            }
        }

        let publisher = resource.publisher.first();
        let publisher_iri = publisher.and_then(|publisher| publisher.iri.as_deref());
        let agent_type = publisher.and_then(|publisher| publisher.agent_type.first());
        Ok(AgencyProfile {
            names: profile.names.clone(),
            agent_type: profile.agent_type.clone().or_else(|| agent_type.cloned()),
            organisation_number: self
                .profile_number(agency)?
                .or(publisher_iri.and_then(organisation_number)),
            description: resource.description,
            contact_point,
            landing_page: resource.landing_page.into_iter().next(),
        })
    }

    /// Returns the agency's first entry of the kind catalogue, by title, or else an empty one.
    fn first_catalogue_entry(&self, agency: &AgencyId) -> Result<Resource, IndexError> {
        let page = self.search(&SearchRequest {
            filters: Filters::default()
                .with(Term::Agency, [agency.to_string()])
                .with(Term::Kind, [kind_name(DatasetKind::Catalogue)]),
            sort: Sort::Title,
            limit: 1,
            ..SearchRequest::default()
        })?;
        let Some(first) = page.datasets.first() else { return Ok(Resource::default()) };

        match self.described(&DatasetName::Id(first.id)) {
            Ok(Described { description, .. }) => Ok(Resource::of(&description)),
            // It was withdrawn after the search.
            Err(IndexError::Withdrawn { .. } | IndexError::NotFound(_)) => Ok(Resource::default()),
            Err(error) => Err(error),
        }
    }

    /// Returns an agency's catalogue. Fails if the agency is unknown or not shown on this node.
    pub(super) fn catalogue(&self, agency: &AgencyId) -> Result<Arc<Catalogue>, IndexError> {
        let Some(found) = self.shown_catalogue(agency) else {
            self.ensure_recovered()?;
            return Err(IndexError::NoAgency(agency.to_string()));
        };
        Ok(found)
    }

    fn summary_of(
        &self,
        profile: Profile,
        catalogue: &Catalogue,
        state: AgencyState,
        datasets: u64,
    ) -> AgencySummary {
        let head = catalogue.head.as_ref();
        let commitment = head.map(Head::commitment);
        AgencySummary {
            id: catalogue.id(),
            name: profile.name,
            homepage: profile.homepage,
            own: catalogue.id() == self.parts.own,
            state,
            datasets,
            records: catalogue.live_count,
            bytes: catalogue.bytes,
            position: head.map_or(catalogue.cursor, Head::position),
            announced: catalogue.claimed.as_ref().map(Head::position),
            throttled: self.parts.live.borrow().throttled.get(&catalogue.id()).cloned(),
            head: head.map(Head::id),
            digest: catalogue.set.digest(),
            confirmed_at: commitment.map(|head| head.issued_at),
            confirm_by: commitment.map(|head| head.heartbeat_by),
            fork: catalogue.fork.as_ref().map(|fork| ForkSummary {
                position: fork.position(),
                heads: fork.heads().map(|head| HEXLOWER.encode(head.bytes())).to_vec(),
                ended: !catalogue.is_conflicting(),
            }),
            profile: None,
            keys: None,
        }
    }

    /// Returns how complete and current a catalogue is, taking forks and withheld records into
    /// account.
    pub(super) fn state_of(&self, catalogue: &Catalogue) -> AgencyState {
        if catalogue.is_conflicting() {
            return AgencyState::Conflicting;
        }
        let is_withheld = self.parts.live.borrow().withheld.contains(&catalogue.id());
        if is_withheld {
            return AgencyState::Withheld;
        }
        state(catalogue, now())
    }

    /// Returns an agency's catalogue. Fails if this node has never held all of it.
    pub fn whole_catalogue(&self, agency: &AgencyId) -> Result<Arc<Catalogue>, IndexError> {
        if *agency == self.parts.own {
            self.ensure_recovered()?;
        }
        let catalogue = self.catalogue(agency)?;
        if catalogue.head.is_none() {
            return Err(IndexError::Incomplete(*agency));
        }
        Ok(catalogue)
    }

    /// Returns an agency's descriptions for export, in order of publication. Its profile and the
    /// entries that it only lists are left out. Fails if this node has never held its whole catalogue.
    pub fn descriptions(&self, agency: &AgencyId) -> Result<Vec<Description>, IndexError> {
        self.whole_catalogue(agency)?;
        let marks = self.marks(agency)?;
        let mut descriptions = Vec::new();
        for record in self.parts.reader.records(agency) {
            let record = record?;
            if record.kind() != RecordKind::Profile && !marks.is_listed(&record.entity()) {
                descriptions.extend(description(&record)?);
            }
        }
        Ok(descriptions)
    }
}

/// Returns an agency's value from a cache, and reads it again if its catalogue has changed.
pub(super) fn cached<T: Clone>(
    cache: &AgencyCache<T>,
    catalogue: &Catalogue,
    read: impl FnOnce() -> Result<T, IndexError>,
) -> Result<T, IndexError> {
    let current = version_of(catalogue);
    if let Some((version, value)) = cache.lock().get(&catalogue.id())
        && *version == current
    {
        return Ok(value.clone());
    }
    let value = read()?;
    cache.lock().insert(catalogue.id(), (current, value.clone()));
    Ok(value)
}

/// Reads an agency's profile record. Without one, the name is the agency's short id.
pub(crate) fn profile_in(reader: &Reader, agency: &AgencyId) -> Result<Profile, IndexError> {
    let unknown =
        Profile { name: agency.short(), names: Vec::new(), agent_type: None, homepage: None };
    let entity = EntityId::of(agency, &profile_iri(agency));
    let Some(record) = reader.newest(&entity)? else { return Ok(unknown) };
    if record.kind() != RecordKind::Profile {
        return Ok(unknown);
    }
    let Some(description) = description(&record)? else { return Ok(unknown) };
    let agent = Agent::of(&description);
    let name = Text::in_languages(&agent.name, &["sv", "en"]).map(str::trim);
    Ok(Profile {
        name: name.filter(|name| !name.is_empty()).map_or(unknown.name, str::to_owned),
        homepage: agent.homepage.into_iter().next(),
        agent_type: agent.agent_type.into_iter().next(),
        names: agent.name,
    })
}

/// Decodes the description in a stored record.
pub(crate) fn description(record: &Record) -> Result<Option<Description>, IndexError> {
    decoded(record, record.description())
}

/// Converts the result of decoding a stored record, so that an error names the record's entity.
pub(crate) fn decoded<T>(record: &Record, result: Result<T, CodecError>) -> Result<T, IndexError> {
    result.map_err(|source| IndexError::Unreadable { entity: record.entity(), source })
}

/// Returns how complete and current a catalogue is.
pub(super) fn state(catalogue: &Catalogue, now: Timestamp) -> AgencyState {
    if !catalogue.is_complete() || lacks_erased_records(catalogue) {
        AgencyState::CatchingUp
    } else if is_stale(catalogue, now) {
        AgencyState::Stale
    } else {
        AgencyState::Complete
    }
}

/// Returns whether a removal has erased records whose replacements have not arrived.
pub(super) fn lacks_erased_records(catalogue: &Catalogue) -> bool {
    // Counting is cheaper than comparing digests, and an erasure only takes records away.
    catalogue.head.as_ref().is_some_and(|head| catalogue.live_count < head.commitment().live_count)
}

/// Returns whether an agency's next head is overdue.
pub(super) fn is_stale(catalogue: &Catalogue, now: Timestamp) -> bool {
    let newest = catalogue.claimed.as_ref().or(catalogue.head.as_ref());
    newest.is_some_and(|head| head.commitment().heartbeat_by < now)
}

/// Returns the Swedish organisation number in an IRI that ends in `/organisation/SE` and
/// its digits.
fn organisation_number(iri: &str) -> Option<String> {
    card::organisation_number(iri.rsplit_once("/organisation/SE")?.1)
}

/// Returns an agency's current keys and its key statements.
fn keys_of(catalogue: &Catalogue) -> AgencyKeys {
    let agency = &catalogue.agency;
    let current = agency.current();
    AgencyKeys {
        key_index: agency.key_index(),
        key: current.key.to_string(),
        recovery_threshold: current.recovery_threshold,
        recovery_keys: current.recovery_keys.iter().map(ToString::to_string).collect(),
        statements: agency
            .statements()
            .iter()
            .map(|statement| HEXLOWER.encode(statement))
            .collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_organisation_number_is_read_from_a_dataportal_iri() {
        let number = organisation_number("http://dataportal.se/organisation/SE2021005489");
        assert_eq!(number.as_deref(), Some("2021005489"));
    }

    #[test]
    fn other_iris_have_no_organisation_number() {
        for (case, iri) in [
            ("a wrong check digit", "http://dataportal.se/organisation/SE2021005488"),
            ("too short", "http://dataportal.se/organisation/SE20210054"),
            ("letters", "http://dataportal.se/organisation/SEabcdefghij"),
            ("another site", "https://example.org/2021005489"),
            ("empty", ""),
        ] {
            assert_eq!(organisation_number(iri), None, "{case}");
        }
    }
}
