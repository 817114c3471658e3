//! Benchmark of a node's memory while ten visitors query ten large tables and two more download.
//!
//! Invariant: the node is restarted after the files are shared, so that its idle memory includes
//! nothing that the uploads left behind. The peak is the kernel's, so no spike is missed.

use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, ScopedJoinHandle};
use std::time::{Duration, Instant};

use anyhow::{anyhow, ensure};

use super::node::{Client, Node, TITLE, rows_path};
use super::{SCALE, amount, ledger};
use crate::bench::table::{MAXIMUM, MEDIAN, Row, Unit, figure, quantile};
use crate::bench::{Settings, progress};

/// The name of this benchmark.
pub(in crate::bench) const NAME: &str = "table-visitors";

const VISITORS: u64 = 10;

/// The target for the peak memory above the idle memory, in megabytes.
pub(super) const ADDED_MEMORY_MAX: f64 = 300.0;

/// The pause between two searches, which keeps them from being the load themselves.
const SEARCH_PAUSE: Duration = Duration::from_millis(50);

/// The queries of each visitor, which are sent to the API and to the table page.
const QUERIES: [&str; 5] = [
    "_sort_desc=belopp",
    "_sort=fakturanummer&_after=100",
    "leverantor__groupby&belopp__sum&_sort_desc=belopp__sum",
    "datum__groupby=month&konto_nr__groupby&belopp__avg&__count",
    "_search=leverantör 17",
];

/// The downloads of each of the two clients.
const DOWNLOADS: [[&str; 2]; 2] = [
    ["_format=csv&_sort_desc=belopp", "_format=parquet"],
    ["_format=xlsx", "_format=parquet&_sort=leverantor"],
];

/// The response times of some requests in milliseconds, and how many the node refused as too busy.
#[derive(Debug, Default)]
pub(super) struct Responses {
    pub(super) times: Vec<f64>,
    pub(super) refused: u64,
}

impl Responses {
    pub(super) fn add(&mut self, other: Self) {
        self.times.extend(other.times);
        self.refused += other.refused;
    }

    /// Times a request, and returns its body unless it was refused.
    pub(super) fn request(
        &mut self,
        client: &Client,
        path: &str,
        parameters: &str,
    ) -> anyhow::Result<Option<Vec<u8>>> {
        let begun = Instant::now();
        let body = if let Some(mut reader) = client.get(path, parameters)? {
            let mut bytes = Vec::new();
            io::copy(&mut reader, &mut bytes)?;
            Some(bytes)
        } else {
            self.refused += 1;
            None
        };
        self.times.push(begun.elapsed().as_secs_f64() * 1_000.0);
        Ok(body)
    }

    pub(super) fn rows(mut self, name: &'static str, what: &str) -> [Row; 2] {
        let [median, slowest] =
            [MEDIAN, MAXIMUM].map(|per_mille| quantile(&mut self.times, per_mille));
        [
            Row::new(name, format!("{what} refused"), Unit::Count, vec![figure(self.refused)])
                .at_most(0.0),
            Row::new(name, format!("slowest of the {what}"), Unit::Milliseconds, vec![slowest])
                .note(format!("{} requests, with a median of {median:.1} ms", self.times.len())),
        ]
    }
}

/// Runs the benchmark once.
pub(in crate::bench) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let rows = settings.table_rows;
    let mut node = Node::start(settings)?;
    let path = node.scratch("ledger.csv");
    progress(&format!("{NAME}: sharing {VISITORS} ledgers ..."));
    let mut datasets = Vec::new();
    for seed in 1..=VISITORS {
        let size = if seed == VISITORS { rows * SCALE } else { rows };
        ledger::write(&path, size, seed)?;
        datasets.push(node.share(&path, size)?);
    }
    node.restart()?;
    let (idle, _) = node.memory()?;
    progress(&format!("{NAME}: querying ..."));
    let (queries, searches) = run_clients(&node, &datasets, rows)?;
    let (_, peak) = node.memory()?;
    let memory = Row::new(NAME, "peak memory above idle", Unit::Megabytes, vec![peak - idle]);
    let note = format!(
        "{idle:.1} MB when idle; nine tables have {rows} rows, and one has {}",
        rows * SCALE
    );
    let mut results = vec![memory.at_most(ADDED_MEMORY_MAX).note(note)];
    results.extend(queries.rows(NAME, "table queries"));
    results.extend(searches.rows(NAME, "searches"));
    Ok(results)
}

