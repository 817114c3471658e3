//! A restored copy that runs beside its original: as a rehearsal, and by mistake.

use dela_protocol::api::NodeState;
use dela_testnet::sample;

use super::{FIRST_CSV, SECOND_CSV, run_dela_locally};
use crate::nodes::{Node, prepare_open_federation};
use crate::outcome::assert_contains;

/// Starts the original and its peer. A node believes only a peer that it has dialled itself.
fn start_original_and_peer() -> [Node; 2] {
    let [original, peer] = prepare_open_federation();
    peer.member().peers.clear();
    peer.member().discover = false;
    peer.launch();
    original.cluster().start_connected().unwrap();
    [original, peer]
}

/// Returns the id of a new dataset with this file, once the peer has it.
fn publish_with_file(node: &Node, name: &str, content: &str) -> String {
    let dataset = node.publish("Badvatten");
    node.upload_csv(&dataset, name, content);
    node.wait_until_all_agree_on_datasets(1);
    dataset
}

/// Backs a node up, and restores the backup with these options into a new node's folder.
fn restore_copy_of(original: &Node, options: &[&str]) -> Node {
    original.back_up_to("backup.tar");
    let copy = original.prepare_another_node(sample::agencies(3).remove(2));
    let same_agency = original.member().sample.clone();
    copy.member().sample = same_agency;
    copy.delad(&[&["restore"], options, &[&original.work_file("backup.tar")]].concat());
    copy
}

/// Waits until a copy refuses to publish, because it has heard of its original.
fn wait_until_held(copy: &Node) {
    copy.wait_for_status("the hold", |status| {
        status.reason.as_ref().is_some_and(|reason| reason.contains("--only-node"))
    });
}

#[test]
fn a_copy_that_hears_of_its_original_changes_nothing_until_a_person_confirms_it() {
    let [original, _peer] = start_original_and_peer();
    let dataset = publish_with_file(&original, "prover.csv", FIRST_CSV);
    let erase = ["remove", &dataset, "prover.csv", "--personal-data", "--yes"];
    let withdraw = ["withdraw", &dataset, "--reason", "Fel", "--yes"];

    let copy = restore_copy_of(&original, &[]);
    copy.launch();
    wait_until_held(&copy);
    run_dela_locally(&copy, &["resume"]).expect_success();
    for change in [erase, withdraw] {
        assert_contains(&run_dela_locally(&copy, &change).expect_failure().stderr, "second node");
    }
    assert_original_goes_on_with_a_warning(&original, &dataset);
    assert_eq!(original.download_text(&dataset, "prover.csv").unwrap(), FIRST_CSV);

    // The original may be off for only a while, so the hold stays.
    original.stop();
    copy.kill_and_relaunch();
    wait_until_held(&copy);

    run_dela_locally(&copy, &["resume", "--only-node"]).expect_success();
    copy.wait_for_state(NodeState::Ready);
    run_dela_locally(&copy, &erase).expect_success();
}

fn assert_original_goes_on_with_a_warning(original: &Node, dataset: &str) {
    original.wait_for_state(NodeState::Impaired);
    original.upload_csv(dataset, "annat.csv", SECOND_CSV);

    let removal = run_dela_locally(original, &["remove", dataset, "annat.csv", "--yes"]);

    assert_contains(&removal.expect_success().stderr, "second node");
}

#[test]
fn a_rehearsal_has_no_peers_whatever_its_settings_say_and_tells_every_visitor() {
    let [original, peer] = start_original_and_peer();
    let dataset = publish_with_file(&original, "prover.csv", FIRST_CSV);

    let rehearsal = restore_copy_of(&original, &["--rehearsal"]);
    rehearsal.launch_with_arguments(&format!("--http {}", rehearsal.host_and_port()));
    rehearsal.wait_for_state(NodeState::Ready);

    assert_eq!(rehearsal.download_text(&dataset, "prover.csv").unwrap(), FIRST_CSV);
    for path in ["/", "/share/sign-in", "/no-such-page"] {
        assert_contains(&english_page(&rehearsal, path), "Rehearsal: this is a restored backup");
    }

    let erase = ["remove", &dataset, "prover.csv", "--personal-data", "--yes"];
    run_dela_locally(&rehearsal, &erase).expect_success();
    assert_eq!(rehearsal.status().peers, 0);
    assert!(rehearsal.status().addresses.is_empty());
    assert_eq!(original.download_text(&dataset, "prover.csv").unwrap(), FIRST_CSV);
    assert_eq!(peer.download_text(&dataset, "prover.csv").unwrap(), FIRST_CSV);
}

/// Returns a page as a browser gets it, whatever its status is.
fn english_page(node: &Node, path: &str) -> String {
    let request = ureq::get(format!("{}{path}?lang=en", node.url)).header("accept", "text/html");
    let response = request.config().proxy(None).http_status_as_error(false).build().call();
    response.unwrap().into_body().read_to_string().unwrap()
}
