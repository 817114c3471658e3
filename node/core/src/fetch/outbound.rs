//! The `outbound` settings: the proxy, the extra CA file and the credentials for sources, and the
//! errors that name those settings.
//!
//! Invariants:
//! - Only the settings name files with secrets, so an API token cannot make the node read a file.
//! - A password in the proxy's URL is masked whenever the settings are printed.

use core::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use dela_catalogue::cause::phrase::CHECK_PROXY;
use dela_catalogue::fetch::FetchError;
use dela_outbound::{
    ConnectError, Credential, CredentialError, NoProxy, Policy, Proxy, Roots, without_password,
};
use serde::{Deserialize, Serialize, Serializer};
use zeroize::Zeroizing;

use crate::identity::key_file;

/// The settings for requests to other machines.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct OutboundSettings {
    /// The HTTP proxy for sources, links, the webhook, domain checks and peers.
    pub proxy: Option<ProxyUrl>,
    /// A file with `user:password` for the proxy.
    pub proxy_credentials_file: Option<PathBuf>,
    /// Host names, domains and networks that are reached directly.
    pub no_proxy: Vec<String>,
    /// Whether a name that the node cannot resolve is passed to the proxy, which must then refuse
    /// private addresses itself.
    pub delegate_address_check: bool,
    /// A file with certificate authorities to trust, in addition to the system's and Mozilla's.
    pub ca_file: Option<PathBuf>,
    /// The credentials for sources that require a login.
    pub credentials: Vec<CredentialSettings>,
}

/// The settings of one credential for a source.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct CredentialSettings {
    /// The origin or URL prefix that receives it.
    pub url: String,
    /// The file with the secret.
    pub file: PathBuf,
    /// The header that carries it; `Authorization` by default.
    pub header: Option<String>,
    /// The authentication scheme, such as `Bearer` or `Basic`.
    pub scheme: Option<String>,
}

impl CredentialSettings {
    /// Returns the credential with a stand-in for its secret.
    fn without_secret(&self) -> Result<Credential, CredentialError> {
        Credential::new(&self.url, self.header.as_deref(), self.scheme.as_deref(), "user:secret")
    }

    /// Validates everything but the secret.
    pub(crate) fn check(&self, data: &Path) -> Result<(), String> {
        let file = data.join(&self.file);
        let describe = |error| format!("the entry with the file {}: {error}", file.display());
        self.without_secret().map(drop).map_err(describe)
    }

    /// Returns whether a request for `url` would carry it.
    pub(crate) fn covers(&self, url: &str) -> bool {
        self.without_secret().is_ok_and(|one| Credential::header_for(&[one], url, url).is_some())
    }

    pub(crate) fn is_readable(&self, data: &Path) -> bool {
        read_credential(self, data).is_ok()
    }
}

/// The URL of a proxy. It is printed and serialised without its credentials.
#[derive(Clone, PartialEq, Eq, Deserialize)]
#[serde(transparent)]
pub struct ProxyUrl(String);

impl fmt::Debug for ProxyUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&without_password(&self.0))
    }
}

impl Serialize for ProxyUrl {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&without_password(&self.0))
    }
}

/// The validated settings, with their files read. The default connects directly. Cloning shares
/// them.
#[derive(Debug, Clone, Default)]
pub struct Outbound {
    pub(super) web: Arc<Policy>,
    pub(super) credentials: Arc<Vec<Credential>>,
    peers: Arc<Policy>,
}

