//! Serialises triples as RDF.
//!
//! Descriptions also come from peers, which may have validated them less strictly. The output is
//! valid for any input: IRIs and language tags are repaired again, and a value that a format cannot
//! express is written as its closest equivalent.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::io;

use dela_protocol::dcat::term::RDF_TYPE;
use dela_protocol::description::{Node, Object};
use oxjsonld::JsonLdSerializer;
use oxrdf::{BlankNode, GraphName, Literal, NamedNode, NamedOrBlankNode, Quad, Term, Triple};
use oxrdfxml::RdfXmlSerializer;
use oxttl::{NQuadsSerializer, NTriplesSerializer, TriGSerializer, TurtleSerializer};

use super::Format;
use super::builder::language_tag;
use super::iri::{FALLBACK, repair};
use super::namespace;
use crate::triples::{datatype_of, tag_of};

/// The prefixes used in output, as in DCAT-AP and its profiles.
const PREFIXES: [(&str, &str); 18] = [
    ("adms", "http://www.w3.org/ns/adms#"),
    ("dcat", "http://www.w3.org/ns/dcat#"),
    ("dcatap", "http://data.europa.eu/r5r/"),
    ("dcterms", "http://purl.org/dc/terms/"),
    ("foaf", "http://xmlns.com/foaf/0.1/"),
    ("geo", "http://www.opengis.net/ont/geosparql#"),
    ("hydra", namespace::HYDRA),
    ("locn", "http://www.w3.org/ns/locn#"),
    ("odrs", "http://schema.theodi.org/odrs#"),
    ("org", "http://www.w3.org/ns/org#"),
    ("owl", "http://www.w3.org/2002/07/owl#"),
    ("prov", "http://www.w3.org/ns/prov#"),
    ("rdfs", "http://www.w3.org/2000/01/rdf-schema#"),
    ("schema", "http://schema.org/"),
    ("skos", "http://www.w3.org/2004/02/skos/core#"),
    ("spdx", "http://spdx.org/rdf/terms#"),
    ("vcard", "http://www.w3.org/2006/vcard/ns#"),
    ("xsd", "http://www.w3.org/2001/XMLSchema#"),
];

/// Abbreviates an IRI with a known prefix, as in `dcterms:title`. Other IRIs are unchanged.
pub fn shortened(iri: &str) -> Cow<'_, str> {
    let known = PREFIXES.iter().find_map(|(prefix, namespace)| {
        let name = iri.strip_prefix(namespace)?;
        (!name.is_empty() && !name.contains('/')).then(|| format!("{prefix}:{name}"))
    });
    known.map_or(Cow::Borrowed(iri), Cow::Owned)
}

/// Expands a name with a known prefix to its IRI. Other text is unchanged.
pub(crate) fn expanded(curie: &str) -> String {
    let known = curie.split_once(':').and_then(|(prefix, name)| {
        let (_, namespace) = PREFIXES.iter().find(|(known, _)| *known == prefix)?;
        Some(format!("{namespace}{name}"))
    });
    known.unwrap_or_else(|| curie.to_owned())
}

/// The additional prefixes of feeds.
const FEED_PREFIXES: [(&str, &str); 3] =
    [("as", namespace::AS), ("ldes", namespace::LDES), ("tree", namespace::TREE)];

/// A triple and the name of its graph, which is `None` for the default graph.
pub type InGraph<'a> = (&'a Node, &'a str, &'a Object, Option<&'a str>);

/// Serialises quads as `TriG`, JSON-LD or N-Quads. Other formats merge the graphs. The quads should
/// be grouped by graph, and then by subject.
pub fn write_graphs<'a>(quads: impl IntoIterator<Item = InGraph<'a>>, format: Format) -> Vec<u8> {
    serialise(quads.into_iter().map(to_valid_quad), format, &FEED_PREFIXES)
}

/// Serialises triples, which should be grouped by subject.
///
/// RDF/XML cannot express a property whose IRI does not end in an XML name, or control characters.
/// Such a triple is omitted and its property listed in a comment, and such a character is replaced.
pub fn write<'a>(
    triples: impl IntoIterator<Item = (&'a Node, &'a str, &'a Object)>,
    format: Format,
) -> Vec<u8> {
    serialise(triples.into_iter().map(|(s, p, o)| to_valid_quad((s, p, o, None))), format, &[])
}

