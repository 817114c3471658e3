//! The description parser: a single pass over the bytes, used for both validation and decoding.
//!
//! Invariant: bytes are accepted if and only if they are the encoding of a description that
//! [`Description::new`](super::Description::new) can build. Nodes that disagreed on this would show
//! different records.

use std::borrow::Cow;

use smallvec::SmallVec;

use super::{Literal, LiteralKind, Node, Object, Property, Subject, is_same};
use crate::codec::{CodecError, Item, Items};
use crate::dcat::term;
use crate::limits::{DESCRIPTION_BYTES_MAX, IRI_BYTES_MAX, TRIPLES_MAX};

/// The predicates of nearly all triples, most frequent first. They are borrowed instead of
/// allocated.
const COMMON: &[&str] = &[
    term::RDF_TYPE,
    term::DCTERMS_TITLE,
    term::DCTERMS_DESCRIPTION,
    term::DCAT_ACCESS_URL,
    term::DCAT_DOWNLOAD_URL,
    term::DCTERMS_FORMAT,
    term::DCAT_MEDIA_TYPE,
    term::DCTERMS_LICENSE,
    term::DCTERMS_ISSUED,
    term::DCTERMS_MODIFIED,
    term::DCTERMS_LANGUAGE,
    term::DCAT_BYTE_SIZE,
    term::DCAT_KEYWORD,
    term::DCAT_THEME,
    term::DCAT_DISTRIBUTION,
    term::DCAT_CONTACT_POINT,
    term::DCAT_LANDING_PAGE,
    term::DCAT_DATASET,
    term::DCAT_START_DATE,
    term::DCAT_END_DATE,
    term::DCTERMS_PUBLISHER,
    term::DCTERMS_IDENTIFIER,
    term::DCTERMS_ACCESS_RIGHTS,
    term::DCTERMS_ACCRUAL_PERIODICITY,
    term::DCTERMS_SPATIAL,
    term::DCTERMS_TEMPORAL,
    term::DCTERMS_CONFORMS_TO,
    term::DCTERMS_TYPE,
    term::FOAF_NAME,
    term::FOAF_HOMEPAGE,
    term::VCARD_FN,
    term::VCARD_HAS_EMAIL,
];

/// The maximum number of properties or values to preallocate, whatever count the input claims.
const PREALLOCATED_MAX: usize = 64;

const BEYOND_LIMITS: CodecError = CodecError::Invalid("a description beyond its limits");

/// A borrowed [`Node`]. Each of the three borrowed types sorts like its owned form.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum NodeRef<'a> {
    Iri(&'a str),
    Blank(u32),
}

/// A borrowed [`Object`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ObjectRef<'a> {
    Node(NodeRef<'a>),
    Literal(&'a str, KindRef<'a>),
}

/// A borrowed [`LiteralKind`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum KindRef<'a> {
    Plain,
    Language(&'a str),
    Typed(&'a str),
}

/// A parser event. Subjects and predicates include the claimed number of properties or values.
pub(super) enum Step<'a> {
    Subject(NodeRef<'a>, usize),
    Predicate(&'a str, usize),
    Object(ObjectRef<'a>),
}

/// Validates a description, passes each of its parts to a callback, and returns the IRI of its
/// entity.
pub(super) fn walk<'a>(
    bytes: &'a [u8],
    mut visit: impl FnMut(Step<'a>),
) -> Result<&'a str, CodecError> {
    let mut items = Items::of(bytes, DESCRIPTION_BYTES_MAX)?;
    let mut entity = None;
    let mut last_subject = None;
    let mut triples = 0_usize;

    // A description is an array of `[subject, properties]`.
    for _ in 0..items.non_empty_array()? {
        items.expect_item(Item::Array(2))?;
        let ObjectRef::Node(subject) = read_object(&mut items)? else {
            return Err(items.malformed());
        };
        // The entity comes first. The other subjects follow in ascending order, without it.
        match entity {
            None => entity = Some(subject),
            Some(entity) if entity == subject => return Err(CodecError::NotDeterministic),
            Some(_) => check_ascending(&mut last_subject, subject)?,
        }

        let property_count = items.non_empty_array()?;
        visit(Step::Subject(subject, property_count));
        walk_properties(&mut items, property_count, &mut triples, &mut visit)?;
    }

    items.end()?;
    let Some(NodeRef::Iri(iri)) = entity else { return Err(CodecError::NotDeterministic) };
    Ok(iri)
}

/// Validates and visits a subject's properties, and adds their objects to the count of `triples`.
fn walk_properties<'a>(
    items: &mut Items<'a>,
    property_count: usize,
    triples: &mut usize,
    visit: &mut impl FnMut(Step<'a>),
) -> Result<(), CodecError> {
    let mut last_predicate = None;
    // A property is `[predicate, objects]`.
    for _ in 0..property_count {
        items.expect_item(Item::Array(2))?;
        let predicate = within_iri_limit(items.text()?)?;
        check_ascending(&mut last_predicate, predicate)?;

        let object_count = items.non_empty_array()?;
        *triples = triples.saturating_add(object_count);
        if *triples > TRIPLES_MAX {
            return Err(BEYOND_LIMITS);
        }
        visit(Step::Predicate(predicate, object_count));

        let mut last_object = None;
        for _ in 0..object_count {
            let object = read_object(items)?;
            check_ascending(&mut last_object, object)?;
            visit(Step::Object(object));
        }
    }
    Ok(())
}

/// Checks that `next` sorts after `last`, and replaces `last` with it.
fn check_ascending<T: Ord + Copy>(last: &mut Option<T>, next: T) -> Result<(), CodecError> {
    if last.replace(next) < Some(next) { Ok(()) } else { Err(CodecError::NotDeterministic) }
}

const fn within_iri_limit(name: &str) -> Result<&str, CodecError> {
    if name.len() > IRI_BYTES_MAX { Err(BEYOND_LIMITS) } else { Ok(name) }
}

/// Reads an object. Text is an IRI, a number is a blank node, and an array is a literal.
fn read_object<'a>(items: &mut Items<'a>) -> Result<ObjectRef<'a>, CodecError> {
    // A literal is `[text]`, `[text, language]` or `[text, null, datatype]`.
    Ok(match items.item()? {
        Item::Text(iri) => ObjectRef::Node(NodeRef::Iri(within_iri_limit(iri)?)),
        Item::Unsigned(number) => ObjectRef::Node(NodeRef::Blank(number)),
        Item::Array(1) => ObjectRef::Literal(items.text()?, KindRef::Plain),
        Item::Array(2) => {
            ObjectRef::Literal(items.text()?, KindRef::Language(within_iri_limit(items.text()?)?))
        }
        Item::Array(3) => {
            let text = items.text()?;
            items.expect_item(Item::Null)?;
            ObjectRef::Literal(text, KindRef::Typed(within_iri_limit(items.text()?)?))
        }
        Item::Array(_) | Item::Null => return Err(items.malformed()),
    })
}

