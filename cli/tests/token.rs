//! Token lookup, the cases in which a token must not be sent, and the commands that manage access.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use serde_json::json;

use crate::node::{self, CannedResponse, FakeNode, RunResult, TOKEN, dela};

/// Imports a file with these flags and environment variables.
fn import(node: &FakeNode, flags: &[&str], environment: &[(&str, &Path)]) -> RunResult {
    let file =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/stories/publishing.in/catalogue.ttl");
    let fixed = ["--node", &node.url, "import", file.to_str().unwrap()];
    dela(&[&fixed, flags].concat(), environment)
}

/// Creates a folder whose file `token` contains this token.
fn folder(token: &str) -> (tempfile::TempDir, PathBuf) {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("token");
    fs::write(&file, format!("{token}\n")).unwrap();
    (folder, file)
}

/// Starts a node that reports this path as its token file.
fn node_reporting_token_file(path: PathBuf) -> FakeNode {
    let path = Mutex::new(path);
    FakeNode::answering(move |request| {
        if request.line == "GET /api/v1/token-file" {
            return node::token_file(&path.lock().unwrap());
        }
        node::answer(request)
    })
}

#[test]
fn token_flags_take_precedence_over_the_environment() {
    let node = FakeNode::start();
    let (right, file) = folder(TOKEN);
    let (_wrong, other) = folder("other");

    // The mock node accepts only `TOKEN`, so each success shows which token was sent.
    import(&node, &["--token", TOKEN], &[]).done();
    import(&node, &["--token-file", file.to_str().unwrap()], &[("DELA_TOKEN", Path::new("x"))])
        .done();
    import(&node, &["--data", right.path().to_str().unwrap()], &[("DELA_TOKEN_FILE", &other)])
        .done();

    // Without a flag, each of the variables works.
    import(&node, &[], &[("DELA_TOKEN", Path::new(TOKEN))]).done();
    import(&node, &[], &[("DELA_TOKEN_FILE", &file)]).done();
    import(&node, &[], &[("DELA_DATA", right.path())]).done();
}

#[test]
fn a_local_node_reports_its_token_file() {
    let (_folder, file) = folder(TOKEN);
    let node = node_reporting_token_file(file);
    import(&node, &[], &[]).done();

    // The reported path wins over the default data folder, which may belong to another node.
    let home = tempfile::tempdir().unwrap();
    fs::create_dir_all(home.path().join("dela")).unwrap();
    fs::write(home.path().join("dela/token"), "other").unwrap();
    import(&node, &[], &[("XDG_DATA_HOME", home.path())]).done();
}

#[cfg(not(target_os = "macos"))]
#[test]
fn the_data_folder_of_the_platform_is_the_last_resort() {
    let node = FakeNode::start();
    let home = tempfile::tempdir().unwrap();
    let data = home.path().join(".local/share/dela");
    fs::create_dir_all(&data).unwrap();
    fs::write(data.join("token"), TOKEN).unwrap();
    import(&node, &[], &[("HOME", home.path())]).done();

    let nothing = tempfile::tempdir().unwrap();
    let ended = import(&node, &[], &[("HOME", nothing.path())]);
    assert_eq!(ended.code, 2);
    assert!(ended.stderr.contains("needs a token, but none was found"), "{}", ended.stderr);
    assert!(ended.stderr.contains("--data DIR"), "{}", ended.stderr);
}

#[test]
fn a_file_that_is_not_a_token_is_not_sent() {
    let folder = tempfile::tempdir().unwrap();
    let secret = folder.path().join("id_ed25519");
    fs::write(&secret, "secret").unwrap();
    let letter = folder.path().join("token");
    fs::write(&letter, "Dear friend,\nthis is a letter").unwrap();

    // The paths have the wrong file name, have the wrong content, are relative, and do not exist.
    for path in [secret, letter, PathBuf::from("token"), folder.path().join("x/token")] {
        let node = node_reporting_token_file(path.clone());
        let ended = import(&node, &[], &[]);
        assert_eq!(ended.code, 2, "{ended:?}");
        assert!(ended.stderr.contains("hint: "), "{}", ended.stderr);
        assert!(
            node.received().iter().all(|r| !r.headers.contains_key("authorization")),
            "{path:?}"
        );
    }
}

