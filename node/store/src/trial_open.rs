//! Finds damage in the files of an open store. The engine reads from its cache, so it would notice
//! only at the next start.

use std::path::Path;
use std::{fs, io};

use dela_os::atomic_file::{list_folder, unless_missing};

use crate::compaction::{require_room_for_copy, wait_until_closed};
use crate::error::{StoreError, io_error_at};
use crate::folder::{Folder, WITNESS};
use crate::tables::CheckDepth;
use crate::{Options, SledStore, swap, try_open_tables};

impl SledStore {
    /// Opens a copy of the store's files as a start would, and reads every record. Returns what is
    /// damaged, if anything is. Only the store's owner may call this, because nothing may be
    /// committed meanwhile.
    pub fn damage_on_disk(&self) -> Result<Option<String>, StoreError> {
        let dir = self.shared.folder.dir();
        self.make_durable()?;
        require_room_for_copy(dir)?;

        // The copy's lock file is beside it, and must be deleted with it.
        let copy = swap::begin(dir).map_err(io_error_at(dir))?.join("store");
        let opened = self.open_copy(&copy);
        swap::abandon(dir).map_err(io_error_at(dir))?;
        match opened {
            Err(StoreError::Damaged { what, .. }) => Ok(Some(what)),
            other => other.map(|()| None),
        }
    }

    fn open_copy(&self, copy: &Path) -> Result<(), StoreError> {
        let folder = Folder::lock(copy)?;
        let is_wanted = |path: &Path| swap::is_engine_file(path) || path.ends_with(WITNESS);
        copy_files(self.shared.folder.dir(), copy, &is_wanted).map_err(io_error_at(copy))?;

        let options = Options { examiner: self.examiner, ..Options::default() };
        let opened = try_open_tables(&folder, &self.shared.federation, options, CheckDepth::Deep);
        let opened = opened.map(drop);
        opened.and(wait_until_closed(copy).map_err(|error| error.into_store_error(copy)))
    }
}

fn copy_files(from: &Path, to: &Path, is_wanted: &dyn Fn(&Path) -> bool) -> io::Result<()> {
    for source in list_folder(from)?.into_iter().filter(|path| is_wanted(path)) {
        let target = to.join(source.file_name().unwrap_or_default());
        if source.is_dir() {
            fs::create_dir(&target)?;
            copy_files(&source, &target, &|_| true)?;
        } else {
            // The engine deletes replaced blobs in the background.
            unless_missing(fs::copy(&source, &target))?;
        }
    }
    Ok(())
}
