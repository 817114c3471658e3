//! API tokens and the audit log, managed with `dela` against a real node that is restarted in
//! between.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::path::Path;
use std::process::{Command, Output};

use dela_testnet::cluster::Cluster;
use dela_testnet::sample;

const PROGRAM: &str = env!("CARGO_BIN_EXE_dela-testnet");

/// Runs `dela` with a token file, and returns its output.
fn run_dela(cluster: &Cluster, token: &Path, arguments: &[&str]) -> Output {
    let mut command = Command::new(PROGRAM);
    command.args(["client", "--", "--node", &cluster.members[0].http]).args(arguments);
    command.env("DELA_TOKEN_FILE", token).output().unwrap()
}

fn done(cluster: &Cluster, token: &Path, arguments: &[&str]) -> String {
    let output = run_dela(cluster, token, arguments);
    let beside = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "dela {}: {beside}", arguments.join(" "));
    String::from_utf8(output.stdout).unwrap()
}

fn refused(cluster: &Cluster, token: &Path, arguments: &[&str]) -> String {
    let output = run_dela(cluster, token, arguments);
    assert_eq!(output.status.code(), Some(1), "dela {}", arguments.join(" "));
    String::from_utf8(output.stderr).unwrap()
}

#[test]
fn an_operator_issues_tokens_and_the_audit_log_survives_a_restart() {
    let mut cluster = Cluster::prepare_alone(Path::new(PROGRAM), sample::agencies(1)).unwrap();
    cluster.launch(0).unwrap();
    cluster.wait_for(0, "the node to answer", |_| true).unwrap();
    let operator = cluster.members[0].data.join("token");
    let file = cluster.folder().join("import-token");
    let token = done(&cluster, &operator, &["token", "add", "import", "--role", "publish"]);
    std::fs::write(&file, &token).unwrap();
    done(&cluster, &file, &["links", "on"]);
    let message = refused(&cluster, &file, &["token", "list"]);
    let expected = "`import` has the role `publish`, but this request needs `govern`";
    assert!(message.contains(expected), "{message}");

    cluster.restart(0).unwrap();
    cluster.wait_for(0, "the node to answer again", |_| true).unwrap();
    done(&cluster, &file, &["links", "off"]);
    let trace = done(&cluster, &operator, &["trace", "--by", "import"]);
    // The two entries are `links on` before the restart and `links off` after it.
    assert_eq!(trace.matches("PUT /api/v1/links").count(), 2, "{trace}");
    assert!(!trace.contains("operator"), "{trace}");
    let list = done(&cluster, &operator, &["token", "list"]);
    assert!(list.contains("import") && !list.contains(token.trim()), "{list}");

    done(&cluster, &operator, &["token", "revoke", "import"]);
    refused(&cluster, &file, &["links", "on"]);
    let trace = done(&cluster, &operator, &["trace", "--limit", "1"]);
    assert!(trace.contains("DELETE /api/v1/tokens/{name}"), "{trace}");
    let trace = done(&cluster, &operator, &["audit-log", "--limit", "1", "--sentences"]);
    assert!(trace.ends_with("  The node's operator revoked the token “import”.\n"), "{trace}");
}
