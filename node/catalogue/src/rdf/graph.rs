//! An in-memory RDF graph with interned terms.

use std::collections::HashMap;
use std::sync::Arc;

use dela_protocol::description::{Node, Object, Triple};

use super::{Notice, Remark};
use crate::triples::iri_of;

/// The index of a term in its graph.
pub(crate) type TermId = u32;

/// The results of an import for which the released types have no field.
#[derive(Debug, Clone, Default)]
pub(crate) struct Annotations {
    /// The name of the file's format, if it has no [`Form`](crate::import::Form) variant.
    pub(crate) format: Option<&'static str>,
    notices: Vec<Notice>,
    /// The entries that were left out because the source marks them as not public.
    pub(crate) private: Vec<PrivateEntry>,
    /// The IRIs of the entries that the source names, but does not describe whole.
    pub(crate) undescribed: Vec<String>,
    /// The errors about the entries that were left out because they cannot be records.
    pub(crate) skipped: Vec<crate::import::ImportError>,
}

/// The name of an entry that its source marks as not public. It is never shown.
#[derive(Debug, Clone)]
pub(crate) enum PrivateEntry {
    Iri(String),
    /// The identifier of an entry without an IRI.
    Identifier(String),
}

impl Annotations {
    pub(crate) fn notices(&self) -> &[Notice] {
        &self.notices
    }

    pub(crate) fn notices_mut(&mut self) -> &mut [Notice] {
        &mut self.notices
    }

    /// Adds a warning, unless the limit on findings is reached.
    pub(crate) fn notice(&mut self, notice: Notice) {
        if self.notices.len() < super::FINDINGS_MAX {
            self.notices.push(notice);
        }
    }
}

impl Extend<Notice> for Annotations {
    fn extend<T: IntoIterator<Item = Notice>>(&mut self, notices: T) {
        self.notices.extend(notices.into_iter().take(super::FINDINGS_MAX - self.notices.len()));
    }
}

/// An RDF graph. Blank nodes are numbered in order of appearance.
#[derive(Debug, Clone, Default)]
pub struct Graph {
    terms: Vec<Arc<Object>>,
    triples: Vec<[TermId; 3]>,
    warnings: Vec<Remark>,
    pub(crate) annotations: Annotations,
}

impl Graph {
    /// Creates a graph, sorting and deduplicating the triples.
    pub(super) fn new(
        terms: Vec<Arc<Object>>,
        mut triples: Vec<[TermId; 3]>,
        warnings: Vec<Remark>,
        annotations: Annotations,
    ) -> Self {
        triples.sort_unstable();
        triples.dedup();
        Self { terms, triples, warnings, annotations }
    }

    /// Returns the number of triples.
    pub fn len(&self) -> usize {
        self.triples.len()
    }

    /// Returns whether there are no triples.
    pub fn is_empty(&self) -> bool {
        self.triples.is_empty()
    }

    /// Returns the warnings about values that were repaired during parsing.
    pub fn warnings(&self) -> &[Remark] {
        &self.warnings
    }

    /// Returns all triples, grouped by subject.
    pub fn triples(&self) -> impl Iterator<Item = Triple> {
        self.triples.iter().filter_map(|triple| self.triple(*triple))
    }

    /// Returns the sorted triples as term ids.
    pub(crate) fn ids(&self) -> &[[TermId; 3]] {
        &self.triples
    }

    /// Returns the triples with this subject.
    pub(crate) fn triples_of(&self, subject: TermId) -> &[[TermId; 3]] {
        let start = self.triples.partition_point(|[other, ..]| *other < subject);
        let end = self.triples.partition_point(|[other, ..]| *other <= subject);
        &self.triples[start..end]
    }

    /// Adds triples of this graph's terms.
    pub(super) fn extend(&mut self, triples: impl Iterator<Item = [TermId; 3]>) {
        self.triples.extend(triples);
        self.triples.sort_unstable();
        self.triples.dedup();
    }

    /// Adds a warning, unless the limit on findings is reached.
    pub(crate) fn warn(&mut self, remark: Remark) {
        if self.warnings.len() < super::FINDINGS_MAX {
            self.warnings.push(remark);
        }
    }

