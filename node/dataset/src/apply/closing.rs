//! The last edition of a period, after its source has started again.
//!
//! It waits as the held edition of a new file, so the limit on editions cannot reach it.
//!
//! Invariants:
//! - It follows the masks and the erasures of the file that it came from.
//! - Only those, and a person's answer, end it. It moves aside for a file that takes its name.

use std::collections::BTreeSet;

use dela_protocol::id::FileId;
use dela_protocol::removal::Removal;

use super::Change;
use super::removal::Target;
use crate::{
    ClosedFrom, Effect, Event, File, FileKey, Hold, Place, Refusal, Removals, RuleList, State,
};

/// Returns a name, and then the same with the numbers from 2 on.
pub fn numbered_names(name: &str) -> impl Iterator<Item = String> + use<'_> {
    let (stem, extension) = name.split_at(name.rfind('.').unwrap_or(name.len()));
    let numbered = (2_u32..).map(move |number| format!("{stem} ({number}){extension}"));
    core::iter::once(name.to_owned()).chain(numbered)
}

/// Returns the closed periods that an event could displace without deciding on them.
pub(super) fn periods_at_risk(state: &State, event: &Event) -> Vec<(FileKey, Hold)> {
    // Only these events can take the name of a hold. Publishing a period's bytes decides on it.
    let published_hash = match event {
        Event::Submit { submission, .. } => Some(submission.submitted),
        Event::Hold { .. }
        | Event::MoveHold { .. }
        | Event::Rename { .. }
        | Event::Restore(_)
        | Event::HandOver(_) => None,
        _ => return Vec::new(),
    };
    let closed_periods = state.holds().filter(|(_, hold)| hold.closed_from.is_some());
    let undecided = closed_periods.filter(|(_, hold)| Some(hold.hash) != published_hash);
    undecided.map(|(file, hold)| (file.key, hold.clone())).collect()
}

/// Returns whether a file is gone, and has a removal of personal data that it has not followed yet.
fn is_newly_erased_as_personal_data(file: &File, removals: &Removals) -> bool {
    let is_new_personal_data = |removal: &Removal| {
        let is_new = Some(removal.removed_at) > file.known_removal;
        removal.name == file.name_hash && removal.is_personal_data && is_new
    };
    !file.is_public() && removals.of_dataset().any(is_new_personal_data)
}

impl Change<'_> {
    pub(super) fn close_period(
        &mut self,
        name: &str,
        hash: FileId,
        hold: Option<Hold>,
    ) -> Result<(), Refusal> {
        let position = self.public_position(name)?;
        let source = &mut self.state.files[position];
        let edition = source.edition(hash).ok_or_else(|| Refusal::Outdated(name.to_owned()))?;
        let closed_from = ClosedFrom { file: source.key, issued_at: edition.issued_at };
        source.examined.insert(hash);
        let Some(hold) = hold else { return Ok(()) };

        if !self.state.is_free(&hold.name) {
            return Err(Refusal::NameTaken(hold.name));
        }
        if hold.is_stored {
            self.effects.push(Effect::Store { hash, place: Place::Held });
        }
        // The period becomes the hold of a new file, under the rules of the file that it came from.
        let new_position = self.ensure_file_named(&hold.name);
        let new_file = &mut self.state.files[new_position];
        new_file.hold = Some(Hold { hash, closed_from: Some(closed_from), ..hold });
        self.state.rules.inherit(new_file.key, closed_from.file);
        Ok(())
    }

    /// Holds under a free name each of these closed periods that the state has lost. `rules` are those
    /// from before the event.
    pub(super) fn move_closed_periods_aside(
        &mut self,
        periods: Vec<(FileKey, Hold)>,
        rules: &RuleList,
    ) {
        for (former_key, mut hold) in periods {
            let is_public = self.state.files.iter().any(|file| file.newest() == Some(hold.hash));
            let is_still_held = self.state.closed_period(hold.hash).is_some();
            if is_public || is_still_held {
                continue;
            }

            let name = numbered_names(&hold.name).skip(1).find(|name| self.state.is_free(name));
            hold.name = name.expect("there are more names than files");
            let position = self.ensure_file_named(&hold.name);
            let file = &mut self.state.files[position];
            file.hold = Some(hold);
            self.state.rules.merge(file.key, rules, former_key);
        }
    }

    /// Ends the closing of an edition that is its file's newest again.
    pub(super) fn reopen_period(&mut self, position: usize, hash: FileId) {
        let file = &mut self.state.files[position];
        file.examined.remove(&hash);
        let key = file.key;
        self.drop_closed_periods(|from, hold| from.file == key && hold.hash == hash);
    }

    /// Deletes the closed periods of a file that is erased.
    pub(super) fn erase_closed_periods(&mut self, key: FileKey) {
        self.drop_closed_periods(|from, _| from.file == key);
    }

    /// Deletes the closed periods whose editions are erased, or whose files are erased as personal data.
    pub(super) fn drop_removed_closed_periods(&mut self, removals: &Removals) {
        let files = self.state.files.iter();
        let erased_files: BTreeSet<FileKey> = files
            .filter(|file| is_newly_erased_as_personal_data(file, removals))
            .map(|file| file.key)
            .collect();

        self.drop_closed_periods(|closed_from, hold| {
            let erases_edition = |removal: &Removal| {
                let covers_edition =
                    removal.file == hold.hash && removal.through >= closed_from.issued_at;
                covers_edition && removal.is_personal_data
            };
            erased_files.contains(&closed_from.file) || removals.of_dataset().any(erases_edition)
        });
    }

    /// Deletes the held closed periods that are copies of erased editions.
    pub(super) fn erase_closed_copies(&mut self, erased: &[Target]) {
        self.drop_closed_periods(|closed_from, hold| {
            let is_copy = |target: &Target| {
                target.hash == hold.hash && target.issued_at >= closed_from.issued_at
            };
            erased.iter().any(is_copy)
        });
    }

    fn drop_closed_periods(&mut self, is_unwanted: impl Fn(ClosedFrom, &Hold) -> bool) {
        for file in &mut self.state.files {
            file.hold.take_if(|hold| hold.closed_from.is_some_and(|from| is_unwanted(from, hold)));
        }
    }

    /// Forgets the examined editions that have left their files.
    pub(super) fn forget_departed_examined(&mut self) {
        for file in self.state.files.iter_mut().filter(|file| file.is_public()) {
            let File { examined, editions, .. } = file;
            examined.retain(|hash| editions.iter().any(|edition| edition.hash == *hash));
        }
    }
}

impl State {
    /// Returns whether no public file and no held edition has a name.
    pub fn is_free(&self, name: &str) -> bool {
        self.hold_named(name).is_none()
            && self.file(name).is_none_or(|file| !file.is_public() && file.hold.is_none())
    }

    /// Returns the file whose period a held edition closes.
    pub fn closed_file(&self, hold: &Hold) -> Option<&File> {
        self.file_by_key(hold.closed_from?.file)
    }

    /// Returns the closed period that has these bytes.
    pub fn closed_period(&self, hash: FileId) -> Option<&Hold> {
        let mut holds = self.holds().map(|(_, hold)| hold);
        holds.find(|hold| hold.hash == hash && hold.closed_from.is_some())
    }
}
