//! Matches paths with the registry, in both directions.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};

use super::damage::DAMAGED;
use super::went_back::OLD_MARKER;
use super::{Declaration, ELSEWHERE, REGISTRY};
use crate::atomic_file::list_folder;

/// The extensions of temporary and unfinished files, which may appear beside any name.
const UNFINISHED: [&str; 4] = ["new", "draft", "partial", "upload"];

/// Returns whether a path names a temporary or unfinished file.
pub fn is_unfinished(path: &Path) -> bool {
    path.extension().is_some_and(|end| UNFINISHED.iter().any(|unfinished| end == *unfinished))
}

/// Returns the entry that covers a path below the data folder. A file that is set aside, and the
/// marker of a review, have the entry of their original.
pub fn declaration_of(relative: &Path) -> Option<&'static Declaration> {
    let text = relative.to_str()?;
    let original = text.strip_suffix(DAMAGED).or(text.strip_suffix(OLD_MARKER)).unwrap_or(text);
    let segments: Vec<&str> = original.split('/').collect();
    let find = |segments: &[&str]| REGISTRY.iter().find(|entry| entry.covers(segments));
    match segments.as_slice() {
        [ELSEWHERE, _, archived @ ..] => find(&segments).or_else(|| find(archived)),
        _ => find(&segments),
    }
}

/// Returns whether a name at the top of the data folder is the node's, and not the operator's own.
pub fn is_declared_at_top(name: &str) -> bool {
    let original = name.strip_suffix(DAMAGED).or(name.strip_suffix(OLD_MARKER)).unwrap_or(name);
    let mut tops = REGISTRY.iter().filter_map(|entry| entry.pattern.split('/').next());
    is_unfinished(Path::new(name)) || tops.any(|top| matches(top, original))
}

/// Returns the data folder, and the declared folders at its top. Each may be on its own volume.
pub fn folders(data: &Path) -> Vec<PathBuf> {
    let names: BTreeSet<&str> =
        REGISTRY.iter().filter_map(|entry| entry.pattern.split('/').next()).collect();
    // The target of a broken link may be on a disk that is not mounted.
    let is_folder = |path: &PathBuf| path.is_dir() || (path.is_symlink() && !path.exists());
    let inside = names.into_iter().map(|name| data.join(name)).filter(is_folder);
    [data.to_owned()].into_iter().chain(inside).collect()
}

/// Returns the entry with this pattern. In a constant, an undeclared one fails the build.
pub(crate) const fn declared(pattern: &str) -> &'static Declaration {
    let mut rest = REGISTRY;
    while let [entry, others @ ..] = rest {
        if entry.pattern.eq_ignore_ascii_case(pattern) {
            return entry;
        }
        rest = others;
    }
    panic!("the name is not in the registry of the data folder");
}

impl Declaration {
    fn covers(&self, segments: &[&str]) -> bool {
        let mut segments = segments.iter();
        self.pattern.split('/').all(|pattern_segment| {
            segments.next().is_some_and(|name| matches(pattern_segment, name))
        })
    }

    /// Returns the existing paths that this entry governs, relative to `data` and sorted. They
    /// include the files that are set aside and the markers of release 0.4.0.
    pub fn paths(&self, data: &Path) -> io::Result<Vec<PathBuf>> {
        // Each segment of the pattern takes the search one folder deeper.
        let mut matches = vec![PathBuf::new()];
        for pattern_segment in self.pattern.split('/') {
            let mut children = Vec::new();
            for folder in matches.iter().filter(|folder| data.join(folder).is_dir()) {
                let absolute_folder = data.join(folder);
                let names = names_matching(&absolute_folder, pattern_segment)?;
                children.extend(names.map(|name| folder.join(name)));
            }
            matches = children;
        }

        // An earlier entry of the registry takes precedence for the paths that it matches too.
        let is_governed =
            |path: &Path| declaration_of(path).is_some_and(|entry| entry.pattern == self.pattern);
        matches.retain(|path| is_governed(path) && !is_unfinished(path));
        matches.sort();
        Ok(matches)
    }
}

/// Returns the names in a folder that match a segment of a pattern, with or without a suffix.
fn names_matching(
    folder: &Path,
    pattern_segment: &str,
) -> io::Result<impl Iterator<Item = String>> {
    let paths = list_folder(folder)?.into_iter();
    let names = paths.filter_map(|path| Some(path.file_name()?.to_str()?.to_owned()));
    Ok(names.filter(move |name| {
        let without_suffix = name.strip_suffix(DAMAGED).or(name.strip_suffix(OLD_MARKER));
        matches(pattern_segment, without_suffix.unwrap_or(name))
    }))
}

fn matches(pattern_segment: &str, name: &str) -> bool {
    match pattern_segment.split_once('*') {
        Some((start, end)) => name.strip_prefix(start).is_some_and(|rest| rest.ends_with(end)),
        None => pattern_segment == name,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::atomic_file::replace;

    #[test]
    fn a_path_gets_the_first_entry_that_covers_it() {
        for (path, pattern) in [
            ("jobs/0123", Some("jobs/*")),
            ("jobs/0123.damaged", Some("jobs/*")),
            ("links/on.waiting", Some("links/on")),
            ("held/ab/label", Some("held/*/label")),
            ("held/ab/cd", Some("held/*/*")),
            ("store/blobs/1", Some("store")),
            ("store.damaged-17/db", Some("store.damaged-*")),
            ("elsewhere/ab/address-book", Some("elsewhere/*/address-book")),
            ("elsewhere/ab/store/db", Some("store")),
            ("elsewhere/ab", None),
            ("webhook-secret", None),
        ] {
            let found = declaration_of(Path::new(path)).map(|entry| entry.pattern);
            assert_eq!(found, pattern, "{path}");
        }
    }

    #[test]
    fn no_entry_is_hidden_by_an_earlier_one() {
        for entry in REGISTRY {
            let example = entry.pattern.replace('*', "x");
            assert_eq!(declaration_of(Path::new(&example)).unwrap().pattern, entry.pattern);
        }
    }

    #[test]
    fn an_entry_lists_only_its_own_finished_files() {
        let data = tempfile::tempdir().unwrap();
        let own = ["links/a", "links/b.damaged"];
        let unfinished = ["links/c.new"];
        let of_other_entries = ["links/on", "jobs/d"];
        for name in [&own[..], &unfinished, &of_other_entries].concat() {
            replace(&data.path().join(name), b"").unwrap();
        }

        assert_eq!(declared("links/*").paths(data.path()).unwrap(), own.map(PathBuf::from));
        assert!(declared("held/*/label").paths(data.path()).unwrap().is_empty());
    }
}
