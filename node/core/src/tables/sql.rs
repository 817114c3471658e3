//! SQL queries on open tables. A result is a table of its own, with the sources and warnings of all.
//!
//! Invariant: a query reads only tables that were opened as for any other request.

use dela_os::subprocess::{Limits, descriptors};
use dela_protocol::api::{
    CombinedEdition, DataOrigin, PublisherBasis, SqlQuery, SqlSource, SqlTable,
};
use dela_protocol::dcat::Text;
use dela_protocol::id::FileId;
use dela_tables::basis::Tally;
use dela_tables::sql::{Report, SqlError};
use dela_tables::{QueryError, TableFile, Warning, WarningCode};
use serde::{Deserialize, Serialize};

use super::{OpenTable, Origin, Tables};
use crate::basis::Basis;
use crate::publish::storage::edition_files::SharedEdition;
use crate::query::{DatasetName, IndexError};
use crate::sandbox::SqlFailure;

/// The most tables of a query.
pub const TABLES_MAX: usize = descriptors::FILES_MAX;

/// The longest query, and the longest name of a table. Both are parts of a URL.
const SQL_BYTES_MAX: usize = 16 * 1024;
const NAME_BYTES_MAX: usize = 64;

/// A query gets one more second for this many rows of its largest table.
const ROWS_PER_SECOND: u64 = 5_000_000;

/// The `[sql]` settings.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct SqlSettings {
    /// Whether the node runs SQL.
    pub enabled: bool,
    /// The CPU time of one query on small tables.
    pub seconds: u16,
    /// The memory of one query.
    pub memory_bytes: u64,
    /// Whether the program was built with the SQL engine. It is not a setting.
    #[doc(hidden)]
    #[serde(skip)]
    pub has_engine: bool,
}

impl Default for SqlSettings {
    fn default() -> Self {
        Self { enabled: true, seconds: 5, memory_bytes: 1024 * 1024 * 1024, has_engine: true }
    }
}

/// The origin of the result of a query.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct SqlOrigin {
    /// The query.
    pub query: SqlQuery,
    /// Its tables.
    pub sources: Vec<SqlSource>,
    pub(super) basis: Basis,
    pub(super) table_versions: Vec<String>,
    /// The query with the file and the edition that each of its datasets had.
    pub(super) pinned_query: SqlQuery,
    /// The query with a citation of each table, if all have one.
    pub(super) cited_query: Option<SqlQuery>,
}

impl SqlOrigin {
    /// Returns the name and the edition of the file or multi-file table that each dataset gave.
    pub fn files_and_editions(&self) -> impl Iterator<Item = (&str, FileId)> {
        self.pinned_query.tables.values().filter_map(|table| {
            Some((table.file.as_deref()?, table.edition.as_ref()?.parse().ok()?))
        })
    }
}

/// Returns a query in which each dataset is named with the file and the edition that it has now.
fn pin_editions(query: &SqlQuery, tables: &[(String, OpenTable)]) -> SqlQuery {
    let mut pinned_query = query.clone();
    for (name, table) in tables {
        if let Some(pinned) = pinned_query.tables.get_mut(name)
            && let Some((file, edition)) = table.file_and_edition()
        {
            pinned.file = Some(file.to_owned());
            pinned.edition = Some(edition.to_string());
        }
    }
    pinned_query
}

/// Returns a query in which each table is named by its citation.
fn cite_tables(query: &SqlQuery, tables: &[(String, OpenTable)]) -> Option<SqlQuery> {
    let mut cited_query = query.clone();
    for (name, table) in tables {
        let (dataset, cited) = table.cite([("sql", query.sql.to_lowercase().as_str())])?;
        let sql_table = cited_query.tables.get_mut(name)?;
        sql_table.dataset = Some(dataset.to_string());
        sql_table.file = Some(cited.address);
        sql_table.edition = Some(cited.citation.to_string());
    }
    Some(cited_query)
}

impl SqlSettings {
    /// Fails if this node runs no SQL.
    #[doc(hidden)]
    pub const fn check_available(&self) -> Result<(), SqlFailure> {
        if !self.enabled {
            Err(SqlFailure::Off)
        } else if self.has_engine {
            Ok(())
        } else {
            Err(SqlFailure::NotBuilt)
        }
    }

    /// Refuses a query before any of its tables is opened.
    pub fn admit(&self, query: &SqlQuery) -> Result<(), SqlFailure> {
        self.check_available()?;
        require_within_limits(query)?;
        for (name, table) in &query.tables {
            require_valid_name(name)?;
            require_one_source(name, table)?;
        }
        Ok(())
    }
}

