//! Repairs invalid IRIs by percent-encoding them and resolving relative references.
//!
//! Real catalogues contain IRIs with spaces and braces, and URLs without a scheme. Rejecting a
//! catalogue for one such value would be unhelpful, and keeping the value would make every export
//! invalid. It is therefore repaired, and the repair is reported.

use std::borrow::Cow;
use std::sync::LazyLock;

use oxiri::Iri;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_encode_byte, utf8_percent_encode};

/// The base for relative IRIs when none is given.
///
/// `.invalid` never resolves (RFC 2606), so such an IRI is easy to recognise, cannot lead anywhere
/// by accident, and is the same in every format.
pub const FALLBACK_BASE: &str = "http://relative.invalid/";

/// [`FALLBACK_BASE`], parsed.
pub(super) static FALLBACK: LazyLock<Iri<String>> =
    LazyLock::new(|| Iri::parse_unchecked(FALLBACK_BASE.to_owned()));

/// The top-level media types that catalogues use.
pub(crate) const TOP_LEVEL_TYPES: [&str; 9] =
    ["application", "audio", "font", "image", "message", "model", "multipart", "text", "video"];

/// The sentinel base that is passed to parsers.
///
/// Parsers always resolve relative IRIs, and the result looks like any other IRI. No real file has
/// this base, so [`reference()`] can recover the original. It is deep enough for the `..` steps
/// that a file may use.
pub(super) const UNRESOLVED: &str =
    "dela-relative://file/~dela/~dela/~dela/~dela/~dela/~dela/~dela/~dela/~dela";
const FOLDER: &str = "/~dela";

/// Removes [`FALLBACK_BASE`] from text that is shown in a message.
pub(crate) fn shown(text: &str) -> Cow<'_, str> {
    if text.contains(FALLBACK_BASE) {
        Cow::Owned(text.replace(FALLBACK_BASE, ""))
    } else {
        Cow::Borrowed(text)
    }
}

/// Returns the relative IRI that a parser resolved against [`UNRESOLVED`].
pub(super) fn reference(iri: &str) -> Option<Cow<'_, str>> {
    let (base_scheme, _) = UNRESOLVED.split_once('/')?;
    let after_scheme = iri.strip_prefix(base_scheme).filter(|rest| rest.starts_with("//"))?;
    let Some(path) = after_scheme.strip_prefix("//file") else {
        // The reference has a host of its own.
        return Some(after_scheme.into());
    };

    let (_, base_path) = UNRESOLVED.split_once("//file")?;
    if let Some(query_or_fragment) = path.strip_prefix(base_path)
        && (query_or_fragment.is_empty() || query_or_fragment.starts_with(['?', '#']))
    {
        return Some(query_or_fragment.into());
    }
    let base_folders = base_path.matches(FOLDER).count() - 1;
    Some(relative_path(path, base_folders))
}

/// Returns the path that was resolved in a base with `base_folders` folders. Each `..` in it has
/// removed one of them.
fn relative_path(resolved: &str, base_folders: usize) -> Cow<'_, str> {
    let mut name = resolved;
    let mut kept_folders = 0;
    while kept_folders < base_folders
        && let Some(inside) = name.strip_prefix(FOLDER).filter(|rest| rest.starts_with('/'))
    {
        name = inside;
        kept_folders += 1;
    }

    let name = name.strip_prefix('/').unwrap_or(name);
    match base_folders - kept_folders {
        // A first segment with a colon would be mistaken for a scheme.
        0 if name.split('/').next().unwrap_or_default().contains(':') && !is_web(name) => {
            format!("./{name}").into()
        }
        0 if name.is_empty() => ".".into(),
        0 => name.into(),
        // A path that keeps no folder begins at the root.
        _ if kept_folders == 0 => resolved.into(),
        steps_up => format!("{}{name}", "../".repeat(steps_up)).into(),
    }
}

