//! Adds the old stores of one dataset to its state.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use dela_dataset::{
    ExpiredEdition, FileKey, FileRules, Hold, OwnEdition, Removals, RuleList, State, Supplier,
    TrashEntry, TrashReason,
};
use dela_os::atomic_file::folder_of;
use dela_os::data_folder::damage::{DAMAGED, editions_in};
use dela_os::state_file::Stored;
use dela_protocol::id::{Digest, FileId};
use dela_protocol::removal::name_hash;
use dela_protocol::time::Timestamp;

use super::formats::{
    CONTRACT, EXPIRED, FILE_RULES, GUARD, MANIFEST, OldContract, OldFileRules, OldGuard, OldHold,
    OldManifest, OldTrashLabel, RULES,
};
use super::{OldDataset, feeds};
use crate::publish::storage::removal::shared_edition::SharedEdition;

/// The longest pause between two files of one withdrawal. Each got its own time in the trash.
const SAME_ACTION_WITHIN: Duration = Duration::from_secs(5);

/// A state, while the old stores are added to it.
pub(super) struct Import<'a> {
    pub(super) state: &'a mut State,
    pub(super) removals: &'a Removals,
    /// By the hash of their file's name.
    pub(super) contracts: BTreeMap<Digest, OldContract>,
}

/// A damaged store counts only in the first import, because a person may have dealt with it since.
pub(super) fn merge(
    state: &mut State,
    old: &OldDataset,
    removals: &Removals,
    is_first_import: bool,
) -> io::Result<()> {
    let mut import = Import { state, removals, contracts: BTreeMap::new() };
    // A later release has stored its contracts under keys, and not under names.
    if is_first_import {
        for path in &old.contracts {
            let contract = CONTRACT.read(path)?.present();
            if let (Some(name), Some(contract)) = (name_hash_in(path), contract) {
                import.contracts.insert(name, contract);
            }
        }
    }

    for path in paths_in(old, "manifests") {
        import.add_manifest(MANIFEST.read(&path)?.present().unwrap_or_default());
    }
    for name in import.contracts.keys().copied().collect::<Vec<_>>() {
        import.ensure_unnamed_file(name);
    }
    for path in paths_in(old, "guards") {
        match GUARD.read(&path)? {
            Stored::Present(guard) => import.add_guard(guard),
            Stored::Lost if is_first_import => {
                import.state.guard.holds_uploads = true;
                import.state.may_be_restricted = true;
            }
            Stored::Lost | Stored::Missing => {}
        }
    }
    import.add_rules(&read_rules(&paths_in(old, "redactions"), is_first_import)?);

    if is_first_import {
        for path in paths_in(old, "expired") {
            import.add_expired(EXPIRED.read(&path)?.present().unwrap_or_default());
        }
    }
    import.add_trash(&old.trash)?;
    for (_, hold) in &old.holds {
        import.add_hold(hold)?;
    }
    feeds::add_jobs_and_links(&mut import, &old.jobs, &old.links);
    Ok(())
}

/// Returns a dataset's paths in one of the old folders. A damaged file has its original name.
fn paths_in(old: &OldDataset, folder: &str) -> Vec<PathBuf> {
    let is_state =
        |path: &&PathBuf| path.extension().is_none() || path.to_string_lossy().ends_with(DAMAGED);
    let own = old.paths.iter().filter(|path| folder_of(path).ends_with(folder)).filter(is_state);
    let mut paths: Vec<PathBuf> = own.map(|path| path.with_extension("")).collect();
    paths.sort();
    paths.dedup();
    paths
}

/// Reads the hash of a file's name from `DATASET-NAME`.
fn name_hash_in(path: &Path) -> Option<Digest> {
    path.file_name()?.to_str()?.split_once('-')?.1.parse().ok()
}

