//! Hubs and leaves, with real nodes on loopback.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::path::Path;

use dela_protocol::api::{NetworkRoles, NodePolicy};
use dela_testnet::cluster::{Cluster, free_ports};
use dela_testnet::national::{Shape, get, share};
use dela_testnet::sample;
use dela_testnet::scenario::{Options, Outcome, Report, hubs};

use crate::governing::run_dela;

const PROGRAM: &str = env!("CARGO_BIN_EXE_dela-testnet");

#[test]
fn leaves_are_admitted_in_bulk_and_outlast_their_hubs() {
    let shape = Shape { nodes: 7, outbound_only: Some(3) };
    let outcome = hubs::play(&Options::new(PROGRAM.into()), shape, &mut Report::default());
    assert_eq!(outcome.unwrap(), Outcome::Passed);
}

/// Starts a hub without room, a node whose advertised port is closed, and one that declines.
fn hub_and_two_leaves() -> Cluster {
    let mut cluster = Cluster::prepare(Path::new(PROGRAM), sample::agencies(3), None).unwrap();
    let closed =
        format!("DELA_EXTERNAL_ADDRESSES=[\"/ip4/127.0.0.1/tcp/{}\"]", free_ports(1).unwrap()[0]);
    cluster.members[0].peers.clear();
    cluster.members[1].p2p.clear();
    for (leaf, setting) in [(1, closed), (2, "DELA_HUB={decline=true}".to_owned())] {
        cluster.members[leaf].peers = vec![cluster.members[0].p2p.clone()];
        cluster.members[leaf].wrapper = vec!["env".to_owned(), setting];
    }
    cluster.start_connected().unwrap();
    for (index, role) in ["hub", "leaf", "leaf"].into_iter().enumerate() {
        let client = cluster.members[index].client.clone();
        let has_role = |_: &_| {
            let roles: NetworkRoles = client.peers().unwrap().extension();
            roles.role.as_deref() == Some(role) && roles.leaves == 2
        };
        cluster.wait_for(index, role, has_role).unwrap();
    }
    cluster
}

#[test]
fn a_hub_passes_on_only_the_files_that_it_would_serve() {
    let mut cluster = hub_and_two_leaves();
    let [hub, publisher, _] = [0, 1, 2].map(|index| cluster.members[index].client.clone());
    let invited = publisher.invitation().unwrap().value.peers;
    assert!(invited.iter().all(|it| it.starts_with(&cluster.members[0].p2p)), "{invited:?}");

    // Each file has three pieces, and is too large to be copied to every node.
    let content = |number: u8| [vec![0], vec![number; 2_500_000]].concat();
    let datasets =
        [1, 2, 3].map(|it| share(&publisher, &format!("Fil {it}"), &content(it)).unwrap());
    cluster.wait_for_agreement(3).unwrap();
    let urls = datasets
        .each_ref()
        .map(|id| format!("{}/dataset/{id}/file/prov.bin", cluster.members[2].http));
    // One leaf gets the other's file through the hub.
    assert!(get(&urls[0]).unwrap() == content(1));
    let doctor = run_dela(&cluster, 1, &["doctor", "--json"]).1;
    assert!(
        ["hubs-too-few", "hubs-no-room", "is a leaf"].iter().all(|it| doctor.contains(it)),
        "{doctor}"
    );

    // The hub passes on no file of a hidden dataset or of a blocked agency.
    hub.hide(&datasets[1], "Personuppgifter").unwrap();
    assert!(format!("{:#}", get(&urls[1]).unwrap_err()).ends_with("503"));
    let blocked = vec![publisher.status().unwrap().value.agency];
    hub.set_policy(&NodePolicy { blocked, allowed: None }).unwrap();
    assert!(format!("{:#}", get(&urls[2]).unwrap_err()).ends_with("503"));
}
