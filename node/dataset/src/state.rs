//! The state of one dataset.

use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::edition::DataFile;
use dela_protocol::id::{Digest, FileId};
use dela_protocol::removal::name_hash;
use dela_protocol::time::Timestamp;
use dela_tables::contract::Rule;
use serde::{Deserialize, Serialize};

use crate::{File, FileKey, FileRules, Hold, RuleList, TrashEntry};

/// Everything unsigned that the publisher knows about a dataset's files.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct State {
    /// Its files, each with a name of its own. The public ones are in the order of the signed list.
    pub files: Vec<File>,
    /// Its entries in the trash, oldest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub trash: Vec<TrashEntry>,
    /// Its latest expired editions, newest first.
    pub expired: Vec<ExpiredEdition>,
    /// The redaction rules of its files.
    pub rules: RuleList,
    /// How a sharp change is treated.
    pub guard: GuardSettings,
    /// Its last description, encoded and in Base64, while a file may need it to return from the trash.
    pub description: Option<String>,
    /// The IRI of the access rights that last restricted it.
    pub withdrawn_rights: Option<String>,
    /// Whether it was or may have been restricted, and nobody has stated that it is public.
    pub may_be_restricted: bool,
    /// The hash of the last fields that came together with a file, as from `dela put --new`.
    pub last_fields: Option<String>,
    /// The hashes of the values that the files gave its description.
    pub filled_in: BTreeSet<String>,
    /// By job, the time up to which a person has seen the removals of personal data from its files.
    pub reviewed_removals: BTreeMap<String, Timestamp>,
    /// Whether the files' former names are yet to be read from the signed records, as after an import.
    pub lacks_former_names: bool,
    /// Whether a damaged state has been set aside, and no person has dealt with that.
    #[serde(skip)]
    pub is_damaged: bool,
}

/// How the node treats a sharp change in the files of a dataset.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct GuardSettings {
    /// Whether a program's upload is held for a sharp change, as a link's file always is.
    pub holds_uploads: bool,
    /// Whether the tables may lose most of their rows without a concern.
    pub may_shrink: bool,
    /// What happens to the last edition of a period, when its source starts again.
    #[serde(default)]
    pub closed_periods: ClosedPeriods,
}

/// Staff's answer for a dataset's closed periods.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ClosedPeriods {
    /// Each is held for a decision.
    #[default]
    Ask,
    /// Each becomes a part of its file's table.
    Publish,
    /// Each expires like any other edition.
    Discard,
}

impl ClosedPeriods {
    /// All answers, with their names.
    pub const NAMED: [(&str, Self); 3] =
        [("ask", Self::Ask), ("publish", Self::Publish), ("discard", Self::Discard)];

    /// Returns its name in the API.
    pub const fn name(self) -> &'static str {
        Self::NAMED[self as usize].0
    }
}

impl GuardSettings {
    /// Returns whether they turn off a rule in the contracts of all the dataset's files.
    #[doc(hidden)]
    pub fn relaxes(self, rule: Rule) -> bool {
        self.may_shrink && rule == Rule::Rows
    }
}

/// An edition whose bytes are gone. Stores keep its first rows, so a removal must be able to name it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExpiredEdition {
    /// Its file, if the state still has that.
    pub file: Option<FileKey>,
    /// The name that it had.
    pub name: String,
    /// The hash of its bytes.
    pub hash: FileId,
    /// When it was published.
    pub issued_at: Timestamp,
}

impl State {
    /// Returns the most cautious state, in place of one that was damaged.
    pub fn after_damage() -> Self {
        let guard = GuardSettings { holds_uploads: true, ..GuardSettings::default() };
        Self { guard, may_be_restricted: true, ..Self::default() }
    }

    /// Returns the file with a name, whether it is public or not.
    pub fn file(&self, name: &str) -> Option<&File> {
        self.position(name).map(|position| &self.files[position])
    }

    /// Returns the public file with a name.
    pub fn public_file(&self, name: &str) -> Option<&File> {
        self.file(name).filter(|file| file.is_public())
    }

    /// Returns the public files.
    pub fn public_files(&self) -> impl Iterator<Item = &File> {
        self.files.iter().filter(|file| file.is_public())
    }

    /// Returns the file with a key.
    pub fn file_by_key(&self, key: FileKey) -> Option<&File> {
        self.files.iter().find(|file| file.key == key)
    }

    /// Returns the redaction rules of the file with a name, if anybody has decided on them.
    pub fn rules_of(&self, name: &str) -> Option<&FileRules> {
        self.rules.file(self.file(name)?.key)
    }

