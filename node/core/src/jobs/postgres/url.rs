//! The URL of a PostgreSQL database, with the options of libpq that the client library lacks.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use tokio_postgres::Config;

use super::tls::Trust;

const INVALID: &str = "expected a URL such as postgres://USER@HOST:5432/DATABASE";

/// A connection URL without a password.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String")]
pub(in crate::jobs) struct DatabaseUrl(String);

pub(super) struct Connection {
    pub(super) config: Config,
    pub(super) trust: Trust,
    /// Whether the URL decides about TLS.
    pub(super) has_mode: bool,
}

impl TryFrom<String> for DatabaseUrl {
    type Error = String;

    fn try_from(url: String) -> Result<Self, Self::Error> {
        let url = Self(url);
        url.parse().map(|_| url)
    }
}

/// Returns whether an option, written as `name=value`, may be given and is known to the client library.
fn is_supported(name: &str, option: &str) -> bool {
    !["options", "hostaddr"].contains(&name)
        && format!("postgres://?{option}").parse::<Config>().is_ok()
}

impl DatabaseUrl {
    pub(super) fn parse(&self) -> Result<Connection, String> {
        // The client library verifies the certificate in every mode.
        let text = self.0.replace("=verify-full", "=require");
        let (base_url, query) = text.split_once('?').unwrap_or((&text, ""));

        let mut trust = Trust { roots: None, checks_name: true };
        let mut options = Vec::new();
        for option in query.split('&').filter(|option| !option.is_empty()) {
            let (name, value) =
                form_urlencoded::parse(option.as_bytes()).next().unwrap_or_default();
            match (&*name, &*value) {
                ("sslrootcert", path) => {
                    trust.roots = (path != "system").then(|| PathBuf::from(path));
                    // A later `sslmode` takes precedence.
                    options.insert(0, "sslmode=require");
                }
                ("sslmode", "verify-ca") => {
                    trust.checks_name = false;
                    options.push("sslmode=require");
                }
                _ if !is_supported(&name, option) => {
                    return Err(format!("the option `{name:.30}`, or its value, is not supported"));
                }
                _ => options.push(option),
            }
        }
        if !trust.checks_name && trust.roots.is_none() {
            return Err("`sslmode=verify-ca` needs a file in `sslrootcert`".to_owned());
        }

        let text = if options.is_empty() {
            base_url.to_owned()
        } else {
            format!("{base_url}?{}", options.join("&"))
        };
        let config: Config = text.parse().map_err(|_| INVALID)?;
        if config.get_password().is_some() {
            return Err(
                "the URL contains a password; the operator sets it as `password_file`".to_owned()
            );
        }
        let is_plain = config.get_hostaddrs().is_empty() && config.get_options().is_none();
        if !is_plain || config.get_hosts().len() != 1 || config.get_user().is_none() {
            return Err(INVALID.to_owned());
        }
        Ok(Connection { config, trust, has_mode: text.contains("sslmode=") })
    }
}
