//! Snapshot tests of terminal sessions, in `tests/stories`. Run with `TRYCMD=overwrite` to update
//! them.

use crate::node::{FakeNode, TOKEN};

#[test]
fn stories_match_the_actual_output() {
    let node = FakeNode::start();
    let cases = trycmd::TestCases::new();
    cases.env("DELA_NODE", &node.url).env("DELA_TOKEN", TOKEN).env("LC_ALL", "C");
    cases.insert_var("[NODE]", node.url.clone()).unwrap();
    cases.case("tests/stories/*.md");
}
