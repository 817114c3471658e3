//! Finds the signed schema of an edition, and keeps its stored tables in step with that schema.
//!
//! Invariant: every node reads an edition by the same signed instructions, so all return the same
//! rows. Stored tables that were read by other instructions are read again.

use std::io;
use std::sync::Arc;

use dela_files::{EditionSchema, Files, Instructions, StoredTable};
use dela_os::panics::OnPanic;
use dela_protocol::edition::{DataFile, Edition};
use dela_protocol::id::FileId;
use dela_protocol::table_schema::FileSchemas;
use dela_tables::Kind;
use dela_tables::redaction::is_redacted;
use dela_tables::schema::{ChartChoice, Operation};
use tokio::sync::{Mutex, oneshot};

use super::cache::DatasetRef;
use crate::files::availability::is_served;
use crate::query::{Index, IndexError};
use crate::sandbox::Sandbox;
use crate::tasks::{Tasks, blocking};

/// Returns the schemas that an agency has signed for a file of a dataset.
pub fn file_schemas(
    index: &Index,
    named: DatasetRef,
    name: &str,
) -> Result<Option<FileSchemas>, IndexError> {
    index.file_schemas((&named.agency, &named.dataset), name)
}

/// Returns the title of each table of an edition, and its number of rows if that is signed.
/// Only the first tables have outlines, so the others are named by the schema.
pub fn table_list<'a>(
    edition: &'a Edition,
    schema: Option<&'a EditionSchema>,
) -> Vec<(&'a str, Option<u64>)> {
    let outlined = edition.tables.iter().map(|table| (table.title.as_str(), Some(table.rows)));
    let others = schema.into_iter().flat_map(|schema| &schema.tables).skip(edition.tables.len());
    outlined
        .chain(others.map(|table| (table.source.as_str(), None)))
        .take(dela_tables::limits::TABLES_MAX)
        .collect()
}

/// Returns the signed schema of an edition. Editions of release 0.1.0 have none. Its chart has
/// values from the file, and so is left out if the agency's files are not served.
pub fn edition_schema(
    index: &Index,
    named: DatasetRef,
    name: &str,
    edition: &FileId,
) -> Result<Option<EditionSchema>, IndexError> {
    let schemas = file_schemas(index, named, name)?;
    let mut schema =
        schemas.as_ref().and_then(|schemas| schemas.of(edition)).and_then(EditionSchema::decode);
    if let Some(schema) = &mut schema
        && (!is_served(index, &named.agency) || has_guessed_chart(schema))
    {
        schema.chart = None;
    }
    Ok(schema)
}

/// Returns whether a release up to 0.4.0 chose the measure or the rows of the signed chart.
fn has_guessed_chart(schema: &EditionSchema) -> bool {
    let (Some(chart), Some(table)) = (&schema.chart, schema.tables.first()) else {
        return false;
    };

    let numbers = table.columns.iter().filter(|column| column.kind == Some(Kind::Number));
    let measures = numbers.filter(|column| column.name != chart.along).count();
    let is_summed = chart.operation == Operation::Sum;
    let is_unambiguous = chart.shows_all_rows() && (measures == 1 || is_summed);
    table.chart == ChartChoice::Automatic && !chart.is_automatic && !is_unambiguous
}

/// Returns a file's newest edition, and the earlier ones whose rows may stand in for it. Those end
/// where a redaction may have been added: at a redacted edition that follows a plain or a longer one.
pub(crate) fn usable_editions<'f>(
    index: &Index,
    named: DatasetRef,
    file: &'f DataFile,
) -> Result<&'f [Edition], IndexError> {
    let schemas = file_schemas(index, named, &file.name)?;
    let has_rules = |edition: &Edition| {
        let schema = schemas
            .as_ref()
            .and_then(|schemas| schemas.of(&edition.file))
            .and_then(EditionSchema::decode);
        schema.is_some_and(|schema| is_redacted(&schema.tables))
    };
    let hides_no_more = |newer: &Edition, older: &Edition| {
        !has_rules(newer) || (newer.bytes > older.bytes && has_rules(older))
    };
    let mut runs = file.editions.chunk_by(hides_no_more);
    let from_newest = runs.next().unwrap_or_default();
    Ok(from_newest)
}

/// Returns how a signed edition is read.
pub fn instructions(
    index: &Index,
    named: DatasetRef,
    name: &str,
    edition: &Edition,
) -> Result<Instructions, IndexError> {
    Ok(match edition_schema(index, named, name, &edition.file)? {
        Some(schema) => Instructions::Signed(schema.tables),
        None => Instructions::Outlined(edition.tables.clone()),
    })
}

/// Reads stored files again, one at a time. Clones share their state.
#[derive(Debug, Clone)]
pub struct TableReader {
    sandbox: Sandbox,
    turn: Arc<Mutex<()>>,
    pub(crate) tasks: Tasks,
}

impl TableReader {
    pub(crate) fn new(sandbox: Sandbox) -> Self {
        Self { sandbox, turn: Arc::default(), tasks: Tasks::default() }
    }

    /// Parses a stored edition by `how` unless that was done meanwhile, and returns one table. The
    /// work continues if the caller gives up, so that a later request finds the result.
    pub async fn read_again(
        &self,
        files: &Files,
        (name, edition): (&str, &Edition),
        how: Instructions,
        index: usize,
    ) -> io::Result<StoredTable> {
        let turn = Arc::clone(&self.turn).lock_owned().await;
        let sandbox = self.sandbox.clone();
        let files = files.clone();
        let name = name.to_owned();
        let media_type = edition.media_type.clone();
        let file = edition.file;

        let work = async move {
            let _turn = turn;
            let key = how.key();
            let folder = files.clone();
            let wanted_key = key.clone();
            match blocking(move || folder.table(&file, &wanted_key, index)).await? {
                StoredTable::Outdated => {}
                current => return Ok(current),
            }

            let folder = files.clone();
            let plain = blocking(move || folder.plain(&file)).await?;
            let tables = files.draft();
            let read =
                sandbox.contents_by(plain.path(), (&name, &media_type), &how, tables.path()).await;
            read.map_err(|error| io::Error::other(error.to_string()))?;
            blocking(move || files.replace_tables(&file, &tables, &key, index)).await
        };

        let work = OnPanic::current().scope(work);
        let (reply, result) = oneshot::channel();
        self.tasks
            .spawn_cancellable("parsing a stored file", async { reply.send(work.await).ok() });
        result.await.map_err(|_| io::Error::other("parsing the file was interrupted"))?
    }
}
