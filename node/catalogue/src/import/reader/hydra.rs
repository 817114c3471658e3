//! Extracts Hydra pagination metadata from a graph.
//!
//! Portals put the link to the next page in the RDF itself, as an IRI or as text. They use two
//! vocabularies, often both at once: `PagedCollection` with `nextPage`, and `PartialCollectionView`
//! with `next`.
//!
//! Invariant: pagination metadata is not part of the catalogue. Otherwise a record would change
//! whenever the portal paginated differently.

use std::collections::BTreeSet;

use dela_protocol::api::NotCarried;
use dela_protocol::dcat::term;

use super::super::count;
use super::paging::Paging;
use crate::rdf::namespace::HYDRA;
use crate::rdf::{Graph, TermId};

/// The local names of the properties and classes that mark a subject as a page.
const PAGING: [&str; 16] = [
    "PagedCollection",
    "PartialCollectionView",
    "PartialCollection",
    "next",
    "nextPage",
    "previous",
    "previousPage",
    "first",
    "firstPage",
    "last",
    "lastPage",
    "totalItems",
    "itemsPerPage",
    "pageIndex",
    "view",
    "limit",
];

/// The placeholder for a link whose target is a blank node.
const BLANK_LINK: &str = "_:blank";

/// Returns the name of a Hydra term. Some portals write the namespace with `https`.
fn local_name(iri: &str) -> Option<&str> {
    iri.strip_prefix(HYDRA).or_else(|| iri.strip_prefix("https://www.w3.org/ns/hydra/core#"))
}

/// Removes the pagination metadata from a graph and returns it.
pub(in super::super) fn extract_paging(graph: &mut Graph) -> (Paging, NotCarried) {
    let rdf_type = graph.id_of(term::RDF_TYPE);
    // The Hydra term that a triple uses, as a property or as a class.
    let hydra_term = |&[_, predicate, object]: &[TermId; 3]| {
        local_name(graph.iri(if Some(predicate) == rdf_type { object } else { predicate })?)
    };

    let pages: BTreeSet<TermId> = graph
        .ids()
        .iter()
        .filter(|triple| hydra_term(triple).is_some_and(|name| PAGING.contains(&name)))
        .map(|[subject, ..]| *subject)
        .collect();
    if pages.is_empty() {
        return (Paging::default(), NotCarried::default());
    }

    let mut paging = Paging::default();
    for [page, predicate, object] in graph.ids().iter().filter(|[page, ..]| pages.contains(page)) {
        if let Some(address) = graph.iri(*page) {
            paging.add_current(address);
        }
        // A blank node is a link that cannot be followed, which is not the same as no link.
        let text = graph.term(*object).text().unwrap_or(BLANK_LINK);
        match graph.iri(*predicate).and_then(local_name) {
            Some("totalItems") => paging.total = paging.total.max(text.trim().parse().ok()),
            Some("previous" | "previousPage") if graph.iri(*page) == Some(text) => (),
            Some(relation) => paging.add_link(relation, text),
            None => (),
        }
    }

    let triple_count = graph.len();
    let paging_triples: BTreeSet<[TermId; 3]> = graph
        .ids()
        .iter()
        .filter(|triple| pages.contains(&triple[0]) && hydra_term(triple).is_some())
        .copied()
        .collect();
    graph.retain(|triple| !paging_triples.contains(triple));
    let left_out = NotCarried {
        triples: count(triple_count - graph.len()),
        subjects: vec!["paging metadata (Hydra), which is regenerated on export".to_owned()],
    };
    (paging, left_out)
}
