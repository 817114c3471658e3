//! The description in a record: a complete RDF graph about one entity.
//!
//! A description is a small graph that contains the entity and everything reachable from it
//! (distributions, agents, contacts, places, periods, checksums). It keeps every property,
//! including unknown ones.
//!
//! Invariant: equal graphs have equal bytes. Subjects, properties and objects are sorted and
//! deduplicated, the entity comes first, and the caller numbers blank nodes canonically (the
//! importers use RDFC-1.0). An unchanged dataset can therefore be detected by comparing bytes.
//!
//! In CBOR, a description is an array of subjects `[name, properties]`, and each property is
//! `[predicate, objects]`. An IRI is a text string, a blank node is an unsigned integer, and a
//! literal is an array `[text]`, `[text, language]` or `[text, null, datatype]`.

use std::borrow::Cow;

use serde::ser::SerializeSeq as _;
use serde::{Serialize, Serializer};
use smallvec::{SmallVec, smallvec};

use crate::codec::{self, CodecError};
use crate::limits::{DESCRIPTION_BYTES_MAX, IRI_BYTES_MAX, TRIPLES_MAX};

mod read;

/// The maximum number of properties for a linear search. Most predicates differ in length, whereas
/// a binary search has to compare their common namespace prefix.
const SCANNED_MAX: usize = 48;

/// The subject of a triple.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Node {
    /// An absolute IRI.
    Iri(String),
    /// A blank node, numbered within its description.
    Blank(u32),
}

/// The object of a triple.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Object {
    /// An absolute IRI.
    Iri(String),
    /// A blank node, numbered within its description.
    Blank(u32),
    /// A literal value.
    Literal(Literal),
}

/// An RDF literal; a plain one is an `xsd:string`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Literal {
    /// The lexical form, exactly as published.
    pub text: String,
    /// Its language or datatype.
    pub kind: LiteralKind,
}

/// A literal's language or datatype.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum LiteralKind {
    /// Neither, which means `xsd:string`.
    Plain,
    /// Its language, a BCP 47 tag.
    Language(String),
    /// Its datatype, an absolute IRI other than `xsd:string`.
    Typed(String),
}

/// One subject of a description, with all its properties.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Subject {
    /// The node that is described.
    pub name: Node,
    /// Its properties, sorted by predicate.
    pub properties: Vec<Property>,
}

/// One property of a subject, with all its values.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Property {
    /// The predicate, an absolute IRI.
    pub predicate: Cow<'static, str>,
    /// The values, sorted.
    pub objects: SmallVec<[Object; 1]>,
}

/// A graph about one entity. See the [module](self) for its form and bytes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Description {
    subjects: Vec<Subject>,
}

/// Why triples do not form a description.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DescriptionError {
    /// No triple has the entity as its subject.
    #[error("no triple has {0} as its subject")]
    NothingAbout(String),
    /// More triples than a description may have.
    #[error("the description has {triples} triples, but the limit is {TRIPLES_MAX}")]
    TooManyTriples {
        /// The number of triples.
        triples: usize,
    },
    /// An IRI, language tag or datatype is too long.
    #[error("an IRI or language tag is {bytes} bytes long, but the limit is {IRI_BYTES_MAX}")]
    TooLongName {
        /// Its length.
        bytes: usize,
    },
    /// The description does not fit in a record.
    #[error("the description is {bytes} bytes long, but the limit is {DESCRIPTION_BYTES_MAX}")]
    TooLarge {
        /// Its encoded length.
        bytes: usize,
    },
}

/// One triple: subject, predicate, object.
pub type Triple = (Node, String, Object);

/// Sorts triples, removes duplicates, and groups them by subject and then by predicate.
fn group_by_subject(mut triples: Vec<Triple>) -> Vec<Subject> {
    triples.sort();
    triples.dedup();

    let mut subjects: Vec<Subject> = Vec::new();
    for (name, predicate, object) in triples {
        let predicate = Cow::Owned(predicate);
        // After sorting, a triple can only belong to the last subject and its last property.
        let Some(subject) = subjects.last_mut().filter(|last| last.name == name) else {
            let properties = vec![Property { predicate, objects: smallvec![object] }];
            subjects.push(Subject { name, properties });
            continue;
        };
        match subject.properties.last_mut().filter(|last| last.predicate == predicate) {
            Some(property) => property.objects.push(object),
            None => subject.properties.push(Property { predicate, objects: smallvec![object] }),
        }
    }
    subjects
}

