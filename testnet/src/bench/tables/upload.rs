//! Benchmark of an upload to a full dataset, whose state and list of editions are at their largest.
//!
//! Invariant: with `--binaries`, that node and this build's get the same uploads in turn.

use std::fs;
use std::time::Instant;

use dela_protocol::limits::FILES_PER_DATASET_MAX;

use super::node::Node;
use crate::bench::table::{Row, Unit, figure};
use crate::bench::{Settings, progress};

/// The name of this benchmark.
pub(in crate::bench) const NAME: &str = "upload";

/// The rows of each file. They are few, so that reading them hides no other cost.
const ROWS: u64 = 20;

/// The files of a quick run.
const FILES_QUICK: usize = 2;

/// A node with one dataset.
struct Side {
    node: Node,
    dataset: String,
}

/// Runs the benchmark.
pub(in crate::bench) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let files = if settings.quick { FILES_QUICK } else { FILES_PER_DATASET_MAX };
    progress(&format!("{NAME}: {files} files ..."));

    let mut programs = vec![std::env::current_exe()?, settings.program.clone()];
    programs.dedup();
    let mut sides = Vec::new();
    for program in &programs {
        let node = Node::start_program(program, settings)?;
        let dataset = node.describe(ROWS)?;
        sides.push(Side { node, dataset });
    }

    upload_all(&sides, files, 0)?;
    let rounds = (1..=settings.repeats).map(|edition| upload_all(&sides, files, edition));
    let rounds: Vec<Vec<f64>> = rounds.collect::<Result<_, _>>()?;

    let what = format!("a new edition among {files} files");
    // Each round has the time of this build first, and then that of `--binaries`.
    let times = rounds.iter().map(|round| round[0]).collect();
    let mut rows = vec![Row::new(NAME, format!("{what}: time"), Unit::Milliseconds, times)];
    if sides.len() > 1 {
        let ratios = rounds.iter().map(|round| round[0] / round[1]).collect();
        let what = format!("{what}: time of this build / that of --binaries");
        rows.push(Row::new(NAME, what, Unit::Ratio, ratios).at_most(1.0));
    }
    Ok(rows)
}

/// Uploads an edition of every file, and returns each side's mean time in milliseconds.
fn upload_all(sides: &[Side], files: usize, edition: usize) -> anyhow::Result<Vec<f64>> {
    let mut means = vec![0.0; sides.len()];
    for file in 0..files {
        let rows = (0..ROWS).map(|row| format!("Plats {file}-{row};{}", 100 + edition));
        let content = format!("plats;antal\n{}\n", rows.collect::<Vec<_>>().join("\n"));

        for (Side { node, dataset }, mean) in sides.iter().zip(&mut means) {
            let path = node.scratch("upload.csv");
            fs::write(&path, &content)?;
            let begun = Instant::now();
            node.put_as(dataset, &format!("del-{file:02}.csv"), &path)?;
            *mean += begun.elapsed().as_secs_f64() * 1_000.0 / figure(files as u64);
        }
    }
    Ok(means)
}
