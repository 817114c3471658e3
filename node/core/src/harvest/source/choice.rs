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
        let top = publisher.top().1.is_named(name).then(|| publisher.top_origin().publisher);
        for party in top.into_iter().chain([publisher.origin.publisher.clone()]) {
            if (party.iri.is_some() || party.number.is_some()) && !self.parties.contains(&party) {
                self.parties.push(party);
            }
        }
        self.parties.drain(..self.parties.len().saturating_sub(PARTIES_MAX));
    }

    /// Returns whether it is an organisation with a publisher's IRI or number.
    fn is_organisation(&self, publisher: &ListedPublisher) -> bool {
        let is_same = |known: &Party, party: &Party| {
            let shares_iri = known.iri.is_some() && known.iri == party.iri;
            let shares_number = known.number.is_some() && known.number == party.number;
            let is_whole = !Organisation::of_party(known).is_department;
            // Two municipalities may share an IRI, and a department has its municipality's number.
            (shares_iri || shares_number && is_whole)
                && Organisation::of_party(known).is(&Organisation::of_party(party))
        };
        let parties = [publisher.origin.publisher.clone(), publisher.top_origin().publisher];
        self.dataset.is_none()
            && self.parties.iter().any(|known| parties.iter().any(|party| is_same(known, party)))
    }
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

impl Selector<'_> {
    pub(super) fn choose(&self, harvest: &Harvest<'_>) -> Choice {
        let publishers = harvest.found.publishers();
        let is_selected = vec![self.settings.publishers.is_none(); publishers.len()];
        let mut choice = Choice { is_selected, ..Choice::default() };

        let lists =
            [(&self.settings.publishers, true), (&self.settings.excluded_publishers, false)];
        for (names, is_wanted) in lists {
            for name in names.iter().flatten() {
                let mut meaning = self.meanings.get(name).cloned().unwrap_or_default();
                let datasets = if is_wanted {
                    Vec::new()
                } else {
                    self.datasets_meant(harvest, name, &meaning)
                };
                let mut is_matched = !datasets.is_empty();
                for position in datasets {
                    choice.excluded.insert(position);
                    meaning =
                        Meaning::of_dataset(harvest.keys(position), harvest.publisher(position));
                }

                for (publisher, is_selected) in publishers.iter().zip(&mut choice.is_selected) {
                    if publisher.is_named(name) || meaning.is_organisation(publisher) {
                        *is_selected = is_wanted;
                        is_matched = true;
                        meaning.learn(name, publisher);
                    }
                }
                if !is_matched {
                    choice.unmatched.push(name.clone());
                }
                choice.meanings.insert(name.clone(), meaning);
            }
        }
        choice
    }

    /// Returns the dataset that has a name as its IRI, and any new entry that is the same dataset.
    fn datasets_meant(&self, harvest: &Harvest<'_>, name: &str, meaning: &Meaning) -> Vec<usize> {
        let by_iri = harvest.datasets().find(|position| harvest.entries[*position].iri == name);
        let (Some(keys), Some(owner)) = (meaning.dataset.clone(), meaning.parties.first()) else {
            return Vec::from_iter(by_iri);
        };

        let owner = Organisation::of_party(owner);
        let others = harvest.datasets().filter(|position| {
            Some(*position) != by_iri && harvest.publisher(*position).top().1.is(&owner)
        });
        let others: Vec<_> = others.map(|position| (position, harvest.keys(position))).collect();

        // A dataset that is listed already may be the double that staff chose to keep.
        let is_new = |position: &usize| self.held.kind(&harvest.ids[*position]).is_none();
        let moved = successors(&[(0, keys)], &others).into_values().filter(is_new);
        moved.chain(by_iri).collect()
    }
}
