//! Tests of the store on a real disk: the store conformance suite, crashes and corruption.

use std::cell::RefCell;
use std::fs::{self, OpenOptions};
use std::io::{BufRead as _, BufReader, Read as _, Seek as _, SeekFrom, Write as _};
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::Duration;

use dela_node::hidden::Hidden;
use dela_node::index::{SearchSource, ShownReader};
use dela_node::search::Search;
use dela_node::search::indexer::Indexer;
use dela_node::storage::{self, Opened, Options, Reader, SledStore, StoreError};
use dela_protocol::catalogue::Catalogue;
use dela_protocol::id::FederationId;
use dela_protocol::record::{Position, Record, RecordKind, Statement};
use dela_protocol::store::conformance::{self, Publisher, at};
use dela_protocol::store::{Batch, HighWater, MemoryStore, Standing, Store as _};
use dela_protocol::time::Timestamp;
use tempfile::TempDir;

use crate::sample;

fn federation() -> FederationId {
    Publisher::numbered(0).federation
}

fn try_open_store(dir: &Path) -> Result<Opened, StoreError> {
    SledStore::open(&dir.join("store"), &dir.join("high-water"), federation())
}

fn open_store(dir: &Path) -> SledStore {
    let opened = try_open_store(dir).unwrap();
    assert_eq!(opened.set_aside, None);
    opened.store
}

#[test]
fn the_store_passes_the_conformance_suite() {
    let folders = RefCell::new(Vec::<TempDir>::new());
    let open_newest = || open_store(folders.borrow().last().unwrap().path());
    let create = || {
        folders.borrow_mut().push(tempfile::tempdir().unwrap());
        open_newest()
    };
    let restart = |store| {
        drop(store);
        open_newest()
    };

    conformance::check(create, restart);
}

fn new_store() -> (TempDir, SledStore) {
    let dir = tempfile::tempdir().unwrap();
    let store = open_store(dir.path());
    (dir, store)
}

fn empty_catalogue(publisher: &Publisher) -> Catalogue {
    Catalogue::new(publisher.agency.clone())
}

/// Returns a batch of new records whose signatures have not been checked.
fn unverified_batch(publisher: &Publisher, catalogue: &Catalogue, records: &[Record]) -> Batch {
    let mut batch = publisher.batch(catalogue, &[], records);
    for (_, standing) in &mut batch.put {
        *standing = Standing::Unverified;
    }
    batch
}

fn datasets_at(publisher: &Publisher, seqs: RangeInclusive<u64>) -> Vec<Record> {
    seqs.map(|seq| publisher.dataset(at(seq), &format!("urn:x:{seq}"), "Luft")).collect()
}

fn visible_records(reader: &Reader, publisher: &Publisher) -> Vec<Record> {
    reader.records(&publisher.id()).map(Result::unwrap).collect()
}

/// Rewrites a catalogue many times, as happens over the years.
fn fill_with_overwritten_records(store: &mut SledStore, publisher: &Publisher) {
    for _ in 0..20 {
        commit_numbered_batches(store, publisher, 60);
    }
    store.flush().unwrap();
}

/// Commits `count` batches of one dataset each, with a withdrawal in every third, and returns the
/// resulting catalogue.
fn commit_numbered_batches(store: &mut SledStore, publisher: &Publisher, count: u64) -> Catalogue {
    let mut catalogue = Catalogue::new(publisher.agency.clone());
    for number in 1..=count {
        let batch = numbered_batch(publisher, &catalogue, number);
        catalogue = batch.catalogue.clone();
        store.commit(batch).unwrap();
    }
    catalogue
}

/// Returns the numbered batch. It adds a dataset, and every third one also withdraws the previous
/// dataset.
fn numbered_batch(publisher: &Publisher, catalogue: &Catalogue, number: u64) -> Batch {
    let description = sample::dataset(number);
    let statement = Statement::describe(RecordKind::Dataset, &description);
    // Dataset `n` is at position `2n`, which leaves the next position for a withdrawal.
    let mut put = vec![publisher.sign(at(number * 2), &statement)];
    let mut remove = Vec::new();
    if number.is_multiple_of(3) {
        let old = sample::dataset(number - 1);
        let gone = Statement::describe(RecordKind::Dataset, &old);
        remove.push(publisher.sign(at((number - 1) * 2), &gone));
        put.push(publisher.withdrawal(at(number * 2 + 1), old.iri()));
    }
    publisher.batch(catalogue, &remove, &put)
}

