//! Benchmark of a national table of monthly files, and of a night in which every publisher shares a
//! longer last month while visitors query it.
//!
//! Invariant: no two queries are equal, so no cache can answer one. A partial table is an error.

mod nation;

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::ensure;
use dela_protocol::time::Timestamp;
use serde::Deserialize;

use self::nation::{Nation, WHOLE};
use super::combined::QUERIES;
use super::node::Client;
use super::visitors::{Responses, join};
use crate::bench::table::{P95, Row, Unit, figure, quantile};
use crate::bench::{Settings, progress};

/// The name of this benchmark.
pub(in crate::bench) const NAME: &str = "night";

/// How many times as long the 95th percentile may be as at a quiet node.
const SLOWDOWN_MAX: f64 = 2.0;
/// The share of one core that merges may use, in per cent.
const MERGE_PERCENT_MAX: f64 = 25.0;
/// The target for the peak memory above idle, in megabytes.
const ADDED_MEMORY_MAX: f64 = 500.0;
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
    let mut nation = Nation::start(settings)?;
    let (idle, _) = nation.node.memory()?;

    progress(&format!("{NAME}: building the combined table ..."));
    let mut rows = nation.build()?;
    progress(&format!("{NAME}: querying ..."));
    rows.extend(nation.time_sums(settings.repeats)?);
    rows.extend(nation.time_pages()?);
    rows.extend(measure_night(&mut nation, settings)?);

    let (_, peak) = nation.node.memory()?;
    let memory = Row::new(NAME, "peak memory above idle", Unit::Megabytes, vec![peak - idle]);
    rows.push(memory.at_most(ADDED_MEMORY_MAX).note(format!("{idle:.1} MB when idle")));
    Ok(rows)
}

fn measure_night(nation: &mut Nation, settings: &Settings) -> anyhow::Result<Vec<Row>> {
    // The queries with lower numbers have been asked, and their results are cached.
    let next_query = AtomicU64::new(20_000);

    progress(&format!("{NAME}: visiting a quiet node ..."));
    let mut quiet = visit_during(nation, &next_query, || {
        thread::sleep(settings.night / 15);
        Ok(())
    })?;

    progress(&format!("{NAME}: publishing for {} s ...", settings.night.as_secs()));
    let merge_totals = |nation: &Nation| -> anyhow::Result<[f64; 2]> {
        Ok([
            nation.node.metric("dela_combined_merges_total")?,
            nation.node.metric("dela_combined_merge_milliseconds_total")? / 1e3,
        ])
    };
    let [merges_before, seconds_before] = merge_totals(nation)?;
    let begun = Instant::now();
    let mut added_rows = 0;
    let mut night = visit_during(nation, &next_query, || {
        added_rows = publish_all(nation, settings)?;
        Ok(())
    })?;
    nation.combined.rows += added_rows;
    let elapsed = nation.combined.wait_for_rows(begun, WHOLE)?;
    let [merges_after, seconds_after] = merge_totals(nation)?;
    let merge_count = merges_after - merges_before;
    let merge_seconds = seconds_after - seconds_before;

    let [quiet_p95, night_p95] =
        [&mut quiet, &mut night].map(|visits| quantile(&mut visits.responses.times, P95));
    let oldest = night.oldest.as_secs_f64();
    let row = |what: &str, unit, value| Row::new(NAME, what, unit, vec![value]);
    let mut rows = vec![
        row("95th percentile / a quiet node's", Unit::Ratio, night_p95 / quiet_p95)
            .at_most(SLOWDOWN_MAX)
            .note(format!(
                "{night_p95:.0} ms against {quiet_p95:.0} ms, on {} rows",
                nation.combined.rows
            )),
        row("time in merges, of one core", Unit::Percent, 100.0 * merge_seconds / elapsed)
            .at_most(MERGE_PERCENT_MAX)
            .note(format!("{merge_count} merges took {merge_seconds:.0} s of {elapsed:.0} s")),
        row("oldest answer", Unit::Seconds, oldest),
        row(
            "the same, projected to 150 million rows",
            Unit::Seconds,
            oldest * PROJECTED_ROWS / figure(nation.combined.rows),
        ),
    ];
    rows.extend(night.responses.rows(NAME, "queries"));
    Ok(rows)
}

/// Shares a longer edition for each publisher, at even intervals. Returns the added rows.
fn publish_all(nation: &Nation, settings: &Settings) -> anyhow::Result<u64> {
    let interval = settings.night / u32::try_from(settings.municipalities)?;
    let mut next = Instant::now();
    let mut added = 0;
    for number in 0..usize::try_from(settings.municipalities)? {
        added += nation.extend(number)?;
        next += interval;
        thread::sleep(next.saturating_duration_since(Instant::now()));
    }
    Ok(added)
}

fn visit_during(
    nation: &Nation,
    queries: &AtomicU64,
    work: impl FnOnce() -> anyhow::Result<()>,
) -> anyhow::Result<Visits> {
    let client = nation.node.client(2);
    let path = &nation.combined.path;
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
