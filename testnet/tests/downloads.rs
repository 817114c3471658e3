//! File downloads between nodes: which peers may fetch a file, and that concurrent visitors of a
//! node share one download.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::io::Read as _;
use std::path::Path;
use std::sync::Barrier;
use std::thread;

use dela_cli::{Client, ClientError, PublishOptions, Upload};
use dela_protocol::api::{CouncilReport, InvitationText, NewDataset};
use dela_protocol::dcat::Text;
use dela_testnet::cluster::Cluster;
use dela_testnet::sample;

use crate::governing::{dela, join, name, read};

const PROGRAM: &str = env!("CARGO_BIN_EXE_dela-testnet");

/// Publishes a dataset with these files, and returns its id.
fn publish(client: &Client, files: &[(&str, &[u8])]) -> String {
    let text = vec![Text { text: "Provtagning".to_owned(), language: Some("sv".to_owned()) }];
    let new = NewDataset { title: text.clone(), description: text, ..NewDataset::default() };
    let id = client.publish(&new, PublishOptions::default()).unwrap().value.id.to_string();
    for &(name, mut body) in files {
        let bytes = u64::try_from(body.len()).unwrap();
        let upload =
            Upload { bytes, body: &mut body, media_type: "text/csv", format: None, base: None };
        client.put(&id, name, false, None, upload).unwrap();
    }
    id
}

fn wait_for_files(cluster: &mut Cluster, index: usize, id: &str, count: usize) {
    let client = cluster.members[index].client.clone();
    let are_listed = || client.dataset(id).is_ok_and(|view| view.value.files.len() == count);
    cluster.wait_for(index, "the files to be listed", |_| are_listed()).unwrap();
}

fn fetch(client: &Client, id: &str, name: &str) -> Result<Vec<u8>, ClientError> {
    let mut bytes = Vec::new();
    client.file(id, name)?.read_to_end(&mut bytes).unwrap();
    Ok(bytes)
}

#[test]
fn a_peer_that_may_not_read_records_gets_no_files() {
    let mut cluster = Cluster::prepare_alone(Path::new(PROGRAM), sample::agencies(3)).unwrap();
    for index in 0..3 {
        // A member with room would fetch both files while it may still read.
        cluster.members[index].replica_settings = vec!["room_bytes = 0".to_owned()];
        cluster.launch(index).unwrap();
        cluster.wait_for(index, "the node to answer", |_| true).unwrap();
    }
    dela(&cluster, 0, &["federation", "amend", "--guests-read", "false", "--yes"]);
    let files: [(&str, &[u8]); 2] =
        [("a.csv", b"Plats;Halt\nA;1\n"), ("b.csv", b"Plats;Halt\nB;2\n")];
    let id = publish(&cluster.members[0].client, &files);
    let invited: InvitationText = read(&cluster, 0, &["federation", "invite"]);
    for index in [1, 2] {
        join(&cluster, index, &invited.invitation);
    }
    let both_apply = |report: &CouncilReport| report.applications.len() == 2;
    cluster.wait_for_council(0, "the applications", both_apply).unwrap();
    for index in [1, 2] {
        dela(&cluster, 0, &["federation", "admit", &name(&cluster, index), "--yes"]);
        wait_for_files(&mut cluster, index, &id, 2);
        assert_eq!(fetch(&cluster.members[index].client, &id, "a.csv").unwrap(), files[0].1);
    }

    // One peer is revoked and the other blocked. Neither has fetched `b.csv` yet.
    let revoked = name(&cluster, 1);
    dela(&cluster, 0, &["federation", "revoke", &revoked, "--records", "purge", "--yes"]);
    dela(&cluster, 0, &["federation", "block", &name(&cluster, 2)]);
    for index in [1, 2] {
        let refused = fetch(&cluster.members[index].client, &id, "b.csv").unwrap_err();
        assert_eq!(refused.status(), Some(503), "node {index}: {refused}");
    }

    let blocked = cluster.members[2].client.status().unwrap().value.agency.to_string();
    dela(&cluster, 0, &["federation", "unblock", &blocked]);
    assert_eq!(fetch(&cluster.members[2].client, &id, "b.csv").unwrap(), files[1].1);
}

#[test]
fn concurrent_visitors_all_get_the_same_file() {
    const VISITORS: usize = 8;
    let mut cluster = Cluster::start(Path::new(PROGRAM), sample::agencies(2), None).unwrap();
    // Several pieces, so that the download outlasts the arrival of the requests.
    let file = vec![0; 3 * 1024 * 1024];
    let id = publish(&cluster.members[0].client, &[("karta.bin", &file)]);
    wait_for_files(&mut cluster, 1, &id, 1);
    let client = &cluster.members[1].client;
    let start = Barrier::new(VISITORS);
    thread::scope(|scope| {
        for _ in 0..VISITORS {
            scope.spawn(|| {
                start.wait();
                assert!(fetch(client, &id, "karta.bin").unwrap() == file);
            });
        }
    });
}
