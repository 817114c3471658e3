//! Tokenises text into HTML tags and the text between them.
//!
//! Invariant: only known HTML tags count as tags, so `a < b` and `<https://data.norrvik.example>`
//! remain text. No tag extends past the next `<`, so each part of the text is scanned once.

/// A token of HTML.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Markup<'a> {
    Text(&'a str),
    Tag(Tag<'a>),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Tag<'a> {
    pub(super) name: &'a str,
    pub(super) closes: bool,
    attributes: &'a str,
}

/// Block elements. This list and the next have only the elements common in descriptions, because
/// `<time>` or `<address>` is more likely a placeholder.
const BLOCKS: &[&str] = &[
    "p",
    "div",
    "ul",
    "ol",
    "li",
    "dl",
    "dt",
    "h1",
    "h2",
    "h3",
    "h4",
    "h5",
    "h6",
    "table",
    "thead",
    "tbody",
    "tr",
    "caption",
    "blockquote",
    "pre",
    "hr",
    "section",
    "article",
    "figure",
    "figcaption",
    "center",
    "body",
    "html",
];

/// Inline elements.
const INLINE: &[&str] = &[
    "a", "b", "i", "u", "s", "em", "strong", "span", "font", "br", "img", "sub", "sup", "small",
    "big", "code", "kbd", "abbr", "cite", "q", "mark", "del", "ins", "wbr", "tt", "strike", "meta",
    "td", "th", "dd", "o:p",
];

/// Elements whose content is not displayed.
const HIDDEN: &[&str] =
    &["style", "script", "template", "noscript", "iframe", "svg", "math", "head"];

pub(super) fn is_block(name: &str) -> bool {
    BLOCKS.contains(&name)
}

/// Returns whether there is any tag in a text.
pub(super) fn has_tags(text: &str) -> bool {
    tokens(text).any(|part| matches!(part, Markup::Tag(_)))
}

/// Returns whether a text has tags that break lines.
pub(super) fn has_lines(text: &str) -> bool {
    let ends_line = |name: &str| name == "br" || is_block(name);
    tokens(text).any(|part| match part {
        Markup::Tag(tag) => ends_line(&tag.name.to_ascii_lowercase()),
        Markup::Text(_) => false,
    })
}

/// Tokenises a text, skipping comments and the content of hidden elements.
pub(super) fn tokens(text: &str) -> impl Iterator<Item = Markup<'_>> {
    let mut rest = text;
    // After one unclosed hidden element, end tags are no longer searched for, to keep the time
    // linear.
    let mut all_closed = true;
    core::iter::from_fn(move || {
        while !rest.is_empty() {
            if let Some(after) = skip_comment(rest) {
                rest = after;
                continue;
            }
            if let Some((tag, after)) = parse_tag(rest) {
                rest = after;
                let is_hidden = HIDDEN.iter().any(|name| tag.name.eq_ignore_ascii_case(name));
                if is_hidden && !tag.closes && all_closed {
                    match after_end_of(tag.name, after) {
                        Some(after_element) => rest = after_element,
                        None => all_closed = false,
                    }
                }
                return Some(Markup::Tag(tag));
            }
            // Text extends to the next `<`. A `<` that begins no tag is text.
            let end = rest.bytes().skip(1).position(|byte| byte == b'<');
            let (text, after) = rest.split_at(end.map_or(rest.len(), |end| end + 1));
            rest = after;
            return Some(Markup::Text(text));
        }
        None
    })
}

/// Skips a leading comment, declaration or processing instruction, and returns the rest.
fn skip_comment(text: &str) -> Option<&str> {
    let ends =
        [("<!--", "-->"), ("<![", ">"), ("<!doctype", ">"), ("<!DOCTYPE", ">"), ("<?xml", ">")];
    let (begin, end) = ends.iter().find(|(begin, _)| text.starts_with(begin))?;
    let inside = text.get(begin.len()..)?;
    // An unclosed one extends to the end of the text, as in a browser.
    Some(inside.split_once(end).map_or("", |(_, after)| after))
}

/// Parses a leading tag, and returns it with the rest of the text.
fn parse_tag(text: &str) -> Option<(Tag<'_>, &str)> {
    let inside = text.strip_prefix('<')?;
    let (closes, inside) = match inside.strip_prefix('/') {
        Some(inside) => (true, inside),
        None => (false, inside),
    };

    let is_name = |byte: u8| byte.is_ascii_alphanumeric() || byte == b':';
    let name_length = inside.bytes().position(|byte| !is_name(byte)).unwrap_or(inside.len());
    let (name, inside) = inside.split_at_checked(name_length)?;
    let is_known = [BLOCKS, INLINE, HIDDEN]
        .iter()
        .any(|list| list.iter().any(|known| known.eq_ignore_ascii_case(name)));
    if !is_known || !inside.starts_with(|c: char| c.is_whitespace() || c == '/' || c == '>') {
        return None;
    }

    let next_tag_start = inside.find('<').unwrap_or(inside.len());
    let (before_next_tag, _) = inside.split_at_checked(next_tag_start)?;
    match end_of_tag(before_next_tag) {
        Some(end) => {
            let (attributes, after) = inside.split_at_checked(end)?;
            Some((Tag { name, closes, attributes }, after.get(1..)?))
        }
        // A text that was cut in the middle of a tag.
        None if next_tag_start == inside.len() && before_next_tag.contains('=') => {
            Some((Tag { name, closes, attributes: "" }, ""))
        }
        None => None,
    }
}

/// Returns the offset of the `>` that ends a tag: the first outside quotes, or else the first.
fn end_of_tag(text: &str) -> Option<usize> {
    let mut open_quote = None;
    let mut previous = ' ';
    for (offset, c) in text.char_indices() {
        match open_quote {
            Some(quote) if quote == c => open_quote = None,
            None if c == '>' => return Some(offset),
            None if matches!(c, '"' | '\'') && previous == '=' => open_quote = Some(c),
            _ => {}
        }
        if !c.is_whitespace() {
            previous = c;
        }
    }
    text.find('>')
}

/// Returns the text after an element's end tag.
fn after_end_of<'a>(name: &str, text: &'a str) -> Option<&'a str> {
    let mut rest = text;
    while let Some((_, after)) = rest.split_once("</") {
        let is_its_end_tag =
            after.get(..name.len()).is_some_and(|found| found.eq_ignore_ascii_case(name));
        if is_its_end_tag {
            return Some(after.split_once('>').map_or("", |(_, after)| after));
        }
        rest = after;
    }
    None
}

impl<'a> Tag<'a> {
    /// Returns the value of an attribute.
    pub(super) fn attribute(&self, wanted: &str) -> Option<&'a str> {
        let mut rest = self.attributes;
        while let Some((before, after)) = rest.split_once('=') {
            let name = before.trim_end().rsplit(|c: char| c.is_whitespace() || c == '/').next();
            let after = after.trim_start();
            let (value, after) = match after.chars().next() {
                Some(quote @ ('"' | '\'')) => {
                    let inside = after.get(1..).unwrap_or_default();
                    inside.split_once(quote).unwrap_or((inside, ""))
                }
                _ => after.split_once(char::is_whitespace).unwrap_or((after, "")),
            };
            if name.is_some_and(|name| name.eq_ignore_ascii_case(wanted)) {
                return Some(value);
            }
            rest = after;
        }
        None
    }
}
