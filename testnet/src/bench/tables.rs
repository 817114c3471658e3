//! Benchmark of large tables: a real node beside DuckDB on one thread, on the same ledgers.
//!
//! Invariants: both sides read the same files and run the same queries in turn, and a difference
//! between their results is an error. No two queries are equal, so no cache can answer one.

pub(super) mod analysis;
pub(super) mod combined;
pub(super) mod crowd;
mod duckdb;
mod ledger;
pub(super) mod long_table;
pub(super) mod multi_file;
pub(super) mod night;
mod node;
pub(super) mod reading;
pub(super) mod safeguards;
pub(super) mod time_series;
pub(super) mod upload;
pub(super) mod visitors;
pub(super) mod wide;

use std::fs::{self, File};
use std::io;
use std::path::Path;

use anyhow::ensure;

use super::table::{Row, Unit, figure};
use super::{Settings, progress};
use duckdb::DuckDb;
use node::{Client, Node, Page};
use reading::Saving;

/// The name of this benchmark.
pub(super) const NAME: &str = "tables";

/// How many times as many rows or columns the larger table has.
const SCALE: u64 = 10;

/// How many times as much the larger table may cost.
const SCALED_COST_MAX: f64 = 12.0;

/// How many queries of each kind DuckDB runs on the Parquet download. They are slow, and its clock
/// is precise.
const PARQUET_QUERIES: u64 = 5;

/// The measured tasks, each with its target relative to DuckDB.
const TASKS: [(&str, f64); 3] =
    [("filtered, sorted page", 1.0), ("grouped sum", 1.0), ("reading the CSV file", 2.0)];

/// Writes a ledger of so many rows, from a seed.
type Generator = fn(&Path, u64, u64) -> io::Result<()>;

/// The CPU time of one task on both sides, in milliseconds.
#[derive(Debug, Clone, Copy)]
struct Times {
    dela: f64,
    duckdb: f64,
}

/// One query, as URL parameters and as SQL.
#[derive(Debug)]
struct Query {
    parameters: String,
    /// The statements for the total and the rows. See [`DuckDb::query`].
    statements: Vec<String>,
}

/// Returns the hundred largest invoices of one department. A query keeps about a fifteenth of the
/// rows.
fn sorted_page(source: &str, number: u64) -> Query {
    let department = format!("Förvaltning {}", number % ledger::DEPARTMENTS);
    let least = amount(1_000_000 + number);
    let matching =
        format!("FROM {source} WHERE forvaltning = '{department}' AND belopp >= {least}");
    Query {
        parameters: format!(
            "forvaltning={department}&belopp__greater={least}&_sort_desc=belopp&_limit=100"
        ),
        statements: vec![
            format!("SELECT count(*) {matching}"),
            format!("SELECT * {matching} ORDER BY belopp DESC, verifikationsnummer LIMIT 100"),
        ],
    }
}

/// Returns the hundred suppliers with the largest sums. The filter keeps nearly all rows.
fn grouped_sum(source: &str, number: u64) -> Query {
    let least = amount(1 + number);
    Query {
        parameters: format!(
            "leverantor__groupby&belopp__sum&belopp__greater={least}&_sort_desc=belopp__sum\
             &_limit=100"
        ),
        statements: vec![format!(
            "SELECT count(*) OVER (), leverantor, sum(belopp) AS summed FROM {source} \
             WHERE belopp >= {least} GROUP BY leverantor ORDER BY summed DESC LIMIT 100"
        )],
    }
}

/// Formats hundredths as a decimal number.
fn amount(hundredths: u64) -> String {
    format!("{}.{:02}", hundredths / 100, hundredths % 100)
}

/// Fails with a hint unless DuckDB can be started.
pub(super) fn check_duckdb(settings: &Settings) -> anyhow::Result<()> {
    DuckDb::start(&settings.python).map(drop)
}

