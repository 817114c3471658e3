//! Finds the API token: from a flag, the environment or the node's data folder.
//!
//! Invariant: a token is sent only where the user intended. A token given explicitly (by flag,
//! environment variable or data folder) goes to the selected node. A token that was found
//! automatically goes only to a node on this machine.

use core::fmt;
use std::env;
use std::fs::File;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use super::{Client, ClientError};

/// The maximum size of a token file. A token has about 64 characters, so a much longer file is
/// something else.
const TOKEN_BYTES_MAX: usize = 512;

/// The name of the token file in a data folder.
const FILE_NAME: &str = "token";

/// The source of the token. If no field is set, the token is found automatically.
#[derive(Clone, Default)]
pub struct TokenSource {
    /// The token itself.
    pub token: Option<String>,
    /// A file that contains the token.
    pub file: Option<PathBuf>,
    /// The node's data folder, whose file `token` contains the token.
    pub data: Option<PathBuf>,
}

/// Prints the source, but never the token.
impl fmt::Debug for TokenSource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TokenSource")
            .field("token", &self.token.as_ref().map(|_| "(secret)"))
            .field("file", &self.file)
            .field("data", &self.data)
            .finish()
    }
}

/// The reason why no token is available.
#[derive(Debug, thiserror::Error)]
pub enum TokenError {
    /// The token file cannot be read.
    #[error("cannot read the token file {path}: {reason}")]
    Unreadable {
        /// The path of the file.
        path: PathBuf,
        /// The cause of the failure.
        #[source]
        reason: io::Error,
    },
    /// The value is not a valid token.
    #[error("{origin} does not contain a valid token: {reason}")]
    NotAToken {
        /// The origin of the value.
        origin: String,
        /// The reason why it is invalid.
        reason: &'static str,
    },
    /// The node is on another machine and no token was given.
    #[error("this request to {node} needs a token, but none was given")]
    NotGiven {
        /// The node's URL.
        node: String,
    },
    /// The node is on this machine, but its token was not found.
    #[error("this request to {node} needs a token, but none was found")]
    NotFound {
        /// The node's URL.
        node: String,
    },
}

/// A token and its origin, which the error names if the node rejects the token.
pub(super) struct Token {
    pub(super) value: String,
    pub(super) origin: String,
}

impl TokenSource {
    /// Reads the source from the environment. `DELA_TOKEN` takes precedence over `DELA_TOKEN_FILE`,
    /// and that over `DELA_DATA`.
    pub fn of_environment() -> Self {
        let path = |name| env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
        Self {
            token: env::var("DELA_TOKEN").ok().filter(|token| !token.is_empty()),
            file: path("DELA_TOKEN_FILE"),
            data: path("DELA_DATA"),
        }
    }

    /// Returns whether no source is set.
    pub const fn is_empty(&self) -> bool {
        self.token.is_none() && self.file.is_none() && self.data.is_none()
    }

    /// Returns the token for `client`'s node. It tries the explicit source, then the token file
    /// that a local node reports, then the platform's default data folder.
    pub(super) fn find(&self, client: &Client) -> Result<Token, ClientError> {
        if let Some(token) = &self.token {
            let origin = "--token or DELA_TOKEN".to_owned();
            return Ok(Token { value: validate(token, &origin)?, origin });
        }
        if let Some(file) = &self.file {
            return Ok(read_token_file(file)?);
        }
        if let Some(data_folder) = &self.data {
            return Ok(read_token_file(&data_folder.join(FILE_NAME))?);
        }

        let node = client.node();
        if !node.is_loopback() {
            return Err(TokenError::NotGiven { node: node.to_string() }.into());
        }
        match client.token_file() {
            Ok(answer) => Ok(read_reported_token_file(&answer.value.path, node)?),
            // An older node, or one behind a reverse proxy, does not report the path.
            Err(ClientError::Refused { .. } | ClientError::NotANode { .. }) => {
                Ok(read_default_token_file(node)?)
            }
            Err(other) => Err(other),
        }
    }
}

/// Reads the token file that a node reported. A local server is not necessarily trustworthy, so it
/// must not be able to make the client send it any other file.
fn read_reported_token_file(path: &str, node: &super::NodeAddress) -> Result<Token, TokenError> {
    let file = Path::new(path);
    if !file.is_absolute() || file.file_name() != Some(FILE_NAME.as_ref()) {
        return Err(TokenError::NotAToken {
            origin: format!("the token file reported by {node} ({path})"),
            reason: "a node's token file must be named `token` and have an absolute path",
        });
    }
    read_token_file(file)
}

fn read_token_file(path: &Path) -> Result<Token, TokenError> {
    let unreadable = |reason| TokenError::Unreadable { path: path.to_owned(), reason };
    let origin = path.display().to_string();
    let file = File::open(path).map_err(unreadable)?;
    if !file.metadata().map_err(unreadable)?.is_file() {
        return Err(TokenError::NotAToken { origin, reason: "it is not a file" });
    }
    let mut text = String::new();
    // One byte beyond the limit is enough to detect a file that is too long.
    let limit = u64::try_from(TOKEN_BYTES_MAX).unwrap_or(u64::MAX).saturating_add(1);
    match file.take(limit).read_to_string(&mut text) {
        Ok(_) => Ok(Token { value: validate(&text, &origin)?, origin }),
        Err(error) if error.kind() == io::ErrorKind::InvalidData => {
            Err(TokenError::NotAToken { origin, reason: "it is not text" })
        }
        Err(error) => Err(unreadable(error)),
    }
}

/// Returns the token if it is valid in an `Authorization` header (RFC 6750).
fn validate(text: &str, origin: &str) -> Result<String, TokenError> {
    let token = text.trim();
    let refuse = |reason| Err(TokenError::NotAToken { origin: origin.to_owned(), reason });
    if token.is_empty() {
        return refuse("it is empty");
    }
    if text.len() > TOKEN_BYTES_MAX {
        return refuse("it is too long");
    }
    if !token.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._~+/=".contains(&byte)) {
        return refuse("a token is one word of letters, digits and -._~+/=");
    }
    Ok(token.to_owned())
}

/// Reads the token file in the current user's default data folder.
fn read_default_token_file(node: &super::NodeAddress) -> Result<Token, TokenError> {
    match default_data_folder().map(|folder| folder.join(FILE_NAME)) {
        Some(file) if file.exists() => read_token_file(&file),
        _ => Err(TokenError::NotFound { node: node.to_string() }),
    }
}

fn default_data_folder() -> Option<PathBuf> {
    let home = || env::home_dir().filter(|home| home.is_absolute());
    if cfg!(target_os = "macos") {
        return Some(home()?.join("Library/Application Support/dela"));
    }
    let data_home = match env::var_os("XDG_DATA_HOME").map(PathBuf::from) {
        Some(path) if path.is_absolute() => path,
        _ => home()?.join(".local/share"),
    };
    Some(data_home.join("dela"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_is_one_word() {
        assert_eq!(validate(" 5f3a-90.b~+/= \n", "x").unwrap(), "5f3a-90.b~+/=");
        for text in ["", "\n", "two words", "ny\u{e5}", "a\nb"] {
            assert!(validate(text, "x").is_err(), "{text:?}");
        }
        assert!(validate(&"a".repeat(TOKEN_BYTES_MAX + 1), "x").is_err());
    }

    #[test]
    fn the_token_is_never_shown() {
        let source = TokenSource { token: Some("hemlig".to_owned()), ..TokenSource::default() };
        assert!(!format!("{source:?}").contains("hemlig"));
    }
}
