//! Reads a backup, as an archive or as a folder of files, and compares it with its own hashes.
//!
//! Invariant: a failure to read is never reported as a failure to write, or the other way round.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, BufReader, Read};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Component, Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use tar::Archive;

use super::archive::{self, END, Hashes, Hashing, SEAL};
use super::{BackupError, BackupMetadata, LABEL, VERSION, file_error, sorted_names};

/// The longest label that is read.
const LABEL_BYTES_MAX: u64 = 64 * 1024;

/// The size limit of the list of hashes. It fits a million files.
const END_BYTES_MAX: u64 = 256 * 1024 * 1024;

/// The size of a tar block, to which every entry is padded.
const BLOCK_BYTES: u64 = 512;

/// The most bytes that are read after the hashes. A tape may pad an archive with a record of zeros.
const ENDING_BYTES_MAX: u64 = 4 * 1024 * 1024;

const TRUNCATED: &str = "it is truncated, so copy it again or choose another backup";
const NO_LABEL: &str = "it does not start with a Dela backup label";

/// A backup that is open for reading.
pub(super) enum Source {
    Archive(Box<dyn Read + Send>),
    /// The files of an archive, as `delad backup FOLDER -- COMMAND` or `tar -x` writes them.
    Folder(PathBuf),
}

/// A file or a folder in a backup.
pub(super) struct Entry {
    /// Its path below the data folder.
    pub(super) name: PathBuf,
    pub(super) mode: u32,
    pub(super) modified: SystemTime,
}

/// Receives the contents of a backup, including its label and its list of hashes.
pub(super) trait Sink {
    /// Is called before the first entry.
    fn begin(&mut self, _label: &BackupMetadata) -> Result<(), BackupError> {
        Ok(())
    }

    fn folder(&mut self, _entry: &Entry) -> Result<(), BackupError> {
        Ok(())
    }

    /// A later file replaces one of the same name.
    fn file(&mut self, _entry: &Entry, _content: &mut dyn Read) -> Result<(), BackupError> {
        Ok(())
    }
}

/// A sink for when only the hashes matter.
pub(super) struct Discard;

impl Sink for Discard {}

/// Why a backup could not be read to its end.
pub(super) enum ReadError {
    /// It is not a backup, or is truncated or unreadable, for this reason.
    Invalid(String),
    Sink(BackupError),
}

impl From<io::Error> for ReadError {
    fn from(error: io::Error) -> Self {
        Self::Invalid(error.to_string())
    }
}

impl From<BackupError> for ReadError {
    fn from(error: BackupError) -> Self {
        Self::Sink(error)
    }
}

/// The result of comparing a backup with its hashes.
pub(super) struct Integrity {
    pub(super) label: BackupMetadata,
    /// The files that are changed, missing or added.
    pub(super) changed: BTreeSet<PathBuf>,
    /// Damage that belongs to no file.
    pub(super) fault: Option<&'static str>,
    /// Backups of releases up to 0.3.0 have none.
    pub(super) has_hashes: bool,
}

impl Integrity {
    pub(super) fn is_intact(&self) -> bool {
        self.changed.is_empty() && self.fault.is_none()
    }
}

impl Source {
    /// Opens an archive or a folder, or stdin for `-`.
    pub(super) fn open(path: &Path) -> Result<Self, BackupError> {
        if path == Path::new("-") {
            return Ok(Self::Archive(Box::new(io::stdin())));
        }
        if path.is_dir() {
            return Ok(Self::Folder(path.to_owned()));
        }
        Ok(Self::Archive(Box::new(File::open(path).map_err(file_error(path))?)))
    }

    /// Passes the whole backup to a sink.
    pub(super) fn read(self, sink: &mut dyn Sink) -> Result<Integrity, ReadError> {
        let mut reading = Reading { sink, computed_hashes: Hashes::new() };
        match self {
            Self::Archive(input) => reading.read_archive(input),
            Self::Folder(folder) => reading.read_folder(&folder),
        }
    }
}

struct Reading<'a> {
    sink: &'a mut dyn Sink,
    /// The hashes of the files so far.
    computed_hashes: Hashes,
}

