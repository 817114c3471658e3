//! Resolution of a RowStore id to the shared file with the same data.
//!
//! An agency describes a RowStore table as a distribution with a URL such as
//! `https://data.example/rowstore/dataset/0f1d…`. The words in URLs are in the search index, so no
//! separate list of ids is needed.
//!
//! Invariant: an id resolves to exactly one file, or the request is rejected with the candidates.
//! This agency's own datasets take precedence over those of other agencies.

use dela_protocol::dcat::{Distribution, Text, term};
use dela_protocol::description::{Description, Node, Object};
use dela_protocol::edition::DataFile;
use dela_protocol::id::EntityId;
use dela_search::{Condition, Key, Order, Selection, Term};

use crate::query::{DatasetName, Entry, Index, IndexError};

/// The maximum length of an id. A UUID has 36 characters, and an alias is a word.
const ID_BYTES_MAX: usize = 100;

/// The maximum number of datasets that are examined for one URL. Normally only one has it.
const CLAIMS_MAX: usize = 20;

/// The reason why a RowStore id does not resolve to exactly one file.
#[derive(Debug, thiserror::Error)]
pub enum ResolveError {
    /// No dataset claims the id.
    #[error("no dataset with a shared table has this RowStore id")]
    NotFound,
    /// These datasets all claim the id.
    #[error("several datasets have this RowStore id")]
    SeveralDatasets(Vec<EntityId>),
    /// The dataset has tables with these file names, and the id does not single one out.
    #[error("the dataset has several tables, and none is named after this distribution")]
    SeveralTables(Vec<String>),
    /// The index query failed.
    #[error(transparent)]
    Index(#[from] IndexError),
}

/// Resolves an id to a dataset and a file name. If `file_name` is given, it is used as the file name.
pub fn resolve(
    index: &Index,
    id: &str,
    file_name: Option<String>,
) -> Result<(EntityId, Option<String>), ResolveError> {
    let dataset = id.parse::<DatasetName>().and_then(|name| index.record(&name));
    match dataset {
        Ok(record) => return Ok((record.entity(), file_name)),
        Err(IndexError::NotFound(_) | IndexError::BadName(_)) => {}
        Err(error) => return Err(error.into()),
    }

    // This agency's own datasets take precedence over those of others with the same RowStore id.
    let mut claimants =
        datasets_with_id(index, id, Condition::Is(Term::Agency, index.own().to_string()))?;
    if claimants.is_empty() {
        claimants = datasets_with_id(index, id, Condition::Everything)?;
    }
    match claimants.as_slice() {
        [(entry, _)] if file_name.is_some() => Ok((entry.id, file_name)),
        [(entry, files)] => Ok((entry.id, Some(file_for_distribution(index, id, entry, files)?))),
        [] => Err(ResolveError::NotFound),
        several => {
            let ids = several.iter().map(|(entry, _)| entry.id).collect();
            Err(ResolveError::SeveralDatasets(ids))
        }
    }
}

/// Returns the datasets that match `among`, have a distribution with this id, and share a table.
fn datasets_with_id(
    index: &Index,
    id: &str,
    among: Condition,
) -> Result<Vec<(Entry, Vec<DataFile>)>, ResolveError> {
    let mut claimants = Vec::new();
    if id.len() > ID_BYTES_MAX {
        return Ok(claimants);
    }

    let words = id.split(|c: char| !c.is_alphanumeric()).filter(|word| word.len() > 1);
    let words = ["rowstore"].into_iter().chain(words);
    let words = words.map(|word| Condition::Is(Term::Address, word.to_lowercase()));
    let selection = Selection {
        condition: Condition::All(words.chain([among]).collect()),
        order: vec![Order { key: Key::Id, descending: false }],
        offset: 0,
        limit: CLAIMS_MAX,
        counted: Vec::new(),
    };

    let claimed = index.entries(&selection)?;
    if claimed.total > CLAIMS_MAX as u64 {
        // Otherwise an agency could hide the real owner of a URL by repeating it in many datasets.
        let ids = claimed.entries.iter().map(|entry| entry.id).collect();
        return Err(ResolveError::SeveralDatasets(ids));
    }

    for entry in claimed.entries {
        let mut files = index.public_files(&entry.agency.id, &entry.id)?;
        files.retain(DataFile::has_table);
        let has_this_id = entry
            .resource
            .distribution
            .iter()
            .any(|distribution| has_rowstore_id(distribution, id));
        if has_this_id && !files.is_empty() {
            claimants.push((entry, files));
        }
    }
    Ok(claimants)
}

/// Returns whether a distribution has a RowStore URL with this id.
fn has_rowstore_id(distribution: &Distribution, id: &str) -> bool {
    distribution.access_url.iter().chain(&distribution.download_url).any(|address| {
        let after = address.split_once("/rowstore/dataset/").map(|(_, after)| after);
        let url_id = after.and_then(|after| after.split(['/', '?', '#']).next());
        url_id.is_some_and(|url_id| url_id.eq_ignore_ascii_case(id))
    })
}

/// Finds the file for a RowStore distribution: the dataset's only table, or the one that is named
/// after the distribution or its `dcterms:source`.
fn file_for_distribution(
    index: &Index,
    id: &str,
    entry: &Entry,
    files: &[DataFile],
) -> Result<String, ResolveError> {
    if let [only] = files {
        return Ok(only.name.clone());
    }

    let description = index.described(&DatasetName::Id(entry.id))?.description;
    let distributions = || entry.resource.distribution.iter();
    let with_id: Vec<_> =
        distributions().filter(|distribution| has_rowstore_id(distribution, id)).collect();
    let sources = with_id.iter().flat_map(|distribution| {
        distributions().filter(|candidate| is_source_of(candidate, distribution, &description))
    });
    let known_names: Vec<String> =
        with_id.iter().copied().chain(sources).flat_map(normalised_names).collect();

    let matching: Vec<_> =
        files.iter().filter(|file| known_names.contains(&normalised_name(&file.name))).collect();
    if let [only] = matching.as_slice() {
        return Ok(only.name.clone());
    }
    Err(ResolveError::SeveralTables(files.iter().map(|file| file.name.clone()).collect()))
}

/// Returns whether a distribution names another one as its `dcterms:source`.
fn is_source_of(
    candidate: &Distribution,
    derived: &Distribution,
    description: &Description,
) -> bool {
    let (Some(candidate_iri), Some(derived_iri)) = (&candidate.iri, &derived.iri) else {
        return false;
    };
    let sources = description.objects(&Node::Iri(derived_iri.clone()), term::DCTERMS_SOURCE);
    sources.iter().any(|source| matches!(source, Object::Iri(iri) if iri == candidate_iri))
}

/// Returns a distribution's normalised names: its titles and the file names in its download URLs.
fn normalised_names(distribution: &Distribution) -> Vec<String> {
    let titles = distribution.title.iter().map(|Text { text, .. }| normalised_name(text));
    let files = distribution.download_url.iter().filter_map(|address| address.rsplit('/').next());
    titles.chain(files.map(normalised_name)).filter(|name| !name.is_empty()).collect()
}

/// Normalises a name: removes its extension, spaces and punctuation, and converts it to lower case.
fn normalised_name(name: &str) -> String {
    let is_end = |end: &str| end.len() <= 5 && end.chars().all(char::is_alphanumeric);
    let name = name.rsplit_once('.').filter(|(_, end)| is_end(end)).map_or(name, |(name, _)| name);
    name.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_distribution_is_matched_by_the_whole_id_in_its_rowstore_url() {
        let distribution_at = |url: &str| Distribution {
            access_url: vec![url.to_owned()],
            ..Distribution::default()
        };
        let id = "0f1d2c3b-0000-4000-8000-000000000001";
        let rowstore_url = format!("https://a.example/rowstore/dataset/{id}");
        let other_url = format!("https://a.example/dataset/{id}");

        for suffix in ["", "/json", "/json?_limit=5", "?a=b"] {
            assert!(has_rowstore_id(&distribution_at(&format!("{rowstore_url}{suffix}")), id));
        }
        assert!(!has_rowstore_id(&distribution_at(&other_url), id));
        assert!(!has_rowstore_id(&distribution_at(&rowstore_url), "0f1d2c3b"));
    }

    #[test]
    fn names_match_regardless_of_extension_and_punctuation() {
        assert_eq!(normalised_name("Badplatser 2024.csv"), normalised_name("badplatser_2024"));
        assert_ne!(normalised_name("Badplatser 1.2 norr"), normalised_name("Badplatser 1"));
    }
}
