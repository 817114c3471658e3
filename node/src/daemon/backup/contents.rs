//! Writes the parts of a backup, and replaces damaged ones from the earlier backup.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs::{self, File};
use std::io::{self, Seek as _, Write};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use dela_core::config;
use dela_core::identity::tokens::Tokens;
use dela_core::ops::backup::{self as receipts, BackupReceipt};
use dela_os::atomic_file::{self, unless_missing};
use dela_os::data_folder;
use dela_os::stored_file::{StoredFile, hash_in_name};
use dela_protocol::id::FileId;

use super::archive::{ArchiveWriter, Hashes};
use super::overwrite::{self, RescuedEdition};
use super::reader::{Discard, Source};
use super::snapshot::{Content, Item, Snapshot};
use super::{BackupError, BackupMetadata, CATALOGUE, Keys, LABEL, SAVED_TOKENS, file_error};

/// The contents of a backup.
pub(super) struct BackupContents<'a> {
    pub(super) data: &'a Path,
    pub(super) settings: Option<&'a Path>,
    /// The backup that this one replaces or follows.
    pub(super) earlier: Option<&'a Path>,
    pub(super) label: &'a BackupMetadata,
    pub(super) receipt: &'a BackupReceipt,
    pub(super) keys: &'a Keys,
    pub(super) records: Option<&'a File>,
    pub(super) catalogue: Option<&'a File>,
    /// The editions that the records name, with the names of their files.
    pub(super) editions: BTreeMap<FileId, String>,
    pub(super) snapshot: Snapshot,
    /// Whether compressed editions are written as their plain bytes.
    pub(super) is_uncompressed: bool,
}