/// Reads the subjects of a description.
pub(super) fn subjects(bytes: &[u8]) -> Result<Vec<Subject>, CodecError> {
    let mut subjects: Vec<Subject> = Vec::new();
    walk(bytes, |step| match step {
        Step::Subject(name, count) => {
            let properties = Vec::with_capacity(count.min(PREALLOCATED_MAX));
            subjects.push(Subject { name: name.copied(), properties });
        }
        Step::Predicate(predicate, count) => {
            // A common predicate is borrowed from the static list, which saves an allocation.
            let predicate = match COMMON.iter().find(|common| is_same(common, predicate)) {
                Some(common) => Cow::Borrowed(*common),
                None => Cow::Owned(predicate.to_owned()),
            };
            let objects = SmallVec::with_capacity(count.min(PREALLOCATED_MAX));
            if let Some(subject) = subjects.last_mut() {
                subject.properties.push(Property { predicate, objects });
            }
        }
        Step::Object(object) => {
            if let Some(property) = subjects.last_mut().and_then(|last| last.properties.last_mut())
            {
                property.objects.push(object.copied());
            }
        }
    })?;
    Ok(subjects)
}

impl NodeRef<'_> {
    fn copied(self) -> Node {
        match self {
            Self::Iri(iri) => Node::Iri(iri.to_owned()),
            Self::Blank(number) => Node::Blank(number),
        }
    }
}

impl ObjectRef<'_> {
    fn copied(self) -> Object {
        let (text, kind) = match self {
            Self::Node(NodeRef::Iri(iri)) => return Object::Iri(iri.to_owned()),
            Self::Node(NodeRef::Blank(number)) => return Object::Blank(number),
            Self::Literal(text, KindRef::Plain) => (text, LiteralKind::Plain),
            Self::Literal(text, KindRef::Language(tag)) => {
                (text, LiteralKind::Language(tag.into()))
            }
            Self::Literal(text, KindRef::Typed(iri)) => (text, LiteralKind::Typed(iri.into())),
        };
        Object::Literal(Literal { text: text.to_owned(), kind })
    }
}

#[cfg(test)]
mod tests {
    use serde::{Deserialize, Serialize};

    use super::*;
    use crate::codec;
    use crate::description::Description;

    #[derive(Clone, Serialize, Deserialize)]
    #[serde(untagged)]
    enum RawTerm {
        Iri(String),
        Blank(u32),
        Literal(Vec<Option<String>>),
    }

    type Graph = Vec<(RawTerm, Vec<(String, Vec<RawTerm>)>)>;

    impl RawTerm {
        fn object(&self) -> Option<Object> {
            Some(match self {
                Self::Iri(iri) => Object::Iri(iri.clone()),
                Self::Blank(number) => Object::Blank(*number),
                Self::Literal(parts) => match parts.as_slice() {
                    [Some(text)] => Object::plain(text),
                    [Some(text), Some(language)] => Object::in_language(text, language),
                    [Some(text), None, Some(datatype)] => Object::typed(text, datatype),
                    _ => return None,
                },
            })
        }
    }

