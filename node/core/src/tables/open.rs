//! An open table, of one edition or combined from many, and the results of queries on it.

use super::sql::SqlOrigin;
use core::ops::Deref;
use std::sync::Arc;

use dela_tables::basis::Tally;
use dela_tables::{
    Aggregate, Cursor, Function, QueryError, Request, TableFile, Warning, WarningCode,
};
use serde_json::json;

use super::TableError;
use crate::basis::Basis;
use crate::combined::{Absence, CombinedTable};
use crate::publish::storage::edition_files::SharedEdition;
use crate::query::gaps::GapReason;

/// The maximum length of a title in the name of a download.
const TITLE_CHARS_MAX: usize = 60;

/// The origin of a table's rows.
#[derive(Debug, Clone)]
pub enum Origin {
    /// An edition of a dataset's file, and the index of the table in it.
    Edition(Box<SharedEdition>, usize),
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
}

impl Deref for OpenTable {
    type Target = TableFile;

    fn deref(&self) -> &TableFile {
        &self.file
    }
}

impl From<Arc<CombinedTable>> for OpenTable {
    fn from(combined: Arc<CombinedTable>) -> Self {
        Self { file: combined.table.clone(), origin: Origin::Combined(combined) }
    }
}

impl OpenTable {
    pub(super) fn of_edition(shared: &SharedEdition, index: usize, file: TableFile) -> Self {
        Self { origin: Origin::Edition(Box::new(shared.clone()), index), file }
    }

    pub(super) fn of_sql(origin: SqlOrigin, file: TableFile) -> Self {
        Self { origin: Origin::Sql(origin.into()), file }
    }

    /// Returns the origin of the rows.
    pub const fn origin(&self) -> &Origin {
        &self.origin
    }

    /// Returns the version of the rows. It changes with their editions and with their schemas.
    pub fn version(&self) -> String {
        let inputs = match &self.origin {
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

    /// Returns the URL parameters that keep a later request on the same rows.
    pub fn pins(&self) -> Vec<(String, String)> {
        let mut pins = match &self.origin {
            Origin::Edition(shared, _) => vec![
                ("_file".to_owned(), shared.name.clone()),
                ("_edition".to_owned(), shared.edition.file.to_string()),
            ],
            Origin::Combined(_) => Vec::new(),
            Origin::Sql(sql) => sql.pinned_query().parameters(),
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
        matches!(self.origin, Origin::Combined(_)) || !request.aggregates.is_empty()
    }

    /// Returns [`Rows::basis`] without grouping the rows. It reads the disk.
    pub fn basis(&self, request: &Request) -> Result<Basis, QueryError> {
        match &self.origin {
            Origin::Sql(sql) => Ok(sql.basis.clone()),
            _ if self.is_tallied(request) => self.basis_of(self.file.tally(request)?.1),
            _ => Ok(Basis::default()),
        }
    }

    pub(super) fn basis_of(&self, tally: Tally) -> Result<Basis, QueryError> {
        match &self.origin {
            Origin::Edition(..) => Basis::of_file(&self.file, &tally),
            Origin::Combined(combined) => Ok(combined.basis(tally)),
            Origin::Sql(sql) => Ok(sql.basis.clone()),
        }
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
        Ok(TableError::of_doubts(&rows.warnings()))
    }

    /// Returns whether the table is known to lack rows of its sources.
    pub fn is_partial(&self) -> bool {
        match &self.origin {
            Origin::Edition(..) => {
                self.file.outline().warnings().iter().any(|it| it.is(WarningCode::PartialTable))
            }
            Origin::Combined(combined) => combined.is_partial(),
            Origin::Sql(sql) => sql.sources.iter().any(|it| it.rows.partial),
        }
    }

    /// Returns the total size of the files that the rows come from.
    pub fn source_bytes(&self) -> u64 {
        match &self.origin {
            Origin::Edition(shared, _) => shared.edition.bytes,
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
            Origin::Combined(combined) => {
                let title = combined.specification.title.chars().take(TITLE_CHARS_MAX);
                let title = title.collect::<String>().to_lowercase();
                let words = title.split(|c: char| !c.is_alphanumeric()).filter(|it| !it.is_empty());
                let mut words: Vec<&str> = words.collect();
                words.extend(words.is_empty().then_some("table"));
                words.join("-")
            }
        };
        if self.is_partial() { format!("{stem}-partial") } else { stem }
    }
}

impl TableError {
    /// Returns the error for a strict request whose result has these warnings, if any is a doubt.
    pub fn of_doubts(warnings: &[Warning]) -> Option<Self> {
        const HARMLESS: [WarningCode; 2] = [WarningCode::SeveralLicences, WarningCode::NoLicence];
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
