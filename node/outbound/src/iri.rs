//! Converts IRIs to the URIs that HTTP needs (RFC 3987, section 3.1), as browsers do.
//!
//! Invariant: existing percent-encoding is kept, so a second conversion changes nothing.

use percent_encoding::{AsciiSet, CONTROLS, percent_encode, utf8_percent_encode};
use url::{Position, Url};

/// The characters that browsers may leave in a path or query, but strict servers reject.
const UNSAFE: &AsciiSet = &CONTROLS.add(b'\\').add(b'^').add(b'`').add(b'{').add(b'|').add(b'}');

/// Returns the URI for an absolute IRI: with the host in Punycode, the path and query
/// percent-encoded as UTF-8, and no fragment.
pub fn to_uri(iri: &str) -> Option<String> {
    if !iri.contains("://") {
        return None;
    }
    Url::parse(iri).ok().as_ref().map(serialise)
}

/// Resolves the value of a `Location` header against the URL of the request. Bytes that are not
/// UTF-8 are percent-encoded as they are, so the server gets back the bytes that it sent.
pub fn resolve_reference(base: &str, reference: &[u8]) -> Option<String> {
    let reference = match str::from_utf8(reference) {
        Ok(text) => text.to_owned(),
        Err(_) => percent_encode(reference, CONTROLS).to_string(),
    };
    Url::parse(base).ok()?.join(&reference).ok().as_ref().map(serialise)
}

fn serialise(url: &Url) -> String {
    let rest = utf8_percent_encode(&url[Position::BeforePath..Position::AfterQuery], UNSAFE);
    format!("{}{rest}", &url[..Position::BeforePath])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn iris_become_uris_once() {
        for (iri, uri) in [
            (
                "https://Å.example/å ä?ö=a b#c",
                "https://xn--5ca.example/%C3%A5%20%C3%A4?%C3%B6=a%20b",
            ),
            ("http://a.example/%C3%A5|%e5?q={x}", "http://a.example/%C3%A5%7C%e5?q=%7Bx%7D"),
            ("HTTP://a.example:80", "http://a.example/"),
        ] {
            assert_eq!(to_uri(iri).as_deref(), Some(uri));
            assert_eq!(to_uri(uri).as_deref(), Some(uri));
        }
    }

    #[test]
    fn a_location_is_read_as_bytes() {
        let resolve = |location: &[u8]| resolve_reference("https://a.example/b/c", location);
        assert_eq!(resolve("å r".as_bytes()).unwrap(), "https://a.example/b/%C3%A5%20r");
        assert_eq!(resolve(b"/\xe5r").unwrap(), "https://a.example/%E5r");
        assert_eq!(resolve("//å.example".as_bytes()).unwrap(), "https://xn--5ca.example/");
    }
}
