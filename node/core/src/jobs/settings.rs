//! The `[jobs]` settings: the databases, folders, commands and credentials that jobs may use.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use dela_os::subprocess::Program;
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use super::postgres::DatabaseUrl;
use super::{JobError, Reason};
use crate::fetch::{CredentialSettings, Networks, Outbound, read_secret};

/// The settings of jobs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct JobSettings {
    /// The longest time that a run may fetch.
    pub(super) timeout_seconds: u32,
    /// How long a file in a folder must have been unchanged.
    pub(super) settle_seconds: u32,
    pub(super) databases: BTreeMap<String, Database>,
    pub(super) folders: BTreeMap<String, PathBuf>,
    pub(super) commands: BTreeMap<String, Command>,
    /// Those of `outbound` are for catalogues, and must not let staff publish a server's data.
    credentials: Vec<CredentialSettings>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Database {
    pub(super) url: DatabaseUrl,
    pub(super) password_file: Option<PathBuf>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(super) struct Command {
    /// The program and its arguments.
    pub(super) run: Vec<String>,
    pub(super) env: BTreeMap<String, String>,
    /// Environment variables whose values are in files.
    pub(super) secret_files: BTreeMap<String, PathBuf>,
}

impl Default for JobSettings {
    fn default() -> Self {
        Self {
            timeout_seconds: 3_600,
            settle_seconds: 30,
            databases: BTreeMap::new(),
            folders: BTreeMap::new(),
            commands: BTreeMap::new(),
            credentials: Vec::new(),
        }
    }
}

impl JobSettings {
    pub(crate) fn secret_files(&self) -> impl Iterator<Item = &PathBuf> {
        let passwords = self.databases.values().flat_map(|database| &database.password_file);
        let credentials = self.credentials.iter().map(|credential| &credential.file);
        let variables = self.commands.values().flat_map(|command| command.secret_files.values());
        passwords.chain(credentials).chain(variables)
    }
}

/// Everything that jobs may reach.
#[derive(Debug)]
pub struct JobAccess {
    pub(crate) settings: JobSettings,
    pub(crate) data: PathBuf,
    /// The files with the node's secrets, which no job may read.
    pub(crate) secrets: Vec<PathBuf>,
    pub(crate) networks: Networks,
    pub(crate) outbound: Outbound,
    pub(crate) contact: Option<String>,
    /// The program that confines commands.
    pub program: Option<Program>,
}

impl JobAccess {
    /// Validates the settings, and adds the files of their secrets.
    pub(crate) fn validated(mut self) -> Result<Self, String> {
        let JobSettings { databases, folders, commands, credentials, .. } = &self.settings;
        let is_plain = |name: &str| {
            name.chars().all(|character| character.is_alphanumeric() || "-_".contains(character))
        };
        let mut names = databases.keys().chain(folders.keys()).chain(commands.keys());
        if let Some(name) = names.find(|name| !is_plain(name)) {
            return Err(format!("the name \"{name}\" may have only letters, digits, - and _"));
        }

        if let Some((name, _)) = folders.iter().find(|(_, root)| root.is_relative()) {
            return Err(format!("the folder {name} needs an absolute path"));
        }
        if let Some((name, _)) = commands.iter().find(|(_, command)| command.run.is_empty()) {
            return Err(format!(
                "the command {name} needs `run`, a list of the program and its arguments"
            ));
        }
        for credential in credentials {
            credential.check(&self.data)?;
        }

        self.secrets.extend(self.settings.secret_files().map(|file| self.data.join(file)));
        Ok(self)
    }

    /// Checks that the jobs' secrets can be read. The node starts without them, because a missing
    /// one must stop only the jobs that need it.
    pub(crate) fn check_secrets(&self) -> Result<(), String> {
        self.settings
            .secret_files()
            .try_for_each(|file| read_secret(&self.data.join(file)).map(drop))?;
        self.outbound.with_credentials(&self.settings.credentials, &self.data).map(drop)
    }

    /// Reads a secret for a run.
    pub(super) fn secret(&self, file: &Path) -> Result<Zeroizing<String>, JobError> {
        read_secret(&self.data.join(file)).map_err(|error| Reason::Secret.because(error))
    }

    /// Returns the outbound policy for a run that fetches `url`, with the current credentials.
    pub(super) fn outbound_for(&self, url: &str) -> Result<Outbound, JobError> {
        let mut credentials = self.settings.credentials.clone();
        credentials
            .retain(|credential| credential.covers(url) || credential.is_readable(&self.data));
        let outbound = self.outbound.with_credentials(&credentials, &self.data);
        outbound.map_err(|error| Reason::Secret.because(error))
    }

    /// Returns the canonical paths of the data folder and the secrets.
    pub(super) fn hidden(&self) -> std::io::Result<Vec<PathBuf>> {
        let secrets = self.secrets.iter().filter(|path| path.exists());
        secrets.chain([&self.data]).map(|path| path.canonicalize()).collect()
    }

    /// Returns the sources as staff name them.
    pub(super) fn names(&self) -> Vec<String> {
        let databases = self.settings.databases.keys().map(|name| format!("database:{name}"));
        let folders = self.settings.folders.keys().map(|name| format!("folder:{name}"));
        databases
            .chain(folders)
            .chain(self.settings.commands.keys().map(|name| format!("command:{name}")))
            .collect()
    }
}
