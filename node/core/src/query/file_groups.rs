//! How a dataset's files belong together: its multi-file tables, and the files that only look alike.
//!
//! Invariant: files are one table only if their publisher has signed that, or a reader asks for it.
//! Likeness alone leads to a warning and a question, because like files may be snapshots of one register.

mod address;
mod earlier;
mod lookup;

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::sync::Arc;

use dela_catalogue::vocabulary::is_restricted;
use dela_protocol::api::DatasetView;
use dela_protocol::edition::{DataFile, Edition};
use dela_protocol::file_grouping::{FileGrouping, StatedTable};
use dela_protocol::id::{Digest, FileId};
use dela_protocol::removal::name_hash;
use dela_protocol::table_details::TableDetails;
use dela_protocol::time::Timestamp;
use dela_tables::basis::DayRange;

pub use self::address::Addressed;
use super::calendar::{Calendar, period_label};
use super::similar_files::{Appearance, like_sheets};
use super::specifications::DatasetKey;
use super::{Index, IndexError};

/// The name by which a reader asks for the first table and all files like it. Followed by the name
/// of a file, it means those like that one. No file or stated table can have such a name.
pub const TOGETHER: &str = "*";

/// One table whose rows are in several files of a dataset.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct MultiFileTable {
    /// Its dataset.
    pub named: DatasetKey,
    /// Its name, which queries use like that of a file.
    pub name: String,
    /// Its lasting address, which queries use like its name.
    pub address: String,
    /// Its periods, if its publisher has stated them.
    pub calendar: Option<Calendar>,
    /// The names of its files, in the order in which they were first shared. It has at least one.
    pub files: Vec<String>,
    /// A hash of the files' newest editions, which queries use like the edition of a file.
    pub edition: FileId,
    /// When the last of those was published.
    pub issued_at: Timestamp,
    /// Their total size.
    pub bytes: u64,
    pub(crate) renamed: Vec<(String, String)>,
    /// For an earlier state: the hash and the time of each file's edition, in place of the newest.
    pub(crate) earlier: Option<Vec<(FileId, Timestamp)>>,
    has_like_sheets: bool,
}

impl MultiFileTable {
    /// Returns whether its publisher has stated it. Otherwise a reader has asked for it.
    pub fn is_stated(&self) -> bool {
        !self.name.starts_with(TOGETHER)
    }

    /// Returns its only file, if there is nothing to merge.
    pub fn lone_file(&self) -> Option<&str> {
        match self.files.as_slice() {
            [only] if !self.has_like_sheets => Some(only),
            _ => None,
        }
    }

    /// Returns the label and the days of a part's period, if the parts are snapshots.
    pub(crate) fn snapshot_of(&self, file: &str) -> Option<(String, DayRange)> {
        let calendar = self.calendar.as_ref().filter(|calendar| calendar.has_snapshots)?;
        calendar.part(file).map(|part| (period_label(part.period), part.period))
    }

    /// Returns whether a file is one of its parts.
    pub fn has(&self, file: &str) -> bool {
        self.files.iter().any(|part| part == file)
    }
}

/// Returns the edition of a multi-file table, given the hash of each file's name and its edition.
fn edition_of_parts<'a>(parts: impl Iterator<Item = (Digest, &'a Edition)>) -> FileId {
    let mut hasher = blake3::Hasher::new_derive_key("dela 1 multi-file edition");
    for (name, edition) in parts {
        hasher.update(name.as_bytes()).update(edition.file.as_bytes());
    }
    FileId::from_bytes(hasher.finalize().into())
}

/// A dataset's files, with what their publisher has stated about them.
#[derive(Debug)]
pub struct FileGroups<'a> {
    named: DatasetKey,
    files: &'a [DataFile],
    /// The signed grouping, in which tables of snapshots have their parts too.
    pub(crate) grouping: FileGrouping,
    pub(crate) details: TableDetails,
    /// The files of APIs that are made from downloads, each with such a download.
    derived: Arc<[(String, String)]>,
    appearances: OnceCell<Vec<(&'a DataFile, Appearance)>>,
}

impl Index {
    /// Reads how the files of a dataset belong together. Reads the disk.
    #[doc(hidden)]
    pub fn file_groups<'a>(&self, view: &'a DatasetView) -> Result<FileGroups<'a>, IndexError> {
        let named = DatasetKey { agency: view.summary.agency, dataset: view.summary.id };
        // A restricted dataset does not even show the names of its tables and columns.
        let is_private = view.files.is_empty()
            && self
                .visible_dataset(&named.agency, &named.dataset)?
                .is_none_or(|description| is_restricted(&description));
        if is_private {
            return Ok(FileGroups::new(named, &[], None, None));
        }
        self.groups_among(named, &view.files)
    }

    /// Like [`Self::file_groups`], for a list of the dataset's files.
    #[doc(hidden)]
    pub fn groups_among<'a>(
        &self,
        named: DatasetKey,
        files: &'a [DataFile],
    ) -> Result<FileGroups<'a>, IndexError> {
        let entity = FileGrouping::entity(&named.agency, &named.dataset);
        let record = self.reader().newest_of(&named.agency, &entity)?;
        let grouping = record.as_ref().and_then(FileGrouping::of);
        let entity = TableDetails::entity(&named.agency, &named.dataset);
        let record = self.reader().newest_of(&named.agency, &entity)?;
        let details = record.as_ref().and_then(TableDetails::of);

        let mut groups = FileGroups::new(named, files, grouping, details);
        if files.len() > 1
            && let Some(participant) = self.participant(named)?
        {
            groups.derived = participant.derived;
        }
        Ok(groups)
    }
}

