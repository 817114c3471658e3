//! Locates the test corpus: committed fictional catalogues with the faults of real ones, and an
//! optional extra folder named by `DELA_CORPUS`.
//!
//! Invariant: every folder returned has a manifest that lists catalogues, so no test passes for
//! lack of input. Tests in several crates include this file by path.

use std::path::{Path, PathBuf};

/// Returns the folder of the small catalogues and after it, where there is one, that
/// of the real ones: the one `DELA_CORPUS` names, else `shared/corpus` beside the
/// repository.
pub(crate) fn folders() -> Vec<PathBuf> {
    let repository = Path::new(env!("CARGO_MANIFEST_DIR"))
        .ancestors()
        .find(|folder| folder.join("Cargo.lock").is_file())
        .expect("every crate that takes this file lies in the workspace");
    let named = std::env::var_os("DELA_CORPUS").map(PathBuf::from);
    if let Some(named) = &named {
        assert!(
            named.is_dir(),
            "DELA_CORPUS names `{}`, and no folder is there: name that of the real catalogues, \
             or unset the variable to test with the small ones alone",
            named.display()
        );
    }
    let beside = repository.join("../shared/corpus");
    let real = named.or_else(|| beside.is_dir().then_some(beside));
    std::iter::once(repository.join("node/catalogue/tests/corpus")).chain(real).collect()
}
