//! Benchmark of one planner in a federation of 500 agencies and a million files: its memory, and
//! the time for which it holds its lock.
//!
//! Invariant: the files are generated as they are listed, so the growth of this process's memory is
//! the planner's.

use std::time::{Duration, Instant};

use anyhow::Context as _;
use dela_protocol::file_replicas::{ListedFile, Planner, Timing};
use dela_protocol::id::{EntityId, FileId};

use super::planners::{START, ids, offers, rules};
use super::projection::AGENCIES;
use crate::bench::table::{Row, Unit, figure};
use crate::bench::{Settings, progress};
use crate::chance::Chance;
use crate::cluster::memory;

/// The name of this benchmark.
pub(in crate::bench) const NAME: &str = "replica-planner";

/// The number of files, relative to `--files`.
const SCALE: usize = 100;

/// A planner places files only once the offers have been unchanged for a minute.
const SETTLED_AFTER: Duration = Duration::from_secs(60);

const FILES_PER_DATASET: usize = 4;

/// The sizes of a dataset's files. The first two are small enough for small copies.
const FILE_BYTES: [u64; FILES_PER_DATASET] = [10_000, 300_000, 1_500_000, 3_000_000];

pub(in crate::bench) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    if !cfg!(target_os = "linux") {
        progress(&format!("{NAME}: skipped, because it needs Linux's /proc"));
        return Ok(Vec::new());
    }
    let files = settings.files * SCALE;
    let agencies: Vec<_> = (0..AGENCIES).map(|number| ids(number).0).collect();
    let first_offers = offers(0..AGENCIES);
    let later_offers = offers(0..=AGENCIES);
    let resident = || memory(std::process::id()).context("could not read this process's memory");
    let (resident_before, _) = resident()?;

    let mut planner = Planner::new(ids(0).0, rules(), Timing::default(), [1; 32], START);
    planner.set_offers(first_offers, START);
    let mut chance = Chance::new(1);
    let mut listing = Duration::ZERO;
    for agency in agencies.iter().cycle().take(files / FILES_PER_DATASET) {
        let dataset = EntityId::from_bytes(random(&mut chance));
        let listed = FILE_BYTES.map(|bytes| ListedFile {
            file: FileId::from_bytes(random(&mut chance)),
            bytes,
            is_newest: true,
        });
        listing += timed(|| planner.list(*agency, dataset, &listed, START));
    }
    let first_step = timed(|| planner.step(START, |_| true));
    let placement = timed(|| planner.step(START.after(SETTLED_AFTER), |_| true));
    let added_bytes = figure(resident()?.0.saturating_sub(resident_before));
    let new_offer = timed(|| {
        planner.set_offers(later_offers, START.after(2 * SETTLED_AFTER));
        planner.step(START.after(3 * SETTLED_AFTER), |_| true)
    });

    let row = |what: &str, unit, value: f64| {
        Row::new(NAME, format!("{what}, {files} files"), unit, vec![value])
    };
    let time = |what: &str, time: Duration| row(what, Unit::Milliseconds, time.as_secs_f64() * 1e3);
    Ok(vec![
        row("resident memory", Unit::Megabytes, added_bytes / 1e6).note(format!(
            "{AGENCIES} offers, before any replica is fetched; too low if an earlier benchmark has \
             left freed memory in this process"
        )),
        row("resident memory per file", Unit::Bytes, added_bytes / figure(files)),
        time("listing", listing),
        time("first step", first_step),
        time("placement of all files", placement),
        time("placement after a new offer", new_offer),
    ])
}

fn random<const N: usize>(chance: &mut Chance) -> [u8; N] {
    std::array::from_fn(|_| u8::try_from(chance.below(256)).unwrap_or_default())
}

fn timed<T>(task: impl FnOnce() -> T) -> Duration {
    let begun = Instant::now();
    std::hint::black_box(task());
    begun.elapsed()
}
