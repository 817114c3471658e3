//! Decides which table of a dataset answers a request.
//!
//! Invariants:
//! - If that leaves out files or sheets like the one that answers, and the request did not choose
//!   among them, every result says so.
//! - A dataset's files are added up only if the publisher or the request says so.

use dela_protocol::api::DatasetView;
use dela_protocol::id::{EntityId, FileId};
use dela_tables::{Warning, WarningCode};

use super::{CitedTable, TableError, Tables};
use crate::basis::messages::{list_names, sentence};
use crate::publish::storage::edition_files::SharedEdition;
use crate::query::citation::Citation;
use crate::query::file_groups::{FileGroups, MultiFileTable};
use crate::query::similar_files::like_sheets;

/// The parameters by which a request selects a table.
#[derive(Debug, Clone, Default)]
pub struct Wanted {
    /// The name of a file or of a multi-file table, or the address of a table.
    pub name: Option<String>,
    /// The hash of its edition.
    pub edition: Option<FileId>,
    /// The citation of a state, in place of such a hash.
    pub citation: Option<Citation>,
    /// The index of a table in the file.
    pub index: Option<usize>,
}

impl Wanted {
    /// Returns whether it names a table of a file other than the first.
    pub(super) fn names_later_sheet(&self) -> bool {
        self.index.is_some_and(|index| index > 0)
    }
}

/// The rows that answer a request.
#[derive(Debug, Clone)]
pub enum Target {
    /// An edition of a file, and the index of the table in it.
    File(Box<SharedEdition>, usize),
    /// Several files.
    MultiFile(Box<MultiFileTable>),
}

/// The table that answers a request, before it is opened.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Selection {
    /// Its dataset.
    pub dataset: EntityId,
    /// Its rows.
    pub target: Target,
    /// Its name in links: the table's lasting address, or the name of a file that was chosen among several.
    pub name: String,
    /// The warnings about the tables that were not chosen.
    pub notices: Notices,
    /// Whether the request named its edition.
    pub is_pinned: bool,
    /// The citation by which the request named it.
    pub(super) citation: Option<Citation>,
    /// Its own citation, if it is one file. That of a multi-file table comes with its columns.
    pub(super) cited_file: Option<CitedTable>,
}

/// The warnings of a [`Selection`].
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Notices {
    /// About the dataset's other files.
    pub files: Option<Warning>,
    /// About the file's other sheets.
    pub sheets: Option<Warning>,
    /// The table that the rows are only a part of.
    pub part_of: Option<WholeTable>,
}

/// The multi-file table that a selected file is a part of.
#[derive(Debug, Clone, serde::Serialize)]
#[non_exhaustive]
pub struct WholeTable {
    /// Its name.
    pub name: String,
    /// Its lasting address.
    pub address: String,
    /// The number of its files.
    pub files: usize,
}

impl Notices {
    pub(super) fn of_file(
        groups: &FileGroups<'_>,
        shared: &SharedEdition,
        wanted: &Wanted,
    ) -> Self {
        let is_default_file = wanted.name.is_none() && wanted.edition.is_none();
        let is_pinned = wanted.edition.is_some() || wanted.citation.is_some();

        let mut notices = Self::default();
        if is_default_file {
            notices.files = other_files_warning(groups, &shared.name);
        } else if !is_pinned && wanted.name == Some(groups.address_of(&shared.name)) {
            // An address promises the whole table, which undecided files may belong to.
            let warning = other_files_warning(groups, &shared.name);
            notices.files = warning.filter(|warning| warning.is(WarningCode::OneOfSeveral));
        }

        notices.part_of = groups.larger_table(&shared.name).map(|table| WholeTable {
            files: table.files.len(),
            name: table.name,
            address: table.address,
        });
        if wanted.index.is_none() {
            notices.sheets = other_sheets_warning(groups, shared);
        }
        notices
    }

    /// Returns the warnings.
    pub fn to_vec(&self) -> Vec<Warning> {
        self.files.iter().chain(&self.sheets).cloned().collect()
    }
}

