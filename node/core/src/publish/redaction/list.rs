//! The stored list of a dataset's redaction rules.
//!
//! Each rule is listed once, with the files that it applies to. Files are named by their hashes, so the
//! list need not be erased with a removed file.

use std::io;
use std::path::{Path, PathBuf};

use dela_os::atomic_file::list_folder;
use dela_os::state_file::{self, StateFile, Stored};
use dela_protocol::id::{Digest, EntityId};
use dela_protocol::time::Timestamp;
use dela_tables::redaction::{Redaction, Rule};
use serde::{Deserialize, Serialize};

const LIST: StateFile<RuleList> = StateFile::declared("redactions/*");

/// Release 0.4.0 kept the rules of each file apart, as `DATASET-NAME`.
const FILE_RULES: StateFile<FileRules> = StateFile::declared("redactions/*");

#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct RuleList {
    rules: Vec<ScopedRule>,
    /// The files whose redaction somebody has decided on, including removed and future ones.
    pub(super) files: Vec<ListedFile>,
    /// Whether an earlier list was lost, so that any file that is not listed may have had rules.
    pub(super) was_lost: bool,
}

#[derive(Debug, Serialize, Deserialize)]
struct ScopedRule {
    rule: Rule,
    /// The files that it applies to, and since when.
    files: Vec<(Digest, Timestamp)>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct ListedFile {
    pub(super) name: Digest,
    pub(super) changed_at: Option<Timestamp>,
    /// Other files' rules up to this time are known, and any that it lacks are left out on purpose.
    pub(super) settled_at: Option<Timestamp>,
    pub(super) is_lost: bool,
    /// The layouts of its originals and the facts about them. It has no rules.
    pub(super) originals: Redaction,
}

#[derive(Debug, Default, Serialize, Deserialize)]
struct FileRules {
    redaction: Redaction,
    changed_at: Option<Timestamp>,
    tightened_at: Option<Timestamp>,
    merged_at: Option<Timestamp>,
}

impl RuleList {
    pub(super) fn read(folder: &Path, dataset: EntityId) -> io::Result<Self> {
        match LIST.read(&folder.join(dataset.to_string()))? {
            Stored::Present(list) => Ok(list),
            Stored::Lost => Ok(Self { was_lost: true, ..Self::default() }),
            Stored::Missing => Self::from_file_rules(folder, dataset),
        }
    }

    fn from_file_rules(folder: &Path, dataset: EntityId) -> io::Result<Self> {
        let mut list = Self::default();
        for (name, path) in file_rules_paths(folder, dataset)? {
            let (old, is_lost) = match FILE_RULES.read(&path)? {
                Stored::Present(old) => (old, false),
                Stored::Lost => (FileRules::default(), true),
                Stored::Missing => continue,
            };
            let FileRules { redaction, changed_at, tightened_at, merged_at } = old;
            let file = ListedFile {
                name,
                changed_at,
                settled_at: merged_at,
                is_lost,
                originals: redaction,
            };
            list.set(file, tightened_at.unwrap_or_default());
        }
        Ok(list)
    }

    /// Stores it, in place of any files of release 0.4.0. The caller holds the publishing lock.
    pub(super) fn write(&self, folder: &Path, dataset: EntityId) -> io::Result<()> {
        LIST.write(&folder.join(dataset.to_string()), self)?;
        file_rules_paths(folder, dataset)?.iter().try_for_each(|(_, path)| state_file::remove(path))
    }

    pub(super) fn file(&self, name: Digest) -> Option<&ListedFile> {
        self.files.iter().find(|file| file.name == name)
    }

    /// Returns the rules of a file, each with the time since which it applies.
    pub(super) fn rules_of(&self, name: Digest) -> impl Iterator<Item = (&Rule, Timestamp)> {
        self.rules.iter().filter_map(move |scoped| {
            let (_, since) = scoped.files.iter().find(|(file, _)| *file == name)?;
            Some((&scoped.rule, *since))
        })
    }

    /// Gives a file exactly the rules in its `originals`. Those that are new to it apply `since` then.
    pub(super) fn set(&mut self, mut file: ListedFile, since: Timestamp) {
        let name = file.name;
        let rules = core::mem::take(&mut file.originals.rules);
        for scoped in self.rules.iter_mut().filter(|scoped| !rules.contains(&scoped.rule)) {
            scoped.files.retain(|(other, _)| *other != name);
        }
        self.rules.retain(|scoped| !scoped.files.is_empty());

        for rule in rules {
            match self.rules.iter_mut().find(|scoped| scoped.rule == rule) {
                Some(scoped) if scoped.files.iter().any(|(other, _)| *other == name) => {}
                Some(scoped) => scoped.files.push((name, since)),
                None => self.rules.push(ScopedRule { rule, files: vec![(name, since)] }),
            }
        }

        self.files.retain(|other| other.name != name);
        self.files.push(file);
    }
}

/// Lists a dataset's files of release 0.4.0, including the damaged ones that were set aside.
fn file_rules_paths(folder: &Path, dataset: EntityId) -> io::Result<Vec<(Digest, PathBuf)>> {
    let prefix = format!("{dataset}-");
    let mut found = Vec::new();
    for path in list_folder(folder)? {
        let name = path.file_name().and_then(|name| name.to_str()?.strip_prefix(&prefix));
        let name = name.and_then(|name| name.split('.').next()?.parse::<Digest>().ok());
        found.extend(name.map(|name| (name, folder.join(format!("{prefix}{name}")))));
    }
    found.sort();
    found.dedup();
    Ok(found)
}

#[cfg(test)]
mod tests {
    use dela_protocol::removal::name_hash;
    use dela_tables::redaction::Action;

    use super::*;

    fn drop_column(name: &str) -> Rule {
        Rule::new(Action::DropColumns, vec![name.to_owned()])
    }

    #[test]
    fn the_rules_of_release_0_4_keep_their_files_and_lost_ones_stay_lost() {
        let data = tempfile::tempdir().unwrap();
        let folder = data.path().join("redactions");
        std::fs::create_dir(&folder).unwrap();
        let dataset = EntityId::from_bytes([1; 16]);
        let path = |name| folder.join(format!("{dataset}-{}", name_hash(name)));
        let files = [("jan.csv", vec!["a"]), ("feb.csv", vec!["a", "b"]), ("*", vec!["c"])];
        for (name, columns) in &files {
            let mut old = FileRules::default();
            old.redaction.rules = columns.iter().copied().map(drop_column).collect();
            FILE_RULES.write(&path(name), &old).unwrap();
        }
        std::fs::write(path("mar.csv"), "trasig").unwrap();

        for is_stored in [false, true] {
            let list = RuleList::read(&folder, dataset).unwrap();
            assert_eq!(list.rules.len(), 3, "each rule is listed once");
            for (name, columns) in &files {
                let mut rules: Vec<_> =
                    list.rules_of(name_hash(name)).map(|(rule, _)| &*rule.columns[0]).collect();
                rules.sort_unstable();
                assert_eq!(rules, *columns, "{name}");
            }
            assert!(list.file(name_hash("mar.csv")).unwrap().is_lost);
            assert_eq!(path("jan.csv").exists(), !is_stored);
            list.write(&folder, dataset).unwrap();
        }
    }
}
