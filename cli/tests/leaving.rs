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

/// Returns the mutating requests that a node has received, without dry runs.
pub(crate) fn changes(node: &FakeNode) -> Vec<String> {
    let lines = node.received().into_iter().map(|request| request.line);
    lines.filter(|line| !line.starts_with("GET") && !line.contains("dry_run")).collect()
}

#[test]
fn a_refused_resignation_withdraws_nothing() {
    let node = FakeNode::answering(|request| {
        if request.line.starts_with(RESIGNATION) {
            return CannedResponse::problem(
                409,
                "no-say",
                "nobody else sits on the council",
                "amend it",
            );
        }
        member(request)
    });
    let ended = leave(&node);
    assert_eq!(ended.code, 1, "{ended:?}");
    assert!(ended.stderr.contains("nobody else sits on the council"), "{}", ended.stderr);
    assert_eq!(changes(&node), Vec::<String>::new());
}

#[test]
fn leaving_resumes_after_an_interruption() {
    let is_broken = Arc::new(AtomicBool::new(true));
    let breaks = Arc::clone(&is_broken);
    let node = FakeNode::answering(move |request| {
        let answer = member(request);
        if request.line == RESIGNATION && breaks.load(Ordering::Relaxed) {
            return answer.broken_off();
        }
        answer
    });

    // The first run loses the response to its last request, the resignation.
    assert_eq!(leave(&node).code, 3);

    is_broken.store(false, Ordering::Relaxed);
    let stdout = leave(&node).done();
    for expected in ["24 entries withdrawn", "is no longer a member", "Remaining data"] {
        assert!(stdout.contains(expected), "{expected}: {stdout}");
    }

    // Both runs send the same requests: they remove the sources, withdraw and resign.
    let changes = changes(&node);
    let of_one = changes.len() / 2;
    assert_eq!(changes[..of_one], changes[of_one..]);
    assert!(changes[..of_one - 2].iter().all(|line| line.starts_with("DELETE /api/v1/sources/")));
    assert_eq!(changes[of_one - 2..of_one], ["POST /api/v1/withdrawals", RESIGNATION]);
}
