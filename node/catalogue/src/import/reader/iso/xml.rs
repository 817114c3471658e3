//! Parses XML into a tree of elements that are addressed by their local names.
//!
//! Namespaces are ignored, because ISO 19139, ISO 19115-3 and the national profiles use the same
//! names in different namespaces.
//!
//! Invariant: time and memory are linear in the length of the text. No entity is expanded, and
//! nothing that the text refers to is fetched.

use core::ops::Range;

use quick_xml::Reader;
use quick_xml::events::{BytesStart, Event};

use crate::rdf::{FILE_BYTES_MAX, ParseError, line_at};

/// The maximum number of elements in a document. The largest file has about 800,000 if it holds
/// real records, and each takes about 200 bytes of memory.
const ELEMENTS_MAX: usize = 1_000_000;

/// The maximum nesting of elements. Real records have about 20 levels.
const DEPTH_MAX: usize = 128;

/// The maximum number of attributes of one element. An ISO 19115-3 record declares about 40
/// namespaces.
const ATTRIBUTES_MAX: usize = 256;

/// An element and its content.
#[derive(Debug, Default)]
pub(in crate::import) struct Element {
    /// The name without its prefix.
    pub(in crate::import) name: String,
    /// The attributes, with their prefixes.
    pub(in crate::import) attributes: Vec<(String, String)>,
    pub(in crate::import) children: Vec<Element>,
    /// The bytes of the document that the element occupies.
    pub(in crate::import) span: Range<usize>,
    text: String,
}

impl Element {
    /// Returns the element's own text, trimmed.
    pub(in crate::import) fn text(&self) -> &str {
        self.text.trim()
    }

    /// Returns the attribute with this local name, unless it is empty.
    pub(in crate::import) fn attribute(&self, name: &str) -> Option<&str> {
        let mut all = self.attributes.iter();
        let (_, value) = all.find(|(key, _)| key.rsplit(':').next() == Some(name))?;
        Some(value.trim()).filter(|value| !value.is_empty())
    }

    /// Returns the elements at a path such as `citation/*/title`, in document order. A step may
    /// list alternatives, as in `locale|otherLocale`.
    pub(in crate::import) fn all(&self, path: &str) -> Vec<&Self> {
        path.split('/').fold(vec![self], |parents, step| {
            let children = parents.into_iter().flat_map(|parent| &parent.children);
            children
                .filter(|child| step == "*" || step.split('|').any(|name| name == child.name))
                .collect()
        })
    }

    /// Returns the value of an ISO property: a code, a text, or the first translation of a text.
    pub(in crate::import) fn value(&self) -> Option<&str> {
        let own = self.attribute("codeListValue").unwrap_or_else(|| self.text());
        if own.is_empty() { self.children.iter().find_map(Self::value) } else { Some(own) }
    }

    /// Returns the first value at a path.
    pub(in crate::import) fn value_at(&self, path: &str) -> Option<&str> {
        self.all(path).into_iter().find_map(Self::value)
    }

    /// Returns all values at a path.
    pub(in crate::import) fn values_at(&self, path: &str) -> Vec<&str> {
        self.all(path).into_iter().filter_map(Self::value).collect()
    }

    /// Returns the target of a property whose text is a link.
    pub(in crate::import) fn anchor(&self) -> Option<&str> {
        self.children.iter().find(|child| child.name == "Anchor")?.attribute("href")
    }
}

