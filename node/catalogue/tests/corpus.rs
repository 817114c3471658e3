//! Locates the test corpus: committed fictional catalogues with the faults of real ones, and an
//! optional extra folder named by `DELA_CORPUS`.
//!
//! Invariant: every folder returned has a manifest that lists catalogues, so no test passes for
//! lack of input. Tests in several crates include this file by path.

use std::path::{Path, PathBuf};

/// Returns the folder of the committed catalogues, then the one that `DELA_CORPUS` names, if set.
pub(crate) fn folders() -> Vec<PathBuf> {
    let repository = Path::new(env!("CARGO_MANIFEST_DIR"))
        .ancestors()
        .find(|folder| folder.join("Cargo.lock").is_file())
        .expect("every crate that includes this file is in the workspace");
    let extra = std::env::var_os("DELA_CORPUS").map(PathBuf::from);
    let folders: Vec<PathBuf> =
        std::iter::once(repository.join("node/catalogue/tests/corpus")).chain(extra).collect();
    for folder in &folders {
        let manifest = std::fs::read_to_string(folder.join("MANIFEST.tsv"));
        assert!(
            manifest.is_ok_and(|text| text.trim().lines().count() > 1),
            "the folder `{}` is missing or has no MANIFEST.tsv that lists catalogues; if \
             DELA_CORPUS names it, correct or unset it",
            folder.display()
        );
    }
    folders
}
