//! The build script of `dela` and `delad`. It sets `VERSION_AND_COMMIT` to the version and the
//! commit being built.
//!
//! Debug builds name no commit, so that a commit does not force developers to rebuild.

#![expect(clippy::print_stdout, reason = "it is where cargo reads what to do")]

use std::path::PathBuf;
use std::process::Command;

/// The paths that the programs are built from.
const SOURCES: [&str; 5] = ["Cargo.toml", "Cargo.lock", "protocol", "node", "cli"];

fn main() {
    println!("cargo::rerun-if-changed={}", root().join("packaging/version.rs").display());
    let built = if std::env::var("PROFILE").is_ok_and(|profile| profile == "debug") {
        "debug build".to_owned()
    } else {
        commit().unwrap_or_else(|| "commit unknown".to_owned())
    };
    println!("cargo::rustc-env=VERSION_AND_COMMIT={} ({built})", env!("CARGO_PKG_VERSION"));
}

/// Returns the commit, with a mark if the sources have changed since; `None` without a git history.
fn commit() -> Option<String> {
    // An unpacked archive may be inside an unrelated repository.
    if !git(&["rev-parse", "--show-prefix"])?.is_empty() {
        return None;
    }
    let commit = git(&["rev-parse", "--short=9", "HEAD"])?;
    // Git adds a line there whenever another commit is checked out or made.
    let moves = git(&["rev-parse", "--git-path", "logs/HEAD"])?;
    for path in SOURCES.into_iter().chain([moves.as_str()]) {
        println!("cargo::rerun-if-changed={}", root().join(path).display());
    }
    let changed = git(&[&["status", "--porcelain", "--"], &SOURCES[..]].concat())?;
    Some(if changed.is_empty() { commit } else { format!("{commit}, changed") })
}

/// Runs git in the root of the repository.
fn git(arguments: &[&str]) -> Option<String> {
    let answer = Command::new("git").arg("-C").arg(root()).args(arguments).output().ok()?;
    let text = answer.status.success().then_some(answer.stdout)?;
    Some(String::from_utf8(text).ok()?.trim().to_owned())
}

/// Returns the root of the workspace, relative to the package that is being built.
fn root() -> PathBuf {
    let mut parents = ["..", "../.."].into_iter().map(PathBuf::from);
    parents.find(|parent| parent.join("packaging/version.rs").is_file()).expect("this file exists")
}
