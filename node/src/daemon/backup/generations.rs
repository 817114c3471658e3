//! A folder of dated backups, of which the newest are kept.
//!
//! Invariants:
//! - A backup is deleted only if the new one could have replaced it.
//! - A backup that the data folder does not continue is never deleted.
//! - Nothing is deleted while the node has gone back in time, and no other agency's backup ever is.
//! - The order comes from the numbers in the names, so a wrong clock cannot change it.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

use dela_catalogue::calendar::Day;
use dela_core::ops::backup::BackupReceipt;
use dela_os::data_folder::went_back::WentBack;
use dela_os::disk;

use super::{BackupArgs, BackupError, BackupMetadata, file_error, overwrite, sorted_names};

/// How many are kept unless `--keep` is given: two weeks of nightly backups.
const KEPT_BY_DEFAULT: u32 = 14;

/// The space that must stay free, unless that is more than a tenth of the disk.
const FREE_BYTES_MIN: u64 = 2 * 1024 * 1024 * 1024;

/// Fails if an earlier backup has something that the new one lacks.
type Supersedes<'a> = &'a dyn Fn(&Path) -> Result<(), BackupError>;

pub(super) struct Generations {
    folder: PathBuf,
    keep: u32,
    /// The agency's earlier backups, newest first.
    earlier: Vec<PathBuf>,
    /// Those of them that have a state which the data folder never reached.
    ahead: Vec<PathBuf>,
    next: PathBuf,
}

impl Generations {
    /// Lists the folder, if the arguments name one.
    pub(super) fn open(
        args: &BackupArgs,
        label: &BackupMetadata,
    ) -> Result<Option<Self>, BackupError> {
        let folder = args.file.clone();
        if !args.names_folder() || !args.command.is_empty() {
            return Ok(None);
        }
        if folder == Path::new("-") || folder.is_file() {
            return Err(file_error(&folder)(std::io::Error::other("--keep needs a folder")));
        }
        fs::DirBuilder::new()
            .recursive(true)
            .mode(0o700)
            .create(&folder)
            .map_err(file_error(&folder))?;

        let short_id = label.agency.short();
        let prefix = format!("dela-{short_id}-");
        let draft_suffix = format!(".tar.{short_id}.new");
        let mut numbered: Vec<(u64, String)> = Vec::new();
        for name in sorted_names(&folder).map_err(file_error(&folder))? {
            if let Some((agency, number)) = parse_name(&name)
                && agency == short_id
            {
                numbered.push((number, name));
            } else if name.starts_with(&prefix) && name.ends_with(&draft_suffix) {
                delete_abandoned_draft(&folder.join(&name)).map_err(file_error(&folder))?;
            }
        }

        // The newest backup has the highest number, and comes first.
        numbered.sort_unstable_by(|one, other| other.cmp(one));
        let number = numbered.first().map_or(1, |(newest, _)| newest.saturating_add(1));
        let next = folder.join(format!("{prefix}{number:06}-{}.tar", Day::of(label.made_at)));
        let earlier = numbered.into_iter().map(|(_, name)| folder.join(name)).collect();
        let keep = args.keep.unwrap_or(KEPT_BY_DEFAULT);
        Ok(Some(Self { folder, keep, earlier, ahead: Vec::new(), next }))
    }

    /// Takes the backups that are ahead of the data folder out of the rotation.
    pub(super) fn set_aside(&mut self, supersedes: Supersedes<'_>, receipt: &mut BackupReceipt) {
        for path in &self.earlier {
            let Some(made_at) = overwrite::made_at(path) else { continue };
            if receipt.is_ahead(made_at).unwrap_or_else(|| supersedes(path).is_err()) {
                receipt.note_ahead(path, made_at);
                self.ahead.push(path.clone());
            }
        }
    }

    /// Returns the earlier backups that are deleted in turn, newest first.
    fn rotating(&self) -> impl Iterator<Item = &PathBuf> {
        self.earlier.iter().filter(|path| !self.ahead.contains(path))
    }

    /// Returns the path of the new backup.
    pub(super) fn next(&self) -> &Path {
        &self.next
    }

    /// Returns the latest of the earlier backups.
    pub(super) fn newest(&self) -> Option<&Path> {
        self.earlier.first().map(PathBuf::as_path)
    }

