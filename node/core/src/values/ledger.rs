//! The state of every file whose values are wanted: the queue, the budgets and the stored values.
//!
//! Invariants:
//! - The index and the folder have values only for the files that are listed here.
//! - A file gets a fraction of the budgets that remain, so later files get less instead of nothing.
//! - The agency that has used the least time is served next, so a slow one cannot hold up the
//!   others.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::{Duration, Instant};
use std::{fs, io};

use dela_os::atomic_file::unless_missing;
use dela_os::data_folder;
use dela_os::state_file::StateFile;
use dela_protocol::id::{AgencyId, EntityId, FileId};
use dela_search::{FileValues, Search};
use dela_tables::searchable::ColumnValues;

use crate::files::cache::DatasetRef;
use crate::tasks::Backoff;

/// A change of the stored values, or of which are taken, needs a new format name in the registry.
const VALUES: StateFile<Vec<ColumnValues>> = StateFile::declared(data_folder::VALUES);

/// The budget of one file: the 6,000 suppliers of a large ledger, and its other columns.
const FILE_BYTES_MAX: u64 = 384 * 1024;

/// The least that a file costs, which also limits the number of files that a search looks through.
const FILE_BYTES_MIN: u64 = 1024;

/// An agency gets at most the total budget divided by this.
const AGENCY_PARTS: u64 = 4;

/// The files that one agency lists come from hundreds of organisations, so they have an account of
/// their own. All such accounts together get what one agency's share leaves of the total.
type AccountKey = (AgencyId, bool);

/// A listed file gets at most the remaining budget of all listed files, divided by this.
const PARTS_OF_LISTED: u64 = 128;

/// A file gets at most its agency's remaining budget, and the remaining total, divided by these.
const PARTS_OF_AGENCY: u64 = 16;
const PARTS_OF_TOTAL: u64 = 64;

/// The most files in one account: more than a national portal has. Each takes memory while it waits.
const FILES_OF_AGENCY_MAX: usize = 50_000;

/// The most that is downloaded in a day, for one agency and for all. An agency could otherwise
/// keep every node busy with new editions.
const DAILY_BYTES_OF_AGENCY: u64 = 1024 * 1024 * 1024;
const DAILY_BYTES: u64 = 8 * DAILY_BYTES_OF_AGENCY;
/// The same at a leaf where nobody searches. With its idle traffic, it stays below 60 MB.
const QUIET_DAILY_BYTES: u64 = 24 * 1024 * 1024;
pub(super) const DAY: Duration = Duration::from_secs(24 * 60 * 60);
/// How long a leaf uses the values of an earlier edition before it downloads the newest.
const REFRESHED_AFTER: Duration = DAY.saturating_mul(7);

/// The pause after a first failure, which doubles with each further one, and the longest pause.
const RETRY_FIRST: Duration = Duration::from_secs(1);
const RETRY_MAX: Duration = Duration::from_secs(60 * 60);

/// How sparingly a node downloads files for their values.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Thrift {
    /// It downloads every edition.
    Hub,
    /// It downloads a file at most once a week.
    Leaf,
    /// Nobody has searched there for a day, so it also has a small daily budget.
    QuietLeaf,
}

/// An edition of a file with tables.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Source {
    pub(super) named: DatasetRef,
    pub(super) name: String,
    pub(super) edition: FileId,
    pub(super) bytes: u64,
    /// The key of the instructions by which it is read.
    pub(super) key: String,
    /// Whether its agency only lists its dataset.
    pub(super) is_listed: bool,
}

impl Source {
    pub(super) const fn account(&self) -> AccountKey {
        (self.named.agency, self.is_listed)
    }
    fn file_name(&self) -> String {
        let Self { named, name, edition, key, .. } = self;
        let hash = blake3::hash(format!("{edition} {key} {name}").as_bytes());
        format!("{}-{}", named.dataset, hash.to_hex())
    }
}

#[derive(Debug)]
enum State {
    Waiting { failures: u32, due: Instant, is_stored: bool, may_parse: bool },
    Indexed { cost_bytes: u64 },
}

#[derive(Debug, Default)]
struct Account {
    files: usize,
    cost_bytes: u64,
    downloaded_bytes: u64,
    busy: Duration,
}

