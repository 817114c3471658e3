//! Benchmark of sharing CSV files of nearly 1 GiB, beside DuckDB on one thread.
//!
//! Invariant: both sides read the same bytes, and must find the same sum.

use std::fs::{self, File};
use std::io::{self, BufRead as _, BufReader, BufWriter, Write as _};
use std::path::{Path, PathBuf};

use flate2::Compression;
use flate2::write::GzEncoder;

use super::{Generator, Query, Run, SCALE, compare_with_duckdb, ledger, time_series};
use crate::bench::table::{Row, Unit, figure};
use crate::bench::{Settings, progress};

/// The name of this benchmark.
pub(in crate::bench) const NAME: &str = "reading";

/// A kind of table.
#[derive(Debug, Clone, Copy)]
struct Sample {
    name: &'static str,
    write: Generator,
    /// How many times as many rows it has as the smaller ledger of the table benchmark.
    scale: u64,
}

const PLAIN: Sample = Sample { name: "plain ledger", write: ledger::write, scale: SCALE };
const VARIED: Sample = Sample { name: "varied ledger", write: ledger::write_varied, scale: SCALE };
const SERIES: Sample = Sample { name: "time series", write: time_series::write, scale: 42 };

/// How a CSV file is saved.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Saving {
    Utf8,
    Windows1252,
    Gzip,
}

impl Saving {
    const fn name(self) -> &'static str {
        match self {
            Self::Utf8 => "UTF-8",
            Self::Windows1252 => "Windows-1252",
            Self::Gzip => "gzip",
        }
    }

    /// Returns the encoding as DuckDB names it. It lacks Windows-1252, but the files have only
    /// characters that are the same in Latin-1.
    pub(super) const fn duckdb_encoding(self) -> &'static str {
        if matches!(self, Self::Windows1252) { "latin-1" } else { "utf-8" }
    }

    /// Replaces a file in UTF-8 with one that is saved in this way, and returns its path.
    pub(super) fn convert(self, path: &Path) -> io::Result<PathBuf> {
        let converted = match self {
            Self::Utf8 => return Ok(path.to_owned()),
            Self::Windows1252 => write_windows_1252(path)?,
            Self::Gzip => write_gzip(path)?,
        };
        fs::remove_file(path)?;
        Ok(converted)
    }
}

fn write_windows_1252(utf8: &Path) -> io::Result<PathBuf> {
    let path = utf8.with_extension("1252.csv");
    let mut file = BufWriter::new(File::create(&path)?);
    for line in BufReader::new(File::open(utf8)?).lines() {
        // The time series is all ASCII, which would need no decoding.
        let line = line?.replace("Zon", "Län") + "\n";
        let bytes: Result<Vec<u8>, _> = line.chars().map(u8::try_from).collect();
        file.write_all(&bytes.map_err(io::Error::other)?)?;
    }
    file.flush()?;
    Ok(path)
}

fn write_gzip(utf8: &Path) -> io::Result<PathBuf> {
    let path = utf8.with_extension("csv.gz");
    let mut encoder = GzEncoder::new(File::create(&path)?, Compression::default());
    io::copy(&mut File::open(utf8)?, &mut encoder)?;
    encoder.finish()?;
    Ok(path)
}

/// Runs the benchmark.
pub(in crate::bench) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let mut rows = Vec::new();
    for sample in [PLAIN, VARIED, SERIES] {
        for saving in [Saving::Utf8, Saving::Windows1252] {
            rows.extend(measure_file(settings, sample, saving)?);
        }
    }
    rows.extend(measure_file(
        settings,
        Sample { scale: time_series::SCALE, ..SERIES },
        Saving::Gzip,
    )?);
    Ok(rows)
}

fn measure_file(settings: &Settings, sample: Sample, saving: Saving) -> anyhow::Result<Vec<Row>> {
    let row_count = settings.table_rows * sample.scale;
    let file = format!("{} of {row_count} rows, {}", sample.name, saving.name());

    let mut time_ratios = Vec::new();
    let mut memory_ratios = Vec::new();
    let mut time_note = String::new();
    let mut memory_note = String::new();
    for repeat in 1..=settings.repeats {
        progress(&format!("{NAME}: {file}, repeat {repeat} ..."));
        let mut run = Run::start(settings, row_count)?;
        let (times, peak_mb) = run.read_saved(sample.write, saving)?;
        compare_with_duckdb(&run.client, &run.dataset, &mut run.duckdb, &total_amount())?;

        let [file_mb, stored_mb] =
            [run.csv_bytes, run.stored_bytes].map(|bytes| figure(bytes) / 1e6);
        time_ratios.push(times.dela / times.duckdb);
        memory_ratios.push(peak_mb / file_mb);
        time_note = format!("{:.0} ms against {:.0} ms", times.dela, times.duckdb);
        memory_note = format!(
            "{peak_mb:.0} MB for a file of {file_mb:.0} MB, whose stored table has {stored_mb:.0} MB"
        );
    }

    let row = |what: &str, ratios| Row::new(NAME, format!("{file}: {what}"), Unit::Ratio, ratios);
    let mut rows = vec![row("CPU time / DuckDB's", time_ratios).at_most(2.0).note(time_note)];
    // A compressed file is smaller than its values.
    if saving != Saving::Gzip {
        rows.push(row("peak memory / file size", memory_ratios).at_most(1.0).note(memory_note));
    }
    Ok(rows)
}

/// Returns a query whose result depends on every row.
fn total_amount() -> Query {
    Query {
        parameters: "belopp__sum".to_owned(),
        statements: vec!["SELECT 1, sum(belopp) FROM ledger".to_owned()],
    }
}
