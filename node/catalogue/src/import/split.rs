//! Splits a graph into the parts that become records.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use dela_protocol::api::NotCarried;
use dela_protocol::dcat::term;
use dela_protocol::description::DescriptionError;
use dela_protocol::limits::TRIPLES_MAX;
use dela_protocol::record::RecordKind;

use super::{ImportError, count};
use crate::rdf::{self, Graph, TermId};

/// The classes that become records, in order of precedence for a subject that has several. A series
/// and a catalogue are subclasses of dataset, but a subject that is explicitly typed as both
/// catalogue and dataset is meant as a dataset.
const CLASSES: [(&str, RecordKind); 4] = [
    (term::DCAT_DATASET_SERIES, RecordKind::DatasetSeries),
    (term::DCAT_CLASS_DATASET, RecordKind::Dataset),
    (term::DCAT_DATA_SERVICE, RecordKind::DataService),
    (term::DCAT_CLASS_CATALOG, RecordKind::Catalogue),
];

/// The properties by which a catalogue lists its members.
pub(crate) const MEMBERSHIP: [&str; 6] = [
    term::DCAT_DATASET,
    term::DCAT_SERVICE,
    term::DCAT_CATALOG,
    term::DCAT_RECORD,
    term::DCTERMS_HAS_PART,
    term::DCAT_HAS_PART,
];

const FOAF_PRIMARY_TOPIC: &str = "http://xmlns.com/foaf/0.1/primaryTopic";

/// The properties that link a concept and its vocabulary. They are not followed, because a
/// vocabulary is not part of a dataset and can be found by its IRI. A blank vocabulary exists
/// nowhere else, so it is included.
const TO_VOCABULARY: [&str; 3] = [
    "http://www.w3.org/2004/02/skos/core#inScheme",
    "http://www.w3.org/2004/02/skos/core#topConceptOf",
    "http://www.w3.org/2004/02/skos/core#hasTopConcept",
];

/// The maximum number of omitted subjects that a report lists.
const SUBJECTS_NAMED_MAX: usize = 100;

/// The maximum ratio of triples in all records to triples in the file. Copying a shared publisher
/// and contact into each dataset adds about a third.
const SHARED_FACTOR_MAX: usize = 4;

/// The number of triples that is allowed regardless of that ratio.
const SHARED_TRIPLES_FREE: usize = 1_000_000;

/// The subjects that become records.
#[derive(Debug)]
pub(super) struct Entities(BTreeMap<TermId, RecordKind>);

