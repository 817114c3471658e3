//! Fetches a document in which a server describes itself or a table.
//!
//! Invariant: a document has at most [`PAGE_BYTES_MAX`](super::PAGE_BYTES_MAX) bytes, as a page does.

use roxmltree::{Document, Node, ParsingOptions};
use url::Url;

use super::page::{members, to_text};
use super::{Failure, PageRequest, Server, gml};
use crate::text::sentence::beginning;

/// The most nodes of an XML document. They take about a third of the worker's memory.
const NODES_MAX: u32 = 4_000_000;

/// Enough for the namespaces and the text of an exception report.
const SEARCHED_LENGTH_MAX: usize = 4_096;

/// Enough for a few sentences.
const QUOTED_CHARS_MAX: usize = 300;

/// A parameter of this length may be a key, which an error must not repeat.
const KEY_CHARS_MIN: usize = 8;

pub(super) const ACCEPT_XML: &str = "application/xml, */*;q=0.1";

pub(super) struct ServerDocument {
    url: Url,
    pub(super) text: String,
}

impl ServerDocument {
    pub(super) fn fetch(server: Server<'_>, url: Url, accept: &str) -> Result<Self, Failure> {
        let request = PageRequest {
            url: url.to_string(),
            accept: accept.to_owned(),
            ..PageRequest::default()
        };
        let text = to_text(server(&request)?.body);
        Ok(Self { url, text: text.trim_start_matches('\u{feff}').trim_start().to_owned() })
    }

    /// Parses XML with the expected root. Returns `None` if the response shows that the server has
    /// no such document: it declines the operation, or returns its rows for any request.
    pub(super) fn xml(&self, root: &str, title: &str) -> Result<Option<Document<'_>>, Failure> {
        if self.has_json_rows() {
            return Ok(None);
        }
        if !gml::is_shallow(&self.text) {
            return Err(self.unreadable(title));
        }
        let options = ParsingOptions { nodes_limit: NODES_MAX, ..ParsingOptions::default() };
        let document = Document::parse_with_options(&self.text, options)
            .map_err(|error| self.unreadable(&format!("{title} ({:.80})", error.to_string())))?;
        match document.root_element().tag_name().name() {
            name if name == root => Ok(Some(document)),
            "FeatureCollection" => Ok(None),
            _ if document.descendants().any(declines_operation) => Ok(None),
            _ => Err(self.unreadable(title)),
        }
    }

    pub(super) fn has_json_rows(&self) -> bool {
        let root = members(&self.text);
        root.find("features").or(root.find("value")).is_some_and(|rows| rows.get().starts_with('['))
    }

    /// Returns a failure that quotes the response, without its markup.
    pub(super) fn unreadable(&self, title: &str) -> Failure {
        let mut text =
            beginning(&self.text, SEARCHED_LENGTH_MAX).replace("<![CDATA[", "").replace("]]>", "");
        if text.starts_with('<') {
            let between_tags = text.split('<').filter_map(|part| Some(part.split_once('>')?.1));
            text = between_tags.collect::<Vec<_>>().join(" ");
        }

        // A long parameter may be a key, so it is hidden both decoded and as the URL has it.
        let pairs = self.url.query().unwrap_or_default().split('&');
        let encoded_values = pairs.filter_map(|pair| Some(pair.split_once('=')?.1.into()));
        let decoded_values = self.url.query_pairs().map(|(_, value)| value);
        for value in decoded_values.chain(encoded_values) {
            if value.len() >= KEY_CHARS_MIN {
                text = text.replace(&*value, "…");
            }
        }

        let words = text.split(|letter: char| letter.is_whitespace() || letter.is_control());
        let quote = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ");
        Failure::new(if quote.is_empty() {
            format!("cannot read {title}; the response has no explanation")
        } else {
            format!("cannot read {title}; the server says: {quote:.QUOTED_CHARS_MAX$}")
        })
    }
}

/// Returns whether an OGC exception rejects the operation itself.
fn declines_operation(exception: Node<'_, '_>) -> bool {
    match exception.attribute("exceptionCode").or(exception.attribute("code")) {
        Some("OperationNotSupported") => true,
        Some("InvalidParameterValue") => exception.attribute("locator") == Some("request"),
        _ => false,
    }
}

/// Returns the elements with a name, in any namespace, at any depth below a node.
pub(super) fn find_all<'a, 'i>(
    node: Node<'a, 'i>,
    name: &'static str,
) -> impl Iterator<Item = Node<'a, 'i>> {
    node.descendants().filter(move |element| element.tag_name().name() == name)
}

/// Removes the prefix from a name such as `ms:bad`.
pub(super) fn local_name(name: &str) -> &str {
    name.rsplit_once(':').map_or(name, |(_, local)| local)
}
