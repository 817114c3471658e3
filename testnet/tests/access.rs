//! API tokens and the audit log, managed with `dela` against a real node that is restarted in
//! between.

use crate::nodes::{Node, start_single_node};
use crate::outcome::{Outcome, assert_contains, assert_lacks, run};

fn run_dela_with_token(node: &Node, token: &str, arguments: &[&str]) -> Outcome {
    let file = node.write_work_file("import-token", token);
    run(node.dela_command(arguments).env("DELA_TOKEN_FILE", file))
}

#[test]
fn a_token_is_limited_to_its_role_and_audited_across_a_restart_until_it_is_revoked() {
    let node = start_single_node();
    let token = node.dela(&["token", "add", "import", "--role", "publish"]);
    run_dela_with_token(&node, &token, &["links", "on"]).expect_success();
    let refusal = run_dela_with_token(&node, &token, &["token", "list"]).expect_exit_code(1);
    assert_contains(
        &refusal.stderr,
        "`import` has the role `publish`, but this request needs `govern`",
    );

    node.kill();
    node.start();
    run_dela_with_token(&node, &token, &["links", "off"]).expect_success();
    let entries_of_token = node.dela(&["trace", "--by", "import"]);
    assert_eq!(entries_of_token.matches("PUT /api/v1/links").count(), 2, "{entries_of_token}");
    assert_lacks(&entries_of_token, "operator");
    let token_list = node.dela(&["token", "list"]);
    assert_contains(&token_list, "import");
    assert_lacks(&token_list, token.trim());

    node.dela(&["token", "revoke", "import"]);
    run_dela_with_token(&node, &token, &["links", "on"]).expect_exit_code(1);
    assert_contains(&node.dela(&["trace", "--limit", "1"]), "DELETE /api/v1/tokens/{name}");
    let sentence = node.dela(&["audit-log", "--limit", "1", "--sentences"]);
    assert!(
        sentence.ends_with("  The node's operator revoked the token “import”.\n"),
        "{sentence}"
    );
}