impl Entities {
    pub(super) fn find(graph: &Graph) -> Self {
        let mut wanted = vec![term::RDF_TYPE];
        wanted.extend(CLASSES.iter().map(|(class, _)| *class));
        let ids = graph.find(&wanted);
        let classes: Vec<(TermId, usize)> = CLASSES
            .iter()
            .enumerate()
            .filter_map(|(rank, (class, _))| Some((*ids.get(class)?, rank)))
            .collect();

        // A subject with several classes gets the one that comes first in `CLASSES`.
        let mut ranks: BTreeMap<TermId, usize> = BTreeMap::new();
        if let Some(rdf_type) = ids.get(term::RDF_TYPE) {
            for [subject, predicate, object] in graph.ids() {
                if predicate == rdf_type
                    && let Some((_, rank)) = classes.iter().find(|(class, _)| class == object)
                {
                    let best = ranks.entry(*subject).or_insert(*rank);
                    *best = (*best).min(*rank);
                }
            }
        }

        let kind = |rank: usize| CLASSES.get(rank).map_or(RecordKind::Dataset, |(_, kind)| *kind);
        Self(ranks.into_iter().map(|(subject, rank)| (subject, kind(rank))).collect())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the number of entities other than catalogues.
    pub(super) fn members(&self) -> u64 {
        count(self.0.values().filter(|kind| **kind != RecordKind::Catalogue).count())
    }

    pub(super) fn kind(&self, term: TermId) -> Option<RecordKind> {
        self.0.get(&term).copied()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (TermId, RecordKind)> {
        self.0.iter().map(|(term, kind)| (*term, *kind))
    }
}

/// The triples that become one record.
#[derive(Debug)]
pub(super) struct EntityTriples {
    pub(super) entity: TermId,
    pub(super) kind: RecordKind,
    pub(super) triples: Vec<[TermId; 3]>,
}

/// A graph that has been split into records.
#[derive(Debug)]
pub(super) struct SplitGraph {
    pub(super) entries: Vec<EntityTriples>,
    /// The triples that are not reachable from any entry.
    pub(super) rest: Vec<[TermId; 3]>,
    /// The errors about the entities that have too many triples.
    pub(super) too_large: Vec<ImportError>,
}

/// Splits a graph whose entities all have IRIs.
pub(super) fn split(graph: &Graph, entities: &Entities) -> Result<SplitGraph, ImportError> {
    let mut walk = Walk::new(graph, entities);
    let mut entries = Vec::new();
    let mut too_large = Vec::new();
    let mut total_triples = 0_usize;
    let total_max = graph.len().saturating_mul(SHARED_FACTOR_MAX).max(SHARED_TRIPLES_FREE);

    for (entity, kind) in entities.iter() {
        let collected = walk.collect_triples(entity);
        total_triples =
            total_triples.saturating_add(collected.as_ref().map_or(TRIPLES_MAX, Vec::len));
        // Shared resources are copied into each entry, so the total can far exceed the file.
        if total_triples > total_max {
            let shared = ImportError::Shared { triples: total_triples };
            return Err(too_large.into_iter().next().unwrap_or(shared));
        }
        match collected {
            Ok(triples) => entries.push(EntityTriples { entity, kind, triples }),
            Err(error) => too_large.push(error),
        }
    }

    let rest = walk.unreached_triples();
    Ok(SplitGraph { entries, rest, too_large })
}

/// Walks over a graph, entity by entity.
struct Walk<'a> {
    graph: &'a Graph,
    entities: &'a Entities,
    /// The index of each term's first triple as a subject, followed by the number of triples.
    starts: Vec<usize>,
    /// For each subject, the last entity that included it.
    included_by: Vec<Option<TermId>>,
    /// Triples in which a catalogue lists a member, by the member.
    membership: HashMap<TermId, Vec<[TermId; 3]>>,
    /// The same, as a set: they are left out of the catalogue.
    listed: BTreeSet<[TermId; 3]>,
    /// The catalogue records, by their primary topic.
    records: HashMap<TermId, Vec<TermId>>,
    is_record: BTreeSet<TermId>,
    to_vocabulary: Vec<TermId>,
}

impl<'a> Walk<'a> {
    fn new(graph: &'a Graph, entities: &'a Entities) -> Self {
        // The triples are sorted by subject, so each term's triples are one range.
        let mut starts = Vec::with_capacity(graph.term_count() + 1);
        let mut triple_index = 0;
        for term in 0..=graph.term_count() {
            while graph
                .ids()
                .get(triple_index)
                .is_some_and(|[subject, ..]| (*subject as usize) < term)
            {
                triple_index += 1;
            }
            starts.push(triple_index);
        }

        let mut walk = Self {
            graph,
            entities,
            starts,
            included_by: vec![None; graph.term_count()],
            membership: HashMap::new(),
            listed: BTreeSet::new(),
            records: HashMap::new(),
            is_record: BTreeSet::new(),
            to_vocabulary: graph.find(&TO_VOCABULARY).into_values().collect(),
        };
        walk.find_records();
        walk.find_membership();
        walk
    }

