//! Damaged state: sets it aside, and finds it.
//!
//! Invariant: a damaged file that cannot be rebuilt is kept under another name, so that no later
//! write destroys it. It remains a finding until a person deletes or restores it.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{fs, io};

use dela_protocol::id::FileId;
use serde::Deserialize;
use serde::de::IgnoredAny;

use super::went_back::OLD_MARKER;
use super::{DATASETS, Declaration, OnDamage, REGISTRY, TRASH};
use crate::atomic_file::{self, unless_missing, with_suffix};
use crate::state_file::{Encoding, StateFile, StateFileError, is_json_line};

/// The suffix of a file that is set aside.
pub const DAMAGED: &str = ".damaged";

/// The suffix of the tables beside an edition. The node deletes the two together, so in the trash
/// they show that the edition must exist.
pub const TABLES: &str = ".tables";

/// A damaged or unreadable file that the node cannot rebuild.
#[derive(Debug, Clone)]
pub struct Damage {
    /// Its path below the data folder, without the suffix of a file that is set aside.
    pub path: PathBuf,
    /// Its entry in the registry.
    pub declaration: &'static Declaration,
    /// What is wrong with the file at `path`, or `None` if it has been set aside.
    pub error: Option<String>,
}

/// Renames a damaged file. If that fails, the file stays, and [`find`] reports it there.
pub fn set_aside(path: &Path, error: &dyn std::fmt::Display) {
    tracing::error!(path = %path.display(), %error, "a file is damaged; see `dela doctor`");
    if let Err(error) = unless_missing(fs::rename(path, with_suffix(path, DAMAGED))) {
        tracing::warn!(path = %path.display(), %error, "cannot set the damaged file aside");
    }
}

/// Returns whether a damaged version of a file has been set aside.
pub fn is_set_aside(path: &Path) -> bool {
    with_suffix(path, DAMAGED).exists()
}

/// Removes the malformed lines of a log, and sets the original aside. Nothing may append to the log
/// meanwhile. If the repair fails, [`find`] reports the log.
pub fn repair_log(path: &Path) {
    let repair = || -> io::Result<()> {
        let Some(bytes) = unless_missing(fs::read(path))? else { return Ok(()) };
        let lines = || bytes.split(|byte| *byte == b'\n').filter(|line| !line.is_empty());
        if lines().all(is_json_line) {
            return Ok(());
        }
        tracing::error!(path = %path.display(), "a log is damaged; see `dela doctor`");
        let mut intact: Vec<u8> = Vec::new();
        for line in lines().filter(|line| is_json_line(line)) {
            intact.extend_from_slice(line);
            intact.push(b'\n');
        }
        atomic_file::replace_private(&with_suffix(path, DAMAGED), &bytes)?;
        atomic_file::replace_private(path, &intact)
    };
    if let Err(error) = repair() {
        tracing::warn!(path = %path.display(), %error, "cannot repair a log");
    }
}

/// Checks all state that cannot be rebuilt, without hashing the editions that [`editions`] lists.
/// Changes nothing.
pub fn find(data: &Path) -> Vec<Damage> {
    let mut damaged: Vec<Damage> = Vec::new();
    for declaration in REGISTRY {
        if declaration.on_damage == OnDamage::Rebuild {
            continue;
        }
        let paths = match declaration.encoding {
            Encoding::Hashed if declaration.pattern.starts_with(TRASH) => missing_editions(data),
            Encoding::Hashed => continue,
            _ => declaration.paths(data),
        };
        match paths {
            Ok(paths) => {
                let originals = paths.iter().filter_map(|path| path_before_set_aside(path));
                damaged.extend(originals.filter_map(|path| examine(data, path, declaration)));
            }
            Err(error) => {
                // The files cannot be listed, so the damage is reported for the pattern's first
                // component.
                let path = declaration.pattern.split('/').take(1).collect();
                damaged.push(Damage { path, declaration, error: Some(error.to_string()) });
            }
        }
    }

    damaged.sort_by(|left, right| left.path.cmp(&right.path));
    damaged.dedup_by(|left, right| left.path == right.path);
    damaged
}

