//! Parses and serialises RDF in the six formats that catalogues use.
//!
//! A file is untrusted input. [`parse`] first rejects XML entities, remote JSON-LD contexts and
//! excessive nesting. It then parses the file leniently and repairs the invalid values that a
//! lenient parser accepts.
//!
//! Invariant: every IRI in a [`Graph`] is absolute and valid, every language tag is well formed,
//! and each triple occurs once. Parsing takes limited time and memory for any input. Repairs are
//! listed in [`Graph::warnings`].

use core::fmt;

use crate::text::prefix;

mod builder;
pub(crate) mod decode;
mod graph;
mod guard;
pub(crate) mod iri;
pub(crate) mod lines;
pub mod namespace;
mod notice;
mod read;
mod remark;
mod write;

pub(crate) use builder::{Builder, MEDIA_TYPES, NamedGraphs, language_tag};
pub use graph::Graph;
pub(crate) use graph::{Annotations, PrivateEntry, TermId};
pub(crate) use guard::geodata::refuse as refuse_geodata;
pub(crate) use guard::{Checked, is_web_page, json_text, line_at, server_error};
pub use iri::FALLBACK_BASE;
pub(crate) use iri::shown;
pub(crate) use notice::{Notice, NoticeKind};
pub use read::parse;
pub(crate) use read::parse_named;
pub use remark::{Noticed, Remark};
pub use write::shortened;
pub use write::{InGraph, write, write_graphs};
pub(crate) use write::{expanded, is_xml_name};

pub use dela_protocol::limits::FILE_BYTES_MAX;

/// The maximum size of a document that is fetched from a URL. The whole national portal is one
/// document, of about 100 MB.
#[doc(hidden)]
pub const DOCUMENT_BYTES_MAX: usize = 4 * FILE_BYTES_MAX;

/// The maximum number of triples in a file. It is about the capacity of 64 MiB of N-Triples with
/// very short names, and ten times the largest real catalogue.
pub const FILE_TRIPLES_MAX: usize = 5_000_000;

/// The maximum expanded size of a file's distinct IRIs and literals. A prefix of 8 KB used a
/// million times is a few MB as Turtle and 8 GB in memory. Twice the maximum file size leaves room
/// for normal prefixes.
pub const FILE_TEXT_BYTES_MAX: usize = 2 * FILE_BYTES_MAX;

/// The maximum number of findings for one file, which is more than anyone fixes at once.
pub const FINDINGS_MAX: usize = 1_000;

/// A concrete syntax of RDF.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize,
)]
pub enum Format {
    /// RDF 1.1 Turtle.
    Turtle,
    /// RDF/XML.
    RdfXml,
    /// JSON-LD 1.1.
    JsonLd,
    /// RDF 1.1 N-Triples.
    NTriples,
    /// RDF 1.1 N-Quads.
    NQuads,
    /// RDF 1.1 `TriG`.
    TriG,
}

/// The names, media types and extensions of a format.
struct FormatSpec {
    format: Format,
    name: &'static str,
    media_type: &'static str,
    other_media_types: &'static [&'static str],
    extensions: &'static [&'static str],
}

/// All formats, in the order of the variants. The first extension of each is used for output.
const FORMATS: [FormatSpec; 6] = [
    FormatSpec {
        format: Format::Turtle,
        name: "turtle",
        media_type: "text/turtle",
        other_media_types: &["application/x-turtle", "application/turtle", "text/n3"],
        extensions: &["ttl", "turtle", "n3"],
    },
    FormatSpec {
        format: Format::RdfXml,
        name: "rdf-xml",
        media_type: "application/rdf+xml",
        other_media_types: &["application/xml", "text/xml"],
        extensions: &["rdf", "xml", "owl"],
    },
    FormatSpec {
        format: Format::JsonLd,
        name: "json-ld",
        media_type: "application/ld+json",
        other_media_types: &["application/json"],
        extensions: &["jsonld", "json"],
    },
    FormatSpec {
        format: Format::NTriples,
        name: "n-triples",
        media_type: "application/n-triples",
        other_media_types: &["text/ntriples"],
        extensions: &["nt"],
    },
    FormatSpec {
        format: Format::NQuads,
        name: "n-quads",
        media_type: "application/n-quads",
        other_media_types: &["text/x-nquads"],
        extensions: &["nq"],
    },
    FormatSpec {
        format: Format::TriG,
        name: "trig",
        media_type: "application/trig",
        other_media_types: &["application/x-trig"],
        extensions: &["trig"],
    },
];

