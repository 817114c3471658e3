//! The layout of the data folder: the registry of its names, and constants for those that several
//! modules use.

use std::path::{Path, PathBuf};
use std::{fs, io};

use crate::atomic_file::unless_missing;

pub mod damage;
mod declaration;
mod lookup;
mod registry;
pub mod restore_point;
pub mod twin;
pub mod went_back;

pub use declaration::{Backup, Cells, Declaration, OnDamage};
pub(crate) use lookup::declared;
pub use lookup::{declaration_of, folders, is_declared_at_top, is_unfinished};
pub use registry::REGISTRY;

/// The store.
pub const STORE: &str = "store";
/// The search index.
pub const SEARCH: &str = "search";
/// The searchable cell values of shared files.
pub const VALUES: &str = "values";
/// The high-water mark of the agency's sequence.
pub const HIGH_WATER: &str = "high-water";
/// The acts of the federation's council.
pub const COUNCIL_ACTS: &str = "council-acts";
/// The address book of known nodes.
pub const ADDRESS_BOOK: &str = "address-book";
/// Present from `--reset-catalogue` until a peer responds.
pub const PEERS_GONE: &str = "peers-gone";
/// Present if a key recovery began with an empty data folder.
pub const RECOVERED: &str = "recovered";
/// Daily statistics of the catalogues.
pub const HISTORY: &str = "history";
/// Usage counts.
pub const COUNTS: &str = "counts";
/// The state of harvest sources.
pub const SOURCES: &str = "sources";
/// The files that the agency shares.
pub const FILES: &str = "files";
/// The state of each dataset's files, kept outside the store.
pub const DATASETS: &str = "datasets";
/// Uploaded files that no record names any more.
pub const TRASH: &str = "trash";
/// Editions that wait for a person's decision.
pub const HELD: &str = "held";
/// The contract of each of the agency's files.
pub const CONTRACTS: &str = "contracts";
/// The agency's records from a backup, until they are back in the store.
pub const RESTORED_RECORDS: &str = "restored-records";
/// The address at which the running node serves HTTP.
pub const HTTP_ADDRESS: &str = "http-address";
/// The cache of other agencies' files.
pub const COPIES: &str = "copies";
/// Replicas of other agencies' files, which this node has offered to keep.
pub const REPLICAS: &str = "replicas";
/// The unfinished downloads, within [`REPLICAS`].
pub const PARTIAL_REPLICAS: &str = "partial";
/// The operator's pins and exclusions of replicas.
pub const REPLICA_RULES: &str = "replica-rules";
/// The agency's removed files, and the holders that have confirmed each removal.
pub const REMOVALS: &str = "removals";
/// Tables that were converted to Parquet for download.
pub const EXPORTS: &str = "exports";
/// Combined tables and their parts, in one folder for each specification.
pub const COMBINED: &str = "combined";
/// The state from federations that the node has left.
pub const ELSEWHERE: &str = "elsewhere";
/// Disk space reserved for the next start.
pub const RESERVE: &str = "reserve";
/// The node's own API token, which grants write access.
pub const TOKEN: &str = "token";
/// The named API tokens and their roles.
pub const TOKENS: &str = "tokens";
/// The webhook's delivery state.
pub const TOLD: &str = "told";
/// The audit log.
pub const TRACE: &str = "trace";
/// When the folder was last backed up.
pub const BACKED_UP: &str = "backed-up";
/// Present while the node runs with old settings because a reload failed.
pub const RELOAD_FAILED: &str = "reload-failed";
/// The results of link checks.
pub const LINKS: &str = "links";
/// Submissions from the public.
pub const INBOX: &str = "inbox";
/// The agency's name and other details, as saved in the web UI.
pub const AGENCY_DETAILS: &str = "agency-details";
/// The logo that was uploaded in the web UI.
pub const AGENCY_LOGO: &str = "agency-logo";
/// A backup that is being unpacked.
pub const RESTORING: &str = "restoring";
/// Whether the web UI still shows the first steps.
pub const FIRST_STEPS: &str = "first-steps";
/// The applications for membership that the node has received.
pub const APPLICATIONS: &str = "applications";
/// The agencies that the council seat votes for automatically.
pub const EXPECTED_MEMBERS: &str = "expected-members";
/// The jobs and their logs.
pub const JOBS: &str = "jobs";
/// The last error output of each command that jobs run.
pub const COMMAND_ERRORS: &str = "command-errors";

/// Exists in a folder that was restored for a rehearsal.
pub const REHEARSAL: &str = "rehearsal";
/// The start of the name of a folder with the contents that a restore has replaced. Each volume has
/// its own.
pub const BEFORE_RESTORE: &str = "before-restore-";

/// Returns whether a folder was restored for a rehearsal.
pub fn is_rehearsal(data: &Path) -> bool {
    data.join(REHEARSAL).exists()
}

/// Returns the folders with contents that restores have replaced.
pub fn replaced_contents(data: &Path) -> Vec<PathBuf> {
    let entries = folders(data).into_iter().flat_map(fs::read_dir).flatten().flatten();
    let is_replaced = |entry: &fs::DirEntry| {
        entry.file_name().to_str().is_some_and(|name| name.starts_with(BEFORE_RESTORE))
    };
    entries.filter(is_replaced).map(|entry| entry.path()).filter(|path| path.is_dir()).collect()
}

/// Deletes the names of [`Cells::Deleted`], which no service can clean of removed files.
pub fn delete_leftovers(data: &Path) -> io::Result<()> {
    for entry in REGISTRY.iter().filter(|entry| entry.cells == Cells::Deleted) {
        for path in entry.paths(data)? {
            let path = data.join(path);
            let deleted =
                if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) };
            unless_missing(deleted)?;
        }
    }
    Ok(())
}

/// Empties the damaged files that were set aside, and may hold cells of the agency's own files. Their
/// names stay, as the record of their problems.
pub fn empty_damaged_files(data: &Path) -> io::Result<()> {
    for entry in REGISTRY.iter().filter(|entry| entry.cells == Cells::Erased) {
        for path in entry.paths(data)? {
            let path = data.join(path);
            if path.to_string_lossy().ends_with(damage::DAMAGED) && path.is_file() {
                fs::write(path, "")?;
            }
        }
    }
    Ok(())
}
