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

/// How much of a text is read: forty pages. The longest description seen has twenty.
const BYTES_MAX: usize = 128 * 1024;

/// A text with its paragraphs, lists and links.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Prose {
    /// What stands below each other.
    pub blocks: Vec<Block>,
}

/// A part of a text that stands by itself.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Block {
    /// A paragraph, or a heading.
    Paragraph(Vec<Part>),
    /// The items of a list.
    List(Vec<Vec<Part>>),
}

/// A part of a line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Part {
    /// Text.
    Text(String),
    /// A text that leads somewhere.
    Link {
        /// What is shown.
        text: String,
        /// A web address, or one that begins with `mailto:`.
        address: String,
    },
    /// The end of a line inside a paragraph.
    Break,
}

impl Prose {
    /// Reads a text, whichever of the ways of writing it is in.
    pub fn read(text: &str) -> Self {
        let mut end = text.len().min(BYTES_MAX);
        while !text.is_char_boundary(end) {
            end -= 1;
        }
        let text = text.get(..end).unwrap_or_default();
        let text = unescaped(text);
        let mut reader = Reader { keeps_lines: !markup::has_lines(&text), ..Reader::default() };
        for markup in markup::parts(&text) {
            match markup {
                Markup::Text(text) => reader.text(&entities::decoded(text)),
                Markup::Tag(tag) => reader.tag(&tag),
            }
        }
        reader.end_block();
        Self { blocks: reader.blocks }
    }
}

/// Returns a text on one line, for lists of hits, feeds and tables.
pub fn plain(text: &str) -> String {
    let mut line = String::new();
    let mut add = |parts: &[Part], before: &str| {
        if !line.is_empty() {
            line.push(' ');
        }
        line.push_str(before);
        for part in parts {
            match part {
                Part::Text(text) | Part::Link { text, .. } => line.push_str(text),
                Part::Break => line.push(' '),
            }
        }
    };
    for block in Prose::read(text).blocks {
        match block {
            Block::Paragraph(parts) => add(&parts, ""),
            Block::List(items) => items.iter().for_each(|parts| add(parts, "• ")),
        }
    }
    line
}

/// Returns HTML that somebody escaped once too often as HTML.
fn unescaped(text: &str) -> Cow<'_, str> {
    if text.contains("&lt;") && !markup::has_tags(text) {
        let once = entities::decoded(text);
        if markup::has_tags(&once) {
            return Cow::Owned(once.into_owned());
        }
    }
    Cow::Borrowed(text)
}

/// What is being read.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum Kind {
    #[default]
    Paragraph,
    /// A heading of Markdown, which its line ends.
    Heading,
    Item,
}

/// Puts a text together, while its parts come one after another.
#[derive(Default)]
struct Reader {
    blocks: Vec<Block>,
    /// The paragraph or item that is being read.
    parts: Vec<Part>,
    /// Text since the last link, with single spaces.
    run: String,
    /// Where the link leads that is being read.
    link: Option<String>,
    /// Whether the lines of the source are meant: in HTML they are not.
    keeps_lines: bool,
    kind: Kind,
    /// Whether nothing but space has come since the last line of the source ended.
    is_line_blank: bool,
}

impl Reader {
    /// Takes text in. An empty line ends a paragraph, and a line may begin an item, as
    /// in Markdown.
    fn text(&mut self, text: &str) {
        for (place, line) in text.split('\n').enumerate() {
            if place > 0 {
                if self.is_line_blank || self.kind == Kind::Heading {
                    self.end_block();
                }
                self.space();
                self.is_line_blank = true;
            }
            let mut line = line;
            let begin = line.trim_start();
            if self.begins_line() && !begin.is_empty() {
                if let Some(item) = words::item(begin) {
                    self.end_block();
                    self.kind = Kind::Item;
                    line = item;
                } else if let Some(heading) = words::heading(begin) {
                    self.end_block();
                    self.kind = Kind::Heading;
                    line = heading;
                } else if self.keeps_lines && !begin.starts_with(char::is_lowercase) {
                    self.end_line();
                }
            }
            self.line(line);
        }
    }

    fn line(&mut self, line: &str) {
        for c in line.chars() {
            if c.is_whitespace() {
                self.space();
            } else if !c.is_control() && !is_invisible(c) {
                self.run.push(c);
                self.is_line_blank = false;
            }
        }
    }

    fn space(&mut self) {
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

    fn tag(&mut self, tag: &Tag<'_>) {
        match (tag.name.to_ascii_lowercase().as_str(), tag.closes) {
            ("br", _) => {
                // Two of them are how a paragraph is made by who knows no other way.
                if self.run.trim().is_empty() && self.parts.last() == Some(&Part::Break) {
                    self.end_block();
                }
                self.end_line();
                self.is_line_blank = false;
            }
            ("a", false) => {
                self.end_run();
                self.link =
                    tag.attribute("href").and_then(|to| words::leads(&entities::decoded(to)));
            }
            ("a", true) => self.end_run(),
            ("li", false) => {
                self.end_block();
                self.kind = Kind::Item;
            }
            // Editors put the text of an item in paragraphs.
            ("p" | "div", _) if self.kind == Kind::Item && self.is_empty() => {}
            ("td" | "th" | "dd", _) => self.space(),
            (name, _) if markup::is_block(name) => self.end_block(),
            _ => {}
        }
    }

    /// Ends a link, or the text before one.
    fn end_run(&mut self) {
        let run = core::mem::take(&mut self.run);
        match self.link.take() {
            None => words::add_linked(&run, &mut self.parts),
            Some(address) => {
                let text = run.trim();
                if run.starts_with(' ') {
                    words::add_text(" ", &mut self.parts);
                }
                if !text.is_empty() {
                    self.parts.push(Part::Link { text: text.to_owned(), address });
                    self.run.extend(run.ends_with(' ').then_some(' '));
                }
            }
        }
    }

    /// Takes the space away that a line ends with.
    fn trim(&mut self) {
        if let Some(Part::Text(text)) = self.parts.last_mut() {
            text.truncate(text.trim_end().len());
            if text.is_empty() {
                self.parts.pop();
            }
        }
    }

    fn end_line(&mut self) {
        self.end_run();
        self.trim();
        if !matches!(self.parts.last(), None | Some(Part::Break)) {
            self.parts.push(Part::Break);
        }
    }

    fn end_block(&mut self) {
        self.end_run();
        self.run.clear();
        self.trim();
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

/// Whether a character only says how others are to be set: it hides in pasted text,
/// and can turn around what is read.
const fn is_invisible(c: char) -> bool {
    matches!(c, '\u{ad}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}'
        | '\u{2060}'..='\u{2069}' | '\u{feff}')
}

#[cfg(test)]
mod tests;
