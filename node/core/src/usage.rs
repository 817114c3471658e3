//! Usage counts: page views, downloads, table queries and searches without results on this node.
//!
//! `http` decides which requests count as a use. This module adds them up, per day for the node and
//! per month for each dataset. When a month ends, the agency signs its totals
//! ([`Publisher::put_counts`](crate::publish::Publisher)) and they are removed from the file.
//!
//! Invariants:
//! - Only totals, and search terms used by several people (`failed_searches`), are written to disk.
//!   Nothing that identifies a visitor is written; the data for deduplication stays in memory for
//!   one day (`visitors`).
//! - A repeated request from a visitor counts once a day, so that one person cannot make a dataset
//!   look popular.
//! - While the clock leaves the month in doubt, nothing is counted and that month is not signed.
//! - If the node is killed, it loses the counts of the last `PERIOD`.

use core::net::IpAddr;
use core::time::Duration;
use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use dela_catalogue::calendar::Day;
use dela_catalogue::language::words;
use dela_os::clock::{SteadyClock, now};
use dela_os::state_file::StateFile;
use dela_os::{atomic_file, data_folder};
use dela_protocol::api::DayUses;
use dela_protocol::counts::{Counts, DatasetCounts, Uses};
use dela_protocol::id::EntityId;
use dela_protocol::limits::COUNTED_DATASETS_MAX;
use dela_protocol::time::Timestamp;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio_util::sync::CancellationToken;

use crate::config::Config;
use crate::publish::{PublishError, Publisher};
use crate::query::statistics::months::{Month, month_of};
use crate::tasks::{Backoff, Tasks, Work, blocking};

mod failed_searches;
mod visitors;

use failed_searches::FailedSearches;
use visitors::Visitors;

const FILE: StateFile<StoredUsage> = StateFile::declared(data_folder::COUNTS);

/// How often the file is written and the counts of finished months are signed.
const PERIOD: Duration = Duration::from_secs(2 * 60);

static SIGNING: Work = Work {
    id: "usage-signing",
    what: words("signera månadens besöksräkning", "sign the month's usage counts"),
    backoff: Backoff::new(PERIOD, PERIOD),
};

static SAVING: Work = Work {
    id: "usage-saving",
    what: words("spara besöksräkningen", "save the usage counts"),
    backoff: Backoff::new(PERIOD, PERIOD),
};

/// The number of daily totals kept: a year, plus a month in which to report on it.
const DAYS_KEPT: usize = 400;

/// The most months that wait to be signed. An agency that cannot sign for a year has larger
/// problems than lost counts.
const MONTHS_KEPT: usize = 12;

/// The most datasets counted individually in a month. It exceeds the number that is signed, so that
/// a dataset that is new late in the month can still be among the most used.
const DATASETS_KEPT: usize = 4 * COUNTED_DATASETS_MAX;

/// The most uses counted per visitor and day. A client that exceeds this is a program posing as a
/// browser.
const USES_PER_VISITOR_MAX: u16 = 100;

/// The most failed searches counted per visitor and day.
const SEARCHES_PER_VISITOR_MAX: u16 = 20;

/// A kind of use of a dataset.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UsageKind {
    /// The page of a dataset was opened.
    Opened,
    /// A file was downloaded.
    File,
    /// A table was queried.
    Table,
}

impl UsageKind {
    /// Returns its name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Opened => "opened",
            Self::File => "files",
            Self::Table => "tables",
        }
    }

    const fn once(self) -> Uses {
        let none = Uses { opened: 0, files: 0, tables: 0 };
        match self {
            Self::Opened => Uses { opened: 1, ..none },
            Self::File => Uses { files: 1, ..none },
            Self::Table => Uses { tables: 1, ..none },
        }
    }
}

/// The usage counts of this node. Clones share their state.
#[derive(Debug, Clone, Default)]
pub struct UsageCounter {
    inner: Arc<Inner>,
}

