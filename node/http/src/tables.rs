//! Calls the core's table service within the limits of a request's client, for every interface.

use std::sync::Arc;
use std::time::Duration;

use dela_catalogue::language::Language;
use dela_core::combined::CombinedTable;
use dela_core::files::cache::FileCache;
use dela_core::publish::storage::edition_files::SharedEdition;
use dela_core::query::DatasetName;
use dela_core::query::specifications::Specification;
use dela_core::tables::{Conditions, OpenTable, Selection, TableError, Tables, Target, Wanted};
use dela_core::usage::UsageKind;
use dela_files::Files;
use dela_protocol::api::DatasetView;
use dela_protocol::dcat::Text;
use dela_protocol::edition::{DataFile, Edition};
use dela_protocol::time::Timestamp;
use dela_tables::diff::Difference;
use dela_tables::{Table, Warning};

use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::middleware::usage::{UsageRecorder, Use};
use crate::request::table::{TableRequest, VERSION};
use crate::request::{blocking, blocking_large};
use crate::url;

pub mod cached;
pub mod comparison;
pub mod response;
pub mod sql;
pub mod urls;

/// The largest file that a visit to its dataset's page fetches, and the largest stored table that
/// it loads. Either takes some milliseconds.
const PAGE_BYTES_MAX: u64 = 1024 * 1024;

/// How long a dataset's page waits for such a file. The download then goes on without it.
const PAGE_WAIT: Duration = Duration::from_secs(2);

/// The difference between two editions of a file.
#[derive(Debug)]
pub struct Compared {
    /// The name of the file.
    pub name: String,
    /// The earlier edition.
    pub old: Edition,
    /// The later edition.
    pub new: Edition,
    /// The changes to the table.
    pub difference: Difference,
    /// The warnings that similar files or sheets were not compared.
    pub notices: Vec<Warning>,
}

#[doc(hidden)]
impl App {
    /// Finds the edition of the one file that a query names.
    pub async fn edition(
        &self,
        dataset: DatasetName,
        table_request: &TableRequest,
    ) -> ApiResult<SharedEdition> {
        let app = self.clone();
        let name = table_request.file.clone();
        let edition = table_request.edition()?;
        blocking(move || app.tables.edition(&dataset, name.as_deref(), edition.as_ref())).await
    }

    /// Opens a table of an edition. The file is fetched or parsed first if necessary.
    pub async fn table(&self, shared: &SharedEdition, index: usize) -> ApiResult<OpenTable> {
        let app = self.clone();
        let wanted = shared.clone();
        match blocking(move || app.tables.open_local(&wanted, index)).await? {
            Some(table) => Ok(table),
            None => Ok(Box::pin(self.tables.open(shared, index)).await?),
        }
    }

    /// Opens the table that a query names, and counts the use.
    pub async fn find_table(
        &self,
        dataset: DatasetName,
        table_request: &TableRequest,
    ) -> ApiResult<OpenTable> {
        let selection = self.select(dataset, table_request, Tables::select).await?;
        self.open_and_count(selection).await
    }

    /// Like [`Self::find_table`], for interfaces in which a table is always one file.
    pub(crate) async fn find_file_table(
        &self,
        dataset: DatasetName,
        table_request: &TableRequest,
    ) -> ApiResult<OpenTable> {
        let selection = self.select(dataset, table_request, Tables::select_file).await?;
        self.open_and_count(selection).await
    }

    /// Finds the table that a query names, without opening it.
    pub async fn select(
        &self,
        dataset: DatasetName,
        table_request: &TableRequest,
        selection_rule: fn(&Tables, &DatasetView, &Wanted) -> Result<Selection, TableError>,
    ) -> ApiResult<Selection> {
        let app = self.clone();
        let wanted = table_request.wanted()?;
        // For a later page of a result, a missing file means that its edition is gone.
        let is_continuation = table_request.non_empty_pairs().any(|(name, _)| name == VERSION);
        blocking(move || {
            match selection_rule(&app.tables, &app.index.dataset(&dataset)?, &wanted) {
                Err(TableError::NoFile(_)) if is_continuation => Err(TableError::NoEdition),
                selected => selected,
            }
        })
        .await
    }

    /// Opens a selected table. It waits a bounded time for the files of a multi-file table, which is
    /// then partial.
    pub(crate) async fn open(&self, selection: Selection) -> ApiResult<OpenTable> {
        let table = match &selection.target {
            Target::File(shared, index) => Box::pin(self.table(shared, *index)).await?,
            Target::MultiFile(table) => {
                let merged = Box::pin(self.combiner().merge_files(table)).await?;
                selection.confirm(&merged)?;
                OpenTable::of_files(merged)?
            }
        };
        Ok(table.selected_as(selection))
    }

    async fn open_and_count(&self, selection: Selection) -> ApiResult<OpenTable> {
        let dataset = selection.dataset;
        let table = self.open(selection).await?;
        UsageRecorder::here().put(Use::Of(dataset, UsageKind::Table));
        Ok(table)
    }

