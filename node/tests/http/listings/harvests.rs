//! Harvests of a catalogue that is cut off, or that has an entry which cannot be a record.

use serde_json::json;

use super::{Lister, catalogue, field_of_each, iri};

#[tokio::test]
async fn a_dataset_that_the_catalogue_names_without_describing_it_stays() {
    let lister = Lister::new().await;
    let keys = ["aby", "beby", "ceby", "deby", "eby", "fby"];
    let mut all = keys.map(|key| catalogue(key, &format!("{key} kommun"), ""));
    let new = json!({"address": lister.serve(&all), "listed": false, "grace_hours": 0});
    let source = lister.add(new).await;

    // The file is cut off where the last dataset's description begins.
    let description = format!("<{}> a dcat:Dataset", iri("fby"));
    all[5].truncate(all[5].find(&description).unwrap());
    lister.serve(&all);
    lister.harvest(&source).await;
    assert_eq!(lister.hits("q=reskontra").await.len(), 6);
    assert_eq!(lister.read(&source).await["undescribed"], 1);
    assert_eq!(lister.problems("source").await.len(), 1);

    // The file no longer names that dataset either, so it is withdrawn.
    lister.serve(&all[..5]);
    lister.harvest(&source).await;
    assert_eq!(lister.hits("q=reskontra").await.len(), 5);
    assert_eq!(lister.problems("source").await.len(), 0);
}

#[tokio::test]
async fn an_entry_that_is_too_large_is_skipped_and_its_earlier_version_stays() {
    let lister = Lister::new().await;
    let address = lister.serve(&[catalogue("aby", "Aby kommun", "")]);
    let source = lister.add(json!({"address": address, "listed": true, "grace_hours": 0})).await;

    let outline: Vec<String> = (0..40_000).map(|it| format!("17.{it:05} 59.{it:05}")).collect();
    let large = format!("; dct:description \"{}\"", outline.join(","));
    lister.serve(&[catalogue("aby", "Aby kommun", &large), catalogue("beby", "Beby kommun", "")]);
    let report = lister.harvest(&source).await;
    assert!(report.to_string().contains("entry-skipped"), "{report}");

    let mut listed = field_of_each(&json!(lister.hits("q=reskontra").await), "iri");
    listed.sort();
    assert_eq!(listed, [iri("aby"), iri("beby")]);
}
