//! Turns a planned edition into the events that publish or hold it.

use std::collections::BTreeSet;

use dela_dataset::{Event, Origin, OwnEdition, State, Submission, Supplier};
use dela_protocol::id::FileId;

use crate::publish::redaction::rules::rule_events;
use crate::publish::{EditionPlan, Submitter};

impl EditionPlan {
    /// Returns the name that its file has until it is published.
    pub(crate) fn present_name(&self) -> &str {
        self.file.replaces.as_ref().unwrap_or(&self.file.name)
    }

    pub(crate) fn origin(&self) -> Origin {
        match &self.options.origin {
            // The job is added once a person has published its first file.
            Origin::Upload if self.options.is_from_job => {
                Origin::Job { job: String::new(), name: self.file.name.clone(), interruption: None }
            }
            origin => origin.clone(),
        }
    }

    /// Returns the event that gives its file the hold that has its bytes, if a person says that this
    /// held edition of a new file replaces a public one.
    fn move_hold_event(&self, state: &State) -> Option<Event> {
        let target = state.public_file(self.present_name())?;
        if self.origin() != Origin::Upload || !self.is_submitted {
            return None;
        }
        let hash = self.file.submitted().file;
        let (new_file, _) = state.holds().find(|(file, hold)| {
            let is_new_file = hold.closed_from.is_none() && !file.is_public();
            is_new_file && hold.hash == hash
        })?;
        let name = self.file.name.clone();
        Some(Event::MoveHold { from: new_file.name.clone(), to: target.name.clone(), name })
    }

    /// Returns the events that publish it. The `superseded` editions move to the trash.
    pub(super) fn events(&self, state: &State, superseded: BTreeSet<FileId>) -> Vec<Event> {
        let file = &self.file;
        let is_unchanged = self.history.is_same_as(&file.edition);
        let is_script = matches!(self.options.submitter, Submitter::Program { .. });
        let is_reviewed_change = !is_script && !is_unchanged;

        let mut events = Vec::new();
        let mut move_hold = self.move_hold_event(state);
        let has_moved_hold = move_hold.is_some();
        if let Some(from) = file.replaces.clone() {
            events.extend(move_hold.take());
            // A script goes on using the new name, so only a person's renaming is undone later.
            events.push(Event::Rename {
                from,
                to: file.name.clone(),
                is_undone: is_reviewed_change,
            });
        }
        events.extend(rule_events(&[(&file.name, &file.rules.after)]));
        // Under its present name the file has not seen the hold's own rules, so they are added last.
        events.extend(move_hold);

        let mut doubtful = self.next_doubtful();
        // A script's change keeps its baseline until somebody reviews it.
        if is_reviewed_change && let Some(doubtful) = &mut doubtful {
            doubtful.baseline = None;
        }
        let submission = Submission {
            name: file.name.clone(),
            edition: OwnEdition::new(&file.edition, Supplier::Unknown),
            submitted: file.submitted().file,
            rules: file.rules.after.redaction.rules.clone(),
            doubtful,
            superseded,
            editions_max: file.editions_max,
        };

        events.push(self.submission_event(state, submission, has_moved_hold));
        events
    }

    /// Returns the event that says how a submission becomes its file's newest edition.
    fn submission_event(
        &self,
        state: &State,
        submission: Submission,
        has_moved_hold: bool,
    ) -> Event {
        let file = &self.file;
        let hash = file.edition.file;
        let origin = self.origin();
        let is_upload = origin == Origin::Upload;

        let hold = state.file(self.present_name()).and_then(|file| file.hold.as_ref());
        let is_held =
            hold.is_some_and(|hold| hold.hash == submission.submitted && hold.name == file.name);
        let resolves_hold = is_held || has_moved_hold || self.options.accepted.is_some();
        let is_only_renamed = self.history.is_same_as(&file.edition) && file.replaces.is_some();

        if let Some(source) = file.rules.rewrites {
            Event::Rewrite { submission, source }
        } else if file.is_shared {
            Event::Rewrite { submission, source: hash }
        } else if !self.is_submitted {
            Event::Revert(submission)
        } else if is_upload && resolves_hold {
            Event::Accept(submission)
        } else if is_upload && is_only_renamed {
            Event::Rewrite { submission, source: hash }
        } else {
            Event::Submit { submission, origin }
        }
    }
}
