//! Benchmark of how the cost of a table grows with its columns.
//!
//! Invariant: the wide table repeats the kinds of columns of the narrow one, and has the same
//! number of rows.

use std::fs::File;
use std::io::{self, BufWriter, Write as _};
use std::path::Path;

use super::node::Node;
use super::{SCALE, SCALED_COST_MAX, amount};
use crate::bench::Settings;
use crate::bench::table::{Row, Unit};
use crate::chance::Chance;

/// The name of this benchmark.
pub(in crate::bench) const NAME: &str = "wide-tables";

/// The columns of the narrow table.
const COLUMNS: u64 = 50;

/// How many rows a ledger has for each row of these tables.
const LEDGER_ROWS_PER_ROW: u64 = 50;

/// The fewest rows, with which every query still finds some.
const ROWS_MIN: u64 = 50;

/// The names of the columns, which are repeated with a number.
const KINDS: [&str; 5] = ["plats", "belopp", "datum", "kod", "antal"]; // typos: svenska

/// The queries, each without the value of its last parameter.
const QUERIES: [(&str, &str); 3] = [
    ("filtered, sorted page", "_sort_desc=antal4&belopp1__greater="),
    ("grouped sum", "plats0__groupby&belopp1__sum&belopp1__greater="),
    ("text search", "_search=brygga 1&belopp1__greater="),
];

/// Runs the benchmark.
pub(in crate::bench) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let rows = (settings.table_rows / LEDGER_ROWS_PER_ROW).max(ROWS_MIN);
    let mut repeats = Vec::new();
    for _ in 0..settings.repeats {
        repeats.push((
            time_tasks(settings, rows, COLUMNS)?,
            time_tasks(settings, rows, COLUMNS * SCALE)?,
        ));
    }
    let tasks = std::iter::once("reading the CSV file").chain(QUERIES.map(|(task, _)| task));
    let mut results = Vec::new();
    for (index, task) in tasks.enumerate() {
        let pairs: Vec<(f64, f64)> = repeats
            .iter()
            .filter_map(|(narrow, wide)| Some((*narrow.get(index)?, *wide.get(index)?)))
            .collect();
        let growth = pairs.iter().map(|(narrow, wide)| wide / narrow).collect();
        let what = format!("{task}: cost of ten times the columns");
        results.push(Row::new(NAME, what, Unit::Ratio, growth).at_most(SCALED_COST_MAX));
        let what = format!("{task}, {rows} rows of {} columns: CPU time", COLUMNS * SCALE);
        let times = pairs.iter().map(|(_, wide)| *wide).collect();
        results.push(Row::new(NAME, what, Unit::Milliseconds, times));
    }
    Ok(results)
}

/// Returns the CPU time of sharing a table and of each query, in milliseconds.
fn time_tasks(settings: &Settings, rows: u64, columns: u64) -> anyhow::Result<Vec<f64>> {
    let node = Node::start(settings)?;
    let client = node.client(1);
    let path = node.scratch("wide.csv");
    let mut dataset = String::new();
    let reading = node.mean_cpu_time(|seed| {
        write(&path, rows, columns, seed)?;
        dataset = node.share(&path, rows)?;
        Ok(())
    })?;
    let mut times = vec![reading.milliseconds];
    for (_, parameters) in QUERIES {
        let run = |number| client.page(&dataset, &format!("{parameters}{}", amount(number)));
        // The first query opens the table, and is not timed.
        run(0)?;
        times.push(node.mean_cpu_time(|number| run(number + 1).map(drop))?.milliseconds);
    }
    Ok(times)
}

fn write(path: &Path, rows: u64, columns: u64, seed: u64) -> io::Result<()> {
    let mut chance = Chance::new(seed);
    let mut file = BufWriter::new(File::create(path)?);
    let names = (0..columns).zip(KINDS.iter().cycle());
    let names: Vec<String> = names.map(|(number, kind)| format!("{kind}{number}")).collect();
    writeln!(file, "{}", names.join(";"))?;
    for _ in 0..rows {
        for first in (0..columns).step_by(KINDS.len()) {
            write!(
                file,
                "{}Brygga {};{};2025-{:02}-{:02};{:04};{}",
                if first == 0 { "" } else { ";" },
                chance.below(200),
                amount(chance.below(1_000_000)),
                chance.below(12) + 1,
                chance.below(28) + 1,
                chance.below(2_600),
                chance.below(1_000),
            )?;
        }
        writeln!(file)?;
    }
    file.flush()
}
