//! Measures what takes the room in the data folder, for the health check and the metrics.
//!
//! Invariants:
//! - A measurement reads no file's content. It counts allocated blocks as `du` does, and a file with
//!   several names once.
//! - Frequent callers share one measurement, so a scrape of the metrics cannot keep the disk busy.

use core::time::Duration;
use std::collections::{BTreeMap, HashSet};
use std::fs::Metadata;
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;

use dela_catalogue::language::{Words, words};
use dela_files::CacheLimits;
use dela_os::atomic_file::{list_folder, unless_missing};
use dela_os::data_folder;
use parking_lot::Mutex;

use crate::telemetry::disk::{DiskFigures, KindFigures};

/// How long a measurement serves the metrics and the notifications. Disks fill over days.
const REUSED_FOR: Duration = Duration::from_secs(5 * 60);

/// The unit of `st_blocks`.
const BLOCK_BYTES: u64 = 512;

/// A kind of content. A file with several names counts under the first kind that has it, so a
/// replica that is also in the cache is a replica.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Content {
    Files,
    Trash,
    Replicas,
    Cache,
    Combined,
    Exports,
    Store,
    Search,
    Other,
}

impl Content {
    const ALL: [Self; 9] = [
        Self::Files,
        Self::Trash,
        Self::Replicas,
        Self::Cache,
        Self::Combined,
        Self::Exports,
        Self::Store,
        Self::Search,
        Self::Other,
    ];

    /// Returns the content of a path at the top of the data folder.
    fn of(path: &Path) -> Self {
        match path.file_name().and_then(|name| name.to_str()).unwrap_or_default() {
            data_folder::FILES | data_folder::HELD => Self::Files,
            data_folder::TRASH => Self::Trash,
            data_folder::REPLICAS => Self::Replicas,
            data_folder::COPIES => Self::Cache,
            data_folder::COMBINED => Self::Combined,
            data_folder::EXPORTS => Self::Exports,
            data_folder::STORE => Self::Store,
            data_folder::SEARCH | data_folder::VALUES => Self::Search,
            _ => Self::Other,
        }
    }

    /// Returns its label in the metrics.
    const fn label(self) -> &'static str {
        match self {
            Self::Files => "files",
            Self::Trash => "trash",
            Self::Replicas => "replicas",
            Self::Cache => "cache",
            Self::Combined => "combined",
            Self::Exports => "exports",
            Self::Store => "store",
            Self::Search => "search",
            Self::Other => "other",
        }
    }

    pub(crate) const fn name(self) -> Words {
        match self {
            Self::Files => words("Egna filer", "Own files"),
            Self::Trash => words("Papperskorgen", "Trash"),
            Self::Replicas => words("Kopior åt andra", "Replicas"),
            Self::Cache => words("Andras filer i cachen", "Cached files"),
            Self::Combined => words("Sammanslagna tabeller", "Combined tables"),
            Self::Exports => words("Sparade nedladdningar", "Cached downloads"),
            Self::Store => words("Kataloger", "Catalogues"),
            Self::Search => words("Sökindex", "Search index"),
            Self::Other => words("Övrigt", "Other"),
        }
    }
}

/// The budget of the data folder, and the quotas within it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct DiskLimits {
    pub(crate) budget_bytes: Option<u64>,
    pub(crate) replica_bytes: u64,
    pub(crate) combined_bytes: u64,
    pub(crate) caches: CacheLimits,
}

impl DiskLimits {
    /// Returns the quota of a kind of content, if it has one.
    pub(crate) const fn of(&self, content: Content) -> Option<u64> {
        match content {
            Content::Replicas => Some(self.replica_bytes),
            Content::Cache => Some(self.caches.file_bytes),
            Content::Combined => Some(self.combined_bytes),
            Content::Exports => Some(self.caches.export_bytes),
            Content::Files | Content::Trash | Content::Store | Content::Search | Content::Other => {
                None
            }
        }
    }
}

/// One measurement of the data folder.
#[derive(Debug, Clone, Default)]
pub(crate) struct DiskUsage {
    pub(crate) bytes: BTreeMap<Content, u64>,
    pub(crate) limits: DiskLimits,
    /// The first error, if a part could not be measured.
    pub(crate) failure: Option<String>,
}

impl DiskUsage {
    pub(crate) fn total_bytes(&self) -> u64 {
        self.bytes.values().sum()
    }
}

/// The service that measures a data folder. Clones share the latest measurement. Its methods block.
#[derive(Debug, Clone)]
pub struct DiskMeter {
    data: PathBuf,
    limits: DiskLimits,
    latest: Arc<Mutex<Option<(Instant, DiskUsage)>>>,
}

impl DiskMeter {
    /// Creates the service. It measures nothing until it is asked.
    pub fn new(data: &Path, limits: DiskLimits) -> Self {
        Self { data: data.to_owned(), limits, latest: Arc::default() }
    }

    /// Returns a measurement from the last few minutes.
    pub(crate) fn recent(&self) -> DiskUsage {
        self.not_older_than(REUSED_FOR)
    }

    /// Measures now, for a person who may just have freed some space.
    pub(crate) fn fresh(&self) -> DiskUsage {
        self.not_older_than(Duration::ZERO)
    }

    /// Returns a recent measurement in the form of the metrics.
    pub fn figures(&self) -> DiskFigures {
        let usage = self.recent();
        let kind = |content: Content| KindFigures {
            kind: content.label(),
            used_bytes: usage.bytes.get(&content).copied().unwrap_or_default(),
            quota_bytes: self.limits.of(content),
        };
        DiskFigures { kinds: Content::ALL.map(kind).into(), budget_bytes: self.limits.budget_bytes }
    }

