//! A credential for a source: a request header that is sent only to URLs below one prefix.
//!
//! Invariant: a credential never applies to another scheme, host or port than its own.

use data_encoding::BASE64;
use ureq::http::{HeaderName, HeaderValue, header};
use url::Url;

use crate::to_uri;

/// Headers that the client sets itself, or that are meant for the proxy.
const RESERVED_HEADERS: [HeaderName; 5] = [
    header::CONNECTION,
    header::CONTENT_LENGTH,
    header::HOST,
    header::PROXY_AUTHORIZATION,
    header::TRANSFER_ENCODING,
];

/// A secret header, and the URLs that receive it.
#[derive(Debug, Clone)]
pub struct Credential {
    prefix: Url,
    name: HeaderName,
    /// Marked as sensitive, so `Debug` does not show it.
    value: HeaderValue,
}

/// The reason why a credential cannot be used.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum CredentialError {
    /// The URL prefix is invalid.
    #[error(
        "`url` must be an HTTP or HTTPS URL without a password or query, such as \
         https://ckan.example/"
    )]
    Url,
    /// The header name is invalid or reserved.
    #[error("`header` must be the name of a header for credentials, such as X-API-Key")]
    Header,
    /// The authentication scheme is not one word.
    #[error("`scheme` must be one word, such as Bearer or Basic")]
    Scheme,
    /// The secret is empty or has several lines.
    #[error("the file must contain the secret alone, on one line")]
    Secret,
    /// The secret for Basic authentication has no colon.
    #[error("for the scheme Basic, the file must contain user:password")]
    Basic,
}

fn parse(url: &str) -> Option<Url> {
    Url::parse(&to_uri(url)?).ok()
}

/// Returns whether a URL is HTTP or HTTPS, without credentials or a query.
fn is_plain_http_url(url: &Url) -> bool {
    let has_credentials = !url.username().is_empty() || url.password().is_some();
    matches!(url.scheme(), "http" | "https") && !has_credentials && url.query().is_none()
}

/// Returns the text of the header: the scheme, if there is one, and the secret.
fn header_value(scheme: Option<&str>, secret: &str) -> Result<String, CredentialError> {
    if secret.is_empty() || secret.contains(char::is_control) {
        return Err(CredentialError::Secret);
    }

    match scheme {
        None => Ok(secret.to_owned()),
        Some(scheme) if scheme.eq_ignore_ascii_case("basic") => {
            if !secret.contains(':') {
                return Err(CredentialError::Basic);
            }
            Ok(format!("Basic {}", BASE64.encode(secret.as_bytes())))
        }
        Some(scheme) if scheme.eq_ignore_ascii_case("bearer") => Ok(format!("Bearer {secret}")),
        // A scheme has the syntax of a header name.
        Some(scheme) if scheme.parse::<HeaderName>().is_ok() => Ok(format!("{scheme} {secret}")),
        Some(_) => Err(CredentialError::Scheme),
    }
}

impl Credential {
    /// Creates a credential for the URLs below `prefix`. The default header is `Authorization`. Its
    /// value is the scheme, if there is one, and the secret, which is encoded for `Basic`.
    pub fn new(
        prefix: &str,
        header: Option<&str>,
        scheme: Option<&str>,
        secret: &str,
    ) -> Result<Self, CredentialError> {
        let prefix = parse(prefix).filter(is_plain_http_url).ok_or(CredentialError::Url)?;

        let name = header.unwrap_or("authorization");
        let name: HeaderName = name.parse().map_err(|_| CredentialError::Header)?;
        if RESERVED_HEADERS.contains(&name) {
            return Err(CredentialError::Header);
        }

        let value = header_value(scheme, secret)?;
        let mut value = HeaderValue::from_str(&value).map_err(|_| CredentialError::Secret)?;
        value.set_sensitive(true);
        Ok(Self { prefix, name, value })
    }

