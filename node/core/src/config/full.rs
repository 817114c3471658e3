//! The settings of every release together, and the services that they configure.

use std::net::SocketAddr;
use std::path::Path;
use std::path::PathBuf;

use dela_tables::specification::PopulationTable;
use figment::Figment;
use figment::providers::{Format as _, Toml};
use serde::{Deserialize, Serialize};

use super::sources::{extract_setting, places, setting_variables};
use super::{Config, ConfigError, DiskBudget, Flags, has_path, networks};
use crate::combined::CombinedSettings;
use crate::fetch::{HttpEndpoint, Networks, Outbound, OutboundSettings};
use crate::jobs::{JobAccess, JobSettings};
use crate::links::listed::ListingBudget;
use crate::oidc::OidcSettings;
use crate::ops::mail::{MailSettings, Mailer};
use crate::ops::problems::settings::SettingFault;
use crate::replicas::ReplicaSettings;
use crate::site::{AccessibilitySettings, Authority, MapSettings, Site, Tiles};
use crate::tables::sql::SqlSettings;
use crate::telemetry;
use crate::values::SearchSettings;

/// All settings of a node: [`Config`], whose fields are fixed by its release, and the later ones.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct FullConfig {
    /// The settings of the first release.
    #[serde(flatten)]
    pub base: Config,
    /// A Unix socket on which HTTP is served, in place of the address `http`.
    #[doc(hidden)]
    pub http_socket: Option<PathBuf>,
    /// The only networks from which credentials are accepted, besides the node's own machine.
    #[doc(hidden)]
    pub staff_networks: Option<Vec<String>>,
    /// The disk space for the data folder. The quotas that are not set follow from it.
    #[doc(hidden)]
    pub disk_budget: Option<DiskBudget>,
    /// The proxy, certificate authorities and credentials for requests to other machines.
    pub outbound: OutboundSettings,
    /// The room that the node offers for other agencies' files, and how it audits holders.
    pub replicas: ReplicaSettings,
    /// The budgets for searching the cell values of tables.
    pub search: SearchSettings,
    /// The budgets for copying the files of listed datasets.
    pub listing: ListingBudget,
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
    /// The settings file and the flags that it was loaded with.
    #[serde(skip)]
    sources: Option<(Option<PathBuf>, Flags)>,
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
        let (_, settings_file) = places(file, flags)?;
        let sources = Figment::from(Toml::file(settings_file)).merge(setting_variables());
        let mut config = Self {
            base,
            http_socket: extract_setting(&sources, "http_socket")?,
            staff_networks: extract_setting(&sources, "staff_networks")?,
            disk_budget: extract_setting(&sources, "disk_budget")?,
            outbound: extract_setting(&sources, "outbound")?,
            replicas: extract_setting(&sources, "replicas")?,
            search: extract_setting(&sources, "search")?,
            listing: extract_setting(&sources, "listing")?,
            hub: extract_setting(&sources, "hub")?,
            jobs: extract_setting(&sources, "jobs")?,
            mail: extract_setting(&sources, "mail")?,
            combined: extract_setting(&sources, "combined")?,
            sql: extract_setting(&sources, "sql")?,
            population: extract_setting(&sources, "population")?,
            map: extract_setting(&sources, "map")?,
            oidc: extract_setting(&sources, "oidc")?,
            accessibility: extract_setting(&sources, "accessibility")?,
            sources: Some((file.map(Path::to_owned), flags.clone())),
        };
        config.apply_disk_budget(&sources);
        if flags.http.is_some() {
            config.http_socket = None;
        }

        // These calls only validate the settings, so that a mistake is reported at the start.
        config.check_socket()?;
        config.staff_networks()?;
        config.replicas()?;
        config.site()?;
        Ok(config)
    }

    /// Returns the settings as a start would load them now.
    pub fn load_again(&self) -> Result<Self, ConfigError> {
        match &self.sources {
            Some((file, flags)) => Self::load(file.as_deref(), flags),
            None => Ok(self.clone()),
        }
    }

    fn check_socket(&self) -> Result<(), ConfigError> {
        let Some(socket) = &self.http_socket else { return Ok(()) };
        if !socket.is_absolute() {
            return Err(invalid("`http_socket` must be an absolute path".to_owned()));
        }
        if self.base.public_url.is_none() {
            let reason = "`http_socket` needs `public_url`, because browsers reach a socket only \
                          through a reverse proxy";
            return Err(invalid(reason.to_owned()));
        }
        Ok(())
    }

    /// Returns where the node is to serve HTTP.
    #[doc(hidden)]
    pub fn endpoint(&self) -> HttpEndpoint {
        self.http_socket.clone().map_or(HttpEndpoint::Tcp(self.base.http), HttpEndpoint::Socket)
    }

    /// Returns the staff networks, unless credentials are accepted from anywhere.
    #[doc(hidden)]
    pub fn staff_networks(&self) -> Result<Option<Networks>, ConfigError> {
        self.staff_networks.as_deref().map(|texts| networks("staff_networks", texts)).transpose()
    }

    /// Returns the wrong settings that do not stop a running node.
    #[doc(hidden)]
    pub fn faults(&self) -> Vec<SettingFault> {
        let mut faults = Vec::new();
        if let Some(url) = &self.base.public_url
            && has_path(url)
        {
            faults.push(SettingFault::PublicUrlPath(url.clone()));
        }
        if !telemetry::is_valid_filter(&self.base.log) {
            faults.push(SettingFault::Log(self.base.log.clone()));
        }
        faults
    }

    /// Validates the `site`, `map` and `accessibility` settings, and reads the files they name.
    pub fn site(&self) -> Result<Site, ConfigError> {
        let authority = Authority::read(&self.accessibility).map_err(invalid)?;
        let is_rehearsal = dela_os::data_folder::is_rehearsal(&self.base.data);
        let site = self.base.site()?.with_tiles(self.tiles()?).with_rehearsal(is_rehearsal);
        Ok(site.forbidding_tiles(self.map.forbids_tiles()).with_authority(authority))
    }

    /// Validates the `oidc` settings, and returns the identity provider if they name one. It makes
    /// no request.
    pub fn oidc(&self) -> Result<Option<crate::oidc::Provider>, ConfigError> {
        let data = &self.base.data;
        let public_url = self.base.public_url.as_deref();
        crate::oidc::Provider::new(&self.oidc, data, public_url, &self.outbound)
            .map_err(|error| invalid(error.to_string()))
    }

    /// Returns the files with the node's own secrets.
    fn secret_files(&self) -> impl Iterator<Item = PathBuf> {
        let Self { base, outbound, oidc, mail, .. } = self;
        let optional_files = [
            &base.webhook.secret_file,
            &oidc.client_secret_file,
            &outbound.proxy_credentials_file,
            &mail.password_file,
        ];
        let credential_files = outbound.credentials.iter().map(|credential| &credential.file);

        let files = optional_files.into_iter().flatten().chain(credential_files);
        files.map(|file| base.data.join(file)).chain(base.passphrase_file.clone())
    }

    /// Returns the files and folders outside the data folder that the settings name, and that a
    /// backup therefore lacks.
    #[doc(hidden)]
    pub fn outside_files(&self) -> Vec<PathBuf> {
        let Self { base, outbound, jobs, .. } = self;
        let optional_files = [&base.site.logo, &base.site.texts, &outbound.ca_file];
        let configured = optional_files.into_iter().flatten().chain(jobs.secret_files());
        let mut files: Vec<PathBuf> = configured.map(|file| base.data.join(file)).collect();
        files.extend(self.secret_files());

        let resolved = |path: &Path| path.canonicalize().unwrap_or_else(|_| path.to_owned());
        files.retain(|file| !resolved(file).starts_with(resolved(&base.data)));
        files.sort();
        files.dedup();
        files
    }

    /// Validates the `jobs` settings.
    #[doc(hidden)]
    pub fn job_access(&self) -> Result<JobAccess, ConfigError> {
        let base = &self.base;
        let access = JobAccess {
            settings: self.jobs.clone(),
            data: base.data.clone(),
            secrets: self.secret_files().collect(),
            networks: base.link_networks()?,
            outbound: self.outbound()?,
            contact: base.public_url.clone(),
            program: None,
        };
        access.validated().map_err(|error| invalid(format!("`jobs`: {error}")))
    }

    /// Like [`Self::job_access`], and also checks that the jobs' secrets can be read.
    #[doc(hidden)]
    pub fn check_job_secrets(&self) -> Result<(), ConfigError> {
        self.job_access()?.check_secrets().map_err(|error| invalid(format!("`jobs`: {error}")))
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

fn invalid(message: String) -> ConfigError {
    ConfigError::Invalid(Box::new(message.into()))
}
