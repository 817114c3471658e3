//! Finds the redaction rules of a file, and those that a new file takes over from its series.
//!
//! Invariants:
//! - Rules outlive their file. Only a person's explicit change ends them.
//! - Each redacted edition is signed with the time of its rules. Stored rules that are older, as after
//!   a restore, count as lost.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use dela_catalogue::language::Language;
use dela_dataset::{Event, FileKey, FileRules, RuleList, State, TrashEntry};
use dela_files::EditionSchema;
use dela_os::clock::now;
use dela_protocol::api::NewJob;
use dela_protocol::edition::DataFile;
use dela_protocol::id::EntityId;
use dela_protocol::time::Timestamp;
use dela_tables::redaction::{Redaction, Rule, SourceTable, is_redacted};

use super::{PlannedRules, RedactionChange, Redactor, lost_rules};
use crate::files::cache::DatasetRef;
use crate::files::tables::file_schemas;
use crate::publish::series::{Candidate, Scope, Series, series_of};
use crate::publish::{DatasetState, EditionPlan, PublishError, in_language, refused};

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
    /// See [`FileRules::settled_at`].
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
    pub(super) fn with_change(
        &self,
        change: Option<&RedactionChange>,
        language: Language,
    ) -> Result<Self, PublishError> {
        let invalid_rule = |reason| {
            refused(in_language(&reason, language), "nothing was changed; correct the rule")
        };
        let mut next = self.clone();
        let Some(change) = change else { return Ok(next) };

        let mut keeps_old_rules = true;
        let given_rules = match change {
            RedactionChange::Add(rules) => rules,
            RedactionChange::Replace(rules) => {
                keeps_old_rules = false;
                rules
            }
            RedactionChange::Rename { columns, added } => {
                // A new file has no rules until it has taken over those of its series.
                if self.redaction.rules.is_empty() {
                    return Ok(next);
                }
                for (old, new) in columns {
                    next.redaction.rename_column(old, new).map_err(invalid_rule)?;
                }
                added
            }
            RedactionChange::Answered { columns, footer, added } => {
                for (old, new) in columns {
                    if next.redaction.rules.iter().any(|rule| rule.names_column(old)) {
                        next.redaction.rename_column(old, new).map_err(invalid_rule)?;
                    }
                }
                if let Some(footer) = footer {
                    next.redaction.take_footer(footer);
                }
                added
            }
            RedactionChange::Copy(other) => {
                next.redaction.learn_from(other);
                &other.rules
            }
            RedactionChange::Reviewed { redaction, seen } => {
                next.redaction.take_layouts(redaction);
                // A colleague's change during the review must not be undone.
                keeps_old_rules = *seen != self.changed_at;
                &redaction.rules
            }
        };

        if !keeps_old_rules {
            next.redaction.rules.clear();
            if given_rules.is_empty() {
                next.redaction = Redaction::default();
            }
            next.is_restated = self.is_lost;
            next.is_lost = false;
        }
        next.redaction.add(given_rules).map_err(invalid_rule)?;

        next.update_times(self);
        Ok(next)
    }

    /// Dates the rules anew, if they hide more or less than those `before`.
    fn update_times(&mut self, before: &Self) {
        let drops_rules = self.is_restated || !self.covers_all_of(before);
        if drops_rules || !before.covers_all_of(self) {
            self.changed_at = Some(before.next_time());
        }
        if drops_rules {
            self.settled_at = self.changed_at;
        }
    }

    /// Returns whether one of its rules hides all that `rule` does.
    fn covers(&self, rule: &Rule) -> bool {
        self.redaction.rules.iter().any(|own| own.covers(rule))
    }

    fn covers_all_of(&self, other: &Self) -> bool {
        other.redaction.rules.iter().all(|rule| self.covers(rule))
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
    fn take_over(&mut self, list: &RuleList, other: &FileRules) -> Result<(), PublishError> {
        let is_new = |since: Timestamp| Some(since) > self.settled_at;
        let rules = list.rules_of(other.key).filter(|(_, since)| is_new(*since));
        let mut redaction = other.originals.clone();
        redaction.rules = rules.map(|(rule, _)| rule.clone()).collect();
        self.add_all(&Self { redaction, changed_at: other.changed_at, ..Self::default() })
    }

    /// Adds all the rules of another file.
    fn add_all(&mut self, other: &Self) -> Result<(), PublishError> {
        let before = self.redaction.rules.clone();
        self.redaction.add(&other.redaction.rules).map_err(|reason| {
            refused(reason.english, "remove some rules from the dataset's files")
        })?;
        if self.redaction.rules != before {
            self.redaction.learn_from(&other.redaction);
            let later = self.changed_at.map(|at| at.after(Duration::from_millis(1)));
            self.changed_at = later.max(other.changed_at);
        }
        self.is_lost |= other.is_lost;
        Ok(())
    }

    /// Reads the entry of a file, without regard to its editions.
    fn from_list(list: &RuleList, file: Option<&FileRules>) -> Self {
        let Some(file) = file else {
            return Self { is_lost: list.was_lost, ..Self::default() };
        };
        let mut redaction = file.originals.clone();
        redaction.rules = list.rules_of(file.key).map(|(rule, _)| rule.clone()).collect();
        let FileRules { changed_at, settled_at, is_lost, .. } = *file;
        Self { redaction, changed_at, is_lost, settled_at, ..Self::default() }
    }
}