impl Description {
    /// Builds the description of the entity `iri` from triples in any order.
    pub fn new(
        iri: &str,
        triples: impl IntoIterator<Item = Triple>,
    ) -> Result<Self, DescriptionError> {
        let mut subjects = group_by_subject(triples.into_iter().collect());

        // Move the entity to the front, and leave the other subjects in order.
        let entity_index = subjects.iter().position(|subject| subject.name.iri() == Some(iri));
        let Some(through_entity) = entity_index.and_then(|index| subjects.get_mut(..=index)) else {
            return Err(DescriptionError::NothingAbout(iri.to_owned()));
        };
        through_entity.rotate_right(1);

        let description = Self { subjects };
        description.check_limits()?;
        let bytes = codec::encoded_length(&description.subjects);
        if bytes > DESCRIPTION_BYTES_MAX {
            return Err(DescriptionError::TooLarge { bytes });
        }
        Ok(description)
    }

    /// Decodes a description, and rejects any encoding that is not canonical.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        read::subjects(bytes).map(|subjects| Self { subjects })
    }

    /// Validates like [`Description::decode`] but without copying, and returns the entity's IRI.
    pub fn validate(bytes: &[u8]) -> Result<&str, CodecError> {
        read::walk(bytes, |_| {})
    }

    /// Returns the canonical encoding.
    pub fn encode(&self) -> Vec<u8> {
        codec::encode_within(&self.subjects, codec::encoded_length(&self.subjects))
    }

    /// Returns the IRI of the entity described.
    pub fn iri(&self) -> &str {
        match self.subjects.first().map(|subject| &subject.name) {
            Some(Node::Iri(iri)) => iri,
            Some(Node::Blank(_)) | None => "",
        }
    }

    /// Returns the subjects: the entity first, the others sorted.
    pub fn subjects(&self) -> &[Subject] {
        &self.subjects
    }

    /// Returns all triples, in encoded order.
    pub fn triples(&self) -> impl Iterator<Item = (&Node, &str, &Object)> {
        self.subjects.iter().flat_map(|subject| {
            subject.properties.iter().flat_map(move |property| {
                property
                    .objects
                    .iter()
                    .map(move |object| (&subject.name, &*property.predicate, object))
            })
        })
    }

    /// Returns the values of `predicate` for `subject`.
    pub fn objects(&self, subject: &Node, predicate: &str) -> &[Object] {
        self.subject(subject).map_or(&[], |subject| subject.objects(predicate))
    }

    /// Returns the values of a property of the described entity itself.
    #[doc(hidden)]
    pub fn entity_objects(&self, predicate: &str) -> &[Object] {
        self.objects(&Node::Iri(self.iri().to_owned()), predicate)
    }

    /// Returns the subject with this name, with all its properties.
    pub fn subject(&self, name: &Node) -> Option<&Subject> {
        let (first, rest) = self.subjects.split_first()?;
        if first.name == *name {
            return Some(first);
        }
        let found = rest.binary_search_by(|subject| subject.name.cmp(name)).ok()?;
        rest.get(found)
    }

    /// Checks all limits except the encoded size.
    fn check_limits(&self) -> Result<(), DescriptionError> {
        let triples = self.triples().count();
        if triples > TRIPLES_MAX {
            return Err(DescriptionError::TooManyTriples { triples });
        }
        for (subject, predicate, object) in self.triples() {
            let names = [subject.iri(), Some(predicate), object.name()];
            let bytes = names.into_iter().flatten().map(str::len).max().unwrap_or(0);
            if bytes > IRI_BYTES_MAX {
                return Err(DescriptionError::TooLongName { bytes });
            }
        }
        Ok(())
    }
}

/// Compares two predicates. It checks the length and last byte first, because those usually differ.
fn is_same(one: &str, other: &str) -> bool {
    one.len() == other.len() && one.as_bytes().last() == other.as_bytes().last() && one == other
}

impl Subject {
    /// Returns the values of `predicate`.
    pub fn objects(&self, predicate: &str) -> &[Object] {
        let all = &self.properties;
        let found = if all.len() <= SCANNED_MAX {
            all.iter().position(|one| is_same(&one.predicate, predicate))
        } else {
            all.binary_search_by(|one| (*one.predicate).cmp(predicate)).ok()
        };
        found.and_then(|found| all.get(found)).map_or(&[], |property| &property.objects)
    }
}

impl Node {
    /// Returns the IRI, unless this is a blank node.
    pub fn iri(&self) -> Option<&str> {
        match self {
            Self::Iri(iri) => Some(iri),
            Self::Blank(_) => None,
        }
    }
}

impl Object {
    /// Creates a plain literal.
    pub fn plain(text: impl Into<String>) -> Self {
        Self::Literal(Literal { text: text.into(), kind: LiteralKind::Plain })
    }

    /// Creates a language-tagged literal.
    pub fn in_language(text: impl Into<String>, language: impl Into<String>) -> Self {
        Self::Literal(Literal { text: text.into(), kind: LiteralKind::Language(language.into()) })
    }

    /// Creates a typed literal.
    pub fn typed(text: impl Into<String>, datatype: impl Into<String>) -> Self {
        Self::Literal(Literal { text: text.into(), kind: LiteralKind::Typed(datatype.into()) })
    }

