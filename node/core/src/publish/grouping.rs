//! States which of a dataset's files are parts of one table, and which are separate.
//!
//! Invariants:
//! - A change rewrites no file, so it can be undone.
//! - A new part is signed in the same publication as its edition.
//! - A pattern adds only new files that nobody has decided on, so it never undoes a person's choice.

mod addresses;
mod calendars;
mod following;

use std::collections::BTreeSet;
use std::sync::Arc;

use dela_protocol::api::{NewJob, TableChange};
use dela_protocol::edition::{DataFile, Edition, Editions, is_bidi_control, is_file_name};
use dela_protocol::file_grouping::{FileGrouping, StatedTable};
use dela_protocol::id::{Digest, EntityId};
use dela_protocol::limits::FILES_PER_DATASET_MAX;
use dela_protocol::record::Statement;
use dela_protocol::removal::name_hash;
use dela_protocol::table_details::TableDetails;
use dela_tables::basis::DayRange;
use dela_tables::specification::multi_file::{column_key, is_same_column, name_in_table};
use glob::{MatchOptions, Pattern};
use serde::{Deserialize, Serialize};

pub(crate) use self::calendars::Dating;
pub use self::calendars::{NO_PERIODS, read_period};
use super::periods::{PeriodAnswer, RowDates};
use super::review::Review;
use super::{EditionPlan, PublishError, Publisher, Submitter, refused, title_of};
use crate::files::cache::DatasetRef;
use crate::files::tables::edition_schema;
use crate::query::DatasetName;
use crate::query::file_groups::FileGroups;
use crate::query::specifications::DatasetKey;
use crate::query::upload_names::name_from_title;

/// How the names of files are matched, here and in the folder of a job.
pub(crate) const MATCHING: MatchOptions = MatchOptions {
    case_sensitive: false,
    require_literal_separator: true,
    require_literal_leading_dot: true,
};

/// The most files that a statement names, which take 25 of its 32 KiB. Removed ones stay until then, so
/// that a file from the trash returns to its table.
const REMEMBERED_MAX: usize = 750;

/// A file's place among the others, as its submitter states it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Membership {
    /// It is a part of the table with this name, or of the same table as the file with this name.
    PartOf(String),
    /// It is a table of its own.
    Separate,
}

/// Changes how a dataset's files belong together.
pub async fn change(
    publisher: &Publisher,
    dataset: EntityId,
    change: TableChange,
) -> Result<(), PublishError> {
    edit_and_sign(publisher, dataset, move |editor| editor.apply(&change)).await
}

/// Makes a job's present and future files parts of a table, and applies the `periods` and `snapshots`
/// of a change to it. Unless the change names the table, it is the one that they are in, or a new one.
pub async fn add_job(
    publisher: &Publisher,
    dataset: EntityId,
    job: &NewJob,
    change: TableChange,
) -> Result<(), PublishError> {
    let pattern = pattern_of(job);
    edit_and_sign(publisher, dataset, move |editor| {
        let files = editor.matching_pattern(&pattern)?;
        let current_table = files.iter().find_map(|file| editor.table_index_of_file(&file.name));
        let table = match (&change.table, current_table) {
            (Some(name), _) => editor.find_or_add_table(name)?,
            (None, Some(current_table)) => current_table,
            (None, None) => editor.add_unnamed_table()?,
        };

        editor.add_pattern(table, &pattern)?;
        editor.change_periods(table, &change)
    })
    .await
}

/// Returns the name of the multi-file table that a job's files join, if any.
pub async fn table_of_job(
    publisher: &Publisher,
    dataset: EntityId,
    job: &NewJob,
) -> Result<Option<String>, PublishError> {
    let pattern = pattern_of(job);
    let find_table = move |this: &Publisher| {
        let files = this.own_files.signed(&dataset)?;
        let key = DatasetKey { agency: this.index.own(), dataset };
        let groups = this.index.groups_among(key, &files)?;

        let glob = Pattern::new(&pattern).ok();
        let is_job_file =
            |name: &str| glob.as_ref().is_some_and(|glob| glob.matches_with(name, MATCHING));
        let job_files: Vec<_> = files.iter().filter(|file| is_job_file(&file.name)).collect();

        for table in &groups.grouping().tables {
            let has_job_file = || {
                let group = groups.table(&table.name);
                group.is_some_and(|group| job_files.iter().any(|file| group.has(&file.name)))
            };
            if table.patterns.contains(&pattern) || has_job_file() {
                return Ok(Some(table.name.clone()));
            }
        }
        Ok(None)
    };
    publisher.blocking(find_table).await
}

