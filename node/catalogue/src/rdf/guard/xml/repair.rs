//! Rewrites RDF/XML that the parser would refuse or silently misread.
//!
//! The parser takes only one piece of text for a property, and ignores an RDF attribute on the
//! wrong kind of element. HTML inside a text is invalid RDF/XML, but has only one meaning.
//!
//! Invariant: a rewritten file has the same lines.

use core::ops::Range;

use quick_xml::Reader;
use quick_xml::escape::partial_escape;
use quick_xml::events::{BytesStart, Event};
use quick_xml::name::{Prefix, QName};

use crate::language::words;
use crate::rdf::{Notice, NoticeKind};

const MARKUP: NoticeKind = NoticeKind {
    rule: "xml-markup",
    message: words(
        "en text innehåller HTML-element, som lästes som en del av texten",
        "a text contains HTML elements, which were read as part of the text",
    ),
    why: words(
        "RDF/XML tillåter inte det, så andra program avvisar filen.",
        "RDF/XML does not allow this, so other programs refuse the file.",
    ),
    remedy: words(
        "Ta bort elementen, eller lägg texten i <![CDATA[ ]]>.",
        "Remove the elements, or put the text in <![CDATA[ ]]>.",
    ),
};

const REPAIRED: NoticeKind = NoticeKind {
    rule: "xml-attribute",
    message: words(
        "ett RDF-attribut har ett felstavat värde eller står på fel slags element, och rättades",
        "an RDF attribute has a misspelt value or is on the wrong kind of element, and was corrected",
    ),
    why: words(
        "Andra program avvisar filen eller tappar värdet.",
        "Other programs refuse the file or lose the value.",
    ),
    remedy: words(
        "Skriv rdf:about på en resurs och rdf:resource på en egenskap.",
        "Write rdf:about on a resource and rdf:resource on a property.",
    ),
};

const IGNORED: NoticeKind = NoticeKind {
    rule: "xml-attribute-ignored",
    message: words(
        "ett RDF-attribut är okänt eller gäller inte på det här elementet",
        "an RDF attribute is unknown or has no effect on this element",
    ),
    why: words(
        "Värdet används inte som länk eller IRI.",
        "Its value is not used as a link or an IRI.",
    ),
    remedy: words(
        "Skriv rdf:resource på en tom egenskap, eller rdf:about på resursen inuti den.",
        "Write rdf:resource on an empty property, or rdf:about on the resource inside it.",
    ),
};

/// The HTML elements that editors put in a text.
const HTML: &str = "a abbr b big blockquote br caption center cite code col colgroup dd del div dl \
    dt em figcaption figure font h1 h2 h3 h4 h5 h6 hr i img ins li mark ol p pre q s section small \
    span strike strong sub sup table tbody td tfoot th thead tr tt u ul wbr";

/// The RDF attributes that neither name a resource nor control how an element is parsed.
const OTHER_ATTRIBUTES: &str = "datatype type value bagID first rest subject predicate object";

/// Returns whether an element is HTML. RDF classes have a prefix or mixed case.
pub(super) fn is_html_element(name: QName<'_>) -> bool {
    let prefix = name.prefix().map(Prefix::into_inner);
    let local = name.local_name().into_inner();
    // Word writes `o:p`.
    let has_html_prefix = matches!(prefix, None | Some(b"xhtml" | b"html" | b"o"));
    let has_mixed_case =
        || local.iter().any(u8::is_ascii_lowercase) && local.iter().any(u8::is_ascii_uppercase);
    has_html_prefix
        && !has_mixed_case()
        && HTML.split(' ').any(|known| known.as_bytes().eq_ignore_ascii_case(local))
}

fn is_other_known_attribute(name: &str) -> bool {
    // The members of a container are `rdf:_1`, `rdf:_2` and so on.
    name == "ID" || name.starts_with('_') || OTHER_ATTRIBUTES.split(' ').any(|known| known == name)
}

/// Returns the intended value of `rdf:parseType`. RDF/XML reads unknown ones as `Literal`.
pub(super) fn parse_type(value: &[u8]) -> &'static str {
    let known = ["Resource", "Collection"];
    known.into_iter().find(|name| name.as_bytes().eq_ignore_ascii_case(value)).unwrap_or("Literal")
}

/// The changes to a file, and the warnings about it.
#[derive(Debug, Default)]
pub(in super::super) struct Repairs<'a> {
    source: &'a str,
    edits: Vec<(Range<usize>, String)>,
    /// Each warning's kind, the range of the name that it concerns, and the correction, if any.
    notices: Vec<(&'static NoticeKind, Range<usize>, &'static str)>,
}

impl<'a> Repairs<'a> {
    pub(super) fn new(source: &'a str) -> Self {
        Self { source, ..Self::default() }
    }

    /// Returns the place in the file of a slice that the tokeniser has borrowed from it.
    pub(super) fn range_of(&self, part: &[u8]) -> Range<usize> {
        let start = part.as_ptr().addr().saturating_sub(self.source.as_ptr().addr());
        start..start.saturating_add(part.len())
    }