/// Returns the folders in which the node cannot create or delete files, each with the reason.
pub fn unwritable_folders(data: &Path) -> Vec<(PathBuf, io::Error)> {
    let unwritable = super::folders(data).into_iter().filter_map(|folder| {
        let access = rustix::fs::access(&folder, rustix::fs::Access::WRITE_OK);
        let error = io::Error::from(access.err()?);
        (error.kind() != io::ErrorKind::NotFound || folder.is_symlink()).then_some((folder, error))
    });
    unwritable.collect()
}

/// Lists the files that are named by their hash and that no service verifies. They may be large.
pub fn editions(data: &Path) -> io::Result<Vec<(PathBuf, &'static Declaration)>> {
    let mut all = Vec::new();
    for declaration in REGISTRY.iter().filter(|entry| entry.encoding == Encoding::Hashed) {
        all.extend(declaration.paths(data)?.into_iter().map(|path| (path, declaration)));
    }
    Ok(all)
}

/// Checks one file, whose `path` is relative to `data`.
pub fn examine(data: &Path, path: PathBuf, declaration: &'static Declaration) -> Option<Damage> {
    let file = data.join(&path);
    let error = match declaration.encoding.verify_file(&file) {
        Err(StateFileError::System(error)) if error.kind() == io::ErrorKind::NotFound => {
            // Only an edition that the trash lists must exist. Other files may never be created.
            let must_exist = path.starts_with(TRASH)
                && missing_editions(data).is_ok_and(|missing| missing.contains(&path));
            must_exist.then(|| "it is missing; to give it up, use `dela trash empty` or `dela put --remove --edition`".to_owned())
        }
        verified => verified.err().map(|error| error.to_string()),
    };
    (error.is_some() || is_set_aside(&file)).then_some(Damage { path, declaration, error })
}

/// The part of a dataset's state that lists its editions in the trash.
#[derive(Deserialize)]
struct Journal {
    state: TrashList,
    /// Bytes may be on their way while there is any.
    #[serde(default)]
    cleanup: Vec<IgnoredAny>,
}

#[derive(Deserialize)]
struct TrashList {
    #[serde(default)]
    trash: Vec<TrashEntry>,
}

#[derive(Deserialize)]
struct TrashEntry {
    id: String,
    editions: Vec<TrashedEdition>,
}

#[derive(Deserialize)]
struct TrashedEdition {
    hash: FileId,
}

/// Returns the editions that a folder of the trash has, or should have by their tables.
pub fn editions_in(entry: &Path) -> io::Result<BTreeSet<FileId>> {
    let hash = |path: &PathBuf| path.file_name()?.to_str()?.trim_end_matches(TABLES).parse().ok();
    Ok(atomic_file::list_folder(entry)?.iter().filter_map(hash).collect())
}

/// Returns the paths, below the data folder, of the editions that are missing from the trash.
pub fn missing_editions(data: &Path) -> io::Result<Vec<PathBuf>> {
    let mut expected_by_entry = BTreeMap::new();
    for entry in atomic_file::list_folder(&data.join(TRASH))?.iter().filter(|path| path.is_dir()) {
        let id = entry.file_name().unwrap_or_default().to_string_lossy().into_owned();
        expected_by_entry.insert(id, editions_in(entry)?);
    }
    if expected_by_entry.is_empty() {
        return Ok(Vec::new());
    }

    for entry in listed_trash_entries(data)? {
        if let Some(editions) = expected_by_entry.get_mut(&entry.id) {
            editions.extend(entry.editions.iter().map(|edition| edition.hash));
        }
    }

    let paths = expected_by_entry.iter().flat_map(|(id, editions)| {
        editions.iter().map(move |edition| Path::new(TRASH).join(id).join(edition.to_string()))
    });
    Ok(paths.filter(|path| !data.join(path).exists()).collect())
}