fn pattern_of(job: &NewJob) -> String {
    if job.is_every_file() { job.label().to_owned() } else { Pattern::escape(&job.file) }
}

/// Edits a dataset's grouping under the publishing lock, and signs any changes.
async fn edit_and_sign(
    publisher: &Publisher,
    dataset: EntityId,
    edit: impl FnOnce(&mut Editor<'_>) -> Result<(), PublishError> + Send + 'static,
) -> Result<(), PublishError> {
    let locked = publisher.lock_for_publishing().await?;
    locked.refuse_restricted(None, dataset).await?;
    let editions = locked.editions(dataset).await?;

    let planned = locked.blocking(move |publisher| {
        let mut editor = Editor::new(&publisher.review, &editions)?;
        edit(&mut editor)?;
        editor.statements()
    });
    let statements = planned.await?;
    if !statements.is_empty() {
        locked.send(statements).await?;
    }
    Ok(())
}

/// A file that is about to be signed.
#[derive(Debug)]
struct Arrival {
    name: String,
    /// The file that it is a new edition of, if that has another name.
    replaces: Option<String>,
    is_new_file: bool,
    /// The edition that has been its newest.
    previous: Option<Edition>,
    membership: Option<Membership>,
    answer: PeriodAnswer,
    /// Whether a person has seen its findings.
    is_reviewed: bool,
}

impl Arrival {
    fn new(name: &str) -> Self {
        Self {
            name: name.to_owned(),
            replaces: None,
            is_new_file: false,
            previous: None,
            membership: None,
            answer: PeriodAnswer::default(),
            is_reviewed: false,
        }
    }

    /// `signed` has the dataset's files without it.
    fn of_plan(plan: &EditionPlan, signed: &[DataFile]) -> Self {
        let present = signed.iter().find(|file| file.name == plan.present_name());
        Self {
            name: plan.file.name.clone(),
            replaces: plan.file.replaces.clone(),
            is_new_file: present.is_none(),
            previous: present.and_then(DataFile::newest).cloned(),
            membership: plan.options.membership.clone(),
            answer: plan.options.period,
            is_reviewed: matches!(plan.options.submitter, Submitter::Person | Submitter::Reviewer),
        }
    }
}

/// The place of such a file among the others.
#[derive(Debug)]
pub(super) struct Placed {
    /// The statements to sign with it.
    pub(super) statements: Vec<Statement>,
    /// The table that it is a part of.
    pub(super) table: Option<String>,
    /// Its stated period in that table.
    pub(super) period: Option<DayRange>,
    /// The files like it that queries will not count with it, unless staff have decided that.
    pub(super) apart_from: Vec<String>,
}

/// Returns what the calendar of its table shows about a planned edition. Reads the disk.
pub(super) fn dating(
    review: &Review,
    dataset: EntityId,
    signed: &[DataFile],
    plan: &EditionPlan,
) -> Result<Dating, PublishError> {
    let mut files = signed.to_vec();
    files.retain(|file| file.name != plan.present_name() && file.name != plan.file.name);
    files
        .push(DataFile { name: plan.file.name.clone(), editions: vec![plan.file.edition.clone()] });

    let editions = Editions { dataset, files };
    Editor::new(review, &editions)?.place_plan(plan, signed)
}

/// Places a planned edition, which `editions` has and `signed` does not have yet. Reads the disk.
pub(super) fn place(
    review: &Review,
    editions: &Editions,
    signed: &[DataFile],
    plan: &EditionPlan,
) -> Result<Placed, PublishError> {
    let file = &plan.file;
    let mut editor = Editor::new(review, editions)?;
    let dating = editor.place_plan(plan, signed)?;
    let statements = editor.statements()?;

    let groups = &editor.groups;
    let table = groups.table_of(&file.name);
    let apart_from = match &table {
        Some(table) => {
            // The only file of a table may have got there by a misspelt name.
            let mut similar_files = groups.like(&table.files);
            similar_files
                .retain(|other| table.files.len() == 1 || !groups.grouping.is_decided(other));
            similar_files
        }
        None if groups.undecided().contains(&&*file.name) => groups.like(&[&file.name]),
        None => Vec::new(),
    };
    let apart_from = apart_from.into_iter().map(str::to_owned).collect();
    let period = match dating.part {
        Some(part) if groups.has_calendar_for(&file.name) => Some(part.period),
        _ => None,
    };
    Ok(Placed { statements, table: table.map(|table| table.name), period, apart_from })
}

/// Adds a file to a list or removes it. A file that is already listed keeps its place.
fn set_membership(files: &mut Vec<Digest>, file: Digest, is_member: bool) {
    if !is_member {
        files.retain(|other| *other != file);
    } else if !files.contains(&file) {
        files.push(file);
    }
}

/// A statement that is being changed.
struct Editor<'a> {
    review: &'a Review,
    groups: FileGroups<'a>,
    /// The grouping before the change, as [`FileGroups::grouping`] has it.
    signed: FileGrouping,
    /// The two records before the change.
    records: (FileGrouping, TableDetails),
    /// The dates of the files whose newest editions are not stored yet.
    arriving: Vec<(String, Arc<RowDates>)>,
    /// The file that is not published yet.
    new_file: Option<String>,
    /// The name of a table that this change has named after the dataset.
    auto_named_table: Option<String>,
}