impl<'a> FileGroups<'a> {
    fn new(
        named: DatasetKey,
        files: &'a [DataFile],
        grouping: Option<FileGrouping>,
        details: Option<TableDetails>,
    ) -> Self {
        let mut grouping = grouping.unwrap_or(FileGrouping::new(named.dataset));
        let details = details.unwrap_or(TableDetails::new(named.dataset));
        // A file that a calendar of snapshots names is a part of that table, even if the grouping
        // lists it as separate.
        for table in &mut grouping.tables {
            let calendar = details.table(&table.name).and_then(|stated| stated.calendar.as_ref());
            let Some(snapshots) = calendar.filter(|calendar| calendar.has_snapshots) else {
                continue;
            };
            let is_part = |file: &mut _| snapshots.parts.iter().any(|part| part.file == *file);
            table.parts.extend(grouping.separate.extract_if(.., is_part));
        }
        Self {
            named,
            files,
            grouping,
            details,
            derived: Arc::default(),
            appearances: OnceCell::new(),
        }
    }

    /// Returns the two records as they are signed. Release 0.5.0 adds up all parts in the grouping, so
    /// snapshots are separate files there.
    pub(crate) fn records(&self) -> (FileGrouping, TableDetails) {
        let mut grouping = self.grouping.clone();
        for table in &mut grouping.tables {
            let calendar =
                self.details.table(&table.name).and_then(|details| details.calendar.as_ref());
            if calendar.is_some_and(|calendar| calendar.has_snapshots) {
                grouping.separate.append(&mut table.parts);
            }
        }
        (grouping, self.details.clone())
    }

    /// Returns the tables and the separate files that the publisher has stated.
    pub const fn grouping(&self) -> &FileGrouping {
        &self.grouping
    }

