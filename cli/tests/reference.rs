//! The reference page, man pages, completions and help are generated from the CLI definition.

use std::path::Path;

use crate::node::dela;

#[test]
fn the_reference_is_current() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/reference/cli.md");
    let page = std::fs::read_to_string(path).unwrap_or_default();
    assert_eq!(
        page,
        dela(&["reference"], &[]).expect_success(),
        "run `cargo run -p dela-cli -- reference > docs/reference/cli.md`"
    );
}

#[test]
fn completions_are_generated_for_every_shell() {
    for shell in ["bash", "zsh", "fish", "elvish", "powershell"] {
        let script = dela(&["completions", shell], &[]).expect_success();
        assert!(script.contains("withdraw"), "{shell}");
    }
}

#[test]
fn the_main_man_page_is_printed() {
    assert!(dela(&["man"], &[]).expect_success().contains(".TH dela 1"));
}

#[test]
fn man_pages_of_subcommands_are_written_to_a_folder() {
    let folder = tempfile::tempdir().unwrap();

    dela(&["man", "-o", folder.path().to_str().unwrap()], &[]).expect_success();

    assert!(folder.path().join("dela-import.1").exists());
}

#[test]
fn every_subcommand_has_help() {
    let verbs = [
        "status",
        "search",
        "show",
        "rows",
        "check",
        "import",
        "publish",
        "withdraw",
        "sources",
        "export",
        "agencies",
        "peers",
        "watch",
        "completions",
    ];

    for verb in verbs {
        let help = dela(&[verb, "--help"], &[]).expect_success();

        let summary = help.lines().next().unwrap_or_default();
        assert!(summary.len() > 10, "{verb}: {summary}");
        assert!(!summary.ends_with('.'), "{verb}: {summary}");
        assert!(help.contains(&format!("Usage: dela {verb}")), "{help}");
    }
}
