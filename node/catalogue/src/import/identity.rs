//! Generates stable IRIs for entities that have none.
//!
//! A dataset that is a blank node has no identity from one import to the next. It gets the IRI
//! `urn:dela:<agency>:<hash>`, where the hash is the first 128 bits of BLAKE3, in hexadecimal. The
//! input to the hash is the first of these keys that no other unnamed entity in the file shares:
//!
//! 1. its `dcterms:identifier`s,
//! 2. its `dcat:landingPage`s and `dcat:endpointURL`s,
//! 3. the `dcat:accessURL`s and `dcat:downloadURL`s of its distributions,
//! 4. its titles,
//! 5. the fact that it is the only catalogue without an IRI,
//! 6. the first of 1 to 4 that it has, if all entities that share the key are identical;
//!    these are numbered,
//! 7. all statements about it or referring to it, so that any change gives a new IRI;
//!    identical entities are numbered.
//!
//! The IRI is therefore stable for as long as the publisher keeps that one property unchanged.

use std::collections::{BTreeSet, HashMap};

use dela_protocol::dcat::term;
use dela_protocol::description::Object;
use dela_protocol::id::AgencyId;
use dela_protocol::limits::TRIPLES_MAX;
use dela_protocol::record::RecordKind;

use super::split::Entities;
use super::{ImportError, canonical};
use crate::rdf::{Graph, Noticed, PrivateEntry, Remark, TermId};

/// A kind of key: its name, and the properties whose values make it up.
struct Key {
    name: &'static str,
    of_distributions: bool,
    properties: &'static [&'static str],
}

/// The keys, in order of preference.
const KEYS: [Key; 4] = [
    Key { name: "identifier", of_distributions: false, properties: &[term::DCTERMS_IDENTIFIER] },
    Key {
        name: "landing page",
        of_distributions: false,
        properties: &[term::DCAT_LANDING_PAGE, term::DCAT_ENDPOINT_URL],
    },
    Key {
        name: "addresses",
        of_distributions: true,
        properties: &[term::DCAT_ACCESS_URL, term::DCAT_DOWNLOAD_URL],
    },
    Key { name: "title", of_distributions: false, properties: &[term::DCTERMS_TITLE] },
];

/// Assigns an IRI to every entity that lacks one, throughout the graph, and returns a warning for
/// each. If the format uses identifiers instead of IRIs, entities named by identifier get none.
pub(super) fn name(
    graph: &mut Graph,
    entities: &Entities,
    agency: &AgencyId,
    uses_identifiers: bool,
) -> Result<Vec<Remark>, ImportError> {
    let unnamed: Vec<TermId> =
        entities.iter().map(|(term, _)| term).filter(|term| graph.is_blank(*term)).collect();
    if unnamed.is_empty() {
        return Ok(Vec::new());
    }
    let subjects = Subjects::new(graph, &unnamed);
    let keys: Vec<Values> = KEYS.iter().map(|key| subjects.values(key, &unnamed)).collect();
    let mut catalogues =
        unnamed.iter().filter(|term| entities.kind(**term) == Some(RecordKind::Catalogue));
    let only_catalogue = match (catalogues.next(), catalogues.next()) {
        (Some(only), None) => Some(*only),
        _ => None,
    };

    // Returns the name and the value of the best key that no other entity shares.
    let unique_key = |entity: TermId| {
        for (key, values) in KEYS.iter().zip(&keys) {
            if let Some(value) = values.unique(entity) {
                return Some((key.name, value.to_owned()));
            }
        }
        (only_catalogue == Some(entity)).then(|| ("catalogue", String::new()))
    };

    // Entities without a unique key are told apart by their content.
    let mut contents = HashMap::new();
    for entity in unnamed.iter().filter(|entity| unique_key(**entity).is_none()) {
        contents.insert(*entity, subjects.content(*entity, entities)?);
    }

    let mut iris = HashMap::new();
    let mut duplicate_counts: HashMap<(&str, &str), u32> = HashMap::new();
    let mut remarks = Vec::new();
    for entity in &unnamed {
        let (from, value) = unique_key(*entity).unwrap_or_else(|| {
            // Identical entities are numbered.
            let shared = KEYS.iter().zip(&keys).find_map(|(key, values)| {
                Some((key.name, values.shared_by_identical(*entity, &contents)?))
            });
            let content = contents.get(entity).map_or("", String::as_str);
            let (from, value) = shared.unwrap_or(("content", content));
            let number = duplicate_counts.entry((from, value)).or_default();
            *number += 1;
            (from, format!("{number}\n{value}"))
        });
        let iri = derive_iri(agency, from, &value);

        let is_named_as_usual = uses_identifiers && from == KEYS[0].name;
        if !is_named_as_usual {
            let title = subjects.title(*entity).map(str::to_owned);
            remarks.push(Remark::new(Noticed::Unnamed { from, title }, &iri));
        }
        iris.insert(*entity, iri);
    }
    graph.name_blank_nodes(&iris);
    Ok(remarks)
}

