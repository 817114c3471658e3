//! When a search waits for the edition of a job.

use serde_json::{Value, from_value, json};

use super::super::requests::get_json;
use super::{
    JOB_FILE, Node, SOURCE_PATH, Site, Tasks, config_of, create_dataset, empty_node, poll_until,
    start_jobs, table_with_rows,
};

async fn count_datasets_with_csv(node: &Node) -> Value {
    get_json(node, "/api/v1/datasets?format=CSV").await["total"].take()
}

#[tokio::test]
async fn a_search_waits_for_a_jobs_edition_only_after_its_status_was_read() {
    let node = empty_node();
    let site = Site::start();
    let tasks = Tasks::default();
    let jobs = start_jobs(&node, &config_of(&node), &tasks);
    let dataset = create_dataset(&node).await;
    site.serve(SOURCE_PATH, "text/csv", table_with_rows(20));
    assert_eq!(count_datasets_with_csv(&node).await, 0);
    // Only a search that waits can wake the indexer from now on.
    node.world().stop_notifying_indexer();

    let definition = json!({ "dataset": "", "file": JOB_FILE, "from": site.address(SOURCE_PATH) });
    let job = jobs.add(from_value(definition).unwrap(), dataset, false).await.unwrap();
    let state_file = node.dir.path().join("jobs").join(&job.id);
    poll_until(|| {
        let stored: Value = dela_os::state_file::read(&state_file, "dela job 1").unwrap();
        stored["runs"][0]["outcome"] == "published"
    })
    .await;

    assert_eq!(count_datasets_with_csv(&node).await, 0);
    jobs.get(&job.id).unwrap();
    assert_eq!(count_datasets_with_csv(&node).await, 1);
}
