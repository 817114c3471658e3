//! Restarts of a node whose peers have left, with real processes.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use dela_os::data_folder::PEERS_GONE;
use dela_protocol::api::{NewFederation, NodeState, StandingView};
use dela_testnet::national;

use crate::nodes::{Node, start_open_federation, start_separate_nodes};

/// Returns the founder and the other member of a new federation.
fn start_federation_of_two() -> [Node; 2] {
    let [founder, member] = start_separate_nodes();
    let invitation =
        national::found(&mut founder.cluster(), 1, NewFederation::named("Pilot")).unwrap();
    member.client.join(&invitation).unwrap();
    founder.wait_for_applications(1);
    founder.dela(&["federation", "admit", "--all", "--yes"]);
    [founder, member]
}

/// Lets a stopped node dial only one peer, and accept no connections.
fn restrict_to_one_peer(node: &Node, peer: &Node) {
    let mut settings = node.member();
    settings.wipe(&["address-book"]).unwrap();
    settings.p2p.clear();
    settings.peers = vec![peer.peer_address.clone()];
}

fn publish_with_dela(node: &Node, title: &str) {
    node.dela(&["publish", "--title", title, "--description", "Ett prov."]);
}

#[test]
fn the_last_member_publishes_after_a_reboot() {
    let [last, leaver] = start_federation_of_two();
    publish_with_dela(&last, "Badplatser");
    last.wait_until_all_agree_on_datasets(1);

    leaver.dela(&["federation", "resign", "--yes"]);
    last.wait_for_member_with_standing(StandingView::Resigned);
    leaver.stop();

    // The node still has its former peer in its settings.
    last.member().peers = vec![leaver.peer_address.clone()];
    last.stop();
    last.start_until(NodeState::Ready);
    publish_with_dela(&last, "Lekplatser");
}

#[test]
fn a_catalogue_reset_lasts_until_a_peer_responds() {
    let [node, peer, without_reset] = start_open_federation();
    node.wait_until_all_agree();
    for member in [&peer, &node, &without_reset] {
        member.stop();
    }
    restrict_to_one_peer(&without_reset, &peer);
    without_reset.start_until(NodeState::Confirming);

    node.start_with_catalogue_reset();
    node.stop();
    node.start_until(NodeState::Ready);
    publish_with_dela(&node, "Badplatser");
    assert_eq!(
        without_reset.status().state,
        NodeState::Confirming,
        "it has waited longer, and still must"
    );

    peer.launch();
    node.wait_until_all_agree_on_datasets(1);
    node.wait_until("the reset to end", || !node.data.join(PEERS_GONE).exists());
}
