//! Smoke tests with a few real processes: starting a federation, and recovering after one of its
//! nodes is killed.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::path::{Path, PathBuf};

use dela_testnet::cluster::Cluster;
use dela_testnet::sample::{Sample, SampleFile};
use dela_testnet::{sample, up};
use serde_json::Value;

use crate::nodes::{Node, nodes_of, prepare_open_federation, start_open_federation};
use crate::outcome::{PROGRAM, assert_contains, run_testnet};

#[test]
fn a_federation_starts_converges_and_stops() {
    let printed = run_testnet(&["up", "--once", "--json"]).expect_success().stdout;

    assert_eq!(printed.lines().count(), 1, "{printed}");
    let summary: Value = serde_json::from_str(&printed).unwrap();
    assert_eq!(summary["nodes"].as_array().unwrap().len(), 3);
    assert_eq!(summary["root"].as_str().unwrap().len(), 64);
    assert!(summary["converged_ms"].as_u64().unwrap() > 0);
    assert_eq!(summary["combined_tables"].as_array().unwrap().len(), 2);
}

fn datasets_in_catalogue_of(agency: &Sample) -> u64 {
    u64::try_from(agency.catalogue.unwrap().matches("a dcat:Dataset ").count()).unwrap()
}

/// Returns the number of datasets that the summary of `up` states.
fn datasets_in_summary(summary: &str) -> u64 {
    let (before, _) = summary.split_once(" datasets)").unwrap();
    before.rsplit_once('(').unwrap().1.parse().unwrap()
}

#[test]
fn the_samples_are_combined_at_two_nodes_and_not_doubled_by_a_third() {
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path().to_str().unwrap();

    let with_two =
        run_testnet(&["up", "--once", "--nodes", "2", "--data", data]).expect_success().stdout;
    let with_three =
        run_testnet(&["up", "--once", "--nodes", "3", "--data", data]).expect_success().stdout;

    for summary in [&with_two, &with_three] {
        assert_eq!(summary.matches("/specification/").count(), 2, "{summary}");
    }
    let of_third_agency = datasets_in_catalogue_of(&sample::agencies(3)[2]);
    assert_eq!(datasets_in_summary(&with_three), datasets_in_summary(&with_two) + of_third_agency);
}

/// Runs two nodes in a folder, until both have a catalogue that the first imports. Returns its
/// number of datasets.
fn import_at_first_node_and_stop(folder: &Path, catalogue: &str) -> u64 {
    let cluster = Cluster::start(Path::new(PROGRAM), sample::agencies(2), Some(folder)).unwrap();
    let [first, _second] = nodes_of(cluster);
    let imported = up::import(&first.client, catalogue).unwrap().datasets;
    first.wait_until_all_agree_on_datasets(imported);
    imported
}

#[test]
fn a_restarted_federation_keeps_an_imported_catalogue() {
    let folder = tempfile::tempdir().unwrap();
    let agencies = sample::agencies(3);
    let imported = import_at_first_node_and_stop(folder.path(), agencies[1].catalogue.unwrap());

    let restart = run_testnet(&["up", "--once", "--data", folder.path().to_str().unwrap()]);

    // The first node keeps the imported catalogue instead of its own sample.
    let of_other_nodes =
        datasets_in_catalogue_of(&agencies[1]) + datasets_in_catalogue_of(&agencies[2]);
    let of_neighbours = u64::try_from(sample::joined::neighbour_datasets().len()).unwrap();
    let listed_without_a_node = 1;
    let total = imported + of_other_nodes + of_neighbours + listed_without_a_node;
    assert_contains(&restart.expect_success().stdout, &format!("({total} datasets)"));
}

#[test]
fn a_killed_node_catches_up_and_a_late_one_holds_everything() {
    let [publisher, killed, _third] = start_open_federation();
    let import = publisher.import_sample_catalogue();
    assert!(import.datasets >= 30);
    assert!(import.created >= import.datasets);
    publisher.wait_until_all_agree_on_datasets(import.datasets);

    killed.kill();
    let missed = publisher.publish("Isläget på Storsjöns vikar");
    killed.launch();
    publisher.wait_until_all_agree_on_datasets(import.datasets + 1);
    let found = &killed.search("isläget").datasets[0];
    assert_eq!(found.id.to_string(), missed);
    assert!(found.verified);

    publisher.cluster().add(sample::agencies(4).remove(3)).unwrap();
    let statuses = publisher.wait_until_all_agree_on_datasets(import.datasets + 1);
    assert_eq!(statuses.len(), 4);
}

/// Returns the id of the sample dataset to which a file belongs.
fn dataset_of(node: &Node, file: &SampleFile) -> String {
    node.client.datasets_with_iri(file.dataset).unwrap().value.datasets[0].id.to_string()
}

fn download_sample(node: &Node, file: &SampleFile) -> Vec<u8> {
    node.download(&dataset_of(node, file), file.name).unwrap()
}

