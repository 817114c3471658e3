//! `dela audit-log`: prints the node's audit log.

use clap::Args;
use dela_protocol::api::Deed;
use serde_json::Value;
use serde_json::value::RawValue;

use crate::args::{Global, TokenArgs};
use crate::client::Client;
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

/// An entry of the audit log, with its JSON as the node sent it.
struct AuditEntry {
    deed: Deed,
    json: Box<RawValue>,
}

impl AuditLogArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        let entries = self.fetch_entries(&client)?;

        if output.is_list() {
            let elements: Vec<_> = entries.iter().map(|entry| entry.json.get()).collect();
            return Ok(output.json(&format!("{{\"deeds\":[{}]}}", elements.join(",")))?);
        }
        if output.is_json() {
            for entry in &entries {
                output.json_line(entry.json.get())?;
            }
            return Ok(());
        }
        if entries.is_empty() {
            output.say("no audit entries found");
            return Ok(());
        }

        if self.sentences || output.is_terminal() {
            // A node of release 0.1.0 sends no sentences.
            let sentences: Option<Vec<String>> = entries.iter().map(sentence_line).collect();
            if let Some(sentences) = sentences {
                return Ok(sentences.iter().try_for_each(|sentence| output.line(sentence))?);
            }
        }
        show_table(&entries, output)
    }

    /// Fetches pages until there are `--limit` entries that match `--by`.
    fn fetch_entries(&self, client: &Client) -> Result<Vec<AuditEntry>, Error> {
        let mut entries = Vec::new();
        let mut cursor = None;
        while entries.len() < self.limit {
            let page = client.trace(cursor)?;
            let raw_entries = pages::elements(&page.json, "deeds").map_err(std::io::Error::from)?;
            for (deed, json) in page.value.deeds.into_iter().zip(raw_entries) {
                if self.by.as_ref().is_none_or(|user| is_by(&deed, user)) {
                    entries.push(AuditEntry { deed, json });
                }
            }
            cursor = page.value.next;
            if cursor.is_none() {
                break;
            }
        }
        entries.truncate(self.limit);
        Ok(entries)
    }
}

/// Returns the name and the account id of a person who used single sign-on.
fn sso_name_and_account(deed: &Deed) -> Option<(&str, &str)> {
    deed.who.strip_suffix(')')?.split_once(" (sso:")
}

fn is_by(deed: &Deed, by: &str) -> bool {
    deed.who == by
        || sso_name_and_account(deed).is_some_and(|(name, account)| name == by || account == by)
}

/// Returns an entry's time and sentence, if the node sent one.
fn sentence_line(AuditEntry { deed, json }: &AuditEntry) -> Option<String> {
    let fields: Value = serde_json::from_str(json.get()).ok()?;
    let sentence = fields.get("sentence")?.as_str()?;
    let account = sso_name_and_account(deed).map_or_default(|(_, id)| format!(" [account {id}]"));
    Some(format!("{}  {}", moment(deed.at), clean(&format!("{sentence}{account}"))))
}

fn show_table(entries: &[AuditEntry], output: &mut Output) -> Result<(), Error> {
    let mut table =
        Table::new([Left("TIME"), Left("TOKEN"), Left("REQUEST"), Cut("TARGET"), Right("STATUS")]);
    for AuditEntry { deed, .. } in entries {
        let dry_run_marker = if deed.dry_run { " (dry run)" } else { "" };
        table.row([
            moment(deed.at),
            deed.who.clone(),
            format!("{} {}{dry_run_marker}", deed.method, deed.path),
            deed.about.clone().unwrap_or_default(),
            deed.status.map_or_else(|| "none".to_owned(), |status| status.to_string()),
        ]);
    }
    Ok(output.table(&table)?)
}