fn stored_records(store: &SledStore, publisher: &Publisher) -> Vec<Record> {
    store.records_after(&publisher.id(), Position::START, usize::MAX).unwrap()
}

/// Records are stored in shared bundles. Adding or removing one must leave its neighbours intact,
/// also for a concurrent reader.
#[test]
fn random_changes_leave_the_store_equal_to_a_model_in_memory() {
    let (dir, mut store) = new_store();
    let mut model = MemoryStore::default();
    let mut dice = sample::Dice::numbered(18);

    for round in 0..60 {
        let publisher = Publisher::numbered(round % 2);
        let before = model.records_after(&publisher.id(), Position::START, usize::MAX).unwrap();
        let change = RandomChange::new(&mut dice, &model, &publisher);
        let batch = change.batch(&store, &publisher);

        model.commit(batch.clone()).unwrap();
        let read = commit_halfway_through_a_read(&mut store, batch, before.len());
        assert!(read.is_sorted_by(|record, next| record.position() < next.position()));
        for record in before.iter().filter(|record| !change.remove.contains(record)) {
            assert!(read.contains(record));
        }

        if round % 15 == 14 {
            store = compact_and_reopen(store, dir.path());
        }
        assert_agrees_with_model(&store, &model, &publisher, &[before, change.put].concat());
    }

    store.reader().verify().unwrap();
}

/// A random range of positions that is thinned out, and whose records are replaced or removed.
struct RandomChange {
    remove: Vec<Record>,
    put: Vec<Record>,
}

impl RandomChange {
    fn new(dice: &mut sample::Dice, model: &MemoryStore, publisher: &Publisher) -> Self {
        let mut remove = Vec::new();
        let mut put = Vec::new();
        let first = 1 + dice.below(200);
        let sparse = 1 + dice.below(8);
        for seq in first..first + dice.below(100) {
            if dice.below(sparse) == 0 {
                remove.extend(model.record(&publisher.id(), at(seq)).unwrap());
                let title = "Luft".repeat(usize::try_from(dice.below(2_000)).unwrap());
                let iri = format!("urn:x:{seq}:{}", dice.below(2));
                put.extend((dice.below(3) > 0).then(|| publisher.dataset(at(seq), &iri, &title)));
            }
        }
        Self { remove, put }
    }

    fn batch(&self, store: &SledStore, publisher: &Publisher) -> Batch {
        let catalogue = store.reader().catalogue(&publisher.id());
        let catalogue = catalogue.unwrap_or(empty_catalogue(publisher).into());
        publisher.batch(&catalogue, &self.remove, &self.put)
    }
}

/// Commits a batch while a reader is halfway through its agency's `count` records, and returns all
/// that the reader gets.
fn commit_halfway_through_a_read(store: &mut SledStore, batch: Batch, count: usize) -> Vec<Record> {
    let reader = store.reader();
    let agency = batch.catalogue.id();
    let mut reading = reader.records(&agency).map(Result::unwrap);
    let mut read: Vec<Record> = reading.by_ref().take(count / 2).collect();
    store.commit(batch).unwrap();
    read.extend(reading);
    read
}

fn compact_and_reopen(mut store: SledStore, dir: &Path) -> SledStore {
    store.flush().unwrap();
    drop(store);
    storage::compact(&dir.join("store")).unwrap();
    open_store(dir)
}

/// Compares all of an agency's records, and the look-ups of each of `looked_up`.
fn assert_agrees_with_model(
    store: &SledStore,
    model: &MemoryStore,
    publisher: &Publisher,
    looked_up: &[Record],
) {
    let agency = publisher.id();
    let expected = model.records_after(&agency, Position::START, usize::MAX);
    assert_eq!(Ok(stored_records(store, publisher)), expected);

    for record in looked_up {
        let entity = record.entity();
        let position = record.position();
        assert_eq!(Ok(store.position(&agency, &entity).unwrap()), model.position(&agency, &entity));
        assert_eq!(Ok(store.record(&agency, position).unwrap()), model.record(&agency, position));
    }
}

