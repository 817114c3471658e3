//! Daily statistics about the catalogues, for trends.
//!
//! The index holds only the current state. The state at the end of each day is stored in a file in
//! the data folder, as one line of JSON per agency and one for the federation, for each day with a
//! change. The file cannot be recovered from peers, but nothing depends on it: if it is lost, the
//! trend starts again.
//!
//! Invariants:
//! - A later line for a day replaces an earlier one, so a crash loses only the line that it
//!   truncated.
//! - A day in the future, from a wrong clock, is not shown and does not block the days before it.
//! - Replaced lines are removed before they outnumber the current ones.
//! - Lines written by earlier versions, which have fewer fields, can be read.

use std::collections::BTreeMap;
use std::fs::{self, OpenOptions};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use dela_catalogue::calendar::Day;
use dela_os::data_folder::damage;
use dela_os::{atomic_file, clock};
use dela_protocol::api::HistoryPoint;
use dela_protocol::id::AgencyId;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

/// The maximum number of daily rows for all agencies together: three years of a hundred agencies
/// that change daily, in about 10 MB. The oldest are dropped first.
const ROWS_MAX: usize = 100_000;

/// This many replaced lines are always tolerated, so that a small file is not rewritten at every
/// update.
const REPLACED_MIN: usize = 1_000;

/// The position in a change log up to which changes have been counted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogPosition {
    /// The log's identifier.
    pub origin: u64,
    /// The number of the last change that was counted.
    pub through: u64,
}

/// Numbers of changed records.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Churn {
    /// The number of new records.
    pub created: u64,
    /// The number of updated records.
    pub changed: u64,
    /// The number of withdrawn records.
    pub withdrawn: u64,
}

impl Churn {
    /// Returns the total number of changes.
    pub const fn total(self) -> u64 {
        self.created.saturating_add(self.changed).saturating_add(self.withdrawn)
    }

    /// Returns the sum of two counts.
    #[must_use]
    pub const fn and(self, other: Self) -> Self {
        Self {
            created: self.created.saturating_add(other.created),
            changed: self.changed.saturating_add(other.changed),
            withdrawn: self.withdrawn.saturating_add(other.withdrawn),
        }
    }
}

/// The current state of the catalogues, and their changes since the previous update.
#[derive(Debug, Clone, PartialEq)]
pub struct Today {
    /// How far the log was counted.
    pub counted: LogPosition,
    /// The state of each agency and, under `None`, of the federation. Changes are counted from the
    /// previous update, not from the start of the day.
    pub points: Vec<(Option<AgencyId>, HistoryPoint)>,
}

/// The daily statistics. Clones share their state.
#[derive(Debug, Clone, Default)]
pub struct History {
    inner: Arc<Inner>,
}

#[derive(Debug, Default)]
struct Inner {
    /// The history file. Tests may have none.
    file: Option<PathBuf>,
    stored: Mutex<StoredHistory>,
}

/// The days in memory, the number of lines in the file, and the log position that they cover.
#[derive(Debug, Default)]
struct StoredHistory {
    days: Days,
    lines: usize,
    counted: Option<LogPosition>,
}

/// The days of each agency and, under `None`, of the federation, in date order.
type Days = BTreeMap<Option<AgencyId>, Vec<HistoryPoint>>;

/// A line of the file.
#[derive(Debug, Serialize, Deserialize)]
struct HistoryLine {
    /// The agency, or `None` for the federation.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    agency: Option<AgencyId>,
    /// The log position up to which changes were counted. Only the federation's lines have it.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    counted: Option<LogPosition>,
    #[serde(flatten)]
    point: HistoryPoint,
}