impl<'a> Editor<'a> {
    fn new(review: &'a Review, editions: &'a Editions) -> Result<Self, PublishError> {
        let dataset_key = DatasetKey { agency: review.index.own(), dataset: editions.dataset };
        let groups = review.index.groups_among(dataset_key, &editions.files)?;
        Ok(Self {
            review,
            signed: groups.grouping.clone(),
            records: groups.records(),
            groups,
            arriving: Vec::new(),
            new_file: None,
            auto_named_table: None,
        })
    }

    fn place_plan(
        &mut self,
        plan: &EditionPlan,
        signed: &[DataFile],
    ) -> Result<Dating, PublishError> {
        let file = Arrival::of_plan(plan, signed);
        self.new_file = file.is_new_file.then(|| file.name.clone());
        self.place(&file)?;

        if let Some(table) = self.table_index_of_file(&file.name) {
            for (known, heading) in &plan.options.same_columns {
                self.add_heading(table, known, heading);
            }
            self.arriving.push((file.name.clone(), plan.file.row_dates()?));
        }
        self.date(&file)
    }

    fn tables(&self) -> &[StatedTable] {
        &self.groups.grouping.tables
    }

    fn table_index(&self, table: &str) -> Option<usize> {
        self.tables().iter().position(|stated| stated.name.to_lowercase() == table.to_lowercase())
    }

    fn table_index_of_file(&self, file: &str) -> Option<usize> {
        self.table_index(&self.groups.grouping.table_of(file)?.name)
    }

    /// Makes a file a part of the table with this index, or else separate.
    fn assign(&mut self, file: &str, table: Option<usize>) {
        let hash = name_hash(file);
        let FileGrouping { tables, separate, .. } = &mut self.groups.grouping;
        for (index, stated) in tables.iter_mut().enumerate() {
            set_membership(&mut stated.parts, hash, table == Some(index));
        }
        set_membership(separate, hash, table.is_none());
    }

    /// Assigns an arriving file to the table that its submitter chose. Without a choice, a new file
    /// joins the first table that takes it.
    fn place(&mut self, file: &Arrival) -> Result<(), PublishError> {
        let name = file.name.as_str();
        if self.groups.table(name).is_some() {
            let reason = format!("the dataset has a multi-file table named \"{name}\"");
            return Err(refused(reason, "share the file under another name"));
        }
        if let Some(former) = file.replaces.as_ref().filter(|former| *former != name) {
            self.follow_renaming(former, name);
        }

        match &file.membership {
            Some(Membership::Separate) => self.assign(name, None),
            Some(Membership::PartOf(other)) => {
                let table = self.find_or_add_table(other)?;
                self.assign(name, Some(table));
            }
            None if file.is_new_file && !self.signed.is_decided(name) => {
                if let Some(table) =
                    self.tables().iter().position(|table| self.pattern_adds_file(table, name))
                {
                    self.assign(name, Some(table));
                }
            }
            None => {}
        }
        Ok(())
    }

