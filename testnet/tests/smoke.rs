//! Smoke tests with a few real processes: starting a federation, and recovering after one of its
//! nodes is killed.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::path::Path;
use std::process::Command;

use dela_cli::{PublishOptions, SearchQuery};
use dela_protocol::api::{NewDataset, Status};
use dela_protocol::dcat::Text;
use dela_testnet::cluster::Cluster;
use dela_testnet::sample::SampleFile;
use dela_testnet::{sample, up};

const PROGRAM: &str = env!("CARGO_BIN_EXE_dela-testnet");

fn swedish(text: &str) -> Vec<Text> {
    vec![Text { text: text.to_owned(), language: Some("sv".to_owned()) }]
}

#[test]
fn a_federation_starts_converges_and_stops() {
    let output = Command::new(PROGRAM).args(["up", "--once", "--json"]).output().unwrap();
    let messages = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{messages}");
    let line = String::from_utf8(output.stdout).unwrap();
    assert_eq!(line.lines().count(), 1, "{line}");
    let ready: serde_json::Value = serde_json::from_str(&line).unwrap();
    assert_eq!(ready["nodes"].as_array().unwrap().len(), 3);
    assert_eq!(ready["root"].as_str().unwrap().len(), 64);
    assert!(ready["converged_ms"].as_u64().unwrap() > 0);
    assert_eq!(ready["combined_tables"].as_array().unwrap().len(), 2);
}

#[test]
fn the_samples_are_combined_at_two_nodes_and_not_doubled_by_a_third() {
    let folder = tempfile::tempdir().unwrap();
    let count = |nodes: &str| {
        let up = ["up", "--once", "--nodes", nodes, "--data", folder.path().to_str().unwrap()];
        let output = Command::new(PROGRAM).args(up).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        let printed = String::from_utf8(output.stdout).unwrap();
        assert_eq!(printed.matches("/specification/").count(), 2, "{printed}");
        let number = printed.split_once(" datasets)").unwrap().0.rsplit_once('(').unwrap().1;
        number.parse::<usize>().unwrap()
    };
    let third = sample::agencies(3)[2].catalogue.unwrap().matches("a dcat:Dataset ").count();
    assert_eq!(count("2") + third, count("3"));
}

#[test]
fn a_restarted_federation_keeps_an_imported_catalogue() {
    let folder = tempfile::tempdir().unwrap();
    let agencies = sample::agencies(3);
    let other = agencies[1].catalogue.unwrap();
    let mut cluster =
        Cluster::start(Path::new(PROGRAM), agencies[..2].to_vec(), Some(folder.path())).unwrap();
    let imported = up::import(&cluster.members[0].client, other).unwrap().datasets;
    cluster.wait_for_agreement(imported).unwrap();
    drop(cluster);

    let up = ["up", "--once", "--data", folder.path().to_str().unwrap()];
    let output = Command::new(PROGRAM).args(up).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    // The first node keeps the imported catalogue instead of its own sample.
    let of = |place: usize| {
        let catalogue = agencies[place].catalogue.unwrap();
        u64::try_from(catalogue.matches("a dcat:Dataset ").count()).unwrap()
    };
    let neighbours = u64::try_from(sample::joined::neighbour_datasets().len()).unwrap();
    // The samples also have one dataset that is listed for an organisation without a node.
    let listed = 1;
    let datasets = format!("({} datasets)", imported + of(1) + of(2) + neighbours + listed);
    let printed = String::from_utf8(output.stdout).unwrap();
    assert!(printed.contains(&datasets), "{printed}");
}