    /// Decodes with the CBOR crate, following the module's invariant literally.
    fn decode_by_definition(bytes: &[u8]) -> Option<Description> {
        let graph: Graph = codec::decode(bytes, DESCRIPTION_BYTES_MAX).ok()?;
        let (RawTerm::Iri(entity), _) = graph.first()? else { return None };
        let mut triples = Vec::new();
        for (subject, properties) in &graph {
            for (predicate, objects) in properties {
                for object in objects {
                    triples.push((
                        subject.object()?.as_node()?,
                        predicate.clone(),
                        object.object()?,
                    ));
                }
            }
        }
        Description::new(entity, triples).ok().filter(|made| made.encode() == bytes)
    }

    /// Returns whether the bytes are a description, and asserts that all three decoders agree.
    fn accepted_by_all_decoders(bytes: &[u8]) -> bool {
        let expected = decode_by_definition(bytes);
        assert_eq!(Description::decode(bytes).ok(), expected, "{bytes:02x?}");
        assert_eq!(Description::validate(bytes).ok(), expected.as_ref().map(Description::iri));
        expected.is_some()
    }

    /// Returns a description with every form of term, and every width of number and of length.
    fn description_with_every_form() -> Description {
        let objects = [0, 24, 256, 65_536].map(Object::Blank).into_iter().chain([
            Object::Iri("å".to_owned()),
            Object::plain("a"),
            Object::in_language("a", "b"),
            Object::typed("a", "a"),
            Object::plain("b".repeat(24)),
        ]);
        let [a, b, c] = ["a", "b", "c"].map(|iri| Node::Iri(iri.to_owned()));
        let others =
            [a, b.clone(), c, Node::Blank(1)].map(|name| (name, "q".to_owned(), Object::Blank(1)));
        let triples = objects.map(|object| (b.clone(), "p".to_owned(), object)).chain(others);
        Description::new("b", triples).unwrap()
    }

    fn assert_decoders_agree(bytes: &[u8]) {
        accepted_by_all_decoders(bytes);
    }

    #[test]
    fn the_parser_agrees_with_the_definition_for_any_single_byte_edit() {
        let bytes = description_with_every_form().encode();
        assert!(accepted_by_all_decoders(&bytes));

        for offset in 0..=bytes.len() {
            let (before, rest) = bytes.split_at(offset);
            let after = rest.get(1..).unwrap_or_default();

            let truncated = before;
            let deleted = [before, after].concat();
            assert_decoders_agree(truncated);
            assert_decoders_agree(&deleted);
            for byte in 0..=u8::MAX {
                let replaced = [before, &[byte], after].concat();
                let inserted = [before, &[byte], rest].concat();
                assert_decoders_agree(&replaced);
                assert_decoders_agree(&inserted);
            }
        }
    }

    /// Returns whether a description with one subject and one predicate is accepted.
    fn accepts(subject: &str, predicate: &str, objects: Vec<RawTerm>) -> bool {
        accepted_by_all_decoders(&codec::encode(&[(subject, [(predicate, objects)])]))
    }

    #[test]
    fn the_limit_on_iris_is_exact_for_every_term_but_a_plain_text() {
        for (bytes, is_within_limit) in [(IRI_BYTES_MAX, true), (IRI_BYTES_MAX + 1, false)] {
            let long = "a".repeat(bytes);
            let part = || Some(long.clone());
            let plain_text = RawTerm::Literal(vec![part()]);
            let with_language = RawTerm::Literal(vec![part(), part()]);
            let with_datatype = RawTerm::Literal(vec![part(), None, part()]);

            assert_eq!(accepts(&long, "p", vec![RawTerm::Blank(0)]), is_within_limit);
            assert_eq!(accepts("s", &long, vec![RawTerm::Blank(u32::MAX)]), is_within_limit);
            assert_eq!(accepts("s", "p", vec![RawTerm::Iri(long.clone())]), is_within_limit);
            assert_eq!(accepts("s", "p", vec![with_language]), is_within_limit);
            assert_eq!(accepts("s", "p", vec![with_datatype]), is_within_limit);
            assert!(accepts("s", "p", vec![plain_text]));
        }
    }

    #[test]
    fn the_limit_on_triples_is_exact() {
        let objects = |count| (0..).map(RawTerm::Blank).take(count).collect();

        assert!(accepts("s", "p", objects(TRIPLES_MAX)));
        assert!(!accepts("s", "p", objects(TRIPLES_MAX + 1)));
    }

    #[test]
    fn empty_lists_are_rejected() {
        let no_objects = Vec::new();
        let no_predicates = codec::encode(&[("s", Graph::new())]);

        assert!(!accepts("s", "p", no_objects));
        assert!(!accepted_by_all_decoders(&no_predicates));
    }

    #[test]
    fn a_blank_node_cannot_be_the_entity() {
        assert!(!accepted_by_all_decoders(&codec::encode(&[(0, [("p", [0])])])));
    }
}
