//! Removals: choosing editions, signing their removal, and the consequences for the file.
//!
//! Invariants:
//! - A removal has the same consequences whether it was just made or returns from a peer.
//! - A retraction covers no edition of another file under that file's present name, public or in the
//!   trash.

use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::id::FileId;
use dela_protocol::limits::{DATASET_FILES_MAX, REMOVALS_PER_AGENCY_MAX};
use dela_protocol::removal::retraction::Retraction;
use dela_protocol::removal::{Removal, name_hash};
use dela_protocol::time::Timestamp;

use super::Change;
use crate::{
    Context, Disposal, Effect, Fate, File, FileKey, OwnEdition, Removals, State, Supplier,
    TrashEntry, TrashReason,
};

mod choice;

pub use choice::Target;

/// The most editions whose removals are signed when a withdrawn dataset's trash is emptied, so that they
/// do not evict each other. The newest edition of every file comes first. Its removal erases the file's
/// records, and the retraction of the dataset has already taken down the others.
const REMOVALS_AT_ONCE_MAX: usize = REMOVALS_PER_AGENCY_MAX / 4 * 3;
const _: () = assert!(DATASET_FILES_MAX <= REMOVALS_AT_ONCE_MAX);

impl Change<'_> {
    pub(super) fn remove(
        &mut self,
        targets: &[Target],
        whole_file: Option<&str>,
        disposal: Disposal,
    ) {
        let Context { dataset, now, removals: known, .. } = self.context;
        let removed_at = known.next_time(*now);
        let is_personal_data = disposal == Disposal::PersonalData;

        let retractions = match whole_file {
            Some(name) => self.retractions_of(name, targets, is_personal_data),
            None => Vec::new(),
        };
        let mut removals = Vec::new();
        for target in targets {
            removals.extend(self.removals_of(target, &retractions, removed_at));
        }
        for removal in &mut removals {
            removal.is_personal_data = is_personal_data;
        }
        if disposal == Disposal::Trash {
            removals.push(known.trash_mark(removed_at));
        } else {
            removals.extend(self.erase_from_trash(targets, removed_at));
        }

        let mut former_owners = BTreeSet::new();
        for position in 0..self.state.files.len() {
            let file = &mut self.state.files[position];
            let is_target = |edition: &mut OwnEdition| {
                targets.iter().any(|target| target.hash == edition.hash && target.name == file.name)
            };
            let editions = file.editions.extract_if(.., is_target).collect();
            if targets.iter().all(|target| name_hash(&target.name) != file.name_hash) {
                former_owners.insert(file.key);
            }
            if disposal == Disposal::Trash {
                let owner = (Some(file.key), file.name.clone());
                self.state.add_to_trash(
                    *dataset,
                    owner,
                    editions,
                    TrashReason::Removed,
                    removed_at,
                );
            }
        }

        // A removal under a former name does not concern the file that has the name now.
        for file in self.state.files.iter_mut().filter(|file| former_owners.contains(&file.key)) {
            if removals.iter().any(|removal| removal.name == file.name_hash) {
                file.known_removal = Some(removed_at);
            }
        }

        self.sign_removals(removals, retractions);
        if let Some(name) = whole_file {
            if disposal != Disposal::Trash
                && let Some(file) = self.state.file(name)
            {
                self.erase_closed(file.key);
            }
            self.end_file(name);
        }
    }

    pub(super) fn empty_trash(&mut self, ids: &BTreeSet<String>) {
        let entries: Vec<TrashEntry> =
            self.state.trash.extract_if(.., |entry| ids.contains(&entry.id)).collect();
        let Context { now, removals: known, is_complete, .. } = self.context;
        let removed_at = known.next_time(*now);

        // No removal has made other nodes erase these rows yet. Editions that are public again must
        // stay, and an incomplete catalogue does not show which those are.
        let public = self.state.public_hashes();
        let mut ranked = Vec::new();
        for entry in entries.iter().filter(|entry| entry.reason.is_with_dataset() && *is_complete) {
            let editions = entry.editions.iter().filter(|edition| !public.contains(&edition.hash));
            let removal = |edition: &OwnEdition| {
                known.removal(&entry.name, edition.hash, edition.issued_at, removed_at)
            };
            ranked.extend(editions.map(removal).enumerate());
        }
        ranked.sort_by_key(|(age, _)| *age);
        ranked.truncate(REMOVALS_AT_ONCE_MAX);
        let mut removals: Vec<Removal> = ranked.into_iter().map(|(_, removal)| removal).collect();

        let removed = entries.iter().filter(|entry| entry.reason == TrashReason::Removed);
        for trashed_at in removed.map(|entry| entry.trashed_at).collect::<BTreeSet<_>>() {
            removals.extend(self.revoke_mark(trashed_at, removed_at));
        }
        if !removals.is_empty() {
            self.sign_removals(removals, Vec::new());
        }
    }

    fn sign_removals(&mut self, removals: Vec<Removal>, retractions: Vec<Retraction>) {
        let mut all = self.context.removals.clone();
        all.extend(&removals, &retractions);
        self.effects.push(Effect::SignRemovals { removals, retractions, at: self.context.now });
        self.follow_removals(&all);
    }

    /// Deletes the targets from the trash. Returns the revocations of the marks of entries that are gone.
    fn erase_from_trash(&mut self, targets: &[Target], removed_at: Timestamp) -> Vec<Removal> {
        let mut emptied = Vec::new();
        for target in targets {
            let ids: Vec<String> =
                self.state.trash_of(&target.name).map(|entry| entry.id.clone()).collect();
            for entry in self.state.trash.iter_mut().filter(|entry| ids.contains(&entry.id)) {
                let had_editions = !entry.editions.is_empty();
                let identity = (target.hash, target.issued_at);
                entry.editions.retain(|edition| (edition.hash, edition.issued_at) != identity);

                let is_emptied = had_editions && entry.editions.is_empty();
                if is_emptied && entry.reason == TrashReason::Removed {
                    emptied.push(entry.trashed_at);
                }
            }
        }

        emptied
            .into_iter()
            .filter_map(|trashed_at| self.revoke_mark(trashed_at, removed_at))
            .collect()
    }

    /// Returns the revocation of the mark from `trashed_at`, unless the trash still needs it. After a
    /// restore, the editions of one removal can be in several entries.
    fn revoke_mark(&self, trashed_at: Timestamp, now: Timestamp) -> Option<Removal> {
        let removals = &self.context.removals;
        let is_needed = self.state.trash.iter().any(|entry| {
            let mut fates = entry.editions.iter().map(|it| removals.fate_by_hash(&entry.name, it));
            fates.any(|fate| fate == Some(Fate::Trashed(trashed_at)))
        });
        if is_needed { None } else { removals.revocation(trashed_at, now) }
    }

    /// Returns the removals of an edition: under its name, and under those that an outdated list may
    /// have, unless a retraction covers them.
    fn removals_of(
        &self,
        target: &Target,
        retractions: &[Retraction],
        at: Timestamp,
    ) -> Vec<Removal> {
        let removal =
            |name: &str| self.context.removals.removal(name, target.hash, target.issued_at, at);
        let file = self.state.public_file(&target.name);

        let is_retracted = |name: &str| {
            let name = Some(name_hash(name));
            retractions.iter().any(|retraction| {
                retraction.name() == name && target.issued_at <= retraction.through
            })
        };
        let mut removals = Vec::new();
        if let Some(file) = self.state.file(&target.name) {
            let names = self.state.former_names_at(file, target.issued_at).into_iter();
            removals.extend(names.filter(|name| !is_retracted(name)).map(|name| removal(name)));
        }

        // This pauses the link, which would otherwise bring the edition back.
        let link = self.state.file(&target.name).and_then(|file| file.link.as_ref());
        let mut under_present_name = removal(&target.name);
        under_present_name.is_linked = file.is_some_and(|file| !file.has_upload())
            || link.is_some_and(|link| link.delivered == Some(target.hash));
        removals.push(under_present_name);
        removals
    }

    /// Retracts the whole past of a file: its expired editions, and those under earlier names.
    fn retractions_of(
        &self,
        name: &str,
        targets: &[Target],
        is_personal_data: bool,
    ) -> Vec<Retraction> {
        let Context { dataset, now, present, horizon, removals, .. } = self.context;

        // A retraction that reaches into the future would cover the file's later uploads. An edition
        // that a fast clock has dated is removed by its hash instead.
        let is_retracted_ahead = removals.retracting(name, *horizon).next().is_some();
        let times =
            targets.iter().filter(|target| target.name == name).map(|target| target.issued_at);
        let newest =
            times.filter(|at| is_retracted_ahead || at <= horizon).fold(*present, Ord::max);

        let others = self.state.other_names(name);
        let retract = |name: &str| {
            let starts = others.iter().filter(|(other, _)| *other == name);
            let ends =
                starts.map(|(_, at)| Timestamp::from_millis(at.as_millis().saturating_sub(1)));
            let through = ends.fold(newest, Ord::min);
            let mut retraction = Retraction::of_file(*dataset, name, through, is_personal_data);
            retraction.stated_at = *now;
            retraction
        };
        let former_names = self.state.file(name).into_iter().flat_map(|file| &file.former_names);
        former_names.map(String::as_str).chain([name]).map(retract).collect()
    }

    /// Forgets the hold of a file that is gone, and its names unless something still needs them.
    fn end_file(&mut self, name: &str) {
        let is_in_trash = self.state.trash_of(name).any(|entry| !entry.editions.is_empty());
        let file = self.state.position(name).map(|position| &mut self.state.files[position]);
        let Some(file) = file.filter(|file| !file.is_public()) else { return };

        file.hold = None;
        file.doubtful = None;
        if !is_in_trash && file.job.is_none() && file.link.is_none() {
            file.name.clear();
            file.former_names.clear();
        }
    }

    /// Gives each file the consequences of the removals that are new to it, and purges the trash.
    pub(super) fn follow_removals(&mut self, removals: &Removals) {
        self.drop_removed_closed(removals);
        let mut by_file = self.state.removals_by_file(removals);
        for file in &mut self.state.files {
            let mut new = by_file.remove(&file.key).unwrap_or_default();
            new.retain(|removal| Some(removal.removed_at) > file.known_removal);

            file.hold.take_if(|hold| removals.erase_hold(hold));
            if new.is_empty() {
                continue;
            }

            // The next edition is likely to have personal data too, and a link can deliver it again.
            let is_personal_data = new.iter().any(|removal| removal.is_personal_data);
            file.hold.take_if(|hold| is_personal_data || hold.supplier == Supplier::Link);
            // A restore can bring back the hold of a file that has since been removed.
            file.hold.take_if(|hold| {
                let mut retractions = removals.retracting(&hold.name, hold.since);
                hold.closed_from.is_none()
                    && retractions.any(|retraction| retraction.stated_at >= hold.since)
            });
            for feed in file.job.iter_mut().chain(&mut file.replaced_jobs) {
                feed.note_removals(&new, &file.editions);
            }
            file.known_removal = new.iter().map(|removal| removal.removed_at).max();

            let with_schemas = is_personal_data || !file.is_public();
            self.effects.push(Effect::ForgetContent { file: file.key, with_schemas });
        }
        self.purge_trash(removals);
    }

    /// Deletes the erased editions from the trash. Those that a person has moved there, and that came by
    /// another way after a restore, get entries of their own.
    fn purge_trash(&mut self, removals: &Removals) {
        let mut moved: Vec<(TrashEntry, Timestamp)> = Vec::new();
        for entry in &mut self.state.trash {
            let editions = core::mem::take(&mut entry.editions);
            let start = moved.len();
            for edition in editions {
                match removals.fate_in_trash(entry, &edition) {
                    None => entry.editions.push(edition),
                    Some(Fate::Erased) => {}
                    Some(Fate::Trashed(at)) => {
                        match moved[start..].iter_mut().find(|(_, trashed_at)| *trashed_at == at) {
                            Some((new_entry, _)) => new_entry.editions.push(edition),
                            None => moved.push((
                                TrashEntry { editions: vec![edition], ..entry.clone() },
                                at,
                            )),
                        }
                    }
                }
            }
        }

        for (TrashEntry { file, name, editions, .. }, at) in moved {
            let reason = TrashReason::Removed;
            self.state.add_to_trash(self.context.dataset, (file, name), editions, reason, at);
        }
    }
}

