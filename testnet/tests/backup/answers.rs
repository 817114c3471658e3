//! Restores for which too few members answer, or for which no member has anything.

use dela_protocol::api::Status;

use super::*;
use crate::governing::dela;

/// Returns three nodes, of which the first has published a dataset.
fn three_nodes() -> Scene {
    let cluster = Cluster::start(Path::new(PROGRAM), sample::agencies(3), None).unwrap();
    let mut scene = Scene::of(cluster);
    scene.publish("Badplatser");
    scene.cluster.wait_for_agreement(1).unwrap();
    scene
}

#[test]
fn a_restored_node_names_the_silent_member_until_a_person_accepts_the_loss() {
    let mut scene = three_nodes();
    let silent = scene.cluster.members[2].client.status().unwrap().value.agency_name;
    scene.back_up();
    scene.stop(2);
    scene.restore();

    let named = format!("No answer from: {silent}.");
    let is_waiting = |status: &Status| {
        status.reason.as_ref().is_some_and(|it| it.contains(&named) && it.contains("--accept-loss"))
    };
    scene.start(NodeState::Recovering);
    scene.cluster.wait_for(0, "the silent member's name", is_waiting).unwrap();
    scene.assert_doctor(1, &[&named, "dela resume --accept-loss"]);

    // Neither the usual last step of a restore nor a restart accepts the risk.
    dela(&scene.cluster, 0, &["resume"]);
    scene.stop(0);
    scene.start(NodeState::Recovering);
    scene.cluster.wait_for(0, "the silent member's name", is_waiting).unwrap();

    dela(&scene.cluster, 0, &["resume", "--accept-loss"]);
    scene.cluster.wait_for(0, "readiness", |status| status.state == NodeState::Ready).unwrap();
    scene.publish("Lekplatser");
}

#[test]
fn members_that_are_all_restored_continue_from_their_backups() {
    let mut scene = three_nodes();
    for index in 0..3 {
        scene.data.clone_from(&scene.cluster.members[index].data);
        scene.tar = scene.cluster.folder().join(format!("{index}.tar"));
        scene.back_up();
        scene.stop(index);
        fs::remove_dir_all(&scene.data).unwrap();
        assert!(scene.delad("restore", &scene.tar).status.success());
    }

    scene.data.clone_from(&scene.cluster.members[0].data);
    scene.start(NodeState::Recovering);
    let (_, printed) = scene.doctor();
    assert!(printed.contains("The copies cannot be checked"), "{printed}");

    scene.cluster.launch(1).unwrap();
    scene.cluster.launch(2).unwrap();
    scene.cluster.wait_for_agreement(1).unwrap();
}