    /// Adds a warning that must be shown however many others there are.
    pub(crate) fn warn_first(&mut self, remark: Remark) {
        self.warnings.insert(0, remark);
        self.warnings.truncate(super::FINDINGS_MAX);
    }

    /// Removes the triples for which `keep` returns false.
    pub(crate) fn retain(&mut self, keep: impl FnMut(&[TermId; 3]) -> bool) {
        self.triples.retain(keep);
    }

    pub(crate) fn term(&self, id: TermId) -> &Object {
        /// The fallback for an id from another graph.
        static NOTHING: Object = Object::Blank(u32::MAX);
        self.terms.get(id as usize).map_or(&NOTHING, |term| term)
    }

    /// Returns the number of terms. Every [`TermId`] is less than this.
    pub(crate) fn term_count(&self) -> usize {
        self.terms.len()
    }

    /// Returns a term's IRI, unless it is a blank node or a literal.
    pub(crate) fn iri(&self, id: TermId) -> Option<&str> {
        iri_of(self.term(id))
    }

    pub(crate) fn is_blank(&self, id: TermId) -> bool {
        matches!(self.term(id), Object::Blank(_))
    }

    /// Looks up the ids of IRIs. Those that do not occur in the graph are omitted.
    pub(crate) fn find(&self, iris: &[&'static str]) -> HashMap<&'static str, TermId> {
        let mut found = HashMap::new();
        for (id, term) in (0_u32..).zip(&self.terms) {
            if let Object::Iri(iri) = &**term
                && let Some(wanted) = iris.iter().find(|wanted| **wanted == iri.as_str())
            {
                found.insert(*wanted, id);
            }
        }
        found
    }

    /// Looks up the id of one IRI.
    pub(crate) fn id_of(&self, iri: &'static str) -> Option<TermId> {
        self.find(&[iri]).remove(iri)
    }

    /// Gives blank nodes IRIs. Two that get the same IRI become one.
    pub(crate) fn name_blank_nodes(&mut self, names: &HashMap<TermId, String>) {
        let mut ids_by_iri: HashMap<&str, TermId> = HashMap::new();
        for (id, term) in (0_u32..).zip(&self.terms) {
            if let Object::Iri(iri) = &**term {
                ids_by_iri.insert(iri, id);
            }
        }

        let mut new_ids: HashMap<TermId, TermId> = HashMap::new();
        let mut next_id = u32::try_from(self.terms.len()).unwrap_or(u32::MAX);
        let mut new_terms = Vec::new();
        for (blank, iri) in names {
            let id = *ids_by_iri.entry(iri).or_insert_with(|| {
                new_terms.push(Arc::new(Object::Iri(iri.clone())));
                let id = next_id;
                next_id = next_id.saturating_add(1);
                id
            });
            new_ids.insert(*blank, id);
        }
        drop(ids_by_iri);

        self.terms.extend(new_terms);
        for triple in &mut self.triples {
            for term in triple {
                *term = new_ids.get(term).copied().unwrap_or(*term);
            }
        }
        self.triples.sort_unstable();
        self.triples.dedup();
    }

    fn triple(&self, [subject, predicate, object]: [TermId; 3]) -> Option<Triple> {
        Some((
            self.term(subject).as_node()?,
            self.iri(predicate)?.to_owned(),
            self.term(object).clone(),
        ))
    }

    /// Returns a triple whose blank nodes are numbered by `number`.
    pub(crate) fn renumbered(
        &self,
        [subject, predicate, object]: [TermId; 3],
        number: impl Fn(TermId) -> u32,
    ) -> Option<Triple> {
        let subject = match self.term(subject) {
            Object::Iri(iri) => Node::Iri(iri.clone()),
            Object::Blank(_) => Node::Blank(number(subject)),
            Object::Literal(_) => return None,
        };
        let object = match self.term(object) {
            Object::Blank(_) => Object::Blank(number(object)),
            other @ (Object::Iri(_) | Object::Literal(_)) => other.clone(),
        };
        Some((subject, self.iri(predicate)?.to_owned(), object))
    }
}
