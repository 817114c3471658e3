//! An interrupted upload is resumed, and an oversized one is not started.

use std::fs;
use std::sync::atomic::{AtomicUsize, Ordering};

use dela_protocol::api::EditionReport;
use dela_protocol::edition::Edition;
use dela_protocol::id::{EntityId, FileId, Sha256};
use dela_protocol::limits::SHARED_FILE_BYTES_MAX;
use dela_protocol::time::Timestamp;

use crate::node::{CannedResponse, FakeNode, ID, ReceivedRequest, TOKEN};

const FILE: &str = "Badplats;Halt\nÅviken;12\n";

/// The number of bytes that arrive before the connection breaks.
const ARRIVED: usize = 9;

/// Returns the report on a new edition of `prover.csv`.
pub(crate) fn report() -> EditionReport {
    EditionReport {
        dataset: EntityId::from_bytes([1; 16]),
        name: "prover.csv".to_owned(),
        is_new: true,
        edition: Edition {
            file: FileId::from_bytes([2; 32]),
            sha256: Sha256::from_bytes([3; 32]),
            bytes: 25,
            media_type: "text/csv".to_owned(),
            issued_at: Timestamp::from_millis(0),
            tables: Vec::new(),
        },
        no_table: None,
    }
}

#[test]
fn an_interrupted_upload_resumes_and_a_dry_run_shares_nothing() {
    let tries = AtomicUsize::new(0);
    let node = FakeNode::answering(move |request: &ReceivedRequest| {
        let (path, _) = request.line.split_once('?').unwrap_or((&request.line, ""));
        match path {
            "POST /api/v1/uploads" => {
                // The node has no bytes at first, and `ARRIVED` bytes after the failed attempt.
                let arrived = ARRIVED * tries.load(Ordering::Relaxed);
                CannedResponse::new(201, "text/plain", "")
                    .with("Location", "/api/v1/uploads/abc-25")
                    .with("Upload-Offset", &arrived.to_string())
            }
            "PATCH /api/v1/uploads/abc-25" if tries.fetch_add(1, Ordering::Relaxed) == 0 => {
                CannedResponse::problem(503, "unavailable", "the node is stopping", "ask again")
            }
            "PATCH /api/v1/uploads/abc-25" => CannedResponse::new(204, "text/plain", ""),
            _ => CannedResponse::json(&report()),
        }
    });

    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("prover.csv");
    fs::write(&path, FILE).unwrap();
    let path = path.to_str().unwrap();
    let told = node.dela(&["put", path, "--dataset", ID, "--dry-run", "--token", TOKEN]).done();
    assert!(told.starts_with("Public preview of prover.csv"), "{told}");

    let received = node.received();
    // The last requests are the failed upload, the query for the offset, the rest of the file, and
    // the dry run.
    let [.., first, again, rest, share] = received.as_slice() else { panic!("{received:?}") };
    assert_eq!(first.body, FILE.as_bytes());
    let hash = blake3::hash(FILE.as_bytes()).to_hex();
    assert_eq!(again.line, format!("POST /api/v1/uploads?blake3={hash}"));
    assert_eq!(again.headers["upload-length"], FILE.len().to_string());
    assert_eq!(rest.headers["upload-offset"], ARRIVED.to_string());
    assert_eq!(rest.body, &FILE.as_bytes()[ARRIVED..]);
    assert!(share.line.contains("upload=abc-25") && share.line.contains("dry_run=true"));
}

#[test]
fn a_file_beyond_the_limit_is_refused_before_any_request() {
    let node = FakeNode::start();
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("reskontra.csv");
    fs::File::create(&path).unwrap().set_len(SHARED_FILE_BYTES_MAX + 1).unwrap();
    let path = path.to_str().unwrap();
    for command in [
        &["put", path, "--dataset", ID, "--token", TOKEN][..],
        &["put", path, "--new", "--description", "Fakturor", "--token", TOKEN],
        &["check", path],
    ] {
        let ended = node.dela(command);
        assert_eq!(ended.code, 1, "{ended:?}");
        assert!(ended.stderr.contains("limit of 1 GiB") && ended.stderr.contains("hint: split"));
    }
    assert!(node.received().is_empty());
}
