//! A real node that listens on a Unix socket, as a hosted agency's does.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::io::{Read as _, Write as _};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::Command;

use dela_testnet::cluster::{Cluster, PATIENCE};
use dela_testnet::model::system::poll;
use dela_testnet::sample;

const PROGRAM: &str = env!("CARGO_BIN_EXE_dela-testnet");

/// Returns the status of a request that a proxy forwards for a client.
fn status_for(socket: &Path, client: &str, path: &str, token: &str) -> String {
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

#[test]
fn the_client_and_backups_use_the_socket_and_staff_networks_still_apply() {
    let mut cluster = Cluster::prepare_alone(Path::new(PROGRAM), sample::agencies(1)).unwrap();
    let socket = cluster.folder().join("http.sock");
    cluster.members[0].other_settings = vec![
        format!("http_socket = '{}'", socket.display()),
        "public_url = 'https://aby.example'".to_owned(),
        "staff_networks = ['192.0.2.0/24']".to_owned(),
    ];
    cluster.launch(0).unwrap();
    let member = &cluster.members[0];
    let token_file = member.data.join("token");

    let run_client = || {
        let mut command = Command::new(PROGRAM);
        command.args(["client", "--", "--node", &format!("unix:{}", socket.display())]);
        let output =
            command.args(["token", "list"]).env("DELA_TOKEN_FILE", &token_file).output()?;
        anyhow::ensure!(output.status.success(), "{output:?}");
        Ok(())
    };
    poll(PATIENCE, run_client).unwrap();
    assert!(member.client.status().is_err(), "it listens on its port too");

    let archive = cluster.folder().join("backup.tar");
    let backup = member.command(Path::new(PROGRAM)).arg("backup").arg(archive).output().unwrap();
    assert!(backup.status.success(), "{backup:?}");

    let token = std::fs::read_to_string(&token_file).unwrap();
    // Only the first client is within `staff_networks`.
    for path in ["/api/v1/tokens", "/metrics"] {
        assert_eq!(status_for(&socket, "192.0.2.7", path, token.trim()), "200", "{path}");
        assert_eq!(status_for(&socket, "198.51.100.1", path, token.trim()), "403", "{path}");
    }
}
