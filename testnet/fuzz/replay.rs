//! Runs the fuzzing corpora through their targets as an ordinary test, on any toolchain.
//!
//! The `tests/fuzz.rs` of a crate with fuzz targets includes this file by its path, because the
//! fuzzers are a separate workspace.

use std::path::Path;
use std::{fs, panic};

/// The name of a fuzz target, and its function.
type Target = (&'static str, fn(&[u8]));

/// Runs every corpus file of these targets, and fails if any of them panics or has no corpus.
/// `package` is the fuzzers' folder, relative to the repository root.
pub(crate) fn replay(package: &str, targets: &[Target]) {
    let ancestors = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors();
    let corpora = ancestors.map(|it| it.join(package).join("corpus")).find(|it| it.is_dir());
    let corpora = corpora.expect("the repository has the corpora");
    let mut failed = Vec::new();
    for (name, target) in targets {
        let entries = fs::read_dir(corpora.join(name)).into_iter().flatten();
        let files: Vec<_> = entries.map(|it| it.expect("the corpus is readable").path()).collect();
        assert!(!files.is_empty(), "{package}/corpus/{name} is missing or empty");
        for file in files {
            let data = fs::read(&file).expect("the corpus is readable");
            if panic::catch_unwind(|| target(&data)).is_err() {
                let file = file.display();
                failed.push(format!("cargo fuzz run --fuzz-dir {package} -s none {name} {file}"));
            }
        }
    }
    assert!(failed.is_empty(), "to repeat a failure alone, run:\n{}", failed.join("\n"));
}
