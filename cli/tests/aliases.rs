//! Renamed commands and flags still work under their old names, which the help does not show.

use std::fs;

use serde_json::json;

use crate::leaving::member;
use crate::node::{CannedResponse, FakeNode, ID, ReceivedRequest, TOKEN, dela};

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

#[test]
fn the_old_and_the_new_name_send_the_same_requests() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("a.csv");
    fs::write(&file, "a\n1\n").unwrap();
    for (line, new, old, expected) in RENAMED {
        let run = |name| {
            let node = FakeNode::answering(respond);
            let words = line.split(' ').map(|word| match word {
                "{}" => name,
                "FILE" => file.to_str().unwrap(),
                "ID" => ID,
                "TOKEN" => TOKEN,
                _ => word,
            });
            let ended = node.dela(&words.collect::<Vec<_>>());
            let requests = node.received().into_iter();
            let requests = requests.map(|request| {
                format!("{} {}", request.line, String::from_utf8_lossy(&request.body))
            });
            (requests.collect::<Vec<_>>(), ended.code, ended.stdout)
        };
        let result = run(new);
        assert!(result.0.iter().any(|request| request.contains(expected)), "{line}: {result:?}");
        assert_eq!(run(old), result, "{line}");
    }
}

#[test]
fn the_help_shows_only_the_new_name() {
    for (line, new, old, _) in RENAMED {
        let is_command = |word: &&str| word.bytes().all(|byte| byte.is_ascii_lowercase());
        let arguments: Vec<_> = line.split(' ').take_while(is_command).chain(["--help"]).collect();
        let help = dela(&arguments, &[]).done();
        // `dela remove` has replaced this flag, so the help has neither of its names.
        let is_replaced = new == "--remove";
        assert_eq!(help.contains(new), !is_replaced, "{line}: {help}");
        assert!(!help.contains(old), "{line}: {help}");
    }
}