    /// Returns the earlier backups that the new one makes one too many.
    fn surplus(&self) -> impl Iterator<Item = &PathBuf> {
        self.rotating().skip(self.keep as usize - 1).filter(|path| path.exists())
    }

    /// Fails unless the disk has room for `bytes`. If necessary, it first deletes the backups that would
    /// be deleted afterwards, but never the latest.
    pub(super) fn make_room(
        &self,
        bytes: u64,
        data: &Path,
        supersedes: Supersedes<'_>,
    ) -> Result<(), BackupError> {
        let check = || require_room(&self.folder, bytes);
        // Backups that would be deleted afterwards can go first, but never the latest.
        if check().is_err() && !has_gone_back(data) {
            let older = self.surplus().filter(|path| self.newest() != Some(path));
            for path in older.filter(|path| supersedes(path).is_ok()) {
                fs::remove_file(path).map_err(file_error(path))?;
            }
        }
        check()
    }

    /// Deletes the oldest backups, and notes the others in the receipt. Returns the warnings.
    pub(super) fn prune(
        &self,
        data: &Path,
        supersedes: Supersedes<'_>,
        receipt: &mut BackupReceipt,
    ) -> Result<String, BackupError> {
        let mut warnings = String::new();
        let may_delete = !has_gone_back(data);
        for path in &self.ahead {
            let _ = writeln!(
                warnings,
                "warning: {} is kept, because it is newer than the state that this node has gone \
                 back to. Move it away when you have checked it",
                path.display()
            );
        }

        for path in self.surplus() {
            if !may_delete {
                warnings += "note: no earlier backup is deleted until you run `dela resume`\n";
                break;
            }
            match supersedes(path) {
                Ok(()) => fs::remove_file(path).map_err(file_error(path))?,
                Err(why) => {
                    let _ = writeln!(warnings, "warning: an old backup is kept: {why}");
                }
            }
        }

        let newest_first = (0..).zip([&self.next].into_iter().chain(self.rotating()));
        for (age, path) in newest_first.filter(|(_, path)| path.exists()) {
            // The number of further backups that are made before this one is deleted.
            let outlasts = (may_delete && age < self.keep).then(|| self.keep - age);
            let made_at = overwrite::made_at(path).unwrap_or_else(dela_os::clock::now);
            receipt.note_kept(path, made_at, outlasts);
        }
        Ok(warnings)
    }
}

/// Fails unless a folder's disk has room for a backup of this size, without becoming nearly full.
pub(super) fn require_room(folder: &Path, bytes: u64) -> Result<(), BackupError> {
    let (free, total) = disk::space(folder).map_err(file_error(folder))?;
    let needed = bytes.saturating_add(FREE_BYTES_MIN.min(total / 10));
    if free < needed {
        return Err(BackupError::NoRoom { path: folder.to_owned(), needed, free });
    }
    Ok(())
}

/// Returns the short id of the agency, and the number, in the name of a dated backup.
fn parse_name(name: &str) -> Option<(&str, u64)> {
    let mut parts = name.strip_prefix("dela-")?.strip_suffix(".tar")?.split('-');
    Some((parts.next()?, parts.next()?.parse().ok()?))
}

/// Returns the dated backups in a folder by their agency's short id, oldest first.
pub(super) fn by_agency(folder: &Path) -> std::io::Result<BTreeMap<String, Vec<PathBuf>>> {
    let names = sorted_names(folder)?;
    let mut dated: Vec<_> =
        names.iter().filter_map(|name| Some((parse_name(name)?, name))).collect();
    dated.sort_unstable();
    let mut backups = BTreeMap::<_, Vec<_>>::new();
    for ((agency, _), name) in dated {
        backups.entry(agency.to_owned()).or_default().push(folder.join(name));
    }
    Ok(backups)
}

fn has_gone_back(data: &Path) -> bool {
    WentBack::read(data).map_or(true, |flag| flag.since.is_some())
}

/// Deletes the draft of a backup that was interrupted. One that is being written is locked.
fn delete_abandoned_draft(draft: &Path) -> std::io::Result<()> {
    let is_free = fs::File::open(draft).is_ok_and(|file| file.try_lock().is_ok());
    if is_free { fs::remove_file(draft) } else { Ok(()) }
}