#[derive(Debug)]
pub(super) struct Ledger {
    folder: PathBuf,
    search: Search,
    budget_bytes: u64,
    datasets: BTreeMap<EntityId, Vec<(Source, State)>>,
    accounts: BTreeMap<AccountKey, Account>,
    /// When the accounts' downloads and times were last reset.
    day_began: Instant,
    /// Whether the leftovers of the last run have been removed, so that reading may begin.
    is_tidy: bool,
    /// A failure to store or delete values that has not been reported yet.
    failure: Option<io::Error>,
}

impl Ledger {
    pub(super) fn new(folder: PathBuf, search: Search, budget_bytes: u64) -> Self {
        let (datasets, accounts) = Default::default();
        let day_began = Instant::now();
        Self {
            folder,
            search,
            budget_bytes,
            datasets,
            accounts,
            day_began,
            is_tidy: false,
            failure: None,
        }
    }

    /// Sets the files of a dataset, and deletes the values of its others.
    /// Of a file's editions, it takes the first, and another whose values are stored. Those are used
    /// until the first has been read.
    pub(super) fn list(&mut self, named: DatasetRef, sources: &[Source]) {
        let wanted = sources.chunk_by(|one, next| one.name == next.name).flat_map(|editions| {
            let stored =
                editions.iter().find(|source| self.folder.join(source.file_name()).is_file());
            stored.into_iter().chain(editions.first())
        });
        let sources: Vec<Source> = wanted.cloned().collect();

        let before = self.datasets.remove(&named.dataset).unwrap_or_default();
        let (mut files, gone): (Vec<_>, Vec<_>) =
            before.into_iter().partition(|(source, _)| sources.contains(source));
        self.forget(gone);

        for source in sources {
            let account = self.accounts.entry(source.account()).or_default();
            if account.files < FILES_OF_AGENCY_MAX
                && files.iter().all(|(listed, _)| *listed != source)
            {
                account.files += 1;
                let is_stored = self.folder.join(source.file_name()).is_file();
                let due = Instant::now();
                files.push((
                    source,
                    State::Waiting { failures: 0, due, is_stored, may_parse: true },
                ));
            }
        }
        if !files.is_empty() {
            self.datasets.insert(named.dataset, files);
        }
    }

    /// Deletes the values of editions that are no longer listed.
    fn forget(&mut self, gone: Vec<(Source, State)>) {
        for (source, state) in gone {
            let account = self.accounts.entry(source.account()).or_default();
            account.files -= 1;
            if let State::Indexed { cost_bytes } = state {
                account.cost_bytes -= cost_bytes;
                self.search.values().remove(source.named.dataset, &source.name);
            }
            if let Err(error) = remove(self.folder.join(source.file_name())) {
                self.failure = Some(error);
            }
        }
    }

    /// Forgets the datasets that are not known, and deletes all else that is in the folder.
    pub(super) fn remove_unlisted(&mut self, is_known: impl Fn(&EntityId) -> bool) {
        let first_files = self.datasets.values().filter_map(|files| files.first());
        let all: Vec<DatasetRef> = first_files.map(|(source, _)| source.named).collect();
        for named in all.into_iter().filter(|named| !is_known(&named.dataset)) {
            self.list(named, &[]);
        }
        let mut names: Vec<String> = self.files().map(|(source, _)| source.file_name()).collect();
        names.sort_unstable();
        for entry in fs::read_dir(&self.folder).into_iter().flatten().flatten() {
            if names.binary_search(&entry.file_name().to_string_lossy().into_owned()).is_err()
                && let Err(error) = remove(entry.path())
            {
                self.failure = Some(error);
            }
        }
        self.is_tidy = true;
    }

    /// Fails if values could not be stored or deleted since the last call.
    pub(super) fn take_failure(&mut self) -> io::Result<()> {
        self.failure.take().map_or(Ok(()), Err)
    }

    fn files(&self) -> impl Iterator<Item = &(Source, State)> {
        self.datasets.values().flatten()
    }

    fn state_mut(&mut self, source: &Source) -> Option<&mut State> {
        let mut files = self.datasets.get_mut(&source.named.dataset)?.iter_mut();
        files.find(|(listed, _)| listed == source).map(|(_, state)| state)
    }