/// Serialises quads. `extra_prefixes` has further prefixes, for the formats with named graphs.
fn serialise(
    mut quads: impl Iterator<Item = Quad>,
    format: Format,
    extra_prefixes: &[(&str, &str)],
) -> Vec<u8> {
    let written = match format {
        Format::TriG => trig(quads, extra_prefixes),
        Format::JsonLd => json_ld(quads, extra_prefixes),
        Format::NQuads => {
            let mut writer = NQuadsSerializer::new().for_writer(Vec::new());
            quads.try_for_each(|quad| writer.serialize_quad(&quad)).map(|()| writer.finish())
        }
        Format::Turtle => turtle(quads.map(Triple::from)),
        Format::RdfXml => rdf_xml(quads.map(Triple::from)),
        Format::NTriples => {
            let mut writer = NTriplesSerializer::new().for_writer(Vec::new());
            quads
                .try_for_each(|quad| writer.serialize_triple(&Triple::from(quad)))
                .map(|()| writer.finish())
        }
    };
    written.expect("writing valid terms to memory cannot fail")
}

fn turtle(triples: impl Iterator<Item = Triple>) -> io::Result<Vec<u8>> {
    let mut serializer = TurtleSerializer::new();
    for (prefix, namespace) in PREFIXES {
        serializer = serializer.with_prefix(prefix, namespace).map_err(io::Error::other)?;
    }
    let mut writer = serializer.for_writer(Vec::new());
    for triple in triples {
        writer.serialize_triple(&triple)?;
    }
    writer.finish()
}

fn trig(quads: impl Iterator<Item = Quad>, extra_prefixes: &[(&str, &str)]) -> io::Result<Vec<u8>> {
    let mut serializer = TriGSerializer::new();
    for (prefix, namespace) in PREFIXES.iter().chain(extra_prefixes) {
        serializer = serializer.with_prefix(*prefix, *namespace).map_err(io::Error::other)?;
    }
    let mut writer = serializer.for_writer(Vec::new());
    for quad in quads {
        writer.serialize_quad(&quad)?;
    }
    writer.finish()
}

fn json_ld(
    quads: impl Iterator<Item = Quad>,
    extra_prefixes: &[(&str, &str)],
) -> io::Result<Vec<u8>> {
    // `vcard:Kind` may be a name in a context or an IRI of the scheme `vcard`: real
    // catalogues have such IRIs, and then the prefix must not be declared.
    let quads: Vec<Quad> = quads.collect();
    let schemes: BTreeSet<&str> = quads.iter().flat_map(schemes).collect();
    let known = PREFIXES.iter().chain(extra_prefixes).copied();
    let usable: Vec<(&str, &str)> = known.filter(|(prefix, _)| !schemes.contains(prefix)).collect();
    let mut serializer = JsonLdSerializer::new();
    for (prefix, namespace) in usable {
        serializer = serializer.with_prefix(prefix, namespace).map_err(io::Error::other)?;
    }
    let mut writer = serializer.for_writer(Vec::new());
    for quad in quads {
        writer.serialize_quad(&quad)?;
    }
    writer.finish()
}

/// Returns the schemes of the IRIs in a quad.
fn schemes(quad: &Quad) -> impl Iterator<Item = &str> {
    let subject = match &quad.subject {
        NamedOrBlankNode::NamedNode(iri) => Some(iri.as_str()),
        NamedOrBlankNode::BlankNode(_) => None,
    };
    let object = match &quad.object {
        Term::NamedNode(iri) => Some(iri.as_str()),
        Term::Literal(_) | Term::BlankNode(_) => None,
    };
    let graph = match &quad.graph_name {
        GraphName::NamedNode(iri) => Some(iri.as_str()),
        GraphName::BlankNode(_) | GraphName::DefaultGraph => None,
    };
    let iris = [subject, Some(quad.predicate.as_str()), object, graph];
    iris.into_iter().flatten().filter_map(|iri| iri.split(':').next())
}

fn rdf_xml(triples: impl Iterator<Item = Triple>) -> io::Result<Vec<u8>> {
    let mut serializer = RdfXmlSerializer::new();
    for (prefix, namespace) in PREFIXES {
        serializer = serializer.with_prefix(prefix, namespace).map_err(io::Error::other)?;
    }
    let mut writer = serializer.for_writer(Vec::new());

    // The serialiser uses a subject's first type as the element name. A type that is not an XML
    // name is therefore deferred until another triple has opened the element.
    let mut deferred_types: Vec<Triple> = Vec::new();
    let mut open_subject: Option<NamedOrBlankNode> = None;
    let mut left_out = BTreeSet::new();
    for triple in triples {
        if !is_xml_name(triple.predicate.as_str()) {
            left_out.insert(triple.predicate.into_string());
            continue;
        }

        let opens_element = open_subject.as_ref() != Some(&triple.subject);
        if deferred_types.first().is_some_and(|deferred| deferred.subject != triple.subject) {
            left_out.extend(deferred_types.drain(..).map(|deferred| deferred.object.to_string()));
        }
        let is_nameless_type = triple.predicate.as_str() == RDF_TYPE
            && !matches!(&triple.object, Term::NamedNode(class) if is_xml_name(class.as_str()));
        if opens_element && is_nameless_type {
            deferred_types.push(triple);
            continue;
        }

        open_subject = Some(triple.subject.clone());
        writer.serialize_triple(&without_forbidden_characters(triple))?;
        for deferred in deferred_types.drain(..) {
            writer.serialize_triple(&without_forbidden_characters(deferred))?;
        }
    }

    left_out.extend(deferred_types.into_iter().map(|deferred| deferred.object.to_string()));
    Ok(with_left_out_comment(escape_carriage_returns(writer.finish()?), &left_out))
}

