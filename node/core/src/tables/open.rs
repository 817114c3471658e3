//! An open table, of one edition or merged from many, with the facts that do not depend on a request.
//!
//! Invariant: its cells are private. They are read through [`OpenTable::answer`].

use std::sync::Arc;

use dela_protocol::api::SqlTable;
use dela_protocol::id::{EntityId, FileId};
use dela_tables::basis::Tally;
use dela_tables::schema::TableSchema;
use dela_tables::{Field, QueryError, Request, Table, TableFile, Unanswerable, WarningCode};
use serde_json::json;

use super::selection::Notices;
use super::sql::SqlOrigin;
use super::{CitedTable, Selection, TableError};
use crate::basis::Basis;
use crate::combined::{CombinedTable, MergedFiles};
use crate::publish::storage::edition_files::SharedEdition;
use crate::query::citation::Citation;
use crate::query::upload_names::name_from_title;

/// The origin of a table's rows. An interface needs it only to describe the sources.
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

/// A stored table with its origin.
#[derive(Debug, Clone)]
pub struct OpenTable {
    pub(super) origin: Origin,
    pub(super) file: TableFile,
    /// See [`Selection::name`].
    link_name: Option<String>,
    /// See [`Selection::notices`].
    pub(super) notices: Notices,
    /// The citation by which it was selected.
    citation: Option<Citation>,
    /// Its own citation, if it is one file.
    pub(super) cited_file: Option<CitedTable>,
}

impl From<Arc<CombinedTable>> for OpenTable {
    fn from(combined: Arc<CombinedTable>) -> Self {
        Self::new(combined.table.clone(), Origin::Combined(combined))
    }
}

