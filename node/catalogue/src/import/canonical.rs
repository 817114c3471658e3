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
    let touching = with_blank_nodes(graph, triples);
    let mut blanks = touching
        .iter()
        .flat_map(|[subject, _, object]| [*subject, *object])
        .filter(|term| graph.is_blank(*term));
    let Some(first) = blanks.next() else { return Ok(HashMap::new()) };
    // A single blank node needs no canonicalisation.
    if blanks.all(|term| term == first) {
        return Ok(HashMap::from([(first, 0)]));
    }

    if steps(graph, &touching) > STEPS_MAX {
        return Err(Entangled);
    }
    let dataset = dataset(graph, &touching);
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
                None => spelled(graph.term(term)),
            });
            format!("{subject} {predicate} {object}")
        })
        .collect();
    lines.sort_unstable();
    let number = numbers.get(&entity).copied().unwrap_or_default();
    Ok(format!("{number}\n{}", lines.join("\n")))
}

fn spelled(term: &Object) -> String {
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
fn dataset(graph: &Graph, triples: &[[TermId; 3]]) -> Dataset {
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
fn steps(graph: &Graph, triples: &[[TermId; 3]]) -> u64 {
    let signatures = signatures(graph, triples);
    let mut signature_counts: HashMap<u64, u32> = HashMap::new();
    for signature in signatures.values() {
        *signature_counts.entry(*signature).or_default() += 1;
    }

    let is_tied = |term: &TermId| {
        signatures
            .get(term)
            .and_then(|signature| signature_counts.get(signature))
            .is_some_and(|number| *number > 1)
    };

    let mut neighbours: BTreeMap<TermId, Vec<(u64, TermId)>> = BTreeMap::new();
    for [subject, predicate, object] in triples {
        if subject != object && is_tied(subject) && is_tied(object) {
            let object_signature = signatures.get(object);
            let subject_signature = signatures.get(subject);
            let edge =
                |direction: u8, signature: Option<&u64>| hash(&(direction, predicate, signature));
            neighbours.entry(*subject).or_default().push((edge(0, object_signature), *object));
            neighbours.entry(*object).or_default().push((edge(1, subject_signature), *subject));
        }
    }

    let mut seen = BTreeSet::new();
    let mut steps = 0_u64;
    for start in neighbours.keys() {
        let mut nodes = 0_u64;
        let mut orders = 1_u64;
        let mut stack = vec![*start];
        while let Some(node) = stack.pop() {
            if !seen.insert(node) {
                continue;
            }
            nodes += 1;
            let mut groups: BTreeMap<u64, u64> = BTreeMap::new();
            for (edge, other) in neighbours.get(&node).into_iter().flatten() {
                let number = groups.entry(*edge).or_default();
                *number += 1;
                // The product grows to the factorial of the size of each group of similar
                // references.
                orders = orders.saturating_mul(*number);
                stack.push(*other);
            }
        }

        let steps_per_order = nodes.saturating_mul(nodes).saturating_mul(nodes);
        steps = steps.saturating_add(steps_per_order.saturating_mul(orders));
    }
    steps
}

/// Hashes each blank node's own triples, like the first-degree hash of RDFC-1.0.
fn signatures(graph: &Graph, triples: &[[TermId; 3]]) -> HashMap<TermId, u64> {
    let mut hashes: HashMap<TermId, Vec<u64>> = HashMap::new();
    for [subject, predicate, object] in triples {
        // All other blank nodes hash alike, and differently from the node itself.
        let view = |me: TermId, term: TermId| match (graph.is_blank(term), term == me) {
            (false, _) => (0_u8, term),
            (true, true) => (1, 0),
            (true, false) => (2, 0),
        };
        let mut ends = vec![*subject, *object];
        ends.dedup();
        for me in ends.into_iter().filter(|term| graph.is_blank(*term)) {
            let signature = hash(&(view(me, *subject), predicate, view(me, *object)));
            hashes.entry(me).or_default().push(signature);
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
