//! Backward compatibility: every interface that a release offered to programs still exists.
//!
//! The snapshots under `fixtures/` are frozen. When one of these tests fails, restore the
//! interface, with an alias if it was renamed; do not edit the snapshot.

use std::collections::BTreeSet;
use std::fs;

use crate::outcome::PROGRAM;
use crate::upgrade::fixture;

mod command_line;
mod metrics;
mod openapi;
mod settings;

/// The folders with the snapshots of releases 0.1.0 to 0.6.0.
const RELEASES: [&str; 6] = ["7a183b7", "a148f8ce", "0.3.0", "0.4.0", "0.5.0", "0.6.0"];

fn snapshot(release: &str, name: &str) -> String {
    let text = fs::read_to_string(fixture(release, name)).expect("the snapshot can be read");
    assert!(!text.is_empty(), "{release}/{name} is empty");
    text
}

/// Returns the distinct lines of a snapshot in all releases, without comments.
fn released_lines(name: &str) -> BTreeSet<String> {
    let texts = RELEASES.map(|release| snapshot(release, name));
    let lines = texts.iter().flat_map(|text| text.lines());
    lines.filter(|line| !line.starts_with('#')).map(str::to_owned).collect()
}

#[track_caller]
fn assert_unbroken(broken: &[String]) {
    assert!(
        broken.is_empty(),
        "this breaks programs written for a release:\n{}",
        broken.join("\n")
    );
}