    fn not_older_than(&self, age_max: Duration) -> DiskUsage {
        // The lock is held while measuring, so that only one caller at a time walks the folder.
        let mut latest = self.latest.lock();
        if let Some((measured_at, usage)) = &*latest
            && measured_at.elapsed() < age_max
        {
            return usage.clone();
        }

        let usage = DiskUsage { limits: self.limits, ..measure(&self.data) };
        *latest = Some((Instant::now(), usage.clone()));
        usage
    }
}

fn measure(data: &Path) -> DiskUsage {
    let mut walk = Walk::default();
    let mut top_paths = walk.unless_failed(data, list_folder(data)).unwrap_or_default();
    top_paths.extend(data_folder::replaced_contents(data));
    top_paths.sort_by_key(|path| Content::of(path));

    let mut bytes = BTreeMap::new();
    for path in top_paths {
        let content = Content::of(&path);
        // The node's large folders may be links to other volumes. No other link is followed.
        let metadata =
            if content == Content::Other { path.symlink_metadata() } else { path.metadata() };
        if let Some(metadata) = walk.unless_failed(&path, metadata) {
            *bytes.entry(content).or_default() += walk.bytes_below(path, &metadata);
        }
    }
    DiskUsage { bytes, failure: walk.failure, ..DiskUsage::default() }
}

/// The state of one pass over the data folder.
#[derive(Default)]
struct Walk {
    /// The device and inode of each file with several names that has been counted.
    counted: HashSet<(u64, u64)>,
    failure: Option<String>,
}

impl Walk {
    /// Returns the bytes of a file, or of a folder with all that is in it.
    fn bytes_below(&mut self, path: PathBuf, metadata: &Metadata) -> u64 {
        if !metadata.is_dir() {
            return self.bytes_of(metadata);
        }

        let mut bytes = 0;
        let mut folders = vec![path];
        while let Some(folder) = folders.pop() {
            for path in self.unless_failed(&folder, list_folder(&folder)).unwrap_or_default() {
                match self.unless_failed(&folder, path.symlink_metadata()) {
                    Some(metadata) if metadata.is_dir() => folders.push(path),
                    Some(metadata) => bytes += self.bytes_of(&metadata),
                    None => {}
                }
            }
        }
        bytes
    }

    fn bytes_of(&mut self, file: &Metadata) -> u64 {
        let is_counted = file.nlink() > 1 && !self.counted.insert((file.dev(), file.ino()));
        if is_counted { 0 } else { file.blocks() * BLOCK_BYTES }
    }

    /// Returns a result's value, and keeps the first error. The node deletes files at any time, so a
    /// missing one is no error.
    fn unless_failed<T>(&mut self, path: &Path, result: io::Result<T>) -> Option<T> {
        unless_missing(result).unwrap_or_else(|error| {
            let name = path.file_name().unwrap_or_default().display();
            self.failure.get_or_insert_with(|| format!("{name}: {error}"));
            None
        })
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::symlink;

    use super::*;

    /// Writes a file, and returns the space that it takes.
    fn write_and_measure(path: &Path) -> u64 {
        dela_os::atomic_file::replace(path, &vec![7; 100_000]).unwrap();
        let bytes = path.metadata().unwrap().blocks() * BLOCK_BYTES;
        assert!(bytes > 0);
        bytes
    }

    #[test]
    fn each_file_counts_once_under_its_kind() {
        let folder = tempfile::tempdir().unwrap();
        let data = folder.path();
        let shared_bytes = write_and_measure(&data.join("files/a"));
        let held_bytes = write_and_measure(&data.join("held/b/c"));
        let replica_bytes = write_and_measure(&data.join("replicas/d"));
        fs::create_dir(data.join("copies")).unwrap();
        fs::hard_link(data.join("replicas/d"), data.join("copies/d")).unwrap();

        let usage = measure(data);

        assert_eq!(usage.bytes[&Content::Files], shared_bytes + held_bytes);
        assert_eq!(usage.bytes[&Content::Replicas], replica_bytes);
        assert_eq!(usage.bytes[&Content::Cache], 0, "its only file is a hard link");
        assert_eq!(usage.failure, None);
    }

    #[test]
    fn a_linked_volume_counts_once_even_if_another_link_leads_to_it() {
        let folder = tempfile::tempdir().unwrap();
        let data = folder.path().join("data");
        fs::create_dir(&data).unwrap();
        let store_bytes = write_and_measure(&folder.path().join("volume/db"));
        symlink(folder.path().join("volume"), data.join("store")).unwrap();
        symlink("..", data.join("backups")).unwrap();

        let usage = measure(&data);

        assert_eq!(usage.bytes[&Content::Store], store_bytes);
        assert!(usage.bytes[&Content::Other] < store_bytes, "{usage:?}");
        assert_eq!(usage.failure, None);
    }

    #[test]
    fn a_measurement_is_reused_until_a_fresh_one_is_requested() {
        let data = tempfile::tempdir().unwrap();
        let meter = DiskMeter::new(data.path(), DiskLimits::default());
        assert_eq!(meter.recent().total_bytes(), 0);

        let bytes = write_and_measure(&data.path().join("trash/a/b"));
        assert_eq!(meter.recent().total_bytes(), 0);
        assert_eq!(meter.fresh().total_bytes(), bytes);
        assert_eq!(meter.recent().total_bytes(), bytes);
    }

    #[test]
    fn a_part_that_cannot_be_read_is_named_and_the_rest_is_counted() {
        let data = tempfile::tempdir().unwrap();
        let bytes = write_and_measure(&data.path().join("files/a"));
        // A link to itself cannot be read.
        symlink("replicas", data.path().join("replicas")).unwrap();

        let usage = measure(data.path());
        assert_eq!(usage.total_bytes(), bytes);
        assert!(usage.failure.unwrap().starts_with("replicas: "));
    }
}
