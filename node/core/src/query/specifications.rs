//! Finds specifications, and the datasets that have joined them by `dcterms:conformsTo` or by their
//! lister's attachment.
//!
//! Invariant: nothing that is withdrawn, hidden, blocked or expelled is returned. IRIs are compared
//! by [`iri_key`].

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

use dela_catalogue::organisation::Organisation;

use dela_protocol::api::SpecificationSummary;
use dela_protocol::dcat::{Text, term};
use dela_protocol::description::{Description, Node, Object};
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::{RecordKind, Withdrawal};
use dela_protocol::specification::SpecificationBody;
use dela_protocol::time::Timestamp;
use dela_tables::specification::multi_file::Layout;
use dela_tables::specification::{Definition, iri_key};

use super::agencies::description;
use super::file_groups::MultiFileTable;
use super::{DatasetName, Index, IndexError, printable};

mod candidate;
mod directory;
mod doubles;
mod participants;
pub(super) mod population;
pub(crate) mod succession;

pub(crate) use doubles::SuspectedDouble;

pub(super) use candidate::Candidates;
pub(super) use directory::Directory;

/// How many matches of an ambiguous name the error lists.
const AMBIGUOUS_SHOWN_MAX: usize = 5;

/// The most words of a query that are compared with each specification.
const WORDS_MAX: usize = 20;

/// Shorter words are mostly prepositions and articles, and match only as whole words.
const STEM_CHARS_MIN: usize = 4;

/// A specification, as its author last signed it.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Specification {
    /// Its id, which is unique for each author and main IRI.
    pub id: EntityId,
    /// Its author.
    pub agency: AgencyId,
    /// Its author's name.
    pub agency_name: String,
    /// Its title.
    pub title: String,
    /// Its description.
    pub description: Option<String>,
    /// The author's label for this version.
    pub version: Option<String>,
    /// The IRIs by which datasets join it: the main one first, and its entity IRI last.
    pub iris: Vec<String>,
    /// When this version was signed.
    pub issued_at: Timestamp,
    /// Its columns.
    pub definition: Arc<Definition>,
    /// The BLAKE3 hash of the signed definition.
    pub digest: [u8; 32],
    /// The [`iri_key`] of each IRI.
    pub(super) keys: Vec<String>,
}

impl Specification {
    /// Returns what a multi-file table has in place of a specification: its own columns. Nobody can
    /// join it, and it is never listed.
    pub(crate) fn of_files(table: &MultiFileTable, agency_name: &str, layout: &Layout) -> Self {
        let mut digest = blake3::Hasher::new();
        digest.update(table.edition.as_bytes()).update(&layout.encode());
        // The periods of snapshots are cells of the table. Other periods do not change its version.
        for file in &table.files {
            if let Some((label, _)) = table.snapshot_of(file) {
                digest.update(blake3::hash(file.as_bytes()).as_bytes()).update(label.as_bytes());
            }
        }
        Self {
            id: table.named.dataset,
            agency: table.named.agency,
            agency_name: agency_name.to_owned(),
            title: table.name.clone(),
            description: None,
            version: None,
            iris: Vec::new(),
            issued_at: table.issued_at,
            definition: Arc::new(layout.definition.clone()),
            digest: digest.finalize().into(),
            keys: Vec::new(),
        }
    }

    /// Returns the main IRI, which is the one that a dataset should name.
    pub fn iri(&self) -> &str {
        self.iris.first().map_or("", String::as_str)
    }

    /// Returns the IRI of its record.
    pub fn entity_iri(&self) -> &str {
        self.iris.last().map_or("", String::as_str)
    }

    /// Returns whether a dataset that names `iri` joins it.
    pub fn claims(&self, iri: &str) -> bool {
        self.keys.contains(&iri_key(iri))
    }

    fn is_among(&self, keys: &BTreeSet<String>) -> bool {
        self.keys.iter().any(|key| keys.contains(key))
    }

    /// Returns how many of the words are in the title, if it is relevant to them.
    fn relevance(&self, words: &[String]) -> Option<usize> {
        let title = words_of(&self.title);
        let title_matches = words.iter().filter(|word| has_word(&title, word));
        let title_matches =
            title_matches.filter(|word| word.chars().count() >= STEM_CHARS_MIN).count();
        if title_matches > 0 {
            return Some(title_matches);
        }
        let columns = self.definition.columns.iter();
        let columns = columns.flat_map(|term| term.title.iter().chain([&term.name]));
        let texts = self.description.iter().chain(columns).chain([&self.title, &self.agency_name]);
        let all_words: Vec<String> = texts.flat_map(|text| words_of(text)).collect();

        // Without a match in the title, it is relevant only if it has every word somewhere.
        let has_every_word = words.iter().all(|word| has_word(&all_words, word));
        has_every_word.then_some(0)
    }
}

/// A dataset and the agency that signed it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct DatasetKey {
    /// The agency.
    pub agency: AgencyId,
    /// The dataset.
    pub dataset: EntityId,
}

