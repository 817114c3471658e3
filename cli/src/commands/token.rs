//! `dela token`: creates, lists, enables and revokes named API tokens.

use clap::{Args, Subcommand};
use dela_catalogue::calendar::Day;
use dela_protocol::api::{NamedToken, NewToken, Role};

use crate::args::{Global, TokenArgs};
use crate::error::Error;
use crate::lookup::DatasetName;
use crate::output::{Left, Output, Table, clean, moment};

/// Manage API tokens for people and programs
///
/// Each token has a name, a role and an optional expiry date. `dela audit-log` shows which token
/// made each change, and one token can be revoked without affecting the others. The operator's
/// token in the node's data folder is not managed here. `dela session` lists and revokes the tokens
/// that one person has created. Requires a token with the govern role.
#[derive(Debug, Args)]
pub(crate) struct TokenCommand {
    #[command(subcommand)]
    subcommand: TokenSubcommand,
}

#[derive(Debug, Subcommand)]
enum TokenSubcommand {
    Add(AddArgs),
    List(ListArgs),
    Enable(EnableArgs),
    Revoke(RevokeArgs),
}

/// Create a token and print it; it cannot be shown again
#[derive(Debug, Args)]
struct AddArgs {
    /// The token's name; use a separate token for each person and program
    #[arg(value_name = "NAME")]
    name: String,
    /// Grant this role: read (view sources, links and the node's health), publish (also change the
    /// agency's catalogue) or govern (everything)
    #[arg(long, value_name = "ROLE", value_parser = role, required_unless_present = "dataset")]
    role: Option<Role>,
    /// Let the token only upload files to this dataset, given by its id, IRI, exact title or page URL
    #[arg(long, value_name = "DATASET")]
    dataset: Option<DatasetName>,
    /// Make the token expire at the end of this day (UTC), such as 2027-03-31
    #[arg(long, value_name = "DATE")]
    until: Option<String>,
    #[command(flatten)]
    token: TokenArgs,
}

fn role(text: &str) -> Result<Role, String> {
    text.parse().map_err(|expected| format!("expected {expected}"))
}

/// List the tokens
#[derive(Debug, Args)]
struct ListArgs {
    #[command(flatten)]
    token: TokenArgs,
}

/// Enable a token that was disabled by a restore or a return to a snapshot
#[derive(Debug, Args)]
struct EnableArgs {
    /// The token's name
    #[arg(value_name = "NAME")]
    name: String,
    #[command(flatten)]
    token: TokenArgs,
}

/// Revoke a token immediately, and sign out the web UI sessions that use it
#[derive(Debug, Args)]
struct RevokeArgs {
    /// The token's name
    #[arg(value_name = "NAME")]
    name: String,
    #[command(flatten)]
    token: TokenArgs,
}

impl TokenCommand {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        match &self.subcommand {
            TokenSubcommand::Add(args) => args.run(global, output),
            TokenSubcommand::List(args) => args.run(global, output),
            TokenSubcommand::Enable(args) => args.run(global, output),
            TokenSubcommand::Revoke(args) => args.run(global, output),
        }
    }
}

impl AddArgs {
    fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        let dataset = self.dataset.as_ref().map(|name| name.resolve_own(&client)).transpose()?;
        let role = self.role.unwrap_or(Role::Publish);
        let request = NewToken { name: self.name.clone(), role, until: self.until.clone() };
        let answer = client.add_token_for(dataset, request)?;

        let NamedToken { name, until, .. } = &answer.value.named;
        let requested_until =
            self.until.as_deref().and_then(Day::from_typed).map(|day| day.to_string());
        // The node limits the expiry date of a token that stems from a work account.
        if *until != requested_until
            && let Some(until) = until
        {
            output.warning(&format!(
                "the token is valid only until {until}, because your own token stems from a work \
                 account"
            ));
        }
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }
        output.line(&clean(&answer.value.token))?;
        output.say(&format!("created the token for {name}; it cannot be shown again"));
        output.suggest(
            "save it with `dela login`, or in a file that you pass with `--token-file FILE`",
        );
        Ok(())
    }
}

impl ListArgs {
    fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let answer = global.writing_client(&self.token, output).tokens()?;
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }
        if answer.value.tokens.is_empty() {
            output.say("there are no tokens other than the operator's");
            return Ok(());
        }

        // `NamedToken` lacks `is_disabled` and `dataset`, so they are read from the raw JSON.
        let raw_list: serde_json::Value = serde_json::from_str(&answer.json).unwrap_or_default();
        let mut table = Table::new([Left("NAME"), Left("ROLE"), Left("CREATED"), Left("EXPIRES")]);
        for (index, token) in answer.value.tokens.iter().enumerate() {
            let raw_token = &raw_list["tokens"][index];
            let last_day = token.until.as_deref().unwrap_or("never");
            let expires = if token.has_ended {
                format!("{last_day} (expired)")
            } else if raw_token["is_disabled"] == true {
                format!("{last_day} (disabled)")
            } else {
                last_day.to_owned()
            };
            let role = match raw_token["dataset"].as_str() {
                Some(dataset) => format!("upload to {dataset:.8}"),
                None => output.enum_label(token, "role", &token.role.to_string()),
            };
            table.row([token.name.clone(), role, moment(token.made_at), expires]);
        }
        Ok(output.table(&table)?)
    }
}

impl EnableArgs {
    fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let answer = global.writing_client(&self.token, output).enable_token(&self.name)?;
        let message = format!("Enabled the token for {}", clean(&answer.value.name));
        Ok(output.json_or_done(&answer.json, &message)?)
    }
}

impl RevokeArgs {
    fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let answer = global.writing_client(&self.token, output).revoke_token(&self.name)?;
        let message = format!("Revoked the token for {}", clean(&answer.value.name));
        Ok(output.json_or_done(&answer.json, &message)?)
    }
}
