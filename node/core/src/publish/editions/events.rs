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
    fn moved_hold(&self, state: &State) -> Option<Event> {
        let target = state.public_file(self.present_name())?;
        if self.origin() != Origin::Upload || !self.is_submitted {
            return None;
        }
        let hash = self.file.submitted().file;
        let (file, _) = state.holds().find(|(file, hold)| {
            hold.hash == hash && hold.closed_from.is_none() && !file.is_public()
        })?;
        let name = self.file.name.clone();
        Some(Event::MoveHold { from: file.name.clone(), to: target.name.clone(), name })
    }

    /// Returns the events that publish it. The `superseded` editions move to the trash.
    pub(super) fn events(&self, state: &State, superseded: BTreeSet<FileId>) -> Vec<Event> {
        let file = &self.file;
        let hash = file.edition.file;
        let is_same = self.history.is_same_as(&file.edition);
        let is_script = matches!(self.options.submitter, Submitter::Program { .. });
        let is_seen = !is_script && !is_same;

        let mut events = Vec::new();
        let mut moved = self.moved_hold(state);
        let is_moved = moved.is_some();
        if let Some(from) = file.replaces.clone() {
            events.extend(moved.take());
            // A script goes on using the new name, so only a person's renaming is undone later.
            events.push(Event::Rename { from, to: file.name.clone(), is_undone: is_seen });
        }
        events.extend(rule_events(&[(&file.name, &file.rules.after)]));
        // Under its present name the file has not seen the hold's own rules, so they are added last.
        events.extend(moved);

        let mut doubtful = self.next_doubtful();
        // A script's change keeps its baseline until somebody reviews it.
        if is_seen && let Some(doubtful) = &mut doubtful {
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

        let origin = self.origin();
        let hold = state.file(self.present_name()).and_then(|file| file.hold.as_ref());
        let is_held =
            hold.is_some_and(|hold| hold.hash == submission.submitted && hold.name == file.name);
        let is_accepted =
            origin == Origin::Upload && (is_held || is_moved || self.options.accepted.is_some());
        let is_only_renamed = is_same && file.replaces.is_some() && origin == Origin::Upload;

        events.push(if let Some(source) = file.rules.rewrites {
            Event::Rewrite { submission, source }
        } else if file.is_shared {
            Event::Rewrite { submission, source: hash }
        } else if !self.is_submitted {
            Event::Revert(submission)
        } else if is_accepted {
            Event::Accept(submission)
        } else if is_only_renamed {
            Event::Rewrite { submission, source: hash }
        } else {
            Event::Submit { submission, origin }
        });
        events
    }
}
