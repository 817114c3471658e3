//! Token lookup, the cases in which a token must not be sent, and the commands that manage access.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use serde_json::json;

use crate::node::{self, CannedResponse, FakeNode, RunResult, TOKEN, dela, temporary_file};

/// Imports a file with these flags. The mock node accepts only `TOKEN`.
fn import(node: &FakeNode, flags: &[&str], environment: &[(&str, &Path)]) -> RunResult {
    let file =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/stories/publishing.in/catalogue.ttl");
    let fixed = ["--node", &node.url, "import", file.to_str().unwrap()];
    dela(&[&fixed, flags].concat(), environment)
}

fn import_with_variable(node: &FakeNode, name: &str, value: impl AsRef<Path>) -> RunResult {
    import(node, &[], &[(name, value.as_ref())])
}

fn import_without_settings(node: &FakeNode) -> RunResult {
    import(node, &[], &[])
}

/// Creates a folder that has a token file in `subfolder`.
fn home_with_token_in(subfolder: &str, token: &str) -> tempfile::TempDir {
    let home = tempfile::tempdir().unwrap();
    fs::create_dir_all(home.path().join(subfolder)).unwrap();
    fs::write(home.path().join(subfolder).join("token"), token).unwrap();
    home
}

/// Creates a folder whose file `token` contains this token.
fn folder_with_token(token: &str) -> (tempfile::TempDir, PathBuf) {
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
    // The mock node accepts only `TOKEN`, so each success shows which token was sent.
    let node = FakeNode::start();
    let (right_folder, right_file) = folder_with_token(TOKEN);
    let (_wrong_folder, wrong_file) = folder_with_token("other");
    let token_file_flag = ["--token-file", right_file.to_str().unwrap()];
    let data_flag = ["--data", right_folder.path().to_str().unwrap()];

    import(&node, &["--token", TOKEN], &[]).expect_success();
    import(&node, &token_file_flag, &[("DELA_TOKEN", Path::new("x"))]).expect_success();
    import(&node, &data_flag, &[("DELA_TOKEN_FILE", &wrong_file)]).expect_success();
}

#[test]
fn each_environment_variable_gives_the_token() {
    let node = FakeNode::start();
    let (folder, file) = folder_with_token(TOKEN);

    import_with_variable(&node, "DELA_TOKEN", TOKEN).expect_success();
    import_with_variable(&node, "DELA_TOKEN_FILE", file).expect_success();
    import_with_variable(&node, "DELA_DATA", folder.path()).expect_success();
}

#[test]
fn a_local_node_reports_its_token_file() {
    let (_folder, file) = folder_with_token(TOKEN);
    let node = node_reporting_token_file(file);

    import_without_settings(&node).expect_success();
}

#[test]
fn the_reported_token_file_wins_over_the_default_data_folder() {
    let (_folder, file) = folder_with_token(TOKEN);
    let node = node_reporting_token_file(file);
    let home_of_another_node = home_with_token_in("dela", "other");

    import_with_variable(&node, "XDG_DATA_HOME", home_of_another_node.path()).expect_success();
}

#[cfg(not(target_os = "macos"))]
#[test]
fn the_data_folder_of_the_platform_is_the_last_resort() {
    let home = home_with_token_in(".local/share/dela", TOKEN);

    import_with_variable(&FakeNode::start(), "HOME", home.path()).expect_success();
}

#[cfg(not(target_os = "macos"))]
#[test]
fn a_missing_token_is_explained() {
    let empty_home = tempfile::tempdir().unwrap();

    let result = import_with_variable(&FakeNode::start(), "HOME", empty_home.path());

    result.assert_exit_code(2);
    result.assert_stderr_contains("needs a token, but none was found");
    result.assert_stderr_contains("--data DIR");
}

#[test]
fn a_reported_file_that_is_not_a_token_is_not_sent() {
    let (_keys, wrong_name) = temporary_file("id_ed25519", "secret");
    let (folder, wrong_content) = temporary_file("token", "Dear friend,\nthis is a letter");
    let relative = PathBuf::from("token");
    let missing = folder.path().join("x/token");

    for path in [wrong_name.into(), wrong_content.into(), relative, missing] {
        let node = node_reporting_token_file(path.clone());

        let result = import_without_settings(&node);

        result.assert_exit_code(2);
        result.assert_stderr_contains("hint: ");
        for request in node.received() {
            assert!(!request.headers.contains_key("authorization"), "{path:?}");
        }
    }
}

#[test]
fn a_token_that_was_found_does_not_leave_this_machine() {
    let (data, _file) = folder_with_token(TOKEN);
    let arguments = ["--node", "http://data.example.org", "withdraw", node::ID, "--reason", "x"];
    let result = dela(&arguments, &[("XDG_DATA_HOME", data.path())]);
    assert_eq!(result.code, 2, "{result:?}");
    assert!(result.stderr.contains("warning: the token is sent unencrypted"));
}

