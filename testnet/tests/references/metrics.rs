//! Generates `docs/reference/metrics.md` from the `/metrics` response of a running node.

use std::collections::BTreeSet;
use std::net::TcpListener;

use dela_protocol::api::NewSource;

use super::assert_current;
use crate::upgrade::{RELEASE_0_1_0, prepare_node_from_data_folder};

const INTRODUCTION: &str = "\
# Metrics

A node exports these metrics at `GET /metrics`, in the OpenMetrics text format that Prometheus
reads. [Monitoring a node](../how-to/monitoring.md) has a scrape configuration, and
[Problems](problems.md#alerts) lists the kinds of alert.

```sh
curl -s http://127.0.0.1:4800/metrics | grep '^dela_peer'
```

- Counters start at zero when the node starts.
- A metric with labels has no series until there is something to report. For example, the
  `dela_source_*` metrics need a harvest source.
- A histogram is exported as `_bucket` (with the extra label `le`), `_sum` and `_count`.
- The label `path` is the route, such as `/api/v1/datasets/{id}`, not the requested URL. No metric
  is labelled by peer or client, so untrusted input cannot create an unlimited number of series.

| Name | Type | Labels | Description |
| --- | --- | --- | --- |
";

/// Returns the label names of all series that are called `name`.
fn labels<'a>(exported: &'a str, name: &str) -> BTreeSet<&'a str> {
    let sets = exported.lines().filter_map(|line| line.strip_prefix(name)?.strip_prefix('{'));
    // Every second piece is a quoted value, and the last piece holds the sample.
    let pieces = sets.flat_map(|set| set.split('"').step_by(2));
    pieces.filter_map(|piece| piece.trim_start_matches(',').strip_suffix('=')).collect()
}

/// Returns one table row for each metric, sorted by name.
fn rows(exported: &str) -> BTreeSet<String> {
    let types = exported.lines().filter_map(|line| line.strip_prefix("# TYPE ")?.split_once(' '));
    let row = |(family, kind): (&str, &str)| {
        let prefix = format!("# HELP {family} ");
        let help = exported.lines().find_map(|line| line.strip_prefix(&prefix));
        let help = help.unwrap_or_else(|| panic!("{family} has no help")).replace('|', "\\|");
        let name = if kind == "counter" { format!("{family}_total") } else { family.to_owned() };
        let series = if kind == "histogram" { format!("{family}_count") } else { name.clone() };
        let labels = labels(exported, &series).into_iter().map(|label| format!("`{label}`"));
        format!("| `{name}` | {kind} | {} | {help} |\n", labels.collect::<Vec<_>>().join(", "))
    };
    types.map(row).collect()
}

/// Starts a node and returns its metrics. Some appear only once there is a source, or once a table
/// was queried.
pub(crate) fn export_every_metric() -> String {
    let node = prepare_node_from_data_folder(RELEASE_0_1_0);
    node.set_environment(&[r#"DELA_SOURCE_NETWORKS=["127.0.0.1"]"#]);
    node.launch();
    node.wait_until_all_agree_on_datasets(3);

    let server = TcpListener::bind("127.0.0.1:0").expect("a port is free");
    let address = format!("http://{}/katalog.ttl", server.local_addr().expect("it is bound"));
    node.client
        .add_source(&NewSource { address, ..NewSource::default() })
        .expect("the source is added");
    let playgrounds = "70fa419aa1eb543bb7a7ff6d048babeb";
    node.row_count(playgrounds);

    node.get_text("/metrics")
}

#[test]
fn the_metrics_page_is_current() {
    let rows = rows(&export_every_metric());

    assert!(rows.len() > 30, "only {} metrics were found", rows.len());
    let table: String = rows.into_iter().collect();
    assert_current("docs/reference/metrics.md", &format!("{INTRODUCTION}{table}"));
}
