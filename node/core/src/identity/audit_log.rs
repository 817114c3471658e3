//! The audit log: records each action on this node, its user and its result.
//!
//! Invariants:
//! - The log is append-only. Entries are numbered, so a deleted entry leaves a visible gap. So do
//!   the entries that a restore has lost.
//! - The log contains no secrets, and no request content other than names.
//! - Its size is limited: when the newer of its two files is full, the older one is deleted.
//!   Entries for rejected requests have a rate limit, so that they cannot push out other entries.

use core::time::Duration;
use std::collections::{BTreeMap, VecDeque};
use std::fs::{self, File};
use std::io::{self, BufRead as _, BufReader, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use dela_catalogue::language::words;
use dela_os::atomic_file::unless_missing;
use dela_os::data_folder::went_back::WentBack;
use dela_os::data_folder::{self, damage};
use dela_protocol::api::{Deed, Extended, Trace as Answer};
use dela_protocol::bucket::Bucket;
use dela_protocol::time::Timestamp;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use crate::tasks::{Backoff, TaskMonitor, Work};

/// The size limit of each of the two files: about 10,000 entries. That is years of manual work, or
/// a month of a program that publishes every few minutes.
const SEGMENT_BYTES_MAX: u64 = 2 * 1024 * 1024;

/// The most rejected requests recorded per user and hour, which is enough to reveal someone probing
/// a token. The node's log has all of them.
const REJECTIONS_PER_HOUR: u64 = 100;

/// The numbers that are skipped after going back in time, in addition to one for each second since the
/// last entry. A second restore of the same backup therefore skips those of the first as well.
const SKIPPED_MIN: u64 = 100_000;

/// The extension of the older file.
const OLDER_EXTENSION: &str = "before";

/// The longest recorded name of an action's target, which fits most IRIs.
pub const ABOUT_CHARS_MAX: usize = 200;

static WRITING: Work = Work {
    id: "audit-log",
    what: words("skriva i händelseloggen", "write to the audit log"),
    backoff: Backoff::NONE,
};

/// The facts about an action that its route and target do not show. Entries that were written by
/// release 0.1.0 have none.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct AuditDetails {
    /// The target's title at the time. A withdrawn dataset no longer has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// The name of the file that the action concerns.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// The option that was chosen, on a route with several.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub choice: Option<String>,
    /// Whether a form took effect. Its status does not show that, because it redirects either way.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub changed: Option<bool>,
    /// The names of the tokens that were revoked along with a user's sessions.
    #[doc(hidden)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub revoked: Vec<String>,
}

/// An entry as it is stored.
pub type AuditEntry = Extended<Deed, AuditDetails>;

/// The audit log of a node. Clones share their state.
#[derive(Debug, Clone, Default)]
pub struct AuditLog {
    state: Arc<Mutex<LogState>>,
}

#[derive(Debug, Default)]
struct LogState {
    /// The current file, or `None` if nothing is stored, as in tests.
    open: Option<LogSegment>,
    last: u64,
    /// Each user's remaining budget for recorded rejections.
    refused: BTreeMap<String, Bucket>,
    monitor: TaskMonitor,
}

impl LogState {
    /// Returns whether an entry is recorded: always for a success, and within the rate limit for a
    /// rejection.
    fn admits(&mut self, deed: &Deed) -> bool {
        if deed.status.is_none_or(|status| status < 400) {
            return true;
        }
        self.refused.retain(|_, budget| !budget.is_full(deed.at));
        let budget =
            || Bucket::new(REJECTIONS_PER_HOUR, REJECTIONS_PER_HOUR, Duration::from_secs(60 * 60));
        self.refused.entry(deed.who.clone()).or_insert_with(budget).take(1, deed.at)
    }
}

/// The newer of the two files.
#[derive(Debug)]
struct LogSegment {
    path: PathBuf,
    file: File,
    bytes: u64,
}

impl AuditLog {
    /// Opens the audit log in a data folder.
    ///
    /// # Errors
    ///
    /// Fails if its files cannot be read or written.
    pub fn open(data: &Path) -> io::Result<Self> {
        let path = data.join(data_folder::TRACE);
        damage::repair_log(&path);
        damage::repair_log(&path.with_extension(OLDER_EXTENSION));
        let segment = LogSegment::open(path)?;
        let last = last_used_number(segment.last()?.as_ref(), WentBack::read(data)?.since);
        Ok(Self {
            state: Arc::new(Mutex::new(LogState {
                open: Some(segment),
                last,
                ..LogState::default()
            })),
        })
    }

    /// Reports failed writes to the monitor of a node's tasks.
    #[doc(hidden)]
    pub fn report_to(&self, monitor: TaskMonitor) {
        self.state.lock().monitor = monitor;
    }

