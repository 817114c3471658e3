//! A file's new name.
//!
//! Invariant: a new name ends no redaction rule, neither for the file nor for the two names.

use dela_protocol::limits::EDITIONS_PER_FILE_MAX;
use dela_protocol::removal::name_hash;

use super::Change;
use crate::{Effect, FileKey, Refusal, State};

impl Change<'_> {
    pub(super) fn rename(&mut self, from: &str, to: &str, is_undone: bool) -> Result<(), Refusal> {
        if self.state.public_file(to).is_some() {
            return Err(Refusal::NameTaken(to.to_owned()));
        }
        let position = self.public_position(from)?;
        let file = &mut self.state.files[position];

        if is_undone {
            for edition in &mut file.editions {
                edition.former_name.get_or_insert_with(|| from.to_owned());
            }
        }
        // Accepting it would bring back the old name.
        file.hold.take_if(|hold| hold.name != to);

        let key = file.key;
        self.give_name(key, to);
        self.effects.push(Effect::SignList);
        Ok(())
    }

    /// Gives a file a name that no public file has, by the publisher's own decision.
    pub(super) fn give_name(&mut self, key: FileKey, name: &str) {
        let last_removal = self.context.removals.last_of(name_hash(name));
        for file in self.state.files.iter_mut().filter(|file| file.key == key) {
            file.known_removal = file.known_removal.max(last_removal);
        }
        self.give_names(&[(key, name.to_owned())]);
    }

    /// Renames some files at once. No other public file may have one of the new names.
    pub(super) fn give_names(&mut self, names: &[(FileKey, String)]) {
        let mut given_up = Vec::new();
        for (key, name) in names {
            let Some(file) = self.state.files.iter_mut().find(|file| file.key == *key) else {
                continue;
            };
            let former = core::mem::replace(&mut file.name, name.clone());
            let former_hash = core::mem::replace(&mut file.name_hash, name_hash(name));
            file.former_names.retain(|other| other != name);
            if core::mem::take(&mut file.is_displaced) || former_hash == file.name_hash {
                continue;
            }

            file.former_names.retain(|other| *other != former);
            if !former.is_empty() {
                file.former_names.insert(0, former);
            }
            file.former_names.truncate(EDITIONS_PER_FILE_MAX);
            given_up.push((*key, former_hash));
        }

        // A script may go on sending originals under the old name.
        let rules = self.state.rules.clone();
        for (key, former) in given_up {
            if rules.file(key).is_some() {
                let position =
                    self.state.ensure_unnamed_file(former, self.context.removals.latest());
                let heir = self.state.files[position].key;
                self.state.rules.merge(heir, &rules, key);
            }
        }

        for (key, name) in names {
            let hash = name_hash(name);
            let other =
                self.state.files.iter().position(|file| file.name_hash == hash && file.key != *key);
            if let Some(other) = other {
                absorb(self.state, other, *key);
            }
        }
    }
}

/// Removes a file whose name the file `key` has taken. That one gets its rules, and its job or link
/// unless it has one.
fn absorb(state: &mut State, position: usize, key: FileKey) {
    state.detach_past(state.files[position].key);
    let gone = state.files.remove(position);
    let rules = state.rules.clone();
    state.rules.merge(key, &rules, gone.key);
    state.rules.remove(gone.key);

    if let Some(file) = state.files.iter_mut().find(|file| file.key == key) {
        file.job = file.job.take().or(gone.job);
        file.link = file.link.take().or(gone.link);
    }
}
