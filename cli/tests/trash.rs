//! `dela trash` against a mock node. Its prompts are tested in `confirming.rs`.

use std::fs;

use dela_protocol::api::{EditionReport, TrashList};
use serde_json::{Value, json};

use crate::node::{CannedResponse, FakeNode, ID, ReceivedRequest, temporary_file};
use crate::uploads::report;

/// The files in the trash: id, name and reason.
const FILES: [(&str, &str, &str); 2] = [WITHDRAWN_PROVER, UNLISTED_BUDGET];
const WITHDRAWN_PROVER: (&str, &str, &str) = ("aaaa1111", "prover.csv", "withdrawn");
const UNLISTED_BUDGET: (&str, &str, &str) = ("bbbb2222", "budget.csv", "unlisted");

const CONTENT: &str = "Badplats;Halt\nÅviken;12\n";

fn entry((id, name, reason): (&str, &str, &str)) -> Value {
    json!({
        "id": id, "name": name, "dataset": ID, "title": "Badvatten", "editions": ["02".repeat(32)],
        "bytes": 25, "columns": [], "reason": reason, "trashed_at": "2026-03-01T08:30:00Z",
    })
}

/// Responds as a node that has [`FILES`] in its trash.
pub(crate) fn with_trash(request: &ReceivedRequest) -> CannedResponse {
    let line = request.line.split('?').next().unwrap_or_default();
    if line == "GET /api/v1/trash" {
        return CannedResponse::json(&json!({"files": FILES.map(entry)}));
    }
    match FILES.into_iter().find(|(id, name, _)| line.contains(id) || line.contains(name)) {
        Some(file) if line.starts_with("DELETE") => {
            CannedResponse::json(&json!({"files": [entry(file)]}))
        }
        Some((_, name, _)) if line.ends_with("/restore") => {
            CannedResponse::json(&EditionReport { name: name.to_owned(), ..report() })
        }
        Some(_) => CannedResponse::new(200, "application/octet-stream", CONTENT),
        None => not_found(),
    }
}

fn not_found() -> CannedResponse {
    CannedResponse::problem(
        404,
        "not-found",
        "no such file in the trash",
        "`dela trash` lists them",
    )
}

/// Starts a node with [`FILES`] in its trash that responds with `response` to one request.
fn node_with_trash_except(line: &'static str, response: fn() -> CannedResponse) -> FakeNode {
    FakeNode::answering(
        move |request| {
            if request.line == line { response() } else { with_trash(request) }
        },
    )
}

fn listed_ids(json: &str) -> Vec<String> {
    let list: TrashList = serde_json::from_str(json).unwrap();
    list.files.into_iter().map(|file| file.id).collect()
}

#[test]
fn empty_deletes_each_listed_file_and_prints_them_as_one_list() {
    let node = FakeNode::answering(with_trash);

    let json = node.dela_with_token(&["trash", "empty", "--yes", "--json"]).expect_json();

    assert_eq!(json, json!({"files": FILES.map(entry)}));
    assert_eq!(
        node.mutating_requests(),
        ["DELETE /api/v1/trash/aaaa1111", "DELETE /api/v1/trash/bbbb2222"]
    );
}

#[test]
fn empty_deletes_nothing_if_the_trash_was_empty_when_listed() {
    let empty_list = || CannedResponse::json(&TrashList::default());
    let node = node_with_trash_except("GET /api/v1/trash", empty_list);

    let stdout = node.dela_with_token(&["trash", "empty", "--json"]).expect_success();

    assert_eq!(stdout, "{\"files\":[]}\n");
    assert!(node.mutating_requests().is_empty());
}

#[test]
fn empty_skips_a_file_that_has_left_the_trash() {
    let node = node_with_trash_except("DELETE /api/v1/trash/aaaa1111", not_found);

    let result = node.dela_with_token(&["trash", "empty", "--yes", "--json"]);

    result.assert_stderr_contains("prover.csv is no longer in the trash");
    assert_eq!(listed_ids(&result.expect_success()), ["bbbb2222"]);
}

#[test]
fn empty_reports_its_progress_when_a_deletion_fails() {
    let failure = || CannedResponse::problem(500, "internal", "disk error", "check the disk");
    let node = node_with_trash_except("DELETE /api/v1/trash/bbbb2222", failure);

    let result = node.dela_with_token(&["trash", "empty", "--yes"]);

    result.assert_exit_code(1);
    result.assert_stderr_contains("deleted 1 of 2 files");
}

#[test]
fn restore_all_does_not_warn_if_no_dataset_was_withdrawn() {
    let list = || CannedResponse::json(&json!({"files": [entry(UNLISTED_BUDGET)]}));
    let node = node_with_trash_except("GET /api/v1/trash", list);

    let result = node.dela_with_token(&["trash", "restore", "--all"]);

    result.assert_exit_code(0);
    assert_eq!(result.stderr, "");
    assert_eq!(node.mutating_requests(), ["POST /api/v1/trash/bbbb2222/restore"]);
}

