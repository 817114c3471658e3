//! Every change to a dataset has an event, and a foreign position is refused.

use super::*;

const BATCH: &str = "/api/v1/events/batch";

/// A client that reads the events in batches, each from where the last one ended.
struct Follower<'a> {
    node: &'a Node,
    position: Value,
}

impl<'a> Follower<'a> {
    async fn from_now(node: &'a Node) -> Self {
        Self { node, position: get_json(node, BATCH).await["through"].take() }
    }

    /// Asserts that the only new event is of this kind, and about the existing dataset [`IRI`].
    async fn expect_one_event(&mut self, kind: &str) {
        let mut batch = get_json(self.node, &format!("{BATCH}?after={}", self.position)).await;
        assert_eq!(field_of_each(&batch["events"], "event"), [kind]);
        assert_eq!(field_of_each(&batch["events"], "iri"), [IRI]);
        assert_eq!(batch["events"][0]["created"], false);
        self.position = batch["through"].take();
    }
}

#[tokio::test]
async fn every_change_to_a_file_is_one_event_of_its_dataset() {
    let (node, dataset) = node_with_twenty_invoices().await;
    let mut follower = Follower::from_now(&node).await;

    upload(&node, &dataset, &invoices_csv(0..21)).await;
    follower.expect_one_event("published").await;

    change_schema(&node, &dataset).await;
    follower.expect_one_event("published").await;

    try_remove_file(&node, &dataset).await;
    follower.expect_one_event("published").await;

    upload(&node, &dataset, &invoices_csv(0..22)).await;
    follower.expect_one_event("published").await;

    withdraw(&node, &dataset).await;
    follower.expect_one_event("withdrawn").await;
}

#[tokio::test]
async fn the_position_of_another_node_is_gone() {
    let position = get_json(&node_with_catalogues(), BATCH).await["through"].take();
    let (other, _) = node_with_twenty_invoices().await;
    for path in [BATCH, "/api/v1/events"] {
        assert_eq!(get(&other, &format!("{path}?after={position}")).await.status, 410);
    }
}

#[tokio::test]
async fn a_listing_by_id_has_a_dataset_that_changes_meanwhile() {
    let (node, dataset) = node_with_twenty_invoices().await;
    let all = get_json(&node, DATASETS).await;
    let mut sorted_ids = field_of_each(&all["datasets"], "id");
    sorted_ids.sort_unstable();
    assert!(sorted_ids.len() > 2);

    let mut cursor = String::new();
    for (new_row_count, id) in (21..).zip(sorted_ids) {
        let page = get_json(&node, &format!("{DATASETS}?sort=id&limit=1&after={cursor}")).await;
        assert_eq!(field_of_each(&page["datasets"], "id"), [id]);
        cursor = page["next"].as_str().unwrap_or_default().to_owned();

        upload(&node, &dataset, &invoices_csv(0..new_row_count)).await;
    }

    assert_eq!(cursor, "", "the last page has no next one");
}
