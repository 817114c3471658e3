//! Removals: choosing editions, signing their removal, and the consequences for the file.
//!
//! Invariants:
//! - A removal that returns from a peer deletes nothing but personal data.
//! - A retraction covers no edition of another file under that file's present name, public or in the
//!   trash.

use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::id::FileId;
use dela_protocol::limits::{DATASET_FILES_MAX, REMOVALS_PER_AGENCY_MAX};
use dela_protocol::removal::retraction::Retraction;
use dela_protocol::removal::{Removal, name_hash};
use dela_protocol::time::Timestamp;

use super::Change;
use crate::trash::TrashOwner;
use crate::{
    Context, Disposal, Effect, Fate, File, FileKey, Hold, OwnEdition, Removals, State, Supplier,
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
        let removed_at = self.context.removals.next_time(self.context.now);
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
        if disposal != Disposal::Trash {
            self.erase_from_trash(targets);
            self.erase_closed_copies(targets);
        }

        self.unlist_targets(targets, disposal, removed_at);
        self.shield_new_name_owners(targets, &removals, removed_at);
        self.sign_removals(removals, retractions);

        let Some(name) = whole_file else { return };
        if disposal != Disposal::Trash
            && let Some(file) = self.state.file(name)
        {
            self.erase_closed_periods(file.key);
        }
        self.forget_removed_file(name);
    }

    /// Takes the targets off their files' public editions, and moves them to the trash if that is wanted.
    fn unlist_targets(&mut self, targets: &[Target], disposal: Disposal, removed_at: Timestamp) {
        for position in 0..self.state.files.len() {
            let file = &mut self.state.files[position];
            let is_target = |edition: &mut OwnEdition| {
                targets.iter().any(|target| target.hash == edition.hash && target.name == file.name)
            };
            let editions = file.editions.extract_if(.., is_target).collect();
            if disposal == Disposal::Trash {
                let owner = TrashOwner::of(file);
                self.state.add_to_trash(
                    self.context.dataset,
                    owner,
                    editions,
                    TrashReason::Removed,
                    removed_at,
                );
            }
        }
    }

    /// Keeps a removal under a former name from having consequences for the file that has the name now.
    fn shield_new_name_owners(
        &mut self,
        targets: &[Target],
        removals: &[Removal],
        removed_at: Timestamp,
    ) {
        for file in &mut self.state.files {
            let is_targeted =
                targets.iter().any(|target| name_hash(&target.name) == file.name_hash);
            if !is_targeted && removals.iter().any(|removal| removal.name == file.name_hash) {
                file.known_removal = Some(removed_at);
            }
        }
    }

    pub(super) fn empty_trash(&mut self, ids: &BTreeSet<String>) {
        let entries: Vec<TrashEntry> =
            self.state.trash.extract_if(.., |entry| ids.contains(&entry.id)).collect();
        let removed_at = self.context.removals.next_time(self.context.now);
        let removals = self.removals_of_withdrawn(&entries, removed_at);
        if !removals.is_empty() {
            self.sign_removals(removals, Vec::new());
        }
    }

    /// Returns the removals of the entries that left with their dataset, whose rows other nodes have not
    /// been made to erase yet.
    fn removals_of_withdrawn(&self, entries: &[TrashEntry], removed_at: Timestamp) -> Vec<Removal> {
        // Editions that are public again must stay, and an incomplete catalogue does not show which
        // those are.
        if !self.context.is_complete {
            return Vec::new();
        }
        let public = self.state.public_hashes();

        let mut removals_by_age = Vec::new();
        for entry in entries.iter().filter(|entry| entry.reason.is_with_dataset()) {
            let editions = entry.editions.iter().filter(|edition| !public.contains(&edition.hash));
            for (age, edition) in editions.enumerate() {
                let removal = self.context.removals.removal(
                    &entry.name,
                    edition.hash,
                    edition.issued_at,
                    removed_at,
                );
                removals_by_age.push((age, removal));
            }
        }

        // If there are too many, the newest edition of every file comes first.
        removals_by_age.sort_by_key(|(age, _)| *age);
        removals_by_age.into_iter().take(REMOVALS_AT_ONCE_MAX).map(|(_, removal)| removal).collect()
    }

    fn sign_removals(&mut self, removals: Vec<Removal>, retractions: Vec<Retraction>) {
        let mut all = self.context.removals.clone();
        all.extend(&removals, &retractions);
        self.effects.push(Effect::SignRemovals { removals, retractions, at: self.context.now });
        self.follow_removals(&all);
    }

    fn erase_from_trash(&mut self, targets: &[Target]) {
        for target in targets {
            let entry_ids: Vec<String> =
                self.state.trash_of(&target.name).map(|entry| entry.id.clone()).collect();
            for entry in self.state.trash.iter_mut().filter(|entry| entry_ids.contains(&entry.id)) {
                entry
                    .editions
                    .retain(|edition| edition.identity() != (target.hash, target.issued_at));
            }
        }
    }

    /// Returns the removals of an edition: under its name, and under those that an outdated list may
    /// have, unless a retraction covers them.
    fn removals_of(
        &self,
        target: &Target,
        retractions: &[Retraction],
        removed_at: Timestamp,
    ) -> Vec<Removal> {
        let removal_under = |name: &str| {
            self.context.removals.removal(name, target.hash, target.issued_at, removed_at)
        };
        let is_retracted = |name: &str| {
            let name = Some(name_hash(name));
            retractions.iter().any(|retraction| {
                retraction.name() == name && target.issued_at <= retraction.through
            })
        };
        let Some(file) = self.state.file(&target.name) else {
            return vec![removal_under(&target.name)];
        };

        // An outdated list may have the edition under a former name.
        let former_names = self.state.former_names_at(file, target.issued_at).into_iter();
        let mut removals: Vec<Removal> = former_names
            .filter(|name| !is_retracted(name))
            .map(|name| removal_under(name))
            .collect();

        // The flag pauses the link, which would otherwise bring the edition back.
        let is_all_from_link = file.is_public() && !file.has_upload();
        let is_last_delivery =
            file.link.as_ref().is_some_and(|link| link.delivered == Some(target.hash));
        let mut under_present_name = removal_under(&target.name);
        under_present_name.is_linked = is_all_from_link || is_last_delivery;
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
        let retracted_through = self.retraction_end(name, targets);
        let other_uses = self.state.names_of_other_files(name);
        let retract = |name: &str| {
            // The retraction must end before any other file used this name.
            let uses = other_uses.iter().filter(|(other_name, _)| *other_name == name);
            let through =
                uses.map(|(_, used_at)| just_before(*used_at)).fold(retracted_through, Ord::min);
            let mut retraction =
                Retraction::of_file(self.context.dataset, name, through, is_personal_data);
            retraction.stated_at = self.context.now;
            retraction
        };

        let former_names = self.state.file(name).into_iter().flat_map(|file| &file.former_names);
        former_names.map(String::as_str).chain([name]).map(retract).collect()
    }

    /// Returns the time through which the removal of a whole file retracts it.
    fn retraction_end(&self, name: &str, targets: &[Target]) -> Timestamp {
        let Context { present, horizon, removals, .. } = self.context;

        // A retraction that reaches into the future would cover the file's later uploads. An edition
        // that a fast clock has dated is removed by its hash instead.
        let is_already_retracted_ahead = removals.retracting(name, *horizon).next().is_some();
        let of_file = targets.iter().filter(|target| target.name == name);
        let edition_times = of_file.map(|target| target.issued_at);
        edition_times
            .filter(|issued_at| is_already_retracted_ahead || issued_at <= horizon)
            .fold(*present, Ord::max)
    }

    /// Forgets the hold of a file that is gone, and its names unless something still needs them.
    fn forget_removed_file(&mut self, name: &str) {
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
        self.drop_removed_closed_periods(removals);
        let mut by_file = self.state.removals_by_file(removals);
        for file in &mut self.state.files {
            let mut new_removals = by_file.remove(&file.key).unwrap_or_default();
            new_removals.retain(|removal| Some(removal.removed_at) > file.known_removal);

            file.hold.take_if(|hold| removals.is_personal_data(hold.hash));
            if new_removals.is_empty() {
                continue;
            }

            let is_personal_data = new_removals.iter().any(|removal| removal.is_personal_data);
            file.hold.take_if(|hold| is_ended_by_removal(hold, is_personal_data, removals));
            for feed in file.job.iter_mut().chain(&mut file.replaced_jobs) {
                feed.note_removals(&new_removals, &file.editions);
            }
            file.known_removal = new_removals.iter().map(|removal| removal.removed_at).max();

            let with_schemas = is_personal_data || !file.is_public();
            self.effects.push(Effect::ForgetContent { file: file.key, with_schemas });
        }
        self.purge_trash(removals);
    }

    /// Deletes personal data from the trash. The editions that a person has removed, and that came by
    /// another way after a restore, get entries of their own.
    fn purge_trash(&mut self, removals: &Removals) {
        let mut new_entries = Vec::new();
        for entry in &mut self.state.trash {
            // Editions that a person has removed are regrouped by the time of their removal.
            let mut moved = Vec::new();
            for edition in core::mem::take(&mut entry.editions) {
                match removals.fate_in_trash(entry, &edition) {
                    None => entry.editions.push(edition),
                    Some(Fate::Erased) => {}
                    Some(Fate::Trashed(trashed_at)) => {
                        add_to_moved(&mut moved, entry, edition, trashed_at);
                    }
                }
            }
            new_entries.append(&mut moved);
        }

        for TrashEntry { file, name, editions, trashed_at, .. } in new_entries {
            let owner = TrashOwner { file, name };
            self.state.add_to_trash(
                self.context.dataset,
                owner,
                editions,
                TrashReason::Removed,
                trashed_at,
            );
        }
    }
}

