//! Keeps the cell values of all servable files searchable on this node.
//!
//! Values are never signed or replicated, because a record cannot be recalled. Each node derives
//! them from the files: `follow` finds the files, `read` takes their values, `ledger` has their
//! state and budgets, and `hits` adds the matching values to a search.
//!
//! Invariants:
//! - One file is read at a time, and a removal never waits for that.
//! - The values of a file that may not be served are deleted from the index and the disk.
//! - A downloaded file is deleted as soon as it is read. It never enters the cache.
//! - Each node derives the values itself. They are never signed.

use std::path::Path;
use std::sync::Arc;
use std::{fs, io};

use dela_files::Files;
use dela_os::atomic_file::unless_missing;
use dela_os::data_folder;
use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;

use crate::files::cache::FileCache;
use crate::query::Index;
use crate::sandbox::Sandbox;
use crate::tasks::{self, Tasks};

mod follow;
mod hits;
mod ledger;
mod read;
mod whole_table;

pub use hits::{CombinedFilter, ValueHit, search};
use ledger::Ledger;

/// The default budget for all values: about 800,000 names, which take twice this in memory.
const VALUE_BYTES: u64 = 32 * 1024 * 1024;

/// The default size of the largest download: a ledger of 50,000 rows. Every node fetches it.
const DOWNLOAD_BYTES: u64 = 8 * 1024 * 1024;

/// The settings for searching cell values.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct SearchSettings {
    /// The budget for the values of all files. With 0, no values are read or kept.
    pub value_bytes: u64,
    /// The largest file that is downloaded only for its values. With 0, none is.
    pub download_bytes: u64,
}

impl Default for SearchSettings {
    fn default() -> Self {
        Self { value_bytes: VALUE_BYTES, download_bytes: DOWNLOAD_BYTES }
    }
}

#[derive(Debug)]
struct Shared {
    settings: SearchSettings,
    index: Index,
    own: Files,
    cache: FileCache,
    sandbox: Sandbox,
    ledger: Mutex<Ledger>,
    /// Wakes the reader when there are new files.
    has_work: Notify,
}

impl Shared {
    /// Locks the ledger, which another thread may hold while it writes to the disk.
    fn ledger(&self) -> MutexGuard<'_, Ledger> {
        self.ledger.lock()
    }

    /// Runs work on a blocking thread.
    async fn blocking<T: Send + 'static>(
        self: &Arc<Self>,
        work: impl FnOnce(&Self) -> io::Result<T> + Send + 'static,
    ) -> io::Result<T> {
        let shared = Arc::clone(self);
        tasks::blocking(move || work(&shared)).await
    }
}

/// Returns whether the node only makes outbound connections. It then downloads less.
fn is_leaf(index: &Index) -> bool {
    index.topology().is_hub == Some(false)
}

/// Starts the service for a data folder, whose agency's files are `own`. If the settings turn it
/// off, the stored values are deleted instead.
pub fn start(
    data: &Path,
    settings: SearchSettings,
    (index, own, cache): (Index, Files, FileCache),
    sandbox: Sandbox,
    tasks: &Tasks,
) -> io::Result<()> {
    let folder = data.join(data_folder::VALUES);
    if settings.value_bytes == 0 {
        return unless_missing(fs::remove_dir_all(folder)).map(drop);
    }

    let ledger =
        Mutex::new(Ledger::new(folder, index.search_index().clone(), settings.value_bytes));
    let has_work = Notify::new();
    let shared = Arc::new(Shared { settings, index, own, cache, sandbox, ledger, has_work });
    tasks.spawn_cancellable("searchable values", async move {
        tokio::select! {
            () = follow::run(&shared) => {}
            () = Box::pin(read::run(&shared)) => {}
        }
    });
    Ok(())
}
