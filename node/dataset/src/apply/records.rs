//! Following the signed records, which decide what is public.
//!
//! They differ from the state after a restore, a lost store or a damaged state, and when a dataset is
//! withdrawn or taken over.
//!
//! Invariant: an edition that merely lacks a record moves to the trash, unless it is the copy of another
//! organisation's file.

use dela_protocol::id::FileId;

use super::Change;
use super::editions::contains_bytes;
use crate::trash::TrashOwner;
use crate::{
    Context, Delivery, Effect, File, FileKey, OwnEdition, Place, Records, SignedFile, Standing,
    State, Supplier, TrashReason,
};

impl Change<'_> {
    pub(super) fn follow_records(&mut self, records: Records) {
        let Records { standing, description, files, is_listed } = records;
        let is_complete = self.context.is_complete;
        if description.is_some() && (is_complete || self.state.description.is_none()) {
            self.state.description = description;
        }

        let withdrawal_reason = match &standing {
            Standing::Public { .. } => None,
            // Restricted files must not be served, even while other records are missing.
            Standing::Restricted { .. } => Some(TrashReason::Restricted),
            Standing::Withdrawn => is_complete.then_some(TrashReason::Withdrawn),
            Standing::Unknown => is_complete.then_some(TrashReason::Unlisted),
        };
        if let Some(files) = files {
            let should_adopt = if matches!(standing, Standing::Public { .. }) {
                is_complete || is_newer_than_state(&files, self.state)
            } else {
                // Release 0.1.0 left the files of such datasets signed, and they must reach the trash.
                withdrawal_reason.is_some() && !files.is_empty()
            };
            if should_adopt {
                self.adopt(files, is_listed);
            }
        }
        if let Some(reason) = withdrawal_reason {
            self.withdraw(reason, is_listed);
        }

        self.remember_access(standing);
        self.follow_removals(&self.context.removals);
    }

    /// Remembers a restriction, so that only an explicit statement opens the dataset for files.
    fn remember_access(&mut self, standing: Standing) {
        let has_files = self.state.public_files().next().is_some();
        let rights = match standing {
            Standing::Restricted { rights } => rights,
            Standing::Public { is_stated } => {
                // A description without access rights does not lift a restriction by itself.
                let is_known_to_be_public = self.context.is_complete && (is_stated || has_files);
                if !is_known_to_be_public {
                    return;
                }
                None
            }
            Standing::Withdrawn | Standing::Unknown => return,
        };
        self.state.may_be_restricted = rights.is_some();
        self.state.withdrawn_rights = rights;
    }

    pub(super) fn withdraw(&mut self, reason: TrashReason, is_listed: bool) {
        for position in 0..self.state.files.len() {
            let editions = core::mem::take(&mut self.state.files[position].editions);
            self.move_to_trash(position, editions, reason, is_listed);
        }
    }

    pub(super) fn hand_over(&mut self, files: Vec<SignedFile>) {
        let editions = files.iter().flat_map(|file| &file.editions);
        self.effects.extend(
            editions.map(|edition| Effect::Store { hash: edition.hash, place: Place::Shared }),
        );
        self.effects.push(Effect::SignList);
        let is_listed = false;
        self.adopt(files, is_listed);
    }

    /// Moves editions that have lost their record to the trash, except a listed dataset's copies.
    fn move_to_trash(
        &mut self,
        position: usize,
        mut editions: Vec<OwnEdition>,
        reason: TrashReason,
        is_listed: bool,
    ) {
        let Context { dataset, now, .. } = self.context;
        let file = &self.state.files[position];
        if is_listed {
            editions.retain(|edition| edition.supplier != Supplier::Link);
        }
        let owner = TrashOwner::of(file);
        self.state.add_to_trash(*dataset, owner, editions, reason, *now);
    }

    /// Makes the public files exactly those of a signed list.
    fn adopt(&mut self, signed_files: Vec<SignedFile>, is_listed: bool) {
        let keys = identify_files(self.state, &signed_files);
        let before = self.state.clone();
        let identified: Vec<(FileKey, &SignedFile)> = keys
            .into_iter()
            .zip(&signed_files)
            .filter_map(|(key, signed)| Some((key?, signed)))
            .collect();

        // This precedes the renaming, so that lost editions keep the name under which they were public.
        for (position, file) in before.files.iter().enumerate() {
            let signed =
                identified.iter().find(|(key, _)| *key == file.key).map(|(_, signed)| *signed);
            self.trash_lost_editions(position, signed, is_listed);
        }

        let new_names: Vec<_> =
            identified.iter().map(|(key, signed)| (*key, signed.name.clone())).collect();
        self.rename_files(&new_names);

        for signed in signed_files {
            // Its contract may have learnt from editions that are removed, so no removal is known.
            let position = self.state.ensure_file(&signed.name, None);
            self.inherit_rules_by_name(position, &signed, &before);
            self.adopt_file(position, signed, is_listed);
            // Moving each file to the end gives them the order of the signed list.
            self.state.files[position..].rotate_left(1);
        }
        self.state.lacks_former_names = false;
    }

    /// Moves to the trash the editions of a file that its signed counterpart lacks, or all if it has none.
    fn trash_lost_editions(
        &mut self,
        position: usize,
        signed: Option<&SignedFile>,
        is_listed: bool,
    ) {
        let file = &mut self.state.files[position];
        let Some(signed) = signed else {
            let is_unlinked = !is_listed && file.is_from_link();
            let reason = if is_unlinked { TrashReason::Unlinked } else { TrashReason::Unlisted };
            let editions = core::mem::take(&mut file.editions);
            return self.move_to_trash(position, editions, reason, is_listed);
        };

        let lost =
            file.editions.iter().filter(|edition| !contains_bytes(&signed.editions, edition.hash));
        let lost = lost.cloned().collect();
        self.move_to_trash(position, lost, TrashReason::Unlisted, is_listed);
    }

    /// Gives a file the rules of every name that it has had, unless an edition proves its identity.
    /// Names alone may have identified it wrongly.
    fn inherit_rules_by_name(&mut self, position: usize, signed: &SignedFile, before: &State) {
        let file = &self.state.files[position];
        if shares_edition(file, signed) {
            return;
        }
        let names = signed.former_names.iter().chain([&signed.name]);
        for namesake in names.filter_map(|name| before.file(name)) {
            self.state.rules.merge(file.key, &before.rules, namesake.key);
        }
    }

    fn adopt_file(&mut self, position: usize, signed: SignedFile, is_listed: bool) {
        let SignedFile { former_names, mut editions, .. } = signed;
        let file = &self.state.files[position];

        // Without an edition to go by, a file whose newest is its link's has only the link's.
        let link_hash = file.link.as_ref().and_then(|link| link.delivered);
        let newest_hash = editions.first().map(|newest| newest.hash);
        let are_all_from_link = is_listed || (!file.is_public() && newest_hash == link_hash);

        // A signed record does not state the supplier, so that comes from what the state knows.
        for edition in &mut editions {
            if let Some(known) = find_local_edition(self.state, file, edition.hash) {
                edition.supplier = known.supplier;
                edition.former_name.clone_from(&known.former_name);
            } else if are_all_from_link || Some(edition.hash) == link_hash {
                edition.supplier = Supplier::Link;
            }
        }

        let file = &mut self.state.files[position];
        file.former_names = former_names;
        let before = core::mem::replace(&mut file.editions, editions);
        follow_new_editions(file, &before);
    }
}