    /// Records an action. It is also written to the node's log, which can be archived elsewhere.
    pub fn note(&self, deed: Deed) {
        self.note_with(deed, AuditDetails::default());
    }

    /// Records an action like [`Self::note`], with its details.
    pub fn note_with(&self, deed: Deed, details: AuditDetails) {
        let Deed { who, method, path, about, status, dry_run, .. } = &deed;
        tracing::info!(who, method, path, about, status, dry_run, "a token was used");
        let mut state = self.state.lock();
        if !state.admits(&deed) {
            return;
        }
        let deed = Deed { number: state.last.saturating_add(1), ..deed };
        state.last = deed.number;
        let Some(segment) = &mut state.open else { return };
        let written = segment.write(&Extended { base: deed, more: details });
        state.monitor.reporter(&WRITING).record(written);
    }

    /// Returns up to `limit` entries, newest first. With `older_path`, only those with lower numbers.
    ///
    /// # Errors
    ///
    /// Fails if a file cannot be read.
    pub fn read(&self, before: Option<u64>, limit: usize) -> io::Result<Answer> {
        let (entries, next) = self.read_entries(before, limit)?;
        Ok(Answer { deeds: entries.into_iter().map(|entry| entry.base).collect(), next })
    }

    /// Returns a page like [`Self::read`], with the details, and the cursor of the next page.
    pub fn read_entries(
        &self,
        before: Option<u64>,
        limit: usize,
    ) -> io::Result<(Vec<AuditEntry>, Option<u64>)> {
        let segments = {
            let state = self.state.lock();
            let Some(segment) = &state.open else { return Ok((Vec::new(), None)) };
            [segment.older_path(), segment.path.clone()].map(File::open)
        };

        // Keep one extra entry, to detect a next page.
        let mut newest_entries = VecDeque::with_capacity(limit.saturating_add(1));
        for segment in segments {
            let Some(segment) = unless_missing(segment)? else { continue };
            for entry in read_entries_in(segment) {
                let entry = entry?;
                if before.is_some_and(|before| entry.number >= before) {
                    break;
                }
                if newest_entries.len() > limit {
                    newest_entries.pop_front();
                }
                newest_entries.push_back(entry);
            }
        }

        let has_more = newest_entries.len() > limit;
        let page: Vec<AuditEntry> = newest_entries.into_iter().rev().take(limit).collect();
        let next = if has_more { page.last().map(|entry| entry.number) } else { None };
        Ok((page, next))
    }
}

/// Returns the highest number that may have been used, also by entries that the log has lost.
fn last_used_number(last: Option<&AuditEntry>, went_back_at: Option<Timestamp>) -> u64 {
    match (last, went_back_at) {
        (Some(last), Some(restored_at)) if last.at < restored_at => {
            last.number.saturating_add(SKIPPED_MIN + restored_at.since(last.at).as_secs())
        }
        (Some(last), _) => last.number,
        (None, Some(_)) => SKIPPED_MIN,
        (None, None) => 0,
    }
}

/// Reads the entries in a file. Malformed lines, which a crash can leave, are skipped.
fn read_entries_in(file: File) -> impl Iterator<Item = io::Result<AuditEntry>> {
    let lines = BufReader::new(file).split(b'\n');
    lines.filter_map(|line| line.map(|line| serde_json::from_slice(&line).ok()).transpose())
}

impl LogSegment {
    fn open(path: PathBuf) -> io::Result<Self> {
        let file = File::options().create(true).append(true).mode(0o600).open(&path)?;
        let bytes = file.metadata()?.len();
        Ok(Self { path, file, bytes })
    }

    fn older_path(&self) -> PathBuf {
        self.path.with_extension(OLDER_EXTENSION)
    }

    /// Returns the last entry.
    fn last(&self) -> io::Result<Option<AuditEntry>> {
        for path in [self.path.clone(), self.older_path()] {
            if let Some(last) =
                unless_missing(File::open(path))?.and_then(|file| read_entries_in(file).last())
            {
                return last.map(Some);
            }
        }
        Ok(None)
    }

