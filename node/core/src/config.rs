//! Configuration: the node's settings, their defaults and their command-line flags. Flags override
//! environment variables (`DELA_*`), which override the settings file.
//!
//! Invariant: a misspelt setting never silently falls back to the default. An unknown key in the
//! file is an error that lists the valid keys. An unknown variable is ignored with a warning,
//! because container platforms set `DELA_*` variables of their own.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use figment::Figment;
use figment::providers::{Format as _, Serialized, Toml};
use serde::{Deserialize, Serialize};

use self::sources::{BaseOnly, platform_data_folder, setting_variables, with_all_keys};
use crate::fetch::Networks;
use crate::membership::CardTexts;
use crate::ops::webhook::{Webhook, WebhookSettings};
use crate::site::details::{Details, Field};
use crate::site::{Site, SiteSettings};

mod disk_budget;
mod error;
mod flags;
mod full;
mod sources;

pub use self::disk_budget::DiskBudget;
pub use self::error::ConfigError;
pub use self::flags::Flags;
pub use self::full::{FullConfig, HubSettings};
pub use self::sources::{places, unknown_variables};
pub use crate::telemetry::LogFormat;

/// The name of the settings file in the data folder.
pub const FILE_NAME: &str = "delad.toml";

/// The settings of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Config {
    /// The data folder: keys, token, store and search index.
    pub data: PathBuf,
    /// A file with the passphrase that encrypts the agency's keys. It must be readable only by this
    /// user.
    pub passphrase_file: Option<PathBuf>,
    /// The address on which the HTTP API and the web UI are served.
    pub http: SocketAddr,
    /// Additional host names that clients may use in the `Host` header, such as `dela.example.org`.
    /// Loopback names and the listening address are always allowed.
    pub hosts: Vec<String>,
    /// The trusted reverse proxies, whose `X-Forwarded-For` identifies the client for rate limits
    /// and staff networks. The default is loopback.
    pub proxies: Vec<String>,
    /// The node's public URL behind a reverse proxy, such as `https://data.example.org`. Links in
    /// feeds and catalogues begin with it, and its host is allowed like those in `hosts`.
    pub public_url: Option<String>,
    /// The multiaddresses on which the node listens for peers.
    pub listen: Vec<String>,
    /// The multiaddresses of peers to stay connected to, preferably ending in `/p2p/` and the peer
    /// id.
    pub peers: Vec<String>,
    /// An HTTP proxy for peers only, such as `http://proxy.example:3128`. For them, it replaces
    /// `outbound.proxy`.
    pub proxy: Option<String>,
    /// The multiaddresses at which peers reach this node, if they differ from `listen`.
    pub external_addresses: Vec<String>,
    /// The name of the agency, for its profile.
    pub agency: Option<String>,
    /// The federation to take part in: the id of one with a charter, or the name of an open one.
    /// All signatures are bound to it. Without this setting, a data folder stays in its current
    /// federation.
    pub federation: Option<String>,
    /// The organisation number of the agency, for its application.
    #[serde(deserialize_with = "text_or_number")]
    pub organisation_number: Option<String>,
    /// The domain of the agency, for its application: `exempelby.example`.
    pub domain: Option<String>,
    /// Whether to find nodes on the local network by multicast DNS.
    pub mdns: bool,
    /// Whether to discover more nodes through peers.
    pub discover: bool,
    /// The private networks and addresses that sources may be in, such as `10.20.0.0/16`. A host
    /// there is reached only if it is the one in a source's own URL.
    pub source_networks: Vec<String>,
    /// The private networks and addresses from which links and jobs may fetch.
    /// Files fetched from there become public.
    pub link_networks: Vec<String>,
    /// The disk space for files that are fetched from links.
    pub link_bytes: u64,
    /// Whether to count the use of datasets on this node, and publish the signed totals.
    pub count_uses: bool,
    /// The size of the store's memory cache.
    pub cache_bytes: u64,
    /// The log level or filter, such as `info` or `info,dela_p2p=debug`.
    pub log: String,
    /// The log format: `text` or `json`.
    pub log_format: LogFormat,
    /// The site's name, logo, colour and contact details.
    pub site: SiteSettings,
    /// The webhook for notifications of motions, applications and problems.
    pub webhook: WebhookSettings,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            data: platform_data_folder(),
            passphrase_file: None,
            http: SocketAddr::from(([127, 0, 0, 1], 4800)),
            hosts: Vec::new(),
            proxies: vec!["127.0.0.0/8".to_owned(), "::1".to_owned()],
            public_url: None,
            listen: vec!["/ip4/0.0.0.0/tcp/4801".to_owned()],
            peers: Vec::new(),
            proxy: None,
            external_addresses: Vec::new(),
            agency: None,
            federation: None,
            organisation_number: None,
            domain: None,
            mdns: false,
            discover: true,
            source_networks: Vec::new(),
            link_networks: Vec::new(),
            link_bytes: crate::links::BYTES_MAX,
            count_uses: true,
            cache_bytes: dela_store::Options::default().cache_bytes,
            // At `info`, libp2p only adds noise, such as its peer id at startup.
            log: "info,libp2p_swarm=warn".to_owned(),
            log_format: LogFormat::Text,
            site: SiteSettings::default(),
            webhook: WebhookSettings::default(),
        }
    }
}

