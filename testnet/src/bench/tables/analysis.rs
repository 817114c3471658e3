//! Benchmark of grouping, downloads and SQL beside DuckDB on one thread, on a plain ledger and
//! on one with high-cardinality columns.
//!
//! Invariant: a difference between the results of the two sides is an error.

use std::collections::BTreeMap;
use std::{fs, io};

use anyhow::ensure;
use serde_json::Value;

use super::{Generator, Query, Run, SCALE, Times, amount, ledger, literal};
use crate::bench::table::{Row, Unit, figure};
use crate::bench::{Settings, progress};

/// The name of this benchmark.
pub(in crate::bench) const NAME: &str = "analysis";

const QUESTIONS: &str = include_str!("../../../questions/journalist.sql");

const LEDGERS: [(&str, Generator); 2] =
    [("plain", ledger::write), ("varied", ledger::write_varied)];

/// Returns the ten largest sums by two columns, among the first accounts.
fn grouped(
    source: &str,
    [first_column, second_column]: [&str; 2],
    accounts: u64,
    number: u64,
) -> Query {
    let amount_min = amount(1 + number);
    let account_end = 4_000 + 7 * accounts;
    Query {
        parameters: format!(
            "{first_column}__groupby&{second_column}__groupby&belopp__sum&belopp__greater={amount_min}\
             &konto_nr__lt={account_end}&_sort_desc=belopp__sum&_limit=10"
        ),
        statements: vec![format!(
            "SELECT count(*) OVER (), {first_column}, {second_column}, sum(belopp) FROM {source} \
             WHERE belopp >= {amount_min} AND konto_nr < {account_end} \
             GROUP BY 2, 3 ORDER BY 4 DESC LIMIT 10"
        )],
    }
}

/// Runs the benchmark.
pub(in crate::bench) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let size = settings.table_rows * SCALE;
    let mut rows = Vec::new();
    for (shape, write) in LEDGERS {
        let mut tasks = BTreeMap::<_, (f64, Vec<Times>)>::new();
        for repeat in 1..=settings.repeats {
            progress(&format!("{NAME}: {shape} ledger of {size} rows, repeat {repeat} ..."));
            let mut run = Run::start(settings, size)?;
            run.read(write)?;
            for (task, target, times) in [
                (
                    "grouping by two columns",
                    1.0,
                    run.query(|source, number| {
                        grouped(source, ["leverantor", "forvaltning"], 300, number)
                    })?,
                ),
                (
                    "grouping into 175,000 groups",
                    1.0,
                    run.query(|source, number| {
                        grouped(source, ["konto_nr", "avtal"], 219, number)
                    })?,
                ),
                ("CSV download", 1.5, run.download("csv", "FORMAT csv")?),
                (
                    "Parquet download",
                    1.5,
                    run.download("parquet", "FORMAT parquet, COMPRESSION zstd")?,
                ),
                ("twelve questions in SQL", 2.0, run.time_questions()?),
            ] {
                let (_, repeats) = tasks.entry(task).or_insert((target, Vec::new()));
                repeats.push(times);
            }
        }

        for (task, (target, times)) in tasks {
            let what = format!("{task}, {shape}: CPU time / DuckDB's");
            let ratios = times.iter().map(|repeat| repeat.dela / repeat.duckdb);
            let note = times
                .last()
                .map(|repeat| format!("{:.0} ms against {:.0} ms", repeat.dela, repeat.duckdb));
            rows.push(
                Row::new(NAME, what, Unit::Ratio, ratios.collect())
                    .at_most(target)
                    .note(note.unwrap_or_default()),
            );
        }
    }
    Ok(rows)
}

