//! The record of the backups to one destination, so that a good one cannot hide a failing one.
//!
//! Each destination has a file of its own, because backups to several may run at the same time.

use core::time::Duration;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::{fs, io};

use dela_os::atomic_file::{self, unless_missing};
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use super::{EARLIER_MAX, grace, hours, observed_interval};

/// The start of the files' names.
const PREFIX: &str = "backup-to-";

/// How long a destination without a schedule is remembered after its last use.
const UNSCHEDULED_KEPT: Duration = Duration::from_secs(30 * 24 * 60 * 60);

/// A name with this many digits is taken to contain a date, as in `dela-$(date +%y%m%d).tar`.
const DATE_DIGITS_MIN: usize = 6;

/// A place to which backups are written.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Destination {
    /// The absolute path that the latest attempt named, or `-` for stdout.
    pub(crate) path: String,
    /// The times of the latest complete backups, newest first.
    successes: Vec<Timestamp>,
    /// The interval that a scheduled backup has stated.
    every_hours: Option<u32>,
    /// Whether it is a folder that gets every backup. A file may be one of several that take turns.
    is_folder: bool,
    /// Whether its backups go to a program or to another file system than the data folder's.
    is_elsewhere: bool,
    /// The time and the error of the latest attempt or verification, if it failed.
    pub(crate) failure: Option<(Timestamp, String)>,
    /// Whether that was a verification, which found a damaged backup.
    pub(crate) has_damage: bool,
}

impl Destination {
    /// Returns the destination with this path, with its record if the data folder has one.
    pub fn open(data: &Path, path: &Path) -> Self {
        let new = Self { path: normalised_path(path), ..Self::default() };
        match read_record(&new.record_path(data)) {
            Some(known) => Self { path: new.path, ..known },
            None => new,
        }
    }

    /// Returns the destinations that are in use, ordered by their paths.
    pub(crate) fn all(data: &Path, now: Timestamp) -> Vec<Self> {
        let mut all = read_records(data);
        all.retain(|destination| !destination.is_abandoned(now));
        all.sort_by(|one, other| one.path.cmp(&other.path));
        all
    }

    /// Returns whether the data folder has a record of it.
    pub fn is_known(&self) -> bool {
        self.last_used_at().is_some()
    }

    /// Notes where a complete backup went: to a program, or else to the destination's path.
    #[must_use]
    pub fn reached(mut self, data: &Path, has_command: bool) -> Self {
        let device = |path: &Path| path.metadata().map(|metadata| metadata.dev()).ok();
        let is_other_device =
            device(Path::new(&self.path)).is_some_and(|own| Some(own) != device(data));
        self.is_elsewhere = has_command || self.path == "-" || is_other_device;
        self
    }

    /// Returns whether it has a backup that would outlast the data folder's disk.
    pub(crate) const fn survives_the_disk(&self) -> bool {
        self.is_elsewhere
    }

    /// Records a complete backup, and forgets the destinations that are no longer used.
    pub fn save_success(
        mut self,
        data_folder: &Path,
        made_at: Timestamp,
        every_hours: Option<u32>,
        is_folder: bool,
    ) -> io::Result<()> {
        self.successes.insert(0, made_at);
        self.successes.truncate(EARLIER_MAX);
        self.every_hours = every_hours.or(self.every_hours);
        self.is_folder = is_folder;
        self.failure = None;
        self.save(data_folder)?;

        for other in read_records(data_folder) {
            if other.is_abandoned(made_at) {
                other.forget(data_folder)?;
            }
        }
        Ok(())
    }

    /// Records a failure, because nobody may read the output of a scheduled backup.
    pub fn save_failure(mut self, data: &Path, at: Timestamp, error: &str) -> io::Result<()> {
        (self.failure, self.has_damage) = (Some((at, error.to_owned())), false);
        self.save(data)
    }

    /// Records that one of its backups failed its verification.
    pub fn save_damage(mut self, data: &Path, at: Timestamp, error: &str) -> io::Result<()> {
        (self.failure, self.has_damage) = (Some((at, error.to_owned())), true);
        self.save(data)
    }

    /// Deletes the record, so that no backup is expected there.
    pub fn forget(&self, data: &Path) -> io::Result<()> {
        unless_missing(fs::remove_file(self.record_path(data))).map(drop)
    }

    /// Returns the time of its latest complete backup.
    pub(crate) fn made_at(&self) -> Option<Timestamp> {
        self.successes.first().copied()
    }

