//! An open table, of one edition or combined from many, and the results of queries on it.

use super::selection::Notices;
use super::sql::SqlOrigin;
use crate::query::upload_names::name_from_title;
use core::ops::Deref;
use std::sync::Arc;

use dela_protocol::id::{EntityId, FileId};
use dela_tables::basis::Tally;
use dela_tables::{
    Aggregate, Cursor, Function, QueryError, Request, TableFile, Warning, WarningCode,
};
use serde_json::json;

use super::{Selection, TableError};
use crate::basis::Basis;
use crate::combined::{Absence, CombinedTable, MergedFiles};
use crate::publish::storage::edition_files::SharedEdition;
use crate::query::gaps::GapReason;

/// The origin of a table's rows.
#[derive(Debug, Clone)]
pub enum Origin {
    /// An edition of a dataset's file, and the index of the table in it.
    Edition(Box<SharedEdition>, usize),
    /// Several files of one dataset.
    MultiFile(MergedFiles),
    /// All datasets that follow a specification.
    Combined(Arc<CombinedTable>),
    /// An SQL query.
    Sql(Arc<SqlOrigin>),
}

/// A stored table with its origin. It dereferences to the table, for its columns and schema.
#[derive(Debug, Clone)]
pub struct OpenTable {
    origin: Origin,
    file: TableFile,
    /// See [`Selection::name`].
    link_name: Option<String>,
    /// See [`Selection::notices`].
    notices: Notices,
}

/// The result of a query.
#[derive(Debug)]
#[non_exhaustive]
pub struct Rows {
    /// The rows or groups, with the warnings about the table and the aggregates.
    pub cursor: Cursor,
    /// The rows that it rests on, with the warnings about them and their sources.
    pub basis: Basis,
}

impl Rows {
    /// Returns all warnings about the result.
    pub fn warnings(&self) -> Vec<Warning> {
        [&self.basis.warnings, self.cursor.warnings()].concat()
    }

    /// Returns the doubts that the result states only in its basis.
    pub fn notes(&self) -> Vec<Warning> {
        [&self.basis.notes, self.cursor.notes()].concat()
    }
}

impl Deref for OpenTable {
    type Target = TableFile;

    fn deref(&self) -> &TableFile {
        &self.file
    }
}

impl From<Arc<CombinedTable>> for OpenTable {
    fn from(combined: Arc<CombinedTable>) -> Self {
        Self::new(combined.table.clone(), Origin::Combined(combined))
    }
}

impl OpenTable {
    fn new(file: TableFile, origin: Origin) -> Self {
        Self { origin, file, link_name: None, notices: Notices::default() }
    }

    /// Opens a multi-file table. Without any of its files it would only give zeros, so that is an error.
    pub fn of_files(merged: MergedFiles) -> Result<Self, TableError> {
        if merged.sources.is_empty() {
            return Err(TableError::of_missing_files(&merged));
        }
        Ok(Self::new(merged.table.clone(), Origin::MultiFile(merged)))
    }

    pub(super) fn of_edition(shared: &SharedEdition, index: usize, file: TableFile) -> Self {
        Self::new(file, Origin::Edition(Box::new(shared.clone()), index))
    }

    pub(super) fn of_sql(origin: SqlOrigin, file: TableFile) -> Self {
        Self::new(file, Origin::Sql(origin.into()))
    }

    /// Adds how it was selected, so that every result has those warnings.
    #[must_use]
    pub fn selected_as(self, selection: Selection) -> Self {
        Self { link_name: Some(selection.name), notices: selection.notices, ..self }
    }

    /// Returns the warnings about the tables that were not selected.
    pub const fn notices(&self) -> &Notices {
        &self.notices
    }

    /// Returns its dataset, if it has only one.
    pub fn dataset(&self) -> Option<EntityId> {
        match &self.origin {
            Origin::Edition(shared, _) => Some(shared.dataset()),
            Origin::MultiFile(merged) => Some(merged.description().named.dataset),
            Origin::Combined(_) | Origin::Sql(_) => None,
        }
    }

    /// Returns the name and the edition of its file or multi-file table.
    pub fn file_and_edition(&self) -> Option<(&str, FileId)> {
        match &self.origin {
            Origin::Edition(shared, _) => Some((&shared.name, shared.edition.file)),
            Origin::MultiFile(merged) => {
                Some((&merged.description().name, merged.description().edition))
            }
            Origin::Combined(_) | Origin::Sql(_) => None,
        }
    }

