//! The organisations behind the members' datasets: now, and at the end of a past month.
//!
//! Invariant: an organisation has the same key at every member that counts it, so it is counted once.

use std::collections::BTreeMap;

use dela_catalogue::organisation::Organisation;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::listing::{CountedOrganisation, ListingBody as _, MonthlyOrganisations};

use super::months::Month;
use crate::query::{Index, IndexError};

/// The most organisations that a member counts in a month, which fit in one record.
const COUNTED_MAX: usize = 1_000;

/// The organisations of each agency, by whether they are listed and by their keys.
pub(crate) type Counts = BTreeMap<AgencyId, BTreeMap<(bool, String), CountedOrganisation>>;

fn organisation_entry<'a>(
    counts: &'a mut Counts,
    agency: AgencyId,
    (name, identity): (&str, &Organisation),
    is_listed: bool,
) -> &'a mut CountedOrganisation {
    counts.entry(agency).or_default().entry((is_listed, identity.key.clone())).or_insert_with(
        || {
            let mut organisation = CountedOrganisation::default();
            organisation.key.clone_from(&identity.key);
            name.clone_into(&mut organisation.name);
            organisation.is_municipality = identity.is_municipality();
            organisation
        },
    )
}

impl Index {
    /// Counts the organisations that each agency lists, or has rows for, now.
    pub(crate) fn count_organisations(&self) -> Result<Counts, IndexError> {
        let mut counts = Counts::new();
        let mut listed_by_key = BTreeMap::new();
        for listed in self.listed_publishers()?.iter() {
            let (name, identity) = listed.publisher.top();
            let identity = match listed.member {
                Some(member) => self.organisation(&member)?,
                None => identity.clone(),
            };
            for (lister, datasets) in &listed.datasets {
                let is_listed = true;
                let entry = organisation_entry(&mut counts, *lister, (name, &identity), is_listed);
                entry.listed_datasets += u32::try_from(*datasets).unwrap_or(0);
            }
            listed_by_key.insert(identity.key.clone(), identity);
        }

        for specification in self.specifications()? {
            for (agency, name, identity, is_listed) in
                self.organisations_with_rows(&specification)?
            {
                // Two listers may know an organisation by different identifiers.
                let known = listed_by_key
                    .get(&identity.key)
                    .or_else(|| listed_by_key.values().find(|known| known.is(&identity)));
                let identity = if is_listed { known.unwrap_or(&identity) } else { &identity };
                let entry = organisation_entry(&mut counts, agency, (&name, identity), is_listed);
                if is_listed {
                    entry.listed_datasets = entry.listed_datasets.max(1);
                }
                if !entry.specifications.contains(&specification.id) {
                    entry.specifications.push(specification.id);
                }
            }
        }
        Ok(counts)
    }

    /// Returns what this agency signs beside a monthly summary. It is empty if the agency has rows only
    /// for itself, which its summary already shows.
    pub(crate) fn own_organisations(&self) -> Result<Vec<CountedOrganisation>, IndexError> {
        let own_key = self.organisation(&self.own())?.key;
        let by_key = self.count_organisations()?.remove(&self.own()).unwrap_or_default();
        let mut organisations: Vec<_> = by_key.into_values().collect();

        let is_only_itself = organisations
            .iter()
            .all(|counted| counted.listed_datasets == 0 && counted.key == own_key);
        if is_only_itself {
            return Ok(Vec::new());
        }

        // If there are too many, those that follow a specification stay, and then the largest.
        organisations.sort_by_key(|counted| {
            (counted.specifications.is_empty(), core::cmp::Reverse(counted.listed_datasets))
        });
        organisations.truncate(COUNTED_MAX);
        Ok(organisations)
    }

    /// Returns the organisations that an agency has signed for a month.
    pub(crate) fn signed_organisations(
        &self,
        agency: &AgencyId,
        month: Month,
    ) -> Result<Vec<CountedOrganisation>, IndexError> {
        let iri = MonthlyOrganisations::new(month.to_string(), Vec::new()).iri();
        let record = self.reader().newest_of(agency, &EntityId::of(agency, &iri))?;
        let signed = record.as_ref().and_then(MonthlyOrganisations::of);
        Ok(signed.map_or_default(|body| body.organisations))
    }
}
