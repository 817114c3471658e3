//! Performs the effects that move and delete bytes and contracts.
//!
//! Invariants:
//! - An edition is deleted nowhere while it has yet to reach the trash.
//! - Shared bytes are deleted only if no dataset uses them, and the catalogue is complete.
//! - One effect that fails stops no other. It stays in the journal, and is tried again.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

use dela_dataset::{Effect, Event, Place, State};
use dela_files::Condition;
use dela_os::atomic_file::{self, folder_of, list_folder, unless_missing};
use dela_os::data_folder;
use dela_protocol::id::{EntityId, FileId};

use super::store::Journal;
use crate::publish::review::contracts;
use crate::publish::storage::own_files::{DatasetVisibility, OwnFiles, create_private, hashes};
use crate::publish::{PublishError, Publisher};

impl Publisher {
    /// Applies an event that signs nothing, and does its cleanup. That works while the node cannot sign.
    pub(crate) async fn apply_privately(
        &self,
        dataset: EntityId,
        event: Event,
    ) -> Result<(), PublishError> {
        let _lock = self.lock().await;
        self.blocking(move |Self { own_files, .. }| {
            own_files.follow(dataset)?;
            own_files.note_in_memory(dataset, event)?;
            own_files.finish(&[dataset])
        })
        .await
    }

    /// Like [`OwnFiles::finish`], but leaves to the upkeep whatever needs room on a full disk.
    pub(in crate::publish) fn finish_or_wait(
        &self,
        datasets: &[EntityId],
    ) -> Result<(), PublishError> {
        let finished = self.own_files.finish(datasets);
        if finished.is_err() {
            self.awaits_upkeep.send_replace(true);
        }
        match finished {
            // The files are no longer served, and the check of the disk reports that it is full.
            Err(error) if error.is_disk_full() => Ok(()),
            finished => finished,
        }
    }
}

impl OwnFiles {
    /// Does the cleanup of some datasets, and stores their states. Returns the first failure. The
    /// caller holds the publishing lock.
    pub(in crate::publish) fn finish(&self, datasets: &[EntityId]) -> Result<(), PublishError> {
        let mut result = Ok(());
        let mut released = Vec::new();
        for dataset in datasets {
            result = result.and(self.clean_up(*dataset, &mut released));
        }

        // While the catalogue is incomplete, a record that shares the bytes may be missing.
        if !released.is_empty() && self.is_complete() {
            result = result.and(self.delete_shared(&released));
        }
        for dataset in datasets {
            result = result.and(self.states.save(*dataset).map_err(PublishError::Disk));
        }
        result
    }

    /// Does a dataset's cleanup, except for deleting shared bytes. Those are added to `released`.
    fn clean_up(
        &self,
        dataset: EntityId,
        released: &mut Vec<(EntityId, FileId)>,
    ) -> Result<(), PublishError> {
        let stored = self.states.read(dataset);
        if !stored.0.is_unfinished() {
            return Ok(());
        }
        self.forget_check();
        self.damage.track(stored.public_hashes());

        let effects = self
            .states
            .change(dataset, None, |journal| Ok::<_, PublishError>(journal.cleanup()))?;
        // The state must not name a folder that is gone, nor lack one that is made.
        let copies_to_trash =
            effects.iter().any(|effect| matches!(effect, Effect::CopyToTrash { .. }));
        let mut result = if copies_to_trash { self.states.save(dataset) } else { Ok(()) };

        let mut awaiting_trash = BTreeSet::new();
        let mut done = Vec::new();
        let mut missing_editions = Vec::new();
        for effect in &effects {
            let performed = match effect {
                Effect::Delete { hash, .. } if awaiting_trash.contains(hash) => continue,
                Effect::Delete { hash, place: Place::Shared } => {
                    released.push((dataset, *hash));
                    continue;
                }
                Effect::CopyToTrash { hash, entry } => {
                    let was_found = self.copy_to_trash(*hash, entry, &effects);
                    match was_found {
                        Ok(true) => {}
                        Ok(false) => missing_editions
                            .push(Event::DropFromTrash { entry: entry.clone(), hash: *hash }),
                        Err(_) => {
                            awaiting_trash.insert(*hash);
                        }
                    }
                    was_found.map(drop)
                }
                other => self.delete(dataset, &stored, other),
            };
            if performed.is_ok() {
                done.push(effect.clone());
            }
            result = result.and(performed);
        }

        self.record_cleanup(dataset, done, missing_editions)?;
        Ok(result?)
    }

