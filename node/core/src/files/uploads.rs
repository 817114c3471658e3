//! Resumable uploads from the agency's own users, in progress or waiting for confirmation. They are
//! not visible to anyone else.
//!
//! An interrupted upload resumes where it stopped, even after a restart. It is stored among the
//! agency's files under a name that includes its expected length, and its current size is the
//! offset. Files next to it have the client's optional metadata, and a receipt once it is shared.
//!
//! Invariants:
//! - Uploads are limited in number, total size and age, with lower limits for API clients than for
//!   the web UI, and all accepted uploads fit on the disk.
//! - Each byte is written at a fixed offset, so concurrent uploads of the same file are safe.
//! - An upload that is named by a hash is rejected unless its content has that hash.

use std::fmt::{self, Display};
use std::fs::{self, File};
use std::io;
use std::path::PathBuf;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

use data_encoding::HEXLOWER;
use dela_catalogue::language::words;
use dela_files::{Draft, Files, Received};
use dela_os::atomic_file::{folder_of, unless_missing};
use dela_os::clock::{SteadyClock, now};
use dela_protocol::id::FileId;
use dela_protocol::limits::SHARED_FILE_BYTES_MAX;
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;

use crate::identity::random_bytes;
use crate::tasks::{Backoff, Work};

#[doc(hidden)]
pub mod unpublished;

/// The limit on all pending uploads. It allows several for each of the people who share an agency's
/// data.
const ALL: UploadQuota = UploadQuota { files: 80, bytes: 10 * SHARED_FILE_BYTES_MAX };

/// The share of that limit for API clients, so that one which starts uploads in a loop cannot lock
/// out users of the web UI.
const FOR_PROGRAMS: UploadQuota = UploadQuota { files: 64, bytes: 8 * SHARED_FILE_BYTES_MAX };

/// How long an idle upload is kept. One that was interrupted in the evening can be resumed in the
/// morning.
const KEPT_FOR: Duration = Duration::from_secs(24 * 60 * 60);

/// How long an idle upload is kept when a new one needs its room.
const KEPT_IF_FULL: Duration = Duration::from_secs(60 * 60);

/// How often expired uploads are deleted.
const TIDIED_EVERY: Duration = Duration::from_secs(60 * 60);

static TIDYING: Work = Work {
    id: "upload-cleanup",
    what: words("radera övergivna uppladdningar", "delete abandoned uploads"),
    backoff: Backoff::new(Duration::from_secs(60), TIDIED_EVERY),
};

/// The suffix of an upload's file.
const UPLOAD: &str = ".upload";

/// The suffix of the file with an upload's metadata.
const METADATA: &str = ".upload-metadata";

/// The suffix of the file with the hash of the edition that an upload became.
const RECEIPT: &str = ".receipt.upload";

/// The length of a random name, which makes it unguessable.
const NAME_BYTES: usize = 16;

/// A limit on the number and total size of pending uploads.
#[derive(Debug, Clone, Copy)]
struct UploadQuota {
    files: usize,
    bytes: u64,
}

/// The id of an upload: the hash of its content or a random name, and its expected size.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UploadId {
    name: String,
    /// The expected size.
    pub bytes: u64,
}

/// The reason that an operation on an upload failed.
#[derive(Debug, thiserror::Error)]
pub enum UploadError {
    /// The file exceeds the size limit for shared files.
    #[error(
        "the file is larger than the limit of {} GiB for shared files",
        SHARED_FILE_BYTES_MAX >> 30
    )]
    TooLarge,
    /// Other uploads have used up the quota.
    #[error("there is no room for more pending uploads")]
    Full,
    /// No upload has that id.
    #[error("there is no such upload")]
    NotFound,
    /// The offset is wrong. The upload must resume at this one.
    #[error("{0} bytes of the upload have been received, so it must resume at that offset")]
    Elsewhere(u64),
    /// The upload is incomplete.
    #[error("the upload is incomplete: {arrived} of {bytes} bytes have been received")]
    NotWhole {
        /// The number of bytes received.
        arrived: u64,
        /// The expected number of bytes.
        bytes: u64,
    },
    /// The content does not match the declared hash.
    #[error("the upload does not match its declared hash")]
    Others,
    /// The disk fails or is full.
    #[error("the node cannot store the file: {0}")]
    Disk(#[from] io::Error),
}

