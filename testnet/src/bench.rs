//! `dela-testnet bench`: the benchmarks behind docs/reference/performance.md. They produce ratios
//! and counts from one run on one machine, each with its target.
//!
//! Invariant: a machine-dependent figure is printed next to its baseline from the same run. A
//! missed target is reported, but is not an error.

use crate::national::Shape;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::Context as _;
use clap::ValueEnum;

mod catch_up;
mod differences;
mod disk;
mod engine;
mod exchange;
mod floor;
mod hubs;
mod import;
mod memory;
mod newcomer;
mod pages;
mod population;
mod portal;
mod processor;
mod propagation;
mod replicas;
mod report;
mod round;
mod search;
mod table;
mod tables;
mod visible;
/// The fictional datasets of the node's own tests.
#[path = "../../node/tests/sample.rs"]
mod written;

use table::{Row, Table};

/// The default number of repeats of each measurement.
const REPEATS: u16 = 3;

/// The default number of records.
const RECORDS: usize = 100_000;

/// The number of records in a quick run, which only checks that the benchmarks work.
const RECORDS_QUICK: usize = 40;

/// The rows of the smaller ledger in the table benchmarks: a year of a city's invoices.
const TABLE_ROWS: u64 = 500_000;

/// The same in a quick run.
const TABLE_ROWS_QUICK: u64 = 500;

/// The municipalities in the combined table, and the rows of each one's ledger.
const MUNICIPALITIES: (u64, u64) = (290, 10_000);

/// The same in a quick run: one municipality for each style of file.
const MUNICIPALITIES_QUICK: (u64, u64) = (5, 100);

/// The monthly files of each municipality in the night benchmark.
const MONTHS: u64 = 36;

/// The same in a quick run.
const MONTHS_QUICK: u64 = 3;

/// The files in the replica benchmarks.
const FILES: usize = 10_000;

/// The same in a quick run.
const FILES_QUICK: usize = 40;

/// How long idle nodes are measured: the interval of the pings on their connections.
const IDLE_SECONDS: u64 = 30;

/// The same in a quick run.
const IDLE_SECONDS_QUICK: u64 = 2;

/// Arguments of `dela-testnet bench`.
#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// Run only this benchmark; can be repeated
    #[arg(long, value_name = "NAME")]
    only: Vec<Measurement>,
    /// Leave out this benchmark; can be repeated
    #[arg(long, value_name = "NAME")]
    skip: Vec<Measurement>,
    /// Repeat each measurement this many times (default 3, or 1 with --quick)
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=100))]
    repeats: Option<u16>,
    /// Use this many records (default 100,000); memory, disk and pages use a quarter as many,
    /// and differences uses ten times as many
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(4..=2_000_000))]
    records: Option<u32>,
    /// Use tables of this many rows, and of ten times as many (default 500,000)
    // Ten times the maximum is a file of nearly 1 GiB, the most that can be shared.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(500..=550_000))]
    table_rows: Option<u64>,
    /// Use this many municipalities in combined, night and report (default 290)
    #[arg(long, value_name = "N", conflicts_with = "quick")]
    #[arg(value_parser = clap::value_parser!(u64).range(1..=500))]
    municipalities: Option<u64>,
    /// Give each of those ledgers this many rows (default 10,000)
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(100..=690_000))]
    municipality_rows: Option<u64>,
    /// Divide each ledger of the night benchmark into this many monthly files (default 36)
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=120))]
    months: Option<u64>,
    /// Use this many files in movement and replica-idle (default 10,000), and a hundred times as
    /// many in replica-planner
    // A hundred times the maximum is the most that a planner lists.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(100..=20_000))]
    files: Option<u32>,
    /// Measure idle nodes for this many seconds at a time (default 30 in replica-idle, and
    /// 1,800 in hubs)
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(2..=3_600))]
    idle_seconds: Option<u64>,
    /// Spread the new editions of the night benchmark over this many seconds
    #[arg(long, value_name = "N", default_value_t = 1_800, conflicts_with = "quick")]
    night_seconds: u16,
    /// Run the baseline of the tables benchmark with this Python, which must have `duckdb`
    #[arg(long, value_name = "PROGRAM", default_value = "python3")]
    python: PathBuf,
    /// Run the nodes with the `delad` in this folder, to compare builds or releases. Benchmarks that
    /// start no node, such as search, still measure this program
    #[arg(long, value_name = "DIR")]
    binaries: Option<PathBuf>,
    /// Also run search with ten times as many records, and newcomer with twenty times as many
    #[arg(long)]
    large: bool,
    /// Use tiny inputs, only to check that the benchmarks run
    #[arg(long, conflicts_with_all = ["large", "records", "table_rows", "files", "idle_seconds"])]
    quick: bool,
    /// Read real catalogues from this folder; fictional ones are used if it has none
    #[arg(long, value_name = "DIR", default_value = "corpus")]
    corpus: PathBuf,
    /// Print the results as one JSON object
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    shape: Shape,
}