#[test]
fn a_rejected_token_is_reported_with_its_origin() {
    let node = FakeNode::start();
    let (_folder, file) = folder_with_token("other");
    let result = import(&node, &["--token-file", file.to_str().unwrap()], &[]);
    assert_eq!(result.code, 1);
    assert!(result.stderr.contains(&format!("from {}\n", file.display())), "{}", result.stderr);
}

/// Starts a node at which Eva Ek has one session and two tokens.
fn node_with_eva_signed_in() -> FakeNode {
    FakeNode::answering(|request| {
        let at = "2026-01-01T08:00:00Z";
        let user = json!({
            "id": "sso:7", "who": "Eva Ek (sso:7)", "tokens": ["import", "watch"],
            "sessions": [{"role": "govern", "started_at": at, "used_at": at}],
        });
        let is_list = request.line.starts_with("GET");
        CannedResponse::json(&if is_list { json!({"users": [user]}) } else { user })
    })
}

#[test]
fn a_user_is_listed_with_sessions_and_tokens() {
    let table = node_with_eva_signed_in().dela_with_token(&["session", "list"]).expect_success();

    let first_row = table.lines().nth(1).unwrap();
    let cells = first_row.split_whitespace().collect::<Vec<_>>().join(" ");
    assert_eq!(
        cells,
        "sso:7 Eva Ek govern 2026-01-01T08:00:00Z 2026-01-01T08:00:00Z import, watch"
    );
}

#[test]
fn the_sessions_of_a_named_user_are_ended_by_id() {
    let node = node_with_eva_signed_in();

    let result = node.dela_with_token(&["session", "end", "Eva Ek", "--yes"]);

    result.assert_stderr_contains("or it can sign in again");
    let expected = "✓ Ended 1 session of Eva Ek (sso:7)\n\
                    ✓ Revoked the token for import\n\
                    ✓ Revoked the token for watch\n";
    assert_eq!(result.expect_success(), expected);
    assert_eq!(node.last_request().line.replace("%3A", ":"), "DELETE /api/v1/sessions?user=sso:7");
}

fn node_whose_tokens_expire_on(day: &str) -> FakeNode {
    let named = json!({
        "name": "import", "role": "read", "made_at": "2026-01-01T08:00:00Z", "until": day,
        "has_ended": false,
    });
    FakeNode::answering(move |_| CannedResponse::json(&json!({"token": "t", "named": named})))
}

#[test]
fn an_expiry_date_that_the_node_has_changed_is_reported() {
    let node = node_whose_tokens_expire_on("2027-01-05");
    let add_token = "token add import --role read --token TOKEN";
    let warning = "valid only until 2027-01-05";

    let without_date = node.dela_line(add_token);
    let with_later_date = node.dela_line(&format!("{add_token} --until=2030-01-01"));
    let with_same_date = node.dela_line(&format!("{add_token} --until=2027-1-5"));

    without_date.assert_stderr_contains(warning);
    with_later_date.assert_stderr_contains(warning);
    assert!(!with_same_date.stderr.contains(warning), "{with_same_date:?}");
}

/// A user's configuration folder, which holds their login.
struct User(tempfile::TempDir);

impl User {
    fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    fn dela(&self, arguments: &[&str]) -> RunResult {
        dela(arguments, &[("XDG_CONFIG_HOME", self.0.path())])
    }

    fn log_in(&self, node: &FakeNode, token: &str) -> RunResult {
        let (_folder, file) = folder_with_token(token);
        let api = format!("{}/api/v1", node.url);
        self.dela(&["login", &api, "--token-file", file.to_str().unwrap()])
    }

    fn has_saved_settings(&self) -> bool {
        self.0.path().join("dela").exists()
    }
}

#[test]
fn a_login_with_a_rejected_token_saves_nothing() {
    let user = User::new();

    let result = user.log_in(&FakeNode::start(), "other");

    result.assert_exit_code(1);
    assert!(!user.has_saved_settings());
}

#[test]
fn a_login_is_used_only_for_its_node_and_until_logout() {
    let no_token = 2;
    let node = FakeNode::start();
    let other_node = FakeNode::start();
    let user = User::new();

    user.log_in(&node, TOKEN).expect_success();
    user.dela(&["sources"]).expect_success();
    user.dela(&["--node", &other_node.url, "sources"]).assert_exit_code(no_token);

    user.dela(&["logout"]).expect_success();
    user.dela(&["--node", &node.url, "sources"]).assert_exit_code(no_token);
}
