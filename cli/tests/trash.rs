//! `dela trash` against a mock node. Its prompts are tested in `confirming.rs`.

use std::fs;

use dela_protocol::api::{EditionReport, TrashList};
use serde_json::{Value, json};

use crate::leaving::changes;
use crate::node::{CannedResponse, FakeNode, ID, ReceivedRequest, RunResult, TOKEN};
use crate::uploads::report;

/// The files in the trash: id, name and reason.
const FILES: [(&str, &str, &str); 2] =
    [("aaaa1111", "prover.csv", "withdrawn"), ("bbbb2222", "budget.csv", "unlisted")];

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
fn node_except(line: &'static str, response: fn() -> CannedResponse) -> FakeNode {
    FakeNode::answering(
        move |request| {
            if request.line == line { response() } else { with_trash(request) }
        },
    )
}

fn trash(node: &FakeNode, arguments: &[&str]) -> RunResult {
    node.dela(&[&["trash"], arguments, &["--token", TOKEN]].concat())
}

fn ids(json: &str) -> Vec<String> {
    let list: TrashList = serde_json::from_str(json).unwrap();
    list.files.into_iter().map(|file| file.id).collect()
}

#[test]
fn empty_deletes_only_the_listed_files_and_returns_them_as_one_list() {
    let node = FakeNode::answering(with_trash);
    let json = trash(&node, &["empty", "--yes", "--json"]).done();
    assert_eq!(serde_json::from_str::<Value>(&json).unwrap(), json!({"files": FILES.map(entry)}));
    assert_eq!(changes(&node), ["DELETE /api/v1/trash/aaaa1111", "DELETE /api/v1/trash/bbbb2222"]);
}

#[test]
fn empty_deletes_nothing_if_the_trash_was_empty_when_listed() {
    let node = node_except("GET /api/v1/trash", || CannedResponse::json(&TrashList::default()));
    assert_eq!(trash(&node, &["empty", "--json"]).done(), "{\"files\":[]}\n");
    assert_eq!(changes(&node), Vec::<String>::new());
}

#[test]
fn empty_skips_a_file_that_has_left_the_trash() {
    let node = node_except("DELETE /api/v1/trash/aaaa1111", not_found);
    let ended = trash(&node, &["empty", "--yes", "--json"]);
    assert!(ended.stderr.contains("prover.csv is no longer in the trash"), "{ended:?}");
    assert_eq!(ids(&ended.done()), ["bbbb2222"]);
}

#[test]
fn empty_reports_its_progress_when_a_deletion_fails() {
    let failure = || CannedResponse::problem(500, "internal", "disk error", "check the disk");
    let ended = trash(&node_except("DELETE /api/v1/trash/bbbb2222", failure), &["empty", "--yes"]);
    assert_eq!(ended.code, 1, "{ended:?}");
    assert!(ended.stderr.contains("deleted 1 of 2 files"), "{ended:?}");
}

#[test]
fn restore_all_does_not_warn_if_no_dataset_was_withdrawn() {
    let node = node_except("GET /api/v1/trash", || {
        CannedResponse::json(&json!({"files": [entry(FILES[1])]}))
    });
    let ended = trash(&node, &["restore", "--all"]);
    assert_eq!((ended.code, ended.stderr.as_str()), (0, ""), "{ended:?}");
    assert_eq!(changes(&node), ["POST /api/v1/trash/bbbb2222/restore"]);
}

#[test]
fn restore_all_leaves_a_removed_file_even_with_yes() {
    let node = node_except("GET /api/v1/trash", || {
        let removed = entry(("cccc3333", "bidrag.csv", "removed"));
        CannedResponse::json(&json!({"files": [removed, entry(FILES[1])]}))
    });
    let ended = trash(&node, &["restore", "--all", "--yes"]);
    assert!(ended.code == 0 && ended.stderr.contains("bidrag.csv (cccc3333) stays"), "{ended:?}");
    assert_eq!(changes(&node), ["POST /api/v1/trash/bbbb2222/restore"]);
}

#[test]
fn list_shows_each_file_with_its_reason_and_is_the_default() {
    let node = FakeNode::answering(with_trash);
    let table = trash(&node, &["list"]).done();
    assert_eq!(table.lines().count(), 1 + FILES.len(), "{table}");
    for (row, (id, name, reason)) in table.lines().skip(1).zip(FILES) {
        let cells = [id, name, reason, "3fa4b21c Badvatten"];
        assert!(cells.iter().all(|cell| row.contains(cell)), "{row}");
    }
    assert_eq!(trash(&node, &[]).done(), table);
    assert_eq!(ids(&trash(&node, &["list", "--json"]).done()), ["aaaa1111", "bbbb2222"]);
    assert_eq!(changes(&node), Vec::<String>::new());
}

#[test]
fn restore_sends_the_new_dataset_and_name() {
    let node = FakeNode::answering(with_trash);
    let printed =
        trash(&node, &["restore", "prover.csv", "--dataset", ID, "--name", "ny.csv"]).done();
    assert!(printed.contains("Restored prover.csv"), "{printed}");
    let expected = format!("POST /api/v1/trash/prover.csv/restore?dataset={ID}&name=ny.csv");
    assert_eq!(changes(&node), [expected]);
}

#[test]
fn restore_all_continues_after_a_failure_and_exits_with_1() {
    let node = node_except("POST /api/v1/trash/aaaa1111/restore", not_found);
    let ended = trash(&node, &["restore", "--all", "--yes"]);
    assert_eq!(ended.code, 1, "{ended:?}");
    assert!(ended.stdout.contains("Restored budget.csv"), "{ended:?}");
    assert!(ended.stderr.contains("1 file was not restored"), "{ended:?}");
}

#[test]
fn save_writes_a_new_file_and_never_overwrites_one() {
    let node = FakeNode::answering(with_trash);
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("saved.csv");
    let save = |file| trash(&node, &["save", file, path.to_str().unwrap()]);

    assert_eq!(save("missing.csv").code, 1);
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 0);

    save("prover.csv").done();
    assert_eq!(fs::read_to_string(&path).unwrap(), CONTENT);

    fs::write(&path, "edited").unwrap();
    assert_eq!(save("prover.csv").code, 1);
    assert_eq!(fs::read_to_string(&path).unwrap(), "edited");
    assert_eq!(changes(&node), Vec::<String>::new());
}

#[test]
fn empty_with_a_name_deletes_only_that_file() {
    let node = FakeNode::answering(with_trash);
    assert!(trash(&node, &["empty", "budget.csv", "--yes"]).done().contains("Deleted 1 file\n"));
    assert_eq!(changes(&node), ["DELETE /api/v1/trash/budget.csv"]);
    assert_eq!(trash(&node, &["empty", "missing.csv", "--yes"]).code, 1);
}
