//! Finds the redaction rules of a file, and those that a new file takes over from its series.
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
use dela_os::clock::now;
use dela_os::data_folder;
use dela_protocol::api::NewJob;
use dela_protocol::edition::DataFile;
use dela_protocol::id::{Digest, EntityId};
use dela_protocol::removal::name_hash;
use dela_protocol::time::Timestamp;
use dela_tables::redaction::{Redaction, Rule, SourceTable, is_redacted};

use super::list::{ListedFile, RuleList};
use super::{PlannedRules, RedactionChange, Redactor, lost_rules};
use crate::files::cache::DatasetRef;
use crate::files::tables::file_schemas;
use crate::publish::series::{Candidate, Scope, Series, series_of};
use crate::publish::{EditionPlan, PublishError, in_language, refused};

/// The redaction rules of one file.
#[derive(Debug, Clone, Default, PartialEq)]
#[non_exhaustive]
pub struct StoredRules {
    /// The rules, of which there may be none.
    pub redaction: Redaction,
    /// When a person last changed them. `None` if the file has never had any.
    pub changed_at: Option<Timestamp>,
    /// Whether the file has had other rules, which this node no longer knows.
    pub is_lost: bool,
    /// See [`ListedFile::settled_at`].
    pub(super) settled_at: Option<Timestamp>,
    /// The rules that its public edition has been redacted by, and their time.
    pub(super) applied: Vec<Rule>,
    pub(super) applied_at: Option<Timestamp>,
    /// Whether they replace lost rules, which the public edition is then taken to follow.
    is_restated: bool,
}

/// The rules of a series.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct SeriesRules {
    /// Each rule, with the names of the files that lack it.
    pub rules: Vec<(Rule, Vec<String>)>,
    /// Whether some file has had rules that this node no longer knows.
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

    /// Returns those of some rules that the public edition has not been redacted by.
    pub(super) fn unapplied<'a>(&'a self, rules: &'a [Rule]) -> impl Iterator<Item = &'a Rule> {
        rules.iter().filter(|rule| !self.applied.iter().any(|applied| applied.covers(rule)))
    }

    /// Returns a time that is later than its last change, whatever the clock shows.
    pub(super) fn next_time(&self) -> Timestamp {
        self.changed_at.unwrap_or_default().after(Duration::from_millis(1)).max(now())
    }

    /// Returns the rules after a change. Adding to lost rules leaves them lost.
    pub(super) fn changed(
        &self,
        change: Option<&RedactionChange>,
        language: Language,
    ) -> Result<Self, PublishError> {
        let invalid = |reason| {
            refused(in_language(&reason, language), "nothing was changed; correct the rule")
        };
        let mut next = self.clone();
        let (rules, is_addition) = match change {
            None => return Ok(next),
            Some(RedactionChange::Add(rules)) => (rules, true),
            Some(RedactionChange::Replace(rules)) => (rules, false),
            Some(RedactionChange::Rename { columns, added }) => {
                // A new file has no rules until it has taken over those of its series.
                if self.redaction.rules.is_empty() {
                    return Ok(next);
                }
                for (old, new) in columns {
                    next.redaction.rename_column(old, new).map_err(invalid)?;
                }
                (added, true)
            }
            Some(RedactionChange::Copy(other)) => {
                next.redaction.learn_from(other);
                (&other.rules, true)
            }
            Some(RedactionChange::Reviewed { redaction, seen }) => {
                next.redaction.take_layouts(redaction);
                // A colleague's change during the review must not be undone.
                (&redaction.rules, *seen != self.changed_at)
            }
        };

        if !is_addition {
            next.redaction.rules.clear();
            if rules.is_empty() {
                next.redaction = Redaction::default();
            }
            next.is_restated = self.is_lost;
            next.is_lost = false;
        }
        next.redaction.add(rules).map_err(invalid)?;

        let covers_all = |own: &Self, other: &Self| {
            let is_covered = |rule| own.redaction.rules.iter().any(|known| known.covers(rule));
            other.redaction.rules.iter().all(is_covered)
        };
        let drops_rules = next.is_restated || !covers_all(&next, self);
        if drops_rules || !covers_all(self, &next) {
            next.changed_at = Some(self.next_time());
        }
        if drops_rules {
            next.settled_at = next.changed_at;
        }
        Ok(next)
    }

    /// Returns the rules with a filter that a replacement lacks, which may be an oversight.
    pub(super) fn ended_by(&self, change: Option<&RedactionChange>) -> Vec<Rule> {
        let Some(RedactionChange::Replace(new)) = change else { return Vec::new() };
        if self.is_lost || new.is_empty() {
            return Vec::new();
        }
        let is_ended = |old: &&Rule| !new.iter().any(|rule| rule.has_values_of(old));
        self.redaction.rules.iter().filter(is_ended).cloned().collect()
    }

    /// Adds the rules that another file has got since these were settled.
    fn take_over(&mut self, list: &RuleList, other: &ListedFile) -> Result<(), PublishError> {
        let is_new = |since: Timestamp| Some(since) > self.settled_at;
        let rules = list.rules_of(other.name).filter(|(_, since)| is_new(*since));
        let rules: Vec<Rule> = rules.map(|(rule, _)| rule.clone()).collect();

        let before = self.redaction.rules.clone();
        self.redaction.add(&rules).map_err(|reason| {
            refused(reason.english, "remove some rules from the dataset's files")
        })?;
        if self.redaction.rules != before {
            self.redaction.learn_from(&other.originals);
            let later = self.changed_at.map(|at| at.after(Duration::from_millis(1)));
            self.changed_at = later.max(other.changed_at);
        }
        Ok(())
    }

    /// Reads the entry of a file, without regard to its editions.
    fn listed(list: &RuleList, name: Digest) -> Self {
        let Some(file) = list.file(name) else {
            return Self { is_lost: list.was_lost, ..Self::default() };
        };
        let mut redaction = file.originals.clone();
        redaction.rules = list.rules_of(name).map(|(rule, _)| rule.clone()).collect();
        let ListedFile { changed_at, settled_at, is_lost, .. } = *file;
        Self { redaction, changed_at, is_lost, settled_at, ..Self::default() }
    }
}

