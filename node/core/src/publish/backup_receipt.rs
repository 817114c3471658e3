//! The record of the latest backup in the data folder, and temporary files for making one.
//!
//! `delad backup` may run as another user than the node, so these files are readable by all. They
//! contain no secrets.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

use core::time::Duration;
use dela_os::{atomic_file, data_folder};
use dela_protocol::agency::Agency;
use dela_protocol::api::KeptBackup;
use dela_protocol::id::FederationId;
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use crate::membership::CurrentFederation;

mod destination;

pub use destination::Destination;

/// The file with the [`BackupReceipt`]. A backup contains its own receipt.
pub const RECEIPT: &str = "backup-receipt";

/// The file in which releases up to 0.5.0 recorded the time and the error of a failed attempt.
const FAILURE: &str = "backup-failed";

/// The file with the time of a backup that was once seen to be in the future.
const MISDATED: &str = "backup-misdated";

/// A record of a backup, with which the node detects that the backup is out of date.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct BackupReceipt {
    pub(crate) made_at: Timestamp,
    /// The agency's public key.
    pub(crate) key: String,
    pub(crate) federation: Option<FederationId>,
    /// The times of the backups before it, newest first.
    #[serde(default)]
    earlier: Vec<Timestamp>,
    /// The interval that a scheduled backup has stated.
    #[serde(default)]
    every_hours: Option<u32>,
    /// The backups that existed after it, as far as the command could see them.
    #[serde(default)]
    kept: Vec<KeptBackup>,
    /// Those of them that the data folder does not continue, as after a return to a snapshot.
    #[serde(default)]
    ahead: Vec<KeptBackup>,
}

/// How many earlier backups show the schedule: a week of nightly ones, with its weekend.
const EARLIER_MAX: usize = 8;

/// The shortest interval that counts as a schedule.
const INTERVAL_MIN: Duration = Duration::from_secs(30 * 60);

/// The most backups that a receipt lists.
const KEPT_MAX: usize = 1_000;

/// Returns how long the next backup may take to arrive: less than two intervals.
pub(crate) fn grace(interval: Duration) -> Duration {
    interval * 7 / 4
}

fn hours(count: u32) -> Duration {
    Duration::from_secs(60 * 60) * count
}

/// Returns the interval of the backups at these times, newest first. Two equal gaps show a schedule,
/// whose interval is its longest gap.
fn observed_interval(times: &[Timestamp]) -> Option<Duration> {
    let gaps = times.array_windows().map(|[later, earlier]| later.since(*earlier));
    let mut gaps: Vec<Duration> = gaps.filter(|gap| *gap >= INTERVAL_MIN).collect();
    gaps.sort_unstable();

    // Two gaps count as equal if they differ by at most a tenth.
    let is_regular = gaps.array_windows().any(|[shorter, longer]| *longer <= *shorter * 11 / 10);
    if is_regular { gaps.last().copied() } else { None }
}

impl BackupReceipt {
    /// Describes a backup of a data folder that has this agency's keys.
    pub fn new(folder: &Path, agency: &Agency, made_at: Timestamp) -> Self {
        let current = CurrentFederation::of(folder).ok().flatten();
        let federation = current.map(|current| current.federation.id());
        let key = agency.current().key.to_string();
        let previous = Self::read(folder);

        let mut receipt = Self {
            made_at,
            key,
            federation,
            earlier: Vec::new(),
            every_hours: None,
            kept: Vec::new(),
            ahead: Vec::new(),
        };

        if let Some(previous) = previous {
            let times = [previous.made_at].into_iter().chain(previous.earlier);
            receipt.earlier = times.take(EARLIER_MAX).collect();
            // A backup by hand does not end a schedule that is still being kept.
            let is_on_schedule = |interval_hours: &u32| {
                made_at.since(previous.made_at) <= grace(hours(*interval_hours))
            };
            receipt.every_hours = previous.every_hours.filter(is_on_schedule);
            receipt.kept = previous.kept;
            receipt.ahead = previous.ahead;
        }
        receipt
    }

    /// States how often backups are made.
    #[must_use]
    pub fn every(self, hours: Option<u32>) -> Self {
        Self { every_hours: hours.or(self.every_hours), ..self }
    }

