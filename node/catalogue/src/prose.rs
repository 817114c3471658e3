//! Sanitises description text into paragraphs, lists and links.
//!
//! Agencies write plain text, Markdown or HTML in the same field, often pasted from a word
//! processor, and RDF does not record which. All three are parsed the same way, and any other
//! formatting is discarded.
//!
//! Invariants:
//! - The output is text without markup, and every link is a web URL or an e-mail address.
//! - The running time is linear in the length of the text.
//! - The result is derived data. The signed text is not modified.

use std::borrow::Cow;

use markup::{Markup, Tag};

mod entities;
mod markup;
mod text;
mod words;

pub use text::{has_markup, without_markup};

/// The maximum length that is parsed: about forty pages. The longest description seen has twenty.
const BYTES_MAX: usize = 128 * 1024;

/// A text with its paragraphs, lists and links.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Prose {
    /// The paragraphs and lists, in order.
    pub blocks: Vec<Block>,
}

/// A block-level element.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Block {
    /// A paragraph, or a heading.
    Paragraph(Vec<Part>),
    /// The items of a list.
    List(Vec<Vec<Part>>),
}

/// An inline element.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Part {
    /// Text.
    Text(String),
    /// A hyperlink.
    Link {
        /// The link text.
        text: String,
        /// An HTTP, HTTPS or `mailto:` URL.
        address: String,
    },
    /// A line break inside a paragraph.
    Break,
}

impl Prose {
    /// Parses plain text, Markdown or HTML.
    pub fn read(text: &str) -> Self {
        let text = unescaped(crate::text::prefix(text, BYTES_MAX));
        let mut reader = Reader { keeps_lines: !markup::has_lines(&text), ..Reader::default() };
        for markup in markup::tokens(&text) {
            match markup {
                Markup::Text(text) => reader.add_text(&entities::decoded(text)),
                Markup::Tag(tag) => reader.add_tag(&tag),
            }
        }
        reader.end_block();
        Self { blocks: reader.blocks }
    }
}

/// Returns a description as plain text on one line, for search results, feeds and tables.
pub fn plain(text: &str) -> String {
    let mut line = String::new();
    let mut add_block = |parts: &[Part], bullet: &str| {
        if !line.is_empty() {
            line.push(' ');
        }
        line.push_str(bullet);
        for part in parts {
            match part {
                Part::Text(text) | Part::Link { text, .. } => line.push_str(text),
                Part::Break => line.push(' '),
            }
        }
    };
    for block in Prose::read(text).blocks {
        match block {
            Block::Paragraph(parts) => add_block(&parts, ""),
            Block::List(items) => items.iter().for_each(|parts| add_block(parts, "• ")),
        }
    }
    line
}

/// Decodes HTML whose tags have been escaped. Other text is unchanged.
fn unescaped(text: &str) -> Cow<'_, str> {
    if text.contains("&lt;") && !markup::has_tags(text) {
        let once = entities::decoded(text);
        if markup::has_tags(&once) {
            return Cow::Owned(once.into_owned());
        }
    }
    Cow::Borrowed(text)
}

/// The kind of block being parsed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum Kind {
    #[default]
    Paragraph,
    /// A Markdown heading, which ends with its line.
    Heading,
    Item,
}

/// Builds blocks from a stream of text and tags.
#[derive(Default)]
struct Reader {
    blocks: Vec<Block>,
    /// The current paragraph or list item.
    parts: Vec<Part>,
    /// Text since the last link, with single spaces.
    run: String,
    /// The target of the open link.
    link: Option<String>,
    /// Whether line breaks in the source are significant. In HTML they are not.
    keeps_lines: bool,
    kind: Kind,
    /// Whether the current source line has had only whitespace so far.
    is_line_blank: bool,
}

impl Reader {
    /// Adds text. As in Markdown, an empty line ends a paragraph, and a line may begin a list item
    /// or a heading.
    fn add_text(&mut self, text: &str) {
        for (line_index, line) in text.split('\n').enumerate() {
            if line_index > 0 {
                if self.is_line_blank || self.kind == Kind::Heading {
                    self.end_block();
                }
                self.add_space();
                self.is_line_blank = true;
            }
            let mut line = line;
            let content = line.trim_start();
            if self.begins_line() && !content.is_empty() {
                if let Some(item) = words::list_item_text(content) {
                    self.end_block();
                    self.kind = Kind::Item;
                    line = item;
                } else if let Some(heading) = words::heading_text(content) {
                    self.end_block();
                    self.kind = Kind::Heading;
                    line = heading;
                } else if self.keeps_lines && !content.starts_with(char::is_lowercase) {
                    // The break is kept unless a lower-case start shows that the sentence goes on.
                    self.end_line();
                }
            }
            self.add_line(line);
        }
    }