/// A benchmark.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Measurement {
    /// CPU time for an empty replica to store and index all records, in one process
    CatchUp,
    /// Initial sync of a new node from a full one, as real processes
    Newcomer,
    /// Traffic of a reconciliation round in which nothing changed
    Round,
    /// Traffic overhead of syncing a few changes among many records
    Differences,
    /// Time from publishing until the dataset appears in another node's search
    Visible,
    /// Time for an announcement to reach fifty nodes
    Propagation,
    /// Disk usage per record
    Disk,
    /// Resident memory and idle CPU usage of a node
    Memory,
    /// Search latency in a large index
    Search,
    /// Time to import a catalogue file
    Import,
    /// Time and memory to list a portal of national size, and to replicate it
    Portal,
    /// Response time and size of the web pages of a node with many datasets
    Pages,
    /// Response time and size of the network's report and a campaign, with every figure checked
    Report,
    /// CPU time to share and query large tables, beside DuckDB
    Tables,
    /// CPU time and memory to share CSV files of nearly 1 GiB, beside DuckDB
    Reading,
    /// CPU time to group, download and run SQL on two kinds of ledger, beside DuckDB
    Analysis,
    /// CPU time to share and query a table with ten times the columns
    WideTables,
    /// CPU time of a query on a table of 36 files, beside one file with the same rows
    MultiFile,
    /// A sum, a citation and a new month in a table of 240 months, beside DuckDB
    LongTable,
    /// CPU time that a contract and a redaction add to an upload
    Safeguards,
    /// Time of an upload to a dataset with 64 files; with --binaries, beside that node's
    Upload,
    /// Peak memory while ten visitors query large tables and two download
    TableVisitors,
    /// Time and memory of a table combined from many files, beside one table of the same rows
    Combined,
    /// Costs of a national table of monthly files, also while every publisher shares a new edition
    Night,
    /// Cost of a repeated embed, and failures while many clients load it and others harvest
    Crowd,
    /// CPU time to share and query a table of timestamped measurements, beside DuckDB
    TimeSeries,
    /// Time to transfer a large file between two nodes, beside plain HTTP
    Transfer,
    /// Memory and time of the replica planner with a million files
    ReplicaPlanner,
    /// Bytes of replicas that move when one agency of a hundred leaves or joins
    Movement,
    /// Traffic, CPU time and memory of idle nodes that hold replicas, with a projection
    ReplicaIdle,
    /// Admission, propagation and idle cost in a federation of hubs and leaves
    Hubs,
}

/// The settings of a run, with the defaults applied.
#[derive(Debug)]
struct Settings {
    repeats: usize,
    records: usize,
    table_rows: u64,
    municipalities: u64,
    municipality_rows: u64,
    months: u64,
    files: usize,
    idle: Duration,
    leaves_idle: Duration,
    night: Duration,
    shape: Shape,
    large: bool,
    quick: bool,
    corpus: PathBuf,
    python: PathBuf,
    /// The program that runs the nodes: this one, or a `delad`.
    program: PathBuf,
}

