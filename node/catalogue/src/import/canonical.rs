//! Canonicalises blank node labels with RDFC-1.0, so that equal graphs get equal numbers.
//!
//! The algorithm's running time explodes on crafted graphs, though not on any real catalogue seen
//! so far, so its cost is estimated and limited beforehand. Only similar blank nodes cost more than
//! one hash each, and their worst case follows from how they refer to each other.

use core::hash::{Hash, Hasher as _};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::hash::DefaultHasher;

use dela_protocol::description::{LiteralKind, Object};
use oxrdf::dataset::{CanonicalizationAlgorithm, CanonicalizationHashAlgorithm};
use oxrdf::{BlankNode, Dataset, GraphName, Literal, NamedNode, NamedOrBlankNode, Quad, Term};

use crate::rdf::{Graph, TermId};

/// The maximum cost of canonicalising one entry, in steps of a few microseconds. A chain of 150
/// similar blank nodes, or eight of them around one, takes a second or two.
const STEPS_MAX: u64 = 4_000_000;

/// The blank nodes would take too long to canonicalise.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Entangled;

/// Numbers the blank nodes of `triples`.
pub(super) fn number(
    graph: &Graph,
    triples: &[[TermId; 3]],
) -> Result<HashMap<TermId, u32>, Entangled> {
    let with_blanks = with_blank_nodes(graph, triples);
    let mut blanks = with_blanks
        .iter()
        .flat_map(|[subject, _, object]| [*subject, *object])
        .filter(|term| graph.is_blank(*term));
    let Some(first) = blanks.next() else { return Ok(HashMap::new()) };
    // A single blank node needs no canonicalisation.
    if blanks.all(|term| term == first) {
        return Ok(HashMap::from([(first, 0)]));
    }

    if steps_upper_bound(graph, &with_blanks) > STEPS_MAX {
        return Err(Entangled);
    }
    let dataset = to_dataset(graph, &with_blanks);
    let labels = dataset.canonicalize_blank_nodes(CanonicalizationAlgorithm::Rdfc10 {
        hash_algorithm: CanonicalizationHashAlgorithm::Sha256,
    });
    Ok(labels
        .into_iter()
        .filter_map(|(from, to)| {
            // The input labels are `b` and a term ID. The canonical ones are `c14n` and a number.
            let term = from.as_str().strip_prefix('b')?.parse().ok()?;
            let number = to.as_str().strip_prefix("c14n")?.parse().ok()?;
            Some((term, number))
        })
        .collect())
}

/// Returns a text that is equal for isomorphic graphs: the canonical number of `entity`, followed
/// by the sorted canonical triples.
pub(super) fn text(
    graph: &Graph,
    entity: TermId,
    triples: &[[TermId; 3]],
) -> Result<String, Entangled> {
    let numbers = number(graph, triples)?;
    let mut lines: Vec<String> = triples
        .iter()
        .map(|triple| {
            let [subject, predicate, object] = triple.map(|term| match numbers.get(&term) {
                Some(number) => format!("_:{number}"),
                None => canonical_term(graph.term(term)),
            });
            format!("{subject} {predicate} {object}")
        })
        .collect();
    lines.sort_unstable();
    let number = numbers.get(&entity).copied().unwrap_or_default();
    Ok(format!("{number}\n{}", lines.join("\n")))
}

fn canonical_term(term: &Object) -> String {
    match term {
        Object::Iri(iri) => format!("<{iri}>"),
        Object::Blank(number) => format!("_:{number}"),
        Object::Literal(literal) => {
            let text = literal.text.replace('\\', "\\\\").replace('\n', "\\n");
            match &literal.kind {
                LiteralKind::Plain => format!("\"{text}\""),
                LiteralKind::Language(tag) => format!("\"{text}\"@{tag}"),
                LiteralKind::Typed(datatype) => format!("\"{text}\"^^<{datatype}>"),
            }
        }
    }
}

/// Selects the triples with blank nodes. The numbering depends on no others.
fn with_blank_nodes(graph: &Graph, triples: &[[TermId; 3]]) -> Vec<[TermId; 3]> {
    let touches =
        |[subject, _, object]: &[TermId; 3]| graph.is_blank(*subject) || graph.is_blank(*object);
    triples.iter().filter(|triple| touches(triple)).copied().collect()
}

