//! Following the signed records, which decide what is public.
//!
//! They differ from the state after a restore, a lost store or a damaged state, and when a dataset is
//! withdrawn or taken over.
//!
//! Invariant: an edition that merely lacks a record moves to the trash, unless a link can deliver it.

use super::Change;
use crate::{
    Context, Delivery, Effect, Fate, File, FileKey, OwnEdition, Place, Records, SignedFile,
    Standing, State, Supplier, TrashReason,
};

impl Change<'_> {
    pub(super) fn follow_records(&mut self, records: Records) {
        let Records { standing, description, files, is_listed } = records;
        let is_complete = self.context.is_complete;
        if description.is_some() && (is_complete || self.state.description.is_none()) {
            self.state.description = description;
        }

        let reason = match &standing {
            Standing::Public { .. } => None,
            // Restricted files must not be served, even while other records are missing.
            Standing::Restricted { .. } => Some(TrashReason::Restricted),
            Standing::Withdrawn => is_complete.then_some(TrashReason::Withdrawn),
            Standing::Unknown => is_complete.then_some(TrashReason::Unlisted),
        };
        if let Some(files) = files {
            if matches!(standing, Standing::Public { .. }) {
                if is_complete || is_later(&files, self.state) {
                    self.adopt(files, is_listed);
                }
            } else if reason.is_some() && !files.is_empty() {
                // Release 0.1.0 left the files of such datasets signed.
                self.adopt(files, is_listed);
            }
        }
        if let Some(reason) = reason {
            self.withdraw(reason);
        }

        self.remember_access(standing);
        self.follow_removals(&self.context.removals);
    }

    /// Remembers a restriction, so that only an explicit statement opens the dataset for files.
    fn remember_access(&mut self, standing: Standing) {
        let has_files = self.state.public_files().next().is_some();
        let rights = match standing {
            Standing::Restricted { rights } => rights,
            Standing::Public { is_stated }
                if self.context.is_complete && (is_stated || has_files) =>
            {
                None
            }
            _ => return,
        };
        self.state.may_be_restricted = rights.is_some();
        self.state.withdrawn_rights = rights;
    }

    pub(super) fn withdraw(&mut self, reason: TrashReason) {
        for position in 0..self.state.files.len() {
            let editions = core::mem::take(&mut self.state.files[position].editions);
            self.keep_privately(position, editions, reason);
        }
    }

    pub(super) fn hand_over(&mut self, files: Vec<SignedFile>) {
        let editions = files.iter().flat_map(|file| &file.editions);
        self.effects
            .extend(editions.map(|it| Effect::Store { hash: it.hash, place: Place::Shared }));
        self.effects.push(Effect::SignList);
        self.adopt(files, false);
    }

    /// Moves editions that have lost their record to the trash, except those that came from a link.
    fn keep_privately(
        &mut self,
        position: usize,
        mut editions: Vec<OwnEdition>,
        reason: TrashReason,
    ) {
        let Context { dataset, now, removals, .. } = self.context;
        let file = &self.state.files[position];
        editions.retain(|edition| {
            edition.supplier != Supplier::Link
                || reason == TrashReason::Unlinked
                || matches!(removals.fate_by_hash(&file.name, edition), Some(Fate::Trashed(_)))
        });
        let owner = (Some(file.key), file.name.clone());
        self.state.add_to_trash(*dataset, owner, editions, reason, *now);
    }

    /// Makes the public files exactly those of a signed list.
    fn adopt(&mut self, signed: Vec<SignedFile>, is_listed: bool) {
        let keys = identify(self.state, &signed);
        let before = self.state.clone();

        // Lost editions keep the name under which they had their time.
        for position in 0..self.state.files.len() {
            let file = &self.state.files[position];
            let listed = keys.iter().position(|key| *key == Some(file.key)).map(|at| &signed[at]);
            let is_lost = |old: &&OwnEdition| {
                listed.is_none_or(|listed| listed.editions.iter().all(|new| new.hash != old.hash))
            };
            let lost: Vec<OwnEdition> = file.editions.iter().filter(is_lost).cloned().collect();

            let is_unlinked = listed.is_none() && !is_listed && file.is_from_link();
            let reason = if is_unlinked { TrashReason::Unlinked } else { TrashReason::Unlisted };
            if listed.is_none() {
                self.state.files[position].editions.clear();
            }
            self.keep_privately(position, lost, reason);
        }

        let identified = keys.iter().zip(&signed);
        let names: Vec<_> =
            identified.filter_map(|(key, file)| Some(((*key)?, file.name.clone()))).collect();
        self.give_names(&names);

        for file in signed {
            // Its contract may have learnt from editions that are removed, so no removal is known.
            let position = self.state.ensure_file(&file.name, None);

            // Names alone may have identified it wrongly, so it gets the rules of all that it has had.
            let local = &self.state.files[position];
            if !shares_edition(local, &file) {
                let key = local.key;
                let names = file.former_names.iter().chain([&file.name]);
                for former in names.filter_map(|name| before.file(name)) {
                    self.state.rules.merge(key, &before.rules, former.key);
                }
            }
            self.adopt_file(position, file, is_listed);
            self.state.files[position..].rotate_left(1);
        }
        self.state.lacks_former_names = false;
    }

    fn adopt_file(&mut self, position: usize, signed: SignedFile, is_listed: bool) {
        let SignedFile { former_names, mut editions, .. } = signed;
        let file = &self.state.files[position];

        // Without an edition to go by, a file whose newest is its link's has only the link's.
        let delivered = file.link.as_ref().and_then(|link| link.delivered);
        let is_all_linked =
            !file.is_public() && editions.first().map(|newest| newest.hash) == delivered;
        let trashed = self.state.trash.iter().filter(|entry| entry.file == Some(file.key));
        let known = file.editions.iter().chain(trashed.flat_map(|entry| &entry.editions));
        for edition in &mut editions {
            if let Some(known) = known.clone().find(|known| known.hash == edition.hash) {
                edition.supplier = known.supplier;
                edition.former_name.clone_from(&known.former_name);
            } else if is_listed || is_all_linked || Some(edition.hash) == delivered {
                edition.supplier = Supplier::Link;
            }
        }

        let file = &mut self.state.files[position];
        file.former_names = former_names;
        let before = core::mem::replace(&mut file.editions, editions);
        follow_new_editions(file, &before);
    }
}