#[derive(Debug, Default)]
struct Inner {
    /// The state file, or `None` to keep the counts in memory only.
    file: Option<PathBuf>,
    /// The clock of the file's data folder.
    clock: Option<SteadyClock>,
    state: Mutex<State>,
    /// Held while the file is written, so that `state` stays free for counting.
    writing: Mutex<()>,
}

#[derive(Debug, Default)]
struct State {
    stored: StoredUsage,
    today: Option<DailyVisitors>,
    /// Whether there are unsaved changes.
    is_changed: bool,
}

/// The visitors that have been counted today.
#[derive(Debug)]
struct DailyVisitors {
    day: Day,
    users: Visitors,
    searchers: Visitors,
}

/// The contents of the state file.
#[derive(Debug, Default, Serialize, Deserialize)]
struct StoredUsage {
    /// The node's totals, by day.
    days: Vec<DayUses>,
    /// The counts that are not signed yet, by month.
    months: BTreeMap<String, MonthUsage>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
struct MonthUsage {
    datasets: BTreeMap<EntityId, Uses>,
    /// The uses of datasets beyond [`DATASETS_KEPT`].
    others: Uses,
    searches: FailedSearches,
}

impl UsageCounter {
    /// Loads the counts from `file`. A damaged one is set aside, and counting starts from zero.
    pub fn open(file: PathBuf) -> Self {
        let stored = FILE.load(&file).unwrap_or_default();
        let state = Mutex::new(State { stored, ..State::default() });
        let clock = Some(SteadyClock::of(atomic_file::folder_of(&file)));
        Self {
            inner: Arc::new(Inner { file: Some(file), clock, state, writing: Mutex::default() }),
        }
    }

    /// Opens the counts and spawns [`Self::follow`]. Returns `None` if `count_uses` is off.
    pub fn start(config: &Config, publisher: Publisher, stop: CancellationToken) -> Option<Self> {
        Self::start_in(config, publisher, &stop.into())
    }

    /// Like [`Self::start`], with an owner for the background task.
    #[doc(hidden)]
    pub fn start_in(config: &Config, publisher: Publisher, tasks: &Tasks) -> Option<Self> {
        let counting =
            config.count_uses.then(|| Self::open(config.data.join(data_folder::COUNTS)))?;
        tasks.spawn("usage counts", counting.clone().follow(publisher, tasks.token(), now));
        Some(counting)
    }

    /// Returns whether the clock has jumped to another month so recently that it may be wrong.
    fn is_month_in_doubt(&self, now: Timestamp) -> bool {
        let time = self.inner.clock.as_ref().map(|clock| clock.bounds(now));
        time.is_some_and(|time| Month::of(time.earliest) != Month::of(time.latest))
    }

    /// Counts a use, unless it is a repeat or the visitor has reached the daily limit. Returns
    /// whether it was counted.
    pub fn used(&self, dataset: EntityId, way: UsageKind, visitor: IpAddr, now: Timestamp) -> bool {
        if self.is_month_in_doubt(now) {
            return false;
        }
        let mut state = self.inner.state.lock();
        let Some(today) = state.today(now) else { return false };
        let day = today.day;
        let subject = [dataset.as_bytes(), way.name().as_bytes()].concat();
        if !today.users.is_new(visitor, &subject) {
            return false;
        }

        state.is_changed = true;
        state.stored.totals_of_day(day).uses.add(way.once());
        let month = state.stored.month(day);
        let has_room = month.datasets.len() < DATASETS_KEPT;
        match month.datasets.get_mut(&dataset) {
            Some(uses) => uses.add(way.once()),
            None if has_room => drop(month.datasets.insert(dataset, way.once())),
            None => month.others.add(way.once()),
        }
        true
    }

    /// Returns how many uses of a dataset this node has counted in the present month.
    #[doc(hidden)]
    pub fn uses_this_month(&self, dataset: &EntityId, now: Timestamp) -> u64 {
        let state = self.inner.state.lock();
        let month = state.stored.months.get(&month_of(Day::of(now)));
        month.and_then(|month| month.datasets.get(dataset)).map_or(0, |uses| uses.total())
    }

