//! The released metrics are still exported, with their types and label names.

use std::collections::BTreeSet;

use super::{RELEASES, assert_unbroken, snapshot};
use crate::references::metrics::export_every_metric;

/// Reduces `name{a="1",b="2"} 3` to `name{a,b}`, and keeps comments as they are.
fn without_values(line: &str) -> String {
    if line.starts_with('#') {
        return line.to_owned();
    }
    let series = line.rsplit_once(' ').map_or(line, |(series, _)| series);
    series.split('"').step_by(2).collect::<String>().replace('=', "")
}

#[test]
fn every_released_metric_is_exported() {
    let exported: BTreeSet<String> = export_every_metric().lines().map(without_values).collect();

    for release in RELEASES {
        let released = snapshot(release, "metrics.txt");
        let missing = released.lines().filter(|line| !exported.contains(*line));
        assert_unbroken(&missing.map(|line| format!("missing: {line}")).collect::<Vec<_>>());
    }
}
