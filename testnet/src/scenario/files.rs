//! The `files` scenario: nodes get kill -9 at random moments while files are shared, downloaded and
//! removed. Every file that an edition names must be intact, and no other file may remain on disk.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{ErrorKind, Read as _};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, sleep};
use std::time::Instant;

use anyhow::{Context as _, anyhow, bail, ensure};
use dela_cli::{Client, ClientError, Upload};
use dela_protocol::edition::DataFile;
use dela_protocol::id::FileId;
use dela_protocol::pieces::PIECE_BYTES;

use super::publishing::{passing, publish};
use super::{HEALED_WITHIN, Options, Outcome, Report, kill};
use crate::chance::Chance;
use crate::cluster::{Cluster, PATIENCE, POLL};
use crate::sample;

/// The default number of rounds.
const ROUNDS: u32 = 60;

/// The names of the files that are shared and removed.
const NAMES: [&str; 3] = ["prover.csv", "fakturor.csv", MAP];

/// The one file that is not a table.
const MAP: &str = "karta.bin";

/// The maximum file size, which spans several pieces.
const BYTES_MAX: u64 = 4 * PIECE_BYTES;

/// The acknowledged state of each file: its content, or `None` if it was removed. A file is left
/// out while the outcome of its last request is unknown.
type AcknowledgedFiles = BTreeMap<&'static str, Option<Vec<u8>>>;

pub(super) fn play(options: &Options, report: &mut Report) -> anyhow::Result<Outcome> {
    let rounds = options.rounds.unwrap_or(ROUNDS);
    let mut chance = options.chance();
    let folder = options.folder("files");
    let mut cluster = Cluster::start(&options.program, sample::agencies(2), folder.as_deref())?;
    let owner = cluster.member(0)?.client.clone();
    let dataset = publish(&owner, 1, PATIENCE)?.first().context("no dataset was published")?.entity;
    cluster.agree_within(HEALED_WITHIN, 1)?;

    let mut workload = FileWorkload {
        owner,
        reader: cluster.member(1)?.client.clone(),
        dataset: dataset.to_string(),
        promised: AcknowledgedFiles::new(),
        answers: 0,
    };
    report
        .say(format_args!("2 nodes are running; {rounds} rounds of kill -9 during file transfers"));

    for round in 1..=rounds {
        let victim = chance.index(2);
        let workload_chance = Chance::new(chance.number());
        let stop = AtomicBool::new(false);
        thread::scope(|scope| {
            let worker = scope.spawn(|| workload.run_until(workload_chance, &stop));
            let killed = kill::kill(&mut cluster, victim, &mut chance);
            stop.store(true, Ordering::Relaxed);
            worker.join().map_err(|_| anyhow!("a client thread panicked"))??;
            killed
        })?;
        cluster.agree_within(HEALED_WITHIN, 1)?;
        workload.check_state(&cluster).with_context(|| format!("round {round}"))?;
    }

    let shared = workload.files()?;
    for file in &shared {
        workload.owner.take_back(&workload.dataset, &file.name)?;
    }
    cluster.agree_within(HEALED_WITHIN, 1)?;
    // A node sweeps its cached copies at startup and every minute.
    cluster.restart(1)?;
    check_folder(&cluster, 0, "files", Some(&BTreeSet::new()))?;
    check_folder(&cluster, 1, "copies", Some(&BTreeSet::new()))?;

    report.measure("rounds", rounds);
    report.measure("answers", workload.answers);
    report.measure("files_lost", 0);
    report.measure("files_left_behind", 0);
    Ok(Outcome::Passed)
}

/// A client that shares files on one node and downloads them from the other.
struct FileWorkload {
    owner: Client,
    reader: Client,
    dataset: String,
    promised: AcknowledgedFiles,
    answers: u64,
}

