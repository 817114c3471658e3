//! `dela leave` changes nothing if the resignation would be refused, removes sources before it
//! withdraws entries, and resumes after an interruption.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use dela_protocol::api::ImportReport;

use crate::node::{CannedResponse, FakeNode, ReceivedRequest, RunResult, TOKEN, answer};

const RESIGNATION: &str = "POST /api/v1/federation/resignation";

/// Responds as a node whose agency is one of two members.
pub(crate) fn member(request: &ReceivedRequest) -> CannedResponse {
    let own = "01".repeat(32);
    let other = "02".repeat(32);
    let member = |agency: &str| {
        format!(
            r#"{{"agency": "{agency}", "name": "Sjövik", "organisation_number": "",
            "organisation_number_is_sound": false, "domain": "", "standing": "member",
            "generation": 0, "records_max": 9}}"#
        )
    };

    let report = || {
        format!(
            r#"{{"federation": {{"id": "{}", "name": "Provet"}}, "is_open": false,
            "is_founded": true, "own": {{"agency": "{own}", "council_key": "", "has_seat": false,
            "is_member": true}}, "members": [{}, {}], "motions": [], "applications": []}}"#,
            "07".repeat(32),
            member(&own),
            member(&other)
        )
    };

    let json = |text: String| CannedResponse::new(200, "application/json", text);
    match request.line.split('?').next().unwrap_or_default() {
        "GET /api/v1/federation/council" => json(report()),
        RESIGNATION => {
            json(format!(r#"{{"agency": "{own}", "name": "Sjöviks kommun", "datasets": 24}}"#))
        }
        "POST /api/v1/withdrawals" => {
            CannedResponse::json(&ImportReport { withdrawn: 24, ..ImportReport::default() })
        }
        _ => answer(request),
    }
}

fn leave(node: &FakeNode) -> RunResult {
    node.dela(&["leave", "--yes", "--token", TOKEN])
}

#[test]
fn a_refused_resignation_withdraws_nothing() {
    let reason = "nobody else sits on the council";
    let node = FakeNode::answering(move |request| {
        if request.line.starts_with(RESIGNATION) {
            return CannedResponse::problem(409, "no-say", reason, "amend it");
        }
        member(request)
    });

    let result = leave(&node);

    result.assert_exit_code(1);
    result.assert_stderr_contains(reason);
    assert!(node.mutating_requests().is_empty());
}

/// Starts a node that cuts its response to the resignation, while the returned flag is set.
fn node_with_broken_resignation() -> (FakeNode, Arc<AtomicBool>) {
    let is_broken = Arc::new(AtomicBool::new(true));
    let flag = Arc::clone(&is_broken);
    let node = FakeNode::answering(move |request| {
        let response = member(request);
        if request.line == RESIGNATION && flag.load(Ordering::Relaxed) {
            return response.broken_off();
        }
        response
    });
    (node, is_broken)
}

fn assert_removes_sources_then_withdraws_then_resigns(requests: &[String]) {
    let (first, last_two) = requests.split_at(requests.len() - 2);
    assert!(first.iter().all(|line| line.starts_with("DELETE /api/v1/sources/")), "{first:?}");
    assert_eq!(last_two, ["POST /api/v1/withdrawals", RESIGNATION]);
}

#[test]
fn leaving_resumes_after_an_interruption() {
    let (node, is_broken) = node_with_broken_resignation();

    let interrupted = leave(&node);
    interrupted.assert_exit_code(3);
    let requests_of_one_run = node.mutating_requests();
    assert_removes_sources_then_withdraws_then_resigns(&requests_of_one_run);

    is_broken.store(false, Ordering::Relaxed);
    let resumed = leave(&node);
    resumed.assert_exit_code(0);
    resumed.assert_stdout_contains("24 entries withdrawn");
    resumed.assert_stdout_contains("is no longer a member");
    resumed.assert_stdout_contains("Remaining data");
    let requests_of_second_run = &node.mutating_requests()[requests_of_one_run.len()..];
    assert_eq!(requests_of_second_run, requests_of_one_run);
}
