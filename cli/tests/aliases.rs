//! Renamed commands and flags still work under their old names, which the help does not show.

use serde_json::json;

use crate::leaving::member;
use crate::node::{CannedResponse, FakeNode, ID, ReceivedRequest, TOKEN, dela, temporary_file};

/// A command line with `{}` in place of the name, the new name, the old name, and a part of the
/// request that the name causes.
const RENAMED: [(&str, &str, &str, &str); 13] = [
    ("{} --token TOKEN", "audit-log", "trace", "GET /api/v1/trace"),
    ("search bad {}", "--match-all", "--every-word", "match=all"),
    ("search {} wfs", "--url-word", "--address", "address=wfs"),
    ("rows ID {} 7", "--offset", "--after", "_after=7"),
    ("links {} --token TOKEN", "--broken", "--gone", "gone"),
    ("put FILE --dataset ID {} --token TOKEN", "--force", "--anyway", "anyway=true"),
    ("put --dataset ID {} a.csv --yes --token TOKEN", "--remove", "--take-back", "name=a.csv"),
    ("trash restore a.csv {} --token TOKEN", "--force", "--anyway", "anyway=true"),
    ("leave {} --yes --token TOKEN", "--force", "--anyway", FORCED),
    ("federation resign {} --yes --token TOKEN", "--force", "--anyway", FORCED),
    ("federation vote 0101 {} --yes --token TOKEN", "--force", "--anyway", FORCED),
    ("federation amend {} --yes --token TOKEN", "--force", "--anyway", FORCED),
    ("federation card {}", "--founder", "--to-found", "to_found=true"),
];

const FORCED: &str = r#""anyway":true"#;

fn respond(request: &ReceivedRequest) -> CannedResponse {
    // The node already has the whole file, so the client has no bytes to upload.
    if request.line.starts_with("POST /api/v1/uploads") {
        return CannedResponse::new(201, "text/plain", "")
            .with("Location", "/api/v1/uploads/abc")
            .with("Upload-Offset", &request.headers["upload-length"]);
    }
    if request.line == "GET /api/v1/trace" {
        return CannedResponse::json(&json!({"deeds": []}));
    }
    member(request)
}

/// Everything that a run shows to the node and to a script.
#[derive(Debug, PartialEq)]
struct Behaviour {
    requests: Vec<String>,
    code: i32,
    stdout: String,
}

/// Runs a command line of [`RENAMED`] with this name, against a new node.
fn run_with_name(line: &str, name: &str, file: &str) -> Behaviour {
    let node = FakeNode::answering(respond);
    let words = line.split(' ').map(|word| match word {
        "{}" => name,
        "FILE" => file,
        "ID" => ID,
        "TOKEN" => TOKEN,
        _ => word,
    });
    let result = node.dela(&words.collect::<Vec<_>>());

    let describe = |request: ReceivedRequest| {
        format!("{} {}", request.line, String::from_utf8_lossy(&request.body))
    };
    let requests = node.received().into_iter().map(describe).collect();
    Behaviour { requests, code: result.code, stdout: result.stdout }
}

/// Returns the help of the subcommand that a command line of [`RENAMED`] begins with.
fn help_for(line: &str) -> String {
    let is_command = |word: &&str| word.bytes().all(|byte| byte.is_ascii_lowercase());
    let arguments: Vec<_> = line.split(' ').take_while(is_command).chain(["--help"]).collect();
    dela(&arguments, &[]).expect_success()
}

#[test]
fn the_old_and_the_new_name_send_the_same_requests() {
    let (_folder, file) = temporary_file("a.csv", "a\n1\n");

    for (line, new_name, old_name, part_of_request) in RENAMED {
        let with_new_name = run_with_name(line, new_name, &file);
        let with_old_name = run_with_name(line, old_name, &file);

        let requests = with_new_name.requests.join("\n");
        assert!(requests.contains(part_of_request), "{line}: {requests}");
        assert_eq!(with_old_name, with_new_name, "{line}");
    }
}

#[test]
fn the_help_shows_only_the_new_name() {
    for (line, new_name, old_name, _) in RENAMED {
        let help = help_for(line);

        // `dela remove` has replaced this flag, so the help has neither of its names.
        let is_replaced = new_name == "--remove";
        assert_eq!(help.contains(new_name), !is_replaced, "{line}: {help}");
        assert!(!help.contains(old_name), "{line}: {help}");
    }
}
