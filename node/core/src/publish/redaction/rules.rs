//! The stored redaction rules of each file.
//!
//! Invariants:
//! - Rules outlive their file. Only a person's explicit change ends them.
//! - Each redacted edition is signed with the time of its rules. Stored rules that are older, as after
//!   a restore, count as lost.

use std::cmp::Reverse;
use std::path::PathBuf;
use std::time::Duration;

use dela_catalogue::language::Language;
use dela_files::EditionSchema;
use dela_os::atomic_file::list_folder;
use dela_os::clock::now;
use dela_os::data_folder;
use dela_os::state_file::{StateFile, Stored};
use dela_protocol::api::NewJob;
use dela_protocol::edition::DataFile;
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::removal::name_hash;
use dela_protocol::time::Timestamp;
use dela_tables::redaction::{Redaction, SourceTable, is_redacted};
use serde::{Deserialize, Serialize};

use super::{PlannedRules, RedactionChange};
use crate::files::cache::DatasetRef;
use crate::files::tables::file_schemas;
use crate::publish::editions::earlier_editions;
use crate::publish::redaction::Redactor;
use crate::publish::{EditionPlan, PublishError, in_language, refused};

const RULES: StateFile<StoredRules> = StateFile::declared("redactions/*");

/// A file's redaction rules.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct StoredRules {
    /// The rules, of which there may be none.
    pub redaction: Redaction,
    /// When a person last changed them. `None` if the file has never had any.
    pub changed_at: Option<Timestamp>,
    /// When a rule was last added.
    pub(super) tightened_at: Option<Timestamp>,
    /// Other files' rules up to this time have been taken over, or left out on purpose.
    pub(super) merged_at: Option<Timestamp>,
    /// Whether the file has had other rules, which this node no longer knows.
    #[serde(skip)]
    pub is_lost: bool,
}

impl StoredRules {
    /// Returns whether the file must not be published as it is submitted.
    pub fn are_in_force(&self) -> bool {
        self.is_lost || !self.redaction.rules.is_empty()
    }

    /// Returns whether nobody has ever decided on the file's redaction.
    pub(super) const fn are_unset(&self) -> bool {
        self.changed_at.is_none() && !self.is_lost
    }

    /// Returns the rules after a change. Adding to lost rules leaves them lost.
    pub(super) fn changed(
        &self,
        change: Option<&RedactionChange>,
        language: Language,
    ) -> Result<Self, PublishError> {
        let Some(change) = change else { return Ok(self.clone()) };
        let mut redaction = self.redaction.clone();
        let (rules, is_addition) = match change {
            RedactionChange::Add(rules) => (rules, true),
            RedactionChange::Replace(rules) => (rules, false),
            RedactionChange::Reviewed { redaction: reviewed, seen } => {
                redaction.take_layouts(reviewed);
                (&reviewed.rules, *seen != self.changed_at)
            }
        };
        if !is_addition {
            redaction.rules.clear();
            if rules.is_empty() {
                redaction = Redaction::default();
            }
        }
        let invalid = |reason| {
            refused(in_language(&reason, language), "nothing was changed; correct the rule")
        };
        redaction.add(rules).map_err(invalid)?;
        let is_lost = self.is_lost && is_addition;
        let is_same = redaction.rules == self.redaction.rules && is_lost == self.is_lost;
        let later = self.changed_at.unwrap_or_default().after(Duration::from_millis(1)).max(now());
        let changed_at = if is_same { self.changed_at } else { Some(later) };
        let is_known = |rule| self.redaction.rules.iter().any(|known| known.covers(rule));
        let hides_more = !self.is_lost && !redaction.rules.iter().all(is_known);
        let tightened_at = if hides_more { changed_at } else { self.tightened_at };
        let is_kept = |rule| redaction.rules.iter().any(|new| new.covers(rule));
        let merged_at =
            if self.redaction.rules.iter().all(is_kept) { self.merged_at } else { changed_at };
        Ok(Self { redaction, changed_at, tightened_at, merged_at, is_lost })
    }

    /// Adds the rules that other files have got since this one last took over any.
    pub(super) fn merge<'a>(
        &mut self,
        others: impl IntoIterator<Item = &'a Self>,
    ) -> Result<(), PublishError> {
        let since = self.merged_at;
        for other in others.into_iter().filter(|other| other.is_lost || other.tightened_at > since)
        {
            let before = self.redaction.rules.clone();
            self.redaction.merge(&other.redaction).map_err(|reason| {
                refused(reason.english, "remove some rules from the dataset's files")
            })?;
            self.is_lost |= other.is_lost;
            self.merged_at = self.merged_at.max(other.tightened_at);
            if self.redaction.rules != before {
                let later = self.changed_at.map(|at| at.after(Duration::from_millis(1)));
                self.changed_at = later.max(other.changed_at);
                self.tightened_at = self.changed_at;
            }
        }
        Ok(())
    }
}

impl Redactor {
    pub(super) fn rules_folder(&self) -> PathBuf {
        self.index.reader().removals().data_folder().join(data_folder::REDACTIONS)
    }

    fn rules_path(&self, dataset: EntityId, name: &str) -> PathBuf {
        self.rules_folder().join(format!("{dataset}-{}", name_hash(name)))
    }

