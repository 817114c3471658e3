//! Gives each exported entry one unique identifier, for harvesters that match on nothing else.
//!
//! udata identifies a dataset by its `dcterms:identifier`, regardless of publisher. It skips a
//! dataset without one, and keeps only the first if two agencies both use the identifier `1`.
//!
//! Invariant: the identifier is always the IRI. If it were replaced only after a collision with
//! another agency's, the harvester would then drop the dataset and import it as a new one.

use std::borrow::Cow;
use std::collections::BTreeSet;

use dela_protocol::dcat::term;
use dela_protocol::description::{Node, Object};

use super::Document;

const ADMS_IDENTIFIER: &str = "http://www.w3.org/ns/adms#identifier";
const ADMS_CLASS_IDENTIFIER: &str = "http://www.w3.org/ns/adms#Identifier";
const SKOS_NOTATION: &str = "http://www.w3.org/2004/02/skos/core#notation";

impl<'a> Document<'a> {
    /// Gives an entry an `adms:identifier`, which is a node with the identifier as its notation.
    fn add_other_identifier(&mut self, entry: Cow<'a, Node>, notation: Object) {
        let blank = self.blanks;
        self.blanks = blank.wrapping_add(1);
        let node: Cow<'_, Node> = Cow::Owned(Node::Blank(blank));
        let class = Object::Iri(ADMS_CLASS_IDENTIFIER.to_owned());
        self.triples.extend([
            (entry, Cow::Borrowed(ADMS_IDENTIFIER), Cow::Owned(Object::Blank(blank))),
            (node.clone(), Cow::Borrowed(term::RDF_TYPE), Cow::Owned(class)),
            (node, Cow::Borrowed(SKOS_NOTATION), Cow::Owned(notation)),
        ]);
    }

    /// Sets each entry's `dcterms:identifier` to its IRI. The agency's own identifiers move to
    /// `adms:identifier`, DCAT-AP's property for other identifiers.
    #[must_use]
    #[doc(hidden)]
    pub fn identified_by_iri<'b>(mut self, entries: impl IntoIterator<Item = &'b str>) -> Self {
        let entries: BTreeSet<&str> = entries.into_iter().collect();
        for (subject, predicate, object) in core::mem::take(&mut self.triples) {
            let entry = subject.iri().filter(|iri| entries.contains(iri));
            let is_identifier_of_entry = entry.is_some() && *predicate == *term::DCTERMS_IDENTIFIER;
            if !is_identifier_of_entry {
                self.triples.push((subject, predicate, object));
                continue;
            }

            let literal = match &*object {
                Object::Literal(_) => object.clone().into_owned(),
                Object::Iri(iri) => Object::plain(iri.clone()),
                Object::Blank(_) => {
                    self.triples.push((subject, Cow::Borrowed(ADMS_IDENTIFIER), object));
                    continue;
                }
            };
            let repeats_iri = literal.text() == entry;
            if !repeats_iri {
                self.add_other_identifier(subject, literal);
            }
        }

        for iri in entries {
            self.say(iri, term::DCTERMS_IDENTIFIER, Object::plain(iri));
        }
        self
    }
}
