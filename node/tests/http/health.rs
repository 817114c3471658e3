//! Health checks: the alerts that need an operator's attention, and their metrics.

use dela_protocol::api::{HealthPart, HealthReport, HealthState};

use super::fixture::node_with_catalogues;
use super::{get, send_as_operator};

mod problems;
mod settings;

#[tokio::test]
async fn each_health_check_has_a_hint_and_a_metric() {
    let node = node_with_catalogues();
    assert_eq!(get(&node, "/api/v1/health").await.status, 401);
    let path = "/api/v1/health?language=sv";
    let report: HealthReport = send_as_operator(&node, "GET", path, "text/plain", "").await.json();
    let parts: Vec<HealthPart> = report.parts.iter().map(|one| one.part).collect();
    assert_eq!(parts, HealthPart::ALL);
    let part = |part| report.parts.iter().find(|one| one.part == part).unwrap();
    assert_eq!(part(HealthPart::Service).state, HealthState::Good, "{report:#?}");
    // The only peer has never confirmed that it has the published records.
    assert_eq!(part(HealthPart::Copies).state, HealthState::Warning, "{report:#?}");
    let backup = part(HealthPart::Backup);
    assert_eq!(backup.state, HealthState::Warning);
    assert!(backup.message.contains("aldrig"), "{backup:?}");
    assert!(backup.hint.as_ref().unwrap().contains("delad backup"), "{backup:?}");

    let metrics = get(&node, "/metrics").await.text();
    assert!(metrics.contains("dela_health{part=\"backup\"} 2"), "{metrics}");
    // The alert rules and the dashboard use only metrics that exist.
    let watched = [
        include_str!("../../../packaging/monitoring/alerts.yml"),
        include_str!("../../../packaging/monitoring/dashboard.json"),
    ];
    let is_of_name = |c: char| c.is_ascii_lowercase() || c == '_';
    let names = watched.iter().flat_map(|text| text.split(|c| !is_of_name(c)));
    let names = names.filter(|name| name.starts_with("dela_") && !name.starts_with("dela_source_"));
    for name in names {
        assert!(metrics.contains(name), "{name} is not in {metrics}");
    }
}
