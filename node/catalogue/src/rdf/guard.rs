//! Input checks that run before an RDF parser sees a file.
//!
//! Parsers assume that their input is benign. An XML parser expands 668 bytes of nested entities to
//! 3 GB, a JSON-LD parser follows term definitions until its stack overflows, and both report an
//! HTML error page as an unexpected token. These cases are cheaper to detect and easier to explain
//! here.

use core::ops::Range;
use std::borrow::Cow;

use super::{
    FILE_TEXT_BYTES_MAX, FINDINGS_MAX, Format, Notice, Noticed, ParseError, Remark, decode,
};
use crate::text::one_line;

mod error_page;
mod escapes;
pub(super) mod geodata;
mod json_ld;
mod xml;

pub(super) use error_page::other_xml;
pub(crate) use error_page::server_error;

/// The maximum nesting of JSON. Real catalogues have ten levels, and a recursive parser must not
/// overflow its stack.
const JSON_DEPTH_MAX: usize = 128;

/// The ways in which programs wrap a catalogue: the prefix, a description and the hint.
const WRAPPED: [(&str, &str, &str); 8] = [
    (
        "---",
        "a template with front matter, not RDF",
        "use the file that is generated from the template",
    ),
    ("{\\rtf", "a rich text document (RTF), not RDF", "save it as plain text"),
    ("\"{", "a JSON string that contains JSON", "make the export convert it to JSON only once"),
    ("```", "a Markdown code block, not RDF", "remove the lines with ``` around the catalogue"),
    ("//", "a comment, which neither JSON nor Turtle allows", "remove the comment"),
    ("/*", "a comment, which neither JSON nor Turtle allows", "remove the comment"),
    ("&lt;", "XML with escaped tags, not RDF", "download the file instead of copying its text"),
    (
        "This XML file does not appear",
        "a browser's view of an XML file, not RDF",
        "download the file instead of copying its text, or import its URL",
    ),
];

/// Text that is safe to pass to a parser.
#[derive(Debug)]
pub(crate) struct Checked<'a> {
    /// The text without a byte order mark, with normalised line endings and with unparsable parts
    /// repaired. Its line numbers match the file's.
    pub(crate) text: Cow<'a, str>,
    /// Warnings about the parts that were replaced.
    pub(crate) remarks: Vec<Remark>,
    pub(super) notices: Vec<Notice>,
    /// The number of XML elements that are still open at the end.
    open_elements: usize,
}

/// Checks a file against its format.
///
/// `base` is the file's URL, if known.
pub(super) fn check<'a>(
    bytes: &'a [u8],
    format: Format,
    base: Option<&str>,
) -> Result<Checked<'a>, ParseError> {
    let text = catalogue_text(bytes)?;
    let unchanged = Checked::new(Cow::Borrowed(text), Vec::new());
    match (format, looks_like(text)) {
        (Format::RdfXml, Some(Format::RdfXml)) => {
            check_rdf_xml(declaring_utf_8(with_unix_line_endings(text)), base)
        }
        (Format::JsonLd, Some(Format::JsonLd)) => {
            let checked = json_text(bytes)?;
            check_json_ld(&checked.text)?;
            Ok(checked)
        }
        (Format::Turtle | Format::TriG | Format::NTriples | Format::NQuads, None) => Ok(unchanged),
        // TriG may begin with the default graph in braces.
        (Format::TriG, Some(Format::JsonLd)) if !text.contains("\":") => Ok(unchanged),
        (_, looks) => Err(wrong_format_error(format, looks)),
    }
}

/// Checks and repairs RDF/XML, and blanks out text that is not the value of a property. Readers
/// that parse the XML first and the RDF second ignore such text too.
fn check_rdf_xml<'a>(
    mut text: Cow<'a, str>,
    base: Option<&str>,
) -> Result<Checked<'a>, ParseError> {
    let xml::ScanResult { mut open_elements, mut stray_text, repairs } = xml::check(&text)?;
    let (repaired, notices) = repairs.finish();
    if let Some(repaired) = repaired {
        // The limits must hold for the text that the parser gets.
        let scan = xml::check(&repaired)?;
        open_elements = scan.open_elements;
        stray_text = scan.stray_text;
        let (repaired_again, _) = scan.repairs.finish();
        if repaired_again.is_some() {
            let hint = "check the file with an XML validator";
            return Err(ParseError::new(None, "the file is not valid RDF/XML", hint));
        }
        text = Cow::Owned(repaired);
    }

    geodata::refuse(&text, base)?;
    if stray_text.is_empty() {
        return Ok(Checked { text, remarks: Vec::new(), notices, open_elements });
    }

    let remarks = located_remarks(&text, &stray_text, |place| {
        Remark::new(Noticed::StrayText, one_line(text.get(place.clone()).unwrap_or_default()))
    });
    let text = Cow::Owned(blank_out(text.into_owned(), stray_text));
    Ok(Checked { text, remarks, notices, open_elements })
}

