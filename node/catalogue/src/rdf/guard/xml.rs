//! Limits the RDF/XML constructs that can make a parser do unlimited work, and finds misplaced
//! text and the constructs that [`repair`] rewrites.
//!
//! This check uses the same tokeniser and settings as the parser, so the two cannot interpret a
//! file differently.
//!
//! Invariant: for a file that passes without repairs, the parser's time and memory are linear in
//! the file's length.

use core::ops::Range;

use quick_xml::Reader;
use quick_xml::events::attributes::Attribute;
use quick_xml::events::{BytesStart, Event};
use quick_xml::name::QName;

use super::{FILE_TEXT_BYTES_MAX, ParseError, line_at};

mod repair;

use repair::{Repairs, is_html_element, parse_type};

/// The maximum number of attributes of one element. RDF/XML needs a handful, or about fifty on a
/// root that declares all namespaces. The parser finds duplicates by comparing all pairs, so 40,000
/// take seconds.
const ATTRIBUTES_MAX: usize = 256;

/// The maximum nesting of elements. Real catalogues have eight levels.
const DEPTH_MAX: usize = 256;

/// The maximum number of namespaces in scope, because each name is resolved by a linear search.
/// Real catalogues have about thirty.
const NAMESPACES_MAX: usize = 256;

const RDF: &[u8] = b"http://www.w3.org/1999/02/22-rdf-syntax-ns#";

/// The result of scanning a file.
#[derive(Debug, Default)]
pub(super) struct ScanResult<'a> {
    /// The number of elements that are still open at the end.
    pub(super) open_elements: usize,
    /// The ranges of text that is not the value of a property.
    pub(super) stray_text: Vec<Range<usize>>,
    pub(super) repairs: Repairs<'a>,
}

/// The state of a scan, including the stack of open elements.
#[derive(Debug, Default)]
struct Scope<'a> {
    open: Vec<OpenElement>,
    repairs: Repairs<'a>,
    /// Whether the innermost element is a property with HTML in its text.
    in_markup: bool,
    /// The prefix of RDF's own attributes, as last declared.
    rdf_prefix: Vec<u8>,
    stray_text: Vec<Range<usize>>,
    namespaces: usize,
    /// The total size of the namespace declarations in scope.
    namespace_bytes: usize,
    /// The total size of the namespace declarations that the parser copies into XML literals.
    literal_bytes: usize,
}

/// An element that is open.
#[derive(Debug)]
struct OpenElement {
    name: Range<usize>,
    /// The offset at which its content begins.
    content: usize,
    /// Where it has `rdf:about` in place of `rdf:resource`.
    misnamed_link: Option<Range<usize>>,
    has_child: bool,
    namespaces: usize,
    namespace_bytes: usize,
    kind: Kind,
    /// Whether its value is a resource, either referenced or nested.
    has_resource: bool,
    /// The ranges of its text content.
    text: Vec<Range<usize>>,
}

impl OpenElement {
    const fn new(name: Range<usize>, content: usize, kind: Kind) -> Self {
        Self {
            name,
            content,
            misnamed_link: None,
            has_child: false,
            namespaces: 0,
            namespace_bytes: 0,
            kind,
            has_resource: false,
            text: Vec::new(),
        }
    }
}

/// The kind of content that an element has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    /// A sequence of resources.
    Resources,
    /// The properties of a resource.
    Properties,
    /// The value of a property: a text or a resource.
    Value,
    /// An XML literal. Each element in it gets a copy of all namespaces in scope.
    Literal,
    /// The content of an element inside an XML literal.
    InLiteral,
}

impl Kind {
    fn of_parse_type(value: &[u8]) -> Self {
        match parse_type(value) {
            "Resource" => Self::Properties,
            "Collection" => Self::Resources,
            _ => Self::Literal,
        }
    }
}

/// The RDF attributes of an element. Most elements need no closer look.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum Attributes {
    #[default]
    Absent,
    OneUsual,
    Other,
}

impl Attributes {
    fn add(&mut self, name: &[u8], inside: Kind) {
        *self = match (*self, inside, name) {
            (Self::Absent, Kind::Value, b"resource" | b"datatype" | b"nodeID")
            | (Self::Absent, Kind::Properties, b"about" | b"nodeID") => Self::OneUsual,
            _ => Self::Other,
        };
    }
}