impl OpenTable {
    fn new(file: TableFile, origin: Origin) -> Self {
        Self {
            origin,
            file,
            link_name: None,
            notices: Notices::default(),
            citation: None,
            cited_file: None,
        }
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

    /// Opens a table that has no source, for tests and fuzzers.
    #[doc(hidden)]
    pub fn detached(file: TableFile) -> Self {
        Self::of_sql(SqlOrigin::default(), file)
    }

    /// Returns its title, columns and warnings, without any cells.
    pub fn outline(&self) -> &Table {
        self.file.outline()
    }

    /// Returns its schema.
    pub fn schema(&self) -> &TableSchema {
        self.file.schema()
    }

    /// Returns its columns.
    pub fn fields(&self) -> &[Field] {
        self.file.fields()
    }

    /// Finds a column by its name.
    pub fn field(&self, name: &str) -> Option<&Field> {
        self.file.field(name)
    }

    /// Returns the number of its rows.
    pub fn rows(&self) -> usize {
        self.file.rows()
    }

    /// Parses the parameters of a URL.
    pub fn request<'a>(
        &self,
        parameters: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> Result<Request, Unanswerable> {
        self.file.request(parameters)
    }

    /// Adds how it was selected, so that every result has those warnings.
    #[must_use]
    pub fn selected_as(self, selection: Selection) -> Self {
        Self {
            link_name: Some(selection.name),
            notices: selection.notices,
            citation: selection.citation,
            cited_file: selection.cited_file,
            ..self
        }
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

    /// Returns the table of a specification, if it is one.
    pub const fn combined(&self) -> Option<&Arc<CombinedTable>> {
        if let Origin::Combined(combined) = &self.origin { Some(combined) } else { None }
    }

    /// Returns its edition, if it is one file.
    pub fn edition(&self) -> Option<&SharedEdition> {
        if let Origin::Edition(shared, _) = &self.origin { Some(shared) } else { None }
    }

    /// Returns the query whose result it is, if it is one.
    pub fn sql(&self) -> Option<&SqlOrigin> {
        if let Origin::Sql(sql) = &self.origin { Some(sql) } else { None }
    }

    /// Returns whether it has the rows of several files, whose values it writes in one notation.
    pub const fn is_merged(&self) -> bool {
        matches!(self.origin, Origin::MultiFile(_) | Origin::Combined(_))
    }

    /// Returns the name of its file, multi-file table or specification, unless nobody has given it one.
    pub fn name(&self) -> Option<&str> {
        match &self.origin {
            Origin::Edition(shared, _) => Some(&shared.name),
            Origin::MultiFile(merged) => {
                merged.description().is_stated().then_some(&merged.description().name)
            }
            Origin::Combined(combined) => Some(&combined.specification.title),
            Origin::Sql(_) => Some("SQL"),
        }
    }

    /// Returns how an SQL query names it, and its later editions. A result of SQL has no name.
    pub fn as_sql_table(&self) -> Option<SqlTable> {
        let mut sql_table = SqlTable::default();
        sql_table.dataset = self.dataset().map(|id| id.to_string());
        sql_table.file = self.link_name().map(str::to_owned);
        match &self.origin {
            Origin::Edition(_, index @ 1..) => sql_table.table = u16::try_from(*index).ok(),
            Origin::Edition(..) | Origin::MultiFile(_) => {}
            Origin::Combined(combined) => {
                sql_table.specification = Some(combined.specification.id.to_string());
            }
            Origin::Sql(_) => return None,
        }
        Some(sql_table)
    }

    /// Writes a request as SQL, in which the table has this name.
    pub fn statement(&self, name: &str, request: &Request) -> String {
        dela_tables::sql::statement(&self.file, name, request)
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

    /// Returns a hash of everything that its answers depend on, besides their requests. The result of
    /// SQL has none, because it may depend on the time.
    pub fn fingerprint(&self) -> Option<blake3::Hash> {
        let sources = match &self.origin {
            Origin::Edition(shared, _) => {
                json!([shared.name, self.version(), self.outline().warnings()])
            }
            Origin::MultiFile(merged) => {
                json!([merged.description().name, merged.fingerprint().to_string()])
            }
            Origin::Combined(combined) => json!(combined.fingerprint().to_string()),
            Origin::Sql(_) => return None,
        };

        // Another file changes the warnings, although the rows stay the same.
        let cited = self.citation_parameters(None);
        let inputs = json!([sources, self.notices.to_vec(), self.notices.part_of, cited]);
        Some(blake3::hash(inputs.to_string().as_bytes()))
    }

    /// Returns the name and the edition that select the same rows of a dataset again.
    pub fn pinned_edition(&self) -> Option<(&str, String)> {
        match self.citation {
            Some(citation) => Some((self.link_name()?, citation.to_string())),
            None => self.file_and_edition().map(|(file, edition)| (file, edition.to_string())),
        }
    }

    /// Returns the URL parameters that keep a later request on the same rows.
    pub fn pins(&self) -> Vec<(String, String)> {
        let mut pins = match (&self.origin, self.pinned_edition()) {
            (Origin::Sql(sql), _) => sql.pinned_query.parameters(),
            (_, Some((file, edition))) => {
                vec![("_file".to_owned(), file.to_owned()), ("_edition".to_owned(), edition)]
            }
            _ => Vec::new(),
        };

        // A parameter with the name of a column is a filter.
        if self.file.field("_version").is_none() {
            pins.push(("_version".to_owned(), self.version()));
        }
        pins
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

    /// Returns whether the table is known to lack rows of its sources.
    pub fn is_partial(&self) -> bool {
        match &self.origin {
            Origin::Edition(..) => {
                let outline = self.file.outline();
                !outline.is_whole()
                    || outline
                        .warnings()
                        .iter()
                        .any(|warning| warning.is(WarningCode::PartialTable))
            }
            Origin::MultiFile(merged) => merged.is_partial(),
            Origin::Combined(combined) => combined.is_partial(),
            Origin::Sql(sql) => sql.sources.iter().any(|source| source.rows.partial),
        }
    }

    /// Returns the total size of the files that the rows come from.
    pub(super) fn source_bytes(&self) -> u64 {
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