    /// Returns the stated interval, or else the one that the backups show.
    pub(crate) fn interval(&self) -> Option<Duration> {
        let times = [&[self.made_at], self.earlier.as_slice()].concat();
        self.every_hours.map(hours).or_else(|| observed_interval(&times))
    }

    /// Notes a backup that exists, and how many more are made before it is deleted or replaced.
    pub fn note_kept(&mut self, path: &Path, made_at: Timestamp, outlasts: Option<u32>) {
        let until =
            self.interval().zip(outlasts).map(|(every, count)| self.made_at.after(every * count));
        insert(&mut self.kept, path, made_at, until);
    }

    /// Returns whether the backup from this time has a state that the data folder never reached.
    /// The answer is unknown if the folder has no record of any backup.
    pub fn is_ahead(&self, made_at: Timestamp) -> Option<bool> {
        let is_in = |list: &[KeptBackup]| list.iter().any(|backup| backup.made_at == made_at);
        let is_later = made_at > *self.earlier.first()?;
        Some(is_in(&self.ahead) || is_later && !is_in(&self.kept))
    }

    /// Notes a backup that is never deleted, because it may have something that the node has lost.
    pub fn note_ahead(&mut self, path: &Path, made_at: Timestamp) {
        insert(&mut self.ahead, path, made_at, None);
        self.note_kept(path, made_at, None);
    }

    /// Returns the backups that are ahead of the data folder and still exist.
    pub(crate) fn ahead(&self) -> impl Iterator<Item = &KeptBackup> {
        self.ahead.iter().filter(|backup| Path::new(&backup.path).exists())
    }

    pub(crate) fn read(folder: &Path) -> Option<Self> {
        serde_json::from_slice(&fs::read(folder.join(RECEIPT)).ok()?).ok()
    }

    /// Records that the backup is complete.
    pub fn save(&self, folder: &Path) -> io::Result<()> {
        atomic_file::unless_missing(fs::remove_file(folder.join(FAILURE)))?;
        atomic_file::replace(&folder.join(RECEIPT), &serde_json::to_vec(self)?)?;
        let made_at = format!("{}\n", self.made_at);
        atomic_file::replace(&folder.join(data_folder::BACKED_UP), made_at.as_bytes())
    }
}

/// Puts a backup first in a list, and drops those that no longer exist.
fn insert(list: &mut Vec<KeptBackup>, path: &Path, made_at: Timestamp, until: Option<Timestamp>) {
    let path = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    let backup = KeptBackup::new(path.display().to_string(), made_at, until);
    list.retain(|other| other.path != backup.path && Path::new(&other.path).exists());
    list.insert(0, backup);
    list.truncate(KEPT_MAX);
}

/// Returns the agency's other dated backups in the folder of the latest known one. A node that has
/// gone back in time has no record of the later ones.
fn find_unrecorded_backups(known: &[KeptBackup]) -> Option<Vec<KeptBackup>> {
    let (folder, agency) = known.iter().find_map(folder_and_agency)?;
    let prefix = format!("dela-{agency}-");
    let is_agency_archive = |path: &Path| {
        let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
        name.starts_with(&prefix) && path.extension().is_some_and(|extension| extension == "tar")
    };
    let is_known = |path: &Path| known.iter().any(|backup| Path::new(&backup.path) == path);

    let paths = fs::read_dir(folder).ok()?.flatten().map(|entry| entry.path());
    let unrecorded = paths.filter(|path| is_agency_archive(path) && !is_known(path));
    Some(unrecorded.filter_map(|path| backup_from_metadata(&path)).take(KEPT_MAX).collect())
}

/// Returns the folder and the agency of a backup that is named `dela-AGENCY-DATE.tar`.
fn folder_and_agency(backup: &KeptBackup) -> Option<(&Path, &str)> {
    let path = Path::new(&backup.path);
    let name = path.file_name()?.to_str()?;
    let (agency, _date) = name.strip_prefix("dela-")?.split_once('-')?;
    Some((path.parent()?, agency))
}

/// Describes a copy of the agency's data that no receipt lists, by the time it was written.
fn backup_from_metadata(path: &Path) -> Option<KeptBackup> {
    let written = path.metadata().ok()?.modified().ok()?.duration_since(UNIX_EPOCH).ok()?;
    Some(KeptBackup::new(path.display().to_string(), Timestamp::default().after(written), None))
}