/// Returns a file's edition with these bytes, whether it is public or in the trash.
fn find_local_edition<'a>(
    state: &'a State,
    file: &'a File,
    hash: FileId,
) -> Option<&'a OwnEdition> {
    let entries = state.trash.iter().filter(|entry| entry.file == Some(file.key));
    let trashed = entries.flat_map(|entry| &entry.editions);
    file.editions.iter().chain(trashed).find(|edition| edition.hash == hash)
}

/// Ends the hold of a file that has got a later edition than it knew of.
fn follow_new_editions(file: &mut File, old_editions: &[OwnEdition]) {
    let newest_old = old_editions.iter().map(|edition| edition.issued_at).max();
    let known_until = newest_old.or(file.hold.as_ref().map(|hold| hold.since));
    let is_new = |edition: &OwnEdition| {
        let is_later = known_until.is_none_or(|known_until| edition.issued_at > known_until);
        let has_other_bytes =
            !old_editions.is_empty() && !contains_bytes(old_editions, edition.hash);
        is_later || has_other_bytes
    };
    if !file.editions.iter().any(is_new) {
        return;
    }

    // The held edition may be among the new ones, because it has been accepted since.
    if let Some(hold) = file.hold.take() {
        for edition in file.editions.iter_mut().filter(|edition| edition.hash == hold.hash) {
            edition.supplier = hold.supplier;
        }
    }
    if let Some(feed) = &mut file.job
        && let Some(withheld) = feed.withheld
        && file.editions.iter().any(|edition| edition.hash == withheld && is_new(edition))
    {
        feed.deliver(Delivery { fetched: withheld, edition: withheld });
    }
}

