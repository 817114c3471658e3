//! `dela login` and `dela logout`: save and forget a node with its token.

use std::io::{self, IsTerminal as _, Read as _};
use std::path::PathBuf;

use clap::Args;
use serde_json::json;

use crate::args::Global;
use crate::client::{Client, NodeAddress, TokenSource};
use crate::error::Error;
use crate::logins::Logins;
use crate::output::{Output, clean};

/// The most input that is read. A token is much shorter, so longer input is refused as invalid.
const INPUT_BYTES_MAX: u64 = 4_096;

/// Save a node and its token, for later commands
///
/// Prompts for the token, or reads it from stdin, and checks it with the node. The token is saved in a
/// file that only you can read, in ~/.config/dela. It is sent only to that node.
///
/// The node becomes the default. A command that names another node uses the token that is saved for that
/// one. A command that is given a token of its own ignores the login, so name its node too.
#[derive(Debug, Args)]
pub(crate) struct LoginArgs {
    /// The node's URL [default: the current node]
    #[arg(value_name = "URL")]
    url: Option<NodeAddress>,
    /// Read the token from this file
    #[arg(long = "token-file", value_name = "FILE")]
    file: Option<PathBuf>,
}

/// Forget a saved node and its token
///
/// The token stays valid until it is revoked with `dela token revoke`.
#[derive(Debug, Args)]
pub(crate) struct LogoutArgs {
    /// The node's URL [default: the current node]
    #[arg(value_name = "URL")]
    url: Option<NodeAddress>,
}

impl LoginArgs {
    pub(crate) fn run(self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let logins = logins()?;
        let node = self.url.unwrap_or_else(|| global.node.clone());
        let source = match self.file {
            Some(token_file) => TokenSource { file: Some(token_file), ..TokenSource::default() },
            None => TokenSource { token: Some(read_token(&node)?), ..TokenSource::default() },
        };

        let client = global.client_with_token(node.clone(), source, output);
        let holder_description = describe_token(&client)?;
        let token_file = logins.token_file(&node);
        logins.save(&node, &client.secret()?).map_err(|error| {
            Error::cannot_save(
                &token_file,
                error,
                "set XDG_CONFIG_HOME to a folder that you can write to",
            )
        })?;

        let report =
            json!({ "node": node.to_string(), "token_file": token_file.to_string_lossy() });
        output.json_or_done(
            &report.to_string(),
            &format!("Logged in to {node}{holder_description}"),
        )?;
        let is_other_node = |url: String| url.parse().as_ref() != Ok(&node);
        if std::env::var("DELA_NODE").is_ok_and(is_other_node) {
            output.warning("DELA_NODE names another node, and takes precedence");
        }
        Ok(())
    }
}

fn read_token(node: &NodeAddress) -> Result<String, Error> {
    let token = if io::stdin().is_terminal() {
        rpassword::prompt_password(format!("Token for {node}: "))
    } else {
        io::read_to_string(io::stdin().take(INPUT_BYTES_MAX))
    };
    let token = token.map_err(|error| Error::cannot_read("the token", &error))?;
    if token.trim().is_empty() {
        let hint = "pipe it to this command or use --token-file; the node's operator creates one with `dela token add`";
        return Err(Error::usage("no token was given").hint(hint));
    }
    Ok(token)
}

/// Fails unless the node accepts the client's token. Returns the end of a sentence about its holder.
fn describe_token(client: &Client) -> Result<String, Error> {
    let token = match client.current_token() {
        // Nodes up to 0.4.0 cannot describe a token, but every role can read their sources.
        Err(error) if error.status() == Some(404) => {
            return Ok(client.sources().map(|_| String::new())?);
        }
        answer => answer?.value,
    };
    let permission = match &token.scope.dataset {
        Some(dataset) => format!("uploads to {:.8}", clean(dataset)),
        None => token.role.to_string(),
    };
    Ok(format!(" as {} ({permission})", clean(&token.name)))
}

impl LogoutArgs {
    pub(crate) fn run(self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let logins = logins()?;
        let node = self.url.unwrap_or_else(|| global.node.clone());
        let was_saved = logins.remove(&node).map_err(|error| {
            Error::refused(format!(
                "{} cannot be deleted: {error}",
                logins.token_file(&node).display()
            ))
        })?;
        if !was_saved {
            return Err(Error::not_found(format!("no token is saved for {node}"))
                .hint("name the node as you did for `dela login`"));
        }
        Ok(output.json_or_done(
            &json!({ "node": node.to_string() }).to_string(),
            &format!("Logged out of {node}"),
        )?)
    }
}

fn logins() -> Result<Logins, Error> {
    Logins::of_user().ok_or_else(|| {
        Error::usage("you have no configuration folder").hint("set HOME or XDG_CONFIG_HOME")
    })
}