/// The message and the hint of an error.
type Refusal = (String, &'static str);

impl Scope<'_> {
    fn begin(&mut self, element: &BytesStart<'_>, content: usize) -> Result<(), Refusal> {
        let may_be_text = |parent: &OpenElement| parent.kind == Kind::Value && !parent.has_resource;
        if self.open.last().is_some_and(may_be_text) && is_html_element(element.name()) {
            self.in_markup = true;
            return Ok(());
        }
        if self.in_markup {
            return Err(self.broken_markup());
        }

        let open = self.read_start_tag(element, content)?;
        self.namespaces += open.namespaces;
        self.namespace_bytes += open.namespace_bytes;

        if let Some(parent) = self.open.last_mut() {
            parent.has_resource = true;
            parent.has_child = true;
            if parent.kind == Kind::Literal {
                self.literal_bytes = self.literal_bytes.saturating_add(self.namespace_bytes);
            }
        }
        self.open.push(open);
        self.require_within_limits()
    }

    /// Reads the attributes of an element whose content begins at the offset `content`.
    fn read_start_tag(
        &mut self,
        element: &BytesStart<'_>,
        content: usize,
    ) -> Result<OpenElement, Refusal> {
        let kind = self.kind_inside(element);
        let name = self.repairs.range_of(element.name().into_inner());
        let mut open = OpenElement::new(name, content, kind);
        let mut rdf_attributes = Attributes::default();

        // The parser checks for duplicate attributes, which takes quadratic time.
        for (number, attribute) in element.attributes().with_checks(false).enumerate() {
            if number == ATTRIBUTES_MAX {
                return Err((
                    format!("an element has more than {ATTRIBUTES_MAX} attributes"),
                    "write the properties as child elements",
                ));
            }
            let Ok(attribute) = attribute else { break };
            if attribute.key.as_namespace_binding().is_some() {
                self.declare_namespace(&mut open, &attribute);
            }
            if attribute.key.prefix().is_some_and(|prefix| prefix.as_ref() == self.rdf_prefix) {
                rdf_attributes.add(attribute.key.local_name().as_ref(), kind);
            }
            if !matches!(open.kind, Kind::Literal | Kind::InLiteral) {
                if attribute.key.local_name().as_ref() == b"parseType" {
                    open.kind = Kind::of_parse_type(&attribute.value);
                }
                open.has_resource |= self.makes_resource(&attribute);
            }
        }

        let is_property = kind == Kind::Value;
        let is_resource = kind == Kind::Properties;
        if rdf_attributes == Attributes::Other && (is_property || is_resource) {
            open.misnamed_link =
                self.repairs.check_attributes(element, &self.rdf_prefix, is_property);
        }
        Ok(open)
    }

    fn declare_namespace(&mut self, element: &mut OpenElement, declaration: &Attribute<'_>) {
        element.namespaces += 1;
        element.namespace_bytes += declaration.key.as_ref().len() + declaration.value.len();
        if &*declaration.value == RDF {
            declaration.key.local_name().as_ref().clone_into(&mut self.rdf_prefix);
        }
    }

    /// Returns the kind of content of an element that begins at the current position.
    fn kind_inside(&self, element: &BytesStart<'_>) -> Kind {
        match self.open.last().map(|around| around.kind) {
            None if element.local_name().as_ref() == b"RDF" => Kind::Resources,
            None | Some(Kind::Resources | Kind::Value) => Kind::Properties,
            Some(Kind::Properties) => Kind::Value,
            Some(Kind::Literal | Kind::InLiteral) => Kind::InLiteral,
        }
    }

    /// Returns whether an attribute makes a property's value a resource, by referring to one or by
    /// stating one of its properties.
    fn makes_resource(&self, attribute: &Attribute<'_>) -> bool {
        let name = attribute.key.local_name();
        match attribute.key.prefix() {
            Some(prefix) if prefix.as_ref() == self.rdf_prefix => {
                !matches!(name.as_ref(), b"ID" | b"datatype" | b"parseType")
            }
            Some(prefix) => !prefix.as_ref().starts_with(b"xml"),
            None => false,
        }
    }

    fn text(&mut self, text: &[u8], place: Range<usize>) {
        if !text.trim_ascii().is_empty()
            && let Some(around) = self.open.last_mut()
            && matches!(around.kind, Kind::Resources | Kind::Properties | Kind::Value)
        {
            around.text.push(place);
        }
    }

    /// Closes an element, whose end tag begins at `end_tag_start`.
    fn end(&mut self, name: QName<'_>, end_tag_start: usize) -> Result<(), Refusal> {
        if self.in_markup && name.as_ref() != self.innermost_name().as_bytes() {
            return if is_html_element(name) { Ok(()) } else { Err(self.broken_markup()) };
        }

        let Some(ended) = self.open.pop() else { return Ok(()) };
        self.namespaces -= ended.namespaces;
        self.namespace_bytes -= ended.namespace_bytes;
        match ended.misnamed_link {
            Some(place) if ended.has_child => self.repairs.ignore(place),
            Some(place) => self.repairs.replace(place, "resource"),
            None => {}
        }

        if core::mem::take(&mut self.in_markup) {
            self.repairs.escape_markup(ended.name, ended.content..end_tag_start);
        } else if ended.kind != Kind::Value || ended.has_resource {
            self.stray_text.extend(ended.text);
        } else if let [first, .., last] = ended.text.as_slice() {
            // The parser takes only one piece of text for a property.
            self.repairs.join_text(first.start..last.end);
        }
        Ok(())
    }

    fn innermost_name(&self) -> &str {
        self.open.last().map_or("", |open| self.repairs.text(open.name.clone()))
    }

    fn broken_markup(&self) -> Refusal {
        let name = self.innermost_name();
        (
            format!("{name} has HTML markup, and is not closed or has other elements too"),
            "close the element, and put its text in <![CDATA[ ]]> or write < as &lt;",
        )
    }

    fn require_within_limits(&self) -> Result<(), Refusal> {
        if self.open.len() > DEPTH_MAX {
            return Err((
                format!("elements are nested more than {DEPTH_MAX} levels deep"),
                "refer to resources with rdf:resource instead of nesting them",
            ));
        }
        if self.namespaces > NAMESPACES_MAX {
            return Err((
                format!("more than {NAMESPACES_MAX} namespaces are in scope at once"),
                "declare each namespace once, on the root element",
            ));
        }
        if self.literal_bytes > FILE_TEXT_BYTES_MAX {
            return Err((
                format!(
                    "the XML literals and their namespaces expand to more than \
                     {FILE_TEXT_BYTES_MAX} bytes"
                ),
                "write descriptions as text, without rdf:parseType=\"Literal\"",
            ));
        }
        Ok(())
    }
}

