//! Restores for which too few members answer, or for which no member has anything.

use dela_protocol::api::NodeState;

use super::{assert_doctor_fails_with, run_doctor};
use crate::nodes::{Node, start_open_federation};
use crate::outcome::assert_contains;

/// Starts three nodes, of which the first has published a dataset.
fn start_three_nodes_with_one_dataset() -> [Node; 3] {
    let nodes = start_open_federation();
    nodes[0].publish("Badplatser");
    nodes[0].wait_until_all_agree_on_datasets(1);
    nodes
}

fn wait_for_reason_with(node: &Node, texts: &[&str]) {
    node.wait_for_status("the silent member's name", |status| {
        status.reason.as_ref().is_some_and(|reason| texts.iter().all(|text| reason.contains(text)))
    });
}

#[test]
fn a_restored_node_names_the_silent_member_until_a_person_accepts_the_loss() {
    let [node, _answering, silent] = start_three_nodes_with_one_dataset();
    let no_answer = format!("No answer from: {}.", silent.status().agency_name);
    node.back_up_to("backup.tar");
    silent.stop();

    node.lose_disk_and_restore("backup.tar");
    node.start_until(NodeState::Recovering);
    wait_for_reason_with(&node, &[&no_answer, "--accept-loss"]);
    assert_doctor_fails_with(&node, &[&no_answer, "dela resume --accept-loss"]);

    // Neither the usual last step of a restore nor a restart accepts the risk.
    node.dela(&["resume"]);
    node.stop();
    node.start_until(NodeState::Recovering);
    wait_for_reason_with(&node, &[&no_answer, "--accept-loss"]);

    node.dela(&["resume", "--accept-loss"]);
    node.wait_for_state(NodeState::Ready);
    node.publish("Lekplatser");
}

#[test]
fn members_that_are_all_restored_continue_from_their_backups() {
    let [first, second, third] = start_three_nodes_with_one_dataset();
    for (node, backup) in [(&first, "0.tar"), (&second, "1.tar"), (&third, "2.tar")] {
        node.back_up_to(backup);
        node.stop();
        node.lose_disk_and_restore(backup);
    }

    first.start_until(NodeState::Recovering);
    assert_contains(&run_doctor(&first).stdout, "The copies cannot be checked");

    second.launch();
    third.launch();
    first.wait_until_all_agree_on_datasets(1);
}