#[test]
fn restore_all_leaves_a_removed_file_even_with_yes() {
    let node = node_with_trash_except("GET /api/v1/trash", || {
        let removed = entry(("cccc3333", "bidrag.csv", "removed"));
        let unlisted = entry(("bbbb2222", "budget.csv", "unlisted"));
        CannedResponse::json(&json!({"files": [removed, unlisted]}))
    });

    let result = node.dela_with_token(&["trash", "restore", "--all", "--yes"]);

    result.assert_exit_code(0);
    result.assert_stderr_contains("bidrag.csv (cccc3333) stays");
    assert_eq!(node.mutating_requests(), ["POST /api/v1/trash/bbbb2222/restore"]);
}

#[test]
fn list_shows_each_file_with_its_reason_and_dataset() {
    let node = FakeNode::answering(with_trash);

    let table = node.dela_with_token(&["trash", "list"]).expect_success();

    let rows: Vec<_> = table.lines().skip(1).collect();
    assert_eq!(rows.len(), FILES.len(), "{table}");
    for (row, (id, name, reason)) in rows.iter().zip(FILES) {
        for cell in [id, name, reason, "3fa4b21c Badvatten"] {
            assert!(row.contains(cell), "{cell}: {row}");
        }
    }
    assert!(node.mutating_requests().is_empty());
}

#[test]
fn list_is_the_default_subcommand() {
    let node = FakeNode::answering(with_trash);

    let by_default = node.dela_with_token(&["trash"]).expect_success();

    assert_eq!(by_default, node.dela_with_token(&["trash", "list"]).expect_success());
    assert!(node.mutating_requests().is_empty());
}

#[test]
fn list_prints_json() {
    let node = FakeNode::answering(with_trash);

    let json = node.dela_with_token(&["trash", "list", "--json"]).expect_success();

    assert_eq!(listed_ids(&json), ["aaaa1111", "bbbb2222"]);
    assert!(node.mutating_requests().is_empty());
}

#[test]
fn restore_sends_the_new_dataset_and_name() {
    let node = FakeNode::answering(with_trash);
    let restore = ["trash", "restore", "prover.csv", "--dataset", ID, "--name", "ny.csv"];

    let stdout = node.dela_with_token(&restore).expect_success();

    assert!(stdout.contains("Restored prover.csv"), "{stdout}");
    let expected = format!("POST /api/v1/trash/prover.csv/restore?dataset={ID}&name=ny.csv");
    assert_eq!(node.mutating_requests(), [expected]);
}

#[test]
fn restore_all_continues_after_a_failure_and_exits_with_1() {
    let node = node_with_trash_except("POST /api/v1/trash/aaaa1111/restore", not_found);

    let result = node.dela_with_token(&["trash", "restore", "--all", "--yes"]);

    result.assert_exit_code(1);
    result.assert_stdout_contains("Restored budget.csv");
    result.assert_stderr_contains("1 file was not restored");
}

#[test]
fn save_writes_a_new_file() {
    let node = FakeNode::answering(with_trash);
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("saved.csv");

    node.dela_with_token(&["trash", "save", "prover.csv", path.to_str().unwrap()]).expect_success();

    assert_eq!(fs::read_to_string(&path).unwrap(), CONTENT);
    assert!(node.mutating_requests().is_empty());
}

#[test]
fn saving_a_file_that_is_not_in_the_trash_writes_nothing() {
    let node = FakeNode::answering(with_trash);
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("saved.csv");

    let result = node.dela_with_token(&["trash", "save", "missing.csv", path.to_str().unwrap()]);

    result.assert_exit_code(1);
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 0);
    assert!(node.mutating_requests().is_empty());
}

#[test]
fn save_never_overwrites_a_file() {
    let node = FakeNode::answering(with_trash);
    let (_folder, existing) = temporary_file("saved.csv", "edited");

    let result = node.dela_with_token(&["trash", "save", "prover.csv", &existing]);

    result.assert_exit_code(1);
    assert_eq!(fs::read_to_string(&existing).unwrap(), "edited");
    assert!(node.mutating_requests().is_empty());
}

#[test]
fn empty_with_a_name_deletes_only_that_file() {
    let node = FakeNode::answering(with_trash);

    let stdout = node.dela_with_token(&["trash", "empty", "budget.csv", "--yes"]).expect_success();

    assert!(stdout.contains("Deleted 1 file\n"), "{stdout}");
    assert_eq!(node.mutating_requests(), ["DELETE /api/v1/trash/budget.csv"]);
}

#[test]
fn empty_with_an_unknown_name_fails() {
    let node = FakeNode::answering(with_trash);

    node.dela_with_token(&["trash", "empty", "missing.csv", "--yes"]).assert_exit_code(1);
}
