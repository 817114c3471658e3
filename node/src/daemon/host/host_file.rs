//! The host's file, which has everything that its agencies share.

use std::path::PathBuf;

use dela_core::membership::Invitation;
use serde::Deserialize;
use toml::Table;

use super::{Folders, HostError, invalid, read_toml};

/// Stands for an agency's short name in the host's file.
pub(super) const NAME: &str = "{name}";

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct HostFile {
    /// Each agency's site is a subdomain of this.
    pub(super) domain: String,
    pub(super) certificate: String,
    pub(super) certificate_key: String,
    /// The federation to which a new agency applies.
    pub(super) invitation: Option<String>,
    pub(super) backups: Option<Backups>,
    /// Settings of `delad.toml` for every agency.
    #[serde(default)]
    pub(super) settings: Table,
}

/// The restic repositories to which the daily backups are sent.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Backups {
    pub(super) repository: String,
    /// The host's secret, from which each agency's password is derived.
    pub(super) password_file: PathBuf,
}

impl HostFile {
    pub(super) fn read(folders: &Folders) -> Result<Self, HostError> {
        let path = folders.host_file();
        let mut host: Self = read_toml(&path)?;
        host.domain =
            host.domain.trim().trim_start_matches("*.").trim_end_matches('.').to_lowercase();
        host.validate().map_err(invalid(&path))?;
        Ok(host)
    }

    fn validate(&self) -> Result<(), String> {
        if !is_host_name(&self.domain) {
            return Err("`domain` must be a host name such as data.region.example, in its ASCII \
                        (xn--) form"
                .to_owned());
        }

        // The paths are written into the proxy's configuration.
        let is_plain = |c: char| c.is_ascii_alphanumeric() || "/._-+@".contains(c);
        for (key, path) in
            [("certificate", &self.certificate), ("certificate_key", &self.certificate_key)]
        {
            if !path.starts_with('/') || !path.chars().all(is_plain) {
                return Err(format!("`{key}` must be an absolute path of a-z, 0-9 and /._-+@"));
            }
        }

        if let Some(invitation) = &self.invitation {
            Invitation::parse(invitation).map_err(|error| format!("`invitation`: {error}"))?;
        }
        if self.backups.as_ref().is_some_and(|backups| !backups.repository.contains(NAME)) {
            return Err(format!(
                "`backups.repository` must contain {NAME}, so that each agency has its own"
            ));
        }
        super::agency_settings::check_shared(&self.settings)
    }
}

pub(super) fn is_host_name(text: &str) -> bool {
    let is_label = |label: &str| {
        (1..=63).contains(&label.len())
            && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
            && !label.starts_with('-')
            && !label.ends_with('-')
    };
    text.contains('.') && text.split('.').all(is_label)
}