    /// Returns whether a pattern adds a file. A document that matches it is no part, but a month that
    /// cannot be read is one, so that the table is marked as partial.
    fn pattern_adds_file(&self, table: &StatedTable, name: &str) -> bool {
        let extension = |name: &str| name.rsplit_once('.').map(|(_, end)| end.to_lowercase());
        let parts = self.groups.table(&table.name).map_or_default(|table| table.files);
        let mut patterns = table.patterns.iter().filter_map(|pattern| Pattern::new(pattern).ok());
        if !patterns.any(|pattern| pattern.matches_with(name, MATCHING)) {
            return false;
        }

        // A file that cannot be read is a part if it has the same format as the others.
        let has_table = self.groups.file(name).is_some_and(DataFile::has_table);
        has_table || parts.iter().any(|part| extension(part) == extension(name))
    }

    /// Returns the index of the table with this name, or of the table of the file with this name.
    fn find_or_add_table(&mut self, name: &str) -> Result<usize, PublishError> {
        if self.groups.file(name).is_none() {
            return match self.table_index(name) {
                Some(table) => Ok(table),
                None => self.add_table(name.to_owned()),
            };
        }

        let files = self.groups.joined_with(name);
        let table = match files.iter().find_map(|file| self.table_index_of_file(file)) {
            Some(table) => table,
            None => self.add_unnamed_table()?,
        };
        for file in files {
            self.assign(&file, Some(table));
        }
        Ok(table)
    }

    /// Adds a table that is named after its dataset. The name of a file would outlast its removal.
    fn add_unnamed_table(&mut self) -> Result<usize, PublishError> {
        let dataset = self.signed.dataset;
        let described = self.review.index.described(&DatasetName::Id(dataset));
        let title = match described {
            Ok(entry) => title_of(&entry.description),
            Err(_) => dataset.short(),
        };

        let base = name_from_title(&title);
        let mut name = base.clone();
        let mut number = 1;
        while self.table_index(&name).is_some() || self.groups.file(&name).is_some() {
            number += 1;
            name = format!("{base}-{number}");
        }
        self.auto_named_table = Some(name.clone());
        self.add_table(name)
    }

    fn add_table(&mut self, name: String) -> Result<usize, PublishError> {
        // A name with an extension is more likely a misspelt file than a new table.
        if !is_file_name(&name) || name.contains(is_bidi_control) || name.contains('.') {
            return Err(refused(
                format!(
                    "\"{}\" is no file of the dataset, and cannot be the name of a table",
                    name.escape_debug()
                ),
                "name a shared file, or give the table a short name without an extension, such as invoices",
            ));
        }
        let mut table = StatedTable::default();
        table.name = name;
        self.groups.grouping.tables.push(table);
        Ok(self.tables().len() - 1)
    }

    fn apply(&mut self, change: &TableChange) -> Result<(), PublishError> {
        let has_periods = change.periods.is_some()
            || change.snapshots.is_some()
            || !change.period_of.is_empty()
            || !change.whole.is_empty();
        let is_edited = has_periods
            || !change.add.is_empty()
            || !change.rename.is_empty()
            || !change.drop_patterns.is_empty();

        if change.dissolve && is_edited {
            return Err(refused(
                "a table cannot be both changed and dissolved",
                "do one at a time",
            ));
        }
        if change.dissolve {
            let table = self.table_to_change(change)?;
            self.groups.grouping.tables.remove(table);
        } else if is_edited {
            self.edit_table(change)?;
        }

        for entry in &change.separate {
            let files = self.files_named_or_matching(entry)?;
            if files.is_empty() {
                return Err(PublishError::NoFile(entry.clone()));
            }
            for file in files {
                self.assign(&file.name, None);
            }
        }
        Ok(())
    }

