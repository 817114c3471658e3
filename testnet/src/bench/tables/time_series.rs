//! Benchmark of a table of timestamped measurements, beside DuckDB on one thread.

use std::fs::File;
use std::io::{self, BufWriter, Write as _};
use std::path::Path;

use super::{Query, Run, Times, amount};
use crate::bench::table::{Row, Unit};
use crate::bench::{Settings, progress};
use crate::chance::Chance;

/// The name of this benchmark.
pub(in crate::bench) const NAME: &str = "time-series";

/// How many times as many rows the table has as the smaller ledger.
pub(super) const SCALE: u64 = 4;
/// Twelve months of 28 days.
const DAYS: u64 = 336;

fn day(number: u64) -> String {
    format!("2025-{:02}-{:02}", number / 28 + 1, number % 28 + 1)
}

/// Writes a year of readings from fictional chargers, in order. No two have the same timestamp.
pub(super) fn write(path: &Path, rows: u64, seed: u64) -> io::Result<()> {
    let mut chance = Chance::new(seed);
    let mut file = BufWriter::with_capacity(1 << 20, File::create(path)?);
    writeln!(file, "tidpunkt;plats;laddare;effekt;belopp")?; // typos: svenska
    let step = DAYS * 86_400 / rows;
    for row in 0..rows {
        let second = row * DAYS * 86_400 / rows + chance.below(step.min(10));
        let time = format!("{:02}:{:02}:{:02}", second / 3_600 % 24, second / 60 % 60, second % 60);
        let [charger, power, price] = [900, 15_000, 40_000].map(|bound| chance.below(bound));
        let values = [power, price].map(amount).join(";");
        writeln!(
            file,
            "{} {time};Zon {};L-{charger};{values}",
            day(second / 86_400),
            charger % 30
        )?;
    }
    file.flush()
}

/// Returns the sum of each day. The limit is never reached, and only makes the query a new one.
fn sum_by_day(source: &str, number: u64) -> Query {
    let limit = DAYS + number;
    Query {
        parameters: format!("tidpunkt__groupby=day&belopp__sum&_limit={limit}"),
        statements: vec![format!(
            "SELECT count(*) OVER (), tidpunkt::DATE, sum(belopp) FROM {source} \
             GROUP BY 2 ORDER BY 2 LIMIT {limit}"
        )],
    }
}

/// The same, with a filter that keeps all rows. DuckDB sees that from its statistics.
fn filtered_sum_by_day(source: &str, number: u64) -> Query {
    Query {
        parameters: format!(
            "tidpunkt__groupby=day&belopp__sum&belopp__greater=-{number}&_limit=1000"
        ),
        statements: vec![format!(
            "SELECT count(*) OVER (), tidpunkt::DATE, sum(belopp) FROM {source} \
             WHERE belopp >= -{number} GROUP BY 2 ORDER BY 2"
        )],
    }
}

/// Returns the number of one day's readings, and the first hundred.
fn page_of_one_day(source: &str, number: u64) -> Query {
    let day = day(number * 37 % DAYS);
    let columns = "tidpunkt,plats,laddare,belopp";
    let matching = format!("FROM {source} WHERE tidpunkt::DATE = '{day}'");
    Query {
        parameters: format!("tidpunkt={day}&_col={columns}&_sort=tidpunkt&_limit=100"),
        statements: vec![
            format!("SELECT count(*) {matching}"),
            format!("SELECT {columns} {matching} ORDER BY tidpunkt LIMIT 100"),
        ],
    }
}

/// Runs the benchmark.
pub(in crate::bench) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let size = settings.table_rows * SCALE;
    let mut repeats = Vec::new();
    for repeat in 1..=settings.repeats {
        progress(&format!("{NAME}: {size} rows, repeat {repeat} ..."));
        let mut run = Run::start(settings, size)?;
        repeats.push([
            run.read(write)?,
            run.query(sum_by_day)?,
            run.query(filtered_sum_by_day)?,
            run.query(page_of_one_day)?,
        ]);
    }

    let tasks = [
        ("reading the CSV file", 2.0),
        ("sum by day", 1.0),
        ("filtered sum by day", 1.0),
        ("page of one day", 1.0),
    ];
    let rows = tasks.into_iter().enumerate().flat_map(|(index, (task, target))| {
        let row = |what: &str, unit, value: fn(Times) -> f64| {
            let values = repeats.iter().map(|tasks| value(tasks[index])).collect();
            Row::new(NAME, format!("{task}, {size} rows: {what}"), unit, values)
        };
        [
            row("CPU time / DuckDB's", Unit::Ratio, |times| times.dela / times.duckdb)
                .at_most(target),
            row("CPU time", Unit::Milliseconds, |times| times.dela),
        ]
    });
    Ok(rows.collect())
}
