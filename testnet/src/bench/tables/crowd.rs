//! Benchmark of a newspaper's front page: many clients load the same figures, while others search the
//! catalogue and harvest it.

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use super::node::{Client, Node};
use super::visitors::{Responses, join, search};
use super::{ledger, time_series};
use crate::bench::table::{Row, Unit, figure};
use crate::bench::{Settings, progress};

/// The name of this benchmark.
pub(in crate::bench) const NAME: &str = "crowd";

/// How many times as much as a static asset a repeated figure may cost.
const COST_MAX: f64 = 20.0;
/// The clients, and the time between the requests of each: 200 requests a second in all.
const READERS: usize = 100;
const INTERVAL: Duration = Duration::from_millis(500);
/// The requests of each client, which take half a minute.
const ROUNDS: usize = 60;

/// A path and its parameters.
type Target = (String, &'static str);

/// Runs the benchmark once. The crowd arrives at a node that has just started, with empty caches.
pub(in crate::bench) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let mut node = Node::start(settings)?;
    let size = settings.table_rows * time_series::SCALE;
    let path = node.scratch("table.csv");
    ledger::write(&path, size, 1)?;
    let ledger = node.share(&path, size)?;
    time_series::write(&path, size, 1)?;
    let series = node.share(&path, size)?;
    node.restart()?;

    let monthly = "datum__groupby=month&belopp__sum";
    let filtered = "plats=Zon 1&_along=tidpunkt&_measure=belopp&_how=sum";
    let figures = [
        (format!("/dataset/{ledger}/embed"), monthly),
        (format!("/dataset/{ledger}/chart.png"), monthly),
        (format!("/dataset/{series}/embed"), filtered),
    ];
    progress(&format!("{NAME}: loading figures of {size} rows ..."));
    let mut rows = if settings.quick {
        run_crowd(&node, &figures, 3, 2)?
    } else {
        run_crowd(&node, &figures, READERS, ROUNDS)?
    };

    let client = node.client(1);
    let cost =
        |path: &str, parameters| node.mean_cpu_time(|_| client.body(path, parameters).map(drop));
    for (name, (path, parameters)) in
        ["embed of a ledger", "its PNG", "embed of a time series"].into_iter().zip(&figures)
    {
        let ratio =
            |_| Ok(cost(path, parameters)?.milliseconds / cost("/style.css", "")?.milliseconds);
        let ratios = (0..settings.repeats).map(ratio).collect::<anyhow::Result<_>>()?;
        rows.push(
            Row::new(NAME, format!("{name}: CPU time / the style sheet's"), Unit::Ratio, ratios)
                .at_most(COST_MAX),
        );
    }
    Ok(rows)
}

fn run_crowd(
    node: &Node,
    figures: &[Target],
    readers: usize,
    rounds: usize,
) -> anyhow::Result<Vec<Row>> {
    let exports = ["/catalog.rdf", "/data.json"].map(|path| (path.to_owned(), ""));
    let [searcher, harvester] = [254, 255].map(|number| node.client(number));
    let is_done = AtomicBool::new(false);
    let begun = Instant::now();
    thread::scope(|scope| {
        let searching = scope.spawn(|| search(&searcher, &is_done));
        let harvesting =
            scope.spawn(|| request_at_fixed_rate(&harvester, exports.iter().cycle().take(rounds)));
        let spawn_reader = |number| {
            let client = node.client(number);
            scope.spawn(move || {
                request_at_fixed_rate(&client, figures.iter().cycle().skip(number).take(rounds))
            })
        };
        let threads: Vec<_> = (0..readers).map(spawn_reader).collect();
        let results: Vec<_> = threads.into_iter().map(join).collect();
        is_done.store(true, Ordering::Relaxed);

        let mut figure_responses = Responses::default();
        for result in results {
            figure_responses.add(result?);
        }
        let rate = figure(figure_responses.times.len()) / begun.elapsed().as_secs_f64();
        let mut rows = vec![Row::new(NAME, "figures a second", Unit::Count, vec![rate])];
        rows.extend(figure_responses.rows(NAME, "figures"));
        rows.extend(join(harvesting)?.rows(NAME, "exports"));
        rows.extend(join(searching)?.rows(NAME, "searches"));
        Ok(rows)
    })
}

/// Sends requests at a fixed rate. After a slow response, the next ones catch up.
fn request_at_fixed_rate<'a>(
    client: &Client,
    targets: impl Iterator<Item = &'a Target>,
) -> anyhow::Result<Responses> {
    let mut responses = Responses::default();
    let mut next = Instant::now();
    for (path, parameters) in targets {
        responses.request(client, path, parameters)?;
        next += INTERVAL;
        thread::sleep(next.saturating_duration_since(Instant::now()));
    }
    Ok(responses)
}
