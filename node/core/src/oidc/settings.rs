//! The `oidc` settings and their validation.

use std::path::PathBuf;

use dela_protocol::api::Role;
use openidconnect::url::{Host, Url};
use serde::{Deserialize, Serialize};

use super::OidcError;

/// The longest session, in hours. The provider is consulted only at sign-in, so this is how long a
/// person whose account was closed can keep access.
const SESSION_HOURS_MAX: u32 = 24;

/// The settings for single sign-on by OIDC.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct OidcSettings {
    /// The provider's issuer URL. Single sign-on is off without it.
    pub issuer: Option<String>,
    /// The URL of the discovery document, if it is not the standard one under the issuer.
    pub discovery_url: Option<String>,
    /// The node's client id at the provider.
    pub client_id: Option<String>,
    /// The file with the client secret. A public client has none.
    pub client_secret_file: Option<PathBuf>,
    /// How the client secret is sent. Without it, the provider's metadata decides.
    pub token_endpoint_auth_method: Option<ClientAuthMethod>,
    /// The scopes to request in addition to `openid`.
    pub scopes: Vec<String>,
    /// The claim with the person's groups. Dots select a nested claim.
    pub groups_claim: String,
    /// The claim with the person's name.
    pub name_claim: String,
    /// The groups that get the read role.
    pub read_groups: Vec<String>,
    /// The groups that get the publish role.
    pub publish_groups: Vec<String>,
    /// The groups that get the govern role.
    pub govern_groups: Vec<String>,
    /// The longest session, in hours.
    pub session_hours: u32,
    /// Whether to request `response_mode=form_post`.
    pub form_post: bool,
}

/// The ways to send the client secret to the token endpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum ClientAuthMethod {
    /// In the `Authorization` header.
    ClientSecretBasic,
    /// In the request's body.
    ClientSecretPost,
}

impl Default for OidcSettings {
    fn default() -> Self {
        Self {
            issuer: None,
            discovery_url: None,
            client_id: None,
            client_secret_file: None,
            token_endpoint_auth_method: None,
            scopes: vec!["profile".to_owned()],
            groups_claim: "groups".to_owned(),
            name_claim: "name".to_owned(),
            read_groups: Vec::new(),
            publish_groups: Vec::new(),
            govern_groups: Vec::new(),
            session_hours: 8,
            form_post: false,
        }
    }
}

impl OidcSettings {
    /// Validates the settings, without reading a file or using the network.
    pub fn check(&self, public_url: Option<&str>) -> Result<(), OidcError> {
        let require = |holds: bool, setting: &'static str, reason: &str| {
            if holds { Ok(()) } else { Err(OidcError::setting(setting, reason)) }
        };
        let Some(issuer) = &self.issuer else {
            let reason = "it is required when other `oidc` settings are given";
            return require(*self == Self::default(), "oidc.issuer", reason);
        };

        let is_plain = |text: &str| secure_url(text).is_some_and(|url| url.query().is_none());
        require(
            !issuer.contains('?'),
            "oidc.issuer",
            "an issuer has no query; if the discovery document needs one, give its whole URL in \
             `oidc.discovery_url`",
        )?;
        require(
            is_plain(issuer),
            "oidc.issuer",
            "it must be an HTTPS URL without a password or fragment, such as \
             https://id.example/realms/staff; HTTP is allowed only on loopback",
        )?;
        require(
            !issuer.contains("/.well-known/"),
            "oidc.issuer",
            "give the issuer URL without /.well-known/openid-configuration",
        )?;

        require(
            self.discovery_url.as_deref().is_none_or(|url| secure_url(url).is_some()),
            "oidc.discovery_url",
            "it must be an HTTPS URL without a password or fragment; HTTP is allowed only on \
             loopback",
        )?;
        require(
            self.token_endpoint_auth_method.is_none() || self.client_secret_file.is_some(),
            "oidc.token_endpoint_auth_method",
            "it needs `oidc.client_secret_file`; omit it for a public client",
        )?;
        require(
            public_url.is_some_and(is_plain),
            "public_url",
            "single sign-on needs the node's HTTPS URL, to which the provider sends people back; \
             HTTP is allowed only on loopback",
        )?;