impl History {
    /// Reads the history from `file`, if it exists. Unreadable lines are skipped, and the damaged
    /// file is set aside.
    pub fn open(file: &Path) -> Self {
        damage::repair_log(file);
        let bytes = atomic_file::unless_missing(fs::read(file)).unwrap_or_else(|error| {
            tracing::warn!(%error, file = %file.display(), "could not read the history file");
            None
        });
        let bytes = bytes.unwrap_or_default();

        let mut days = Days::new();
        let mut line_count = 0_usize;
        let mut counted_through = None;
        for line in bytes.split(|byte| *byte == b'\n').filter(|line| !line.is_empty()) {
            line_count += 1;
            match serde_json::from_slice::<HistoryLine>(line) {
                Ok(HistoryLine { agency, counted, point }) => {
                    counted_through = counted.or(counted_through);
                    insert_or_replace(days.entry(agency).or_default(), point);
                }
                Err(error) => {
                    tracing::warn!(%error, "skipped an unreadable line in the history file");
                }
            }
        }

        drop_oldest(&mut days);
        let stored =
            Mutex::new(StoredHistory { days, lines: line_count, counted: counted_through });
        Self { inner: Arc::new(Inner { file: Some(file.to_owned()), stored }) }
    }

    /// Returns the days of an agency, or of the federation, the oldest first.
    pub fn of(&self, agency: Option<&AgencyId>) -> Vec<HistoryPoint> {
        let stored = self.inner.stored.lock();
        stored
            .days
            .get(&agency.copied())
            .map_or_default(|days| days_through(days, &current_date()).to_vec())
    }

    /// Returns an agency's last day up to and including `date`.
    pub(crate) fn at(&self, agency: AgencyId, date: &str) -> Option<HistoryPoint> {
        let stored = self.inner.stored.lock();
        days_through(stored.days.get(&Some(agency))?, date).last().cloned()
    }

    /// Returns the log position up to which changes were counted, and the number of records that
    /// each complete catalogue had then.
    pub fn counted(&self) -> (Option<LogPosition>, BTreeMap<AgencyId, u64>) {
        let stored = self.inner.stored.lock();
        let today = current_date();
        let record_counts = stored.days.iter().filter_map(|(agency, days)| {
            let records = days_through(days, &today).last().and_then(|last| last.records);
            Some(((*agency)?, records?))
        });
        (stored.counted, record_counts.collect())
    }

    /// Sums the changes on and after `date`, for each agency and for the federation.
    pub fn churn_since(&self, date: &str) -> BTreeMap<Option<AgencyId>, Churn> {
        let stored = self.inner.stored.lock();
        let today = current_date();
        let sum = |days: &Vec<HistoryPoint>| {
            let recent =
                days_through(days, &today).iter().rev().take_while(|point| *point.date >= *date);
            recent.fold(Churn::default(), |sum, point| sum.and(churn_of(point)))
        };
        stored.days.iter().map(|(agency, days)| (*agency, sum(days))).collect()
    }

    /// Returns the first day on which changes were counted, of an agency or of
    /// the federation.
    pub fn counted_since(&self, agency: Option<&AgencyId>) -> Option<String> {
        let stored = self.inner.stored.lock();
        let days = stored.days.get(&agency.copied())?;
        days.iter().find(|point| point.records.is_some()).map(|point| point.date.clone())
    }

    /// Saves today's statistics, adding their changes to those from earlier in the day. If
    /// appending to the file fails, nothing is saved.
    pub fn record(&self, today: Today) -> io::Result<()> {
        let mut stored = self.inner.stored.lock();
        let Today { counted, points } = today;
        let new_points = points_to_store(&stored.days, points);

        if new_points.is_empty() {
            stored.counted = Some(counted);
            return Ok(());
        }

        if let Some(file) = &self.inner.file {
            let points = new_points.iter().map(|(agency, point)| (*agency, point));
            append(file, &encode_lines(points, Some(counted))?)?;
        }

        stored.counted = Some(counted);
        stored.lines += new_points.len();
        for (agency, point) in new_points {
            insert_or_replace(stored.days.entry(agency).or_default(), point);
        }
        drop_oldest(&mut stored.days);

        let current_lines: usize = stored.days.values().map(Vec::len).sum();
        let is_mostly_replaced =
            stored.lines > current_lines.saturating_mul(2).saturating_add(REPLACED_MIN);
        if is_mostly_replaced && let Some(file) = &self.inner.file {
            rewrite(file, &stored.days, stored.counted)?;
            stored.lines = current_lines;
        }
        Ok(())
    }
}