impl Measurement {
    fn take(self, settings: &Settings) -> anyhow::Result<Vec<Row>> {
        match self {
            Self::CatchUp => catch_up::measure(settings),
            Self::Newcomer => newcomer::measure(settings),
            Self::Round => round::measure(settings),
            Self::Differences => differences::measure(settings),
            Self::Visible => visible::measure(settings),
            Self::Propagation => propagation::measure(settings),
            Self::Disk => disk::measure(settings),
            Self::Memory => memory::measure(settings),
            Self::Search => search::measure(settings),
            Self::Import => import::measure(settings),
            Self::Portal => portal::measure(settings),
            Self::Pages => pages::measure(settings),
            Self::Report => report::measure(settings),
            Self::Tables => tables::measure(settings),
            Self::Reading => tables::reading::measure(settings),
            Self::Analysis => tables::analysis::measure(settings),
            Self::WideTables => tables::wide::measure(settings),
            Self::MultiFile => tables::multi_file::measure(settings),
            Self::LongTable => tables::long_table::measure(settings),
            Self::Safeguards => tables::safeguards::measure(settings),
            Self::Upload => tables::upload::measure(settings),
            Self::TableVisitors => tables::visitors::measure(settings),
            Self::Combined => tables::combined::measure(settings),
            Self::Night => tables::night::measure(settings),
            Self::Crowd => tables::crowd::measure(settings),
            Self::TimeSeries => tables::time_series::measure(settings),
            Self::Transfer => replicas::transfer::measure(settings),
            Self::ReplicaPlanner => replicas::planner::measure(settings),
            Self::Movement => replicas::movement::measure(settings),
            Self::ReplicaIdle => replicas::idle::measure(settings),
            Self::Hubs => hubs::measure(settings),
        }
    }

    const fn needs_duckdb(self) -> bool {
        matches!(
            self,
            Self::Tables | Self::Reading | Self::LongTable | Self::Analysis | Self::TimeSeries
        )
    }

    fn name(self) -> &'static str {
        match self {
            Self::CatchUp => catch_up::NAME,
            Self::Newcomer => newcomer::NAME,
            Self::Round => round::NAME,
            Self::Differences => differences::NAME,
            Self::Visible => visible::NAME,
            Self::Propagation => propagation::NAME,
            Self::Disk => disk::NAME,
            Self::Memory => memory::NAME,
            Self::Search => search::NAME,
            Self::Import => import::NAME,
            Self::Portal => portal::NAME,
            Self::Pages => pages::NAME,
            Self::Report => report::NAME,
            Self::Tables => tables::NAME,
            Self::Reading => tables::reading::NAME,
            Self::Analysis => tables::analysis::NAME,
            Self::WideTables => tables::wide::NAME,
            Self::MultiFile => tables::multi_file::NAME,
            Self::LongTable => tables::long_table::NAME,
            Self::Safeguards => tables::safeguards::NAME,
            Self::Upload => tables::upload::NAME,
            Self::TableVisitors => tables::visitors::NAME,
            Self::Combined => tables::combined::NAME,
            Self::Night => tables::night::NAME,
            Self::Crowd => tables::crowd::NAME,
            Self::TimeSeries => tables::time_series::NAME,
            Self::Transfer => replicas::transfer::NAME,
            Self::ReplicaPlanner => replicas::planner::NAME,
            Self::Movement => replicas::movement::NAME,
            Self::ReplicaIdle => replicas::idle::NAME,
            Self::Hubs => hubs::NAME,
        }
    }
}

