//! Makes the citation of a table, and finds the state that a citation names.
//!
//! Invariant: a citation gives the cited rows or an error. It never gives other rows, or only some.

use dela_catalogue::language::{Words, words};
use dela_protocol::api::DatasetView;
use dela_protocol::edition::{DataFile, Edition};
use dela_protocol::id::EntityId;
use dela_tables::specification::columns;
use dela_tables::{Warning, WarningCode};

use super::selection::{Notices, table_files_warning};
use super::{OpenTable, Origin, Selection, TableError, Tables, Target, Wanted};
use crate::basis::messages::sentence;
use crate::combined::{Absence, MergedFiles};
use crate::files::cache::DatasetRef;
use crate::files::tables::{edition_schema, instructions};
use crate::publish::storage::edition_files::SharedEdition;
use crate::query::IndexError;
use crate::query::citation::{Citation, EditionSum, StateHash};
use crate::query::file_groups::{Addressed, FileGroups, MultiFileTable, TOGETHER};

/// The reason why a citation no longer has its rows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CitationEnd {
    /// The publisher has signed the removal of one of its editions.
    Removed,
    /// One of its editions is gone, and the table has got new redaction rules since.
    Masked,
    /// Its editions are public, but are read differently now.
    SchemaCorrected,
    /// The signed records do not show the cause. An edition that expires leaves no trace.
    Unknown,
}

impl CitationEnd {
    /// Returns the reason as a sentence.
    pub const fn explanation(self) -> Words {
        match self {
            Self::Removed => words(
                "Utgivaren har tagit bort data som hänvisningen byggde på.",
                "The publisher has removed data that the citation used.",
            ),
            Self::Masked => words(
                "Utgivaren har maskerat uppgifter i tabellen sedan dess.",
                "The publisher has masked data in the table since then.",
            ),
            Self::SchemaCorrected => words(
                "Utgivaren har rättat tabellens kolumner sedan dess.",
                "The publisher has corrected the table's columns since then.",
            ),
            Self::Unknown => words(
                "En utgåva som hänvisningen byggde på sparas inte längre, eller så har tabellens \
                 filer ändrats.",
                "An edition that the citation used is no longer kept, or the table's files have \
                 changed.",
            ),
        }
    }
}

/// The two values by which a URL names a state of a dataset's table.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct CitedTable {
    /// The table's lasting address, or the name of a file that is a part of a larger table.
    pub address: String,
    /// The state.
    pub citation: Citation,
}

impl CitedTable {
    /// Returns its URL parameters.
    pub fn parameters(&self) -> [(String, String); 2] {
        [
            ("_file".to_owned(), self.address.clone()),
            ("_edition".to_owned(), self.citation.to_string()),
        ]
    }
}

impl Tables {
    /// Returns the citation of a table that is not open yet. It reads the disk.
    pub fn cite(&self, selection: &Selection) -> Result<Option<CitedTable>, IndexError> {
        let Target::MultiFile(table) = &selection.target else {
            return Ok(selection.cited_file.clone());
        };
        Ok(self.combiner.state_hash(table)?.map(|hash| cite_files(table, hash, false)))
    }

    /// Returns the citation of a file that is read on its own. It reads the disk.
    pub(super) fn cite_file(
        &self,
        groups: &FileGroups<'_>,
        SharedEdition { named, name, edition }: &SharedEdition,
    ) -> Result<CitedTable, IndexError> {
        let read_by = instructions(&self.index, *named, name, edition)?;
        let is_whole_table = groups.table_of(name).is_none_or(|table| table.lone_file().is_some());
        let uses_file_names = false;
        Ok(CitedTable {
            address: if is_whole_table { groups.address_of(name) } else { name.clone() },
            citation: StateHash::of_file(edition.file, &read_by)
                .cite(edition.issued_at, uses_file_names),
        })
    }

    /// Finds the state that a citation names. It reads the disk, but no file.
    pub(super) fn select_cited(
        &self,
        view: &DatasetView,
        wanted: &Wanted,
        citation: Citation,
    ) -> Result<Selection, TableError> {
        self.ensure_served(view)?;
        let groups = self.index.file_groups(view)?;
        let named = DatasetRef { agency: view.summary.agency, dataset: view.summary.id };
        let (table_name, table_files) = self.cited_files(named, &groups, wanted.name.as_deref())?;
        match find_edition(named, &groups, &table_files, &citation) {
            Some(edition) => self.select_cited_file(&groups, edition, wanted, citation),
            None => self.select_cited_state(
                named,
                &groups,
                (&table_name, &table_files),
                wanted,
                citation,
            ),
        }
    }