    /// Returns the redaction rules of a file, which need not be shared yet. Reads the disk.
    pub fn redaction_rules(
        &self,
        dataset: EntityId,
        name: &str,
    ) -> Result<StoredRules, PublishError> {
        let mut rules = match RULES.read(&self.rules_path(dataset, name))? {
            Stored::Present(rules) => rules,
            Stored::Missing => StoredRules::default(),
            Stored::Lost => StoredRules { is_lost: true, ..StoredRules::default() },
        };
        let named = DatasetRef { agency: self.index.own(), dataset };
        let signed = file_schemas(&self.index, named, name)?
            .into_iter()
            .flat_map(|schemas| schemas.editions);
        let redacted = signed
            .filter_map(|(_, json)| EditionSchema::decode(&json))
            .filter(|schema| is_redacted(&schema.tables));
        let signed_at = redacted.map(|schema| schema.rules_changed_at.unwrap_or_default()).max();
        if signed_at > rules.changed_at {
            rules.is_lost = true;
            rules.changed_at = signed_at;
        }
        Ok(rules)
    }

    /// Returns the earlier editions of a file that were published before one of its rules was added.
    /// Reads the disk.
    pub fn less_redacted_editions(
        &self,
        dataset: EntityId,
        file: &DataFile,
    ) -> Result<Vec<FileId>, PublishError> {
        let rules = self.redaction_rules(dataset, &file.name)?;
        if !rules.are_in_force() {
            return Ok(Vec::new());
        }
        let signed = file_schemas(
            &self.index,
            DatasetRef { agency: self.index.own(), dataset },
            &file.name,
        )?;
        let mut earlier = earlier_editions(file);
        earlier.retain(|edition| {
            let schema = signed
                .as_ref()
                .and_then(|signed| signed.of(edition))
                .and_then(EditionSchema::decode);
            schema.is_none_or(|schema| {
                !is_redacted(&schema.tables)
                    || schema.rules_changed_at.is_some_and(|at| Some(at) < rules.tightened_at)
            })
        });
        Ok(earlier)
    }

    /// Returns the rules that a new file starts with, and the file that they come from: the previous one
    /// in its series, or else the last with the same columns. Rules that were since added to other such
    /// files are included.
    pub(super) fn inherited_rules(
        &self,
        dataset: EntityId,
        series: Option<&str>,
        tables: &[SourceTable],
    ) -> Result<(Option<String>, StoredRules), PublishError> {
        let mut sources = Vec::new();
        for name in series.into_iter().flat_map(|previous| [previous, NewJob::EVERY_FILE]) {
            sources.push((name.to_owned(), self.redaction_rules(dataset, name)?));
        }
        for file in
            self.own_files.signed(&dataset)?.into_iter().rev().filter(|_| !tables.is_empty())
        {
            let rules = self.redaction_rules(dataset, &file.name)?;
            if rules.is_lost || rules.redaction.is_made_for(tables) {
                sources.push((file.name, rules));
            }
        }
        // Removed files are among these.
        let mut stored = Vec::new();
        for path in list_folder(&self.rules_folder())? {
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            if name.starts_with(&dataset.to_string()) && path.extension().is_none() {
                stored.extend(
                    RULES
                        .read(&path)?
                        .present()
                        .filter(|rules| rules.redaction.is_made_for(tables)),
                );
            }
        }
        stored.sort_by_key(|rules| Reverse(rules.changed_at));
        let all = || sources.iter().map(|(_, rules)| rules).chain(&stored);
        let mut rules = all().next().cloned().unwrap_or_default();
        rules.merge(all())?;
        let source = sources.into_iter().find(|(_, other)| other.are_in_force());
        Ok((source.map(|(name, _)| name), rules))
    }

    /// Stores a file's rules. The caller holds the publishing lock.
    pub(crate) fn save_rules(
        &self,
        dataset: EntityId,
        name: &str,
        rules: &StoredRules,
    ) -> Result<(), PublishError> {
        if rules.is_lost || rules.are_unset() {
            return Ok(());
        }
        if rules.are_in_force() {
            self.held.mark_as_original(&dataset, name)?;
        }
        Ok(RULES.write(&self.rules_path(dataset, name), rules)?)
    }

    /// Fails unless a plan was made under the rules that its file has now. The caller holds the
    /// publishing lock.
    pub(crate) fn check_rules(
        &self,
        dataset: EntityId,
        plan: &EditionPlan,
    ) -> Result<(), PublishError> {
        let file = &plan.file;
        let PlannedRules { before, after, rewrites, .. } = &*file.rules;
        let current = self.rules_for(dataset, &file.name, file.replaces.as_deref())?;
        let covers = |rule| after.redaction.rules.iter().any(|planned| planned.covers(rule));
        let is_planned = (current.changed_at == before.changed_at
            && current.is_lost == before.is_lost)
            || (!current.is_lost && current.redaction.rules.iter().all(covers));
        if !is_planned || rewrites.is_some_and(|source| Some(source) != plan.comparison.public) {
            return Err(refused(
                format!(
                    "\"{}\" has redaction rules or an edition that this request did not see",
                    file.name
                ),
                format!("nothing was shared; upload the file to the dataset {dataset}"),
            ));
        }
        let is_revert = !plan.is_submitted && !plan.comparison.is_same && rewrites.is_none();
        if is_revert
            && self
                .less_redacted_editions(
                    dataset,
                    &self
                        .own_files
                        .signed_file(dataset, file.replaces.as_ref().unwrap_or(&file.name))?,
                )?
                .contains(&file.edition.file)
        {
            return Err(refused(
                format!("\"{}\" has redaction rules that are newer than that edition", file.name),
                "download the edition and upload it, so that the rules are applied",
            ));
        }
        Ok(())
    }

    /// Returns the rules for a file that may replace one with another name.
    pub(super) fn rules_for(
        &self,
        dataset: EntityId,
        name: &str,
        replaces: Option<&str>,
    ) -> Result<StoredRules, PublishError> {
        let own = self.redaction_rules(dataset, name)?;
        let former = replaces.map(|former| self.redaction_rules(dataset, former)).transpose()?;
        Ok(former
            .filter(|former| former.is_lost || (former.changed_at > own.changed_at && !own.is_lost))
            .unwrap_or(own))
    }
}
