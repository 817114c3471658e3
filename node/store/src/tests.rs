//! Tests of read isolation between the steps of a commit.

use dela_protocol::store::conformance::{Publisher, at};

use super::*;

/// The search indexer reads the change log on its own thread. If it saw the change for a verified
/// record before the record was visible, it would find nothing and never retry.
#[test]
fn a_change_is_not_visible_before_its_record() {
    let folder = tempfile::tempdir().unwrap();
    let publisher = Publisher::numbered(1);
    let path = |name: &str| folder.path().join(name);
    let opened = SledStore::open(&path("store"), &path("mark"), publisher.federation).unwrap();
    let mut store = opened.store;
    let reader = store.reader();
    let record = publisher.dataset(at(1), "urn:x:1", "Luft");
    let empty = Catalogue::new(publisher.agency.clone());
    let mut batch = publisher.batch(&empty, &[], core::slice::from_ref(&record));
    // An unverified record is stored without a change.
    for (_, standing) in &mut batch.put {
        *standing = Standing::Unverified;
    }
    let mut catalogue = batch.catalogue.clone();
    store.commit(batch).unwrap();
    assert_eq!(reader.last_change().unwrap(), 0);

    // Its verification is written first, and becomes visible only with `show`.
    catalogue.checked = at(1);
    let judged = vec![(record.clone(), Standing::Verified)];
    let batch = Batch { judged, ..Batch::of(catalogue, Timestamp::from_millis(1)) };
    let written = store.write(batch).unwrap();
    assert_eq!(reader.newest(&record.entity()).unwrap(), None);
    assert_eq!(reader.changes_after(0, 10).unwrap(), []);
    assert_eq!(reader.last_change().unwrap(), 0);

    store.show(written);
    assert_eq!(reader.changes_after(0, 10).unwrap().len(), 1);
    assert_eq!(reader.newest(&record.entity()).unwrap(), Some(record));
    assert_eq!(reader.last_change().unwrap(), 1);
}

#[test]
fn a_panic_in_the_engine_is_fatal_even_during_a_request() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name);
    let opened = SledStore::open(&path("store"), &path("mark"), FederationId::open("test"));
    let store = opened.unwrap().store;
    let while_reading = OnPanic::Unwind.run(|| store.shared.read(|| Ok(OnPanic::current())));
    assert_eq!(while_reading.unwrap(), OnPanic::Abort);
}

#[test]
fn the_timer_flushes_new_writes_and_leaves_an_idle_store_alone() {
    let folder = tempfile::tempdir().unwrap();
    let publisher = Publisher::numbered(1);
    let path = |name: &str| folder.path().join(name);
    let opened = SledStore::open(&path("store"), &path("mark"), publisher.federation).unwrap();
    let mut store = opened.store;
    let record = publisher.dataset(at(1), "urn:x:1", "Luft");
    let empty = Catalogue::new(publisher.agency.clone());
    let flushed = |store: &SledStore| {
        store.flush_new_writes().unwrap();
        store.shared.folder.flushed().map(|marker| marker.last_change)
    };

    store.commit(publisher.batch(&empty, &[], core::slice::from_ref(&record))).unwrap();
    assert_eq!(flushed(&store), Some(1));
    store.note(&publisher.agency.id(), record.entity(), Timestamp::from_millis(1)).unwrap();
    assert_eq!(flushed(&store), Some(2));

    // A flush would write this marker again, so its absence shows that there was none.
    std::fs::remove_file(path("store").join("witness")).unwrap();
    assert_eq!(flushed(&store), None);
}
