//! Resolution of a RowStore id to the shared file with the same data.
//!
//! An agency describes a RowStore table as a distribution with a URL such as
//! `https://data.example/rowstore/dataset/0f1d…`. The words in URLs are in the search index, so no
//! separate list of ids is needed.
//!
//! Invariant: an id resolves to exactly one file, or the request is rejected with the candidates.
//! This agency's own datasets take precedence over those of other agencies.

use dela_protocol::dcat::{Distribution, Text, term};
use dela_protocol::description::{Node, Object};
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

/// Resolves an id to a dataset and a file name. If `named` is given, it is used as the file name.
pub fn resolve(
    index: &Index,
    id: &str,
    named: Option<String>,
) -> Result<(EntityId, Option<String>), ResolveError> {
    let own = id.parse::<DatasetName>().and_then(|name| index.record(&name));
    match own {
        Ok(record) => return Ok((record.entity(), named)),
        Err(IndexError::NotFound(_) | IndexError::BadName(_)) => {}
        Err(error) => return Err(error.into()),
    }

    // This agency's own datasets take precedence over those of others with the same RowStore id.
    let mut found = claims(index, id, Condition::Is(Term::Agency, index.own().to_string()))?;
    if found.is_empty() {
        found = claims(index, id, Condition::Everything)?;
    }
    match found.as_slice() {
        [(entry, _)] if named.is_some() => Ok((entry.id, named)),
        [(entry, files)] => Ok((entry.id, Some(file(index, id, entry, files)?))),
        [] => Err(ResolveError::NotFound),
        several => {
            let ids = several.iter().map(|(entry, _)| entry.id).collect();
            Err(ResolveError::SeveralDatasets(ids))
        }
    }
}

/// Returns the datasets that match `among`, have a distribution with this id, and share a table.
fn claims(
    index: &Index,
    id: &str,
    among: Condition,
) -> Result<Vec<(Entry, Vec<DataFile>)>, ResolveError> {
    let mut found = Vec::new();
    if id.len() > ID_BYTES_MAX {
        return Ok(found);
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
        let is_there = entry.resource.distribution.iter().any(|form| is_at(form, id));
        if is_there && !files.is_empty() {
            found.push((entry, files));
        }
    }
    Ok(found)
}

/// Returns whether a distribution has a RowStore URL with this id.
fn is_at(form: &Distribution, id: &str) -> bool {
    form.access_url.iter().chain(&form.download_url).any(|address| {
        let after = address.split_once("/rowstore/dataset/").map(|(_, after)| after);
        let named = after.and_then(|after| after.split(['/', '?', '#']).next());
        named.is_some_and(|named| named.eq_ignore_ascii_case(id))
    })
}

/// Finds the file for a RowStore distribution: the dataset's only table, or the one that is named
/// after the distribution or its `dcterms:source`.
fn file(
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
    let sources_of = |distribution: &Distribution| {
        let subject = distribution.iri.clone().map(Node::Iri);
        let sources = subject.map(|subject| description.objects(&subject, term::DCTERMS_SOURCE));
        let is_source = |candidate: &&Distribution| {
            sources.unwrap_or_default().iter().any(
                |source| matches!(source, Object::Iri(iri) if Some(iri) == candidate.iri.as_ref()),
            )
        };
        distributions().filter(is_source).collect::<Vec<_>>()
    };

    let here: Vec<_> = distributions().filter(|distribution| is_at(distribution, id)).collect();
    let sources: Vec<_> = here.iter().flat_map(|distribution| sources_of(distribution)).collect();
    let names: Vec<String> = here.into_iter().chain(sources).flat_map(names).collect();
    let called = files.iter().filter(|file| names.contains(&bare(&file.name)));
    if let [candidate] = called.collect::<Vec<_>>().as_slice() {
        return Ok(candidate.name.clone());
    }
    Err(ResolveError::SeveralTables(files.iter().map(|file| file.name.clone()).collect()))
}

/// Returns a distribution's normalised names: its titles and the file names in its download URLs.
fn names(form: &Distribution) -> Vec<String> {
    let titles = form.title.iter().map(|Text { text, .. }| bare(text));
    let files = form.download_url.iter().filter_map(|address| address.rsplit('/').next());
    titles.chain(files.map(bare)).filter(|name| !name.is_empty()).collect()
}

/// Normalises a name: removes its extension, spaces and punctuation, and converts it to lower case.
fn bare(name: &str) -> String {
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
            assert!(is_at(&distribution_at(&format!("{rowstore_url}{suffix}")), id));
        }
        assert!(!is_at(&distribution_at(&other_url), id));
        assert!(!is_at(&distribution_at(&rowstore_url), "0f1d2c3b"));
    }

    #[test]
    fn names_match_regardless_of_extension_and_punctuation() {
        assert_eq!(bare("Badplatser 2024.csv"), bare("badplatser_2024"));
        assert_ne!(bare("Badplatser 1.2 norr"), bare("Badplatser 1"));
    }
}