    /// Returns the combined table of the specification with this id, id prefix or IRI. A large one
    /// may be the last version. Otherwise this waits a bounded time for files, and it is then partial.
    pub async fn combined(&self, name: &str) -> ApiResult<Arc<CombinedTable>> {
        self.combined_if(name, &Conditions::default()).await
    }

    /// Like [`Self::combined`], but waits for the current table unless the last version meets some
    /// conditions. Fails if neither does.
    pub async fn combined_if(
        &self,
        name: &str,
        conditions: &Conditions,
    ) -> ApiResult<Arc<CombinedTable>> {
        let app = self.clone();
        let name = name.to_owned();
        let find = move || -> ApiResult<_> {
            let specification = app.index.specification(&name)?;
            Ok((app.combiner().at_hand(&specification)?, specification))
        };
        let table = match blocking(find).await? {
            (Some(table), _) if conditions.check(&table).is_ok() => table,
            (_, specification) => Box::pin(self.combiner().table(&specification)).await?,
        };
        conditions.check(&table)?;
        Ok(table)
    }

    /// Returns the specification with this id, id prefix or IRI.
    pub async fn specification(&self, name: &str) -> ApiResult<Arc<Specification>> {
        let index = self.index.clone();
        let name = name.to_owned();
        blocking(move || index.specification(&name)).await
    }

    /// Loads the main table of an edition if it is small, and is either local or quickly fetched.
    pub async fn small_table(&self, shared: SharedEdition) -> Option<Arc<Table>> {
        let app = self.clone();
        let wanted = shared.clone();
        let stored_bytes = blocking(move || {
            let cache = app.file_cache.as_ref().map(FileCache::files);
            Ok::<_, ApiError>(app.tables.stored_bytes(&wanted, cache))
        });
        let is_large = stored_bytes.await.ok()? > PAGE_BYTES_MAX;
        if is_large || shared.edition.tables.is_empty() {
            return None;
        }

        let open_main_table = Box::pin(self.table(&shared, 0));
        let Ok(Ok(table)) = tokio::time::timeout(PAGE_WAIT, open_main_table).await else {
            return None;
        };
        blocking(move || table.preview().map(Arc::new)).await.ok()
    }

    /// Compares a table with the same one in the edition `_since`, or else in the previous edition.
    pub async fn compare_editions(
        &self,
        dataset: DatasetName,
        table_request: &TableRequest,
    ) -> ApiResult<Compared> {
        let app = self.clone();
        let wanted = Wanted { edition: table_request.edition()?, ..table_request.wanted()? };
        let since = table_request.hash("_since")?;
        let find = move || {
            let (new, notices) = app.tables.edition_of(&app.index.dataset(&dataset)?, &wanted)?;
            let old = app.tables.earlier_edition(&new, since)?;
            Ok::<_, TableError>((old, new, notices.to_vec()))
        };
        let (old, new, notices) = blocking(find).await?;

        let before = self.table(&old, table_request.index()).await?;
        let after = self.table(&new, table_request.index()).await?;
        let difference = blocking_large(move || after.changes_since(&before)).await?;
        Ok(Compared { name: new.name, old: old.edition, new: new.edition, difference, notices })
    }

    /// Returns the folder that holds an intact copy of a file, with its tables. A missing or
    /// damaged file is repaired from this disk or fetched from other nodes first.
    pub(crate) async fn intact_folder(&self, shared: &SharedEdition) -> ApiResult<Files> {
        let files = self.tables.files().clone();
        let wanted = shared.clone();
        match blocking(move || files.local_folder(&wanted)).await? {
            Some(folder) => Ok(folder),
            None => Ok(Box::pin(self.tables.files().obtain(shared)).await?),
        }
    }
}

/// Returns the path of one of a combined table's endpoints.
pub(crate) fn combined_path(combined: &CombinedTable, endpoint: &str) -> String {
    format!("/api/v1/specifications/{}/{endpoint}", combined.specification.id)
}

/// Returns a citation of an edition. `base_url` is the node's public URL.
pub fn citation(
    base_url: &str,
    view: &DatasetView,
    file: &DataFile,
    edition: &Edition,
    language: Language,
) -> String {
    let base_url = base_url.trim_end_matches('/');
    let dataset = view.summary.id;
    let name = url::segment(&file.name);
    let link = format!("{base_url}/dataset/{dataset}/file/{name}?edition={}", edition.file);
    citation_text(view, &file.name, edition.issued_at, &link, language)
}

/// Returns the citation of a file or table as it was at a time. `link` opens it.
pub fn citation_text(
    view: &DatasetView,
    name: &str,
    issued_at: Timestamp,
    link: &str,
    language: Language,
) -> String {
    let summary = &view.summary;
    let title = Text::in_languages(&summary.title, &[language.tag()]).unwrap_or(&summary.iri);
    let issued = issued_at.to_string();
    let year = issued.get(..4).unwrap_or_default();
    let day = issued.get(..10).unwrap_or_default();
    let (kind, version) = match language {
        Language::Swedish => ("Datamängd", "utgåva"),
        Language::English => ("Data set", "edition of"),
    };
    let agency = summary.publisher_name();

    format!("{agency} ({year}). {title} [{kind}]. {name}, {version} {day}. {link}")
}
