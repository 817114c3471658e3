//! Stores files in the cache of other agencies' files, without parsing them.

use std::fs;
use std::io;
use std::path::Path;

use dela_os::atomic_file;
use dela_protocol::id::FileId;
use dela_protocol::pieces::Leaves;

use crate::{Files, PIECES, link_or_copy, with_suffix};

impl Files {
    /// Stores a hard link to the file at `path`, which the caller has verified.
    ///
    /// The file is not synced. If a crash damages it, its hash shows that, and it is fetched again.
    pub fn cache_from(&self, path: &Path, file: &FileId, leaves: &Leaves) -> io::Result<()> {
        let linked = self.draft();
        let pieces = self.draft();
        let stored_path = self.path_of(file);
        link_or_copy(path, linked.path())?;
        fs::write(pieces.path(), leaves.bytes())?;
        fs::rename(pieces.path(), with_suffix(&stored_path, PIECES))?;
        fs::rename(linked.path(), &stored_path)?;
        self.verdicts.forget(file);
        atomic_file::sync_folder(&self.folder)
    }
}