    /// Returns the name by which a link follows it to later editions.
    pub fn link_name(&self) -> Option<&str> {
        self.link_name.as_deref().or_else(|| Some(self.file_and_edition()?.0))
    }

    /// Returns the origin of the rows.
    pub const fn origin(&self) -> &Origin {
        &self.origin
    }

    /// Returns the version of the rows. It changes with their editions and with their schemas.
    pub fn version(&self) -> String {
        let inputs = match &self.origin {
            Origin::MultiFile(merged) => return merged.version.clone(),
            Origin::Combined(combined) => return combined.version.clone(),
            Origin::Edition(shared, index) => {
                json!([shared.edition.file, index, self.file.schema(), self.file.rows()])
            }
            Origin::Sql(sql) => json!(sql.table_versions),
        };
        format!("{:.32}", blake3::hash(inputs.to_string().as_bytes()).to_hex().as_str())
    }

    /// Fails if a version is requested, and the table has another.
    pub fn require_version(&self, requested: Option<String>) -> Result<(), TableError> {
        match requested.filter(|requested| !requested.eq_ignore_ascii_case(&self.version())) {
            Some(requested) => Err(TableError::OtherVersion { current: self.version(), requested }),
            None => Ok(()),
        }
    }

    /// Fails if it is a multi-file table that lacks rows of its files.
    pub fn require_all_files(&self) -> Result<(), TableError> {
        match &self.origin {
            Origin::MultiFile(merged) if merged.is_partial() => {
                Err(TableError::of_missing_files(merged))
            }
            _ => Ok(()),
        }
    }

    /// Returns the URL parameters that keep a later request on the same rows.
    pub fn pins(&self) -> Vec<(String, String)> {
        let mut pins = match (&self.origin, self.file_and_edition()) {
            (Origin::Sql(sql), _) => sql.pinned_query.parameters(),
            (_, Some((file, edition))) => vec![
                ("_file".to_owned(), file.to_owned()),
                ("_edition".to_owned(), edition.to_string()),
            ],
            _ => Vec::new(),
        };
        // A parameter with the name of a column is a filter.
        if self.file.field("_version").is_none() {
            pins.push(("_version".to_owned(), self.version()));
        }
        pins
    }

    /// Filters, sorts, groups and aggregates the rows. It reads the disk.
    pub fn query(&self, request: &Request) -> Result<Rows, QueryError> {
        if !self.is_tallied(request) {
            return Ok(Rows { cursor: self.file.run(request)?, basis: self.basis(request)? });
        }
        let (cursor, tally) = self.file.run_tallied(request)?;
        Ok(Rows { cursor, basis: self.basis_of(tally)? })
    }

    fn is_tallied(&self, request: &Request) -> bool {
        match &self.origin {
            Origin::Combined(_) => true,
            // The tally shows which of the warnings about its files concern these rows.
            Origin::MultiFile(merged) if !merged.warnings.is_empty() => true,
            // A list that is filtered by a masked column may lack rows.
            _ if self.is_redacted() && selects_rows(request) => true,
            _ => !request.aggregates.is_empty(),
        }
    }

    fn is_redacted(&self) -> bool {
        self.file.outline().warnings().iter().any(|warning| warning.is(WarningCode::Redacted))
    }

    /// Returns [`Rows::basis`] without grouping the rows. It reads the disk.
    pub fn basis(&self, request: &Request) -> Result<Basis, QueryError> {
        match &self.origin {
            Origin::Sql(sql) => Ok(sql.basis.clone()),
            _ if self.is_tallied(request) => self.basis_of(self.file.tally(request)?.1),
            _ => Ok(Basis { warnings: self.notices.to_vec(), ..Basis::default() }),
        }
    }

    pub(super) fn basis_of(&self, tally: Tally) -> Result<Basis, QueryError> {
        let mut basis = match &self.origin {
            Origin::Edition(..) => Basis::of_file(&self.file, &tally)?,
            Origin::MultiFile(merged) => merged.basis(tally)?,
            Origin::Combined(combined) => combined.basis(tally),
            Origin::Sql(sql) => sql.basis.clone(),
        };
        basis.warnings.splice(..0, self.notices.to_vec());
        Ok(basis)
    }

    /// Returns the error for a strict request, if its result or a sum of its rows has a warning. It
    /// reads the disk.
    pub fn doubt(&self, request: &Request) -> Result<Option<TableError>, QueryError> {
        let mut rows = self.query(request)?;
        if request.aggregates.is_empty() && matches!(self.origin, Origin::Combined(_)) {
            let mut counted = request.clone();
            counted.aggregates.push(Aggregate::new("", Function::Count));
            rows.basis = self.basis(&counted)?;
        }
        Ok(TableError::of_doubts(&[rows.warnings(), rows.notes()].concat()))
    }

