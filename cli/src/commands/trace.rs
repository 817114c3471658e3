//! `dela trace`.

use clap::Args;
use dela_protocol::api::Deed;

use crate::args::{Global, TokenArgs};
use crate::error::Error;
use crate::output::{Column, Output, Table, clean, moment, pages};

/// Tell who did what at the node, the last first
///
/// All that was changed, or refused, by the API or on the page, with the name of the token.
/// It takes the role govern.
#[derive(Debug, Args)]
pub(crate) struct TraceArgs {
    /// At most so many
    #[arg(long, value_name = "NUMBER", default_value_t = 50)]
    limit: usize,
    /// Only what was done with the token of this name; `operator` is the one in the data folder
    #[arg(long, value_name = "NAME")]
    by: Option<String>,
    #[command(flatten)]
    token: TokenArgs,
}

impl TraceArgs {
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
            output.say("nobody has done anything yet");
            return Ok(());
        }
        let mut table = Table::new([
            Column::Left("WHEN"),
            Column::Left("WHO"),
            Column::Left("WHAT"),
            Column::Cut("TO WHAT"),
            Column::Right("ANSWER"),
        ]);
        for (deed, _) in &deeds {
            let trial = if deed.dry_run { " (trial)" } else { "" };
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
