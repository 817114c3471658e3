//! Tests of how the index follows the store's change log.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use dela_node::search::indexer::{
    COMMIT_INTERVAL, COMMIT_INTERVAL_MAX, Follower, Indexer, PAUSE, Source, SourceError, Step,
};
use dela_node::search::{Document, Search};
use dela_protocol::id::EntityId;

use super::{document_id, empty_index, titled, words_query};

/// A log of changes in memory.
#[derive(Clone, Default)]
struct Log {
    inner: Arc<Mutex<LogState>>,
}

#[derive(Default)]
struct LogState {
    origin: u64,
    first: u64,
    changes: Vec<EntityId>,
    documents: BTreeMap<EntityId, Document>,
    broken: bool,
}

impl Log {
    fn put(&self, document: Document) -> u64 {
        let mut log = self.inner.lock().unwrap();
        log.changes.push(document.id);
        log.documents.insert(document.id, document);
        log.changes.len() as u64
    }

    /// Returns an empty log with this id.
    fn with_origin(origin: u64) -> Self {
        Self { inner: Arc::new(Mutex::new(LogState { origin, ..LogState::default() })) }
    }

    fn add_changes(&self, count: usize) {
        for _ in 0..count {
            self.put(titled(0, "Luft"));
        }
    }

    fn forget_changes_before(&self, first: u64) {
        self.inner.lock().unwrap().first = first;
    }

    fn set_reads_fail(&self, fail: bool) {
        self.inner.lock().unwrap().broken = fail;
    }

    fn remove(&self, id: &EntityId) {
        let mut log = self.inner.lock().unwrap();
        log.changes.push(*id);
        log.documents.remove(id);
    }
}

impl Source for Log {
    fn origin(&self) -> u64 {
        self.inner.lock().unwrap().origin
    }

    fn first_change(&self) -> Result<u64, SourceError> {
        Ok(self.inner.lock().unwrap().first.max(1))
    }

    fn last_change(&self) -> Result<u64, SourceError> {
        Ok(self.inner.lock().unwrap().changes.len() as u64)
    }

    fn changes_after(
        &self,
        number: u64,
        limit: usize,
    ) -> Result<Vec<(u64, EntityId)>, SourceError> {
        let log = self.inner.lock().unwrap();
        let all = (1..).zip(log.changes.iter().copied());
        Ok(all.filter(|(at, _)| *at > number).take(limit).collect())
    }

    fn entities(&self) -> Box<dyn Iterator<Item = EntityId> + '_> {
        let ids: Vec<_> = self.inner.lock().unwrap().documents.keys().copied().collect();
        Box::new(ids.into_iter())
    }

    fn document(&self, entity: &EntityId) -> Result<Option<Document>, SourceError> {
        let log = self.inner.lock().unwrap();
        if log.broken {
            Err("the disk is on fire".into())
        } else {
            Ok(log.documents.get(entity).cloned())
        }
    }
}

/// Returns an empty log and its follower.
fn follow_new_log(search: &Search) -> (Log, Follower<Log>) {
    let log = Log::default();
    let follower = Follower::new(log.clone(), search).unwrap();
    (log, follower)
}

/// Steps until the follower has read the whole log, and returns its last step.
fn read_whole_log(follower: &mut Follower<Log>, now: Instant) -> Step {
    loop {
        match follower.step(now).unwrap() {
            Step::More => {}
            last => return last,
        }
    }
}

#[test]
fn the_changes_of_a_failed_commit_are_indexed_when_the_disk_works_again() {
    let dir = tempfile::tempdir().unwrap();
    let (folder, away) = (dir.path().join("search"), dir.path().join("away"));
    let search = Search::open(&folder).unwrap();
    let (log, mut follower) = follow_new_log(&search);
    log.put(titled(0, "Luft"));
    let last_committed = log.put(titled(1, "Jord"));
    assert_eq!(follower.step(Instant::now()).unwrap(), Step::Idle);

    // Without its folder, the engine can create no file, as on a full disk.
    fs::rename(&folder, &away).unwrap();
    log.remove(&document_id(0));
    let last_change = log.put(titled(2, "Vatten"));
    let later = Instant::now() + COMMIT_INTERVAL_MAX;
    for _ in 0..2 {
        assert!(follower.step(later).is_err());
        assert_eq!(follower.indexed(), last_committed);
    }

    fs::rename(&away, &folder).unwrap();
    assert_eq!(follower.step(later).unwrap(), Step::Idle);
    assert_eq!(follower.indexed(), last_change);
    for (word, hits) in [("luft", 0), ("jord", 1), ("vatten", 1)] {
        assert_eq!(search.query(&words_query(word)).unwrap().total, hits, "{word}");
    }
}

