//! Accessors for descriptions and their terms, shared by the importers, checks and exporters.

use dela_protocol::dcat::term::XSD;
use dela_protocol::description::{Description, Literal, LiteralKind, Node, Object, Triple};

pub(crate) trait DescriptionExt {
    /// Returns the node of the described entity.
    fn entity(&self) -> Node;

    /// Returns a copy of each triple.
    fn owned_triples(&self) -> impl Iterator<Item = Triple>;
}

impl DescriptionExt for Description {
    fn entity(&self) -> Node {
        Node::Iri(self.iri().to_owned())
    }

    fn owned_triples(&self) -> impl Iterator<Item = Triple> {
        self.triples().map(|(s, p, o)| (s.clone(), p.to_owned(), o.clone()))
    }
}

/// Returns a node in the object position.
pub(crate) fn object_of(node: &Node) -> Object {
    match node {
        Node::Iri(iri) => Object::Iri(iri.clone()),
        Node::Blank(number) => Object::Blank(*number),
    }
}

/// Returns a value's IRI, unless it is a blank node or a literal.
pub(crate) fn iri_of(object: &Object) -> Option<&str> {
    if let Object::Iri(iri) = object { Some(iri) } else { None }
}

/// Returns the language tag of a literal.
pub(crate) fn tag_of(object: &Object) -> Option<&str> {
    match object {
        Object::Literal(Literal { kind: LiteralKind::Language(tag), .. }) => Some(tag),
        _ => None,
    }
}

/// Returns the datatype IRI of a typed literal.
pub(crate) fn datatype_of(object: &Object) -> Option<&str> {
    match object {
        Object::Literal(Literal { kind: LiteralKind::Typed(datatype), .. }) => Some(datatype),
        _ => None,
    }
}

/// Returns the local name of a literal's XML Schema datatype, such as `date`.
pub(crate) fn xsd_type_of(object: &Object) -> Option<&str> {
    datatype_of(object)?.strip_prefix(XSD)
}