/// Returns the points that need a line, each with the changes from earlier in its day.
fn points_to_store(
    days: &Days,
    points: Vec<(Option<AgencyId>, HistoryPoint)>,
) -> Vec<(Option<AgencyId>, HistoryPoint)> {
    let mut changed = Vec::new();
    for (agency, point) in points {
        let last =
            days.get(&agency).and_then(|agency_days| days_through(agency_days, &point.date).last());
        let point = match last {
            Some(last) if last.date == point.date => with_earlier_changes(last, point),
            _ => point,
        };
        if !last.is_some_and(|last| adds_nothing(last, &point)) {
            changed.push((agency, point));
        }
    }
    changed
}

/// Appends lines to the file, whole or not at all.
fn append(file: &Path, lines: &[u8]) -> io::Result<()> {
    let mut log = OpenOptions::new().create(true).append(true).open(file)?;
    let length_before = log.metadata()?.len();
    if let Err(error) = log.write_all(lines) {
        // Half a line would also spoil the next one.
        log.set_len(length_before)?;
        return Err(error);
    }
    Ok(())
}

/// Returns a day's changes. Missing counts are zero.
fn churn_of(point: &HistoryPoint) -> Churn {
    Churn {
        created: point.created.unwrap_or_default(),
        changed: point.changed.unwrap_or_default(),
        withdrawn: point.withdrawn.unwrap_or_default(),
    }
}

/// Returns `point` with the changes from earlier in the same day added.
fn with_earlier_changes(last: &HistoryPoint, point: HistoryPoint) -> HistoryPoint {
    let sum = |earlier: Option<u64>, later: Option<u64>| match (earlier, later) {
        (Some(earlier), Some(later)) => Some(earlier.saturating_add(later)),
        (earlier, later) => earlier.or(later),
    };
    HistoryPoint {
        created: sum(last.created, point.created),
        changed: sum(last.changed, point.changed),
        withdrawn: sum(last.withdrawn, point.withdrawn),
        ..point
    }
}

fn current_date() -> String {
    Day::of(clock::now()).to_string()
}

/// Returns the days up to and including `date`.
fn days_through<'a>(days: &'a [HistoryPoint], date: &str) -> &'a [HistoryPoint] {
    &days[..days.partition_point(|day| *day.date <= *date)]
}

/// Adds a day in its place, or replaces it.
fn insert_or_replace(days: &mut Vec<HistoryPoint>, point: HistoryPoint) {
    match days.binary_search_by(|day| day.date.cmp(&point.date)) {
        Ok(place) => days[place] = point,
        Err(place) => days.insert(place, point),
    }
}

/// Returns whether `point` needs no line: it equals `last` on the same day, or it has the same
/// totals and no changes on a later day.
fn adds_nothing(last: &HistoryPoint, point: &HistoryPoint) -> bool {
    let as_last = HistoryPoint { date: last.date.clone(), ..point.clone() };
    if last.date == point.date {
        return as_last == *last;
    }
    let HistoryPoint { created, changed, withdrawn, .. } = *last;
    churn_of(point).total() == 0 && HistoryPoint { created, changed, withdrawn, ..as_last } == *last
}

/// Drops the oldest days in excess of [`ROWS_MAX`].
fn drop_oldest(days: &mut Days) {
    let row_count: usize = days.values().map(Vec::len).sum();
    if row_count <= ROWS_MAX {
        return;
    }
    let mut dates: Vec<String> = days.values().flatten().map(|point| point.date.clone()).collect();
    dates.sort_unstable();
    if let Some(oldest_kept_date) = dates.get(row_count - ROWS_MAX) {
        for agency_days in days.values_mut() {
            agency_days.retain(|point| point.date >= *oldest_kept_date);
        }
    }
}

/// Serialises points as lines of the file. Only the federation's last line has the log position,
/// and it is written last.
fn encode_lines<'a>(
    points: impl Iterator<Item = (Option<AgencyId>, &'a HistoryPoint)>,
    counted: Option<LogPosition>,
) -> io::Result<Vec<u8>> {
    let mut points: Vec<_> = points.collect();
    // The federation's line comes last, so that a truncated write cannot mark an agency's lost
    // changes as counted.
    points.sort_by_key(|(agency, _)| agency.is_none());
    let last = points.len().saturating_sub(1);
    let mut text = Vec::new();
    for (place, (agency, point)) in points.into_iter().enumerate() {
        let is_final_federation_line = agency.is_none() && place == last;
        let counted = if is_final_federation_line { counted } else { None };
        serde_json::to_writer(&mut text, &HistoryLine { agency, counted, point: point.clone() })?;
        text.push(b'\n');
    }
    Ok(text)
}

