//! Files and editions that return from the trash.
//!
//! Invariant: an entry returns to its own file, whatever that is named now, unless a person chooses
//! another name. It never becomes a second copy of a public file.

use core::time::Duration;

use dela_protocol::id::FileId;
use dela_protocol::limits::EDITIONS_PER_FILE_MAX;

use super::Change;
use crate::{
    Effect, File, FileKey, OwnEdition, Place, Refusal, Return, State, Supplier, TrashEntry,
    TrashReason,
};

/// The way in which editions return, and the name of their file afterwards.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum WayBack {
    /// They become a public file.
    AsFile(String),
    /// They become the newest of the public file `from`, which gets the name `to`.
    AsNewest {
        /// The file's present name.
        from: String,
        /// Its name afterwards.
        to: String,
    },
    /// The only one takes its place among the earlier editions of a public file.
    AsEarlier(String),
    /// A public file has them all already, and may need their bytes.
    AsRepair(String),
}

impl WayBack {
    /// Returns the name of the file afterwards.
    pub fn name(&self) -> &str {
        match self {
            Self::AsFile(name) | Self::AsEarlier(name) | Self::AsRepair(name) => name,
            Self::AsNewest { to, .. } => to,
        }
    }
}

impl State {
    /// Decides how editions return. `entry` is theirs, if it is in this dataset's trash.
    pub fn way_back(
        &self,
        entry: Option<&TrashEntry>,
        chosen_name: Option<&str>,
        editions: &[OwnEdition],
    ) -> Result<WayBack, Refusal> {
        let owner =
            entry.and_then(|entry| self.file_by_key(entry.file?)).filter(|file| file.is_public());
        let former_name = entry.map(|entry| entry.name.as_str());
        let owner_name = owner.map(|file| file.name.as_str());
        let name = chosen_name.or(owner_name).or(former_name).unwrap_or_default();
        let Some(file) = self.public_file(name) else {
            return Ok(WayBack::AsFile(name.to_owned()));
        };

        let newest_time =
            |editions: &[OwnEdition]| editions.first().map(|edition| edition.issued_at);
        let was_removed = entry.is_some_and(|entry| entry.reason == TrashReason::Removed);
        let are_newer_than_file = newest_time(editions) > newest_time(&file.editions);
        if was_removed && are_newer_than_file {
            // The file may have gone back to an earlier name together with an earlier edition.
            let free_name = former_name.filter(|name| self.public_file(name).is_none());
            let to = chosen_name.or(free_name).unwrap_or(name);
            return Ok(WayBack::AsNewest { from: name.to_owned(), to: to.to_owned() });
        }
        if editions.iter().all(|edition| file.edition(edition.hash).is_some()) {
            return Ok(WayBack::AsRepair(name.to_owned()));
        }

        let returns_to_owner = owner.is_some_and(|owner| owner.key == file.key);
        let fits_in_history = editions.len() == 1 && file.editions.len() < EDITIONS_PER_FILE_MAX;
        if was_removed && returns_to_owner && fits_in_history {
            return Ok(WayBack::AsEarlier(name.to_owned()));
        }
        Err(Refusal::NameTaken(name.to_owned()))
    }
}

