//! A file's new name.
//!
//! Invariant: a new name ends no redaction rule, neither for the file nor for the two names.

use dela_protocol::id::Digest;
use dela_protocol::limits::EDITIONS_PER_FILE_MAX;
use dela_protocol::removal::name_hash;

use super::Change;
use crate::{Effect, File, FileKey, Refusal, State};

impl Change<'_> {
    pub(super) fn rename(
        &mut self,
        from: &str,
        to: &str,
        is_undone_by_revert: bool,
    ) -> Result<(), Refusal> {
        if self.state.public_file(to).is_some() {
            return Err(Refusal::NameTaken(to.to_owned()));
        }
        let position = self.public_position(from)?;
        let file = &mut self.state.files[position];

        if is_undone_by_revert {
            for edition in &mut file.editions {
                edition.former_name.get_or_insert_with(|| from.to_owned());
            }
        }
        // Accepting a hold under another name would undo the renaming.
        file.hold.take_if(|hold| hold.name != to);

        let key = file.key;
        self.rename_file(key, to);
        self.effects.push(Effect::SignList);
        Ok(())
    }

    /// Gives a file a name that no public file has, by the publisher's own decision.
    pub(super) fn rename_file(&mut self, key: FileKey, name: &str) {
        let last_removal = self.context.removals.last_of(name_hash(name));
        for file in self.state.files.iter_mut().filter(|file| file.key == key) {
            file.known_removal = file.known_removal.max(last_removal);
        }
        self.rename_files(&[(key, name.to_owned())]);
    }

    /// Renames some files at once. No other public file may have one of the new names.
    pub(super) fn rename_files(&mut self, new_names: &[(FileKey, String)]) {
        let mut given_up_names = Vec::new();
        for (key, name) in new_names {
            let file = self.state.files.iter_mut().find(|file| file.key == *key);
            if let Some(former_hash) = file.and_then(|file| set_name(file, name)) {
                given_up_names.push((*key, former_hash));
            }
        }

        // A script may go on sending originals under the old name, so that keeps the rules too.
        let rules_before = self.state.rules.clone();
        for (key, former_hash) in given_up_names {
            if rules_before.file(key).is_some() {
                let position =
                    self.state.ensure_unnamed_file(former_hash, self.context.removals.latest());
                let heir = self.state.files[position].key;
                self.state.rules.merge(heir, &rules_before, key);
            }
        }

        // A file that is not public may have had one of the new names.
        for (key, name) in new_names {
            let hash = name_hash(name);
            let is_namesake = |file: &File| file.name_hash == hash && file.key != *key;
            if let Some(namesake) = self.state.files.iter().position(is_namesake) {
                absorb_file(self.state, namesake, *key);
            }
        }
    }
}

/// Sets a file's name, and remembers the one that it had. Returns the hash of that, if it gives it up.
fn set_name(file: &mut File, name: &str) -> Option<Digest> {
    let former_name = core::mem::replace(&mut file.name, name.to_owned());
    let former_hash = core::mem::replace(&mut file.name_hash, name_hash(name));
    let was_displaced = core::mem::take(&mut file.is_displaced);
    file.former_names.retain(|other| other != name);
    if was_displaced || former_hash == file.name_hash {
        return None;
    }

    file.former_names.retain(|other| *other != former_name);
    // The name of an erased file is empty.
    if !former_name.is_empty() {
        file.former_names.insert(0, former_name);
    }
    file.former_names.truncate(EDITIONS_PER_FILE_MAX);
    Some(former_hash)
}

/// Removes a file whose name the file `heir_key` has taken. That one gets its rules, and its job or link
/// unless it has one.
fn absorb_file(state: &mut State, position: usize, heir_key: FileKey) {
    state.detach_past(state.files[position].key);
    let absorbed = state.files.remove(position);
    state.rules.inherit(heir_key, absorbed.key);
    state.rules.remove(absorbed.key);

    if let Some(file) = state.files.iter_mut().find(|file| file.key == heir_key) {
        file.job = file.job.take().or(absorbed.job);
        file.link = file.link.take().or(absorbed.link);
    }
}
