//! `dela session`: lists the sessions of the web UI, and ends one user's sessions and tokens.

use clap::{Args, Subcommand};
use dela_protocol::api::UserAccess;

use super::federation::confirm::ConfirmArgs;
use crate::args::{Global, TokenArgs};
use crate::error::Error;
use crate::output::{Left, Output, Table, clean, count, moment};

/// List who is signed in to the web UI, and end a person's access
///
/// A user is a work account, the holder of a named token, the user of a one-time link, or the
/// operator. Requires a token with the govern role.
#[derive(Debug, Args)]
pub(crate) struct SessionCommand {
    #[command(subcommand)]
    subcommand: SessionSubcommand,
}

#[derive(Debug, Subcommand)]
enum SessionSubcommand {
    List(ListArgs),
    End(EndArgs),
}

/// List the sessions, and the users who have created tokens
#[derive(Debug, Args)]
struct ListArgs {
    /// Show only this user: an id, or a name that fits only one user
    #[arg(value_name = "USER")]
    user: Option<String>,
    #[command(flatten)]
    token: TokenArgs,
}

/// End a user's sessions and revoke their tokens immediately
///
/// Revokes the user's own token, the tokens that the user created, and the tokens that were created
/// with those; `dela session list USER` shows them. The operator's token is never revoked. Remove a
/// work account's access at the identity provider first, or it can sign in again.
#[derive(Debug, Args)]
struct EndArgs {
    /// An id from `dela session list`, or a name that fits only one user
    #[arg(value_name = "USER")]
    user: String,
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    token: TokenArgs,
}

impl SessionCommand {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        match &self.subcommand {
            SessionSubcommand::List(args) => args.run(global, output),
            SessionSubcommand::End(args) => args.run(global, output),
        }
    }
}

impl ListArgs {
    fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let answer = global.writing_client(&self.token, output).sessions(self.user.as_deref())?;
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }
        if answer.value.users.is_empty() {
            output.say("nobody is signed in");
            return Ok(());
        }
        let headings = ["ID", "USER", "ROLE", "SIGNED IN", "LAST ACTIVE", "TOKENS"];
        let mut table = Table::new(headings.map(Left));
        for user in &answer.value.users {
            // The id after a single sign-on user's name is dropped, because it has its own column.
            let name = user.who.split(" (sso:").next().unwrap_or_default();
            let tokens = user.tokens.join(", ");
            let mut sessions = Vec::new();
            for session in &user.sessions {
                let role = output.enum_label(session, "role", session.role.name());
                sessions.push([role, moment(session.started_at), moment(session.used_at)]);
            }
            if sessions.is_empty() {
                sessions.push(["-"; 3].map(str::to_owned));
            }
            for [role, started, used] in &sessions {
                let cells: [&str; 6] = [&user.id, name, role, started, used, &tokens];
                table.row(cells.map(str::to_owned));
            }
        }
        Ok(output.table(&table)?)
    }
}

impl EndArgs {
    fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        let Some(user) = client.sessions(Some(&self.user))?.value.users.pop() else {
            return Err(Error::refused(format!("the node has no user named {}", self.user)));
        };
        let sessions = format!("end {}", sessions_of(&user));
        let tokens = user.tokens.iter().map(|name| format!("revoke the token {}", clean(name)));
        let steps: Vec<String> = [sessions].into_iter().chain(tokens).collect();
        self.confirm.ask(&steps, output)?;
        let answer = client.end_sessions(&user.id)?;
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }
        output.done(&format!("Ended {}", sessions_of(&answer.value)))?;
        for name in &answer.value.tokens {
            output.done(&format!("Revoked the token for {}", clean(name)))?;
        }
        if user.id.starts_with("sso:") {
            output.suggest(
                "remove the account's access at the identity provider, or it can sign in again",
            );
        } else if user.id == "operator" {
            output.suggest("the operator's token is still valid");
        }
        Ok(())
    }
}

fn sessions_of(user: &UserAccess) -> String {
    format!("{} of {}", count(user.sessions.len() as u64, "session", "sessions"), clean(&user.who))
}
