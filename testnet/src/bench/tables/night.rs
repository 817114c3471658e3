//! Benchmark of a national night: every publisher shares a longer ledger while visitors query the
//! combined table.
//!
//! Invariant: no two queries are equal, so no cache can answer one. A partial table is an error.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::ensure;
use dela_protocol::time::Timestamp;
use serde::Deserialize;

use super::combined::{QUERIES, Run, municipalities};
use super::node::Client;
use super::visitors::{Responses, join};
use crate::bench::table::{Row, Unit, figure, quantile};
use crate::bench::{Settings, progress};

/// The name of this benchmark.
pub(in crate::bench) const NAME: &str = "night";

/// How many times as long the 95th percentile may be as at a quiet node.
const SLOWDOWN_MAX: f64 = 2.0;
/// The share of one core that merges may use, in per cent.
const MERGE_PERCENT_MAX: f64 = 25.0;
/// The pause between two visits.
const VISIT_PAUSE: Duration = Duration::from_millis(500);
/// The rows of all municipalities for a year.
const PROJECTED_ROWS: f64 = 150e6;

#[derive(Deserialize)]
struct Answer {
    partial: bool,
    as_of: Option<Timestamp>,
}

#[derive(Default)]
struct Visits {
    responses: Responses,
    oldest: Duration,
}

/// Runs the benchmark once.
pub(in crate::bench) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    progress(&format!(
        "{NAME}: sharing {} ledgers of {} rows ...",
        settings.municipalities, settings.municipality_rows
    ));
    let mut run = Run::start(settings)?;
    run.wait_for_rows(Instant::now(), "_limit=1")?;
    let added = settings.municipality_rows.div_ceil(300);
    let queries = AtomicU64::new(0);

    progress(&format!("{NAME}: visiting a quiet node ..."));
    let mut quiet = visit_during(&run, &queries, || {
        thread::sleep(settings.night / 15);
        Ok(())
    })?;

    progress(&format!("{NAME}: publishing for {} s ...", settings.night.as_secs()));
    let merges = |run: &Run| -> anyhow::Result<[f64; 2]> {
        Ok([
            run.node.metric("dela_combined_merges_total")?,
            run.node.metric("dela_combined_merge_milliseconds_total")? / 1e3,
        ])
    };
    let before = merges(&run)?;
    let begun = Instant::now();
    run.rows += added * settings.municipalities;
    let mut night = visit_during(&run, &queries, || {
        publish_all(&run, settings, settings.municipality_rows + added)
    })?;
    let elapsed = run.wait_for_rows(begun, "_limit=1")?;
    let after = merges(&run)?;
    let [count, seconds] = [after[0] - before[0], after[1] - before[1]];

    let [usual, busy] =
        [&mut quiet, &mut night].map(|visits| quantile(&mut visits.responses.times, 950));
    let oldest = night.oldest.as_secs_f64();
    let row = |what: &str, unit, value| Row::new(NAME, what, unit, vec![value]);
    let mut rows = vec![
        row("95th percentile / a quiet node's", Unit::Ratio, busy / usual)
            .at_most(SLOWDOWN_MAX)
            .note(format!("{busy:.0} ms against {usual:.0} ms, on {} rows", run.rows)),
        row("time in merges, of one core", Unit::Percent, 100.0 * seconds / elapsed)
            .at_most(MERGE_PERCENT_MAX)
            .note(format!("{count} merges took {seconds:.0} s of {elapsed:.0} s")),
        row("oldest answer", Unit::Seconds, oldest),
        row(
            "the same, projected to 150 million rows",
            Unit::Seconds,
            oldest * PROJECTED_ROWS / figure(run.rows),
        ),
    ];
    rows.extend(night.responses.rows(NAME, "queries"));
    Ok(rows)
}

/// Shares an edition with this many rows for each publisher, at even intervals.
fn publish_all(run: &Run, settings: &Settings, rows: u64) -> anyhow::Result<()> {
    let path = run.node.scratch("ledger.csv");
    let interval = settings.night / u32::try_from(run.datasets.len())?;
    let mut next = Instant::now();
    for (number, dataset) in (0..).zip(&run.datasets) {
        municipalities::write(&path, number, rows, &mut std::io::sink())?;
        run.node.put(dataset, &path)?;
        next += interval;
        thread::sleep(next.saturating_duration_since(Instant::now()));
    }
    Ok(())
}

fn visit_during(
    run: &Run,
    queries: &AtomicU64,
    work: impl FnOnce() -> anyhow::Result<()>,
) -> anyhow::Result<Visits> {
    let client = run.node.client(2);
    let path = &run.combined;
    let is_done = AtomicBool::new(false);
    thread::scope(|scope| {
        let visitor = scope.spawn(|| {
            let mut visits = Visits::default();
            for (_, kind) in QUERIES.iter().cycle() {
                let query = kind("source_publisher", queries.fetch_add(1, Ordering::Relaxed));
                visits.ask(&client, path, &query.parameters)?;
                if is_done.load(Ordering::Relaxed) {
                    break;
                }
                thread::sleep(VISIT_PAUSE);
            }
            Ok(visits)
        });
        let result = work();
        is_done.store(true, Ordering::Relaxed);
        result.and(join(visitor))
    })
}

impl Visits {
    fn ask(&mut self, client: &Client, path: &str, parameters: &str) -> anyhow::Result<()> {
        let Some(body) = self.responses.request(client, path, parameters)? else { return Ok(()) };
        let Answer { partial, as_of } = serde_json::from_slice(&body)?;
        ensure!(!partial, "a visitor got a partial table");
        let age = as_of.map(|time| dela_node::clock::now().since(time));
        self.oldest = self.oldest.max(age.unwrap_or_default());
        Ok(())
    }
}