fn require_within_limits(query: &SqlQuery) -> Result<(), SqlError> {
    if query.sql.len() <= SQL_BYTES_MAX && query.tables.len() <= TABLES_MAX {
        return Ok(());
    }
    let size = SQL_BYTES_MAX >> 10;
    Err(SqlError::new(
        [
            &format!("En fråga får ha högst {size} KiB text och {TABLES_MAX} tabeller."),
            &format!("a query can have at most {size} KiB of text and {TABLES_MAX} tables"),
        ],
        ["Dela upp den.", "split it into several"],
    ))
}

fn require_valid_name(name: &str) -> Result<(), SqlError> {
    let is_valid = (1..=NAME_BYTES_MAX).contains(&name.len())
        && name.chars().all(|letter| letter.is_alphanumeric() || letter == '_');
    if is_valid {
        return Ok(());
    }
    Err(SqlError::new(
        [
            &format!("”{name:.64}” kan inte vara namn på en tabell."),
            &format!("“{name:.64}” cannot be the name of a table"),
        ],
        [
            "Använd ett kort namn av bokstäver, siffror och _.",
            "use a short name of letters, digits and _",
        ],
    ))
}

fn require_one_source(name: &str, table: &SqlTable) -> Result<(), SqlError> {
    let has_one_source = match (&table.dataset, &table.specification) {
        (Some(_), None) => table.version.is_none(),
        (None, Some(_)) => table.file.is_none() && table.table.is_none() && table.edition.is_none(),
        _ => false,
    };
    if has_one_source {
        return Ok(());
    }
    Err(SqlError::new(
        [
            &format!("Tabellen ”{name}” ska vara en datamängd eller en gemensam tabell."),
            &format!("the table “{name}” must be either a dataset or a specification"),
        ],
        [
            "Lägg till den på nytt.",
            "give dataset, and optionally file, table and edition; or specification, and optionally version",
        ],
    ))
}

/// Returns the basis of a query's result, with all its warnings. It reads the disk.
pub fn basis(tables: &[(String, OpenTable)], report: &Report) -> Result<Basis, QueryError> {
    let mut query_basis = Basis { warnings: worker_warnings(report, None), ..Basis::default() };
    for (index, (name, table)) in tables.iter().enumerate() {
        let mut table_basis = basis_of_table(table, index, report)?;
        for publisher in &mut table_basis.publishers {
            publisher.table = Some(name.clone());
        }
        query_basis.publishers.append(&mut table_basis.publishers);

        let prefix = if tables.len() > 1 { format!("{name}: ") } else { String::new() };
        add_new_with_prefix(&mut query_basis.warnings, table_basis.warnings, &prefix);
        add_new_with_prefix(&mut query_basis.notes, table_basis.notes, &prefix);
    }
    Ok(query_basis.set_notes_apart())
}

/// Returns the worker's warnings about one of the tables, or else about the whole query.
fn worker_warnings(report: &Report, table: Option<usize>) -> Vec<Warning> {
    let warnings = report.warnings.iter().filter(|(subject, _)| *subject == table);
    warnings.map(|(_, warning)| warning.clone()).collect()
}

fn basis_of_table(table: &OpenTable, index: usize, report: &Report) -> Result<Basis, QueryError> {
    let tallies = report.tallies.iter().filter(|(table_index, _)| *table_index == index);
    let tallies: Vec<&Tally> = tallies.map(|(_, tally)| tally).collect();

    let mut basis = Basis { warnings: worker_warnings(report, Some(index)), ..Basis::default() };
    for tally in &tallies {
        let tally_basis = table.basis_of((*tally).clone())?;
        basis.warnings.extend(tally_basis.warnings);
        basis.notes.extend(tally_basis.notes);
        keep_use_with_most_rows(&mut basis.publishers, tally_basis.publishers);
    }
    basis.warnings.extend(table.notices().to_vec());

    let used_columns = report.columns.iter().filter(|(table_index, _)| *table_index == index);
    let is_list = tallies.iter().all(|tally| !tally.has_totals && !tally.has_averages);
    let adds_values = tallies.iter().any(|tally| tally.summed.is_some() || tally.has_averages);
    let mut table_warnings =
        table.file.warnings_about(used_columns.map(|(_, key)| key.as_str()), is_list)?;
    // A sum has a warning of its own, if it includes that row.
    table_warnings.retain(|warning| !(adds_values && warning.is(WarningCode::TotalRow)));
    // The query itself reports the odd cells in its rows, as `odd-cells-null`.
    table_warnings.retain(|warning| !warning.is(WarningCode::OddCells));
    basis.warnings.extend(table_warnings);
    Ok(basis)
}

