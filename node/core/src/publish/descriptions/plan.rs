//! The import plan: the difference between the published entries and the desired ones.
//!
//! Invariant: entries are compared by the exact bytes of their descriptions, which are equal for
//! equal graphs. No other difference counts as a change.

use std::collections::{BTreeMap, BTreeSet};

use dela_catalogue::access;
use dela_catalogue::compose::changes;
use dela_catalogue::language::Language;
use dela_catalogue::reading::Reading;
use dela_protocol::api::{
    Change, ChangeKind, DatasetFiles, DatasetKind, ImportFiles, ImportReport,
};
use dela_protocol::dcat::{Text, term};
use dela_protocol::description::Description;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::{RecordKind, Statement};

use super::identity_numbers;
use super::losses::reduced_entry;
use super::shares::SourceEntities;
use super::shrink::is_suspicious;
use crate::publish::listing::MarkChanges;
use crate::publish::transaction::ends_files;
use crate::publish::{LISTED_MAX, PublishError, Publisher, api_kind, description_of};
use crate::query::{Index, IndexError, dataset_kind, description};

/// The reason given in withdrawals made by an import.
const REASON: &str = "no longer in the agency's catalogue";

/// The agency's published entries, each as its kind and the hash of its body, so that a large
/// catalogue need not be held in memory.
#[derive(Debug)]
pub struct PublishedEntries(BTreeMap<EntityId, (RecordKind, blake3::Hash)>);

impl PublishedEntries {
    /// Returns the kind of an entry, or `None` if it is not published.
    pub(crate) fn kind(&self, entity: &EntityId) -> Option<RecordKind> {
        self.0.get(entity).map(|(kind, _)| *kind)
    }

    /// Returns the entries that are datasets.
    pub(crate) fn datasets(&self) -> BTreeSet<EntityId> {
        let datasets = self.0.iter().filter(|(_, (kind, _))| *kind == RecordKind::Dataset);
        datasets.map(|(id, _)| *id).collect()
    }

    /// Leaves out the entries that are neither in `reading` nor `withdrawable`.
    pub(crate) fn keep_concerned(
        &mut self,
        reading: &Reading,
        withdrawable: &BTreeSet<EntityId>,
        own: &AgencyId,
    ) {
        let described: BTreeSet<EntityId> =
            reading.statements.iter().map(|entry| entry.entity(own)).collect();
        self.0.retain(|id, _| withdrawable.contains(id) || described.contains(id));
    }

    /// Reads this agency's published entries. Its profile and notes are excluded, because catalogue
    /// files do not list them.
    pub(crate) fn read(index: &Index) -> Result<Self, IndexError> {
        let mut entries = BTreeMap::new();
        for record in index.reader().records(&index.own()) {
            let record = record?;
            if dataset_kind(record.kind()).is_some_and(|kind| kind != DatasetKind::Note) {
                entries.insert(record.entity(), (record.kind(), blake3::hash(record.body())));
            }
        }
        Ok(Self(entries))
    }
}

/// The scope of a plan: the entries that it may create, change and withdraw.
#[derive(Debug)]
pub struct ImportScope {
    /// The entries to leave unchanged, even if the input has them.
    pub(crate) left: SourceEntities,
    /// The missing entries to withdraw.
    pub(crate) withdraw: Withdraw,
    /// Whether new entries are held back.
    pub(crate) hold_new: bool,
    /// The policy for a missing dataset that has uploaded files.
    pub(crate) uploads: UploadPolicy,
    /// The language of the warnings.
    pub(crate) language: Language,
}

/// The policy for a dataset that is missing from an import and has uploaded files.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum UploadPolicy {
    /// The dataset stays published, and the report names it.
    #[default]
    Keep,
    /// The dataset is withdrawn, and its files move to the trash.
    Withdraw,
}

impl UploadPolicy {
    /// Returns the policy for the flag `withdraw_files`.
    pub const fn from_flag(withdraw_files: bool) -> Self {
        if withdraw_files { Self::Withdraw } else { Self::Keep }
    }
}

/// Selects the published entries that a plan withdraws.
#[derive(Debug)]
pub enum Withdraw {
    /// All entries that are missing from the input.
    Missing,
    /// These entries, if they are missing from the input.
    These(BTreeSet<EntityId>),
}

fn count_datasets(kinds: impl Iterator<Item = RecordKind>) -> u64 {
    kinds.filter(|kind| *kind == RecordKind::Dataset).map(|_| 1).sum()
}