/// A dataset's rules and files at one moment.
pub(super) struct DatasetRules<'a> {
    redactor: &'a Redactor,
    dataset: EntityId,
    list: RuleList,
    pub(super) files: Vec<DataFile>,
}

impl DatasetRules<'_> {
    /// Returns the rules of a file, which need not be shared.
    pub(super) fn of(&self, name: &str) -> Result<StoredRules, PublishError> {
        let mut rules = StoredRules::listed(&self.list, name_hash(name));
        let index = &self.redactor.index;
        let named = DatasetRef { agency: index.own(), dataset: self.dataset };
        let Some(signed) = file_schemas(index, named, name)? else { return Ok(rules) };
        let time_of = |json: &_| {
            let schema = EditionSchema::decode(json)?;
            is_redacted(&schema.tables).then(|| schema.rules_changed_at.unwrap_or_default())
        };

        let signed_at = signed.editions.iter().filter_map(|(_, json)| time_of(json)).max();
        if signed_at > rules.changed_at {
            rules.is_lost = true;
            rules.changed_at = signed_at;
        }

        let newest = self.files.iter().find(|file| file.name == name).and_then(DataFile::newest);
        rules.applied_at = newest.and_then(|newest| time_of(signed.of(&newest.file)?));
        let applied = self.list.rules_of(name_hash(name));
        let applied = applied.filter(|(_, since)| Some(*since) <= rules.applied_at);
        rules.applied = applied.map(|(rule, _)| rule.clone()).collect();
        Ok(rules)
    }

    /// Returns the rules that a new file starts with, and the file that they come from. `series` begins
    /// with its predecessor, and `tables` are its own if it has been read.
    fn inherited(
        &self,
        own: StoredRules,
        series: &[&str],
        is_from_folder: bool,
        tables: &[SourceTable],
    ) -> Result<(Option<String>, StoredRules), PublishError> {
        let folder = is_from_folder.then_some(NewJob::EVERY_FILE);
        let related: Vec<&str> = series.iter().copied().chain(folder).collect();
        let mut sources: Vec<_> =
            related.iter().filter_map(|name| self.list.file(name_hash(name))).collect();

        // Public files show neither the columns that are left out, nor the files that were removed.
        let mut alike: Vec<_> = self.list.files.iter().collect();
        alike.retain(|file| {
            StoredRules::listed(&self.list, file.name).redaction.is_made_for(tables)
        });
        alike.sort_by_key(|file| Reverse(file.changed_at));
        sources.extend(alike);

        // Ending the redaction of one file does not end that of its series, unless a folder follows it.
        let has_rules = |file: &&&ListedFile| self.list.rules_of(file.name).next().is_some();
        let is_shared =
            |file: &&&ListedFile| series.iter().any(|name| name_hash(name) == file.name);
        let with_rules = sources.iter().filter(is_shared).find(has_rules);
        let first = if is_from_folder { sources.first() } else { with_rules.or(sources.first()) };
        let mut rules = match first {
            Some(first) if own.are_unset() => StoredRules::listed(&self.list, first.name),
            _ => own,
        };
        for source in &sources {
            rules.take_over(&self.list, source)?;
            rules.is_lost |= source.is_lost;
        }
        for source in &sources {
            rules.redaction.accept_values_of(&source.originals);
        }

        // The columns of lost rules are unknown, so they may be meant for any table.
        let mut source = None;
        for file in self.files.iter().rev() {
            let other = self.of(&file.name)?;
            let is_source = sources.iter().any(|source| source.name == name_hash(&file.name));
            let is_lost = other.is_lost && (!tables.is_empty() || series.contains(&&*file.name));
            rules.is_lost |= is_lost;
            if source.is_none() && (is_lost || (is_source && other.are_in_force())) {
                source = Some(file.name.clone());
            }
        }
        Ok((source, rules))
    }
}

