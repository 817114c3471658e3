//! URL validation for outbound requests and redirects, before any DNS lookup.
//!
//! Invariant: an accepted URL uses `http` or `https` and has a host. It has no credentials, no port
//! that is reserved for another service, and no fragment.

use dela_catalogue::fetch::FetchError;
use dela_outbound::{resolve_reference, to_uri};
use oxiri::Iri;
use ureq::http::Uri;

/// The longest URL, which is the usual limit in servers and browsers.
const BYTES_MAX: usize = 8 * 1024;

/// The lowest port that is not reserved. Catalogues are served on many above it, such as 5000, 8080
/// and 8443. Below it, only 80 and 443 are allowed, so that a request cannot be smuggled to a mail,
/// file or control service.
const FREE_PORT_MIN: u16 = 1024;

/// A URL that has passed validation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct CheckedUrl {
    /// The IRI as it was given. It is the base of relative IRIs in the document, which identify
    /// datasets and so must not be normalised.
    text: String,
    /// The form that is sent.
    uri: Uri,
}

impl CheckedUrl {
    /// Parses and validates an absolute URL.
    pub(super) fn read(text: &str) -> Result<Self, FetchError> {
        let refuse =
            |reason: &str| FetchError::Refused { address: shown(text), reason: reason.to_owned() };
        if text.len() > BYTES_MAX {
            return Err(refuse("the URL is longer than 8,192 bytes"));
        }

        let without_fragment = text.trim().split('#').next().unwrap_or_default();
        let text = escaped(without_fragment);
        let uri = parse_uri(&text).ok_or_else(|| refuse("it is not a valid URL"))?;
        require_allowed(&uri).map_err(refuse)?;
        Ok(Self { text, uri })
    }

    /// Resolves and validates a redirect from this URL. A redirect from HTTPS to HTTP is refused.
    pub(super) fn redirect_to(&self, location: &[u8]) -> Result<Self, FetchError> {
        let refuse = |reason: String| FetchError::Refused { address: shown(&self.text), reason };
        let resolved_as_iri = match (Iri::parse(self.text.as_str()), str::from_utf8(location)) {
            (Ok(base), Ok(location)) => base.resolve(location).ok().map(Iri::into_inner),
            _ => None,
        };
        let target = resolved_as_iri
            .or_else(|| resolve_reference(&self.uri.to_string(), location))
            .ok_or_else(|| {
                let location = shown(&String::from_utf8_lossy(location));
                refuse(format!("it redirects to {location}, which is not a valid URL"))
            })?;

        let next = Self::read(&target).map_err(|error| match error {
            FetchError::Refused { address, reason } => {
                refuse(format!("it redirects to {address}, and {reason}"))
            }
            other => other,
        })?;
        if self.is_secure() && !next.is_secure() {
            let next = shown(&next.text);
            return Err(refuse(format!("it redirects from https to the insecure URL {next}")));
        }
        Ok(next)
    }

    fn is_secure(&self) -> bool {
        self.uri.scheme_str() == Some("https")
    }

    /// Returns the whole URL.
    pub(super) fn as_str(&self) -> &str {
        &self.text
    }

    /// Returns the URI to request.
    pub(super) fn uri(&self) -> &Uri {
        &self.uri
    }

    /// Returns the host in lower case and Punycode, without a final dot.
    pub(super) fn host(&self) -> String {
        self.uri.host().unwrap_or_default().trim_end_matches('.').to_ascii_lowercase()
    }

    pub(super) fn path_and_query(&self) -> &str {
        self.uri.path_and_query().map_or("/", |path| path.as_str())
    }

    /// Returns the URL of the `robots.txt` file that governs this one.
    pub(super) fn robots_url(&self) -> String {
        let authority = self.uri.authority().map_or("", |authority| authority.as_str());
        format!("{}://{authority}/robots.txt", self.uri.scheme_str().unwrap_or_default())
    }

    /// Returns the URL with its secrets redacted, for messages and logs.
    pub(super) fn shown(&self) -> String {
        shown(&self.text)
    }
}

fn parse_uri(iri: &str) -> Option<Uri> {
    if iri.contains(char::is_control) {
        return None;
    }
    to_uri(iri).as_deref().unwrap_or(iri).parse().ok()
}