impl Run {
    /// Downloads all rows. The limit keeps the node from using its cached Parquet file.
    fn download(&mut self, format: &str, options: &str) -> anyhow::Result<Times> {
        let parameters = format!("_format={format}&_limit={}", self.rows);
        let path = self.node.scratch("download");
        let cost = self.node.mean_cpu_time(|_| {
            Ok(io::copy(&mut self.client.download(&self.dataset, &parameters)?, &mut io::sink())
                .map(drop)?)
        })?;
        let duckdb =
            self.duckdb.execute(&format!("COPY ledger TO {} ({options})", literal(&path)))?;
        fs::remove_file(path)?;
        Ok(Times { dela: cost.milliseconds, duckdb })
    }

    /// Adds a small table to both sides, and returns the parameter that names it.
    fn add_table(&mut self, name: &str, header: &str, rows: &[String]) -> anyhow::Result<String> {
        let path = self.node.scratch("register.csv");
        fs::write(&path, format!("{header}\n{}\n", rows.join("\n")))?;
        self.duckdb.execute(&format!("CREATE TABLE {name} AS FROM {}", literal(&path)))?;
        Ok(format!("{name}.dataset={}", self.node.share(&path, rows.len() as u64)?))
    }

    /// Returns the geometric means of the times of the questions.
    fn time_questions(&mut self) -> anyhow::Result<Times> {
        let population = ledger::BUYERS.iter().zip(0..).map(|(name, index)| {
            format!("{};{name};2025;{}", 9_999 - index, 9_400 + 2_700 * index)
        });
        let suppliers = (0..ledger::SUPPLIERS).map(|index| {
            format!(
                "{};{}",
                ledger::supplier_id(index),
                if index % 7 == 0 { "Konsult" } else { "Bygg" }
            )
        });
        let tables = [
            format!("ledger.dataset={}", self.dataset),
            self.add_table(
                "population",
                "kommunkod;kommun;ar;invanare",
                &population.collect::<Vec<_>>(),
            )?,
            self.add_table("suppliers", "orgnr;bransch", &suppliers.collect::<Vec<_>>())?,
        ]
        .join("&");

        let mut question_times = Vec::new();
        for sql in QUESTIONS.lines().filter(|line| !line.starts_with("--")) {
            let mut duckdb = 0.0;
            let cost = self.node.mean_cpu_time(|_| {
                let ours: Value = serde_json::from_slice(
                    &self.client.body("/api/v1/sql", &format!("{tables}&sql={sql}"))?,
                )?;
                let (theirs, milliseconds) = self.duckdb.rows(sql)?;
                duckdb += milliseconds;
                ensure!(
                    have_equal_cells(&ours["rows"], &theirs),
                    "the node and DuckDB disagree about {sql}: {:.500}",
                    ours["rows"].to_string()
                );
                Ok(())
            })?;

            let times = Times { dela: cost.milliseconds, duckdb: duckdb / figure(cost.calls) };
            progress(&format!(
                "{NAME}: {:.0} ms against {:.0} ms for {sql:.60}",
                times.dela, times.duckdb
            ));
            question_times.push(times);
        }

        let geometric_mean = |time: fn(&Times) -> f64| {
            (question_times.iter().map(|times| time(times).ln()).sum::<f64>()
                / figure(question_times.len() as u64))
            .exp()
        };
        Ok(Times {
            dela: geometric_mean(|times| times.dela),
            duckdb: geometric_mean(|times| times.duckdb),
        })
    }
}

fn have_equal_cells(ours: &Value, theirs: &[Vec<String>]) -> bool {
    let cells: Vec<&Value> =
        ours.as_array().into_iter().flatten().filter_map(Value::as_array).flatten().collect();
    let is_equal = |(our_cell, their_cell): (&&Value, &String)| match our_cell.as_f64() {
        Some(number) => {
            their_cell.parse().is_ok_and(|their_cell: f64| (number - their_cell).abs() < 1e-6)
        }
        None => our_cell.as_str().unwrap_or_default() == their_cell,
    };
    cells.len() == theirs.iter().flatten().count()
        && cells.iter().zip(theirs.iter().flatten()).all(is_equal)
}