/// Returns the old rules, with each file under the key of its name.
fn read_rules(paths: &[PathBuf], is_first_import: bool) -> io::Result<RuleList> {
    let mut list = RuleList::default();
    for path in paths {
        let Some(name) = name_hash_in(path) else {
            // The list of 0.5.0 replaces any files of 0.4.0.
            match RULES.read(path)? {
                Stored::Present(list) => return Ok(list),
                Stored::Lost => list.was_lost = is_first_import,
                Stored::Missing => {}
            }
            continue;
        };

        let (old, is_lost) = match FILE_RULES.read(path)? {
            Stored::Present(old) => (old, false),
            Stored::Lost if is_first_import => (OldFileRules::default(), true),
            Stored::Lost | Stored::Missing => continue,
        };
        let OldFileRules { redaction, changed_at, tightened_at, merged_at } = old;
        let key = FileKey::first(name);
        let rules =
            FileRules { key, changed_at, settled_at: merged_at, is_lost, originals: redaction };
        list.set(rules, tightened_at.unwrap_or_default());
    }
    Ok(list)
}

impl Import<'_> {
    /// Returns the position of the file with a name, and adds that file if there is none.
    pub(super) fn file(&mut self, name: &str) -> usize {
        self.ensure_unnamed_file(name_hash(name));
        self.state.ensure_file(name, None)
    }

    fn ensure_unnamed_file(&mut self, name: Digest) -> usize {
        // A contract and a hold were purged together, and only the contract noted when.
        let contract = self.contracts.get(&name);
        let known_removal =
            contract.map_or_else(|| self.removals.last_of(name), |contract| contract.known_removal);
        self.state.ensure_unnamed_file(name, known_removal)
    }

    /// Returns the position of the file that has a name, or had it and one of some editions.
    pub(super) fn file_or_successor(&mut self, name: &str, editions: &[FileId]) -> usize {
        // If the file was taken down, another one with its bytes is only a copy.
        let was_taken_down = self.removals.last_of(name_hash(name)).is_some()
            || self.state.trash.iter().any(|entry| entry.name == name);
        let is_renamed = |edition: &OwnEdition| match &edition.former_name {
            Some(former) => former == name,
            None => !was_taken_down,
        };
        let is_successor = |file: &dela_dataset::File| {
            file.editions
                .iter()
                .any(|edition| editions.contains(&edition.hash) && is_renamed(edition))
        };

        let successor = self.state.files.iter().position(is_successor);
        match successor {
            Some(position) if self.state.public_file(name).is_none() => position,
            _ => self.file(name),
        }
    }

    /// Returns the file that an edition which is no longer public belongs to.
    fn owner_of_edition(&mut self, name: &str, issued_at: Timestamp) -> Option<FileKey> {
        if let Some(file) = self.state.public_file(name) {
            let is_earlier_file = self.removals.retracting(name, issued_at).next().is_some();
            return (!is_earlier_file).then_some(file.key);
        }

        let was_named = |edition: &OwnEdition| edition.former_name.as_deref() == Some(name);
        let renamed = self.state.files.iter().position(|file| file.editions.iter().any(was_named));
        let position = renamed.unwrap_or_else(|| self.file(name));
        Some(self.state.files[position].key)
    }

    fn add_manifest(&mut self, manifest: OldManifest) {
        // The signed records have the last word anyway.
        if self.state.public_files().next().is_some() {
            return;
        }

        let OldManifest { description, files, linked } = manifest;
        self.state.description = description;
        self.state.lacks_former_names = !files.is_empty();
        for signed in files {
            let supplier =
                |hash| if linked.contains(hash) { Supplier::Link } else { Supplier::Unknown };
            let editions = signed
                .editions
                .iter()
                .map(|edition| OwnEdition::new(edition, supplier(&edition.file)));
            let position = self.file(&signed.name);
            self.state.files[position].editions = editions.collect();
        }
    }

    fn add_guard(&mut self, old: OldGuard) {
        let state = &mut *self.state;
        state.guard.holds_uploads |= old.settings.holds_uploads;
        state.guard.may_shrink |= old.settings.may_shrink;
        state.may_be_restricted |= old.may_be_restricted;
        state.withdrawn_rights = state.withdrawn_rights.take().or(old.withdrawn_rights);
        state.last_fields = state.last_fields.take().or(old.last_fields);
        state.filled_in.extend(old.filled_in);

        for edition in state.files.iter_mut().flat_map(|file| &mut file.editions) {
            let former_name = old.former_names.get(&edition.hash).cloned();
            edition.former_name = edition.former_name.take().or(former_name);
        }
        for (name, doubtful) in old.doubtful {
            let position = self.file(&name);
            self.state.files[position].doubtful.get_or_insert(doubtful);
        }
    }

    fn add_expired(&mut self, editions: Vec<SharedEdition>) {
        for old in editions {
            let file = self.owner_of_edition(&old.name, old.issued_at);
            self.state.expired.push(ExpiredEdition {
                file,
                name: old.name,
                hash: old.file,
                issued_at: old.issued_at,
            });
        }
    }

    fn add_rules(&mut self, old: &RuleList) {
        self.state.rules.was_lost |= old.was_lost;
        for file in &old.files {
            let position = self.ensure_unnamed_file(file.key.first_name());
            let key = self.state.files[position].key;
            self.state.rules.merge(key, old, file.key);
        }
    }

    fn add_trash(&mut self, old: &[(PathBuf, OldTrashLabel)]) -> io::Result<()> {
        let mut old: Vec<_> = old.iter().collect();
        old.sort_by_key(|(folder, label)| (label.trashed_at, folder));

        let mut description = None;
        for (folder, OldTrashLabel { origin, reason, trashed_at, stored }) in old {
            let id = folder.file_name().unwrap_or_default().to_string_lossy().into_owned();
            let Some(origin) = origin else { continue };
            if self.state.trash_entry(&id).is_some() {
                continue;
            }
            description = origin.description.clone().or(description);

            let on_disk = editions_in(folder)?;
            let kept = origin.file.editions.iter().filter(|edition| {
                on_disk.contains(&edition.file) || stored.contains(&edition.file)
            });
            let editions: Vec<_> =
                kept.map(|edition| OwnEdition::new(edition, Supplier::Unknown)).collect();
            let Some(newest) = editions.first() else { continue };

            // A file that left whole is not the one that has its name now.
            let name = origin.file.name.clone();
            let is_only_some_editions = matches!(
                reason,
                TrashReason::Removed | TrashReason::Superseded | TrashReason::Unlisted
            );
            let file = self.owner_of_edition(&name, newest.issued_at);
            let file = file.filter(|key| {
                is_only_some_editions
                    || self.state.file_by_key(*key).is_some_and(|owner| !owner.is_public())
            });

            let left_at = self.departure_time(&name, *reason, *trashed_at);
            let entry = TrashEntry {
                id,
                file,
                name,
                editions,
                reason: *reason,
                trashed_at: *trashed_at,
                left_at,
            };
            self.state.trash.push(entry);
        }
        self.state.description = self.state.description.take().or(description);
        Ok(())
    }

    /// Returns when a file left its dataset. Files that left together share the time of the first.
    fn departure_time(&self, name: &str, reason: TrashReason, trashed_at: Timestamp) -> Timestamp {
        let Some(last) = self.state.trash.last() else { return trashed_at };
        let is_same_action = last.reason == reason
            && last.name != name
            && trashed_at.since(last.trashed_at) <= SAME_ACTION_WITHIN;
        if is_same_action { last.left_at } else { trashed_at }
    }

    fn add_hold(&mut self, old: &OldHold) -> io::Result<()> {
        // Release 0.5.0 kept a hold under the old name of a file that was renamed.
        let name = old.replaces.as_ref().filter(|name| self.state.public_file(name).is_some());
        let position = self.file_or_successor(name.unwrap_or(&old.name), &old.known_editions);
        let hold = Hold {
            closed_from: None,
            name: old.name.clone(),
            hash: old.edition,
            bytes: old.bytes,
            supplier: if old.is_linked { Supplier::Link } else { Supplier::Upload },
            since: old.since,
            is_stored: old.is_stored,
            is_original: old.is_original,
            review: serde_json::to_value(&old.details)?,
        };

        // Of two holds under different names of one file, the later supersedes the other.
        let file = &mut self.state.files[position];
        if file.hold.as_ref().is_none_or(|other| other.since < hold.since) {
            file.hold = Some(hold);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use dela_os::state_file;
    use dela_protocol::edition::Edition;
    use dela_protocol::id::{EntityId, Sha256};
    use dela_protocol::removal::Removal;
    use dela_tables::redaction::{Action, Redaction, Rule};

    use super::*;
    use crate::publish::state::StateStore;
    use crate::publish::state::import::import_old_stores;

    const DATASET: EntityId = EntityId::from_bytes([1; 16]);

    fn any_edition() -> Edition {
        Edition {
            file: FileId::from_bytes([2; 32]),
            issued_at: Timestamp::from_millis(1),
            sha256: Sha256::from_bytes([0; 32]),
            bytes: 1,
            media_type: "text/csv".to_owned(),
            tables: Vec::new(),
        }
    }

    fn state_with_file(name: &str, edition: &Edition) -> State {
        let mut state = State::default();
        let position = state.ensure_file(name, None);
        state.files[position].editions = vec![OwnEdition::new(edition, Supplier::Unknown)];
        state
    }

    /// Returns the name of the file that an import takes for the one that had `name` and `edition`.
    fn resolve(
        mut state: State,
        removal: Option<&Removal>,
        name: &str,
        edition: &Edition,
    ) -> String {
        let mut removals = Removals::new(DATASET, None);
        removals.extend(removal, None);
        let mut import =
            Import { state: &mut state, removals: &removals, contracts: BTreeMap::new() };
        let found = import.file_or_successor(name, &[edition.file]);
        state.files[found].name.clone()
    }

    #[test]
    fn a_file_with_the_same_edition_is_a_successor_unless_the_original_was_removed() {
        let edition = any_edition();
        let with_copy = || state_with_file("arkiv.csv", &edition);
        let removal = Removal::new(DATASET, "aktuell.csv", &edition, Timestamp::from_millis(2));

        assert_eq!(resolve(with_copy(), None, "aktuell.csv", &edition), "arkiv.csv");
        assert_eq!(resolve(with_copy(), Some(&removal), "aktuell.csv", &edition), "aktuell.csv");
    }

    /// Returns where release 0.4 stored the rules of a file.
    fn old_rules_path(data: &tempfile::TempDir, file: &str) -> std::path::PathBuf {
        data.path().join(format!("redactions/{DATASET}-{}", name_hash(file)))
    }

    fn write_old_rules_that_drop(data: &tempfile::TempDir, file: &str, columns: &[&str]) {
        let drop_column = |name: &&str| Rule::new(Action::DropColumns, vec![(*name).to_owned()]);
        let mut redaction = Redaction::default();
        redaction.rules = columns.iter().map(drop_column).collect();
        let old = serde_json::json!({ "redaction": redaction });
        state_file::write(&old_rules_path(data, file), "dela redaction 1", &old).unwrap();
    }

    fn dropped_columns<'a>(state: &'a State, file: &str) -> Vec<&'a str> {
        let rules = state.rules.rules_of(state.file(file).unwrap().key);
        let mut columns: Vec<_> = rules.map(|(rule, _)| &*rule.columns[0]).collect();
        columns.sort_unstable();
        columns
    }

    #[test]
    fn the_rules_of_release_0_4_keep_their_files_and_lost_ones_stay_lost() {
        let data = tempfile::tempdir().unwrap();
        write_old_rules_that_drop(&data, "jan.csv", &["a"]);
        write_old_rules_that_drop(&data, "feb.csv", &["a", "b"]);
        write_old_rules_that_drop(&data, "*", &["c"]);
        std::fs::write(old_rules_path(&data, "mar.csv"), "trasig").unwrap();

        // A second import changes nothing.
        for _ in 0..2 {
            import_old_stores(data.path(), None).unwrap();

            let state = StateStore::new(data.path()).read(DATASET);
            assert_eq!(dropped_columns(&state, "jan.csv"), ["a"]);
            assert_eq!(dropped_columns(&state, "feb.csv"), ["a", "b"]);
            assert_eq!(dropped_columns(&state, "*"), ["c"]);
            assert!(state.rules_of("mar.csv").unwrap().is_lost);

            let stored = serde_json::to_value(&state.rules).unwrap();
            assert_eq!(stored["rules"].as_array().unwrap().len(), 3, "each rule is listed once");
            assert!(!old_rules_path(&data, "jan.csv").exists());
        }
    }
}
