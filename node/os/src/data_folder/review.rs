//! Markers for restored state that makes the node act on its own.
//!
//! A job in a backup may since have been corrected or removed. A restore therefore puts an empty
//! marker beside each such file, and its service waits until a person has reviewed it.

use std::io;
use std::path::Path;

use super::damage::DAMAGED;
use super::{Backup, Declaration, REGISTRY};
use crate::atomic_file::{self, with_suffix};
use crate::state_file;

/// The suffix of a marker.
pub const WAITING: &str = ".waiting";

/// Marks everything that needs a review. Returns the entries concerned, with their counts.
pub fn require(data: &Path) -> io::Result<Vec<(&'static Declaration, usize)>> {
    let mut marked = Vec::new();
    for entry in reviewed() {
        let mut paths = entry.paths(data)?;
        paths.retain(|path| {
            let name = path.to_string_lossy();
            !name.ends_with(WAITING) && !name.ends_with(DAMAGED)
        });
        for path in &paths {
            atomic_file::replace(&with_suffix(&data.join(path), WAITING), &[])?;
        }
        marked.extend((!paths.is_empty()).then_some((entry, paths.len())));
    }
    Ok(marked)
}

/// Like [`require`]. Returns whether that has marked anything new.
pub fn require_anew(data: &Path) -> io::Result<bool> {
    let count =
        || -> io::Result<usize> { reviewed().map(|entry| Ok(entry.paths(data)?.len())).sum() };
    let before = count()?;
    require(data)?;
    Ok(count()? > before)
}

fn reviewed() -> impl Iterator<Item = &'static Declaration> {
    REGISTRY.iter().filter(|entry| matches!(entry.backup, Backup::Reviewed { .. }))
}

/// Returns whether a restored file waits for a review. It does if that cannot be determined.
pub fn is_required(path: &Path) -> bool {
    with_suffix(path, WAITING).try_exists().unwrap_or(true)
}

/// Records that a person has reviewed a file, or removed it.
pub fn end(path: &Path) -> io::Result<()> {
    if is_required(path) { state_file::remove(&with_suffix(path, WAITING)) } else { Ok(()) }
}
