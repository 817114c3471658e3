//! Decodes HTML entities (named and numeric character references).
//!
//! The names come from `html_escape`. Its decoder is not used, because it misses an entity that
//! follows a bare `&` and does not read the numbers 128 to 159 as Windows-1252.

use std::borrow::Cow;

use html_escape::NAMED_ENTITIES;

/// The characters for the references 128 to 159, which HTML reads as Windows-1252.
const WINDOWS: &str = "€\u{81}‚ƒ„…†‡ˆ‰Š‹Œ\u{8d}Ž\u{8f}\u{90}‘’“”•–—˜™š›œ\u{9d}žŸ";

/// The maximum length of a reference's name or number.
const NAME_BYTES_MAX: usize = 32;

/// Decodes the character references in a text. Unknown ones are left unchanged.
pub(super) fn decoded(text: &str) -> Cow<'_, str> {
    if !text.contains('&') {
        return Cow::Borrowed(text);
    }
    let mut decoded = String::with_capacity(text.len());
    let mut rest = text;
    while let Some((before, after)) = rest.split_once('&') {
        decoded.push_str(before);
        let end = after.bytes().take(NAME_BYTES_MAX).position(|byte| byte == b';');
        let name = end.and_then(|end| after.get(..end));
        if let Some(name) = name
            && let Some(character) = referenced_character(name)
        {
            decoded.push(character);
            rest = after.get(name.len() + 1..).unwrap_or_default();
        } else {
            decoded.push('&');
            rest = after;
        }
    }
    decoded.push_str(rest);
    Cow::Owned(decoded)
}

fn referenced_character(name: &str) -> Option<char> {
    if let Some(number) = name.strip_prefix('#') {
        let code = match number.strip_prefix(['x', 'X']) {
            Some(digits) => u32::from_str_radix(digits, 16).ok()?,
            None => number.parse().ok()?,
        };
        return match code {
            // As in browsers, these control codes are read as Windows-1252.
            0x80..=0x9f => WINDOWS.chars().nth(usize::try_from(code - 0x80).ok()?),
            _ => char::from_u32(code),
        };
    }
    let index = NAMED_ENTITIES.binary_search_by_key(&name.as_bytes(), |(name, _)| name).ok()?;
    let (_, replacement) = NAMED_ENTITIES.get(index)?;
    replacement.chars().next()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn characters_are_read_by_name_and_by_number() {
        let text = "R&amp;D &aring;&Auml;&ouml;&yuml; 5&nbsp;&deg; &#229;&#xE5;&#150;&#39; &hej; AT&T & &#xZZ;";
        assert_eq!(decoded(text), "R&D åÄöÿ 5\u{a0}° åå–' &hej; AT&T & &#xZZ;");
        assert_eq!(WINDOWS.chars().count(), 32);
        // References are decoded only once, so escaped markup stays text.
        assert_eq!(decoded("&amp;lt;"), "&lt;");
    }
}