/// Checks the scheme, the host and the port of a URL. The error is the reason for a refusal.
fn require_allowed(uri: &Uri) -> Result<(), &'static str> {
    match uri.scheme_str() {
        Some("http" | "https") => {}
        Some(_) => return Err("the scheme is not http or https"),
        None => return Err("the URL is not absolute"),
    }

    let Some(authority) = uri.authority().filter(|authority| !authority.host().is_empty()) else {
        return Err("the URL has no host");
    };
    if authority.as_str().contains('@') {
        return Err(
            "the URL contains a user name or password, which would be displayed and logged",
        );
    }

    let has_port = authority.as_str().len() > authority.host().len();
    match authority.port_u16() {
        None if has_port => Err("the port is not a number up to 65535"),
        Some(port) if port < FREE_PORT_MIN && port != 80 && port != 443 => {
            Err("the port is reserved for a service other than HTTP")
        }
        _ => Ok(()),
    }
}

/// Percent-encodes characters that people type but an IRI cannot contain, as in the filter
/// `fq=tags:"open data"`.
fn escaped(text: &str) -> String {
    text.replace(' ', "%20").replace('"', "%22").replace('<', "%3C").replace('>', "%3E")
}

/// Redacts a URL for display: removes the query, which may hold API keys, and anything before an
/// `@`.
pub(super) fn shown(text: &str) -> String {
    let clean: String = text.chars().filter(|c| !c.is_control()).take(300).collect();
    let (without_query, query) = match clean.split_once('?') {
        Some((without_query, _)) => (without_query.to_owned(), "?…"),
        None => (clean, ""),
    };
    let without_credentials =
        match (without_query.split_once("://"), without_query.rsplit_once('@')) {
            (Some((scheme, _)), Some((_, after_credentials))) => {
                format!("{scheme}://…@{after_credentials}")
            }
            _ => without_query,
        };
    format!("{without_credentials}{query}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn web_urls_are_accepted_without_their_fragment() {
        for (given, read) in [
            ("https://data.example/dcat#top", "https://data.example/dcat"),
            ("https://data.example/?fq=a:\"b c\"", "https://data.example/?fq=a:%22b%20c%22"),
            ("http://data.example:8080/a?b=c", "http://data.example:8080/a?b=c"),
            ("https://[2001:db8::1]:8443/", "https://[2001:db8::1]:8443/"),
        ] {
            assert_eq!(CheckedUrl::read(given).unwrap().as_str(), read);
        }
    }

    #[test]
    fn an_iri_is_sent_as_a_uri_and_stays_the_base() {
        let url = CheckedUrl::read("https://å.example:443/år 1.csv").unwrap();
        assert_eq!(url.uri().to_string(), "https://xn--5ca.example/%C3%A5r%201.csv");
        assert_eq!(url.as_str(), "https://å.example:443/år%201.csv");
        assert_eq!(url.host(), "xn--5ca.example");
    }

    #[test]
    fn an_invalid_url_is_refused_without_repeating_its_password() {
        // "hemlig" is the password.
        for bad in [
            "ftp://data.example/a",
            "file:///etc/passwd",
            "gopher://data.example:70/_x",
            "/relative",
            "https://",
            "https://data.example:25/",
            "https://data.example:99999/",
            "https://anna:hemlig@data.example/a",
            "https://hemlig@data.example/a?key=hemlig",
            "https://data example/a",
            "https://data.example/a\r\nb",
        ] {
            let error = CheckedUrl::read(bad).unwrap_err().to_string();
            assert!(!error.contains("hemlig"), "{error}");
        }
    }

    #[test]
    fn a_redirect_is_resolved_against_the_requested_url() {
        let url = CheckedUrl::read("https://data.example/a/b?c").unwrap();
        for (location, resolved) in
            [("../d", "https://data.example/d"), ("//other.example/", "https://other.example/")]
        {
            assert_eq!(url.redirect_to(location.as_bytes()).unwrap().as_str(), resolved);
        }
    }

    #[test]
    fn a_redirect_to_a_less_safe_scheme_or_port_is_refused() {
        let url = CheckedUrl::read("https://data.example/a/b?c").unwrap();
        for bad in ["http://data.example/", "file:///etc/passwd", "https://data.example:22/"] {
            assert!(url.redirect_to(bad.as_bytes()).is_err(), "{bad}");
        }
    }
}
