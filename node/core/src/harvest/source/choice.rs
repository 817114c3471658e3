//! Applies a source's selected and excluded names to a harvest.
//!
//! Invariant: a name goes on meaning the organisation or the dataset that it has meant, whatever that is
//! called later.

use std::collections::{BTreeMap, BTreeSet};

use dela_catalogue::organisation::Organisation;
use dela_protocol::listing::Party;
use serde::{Deserialize, Serialize};

use super::listing::{Harvest, Selector};
use crate::query::listings::ListedPublisher;
use crate::query::listings::identity::{DatasetKeys, successors};

/// The most descriptions of an organisation that are remembered: those of a large municipality's departments.
const PARTIES_MAX: usize = 64;

/// The meaning of each selected or excluded name.
pub(super) type Meanings = BTreeMap<String, Meaning>;

/// The organisation or the dataset that a name has meant.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Meaning {
    /// The organisation as it has been described, the latest last. For a dataset, its publisher.
    parties: Vec<Party>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    dataset: Option<DatasetKeys>,
}

impl Meaning {
    pub(super) fn of_dataset(keys: DatasetKeys, publisher: &ListedPublisher) -> Self {
        Self { parties: vec![publisher.top_origin().publisher], dataset: Some(keys) }
    }

    /// Remembers the IRI and the number of a publisher that `name` means.
    pub(super) fn learn(&mut self, name: &str, publisher: &ListedPublisher) {
        let (_, parent) = publisher.top();
        let parent_party = parent.is_named(name).then(|| publisher.top_origin().publisher);
        for party in parent_party.into_iter().chain([publisher.origin.publisher.clone()]) {
            let has_identifier = party.iri.is_some() || party.number.is_some();
            if has_identifier && !self.parties.contains(&party) {
                self.parties.push(party);
            }
        }
        self.parties.drain(..self.parties.len().saturating_sub(PARTIES_MAX));
    }

    /// Returns whether it is an organisation with a publisher's IRI or number.
    fn is_organisation(&self, publisher: &ListedPublisher) -> bool {
        if self.dataset.is_some() {
            return false;
        }
        let parties = [publisher.origin.publisher.clone(), publisher.top_origin().publisher];
        self.parties.iter().any(|known| parties.iter().any(|party| is_same_party(known, party)))
    }
}

fn is_same_party(known: &Party, party: &Party) -> bool {
    let shares_iri = known.iri.is_some() && known.iri == party.iri;
    let shares_number = known.number.is_some() && known.number == party.number;
    let organisation = Organisation::of_party(known);
    // Two municipalities may share an IRI, and a department has its municipality's number.
    let shares_identifier = shares_iri || (shares_number && !organisation.is_department);
    shares_identifier && organisation.is(&Organisation::of_party(party))
}

/// The result of a source's names.
#[derive(Debug, Default)]
pub(super) struct Choice {
    /// For each publisher, whether it is wanted.
    pub(super) is_selected: Vec<bool>,
    /// The positions of the datasets that are excluded on their own.
    pub(super) excluded: BTreeSet<usize>,
    /// The names that mean nothing in the harvest.
    pub(super) unmatched: Vec<String>,
    pub(super) meanings: Meanings,
}

/// The setting that a name is in.
#[derive(Clone, Copy, PartialEq, Eq)]
enum NameList {
    Wanted,
    Excluded,
}

impl Selector<'_> {
    pub(super) fn choose(&self, harvest: &Harvest<'_>) -> Choice {
        // Without a list of wanted publishers, all are wanted.
        let selects_all = self.settings.publishers.is_none();
        let is_selected = vec![selects_all; harvest.catalogue_publishers.publishers().len()];
        let mut choice = Choice { is_selected, ..Choice::default() };

        for name in self.settings.publishers.iter().flatten() {
            self.apply_name(harvest, name, NameList::Wanted, &mut choice);
        }
        for name in self.settings.excluded_publishers.iter().flatten() {
            self.apply_name(harvest, name, NameList::Excluded, &mut choice);
        }
        choice
    }

    /// Selects or excludes whatever one name means, and remembers that meaning.
    fn apply_name(&self, harvest: &Harvest<'_>, name: &str, list: NameList, choice: &mut Choice) {
        let mut meaning = self.meanings.get(name).cloned().unwrap_or_default();
        let mut is_matched = false;

        // Only an excluded name can mean a single dataset.
        if list == NameList::Excluded {
            for position in self.datasets_meant(harvest, name, &meaning) {
                choice.excluded.insert(position);
                is_matched = true;
                meaning = Meaning::of_dataset(harvest.keys(position), harvest.publisher(position));
            }
        }
        for (publisher, is_selected) in
            harvest.catalogue_publishers.publishers().iter().zip(&mut choice.is_selected)
        {
            if publisher.is_named(name) || meaning.is_organisation(publisher) {
                *is_selected = list == NameList::Wanted;
                is_matched = true;
                meaning.learn(name, publisher);
            }
        }

        if !is_matched {
            choice.unmatched.push(name.to_owned());
        }
        choice.meanings.insert(name.to_owned(), meaning);
    }

    /// Returns the dataset that has a name as its IRI, and any new entry that is the same dataset.
    fn datasets_meant(&self, harvest: &Harvest<'_>, name: &str, meaning: &Meaning) -> Vec<usize> {
        let by_iri = harvest.datasets().find(|position| harvest.entries[*position].iri == name);
        let (Some(keys), Some(owner)) = (meaning.dataset.clone(), meaning.parties.first()) else {
            return Vec::from_iter(by_iri);
        };

        let owner = Organisation::of_party(owner);
        let has_same_owner = |position: usize| {
            let (_, organisation) = harvest.publisher(position).top();
            organisation.is(&owner)
        };
        let candidates = harvest
            .datasets()
            .filter(|position| Some(*position) != by_iri && has_same_owner(*position));
        let candidates: Vec<_> =
            candidates.map(|position| (position, harvest.keys(position))).collect();

        // A dataset that is listed already may be the double that staff chose to keep.
        let is_new = |position: &usize| self.held.kind(&harvest.ids[*position]).is_none();
        let under_new_iri = successors(&[(0, keys)], &candidates).into_values().filter(is_new);
        under_new_iri.chain(by_iri).collect()
    }
}
