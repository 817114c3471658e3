//! Configuration: the node's settings, their defaults and their command-line flags. Flags override
//! environment variables (`DELA_*`), which override the settings file.
//!
//! Invariant: a misspelt setting never silently falls back to the default. An unknown key in the
//! file is an error that lists the valid keys. An unknown variable is ignored with a warning,
//! because container platforms set `DELA_*` variables of their own.

use crate::tables::sql::SqlSettings;
use dela_tables::specification::PopulationTable;
use std::env;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::{LazyLock, OnceLock};

use clap::Args;
use figment::error::Kind;
use figment::providers::{Env, Format as _, Serialized, Toml};
use figment::value::{Dict, Map};
use figment::{Figment, Metadata, Profile, Provider};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::combined::CombinedSettings;
use crate::fetch::{Networks, Outbound, OutboundSettings, ParseNetworkError};
use crate::jobs::{JobAccess, JobSettings};
use crate::membership::CardTexts;
use crate::oidc::OidcSettings;
use crate::ops::mail::{MailSettings, Mailer};
use crate::ops::webhook::{Webhook, WebhookError, WebhookSettings};
use crate::replicas::ReplicaSettings;
use crate::site::details::{Details, Field};
use crate::site::{
    AccessibilitySettings, Authority, MapSettings, Site, SiteError, SiteSettings, Tiles,
};
use crate::values::SearchSettings;

pub use crate::telemetry::LogFormat;

/// The name of the settings file in the data folder.
pub const FILE_NAME: &str = "delad.toml";

/// The settings file that a package installs. It names the data folder.
const PACKAGE_FILE: &str = "/etc/dela/delad.toml";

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
    /// The trusted reverse proxies, whose `X-Forwarded-For` identifies the client for rate limits.
    /// The default is loopback.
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

/// The keys of the tables that [`Config`] does not have.
const LATER_TABLES: [&str; 12] = [
    "outbound",
    "replicas",
    "search",
    "combined",
    "map",
    "oidc",
    "accessibility",
    "hub",
    "jobs",
    "mail",
    "sql",
    "population",
];

/// All settings of a node: [`Config`], whose fields are fixed by its release, and the later ones.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct FullConfig {
    /// The settings of the first release.
    #[serde(flatten)]
    pub base: Config,
    /// The proxy, certificate authorities and credentials for requests to other machines.
    pub outbound: OutboundSettings,
    /// The room that the node offers for other agencies' files, and how it audits holders.
    pub replicas: ReplicaSettings,
    /// The budgets for searching the cell values of tables.
    pub search: SearchSettings,
    /// The disk space for combined tables.
    pub combined: CombinedSettings,
    /// The tile server for the background of maps.
    pub map: MapSettings,
    /// Single sign-on to the web UI.
    pub oidc: OidcSettings,
    /// The supervising authority that the accessibility statement names.
    pub accessibility: AccessibilitySettings,
    /// The node's role in the network.
    pub hub: HubSettings,
    /// The databases, folders and commands that jobs may use.
    pub jobs: JobSettings,
    /// E-mail about problems.
    pub mail: MailSettings,
    /// The limits of SQL queries.
    pub sql: SqlSettings,
    /// The population table of comparisons, in place of those that specifications name.
    pub population: PopulationTable,
}

/// The `[hub]` settings.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct HubSettings {
    /// Whether the node stays a leaf even if others can dial it.
    pub decline: bool,
}

impl From<Config> for FullConfig {
    fn from(base: Config) -> Self {
        Self { base, ..Self::default() }
    }
}