    /// Marks effects as done in the journal, and drops the editions that could not reach the trash.
    fn record_cleanup(
        &self,
        dataset: EntityId,
        mut done: Vec<Effect>,
        missing_editions: Vec<Event>,
    ) -> Result<(), PublishError> {
        let context = self.context(dataset);
        self.states.change(dataset, None, |journal: &mut Journal| {
            for event in missing_editions {
                // Such an edition never got there, so there is nothing to delete.
                if let Event::DropFromTrash { entry, hash } = &event {
                    done.push(Effect::Delete { hash: *hash, place: Place::Trash(entry.clone()) });
                }
                journal.note(event, &context)?;
            }
            journal.finish(&done);
            Ok(())
        })
    }

    /// Returns `false` if the edition is nowhere on this disk.
    fn copy_to_trash(&self, hash: FileId, entry: &str, effects: &[Effect]) -> io::Result<bool> {
        let former = effects.iter().filter_map(|effect| match effect {
            Effect::Delete { hash: other, place: Place::Trash(id) } if *other == hash => {
                Some(id.as_str())
            }
            _ => None,
        });
        self.trash.add(&self.files, entry, hash, former)
    }

    fn delete(&self, dataset: EntityId, state: &State, effect: &Effect) -> io::Result<()> {
        match effect {
            Effect::Delete { hash, place: Place::Held } => {
                delete_held(&self.held_path(dataset, *hash))
            }
            Effect::Delete { hash, place: Place::Trash(id) } if state.trash_entry(id).is_some() => {
                self.trash.delete_edition(id, *hash)
            }
            Effect::Delete { hash, place: Place::Trash(id) } => self.trash.delete_last(id, *hash),
            Effect::ForgetContent { file, with_schemas } => {
                contracts::forget_content(&self.data, dataset, *file, *with_schemas)
            }
            Effect::DeleteContract { file } => contracts::delete(&self.data, dataset, *file),
            _ => Ok(()),
        }
    }

    /// Deletes the released files that are no longer in use, and marks all the deletions as done.
    fn delete_shared(&self, released: &[(EntityId, FileId)]) -> Result<(), PublishError> {
        let hashes: BTreeSet<FileId> = released.iter().map(|(_, hash)| *hash).collect();
        let unused: BTreeSet<FileId> = hashes.difference(&self.in_use()?).copied().collect();
        self.damage.untrack(&unused);
        self.files.remove(&unused)?;

        for dataset_files in
            released.chunk_by(|(dataset, _), (next_dataset, _)| dataset == next_dataset)
        {
            let deletion =
                |(_, hash): &(_, FileId)| Effect::Delete { hash: *hash, place: Place::Shared };
            let done: Vec<Effect> = dataset_files.iter().map(deletion).collect();
            let (dataset, _) = dataset_files[0];
            self.states.change(dataset, None, |journal| {
                journal.finish(&done);
                Ok::<_, PublishError>(())
            })?;
        }
        Ok(())
    }

    /// Returns the editions that a public dataset or a state needs among the shared files.
    pub(in crate::publish) fn in_use(&self) -> Result<BTreeSet<FileId>, PublishError> {
        let mut used =
            BTreeSet::from_iter(self.states.collect(|_, summary| summary.shared.clone())?);
        for (dataset, files) in self.all_signed()? {
            if matches!(self.standing(&dataset)?, DatasetVisibility::Public) {
                used.extend(hashes(&files));
            }
        }
        Ok(used)
    }

