//! Walks the RDF nodes of a description, and finds each node's class and its path from the entity.

use std::collections::{BTreeMap, VecDeque};

use dela_protocol::dcat::term;
use dela_protocol::description::{Description, Node, Object};
use dela_protocol::record::RecordKind;

use super::rules::Class;
use crate::rdf;
use crate::triples::DescriptionExt as _;

/// The length at which a path is no longer extended. Only generated descriptions are deeper, and
/// the total size of the paths is quadratic in the depth.
const PATH_BYTES_MAX: usize = 500;

/// The nodes of a description.
#[derive(Debug)]
pub(super) struct Nodes {
    by_class: BTreeMap<Class, Vec<Node>>,
    paths: BTreeMap<Node, String>,
}

impl Nodes {
    pub(super) fn of(kind: RecordKind, description: &Description) -> Self {
        Self { by_class: nodes_by_class(kind, description), paths: shortest_paths(description) }
    }

    pub(super) fn of_class(&self, class: Class) -> &[Node] {
        self.by_class.get(&class).map_or(&[], Vec::as_slice)
    }

    /// Returns the path from the entity to a node's property:
    /// `dcat:distribution[2]/dcterms:license`.
    pub(super) fn path(&self, node: &Node, property: Option<&str>) -> String {
        let prefix = self.paths.get(node).map_or("", String::as_str);
        let steps = [prefix.into(), property.map_or_default(rdf::shortened)];
        let steps: Vec<&str> =
            steps.iter().map(AsRef::as_ref).filter(|step: &&str| !step.is_empty()).collect();
        steps.join("/")
    }
}

fn nodes_by_class(kind: RecordKind, description: &Description) -> BTreeMap<Class, Vec<Node>> {
    let class = match kind {
        RecordKind::Dataset => Class::Dataset,
        RecordKind::DataService => Class::DataService,
        RecordKind::DatasetSeries => Class::DatasetSeries,
        RecordKind::Catalogue => Class::Catalogue,
        RecordKind::Profile => Class::Agent,
        RecordKind::Withdrawal
        | RecordKind::Editions
        | RecordKind::Note
        | RecordKind::Counts
        | RecordKind::Later(_) => return BTreeMap::new(),
    };

    let entity = [description.entity()];
    let linked = |nodes: &[Node], predicate: &str| -> Vec<Node> {
        nodes
            .iter()
            .flat_map(|node| description.objects(node, predicate))
            .filter_map(Object::as_node)
            .collect()
    };

    let distributions = linked(&entity, term::DCAT_DISTRIBUTION);
    let checksums = linked(&distributions, term::SPDX_CHECKSUM);
    let mut nodes = BTreeMap::from([
        (Class::Contact, linked(&entity, term::DCAT_CONTACT_POINT)),
        (Class::Distribution, distributions),
        (Class::Checksum, checksums),
    ]);
    if class != Class::Agent {
        nodes.insert(Class::Agent, linked(&entity, term::DCTERMS_PUBLISHER));
    }
    nodes.insert(class, entity.to_vec());
    nodes
}

/// Finds a shortest path to every node that is reachable from the entity.
fn shortest_paths(description: &Description) -> BTreeMap<Node, String> {
    let entity = description.entity();
    let by_name: BTreeMap<&Node, _> =
        description.subjects().iter().map(|subject| (&subject.name, subject)).collect();

    // A breadth-first search reaches each node by a shortest path first.
    let mut paths = BTreeMap::from([(entity.clone(), String::new())]);
    let mut queue = VecDeque::from([entity]);
    while let Some(node) = queue.pop_front() {
        let Some(subject) = by_name.get(&node) else { continue };
        let prefix = paths.get(&node).cloned().unwrap_or_default();
        if prefix.len() > PATH_BYTES_MAX {
            continue;
        }
        for property in &subject.properties {
            let has_several = property.objects.len() > 1;
            for (index, object) in (1..).zip(&property.objects) {
                let Some(child) = object.as_node() else { continue };
                if !by_name.contains_key(&child) || paths.contains_key(&child) {
                    continue;
                }

                let slash = if prefix.is_empty() { "" } else { "/" };
                let position = if has_several { format!("[{index}]") } else { String::new() };
                let step = rdf::shortened(&property.predicate);
                paths.insert(child.clone(), format!("{prefix}{slash}{step}{position}"));
                queue.push_back(child);
            }
        }
    }
    paths
}