/// Returns the known backups that were made at or after a time, oldest first. They include the
/// contents that a restore has set aside.
pub fn kept_since(folder: &Path, time: Timestamp) -> Vec<KeptBackup> {
    let mut kept = BackupReceipt::read(folder).map_or_default(|receipt| receipt.kept);
    kept.extend(find_unrecorded_backups(&kept).unwrap_or_default());
    kept.extend(
        data_folder::replaced_contents(folder).iter().filter_map(|path| backup_from_metadata(path)),
    );
    kept.retain(|backup| backup.made_at >= time);
    kept.sort_by_key(|backup| backup.made_at);
    kept
}

/// Returns the time of the latest backup.
pub(crate) fn made_at(folder: &Path) -> Option<Timestamp> {
    Timestamp::parse_rfc3339(fs::read_to_string(folder.join(data_folder::BACKED_UP)).ok()?.trim())
}

/// Records that the time of a backup is wrong, so that it is not believed once it has come.
pub(crate) fn mark_misdated(folder: &Path, made_at: Timestamp) -> io::Result<()> {
    atomic_file::replace(&folder.join(MISDATED), made_at.to_string().as_bytes())
}

/// Returns whether the time of a backup is known to be wrong.
pub(crate) fn is_misdated(folder: &Path, made_at: Timestamp) -> bool {
    fs::read_to_string(folder.join(MISDATED)).is_ok_and(|time| time == made_at.to_string())
}

/// Returns the time and the error of a failed attempt by a release up to 0.5.0.
pub(crate) fn last_failure(folder: &Path) -> Option<(Timestamp, String)> {
    let text = fs::read_to_string(folder.join(FAILURE)).ok()?;
    let (at, error) = text.split_once('\n')?;
    Some((Timestamp::parse_rfc3339(at)?, error.trim().to_owned()))
}

/// Returns the folders for temporary files: the preferred ones, and then the system's. The last is
/// in memory, for a machine whose only disk is full.
pub fn scratch_folders<'a>(preferred: impl IntoIterator<Item = &'a Path>) -> Vec<PathBuf> {
    let system = [std::env::temp_dir(), PathBuf::from("/dev/shm")];
    preferred.into_iter().map(Path::to_owned).chain(system).collect()
}

/// Fills a nameless temporary file in the first of the folders that has room for it. `write` is
/// called once for each attempt.
pub fn spool(
    folders: &[PathBuf],
    mut write: impl FnMut(&mut File) -> io::Result<()>,
) -> io::Result<File> {
    for folder in folders {
        let Ok(mut file) = tempfile::tempfile_in(folder) else { continue };
        match write(&mut file) {
            Ok(()) => return Ok(file),
            Err(error) if is_out_of_space(&error) => {}
            Err(error) => return Err(error),
        }
    }
    Err(io::Error::new(ErrorKind::StorageFull, "no disk has room for a temporary file"))
}

fn is_out_of_space(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the receipt after backups at these hours, the latest first.
    fn receipt_after_backups_at(backup_hours: &[u32]) -> BackupReceipt {
        let mut times = backup_hours.iter().map(|hour| Timestamp::default().after(hours(*hour)));
        BackupReceipt {
            made_at: times.next().unwrap(),
            key: String::new(),
            federation: None,
            earlier: times.collect(),
            every_hours: None,
            kept: Vec::new(),
            ahead: Vec::new(),
        }
    }

    #[test]
    fn only_regular_backups_have_an_interval_unless_one_is_stated() {
        for (case, backup_hours, interval_hours) in [
            ("daily", vec![48, 24, 0], Some(24)),
            ("daily except at the weekend", vec![120, 48, 24, 0], Some(72)),
            ("too few", vec![24, 0], None),
            ("irregular", vec![100, 30, 0], None),
            ("all at once", vec![0, 0, 0], None),
        ] {
            let receipt = receipt_after_backups_at(&backup_hours);
            assert_eq!(receipt.interval(), interval_hours.map(hours), "{case}");

            let stated_six_hourly = receipt.every(Some(6));
            assert_eq!(stated_six_hourly.interval(), Some(hours(6)), "{case}");
        }
    }
}