/// The statements that turn the published entries into the desired ones, with their counts.
#[derive(Debug, Default)]
pub(crate) struct ImportPlan {
    pub(crate) statements: Vec<Statement>,
    /// The changes to the marks of listed entries.
    pub(crate) marks: MarkChanges,
    /// The report on the input and its changes.
    pub(crate) report: ImportReport,
    /// The effects on uploaded files.
    pub(crate) files: ImportFiles,
    /// The number of entries that were skipped because a source owns them.
    pub(crate) left: u64,
    /// The number of new entries that are held back.
    pub(crate) held_back: u64,
    datasets_before: u64,
    datasets_after: u64,
    datasets_lost: u64,
    entries_before: usize,
    entries_after: usize,
}

impl ImportPlan {
    /// Compares `reading` with the published entries, within `scope`.
    pub(crate) fn new(
        published: &PublishedEntries,
        reading: &Reading,
        scope: &ImportScope,
        publisher: &Publisher,
        dry_run: bool,
    ) -> Result<Self, PublishError> {
        let own = publisher.index.own();
        // Each entry of the reading is taken out below, which leaves those that it lacks.
        let mut missing = published.0.clone();
        missing.retain(|id, _| !scope.left.contains(id));

        let mut plan = Self {
            report: ImportReport {
                dry_run,
                created: 0,
                changed: 0,
                withdrawn: 0,
                unchanged: 0,
                changes: Vec::new(),
                ..reading.account.report.clone()
            },
            datasets_before: count_datasets(missing.values().map(|(kind, _)| *kind)),
            entries_before: missing.len(),
            ..Self::default()
        };

        for entry in &reading.statements {
            let id = entry.entity(&own);
            if scope.left.contains(&id) {
                plan.left += 1;
                continue;
            }
            let previous = missing.remove(&id);
            if previous.is_none() && scope.hold_new {
                plan.held_back += 1;
                continue;
            }

            plan.entries_after += 1;
            plan.datasets_after += u64::from(entry.kind == RecordKind::Dataset);
            let is_unchanged = previous.is_some_and(|(kind, body_hash)| {
                kind == entry.kind && body_hash == blake3::hash(&entry.body)
            });
            if is_unchanged {
                plan.report.unchanged += 1;
                continue;
            }

            if !identity_numbers::new_numbers(entry, &publisher.index)?.is_empty() {
                plan.leave_out(entry, previous.is_some(), scope.language, publisher)?;
                continue;
            }

            let change = if previous.is_some() { ChangeKind::Changed } else { ChangeKind::Created };
            plan.add_entry(change, id, entry, publisher)?;
        }

        if let Withdraw::These(withdrawable) = &scope.withdraw {
            missing.retain(|id, _| withdrawable.contains(id));
        }
        let private_entries = reading.account.private().collect();
        plan.withdraw(missing, scope.uploads, &private_entries, publisher)?;
        Ok(plan)
    }

    /// Leaves out a description that has an identity number. An earlier one stays published, unless the
    /// new one restricts the dataset.
    fn leave_out(
        &mut self,
        entry: &Statement,
        is_published: bool,
        language: Language,
        publisher: &Publisher,
    ) -> Result<(), PublishError> {
        if self.report.warnings.len() < LISTED_MAX {
            let warning = identity_numbers::left_out(&description_of(entry), language);
            self.report.warnings.insert(0, warning);
        }
        if is_published && entry.kind == RecordKind::Dataset && ends_files(entry) {
            let id = entry.entity(&publisher.index.own());
            let missing = BTreeMap::from([(id, (entry.kind, blake3::hash(&entry.body)))]);
            self.withdraw(missing, UploadPolicy::Withdraw, &BTreeSet::new(), publisher)?;
        }
        Ok(())
    }

    /// Adds a new or changed entry, and lists the files and the values that it loses.
    fn add_entry(
        &mut self,
        change: ChangeKind,
        id: EntityId,
        entry: &Statement,
        publisher: &Publisher,
    ) -> Result<(), PublishError> {
        let files = publisher.own_files.uploaded(&id)?;
        if !files.is_empty() && ends_files(entry) {
            let title = title_of(&description_of(entry));
            self.files.trashed_files.push(DatasetFiles::new(id, title, files));
        }
        if change == ChangeKind::Changed {
            self.add_losses(id, entry, publisher)?;
        }
        self.add_change(change, id, entry.clone(), || (entry.kind, description_of(entry)));
        Ok(())
    }