impl Display for UploadId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.name, self.bytes)
    }
}

impl FromStr for UploadId {
    type Err = UploadError;

    fn from_str(text: &str) -> Result<Self, UploadError> {
        let (name, bytes) = text.split_once('-').ok_or(UploadError::NotFound)?;
        let is_random =
            HEXLOWER.decode(name.as_bytes()).is_ok_and(|decoded| decoded.len() == NAME_BYTES);
        let id = Self {
            name: name.to_owned(),
            bytes: bytes.parse().map_err(|_| UploadError::NotFound)?,
        };
        // Only the canonical spelling is accepted, so that each upload has one id.
        let is_valid = (is_random || id.file().is_some()) && id.to_string() == text;
        if is_valid { Ok(id) } else { Err(UploadError::NotFound) }
    }
}

impl UploadId {
    /// Returns the declared hash, if the upload is named by one.
    fn file(&self) -> Option<FileId> {
        self.name.parse().ok().filter(|file: &FileId| file.to_string() == self.name)
    }
}

/// The uploads of one node. Clones share their state.
#[derive(Debug, Clone)]
pub struct Uploads {
    files: Files,
    clock: SteadyClock,
    beginning: Arc<Mutex<()>>,
}

impl Uploads {
    /// Stores uploads in the folder of the agency's files.
    pub fn among(files: Files) -> Self {
        Self { clock: SteadyClock::of(folder_of(files.folder())), files, beginning: Arc::default() }
    }

    /// Starts an upload of `bytes` bytes, or returns the existing upload with the same hash and
    /// size.
    pub fn begin(&self, file: Option<FileId>, bytes: u64) -> Result<UploadId, UploadError> {
        self.begin_within(FOR_PROGRAMS, file, bytes, false)
    }

    /// Starts an upload within a quota. `is_on_disk` means that the file and its tables are already
    /// on the disk, so free space is not checked for them.
    fn begin_within(
        &self,
        quota: UploadQuota,
        file: Option<FileId>,
        bytes: u64,
        is_on_disk: bool,
    ) -> Result<UploadId, UploadError> {
        if bytes > SHARED_FILE_BYTES_MAX {
            return Err(UploadError::TooLarge);
        }

        let name = match file {
            Some(file) => file.to_string(),
            None => random_name()?,
        };
        let id = UploadId { name, bytes };
        let _alone = self.beginning.lock();
        // An upload of the same file that has already begun is resumed.
        if self.arrived(&id).is_ok() {
            return Ok(id);
        }

        // If the quota is full, the second pass deletes idle uploads sooner.
        for idle_max in [KEPT_FOR, KEPT_IF_FULL] {
            let others = self.delete_idle(idle_max)?;
            let total_bytes = others.iter().map(|(other, _)| other.bytes).sum::<u64>() + bytes;
            if others.len() < quota.files && total_bytes <= quota.bytes {
                let bytes_to_come = if is_on_disk {
                    0
                } else {
                    others.iter().map(|(other, arrived)| other.bytes - arrived).sum::<u64>() + bytes
                };
                self.files.demand_room(bytes_to_come)?;
                File::create(self.upload_path(&id))?;
                return Ok(id);
            }
        }
        Err(UploadError::Full)
    }

    /// Stores a file from the web UI as a complete upload, until the user confirms it.
    pub fn hold(&self, received: &Received) -> Result<UploadId, UploadError> {
        let id = self.begin_within(ALL, Some(received.file), received.bytes, true)?;
        fs::rename(received.draft.path(), self.upload_path(&id))?;
        Ok(id)
    }

