//! Every change to a dataset has an event, and a foreign position is refused.

use super::*;

const BATCH: &str = "/api/v1/events/batch";

#[tokio::test]
async fn every_change_to_a_file_is_one_event_of_its_dataset() {
    let (node, dataset) = node_with_table().await;
    let mut position = read(&node, BATCH).await["through"].take();
    let mut expect = async |kind: &str| {
        let mut batch = read(&node, &format!("{BATCH}?after={position}")).await;
        assert_eq!(each(&batch["events"], "event"), [kind]);
        assert_eq!(each(&batch["events"], "iri"), [IRI]);
        assert_eq!(batch["events"][0]["created"], false);
        position = batch["through"].take();
    };
    expect_json(&share(&node, &dataset, &invoices(0..21), &[]).await);
    expect("published").await;
    change_schema(&node, &dataset).await;
    expect("published").await;
    request_as_operator(&node, "DELETE", &format!("{dataset}/files?name=f.csv")).await;
    expect("published").await;
    expect_json(&share(&node, &dataset, &invoices(0..22), &[]).await);
    expect("published").await;
    expect_json(&request_as_operator(&node, "DELETE", &dataset).await);
    expect("withdrawn").await;
}

#[tokio::test]
async fn the_position_of_another_node_is_gone() {
    let position = read(&node_with_catalogues(), BATCH).await["through"].take();
    let (other, _) = node_with_table().await;
    for path in [BATCH, "/api/v1/events"] {
        assert_eq!(get(&other, &format!("{path}?after={position}")).await.status, 410);
    }
}

#[tokio::test]
async fn a_listing_by_id_has_a_dataset_that_changes_meanwhile() {
    let (node, dataset) = node_with_table().await;
    let all = read(&node, DATASETS).await;
    let mut expected = each(&all["datasets"], "id");
    expected.sort_unstable();
    assert!(expected.len() > 2);
    let mut after = String::new();
    for (rows, id) in (21..).zip(expected) {
        let page = read(&node, &format!("{DATASETS}?sort=id&limit=1&after={after}")).await;
        assert_eq!(each(&page["datasets"], "id"), [id]);
        after = page["next"].as_str().unwrap_or_default().to_owned();
        expect_json(&share(&node, &dataset, &invoices(0..rows), &[]).await);
    }
    assert_eq!(after, "");
}