/// The message and the hint of an error.
type Refusal = (String, &'static str);

fn malformed(error: impl core::fmt::Display) -> Refusal {
    (
        format!("the XML is not well-formed: {error}"),
        "check the elements just before this line, and write & as &amp;",
    )
}

fn too_large(what: &str, limit: usize) -> Refusal {
    (format!("the XML has more than {limit} {what}"), "export fewer or smaller records at a time")
}

/// Returns the root element without its content, if the bytes begin as XML.
pub(in crate::import) fn root(bytes: &[u8]) -> Option<Element> {
    let bytes = bytes.strip_prefix(b"\xEF\xBB\xBF").unwrap_or(bytes).trim_ascii_start();
    if !bytes.starts_with(b"<") {
        return None;
    }
    let mut reader = Reader::from_reader(bytes);
    loop {
        match reader.read_event().ok()? {
            Event::Start(tag) | Event::Empty(tag) => {
                // N-Triples and Turtle may begin with an IRI in angle brackets.
                let name = tag.name().into_inner();
                let is_iri =
                    name.contains(&b'/') || name.contains(&b'#') || name.starts_with(b"urn:");
                return if is_iri { None } else { element(&tag, 0..0).ok() };
            }
            Event::Eof => return None,
            _ => {}
        }
    }
}

/// Parses a document without a byte order mark. Returns its top-level elements: several if files
/// were concatenated.
pub(in crate::import) fn parse(text: &str) -> Result<Vec<Element>, ParseError> {
    if text.len() > FILE_BYTES_MAX {
        let (message, hint) = too_large("bytes", FILE_BYTES_MAX);
        return Err(ParseError::new(None, message, hint));
    }
    let mut reader = Reader::from_str(text);
    let mut tree = Tree::default();
    loop {
        let event = reader.read_event();
        let end = usize::try_from(reader.buffer_position()).unwrap_or(usize::MAX);
        let step = match event {
            Ok(Event::Eof) if tree.open.is_empty() => return Ok(tree.roots),
            Ok(event) => tree.add_event(&event, end),
            Err(error) => Err(malformed(error)),
        };
        step.map_err(|(message, hint)| {
            ParseError::new(Some(line_at(text.as_bytes(), end)), message, hint)
        })?;
    }
}

/// A tree that is being built.
#[derive(Default)]
struct Tree {
    roots: Vec<Element>,
    open: Vec<Element>,
    elements: usize,
}

impl Tree {
    /// Adds an event that ends at byte `end`.
    fn add_event(&mut self, event: &Event<'_>, end: usize) -> Result<(), Refusal> {
        match event {
            Event::Start(tag) => {
                self.open_element(tag, end.saturating_sub(tag.len() + "<>".len()))?;
            }
            Event::Empty(tag) => {
                self.open_element(tag, end.saturating_sub(tag.len() + "</>".len()))?;
                self.close_element(end);
            }
            Event::End(_) => self.close_element(end),
            Event::Text(text) => self.append(&text.unescape().map_err(malformed)?),
            Event::CData(text) => self.append(&String::from_utf8_lossy(text)),
            Event::DocType(declared)
                if declared.windows(7).any(|window| window.eq_ignore_ascii_case(b"!ENTITY")) =>
            {
                let message = "XML entity declarations are not allowed, because expanding them \
                               can exhaust memory";
                return Err((message.to_owned(), "remove them from the <!DOCTYPE …>"));
            }
            Event::Eof => {
                let message = "the file ends before its elements are closed";
                return Err((message.to_owned(), "the file is truncated: fetch it again"));
            }
            Event::DocType(_) | Event::Comment(_) | Event::Decl(_) | Event::PI(_) => {}
        }
        Ok(())
    }

    fn open_element(&mut self, tag: &BytesStart<'_>, start: usize) -> Result<(), Refusal> {
        self.elements += 1;
        if self.elements > ELEMENTS_MAX {
            return Err(too_large("elements", ELEMENTS_MAX));
        }
        if self.open.len() >= DEPTH_MAX {
            return Err(too_large("levels of nesting", DEPTH_MAX));
        }
        self.open.push(element(tag, start..start)?);
        Ok(())
    }

    fn append(&mut self, text: &str) {
        if let Some(open) = self.open.last_mut()
            && !(open.text.is_empty() && text.trim().is_empty())
        {
            open.text.push_str(&text.replace("\r\n", "\n").replace('\r', "\n"));
        }
    }

    fn close_element(&mut self, end: usize) {
        let Some(mut ended) = self.open.pop() else { return };
        ended.span.end = end;
        ended.children.shrink_to_fit();
        self.open.last_mut().map_or(&mut self.roots, |parent| &mut parent.children).push(ended);
    }
}

fn element(tag: &BytesStart<'_>, span: Range<usize>) -> Result<Element, Refusal> {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let mut attributes = Vec::new();
    for attribute in tag.attributes().with_checks(false) {
        if attributes.len() == ATTRIBUTES_MAX {
            return Err(too_large("attributes on one element", ATTRIBUTES_MAX));
        }
        let attribute = attribute.map_err(malformed)?;
        let value = text(&attribute.value);
        let value = quick_xml::escape::unescape(&value).map_err(malformed)?.into_owned();
        attributes.push((text(attribute.key.as_ref()), value));
    }
    attributes.shrink_to_fit();
    Ok(Element { name: text(tag.local_name().as_ref()), attributes, span, ..Element::default() })
}