fn just_before(time: Timestamp) -> Timestamp {
    Timestamp::from_millis(time.as_millis().saturating_sub(1))
}

/// Returns whether a hold ends with its file's new removals.
fn is_ended_by_removal(hold: &Hold, is_personal_data: bool, removals: &Removals) -> bool {
    // The next edition is likely to have personal data too, and a link can deliver it again.
    if is_personal_data || hold.supplier == Supplier::Link {
        return true;
    }

    // A restore can bring back the hold of a file that has since been removed.
    let mut retractions = removals.retracting(&hold.name, hold.since);
    hold.closed_from.is_none() && retractions.any(|retraction| retraction.stated_at >= hold.since)
}

/// Adds an edition to the entry in `moved` for its time of removal, which begins as a copy of `origin`.
fn add_to_moved(
    moved: &mut Vec<TrashEntry>,
    origin: &TrashEntry,
    edition: OwnEdition,
    trashed_at: Timestamp,
) {
    match moved.iter_mut().find(|entry| entry.trashed_at == trashed_at) {
        Some(entry) => entry.editions.push(edition),
        None => moved.push(TrashEntry { editions: vec![edition], trashed_at, ..origin.clone() }),
    }
}

impl State {
    /// Returns the removals of each file's editions. A restored state may know a file by an earlier name
    /// than a removal does, so the editions in its trash count too.
    fn removals_by_file<'a>(&self, removals: &'a Removals) -> BTreeMap<FileKey, Vec<&'a Removal>> {
        let file_by_name: BTreeMap<_, _> =
            self.files.iter().map(|file| (file.name_hash, file.key)).collect();
        let mut files_by_trashed_edition: BTreeMap<_, Vec<FileKey>> = BTreeMap::new();
        for entry in &self.trash {
            for edition in &entry.editions {
                files_by_trashed_edition.entry(edition.identity()).or_default().extend(entry.file);
            }
        }

        let mut by_file: BTreeMap<FileKey, Vec<&Removal>> = BTreeMap::new();
        for removal in removals.of_dataset() {
            let owners = files_by_trashed_edition
                .get(&(removal.file, removal.through))
                .into_iter()
                .flatten();
            for key in owners.chain(file_by_name.get(&removal.name)) {
                by_file.entry(*key).or_default().push(removal);
            }
        }
        by_file
    }

    /// Returns the earlier names under which an outdated list may have a file's edition from a given
    /// time. A name that another file had taken by then is not among them.
    pub(super) fn former_names_at<'a>(&self, file: &'a File, at: Timestamp) -> Vec<&'a String> {
        let was_taken = |name: &str| {
            self.file(name)
                .is_some_and(|other| other.editions.iter().any(|edition| edition.issued_at <= at))
        };
        file.former_names.iter().filter(|name| !was_taken(name)).collect()
    }

    /// Returns the names that the other files have or had, each with the time of an edition.
    fn names_of_other_files(&self, removed_name: &str) -> Vec<(&str, Timestamp)> {
        let is_removed_file_public = self.public_file(removed_name).is_some();
        let mut names = Vec::new();
        for file in self.public_files().filter(|file| file.name != removed_name) {
            let first_issued_at =
                file.editions.iter().map(|edition| edition.issued_at).min().unwrap_or_default();
            // The removed file took its name after this one gave it up, so it needs the retraction.
            let former_names = file
                .former_names
                .iter()
                .filter(|name| !is_removed_file_public || *name != removed_name);
            names.extend(
                former_names.chain([&file.name]).map(|name| (name.as_str(), first_issued_at)),
            );
        }

        let removed_file_entries: Vec<&str> =
            self.trash_of(removed_name).map(|entry| entry.id.as_str()).collect();
        for entry in
            self.trash.iter().filter(|entry| !removed_file_entries.contains(&entry.id.as_str()))
        {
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