/// A dataset's rules and files at one moment.
pub(super) struct DatasetRules<'a> {
    redactor: &'a Redactor,
    dataset: EntityId,
    state: DatasetState,
    pub(super) files: Vec<DataFile>,
}

impl DatasetRules<'_> {
    /// Returns the rules of a file, which need not be shared.
    pub(super) fn of(&self, name: &str) -> Result<StoredRules, PublishError> {
        let mut rules = StoredRules::from_list(&self.state.rules, self.state.rules_of(name));
        let index = &self.redactor.index;
        let dataset_ref = DatasetRef { agency: index.own(), dataset: self.dataset };
        let Some(signed_schemas) = file_schemas(index, dataset_ref, name)? else {
            return Ok(rules);
        };
        let rules_time_of = |json: &_| {
            let schema = EditionSchema::decode(json)?;
            is_redacted(&schema.tables).then(|| schema.rules_changed_at.unwrap_or_default())
        };

        let signed_at =
            signed_schemas.editions.iter().filter_map(|(_, json)| rules_time_of(json)).max();
        // An edition was signed under newer rules than those that are stored, so some have been
        // lost.
        if signed_at > rules.changed_at {
            rules.is_lost = true;
            rules.changed_at = signed_at;
        }

        let newest = self.files.iter().find(|file| file.name == name).and_then(DataFile::newest);
        rules.applied_at =
            newest.and_then(|newest| rules_time_of(signed_schemas.of(&newest.file)?));

        let file_rules = self.state.rules_of(name);
        let dated_rules =
            file_rules.into_iter().flat_map(|file| self.state.rules.rules_of(file.key));
        let applied = dated_rules.filter(|(_, since)| Some(*since) <= rules.applied_at);
        rules.applied = applied.map(|(rule, _)| rule.clone()).collect();
        Ok(rules)
    }

    /// Returns the rules that a new file starts with, and the file that they come from. `series` begins
    /// with its predecessor, and `tables` are its own if it has been read.
    fn rules_for_new_file(
        &self,
        own_rules: StoredRules,
        series: &[&str],
        is_from_folder: bool,
        tables: &[SourceTable],
    ) -> Result<(Option<String>, StoredRules), PublishError> {
        let list = &self.state.rules;
        let sources = self.sources_of_rules(series, is_from_folder, tables);
        let keys: BTreeMap<&str, FileKey> =
            self.state.files.iter().map(|file| (file.name.as_str(), file.key)).collect();

        // Ending the redaction of one file does not end that of its series, unless a folder follows it.
        let series_keys: BTreeSet<&FileKey> =
            series.iter().filter_map(|name| keys.get(name)).collect();
        let redacted_in_series = sources.iter().find(|file| {
            series_keys.contains(&file.key) && list.rules_of(file.key).next().is_some()
        });
        let model =
            if is_from_folder { sources.first() } else { redacted_in_series.or(sources.first()) };
        let mut rules = match model {
            Some(model) if own_rules.are_unset() => StoredRules::from_list(list, Some(model)),
            _ => own_rules,
        };

        for source in &sources {
            rules.take_over(list, source)?;
            rules.is_lost |= source.is_lost;
        }
        for source in &sources {
            rules.redaction.accept_values_of(&source.originals);
        }

        let mut source_name = None;
        let source_keys: BTreeSet<FileKey> = sources.iter().map(|source| source.key).collect();
        for file in self.files.iter().rev() {
            let name = file.name.as_str();
            let file_rules = self.of(name)?;
            let is_source = keys.get(name).is_some_and(|key| source_keys.contains(key));
            let gives_rules = is_source && file_rules.are_in_force();
            // The columns of lost rules are unknown, so they may be meant for any table.
            let gives_lost_rules =
                file_rules.is_lost && (!tables.is_empty() || series.contains(&name));

            rules.is_lost |= gives_lost_rules;
            if source_name.is_none() && (gives_rules || gives_lost_rules) {
                source_name = Some(file.name.clone());
            }
        }
        Ok((source_name, rules))
    }

    /// Returns the files that a new one takes rules from: its series and its folder, and then those
    /// whose rules were made for its columns, the latest first.
    fn sources_of_rules(
        &self,
        series: &[&str],
        is_from_folder: bool,
        tables: &[SourceTable],
    ) -> Vec<&FileRules> {
        let folder = is_from_folder.then_some(NewJob::EVERY_FILE);
        let related_names = series.iter().copied().chain(folder);
        let mut sources: Vec<_> =
            related_names.filter_map(|name| self.state.rules_of(name)).collect();

        // Public files show neither the columns that are left out, nor the files that were removed.
        let list = &self.state.rules;
        let mut alike: Vec<_> = list.files.iter().collect();
        alike.retain(|file| StoredRules::from_list(list, Some(file)).redaction.is_made_for(tables));
        alike.sort_by_key(|file| Reverse(file.changed_at));
        sources.extend(alike);
        sources
    }
}

