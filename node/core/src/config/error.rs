//! The errors of invalid settings.

use std::path::PathBuf;

use super::NAME_CHARS_MAX;
use crate::fetch::ParseNetworkError;
use crate::ops::webhook::WebhookError;
use crate::site::SiteError;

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