#[test]
fn the_first_change_after_a_pause_is_committed_at_once_and_a_burst_is_batched() {
    let (_dir, search) = empty_index();
    let (log, mut follower) = follow_new_log(&search);
    let start = Instant::now();
    let soon = start + COMMIT_INTERVAL / 2;
    let due = start + COMMIT_INTERVAL;
    assert_eq!(follower.step(start).unwrap(), Step::Idle);

    log.put(titled(0, "Luft"));
    assert_eq!(follower.step(start).unwrap(), Step::Idle);
    assert_eq!(search.len(), 1);
    assert_eq!(follower.indexed(), 1);

    log.put(titled(1, "Vatten"));
    assert_eq!(follower.step(soon).unwrap(), Step::CommitAt(due));
    log.put(titled(2, "Jord"));
    log.remove(&document_id(0));
    assert_eq!(follower.step(soon).unwrap(), Step::CommitAt(due));
    assert_eq!(search.len(), 1, "the burst is not committed yet");
    assert_eq!(follower.indexed(), 1);

    assert_eq!(follower.step(due).unwrap(), Step::Idle);
    assert_eq!(search.len(), 2);
    assert_eq!(follower.indexed(), 4, "three additions and one removal");
}

#[test]
fn a_change_that_a_search_waits_for_ends_its_batch() {
    let (_dir, search) = empty_index();
    let (log, mut follower) = follow_new_log(&search);
    let start = Instant::now();
    log.put(titled(0, "Luft"));
    assert_eq!(follower.step(start).unwrap(), Step::Idle);

    let awaited_change = log.put(titled(1, "Vatten"));
    follower.expedite(awaited_change);
    assert_eq!(follower.step(start).unwrap(), Step::Idle);
    assert_eq!(search.len(), 2);

    log.put(titled(2, "Jord"));
    assert_eq!(follower.step(start).unwrap(), Step::CommitAt(start + COMMIT_INTERVAL));
}

#[test]
fn searches_wait_only_for_own_writes_and_time_out_once_for_each() {
    let (_dir, search) = empty_index();
    let log = Log::default();
    let indexer = Indexer::start(log.clone(), &search).unwrap();
    let notifier = indexer.notifier();
    let patience = Duration::from_secs(60);

    notifier.record_own_write(log.put(titled(0, "Luft")));
    assert!(notifier.wait_for_own_writes(patience));
    assert_eq!(search.len(), 1);

    // Without its thread, the indexer falls behind for good.
    indexer.stop();
    log.put(titled(1, "Another agency's"));
    assert!(notifier.wait_for_own_writes(Duration::ZERO), "that change is not awaited");

    notifier.record_own_write(log.put(titled(2, "Vatten")));
    assert!(!notifier.wait_for_own_writes(Duration::ZERO), "the first search times out");
    let begun = Instant::now();
    assert!(!notifier.wait_for_own_writes(patience));
    assert!(begun.elapsed() < patience, "the second search does not wait");
}

#[test]
fn very_many_changes_are_batched_until_they_pause_or_a_deadline_passes() {
    let (_dir, search) = empty_index();
    let (log, mut follower) = follow_new_log(&search);
    let changes_per_step = 500;
    let start = Instant::now();
    let due = start + COMMIT_INTERVAL;

    // With more than 1,000 changes uncommitted, commits after the first wait for a pause.
    log.add_changes(2_400);
    assert_eq!(read_whole_log(&mut follower, start), Step::CommitAt(due));
    assert_eq!(follower.indexed(), changes_per_step);

    log.add_changes(10);
    assert_eq!(read_whole_log(&mut follower, due), Step::CommitAt(due + PAUSE));
    assert_eq!(follower.indexed(), changes_per_step);
    assert_eq!(read_whole_log(&mut follower, due + PAUSE), Step::Idle);
    assert_eq!(follower.indexed(), 2_410);

    // These changes never pause.
    let mut now = due + PAUSE;
    let deadline = now + COMMIT_INTERVAL_MAX;
    log.add_changes(2_000);
    while now < deadline {
        log.add_changes(1);
        read_whole_log(&mut follower, now);
        assert_eq!(follower.indexed(), 2_410);
        now += PAUSE / 2;
    }
    log.add_changes(1);
    assert_eq!(read_whole_log(&mut follower, deadline), Step::Idle);
}