impl FileWorkload {
    /// Shares, downloads and removes files at random until `stop` is set.
    fn run_until(&mut self, mut chance: Chance, stop: &AtomicBool) -> anyhow::Result<()> {
        // The nodes agree when a round starts, so only these removals can still be on their way.
        let mut removed = BTreeSet::new();
        while !stop.load(Ordering::Relaxed) {
            let name = NAMES.get(chance.index(NAMES.len())).context("no file name was chosen")?;
            let result = match chance.below(5) {
                0 => {
                    removed.insert(name);
                    self.take_back(name)
                }
                1 | 2 => match fetch(&self.reader, &self.dataset, name) {
                    // The removal reached the reader while it was downloading the file.
                    Err(error) if error.status() == Some(410) && removed.contains(name) => Ok(()),
                    fetched => fetched.map(drop),
                },
                _ => self.put(name, random_content(name, &mut chance)),
            };
            match result {
                Ok(()) => self.answers += 1,
                // The node is down, or has not received the file's edition yet.
                Err(error) if passing(&error).is_some() || error.status() == Some(404) => {
                    sleep(POLL);
                }
                Err(error) => bail!("{name}: {error}"),
            }
        }
        Ok(())
    }

    fn put(&mut self, name: &'static str, bytes: Vec<u8>) -> Result<(), ClientError> {
        self.promised.remove(name);
        let mut body = bytes.as_slice();
        let upload = Upload {
            bytes: u64::try_from(body.len()).unwrap_or(u64::MAX),
            body: &mut body,
            media_type: "application/octet-stream",
            format: None,
            base: None,
        };
        self.owner.put(&self.dataset, name, true, None, upload)?;
        self.promised.insert(name, Some(bytes));
        Ok(())
    }

    fn take_back(&mut self, name: &'static str) -> Result<(), ClientError> {
        self.promised.remove(name);
        self.owner.take_back(&self.dataset, name)?;
        self.promised.insert(name, None);
        Ok(())
    }

    /// Returns the files that the agency currently shares.
    fn files(&self) -> anyhow::Result<Vec<DataFile>> {
        Ok(self.owner.dataset(&self.dataset)?.value.files)
    }

    /// Checks that both nodes serve exactly the acknowledged content, and that their disks have no
    /// corrupt or leftover files.
    fn check_state(&self, cluster: &Cluster) -> anyhow::Result<()> {
        let files = self.files()?;
        for (name, promised) in &self.promised {
            let is_shared = files.iter().any(|file| file.name == *name);
            ensure!(
                is_shared == promised.is_some(),
                "{name} is in the wrong state (shared: {is_shared})"
            );
            if let Some(promised) = promised {
                for client in [&self.owner, &self.reader] {
                    let served = fetch(client, &self.dataset, name)?;
                    ensure!(
                        served == *promised,
                        "{name} has different content at {}",
                        client.node()
                    );
                }
            }
        }
        let editions = files.iter().flat_map(|file| &file.editions);
        let editions: BTreeSet<FileId> = editions.map(|edition| edition.file).collect();
        check_folder(cluster, 0, "files", Some(&editions))?;
        check_folder(cluster, 1, "copies", None)
    }
}

fn fetch(client: &Client, dataset: &str, name: &str) -> Result<Vec<u8>, ClientError> {
    let mut bytes = Vec::new();
    let read = client.file(dataset, name)?.read_to_end(&mut bytes);
    read.map(|_| bytes).map_err(|error| ClientError::BrokenOff {
        node: client.node().to_string(),
        reason: error.to_string(),
    })
}

/// Returns new random content: binary data for the map, and otherwise a CSV table.
fn random_content(name: &str, chance: &mut Chance) -> Vec<u8> {
    let length = usize::try_from(chance.below(BYTES_MAX)).unwrap_or_default();
    if name == MAP {
        return chance.bytes(length);
    }
    let mut text = String::from("Kod;Antal\n");
    while text.len() < length / 8 {
        text.extend([format!("0{};{}\n", chance.below(1_000), chance.number())]);
    }
    text.into_bytes()
}

