//! The backup that a new one would replace: checks that nothing is lost with it.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, ErrorKind, Read as _};
use std::path::{Path, PathBuf};

use dela_core::identity;
use dela_core::publish::own_records::BackupRecords;
use dela_files::has_hash;
use dela_os::data_folder::restore_point::{RESTORED_FROM, RestorePoint};
use dela_os::data_folder::{self, declaration_of};
use dela_os::{atomic_file, state_file};
use dela_protocol::agency::Agency;
use dela_protocol::id::{AgencyId, FileId};
use dela_protocol::time::Timestamp;
use serde::Deserialize;
use tar::Archive;

use super::{BackupError, BackupMetadata, LABEL, file_error, is_backup, is_identity_file};

/// The most bytes that are read of a label or a key statement. Both take less than a few kilobytes.
const ENTRY_BYTES_MAX: u64 = 64 * 1024;

/// The folder in a backup with the last intact copies of files that were damaged and started again.
pub(super) const BEFORE_DAMAGE: &str = "before-damage";

/// The part of a label that all versions have.
#[derive(Deserialize)]
struct BackupOwner {
    agency: AgencyId,
}

/// Returns whether there is an earlier backup at a path.
///
/// # Errors
///
/// Fails if the path holds anything but a backup of this agency with its current or earlier keys.
pub(super) fn check(path: &Path, agency: &Agency) -> Result<bool, BackupError> {
    if !path.exists() {
        return Ok(false);
    }
    if !is_backup(path) {
        return Err(BackupError::Taken(path.to_owned()));
    }

    let mut entries = read_label_and_statements(path).map_err(file_error(path))?;
    let label = entries.get(LABEL).and_then(|label| serde_json::from_slice(label).ok());
    let BackupOwner { agency: owner } =
        label.ok_or_else(|| BackupError::UnknownOwner(path.to_owned()))?;
    if owner != agency.id() {
        return Err(BackupError::OtherAgency { path: path.to_owned(), owner, own: agency.id() });
    }

    // A backup from after a key change has statements that take precedence over the agency's.
    let rotation_names = (1..usize::MAX).map(identity::rotation_name);
    let statement_names = core::iter::once(identity::INCEPTION.to_owned()).chain(rotation_names);
    let backed_up = Agency::open(statement_names.map_while(|name| entries.remove(&name)).collect());
    if backed_up.is_ok_and(|backed_up| backed_up.preferred(agency).is_gt()) {
        return Err(BackupError::NewerKeys(path.to_owned()));
    }
    Ok(true)
}

/// Fails if the data folder was restored from an older backup than the one at `path`, and so does not
/// continue it.
pub(super) fn check_ancestry(path: &Path, data: &Path) -> Result<(), BackupError> {
    let Some(restore_point) = RestorePoint::read(data).map_err(file_error(data))? else {
        return Ok(());
    };
    let bytes_of = |name| {
        let mut bytes = Vec::new();
        read_entry(path, name, |entry| entry.take(ENTRY_BYTES_MAX).read_to_end(&mut bytes))?;
        Ok::<_, BackupError>(bytes)
    };
    let label = serde_json::from_slice::<BackupMetadata>(&bytes_of(LABEL)?);
    let is_newer = label.is_ok_and(|label| label.made_at > restore_point.state_at);
    if !is_newer {
        return Ok(());
    }

    // A backup that this node made after the restore has the same restore point.
    let its_restore_point = serde_json::from_slice(&bytes_of(RESTORED_FROM)?).ok();
    if its_restore_point != Some(restore_point) {
        return Err(BackupError::NotRestored(path.to_owned()));
    }
    Ok(())
}

/// Fails unless a backup of `data` with these `records` could replace the one at `path`.
pub(super) fn check_all(
    path: &Path,
    data: &Path,
    records: &BackupRecords,
    agency: &Agency,
) -> Result<(), BackupError> {
    check(path, agency)?;
    check_ancestry(path, data)?;
    check_records(path, records, agency)
}

/// Returns the time of a backup, if its label can be read.
pub(super) fn made_at(path: &Path) -> Option<Timestamp> {
    let entries = read_label_and_statements(path).ok()?;
    Some(serde_json::from_slice::<BackupMetadata>(entries.get(LABEL)?).ok()?.made_at)
}

