//! Outbound HTTP proxy: a node that can connect only through a proxy participates fully. The test
//! uses real processes.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::io::{self, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::thread;

use dela_testnet::cluster::Cluster;
use dela_testnet::{sample, up};

const PROGRAM: &str = env!("CARGO_BIN_EXE_dela-testnet");

/// Starts an HTTP proxy, and returns its URL and a log of the requested targets.
fn proxy() -> (String, Arc<Mutex<Vec<String>>>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = format!("http://{}", listener.local_addr().unwrap());
    let targets = Arc::new(Mutex::new(Vec::new()));
    let log = Arc::clone(&targets);
    thread::spawn(move || {
        for client in listener.incoming().map_while(Result::ok) {
            let log = Arc::clone(&log);
            thread::spawn(move || tunnel(client, &log));
        }
    });
    (address, targets)
}

fn tunnel(mut client: TcpStream, targets: &Mutex<Vec<String>>) -> io::Result<()> {
    // The head is read byte by byte, so that nothing of the tunnelled data is consumed.
    let mut head = Vec::new();
    while !head.ends_with(b"\r\n\r\n") {
        let mut byte = [0];
        client.read_exact(&mut byte)?;
        head.push(byte[0]);
    }
    let head = String::from_utf8(head).unwrap();
    let place = head.strip_prefix("CONNECT ").and_then(|rest| rest.split(' ').next()).unwrap();
    targets.lock().unwrap().push(place.to_owned());
    let mut node = TcpStream::connect(place)?;
    client.write_all(b"HTTP/1.1 200 Connection established\r\n\r\n")?;
    let mut from_node = node.try_clone()?;
    let mut to_client = client.try_clone()?;
    thread::spawn(move || io::copy(&mut from_node, &mut to_client));
    io::copy(&mut client, &mut node).map(drop)
}

#[test]
fn a_node_behind_an_http_proxy_takes_part_fully() {
    let mut cluster = Cluster::prepare(Path::new(PROGRAM), sample::agencies(2), None).unwrap();
    let (address, targets) = proxy();
    let place = cluster.members[0].http.trim_start_matches("http://").to_owned();
    let port = place.rsplit(':').next().unwrap().to_owned();
    // Neither node can discover another route to the other.
    for member in &mut cluster.members {
        member.discover = false;
        member.peers.clear();
    }
    cluster.members[1].proxy = Some(address);
    cluster.members[1].peers = vec![format!("/ip4/127.0.0.1/tcp/{port}/ws")];
    cluster.start_all().unwrap();
    cluster.wait_for_peers(1).unwrap();
    let mut datasets = 0;
    for member in &cluster.members {
        datasets += up::import(&member.client, member.sample.catalogue.unwrap()).unwrap().datasets;
    }
    cluster.wait_for_agreement(datasets).unwrap();
    let targets = targets.lock().unwrap();
    assert!(!targets.is_empty() && targets.iter().all(|one| *one == place), "{targets:?}");
}