    /// Lists an entry if its new description lacks values or a restriction of the published one.
    fn add_losses(
        &mut self,
        id: EntityId,
        entry: &Statement,
        publisher: &Publisher,
    ) -> Result<(), PublishError> {
        let Some((_, before)) = publisher.published_entry(&id)? else { return Ok(()) };
        let after = description_of(entry);
        let changes = changes::between(&before, &after);
        let Some(reduced) = reduced_entry(id, &before, &after, &changes) else { return Ok(()) };

        // A lifted restriction is listed even if the list is full.
        if self.files.reduced.len() < LISTED_MAX || reduced.lifts_restriction {
            self.files.reduced.push(reduced);
        }
        Ok(())
    }

    /// Withdraws entries. Uploaded files never keep a dataset that its source marks as `private`.
    fn withdraw(
        &mut self,
        missing: BTreeMap<EntityId, (RecordKind, blake3::Hash)>,
        uploads: UploadPolicy,
        private: &BTreeSet<EntityId>,
        publisher: &Publisher,
    ) -> Result<(), PublishError> {
        for (id, (kind, _)) in missing {
            let Some(record) = publisher.index.reader().newest(&id)? else { continue };
            let Some(description) = description(&record)? else { continue };
            let files = publisher.own_files.uploaded(&id)?;
            if !files.is_empty() {
                let dataset_files = DatasetFiles::new(id, title_of(&description), files);
                if uploads == UploadPolicy::Keep && !private.contains(&id) {
                    self.files.kept_for_files.push(dataset_files);
                    continue;
                }
                self.files.trashed_files.push(dataset_files);
            }

            self.datasets_lost += u64::from(kind == RecordKind::Dataset);
            let statement = Statement::withdraw(description.iri(), REASON);
            self.add_change(ChangeKind::Withdrawn, id, statement, || (kind, description));
        }
        Ok(())
    }

    fn add_change(
        &mut self,
        change: ChangeKind,
        id: EntityId,
        statement: Statement,
        kind_and_description: impl FnOnce() -> (RecordKind, Description),
    ) {
        match change {
            ChangeKind::Created => self.report.created += 1,
            ChangeKind::Changed => self.report.changed += 1,
            ChangeKind::Withdrawn => self.report.withdrawn += 1,
        }

        if self.report.changes.len() < LISTED_MAX {
            let (kind, description) = kind_and_description();
            self.report.changes.push(Change {
                change,
                kind: api_kind(kind),
                id,
                iri: description.iri().to_owned(),
                title: title_of(&description),
            });
        }
        self.statements.push(statement);
    }

    /// Fails if the plan empties the catalogue or withdraws suspiciously many datasets.
    pub(crate) fn refuse_shrink(&self) -> Result<(), PublishError> {
        let before = self.datasets_before;
        let after = self.datasets_after;
        // An import that leaves nothing is always treated as a mistake.
        let loses_all_datasets = before > 0 && after == 0;
        let loses_all_entries = self.entries_before > 0 && self.entries_after == 0;
        if loses_all_datasets || loses_all_entries || is_suspicious(before, self.datasets_lost) {
            return Err(PublishError::Shrink { before, after, withdrawn: self.datasets_lost });
        }
        Ok(())
    }
}

impl Publisher {
    /// Returns the IRI of one of the agency's published datasets. Reads the disk.
    pub(crate) fn dataset_iri(&self, id: &EntityId) -> Option<String> {
        let record = self.index.reader().newest(id).ok()??;
        let iri = Description::validate(record.body()).ok()?;
        (record.kind() == RecordKind::Dataset).then(|| iri.to_owned())
    }
}

/// Returns whether a statement describes an entry with a mark that holds links.
pub(crate) fn is_marked(statement: &Statement) -> bool {
    dataset_kind(statement.kind).is_some()
        && Description::decode(&statement.body)
            .is_ok_and(|description| access::is_marked(&description))
}

/// Returns the effect of publishing a statement, or `None` if it is already published.
pub(crate) fn change(
    statement: &Statement,
    index: &Index,
) -> Result<Option<ChangeKind>, IndexError> {
    let newest = index.reader().newest(&statement.entity(&index.own()))?;
    Ok(match newest {
        Some(record) if record.kind() == statement.kind && record.body() == statement.body => None,
        Some(record) if record.kind() != RecordKind::Withdrawal => Some(ChangeKind::Changed),
        _ => Some(ChangeKind::Created),
    })
}

/// Returns the title of an entry, in Swedish where there is one.
pub fn title_of(description: &Description) -> String {
    let titles = description.subjects().first().map(|entity| entity.objects(term::DCTERMS_TITLE));
    let titles: Vec<Text> = titles.into_iter().flatten().filter_map(Text::of).collect();
    Text::in_languages(&titles, &["sv", "en"]).unwrap_or_default().to_owned()
}
