//! Backward compatibility: every interface that a release offered to programs still exists.
//!
//! The snapshots under `fixtures/` are frozen. When one of these tests fails, restore the
//! interface, with an alias if it was renamed; do not edit the snapshot.

use std::fs;
use std::path::{Path, PathBuf};

mod command_line;
mod metrics;
mod openapi;
mod rust_api;
mod settings;

const PROGRAM: &str = env!("CARGO_BIN_EXE_dela-testnet");

fn fixture(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/7a183b7").join(name)
}

fn snapshot(name: &str) -> String {
    let text = fs::read_to_string(fixture(name)).expect("the snapshot can be read");
    assert!(!text.is_empty(), "{name} is empty");
    text
}

#[track_caller]
fn assert_unbroken(broken: &[String]) {
    assert!(broken.is_empty(), "this breaks programs written for 7a183b7:\n{}", broken.join("\n"));
}