#[test]
fn a_token_that_was_found_does_not_leave_this_machine() {
    let (data, _file) = folder(TOKEN);
    let arguments = ["--node", "http://data.example.org", "withdraw", node::ID, "--reason", "x"];
    let ended = dela(&arguments, &[("XDG_DATA_HOME", data.path())]);
    assert_eq!(ended.code, 2, "{ended:?}");
    assert!(ended.stderr.contains("warning: the token is sent unencrypted"));
}

#[test]
fn a_rejected_token_is_reported_with_its_origin() {
    let node = FakeNode::start();
    let (_folder, file) = folder("other");
    let ended = import(&node, &["--token-file", file.to_str().unwrap()], &[]);
    assert_eq!(ended.code, 1);
    assert!(ended.stderr.contains(&format!("from {}\n", file.display())), "{}", ended.stderr);
}

#[test]
fn a_user_is_listed_and_then_ended_by_id() {
    let node = FakeNode::answering(|request| {
        let at = "2026-01-01T08:00:00Z";
        let user = json!({
            "id": "sso:7", "who": "Eva Ek (sso:7)", "tokens": ["import", "watch"],
            "sessions": [{"role": "govern", "started_at": at, "used_at": at}],
        });
        CannedResponse::json(&if request.line.starts_with("GET") {
            json!({"users": [user]})
        } else {
            user
        })
    });

    let list = node.dela(&["session", "list", "--token", TOKEN]).done();
    let row = list.lines().nth(1).unwrap().split_whitespace().collect::<Vec<_>>().join(" ");
    assert_eq!(row, "sso:7 Eva Ek govern 2026-01-01T08:00:00Z 2026-01-01T08:00:00Z import, watch");

    let ended = node.dela(&["session", "end", "Eva Ek", "--yes", "--token", TOKEN]);
    assert!(ended.stderr.contains("or it can sign in again"), "{ended:?}");
    assert_eq!(
        ended.done(),
        "✓ Ended 1 session of Eva Ek (sso:7)\n✓ Revoked the token for import\n✓ Revoked the token \
         for watch\n"
    );
    let last = node.received().pop().unwrap().line.replace("%3A", ":");
    assert_eq!(last, "DELETE /api/v1/sessions?user=sso:7");
}

#[test]
fn an_expiry_date_that_the_node_has_changed_is_reported() {
    let named = json!({
        "name": "import", "role": "read", "made_at": "2026-01-01T08:00:00Z", "until": "2027-01-05",
        "has_ended": false,
    });
    let node =
        FakeNode::answering(move |_| CannedResponse::json(&json!({"token": "t", "named": named})));
    let add = ["token", "add", "import", "--role", "read", "--token", TOKEN];

    // The node always returns 2027-01-05, which only the last case has requested.
    for (until, warns) in
        [(&[][..], true), (&["--until=2030-01-01"], true), (&["--until=2027-1-5"], false)]
    {
        let ended = node.dela(&[&add, until].concat());
        assert_eq!(ended.stderr.contains("valid only until 2027-01-05"), warns, "{ended:?}");
    }
}

#[test]
fn a_login_is_used_only_for_its_node() {
    let [node, other] = [(); 2].map(|()| FakeNode::start());
    let (home, file) = folder(TOKEN);
    let (_wrong, wrong_file) = folder("other");
    let config = [("XDG_CONFIG_HOME", home.path())];
    let log_in = |file: &Path| {
        dela(
            &["login", &format!("{}/api/v1", node.url), "--token-file", file.to_str().unwrap()],
            &config,
        )
    };

    // A login with a rejected token saves nothing.
    assert_eq!(log_in(&wrong_file).code, 1);
    assert!(!home.path().join("dela").exists());

    log_in(&file).done();
    dela(&["sources"], &config).done();
    assert_eq!(
        dela(&["--node", &other.url, "sources"], &config).code,
        2,
        "it has no token for that node"
    );

    dela(&["logout"], &config).done();
    assert_eq!(dela(&["--node", &node.url, "sources"], &config).code, 2);
}
