//! The one function that changes a dataset's state.

use std::collections::{BTreeMap, BTreeSet};

use crate::effect::cleanup_between;
use crate::{Context, Effect, Event, File, FileKey, FileRules, Refusal, State};

pub(crate) mod closing;
mod editions;
pub(crate) mod keeping;
mod names;
mod records;
pub(crate) mod removal;
pub(crate) mod restore;
mod sources;

/// How many files a dataset remembers that have no edition, hold, rules or trash. They keep their
/// relaxed checks and their job's history. A link whose name changes daily would add one each day.
const PAST_FILES_MAX: usize = 256;

/// A state while an event is applied to it.
struct Change<'a> {
    state: &'a mut State,
    context: &'a Context,
    effects: Vec<Effect>,
}

/// Applies an event, and returns the effects that the node must perform, in order.
///
/// # Errors
///
/// If the event cannot happen. The state is then unchanged.
pub fn apply(state: &mut State, event: Event, context: &Context) -> Result<Vec<Effect>, Refusal> {
    // The event is applied to a copy, so that a refusal leaves the state unchanged.
    let mut next = state.clone();
    let mut change = Change { state: &mut next, context, effects: Vec::new() };

    if state.is_damaged && adds_files(&event) {
        return Err(Refusal::Damaged);
    }
    let at_risk = closing::periods_at_risk(state, &event);
    match event {
        Event::Submit { submission, origin } => change.submit(submission, &origin)?,
        Event::Hold { name, hold, origin } => change.hold(&name, *hold, &origin)?,
        Event::Accept(submission) => change.accept(submission)?,
        Event::MoveHold { from, to, name } => change.move_hold(&from, &to, name)?,
        Event::ClosePeriod { name, hash, hold } => {
            change.close_period(&name, hash, hold.map(|hold| *hold))?;
        }
        Event::AnswerClosedPeriods(answer) => change.state.guard.closed_periods = answer,
        Event::Discard { name, hash } => change.discard(&name, hash),
        Event::Rename { from, to, is_undone } => change.rename(&from, &to, is_undone)?,
        Event::Revert(submission) => change.revert(submission)?,
        Event::Rewrite { submission, source } => change.rewrite(submission, source)?,
        Event::Approve { name } => change.approve(&name),
        Event::Keep { name, hash, is_kept } => change.keep(&name, hash, is_kept)?,
        Event::Remove { targets, whole_file, disposal } => {
            change.remove(&targets, whole_file.as_deref(), disposal);
        }
        Event::Restore(file) => change.restore(file)?,
        Event::EmptyTrash { entries } => change.empty_trash(&entries),
        Event::Recovered { entry } => change.drop_recovered(&entry),
        Event::DropFromTrash { entry, hash } => change.drop_from_trash(&entry, hash),
        Event::Withdraw { reason, is_listed } => change.withdraw(reason, is_listed),
        Event::HandOver(files) => change.hand_over(files),
        Event::Unlink { names, is_listed } => change.unlink(&names, is_listed),
        Event::Job { job, event } => change.change_job(&job, event),
        Event::Records(records) => change.follow_records(*records),
        Event::ChangeRules { name, redaction, changed_at, settled_at, since } => {
            let position = change.ensure_file_named(&name);
            let key = change.state.files[position].key;
            let originals = *redaction;
            let rules = FileRules { key, changed_at, settled_at, is_lost: false, originals };
            change.state.rules.set(rules, since);
        }
        Event::RulesRestated => change.state.rules.was_lost = false,
        Event::SetGuard { holds_uploads, may_shrink } => {
            let guard = &mut change.state.guard;
            guard.holds_uploads = holds_uploads.unwrap_or(guard.holds_uploads);
            guard.may_shrink = may_shrink.unwrap_or(guard.may_shrink);
        }
        Event::NoteFields { last_fields, filled_in } => {
            change.state.last_fields = last_fields;
            change.state.filled_in = filled_in;
        }
    }

    change.move_closed_periods_aside(at_risk, &state.rules);
    if change.effects.contains(&Effect::SignList) {
        change.date_new_editions(state);
    }
    change.release_kept_editions();
    change.forget_departed_examined();
    change.forget_unneeded();

    let mut effects = change.effects;
    effects.extend(cleanup_between(state, &next));
    *state = next;
    Ok(effects)
}

/// Returns whether an event needs rules and restrictions that a damaged state may have lost.
const fn adds_files(event: &Event) -> bool {
    matches!(
        event,
        Event::Submit { .. }
            | Event::Hold { .. }
            | Event::MoveHold { .. }
            | Event::ClosePeriod { .. }
            | Event::Accept(_)
            | Event::Revert(_)
            | Event::Keep { .. }
            | Event::Restore(_)
            | Event::HandOver(_)
    )
}

/// Returns the displaced files with nothing in the trash, and the past files beyond the limit.
fn unneeded_files(state: &State) -> Vec<FileKey> {
    let trash_owners: BTreeSet<FileKey> =
        state.trash.iter().filter_map(|entry| entry.file).collect();
    let without_trash = state.files.iter().filter(|file| !trash_owners.contains(&file.key));

    let displaced = without_trash.clone().filter(|file| file.is_displaced);
    let mut unneeded: Vec<FileKey> = displaced.map(|file| file.key).collect();
    if state.files.len() > PAST_FILES_MAX {
        let is_past = |file: &&File| {
            let has_edition = file.is_public() || file.hold.is_some();
            !has_edition && state.rules.file(file.key).is_none()
        };
        let oldest_past = without_trash.rev().filter(is_past).skip(PAST_FILES_MAX);
        unneeded.extend(oldest_past.map(|file| file.key));
    }
    unneeded
}

impl Change<'_> {
    /// Returns the position of the file with a name, and adds that file if there is none.
    fn ensure_file_named(&mut self, name: &str) -> usize {
        // The removals of earlier files with this name have no consequences for a new one.
        self.state.ensure_file(name, self.context.removals.latest())
    }

    /// Gives the editions that are new in the list a time that no removal covers.
    fn date_new_editions(&mut self, before: &State) {
        let Context { removals, now, .. } = self.context;
        let old_files: BTreeMap<_, _> = before.files.iter().map(|file| (file.key, file)).collect();
        for file in &mut self.state.files {
            // Under a new name, all of a file's editions are new in the list.
            let old_file = old_files.get(&file.key).filter(|old| old.name == file.name);
            for edition in &mut file.editions {
                let was_listed = old_file.is_some_and(|old| old.lists(edition));
                if !was_listed {
                    edition.issued_at = removals.time_to_list(&file.name, edition, *now);
                }
            }
        }
    }

    /// Drops empty trash entries, an unused description, displaced files with nothing in the trash,
    /// and past files beyond `PAST_FILES_MAX`.
    fn forget_unneeded(&mut self) {
        let state = &mut *self.state;
        state.trash.retain(|entry| !entry.editions.is_empty());
        // The description is kept only so that files can return from the trash.
        if state.trash.is_empty() && !state.files.iter().any(File::is_public) {
            state.description = None;
        }

        for key in unneeded_files(state) {
            state.detach_past(key);
            state.rules.remove(key);
            state.files.retain(|file| file.key != key);
        }
    }
}