    /// Returns the number of bytes that have been received.
    pub fn arrived(&self, id: &UploadId) -> Result<u64, UploadError> {
        let metadata =
            unless_missing(self.upload_path(id).metadata())?.ok_or(UploadError::NotFound)?;
        Ok(metadata.len().min(id.bytes))
    }

    /// Stores the client's metadata with an upload. The caller limits its size.
    pub fn set_metadata(&self, id: &UploadId, metadata: &[u8]) -> Result<(), UploadError> {
        self.arrived(id)?;
        Ok(fs::write(self.metadata_path(id), metadata)?)
    }

    /// Returns the client's metadata of an upload, which is empty if it sent none.
    pub fn metadata(&self, id: &UploadId) -> Result<Vec<u8>, UploadError> {
        Ok(unless_missing(fs::read(self.metadata_path(id)))?.unwrap_or_default())
    }

    /// Opens an upload for writing at `offset`, which must equal the number of bytes received.
    pub fn go_on(&self, id: &UploadId, offset: u64) -> Result<File, UploadError> {
        let arrived = self.arrived(id)?;
        if arrived != offset {
            return Err(UploadError::Elsewhere(arrived));
        }
        let mut file = File::options().write(true).open(self.upload_path(id))?;
        io::Seek::seek(&mut file, io::SeekFrom::Start(offset))?;
        Ok(file)
    }

    /// Verifies a complete upload and returns it. It stays pending until it is shared or deleted.
    pub fn whole(&self, id: &UploadId) -> Result<Received, UploadError> {
        let arrived = self.arrived(id)?;
        if arrived < id.bytes {
            return Err(UploadError::NotWhole { arrived, bytes: id.bytes });
        }
        let received = Files::received(Draft::waiting(self.upload_path(id)))?;
        if id.file().is_some_and(|file| file != received.file) {
            self.forget(id);
            return Err(UploadError::Others);
        }
        Ok(received)
    }

    /// Records which edition an upload is about to become. The receipt expires like an upload.
    #[doc(hidden)]
    pub fn keep_receipt(&self, id: &UploadId, edition: FileId) -> Result<(), UploadError> {
        if id.file() == Some(edition) {
            unless_missing(fs::remove_file(self.receipt_path(id)))?;
            return Ok(());
        }
        Ok(fs::write(self.receipt_path(id), edition.to_string())?)
    }

    /// Returns the edition that an upload may have become, unless it is still pending.
    pub(crate) fn shared_as(&self, id: &UploadId) -> Result<Option<FileId>, UploadError> {
        if self.upload_path(id).try_exists()? {
            return Ok(None);
        }
        let receipt = unless_missing(fs::read_to_string(self.receipt_path(id)))?;
        Ok(receipt.map_or(id.file(), |hash| hash.parse().ok()))
    }

    fn receipt_path(&self, id: &UploadId) -> PathBuf {
        self.files.folder().join(format!("{id}{RECEIPT}"))
    }

    /// Deletes an upload, if it exists.
    pub fn forget(&self, id: &UploadId) {
        // If this fails, the upload is deleted when it expires.
        fs::remove_file(self.upload_path(id)).ok();
        fs::remove_file(self.metadata_path(id)).ok();
    }

    fn metadata_path(&self, id: &UploadId) -> PathBuf {
        self.files.folder().join(format!("{id}{METADATA}"))
    }

    fn upload_path(&self, id: &UploadId) -> PathBuf {
        self.files.folder().join(format!("{id}{UPLOAD}"))
    }

