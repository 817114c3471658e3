//! Opens the tables of shared files by their signed schemas, compares editions and cites them.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use dela_catalogue::language::Language;
use dela_core::files::cache::DatasetRef;
use dela_core::files::tables::edition_schema;
use dela_core::publish::edition_files::EditionError;
use dela_core::query::{DatasetName, IndexError};
use dela_files::EditionSchema;
use dela_protocol::api::DatasetView;
use dela_protocol::dcat::Text;
use dela_protocol::edition::{DataFile, Edition};
use dela_protocol::id::{AgencyId, EntityId, FileId};
use dela_tables::diff::{self, Difference};
use dela_tables::{QueryError, Refusal, Table, TableFile};

use super::files::{self, Shared};
use super::rows::Question;
use crate::app::App;
use crate::error::{ApiError, Cause, Kind, Situation};
use crate::request::{blocking, blocking_large};
use crate::url;

/// The largest file that a visit to its dataset's page fetches, and the largest stored table that
/// it loads. Either takes some milliseconds.
const PAGE_BYTES_MAX: u64 = 1024 * 1024;

/// How long a dataset's page waits for such a file. The download then goes on without it.
const PAGE_WAIT: Duration = Duration::from_secs(2);

impl App {
    /// Returns the signed schema of an edition. Editions of release 0.1.0 have none.
    pub(crate) fn edition_schema(
        &self,
        agency: AgencyId,
        dataset: EntityId,
        name: &str,
        edition: &FileId,
    ) -> Result<Option<EditionSchema>, IndexError> {
        edition_schema(&self.index, DatasetRef { agency, dataset }, name, edition)
    }

    /// Returns a table of an edition. The file is fetched, or read again, if that is needed.
    pub(crate) async fn table(&self, shared: &Shared, index: usize) -> Result<TableFile, ApiError> {
        let (files, wanted) = (self.edition_files(), shared.clone());
        match blocking(move || files.local_table(&wanted, index)).await? {
            Some(table) => Ok(table),
            None => Ok(Box::pin(self.edition_files().table(shared, index)).await?),
        }
    }

    /// Returns a dataset's main table if that takes no noticeable time.
    pub(crate) async fn table_for_page(&self, dataset: DatasetName) -> Option<Arc<Table>> {
        let app = self.clone();
        let shared = blocking(move || files::edition(&app, &dataset, None, None)).await.ok()?;
        self.small_table(shared).await
    }

    /// Loads the main table of an edition if it is small, and here or quickly fetched.
    pub(crate) async fn small_table(&self, shared: Shared) -> Option<Arc<Table>> {
        let (app, file) = (self.clone(), shared.edition.file);
        let look = move || {
            let copies = app.file_cache.as_ref().map(dela_core::files::cache::FileCache::files);
            let mut folders = [Some(app.publisher.files()), copies].into_iter().flatten();
            Ok::<_, ApiError>(folders.find_map(|files| files.table_bytes(&file)))
        };
        let bytes = blocking(look).await.ok()?.unwrap_or(shared.edition.bytes);
        if bytes > PAGE_BYTES_MAX || shared.edition.tables.is_empty() {
            return None;
        }
        let table = tokio::time::timeout(PAGE_WAIT, Box::pin(self.table(&shared, 0)));
        let table = table.await.ok()?.ok()?;
        blocking(move || table.load().map(Arc::new)).await.ok()
    }
}

impl From<QueryError> for ApiError {
    fn from(error: QueryError) -> Self {
        match error {
            QueryError::Refused(refusal) => {
                super::rows::refused(&refusal).because(Cause::Table(refusal))
            }
            QueryError::Storage(error) if error.kind() == io::ErrorKind::InvalidData => {
                let detail = "the node's stored copy of the table is damaged";
                Self::new(Kind::Unavailable, detail, "retry the request, which rebuilds it")
            }
            other => Self::internal(&other),
        }
    }
}

