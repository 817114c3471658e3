//! `dela replicas`: its requests, its JSON output, and older nodes.

use serde_json::Value;

use crate::node::{CannedResponse, FakeNode, RunResult, TOKEN};

fn replicas(node: &FakeNode, arguments: &[&str]) -> RunResult {
    node.dela(&[&["replicas"], arguments, &["--token", TOKEN]].concat())
}

#[test]
fn pages_are_joined_and_a_partial_list_says_so() {
    let node = FakeNode::start();
    // The mock node has two copies on a page each, and `stugor.csv` is the second.
    let all: Value = serde_json::from_str(&replicas(&node, &["copies", "--json"]).done()).unwrap();
    assert_eq!((all["copies"].as_array().unwrap().len(), &all["next"]), (2, &Value::Null));

    let part = replicas(&node, &["copies", "--limit", "1"]);
    assert!(part.stderr.contains("only 1 of 2 files are listed"), "{part:?}");
    assert!(!part.done().contains("stugor.csv"));
}

#[test]
fn undoing_names_the_rule_and_leaves_the_iri_to_the_node() {
    let node = FakeNode::start();
    replicas(&node, &["pin", "--undo", "--dataset", "https://fjallboda.example/d/1"]).done();
    let lines: Vec<String> = node.received().into_iter().map(|request| request.line).collect();
    let [line] = lines.as_slice() else { panic!("{lines:?}") };
    assert!(line.starts_with("DELETE /api/v1/replicas/rules/datasets/https"), "{line}");
    assert!(line.ends_with("%2Fd%2F1?rule=pin"), "{line}");
}

#[test]
fn a_rule_needs_exactly_one_subject() {
    let node = FakeNode::start();
    assert_eq!(replicas(&node, &["exclude"]).code, 2);
    assert_eq!(replicas(&node, &["pin", "--agency", "a", "--dataset", "44444444"]).code, 2);
    assert!(node.received().is_empty());
}

#[test]
fn an_older_node_is_recognised() {
    let node = FakeNode::answering(|request| {
        CannedResponse::problem(
            404,
            "not-found",
            &format!("no such path: {}", request.line),
            "look",
        )
    });
    let commands: [&[&str]; 3] = [&[], &["removals"], &["pin", "--dataset", "44444444"]];
    let ended = commands.map(|arguments| replicas(&node, arguments));
    for ended in ended.into_iter().chain([node.dela(&["replicas", "holders", "44444444"])]) {
        assert_eq!(ended.code, 1);
        assert!(ended.stderr.contains("too old") && ended.stderr.contains("upgrade"), "{ended:?}");
    }
}