/// Keeps for each publisher the use that has most rows. The uses of one table overlap, so their sum
/// would count rows twice.
fn keep_use_with_most_rows(known: &mut Vec<PublisherBasis>, more: Vec<PublisherBasis>) {
    for new in more {
        match known.iter_mut().find(|old| old.publisher == new.publisher) {
            Some(old) if old.used < new.used => *old = new,
            Some(_) => {}
            None => known.push(new),
        }
    }
}

fn add_new_with_prefix(known: &mut Vec<Warning>, more: Vec<Warning>, prefix: &str) {
    for mut warning in more {
        warning.message.swedish.insert_str(0, prefix);
        warning.message.english.insert_str(0, prefix);
        if !known.contains(&warning) {
            known.push(warning);
        }
    }
}

impl Tables {
    /// Runs a query in a worker. [`Self::sql_result`] completes its result.
    pub async fn run_sql(
        &self,
        settings: SqlSettings,
        sql: &str,
        tables: &[(String, OpenTable)],
    ) -> Result<(TableFile, Report), SqlFailure> {
        let rows = tables.iter().map(|(_, table)| table.rows() as u64).max().unwrap_or(0);
        let limits = Limits {
            memory_bytes: settings.memory_bytes,
            processor_seconds: u64::from(settings.seconds.max(1)) + rows / ROWS_PER_SECOND,
        };
        let files = tables.iter().map(|(name, table)| (name.clone(), table.file.clone()));
        self.files.publisher.readers().sql(sql, files.collect(), limits).await
    }

    /// Adds the sources and the basis to a result. It reads the disk.
    pub fn sql_result(
        &self,
        query: SqlQuery,
        tables: &[(String, OpenTable)],
        file: TableFile,
        basis: Basis,
    ) -> Result<OpenTable, IndexError> {
        let sources = tables
            .iter()
            .map(|(name, table)| self.source(name, table))
            .collect::<Result<_, _>>()?;
        let table_versions = tables.iter().map(|(_, table)| table.version()).collect();

        let pinned_query = pin_editions(&query, tables);
        let cited_query = cite_tables(&query, tables);
        Ok(OpenTable::of_sql(
            SqlOrigin { query, sources, basis, table_versions, pinned_query, cited_query },
            file,
        ))
    }

    /// Describes the origin of a table that has this name in a query. It reads the disk.
    pub fn source(&self, name: &str, table: &OpenTable) -> Result<SqlSource, IndexError> {
        let mut source = SqlSource::default();
        name.clone_into(&mut source.name);
        match table.origin() {
            Origin::Combined(combined) => {
                source.title.clone_from(&combined.specification.title);
                source.specification = Some(combined.specification.id);
                source.rows = combined.sources_view();
            }
            Origin::MultiFile(merged) => {
                let titles = merged.sources.first().map(|file| &*file.participant.title);
                Text::in_languages(titles.unwrap_or_default(), &["sv", "en"])
                    .unwrap_or(&merged.description().name)
                    .clone_into(&mut source.title);
                source.file = Some(merged.description().name.clone());
                source.edition = Some(merged.description().edition);
                source.rows = merged.sources_view();
            }
            Origin::Edition(shared, index) => {
                self.describe_edition(&mut source, table, shared, *index)?;
            }
            Origin::Sql(_) => {}
        }
        Ok(source)
    }

    /// Fills in the title and the rows of a source that is the table `index` of one edition.
    fn describe_edition(
        &self,
        source: &mut SqlSource,
        table: &OpenTable,
        shared: &SharedEdition,
        index: usize,
    ) -> Result<(), IndexError> {
        let summary = self.index.dataset(&DatasetName::Id(shared.dataset()))?.summary;
        let mut origin = DataOrigin::new(
            summary.publisher_name(),
            &summary.agency_name,
            summary.agency,
            summary.id,
        );
        origin.listed = self.index.marks(&summary.agency)?.is_listed(&summary.id);

        let mut edition = CombinedEdition::new(
            origin,
            &shared.name,
            shared.edition.file,
            shared.edition.issued_at,
        );
        edition.table = index as u64;
        edition.rows = table.rows() as u64;
        edition.licences.clone_from(&summary.licences);

        let title = Text::in_languages(&summary.title, &["sv", "en"]).unwrap_or(&summary.iri);
        title.clone_into(&mut source.title);
        source.rows.partial = table.is_partial();
        source.rows.version = shared.edition.file.to_string();
        source.rows.editions = vec![edition];
        source.rows.licences = summary.licences;
        Ok(())
    }
}
