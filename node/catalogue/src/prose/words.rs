//! Detects URLs, e-mail addresses and common inline Markdown in text.

use std::borrow::Cow;

use super::Part;
use crate::vocabulary;

/// Returns the sanitised target of a link: an HTTP or HTTPS URL, or one `mailto:` address without
/// parameters. Returns `None` for any other target.
pub(super) fn link_target(raw: &str) -> Option<String> {
    let raw: String = raw.chars().filter(|c| !c.is_control()).collect();
    let raw = raw.trim();
    let (scheme, rest) = raw.split_at_checked("mailto:".len()).unwrap_or(("", ""));
    if scheme.eq_ignore_ascii_case("mailto:") {
        let address = rest.split('?').next().unwrap_or_default().trim();
        let is_address = address.contains('@') && !address.contains([' ', ',', '<', '>', '"', '%']);
        return is_address.then(|| format!("mailto:{address}"));
    }
    let address = vocabulary::web_address(raw)?;
    let is_http = address.get(..4).is_some_and(|scheme| scheme.eq_ignore_ascii_case("http"));
    is_http.then(|| address.replace(' ', "%20"))
}

/// Returns the text of an item, if the line is one.
pub(super) fn list_item_text(line: &str) -> Option<&str> {
    ["- ", "* ", "• ", "· ", "•\t", "-\t", "o\t", "\u{f0b7}"]
        .iter()
        .find_map(|mark| line.strip_prefix(mark))
}

/// Returns the text of a heading, if the line is one.
pub(super) fn heading_text(line: &str) -> Option<&str> {
    let text = line.trim_start_matches('#');
    (1..=6).contains(&(line.len() - text.len())).then(|| text.strip_prefix(' ')).flatten()
}

/// Adds text, converting Markdown links and bare URLs to links.
pub(super) fn add_with_links(text: &str, parts: &mut Vec<Part>) {
    let text = without_bold_markers(text);
    let mut rest = &*text;
    while let Some((before, label, target, after)) = find_markdown_link(rest) {
        add_words(before, parts);
        match link_target(target) {
            Some(address) => parts.push(Part::Link { text: label.to_owned(), address }),
            None => add_text(label, parts),
        }
        rest = after;
    }
    add_words(rest, parts);
}

/// Removes Markdown's bold markers.
fn without_bold_markers(text: &str) -> Cow<'_, str> {
    let marks = text.matches("**").count();
    let is_bold = marks > 0 && marks.is_multiple_of(2) && !text.contains(" ** ");
    if is_bold { Cow::Owned(text.replace("**", "")) } else { Cow::Borrowed(text) }
}

/// Finds the first Markdown link. Returns the text before it, its label, its target and the text
/// after it.
fn find_markdown_link(text: &str) -> Option<(&str, &str, &str, &str)> {
    let (head, tail) = text.split_once("](")?;
    let (before, label) = head.rsplit_once('[')?;
    let (target, after) = tail.split_once(')')?;
    // `[text](address "title")`
    let target = target.trim().split(' ').next().unwrap_or_default();
    let is_link = !label.trim().is_empty() && !target.is_empty();
    is_link.then(|| (before.strip_suffix('!').unwrap_or(before), label, target, after))
}

fn add_words(text: &str, parts: &mut Vec<Part>) {
    for word in text.split_inclusive(' ') {
        match find_url(word) {
            Some((before, address, after)) => {
                add_text(before, parts);
                match link_target(address) {
                    Some(target) => {
                        parts.push(Part::Link { text: address.to_owned(), address: target });
                    }
                    None => add_text(address, parts),
                }
                add_text(after, parts);
            }
            None => add_text(word, parts),
        }
    }
}

/// Finds the URL in a word. Returns the text before it, the URL without surrounding punctuation,
/// and the text after it.
fn find_url(word: &str) -> Option<(&str, &str, &str)> {
    let starts = ["https://", "http://", "www."].iter().filter_map(|begin| word.find(begin));
    let begin = starts.min()?;
    let (before, rest) = word.split_at_checked(begin)?;
    if before.ends_with(char::is_alphanumeric) {
        return None;
    }

    let is_trailing_punctuation = |c: char| c.is_whitespace() || ".,;:!?>\"'*”’".contains(c);
    let mut address = rest.split(['<', '>', '"']).next()?.trim_end_matches(is_trailing_punctuation);
    // A closing bracket belongs to the URL if the URL also has the opening one.
    for (open, close) in [('(', ')'), ('[', ']')] {
        while address.ends_with(close) && !address.contains(open) {
            address = address.strip_suffix(close)?.trim_end_matches(is_trailing_punctuation);
        }
    }

    let after = rest.get(address.len()..)?;
    // `<https://…>`, as in e-mails.
    let (before, after) = match (before.strip_suffix('<'), after.strip_prefix('>')) {
        (Some(before), Some(after)) => (before, after),
        _ => (before, after),
    };
    (address.len() > "https://".len()).then_some((before, address, after))
}

pub(super) fn add_text(text: &str, parts: &mut Vec<Part>) {
    match parts.last_mut() {
        _ if text.is_empty() => {}
        Some(Part::Text(last)) => last.push_str(text),
        _ => parts.push(Part::Text(text.to_owned())),
    }
}
