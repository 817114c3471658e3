//! Exports descriptions as one RDF document.
//!
//! Invariant: statements about the same IRI are merged. Blank nodes from different descriptions
//! stay distinct, because their numbers are local to a description. The exception is equal blank
//! nodes attached to the same IRI: the phone number of a contact that a hundred datasets share is
//! written once, as it was published. Every exported IRI is absolute.
//!
//! Signed descriptions are never modified. Other vocabularies ([`Profile`]) and stricter structure
//! ([`portal`]) are applied during export.

use std::borrow::Cow;
use std::collections::HashMap;

use dela_protocol::description::{Description, Node, Object, Triple};

use crate::rdf::{self, Format};

mod data_json;
#[doc(hidden)]
pub mod files;
#[doc(hidden)]
pub mod handover;
mod identifier;
mod merge;
#[doc(hidden)]
pub mod national;
pub mod portal;
mod profile;
#[doc(hidden)]
pub mod renaming;

pub use data_json::data_json;
pub use profile::Profile;

/// Writes one description, the entity first.
pub fn description(description: &Description, format: Format) -> Vec<u8> {
    rdf::write(description.triples(), format)
}

/// Writes many descriptions as one document: sorted by subject, each triple
/// once.
pub fn catalogue<'a>(
    descriptions: impl IntoIterator<Item = &'a Description>,
    format: Format,
) -> Vec<u8> {
    Document::of(descriptions).write(format)
}

/// An RDF document under construction: the triples of one graph.
#[derive(Debug, Clone, Default)]
pub struct Document<'a> {
    triples: Vec<merge::Triple<'a>>,
    /// The number that the next blank node gets.
    blanks: u32,
}

impl<'a> Document<'a> {
    /// Merges descriptions into one document.
    pub fn of(descriptions: impl IntoIterator<Item = &'a Description>) -> Self {
        merge::merge(descriptions, |_, _| HashMap::new())
    }

    /// Adds a triple.
    pub fn say(&mut self, subject: &str, predicate: &'a str, object: Object) {
        let subject = Cow::Owned(Node::Iri(subject.to_owned()));
        self.triples.push((subject, Cow::Borrowed(predicate), Cow::Owned(object)));
    }

    /// Translates the document to the vocabularies of a profile.
    #[must_use]
    pub fn in_profile(mut self, profile: Profile) -> Self {
        self.tidy();
        profile.translate(&mut self.triples, &mut self.blanks);
        self
    }

    /// Offsets the blank node numbers by a hash of `name`, so that different pages use different
    /// labels. Labels are local to a document, but some clients ignore that when they merge pages,
    /// as rdflib does with JSON-LD, and would merge the contacts of different datasets.
    #[must_use]
    pub fn with_blanks_of(mut self, name: &str) -> Self {
        let hash = blake3::hash(name.as_bytes());
        let offset = hash.as_bytes().first_chunk().map_or(0, |bytes| u32::from_be_bytes(*bytes));
        for (subject, _, object) in &mut self.triples {
            if let Node::Blank(number) = &**subject {
                *subject = Cow::Owned(Node::Blank(number.wrapping_add(offset)));
            }
            if let Object::Blank(number) = &**object {
                *object = Cow::Owned(Object::Blank(number.wrapping_add(offset)));
            }
        }
        self.blanks = self.blanks.wrapping_add(offset);
        self
    }

    /// Serialises the document, sorted by subject and without duplicates.
    pub fn write(mut self, format: Format) -> Vec<u8> {
        self.tidy();
        rdf::write(self.triples(), format)
    }

    /// Returns the triples and an upper bound on the number of blank nodes.
    pub fn into_parts(mut self) -> (Vec<Triple>, u32) {
        self.tidy();
        let owned = self.triples.into_iter().map(|(subject, predicate, object)| {
            (subject.into_owned(), predicate.into_owned(), object.into_owned())
        });
        (owned.collect(), self.blanks)
    }

    fn triples(&self) -> impl Iterator<Item = (&Node, &str, &Object)> {
        self.triples
            .iter()
            .map(|(subject, predicate, object)| (&**subject, &**predicate, &**object))
    }

    fn tidy(&mut self) {
        self.triples.sort_unstable();
        self.triples.dedup();
    }
}

#[cfg(test)]
mod tests;