impl BackupContents<'_> {
    /// Returns about how large the backup will be.
    pub(super) fn bytes(&self) -> u64 {
        self.bytes_by_folder().values().sum()
    }

    /// Returns about how much room each folder at the top takes. The other files have the empty name.
    fn bytes_by_folder(&self) -> BTreeMap<String, u64> {
        /// The header of an entry, and the padding after it.
        const ENTRY_BYTES: u64 = 1024;

        let exports =
            self.records.iter().chain(&self.catalogue).filter_map(|file| file.metadata().ok());
        let exported_bytes = exports.map(|metadata| metadata.len() + ENTRY_BYTES).sum();
        let mut by_folder = BTreeMap::from([(String::new(), exported_bytes)]);

        for item in &self.snapshot.items {
            let name = item.name.to_string_lossy();
            let folder = name.split_once('/').map_or("", |(folder, _)| folder);
            *by_folder.entry(folder.to_owned()).or_default() += self.bytes_of(item) + ENTRY_BYTES;
        }
        by_folder
    }

    fn bytes_of(&self, item: &Item) -> u64 {
        if self.is_uncompressed
            && let Some(hash) = hash_in_name(&item.name)
            && let Ok(stored) = StoredFile::open(&self.data.join(&item.name), &hash)
        {
            return stored.length();
        }
        item.metadata.len()
    }

    /// Writes the backup atomically to a file that only its owner can read. Returns the warnings.
    pub(super) fn write_file(&self, file: &Path) -> Result<String, BackupError> {
        // Another agency may be writing to the same name, or have a backup called `FILE.new`.
        let draft = atomic_file::with_suffix(file, &format!(".{}.new", self.label.agency.short()));
        let out = lock_draft(&draft).map_err(file_error(file))?;

        let write = || {
            let (_, warnings) = self.write(&out).map_err(file_error(file))?;
            out.sync_all().map_err(file_error(file))?;
            let read_back = Source::open(&draft)?.read(&mut Discard);
            if !read_back.is_ok_and(|integrity| integrity.is_intact()) {
                let why = "the backup differs from what was written; check the disk";
                return Err(file_error(file)(io::Error::other(why)));
            }

            // Writing may have taken hours, so the file to replace is checked again.
            overwrite::check(file, &self.keys.agency)?;
            fs::rename(&draft, file).map_err(file_error(file))?;
            atomic_file::sync_folder(atomic_file::folder_of(file)).map_err(file_error(file))?;
            Ok(warnings)
        };

        // Delete a partial file, which may contain keys.
        write().inspect_err(|_| drop(fs::remove_file(&draft)))
    }

    /// Writes the backup. Returns the output and the warnings.
    pub(super) fn write<W: Write>(&self, out: W) -> io::Result<(W, String)> {
        let mut archive = ArchiveWriter::new(out, self.label.made_at);
        let label = BackupMetadata { bytes: self.bytes_by_folder(), ..self.label.clone() };
        archive.add(LABEL, &serde_json::to_vec(&label)?, 0o644)?;

        for (name, content) in &self.keys.files {
            archive.add(name, content, if name.contains(".key") { 0o600 } else { 0o644 })?;
        }
        archive.add(receipts::RECEIPT, &serde_json::to_vec(self.receipt)?, 0o644)?;
        if let Some(settings) = self.settings {
            // The settings file is restored to the data folder, wherever it was.
            archive.add(config::FILE_NAME, &fs::read(settings)?, 0o644)?;
        }

        for (name, file) in
            [(data_folder::RESTORED_RECORDS, self.records), (CATALOGUE, self.catalogue)]
        {
            if let Some(mut file) = file {
                file.rewind()?;
                archive.add_file(name, file)?;
            }
        }

        let mut warnings = self.write_tokens(&mut archive)?;
        let mut compressed = BTreeSet::new();
        for item in &self.snapshot.items {
            self.write_item(&mut archive, item, &mut compressed)?;
        }

        // These come last, so that they replace damaged files of the same name.
        warnings += &self.rescue_editions(&mut archive, &compressed)?;
        warnings += &self.rescue_state(&mut archive)?;

        if self.snapshot.private_editions > 0 {
            let _ = writeln!(
                warnings,
                "note: held editions that may contain personal data are left out: {}; `dela held` \
                 lists them",
                self.snapshot.private_editions
            );
        }
        Ok((archive.finish()?, warnings))
    }

    /// Adds the hashes of the named tokens. Returns a warning if they are damaged.
    fn write_tokens<W: Write>(&self, archive: &mut ArchiveWriter<W>) -> io::Result<String> {
        // A node does not start with damaged ones.
        if let Err(error) = Tokens::open(self.data) {
            return Ok(format!("warning: the named tokens are left out: {error}\n"));
        }
        if let Some(tokens) = unless_missing(fs::read(self.data.join(data_folder::TOKENS)))? {
            archive.add(SAVED_TOKENS, &tokens, 0o600)?;
        }
        Ok(String::new())
    }

    /// Writes an item, and adds its name to `compressed` if it is an intact, compressed edition.
    fn write_item<W: Write>(
        &self,
        archive: &mut ArchiveWriter<W>,
        item: &Item,
        compressed: &mut BTreeSet<PathBuf>,
    ) -> io::Result<()> {
        let Item { name, metadata, content } = item;
        let file = match content {
            Content::Folder => return archive.add_folder(name, metadata),
            Content::Read(bytes) => {
                return archive.add_copy(name, metadata, bytes.as_slice(), bytes.len() as u64);
            }
            Content::Open(file) => Some(file.try_clone()?),
            Content::Closed => unless_missing(File::open(self.data.join(name)))?,
        };
        // A file that was deleted after the snapshot is left out.
        let Some(file) = file else { return Ok(()) };

        let Some(edition) = intact_compressed_edition(name, &file) else {
            return archive.add_file(name, &file);
        };
        if self.is_uncompressed {
            return archive.add_copy(name, metadata, edition.plain(), edition.length());
        }
        compressed.insert(name.clone());
        archive.add_file(name, &file)
    }

    /// Adds the earlier backup's copies of the editions that the archive has no intact bytes of.
    fn rescue_editions<W: Write>(
        &self,
        archive: &mut ArchiveWriter<W>,
        compressed: &BTreeSet<PathBuf>,
    ) -> io::Result<String> {
        let EditionSurvey { intact, unshared_paths } =
            self.survey_editions(&archive.hashes, compressed);

        // A signed edition is lost unless the shared files or the trash have its intact bytes.
        let mut lost = self.editions.clone();
        lost.retain(|hash, _| !intact.contains(hash));
        let lost_signed: BTreeSet<FileId> = lost.keys().copied().collect();
        for (hash, path) in &unshared_paths {
            lost.entry(*hash).or_insert_with(|| path.clone());
        }

        let mut warnings = String::new();
        // This removes the editions that it finds from `lost`.
        let rescued = match self.earlier {
            Some(earlier) => overwrite::rescue_editions(earlier, &mut lost)?,
            None => Vec::new(),
        };
        for RescuedEdition { hash, name, bytes } in rescued {
            if lost_signed.contains(&hash) {
                archive.add_file(format!("{}/{hash}", data_folder::FILES), &bytes.reopen()?)?;
            }
            if let Some(path) = unshared_paths.get(&hash) {
                archive.add_file(path, &bytes.reopen()?)?;
            }
            let _ =
                writeln!(warnings, "warning: an edition of {name} is missing or damaged; {KEPT}");
        }

        for name in lost.values() {
            let _ =
                writeln!(warnings, "warning: an edition of {name} is missing or damaged; {LOST}");
        }
        Ok(warnings)
    }

    /// Compares the editions that have been written with the hashes in their names.
    fn survey_editions(&self, written: &Hashes, compressed: &BTreeSet<PathBuf>) -> EditionSurvey {
        let mut survey = EditionSurvey::default();
        for path in &self.snapshot.missing {
            if let Some(hash) = hash_in_name(path) {
                survey.unshared_paths.insert(hash, path.display().to_string());
            }
        }

        for (path, written_hash) in written {
            let Some(hash) = hash_in_name(path) else { continue };
            // A compressed edition has another hash, but was verified when it was written.
            let is_intact = hash == *written_hash || compressed.contains(path);
            let is_in_trash = path.starts_with(data_folder::TRASH);
            if is_intact && (is_in_trash || path.starts_with(data_folder::FILES)) {
                survey.intact.insert(hash);
            } else if !is_intact && (is_in_trash || path.starts_with(data_folder::HELD)) {
                survey.unshared_paths.insert(hash, path.display().to_string());
            }
        }
        survey
    }

    /// Adds the earlier backup's copies of the damaged state files.
    fn rescue_state<W: Write>(&self, archive: &mut ArchiveWriter<W>) -> io::Result<String> {
        let damaged = &self.snapshot.damaged;
        let names = [damaged.as_slice(), &self.snapshot.restarted].concat();
        let rescued = match self.earlier {
            Some(earlier) => overwrite::rescue_state(earlier, &names)?,
            None => BTreeMap::new(),
        };

        let mut warnings = String::new();
        for name in damaged {
            let copy = rescued.get(name);
            if let Some(bytes) = copy {
                archive.add(name, bytes, 0o600)?;
            }
            let outcome = if copy.is_some() { KEPT } else { LOST };
            let _ = writeln!(warnings, "warning: {} is damaged; {outcome}", name.display());
        }

        // These files were written again after damage, perhaps with less in them, so the earlier
        // copy is stored under another path.
        for name in &self.snapshot.restarted {
            if let Some(bytes) = rescued.get(name) {
                let copy_path = Path::new(overwrite::BEFORE_DAMAGE).join(name);
                archive.add(&copy_path, bytes, 0o600)?;
                let _ = writeln!(warnings, "note: {KEPT} as {}", copy_path.display());
            }
            let name = name.display();
            let _ = writeln!(
                warnings,
                "warning: {name} was damaged, and may be incomplete; see `dela doctor`"
            );
        }
        Ok(warnings)
    }
}

