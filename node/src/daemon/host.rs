//! The rules for a host with several agencies, behind the scripts `dela-add-agency` and
//! `dela-agency`. The scripts manage users and services, and call `delad host` for the rest.

use std::path::{Path, PathBuf};
use std::{fs, io};

use clap::Subcommand;

use self::host_file::HostFile;
pub(super) use self::status::status_row;

mod agency_files;
mod agency_list;
mod agency_settings;
mod host_file;
mod status;
#[cfg(test)]
mod tests;

/// Separates the fields of a line for the scripts. The shell would skip an empty field between tabs.
const SEPARATOR: &str = "\u{1f}";

#[derive(Debug, Subcommand)]
pub(super) enum HostCommand {
    #[command(flatten)]
    Setup(SetupStep),
    /// Print the health, version, latest backup and first problem of one agency's node
    Status,
}

#[derive(Debug, Subcommand)]
pub(super) enum SetupStep {
    /// Validate the host's file, and print its domain, certificate, key and invitation
    Show,
    /// Print the agencies in a spreadsheet, one on each line
    List { file: PathBuf },
    /// Write an agency's settings and secrets, and print "changed" if any differs from before
    Write { name: String },
}

impl SetupStep {
    pub(super) fn run(&self) -> Result<String, HostError> {
        let folders = Folders::under(Path::new("/"));
        match self {
            Self::Show => {
                let host = HostFile::read(&folders)?;
                let invitation = host.invitation.unwrap_or_default();
                Ok(line(&[&host.domain, &host.certificate, &host.certificate_key, &invitation]))
            }
            Self::List { file } => {
                let bytes = fs::read(file).map_err(file_error(file))?;
                let agencies = agency_list::parse(&bytes).map_err(invalid(file))?;
                Ok(agencies.iter().map(agency_list::ListedAgency::line).collect())
            }
            Self::Write { name } => {
                let has_changed = agency_files::write(&folders, name)?;
                Ok(if has_changed { "changed\n" } else { "" }.to_owned())
            }
        }
    }
}

/// The places that the package uses on a host.
#[derive(Debug)]
struct Folders {
    root: PathBuf,
}

impl Folders {
    fn under(root: &Path) -> Self {
        Self { root: root.to_owned() }
    }

    fn host_file(&self) -> PathBuf {
        self.root.join("etc/dela/host.toml")
    }

    fn all_settings(&self) -> PathBuf {
        self.root.join("etc/dela/agencies")
    }

    fn settings(&self, name: &str) -> PathBuf {
        self.all_settings().join(name)
    }

    /// Returns the file with the settings that are the agency's own.
    fn agency_file(&self, name: &str) -> PathBuf {
        self.settings(name).join("agency.toml")
    }

    fn data(&self, name: &str) -> PathBuf {
        self.root.join("var/lib/dela-agencies").join(name)
    }

    fn socket(&self, name: &str) -> PathBuf {
        self.root.join("var/lib/dela-sockets").join(name).join("http.sock")
    }
}

#[derive(Debug, thiserror::Error)]
pub(super) enum HostError {
    #[error("{}: {source}", path.display())]
    File { path: PathBuf, source: io::Error },
    #[error("{}: {reason}", path.display())]
    Invalid { path: PathBuf, reason: String },
}

fn file_error(path: &Path) -> impl FnOnce(io::Error) -> HostError {
    let path = path.to_owned();
    |source| HostError::File { path, source }
}

fn invalid(path: &Path) -> impl FnOnce(String) -> HostError {
    let path = path.to_owned();
    |reason| HostError::Invalid { path, reason }
}

fn read_toml<T: serde::de::DeserializeOwned>(path: &Path) -> Result<T, HostError> {
    let text = fs::read_to_string(path).map_err(file_error(path))?;
    toml::from_str(&text).map_err(|error| invalid(path)(error.to_string().trim_end().to_owned()))
}

/// Joins fields into one line, without the control characters that would split it.
fn line(fields: &[&str]) -> String {
    let fields: Vec<_> = fields.iter().map(|field| field.replace(char::is_control, " ")).collect();
    fields.join(SEPARATOR) + "\n"
}