/// Runs the benchmark at both sizes.
pub(super) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let sizes = [settings.table_rows, settings.table_rows * SCALE];
    let mut times_by_size = [Vec::new(), Vec::new()];
    let mut parquet_rows = Vec::new();
    for repeat in 1..=settings.repeats {
        for (size, times) in sizes.into_iter().zip(&mut times_by_size) {
            progress(&format!("{NAME}: {size} rows, repeat {repeat} ..."));
            let mut run = Run::start(settings, size)?;
            let reading = run.read(ledger::write)?;
            let page = run.query(sorted_page)?;
            let sum = run.query(grouped_sum)?;
            times.push([page, sum, reading]);
            if repeat == settings.repeats {
                parquet_rows.extend(run.compare_parquet(page, sum)?);
            }
        }
    }

    let mut rows = Vec::new();
    // Each repeat has its times in the order of `TASKS`.
    for (index, (task, target)) in TASKS.into_iter().enumerate() {
        let [small, large] = times_by_size.each_ref().map(|repeats| {
            repeats.iter().filter_map(|tasks| tasks.get(index).copied()).collect::<Vec<Times>>()
        });
        for (size, repeats) in sizes.into_iter().zip([&small, &large]) {
            let row = |what: &str, unit: Unit, value: fn(&Times) -> f64| {
                let values = repeats.iter().map(value).collect();
                Row::new(NAME, format!("{task}, {size} rows: {what}"), unit, values)
            };
            rows.extend([
                row("CPU time / DuckDB's", Unit::Ratio, |times| times.dela / times.duckdb)
                    .at_most(target),
                row("CPU time", Unit::Milliseconds, |times| times.dela),
                row("DuckDB's CPU time", Unit::Milliseconds, |times| times.duckdb),
            ]);
        }

        let growth = large.iter().zip(&small).map(|(large, small)| large.dela / small.dela);
        let what = format!("{task}: cost of ten times the rows");
        rows.push(Row::new(NAME, what, Unit::Ratio, growth.collect()).at_most(SCALED_COST_MAX));
    }
    rows.extend(parquet_rows);
    Ok(rows)
}

/// A new node and a new DuckDB, for one repeat at one size.
#[derive(Debug)]
struct Run {
    node: Node,
    client: Client,
    duckdb: DuckDb,
    rows: u64,
    /// The dataset of the ledger that DuckDB has loaded.
    dataset: String,
    /// The size of that ledger's CSV file, and of everything else that the node stores for it.
    csv_bytes: u64,
    stored_bytes: u64,
}

impl Run {
    fn start(settings: &Settings, rows: u64) -> anyhow::Result<Self> {
        let node = Node::start(settings)?;
        Ok(Self {
            client: node.client(1),
            node,
            duckdb: DuckDb::start(&settings.python)?,
            rows,
            dataset: String::new(),
            csv_bytes: 0,
            stored_bytes: 0,
        })
    }

    /// Shares a table on the node and loads it into DuckDB.
    fn read(&mut self, write: Generator) -> anyhow::Result<Times> {
        Ok(self.read_saved(write, Saving::Utf8)?.0)
    }

    /// Like [`Self::read`], for a file that is saved in any way. Also returns the peak memory.
    fn read_saved(&mut self, write: Generator, saving: Saving) -> anyhow::Result<(Times, f64)> {
        let written = self.node.scratch("ledger.csv");
        let mut peak_mb = 0.0;
        let mut duckdb_ms = 0.0;
        let cost = self.node.mean_cpu_time(|seed| {
            write(&written, self.rows, seed)?;
            let path = saving.convert(&written)?;
            self.csv_bytes = fs::metadata(&path)?.len();

            let bytes_before = self.node.file_bytes()?;
            (self.dataset, peak_mb) =
                self.node.with_peak_memory(|| self.node.share(&path, self.rows))?;
            self.stored_bytes =
                self.node.file_bytes()?.saturating_sub(bytes_before + self.csv_bytes);

            // Amounts would otherwise be floating-point numbers, whose sums are not exact.
            duckdb_ms += self.duckdb.execute(&format!(
                "CREATE OR REPLACE TABLE ledger AS \
                 FROM read_csv({}, encoding = '{}', types = {{'belopp': 'DECIMAL(18, 2)'}})",
                literal(&path),
                saving.duckdb_encoding(),
            ))?;
            Ok(fs::remove_file(&path)?)
        })?;
        Ok((Times { dela: cost.milliseconds, duckdb: duckdb_ms / figure(cost.calls) }, peak_mb))
    }