/// Returns the IRI that an entry had while it was public.
pub(super) fn of_private(entry: &PrivateEntry, agency: &AgencyId) -> String {
    match entry {
        PrivateEntry::Iri(iri) => iri.clone(),
        PrivateEntry::Identifier(identifier) => derive_iri(agency, KEYS[0].name, identifier),
    }
}

fn derive_iri(agency: &AgencyId, from: &str, value: &str) -> String {
    let hash = blake3::hash(format!("dela:identity\0{from}\0{value}").as_bytes());
    let hash = hash.to_hex();
    format!("urn:dela:{agency}:{}", hash.get(..32).unwrap_or_default())
}

/// The values of one key for all unnamed entities.
#[derive(Default)]
struct Values {
    by_entity: HashMap<TermId, String>,
    entities_by_value: HashMap<String, Vec<TermId>>,
}

impl Values {
    /// Returns an entity's value if no other entity has it.
    fn unique(&self, entity: TermId) -> Option<&str> {
        let value = self.by_entity.get(&entity)?;
        (self.entities_by_value.get(value)?.len() == 1).then_some(value)
    }

    /// Returns an entity's value if all entities that share it are identical.
    fn shared_by_identical(
        &self,
        entity: TermId,
        contents: &HashMap<TermId, String>,
    ) -> Option<&str> {
        let value = self.by_entity.get(&entity)?;
        let content = contents.get(&entity)?;
        let same = |other: &TermId| contents.get(other) == Some(content);
        self.entities_by_value.get(value)?.iter().all(same).then_some(value)
    }
}

/// The triples of a graph, by subject.
struct Subjects<'a> {
    graph: &'a Graph,
    ids: HashMap<&'static str, TermId>,
    /// The triples that refer to an unnamed entity, by the entity.
    references: HashMap<TermId, Vec<[TermId; 3]>>,
}

impl<'a> Subjects<'a> {
    fn new(graph: &'a Graph, unnamed: &[TermId]) -> Self {
        let mut wanted = vec![term::DCAT_DISTRIBUTION];
        wanted.extend(KEYS.iter().flat_map(|key| key.properties));
        let mut references: HashMap<TermId, Vec<[TermId; 3]>> =
            unnamed.iter().map(|entity| (*entity, Vec::new())).collect();
        for triple @ [_, _, object] in graph.ids() {
            if let Some(referring) = references.get_mut(object) {
                referring.push(*triple);
            }
        }
        Self { graph, ids: graph.find(&wanted), references }
    }

    fn objects(&self, subject: TermId, property: &str) -> impl Iterator<Item = TermId> {
        let property = self.ids.get(property).copied();
        self.graph
            .triples_of(subject)
            .iter()
            .filter(move |[_, predicate, _]| Some(*predicate) == property)
            .map(|[_, _, object]| *object)
    }

    /// Returns the values of a key.
    fn values(&self, key: &Key, entities: &[TermId]) -> Values {
        let mut key_values = Values::default();
        for entity in entities {
            let subjects: Vec<TermId> = if key.of_distributions {
                self.objects(*entity, term::DCAT_DISTRIBUTION).collect()
            } else {
                vec![*entity]
            };
            let values: BTreeSet<String> = subjects
                .into_iter()
                .flat_map(|subject| {
                    key.properties.iter().flat_map(move |name| self.objects(subject, name))
                })
                .filter_map(|object| match self.graph.term(object) {
                    Object::Blank(_) => None,
                    Object::Iri(iri) => Some(iri.clone()),
                    Object::Literal(literal) => Some(literal.text.trim().to_owned()),
                })
                .filter(|value| !value.is_empty())
                .collect();
            if !values.is_empty() {
                let value = values.into_iter().collect::<Vec<_>>().join("\n");
                key_values.entities_by_value.entry(value.clone()).or_default().push(*entity);
                key_values.by_entity.insert(*entity, value);
            }
        }
        key_values
    }

    fn title(&self, entity: TermId) -> Option<&'a str> {
        self.objects(entity, term::DCTERMS_TITLE)
            .filter_map(|title| self.graph.term(title).text())
            .min()
    }

    /// Returns all statements about an entity or referring to it, in canonical form.
    fn content(&self, entity: TermId, entities: &Entities) -> Result<String, ImportError> {
        let mut seen = BTreeSet::from([entity]);
        let mut pending = vec![entity];
        let mut triples = self.references.get(&entity).cloned().unwrap_or_default();
        while let Some(subject) = pending.pop() {
            for triple @ [_, _, object] in self.graph.triples_of(subject) {
                triples.push(*triple);
                if entities.kind(*object).is_none() && seen.insert(*object) {
                    pending.push(*object);
                }
            }
            if triples.len() > TRIPLES_MAX {
                break;
            }
        }
        triples.sort_unstable();
        triples.dedup();
        canonical::text(self.graph, entity, &triples).map_err(|canonical::Entangled| {
            let title = self.title(entity).unwrap_or("an entity without an IRI or a title");
            ImportError::Entangled { iri: title.to_owned() }
        })
    }
}