impl From<EditionError> for ApiError {
    fn from(error: EditionError) -> Self {
        match error {
            EditionError::Cache(error) => error.into(),
            EditionError::Repair(error) => error.into(),
            EditionError::Index(error) => error.into(),
            EditionError::Lost => {
                let hint = "the publisher can upload it again; `dela doctor` lists such files";
                Self::new(Kind::Unavailable, error.to_string(), hint)
            }
            EditionError::Reading => Self::file_pending(error.to_string()),
            EditionError::Disk(error) if error.kind() == io::ErrorKind::NotFound => {
                let detail = "the file was just removed from this node";
                Self::new(Kind::Unavailable, detail, "retry the request")
            }
            EditionError::Disk(error) => Self::internal(&error),
            EditionError::NoTable(name, refusal) => no_table(&name, refusal.map(|it| *it)),
        }
    }
}

fn no_table(name: &str, refusal: Option<Refusal>) -> ApiError {
    let Some(refusal) = refusal else {
        let hint = "download the file instead, or choose one of the tables in its edition's \
            `tables`";
        return ApiError::new(Kind::NotFound, format!("{name} has no such table"), hint)
            .because(Situation::NoTable);
    };
    let Refusal { message, hint } = refusal;
    let hint = hint.map_or_else(|| "download the file instead".to_owned(), |hint| hint.english);
    // The page leaves out the hint, which is for the publisher.
    ApiError::new(Kind::NotFound, format!("{name} has no table: {message}"), hint)
        .because(Cause::Table(Refusal { message, hint: None }))
}

/// The difference between two editions of a file.
#[derive(Debug)]
pub(crate) struct Compared {
    pub(crate) name: String,
    pub(crate) old: Edition,
    pub(crate) new: Edition,
    pub(crate) difference: Difference,
}

/// Compares a table of an edition with that of the edition in `_since`, or else of the one before.
pub(crate) async fn difference(
    app: &App,
    dataset: DatasetName,
    question: &Question,
) -> Result<Compared, ApiError> {
    let (finder, name) = (app.clone(), question.file.clone());
    let (edition, since) = (question.edition()?, question.hash("_since")?);
    let (old, new) = blocking(move || {
        let new = files::edition(&finder, &dataset, name.as_deref(), edition.as_ref())?;
        let before = || {
            let editions = finder.index.editions(&new.named.agency, &new.named.dataset).ok()??;
            let file = editions.files.into_iter().find(|file| file.name == new.name)?;
            let mut hashes = file.editions.into_iter().map(|edition| edition.file);
            hashes.find(|hash| *hash == new.edition.file).and_then(|_| hashes.next())
        };
        let since = since.or_else(before).ok_or_else(|| {
            let detail = format!("{} has no earlier edition to compare with", new.name);
            ApiError::new(Kind::NotFound, detail, "a file with the same name is a new edition")
                .because(Situation::NoEarlierEdition)
        })?;
        Ok::<_, ApiError>((files::edition(&finder, &dataset, Some(&new.name), Some(&since))?, new))
    })
    .await?;
    let before = app.table(&old, question.table).await?;
    let after = app.table(&new, question.table).await?;
    let difference =
        blocking_large(move || Ok::<_, QueryError>(diff::compare(&before.load()?, &after.load()?)));
    let difference = difference.await?;
    Ok(Compared { name: new.name, old: old.edition, new: new.edition, difference })
}

/// Returns a citation of an edition. `here` is the node's public URL.
pub(crate) fn citation(
    here: &str,
    view: &DatasetView,
    file: &DataFile,
    edition: &Edition,
    language: Language,
) -> String {
    let summary = &view.summary;
    let title = Text::in_languages(&summary.title, &[language.tag()]).unwrap_or(&summary.iri);
    let issued = edition.issued_at.to_string();
    let (year, day) = (issued.get(..4).unwrap_or_default(), issued.get(..10).unwrap_or_default());
    let (kind, version) = match language {
        Language::Swedish => ("Datamängd", "utgåva"),
        Language::English => ("Data set", "edition of"),
    };
    let (agency, id, name, hash) = (&summary.agency_name, summary.id, &file.name, edition.file);
    let (here, segment) = (here.trim_end_matches('/'), url::segment(name));
    format!(
        "{agency} ({year}). {title} [{kind}]. {name}, {version} {day}. \
         {here}/dataset/{id}/file/{segment}?edition={hash}"
    )
}
