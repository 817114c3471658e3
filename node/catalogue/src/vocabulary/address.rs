//! Formats URLs for display.
//!
//! Catalogues contain values such as `www.norrvik.example` or `application/javascript` where a URL
//! is expected. The parser still turns them into IRIs, under a placeholder base that never
//! resolves.
//!
//! Invariant: the placeholder base is never displayed or followed.

use std::borrow::Cow;

use percent_encoding::percent_decode_str;

use crate::rdf::FALLBACK_BASE;

/// Returns the agency's original text for a value that was resolved against the placeholder base.
/// Other text is only trimmed.
pub fn written(raw: &str) -> Cow<'_, str> {
    let raw = raw.trim();
    match raw.strip_prefix(FALLBACK_BASE) {
        Some(relative) => Cow::Owned(unescaped(relative).trim().to_owned()),
        None => Cow::Borrowed(raw),
    }
}

/// Returns a value as an HTTP, HTTPS or FTP URL, if it is one. `https://` is added before `www.`.
pub fn web_address(raw: &str) -> Option<Cow<'_, str>> {
    let written = written(raw);
    if is_web(&written) {
        return Some(written);
    }
    let host = written.split(['/', '?', '#']).next().unwrap_or_default();
    let is_host = host.strip_prefix("www.").is_some_and(|name| {
        name.contains('.') && name.chars().all(|c| c.is_alphanumeric() || "-.:".contains(c))
    });
    (is_host && !written.contains(char::is_whitespace))
        .then(|| Cow::Owned(format!("https://{written}")))
}

fn is_web(address: &str) -> bool {
    address.split_once(':').is_some_and(|(scheme, rest)| {
        rest.strip_prefix("//").is_some_and(|place| !place.is_empty())
            && ["http", "https", "ftp"].iter().any(|known| scheme.eq_ignore_ascii_case(known))
    })
}

/// Percent-decodes text. It is returned unchanged if the result is not UTF-8.
pub(crate) fn unescaped(text: &str) -> String {
    percent_decode_str(text).decode_utf8().map_or_else(|_| text.to_owned(), Cow::into_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_fallback_base_is_never_shown() {
        for (stored, shown, link_target) in [
            ("http://relative.invalid/application/x.yaml", "application/x.yaml", None),
            (
                "http://relative.invalid/www.norrvik.example/data",
                "www.norrvik.example/data",
                Some("https://www.norrvik.example/data"),
            ),
            ("http://relative.invalid/se%20bilaga%20%C3%A5", "se bilaga å", None),
            ("http://relative.invalid/%FF", "%FF", None),
            ("http://relative.invalid/", "", None),
            ("http://a.example/%20x", "http://a.example/%20x", Some("http://a.example/%20x")),
            ("www. norrvik", "www. norrvik", None),
            ("www.norrvik.example bla", "www.norrvik.example bla", None),
        ] {
            assert_eq!(written(stored), shown);
            assert_eq!(web_address(stored).as_deref(), link_target, "{stored}");
        }
    }

    #[test]
    fn only_web_and_ftp_addresses_are_followed() {
        assert!(web_address("https://example.org/a.csv").is_some());
        assert!(web_address("FTP://example.org/").is_some());
        for bad in ["javascript:alert(1)", "data:text/html,x", "https:javascript", "/etc", "urn:x"]
        {
            assert!(web_address(bad).is_none(), "{bad}");
        }
    }
}