impl Tables {
    /// Finds the table that a request means. By default that is the dataset's first multi-file
    /// table, or else its first file with a table. It reads the disk.
    pub fn select(&self, view: &DatasetView, wanted: &Wanted) -> Result<Selection, TableError> {
        if let Some(citation) = wanted.citation {
            return self.select_cited(view, wanted, citation);
        }
        let groups = self.index.file_groups(view)?;
        let Some(table) = multi_file_table(&groups, wanted) else {
            return self.select_among_files(view, &groups, wanted);
        };

        self.ensure_served(view)?;
        let notices =
            Notices { files: table_files_warning(&groups, &table, wanted), ..Notices::default() };
        let name = table.address.clone();

        let target = self.target_in_table(view, &groups, table, wanted)?;
        let cited_file = match &target {
            Target::File(shared, _) => Some(self.cite_file(&groups, shared)?),
            Target::MultiFile(_) => None,
        };
        Ok(Selection {
            dataset: view.summary.id,
            target,
            name,
            notices,
            is_pinned: wanted.edition.is_some(),
            citation: None,
            cited_file,
        })
    }

    /// Returns the rows of a multi-file table that a request means: one file, or a state of all.
    fn target_in_table(
        &self,
        view: &DatasetView,
        groups: &FileGroups<'_>,
        table: MultiFileTable,
        wanted: &Wanted,
    ) -> Result<Target, TableError> {
        // A link that was fixed while the table had one file has the edition of that file.
        let pinned_file = table.files.iter().find(|file| has_edition(groups, file, wanted.edition));
        if let Some(file) = pinned_file.map(String::as_str).or(table.lone_file()) {
            let shared = self.edition_in(view, Some(file), wanted.edition.as_ref())?;
            return Ok(Target::File(Box::new(shared), wanted.index.unwrap_or_default()));
        }
        if wanted.names_later_sheet() {
            return Err(TableError::NoSheets(table.name));
        }

        let state = match wanted.edition {
            Some(edition) if edition != table.edition => {
                groups.state_with_edition(&table, edition).ok_or(TableError::NoEdition)?
            }
            _ => table,
        };
        Ok(Target::MultiFile(Box::new(state)))
    }

    /// Like [`Self::select`], for interfaces in which a table is always one file.
    pub fn select_file(
        &self,
        view: &DatasetView,
        wanted: &Wanted,
    ) -> Result<Selection, TableError> {
        let Some(citation) = wanted.citation else {
            return self.select_among_files(view, &self.index.file_groups(view)?, wanted);
        };
        let selection = self.select_cited(view, wanted, citation)?;
        match selection.target {
            Target::File(..) => Ok(selection),
            Target::MultiFile(_) => Err(TableError::NoEdition),
        }
    }

    /// Like [`Self::select_file`], for a caller that needs the edition and not its rows.
    pub fn edition_of(
        &self,
        view: &DatasetView,
        wanted: &Wanted,
    ) -> Result<(SharedEdition, Notices), TableError> {
        let shared = self.edition_in(view, wanted.name.as_deref(), wanted.edition.as_ref())?;
        let notices = Notices::of_file(&self.index.file_groups(view)?, &shared, wanted);
        Ok((shared, notices))
    }

    fn select_among_files(
        &self,
        view: &DatasetView,
        groups: &FileGroups<'_>,
        wanted: &Wanted,
    ) -> Result<Selection, TableError> {
        let shared = self.edition_in(view, wanted.name.as_deref(), wanted.edition.as_ref())?;
        let notices = Notices::of_file(groups, &shared, wanted);

        let name = link_name(groups, &shared.name, wanted);
        let cited_file = Some(self.cite_file(groups, &shared)?);
        let target = Target::File(Box::new(shared), wanted.index.unwrap_or_default());
        Ok(Selection {
            dataset: view.summary.id,
            target,
            name,
            notices,
            is_pinned: wanted.edition.is_some(),
            citation: None,
            cited_file,
        })
    }
}

/// Returns the name by which links stay on the rows of a selected file.
fn link_name(groups: &FileGroups<'_>, file: &str, wanted: &Wanted) -> String {
    // A multi-file table has no sheets, and the reader of one undecided file has chosen it.
    let is_sheet = wanted.names_later_sheet();
    let is_chosen = wanted.name.as_deref() == Some(file)
        && !groups.grouping().is_decided(file)
        && !groups.like(&[file]).is_empty();
    if is_sheet || is_chosen { file.to_owned() } else { groups.link_name(file) }
}

fn has_edition(groups: &FileGroups<'_>, name: &str, hash: Option<FileId>) -> bool {
    let Some((hash, file)) = hash.zip(groups.file(name)) else { return false };
    file.editions.iter().any(|edition| edition.file == hash)
}

