//! Tests of read isolation between the steps of a commit.

use dela_protocol::store::conformance::{Publisher, at};

use super::*;

fn open_store(folder: &Path, federation: FederationId) -> SledStore {
    SledStore::open(&folder.join("store"), &folder.join("mark"), federation).unwrap().store
}

/// Returns a batch with the first record of a catalogue.
fn first_batch(publisher: &Publisher, record: &Record) -> Batch {
    publisher.batch(&Catalogue::new(publisher.agency.clone()), &[], core::slice::from_ref(record))
}

/// Stores the first record of a catalogue as unverified, and returns the batch that verifies it.
fn commit_unverified(store: &mut SledStore, publisher: &Publisher, record: &Record) -> Batch {
    let mut batch = first_batch(publisher, record);
    for (_, standing) in &mut batch.put {
        *standing = Standing::Unverified;
    }
    let mut catalogue = batch.catalogue.clone();
    store.commit(batch).unwrap();

    catalogue.checked = record.position();
    let judged = vec![(record.clone(), Standing::Verified)];
    Batch { judged, ..Batch::of(catalogue, Timestamp::from_millis(1)) }
}

/// Runs the timer's flush, and returns the last change that the store's marker file has.
fn flush_and_read_marker(store: &SledStore) -> Option<u64> {
    store.flush_new_writes().unwrap();
    store.shared.folder.read_flush_marker().map(|marker| marker.last_change)
}

/// The search indexer reads the change log on its own thread. If it saw the change for a verified
/// record before the record was visible, it would find nothing and never retry.
#[test]
fn a_change_is_not_visible_before_its_record() {
    let folder = tempfile::tempdir().unwrap();
    let publisher = Publisher::numbered(1);
    let mut store = open_store(folder.path(), publisher.federation);
    let reader = store.reader();
    let record = publisher.dataset(at(1), "urn:x:1", "Luft");
    let verification = commit_unverified(&mut store, &publisher, &record);
    assert_eq!(reader.last_change().unwrap(), 0, "an unverified record is not a change");

    // A commit has two steps. After the first, readers see neither the record nor its change.
    let written = store.write(verification).unwrap();
    assert_eq!(reader.newest(&record.entity()).unwrap(), None);
    assert_eq!(reader.changes_after(0, 10).unwrap(), []);
    assert_eq!(reader.last_change().unwrap(), 0);

    store.make_visible(written);
    assert_eq!(reader.newest(&record.entity()).unwrap(), Some(record));
    assert_eq!(reader.changes_after(0, 10).unwrap().len(), 1);
    assert_eq!(reader.last_change().unwrap(), 1);
}

#[test]
fn a_panic_in_the_engine_is_fatal_even_during_a_request() {
    let folder = tempfile::tempdir().unwrap();
    let store = open_store(folder.path(), FederationId::open("test"));

    let while_reading = OnPanic::Unwind.run(|| store.shared.read(|| Ok(OnPanic::current())));

    assert_eq!(while_reading.unwrap(), OnPanic::Abort);
}

#[test]
fn the_timer_flushes_only_after_new_writes() {
    let folder = tempfile::tempdir().unwrap();
    let publisher = Publisher::numbered(1);
    let mut store = open_store(folder.path(), publisher.federation);
    let record = publisher.dataset(at(1), "urn:x:1", "Luft");

    store.commit(first_batch(&publisher, &record)).unwrap();
    assert_eq!(flush_and_read_marker(&store), Some(1));

    store.note(&publisher.agency.id(), record.entity(), Timestamp::from_millis(1)).unwrap();
    assert_eq!(flush_and_read_marker(&store), Some(2));

    // A flush would write the marker again, so its absence shows that there was none.
    let marker = folder.path().join("store/witness");
    std::fs::remove_file(marker).unwrap();
    assert_eq!(flush_and_read_marker(&store), None);
}
