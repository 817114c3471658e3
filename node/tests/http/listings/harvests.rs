//! Harvests of a catalogue that is cut off, or that has an entry which cannot be a record.

use super::*;

#[tokio::test]
async fn a_dataset_that_the_catalogue_names_without_describing_it_stays() {
    let mut lister = Lister::new().await;
    let keys = ["aby", "beby", "ceby", "deby", "eby", "fby"];
    let entries = keys.map(|key| ledger(key, &format!("{key} kommun")));
    let address = lister.serve_portal(&entries);
    lister.add_source(json!({"address": address, "listed": false, "grace_hours": 0})).await;

    let whole = turtle_of(&entries);
    let last_description = whole.find(&format!("<{}> a dcat:Dataset", iri("fby"))).unwrap();
    lister.serve_portal_text(&whole[..last_description]);
    lister.harvest().await;
    assert_eq!(lister.ledger_iris().await.len(), 6);
    assert_eq!(lister.source_status().await["undescribed"], 1);
    assert_eq!(lister.problems_of_kind("source").await.len(), 1);

    // The file no longer names that dataset either, so it is withdrawn.
    lister.serve_portal(&entries[..5]);
    lister.harvest().await;
    assert_eq!(lister.ledger_iris().await.len(), 5);
    assert_eq!(lister.problems_of_kind("source").await.len(), 0);
}

/// Returns a list of coordinates that does not fit in a record.
fn oversized_text() -> String {
    let outline: Vec<String> = (0..40_000).map(|it| format!("17.{it:05} 59.{it:05}")).collect();
    outline.join(",")
}

#[tokio::test]
async fn an_entry_that_has_become_too_large_keeps_its_earlier_version() {
    let mut lister = Lister::new().await;
    let address = lister.serve_portal(&[ledger("aby", "Aby kommun")]);
    lister.add_source(json!({"address": address, "listed": true, "grace_hours": 0})).await;

    let too_large = ledger("aby", "Aby kommun").with_description(&oversized_text());
    lister.serve_portal(&[too_large, ledger("beby", "Beby kommun")]);
    let report = lister.harvest().await;

    assert_contains_all(&report.to_string(), &["entry-skipped"]);
    assert_eq!(lister.ledger_iris().await, [iri("aby"), iri("beby")]);
}