/// The longest name of an agency or a federation. The agency's name appears in every search hit on
/// every node. Real names have fewer than a hundred characters.
const NAME_CHARS_MAX: usize = 200;

impl Config {
    /// Loads the settings from the file, the environment and the flags, and validates them.
    ///
    /// The file is `file` if given, and otherwise `delad.toml` in the data folder, if it exists. If
    /// no data folder is given either, a package's file takes precedence.
    pub fn load(file: Option<&Path>, flags: &Flags) -> Result<Self, ConfigError> {
        let (data, path) = places(file, flags)?;
        // A file that cannot be accessed must not be treated as absent.
        match std::fs::metadata(&path) {
            Err(source) if source.kind() == std::io::ErrorKind::PermissionDenied => {
                return Err(ConfigError::Unreadable { path, source });
            }
            _ => {}
        }

        let config: Self = Figment::from(Serialized::defaults(Self { data, ..Self::default() }))
            .merge(BaseOnly(Toml::file(path)))
            .merge(BaseOnly(setting_variables()))
            .merge(Serialized::defaults(flags))
            .extract()
            .map_err(with_all_keys)?;
        config.validate()?;
        Ok(config)
    }

    fn validate(&self) -> Result<(), ConfigError> {
        if self.data.as_os_str().is_empty() {
            return Err(ConfigError::NoHome);
        }
        if self.federation.as_ref().is_some_and(|name| name.trim().is_empty()) {
            return Err(ConfigError::NoFederation);
        }

        let names = [
            ("agency", &self.agency),
            ("federation", &self.federation),
            ("organisation_number", &self.organisation_number),
            ("domain", &self.domain),
        ];
        for (setting, name) in names {
            if name.as_ref().is_some_and(|name| name.chars().count() > NAME_CHARS_MAX) {
                return Err(ConfigError::LongName { setting });
            }
        }
        if let Some(url) = &self.public_url
            && !is_web_address(url)
        {
            return Err(ConfigError::BadPublicUrl(url.clone()));
        }

        // These settings are parsed only to report a mistake at the start.
        self.source_networks()?;
        self.link_networks()?;
        self.proxies()?;
        self.proxy()?;
        self.site()?;
        Ok(())
    }

    /// Returns the private networks that sources may be in.
    pub fn source_networks(&self) -> Result<Networks, ConfigError> {
        networks("source_networks", &self.source_networks)
    }

    /// Returns the private networks from which links may be fetched.
    pub fn link_networks(&self) -> Result<Networks, ConfigError> {
        networks("link_networks", &self.link_networks)
    }

