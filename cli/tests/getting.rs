//! `dela get` waits for its file, resumes it and verifies it.

use std::fs;
use std::sync::atomic::{AtomicUsize, Ordering};

use dela_protocol::edition::{DataFile, Edition};
use dela_protocol::id::FileId;

use crate::node::{CannedResponse, FakeNode, ID, ReceivedRequest, view};
use crate::uploads::report;

const CONTENT: &[u8] = b"Badplats;Halt\nEkudden;12\n";

/// Starts a node that lists files with these names, and responds to the nth download with
/// `serve(n)`.
fn node_with_files(names: &[&str], serve: fn(usize) -> CannedResponse) -> FakeNode {
    let file = FileId::from_bytes(*blake3::hash(CONTENT).as_bytes());
    let edition = Edition { file, bytes: CONTENT.len() as u64, ..report().edition };
    let listed =
        |name: &&str| DataFile { name: (*name).to_owned(), editions: vec![edition.clone()] };
    let mut dataset = view();
    let requests = AtomicUsize::new(0);
    dataset.files = names.iter().map(listed).collect();
    FakeNode::answering(move |request: &ReceivedRequest| {
        if request.line.starts_with("GET /dataset/") {
            serve(requests.fetch_add(1, Ordering::Relaxed))
        } else {
            CannedResponse::json(&dataset)
        }
    })
}

fn whole_file(_attempt: usize) -> CannedResponse {
    CannedResponse::new(200, "text/csv", CONTENT)
}

#[test]
fn a_download_survives_a_pending_file_and_a_broken_connection() {
    let node = node_with_files(&["prover.csv"], |attempt| match attempt {
        0 => CannedResponse::problem(503, "unavailable", "still being downloaded", "retry")
            .with("X-File-Pending", "true")
            .with("Retry-After", "1"),
        1 => CannedResponse::new(200, "text/csv", &CONTENT[..9]).broken_off(),
        _ => CannedResponse::new(206, "text/csv", &CONTENT[9..]),
    });
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("a.csv");

    let result = node.dela(&["get", ID, "-o", path.to_str().unwrap()]);

    result.assert_exit_code(0);
    assert!(result.stderr.starts_with("waiting: the node"), "{result:?}");
    assert_eq!(fs::read(path).unwrap(), CONTENT);
    assert_eq!(node.last_request().headers["range"], "bytes=9-");
}

#[test]
fn a_hash_mismatch_leaves_no_file() {
    let node = node_with_files(&["prover.csv"], |_| {
        CannedResponse::new(200, "text/csv", CONTENT.to_ascii_uppercase())
    });
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("a.csv");

    let result = node.dela(&["get", ID, "-o", path.to_str().unwrap()]);

    result.assert_exit_code(1);
    result.assert_stderr_contains("do not match the hash");
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 0);
}

#[test]
fn a_file_that_no_node_has_is_not_waited_for() {
    let unavailable = |_| CannedResponse::problem(503, "unavailable", "nowhere", "retry");
    let node = node_with_files(&["a.csv"], unavailable);

    let result = node.dela(&["get", ID, "-o", "-"]);

    result.assert_exit_code(1);
    assert_eq!(node.received().len(), 2, "one for the dataset and one for the file");
}

fn no_file(_attempt: usize) -> CannedResponse {
    CannedResponse::new(404, "text/csv", "")
}

#[test]
fn one_of_several_files_is_chosen_by_name() {
    let node = node_with_files(&["a.csv", "b.csv"], whole_file);

    assert_eq!(node.dela(&["get", ID, "b.csv", "-o", "-"]).bytes, CONTENT);
}

#[test]
fn several_files_are_listed_if_none_is_named() {
    let result = node_with_files(&["a.csv", "../b.csv"], no_file).dela(&["get", ID]);

    result.assert_exit_code(2);
    result.assert_stderr_contains("its files are: a.csv, ../b.csv");
}

#[test]
fn a_name_that_the_dataset_lacks_is_an_error() {
    let result = node_with_files(&["a.csv", "../b.csv"], no_file).dela(&["get", ID, "c.csv"]);

    result.assert_exit_code(1);
    result.assert_stderr_contains("no such file");
}

#[test]
fn a_file_is_never_saved_outside_the_folder() {
    let result = node_with_files(&["a.csv", "../b.csv"], no_file).dela(&["get", ID, "../b.csv"]);

    result.assert_exit_code(1);
    result.assert_stderr_contains("cannot be used as a file name");
}

#[test]
fn a_file_is_never_saved_over_another() {
    // The test runs in the crate's folder, which has this file.
    let existing = "Cargo.toml";

    let result = node_with_files(&["a.csv", existing], no_file).dela(&["get", ID, existing]);

    result.assert_exit_code(1);
    result.assert_stderr_contains("already exists");
}

#[cfg(unix)]
#[test]
fn a_symbolic_link_is_written_through_and_not_replaced() {
    let node = node_with_files(&["prover.csv"], whole_file);
    let folder = tempfile::tempdir().unwrap();
    let target = folder.path().join("file");
    let link = folder.path().join("link");
    fs::write(&target, "old").unwrap();
    std::os::unix::fs::symlink(&target, &link).unwrap();

    node.dela(&["get", ID, "-o", link.to_str().unwrap()]).expect_success();

    assert!(link.is_symlink());
    assert_eq!(fs::read(target).unwrap(), CONTENT);
}

#[cfg(unix)]
#[test]
fn a_named_pipe_is_written_to_and_not_replaced() {
    let node = node_with_files(&["prover.csv"], whole_file);
    let folder = tempfile::tempdir().unwrap();
    let pipe = folder.path().join("pipe");
    let mkfifo = std::process::Command::new("mkfifo").arg(&pipe).status().unwrap();
    assert!(mkfifo.success());
    let read_end = pipe.clone();
    let reader = std::thread::spawn(move || fs::read(read_end).unwrap());

    node.dela(&["get", ID, "-o", pipe.to_str().unwrap()]).expect_success();

    assert!(!pipe.is_file());
    assert_eq!(reader.join().unwrap(), CONTENT);
}