#[test]
fn a_killed_node_catches_up_and_a_late_one_holds_everything() {
    let agencies = sample::agencies(4);
    let mut cluster = Cluster::start(Path::new(PROGRAM), agencies[..3].to_vec(), None).unwrap();
    let catalogue = agencies[0].catalogue.unwrap();
    let first = up::import(&cluster.members[0].client, catalogue).unwrap();
    assert!(first.datasets >= 30 && first.created >= first.datasets);
    cluster.wait_for_agreement(first.datasets).unwrap();

    cluster.members[1].kill().unwrap();
    let dataset = NewDataset {
        title: swedish("Isläget på Storsjöns vikar"),
        description: swedish("När isen lägger sig och när den går upp."),
        ..NewDataset::default()
    };
    let published =
        cluster.members[0].client.publish(&dataset, PublishOptions::default()).unwrap().value;
    cluster.restart(1).unwrap();
    cluster.wait_for_agreement(first.datasets + 1).unwrap();
    let query = SearchQuery { words: "isläget".to_owned(), ..SearchQuery::default() };
    let found = cluster.members[1].client.search(&query).unwrap().value;
    assert_eq!(found.datasets[0].id, published.id);
    assert!(found.datasets[0].verified);

    cluster.add(agencies[3].clone()).unwrap();
    let statuses = cluster.wait_for_agreement(first.datasets + 1).unwrap();
    assert_eq!(statuses.len(), 4);
}

#[test]
fn other_nodes_serve_a_file_even_after_its_publisher_is_gone() {
    let agencies = sample::agencies(3);
    let mut cluster = Cluster::start(Path::new(PROGRAM), agencies.clone(), None).unwrap();
    let client = &cluster.members[0].client;
    let datasets = up::import(client, agencies[0].catalogue.unwrap()).unwrap().datasets;
    let file = &agencies[0].files[0];
    up::share(client, file).unwrap();
    cluster.wait_for_agreement(datasets).unwrap();
    assert_eq!(fetch(&cluster, 1, file).unwrap(), file.bytes);
    cluster.wait_for(2, "to know both others", |status| status.peers == 2).unwrap();
    cluster.members[0].kill().unwrap();
    assert_eq!(fetch(&cluster, 2, file).unwrap(), file.bytes, "it comes from the copy");
}

/// Fetches a file of the samples from a node.
fn fetch(cluster: &Cluster, member: usize, file: &SampleFile) -> anyhow::Result<Vec<u8>> {
    let client = &cluster.members[member].client;
    let id = client.datasets_with_iri(file.dataset)?.value.datasets[0].id;
    let mut bytes = Vec::new();
    client.file(&id.to_string(), file.name)?.read_to_end(&mut bytes)?;
    Ok(bytes)
}

#[test]
fn a_removed_file_is_deleted_from_the_caches_of_other_nodes() {
    let agencies = sample::agencies(3);
    let mut cluster = Cluster::start(Path::new(PROGRAM), agencies.clone(), None).unwrap();
    let client = cluster.members[0].client.clone();
    let datasets = up::import(&client, agencies[0].catalogue.unwrap()).unwrap().datasets;
    let [gone, kept, ..] = agencies[0].files else { panic!("two files") };
    let share = |file: &SampleFile| {
        up::share(&client, file).unwrap();
        let id = client.datasets_with_iri(file.dataset).unwrap().value.datasets[0].id;
        client.dataset(&id.to_string()).unwrap().value.files[0].editions[0].file.to_string()
    };
    let copy_gone = share(gone);
    let copy_kept = share(kept);
    cluster.wait_for_agreement(datasets).unwrap();
    for member in [1, 2] {
        for file in [gone, kept] {
            assert_eq!(fetch(&cluster, member, file).unwrap(), file.bytes);
        }
        assert!(cluster.members[member].data.join("copies").join(&copy_gone).exists());
    }
    client.take_back(gone.dataset, gone.name).unwrap();
    for member in [1, 2] {
        let copies = cluster.members[member].data.join("copies");
        let is_gone = |_: &Status| !copies.join(&copy_gone).exists();
        cluster.wait_for(member, "the copy to go", is_gone).unwrap();
        assert!(copies.join(&copy_kept).exists(), "what the agency still shares stays");
    }
}

