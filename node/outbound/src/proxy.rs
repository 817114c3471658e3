//! An HTTP proxy: its URL, its credentials and its exceptions.
//!
//! Invariant: the credentials appear only in the `Proxy-Authorization` header.

use core::fmt;
use core::net::SocketAddr;

use data_encoding::BASE64;
use percent_encoding::percent_decode_str;
use ureq::http::Uri;
use url::Url;

use crate::NoProxy;

/// An HTTP proxy.
#[derive(Clone)]
pub struct Proxy {
    uri: Uri,
    /// The user name and password, in base64.
    credentials: Option<String>,
    exceptions: NoProxy,
}

/// The reason why a proxy cannot be used.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ProxyError {
    /// The URL, shown without its password, is invalid.
    #[error("{0} is not the URL of an HTTP proxy, such as http://proxy.example:3128")]
    Url(String),
    /// The credentials are malformed.
    #[error("expected one line of the form user:password")]
    Credentials,
}

/// Splits a URL into its scheme with `://`, its credentials and the rest. It splits at the last
/// `@`, because people do not percent-encode passwords.
fn split_credentials(url: &str) -> (&str, Option<&str>, &str) {
    let scheme =
        url.find("://").filter(|end| url[..*end].bytes().all(|b| b.is_ascii_alphanumeric()));
    let (scheme, rest) = url.split_at(scheme.map_or(0, |end| end + 3));
    match rest.rsplit_once('@') {
        Some((credentials, rest)) => (scheme, Some(credentials), rest),
        None => (scheme, None, rest),
    }
}

/// Returns a proxy's URL with `***` in place of its user name and password.
pub fn without_password(url: &str) -> String {
    match split_credentials(url) {
        (scheme, Some(_), rest) => format!("{scheme}***@{rest}"),
        (_, None, _) => url.to_owned(),
    }
}

/// Encodes the `user[:password]` of a URL for Basic authentication, which requires the colon.
fn encode_credentials(credentials: &str) -> String {
    let mut bytes: Vec<u8> = percent_decode_str(credentials).collect();
    if !credentials.contains(':') {
        bytes.push(b':');
    }
    BASE64.encode(&bytes)
}

impl Proxy {
    /// Parses `[http[s]://][user:password@]host[:port]`. The proxy has no exceptions.
    pub fn parse(url: &str) -> Result<Self, ProxyError> {
        let invalid = || ProxyError::Url(without_password(url.trim()));
        let (scheme, credentials, host_and_port) = split_credentials(url.trim());
        let scheme = if scheme.is_empty() { "http://" } else { scheme };
        let parsed = Url::parse(&format!("{scheme}{host_and_port}")).map_err(|_| invalid())?;
        let is_bare = parsed.path() == "/" && parsed.query().or(parsed.fragment()).is_none();
        if !is_bare || !matches!(parsed.scheme(), "http" | "https") {
            return Err(invalid());
        }

        let host = parsed.host_str().ok_or_else(invalid)?;
        let port = parsed.port_or_known_default().ok_or_else(invalid)?;
        let uri = format!("{}://{host}:{port}", parsed.scheme()).parse().map_err(|_| invalid())?;
        let credentials = credentials.map(encode_credentials);
        Ok(Self { uri, credentials, exceptions: NoProxy::default() })
    }

    /// Returns the proxy that the usual environment variables name for a scheme, with the
    /// exceptions in `no_proxy`. `variable` returns the value of a variable.
    ///
    /// The scheme's own variable comes first, then `all_proxy`, then the other scheme's variable.
    /// Unusable values are skipped, and are an error only if there is no usable one.
    pub fn from_environment(
        is_https: bool,
        variable: impl Fn(&str) -> Option<String>,
    ) -> Result<Option<Self>, ProxyError> {
        let value_in_either_case = |name: &str| {
            let values = [variable(name), variable(&name.to_ascii_uppercase())];
            values.into_iter().flatten().find(|value| !value.trim().is_empty())
        };

        // The scheme's own variable comes first.
        let mut names = ["http_proxy", "all_proxy", "https_proxy"];
        if is_https {
            names.reverse();
        }

        let mut candidates: Vec<_> = names
            .into_iter()
            .filter_map(value_in_either_case)
            .map(|url| Self::parse(&url))
            .collect();
        // An unusable value is an error only if there is no usable one.
        candidates.sort_by_key(Result::is_err);
        let exceptions =
            NoProxy::from_variable(&value_in_either_case("no_proxy").unwrap_or_default());
        let Some(best) = candidates.into_iter().next() else { return Ok(None) };
        Ok(Some(best?.with_exceptions(exceptions)))
    }

    /// Sets the credentials, from a line of the form `user:password`.
    pub fn with_credentials(mut self, line: &str) -> Result<Self, ProxyError> {
        if !line.contains(':') || line.contains(char::is_control) {
            return Err(ProxyError::Credentials);
        }
        self.credentials = Some(BASE64.encode(line.as_bytes()));
        Ok(self)
    }

    /// Sets the hosts that are reached directly.
    #[must_use]
    pub fn with_exceptions(mut self, exceptions: NoProxy) -> Self {
        self.exceptions = exceptions;
        self
    }

