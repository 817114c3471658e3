//! The nodes and tokens that `dela login` has saved, in the user's configuration folder.
//!
//! Invariant: a token is saved under its node's URL, and is sent only to that node.

use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::{env, fs};

use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use tempfile::NamedTempFile;

use crate::client::NodeAddress;

/// The folder with the saved logins.
#[derive(Debug)]
pub(crate) struct Logins {
    folder: PathBuf,
}

impl Logins {
    /// Finds the current user's folder, which may not exist yet.
    pub(crate) fn of_user() -> Option<Self> {
        let path_in_variable =
            |name| env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
        let config_home = match path_in_variable("XDG_CONFIG_HOME") {
            Some(folder) => folder,
            None if cfg!(windows) => path_in_variable("APPDATA")?,
            None => path_in_variable("HOME")?.join(".config"),
        };
        Some(Self { folder: config_home.join("dela") })
    }

    /// Returns the file with the URL of the default node.
    pub(crate) fn node_file(&self) -> PathBuf {
        self.folder.join("node")
    }

    pub(crate) fn token_file(&self, node: &NodeAddress) -> PathBuf {
        let name = utf8_percent_encode(&node.to_string(), NON_ALPHANUMERIC).to_string();
        self.folder.join("tokens").join(name)
    }

    /// Returns the node of the latest login.
    pub(crate) fn default_node(&self) -> io::Result<Option<NodeAddress>> {
        // A service that runs with another user's HOME cannot enter the folder, and has no login.
        if !self.node_file().exists() {
            return Ok(None);
        }
        fs::read_to_string(self.node_file())?.parse().map(Some).map_err(io::Error::other)
    }

    /// Saves a node's token, and makes that node the default.
    pub(crate) fn save(&self, node: &NodeAddress, token: &str) -> io::Result<()> {
        write_private(&self.token_file(node), token)?;
        write_private(&self.node_file(), &node.to_string())
    }

    /// Deletes a node's token. Returns whether there was one.
    pub(crate) fn remove(&self, node: &NodeAddress) -> io::Result<bool> {
        if self.default_node()?.as_ref() == Some(node) {
            fs::remove_file(self.node_file())?;
        }
        match fs::remove_file(self.token_file(node)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
            result => result.map(|()| true),
        }
    }
}

/// Replaces a file atomically. Like every temporary file, it can be read only by its owner.
fn write_private(path: &Path, line: &str) -> io::Result<()> {
    let folder = path.parent().unwrap_or(path);
    fs::create_dir_all(folder)?;
    let mut file = NamedTempFile::new_in(folder)?;
    writeln!(file, "{line}")?;
    file.persist(path).map(drop).map_err(io::Error::from)
}
