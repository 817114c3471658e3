//! The tar archive of a backup, whose last entry lists the hash of every file in it.
//!
//! That entry is empty in the backups of releases up to 0.3.0, which ignore its content.

use std::collections::BTreeMap;
use std::fs::{File, Metadata};
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

use dela_protocol::id::FileId;
use dela_protocol::time::Timestamp;
use tar::{Archive, Builder, Header};

/// The last entry of a backup, which a truncated one lacks.
pub(super) const END: &str = "dela-backup.end";

/// The size limit of that entry. It fits a million files.
const END_BYTES_MAX: u64 = 256 * 1024 * 1024;

/// The hashes of the files in a backup, by name. A later entry replaces one of the same name.
pub(super) type Hashes = BTreeMap<PathBuf, FileId>;

/// Writes an archive, and hashes what it writes.
pub(super) struct ArchiveWriter<W: Write> {
    builder: Builder<W>,
    made_at: Timestamp,
    pub(super) hashes: Hashes,
}

impl<W: Write> ArchiveWriter<W> {
    pub(super) fn new(out: W, made_at: Timestamp) -> Self {
        Self { builder: Builder::new(out), made_at, hashes: Hashes::new() }
    }

    /// Adds a new file with the permissions `mode`.
    pub(super) fn add(
        &mut self,
        name: impl AsRef<Path>,
        content: &[u8],
        mode: u32,
    ) -> io::Result<()> {
        let mut header = Header::new_gnu();
        header.set_mode(mode);
        header.set_mtime(self.made_at.as_millis() / 1_000);
        self.append(header, name.as_ref(), content, content.len() as u64)
    }

    /// Adds an open file, from its current position, which must be its start.
    pub(super) fn add_file(&mut self, name: impl AsRef<Path>, file: &File) -> io::Result<()> {
        let metadata = file.metadata()?;
        self.add_copy(name.as_ref(), &metadata, file, metadata.len())
    }

    /// Adds the first `bytes` of a file's content. Anything that is appended to the file meanwhile
    /// is left for the next backup.
    pub(super) fn add_copy(
        &mut self,
        name: &Path,
        metadata: &Metadata,
        content: impl Read,
        bytes: u64,
    ) -> io::Result<()> {
        let mut header = Header::new_gnu();
        header.set_metadata(metadata);
        self.append(header, name, content, bytes)
    }

    pub(super) fn add_folder(&mut self, name: &Path, metadata: &Metadata) -> io::Result<()> {
        let mut header = Header::new_gnu();
        header.set_metadata(metadata);
        self.builder.append_data(&mut header, name, io::empty())
    }

    fn append(
        &mut self,
        mut header: Header,
        name: &Path,
        content: impl Read,
        bytes: u64,
    ) -> io::Result<()> {
        header.set_size(bytes);
        let mut reader =
            HashingReader { inner: content.take(bytes), hasher: blake3::Hasher::new() };
        self.builder.append_data(&mut header, name, &mut reader)?;
        if reader.hasher.count() != bytes {
            return Err(io::Error::other(format!("{} shrank while it was read", name.display())));
        }
        self.hashes.insert(name.to_owned(), FileId::from_bytes(reader.hasher.finalize().into()));
        Ok(())
    }

    /// Writes the last entry, and returns the output.
    pub(super) fn finish(mut self) -> io::Result<W> {
        let hashes = serde_json::to_vec(&self.hashes)?;
        self.add(END, &hashes, 0o644)?;
        self.builder.into_inner()
    }
}

struct HashingReader<R> {
    inner: R,
    hasher: blake3::Hasher,
}

impl<R: Read> Read for HashingReader<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.inner.read(buffer)?;
        self.hasher.update(&buffer[..count]);
        Ok(count)
    }
}

/// Reads the hashes in the last entry. Returns `None` if they are damaged.
pub(super) fn read_hashes(end: impl Read) -> io::Result<Option<Hashes>> {
    let mut bytes = Vec::new();
    end.take(END_BYTES_MAX).read_to_end(&mut bytes)?;
    Ok(if bytes.is_empty() { Some(Hashes::new()) } else { serde_json::from_slice(&bytes).ok() })
}

/// Reads a new archive back, and fails unless it has exactly the files that it lists.
pub(super) fn verify(path: &Path) -> io::Result<()> {
    let mut archive = Archive::new(io::BufReader::new(File::open(path)?));
    let mut found = Hashes::new();
    for entry in archive.entries()? {
        let entry = entry?;
        let name = entry.path()?.into_owned();
        if name == Path::new(END) {
            if read_hashes(entry)?.is_some_and(|listed| listed == found) {
                return Ok(());
            }
            break;
        }
        if entry.header().entry_type().is_file() {
            let hash = blake3::Hasher::new().update_reader(entry)?.finalize();
            found.insert(name, FileId::from_bytes(hash.into()));
        }
    }
    Err(io::Error::other("the backup differs from what was written; check the disk"))
}