    /// Returns whether the table is known to lack rows of its sources.
    pub fn is_partial(&self) -> bool {
        match &self.origin {
            Origin::Edition(..) => {
                self.file.outline().warnings().iter().any(|it| it.is(WarningCode::PartialTable))
            }
            Origin::MultiFile(merged) => merged.is_partial(),
            Origin::Combined(combined) => combined.is_partial(),
            Origin::Sql(sql) => sql.sources.iter().any(|it| it.rows.partial),
        }
    }

    /// Returns the total size of the files that the rows come from.
    pub fn source_bytes(&self) -> u64 {
        match &self.origin {
            Origin::Edition(shared, _) => shared.edition.bytes,
            Origin::MultiFile(merged) => merged.description().bytes,
            Origin::Sql(_) => self.file.loaded_bytes(),
            Origin::Combined(combined) => {
                combined.sources.iter().map(|source| source.bytes).fold(0, u64::saturating_add)
            }
        }
    }

    /// Returns the name of a download, without its extension.
    pub fn download_stem(&self) -> String {
        let stem = match &self.origin {
            Origin::Sql(_) => "query".to_owned(),
            Origin::Edition(shared, _) => {
                shared.name.rsplit_once('.').map_or(&*shared.name, |(stem, _)| stem).to_owned()
            }
            Origin::MultiFile(merged) => name_from_title(&merged.description().name),
            Origin::Combined(combined) => name_from_title(&combined.specification.title),
        };
        if self.is_partial() { format!("{stem}-partial") } else { stem }
    }
}

fn selects_rows(request: &Request) -> bool {
    !request.query.filters.is_empty()
        || !request.query.search.is_empty()
        || !request.groups.is_empty()
}

impl TableError {
    fn of_missing_files(merged: &MergedFiles) -> Self {
        if merged.lacks(Absence::Pending) {
            return Self::Pending;
        }
        let partial = merged.warnings.iter().filter(|warning| warning.is(WarningCode::Partial));
        Self::MissingFiles {
            message: partial.map(|warning| &*warning.message.english).collect::<Vec<_>>().join(" "),
            is_temporary: merged.missing.iter().any(|missing| missing.reason.is_temporary()),
        }
    }

    /// Returns the error for a strict request whose result has these warnings, if any is a doubt.
    pub fn of_doubts(warnings: &[Warning]) -> Option<Self> {
        const HARMLESS: [WarningCode; 5] = [
            WarningCode::CountedOnce,
            WarningCode::FilesUnconfirmed,
            WarningCode::OtherTables,
            WarningCode::SeveralLicences,
            WarningCode::NoLicence,
        ];
        let doubts = warnings.iter().filter(|warning| !warning.is_any_of(&HARMLESS));
        let doubts: Vec<_> = doubts
            .map(|warning| format!("{} ({})", warning.message.english, warning.code))
            .collect();
        (!doubts.is_empty()).then(|| Self::Doubtful(doubts.join(" ")))
    }
}

/// The conditions that a client sets for a combined table.
#[derive(Debug, Default)]
pub struct Conditions {
    /// Whether the table must have the rows of all participants.
    pub is_complete: bool,
    /// The version that the table must have.
    pub version: Option<String>,
}

impl Conditions {
    /// Fails unless the table meets the conditions.
    pub fn check(&self, combined: &CombinedTable) -> Result<(), TableError> {
        let other = self.version.clone().filter(|it| !it.eq_ignore_ascii_case(&combined.version));
        if other.is_none()
            && !(self.is_complete && (combined.is_partial() || combined.as_of.is_some()))
        {
            return Ok(());
        }
        let is_catching_up = combined.gaps.iter().any(|gap| gap.reason == GapReason::CatchingUp);
        if is_catching_up
            || (self.is_complete && combined.as_of.is_some())
            || combined.lacks(Absence::Pending)
        {
            return Err(TableError::Pending);
        }
        if let Some(requested) = other {
            return Err(TableError::OtherVersion { current: combined.version.clone(), requested });
        }
        let warning = combined.warnings.iter().find(|warning| warning.is(WarningCode::Partial));
        Err(TableError::Partial {
            specification: combined.specification.id,
            message: warning.map(|warning| warning.message.english.clone()).unwrap_or_default(),
            is_temporary: !combined.gaps.is_empty()
                || combined.missing.iter().any(|missing| missing.reason.is_temporary()),
        })
    }
}
