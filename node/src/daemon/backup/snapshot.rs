//! The data folder at one moment, as far as the registry includes it in a backup.
//!
//! Writing an archive can take hours, while jobs go on publishing. State files are therefore read
//! at once, and other files are held open, so that an edition that expires meanwhile is not lost.

use std::fs::{self, File, Metadata};
use std::io;
use std::path::{Path, PathBuf};

use dela_core::publish::HeldEdition;
use dela_os::atomic_file::unless_missing;
use dela_os::data_folder::damage::DAMAGED;
use dela_os::data_folder::{self, Backup, OnDamage, declaration_of, is_unfinished, went_back};
use dela_os::state_file::{self, Encoding};
use rustix::process::{Resource, getrlimit};

use super::{is_backup, sorted_names};

/// The most bytes of state that are read into memory. A large node has a few tens of megabytes.
/// Further files are verified too, but are read again when they are written.
const MEMORY_BYTES_MAX: u64 = 512 * 1024 * 1024;

/// The file descriptors that are left for other uses.
const SPARE_FILES: u64 = 64;

/// A file or a folder.
pub(super) struct Item {
    /// Its path below the data folder.
    pub(super) name: PathBuf,
    pub(super) metadata: Metadata,
    pub(super) content: Content,
}

pub(super) enum Content {
    Folder,
    /// A state file.
    Read(Vec<u8>),
    Open(File),
    /// A file that is opened when it is written, because there are too many to hold open.
    Closed,
}

/// The contents of a backup that are copied from the data folder.
#[derive(Default)]
pub(super) struct Snapshot {
    pub(super) items: Vec<Item>,
    /// The state files that are damaged, or have been set aside and not written again.
    pub(super) damaged: Vec<PathBuf>,
    /// The files that have been set aside and written again, perhaps with less in them.
    pub(super) restarted: Vec<PathBuf>,
    /// The editions that are missing from the trash.
    pub(super) missing: Vec<PathBuf>,
    /// How many held editions are left out for their privacy findings.
    pub(super) private_editions: usize,
    read_bytes: u64,
}

impl Snapshot {
    /// Takes a snapshot of a data folder, without the names that `has_other_source` selects.
    pub(super) fn take(data: &Path, has_other_source: &dyn Fn(&Path) -> bool) -> io::Result<Self> {
        let mut snapshot = Self::default();
        for name in sorted_names(data)? {
            snapshot.add_path(data, name.into(), has_other_source)?;
        }
        snapshot.hold_open(data)?;
        snapshot.missing = data_folder::damage::missing_editions(data)?;
        Ok(snapshot)
    }

    fn add_path(
        &mut self,
        data: &Path,
        name: PathBuf,
        has_other_source: &dyn Fn(&Path) -> bool,
    ) -> io::Result<()> {
        if is_left_out(&name) || has_other_source(&name) {
            return Ok(());
        }

        let path = data.join(&name);
        // The folders at the top may be links to another disk. Deeper links are not followed.
        let is_top = name.components().count() == 1;
        let lookup = if is_top { fs::metadata(&path) } else { fs::symlink_metadata(&path) };
        if lookup.is_err() && data_folder::folders(data).contains(&path) && path.is_symlink() {
            let name = name.display();
            return Err(io::Error::other(format!(
                "{name} is a broken link; check that its disk is mounted"
            )));
        }

        // It may have been deleted after the folder was listed.
        let Some(metadata) = unless_missing(lookup)? else { return Ok(()) };
        if metadata.is_dir() {
            self.items.push(Item { name: name.clone(), metadata, content: Content::Folder });
            let names = unless_missing(sorted_names(&path))?.unwrap_or_default();
            for child in names {
                self.add_path(data, name.join(child), has_other_source)?;
            }
        } else if metadata.is_file() {
            let content = self.file_content(data, &name, metadata.len())?;
            self.items.extend(content.map(|content| Item { name, metadata, content }));
        }
        Ok(())
    }

    /// Returns the content of a file, or `None` if it is left out or gone.
    fn file_content(
        &mut self,
        data: &Path,
        name: &Path,
        bytes: u64,
    ) -> io::Result<Option<Content>> {
        let path = data.join(name);
        let Some(declaration) = declaration_of(name) else {
            // A backup that is stored here would make each contain the last, with its removed files.
            return Ok((!is_backup(&path)).then_some(Content::Closed));
        };

        let text = name.to_string_lossy();
        if let Some(original) = text.strip_suffix(DAMAGED) {
            // A damaged file was set aside under this name, and may have been written again since.
            if data.join(original).exists() {
                self.restarted.push(original.into());
            } else {
                self.damaged.push(original.into());
            }
            return Ok(Some(Content::Closed));
        }

        let is_held_edition =
            name.starts_with(data_folder::HELD) && declaration.encoding == Encoding::Hashed;
        if is_held_edition && !HeldEdition::may_back_up(&path) {
            self.private_editions += 1;
            return Ok(None);
        }

        if !declaration.encoding.is_verified_in_memory() || text.ends_with(went_back::OLD_MARKER) {
            return Ok(Some(Content::Closed));
        }

        let Some(content) = unless_missing(fs::read(&path))? else { return Ok(None) };
        let is_irreplaceable = declaration.on_damage != OnDamage::Rebuild;
        if is_irreplaceable && declaration.encoding.verify(&content).is_err() {
            self.damaged.push(name.to_owned());
        }

        let fits_in_memory =
            bytes <= state_file::BYTES_MAX && self.read_bytes + bytes <= MEMORY_BYTES_MAX;
        if !fits_in_memory {
            return Ok(Some(Content::Closed));
        }
        self.read_bytes += bytes;
        Ok(Some(Content::Read(content)))
    }

    /// Opens as many files as the limit allows. The newest come first: they are those of jobs, whose
    /// editions expire.
    fn hold_open(&mut self, data: &Path) -> io::Result<()> {
        let limit = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX);
        let count = usize::try_from(limit.saturating_sub(SPARE_FILES) / 2).unwrap_or(usize::MAX);
        let is_closed = |item: &&mut Item| matches!(item.content, Content::Closed);
        let mut closed: Vec<_> = self.items.iter_mut().filter(is_closed).collect();
        closed.sort_by_key(|item| std::cmp::Reverse(item.metadata.modified().ok()));
        for item in closed.into_iter().take(count) {
            if let Some(file) = unless_missing(File::open(data.join(&item.name)))? {
                item.content = Content::Open(file);
            }
        }
        Ok(())
    }
}

/// Returns whether a path below the data folder is not backed up. An undeclared name is: it may be
/// the operator's own file.
pub(super) fn is_left_out(name: &Path) -> bool {
    is_unfinished(name) || declaration_of(name).is_some_and(|entry| entry.backup == Backup::LeftOut)
}