    /// Returns the file to read next, or else when the next retry is due.
    pub(super) fn next(&mut self, now: Instant) -> Result<Source, Option<Instant>> {
        if now >= self.day_began + DAY {
            self.day_began = now;
            for account in self.accounts.values_mut() {
                account.downloaded_bytes = 0;
                account.busy = Duration::ZERO;
            }
        }
        if !self.is_tidy {
            return Err(None);
        }

        let waiting = || {
            self.files().filter_map(|(source, state)| match *state {
                State::Waiting { failures, due, is_stored, .. } => {
                    let busy = self.accounts.get(&source.account()).map(|account| account.busy);
                    Some((due, (!is_stored, busy, failures, source.bytes), source))
                }
                State::Indexed { .. } => None,
            })
        };
        // Files with stored values come first, then those of the account that has used the least
        // time, then those with the fewest failures, and then the smallest.
        let first = waiting().filter(|(due, ..)| *due <= now).min_by_key(|(_, order, _)| *order);
        match first {
            Some((.., source)) => Ok(source.clone()),
            None => Err(waiting().map(|(due, ..)| due).min()),
        }
    }

    /// Returns an account's remaining budget, and the remaining total.
    fn rest_bytes(&self, key: AccountKey) -> (u64, u64) {
        let (_, is_listed) = key;
        let cost = |is_counted: &dyn Fn(&AccountKey) -> bool| -> u64 {
            self.accounts
                .iter()
                .filter(|(key, _)| is_counted(key))
                .map(|(_, account)| account.cost_bytes)
                .sum()
        };
        let of_agency = self.budget_bytes / AGENCY_PARTS;
        let rest = if is_listed {
            (self.budget_bytes - of_agency).saturating_sub(cost(&|(_, is_listed)| *is_listed))
        } else {
            of_agency.saturating_sub(cost(&|other| *other == key))
        };
        (rest, self.budget_bytes.saturating_sub(cost(&|_| true)))
    }

    /// Returns the budget for an account's next file, unless nothing remains.
    pub(super) fn file_budget_bytes(&self, key: AccountKey) -> Option<u64> {
        let (of_agency, of_total) = self.rest_bytes(key);
        let parts = if key.1 { PARTS_OF_LISTED } else { PARTS_OF_AGENCY };
        let share = (of_agency / parts).min(of_total / PARTS_OF_TOTAL);
        (of_agency.min(of_total) >= FILE_BYTES_MIN)
            .then(|| share.clamp(FILE_BYTES_MIN, FILE_BYTES_MAX))
    }

    /// Returns whether today's downloads leave room for a file.
    pub(super) fn may_download(&self, source: &Source, thrift: Thrift) -> bool {
        if thrift != Thrift::Hub && self.has_recent_values(source) {
            return false;
        }
        let daily_bytes = if thrift == Thrift::QuietLeaf { QUIET_DAILY_BYTES } else { DAILY_BYTES };
        let agency_bytes =
            self.accounts.get(&source.account()).map_or(0, |account| account.downloaded_bytes);
        let total_bytes: u64 = self.accounts.values().map(|account| account.downloaded_bytes).sum();
        agency_bytes.saturating_add(source.bytes) <= DAILY_BYTES_OF_AGENCY
            && total_bytes.saturating_add(source.bytes) <= daily_bytes
    }

    /// Returns whether another edition of the same file was read within [`REFRESHED_AFTER`].
    fn has_recent_values(&self, source: &Source) -> bool {
        let age = |other: &Source| {
            self.folder.join(other.file_name()).metadata().ok()?.modified().ok()?.elapsed().ok()
        };
        self.datasets.get(&source.named.dataset).into_iter().flatten().any(|(other, state)| {
            other.name == source.name
                && matches!(state, State::Indexed { .. })
                && age(other).is_some_and(|age| age < REFRESHED_AFTER)
        })
    }

    pub(super) fn count_download(&mut self, source: &Source) {
        self.accounts.entry(source.account()).or_default().downloaded_bytes += source.bytes;
    }

    /// Returns a path for temporary files, which are removed at the next start at the latest.
    pub(super) fn scratch_path(&self, name: &str) -> io::Result<PathBuf> {
        fs::create_dir_all(&self.folder)?;
        Ok(self.folder.join(name))
    }

    /// Returns the stored values of a file, unless they are damaged or no longer fit the budgets.
    pub(super) fn stored(&self, source: &Source) -> Option<Vec<ColumnValues>> {
        let columns = VALUES.load(&self.folder.join(source.file_name()))?;
        let (of_agency, of_total) = self.rest_bytes(source.account());
        (cost_bytes(&columns) <= of_agency.min(of_total)).then_some(columns)
    }