/// Runs the selected benchmarks, or all of them, and prints the results.
pub fn run(arguments: &Arguments) -> anyhow::Result<()> {
    let settings = settings_with_defaults(arguments)?;

    let mut table = Table {
        version: env!("CARGO_PKG_VERSION"),
        cores: std::thread::available_parallelism().map_or(1, usize::from),
        optimised: !cfg!(debug_assertions),
        rows: Vec::new(),
    };
    if !table.optimised && !settings.quick {
        progress("warning: this build is not optimised, so the results are not meaningful");
    }

    let is_chosen = |measurement: &Measurement| {
        let is_named = arguments.only.is_empty() || arguments.only.contains(measurement);
        // `--skip tables` leaves out all benchmarks that need DuckDB.
        let is_skipped = arguments.skip.contains(measurement)
            || (measurement.needs_duckdb() && arguments.skip.contains(&Measurement::Tables));
        is_named && !is_skipped
    };
    let chosen: Vec<Measurement> =
        Measurement::value_variants().iter().copied().filter(is_chosen).collect();

    // A missing baseline is reported at once, not after the other benchmarks have run.
    if chosen.iter().any(|measurement| measurement.needs_duckdb()) {
        tables::check_duckdb(&settings)?;
    }

    for measurement in chosen {
        progress(&format!("{} ...", measurement.name()));
        let rows = measurement.take(&settings).with_context(|| measurement.name())?;
        table.rows.extend(rows);
    }

    if arguments.json {
        crate::print(&serde_json::to_string(&table)?);
    } else {
        crate::print(&format!("{} cores\n\n{}", table.cores, table.text()));
    }
    Ok(())
}

fn settings_with_defaults(arguments: &Arguments) -> anyhow::Result<Settings> {
    let quick = arguments.quick;
    let repeats = arguments.repeats.unwrap_or(if quick { 1 } else { REPEATS });
    let records = if quick { RECORDS_QUICK } else { RECORDS };
    let table_rows = if quick { TABLE_ROWS_QUICK } else { TABLE_ROWS };
    let (municipalities, municipality_rows) =
        if quick { MUNICIPALITIES_QUICK } else { MUNICIPALITIES };
    let files = if quick { FILES_QUICK } else { FILES };
    let idle_seconds = if quick { IDLE_SECONDS_QUICK } else { IDLE_SECONDS };

    Ok(Settings {
        repeats: usize::from(repeats),
        records: arguments.records.map_or(Ok(records), usize::try_from)?,
        table_rows: arguments.table_rows.unwrap_or(table_rows),
        municipalities: arguments.municipalities.unwrap_or(municipalities),
        municipality_rows: arguments.municipality_rows.unwrap_or(municipality_rows),
        months: arguments.months.unwrap_or(if quick { MONTHS_QUICK } else { MONTHS }),
        files: arguments.files.map_or(Ok(files), usize::try_from)?,
        idle: Duration::from_secs(arguments.idle_seconds.unwrap_or(idle_seconds)),
        leaves_idle: arguments.idle_seconds.map_or(hubs::IDLE, Duration::from_secs),
        night: Duration::from_secs(if quick { 1 } else { arguments.night_seconds.into() }),
        shape: if quick { hubs::QUICK } else { arguments.shape },
        large: arguments.large,
        quick,
        corpus: arguments.corpus.clone(),
        python: arguments.python.clone(),
        program: node_program(arguments)?,
    })
}

fn node_program(arguments: &Arguments) -> anyhow::Result<PathBuf> {
    let Some(folder) = &arguments.binaries else { return Ok(std::env::current_exe()?) };
    let program = folder.join("delad");
    anyhow::ensure!(
        program.is_file(),
        "{} has no delad\nhint: name a folder such as target/release or /usr/bin",
        folder.display()
    );
    Ok(program)
}

/// Prints a progress message.
fn progress(text: &str) {
    crate::say(text);
}

fn runtime() -> anyhow::Result<tokio::runtime::Runtime> {
    tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .build()
        .context("could not start the async runtime")
}