    /// Returns the index of the table that a change concerns. A change that adds files may create
    /// it.
    fn table_to_change(&mut self, change: &TableChange) -> Result<usize, PublishError> {
        let may_add = !change.add.is_empty();
        let names: Vec<_> = self.groups.listed_tables().map(|table| table.name.clone()).collect();
        let found = match (change.table.as_deref(), names.as_slice()) {
            (Some(name), _) if may_add => return self.find_or_add_table(name),
            (Some(name), _) => self.table_index(name).or_else(|| self.table_index_of_file(name)),
            (None, []) if may_add => return self.add_unnamed_table(),
            (None, [only]) => self.table_index(only),
            (None, _) => None,
        };

        if let Some(table) = found {
            return Ok(table);
        }

        let names = names.join(", ");
        if names.is_empty() {
            return Err(refused("the dataset has no multi-file table", "add files to one first"));
        }
        Err(refused(
            "the change names none of the dataset's tables",
            format!("name one of: {names}"),
        ))
    }

    fn edit_table(&mut self, change: &TableChange) -> Result<(), PublishError> {
        let table = self.table_to_change(change)?;
        for pattern in &change.drop_patterns {
            let patterns = &mut self.groups.grouping.tables[table].patterns;
            let Some(index) = patterns.iter().position(|known| known == pattern) else {
                return Err(refused(
                    format!("the table has no pattern {pattern}"),
                    "`dela table` lists them",
                ));
            };
            patterns.remove(index);
        }

        for entry in &change.add {
            self.add_file_or_pattern(table, entry)?;
        }
        for (old, new) in &change.rename {
            self.rename_column(table, old.trim(), new.trim())?;
        }
        self.change_periods(table, change)
    }

    /// Adds a file to a table, or adds `name_or_pattern` as a pattern if no file has that name.
    fn add_file_or_pattern(
        &mut self,
        table: usize,
        name_or_pattern: &str,
    ) -> Result<(), PublishError> {
        if let Some(file) = self.groups.file(name_or_pattern) {
            if !file.has_table() && self.table_index_of_file(name_or_pattern) != Some(table) {
                return Err(refused(
                    format!("\"{name_or_pattern}\" has no table"),
                    "leave it out, or upload it as CSV or Excel",
                ));
            }
            self.assign(name_or_pattern, Some(table));
            return Ok(());
        }

        // This refuses an entry that is neither a file nor a pattern.
        self.files_named_or_matching(name_or_pattern)?;
        self.add_pattern(table, name_or_pattern)
    }

    fn add_pattern(&mut self, table: usize, pattern: &str) -> Result<(), PublishError> {
        for file in self.matching_pattern(pattern)? {
            self.assign(&file.name, Some(table));
        }
        let patterns = &mut self.groups.grouping.tables[table].patterns;
        if !patterns.iter().any(|known| known == pattern) {
            patterns.push(pattern.to_owned());
        }
        Ok(())
    }

