//! Repairs unpaired surrogate escapes in JSON.
//!
//! JSON escapes a character outside the Basic Multilingual Plane as a surrogate pair,
//! `\ud83d\ude00`. Legacy systems truncate text between the two halves, or write one of their
//! quotation marks as a single half. Browsers and Python accept such a file, but strict parsers
//! reject all of it.
//!
//! Invariant: a replacement has the same length as the original, so all offsets are preserved.

use core::ops::Range;
use std::borrow::Cow;

/// The escape that replaces an unpaired surrogate.
const REPLACEMENT: &str = "\\ufffd";

/// Finds the unpaired surrogate escapes, in order.
pub(super) fn unpaired_surrogates(text: &str) -> Vec<Range<usize>> {
    let mut unpaired = Vec::new();
    let mut offset = 0;
    // Backslashes occur only inside strings.
    while let Some(distance) = text.get(offset..).and_then(|rest| rest.find('\\')) {
        let start = offset + distance;
        let end = start + REPLACEMENT.len();
        offset = match (escaped_code_unit(text, start), escaped_code_unit(text, end)) {
            // A high surrogate before a low one is a valid pair.
            (Some(0xD800..=0xDBFF), Some(0xDC00..=0xDFFF)) => end + REPLACEMENT.len(),
            (Some(0xD800..=0xDFFF), _) => {
                unpaired.push(start..end);
                end
            }
            // Skip the backslash and the escaped character.
            _ => start + 1 + text.get(start + 1..).map_or(0, first_character_length),
        };
    }
    unpaired
}

fn first_character_length(text: &str) -> usize {
    text.chars().next().map_or(0, char::len_utf8)
}

/// Returns the code unit of the `\u` escape at offset `at`, if there is one.
fn escaped_code_unit(text: &str, at: usize) -> Option<u16> {
    let digits = text.get(at..at.checked_add(REPLACEMENT.len())?)?.strip_prefix("\\u")?;
    u16::from_str_radix(digits, 16).ok()
}

/// Returns an excerpt of the string around a range, for a warning.
pub(super) fn excerpt_around(text: &str, place: &Range<usize>) -> String {
    const CHARS_MAX: usize = 24;
    let before = text.get(..place.start).unwrap_or_default();
    let before: Vec<char> =
        before.chars().rev().take_while(|character| *character != '"').take(CHARS_MAX).collect();
    let rest = text.get(place.start..).unwrap_or_default();
    let rest = rest.chars().take_while(|character| *character != '"').take(CHARS_MAX);
    before.into_iter().rev().chain(rest).collect()
}

/// Replaces the unpaired surrogates with U+FFFD.
pub(super) fn replace_surrogates<'a>(text: &'a str, surrogates: &[Range<usize>]) -> Cow<'a, str> {
    if surrogates.is_empty() {
        return Cow::Borrowed(text);
    }
    let mut repaired = String::with_capacity(text.len());
    let mut copied_to = 0;
    for surrogate in surrogates {
        repaired.push_str(text.get(copied_to..surrogate.start).unwrap_or_default());
        repaired.push_str(REPLACEMENT);
        copied_to = surrogate.end;
    }
    repaired.push_str(text.get(copied_to..).unwrap_or_default());
    Cow::Owned(repaired)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_unpaired_surrogates_are_replaced() {
        for (json, expected) in [
            (r#"["a\udc92s"]"#, r#"["a\ufffds"]"#),
            (r#"["\ud83d\ude00 \\udc92"]"#, r#"["\ud83d\ude00 \\udc92"]"#),
            (r#"["\ud83d\ud83d\ude00"]"#, r#"["\ufffd\ud83d\ude00"]"#),
            (r#"["\ud83d"]"#, r#"["\ufffd"]"#),
            (r#"["\å\ud8"]"#, r#"["\å\ud8"]"#),
        ] {
            let unpaired = unpaired_surrogates(json);
            assert_eq!(replace_surrogates(json, &unpaired), expected);
        }
    }
}
