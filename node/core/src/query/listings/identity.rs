//! Recognises one dataset under different IRIs, among the datasets of one organisation.
//!
//! Invariant: a key that several datasets of one catalogue have, such as the URL of a shared code list,
//! identifies none of them.

use std::collections::{BTreeMap, BTreeSet};

use dela_catalogue::vocabulary::names::fold;
use dela_protocol::dcat::term;
use dela_protocol::description::{Description, Object};
use dela_protocol::edition::DataFile;
use dela_protocol::id::{AgencyId, EntityId};
use serde::{Deserialize, Serialize};

use crate::query::{Index, IndexError};

/// A shorter identifier of only digits is a serial number, which another system gives to another dataset.
const SERIAL_DIGITS_MAX: usize = 15;

/// The most keys of one kind that a dataset is compared by: one for each of its files.
const KEYS_MAX: usize = dela_protocol::limits::DATASET_FILES_MAX;

/// A key that more datasets have is not examined, which bounds the number of pairs.
const OWNERS_MAX: usize = 8;

/// The hashes by which a dataset is recognised.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DatasetKeys {
    title: u64,
    identifiers: BTreeSet<u64>,
    urls: BTreeSet<u64>,
    files: BTreeSet<u64>,
}

/// How much two datasets have in common.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Likeness {
    /// They share some of their files.
    Overlapping,
    /// The second has all the files of the first, and more.
    Continued,
    /// They have the same identifier, or the same files.
    Same,
}

/// The positions of two datasets that share a key. The first is the lower.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Pair {
    pub(crate) first: usize,
    pub(crate) second: usize,
    pub(crate) likeness: Likeness,
}

fn key(kind: &str, value: impl AsRef<[u8]>) -> u64 {
    let hash = blake3::Hasher::new().update(kind.as_bytes()).update(value.as_ref()).finalize();
    u64::from_be_bytes(core::array::from_fn(|index| hash.as_bytes()[index]))
}

fn texts(objects: &[Object]) -> impl Iterator<Item = &str> {
    objects.iter().filter_map(Object::text).map(str::trim).filter(|text| !text.is_empty())
}

impl DatasetKeys {
    /// Reads the identifiers and the download URLs of a dataset.
    pub(crate) fn of(description: &Description) -> Self {
        let titles = texts(description.entity_objects(term::DCTERMS_TITLE));
        let title = titles.map(fold).min().unwrap_or_default();

        let identifier_key = |text: &str| {
            // A short serial number may be used by several catalogues, so it counts only with the
            // title.
            let is_serial =
                text.len() <= SERIAL_DIGITS_MAX && text.bytes().all(|byte| byte.is_ascii_digit());
            if is_serial {
                key("serial", format!("{text} {title}"))
            } else {
                key("identifier", text)
            }
        };
        let identifiers = texts(description.entity_objects(term::DCTERMS_IDENTIFIER));
        let identifiers = identifiers.take(KEYS_MAX).map(identifier_key).collect();

        let distributions = description.entity_objects(term::DCAT_DISTRIBUTION).iter();
        let urls = distributions
            .filter_map(Object::as_node)
            .flat_map(|node| texts(description.objects(&node, term::DCAT_DOWNLOAD_URL)))
            .filter_map(|url| url.split_once("://"))
            .map(|(_, without_scheme)| key("url", without_scheme));
        let urls = urls.take(KEYS_MAX).collect();
        Self { title: key("title", &title), identifiers, urls, files: BTreeSet::new() }
    }

    /// Adds the hashes of its files' newest editions.
    pub(crate) fn with_files(mut self, files: &[DataFile]) -> Self {
        let newest = files.iter().filter_map(DataFile::newest);
        self.files = newest.map(|edition| key("file", edition.file.as_bytes())).collect();
        self
    }

    /// Returns the number of its keys.
    pub(crate) fn count(&self) -> usize {
        self.identifiers.len() + self.urls.len() + self.files.len()
    }

    fn likeness(&self, other: &Self, shared_key: u64, is_one_catalogue: bool) -> Likeness {
        if self.identifiers.contains(&shared_key) {
            return Likeness::Same;
        }
        let (own_keys, other_keys) = if self.urls.contains(&shared_key) {
            (&self.urls, &other.urls)
        } else {
            (&self.files, &other.files)
        };

        // A catalogue can describe two layers of one archive as two datasets.
        if is_one_catalogue && self.title != other.title {
            Likeness::Overlapping
        } else if own_keys == other_keys {
            Likeness::Same
        } else if own_keys.is_subset(other_keys) && !is_one_catalogue {
            Likeness::Continued
        } else {
            Likeness::Overlapping
        }
    }
}

