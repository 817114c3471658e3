//! Benchmark of the transfer of a large file between two real nodes, beside a plain HTTP download
//! of the same file on loopback.
//!
//! Invariant: each transfer between the nodes is of a new file, so the receiver has none of it.
//! Every result is compared with the source.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use dela_protocol::api::NetworkRoles;
use dela_protocol::id::FileId;

use super::{nodes, plain_http};
use crate::bench::table::{Row, Unit};
use crate::bench::{Settings, progress};
use crate::chance::Chance;
use crate::cluster::{Cluster, PATIENCE};
use crate::national::share;
use crate::sample;

/// The name of this benchmark.
pub(in crate::bench) const NAME: &str = "transfer";

const FILE_BYTES: usize = 200_000_000;

/// The size in a quick run, which still has several pieces.
const FILE_BYTES_QUICK: usize = 2_500_000;

/// The target for the time of a transfer, relative to the plain download.
const RATIO_MAX: f64 = 2.0;

/// The same between two leaves.
const RELAYED_RATIO_MAX: f64 = 3.0;

/// How often the receiver's folder is checked for a pinned file.
const POLL: Duration = Duration::from_millis(1);

const FILE_NAME: &str = "prov.bin";

const PUBLISHER: usize = 0;
const RECEIVER: usize = 1;
const HUB: usize = 2;

/// The results of one repeat, in milliseconds.
#[derive(Debug, Clone, Copy)]
struct Repeat {
    plain: f64,
    plain_synced: f64,
    plain_first_byte: f64,
    visitor: f64,
    visitor_first_byte: f64,
    visitor_cpu: f64,
    pinned: f64,
    relayed: f64,
}

/// A file that the publisher shares.
#[derive(Debug)]
struct SharedFile {
    dataset: String,
    file: FileId,
}

/// The two nodes. They are in an open federation, where only pinned files are replicated.
#[derive(Debug)]
struct Pair<'a> {
    cluster: Cluster,
    content: &'a mut [u8],
    datasets: u64,
    is_quick: bool,
}

pub(in crate::bench) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let bytes = if settings.quick { FILE_BYTES_QUICK } else { FILE_BYTES };
    let mut content = Chance::new(1).bytes(bytes);
    let mut repeats = Vec::new();
    for repeat in 1..=settings.repeats {
        progress(&format!("{NAME}: repeat {repeat} of {} ...", settings.repeats));
        // New nodes have not used any of each other's rate limits.
        let cluster = Cluster::start(&settings.program, sample::agencies(2), None)?;
        let pair = Pair { cluster, content: &mut content, datasets: 0, is_quick: settings.quick };
        repeats.push(pair.measure()?);
    }

    let row = |what: &str, unit, value_of: fn(&Repeat) -> f64| {
        let what = format!("{what}, {} MB", bytes / 1_000_000);
        Row::new(NAME, what, unit, repeats.iter().map(value_of).collect())
    };
    let time = |what: &str, value_of: fn(&Repeat) -> f64| row(what, Unit::Milliseconds, value_of);
    Ok(vec![
        row("visitor's download / plain HTTP", Unit::Ratio, |repeat| repeat.visitor / repeat.plain)
            .at_most(RATIO_MAX)
            .note("the file passes two connections, and is written twice"),
        row("replication after a pin / plain HTTP", Unit::Ratio, |repeat| {
            repeat.pinned / repeat.plain
        })
        .at_most(RATIO_MAX)
        .note("the replica is synced to the disk, and the plain download is not"),
        row("replication after a pin / plain HTTP and fsync", Unit::Ratio, |repeat| {
            repeat.pinned / repeat.plain_synced
        }),
        row("download through a hub / plain HTTP", Unit::Ratio, |repeat| {
            repeat.relayed / repeat.plain
        })
        .at_most(RELAYED_RATIO_MAX),
        time("download through a hub", |repeat| repeat.relayed),
        time("plain HTTP", |repeat| repeat.plain),
        time("plain HTTP and fsync", |repeat| repeat.plain_synced),
        time("plain HTTP, first byte", |repeat| repeat.plain_first_byte),
        time("visitor's download", |repeat| repeat.visitor),
        time("visitor's download, first byte", |repeat| repeat.visitor_first_byte),
        time("visitor's download, CPU time of both nodes", |repeat| repeat.visitor_cpu),
        time("replication after a pin", |repeat| repeat.pinned),
    ])
}

