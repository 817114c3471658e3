//! What the node reports about its settings: their faults, and the use of the disk budget.

use dela_core::config::{FILE_NAME, Flags, FullConfig};
use dela_node::http::router;
use dela_protocol::api::{HealthChecks, HealthState};

use crate::http::fixture::{Node, empty_node};
use crate::http::share::Browser;
use crate::http::{get, send_as_operator};

fn node_with_settings(text: &str) -> Node {
    let mut node = empty_node();
    std::fs::write(node.dir.path().join(FILE_NAME), text).unwrap();
    let flags = Flags { data: Some(node.dir.path().to_owned()), ..Flags::default() };
    node.app = node.app.clone().reporting_on(&FullConfig::load(None, &flags).unwrap());
    node.router = router(node.app.clone());
    node
}

async fn health(node: &Node) -> HealthChecks {
    send_as_operator(node, "GET", "/api/v1/health", "application/json", "").await.json()
}

/// Returns the ids of the problems that a node finds in this settings file.
async fn problems_with_settings(text: &str) -> Vec<String> {
    let problems = health(&node_with_settings(text)).await.problems.into_iter();
    problems.filter(|problem| problem.kind == "settings").map(|problem| problem.id).collect()
}

#[tokio::test]
async fn a_path_in_the_public_url_and_an_unknown_log_level_are_problems() {
    let settings = "public_url = \"https://provby.example/data\"\nlog = \"warning\"";
    assert_eq!(problems_with_settings(settings).await, ["settings-log", "settings-public-url"]);
}

#[tokio::test]
async fn valid_settings_are_no_problem() {
    let settings = "public_url = \"https://provby.example/\"\nlog = \"warn\"";
    assert!(problems_with_settings(settings).await.is_empty());
}

#[tokio::test]
async fn the_report_the_page_and_the_metrics_show_the_use_of_the_disk_budget() {
    // Replicas get 10 % of the budget, and the cache gets 15 %.
    let node = node_with_settings("disk_budget = \"200 GB\"");
    let replica = node.dir.path().join("replicas/file");
    dela_os::atomic_file::replace(&replica, &vec![7; 1_048_576]).unwrap();

    let checks = health(&node).await.checks;
    let space = checks.iter().find(|check| check.part == "space").unwrap();
    assert_eq!(space.state, HealthState::Good);
    assert!(space.message.contains("of its budget of 200 GB."), "{space:?}");
    assert!(space.message.contains("Replicas: 1048 kB of 20 GB."), "{space:?}");

    let page = Browser::sign_in(&node).await.get("/share/health?lang=sv").await.text();
    assert!(page.contains("Kopior åt andra: 1048 kB av 20 GB."), "{page}");

    let metrics = get(&node, "/metrics").await.text();
    for line in [
        "dela_disk_used_bytes{kind=\"replicas\"} 1048576\n",
        "dela_disk_used_bytes{kind=\"trash\"} 0\n",
        "dela_disk_quota_bytes{kind=\"cache\"} 30000000000\n",
        "dela_disk_budget_bytes 200000000000\n",
    ] {
        assert!(metrics.contains(line), "{line} is not in {metrics}");
    }
}
