//! Bilingual messages about a file, in Swedish and English.
//!
//! Invariant: every message exists in both languages.

use core::fmt::{self, Display};

use serde::{Deserialize, Serialize};

use crate::limits::EXCERPT_CHARS;

/// One sentence in both languages.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sentence {
    /// In Swedish.
    #[serde(rename = "sv")]
    pub swedish: String,
    /// In English.
    #[serde(rename = "en")]
    pub english: String,
}

impl Display for Sentence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.english)
    }
}

/// Joins a sentence in Swedish and in English.
pub(crate) fn say(swedish: impl Into<String>, english: impl Into<String>) -> Sentence {
    Sentence { swedish: swedish.into(), english: english.into() }
}

/// Builds a [`Sentence`] from a Swedish and an English format string, which capture variables as
/// in [`format!`].
macro_rules! sentence {
    ($swedish:literal, $english:literal $(,)?) => {
        $crate::text::sentence::say(format!($swedish), format!($english))
    };
}
pub(crate) use sentence;

/// Returns whether a word is in a list of words separated by spaces.
pub(crate) fn is_listed(word: &str, list: &str) -> bool {
    list.split(' ').any(|known| known == word)
}

/// Shortens a text to one line of limited length, for quoting in a message.
pub(crate) fn excerpt(text: &str) -> String {
    let mut short = String::new();
    let mut characters = 0;
    for word in text.split_whitespace() {
        if !short.is_empty() {
            short.push(' ');
        }
        for character in word.chars() {
            if characters == EXCERPT_CHARS {
                short.push('…');
                return short;
            }
            short.push(character);
            characters += 1;
        }
    }
    short
}

/// Returns whether a text is empty or only whitespace.
#[inline]
pub(crate) fn is_blank(text: &str) -> bool {
    !text.as_bytes().first().is_some_and(u8::is_ascii_graphic)
        && text.chars().all(char::is_whitespace)
}

/// Removes surrounding whitespace. It has a fast path, because most cells have none and it runs
/// millions of times.
#[inline]
pub(crate) fn trim(text: &str) -> &str {
    let is_plain = |byte: Option<&u8>| byte.is_some_and(u8::is_ascii_graphic);
    let bytes = text.as_bytes();
    if is_plain(bytes.first()) && is_plain(bytes.last()) { text } else { text.trim() }
}

/// Returns the longest prefix that has at most `bytes` bytes and ends at a character boundary.
pub(crate) fn beginning(text: &str, bytes: usize) -> &str {
    let mut end = bytes.min(text.len());
    while !text.is_char_boundary(end) {
        end -= 1;
    }
    text.get(..end).unwrap_or_default()
}

/// An error message for people, with a suggested remedy.
///
/// It is displayed in English. Web pages show it in the reader's language.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Refusal {
    /// The failure and its cause.
    pub message: Sentence,
    /// The remedy, if one is known.
    pub hint: Option<Sentence>,
}

impl Refusal {
    pub(crate) fn new(message: Sentence) -> Self {
        Self { message, hint: None }
    }

    pub(crate) fn with_hint(message: Sentence, hint: Sentence) -> Self {
        Self { message, hint: Some(hint) }
    }
}

impl Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.message.fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_excerpt_is_short_and_on_one_line() {
        assert_eq!(excerpt("  Källa:\n SCB "), "Källa: SCB");
        assert_eq!(excerpt(&"å".repeat(1_000)).chars().count(), EXCERPT_CHARS + 1);
        assert_eq!(excerpt(&"a ".repeat(1_000)).split(' ').count(), EXCERPT_CHARS + 1);
    }
}