#[test]
fn the_same_import_twice_changes_nothing() {
    let agencies = sample::agencies(2);
    let mut cluster = Cluster::start(Path::new(PROGRAM), agencies.clone(), None).unwrap();
    let catalogue = agencies[0].catalogue.unwrap();
    let first = up::import(&cluster.members[0].client, catalogue).unwrap();
    let before = cluster.wait_for_agreement(first.datasets).unwrap();
    let second = up::import(&cluster.members[0].client, catalogue).unwrap();
    assert_eq!((second.created, second.changed, second.withdrawn), (0, 0, 0));
    assert_eq!(second.unchanged, first.created);
    assert_eq!(second.position, first.position);
    let after = cluster.wait_for_agreement(first.datasets).unwrap();
    assert_eq!(before[0].root, after[0].root);
    assert_eq!(before[0].position, after[0].position);
}

#[test]
fn a_node_with_nothing_but_its_keys_gets_its_catalogue_back_before_it_signs() {
    let agencies = sample::agencies(2);
    let mut cluster = Cluster::start(Path::new(PROGRAM), agencies.clone(), None).unwrap();
    let catalogue = agencies[0].catalogue.unwrap();
    let first = up::import(&cluster.members[0].client, catalogue).unwrap();
    let before = cluster.wait_for_agreement(first.datasets).unwrap();

    cluster.members[0].kill().unwrap();
    let data = cluster.members[0].data.clone();
    for folder in ["store", "search"] {
        fs::remove_dir_all(data.join(folder)).unwrap();
    }
    fs::remove_file(data.join("high-water")).unwrap();
    cluster.restart(0).unwrap();
    let after = cluster.wait_for_agreement(first.datasets).unwrap();
    assert_eq!(after[0].root, before[0].root);
    assert_eq!(after[0].position, before[0].position);

    let dataset = NewDataset {
        title: swedish("Isläget på Storsjöns vikar"),
        description: swedish("När isen lägger sig och när den går upp."),
        ..NewDataset::default()
    };
    cluster.members[0].client.publish(&dataset, PublishOptions::default()).unwrap();
    let last = cluster.wait_for_agreement(first.datasets + 1).unwrap();
    // After a recovery, an agency continues in a new epoch.
    assert_eq!(last[0].position.map(|position| position.epoch), Some(1));
}

#[test]
fn nodes_connect_over_websockets_on_the_http_port() {
    let mut cluster = Cluster::prepare(Path::new(PROGRAM), sample::agencies(2), None).unwrap();
    let http = cluster.members[0].http.trim_start_matches("http://").to_owned();
    let port = http.rsplit_once(':').unwrap().1;
    cluster.members[0].peers.clear();
    cluster.members[1].peers = vec![format!("/ip4/127.0.0.1/tcp/{port}/ws")];
    cluster.start_all().unwrap();
    let catalogue = cluster.members[1].sample.catalogue.unwrap();
    cluster.wait_for_peers(1).unwrap();
    let imported = up::import(&cluster.members[1].client, catalogue).unwrap();
    cluster.wait_for_agreement(imported.datasets).unwrap();
    let peers = cluster.members[0].client.peers().unwrap().value.peers;
    assert!(peers.iter().any(|peer| peer.address.ends_with("/ws") && !peer.outbound), "{peers:?}");

    // A browser sends `Origin` when it opens a WebSocket, and is refused.
    let ask = |origin: &str| {
        let mut stream = TcpStream::connect(&http).unwrap();
        write!(
            stream,
            "GET / HTTP/1.1\r\nHost: {http}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\
             Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n{origin}\r\n"
        )
        .unwrap();
        // Twelve bytes are the protocol and the status code.
        let mut status = [0; 12];
        stream.read_exact(&mut status).unwrap();
        String::from_utf8(status.to_vec()).unwrap()
    };
    assert_eq!(ask(""), "HTTP/1.1 101");
    assert_eq!(ask("Origin: https://elsewhere.example\r\n"), "HTTP/1.1 400");
}
