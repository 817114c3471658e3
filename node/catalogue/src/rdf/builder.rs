//! Builds a graph from parser output, from other graphs or from a format that is not RDF.
//!
//! Invariant: for any input, the graph keeps the guarantees of [`rdf`](super): valid absolute IRIs,
//! well-formed language tags and a limited size. Every repair is reported.

use core::time::Duration;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Instant;

use dela_protocol::dcat::term;
use dela_protocol::description::{Literal, LiteralKind, Object};
use oxiri::Iri;
use oxrdf::{BlankNode, GraphName, NamedOrBlankNode, Quad, Term};

use super::graph::{Annotations, Graph, TermId};
use super::iri::{self, FALLBACK_BASE};
use super::{
    FILE_TEXT_BYTES_MAX, FILE_TRIPLES_MAX, FINDINGS_MAX, Notice, NoticeKind, Noticed, ParseError,
    Remark, lines, shorten, shortened,
};
use crate::language::words;

/// How long reading one file may take: thirty times what 64 MiB take on an old
/// machine.
const PARSE_TIME_MAX: Duration = Duration::from_secs(60);

/// How many triples are read between two looks at the clock.
const TRIPLES_PER_LOOK: usize = 256;

/// The `xsd:string` every plain literal has.
const XSD_STRING: &str = "http://www.w3.org/2001/XMLSchema#string";
/// The datatype of literals in a language, which says nothing without one.
const RDF_LANG_STRING: &str = "http://www.w3.org/1999/02/22-rdf-syntax-ns#langString";

/// Where IANA has the media types that are registered.
pub(crate) const MEDIA_TYPES: &str = "https://www.iana.org/assignments/media-types/";

/// Properties that portals, such as `ArcGIS` Hub, write in the wrong letter case.
const MISSPELT: [(&str, &str); 3] = [
    ("http://www.w3.org/ns/dcat#accessUrl", term::DCAT_ACCESS_URL),
    ("http://www.w3.org/ns/dcat#downloadUrl", term::DCAT_DOWNLOAD_URL),
    ("http://www.w3.org/ns/dcat#endpointUrl", term::DCAT_ENDPOINT_URL),
];

const PROPERTY_SPELLING: NoticeKind = NoticeKind {
    rule: "property-spelling",
    message: words(
        "egenskapen är felstavad och lästes som",
        "the property is misspelt, and was read as",
    ),
    why: words(
        "RDF skiljer på stora och små bokstäver, så andra program hittar inte länkarna.",
        "RDF is case-sensitive, so other programs do not find the links.",
    ),
    remedy: words("Skriv URL med stora bokstäver.", "Write URL in capitals."),
};

/// A graph, and beside it the graphs that have names.
#[derive(Debug, Default)]
pub(crate) struct NamedGraphs {
    /// What stands in no named graph; it knows the terms of all.
    pub(crate) graph: Graph,
    /// What stands in each named one, by its name.
    pub(crate) named: BTreeMap<TermId, Vec<[TermId; 3]>>,
}

impl NamedGraphs {
    /// Returns all as one graph, and reports that their names are lost.
    pub(crate) fn merged(mut self) -> Graph {
        let triples: usize = self.named.values().map(Vec::len).sum();
        if triples > 0 {
            self.graph.warn(Remark::new(Noticed::NamedGraphs { triples }, ""));
            self.graph.extend(self.named.into_values().flatten());
        }
        self.graph
    }
}

/// A graph that is being put together.
#[derive(Debug)]
pub(crate) struct Builder {
    terms: Vec<Arc<Object>>,
    ids: HashMap<Arc<Object>, TermId, foldhash::fast::RandomState>,
    blank_nodes: HashMap<String, TermId>,
    blanks: u32,
    subject: Option<(NamedOrBlankNode, TermId)>,
    text_bytes: usize,
    triples: Vec<[TermId; 3]>,
    named: BTreeMap<TermId, Vec<[TermId; 3]>>,
    named_triples: usize,
    remarks: Vec<Remark>,
    pub(crate) annotations: Annotations,
    /// Relative IRIs that would be media types, if they are used as such.
    media_types: BTreeMap<TermId, String>,
    base: Iri<String>,
    base_given: bool,
    deadline: Option<Instant>,
}

impl Default for Builder {
    fn default() -> Self {
        Self::on(Iri::parse_unchecked(FALLBACK_BASE.to_owned()))
    }
}