    /// Deletes the uploads that have been idle for longer than `idle_max`. Returns the others, each
    /// with its number of bytes received.
    fn delete_idle(&self, idle_max: Duration) -> io::Result<Vec<(UploadId, u64)>> {
        // A clock that was set back, or has just jumped ahead, removes nothing.
        let system_time = now();
        let clock_doubt = system_time.since(self.clock.bounds(system_time).earliest);
        let idle_time = |metadata: &fs::Metadata| -> io::Result<Duration> {
            let age = metadata.modified()?.elapsed().unwrap_or_default();
            Ok(age.saturating_sub(clock_doubt))
        };

        let mut remaining = Vec::new();
        for entry in fs::read_dir(self.files.folder())? {
            let entry = entry?;
            let file_name = entry.file_name();
            let name = file_name.to_string_lossy();
            let upload_with_suffix = |suffix| name.strip_suffix(suffix)?.parse::<UploadId>().ok();

            if let Some(id) = upload_with_suffix(METADATA)
                && !self.upload_path(&id).exists()
            {
                // The upload has been shared. If this fails, the next pass tries again.
                fs::remove_file(entry.path()).ok();
            }
            if name.ends_with(RECEIPT) && idle_time(&entry.metadata()?)? > KEPT_FOR {
                unless_missing(fs::remove_file(entry.path()))?;
            }

            let Some(id) = upload_with_suffix(UPLOAD) else { continue };
            let metadata = entry.metadata()?;
            if idle_time(&metadata)? > idle_max {
                fs::remove_file(entry.path())?;
                fs::remove_file(self.metadata_path(&id)).ok();
            } else {
                let arrived = metadata.len().min(id.bytes);
                remaining.push((id, arrived));
            }
        }
        Ok(remaining)
    }

    /// Deletes expired uploads periodically, until `stop` is cancelled.
    pub async fn tidy(self, stop: CancellationToken) {
        let step = move || self.delete_idle(KEPT_FOR).map(|_| TIDIED_EVERY);
        TIDYING.repeat(&stop, step).await;
    }
}