/// Finds the datasets of one organisation that share a key which no other dataset has. Each is given with
/// its catalogue, and may be in several of those.
pub(crate) fn pairs<C: PartialEq>(datasets: &[(C, &DatasetKeys)]) -> Vec<Pair> {
    let mut owners: BTreeMap<u64, Vec<usize>> = BTreeMap::new();
    for (position, (_, keys)) in datasets.iter().enumerate() {
        for key in keys.identifiers.iter().chain(&keys.urls).chain(&keys.files) {
            owners.entry(*key).or_default().push(position);
        }
    }

    let mut likeness_by_pair: BTreeMap<(usize, usize), Likeness> = BTreeMap::new();
    for (key, owners) in &owners {
        if !(2..=OWNERS_MAX).contains(&owners.len()) {
            continue;
        }
        for (&first, &second) in unordered_pairs(owners) {
            let (first_catalogue, first_keys) = &datasets[first];
            let (second_catalogue, second_keys) = &datasets[second];

            // The key counts only if no third dataset in either catalogue has it.
            let is_in_either = |owner: &&usize| {
                let (catalogue, _) = &datasets[**owner];
                catalogue == first_catalogue || catalogue == second_catalogue
            };
            if owners.iter().filter(is_in_either).count() != 2 {
                continue;
            }

            let is_one_catalogue = first_catalogue == second_catalogue;
            let likeness = first_keys.likeness(second_keys, *key, is_one_catalogue);
            let closest = likeness_by_pair.entry((first, second)).or_insert(likeness);
            *closest = likeness.max(*closest);
        }
    }
    likeness_by_pair
        .into_iter()
        .map(|((first, second), likeness)| Pair { first, second, likeness })
        .collect()
}

/// Returns each item together with every later one.
fn unordered_pairs<T>(items: &[T]) -> impl Iterator<Item = (&T, &T)> {
    let with_later =
        |(position, first)| items.iter().skip(position + 1).map(move |second| (first, second));
    items.iter().enumerate().flat_map(with_later)
}

/// Pairs each of the `earlier` datasets with the one of the `later` that has taken its place.
pub(crate) fn successors<T: Copy + Ord>(
    earlier: &[(T, DatasetKeys)],
    later: &[(T, DatasetKeys)],
) -> BTreeMap<T, T> {
    // The two lists are compared as two catalogues, with the earlier one first.
    let earlier_keys = earlier.iter().map(|(_, keys)| ("earlier", keys));
    let later_keys = later.iter().map(|(_, keys)| ("later", keys));
    let datasets: Vec<_> = earlier_keys.chain(later_keys).collect();

    let mut matches = pairs(&datasets);
    matches.retain(|pair| {
        let spans_both_lists = pair.first < earlier.len() && pair.second >= earlier.len();
        spans_both_lists && pair.likeness > Likeness::Overlapping
    });

    // The closest match of a dataset comes last, and so replaces the others.
    matches.sort_by_key(|pair| pair.likeness);
    let ids_of = |pair: &Pair| {
        let (earlier_id, _) = earlier[pair.first];
        let (later_id, _) = later[pair.second - earlier.len()];
        (earlier_id, later_id)
    };
    matches.iter().map(ids_of).collect()
}

impl Index {
    /// Returns the keys of those of an agency's datasets that this node shows, with their files.
    pub(crate) fn dataset_keys(
        &self,
        agency: &AgencyId,
        datasets: impl IntoIterator<Item = EntityId>,
    ) -> Result<Vec<(EntityId, DatasetKeys)>, IndexError> {
        let mut keys = Vec::new();
        for dataset in datasets {
            let Some(description) = self.visible_dataset(agency, &dataset)? else { continue };
            let files = self.public_files(agency, &dataset)?;
            keys.push((dataset, DatasetKeys::of(&description).with_files(&files)));
        }
        Ok(keys)
    }
}

#[cfg(test)]
mod tests {
    use dela_protocol::description::Node;

    use super::*;