impl Format {
    /// All formats.
    pub const ALL: [Self; 6] =
        [Self::Turtle, Self::RdfXml, Self::JsonLd, Self::NTriples, Self::NQuads, Self::TriG];

    fn spec(self) -> &'static FormatSpec {
        &FORMATS[self as usize]
    }

    /// Returns the name used in the API: `turtle`, `rdf-xml`, `json-ld`, ...
    pub fn name(self) -> &'static str {
        self.spec().name
    }

    /// Returns the registered media type.
    pub fn media_type(self) -> &'static str {
        self.spec().media_type
    }

    /// Returns the usual file extension, without the dot.
    pub fn extension(self) -> &'static str {
        self.spec().extensions.first().copied().unwrap_or_default()
    }

    /// Returns the format with this API name.
    pub fn from_name(name: &str) -> Option<Self> {
        FORMATS.iter().find(|spec| spec.name == name).map(|spec| spec.format)
    }

    /// Finds the format of a media type; parameters after `;` are ignored.
    ///
    /// `text/plain` and `application/octet-stream` give `None`: see [`Format::sniff`].
    pub fn from_media_type(media_type: &str) -> Option<Self> {
        let essence = media_type.split(';').next().unwrap_or_default().trim().to_ascii_lowercase();
        FORMATS
            .iter()
            .find(|spec| {
                spec.media_type == essence || spec.other_media_types.contains(&essence.as_str())
            })
            .map(|spec| spec.format)
    }

    /// Finds the format by the extension of a file name or of the path of a URL.
    pub fn from_file_name(name: &str) -> Option<Self> {
        let path = name.split(['?', '#']).next().unwrap_or_default();
        let (_, extension) = path.rsplit_once('.')?;
        let extension = extension.to_ascii_lowercase();
        FORMATS
            .iter()
            .find(|spec| spec.extensions.contains(&extension.as_str()))
            .map(|spec| spec.format)
    }

    /// Guesses the format from the start of a file. The fallback is Turtle, whose parser also reads
    /// N-Triples and gives the best error messages.
    pub fn sniff(bytes: &[u8]) -> Self {
        guard::sniff(bytes)
    }
}

impl fmt::Display for Format {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// Why a file could not be read as RDF.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}{message}", line.map_or_default(|line| format!("line {line}: ")))]
pub struct ParseError {
    /// The line, counted from 1, if the parser reports it.
    pub line: Option<u64>,
    /// A description of the problem.
    pub message: String,
    /// Advice on fixing it.
    pub hint: String,
}

impl ParseError {
    pub(crate) fn new(
        line: Option<u64>,
        message: impl Into<String>,
        hint: impl Into<String>,
    ) -> Self {
        Self { line, message: shorten(message.into()), hint: hint.into() }
    }
}

/// Truncates a message that quotes the file. An unclosed string would be quoted to the end of the
/// file.
pub(crate) fn shorten(mut message: String) -> String {
    /// Enough to recognise the place.
    const MESSAGE_BYTES_MAX: usize = 300;
    if message.len() > MESSAGE_BYTES_MAX {
        message.truncate(prefix(&message, MESSAGE_BYTES_MAX).len());
        message.push('…');
    }
    message
}

#[cfg(test)]
mod tests;
