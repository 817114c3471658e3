//! `dela token`.

use clap::{Args, Subcommand};
use dela_protocol::api::{NewToken, Role};

use crate::args::{Global, TokenArgs};
use crate::error::Error;
use crate::output::{Column, Output, Table, clean, moment};

/// Give people and programs tokens of their own
///
/// Each with a name, a role and an end, so that `dela trace` tells who did what and one can be
/// revoked without the others. The operator's own token, in the node's data folder, is none of
/// them. It takes the role govern.
#[derive(Debug, Args)]
pub(crate) struct TokenCommand {
    #[command(subcommand)]
    what: What,
}

#[derive(Debug, Subcommand)]
enum What {
    Add(AddArgs),
    List(ListArgs),
    Revoke(RevokeArgs),
}

/// Make a token, and write it on stdout: it is never told again
#[derive(Debug, Args)]
struct AddArgs {
    /// Who or what it is for: one name for each person and each program
    #[arg(value_name = "NAME")]
    name: String,
    /// What it lets do: read (see sources, links and how the node is), publish (also change
    /// what the agency publishes) or govern (everything)
    #[arg(long, value_name = "ROLE", value_parser = role)]
    role: Role,
    /// The last day on which it opens anything, in UTC: 2027-03-31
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

/// End a token at once; who is signed in with it on the page is signed out
#[derive(Debug, Args)]
struct RevokeArgs {
    /// Its name
    #[arg(value_name = "NAME")]
    name: String,
    #[command(flatten)]
    token: TokenArgs,
}

impl TokenCommand {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        match &self.what {
            What::Add(args) => args.run(global, output),
            What::List(args) => args.run(global, output),
            What::Revoke(args) => args.run(global, output),
        }
    }
}

impl AddArgs {
    fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        let new = NewToken { name: self.name.clone(), role: self.role, until: self.until.clone() };
        let answer = client.add_token(&new)?;
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }
        output.line(&clean(&answer.value.token))?;
        let name = answer.value.named.name;
        output.say(&format!("this is the token of {name}, which is never told again"));
        output.suggest("keep it in a file that nobody else can read: `--token-file FILE`");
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
            output.say("there is no token but the operator's own");
            return Ok(());
        }
        let mut table = Table::new([
            Column::Left("NAME"),
            Column::Left("ROLE"),
            Column::Left("MADE"),
            Column::Left("UNTIL"),
        ]);
        for one in &answer.value.tokens {
            let until = one.until.as_deref().unwrap_or("no end");
            let until = if one.has_ended { format!("{until} (ended)") } else { until.to_owned() };
            table.row([
                clean(&one.name).into_owned(),
                output.label(one, "role", &one.role.to_string()),
                moment(one.made_at),
                clean(&until).into_owned(),
            ]);
        }
        Ok(output.table(&table)?)
    }
}

impl RevokeArgs {
    fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let answer = global.writing_client(&self.token, output).revoke_token(&self.name)?;
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }
        let name = clean(&answer.value.name).into_owned();
        Ok(output.done(&format!("the token of {name} opens nothing any more"))?)
    }
}