/// Rejects XML that exceeds the limits. Syntax errors are left for the parser to report.
pub(super) fn check(text: &str) -> Result<ScanResult<'_>, ParseError> {
    let mut reader = Reader::from_str(text);
    reader.config_mut().expand_empty_elements = true;
    // HTML leaves elements open. The parser reports other tags that do not match.
    reader.config_mut().check_end_names = false;
    reader.config_mut().allow_unmatched_ends = true;
    let mut scope = Scope { repairs: Repairs::new(text), ..Scope::default() };
    let position = |start: u64| usize::try_from(start).unwrap_or(usize::MAX);

    loop {
        let start = position(reader.buffer_position());
        let event = reader.read_event();
        let place = start..position(reader.buffer_position());
        let outcome = match event {
            Ok(Event::Start(element)) => scope.begin(&element, place.end),
            Ok(Event::End(element)) => scope.end(element.name(), start),
            Ok(Event::Text(text)) => {
                scope.text(&text, start..start.saturating_add(text.len()));
                Ok(())
            }
            Ok(Event::CData(text)) => {
                scope.text(&text, place);
                Ok(())
            }
            Ok(Event::DocType(declared)) => refuse_entities(&declared),
            Ok(Event::Eof) | Err(_) if scope.in_markup => Err(scope.broken_markup()),
            Ok(Event::Eof) | Err(_) => {
                let Scope { open, mut stray_text, repairs, .. } = scope;
                stray_text.sort_unstable_by_key(|place| place.start);
                return Ok(ScanResult { open_elements: open.len(), stray_text, repairs });
            }
            Ok(_) => Ok(()),
        };
        if let Err((message, hint)) = outcome {
            return Err(ParseError::new(Some(line_at(text.as_bytes(), start)), message, hint));
        }
    }
}

/// Rejects entity declarations, which can expand to gigabytes.
fn refuse_entities(declared: &[u8]) -> Result<(), Refusal> {
    if !declared.windows(7).any(|window| window.eq_ignore_ascii_case(b"!ENTITY")) {
        return Ok(());
    }
    Err((
        "XML entity declarations are not allowed, because expanding them can exhaust memory"
            .to_owned(),
        "remove them from the <!DOCTYPE …> and write namespaces with xmlns",
    ))
}
