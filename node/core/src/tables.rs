//! Read access to tables, for every interface: the API, the web UI, CKAN, RowStore and MCP.
//!
//! Start at [`Tables`], which finds a file, a multi-file table or a specification, and opens it.
//! [`OpenTable::answer`] is the one call that returns rows and figures, with their warnings.
//!
//! Methods that read the disk say so. Callers run them on a blocking thread, within the limits of
//! their client.

mod answer;
mod citation;
pub mod comparison;
mod conditions;
mod empty_periods;
mod exports;
mod lookups;
mod open;
pub mod population;
mod provenance;
mod selection;
pub mod sql;

use std::sync::Arc;

use dela_files::{EditionSchema, Files};
use dela_protocol::api::DatasetView;
use dela_protocol::edition::{DataFile, Editions};
use dela_protocol::file_grouping::FileGrouping;
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::table_details::TableDetails;
use dela_protocol::table_schema::FileSchemas;
use dela_tables::{Chart, QueryError, Unanswerable};
use tokio_util::sync::CancellationToken;

pub use self::answer::{Answer, AnswerReader};
pub use self::citation::{CitationEnd, CitedTable};
pub use self::conditions::Conditions;
pub use self::exports::Exports;
pub use self::lookups::is_small;
pub use self::open::{OpenTable, Origin};
pub use self::provenance::Provenance;
pub use self::selection::{Notices, Selection, Target, Wanted, WholeTable};
use crate::combined::{CombinedSettings, CombinedTable, Combiner};
use crate::files::availability::ensure_served;
use crate::files::cache::DatasetRef;
use crate::files::tables::{edition_schema, file_schemas};
use crate::publish::storage::edition_files::{EditionError, EditionFiles, SharedEdition};
use crate::query::specifications::{Specification, SpecificationError};
use crate::query::{DatasetName, Index, IndexError};