    /// Returns the object as the subject of further triples, unless it is a
    /// literal.
    pub fn as_node(&self) -> Option<Node> {
        match self {
            Self::Iri(iri) => Some(Node::Iri(iri.clone())),
            Self::Blank(number) => Some(Node::Blank(*number)),
            Self::Literal(_) => None,
        }
    }

    /// Returns the IRI or the literal's text; `None` for a blank node.
    pub fn text(&self) -> Option<&str> {
        match self {
            Self::Iri(iri) => Some(iri),
            Self::Blank(_) => None,
            Self::Literal(literal) => Some(&literal.text),
        }
    }

    /// Returns the part that has an IRI's length limit: the IRI, language or datatype.
    fn name(&self) -> Option<&str> {
        match self {
            Self::Iri(iri) => Some(iri),
            Self::Blank(_) => None,
            Self::Literal(literal) => match &literal.kind {
                LiteralKind::Plain => None,
                LiteralKind::Language(name) | LiteralKind::Typed(name) => Some(name),
            },
        }
    }
}

impl Serialize for Node {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Iri(iri) => serializer.serialize_str(iri),
            Self::Blank(number) => serializer.serialize_u32(*number),
        }
    }
}

impl Serialize for Object {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let literal = match self {
            Self::Iri(iri) => return serializer.serialize_str(iri),
            Self::Blank(number) => return serializer.serialize_u32(*number),
            Self::Literal(literal) => literal,
        };

        // A literal is `[text]`, `[text, language]` or `[text, null, datatype]`.
        let (length, language, datatype) = match &literal.kind {
            LiteralKind::Plain => (1, None, None),
            LiteralKind::Language(language) => (2, Some(language), None),
            LiteralKind::Typed(datatype) => (3, None, Some(datatype)),
        };

        let mut seq = serializer.serialize_seq(Some(length))?;
        seq.serialize_element(&literal.text)?;
        if length > 1 {
            seq.serialize_element(&language)?;
        }
        if length > 2 {
            seq.serialize_element(&datatype)?;
        }
        seq.end()
    }
}

impl Serialize for Subject {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (&self.name, &self.properties).serialize(serializer)
    }
}

impl Serialize for Property {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (&*self.predicate, self.objects.as_slice()).serialize(serializer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn five_triples() -> Vec<Triple> {
        let dataset = Node::Iri("https://example.org/d".to_owned());
        vec![
            (dataset.clone(), "urn:title".to_owned(), Object::in_language("Luft", "sv")),
            (dataset.clone(), "urn:title".to_owned(), Object::in_language("Air", "en")),
            (dataset.clone(), "urn:size".to_owned(), Object::typed("5", "urn:integer")),
            (dataset, "urn:contact".to_owned(), Object::Blank(0)),
            (Node::Blank(0), "urn:name".to_owned(), Object::plain("Registrator")),
        ]
    }

    #[test]
    fn the_order_and_repetition_of_triples_do_not_change_the_bytes() {
        let forward = Description::new("https://example.org/d", five_triples()).unwrap();
        let backward = five_triples().into_iter().rev().chain(five_triples());
        let backward = Description::new("https://example.org/d", backward).unwrap();
        assert_eq!(forward.encode(), backward.encode());
        assert_eq!(Description::decode(&forward.encode()), Ok(forward));
    }

    #[test]
    fn values_are_found_by_subject_and_predicate() {
        let dataset = Node::Iri("https://example.org/d".to_owned());
        let contact = Node::Blank(0);
        let triples = [
            (dataset.clone(), "urn:title".to_owned(), Object::in_language("Luft", "sv")),
            (dataset.clone(), "urn:title".to_owned(), Object::in_language("Air", "en")),
            (dataset.clone(), "urn:contact".to_owned(), Object::Blank(0)),
            (contact.clone(), "urn:name".to_owned(), Object::plain("Registrator")),
        ];

        let description = Description::new("https://example.org/d", triples).unwrap();

        assert_eq!(description.iri(), "https://example.org/d");
        assert_eq!(description.objects(&dataset, "urn:title").len(), 2);
        assert_eq!(description.objects(&contact, "urn:name"), [Object::plain("Registrator")]);
        assert_eq!(description.objects(&dataset, "urn:none"), []);
    }

    #[test]
    fn a_description_in_any_other_order_is_refused() {
        let description = Description::new("https://example.org/d", five_triples()).unwrap();
        let mut subjects = description.subjects.clone();
        subjects.reverse();
        assert!(Description::decode(&codec::encode(&subjects)).is_err());
    }

    #[test]
    fn triples_about_something_else_do_not_describe_the_entity() {
        assert_eq!(
            Description::new("urn:other", five_triples()),
            Err(DescriptionError::NothingAbout("urn:other".to_owned()))
        );
    }
}