/// Ends the hold of a file that has got a later edition than it knew of.
fn follow_new_editions(file: &mut File, before: &[OwnEdition]) {
    let known_until = before.iter().map(|edition| edition.issued_at).max();
    let since = known_until.or(file.hold.as_ref().map(|hold| hold.since));
    let is_new = |edition: &&OwnEdition| {
        Some(edition.issued_at) > since
            || (known_until.is_some() && before.iter().all(|old| old.hash != edition.hash))
    };
    if !file.editions.iter().any(|edition| is_new(&edition)) {
        return;
    }

    let hold = file.hold.take();
    for edition in &mut file.editions {
        if let Some(hold) = hold.as_ref().filter(|hold| hold.hash == edition.hash) {
            edition.supplier = hold.supplier;
        }
    }

    let withheld = file.job.as_ref().and_then(|feed| feed.withheld);
    let mut new_editions = file.editions.iter().filter(is_new);
    if let Some(accepted) = new_editions.find(|edition| Some(edition.hash) == withheld)
        && let Some(feed) = &mut file.job
    {
        feed.deliver(Delivery { fetched: accepted.hash, edition: accepted.hash });
    }
}

/// Returns whether a list is newer than the state, although the catalogue is incomplete.
fn is_later(signed: &[SignedFile], state: &State) -> bool {
    let own = state.files.iter().flat_map(|file| &file.editions);
    let listed = signed.iter().flat_map(|file| &file.editions);
    listed.map(|edition| edition.issued_at).max() > own.map(|edition| edition.issued_at).max()
}

fn shares_edition(file: &File, signed: &SignedFile) -> bool {
    let is_same = |own: &OwnEdition| {
        signed.editions.iter().any(|it| (it.hash, it.issued_at) == (own.hash, own.issued_at))
    };
    file.editions.iter().any(is_same)
}

/// A test of whether a signed file is a file of the state.
type Evidence<'a> = &'a dyn Fn(&File, &SignedFile) -> bool;

/// Finds the file that each signed file is, by the strongest evidence first.
fn identify(state: &State, signed: &[SignedFile]) -> Vec<Option<FileKey>> {
    // An edition that returns from the trash, or whose file is renamed, may get another time.
    let has_bytes = |file: &File, signed: &SignedFile| {
        let is_named = |name: &String| *name == signed.name || signed.former_names.contains(name);
        let entries = state.trash.iter().filter(|entry| entry.file == Some(file.key));
        let trashed = entries.map(|entry| (&entry.name, &entry.editions));
        let lists = trashed.chain([(&file.name, &file.editions)]);
        let mut editions =
            lists.filter(|(name, _)| is_named(name)).flat_map(|(_, editions)| editions);
        editions.any(|local| signed.editions.iter().any(|listed| listed.hash == local.hash))
    };
    // A hold in a backup may have been accepted since.
    let has_accepted_hold = |file: &File, signed: &SignedFile| {
        file.hold.as_ref().is_some_and(|hold| {
            signed
                .editions
                .iter()
                .any(|listed| listed.hash == hold.hash && listed.issued_at >= hold.since)
        })
    };
    let evidence: [Evidence<'_>; 8] = [
        &|file, signed| file.name == signed.name && shares_edition(file, signed),
        &shares_edition,
        &|file, signed| file.is_public() && has_bytes(file, signed),
        &has_bytes,
        &has_accepted_hold,
        &|file, signed| file.is_public() && file.name == signed.name,
        &|file, signed| file.is_public() && signed.former_names.contains(&file.name),
        &|file, signed| signed.former_names.contains(&file.name),
    ];

    let mut keys = vec![None; signed.len()];
    for is_same in evidence {
        for (position, signed) in signed.iter().enumerate() {
            if keys[position].is_none() {
                let candidates = state.files.iter().filter(|file| is_same(file, signed));
                let unclaimed =
                    candidates.map(|file| file.key).find(|key| !keys.contains(&Some(*key)));
                keys[position] = unclaimed;
            }
        }
    }
    keys
}
