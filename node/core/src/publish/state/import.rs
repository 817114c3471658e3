//! Moves the stores of releases up to 0.5.0 into the states of their datasets.
//!
//! Invariants:
//! - Nothing old is deleted before every state is durable, so an import can be interrupted and repeated.
//! - An import only adds to a state. It ends no redaction rule, restriction or removal.
//! - A damaged file stays where it is, and remains a problem.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};
use std::{fs, io};

use dela_dataset::Removals;
use dela_os::atomic_file::{self, folder_of, list_folder, unless_missing};
use dela_os::data_folder;
use dela_protocol::id::EntityId;
use dela_protocol::removal::RemovalSet;

use self::formats::{HELD, JOB, LABEL, OldHold, OldJob, OldLink, OldTrashLabel, TRASH};
use super::StateStore;
use super::cleanup::{held_path, link_privately};
use super::store::Journal;

mod feeds;
mod formats;
mod merge;

/// The old folders that have files whose names begin with the id of a dataset.
const FOLDERS: [&str; 4] = ["manifests", "guards", "redactions", "expired"];

/// Everything old about one dataset.
#[derive(Debug, Default)]
struct OldDataset {
    /// Its files in [`FOLDERS`], including the damaged ones.
    paths: Vec<PathBuf>,
    contracts: Vec<PathBuf>,
    /// Each hold and each entry of the trash, with its folder.
    holds: Vec<(PathBuf, OldHold)>,
    trash: Vec<(PathBuf, OldTrashLabel)>,
    jobs: Vec<OldJob>,
    links: Vec<OldLink>,
}

/// Imports whatever an earlier release has left in a data folder. `removals` are the agency's own.
/// Nothing else may use the folder meanwhile.
#[doc(hidden)]
pub fn import_old_stores(data: &Path, removals: Option<&RemovalSet>) -> io::Result<()> {
    let datasets = find_old_stores(data)?;
    let store = StateStore::new(data);
    for (dataset, old) in &datasets {
        for (folder, hold) in &old.holds {
            let bytes = folder.join(hold.edition.to_string());
            if bytes.exists() {
                link_privately(&bytes, &held_path(data, *dataset, hold.edition))?;
            }
        }

        let is_first = !store.exists(*dataset);
        let removals = Removals::new(*dataset, removals);
        store.write(*dataset, |journal: &mut Journal| {
            journal.import(|state| merge::merge(state, old, &removals, is_first))
        })?;
    }

    // The old stores are deleted last, so that an interrupted import can be repeated.
    for old in datasets.values() {
        delete_old_stores(old)?;
    }
    for name in FOLDERS {
        let folder = data.join(name);
        if folder.is_dir() && !folder.is_symlink() && list_folder(&folder)?.is_empty() {
            fs::remove_dir(folder)?;
        } else {
            unless_missing(atomic_file::sync_folder(&folder))?;
        }
    }
    Ok(())
}

/// Returns whether the label of an earlier release allows a held edition into a backup.
pub(in crate::publish) fn may_back_up(bytes: &Path) -> bool {
    HELD.peek(&bytes.with_file_name(LABEL)).is_ok_and(|held| {
        bytes.ends_with(held.edition.to_string())
            && !held.is_original
            && !held.details.has_privacy_finding()
    })
}

/// Deletes a file's held edition of an earlier release. The import leaves it if its label is damaged.
pub(in crate::publish) fn delete_old_hold(
    data: &Path,
    dataset: EntityId,
    name: &str,
) -> io::Result<()> {
    let folder = blake3::hash(format!("{dataset}/{name}").as_bytes()).to_string();
    unless_missing(fs::remove_dir_all(data.join(data_folder::HELD).join(folder))).map(drop)
}

fn find_old_stores(data: &Path) -> io::Result<BTreeMap<EntityId, OldDataset>> {
    let mut datasets: BTreeMap<EntityId, OldDataset> = BTreeMap::new();
    for name in FOLDERS {
        for path in list_folder(&data.join(name))? {
            if let Some(dataset) = dataset_of(&path) {
                datasets.entry(dataset).or_default().paths.push(path);
            }
        }
    }

    for folder in subfolders(&data.join(data_folder::HELD))? {
        if let Some(hold) = HELD.read(&folder.join(LABEL))?.present() {
            datasets.entry(hold.dataset).or_default().holds.push((folder, hold));
        }
    }
    for folder in subfolders(&data.join(data_folder::TRASH))? {
        let Some(label) = TRASH.read(&folder.join(LABEL))?.present() else { continue };
        match &label.origin {
            Some(origin) => datasets.entry(origin.dataset).or_default().trash.push((folder, label)),
            None => make_stray(&folder, &label)?,
        }
    }

    for job in formats::old_jobs(&data.join(data_folder::JOBS))? {
        datasets.entry(job.dataset).or_default().jobs.push(job);
    }
    for link in formats::old_links(&data.join(data_folder::LINKS))? {
        datasets.entry(link.wanted.dataset).or_default().links.push(link);
    }

    if !datasets.is_empty() {
        for path in list_folder(&data.join(data_folder::CONTRACTS))? {
            let old = dataset_of(&path).and_then(|dataset| datasets.get_mut(&dataset));
            if let Some(old) = old {
                old.contracts.push(path);
            }
        }
    }
    Ok(datasets)
}

fn delete_old_stores(old: &OldDataset) -> io::Result<()> {
    // Jobs come first, because they are imported by way of the other stores.
    for job in &old.jobs {
        JOB.write(&job.path, &job.converted)?;
    }

    for (folder, _) in &old.holds {
        fs::remove_dir_all(folder)?;
        atomic_file::sync_folder(folder_of(folder))?;
    }
    for (folder, _) in &old.trash {
        fs::remove_file(folder.join(LABEL))?;
        atomic_file::sync_folder(folder)?;
    }
    for path in old.paths.iter().filter(|path| path.extension().is_none()) {
        unless_missing(fs::remove_file(path))?;
    }
    Ok(())
}

/// Deletes the label of an entry of unknown origin. Its folder keeps the time.
fn make_stray(folder: &Path, label: &OldTrashLabel) -> io::Result<()> {
    fs::remove_file(folder.join(LABEL))?;
    let trashed_at = UNIX_EPOCH + Duration::from_millis(label.trashed_at.as_millis());
    fs::File::open(folder)?.set_modified(trashed_at)
}

fn subfolders(folder: &Path) -> io::Result<Vec<PathBuf>> {
    Ok(list_folder(folder)?.into_iter().filter(|path| path.is_dir()).collect())
}

/// Reads the dataset from a name such as `DATASET`, `DATASET-NAME` or `DATASET.damaged`.
fn dataset_of(path: &Path) -> Option<EntityId> {
    path.file_name()?.to_str()?.split(['-', '.']).next()?.parse().ok()
}