impl Redactor {
    pub(super) fn folder(&self) -> PathBuf {
        self.index.reader().removals().data_folder().join(data_folder::REDACTIONS)
    }

    pub(super) fn open(&self, dataset: EntityId) -> Result<DatasetRules<'_>, PublishError> {
        let list = RuleList::read(&self.folder(), dataset)?;
        Ok(DatasetRules { redactor: self, dataset, list, files: self.own_files.signed(&dataset)? })
    }

    /// Returns the redaction rules of a file, which need not be shared yet.
    pub fn redaction_rules(
        &self,
        dataset: EntityId,
        name: &str,
    ) -> Result<StoredRules, PublishError> {
        self.open(dataset)?.of(name)
    }

    /// Returns the rules of a series. A folder that has no file yet has those that wait for its first.
    pub fn series_rules(
        &self,
        dataset: EntityId,
        series: &Series,
    ) -> Result<SeriesRules, PublishError> {
        let all = self.open(dataset)?;
        let folder = [NewJob::EVERY_FILE.to_owned()];
        let names = if series.files.is_empty() { &folder[..] } else { &series.files };
        let files = names.iter().map(|name| Ok((name, all.of(name)?)));
        let files = files.collect::<Result<Vec<_>, PublishError>>()?;

        let mut found = SeriesRules::default();
        for (_, own) in files.iter().rev() {
            found.is_lost |= own.is_lost;
            for rule in &own.redaction.rules {
                if found.rules.iter().any(|(listed, _)| listed == rule) {
                    continue;
                }
                let has_it =
                    |other: &StoredRules| other.redaction.rules.iter().any(|it| it.covers(rule));
                let lacking = files.iter().filter(|(_, other)| !has_it(other));
                found
                    .rules
                    .push((rule.clone(), lacking.map(|(name, _)| (*name).clone()).collect()));
            }
        }
        Ok(found)
    }

    /// Returns the rules for a file that has no public edition, and the file that they come from.
    pub(super) fn inherited_rules(
        &self,
        dataset: EntityId,
        own: StoredRules,
        candidate: &Candidate,
        tables: &[SourceTable],
    ) -> Result<(Option<String>, StoredRules), PublishError> {
        let all = self.open(dataset)?;
        let series = series_of(&self.index, dataset, &all.files, candidate)?;
        let series: Vec<&str> = series.iter().map(|file| file.name.as_str()).collect();
        all.inherited(own, &series, candidate.is_from_folder(), tables)
    }

    /// Returns today's rules for a file that returns from the trash.
    pub(crate) fn rules_on_return(
        &self,
        dataset: EntityId,
        candidate: &Candidate,
        tables: &[SourceTable],
    ) -> Result<Redaction, PublishError> {
        let own = self.redaction_rules(dataset, candidate.name())?;
        let (_, today) = self.inherited_rules(dataset, own, candidate, tables)?;
        let with_folder = self.with_folder_rules(dataset, today.clone())?.redaction;
        let mut added = with_folder.rules.iter().filter(|it| !today.redaction.rules.contains(it));
        Ok(if added.any(|rule| rule.fits(tables)) { with_folder } else { today.redaction })
    }

    /// Returns the rules that a file had been redacted by at some time, each with its own time.
    pub(crate) fn rules_applied_by(
        &self,
        dataset: EntityId,
        name: &str,
        time: Timestamp,
    ) -> Result<Vec<(Rule, Timestamp)>, PublishError> {
        let list = RuleList::read(&self.folder(), dataset)?;
        let Some(file) = list.file(name_hash(name)) else { return Ok(Vec::new()) };
        let rules = list.rules_of(file.name);
        let applied =
            rules.filter(|(rule, since)| *since <= time && file.originals.has_tried(rule));
        Ok(applied.map(|(rule, since)| (rule.clone(), since)).collect())
    }

    /// Returns the rules of a dataset's other files that hide rows there, or have not been tried yet.
    pub(super) fn rules_needed_beside(
        &self,
        dataset: EntityId,
        name: &str,
    ) -> Result<Vec<Rule>, PublishError> {
        let all = self.open(dataset)?;
        let mut needed = Vec::new();
        for file in all.files.iter().filter(|file| file.name != name) {
            let redaction = StoredRules::listed(&all.list, name_hash(&file.name)).redaction;
            needed.extend(redaction.rules.iter().filter(|rule| !redaction.is_idle(rule)).cloned());
        }
        Ok(needed)
    }

    /// Adds the rules that wait for all files of a folder.
    pub(super) fn with_folder_rules(
        &self,
        dataset: EntityId,
        mut own: StoredRules,
    ) -> Result<StoredRules, PublishError> {
        let list = RuleList::read(&self.folder(), dataset)?;
        if let Some(folder) = list.file(name_hash(NewJob::EVERY_FILE)) {
            own.take_over(&list, folder)?;
            own.is_lost |= folder.is_lost;
        }
        Ok(own)
    }

    /// Returns the rules that the next edition or file in a scope would get.
    pub(super) fn next_rules(
        &self,
        dataset: EntityId,
        scope: &Scope,
    ) -> Result<StoredRules, PublishError> {
        let all = self.open(dataset)?;
        let rules = match scope {
            Scope::File(name) => all.of(name)?,
            Scope::Series(series) => {
                let names: Vec<&str> = series.files.iter().rev().map(String::as_str).collect();
                all.inherited(StoredRules::default(), &names, series.is_folder, &[])?.1
            }
        };
        if rules.is_lost {
            return Err(refused(lost_rules().english, "use `dela redact --replace-rules`"));
        }
        Ok(rules)
    }

    /// Stores the rules of some files, all at once. The caller holds the publishing lock.
    pub(crate) fn save_rules(
        &self,
        dataset: EntityId,
        files: &[(&str, &StoredRules)],
    ) -> Result<(), PublishError> {
        let mut known =
            files.iter().filter(|(_, rules)| !rules.is_lost && !rules.are_unset()).peekable();
        if known.peek().is_none() {
            return Ok(());
        }

        let DatasetRules { mut list, files: shared, .. } = self.open(dataset)?;
        for (name, rules) in known {
            if rules.are_in_force() {
                self.held.mark_as_original(&dataset, name)?;
            }
            let StoredRules { changed_at, settled_at, .. } = **rules;
            let since =
                if rules.is_restated { rules.applied_at.or(changed_at) } else { changed_at };
            let originals = rules.redaction.clone();
            let name = name_hash(name);
            let file = ListedFile { name, changed_at, settled_at, is_lost: false, originals };
            list.set(file, since.unwrap_or_default());
        }

        let mut tables = shared.iter().filter(|file| file.has_table());
        list.was_lost &= tables.any(|file| list.file(name_hash(&file.name)).is_none());
        Ok(list.write(&self.folder(), dataset)?)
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

        let is_unchanged =
            current.changed_at == before.changed_at && current.is_lost == before.is_lost;
        let covers = |rule| after.redaction.rules.iter().any(|planned| planned.covers(rule));
        let has_all_rules = !current.is_lost && current.redaction.rules.iter().all(covers);
        let is_superseded = rewrites.is_some() && *rewrites != plan.replaced_edition();
        if (is_unchanged || has_all_rules) && !is_superseded {
            return Ok(());
        }
        Err(refused(
            format!(
                "\"{}\" has redaction rules or an edition that this request did not see",
                file.name
            ),
            format!("nothing was shared; upload the file to the dataset {dataset}"),
        ))
    }

    /// Returns the rules for a file that may replace one with another name.
    pub(super) fn rules_for(
        &self,
        dataset: EntityId,
        name: &str,
        replaces: Option<&str>,
    ) -> Result<StoredRules, PublishError> {
        let all = self.open(dataset)?;
        let own = all.of(name)?;
        let Some(former) = replaces else { return Ok(own) };
        let former = all.of(former)?;
        let is_later = former.changed_at > own.changed_at && !own.is_lost;
        Ok(if former.is_lost || is_later { former } else { own })
    }
}