#[test]
fn a_compacted_store_is_smaller_and_has_the_same_content() {
    let (dir, mut store) = new_store();
    let (path, unfinished_copy) = (dir.path().join("store"), dir.path().join("store.new"));
    let publisher = Publisher::numbered(1);
    fill_with_overwritten_records(&mut store, &publisher);
    let records = stored_records(&store, &publisher);
    let log_id = store.reader().origin();
    let last_change = store.reader().last_change().unwrap();
    assert!(matches!(storage::compact(&path), Err(StoreError::InUse { .. })));
    drop(store);

    // An interrupted compaction leaves these behind.
    fs::create_dir(&unfinished_copy).unwrap();
    fs::write(path.join("opening"), "1\n").unwrap();
    let size = storage::compact(&path).unwrap();
    assert!(size.now < size.before, "{size:?}");

    compact_in_subprocess(&path);
    assert!(!unfinished_copy.exists());

    fs::create_dir(&unfinished_copy).unwrap();
    let reopened = open_store(dir.path());
    assert!(!unfinished_copy.exists(), "a start deletes it too");
    assert_eq!(stored_records(&reopened, &publisher), records);
    assert_eq!(reopened.reader().origin(), log_id);
    assert_eq!(reopened.reader().last_change().unwrap(), last_change);
    reopened.reader().verify().unwrap();
}

/// Compacts as a node does when it finds at startup that its store has grown.
fn compact_in_subprocess(path: &Path) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_delad"));
    let mut child = command.arg("compact-store").arg(path).stdin(Stdio::piped()).spawn().unwrap();
    // The subprocess runs only while its stdin is open.
    let _stdin = child.stdin.take();
    assert!(child.wait().unwrap().success());
}

/// A mount point cannot be renamed, and a network file system cannot exchange two folders.
#[cfg(unix)]
#[test]
fn a_rewrite_replaces_the_database_but_leaves_its_folder_in_place() {
    use std::os::unix::fs::MetadataExt as _;

    let (dir, mut store) = new_store();
    let publisher = Publisher::numbered(1);
    commit_numbered_batches(&mut store, &publisher, 60);
    store.flush().unwrap();
    let records = stored_records(&store, &publisher);
    let inode = |name: &str| fs::metadata(dir.path().join(name)).unwrap().ino();
    let folder_before = inode("store");
    let database_before = inode("store/db");

    store.rewrite().unwrap().unwrap();

    assert_eq!(inode("store"), folder_before);
    assert_ne!(inode("store/db"), database_before);
    assert_eq!(stored_records(&store, &publisher), records);
    drop(store);
    assert_eq!(stored_records(&open_store(dir.path()), &publisher), records);
}

#[cfg(unix)]
#[test]
fn a_store_on_another_disk_is_compacted_there() {
    let dir = tempfile::tempdir().unwrap();
    let other_disk = tempfile::tempdir().unwrap();
    let link = dir.path().join("store");
    let target = other_disk.path().join("moved");
    fs::create_dir(&target).unwrap();
    std::os::unix::fs::symlink(&target, &link).unwrap();

    let publisher = Publisher::numbered(1);
    let mut store = open_store(dir.path());
    fill_with_overwritten_records(&mut store, &publisher);
    let records = stored_records(&store, &publisher);
    drop(store);

    let size = storage::compact(&link).unwrap();

    assert!(size.now < size.before, "{size:?}");
    assert_eq!(fs::read_link(&link).unwrap(), target);
    assert_eq!(fs::read_dir(other_disk.path()).unwrap().count(), 1, "nothing is left beside it");
    assert_eq!(stored_records(&open_store(dir.path()), &publisher), records);
}

#[test]
fn readers_see_no_record_before_its_signature_is_verified() {
    let (_dir, mut store) = new_store();
    let publisher = Publisher::numbered(1);
    let records = datasets_at(&publisher, 1..=3);

    store.commit(unverified_batch(&publisher, &empty_catalogue(&publisher), &records)).unwrap();

    let reader = store.reader();
    assert_eq!(visible_records(&reader, &publisher), []);
    assert_eq!(reader.newest(&records[0].entity()).unwrap(), None);
    assert_eq!(reader.last_change().unwrap(), 0);
    assert_eq!(stored_records(&store, &publisher), records, "peers are served all the same");
}

