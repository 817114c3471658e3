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
pub(super) fn halves(text: &str) -> Vec<Range<usize>> {
    let mut found = Vec::new();
    let mut at = 0;
    // Backslashes occur only inside strings.
    while let Some(next) = text.get(at..).and_then(|rest| rest.find('\\')) {
        let start = at + next;
        let end = start + REPLACEMENT.len();
        at = match (unit(text, start), unit(text, end)) {
            (Some(0xD800..=0xDBFF), Some(0xDC00..=0xDFFF)) => end + REPLACEMENT.len(),
            (Some(0xD800..=0xDFFF), _) => {
                found.push(start..end);
                end
            }
            // Skip the backslash and the escaped character.
            _ => start + 1 + text.get(start + 1..).map_or(0, first_character),
        };
    }
    found
}

fn first_character(text: &str) -> usize {
    text.chars().next().map_or(0, char::len_utf8)
}

/// Returns the code unit of the `\u` escape at offset `at`, if there is one.
fn unit(text: &str, at: usize) -> Option<u16> {
    let digits = text.get(at..at.checked_add(REPLACEMENT.len())?)?.strip_prefix("\\u")?;
    u16::from_str_radix(digits, 16).ok()
}

/// Returns an excerpt of the string around a range, for a warning.
pub(super) fn around(text: &str, place: &Range<usize>) -> String {
    const CHARS_MAX: usize = 24;
    let before = text.get(..place.start).unwrap_or_default();
    let before: Vec<char> =
        before.chars().rev().take_while(|character| *character != '"').take(CHARS_MAX).collect();
    let rest = text.get(place.start..).unwrap_or_default();
    let rest = rest.chars().take_while(|character| *character != '"').take(CHARS_MAX);
    before.into_iter().rev().chain(rest).collect()
}

/// Replaces the unpaired surrogates with U+FFFD.
pub(super) fn without<'a>(text: &'a str, halves: &[Range<usize>]) -> Cow<'a, str> {
    if halves.is_empty() {
        return Cow::Borrowed(text);
    }
    let mut whole = String::with_capacity(text.len());
    let mut at = 0;
    for half in halves {
        whole.push_str(text.get(at..half.start).unwrap_or_default());
        whole.push_str(REPLACEMENT);
        at = half.end;
    }
    whole.push_str(text.get(at..).unwrap_or_default());
    Cow::Owned(whole)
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
            let unpaired = halves(json);
            assert_eq!(without(json, &unpaired), expected);
        }
    }
}
