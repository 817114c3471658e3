//! `dela replicas`: its requests, its JSON output, and older nodes.

use serde_json::Value;

use crate::node::{CannedResponse, FakeNode};

#[test]
fn the_pages_of_copies_are_joined() {
    // The mock node has two copies, on a page each.
    let json = FakeNode::start().dela_with_token(&["replicas", "copies", "--json"]).expect_json();

    assert_eq!(json["copies"].as_array().unwrap().len(), 2);
    assert_eq!(json["next"], Value::Null);
}

#[test]
fn a_partial_list_of_copies_says_so() {
    let second_copy = "stugor.csv";

    let result = FakeNode::start().dela_with_token(&["replicas", "copies", "--limit", "1"]);

    result.assert_stderr_contains("only 1 of 2 files are listed");
    assert!(!result.expect_success().contains(second_copy));
}

#[test]
fn undoing_a_pin_by_iri_is_one_request_that_names_the_rule() {
    let node = FakeNode::start();
    let iri = "https://fjallboda.example/d/1";

    node.dela_with_token(&["replicas", "pin", "--undo", "--dataset", iri]).expect_success();

    assert_eq!(node.received().len(), 1);
    let request = node.last_request().line;
    assert!(request.starts_with("DELETE /api/v1/replicas/rules/datasets/https"), "{request}");
    assert!(request.ends_with("%2Fd%2F1?rule=pin"), "{request}");
}

#[test]
fn a_rule_needs_exactly_one_subject() {
    let node = FakeNode::start();

    let without_subject = node.dela_line("replicas exclude --token TOKEN");
    let with_two = node.dela_line("replicas pin --agency a --dataset 44444444 --token TOKEN");

    without_subject.assert_exit_code(2);
    with_two.assert_exit_code(2);
    assert!(node.received().is_empty());
}

#[test]
fn a_node_without_the_paths_for_replicas_is_reported_as_too_old() {
    let node = FakeNode::answering(|request| {
        let detail = format!("no such path: {}", request.line);
        CannedResponse::problem(404, "not-found", &detail, "look")
    });

    for command in [
        "replicas --token TOKEN",
        "replicas removals --token TOKEN",
        "replicas pin --dataset 44444444 --token TOKEN",
        "replicas holders 44444444",
    ] {
        let result = node.dela_line(command);

        result.assert_exit_code(1);
        result.assert_stderr_contains("too old");
        result.assert_stderr_contains("upgrade");
    }
}
