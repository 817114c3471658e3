//! DuckDB in a Python process, as the baseline of the table benchmark.
//!
//! Invariant: the process ends with its handle, and its CPU time covers only the statements and the
//! fetching of their results.

use std::io::{BufRead as _, BufReader, Write as _};
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};

use anyhow::{Context as _, anyhow, ensure};
use serde::Deserialize;

use super::node::Page;

const DRIVER: &str = include_str!("duckdb_driver.py");

const HINT: &str = "hint: run `python3 -m venv target/duckdb && target/duckdb/bin/pip install \
    duckdb==2.0.1` and pass `--python target/duckdb/bin/python`, or pass `--skip tables`";

/// A running DuckDB.
#[derive(Debug)]
pub(super) struct DuckDb {
    process: Child,
    output: BufReader<ChildStdout>,
    version: String,
}

#[derive(Debug, Deserialize)]
struct Reply {
    milliseconds: f64,
    /// The rows of each statement.
    results: Vec<Vec<Vec<String>>>,
}

impl DuckDb {
    /// Starts DuckDB with a Python interpreter that has the package.
    pub(super) fn start(python: &Path) -> anyhow::Result<Self> {
        let with_hint = |error: anyhow::Error| {
            let python = python.display();
            anyhow!("the tables benchmark could not start DuckDB with {python}: {error}\n{HINT}")
        };
        let mut process = Command::new(python)
            .args(["-c", DRIVER])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .map_err(|error| with_hint(error.into()))?;
        let output = BufReader::new(process.stdout.take().context("Python has no stdout")?);
        let mut duckdb = Self { process, output, version: String::new() };
        duckdb.version = duckdb.read_line().map_err(with_hint)?;
        Ok(duckdb)
    }

    pub(super) fn version(&self) -> &str {
        &self.version
    }

    /// Runs a statement and returns its CPU time in milliseconds.
    pub(super) fn execute(&mut self, statement: &str) -> anyhow::Result<f64> {
        Ok(self.send(&[statement.to_owned()])?.milliseconds)
    }

    /// Returns a page and its CPU time in milliseconds. Either the first of two statements gives
    /// the total, or the first column of a single statement does.
    pub(super) fn query(&mut self, statements: &[String]) -> anyhow::Result<(Page, f64)> {
        let Reply { milliseconds, mut results } = self.send(statements)?;
        let total = results.iter().flatten().flatten().next();
        let total = total.context("DuckDB found no rows")?.parse()?;
        let mut rows = results.pop().unwrap_or_default();
        let is_total_in_first_column = results.is_empty();
        if is_total_in_first_column {
            rows = rows.into_iter().map(|row| row.into_iter().skip(1).collect()).collect();
        }
        Ok((Page { total, rows }, milliseconds))
    }

    /// Returns the rows of a statement, and its CPU time in milliseconds.
    pub(super) fn rows(&mut self, statement: &str) -> anyhow::Result<(Vec<Vec<String>>, f64)> {
        let Reply { milliseconds, mut results } = self.send(&[statement.to_owned()])?;
        Ok((results.pop().unwrap_or_default(), milliseconds))
    }

    fn send(&mut self, statements: &[String]) -> anyhow::Result<Reply> {
        let input = self.process.stdin.as_mut().context("Python has no stdin")?;
        writeln!(input, "{}", serde_json::to_string(statements)?)?;
        let line = self.read_line().with_context(|| format!("DuckDB failed on {statements:?}"))?;
        Ok(serde_json::from_str(&line)?)
    }

    fn read_line(&mut self) -> anyhow::Result<String> {
        let mut line = String::new();
        ensure!(self.output.read_line(&mut line)? > 0, "Python exited with the message above");
        Ok(line.trim_end().to_owned())
    }
}

impl Drop for DuckDb {
    fn drop(&mut self) {
        // Waiting closes the driver's input, which ends it.
        self.process.wait().ok();
    }
}
