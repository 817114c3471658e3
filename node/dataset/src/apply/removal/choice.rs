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

impl State {
    /// Returns the editions that the removal of the file `name` covers, or those with the hash `only`.
    pub fn targets(
        &self,
        name: &str,
        only: Option<FileId>,
        disposal: Disposal,
        removals: &Removals,
    ) -> Vec<Target> {
        let is_selected = |hash: FileId| only.is_none_or(|only| only == hash);
        let public = self.file(name).into_iter().flat_map(|file| &file.editions);
        let mut targets: Vec<Target> = public
            .filter(|edition| is_selected(edition.hash))
            .map(|edition| Target::new(name, edition))
            .collect();
        if disposal == Disposal::Trash {
            return targets;
        }

        // Superseded editions still belong to the public file. The rest of the trash has left it.
        let takes_all = targets.is_empty() || disposal == Disposal::PersonalData;
        let is_taken = |entry: &&TrashEntry| takes_all || entry.reason == TrashReason::Superseded;
        let trashed = self.trash_of(name).filter(is_taken).flat_map(|entry| &entry.editions);
        targets.extend(
            trashed
                .filter(|edition| is_selected(edition.hash))
                .map(|edition| Target::new(name, edition)),
        );

        // Personal data may be noticed after an ordinary removal, or after the edition has expired.
        if targets.is_empty() && disposal == Disposal::PersonalData {
            let hash = name_hash(name);
            let removed = removals.of_dataset().filter(|removal| {
                !removal.is_personal_data && removal.name == hash && is_selected(removal.file)
            });
            targets.extend(removed.map(|removal| Target {
                name: name.to_owned(),
                hash: removal.file,
                bytes: 0,
                issued_at: removal.through,
            }));
            targets.extend(self.expired_targets().filter(|target| Some(target.hash) == only));
        }
        targets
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