#[test]
fn readers_see_only_the_records_that_were_found_valid() {
    let (dir, mut store) = new_store();
    let publisher = Publisher::numbered(1);
    let records = datasets_at(&publisher, 1..=3);
    let [valid, invalid, _unverified] = &records[..] else { unreachable!() };
    let arrival = unverified_batch(&publisher, &empty_catalogue(&publisher), &records);
    let mut catalogue = arrival.catalogue.clone();
    store.commit(arrival).unwrap();
    let reader = store.reader();

    catalogue.checked = invalid.position();
    let judged =
        vec![(valid.clone(), Standing::Verified), (invalid.clone(), Standing::Quarantined)];
    store.commit(Batch { judged, ..Batch::of(catalogue, Timestamp::from_millis(1)) }).unwrap();

    assert_eq!(visible_records(&reader, &publisher), records[..1]);
    assert_eq!(reader.newest(&valid.entity()).unwrap().as_ref(), Some(valid));
    assert_eq!(reader.newest(&invalid.entity()).unwrap(), None);
    assert_eq!(reader.last_change().unwrap(), 2, "one change for each verdict");

    store.flush().unwrap();
    drop((reader, store));
    let restarted = open_store(dir.path());
    assert_eq!(visible_records(&restarted.reader(), &publisher), records[..1]);
    assert_eq!(stored_records(&restarted, &publisher), records);
}

#[test]
fn a_new_store_has_no_records_and_no_changes() {
    let (_dir, store) = new_store();
    let agency = Publisher::numbered(1).id();

    let reader = store.reader();

    assert_eq!(reader.first_change().unwrap(), 1);
    assert_eq!(reader.last_change().unwrap(), 0);
    assert_eq!(reader.changes_after(0, 10).unwrap(), []);
    assert_eq!(reader.first_change_since(Timestamp::from_millis(0)).unwrap(), 1);
    assert_eq!(reader.changed_at().unwrap(), None);
    assert_eq!(reader.catalogue(&agency), None);
    assert_eq!(reader.records(&agency).count(), 0);
}

#[test]
fn readers_see_committed_records() {
    let (_dir, mut store) = new_store();
    let reader = store.reader();
    let publisher = Publisher::numbered(1);

    // These add datasets 1 to 6, and withdraw datasets 2 and 5.
    let catalogue = Arc::new(commit_numbered_batches(&mut store, &publisher, 6));

    assert_eq!(reader.catalogues(), std::slice::from_ref(&catalogue));
    assert_eq!(reader.catalogue(&publisher.id()), Some(catalogue));
    let records = visible_records(&reader, &publisher);
    assert_eq!(records, stored_records(&store, &publisher));
    assert_eq!(records.len(), 6, "four datasets and two withdrawals");
    assert_eq!(reader.entities().count(), 6);

    let withdrawn = publisher.entity(sample::dataset(2).iri());
    let unknown = publisher.entity("urn:dela:none");
    assert_eq!(reader.newest(&withdrawn).unwrap().unwrap().kind(), RecordKind::Withdrawal);
    assert_eq!(reader.newest(&unknown).unwrap(), None);
}

#[test]
fn the_change_log_has_an_entry_for_each_changed_entity() {
    let (_dir, mut store) = new_store();
    let reader = store.reader();
    let publisher = Publisher::numbered(1);

    // These add six datasets, and withdraw two of them.
    commit_numbered_batches(&mut store, &publisher, 6);

    let changes = reader.changes_after(0, 100).unwrap();
    let numbers: Vec<u64> = changes.iter().map(|change| change.number).collect();
    assert_eq!(numbers, [1, 2, 3, 4, 5, 6, 7, 8]);
    assert_eq!(reader.last_change().unwrap(), 8);
    assert!(changes.iter().all(|change| change.agency == publisher.id()));

    let limit = 2;
    assert_eq!(
        reader.changes_after(3, limit).unwrap(),
        changes[3..5],
        "from the middle of a commit"
    );
    assert_eq!(reader.changes_after(8, limit).unwrap(), []);
    assert_eq!(reader.changes_after(u64::MAX, limit).unwrap(), []);
}

#[test]
fn the_change_log_continues_after_a_restart() {
    let (dir, mut store) = new_store();
    commit_numbered_batches(&mut store, &Publisher::numbered(1), 4);
    store.flush().unwrap();
    let log_id = store.reader().origin();
    let last_change = store.reader().last_change().unwrap();

    drop(store);
    let restarted = open_store(dir.path());

    assert_eq!(restarted.reader().origin(), log_id);
    assert_eq!(restarted.reader().last_change().unwrap(), last_change);
}

#[test]
fn each_store_has_a_change_log_with_its_own_id() {
    let (_dir, store) = new_store();
    let (_other_dir, other) = new_store();

    assert_ne!(store.reader().origin(), other.reader().origin());
}

