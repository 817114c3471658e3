//! Writes the tar archive of a backup.
//!
//! After the files comes an entry with the hash of each, which tells which one is damaged. It is empty
//! in the backups of releases up to 0.3.0. The last entry is a seal with the hash of all bytes before
//! it, including headers and padding. Releases up to 0.5.0 write no seal, and stop reading before it.

use std::collections::BTreeMap;
use std::fs::{File, Metadata};
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

use dela_protocol::id::FileId;
use dela_protocol::time::Timestamp;
use tar::{Builder, Header};

/// The entry with the hashes, which a truncated backup lacks.
pub(super) const END: &str = "dela-backup.end";

/// The last entry.
pub(super) const SEAL: &str = "dela-backup.seal";

/// The hashes of the files in a backup, by name. A later entry replaces one of the same name.
pub(super) type Hashes = BTreeMap<PathBuf, FileId>;

/// Writes an archive, and hashes what it writes.
pub(super) struct ArchiveWriter<W: Write> {
    builder: Builder<Hashing<W>>,
    made_at: Timestamp,
    pub(super) hashes: Hashes,
}

impl<W: Write> ArchiveWriter<W> {
    pub(super) fn new(out: W, made_at: Timestamp) -> Self {
        Self { builder: Builder::new(Hashing::new(out)), made_at, hashes: Hashes::new() }
    }

    /// Adds a new file with the permissions `mode`.
    pub(super) fn add(
        &mut self,
        name: impl AsRef<Path>,
        content: &[u8],
        mode: u32,
    ) -> io::Result<()> {
        self.append(new_header(mode, self.made_at), name.as_ref(), content, content.len() as u64)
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

    /// Appends the first `bytes` of `content`, and records their hash for the list at the end.
    fn append(
        &mut self,
        mut header: Header,
        name: &Path,
        content: impl Read,
        bytes: u64,
    ) -> io::Result<()> {
        header.set_size(bytes);
        let mut reader = Hashing::new(content.take(bytes));
        self.builder.append_data(&mut header, name, &mut reader)?;

        // The header has already stated the size, so a shorter entry would corrupt the archive.
        if reader.count() != bytes {
            return Err(io::Error::other(format!("{} shrank while it was read", name.display())));
        }
        self.hashes.insert(name.to_owned(), reader.hash());
        Ok(())
    }

    /// Writes the hashes and the seal, and returns the output.
    pub(super) fn finish(mut self) -> io::Result<W> {
        let hashes = serde_json::to_vec(&self.hashes)?;
        self.add(END, &hashes, 0o644)?;

        let hash = self.builder.get_ref().hash();
        append_seal(&mut self.builder, hash, self.made_at)?;
        Ok(self.builder.into_inner()?.inner)
    }
}

fn new_header(mode: u32, made_at: Timestamp) -> Header {
    let mut header = Header::new_gnu();
    header.set_mode(mode);
    header.set_mtime(made_at.as_millis() / 1_000);
    header
}

fn append_seal(out: &mut Builder<impl Write>, hash: FileId, made_at: Timestamp) -> io::Result<()> {
    let text = hash.to_string();
    let mut header = new_header(0o644, made_at);
    header.set_size(text.len() as u64);
    out.append_data(&mut header, SEAL, text.as_bytes())
}

/// Returns the bytes with which an archive must end, if those before its seal have this hash.
pub(super) fn ending(hash: FileId, made_at: Timestamp) -> io::Result<Vec<u8>> {
    let mut builder = Builder::new(Vec::new());
    append_seal(&mut builder, hash, made_at)?;
    builder.into_inner()
}

/// A reader or a writer that hashes and counts the bytes that pass.
pub(super) struct Hashing<T> {
    pub(super) inner: T,
    hasher: blake3::Hasher,
}

impl<T> Hashing<T> {
    pub(super) fn new(inner: T) -> Self {
        Self { inner, hasher: blake3::Hasher::new() }
    }

    pub(super) fn hash(&self) -> FileId {
        FileId::from_bytes(self.hasher.finalize().into())
    }

    pub(super) fn count(&self) -> u64 {
        self.hasher.count()
    }
}

impl<R: Read> Read for Hashing<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.inner.read(buffer)?;
        self.hasher.update(&buffer[..count]);
        Ok(count)
    }
}

impl<W: Write> Write for Hashing<W> {
    fn write(&mut self, buffer: &[u8]) -> io::Result<usize> {
        let count = self.inner.write(buffer)?;
        self.hasher.update(&buffer[..count]);
        Ok(count)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.inner.flush()
    }
}
