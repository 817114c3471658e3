//! Atom 1.0 serialisation (RFC 4287), with paging links (RFC 5005).
//!
//! Invariant: the document is well-formed whatever text agencies publish, and markup in that text
//! is escaped.

use std::io;

use dela_protocol::time::Timestamp;
use quick_xml::Writer;
use quick_xml::events::{BytesDecl, BytesText, Event};

/// The media type of a feed.
pub(super) const ATOM: &str = "application/atom+xml; charset=utf-8";

/// The maximum length of a summary, which is about as much as a feed reader shows.
const SUMMARY_CHARS_MAX: usize = 2_000;

/// A page of a feed.
#[derive(Debug)]
pub(super) struct Feed {
    /// The feed's permanent id.
    pub(super) id: String,
    pub(super) title: String,
    /// The name of the agency that runs the node.
    pub(super) author: String,
    /// The time of the latest change.
    pub(super) updated: Timestamp,
    pub(super) links: Vec<Link>,
    /// The entries, most recently changed first.
    pub(super) entries: Vec<Item>,
}

/// A `link` element.
#[derive(Debug)]
pub(super) struct Link {
    pub(super) rel: &'static str,
    pub(super) media_type: &'static str,
    pub(super) href: String,
}

/// An `entry` element.
#[derive(Debug)]
pub(super) struct Item {
    pub(super) id: String,
    pub(super) title: String,
    pub(super) language: Option<String>,
    pub(super) author: String,
    pub(super) author_uri: Option<String>,
    pub(super) published: Option<Timestamp>,
    pub(super) updated: Timestamp,
    pub(super) summary: String,
    pub(super) categories: Vec<String>,
    pub(super) links: Vec<Link>,
}

type Xml = Writer<Vec<u8>>;

impl Feed {
    /// Writes the document.
    pub(super) fn write(&self) -> io::Result<Vec<u8>> {
        let mut xml = Writer::new_with_indent(Vec::new(), b' ', 1);
        xml.write_event(Event::Decl(BytesDecl::new("1.0", Some("utf-8"), None)))?;
        let feed =
            xml.create_element("feed").with_attribute(("xmlns", "http://www.w3.org/2005/Atom"));
        feed.write_inner_content(|xml| {
            write_text(xml, "id", &self.id)?;
            write_text(xml, "title", &self.title)?;
            write_text(xml, "updated", &format_time(self.updated))?;
            write_author(xml, &self.author, None)?;
            write_text(xml, "generator", "Dela")?;
            for link in &self.links {
                link.write(xml)?;
            }
            for entry in &self.entries {
                entry.write(xml)?;
            }
            Ok(())
        })?;
        Ok(xml.into_inner())
    }
}

impl Link {
    pub(super) const fn new(rel: &'static str, media_type: &'static str, href: String) -> Self {
        Self { rel, media_type, href }
    }

    fn write(&self, xml: &mut Xml) -> io::Result<()> {
        let href = without_forbidden_characters(&self.href);
        let element = xml.create_element("link").with_attributes([
            ("rel", self.rel),
            ("type", self.media_type),
            ("href", href.as_str()),
        ]);
        element.write_empty().map(drop)
    }
}

impl Item {
    fn write(&self, xml: &mut Xml) -> io::Result<()> {
        let mut entry = xml.create_element("entry");
        if let Some(language) = &self.language {
            entry = entry.with_attribute(("xml:lang", language.as_str()));
        }
        entry.write_inner_content(|xml| {
            write_text(xml, "id", &self.id)?;
            write_text(xml, "title", &self.title)?;
            write_text(xml, "updated", &format_time(self.updated))?;
            if let Some(published) = self.published {
                write_text(xml, "published", &format_time(published))?;
            }
            write_author(xml, &self.author, self.author_uri.as_deref())?;

            for link in &self.links {
                link.write(xml)?;
            }
            for category in &self.categories {
                let term = without_forbidden_characters(category);
                let element =
                    xml.create_element("category").with_attribute(("term", term.as_str()));
                element.write_empty()?;
            }
            write_text(xml, "summary", &shortened(&self.summary))
        })?;
        Ok(())
    }
}

/// Writes an element that contains only text.
fn write_text(xml: &mut Xml, name: &str, content: &str) -> io::Result<()> {
    xml.create_element(name)
        .write_text_content(BytesText::new(&without_forbidden_characters(content)))
        .map(drop)
}

fn write_author(xml: &mut Xml, name: &str, uri: Option<&str>) -> io::Result<()> {
    let author = xml.create_element("author").write_inner_content(|xml| {
        write_text(xml, "name", name)?;
        uri.map_or(Ok(()), |uri| write_text(xml, "uri", uri))
    });
    author.map(drop)
}

/// Removes the characters that XML forbids even when they are escaped.
fn without_forbidden_characters(text: &str) -> String {
    let may_be = |c: &char| {
        matches!(c, '\t' | '\n' | '\r' | '\u{20}'..) && !matches!(c, '\u{fffe}' | '\u{ffff}')
    };
    text.chars().filter(may_be).collect()
}

fn shortened(text: &str) -> String {
    match text.char_indices().nth(SUMMARY_CHARS_MAX) {
        None => text.to_owned(),
        Some((end, _)) => format!("{}…", text.get(..end).unwrap_or_default()),
    }
}

/// Formats a time as RFC 3339. Later times are clamped to the end of the year 9999.
fn format_time(at: Timestamp) -> String {
    /// The last second of the year 9999, in milliseconds.
    const LAST: u64 = 253_402_300_799_000;
    Timestamp::from_millis(at.as_millis().min(LAST)).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hostile_values_are_written_as_valid_xml() {
        let hostile = "</title><script>alert('1')</script>\u{0}\u{b}\u{ffff}]]>&amp;\"å";
        let feed = Feed {
            id: "urn:uuid:0".to_owned(),
            title: hostile.to_owned(),
            author: hostile.to_owned(),
            updated: Timestamp::from_millis(u64::MAX),
            links: vec![Link::new("self", "text/html", format!("http://a.example/?q={hostile}"))],
            entries: Vec::new(),
        };

        let written = String::from_utf8(feed.write().unwrap()).unwrap();

        assert!(!written.contains("<script"), "{written}");
        assert!(!written.contains(['\u{0}', '\u{b}', '\u{ffff}']), "{written}");
        assert!(written.contains("&amp;amp;&quot;å"), "{written}");
        assert!(written.contains("<updated>9999-12-31T23:59:59Z</updated>"), "{written}");
    }

    #[test]
    fn a_long_description_is_cut_between_characters() {
        assert_eq!(shortened("kort"), "kort");
        assert_eq!(shortened(&"å".repeat(9_000)).chars().count(), SUMMARY_CHARS_MAX + 1);
    }
}
