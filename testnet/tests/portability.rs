//! The repository can be checked out on Windows and macOS.

use std::collections::BTreeMap;

use regex::Regex;

use crate::tidy::{Findings, paths};

/// Windows allows 260 characters by default, and the folder of the clone needs some of them.
const PATH_CHARS_MAX: usize = 160;

/// Matches device names, forbidden characters, and names that end in a dot or a space.
fn invalid_on_windows() -> Regex {
    let device = r"(^|/)(con|conin\$|conout\$|prn|aux|nul|com\d|lpt\d) *(\.|/|$)";
    Regex::new(&format!(r#"(?i){device}|[<>:"|?*\\\x00-\x1f]|[. ](/|$)"#))
        .expect("the pattern is valid")
}

#[test]
fn names_that_windows_refuses_are_recognised() {
    let invalid = invalid_on_windows();
    for path in ["a/nul.ttl", "AUX", "com1/a.rs", "a/10:30.csv", "a./b", "a/b "] {
        assert!(invalid.is_match(path), "{path}");
    }
    for path in ["a/nul-byte.ttl", "config.rs", ".ci/run", "dela@.service"] {
        assert!(!invalid.is_match(path), "{path}");
    }
}

#[test]
fn every_path_is_valid_on_windows() {
    let invalid = invalid_on_windows();
    let mut findings = Findings::default();
    for path in paths() {
        if invalid.is_match(&path) {
            findings.add(&path, 1, "rename it: Windows refuses this name");
        }
        if path.chars().count() > PATH_CHARS_MAX {
            findings.add(&path, 1, format!("shorten the path to {PATH_CHARS_MAX} characters"));
        }
    }
    findings.assert_none();
}

#[test]
fn no_two_paths_differ_only_in_case() {
    let mut seen = BTreeMap::new();
    let mut findings = Findings::default();
    for path in paths() {
        if let Some(other) = seen.insert(path.to_lowercase(), path.clone()) {
            findings.add(&path, 1, format!("rename it: Windows and macOS take it for {other}"));
        }
    }
    findings.assert_none();
}
