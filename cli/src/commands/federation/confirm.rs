//! Confirmation prompts for commands that change membership or cannot be undone.
//!
//! Invariant: if there is a terminal, the consequences are shown there and confirmed before
//! anything is changed, even if the standard streams are redirected. Without a terminal, or with
//! `--yes`, there is no prompt.

use clap::Args;
use dela_protocol::api::{MotionProgress, NewMotion, NewVote, Voted, is_typed};

use super::show;
use crate::client::{Answer, Client};
use crate::error::Error;
use crate::output::{Output, Terminal, clean, number};

#[derive(Debug, Args)]
pub(in crate::commands) struct ConfirmArgs {
    /// Skip the confirmation prompt; without a terminal, the command proceeds without one
    #[arg(long)]
    yes: bool,
}

impl ConfirmArgs {
    /// Previews a motion and prompts for confirmation before it is proposed.
    pub(super) fn before_motion(
        &self,
        client: &Client,
        motion: &NewMotion,
        output: &mut Output,
    ) -> Result<(), Error> {
        if self.terminal().is_none() {
            return Ok(());
        }
        self.before(&client.foresee_motion(motion)?, output)
    }

    /// Previews a vote in favour and prompts for confirmation. A vote against needs none.
    pub(super) fn before_vote(
        &self,
        client: &Client,
        vote: &NewVote,
        output: &mut Output,
    ) -> Result<(), Error> {
        if !vote.is_for || self.terminal().is_none() {
            return Ok(());
        }
        self.before(&client.foresee_vote(vote)?, output)
    }

    /// Shows the consequences that a dry run of a vote or motion returned, and asks for
    /// confirmation.
    fn before(&self, answer: &Answer<Voted>, output: &mut Output) -> Result<(), Error> {
        let foreseen = &answer.value;
        // A vote without a motion is a founder's signature of the first charter.
        let Some(motion) = &foreseen.motion else {
            let consequence = "sign the first charter; the signature cannot be withdrawn";
            return self.ask(&[consequence], None, output);
        };

        let foresight = foreseen.foresight.as_ref();
        let datasets = foresight.and_then(|known| known.datasets).map(|datasets| {
            format!("datasets of {} at this node: {}", clean(&motion.name), number(datasets))
        });
        let decided = if let Some(progress) = output.unknown(motion, "progress") {
            format!("the motion would be {progress}")
        } else if motion.progress == MotionProgress::Passed {
            "the motion passes immediately: no other votes are needed".to_owned()
        } else {
            format!("the motion needs more votes; not yet voted: {}", show::awaited(motion))
        };

        let mut consequences = vec![show::proposal(motion, output)];
        consequences.extend(datasets);
        for ended in &motion.ends {
            consequences
                .push(format!("it would cancel this decision: {}", show::ended(ended, output)));
        }
        consequences.extend(super::warnings(answer));
        consequences.push(decided);
        self.ask(&consequences, foresight.and_then(|known| known.loses.as_deref()), output)
    }

    /// Shows the consequences and prompts for a yes. For an irreversible action, pass
    /// `name_to_type`: the user must then type that agency name instead.
    pub(in crate::commands) fn ask(
        &self,
        consequences: &[impl AsRef<str>],
        name_to_type: Option<&str>,
        output: &mut Output,
    ) -> Result<(), Error> {
        let Some(terminal) = self.terminal() else { return Ok(()) };
        output.finish()?;
        let is_sure = match name_to_type {
            None => is_yes(&terminal.ask(consequences, "continue? [y/N]")?),
            Some(name) => {
                let name = clean(name);
                let question = format!("this cannot be undone; type {name} to continue:");
                is_typed(&name, &terminal.ask(consequences, &question)?)
            }
        };
        if is_sure { Ok(()) } else { Err(Error::refused("cancelled; nothing was changed")) }
    }

    /// Prompts for a yes at a terminal. If there is no prompt, prints the consequences as warnings.
    pub(in crate::commands) fn ask_or_warn(
        &self,
        consequences: &[impl AsRef<str>],
        output: &mut Output,
    ) -> Result<(), Error> {
        if self.terminal().is_some() {
            return self.ask(consequences, None, output);
        }
        for line in consequences {
            output.warning(line.as_ref());
        }
        Ok(())
    }

    /// Offers an optional step. Returns whether the user accepted it at a terminal.
    pub(in crate::commands) fn offer(
        &self,
        consequences: &[impl AsRef<str>],
        question: &str,
        output: &mut Output,
    ) -> Result<bool, Error> {
        let Some(terminal) = self.terminal() else { return Ok(false) };
        output.finish()?;
        Ok(is_yes(&terminal.ask(consequences, &format!("{question} [y/N]"))?))
    }

    /// Returns whether a prompt would be shown.
    pub(in crate::commands) fn can_ask(&self) -> bool {
        self.terminal().is_some()
    }

    /// Returns whether a person can confirm: at a terminal, or in advance with `--yes`.
    pub(in crate::commands) fn can_confirm(&self) -> bool {
        self.yes || self.terminal().is_some()
    }

    /// Returns the terminal to prompt on, or `None` with `--yes` or without a terminal.
    fn terminal(&self) -> Option<Terminal> {
        if self.yes { None } else { Terminal::open() }
    }
}

fn is_yes(answer: &str) -> bool {
    ["y", "yes", "j", "ja"].contains(&answer.to_lowercase().trim())
}
