//! `dela resume`: lets a node continue after it has gone back in time.

use clap::Args;

use crate::args::{Global, TokenArgs};
use crate::error::Error;
use crate::output::{Output, clean};

/// Let the node continue after a restore or a return to a snapshot
///
/// A node that has gone back in time runs no job, source, link check or automatic vote, because
/// staff may have changed them since. `dela doctor` lists what to check first. Named tokens stay
/// disabled until you run `dela token enable`. Requires a token with the govern role.
#[derive(Debug, Args)]
pub(crate) struct ResumeArgs {
    /// Only confirm that no other node runs with the agency's keys
    ///
    /// A restored or copied node publishes and removes nothing once a peer has seen a second node
    /// with its identity. Stop that node for good first.
    #[arg(long)]
    only_node: bool,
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

        let answer = client.resume()?;
        let resumed = &answer.value;
        let message =
            if resumed.had_gone_back { "The node continues" } else { "Nothing was waiting" };
        output.json_or_done(&answer.json, message)?;
        if !resumed.disabled_tokens.is_empty() {
            let names = resumed.disabled_tokens.join(", ");
            output.say(&format!("these tokens are still disabled: {}", clean(&names)));
            output.suggest("run `dela token enable NAME` or `dela token revoke NAME` for each");
        }
        Ok(())
    }
}