impl Redactor {
    pub(super) fn dataset_rules(
        &self,
        dataset: EntityId,
    ) -> Result<DatasetRules<'_>, PublishError> {
        let state = self.own_files.state(dataset)?;
        Ok(DatasetRules { redactor: self, dataset, state, files: self.own_files.signed(&dataset)? })
    }

    /// Returns the redaction rules of a file, which need not be shared yet.
    pub fn redaction_rules(
        &self,
        dataset: EntityId,
        name: &str,
    ) -> Result<StoredRules, PublishError> {
        self.dataset_rules(dataset)?.of(name)
    }

    /// Returns when the rules of a file were last changed, without reading the dataset's list of files.
    pub(crate) fn rules_changed_at(
        &self,
        dataset: EntityId,
        state: DatasetState,
        name: &str,
    ) -> Result<Option<Timestamp>, PublishError> {
        Ok(DatasetRules { redactor: self, dataset, state, files: Vec::new() }.of(name)?.changed_at)
    }

    /// Returns the rules of a series. A folder that has no file yet has those that wait for its first.
    pub fn series_rules(
        &self,
        dataset: EntityId,
        series: &Series,
    ) -> Result<SeriesRules, PublishError> {
        let dataset_rules = self.dataset_rules(dataset)?;
        let folder = [NewJob::EVERY_FILE.to_owned()];
        let names = if series.files.is_empty() { &folder[..] } else { &series.files };
        let files = names.iter().map(|name| Ok((name, dataset_rules.of(name)?)));
        let files = files.collect::<Result<Vec<_>, PublishError>>()?;

        let mut combined = SeriesRules::default();
        for (_, stored) in files.iter().rev() {
            combined.is_lost |= stored.is_lost;
            for rule in &stored.redaction.rules {
                if combined.rules.iter().any(|(listed, _)| listed == rule) {
                    continue;
                }
                let lacking = files.iter().filter(|(_, file_rules)| !file_rules.covers(rule));
                let lacking_names = lacking.map(|(name, _)| (*name).clone()).collect();
                combined.rules.push((rule.clone(), lacking_names));
            }
        }
        Ok(combined)
    }

    /// Returns the rules for a file that has no public edition, and the file that they come from.
    pub(super) fn inherited_rules(
        &self,
        dataset: EntityId,
        own_rules: StoredRules,
        candidate: &Candidate,
        tables: &[SourceTable],
    ) -> Result<(Option<String>, StoredRules), PublishError> {
        let dataset_rules = self.dataset_rules(dataset)?;
        let series = series_of(&self.index, dataset, &dataset_rules.files, candidate)?;
        let series: Vec<&str> = series.iter().map(|file| file.name.as_str()).collect();
        dataset_rules.rules_for_new_file(own_rules, &series, candidate.is_from_folder(), tables)
    }

    /// Returns today's rules for a file that returns from the trash, and was `former_file`.
    pub(crate) fn rules_on_return(
        &self,
        dataset: EntityId,
        former_file: Option<FileKey>,
        candidate: &Candidate,
        tables: &[SourceTable],
    ) -> Result<Redaction, PublishError> {
        let dataset_rules = self.dataset_rules(dataset)?;
        let (_, mut current_rules) =
            self.inherited_rules(dataset, dataset_rules.of(candidate.name())?, candidate, tables)?;
        let list = &dataset_rules.state.rules;
        if let Some(former_file) = former_file.and_then(|former_file| list.file(former_file)) {
            current_rules.add_all(&StoredRules::from_list(list, Some(former_file)))?;
        }

        // The rules of a folder apply only if one that they add fits the file.
        let with_folder = self.with_folder_rules(dataset, current_rules.clone())?.redaction;
        let folder_adds_fitting_rule = with_folder
            .rules
            .iter()
            .any(|rule| !current_rules.redaction.rules.contains(rule) && rule.fits(tables));
        Ok(if folder_adds_fitting_rule { with_folder } else { current_rules.redaction })
    }

    /// Returns the rules of a dataset's other files that hide rows there, or have not been tried yet.
    pub(super) fn rules_needed_beside(
        &self,
        dataset: EntityId,
        name: &str,
    ) -> Result<Vec<Rule>, PublishError> {
        let dataset_rules = self.dataset_rules(dataset)?;
        let mut needed = Vec::new();
        for file in dataset_rules.files.iter().filter(|file| file.name != name) {
            let redaction = StoredRules::from_list(
                &dataset_rules.state.rules,
                dataset_rules.state.rules_of(&file.name),
            )
            .redaction;
            needed.extend(redaction.rules.iter().filter(|rule| !redaction.is_idle(rule)).cloned());
        }
        Ok(needed)
    }

    /// Adds the rules that wait for all files of a folder.
    pub(super) fn with_folder_rules(
        &self,
        dataset: EntityId,
        mut rules: StoredRules,
    ) -> Result<StoredRules, PublishError> {
        let state = self.own_files.state(dataset)?;
        if let Some(folder) = state.rules_of(NewJob::EVERY_FILE) {
            rules.take_over(&state.rules, folder)?;
            rules.is_lost |= folder.is_lost;
        }
        Ok(rules)
    }

    /// Returns the rules that the next edition or file in a scope would get.
    pub(super) fn next_rules(
        &self,
        dataset: EntityId,
        scope: &Scope,
    ) -> Result<StoredRules, PublishError> {
        let dataset_rules = self.dataset_rules(dataset)?;
        let rules = match scope {
            Scope::File(name) => dataset_rules.of(name)?,
            Scope::Series(series) => {
                let names: Vec<&str> = series.files.iter().rev().map(String::as_str).collect();
                let (_, rules) = dataset_rules.rules_for_new_file(
                    StoredRules::default(),
                    &names,
                    series.is_folder,
                    &[],
                )?;
                rules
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
        self.own_files.follow(dataset)?;
        self.own_files.note_all(dataset, rule_events(files))?;
        self.end_loss(dataset)
    }

    /// Notes that a list which was lost is whole again, once every table has had its rules stated.
    pub(in crate::publish) fn end_loss(&self, dataset: EntityId) -> Result<(), PublishError> {
        let state = self.own_files.stored_state(dataset);
        if !state.rules.was_lost || state.rules.files.is_empty() {
            return Ok(());
        }
        let files = self.own_files.signed(&dataset)?;
        if files.iter().all(|file| !file.has_table() || state.rules_of(&file.name).is_some()) {
            self.own_files.note(dataset, Event::RulesRestated)?;
        }
        Ok(())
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
        let has_all_rules = !current.is_lost && after.covers_all_of(&current);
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

    /// Returns the rules for a closed period: its own, and those of the file that it came from.
    pub(super) fn rules_of_closed(
        &self,
        dataset: EntityId,
        mut rules: StoredRules,
        source: Option<FileKey>,
    ) -> Result<StoredRules, PublishError> {
        let list = &self.own_files.state(dataset)?.rules;
        if let Some(source) = source.and_then(|key| list.file(key)) {
            rules.add_all(&StoredRules::from_list(list, Some(source)))?;
        }
        Ok(rules)
    }

    /// Returns the rules for a file that may replace one with another name.
    pub(super) fn rules_for(
        &self,
        dataset: EntityId,
        name: &str,
        replaces: Option<&str>,
    ) -> Result<StoredRules, PublishError> {
        let dataset_rules = self.dataset_rules(dataset)?;
        let own_rules = dataset_rules.of(name)?;
        let Some(former) =
            replaces.filter(|former| dataset_rules.state.public_file(former).is_some())
        else {
            return Ok(own_rules);
        };

        // The file keeps its rules, and gets any that wait for its new name.
        let mut rules = dataset_rules.of(former)?;
        if dataset_rules.state.rules_of(name).is_some() {
            rules.add_all(&own_rules)?;
        }
        Ok(rules)
    }
}

/// Returns the events that store the rules of some files.
pub(in crate::publish) fn rule_events(files: &[(&str, &StoredRules)]) -> Vec<Event> {
    let to_store = files.iter().filter(|(_, rules)| !rules.is_lost && !rules.are_unset());
    let to_event = |(name, rules): &(&str, &StoredRules)| {
        let StoredRules { changed_at, settled_at, .. } = **rules;
        let since = if rules.is_restated { rules.applied_at.or(changed_at) } else { changed_at };
        Event::ChangeRules {
            name: (*name).to_owned(),
            redaction: Box::new(rules.redaction.clone()),
            changed_at,
            settled_at,
            since: since.unwrap_or_default(),
        }
    };
    to_store.map(to_event).collect()
}

/// Returns the rules that the file of an entry had been redacted by when it went to the trash, each with
/// its own time.
pub(in crate::publish) fn rules_applied_to(
    state: &State,
    entry: &TrashEntry,
) -> Vec<(Rule, Timestamp)> {
    let rules_by_key = entry.file.and_then(|key| state.rules.file(key));
    let Some(file) = rules_by_key.or_else(|| state.rules_of(&entry.name)) else {
        return Vec::new();
    };
    let rules = state.rules.rules_of(file.key);
    let applied =
        rules.filter(|(rule, since)| *since <= entry.trashed_at && file.originals.has_tried(rule));
    applied.map(|(rule, since)| (rule.clone(), since)).collect()
}