/// Reads the entry with this name, if the intact part of a backup has one.
fn read_entry<T>(
    path: &Path,
    name: &str,
    read: impl FnOnce(tar::Entry<'_, File>) -> io::Result<T>,
) -> Result<Option<T>, BackupError> {
    let mut archive = Archive::new(File::open(path).map_err(file_error(path))?);
    let mut entries = archive.entries_with_seek().map_err(file_error(path))?.map_while(Result::ok);
    let found = entries.find(|entry| *entry.path_bytes() == *name.as_bytes());
    found.map(read).transpose().map_err(file_error(path))
}

/// Fails if the earlier backup at a path has entries that `records` lack, as after a reset of the
/// catalogue.
pub(super) fn check_records(
    path: &Path,
    records: &BackupRecords,
    agency: &Agency,
) -> Result<(), BackupError> {
    let earlier = read_entry(path, data_folder::RESTORED_RECORDS, |entry| {
        BackupRecords::from_reader(io::BufReader::new(entry), agency)
    })?;
    let Some(earlier) = earlier else { return Ok(()) };
    match records.lost_since(&earlier) {
        0 => Ok(()),
        count => Err(BackupError::NewerRecords { path: path.to_owned(), count }),
    }
}

/// Reads the label and the key statements, with which a backup starts, as far as they are intact.
fn read_label_and_statements(path: &Path) -> io::Result<BTreeMap<String, Vec<u8>>> {
    let mut archive = Archive::new(File::open(path)?);
    let mut contents = BTreeMap::new();
    for entry in archive.entries_with_seek()?.map_while(Result::ok) {
        let name = String::from_utf8_lossy(&entry.path_bytes()).into_owned();
        if name != LABEL && !is_identity_file(&name) {
            break;
        }
        let is_secret_key = name.contains(".key");
        if !is_secret_key {
            let mut content = Vec::new();
            entry.take(ENTRY_BYTES_MAX).read_to_end(&mut content)?;
            contents.insert(name, content);
        }
    }
    Ok(contents)
}

/// An intact edition from the backup that is being replaced.
pub(super) struct RescuedEdition {
    pub(super) hash: FileId,
    pub(super) name: String,
    pub(super) bytes: tempfile::NamedTempFile,
}

/// Takes the `lost` editions out of an earlier backup, as far as that can be read. They wait next
/// to it, because the data disk may be full.
pub(super) fn rescue_editions(
    earlier: &Path,
    lost: &mut BTreeMap<FileId, String>,
) -> io::Result<Vec<RescuedEdition>> {
    let mut rescued = Vec::new();
    if lost.is_empty() {
        return Ok(rescued);
    }

    let mut archive = Archive::new(File::open(earlier)?);
    let folder = atomic_file::folder_of(earlier);
    for mut entry in archive.entries_with_seek()?.map_while(Result::ok) {
        let path = entry.path().ok();
        let hash = path.and_then(|path| path.file_name()?.to_str()?.parse::<FileId>().ok());
        let Some(hash) = hash.filter(|hash| lost.contains_key(hash)) else { continue };

        let mut bytes = tempfile::Builder::new().suffix(".draft").tempfile_in(folder)?;
        match io::copy(&mut entry, &mut bytes) {
            Ok(_) if has_hash(bytes.path(), &hash) => {
                rescued.extend(lost.remove(&hash).map(|name| RescuedEdition { hash, name, bytes }));
            }
            Err(error)
                if matches!(error.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded) =>
            {
                return Err(error);
            }
            // The earlier copy is damaged too.
            _ => {}
        }
    }
    Ok(rescued)
}

/// Takes the intact copies of the `damaged` state files out of an earlier backup.
pub(super) fn rescue_state(
    earlier: &Path,
    damaged: &[PathBuf],
) -> io::Result<BTreeMap<PathBuf, Vec<u8>>> {
    let mut rescued = BTreeMap::new();
    if damaged.is_empty() {
        return Ok(rescued);
    }

    let mut archive = Archive::new(File::open(earlier)?);
    for entry in archive.entries_with_seek()?.map_while(Result::ok) {
        let Ok(path) = entry.path() else { continue };
        // A copy from before the damage comes later in the archive, and so takes precedence.
        let path = path.strip_prefix(BEFORE_DAMAGE).unwrap_or(&path).to_owned();
        let Some(name) = damaged.iter().find(|name| path == **name) else {
            continue;
        };
        let encoding = declaration_of(name).map(|declaration| declaration.encoding);
        let Some(encoding) = encoding.filter(|encoding| encoding.is_verified_in_memory()) else {
            continue;
        };

        let mut bytes = Vec::new();
        let read = entry.take(state_file::BYTES_MAX).read_to_end(&mut bytes);
        if read.is_ok() && encoding.verify(&bytes).is_ok() {
            rescued.insert(name.clone(), bytes);
        }
    }
    Ok(rescued)
}
