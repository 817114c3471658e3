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
use super::iri;
use super::{
    FILE_BYTES_MAX, FILE_TEXT_BYTES_MAX, FILE_TRIPLES_MAX, FINDINGS_MAX, Notice, NoticeKind,
    Noticed, ParseError, Remark, lines, shorten, shortened,
};
use crate::cause::phrase::MORE_THAN_LIMIT;
use crate::language::words;

/// The timeout for parsing a small file.
const PARSE_TIME_MAX: Duration = Duration::from_secs(60);

/// The time that is added for each MiB. A portal is parsed while the node also copies its files.
const PARSE_TIME_PER_MIB: Duration = Duration::from_secs(3);

/// The number of triples between checks of the deadline and the size limits.
const TRIPLES_PER_CHECK: usize = 256;

/// The implicit datatype of plain literals.
const XSD_STRING: &str = "http://www.w3.org/2001/XMLSchema#string";
/// The datatype of language-tagged literals. It is dropped if the tag is missing.
const RDF_LANG_STRING: &str = "http://www.w3.org/1999/02/22-rdf-syntax-ns#langString";

/// The namespace of IANA's registered media types.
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

/// A default graph and its named graphs.
#[derive(Debug, Default)]
pub(crate) struct NamedGraphs {
    /// The default graph, which also holds the terms of the named graphs.
    pub(crate) graph: Graph,
    /// The triples of each named graph, by its name.
    pub(crate) named: BTreeMap<TermId, Vec<[TermId; 3]>>,
}

impl NamedGraphs {
    /// Merges all graphs into one, with a warning that their names are lost.
    pub(crate) fn merged(mut self) -> Graph {
        let triples: usize = self.named.values().map(Vec::len).sum();
        if triples > 0 {
            self.graph.warn(Remark::new(Noticed::NamedGraphs { triples }, ""));
            self.graph.extend(self.named.into_values().flatten());
        }
        self.graph
    }
}

/// A graph under construction.
#[derive(Debug, Default)]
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
    /// Relative IRIs that look like media types. They become IANA IRIs if they are used as formats.
    media_types: BTreeMap<TermId, String>,
    base: Option<Iri<String>>,
    deadline: Option<Instant>,
    /// The time from the start to the deadline.
    time_max: Duration,
    /// How many times the input exceeds the size of a file.
    extra_files: u32,
}

impl Builder {
    /// Creates a builder. Relative IRIs are resolved against `base`, or else [`iri::FALLBACK_BASE`].
    pub(crate) fn new(base: Option<&str>) -> Result<Self, ParseError> {
        let base = base.map(|base| Iri::parse(base.to_owned())).transpose().map_err(bad_base)?;
        Ok(Self { base, ..Self::default() })
    }

    fn base(&self) -> &Iri<String> {
        self.base.as_ref().unwrap_or(&iri::FALLBACK)
    }

    /// Creates a builder for the output of a parser that reads `bytes` bytes.
    pub(super) fn of_file(base: Option<&str>, bytes: usize) -> Result<Self, ParseError> {
        let extra_files = u32::try_from(bytes.saturating_sub(1) / FILE_BYTES_MAX).unwrap_or(0);
        let time_max =
            PARSE_TIME_MAX + PARSE_TIME_PER_MIB * u32::try_from(bytes >> 20).unwrap_or(0);
        Ok(Self {
            deadline: Some(Instant::now() + time_max),
            time_max,
            extra_files,
            ..Self::new(base)?
        })
    }

    /// Returns the limit on the text, which grows with a document that is larger than a file.
    const fn text_bytes_max(&self) -> usize {
        FILE_TEXT_BYTES_MAX + self.extra_files as usize * FILE_BYTES_MAX
    }