    fn select_cited_file(
        &self,
        groups: &FileGroups<'_>,
        shared: SharedEdition,
        wanted: &Wanted,
        citation: Citation,
    ) -> Result<Selection, TableError> {
        let read_by = instructions(&self.index, shared.named, &shared.name, &shared.edition)?;
        require_state(StateHash::of_file(shared.edition.file, &read_by), &citation)?;

        let cited_file = self.cite_file(groups, &shared)?;
        Ok(Selection {
            dataset: shared.named.dataset,
            name: wanted.name.clone().unwrap_or_else(|| shared.name.clone()),
            notices: Notices::of_file(groups, &shared, wanted),
            target: Target::File(Box::new(shared), wanted.index.unwrap_or_default()),
            is_pinned: true,
            cited_file: Some(cited_file),
            citation: Some(citation),
        })
    }

    /// Finds the cited state of a multi-file table, or the reason why it has ended.
    fn select_cited_state(
        &self,
        named: DatasetRef,
        groups: &FileGroups<'_>,
        (table_name, files): (&str, &[&DataFile]),
        wanted: &Wanted,
        citation: Citation,
    ) -> Result<Selection, TableError> {
        let Some(state) = groups.cited_state(table_name, &citation) else {
            let end = self.diagnose_end(named, groups, (table_name, files), &citation)?;
            return Err(TableError::CitationEnded(end));
        };
        let Some(hash) = self.combiner.state_hash(&state.table)? else {
            return Err(TableError::CitationEnded(CitationEnd::Unknown));
        };
        require_state(hash, &citation)?;
        if wanted.names_later_sheet() {
            return Err(TableError::NoSheets(table_name.to_owned()));
        }

        let warning = if state.is_confirmed {
            table_files_warning(groups, &state.table, wanted)
        } else {
            Some(regrouped_files_warning())
        };
        Ok(Selection {
            dataset: named.dataset,
            name: wanted.name.clone().unwrap_or_else(|| table_name.to_owned()),
            notices: Notices { files: warning, ..Notices::default() },
            target: Target::MultiFile(Box::new(state.table)),
            is_pinned: true,
            cited_file: None,
            citation: Some(citation),
        })
    }

    /// Returns the multi-file table that a name leads to, and the files that it means. If there is no
    /// such table, it may have been dissolved, so the files that are alike take its place.
    fn cited_files<'a>(
        &self,
        named: DatasetRef,
        groups: &FileGroups<'a>,
        name: Option<&str>,
    ) -> Result<(String, Vec<&'a DataFile>), IndexError> {
        let with_its_files = |table: MultiFileTable| {
            let files = groups.files().iter().filter(|file| table.has(&file.name)).collect();
            (table.name, files)
        };
        let as_unnamed_table = |files| (TOGETHER.to_owned(), files);
        let Some(name) = name else {
            return Ok(match groups.tables().next() {
                Some(table) => with_its_files(table),
                None => as_unnamed_table(groups.files().iter().collect()),
            });
        };

        if let Some(file) = groups.file(name) {
            return Ok(as_unnamed_table(vec![file]));
        }
        let named_table = groups.table(name).map(|table| Addressed::Table(table.into()));
        match named_table.or(groups.addressed(name)) {
            Some(Addressed::Table(table)) => return Ok(with_its_files(*table)),
            Some(Addressed::File(file)) => return Ok(as_unnamed_table(vec![file])),
            None => {}
        }

        let mut renamed = Vec::new();
        for file in groups.files() {
            if self.had_name(named, file, name)? {
                renamed.push(file);
            }
        }
        Ok(as_unnamed_table(renamed))
    }

    /// Finds out why the editions of a citation are gone.
    fn diagnose_end(
        &self,
        named: DatasetRef,
        groups: &FileGroups<'_>,
        (table, files): (&str, &[&DataFile]),
        citation: &Citation,
    ) -> Result<CitationEnd, IndexError> {
        let removal_set = self.index.reader().removals().of(&named.agency);
        let removals = removal_set.iter().flat_map(|set| set.removals());
        let removals: Vec<_> =
            removals.filter(|removal| removal.dataset == named.dataset).collect();
        if groups.is_cited_state_removed(table, citation, &removals) {
            return Ok(CitationEnd::Removed);
        }

        for file in files {
            let Some(newest) = file.newest() else { continue };
            let schema = edition_schema(&self.index, named, &file.name, &newest.file)?;
            let rules_changed_at = schema.and_then(|schema| schema.rules_changed_at);
            if rules_changed_at.is_some_and(|changed_at| changed_at >= citation.at) {
                return Ok(CitationEnd::Masked);
            }
        }
        Ok(CitationEnd::Unknown)
    }
}