/// Returns whether text begins with `http://` or `https://`, ignoring leading whitespace.
fn is_web(text: &str) -> bool {
    ["http://", "https://"].iter().any(|scheme| text.trim_start().starts_with(scheme))
}

/// Adds `https://` to a reference that clearly begins with a `www.` host name.
pub(super) fn with_scheme(reference: &str) -> Option<String> {
    let host = reference.trim().split(['/', '?', '#']).next()?;
    let (first_label, domain) = host.split_once('.')?;
    let (_, top_level) = domain.rsplit_once('.')?;
    let is_label = |label: &str| {
        let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
        !label.is_empty() && label.bytes().all(is_plain)
    };
    let is_host = first_label.eq_ignore_ascii_case("www")
        && domain.split('.').all(is_label)
        && top_level.bytes().all(|byte| byte.is_ascii_alphabetic());
    is_host.then(|| format!("https://{}", escape(reference.trim())))
}

/// Whether a relative IRI has the form of a media type.
pub(crate) fn is_media_type(reference: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b".+-_".contains(&byte);
    reference.split_once('/').is_some_and(|(kind, name)| {
        TOP_LEVEL_TYPES.contains(&kind) && !name.is_empty() && name.bytes().all(is_plain)
    })
}

/// Returns a valid absolute IRI for `text`, or `None` if it already is one.
pub(crate) fn repair(text: &str, base: &Iri<String>) -> Option<String> {
    if Iri::parse(text).is_ok() {
        return None;
    }
    Some(with_escapes(text).unwrap_or_else(|| resolve(text, base)))
}

/// Returns text as an absolute IRI, if escaping its forbidden characters is enough to make it one.
pub(super) fn with_escapes(text: &str) -> Option<String> {
    Some(escape(text.trim())).filter(|escaped| Iri::parse(escaped.as_str()).is_ok())
}

/// Resolves a reference against `base`, escaping characters as needed.
pub(super) fn resolve(reference: &str, base: &Iri<String>) -> String {
    base.resolve(&escape(reference.trim()))
        .or_else(|_| base.resolve(&format!("/{}", escape_all(reference))))
        .map_or_else(|_| FALLBACK_BASE.to_owned(), Iri::into_inner)
}

/// Escapes the characters that no IRI may contain.
pub(crate) fn escape(text: &str) -> String {
    let has_ipv6_host = text.contains("//[");
    let mut is_in_fragment = false;
    let mut escaped = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(character) = rest.chars().next() {
        let allowed = match character {
            '%' => starts_with_escape(rest),
            // Only the first `#` begins the fragment.
            '#' => !core::mem::replace(&mut is_in_fragment, true),
            '[' | ']' => has_ipv6_host,
            _ => is_allowed(character),
        };
        push_character(&mut escaped, character, allowed);
        rest = rest.get(character.len_utf8()..).unwrap_or_default();
    }
    escaped
}

/// Escapes all but letters, digits and `-._~`.
fn escape_all(text: &str) -> String {
    const ESCAPED: &AsciiSet =
        &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
    utf8_percent_encode(text, ESCAPED).to_string()
}

fn push_character(escaped: &mut String, character: char, allowed: bool) {
    if allowed {
        escaped.push(character);
        return;
    }
    escaped.extend(character.encode_utf8(&mut [0; 4]).bytes().map(percent_encode_byte));
}

fn starts_with_escape(text: &str) -> bool {
    text.as_bytes().get(1..3).is_some_and(|digits| digits.iter().all(u8::is_ascii_hexdigit))
}