impl Outbound {
    /// Reads the files that the settings name; relative paths begin in `data`. `peer_proxy` is the
    /// host and port in the `proxy` setting, which replaces `outbound.proxy` for peers. An error is
    /// a message that names the setting.
    pub(crate) fn read(
        settings: &OutboundSettings,
        peer_proxy: Option<&str>,
        data: &Path,
    ) -> Result<Self, String> {
        let mut proxy = parse_proxy(settings)?;
        let peer_proxy = peer_proxy.map(Proxy::parse).transpose();
        let mut peer_proxy = peer_proxy.map_err(|error| format!("`proxy`: {error}"))?;
        let is_same_proxy =
            proxy.as_ref().map(Proxy::authority) == peer_proxy.as_ref().map(Proxy::authority);
        if is_same_proxy {
            peer_proxy = None;
        }

        if let Some(file) = &settings.proxy_credentials_file {
            // With two different proxies, the credentials belong to `outbound.proxy` alone.
            let owner = if proxy.is_some() { &mut proxy } else { &mut peer_proxy };
            let logged_in = with_proxy_credentials(owner.take(), &data.join(file));
            *owner = Some(logged_in.map_err(error_in("proxy_credentials_file"))?);
        }

        let mut web = Policy::default();
        web.proxy = proxy;
        web.delegates_address_check = settings.delegate_address_check;
        if let Some(file) = &settings.ca_file {
            web.roots = Roots::with_file(&data.join(file)).map_err(error_in("ca_file"))?;
        }

        let mut peers = web.clone();
        if peer_proxy.is_some() {
            peers.proxy = peer_proxy;
        }

        let credentials =
            settings.credentials.iter().map(|credential| read_credential(credential, data));
        let credentials =
            credentials.collect::<Result<Vec<_>, _>>().map_err(error_in("credentials"))?;
        Ok(Self { web: Arc::new(web), credentials: Arc::new(credentials), peers: Arc::new(peers) })
    }

    /// Returns the same policy with other credentials.
    pub(crate) fn with_credentials(
        &self,
        settings: &[CredentialSettings],
        data: &Path,
    ) -> Result<Self, String> {
        let credentials = settings.iter().map(|credential| read_credential(credential, data));
        Ok(Self { credentials: Arc::new(credentials.collect::<Result<_, _>>()?), ..self.clone() })
    }

    /// Returns the trusted certificate authorities that TLS can use.
    pub(crate) fn authorities(&self) -> impl Iterator<Item = &[u8]> {
        self.web.roots.der().filter(|der| rustls::RootCertStore::empty().add((*der).into()).is_ok())
    }

    /// Returns the policy for connections to peers.
    pub fn peers(&self) -> &Policy {
        &self.peers
    }
}

/// Returns the proxy in `outbound.proxy`, with the hosts that bypass it.
fn parse_proxy(settings: &OutboundSettings) -> Result<Option<Proxy>, String> {
    let exceptions = NoProxy::parse(&settings.no_proxy).map_err(error_in("no_proxy"))?;
    let Some(url) = &settings.proxy else {
        let needs_proxy = settings.delegate_address_check || !settings.no_proxy.is_empty();
        if needs_proxy {
            return Err(error_in("proxy")("`no_proxy` and `delegate_address_check` require it"));
        }
        return Ok(None);
    };

    let proxy = Proxy::parse(&url.0).map_err(error_in("proxy"))?;
    if proxy.is_https() {
        return Err(error_in("proxy")("the URL must begin with http://, also for HTTPS requests"));
    }
    Ok(Some(proxy.with_exceptions(exceptions)))
}

/// Returns a function that prefixes an error with the name of its setting.
fn error_in<E: fmt::Display>(setting: &'static str) -> impl FnOnce(E) -> String {
    move |error| format!("`outbound.{setting}`: {error}")
}

pub(crate) fn read_secret(file: &Path) -> Result<Zeroizing<String>, String> {
    let text = key_file::read_secret(file).map_err(|error| error.to_string())?;
    Ok(Zeroizing::new(text.trim_start_matches('\u{feff}').to_owned()))
}

fn with_proxy_credentials(proxy: Option<Proxy>, file: &Path) -> Result<Proxy, String> {
    let proxy = proxy.ok_or("there is no proxy; set `outbound.proxy`")?;
    if proxy.has_credentials() {
        return Err("the proxy's URL has credentials too; remove them there".to_owned());
    }
    let line = read_secret(file)?;
    proxy.with_credentials(&line).map_err(|error| format!("{}: {error}", file.display()))
}