    /// Counts a search that had no results. Its terms are stored only once several people have used
    /// them.
    pub fn searched_in_vain(&self, words: &str, visitor: IpAddr, now: Timestamp) {
        if self.is_month_in_doubt(now) {
            return;
        }
        let Some(words) = failed_searches::normalise_query(words) else { return };
        let mut state = self.inner.state.lock();
        let Some(today) = state.today(now) else { return };
        let day = today.day;
        if !today.searchers.is_new(visitor, words.as_bytes()) {
            return;
        }
        state.is_changed = true;
        state.stored.totals_of_day(day).in_vain += 1;
        state.stored.month(day).searches.record(&words, day);
    }

    /// Returns the daily totals, oldest first.
    pub fn days(&self) -> Vec<DayUses> {
        self.inner.state.lock().stored.days.clone()
    }

    /// Returns the counts of finished months that are not signed yet, oldest first.
    pub fn due(&self, now: Timestamp) -> Vec<Counts> {
        let earliest = self.inner.clock.as_ref().map_or(now, |clock| clock.bounds(now).earliest);
        let this_month = month_of(Day::of(earliest));
        let mut state = self.inner.state.lock();
        let State { stored, is_changed, .. } = &mut *state;

        let mut due = Vec::new();
        for (name, month) in stored.months.range_mut(..this_month) {
            *is_changed |= month.searches.discard_pending();
            due.push(month.counts(name));
        }
        due
    }

    /// Discards the counts of a month once they are signed.
    pub fn forget(&self, month: &str) {
        let mut state = self.inner.state.lock();
        state.is_changed |= state.stored.months.remove(month).is_some();
    }

    /// Saves the counts if they have changed. Blocks.
    pub fn keep(&self) {
        if let Err(error) = self.save() {
            tracing::warn!(%error, "could not save the usage counts");
        }
    }

    fn save(&self) -> io::Result<()> {
        let Some(file) = &self.inner.file else { return Ok(()) };
        let _writing = self.inner.writing.lock();
        let encoded = {
            let mut state = self.inner.state.lock();
            if !core::mem::take(&mut state.is_changed) {
                return Ok(());
            }
            FILE.encode(&state.stored)
        };
        let saved = encoded.and_then(|text| atomic_file::replace_private(file, &text));
        // After a failure the counts are marked as changed again, so that the next call retries.
        saved.inspect_err(|_| self.inner.state.lock().is_changed = true)
    }

    async fn sign_due(&self, publisher: &Publisher, now: Timestamp) -> Result<(), PublishError> {
        for counts in self.due(now) {
            let month = counts.month.clone();
            publisher.put_counts(counts).await?;
            self.forget(&month);
        }
        Ok(())
    }

    /// Periodically signs the counts of finished months and saves the rest, until `stop` is
    /// cancelled.
    pub async fn follow(
        self,
        publisher: Publisher,
        stop: CancellationToken,
        now: fn() -> Timestamp,
    ) {
        let signing = SIGNING.reporter();
        let saving = SAVING.reporter();
        loop {
            match self.sign_due(&publisher, now()).await {
                Err(error) if error.is_not_ready() => {}
                signed => drop(signing.record(signed)),
            }
            let counter = self.clone();
            saving.record(blocking(move || counter.save()).await);
            if stop.run_until_cancelled(tokio::time::sleep(PERIOD)).await.is_none() {
                return;
            }
        }
    }
}

impl State {
    /// Returns today's visitors, or `None` if the system has no randomness for a new key.
    fn today(&mut self, now: Timestamp) -> Option<&mut DailyVisitors> {
        let day = Day::of(now);
        if self.today.as_ref().is_none_or(|today| today.day != day) {
            let users = Visitors::new(USES_PER_VISITOR_MAX).ok()?;
            let searchers = Visitors::new(SEARCHES_PER_VISITOR_MAX).ok()?;
            self.today = Some(DailyVisitors { day, users, searchers });
        }
        self.today.as_mut()
    }
}

impl StoredUsage {
    /// Returns the totals of a day, adding the day if it is new.
    fn totals_of_day(&mut self, day: Day) -> &mut DayUses {
        let date = day.to_string();
        let index = match self.days.binary_search_by(|known| known.date.cmp(&date)) {
            Ok(index) => index,
            Err(index) => {
                self.days.insert(index, DayUses { date, ..DayUses::default() });
                // The oldest days make room, but never the one that was just added.
                let dropped_days = self.days.len().saturating_sub(DAYS_KEPT).min(index);
                self.days.drain(..dropped_days);
                index - dropped_days
            }
        };
        &mut self.days[index]
    }