    /// Returns the header to send to `url` while reading `source`: that of the credential with the
    /// longest matching prefix.
    ///
    /// There is none unless both URLs have the same origin. Otherwise, one source could link to
    /// another's protected documents and have them published.
    pub fn header_for<'a>(
        credentials: &'a [Self],
        source: &str,
        url: &str,
    ) -> Option<(&'a HeaderName, &'a HeaderValue)> {
        let source = parse(source)?;
        let url = parse(url)?;
        let matching = credentials.iter().filter(|credential| credential.covers(&url));
        let best = matching.max_by_key(|credential| credential.prefix.path().len())?;
        // Otherwise, one source could link to another's protected documents and have them
        // published.
        (source.origin() == url.origin()).then_some((&best.name, &best.value))
    }

    fn covers(&self, url: &Url) -> bool {
        let prefix = self.prefix.path().trim_end_matches('/');
        let Some(rest) = url.path().strip_prefix(prefix) else { return false };
        // Some servers decode `..%2F` or drop `;x`, and would leave the prefix.
        let rest = rest.to_ascii_lowercase().replace("%2e", ".");
        let may_escape = !prefix.is_empty() && (rest.contains("..%") || rest.contains("..;"));
        let ends_at_segment = rest.is_empty() || rest.starts_with('/');
        url.origin() == self.prefix.origin() && ends_at_segment && !may_escape
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn credential_for(prefix: &str) -> [Credential; 1] {
        [Credential::new(prefix, None, None, "secret").unwrap()]
    }

    /// Returns the header that is sent to the URL of a source.
    fn header_sent_to(credentials: &[Credential], url: &str) -> Option<String> {
        let (name, value) = Credential::header_for(credentials, url, url)?;
        Some(format!("{name}: {}", value.to_str().unwrap()))
    }

    #[test]
    fn a_credential_is_sent_only_below_its_prefix() {
        let credentials = credential_for("https://A.example/dcat/");

        for below in ["https://a.example/dcat?page=2", "https://a.example:443/dcat/2"] {
            assert!(header_sent_to(&credentials, below).is_some(), "{below}");
        }
        for elsewhere in [
            "http://a.example/dcat",
            "https://a.example:8443/dcat",
            "https://b.a.example/dcat",
            "https://a.example.test/dcat",
            "https://a.example/dcat2",
            "https://a.example/dcat/../admin",
            "https://a.example/dcat/%2E%2E%2Fadmin",
        ] {
            assert_eq!(header_sent_to(&credentials, elsewhere), None, "{elsewhere}");
        }
    }

    #[test]
    fn a_credential_is_not_sent_for_a_link_from_another_source() {
        let credentials = credential_for("https://A.example/dcat/");
        let source = "https://b.example/";

        assert!(Credential::header_for(&credentials, source, "https://a.example/dcat").is_none());
    }

    #[test]
    fn the_secret_is_never_shown() {
        assert!(!format!("{:?}", credential_for("https://A.example/dcat/")).contains("secret"));
    }

    #[test]
    fn the_longest_prefix_gives_the_header() {
        let credentials = [
            Credential::new("https://a.example/b", Some("X-API-Key"), None, "key").unwrap(),
            Credential::new("https://a.example", None, Some("basic"), "a:b").unwrap(),
            Credential::new("https://a.example/c", None, Some("bearer"), "token").unwrap(),
        ];

        for (url, header) in [
            ("https://a.example/", "authorization: Basic YTpi"),
            ("https://a.example/b/1", "x-api-key: key"),
            ("https://a.example/c", "authorization: Bearer token"),
        ] {
            assert_eq!(header_sent_to(&credentials, url).unwrap(), header);
        }
    }

    #[test]
    fn invalid_parts_are_named() {
        let url = "https://a.example";
        for (url, header, scheme, secret, error) in [
            ("a.example", None, None, "x", CredentialError::Url),
            ("https://a.example/?q", None, None, "x", CredentialError::Url),
            (url, Some("Host"), None, "x", CredentialError::Header),
            (url, None, Some("Bearer x"), "x", CredentialError::Scheme),
            (url, None, None, "x\r\nHost: b", CredentialError::Secret),
            (url, None, Some("Basic"), "x", CredentialError::Basic),
        ] {
            assert_eq!(Credential::new(url, header, scheme, secret).unwrap_err(), error);
        }
    }
}