    /// Returns whether the proxy has credentials.
    pub fn has_credentials(&self) -> bool {
        self.credentials.is_some()
    }

    /// Returns whether the connection to the proxy itself uses TLS.
    pub fn is_https(&self) -> bool {
        self.uri.scheme_str() == Some("https")
    }

    /// Returns the proxy's host and port.
    pub fn authority(&self) -> &str {
        self.uri.authority().map_or("", |authority| authority.as_str())
    }

    /// Returns whether a host is reached directly.
    pub fn is_bypassed(&self, host: &str, port: u16) -> bool {
        self.exceptions.has_host(host, port)
    }

    /// Returns the request for a tunnel to `host:port`. It contains the credentials.
    pub fn connect_request(&self, target: &str) -> String {
        format!("CONNECT {target} HTTP/1.1\r\nHost: {target}\r\n{}\r\n", self.authorization_line())
    }

    /// Returns whether a URL is fetched through the proxy, given its host's addresses if they are
    /// known.
    pub(crate) fn is_used_for(&self, uri: &Uri, addresses: &[SocketAddr]) -> bool {
        let port =
            uri.port_u16().unwrap_or(if uri.scheme_str() == Some("https") { 443 } else { 80 });
        let is_direct = |address: &SocketAddr| self.exceptions.has_address(address.ip(), port);
        !self.is_bypassed(uri.host().unwrap_or_default(), port)
            && (addresses.is_empty() || !addresses.iter().all(is_direct))
    }

    pub(crate) fn uri(&self) -> &Uri {
        &self.uri
    }

    /// Returns the header line with the credentials, or an empty string.
    pub(crate) fn authorization_line(&self) -> String {
        let line = |credentials| format!("Proxy-Authorization: Basic {credentials}\r\n");
        self.credentials.as_ref().map_or_default(line)
    }
}

impl fmt::Debug for Proxy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Proxy")
            .field("uri", &self.uri)
            .field("exceptions", &self.exceptions)
            .finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn urls_are_accepted_as_people_write_them() {
        for (url, authority, credentials) in [
            ("http://proxy.example:3128/", "proxy.example:3128", None),
            (" Proxy.Example:8080 ", "proxy.example:8080", None),
            ("HTTP://[2001:db8::1]", "[2001:db8::1]:80", None),
            ("http://anna:p%40ss@proxy.example:1", "proxy.example:1", Some("anna:p@ss")),
            ("AD\\anna:p@s/s#://@proxy.example:1", "proxy.example:1", Some("AD\\anna:p@s/s#://")),
        ] {
            let proxy = Proxy::parse(url).unwrap();
            assert_eq!(proxy.authority(), authority);
            assert_eq!(proxy.credentials, credentials.map(|text| BASE64.encode(text.as_bytes())));
        }
    }

    #[test]
    fn an_error_hides_the_password() {
        for url in ["socks5://a:secret@b:1", "http://a:secret@b/proxy.pac", "a:secret@b:99999"] {
            let error = Proxy::parse(url).unwrap_err().to_string();

            assert!(error.contains("***@b"), "{error}");
            assert!(!error.contains("secret"), "{error}");
        }
    }

    #[test]
    fn debug_output_hides_the_password() {
        let shown = format!("{:?}", Proxy::parse("http://a:secret@b:1").unwrap());

        assert!(!shown.contains("secret"), "{shown}");
        assert!(!shown.contains(&BASE64.encode(b"a:secret")), "{shown}");
    }

    /// Returns the host and port of the proxy that these environment variables give for a scheme.
    fn proxy_for(scheme: &str, variables: &[(&str, &str)]) -> Result<Option<String>, String> {
        let variable = |name: &str| {
            variables.iter().find(|(key, _)| *key == name).map(|(_, value)| (*value).to_owned())
        };
        let proxy = Proxy::from_environment(scheme == "https", variable);
        Ok(proxy.map_err(|error| error.to_string())?.map(|proxy| proxy.authority().to_owned()))
    }

    #[test]
    fn the_variable_of_the_scheme_comes_first() {
        let variables = [("HTTPS_PROXY", "s:1"), ("http_proxy", "h:1"), ("ALL_PROXY", "a:1")];

        assert_eq!(proxy_for("https", &variables), Ok(Some("s:1".into())));
        assert_eq!(proxy_for("http", &variables), Ok(Some("h:1".into())));
    }

    #[test]
    fn all_proxy_comes_before_the_variable_of_the_other_scheme() {
        let variables = [("http_proxy", "h:1"), ("ALL_PROXY", "a:1")];

        assert_eq!(proxy_for("https", &variables), Ok(Some("a:1".into())));
    }

    #[test]
    fn an_empty_variable_gives_no_proxy() {
        assert_eq!(proxy_for("https", &[("https_proxy", "")]), Ok(None));
    }

    #[test]
    fn an_unusable_variable_is_an_error_only_if_there_is_no_other() {
        let socks = ("all_proxy", "socks5://a:1");

        assert_eq!(proxy_for("https", &[socks, ("HTTP_PROXY", "h:1")]), Ok(Some("h:1".into())));
        assert!(proxy_for("https", &[socks]).is_err());
    }
}