impl Builder {
    /// Begins a graph. Relative IRIs are resolved against `base`, else
    /// [`FALLBACK_BASE`].
    pub(crate) fn new(base: Option<&str>) -> Result<Self, ParseError> {
        let Some(base) = base else { return Ok(Self::default()) };
        let base = Iri::parse(base.to_owned()).map_err(bad_base)?;
        Ok(Self { base_given: true, ..Self::on(base) })
    }

    fn on(base: Iri<String>) -> Self {
        Self {
            terms: Vec::new(),
            ids: HashMap::default(),
            blank_nodes: HashMap::new(),
            blanks: 0,
            subject: None,
            text_bytes: 0,
            triples: Vec::new(),
            named: BTreeMap::new(),
            named_triples: 0,
            remarks: Vec::new(),
            annotations: Annotations::default(),
            media_types: BTreeMap::new(),
            base,
            base_given: false,
            deadline: None,
        }
    }

    /// Begins a graph that a parser fills, within the time one file may take.
    pub(super) fn of_file(base: Option<&str>) -> Result<Self, ParseError> {
        let deadline = Some(Instant::now() + PARSE_TIME_MAX);
        Ok(Self { deadline, ..Self::new(base)? })
    }

    /// Takes what a parser says.
    pub(super) fn take(&mut self, quad: Quad) -> Result<(), ParseError> {
        // Most triples have the subject of the one before.
        let subject = match &self.subject {
            Some((before, id)) if *before == quad.subject => *id,
            Some(_) | None => {
                let id = self.node(quad.subject.clone());
                self.subject = Some((quad.subject, id));
                id
            }
        };
        let predicate = self.iri(quad.predicate.into_string());
        let object = match quad.object {
            Term::NamedNode(node) => self.iri(node.into_string()),
            Term::BlankNode(node) => self.blank(node),
            Term::Literal(literal) => self.literal(literal),
        };
        let triple = [subject, predicate, object];
        let name = match quad.graph_name {
            GraphName::DefaultGraph => return self.add(triple),
            GraphName::NamedNode(node) => NamedOrBlankNode::NamedNode(node),
            GraphName::BlankNode(node) => NamedOrBlankNode::BlankNode(node),
        };
        let name = self.node(name);
        self.named.entry(name).or_default().push(triple);
        self.named_triples += 1;
        self.look()
    }

    /// Takes a triple that stands in no named graph.
    pub(super) fn take_triple(&mut self, triple: oxrdf::Triple) -> Result<(), ParseError> {
        self.take(triple.in_graph(GraphName::DefaultGraph))
    }

    /// Adds a triple of terms that are known here.
    pub(crate) fn add(&mut self, triple: [TermId; 3]) -> Result<(), ParseError> {
        self.triples.push(triple);
        self.look()
    }

    /// Adds triples of another graph. Its blank nodes are none of those here.
    pub(crate) fn append(
        &mut self,
        graph: &Graph,
        triples: &[[TermId; 3]],
    ) -> Result<(), ParseError> {
        let mut ids: HashMap<TermId, TermId> = HashMap::new();
        for triple in triples {
            let triple = triple.map(|term| {
                *ids.entry(term).or_insert_with(|| match graph.term(term) {
                    Object::Blank(_) => self.fresh_blank(),
                    other @ (Object::Iri(_) | Object::Literal(_)) => self.id(other.clone()),
                })
            });
            self.add(triple)?;
        }
        Ok(())
    }

    /// Adds what was noticed while reading something.
    pub(crate) fn report(&mut self, remark: Remark) {
        if self.remarks.len() < FINDINGS_MAX {
            self.remarks.push(remark);
        }
    }

    fn look(&self) -> Result<(), ParseError> {
        let triples = self.triples.len() + self.named_triples;
        // A prefix can be as long as the file, and each name that has it as well.
        let is_long = self.text_bytes > FILE_TEXT_BYTES_MAX;
        if is_long || triples.is_multiple_of(TRIPLES_PER_LOOK) {
            self.within_bounds(triples)
        } else {
            Ok(())
        }
    }

    fn within_bounds(&self, triples: usize) -> Result<(), ParseError> {
        let split = "split the catalogue into several files";
        if triples > FILE_TRIPLES_MAX {
            let message = format!("the file has more than the limit of {FILE_TRIPLES_MAX} triples");
            return Err(ParseError::new(None, message, split));
        }
        if self.text_bytes > FILE_TEXT_BYTES_MAX {
            let message = format!(
                "the IRIs and literals expand to more than the limit of {FILE_TEXT_BYTES_MAX} bytes"
            );
            return Err(ParseError::new(None, message, split));
        }
        if self.deadline.is_some_and(|deadline| Instant::now() > deadline) {
            let message = format!("reading took longer than {} seconds", PARSE_TIME_MAX.as_secs());
            return Err(ParseError::new(None, message, split));
        }
        Ok(())
    }