    /// Finds the catalogue records whose primary topic is an entity.
    fn find_records(&mut self) {
        let ids = self.graph.find(&[FOAF_PRIMARY_TOPIC, term::RDF_TYPE, term::DCAT_CATALOG_RECORD]);
        let id = |iri| ids.get(iri).copied();
        let (Some(topic), Some(rdf_type), Some(class)) =
            (id(FOAF_PRIMARY_TOPIC), id(term::RDF_TYPE), id(term::DCAT_CATALOG_RECORD))
        else {
            return;
        };
        for [subject, predicate, object] in self.graph.ids() {
            if *predicate != topic {
                continue;
            }
            let is_about_entity =
                self.entities.kind(*object).is_some() && self.entities.kind(*subject).is_none();
            if is_about_entity && self.triples_of(*subject).contains(&[*subject, rdf_type, class]) {
                self.records.entry(*object).or_default().push(*subject);
                self.is_record.insert(*subject);
            }
        }
    }

    /// Assigns each triple by which a catalogue lists a member to that member.
    fn find_membership(&mut self) {
        let mut topics_by_record: HashMap<TermId, Vec<TermId>> = HashMap::new();
        for (entity, records) in &self.records {
            for record in records {
                topics_by_record.entry(*record).or_default().push(*entity);
            }
        }

        let predicates: Vec<TermId> = self.graph.find(&MEMBERSHIP).into_values().collect();
        for (catalogue, kind) in self.entities.iter() {
            if kind != RecordKind::Catalogue {
                continue;
            }
            for triple @ [subject, predicate, object] in self.triples_of(catalogue) {
                if !predicates.contains(predicate) || subject == object {
                    continue;
                }
                // A catalogue lists a member either directly or through its catalogue record.
                let listed_entity = self.entities.kind(*object).map(|_| *object);
                let topics = topics_by_record.get(object).into_iter().flatten().copied();
                for member in listed_entity.into_iter().chain(topics) {
                    if member != catalogue {
                        self.membership.entry(member).or_default().push(*triple);
                        self.listed.insert(*triple);
                    }
                }
            }
        }
    }

    fn triples_of(&self, subject: TermId) -> &'a [[TermId; 3]] {
        let start = self.starts.get(subject as usize).copied().unwrap_or_default();
        let end = self.starts.get(subject as usize + 1).copied().unwrap_or(start);
        self.graph.ids().get(start..end).unwrap_or_default()
    }

    /// Collects the triples of one entity.
    fn collect_triples(&mut self, entity: TermId) -> Result<Vec<[TermId; 3]>, ImportError> {
        let mut triples = self.membership.get(&entity).cloned().unwrap_or_default();
        let mut pending = vec![entity];
        pending.extend(self.records.get(&entity).into_iter().flatten());
        for subject in &pending {
            self.include(*subject, entity);
        }

        while let Some(subject) = pending.pop() {
            for triple in self.triples_of(subject) {
                // A triple that lists a member is stored with the member, not the catalogue.
                if subject == entity && self.listed.contains(triple) {
                    continue;
                }
                triples.push(*triple);
                let [_, predicate, object] = triple;
                if self.belongs_with_subject(*predicate, *object) && self.include(*object, entity) {
                    pending.push(*object);
                }
            }
            if triples.len() > TRIPLES_MAX {
                return Err(ImportError::Description {
                    iri: self.graph.iri(entity).unwrap_or_default().to_owned(),
                    error: DescriptionError::TooManyTriples { triples: triples.len() },
                });
            }
        }
        Ok(triples)
    }

    /// Returns whether a triple's object belongs in the same record as its subject.
    fn belongs_with_subject(&self, predicate: TermId, object: TermId) -> bool {
        !self.triples_of(object).is_empty()
            && self.entities.kind(object).is_none()
            && !self.is_record.contains(&object)
            && (!self.to_vocabulary.contains(&predicate) || self.graph.is_blank(object))
    }

    /// Marks a subject as included in `entity`. Returns false if it already was.
    fn include(&mut self, subject: TermId, entity: TermId) -> bool {
        self.included_by
            .get_mut(subject as usize)
            .is_some_and(|by| by.replace(entity) != Some(entity))
    }

