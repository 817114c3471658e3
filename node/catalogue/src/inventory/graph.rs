//! The description of one dataset, in a form that can be edited.

use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::dcat::term;
use dela_protocol::description::{Description, Node, Object, Triple};

use crate::compose::part_iri;
use crate::triples::object_of;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Graph {
    iri: String,
    subjects: BTreeMap<Node, BTreeSet<(String, Object)>>,
}

impl Graph {
    /// Creates the graph of a new dataset.
    pub(super) fn new(iri: &str) -> Self {
        let mut graph = Self { iri: iri.to_owned(), subjects: BTreeMap::new() };
        graph.add_iri(&graph.dataset(), term::RDF_TYPE, term::DCAT_CLASS_DATASET);
        graph
    }

    pub(super) fn of(description: &Description) -> Self {
        let mut graph = Self { iri: description.iri().to_owned(), subjects: BTreeMap::new() };
        for (subject, predicate, object) in description.triples() {
            graph.add(subject, predicate, object.clone());
        }
        graph
    }

    pub(super) fn iri(&self) -> &str {
        &self.iri
    }

    pub(super) fn dataset(&self) -> Node {
        Node::Iri(self.iri.clone())
    }

    fn properties(&self, subject: &Node) -> impl Iterator<Item = &(String, Object)> + use<'_> {
        self.subjects.get(subject).into_iter().flatten()
    }

    pub(super) fn objects(&self, subject: &Node, predicate: &str) -> Vec<&Object> {
        let first = (predicate.to_owned(), Object::Iri(String::new()));
        let Some(properties) = self.subjects.get(subject) else { return Vec::new() };
        let own = properties.range(first..).take_while(|(known, _)| known == predicate);
        own.map(|(_, object)| object).collect()
    }

    pub(super) fn dataset_has(&self, predicate: &str) -> bool {
        !self.objects(&self.dataset(), predicate).is_empty()
    }

    /// Returns the resources that the dataset refers to with a predicate.
    pub(super) fn parts(&self, predicate: &str) -> Vec<Node> {
        self.objects(&self.dataset(), predicate).into_iter().filter_map(Object::as_node).collect()
    }

    pub(super) fn add(&mut self, subject: &Node, predicate: &str, object: Object) {
        self.subjects.entry(subject.clone()).or_default().insert((predicate.to_owned(), object));
    }

    pub(super) fn add_iri(&mut self, subject: &Node, predicate: &str, iri: &str) {
        self.add(subject, predicate, Object::Iri(iri.to_owned()));
    }

    pub(super) fn remove(&mut self, subject: &Node, predicate: &str, object: &Object) {
        if let Some(properties) = self.subjects.get_mut(subject) {
            properties.remove(&(predicate.to_owned(), object.clone()));
        }
    }

    /// Returns whether a resource has any property besides its type.
    pub(super) fn has_content(&self, subject: &Node) -> bool {
        self.properties(subject).any(|(predicate, _)| predicate != term::RDF_TYPE)
    }

    /// Returns an unused IRI below the dataset's. National portals harvest no blank nodes.
    pub(super) fn unused_iri(&self, name: &str) -> Node {
        let first = part_iri(&self.iri, name);
        let mut node = Node::Iri(first.clone());
        let mut number = 1_u64;
        while self.subjects.contains_key(&node) {
            number += 1;
            node = Node::Iri(format!("{first}-{number}"));
        }
        node
    }

    /// Returns a blank node with a higher number than all that are in use.
    pub(super) fn unused_blank(&self) -> Node {
        let after_objects =
            self.subjects.values().flatten().filter_map(|(_, object)| match object {
                Object::Blank(number) => Some(number.saturating_add(1)),
                Object::Iri(_) | Object::Literal(_) => None,
            });
        // Blank nodes sort last, so the last subject has the highest number.
        let after_subjects = match self.subjects.keys().next_back() {
            Some(Node::Blank(number)) => number.saturating_add(1),
            Some(Node::Iri(_)) | None => 0,
        };
        Node::Blank(after_objects.fold(after_subjects, u32::max))
    }

    /// Adds a resource of a class, to which `subject` refers.
    pub(super) fn attach(&mut self, subject: &Node, predicate: &str, part: &Node, class: &str) {
        self.add(subject, predicate, object_of(part));
        self.add_iri(part, term::RDF_TYPE, class);
    }

    /// Replaces a part of the dataset with a copy that has an IRI of its own.
    pub(super) fn detach(&mut self, predicate: &str, part: &Node, name: &str) -> Node {
        let dataset = self.dataset();
        let copy = self.unused_iri(name);
        let properties = self.properties(part).cloned().collect();
        self.subjects.insert(copy.clone(), properties);
        self.remove(&dataset, predicate, &object_of(part));
        self.add(&dataset, predicate, object_of(&copy));
        copy
    }

    fn reachable(&self, mut to_do: Vec<Node>) -> BTreeSet<Node> {
        let mut reached = BTreeSet::new();
        while let Some(node) = to_do.pop() {
            if !reached.contains(&node) {
                to_do.extend(self.properties(&node).filter_map(|(_, object)| object.as_node()));
                reached.insert(node);
            }
        }
        reached
    }

    /// Drops the resources that only removed values referred to. Resources that refer to the
    /// dataset, such as its catalogue, stay.
    pub(super) fn prune(&mut self, before: &Self) {
        let dataset_parts = before.reachable(vec![before.dataset()]);
        let outside_dataset =
            before.subjects.keys().filter(|subject| !dataset_parts.contains(subject));
        let mut in_use = self.reachable(outside_dataset.cloned().chain([self.dataset()]).collect());

        // A catalogue lists the dataset even if the dataset no longer refers to the catalogue.
        let dataset = object_of(&self.dataset());
        let lists_dataset = |(predicate, object): &(String, Object)| {
            predicate == term::DCAT_DATASET && *object == dataset
        };
        let catalogues =
            self.subjects.iter().filter(|(_, properties)| properties.iter().any(lists_dataset));
        in_use.extend(catalogues.map(|(subject, _)| subject.clone()));

        self.subjects
            .retain(|subject, properties| in_use.contains(subject) && !properties.is_empty());
    }

    pub(super) fn triples(&self) -> impl Iterator<Item = Triple> {
        self.subjects.iter().flat_map(|(subject, properties)| {
            properties.iter().map(|(name, object)| (subject.clone(), name.clone(), object.clone()))
        })
    }
}
