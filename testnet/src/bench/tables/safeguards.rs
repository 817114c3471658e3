//! Benchmark of the CPU time that a contract and a redaction add to an upload.
//!
//! A node cannot turn its contracts off, so their work is timed in this process, on the same ledger.

use std::fs;
use std::sync::Arc;

use anyhow::{anyhow, ensure};
use dela_tables::contract::{Approval, Contract, Profile};
use dela_tables::redaction::{self, Action, Rule, Task};
use dela_tables::{Hint, TableFile};
use serde_json::json;

use super::node::Node;
use super::{SCALE, ledger};
use crate::bench::table::{Row, Unit};
use crate::bench::{Settings, processor};

/// The name of this benchmark.
pub(in crate::bench) const NAME: &str = "safeguards";

/// How much they may add, apart from writing and reading the redacted file.
const ADDED_MAX: f64 = 0.25;

/// CPU times in milliseconds.
struct Times {
    upload: f64,
    redacted_upload: f64,
    contract: f64,
    rules: f64,
}

/// Runs the benchmark.
pub(in crate::bench) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let rows = settings.table_rows * SCALE;
    let repeats: Vec<Times> =
        (0..settings.repeats).map(|_| time_safeguards(settings, rows)).collect::<Result<_, _>>()?;
    let row = |what: &str, unit: Unit, value: fn(&Times) -> f64| {
        Row::new(NAME, format!("{rows} rows: {what}"), unit, repeats.iter().map(value).collect())
    };
    let added =
        |times: &Times| (times.contract + times.rules) / (times.upload - times.contract).max(1.0);
    Ok(vec![
        row("contract and redaction rules / the rest of an upload", Unit::Ratio, added)
            .at_most(ADDED_MAX),
        row("whole redacted upload / plain upload", Unit::Ratio, |times| {
            times.redacted_upload / times.upload
        }),
        row("plain upload, CPU time", Unit::Milliseconds, |times| times.upload),
        row("contract, CPU time", Unit::Milliseconds, |times| times.contract),
        row("redaction rules, CPU time", Unit::Milliseconds, |times| times.rules),
    ])
}

fn rules() -> [Rule; 3] {
    [
        Rule::new(Action::Mask, vec!["leverantor".to_owned(), "leverantor_id".to_owned()]),
        Rule::new(Action::DropColumns, vec!["grund".to_owned()]),
        Rule::new(Action::DropRows, Vec::new()).with_condition("forvaltning", "Förvaltning 3"),
    ]
}

fn time_safeguards(settings: &Settings, rows: u64) -> anyhow::Result<Times> {
    let node = Node::start(settings)?;
    let path = node.scratch("ledger.csv");
    ledger::write(&path, rows, 0)?;
    let upload = node.mean_cpu_time(|_| node.share(&path, rows).map(drop))?.milliseconds;
    // The largest supplier, with about one row in eighty, becomes a sole trader.
    let text =
        fs::read_to_string(&path)?.replace(&ledger::supplier_id(0).to_string(), "1212121212");
    fs::write(&path, &text)?;
    let redacted_upload = node.mean_cpu_time(|_| {
        let dataset = node.describe(rows)?;
        node.redact(&dataset, &json!({"rules": rules()}))?;
        node.put(&dataset, &path)
    })?;

    let tables = dela_tables::read(text.as_bytes(), Hint::default())?;
    let mut task = Task::default();
    task.redaction.add(&rules()).map_err(|reason| anyhow!("{reason}"))?;
    let rules = cpu_milliseconds(|| {
        let report = redaction::check(&tables, &task).map_err(|reason| anyhow!("{reason}"))?;
        ensure!(report.rows.iter().flatten().all(|rows| *rows > 0), "a rule has selected no row");
        Ok(())
    })?;
    let stored = tables.iter().map(|table| {
        let bytes = Arc::new(table.encode());
        TableFile::open(Arc::<Vec<u8>>::clone(&bytes), 0..bytes.len() as u64)
    });
    let stored: Vec<TableFile> = stored.collect::<Result<_, _>>()?;
    let contract = cpu_milliseconds(|| {
        let profile = Profile::measure(&stored, &[], b"\n", 0)?;
        let mut contract = Contract::default();
        contract.learn(&profile, Approval::Reviewed);
        ensure!(contract.check(&profile).is_empty(), "the ledger breaks its own contract");
        Ok(())
    })?;
    Ok(Times { upload, redacted_upload: redacted_upload.milliseconds, contract, rules })
}

fn cpu_milliseconds(work: impl FnOnce() -> anyhow::Result<()>) -> anyhow::Result<f64> {
    let stopwatch = processor::Stopwatch::start();
    work()?;
    Ok(stopwatch.cpu_time().as_secs_f64() * 1_000.0)
}
