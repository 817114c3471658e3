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
use crate::basis::messages::{listed, sentence};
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
        let mut notices = Self::default();
        if wanted.name.is_none() && wanted.edition.is_none() {
            notices.files = about_file(groups, &shared.name);
        } else if wanted.edition.is_none()
            && wanted.citation.is_none()
            && wanted.name == Some(groups.address_of(&shared.name))
        {
            // An address promises the whole table, which undecided files may belong to.
            let about = about_file(groups, &shared.name);
            notices.files = about.filter(|warning| warning.is(WarningCode::OneOfSeveral));
        }

        notices.part_of = groups.larger_table(&shared.name).map(|table| WholeTable {
            files: table.files.len(),
            name: table.name,
            address: table.address,
        });
        if wanted.index.is_none() {
            notices.sheets = about_sheets(groups, shared);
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
        let notices = Notices { files: about_table(&groups, &table, wanted), ..Notices::default() };
        let name = table.address.clone();

        // A link that was fixed while the table had one file has the edition of that file.
        let pinned = table.files.iter().find(|file| has_edition(&groups, file, wanted.edition));
        let index = wanted.index.unwrap_or_default();
        let target = if let Some(file) = pinned.map(String::as_str).or(table.lone_file()) {
            let shared = self.edition_in(view, Some(file), wanted.edition.as_ref())?;
            Target::File(Box::new(shared), index)
        } else if index > 0 {
            return Err(TableError::NoSheets(table.name));
        } else if let Some(edition) = wanted.edition.filter(|edition| *edition != table.edition) {
            let earlier = groups.state_with_edition(&table, edition);
            Target::MultiFile(Box::new(earlier.ok_or(TableError::NoEdition)?))
        } else {
            Target::MultiFile(Box::new(table))
        };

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
    let is_sheet = wanted.index.is_some_and(|index| index > 0);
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
        (None, None) if wanted.index.is_some_and(|index| index > 0) => None,
        (None, None) => groups.tables().next(),
    }
}

/// `_strict` refuses a choice that neither the request nor the publisher has made.
const fn warning_code(is_settled: bool) -> WarningCode {
    if is_settled { WarningCode::OtherTables } else { WarningCode::OneOfSeveral }
}

/// Returns a warning if a result from this file leaves out similar files or other parts of its
/// table.
fn about_file(groups: &FileGroups<'_>, name: &str) -> Option<Warning> {
    let table = groups.table_of(name).filter(|table| table.files.len() > 1);
    let parts = table.iter().flat_map(|table| &table.files).map(String::as_str);
    let like = groups.like(&[name]);
    let others = listed(like.iter().copied().chain(parts).filter(|other| *other != name))?;

    let is_separate = table.is_none() && !groups.undecided().contains(&name);
    let message = sentence(
        format!("Resultatet gäller bara {name}. Liknande filer är inte med: {}.", others.swedish),
        format!(
            "The result is only from {name}. Similar files are not included: {}.",
            others.english
        ),
    );
    Some(Warning::from_code(warning_code(is_separate), message))
}

pub(super) fn about_table(
    groups: &FileGroups<'_>,
    table: &MultiFileTable,
    wanted: &Wanted,
) -> Option<Warning> {
    if !table.is_stated() {
        let stated = groups.table_of(table.files.first()?);
        if table.lone_file().is_some() || stated.is_some_and(|stated| stated.files == table.files) {
            return None;
        }
        let message = sentence(
            "Utgivaren har inte angett att filerna är delar av en tabell. Om de är versioner av samma \
             register räknas rader flera gånger.",
            "The publisher has not stated that these files are parts of one table. If they are \
             versions of one register, rows count several times.",
        );
        return Some(Warning::from_code(WarningCode::FilesUnconfirmed, message));
    }

    // A month that was uploaded without joining the table concerns a reader who named it too.
    let is_named = wanted.name.is_some() || wanted.edition.is_some();
    let is_decided = |file: &&str| groups.grouping().is_decided(file);
    let mut like = groups.like(&table.files);
    like.retain(|file| !(is_named && is_decided(file)));
    let others = listed(&like)?;

    let name = &table.name;
    let message = sentence(
        format!(
            "Resultatet gäller tabellen {name}. Liknande filer är inte med: {}.",
            others.swedish
        ),
        format!(
            "The result is from the table {name}. Similar files are not included: {}.",
            others.english
        ),
    );
    let is_settled = is_named || like.iter().all(is_decided);
    Some(Warning::from_code(warning_code(is_settled), message))
}

fn about_sheets(groups: &FileGroups<'_>, shared: &SharedEdition) -> Option<Warning> {
    let tables = &shared.edition.tables;
    let label = |index: usize| match tables[index].title.as_str() {
        "" => (index + 1).to_string(),
        title => title.to_owned(),
    };
    let others = listed(like_sheets(tables).into_iter().map(label))?;

    let name = &shared.name;
    let message = sentence(
        format!(
            "Resultatet gäller bara den första tabellen i {name}. Filen har liknande, som {}.",
            others.swedish
        ),
        format!(
            "The result is only from the first table of {name}. It has similar ones, such as {}.",
            others.english
        ),
    );
    Some(Warning::from_code(warning_code(groups.grouping().is_separate(name)), message))
}
