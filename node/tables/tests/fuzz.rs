//! Runs every file in the fuzzing corpora through its fuzz target.

use std::path::Path;
use std::{fs, panic};

use dela_tables::fuzz::TARGETS;

#[test]
fn every_corpus_file_passes_its_target() {
    let corpora = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../fuzz/tables/corpus");
    let mut failed = Vec::new();
    for (name, target) in TARGETS {
        let files = fs::read_dir(corpora.join(name)).into_iter().flatten();
        let files: Vec<_> = files.map(|file| file.unwrap().path()).collect();
        assert!(!files.is_empty(), "fuzz/tables/corpus/{name} is missing or empty");
        for file in files {
            let data = fs::read(&file).unwrap();
            if panic::catch_unwind(|| target(&data)).is_err() {
                let file = file.display();
                failed.push(format!("cargo fuzz run --fuzz-dir fuzz/tables -s none {name} {file}"));
            }
        }
    }
    assert!(failed.is_empty(), "to repeat a failure alone, run:\n{}", failed.join("\n"));
}
