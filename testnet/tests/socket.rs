//! A real node that listens on a Unix socket, as a hosted agency's does.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::io::{Read as _, Write as _};
use std::os::unix::net::UnixStream;
use std::process::Command;

use dela_testnet::cluster::PATIENCE;
use dela_testnet::model::system::poll;

use crate::nodes::{Node, prepare_single_node};
use crate::outcome::{PROGRAM, run};

/// Returns the status of an operator's request that a proxy forwards for a client.
fn status_of_forwarded_request(node: &Node, socket: &str, client: &str, path: &str) -> String {
    let token = node.operator_token();
    let mut stream = UnixStream::connect(socket).unwrap();
    let request = format!(
        "GET {path} HTTP/1.1\r\nHost: aby.example\r\nX-Forwarded-For: {client}\r\n\
         Authorization: Bearer {token}\r\nConnection: close\r\n\r\n"
    );
    stream.write_all(request.as_bytes()).unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).unwrap();
    response.split(' ').nth(1).unwrap().to_owned()
}

fn wait_until_dela_lists_tokens_through(socket: &str, node: &Node) {
    let mut command = Command::new(PROGRAM);
    command.args(["client", "--", "--node", &format!("unix:{socket}"), "token", "list"]);
    command.env("DELA_TOKEN_FILE", node.data.join("token"));

    let list_tokens = || {
        let outcome = run(&mut command);
        anyhow::ensure!(outcome.code == Some(0), "{outcome:?}");
        Ok(())
    };
    poll(PATIENCE, list_tokens).unwrap();
}

#[test]
fn the_client_and_backups_use_the_socket_and_staff_networks_still_apply() {
    let node = prepare_single_node();
    let socket = node.work_file("http.sock");
    node.member().other_settings = vec![
        format!("http_socket = '{socket}'"),
        "public_url = 'https://aby.example'".to_owned(),
        "staff_networks = ['192.0.2.0/24']".to_owned(),
    ];
    let (staff, outsider) = ("192.0.2.7", "198.51.100.1");

    node.launch();

    wait_until_dela_lists_tokens_through(&socket, &node);
    assert!(node.client.status().is_err(), "it must not listen on its port too");
    node.back_up_to("backup.tar");
    for path in ["/api/v1/tokens", "/metrics"] {
        assert_eq!(status_of_forwarded_request(&node, &socket, staff, path), "200", "{path}");
        assert_eq!(status_of_forwarded_request(&node, &socket, outsider, path), "403", "{path}");
    }
}
