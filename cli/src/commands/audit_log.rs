//! `dela audit-log`: prints the node's audit log.

use clap::Args;
use dela_protocol::api::Deed;

use crate::args::{Global, TokenArgs};
use crate::error::Error;
use crate::output::{Column, Output, Table, clean, moment, pages};

/// Show the audit log, newest first
///
/// Lists every change that was made or refused through the API or the web UI, with the name of the
/// token that was used. Requires a token with the govern role.
#[derive(Debug, Args)]
pub(crate) struct AuditLogArgs {
    /// Show at most this many entries
    #[arg(long, value_name = "NUMBER", default_value_t = 50)]
    limit: usize,
    /// Show only entries for the token with this name; `operator` is the token in the data folder
    #[arg(long, value_name = "NAME")]
    by: Option<String>,
    #[command(flatten)]
    token: TokenArgs,
}

impl AuditLogArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        let mut deeds = Vec::new();
        let mut after = None;
        while deeds.len() < self.limit {
            let answer = client.trace(after)?;
            let json = pages::elements(&answer.json, "deeds").map_err(std::io::Error::from)?;
            let answer = answer.value;
            let is_wanted = |deed: &Deed| self.by.as_ref().is_none_or(|by| deed.who == *by);
            deeds.extend(answer.deeds.into_iter().zip(json).filter(|(deed, _)| is_wanted(deed)));
            after = answer.next;
            if after.is_none() {
                break;
            }
        }
        deeds.truncate(self.limit);
        if output.is_json() {
            for (_, json) in &deeds {
                output.json_line(json.get())?;
            }
            return Ok(());
        }
        if deeds.is_empty() {
            output.say("no audit entries found");
            return Ok(());
        }
        let mut table = Table::new([
            Column::Left("TIME"),
            Column::Left("TOKEN"),
            Column::Left("REQUEST"),
            Column::Cut("TARGET"),
            Column::Right("STATUS"),
        ]);
        for (deed, _) in &deeds {
            let trial = if deed.dry_run { " (dry run)" } else { "" };
            table.row([
                moment(deed.at),
                clean(&deed.who).into_owned(),
                clean(&format!("{} {}{trial}", deed.method, deed.path)).into_owned(),
                clean(deed.about.as_deref().unwrap_or_default()).into_owned(),
                deed.status.map_or_else(|| "none".to_owned(), |status| status.to_string()),
            ]);
        }
        Ok(output.table(&table)?)
    }
}