    /// Returns the file with this name, or the files with tables that match a pattern.
    fn files_named_or_matching(
        &self,
        name_or_pattern: &str,
    ) -> Result<Vec<&'a DataFile>, PublishError> {
        if let Some(file) = self.groups.file(name_or_pattern) {
            return Ok(vec![file]);
        }
        if !name_or_pattern.contains(['*', '?', '[']) {
            return Err(PublishError::NoFile(name_or_pattern.to_owned()));
        }
        self.matching_pattern(name_or_pattern)
    }

    fn matching_pattern(&self, text: &str) -> Result<Vec<&'a DataFile>, PublishError> {
        let pattern = match Pattern::new(text) {
            Ok(pattern) if !text.contains('/') => pattern,
            _ => {
                return Err(refused(
                    format!("{text} is not a pattern for names of files"),
                    "write one such as 2025-*.csv",
                ));
            }
        };

        let files = self.groups.files().iter();
        Ok(files
            .filter(|file| file.has_table() && pattern.matches_with(&file.name, MATCHING))
            .collect())
    }

    fn rename_column(&mut self, table: usize, old: &str, new: &str) -> Result<(), PublishError> {
        let old_key = column_key(old);
        let is_known = self.column_names(table)?.iter().any(|name| column_key(name) == old_key);
        let renamings = &mut self.groups.grouping.tables[table].renamed;
        let is_renamed = renamings
            .iter()
            .any(|(from, to)| column_key(from) == old_key || column_key(to) == old_key);
        if !is_known && !is_renamed {
            let reason = format!("no file of the table has a column \"{old}\"");
            return Err(refused(reason, "write the name as `dela rows` shows it"));
        }

        // The opposite renaming would only swap the two columns.
        let is_opposite =
            |from: &str, to: &str| column_key(from) == column_key(new) && column_key(to) == old_key;
        renamings.retain(|(from, to)| column_key(from) != old_key && !is_opposite(from, to));
        if !new.is_empty() {
            renamings.push((old.to_owned(), new.to_owned()));
        }
        Ok(())
    }

    /// Makes a heading stand for the column that has, or is known by, another name.
    fn add_heading(&mut self, table: usize, known: &str, heading: &str) {
        let renamed = &mut self.groups.grouping.tables[table].renamed;
        let name = name_in_table(known, renamed).to_owned();
        if !is_same_column(heading, &name, renamed) {
            renamed.retain(|(from, _)| column_key(from) != column_key(heading));
            renamed.push((heading.to_owned(), name));
        }
    }

    /// Returns the names of the columns in all of a table's files.
    fn column_names(&self, table: usize) -> Result<Vec<String>, PublishError> {
        let index = &self.review.index;
        let dataset_ref = DatasetRef { agency: index.own(), dataset: self.signed.dataset };
        let parts = self
            .groups
            .files()
            .iter()
            .filter(|file| self.table_index_of_file(&file.name) == Some(table));

        let mut names = Vec::new();
        for file in parts {
            let Some(edition) = file.newest() else { continue };
            let schema =
                edition_schema(index, dataset_ref, &file.name, &edition.file)?.unwrap_or_default();
            let in_schemas = schema.tables.into_iter().flat_map(|table| table.columns);
            names.extend(in_schemas.map(|column| column.name));
            let in_outlines = edition.tables.iter().flat_map(|table| &table.columns);
            names.extend(in_outlines.map(|column| column.name.clone()));
        }
        Ok(names)
    }

    /// Returns the statements to sign, for the records that have changed.
    fn statements(&mut self) -> Result<Vec<Statement>, PublishError> {
        self.inherit_address();
        self.forget_removed();
        self.complete_calendars()?;
        self.prune_details();

        let (grouping, details) = self.groups.records();
        let grouping_statement = grouping.statement();
        let details_statement = details.statement();
        if FileGrouping::decode(&grouping_statement.body).is_err()
            || TableDetails::decode(&details_statement.body).is_err()
        {
            let reason = "the dataset would have too many tables, patterns or renamed columns";
            return Err(refused(reason, "nothing was changed; remove some, or use shorter names"));
        }

        // The details come first, so that no node takes a new snapshot for a separate file.
        let (signed_grouping, signed_details) = &self.records;
        let mut statements = Vec::new();
        if details != *signed_details {
            statements.push(details_statement);
        }
        if grouping != *signed_grouping {
            statements.push(grouping_statement);
        }
        Ok(statements)
    }

    /// Drops empty tables, and the files that were removed once there are too many.
    fn forget_removed(&mut self) {
        let present: BTreeSet<Digest> =
            self.groups.files().iter().map(|file| name_hash(&file.name)).collect();
        let FileGrouping { tables, separate, .. } = &mut self.groups.grouping;

        let part_count: usize = tables.iter().map(|table| table.parts.len()).sum();
        if part_count + separate.len() > REMEMBERED_MAX || tables.len() > FILES_PER_DATASET_MAX {
            separate.retain(|file| present.contains(file));
            for table in tables.iter_mut() {
                // The first part may have been alone, and links to it still lead to the table.
                let has_files = table.parts.iter().any(|file| present.contains(file));
                let linked_part = if has_files { table.parts.first().copied() } else { None };
                table.parts.retain(|file| present.contains(file) || Some(*file) == linked_part);
            }
        }
        tables.retain(|table| !(table.parts.is_empty() && table.patterns.is_empty()));
    }
}
