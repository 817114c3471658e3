//! Counts the listed organisations, and tells which of them are members.
//!
//! Invariant: an organisation that several members list is counted once.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use dela_catalogue::organisation::Organisation;
use dela_protocol::api::{ListedOrganisation, OrganisationAlias, OrganisationList};
use dela_protocol::id::AgencyId;

use super::ListedPublisher;
use crate::query::{Index, IndexError, State, VersionedCache};

pub(in crate::query) type Counted = VersionedCache<State, (), Arc<[CountedPublisher]>>;

/// A listed organisation, with its departments.
#[derive(Debug)]
pub(crate) struct CountedPublisher {
    pub(crate) publisher: Arc<ListedPublisher>,
    /// The number of its datasets at each lister.
    pub(crate) datasets: BTreeMap<AgencyId, u64>,
    pub(crate) member: Option<AgencyId>,
}

impl CountedPublisher {
    /// Listings of one dataset count once, so the largest number is the best estimate.
    fn most_datasets(&self) -> u64 {
        self.datasets.values().copied().max().unwrap_or(0)
    }
}

impl Index {
    /// Returns the member that a listed organisation is: by its lister's word, or else by the number or
    /// the name in the member's profile.
    pub(crate) fn member_behind(
        &self,
        publisher: &ListedPublisher,
        members: &[(AgencyId, Organisation)],
    ) -> Option<AgencyId> {
        let confirmed = publisher.confirmed().find(|member| self.is_present(member));
        let mut alike = members.iter().filter(|(member, identity)| {
            let (_, organisation) = publisher.top();
            publisher.decision(member).is_none() && organisation.is(identity)
        });
        confirmed.copied().or_else(|| alike.next().map(|(member, _)| *member))
    }

    /// Returns the present members with their identities.
    pub(crate) fn member_identities(&self) -> Result<Vec<(AgencyId, Organisation)>, IndexError> {
        let present = self.agency_ids().into_iter().filter(|agency| !self.has_left(agency));
        present.map(|agency| Ok((agency, self.organisation(&agency)?))).collect()
    }

    /// Returns the organisations whose datasets present members list, the largest first.
    pub(crate) fn listed_publishers(&self) -> Result<Arc<[CountedPublisher]>, IndexError> {
        self.caches.listed_publishers.get(self.now()?, (), || Ok(self.count_publishers()?.into()))
    }

    /// Returns each present lister's publishers, with the number of their datasets there.
    fn datasets_by_lister_and_publisher(
        &self,
    ) -> Result<Vec<(AgencyId, Arc<ListedPublisher>, u64)>, IndexError> {
        let mut listings = Vec::new();
        for (lister, marks) in self.listers()?.iter().filter(|(lister, _)| !self.has_left(lister)) {
            let mut counts: BTreeMap<&str, (&Arc<ListedPublisher>, u64)> = BTreeMap::new();
            for (_, publisher) in marks.entries().filter(|(mark, _)| mark.is_dataset) {
                let (_, count) = counts.entry(&publisher.name).or_insert((publisher, 0));
                *count += 1;
            }
            for (publisher, count) in counts.into_values() {
                listings.push((*lister, Arc::clone(publisher), count));
            }
        }
        Ok(listings)
    }

    fn count_publishers(&self) -> Result<Vec<CountedPublisher>, IndexError> {
        let mut listings = self.datasets_by_lister_and_publisher()?;
        if listings.is_empty() {
            return Ok(Vec::new());
        }

        // The first of a group gives it its name.
        listings.sort_by_key(|(_, publisher, _)| {
            let (_, identity) = publisher.top();
            (publisher.organisation.is_department, identity.number.is_none())
        });
        let identities: Vec<&Organisation> =
            listings.iter().map(|(_, publisher, _)| publisher.top_organisation()).collect();
        let groups = Organisation::group(&identities);
        let members = self.member_identities()?;

        let mut counted: BTreeMap<usize, CountedPublisher> = BTreeMap::new();
        for ((lister, publisher, count), group) in listings.into_iter().zip(groups) {
            let member = self.member_behind(&publisher, &members);
            let entry = counted.entry(group).or_insert(CountedPublisher {
                publisher,
                datasets: BTreeMap::new(),
                member,
            });
            *entry.datasets.entry(lister).or_default() += count;
            entry.member = entry.member.or(member);
        }

        let mut counted: Vec<_> = counted.into_values().collect();
        counted.sort_by_cached_key(|entry| {
            let (name, _) = entry.publisher.top();
            (Reverse(entry.most_datasets()), name.to_owned())
        });
        Ok(counted)
    }

    /// Returns the listed organisations, with this agency's aliases and the claims that await it.
    #[doc(hidden)]
    pub fn organisations(&self) -> Result<OrganisationList, IndexError> {
        let name_of = |agency: &AgencyId| {
            Ok::<_, IndexError>(self.profile_of(&*self.catalogue(agency)?)?.name)
        };
        let mut list = OrganisationList::default();
        for counted in self.listed_publishers()?.iter() {
            let (name, identity) = counted.publisher.top();
            let mut organisation = ListedOrganisation::default();
            name.clone_into(&mut organisation.name);
            organisation.number.clone_from(&identity.number);
            organisation.municipality = identity.municipal_code().map(str::to_owned);
            organisation.datasets = counted.most_datasets();
            organisation.listed_by =
                counted.datasets.keys().map(name_of).collect::<Result<_, _>>()?;
            organisation.member = counted.member.as_ref().map(name_of).transpose()?;
            organisation.email.clone_from(&counted.publisher.origin.email);
            organisation.homepage.clone_from(&counted.publisher.origin.homepage);
            list.organisations.push(organisation);
        }

        for (name, main) in &self.own_marks()?.decisions.aliases {
            let mut alias = OrganisationAlias::default();
            alias.name.clone_from(name);
            alias.same_as = Some(main.clone());
            list.aliases.push(alias);
        }
        list.claims = self.claims_on_own()?;
        Ok(list)
    }
}
