//! `dela resume`: lets a node continue after it has gone back in time.

use clap::Args;

use super::federation::confirm::ConfirmArgs;
use crate::args::{Global, TokenArgs};
use crate::client::Client;
use crate::error::Error;
use crate::output::{Output, clean};

/// Let the node continue after a restore or a return to a snapshot
///
/// A node that has gone back in time runs no job, source, link check or automatic vote, because
/// staff may have changed them since. It may also withhold its files, which this command then lists.
/// `dela doctor` says what to check first. Named tokens stay
/// disabled until you run `dela token enable`. Requires a token with the govern role.
#[derive(Debug, Args)]
pub(crate) struct ResumeArgs {
    /// Only confirm that no other node runs with the agency's keys
    ///
    /// A node whose data folder was copied or moved publishes and removes nothing until then. Nor
    /// does a restored one, once a peer has seen a second node with its identity. Stop the other
    /// node for good first.
    #[arg(long, conflicts_with = "accept_loss")]
    only_node: bool,
    /// Only stop waiting for the members that `dela status` names as not having answered
    ///
    /// A node that has lost data publishes nothing until two members, or all, have said what they
    /// hold of its catalogue. If you continue without them, the changes that only they have may be
    /// lost, so that withdrawn datasets become public again.
    #[arg(long)]
    accept_loss: bool,
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    token: TokenArgs,
}

impl ResumeArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        if self.only_node {
            let answer = client.confirm_only_node()?;
            return Ok(output
                .json_or_done(&answer.json, "Confirmed that this is the agency's only node")?);
        }
        if self.accept_loss {
            return accept_loss(&client, output);
        }

        self.show_withheld_files(&client, output)?;
        let answer = client.resume()?;
        let resumed = &answer.value;
        let is_waiting = !resumed.silent_members.is_empty();
        let message = match (resumed.had_gone_back, is_waiting) {
            (true, false) => "The node continues",
            (false, false) => "Nothing was waiting",
            (_, true) => "Jobs and sources no longer wait for a person",
        };
        output.json_or_done(&answer.json, message)?;

        if is_waiting {
            let names = clean(&resumed.silent_members.join(", ")).to_string();
            output.warning(&format!("the node publishes nothing yet; no answer from: {names}"));
            output.suggest("wait for them, or see `--accept-loss` in `dela resume --help`");
        }
        if !resumed.disabled_tokens.is_empty() {
            let names = resumed.disabled_tokens.join(", ");
            output.say(&format!("these tokens are still disabled: {}", clean(&names)));
            output.suggest("run `dela token enable NAME` or `dela token revoke NAME` for each");
        }
        Ok(())
    }

    /// Lists the files that would become public, and at a terminal asks whether they may.
    fn show_withheld_files(&self, client: &Client, output: &mut Output) -> Result<(), Error> {
        let withheld = client.preview_resume()?.value.withheld;
        if withheld.is_empty() {
            return Ok(());
        }

        output.say("these files become public; remove any that were taken down after the backup:");
        for dataset in &withheld {
            let files = dataset.files.join(", ");
            output.say(&clean(&format!("  {} {}: {files}", dataset.id.short(), dataset.title)));
        }
        self.confirm.ask(&["serve these files again"], output)
    }
}

fn accept_loss(client: &Client, output: &mut Output) -> Result<(), Error> {
    let answer = client.accept_loss()?;
    let names = answer.value.silent_members.join(", ");
    if names.is_empty() {
        return Ok(output.json_or_done(&answer.json, "The node waits for no member")?);
    }

    output.json_or_done(&answer.json, &format!("The node continues without {}", clean(&names)))?;
    output.suggest("when it is ready, check your withdrawals and removals, and run `dela resume`");
    Ok(())
}
