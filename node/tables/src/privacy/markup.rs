//! Searches XML and HTML, which includes the parts of Office and OpenDocument files.
//!
//! An XML parser would stop at the first error and cannot read HTML, so this only splits the text
//! into tags and the text between them.
//!
//! Invariant: text, attributes, comments and CDATA are all searched, also in malformed markup.

use std::borrow::Cow;

use super::tally::{Field, Tally};
use crate::read::workbook::page::{split_tag, unescape};

/// The family of formats that a document belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Dialect {
    Xml,
    Html,
    /// A part of a docx, xlsx or pptx file.
    OfficeOpenXml,
    /// A part of an odt, ods or odp file.
    OpenDocument,
}

/// Returns whether an attribute of an office document holds the user's data or text.
fn is_content(attribute: &str) -> bool {
    matches!(attribute, "v" | "value" | "string-value" | "name" | "title" | "descr" | "author")
        || matches!(attribute, "Target" | "href" | "display" | "tooltip" | "prompt" | "instr")
}

/// Returns whether an element's text can be split into runs with different formatting.
fn is_paragraph(name: &str) -> bool {
    matches!(name, "p" | "h" | "si" | "is" | "text" | "Data" | "td" | "th" | "li" | "div" | "body")
        || matches!(name, "h1" | "h2" | "h3" | "h4" | "h5" | "h6" | "dt" | "dd" | "caption")
}

/// Adds each text and attribute under the name of its element or column. Positions are byte
/// offsets.
pub(super) fn search(text: &str, dialect: Dialect, tally: &mut Tally<'_>) {
    let mut search = Search {
        tally,
        dialect,
        position: 0,
        element: "",
        column_name: "",
        column: 0,
        paragraph: None,
        runs: 0,
    };

    let mut rest = text;
    while !rest.is_empty() {
        search.position = text.len() - rest.len();
        // Most texts between tags are a few bytes long, where this is faster than `find`.
        let length = rest.bytes().position(|byte| byte == b'<').unwrap_or(rest.len());
        let (before, after) = rest.split_at(length);
        search.search_text(before);

        let after = after.get(1..).unwrap_or_default();
        rest = if let Some(data) = after.strip_prefix("![CDATA[") {
            let (data, rest) = data.split_once("]]>").unwrap_or((data, ""));
            search.search_text(data);
            rest
        } else if let Some(comment) = after.strip_prefix("!--") {
            let (comment, rest) = comment.split_once("-->").unwrap_or((comment, ""));
            search.tally.add(&decode(comment), Field::default(), search.position);
            rest
        } else if after.starts_with(|first: char| first.is_alphabetic() || "/!?_".contains(first)) {
            let (tag, rest) = split_tag(after);
            search.search_tag(tag);
            rest
        } else {
            after
        };
    }

    search.end_paragraph();
}

/// Replaces character references. Feeds and exports often escape HTML a second time.
fn decode(text: &str) -> Cow<'_, str> {
    let mut text = Cow::Borrowed(text);
    for _ in 0..2 {
        if text.contains('&') {
            let mut decoded = String::new();
            unescape(&text, &mut decoded);
            text = Cow::Owned(decoded);
        }
    }
    // Excel writes a carriage return in this way.
    if text.len() > 7 && text.contains("_x000D_") {
        text.replace("_x000D_", "\r").into()
    } else {
        text
    }
}

fn local_name(name: &str) -> &str {
    let prefix = name.bytes().rposition(|byte| byte == b':');
    name.get(prefix.map_or(0, |colon| colon + 1)..).unwrap_or(name)
}

/// Returns the value of an attribute, given as ` name="`.
fn attribute<'a>(attributes: &'a str, opening: &str) -> Option<&'a str> {
    let value =
        attributes.strip_prefix(opening).or_else(|| Some(attributes.split_once(opening)?.1));
    Some(value?.split_once('"')?.0)
}

struct Search<'a, 'b, 'c> {
    tally: &'b mut Tally<'c>,
    dialect: Dialect,
    position: usize,
    /// The element that was opened last, until an element is closed.
    element: &'a str,
    /// The letters of a sheet's column, or the name of a pivot table's field.
    column_name: &'a str,
    /// The number of cells so far in a row.
    column: usize,
    /// The text of the open paragraph, and the number of runs in it.
    paragraph: Option<String>,
    runs: usize,
}

