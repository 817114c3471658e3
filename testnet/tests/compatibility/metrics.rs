//! The released metrics are still exported, with their types and label names.

use std::collections::BTreeSet;
use std::net::TcpListener;
use std::path::Path;

use dela_protocol::api::NewSource;
use dela_testnet::cluster::Cluster;
use dela_testnet::sample;

use super::{PROGRAM, RELEASES, assert_unbroken, fixture, snapshot};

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
    let mut cluster = Cluster::prepare_alone(Path::new(PROGRAM), sample::agencies(1)).unwrap();
    // This data folder has three datasets.
    crate::upgrade::unpack(&fixture(RELEASES[0], "data.tar.gz"), &cluster.members[0].data);
    cluster.members[0].wrapper = vec!["env".into(), r#"DELA_SOURCE_NETWORKS=["127.0.0.1"]"#.into()];
    cluster.start_all().unwrap();
    cluster.wait_for_agreement(3).unwrap();

    // Some metrics appear only once there is a source, or once a table was queried.
    let member = &cluster.members[0];
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = format!("http://{}/katalog.ttl", server.local_addr().unwrap());
    member.client.add_source(&NewSource { address, ..NewSource::default() }).unwrap();
    // This is the fixture's dataset "Lekplatser", which has a table.
    member.client.rows("70fa419aa1eb543bb7a7ff6d048babeb", &[]).unwrap();

    let mut response = ureq::get(format!("{}/metrics", member.http)).call().unwrap();
    let exported = response.body_mut().read_to_string().unwrap();
    let exported: BTreeSet<String> = exported.lines().map(without_values).collect();
    let released = RELEASES.map(|release| snapshot(release, "metrics.txt"));
    let released = released.iter().flat_map(|text| text.lines());
    let missing = released.filter(|line| !exported.contains(*line));
    assert_unbroken(&missing.map(|line| format!("missing: {line}")).collect::<Vec<_>>());
}