/// Runs all clients until the downloads are complete and each visitor has sent every query.
/// Returns the responses to the queries and to the searches.
fn run_clients(
    node: &Node,
    datasets: &[String],
    rows: u64,
) -> anyhow::Result<(Responses, Responses)> {
    let downloads_done = &AtomicBool::new(false);
    let visits_done = &AtomicBool::new(false);
    let mut clients = (1..=usize::from(u8::MAX)).map(|number| node.client(number));
    let searcher = node.client(0);

    thread::scope(|scope| {
        let searching = scope.spawn(move || search(&searcher, visits_done));
        let mut visitors = Vec::new();
        for (first_query, (dataset, client)) in datasets.iter().zip(&mut clients).enumerate() {
            visitors
                .push(scope.spawn(move || visit(&client, dataset, first_query, downloads_done)));
        }
        let mut downloaders = Vec::new();
        for ((queries, dataset), client) in DOWNLOADS.into_iter().zip(datasets).zip(&mut clients) {
            downloaders.push(scope.spawn(move || {
                queries.into_iter().try_for_each(|query| download(&client, dataset, query, rows))
            }));
        }

        // Errors are returned only after every thread has been signalled to stop.
        let downloads: Vec<_> = downloaders.into_iter().map(join).collect();
        downloads_done.store(true, Ordering::Relaxed);
        let visits: Vec<_> = visitors.into_iter().map(join).collect();
        visits_done.store(true, Ordering::Relaxed);
        let searches = join(searching)?;

        downloads.into_iter().collect::<anyhow::Result<()>>()?;
        let mut queries = Responses::default();
        for responses in visits {
            queries.add(responses?);
        }
        Ok((queries, searches))
    })
}

pub(super) fn join<T>(handle: ScopedJoinHandle<'_, anyhow::Result<T>>) -> anyhow::Result<T> {
    handle.join().map_err(|_| anyhow!("a client panicked"))?
}

/// Sends the queries in turn, starting with a different one for each visitor.
fn visit(
    client: &Client,
    dataset: &str,
    first: usize,
    stop: &AtomicBool,
) -> anyhow::Result<Responses> {
    let mut responses = Responses::default();
    for (sent, query) in QUERIES.iter().cycle().skip(first).enumerate() {
        if sent >= QUERIES.len() && stop.load(Ordering::Relaxed) {
            break;
        }
        for path in [rows_path(dataset), format!("/dataset/{dataset}/table")] {
            let amount_min = amount(u64::try_from(responses.times.len())?);
            responses.request(client, &path, &format!("{query}&belopp__greater={amount_min}"))?;
        }
    }
    Ok(responses)
}

/// Reads a whole download. A transfer that is cut short is an error.
fn download(client: &Client, dataset: &str, query: &str, rows: u64) -> anyhow::Result<()> {
    let mut body = client.download(dataset, query)?;
    if query.starts_with("_format=csv") {
        let mut found: u64 = 0;
        for record in csv::Reader::from_reader(body).into_byte_records() {
            record?;
            found += 1;
        }
        ensure!(rows == found, "the download {query} has {found} of {rows} rows");
    } else {
        ensure!(io::copy(&mut body, &mut io::sink())? > 0, "the download {query} is empty");
    }
    Ok(())
}

/// Searches the catalogue, with a different query each time.
pub(super) fn search(client: &Client, stop: &AtomicBool) -> anyhow::Result<Responses> {
    let mut responses = Responses::default();
    loop {
        let query = format!("q={TITLE} {}", responses.times.len());
        responses.request(client, "/api/v1/datasets", &query)?;
        if stop.load(Ordering::Relaxed) {
            return Ok(responses);
        }
        thread::sleep(SEARCH_PAUSE);
    }
}
