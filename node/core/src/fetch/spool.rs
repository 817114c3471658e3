//! A temporary file for fetched data, with a size limit, a check of the disk, and progress.

use std::fs::File;
use std::io::{self, BufReader, BufWriter, Write};
use std::sync::Arc;

use dela_files::{Draft, Files, Received};
use dela_protocol::api::JobProgress;
use dela_tables::collect::Collected;
use parking_lot::Mutex;

/// The free disk space is checked once for this many bytes.
const CHECKED_BYTES: u64 = 4 * 1024 * 1024;

/// The progress of a fetch. Clones share it.
pub(crate) type Progress = Arc<Mutex<JobProgress>>;

pub(crate) struct Spool {
    files: Files,
    pub(crate) draft: Draft,
    file: BufWriter<File>,
    bytes: u64,
    bytes_max: u64,
    refusal: Option<io::ErrorKind>,
    pub(crate) progress: Progress,
}

impl Spool {
    pub(crate) fn new(files: &Files, bytes_max: u64, progress: Progress) -> io::Result<Self> {
        files.demand_room(0)?;
        let draft = files.draft();
        let file = BufWriter::with_capacity(256 * 1024, File::create(draft.path())?);
        Ok(Self { files: files.clone(), draft, file, bytes: 0, bytes_max, refusal: None, progress })
    }

    /// Returns the bytes that were written.
    pub(crate) fn finish(mut self) -> io::Result<Received> {
        self.flush()?;
        Files::received(self.draft)
    }

    /// Returns the file of the rows that were written.
    pub(crate) fn assemble(mut self, table: &Collected) -> io::Result<Received> {
        self.flush()?;
        let mut file = Self::new(&self.files, self.bytes_max, Progress::default())?;
        table.assemble(&mut BufReader::new(File::open(self.draft.path())?), &mut file)?;
        file.finish()
    }
}

impl Write for Spool {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let end = self.bytes + bytes.len() as u64;
        if end > self.bytes_max {
            let message = format!("the file is larger than the limit of {} bytes", self.bytes_max);
            return Err(io::Error::new(io::ErrorKind::FileTooLarge, message));
        }

        // Free space is checked each time the size passes a multiple of `CHECKED_BYTES`.
        if end / CHECKED_BYTES > self.bytes / CHECKED_BYTES {
            self.files
                .demand_room(CHECKED_BYTES)
                .inspect_err(|error| self.refusal = Some(error.kind()))?;
        }

        self.bytes = end;
        self.progress.lock().bytes = end;
        self.file.write_all(bytes).map(|()| bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        // A download reports a refused write as its own failure, so the cause is repeated here.
        self.refusal.map_or_else(|| self.file.flush(), |kind| Err(kind.into()))
    }
}
