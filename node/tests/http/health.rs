//! Health checks: the alerts that need an operator's attention, and their metrics.

use dela_protocol::api::{HealthPart, HealthReport, HealthState};

use super::fixture::node_with_catalogues;
use super::requests::request_as_operator;
use super::{assert_contains, get};

mod problems;
mod settings;

#[tokio::test]
async fn the_operator_sees_each_health_check_in_the_report_and_the_metrics() {
    // This node has never been backed up, and its only peer has confirmed no records.
    let node = node_with_catalogues();
    assert_eq!(get(&node, "/api/v1/health").await.status, 401);

    let report: HealthReport =
        request_as_operator(&node, "GET", "/api/v1/health?language=sv").await.json();

    let parts: Vec<HealthPart> = report.parts.iter().map(|check| check.part).collect();
    assert_eq!(parts, HealthPart::ALL);
    let check_of = |part| report.parts.iter().find(|check| check.part == part).unwrap();
    assert_eq!(check_of(HealthPart::Service).state, HealthState::Good, "{report:#?}");
    assert_eq!(check_of(HealthPart::Copies).state, HealthState::Warning, "{report:#?}");
    let backup = check_of(HealthPart::Backup);
    assert_eq!(backup.state, HealthState::Warning);
    assert_contains(&backup.message, "aldrig");
    assert_contains(backup.hint.as_ref().unwrap(), "delad backup");

    let metrics = get(&node, "/metrics").await.text();
    assert_contains(&metrics, "dela_health{part=\"backup\"} 2");
    for name in metrics_used_by_the_alerts_and_the_dashboard() {
        assert_contains(&metrics, name);
    }
}

/// Leaves out the metrics of sources, which exist only on a node that has one.
fn metrics_used_by_the_alerts_and_the_dashboard() -> impl Iterator<Item = &'static str> {
    let files = [
        include_str!("../../../packaging/monitoring/alerts.yml"),
        include_str!("../../../packaging/monitoring/dashboard.json"),
    ];
    let is_separator = |c: char| !c.is_ascii_lowercase() && c != '_';
    let words = files.into_iter().flat_map(move |text| text.split(is_separator));
    words.filter(|word| word.starts_with("dela_") && !word.starts_with("dela_source_"))
}