/// The state of the editions in a backup.
#[derive(Default)]
struct EditionSurvey {
    /// The editions that are intact among the shared files or in the trash.
    intact: BTreeSet<FileId>,
    /// The editions that need a copy at their own path, such as in the trash.
    unshared_paths: BTreeMap<FileId, String>,
}

fn intact_compressed_edition(name: &Path, file: &File) -> Option<StoredFile> {
    let hash = hash_in_name(name)?;
    let stored = StoredFile::new(file.try_clone().ok()?, &hash).ok()?;
    if stored.is_compressed() && stored.verify().is_ok() { Some(stored) } else { None }
}

/// Opens an empty draft, unless another backup is writing it.
pub(super) fn lock_draft(draft: &Path) -> io::Result<File> {
    let file = File::options().write(true).create(true).truncate(false).mode(0o600).open(draft)?;
    // Some network file systems have no locks. The verification then finds an overlap.
    let is_taken = matches!(file.try_lock(), Err(fs::TryLockError::WouldBlock));
    // The other backup may have finished since the file was opened.
    let inode_at_path = unless_missing(fs::metadata(draft))?.map(|metadata| metadata.ino());
    if is_taken || inode_at_path != Some(file.metadata()?.ino()) {
        return Err(io::Error::other("another backup is being written to it; wait for that one"));
    }
    file.set_len(0)?;
    Ok(file)
}

const KEPT: &str = "the earlier backup's copy is kept";
const LOST: &str = "the backup has no intact copy";