    pub(super) fn text(&self, place: Range<usize>) -> &'a str {
        self.source.get(place).unwrap_or_default()
    }

    /// Checks the attributes with RDF's prefix of a property or a resource. Returns the place
    /// of an `about` on a property, whose repair depends on the element's content.
    pub(super) fn check_attributes(
        &mut self,
        element: &BytesStart<'_>,
        rdf_prefix: &[u8],
        is_property: bool,
    ) -> Option<Range<usize>> {
        let mut all = element.attributes();
        let rdf_attributes: Vec<_> = all
            .with_checks(false)
            .map_while(Result::ok)
            .filter(|attribute| {
                attribute.key.prefix().is_some_and(|prefix| prefix.as_ref() == rdf_prefix)
            })
            .collect();
        let has = |name: &str| {
            rdf_attributes
                .iter()
                .any(|attribute| attribute.key.local_name().as_ref() == name.as_bytes())
        };

        // `link` is the attribute that names the node in this position, and `rival` excludes it.
        let (link, rival) = if is_property { ("resource", "parseType") } else { ("about", "ID") };
        let mut has_link = has(link) || has(rival) || has("nodeID");
        let mut misnamed_link = None;

        for attribute in &rdf_attributes {
            let place = self.range_of(attribute.key.local_name().into_inner());
            let name = self.text(place.clone());
            let is_link = matches!(name, "about" | "resource");
            let is_overruled = is_property && has("parseType");
            let is_working_link = (name == link || name == "nodeID") && !is_overruled;
            if name == "parseType" && is_property {
                let meant = parse_type(&attribute.value);
                if *attribute.value != *meant.as_bytes() {
                    self.replace(self.range_of(&attribute.value), meant);
                }
            } else if is_link && !has_link {
                has_link = true;
                if is_property {
                    misnamed_link = Some(place);
                } else {
                    self.replace(place, link);
                }
            } else if !is_working_link && !is_other_known_attribute(name) {
                self.ignore(place);
            }
        }
        misnamed_link
    }

    /// Corrects the name or the value of an attribute.
    pub(super) fn replace(&mut self, place: Range<usize>, meant: &'static str) {
        self.edits.push((place.clone(), meant.to_owned()));
        self.notices.push((&REPAIRED, place, meant));
    }

    /// Warns about an attribute that the parser does not use.
    pub(super) fn ignore(&mut self, place: Range<usize>) {
        self.notices.push((&IGNORED, place, ""));
    }

    /// Joins a text that CDATA sections, comments or processing instructions split.
    pub(super) fn join_text(&mut self, place: Range<usize>) {
        let source = self.text(place.clone());
        self.edits.push((place, with_lines_of(source, without_comments_and_cdata(source))));
    }

    /// Turns the content of a property with HTML elements into text that has the tags.
    pub(super) fn escape_markup(&mut self, name: Range<usize>, content: Range<usize>) {
        let source = self.text(content.clone());
        let text = partial_escape(without_comments_and_cdata(source).trim()).into_owned();
        self.edits.push((content, with_lines_of(source, text)));
        self.notices.push((&MARKUP, name, ""));
    }

    /// Returns the rewritten file, if anything has to change, and the warnings.
    pub(in super::super) fn finish(mut self) -> (Option<String>, Vec<Notice>) {
        self.notices.sort_by_key(|(_, place, _)| place.start);
        self.edits.sort_by_key(|(place, _)| place.start);
        let notices = Notice::first_of_each_kind(self.located_notices());
        let rewritten = (!self.edits.is_empty()).then(|| self.edited_text());
        (rewritten, notices)
    }

    /// Returns the warnings, which must be sorted, each with its line and its element.
    fn located_notices(&self) -> impl Iterator<Item = Notice> {
        let mut line = 1;
        let mut counted_to = 0;
        self.notices.iter().map(move |(kind, place, meant)| {
            line += super::line_at(self.text(counted_to..place.start).as_bytes(), usize::MAX) - 1;
            counted_to = place.start;

            let tag_start =
                self.text(0..place.start).rfind('<').map_or(place.start, |bracket| bracket + 1);
            let tag = self.text(tag_start..self.source.len());
            let element = tag.split([' ', '\t', '\n', '>', '/']).next().unwrap_or_default();
            let is_about_element = tag_start == place.start;
            let detail = match *meant {
                _ if is_about_element => String::new(),
                "" => self.text(place.clone()).to_owned(),
                meant => format!("{} → {meant}", self.text(place.clone())),
            };
            Notice::new(kind, element).with(detail).at_line(line)
        })
    }

    /// Returns the file with the edits, which must be sorted.
    fn edited_text(&self) -> String {
        let mut text = String::with_capacity(self.source.len());
        let mut copied_to = 0;
        for (place, replacement) in &self.edits {
            text.push_str(self.text(copied_to..place.start));
            text.push_str(replacement);
            copied_to = place.end;
        }
        text.push_str(self.text(copied_to..self.source.len()));
        text
    }
}

/// Returns XML content without comments and processing instructions, and with CDATA escaped.
fn without_comments_and_cdata(source: &str) -> String {
    let mut reader = Reader::from_str(source);
    reader.config_mut().check_end_names = false;
    reader.config_mut().allow_unmatched_ends = true;
    let position = |start: u64| usize::try_from(start).unwrap_or(usize::MAX);
    let mut text = String::with_capacity(source.len());
    loop {
        let start = position(reader.buffer_position());
        let event = reader.read_event();
        let piece = source.get(start..position(reader.buffer_position())).unwrap_or_default();
        match event {
            Ok(Event::CData(data)) => {
                text.push_str(&partial_escape(String::from_utf8_lossy(&data)));
            }
            Ok(Event::Comment(_) | Event::PI(_)) => {}
            Ok(Event::Eof) | Err(_) => return text,
            Ok(_) => text.push_str(piece),
        }
    }
}

/// Appends a comment with the line breaks that `text` has lost from `source`.
fn with_lines_of(source: &str, text: String) -> String {
    match source.matches('\n').count().saturating_sub(text.matches('\n').count()) {
        0 => text,
        lost => format!("{text}<!--{}-->", "\n".repeat(lost)),
    }
}