    fn id(&mut self, object: Object) -> TermId {
        match self.ids.get(&object) {
            Some(id) => *id,
            None => self.new_term(object),
        }
    }

    fn new_term(&mut self, object: Object) -> TermId {
        let id = u32::try_from(self.terms.len()).unwrap_or(u32::MAX);
        self.text_bytes = self.text_bytes.saturating_add(object.text().map_or(0, str::len));
        let object = Arc::new(object);
        self.terms.push(Arc::clone(&object));
        self.ids.insert(object, id);
        id
    }

    fn node(&mut self, node: NamedOrBlankNode) -> TermId {
        match node {
            NamedOrBlankNode::NamedNode(node) => self.iri(node.into_string()),
            NamedOrBlankNode::BlankNode(node) => self.blank(node),
        }
    }

    fn blank(&mut self, node: BlankNode) -> TermId {
        if let Some(id) = self.blank_nodes.get(node.as_str()) {
            return *id;
        }
        let id = self.fresh_blank();
        self.blank_nodes.insert(node.into_string(), id);
        id
    }

    /// Makes a blank node that nothing has said anything of yet.
    pub(crate) fn fresh_blank(&mut self) -> TermId {
        let number = self.blanks;
        self.blanks = self.blanks.saturating_add(1);
        self.id(Object::Blank(number))
    }

    /// Returns the term of an IRI, repaired where it is none.
    pub(crate) fn iri(&mut self, text: String) -> TermId {
        let object = Object::Iri(text);
        if let Some(id) = self.ids.get(&object) {
            return *id;
        }
        let Object::Iri(text) = object else { return self.id(object) };
        if let Some((_, meant)) = MISSPELT.iter().find(|(wrong, _)| *wrong == text) {
            let notice = Notice::new(&PROPERTY_SPELLING, shortened(&text)).with(shortened(meant));
            self.annotations.notice(notice);
            let id = self.id(Object::Iri((*meant).to_owned()));
            self.ids.insert(Arc::new(Object::Iri(text)), id);
            return id;
        }
        let relative = iri::reference(&text).map(Cow::into_owned);
        if relative.is_none() && Iri::parse(text.as_str()).is_ok() {
            self.suspect(&text);
            return self.new_term(Object::Iri(text));
        }
        let reference = relative.as_deref().unwrap_or(&text);
        let id = if iri::is_media_type(reference) {
            let id = self.id(Object::Iri(iri::resolve(reference, &self.base)));
            self.media_types.insert(id, reference.to_owned());
            id
        } else {
            let read = self.read(reference);
            self.id(Object::Iri(read))
        };
        // The text will come again; it is no IRI, so nothing else is named so.
        self.text_bytes = self.text_bytes.saturating_add(text.len());
        self.ids.insert(Arc::new(Object::Iri(text)), id);
        id
    }

    /// Returns the IRI that is meant by a text that is none, and reports it.
    fn read(&mut self, text: &str) -> String {
        let (read, what) = if let Some(read) = iri::with_escapes(text) {
            (read.clone(), Some(Noticed::IriCharacters { repaired: read }))
        } else if let Some(read) = iri::with_scheme(text) {
            (read.clone(), Some(Noticed::IriWithoutScheme { repaired: read }))
        } else {
            let read = iri::resolve(text, &self.base);
            let is_as_written = self.base.resolve_unchecked(text).as_str() == read;
            let what = match (self.base_given, is_as_written) {
                (false, _) => Some(Noticed::IriRelative),
                (true, false) => Some(Noticed::IriCharacters { repaired: read.clone() }),
                (true, true) => None,
            };
            (read, what)
        };
        if let Some(what) = what {
            self.report(Remark::new(what, text));
        }
        self.suspect(&read);
        read
    }

    /// Returns the term of a text without language.
    pub(crate) fn plain(&mut self, text: impl Into<String>) -> TermId {
        self.id(Object::plain(text.into()))
    }

    /// Returns the term of a text, with a language if the tag is well formed.
    pub(crate) fn in_language(&mut self, text: &str, language: Option<&str>) -> TermId {
        let kind =
            language.and_then(language_tag).map_or(LiteralKind::Plain, LiteralKind::Language);
        self.id(Object::Literal(Literal { text: text.to_owned(), kind }))
    }

    /// Returns the term of a text with a datatype.
    pub(crate) fn typed(&mut self, text: impl Into<String>, datatype: &str) -> TermId {
        let kind = LiteralKind::Typed(datatype.to_owned());
        self.id(Object::Literal(Literal { text: text.into(), kind }))
    }

