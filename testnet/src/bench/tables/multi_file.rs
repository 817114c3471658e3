//! Benchmark of a multi-file table: three years of monthly files, beside one file with the same rows.
//!
//! Invariants: both are on one node and get the same queries, and a difference between their results
//! is an error. No two queries of a table are equal, so no cache can answer one.

use std::fs;

use anyhow::{Context as _, ensure};

use super::node::{Node, Page, rows_path};
use super::{Query, grouped_sum, ledger, sorted_page};
use crate::bench::table::{Row, Unit};
use crate::bench::{Settings, progress};

/// The name of this benchmark.
pub(in crate::bench) const NAME: &str = "multi-file";

const PARTS: usize = 36;
const RATIO_MAX: f64 = 1.2;

type QueryKind = fn(&str, u64) -> Query;

/// Each kind of query, and the column of amounts by which its results are compared.
const QUERIES: [(&str, QueryKind, &str); 2] =
    [("filtered, sorted page", sorted_page, "belopp"), ("grouped sum", grouped_sum, "belopp__sum")];

/// Runs the benchmark.
pub(in crate::bench) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let rows = settings.table_rows;
    progress(&format!("{NAME}: {rows} rows in {PARTS} files ..."));
    let node = Node::start(settings)?;
    let client = node.client(1);
    let datasets = share_whole_and_parts(&node, rows)?;

    let mut results = Vec::new();
    for (task, query, column) in QUERIES {
        let amounts = |dataset: &str, number| -> anyhow::Result<(u64, Vec<f64>)> {
            let body = client.body(&rows_path(dataset), &query("", number).parameters)?;
            let page = Page::parse(&body, Some(&[column]))?;
            let amounts = page.rows.iter().flatten().map(|cell| cell.parse());
            Ok((page.total, amounts.collect::<Result<_, _>>()?))
        };
        let [whole, parts] = &datasets;
        ensure!(
            amounts(whole, 0)? == amounts(parts, 0)?,
            "the {task} of the parts differs from the whole"
        );

        let cpu_time = |dataset: &str, queries_sent: &mut u64| {
            node.mean_cpu_time(|_| {
                *queries_sent += 1;
                amounts(dataset, *queries_sent).map(drop)
            })
        };
        let mut sent_to_whole = 0;
        let mut sent_to_parts = 0;
        let mut ratios = Vec::new();
        for _ in 0..settings.repeats {
            let parts_cost = cpu_time(parts, &mut sent_to_parts)?;
            let whole_cost = cpu_time(whole, &mut sent_to_whole)?;
            ratios.push(parts_cost.milliseconds / whole_cost.milliseconds);
        }
        let what = format!("{task}, {rows} rows: CPU time of {PARTS} files / one file's");
        results.push(Row::new(NAME, what, Unit::Ratio, ratios).at_most(RATIO_MAX));
    }
    Ok(results)
}

/// Shares a ledger as one file and in parts, and returns the two datasets.
fn share_whole_and_parts(node: &Node, rows: u64) -> anyhow::Result<[String; 2]> {
    let path = node.scratch("ledger.csv");
    ledger::write(&path, rows, 0)?;
    let whole = node.share(&path, rows)?;

    let text = fs::read_to_string(&path)?;
    let lines: Vec<&str> = text.lines().collect();
    let (header, lines) = lines.split_first().context("the ledger is empty")?;
    let parts = node.describe(rows)?;
    node.join_files(&parts)?;
    for part in 0..PARTS {
        let part_lines = &lines[part * lines.len() / PARTS..(part + 1) * lines.len() / PARTS];
        fs::write(&path, format!("{header}\n{}\n", part_lines.join("\n")))?;
        node.put_as(&parts, &format!("part-{part:02}.csv"), &path)?;
        // The table grows as it would in use, so that the last request need not wait for all files.
        node.client(1).page(&parts, "_limit=1")?;
    }
    Ok([whole, parts])
}