/// The reason why a table is not returned.
#[derive(Debug, thiserror::Error)]
pub enum TableError {
    /// The dataset cannot be looked up.
    #[error(transparent)]
    Index(#[from] IndexError),
    /// The request is refused, or the stored table cannot be read.
    #[error(transparent)]
    Query(#[from] QueryError),
    /// This node does not serve the agency's files, for this reason.
    #[error("{0}")]
    NotServed(String),
    /// The dataset has only the files with these names.
    #[error("the dataset has no such shared file")]
    NoFile(Vec<String>),
    /// A request names a sheet of the multi-file table with this name.
    #[error("{0} is a multi-file table, which has no sheets")]
    NoSheets(String),
    /// A multi-file table lacks all its files, or lacks some and a complete one was requested.
    #[error("{message}")]
    MissingFiles {
        /// The warning that names them.
        message: String,
        /// Whether the node may get them later.
        is_temporary: bool,
    },
    /// A file has only a part of its table, and a complete one was requested.
    #[error("the table is partial: it has only some of the rows of its source")]
    PartialFile,
    /// The file no longer has the edition.
    #[error("this edition is no longer available")]
    NoEdition,
    /// The state that a citation names can no longer be shown.
    #[error("the cited figure is no longer available")]
    CitationEnded(CitationEnd),
    /// The file with this name has no edition before the requested one.
    #[error("{0} has no earlier edition to compare with")]
    NoEarlierEdition(String),
    /// A combined table may meet the conditions when its files have arrived.
    #[error("this node is still fetching or reading files of the combined table")]
    Pending,
    /// A table has another version than the requested one.
    #[error("the table has version {current}, not {requested}")]
    OtherVersion {
        /// The version of the table.
        current: String,
        /// The version in the request, unchecked.
        requested: String,
    },
    /// A result has these warnings, and a strict one was requested.
    #[error("the result is doubtful: {0}")]
    Doubtful(String),
    /// A combined table lacks rows, and a complete one was requested.
    #[error("{message}")]
    Partial {
        /// The id of its specification.
        specification: EntityId,
        /// The warning about the missing rows.
        message: String,
        /// Whether the node lacks files or records that it may get later.
        is_temporary: bool,
    },
}

impl From<Unanswerable> for TableError {
    fn from(refused: Unanswerable) -> Self {
        Self::Query(refused.into())
    }
}

/// The default chart of a table, as far as it is known without a pass over its rows.
#[derive(Debug)]
pub enum DefaultChart {
    /// It must be computed.
    Unknown,
    /// This is the chart, or the table has none.
    Known(Option<Box<Chart>>),
}

/// Finds and opens the tables of all agencies. Cloning shares it.
#[derive(Debug, Clone)]
pub struct Tables {
    index: Index,
    files: EditionFiles,
    combiner: Combiner,
}

impl Tables {
    /// Creates the service. Combined tables stop building when `stop` is cancelled.
    pub fn new(
        index: Index,
        files: EditionFiles,
        settings: CombinedSettings,
        stop: CancellationToken,
    ) -> Self {
        Self { combiner: Combiner::new(index.clone(), files.clone(), settings, stop), index, files }
    }

    /// Returns the service that builds combined tables.
    pub const fn combiner(&self) -> &Combiner {
        &self.combiner
    }

    /// Returns access to the bytes of editions.
    pub const fn files(&self) -> &EditionFiles {
        &self.files
    }

    /// Finds an edition of a dataset's file, by default the newest. Without a name, the file is the
    /// one that has this edition, or else the first that has a table. It reads the disk.
    pub fn edition(
        &self,
        dataset: &DatasetName,
        name: Option<&str>,
        hash: Option<&FileId>,
    ) -> Result<SharedEdition, TableError> {
        self.edition_in(&self.index.dataset(dataset)?, name, hash)
    }

    /// Returns a request's dataset, and a hash of everything that a figure of its table depends on.
    /// Returns `None` if that table must be built first. It reads the disk.
    #[doc(hidden)]
    pub fn fingerprint(
        &self,
        dataset: &DatasetName,
        wanted: &Wanted,
    ) -> Result<Option<(EntityId, blake3::Hash)>, TableError> {
        let view = self.index.dataset(dataset)?;
        let mut hasher = blake3::Hasher::new();
        hasher.update(blake3::hash(view.summary.agency_name.as_bytes()).as_bytes());
        hasher.update(blake3::hash(view.summary.publisher.concat().as_bytes()).as_bytes());
        // A signed removal takes editions off the list without a new record.
        for edition in view.files.iter().flat_map(|file| &file.editions) {
            hasher.update(edition.file.as_bytes());
        }

        let agency = view.summary.agency;
        let dataset = view.summary.id;
        let mut record_iris =
            vec![Editions::iri(&dataset), FileGrouping::iri(&dataset), TableDetails::iri(&dataset)];
        match self.select(&view, wanted)?.target {
            Target::File(edition, _) => record_iris.push(FileSchemas::iri(&dataset, &edition.name)),
            Target::MultiFile(table) => {
                let Some(merged) = self.combiner.current_files(&table) else { return Ok(None) };
                hasher.update(merged.fingerprint().as_bytes());
            }
        }

        let entities = record_iris.iter().map(|iri| EntityId::of(&agency, iri)).chain([dataset]);
        for entity in entities {
            let record =
                self.index.reader().newest_of(&agency, &entity).map_err(IndexError::from)?;
            if let Some(record) = record {
                hasher.update(&record.issued_at().as_millis().to_le_bytes());
                hasher.update(blake3::hash(record.body()).as_bytes());
            }
        }
        Ok(Some((dataset, hasher.finalize())))
    }

    fn ensure_served(&self, view: &DatasetView) -> Result<(), TableError> {
        self.index.ensure_not_withheld(&view.summary.agency)?;
        ensure_served(&self.index, &view.summary.agency)
            .map_err(|reason| TableError::NotServed(reason.to_string()))
    }

    fn edition_in(
        &self,
        view: &DatasetView,
        name: Option<&str>,
        hash: Option<&FileId>,
    ) -> Result<SharedEdition, TableError> {
        let named = DatasetRef { agency: view.summary.agency, dataset: view.summary.id };
        let files = &view.files;
        if !files.is_empty() {
            self.ensure_served(view)?;
        }

        let file = match name {
            Some(name) => self.find_named_file(view, name)?,
            None => default_file(files, hash),
        };
        let Some(file) = file else {
            return Err(TableError::NoFile(files.iter().map(|file| file.name.clone()).collect()));
        };

        let edition = match hash {
            Some(hash) => file.editions.iter().find(|edition| edition.file == *hash),
            None => file.editions.first(),
        };
        let edition = edition.ok_or(TableError::NoEdition)?.clone();
        Ok(SharedEdition { named, name: file.name.clone(), edition })
    }

    /// Finds a file by its name, by the address of its table, or by a former name.
    fn find_named_file<'v>(
        &self,
        view: &'v DatasetView,
        name: &str,
    ) -> Result<Option<&'v DataFile>, IndexError> {
        let file_named = |name: &str| view.files.iter().find(|file| file.name == name);
        if let Some(file) = file_named(name) {
            return Ok(Some(file));
        }
        let name = match self.index.file_groups(view)?.find_file(name) {
            Some(addressed) => &addressed.name,
            None => name,
        };

        // Links and citations keep working when a file is replaced by one with another name.
        let named = DatasetRef { agency: view.summary.agency, dataset: view.summary.id };
        let is_renamed = |file: &&DataFile| self.had_name(named, file, name).unwrap_or(false);
        Ok(file_named(name).or_else(|| view.files.iter().find(is_renamed)))
    }