/// Converts triples to an RDF dataset, in which each blank node is labelled with its term ID.
fn to_dataset(graph: &Graph, triples: &[[TermId; 3]]) -> Dataset {
    let blank = |term: TermId| BlankNode::new_unchecked(format!("b{term}"));
    let mut dataset = Dataset::new();
    for [subject, predicate, object] in triples {
        let subject: NamedOrBlankNode = match graph.iri(*subject) {
            Some(iri) => NamedNode::new_unchecked(iri).into(),
            None => blank(*subject).into(),
        };
        let predicate = NamedNode::new_unchecked(graph.iri(*predicate).unwrap_or_default());
        let object: Term = match graph.term(*object) {
            Object::Iri(iri) => NamedNode::new_unchecked(iri).into(),
            Object::Blank(_) => blank(*object).into(),
            Object::Literal(literal) => match &literal.kind {
                LiteralKind::Plain => Literal::new_simple_literal(&literal.text),
                LiteralKind::Language(tag) => {
                    Literal::new_language_tagged_literal_unchecked(&literal.text, tag)
                }
                LiteralKind::Typed(datatype) => {
                    Literal::new_typed_literal(&literal.text, NamedNode::new_unchecked(datatype))
                }
            }
            .into(),
        };
        dataset.insert(&Quad { subject, predicate, object, graph_name: GraphName::DefaultGraph });
    }
    dataset
}

/// Returns an upper bound on the cost of RDFC-1.0.
///
/// A blank node whose own triples are unique costs one hash. The others are compared by following
/// their references to each other: each of `n` connected nodes visits all the others, once for each
/// permutation of similar references.
fn steps_upper_bound(graph: &Graph, triples: &[[TermId; 3]]) -> u64 {
    let neighbours = references_between_similar_nodes(graph, triples);

    // Each connected group of similar nodes is compared by itself.
    let mut seen = BTreeSet::new();
    let mut steps = 0_u64;
    for start in neighbours.keys() {
        let mut node_count = 0_u64;
        let mut permutations = 1_u64;
        let mut stack = vec![*start];
        while let Some(node) = stack.pop() {
            if !seen.insert(node) {
                continue;
            }
            node_count += 1;

            // The product grows to the factorial of the size of each group of similar references.
            let mut counts_by_edge: BTreeMap<u64, u64> = BTreeMap::new();
            for (edge_hash, neighbour) in neighbours.get(&node).into_iter().flatten() {
                let similar_count = counts_by_edge.entry(*edge_hash).or_default();
                *similar_count += 1;
                permutations = permutations.saturating_mul(*similar_count);
                stack.push(*neighbour);
            }
        }

        let steps_per_permutation =
            node_count.saturating_mul(node_count).saturating_mul(node_count);
        steps = steps.saturating_add(steps_per_permutation.saturating_mul(permutations));
    }
    steps
}

/// Returns the neighbours of each blank node whose signature is not unique, among other such nodes.
/// Each comes with a hash that is equal for references that cannot be told apart.
fn references_between_similar_nodes(
    graph: &Graph,
    triples: &[[TermId; 3]],
) -> BTreeMap<TermId, Vec<(u64, TermId)>> {
    const OUTGOING: u8 = 0;
    const INCOMING: u8 = 1;

    let signatures = signatures(graph, triples);
    let mut signature_counts: HashMap<u64, u32> = HashMap::new();
    for signature in signatures.values() {
        *signature_counts.entry(*signature).or_default() += 1;
    }
    let has_twin = |term: &TermId| {
        let count = signatures.get(term).and_then(|signature| signature_counts.get(signature));
        count.is_some_and(|count| *count > 1)
    };

    let mut neighbours: BTreeMap<TermId, Vec<(u64, TermId)>> = BTreeMap::new();
    for [subject, predicate, object] in triples {
        if subject != object && has_twin(subject) && has_twin(object) {
            let outgoing = hash(&(OUTGOING, predicate, signatures.get(object)));
            let incoming = hash(&(INCOMING, predicate, signatures.get(subject)));
            neighbours.entry(*subject).or_default().push((outgoing, *object));
            neighbours.entry(*object).or_default().push((incoming, *subject));
        }
    }
    neighbours
}

/// A term as it appears in the signature of a blank node, to which all other blank nodes look
/// alike.
#[derive(Hash)]
enum TermView {
    Named(TermId),
    Itself,
    OtherBlank,
}

impl TermView {
    fn from_node(node: TermId, term: TermId, graph: &Graph) -> Self {
        if !graph.is_blank(term) {
            Self::Named(term)
        } else if term == node {
            Self::Itself
        } else {
            Self::OtherBlank
        }
    }
}

/// Hashes each blank node's own triples, like the first-degree hash of RDFC-1.0.
fn signatures(graph: &Graph, triples: &[[TermId; 3]]) -> HashMap<TermId, u64> {
    let mut hashes: HashMap<TermId, Vec<u64>> = HashMap::new();
    for [subject, predicate, object] in triples {
        let mut ends = vec![*subject, *object];
        ends.dedup();
        for node in ends.into_iter().filter(|term| graph.is_blank(*term)) {
            let subject_view = TermView::from_node(node, *subject, graph);
            let object_view = TermView::from_node(node, *object, graph);
            hashes.entry(node).or_default().push(hash(&(subject_view, predicate, object_view)));
        }
    }
    hashes
        .into_iter()
        .map(|(term, mut signatures)| {
            signatures.sort_unstable();
            (term, hash(&signatures))
        })
        .collect()
}

fn hash(value: &impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}