#[test]
fn the_change_log_is_bounded_and_reports_its_first_entry() {
    let dir = tempfile::tempdir().unwrap();
    let (folder, high_water) = (dir.path().join("store"), dir.path().join("high-water"));
    let options = Options { changes_max: 10, ..Options::default() };
    let mut store =
        SledStore::open_with(&folder, &high_water, federation(), options).unwrap().store;

    // Each of the 30 batches is one change, and every third has a second.
    commit_numbered_batches(&mut store, &Publisher::numbered(1), 30);

    let reader = store.reader();
    let first = reader.first_change().unwrap();
    let last = reader.last_change().unwrap();
    assert_eq!(last, 40);
    assert!(
        (30..=32).contains(&first),
        "whole commits are dropped, and the last ten stay: {first}"
    );

    let changes = reader.changes_after(0, 100).unwrap();
    assert_eq!(changes.first().unwrap().number, first);
    assert_eq!(changes.last().unwrap().number, last);
}

/// Commits one numbered batch at each of these times.
fn commit_at_millis(store: &mut SledStore, times: &[u64]) {
    let publisher = Publisher::numbered(1);
    let mut catalogue = empty_catalogue(&publisher);
    for (number, millis) in (1..).zip(times) {
        let mut batch = numbered_batch(&publisher, &catalogue, number);
        batch.at = Timestamp::from_millis(*millis);
        catalogue = batch.catalogue.clone();
        store.commit(batch).unwrap();
    }
}

#[test]
fn changes_since_a_time_are_found_even_if_the_clock_goes_back() {
    let (_dir, mut store) = new_store();
    let reader = store.reader();

    // The third and the sixth commit have two changes each.
    commit_at_millis(&mut store, &[10, 20, 30, 40, 5, 50]);

    let changes = reader.changes_after(0, 100).unwrap();
    let times: Vec<u64> = changes.iter().map(|change| change.at.as_millis()).collect();
    assert_eq!(times, [10, 20, 30, 30, 40, 40, 50, 50], "the time 5 is raised to 40");
    assert_eq!(reader.changed_at().unwrap(), Some(Timestamp::from_millis(50)));

    for (since, first_change) in
        [(0, 1), (10, 1), (11, 2), (30, 3), (31, 5), (40, 5), (41, 7), (51, 9)]
    {
        let found = reader.first_change_since(Timestamp::from_millis(since)).unwrap();
        assert_eq!(found, first_change, "{since}");
    }
}

#[test]
fn an_earlier_record_of_another_agency_does_not_hide_an_entity() {
    let (_dir, mut store) = new_store();
    let (owner, other) = (Publisher::numbered(1), Publisher::numbered(2));
    let iri = "https://data.norrvik.example/luft";
    let own_record = owner.dataset(at(1), iri, "Luftkvalitet");
    let other_record = other.dataset(at(1), "urn:dela:x", "Stulet");

    store.commit(first_batch(&other, other_record)).unwrap();
    store.commit(first_batch(&owner, own_record.clone())).unwrap();

    assert_eq!(store.reader().newest(&owner.entity(iri)).unwrap(), Some(own_record));
}

fn first_batch(publisher: &Publisher, record: Record) -> Batch {
    publisher.batch(&empty_catalogue(publisher), &[], &[record])
}

// -- Crashes ---------------------------------------------------------------

/// Commits batches until the process is killed, and prints each one that is durable.
fn write_until_killed(dir: &Path) {
    let mut store = open_store(dir);
    let publisher = Publisher::numbered(1);
    let mut catalogue = store
        .catalogues()
        .unwrap()
        .pop()
        .unwrap_or_else(|| Catalogue::new(publisher.agency.clone()));
    // The child continues after the last stored batch, which has positions from `2n`.
    let begin = catalogue.cursor.seq / 2 + 1;
    for number in begin..=u64::MAX {
        let batch = numbered_batch(&publisher, &catalogue, number);
        catalogue = batch.catalogue.clone();
        store.commit(batch).unwrap();
        if number.is_multiple_of(4) {
            let mark = HighWater { reserved: at(number * 2 + 64), published: at(number * 2) };
            store.flush().unwrap();
            store.set_high_water(mark).unwrap();
            println!("\nacknowledged {number}");
            std::io::stdout().flush().unwrap();
        }
    }
}