    fn add_line(&mut self, line: &str) {
        for c in line.chars() {
            if c.is_whitespace() {
                self.add_space();
            } else if !c.is_control() && !is_invisible(c) {
                self.run.push(c);
                self.is_line_blank = false;
            }
        }
    }

    fn add_space(&mut self) {
        let follows_text = match self.parts.last() {
            _ if !self.run.is_empty() => !self.run.ends_with(' '),
            None | Some(Part::Break) => false,
            Some(Part::Text(text)) => !text.ends_with(' '),
            Some(Part::Link { .. }) => true,
        };
        if follows_text {
            self.run.push(' ');
        }
    }

    fn is_empty(&self) -> bool {
        self.run.trim().is_empty() && self.parts.is_empty()
    }

    fn begins_line(&self) -> bool {
        let is_after_break = matches!(self.parts.last(), None | Some(Part::Break));
        self.is_line_blank || (is_after_break && self.run.trim().is_empty())
    }

    fn add_tag(&mut self, tag: &Tag<'_>) {
        match (tag.name.to_ascii_lowercase().as_str(), tag.closes) {
            ("br", _) => {
                // Two consecutive breaks are commonly used as a paragraph break.
                if self.run.trim().is_empty() && self.parts.last() == Some(&Part::Break) {
                    self.end_block();
                }
                self.end_line();
                self.is_line_blank = false;
            }
            ("a", false) => {
                self.end_run();
                self.link =
                    tag.attribute("href").and_then(|to| words::link_target(&entities::decoded(to)));
            }
            ("a", true) => self.end_run(),
            ("li", false) => {
                self.end_block();
                self.kind = Kind::Item;
            }
            // Editors put the text of an item in paragraphs.
            ("p" | "div", _) if self.kind == Kind::Item && self.is_empty() => {}
            ("td" | "th" | "dd", _) => self.add_space(),
            (name, _) if markup::is_block(name) => self.end_block(),
            _ => {}
        }
    }

    /// Ends a link, or the text before one.
    fn end_run(&mut self) {
        let run = core::mem::take(&mut self.run);
        let Some(address) = self.link.take() else {
            return words::add_with_links(&run, &mut self.parts);
        };

        // Spaces at the ends of a link's text are moved out of the link.
        if run.starts_with(' ') {
            words::add_text(" ", &mut self.parts);
        }
        let text = run.trim();
        if !text.is_empty() {
            self.parts.push(Part::Link { text: text.to_owned(), address });
            if run.ends_with(' ') {
                self.run.push(' ');
            }
        }
    }

    /// Removes trailing whitespace from the current line.
    fn trim_line_end(&mut self) {
        if let Some(Part::Text(text)) = self.parts.last_mut() {
            text.truncate(text.trim_end().len());
            if text.is_empty() {
                self.parts.pop();
            }
        }
    }

    fn end_line(&mut self) {
        self.end_run();
        self.trim_line_end();
        if !matches!(self.parts.last(), None | Some(Part::Break)) {
            self.parts.push(Part::Break);
        }
    }

    fn end_block(&mut self) {
        self.end_run();
        self.run.clear();
        self.trim_line_end();
        if self.parts.last() == Some(&Part::Break) {
            self.parts.pop();
        }

        let parts = core::mem::take(&mut self.parts);
        let is_item = core::mem::take(&mut self.kind) == Kind::Item;
        if parts.is_empty() {
            return;
        }
        match self.blocks.last_mut() {
            Some(Block::List(items)) if is_item => items.push(parts),
            _ if is_item => self.blocks.push(Block::List(vec![parts])),
            _ => self.blocks.push(Block::Paragraph(parts)),
        }
    }
}

/// Returns whether a character is an invisible formatting character. These come with pasted text,
/// and some reverse its direction.
const fn is_invisible(c: char) -> bool {
    matches!(c, '\u{ad}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}'
        | '\u{2060}'..='\u{2069}' | '\u{feff}')
}

#[cfg(test)]
mod tests;