/// Finds the edition that a citation of a single file names. A file that has left its table is
/// recognised by the time too, because another file may have the same bytes.
fn find_edition(
    named: DatasetRef,
    groups: &FileGroups<'_>,
    table_files: &[&DataFile],
    citation: &Citation,
) -> Option<SharedEdition> {
    let has_cited_bytes =
        |edition: &&Edition| EditionSum::of_file(edition.file) == citation.editions;
    let has_cited_time = |edition: &&Edition| edition.issued_at == citation.at;
    let shared = |file: &DataFile, edition: &Edition| SharedEdition {
        named,
        name: file.name.clone(),
        edition: edition.clone(),
    };

    // The same bytes may have been published twice, so the cited time is preferred.
    for file in table_files {
        let mut with_cited_bytes = file.editions.iter().filter(has_cited_bytes);
        let at_cited_time = with_cited_bytes.clone().find(has_cited_time);
        if let Some(edition) = at_cited_time.or_else(|| with_cited_bytes.next()) {
            return Some(shared(file, edition));
        }
    }

    // A file that has left the table must match in time too, because another may have the same bytes.
    groups.files().iter().find_map(|file| {
        let edition = file.editions.iter().filter(has_cited_time).find(has_cited_bytes)?;
        Some(shared(file, edition))
    })
}

/// Fails unless a state that has a citation's editions also reads them as it did.
fn require_state(hash: StateHash, citation: &Citation) -> Result<(), TableError> {
    if hash.matches(citation) {
        Ok(())
    } else if citation.uses_file_names {
        Err(TableError::CitationEnded(CitationEnd::Unknown))
    } else {
        Err(TableError::CitationEnded(CitationEnd::SchemaCorrected))
    }
}

/// Anybody can compute the citation of such files, so they are not presented as the publisher's table.
fn regrouped_files_warning() -> Warning {
    let message = sentence(
        "Resultatet gäller de filer som länken anger. De är inte samma som utgivaren nu räknar till \
         tabellen för den tiden.",
        "The result is from the files that the link names. They differ from those that the publisher \
         now counts as the table of that time.",
    );
    Warning::from_code(WarningCode::FilesUnconfirmed, message)
}

fn cite_files(table: &MultiFileTable, hash: StateHash, uses_file_names: bool) -> CitedTable {
    let citation = hash.cite(table.issued_at, uses_file_names);
    CitedTable { address: table.address.clone(), citation }
}

/// Returns whether a table has the rows that any other node would give it.
fn is_same_on_every_node(merged: &MergedFiles) -> bool {
    let is_local = |reason: Absence| reason.is_temporary() || reason == Absence::TooLarge;
    merged.as_of.is_none() && !merged.missing.iter().any(|missing| is_local(missing.reason))
}

impl Selection {
    /// Fails unless a table that was built for it is the requested state. A file or its schema may
    /// have changed during the wait.
    pub fn confirm(&self, merged: &MergedFiles) -> Result<(), TableError> {
        let Target::MultiFile(table) = &self.target else { return Ok(()) };
        let Some(citation) = &self.citation else {
            let has_changed = merged.description().edition != table.edition;
            return if self.is_pinned && has_changed { Err(TableError::NoEdition) } else { Ok(()) };
        };

        // The next attempt finds the earlier state, or the cause of its end.
        if !merged.state_hash().matches(citation) || merged.as_of.is_some() {
            return Err(TableError::Pending);
        }
        if is_same_on_every_node(merged) {
            Ok(())
        } else {
            Err(TableError::of_missing_files(merged))
        }
    }
}

impl OpenTable {
    /// Returns the citation of its rows, with its dataset. `query` has the names and values of the
    /// request's parameters. A table has none while this node lacks some of its files.
    pub fn cite<'a>(
        &self,
        query: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> Option<(EntityId, CitedTable)> {
        let cited = match &self.origin {
            Origin::Edition(..) => self.cited_file.clone()?,
            Origin::MultiFile(merged) if is_same_on_every_node(merged) => {
                // A query that uses the column of file names gives other rows if a file is renamed.
                let uses_file_names = query.into_iter().any(|(name, value)| {
                    name.contains(columns::FILE) || value.contains(columns::FILE)
                });
                cite_files(merged.description(), merged.state_hash(), uses_file_names)
            }
            Origin::MultiFile(_) | Origin::Combined(_) | Origin::Sql(_) => return None,
        };
        Some((self.dataset()?, cited))
    }

    /// Returns the URL parameters that cite its rows, for any kind of table that has a citation.
    pub fn citation_parameters<'a>(
        &self,
        query: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> Option<Vec<(String, String)>> {
        match &self.origin {
            Origin::Sql(sql) => Some(sql.cited_query.as_ref()?.parameters()),
            _ => Some(self.cite(query)?.1.parameters().into()),
        }
    }
}