    /// Deletes the entries of the trash that a dataset shares again, intact and with every edition. The
    /// caller holds the publishing lock, and calls [`Self::finish`] afterwards.
    pub(in crate::publish) fn drop_recovered(&self, dataset: EntityId) -> Result<(), PublishError> {
        let state = self.states.read(dataset);
        let public = state.public_hashes();
        let is_public_and_intact = |hash: &FileId| {
            public.contains(hash) && self.files.condition(hash) == Condition::Intact
        };

        let recovered = state.trash.iter().filter(|entry| state.is_recovered(entry));
        for entry in recovered.filter(|entry| entry.hashes().iter().all(is_public_and_intact)) {
            self.note_in_memory(dataset, Event::Recovered { entry: entry.id.clone() })?;
        }
        for stray in
            self.strays()?.iter().filter(|stray| stray.editions.iter().all(is_public_and_intact))
        {
            self.trash.delete(&stray.id)?;
        }
        self.forget_check();
        Ok(())
    }

    /// Deletes a held edition, if the file still has it. The caller holds the publishing lock.
    pub(in crate::publish) fn discard(
        &self,
        dataset: EntityId,
        name: &str,
        hash: FileId,
    ) -> Result<(), PublishError> {
        self.note_in_memory(dataset, Event::Discard { name: name.to_owned(), hash })?;
        self.finish(&[dataset])
    }

    /// Returns the path of a held edition's bytes.
    pub(in crate::publish) fn held_path(&self, dataset: EntityId, hash: FileId) -> PathBuf {
        held_path(&self.data, dataset, hash)
    }

    pub(super) fn store_held(
        &self,
        dataset: EntityId,
        hash: FileId,
        from: &Path,
    ) -> io::Result<()> {
        link_privately(from, &self.held_path(dataset, hash))
    }

    /// Deletes the held bytes that `is_unwanted` selects among those that no state has.
    pub(in crate::publish) fn delete_stray_holds(
        &self,
        is_unwanted: impl Fn(EntityId, &State, Option<FileId>) -> bool,
    ) -> io::Result<()> {
        for folder in list_folder(&self.data.join(data_folder::HELD))? {
            let Some(dataset) = parse_name::<EntityId>(&folder) else { continue };
            let state = self.states.read(dataset);
            if state.0.proposal().is_some() {
                continue;
            }

            for path in list_folder(&folder)? {
                let hash = parse_name::<FileId>(&path);
                let is_kept = hash.is_some_and(|hash| state.keeps(hash, &Place::Held));
                if !is_kept && is_unwanted(dataset, &state, hash) {
                    delete_held(&path)?;
                }
            }
        }
        Ok(())
    }
}

pub(super) fn held_path(data: &Path, dataset: EntityId, hash: FileId) -> PathBuf {
    data.join(data_folder::HELD).join(dataset.to_string()).join(hash.to_string())
}

pub(super) fn parse_name<T: core::str::FromStr>(path: &Path) -> Option<T> {
    path.file_name()?.to_str()?.parse().ok()
}

/// Links or copies a file, durably, into a folder that only its owner can read.
pub(in crate::publish) fn link_privately(from: &Path, to: &Path) -> io::Result<()> {
    let folder = folder_of(to);
    create_private(folder)?;

    let draft = atomic_file::with_suffix(to, ".draft");
    unless_missing(fs::remove_file(&draft))?;
    fs::hard_link(from, &draft).or_else(|_| {
        fs::copy(from, &draft)?;
        fs::File::open(&draft)?.sync_all()
    })?;
    fs::rename(&draft, to)?;
    // Renaming does nothing if both names are links to the same file.
    unless_missing(fs::remove_file(&draft))?;

    atomic_file::sync_folder(folder)?;
    atomic_file::sync_folder(folder_of(folder))
}

fn delete_held(path: &Path) -> io::Result<()> {
    let folder = folder_of(path);
    unless_missing(fs::remove_file(path))?;
    if list_folder(folder)?.is_empty() {
        unless_missing(fs::remove_dir(folder))?;
        return unless_missing(atomic_file::sync_folder(folder_of(folder))).map(drop);
    }
    atomic_file::sync_folder(folder)
}