impl Reading<'_> {
    /// Reads a whole archive, and checks its seal, which is the hash of all bytes before it.
    fn read_archive(&mut self, input: impl Read) -> Result<Integrity, ReadError> {
        let mut archive = Archive::new(Hashing::new(BufReader::new(input)));
        let mut integrity = self.read_entries(&mut archive)?;

        let has_broken_seal =
            integrity.label.is_sealed && !has_its_seal(archive.into_inner(), &integrity.label)?;
        // Damage to a file breaks the seal too, and is already reported.
        if has_broken_seal && integrity.is_intact() {
            integrity.fault = Some("the archive differs from what was written, outside its files");
        }
        Ok(integrity)
    }

    /// Reads an archive up to and including its list of hashes.
    fn read_entries(&mut self, archive: &mut Archive<impl Read>) -> Result<Integrity, ReadError> {
        let mut entries = archive.entries()?;
        let first = entries.next().ok_or_else(|| invalid("it is empty"))?;
        let first = first.map_err(|_| invalid(NO_LABEL))?;
        if *first.path_bytes() != *LABEL.as_bytes() {
            return Err(invalid(NO_LABEL));
        }
        let label = self.read_label(first)?;

        for stored in entries {
            let stored = stored?;
            let header = stored.header();
            let kind = header.entry_type();
            let entry = Entry {
                name: stored.path()?.into_owned(),
                mode: header.mode()?,
                modified: time_of(header.mtime()?),
            };

            let bytes = stored.size();
            if entry.name == Path::new(END) {
                return self.compare_with_listed_hashes(label, stored, bytes);
            } else if kind.is_dir() && stays_within_folder(&entry.name) {
                self.sink.folder(&entry)?;
            } else if kind.is_file() && stays_within_folder(&entry.name) {
                self.read_file(entry, stored, bytes)?;
            } else {
                return Err(irregular_entry(&entry.name));
            }
        }
        Err(invalid(TRUNCATED))
    }

    /// Reads a backup that is a folder of files instead of an archive.
    fn read_folder(&mut self, folder: &Path) -> Result<Integrity, ReadError> {
        let open = |name: &str| File::open(folder.join(name));
        let label = open(LABEL).map_err(|error| {
            invalid(&format!("name one backup, or a folder that has {LABEL} ({error})"))
        })?;
        let label = self.read_label(label)?;

        for name in sorted_names(folder)? {
            if ![LABEL, END, SEAL].contains(&name.as_str()) {
                self.read_path(folder, name.into())?;
            }
        }

        let end = open(END).map_err(|error| invalid(&format!("it lacks {END} ({error})")))?;
        let bytes = end.metadata()?.len();
        self.compare_with_listed_hashes(label, end, bytes)
    }

    /// Reads a file, or a folder with all its contents.
    fn read_path(&mut self, folder: &Path, name: PathBuf) -> Result<(), ReadError> {
        let path = folder.join(&name);
        let unreadable = |error: io::Error| invalid(&format!("{}: {error}", path.display()));
        let metadata = fs::symlink_metadata(&path).map_err(unreadable)?;
        let entry = Entry { name, mode: metadata.mode(), modified: metadata.modified()? };

        if metadata.is_file() {
            return self.read_file(entry, File::open(&path).map_err(unreadable)?, metadata.len());
        }
        if !metadata.is_dir() {
            return Err(irregular_entry(&entry.name));
        }
        self.sink.folder(&entry)?;
        for inside in sorted_names(&path).map_err(unreadable)? {
            self.read_path(folder, entry.name.join(inside))?;
        }
        Ok(())
    }

    /// Parses a backup's metadata, and passes it to the sink as the first file.
    fn read_label(&mut self, content: impl Read) -> Result<BackupMetadata, ReadError> {
        let mut text = Vec::new();
        content.take(LABEL_BYTES_MAX).read_to_end(&mut text)?;
        let label: BackupMetadata = serde_json::from_slice(&text).map_err(|_| invalid(NO_LABEL))?;
        if label.version > VERSION {
            return Err(invalid(&format!("it was created by a later version, {}", label.software)));
        }

        self.sink.begin(&label)?;
        self.read_file(metadata_entry(LABEL, &label), text.as_slice(), text.len() as u64)?;
        Ok(label)
    }

    fn read_file(&mut self, entry: Entry, content: impl Read, bytes: u64) -> Result<(), ReadError> {
        let mut content = Hashing::new(EndOnError { inner: content, error: None });
        self.sink.file(&entry, &mut content)?;
        // The sink may not have needed all of it.
        io::copy(&mut content, &mut io::sink())?;

        let name = entry.name.display();
        if let Some(error) = &content.inner.error {
            return Err(invalid(&format!("{error} ({name})")));
        }
        if content.count() < bytes {
            return Err(invalid(&format!("{TRUNCATED} ({name})")));
        }
        self.computed_hashes.insert(entry.name, content.hash());
        Ok(())
    }

    /// Reads the list of hashes, and compares the files with it.
    fn compare_with_listed_hashes(
        &mut self,
        label: BackupMetadata,
        list: impl Read,
        list_bytes: u64,
    ) -> Result<Integrity, ReadError> {
        let mut text = Vec::new();
        list.take(END_BYTES_MAX).read_to_end(&mut text)?;
        if (text.len() as u64) < list_bytes.min(END_BYTES_MAX) {
            return Err(invalid(TRUNCATED));
        }
        self.sink.file(&metadata_entry(END, &label), &mut text.as_slice())?;

        // Releases up to 0.3.0 wrote an empty list.
        let has_hashes = label.is_sealed || !text.is_empty();
        let mut integrity = Integrity { label, changed: BTreeSet::new(), fault: None, has_hashes };
        if !has_hashes
            || text == serde_json::to_vec(&self.computed_hashes).map_err(io::Error::from)?
        {
            return Ok(integrity);
        }

        if let Ok(listed) = serde_json::from_slice::<Hashes>(&text) {
            let paths = listed.keys().chain(self.computed_hashes.keys());
            let changed = paths.filter(|name| listed.get(*name) != self.computed_hashes.get(*name));
            integrity.changed = changed.cloned().collect();
        }
        // The list differs from the computed one, so if no file has changed, the list itself has.
        if integrity.changed.is_empty() {
            integrity.fault = Some("the backup's list of checksums is damaged");
        }
        Ok(integrity)
    }
}