/// Rewrites the file atomically, without replaced lines.
fn rewrite(file: &Path, days: &Days, counted: Option<LogPosition>) -> io::Result<()> {
    let points = days
        .iter()
        .flat_map(|(agency, agency_days)| agency_days.iter().map(|point| (*agency, point)));
    atomic_file::replace(file, &encode_lines(points, counted)?)
}

#[cfg(test)]
mod tests {
    use dela_os::data_folder::HISTORY;

    use super::*;

    fn day_with_datasets(date: &str, datasets: u64) -> HistoryPoint {
        HistoryPoint {
            date: date.to_owned(),
            datasets,
            distributions: 2 * datasets,
            points: 187.5,
            open_licence: 1,
            ..HistoryPoint::default()
        }
    }

    fn agency() -> AgencyId {
        AgencyId::from_bytes([7; 32])
    }

    fn log_position(through: u64) -> LogPosition {
        LogPosition { origin: 9, through }
    }

    fn measurement(points: Vec<(Option<AgencyId>, HistoryPoint)>) -> Today {
        Today { counted: log_position(1), points }
    }

    /// Returns a day on which `created` records were new.
    fn day_with_new_records(date: &str, records: u64, created: u64) -> HistoryPoint {
        let records = Some(records);
        let created = Some(created);
        let changed = Some(0);
        let withdrawn = Some(0);
        HistoryPoint { records, created, changed, withdrawn, ..day_with_datasets(date, 1) }
    }

    /// The key of the whole federation's days.
    const FEDERATION: Option<AgencyId> = None;

    #[test]
    fn a_day_is_stored_once_and_only_if_something_changed() {
        let folder = tempfile::tempdir().unwrap();
        let history = History::open(&folder.path().join(HISTORY));

        for (date, datasets) in
            [("2026-05-30", 1), ("2026-05-31", 1), ("2026-06-01", 2), ("2026-06-01", 3)]
        {
            let growing = (FEDERATION, day_with_datasets(date, datasets));
            let unchanging = (Some(agency()), day_with_datasets(date, 9));
            history.record(measurement(vec![growing, unchanging])).unwrap();
        }

        let federation_days = history.of(None);
        assert_eq!(
            federation_days,
            [day_with_datasets("2026-05-30", 1), day_with_datasets("2026-06-01", 3)]
        );
        assert_eq!(history.of(Some(&agency())), [day_with_datasets("2026-05-30", 9)]);
    }

    #[test]
    fn a_line_that_a_crash_cut_short_is_ignored() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join(HISTORY);
        let history = History::open(&file);
        for (date, datasets) in [("2026-05-30", 1), ("2026-06-01", 2), ("2026-06-01", 3)] {
            history
                .record(measurement(vec![(FEDERATION, day_with_datasets(date, datasets))]))
                .unwrap();
        }

        let whole_lines = fs::read_to_string(&file).unwrap();
        fs::write(&file, whole_lines + "{\"date\":\"2026-06-").unwrap();

