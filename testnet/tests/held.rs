//! A nightly script that pipes its export to `dela put`, with a real node and the real client.

use std::io::Write as _;
use std::process::Stdio;

use serde_json::Value;

use crate::nodes::{Node, start_single_node};
use crate::outcome::{Outcome, assert_contains};

/// Pipes `content` to `dela put -`.
fn pipe_to_put(node: &Node, content: &str, arguments: &[&str]) -> Outcome {
    let mut command = node.dela_command(&["put", "-", "--yes"]);
    command.args(arguments).env("DELA_DATA", &node.data);
    command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped());

    let mut child = command.spawn().expect("the client starts");
    let mut stdin = child.stdin.take().expect("stdin is a pipe");
    stdin.write_all(content.as_bytes()).expect("the client reads its input");
    drop(stdin);
    Outcome::new(&command, child.wait_with_output().expect("the client ends"))
}

#[test]
fn a_piped_export_is_published_refused_or_held() {
    let node = start_single_node();
    node.wait_until_all_agree();
    let dataset = node.dela_create(&["publish", "--title", "Bad", "--description", "Prov"]);
    let three_rows = "Plats;Halt\nÅviken;1\nAlsjön;2\nBergtjärn;3\n";
    let no_rows = "Plats;Halt\n";
    let unguarded = ["--dataset", &dataset, "--name", "natt.csv"];
    let guarded = ["--dataset", &dataset, "--name", "natt.csv", "--guard"];

    let nameless = pipe_to_put(&node, "", &["--dataset", &dataset]).expect_exit_code(2);
    assert_contains(&nameless.stderr, "--name");
    pipe_to_put(&node, three_rows, &guarded).expect_success();
    assert_eq!(node.row_count(&dataset), 3);

    let refused = pipe_to_put(&node, "FEL: anslutningen bröts\n", &unguarded).expect_exit_code(1);
    assert_contains(&refused.stderr, "is an error message");
    let held = pipe_to_put(&node, no_rows, &guarded).expect_exit_code(1);
    assert_contains(&held.stderr, "dela held show");
    assert_eq!(node.row_count(&dataset), 3);

    review_and_accept_loss_of_three_rows(&node);
    assert_eq!(node.row_count(&dataset), 0);

    revert_to_previous_edition(&node, &dataset, "natt.csv");
    node.dela(&["held", "guard", &dataset, "--hold-uploads", "yes"]);
    pipe_to_put(&node, no_rows, &unguarded).expect_exit_code(1);
    assert_eq!(node.row_count(&dataset), 3);
}

fn review_and_accept_loss_of_three_rows(node: &Node) {
    let listed: Value = node.dela_json(&["held"]);
    let edition = listed["editions"][0]["id"].as_str().expect("an edition is held");
    assert_contains(&node.dela(&["held"]), "dropped from 3 to 0");
    assert_contains(&node.dela(&["held", "show", edition]), "3 removed");

    node.dela(&["held", "accept", edition]);
}

fn revert_to_previous_edition(node: &Node, dataset: &str, name: &str) {
    let files = node.client.dataset(dataset).expect("the dataset exists").value.files;
    let previous = files[0].editions[1].file.to_string();
    node.dela(&["put", "--revert", name, "--edition", &previous, "--dataset", dataset]);
}