    /// Returns the counts of the month that contains `day`, adding the month if it is new.
    fn month(&mut self, day: Day) -> &mut MonthUsage {
        let name = month_of(day);
        if self.months.len() >= MONTHS_KEPT && !self.months.contains_key(&name) {
            self.months.pop_first();
        }
        self.months.entry(name).or_default()
    }
}

impl MonthUsage {
    /// Returns the counts to sign: the most used datasets individually, and the rest as one total.
    fn counts(&self, month: &str) -> Counts {
        let ranked = self.datasets.iter().map(|(dataset, uses)| (*dataset, *uses));
        let mut ranked: Vec<(EntityId, Uses)> = ranked.collect();
        ranked.sort_by_key(|(dataset, uses)| (core::cmp::Reverse(uses.total()), *dataset));

        let mut others = self.others;
        for (_, uses) in ranked.iter().skip(COUNTED_DATASETS_MAX) {
            others.add(*uses);
        }
        ranked.truncate(COUNTED_DATASETS_MAX);

        ranked.sort_by_key(|(dataset, _)| *dataset);
        let datasets = ranked.into_iter().map(|(dataset, uses)| DatasetCounts { dataset, uses });
        let searches = self.searches.named();
        Counts { month: month.to_owned(), datasets: datasets.collect(), others, searches }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn noon_on(day: &str) -> Timestamp {
        Timestamp::parse_rfc3339(&format!("{day}T12:00:00Z")).unwrap()
    }

    fn visitor(number: u8) -> IpAddr {
        [192, 0, 2, number].into()
    }

    fn dataset(number: u16) -> EntityId {
        let [high, low] = number.to_be_bytes();
        let mut bytes = [0; 16];
        bytes[0] = high;
        bytes[1] = low;
        EntityId::from_bytes(bytes)
    }

    #[test]
    fn each_visitor_counts_once_a_day_for_each_way() {
        let counter = UsageCounter::default();
        let record = |kind, visitor, day| counter.used(dataset(7), kind, visitor, noon_on(day));

        for _repeat in 0..3 {
            record(UsageKind::Opened, visitor(1), "2026-12-30");
            record(UsageKind::File, visitor(1), "2026-12-30");
            record(UsageKind::Opened, visitor(2), "2026-12-30");
        }
        let counted_next_day = record(UsageKind::Opened, visitor(1), "2026-12-31");
        assert!(counted_next_day);

        let days = counter.days();
        let totals: Vec<_> = days.iter().map(|day| (&*day.date, day.uses.total())).collect();
        assert_eq!(totals, [("2026-12-30", 3), ("2026-12-31", 1)]);

        assert!(counter.due(noon_on("2026-12-31")).is_empty(), "the month is not over");
        let [december] = counter.due(noon_on("2027-01-01")).try_into().unwrap();
        let uses = Uses { opened: 3, files: 1, tables: 0 };
        assert_eq!(december.datasets, [DatasetCounts { dataset: dataset(7), uses }]);
        assert_eq!(Counts::decode(&december.encode()), Ok(december));
    }

    #[test]
    fn a_visitor_who_opens_everything_is_counted_only_up_to_a_limit() {
        let counter = UsageCounter::default();
        let is_counted = |dataset, visitor| {
            counter.used(dataset, UsageKind::Opened, visitor, noon_on("2026-12-30"))
        };

        let counted = (0..500).filter(|number| is_counted(dataset(*number), visitor(1))).count();

        assert_eq!(counted, usize::from(USES_PER_VISITOR_MAX));
        assert!(is_counted(dataset(0), visitor(2)));
    }

    #[test]
    fn counts_survive_a_restart_and_a_damaged_file_resets_them() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("counts");
        let counter = UsageCounter::open(file.clone());
        let visitor = IpAddr::from([192, 0, 2, 1]);
        counter.used(dataset(1), UsageKind::Table, visitor, noon_on("2026-12-30"));
        counter.searched_in_vain("elpriser", visitor, noon_on("2026-12-30"));
        counter.keep();

        let restarted = UsageCounter::open(file.clone());
        let next_month = noon_on("2027-01-01");
        assert_eq!(restarted.days(), counter.days());
        assert_eq!(restarted.due(next_month), counter.due(next_month));

        let stored = std::fs::read_to_string(&file).unwrap();
        assert!(!stored.contains("elpriser"), "one visitor's search is not stored: {stored}");
        assert!(!stored.contains("192.0.2"), "no address is stored: {stored}");

        let damaged = stored.replace("2026", "2025");
        std::fs::write(&file, damaged).unwrap();
        assert!(UsageCounter::open(file).days().is_empty());
    }

