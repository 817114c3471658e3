//! Runs the RDF parsers in lenient mode and repairs their output while building a graph.

use oxjsonld::{JsonLdErrorCode, JsonLdParser, JsonLdSyntaxError};
use oxrdfxml::RdfXmlParser;
use oxttl::{NQuadsParser, NTriplesParser, TriGParser, TurtleParser, TurtleSyntaxError};

use super::builder::{Builder, NamedGraphs, bad_base};
use super::decode::{Decoded, decode};
use super::graph::Graph;
use super::{Format, ParseError, guard, iri};

/// Parses an RDF file into one graph.
///
/// Relative IRIs are resolved against `base`, or else [`FALLBACK_BASE`]. This blocks for at most a
/// minute.
///
/// [`FALLBACK_BASE`]: super::FALLBACK_BASE
pub fn parse(bytes: &[u8], format: Format, base: Option<&str>) -> Result<Graph, ParseError> {
    Ok(parse_named(bytes, format, base)?.merged())
}

/// Parses an RDF file, keeping its named graphs separate.
pub(crate) fn parse_named(
    bytes: &[u8],
    format: Format,
    base: Option<&str>,
) -> Result<NamedGraphs, ParseError> {
    let Decoded { text, notice } = decode(bytes, None)?;
    let mut checked = guard::check(text.as_bytes(), format, base)?;
    let mut builder = Builder::of_file(base, bytes.len())?;
    builder.annotations.extend(notice.into_iter().chain(checked.notices.drain(..)));
    checked.remarks.drain(..).for_each(|remark| builder.report(remark));
    parse_into(&mut builder, &checked.text, format)
        .map_err(|error| guard::other_xml(&checked.text).unwrap_or(error))?;
    checked.refuse_truncated()?;
    Ok(builder.finish_named(checked.text.as_bytes()))
}

/// Parses text into the builder. Relative IRIs get the sentinel base, from which the builder
/// recovers and resolves them.
fn parse_into(builder: &mut Builder, text: &str, format: Format) -> Result<(), ParseError> {
    let base = iri::UNRESOLVED;
    let source = text.as_bytes();
    match format {
        Format::Turtle => {
            let parser = TurtleParser::new().lenient().with_base_iri(base).map_err(bad_base)?;
            for triple in parser.for_slice(source) {
                builder.take_triple(triple.map_err(|error| turtle_error(&error))?)?;
            }
        }
        Format::NTriples => {
            for triple in NTriplesParser::new().lenient().for_slice(source) {
                builder.take_triple(triple.map_err(|error| turtle_error(&error))?)?;
            }
        }
        Format::RdfXml => {
            let parser = RdfXmlParser::new().lenient().with_base_iri(base).map_err(bad_base)?;
            let mut parser = parser.for_slice(source);
            while let Some(triple) = parser.next() {
                let triple = triple.map_err(|error| {
                    let at = usize::try_from(parser.buffer_position()).unwrap_or(usize::MAX);
                    xml_error(guard::line_at(source, at), &error.to_string())
                })?;
                builder.take_triple(triple)?;
            }
        }
        Format::JsonLd => {
            let parser = JsonLdParser::new().lenient().with_base_iri(base).map_err(bad_base)?;
            for quad in parser.for_slice(source) {
                builder.take(quad.map_err(|error| json_error(&error, text))?)?;
            }
        }
        Format::TriG => {
            let parser = TriGParser::new().lenient().with_base_iri(base).map_err(bad_base)?;
            for quad in parser.for_slice(source) {
                builder.take(quad.map_err(|error| turtle_error(&error))?)?;
            }
        }
        Format::NQuads => {
            for quad in NQuadsParser::new().lenient().for_slice(source) {
                builder.take(quad.map_err(|error| turtle_error(&error))?)?;
            }
        }
    }
    Ok(())
}

fn turtle_error(error: &TurtleSyntaxError) -> ParseError {
    let line = error.location().start.line.saturating_add(1);
    let message = error.message();
    let hint = if message.contains("prefix") {
        "declare the prefix at the top of the file: @prefix dcat: <http://www.w3.org/ns/dcat#> ."
    } else if message.contains("end of file") || message.contains("end of the file") {
        "the file is truncated, or a statement is missing its final full stop"
    } else {
        "look for a missing full stop, semicolon or quote just before this line"
    };
    ParseError::new(Some(line), message, hint)
}

fn xml_error(line: u64, message: &str) -> ParseError {
    let hint = if message.contains("Unexpected text") {
        "RDF/XML alternates between resources and properties: put the text in a property element, \
         not directly in a resource element"
    } else if message.contains("namespaces are required") {
        "give each element and attribute a prefix, as in rdf:about; if this is HTML markup or a < \
         in a text, put the text in <![CDATA[ ]]>"
    } else if message.contains("Unexpected node") {
        "a property element has one value: repeat the element for each resource"
    } else if message.contains("EOF") || message.contains("close tag") || message.contains("end") {
        "the file is truncated, or an element before this line is not closed"
    } else if message.contains("escape") || message.contains("entity") || message.contains('&') {
        "write & as &amp; and use only the five predefined XML entities"
    } else {
        "check the elements just before this line"
    };
    ParseError::new(Some(line), message, hint)
}

fn json_error(error: &JsonLdSyntaxError, text: &str) -> ParseError {
    let line = error.location().map(|location| location.start.line.saturating_add(1));
    match error.code() {
        Some(
            JsonLdErrorCode::LoadingRemoteContextFailed | JsonLdErrorCode::InvalidRemoteContext,
        ) => {
            let (context, offset) = remote_context(text).unwrap_or(("elsewhere", 0));
            ParseError::new(
                Some(guard::line_at(text.as_bytes(), offset)),
                format!("the JSON-LD context {context} is not in the file"),
                "remote contexts are not fetched, so that a file's meaning cannot change: include \
                 the context in the file, or export Turtle or RDF/XML",
            )
        }
        Some(_) => ParseError::new(
            line,
            error.to_string(),
            "check the file in the JSON-LD playground, or export Turtle or RDF/XML",
        ),
        None => ParseError::new(
            line,
            error.to_string(),
            "the file is not valid JSON: look for a missing or extra comma, quote or bracket",
        ),
    }
}

/// Finds the first URL after `@context`, and its offset.
fn remote_context(text: &str) -> Option<(&str, usize)> {
    let key = text.find("\"@context\"")?;
    let offset = key + text.get(key..)?.find("\"http")? + 1;
    let address = text.get(offset..)?.split('"').next()?;
    Some((address, offset))
}