/// A dataset that has joined a specification.
#[derive(Debug, Clone, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub struct Participant {
    /// The dataset.
    pub named: DatasetKey,
    /// The name of the agency that signed it.
    pub agency_name: String,
    /// The name of its publisher, or else that of the agency.
    pub publisher: String,
    /// The IRI of its publisher.
    pub publisher_iri: Option<String>,
    /// The identity of its publisher.
    pub organisation: Organisation,
    /// Whether its publisher is the agency that signed it.
    pub is_agency: bool,
    /// Whether that agency only lists it.
    pub is_listed: bool,
    /// Whether the lister, and not the publisher, has attached it to the specification.
    pub is_attached: bool,
    /// Another participant with the same IRI, if one is listed and nobody has said which counts.
    pub(crate) rival: Option<EntityId>,
    /// Whether a later listing of the same dataset, which is left out, has other files.
    pub(crate) has_other_copy: bool,
    /// The agency that has handed it over.
    pub(crate) former: Option<AgencyId>,
    /// Its titles.
    pub title: Vec<Text>,
    /// The keys of its licences, such as `CC0-1.0`.
    pub licences: Vec<String>,
    /// The units of money that its titles and descriptions mention.
    pub(crate) units: BTreeSet<&'static str>,
    /// The names that its linked files have if they are shared.
    pub(crate) links: Arc<[String]>,
    /// The name of the file of each API that is made from a download, and that of the download.
    pub(crate) derived: Arc<[(String, String)]>,
}

/// The reason that a name does not identify a specification.
#[derive(Debug, thiserror::Error)]
pub enum SpecificationError {
    /// No specification has that name.
    #[error("there is no specification {0}")]
    Unknown(String),
    /// Several specifications have that name.
    #[error("{name} matches several specifications: {}", candidates.join(", "))]
    Ambiguous {
        /// The name.
        name: String,
        /// The first few, each as its id and its author's name.
        candidates: Vec<String>,
    },
    /// It is withdrawn or hidden, or the store failed.
    #[error(transparent)]
    Index(#[from] IndexError),
}

impl Index {
    /// Returns all specifications, ordered by title.
    pub fn specifications(&self) -> Result<Vec<Arc<Specification>>, IndexError> {
        self.without_doubles(self.caches.directory.list(self)?)
    }

    /// Returns the specification with this id, id prefix or IRI, or the one that has taken its place.
    pub fn specification(&self, name: &str) -> Result<Arc<Specification>, SpecificationError> {
        let printable_name = printable(name, 200);
        let Ok(parsed) = name.trim().parse::<DatasetName>() else {
            return Err(SpecificationError::Unknown(printable_name));
        };

        let mut matching = self.specifications()?;
        match &parsed {
            DatasetName::Id(id) => matching.retain(|candidate| candidate.id == *id),
            DatasetName::Prefix(digits) => {
                matching.retain(|candidate| candidate.id.to_string().starts_with(digits));
            }
            // Another agency's claim to an entity IRI must not make it ambiguous.
            DatasetName::Iri(iri) if SpecificationBody::is_iri(iri) => {
                matching.retain(|candidate| candidate.entity_iri() == iri);
            }
            DatasetName::Iri(iri) => matching.retain(|candidate| candidate.claims(iri)),
        }

        match matching.as_slice() {
            [only] => Ok(Arc::clone(only)),
            [] => {
                if let Some(successor) = self.successor_of_specification(&parsed)? {
                    return Ok(successor);
                }
                self.explain_absence(&parsed)?;
                Err(SpecificationError::Unknown(printable_name))
            }
            several => {
                let first = several.iter().take(AMBIGUOUS_SHOWN_MAX);
                let candidates =
                    first.map(|candidate| format!("{} ({})", candidate.id, candidate.agency_name));
                Err(SpecificationError::Ambiguous {
                    name: printable_name,
                    candidates: candidates.collect(),
                })
            }
        }
    }

    fn successor_of_specification(
        &self,
        name: &DatasetName,
    ) -> Result<Option<Arc<Specification>>, IndexError> {
        let is_named = |id: &EntityId, author: &AgencyId| match name {
            DatasetName::Id(wanted) => id == wanted,
            DatasetName::Prefix(digits) => id.to_string().starts_with(digits),
            DatasetName::Iri(iri) => *id == EntityId::of(author, iri),
        };
        let mut successions = self.specification_successors()?.into_iter();
        let named = successions.find(|(id, succession)| is_named(id, &succession.former_author));
        Ok(named.map(|(_, succession)| succession.successor))
    }

    /// Fails if a specification is absent because it is withdrawn, hidden or not yet recovered.
    fn explain_absence(&self, name: &DatasetName) -> Result<(), IndexError> {
        let records = self.records_named(name)?;
        for record in records.iter().filter(|record| record.kind() == RecordKind::Withdrawal) {
            if let Ok(Withdrawal { iri, reason }) = Withdrawal::decode(record.body())
                && SpecificationBody::is_iri(&iri)
            {
                return Err(IndexError::Withdrawn { iri, at: record.issued_at(), reason });
            }
        }
        self.ensure_visible(name)?;
        self.ensure_recovered()
    }

