//! Makes the citation of a table, and finds the state that a citation names.
//!
//! Invariant: a citation gives the cited rows or an error. It never gives other rows, or only some.

use dela_catalogue::language::{Words, words};
use dela_protocol::api::DatasetView;
use dela_protocol::edition::DataFile;
use dela_protocol::id::EntityId;
use dela_tables::specification::columns;
use dela_tables::{Warning, WarningCode};

use super::selection::{Notices, about_table};
use super::{OpenTable, Origin, Selection, TableError, Tables, Target, Wanted};
use crate::basis::messages::sentence;
use crate::combined::{Absence, MergedFiles};
use crate::files::cache::DatasetRef;
use crate::files::tables::{edition_schema, file_schemas, instructions};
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
        let reading = instructions(&self.index, *named, name, edition)?;
        let is_whole = groups.table_of(name).is_none_or(|table| table.lone_file().is_some());
        Ok(CitedTable {
            address: if is_whole { groups.address_of(name) } else { name.clone() },
            citation: StateHash::of_file(edition.file, &reading).cite(edition.issued_at, false),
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
        let (table_name, own_files) = self.cited_files(named, &groups, wanted.name.as_deref())?;
        let selection = |target, name: &str, notices, cited_file| Selection {
            dataset: named.dataset,
            target,
            name: wanted.name.clone().unwrap_or_else(|| name.to_owned()),
            notices,
            is_pinned: true,
            cited_file,
            citation: Some(citation),
        };

        if let Some(shared) = find_edition(named, &groups, &own_files, &citation) {
            let reading = instructions(&self.index, named, &shared.name, &shared.edition)?;
            require_state(StateHash::of_file(shared.edition.file, &reading), &citation)?;

            let cited = self.cite_file(&groups, &shared)?;
            let notices = Notices::of_file(&groups, &shared, wanted);
            let name = shared.name.clone();
            let target = Target::File(Box::new(shared), wanted.index.unwrap_or_default());
            return Ok(selection(target, &name, notices, Some(cited)));
        }

        let Some(state) = groups.cited_state(&table_name, &citation) else {
            let end = self.diagnose_end(named, &groups, (&table_name, &own_files), &citation)?;
            return Err(TableError::CitationEnded(end));
        };
        let hash = self.combiner.state_hash(&state.table)?;
        require_state(hash.ok_or(TableError::CitationEnded(CitationEnd::Unknown))?, &citation)?;
        if wanted.index.is_some_and(|index| index > 0) {
            return Err(TableError::NoSheets(table_name));
        }

        let files = if state.is_confirmed {
            about_table(&groups, &state.table, wanted)
        } else {
            Some(about_regrouped_files())
        };
        let notices = Notices { files, ..Notices::default() };
        Ok(selection(Target::MultiFile(Box::new(state.table)), &table_name, notices, None))
    }

    /// Returns the multi-file table that a name leads to, and the files that it means. If there is no
    /// such table, it may have been dissolved, so the files that are alike take its place.
    fn cited_files<'a>(
        &self,
        named: DatasetRef,
        groups: &FileGroups<'a>,
        name: Option<&str>,
    ) -> Result<(String, Vec<&'a DataFile>), IndexError> {
        let of_table = |table: MultiFileTable| {
            let files = groups.files().iter().filter(|file| table.has(&file.name)).collect();
            (table.name, files)
        };
        let of_files = |files| (TOGETHER.to_owned(), files);
        let Some(name) = name else {
            return Ok(match groups.tables().next() {
                Some(table) => of_table(table),
                None => of_files(groups.files().iter().collect()),
            });
        };

        if let Some(file) = groups.file(name) {
            return Ok(of_files(vec![file]));
        }
        let named_table = groups.table(name).map(|table| Addressed::Table(table.into()));
        match named_table.or(groups.addressed(name)) {
            Some(Addressed::Table(table)) => return Ok(of_table(*table)),
            Some(Addressed::File(file)) => return Ok(of_files(vec![file])),
            None => {}
        }

        let mut renamed = Vec::new();
        for file in groups.files() {
            let schemas = file_schemas(&self.index, named, &file.name)?;
            if schemas
                .is_some_and(|schemas| schemas.former_names.iter().any(|former| former == name))
            {
                renamed.push(file);
            }
        }
        Ok(of_files(renamed))
    }

    /// Finds out why the editions of a citation are gone.
    fn diagnose_end(
        &self,
        named: DatasetRef,
        groups: &FileGroups<'_>,
        (table, files): (&str, &[&DataFile]),
        citation: &Citation,
    ) -> Result<CitationEnd, IndexError> {
        let signed = self.index.reader().removals().of(&named.agency);
        let removals = signed.iter().flat_map(|set| set.removals());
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
    own_files: &[&DataFile],
    citation: &Citation,
) -> Option<SharedEdition> {
    let own = own_files.iter().map(|file| (*file, true));
    let all = groups.files().iter().map(|file| (file, false));
    own.chain(all).find_map(|(file, is_own)| {
        let editions =
            file.editions.iter().filter(|edition| is_own || edition.issued_at == citation.at);
        let cited =
            editions.filter(|edition| EditionSum::of_file(edition.file) == citation.editions);
        // The same bytes may have been published twice, so the cited time is preferred.
        let edition = cited.min_by_key(|edition| edition.issued_at != citation.at)?.clone();
        Some(SharedEdition { named, name: file.name.clone(), edition })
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
fn about_regrouped_files() -> Warning {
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
fn is_settled(merged: &MergedFiles) -> bool {
    let is_local = |reason: Absence| reason.is_temporary() || reason == Absence::TooLarge;
    merged.as_of.is_none() && !merged.missing.iter().any(|missing| is_local(missing.reason))
}

impl Selection {
    /// Fails unless a table that was built for it is the requested state. A file or its schema may
    /// have changed during the wait.
    pub fn confirm(&self, merged: &MergedFiles) -> Result<(), TableError> {
        let Target::MultiFile(table) = &self.target else { return Ok(()) };
        let is_other = merged.description().edition != table.edition;
        let Some(citation) = &self.citation else {
            return if self.is_pinned && is_other { Err(TableError::NoEdition) } else { Ok(()) };
        };

        // The next attempt finds the earlier state, or the cause of its end.
        if !merged.state_hash().matches(citation) || merged.as_of.is_some() {
            return Err(TableError::Pending);
        }
        if is_settled(merged) { Ok(()) } else { Err(TableError::of_missing_files(merged)) }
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
            Origin::MultiFile(merged) if is_settled(merged) => {
                let mut texts = query.into_iter().flat_map(<[&str; 2]>::from);
                let uses_file_names = texts.any(|text| text.contains(columns::FILE));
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