/// Replaces ranges of a text with spaces, keeping its offsets and its lines.
fn blank_out(mut text: String, places: Vec<Range<usize>>) -> String {
    for place in places {
        let Some(stray) = text.get(place.clone()) else { continue };
        let blank = |byte| if byte == b'\n' { '\n' } else { ' ' };
        let blanks: String = stray.bytes().map(blank).collect();
        text.replace_range(place, &blanks);
    }
    text
}

/// Builds a warning with its line number for each of the sorted ranges `places`.
fn located_remarks(
    text: &str,
    places: &[Range<usize>],
    remark_at: impl Fn(&Range<usize>) -> Remark,
) -> Vec<Remark> {
    let mut line = 1;
    let mut counted_to = 0;
    let located = places.iter().take(FINDINGS_MAX).map(|place| {
        let stray = text.get(place.clone()).unwrap_or_default();
        // The text may begin with a line break.
        let start = place.start + (stray.len() - stray.trim_start().len());
        line +=
            line_at(text.as_bytes().get(counted_to..).unwrap_or_default(), start - counted_to) - 1;
        counted_to = start;
        remark_at(place).at_line(line)
    });
    located.collect()
}

/// Normalises line endings as XML 1.0, section 2.11, requires. The parser does not, so a multi-line
/// literal would otherwise depend on the system that wrote the file.
fn with_unix_line_endings(text: &str) -> Cow<'_, str> {
    if text.contains('\r') {
        text.replace("\r\n", "\n").replace('\r', "\n").into()
    } else {
        text.into()
    }
}

