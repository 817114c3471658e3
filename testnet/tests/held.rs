//! A nightly script that pipes its export to `dela put`, with a real node and the real client.

use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Stdio};

use dela_testnet::cluster::Cluster;
use dela_testnet::sample;
use serde_json::Value;

use crate::governing::{dela, read};

const PROGRAM: &str = env!("CARGO_BIN_EXE_dela-testnet");
const FULL: &str = "Plats;Halt\nÅviken;1\nAlsjön;2\nBergtjärn;3\n";

/// Pipes `content` to `dela put -`, and returns the exit code and stderr.
fn pipe(cluster: &Cluster, content: &str, arguments: &[&str]) -> (Option<i32>, String) {
    let member = &cluster.members[0];
    let mut command = Command::new(PROGRAM);
    command.args(["client", "--", "--node", &member.http, "put", "-", "--yes"]).args(arguments);
    command.env("DELA_DATA", &member.data).stdout(Stdio::null()).stderr(Stdio::piped());
    let mut child = command.stdin(Stdio::piped()).spawn().expect("the client starts");
    let mut stdin = child.stdin.take().expect("stdin is a pipe");
    stdin.write_all(content.as_bytes()).expect("the client reads its input");
    drop(stdin);
    let output = child.wait_with_output().expect("the client ends");
    (output.status.code(), String::from_utf8_lossy(&output.stderr).into_owned())
}

#[test]
fn a_piped_export_is_published_refused_or_held() {
    let mut cluster = Cluster::prepare_alone(Path::new(PROGRAM), sample::agencies(1)).unwrap();
    cluster.start_all().unwrap();
    cluster.wait_for_agreement(0).unwrap();
    let published: Value =
        read(&cluster, 0, &["publish", "--title", "Bad", "--description", "Prov"]);
    let id = published["id"].as_str().unwrap();
    let rows = || cluster.members[0].client.rows(id, &[]).unwrap().value.total;
    let guarded = ["--dataset", id, "--name", "natt.csv", "--guard"];

    // The first two arguments lack the file's name, and the first four lack `--guard`.
    let (code, error) = pipe(&cluster, "", &guarded[..2]);
    assert!(code == Some(2) && error.contains("--name"), "{error}");
    assert_eq!((pipe(&cluster, FULL, &guarded).0, rows()), (Some(0), 3));
    let (code, error) = pipe(&cluster, "FEL: anslutningen bröts\n", &guarded[..4]);
    assert!(code == Some(1) && error.contains("is an error message"), "{error}");
    // A table that has lost all its rows is held.
    let (code, error) = pipe(&cluster, "Plats;Halt\n", &guarded);
    assert!(code == Some(1) && error.contains("dela held show"), "{error}");
    assert_eq!(rows(), 3);

    let listed: Value = read(&cluster, 0, &["held"]);
    let held = listed["editions"][0]["id"].as_str().unwrap();
    assert!(dela(&cluster, 0, &["held"]).contains("dropped from 3 to 0"));
    assert!(dela(&cluster, 0, &["held", "show", held]).contains("3 removed"));
    dela(&cluster, 0, &["held", "accept", held]);
    assert_eq!(rows(), 0);

    // After the full edition is restored, the dataset holds such uploads without `--guard` too.
    let files = cluster.members[0].client.dataset(id).unwrap().value.files;
    let first = files[0].editions[1].file.to_string();
    dela(&cluster, 0, &["put", "--revert", "natt.csv", "--edition", &first, "--dataset", id]);
    dela(&cluster, 0, &["held", "guard", id, "--hold-uploads", "yes"]);
    assert_eq!((pipe(&cluster, "Plats;Halt\n", &guarded[..4]).0, rows()), (Some(1), 3));
}