    /// Returns a dataset's catalogue and keys. `files` are the last segments of its download URLs.
    fn dataset(
        catalogue: &'static str,
        title: &str,
        identifier: Option<&str>,
        files: &[&str],
    ) -> (&'static str, DatasetKeys) {
        let triple = |subject: &str, property: &str, value: String| {
            (Node::Iri(subject.to_owned()), property.to_owned(), Object::Iri(value))
        };
        let mut triples = vec![triple("urn:d", term::DCTERMS_TITLE, format!("urn:{title}"))];
        if let Some(identifier) = identifier {
            triples.push(triple("urn:d", term::DCTERMS_IDENTIFIER, format!("urn:{identifier}")));
        }
        for file in files {
            let url = format!("https://a.example/{file}");
            triples.push(triple("urn:d", term::DCAT_DISTRIBUTION, "urn:file".to_owned()));
            triples.push(triple("urn:file", term::DCAT_DOWNLOAD_URL, url));
        }
        (catalogue, DatasetKeys::of(&Description::new("urn:d", triples).unwrap()))
    }

    fn with_files(
        catalogue: &'static str,
        title: &str,
        files: &[&str],
    ) -> (&'static str, DatasetKeys) {
        dataset(catalogue, title, None, files)
    }

    /// Returns the positions and the likeness of each pair of similar datasets.
    fn similar_pairs(datasets: &[(&str, DatasetKeys)]) -> Vec<(usize, usize, Likeness)> {
        let datasets: Vec<_> = datasets.iter().map(|(catalogue, keys)| (catalogue, keys)).collect();
        pairs(&datasets).iter().map(|pair| (pair.first, pair.second, pair.likeness)).collect()
    }

    #[test]
    fn the_same_identifier_makes_one_dataset() {
        let identifier = Some("x");
        let in_two_catalogues = [
            dataset("a", "Bad", identifier, &["one"]),
            dataset("b", "Vatten", identifier, &["two"]),
        ];
        let in_one_catalogue =
            [dataset("a", "Bad", identifier, &[]), dataset("a", "Vatten", identifier, &[])];

        assert_eq!(similar_pairs(&in_two_catalogues), [(0, 1, Likeness::Same)]);
        assert_eq!(similar_pairs(&in_one_catalogue), [(0, 1, Likeness::Same)]);
    }

    #[test]
    fn the_same_file_in_three_catalogues_makes_three_pairs() {
        let datasets = [
            with_files("a", "Bad", &["one"]),
            with_files("b", "Vatten", &["one"]),
            with_files("c", "Prov", &["one"]),
        ];
        assert_eq!(similar_pairs(&datasets).len(), 3);
    }

    #[test]
    fn a_later_dataset_continues_another_only_if_it_has_all_its_files() {
        let grown = [with_files("a", "Bad", &["one"]), with_files("b", "Bad", &["one", "two"])];
        let shrunk = [with_files("a", "Bad", &["one", "two"]), with_files("b", "Bad", &["one"])];

        assert_eq!(similar_pairs(&grown), [(0, 1, Likeness::Continued)]);
        assert_eq!(similar_pairs(&shrunk), [(0, 1, Likeness::Overlapping)]);
    }

    #[test]
    fn datasets_of_one_catalogue_that_share_a_file_only_overlap() {
        let code_list = [
            with_files("a", "Bad", &["one", "codes"]),
            with_files("a", "Skolor", &["two", "codes"]),
        ];
        let archive = [with_files("a", "Vägar", &["zip"]), with_files("a", "Broar", &["zip"])];
        let also_in_another_catalogue = [
            with_files("a", "Bad", &["codes"]),
            with_files("a", "Skolor", &["codes"]),
            with_files("b", "Bad", &["codes"]),
        ];

        let first_two_overlap = [(0, 1, Likeness::Overlapping)];
        assert_eq!(similar_pairs(&code_list), first_two_overlap);
        assert_eq!(similar_pairs(&archive), first_two_overlap);
        assert_eq!(similar_pairs(&also_in_another_catalogue), first_two_overlap);
    }

    #[test]
    fn an_identifier_that_many_datasets_share_is_ignored() {
        let datasets =
            ["Bad", "Skolor", "Parker"].map(|title| dataset("a", title, Some("saknas"), &[]));
        assert!(similar_pairs(&datasets).is_empty());
    }
}