/// The state of an index that has caught up with a log.
#[derive(Debug, PartialEq)]
struct CaughtUp {
    datasets: u64,
    last_change: u64,
    rebuilds: u64,
}

fn reopen_and_follow(folder: &Path, log: &Log) -> CaughtUp {
    let search = Search::open(folder).unwrap();
    let mut follower = Follower::new(log.clone(), &search).unwrap();
    read_whole_log(&mut follower, Instant::now());
    CaughtUp {
        datasets: search.len(),
        last_change: follower.indexed(),
        rebuilds: follower.rebuilds(),
    }
}

#[test]
fn a_lost_or_truncated_log_causes_a_full_reindex() {
    let dir = tempfile::tempdir().unwrap();
    let follow = |log: &Log| reopen_and_follow(dir.path(), log);
    let log = Log::default();
    log.put(titled(0, "Luft"));
    log.put(titled(1, "Vatten"));
    assert_eq!(follow(&log), CaughtUp { datasets: 2, last_change: 2, rebuilds: 0 });
    assert_eq!(follow(&log), CaughtUp { datasets: 2, last_change: 2, rebuilds: 0 });

    // The follower misses change 3, and sees its removal all the same.
    log.remove(&document_id(0));
    log.put(titled(2, "Jord"));
    log.forget_changes_before(4);
    assert_eq!(follow(&log), CaughtUp { datasets: 2, last_change: 4, rebuilds: 1 });

    let shorter_log = Log::default();
    shorter_log.put(titled(5, "Skog"));
    assert_eq!(follow(&shorter_log), CaughtUp { datasets: 1, last_change: 1, rebuilds: 1 });

    let other_longer_log = Log::with_origin(7);
    for number in 6..9 {
        other_longer_log.put(titled(number, "Berg"));
    }
    assert_eq!(follow(&other_longer_log), CaughtUp { datasets: 3, last_change: 3, rebuilds: 0 });

    let other_empty_log = Log::with_origin(8);
    assert_eq!(follow(&other_empty_log), CaughtUp { datasets: 0, last_change: 0, rebuilds: 0 });
}

#[test]
fn the_indexer_thread_follows_the_log_until_it_is_stopped() {
    let (_dir, search) = empty_index();
    let log = Log::default();
    let indexer = Indexer::start(log.clone(), &search).unwrap();
    let count = 30;

    for number in 0..count {
        log.put(titled(number, "Luft"));
        indexer.notifier().notify();
    }
    assert!(indexer.notifier().wait_for(count.into(), Duration::from_secs(20)));
    assert_eq!(search.len(), u64::from(count));

    indexer.stop();
    search.writer().expect("the writer was given back");
}

#[test]
fn the_indexer_thread_goes_on_after_its_source_has_failed() {
    let (_dir, search) = empty_index();
    let log = Log::default();
    let indexer = Indexer::start(log.clone(), &search).unwrap();
    let notifier = indexer.notifier();
    let (briefly, patience) = (Duration::from_millis(1), Duration::from_secs(20));

    log.set_reads_fail(true);
    let change = log.put(titled(31, "Eld"));
    notifier.notify();
    assert!(!notifier.wait_for(change, briefly));

    notifier.wait_for_reading(change, briefly);
    let begun = Instant::now();
    notifier.wait_for_reading(change, patience);
    assert!(begun.elapsed() < patience, "nobody waits twice for a stalled indexer");

    log.set_reads_fail(false);
    notifier.notify();
    assert!(notifier.wait_for(change, patience));
    assert_eq!(indexer.indexed().failure, None);
    indexer.stop();
}
