//! `dela audit-log`: prints the node's audit log.

use clap::Args;
use dela_protocol::api::Deed;
use serde_json::Value;

use crate::args::{Global, TokenArgs};
use crate::error::Error;
use crate::output::{Cut, Left, Output, Right, Table, clean, moment, pages};

/// Show the audit log, newest first
///
/// Lists every change that was made or refused through the API or the web UI, with the token or
/// person who made it. A terminal shows sentences, and piped output is a table of requests.
/// Requires a token with the govern role.
#[derive(Debug, Args)]
pub(crate) struct AuditLogArgs {
    /// Show at most this many entries
    #[arg(long, value_name = "NUMBER", default_value_t = 50)]
    limit: usize,
    /// Show only entries for this token, person or account id; `operator` is the data folder's token
    #[arg(long, value_name = "NAME")]
    by: Option<String>,
    /// Print sentences also when the output is not a terminal
    #[arg(long)]
    sentences: bool,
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
            let is_wanted = |deed: &Deed| self.by.as_ref().is_none_or(|by| is_by(deed, by));
            deeds.extend(answer.deeds.into_iter().zip(json).filter(|(deed, _)| is_wanted(deed)));
            after = answer.next;
            if after.is_none() {
                break;
            }
        }
        deeds.truncate(self.limit);

        if output.is_list() {
            let entries: Vec<_> = deeds.iter().map(|(_, json)| json.get()).collect();
            return Ok(output.json(&format!("{{\"deeds\":[{}]}}", entries.join(",")))?);
        }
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

        if self.sentences || output.is_terminal() {
            // A node of release 0.1.0 sends no sentences.
            let lines = deeds.iter().map(|(deed, json)| line(deed, json.get()));
            if let Some(lines) = lines.collect::<Option<Vec<_>>>() {
                return Ok(lines.iter().try_for_each(|line| output.line(line))?);
            }
        }

        let mut table = Table::new([
            Left("TIME"),
            Left("TOKEN"),
            Left("REQUEST"),
            Cut("TARGET"),
            Right("STATUS"),
        ]);
        for (deed, _) in &deeds {
            let trial = if deed.dry_run { " (dry run)" } else { "" };
            table.row([
                moment(deed.at),
                deed.who.clone(),
                format!("{} {}{trial}", deed.method, deed.path),
                deed.about.clone().unwrap_or_default(),
                deed.status.map_or_else(|| "none".to_owned(), |status| status.to_string()),
            ]);
        }
        Ok(output.table(&table)?)
    }
}

/// Returns the name and the account id of a person who used single sign-on.
fn person(deed: &Deed) -> Option<(&str, &str)> {
    deed.who.strip_suffix(')')?.split_once(" (sso:")
}

fn is_by(deed: &Deed, by: &str) -> bool {
    deed.who == by || person(deed).is_some_and(|(name, account)| name == by || account == by)
}

/// Returns an entry's time and sentence, if the node sent one.
fn line(deed: &Deed, json: &str) -> Option<String> {
    let fields: Value = serde_json::from_str(json).ok()?;
    let sentence = fields.get("sentence")?.as_str()?;
    let account = person(deed).map_or_default(|(_, id)| format!(" [account {id}]"));
    Some(format!("{}  {}", moment(deed.at), clean(&format!("{sentence}{account}"))))
}