/// Starts the child, kills it after this many acknowledgements, and returns the last number that it
/// acknowledged.
fn run_until_killed(dir: &Path, acknowledgements: usize) -> u64 {
    let mut child =
        crate::child::command(dir).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    let lines = BufReader::new(child.stdout.take().unwrap()).lines();
    let numbers = lines.filter_map(|line| {
        line.unwrap().strip_prefix("acknowledged ").map(|number| number.parse::<u64>().unwrap())
    });
    let last = numbers.take(acknowledgements).last();
    child.kill().unwrap();
    child.wait().unwrap();
    last.unwrap()
}

#[test]
fn a_killed_process_loses_nothing_it_acknowledged() {
    // The test runs itself again as the child process.
    if let Some(dir) = crate::child::folder() {
        return write_until_killed(&dir);
    }
    let dir = tempfile::tempdir().unwrap();
    let publisher = Publisher::numbered(1);

    for acknowledgements in [1, 2, 5, 3, 11, 4, 20, 7] {
        let acknowledged_batch = run_until_killed(dir.path(), acknowledgements);

        let store = open_store(dir.path());
        store.reader().verify().unwrap();
        let [catalogue] = &store.catalogues().unwrap()[..] else { panic!("one agency") };
        // Batch `n` begins at position `2n`.
        let acknowledged_seq = acknowledged_batch * 2;
        assert!(catalogue.cursor.seq >= acknowledged_seq, "an acknowledged batch was lost");
        assert!(store.high_water().unwrap().published.seq >= acknowledged_seq);

        assert_eq!(*catalogue, replay_whole_batches(&publisher, catalogue.cursor));
        assert_eq!(catalogue.set.digest(), conformance::digest_of(&store, &publisher.id()));
        let entities = u64::try_from(store.reader().entities().count()).unwrap();
        assert_eq!(entities, catalogue.live_count + catalogue.withdrawal_count);
    }
}

/// Returns the catalogue after the first numbered batch that reaches `cursor`.
fn replay_whole_batches(publisher: &Publisher, cursor: Position) -> Catalogue {
    let mut catalogue = empty_catalogue(publisher);
    for number in 1..=cursor.seq / 2 {
        catalogue = numbered_batch(publisher, &catalogue, number).catalogue;
    }
    catalogue
}

// -- Damage ----------------------------------------------------------------

/// Creates a store with over a hundred records in `dir`, and closes it.
fn create_closed_store(dir: &Path) -> Catalogue {
    let mut store = open_store(dir);
    let catalogue = commit_numbered_batches(&mut store, &Publisher::numbered(1), 150);
    store.flush().unwrap();
    drop(store);
    // sled writes its first snapshot when it opens an existing database.
    drop(open_store(dir));
    catalogue
}

/// Opens and uses a store that may be damaged. Every read must return correct data or an error, and
/// the store must work after at most one restart. Returns the path to which a damaged folder was
/// moved.
fn assert_recovers(dir: &Path, whole: &Catalogue) -> Option<PathBuf> {
    let mut moved = None;
    for _ in 0..2 {
        let opened = try_open_store(dir).expect("an open that can set a store aside succeeds");
        moved = moved.or(opened.set_aside);
        let mut store = opened.store;
        let answers = store.reader().verify();
        let used = answers.and_then(|_| {
            let publisher = Publisher::numbered(2);
            let record = publisher.dataset(at(1), "urn:dela:efter", "Efter skadan");
            let empty = Catalogue::new(publisher.agency.clone());
            store.commit(publisher.batch(&empty, &[], &[record]))?;
            store.flush()
        });

        match used {
            Ok(()) => {
                let held = store.catalogues().unwrap();
                let first = held.iter().find(|c| c.id() == whole.id());
                assert!(
                    moved.is_some() || first == Some(whole),
                    "data vanished and nobody was told"
                );
                return moved;
            }
            Err(StoreError::Damaged { .. }) => {}
            Err(error) => panic!("damage was reported as {error}"),
        }
    }
    panic!("the store did not come back after a restart");
}

fn database(dir: &Path) -> PathBuf {
    dir.join("store").join("db")
}

fn snapshots(dir: &Path) -> Vec<PathBuf> {
    fs::read_dir(dir.join("store"))
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.file_name().unwrap().to_string_lossy().starts_with("snap."))
        .collect()
}

fn truncate(path: &Path, length: u64) {
    OpenOptions::new().write(true).open(path).unwrap().set_len(length).unwrap();
}

fn copy_folder(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap() {
        let entry = entry.unwrap();
        let target = to.join(entry.file_name());
        if entry.file_type().unwrap().is_dir() {
            copy_folder(&entry.path(), &target);
        } else {
            fs::copy(entry.path(), target).unwrap();
        }
    }
}