    /// Returns whether a file has replaced one with this name.
    fn had_name(&self, named: DatasetRef, file: &DataFile, name: &str) -> Result<bool, IndexError> {
        let schemas = file_schemas(&self.index, named, &file.name)?;
        Ok(schemas.is_some_and(|schemas| schemas.former_names.iter().any(|former| former == name)))
    }

    /// Finds the edition to compare `new` with: the one with the hash `since`, or else the previous
    /// one. It reads the disk.
    pub fn earlier_edition(
        &self,
        new: &SharedEdition,
        since: Option<FileId>,
    ) -> Result<SharedEdition, TableError> {
        let Some(since) = since.or_else(|| self.previous_edition_hash(new)) else {
            return Err(TableError::NoEarlierEdition(new.name.clone()));
        };
        self.edition(&DatasetName::Id(new.dataset()), Some(&new.name), Some(&since))
    }

    fn previous_edition_hash(&self, shared: &SharedEdition) -> Option<FileId> {
        let Ok(Some(editions)) = self.index.editions(&shared.named.agency, &shared.named.dataset)
        else {
            return None;
        };
        let file = editions.files.into_iter().find(|file| file.name == shared.name)?;
        // The newest edition comes first.
        let position =
            file.editions.iter().position(|edition| edition.file == shared.edition.file)?;
        file.editions.get(position + 1).map(|edition| edition.file)
    }

    /// Returns the signed schema of an edition. Editions of 0.1.0 have none. It reads the disk.
    pub fn schema(&self, shared: &SharedEdition) -> Result<Option<EditionSchema>, IndexError> {
        edition_schema(&self.index, shared.named, &shared.name, &shared.edition.file)
    }

    /// Returns the chart that a table's publisher has signed, or that is kept with a multi-file table.
    /// `is_newest` is whether the table has the newest edition. It reads the disk.
    pub fn default_chart(
        &self,
        table: &OpenTable,
        is_newest: bool,
    ) -> Result<DefaultChart, TableError> {
        let chart = match &table.origin {
            // Only the first table of a file has a signed chart.
            Origin::Edition(shared, 0) => {
                let Some(schema) = self.schema(shared)? else { return Ok(DefaultChart::Unknown) };
                let is_reliable = match &schema.chart {
                    Some(chart) => !chart.may_lack_marks(),
                    // An earlier edition may have a chart, because only the newest keeps a signed one.
                    None => is_newest,
                };
                if !is_reliable {
                    return Ok(DefaultChart::Unknown);
                }
                schema.chart
            }
            Origin::MultiFile(merged) => merged.default_chart()?.cloned(),
            Origin::Edition(..) | Origin::Combined(_) | Origin::Sql(_) => {
                return Ok(DefaultChart::Unknown);
            }
        };
        Ok(DefaultChart::Known(chart.map(Box::new)))
    }

    /// Opens a table of an edition, unless the file must be fetched or parsed. It reads the disk.
    pub fn open_local(
        &self,
        shared: &SharedEdition,
        index: usize,
    ) -> Result<Option<OpenTable>, EditionError> {
        let file = self.files.local_table(shared, index)?;
        Ok(file.map(|file| OpenTable::of_edition(shared, index, file)))
    }

    /// Opens a table of an edition, and fetches or parses the file first if necessary.
    pub async fn open(
        &self,
        shared: &SharedEdition,
        index: usize,
    ) -> Result<OpenTable, EditionError> {
        Ok(OpenTable::of_edition(shared, index, self.files.table(shared, index).await?))
    }

    /// Finds a specification by its id, id prefix or IRI, with its combined table if that is up to
    /// date. Otherwise [`Combiner::table`] builds the table. It reads the disk.
    pub fn combined_local(
        &self,
        name: &str,
    ) -> Result<(Arc<Specification>, Option<Arc<CombinedTable>>), SpecificationError> {
        let specification = self.index.specification(name)?;
        let current = self.combiner.current(&specification);
        Ok((specification, current))
    }

    /// Returns the size of a file's stored tables, or its own size if it is not parsed on this node.
    /// `cache` is the folder of other agencies' files. It reads the disk.
    pub fn stored_bytes(&self, shared: &SharedEdition, cache: Option<&Files>) -> u64 {
        let mut folders = [Some(self.files.publisher.files()), cache].into_iter().flatten();
        let stored = folders.find_map(|files| files.table_bytes(&shared.edition.file));
        stored.unwrap_or(shared.edition.bytes)
    }
}

/// Returns the file for a request that names none: the one that has the edition `hash`, or without
/// a hash the first that has a table. If there is no such file, it is the first of all.
fn default_file<'f>(files: &'f [DataFile], hash: Option<&FileId>) -> Option<&'f DataFile> {
    let preferred = match hash {
        Some(hash) => {
            files.iter().find(|file| file.editions.iter().any(|edition| edition.file == *hash))
        }
        None => files.iter().find(|file| file.has_table()),
    };
    preferred.or_else(|| files.first())
}