    /// Makes the values of a file searchable, unless it was removed while it was read.
    pub(super) fn keep(&mut self, source: &Source, columns: &[ColumnValues], is_stored: bool) {
        let Some(state @ State::Waiting { .. }) = self.state_mut(source) else { return };
        let cost_bytes = cost_bytes(columns);
        *state = State::Indexed { cost_bytes };
        self.accounts.entry(source.account()).or_default().cost_bytes += cost_bytes;
        if !is_stored && let Some(files) = self.datasets.get_mut(&source.named.dataset) {
            let earlier = files
                .extract_if(.., |(other, _)| other.name == source.name && other != source)
                .collect();
            self.forget(earlier);
        }
        let store = |path: PathBuf| VALUES.write(&path, &columns.to_vec());
        if !is_stored && let Err(error) = self.scratch_path(&source.file_name()).and_then(store) {
            self.failure = Some(error);
        }

        let by_column = columns
            .iter()
            .map(|column| (column.table, column.column.as_str(), column.values.as_slice()));
        let values = FileValues::new(&source.name, source.edition, by_column);
        self.search.values().insert(source.named.dataset, values);
    }

    /// Records the time that an attempt took, and schedules a retry if the file is still waiting.
    pub(super) fn finish(&mut self, source: &Source, began: Instant, now: Instant) {
        self.accounts.entry(source.account()).or_default().busy += now.duration_since(began);
        if let Some(State::Waiting { failures, due, is_stored, .. }) = self.state_mut(source) {
            *failures = failures.saturating_add(1);
            *due = now + Backoff::new(RETRY_FIRST, RETRY_MAX).pause(*failures);
            *is_stored = false;
        }
    }

    /// Notes that a file exceeds the allowance. Its values then wait until a visitor's query has
    /// stored its tables.
    pub(super) fn stop_parsing(&mut self, source: &Source) {
        if let Some(State::Waiting { may_parse, .. }) = self.state_mut(source) {
            *may_parse = false;
        }
    }

    pub(super) fn may_parse(&mut self, source: &Source) -> bool {
        matches!(self.state_mut(source), Some(State::Waiting { may_parse: true, .. }))
    }
}

fn cost_bytes(columns: &[ColumnValues]) -> u64 {
    let bytes: usize = columns.iter().map(ColumnValues::cost_bytes).sum();
    (bytes as u64).max(FILE_BYTES_MIN)
}

fn remove(path: PathBuf) -> io::Result<()> {
    // A volume of its own has the folder `lost+found`.
    if path.is_dir() { Ok(()) } else { unless_missing(fs::remove_file(path)).map(drop) }
}

#[cfg(test)]
mod tests {
    use dela_tables::{Hint, TableFile, read, searchable};
    use tempfile::TempDir;

    use super::*;

    fn open(folder: &TempDir, budget_bytes: u64) -> Ledger {
        let search = Search::open(&folder.path().join("search")).unwrap();
        Ledger::new(folder.path().join("values"), search, budget_bytes)
    }

    fn source(agency: u8, dataset: u8) -> Source {
        let agency = AgencyId::from_bytes([agency; 32]);
        let edition = FileId::from_bytes([1; 32]);
        let named = DatasetRef { agency, dataset: EntityId::from_bytes([dataset; 16]) };
        Source {
            named,
            is_listed: false,
            name: "a.csv".to_owned(),
            edition,
            bytes: dataset.into(),
            key: String::new(),
        }
    }

    fn list(ledger: &mut Ledger, sources: &[Source]) {
        for source in sources {
            ledger.list(source.named, core::slice::from_ref(source));
        }
        ledger.remove_unlisted(|_| true);
    }

    fn columns() -> Vec<ColumnValues> {
        let tables = read(b"Plats;Halt\nEkudden;1\nSandviken;2\n", Hint::default()).unwrap();
        searchable::values(&[TableFile::of(&tables[0])], 1_000).unwrap()
    }

    #[test]
    fn values_survive_a_restart_but_not_their_file() {
        let folder = tempfile::tempdir().unwrap();
        let files = [source(1, 1), source(1, 2)];
        let stored = || fs::read_dir(folder.path().join("values")).unwrap().count();
        let mut ledger = open(&folder, 1 << 20);
        list(&mut ledger, &files);
        for file in &files {
            ledger.keep(file, &columns(), false);
        }
        assert_eq!(ledger.next(Instant::now()), Err(None));
        drop(ledger);

        let mut ledger = open(&folder, 1 << 20);
        list(&mut ledger, &files[..1]);
        assert_eq!((stored(), ledger.stored(&files[0])), (1, Some(columns())));
        ledger.list(files[0].named, &[]);
        ledger.keep(&files[0], &columns(), false);
        assert_eq!(stored(), 0, "the file was removed while it was read");
    }