/// Reads the rest of an archive after its list of hashes, and returns whether that is the right seal.
fn has_its_seal(mut input: Hashing<impl Read>, label: &BackupMetadata) -> io::Result<bool> {
    let padding = input.count().next_multiple_of(BLOCK_BYTES) - input.count();
    io::copy(&mut input.by_ref().take(padding), &mut io::sink())?;
    let expected = archive::ending(input.hash(), label.made_at)?;

    let mut rest = Vec::new();
    input.take(ENDING_BYTES_MAX).read_to_end(&mut rest)?;
    let after_seal = rest.strip_prefix(expected.as_slice());
    Ok(after_seal.is_some_and(|padding| padding.iter().all(|byte| *byte == 0)))
}

/// A reader that keeps its error and ends, so that a sink cannot take the error for its own.
struct EndOnError<R> {
    inner: R,
    error: Option<io::Error>,
}

impl<R: Read> Read for EndOnError<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        // A read error is stored and the input appears to end, so that the error is not mistaken
        // for a failure to write.
        if self.error.is_some() {
            return Ok(0);
        }
        match self.inner.read(buffer) {
            Err(error) if error.kind() != io::ErrorKind::Interrupted => {
                self.error = Some(error);
                Ok(0)
            }
            read => read,
        }
    }
}

fn metadata_entry(name: &str, label: &BackupMetadata) -> Entry {
    Entry { name: name.into(), mode: 0o644, modified: time_of(label.made_at.as_millis() / 1_000) }
}

fn time_of(seconds: u64) -> SystemTime {
    UNIX_EPOCH.checked_add(Duration::from_secs(seconds)).unwrap_or(UNIX_EPOCH)
}

fn stays_within_folder(path: &Path) -> bool {
    path.components().all(|part| matches!(part, Component::Normal(_)))
}

fn invalid(why: &str) -> ReadError {
    ReadError::Invalid(why.to_owned())
}

fn irregular_entry(name: &Path) -> ReadError {
    invalid(&format!(
        "it contains an entry that is not a regular file or folder within the data folder: {}",
        name.display()
    ))
}
