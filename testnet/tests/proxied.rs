//! Outbound HTTP proxy: a node that can connect only through a proxy participates fully. The test
//! uses real processes.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::io::{self, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::thread;

use crate::nodes::prepare_open_federation;

/// Starts an HTTP proxy, and returns its URL and a log of the requested targets.
fn start_logging_proxy() -> (String, Arc<Mutex<Vec<String>>>) {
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
    let [public, proxied] = prepare_open_federation();
    let (proxy_url, requested_targets) = start_logging_proxy();
    // Neither node can discover another route to the other.
    for node in [&public, &proxied] {
        node.member().discover = false;
        node.member().peers.clear();
    }
    proxied.member().proxy = Some(proxy_url);
    proxied.member().peers = vec![public.websocket_address()];

    public.launch();
    proxied.launch();
    proxied.wait_for_peers();
    let datasets =
        public.import_sample_catalogue().datasets + proxied.import_sample_catalogue().datasets;
    proxied.wait_until_all_agree_on_datasets(datasets);

    let targets = requested_targets.lock().unwrap();
    assert!(!targets.is_empty());
    assert!(targets.iter().all(|target| target == public.host_and_port()), "{targets:?}");
}
