//! Reads the values of one file at a time, from the cheapest source: its stored values, its stored
//! tables, a local copy or replica, or a download.
//!
//! Invariant: a file is parsed only in the sandbox, by its signed schema, and with the small
//! allowance.

use std::io;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use dela_files::{Condition, Draft, Files, Instructions, StoredTable, table_in};
use dela_protocol::edition::Edition;
use dela_protocol::file_replicas::FileKey;
use dela_tables::TableFile;
use dela_tables::searchable;

use super::Shared;
use super::ledger::{DAY, Source, Thrift};
use crate::files::availability::servable_editions;
use crate::files::tables::instructions;
use crate::query::Index;

/// The largest local file that is parsed only for its values, which takes some seconds.
const PARSED_BYTES_MAX: u64 = 64 * 1024 * 1024;

/// The most tables of a file that are read. Each is an open file meanwhile.
const TABLES_MAX: usize = 32;

/// How long a download may take, during which other files wait. It is throttled to 256 KiB/s while
/// the node is busy.
const DOWNLOAD_WITHIN: Duration = Duration::from_secs(60);

/// A file that must be parsed.
struct Unparsed {
    edition: Edition,
    how: Instructions,
    budget_bytes: u64,
    /// Its bytes, if this node has them.
    local: Option<Draft>,
    download: Draft,
    tables: Draft,
}

pub(super) async fn run(shared: &Arc<Shared>) {
    loop {
        let next = shared.blocking(|shared| Ok(shared.ledger().next(Instant::now()))).await;
        match next {
            Ok(Ok(source)) => {
                let began = Instant::now();
                if let Err(error) = read(shared, &source).await {
                    tracing::debug!(%error, file = %source.edition, "cannot read a file's values");
                }
                let finish = shared.blocking(move |shared| {
                    shared.ledger().finish(&source, began, Instant::now());
                    Ok(())
                });
                finish.await.ok();
            }
            // No file is due now, so the reader waits for the next retry or for new files.
            Ok(Err(Some(due))) => {
                tokio::time::timeout_at(due.into(), shared.has_work.notified()).await.ok();
            }
            Ok(Err(None)) | Err(_) => shared.has_work.notified().await,
        }
    }
}

async fn read(shared: &Arc<Shared>, source: &Source) -> io::Result<()> {
    let owned_source = source.clone();
    let unparsed = shared.blocking(move |shared| read_stored(shared, &owned_source)).await?;
    let Some(Unparsed { edition, how, budget_bytes, local, download, tables }) = unparsed else {
        return Ok(());
    };

    let is_remote = local.is_none();
    let path = local.as_ref().unwrap_or(&download).path().to_owned();
    if is_remote {
        let key = FileKey { file: source.edition, agency: source.named.agency };
        let fetch = shared.cache.downloader().fetch_in_background(key, source.bytes, &path);
        tokio::time::timeout(DOWNLOAD_WITHIN, fetch).await?.map_err(io::Error::other)?;
    }

    let name_and_type = (source.name.as_str(), edition.media_type.as_str());
    let parsed = shared.sandbox.contents_unasked(&path, name_and_type, &how, tables.path()).await;
    let source = source.clone();
    let parsed = parsed.map_err(|error| error.to_string());

    let store_values = move |shared: &Shared| {
        drop((local, download));
        if is_remote {
            shared.ledger().count_download(&source);
        }
        let Some(contents) = parsed.map_err(io::Error::other)? else {
            shared.ledger().stop_parsing(&source);
            return Err(io::Error::other("parsing it exceeds the allowance for background work"));
        };
        if contents.is_interrupted {
            return Err(io::ErrorKind::Interrupted.into());
        }
        let opened = open_tables(&edition, |index| table_in(&tables, &source.key, index))?;
        index_values(shared, &source, &opened.ok_or(io::ErrorKind::InvalidData)?, budget_bytes)
    };
    shared.blocking(store_values).await
}