/// Returns the multi-file table that a request means, unless it means a file.
fn multi_file_table(groups: &FileGroups<'_>, wanted: &Wanted) -> Option<MultiFileTable> {
    match (&wanted.name, wanted.edition) {
        (Some(name), _) => groups.find_table(name),
        (None, Some(edition)) => groups.tables().find(|table| table.edition == edition),
        (None, None) if wanted.names_later_sheet() => None,
        (None, None) => groups.tables().next(),
    }
}

/// `_strict` refuses a choice that neither the request nor the publisher has made.
const fn warning_code(is_settled: bool) -> WarningCode {
    if is_settled { WarningCode::OtherTables } else { WarningCode::OneOfSeveral }
}

/// Returns a warning if a result from this file leaves out similar files or other parts of its
/// table.
fn other_files_warning(groups: &FileGroups<'_>, name: &str) -> Option<Warning> {
    let table = groups.table_of(name).filter(|table| table.files.len() > 1);
    let table_parts = table.iter().flat_map(|table| &table.files).map(String::as_str);
    let similar_files = groups.like(&[name]);
    let left_out = list_names(
        similar_files.iter().copied().chain(table_parts).filter(|other| *other != name),
    )?;

    let is_separate = table.is_none() && !groups.undecided().contains(&name);
    let message = sentence(
        format!("Resultatet gäller bara {name}. Liknande filer är inte med: {}.", left_out.swedish),
        format!(
            "The result is only from {name}. Similar files are not included: {}.",
            left_out.english
        ),
    );
    Some(Warning::from_code(warning_code(is_separate), message))
}

pub(super) fn table_files_warning(
    groups: &FileGroups<'_>,
    table: &MultiFileTable,
    wanted: &Wanted,
) -> Option<Warning> {
    if !table.is_stated() {
        return unconfirmed_parts_warning(groups, table);
    }

    // A month that was uploaded without joining the table concerns a reader who named it too.
    let is_named = wanted.name.is_some() || wanted.edition.is_some();
    let is_decided = |file: &&str| groups.grouping().is_decided(file);
    // Comparing files is slow, and a citation leaves out every month that came after it.
    let mut other_files =
        groups.files().iter().map(|file| file.name.as_str()).filter(|file| !table.has(file));
    if is_named && other_files.all(|file| is_decided(&file)) {
        return None;
    }

    let mut similar_files = groups.like(&table.files);
    similar_files.retain(|file| !(is_named && is_decided(file)));
    let left_out = list_names(&similar_files)?;

    let name = &table.name;
    let message = sentence(
        format!(
            "Resultatet gäller tabellen {name}. Liknande filer är inte med: {}.",
            left_out.swedish
        ),
        format!(
            "The result is from the table {name}. Similar files are not included: {}.",
            left_out.english
        ),
    );
    let is_settled = is_named || similar_files.iter().all(is_decided);
    Some(Warning::from_code(warning_code(is_settled), message))
}

/// Returns a warning about files that only a request has joined, unless the publisher has too.
fn unconfirmed_parts_warning(groups: &FileGroups<'_>, table: &MultiFileTable) -> Option<Warning> {
    let stated_table = groups.table_of(table.files.first()?);
    let has_stated_files = stated_table.is_some_and(|stated| stated.files == table.files);
    if table.lone_file().is_some() || has_stated_files {
        return None;
    }

    let message = sentence(
        "Utgivaren har inte angett att filerna är delar av en tabell. Om de är versioner av samma \
         register räknas rader flera gånger.",
        "The publisher has not stated that these files are parts of one table. If they are \
         versions of one register, rows count several times.",
    );
    Some(Warning::from_code(WarningCode::FilesUnconfirmed, message))
}

fn other_sheets_warning(groups: &FileGroups<'_>, shared: &SharedEdition) -> Option<Warning> {
    let tables = &shared.edition.tables;
    let title_or_number = |index: usize| match tables[index].title.as_str() {
        "" => (index + 1).to_string(),
        title => title.to_owned(),
    };
    let similar_sheets = list_names(like_sheets(tables).into_iter().map(title_or_number))?;

    let name = &shared.name;
    let message = sentence(
        format!(
            "Resultatet gäller bara den första tabellen i {name}. Filen har liknande, som {}.",
            similar_sheets.swedish
        ),
        format!(
            "The result is only from the first table of {name}. It has similar ones, such as {}.",
            similar_sheets.english
        ),
    );
    Some(Warning::from_code(warning_code(groups.grouping().is_separate(name)), message))
}
