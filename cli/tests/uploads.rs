//! An interrupted upload is resumed, and an oversized one is not started.

use std::fs;
use std::sync::atomic::{AtomicUsize, Ordering};

use dela_protocol::api::EditionReport;
use dela_protocol::edition::Edition;
use dela_protocol::id::{EntityId, FileId, Sha256};
use dela_protocol::limits::SHARED_FILE_BYTES_MAX;
use dela_protocol::time::Timestamp;

use crate::node::{CannedResponse, FakeNode, ID, ReceivedRequest, TOKEN, temporary_file};

const CONTENT: &str = "Badplats;Halt\nÅviken;12\n";

/// The number of bytes that arrive before the connection breaks.
const ARRIVED_BYTES: usize = 9;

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

/// Starts a node that keeps only [`ARRIVED_BYTES`] of the first attempt, and then fails it.
fn node_that_interrupts_the_first_upload() -> FakeNode {
    let attempts = AtomicUsize::new(0);
    FakeNode::answering(move |request: &ReceivedRequest| {
        let (path, _) = request.line.split_once('?').unwrap_or((&request.line, ""));
        match path {
            "POST /api/v1/uploads" => {
                let arrived = ARRIVED_BYTES * attempts.load(Ordering::Relaxed);
                CannedResponse::new(201, "text/plain", "")
                    .with("Location", "/api/v1/uploads/abc-25")
                    .with("Upload-Offset", &arrived.to_string())
            }
            "PATCH /api/v1/uploads/abc-25" if attempts.fetch_add(1, Ordering::Relaxed) == 0 => {
                CannedResponse::problem(503, "unavailable", "the node is stopping", "ask again")
            }
            "PATCH /api/v1/uploads/abc-25" => CannedResponse::new(204, "text/plain", ""),
            _ => CannedResponse::json(&report()),
        }
    })
}

#[test]
fn an_interrupted_upload_for_a_dry_run_resumes_at_the_nodes_offset() {
    let node = node_that_interrupts_the_first_upload();
    let (_folder, file) = temporary_file("prover.csv", CONTENT);
    let hash = blake3::hash(CONTENT.as_bytes()).to_hex();

    let stdout =
        node.dela_with_token(&["put", &file, "--dataset", ID, "--dry-run"]).expect_success();

    let requests = node.received();
    let [failed_upload, offset_query, resumed_upload, dry_run] = requests.last_chunk().unwrap();
    assert_eq!(failed_upload.body, CONTENT.as_bytes());

    assert_eq!(offset_query.line, format!("POST /api/v1/uploads?blake3={hash}"));
    assert_eq!(offset_query.headers["upload-length"], CONTENT.len().to_string());

    assert_eq!(resumed_upload.headers["upload-offset"], ARRIVED_BYTES.to_string());
    assert_eq!(resumed_upload.body, &CONTENT.as_bytes()[ARRIVED_BYTES..]);

    assert!(dry_run.line.contains("upload=abc-25"), "{}", dry_run.line);
    assert!(dry_run.line.contains("dry_run=true"), "{}", dry_run.line);
    assert!(stdout.starts_with("Public preview of prover.csv"), "{stdout}");
}

#[test]
fn a_file_beyond_the_limit_is_refused_before_any_request() {
    let node = FakeNode::start();
    let (_folder, file) = temporary_file("reskontra.csv", "");
    fs::File::create(&file).unwrap().set_len(SHARED_FILE_BYTES_MAX + 1).unwrap();

    for command in [
        &["put", &file, "--dataset", ID, "--token", TOKEN][..],
        &["put", &file, "--new", "--description", "Fakturor", "--token", TOKEN],
        &["check", &file],
    ] {
        let result = node.dela(command);

        result.assert_exit_code(1);
        result.assert_stderr_contains("limit of 1 GiB");
        result.assert_stderr_contains("hint: split");
    }

    assert!(node.received().is_empty());
}
