//! Merges many descriptions into one graph.

use std::borrow::Cow;
use std::collections::HashMap;

use dela_protocol::description::{Description, LiteralKind, Node, Object, Subject};

use super::Document;

/// A triple of a document. Unchanged terms are borrowed.
pub(super) type Triple<'a> = (Cow<'a, Node>, Cow<'a, str>, Cow<'a, Object>);

/// The maximum depth at which blank nodes are recognised as equal. A contact with an address with a
/// country has depth three.
const DEPTH_MAX: u32 = 16;

pub(super) type Hash = [u8; 32];

/// Merges descriptions into one graph, sorted by subject and without duplicates. `name_blanks`
/// returns the IRIs for those blank nodes of a description that should get one.
pub(super) fn merge<'a>(
    descriptions: impl IntoIterator<Item = &'a Description>,
    name_blanks: impl Fn(&Description, &mut BlankTrees<'_>) -> HashMap<u32, String>,
) -> Document<'a> {
    let mut triples: Vec<Triple<'a>> = Vec::new();
    let mut numbers_by_key: HashMap<Hash, u32> = HashMap::new();
    let mut next_number = 0_u32;

    for description in descriptions {
        let mut trees = BlankTrees::new(description);
        let names = name_blanks(description, &mut trees);
        let keys = trees.keys();
        let mut numbers_by_blank: HashMap<u32, u32> = HashMap::new();
        // Blank nodes with the same key become one node, also across descriptions.
        let mut renumber = |blank: u32| match keys.get(&blank) {
            Some(key) => {
                *numbers_by_key.entry(*key).or_insert_with(|| take_number(&mut next_number))
            }
            None => *numbers_by_blank.entry(blank).or_insert_with(|| take_number(&mut next_number)),
        };

        for (subject, predicate, object) in description.triples() {
            let subject = match subject {
                Node::Iri(_) => Cow::Borrowed(subject),
                Node::Blank(blank) => Cow::Owned(match names.get(blank) {
                    Some(name) => Node::Iri(name.clone()),
                    None => Node::Blank(renumber(*blank)),
                }),
            };
            let object = match object {
                Object::Blank(blank) => Cow::Owned(match names.get(blank) {
                    Some(name) => Object::Iri(name.clone()),
                    None => Object::Blank(renumber(*blank)),
                }),
                Object::Iri(_) | Object::Literal(_) => Cow::Borrowed(object),
            };
            triples.push((subject, Cow::Borrowed(predicate), object));
        }
    }

    let mut document = Document { triples, blanks: next_number };
    document.tidy();
    document
}

fn take_number(next: &mut u32) -> u32 {
    let number = *next;
    *next = number.saturating_add(1);
    number
}

/// Hashes the blank nodes of a description that form trees below an IRI.
pub(super) struct BlankTrees<'a> {
    subjects: HashMap<&'a Node, &'a Subject>,
    /// How often each blank node is referred to.
    references: HashMap<u32, u32>,
    contents: HashMap<u32, Option<Hash>>,
}

impl<'a> BlankTrees<'a> {
    fn new(description: &'a Description) -> Self {
        let mut references: HashMap<u32, u32> = HashMap::new();
        for (.., object) in description.triples() {
            if let Object::Blank(blank) = object {
                *references.entry(*blank).or_default() += 1;
            }
        }
        let subjects = description.subjects().iter().map(|s| (&s.name, s)).collect();
        Self { subjects, references, contents: HashMap::new() }
    }

    /// Returns a key for each such blank node, derived from its position and content. A blank node
    /// without a key is never merged.
    fn keys(mut self) -> HashMap<u32, Hash> {
        let mut keys = HashMap::new();
        let names: Vec<&Node> = self.subjects.keys().copied().collect();
        for name in names {
            if let Node::Iri(iri) = name {
                self.assign_keys(name, blake3::hash(iri.as_bytes()).into(), &mut keys, 0);
            }
        }
        keys
    }

    /// Gives the blank nodes below a node their keys.
    fn assign_keys(
        &mut self,
        node: &Node,
        parent_key: Hash,
        keys: &mut HashMap<u32, Hash>,
        depth: u32,
    ) {
        if depth > DEPTH_MAX {
            return;
        }

        // Siblings with the same content are numbered, so that they stay distinct.
        let mut occurrences: HashMap<Hash, u32> = HashMap::new();
        for (predicate, blank) in blanks_below(self.subjects.get(node).copied()) {
            let Some(content_hash) = self.content(blank, 0) else { continue };
            let occurrence = occurrences.entry(content_hash).or_default();
            *occurrence += 1;

            let mut hasher = blake3::Hasher::new();
            hasher.update(&parent_key).update(predicate.as_bytes()).update(b"\0");
            hasher.update(&content_hash).update(&occurrence.to_le_bytes());
            let key = hasher.finalize().into();

            keys.insert(blank, key);
            self.assign_keys(&Node::Blank(blank), key, keys, depth + 1);
        }
    }

    /// Hashes the content of a blank node and its descendants, starting at `depth`. Returns `None`
    /// if they are not a tree.
    pub(super) fn content(&mut self, blank: u32, depth: u32) -> Option<Hash> {
        let has_one_parent = self.references.get(&blank) == Some(&1);
        if depth > DEPTH_MAX || !has_one_parent {
            return None;
        }
        if let Some(known) = self.contents.get(&blank) {
            return *known;
        }
        let content = self.hash_statements(blank, depth);
        self.contents.insert(blank, content);
        content
    }

    /// Hashes the statements about a blank node, regardless of their order.
    fn hash_statements(&mut self, blank: u32, depth: u32) -> Option<Hash> {
        let name = Node::Blank(blank);
        let mut statements: Vec<Vec<u8>> = Vec::new();
        let subject = self.subjects.get(&name).copied();
        for property in subject.map_or_default(|subject| subject.properties.as_slice()) {
            for object in &property.objects {
                let mut bytes = property.predicate.as_bytes().to_vec();
                bytes.push(0);
                match object {
                    Object::Blank(child) => bytes.extend(self.content(*child, depth + 1)?),
                    Object::Iri(iri) => bytes.extend(format!("<{iri}").into_bytes()),
                    Object::Literal(literal) => {
                        let kind = match &literal.kind {
                            LiteralKind::Plain => String::new(),
                            LiteralKind::Language(tag) => format!("@{tag}"),
                            LiteralKind::Typed(datatype) => format!("^{datatype}"),
                        };
                        bytes.extend(format!("\"{kind}\0{}", literal.text).into_bytes());
                    }
                }
                statements.push(bytes);
            }
        }

        statements.sort_unstable();
        let mut hasher = blake3::Hasher::new();
        for bytes in statements {
            // The length prefix keeps different lists of statements from giving the same bytes.
            hasher.update(&u64::try_from(bytes.len()).unwrap_or(u64::MAX).to_le_bytes());
            hasher.update(&bytes);
        }
        Some(hasher.finalize().into())
    }
}

/// Returns the blank nodes that a subject refers to, each with the predicate.
fn blanks_below(subject: Option<&Subject>) -> impl Iterator<Item = (&str, u32)> {
    subject.into_iter().flat_map(|subject| &subject.properties).flat_map(|property| {
        property.objects.iter().filter_map(|object| match object {
            Object::Blank(blank) => Some((&*property.predicate, *blank)),
            Object::Iri(_) | Object::Literal(_) => None,
        })
    })
}
