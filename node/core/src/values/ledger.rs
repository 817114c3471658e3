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

/// A file that waits to be read.
struct QueueEntry<'a> {
    source: &'a Source,
    due: Instant,
    rank: QueueRank,
}

/// The order of the files that are due. The least is read first, and the fields are in order of weight.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct QueueRank {
    /// Whether it has no stored values.
    needs_reading: bool,
    /// The time that its account has used today.
    account_busy: Option<Duration>,
    failures: u32,
    bytes: u64,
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
        let sources = self.editions_to_index(sources);

        let before = self.datasets.remove(&named.dataset).unwrap_or_default();
        let (mut files, gone): (Vec<_>, Vec<_>) =
            before.into_iter().partition(|(source, _)| sources.contains(source));
        self.forget(gone);

        for source in sources {
            let account = self.accounts.entry(source.account()).or_default();
            let is_new = files.iter().all(|(listed, _)| *listed != source);
            if is_new && account.files < FILES_OF_AGENCY_MAX {
                account.files += 1;
                let is_stored = self.folder.join(source.file_name()).is_file();
                let state =
                    State::Waiting { failures: 0, due: Instant::now(), is_stored, may_parse: true };
                files.push((source, state));
            }
        }
        if !files.is_empty() {
            self.datasets.insert(named.dataset, files);
        }
    }

    /// Selects two editions of each file: the latest whose values are stored, and the newest.
    fn editions_to_index(&self, sources: &[Source]) -> Vec<Source> {
        let mut selected = Vec::new();
        for editions in sources.chunk_by(|one, next| one.name == next.name) {
            let stored =
                editions.iter().find(|source| self.folder.join(source.file_name()).is_file());
            selected.extend(stored.cloned());
            selected.extend(editions.first().cloned());
        }
        selected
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
            let is_listed =
                names.binary_search(&entry.file_name().to_string_lossy().into_owned()).is_ok();
            if !is_listed && let Err(error) = remove(entry.path()) {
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

        let waiting = || self.files().filter_map(|(source, state)| self.queue_entry(source, state));
        let due_now = waiting().filter(|entry| entry.due <= now);
        match due_now.min_by_key(|entry| entry.rank) {
            Some(entry) => Ok(entry.source.clone()),
            None => Err(waiting().map(|entry| entry.due).min()),
        }
    }

    /// Returns a file's place in the queue, if it is waiting.
    fn queue_entry<'a>(&self, source: &'a Source, state: &State) -> Option<QueueEntry<'a>> {
        let State::Waiting { failures, due, is_stored, .. } = *state else { return None };
        let rank = QueueRank {
            needs_reading: !is_stored,
            account_busy: self.accounts.get(&source.account()).map(|account| account.busy),
            failures,
            bytes: source.bytes,
        };
        Some(QueueEntry { source, due, rank })
    }

    /// Returns an account's remaining budget, and the remaining total.
    fn remaining_bytes(&self, key: AccountKey) -> (u64, u64) {
        let (_, is_listed) = key;
        let agency_budget = self.budget_bytes / AGENCY_PARTS;
        let of_account = if is_listed {
            // All listed files share what one agency's budget leaves of the total.
            let listed_cost = self.cost_of_accounts(|(_, is_listed)| *is_listed);
            (self.budget_bytes - agency_budget).saturating_sub(listed_cost)
        } else {
            agency_budget.saturating_sub(self.cost_of_accounts(|other| *other == key))
        };
        let of_total = self.budget_bytes.saturating_sub(self.cost_of_accounts(|_| true));
        (of_account, of_total)
    }

    fn cost_of_accounts(&self, is_counted: impl Fn(&AccountKey) -> bool) -> u64 {
        let counted = self.accounts.iter().filter(|(key, _)| is_counted(key));
        counted.map(|(_, account)| account.cost_bytes).sum()
    }

    /// Returns the budget for an account's next file, unless nothing remains.
    pub(super) fn file_budget_bytes(&self, key: AccountKey) -> Option<u64> {
        let (of_agency, of_total) = self.remaining_bytes(key);
        let (_, is_listed) = key;
        let parts = if is_listed { PARTS_OF_LISTED } else { PARTS_OF_AGENCY };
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
        let (of_agency, of_total) = self.remaining_bytes(source.account());
        (cost_bytes(&columns) <= of_agency.min(of_total)).then_some(columns)
    }

    /// Makes the values of a file searchable, unless it was removed while it was read.
    pub(super) fn keep(&mut self, source: &Source, columns: &[ColumnValues], is_stored: bool) {
        let Some(state @ State::Waiting { .. }) = self.state_mut(source) else { return };
        let cost_bytes = cost_bytes(columns);
        *state = State::Indexed { cost_bytes };
        self.accounts.entry(source.account()).or_default().cost_bytes += cost_bytes;
        if !is_stored {
            self.forget_other_editions(source);
            if let Err(error) = self.store(source, columns) {
                self.failure = Some(error);
            }
        }

        let by_column = columns
            .iter()
            .map(|column| (column.table, column.column.as_str(), column.values.as_slice()));
        let values = FileValues::new(&source.name, source.edition, by_column);
        self.search.values().insert(source.named.dataset, values);
    }

    fn forget_other_editions(&mut self, source: &Source) {
        let Some(files) = self.datasets.get_mut(&source.named.dataset) else { return };
        let others = files
            .extract_if(.., |(other, _)| other.name == source.name && other != source)
            .collect();
        self.forget(others);
    }

    fn store(&self, source: &Source, columns: &[ColumnValues]) -> io::Result<()> {
        VALUES.write(&self.scratch_path(&source.file_name())?, &columns.to_vec())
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

    fn open_ledger(folder: &TempDir, budget_bytes: u64) -> Ledger {
        let search = Search::open(&folder.path().join("search")).unwrap();
        Ledger::new(folder.path().join("values"), search, budget_bytes)
    }

    const AMPLE_BUDGET: u64 = 1 << 20;
    const AGENCY: AgencyId = AgencyId::from_bytes([1; 32]);
    const OTHER_AGENCY: AgencyId = AgencyId::from_bytes([2; 32]);

    /// Returns a file in a dataset of its own, whose id follows from the file's size.
    fn file_of_size(agency: AgencyId, bytes: u8) -> Source {
        Source {
            named: DatasetRef { agency, dataset: EntityId::from_bytes([bytes; 16]) },
            is_listed: false,
            name: "a.csv".to_owned(),
            edition: FileId::from_bytes([1; 32]),
            bytes: bytes.into(),
            key: String::new(),
        }
    }

    fn list_only(ledger: &mut Ledger, sources: &[Source]) {
        for source in sources {
            ledger.list(source.named, core::slice::from_ref(source));
        }
        ledger.remove_unlisted(|_| true);
    }

    fn sample_values() -> Vec<ColumnValues> {
        let tables = read(b"Plats;Halt\nEkudden;1\nSandviken;2\n", Hint::default()).unwrap();
        searchable::values(&[TableFile::of(&tables[0])], 1_000).unwrap()
    }

    fn store_values(ledger: &mut Ledger, file: &Source) {
        ledger.keep(file, &sample_values(), false);
    }

    fn remove_dataset_of(ledger: &mut Ledger, file: &Source) {
        ledger.list(file.named, &[]);
    }

    fn stored_file_count(folder: &TempDir) -> usize {
        fs::read_dir(folder.path().join("values")).unwrap().count()
    }

    #[test]
    fn values_survive_a_restart_but_not_their_file() {
        let folder = tempfile::tempdir().unwrap();
        let (staying, leaving) = (file_of_size(AGENCY, 1), file_of_size(AGENCY, 2));
        let mut ledger = open_ledger(&folder, AMPLE_BUDGET);
        list_only(&mut ledger, &[staying.clone(), leaving.clone()]);
        store_values(&mut ledger, &staying);
        store_values(&mut ledger, &leaving);
        assert_eq!(ledger.next(Instant::now()), Err(None), "nothing is left to read");
        drop(ledger);

        let mut restarted = open_ledger(&folder, AMPLE_BUDGET);
        list_only(&mut restarted, core::slice::from_ref(&staying));
        assert_eq!(stored_file_count(&folder), 1);
        assert_eq!(restarted.stored(&staying), Some(sample_values()));

        remove_dataset_of(&mut restarted, &staying);
        store_values(&mut restarted, &staying);
        assert_eq!(stored_file_count(&folder), 0, "the file was removed while it was read");
    }

    /// Returns a ledger that has the values of the first of three editions of a file, each of
    /// eight megabytes. The editions are returned too, newest first.
    fn ledger_with_values_of_first_edition(folder: &TempDir) -> (Ledger, [Source; 3]) {
        let edition = |number| Source {
            edition: FileId::from_bytes([number; 32]),
            bytes: 8_000_000,
            ..file_of_size(AGENCY, 1)
        };
        let editions = [3, 2, 1].map(edition);
        let first = &editions[2];

        let mut ledger = open_ledger(folder, AMPLE_BUDGET);
        list_only(&mut ledger, &editions[2..]);
        store_values(&mut ledger, first);
        ledger.list(first.named, &editions[1..]);
        ledger.list(first.named, &editions);
        (ledger, editions)
    }

    fn backdate_values_by_a_week(ledger: &Ledger, file: &Source) {
        let stored = fs::File::open(ledger.folder.join(file.file_name())).unwrap();
        stored.set_modified(std::time::SystemTime::now() - REFRESHED_AFTER).unwrap();
    }

    #[test]
    fn only_a_hub_downloads_a_new_edition_within_a_week() {
        let folder = tempfile::tempdir().unwrap();
        let (mut ledger, [newest, _, _]) = ledger_with_values_of_first_edition(&folder);

        assert_eq!(ledger.next(Instant::now()).as_ref(), Ok(&newest));
        assert!(ledger.may_download(&newest, Thrift::Hub));
        assert!(!ledger.may_download(&newest, Thrift::Leaf));
        assert!(!ledger.may_download(&newest, Thrift::QuietLeaf));
    }

    #[test]
    fn after_a_week_only_the_daily_budget_of_a_quiet_leaf_stops_a_download() {
        let folder = tempfile::tempdir().unwrap();
        let (mut ledger, editions) = ledger_with_values_of_first_edition(&folder);
        let [newest, _, first] = &editions;
        backdate_values_by_a_week(&ledger, first);

        // Three editions of 8 MB use up the 24 MiB that a quiet leaf downloads in a day.
        for edition in &editions {
            for thrift in [Thrift::Hub, Thrift::Leaf, Thrift::QuietLeaf] {
                assert!(ledger.may_download(newest, thrift));
            }
            ledger.count_download(edition);
        }

        assert!(ledger.may_download(newest, Thrift::Hub));
        assert!(ledger.may_download(newest, Thrift::Leaf));
        assert!(!ledger.may_download(newest, Thrift::QuietLeaf));
    }

    #[test]
    fn the_values_of_a_new_edition_replace_the_old_ones() {
        let folder = tempfile::tempdir().unwrap();
        let (mut ledger, [newest, _, first]) = ledger_with_values_of_first_edition(&folder);

        store_values(&mut ledger, &newest);

        assert_eq!(ledger.stored(&first), None);
        let cost_bytes = ledger.accounts[&first.account()].cost_bytes;
        assert_eq!(cost_bytes, FILE_BYTES_MIN, "only one small file is charged");
    }

    #[test]
    fn an_agency_that_has_used_its_budget_leaves_the_others_theirs() {
        let folder = tempfile::tempdir().unwrap();
        let two_files_per_agency = 2 * FILE_BYTES_MIN * AGENCY_PARTS;
        let mut ledger = open_ledger(&folder, two_files_per_agency);
        let files =
            [file_of_size(AGENCY, 1), file_of_size(AGENCY, 2), file_of_size(OTHER_AGENCY, 3)];
        list_only(&mut ledger, &files);
        let [first, second, of_other_agency] = &files;

        for file in [first, second] {
            assert_eq!(ledger.file_budget_bytes(file.account()), Some(FILE_BYTES_MIN));
            store_values(&mut ledger, file);
        }
        assert_eq!(ledger.file_budget_bytes(first.account()), None);
        assert_eq!(ledger.file_budget_bytes(of_other_agency.account()), Some(FILE_BYTES_MIN));

        remove_dataset_of(&mut ledger, first);
        assert_eq!(ledger.file_budget_bytes(first.account()), Some(FILE_BYTES_MIN));
    }

    #[test]
    fn each_agency_has_its_own_daily_download_limit() {
        let folder = tempfile::tempdir().unwrap();
        let mut ledger = open_ledger(&folder, AMPLE_BUDGET);
        let (of_same_agency, of_other_agency) =
            (file_of_size(AGENCY, 2), file_of_size(OTHER_AGENCY, 3));
        list_only(&mut ledger, &[of_same_agency.clone(), of_other_agency.clone()]);

        let large = Source { bytes: DAILY_BYTES_OF_AGENCY, ..file_of_size(AGENCY, 4) };
        assert!(ledger.may_download(&large, Thrift::Hub));
        ledger.count_download(&large);

        assert!(!ledger.may_download(&of_same_agency, Thrift::Hub));
        assert!(ledger.may_download(&of_other_agency, Thrift::Hub));
    }

    #[test]
    fn an_agency_whose_file_failed_slowly_yields_to_the_others() {
        let folder = tempfile::tempdir().unwrap();
        let mut ledger = open_ledger(&folder, AMPLE_BUDGET);
        let files =
            [file_of_size(AGENCY, 1), file_of_size(AGENCY, 2), file_of_size(OTHER_AGENCY, 3)];
        list_only(&mut ledger, &files);
        let [smallest, of_same_agency, of_other_agency] = &files;
        let began = Instant::now();
        assert_eq!(ledger.next(began).as_ref(), Ok(smallest));

        // The attempt ends without values.
        let now = began + Duration::from_secs(30);
        ledger.finish(smallest, began, now);

        for file in [of_other_agency, of_same_agency] {
            assert_eq!(ledger.next(now).as_ref(), Ok(file));
            store_values(&mut ledger, file);
        }
        let retry_at = ledger.next(now).unwrap_err();
        assert_eq!(retry_at, Some(now + RETRY_FIRST));
    }

    #[test]
    fn a_failing_file_is_retried_with_exponential_backoff() {
        let folder = tempfile::tempdir().unwrap();
        let mut ledger = open_ledger(&folder, AMPLE_BUDGET);
        let file = file_of_size(AGENCY, 1);
        list_only(&mut ledger, core::slice::from_ref(&file));
        let now = Instant::now();

        let mut waits = Vec::new();
        for _ in 0..42 {
            ledger.finish(&file, now, now);
            let retry_at = ledger.next(now).unwrap_err().unwrap();
            waits.push(retry_at - now);
        }

        assert_eq!(waits[..2], [RETRY_FIRST, 2 * RETRY_FIRST]);
        assert_eq!(waits.last(), Some(&RETRY_MAX));
    }

    #[test]
    fn a_failure_to_delete_values_is_passed_on() {
        let folder = TempDir::new().unwrap();
        let mut ledger = open_ledger(&folder, AMPLE_BUDGET);
        let file = file_of_size(AGENCY, 1);
        list_only(&mut ledger, core::slice::from_ref(&file));
        ledger.take_failure().expect("nothing has failed yet");

        fs::write(folder.path().join("values"), "not a folder").unwrap();
        remove_dataset_of(&mut ledger, &file);

        let error = ledger.take_failure().unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::NotADirectory);
    }
}
