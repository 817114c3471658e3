//! Merges the pages of a catalogue into one graph.
//!
//! Every page repeats the catalogue's publisher and contact point. If these are blank nodes, each
//! page has its own copy.
//!
//! Invariant: statements about a subject that are repeated on several pages are kept once, however
//! the catalogue was paginated.

use std::collections::{BTreeSet, HashMap};

use dela_protocol::api::NotCarried;
use dela_protocol::description::Object;

use crate::import::Form;
use crate::import::reader::Page;
use crate::import::reader::paging::Paging;
use crate::rdf::{Builder, Graph, Notice, ParseError, Remark, TermId};

/// The maximum depth to which nested blank nodes are compared. Real ones have depth three.
const DEPTH_MAX: u32 = 8;

/// Accumulates pages into one graph.
#[derive(Default)]
pub(super) struct Merger {
    builder: Builder,
    left_out: NotCarried,
    /// The sum of the pages' own item counts, if they have them.
    items: Option<u64>,
    /// The hashes of the blank node trees on earlier pages, each with its subject and property.
    seen: BTreeSet<[u8; 32]>,
}

impl Merger {
    /// Adds a page.
    pub(super) fn add(&mut self, page: &Page) -> Result<(), ParseError> {
        let graph = &page.graph;
        let repeated = self.repeated_triples(graph);

        let triples: Vec<[TermId; 3]> =
            graph.ids().iter().filter(|triple| !repeated.contains(*triple)).copied().collect();
        self.builder.append(graph, &triples)?;

        for remark in graph.warnings() {
            // The line numbers refer to a page that the user cannot see.
            self.builder.report(Remark { line: None, ..remark.clone() });
        }
        let annotations = &mut self.builder.annotations;
        annotations.format = annotations.format.or(graph.annotations.format);
        annotations.private.extend(graph.annotations.private.iter().cloned());
        for notice in graph.annotations.notices() {
            annotations.notice(Notice { line: None, ..notice.clone() });
        }

        self.items = page.paging.items.map(|items| items.saturating_add(self.items.unwrap_or(0)));
        self.left_out.triples = self.left_out.triples.saturating_add(page.left_out.triples);
        self.left_out.subjects.extend(page.left_out.subjects.iter().cloned());
        self.left_out.subjects.sort_unstable();
        self.left_out.subjects.dedup();
        Ok(())
    }

    /// Returns the triples of the blank node trees that an earlier page had, and remembers this
    /// page's trees.
    fn repeated_triples(&mut self, graph: &Graph) -> BTreeSet<[TermId; 3]> {
        let trees = BlankTrees::of(graph);
        let mut repeated = BTreeSet::new();
        let mut on_this_page = Vec::new();
        for [subject, predicate, object] in graph.ids() {
            if graph.is_blank(*subject) || !graph.is_blank(*object) {
                continue;
            }
            // A blank node that is not the root of a tree is always kept.
            let Some(content) = trees.canonical_text(*object, DEPTH_MAX) else { continue };
            let parent = format!("{:?}{:?}", graph.term(*subject), graph.term(*predicate));
            let hash = hash(&parent, &content);

            if self.seen.contains(&hash) {
                repeated.insert([*subject, *predicate, *object]);
                trees.collect_triples(*object, &mut repeated);
            }
            on_this_page.push(hash);
        }
        self.seen.extend(on_this_page);
        repeated
    }

    /// Returns all pages as one.
    pub(super) fn finish(self, form: Form) -> Page {
        let graph = self.builder.finish();
        Page {
            form,
            graph,
            left_out: self.left_out,
            paging: Paging { items: self.items, ..Paging::default() },
        }
    }
}

fn hash(place: &str, content: &str) -> [u8; 32] {
    *blake3::hash(format!("{place}\n{content}").as_bytes()).as_bytes()
}

/// The reference counts of a page's blank nodes, for comparing the trees that they form.
struct BlankTrees<'a> {
    graph: &'a Graph,
    references: HashMap<TermId, u32>,
}

impl<'a> BlankTrees<'a> {
    fn of(graph: &'a Graph) -> Self {
        let mut references: HashMap<TermId, u32> = HashMap::new();
        for [_, _, object] in graph.ids() {
            if graph.is_blank(*object) {
                *references.entry(*object).or_default() += 1;
            }
        }
        Self { graph, references }
    }

    /// Returns a text that is equal for blank nodes with equal content, or `None` if `node` is not
    /// the root of a tree.
    fn canonical_text(&self, node: TermId, depth_left: u32) -> Option<String> {
        let has_one_parent = self.references.get(&node) == Some(&1);
        if depth_left == 0 || !has_one_parent {
            return None;
        }
        let mut lines = Vec::new();
        for [_, predicate, object] in self.graph.triples_of(node) {
            let object = match self.graph.term(*object) {
                Object::Blank(_) => format!("[{}]", self.canonical_text(*object, depth_left - 1)?),
                other @ (Object::Iri(_) | Object::Literal(_)) => format!("{other:?}"),
            };
            lines.push(format!("{:?} {object}", self.graph.term(*predicate)));
        }
        lines.sort_unstable();
        Some(lines.join("\n"))
    }

    /// Collects the triples of a tree.
    fn collect_triples(&self, node: TermId, triples: &mut BTreeSet<[TermId; 3]>) {
        for triple in self.graph.triples_of(node) {
            triples.insert(*triple);
            if self.graph.is_blank(triple[2]) {
                self.collect_triples(triple[2], triples);
            }
        }
    }
}
