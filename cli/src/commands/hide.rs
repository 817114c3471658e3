//! `dela hide`: local moderation, which hides a dataset on this node only.

use clap::Args;
use dela_protocol::api::{HiddenEntry, HiddenList};

use crate::args::{Global, TokenArgs};
use crate::client::Client;
use crate::error::Error;
use crate::lookup::DatasetName;
use crate::output::{Cut, Left, Output, Table, clean, moment};

/// Hide a dataset on this node, or list the hidden datasets
///
/// A hidden dataset is left out of this node's search results, web UI and exports, and a request
/// for it returns the reason. The node still replicates it to peers, and other nodes are not
/// affected. A specification, a campaign or a notice can be hidden in the same way, by its id.
#[derive(Debug, Args)]
pub(crate) struct HideArgs {
    /// The dataset: its id, id prefix, IRI, exact title or page URL; omit it to list the
    /// hidden datasets
    #[arg(value_name = "DATASET", requires = "action")]
    dataset: Option<DatasetName>,
    /// Hide the dataset with this reason, which anyone who requests it can read
    #[arg(long, value_name = "TEXT", group = "action", requires = "dataset")]
    reason: Option<String>,
    /// Unhide the dataset
    #[arg(long, group = "action", requires = "dataset")]
    undo: bool,
    #[command(flatten)]
    token: TokenArgs,
}

impl HideArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let Some(dataset) = &self.dataset else {
            return output.json_or(&global.client().hidden()?, list);
        };

        let client = global.writing_client(&self.token, output);
        let id_or_iri = match dataset {
            // A search does not find a hidden dataset.
            DatasetName::Title(title) if self.undo => find_hidden_by_title(&client, title)?,
            other => other.id_or_iri(&client)?,
        };
        let answer = match &self.reason {
            Some(reason) => client.hide(&id_or_iri, reason)?,
            None => client.show_again(&id_or_iri)?,
        };

        let title = title_or_iri(&answer.value);
        let message = if self.undo {
            format!("this node shows \"{title}\" again")
        } else {
            format!("this node no longer shows \"{title}\"")
        };
        Ok(output.json_or_done(&answer.json, &message)?)
    }
}

fn list(list: &HiddenList, output: &mut Output) -> Result<(), Error> {
    if list.hidden.is_empty() {
        output.say("no datasets are hidden on this node");
        return Ok(());
    }
    let mut table = Table::new([Left("ID"), Cut("TITLE"), Left("HIDDEN"), Cut("REASON")]);
    for entry in &list.hidden {
        table.row([entry.id.short(), title_or_iri(entry), moment(entry.at), entry.reason.clone()]);
    }
    Ok(output.table(&table)?)
}

fn title_or_iri(entry: &HiddenEntry) -> String {
    clean(if entry.title.is_empty() { &entry.iri } else { &entry.title }).into_owned()
}

/// Returns the id of the one hidden dataset with a title.
fn find_hidden_by_title(client: &Client, title: &str) -> Result<String, Error> {
    let mut hidden = client.hidden()?.value.hidden;
    hidden.retain(|entry| entry.title == title);
    let [only] = hidden.as_slice() else {
        let message = format!("{} hidden datasets have that title", hidden.len());
        return Err(Error::refused(message).hint("`dela hide` lists their ids"));
    };
    Ok(only.id.to_string())
}