    /// Returns the host and port of the proxy for peers.
    pub fn proxy(&self) -> Result<Option<String>, ConfigError> {
        let Some(url) = &self.proxy else { return Ok(None) };
        let is_plain = |c: char| c.is_ascii_graphic() && !"/?#@".contains(c);
        let is_host_and_port = |address: &str| {
            let (host, port) = address.rsplit_once(':').unwrap_or_default();
            !host.is_empty() && host.chars().all(is_plain) && port.parse::<u16>().is_ok()
        };

        match url.strip_prefix("http://").map(|rest| rest.trim_end_matches('/')) {
            Some(address) if is_host_and_port(address) => Ok(Some(address.to_owned())),
            _ => Err(ConfigError::BadProxy(dela_outbound::without_password(url))),
        }
    }

    /// Returns the trusted reverse proxies.
    pub fn proxies(&self) -> Result<Networks, ConfigError> {
        networks("proxies", &self.proxies)
    }

    /// Validates the `site` settings, and reads the logo and the texts.
    pub fn site(&self) -> Result<Site, ConfigError> {
        Ok(Site::read(&self.site, self.agency.as_deref(), &self.data)?)
    }

    /// Validates the `webhook` settings, and returns the webhook if there is one.
    pub fn webhook(&self) -> Result<Option<Webhook>, ConfigError> {
        Ok(Webhook::read(&self.webhook, &self.data)?)
    }

    /// Returns the details for the agency's card.
    pub fn card(&self) -> CardTexts {
        CardTexts {
            name: self.agency.clone(),
            organisation_number: self.organisation_number.clone(),
            domain: self.domain.clone(),
        }
    }

    /// Returns the agency's details that the settings give. The web UI cannot change these.
    pub fn fixed_details(&self) -> Details {
        let logo = self.site.logo.as_ref().map(|path| path.display().to_string());
        let mut details = Details::default();
        for (field, value) in [
            (Field::Name, &self.agency),
            (Field::OrganisationNumber, &self.organisation_number),
            (Field::Domain, &self.domain),
            (Field::Email, &self.site.email),
            (Field::Contact, &self.site.contact),
            (Field::Logo, &logo),
            (Field::Accent, &self.site.accent),
        ] {
            details.set(field, value.clone());
        }
        details
    }

    /// Returns the agency's details in effect: the settings, over those saved in the web UI.
    pub fn details(&self) -> Details {
        self.fixed_details().over(&Details::load(&self.data))
    }
}

/// Reads a text setting that may be all digits, which TOML and the environment parse as a number.
fn text_or_number<'de, D: serde::Deserializer<'de>>(from: D) -> Result<Option<String>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged, expecting = "expected a text or a whole number")]
    enum Written {
        Text(String),
        Number(u64),
    }
    Ok(Option::<Written>::deserialize(from)?.map(|written| match written {
        Written::Text(text) => text,
        Written::Number(number) => number.to_string(),
    }))
}

fn networks(setting: &'static str, texts: &[String]) -> Result<Networks, ConfigError> {
    Networks::read_setting(setting, texts)
        .map_err(|error| ConfigError::BadNetwork { setting, error })
}

/// Returns whether `url` is an HTTP or HTTPS URL to which a path can be appended.
fn is_web_address(url: &str) -> bool {
    let rest = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://"));
    let host = rest.and_then(|rest| rest.split('/').next()).unwrap_or_default();
    let is_plain = |c: char| c.is_ascii_graphic() && !"?#@<>\"{}|\\^`".contains(c);
    !host.is_empty() && !host.starts_with(':') && url.chars().all(is_plain)
}

/// Returns whether a web address has more than a slash after its host.
fn has_path(url: &str) -> bool {
    url.trim_end_matches('/').split('/').count() > "https://host".split('/').count()
}

#[cfg(test)]
mod tests;