#[test]
fn flipped_bytes_are_detected_and_never_returned_as_data() {
    let original = tempfile::tempdir().unwrap();
    let catalogue = create_closed_store(original.path());
    let length = fs::metadata(database(original.path())).unwrap().len();
    let offsets_across_the_file = (0..12).map(|twelfth| length * twelfth / 12 + 977);

    for offset in offsets_across_the_file {
        let damaged = tempfile::tempdir().unwrap();
        copy_folder(original.path(), damaged.path());
        invert_eight_bytes(&database(damaged.path()), offset.min(length - 8));

        let set_aside = assert_recovers(damaged.path(), &catalogue);

        if let Some(folder) = set_aside {
            assert!(folder.join("db").exists(), "the damaged folder was kept");
        }
    }
}

fn invert_eight_bytes(path: &Path, offset: u64) {
    let mut file = OpenOptions::new().read(true).write(true).open(path).unwrap();
    let mut bytes = [0; 8];
    file.seek(SeekFrom::Start(offset)).unwrap();
    file.read_exact(&mut bytes).unwrap();
    file.seek(SeekFrom::Start(offset)).unwrap();
    file.write_all(&bytes.map(|byte| !byte)).unwrap();
}

#[test]
fn the_store_recovers_from_a_truncated_database() {
    let original = tempfile::tempdir().unwrap();
    let catalogue = create_closed_store(original.path());
    let length = fs::metadata(database(original.path())).unwrap().len();

    for kept_bytes in [0, 1, 100, length / 4, length / 2, length * 3 / 4, length - 4_096] {
        let damaged = tempfile::tempdir().unwrap();
        copy_folder(original.path(), damaged.path());
        truncate(&database(damaged.path()), kept_bytes);

        assert_recovers(damaged.path(), &catalogue);
    }
}

#[test]
fn half_a_snapshot_is_repaired_without_loss() {
    let dir = tempfile::tempdir().unwrap();
    let catalogue = create_closed_store(dir.path());
    let snapshot_files = snapshots(dir.path());
    assert!(!snapshot_files.is_empty(), "the engine writes no snapshots any more");
    for snapshot in snapshot_files {
        truncate(&snapshot, fs::metadata(&snapshot).unwrap().len() / 2);
    }

    let set_aside = assert_recovers(dir.path(), &catalogue);

    assert_eq!(set_aside, None);
}

#[test]
fn a_folder_of_something_else_is_moved_aside_whole() {
    let dir = tempfile::tempdir().unwrap();
    let folder = dir.path().join("store");
    fs::create_dir(&folder).unwrap();
    fs::write(folder.join("semesterbilder.zip"), "inte en databas").unwrap();

    let aside = try_open_store(dir.path()).unwrap().set_aside.unwrap();

    assert!(aside.file_name().unwrap().to_string_lossy().starts_with("store.damaged-"));
    assert_eq!(fs::read(aside.join("semesterbilder.zip")).unwrap(), b"inte en databas");
}

#[test]
fn the_store_recovers_when_one_of_its_files_is_overwritten() {
    for name in ["db", "conf", "version"] {
        let dir = tempfile::tempdir().unwrap();
        let catalogue = create_closed_store(dir.path());

        fs::write(dir.path().join("store").join(name), "skräp".repeat(2_000)).unwrap();

        assert_recovers(dir.path(), &catalogue);
    }
}

#[test]
fn three_unfinished_attempts_to_open_set_the_store_aside() {
    let dir = tempfile::tempdir().unwrap();
    let catalogue = create_closed_store(dir.path());
    let attempt_counter = dir.path().join("store").join("opening");

    // One or two power cuts while the store is opening do not count as damage.
    for attempts in ["1\n", "2\n"] {
        fs::write(&attempt_counter, attempts).unwrap();
        let set_aside = assert_recovers(dir.path(), &catalogue);
        assert_eq!(set_aside, None);
        assert!(!attempt_counter.exists());
    }

    fs::write(&attempt_counter, "3\n").unwrap();
    let set_aside = assert_recovers(dir.path(), &catalogue);
    assert!(set_aside.is_some());
}

#[test]
fn damage_met_while_running_is_noted_for_the_next_start() {
    let dir = tempfile::tempdir().unwrap();
    let whole = create_closed_store(dir.path());
    fs::write(dir.path().join("store").join("damaged"), "page 5").unwrap();
    let aside = assert_recovers(dir.path(), &whole).unwrap();
    assert_eq!(fs::read(aside.join("damaged")).unwrap(), b"page 5");
}