    #[test]
    fn a_clock_that_has_jumped_neither_ends_a_month_nor_adds_to_another() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("counts");
        let last_run = noon_on("2020-06-15");
        let before_jump = UsageCounter::open(file.clone());
        let counted_before = before_jump.used(dataset(1), UsageKind::Table, visitor(1), last_run);
        assert!(counted_before);
        before_jump.keep();
        drop(before_jump);

        // The node starts again, and finds the system clock years ahead of its last run.
        let _clock = SteadyClock::open(folder.path(), Some(last_run));
        let after_jump = UsageCounter::open(file);
        let counted_after = after_jump.used(dataset(1), UsageKind::Table, visitor(2), now());
        after_jump.searched_in_vain("elpriser", visitor(2), now());

        assert!(!counted_after);
        assert_eq!(after_jump.days().len(), 1);
        assert!(after_jump.due(now()).is_empty());
    }

    #[test]
    fn only_the_latest_days_and_months_are_kept() {
        let counter = UsageCounter::default();
        let first_day = noon_on("2020-01-01");

        for day in 0..1_000 {
            let time = first_day.after(core::time::Duration::from_hours(24 * day));
            counter.used(dataset(1), UsageKind::Opened, visitor(1), time);
        }

        assert_eq!(counter.days().len(), DAYS_KEPT);
        assert_eq!(counter.days().last().unwrap().date, "2022-09-26", "the thousandth day");
        assert_eq!(counter.due(noon_on("2023-01-01")).len(), MONTHS_KEPT);
    }

    #[test]
    fn datasets_beyond_the_limit_are_counted_together() {
        let counter = UsageCounter::default();

        for number in 0..=u16::MAX {
            // A new visitor takes over whenever one reaches the daily limit.
            let [high, low] = (number / USES_PER_VISITOR_MAX).to_be_bytes();
            let visitor = IpAddr::from([198, 51, high, low]);
            counter.used(dataset(number), UsageKind::Opened, visitor, noon_on("2022-12-30"));
        }

        let december = counter.due(noon_on("2023-01-01")).pop().unwrap();
        assert_eq!(december.datasets.len(), COUNTED_DATASETS_MAX);
        let (opened, listed) = (65_536, 5_000);
        assert_eq!(december.others.opened, opened - listed);
    }
}
