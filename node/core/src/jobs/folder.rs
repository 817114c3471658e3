//! Lists the matching files in a folder, and copies one once it has stopped changing.
//!
//! Invariant: the file is below its root, and is none of the node's own. That holds even if a link
//! is swapped in meanwhile.

use std::ffi::{OsStr, OsString};
use std::fs::{File, Metadata};
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::PathBuf;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use dela_catalogue::fetch::Validators;
use dela_os::atomic_file::open_beneath;
use dela_protocol::time::Timestamp;
use glob::Pattern;

use super::file_names::NamedPeriod;
use super::{Fetched, JobAccess, JobError, Reason};
use crate::fetch::spool::Spool;
use crate::publish::grouping::MATCHING;

/// The ends of the names that programs give to unfinished files.
const UNFINISHED: [&str; 6] = [".tmp", ".part", ".partial", ".filepart", ".crdownload", "~"];

/// The files that match a pattern.
pub(super) struct Listing {
    pattern: Pattern,
    /// The oldest comes first.
    pub(super) files: Vec<ListedFile>,
}

pub(super) struct ListedFile {
    pub(super) name: String,
    /// Its name on the disk, which need not be UTF-8.
    pub(super) stored_name: OsString,
    /// `None` if it cannot be read. It then counts as the newest, and copying it reports why.
    modified: Option<SystemTime>,
}

impl Listing {
    pub(super) fn matches(&self, name: &str) -> bool {
        let is_unfinished =
            name.starts_with("~$") || UNFINISHED.iter().any(|end| name.ends_with(end));
        self.pattern.matches_with(name, MATCHING) && !is_unfinished
    }

    /// Returns the names and modification times of the files that can be read.
    pub(super) fn times(&self) -> Vec<(&str, Timestamp)> {
        self.files
            .iter()
            .filter_map(|file| Some((&*file.name, timestamp(file.modified?))))
            .collect()
    }

    /// Returns the file that was modified last, among those whose names show no later export. An old
    /// export may have been opened and saved again.
    pub(super) fn newest(&self) -> Result<&ListedFile, JobError> {
        let latest = self.files.iter().filter_map(|file| NamedPeriod::of(&file.name)).max();
        let is_outdated = |file: &ListedFile| match (NamedPeriod::of(&file.name), &latest) {
            (Some(period), Some(latest)) => period.is_before(latest),
            _ => false,
        };
        self.files.iter().rfind(|file| !is_outdated(file)).ok_or_else(|| self.no_match())
    }

    pub(super) fn no_match(&self) -> JobError {
        Reason::Folder.because(format!("no file matches {}", self.pattern))
    }
}

/// A pattern below a folder that the operator has defined.
pub(super) struct Folder {
    pub(super) root: PathBuf,
    pub(super) pattern: PathBuf,
}

impl Folder {
    /// Returns the real root, and the real path below it of a name in the pattern's folder.
    fn resolve(&self, name: &OsStr, access: &JobAccess) -> Result<(PathBuf, PathBuf), JobError> {
        let root = or_unreadable(self.root.canonicalize())?;
        let folder = root.join(self.pattern.parent().unwrap_or(&self.pattern));
        let real = or_unreadable(folder.join(name).canonicalize())?;

        let is_hidden = access.hidden()?.iter().any(|secret| real.starts_with(secret));
        match real.strip_prefix(&root) {
            Ok(inside) if !is_hidden => Ok((root, inside.to_owned())),
            _ => Err(Reason::Forbidden
                .because("the path leads out of the folder, or to the node's own files")),
        }
    }

    /// Lists the matching files, oldest first. Those whose modification time is unknown come last.
    pub(super) fn list(&self, access: &JobAccess) -> Result<Listing, JobError> {
        let (root, inside) = self.resolve(".".as_ref(), access)?;
        let pattern = Pattern::new(&self.pattern.file_name().unwrap_or_default().to_string_lossy());
        let pattern = pattern.map_err(|error| Reason::Folder.because(error.to_string()))?;

        let mut listing = Listing { pattern, files: Vec::new() };
        for entry in or_unreadable(root.join(inside).read_dir())? {
            let entry = or_unreadable(entry)?;
            let stored_name = entry.file_name();
            let name = stored_name.to_string_lossy().into_owned();
            if !listing.matches(&name) {
                continue;
            }
            let modified = match entry.path().metadata() {
                Ok(metadata) if !metadata.is_file() => continue,
                Ok(metadata) => Some(metadata.modified()?),
                Err(_) => None,
            };
            listing.files.push(ListedFile { name, stored_name, modified });
        }

        listing
            .files
            .sort_by_cached_key(|file| (file.modified.is_none(), file.modified, file.name.clone()));
        Ok(listing)
    }

    /// Copies a file. Returns `None` if it still has the `known` validators.
    pub(super) async fn copy(
        &self,
        name: &OsStr,
        known: Option<&Validators>,
        access: &JobAccess,
        mut spool: Spool,
    ) -> Result<Option<Fetched>, JobError> {
        let (root, inside) = self.resolve(name, access)?;
        let mut file = or_unreadable(open_beneath(&root, &inside))?;
        let name = name.to_string_lossy().into_owned();
        let before = file.metadata()?;
        let validators = Validators { etag: Some(version_tag(&before)), ..Validators::default() };
        if known == Some(&validators) {
            return Ok(None);
        }

        let require_unchanged = |file: &File| {
            if version_tag(&file.metadata()?) == version_tag(&before) {
                return Ok(());
            }
            Err(Reason::Folder.because(format!("{name} is still being written")))
        };
        let settle_time = Duration::from_secs(access.settings.settle_seconds.into());
        tokio::time::sleep(settle_time.saturating_sub(time_since_change(&before))).await;

        require_unchanged(&file)?;
        io::copy(&mut file, &mut spool)?;
        require_unchanged(&file)?;

        let modified_at = Some(timestamp(before.modified()?));
        Ok(Some(Fetched {
            name: Some(name),
            validators,
            modified_at,
            ..Fetched::new(spool.finish()?)
        }))
    }
}

/// Returns a text that changes whenever a file is written or replaced.
fn version_tag(file: &Metadata) -> String {
    format!("{}-{}-{}.{}", file.ino(), file.len(), file.ctime(), file.ctime_nsec())
}

/// Uses the change time, because a copy may keep an old modification time.
fn time_since_change(file: &Metadata) -> Duration {
    let changed_at =
        Duration::new(file.ctime().unsigned_abs(), file.ctime_nsec().try_into().unwrap_or(0));
    UNIX_EPOCH.elapsed().unwrap_or_default().saturating_sub(changed_at)
}

fn timestamp(time: SystemTime) -> Timestamp {
    Timestamp::default().after(time.duration_since(UNIX_EPOCH).unwrap_or_default())
}

fn or_unreadable<T>(result: io::Result<T>) -> Result<T, JobError> {
    result.map_err(|error| {
        Reason::Folder.because(format!("the folder or file cannot be read: {error}"))
    })
}