/// Returns whether stored bytes are the content of `file`. A node compresses an earlier edition a
/// few seconds after it was replaced.
fn is_intact(stored: &[u8], file: &FileId) -> bool {
    let has_id = |bytes: &[u8]| blake3::hash(bytes) == *file.as_bytes();
    has_id(stored) || zstd::decode_all(stored).is_ok_and(|plain| has_id(&plain))
}

/// Returns the ids of the files in a folder. Fails on any entry that is neither such a file nor its
/// sidecar, except for interrupted uploads, which can be resumed within a day.
fn files_in(folder: &Path) -> anyhow::Result<BTreeSet<FileId>> {
    let mut names = BTreeSet::new();
    for entry in fs::read_dir(folder)? {
        names.insert(entry?.file_name().to_string_lossy().into_owned());
    }
    let files: BTreeSet<FileId> = names.iter().filter_map(|name| name.parse().ok()).collect();
    let is_file_or_sidecar = |name: &String| {
        let stem_id = name.split('.').next().and_then(|stem| stem.parse::<FileId>().ok());
        let is_draft = name.rsplit('.').next() == Some("new");
        stem_id.is_some_and(|file| files.contains(&file)) && !is_draft
    };
    let is_upload = |name: &String| name.rsplit('.').next() == Some("upload");
    match names.iter().find(|name| !is_file_or_sidecar(name) && !is_upload(name)) {
        Some(name) => bail!("{name} was left behind in {}", folder.display()),
        None => Ok(files),
    }
}

/// Checks that a node's folder has only intact files, and exactly the expected ones if any are given.
fn check_folder(
    cluster: &Cluster,
    member: usize,
    folder: &str,
    expected: Option<&BTreeSet<FileId>>,
) -> anyhow::Result<()> {
    let folder =
        cluster.members.get(member).context("the cluster has no such node")?.data.join(folder);
    for file in wait_for_files(&folder, expected)? {
        let stored = match fs::read(folder.join(file.to_string())) {
            // The cache may drop a file at any time.
            Err(error) if error.kind() == ErrorKind::NotFound && expected.is_none() => continue,
            stored => stored?,
        };
        ensure!(is_intact(&stored, &file), "{file} is corrupt in {}", folder.display());
    }
    Ok(())
}

/// Waits until a folder has no leftovers and the expected files, and returns its files. A node sweeps
/// the folder after it has started, and has a draft there while it downloads or compresses a file.
fn wait_for_files(
    folder: &Path,
    expected: Option<&BTreeSet<FileId>>,
) -> anyhow::Result<BTreeSet<FileId>> {
    let begun = Instant::now();
    loop {
        match files_in(folder) {
            Ok(found) if expected.is_none_or(|expected| found == *expected) => return Ok(found),
            found if begun.elapsed() > HEALED_WITHIN => {
                bail!("{} contains {:?} instead of {expected:?}", folder.display(), found?)
            }
            _ => sleep(POLL),
        }
    }
}

#[cfg(test)]
mod tests {
    use dela_os::stored_file::StoredFile;

    use super::*;

    /// Returns an edition as a node stores it once it is compressed.
    fn compress(content: &[u8], file: &FileId) -> Vec<u8> {
        let folder = tempfile::tempdir().unwrap();
        let plain = folder.path().join("plain");
        let compressed = folder.path().join("compressed");
        fs::write(&plain, content).unwrap();
        let out = fs::File::create(&compressed).unwrap();
        assert!(StoredFile::open(&plain, file).unwrap().compress_to(&out, &|| true).unwrap());
        fs::read(compressed).unwrap()
    }

    #[test]
    fn a_compressed_edition_is_intact_and_a_damaged_one_is_not() {
        let plain = "0180;12\n".repeat(200_000).into_bytes();
        let hash = FileId::from_bytes(*blake3::hash(&plain).as_bytes());
        let other_hash = FileId::from_bytes([7; 32]);
        let compressed = compress(&plain, &hash);

        for stored in [plain, compressed] {
            let truncated = &stored[..stored.len() - 1];

            assert!(is_intact(&stored, &hash));
            assert!(!is_intact(&stored, &other_hash));
            assert!(!is_intact(truncated, &hash));
        }
    }
}