impl Change<'_> {
    pub(super) fn restore(&mut self, returning: Return) -> Result<(), Refusal> {
        let Return { entry: entry_id, name: chosen_name, mut editions, rules } = returning;
        // A person wants these back, so they are no longer mere copies of a link's file.
        for edition in editions.iter_mut().filter(|edition| edition.supplier == Supplier::Link) {
            edition.supplier = Supplier::Upload;
        }

        let entry = entry_id.as_ref().and_then(|id| self.state.trash_entry(id)).cloned();
        if let Some(id) = entry_id
            && entry.is_none()
        {
            return Err(Refusal::Outdated(chosen_name.unwrap_or(id)));
        }
        let way = self.state.way_back(entry.as_ref(), chosen_name.as_deref(), &editions)?;
        let owner = entry.as_ref().and_then(|entry| entry.file);

        for edition in &editions {
            self.effects.push(Effect::Store { hash: edition.hash, place: Place::Shared });
        }
        self.effects.push(Effect::SignList);
        if let Some(entry) = &entry {
            self.state.trash.retain(|other| other.id != entry.id);
        }

        let Some(position) = self.prepare_destination(&way, owner)? else { return Ok(()) };
        let destination = self.state.files[position].key;
        if chosen_name.is_none() {
            self.reassign_sibling_entries(owner, destination);
        }

        // Under another name, the editions still follow the rules of the file that they came from.
        let follows_rules_of = |key: FileKey| self.state.rules.allow(key, &rules);
        if !(owner.is_none_or(follows_rules_of) && follows_rules_of(destination)) {
            return Err(Refusal::NotRedacted(way.name().to_owned()));
        }
        if let Some(owner) = owner.filter(|owner| *owner != destination) {
            self.state.rules.inherit(destination, owner);
        }

        self.insert_returning(position, &way, editions);
        Ok(())
    }

    /// Returns the position of the file that gets the editions, or `None` if it has them already.
    fn prepare_destination(
        &mut self,
        way: &WayBack,
        owner: Option<FileKey>,
    ) -> Result<Option<usize>, Refusal> {
        let position = match way {
            WayBack::AsRepair(_) => return Ok(None),
            WayBack::AsFile(name) => self.reopen_file(owner, name)?,
            WayBack::AsEarlier(name) => self.public_position(name)?,
            WayBack::AsNewest { from, to } => {
                if from != to {
                    let is_undone_by_revert = true;
                    self.rename(from, to, is_undone_by_revert)?;
                }
                self.public_position(to)?
            }
        };
        Ok(Some(position))
    }

    fn insert_returning(&mut self, position: usize, way: &WayBack, editions: Vec<OwnEdition>) {
        let file = &mut self.state.files[position];
        match way {
            WayBack::AsEarlier(_) => insert_earlier(file, editions),
            WayBack::AsNewest { .. } => {
                file.hold = None;
                file.editions.splice(..0, editions);
                self.expire(position, EDITIONS_PER_FILE_MAX);
            }
            WayBack::AsFile(_) | WayBack::AsRepair(_) => file.editions = editions,
        }
    }

    /// An entry can join the file that has taken its name. Its file's other entries then belong to that
    /// one too, or they would return as a second copy.
    fn reassign_sibling_entries(&mut self, owner: Option<FileKey>, joined: FileKey) {
        let is_sibling = |entry: &&mut TrashEntry| {
            owner.is_some() && entry.file == owner && entry.reason != TrashReason::Superseded
        };
        for entry in self.state.trash.iter_mut().filter(is_sibling) {
            entry.file = Some(joined);
        }
    }

    /// Returns the position of the file that an entry becomes. That is its own, if it is not public.
    fn reopen_file(&mut self, owner: Option<FileKey>, name: &str) -> Result<usize, Refusal> {
        let owner = owner.and_then(|key| self.state.file_by_key(key));
        let Some(unpublished_owner) = owner.filter(|file| !file.is_public()) else {
            return self.position_for_new_edition(name);
        };

        self.rename_file(unpublished_owner.key, name);
        let position = self.ensure_file_named(name);
        // Accepting a hold under another name would undo the renaming.
        self.state.files[position].hold.take_if(|hold| hold.name != name);
        self.append_to_list(position)
    }

    pub(super) fn drop_recovered(&mut self, id: &str) {
        if self.state.trash_entry(id).is_some_and(|entry| self.state.is_recovered(entry)) {
            self.state.trash.retain(|entry| entry.id != id);
        }
    }

    pub(super) fn drop_from_trash(&mut self, id: &str, hash: FileId) {
        for entry in self.state.trash.iter_mut().filter(|entry| entry.id == id) {
            entry.editions.retain(|edition| edition.hash != hash);
        }
    }
}

/// Puts editions among a file's earlier ones, by their time.
fn insert_earlier(file: &mut File, editions: Vec<OwnEdition>) {
    for mut edition in editions {
        // Its removal covers the time at which it was issued.
        edition.issued_at = edition.issued_at.after(Duration::from_millis(1));
        let later = file.editions.iter().take_while(|other| other.issued_at >= edition.issued_at);
        file.editions.insert(later.count().max(1), edition);
    }
}