        let days = History::open(&file).of(None);
        assert_eq!(days, [day_with_datasets("2026-05-30", 1), day_with_datasets("2026-06-01", 3)]);
    }

    #[test]
    fn changes_are_summed_within_a_day_and_across_days() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join(HISTORY);
        let running = History::open(&file);

        for (position, date, records, created) in [
            (1, "2026-05-30", 10, 0),
            (2, "2026-05-31", 12, 2),
            (3, "2026-05-31", 15, 3),
            (4, "2026-06-01", 15, 0),
            (5, "2026-06-02", 16, 1),
        ] {
            let day = day_with_new_records(date, records, created);
            let points = vec![(FEDERATION, day.clone()), (Some(agency()), day)];
            running.record(Today { counted: log_position(position), points }).unwrap();
        }

        let restarted = History::open(&file);
        for history in [running, restarted] {
            let days = history.of(Some(&agency()));
            let created: Vec<_> =
                days.iter().map(|day| (&*day.date, day.created.unwrap())).collect();
            assert_eq!(created, [("2026-05-30", 0), ("2026-05-31", 2 + 3), ("2026-06-02", 1)]);
            assert_eq!(history.churn_since("2026-05-31")[&FEDERATION].created, 2 + 3 + 1);
            assert_eq!(history.churn_since("2026-06-01")[&Some(agency())].created, 1);
            assert_eq!(history.counted_since(None).as_deref(), Some("2026-05-30"));

            let (last_position, last_records) = history.counted();
            assert_eq!(last_position, Some(log_position(5)));
            assert_eq!(last_records, BTreeMap::from([(agency(), 16)]));
        }
    }

    #[test]
    fn a_day_in_the_future_is_ignored() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join(HISTORY);
        let running = History::open(&file);
        let created = 1;
        let before = day_with_new_records("2026-05-30", 1, created);
        let from_fast_clock = day_with_new_records("2999-01-01", 2, created);
        let after = day_with_new_records("2026-05-31", 3, created);

        for day in [&before, &from_fast_clock, &after] {
            running.record(measurement(vec![(Some(agency()), day.clone())])).unwrap();
        }

        let restarted = History::open(&file);
        for history in [running, restarted] {
            assert_eq!(history.of(Some(&agency())), [before.clone(), after.clone()]);
            assert_eq!(history.churn_since("2026-05-31")[&Some(agency())].created, created);
            let (_, last_records) = history.counted();
            assert_eq!(last_records[&agency()], 3);
        }
    }

    #[test]
    fn lines_of_earlier_versions_are_read() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join(HISTORY);
        let line = "{\"date\":\"2026-05-30\",\"datasets\":1,\"distributions\":2,\"points\":187.5,\
                    \"high_value\":0,\"open_licence\":1}\n";
        fs::write(&file, line).unwrap();

        let history = History::open(&file);
        assert_eq!(history.of(None), [day_with_datasets("2026-05-30", 1)]);

        // The line has no log position, so counting restarts.
        assert_eq!(history.counted(), (None, BTreeMap::new()));
        assert_eq!(history.counted_since(None), None);

        history
            .record(measurement(vec![(FEDERATION, day_with_new_records("2026-05-31", 3, 2))]))
            .unwrap();
        assert_eq!(History::open(&file).of(None).len(), 2);
    }

    #[test]
    fn the_oldest_days_are_dropped_first() {
        let own: Vec<_> =
            (0..ROWS_MAX + 10).map(|day| day_with_datasets(&format!("{day:08}"), 1)).collect();
        let mut days = Days::from([(None, own)]);
        drop_oldest(&mut days);
        assert_eq!(days[&None].len(), ROWS_MAX);
        assert_eq!(days[&None][0].date, "00000010");
    }

    #[test]
    fn the_file_stays_small_however_often_a_day_is_updated() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join(HISTORY);
        let history = History::open(&file);

        for count in 0..=2_499 {
            let points = vec![(FEDERATION, day_with_datasets("2026-05-31", count))];
            history.record(Today { counted: log_position(count), points }).unwrap();
        }

        let lines = fs::read_to_string(&file).unwrap().lines().count();
        assert!(lines <= REPLACED_MIN + 2, "{lines} lines for one day");

        let restarted = History::open(&file);
        let (last_position, _) = restarted.counted();
        assert_eq!(restarted.of(None), [day_with_datasets("2026-05-31", 2_499)]);
        assert_eq!(last_position, Some(log_position(2_499)));
    }

    #[test]
    fn a_failed_write_can_be_retried() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("not-there-yet").join(HISTORY);
        let history = History::open(&file);
        let today = measurement(vec![(FEDERATION, day_with_datasets("2026-05-31", 1))]);

        let without_folder = history.record(today.clone());
        assert!(without_folder.is_err());

        fs::create_dir(file.parent().unwrap()).unwrap();
        history.record(today).unwrap();
        assert_eq!(History::open(&file).of(None), [day_with_datasets("2026-05-31", 1)]);
    }
}