impl State {
    /// Returns the removals of each file's editions. A restored state may know a file by an earlier name
    /// than a removal does, so the editions in its trash count too.
    fn removals_by_file<'a>(&self, removals: &'a Removals) -> BTreeMap<FileKey, Vec<&'a Removal>> {
        let named: BTreeMap<_, _> =
            self.files.iter().map(|file| (file.name_hash, file.key)).collect();
        let mut trashed: BTreeMap<_, Vec<FileKey>> = BTreeMap::new();
        for entry in &self.trash {
            for edition in &entry.editions {
                trashed.entry((edition.hash, edition.issued_at)).or_default().extend(entry.file);
            }
        }

        let mut by_file: BTreeMap<FileKey, Vec<&Removal>> = BTreeMap::new();
        for removal in removals.of_dataset() {
            let owners = trashed.get(&(removal.file, removal.through)).into_iter().flatten();
            for key in owners.chain(named.get(&removal.name)) {
                by_file.entry(*key).or_default().push(removal);
            }
        }
        by_file
    }

    /// Returns the earlier names under which an outdated list may have a file's edition from a given
    /// time. A name that another file had taken by then is not among them.
    pub(super) fn former_names_at<'a>(&self, file: &'a File, at: Timestamp) -> Vec<&'a String> {
        let was_taken = |name: &str| {
            self.file(name).is_some_and(|other| other.editions.iter().any(|it| it.issued_at <= at))
        };
        file.former_names.iter().filter(|name| !was_taken(name)).collect()
    }

    /// Returns the names that the other files have or had, each with the time of an edition.
    fn other_names(&self, removed: &str) -> Vec<(&str, Timestamp)> {
        let is_public = self.public_file(removed).is_some();
        let mut names = Vec::new();
        for file in self.public_files().filter(|file| file.name != removed) {
            let oldest =
                file.editions.iter().map(|edition| edition.issued_at).min().unwrap_or_default();
            // The removed file took its name after this one gave it up, so it needs the retraction.
            let former_names =
                file.former_names.iter().filter(|name| !is_public || *name != removed);
            names.extend(former_names.chain([&file.name]).map(|name| (name.as_str(), oldest)));
        }

        let removed_ids: Vec<&str> =
            self.trash_of(removed).map(|entry| entry.id.as_str()).collect();
        for entry in self.trash.iter().filter(|entry| !removed_ids.contains(&entry.id.as_str())) {
            names.extend(
                entry.editions.iter().map(|edition| (entry.name.as_str(), edition.issued_at)),
            );
        }
        names
    }

    /// Returns the hashes of the editions that are public or in the trash.
    pub fn kept_hashes(&self) -> BTreeSet<FileId> {
        let trashed = self.trash.iter().flat_map(|entry| &entry.editions);
        self.public_hashes().into_iter().chain(trashed.map(|edition| edition.hash)).collect()
    }
}
