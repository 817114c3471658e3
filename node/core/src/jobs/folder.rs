//! Copies the newest matching file in a folder, once it has stopped changing.
//!
//! Invariant: the file is below its root, and is none of the node's own. That holds even if a link
//! is swapped in meanwhile.

use std::fs::{File, Metadata};
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use dela_files::Received;
use dela_os::atomic_file::open_beneath;
use dela_protocol::time::Timestamp;
use glob::{MatchOptions, Pattern};

use super::{JobAccess, JobError, Reason};
use crate::fetch::spool::Spool;

/// The ends of the names that programs give to unfinished files.
const UNFINISHED: [&str; 6] = [".tmp", ".part", ".partial", ".filepart", ".crdownload", "~"];

fn state(file: &Metadata) -> (u64, i64, i64) {
    (file.len(), file.ctime(), file.ctime_nsec())
}

/// Returns the bytes, and when they were last modified.
pub(super) async fn copy(
    root: &Path,
    pattern: &Path,
    access: &JobAccess,
    mut spool: Spool,
) -> Result<(Received, Timestamp), JobError> {
    let (name, mut file) = newest(root, pattern, access)?;
    let before = file.metadata()?;
    let is_settled = |file: &File| {
        let error = || Reason::Folder.because(format!("{name} is still being written"));
        (state(&file.metadata()?) == state(&before)).then_some(()).ok_or_else(error)
    };
    // A copy may keep an old modification time, but not an old change time.
    let changed =
        Duration::new(before.ctime().unsigned_abs(), before.ctime_nsec().try_into().unwrap_or(0));
    let age = UNIX_EPOCH.elapsed().unwrap_or_default().saturating_sub(changed);
    let settle = Duration::from_secs(access.settings.settle_seconds.into());
    tokio::time::sleep(settle.saturating_sub(age)).await;
    is_settled(&file)?;
    io::copy(&mut file, &mut spool)?;
    is_settled(&file)?;
    let modified = before.modified()?.duration_since(UNIX_EPOCH).unwrap_or_default();
    Ok((spool.finish()?, Timestamp::default().after(modified)))
}

fn newest(root: &Path, pattern: &Path, access: &JobAccess) -> Result<(String, File), JobError> {
    let unreadable = |error: io::Error| {
        Reason::Folder.because(format!("the folder or file cannot be read: {error}"))
    };
    let root = root.canonicalize().map_err(unreadable)?;
    let hidden = access.hidden()?;
    let resolve = |path: &Path| {
        let real = path.canonicalize().map_err(unreadable)?;
        let inside = real
            .strip_prefix(&root)
            .ok()
            .filter(|_| hidden.iter().all(|secret| !real.starts_with(secret)));
        inside.map(Path::to_owned).ok_or_else(|| {
            Reason::Forbidden
                .because("the path leads out of the folder, or to the node's own files")
        })
    };
    let folder = root.join(resolve(&root.join(pattern.parent().unwrap_or(pattern)))?);
    let wanted = Pattern::new(&pattern.file_name().unwrap_or_default().to_string_lossy());
    let wanted = wanted.map_err(|error| Reason::Folder.because(error.to_string()))?;
    let options = MatchOptions {
        case_sensitive: false,
        require_literal_separator: true,
        require_literal_leading_dot: true,
    };
    let mut newest = None;
    for entry in folder.read_dir().map_err(unreadable)? {
        let entry = entry.map_err(unreadable)?;
        let name = entry.file_name().to_string_lossy().into_owned();
        let is_unfinished =
            name.starts_with("~$") || UNFINISHED.iter().any(|end| name.ends_with(end));
        if wanted.matches_with(&name, options) && !is_unfinished {
            let found = entry.path().metadata().map_err(unreadable)?;
            newest = newest.max(found.is_file().then_some((found.modified()?, name, entry.path())));
        }
    }
    let (_, name, path) =
        newest.ok_or_else(|| Reason::Folder.because(format!("no file matches {wanted}")))?;
    Ok((name, open_beneath(&root, &resolve(&path)?).map_err(unreadable)?))
}
