//! File downloads between nodes: which peers may fetch a file, and that concurrent visitors of a
//! node share one download.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::io::Read as _;
use std::sync::Barrier;
use std::thread;

use crate::nodes::{Node, prepare_separate_nodes, start_open_federation};

fn wait_for_listed_files(node: &Node, dataset: &str, count: usize) {
    let are_listed =
        || node.client.dataset(dataset).is_ok_and(|view| view.value.files.len() == count);
    node.wait_until("the files to be listed", are_listed);
}

/// A member with room would fetch every file while it may still read.
fn start_separate_nodes_without_replicas() -> [Node; 3] {
    let nodes = prepare_separate_nodes();
    for node in &nodes {
        node.member().replica_settings = vec!["room_bytes = 0".to_owned()];
        node.start();
    }
    nodes
}

fn invite_and_admit(founder: &Node, applicants: [&Node; 2]) {
    let invitation = founder.invitation();
    for applicant in applicants {
        applicant.join(&invitation);
    }
    founder.wait_for_applications(applicants.len());
    for applicant in applicants {
        founder.dela(&["federation", "admit", &applicant.name, "--yes"]);
    }
}

#[test]
fn a_peer_that_may_not_read_records_gets_no_files() {
    let [publisher, revoked, blocked] = start_separate_nodes_without_replicas();
    publisher.dela(&["federation", "amend", "--guests-read", "false", "--yes"]);
    let (content_a, content_b) = ("Plats;Halt\nA;1\n", "Plats;Halt\nB;2\n");
    let dataset = publisher.publish("Provtagning");
    publisher.upload_csv(&dataset, "a.csv", content_a);
    publisher.upload_csv(&dataset, "b.csv", content_b);

    invite_and_admit(&publisher, [&revoked, &blocked]);
    for peer in [&revoked, &blocked] {
        wait_for_listed_files(peer, &dataset, 2);
        assert_eq!(peer.download_text(&dataset, "a.csv").unwrap(), content_a);
    }

    publisher.dela(&["federation", "revoke", &revoked.name, "--records", "purge", "--yes"]);
    publisher.dela(&["federation", "block", &blocked.name]);
    for peer in [&revoked, &blocked] {
        let refusal = peer.download(&dataset, "b.csv").unwrap_err();
        assert_eq!(refusal.status(), Some(503), "{}: {refusal}", peer.name);
    }

    publisher.dela(&["federation", "unblock", &blocked.agency_id()]);
    assert_eq!(blocked.download_text(&dataset, "b.csv").unwrap(), content_b);
}

/// Returns what each of `visitors` gets when all request a file at the same moment.
fn download_at_once(node: &Node, dataset: &str, name: &str, visitors: usize) -> Vec<Vec<u8>> {
    let client = &node.client;
    let start = Barrier::new(visitors);
    let download = || {
        start.wait();
        let mut content = Vec::new();
        client.file(dataset, name).unwrap().read_to_end(&mut content).unwrap();
        content
    };
    thread::scope(|scope| {
        let threads: Vec<_> = (0..visitors).map(|_| scope.spawn(download)).collect();
        threads.into_iter().map(|thread| thread.join().unwrap()).collect()
    })
}

#[test]
fn concurrent_visitors_all_get_the_same_file() {
    let [publisher, other] = start_open_federation();
    // Several pieces, so that the download outlasts the arrival of the requests.
    let content = vec![0; 3 * 1024 * 1024];
    let dataset = publisher.publish("Provtagning");
    publisher.upload_csv(&dataset, "karta.bin", &content);
    wait_for_listed_files(&other, &dataset, 1);
    let visitors = 8;

    let downloads = download_at_once(&other, &dataset, "karta.bin", visitors);

    assert!(downloads.iter().all(|download| *download == content));
}
