//! Finds the editions that a request for a removal means.

use std::collections::BTreeSet;

use dela_protocol::id::FileId;
use dela_protocol::removal::name_hash;
use dela_protocol::time::Timestamp;

use crate::{Disposal, FileKey, OwnEdition, Removals, State, TrashEntry, TrashReason};

/// An edition to remove.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Target {
    /// The present name of its file.
    pub name: String,
    /// The hash of its bytes.
    pub hash: FileId,
    /// Its size, or zero if that is no longer known.
    pub bytes: u64,
    /// When it was published.
    pub issued_at: Timestamp,
}

impl Target {
    fn new(name: &str, edition: &OwnEdition) -> Self {
        let OwnEdition { hash, bytes, issued_at, .. } = *edition;
        Self { name: name.to_owned(), hash, bytes, issued_at }
    }
}

/// Returns the editions of the file `name` that were removed, but not as personal data.
fn already_removed(name: &str, removals: &Removals) -> impl Iterator<Item = Target> {
    let hash = name_hash(name);
    let ordinary = removals
        .of_dataset()
        .filter(move |removal| !removal.is_personal_data && removal.name == hash);
    ordinary.map(|removal| Target {
        name: name.to_owned(),
        hash: removal.file,
        bytes: 0,
        issued_at: removal.through,
    })
}

impl State {
    /// Returns the editions that the removal of the file `name` covers, or those with the hash `only_hash`.
    pub fn targets(
        &self,
        name: &str,
        only_hash: Option<FileId>,
        disposal: Disposal,
        removals: &Removals,
    ) -> Vec<Target> {
        let is_selected = |hash: FileId| only_hash.is_none_or(|only_hash| only_hash == hash);
        let select =
            |edition: &OwnEdition| is_selected(edition.hash).then(|| Target::new(name, edition));

        let public_editions = self.file(name).into_iter().flat_map(|file| &file.editions);
        let mut targets: Vec<Target> = public_editions.filter_map(select).collect();
        if disposal == Disposal::Trash {
            return targets;
        }

        // Superseded editions still belong to the public file. The rest of the trash has left it.
        let takes_whole_trash = targets.is_empty() || disposal == Disposal::PersonalData;
        for entry in self.trash_of(name) {
            if takes_whole_trash || entry.reason == TrashReason::Superseded {
                targets.extend(entry.editions.iter().filter_map(select));
            }
        }

        // Personal data may be noticed after an ordinary removal, or after the edition has expired.
        if targets.is_empty() && disposal == Disposal::PersonalData {
            targets
                .extend(already_removed(name, removals).filter(|target| is_selected(target.hash)));
            targets.extend(self.expired_targets().filter(|target| Some(target.hash) == only_hash));
        }
        targets
    }

    /// Returns the editions in an entry of the trash. If they are all that is left of their file, it also
    /// returns the name of that file.
    pub fn targets_in_trash(&self, entry: &TrashEntry) -> (Vec<Target>, Option<String>) {
        let name = self.present_name(entry.file, &entry.name);
        let targets = entry.editions.iter().map(|edition| Target::new(name, edition)).collect();

        let has_other_entry = self.trash_of(name).any(|other| other.id != entry.id);
        let is_whole_file = self.public_file(name).is_none() && !has_other_entry;
        (targets, is_whole_file.then(|| name.to_owned()))
    }

    /// Returns the hashes of the expired editions of the file `name`.
    pub fn expired_of(&self, name: &str) -> BTreeSet<FileId> {
        let key = self.file(name).map(|file| file.key);
        let own = self.expired.iter().filter(|edition| key.is_some() && edition.file == key);
        own.map(|edition| edition.hash).collect()
    }

    /// Returns every edition with one of these hashes: public, in the trash or expired.
    pub fn copies_of(&self, hashes: &BTreeSet<FileId>) -> Vec<Target> {
        let public = self
            .files
            .iter()
            .flat_map(|file| file.editions.iter().map(|edition| Target::new(&file.name, edition)));
        let trashed = self.trash.iter().flat_map(|entry| {
            let name = self.present_name(entry.file, &entry.name);
            entry.editions.iter().map(move |edition| Target::new(name, edition))
        });
        let targets = public.chain(trashed).chain(self.expired_targets());
        targets.filter(|target| hashes.contains(&target.hash)).collect()
    }

    fn expired_targets(&self) -> impl Iterator<Item = Target> {
        self.expired.iter().map(|edition| Target {
            name: edition.name.clone(),
            hash: edition.hash,
            bytes: 0,
            issued_at: edition.issued_at,
        })
    }

    /// Returns the name that a file has now, or else the one that it had.
    pub fn present_name<'a>(&'a self, key: Option<FileKey>, former: &'a str) -> &'a str {
        let file = key.and_then(|key| self.file_by_key(key));
        file.map(|file| file.name.as_str()).filter(|name| !name.is_empty()).unwrap_or(former)
    }
}
