//! Shortening and formatting plain text for display.

use maud::{Html, html};

/// Returns the first `chars_max` characters of a text, or `None` if it has no more than that.
fn prefix(text: &str, chars_max: usize) -> Option<&str> {
    text.get(..text.char_indices().nth(chars_max)?.0)
}

/// Cuts a text after `chars_max` characters, and marks the cut with an ellipsis.
pub(crate) fn shorten(text: &str, chars_max: usize) -> String {
    prefix(text, chars_max).map_or_else(|| text.to_owned(), |kept| format!("{kept}…"))
}

/// Like [`shorten`], without white space before the ellipsis.
pub(crate) fn shorten_trimmed(text: &str, chars_max: usize) -> String {
    prefix(text, chars_max).map_or_else(|| text.to_owned(), |kept| format!("{}…", kept.trim_end()))
}

/// Collapses each run of white space, including line breaks, to one space.
pub(crate) fn one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Capitalises the first letter. Errors and the messages of rules begin in lower case.
pub(crate) fn capitalised(text: &str) -> String {
    let mut chars = text.chars();
    chars.next().into_iter().flat_map(char::to_uppercase).chain(chars).collect()
}

/// Shows one of Dela's own messages, with the parts between backticks as code.
pub(crate) fn with_code(text: &str) -> Html {
    html! {
        @for (place, part) in text.split('`').enumerate() {
            @if place % 2 == 1 { code { (part) } } @else { (part) }
        }
    }
}
