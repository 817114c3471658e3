//! `dela get` waits for its file, resumes it and verifies it.

use std::fs;
use std::sync::atomic::{AtomicUsize, Ordering};

use dela_protocol::edition::{DataFile, Edition};
use dela_protocol::id::FileId;

use crate::node::{CannedResponse, FakeNode, ID, ReceivedRequest, view};
use crate::uploads::report;

const FILE: &[u8] = b"Badplats;Halt\nEkudden;12\n";

/// Starts a node that lists files with these names, and responds to the nth download with
/// `serve(n)`.
fn sharing(names: &[&str], serve: fn(usize) -> CannedResponse) -> FakeNode {
    let file = FileId::from_bytes(*blake3::hash(FILE).as_bytes());
    let edition = Edition { file, bytes: FILE.len() as u64, ..report().edition };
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

#[test]
fn a_download_waits_for_the_node_and_resumes_where_it_broke_off() {
    let node = sharing(&["prover.csv"], |attempt| match attempt {
        // The node first has no file yet, then sends 9 bytes and disconnects, and then sends the
        // rest.
        0 => CannedResponse::problem(503, "unavailable", "still being downloaded", "retry")
            .with("X-File-Pending", "true")
            .with("Retry-After", "1"),
        1 => CannedResponse::new(200, "text/csv", &FILE[..9]).broken_off(),
        _ => CannedResponse::new(206, "text/csv", &FILE[9..]),
    });

    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("a.csv");
    let ended = node.dela(&["get", ID, "-o", path.to_str().unwrap()]);
    assert!(ended.code == 0 && ended.stderr.starts_with("waiting: the node"), "{ended:?}");
    assert_eq!(fs::read(path).unwrap(), FILE);
    assert_eq!(node.received().last().unwrap().headers["range"], "bytes=9-");
}

#[test]
fn a_hash_mismatch_leaves_no_file() {
    let node = sharing(&["prover.csv"], |_| {
        CannedResponse::new(200, "text/csv", FILE.to_ascii_uppercase())
    });
    let folder = tempfile::tempdir().unwrap();
    let ended = node.dela(&["get", ID, "-o", folder.path().join("a.csv").to_str().unwrap()]);
    assert!(ended.code == 1 && ended.stderr.contains("do not match the hash"), "{ended:?}");
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 0);
}

#[test]
fn a_file_that_no_node_has_is_not_waited_for() {
    let node =
        sharing(&["a.csv"], |_| CannedResponse::problem(503, "unavailable", "nowhere", "retry"));
    assert_eq!(node.dela(&["get", ID, "-o", "-"]).code, 1);
    // The requests are one for the dataset and one for the file, with no retry.
    assert_eq!(node.received().len(), 2);
}

#[test]
fn a_file_is_chosen_by_name_and_never_saved_outside_the_folder_or_over_another() {
    let node =
        sharing(&["a.csv", "../b.csv", "Cargo.toml"], |_| CannedResponse::new(404, "text/csv", ""));
    for (name, code, reason) in [
        (&[][..], 2, "its files are: a.csv, ../b.csv"),
        (&["c.csv"], 1, "no such file"),
        (&["../b.csv"], 1, "cannot be used as a file name"),
        // The test runs in the crate's folder, which has this file.
        (&["Cargo.toml"], 1, "already exists"),
    ] {
        let ended = node.dela(&[&["get", ID], name].concat());
        assert!(ended.code == code && ended.stderr.contains(reason), "{ended:?}");
    }

    let node = sharing(&["a.csv", "b.csv"], |_| CannedResponse::new(200, "text/csv", FILE));
    assert_eq!(node.dela(&["get", ID, "b.csv", "-o", "-"]).bytes, FILE);
}

#[cfg(unix)]
#[test]
fn a_link_or_a_pipe_is_written_to_and_not_replaced() {
    let node = sharing(&["prover.csv"], |_| CannedResponse::new(200, "text/csv", FILE));
    let folder = tempfile::tempdir().unwrap();
    let [file, link, pipe] = ["file", "link", "pipe"].map(|name| folder.path().join(name));
    fs::write(&file, "old").unwrap();
    std::os::unix::fs::symlink(&file, &link).unwrap();
    assert_eq!(node.dela(&["get", ID, "-o", link.to_str().unwrap()]).code, 0);
    assert!(link.is_symlink() && fs::read(file).unwrap() == FILE);

    assert!(std::process::Command::new("mkfifo").arg(&pipe).status().unwrap().success());
    let source = pipe.clone();
    let reader = std::thread::spawn(move || fs::read(source).unwrap());
    assert_eq!(node.dela(&["get", ID, "-o", pipe.to_str().unwrap()]).code, 0);
    assert!(!pipe.is_file());
    assert_eq!(reader.join().unwrap(), FILE);
}