/// Returns whether a list is newer than the state, although the catalogue is incomplete.
fn is_newer_than_state(signed: &[SignedFile], state: &State) -> bool {
    let own = state.files.iter().flat_map(|file| &file.editions);
    let listed = signed.iter().flat_map(|file| &file.editions);
    listed.map(|edition| edition.issued_at).max() > own.map(|edition| edition.issued_at).max()
}

fn shares_edition(file: &File, signed: &SignedFile) -> bool {
    signed.editions.iter().any(|edition| file.lists(edition))
}

/// Returns whether a file has, under one of a signed file's names, the bytes of one of its editions.
/// An edition that returns from the trash, or whose file is renamed, may get another time.
fn shares_bytes(state: &State, file: &File, signed: &SignedFile) -> bool {
    let matches_signed = |name: &String, editions: &[OwnEdition]| {
        let is_signed_name = *name == signed.name || signed.former_names.contains(name);
        is_signed_name
            && editions.iter().any(|edition| contains_bytes(&signed.editions, edition.hash))
    };
    let mut entries = state.trash.iter().filter(|entry| entry.file == Some(file.key));
    entries.any(|entry| matches_signed(&entry.name, &entry.editions))
        || matches_signed(&file.name, &file.editions)
}

/// Returns whether a signed file has a file's held edition. A hold in a backup may have been accepted since.
fn has_accepted_hold(file: &File, signed: &SignedFile) -> bool {
    let Some(hold) = &file.hold else { return false };
    signed
        .editions
        .iter()
        .any(|edition| edition.hash == hold.hash && edition.issued_at >= hold.since)
}

/// A test of whether a signed file is a file of the state.
type Evidence<'a> = &'a dyn Fn(&File, &SignedFile) -> bool;

/// Finds the file that each signed file is, by the strongest evidence first.
fn identify_files(state: &State, signed_files: &[SignedFile]) -> Vec<Option<FileKey>> {
    let strongest_first: [Evidence<'_>; 8] = [
        &|file, signed| file.name == signed.name && shares_edition(file, signed),
        &shares_edition,
        &|file, signed| file.is_public() && shares_bytes(state, file, signed),
        &|file, signed| shares_bytes(state, file, signed),
        &has_accepted_hold,
        &|file, signed| file.is_public() && file.name == signed.name,
        &|file, signed| file.is_public() && signed.former_names.contains(&file.name),
        &|file, signed| signed.former_names.contains(&file.name),
    ];

    // Each kind of evidence is tried on all signed files before a weaker one may claim a file.
    let mut keys = vec![None; signed_files.len()];
    for is_same_file in strongest_first {
        for (index, signed) in signed_files.iter().enumerate() {
            if keys[index].is_none() {
                let candidates = state.files.iter().filter(|file| is_same_file(file, signed));
                let unclaimed =
                    candidates.map(|file| file.key).find(|key| !keys.contains(&Some(*key)));
                keys[index] = unclaimed;
            }
        }
    }
    keys
}