    /// Runs queries of one kind on both sides.
    fn query(&mut self, make_query: fn(&str, u64) -> Query) -> anyhow::Result<Times> {
        let mut run = |number| {
            let query = make_query("ledger", number);
            compare_with_duckdb(&self.client, &self.dataset, &mut self.duckdb, &query)
        };
        // The first query opens the table, and is not timed.
        run(0)?;
        let mut duckdb_ms = 0.0;
        let cost = self.node.mean_cpu_time(|number| {
            duckdb_ms += run(number + 1)?;
            Ok(())
        })?;
        Ok(Times { dela: cost.milliseconds, duckdb: duckdb_ms / figure(cost.calls) })
    }

    /// Compares the stored table with the Parquet download, which DuckDB queries in place.
    fn compare_parquet(&mut self, page: Times, sum: Times) -> anyhow::Result<Vec<Row>> {
        let path = self.node.scratch("ledger.parquet");
        let mut download = self.client.download(&self.dataset, "_format=parquet")?;
        let parquet_bytes = figure(io::copy(&mut download, &mut File::create(&path)?)?);

        let source = format!("read_parquet({})", literal(&path));
        let mut time_on_parquet = |make_query: fn(&str, u64) -> Query| -> anyhow::Result<f64> {
            let mut run = |number| {
                compare_with_duckdb(
                    &self.client,
                    &self.dataset,
                    &mut self.duckdb,
                    &make_query(&source, number),
                )
            };
            run(0)?;
            let total = (1..=PARQUET_QUERIES).map(run).sum::<anyhow::Result<f64>>()?;
            Ok(total / figure(PARQUET_QUERIES))
        };
        let timed = [(page, time_on_parquet(sorted_page)?), (sum, time_on_parquet(grouped_sum)?)];

        let mut rows = Vec::new();
        for ((task, _), (times, on_parquet)) in TASKS.into_iter().zip(timed) {
            let what = format!("{task}, {} rows: CPU time / DuckDB's on Parquet", self.rows);
            let note = format!("DuckDB {} takes {on_parquet:.1} ms", self.duckdb.version());
            rows.push(Row::new(NAME, what, Unit::Ratio, vec![times.dela / on_parquet]).note(note));
        }

        let stored = figure(self.stored_bytes);
        let what = format!("stored table, {} rows: size / Parquet's", self.rows);
        rows.push(Row::new(NAME, what, Unit::Ratio, vec![stored / parquet_bytes]).note(format!(
            "the stored table has {:.1} MB, the Parquet download {:.1} MB and the CSV file {:.1} MB",
            stored / 1e6,
            parquet_bytes / 1e6,
            figure(self.csv_bytes) / 1e6
        )));
        Ok(rows)
    }
}

/// Runs a query on both sides, checks that the results are equal, and returns DuckDB's CPU time.
fn compare_with_duckdb(
    client: &Client,
    dataset: &str,
    duckdb: &mut DuckDb,
    query: &Query,
) -> anyhow::Result<f64> {
    let ours = client.page(dataset, &query.parameters)?;
    let (theirs, milliseconds) = duckdb.query(&query.statements)?;
    ensure!(
        ours == theirs,
        "the node and DuckDB disagree about {}: {}",
        query.parameters,
        describe_difference(&ours, &theirs)
    );
    Ok(milliseconds)
}

fn describe_difference(ours: &Page, theirs: &Page) -> String {
    match ours.rows.iter().zip(&theirs.rows).find(|(our_row, their_row)| our_row != their_row) {
        Some((our_row, their_row)) => {
            format!("the first has the row {our_row:?}, and the second {their_row:?}")
        }
        None => format!(
            "the first returns {} of {} rows, and the second {} of {}",
            ours.rows.len(),
            ours.total,
            theirs.rows.len(),
            theirs.total
        ),
    }
}

/// Returns a path as an SQL string.
fn literal(path: &Path) -> String {
    format!("'{}'", path.display().to_string().replace('\'', "''"))
}