/// Lists the properties and classes that were left out, in a comment after the XML declaration.
fn with_left_out_comment(mut xml: Vec<u8>, left_out: &BTreeSet<String>) -> Vec<u8> {
    if left_out.is_empty() {
        return xml;
    }
    let mut comment = "\n<!-- RDF/XML cannot express these properties or classes, so they are \
                       left out. Turtle and JSON-LD have them.\n"
        .to_owned();
    for name in left_out {
        // A comment cannot contain two hyphens in a row.
        let name = name.replace(['\u{FFFE}', '\u{FFFF}'], "");
        comment.extend(["  ", &name.replace("--", "-%2D"), "\n"]);
    }
    comment.push_str("-->");
    let after_declaration = xml.windows(2).position(|end| end == b"?>").map_or(0, |end| end + 2);
    xml.splice(after_declaration..after_declaration, comment.into_bytes());
    xml
}

/// Writes carriage returns as character references, because XML parsers normalise a bare one to a
/// newline. They occur only in literals.
fn escape_carriage_returns(xml: Vec<u8>) -> Vec<u8> {
    if !xml.contains(&b'\r') {
        return xml;
    }
    let mut written = Vec::with_capacity(xml.len());
    for (index, part) in xml.split(|byte| *byte == b'\r').enumerate() {
        written.extend_from_slice(if index == 0 { b"" } else { b"&#13;" });
        written.extend_from_slice(part);
    }
    written
}

/// Returns whether an IRI ends in a valid XML local name.
pub(crate) fn is_xml_name(iri: &str) -> bool {
    let is_name_character = |character: char| {
        character.is_ascii_alphanumeric() || "-._".contains(character) || !character.is_ascii()
    };
    let local = iri.rsplit(|character| !is_name_character(character)).next().unwrap_or_default();
    local.contains(|character: char| character.is_ascii_alphabetic() || character == '_')
}

/// Replaces the characters in a literal that XML 1.0 forbids.
fn without_forbidden_characters(mut triple: Triple) -> Triple {
    let is_forbidden = |character: char| matches!(character, '\0'..='\x08' | '\x0B' | '\x0C' | '\x0E'..='\x1F' | '\u{FFFE}' | '\u{FFFF}');
    if let Term::Literal(literal) = &triple.object
        && literal.value().contains(is_forbidden)
    {
        let (text, datatype, language) = literal.clone().destruct();
        let text = text.replace(is_forbidden, "\u{FFFD}");
        let literal = match (language, datatype) {
            (Some(language), _) => Literal::new_language_tagged_literal_unchecked(text, language),
            (None, Some(datatype)) => Literal::new_typed_literal(text, datatype),
            (None, None) => Literal::new_simple_literal(text),
        };
        triple.object = Term::Literal(literal);
    }
    triple
}

/// Converts a quad to valid terms for the serialisers.
fn to_valid_quad((subject, predicate, object, graph): InGraph<'_>) -> Quad {
    let named = |iri: &str| {
        NamedNode::new_unchecked(repair(iri, &FALLBACK).unwrap_or_else(|| iri.to_owned()))
    };
    let blank = |number: u32| BlankNode::new_unchecked(format!("b{number}"));

    let subject: NamedOrBlankNode = match subject {
        Node::Iri(iri) => named(iri).into(),
        Node::Blank(number) => blank(*number).into(),
    };
    let object: Term = match object {
        Object::Iri(iri) => named(iri).into(),
        Object::Blank(number) => blank(*number).into(),
        Object::Literal(literal) => {
            let text = literal.text.clone();
            match (datatype_of(object), tag_of(object).and_then(language_tag)) {
                (Some(datatype), _) => Literal::new_typed_literal(text, named(datatype)),
                (_, Some(tag)) => Literal::new_language_tagged_literal_unchecked(text, tag),
                (None, None) => Literal::new_simple_literal(text),
            }
            .into()
        }
    };

    let graph_name = graph.map_or(GraphName::DefaultGraph, |name| named(name).into());
    Quad { subject, predicate: named(predicate), object, graph_name }
}