    /// Returns all files of the dataset.
    pub const fn files(&self) -> &'a [DataFile] {
        self.files
    }

    /// Returns the file with this name.
    pub fn file(&self, name: &str) -> Option<&'a DataFile> {
        self.files.iter().find(|file| file.name == name)
    }

    /// Returns the stated tables that have a file. The first answers a query that names none.
    pub fn tables(&self) -> impl Iterator<Item = MultiFileTable> {
        self.grouping.tables.iter().filter_map(|table| self.stated_table(table))
    }

    /// Returns the stated table that a file is a part of.
    pub fn table_of(&self, file: &str) -> Option<MultiFileTable> {
        self.stated_table(self.grouping.table_of(file)?)
    }

    /// Returns the table with this name, which may begin with [`TOGETHER`].
    pub fn table(&self, name: &str) -> Option<MultiFileTable> {
        match name.strip_prefix(TOGETHER) {
            None => {
                self.stated_table(self.grouping.tables.iter().find(|table| table.name == name)?)
            }
            Some("") => self.together(&self.first_table_file()?.name),
            Some(file) => self.together(file),
        }
    }

    /// Returns a file and all those like it as one table.
    pub fn together(&self, name: &str) -> Option<MultiFileTable> {
        // Files that resemble each other in a chain are one group, so that each has one name.
        let mut group = vec![self.file(name)?.name.as_str()];
        loop {
            let more = self.like(&group);
            if more.is_empty() {
                break;
            }
            group.extend(more);
        }
        let files: Vec<_> = self.files.iter().filter(|file| group.contains(&&*file.name)).collect();

        // The group of the first table file needs no suffix in its name.
        let first = &files.first()?.name;
        let suffix = if *first == self.first_table_file()?.name { "" } else { first };
        let stated = files.iter().find_map(|file| self.grouping.table_of(&file.name));
        let renamed = stated.map_or_default(|table| table.renamed.clone());
        self.table_with(format!("{TOGETHER}{suffix}"), &files, renamed)
    }

    /// Returns the names of the other files that resemble any of these.
    pub fn like(&self, names: &[impl AsRef<str>]) -> Vec<&'a str> {
        if names.len() >= self.files.len() {
            return Vec::new();
        }
        let appearances = self.appearances.get_or_init(|| {
            self.files.iter().filter_map(|file| Some((file, Appearance::of(file)?))).collect()
        });
        let (given, mut others): (Vec<_>, Vec<_>) = appearances
            .iter()
            .partition(|(file, _)| names.iter().any(|name| name.as_ref() == file.name));

        let is_made_from = |api: &DataFile, download: &DataFile| {
            self.derived
                .iter()
                .any(|(derived, source)| *derived == api.name && *source == download.name)
        };
        others.retain(|(other_file, other)| {
            // Another format of the same rows does not count as a similar file.
            let has_same_rows = given.iter().any(|(file, appearance)| {
                appearance.is_other_format_of(other)
                    || is_made_from(file, other_file)
                    || is_made_from(other_file, file)
            });
            !has_same_rows && given.iter().any(|(_, appearance)| appearance.resembles(other))
        });
        others.into_iter().map(|(file, _)| file.name.as_str()).collect()
    }

    /// Returns whether a file is a part of a larger table, or has others like it.
    pub fn is_one_of_several(&self, file: &str) -> bool {
        self.table_of(file).is_some_and(|table| table.lone_file().is_none())
            || !self.like(&[file]).is_empty()
    }

    /// Returns the files that resemble another, and that the publisher has not decided on.
    pub fn undecided(&self) -> Vec<&'a str> {
        let names = || self.files.iter().map(|file| file.name.as_str());
        let (decided, undecided): (Vec<_>, Vec<_>) =
            names().partition(|name| self.grouping.is_decided(name));
        let like_decided = self.like(&decided);

        // Staff who have called several like files separate are not asked about each later one.
        let needs_decision = |name: &&str| {
            let similar = self.like(&[name]);
            if similar.iter().any(|other| self.grouping.table_of(other).is_some()) {
                return like_decided.contains(name);
            }
            let separate_count =
                similar.iter().filter(|other| self.grouping.is_separate(other)).count();
            separate_count < similar.len().min(2)
        };
        undecided.into_iter().filter(needs_decision).collect()
    }

    /// Returns the files of the table that an upload joins, if it belongs with the file `name`. A new
    /// table also takes the like files that nobody has decided on.
    pub fn joined_with(&self, name: &str) -> Vec<String> {
        if let Some(table) = self.table_of(name) {
            return table.files;
        }
        let similar = self.like(&[name]);
        let mut files = match similar.iter().rev().find_map(|other| self.table_of(other)) {
            Some(table) if !self.grouping.is_separate(name) => table.files,
            _ => Vec::new(),
        };
        let undecided = similar.into_iter().filter(|other| !self.grouping.is_decided(other));
        files.extend(undecided.chain([name]).map(str::to_owned));
        files
    }

    /// Returns the stated tables that have a file, or a pattern that will add one.
    pub fn listed_tables(&self) -> impl Iterator<Item = &StatedTable> {
        self.grouping
            .tables
            .iter()
            .filter(|table| !table.patterns.is_empty() || self.stated_table(table).is_some())
    }

    /// Returns whether the publisher has stated a table's periods, or that it has none.
    pub fn has_decided_periods(&self, table: &str) -> bool {
        self.details
            .table(table)
            .is_some_and(|details| details.calendar.is_some() || details.has_no_periods)
    }

    /// Returns whether a file is a part of a table with stated periods.
    pub fn has_calendar_for(&self, file: &str) -> bool {
        let table =
            self.grouping.table_of(file).and_then(|stated| self.details.table(&stated.name));
        table.is_some_and(|table| table.calendar.is_some())
    }

    fn first_table_file(&self) -> Option<&'a DataFile> {
        self.files.iter().find(|file| file.has_table())
    }

    fn stated_table(&self, table: &StatedTable) -> Option<MultiFileTable> {
        let is_part = |file: &&DataFile| table.parts.contains(&name_hash(&file.name));
        let files: Vec<_> = self.files.iter().filter(is_part).collect();
        let mut stated = self.table_with(table.name.clone(), &files, table.renamed.clone())?;
        stated.address = self.address_of_table(&table.name);
        stated.calendar = self.calendar_of(&stated);
        Some(stated)
    }

    fn calendar_of(&self, table: &MultiFileTable) -> Option<Calendar> {
        let stated = self.details.table(&table.name)?.calendar.as_ref()?;
        let parts: BTreeMap<_, _> = stated.parts.iter().map(|part| (part.file, part)).collect();
        let files = table.files.iter().map(|name| (&**name, parts.get(&name_hash(name)).copied()));
        Some(Calendar::new(stated.length, stated.has_snapshots, files))
    }

    fn table_with(
        &self,
        name: String,
        files: &[&DataFile],
        renamed: Vec<(String, String)>,
    ) -> Option<MultiFileTable> {
        let editions = || files.iter().filter_map(|file| file.newest());
        let names = files.iter().map(|file| name_hash(&file.name));
        Some(MultiFileTable {
            named: self.named,
            address: name.clone(),
            calendar: None,
            name,
            files: files.iter().map(|file| file.name.clone()).collect(),
            edition: edition_of_parts(names.zip(editions())),
            issued_at: editions().map(|edition| edition.issued_at).max()?,
            bytes: editions().map(|edition| edition.bytes).fold(0, u64::saturating_add),
            renamed,
            earlier: None,
            has_like_sheets: !like_sheets(&editions().next()?.tables).is_empty(),
        })
    }
}