    /// Returns the specifications that a dataset has joined.
    pub fn specifications_of(
        &self,
        agency: &AgencyId,
        dataset: &EntityId,
    ) -> Result<Vec<Arc<Specification>>, IndexError> {
        let Some(description) = self.visible_dataset(agency, dataset)? else {
            return Ok(Vec::new());
        };
        self.specifications_claiming(&self.followed_iris(agency, &description)?)
    }

    /// Returns the specifications that claim any of these IRIs.
    pub fn specifications_claiming(
        &self,
        iris: &[String],
    ) -> Result<Vec<Arc<Specification>>, IndexError> {
        if iris.is_empty() {
            return Ok(Vec::new());
        }
        let keys: BTreeSet<String> = iris.iter().map(|iri| iri_key(iri)).collect();
        let mut claiming = self.specifications()?;
        claiming.retain(|specification| specification.is_among(&keys));
        Ok(claiming)
    }

    /// Returns the names and licences of a dataset, if this node shows it.
    pub(crate) fn participant(&self, named: DatasetKey) -> Result<Option<Participant>, IndexError> {
        Ok(self.candidate(named)?.map(|candidate| candidate.participant.clone()))
    }

    /// Returns the specifications that have one of the words in their title, or all of them in
    /// their description and columns. The best match is first. An IRI finds those that claim it.
    pub fn find_specifications(&self, words: &str) -> Result<Vec<Arc<Specification>>, IndexError> {
        let claiming = self.specifications_claiming(&[words.trim().to_owned()])?;
        let mut words = words_of(words);
        words.truncate(WORDS_MAX);
        if words.is_empty() || !claiming.is_empty() {
            return Ok(claiming);
        }
        let candidates = self.specifications()?.into_iter();
        let mut ranked: Vec<_> = candidates
            .filter_map(|specification| Some((specification.relevance(&words)?, specification)))
            .collect();
        ranked.sort_by_key(|(relevance, _)| Reverse(*relevance));
        Ok(ranked.into_iter().map(|(_, specification)| specification).collect())
    }

    /// Returns a specification as the API lists it.
    pub fn specification_summary(
        &self,
        specification: &Specification,
    ) -> Result<SpecificationSummary, IndexError> {
        let Specification { id, agency, issued_at, .. } = *specification;
        let mut summary = SpecificationSummary::new(id, agency, issued_at);
        specification.iri().clone_into(&mut summary.iri);
        summary.iris.clone_from(&specification.iris);
        summary.title.clone_from(&specification.title);
        summary.description.clone_from(&specification.description);
        summary.version.clone_from(&specification.version);
        summary.agency_name.clone_from(&specification.agency_name);
        if self.demand_ready().is_ok() {
            summary.datasets = Some(self.conforming(&specification.keys)?.len() as u64);
        }
        Ok(summary)
    }

    /// Returns the description of a dataset that this node shows.
    pub(crate) fn visible_dataset(
        &self,
        agency: &AgencyId,
        dataset: &EntityId,
    ) -> Result<Option<Description>, IndexError> {
        if self.hidden().hides(dataset) || self.shown_catalogue(agency).is_none() {
            return Ok(None);
        }
        match self.reader().newest_of(agency, dataset)? {
            Some(record) if record.kind() == RecordKind::Dataset => description(&record),
            _ => Ok(None),
        }
    }
}

/// Returns the values of `dcterms:conformsTo` on a dataset and its distributions.
pub fn conforms_to(description: &Description) -> Vec<String> {
    let dataset = Node::Iri(description.iri().to_owned());
    let distributions = description.objects(&dataset, term::DCAT_DISTRIBUTION).iter();
    let subjects = distributions.filter_map(Object::as_node).chain([dataset.clone()]);
    let values = subjects.flat_map(|node| description.objects(&node, term::DCTERMS_CONFORMS_TO));
    values.filter_map(Object::text).map(str::to_owned).collect()
}

fn words_of(text: &str) -> Vec<String> {
    let words = text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty());
    words.map(str::to_lowercase).collect()
}

/// Returns whether a word of a query is among `words`, also inflected or as part of a compound.
fn has_word(words: &[String], wanted: &str) -> bool {
    let is_stem = |word: &str| word.chars().count() >= STEM_CHARS_MIN;
    words.iter().any(|word| {
        word == wanted
            || (is_stem(wanted) && word.contains(wanted))
            || (is_stem(word) && wanted.starts_with(word.as_str()))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_word_matches_its_inflections_and_compounds() {
        let title = words_of("Badplatser, version 1.0");
        for word in ["badplats", "badplatserna", "platser", "1"] {
            assert!(has_word(&title, word), "{word}");
        }
        for word in ["er", "grillplatser", "10"] {
            assert!(!has_word(&title, word), "{word}");
        }
    }
}
