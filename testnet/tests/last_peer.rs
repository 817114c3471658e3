//! Restarts of a node whose peers have left, with real processes.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::path::Path;

use dela_os::data_folder::PEERS_GONE;
use dela_protocol::api::{CouncilReport, NewFederation, NodeState, StandingView};
use dela_testnet::cluster::Cluster;
use dela_testnet::{national, sample};

use crate::governing::dela;

const PROGRAM: &str = env!("CARGO_BIN_EXE_dela-testnet");

/// Restarts a node, and waits until it is in this state.
fn reboot(cluster: &mut Cluster, index: usize, state: NodeState) {
    cluster.members[index].stop().unwrap();
    cluster.launch(index).unwrap();
    cluster.wait_for(index, "the node's state", |status| status.state == state).unwrap();
}

fn publish(cluster: &Cluster, title: &str) {
    dela(cluster, 0, &["publish", "--title", title, "--description", "Ett prov."]);
}

#[test]
fn the_last_member_publishes_after_a_reboot() {
    let mut cluster = Cluster::prepare_alone(Path::new(PROGRAM), sample::agencies(2)).unwrap();
    cluster.start_all().unwrap();
    let invitation = national::found(&mut cluster, 1, NewFederation::named("Pilot")).unwrap();
    cluster.wait_for(1, "a start", |_| true).unwrap();
    cluster.members[1].client.join(&invitation).unwrap();
    cluster.wait_for_council(0, "the application", |it| it.applications.len() == 1).unwrap();
    dela(&cluster, 0, &["federation", "admit", "--all", "--yes"]);
    publish(&cluster, "Badplatser");
    cluster.wait_for_agreement(1).unwrap();

    dela(&cluster, 1, &["federation", "resign", "--yes"]);
    let has_resigned = |council: &CouncilReport| {
        council.members.iter().any(|member| member.standing == StandingView::Resigned)
    };
    cluster.wait_for_council(0, "the resignation", has_resigned).unwrap();
    cluster.members[1].stop().unwrap();

    // The node still has its former peer in its settings.
    cluster.members[0].peers = vec![cluster.members[1].p2p.clone()];
    reboot(&mut cluster, 0, NodeState::Ready);
    publish(&cluster, "Lekplatser");
}

#[test]
fn a_catalogue_reset_lasts_until_a_peer_responds() {
    let mut cluster = Cluster::start(Path::new(PROGRAM), sample::agencies(3), None).unwrap();
    cluster.wait_for_agreement(0).unwrap();
    cluster.members[1].stop().unwrap();
    cluster.members[0].stop().unwrap();
    // The third node has no reset, and can reach only the stopped second one.
    let stopped = cluster.members[1].p2p.clone();
    let control = &mut cluster.members[2];
    control.stop().unwrap();
    control.wipe(&["address-book"]).unwrap();
    control.p2p.clear();
    control.peers = vec![stopped];
    reboot(&mut cluster, 2, NodeState::Confirming);

    // After one reset, the first node is ready at later starts too.
    let with_reset = ["sh", "-c", "exec \"$@\" --reset-catalogue", "sh"];
    cluster.members[0].wrapper = with_reset.map(str::to_owned).to_vec();
    reboot(&mut cluster, 0, NodeState::Ready);
    cluster.members[0].wrapper.clear();
    reboot(&mut cluster, 0, NodeState::Ready);
    publish(&cluster, "Badplatser");
    let control = cluster.members[2].client.status().unwrap().value;
    assert_eq!(control.state, NodeState::Confirming, "it has waited longer, and still must");

    // A peer returns, which ends the reset.
    cluster.launch(1).unwrap();
    cluster.wait_for_agreement(1).unwrap();
    let declaration = cluster.members[0].data.join(PEERS_GONE);
    cluster.wait_for(0, "the reset to end", |_| !declaration.exists()).unwrap();
}