/// Takes the values from stored values or tables, or else returns how to parse the file. Blocks.
fn read_stored(shared: &Shared, source: &Source) -> io::Result<Option<Unparsed>> {
    let index = &shared.index;
    let named = source.named;
    let file = &source.edition;
    let stored = shared.ledger().stored(source);
    if let Some(columns) = stored {
        shared.ledger().keep(source, &columns, true);
        return Ok(None);
    }
    let budget_bytes = shared.ledger().file_budget_bytes(source.account());
    let budget_bytes = budget_bytes.ok_or_else(|| io::Error::other("the budget is used up"))?;
    let edition = newest_servable_edition(index, source).ok_or(io::ErrorKind::NotFound)?;

    let folders = [&shared.own, shared.cache.files()];
    for folder in folders {
        if let Some(tables) =
            open_tables(&edition, |table| folder.peek_table(file, &source.key, table))?
        {
            index_values(shared, source, &tables, budget_bytes)?;
            return Ok(None);
        }
    }
    let is_too_large = source.bytes > PARSED_BYTES_MAX.max(shared.settings.download_bytes);
    if is_too_large || !shared.ledger().may_parse(source) {
        return Err(io::ErrorKind::FileTooLarge.into());
    }

    let local = intact_local_copy(shared, source);
    // The publisher recovers its own lost files.
    let may_download = named.agency != index.own()
        && source.bytes <= shared.settings.download_bytes
        && shared.ledger().may_download(source, thrift(index));
    if local.is_none() && !may_download {
        return Err(io::Error::other("the file is not on this node, and is not downloaded"));
    }
    shared.cache.files().demand_room(source.bytes)?;
    let draft = |name: &str| Draft::beside(&shared.ledger().scratch_path(name)?);
    Ok(Some(Unparsed {
        how: instructions(index, named, &source.name, &edition).map_err(io::Error::other)?,
        edition,
        budget_bytes,
        local: local.map(|path| shared.cache.files().plain_copy(&path)).transpose()?,
        download: draft("download")?,
        tables: draft("tables")?,
    }))
}

/// Returns a source's edition, if that is still the newest of a file that may be served.
fn newest_servable_edition(index: &Index, source: &Source) -> Option<Edition> {
    let files = servable_editions(index, source.named)?;
    let newest = files.iter().find(|file| file.name == source.name)?.newest()?;
    (newest.file == source.edition).then(|| newest.clone())
}

/// Returns the path of a source's bytes among the agency's files, in the cache or among the replicas.
fn intact_local_copy(shared: &Shared, source: &Source) -> Option<PathBuf> {
    let file = &source.edition;
    let intact_path = |files: &Files| {
        let path = files.find(file)?;
        (files.condition(file) == Condition::Intact).then_some(path)
    };
    let cached = intact_path(shared.cache.files());
    let own = intact_path(&shared.own);
    own.or(cached).or_else(|| shared.cache.intact_replica(file, source.bytes))
}

fn thrift(index: &Index) -> Thrift {
    if !super::is_leaf(index) {
        Thrift::Hub
    } else if index.values_sought_at().is_some_and(|at| at.elapsed() < DAY) {
        Thrift::Leaf
    } else {
        Thrift::QuietLeaf
    }
}

/// Opens the tables of an edition, unless they must be parsed first.
fn open_tables(
    edition: &Edition,
    open: impl Fn(usize) -> io::Result<StoredTable>,
) -> io::Result<Option<Vec<TableFile>>> {
    let mut tables = Vec::new();
    for index in 0..edition.tables.len().min(TABLES_MAX) {
        match open(index)? {
            StoredTable::Found(table) => tables.push(table),
            StoredTable::Absent(_) => break,
            StoredTable::Outdated => return Ok(None),
        }
    }
    Ok(Some(tables))
}

fn index_values(
    shared: &Shared,
    source: &Source,
    tables: &[TableFile],
    budget_bytes: u64,
) -> io::Result<()> {
    let budget_bytes = usize::try_from(budget_bytes).unwrap_or(usize::MAX);
    let columns = searchable::values(tables, budget_bytes).map_err(io::Error::other)?;
    shared.ledger().keep(source, &columns, false);
    Ok(())
}