/// Returns the entries of the trash that the datasets list. A dataset whose files may be on their
/// way is left out.
fn listed_trash_entries(data: &Path) -> io::Result<impl Iterator<Item = TrashEntry>> {
    const JOURNAL: StateFile<Journal> = StateFile::declared("datasets/*");

    let paths = atomic_file::list_folder(&data.join(DATASETS))?.into_iter();
    let journal_paths = paths.filter(|path| path.extension().is_none());
    // A damaged state is a finding of its own.
    let journals = journal_paths.filter_map(|path| JOURNAL.peek(&path).ok());
    let settled = journals.filter(|journal| journal.cleanup.is_empty());
    Ok(settled.flat_map(|journal| journal.state.trash))
}

/// Returns the path that a file had before it was set aside, or `None` for a review's marker.
fn path_before_set_aside(path: &Path) -> Option<PathBuf> {
    let text = path.to_str().filter(|text| !text.ends_with(OLD_MARKER))?;
    Some(text.strip_suffix(DAMAGED).unwrap_or(text).into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Debug, PartialEq)]
    enum Found {
        InPlace,
        SetAside,
    }

    #[track_caller]
    fn assert_damage(data: &Path, expected: &[(&str, Found)]) {
        let describe = |damage: Damage| {
            let found = if damage.error.is_some() { Found::InPlace } else { Found::SetAside };
            (damage.path.display().to_string(), found)
        };
        let damage: Vec<_> = find(data).into_iter().map(describe).collect();
        let damage: Vec<_> = damage.iter().map(|(path, found)| (path.as_str(), found)).collect();
        let expected: Vec<_> = expected.iter().map(|(path, found)| (*path, found)).collect();
        assert_eq!(damage, expected);
    }

    fn folder_with(names_and_contents: &[(&str, &str)]) -> tempfile::TempDir {
        let data = tempfile::tempdir().unwrap();
        for (name, content) in names_and_contents {
            atomic_file::replace(&data.path().join(name), content.as_bytes()).unwrap();
        }
        data
    }

    #[test]
    fn unreadable_files_and_files_that_were_set_aside_are_damage() {
        let data = folder_with(&[("counts.damaged", "x"), ("hidden.json", "{"), ("jobs/bad", "x")]);

        let expected = [
            ("counts", Found::SetAside),
            ("hidden.json", Found::InPlace),
            ("jobs/bad", Found::InPlace),
        ];
        assert_damage(data.path(), &expected);
    }

    #[test]
    fn intact_unfinished_and_rebuildable_files_are_not_damage() {
        let data = folder_with(&[
            ("policy.json", "{}"),
            ("jobs/good.waiting", "x"),
            ("jobs/next.new", "x"),
            // This file is rebuilt if it cannot be read.
            ("problems", "x"),
            // The last line of a log may be in the middle of being appended.
            ("trace", "{}\n{\"a"),
        ]);
        crate::state_file::write(&data.path().join("jobs/good"), "dela job 1", &1).unwrap();

        assert_damage(data.path(), &[]);
    }

    #[test]
    fn a_log_with_a_blank_line_and_no_final_line_end_needs_no_repair() {
        let data = folder_with(&[("trace", "\n{\"a\":1}\n{\"b\":2}")]);

        repair_log(&data.path().join("trace"));

        assert_damage(data.path(), &[]);
    }

    #[test]
    fn a_repaired_log_keeps_its_intact_lines_and_its_original() {
        let data = tempfile::tempdir().unwrap();
        let log = data.path().join("trace");
        let damaged = b"{\"a\":1}\n\xff\0\n7\n{\"b\":2}\n{\"c";
        fs::write(&log, damaged).unwrap();

        repair_log(&log);

        assert_eq!(fs::read_to_string(&log).unwrap(), "{\"a\":1}\n{\"b\":2}\n");
        assert_eq!(fs::read(with_suffix(&log, DAMAGED)).unwrap(), damaged);
        assert_damage(data.path(), &[("trace", Found::SetAside)]);
    }

    #[test]
    fn an_emptied_damaged_file_is_still_reported() {
        let data = folder_with(&[("restored-records.damaged", "cells")]);

        crate::data_folder::empty_damaged_files(data.path()).unwrap();

        assert_eq!(fs::read(data.path().join("restored-records.damaged")).unwrap(), b"");
        assert_damage(data.path(), &[("restored-records", Found::SetAside)]);
    }
}