    /// Returns the time after which its next backup is overdue, if it has a schedule.
    pub(crate) fn overdue_at(&self) -> Option<Timestamp> {
        Some(self.made_at()?.after(grace(self.interval()?)))
    }

    /// Returns a text that stays the same while only a date in the last part of its path changes.
    pub(crate) fn key(&self) -> String {
        let (folder, name) = self.path.rsplit_once('/').unwrap_or(("", &self.path));
        let is_dated = name.chars().filter(char::is_ascii_digit).count() >= DATE_DIGITS_MIN;
        if !is_dated {
            return self.path.clone();
        }
        format!("{folder}/{}", name.replace(|character: char| character.is_ascii_digit(), ""))
    }

    fn interval(&self) -> Option<Duration> {
        let Some(stated_interval) = self.every_hours.map(hours) else {
            return observed_interval(&self.successes);
        };
        if self.is_folder {
            return Some(stated_interval);
        }

        // A daily backup to `monday.tar`, `tuesday.tar` and so on reaches each file once a week.
        let [latest, previous, ..] = self.successes.as_slice() else { return None };
        Some(stated_interval.max(latest.since(*previous)))
    }

    fn last_used_at(&self) -> Option<Timestamp> {
        self.made_at().max(self.failure.as_ref().map(|(at, _)| *at))
    }

    fn is_abandoned(&self, now: Timestamp) -> bool {
        let unused_for = now.since(self.last_used_at().unwrap_or_default());
        self.interval().is_none() && unused_for > UNSCHEDULED_KEPT
    }

    fn save(&self, data: &Path) -> io::Result<()> {
        atomic_file::replace(&self.record_path(data), &serde_json::to_vec(self)?)
    }

    fn record_path(&self, data: &Path) -> PathBuf {
        let hash = blake3::hash(self.key().as_bytes()).to_hex();
        data.join(format!("{PREFIX}{:.16}", hash.as_str()))
    }
}

/// Returns an absolute path without a slash at its end.
fn normalised_path(path: &Path) -> String {
    if path == Path::new("-") {
        return "-".to_owned();
    }
    let absolute = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    absolute.components().collect::<PathBuf>().display().to_string()
}

/// Reads a record. A damaged one is written again by the next backup.
fn read_record(file: &Path) -> Option<Destination> {
    serde_json::from_slice(&fs::read(file).ok()?).ok()
}

fn read_records(data: &Path) -> Vec<Destination> {
    let is_record = |path: &PathBuf| {
        let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
        name.starts_with(PREFIX) && path.extension().is_none()
    };
    let paths = atomic_file::list_folder(data).unwrap_or_default();
    paths.into_iter().filter(is_record).filter_map(|path| read_record(&path)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn day(number: u32) -> Timestamp {
        Timestamp::default().after(hours(24 * number))
    }

    fn back_up_to_file(data: &Path, path: &str, on_day: u32) {
        let destination = Destination::open(data, Path::new(path));
        destination.save_success(data, day(on_day), Some(24), false).unwrap();
    }

    fn overdue_on(data: &Path, on_day: u32) -> Vec<String> {
        let mut all = Destination::all(data, day(on_day));
        all.retain(|destination| destination.overdue_at().is_some_and(|at| at < day(on_day)));
        all.into_iter().map(|destination| destination.path).collect()
    }

    #[test]
    fn files_that_are_named_by_their_dates_are_one_destination() {
        let data = tempfile::tempdir().unwrap();
        for number in 1..=9 {
            back_up_to_file(data.path(), &format!("/backups/dela-2027-01-0{number}.tar"), number);
        }
        assert_eq!(overdue_on(data.path(), 10), [""; 0]);
        assert_eq!(overdue_on(data.path(), 11), ["/backups/dela-2027-01-09.tar"]);
    }

    #[test]
    fn files_that_take_turns_are_not_overdue_between_their_turns() {
        let data = tempfile::tempdir().unwrap();
        for number in 0..21 {
            back_up_to_file(data.path(), &format!("/backups/weekday-{}.tar", number % 7), number);
            assert_eq!(overdue_on(data.path(), number), [""; 0]);
        }
    }

    #[test]
    fn a_backup_by_hand_is_forgotten_after_a_month() {
        let data = tempfile::tempdir().unwrap();
        let typo = Destination::open(data.path(), Path::new("/missing"));
        typo.save_failure(data.path(), day(0), "no such folder").unwrap();
        assert_eq!(Destination::all(data.path(), day(30)).len(), 1);

        back_up_to_file(data.path(), "/backups/dela.tar", 31);
        assert_eq!(read_records(data.path()).len(), 1);
    }
}