    /// Adds a quad from a parser.
    pub(super) fn take(&mut self, quad: Quad) -> Result<(), ParseError> {
        // Most triples have the same subject as the previous one.
        let subject = match &self.subject {
            Some((previous, id)) if *previous == quad.subject => *id,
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

        let graph_name = match quad.graph_name {
            GraphName::DefaultGraph => return self.add(triple),
            GraphName::NamedNode(node) => NamedOrBlankNode::NamedNode(node),
            GraphName::BlankNode(node) => NamedOrBlankNode::BlankNode(node),
        };
        let graph_name = self.node(graph_name);
        self.named.entry(graph_name).or_default().push(triple);
        self.named_triples += 1;
        self.check_limits()
    }

    /// Adds a parser's triple to the default graph.
    pub(super) fn take_triple(&mut self, triple: oxrdf::Triple) -> Result<(), ParseError> {
        self.take(triple.in_graph(GraphName::DefaultGraph))
    }

    /// Adds a triple of this builder's terms.
    pub(crate) fn add(&mut self, triple: [TermId; 3]) -> Result<(), ParseError> {
        self.triples.push(triple);
        self.check_limits()
    }

    /// Adds triples of another graph. Its blank nodes are replaced with fresh ones.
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
                    other @ (Object::Iri(_) | Object::Literal(_)) => self.intern(other.clone()),
                })
            });
            self.add(triple)?;
        }
        Ok(())
    }

    /// Adds a warning, unless the limit on findings is reached.
    pub(crate) fn report(&mut self, remark: Remark) {
        if self.remarks.len() < FINDINGS_MAX {
            self.remarks.push(remark);
        }
    }

    fn check_limits(&self) -> Result<(), ParseError> {
        let triples = self.triples.len() + self.named_triples;
        // The text size is checked on every triple, because a prefix, and so each name that uses
        // it, can be as long as the file.
        let has_too_much_text = self.text_bytes > self.text_bytes_max();
        if has_too_much_text || triples.is_multiple_of(TRIPLES_PER_CHECK) {
            self.require_within_limits(triples)
        } else {
            Ok(())
        }
    }

    fn require_within_limits(&self, triples: usize) -> Result<(), ParseError> {
        let hint = "split the catalogue into several files";
        if triples > FILE_TRIPLES_MAX {
            let message = format!("the file has {MORE_THAN_LIMIT} of {FILE_TRIPLES_MAX} triples");
            return Err(ParseError::new(None, message, hint));
        }
        if self.text_bytes > self.text_bytes_max() {
            let message = format!(
                "the IRIs and literals expand to {MORE_THAN_LIMIT} of {} bytes",
                self.text_bytes_max()
            );
            return Err(ParseError::new(None, message, hint));
        }
        if self.deadline.is_some_and(|deadline| Instant::now() > deadline) {
            let seconds = self.time_max.as_secs();
            let message = format!("reading took longer than {seconds} seconds");
            return Err(ParseError::new(None, message, hint));
        }
        Ok(())
    }

    fn intern(&mut self, object: Object) -> TermId {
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

    /// Creates a new blank node.
    pub(crate) fn fresh_blank(&mut self) -> TermId {
        let number = self.blanks;
        self.blanks = self.blanks.saturating_add(1);
        self.intern(Object::Blank(number))
    }

    /// Interns an IRI, repairing it if it is invalid.
    pub(crate) fn iri(&mut self, text: String) -> TermId {
        let object = Object::Iri(text);
        if let Some(id) = self.ids.get(&object) {
            return *id;
        }
        let Object::Iri(text) = object else { return self.intern(object) };

        if let Some((_, meant)) = MISSPELT.iter().find(|(wrong, _)| *wrong == text) {
            return self.correct_spelling(text, meant);
        }

        let relative_reference = iri::reference(&text).map(Cow::into_owned);
        if relative_reference.is_none() && Iri::parse(text.as_str()).is_ok() {
            self.warn_if_executable(&text);
            return self.new_term(Object::Iri(text));
        }

        let reference = relative_reference.as_deref().unwrap_or(&text);
        let id = if iri::is_media_type(reference) {
            // Its use decides later whether it is a media type or a file in a folder.
            let id = self.intern(Object::Iri(iri::resolve(reference, self.base())));
            self.media_types.insert(id, reference.to_owned());
            id
        } else {
            let repaired = self.repair_iri(reference);
            self.intern(Object::Iri(repaired))
        };

        // Cache the repair under the original text, which cannot collide with a final IRI.
        self.text_bytes = self.text_bytes.saturating_add(text.len());
        self.ids.insert(Arc::new(Object::Iri(text)), id);
        id
    }

    /// Makes a misspelt property another name for the right one, and reports it.
    fn correct_spelling(&mut self, misspelt: String, meant: &str) -> TermId {
        let notice = Notice::new(&PROPERTY_SPELLING, shortened(&misspelt)).with(shortened(meant));
        self.annotations.notice(notice);
        let id = self.intern(Object::Iri(meant.to_owned()));
        self.ids.insert(Arc::new(Object::Iri(misspelt)), id);
        id
    }

    /// Repairs or resolves an invalid or relative IRI, and reports the repair.
    fn repair_iri(&mut self, text: &str) -> String {
        let (repaired, warning) = if let Some(repaired) = iri::with_escapes(text) {
            (repaired.clone(), Some(Noticed::IriCharacters { repaired }))
        } else if let Some(repaired) = iri::with_scheme(text) {
            (repaired.clone(), Some(Noticed::IriWithoutScheme { repaired }))
        } else {
            let resolved = iri::resolve(text, self.base());
            let needed_escapes = self.base().resolve_unchecked(text).as_str() != resolved;
            let warning = if self.base.is_none() {
                Some(Noticed::IriRelative)
            } else {
                needed_escapes.then(|| Noticed::IriCharacters { repaired: resolved.clone() })
            };
            (resolved, warning)
        };

        if let Some(warning) = warning {
            self.report(Remark::new(warning, text));
        }
        self.warn_if_executable(&repaired);
        repaired
    }

    /// Interns a plain literal.
    pub(crate) fn plain(&mut self, text: impl Into<String>) -> TermId {
        self.intern(Object::plain(text.into()))
    }

    /// Interns a literal, with a language tag if the tag is well formed.
    pub(crate) fn in_language(&mut self, text: &str, language: Option<&str>) -> TermId {
        let kind =
            language.and_then(language_tag).map_or(LiteralKind::Plain, LiteralKind::Language);
        self.intern(Object::Literal(Literal { text: text.to_owned(), kind }))
    }

    /// Interns a typed literal.
    pub(crate) fn typed(&mut self, text: impl Into<String>, datatype: &str) -> TermId {
        self.intern(Object::typed(text, datatype))
    }

    /// Warns about an IRI whose scheme can run code.
    fn warn_if_executable(&mut self, iri: &str) {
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
        self.intern(Object::Literal(Literal { text, kind }))
    }

    /// Converts relative IRIs such as `text/csv` to IANA IRIs, if they are the value of a format or
    /// a media type. Others may be files in a folder.
    fn name_media_types(&mut self) {
        let format_properties = [term::DCTERMS_FORMAT, term::DCAT_MEDIA_TYPE]
            .map(|property| self.ids.get(&Object::Iri(property.to_owned())).copied());
        let triples = || self.triples.iter().chain(self.named.values().flatten());
        let format_values: BTreeSet<TermId> = triples()
            .filter(|[_, predicate, _]| format_properties.contains(&Some(*predicate)))
            .map(|[_, _, object]| *object)
            .collect();

        let mut iana_ids = HashMap::new();
        for (id, reference) in core::mem::take(&mut self.media_types) {
            if format_values.contains(&id) {
                let repaired = format!("{MEDIA_TYPES}{reference}");
                iana_ids.insert(id, self.intern(Object::Iri(repaired.clone())));
                self.report(Remark::new(Noticed::IriWithoutScheme { repaired }, reference));
            } else if self.base.is_none() {
                self.report(Remark::new(Noticed::IriRelative, reference));
            }
        }

        if !iana_ids.is_empty() {
            let triples = self.triples.iter_mut().chain(self.named.values_mut().flatten());
            for term in triples.flatten() {
                *term = iana_ids.get(term).copied().unwrap_or(*term);
            }
        }
    }

    /// Returns the graph, without looking up line numbers.
    pub(crate) fn finish(self) -> Graph {
        self.finish_named(b"").graph
    }

    /// Returns the default and named graphs. The line numbers of warnings are looked up in
    /// `source`.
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

/// Normalises a language tag to lower case, in which RDF compares tags. Returns `None` if it is not
/// well formed.
pub(crate) fn language_tag(text: &str) -> Option<String> {
    let tag = text.trim().replace('_', "-").to_ascii_lowercase();
    let is_well_formed = tag.split('-').enumerate().all(|(position, subtag)| {
        // The first subtag is the language, which has no digits.
        let is_allowed =
            |byte: u8| byte.is_ascii_alphabetic() || (position > 0 && byte.is_ascii_digit());
        (1..=8).contains(&subtag.len()) && subtag.bytes().all(is_allowed)
    });
    is_well_formed.then_some(tag)
}