#[test]
fn a_newer_format_is_refused_and_an_older_one_is_upgraded() {
    let dir = tempfile::tempdir().unwrap();
    create_closed_store(dir.path());
    let version_file = dir.path().join("store").join("version");

    fs::write(&version_file, "3\n").unwrap();
    let error = try_open_store(dir.path()).unwrap_err();
    assert!(matches!(error, StoreError::NewerFormat { found: 3, known: 2, .. }));
    assert!(error.to_string().contains("upgrade delad"), "{error}");

    fs::write(&version_file, "1\n").unwrap();
    open_store(dir.path());
    assert_eq!(fs::read_to_string(&version_file).unwrap(), "2\n");
}

#[test]
fn a_folder_is_refused_until_its_store_and_readers_are_closed() {
    let (dir, store) = new_store();
    let error = try_open_store(dir.path()).unwrap_err().to_string();
    assert!(error.starts_with("another delad is using "), "{error}");

    let reader = store.reader();
    drop(store);
    assert!(try_open_store(dir.path()).is_err(), "a reader still has the folder open");

    drop(reader);
    open_store(dir.path());
}

#[test]
fn a_plain_file_is_refused_as_the_stores_folder() {
    let dir = tempfile::tempdir().unwrap();
    let high_water = dir.path().join("high-water");
    let file = tempfile::NamedTempFile::new().unwrap();

    for path in [file.path().to_owned(), file.path().join("below")] {
        let error = SledStore::open(&path, &high_water, federation()).unwrap_err();
        assert!(matches!(error, StoreError::NotADirectory { .. }), "{error}");
    }
}

#[test]
fn a_torn_high_water_mark_is_an_error() {
    let dir = tempfile::tempdir().unwrap();
    let mark = HighWater { reserved: at(64), published: at(5) };
    open_store(dir.path()).set_high_water(mark).unwrap();
    let mark_file = dir.path().join("high-water");

    truncate(&mark_file, 30);
    let error = try_open_store(dir.path()).unwrap_err();
    assert!(matches!(error, StoreError::HighWater { .. }), "{error}");

    // The store itself is unaffected.
    fs::remove_file(mark_file).unwrap();
    open_store(dir.path());
}

/// The indexer follows the store on its own thread, while thousands of records arrive, are verified
/// in batches of another size, and become visible.
#[test]
fn every_incoming_record_becomes_searchable() {
    let (page_count, page_size) = (24, 250);
    let (dir, mut store) = new_store();
    let publisher = Publisher::numbered(1);
    let search = Search::open(&dir.path().join("search")).unwrap();
    let source = SearchSource::new(ShownReader::new(store.reader(), Hidden::default()));
    let indexer = Indexer::start(source, &search).unwrap();
    let mut catalogue = empty_catalogue(&publisher);
    let mut unverified = Vec::new();

    for page in 1..=page_count {
        let records = datasets_at(&publisher, (page - 1) * page_size + 1..=page * page_size);
        commit_unverified(&mut store, &publisher, &mut catalogue, &records);
        indexer.notifier().notify();
        unverified.extend(records);

        if page % 3 == 0 {
            let count =
                if page == page_count { unverified.len() } else { unverified.len() * 2 / 3 };
            commit_as_verified(&mut store, &mut catalogue, unverified.drain(..count).collect());
            indexer.notifier().notify();
        }
    }

    let last_change = store.reader().last_change().unwrap();
    assert!(indexer.notifier().wait_for(last_change, Duration::from_secs(60)));
    assert_eq!(search.len(), page_count * page_size);
}

fn commit_unverified(
    store: &mut SledStore,
    publisher: &Publisher,
    catalogue: &mut Catalogue,
    records: &[Record],
) {
    let mut batch = unverified_batch(publisher, catalogue, records);
    batch.catalogue.checked = catalogue.checked;
    *catalogue = batch.catalogue.clone();
    store.commit(batch).unwrap();
}

fn commit_as_verified(store: &mut SledStore, catalogue: &mut Catalogue, records: Vec<Record>) {
    catalogue.checked = records.last().unwrap().position();
    let judged = records.into_iter().map(|record| (record, Standing::Verified)).collect();
    let batch = Batch::of(catalogue.clone(), Timestamp::from_millis(1));
    store.commit(Batch { judged, ..batch }).unwrap();
}