    #[test]
    fn a_leaf_keeps_earlier_values_for_a_week_and_a_quiet_one_has_a_budget() {
        let folder = tempfile::tempdir().unwrap();
        let edition = |number| Source {
            edition: FileId::from_bytes([number; 32]),
            bytes: 8_000_000,
            ..source(1, 1)
        };
        let editions = [3, 2, 1].map(edition);
        let [newest, _, first] = &editions;
        let mut ledger = open(&folder, 1 << 20);
        list(&mut ledger, &editions[2..]);
        ledger.keep(first, &columns(), false);
        ledger.list(first.named, &editions[1..]);
        ledger.list(first.named, &editions);
        assert_eq!(ledger.next(Instant::now()).as_ref(), Ok(newest));
        let allowed = |ledger: &Ledger| {
            [Thrift::Hub, Thrift::Leaf, Thrift::QuietLeaf]
                .map(|thrift| ledger.may_download(newest, thrift))
        };
        assert_eq!(allowed(&ledger), [true, false, false]);

        let stored = fs::File::open(ledger.folder.join(first.file_name())).unwrap();
        stored.set_modified(std::time::SystemTime::now() - REFRESHED_AFTER).unwrap();
        for download in &editions {
            assert_eq!(allowed(&ledger), [true; 3]);
            ledger.count_download(download);
        }
        assert_eq!(allowed(&ledger), [true, true, false]);

        ledger.keep(newest, &columns(), false);
        assert_eq!(ledger.stored(first), None);
        assert_eq!(ledger.accounts[&first.account()].cost_bytes, FILE_BYTES_MIN);
    }

    #[test]
    fn an_agency_that_has_used_its_budget_leaves_the_others_theirs() {
        let folder = tempfile::tempdir().unwrap();
        let mut ledger = open(&folder, 2 * AGENCY_PARTS * FILE_BYTES_MIN);
        let files = [source(1, 1), source(1, 2), source(2, 3)];
        list(&mut ledger, &files);
        for file in &files[..2] {
            assert_eq!(ledger.file_budget_bytes(file.account()), Some(FILE_BYTES_MIN));
            ledger.keep(file, &columns(), false);
        }
        assert_eq!(ledger.file_budget_bytes(files[0].account()), None);
        assert_eq!(ledger.file_budget_bytes(files[2].account()), Some(FILE_BYTES_MIN));
        ledger.list(files[0].named, &[]);
        assert_eq!(ledger.file_budget_bytes(files[0].account()), Some(FILE_BYTES_MIN));

        let large = Source { bytes: DAILY_BYTES_OF_AGENCY, ..source(1, 4) };
        assert!(ledger.may_download(&large, Thrift::Hub));
        ledger.count_download(&large);
        assert!(
            !ledger.may_download(&files[1], Thrift::Hub)
                && ledger.may_download(&files[2], Thrift::Hub)
        );
    }

    #[test]
    fn a_failing_agency_yields_to_the_others_and_is_retried_ever_more_rarely() {
        let folder = tempfile::tempdir().unwrap();
        let mut ledger = open(&folder, 1 << 20);
        let files = [source(1, 1), source(1, 2), source(2, 3)];
        list(&mut ledger, &files);
        let began = Instant::now();
        assert_eq!(ledger.next(began).as_ref(), Ok(&files[0]), "the smallest first");
        let now = began + Duration::from_secs(30);
        ledger.finish(&files[0], began, now);
        for file in [&files[2], &files[1]] {
            assert_eq!(ledger.next(now).as_ref(), Ok(file));
            ledger.keep(file, &columns(), false);
        }
        assert_eq!(ledger.next(now), Err(Some(now + RETRY_FIRST)));
        ledger.finish(&files[0], now, now);
        assert_eq!(ledger.next(now), Err(Some(now + 2 * RETRY_FIRST)));
        for _ in 0..40 {
            ledger.finish(&files[0], now, now);
        }
        assert_eq!(ledger.next(now), Err(Some(now + RETRY_MAX)));
    }

    #[test]
    fn a_failure_to_delete_values_is_passed_on() {
        let folder = TempDir::new().unwrap();
        let mut ledger = open(&folder, 1 << 20);
        list(&mut ledger, &[source(1, 1)]);
        ledger.take_failure().unwrap();
        fs::write(folder.path().join("values"), "not a folder").unwrap();
        ledger.list(source(1, 1).named, &[]);
        assert_eq!(ledger.take_failure().unwrap_err().kind(), io::ErrorKind::NotADirectory);
    }
}