    /// Returns the held editions, each with its file.
    pub fn holds(&self) -> impl Iterator<Item = (&File, &Hold)> {
        self.files.iter().filter_map(|file| Some((file, file.hold.as_ref()?)))
    }

    /// Returns the held edition that would be published under a name, with its file.
    pub fn hold_named(&self, name: &str) -> Option<(&File, &Hold)> {
        self.holds().find(|(_, hold)| hold.name == name)
    }

    /// Returns whether a held edition must be redacted before anybody but staff can have it.
    pub fn is_original(&self, file: &File, hold: &Hold) -> bool {
        if let Some(closed_from) = hold.closed_from {
            // It was public under the rules of its time, so only later rules matter.
            let has_later_rule = |file: &File| {
                self.rules.rules_of(file.key).any(|(_, since)| since > closed_from.issued_at)
            };
            return has_later_rule(file) || self.closed_file(hold).is_some_and(has_later_rule);
        }
        let has_rules = |file: &File| self.rules.rules_of(file.key).next().is_some();
        // A hold that renames its file also follows the rules of the new name.
        hold.is_original || has_rules(file) || self.file(&hold.name).is_some_and(has_rules)
    }

    /// Returns the hashes of the public editions.
    pub fn public_hashes(&self) -> BTreeSet<FileId> {
        self.files.iter().flat_map(|file| &file.editions).map(|edition| edition.hash).collect()
    }

    /// Returns whether its public files are exactly those of a signed list.
    pub fn agrees_with(&self, signed: &[DataFile]) -> bool {
        self.public_files().count() == signed.len()
            && self.public_files().zip(signed).all(|(file, signed)| file.agrees_with(signed))
    }

    pub(crate) fn position(&self, name: &str) -> Option<usize> {
        let hash = name_hash(name);
        self.files.iter().position(|file| file.name_hash == hash)
    }

    /// Returns the position of the file with a name, and adds that file if there is none.
    pub fn ensure_file(&mut self, name: &str, known_removal: Option<Timestamp>) -> usize {
        let position = self.ensure_unnamed_file(name_hash(name), known_removal);
        name.clone_into(&mut self.files[position].name);
        position
    }

    /// Like [`Self::ensure_file`], for a name of which only the hash is known.
    pub fn ensure_unnamed_file(&mut self, name: Digest, known_removal: Option<Timestamp>) -> usize {
        if let Some(position) = self.files.iter().position(|file| file.name_hash == name) {
            return position;
        }

        let mut key = FileKey::first(name);
        while self.file_by_key(key).is_some() {
            key = key.next();
        }
        self.files.push(File::new(key, name, known_removal));
        self.files.len() - 1
    }

    /// Separates a file from its past, when another file takes its place. Whatever it has in the trash
    /// then belongs to a file without a name, which has the same rules.
    pub(crate) fn detach_past(&mut self, key: FileKey) {
        let has_trash = self.trash.iter().any(|entry| entry.file == Some(key));
        let new_owner = if has_trash { Some(self.add_displaced_copy(key)) } else { None };

        let trash_owners = self.trash.iter_mut().map(|entry| &mut entry.file);
        let expired_owners = self.expired.iter_mut().map(|edition| &mut edition.file);
        for owner in trash_owners.chain(expired_owners) {
            if *owner == Some(key) {
                *owner = new_owner;
            }
        }
    }

    /// Adds a displaced file that remembers the names and the rules of another, and returns its key.
    fn add_displaced_copy(&mut self, original_key: FileKey) -> FileKey {
        let key = self.unused_key_after(original_key);
        let mut displaced = File::new(key, key.first_name(), None);
        displaced.is_displaced = true;
        if let Some(original) = self.file_by_key(original_key) {
            let names = [&original.name].into_iter().chain(&original.former_names);
            displaced.former_names = names.filter(|name| !name.is_empty()).cloned().collect();
            displaced.known_removal = original.known_removal;
        }

        self.files.push(displaced);
        self.rules.inherit(key, original_key);
        key
    }

    /// Returns the next key that no file has, either as its key or as the hash of its name.
    fn unused_key_after(&self, key: FileKey) -> FileKey {
        let is_taken = |key: FileKey| {
            self.files.iter().any(|file| file.key == key || file.name_hash == key.first_name())
        };
        let mut candidate = key.next();
        while is_taken(candidate) {
            candidate = candidate.next();
        }
        candidate
    }
}