impl FullConfig {
    /// Loads all settings, from the same places as [`Config::load`].
    pub fn load(file: Option<&Path>, flags: &Flags) -> Result<Self, ConfigError> {
        let base = Config::load(file, flags)?;
        let sources = Figment::from(Toml::file(places(file, flags)?.1)).merge(variables());
        let config = Self {
            base,
            outbound: table(&sources, "outbound")?,
            replicas: table(&sources, "replicas")?,
            search: table(&sources, "search")?,
            hub: table(&sources, "hub")?,
            jobs: table(&sources, "jobs")?,
            mail: table(&sources, "mail")?,
            combined: table(&sources, "combined")?,
            sql: table(&sources, "sql")?,
            population: table(&sources, "population")?,
            map: table(&sources, "map")?,
            oidc: table(&sources, "oidc")?,
            accessibility: table(&sources, "accessibility")?,
        };
        config.replicas()?;
        config.site()?;
        Ok(config)
    }

    /// Validates the `site`, `map` and `accessibility` settings, and reads the files they name.
    pub fn site(&self) -> Result<Site, ConfigError> {
        let authority = Authority::read(&self.accessibility).map_err(invalid)?;
        Ok(self.base.site()?.with_tiles(self.tiles()?).with_authority(authority))
    }

    /// Validates the `oidc` settings, and returns the identity provider if they name one. It makes
    /// no request.
    pub fn oidc(&self) -> Result<Option<crate::oidc::Provider>, ConfigError> {
        let (data, public_url) = (&self.base.data, self.base.public_url.as_deref());
        crate::oidc::Provider::new(&self.oidc, data, public_url, &self.outbound)
            .map_err(|error| invalid(error.to_string()))
    }

    /// Validates the `jobs` settings.
    #[doc(hidden)]
    pub fn job_access(&self) -> Result<JobAccess, ConfigError> {
        let Self { base, outbound, oidc, mail, .. } = self;
        let files = [
            &base.webhook.secret_file,
            &oidc.client_secret_file,
            &outbound.proxy_credentials_file,
            &mail.password_file,
        ];
        let files =
            files.into_iter().flatten().chain(outbound.credentials.iter().map(|it| &it.file));
        let access = JobAccess {
            settings: self.jobs.clone(),
            data: base.data.clone(),
            secrets: files
                .map(|file| base.data.join(file))
                .chain(base.passphrase_file.clone())
                .collect(),
            networks: base.link_networks()?,
            outbound: self.outbound()?,
            contact: base.public_url.clone(),
            program: None,
        };
        access.validated().map_err(|error| invalid(format!("`jobs`: {error}")))
    }

    /// Validates the `mail` settings. Without a public URL, links lead to the address `http`.
    #[doc(hidden)]
    pub fn mailer(&self, http: SocketAddr) -> Result<Option<Mailer>, ConfigError> {
        let site = self.base.public_url.clone().unwrap_or_else(|| format!("http://{http}"));
        Mailer::new(&self.mail, &self.base.data, &site, &self.outbound()?)
            .map_err(|error| invalid(format!("`mail`: {error}")))
    }

    /// Validates the `map` settings, and returns the tile server if they name one.
    pub fn tiles(&self) -> Result<Option<Tiles>, ConfigError> {
        self.map.validate().map_err(invalid)
    }

    /// Validates the `replicas` settings, and returns them.
    pub fn replicas(&self) -> Result<ReplicaSettings, ConfigError> {
        self.replicas.validate().map(|()| self.replicas).map_err(invalid)
    }

    /// Validates the `outbound` settings, and reads the files that they name.
    pub fn outbound(&self) -> Result<Outbound, ConfigError> {
        Outbound::read(&self.outbound, self.base.proxy()?.as_deref(), &self.base.data)
            .map_err(invalid)
    }
}

/// A source of settings, without those that [`Config`] does not have.
struct BaseOnly<P>(P);

impl<P: Provider> Provider for BaseOnly<P> {
    fn metadata(&self) -> Metadata {
        self.0.metadata()
    }

    fn data(&self) -> Result<Map<Profile, Dict>, figment::Error> {
        let mut profiles = self.0.data()?;
        for settings in profiles.values_mut() {
            settings.retain(|key, _| !LATER_TABLES.contains(&key.as_str()));
        }
        Ok(profiles)
    }
}

