//! Confirmation prompts for commands that change membership or cannot be undone.
//!
//! Invariant: if there is a terminal, the consequences are shown there and confirmed before
//! anything is changed, even if the standard streams are redirected. Without a terminal, or with
//! `--yes`, there is no prompt.

use clap::Args;
use dela_protocol::api::{MotionProgress, MotionView, NewMotion, NewVote, Voted, is_typed};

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
        self.confirm_preview(&client.foresee_motion(motion)?, output)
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
        self.confirm_preview(&client.foresee_vote(vote)?, output)
    }

    /// Shows the consequences that a dry run of a vote or motion returned, and asks for
    /// confirmation.
    fn confirm_preview(&self, preview: &Answer<Voted>, output: &mut Output) -> Result<(), Error> {
        // A vote without a motion is a founder's signature of the first charter.
        let Some(motion) = &preview.value.motion else {
            return self
                .ask(&["sign the first charter; the signature cannot be withdrawn"], output);
        };
        let effects = preview.value.foresight.as_ref();

        let mut consequences = vec![show::describe_proposal(motion, output)];
        if !motion.reason.is_empty() {
            consequences
                .push(format!("public statement, for anyone to read: {}", clean(&motion.reason)));
        }
        if let Some(datasets) = effects.and_then(|effects| effects.datasets) {
            let agency = clean(&motion.name);
            consequences.push(format!("datasets of {agency} at this node: {}", number(datasets)));
        }
        for decision in &motion.ends {
            let decision = show::describe_ended_decision(decision, output);
            consequences.push(format!("it would cancel this decision: {decision}"));
        }
        consequences.extend(super::motion_warnings(preview));
        consequences.push(describe_expected_outcome(motion, output));

        match effects.and_then(|effects| effects.loses.as_deref()) {
            Some(losing_agency) => self.ask_to_type_name(&consequences, losing_agency, output),
            None => self.ask(&consequences, output),
        }
    }

    /// Shows the consequences and prompts for a yes.
    pub(in crate::commands) fn ask(
        &self,
        consequences: &[impl AsRef<str>],
        output: &mut Output,
    ) -> Result<(), Error> {
        let Some(terminal) = self.terminal() else { return Ok(()) };
        output.finish()?;
        let reply = terminal.ask(consequences, "continue? [y/N]")?;
        cancel_unless(is_yes(&reply))
    }

    /// Like [`Self::ask`], for an irreversible action: the user must type an agency's name.
    pub(in crate::commands) fn ask_to_type_name(
        &self,
        consequences: &[impl AsRef<str>],
        agency_name: &str,
        output: &mut Output,
    ) -> Result<(), Error> {
        let Some(terminal) = self.terminal() else { return Ok(()) };
        output.finish()?;
        let name = clean(agency_name);
        let reply = terminal
            .ask(consequences, &format!("this cannot be undone; type {name} to continue:"))?;
        cancel_unless(is_typed(&name, &reply))
    }

    /// Prompts for a yes at a terminal. If there is no prompt, prints the consequences as warnings.
    pub(in crate::commands) fn ask_or_warn(
        &self,
        consequences: &[impl AsRef<str>],
        output: &mut Output,
    ) -> Result<(), Error> {
        if self.terminal().is_some() {
            return self.ask(consequences, output);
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

fn describe_expected_outcome(motion: &MotionView, output: &Output) -> String {
    if let Some(progress) = output.unknown_variant(motion, "progress") {
        format!("the motion would be {progress}")
    } else if motion.progress == MotionProgress::Passed {
        "the motion passes immediately: no other votes are needed".to_owned()
    } else {
        format!("the motion needs more votes; not yet voted: {}", show::awaited_seats(motion))
    }
}

fn cancel_unless(is_confirmed: bool) -> Result<(), Error> {
    if is_confirmed { Ok(()) } else { Err(Error::refused("cancelled; nothing was changed")) }
}

fn is_yes(answer: &str) -> bool {
    ["y", "yes", "j", "ja"].contains(&answer.to_lowercase().trim())
}