    fn write(&mut self, deed: &AuditEntry) -> io::Result<()> {
        if self.bytes >= SEGMENT_BYTES_MAX {
            fs::rename(&self.path, self.older_path())?;
            *self = Self::open(self.path.clone())?;
        }
        // Start with a newline, so that a line truncated by a crash does not corrupt this one.
        let mut line = b"\n".to_vec();
        serde_json::to_writer(&mut line, deed)?;
        // A part of a line, as on a full disk, would look like damage.
        self.file.write_all(&line).inspect_err(|_| drop(self.file.set_len(self.bytes)))?;
        self.bytes = self.bytes.saturating_add(u64::try_from(line.len()).unwrap_or(u64::MAX));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry_about(about: &str) -> Deed {
        Deed {
            number: 0,
            at: Timestamp::default(),
            who: "Åsa".to_owned(),
            method: "DELETE".to_owned(),
            path: "/api/v1/datasets/{id}".to_owned(),
            about: Some(about.to_owned()),
            dry_run: false,
            status: Some(200),
        }
    }

    fn entry_numbers(answer: &Answer) -> Vec<u64> {
        answer.deeds.iter().map(|deed| deed.number).collect()
    }

    fn folder_bytes(folder: &Path) -> u64 {
        fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().metadata().unwrap().len()).sum()
    }

    #[test]
    fn entries_are_read_in_pages_newest_first() {
        let folder = tempfile::tempdir().unwrap();
        let log = AuditLog::open(folder.path()).unwrap();
        assert_eq!(log.read(None, 10).unwrap(), Answer::default());
        for number in 1..=5 {
            log.note(entry_about(&number.to_string()));
        }

        let first_page = log.read(None, 2).unwrap();
        assert_eq!(entry_numbers(&first_page), [5, 4]);
        assert_eq!(first_page.next, Some(4));

        let last_page = log.read(first_page.next, 3).unwrap();
        assert_eq!(entry_numbers(&last_page), [3, 2, 1]);
        assert_eq!(last_page.next, None);
    }

    #[test]
    fn an_entry_that_a_crash_cut_short_is_skipped() {
        let folder = tempfile::tempdir().unwrap();
        let log = AuditLog::open(folder.path()).unwrap();
        for number in 1..=4 {
            log.note(entry_about(&number.to_string()));
        }
        let mut file = File::options().append(true).open(folder.path().join("trace")).unwrap();
        file.write_all(b"\n{\"number\":5,\"at").unwrap();

        let restarted = AuditLog::open(folder.path()).unwrap();
        restarted.note(entry_about("5"));

        let page = restarted.read(None, 10).unwrap();
        assert_eq!(entry_numbers(&page), [5, 4, 3, 2, 1]);
        assert_eq!(page.deeds[0].about.as_deref(), Some("5"));
    }

    /// Opens the log, adds an entry with the current time, and returns its number.
    fn restart_and_add_entry(folder: &Path) -> u64 {
        let log = AuditLog::open(folder).unwrap();
        log.note(Deed { at: dela_os::clock::now(), ..entry_about("all") });
        log.read(None, 1).unwrap().deeds[0].number
    }

    #[test]
    fn numbers_that_may_have_been_used_are_skipped_once_after_a_restore() {
        let folder = tempfile::tempdir().unwrap();
        AuditLog::open(folder.path()).unwrap().note(entry_about("before the backup"));
        // This marks the folder as restored from a backup.
        data_folder::went_back::set(folder.path(), None).unwrap();

        let first_number = restart_and_add_entry(folder.path());
        let second_number = restart_and_add_entry(folder.path());

        assert!(first_number > SKIPPED_MIN);
        assert_eq!(second_number, first_number + 1);
    }

    #[test]
    fn a_flood_of_refused_requests_evicts_nothing() {
        let folder = tempfile::tempdir().unwrap();
        let log = AuditLog::open(folder.path()).unwrap();
        let refused =
            |who: &str| Deed { who: who.to_owned(), status: Some(403), ..entry_about("all") };

        log.note(entry_about("one"));
        for _ in 0..500 {
            log.note(refused("Åsa"));
        }
        log.note(refused("Björn"));

        // It has the first entry, the 100 refusals that one user gets in an hour, and Björn's.
        let newest_first = log.read(None, 1_000).unwrap().deeds;
        assert_eq!(newest_first.len(), 102);
        assert_eq!(newest_first[0].who, "Björn");
        assert_eq!(newest_first[0].number, 102);
    }

    #[test]
    fn the_log_keeps_only_its_two_newest_segments() {
        let folder = tempfile::tempdir().unwrap();
        let log = AuditLog::open(folder.path()).unwrap();
        // About ten of these fill a segment, which may overrun its limit by one entry.
        let large_text = "x".repeat(200 * 1024);
        let overrun_max = 300 * 1024;

        for _ in 0..40 {
            log.note(entry_about(&large_text));
        }

        let bytes = folder_bytes(folder.path());
        assert!(bytes < 2 * (SEGMENT_BYTES_MAX + overrun_max), "{bytes}");
        let kept = entry_numbers(&log.read(None, 100).unwrap());
        assert!((11..25).contains(&kept.len()), "{kept:?}");
        assert_eq!(kept[0], 40);

        let restarted = AuditLog::open(folder.path()).unwrap();
        assert_eq!(restarted.state.lock().last, 40);
    }
}