fn read_credential(settings: &CredentialSettings, data: &Path) -> Result<Credential, String> {
    let CredentialSettings { url, file, header, scheme } = settings;
    let file = data.join(file);
    Credential::new(url, header.as_deref(), scheme.as_deref(), &read_secret(&file)?)
        .map_err(|error| format!("the entry with the file {}: {error}", file.display()))
}

/// Converts a failure of the policy, and names the setting that would remedy it. A failure that
/// lasts until the operator acts is a refusal, which does not make a link count as broken.
pub(super) fn fetch_error(address: String, error: &ConnectError) -> FetchError {
    let (is_refusal, remedy) = match error {
        ConnectError::Forbidden(_) => (true, ""),
        ConnectError::Unresolved => (
            true,
            "; if only the proxy resolves external names, see `outbound.delegate_address_check`",
        ),
        ConnectError::ProxyAuthentication => (true, "; check `outbound.proxy_credentials_file`"),
        ConnectError::ProxyDenied(_) => {
            (true, "; allow it in the proxy, or list an internal host in `outbound.no_proxy`")
        }
        ConnectError::ProxyUnreachable(_) => (false, CHECK_PROXY),
        ConnectError::UnknownIssuer => (
            false,
            "; if the server or a firewall uses your organisation's own, set `outbound.ca_file`",
        ),
        _ => (false, ""),
    };
    let reason = format!("{error}{remedy}");
    if is_refusal {
        FetchError::Refused { address, reason }
    } else {
        FetchError::Unreachable { address, reason }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    /// Reads the settings in a folder where the file `login` holds credentials.
    fn read_outbound(settings: Value, peer_proxy: Option<&str>) -> Result<Outbound, String> {
        let folder = tempfile::tempdir().unwrap();
        key_file::write(&folder.path().join("login"), "\u{feff}a:b\r\n".as_bytes(), 0o600).unwrap();
        Outbound::read(&serde_json::from_value(settings).unwrap(), peer_proxy, folder.path())
    }

    fn describe_proxy(policy: &Policy) -> String {
        let Some(proxy) = &policy.proxy else { return "no proxy".to_owned() };
        let has_login = proxy.connect_request("x:1").contains("Basic YTpi\r\n");
        format!("{}{}", proxy.authority(), if has_login { " with login" } else { "" })
    }

    #[test]
    fn the_top_level_proxy_setting_applies_only_to_peers() {
        let only_login = json!({ "proxy_credentials_file": "login" });
        let new_proxy = json!({ "proxy": "http://new:1", "proxy_credentials_file": "login" });

        for (outbound_table, top_level_proxy, for_web, for_peers) in [
            (json!({}), Some("old:1"), "no proxy", "old:1"),
            (only_login, Some("old:1"), "no proxy", "old:1 with login"),
            (new_proxy.clone(), None, "new:1 with login", "new:1 with login"),
            (new_proxy.clone(), Some("new:1"), "new:1 with login", "new:1 with login"),
            (new_proxy, Some("old:1"), "new:1 with login", "old:1"),
        ] {
            let outbound = read_outbound(outbound_table, top_level_proxy).unwrap();
            assert_eq!(describe_proxy(&outbound.web), for_web);
            assert_eq!(describe_proxy(outbound.peers()), for_peers);
        }
    }

    #[test]
    fn an_unusable_setting_is_named() {
        let missing = json!([{ "url": "https://a.example", "file": "missing" }]);
        for (settings, name) in [
            (json!({ "ca_file": "missing" }), "ca_file"),
            (json!({ "ca_file": "login" }), "ca_file"),
            (json!({ "proxy": "socks5://a:secret@b:1" }), "proxy"),
            (json!({ "delegate_address_check": true }), "proxy"),
            (json!({ "proxy": "b:1", "no_proxy": ["10.*"] }), "no_proxy"),
            (json!({ "proxy_credentials_file": "login" }), "proxy_credentials_file"),
            (json!({ "credentials": missing }), "credentials"),
        ] {
            let error = read_outbound(settings, None).unwrap_err();
            assert!(error.starts_with(&format!("`outbound.{name}`: ")), "{error}");
            assert!(!error.contains("secret"), "{error}");
        }
    }
}
