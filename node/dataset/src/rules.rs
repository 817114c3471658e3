//! The redaction rules of a dataset's files.
//!
//! Invariant: rules outlive their file. Only a person's explicit change ends them.

use dela_protocol::time::Timestamp;
use dela_tables::redaction::{Redaction, Rule};
use serde::{Deserialize, Serialize};

use crate::FileKey;

/// A dataset's rules. Each is listed once, with the files that it applies to.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RuleList {
    rules: Vec<ScopedRule>,
    /// The files whose redaction somebody has decided on, including removed and future ones.
    pub files: Vec<FileRules>,
    /// Whether an earlier list was lost, so that any file that is not listed may have had rules.
    pub was_lost: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct ScopedRule {
    rule: Rule,
    /// The files that it applies to, and since when.
    files: Vec<(FileKey, Timestamp)>,
}

/// The redaction of one file.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FileRules {
    /// The file.
    #[serde(alias = "name")]
    pub key: FileKey,
    /// When a person last changed its rules.
    pub changed_at: Option<Timestamp>,
    /// Other files' rules up to this time are known, and any that it lacks are left out on purpose.
    pub settled_at: Option<Timestamp>,
    /// Whether it has had other rules, which are no longer known.
    pub is_lost: bool,
    /// The layouts of its originals and the facts about them. In the list, it has no rules.
    pub originals: Redaction,
}

impl RuleList {
    /// Returns the entry of a file.
    pub fn file(&self, key: FileKey) -> Option<&FileRules> {
        self.files.iter().find(|file| file.key == key)
    }

    /// Returns the rules of a file, each with the time since which it applies.
    pub fn rules_of(&self, key: FileKey) -> impl Iterator<Item = (&Rule, Timestamp)> {
        self.rules.iter().filter_map(move |scoped| {
            let (_, since) = scoped.files.iter().find(|(file, _)| *file == key)?;
            Some((&scoped.rule, *since))
        })
    }

    /// Gives a file exactly the rules in its `originals`. Those that are new to it apply `since` then.
    pub fn set(&mut self, mut file: FileRules, since: Timestamp) {
        let key = file.key;
        let rules = core::mem::take(&mut file.originals.rules);
        self.retain_rules(key, |rule| rules.contains(rule));
        for rule in rules {
            self.add_rule(key, rule, since);
        }

        self.files.retain(|other| other.key != key);
        self.files.push(file);
    }

    /// Adds to the file `to` the rules that the file `from` has in `source`.
    pub fn merge(&mut self, to: FileKey, source: &Self, from: FileKey) {
        let Some(donor) = source.file(from) else { return };
        let Some(receiver) = self.files.iter_mut().find(|file| file.key == to) else {
            // The file has no rules yet, so it gets an exact copy.
            self.files.push(FileRules { key: to, ..donor.clone() });
            for (rule, since) in source.rules_of(from) {
                self.add_rule(to, rule.clone(), since);
            }
            return;
        };

        receiver.is_lost |= donor.is_lost;
        let receiver_changed_at = receiver.changed_at.unwrap_or_default();
        let donor_rules = source.rules_of(from).map(|(rule, _)| rule);
        let missing: Vec<Rule> =
            donor_rules.filter(|rule| !self.covers(to, rule)).cloned().collect();
        if missing.is_empty() {
            return;
        }

        // No edition of the file has been redacted by these, so they must be newer than all its rules.
        let after_last_change = receiver_changed_at.after(core::time::Duration::from_millis(1));
        let since = after_last_change.max(donor.changed_at.unwrap_or_default());
        for rule in missing {
            self.add_rule(to, rule, since);
        }
        for receiver in self.files.iter_mut().filter(|file| file.key == to) {
            receiver.changed_at = Some(since);
        }
    }

    /// Adds to the file `to` the rules that the file `from` has in this list.
    pub(crate) fn inherit(&mut self, to: FileKey, from: FileKey) {
        let snapshot = self.clone();
        self.merge(to, &snapshot, from);
    }

    /// Returns whether one of a file's rules hides all that `rule` does.
    fn covers(&self, key: FileKey, rule: &Rule) -> bool {
        self.rules_of(key).any(|(known, _)| known.covers(rule))
    }

    /// Forgets a file.
    pub(crate) fn remove(&mut self, key: FileKey) {
        self.retain_rules(key, |_| false);
        self.files.retain(|file| file.key != key);
    }

    /// Returns whether bytes that were redacted by `applied` may be published as an edition of a file.
    pub(crate) fn allow(&self, key: FileKey, applied: &[Rule]) -> bool {
        let is_lost = self.file(key).map_or(self.was_lost, |file| file.is_lost);
        !is_lost
            && self
                .rules_of(key)
                .all(|(rule, _)| applied.iter().any(|applied_rule| applied_rule.covers(rule)))
    }

    fn add_rule(&mut self, key: FileKey, rule: Rule, since: Timestamp) {
        match self.rules.iter_mut().find(|scoped| scoped.rule == rule) {
            Some(scoped) if scoped.files.iter().any(|(other, _)| *other == key) => {}
            Some(scoped) => scoped.files.push((key, since)),
            None => self.rules.push(ScopedRule { rule, files: vec![(key, since)] }),
        }
    }

    fn retain_rules(&mut self, key: FileKey, is_kept: impl Fn(&Rule) -> bool) {
        for scoped in self.rules.iter_mut().filter(|scoped| !is_kept(&scoped.rule)) {
            scoped.files.retain(|(other, _)| *other != key);
        }
        self.rules.retain(|scoped| !scoped.files.is_empty());
    }
}