impl Pair<'_> {
    fn measure(mut self) -> anyhow::Result<Repeat> {
        let target = self.cluster.folder().join("download");
        let shared = self.share()?;
        let source = self.path(PUBLISHER, "files", &shared.file)?;
        let plain = plain_http::serve_and_download(&source, &target)?;
        let syncing = Instant::now();
        File::options().write(true).open(&target)?.sync_all()?;
        let plain_synced = plain.written + syncing.elapsed();
        self.ensure_same_as_source(&target)?;
        fs::remove_file(&target)?;

        let receiver = &self.cluster.member(RECEIVER)?.http;
        let url = format!("{receiver}/dataset/{}/file/{FILE_NAME}", shared.dataset);
        let cpu_before = nodes::cpu_time(&self.cluster);
        let visitor = plain_http::download(&url, &target)?;
        let visitor_cpu = nodes::cpu_time(&self.cluster).saturating_sub(cpu_before);
        self.ensure_same_as_source(&target)?;
        fs::remove_file(&target)?;

        let shared = self.share()?;
        let pinned = self.pin(&shared)?;

        self.connect_through_hub()?;
        let dataset = self.share()?.dataset;
        let url =
            format!("{}/dataset/{dataset}/file/{FILE_NAME}", self.cluster.member(RECEIVER)?.http);
        let relayed = plain_http::download(&url, &target)?;
        self.ensure_same_as_source(&target)?;
        let milliseconds = |time: Duration| time.as_secs_f64() * 1_000.0;
        Ok(Repeat {
            plain: milliseconds(plain.written),
            plain_synced: milliseconds(plain_synced),
            plain_first_byte: milliseconds(plain.first_byte),
            visitor: milliseconds(visitor.written),
            visitor_first_byte: milliseconds(visitor.first_byte),
            visitor_cpu: milliseconds(visitor_cpu),
            pinned: milliseconds(pinned),
            relayed: milliseconds(relayed.written),
        })
    }

    /// Restarts the two nodes as leaves of a third.
    fn connect_through_hub(&mut self) -> anyhow::Result<()> {
        self.cluster.add(sample::agencies(3).pop().context("there is no third agency")?)?;
        let hub = self.cluster.member(HUB)?.p2p.clone();
        for member in self.cluster.members.iter_mut().take(2) {
            member.stop()?;
            member.p2p = String::new();
            member.peers = vec![hub.clone()];
        }
        self.cluster.start_connected()?;
        let client = self.cluster.member(HUB)?.client.clone();
        self.cluster.wait_for(HUB, "two leaves", |_| {
            client.peers().is_ok_and(|peers| peers.extension::<NetworkRoles>().leaves == 2)
        })?;
        Ok(())
    }

    /// Shares a new file in a new dataset, and waits until both nodes know it and are idle.
    fn share(&mut self) -> anyhow::Result<SharedFile> {
        self.datasets += 1;
        // Other leading bytes make it a new file, of which the receiver has nothing.
        for (byte, new) in self.content.iter_mut().zip(self.datasets.to_be_bytes()) {
            *byte = new;
        }
        let title = format!("Large file {}", self.datasets);
        let dataset = share(&self.cluster.member(PUBLISHER)?.client, &title, self.content)?;
        let receiver = self.cluster.member(RECEIVER)?.client.clone();
        self.cluster.wait_for(RECEIVER, "the edition to arrive", |_| {
            receiver.dataset(&dataset).is_ok_and(|view| !view.value.files.is_empty())
        })?;
        if !self.is_quick {
            nodes::wait_until_idle(&self.cluster)?;
        }
        let file = FileId::from_bytes(*blake3::hash(self.content).as_bytes());
        for folder in ["copies", "replicas"] {
            let path = self.path(RECEIVER, folder, &file)?;
            ensure!(!path.exists(), "the receiver already has {}", path.display());
        }
        Ok(SharedFile { dataset, file })
    }

    /// Pins a dataset at the receiver, and returns the time until its file is stored there.
    fn pin(&mut self, shared: &SharedFile) -> anyhow::Result<Duration> {
        let path = self.path(RECEIVER, "replicas", &shared.file)?;
        let receiver = self.cluster.member(RECEIVER)?;
        let begun = Instant::now();
        nodes::pin(receiver, &shared.dataset)?;
        while !path.exists() {
            ensure!(
                begun.elapsed() < PATIENCE,
                "timed out waiting for the pinned file\n{}",
                receiver.last_words()
            );
            sleep(POLL);
        }
        let took = begun.elapsed();
        self.ensure_same_as_source(&path)?;
        Ok(took)
    }

    fn ensure_same_as_source(&self, path: &Path) -> anyhow::Result<()> {
        ensure!(fs::read(path)? == *self.content, "{} differs from the source", path.display());
        Ok(())
    }

    fn path(&self, node: usize, folder: &str, file: &FileId) -> anyhow::Result<PathBuf> {
        let member = self.cluster.members.get(node).context("the cluster has no such node")?;
        Ok(member.data.join(folder).join(file.to_string()))
    }
}
