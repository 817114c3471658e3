//! Direct access to sled, as the baseline for the node's store and to read the bytes that the node
//! wrote.
//!
//! Invariant: sled is opened with the same settings as in the node.

use std::path::Path;
use std::thread::sleep;
use std::time::{Duration, Instant};

use dela_node::storage::Options;

/// The number of records in each sled batch, which equals the size of a sync page.
const RECORDS_PER_BATCH: usize = 600;

/// The interval of sled's background flush, as in the node.
const FLUSH_EVERY_MS: u64 = 500;

/// How long sled may take to release the lock of a closed store, and the interval between attempts
/// to open it.
const CLOSED_WITHIN: Duration = Duration::from_secs(10);
const POLL: Duration = Duration::from_millis(10);

/// Keys and values.
pub(super) type Entries = Vec<(Vec<u8>, Vec<u8>)>;

fn open(path: &Path) -> sled::Result<sled::Db> {
    sled::Config::new()
        .path(path)
        .cache_capacity(Options::default().cache_bytes)
        .flush_every_ms(Some(FLUSH_EVERY_MS))
        .open()
}

/// Opens a store that was just closed. It retries, because sled's background thread may still hold
/// the lock.
fn open_closed(path: &Path) -> sled::Result<sled::Db> {
    let begun = Instant::now();
    loop {
        match open(path) {
            Err(sled::Error::Io(error))
                if error.to_string().contains("could not acquire lock")
                    && begun.elapsed() < CLOSED_WITHIN =>
            {
                sleep(POLL);
            }
            opened => return opened,
        }
    }
}

/// Returns the raw entries of a store's `records` tree, in key order.
pub(super) fn records_of(store: &Path) -> anyhow::Result<Entries> {
    let table = open_closed(store)?.open_tree("records")?;
    let entries =
        table.iter().map(|entry| entry.map(|(key, value)| (key.to_vec(), value.to_vec())));
    let entries: Entries = entries.collect::<Result<_, _>>()?;
    anyhow::ensure!(!entries.is_empty(), "the store's records tree is empty");
    Ok(entries)
}

/// Writes the entries to a new sled database, without any Dela code.
pub(super) fn write_to_plain_sled(entries: &Entries, fresh: &Path) -> anyhow::Result<()> {
    let fresh = open(fresh)?;
    let table = fresh.open_tree("records")?;
    for entries in entries.chunks(RECORDS_PER_BATCH) {
        let mut batch = sled::Batch::default();
        for (key, value) in entries {
            batch.insert(key.as_slice(), value.as_slice());
        }
        table.apply_batch(batch)?;
    }
    fresh.flush()?;
    Ok(())
}