/// Shares a sample file, and returns its path in another node's cache, below the data folder.
fn share_sample(publisher: &Node, file: &SampleFile) -> PathBuf {
    up::share(&publisher.client, file).unwrap();
    let files = publisher.client.dataset(&dataset_of(publisher, file)).unwrap().value.files;
    Path::new("copies").join(files[0].editions[0].file.to_string())
}

#[test]
fn other_nodes_serve_a_file_even_after_its_publisher_is_gone() {
    let [publisher, with_copy, without_copy] = start_open_federation();
    let datasets = publisher.import_sample_catalogue().datasets;
    let file = &sample::agencies(1)[0].files[0];
    share_sample(&publisher, file);
    publisher.wait_until_all_agree_on_datasets(datasets);
    assert_eq!(download_sample(&with_copy, file), file.bytes);
    without_copy.wait_for_status("to know both others", |status| status.peers == 2);

    publisher.kill();

    assert_eq!(download_sample(&without_copy, file), file.bytes);
}

#[test]
fn a_removed_file_is_deleted_from_the_caches_of_other_nodes() {
    let [publisher, readers @ ..] = start_open_federation::<3>();
    let datasets = publisher.import_sample_catalogue().datasets;
    let [removed, kept, ..] = sample::agencies(1)[0].files else { panic!("two files") };
    let copy_of_removed = share_sample(&publisher, removed);
    let copy_of_kept = share_sample(&publisher, kept);
    publisher.wait_until_all_agree_on_datasets(datasets);
    for reader in &readers {
        assert_eq!(download_sample(reader, removed), removed.bytes);
        assert_eq!(download_sample(reader, kept), kept.bytes);
        assert!(reader.data.join(&copy_of_removed).exists());
    }

    publisher.client.take_back(removed.dataset, removed.name).unwrap();

    for reader in &readers {
        reader.wait_until("the copy to go", || !reader.data.join(&copy_of_removed).exists());
        assert!(reader.data.join(&copy_of_kept).exists());
    }
}

#[test]
fn the_same_import_twice_changes_nothing() {
    let [node, _peer] = start_open_federation();
    let first = node.import_sample_catalogue();
    let before = node.wait_until_all_agree_on_datasets(first.datasets).remove(0);

    let second = node.import_sample_catalogue();

    assert_eq!(second.created, 0);
    assert_eq!(second.changed, 0);
    assert_eq!(second.withdrawn, 0);
    assert_eq!(second.unchanged, first.created);
    assert_eq!(second.position, first.position);
    let after = node.wait_until_all_agree_on_datasets(first.datasets).remove(0);
    assert_eq!(after.root, before.root);
    assert_eq!(after.position, before.position);
}

#[test]
fn a_node_with_nothing_but_its_keys_gets_its_catalogue_back_before_it_signs() {
    let [node, _peer] = start_open_federation();
    let datasets = node.import_sample_catalogue().datasets;
    let before = node.wait_until_all_agree_on_datasets(datasets).remove(0);

    node.kill();
    fs::remove_dir_all(node.data.join("store")).unwrap();
    fs::remove_dir_all(node.data.join("search")).unwrap();
    fs::remove_file(node.data.join("high-water")).unwrap();
    node.launch();

    let recovered = node.wait_until_all_agree_on_datasets(datasets).remove(0);
    assert_eq!(recovered.root, before.root);
    assert_eq!(recovered.position, before.position);

    node.publish("Isläget på Storsjöns vikar");
    let published = node.wait_until_all_agree_on_datasets(datasets + 1).remove(0);
    assert_eq!(published.position.unwrap().epoch, 1, "a recovery begins a new epoch");
}

/// Requests a WebSocket with these further header lines, and returns the start of the response.
fn request_websocket(node: &Node, headers: &str) -> String {
    let host = node.host_and_port();
    let mut stream = TcpStream::connect(host).unwrap();
    write!(
        stream,
        "GET / HTTP/1.1\r\nHost: {host}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\
         Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n{headers}\r\n"
    )
    .unwrap();

    // Twelve bytes are the protocol and the status code.
    let mut status = [0; 12];
    stream.read_exact(&mut status).unwrap();
    String::from_utf8(status.to_vec()).unwrap()
}

#[test]
fn nodes_but_not_browsers_connect_over_websockets_on_the_http_port() {
    let [listener, dialler] = prepare_open_federation();
    listener.member().peers.clear();
    dialler.member().peers = vec![listener.websocket_address()];

    listener.launch();
    dialler.launch();
    dialler.wait_for_peers();
    let datasets = dialler.import_sample_catalogue().datasets;
    listener.wait_until_all_agree_on_datasets(datasets);

    let peers = listener.client.peers().unwrap().value.peers;
    assert!(peers.iter().any(|peer| peer.address.ends_with("/ws") && !peer.outbound), "{peers:?}");

    let sent_by_browsers = "Origin: https://elsewhere.example\r\n";
    assert_eq!(request_websocket(&listener, ""), "HTTP/1.1 101");
    assert_eq!(request_websocket(&listener, sent_by_browsers), "HTTP/1.1 400");
}
