//! Benchmark of a table that has run for twenty years, with one file for each month.
//!
//! Invariant: every sum is compared with DuckDB's over the same files, and a difference is an error.

use std::fs;
use std::io::Read as _;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use serde_json::Value;

use super::duckdb::DuckDb;
use super::node::{Client, Node, rows_path};
use super::{ledger, literal};
use crate::bench::table::{Row, Unit};
use crate::bench::{Settings, progress};

/// The name of this benchmark.
pub(in crate::bench) const NAME: &str = "long-table";

const MONTHS: u64 = 240;
const FIRST_YEAR: u64 = 2004;

/// The table has this many times the rows of the other benchmarks: 12 million by default.
const SCALE: u64 = 24;

/// How long a sum may take to include a new month.
const WAIT_MAX: Duration = Duration::from_secs(30 * 60);

const SUM: &str = "belopp__sum=&_complete=true";

/// A table at a node, with its files on the disk for DuckDB.
struct LongTable {
    node: Node,
    client: Client,
    duckdb: DuckDb,
    dataset: String,
    rows_per_month: u64,
    months: u64,
}

/// Runs the benchmark.
pub(in crate::bench) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let rows = settings.table_rows * SCALE;
    progress(&format!("{NAME}: {rows} rows in {MONTHS} files ..."));
    let mut table = LongTable::start(settings, rows)?;

    table.grow_to(MONTHS - 12)?;
    let (last_year, _) = table.checked_sum()?;
    let cited = cited_sum_parameters(&last_year)?;
    table.grow_to(MONTHS)?;
    table.checked_sum()?;

    let started = Instant::now();
    let reopened = table.query_when_built(&cited)?;
    let first_citation = started.elapsed().as_secs_f64();
    ensure!(sum_in(&reopened)? == sum_in(&last_year)?, "the citation gives another sum");
    ensure!(
        reopened["citation_url"] == last_year["citation_url"],
        "the citation opens another table"
    );

    let mut sum_times = Vec::new();
    let mut citation_ratios = Vec::new();
    let mut queries_sent = 0;
    for _ in 0..settings.repeats {
        let sum = table.cost(SUM, &mut queries_sent)?;
        citation_ratios.push(table.cost(&cited, &mut queries_sent)? / sum);
        sum_times.push(sum);
    }

    let mut waits = Vec::new();
    let mut wait_ratios = Vec::new();
    for _ in 0..settings.repeats {
        table.grow_to(table.months + 1)?;
        let started = Instant::now();
        table.query_when_built(SUM)?;
        let wait = started.elapsed().as_secs_f64();
        let (_, duckdb_ms) = table.checked_sum()?;
        waits.push(wait);
        wait_ratios.push(wait * 1_000.0 / duckdb_ms);
    }

    let row = |what: &str, unit, values: Vec<f64>| {
        Row::new(NAME, format!("{rows} rows in {MONTHS} files, {what}"), unit, values)
    };
    Ok(vec![
        row("sum: CPU time", Unit::Milliseconds, sum_times),
        row("first citation of last year: time", Unit::Seconds, vec![first_citation]),
        row("repeated citation: CPU time / today's sum", Unit::Ratio, citation_ratios).at_most(1.0),
        row("new month until it is in a sum: time", Unit::Seconds, waits),
        row("new month until it is in a sum: time / DuckDB's read", Unit::Ratio, wait_ratios)
            .at_most(1.0),
    ])
}

impl LongTable {
    fn start(settings: &Settings, rows: u64) -> anyhow::Result<Self> {
        let node = Node::start(settings)?;
        let dataset = node.describe(rows)?;
        node.join_months(&dataset)?;
        fs::create_dir(node.scratch("months"))?;
        Ok(Self {
            client: node.client(1),
            duckdb: DuckDb::start(&settings.python)?,
            node,
            dataset,
            rows_per_month: rows / MONTHS,
            months: 0,
        })
    }

    fn grow_to(&mut self, months: u64) -> anyhow::Result<()> {
        for number in self.months..months {
            let month = format!("{}-{:02}", FIRST_YEAR + number / 12, number % 12 + 1);
            let name = format!("{month}.csv");
            let path = self.node.scratch("months").join(&name);
            write_month(&path, &month, self.rows_per_month, number)?;
            self.node.put_as(&self.dataset, &name, &path)?;
        }
        self.months = months;
        Ok(())
    }

    /// Repeats a query until the node has built its table. The parameters are percent-encoded already.
    fn query_when_built(&self, parameters: &str) -> anyhow::Result<Value> {
        let path = format!("{}?{parameters}", rows_path(&self.dataset));
        let started = Instant::now();
        loop {
            if let Some(mut body) = self.client.get(&path, "")? {
                let mut bytes = Vec::new();
                body.read_to_end(&mut bytes)?;
                return Ok(serde_json::from_slice(&bytes)?);
            }
            ensure!(started.elapsed() < WAIT_MAX, "the table was not built within {WAIT_MAX:?}");
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    /// Returns the response with the sum of all months, and DuckDB's CPU time to read and sum them.
    fn checked_sum(&mut self) -> anyhow::Result<(Value, f64)> {
        let response = self.query_when_built(SUM)?;
        let files = literal(&self.node.scratch("months").join("*.csv"));
        let load = format!("CREATE OR REPLACE TABLE ledger AS FROM read_csv({files})");
        let reading = self.duckdb.execute(&load)?;
        let (rows, _) = self.duckdb.rows("SELECT sum(belopp::DECIMAL(18, 2)) FROM ledger")?;

        let expected: f64 = rows.concat().concat().parse()?;
        let found: f64 = sum_in(&response)?.parse()?;
        ensure!((found - expected).abs() < 0.01, "the sum is {found}, and DuckDB's is {expected}");
        Ok((response, reading))
    }

    /// Returns the CPU time of a sum in milliseconds. Each has another filter, so no cache answers it.
    fn cost(&self, parameters: &str, queries_sent: &mut u64) -> anyhow::Result<f64> {
        let cost = self.node.mean_cpu_time(|_| {
            *queries_sent += 1;
            self.query_when_built(&format!("{parameters}&belopp__gt={queries_sent}")).map(drop)
        });
        Ok(cost?.milliseconds)
    }
}

/// Returns the parameters that repeat a sum on the edition that its response cites.
fn cited_sum_parameters(response: &Value) -> anyhow::Result<String> {
    let url = response["citation_url"].as_str().context("the sum has no citation")?;
    let (_, parameters) = url.split_once('?').context("the citation has no parameters")?;
    Ok(parameters.to_owned())
}

fn sum_in(response: &Value) -> anyhow::Result<String> {
    let sum = response["rows"][0]["belopp__sum"].as_f64().context("the response has no sum")?;
    Ok(format!("{sum:.2}"))
}

/// Writes a ledger whose dates are all in one month.
fn write_month(path: &Path, month: &str, rows: u64, seed: u64) -> anyhow::Result<()> {
    ledger::write(path, rows, seed)?;
    let mut text = fs::read_to_string(path)?;
    for number in 1..=12 {
        text = text.replace(&format!(";2025-{number:02}-"), &format!(";{month}-"));
    }
    Ok(fs::write(path, text)?)
}