    /// Returns the triples that no entity includes.
    fn unreached_triples(&self) -> Vec<[TermId; 3]> {
        let taken =
            |subject: &TermId| self.included_by.get(*subject as usize).is_some_and(Option::is_some);
        self.graph.ids().iter().filter(|[subject, ..]| !taken(subject)).copied().collect()
    }
}

impl SplitGraph {
    /// Counts the subjects of a class in all entries.
    pub(super) fn instances(&self, graph: &Graph, class: &'static str) -> usize {
        let ids = graph.find(&[term::RDF_TYPE, class]);
        let (Some(rdf_type), Some(class)) = (ids.get(term::RDF_TYPE), ids.get(class)) else {
            return 0;
        };
        let triples = self.entries.iter().flat_map(|part| &part.triples);
        let instances: BTreeSet<TermId> =
            triples.filter(|[_, p, o]| p == rdf_type && o == class).map(|[s, ..]| *s).collect();
        instances.len()
    }

    /// Lists the subjects that belong to no entry, each with the reason.
    pub(super) fn not_carried(&self, graph: &Graph) -> NotCarried {
        let rdf_type = graph.id_of(term::RDF_TYPE);
        let mut classes: BTreeMap<TermId, Option<&str>> = BTreeMap::new();
        for [subject, predicate, object] in &self.rest {
            let class = classes.entry(*subject).or_default();
            if Some(*predicate) == rdf_type && class.is_none() {
                *class = graph.iri(*object);
            }
        }

        // A subject that is referred to but not included is a vocabulary: see
        // `belongs_with_subject`.
        let carried = self.entries.iter().flat_map(|part| &part.triples);
        let referred: BTreeSet<TermId> = carried
            .map(|[.., object]| *object)
            .filter(|object| classes.contains_key(object))
            .collect();

        let mut subjects: Vec<String> = classes
            .into_iter()
            .map(|(subject, class)| {
                let name = rdf::shown(graph.iri(subject).unwrap_or("a blank node"));
                let class = class.map_or_else(
                    || "untyped resource".to_owned(),
                    |class| local_name(class).to_owned(),
                );
                if referred.contains(&subject) {
                    return format!("{name}: this {class} is a vocabulary; only its IRI is kept");
                }
                format!("{name}: no catalogue entry refers to this {class}")
            })
            .collect();

        subjects.sort_unstable();
        subjects.dedup();
        subjects.truncate(SUBJECTS_NAMED_MAX);
        NotCarried { triples: count(self.rest.len()), subjects }
    }
}

/// Summarises the types in a graph without datasets, for the error message.
pub(super) fn found_instead(graph: &Graph) -> String {
    /// Enough types to recognise the kind of file.
    const NAMED_MAX: usize = 5;

    let rdf_type = graph.id_of(term::RDF_TYPE);
    let mut classes: BTreeMap<&str, usize> = BTreeMap::new();
    for [_, predicate, object] in graph.ids() {
        if Some(*predicate) == rdf_type
            && let Some(class) = graph.iri(*object)
        {
            *classes.entry(class).or_default() += 1;
        }
    }
    if classes.is_empty() {
        return format!("the file has {} triples, but no resource in it has a type", graph.len());
    }

    let mut classes: Vec<(&str, usize)> = classes.into_iter().collect();
    classes.sort_by_key(|(class, count)| (core::cmp::Reverse(*count), *class));
    let named: Vec<String> = classes
        .iter()
        .take(NAMED_MAX)
        .map(|(class, count)| format!("{count} of type <{}>", rdf::shown(class)))
        .collect();
    format!("the file has {}", named.join(", "))
}

/// Returns the text after the last `/` or `#` of an IRI.
fn local_name(iri: &str) -> &str {
    iri.rsplit(['/', '#']).next().unwrap_or(iri)
}