/// Changes the XML declaration to name UTF-8, because the text is already decoded and the parser
/// accepts no other encoding.
fn declaring_utf_8(mut text: Cow<'_, str>) -> Cow<'_, str> {
    if let Some(place) = decode::declared_encoding(text.as_bytes())
        && text.get(place.clone()).is_some_and(|name| !name.eq_ignore_ascii_case("utf-8"))
    {
        text.to_mut().replace_range(place, "UTF-8");
    }
    text
}

impl<'a> Checked<'a> {
    fn new(text: Cow<'a, str>, remarks: Vec<Remark>) -> Self {
        Self { text, remarks, notices: Vec::new(), open_elements: 0 }
    }

    /// Rejects XML with unclosed elements. Call this after parsing succeeds: the RDF/XML parser
    /// accepts a truncated file, and importing half a catalogue would withdraw the other half.
    pub(super) fn refuse_truncated(&self) -> Result<(), ParseError> {
        if self.open_elements == 0 {
            return Ok(());
        }
        Err(ParseError::new(
            Some(line_at(self.text.as_bytes(), self.text.len())),
            "the file ends before its elements are closed",
            "the file is truncated: fetch it again",
        ))
    }
}

/// Returns a file's text, unless it is a web page, an XML exception or a wrapped catalogue.
fn catalogue_text(bytes: &[u8]) -> Result<&str, ParseError> {
    let text = utf_8_text(bytes)?;
    error_page::refuse_markup(text)?;
    if let Some((_, what, hint)) = WRAPPED.iter().find(|(start, ..)| text.starts_with(start)) {
        return Err(ParseError::new(Some(1), format!("this is {what}"), *hint));
    }
    Ok(text)
}

/// Returns whether this is a web page, which servers often send in place of a missing file.
pub(crate) fn is_web_page(bytes: &[u8]) -> bool {
    utf_8_text(bytes).is_ok_and(error_page::is_html)
}

/// Guesses the format from how the file begins.
pub(super) fn sniff(bytes: &[u8]) -> Format {
    let text = &*decode::text(bytes, None).unwrap_or_default();
    if let Some(format) = looks_like(text) {
        return format;
    }

    let mut lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
    match lines.find(|line| !line.starts_with('#')) {
        Some(first) if is_whole_statement(first) && has_graph_name(first) => Format::NQuads,
        Some(first) if is_whole_statement(first) => Format::NTriples,
        Some(_) if opens_graph(text) => Format::TriG,
        _ => Format::Turtle,
    }
}

/// Returns whether a line is a statement without prefixes, as in N-Triples and N-Quads.
fn is_whole_statement(line: &str) -> bool {
    let has_subject = line.starts_with('<') || line.starts_with("_:");
    let has_predicate = line.split_whitespace().nth(1).is_some_and(|term| term.starts_with('<'));
    has_subject && has_predicate && line.ends_with('.') && line.matches('<').count() >= 2
}

fn has_graph_name(statement: &str) -> bool {
    let terms = statement.trim_end_matches(['.', ' ', '\t']);
    match terms.rsplit_once('"') {
        Some((_, after_literal)) => after_literal.trim_start_matches("^^<").contains('<'),
        None => terms.split_whitespace().count() == 4,
    }
}

/// Returns whether a line has a brace before any string, which only `TriG` allows.
fn opens_graph(text: &str) -> bool {
    text.lines().any(|line| {
        let before_text = line.split('"').next().unwrap_or_default();
        before_text.starts_with('{') || before_text.contains(" {") || before_text.contains(">{")
    })
}

/// Returns the text of a file that [`decode`] has converted to UTF-8.
fn utf_8_text(bytes: &[u8]) -> Result<&str, ParseError> {
    let Cow::Borrowed(text) = decode::text(bytes, None)? else {
        return Err(ParseError::new(None, "the file is not UTF-8", "save it as UTF-8"));
    };
    if text.trim().is_empty() {
        return Err(ParseError::new(
            None,
            "the file is empty",
            "check that the program that writes it has finished",
        ));
    }
    Ok(text)
}

/// Returns the line of a byte, counted from 1.
pub(crate) fn line_at(bytes: &[u8], offset: usize) -> u64 {
    let before = bytes.get(..offset.min(bytes.len())).unwrap_or_default();
    let lines = before.split(|byte| *byte == b'\n').count();
    u64::try_from(lines).unwrap_or(u64::MAX)
}

/// Detects XML and JSON by their first characters. Other formats give `None`.
fn looks_like(text: &str) -> Option<Format> {
    let start = text.trim_start();
    let after_first_byte = start.get(1..).unwrap_or_default().trim_start();
    if start.starts_with('{') || (start.starts_with('[') && after_first_byte.starts_with('{')) {
        return Some(Format::JsonLd);
    }
    // `<urn:x>` begins Turtle, and FOAF lives at xmlns.com: only an attribute makes
    // it a tag, because no IRI has a space in it.
    let tag = start.strip_prefix('<')?;
    let inside = tag.split('>').next().unwrap_or_default();
    let mut words = inside.split_whitespace();
    let is_xml = tag.starts_with(['?', '!'])
        || words.next() == Some("rdf:RDF")
        || words.any(|attribute| attribute.starts_with("xmlns"));
    is_xml.then_some(Format::RdfXml)
}

fn wrong_format_error(format: Format, looks: Option<Format>) -> ParseError {
    match looks {
        Some(Format::JsonLd) => ParseError::new(
            Some(1),
            format!("this is JSON, but {format} is expected"),
            "if it is JSON-LD, set the format to json-ld",
        ),
        Some(_) => ParseError::new(
            Some(1),
            format!("this is XML, but {format} is expected"),
            "if it is RDF/XML, set the format to rdf-xml",
        ),
        None => ParseError::new(
            Some(1),
            format!("this does not look like {format}"),
            "set the format to turtle, rdf-xml, json-ld, n-triples, n-quads or trig",
        ),
    }
}

/// Checks a file in JSON, whether it is RDF or not.
pub(crate) fn json_text(bytes: &[u8]) -> Result<Checked<'_>, ParseError> {
    let text = catalogue_text(bytes)?;
    if looks_like(text) != Some(Format::JsonLd) && !text.trim_start().starts_with('[') {
        return Err(wrong_format_error(Format::JsonLd, looks_like(text)));
    }
    check_json_depth(text)?;
    let surrogates = escapes::unpaired_surrogates(text);
    let remarks = located_remarks(text, &surrogates, |surrogate| {
        Remark::new(Noticed::HalfCharacter, escapes::excerpt_around(text, surrogate))
    });
    let text = escapes::replace_surrogates(text, &surrogates);
    Ok(Checked::new(text, remarks))
}

/// Rejects JSON that is nested deeper than [`JSON_DEPTH_MAX`].
fn check_json_depth(text: &str) -> Result<(), ParseError> {
    let mut depth = 0_usize;
    let mut in_string = false;
    let mut escaped = false;
    for (offset, byte) in text.bytes().enumerate() {
        match byte {
            _ if escaped => escaped = false,
            b'\\' if in_string => escaped = true,
            b'"' => in_string = !in_string,
            b'{' | b'[' if !in_string => depth += 1,
            b'}' | b']' if !in_string => depth = depth.saturating_sub(1),
            _ => (),
        }
        if depth > JSON_DEPTH_MAX {
            return Err(ParseError::new(
                Some(line_at(text.as_bytes(), offset)),
                format!("the JSON is nested more than {JSON_DEPTH_MAX} levels deep"),
                "list the resources under @graph instead of nesting them",
            ));
        }
    }
    Ok(())
}

/// Rejects JSON that is not JSON-LD, or whose contexts exceed the limits.
fn check_json_ld(text: &str) -> Result<(), ParseError> {
    if !["\"@context\"", "\"@id\"", "\"@type\"", "\"@graph\""].iter().any(|key| text.contains(key))
    {
        return Err(ParseError::new(
            None,
            "this is plain JSON, not JSON-LD",
            "add an @context that defines the keys, or export Turtle or RDF/XML; if it is a \
             data.json or a CKAN response, set the format to dcat-us or ckan",
        ));
    }
    json_ld::check(text)
}