/// Extracts one of the [`LATER_TABLES`], with defaults for the keys that `sources` lack.
fn table<T>(sources: &Figment, key: &str) -> Result<T, ConfigError>
where
    T: Default + Serialize + DeserializeOwned,
{
    let merged = Figment::from(Serialized::default(key, T::default())).merge(sources.clone());
    Ok(merged.extract_inner(key).map_err(Box::new)?)
}

fn invalid(message: String) -> ConfigError {
    ConfigError::Invalid(Box::new(message.into()))
}

fn variables() -> Env {
    Env::prefixed("DELA_").filter(|key| is_setting(key.as_str()))
}

/// Completes the valid keys that the error for an unknown key lists.
fn with_all_keys(mut error: figment::Error) -> Box<figment::Error> {
    static KEYS: OnceLock<Vec<&str>> = OnceLock::new();
    if let Kind::UnknownField(_, keys) = &mut error.kind
        && keys.contains(&"webhook")
    {
        *keys = KEYS.get_or_init(|| keys.iter().copied().chain(LATER_TABLES).collect()).as_slice();
    }
    Box::new(error)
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

/// The settings that have a flag.
#[derive(Debug, Clone, Default, Args, Serialize)]
pub struct Flags {
    /// Use this data folder for the keys, the store and the search index
    ///
    /// The default is `~/.local/share/dela` (or `$XDG_DATA_HOME/dela`), and `~/Library/Application
    /// Support/dela` on macOS.
    #[arg(long, global = true, value_name = "DIR")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data: Option<PathBuf>,
    /// Read the passphrase that encrypts the agency's keys from this file
    #[arg(long, global = true, value_name = "FILE")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub passphrase_file: Option<PathBuf>,
    /// Serve the web UI and the HTTP API on this IP address and port (default: 127.0.0.1:4800)
    #[arg(long, global = true, value_name = "ADDR")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub http: Option<SocketAddr>,
    /// Listen for other nodes on this libp2p address; can be repeated (default:
    /// /ip4/0.0.0.0/tcp/4801)
    #[arg(long, global = true, value_name = "MULTIADDR")]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub listen: Vec<String>,
    /// Stay connected to the node at this libp2p address, such as /dns4/node.example/tcp/4801; can
    /// be repeated
    #[arg(long = "peer", global = true, value_name = "MULTIADDR")]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub peers: Vec<String>,
    /// Set your agency's public name, which is shown with its datasets
    #[arg(long, global = true, value_name = "NAME")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub agency: Option<String>,
    /// Take part in this federation: the id of one with a charter, or the name of an open one,
    /// which any agency may join
    #[arg(long, global = true, value_name = "ID|NAME")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub federation: Option<String>,
    /// Set the log level or filter, such as `debug` or `info,dela_p2p=debug`
    #[arg(long, global = true, value_name = "FILTER")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub log: Option<String>,
}

/// Why the settings are invalid.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// A file or variable cannot be parsed, or has an invalid value.
    #[error("invalid settings: {0}")]
    Invalid(#[from] Box<figment::Error>),
    /// The given settings file does not exist.
    #[error("the settings file {0} does not exist")]
    NoFile(PathBuf),
    /// This user has no permission to read the settings file or its folder.
    #[error("{path}: {source}; run delad as the node's user")]
    Unreadable {
        /// The file.
        path: PathBuf,
        /// The underlying error.
        source: std::io::Error,
    },
    /// No data folder was given, and the user has no home folder for the default.
    #[error("there is no default data folder because HOME is not set: choose one with --data")]
    NoHome,
    /// The `federation` setting is empty.
    #[error("`federation` is empty: set it to a federation's id or name, or remove the setting")]
    NoFederation,
    /// The `public_url` setting is not a usable HTTP or HTTPS URL.
    #[error(
        "`public_url` must be an HTTP or HTTPS URL without a query or fragment, such as \
         https://data.example.org, but is {0}"
    )]
    BadPublicUrl(String),
    /// The `proxy` setting is invalid.
    #[error(
        "`proxy` must be the URL of an HTTP proxy with a port and no password, such as \
         http://proxy.example:3128, but is {0}; put a password in \
         `outbound.proxy_credentials_file`"
    )]
    BadProxy(String),
    /// A list of networks has an invalid entry.
    #[error("`{setting}`: {error}")]
    BadNetwork {
        /// The setting.
        setting: &'static str,
        /// The parse error.
        error: ParseNetworkError,
    },
    /// A `site` setting is invalid.
    #[error(transparent)]
    Site(#[from] SiteError),
    /// A `webhook` setting is invalid.
    #[error(transparent)]
    Webhook(#[from] WebhookError),
    /// A name is too long.
    #[error("`{setting}` is longer than {NAME_CHARS_MAX} characters")]
    LongName {
        /// The setting.
        setting: &'static str,
    },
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
            .merge(BaseOnly(variables()))
            .merge(Serialized::defaults(flags))
            .extract()
            .map_err(with_all_keys)?;
        if config.data.as_os_str().is_empty() {
            return Err(ConfigError::NoHome);
        }
        if config.federation.as_ref().is_some_and(|name| name.trim().is_empty()) {
            return Err(ConfigError::NoFederation);
        }
        let names = [
            ("agency", &config.agency),
            ("federation", &config.federation),
            ("organisation_number", &config.organisation_number),
            ("domain", &config.domain),
        ];
        for (setting, name) in names {
            if name.as_ref().is_some_and(|name| name.chars().count() > NAME_CHARS_MAX) {
                return Err(ConfigError::LongName { setting });
            }
        }
        if let Some(url) = config.public_url.as_deref().filter(|url| !is_web_address(url)) {
            return Err(ConfigError::BadPublicUrl(url.to_owned()));
        }
        config.source_networks()?;
        config.link_networks()?;
        config.proxies()?;
        config.proxy()?;
        config.site()?;
        Ok(config)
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
        let place = url.strip_prefix("http://").map(|rest| rest.trim_end_matches('/'));
        let is_place = |place: &&str| {
            let (host, port) = place.rsplit_once(':').unwrap_or_default();
            let is_plain = |c: char| c.is_ascii_graphic() && !"/?#@".contains(c);
            !host.is_empty() && host.chars().all(is_plain) && port.parse::<u16>().is_ok()
        };
        let place = place
            .filter(is_place)
            .ok_or_else(|| ConfigError::BadProxy(dela_outbound::without_password(url)))?;
        Ok(Some(place.to_owned()))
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

/// Returns the data folder and the path of the settings file, which need not exist.
pub fn places(file: Option<&Path>, flags: &Flags) -> Result<(PathBuf, PathBuf), ConfigError> {
    let given = Figment::new()
        .merge(Env::prefixed("DELA_").only(&["data"]))
        .merge(Serialized::defaults(flags));
    let named: Option<PathBuf> = given.extract_inner("data").ok();
    let package_file = Path::new(PACKAGE_FILE);
    let path = match (file, &named) {
        (Some(file), _) if !file.is_file() => {
            return Err(ConfigError::NoFile(file.to_owned()));
        }
        (Some(file), _) => file.to_owned(),
        (None, None) if package_file.is_file() => package_file.to_owned(),
        (None, named) => named.clone().unwrap_or_else(platform_data_folder).join(FILE_NAME),
    };
    let data = named.unwrap_or_else(platform_data_folder);
    Ok((data, path))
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

/// Returns whether a variable's name, without its prefix, names a setting or a part of one.
fn is_setting(key: &str) -> bool {
    static SETTINGS: LazyLock<serde_json::Value> = LazyLock::new(|| {
        // Without the data folder, whose name need not be valid UTF-8.
        let defaults = FullConfig::from(Config { data: PathBuf::new(), ..Config::default() });
        serde_json::to_value(defaults).expect("the defaults are plain values")
    });
    let setting = key.split('.').next().unwrap_or_default();
    SETTINGS.get(setting.to_ascii_lowercase()).is_some()
}

/// Returns a warning about the `DELA_*` variables that are ignored, if there are any. It has their
/// names only: a value may be a secret.
pub fn unknown_variables() -> Option<String> {
    let variables = Env::prefixed("DELA_").ignore(&OTHER_VARIABLES);
    let unknown = variables.iter().filter(|(key, _)| !is_setting(key.as_str()));
    let mut names: Vec<String> =
        unknown.map(|(key, _)| format!("DELA_{}", key.as_str().to_ascii_uppercase())).collect();
    names.sort();
    (!names.is_empty()).then(|| {
        format!("ignoring environment variables that match no setting: {}", names.join(", "))
    })
}

/// The `DELA_*` variables that belong to the client or the tests.
const OTHER_VARIABLES: [&str; 6] =
    ["node", "ca_file", "token", "token_file", "corpus", "update_docs"];

/// Returns the platform's default data folder, or an empty path if the user has no home folder.
fn platform_data_folder() -> PathBuf {
    let home = env::var_os("HOME").filter(|home| !home.is_empty()).map(PathBuf::from);
    let under_home = |folder| home.map(|home| home.join(folder)).unwrap_or_default();
    if cfg!(target_os = "macos") {
        return under_home("Library/Application Support/dela");
    }
    match env::var_os("XDG_DATA_HOME").filter(|folder| !folder.is_empty()) {
        Some(folder) => PathBuf::from(folder).join("dela"),
        None => under_home(".local/share/dela"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flags_win_over_the_file_and_the_file_over_defaults() {
        let folder = tempfile::tempdir().unwrap();
        let text = "http = \"127.0.0.1:5000\"\nagency = \"Exempelby\"\n";
        std::fs::write(folder.path().join(FILE_NAME), text).unwrap();
        let flags = Flags {
            data: Some(folder.path().to_owned()),
            agency: Some("Provköping".to_owned()),
            ..Flags::default()
        };
        let config = Config::load(None, &flags).unwrap();
        assert_eq!(config.http.port(), 5000);
        assert_eq!(config.agency.as_deref(), Some("Provköping"));
        assert_eq!(config.federation, None);
    }

    #[test]
    fn an_organisation_number_needs_no_quotes() {
        let folder = tempfile::tempdir().unwrap();
        let flags = Flags { data: Some(folder.path().to_owned()), ..Flags::default() };
        for value in ["9999999999", "\"9999999999\""] {
            let text = format!("organisation_number = {value}\n");
            std::fs::write(folder.path().join(FILE_NAME), text).unwrap();
            let config = Config::load(None, &flags).unwrap();
            assert_eq!(config.organisation_number.as_deref(), Some("9999999999"));
        }
    }

    #[test]
    fn a_misspelt_key_is_named_with_the_known_ones() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join(FILE_NAME), "htp = \"127.0.0.1:5000\"\n").unwrap();
        let flags = Flags { data: Some(folder.path().to_owned()), ..Flags::default() };
        let error = Config::load(None, &flags).unwrap_err().to_string();
        assert!(error.contains("htp") && error.contains("`http`"), "{error}");
    }

    #[test]
    fn a_package_brings_settings_that_can_be_used_as_they_are_shown() {
        let text = include_str!("../../../packaging/delad.toml");
        let is_setting = |line: &&str| line.starts_with(char::is_alphabetic);
        let shown =
            text.lines().map(|line| line.strip_prefix('#').filter(is_setting).unwrap_or(line));
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join(FILE_NAME);
        std::fs::write(&file, shown.collect::<Vec<_>>().join("\n")).unwrap();
        let config = Config::load(Some(&file), &Flags::default()).unwrap();
        assert_eq!(config.data, Path::new("/var/lib/dela"));
        assert!(config.agency.is_some() && config.passphrase_file.is_some());
    }

    #[test]
    fn a_name_has_a_length_that_can_be_shown() {
        let folder = tempfile::tempdir().unwrap();
        let load = |length: usize| {
            let agency = Some("ö".repeat(length));
            let data = Some(folder.path().to_owned());
            Config::load(None, &Flags { data, agency, ..Flags::default() })
        };
        assert!(load(NAME_CHARS_MAX).is_ok());
        let error = load(NAME_CHARS_MAX + 1).unwrap_err().to_string();
        assert_eq!(error, "`agency` is longer than 200 characters");
    }

    #[test]
    fn the_public_address_is_one_that_a_path_can_be_added_to() {
        for good in ["https://data.example.org", "http://192.0.2.7:8080/dela/"] {
            assert!(is_web_address(good), "{good}");
        }
        for bad in ["data.example.org", "https://", "https://:80/", "https://a/?b", "ftp://a", ""] {
            assert!(!is_web_address(bad), "{bad}");
        }
    }

    #[test]
    fn a_proxy_is_a_host_with_a_port() {
        let place = |url: &str| {
            Config { proxy: Some(url.to_owned()), ..Config::default() }.proxy().ok().flatten()
        };
        assert_eq!(place("http://proxy.example:3128/").as_deref(), Some("proxy.example:3128"));
        assert_eq!(place("http://[2001:db8::1]:80").as_deref(), Some("[2001:db8::1]:80"));
        for bad in ["proxy.example:3128", "https://a:1", "http://a", "http://a:b@c:1", "http://:1"]
        {
            assert_eq!(place(bad), None, "{bad}");
        }
    }

    #[test]
    fn the_outbound_table_is_loaded_and_its_password_is_never_printed() {
        let folder = tempfile::tempdir().unwrap();
        let flags = Flags { data: Some(folder.path().to_owned()), ..Flags::default() };
        let load = |text: &str| {
            std::fs::write(folder.path().join(FILE_NAME), text).unwrap();
            FullConfig::load(None, &flags).map_err(|error| error.to_string())
        };
        let config = load("[outbound]\nproxy = \"http://anna:hemlig@proxy.example:1\"").unwrap();
        let printed = format!("{} {config:?}", serde_json::to_string(&config).unwrap());
        assert!(printed.contains("http://***@proxy.example:1") && !printed.contains("hemlig"));
        assert!(config.outbound().unwrap().peers().proxy.as_ref().unwrap().has_credentials());
        assert!(load("[outbound]\nprox = 1").unwrap_err().contains("`no_proxy`"));
        assert!(load("[outgoing]\nproxy = 1").unwrap_err().contains("`outbound`"));
        assert!(!load("proxy = \"http://anna:hemlig@b:1\"").unwrap_err().contains("hemlig"));
    }

    #[test]
    fn the_replicas_table_is_loaded_and_validated() {
        let folder = tempfile::tempdir().unwrap();
        let flags = Flags { data: Some(folder.path().to_owned()), ..Flags::default() };
        let load = |text: &str| {
            std::fs::write(folder.path().join(FILE_NAME), format!("[replicas]\n{text}")).unwrap();
            FullConfig::load(None, &flags).map(|it| it.replicas).map_err(|error| error.to_string())
        };
        assert_eq!(load(""), Ok(ReplicaSettings::default()));
        let settings = load("room_bytes = 0\neveryone = false").unwrap();
        assert_eq!((settings.room_bytes, settings.everyone), (0, Some(false)));
        for (text, named) in [
            ("room = 1", "`room_bytes`"),
            ("room_bytes = -1", "room_bytes"),
            ("room_bytes = \"10 GB\"", "room_bytes"),
            ("audit_seconds = 0", "`replicas.audit_seconds`"),
            ("replace_after_seconds = 99999999999", "`replicas.replace_after_seconds`"),
        ] {
            let error = load(text).unwrap_err();
            assert!(error.contains(named), "{text}: {error}");
        }
    }

    #[test]
    fn a_named_file_must_be_there() {
        let missing = Path::new("no-such-file.toml");
        assert!(matches!(
            Config::load(Some(missing), &Flags::default()),
            Err(ConfigError::NoFile(_))
        ));
    }
}
