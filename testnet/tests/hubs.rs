//! Hubs and leaves, with real nodes on loopback.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use dela_protocol::api::{NetworkRoles, NodePolicy};
use dela_testnet::cluster::free_ports;
use dela_testnet::national::{Shape, share};
use dela_testnet::scenario::{Options, Outcome, Report, hubs};

use crate::nodes::{Node, prepare_open_federation};
use crate::outcome::{PROGRAM, assert_contains_all};

#[test]
fn leaves_are_admitted_in_bulk_and_outlast_their_hubs() {
    let shape = Shape { nodes: 7, outbound_only: Some(3) };
    let outcome = hubs::play(&Options::new(PROGRAM.into()), shape, &mut Report::default());
    assert_eq!(outcome.unwrap(), Outcome::Passed);
}

/// Starts a hub without room, a node whose advertised port is closed, and one that declines.
fn start_hub_and_two_leaves() -> [Node; 3] {
    let [hub, unreachable, declining] = prepare_open_federation();
    let closed_port = free_ports(1).unwrap()[0];
    hub.member().peers.clear();
    unreachable.member().p2p.clear();
    unreachable.set_environment(&[&format!(
        "DELA_EXTERNAL_ADDRESSES=[\"/ip4/127.0.0.1/tcp/{closed_port}\"]"
    )]);
    declining.set_environment(&["DELA_HUB={decline=true}"]);
    for leaf in [&unreachable, &declining] {
        leaf.member().peers = vec![hub.peer_address.clone()];
    }

    hub.cluster().start_connected().unwrap();
    for (node, role) in [(&hub, "hub"), (&unreachable, "leaf"), (&declining, "leaf")] {
        node.wait_until(role, || {
            let roles: NetworkRoles = node.client.peers().unwrap().extension();
            roles.role.as_deref() == Some(role) && roles.leaves == 2
        });
    }
    [hub, unreachable, declining]
}

/// Returns a file of three pieces, which is too large to be copied to every node.
fn large_file(number: u8) -> Vec<u8> {
    [vec![0], vec![number; 2_500_000]].concat()
}

fn file_path(dataset: &str) -> String {
    format!("/dataset/{dataset}/file/prov.bin")
}

#[test]
fn a_hub_passes_on_only_the_files_that_it_would_serve() {
    let [hub, publishing_leaf, reading_leaf] = start_hub_and_two_leaves();
    let invited = publishing_leaf.client.invitation().unwrap().value.peers;
    assert!(invited.iter().all(|address| address.starts_with(&hub.peer_address)), "{invited:?}");
    let public = share(&publishing_leaf.client, "Fil 1", &large_file(1)).unwrap();
    let hidden = share(&publishing_leaf.client, "Fil 2", &large_file(2)).unwrap();
    let of_blocked_agency = share(&publishing_leaf.client, "Fil 3", &large_file(3)).unwrap();
    hub.wait_until_all_agree_on_datasets(3);

    assert!(reading_leaf.try_get(&file_path(&public)).unwrap() == large_file(1));
    assert_contains_all(
        &publishing_leaf.doctor_json(),
        &["hubs-too-few", "hubs-no-room", "is a leaf"],
    );

    hub.client.hide(&hidden, "Personuppgifter").unwrap();
    assert_eq!(reading_leaf.error_status_of(&file_path(&hidden)), Some(503));

    let policy = NodePolicy { blocked: vec![publishing_leaf.agency()], allowed: None };
    hub.client.set_policy(&policy).unwrap();
    assert_eq!(reading_leaf.error_status_of(&file_path(&of_blocked_agency)), Some(503));
}