        let has_id = self.client_id.as_deref().is_some_and(|id| !id.trim().is_empty());
        require(has_id, "oidc.client_id", "give the id that the provider has for this node")?;
        require(!self.groups_claim.is_empty(), "oidc.groups_claim", "it must name a claim")?;
        let groups: Vec<&String> = Role::ALL.iter().flat_map(|role| self.groups(*role)).collect();
        require(
            !groups.is_empty() && groups.iter().all(|group| !group.is_empty()),
            "oidc",
            "name a group in `read_groups`, `publish_groups` or `govern_groups`, or nobody can \
             sign in; a name cannot be empty",
        )?;

        let reason = format!("it must be from 1 to {SESSION_HOURS_MAX}");
        require(
            (1..=SESSION_HOURS_MAX).contains(&self.session_hours),
            "oidc.session_hours",
            &reason,
        )
    }

    /// Returns the groups that get a role.
    pub(super) fn groups(&self, role: Role) -> &[String] {
        match role {
            Role::Read => &self.read_groups,
            Role::Publish => &self.publish_groups,
            Role::Govern => &self.govern_groups,
        }
    }
}

fn secure_url(text: &str) -> Option<Url> {
    Url::parse(text).ok().filter(|url| is_secure(url) && !text.contains(char::is_whitespace))
}

/// Returns whether a URL may carry secrets: it uses HTTPS, or HTTP on loopback.
pub(super) fn is_secure(url: &Url) -> bool {
    let is_loopback = match url.host() {
        Some(Host::Domain(name)) => name == "localhost",
        Some(Host::Ipv4(address)) => address.is_loopback(),
        Some(Host::Ipv6(address)) => address.is_loopback(),
        None => false,
    };
    let has_extras = !url.username().is_empty() || url.password().or(url.fragment()).is_some();
    !has_extras && (url.scheme() == "https" || (url.scheme() == "http" && is_loopback))
}

#[cfg(test)]
mod tests {
    use super::*;

    const PUBLIC_URL: Option<&str> = Some("https://data.example");

    fn with_issuer(issuer: &str) -> OidcSettings {
        OidcSettings {
            issuer: Some(issuer.to_owned()),
            client_id: Some("dela".to_owned()),
            read_groups: vec!["staff".to_owned()],
            ..OidcSettings::default()
        }
    }

    fn valid() -> OidcSettings {
        with_issuer("https://id.example/realms/staff")
    }

    fn with_discovery_url(url: &str) -> OidcSettings {
        OidcSettings { discovery_url: Some(url.to_owned()), ..valid() }
    }

    #[test]
    fn valid_settings_are_accepted() {
        OidcSettings::default().check(None).unwrap();
        valid().check(PUBLIC_URL).unwrap();
        with_discovery_url("https://id.example/discovery?appid=dela").check(PUBLIC_URL).unwrap();
        with_issuer("http://[::1]:8080").check(Some("http://localhost:4800")).unwrap();
    }

    #[test]
    fn an_issuer_must_be_a_plain_https_url() {
        for issuer in [
            "http://id.example",
            "id.example",
            "https://a:b@id.example",
            "https://id.example/.well-known/x",
            "https://id.example?appid=dela",
        ] {
            let error = with_issuer(issuer).check(PUBLIC_URL).unwrap_err().to_string();
            assert!(error.starts_with("`oidc.issuer`: "), "{error}");
        }
    }

    #[test]
    fn single_sign_on_needs_an_https_public_url() {
        for public_url in [None, Some("http://data.example")] {
            let error = valid().check(public_url).unwrap_err().to_string();
            assert!(error.starts_with("`public_url`: "), "{error}");
        }
    }

    #[test]
    fn an_invalid_setting_is_named() {
        let token_endpoint_auth_method = Some(ClientAuthMethod::ClientSecretPost);
        let method_without_secret = OidcSettings { token_endpoint_auth_method, ..valid() };

        for (settings, name) in [
            (OidcSettings { issuer: None, ..valid() }, "oidc.issuer"),
            (OidcSettings { client_id: None, ..valid() }, "oidc.client_id"),
            (OidcSettings { read_groups: Vec::new(), ..valid() }, "oidc"),
            (OidcSettings { session_hours: 25, ..valid() }, "oidc.session_hours"),
            (with_discovery_url("http://id.example/discovery"), "oidc.discovery_url"),
            (method_without_secret, "oidc.token_endpoint_auth_method"),
        ] {
            let error = settings.check(PUBLIC_URL).unwrap_err().to_string();
            assert!(error.starts_with(&format!("`{name}`: ")), "{error}");
        }
    }
}