    /// Returns the term of a text with a tag from [`language_tag`].
    pub(crate) fn translation(&mut self, text: &str, tag: String) -> TermId {
        let kind = LiteralKind::Language(tag);
        self.id(Object::Literal(Literal { text: text.to_owned(), kind }))
    }

    /// Reports IRIs that are valid, but hardly what was meant.
    fn suspect(&mut self, iri: &str) {
        let scheme = iri.split(':').next().unwrap_or_default();
        if ["javascript", "vbscript", "data"].iter().any(|bad| scheme.eq_ignore_ascii_case(bad)) {
            self.report(Remark::new(Noticed::IriScheme { scheme: scheme.to_owned() }, iri));
        }
    }

    fn literal(&mut self, literal: oxrdf::Literal) -> TermId {
        let (text, datatype, language) = literal.destruct();
        let kind = match (language, datatype) {
            (Some(language), _) => {
                if let Some(tag) = language_tag(&language) {
                    LiteralKind::Language(tag)
                } else {
                    self.report(Remark::new(Noticed::LanguageTag { tag: language }, &text));
                    LiteralKind::Plain
                }
            }
            (None, Some(datatype))
                if ![XSD_STRING, RDF_LANG_STRING].contains(&datatype.as_str()) =>
            {
                let id = self.iri(datatype.into_string());
                match self.terms.get(id as usize).and_then(|term| term.text()) {
                    Some(iri) => LiteralKind::Typed(iri.to_owned()),
                    None => LiteralKind::Plain,
                }
            }
            (None, _) => LiteralKind::Plain,
        };
        self.id(Object::Literal(Literal { text, kind }))
    }

    /// Gives the media types among the relative IRIs their addresses: those that are
    /// the format of something. Others may well be files in a folder.
    fn name_media_types(&mut self) {
        let used = [term::DCTERMS_FORMAT, term::DCAT_MEDIA_TYPE]
            .map(|property| self.ids.get(&Object::Iri(property.to_owned())).copied());
        let triples = || self.triples.iter().chain(self.named.values().flatten());
        let formats: BTreeSet<TermId> = triples()
            .filter(|[_, predicate, _]| used.contains(&Some(*predicate)))
            .map(|[_, _, object]| *object)
            .collect();
        let mut named = HashMap::new();
        for (id, reference) in core::mem::take(&mut self.media_types) {
            if formats.contains(&id) {
                let repaired = format!("{MEDIA_TYPES}{reference}");
                named.insert(id, self.id(Object::Iri(repaired.clone())));
                self.report(Remark::new(Noticed::IriWithoutScheme { repaired }, reference));
            } else if !self.base_given {
                self.report(Remark::new(Noticed::IriRelative, reference));
            }
        }
        if !named.is_empty() {
            let triples = self.triples.iter_mut().chain(self.named.values_mut().flatten());
            for term in triples.flatten() {
                *term = named.get(term).copied().unwrap_or(*term);
            }
        }
    }

    /// Returns the graph of what has no source with lines.
    pub(crate) fn finish(self) -> Graph {
        self.finish_named(b"").graph
    }

    /// Returns the graph and those with names. `source` is where the lines of
    /// findings are looked up.
    pub(super) fn finish_named(mut self, source: &[u8]) -> NamedGraphs {
        self.name_media_types();
        lines::locate(
            source,
            self.remarks.iter_mut().map(|remark| (&*remark.subject, &mut remark.line)),
        );
        for remark in &mut self.remarks {
            remark.subject = shorten(core::mem::take(&mut remark.subject));
        }
        let graph = Graph::new(self.terms, self.triples, self.remarks, self.annotations);
        NamedGraphs { graph, named: self.named }
    }
}

pub(super) fn bad_base(error: impl core::fmt::Display) -> ParseError {
    ParseError::new(
        None,
        format!("the base is not an absolute IRI: {error}"),
        "use the URL that the file was fetched from, such as https://example.org/dcat.ttl",
    )
}

/// Returns a language tag in the one form RDF compares it in, lower case; `None`
/// if it cannot be one.
pub(crate) fn language_tag(text: &str) -> Option<String> {
    let tag = text.trim().replace('_', "-").to_ascii_lowercase();
    let well_formed = tag.split('-').enumerate().all(|(position, part)| {
        (1..=8).contains(&part.len())
            && part
                .bytes()
                .all(|byte| byte.is_ascii_alphabetic() || (position > 0 && byte.is_ascii_digit()))
    });
    well_formed.then_some(tag)
}