impl<'a> Search<'a, '_, '_> {
    fn field(&self, name: &'a str) -> Field<'a> {
        let name = if self.column_name.is_empty() { name } else { self.column_name };
        Field { name, index: self.column, is_technical: false }
    }

    fn search_text(&mut self, text: &str) {
        if text.is_empty() {
            return;
        }
        let text = decode(text);
        let name = if self.paragraph.is_some() { "" } else { self.element };
        self.tally.add(&text, self.field(name), self.position);
        if self.dialect != Dialect::OfficeOpenXml || self.element == "t" {
            self.add_run(&text);
        }
    }

    fn add_run(&mut self, text: &str) {
        if let Some(paragraph) = &mut self.paragraph {
            paragraph.push_str(text);
            self.runs += 1;
        }
    }

    /// Searches the joined runs. Each was also searched alone, because joining can put other
    /// digits next to a number.
    fn end_paragraph(&mut self) {
        if let Some(paragraph) = self.paragraph.take()
            && self.runs > 1
        {
            self.tally.add(&paragraph, self.field(""), self.position);
        }
        self.runs = 0;
    }

    fn search_tag(&mut self, tag: &'a str) {
        let is_end_tag = tag.starts_with('/');
        let tag = tag.get(usize::from(is_end_tag)..).unwrap_or_default();
        let name_length = tag.bytes().position(|byte| byte.is_ascii_whitespace() || byte == b'/');
        let (name, attributes) = tag.split_at(name_length.unwrap_or(tag.len()));
        self.element = if is_end_tag { "" } else { local_name(name) };
        let name = match local_name(name) {
            name if self.dialect == Dialect::Html => Cow::Owned(name.to_ascii_lowercase()),
            name => Cow::Borrowed(name),
        };
        if is_paragraph(&name) {
            self.end_paragraph();
            self.paragraph = (!is_end_tag || self.dialect == Dialect::Html).then(String::new);
        }
        if !is_end_tag {
            self.open_element(&name, attributes);
        }
        // A tag with fewer than nine digits cannot hold an identity number, so it is not parsed.
        if tag.len() > 10 && tag.bytes().filter(u8::is_ascii_digit).count() >= 9 {
            self.search_attributes(tag);
        }
    }

    /// Follows the columns of tables, and adds the characters that are written as elements.
    fn open_element(&mut self, name: &str, attributes: &'a str) {
        let is_office = self.dialect == Dialect::OfficeOpenXml;
        match name {
            "c" | "cell" if is_office => {
                let cell = attribute(attributes, " r=\"").unwrap_or_default();
                self.column_name = cell.trim_end_matches(|last: char| last.is_ascii_digit());
                self.column = if cell.is_empty() { self.column + 1 } else { 0 };
            }
            "cacheField" => self.column_name = attribute(attributes, " name=\"").unwrap_or("field"),
            "tr" | "row" | "Row" | "table-row" => self.column = 0,
            "td" | "th" | "tc" | "Cell" | "table-cell" => self.column += 1,
            // The records of a pivot cache.
            "r" if is_office && self.paragraph.is_none() => self.column = 0,
            "s" | "n" | "x" | "m" | "d" | "b" | "e" if is_office && self.paragraph.is_none() => {
                self.column += usize::from(self.column_name.is_empty());
            }
            "noBreakHyphen" => self.add_run("-"),
            "s" if self.dialect == Dialect::OpenDocument => self.add_run(" "),
            "br" | "cr" | "tab" | "line-break" => self.add_run("\n"),
            _ => {}
        }
    }

    /// Searches a whole tag, each quoted value under the name before it.
    fn search_attributes(&mut self, tag: &'a str) {
        let is_office = matches!(self.dialect, Dialect::OfficeOpenXml | Dialect::OpenDocument);
        let mut rest = tag;
        while !rest.is_empty() {
            let (unquoted, quoted) = rest.split_at(rest.find(['"', '\'']).unwrap_or(rest.len()));
            self.tally.add(&decode(unquoted), Field::default(), self.position);
            let Some((quote, quoted)) = quoted.split_at_checked(1) else { return };
            let (value, after) = quoted.split_once(quote).unwrap_or((quoted, ""));

            // The attribute's name is the last word before the equals sign.
            let before_equals = unquoted.trim_end_matches(['=', ' ']);
            let name =
                local_name(before_equals.rsplit(char::is_whitespace).next().unwrap_or_default());
            let field = Field { is_technical: is_office && !is_content(name), ..self.field(name) };
            self.tally.add(&decode(value), field, self.position);
            rest = after;
        }
    }
}
