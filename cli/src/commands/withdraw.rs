//! `dela withdraw`: withdraws one dataset.

use std::io::IsTerminal as _;

use clap::Args;
use dela_protocol::api::DescriptionChanges;

use super::federation::confirm::ConfirmArgs;
use crate::args::{Global, TokenArgs};
use crate::error::Error;
use crate::lookup::DatasetName;
use crate::output::{Output, title};

/// The remedies that work while a node cannot publish.
const CANNOT_PUBLISH_HINT: &str = "to stop serving it now, remove its files with `dela put \
    --remove`, or hide the dataset on this node with `dela hide`";

/// Withdraw a dataset from your agency's catalogue
///
/// Every node stops listing the dataset. The fact that it existed, and the time and reason of the
/// withdrawal, remain public.
#[derive(Debug, Args)]
pub(crate) struct WithdrawArgs {
    /// The dataset: its id, id prefix, IRI or page URL
    #[arg(value_name = "DATASET")]
    dataset: DatasetName,
    /// Give the reason for the withdrawal, which all nodes show
    #[arg(long, value_name = "TEXT", value_parser = parse_reason)]
    reason: String,
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    token: TokenArgs,
}

pub(super) fn parse_reason(text: &str) -> Result<String, String> {
    let text = text.trim();
    if text.is_empty() {
        return Err(
            "the reason is empty; give a short one, such as --reason 'Replaced by the new \
             register'"
                .to_owned(),
        );
    }
    Ok(text.to_owned())
}

impl WithdrawArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        let id = DatasetName::Id(self.dataset.resolve_for_deletion(&client)?)
            .resolve_full_id(&client)?;
        // A script that feeds ids to this command gets no new question.
        if std::io::stdin().is_terminal() && self.confirm.can_ask() {
            let dataset = client.dataset(&id)?.value.summary;
            let name = title(&dataset.title, output.languages(), &dataset.iri);
            let consequence =
                format!("withdraw \"{name}\" from every node, and move its files to the trash");
            self.confirm.ask(&[consequence], output)?;
        }
        let answer = client.withdraw(&id, &self.reason).map_err(|error| {
            let cannot_publish = error.status() == Some(503);
            let error = Error::from(error);
            if cannot_publish { error.hint(CANNOT_PUBLISH_HINT) } else { error }
        })?;
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }
        super::publish::show_outcome(&answer.value, &DescriptionChanges::default(), output)?;
        output.field("iri", &answer.value.iri)?;
        output.summarise_findings(&answer.value);
        super::status::warn_of_alerts(global, output);
        Ok(())
    }
}