/// Generates a random name.
fn random_name() -> io::Result<String> {
    Ok(HEXLOWER.encode(&random_bytes::<NAME_BYTES>()?))
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;
    use std::time::SystemTime;

    use super::*;

    fn empty_uploads() -> (tempfile::TempDir, Uploads) {
        let folder = tempfile::tempdir().unwrap();
        let uploads = Uploads::among(Files::own(folder.path()).unwrap());
        (folder, uploads)
    }

    fn hash(text: &str) -> FileId {
        FileId::from_bytes(*blake3::hash(text.as_bytes()).as_bytes())
    }

    fn reopen(folder: &tempfile::TempDir) -> Uploads {
        Uploads::among(Files::own(folder.path()).unwrap())
    }

    fn write_at(uploads: &Uploads, id: &UploadId, offset: u64, bytes: &[u8]) {
        uploads.go_on(id, offset).unwrap().write_all(bytes).unwrap();
    }

    fn stored_file_count(folder: &tempfile::TempDir) -> usize {
        fs::read_dir(folder.path().join("files")).unwrap().count()
    }

    fn backdate_all_files(folder: &tempfile::TempDir, age: Duration) {
        for entry in fs::read_dir(folder.path().join("files")).unwrap() {
            let file = File::options().write(true).open(entry.unwrap().path()).unwrap();
            file.set_modified(SystemTime::now() - age).unwrap();
        }
    }

    #[test]
    fn an_interrupted_upload_resumes_even_after_a_restart() {
        let (folder, uploads) = empty_uploads();
        let id = uploads.begin(Some(hash("abcdef")), 6).unwrap();
        write_at(&uploads, &id, 0, b"abc");
        assert!(matches!(uploads.whole(&id), Err(UploadError::NotWhole { arrived: 3, bytes: 6 })));

        let restarted = reopen(&folder);
        let resumed_id = restarted.begin(Some(hash("abcdef")), 6).unwrap();
        assert_eq!(resumed_id, id, "it is found by its hash");
        assert_eq!(restarted.arrived(&id).unwrap(), 3);

        let at_wrong_offset = restarted.go_on(&id, 2);
        assert!(matches!(at_wrong_offset, Err(UploadError::Elsewhere(3))));

        write_at(&restarted, &id, 3, b"def");
        assert_eq!(restarted.whole(&id).unwrap().file, hash("abcdef"));
    }

    #[test]
    fn a_complete_upload_stays_until_it_is_forgotten() {
        let (_folder, uploads) = empty_uploads();
        let id = uploads.begin(Some(hash("abcdef")), 6).unwrap();
        write_at(&uploads, &id, 0, b"abcdef");

        uploads.whole(&id).unwrap();
        assert_eq!(uploads.whole(&id).unwrap().bytes, 6, "it can be read again");

        uploads.forget(&id);
        assert!(matches!(uploads.whole(&id), Err(UploadError::NotFound)));
    }

    #[test]
    fn metadata_survives_a_restart() {
        let (folder, uploads) = empty_uploads();
        let id = uploads.begin(Some(hash("abc")), 3).unwrap();
        assert_eq!(uploads.metadata(&id).unwrap(), b"", "as for an upload of an older release");
        uploads.set_metadata(&id, b"filename YS5jc3Y=").unwrap();

        let restarted = reopen(&folder);
        restarted.delete_idle(KEPT_FOR).unwrap();

        assert_eq!(restarted.metadata(&id).unwrap(), b"filename YS5jc3Y=");
    }

    #[test]
    fn metadata_is_deleted_once_its_upload_is_gone() {
        let (folder, uploads) = empty_uploads();
        let id = uploads.begin(Some(hash("abc")), 3).unwrap();
        uploads.set_metadata(&id, b"filename YS5jc3Y=").unwrap();

        // Sharing moves the file away.
        fs::remove_file(uploads.upload_path(&id)).unwrap();
        uploads.delete_idle(KEPT_FOR).unwrap();

        assert_eq!(stored_file_count(&folder), 0);
    }

    #[test]
    fn content_that_does_not_match_its_hash_is_rejected() {
        let (_folder, uploads) = empty_uploads();
        let id = uploads.begin(Some(hash("abc")), 3).unwrap();
        uploads.go_on(&id, 0).unwrap().write_all(b"xyz").unwrap();
        assert!(matches!(uploads.whole(&id), Err(UploadError::Others)));
        assert!(matches!(uploads.arrived(&id), Err(UploadError::NotFound)));
    }

    #[test]
    fn pending_uploads_are_limited_until_they_are_idle() {
        let (folder, uploads) = empty_uploads();
        let begin_upload = || uploads.begin(None, 1);

        let accepted = (0..2_000).filter(|_| begin_upload().is_ok()).count();
        assert_eq!(accepted, 64, "as docs/reference/resource-limits.md promises");

        // A file that has arrived whole is held in spite of the limit.
        let draft = uploads.files.draft();
        fs::write(draft.path(), "abc").unwrap();
        uploads.hold(&Files::received(draft).unwrap()).unwrap();

        backdate_all_files(&folder, 2 * KEPT_IF_FULL);
        begin_upload().unwrap();
        assert_eq!(stored_file_count(&folder), 1, "the idle ones are evicted");
    }

    #[test]
    fn an_upload_above_the_size_limit_is_refused() {
        let (_folder, uploads) = empty_uploads();
        let refused = uploads.begin(None, SHARED_FILE_BYTES_MAX + 1);
        assert!(matches!(refused, Err(UploadError::TooLarge)));
    }

    #[test]
    fn an_upload_id_is_a_hex_name_and_a_plain_number() {
        let is_valid = |text: &str| text.parse::<UploadId>().is_ok();
        let hex = "0".repeat(32);

        assert!(is_valid(&format!("{hex}-1")));
        assert!(is_valid(&format!("{hex}{hex}-1")));
        for wrong in ["", "-", "../key-1", "0-1", &hex, &format!("{hex}-01"), &format!("{hex}-+1")]
        {
            assert!(!is_valid(wrong), "{wrong}");
        }
    }
}