/// Whether RFC 3987 allows the character somewhere after the authority.
fn is_allowed(character: char) -> bool {
    match character {
        '\0'..='\x7f' => {
            character.is_ascii_alphanumeric() || "-._~:/?#@!$&'()*+,;=".contains(character)
        }
        '\u{A0}'..='\u{D7FF}' | '\u{F900}'..='\u{FDCF}' | '\u{FDF0}'..='\u{FFEF}' => true,
        // The last two code points of each plane are noncharacters, and planes 15 and 16 are
        // private.
        '\u{10000}'..='\u{EFFFD}' => (u32::from(character) & 0xFFFF) < 0xFFFE,
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn repaired(text: &str) -> String {
        let base = Iri::parse(FALLBACK_BASE.to_owned()).unwrap();
        repair(text, &base).unwrap_or_else(|| text.to_owned())
    }

    #[test]
    fn valid_iris_stay() {
        for iri in ["https://example.org/å?q=1#f", "urn:x:y", "mailto:a@b", "javascript:alert(1)"]
        {
            assert_eq!(repaired(iri), iri);
        }
    }

    #[test]
    fn invalid_iris_are_repaired() {
        let cases = [
            ("http://a.example/{id}", "http://a.example/%7Bid%7D"),
            ("http://a.example/a b", "http://a.example/a%20b"),
            (" http://a.example/ ", "http://a.example/"),
            ("http://a.example/[x]", "http://a.example/%5Bx%5D"),
            ("http://a.example/100%", "http://a.example/100%25"),
            ("http://a.example/#a#b", "http://a.example/#a%23b"),
            ("www.a.example/x", "http://relative.invalid/www.a.example/x"),
            ("", "http://relative.invalid/"),
            ("#it", "http://relative.invalid/#it"),
        ];
        for (text, iri) in cases {
            assert_eq!(repaired(text), iri);
        }
    }

    /// Repaired IRIs are signed and determine ids, so their spelling must never change.
    #[test]
    fn escapes_are_upper_case_utf_8() {
        assert_eq!(escape("å \u{9f}\u{fffe}|%c3"), "å%20%C2%9F%EF%BF%BE%7C%c3");
        assert_eq!(escape_all("aZ0-._~/å %c3"), "aZ0-._~%2F%C3%A5%20%25c3");
    }

    #[test]
    fn relative_iris_are_recovered_after_resolution() {
        let base = Iri::parse(UNRESOLVED).unwrap();
        let relative = [
            "",
            "#a",
            "?q#a",
            "d",
            "d/e?q",
            "/d",
            "/",
            ".",
            "../d",
            "../../d",
            "//host.example/d",
            "www.a.example/x",
            "./a:b",
            "d e",
        ];
        for text in relative {
            let resolved = base.resolve_unchecked(text).into_inner();
            assert_eq!(reference(&resolved).as_deref(), Some(text), "{resolved}");
        }
    }

    #[test]
    fn an_absolute_iri_is_not_taken_for_a_relative_one() {
        let base = Iri::parse(UNRESOLVED).unwrap();

        for text in ["http://a.example/", "urn:a", "dela-relative:x"] {
            assert_eq!(reference(base.resolve_unchecked(text).as_str()), None, "{text}");
        }
    }

    #[test]
    fn only_clear_host_names_get_a_scheme() {
        assert_eq!(with_scheme("www.a.example/x y").unwrap(), "https://www.a.example/x%20y");
        for text in ["www.html", "www", "a.example", "d/www.a.example", "www..example", "www.a.1"] {
            assert_eq!(with_scheme(text), None, "{text}");
        }
    }

    #[test]
    fn a_media_type_is_told_apart_from_a_path() {
        assert!(is_media_type("application/geo+json"));
        assert!(!is_media_type("data/csv"));
        assert!(!is_media_type("text/a/b"));
    }

    proptest::proptest! {
        #[test]
        fn any_text_is_repaired_to_a_valid_iri(text in "\\PC{0,40}|[a-z:/%\\[\\]#?@{} .0-9\\x00-\\x20]{0,30}") {
            let iri = repaired(&text);
            proptest::prop_assert!(Iri::parse(iri.as_str()).is_ok(), "{iri}");
        }
    }
}
